import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseObserved } from '../../../test/simulated/scenarios/notation.ts';
import type { Step } from '../cluster/steps.ts';
import { type Decision, plan } from '../plan.ts';
import { changeStartedBy, recordedChange, recordedOutcome } from './changes.ts';

const since = '2030-01-01T00:00:00.000Z';
const decisionWith = (step: Step): Decision => ({ ...plan(parseObserved('formed c1')), step });

describe('a recorded change', () => {
  it('is the current operation and has its ID', () => {
    const operation = { id: 'x', kind: 'AddMember', target: 'demo-3', step: 'begun', since, incarnation: 'aaaaa' };
    assert.deepEqual(recordedChange({ operation }), {
      id: 'x',
      kind: 'AddMember',
      since: Date.parse(since),
      targets: [{ member: 'demo-3', incarnation: 'aaaaa' }],
    });
  });

  it('is the bootstrap until every member has served, even after the cluster ID is known', () => {
    const bootstrap = { attempt: 2, token: 'claim-2', startedAt: since, members: [] };
    for (const [status, kind] of [
      [{ bootstrap }, 'Bootstrap'],
      [{ bootstrap, clusterID: 'c1', phase: 'Bootstrapping' as const }, 'Bootstrap'],
      [{ bootstrap, clusterID: 'c1', phase: 'Running' as const }, undefined],
      [{ bootstrap, clusterID: 'c1', phase: 'Degraded' as const }, undefined],
      [undefined, undefined],
    ] as const) {
      assert.equal(recordedChange(status)?.kind, kind);
    }
  });

  it('covers all phases and restarts of a CA rotation', () => {
    const status = { caChange: { phase: 'Delivering' as const, certificates: ['peer' as const], since } };
    const change = recordedChange(status);
    assert.equal(change?.kind, 'CaChange');
    assert.equal(change.id, recordedChange({ caChange: { ...status.caChange, phase: 'DroppingOld' } })?.id);
    assert.equal(recordedOutcome(change, decisionWith({ do: 'Settled' }), {}), 'exchanged');
    assert.equal(recordedOutcome(change, decisionWith({ do: 'Settled' }), status), 'abandoned');
  });

  it('takes its outcome from the last step, and is otherwise abandoned', () => {
    const recovery = { id: 'x', kind: 'RecoverQuorum', since: 0, targets: [] };
    const complete = { do: 'CompleteRecovery' } as unknown as Step;
    assert.equal(recordedOutcome(recovery, decisionWith(complete), {}), 'recovered');
    assert.equal(recordedOutcome(recovery, decisionWith({ do: 'Settled' }), {}), 'abandoned');
    const bootstrap = { id: 'x', kind: 'Bootstrap', since: 0, targets: [] };
    assert.equal(recordedOutcome(bootstrap, decisionWith({ do: 'Settled' }), { clusterID: 'c1' }), 'formed');
    assert.equal(recordedOutcome(bootstrap, decisionWith({ do: 'Settled' }), {}), 'abandoned');
  });
});

describe('an unrecorded change', () => {
  const planForSlot = (slot: string): Decision => plan(parseObserved(`formed c1\nlist 0-aaaaa=a1\nwant 1\n${slot}`));

  it('does not exist if no Pod stops or starts', () => {
    const settled = planForSlot(
      'slot 0 inc=aaaaa id=a1 phase=Voter begun=aaaaa | pod aaaaa running ready voter proven | volume aaaaa id=a1 | answers c1/a1@9 leader=a1',
    );
    assert.equal(changeStartedBy({ ...settled, step: { do: 'Settled' } }), undefined);
  });

  it('is a restart if a Pod is recreated on its volume, with the same ID in every process', () => {
    const slot = 'slot 0 inc=aaaaa id=a1 phase=Voter begun=aaaaa | volume aaaaa id=a1';
    const [first, second] = [planForSlot(slot), planForSlot(slot)].map(changeStartedBy);
    assert.equal(first?.kind, 'Restart');
    assert.deepEqual(first?.targets, [{ member: 'demo-0', incarnation: 'aaaaa' }]);
    assert.equal(first?.id, second?.id);
  });
});
