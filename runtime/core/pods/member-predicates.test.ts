import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { known } from '../cluster/fact.ts';
import type { ClusterState, Slot } from '../cluster/state.ts';
import { checkOldMemberVersions } from './member-predicates.ts';

/**
 * The step that blocks a new 3.6.16 member from joining a takeover, given the versions of the old and joined members.
 */
const refusal = (old: string, ...joined: readonly string[]) => {
  const s = {
    clusterID: 'c1',
    quorum: { status: { takingOver: { oldMembers: [{ id: 'a1', name: 'old-0' }] } } },
    observed: { oldMembers: known([{ etcd: known({ memberId: 'a1', clusterId: 'c1', version: old }) }]) },
    occupied: joined.map((version) => ({ pod: { etcd: known({ version }) } })),
  } as unknown as ClusterState;
  return checkOldMemberVersions(s, { member: { spec: { version: '3.6.16' } } } as Slot)?.do;
};

describe('a takeover by members of the next minor version', () => {
  test('does not begin below the upgrade floor', () => {
    assert.equal(refusal('3.5.24'), 'AskHuman');
    assert.equal(refusal('3.5.24', '3.5.35'), 'AskHuman');
  });

  test('continues once such a member has joined', () => assert.equal(refusal('3.5.24', '3.6.16'), undefined));

  test('never continues alongside old members that it would crash', () =>
    assert.equal(refusal('3.4.30', '3.6.16'), 'AskHuman'));
});
