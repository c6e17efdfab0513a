/** Deleted and orphaned clusters. */
import assert from 'node:assert/strict';
import { LABELS } from '../../../api/names.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { assertCanary, bootstrapped } from '../support/canary.ts';
import type { CrashTest } from '../support/crash-test.ts';
import { assertGone } from '../support/final-state.ts';
import { CLUSTER, NAMESPACE } from '../support/harness.ts';

/** A spec whose volumes are deleted together with the EtcdCluster. */
const noRetention = { storage: { size: '1Gi', retainFor: '0h' } };

export const crashTests: readonly CrashTest[] = [
  {
    name: 'offers a recovery instead of a new cluster if only the last volume of an orphaned cluster is left',
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      harness.remove(resources.etcdclusters, CLUSTER, 'Orphan');
      await harness.until(({ etcdCluster }) => etcdCluster === undefined, 'the EtcdCluster is gone');
      for (const { metadata } of harness.members) harness.remove(resources.etcdmembers, metadata.name);
      await harness.until(({ members }) => members.length === 0, 'the EtcdMembers are gone');
      const [last, ...others] = harness.volumes.map(({ metadata }) => metadata.name).toReversed();
      for (const { metadata } of harness.pods) harness.remove(resources.pods, metadata.name);
      for (const volume of others) harness.remove(resources.persistentvolumeclaims, volume);
      await harness.advance(30_000);
      harness.apply({ replicas: 1 });
      await harness.until(({ quorum }) => quorum?.status?.survivors?.[0] !== undefined, 'a survivor is offered');
      assert.deepEqual(
        harness.volumes.map(({ metadata }) => metadata.name),
        [last],
      );
      const clusterID = harness.quorum?.status?.clusterID;
      harness.edit({ recovery: { survivor: `${CLUSTER}-2`, clusterID, acceptDataLoss: true } });
      await harness.settled();
    },
    verify: assertCanary,
    skipCrashes: true,
  },
  {
    name: 'adopts an orphaned running cluster when its EtcdCluster is reapplied',
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      const clusterID = harness.quorum?.status?.clusterID;
      harness.remove(resources.etcdclusters, CLUSTER, 'Orphan');
      await harness.until(() => harness.etcdCluster === undefined, 'the EtcdCluster is gone');
      assert.equal(harness.pods.length, 3, 'all Pods are still running');
      harness.apply({});
      await harness.settled();
      assert.equal(harness.quorum?.status?.clusterID, clusterID);
    },
    verify: async (harness) => {
      const uid = harness.etcdCluster?.metadata.uid;
      for (const { metadata } of harness.pods) assert.equal(metadata.ownerReferences?.[0]?.uid, uid);
      await assertCanary(harness);
    },
  },
  {
    name: 'repairs an orphaned cluster that lost a Pod, and hands it to an EtcdCluster that is applied later',
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      harness.remove(resources.etcdclusters, CLUSTER, 'Orphan');
      await harness.until(() => harness.etcdCluster === undefined, 'the EtcdCluster is gone');
      harness.remove(resources.pods, harness.podOf(1).metadata.name);
      await harness.until(
        () => harness.pods.length === 3 && harness.pods.every((pod) => pod.metadata.labels?.[LABELS.role] === 'voter'),
        'all three members are serving without an EtcdCluster',
      );
      harness.apply({});
      await harness.settled();
    },
    verify: assertCanary,
  },
  ...(['Background', 'Foreground'] as const).map(
    (policy): CrashTest => ({
      name: `leaves nothing behind when the EtcdCluster is deleted in the ${policy.toLowerCase()}`,
      setup: (harness) => bootstrapped(harness, noRetention),
      run: async (harness) => {
        harness.remove(resources.etcdclusters, CLUSTER, policy);
        await harness.until(() => harness.members.length === 0 && harness.pods.length === 0, 'everything is gone');
      },
      verify: assertGone,
    }),
  ),
  {
    name: 'leaves nothing behind when the EtcdCluster is deleted during bootstrap',
    run: async (harness) => {
      harness.kubelet.makeUnschedulable(/-2-/);
      harness.apply(noRetention);
      await harness.until(() => harness.pods.length === 3, 'the cluster is bootstrapping');
      harness.remove(resources.etcdclusters, CLUSTER);
      await harness.until(() => harness.members.length === 0 && harness.pods.length === 0, 'everything is gone');
    },
    verify: assertGone,
  },
  {
    name: 'bootstraps a new cluster when an EtcdCluster without retention is deleted and immediately reapplied',
    setup: (harness) => bootstrapped(harness, noRetention),
    run: async (harness) => {
      const clusterID = harness.quorum?.status?.clusterID;
      harness.remove(resources.etcdclusters, CLUSTER);
      harness.apply(noRetention);
      await harness.settled();
      assert.notEqual(harness.quorum?.status?.clusterID, clusterID);
    },
    verify: async (harness) => {
      assert.equal(await harness.read('canary'), undefined, 'it is a new cluster');
      assert.equal(harness.volumes.length, 3);
    },
  },
  {
    name: 'rebuilds the EtcdQuorum status after the EtcdQuorum is deleted',
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      const clusterID = harness.quorum?.status?.clusterID;
      harness.remove(resources.etcdquorums, CLUSTER);
      await harness.settled();
      assert.equal(harness.quorum?.status?.clusterID, clusterID);
    },
    verify: assertCanary,
  },
  {
    name: 'does not delay the deletion of a namespace',
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      harness.remove(resources.namespaces, NAMESPACE);
      await harness.until(
        () => harness.store.get({ resource: resources.namespaces, name: NAMESPACE }) === undefined,
        'the namespace is gone',
      );
    },
    verify: assertGone,
  },
];
