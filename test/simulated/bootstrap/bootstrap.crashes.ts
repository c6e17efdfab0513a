/** New clusters, also when their first start is interrupted. */
import assert from 'node:assert/strict';
import { LABELS } from '../../../api/names.ts';
import { KubeError, resources } from '../../../runtime/ports/kube.ts';
import { assertCanary, bootstrapped } from '../support/canary.ts';
import type { CrashTest } from '../support/crash-test.ts';
import { CLUSTER, NAMESPACE } from '../support/harness.ts';
import { reported } from '../support/observe.ts';

const memory = { storage: { medium: 'Memory', size: '256Mi' } };

const quota = (): KubeError =>
  new KubeError('Forbidden', 'create pods: Forbidden (403): exceeded quota: pods, requested: 1, used: 3, limited: 3', {
    status: 403,
  });

const bootstraps: readonly CrashTest[] = [
  [1, {}, 'on a volume'],
  [3, {}, 'on volumes'],
  [9, {}, 'on volumes'],
  [1, memory, 'in memory'],
  [3, memory, 'in memory'],
  [9, memory, 'in memory'],
].map(
  ([replicas, spec, where]): CrashTest => ({
    name: `bootstraps a ${String(replicas)}-member cluster ${String(where)}`,
    run: async (harness) => {
      harness.apply({ replicas, ...(spec as object) });
      await harness.settled();
    },
    verify: async (harness) => {
      assert.equal((await harness.membership())?.members.length, replicas);
      assert.equal(
        harness.budget?.spec?.minAvailable,
        replicas === 1 ? undefined : Math.floor(Number(replicas) / 2) + 1,
      );
    },
    ...(replicas === 9 ? { skipCrashes: true } : {}),
  }),
);

export const crashTests: readonly CrashTest[] = [
  ...bootstraps,
  {
    name: 'restarts the bootstrap when a volume is lost before it completes',
    run: async (harness) => {
      harness.kubelet.makeUnschedulable(/-[12]-/);
      harness.apply({});
      await harness.until(
        () => harness.pods.some(({ status }) => status?.phase === 'Running'),
        'one member is running without quorum',
      );
      const volume = harness.volumes.find(({ metadata }) => metadata.labels?.[LABELS.member] === `${CLUSTER}-2`);
      if (volume !== undefined) {
        harness.store.forceRemove({
          resource: resources.persistentvolumeclaims,
          namespace: NAMESPACE,
          name: volume.metadata.name,
        });
      }
      await harness.until(() => (harness.quorum?.status?.bootstrap?.attempt ?? 0) > 1, 'a second attempt has started');
      harness.kubelet.makeUnschedulable(undefined);
      await harness.settled();
    },
    verify: async (harness) => {
      assert.equal((await harness.membership())?.members.length, 3);
      assert.equal(harness.volumes.length, 3);
    },
  },
  {
    name: 'creates and deletes nothing while the API server does not serve EtcdClusters yet',
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      harness.intercept(async (call, proceed) => {
        if (call.what.startsWith('get etcdclusters')) {
          throw new KubeError('NotServed', `${call.what}: NotServed (404): the server could not find the resource`);
        }
        return proceed();
      });
      harness.remove(resources.etcdmembers, `${CLUSTER}-0`);
      harness.remove(resources.pods, harness.podOf(1).metadata.name);
      const writes = harness.writes.length;
      await harness.advance(30_000);
      const deletions = harness.writes
        .slice(writes)
        .filter((what) => what.startsWith('delete') || what.startsWith('create'));
      assert.deepEqual(deletions, []);
      harness.intercept(undefined);
      await harness.settled();
    },
    verify: assertCanary,
    skipCrashes: true,
  },
  {
    name: 'waits while a quota rejects Pods, and then bootstraps the cluster',
    run: async (harness) => {
      harness.intercept(async (call, proceed) => {
        if (call.what.startsWith('create pods')) throw quota();
        return proceed();
      });
      harness.apply({});
      await harness.until(reported('PodRefused'), 'the rejection is reported');
      await harness.advance(60_000);
      harness.intercept(undefined);
      await harness.settled();
    },
    verify: async (harness) => {
      assert.equal((await harness.membership())?.members.length, 3);
      assert.equal(harness.volumes.length, 3);
    },
    skipCrashes: true,
  },
];
