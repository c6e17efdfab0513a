/**
 * Runs schedules, snapshots and restore tests over several days on a fake clock, checking when they run and what the
 * conditions report. The result must be the same if the controller crashes at any of its writes.
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { ANNOTATIONS } from '../../../api/names.ts';
import type { ProofReport } from '../../../runtime/core/snapshots/proof-plan.ts';
import { type BackupHarness, createBackupHarness, HOUR, MINUTE } from '../support/backup-harness.ts';

const backupHealth = ({ schedule }: BackupHarness): string | undefined =>
  schedule?.status?.conditions?.find(({ type }) => type === 'BackupHealthy')?.reason;
/** The time of day at which each snapshot was created. */
const times = ({ snapshots }: BackupHarness): string[] =>
  snapshots.map(({ metadata }) => (metadata.creationTimestamp ?? '').slice(11, 16));
const proofsRequested = ({ snapshots }: BackupHarness): boolean[] =>
  snapshots.map(({ metadata }) => metadata.annotations?.[ANNOTATIONS.prove] !== undefined);

describe('a snapshot schedule', () => {
  test('takes the first snapshot immediately, and then exactly one at each scheduled time', async () => {
    const harness = createBackupHarness('2026-11-30T08:10:00Z');
    harness.apply({});
    await harness.advance(4 * HOUR);
    assert.deepEqual(times(harness), ['08:10', '09:00', '10:00', '11:00', '12:00']);
    assert.equal(backupHealth(harness), 'BackupFresh');
    assert.equal(harness.schedule?.status?.lastScheduleTime, '2026-11-30T12:00:00.000Z');
    const { length } = harness.writes;
    await harness.advance(30 * MINUTE);
    assert.equal(harness.writes.length, length, 'the controller writes nothing between two snapshots');
  });

  test('honours its time zone, and takes no snapshots while suspended', async () => {
    const harness = createBackupHarness('2026-11-30T20:00:00Z');
    harness.apply({ schedule: '0 3 * * *', timeZone: 'Asia/Tokyo' });
    await harness.advance(24 * HOUR);
    assert.deepEqual(times(harness), ['20:00', '18:00']);
    harness.apply({ schedule: '0 3 * * *', timeZone: 'Asia/Tokyo', suspend: true });
    await harness.advance(72 * HOUR);
    assert.equal(harness.snapshots.length, 2);
    assert.equal(backupHealth(harness), 'ScheduleSuspended', 'a suspended schedule is not overdue');
  });

  test('takes one snapshot for all missed runs, unless the last one is past the starting deadline', async () => {
    const harness = createBackupHarness('2026-11-30T08:10:00Z');
    harness.apply({});
    await harness.advance(MINUTE);
    harness.stayDownFor(4 * HOUR);
    await harness.advance(MINUTE);
    assert.deepEqual(times(harness), ['08:10', '12:11'], 'one snapshot replaces the four missed ones');
    harness.apply({ startingDeadlineSeconds: 300 });
    harness.stayDownFor(HOUR);
    await harness.advance(MINUTE);
    assert.equal(harness.snapshots.length, 2);
    await harness.advance(HOUR);
    assert.deepEqual(times(harness).at(-1), '14:00');
  });

  test('waits while the cluster is unavailable, and reports this once it misses the next run too', async () => {
    const harness = createBackupHarness('2026-11-30T08:10:00Z');
    harness.apply({});
    await harness.advance(MINUTE);
    harness.setServing(false);
    await harness.advance(55 * MINUTE);
    assert.equal(harness.snapshots.length, 1);
    assert.equal(backupHealth(harness), 'BackupFresh');
    await harness.advance(HOUR);
    assert.equal(backupHealth(harness), 'BackupOverdue');
    harness.setServing(true);
    await harness.advance(MINUTE);
    assert.deepEqual(times(harness), ['08:10', '10:06']);
    assert.equal(backupHealth(harness), 'BackupFresh');
  });

  test('starts no snapshot while another is running, unless concurrencyPolicy allows it', async () => {
    const harness = createBackupHarness('2026-11-30T08:10:00Z');
    harness.outcome.snapshot = 'hangs';
    harness.apply({});
    await harness.advance(2 * HOUR);
    assert.equal(harness.snapshots.length, 1);
    assert.equal(backupHealth(harness), 'BackupPending');
    harness.apply({ concurrencyPolicy: 'Allow' });
    await harness.advance(MINUTE);
    assert.equal(harness.snapshots.length, 2);
  });

  test('is unhealthy from a failed snapshot until the next successful one', async () => {
    const harness = createBackupHarness('2026-11-30T08:10:00Z');
    harness.apply({});
    await harness.advance(MINUTE);
    harness.outcome.snapshot = 'refused';
    await harness.advance(HOUR);
    assert.equal(backupHealth(harness), 'BackupFailed');
    harness.outcome.snapshot = 'stored';
    await harness.advance(HOUR);
    assert.equal(backupHealth(harness), 'BackupFresh');
  });

  test('retries a failed snapshot until the store accepts it, and keeps only five failures', async () => {
    const harness = createBackupHarness('2026-11-30T08:10:00Z');
    harness.outcome.snapshot = 'refused';
    harness.apply({ schedule: '0 0 * * *', proof: { every: 1 } });
    await harness.advance(6 * HOUR);
    assert.deepEqual([backupHealth(harness), harness.snapshots.length], ['BackupFailed', 5]);
    harness.outcome.snapshot = 'stored';
    await harness.advance(HOUR + MINUTE);
    assert.equal(backupHealth(harness), 'BackupFresh');
    await harness.advance(6 * HOUR);
    const stored = harness.snapshots.filter(({ status }) => status?.phase === 'Complete');
    assert.deepEqual(
      stored.map(({ status }) => status?.proof?.result),
      ['Passed'],
    );
  });
});

describe('restore tests', () => {
  const damaged: ProofReport = { done: false, reason: 'SnapshotDamaged', message: 's3://b/k has a different SHA-256' };

  test('run for every third snapshot if so configured, and leave only their result behind', async () => {
    const harness = createBackupHarness('2026-11-30T08:10:00Z');
    harness.apply({ proof: { every: 3 } });
    await harness.advance(6 * HOUR + 30 * MINUTE);
    assert.deepEqual(proofsRequested(harness), [true, false, false, true, false, false, true]);
    assert.deepEqual(
      harness.snapshots.map(({ status }) => status?.proof?.result),
      ['Passed', undefined, undefined, 'Passed', undefined, undefined, 'Passed'],
    );
    assert.ok(
      harness.jobs.every(({ metadata }) => !metadata.name.endsWith('-test')),
      'their Jobs are deleted',
    );
    assert.equal(backupHealth(harness), 'BackupFresh');
  });

  test('are repeated after an outage of the store, without another snapshot', async () => {
    const harness = createBackupHarness('2026-11-30T08:10:00Z');
    const { outcome } = harness;
    const good = outcome.proof;
    outcome.proof = { done: false, reason: 'Unavailable', message: '503' };
    harness.apply({ proof: { every: 1 } });
    await harness.advance(3 * MINUTE);
    assert.equal(backupHealth(harness), 'ProofBlocked');
    outcome.proof = good;
    await harness.advance(10 * MINUTE);
    assert.equal(backupHealth(harness), 'BackupFresh');
    assert.deepEqual(
      harness.snapshots.map(({ status }) => status?.proof?.request),
      ['retry-2'],
    );
  });

  test('mark backups unhealthy on failure, and then run for every snapshot until one passes', async () => {
    const harness = createBackupHarness('2026-11-30T08:10:00Z');
    harness.apply({ proof: { every: 10 } });
    await harness.advance(90 * MINUTE);
    const [, second] = harness.snapshots;
    assert.ok(second !== undefined);
    const { outcome } = harness;
    const good = outcome.proof;
    outcome.proof = damaged;
    harness.annotate(second.metadata.name, 'by hand');
    await harness.advance(MINUTE);
    assert.equal(backupHealth(harness), 'ProofFailed');
    assert.ok(harness.events.includes(`EtcdSnapshot ${second.metadata.name} SnapshotDamaged`));
    assert.ok(harness.events.includes('EtcdSnapshotSchedule backup ProofFailed'));
    outcome.proof = { done: false, reason: 'Unavailable', message: '503' };
    await harness.advance(HOUR);
    assert.equal(backupHealth(harness), 'ProofBlocked');
    outcome.proof = good;
    await harness.advance(HOUR);
    assert.equal(backupHealth(harness), 'BackupFresh');
    assert.deepEqual(proofsRequested(harness), [true, true, true, true]);
    await harness.advance(HOUR);
    assert.deepEqual(
      proofsRequested(harness).at(-1),
      false,
      'the normal interval applies again after a restore test passes',
    );
  });

  test('run one at a time per cluster', async () => {
    const harness = createBackupHarness('2026-11-30T08:10:00Z');
    harness.apply({});
    await harness.advance(2 * HOUR);
    harness.outcome.proof = 'hangs';
    for (const { metadata } of harness.snapshots) harness.annotate(metadata.name, 'all of them');
    await harness.advance(MINUTE);
    assert.equal(harness.jobs.filter(({ metadata }) => metadata.name.endsWith('-test')).length, 1);
    harness.outcome.proof = damaged;
    await harness.advance(5 * MINUTE);
    assert.deepEqual(
      harness.snapshots.map(({ status }) => status?.proof?.result),
      ['Failed', 'Failed', 'Failed'],
    );
  });

  test('are reported as overdue if they never finish', async () => {
    const harness = createBackupHarness('2026-11-30T08:10:00Z');
    harness.outcome.proof = 'hangs';
    harness.apply({ proof: { every: 1 } });
    await harness.advance(90 * MINUTE);
    assert.equal(backupHealth(harness), 'BackupFresh');
    await harness.advance(HOUR);
    assert.equal(backupHealth(harness), 'ProofOverdue');
  });
});

describe('a controller that crashes at any write', () => {
  const run = async (crashPoint?: { at: number; how: 'before' | 'after' }): Promise<BackupHarness> => {
    const harness = createBackupHarness('2026-11-30T08:10:00Z');
    if (crashPoint !== undefined) harness.crashAt(crashPoint.at, crashPoint.how);
    harness.apply({ proof: { every: 2 }, retention: { keepLast: 9 } });
    await harness.advance(2 * HOUR + 10 * MINUTE);
    return harness;
  };
  const finalState = (harness: BackupHarness): unknown => ({
    times: times(harness),
    asked: proofsRequested(harness),
    results: harness.snapshots.map(({ status }) => [status?.phase, status?.proof?.result]),
    health: backupHealth(harness),
    since: harness.schedule?.status?.snapshotsSinceProof,
    proofs: harness.jobs.filter(({ metadata }) => metadata.name.endsWith('-test')).length,
  });

  test('produces the same snapshots and restore tests as one that does not crash', async () => {
    const baseline = await run();
    const expected = finalState(baseline);
    assert.deepEqual(times(baseline), ['08:10', '09:00', '10:00']);
    for (let at = 0; at < baseline.writes.length; at += 1) {
      for (const how of ['before', 'after'] as const) {
        assert.deepEqual(finalState(await run({ at, how })), expected, `${how} ${baseline.writes[at]}`);
      }
    }
  });
});
