/** One-shot requests that a backup tool recreates as Velero does: with a new UID and without status. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { ObjectMeta } from 'kubernetes-types/meta/v1.js';
import { ANNOTATIONS } from '../../../api/names.ts';
import { defragKind } from '../../../runtime/controllers/defragmentation/status.ts';
import { originalOf } from '../../../runtime/controllers/origin.ts';
import { restoreKind } from '../../../runtime/controllers/restore/restores.ts';
import { scheduleKind } from '../../../runtime/controllers/snapshots/schedules.ts';
import { snapshotKind } from '../../../runtime/controllers/snapshots/snapshot-jobs.ts';
import { VELERO_LABEL } from '../../../runtime/core/cluster/recreated.ts';
import { knownSnapshot } from '../../../runtime/core/store/known-snapshots.ts';
import { KubeError, type KubeObject, type Resource, resources, type Stored } from '../../../runtime/ports/kube.ts';
import type { Store } from '../../tools/fakes/fake-kube-store.ts';
import { requestDefrag } from '../defragmentation/defrag.crashes.ts';
import { KEY, URI } from '../restore/seeding.crashes.ts';
import { type BackupHarness, createBackupHarness, MINUTE } from '../support/backup-harness.ts';
import { withCluster } from '../support/canary.ts';
import type { Harness } from '../support/harness.ts';

type Edit = (metadata: ObjectMeta) => ObjectMeta;

const recreate = (
  store: Store,
  resource: Resource,
  object: KubeObject | undefined,
  edit: Edit = (same) => same,
): void => {
  const { apiVersion, kind, metadata, spec } = object as Stored<KubeObject> & { spec: object };
  const { name, namespace, labels = {}, annotations = {} } = metadata;
  store.delete({ resource, namespace, name });
  const copy = { apiVersion, kind, metadata: edit({ name, namespace: namespace ?? '', labels, annotations }), spec };
  store.create(resource, copy as never, 'velero');
};
const fromEarlierRelease: Edit = (metadata) => ({
  ...metadata,
  annotations: {},
  labels: { ...metadata.labels, [VELERO_LABEL]: 'r' },
});
const outcome = (object: { status?: { phase?: string; conditions?: { reason: string }[] } } | undefined): string =>
  `${object?.status?.phase} ${object?.status?.conditions?.[0]?.reason}`;

describe('a recreated EtcdSnapshot', () => {
  const jobsCreated = ({ writes }: BackupHarness): number =>
    writes.filter((write) => write.startsWith('create jobs')).length;
  const withSnapshot = async (): Promise<BackupHarness> => {
    const harness = createBackupHarness('2026-11-30T08:10:00Z');
    harness.outcome.proof = { done: false, reason: 'Different', message: 'another hash' };
    harness.apply({ proof: { every: 1 } });
    await harness.advance(MINUTE);
    return harness;
  };
  const recreateFirst = async (harness: BackupHarness, edit?: Edit): Promise<void> => {
    recreate(harness.store, snapshotKind, harness.snapshots[0], edit);
    harness.stayDownFor(MINUTE);
    await harness.advance(MINUTE);
  };
  const withRecord =
    (change: (text: string) => string): Edit =>
    (metadata) => ({
      ...metadata,
      annotations: { [ANNOTATIONS.origin]: change(metadata.annotations?.[ANNOTATIONS.origin] ?? '') },
    });

  test('still names its stored snapshot and the result of its restore test, however often it is recreated', async () => {
    const harness = await withSnapshot();
    const [original] = harness.snapshots;
    assert.ok(original !== undefined && knownSnapshot(original) !== undefined);
    for (const _ of [1, 2]) {
      await recreateFirst(harness);
      const [copy] = harness.snapshots;
      assert.ok(copy !== undefined && copy.metadata.uid !== original.metadata.uid);
      assert.deepEqual(knownSnapshot(copy), knownSnapshot(original));
      assert.equal(copy.status?.proof?.result, 'Failed');
      assert.deepEqual(copy.metadata.annotations, original.metadata.annotations);
    }
    assert.equal(jobsCreated(harness), 2, 'only the original was taken and tested');
  });

  test("is tested against the original's manifest", async () => {
    const harness = await withSnapshot();
    const { name = '', uid } = harness.snapshots[0]?.metadata ?? {};
    await recreateFirst(harness);
    harness.change(snapshotKind, name, { [ANNOTATIONS.prove]: 'again' });
    await harness.advance(1_000);
    const [request] = harness.jobs[0]?.spec?.template.spec?.initContainers?.[0]?.env ?? [];
    assert.equal(JSON.parse(request?.value ?? '').snapshotUID, uid?.slice(0, 8));
  });

  test('still names its stored snapshot after `kubectl replace` has removed the annotation', async () => {
    const harness = await withSnapshot();
    const [original = assert.fail()] = harness.snapshots;
    await recreateFirst(harness);
    harness.annotate(original.metadata.name, 'again');
    await harness.advance(1_000);
    const [request] = harness.jobs[0]?.spec?.template.spec?.initContainers?.[0]?.env ?? [];
    assert.equal(JSON.parse(request?.value ?? '').snapshotUID, original.metadata.uid.slice(0, 8));
    await recreateFirst(harness);
    assert.deepEqual(knownSnapshot(harness.snapshots[0] ?? assert.fail()), knownSnapshot(original));
  });

  test("cannot be pointed at another namespace's snapshot in the same store", async () => {
    const harness = await withSnapshot();
    const uri = harness.snapshots[0]?.status?.artifact?.uri ?? assert.fail();
    await recreateFirst(
      harness,
      withRecord((text) => text.replace('"takenAt"', '"namespace":"other","cluster":"theirs","takenAt"')),
    );
    assert.equal(harness.snapshots[0]?.status?.artifact?.uri, uri);
  });

  test('is no copy in another namespace, and has no result there', async () => {
    const [{ metadata, spec } = assert.fail()] = (await withSnapshot()).snapshots;
    const moved = { ...metadata, namespace: 'other', uid: 'new' };
    assert.equal(originalOf({ metadata: moved, spec }), undefined);
    assert.equal(originalOf({ metadata: { ...moved, labels: { [VELERO_LABEL]: 'r' } }, spec })?.isComplete, false);
  });

  for (const [what, edit] of Object.entries({
    "has only Velero's label": fromEarlierRelease,
    'had not completed': withRecord((text) => text.replace('"complete":true', '"complete":false')),
    'points outside its destination': withRecord((text) =>
      text.replace(/"snapshotUID":"\w+"/, '"snapshotUID":"/../../x"'),
    ),
    'has an invalid checksum': withRecord((text) => text.replace('aaaa', 'zzzz')),
  })) {
    test(`fails without running if it ${what}`, async () => {
      const harness = await withSnapshot();
      await recreateFirst(harness, edit);
      assert.equal(outcome(harness.snapshots[0]), 'Failed Recreated');
      assert.equal(jobsCreated(harness), 2);
    });
  }

  for (const [what, edit] of Object.entries<Edit>({
    'was renamed': (metadata) => ({ ...metadata, name: 'another' }),
    'was applied again from Git': (metadata) => ({ ...metadata, annotations: {} }),
    'has an annotation that is not JSON': withRecord(() => '{'),
  })) {
    test(`is a new request if it ${what}`, async () => {
      const harness = await withSnapshot();
      await recreateFirst(harness, edit);
      const [snapshot] = harness.snapshots;
      assert.match(snapshot?.status?.artifact?.uri ?? '', new RegExp(`-${snapshot?.metadata.uid.slice(0, 8)}\\.db$`));
    });
  }

  test('does not count for its recreated schedule, which takes a snapshot immediately', async () => {
    const harness = await withSnapshot();
    recreate(harness.store, scheduleKind, harness.schedule);
    harness.outcome.proof = { done: true, etcdVersion: '3.6.16', revision: '7', compared: ['sha256'] };
    await recreateFirst(harness, fromEarlierRelease);
    assert.deepEqual(harness.snapshots.map(outcome), ['Failed Recreated', 'Complete SnapshotStored']);
    assert.equal(harness.schedule?.status?.conditions?.find(({ type }) => type === 'BackupHealthy')?.status, 'True');
  });
});

test('a snapshot is taken even if its annotation is rejected', async () => {
  const harness = createBackupHarness('2026-11-30T08:10:00Z');
  const { kube } = harness.ctx;
  const { mergePatch } = kube;
  kube.mergePatch = (ref, patch, options) =>
    options?.subresource === undefined
      ? Promise.reject(new KubeError('Forbidden', 'denied'))
      : mergePatch(ref, patch, options);
  harness.apply({});
  await harness.advance(MINUTE);
  assert.deepEqual(harness.snapshots.map(outcome), ['Complete SnapshotStored']);
});

describe('a recreated EtcdRestore', () => {
  const untilFinished = (harness: Harness): Promise<void> =>
    harness.until(({ restores }) => /^(Complete|Failed)/.test(outcome(restores[0])), 'the restore has finished');
  const store = (harness: Harness): void =>
    harness.etcd.copyDisk(harness.kubelet.diskOf(harness.podOf(0).metadata.name), URI);

  for (const [what, edit] of [
    ['its annotation', undefined],
    ["Velero's label", fromEarlierRelease],
  ] as const) {
    test(
      `that had failed is recognized by ${what} and does not run, although its confirmation is still valid`,
      withCluster({ replicas: 1 }, async (harness) => {
        store(harness);
        harness.kubelet.failFetch(URI, 'SnapshotDamaged: another hash');
        harness.restore('back', KEY);
        await untilFinished(harness);
        await harness.advance(MINUTE);
        recreate(harness.store, restoreKind, harness.restores[0], edit);
        await harness.advance(MINUTE);
        assert.equal(outcome(harness.restores[0]), 'Failed Recreated');
        assert.equal(harness.quorum?.status?.pastRestores?.length, 1);
      }),
    );
  }

  test(
    'stays failed after `kubectl replace` has removed the annotation',
    withCluster({ replicas: 1 }, async (harness) => {
      store(harness);
      harness.restore('back', KEY);
      recreate(harness.store, restoreKind, harness.restores[0], fromEarlierRelease);
      await untilFinished(harness);
      harness.change(restoreKind, 'back', ({ metadata }) => Object.assign(metadata, { labels: {}, annotations: {} }));
      await harness.advance(MINUTE);
      assert.equal(outcome(harness.restores[0]), 'Failed Recreated');
      assert.equal(harness.quorum?.status?.pastRestores, undefined);
    }),
  );

  test(
    'that an earlier release has begun is finished',
    withCluster({ replicas: 1 }, async (harness) => {
      store(harness);
      // Without a seed Pod, the planner has to read the source again.
      harness.intercept(({ what }, proceed) =>
        what.startsWith('create pods')
          ? Promise.reject(new KubeError('Unavailable', 'failed calling webhook'))
          : proceed(),
      );
      harness.restore('back', KEY);
      await harness.until(({ quorum }) => quorum?.status?.restoring !== undefined, 'the restore has begun');
      harness.intercept(undefined);
      harness.change(restoreKind, 'back', ({ metadata }) => Object.assign(metadata, fromEarlierRelease(metadata)));
      await untilFinished(harness);
      assert.equal(harness.restores[0]?.status?.phase, 'Complete');
      await harness.settled();
    }),
  );

  test(
    'that had completed stays complete',
    withCluster({ replicas: 1 }, async (harness) => {
      store(harness);
      harness.restore('back', KEY);
      await untilFinished(harness);
      await harness.advance(MINUTE);
      recreate(harness.store, restoreKind, harness.restores[0]);
      await harness.advance(MINUTE);
      assert.equal(outcome(harness.restores[0]), 'Complete Recreated');
    }),
  );
});

test(
  'a recreated EtcdDefrag does not run again',
  withCluster({ replicas: 1 }, async (harness) => {
    requestDefrag(harness, 'once');
    await harness.advance(MINUTE);
    assert.equal(outcome(harness.get(defragKind, 'once')), 'Complete DefragComplete');
    recreate(harness.store, defragKind, harness.get(defragKind, 'once'));
    await harness.advance(MINUTE);
    assert.equal(outcome(harness.get(defragKind, 'once')), 'Complete Recreated');
    assert.equal(harness.get(defragKind, 'once')?.status?.members, undefined);
  }),
);

test(
  'a recovery that is confirmed in a restored EtcdCluster does not run',
  withCluster({ replicas: 3 }, async (harness) => {
    const clusterID = harness.quorum?.status?.clusterID;
    harness.etcd.copyDisk(harness.kubelet.diskOf(harness.podOf(0).metadata.name), URI);
    const [, ...lost] = harness.volumes;
    const spec = { replicas: 3, storage: { retention: 'Retain' } };
    harness.edit(spec);
    await harness.settled();
    harness.remove(resources.etcdclusters, 'demo');
    await harness.until(({ quorum, members }) => quorum === undefined && members.length === 0, 'the cluster is gone');
    // Only one volume comes back, so the cluster has no quorum, and the confirmation names its ID.
    for (const { metadata } of lost) harness.remove(resources.persistentvolumeclaims, metadata.name);
    const source = { pvc: { claimName: 'backups', subPath: KEY } };
    harness.apply({ ...spec, recovery: { source, clusterID, acceptDataLoss: true } });
    await harness.advance(10 * MINUTE);
    assert.match(JSON.stringify(harness.quorum?.status?.conditions), /RecoveryRefused.*set before quorum was lost/);
    assert.deepEqual([harness.quorum?.status?.clusterID, harness.quorum?.status?.operation], [clusterID, undefined]);

    harness.edit({ recovery: null });
    await harness.advance(MINUTE);
    harness.edit({ recovery: { source, clusterID, acceptDataLoss: true } });
    await harness.until(({ quorum }) => quorum?.status?.clusterID !== clusterID, 'a new confirmation is accepted');
    await harness.settled();
  }),
);
