/** Node autoscalers are simulated by what they do: they add nodes late, taint them and read annotations. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ANNOTATIONS, EVICTION_ANNOTATIONS } from '../../../api/names.ts';
import { KubeError, resources } from '../../../runtime/ports/kube.ts';
import { withCluster } from '../support/canary.ts';
import { createHarness, type Harness } from '../support/harness.ts';
import { condition } from '../support/observe.ts';

const MINUTE = 60_000;
const ALL = /^demo-/;
const { safeToEvict, doNotDisrupt } = EVICTION_ANNOTATIONS;

/** The reasons of Progressing and Degraded. */
const reasons = (harness: Harness): string =>
  ['Progressing', 'Degraded'].map((type) => condition(harness, type)?.reason).join(' ');
const WAITING = 'Unschedulable Settled';
const DEGRADED = 'Unschedulable Unschedulable';

const assertWaitsThenDegrades = async (harness: Harness): Promise<void> => {
  await harness.advance(10_000);
  assert.equal(reasons(harness), WAITING);
  await harness.advance(4 * MINUTE);
  assert.equal(reasons(harness), WAITING);
  assert.deepEqual(
    harness.events.filter(({ type }) => type === 'Warning'),
    [],
  );
  await harness.advance(MINUTE);
  assert.equal(reasons(harness), DEGRADED);
  harness.kubelet.makeUnschedulable(undefined);
  await harness.settled();
};

describe('waiting for a new node', () => {
  it('is Progressing for five minutes in a new cluster', async (t) => {
    const harness = createHarness();
    t.after(() => harness.close());
    harness.kubelet.makeUnschedulable(/^demo-2-/);
    harness.apply({});
    await assertWaitsThenDegrades(harness);
  });

  it(
    'is Progressing for five minutes in a scale-up',
    withCluster({}, async (harness) => {
      harness.kubelet.makeUnschedulable(ALL);
      harness.edit({ replicas: 5 });
      await assertWaitsThenDegrades(harness);
    }),
  );

  for (const [where, minutes] of [
    ['any node', 5],
    ['its own node only', 1],
  ] as const) {
    it(
      `is Progressing for ${minutes} min in a rollout of a member whose volume is on ${where}, and then goes back`,
      withCluster({}, async (harness) => {
        for (const volume of minutes === 5 ? harness.store.list(resources.persistentvolumes) : [])
          harness.store.put(resources.persistentvolumes, { ...volume, spec: {} });
        harness.kubelet.failPods(({ spec }) =>
          spec?.containers[0]?.resources?.requests?.memory === '32Gi' ? { unschedulable: true } : undefined,
        );
        harness.edit({ resources: { requests: { memory: '32Gi' } } });
        await harness.advance(minutes * MINUTE - 10_000);
        assert.equal(reasons(harness), WAITING);
        await harness.advance(30_000);
        assert.equal(reasons(harness), 'RolloutFailed Settled');
      }),
    );
  }

  it(
    'is Progressing for five minutes after a pause',
    withCluster({}, async (harness) => {
      harness.edit({ replicas: 0 });
      await harness.until(({ pods }) => pods.length === 0, 'the cluster is paused');
      harness.kubelet.makeUnschedulable(ALL);
      harness.edit({ replicas: 3 });
      await harness.advance(4 * MINUTE);
      assert.equal(reasons(harness), WAITING);
      await harness.advance(2 * MINUTE);
      assert.equal(condition(harness, 'Degraded')?.reason, 'Unschedulable');
    }),
  );

  const deletePod = (harness: Harness): void => harness.remove(resources.pods, harness.podOf(1).metadata.name);
  for (const [what, spec, cause] of [
    ['a Pod was deleted', {}, deletePod],
    ['a member was lost and is being replaced', { storage: { medium: 'Memory' } }, deletePod],
    [
      'a deleted member had to leave without a stand-in',
      {},
      async (harness: Harness) => {
        harness.remove(resources.etcdmembers, 'demo-1');
        await harness.advance(60_000);
      },
    ],
  ] as const) {
    it(
      `is Degraded at once if ${what}, but not in a later scale-up`,
      withCluster(spec, async (harness) => {
        harness.kubelet.makeUnschedulable(ALL);
        await cause(harness);
        await harness.advance(30_000);
        assert.equal(reasons(harness), DEGRADED);
        harness.kubelet.makeUnschedulable(undefined);
        await harness.settled();
        harness.kubelet.makeUnschedulable(ALL);
        harness.edit({ replicas: 5 });
        await harness.advance(30_000);
        assert.equal(reasons(harness), WAITING);
      }),
    );
  }

  it(
    'is Degraded at once in the rollout of a single member, whose clients have to wait too',
    withCluster({ replicas: 1 }, async (harness) => {
      harness.kubelet.makeUnschedulable(ALL);
      harness.edit({ resources: { requests: { memory: '64Gi' } } });
      await harness.advance(30_000);
      assert.equal(condition(harness, 'Degraded')?.reason, 'Unschedulable');
    }),
  );
});

describe('a taint', () => {
  const taintLeader = (harness: Harness, key: string, effect: string): number => {
    const name = harness.kubelet.nodeOf(harness.podOf(harness.leader()).metadata.name);
    const node = harness.store.get({ resource: resources.nodes, name });
    assert.ok(node !== undefined);
    harness.store.put(resources.nodes, { ...node, spec: { taints: [{ key, effect }] } });
    return harness.leader();
  };

  for (const key of ['karpenter.sh/disrupted', 'karpenter.sh/disruption', 'ToBeDeletedByClusterAutoscaler']) {
    it(
      `${key} moves leadership, and the eviction that follows is planned`,
      withCluster({}, async (harness) => {
        const former = taintLeader(harness, key, 'NoSchedule');
        await harness.until(() => harness.leader() !== former, 'another member is the leader', 5_000);
        harness.kubelet.makeUnschedulable(ALL);
        const { name } = harness.podOf(former).metadata;
        // The simulated kubelet would otherwise remove the Pod before the controller sees it terminate.
        const setFinalizers = (...finalizers: string[]): void =>
          harness.change(resources.pods, name, ({ metadata }) => Object.assign(metadata, { finalizers }));
        setFinalizers('example.com/terminating');
        harness.remove(resources.pods, name);
        await harness.advance(1_000);
        setFinalizers();
        await harness.advance(MINUTE);
        assert.equal(`${harness.quorum?.status?.phase} ${reasons(harness)}`, `Moving ${WAITING}`);
      }),
    );
  }

  it(
    'that only marks a candidate for removal is not a drain',
    withCluster({}, async (harness) => {
      const leader = taintLeader(harness, 'DeletionCandidateOfClusterAutoscaler', 'PreferNoSchedule');
      await harness.advance(2 * MINUTE);
      assert.equal(harness.leader(), leader);
    }),
  );
});

describe('the annotations for autoscalers', () => {
  /** The distinct values of safe-to-evict and do-not-disrupt. */
  const values = async (harness: Harness): Promise<string[]> => {
    await harness.advance(MINUTE);
    const of = harness.pods.map(({ metadata: { annotations = {} } }) =>
      [safeToEvict, doNotDisrupt].map((key) => annotations[key] ?? '-').join(' '),
    );
    return [...new Set(of)].toSorted();
  };
  const scaled = async (harness: Harness, replicas: number): Promise<string[]> => {
    harness.edit({ replicas });
    await harness.until(({ pods }) => pods.length === replicas, `${replicas} Pods exist`);
    await harness.settled();
    return values(harness);
  };

  for (const [what, spec, ofThree] of [
    ['in memory', { storage: { medium: 'Memory' } }, '- -'],
    ['on a local volume', {}, 'true -'],
  ] as const) {
    it(
      `protect a single member ${what}, and follow scaling without a restart`,
      withCluster({ replicas: 1, ...spec }, async (harness) => {
        const { uid } = harness.podOf(0).metadata;
        assert.deepEqual(await values(harness), ['false true']);
        assert.deepEqual(await scaled(harness, 2), ['- -']);
        assert.deepEqual(await scaled(harness, 3), [ofThree]);
        assert.equal(harness.podOf(0).metadata.uid, uid);
        assert.deepEqual(await scaled(harness, 1), ['false true']);
      }),
    );
  }

  for (const replicas of [1, 3]) {
    it(
      `are added to ${replicas} running Pods of an earlier release, after which nothing is written or read`,
      withCluster({ replicas }, async (harness) => {
        const expected = await values(harness);
        const before = harness.pods.map(({ metadata }) => metadata.uid);
        for (const pod of harness.pods) {
          harness.change(resources.pods, pod.metadata.name, ({ metadata: { annotations = {} } }) => {
            for (const key of [safeToEvict, doNotDisrupt, ANNOTATIONS.eviction]) delete annotations[key];
          });
        }
        assert.deepEqual(await values(harness), expected);
        assert.deepEqual(
          harness.pods.map(({ metadata }) => metadata.uid),
          before,
        );
        const calls: string[] = [];
        harness.intercept((call, proceed) => {
          if (/pods|persistentvolume/.test(call.what)) calls.push(call.what);
          return proceed();
        });
        await harness.advance(30 * MINUTE);
        assert.deepEqual(calls, []);
      }),
    );
  }

  it(
    'are not set on a single member whose volume can move to another node',
    withCluster({ replicas: 1 }, async (harness) => {
      const [claim] = harness.volumes;
      const name = claim?.spec?.volumeName ?? '';
      const term = { matchExpressions: [{ key: 'topology.kubernetes.io/zone', operator: 'In', values: ['a'] }] };
      const volume = harness.store.get({ resource: resources.persistentvolumes, name });
      assert.ok(claim !== undefined && volume !== undefined);
      harness.store.put(resources.persistentvolumes, {
        ...volume,
        spec: { nodeAffinity: { required: { nodeSelectorTerms: [term] } } },
      });
      // The controller reads the PersistentVolume again only when the claim changes.
      harness.change(resources.persistentvolumeclaims, claim.metadata.name, ({ metadata }) => {
        metadata.labels = { ...metadata.labels, changed: 'yes' };
      });
      assert.deepEqual(await values(harness), ['- -']);
    }),
  );

  it(
    'give way to the spec, and return when it no longer sets them',
    withCluster({}, async (harness) => {
      const uids = harness.pods.map(({ metadata }) => metadata.uid);
      harness.edit({ additionalMetadata: { annotations: { [safeToEvict]: 'false' } } });
      assert.deepEqual(await values(harness), ['false -']);
      harness.edit({ additionalMetadata: null });
      assert.deepEqual(await values(harness), ['true -']);
      assert.deepEqual(
        harness.pods.map(({ metadata }) => metadata.uid),
        uids,
      );
    }),
  );

  it(
    'give way to a value that is set on the Pod',
    withCluster({ replicas: 1 }, async (harness) => {
      await values(harness);
      harness.change(resources.pods, harness.podOf(0).metadata.name, ({ metadata }) => {
        metadata.annotations = { ...metadata.annotations, [doNotDisrupt]: 'false' };
      });
      assert.deepEqual(await values(harness), ['false false']);
      assert.deepEqual(await scaled(harness, 3), ['true -', 'true false']);
    }),
  );

  it(
    'keep protecting a single member while its PersistentVolume cannot be read',
    withCluster({ replicas: 1 }, async (harness) => {
      await values(harness);
      let failed = 0;
      harness.intercept((call, proceed) => {
        if (!call.what.includes('persistentvolumes')) return proceed();
        failed += 1;
        return Promise.reject(new KubeError('Timeout', 'get persistentvolumes: Timeout'));
      });
      harness.change(resources.persistentvolumeclaims, harness.podOf(0).metadata.name, ({ metadata }) => {
        metadata.labels = { ...metadata.labels, changed: 'yes' };
      });
      assert.deepEqual(await values(harness), ['false true']);
      assert.notEqual(failed, 0);
    }),
  );
});
