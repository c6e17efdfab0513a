/**
 * The life of one EtcdCluster, with TLS and authentication, under the restricted profile of the local cluster. Its spec
 * sets resources, placement and the pull Secret only for the members, so helper Pods must inherit them.
 */
import assert from 'node:assert/strict';
import { mkdtempDisposable, readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import type { EtcdCluster } from '../../../api/generated/etcdcluster.gen.ts';
import { ANNOTATIONS, LABELS, ROLE_VOTER } from '../../../api/names.ts';
import { run } from '../../../scripts/lib/command.ts';
import { restrict, unrestrict } from '../../tools/cluster/restricted/profile.ts';
import {
  poolAffinity,
  poolNodes,
  pullSecretName,
  restrictedNamespace,
  tolerations,
} from '../../tools/cluster/restricted/settings.ts';
import { withVariants } from '../../tools/variants.ts';
import { waitUntilArchived } from '../support/archive.ts';
import { ensureBucket } from '../support/bucket.ts';
import {
  condition,
  edit,
  etcdCluster,
  getCluster,
  getQuorum,
  podOf,
  podsOf,
  uidsOf,
  waitForCleanup,
} from '../support/etcd-cluster.ts';
import { eventually, notYet } from '../support/eventually.ts';
import { pluginEntry } from '../support/forecast.ts';
import { recordHistory } from '../support/history.ts';
import { reachable } from '../support/identity.ts';
import { killPods } from '../support/kill-pods.ts';
import { allKinds, connected, onSameCluster, useNamespace } from '../support/namespace.ts';
import {
  authSpec,
  certificatesOf,
  mutualTlsSpec,
  readValue,
  rootSecret,
  type SecuredCluster,
  securedCluster,
} from '../support/secured-cluster.ts';
import { restoreOf, takeSnapshot, waitForProof, waitForRestore } from '../support/snapshots.ts';
import { checkRestrictions } from './restrictions.ts';

const connection = await connected();
const { cluster, kube } = connection;
const ns = useNamespace(connection, restrictedNamespace);

/** Each new member may wait for the DNS cache, on top of what a busy machine needs. */
const SLOW_WAIT = { deadlineMs: 300_000 };
const PASSWORD = 'the root password';
const demo = securedCluster(ns, 'demo', SLOW_WAIT);

const manifest = (replicas: number): EtcdCluster =>
  etcdCluster('demo', {
    replicas,
    tls: mutualTlsSpec('demo'),
    auth: authSpec,
    resources: { requests: { cpu: '20m', memory: '64Mi' }, limits: { cpu: '1', memory: '512Mi' } },
    imagePullSecrets: [{ name: pullSecretName }],
    tolerations,
    affinity: poolAffinity,
    helperPods: { proofVolume: { minSize: '1Gi' } },
  });

/** What the cluster should be like. Stages update it. */
type Expected = { size: number; keys: readonly string[]; snapshotKeys: readonly string[] };

const write = async (expected: Expected, key: string): Promise<void> => {
  await demo.asRoot(PASSWORD, (root) => root.put(key, `value of ${key}`));
  expected.keys = [...expected.keys, key];
};

/** Waits until the cluster has the expected size, and asserts that each member has exactly the expected keys. */
const assertData = async ({ size, keys }: Expected): ReturnType<SecuredCluster['assertSingleCluster']> => {
  await demo.waitForAuth();
  const identity = await demo.assertSingleCluster(PASSWORD, size);
  for (const pod of reachable(await podsOf(ns, 'demo'))) {
    await demo.asRoot(
      PASSWORD,
      async (root) => {
        for (const key of keys) assert.equal(await readValue(root, key), `value of ${key}`, `${key} on ${pod.name}`);
        assert.equal(await root.countKeys(identity.revision), BigInt(keys.length), `keys on ${pod.name}`);
      },
      pod,
    );
  }
  return identity;
};

/** The sidecar never exits, so a helper Pod would hold its share of the quota until the operator stops it. */
const waitForHelpersToStop = (): Promise<void> =>
  eventually(
    'only member Pods are running',
    async () => {
      const members = (await ns.list(allKinds.pods, `${LABELS.member},${LABELS.role}=${ROLE_VOTER}`)).map(
        ({ metadata }) => metadata.name,
      );
      const running = (await ns.list(allKinds.pods))
        .filter(({ status }) => status?.phase !== 'Succeeded' && status?.phase !== 'Failed')
        .map(({ metadata }) => metadata.name);
      assert.deepEqual(running, members);
    },
    SLOW_WAIT,
  );

/** Runs a planned change, and asserts that no status reported a fault at any time during it. */
const withoutAlarms = async (change: () => Promise<unknown>): Promise<void> => {
  const selection = { namespace: ns.namespace };
  await using clusters = await recordHistory(kube, allKinds.etcdclusters, selection);
  await using quorums = await recordHistory(kube, allKinds.etcdquorums, selection);
  await using members = await recordHistory(kube, allKinds.etcdmembers, selection);
  await change();
  const histories = [clusters, quorums, members];
  const alarms = histories
    .flatMap(({ events }) => events.map(({ object }) => object))
    .flatMap(({ metadata, status }) =>
      (status?.conditions ?? [])
        .filter(
          ({ type, status: value, reason }) => (type === 'Degraded' && value === 'True') || reason === 'VolumeEmpty',
        )
        .map(({ type, reason, message }) => `${metadata.name} ${type} ${reason}: ${message}`),
    );
  assert.deepEqual([...new Set(alarms)], []);
  for (const history of histories) assert.equal(history.gaps(), 0, 'the watch missed no status');
};

type Stage = { readonly name: string; run(expected: Expected): Promise<void> };

const create: Stage = {
  name: 'is created',
  run: (expected) =>
    withoutAlarms(async () => {
      await ns.apply(rootSecret(PASSWORD), ...certificatesOf(ns, 'demo'), manifest(expected.size));
      await assertData(expected);
    }),
};

const scale: Stage = {
  name: 'scales to three members without a false alarm',
  run: (expected) =>
    withoutAlarms(async () => {
      expected.size = 3;
      await edit(ns, 'demo', { replicas: expected.size });
      await assertData(expected);
    }),
};

const roll: Stage = {
  name: 'restarts every member without a false alarm',
  run: (expected) =>
    withoutAlarms(async () => {
      const old = uidsOf(await podsOf(ns, 'demo'));
      await edit(ns, 'demo', { options: { maxTxnOps: 256 } });
      await eventually(
        'all Pods are replaced',
        async () => {
          const left = (await podsOf(ns, 'demo')).filter(({ metadata }) => old.includes(metadata.uid));
          if (left.length > 0) notYet(`${left.length} are left`);
        },
        SLOW_WAIT,
      );
      await assertData(expected);
    }),
};

const snapshot: Stage = {
  name: 'takes a snapshot',
  async run(expected) {
    const bucket = await ensureBucket(cluster, 'e2e-restricted');
    await ns.apply(bucket.secret('s3'));
    const { revision } = await assertData(expected);
    assert.equal((await takeSnapshot(ns, 'good', { s3: bucket.location })).revision, String(revision));
    expected.snapshotKeys = expected.keys;
  },
};

const prove: Stage = {
  name: 'passes a restore test',
  async run({ snapshotKeys }) {
    await ns.kubectl(['annotate', 'etcdsnapshot', 'good', `${ANNOTATIONS.prove}=once`]);
    const proof = await waitForProof(ns, 'good', 'once');
    assert.deepEqual([proof.result, proof.keys], ['Passed', String(snapshotKeys.length)], proof.message);
  },
};

const usePlugin: Stage = {
  name: "is read by the plugin's Pods",
  async run({ keys: [key = ''] }) {
    const plugin = (...args: string[]): Promise<string> =>
      run([process.execPath, pluginEntry, '-n', ns.namespace, ...args], { env: cluster.env });
    assert.equal(await plugin('ctl', 'demo', '--', 'get', key, '--print-value-only'), `value of ${key}\n`);
    await using directory = await mkdtempDisposable(join(tmpdir(), 'restricted-'));
    const file = join(directory.path, 'good.db');
    await plugin('snapshot', 'download', 'good', file);
    assert.ok((await readFile(file)).includes(`value of ${key}`), 'the downloaded database has the key');
  },
};

const restore: Stage = {
  name: 'is restored in place',
  async run(expected) {
    const { clusterID } = await assertData(expected);
    await ns.apply(restoreOf('back', clusterID, { snapshotRef: { name: 'good' } }));
    await waitForRestore(ns, 'back', 'Complete');
    expected.keys = expected.snapshotKeys;
    assert.notEqual((await assertData(expected)).clusterID, clusterID);
  },
};

const restoreFromArchive: Stage = {
  name: 'is archived continuously, and restored to a revision',
  async run(expected) {
    const { location, secret } = await ensureBucket(cluster, 'e2e-restricted');
    await ns.apply(secret('s3'));
    await edit(ns, 'demo', { backup: { schedule: '0 0 1 1 *', continuous: {}, destination: { s3: location } } });
    await condition(() => getCluster(ns, 'demo'), 'BackupHealthy', { status: 'True' }, SLOW_WAIT);
    await write(expected, 'only in the log');
    const { clusterID, revision } = await assertData(expected);
    await demo.asRoot(PASSWORD, (root) => root.put('mistake', ''));
    await waitUntilArchived(ns);
    await ns.apply(restoreOf('to-revision', clusterID, { archive: { revision: String(revision) } }));
    await waitForRestore(ns, 'to-revision', 'Complete');
    await assertData(expected);
    await edit(ns, 'demo', { backup: null });
  },
};

const recoverTo = (size: number): Stage => ({
  name: 'recovers from a lost quorum',
  async run(expected) {
    const { clusterID } = await assertData(expected);
    const lost = await Promise.all([podOf(ns, 'demo-1'), podOf(ns, 'demo-2')]);
    await ns.kubectl(['delete', 'pvc', ...lost.map(({ metadata }) => metadata.name), '--wait=false']);
    await killPods(ns, lost);
    await condition(() => getCluster(ns, 'demo'), 'Available', { status: 'False', reason: 'QuorumLost' }, SLOW_WAIT);
    expected.size = size;
    await edit(ns, 'demo', { replicas: size, recovery: { survivor: 'demo-0', clusterID, acceptDataLoss: true } });
    await eventually(
      'the recovery is recorded',
      async () => {
        const { recovered = [] } = (await getQuorum(ns, 'demo')).status ?? {};
        if (!recovered.some(({ lostClusterID }) => lostClusterID === clusterID)) notYet(JSON.stringify(recovered));
      },
      SLOW_WAIT,
    );
    assert.notEqual((await assertData(expected)).clusterID, clusterID);
  },
});

const deleteAndReturn: Stage = {
  name: 'is deleted, and returns from its retained volumes without a false alarm',
  async run(expected) {
    const identity = await assertData(expected);
    await ns.kubectl(['delete', 'etcdcluster', 'demo', '--wait=false']);
    await waitForCleanup(ns, 'demo', SLOW_WAIT);
    await withoutAlarms(async () => {
      await ns.apply(manifest(expected.size));
      assert.deepEqual(await assertData(expected), identity);
    });
  },
};

/** Growing to three members behind the DNS cache takes 90 s, so only the variant repeats it after each disaster. */
const stages: readonly Stage[] = withVariants
  ? [create, restoreFromArchive, scale, roll, snapshot, prove, usePlugin, restore, recoverTo(3), deleteAndReturn]
  : [create, snapshot, prove, usePlugin, restore, scale, roll, deleteAndReturn, recoverTo(1)];

const skip = !cluster.local ? 'needs the local cluster' : cluster.s3 === undefined ? 'needs an S3 server' : false;

describe('under the restricted profile', { skip }, () => {
  before(restrict);
  after(unrestrict);

  test('plain Pods are rejected or changed', (t) => checkRestrictions(ns, t));

  test('an EtcdCluster', async (t) => {
    await using pods = await recordHistory(kube, allKinds.pods, { namespace: ns.namespace });
    const expected: Expected = { size: 1, keys: [], snapshotKeys: [] };
    for (const stage of stages) {
      let passed = false;
      await onSameCluster({ ns, t }, stage.name, async () => {
        await stage.run(expected);
        await waitForHelpersToStop();
        await write(expected, `after it ${stage.name}`);
        passed = true;
      });
      // The later stages would only time out.
      if (!passed) return;
    }
    await t.test('kept every Pod in its node pool', () => {
      for (const { metadata, spec } of pods.events.map(({ object }) => object)) {
        if (spec?.nodeName !== undefined) {
          assert.ok(
            (poolNodes as readonly string[]).includes(spec.nodeName),
            `${metadata.name} is on ${spec.nodeName}`,
          );
        } else {
          // Without the affinity, the scheduler could have chosen a node of the pool by chance.
          const { preferredDuringSchedulingIgnoredDuringExecution: _, ...required } =
            spec?.affinity?.nodeAffinity ?? {};
          assert.deepEqual(required, poolAffinity.nodeAffinity, metadata.name);
        }
      }
    });
  });
});
