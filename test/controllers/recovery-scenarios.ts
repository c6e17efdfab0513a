/** Scenarios in which a lost cluster is recovered from a snapshot. */
import assert from 'node:assert/strict';
import { API_VERSION, inUseName, LABELS, memberName } from '../../api/names.ts';
import { resources } from '../../runtime/ports/kube.ts';
import type { Obj } from '../fakes/fake-kube-store.ts';
import { accepts, authOn, base64, forget, keptPasswords, password, untilStalled } from './auth-scenarios.ts';
import type { Scenario } from './scenario.ts';
import { CLUSTER, NAMESPACE, type Stage } from './stage.ts';
import { condition } from './tls-scenarios.ts';
import { both, bringCertificates } from './tls-secrets.ts';

const URI = 'pvc://backups/etcd/nightly.db';

const anyClient = { ca: new Uint8Array(), certificate: new Uint8Array(), key: new Uint8Array() };

/** Stores a snapshot of member 0, with the EtcdSnapshot that describes it. Returns its revision. */
export const storeSnapshot = async (stage: Stage): Promise<bigint> => {
  const pod = stage.podOf(0);
  const url = stage.kubelet.clientURL(pod.metadata.name);
  const password = stage.etcd.rootPassword(url);
  const { revision, clusterId } = await stage.etcd.clients
    .dial({
      url,
      ...(password === undefined ? {} : { tls: anyClient, auth: { username: 'root', password } }),
    })
    .status();
  stage.etcd.copyDisk(stage.kubelet.diskOf(pod.metadata.name), URI);
  const taken = new Date(stage.clock.now()).toISOString();
  stage.store.put(resources.etcdsnapshots, {
    apiVersion: API_VERSION,
    kind: 'EtcdSnapshot',
    metadata: { name: 'nightly', namespace: NAMESPACE },
    spec: { clusterRef: { name: CLUSTER }, destination: { pvc: { claimName: 'backups', subPath: 'etcd' } } },
    status: {
      phase: 'Complete',
      artifact: { uri: URI, checksum: `sha256:${'0'.repeat(64)}` },
      revision: String(revision),
      etcdVersion: '3.6.16',
      clusterID: clusterId,
      startTime: taken,
      completionTime: taken,
    },
  });
  return revision;
};

export const loseEverything = (stage: Stage): void => {
  for (const { metadata } of stage.pods) stage.remove(resources.pods, metadata.name);
  for (const { metadata } of stage.volumes) stage.remove(resources.persistentvolumeclaims, metadata.name);
};

const available = ({ quorum }: Stage): string =>
  quorum?.status?.conditions?.find(({ type }) => type === 'Available')?.message ?? '';

const isBack =
  (lostID: string) =>
  ({ quorum }: Stage): boolean =>
    quorum?.status?.clusterID !== lostID && quorum?.status?.operation === undefined;

const comesBack = (where: string, spec: Record<string, unknown>): Scenario => ({
  name: `recovers ${where} from the latest snapshot after confirmation, and reports which revisions were lost`,
  before: async (stage) => {
    stage.apply({ replicas: 1, ...spec });
    await stage.settled();
    await stage.put('canary', 'alive');
    await storeSnapshot(stage);
    await stage.put('later', 'lost');
    await stage.pass(70_000);
    loseEverything(stage);
    await stage.until((one) => available(one).includes('newest snapshot: nightly'), 'the condition names the snapshot');
  },
  play: async (stage) => {
    const clusterID = stage.quorum?.status?.clusterID ?? '';
    stage.edit({ recovery: { snapshot: 'nightly', clusterID, acceptDataLoss: true } });
    await stage.until(isBack(clusterID), 'the cluster has a new ID');
    await stage.settled();
  },
  ends: async (stage) => {
    assert.equal(await stage.read('canary'), 'alive', "the snapshot's data is restored");
    assert.equal(await stage.read('later'), undefined, 'later data is lost');
    const { recovered = [], clusterID } = stage.quorum?.status ?? {};
    assert.equal(recovered.length, 1);
    const [{ etcdSnapshot, uri, survivor, revisionBefore = '', revisionAfter = '', lost, ...entry }] = recovered as [
      (typeof recovered)[number],
    ];
    assert.deepEqual([etcdSnapshot, uri, survivor, entry.clusterID], ['nightly', URI, undefined, clusterID]);
    assert.equal(lost?.fromRevision, String(BigInt(revisionBefore) + 1n));
    assert.ok(
      BigInt(lost?.toRevision ?? 0) > BigInt(revisionBefore),
      'the controller recorded the last revision of the lost cluster',
    );
    assert.ok(BigInt(revisionAfter) > BigInt(lost?.toRevision ?? 0) + 999_999_999n, 'no revision is used twice');
    assert.equal((await stage.membership())?.members.length, 1);
    assert.ok(stage.announced.some(({ message }) => message.includes(`revisions ${lost?.fromRevision} to`)));
  },
});

/** Takes a snapshot of a cluster with authentication enabled, and then rotates the root password. */
const changePasswordAfterSnapshot = async (stage: Stage): Promise<void> => {
  bringCertificates(stage);
  password(stage, 'first');
  stage.apply({ replicas: 1, tls: both, ...authOn });
  await stage.until(({ quorum }) => quorum?.status?.authEnabled === true, 'authentication is enabled');
  await stage.settled();
  await stage.put('canary', 'alive');
  await storeSnapshot(stage);
  password(stage, 'second');
  await stage.until(async (one) => (await accepts(one, 'second')).join() === 'true', 'the root password is rotated');
  await stage.settled();
};

const consent = (stage: Stage): void => {
  const clusterID = stage.quorum?.status?.clusterID ?? '';
  stage.edit({ recovery: { snapshot: 'nightly', clusterID, acceptDataLoss: true } });
};

export const recoveryScenarios: readonly Scenario[] = [
  {
    name: "recovers from a snapshot on a volume that a user gave this cluster's label",
    play: async (stage) => {
      stage.apply({ replicas: 1 });
      await stage.settled();
      await stage.put('canary', 'alive');
      await storeSnapshot(stage);
      loseEverything(stage);
      const metadata = { name: 'backups', namespace: NAMESPACE, labels: { [LABELS.cluster]: CLUSTER } };
      stage.store.create(resources.persistentvolumeclaims, { metadata, spec: {} } as unknown as Obj, 'user');
      await stage.until(
        (one) => available(one).includes('newest snapshot: nightly'),
        'the condition names the snapshot',
      );
      const clusterID = stage.quorum?.status?.clusterID ?? '';
      stage.edit({ recovery: { snapshot: 'nightly', clusterID, acceptDataLoss: true } });
      await stage.until(isBack(clusterID), 'the cluster has a new ID');
      await stage.settled();
      stage.remove(resources.persistentvolumeclaims, 'backups');
    },
    ends: async (stage) => assert.equal(await stage.read('canary'), 'alive'),
    immortal: true,
  },
  {
    name: 'recovers from a snapshot that has the previous root password, and sets the password from the Secret',
    before: async (stage) => {
      await changePasswordAfterSnapshot(stage);
      loseEverything(stage);
      await stage.until(
        (one) => available(one).includes('newest snapshot: nightly'),
        'the condition names the snapshot',
      );
    },
    play: async (stage) => {
      const lostID = stage.quorum?.status?.clusterID ?? '';
      consent(stage);
      await stage.until(isBack(lostID), 'the cluster has a new ID');
      await stage.settled();
    },
    ends: async (stage) => {
      assert.deepEqual(await accepts(stage, 'second', 'first', undefined), [true, false, false]);
      assert.equal(await stage.read('canary'), 'alive');
      assert.deepEqual(keptPasswords(stage), { password: base64('second'), former: base64('["first"]') });
    },
  },
  {
    name: "asks for the snapshot's root password if no known one matches, and continues with it",
    before: async (stage) => {
      await changePasswordAfterSnapshot(stage);
      loseEverything(stage);
      await stage.until(
        (one) => available(one).includes('newest snapshot: nightly'),
        'the condition names the snapshot',
      );
      forget(stage, inUseName(CLUSTER, 'root'));
    },
    play: async (stage) => {
      const lostID = stage.quorum?.status?.clusterID ?? '';
      consent(stage);
      await untilStalled(stage, 'AuthCredentialsRejected');
      assert.match(condition(stage, 'Stalled')?.message ?? '', /the data comes from pvc:\/\/backups/);
      password(stage, 'first');
      await stage.until(isBack(lostID), 'the cluster has a new ID');
      await stage.settled();
      password(stage, 'third');
      await stage.until(
        async (one) => (await accepts(one, 'third')).join() === 'true',
        'the password is rotated as usual',
      );
      await stage.settled();
    },
    ends: async (stage) => assert.equal(await stage.read('canary'), 'alive'),
    immortal: true,
  },
  comesBack('on a volume', {}),
  comesBack('in memory', { storage: { medium: 'Memory', size: '256Mi' } }),
  {
    name: 'leaves a lost cluster untouched if the snapshot is unreadable, and goes back to waiting for its members',
    before: async (stage) => {
      stage.apply({});
      await stage.settled();
      await stage.put('canary', 'alive');
      await storeSnapshot(stage);
      stage.etcd.wipe(URI);
      for (const ordinal of [0, 1]) stage.kubelet.loseNode(stage.podOf(ordinal).spec?.nodeName ?? '');
      await stage.until((one) => available(one).includes('newest snapshot: nightly'), 'the loss is reported');
    },
    play: async (stage) => {
      const survivor = stage.podOf(2).metadata.uid;
      const clusterID = stage.quorum?.status?.clusterID ?? '';
      stage.edit({ recovery: { snapshot: 'nightly', clusterID, acceptDataLoss: true } });
      await stage.until((one) => available(one).includes('-seed'), 'the failure is reported');
      assert.equal(stage.podOf(2).metadata.uid, survivor, 'the survivor is still running');
      for (const { metadata } of stage.store.list(resources.nodes)) stage.kubelet.restoreNode(metadata.name ?? '');
      await stage.settled();
    },
    ends: async (stage) => {
      assert.equal(await stage.read('canary'), 'alive');
      assert.equal(stage.quorum?.status?.recovered, undefined);
      assert.deepEqual(
        stage.volumes.map(({ metadata }) => metadata.labels?.['etcd-operator.cozystack.io/member']).toSorted(),
        [0, 1, 2].map((ordinal) => memberName(CLUSTER, ordinal)),
      );
    },
    immortal: true,
  },
];
