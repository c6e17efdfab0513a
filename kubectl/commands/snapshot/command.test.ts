import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { EtcdSnapshot, EtcdSnapshotStatus } from '../../../api/generated/etcdsnapshot.gen.ts';
import { ANNOTATIONS } from '../../../api/names.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { NAMESPACE, openPlace, type Place, runAs } from '../user.fixture.ts';
import { snapshotListing, snapshotProving, snapshotTaking } from './command.ts';

const s3 = { endpoint: 'https://s3.example.org', bucket: 'etcd', credentialsSecretRef: { name: 's3' } };
const TAKEN = '2026-01-01T00:10:00Z';

const withCluster = (backup?: Record<string, string | object>): Place => {
  const place = openPlace();
  place.store.put(resources.etcdclusters, {
    metadata: { name: 'demo', namespace: NAMESPACE },
    spec: JSON.parse(JSON.stringify({ version: '3.6.16', backup })),
  });
  return place;
};

const put = (place: Place, name: string, status: EtcdSnapshotStatus, more: Record<string, string> = {}): void => {
  place.store.put(resources.etcdsnapshots, {
    metadata: { name, namespace: NAMESPACE, creationTimestamp: TAKEN, ...more },
    spec: { clusterRef: { name: 'demo' }, destination: { s3 } },
    status: JSON.parse(JSON.stringify(status)),
  });
};

const get = ({ store }: Place, name: string) =>
  store.get({ resource: resources.etcdsnapshots, namespace: NAMESPACE, name }) as unknown as EtcdSnapshot | undefined;

const complete: EtcdSnapshotStatus = {
  phase: 'Complete',
  revision: '42',
  member: 'demo-1',
  duration: '12s',
  completionTime: TAKEN,
  artifact: { uri: 's3://etcd/demo.db', sizeBytes: 1_500_000_000 },
};

const failed = (type: 'Ready' | 'Proven', reason: string, message: string) => ({
  conditions: [{ type, status: 'False' as const, reason, message, lastTransitionTime: TAKEN }],
});

describe('kubectl etcd snapshot take', () => {
  it("uses the schedule's destination, which includes policy defaults, and waits for completion", async () => {
    const place = withCluster({ schedule: '@daily', destination: { pvc: { claimName: 'in-the-claim' } } });
    place.store.put(resources.etcdsnapshotschedules, {
      metadata: { name: 'demo', namespace: NAMESPACE },
      spec: { clusterRef: { name: 'demo' }, schedule: '@daily', destination: { s3 } },
    });
    const { code, said } = await runAs(
      place,
      snapshotTaking,
      { name: 'demo', rest: ['before'] },
      { meanwhile: [() => put(place, 'before', complete)] },
    );
    assert.equal(code, 0, said);
    assert.match(said, /storing it in bucket etcd at https:\/\/s3\.example\.org/);
    assert.match(said, /Snapshot before is complete, 1\.3 GiB\. It contains everything up to revision 42\./);
  });

  it('waits for an existing EtcdSnapshot instead of creating another, and reports its failure', async () => {
    const place = withCluster();
    put(place, 'before', { phase: 'Failed', ...failed('Ready', 'StoreFull', 'enlarge it') });
    const { code, said } = await runAs(place, snapshotTaking, { name: 'demo', rest: ['before'] });
    assert.deepEqual([code, said.trim()], [2, 'Snapshot before failed. StoreFull: enlarge it']);
  });

  it('requires a destination, and accepts one from --pvc or --beside', async () => {
    const place = withCluster();
    await assert.rejects(runAs(place, snapshotTaking, { name: 'demo' }), /demo has no spec\.backup.*--pvc/);
    const { said } = await runAs(place, snapshotTaking, { name: 'demo', rest: ['one'], options: { pvc: 'backups' } });
    assert.match(said, /storing it in volume backups/);
    assert.deepEqual(get(place, 'one')?.spec.destination, { pvc: { claimName: 'backups' } });
    put(place, 'old', complete);
    await runAs(place, snapshotTaking, { name: 'demo', rest: ['two'], options: { beside: 'old' } });
    assert.deepEqual(get(place, 'two')?.spec.destination, { s3 });
  });

  it('exits with 1 if it is interrupted before the snapshot completes', async () => {
    const place = withCluster();
    const { code, said } = await runAs(
      place,
      snapshotTaking,
      { name: 'demo', options: { pvc: 'backups' } },
      { output: 'json' },
    );
    const { stage, snapshot } = JSON.parse(said);
    assert.deepEqual([code, stage, snapshot.name], [1, 'Running', 'demo-20260101-003000']);
  });
});

describe('kubectl etcd snapshot prove', () => {
  const proof = { reason: 'SnapshotProven', time: '2026-01-01T00:30:00Z', startTime: '2026-01-01T00:29:50Z' };

  it('requests a restore test and ignores the result of an earlier one', async () => {
    const place = withCluster();
    const old = { ...proof, request: 'schedule', result: 'Failed' as const, reason: 'SnapshotDiffers' };
    put(place, 'before', { ...complete, proof: old });
    const asked = (): string => get(place, 'before')?.metadata.annotations?.[ANNOTATIONS.prove] ?? '';
    const { code, said } = await runAs(
      place,
      snapshotProving,
      { name: 'before' },
      {
        meanwhile: [
          () =>
            put(place, 'before', { ...complete, proof: { ...proof, request: asked(), result: 'Passed', keys: '7' } }),
        ],
      },
    );
    assert.equal(code, 0, said);
    assert.match(said, /can be restored.*7 keys.*The restore test took 10 s/);
    assert.doesNotMatch(said, /SnapshotDiffers/);
  });

  it('does not report an inconclusive restore test as passed', async () => {
    const place = withCluster();
    put(place, 'before', complete);
    const asked = (): string => get(place, 'before')?.metadata.annotations?.[ANNOTATIONS.prove] ?? '';
    const blocked = () =>
      put(place, 'before', {
        ...complete,
        proof: { ...proof, request: asked(), result: 'Blocked', reason: 'StoreUnreachable', message: 'no answer' },
      });
    const { code, said } = await runAs(place, snapshotProving, { name: 'before' }, { meanwhile: [blocked] });
    assert.equal(code, 2);
    assert.match(said, /Could not determine whether snapshot before can be restored\. StoreUnreachable: no answer/);
  });
});

describe('kubectl etcd snapshot list', () => {
  it('lists the newest first, and exits with 2 if that one is unusable', async () => {
    const place = withCluster();
    put(place, 'old', complete, { creationTimestamp: '2026-01-01T00:00:00Z' });
    assert.equal((await runAs(place, snapshotListing, { name: 'demo' })).code, 0);
    put(place, 'new', { phase: 'Failed', ...failed('Ready', 'StoreFull', 'enlarge it') });
    const { code, said } = await runAs(place, snapshotListing, { name: 'demo' });
    assert.equal(code, 2);
    assert.match(said, /new +failed.*\nold +complete +20 min ago +42 +1\.3 GiB +none/);
    assert.match(said, /new: StoreFull.*: enlarge it/);
  });

  it('distinguishes a cluster without snapshots from one that does not exist', async () => {
    const place = withCluster();
    const { code, said } = await runAs(place, snapshotListing, { name: 'demo' });
    assert.deepEqual([code, said.trim()], [2, 'demo has no snapshots. To take one: kubectl etcd snapshot take demo']);
    await assert.rejects(runAs(place, snapshotListing, { name: 'dmeo' }), /has no EtcdCluster dmeo/);
  });
});
