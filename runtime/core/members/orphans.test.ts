import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { parseObserved } from '../../../test/simulated/scenarios/notation.ts';
import { known, unknown } from '../cluster/fact.ts';
import type { ObservedUnknownMember } from '../cluster/observed.ts';
import { type ClusterState, classify } from '../cluster/state.ts';
import { findViolation } from '../invariants.ts';
import { plan } from '../plan.ts';

const VOTERS = [0, 1, 2].map((n) => {
  const [token, id] = [`${'abc'[n]}`.repeat(5), `${'abc'[n]}1`];
  return `slot ${n} inc=${token} id=${id} phase=Voter begun=${token} | pod ${token} running ready voter proven | answers c1/${id}@9 leader=a1 | volume ${token} id=${id}`;
});

const input = (lookup: Partial<ObservedUnknownMember> | undefined, flags = ''): ClusterState => {
  const list = `list 0-aaaaa=a1 1-bbbbb=b1 2-ccccc=c1 5-qwert=f1${flags}`;
  const observed = parseObserved(
    ['formed c1', 'want 3', list, 'operation RemoveOrphan demo-5-qwert id=f1', ...VOTERS].join('\n'),
  );
  return classify(
    lookup === undefined
      ? observed
      : { ...observed, unknownMembers: [{ id: 'f1', traces: known([]), answers: false, ...lookup }] },
  );
};

const removal = { do: 'RemoveMember', target: 'demo-5-qwert', memberID: 'f1' } as const;

describe('an invariant blocks the removal of an orphan', () => {
  for (const [what, lookup, why] of [
    ['if its objects were not looked up', undefined, /not known/],
    ['if its objects could not be looked up', { traces: unknown('a timeout') }, /not known/],
    ['if one of its objects still exists', { traces: known(['Pod demo-5-qwert']) }, /Pod demo-5-qwert exists/],
    ['if it responds', { answers: true }, /still responds/],
  ] as [string, Partial<ObservedUnknownMember> | undefined, RegExp][]) {
    test(what, () => {
      assert.match(findViolation(input(lookup, '/learner'), removal) ?? 'no violation', why);
      assert.notEqual(plan(input(lookup, '/learner').observed).step.do, 'RemoveMember');
    });
  }

  test('if it is the member of a slot', () => {
    const step = { ...removal, memberID: 'a1' };
    assert.match(findViolation(input({}, '/learner'), step) ?? 'no violation', /demo-0|remaining voters/);
  });
});

test('an orphaned learner without any objects may be removed', () => {
  const s = input({}, '/learner');
  assert.equal(findViolation(s, removal), undefined);
  assert.deepEqual(plan(s.observed).step, removal);
});
