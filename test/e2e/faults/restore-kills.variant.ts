/**
 * Kills the controller, its Pods and the store at random points during a snapshot, a restore into a new cluster and a
 * restore in place. Then stops the node on which a new volume is being seeded, while the store is down. The controller
 * runs as a host process so that it restarts immediately. This test runs one round, and `npm run soak -- kills` runs
 * many.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import type { EtcdRestore } from '../../../api/generated/etcdrestore.gen.ts';
import type { EtcdSnapshot } from '../../../api/generated/etcdsnapshot.gen.ts';
import { API_VERSION } from '../../../api/names.ts';
import { isSeedPod } from '../../../runtime/core/restore/seeding.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { put, read } from '../support/client.ts';
import { startDedicatedStore } from '../support/dedicated-store.ts';
import { etcdCluster, formatCondition, getQuorum, podOf, podsOf, ready, volumesOf } from '../support/etcd-cluster.ts';
import { evacuateNode, waitForNode } from '../support/evacuate-node.ts';
import { eventually, notYet } from '../support/eventually.ts';
import { assertSingleCluster, reachable } from '../support/identity.ts';
import { killPods } from '../support/kill-pods.ts';
import { random, rounds } from '../support/kill-settings.ts';
import { allKinds, connected, inNamespace, type TestNamespace } from '../support/namespace.ts';
import { agentImage, hostRuntime, runtimeKubeconfig, withoutRuntime } from '../support/runtime.ts';

const connection = await connected();
const { cluster, kube } = connection;
const { faults, s3 } = cluster;
const TIMEOUT_MS = 300_000;
/**
 * The controller takes half a second to start, or several seconds on a busy machine. If it is always killed too early,
 * it does its work during the final wait.
 */
const MIN_LIFE_MS = 300;
const MAX_LIFE_MS = 2_500;
const KILLS = 4;

type Victim = 'runtime' | 'pods' | 'store';
/** Half of the kills hit the controller, because it must resume from the state that the other kills leave behind. */
const VICTIMS: readonly Victim[] = ['runtime', 'runtime', 'pods', 'store'];

/** Kills several times at random intervals, then waits until `done`. Returns what was killed and when. */
const withRandomKills = async (
  killVictim: (victim: Victim) => Promise<number>,
  done: () => Promise<boolean>,
): Promise<string> => {
  const summary: string[] = [];
  for (let kill = 0; kill < KILLS; kill++) {
    const life = Math.round(MIN_LIFE_MS + random() * (MAX_LIFE_MS - MIN_LIFE_MS));
    await pause(life);
    if (await done()) break;
    const victim = VICTIMS[Math.floor(random() * VICTIMS.length)] ?? 'runtime';
    const killed = await killVictim(victim);
    summary.push(`${killed} ${victim} after ${life} ms`);
  }
  await eventually('the operation has finished', async () => void ((await done()) || notYet('it is still running')), {
    deadlineMs: TIMEOUT_MS,
  });
  return summary.join(', ');
};

/** The snapshot, restore test and seed Pods. */
const agentPods = async (ns: TestNamespace) =>
  (await ns.list(allKinds.pods)).filter(
    ({ metadata }) => isSeedPod(metadata) || metadata.labels?.['batch.kubernetes.io/job-name'] !== undefined,
  );

const snapshotOf = async (ns: TestNamespace, name: string): Promise<NonNullable<EtcdSnapshot['status']>> =>
  (await ns.get(allKinds.etcdsnapshots, name))?.status ?? {};
const restoreOf = async (ns: TestNamespace, name: string): Promise<NonNullable<EtcdRestore['status']>> =>
  (await ns.get(allKinds.etcdrestores, name))?.status ?? {};

/** Asserts that every member has all `keys` and that no seed Pod remains. */
const assertHasKeys = async (ns: TestNamespace, name: string, keys: ReadonlyMap<string, string>): Promise<void> => {
  for (const pod of reachable(await podsOf(ns, name))) {
    for (const [key, value] of keys) assert.equal(await read(ns, pod, key), value, `${key} on ${pod.name}`);
  }
  assert.deepEqual(
    (await podsOf(ns, name)).filter(({ metadata }) => isSeedPod(metadata)).map(({ metadata }) => metadata.name),
    [],
  );
};

const skip = faults === undefined || s3 === undefined ? 'needs the local cluster and the S3 server image' : false;

describe('restores with random kills', { skip }, () => {
  test(
    'resume after each kill, and restart on another node when the node with the new volume is lost',
    inNamespace('restore-kills', async (ns, t) => {
      assert.ok(faults);
      const away = await evacuateNode(connection);
      const others = (await kube.list(resources.nodes)).items
        .map(({ metadata }) => metadata.name)
        .filter((node) => node !== away);
      const directory = await mkdtemp(join(tmpdir(), 'etcd-operator-e2e-'));
      try {
        const kubeconfig = await runtimeKubeconfig(cluster, directory);
        await withoutRuntime(cluster, async () => {
          const logFile = join(directory, 'runtime.log');
          const runtime = await hostRuntime(cluster, {
            logFile,
            kubeconfig,
            clusters: `${ns.namespace}/*`,
            agentImage: await agentImage(cluster),
          });
          try {
            // The store and the source cluster must not run on the node that the test will stop.
            await cluster.kubectl(['cordon', away]);
            const store = await startDedicatedStore(ns, s3?.hostEndpoint ?? '');
            await ns.apply(etcdCluster('source', { replicas: 1 }));
            await ready(ns, 'source', { deadlineMs: TIMEOUT_MS });
            await cluster.kubectl(['uncordon', away]);
            const [member] = reachable([await podOf(ns, 'source-0')]);
            assert.ok(member !== undefined);
            const keys = new Map(
              Array.from({ length: 4 }, (_, n) => [`key-${n}`, randomBytes(600_000).toString('base64')]),
            );
            for (const [key, value] of keys) await put(ns, member, key, value);

            const killVictim = async (victim: Victim): Promise<number> => {
              if (victim === 'pods') return killPods(ns, await agentPods(ns));
              await (victim === 'store' ? store.kill() : runtime.kill());
              return 1;
            };

            let source: NonNullable<EtcdRestore['spec']>['source'] = {};
            for (let round = 0; round < rounds; round++) {
              const name = `round-${round}`;
              const snapshot: EtcdSnapshot = {
                apiVersion: API_VERSION,
                kind: 'EtcdSnapshot',
                metadata: { name },
                spec: { clusterRef: { name: 'source' }, destination: { s3: store.location } },
              };
              await ns.apply(snapshot);
              const isSnapshotDone = async () =>
                ['Complete', 'Failed'].includes((await snapshotOf(ns, name)).phase ?? '');
              t.diagnostic(`snapshot: ${await withRandomKills(killVictim, isSnapshotDone)}`);
              const { phase, artifact, conditions } = await snapshotOf(ns, name);
              assert.equal(phase, 'Complete', JSON.stringify(conditions));
              await store.waitUntilReady();
              const objects = store.open();
              const stored = await Array.fromAsync(objects.list(''), ({ key }) => key);
              objects.close();
              assert.equal(stored.length, 2 * (round + 1), `each object and its manifest: ${stored.join(', ')}`);
              assert.deepEqual(await store.uploads(), []);

              const copy = `copy-${round}`;
              source = { s3: { ...store.location, key: (artifact?.uri ?? '').replace(/^s3:\/\/[^/]*\//, '') } };
              await ns.apply(etcdCluster(copy, { replicas: 1, bootstrap: { restore: { source } } }));
              const restored = async () => (await getQuorum(ns, copy)).status?.restored !== undefined;
              t.diagnostic(`restore: ${await withRandomKills(killVictim, restored)}`);
              await ready(ns, copy, { deadlineMs: TIMEOUT_MS });
              await assertHasKeys(ns, copy, keys);

              const [restoredMember] = reachable(await podsOf(ns, copy));
              assert.ok(restoredMember !== undefined);
              await put(ns, restoredMember, 'key-0', 'a mistake');
              const before = await assertSingleCluster(ns, copy, 1);
              const back: EtcdRestore = {
                apiVersion: API_VERSION,
                kind: 'EtcdRestore',
                metadata: { name },
                spec: { clusterRef: { name: copy }, source, clusterID: before.clusterID, acceptDataLoss: true },
              };
              await ns.apply(back);
              const isRestoreDone = async () =>
                ['Complete', 'Failed'].includes((await restoreOf(ns, name)).phase ?? '');
              t.diagnostic(`restore in place: ${await withRandomKills(killVictim, isRestoreDone)}`);
              const inPlace = await restoreOf(ns, name);
              assert.equal(inPlace.phase, 'Complete', JSON.stringify(inPlace.conditions));
              await ready(ns, copy, { deadlineMs: TIMEOUT_MS });
              assert.equal((await assertSingleCluster(ns, copy, 1)).clusterID, inPlace.after?.clusterID);
              await assertHasKeys(ns, copy, keys);
              await ns.kubectl(['delete', 'etcdcluster', copy, '--wait=false']);
            }

            // With the store down, seeding cannot finish before the node stops. Cordoning the other nodes forces the
            // Pod onto it.
            await ns.kubectl(['scale', 'deployment/store', '--replicas=0']);
            await cluster.kubectl(['cordon', ...others]);
            await ns.apply(etcdCluster('moved', { replicas: 1, bootstrap: { restore: { source } } }));
            await eventually(
              `a volume is being seeded on ${away}`,
              async () => {
                const [pod] = await podsOf(ns, 'moved');
                const [volume] = await volumesOf(ns, 'moved');
                if (pod?.spec?.nodeName !== away || volume?.status?.phase !== 'Bound')
                  notYet(`${volume?.status?.phase}`);
              },
              { deadlineMs: 120_000 },
            );
            const [given] = await volumesOf(ns, 'moved');
            await cluster.kubectl(['uncordon', ...others]);
            await faults.stopNode(away, 'programs');
            try {
              const began = performance.now();
              await kube.delete({ resource: resources.nodes, name: away });
              await ns.kubectl(['scale', 'deployment/store', '--replicas=1']);
              await ready(ns, 'moved', { deadlineMs: TIMEOUT_MS });
              t.diagnostic(
                `restored on another node ${Math.round(performance.now() - began)} ms after the node was deleted`,
              );
              const [pod] = reachable(await podsOf(ns, 'moved'));
              assert.ok(pod !== undefined);
              assert.notEqual((await podOf(ns, 'moved-0')).spec?.nodeName, away);
            } finally {
              await faults.startNode(away);
            }
            await waitForNode(connection, away);
            await eventually(
              'the abandoned volume is deleted',
              async () => {
                const left = await volumesOf(ns, 'moved');
                if (left.length !== 1 || left[0]?.metadata.uid === given?.metadata.uid)
                  notYet(`${left.length} volumes`);
              },
              { deadlineMs: 120_000 },
            );
            await assertHasKeys(ns, 'moved', keys);
            t.diagnostic(`the controller was started ${runtime.starts()} times`);
          } catch (error) {
            const log = await readFile(logFile, 'utf8');
            const why = error instanceof Error ? error.message : String(error);
            const summary = await getQuorum(ns, 'moved').then(
              (quorum) => formatCondition(quorum, 'Available'),
              () => '',
            );
            throw new Error(`${why}\n${summary}\nlog of the killed controller:\n${log.slice(-6_000)}`, {
              cause: error,
            });
          } finally {
            await runtime.stop();
          }
        });
      } finally {
        await cluster.kubectl(['uncordon', away, ...others]);
        await rm(directory, { recursive: true, force: true });
      }
    }),
  );
});
