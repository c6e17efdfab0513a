/** A step that writes the status also writes the conditions, which must agree with the phase that the step sets. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { resources } from '../../../runtime/ports/kube.ts';
import { bootstrapped } from '../support/canary.ts';
import { CLUSTER, createHarness } from '../support/harness.ts';

test('a cluster that resumes from retained volumes is never reported as degraded or bootstrapping', async (t) => {
  const harness = createHarness();
  t.after(() => harness.close());
  await bootstrapped(harness);
  harness.remove(resources.etcdclusters, CLUSTER);
  await harness.until(
    ({ etcdCluster, members, pods }) => !etcdCluster && members.length + pods.length === 0,
    'the cluster is deleted',
  );
  const degraded = new Set<string>();
  const available = new Set<string>();
  harness.store.onChange(() => {
    const { clusterID, conditions = [] } = harness.quorum?.status ?? {};
    if (clusterID === undefined) return;
    for (const { type, status, reason } of conditions) {
      if (type === 'Degraded') degraded.add(status);
      if (type === 'Available' && status === 'False') available.add(reason);
    }
  });
  harness.apply({});
  await harness.settled();
  assert.deepEqual(
    { degraded: [...degraded], available: [...available] },
    { degraded: ['False'], available: ['Starting'] },
  );
});
