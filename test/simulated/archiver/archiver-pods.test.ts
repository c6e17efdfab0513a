/** When archiver Pods are created, replaced and deleted, and where they run. */
import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { LABELS, memberSelector, snapshotSelector } from '../../../api/names.ts';
import { matchesSelector } from '../../../api/selectors.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { StatusError } from '../../tools/fakes/fake-kube-store.ts';
import { type ArchiverHarness, createArchiverHarness, requestOf, startArchiving } from '../support/archiver-harness.ts';
import { HOUR, NAMESPACE } from '../support/backup-harness.ts';

const QUOTA = 'exceeded quota: team';
const podRef = (name: string) => ({ resource: resources.pods, namespace: NAMESPACE, name });
const rejectPods = (h: ArchiverHarness, message: string, when: () => boolean = () => true): void =>
  h.base.store.setAdmission(({ kind }) => {
    if (kind === 'Pod' && when()) throw new StatusError(403, 'Forbidden', message);
  });

test('the archiver is admitted like a snapshot Pod, is no member, and is deleted with its schedule', async () => {
  const h = await startArchiving({ continuous: { flushInterval: '250ms' } });
  const { metadata, spec } = h.pod();
  const { labels = {} } = metadata;
  const uid = h.base.ctx.caches.etcdClusters.get(NAMESPACE, 'demo')?.metadata.uid;
  assert.deepEqual(requestOf(h.pod()), {
    cluster: { namespace: NAMESPACE, name: 'demo', uid, clusterID: 'cdf8' },
    endpoints: ['http://demo-client.team-a.svc:2379'],
    location: { kind: 's3', endpoint: 'https://s3', bucket: 'b', key: 'team-a/demo_archive' },
    flushIntervalMs: 250,
    keepForMs: 168 * HOUR,
  });
  assert.ok(matchesSelector(labels, { matchLabels: snapshotSelector('demo') }));
  assert.equal(labels[LABELS.cluster] ?? labels[LABELS.member], undefined);
  assert.equal(spec?.automountServiceAccountToken, false);
  const [avoided] = spec.affinity?.podAntiAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? [];
  assert.deepEqual(avoided?.podAffinityTerm.labelSelector?.matchLabels, memberSelector('demo'));
  h.base.store.delete({ resource: resources.etcdsnapshotschedules, namespace: NAMESPACE, name: 'backup' });
  await h.run(10);
  assert.deepEqual(h.pods(), []);
});

test('a crash at any write leaves one archiver', async () => {
  for (let at = 0; at < 6; at += 1) {
    const h = createArchiverHarness();
    h.base.crashAt(at, at % 2 === 0 ? 'before' : 'after');
    await h.run(20);
    assert.equal(h.pods().length, 1);
    assert.match(h.health(), /^True/);
  }
});

const LOSSES: Record<string, (h: ArchiverHarness, name: string) => void> = {
  'is terminating': (h, name) => h.base.store.delete(podRef(name)),
  'was evicted by the kubelet': (h, name) => h.update(resources.pods, name, { status: { phase: 'Failed' } }),
};
for (const [what, lose] of Object.entries(LOSSES)) {
  test(`an archiver that ${what} is replaced at once, and the backups stay healthy`, async () => {
    const h = await startArchiving();
    const { name, uid } = h.pod().metadata;
    lose(h, name);
    await h.base.advance(5_000);
    assert.equal(h.countWrites('create pods'), 1);
    await h.run(60);
    assert.notEqual(h.pod().metadata.uid, uid);
    assert.deepEqual(h.base.events, []);
  });
}

test('an archiver on a lost node is replaced without its kubelet, unless it still responds', async () => {
  const h = await startArchiving();
  const { uid } = h.pod().metadata;
  h.setNode('a', 'Unknown');
  await h.run(10);
  assert.equal(h.pod().metadata.uid, uid);
  h.agent.responds = false;
  await h.base.advance(5_000);
  assert.notEqual(h.pod().metadata.uid, uid);
});

test('with a new image, the old archiver runs until the new one has caught up', async () => {
  const h = await startArchiving();
  h.kubelet.status = { phase: 'Pending' };
  Object.assign(h.base.ctx, { agentImage: 'agent:2' });
  await h.run(40);
  assert.equal(h.pods().length, 2);
  h.kubelet.status = undefined;
  await h.run(10);
  assert.equal(h.pod().spec?.containers[0]?.image, 'agent:2');
  assert.deepEqual(h.base.events, []);
});

test('the old archiver keeps running if its replacement has a node but cannot start', async () => {
  const h = await startArchiving();
  h.kubelet.status = { phase: 'Pending' };
  h.apply({ continuous: { keepFor: '1h' } });
  await h.run(240);
  assert.equal(h.countWrites('delete pods'), 0);
  assert.match(h.health(), /^False BackupBlocked: the archiver's new settings do not apply: Pod backup-archiver-1/);
});

test('the old archiver keeps its buffered writes while the store is away', async () => {
  const h = await startArchiving();
  h.agent.problems = [{ task: 'upload', reason: 'Unreachable', message: 'timeout', forMs: 1 }];
  h.apply({ continuous: { keepFor: '1h' } });
  await h.run(120);
  assert.equal(h.countWrites('delete pods'), 0);
  h.agent.problems = [];
  await h.run(15);
  assert.equal(requestOf(h.pod()).keepForMs, HOUR);
});

test('the old archiver stops first if the quota has room for only one', async () => {
  const h = await startArchiving();
  rejectPods(h, QUOTA, () => h.pods().length > 0);
  h.apply({ continuous: { keepFor: '1h' } });
  await h.run(15);
  assert.equal(requestOf(h.pod()).keepForMs, HOUR);
});

test('the old archiver keeps running if admission denies its replacement', async () => {
  const h = await startArchiving();
  rejectPods(h, 'denied');
  h.apply({ continuous: { keepFor: '1h' } });
  await h.run(90);
  assert.equal(h.countWrites('delete pods'), 0);
  assert.match(h.health(), /^False BackupBlocked: the archiver's new settings do not apply: .*denied/);
});

test("an archiver that exceeds the quota is reported and does not take a restarting member's place", async () => {
  const h = createArchiverHarness();
  rejectPods(h, QUOTA);
  await h.run(40);
  assert.match(h.health(), /^False ArchiveLagging: .*exceeded quota/);
  assert.equal(h.base.snapshots[0]?.status?.phase, 'Complete');
  h.base.store.setAdmission(undefined);
  h.base.store.delete(podRef('demo-0-abcde'));
  await h.run(10);
  assert.deepEqual(h.pods(), []);
  h.base.setServing(true);
  await h.run(15);
  assert.match(h.health(), /^True/);
});

test('without quorum, even an outdated archiver keeps running', async () => {
  const h = await startArchiving();
  h.base.setServing(false);
  h.apply({ continuous: { keepFor: '1h' } });
  await h.run(120);
  assert.equal(h.countWrites('delete pods'), 0);
});

test('a new cluster ID or destination replaces the archiver and resets the status', async () => {
  const h = await startArchiving();
  h.update(resources.etcdquorums, 'demo', { status: { clusterID: 'beef' } });
  await h.run(5);
  assert.deepEqual(h.archive(), { uri: 's3://b/team-a/demo_archive', clusterID: 'beef' });
  await h.run(10);
  assert.equal(requestOf(h.pod()).cluster.clusterID, 'beef');
  h.apply({ destination: { s3: { endpoint: 'https://s3', bucket: 'c' } } });
  await h.run(5);
  assert.deepEqual(h.archive(), { uri: 's3://c/team-a/demo_archive', clusterID: 'beef' });
});

test('a new password touches the Pod instead of replacing it', async () => {
  const h = await startArchiving();
  const secret = { metadata: { resourceVersion: '2' } };
  Object.assign(h.base.ctx.secrets, {
    get: (_: string, name: string) => (name === 'demo-root-in-use' ? { is: 'there', secret } : { is: 'absent' }),
  });
  await h.run(20);
  assert.deepEqual(h.base.writes, ['patch pods backup-archiver-0']);
});

test("a denial by the store touches the Pod for a while, so that the kubelet mounts the store's new credentials", async () => {
  const s3 = { endpoint: 'https://s3.example.com', bucket: 'b', credentialsSecretRef: { name: 's3' } };
  const h = await startArchiving({ destination: { s3 } });
  const { uid } = h.pod().metadata;
  assert.ok(h.pod().spec?.volumes?.some(({ secret }) => secret?.secretName === 's3'));
  const touchesWhile = async (reason: string, forMs: number): Promise<number> => {
    h.agent.problems = [{ task: 'upload', reason, message: reason, forMs }];
    await h.run(10);
    h.base.writes.length = 0;
    await h.run(30);
    return h.countWrites('patch pods');
  };
  assert.equal(await touchesWhile('Unreachable', 1_000), 0);
  assert.equal(await touchesWhile('AccessDenied', 1_000), 3);
  assert.equal(await touchesWhile('AccessDenied', HOUR), 0);
  assert.equal(h.pod().metadata.uid, uid);
});

test('suspending stops the archiver and keeps the status, and removing spec.continuous removes both', async () => {
  const h = await startArchiving();
  h.apply({ suspend: true });
  await h.run(15);
  assert.deepEqual([h.pods(), h.archive()?.archivedRevision, h.archive()?.lagSeconds], [[], '7', undefined]);
  assert.match(h.health(), /^Unknown ScheduleSuspended/);
  h.apply({});
  await h.run(15);
  assert.match(h.health(), /^True/);
  h.base.apply({});
  await h.run(10);
  assert.deepEqual([h.pods(), h.archive()], [[], undefined]);
});

test('the archiver of a paused cluster stops after the members', async () => {
  const h = await startArchiving();
  h.update(resources.etcdquorums, 'demo', { spec: { replicas: 0 } });
  await h.run(10);
  assert.equal(h.pods().length, 1);
  h.agent.archive = { archivedRevision: '9' };
  h.base.store.delete(podRef('demo-0-abcde'));
  await h.run(60);
  assert.deepEqual([h.pods(), h.archive()?.archivedRevision], [[], '9']);
  assert.match(h.health(), /^True/);
});

test('a report is recorded within a second while clients wait for it, because writes are blocked', async () => {
  const h = await startArchiving();
  h.update(resources.etcdquorums, 'demo', {
    spec: { replicas: 0 },
    status: { clusterID: 'cdf8', writesBlockedAt: new Date(h.base.ctx.clock.now()).toISOString() },
  });
  await h.run(5);
  for (const finalRevision of ['9', undefined, '10', undefined]) {
    h.agent.archive = omitUndefined({ finalRevision });
    await h.base.advance(1_000);
    assert.equal(h.archive()?.finalRevision, finalRevision);
  }
});

test('the archiver is polled twice a second, but only for the first minute of a pause and of a resume', async () => {
  const h = await startArchiving();
  const { ctx } = h.base;
  const asked = mock.method(ctx, 'askArchiver');
  const countPollsInFiveSeconds = async (): Promise<number> => {
    asked.mock.resetCalls();
    await h.run(5);
    return asked.mock.callCount();
  };
  await h.run(120);
  const status = { clusterID: 'cdf8', writesBlockedAt: new Date(ctx.clock.now()).toISOString() };
  for (const replicas of [0, 3]) {
    h.update(resources.etcdquorums, 'demo', { spec: { replicas }, status });
    await h.run(20);
    assert.equal(await countPollsInFiveSeconds(), 10);
    await h.run(60);
    assert.equal(await countPollsInFiveSeconds(), 1);
    // A paused cluster has no archiver.
    h.base.store.delete(podRef(h.pod().metadata.name), { gracePeriodSeconds: 0 });
  }
});

test('no archiver starts for a resumed cluster before its members do, or on data that has a successor', async () => {
  const h = await startArchiving();
  const { metadata, ...member } = h.base.store.get(podRef('demo-0-abcde')) ?? assert.fail();
  h.update(resources.etcdquorums, 'demo', { spec: { replicas: 0 } });
  h.base.store.delete(podRef('demo-0-abcde'));
  await h.run(60);
  h.update(resources.etcdquorums, 'demo', { spec: { replicas: 1 } });
  await h.run(30);
  assert.deepEqual(h.pods(), []);
  const found = (clusterID: string): void =>
    h.update(resources.etcdquorums, 'demo', {
      status: { clusterID: 'cdf8', backupSearch: { source: { clusterID, revision: '9' } } },
    });
  found('b2');
  const labels = { ...metadata.labels, [LABELS.role]: 'unverified' };
  h.base.store.put(resources.pods, { ...member, metadata: { name: metadata.name, namespace: NAMESPACE, labels } });
  await h.run(30);
  assert.deepEqual(h.pods(), []);
  found('cdf8');
  await h.run(5);
  assert.equal(h.pods().length, 1);
});

test('two schedules with the same archive get one archiver, with the longer keepFor', async () => {
  const h = await startArchiving();
  const spec = { ...h.base.schedule?.spec, continuous: { keepFor: '30d' } };
  h.update(resources.etcdsnapshotschedules, 'another', { spec });
  await h.run(30);
  assert.equal(requestOf(h.pod()).keepForMs, 720 * HOUR);
  assert.match(h.health(), /^True/);
  assert.match(h.health('another'), /^False BackupBlocked: EtcdSnapshotSchedule backup already archives/);
});

const onVolume = async (mode: string): Promise<ArchiverHarness> => {
  const h = createArchiverHarness({ destination: { pvc: { claimName: 'store' } } });
  h.update(resources.persistentvolumeclaims, 'store', { spec: { accessModes: [mode] } });
  await h.run(40);
  return h;
};

test("Jobs run on the archiver's node only if the store is ReadWriteOnce", async () => {
  const h = await onVolume('ReadWriteOnce');
  const templates = [h.pod(), h.base.jobs[0]?.spec?.template];
  for (const template of templates) {
    const [term] = template?.spec?.affinity?.podAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [];
    assert.ok(term?.labelSelector);
    for (const other of templates) assert.ok(matchesSelector(other?.metadata?.labels ?? {}, term.labelSelector));
  }
  const shared = await onVolume('ReadWriteMany');
  assert.equal(shared.base.jobs[0]?.spec?.template.spec?.affinity, undefined);
  assert.equal(shared.pod().spec?.affinity?.podAffinity, undefined);
});

test('the archiver follows a seed Pod that needs its ReadWriteOnce store on another node', async () => {
  const h = await onVolume('ReadWriteOnce');
  h.update(resources.pods, 'seed', {
    metadata: { name: 'seed', namespace: NAMESPACE, labels: { [LABELS.member]: 'clone-0' } },
    spec: { nodeName: 'b', volumes: [{ name: 'store', persistentVolumeClaim: { claimName: 'store' } }] },
  });
  h.kubelet.node = 'b';
  await h.run(20, () => assert.ok(h.pods().length <= 1));
  assert.deepEqual(h.pod().spec?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution, {
    nodeSelectorTerms: [{ matchFields: [{ key: 'metadata.name', operator: 'In', values: ['b'] }] }],
  });
  h.update(resources.pods, 'seed', { status: { phase: 'Succeeded' } });
  await h.run(20);
  assert.equal(h.countWrites('create pods'), 2);
});

test('a ReadWriteOncePod store gets snapshots but no archiver', async () => {
  const h = await onVolume('ReadWriteOncePod');
  assert.deepEqual([h.pods(), h.base.snapshots[0]?.status?.phase], [[], 'Complete']);
  assert.match(h.health(), /^False ArchiveLagging: .*ReadWriteOncePod/);
});

test('the archiver keeps the placement with which the members serve while a change of it has not worked', async () => {
  const h = await startArchiving();
  const { uid } = h.pod().metadata;
  const { spec } = h.base.ctx.caches.members.get(NAMESPACE, 'demo-0') ?? assert.fail();
  const { status } = h.base.ctx.caches.quorums.get(NAMESPACE, 'demo') ?? assert.fail();
  const serveWith = (pod: object) =>
    h.update(resources.etcdquorums, 'demo', {
      status: { ...status, servedSettings: { restartHash: 'served', version: '3.6.16', pod } },
    });
  const template = { ...spec.template, spec: { ...spec.template.spec, nodeSelector: { pool: 'ectd' } } };
  serveWith(spec.template.spec);
  h.update(resources.etcdmembers, 'demo-0', { spec: { ...spec, template } });
  await h.run(120);
  assert.equal(h.pod().metadata.uid, uid);
  serveWith(template.spec);
  await h.run(120);
  assert.deepEqual(h.pod().spec?.nodeSelector, { pool: 'ectd' });
});
