import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { EtcdSnapshotStatus } from '../../../api/generated/etcdsnapshot.gen.ts';
import { ANNOTATIONS } from '../../../api/names.ts';
import { type LastSnapshotObserved, losesData, planLastSnapshot } from './last-snapshot.ts';

const BEGUN = Date.parse('2026-11-30T12:00:00Z');
const MINUTE = 60_000;
const destination = { pvc: { claimName: 'backups' } };

const observed = (change: Partial<LastSnapshotObserved> = {}): LastSnapshotObserved => ({
  namespace: 'team-a',
  now: BEGUN + 1_000,
  cluster: 'demo',
  uid: '7c2f4a1e-0000-4000-8000-000000000000',
  held: true,
  deletion: 'background',
  declined: false,
  namespaceTerminating: false,
  destination,
  losesData: true,
  members: 'formed',
  snapshot: undefined,
  ...change,
});
const snapshot = (phase: NonNullable<EtcdSnapshotStatus['phase']>, reason: string, message: string) => {
  const status = phase === 'Complete' ? 'True' : 'False';
  const conditions = [{ type: 'Ready', status, reason, message, lastTransitionTime: '' } as const];
  return { createdAt: BEGUN, status: { phase, conditions } };
};
const stored = snapshot('Complete', 'SnapshotStored', 'stored and verified: s3://b/demo.db');
const refused = snapshot('Failed', 'StoreAccessDenied', 'the store returned 403');
const copying = snapshot('Started', 'SnapshotRunning', 'the snapshot is being taken');

const stepOf = (change: Partial<LastSnapshotObserved>) => planLastSnapshot(observed(change)).step.do;
const eventOf = (change: Partial<LastSnapshotObserved>) => planLastSnapshot(observed(change)).event;

describe('a running cluster', () => {
  const running = { deletion: undefined, held: false } as const;

  test('gets the finalizer if it has backups and its data would be deleted with the EtcdCluster', () => {
    assert.equal(stepOf(running), 'Hold');
    assert.equal(stepOf({ ...running, held: true }), 'Nothing');
    assert.equal(stepOf({ ...running, losesData: false }), 'Nothing');
    assert.equal(stepOf({ ...running, destination: undefined }), 'Nothing');
    assert.equal(stepOf({ ...running, members: 'unformed' }), 'Nothing');
  });

  test('loses its data if it is in memory or no volume is retained', () => {
    assert.equal(losesData({ medium: 'Memory', retention: 'Delete' }), true);
    assert.equal(losesData({ medium: 'Memory', retention: 'Retain' }), true);
    assert.equal(losesData({ medium: '', retention: 'Delete' }), true);
    assert.equal(losesData({ medium: '', retention: 'Delete', retainFor: '0h' }), true);
    assert.equal(losesData({ medium: '', retention: 'Delete', retainFor: '3d' }), false);
    assert.equal(losesData({ medium: '', retention: 'Retain' }), false);
  });
});

describe('a deleted cluster', () => {
  test('keeps its members until the last snapshot is stored', () => {
    const { step, event } = planLastSnapshot(observed());
    assert.deepEqual(step, { do: 'Begin', name: 'demo-last-7c2f4a1e', destination });
    assert.equal(event?.reason, 'LastSnapshotRunning');
    assert.match(
      event?.message ?? '',
      new RegExp(`annotate etcdcluster demo ${ANNOTATIONS.skipLastSnapshot}= -n team-a`),
    );
    assert.equal(stepOf({ snapshot: { createdAt: BEGUN, status: {} } }), 'Wait');
    assert.equal(stepOf({ snapshot: copying }), 'Wait');
    assert.equal(stepOf({ snapshot: stored }), 'Release');
    assert.equal(eventOf({ snapshot: stored })?.reason, 'LastSnapshotTaken');
  });

  test('does not start another snapshot once the finalizer is removed', () => {
    assert.equal(stepOf({ held: false }), 'Nothing');
  });

  test('is released immediately if the user skips the snapshot or there is nothing to save', () => {
    for (const change of [
      { declined: true },
      { losesData: false },
      { members: 'unformed' },
      { deletion: 'orphan' },
      { namespaceTerminating: true },
    ] as const) {
      assert.deepEqual(planLastSnapshot(observed(change)), { step: { do: 'Release' } }, JSON.stringify(change));
    }
  });

  test('is released immediately if no snapshot can be taken, with an Event that explains why', () => {
    const foreground = {
      deletion: 'foreground',
      destination: undefined,
      losesData: undefined,
      members: 'unformed',
    } as const;
    assert.equal(stepOf(foreground), 'Release');
    assert.match(eventOf(foreground)?.message ?? '', /deleted in the foreground/);
    assert.equal(stepOf({ destination: undefined }), 'Release');
    assert.match(eventOf({ destination: undefined })?.message ?? '', /has no EtcdSnapshotSchedule/);
    assert.equal(stepOf({ members: 'paused' }), 'Release');
    assert.match(eventOf({ members: 'paused' })?.message ?? '', /replicas is 0/);
  });

  test('waits ten minutes after a store error, so that the user can fix it', () => {
    const { step, event } = planLastSnapshot(observed({ snapshot: refused }));
    assert.deepEqual(step, { do: 'Wait', recheckMs: 10 * MINUTE - 1_000 });
    assert.equal(event?.type, 'Warning');
    assert.match(
      event?.message ?? '',
      /the store returned 403.*2026-11-30T12:10:00.*delete EtcdSnapshot demo-last-7c2f4a1e/,
    );
    const late = { snapshot: refused, now: BEGUN + 10 * MINUTE };
    assert.equal(stepOf(late), 'Release');
    assert.match(eventOf(late)?.message ?? '', /the store returned 403/);
  });

  test('waits ten minutes for quorum, and an hour for a running snapshot', () => {
    const at = (minutes: number, change: Partial<LastSnapshotObserved>) =>
      stepOf({ now: BEGUN + minutes * MINUTE, ...change });
    const waiting = snapshot('Pending', 'NoSnapshotSource', 'no member of EtcdCluster demo serves');
    assert.equal(at(9, { snapshot: waiting }), 'Wait');
    assert.equal(at(10, { snapshot: waiting }), 'Release');
    assert.equal(at(99, {}), 'Begin', 'the controller was down when the EtcdCluster was deleted');
    assert.equal(at(59, { snapshot: copying }), 'Wait');
    assert.equal(at(60, { snapshot: copying }), 'Release');
  });
});

describe('a cluster with an open archive', () => {
  const open = (closeRequestedAt?: number) => ({
    openArchive: { uri: 's3://b/demo_archive', canBlockWrites: true, closeRequestedAt },
  });
  const retained = { losesData: false };

  test('gets the finalizer although its volumes are retained', () => {
    assert.equal(stepOf({ ...open(), ...retained, deletion: undefined, held: false }), 'Hold');
  });

  test('closes it after the last snapshot, and is deleted once it is closed', () => {
    assert.equal(stepOf({ ...open(), snapshot: copying }), 'Wait');
    assert.equal(stepOf({ ...open(), snapshot: stored }), 'CloseArchive');
    assert.equal(stepOf({ ...open(), ...retained }), 'CloseArchive');
    assert.equal(stepOf({ ...open(BEGUN), ...retained }), 'Wait');
    assert.equal(stepOf(retained), 'Release');
  });

  test('is deleted with a warning if it is not closed in time', () => {
    const late = { ...open(BEGUN), ...retained, now: BEGUN + 5 * MINUTE };
    assert.deepEqual([stepOf(late), eventOf(late)?.reason], ['Release', 'ArchiveOpen']);
  });

  test('is deleted at once, with a warning, if its etcd cannot block writes safely', () => {
    const old = { openArchive: { ...open().openArchive, canBlockWrites: false }, ...retained };
    assert.deepEqual([stepOf(old), eventOf(old)?.reason], ['Release', 'ArchiveOpen']);
    assert.match(eventOf(old)?.message ?? '', /stays open .* etcd 3.5/);
  });

  test('does not hold up the deletion of its namespace', () => {
    assert.equal(stepOf({ ...open(), ...retained, namespaceTerminating: true }), 'Release');
  });
});
