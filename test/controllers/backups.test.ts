/**
 * Runs schedules, snapshots and restore tests over several days on a fake clock, checking when they run and what the
 * conditions report. The result must be the same if the controller crashes at any of its writes.
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { ANNOTATIONS } from '../../api/names.ts';
import type { ProofReport } from '../../runtime/core/snapshots/proof-plan.ts';
import { HOUR, MINUTE, openStage, type Stage } from './backup-stage.ts';

const healthOf = ({ schedule }: Stage): string | undefined =>
  schedule?.status?.conditions?.find(({ type }) => type === 'BackupHealthy')?.reason;
/** The time of day at which each snapshot was created. */
const times = ({ snapshots }: Stage): string[] =>
  snapshots.map(({ metadata }) => (metadata.creationTimestamp ?? '').slice(11, 16));
const asked = ({ snapshots }: Stage): boolean[] =>
  snapshots.map(({ metadata }) => metadata.annotations?.[ANNOTATIONS.prove] !== undefined);

describe('a snapshot schedule', () => {
  test('takes the first snapshot immediately, and then exactly one at each scheduled time', async () => {
    const stage = openStage('2026-11-30T08:10:00Z');
    stage.apply({});
    await stage.pass(4 * HOUR);
    assert.deepEqual(times(stage), ['08:10', '09:00', '10:00', '11:00', '12:00']);
    assert.equal(healthOf(stage), 'BackupFresh');
    assert.equal(stage.schedule?.status?.lastScheduleTime, '2026-11-30T12:00:00.000Z');
    const { length } = stage.writes;
    await stage.pass(30 * MINUTE);
    assert.equal(stage.writes.length, length, 'the controller writes nothing between two snapshots');
  });

  test('honours its time zone, and takes no snapshots while suspended', async () => {
    const stage = openStage('2026-11-30T20:00:00Z');
    stage.apply({ schedule: '0 3 * * *', timeZone: 'Asia/Tokyo' });
    await stage.pass(24 * HOUR);
    assert.deepEqual(times(stage), ['20:00', '18:00']);
    stage.apply({ schedule: '0 3 * * *', timeZone: 'Asia/Tokyo', suspend: true });
    await stage.pass(72 * HOUR);
    assert.equal(stage.snapshots.length, 2);
    assert.equal(healthOf(stage), 'ScheduleSuspended', 'a suspended schedule is not overdue');
  });

  test('takes one snapshot for all missed runs, unless the last one is past the starting deadline', async () => {
    const stage = openStage('2026-11-30T08:10:00Z');
    stage.apply({});
    await stage.pass(MINUTE);
    stage.away(4 * HOUR);
    await stage.pass(MINUTE);
    assert.deepEqual(times(stage), ['08:10', '12:11'], 'one snapshot replaces the four missed ones');
    stage.apply({ startingDeadlineSeconds: 300 });
    stage.away(HOUR);
    await stage.pass(MINUTE);
    assert.equal(stage.snapshots.length, 2);
    await stage.pass(HOUR);
    assert.deepEqual(times(stage).at(-1), '14:00');
  });

  test('waits while the cluster is unavailable, and reports this once it misses the next run too', async () => {
    const stage = openStage('2026-11-30T08:10:00Z');
    stage.apply({});
    await stage.pass(MINUTE);
    stage.serves(false);
    await stage.pass(55 * MINUTE);
    assert.equal(stage.snapshots.length, 1);
    assert.equal(healthOf(stage), 'BackupFresh');
    await stage.pass(HOUR);
    assert.equal(healthOf(stage), 'BackupOverdue');
    stage.serves(true);
    await stage.pass(MINUTE);
    assert.deepEqual(times(stage), ['08:10', '10:06']);
    assert.equal(healthOf(stage), 'BackupFresh');
  });

  test('starts no snapshot while another is running, unless concurrencyPolicy allows it', async () => {
    const stage = openStage('2026-11-30T08:10:00Z');
    stage.outcome.snapshot = 'hangs';
    stage.apply({});
    await stage.pass(2 * HOUR);
    assert.equal(stage.snapshots.length, 1);
    assert.equal(healthOf(stage), 'BackupPending');
    stage.apply({ concurrencyPolicy: 'Allow' });
    await stage.pass(MINUTE);
    assert.equal(stage.snapshots.length, 2);
  });

  test('is unhealthy from a failed snapshot until the next successful one', async () => {
    const stage = openStage('2026-11-30T08:10:00Z');
    stage.apply({});
    await stage.pass(MINUTE);
    stage.outcome.snapshot = 'refused';
    await stage.pass(HOUR);
    assert.equal(healthOf(stage), 'BackupFailed');
    stage.outcome.snapshot = 'stored';
    await stage.pass(HOUR);
    assert.equal(healthOf(stage), 'BackupFresh');
  });
});

describe('restore tests', () => {
  const damaged: ProofReport = { done: false, reason: 'SnapshotDamaged', message: 's3://b/k has a different SHA-256' };

  test('run for every third snapshot if so configured, and leave only their result behind', async () => {
    const stage = openStage('2026-11-30T08:10:00Z');
    stage.apply({ proof: { every: 3 } });
    await stage.pass(6 * HOUR + 30 * MINUTE);
    assert.deepEqual(asked(stage), [true, false, false, true, false, false, true]);
    assert.deepEqual(
      stage.snapshots.map(({ status }) => status?.proof?.result),
      ['Passed', undefined, undefined, 'Passed', undefined, undefined, 'Passed'],
    );
    assert.ok(
      stage.jobs.every(({ metadata }) => !metadata.name.endsWith('-test')),
      'their Jobs are deleted',
    );
    assert.equal(healthOf(stage), 'BackupFresh');
  });

  test('mark backups unhealthy on failure, and then run for every snapshot until one passes', async () => {
    const stage = openStage('2026-11-30T08:10:00Z');
    stage.apply({ proof: { every: 10 } });
    await stage.pass(90 * MINUTE);
    const [, second] = stage.snapshots;
    assert.ok(second !== undefined);
    const { outcome } = stage;
    const good = outcome.proof;
    outcome.proof = damaged;
    stage.annotate(second.metadata.name, 'by hand');
    await stage.pass(MINUTE);
    assert.equal(healthOf(stage), 'ProofFailed');
    assert.ok(stage.events.includes(`EtcdSnapshot ${second.metadata.name} SnapshotDamaged`));
    assert.ok(stage.events.includes('EtcdSnapshotSchedule backup ProofFailed'));
    outcome.proof = { done: false, reason: 'Unavailable', message: '503' };
    await stage.pass(HOUR);
    assert.equal(healthOf(stage), 'ProofBlocked');
    outcome.proof = good;
    await stage.pass(HOUR);
    assert.equal(healthOf(stage), 'BackupFresh');
    assert.deepEqual(asked(stage), [true, true, true, true]);
    await stage.pass(HOUR);
    assert.deepEqual(asked(stage).at(-1), false, 'the normal interval applies again after a restore test passes');
  });

  test('run one at a time per cluster', async () => {
    const stage = openStage('2026-11-30T08:10:00Z');
    stage.apply({});
    await stage.pass(2 * HOUR);
    stage.outcome.proof = 'hangs';
    for (const { metadata } of stage.snapshots) stage.annotate(metadata.name, 'all of them');
    await stage.pass(MINUTE);
    assert.equal(stage.jobs.filter(({ metadata }) => metadata.name.endsWith('-test')).length, 1);
    stage.outcome.proof = damaged;
    await stage.pass(5 * MINUTE);
    assert.deepEqual(
      stage.snapshots.map(({ status }) => status?.proof?.result),
      ['Failed', 'Failed', 'Failed'],
    );
  });

  test('are reported as overdue if they never finish', async () => {
    const stage = openStage('2026-11-30T08:10:00Z');
    stage.outcome.proof = 'hangs';
    stage.apply({ proof: { every: 1 } });
    await stage.pass(90 * MINUTE);
    assert.equal(healthOf(stage), 'BackupFresh');
    await stage.pass(HOUR);
    assert.equal(healthOf(stage), 'ProofOverdue');
  });
});

describe('a controller that crashes at any write', () => {
  const play = async (death?: { at: number; how: 'before' | 'after' }): Promise<Stage> => {
    const stage = openStage('2026-11-30T08:10:00Z');
    if (death !== undefined) stage.kill(death.at, death.how);
    stage.apply({ proof: { every: 2 }, retention: { keepLast: 9 } });
    await stage.pass(2 * HOUR + 10 * MINUTE);
    return stage;
  };
  const ending = (stage: Stage): unknown => ({
    times: times(stage),
    asked: asked(stage),
    results: stage.snapshots.map(({ status }) => [status?.phase, status?.proof?.result]),
    health: healthOf(stage),
    since: stage.schedule?.status?.snapshotsSinceProof,
    proofs: stage.jobs.filter(({ metadata }) => metadata.name.endsWith('-test')).length,
  });

  test('produces the same snapshots and restore tests as one that does not crash', async () => {
    const undisturbed = await play();
    const wanted = ending(undisturbed);
    assert.deepEqual(times(undisturbed), ['08:10', '09:00', '10:00']);
    for (let at = 0; at < undisturbed.writes.length; at += 1) {
      for (const how of ['before', 'after'] as const) {
        assert.deepEqual(ending(await play({ at, how })), wanted, `${how} ${undisturbed.writes[at]}`);
      }
    }
  });
});
