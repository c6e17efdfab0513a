import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { EtcdDefragStatus } from '../../../api/generated/etcddefrag.gen.ts';
import { type PolicyObserved, type PolicyRun, planPolicy } from './policy.ts';

const HOUR = 3_600_000;
const NOW = Date.UTC(2030, 0, 1, 3);
const text = (instant: number): string => new Date(instant).toISOString();
const nameAt = (instant: number): string => `weekly-${instant / 1_000}`;

/** An hourly schedule that is due now. The policy has existed for a day and has handled the previous run. */
const observed = (of: Partial<PolicyObserved> = {}, spec: Partial<PolicyObserved['spec']> = {}): PolicyObserved => ({
  now: NOW,
  name: 'weekly',
  generation: 1,
  createdAt: NOW - 24 * HOUR,
  spec: { clusterRef: { name: 'demo' }, schedule: '0 * * * *', ...spec },
  status: { lastScheduleTime: text(NOW - HOUR) },
  times: { last: NOW, before: NOW - HOUR, next: NOW + HOUR },
  runs: [],
  ...of,
});

const run = (createdAt: number, phase: EtcdDefragStatus['phase']): PolicyRun => ({
  name: nameAt(createdAt),
  uid: nameAt(createdAt),
  createdAt,
  status: { phase, ...(phase === 'Complete' ? { completedAt: text(createdAt + 1_000) } : {}) } as EtcdDefragStatus,
});

const begins = (of: PolicyObserved): boolean => planPolicy(of).step.do === 'Begin';

describe('an EtcdDefragPolicy', () => {
  it('creates one EtcdDefrag per scheduled time and names it after that time', () => {
    assert.deepEqual(planPolicy(observed()).step, { do: 'Begin', name: nameAt(NOW) });
    const { step, status } = planPolicy(observed({ runs: [run(NOW, undefined)] }));
    assert.deepEqual(step, { do: 'Wait', recheckMs: HOUR });
    assert.equal(status?.lastScheduleTime, text(NOW));
    assert.deepEqual(status.active, [{ name: nameAt(NOW) }]);
    assert.equal(begins(observed({ status: { lastScheduleTime: text(NOW) } })), false);
  });

  it('does not catch up on runs from before it existed or while it was suspended', () => {
    assert.equal(begins(observed({ status: {}, createdAt: NOW + 1 })), false);
    const { step, status } = planPolicy(observed({}, { suspend: true }));
    assert.equal(step.do, 'Wait');
    assert.equal(status?.lastScheduleTime, text(NOW));
    assert.equal(status.conditions?.[0]?.reason, 'ScheduleSuspended');
  });

  it('starts late only within the starting deadline', () => {
    const late = (seconds: number, startingDeadlineSeconds?: number): boolean =>
      begins(
        observed(
          { now: NOW + seconds * 1_000 },
          startingDeadlineSeconds === undefined ? {} : { startingDeadlineSeconds },
        ),
      );
    assert.deepEqual(
      [late(3_000), late(60, 60), late(61, 60), late(5, 0), late(11, 0)],
      [true, true, false, true, false],
    );
  });

  it('waits for the previous run to finish, unless concurrencyPolicy is Allow', () => {
    const runs = [run(NOW - HOUR, 'Running')];
    const { step, status } = planPolicy(observed({ runs }));
    assert.equal(step.do, 'Wait');
    assert.equal(status?.lastScheduleTime, text(NOW - HOUR), 'the run stays due');
    assert.equal(begins(observed({ runs }, { concurrencyPolicy: 'Allow' })), true);
  });

  it('deletes the oldest runs beyond historyLimit after recording their success', () => {
    const runs = [run(NOW - 3 * HOUR, 'Complete'), run(NOW - 2 * HOUR, 'Failed'), run(NOW - HOUR, 'Running')];
    const first = planPolicy(observed({ runs }, { historyLimit: 1 }));
    assert.equal(first.status?.lastSuccessfulTime, text(NOW - 3 * HOUR + 1_000));
    const { step } = planPolicy(observed({ runs, status: first.status }, { historyLimit: 1 }));
    assert.deepEqual(step.do === 'Forget' ? step.runs.map(({ name }) => name) : step, [nameAt(NOW - 3 * HOUR)]);
  });

  it('reports an invalid schedule', () => {
    const { step, status } = planPolicy(observed({ times: { invalid: 'write five fields' } }));
    assert.deepEqual(step, { do: 'Wait', recheckMs: undefined });
    assert.deepEqual(
      status?.conditions?.map(({ type, reason, message }) => `${type} ${reason} ${message}`),
      ['Active ScheduleInvalid write five fields', 'Ready ScheduleInvalid write five fields'],
    );
  });
});
