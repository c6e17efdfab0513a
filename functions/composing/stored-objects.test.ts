import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ANNOTATIONS } from '../../api/names.ts';
import { areMembersUpToDate } from './members-up-to-date.ts';

test('an EtcdMember that was stored without the hash of its spec is up to date', () => {
  const state = (annotations: object) => ({ resources: { 'member-0': { resource: { metadata: { annotations } } } } });
  const desired = state({ [ANNOTATIONS.specHash]: 'new' });
  assert.equal(areMembersUpToDate({ desired, observed: state({}) }), true);
  assert.equal(areMembersUpToDate({ desired, observed: state({ [ANNOTATIONS.specHash]: 'old' }) }), false);
});
