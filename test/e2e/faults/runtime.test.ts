/**
 * Kills the controller while it is working, and stops it for a while. It runs as a host process, because the kubelet
 * would restart a killed container with backoff. This test bootstraps clusters in one round, and `npm run soak --
 * kills` in many.
 */

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { nodeNames } from '../../tools/cluster/layout.ts';
import { formatTrace, startOtlpReceiver } from '../../tools/otlp/receiver.ts';
import { variant } from '../../tools/variants.ts';
import { assertNoOutage, writer } from '../support/client.ts';
import { whileCordoned } from '../support/cordon.ts';
import {
  etcdCluster,
  getCluster,
  getQuorum,
  inMemory,
  OLDER_VERSION,
  podOf,
  podsOf,
  ready,
  VERSION,
} from '../support/etcd-cluster.ts';
import { eventually, notYet } from '../support/eventually.ts';
import {
  assertSingleCluster,
  fetchMemberStatus,
  leaderAndFollower,
  reachable,
  watchMembership,
} from '../support/identity.ts';
import { random, rounds } from '../support/kill-settings.ts';
import { connected, inNamespace, type TestNamespace } from '../support/namespace.ts';
import { type HostRuntime, hostRuntime, runtimeKubeconfig, withoutRuntime } from '../support/runtime.ts';

const { cluster } = await connected();
const skip = cluster.local ? false : 'the controller needs direct access to the Pods';

/** Kills per round. */
const KILLS = 5;

/** Collects all cluster IDs under which members of `name` had a leader. */
const watchBootstraps = (
  ns: TestNamespace,
  name: string,
): { observed: Map<string, string>; stop: () => Promise<void> } => {
  const observed = new Map<string, string>();
  let stopped = false;
  const run = async (): Promise<void> => {
    while (!stopped) {
      const pods = reachable(await podsOf(ns, name).catch(() => []));
      const statuses = await Promise.all(pods.map((pod) => fetchMemberStatus(ns, pod, 400).catch(() => undefined)));
      for (const self of statuses)
        if (self !== undefined && self.leaderID !== '0') observed.set(self.clusterID, self.pod);
      await pause(150);
    }
  };
  const running = run();
  return {
    observed,
    stop: async () => {
      stopped = true;
      await running;
    },
  };
};

/** Kills the controller every two to five seconds until `stop` is called. */
const killAtRandom = (runtime: HostRuntime): { stop: () => Promise<readonly number[]> } => {
  const waits: number[] = [];
  const stopping = new AbortController();
  const run = async (): Promise<void> => {
    for (;;) {
      const wait = Math.round(2_000 + random() * 3_000);
      await pause(wait, undefined, { signal: stopping.signal }).catch(() => undefined);
      if (stopping.signal.aborted) return;
      waits.push(wait);
      await runtime.kill();
    }
  };
  const running = run();
  return {
    stop: async () => {
      stopping.abort();
      await running;
      return waits;
    },
  };
};

describe('the controller', { skip }, () => {
  test(
    `bootstraps each cluster with a single ID despite being killed at ${KILLS * rounds} random points`,
    inNamespace('killed', async (ns, t) => {
      const directory = await mkdtemp(join(tmpdir(), 'etcd-operator-e2e-'));
      try {
        const kubeconfig = await runtimeKubeconfig(cluster, directory);
        await withoutRuntime(cluster, async () => {
          const runtime = await hostRuntime(cluster, { logFile: join(directory, 'runtime.log'), kubeconfig });
          try {
            const waits: number[] = [];
            for (let round = 0; round < rounds; round++) {
              const names = [`disk-${round}`, `ram-${round}`];
              const bootstraps = names.map((name) => watchBootstraps(ns, name));
              try {
                await ns.apply(etcdCluster(names[0] ?? ''), etcdCluster(names[1] ?? '', { storage: inMemory }));
                for (let kill = 0; kill < KILLS; kill++) {
                  // The controller takes half a second to start, so shorter waits kill it before it acts and longer
                  // ones while it acts.
                  const wait = Math.round(random() * 2_500);
                  waits.push(wait);
                  await pause(wait);
                  await runtime.kill();
                }
                for (const [index, name] of names.entries()) {
                  await ready(ns, name, { deadlineMs: 120_000 });
                  const { clusterID } = await assertSingleCluster(ns, name, 3);
                  assert.deepEqual(
                    [...(bootstraps[index]?.observed.keys() ?? [])],
                    [clusterID],
                    'cluster IDs that had a leader',
                  );
                  t.diagnostic(`${name}: attempt ${(await getQuorum(ns, name)).status?.bootstrap?.attempt}`);
                }
              } finally {
                await Promise.all(bootstraps.map(({ stop }) => stop()));
              }
              await ns.kubectl(['delete', 'etcdcluster', '--all', '--wait=false']);
            }
            t.diagnostic(`killed after ${waits.join(', ')} ms; started ${runtime.starts()} times`);
            // The controller must also be able to delete a cluster whose bootstrap was interrupted.
            await eventually('all Pods are deleted', async () => {
              const left = await podsOf(ns, `disk-${rounds - 1}`);
              if (left.length > 0) notYet(`${left.length} Pods`);
            });
          } catch (error) {
            const log = await readFile(join(directory, 'runtime.log'), 'utf8');
            const why = error instanceof Error ? error.message : String(error);
            throw new Error(`${why}\nlog of the killed controller:\n${log.slice(-6_000)}`, { cause: error });
          } finally {
            await runtime.stop();
          }
        });
      } finally {
        await rm(directory, { recursive: true, force: true });
      }
    }),
  );

  variant(
    'loses no write and no identity when it is killed every few seconds during scaling and an upgrade',
    inNamespace('killed-scale', async (ns, t) => {
      const directory = await mkdtemp(join(tmpdir(), 'etcd-operator-e2e-'));
      try {
        const kubeconfig = await runtimeKubeconfig(cluster, directory);
        await withoutRuntime(cluster, async () => {
          const runtime = await hostRuntime(cluster, {
            logFile: join(directory, 'runtime.log'),
            kubeconfig,
            clusters: `${ns.namespace}/*`,
          });
          try {
            await ns.apply(etcdCluster('demo', { version: OLDER_VERSION }));
            await ready(ns, 'demo');
            const before = await assertSingleCluster(ns, 'demo', 3);
            await using membership = watchMembership(ns, 'demo');
            await using writes = await writer(ns, 'demo', 20, 500);
            const killing = killAtRandom(runtime);
            try {
              for (const size of [5, 3]) {
                await ns.kubectl(['scale', 'etcdcluster/demo', `--replicas=${size}`]);
                await ready(ns, 'demo', { deadlineMs: 180_000 });
                assert.equal((await assertSingleCluster(ns, 'demo', size)).clusterID, before.clusterID);
              }
              const kept = await assertSingleCluster(ns, 'demo', 3);
              await ns.kubectl([
                'patch',
                'etcdcluster/demo',
                '--type=merge',
                '-p',
                `{"spec":{"version":"${VERSION}"}}`,
              ]);
              await eventually(
                `every member runs ${VERSION}`,
                async () => {
                  const { status } = await getCluster(ns, 'demo');
                  if (status?.version !== VERSION) notYet(`${status?.version}, ${status?.members}`);
                },
                { deadlineMs: 180_000 },
              );
              await ready(ns, 'demo', { deadlineMs: 120_000 });
              assert.deepEqual(await assertSingleCluster(ns, 'demo', 3), kept);
            } finally {
              t.diagnostic(`killed after ${(await killing.stop()).join(', ')} ms`);
            }
            const written = await writes.stop();
            t.diagnostic(`writes: ${JSON.stringify(written)}`);
            assert.ok(runtime.starts() > 2, `started ${runtime.starts()} times`);
            assert.deepEqual(written.lost, []);
            assert.ok(written.longestGapMs < 3_000, `clients waited ${written.longestGapMs} ms`);
            assert.equal(membership.maxLearners(), 1, 'maximum number of concurrent learners');
            assert.deepEqual(membership.clusterIDs(), [before.clusterID]);
          } finally {
            await runtime.stop();
          }
        });
      } finally {
        await rm(directory, { recursive: true, force: true });
      }
    }),
  );

  test(
    "exports a single trace under the EtcdCluster's traceparent when it is killed during a scale-up",
    inNamespace('traced', async (ns, t) => {
      const directory = await mkdtemp(join(tmpdir(), 'etcd-operator-e2e-'));
      const receiver = await startOtlpReceiver();
      const parent = { traceId: randomBytes(16).toString('hex'), spanId: randomBytes(8).toString('hex') };
      const traced = () => receiver.spans.filter(({ traceId }) => traceId === parent.traceId);
      try {
        const kubeconfig = await runtimeKubeconfig(cluster, directory);
        await withoutRuntime(cluster, async () => {
          const runtime = await hostRuntime(cluster, {
            logFile: join(directory, 'runtime.log'),
            kubeconfig,
            clusters: `${ns.namespace}/*`,
            env: { OTEL_EXPORTER_OTLP_ENDPOINT: receiver.url, OTEL_BSP_SCHEDULE_DELAY: '100' },
          });
          try {
            await ns.apply(etcdCluster('demo', { replicas: 1, storage: inMemory }));
            await ready(ns, 'demo');
            await ns.kubectl([
              ...['annotate', 'etcdcluster/demo'],
              `etcd-operator.cozystack.io/traceparent=00-${parent.traceId}-${parent.spanId}-01`,
            ]);
            // The kill comes while the new Pod is pending. Just before the Pod is created, it would make the controller
            // abandon the addition and start another. Later, it could lose the span of the promotion.
            await whileCordoned(cluster, nodeNames, async () => {
              await ns.kubectl(['scale', 'etcdcluster/demo', '--replicas=2']);
              await eventually("the span of the Pod's creation has arrived", async () => {
                const names = traced().map(({ name }) => name);
                if (!names.includes('BringUp')) notYet(`spans: ${names.join(', ')}`);
              });
              await runtime.kill();
            });
            await ready(ns, 'demo');
          } finally {
            // The controller flushes the remaining spans on shutdown.
            await runtime.stop();
          }
        });
        const spans = traced();
        t.diagnostic(`\n${formatTrace(spans)}`);
        const roots = spans.filter(({ parentSpanId }) => parentSpanId === parent.spanId);
        assert.deepEqual(
          roots.map(({ name, attributes }) => [name, attributes['etcd_operator.change.outcome']]),
          [['AddMember', 'joined']],
        );
        const steps = spans
          .filter(({ parentSpanId }) => parentSpanId === roots[0]?.spanId)
          .toSorted((a, b) => Number(a.startNs - b.startNs))
          .map(({ name }) => name);
        const milestones = ['BeginOperation', 'BringUp', 'Promote', 'EndOperation'];
        assert.deepEqual(
          steps.filter((name) => milestones.includes(name)),
          milestones,
        );
      } finally {
        await receiver.close();
        await rm(directory, { recursive: true, force: true });
      }
    }),
  );

  test(
    'recreates a Pod that was deleted while it was down, with the same identity and without affecting clients',
    inNamespace('away', async (ns, t) => {
      await ns.apply(etcdCluster('demo'));
      await ready(ns, 'demo');
      const before = await assertSingleCluster(ns, 'demo', 3);
      const { follower } = await leaderAndFollower(ns, 'demo');
      const { metadata } = await podOf(ns, follower);
      await using writes = await writer(ns, 'demo');
      await withoutRuntime(cluster, async () => {
        await ns.kubectl(['delete', 'pod', metadata.name, '--timeout=60s'], { timeoutMs: 70_000 });
        assert.equal((await podsOf(ns, 'demo')).length, 2);
      });
      await ready(ns, 'demo');
      assert.deepEqual(await assertSingleCluster(ns, 'demo', 3), before);
      await assertNoOutage(writes, t);
    }),
  );
});
