import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdDefragPolicy } from '../../api/generated/etcddefragpolicy.gen.ts';
import { observedCluster } from '../composing/observed-cluster.fixture.ts';
import { INPUT_API_VERSION } from '../composing/step-input.ts';
import { composeMembers } from './compose.ts';
import { DEFRAG_KEY } from './defragmentation.ts';

const composed = (spec: Partial<EtcdClusterSpec>, observed: object = {}) => {
  const { desired, results = [] } = composeMembers({
    input: { apiVersion: INPUT_API_VERSION, kind: 'Members' },
    observed: { composite: observedCluster(spec), resources: { [DEFRAG_KEY]: { resource: observed } } },
  });
  const { [DEFRAG_KEY]: policy, ...others } = desired?.resources ?? {};
  return { policy: (policy?.resource as EtcdDefragPolicy | undefined)?.spec, others, results };
};

describe('spec.defragmentation', () => {
  it('composes an EtcdDefragPolicy without changing any member', () => {
    const [without, enabled] = [composed({}), composed({ defragmentation: { freeSpaceAbove: '1Gi' } })];
    assert.equal(without.policy, undefined);
    assert.partialDeepStrictEqual(enabled.policy, {
      clusterRef: { name: 'demo' },
      schedule: '0 * * * *',
      suspend: false,
      rule: { freeSpaceAbove: '1Gi' },
    });
    assert.deepEqual(enabled.others, without.others);
    assert.deepEqual(enabled.results, []);
  });

  it('is suspended on request, and while the cluster is paused', () => {
    assert.equal(composed({ defragmentation: { suspend: true } }).policy?.suspend, true);
    assert.equal(composed({ defragmentation: {}, replicas: 0 }).policy?.suspend, true);
  });

  it('emits a warning if the controller cannot parse the schedule', () => {
    const conditions = [{ type: 'Active', status: 'False', reason: 'ScheduleInvalid', message: 'no hour 25' }];
    const [warning] = composed({ defragmentation: { schedule: '0 25 * * *' } }, { status: { conditions } }).results;
    assert.equal(warning?.severity, 'Warning');
    assert.match(warning.message, /correct spec\.defragmentation\.schedule: no hour 25$/);
  });
});
