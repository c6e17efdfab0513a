import assert from 'node:assert/strict';
import { test } from 'node:test';
import { namesTried } from './peers.ts';

const OF_A_POD = 'search system.svc.example svc.example example\nnameserver 10.96.0.10\n';

test("a short name is resolved in the members' namespace, not the controller's", () => {
  assert.deepEqual(namesTried(OF_A_POD, 'db', 'team-a'), [
    'db.team-a.svc.example',
    'db.svc.example',
    'db.example',
    'db',
  ]);
  assert.deepEqual(namesTried(OF_A_POD, 'db.', 'team-a'), ['db.']);
});

test("outside a Pod, the members' search domains are unknown", () => {
  assert.equal(namesTried('search office.example example\n', 'db', 'team-a'), undefined);
});
