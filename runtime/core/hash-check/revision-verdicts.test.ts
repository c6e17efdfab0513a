import assert from 'node:assert/strict';
import { test } from 'node:test';
import { evaluateRevisions, type Revisions } from './revision-verdicts.ts';

const revisions = (text: string): Revisions =>
  new Map(text.split(' ').map((revision, at) => ['abcde'.charAt(at), BigInt(revision)]));

for (const [name, earlier, later, expected] of [
  ['equal revisions are no difference', '9 9 9', '9 9 9', undefined],
  ['neither is a member that catches up', '9 9 5', '12 10 9', undefined],
  ['one member behind all others lacks writes', '11 11 8', '11 11 8', 'c at 8'],
  ['also while clients write', '50 51 8', '53 53 11', 'c at 11'],
  ['a member that is ahead is not outvoted', '11 8 8', '11 8 8', 'no majority at 8'],
  ['three revisions are no majority', '14 11 8', '14 11 8', 'no majority at 8'],
  ['two members are no majority', '11 8', '11 8', 'no majority at 8'],
  ['a member is not blamed on the word of one other', '11 8 8', '14 11 9', undefined],
] as const)
  test(name, () => {
    const verdict = evaluateRevisions(revisions(earlier), revisions(later));
    assert.equal(
      verdict && `${verdict.noMajority ? 'no majority' : verdict.differing} at ${verdict.revision}`,
      expected,
    );
  });
