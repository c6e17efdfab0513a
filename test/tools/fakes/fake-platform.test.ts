/** The slow platform does what the tests that rely on it assume. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Pod } from 'kubernetes-types/core/v1.js';
import { LABELS, ROLE_DIVERTED, ROLE_VOTER, voterSelector } from '../../../api/names.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { withCluster } from '../../simulated/support/canary.ts';
import { CLUSTER, type Harness, NAMESPACE } from '../../simulated/support/harness.ts';
import { LOAD_BALANCER_GATE } from './fake-network.ts';
import { INSTANT_PLATFORM } from './fake-platform.ts';

const NETWORK = { ...INSTANT_PLATFORM, serviceMs: 10_000, loadBalancerMs: 120_000 };

const stateOf = ({ status }: Pod): string | undefined => {
  const { running, waiting, terminated } = status?.containerStatuses?.[0]?.state ?? {};
  return running === undefined ? (waiting ?? terminated)?.reason : 'running';
};

const isReady = ({ status }: Pod): boolean =>
  status?.conditions?.some((condition) => condition.type === 'Ready' && condition.status === 'True') === true;

const addLoadBalancer = ({ store }: Harness): void => {
  const spec = { type: 'LoadBalancer', selector: voterSelector(CLUSTER) };
  store.put(resources.services, { metadata: { name: 'demo-external', namespace: NAMESPACE }, spec });
};

const losePod = async (harness: Harness): Promise<void> => {
  harness.remove(resources.pods, harness.podOf(0).metadata.name);
  await harness.advance(0);
};

/** Changes a Pod while the operator is away. */
const tamper = (harness: Harness, change: (pod: Pod) => void): string => {
  const { name } = harness.podOf(0).metadata;
  harness.crashFor(3_600_000);
  harness.change(resources.pods, name, change);
  return name;
};

const setRole = (harness: Harness, role: string): string =>
  tamper(harness, ({ metadata }) => Object.assign(metadata?.labels ?? {}, { [LABELS.role]: role }));

describe('the slow platform', () => {
  it(
    'attaches a volume, fails one pull, and then starts the same Pod',
    withCluster({}, async (harness) => {
      harness.slowDown({ pressureMs: 0 });
      await losePod(harness);
      const seen = [];
      for (const ms of [199_000, 2_000, 43_000, 2_000]) {
        await harness.advance(ms);
        seen.push(stateOf(harness.podOf(0)));
      }
      assert.deepEqual(seen, ['ContainerCreating', 'ErrImagePull', 'ImagePullBackOff', 'running']);
    }),
  );

  it(
    'tries a waiting container again',
    withCluster({}, async (harness) => {
      harness.kubelet.failPods(() => ({ waiting: { reason: 'ErrImagePull' } }));
      await losePod(harness);
      const { uid } = harness.podOf(0).metadata;
      harness.kubelet.failPods(undefined);
      await harness.advance(10_000);
      assert.deepEqual([harness.podOf(0).metadata.uid, stateOf(harness.podOf(0))], [uid, 'running']);
    }),
  );

  it(
    'schedules nothing on a node while it is under pressure',
    withCluster({}, async (harness) => {
      assert.equal(harness.podOf(0).spec?.nodeName, 'node-0');
      harness.slowDown({ ...INSTANT_PLATFORM, pressureMs: 300_000 });
      await losePod(harness);
      await harness.advance(299_000);
      assert.equal(harness.podOf(0).spec?.nodeName, undefined);
      await harness.advance(2_000);
      assert.equal(stateOf(harness.podOf(0)), 'running');
    }),
  );

  it(
    'evicts a Pod whose ephemeral storage is too small',
    withCluster({}, async (harness) => {
      const name = tamper(harness, ({ spec }) =>
        Object.assign(spec?.containers[0] ?? {}, { resources: { limits: { 'ephemeral-storage': '500m' } } }),
      );
      harness.kubelet.kill(name);
      await harness.advance(9_000);
      assert.equal(stateOf(harness.podOf(0)), 'running');
      await harness.advance(2_000);
      const pod = harness.podOf(0);
      assert.deepEqual(
        [pod.status?.phase, pod.status?.reason, stateOf(pod)],
        ['Failed', 'Evicted', 'ContainerStatusUnknown'],
      );
    }),
  );

  it(
    'drops a target after ten seconds, and takes two minutes to get it back into the load balancer',
    withCluster({}, async (harness) => {
      harness.slowDown(NETWORK);
      addLoadBalancer(harness);
      await harness.advance(0);
      const client = harness.network.watchClient('demo-external');
      await harness.advance(200_000);
      const counts = async (ms: number): Promise<number[]> => {
        await harness.advance(ms);
        return ['demo-client', 'demo-external'].map((service) => harness.network.targets(service).length);
      };
      setRole(harness, ROLE_DIVERTED);
      assert.deepEqual(
        [await counts(9_000), await counts(1_000)],
        [
          [3, 3],
          [2, 2],
        ],
      );
      harness.kubelet.evict(harness.podOf(1).metadata.name);
      setRole(harness, ROLE_VOTER);
      assert.deepEqual(
        [await counts(119_000), await counts(1_000)],
        [
          [2, 1],
          [2, 2],
        ],
      );
      assert.deepEqual(client, { withoutTargetMs: 120_000, withDeadTargetMs: 10_000 });
    }),
  );

  it(
    'keeps a Pod unready until the load balancer opens its gate',
    withCluster({}, async (harness) => {
      harness.slowDown(NETWORK);
      addLoadBalancer(harness);
      await harness.advance(0);
      tamper(harness, ({ spec }) =>
        Object.assign(spec ?? {}, { readinessGates: [{ conditionType: LOAD_BALANCER_GATE }] }),
      );
      await harness.advance(119_000);
      assert.equal(isReady(harness.podOf(0)), false);
      await harness.advance(1_000);
      assert.equal(isReady(harness.podOf(0)), true);
    }),
  );
});
