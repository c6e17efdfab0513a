import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { resources } from '../../../runtime/ports/kube.ts';
import { requestDefrag } from '../defragmentation/defrag.crashes.ts';
import { isRecovered, loseEverything, storeSnapshot } from '../quorum-loss/recovery.crashes.ts';
import { assertCanary, withCluster } from '../support/canary.ts';
import { CLUSTER, type Harness } from '../support/harness.ts';

const suspended = (test: (harness: Harness) => Promise<void>) =>
  withCluster({}, async (harness) => {
    harness.edit({ suspend: true });
    await harness.until((now) => state(now, 'Progressing') === 'False ClusterSuspended', 'it is suspended');
    await test(harness);
  });

const state = ({ etcdCluster }: Harness, type: string): string => {
  const { status, reason } = etcdCluster?.status?.conditions?.find((condition) => condition.type === type) ?? {};
  return `${status} ${reason}`;
};

const resume = async (harness: Harness): Promise<void> => {
  harness.edit({ suspend: null });
  await harness.settled();
  await assertCanary(harness);
};

const podUIDs = ({ pods }: Harness): string[] => pods.map(({ metadata }) => metadata.uid);

describe('a suspended cluster', () => {
  it(
    'applies no spec change and runs no defragmentation until it is resumed',
    suspended(async (harness) => {
      const before = podUIDs(harness);
      assert.match(state(harness, 'Ready'), /^True/);
      requestDefrag(harness, 'now');
      for (const edit of [{ replicas: 0 }, { replicas: 5 }, { version: '3.7.3' }]) {
        harness.edit(edit);
        await harness.advance(60_000);
        assert.deepEqual(podUIDs(harness), before);
        assert.equal(harness.quorum?.status?.phase, 'Running');
        assert.match(state(harness, 'Available'), /^True/);
        assert.equal(
          harness.quorum.status.conditions?.find(({ type }) => type === 'Ready')?.reason,
          'ClusterSuspended',
        );
      }
      assert.equal(harness.get(resources.etcddefrags, 'now')?.status?.conditions?.[0]?.reason, 'ClusterSuspended');
      await resume(harness);
      assert.deepEqual([harness.pods.length, harness.quorum?.status?.version], [5, '3.7.3']);
    }),
  );

  it(
    'reports missing Pods and a lost quorum, but recreates nothing',
    suspended(async (harness) => {
      harness.remove(resources.pods, harness.podOf(0).metadata.name);
      await harness.advance(30_000);
      assert.equal(harness.etcdCluster?.status?.members, '2/3');
      assert.equal(state(harness, 'Degraded'), 'True ClusterSuspended');
      harness.remove(resources.pods, harness.podOf(1).metadata.name);
      await harness.advance(30_000);
      assert.equal(state(harness, 'Available'), 'False QuorumLost');
      assert.equal(harness.pods.length, 1);
      await resume(harness);
    }),
  );

  it(
    'sends clients to a member again after its container has restarted',
    suspended(async (harness) => {
      harness.etcd.kill(harness.kubelet.clientURL(harness.podOf(0).metadata.name));
      await harness.advance(60_000);
      assert.equal(harness.podOf(0).status?.containerStatuses?.[0]?.restartCount, 1);
      assert.equal(harness.etcdCluster?.status?.members, '3/3');
    }),
  );

  it(
    'holds a confirmed recovery',
    suspended(async (harness) => {
      const clusterID = harness.quorum?.status?.clusterID ?? '';
      await storeSnapshot(harness);
      loseEverything(harness);
      await harness.until((now) => state(now, 'Available') === 'False AllDataLost', 'the loss is reported');
      harness.edit({ recovery: { snapshot: 'nightly', clusterID, acceptDataLoss: true } });
      await harness.advance(30_000);
      assert.equal(state(harness, 'Stalled'), 'True ClusterSuspended');
      assert.equal(harness.volumes.length, 0);
      await resume(harness);
      assert.ok(isRecovered(clusterID)(harness));
    }),
  );

  it(
    'can be deleted',
    suspended(async (harness) => {
      harness.remove(resources.etcdclusters, CLUSTER);
      await harness.until(({ members, pods }) => members.length + pods.length === 0, 'it is gone');
    }),
  );
});
