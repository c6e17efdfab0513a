import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { EtcdCluster, EtcdClusterPolicy } from '../../../api/generated/etcdcluster.gen.ts';
import type { EtcdPolicy } from '../../../api/generated/etcdpolicy.gen.ts';
import { countClusters } from './counts.ts';

const now = Date.UTC(2030, 0, 1);
const policy = (name: string, ageMs = 3_600_000): Pick<EtcdPolicy, 'metadata'> => ({
  metadata: { name, creationTimestamp: new Date(now - ageMs).toISOString() },
});
const cluster = (
  found: EtcdClusterPolicy,
  status: 'True' | 'False' | 'Unknown' = 'True',
  reason = 'x',
): Pick<EtcdCluster, 'status'> => ({
  status: {
    policy: found,
    conditions: [{ type: 'PolicyCompliant', status, reason, lastTransitionTime: '2029-12-31T00:00:00Z' }],
  },
});
const begun: Pick<EtcdCluster, 'status'> = {};

describe("a policy's clusters", () => {
  test('are counted from their statuses', () => {
    const clusters = [
      cluster({ matched: ['gold', 'baseline'], violations: { gold: 'spec.tls missing' } }, 'False'),
      cluster({ matched: ['gold'], violations: { baseline: 'x' }, waiting: { gold: 'resources' } }, 'False'),
      cluster({ matched: ['baseline'], waiting: { baseline: 'resources' } }),
      cluster({}),
    ];
    assert.deepEqual(countClusters(policy('gold'), clusters, now), { matched: 2, violating: 1, waiting: 1 });
    assert.deepEqual(countClusters(policy('silver'), clusters, now), { matched: 0, violating: 0, waiting: 0 });
  });

  test('are not miscounted if the policy is named after an Object.prototype property', () => {
    const clusters = [cluster({ violations: {}, waiting: {} })];
    assert.deepEqual(countClusters(policy('constructor'), clusters, now), { matched: 0, violating: 0, waiting: 0 });
  });

  test('are zero if there are no clusters', () => {
    assert.deepEqual(countClusters(policy('gold'), [], now), { matched: 0, violating: 0, waiting: 0 });
  });

  test('are unknown, not zero, until a cluster has been evaluated against the policies', () => {
    assert.equal(countClusters(policy('gold'), [begun, cluster({}, 'Unknown')], now), undefined);
  });

  test('are unknown, not zero, in the first minute of a policy', () => {
    const clusters = [cluster({ matched: ['baseline'] })];
    assert.equal(countClusters(policy('gold', 59_000), clusters, now), undefined);
    assert.deepEqual(countClusters(policy('gold', 60_000), clusters, now), { matched: 0, violating: 0, waiting: 0 });
  });

  test('keep their last result while the function is down, which says nothing about a newer policy', () => {
    const clusters = [cluster({ matched: ['gold'], violations: { gold: 'x' } }, 'Unknown', 'FatalError')];
    assert.deepEqual(countClusters(policy('gold'), clusters, now), { matched: 1, violating: 1, waiting: 0 });
    assert.equal(countClusters(policy('silver'), clusters, now), undefined);
  });

  test('are counted even if Crossplane never reconciles one of them', () => {
    const clusters = [begun, cluster({ matched: ['gold'], violations: { gold: 'x' } }, 'False')];
    assert.deepEqual(countClusters(policy('gold'), clusters, now), { matched: 1, violating: 1, waiting: 0 });
  });
});
