import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { EtcdMember } from '../../../api/generated/etcdmember.gen.ts';
import type { EtcdQuorum } from '../../../api/generated/etcdquorum.gen.ts';
import { ANNOTATIONS, LABELS } from '../../../api/names.ts';
import { known, type ObservedCluster } from '../../cluster/observed.ts';
import { retryOf } from './retry.ts';

const condition = (type: string, status: string, reason: string, message = '') => ({ type, status, reason, message });

const memberWith = (reason: string, annotations: Record<string, string> = {}): EtcdMember =>
  ({
    metadata: { name: 'demo-1', annotations },
    status: { phase: 'Failed', conditions: [condition('Ready', 'False', reason, 'as found')] },
  }) as unknown as EtcdMember;

const retried = (
  member: EtcdMember,
  isAsked = false,
  stalled = condition('Stalled', 'False', 'Settled'),
  pods: readonly object[] = [],
) => {
  const quorum = { spec: {}, status: { conditions: [condition('Available', 'True', 'Serving'), stalled] } };
  const observed = {
    ...{ name: 'demo', namespace: 'a', now: 0, etcdCluster: known(undefined), pods: known(pods), snapshots: known([]) },
    restores: known([]),
    ...{ quorum: known(quorum as unknown as EtcdQuorum), members: known([member]) },
  } as ObservedCluster;
  return retryOf(observed, member, isAsked);
};

describe('one more try for a member', () => {
  it('is for those that the operator has given up, and says what has to be put right first', () => {
    const { stage, says } = retried(memberWith('ForeignData'));
    assert.equal(stage, 'Ready');
    assert.match(says, /Put the right volume back first\. ForeignData: as found/);
    const exhausted = condition('Stalled', 'True', 'RepairExhausted', 'demo-1 was repaired 3 times');
    assert.match(retried(memberWith('DataDamaged'), false, exhausted).says, /repairs it once more/);
  });

  it('is refused while the operator still tries by itself', () => {
    const { stage, says } = retried(memberWith('NodeLost'));
    assert.deepEqual(
      [stage, says],
      ['Refused', 'The operator has not given demo-1 up, and goes on by itself. NodeLost: as found'],
    );
  });

  it('is under way until the operator has removed the mark and the member serves', () => {
    assert.equal(retried(memberWith('ForeignData', { [ANNOTATIONS.retry]: '' })).stage, 'Running');
    const pod = { metadata: { labels: { [LABELS.member]: 'demo-1' } } };
    assert.equal(retried(memberWith('ForeignData'), true, undefined, [pod]).stage, 'Running');
  });

  it('has failed when the operator has stopped the Pod again', () => {
    assert.equal(retried(memberWith('ForeignData'), true).stage, 'Failed');
  });
});
