import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import { parseObserved } from '../../../test/scenarios/notation.ts';
import type { Step } from '../cluster/steps.ts';
import { plan } from '../plan.ts';
import { withPastChange } from './past-changes.ts';

const since = '2030-01-01T00:00:00.000Z';
const operation = { id: 'x', kind: 'AddMember', target: 'demo-3', step: 'begun', since, why: '4 are wanted' };
const joined = { do: 'EndOperation', outcome: 'joined' } as unknown as Step;

/** The past changes after a write that leaves `after`. */
const after = (before: EtcdQuorumStatus, after: EtcdQuorumStatus, step = joined): EtcdQuorumStatus['pastChanges'] => {
  const observed = parseObserved('formed c1');
  assert.ok(observed.quorum !== undefined);
  const decision = plan({
    ...observed,
    quorum: { ...observed.quorum, status: { ...observed.quorum.status, ...before } },
  });
  return withPastChange({ ...decision, step }, after, 'abc').pastChanges;
};

describe('the past changes', () => {
  it('get an operation in the write that ends it, also if the next one begins in that write', () => {
    const { step: _, ...rest } = operation;
    const at = new Date(parseObserved('formed c1').now).toISOString();
    const ended = { ...rest, at, outcome: 'joined', traceID: 'abc' };
    assert.deepEqual(after({ operation }, {}), [ended]);
    assert.deepEqual(after({ operation }, { operation: { ...operation, id: 'y' } }), [ended]);
    assert.equal(after({ operation }, { operation }), undefined);
    assert.equal(after({}, { operation }), undefined);
  });

  it('are the last twenty, each with a short reason', () => {
    const pastChanges = Array.from({ length: 20 }, (_, i) => ({
      ...operation,
      id: `${i}`,
      outcome: 'joined',
      at: since,
    }));
    const found = after({ operation: { ...operation, why: 'x'.repeat(9_000) }, pastChanges }, {}) ?? [];
    assert.deepEqual([found.length, found[0]?.id, found.at(-1)?.id], [20, '1', 'x']);
    assert.equal(found.at(-1)?.why?.length, 300);
  });

  it('say why a recovery was given up', () => {
    const { why: _, ...recovery } = { ...operation, kind: 'RecoverQuorum' };
    const step = { do: 'AbandonRecovery', why: 'the consent was withdrawn' } as unknown as Step;
    const [found] = after({ operation: recovery }, {}, step) ?? [];
    assert.deepEqual([found?.outcome, found?.why], ['abandoned', 'the consent was withdrawn']);
  });
});
