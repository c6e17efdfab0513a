import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KeySet } from './key-set.ts';

test('a KeySet tells apart so many keys that some of their hashes collide', () => {
  const set = new KeySet();
  for (const isNew of [true, false]) {
    for (let index = 0; index < 300_000; index += 1) {
      const bytes = Buffer.from(`<${index === 0 ? '' : `/registry/pods/${index}`}>`);
      assert.equal(set.add(bytes, 1, bytes.length - 1), isNew);
    }
  }
});
