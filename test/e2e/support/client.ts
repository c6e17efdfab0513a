/** etcd clients for tests: a continuous writer that simulates an application, and etcdctl in a Pod. */

import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import type { Pod } from 'kubernetes-types/core/v1.js';
import { urlHost } from '../../../api/hosts.ts';
import { clientServiceName, PORTS } from '../../../api/names.ts';
import { VERSION } from './etcd-cluster.ts';
import { eventually, notYet } from './eventually.ts';
import { recordHistory } from './history.ts';
import { callGateway, fetchMemberStatus } from './identity.ts';
import { allKinds, type TestNamespace } from './namespace.ts';

/** Tracks which Pods are currently ready endpoints of the client Service. */
export type EndpointTracker = AsyncDisposable & {
  isOpen(pod: string): boolean;
  /** When the Pod first stopped being a ready endpoint, as a `performance.now()` value. */
  closedAt(pod: string): number | undefined;
};

export const trackEndpoints = async (ns: TestNamespace, name: string): Promise<EndpointTracker> => {
  const slices = new Map<string, Set<string>>();
  const closed = new Map<string, number>();
  const history = await recordHistory(
    ns.kube,
    allKinds.endpointslices,
    { namespace: ns.namespace, labelSelector: `kubernetes.io/service-name=${clientServiceName(name)}` },
    ({ type, object }) => {
      const ready = (object.endpoints ?? []).filter(({ conditions }) => conditions?.ready === true);
      const now = new Set(type === 'DELETED' ? [] : ready.flatMap(({ targetRef }) => targetRef?.name ?? []));
      for (const pod of slices.get(object.metadata.name) ?? []) {
        if (!now.has(pod) && !closed.has(pod)) closed.set(pod, performance.now());
      }
      slices.set(object.metadata.name, now);
    },
  );
  return {
    isOpen: (pod) => [...slices.values()].some((pods) => pods.has(pod)),
    closedAt: (pod) => closed.get(pod),
    [Symbol.asyncDispose]: history.stop,
  };
};

export type ForeignDataProbe = AsyncDisposable & {
  /** The `performance.now()` times at which a client could have read another cluster's data through the Service. */
  readonly servedAt: readonly number[];
  /**
   * The total number of responses with another cluster's data. Those that no client could reach are harmless, but show
   * that the probe works.
   */
  readonly foreign: () => number;
  /** See {@link EndpointTracker}. Another watch may see the change earlier, so do not compare its times with `servedAt`. */
  readonly closedAt: EndpointTracker['closedAt'];
};

/**
 * Polls one Pod for its cluster ID. A response counts as served if the Pod was a ready endpoint both before and after
 * the request.
 */
export const probeForForeignData = async (
  ns: TestNamespace,
  name: string,
  pod: () => Promise<{ name: string; ip: string } | undefined>,
  clusterID: string,
): Promise<ForeignDataProbe> => {
  const open = await trackEndpoints(ns, name);
  const servedAt: number[] = [];
  let foreign = 0;
  let stopped = false;
  const run = async (): Promise<void> => {
    while (!stopped) {
      const target = await pod().catch(() => undefined);
      if (target !== undefined) {
        const before = open.isOpen(target.name);
        const self = await fetchMemberStatus(ns, target, 500).catch(() => undefined);
        if (self !== undefined && self.clusterID !== clusterID) {
          foreign += 1;
          if (before && open.isOpen(target.name)) servedAt.push(performance.now());
        }
      }
      await pause(50);
    }
  };
  const running = run();
  return {
    servedAt,
    foreign: () => foreign,
    closedAt: open.closedAt,
    [Symbol.asyncDispose]: async () => {
      stopped = true;
      await running;
      await open[Symbol.asyncDispose]();
    },
  };
};

const toBase64 = (value: string): string => Buffer.from(value).toString('base64');

export const put = (
  ns: TestNamespace,
  pod: { name: string; ip: string },
  key: string,
  value: string,
): Promise<unknown> => callGateway(ns, pod, '/v3/kv/put', { key: toBase64(key), value: toBase64(value) });

export const read = async (
  ns: TestNamespace,
  pod: { name: string; ip: string },
  key: string,
  options: { readonly serializable?: boolean } = {},
): Promise<string | undefined> => {
  const { kvs } = await callGateway<{ kvs?: { value: string }[] }>(ns, pod, '/v3/kv/range', {
    key: toBase64(key),
    serializable: options.serializable ?? false,
  });
  const value = kvs?.[0]?.value;
  return value === undefined ? undefined : Buffer.from(value, 'base64').toString();
};

/** The response to a watch that resumes from `revision`, as an informer does after losing its connection. */
export const watchFrom = async (pod: { ip: string }, revision: bigint): Promise<string> => {
  const response = await fetch(`http://${urlHost(pod.ip)}:${PORTS.client}/v3/watch`, {
    method: 'POST',
    body: JSON.stringify({ create_request: { key: toBase64('written/0'), start_revision: String(revision) } }),
    signal: AbortSignal.timeout(10_000),
  });
  let body = '';
  for await (const piece of response.body ?? []) {
    body += Buffer.from(piece).toString();
    if (body.includes('"canceled":true')) return body;
  }
  return body;
};

/** etcd's maximum number of operations per transaction. */
const MAX_TXN_OPS = 128;

/** Writes the keys `fill/0` to `fill/<count - 1>`. */
export const fill = async (ns: TestNamespace, pod: { name: string; ip: string }, count: number): Promise<void> => {
  for (let from = 0; from < count; from += MAX_TXN_OPS) {
    const success = Array.from({ length: Math.min(MAX_TXN_OPS, count - from) }, (_, i) => ({
      request_put: { key: toBase64(`fill/${from + i}`), value: toBase64(`value ${from + i}`) },
    }));
    await callGateway(ns, pod, '/v3/kv/txn', { success }, 10_000);
  }
};

/** etcd sends a snapshot to a member that is more than 5,000 entries behind. */
const ENTRIES = 7_000;
const CONCURRENCY = 50;

/** Writes enough entries that a new member receives a Raft snapshot. */
export const fillLog = async (write: (key: string) => Promise<unknown>): Promise<void> => {
  for (let n = 0; n < ENTRIES; n += CONCURRENCY) {
    await Promise.all(Array.from({ length: CONCURRENCY }, (_, i) => write(`filled/${i}`)));
  }
};

/** Counts the keys with this prefix. */
export const countKeys = async (
  ns: TestNamespace,
  pod: { name: string; ip: string },
  prefix: string,
): Promise<number> => {
  const end = `${prefix.slice(0, -1)}${String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1)}`;
  const range = { key: toBase64(prefix), range_end: toBase64(end), count_only: true };
  const { count } = await callGateway<{ count?: string }>(ns, pod, '/v3/kv/range', range, 10_000);
  return Number(count ?? 0);
};

/** A linearizable read of all keys with their values and revisions, for comparing the data before and after a fault. */
export const readAllKeys = async (
  ns: TestNamespace,
  pod: { name: string; ip: string },
): Promise<{ readonly key: string; readonly value?: string; readonly mod_revision: string }[]> => {
  const all = { key: Buffer.from([0]).toString('base64'), range_end: Buffer.from([0]).toString('base64') };
  const { kvs } = await callGateway<{ kvs?: { key: string; value?: string; mod_revision: string }[] }>(
    ns,
    pod,
    '/v3/kv/range',
    all,
    10_000,
  );
  return kvs ?? [];
};

export type WriteStats = {
  readonly acknowledged: number;
  readonly failed: number;
  /** The longest time without a successful write. */
  readonly longestGapMs: number;
  readonly lastError: string | undefined;
};

export type Acknowledged = { readonly key: string; readonly pod: string; readonly at: number };

export type Writer = AsyncDisposable & {
  stats(): WriteStats;
  /** Stops the writer and checks all acknowledged writes with a linearizable read, by default from the same cluster. */
  stop(readFrom?: { name: string; ip: string }): Promise<WriteStats & { readonly lost: readonly Acknowledged[] }>;
};

export type ReadyEndpoints = AsyncDisposable & { members(): readonly { name: string; ip: string }[] };

/** Tracks the client Service's ready endpoints, to which kube-proxy would route a client. */
export const watchReadyEndpoints = async (
  ns: TestNamespace,
  name: string,
  service: string = clientServiceName(name),
): Promise<ReadyEndpoints> => {
  let open: { name: string; ip: string }[] = [];
  const endpoints = new Map<string, { name: string; ip: string }[]>();
  const slices = await recordHistory(
    ns.kube,
    allKinds.endpointslices,
    { namespace: ns.namespace, labelSelector: `kubernetes.io/service-name=${service}` },
    ({ type, object }) => {
      const ready = (object.endpoints ?? []).flatMap(({ conditions, targetRef, addresses }) => {
        const [ip] = addresses;
        return conditions?.ready === true && ip !== undefined ? [{ name: targetRef?.name ?? ip, ip }] : [];
      });
      if (type === 'DELETED') endpoints.delete(object.metadata.name);
      else endpoints.set(object.metadata.name, ready);
      open = [...endpoints.values()].flat();
    },
  );
  return { members: () => open, [Symbol.asyncDispose]: slices.stop };
};

/** Writes every few milliseconds with a short deadline, each time to a current ready endpoint of the client Service. */
export const writer = async (ns: TestNamespace, name: string, everyMs = 100, deadlineMs = 1_000): Promise<Writer> => {
  const open = await watchReadyEndpoints(ns, name);

  const acknowledged: Acknowledged[] = [];
  let failed = 0;
  let lastError: string | undefined;
  let lastSuccess = performance.now();
  let longestGapMs = 0;
  let stopped = false;
  const gap = (): void => {
    longestGapMs = Math.max(longestGapMs, performance.now() - lastSuccess);
  };
  const run = async (): Promise<void> => {
    for (let n = 0; !stopped; n++) {
      const pods = open.members();
      const pod = pods[n % Math.max(1, pods.length)];
      const key = `written/${n}`;
      try {
        if (pod === undefined) throw new Error('the client Service has no ready endpoint');
        await callGateway(ns, pod, '/v3/kv/put', { key: toBase64(key), value: toBase64(String(n)) }, deadlineMs);
        acknowledged.push({ key, pod: pod.name, at: performance.now() });
        gap();
        lastSuccess = performance.now();
      } catch (error) {
        failed += 1;
        lastError = error instanceof Error ? `${error.message} ${String(error.cause ?? '')}` : String(error);
      }
      await pause(everyMs);
    }
  };
  const running = run();
  const stats = (): WriteStats => {
    gap();
    return { acknowledged: acknowledged.length, failed, longestGapMs: Math.round(longestGapMs), lastError };
  };
  const end = async (): Promise<void> => {
    stopped = true;
    await running;
    await open[Symbol.asyncDispose]();
  };
  return {
    stats,
    [Symbol.asyncDispose]: end,
    stop: async (pod = open.members()[0]) => {
      await end();
      const result = stats();
      if (pod === undefined) throw new Error(`the client Service of ${name} has no ready endpoint to read from`);
      const { kvs = [] } = await callGateway<{ kvs?: { key: string }[] }>(
        ns,
        pod,
        '/v3/kv/range',
        { key: toBase64('written/'), range_end: toBase64('written0'), keys_only: true },
        10_000,
      );
      const there = new Set(kvs.map(({ key }) => Buffer.from(key, 'base64').toString()));
      return { ...result, lost: acknowledged.filter(({ key }) => !there.has(key)) };
    },
  };
};

/**
 * Runs etcdctl in a Pod that connects to the client Service by name, like an application. The Pod meets the restricted
 * Pod Security Standard.
 */
export const etcdctl = async (ns: TestNamespace, cluster: string, ...args: readonly string[]): Promise<string> => {
  const name = `etcdctl-${Math.random().toString(36).slice(2, 8)}`;
  const pod: Pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name },
    spec: {
      restartPolicy: 'Never',
      automountServiceAccountToken: false,
      securityContext: { runAsNonRoot: true, runAsUser: 1000, seccompProfile: { type: 'RuntimeDefault' } },
      containers: [
        {
          name: 'etcdctl',
          image: `quay.io/coreos/etcd:v${VERSION}`,
          imagePullPolicy: 'IfNotPresent',
          command: [
            'etcdctl',
            `--endpoints=http://${clientServiceName(cluster)}.${ns.namespace}.svc:${PORTS.client}`,
            '--command-timeout=15s',
            ...args,
          ],
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
        },
      ],
    },
  };
  await ns.apply(pod);
  const phase = await eventually(
    `etcdctl ${args.join(' ')} has exited`,
    async () => {
      const found = await ns.get(allKinds.pods, name);
      const now = found?.status?.phase;
      return now === 'Succeeded' || now === 'Failed' ? now : notYet(`its Pod is ${now}`);
    },
    { deadlineMs: 40_000 },
  );
  const printed = await ns.kubectl(['logs', name]);
  if (phase === 'Failed') throw new Error(`etcdctl ${args.join(' ')} failed: ${printed}`);
  return printed;
};

/** The longest acceptable outage when one member is lost, even the leader. */
const MAX_OUTAGE_MS = 5_000;

/**
 * Stops the writer, and fails if etcd lost an acknowledged write or clients waited too long.
 * @param mayLose selects the writes whose loss is acceptable
 */
export const assertNoOutage = async (
  writes: Writer,
  t: TestContext,
  mayLose: (write: Acknowledged) => boolean = () => false,
): Promise<void> => {
  const written = await writes.stop();
  t.diagnostic(`writes: ${JSON.stringify(written)}`);
  assert.deepEqual(
    written.lost.filter((write) => !mayLose(write)),
    [],
  );
  assert.ok(written.longestGapMs < MAX_OUTAGE_MS, `clients waited ${written.longestGapMs} ms`);
};
