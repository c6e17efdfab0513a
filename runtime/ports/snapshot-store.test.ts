import assert from 'node:assert/strict';
import { test } from 'node:test';
import { StoreError } from './snapshot-store.ts';

test("a StoreError has no control characters from the store's response or from the name of an object", () => {
  const { message } = new StoreError('AccessDenied', 'read a\u202eb', 'no\u001b[2J\u0007\n\u009bway.');
  assert.match(message, /^AccessDenied: read a b: no \[2J way\. Check/);
});
