import assert from 'node:assert/strict';
import { test } from 'node:test';
import { namesTried } from './peers.ts';

const OF_A_POD = 'search system.svc.example svc.example example\nnameserver 10.96.0.10\n';

test("a short name is tried in the namespace of the members, and not in the runtime's", () => {
  assert.deepEqual(namesTried(OF_A_POD, 'db', 'team-a'), [
    'db.team-a.svc.example',
    'db.svc.example',
    'db.example',
    'db',
  ]);
  assert.deepEqual(namesTried(OF_A_POD, 'db.', 'team-a'), ['db.']);
});

test('outside of a Pod, the names that members try are unknown', () => {
  assert.equal(namesTried('search office.example example\n', 'db', 'team-a'), undefined);
});
