import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { EtcdSnapshotStatus } from '../../../api/generated/etcdsnapshot.gen.ts';
import { known, unknown } from '../cluster/fact.ts';
import { type ObservedProofJob, type ProofObserved, type ProofReport, planProof } from './proof-plan.ts';

const now = Date.parse('2026-11-30T12:10:00Z');
const began = Date.parse('2026-11-30T12:09:00Z');
const stored: EtcdSnapshotStatus = {
  phase: 'Complete',
  conditions: [
    {
      type: 'Ready',
      status: 'True',
      reason: 'SnapshotStored',
      message: 'stored',
      lastTransitionTime: '2026-11-30T12:00:00Z',
    },
  ],
};
const job = (change: Partial<ObservedProofJob> = {}): ObservedProofJob => ({
  uid: 'j1',
  deleting: false,
  createdAt: began,
  request: 'now',
  state: 'running',
  message: undefined,
  report: unknown('its Pod is gone'),
  waiting: undefined,
  crashOutput: undefined,
  ...change,
});
const observation = (change: Partial<ProofObserved> = {}): ProofObserved => ({
  now,
  generation: 1,
  deleting: false,
  status: stored,
  request: 'now',
  job: undefined,
  retention: 'rests',
  busyWith: undefined,
  agentImage: 'agent:1',
  ...change,
});
const passed: ProofReport = {
  done: true,
  etcdVersion: '3.6.16',
  revision: '42',
  keys: '7',
  hash: 9,
  compared: ['sha256', 'revision', 'keys', 'hashKv'],
};
const ended = (report: ProofReport): ObservedProofJob =>
  job({ state: report.done ? 'complete' : 'failed', report: known(report) });
const failing = (reason: string): ObservedProofJob => ended({ done: false, reason, message: 'words' });
const proven = (status: EtcdSnapshotStatus | undefined) => status?.conditions?.find(({ type }) => type === 'Proven');

describe('the restore test of an EtcdSnapshot', () => {
  test('starts only if the annotation requests it', () => {
    assert.deepEqual(planProof(observation()).step, { do: 'CreateJob', request: 'now' });
    for (const change of [
      { request: undefined },
      { deleting: true },
      { status: { ...stored, phase: 'Started' as const } },
      { status: { ...stored, phase: 'Failed' as const } },
    ]) {
      assert.deepEqual(planProof(observation(change)), { step: { do: 'Nothing' }, status: undefined });
    }
  });

  test('is recorded before its Job is deleted, and is not repeated for the same request', () => {
    const { step, status } = planProof(observation({ job: ended(passed) }));
    assert.equal(step.do, 'Wait');
    assert.deepEqual(status?.proof, {
      request: 'now',
      result: 'Passed',
      reason: 'ProofPassed',
      message: 'restored with etcd 3.6.16 and matches its manifest: sha256, revision, keys, hashKv',
      startTime: '2026-11-30T12:09:00.000Z',
      time: '2026-11-30T12:10:00.000Z',
      etcdVersion: '3.6.16',
      revision: '42',
      keys: '7',
      hash: 9,
      compared: ['sha256', 'revision', 'keys', 'hashKv'],
    });
    assert.equal(proven(status)?.status, 'True');
    assert.ok(
      status?.conditions?.some(({ type }) => type === 'Ready'),
      'the Ready condition is kept',
    );
    const after = observation({ status: status ?? {} });
    assert.deepEqual(planProof({ ...after, job: ended(passed) }).step, { do: 'DeleteJob', uid: 'j1' });
    assert.deepEqual(planProof(after), { step: { do: 'Nothing' }, status: undefined });
    assert.deepEqual(planProof({ ...after, request: 'again' }).step, { do: 'CreateJob', request: 'again' });
  });

  test('fails if the snapshot is bad, and is blocked if it could not be tested', () => {
    const cases: [string, string, string, string][] = [
      ['NotFound', 'Failed', 'SnapshotMissing', 'False'],
      ['SnapshotDamaged', 'Failed', 'SnapshotDamaged', 'False'],
      ['SnapshotNotEncrypted', 'Failed', 'SnapshotDamaged', 'False'],
      ['Different', 'Failed', 'SnapshotDiffers', 'False'],
      ['Unrestorable', 'Failed', 'SnapshotUnrestorable', 'False'],
      ['AccessDenied', 'Blocked', 'StoreAccessDenied', 'Unknown'],
      ['Unavailable', 'Blocked', 'StoreUnreachable', 'Unknown'],
      ['NoRoom', 'Blocked', 'ProofBlocked', 'Unknown'],
      ['TypeError', 'Blocked', 'ProofBlocked', 'Unknown'],
    ];
    for (const [agentReason, result, reason, status] of cases) {
      const decision = planProof(observation({ job: failing(agentReason) }));
      assert.deepEqual(
        [decision.status?.proof?.result, decision.status?.proof?.reason, proven(decision.status)?.status],
        [result, reason, status],
        agentReason,
      );
    }
    const lost = planProof(observation({ job: job({ state: 'failed', message: 'DeadlineExceeded' }) }));
    assert.deepEqual([lost.status?.proof?.result, lost.status?.proof?.reason], ['Blocked', 'ProofBlocked']);
    assert.match(lost.status?.proof?.message ?? '', /DeadlineExceeded/);
  });

  test('ignores data that retention has deleted, and waits while retention may be deleting it', () => {
    const observed = { job: failing('NotFound') };
    assert.deepEqual(planProof(observation({ ...observed, retention: 'removed it' })), {
      step: { do: 'Nothing' },
      status: undefined,
    });
    const maybe = planProof(observation({ ...observed, retention: 'may run' }));
    assert.deepEqual([maybe.step.do, maybe.status], ['Wait', undefined]);
    const damaged = planProof(observation({ job: failing('SnapshotDamaged'), retention: 'may run' }));
    assert.equal(damaged.status?.proof?.result, 'Failed', 'retention cannot explain a damaged snapshot');
  });

  test('fails as soon as etcd crash-loops on the data', () => {
    const { status } = planProof(
      observation({ job: job({ crashOutput: 'exit code 2: panic: page 7 already freed' }) }),
    );
    assert.deepEqual([status?.proof?.result, status?.proof?.reason], ['Failed', 'SnapshotUnrestorable']);
    assert.match(status?.proof?.message ?? '', /page 7 already freed/);
  });

  test('is repeated if its result is lost, and is deleted if the annotation has changed', () => {
    assert.equal(planProof(observation({ job: job({ state: 'complete' }) })).step.do, 'DeleteJob');
    assert.equal(planProof(observation({ job: job({ request: 'before' }) })).step.do, 'DeleteJob');
    assert.equal(planProof(observation({ job: job({ deleting: true }) })).step.do, 'Wait');
  });

  test("waits for the cluster's other restore tests, and for the agent image to be known", () => {
    for (const [change, reason] of [
      [{ busyWith: 'nightly-1' }, 'ProofWaiting'],
      [{ agentImage: undefined }, 'AgentImageUnknown'],
    ] as const) {
      const { step, status } = planProof(observation(change));
      assert.equal(step.do, 'Wait');
      assert.deepEqual([proven(status)?.status, proven(status)?.reason], ['Unknown', reason]);
    }
  });

  test('reports after a delay why its Pod does not start, and writes the status only on changes', () => {
    const waiting = { waiting: 'ImagePullBackOff: no such image' };
    const late = planProof(observation({ job: job(waiting) })).status;
    assert.deepEqual([proven(late)?.reason, proven(late)?.message], ['ProofWaiting', waiting.waiting]);
    const early = planProof(observation({ job: job({ ...waiting, createdAt: now - 5_000 }) })).status;
    assert.equal(proven(early)?.reason, 'ProofRunning');
    assert.equal(planProof(observation({ job: job(), status: early ?? {}, now: now + 3_000 })).status, undefined);
    const retried = job({ report: known({ done: false, reason: 'Unreachable', message: 'no route' }) });
    assert.match(
      proven(planProof(observation({ job: retried })).status)?.message ?? '',
      /the previous attempt failed: no route/,
    );
  });

  test('reverts to the condition of the last test, if any, when the annotation is removed', () => {
    const running = planProof(observation({ job: job() })).status ?? {};
    assert.equal(planProof(observation({ status: running, request: undefined, job: job() })).step.do, 'DeleteJob');
    const cancelled = planProof(observation({ status: running, request: undefined })).status;
    assert.deepEqual(
      cancelled?.conditions?.map(({ type }) => type),
      ['Ready'],
    );
    const before = planProof(observation({ job: failing('Different') })).status ?? {};
    const again =
      planProof(observation({ status: before, request: 'again', job: job({ request: 'again' }) })).status ?? {};
    assert.equal(proven(again)?.reason, 'ProofRunning');
    assert.equal(proven(planProof(observation({ status: again, request: 'now' })).status)?.reason, 'SnapshotDiffers');
  });
});
