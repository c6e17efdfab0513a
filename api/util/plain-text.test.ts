import assert from 'node:assert/strict';
import { test } from 'node:test';
import { plainText } from './plain-text.ts';

test('untrusted text becomes one short line without control characters', () => {
  assert.equal(plainText('etcdserver: no leader', 100), 'etcdserver: no leader');
  assert.equal(plainText(' a\n\tb\u001b[2J c\u202ed\u0000', 100), 'a b [2J c d');
  assert.equal(plainText('Zürich 東京', 100), 'Zürich 東京');
  assert.equal(plainText('x'.repeat(5_000_000), 5), 'xxxx…');
  assert.ok(plainText('😀😀😀', 4).isWellFormed(), 'does not split a surrogate pair');
  assert.equal(plainText('abcdef', 6), 'abcdef');
  assert.equal(plainText('abcdefg', 6), 'abcde…');
});
