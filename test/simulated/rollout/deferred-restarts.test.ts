/** No member is stopped by choice while it is known that it could not come back, and no change is blamed for that. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { LABELS } from '../../../api/names.ts';
import { defragKind } from '../../../runtime/controllers/defragmentation/status.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { StatusError } from '../../tools/fakes/fake-kube-store.ts';
import { fullTls, putCertificates } from '../certificates/tls-secrets.ts';
import { requestDefrag } from '../defragmentation/defrag.crashes.ts';
import { assertCanary, withCluster } from '../support/canary.ts';
import { CLUSTER, type Harness } from '../support/harness.ts';
import { condition } from '../support/observe.ts';

const NEW_OPTIONS = { options: { snapshotCount: 20_000 } };
const NODES = ['node-0', 'node-1', 'node-2'];

const podUIDs = ({ pods }: Harness): string[] => pods.map(({ metadata }) => metadata.uid).toSorted();

const setTaints = ({ store }: Harness, taints: { key: string; effect: string }[]): void => {
  for (const name of NODES)
    store.put(resources.nodes, { ...store.get({ resource: resources.nodes, name }), spec: { taints } });
};

type Obstacle = { readonly message: RegExp; readonly set: (harness: Harness, isThere: boolean) => void };

const taint = (key: string): Obstacle => ({
  message: new RegExp(`node node-\\d.* taint ${key}`),
  set: (harness, isThere) => setTaints(harness, isThere ? [{ key, effect: 'NoSchedule' }] : []),
});

const rejection = (status: number, message: string): Obstacle => ({
  message: new RegExp(message),
  set: ({ store }, isThere) =>
    store.setAdmission(({ kind }) => {
      if (isThere && kind === 'Pod') throw new StatusError(status, 'Forbidden', message);
    }),
});

const CORDON: Obstacle = {
  message: /node node-\d is cordoned/,
  set: ({ kubelet }, isThere) => {
    for (const node of NODES) kubelet.cordon(node, isThere ? undefined : 'back');
  },
};
const PRESSURE = taint('node.kubernetes.io/disk-pressure');
const WEBHOOK = rejection(500, 'failed calling webhook "mesh.example.com"');

const OBSTACLES = {
  'a cordon': CORDON,
  'disk pressure': PRESSURE,
  "an autoscaler's taint": taint('karpenter.sh/disrupted'),
  "an administrator's taint": taint('maintenance'),
  'a webhook that is down': WEBHOOK,
  'a missing PriorityClass': rejection(403, 'no PriorityClass with name high was found'),
  'a missing ServiceAccount': rejection(403, 'serviceaccount "default" not found'),
};

const untilDeferred = async (harness: Harness, message: RegExp): Promise<void> => {
  await harness.until((now) => condition(now, 'Progressing')?.reason === 'RestartDeferred', 'the restart is deferred');
  assert.match(condition(harness, 'Progressing')?.message ?? '', message);
};

/** Asserts that the change waits without alarm while the obstacle lasts, and then replaces Pods without any help. */
const assertWaits = async (harness: Harness, { message, set }: Obstacle, change: () => void): Promise<void> => {
  const before = podUIDs(harness);
  set(harness, true);
  change();
  await untilDeferred(harness, message);
  await harness.advance(120_000);
  assert.deepEqual(podUIDs(harness), before);
  const states = ['Stalled', 'Degraded', 'Ready'].map((type) => condition(harness, type)?.status);
  assert.deepEqual(states, ['False', 'False', 'False']);
  set(harness, false);
  await harness.until((now) => !podUIDs(now).some((uid) => before.includes(uid)), 'every Pod is replaced');
  await harness.settled();
  await assertCanary(harness);
};

describe('a rollout waits for the end of', () => {
  for (const [what, obstacle] of Object.entries(OBSTACLES)) {
    it(
      what,
      withCluster({ replicas: 1 }, (harness) => assertWaits(harness, obstacle, () => harness.edit(NEW_OPTIONS))),
    );
  }
});

it(
  'a restart for other trusted CAs waits too',
  withCluster(
    { replicas: 1, tls: fullTls },
    (harness) =>
      assertWaits(harness, PRESSURE, () => harness.edit({ tls: { client: { operatorClientSecretRef: null } } })),
    putCertificates,
  ),
);

describe('a deferred rollout', () => {
  it(
    'stops at the member whose node is closed, before that gives up leadership, and lets volumes grow meanwhile',
    withCluster({ storage: { size: '1Gi' } }, async (harness) => {
      const { metadata, spec } = harness.podOf(harness.leader());
      harness.kubelet.pressure(spec?.nodeName ?? '');
      harness.edit(NEW_OPTIONS);
      await untilDeferred(harness, new RegExp(`node ${spec?.nodeName} has the taint .*disk-pressure`));
      assert.equal(harness.podOf(harness.leader()).metadata.uid, metadata.uid);
      harness.edit({ storage: { size: '4Gi' } });
      await harness.advance(20_000);
      assert.ok(harness.volumes.every((volume) => volume.spec?.resources?.requests?.storage === '4Gi'));
    }),
  );

  it(
    'goes on if admission lets the Pod tolerate the taint',
    withCluster({ replicas: 1 }, async (harness) => {
      PRESSURE.set(harness, true);
      harness.edit(NEW_OPTIONS);
      await untilDeferred(harness, PRESSURE.message);
      harness.store.setAdmission(({ spec }) => Object.assign(spec ?? {}, { tolerations: [{ operator: 'Exists' }] }));
      await harness.settled();
    }),
  );

  it(
    'needs the user half an hour after its deadline',
    withCluster({ replicas: 1, progressDeadlineSeconds: 60 }, async (harness) => {
      await harness.advance(1_800_000);
      CORDON.set(harness, true);
      harness.edit(NEW_OPTIONS);
      await harness.advance(20_000);
      assert.equal(condition(harness, 'Stalled')?.status, 'False');
      await harness.advance(1_780_000);
      assert.equal(condition(harness, 'Stalled')?.status, 'False');
      await harness.advance(120_000);
      assert.equal(condition(harness, 'Stalled')?.reason, 'RestartDeferred');
      CORDON.set(harness, false);
      await harness.settled();
    }),
  );
});

describe('a defragmentation does without its restart during', () => {
  for (const [what, { set }] of Object.entries({ 'disk pressure': PRESSURE, 'the outage of a webhook': WEBHOOK })) {
    it(
      `${what}, even if that begins while the member leaves the Service`,
      withCluster({}, async (harness) => {
        const before = podUIDs(harness);
        for (const { metadata } of harness.pods)
          harness.etcd.fragment(harness.kubelet.diskOf(metadata.name), 1n << 27n, { counted: false });
        requestDefrag(harness, 'all', { rule: { all: true } });
        await harness.until(({ steps }) => steps.has('DeletePods'), 'a member is about to restart');
        set(harness, true);
        await harness.until((now) => now.get(defragKind, 'all')?.status?.phase === 'Complete', 'the run is complete');
        assert.deepEqual(podUIDs(harness), before);
        assert.deepEqual(harness.repeatedSteps, []);
      }),
    );
  }
});

describe('a member on a cordoned node, which anti-affinity keeps off all others,', () => {
  const term = { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: { [LABELS.cluster]: CLUSTER } } };
  const APART = { affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } } };
  const move = (harness: Harness): string => {
    const { metadata, spec } = harness.podOf(1);
    harness.kubelet.cordon(spec?.nodeName ?? '');
    harness.remove(resources.etcdmembers, `${CLUSTER}-1`);
    return metadata.uid;
  };

  it(
    'does not leave first if its stand-in finds no node',
    withCluster(APART, async (harness) => {
      harness.kubelet.makeUnschedulable(/^demo-3-/);
      const uid = move(harness);
      await untilDeferred(harness, /demo-1 keeps running.*is cordoned, and no other node/);
      assert.ok(podUIDs(harness).includes(uid));
      CORDON.set(harness, false);
      await harness.until((now) => !podUIDs(now).includes(uid), 'the member has left');
      await harness.settled();
    }),
  );

  it(
    'leaves once a stand-in has joined',
    withCluster(APART, async (harness) => {
      const uid = move(harness);
      await harness.until((now) => !podUIDs(now).includes(uid), 'the member has left');
      await harness.settled();
    }),
  );
});

it(
  'a restore stops no member while the node of the restored data is closed',
  withCluster({ replicas: 1 }, async (harness) => {
    const { name, uid } = harness.podOf(0).metadata;
    harness.etcd.copyDisk(harness.kubelet.diskOf(name), 'pvc://backups/last.db');
    harness.kubelet.holdSeedPods(/./);
    harness.restore('back', 'last.db');
    await harness.until(
      ({ pods }) => pods.filter(({ spec }) => spec?.nodeName).length === 2,
      'the seed Pod has a node',
    );
    PRESSURE.set(harness, true);
    harness.kubelet.holdSeedPods(undefined);
    await harness.advance(60_000);
    assert.ok(podUIDs(harness).includes(uid));
    assert.match(JSON.stringify(harness.restores[0]?.status?.conditions), PRESSURE.message);
    PRESSURE.set(harness, false);
    await harness.until(({ restores }) => restores[0]?.status?.phase === 'Complete', 'the restore is complete');
    await harness.settled();
  }),
);
