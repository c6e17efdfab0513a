import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { parseObserved } from '../../../test/scenarios/notation.ts';
import { known, unknown } from '../cluster/fact.ts';
import type { ObservedUnknownMember } from '../cluster/observed.ts';
import { type ClusterState, classify } from '../cluster/state.ts';
import { brokenInvariant } from '../invariants.ts';
import { plan } from '../plan.ts';

const VOTERS = [0, 1, 2].map((n) => {
  const [token, id] = [`${'abc'[n]}`.repeat(5), `${'abc'[n]}1`];
  return `slot ${n} inc=${token} id=${id} phase=Voter begun=${token} | pod ${token} running ready voter proven | answers c1/${id}@9 leader=a1 | volume ${token} id=${id}`;
});

const input = (look: Partial<ObservedUnknownMember> | undefined, flags = ''): ClusterState => {
  const list = `list 0-aaaaa=a1 1-bbbbb=b1 2-ccccc=c1 5-qwert=f1${flags}`;
  const observed = parseObserved(
    ['formed c1', 'want 3', list, 'operation RemoveOrphan demo-5-qwert id=f1', ...VOTERS].join('\n'),
  );
  return classify(
    look === undefined
      ? observed
      : { ...observed, unknownMembers: [{ id: 'f1', traces: known([]), answers: false, ...look }] },
  );
};

const removal = { do: 'RemoveMember', target: 'demo-5-qwert', memberID: 'f1' } as const;

describe('the veto does not let an orphan be removed', () => {
  for (const [what, look, why] of [
    ['if the runtime has not looked for its objects', undefined, /not known/],
    ['if the runtime could not look for its objects', { traces: unknown('a timeout') }, /not known/],
    ['where something is left', { traces: known(['Pod demo-5-qwert']) }, /Pod demo-5-qwert exists/],
    ['where it answers', { answers: true }, /answers/],
  ] as [string, Partial<ObservedUnknownMember> | undefined, RegExp][]) {
    test(what, () => {
      assert.match(brokenInvariant(input(look, '/learner'), removal) ?? 'nothing is broken', why);
      assert.notEqual(plan(input(look, '/learner').observed).step.do, 'RemoveMember');
    });
  }

  test('if it is the member of a slot', () => {
    const step = { ...removal, memberID: 'a1' };
    assert.match(brokenInvariant(input({}, '/learner'), step) ?? 'nothing is broken', /demo-0|remaining voters/);
  });
});

test('the veto lets an orphan be removed that is a learner without any objects', () => {
  const s = input({}, '/learner');
  assert.equal(brokenInvariant(s, removal), undefined);
  assert.deepEqual(plan(s.observed).step, removal);
});
