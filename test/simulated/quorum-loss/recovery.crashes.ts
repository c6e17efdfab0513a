/** Crash tests in which a lost cluster is recovered from a snapshot. */
import assert from 'node:assert/strict';
import { API_VERSION, inUseSecretName, LABELS, memberName } from '../../../api/names.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import type { Obj } from '../../tools/fakes/fake-kube-store.ts';
import { fullTls, putCertificates } from '../certificates/tls-secrets.ts';
import type { CrashTest } from '../support/crash-test.ts';
import { CLUSTER, type Harness, NAMESPACE } from '../support/harness.ts';
import { condition } from '../support/observe.ts';
import {
  accepts,
  authOn,
  base64,
  deleteSecret,
  setRootPassword,
  storedPasswords,
  untilStalled,
} from '../users/auth.crashes.ts';

const URI = 'pvc://backups/etcd/nightly.db';

const anyClient = { ca: new Uint8Array(), certificate: new Uint8Array(), key: new Uint8Array() };

/** Stores a snapshot of member 0, with the EtcdSnapshot that describes it. Returns its revision. */
export const storeSnapshot = async (harness: Harness): Promise<bigint> => {
  const pod = harness.podOf(0);
  const url = harness.kubelet.clientURL(pod.metadata.name);
  const password = harness.etcd.rootPassword(url);
  const { revision, clusterId } = await harness.etcd.clients
    .dial({
      url,
      ...(password === undefined ? {} : { tls: anyClient, auth: { username: 'root', password } }),
    })
    .status();
  harness.etcd.copyDisk(harness.kubelet.diskOf(pod.metadata.name), URI);
  const taken = new Date(harness.clock.now()).toISOString();
  harness.store.put(resources.etcdsnapshots, {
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

export const loseEverything = (harness: Harness): void => {
  for (const { metadata } of harness.pods) harness.remove(resources.pods, metadata.name);
  for (const { metadata } of harness.volumes) harness.remove(resources.persistentvolumeclaims, metadata.name);
};

export const available = ({ quorum }: Harness): string =>
  quorum?.status?.conditions?.find(({ type }) => type === 'Available')?.message ?? '';

export const isRecovered =
  (lostID: string) =>
  ({ quorum }: Harness): boolean =>
    quorum?.status?.clusterID !== lostID && quorum?.status?.operation === undefined;

const recoversFromSnapshot = (where: string, spec: Record<string, unknown>): CrashTest => ({
  name: `recovers ${where} from the latest snapshot after confirmation, and reports which revisions were lost`,
  setup: async (harness) => {
    harness.apply({ replicas: 1, ...spec });
    await harness.settled();
    await harness.put('canary', 'alive');
    await storeSnapshot(harness);
    await harness.put('later', 'lost');
    await harness.advance(70_000);
    loseEverything(harness);
    await harness.until(
      (current) => available(current).includes('newest snapshot: nightly'),
      'the condition names the snapshot',
    );
  },
  run: async (harness) => {
    const clusterID = harness.quorum?.status?.clusterID ?? '';
    harness.edit({ recovery: { snapshot: 'nightly', clusterID, acceptDataLoss: true } });
    await harness.until(isRecovered(clusterID), 'the cluster has a new ID');
    await harness.settled();
  },
  verify: async (harness) => {
    assert.equal(await harness.read('canary'), 'alive', "the snapshot's data is restored");
    assert.equal(await harness.read('later'), undefined, 'later data is lost');
    const { recovered = [], clusterID } = harness.quorum?.status ?? {};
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
    assert.equal((await harness.membership())?.members.length, 1);
    assert.ok(harness.events.some(({ message }) => message.includes(`revision ${lost?.fromRevision}, written since`)));
  },
});

const recoversFromFile = (origin: 'this cluster' | 'another cluster' | 'an unknown cluster'): CrashTest => ({
  name: `compares revisions after a recovery from a file of ${origin} only if they are related`,
  run: async (harness) => {
    harness.apply({ replicas: 1 });
    await harness.settled();
    await storeSnapshot(harness);
    loseEverything(harness);
    await harness.until((current) => available(current).includes('newest snapshot'), 'the loss is reported');
    const clusterID = harness.quorum?.status?.clusterID ?? '';
    const ids = { 'this cluster': clusterID, 'another cluster': 'c9', 'an unknown cluster': undefined };
    harness.kubelet.reportSourceCluster(ids[origin]);
    const source = { pvc: { claimName: 'backups', subPath: 'etcd/nightly.db' } };
    harness.edit({ recovery: { source, clusterID, acceptDataLoss: true } });
    await harness.until(isRecovered(clusterID), 'the cluster has a new ID');
    await harness.settled();
  },
  verify: async ({ quorum, etcdCluster, events }) => {
    const isOwn = origin === 'this cluster';
    const expected = isOwn ? /it has the last known revision/ : /the amount is unknown, because the snapshot is not/;
    assert.match(String(etcdCluster?.status?.lastRecovery), expected);
    assert.ok(events.some(({ message }) => expected.test(message)));
    assert.equal(quorum?.status?.recovered?.[0]?.lost?.fromRevision !== undefined, isOwn);
  },
  skipCrashes: true,
});

/** Takes a snapshot of a cluster with authentication enabled, and then rotates the root password. */
const changePasswordAfterSnapshot = async (harness: Harness): Promise<void> => {
  putCertificates(harness);
  setRootPassword(harness, 'first');
  harness.apply({ replicas: 1, tls: fullTls, ...authOn });
  await harness.until(({ quorum }) => quorum?.status?.authEnabled === true, 'authentication is enabled');
  await harness.settled();
  await harness.put('canary', 'alive');
  await storeSnapshot(harness);
  setRootPassword(harness, 'second');
  await harness.until(
    async (current) => (await accepts(current, 'second')).join() === 'true',
    'the root password is rotated',
  );
  await harness.settled();
};

const confirmRecovery = (harness: Harness): void => {
  const clusterID = harness.quorum?.status?.clusterID ?? '';
  harness.edit({ recovery: { snapshot: 'nightly', clusterID, acceptDataLoss: true } });
};

export const crashTests: readonly CrashTest[] = [
  ...(['this cluster', 'another cluster', 'an unknown cluster'] as const).map(recoversFromFile),
  {
    name: "recovers from a snapshot on a volume that a user gave this cluster's label",
    run: async (harness) => {
      harness.apply({ replicas: 1 });
      await harness.settled();
      await harness.put('canary', 'alive');
      await storeSnapshot(harness);
      loseEverything(harness);
      const metadata = { name: 'backups', namespace: NAMESPACE, labels: { [LABELS.cluster]: CLUSTER } };
      harness.store.create(resources.persistentvolumeclaims, { metadata, spec: {} } as unknown as Obj, 'user');
      await harness.until(
        (current) => available(current).includes('newest snapshot: nightly'),
        'the condition names the snapshot',
      );
      const clusterID = harness.quorum?.status?.clusterID ?? '';
      harness.edit({ recovery: { snapshot: 'nightly', clusterID, acceptDataLoss: true } });
      await harness.until(isRecovered(clusterID), 'the cluster has a new ID');
      await harness.settled();
      harness.remove(resources.persistentvolumeclaims, 'backups');
    },
    verify: async (harness) => assert.equal(await harness.read('canary'), 'alive'),
    skipCrashes: true,
  },
  {
    name: 'recovers from a snapshot that has the previous root password, and sets the password from the Secret',
    setup: async (harness) => {
      await changePasswordAfterSnapshot(harness);
      loseEverything(harness);
      await harness.until(
        (current) => available(current).includes('newest snapshot: nightly'),
        'the condition names the snapshot',
      );
    },
    run: async (harness) => {
      const lostID = harness.quorum?.status?.clusterID ?? '';
      confirmRecovery(harness);
      await harness.until(isRecovered(lostID), 'the cluster has a new ID');
      await harness.settled();
    },
    verify: async (harness) => {
      assert.deepEqual(await accepts(harness, 'second', 'first', undefined), [true, false, false]);
      assert.equal(await harness.read('canary'), 'alive');
      assert.deepEqual(storedPasswords(harness), { password: base64('second'), former: base64('["first"]') });
      assert.match(harness.quorum?.status?.recovered?.at(-1)?.lost?.message ?? '', /must log in again/);
    },
  },
  {
    name: "asks for the snapshot's root password if no known one matches, and continues with it",
    setup: async (harness) => {
      await changePasswordAfterSnapshot(harness);
      loseEverything(harness);
      await harness.until(
        (current) => available(current).includes('newest snapshot: nightly'),
        'the condition names the snapshot',
      );
      deleteSecret(harness, inUseSecretName(CLUSTER, 'root'));
    },
    run: async (harness) => {
      const lostID = harness.quorum?.status?.clusterID ?? '';
      confirmRecovery(harness);
      await untilStalled(harness, 'AuthCredentialsRejected');
      assert.match(condition(harness, 'Stalled')?.message ?? '', /the data comes from pvc:\/\/backups/);
      setRootPassword(harness, 'first');
      await harness.until(isRecovered(lostID), 'the cluster has a new ID');
      await harness.settled();
      setRootPassword(harness, 'third');
      await harness.until(
        async (current) => (await accepts(current, 'third')).join() === 'true',
        'the password is rotated as usual',
      );
      await harness.settled();
    },
    verify: async (harness) => assert.equal(await harness.read('canary'), 'alive'),
    skipCrashes: true,
  },
  recoversFromSnapshot('on a volume', {}),
  recoversFromSnapshot('in memory', { storage: { medium: 'Memory', size: '256Mi' } }),
  {
    name: 'leaves a lost cluster untouched if the snapshot is unreadable, and goes back to waiting for its members',
    setup: async (harness) => {
      harness.apply({});
      await harness.settled();
      await harness.put('canary', 'alive');
      await storeSnapshot(harness);
      harness.etcd.wipe(URI);
      for (const ordinal of [0, 1]) harness.kubelet.loseNode(harness.podOf(ordinal).spec?.nodeName ?? '');
      await harness.until((current) => available(current).includes('newest snapshot: nightly'), 'the loss is reported');
    },
    run: async (harness) => {
      const survivor = harness.podOf(2).metadata.uid;
      const clusterID = harness.quorum?.status?.clusterID ?? '';
      harness.edit({ recovery: { snapshot: 'nightly', clusterID, acceptDataLoss: true } });
      await harness.until((current) => available(current).includes('-seed'), 'the failure is reported');
      assert.equal(harness.podOf(2).metadata.uid, survivor, 'the survivor is still running');
      for (const { metadata } of harness.store.list(resources.nodes)) harness.kubelet.restoreNode(metadata.name ?? '');
      await harness.settled();
    },
    verify: async (harness) => {
      assert.equal(await harness.read('canary'), 'alive');
      assert.equal(harness.quorum?.status?.recovered, undefined);
      assert.deepEqual(
        harness.volumes.map(({ metadata }) => metadata.labels?.['etcd-operator.cozystack.io/member']).toSorted(),
        [0, 1, 2].map((ordinal) => memberName(CLUSTER, ordinal)),
      );
    },
    skipCrashes: true,
  },
];
