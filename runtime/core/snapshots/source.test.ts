import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { EtcdMemberStatus } from '../../ports/etcd.ts';
import { known, unknown } from '../cluster/fact.ts';
import { type Candidate, rankSources } from './source.ts';

const status = (memberId: string, change: Partial<EtcdMemberStatus> = {}): EtcdMemberStatus => ({
  clusterId: 'c',
  memberId,
  leaderId: '1',
  version: '3.6.16',
  storageVersion: '3.6.0',
  dbSize: 100n,
  dbSizeInUse: 100n,
  dbSizeQuota: undefined,
  raftIndex: 10n,
  raftAppliedIndex: 10n,
  raftTerm: 2n,
  isLearner: false,
  revision: 5n,
  errors: [],
  ...change,
});
const chosen = (candidates: readonly Candidate[]): string => {
  const choice = rankSources(candidates, 'c');
  return 'none' in choice ? `none: ${choice.none}` : choice[0].member;
};

describe('the member that a snapshot is taken from', () => {
  test('is the follower with the highest applied index, and the leader only if no follower can be used', () => {
    const leader = { member: 'a', status: known(status('1', { raftAppliedIndex: 12n })) };
    const follower = { member: 'b', status: known(status('2')) };
    const further = { member: 'c', status: known(status('3', { raftAppliedIndex: 11n })) };
    assert.equal(chosen([leader, follower, further]), 'c');
    assert.equal(chosen([leader, follower]), 'b');
    assert.equal(chosen([leader, { member: 'b', status: unknown('gone') }]), 'a');
  });

  test('is never a learner, leaderless, corrupt or from another cluster, and each rejection is explained', () => {
    const unfit: Candidate[] = [
      { member: 'a', status: known(status('1', { isLearner: true })) },
      { member: 'b', status: known(status('2', { leaderId: undefined })) },
      { member: 'c', status: known(status('3', { errors: ['memberID:3 alarm:CORRUPT'] })) },
      { member: 'd', status: known(status('4', { clusterId: 'x' })) },
      { member: 'e', status: unknown('Unreachable: no route') },
    ];
    const message = chosen(unfit);
    for (const fragment of ['a: it is a learner', 'b: it has no leader', 'CORRUPT', 'not c', 'no route']) {
      assert.ok(message.includes(fragment), `${fragment} in: ${message}`);
    }
    assert.equal(chosen([]), 'none: no members found');
  });

  test('may have a NOSPACE alarm, because reading needs no space', () => {
    assert.equal(chosen([{ member: 'a', status: known(status('2', { errors: ['memberID:2 alarm:NOSPACE'] })) }]), 'a');
  });
});
