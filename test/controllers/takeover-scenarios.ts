/** Scenarios in which the operator takes over an existing cluster. */
import assert from 'node:assert/strict';
import { LABELS, ROLE_LEAVING, ROLE_VOTER } from '../../api/names.ts';
import { resources } from '../../runtime/ports/kube.ts';
import { canaryLives } from './canary.ts';
import { assertGone } from './ending.ts';
import type { Scenario } from './scenario.ts';
import { CLUSTER, NAMESPACE, type Stage } from './stage.ts';

const SERVICE = 'mydb';

/** Starts three members behind a Service, and waits until the controller asks for confirmation. */
const found = async (stage: Stage): Promise<void> => {
  const members = stage.etcd.bootstrap(3);
  const [first] = members;
  assert.ok(first);
  await stage.etcd.clients.dial({ url: first.clientURL }).put('canary', Buffer.from('alive'));
  stage.outside(members.map(({ clientURL }) => clientURL));
  stage.store.put(resources.endpointslices, {
    metadata: { name: `${SERVICE}-x`, namespace: NAMESPACE, labels: { 'kubernetes.io/service-name': SERVICE } },
    addressType: 'IPv4',
    endpoints: members.map(({ name }) => ({ addresses: [name] })),
  });
  stage.apply({ takeover: { service: SERVICE } });
  await stage.until(asksForConsent, 'the controller asks for confirmation');
};

const asksForConsent = ({ quorum }: Stage): boolean =>
  quorum?.status?.conditions?.some(({ reason }) => reason === 'TakeoverConsent') === true;

const consent = async (stage: Stage, more: Record<string, unknown> = {}): Promise<void> => {
  const { clusterId } = await stage.etcd.clients.dial({ url: 'http://m0:2379' }).status();
  stage.edit({ takeover: { service: SERVICE, clusterID: clusterId, ...more } });
};

const OLD = ['m0', 'm1', 'm2'];

/**
 * Gives the old members Pods like those of cozystack/etcd-operator, whose labels match this operator's client Service.
 */
const inPods = (stage: Stage): void => {
  for (const name of OLD) {
    stage.store.put(resources.pods, {
      metadata: { name, namespace: NAMESPACE, labels: { [LABELS.cluster]: CLUSTER, [LABELS.role]: ROLE_VOTER } },
      // The fake kubelets ignore this node, because the scenario has started etcd itself.
      spec: { nodeName: 'another', containers: [] },
      status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] },
    });
  }
};

const rolesOfOld = (stage: Stage): string[] =>
  stage.pods
    .filter(({ metadata }) => OLD.includes(metadata.name))
    .map(({ metadata }) => metadata.labels?.[LABELS.role] ?? '');

const leadTo = (stage: Stage, names: readonly string[]): void =>
  stage.change(resources.endpointslices, `${SERVICE}-x`, (slice) => {
    slice.endpoints = names.map((name) => ({ addresses: [name] }));
  });

export const takeoverScenarios: readonly Scenario[] = [
  {
    name: 'takes over an existing cluster: new members join, then the old ones leave',
    before: found,
    play: async (stage) => {
      await consent(stage);
      await stage.settled();
    },
    ends: async (stage) => {
      await canaryLives(stage);
      const { members = [] } = (await stage.membership()) ?? {};
      assert.deepEqual(
        members.map(({ name }) => name).toSorted(),
        stage.pods.map(({ metadata }) => metadata.name).toSorted(),
      );
      assert.ok(stage.pods.every(({ metadata }) => metadata.labels?.[LABELS.member] !== undefined));
    },
  },
  {
    name: 'drains clients from each cozystack/etcd-operator member before removing it, and sends them back if it stays',
    before: async (stage) => {
      await found(stage);
      inPods(stage);
    },
    play: async (stage) => {
      await consent(stage);
      await stage.until((now) => rolesOfOld(now).includes(ROLE_LEAVING), 'an old member is about to leave');
      assert.equal((await stage.membership())?.members.length, 6, 'the old member has not been removed yet');
      stage.edit({ takeover: { clusterID: null } });
      await stage.until(
        (now) => asksForConsent(now) && rolesOfOld(now).every((role) => role === ROLE_VOTER),
        'all old members receive clients again',
      );
      await consent(stage);
      await stage.settled();
    },
    ends: async (stage) => {
      assert.deepEqual(rolesOfOld(stage), [ROLE_LEAVING, ROLE_LEAVING, ROLE_LEAVING]);
      assert.equal((await stage.membership())?.members.length, 3);
    },
  },
  {
    name: 'completes a takeover whose EtcdQuorum was deleted, even if the Service pointed at another cluster in the meantime',
    before: found,
    play: async (stage) => {
      await consent(stage, { keepOldMembers: true });
      await stage.settled();
      stage.etcd.bootstrap(1, undefined, 'another');
      leadTo(stage, ['another0']);
      stage.remove(resources.etcdquorums, CLUSTER);
      await stage.settled();
      assert.equal(stage.quorum?.status?.phase, 'Running');
      leadTo(stage, ['m0', 'm1', 'm2']);
      stage.edit({ takeover: { keepOldMembers: null } });
      await stage.settled();
    },
    ends: async (stage) => {
      await canaryLives(stage);
      assert.equal((await stage.membership())?.members.length, stage.pods.length);
    },
  },
  {
    name: 'leaves no Pod or volume behind when confirmation is withdrawn while the first new member is a learner',
    before: found,
    play: async (stage) => {
      stage.etcd.holdLearners(true);
      await consent(stage);
      await stage.until(({ pods }) => pods.length === 1, 'the learner has a Pod');
      stage.edit({ takeover: { clusterID: null } });
      await stage.until(asksForConsent, 'the old members keep running as before');
      await stage.until(
        ({ pods, volumes }) => pods.length + volumes.length === 0,
        "the learner's Pod and volume are gone",
      );
      stage.etcd.holdLearners(false);
      await consent(stage);
      await stage.settled();
    },
    ends: async (stage) => assert.equal((await stage.membership())?.members.length, 3),
  },
  {
    name: 'hands the cluster back to its old members when confirmation is withdrawn in time, and lets the EtcdCluster be deleted',
    before: found,
    play: async (stage) => {
      await consent(stage, { keepOldMembers: true });
      await stage.settled();
      stage.edit({ takeover: { clusterID: null, keepOldMembers: null } });
      await stage.until((now) => asksForConsent(now) && now.pods.length === 0, 'the new members have left');
      stage.remove(resources.etcdclusters, CLUSTER);
      await stage.until(
        ({ etcdCluster, members }) => etcdCluster === undefined && members.length === 0,
        'the EtcdCluster is gone',
      );
    },
    ends: async (stage) => {
      const client = stage.etcd.clients.dial({ url: 'http://m0:2379' });
      const { members } = await client.memberList({ linearizable: true });
      assert.deepEqual(members.map(({ name }) => name).toSorted(), ['m0', 'm1', 'm2']);
      assertGone(stage, 0);
    },
  },
];
