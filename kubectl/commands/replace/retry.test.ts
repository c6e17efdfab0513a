import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { EtcdMember } from '../../../api/generated/etcdmember.gen.ts';
import type { EtcdQuorum } from '../../../api/generated/etcdquorum.gen.ts';
import { ANNOTATIONS, LABELS } from '../../../api/names.ts';
import { known, type ObservedCluster } from '../../cluster/observed.ts';
import { buildRetry } from './retry.ts';

const condition = (type: string, status: string, reason: string, message = '') => ({ type, status, reason, message });

const memberWith = (reason: string, annotations: Record<string, string> = {}): EtcdMember =>
  ({
    metadata: { name: 'demo-1', annotations },
    status: { phase: 'Failed', conditions: [condition('Ready', 'False', reason, 'as found')] },
  }) as unknown as EtcdMember;

const retried = (
  member: EtcdMember,
  isRequested = false,
  stalled = condition('Stalled', 'False', 'Settled'),
  pods: readonly object[] = [],
) => {
  const conditionDetails = stalled.reason === 'RepairExhausted' ? [{ type: 'Stalled', members: ['demo-1'] }] : [];
  const quorum = {
    spec: {},
    status: { conditions: [condition('Available', 'True', 'Serving'), stalled], conditionDetails },
  };
  const observed = {
    ...{ name: 'demo', namespace: 'a', now: 0, etcdCluster: known(undefined), pods: known(pods), snapshots: known([]) },
    restores: known([]),
    ...{ quorum: known(quorum as unknown as EtcdQuorum), members: known([member]) },
  } as ObservedCluster;
  return buildRetry(observed, member, isRequested);
};

describe('retrying a member', () => {
  it('is allowed once the operator has given up on it, and shows what to fix first', () => {
    const { stage, says } = retried(memberWith('ForeignData'));
    assert.equal(stage, 'Ready');
    assert.match(says, /Restore the correct volume first\. ForeignData: as found/);
    const exhausted = condition('Stalled', 'True', 'RepairExhausted', 'demo-1 was repaired 3 times');
    assert.match(retried(memberWith('DataDamaged'), false, exhausted).says, /will repair it once more/);
  });

  it('is refused while the operator is still retrying automatically', () => {
    const { stage, says } = retried(memberWith('NodeLost'));
    assert.deepEqual(
      [stage, says],
      ['Refused', 'The operator has not given up on demo-1 and continues automatically. NodeLost: as found'],
    );
  });

  it('is in progress until the operator has removed the annotation and the member is serving', () => {
    assert.equal(retried(memberWith('ForeignData', { [ANNOTATIONS.retry]: '' })).stage, 'Running');
    const pod = { metadata: { labels: { [LABELS.member]: 'demo-1' } } };
    assert.equal(retried(memberWith('ForeignData'), true, undefined, [pod]).stage, 'Running');
  });

  it('tries a failed change again through any member that serves', () => {
    const serving = {
      metadata: { name: 'demo-1' },
      status: { phase: 'Running', conditions: [condition('Ready', 'True', 'Serving')] },
    } as unknown as EtcdMember;
    const failed = condition('Stalled', 'True', 'RolloutFailed', 'the change of spec.version failed on demo-0');
    const { stage, says } = retried(serving, false, failed);
    assert.equal(stage, 'Ready');
    assert.match(says, /will try the change once more.*spec\.version/);
    assert.equal(retried(serving).stage, 'Refused');
  });

  it('fails if the operator stops the Pod again', () => {
    assert.equal(retried(memberWith('ForeignData'), true).stage, 'Failed');
  });
});
