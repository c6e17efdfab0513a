/** Applies an EtcdCluster to existing Pods or volumes whose ordinals are not those from 0 to `replicas - 1`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { resources } from '../../../runtime/ports/kube.ts';
import { assertCanary, bootstrapped } from '../support/canary.ts';
import { CLUSTER, createHarness, type Harness } from '../support/harness.ts';

/** A derived quota would be dropped, which restarts the members. */
const options = { quotaBackendBytes: 268_435_456 };

/** Leaves only the volumes, as a backup tool restores them, or the Pods too. */
const detach = async (harness: Harness, leaves: 'Pods' | 'volumes'): Promise<void> => {
  harness.remove(resources.etcdclusters, CLUSTER, 'Orphan');
  await harness.until(({ etcdCluster }) => etcdCluster === undefined, 'the EtcdCluster is gone');
  harness.remove(resources.etcdquorums, CLUSTER);
  for (const { metadata } of harness.members) harness.remove(resources.etcdmembers, metadata.name);
  await harness.until(({ members }) => members.length === 0, 'the cluster is detached');
  if (leaves === 'volumes') for (const { metadata } of harness.pods) harness.remove(resources.pods, metadata.name);
  await harness.advance(30_000);
};

const CASES = [[1], [0, 1, 3], [0, 3, 4], [2, 3, 4]].flatMap((staying) =>
  (['Pods', 'volumes'] as const).map((from) => ({ staying, from })),
);

for (const { staying, from } of CASES) {
  test(`continues with the ${from} of the members ${staying.join(', ')}`, async (t) => {
    const harness = createHarness();
    t.after(() => harness.close());
    const size = Math.max(...staying) + 1;
    await bootstrapped(harness, { replicas: size, options });
    for (let leaving = 0; leaving < size; leaving += 1) {
      if (staying.includes(leaving)) continue;
      harness.edit({ replicas: harness.members.length - 1 });
      harness.remove(resources.etcdmembers, `${CLUSTER}-${leaving}`);
      await harness.settled();
    }
    const members = () => harness.members.map(({ metadata }) => metadata.name).toSorted();
    const pods = () => harness.pods.map(({ metadata }) => (from === 'Pods' ? metadata.uid : metadata.name)).toSorted();
    const expected = { members: staying.map((ordinal) => `${CLUSTER}-${ordinal}`), pods: pods() };
    assert.deepEqual(members(), expected.members);

    await detach(harness, from);
    harness.apply({ replicas: staying.length, options });
    await harness.settled();
    assert.deepEqual({ members: members(), pods: pods() }, expected);
    assert.equal(harness.quorum?.status?.missingMembers, undefined);
    await assertCanary(harness);
  });
}

test('continues with the volume of a learner that has never started, and is not needed any more', async (t) => {
  const harness = createHarness();
  t.after(() => harness.close());
  await bootstrapped(harness, { replicas: 1, options });
  harness.kubelet.pullSlowly(/^demo-1-/);
  harness.edit({ replicas: 2 });
  await harness.until(({ writes, pods }) => writes.includes('memberAddLearner') && pods.length === 2, 'it is added');
  await detach(harness, 'volumes');
  harness.kubelet.pullSlowly(undefined);
  harness.apply({ replicas: 1, options });
  await harness.settled();
  assert.equal((await harness.membership())?.members.length, 1);
  assert.equal(harness.volumes.length, 1);
  await assertCanary(harness);
});
