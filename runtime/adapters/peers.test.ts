import assert from 'node:assert/strict';
import { test } from 'node:test';
import { expandSearchDomains } from './peers.ts';

const POD_RESOLV_CONF = 'search system.svc.example svc.example example\nnameserver 10.96.0.10\n';

test("a short name is resolved in the members' namespace, not the controller's", () => {
  assert.deepEqual(expandSearchDomains(POD_RESOLV_CONF, 'db', 'team-a'), [
    'db.team-a.svc.example',
    'db.svc.example',
    'db.example',
    'db',
  ]);
  assert.deepEqual(expandSearchDomains(POD_RESOLV_CONF, 'db.', 'team-a'), ['db.']);
});

test("outside a Pod, the members' search domains are unknown", () => {
  assert.equal(expandSearchDomains('search office.example example\n', 'db', 'team-a'), undefined);
});
