/** Whatever the operator does by choice, the clients behind a slow load balancer have a target that answers. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { LABELS, ROLE_DIVERTED } from '../../../api/names.ts';
import { defragKind } from '../../../runtime/controllers/defragmentation/status.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { LOAD_BALANCER_GATE } from '../../tools/fakes/fake-network.ts';
import { requestDefrag } from '../defragmentation/defrag.crashes.ts';
import { withCluster } from '../support/canary.ts';
import { CLUSTER, type Harness } from '../support/harness.ts';
import { condition } from '../support/observe.ts';
import { behindLoadBalancer, SLOW_NETWORK, UNDISTURBED } from './load-balancer.ts';

const NEW_OPTIONS = { options: { snapshotCount: 20_000 } };

const podUIDs = ({ pods }: Harness): string[] => pods.map(({ metadata }) => metadata.uid);

const injectGate =
  (conditionType: string) =>
  ({ store }: Harness): void =>
    store.setAdmission(({ kind, spec }) => {
      if (kind === 'Pod') Object.assign(spec ?? {}, { readinessGates: [{ conditionType }] });
    });

const replacingAllPods = (change: (harness: Harness) => void) => async (harness: Harness) => {
  const before = podUIDs(harness);
  change(harness);
  await harness.until((now) => !podUIDs(now).some((uid) => before.includes(uid)), 'every Pod is replaced');
  await harness.settled();
};

const rollOut = replacingAllPods((harness) => harness.edit(NEW_OPTIONS));

const defragment = async (harness: Harness): Promise<void> => {
  for (const { metadata } of harness.pods)
    harness.etcd.fragment(harness.kubelet.diskOf(metadata.name), 1n << 27n, { counted: false });
  requestDefrag(harness, 'all', { rule: { all: true } });
  await harness.until((now) => now.get(defragKind, 'all')?.status?.phase === 'Complete', 'the run is complete');
  await harness.settled();
};

const CHANGES: Readonly<Record<string, (harness: Harness) => Promise<void>>> = {
  'a rollout': rollOut,
  'a defragmentation': defragment,
  'a defragmentation without restarts': (harness) => {
    for (const { spec } of harness.pods) harness.kubelet.pressure(spec?.nodeName ?? '');
    return defragment(harness);
  },
  'a move of all members to other volumes': replacingAllPods((harness) =>
    harness.edit({ storage: { storageClassName: 'fast', replaceVolumes: true } }),
  ),
  'a scale-down to the member that has just restarted': async (harness) => {
    const { name, uid } = harness.podOf(0).metadata;
    for (const ordinal of [1, 2]) harness.kubelet.cordon(harness.podOf(ordinal).spec?.nodeName ?? '');
    harness.remove(resources.pods, name);
    await harness.until((now) => !podUIDs(now).includes(uid), 'the Pod is gone');
    harness.edit({ replicas: 1 });
    for (const ordinal of [1, 2]) harness.remove(resources.etcdmembers, `${CLUSTER}-${ordinal}`);
    await harness.settled();
  },
};

describe('a client behind a load balancer always has a target during', () => {
  for (const [what, change] of Object.entries(CHANGES)) {
    it(
      what,
      behindLoadBalancer({}, async (harness, client) => {
        await change(harness);
        await harness.advance(SLOW_NETWORK.loadBalancerMs);
        assert.equal(client.withoutTargetMs, 0);
        // Nothing announces the loss of a Pod.
        assert.equal(client.withDeadTargetMs, what.includes('just restarted') ? SLOW_NETWORK.serviceMs : 0);
      }),
    );
  }
});

describe('a load balancer that drops a target as slowly as it adds one', () => {
  const { 'a rollout': rollout, 'a move of all members to other volumes': move } = CHANGES;
  for (const [what, change] of Object.entries({ rollout, move })) {
    it(
      `never has a stopped member as a target during a ${what}`,
      behindLoadBalancer(
        {},
        async (harness, client) => {
          await change?.(harness);
          await harness.advance(SLOW_NETWORK.loadBalancerMs);
          assert.deepEqual(client, UNDISTURBED);
          assert.deepEqual(
            harness.events.filter(({ type }) => type === 'Warning'),
            [],
          );
        },
        (harness) => harness.slowDown({ ...SLOW_NETWORK, serviceMs: SLOW_NETWORK.loadBalancerMs }),
      ),
    );
  }

  it(
    'does not delay the repair of another member, or freeze the status',
    behindLoadBalancer({}, async (harness) => {
      const isLeaving = ({ metadata }: Harness['pods'][number]) => metadata.labels?.[LABELS.role] === ROLE_DIVERTED;
      harness.edit(NEW_OPTIONS);
      await harness.until(({ pods }) => pods.some(isLeaving), 'a member leaves the Service');
      await harness.advance(60_000);
      assert.equal(condition(harness, 'Progressing')?.reason, 'RollingOut');
      assert.equal(condition(harness, 'Stalled')?.status, 'False');
      harness.remove(resources.pods, harness.pods.find((pod) => !isLeaving(pod))?.metadata.name ?? '');
      await harness.advance(30_000);
      assert.equal(condition(harness, 'Available')?.reason, 'QuorumHealthy');
    }),
  );
});

describe('minReadySeconds', () => {
  it(
    'is what protects that client',
    behindLoadBalancer({ minReadySeconds: 0 }, async (harness, client) => {
      await rollOut(harness);
      await harness.advance(SLOW_NETWORK.loadBalancerMs);
      assert.ok(client.withoutTargetMs > 0);
    }),
  );

  it(
    'restarts no member when it changes, and protects the clients of a Service that follows slowly',
    withCluster({}, async (harness) => {
      const before = podUIDs(harness);
      harness.slowDown(SLOW_NETWORK);
      const client = harness.network.watchClient(`${CLUSTER}-client`);
      harness.edit({ minReadySeconds: 10 });
      await harness.settled();
      assert.deepEqual(podUIDs(harness), before);
      await rollOut(harness);
      assert.deepEqual(client, UNDISTURBED);
    }),
  );

  it(
    'counts from when a member returns to the Service, although its Pod was ready all along',
    withCluster({ minReadySeconds: 60 }, async (harness) => {
      await harness.advance(60_000);
      const before = podUIDs(harness);
      harness.change(resources.pods, harness.podOf(harness.leader()).metadata.name, ({ metadata }) =>
        Object.assign(metadata.labels ?? {}, { [LABELS.role]: ROLE_DIVERTED }),
      );
      harness.edit(NEW_OPTIONS);
      await harness.advance(59_000);
      assert.deepEqual(podUIDs(harness), before);
      assert.match(harness.last?.decision.holds[0]?.message ?? '', /minReadySeconds/);
    }),
  );

  it(
    'does not count against the progress deadline',
    withCluster({ minReadySeconds: 300, progressDeadlineSeconds: 120 }, async (harness) => {
      harness.edit(NEW_OPTIONS);
      await harness.advance(1_400_000);
      assert.equal(condition(harness, 'Progressing')?.reason, 'RollingOut');
    }),
  );
});

describe('a readiness gate', () => {
  for (const [what, change] of Object.entries({ 'a rollout': rollOut, 'a defragmentation': defragment })) {
    it(
      `that the load balancer opens lets a cluster bootstrap, and paces ${what} by itself`,
      behindLoadBalancer(
        { minReadySeconds: 10 },
        async (harness, client) => {
          harness.slowDown({ ...SLOW_NETWORK, loadBalancerMs: 40_000 });
          await change(harness);
          assert.deepEqual(client, UNDISTURBED);
        },
        (harness) => {
          injectGate(LOAD_BALANCER_GATE)(harness);
          harness.slowDown({ ...SLOW_NETWORK, loadBalancerMs: 5_000 });
        },
      ),
    );
  }

  it(
    'keeps the next member running until it opens',
    withCluster({}, async (harness) => {
      const before = podUIDs(harness);
      const newPods = () => harness.pods.filter(({ metadata }) => !before.includes(metadata.uid));
      injectGate('example.com/registered')(harness);
      harness.edit(NEW_OPTIONS);
      await harness.advance(90_000);
      assert.equal(newPods().length, 1);
      harness.network.setGate(newPods()[0]?.metadata.name ?? '', 'example.com/registered', 'True');
      await harness.until(() => newPods().length === 2, 'the next member restarts');
    }),
  );
});
