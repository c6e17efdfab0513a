import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { EtcdSnapshotStatus } from '../../../api/generated/etcdsnapshot.gen.ts';
import { ANNOTATIONS } from '../../../api/names.ts';
import { type LastSnapshotObserved, planAfterRejection, planLastSnapshot } from './last-snapshot.ts';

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
  keepsVolumes: false,
  block: undefined,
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

  test('gets the finalizer if it has backups, even if its volumes are retained', () => {
    assert.equal(stepOf(running), 'Hold');
    assert.equal(stepOf({ ...running, held: true }), 'Nothing');
    assert.equal(stepOf({ ...running, keepsVolumes: true }), 'Hold');
    assert.equal(stepOf({ ...running, destination: undefined }), 'Nothing');
    assert.equal(stepOf({ ...running, members: 'unformed' }), 'Nothing');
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

  test('blocks writes before the snapshot, and takes it anyway if they are not blocked within a minute', () => {
    const block = (requestedAt: number | undefined, isInEffect: boolean) => ({ block: { requestedAt, isInEffect } });
    assert.equal(stepOf(block(undefined, false)), 'RequestBlock');
    assert.equal(stepOf(block(BEGUN, false)), 'Wait');
    assert.equal(stepOf(block(BEGUN, true)), 'Begin');
    assert.equal(stepOf({ ...block(BEGUN, false), now: BEGUN + MINUTE }), 'Begin');
  });

  test('says that the snapshot has every write only if it is final', () => {
    assert.match(eventOf({ snapshot: stored })?.message ?? '', /perhaps not the last writes/);
    const final = { ...stored, status: { ...stored.status, final: true } };
    assert.match(eventOf({ snapshot: final })?.message ?? '', /contains every write/);
  });

  test('does not wait for a broken store or for quorum if its volumes are kept', () => {
    const at = (minutes: number, change: Partial<LastSnapshotObserved>) =>
      stepOf({ keepsVolumes: true, now: BEGUN + minutes * MINUTE, ...change });
    const waiting = snapshot('Pending', 'NoSnapshotSource', 'no member of EtcdCluster demo serves');
    const retrying = { ...copying, status: { ...copying.status, retrying: true } };
    assert.equal(at(0, { snapshot: refused }), 'Release');
    assert.match(eventOf({ keepsVolumes: true, snapshot: refused })?.message ?? '', /keeping their volumes: .*403/);
    assert.deepEqual([at(1, { snapshot: waiting }), at(2, { snapshot: waiting })], ['Wait', 'Release']);
    assert.deepEqual([at(1, { snapshot: retrying }), at(2, { snapshot: retrying })], ['Wait', 'Release']);
    assert.equal(at(59, { snapshot: copying }), 'Wait');
  });

  test('waits for an API server that rejects the snapshot only if its data would be lost', () => {
    assert.equal(planAfterRejection(observed(), 'exceeded quota').step.do, 'Wait');
    assert.equal(planAfterRejection(observed({ keepsVolumes: true }), 'exceeded quota').step.do, 'Release');
  });

  test('does not start another snapshot once the finalizer is removed', () => {
    assert.equal(stepOf({ held: false }), 'Nothing');
  });

  test('is released immediately if the user skips the snapshot or there is nothing to save', () => {
    for (const change of [
      { declined: true },
      { keepsVolumes: undefined },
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
      keepsVolumes: undefined,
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
  const open = (requestedAt?: number) => ({
    openArchive: 's3://b/demo_archive',
    block: { requestedAt, isInEffect: requestedAt !== undefined },
  });

  test('gets the finalizer and closes the archive even if its schedule is not part of the EtcdCluster', () => {
    assert.equal(stepOf({ ...open(), destination: undefined, deletion: undefined, held: false }), 'Hold');
    assert.equal(stepOf({ ...open(), destination: undefined }), 'RequestBlock');
  });

  test('is deleted once the snapshot is stored and the archive is closed', () => {
    assert.equal(stepOf({ ...open(BEGUN), snapshot: stored }), 'Wait');
    assert.equal(stepOf({ ...open(BEGUN), snapshot: stored, openArchive: undefined }), 'Release');
  });

  test('is deleted with a warning if it is not closed in time', () => {
    const late = { ...open(BEGUN), snapshot: stored, now: BEGUN + 15 * MINUTE };
    assert.deepEqual([stepOf(late), eventOf(late)?.reason], ['Release', 'ArchiveOpen']);
    assert.equal(eventOf({ ...late, snapshot: refused })?.reason, 'LastSnapshotMissing');
  });

  test('is deleted at once, with a warning, if its etcd cannot block writes safely', () => {
    const old = { ...open(), block: undefined, snapshot: stored };
    assert.deepEqual([stepOf(old), eventOf(old)?.reason], ['Release', 'ArchiveOpen']);
    assert.match(eventOf(old)?.message ?? '', /stays open .* etcd 3.5/);
  });

  test('does not hold up the deletion of its namespace', () => {
    assert.equal(stepOf({ ...open(), namespaceTerminating: true }), 'Release');
  });
});
