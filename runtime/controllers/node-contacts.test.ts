import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createNodeContacts } from './node-contacts.ts';

test('the cluster that reached a node last keeps asking, and another takes over if it stops', () => {
  const contacts = createNodeContacts();
  assert.equal(contacts.isCoveredByOther('n1', 'b', 0), false);
  contacts.responded('n1', 'a', 100);
  assert.equal(contacts.isCoveredByOther('n1', 'a', 100), false);
  assert.equal(contacts.isCoveredByOther('n1', 'b', 100), true);
  assert.equal(contacts.isCoveredByOther('n1', 'b', 101), false);
});

test('a failure is announced once, after which every cluster asks for itself', () => {
  const contacts = createNodeContacts();
  const announced: string[] = [];
  contacts.onFailure((node) => announced.push(node));
  contacts.responded('n1', 'a', 100);
  contacts.failed('n1');
  contacts.failed('n1');
  assert.deepEqual([announced, contacts.isCoveredByOther('n1', 'b', 0)], [['n1'], false]);
});
