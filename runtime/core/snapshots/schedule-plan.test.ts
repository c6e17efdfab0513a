import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { EtcdSnapshotStatus } from '../../../api/generated/etcdsnapshot.gen.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { planSchedule, retentionRules, type ScheduledSnapshot, type ScheduleObserved } from './schedule-plan.ts';

const at = (text: string): number => Date.parse(`2026-11-30T${text}Z`);
const observed = (change: Partial<ScheduleObserved> = {}): ScheduleObserved => ({
  now: at('12:10:00'),
  namespace: 'team-a',
  name: 'nightly',
  generation: 1,
  createdAt: at('08:00:00'),
  deleting: false,
  spec: {
    clusterRef: { name: 'orders' },
    schedule: '0 * * * *',
    destination: { pvc: { claimName: 'backups' } },
  },
  status: { lastScheduleTime: '2026-11-30T11:00:00.000Z' },
  times: { last: at('12:00:00'), before: at('11:00:00'), next: at('13:00:00') },
  cluster: 'serves',
  snapshots: [],
  removed: [],
  ...change,
});
const snapshot = (name: string, phase: EtcdSnapshotStatus['phase'], created: string): ScheduledSnapshot => ({
  name,
  uid: `uid-${name}`,
  createdAt: at(created),
  deleting: false,
  status: {
    ...omitUndefined({ phase }),
    ...(phase === 'Complete' ? { completionTime: `2026-11-30T${created}.000Z`, revision: '7' } : {}),
    ...(phase === 'Failed'
      ? {
          conditions: [
            { type: 'Ready', status: 'False', reason: 'StoreFull', message: 'no space', lastTransitionTime: '' },
          ],
        }
      : {}),
  },
});
const stepOf = (change: Partial<ScheduleObserved>): string => planSchedule(observed(change)).step.do;
const reasonOf = (change: Partial<ScheduleObserved>, type: string): string | undefined =>
  planSchedule(observed(change)).status?.conditions?.find((condition) => condition.type === type)?.reason;

describe('a schedule', () => {
  test('starts a snapshot at the scheduled time and names it after that time', () => {
    assert.deepEqual(planSchedule(observed()).step, {
      do: 'Begin',
      name: `nightly-${at('12:00:00') / 1_000}`,
      due: at('12:00:00'),
      prove: false,
    });
  });

  test('takes the first snapshot as soon as the cluster serves', () => {
    assert.deepEqual(planSchedule(observed({ status: {} })).step, {
      do: 'Begin',
      name: `nightly-${at('08:00:00') / 1_000}`,
      due: at('08:00:00'),
      prove: false,
    });
    assert.equal(stepOf({ status: {}, cluster: 'silent' }), 'Wait');
  });

  test('starts the first snapshot only once, and keeps it due until the status records it', () => {
    const first = snapshot(`nightly-${at('08:00:00') / 1_000}`, 'Complete', '08:00:05');
    const { step, status } = planSchedule(observed({ status: {}, snapshots: [first] }));
    assert.equal(step.do, 'Wait');
    assert.equal(status?.lastScheduleTime, '2026-11-30T08:00:00.000Z');
    assert.equal(status?.lastSnapshot, first.name);
    assert.equal(stepOf({ status: status ?? {}, snapshots: [first] }), 'Begin');
  });

  test("that was recreated adopts its predecessor's snapshots instead of taking one immediately", () => {
    const others = [snapshot('nightly-1', 'Complete', '12:05:00'), snapshot('nightly-2', 'Complete', '09:00:00')];
    assert.equal(stepOf({ status: {}, snapshots: others }), 'Wait');
    assert.equal(planSchedule(observed({ status: {}, snapshots: others })).status?.lastSnapshot, 'nightly-1');
    assert.equal(
      stepOf({ status: {}, snapshots: others.slice(1) }),
      'Begin',
      'a scheduled time has passed since the last snapshot',
    );
  });

  test('records a snapshot that an earlier reconcile created but did not record, without creating another', () => {
    const created = snapshot(`nightly-${at('12:00:00') / 1_000}`, undefined, '12:00:01');
    const { step, status } = planSchedule(
      observed({ snapshots: [created], spec: { ...observed().spec, concurrencyPolicy: 'Allow' } }),
    );
    assert.equal(step.do, 'Wait');
    assert.equal(status?.lastScheduleTime, '2026-11-30T12:00:00.000Z');
  });

  test('waits for the next scheduled time after starting a snapshot', () => {
    const { step } = planSchedule(observed({ status: { lastScheduleTime: '2026-11-30T12:00:00.000Z' } }));
    assert.deepEqual(step, { do: 'Wait', recheckMs: 50 * 60_000 });
  });

  test('catches up only on the last missed run, and only within the starting deadline', () => {
    assert.equal(stepOf({ status: { lastScheduleTime: '2026-11-30T03:00:00.000Z' } }), 'Begin');
    assert.equal(stepOf({ spec: { ...observed().spec, startingDeadlineSeconds: 60 } }), 'Wait');
  });

  test('catches up on a missed run however late, unless the spec sets a deadline', () => {
    const [last, day] = [at('12:00:00'), 86_400_000];
    const { step } = planSchedule(
      observed({ now: last + day - 1, times: { last, before: last - day, next: last + day } }),
    );
    assert.deepEqual(step, { do: 'Begin', name: `nightly-${last / 1_000}`, due: last, prove: false });
  });

  test('starts no snapshot while another is running, unless concurrencyPolicy allows it', () => {
    const running = [snapshot('nightly-1', 'Started', '11:00:00')];
    assert.equal(stepOf({ snapshots: running }), 'Wait');
    assert.equal(stepOf({ snapshots: running, spec: { ...observed().spec, concurrencyPolicy: 'Allow' } }), 'Begin');
  });

  test('reports why it takes no snapshots', () => {
    assert.equal(stepOf({ spec: { ...observed().spec, suspend: true } }), 'Wait');
    assert.equal(reasonOf({ spec: { ...observed().spec, suspend: true } }, 'Active'), 'ScheduleSuspended');
    assert.equal(reasonOf({ times: { invalid: 'field 2' } }, 'Active'), 'ScheduleInvalid');
    const good = [snapshot('nightly-2', 'Complete', '12:00:00')];
    assert.equal(reasonOf({ times: { invalid: 'field 2' }, snapshots: good }, 'BackupHealthy'), 'ScheduleInvalid');
    const spec = { ...observed().spec, suspend: true };
    assert.equal(
      reasonOf({ times: { invalid: 'field 2' }, snapshots: good, spec }, 'BackupHealthy'),
      'ScheduleSuspended',
    );
    assert.equal(reasonOf({ cluster: 'absent' }, 'Active'), 'ClusterNotFound');
    assert.equal(reasonOf({ cluster: 'paused' }, 'Active'), 'ClusterPaused');
    assert.equal(reasonOf({ cluster: 'silent' }, 'Active'), 'Scheduled');
  });

  test('is healthy if its last successful snapshot is recent and no later one has failed', () => {
    const good = snapshot('nightly-2', 'Complete', '12:00:00');
    const done = { status: { lastScheduleTime: '2026-11-30T12:00:00.000Z' } };
    assert.equal(reasonOf({ ...done, snapshots: [good] }, 'BackupHealthy'), 'BackupFresh');
    assert.equal(reasonOf({ ...done, snapshots: [] }, 'BackupHealthy'), 'BackupPending');
    const forgotten = { status: { ...done.status, lastSuccessfulTime: '2026-11-30T12:00:05.000Z' }, snapshots: [] };
    const health = planSchedule(observed(forgotten)).status?.conditions?.find(({ type }) => type === 'BackupHealthy');
    assert.equal(health?.status, 'Unknown', 'deleted EtcdSnapshots do not mean that no snapshot was taken');
    const bad = snapshot('nightly-3', 'Failed', '12:09:30');
    assert.equal(reasonOf({ ...done, snapshots: [good, bad] }, 'BackupHealthy'), 'BackupFailed');
    assert.equal(
      reasonOf({ ...done, snapshots: [bad, snapshot('n', 'Complete', '12:09:45')] }, 'BackupHealthy'),
      'BackupFresh',
    );
    const old = snapshot('nightly-1', 'Complete', '08:00:00');
    assert.equal(reasonOf({ ...done, snapshots: [old] }, 'BackupHealthy'), 'BackupOverdue');
    assert.equal(reasonOf({ ...done, snapshots: [old], cluster: 'paused' }, 'BackupHealthy'), 'BackupFresh');
  });

  test('is unhealthy after ten minutes without a snapshot, and reports the cause', () => {
    const stuck: ScheduledSnapshot = {
      ...snapshot('nightly-1', 'Started', '08:00:01'),
      status: {
        phase: 'Started',
        conditions: [
          {
            type: 'Ready',
            status: 'False',
            reason: 'SnapshotJobWaiting',
            message: 'no Secret s3',
            lastTransitionTime: '',
          },
        ],
      },
    };
    const healthAt = (now: string, change: Partial<ScheduleObserved> = {}) =>
      planSchedule(
        observed({
          now: at(now),
          times: { last: undefined, before: undefined, next: at('23:00:00') },
          snapshots: [stuck],
          ...change,
        }),
      ).status?.conditions?.find(({ type }) => type === 'BackupHealthy');
    assert.deepEqual([healthAt('08:09:00')?.status, healthAt('08:09:00')?.reason], ['Unknown', 'BackupPending']);
    const late = healthAt('08:10:00');
    assert.deepEqual([late?.status, late?.reason], ['False', 'BackupPending']);
    assert.match(late?.message ?? '', /SnapshotJobWaiting: no Secret s3/);
    const retrying = [{ ...stuck, status: { ...stuck.status, retrying: true } }];
    assert.match(healthAt('08:09:00', { snapshots: retrying })?.message ?? '', /taken yet; .*no Secret s3/);
    const copies = [{ name: 'old', uid: 'old', deleting: false }];
    assert.match(healthAt('08:09:00', { copies })?.message ?? '', /since its EtcdSnapshots were recreated/);
    assert.equal(healthAt('08:30:00', { cluster: 'paused' })?.status, 'Unknown', 'a paused cluster needs none');
  });

  test('counts missed runs, not hours, so a weekend without a scheduled backup is fine', () => {
    const friday = { ...snapshot('n', 'Complete', '00:00:00') };
    const status = { ...friday.status, completionTime: '2026-11-27T03:00:10.000Z' };
    const weekdays = {
      last: at('03:00:00'),
      before: Date.parse('2026-11-27T03:00:00Z'),
      next: Date.parse('2026-12-01T03:00:00Z'),
    };
    const change = { now: at('03:00:30'), times: weekdays, snapshots: [{ ...friday, status }] };
    const begun = { status: { lastScheduleTime: '2026-11-30T03:00:00.000Z' } };
    assert.equal(reasonOf({ ...change, ...begun }, 'BackupHealthy'), 'BackupFresh');
    const tuesday = { last: weekdays.next, before: weekdays.last, next: undefined };
    assert.equal(
      reasonOf({ ...change, times: tuesday, now: weekdays.next + 1_000, cluster: 'silent' }, 'BackupHealthy'),
      'BackupOverdue',
    );
  });

  test('is requeued after its first ten minutes, even if the next run is much later', () => {
    const { step } = planSchedule(
      observed({
        now: at('08:02:00'),
        times: { last: undefined, before: undefined, next: at('23:00:00') },
        snapshots: [snapshot('nightly-1', 'Started', '08:00:01')],
      }),
    );
    assert.deepEqual(step, { do: 'Wait', recheckMs: 8 * 60_000 });
  });

  test('deletes only old failed EtcdSnapshots and those whose data retention has deleted', () => {
    const failures = Array.from({ length: 7 }, (_, n) => snapshot(`f${n}`, 'Failed', `0${n}:00:00`));
    const { step } = planSchedule(
      observed({
        snapshots: [...failures, snapshot('old', 'Complete', '01:00:00'), snapshot('new', 'Complete', '11:00:00')],
        removed: ['old', 'of-another'],
      }),
    );
    assert.equal(step.do, 'Forget');
    assert.deepEqual(step.do === 'Forget' ? step.snapshots.map(({ name }) => name).sort() : [], ['f0', 'f1', 'old']);
  });

  test('parses all ages and sizes that the schema allows', () => {
    assert.deepEqual(retentionRules({ keepLast: 3, maxAge: '90d', maxTotalSize: '10Gi' }), {
      keepLast: 3,
      keepDaily: undefined,
      keepWeekly: undefined,
      maxAgeMs: 90 * 86_400_000,
      maxTotalBytes: 10n << 30n,
    });
    assert.equal(retentionRules({ maxTotalSize: '5000' }).maxTotalBytes, 5_000n);
    assert.equal(retentionRules(undefined).maxAgeMs, undefined);
  });
});

type Proof = NonNullable<EtcdSnapshotStatus['proof']>;

describe("a schedule's restore tests", () => {
  const every = (n: number) => ({ ...observed().spec, proof: { every: n } });
  const withProof = (snapshot: ScheduledSnapshot, proof?: Partial<Proof>): ScheduledSnapshot => ({
    ...snapshot,
    proofRequest: proof?.request ?? 'schedule',
    status: {
      ...snapshot.status,
      ...(proof === undefined
        ? {}
        : {
            proof: {
              request: 'schedule',
              result: 'Passed',
              reason: 'ProofPassed',
              message: 'as it was',
              time: '2026-11-30T11:30:00.000Z',
              ...proof,
            },
          }),
    },
  });
  const begins = (change: Partial<ScheduleObserved>): boolean => {
    const { step } = planSchedule(observed(change));
    assert.equal(step.do, 'Begin');
    return step.do === 'Begin' && step.prove;
  };
  const good = (name: string, created: string) => snapshot(name, 'Complete', created);
  const upToDate = { lastScheduleTime: '2026-11-30T12:00:00.000Z' };

  /** Reconciles repeatedly, with the status carrying the count from one reconcile to the next. */
  const provenOfTen = (recreatedAt?: number): number[] => {
    let status: ScheduleObserved['status'] = {};
    let snapshots: ScheduledSnapshot[] = [];
    const proven: number[] = [];
    for (let n = 0; n < 10; n += 1) {
      if (n === recreatedAt) status = {};
      const now = at('12:00:00') + n * 3_600_000;
      const times = { last: now, before: now - 3_600_000, next: now + 3_600_000 };
      const common = { now, times, spec: every(3), createdAt: at('12:00:00') };
      const { step } = planSchedule(observed({ ...common, status, snapshots }));
      assert.ok(step.do === 'Begin');
      const created: ScheduledSnapshot = {
        ...good(step.name, '12:00:00'),
        createdAt: now + 1_000,
        proofRequest: step.prove ? 'schedule' : undefined,
      };
      status = planSchedule(observed({ ...common, status, snapshots: [...snapshots, created] })).status ?? status;
      const time = new Date(now + 60_000).toISOString();
      if (step.prove) proven.push(n);
      // Retention leaves only two EtcdSnapshots.
      snapshots = [...snapshots.slice(-1), step.prove ? withProof(created, { time }) : created];
      status = planSchedule(observed({ ...common, now: now + 90_000, status, snapshots })).status ?? status;
    }
    return proven;
  };

  test('cover the first snapshot and every nth after it', () => {
    assert.equal(begins({ spec: observed().spec }), false, 'the spec requests no restore tests');
    assert.equal(begins({ spec: every(3) }), true);
    assert.equal(
      begins({ spec: every(3), snapshots: [withProof(good('a', '10:00:00'))] }),
      false,
      'the first snapshot is being tested',
    );
    assert.deepEqual(provenOfTen(), [0, 3, 6, 9]);
  });

  test('go on after the schedule was recreated', () => {
    assert.deepEqual(provenOfTen(2), [0, 3, 6, 9]);
  });

  test('are requested until one passes, and again if the snapshot to be tested has failed', () => {
    const waiting = { spec: every(10), status: { snapshotsSinceProof: 1 } };
    const times = { last: at('12:00:00'), before: at('11:00:00'), next: at('13:00:00') };
    for (const result of ['Failed', 'Blocked'] as const) {
      const snapshots = [withProof(good('a', '11:00:00'), { result })];
      assert.equal(begins({ ...waiting, times, snapshots }), true, result);
    }
    assert.equal(begins({ ...waiting, snapshots: [withProof(good('a', '11:00:00'), {})] }), false);
    assert.equal(begins({ ...waiting, snapshots: [withProof(snapshot('a', 'Failed', '11:00:00'))] }), true);
    assert.equal(
      begins({ spec: every(1), snapshots: [withProof(good('a', '11:00:00'))] }),
      true,
      'every snapshot is tested',
    );
  });

  test('make the backups unhealthy from a failed test until a later one passes', () => {
    const bad = withProof(good('bad', '11:00:00'), {
      result: 'Failed',
      reason: 'SnapshotDamaged',
      message: 's3://b/k has another SHA-256',
    });
    const healthOf = (change: Partial<ScheduleObserved>) => {
      const { status } = planSchedule(observed({ spec: every(3), status: upToDate, ...change }));
      return { status, health: status?.conditions?.find(({ type }) => type === 'BackupHealthy') };
    };
    const after = healthOf({ snapshots: [bad, good('newer', '12:00:00')] });
    assert.deepEqual([after.health?.status, after.health?.reason], ['False', 'ProofFailed']);
    assert.equal(after.health?.message, 'bad: SnapshotDamaged: s3://b/k has another SHA-256');
    assert.deepEqual(after.status?.lastProof?.result, 'Failed');
    assert.equal(after.status?.lastProvenTime, undefined);

    // The result is kept even after the EtcdSnapshot is deleted.
    const gone = healthOf({ status: after.status ?? {}, snapshots: [good('newer', '12:00:00')] });
    assert.equal((gone.health ?? after.health)?.reason, 'ProofFailed');

    const healed = healthOf({
      status: after.status ?? {},
      snapshots: [bad, withProof(good('newer', '12:00:00'), { time: '2026-11-30T12:05:00.000Z' })],
    });
    assert.deepEqual([healed.health?.status, healed.health?.reason], ['True', 'BackupFresh']);
    assert.equal(healed.status?.lastProvenTime, '2026-11-30T12:05:00.000Z');
  });

  test('that were inconclusive are repeated on the newest snapshot, with a growing delay', () => {
    const time = '2026-11-30T12:10:00.000Z';
    const blocked = (name: string, request: string, created = '12:00:00') =>
      withProof(good(name, created), { result: 'Blocked', reason: 'StoreUnreachable', request, time });
    const stepAt = (now: string, snapshots: ScheduledSnapshot[], spec = every(1)) =>
      planSchedule(observed({ now: at(now), spec, status: upToDate, snapshots })).step;
    const retest = (request: string) => ({ do: 'Retest', name: 'a', uid: 'uid-a', request });

    assert.deepEqual(stepAt('12:10:30', [blocked('a', 'schedule')]), { do: 'Wait', recheckMs: 30_000 });
    assert.deepEqual(stepAt('12:11:00', [blocked('a', 'schedule')]), retest('retry-1'));
    assert.deepEqual(stepAt('12:11:00', [blocked('a', 'retry-2')]), { do: 'Wait', recheckMs: 8 * 60_000 });
    assert.deepEqual(stepAt('12:19:00', [blocked('a', 'retry-2')]), retest('retry-3'));
    assert.deepEqual(
      stepAt('12:11:00', [blocked('old', 'mine', '11:00:00'), good('a', '12:00:00')]),
      retest('retry-1'),
    );

    const running = { ...snapshot('b', 'Started', '12:10:30'), proofRequest: 'schedule' };
    for (const snapshots of [
      [{ ...blocked('a', 'schedule'), proofRequest: 'retry-1' }],
      [blocked('a', 'schedule'), running],
      [withProof(good('a', '12:00:00'), { result: 'Failed', time })],
    ])
      assert.equal(stepAt('12:30:00', snapshots).do, 'Wait');
    assert.equal(stepAt('12:30:00', [blocked('a', 'schedule')], { ...every(1), suspend: true }).do, 'Wait');
  });

  test('that were blocked are reported after more severe problems', () => {
    const blocked = withProof(good('a', '12:00:00'), {
      result: 'Blocked',
      reason: 'StoreUnreachable',
      message: 'no route',
    });
    const change = { spec: every(3), status: upToDate };
    assert.equal(reasonOf({ ...change, snapshots: [blocked] }, 'BackupHealthy'), 'ProofBlocked');
    const failed = snapshot('b', 'Failed', '12:09:30');
    const { status } = planSchedule(observed({ ...change, snapshots: [blocked, failed] }));
    const health = status?.conditions?.find(({ type }) => type === 'BackupHealthy');
    assert.equal(health?.reason, 'BackupFailed');
    assert.match(health?.message ?? '', /also ProofBlocked: a: StoreUnreachable: no route/);
  });

  test('are overdue after twice the configured number of snapshots, even if EtcdSnapshots were deleted in between', () => {
    const change = { spec: every(2), snapshots: [good('a', '12:00:00')] };
    const healthBy = (snapshotsSinceProof: number) =>
      reasonOf({ ...change, status: { ...upToDate, snapshotsSinceProof } }, 'BackupHealthy');
    assert.equal(healthBy(4), 'BackupFresh');
    assert.equal(healthBy(5), 'ProofOverdue');
    assert.equal(
      reasonOf({ ...change, spec: observed().spec, status: { ...upToDate, snapshotsSinceProof: 50 } }, 'BackupHealthy'),
      'BackupFresh',
      'the spec no longer requests restore tests',
    );
  });
});

describe('BackupHealthy is not True', () => {
  const health = (change: Partial<ScheduleObserved>): string => {
    const status = { lastScheduleTime: '2026-11-30T12:00:00.000Z' };
    const found = planSchedule(observed({ status, ...change })).status?.conditions?.find(
      ({ type }) => type === 'BackupHealthy',
    );
    return `${found?.status} ${found?.reason}`;
  };

  test('if the last snapshot is from an earlier cluster with this name', () => {
    const taken = snapshot('a', 'Complete', '12:00:05');
    const snapshots = [{ ...taken, status: { ...taken.status, clusterID: 'c1' } }];
    assert.equal(health({ snapshots, clusterID: 'c1' }), 'True BackupFresh');
    const replacement = snapshot('b', 'Started', '12:09:00');
    assert.equal(health({ snapshots: [...snapshots, replacement], clusterID: 'c2' }), 'Unknown BackupPending');
  });

  test('if a suspended schedule has missed two runs while the cluster was running', () => {
    const spec = { ...observed().spec, suspend: true };
    const snapshots = [snapshot('a', 'Complete', '09:00:05')];
    assert.equal(health({ spec, snapshots }), 'Unknown ScheduleSuspended');
    assert.equal(health({ spec, snapshots, cluster: 'paused' }), 'True BackupFresh');
    assert.equal(health({ spec, snapshots: [snapshot('b', 'Complete', '11:00:05')] }), 'True BackupFresh');
  });
});

describe('a schedule whose last snapshot is obsolete', () => {
  const otherHistory = { clusterID: 'c0', revision: '90', time: '2026-11-29T12:00:00.000Z' };
  const after = (stored: EtcdSnapshotStatus, change: Partial<ScheduleObserved> = {}): Partial<ScheduleObserved> => {
    const last = snapshot('nightly-1', 'Complete', '12:00:01');
    return {
      clusterID: 'c1',
      status: { lastScheduleTime: '2026-11-30T12:00:00.000Z' },
      snapshots: [{ ...last, status: { ...last.status, clusterID: 'c1', memberID: 'a1', ...stored } }],
      ...change,
    };
  };
  const ignoring = { spec: { ...observed().spec, ifExists: 'Ignore' } } as const;
  const loss = {
    archive: {
      status: { uri: 's3://b/orders_archive', clusterID: 'c1', lastLossTime: '2026-11-30T12:05:00.000Z' },
      conditions: [],
    },
  };

  const moved = {
    ...after({}),
    snapshots: after({}).snapshots?.map((snapshot) => ({ ...snapshot, outdated: true })) ?? [],
  };

  for (const [why, change] of Object.entries({
    'a change of the destination': moved,
    'a restore': after({ clusterID: 'c0' }),
    'its member was found to be corrupt': after({}, { corruptMembers: ['a1'] }),
    'the store lost data': after({}, loss),
    'another history was given up': after({ otherHistory }, ignoring),
  })) {
    test(`takes one extra snapshot after ${why}`, () => {
      const { step } = planSchedule(observed(change));
      assert.ok(step.do === 'Begin');
      assert.equal(stepOf({ ...change, status: { lastScheduleTime: new Date(step.due).toISOString() } }), 'Wait');
    });
  }

  test('names the extra snapshot as its last one', () => {
    const change = after({ clusterID: 'c0' });
    const { step } = planSchedule(observed(change));
    assert.ok(step.do === 'Begin');
    const snapshots = [...(change.snapshots ?? []), snapshot(step.name, 'Started', '12:09:00')];
    const status = { ...change.status, lastSnapshot: 'nightly-1' };
    assert.equal(planSchedule(observed({ ...change, status, snapshots })).status?.lastSnapshot, step.name);
  });

  test('does not count a snapshot in a former destination', () => {
    assert.equal(reasonOf({ ...moved, cluster: 'silent' }, 'BackupHealthy'), 'BackupPending');
  });

  test("takes none for another member's corruption", () => {
    assert.equal(stepOf(after({}, { corruptMembers: ['b1'] })), 'Wait');
  });

  test('does not count a snapshot from before the store lost data', () => {
    assert.equal(reasonOf(after({}, { ...loss, cluster: 'silent' }), 'BackupHealthy'), 'ArchiveDamaged');
  });

  test('reports another history until it is given up or the cluster is restored', () => {
    assert.equal(reasonOf(after({ otherHistory }), 'BackupHealthy'), 'BackupExists');
    for (const [change, expected] of [
      [{}, otherHistory],
      [ignoring, undefined],
      [{ clusterID: 'c2' }, undefined],
    ] as const)
      assert.deepEqual(
        planSchedule(observed(after({ otherHistory }, { ...change, cluster: 'silent' }))).status?.otherHistory,
        expected,
      );
  });
});

describe('a failed scheduled snapshot', () => {
  const failed = (created: string, ended = created): ScheduledSnapshot => {
    const one = snapshot(`nightly-${at(created) / 1_000}`, 'Failed', created);
    return { ...one, status: { ...one.status, completionTime: `2026-11-30T${ended}.000Z` } };
  };
  /** The schedule has recorded its run at noon, and has no other one today. */
  const daily = (now: string, ...snapshots: ScheduledSnapshot[]): Partial<ScheduleObserved> => ({
    now: at(now),
    times: { last: at('12:00:00'), before: at('00:00:00'), next: at('23:59:00') },
    status: { lastScheduleTime: '2026-11-30T12:00:00.000Z', snapshotsSinceProof: 1 },
    snapshots,
  });
  const first = failed('12:00:00', '12:02:00');
  const retry = snapshot(`nightly-${at('12:03:00') / 1_000}`, 'Started', '12:03:00');

  test('is retried with growing delays, and no more than five failures are kept', () => {
    let state = observed(daily('12:02:00', first));
    const minutes: number[] = [];
    for (let failedAt = state.now; minutes.length < 7;) {
      const { step, status = state.status } = planSchedule(state);
      if (step.do === 'Wait') state = { ...state, status, now: state.now + (step.recheckMs ?? assert.fail()) };
      else if (step.do === 'Forget')
        state = { ...state, snapshots: state.snapshots.filter(({ name }) => name !== step.snapshots[0]?.name) };
      else {
        assert.ok(state.snapshots.length <= 5);
        minutes.push((state.now - failedAt) / 60_000);
        failedAt = state.now;
        state = { ...state, snapshots: [...state.snapshots, failed(new Date(failedAt).toISOString().slice(11, 19))] };
      }
      assert.ok(state.now < at('23:00:00'), `the retries ended after ${minutes.length}`);
    }
    assert.deepEqual(minutes, [1, 3, 9, 27, 60, 60, 60]);
  });

  test('has its retry recorded once, which does not make a restore test overdue', () => {
    const spec = { ...observed().spec, proof: { every: 1 }, concurrencyPolicy: 'Allow' } as const;
    const { step, status } = planSchedule(observed({ ...daily('12:03:01', first, retry), spec }));
    assert.deepEqual([step.do, status?.lastSnapshot, status?.snapshotsSinceProof], ['Wait', retry.name, 1]);
    assert.equal(stepOf({ ...daily('12:04:00', first), status: status ?? {} }), 'Wait', 'even if it is deleted');
  });

  test('is retried soon if the destination was corrected, or if its predecessor succeeded', () => {
    const earlier = ['09:00:00', '10:00:00', '11:00:00'].map((time) => failed(time));
    assert.equal(stepOf(daily('12:03:00', ...earlier, first)), 'Wait');
    assert.equal(stepOf(daily('12:03:00', ...earlier, snapshot('good', 'Complete', '11:30:00'), first)), 'Begin');
    assert.equal(
      stepOf(daily('12:03:00', ...[...earlier, first].map((snapshot) => ({ ...snapshot, outdated: true })))),
      'Begin',
    );
  });

  test('is not retried while suspended, or once a later snapshot runs or has succeeded', () => {
    const { spec } = observed();
    assert.equal(stepOf({ ...daily('12:30:00', first), spec: { ...spec, suspend: true } }), 'Wait');
    for (const phase of ['Started', 'Complete'] as const) {
      const later = daily('12:30:00', first, snapshot('later', phase, '12:01:00'));
      assert.equal(stepOf({ ...later, spec: { ...spec, concurrencyPolicy: 'Allow' } }), 'Wait', phase);
    }
  });
});
