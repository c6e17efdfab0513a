/** A tenant's custom image responds in ways that are meant to block the controller, which all tenants share. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { LABELS } from '../../../api/names.ts';
import { runtimeName, systemNamespace } from '../../../scripts/release/names.ts';
import { etcdCluster, getMember, inMemory, podOf, ready } from '../support/etcd-cluster.ts';
import { eventually, notYet } from '../support/eventually.ts';
import { hostileRepository } from '../support/hostile-image.ts';
import { connected, inNamespace, type TestNamespace } from '../support/namespace.ts';
import { runtimeMetrics } from '../support/runtime.ts';

/** The hostile clusters, each with the request that triggers it. `hostile-etcd.ts` has the attacks. */
const CLUSTERS = {
  'metrics-1': 'metrics',
  'members-1': 'MemberList',
  'drip-1': 'Status',
  'silent-1': 'Status',
  // Each of these occupies a worker for up to ten minutes.
  'full-1': 'Defragment',
  'full-2': 'Defragment',
  'full-3': 'Defragment',
  'full-4': 'Defragment',
} as const;

/** Covers Crossplane, the nodes and the controller together, on a busy machine. */
const MAX_DURATION_MS = 180_000;

/** In seconds. An idle machine needs at most one, whereas a blocked worker takes ten minutes. */
const MAX_WAITED = 60;

const { cluster } = await connected();

type Timing = { readonly seconds: number; readonly waited: number };

/**
 * Creates a single-member cluster. `waited` is the time from Crossplane creating the EtcdMember to the controller
 * creating its Pod.
 */
const newCluster = async (ns: TestNamespace, name: string): Promise<Timing> => {
  const began = performance.now();
  await ns.apply(etcdCluster(name, { replicas: 1, storage: inMemory }));
  await ready(ns, name, { deadlineMs: MAX_DURATION_MS, everyMs: 100 });
  const seconds = (performance.now() - began) / 1_000;
  const [member, pod] = [await getMember(ns, `${name}-0`), await podOf(ns, `${name}-0`)];
  const createdAt = ({ metadata }: typeof member | typeof pod): number => Date.parse(metadata.creationTimestamp ?? '');
  return { seconds, waited: (createdAt(pod) - createdAt(member)) / 1_000 };
};

const formatTiming = ({ seconds, waited }: Timing): string =>
  `${seconds.toFixed(1)} s, ${waited} s of it until it had a Pod`;

/** Counts the controller's requests to the hostile members, keyed by cluster and request, such as `silent-1 Status`. */
const countRequests = async (ns: TestNamespace): Promise<ReadonlyMap<string, number>> => {
  const logs = await ns.kubectl([
    ...['logs', '--selector', LABELS.cluster, '--prefix', '--tail=-1', '--max-log-requests=20', '--ignore-errors'],
  ]);
  const counts = new Map<string, number>();
  for (const [, name = '', request = ''] of logs.matchAll(/^\[pod\/(\w+-\d+)-\S+\] (\w+)$/gm)) {
    const key = `${name} ${request}`;
    counts.set(key, (counts.get(key) ?? 0) + 1);
  }
  return counts;
};

const allAttacksRun = (ns: TestNamespace): Promise<void> =>
  eventually(
    'the controller has called each hostile member',
    async () => {
      const requests = await countRequests(ns);
      const missing = Object.entries(CLUSTERS)
        .map(([name, request]) => `${name} ${request}`)
        .filter((expected) => !requests.has(expected));
      if (missing.length > 0) notYet(`not called: ${missing.join(', ')}`);
    },
    { deadlineMs: MAX_DURATION_MS, everyMs: 1_000 },
  );

/** A fingerprint that changes if a controller Pod is restarted or replaced, or loses its Lease. */
const controllerFingerprint = (): Promise<string> =>
  cluster.kubectl([
    ...['-n', systemNamespace, 'get', 'pods,leases', '-o'],
    'jsonpath={range .items[*]}{.metadata.name} {.status.containerStatuses[*].restartCount}{.spec.leaseTransitions}{"\\n"}{end}',
  ]);

/** The total memory in MiB and CPU time in seconds of all controller Pods. */
const resourceUsage = async (): Promise<{ readonly memory: number; readonly cpu: number }> => {
  const texts = [...(await runtimeMetrics(cluster)).values()];
  const sum = (name: string): number =>
    texts.reduce((total, text) => total + Number(new RegExp(`^${name} (\\S+)`, 'm').exec(text)?.[1]), 0);
  return { memory: sum('process_resident_memory_bytes') / 2 ** 20, cpu: sum('process_cpu_seconds_total') };
};

describe('a tenant whose members are hostile', () => {
  test(
    'does not delay the clusters of another tenant',
    inNamespace('honest', async (honest, t) => {
      const repository = await hostileRepository(cluster, (line) => t.diagnostic(line));
      const before = await controllerFingerprint();
      assert.match(before, new RegExp(`^${runtimeName} \\d`, 'm'), 'the controller holds a Lease');
      const quiet = await newCluster(honest, 'before');

      await inNamespace('hostile', async (hostile) => {
        const spec = { replicas: 1, storage: inMemory, image: { repository } };
        const [start, began] = [await resourceUsage(), performance.now()];
        await hostile.apply(...Object.keys(CLUSTERS).map((name) => etcdCluster(name, spec)));
        await allAttacksRun(hostile);
        const held = await newCluster(honest, 'meanwhile');
        const [end, requests] = [await resourceUsage(), await countRequests(hostile)];
        t.diagnostic(`a new cluster took ${formatTiming(quiet)}`);
        t.diagnostic(`alongside hostile members it took ${formatTiming(held)}`);
        t.diagnostic(
          `the controller uses ${end.memory.toFixed(0)} MiB (${start.memory.toFixed(0)} MiB before) and took ` +
            `${(end.cpu - start.cpu).toFixed(1)} s of CPU time in ${((performance.now() - began) / 1_000).toFixed(1)} s`,
        );
        t.diagnostic(`asked: ${[...requests].map(([request, times]) => `${request} ${times}`).join(', ')}`);
        assert.ok(held.waited < MAX_WAITED, `the other tenant's cluster waited ${held.waited} s for the controller`);
      })(t);
      assert.equal(await controllerFingerprint(), before, 'a controller Pod was restarted or lost its Lease');
    }),
  );
});
