/** Crash tests in which the operator takes over an existing cluster. */
import assert from 'node:assert/strict';
import { LABELS, ROLE_LEAVING, ROLE_VOTER } from '../../../api/names.ts';
import { type KubeObject, resources } from '../../../runtime/ports/kube.ts';
import { assertCanary } from '../support/canary.ts';
import type { CrashTest } from '../support/crash-test.ts';
import { assertGone } from '../support/final-state.ts';
import { CLUSTER, type Harness, NAMESPACE } from '../support/harness.ts';

const SERVICE = 'mydb';

/** Starts three members behind a Service, and waits until the controller asks for confirmation. */
const setUpExistingCluster = async (harness: Harness): Promise<void> => {
  await startExistingCluster(harness);
  await harness.until(awaitsConfirmation, 'the controller asks for confirmation');
};

const startExistingCluster = async (harness: Harness): Promise<void> => {
  const members = harness.etcd.bootstrap(3);
  const [first] = members;
  assert.ok(first);
  await harness.etcd.clients.dial({ url: first.clientURL }).put('canary', Buffer.from('alive'));
  harness.addExternalMembers(members.map(({ clientURL }) => clientURL));
  harness.store.put(resources.endpointslices, {
    metadata: { name: `${SERVICE}-x`, namespace: NAMESPACE, labels: { 'kubernetes.io/service-name': SERVICE } },
    addressType: 'IPv4',
    endpoints: members.map(({ name }) => ({ addresses: [name] })),
  });
  harness.apply({ takeover: { service: SERVICE } });
};

const awaitsConfirmation = ({ quorum }: Harness): boolean =>
  quorum?.status?.conditions?.some(({ reason }) => reason === 'TakeoverConsent') === true;

const confirmTakeover = async (harness: Harness, more: Record<string, unknown> = {}): Promise<void> => {
  const { clusterId } = await harness.etcd.clients.dial({ url: 'http://m0:2379' }).status();
  harness.edit({ takeover: { service: SERVICE, clusterID: clusterId, ...more } });
};

const OLD = ['m0', 'm1', 'm2'];

/**
 * Gives the old members Pods like those of cozystack/etcd-operator, whose labels match this operator's client Service.
 */
const createOldPods = (harness: Harness): void => {
  for (const name of OLD) {
    harness.store.put(resources.pods, {
      metadata: { name, namespace: NAMESPACE, labels: { [LABELS.cluster]: CLUSTER, [LABELS.role]: ROLE_VOTER } },
      // The fake kubelets ignore this node, because the test has started etcd itself.
      spec: { nodeName: 'another', containers: [] },
      status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] },
    });
  }
};

const oldMemberRoles = (harness: Harness): string[] =>
  harness.pods
    .filter(({ metadata }) => OLD.includes(metadata.name))
    .map(({ metadata }) => metadata.labels?.[LABELS.role] ?? '');

const pointServiceAt = (harness: Harness, names: readonly string[]): void =>
  harness.change(resources.endpointslices, `${SERVICE}-x`, (slice) => {
    slice.endpoints = names.map((name) => ({ addresses: [name] }));
  });

export const crashTests: readonly CrashTest[] = [
  {
    name: 'takes over an existing cluster: new members join, then the old ones leave',
    setup: setUpExistingCluster,
    run: async (harness) => {
      await confirmTakeover(harness);
      await harness.settled();
    },
    verify: async (harness) => {
      await assertCanary(harness);
      const { members = [] } = (await harness.membership()) ?? {};
      assert.deepEqual(
        members.map(({ name }) => name).toSorted(),
        harness.pods.map(({ metadata }) => metadata.name).toSorted(),
      );
      assert.ok(harness.pods.every(({ metadata }) => metadata.labels?.[LABELS.member] !== undefined));
    },
  },
  ...[resources.etcdclusters, resources.etcdquorums].map(
    (resource): CrashTest => ({
      name: `accepts a cluster ID with a leading zero in the status of ${resource.plural}`,
      skipCrashes: true,
      run: async (harness) => {
        await (resource === resources.etcdclusters ? startExistingCluster : setUpExistingCluster)(harness);
        const { clusterId } = await harness.etcd.clients.dial({ url: 'http://m0:2379' }).status();
        harness.change<KubeObject>(resource, CLUSTER, (object) => {
          Object.assign(object, { status: { clusterID: `0${clusterId}` } });
        });
        await harness.until(awaitsConfirmation, 'the controller asks for confirmation');
        await confirmTakeover(harness);
        await harness.settled();
        assert.equal(harness.etcdCluster?.status?.clusterID, clusterId);
      },
      verify: assertCanary,
    }),
  ),
  {
    name: "skips the slot names that another operator's EtcdMembers have, and leaves those untouched",
    skipCrashes: true,
    run: async (harness) => {
      const foreign = ['demo-0', 'demo-1', 'demo-2'].map((name) =>
        harness.store.put(resources.etcdmembers, {
          metadata: { name, namespace: NAMESPACE, labels: { [LABELS.cluster]: CLUSTER } },
          spec: { clusterName: CLUSTER },
        }),
      );
      await setUpExistingCluster(harness);
      await confirmTakeover(harness);
      await harness.settled();
      for (const member of foreign) {
        assert.deepEqual(harness.get(resources.etcdmembers, member.metadata.name), member);
        harness.remove(resources.etcdmembers, member.metadata.name);
      }
      await harness.advance(120_000);
      assert.deepEqual(harness.quorum?.status?.voters, ['demo-3', 'demo-4', 'demo-5']);
    },
    verify: assertCanary,
  },
  {
    name: 'drains clients from each cozystack/etcd-operator member before removing it, and sends them back if it stays',
    setup: async (harness) => {
      await setUpExistingCluster(harness);
      createOldPods(harness);
    },
    run: async (harness) => {
      await confirmTakeover(harness);
      await harness.until((now) => oldMemberRoles(now).includes(ROLE_LEAVING), 'an old member is about to leave');
      assert.equal((await harness.membership())?.members.length, 6, 'the old member has not been removed yet');
      harness.edit({ takeover: { clusterID: null } });
      await harness.until(
        (now) => awaitsConfirmation(now) && oldMemberRoles(now).every((role) => role === ROLE_VOTER),
        'all old members receive clients again',
      );
      await confirmTakeover(harness);
      await harness.settled();
    },
    verify: async (harness) => {
      assert.deepEqual(oldMemberRoles(harness), [ROLE_LEAVING, ROLE_LEAVING, ROLE_LEAVING]);
      assert.equal((await harness.membership())?.members.length, 3);
    },
  },
  {
    name: 'completes a takeover whose EtcdQuorum was deleted, even if the Service pointed at another cluster in the meantime',
    setup: setUpExistingCluster,
    run: async (harness) => {
      await confirmTakeover(harness, { keepOldMembers: true });
      await harness.settled();
      harness.etcd.bootstrap(1, undefined, 'another');
      pointServiceAt(harness, ['another0']);
      harness.remove(resources.etcdquorums, CLUSTER);
      await harness.settled();
      assert.equal(harness.quorum?.status?.phase, 'Running');
      pointServiceAt(harness, ['m0', 'm1', 'm2']);
      harness.edit({ takeover: { keepOldMembers: null } });
      await harness.settled();
    },
    verify: async (harness) => {
      await assertCanary(harness);
      assert.equal((await harness.membership())?.members.length, harness.pods.length);
    },
  },
  {
    name: 'leaves no Pod or volume behind when confirmation is withdrawn while the first new member is a learner',
    setup: setUpExistingCluster,
    run: async (harness) => {
      harness.etcd.holdLearners(true);
      await confirmTakeover(harness);
      await harness.until(({ pods }) => pods.length === 1, 'the learner has a Pod');
      harness.edit({ takeover: { clusterID: null } });
      await harness.until(awaitsConfirmation, 'the old members keep running as before');
      await harness.until(
        ({ pods, volumes }) => pods.length + volumes.length === 0,
        "the learner's Pod and volume are gone",
      );
      harness.etcd.holdLearners(false);
      await confirmTakeover(harness);
      await harness.settled();
    },
    verify: async (harness) => assert.equal((await harness.membership())?.members.length, 3),
  },
  {
    name: 'hands the cluster back to its old members when confirmation is withdrawn in time, and lets the EtcdCluster be deleted',
    setup: setUpExistingCluster,
    run: async (harness) => {
      await confirmTakeover(harness, { keepOldMembers: true });
      await harness.settled();
      harness.edit({ takeover: { clusterID: null, keepOldMembers: null } });
      await harness.until((now) => awaitsConfirmation(now) && now.pods.length === 0, 'the new members have left');
      harness.remove(resources.etcdclusters, CLUSTER);
      await harness.until(
        ({ etcdCluster, members }) => etcdCluster === undefined && members.length === 0,
        'the EtcdCluster is gone',
      );
    },
    verify: async (harness) => {
      const client = harness.etcd.clients.dial({ url: 'http://m0:2379' });
      const { members } = await client.memberList({ linearizable: true });
      assert.deepEqual(members.map(({ name }) => name).toSorted(), ['m0', 'm1', 'm2']);
      assertGone(harness, 0);
    },
  },
];
