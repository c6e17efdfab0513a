import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import { parseObserved } from '../../../test/simulated/scenarios/notation.ts';
import type { Step } from '../cluster/steps.ts';
import { plan } from '../plan.ts';
import { withPastChange } from './past-changes.ts';

const since = '2030-01-01T00:00:00.000Z';
const operation = { id: 'x', kind: 'AddMember', target: 'demo-3', step: 'begun', since, why: '4 are wanted' };
const joined = { do: 'EndOperation', outcome: 'joined' } as unknown as Step;

/** The value of `pastChanges` after a write that changes the status from `before` to `after`. */
const after = (before: EtcdQuorumStatus, after: EtcdQuorumStatus, step = joined): EtcdQuorumStatus['pastChanges'] => {
  const observed = parseObserved('formed c1');
  assert.ok(observed.quorum !== undefined);
  const decision = plan({
    ...observed,
    quorum: { ...observed.quorum, status: { ...observed.quorum.status, ...before } },
  });
  return withPastChange({ ...decision, step }, after, 'abc').pastChanges;
};

describe('pastChanges', () => {
  it('gains an operation in the write that ends it, even if that write starts the next one', () => {
    const { step: _, ...rest } = operation;
    const at = new Date(parseObserved('formed c1').now).toISOString();
    const ended = { ...rest, at, outcome: 'joined', traceID: 'abc' };
    assert.deepEqual(after({ operation }, {}), [ended]);
    assert.deepEqual(after({ operation }, { operation: { ...operation, id: 'y' } }), [ended]);
    assert.equal(after({ operation }, { operation }), undefined);
    assert.equal(after({}, { operation }), undefined);
  });

  it('keeps the last twenty operations and truncates their reasons', () => {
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

  it('records why a recovery was abandoned', () => {
    const { why: _, ...recovery } = { ...operation, kind: 'RecoverQuorum' };
    const step = { do: 'AbandonRecovery', why: 'the confirmation was withdrawn' } as unknown as Step;
    const [found] = after({ operation: recovery }, {}, step) ?? [];
    assert.deepEqual([found?.outcome, found?.why], ['abandoned', 'the confirmation was withdrawn']);
  });
});
