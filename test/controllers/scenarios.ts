/**
 * Cluster lifecycle scenarios with user edits and faults. Each must reach the same final state even if the controller
 * crashes several times along the way.
 */
import assert from 'node:assert/strict';
import { LABELS, ROLE_VOTER } from '../../api/names.ts';
import { KubeError, type KubeObject, resources, type Stored } from '../../runtime/ports/kube.ts';
import type { Obj } from '../fakes/fake-kube-store.ts';
import { authScenarios } from './auth-scenarios.ts';
import { caScenarios } from './ca-scenarios.ts';
import { bootstrapped, canaryLives } from './canary.ts';
import { correctedScenarios } from './corrected-scenarios.ts';
import { defragScenarios } from './defrag-scenarios.ts';
import { earlyVolumeScenarios } from './early-volume-scenarios.ts';
import { assertGone } from './ending.ts';
import { nodeScenarios } from './node-scenarios.ts';
import { recoveryScenarios } from './recovery-scenarios.ts';
import { restoreScenarios } from './restore-scenarios.ts';
import { returnScenarios } from './return-scenarios.ts';
import type { Scenario } from './scenario.ts';
import { seedingScenarios } from './seeding-scenarios.ts';
import { CLUSTER, NAMESPACE, type Stage } from './stage.ts';
import { takeoverScenarios } from './takeover-scenarios.ts';
import { tlsScenarios } from './tls-scenarios.ts';

const writable = (stage: Stage): Promise<boolean> =>
  stage.put('probe', 'written').then(
    () => true,
    () => false,
  );
/** A spec whose volumes are deleted together with the EtcdCluster. */
const gone = { storage: { size: '1Gi', retainFor: '0h' } };
const memory = { storage: { medium: 'Memory', size: '256Mi' } };

const oneServes =
  (version: string) =>
  ({ pods }: Stage): boolean =>
    pods.some(
      ({ spec, metadata }) =>
        spec?.containers[0]?.image?.endsWith(`:v${version}`) === true && metadata.labels?.[LABELS.role] === ROLE_VOTER,
    );

const reported = (reason: string) => (stage: Stage) =>
  (stage.quorum?.status?.conditions ?? []).some((condition) => condition.reason === reason);

const bootstraps: readonly Scenario[] = [
  [1, {}, 'on a volume'],
  [3, {}, 'on volumes'],
  [9, {}, 'on volumes'],
  [1, memory, 'in memory'],
  [3, memory, 'in memory'],
  [9, memory, 'in memory'],
].map(
  ([replicas, spec, where]): Scenario => ({
    name: `bootstraps a ${String(replicas)}-member cluster ${String(where)}`,
    play: async (stage) => {
      stage.apply({ replicas, ...(spec as object) });
      await stage.settled();
    },
    ends: async (stage) => {
      assert.equal((await stage.membership())?.members.length, replicas);
      assert.equal(stage.budget?.spec?.minAvailable, replicas === 1 ? undefined : Math.floor(Number(replicas) / 2) + 1);
    },
    ...(replicas === 9 ? { immortal: true } : {}),
  }),
);

export const scenarios: readonly Scenario[] = [
  ...bootstraps,
  ...tlsScenarios,
  ...authScenarios,
  ...caScenarios,
  ...defragScenarios,
  ...correctedScenarios,
  ...takeoverScenarios,
  ...earlyVolumeScenarios,
  {
    name: 'adds and replaces members that receive a Raft snapshot while no client is writing',
    before: (stage) => bootstrapped(stage, { replicas: 1 }),
    play: async (stage) => {
      stage.etcd.sendSnapshots();
      stage.edit({ replicas: 3 });
      await stage.settled();
      stage.remove(resources.persistentvolumeclaims, stage.podOf(1).metadata.name);
      stage.remove(resources.pods, stage.podOf(1).metadata.name);
      await stage.settled();
    },
    ends: async (stage) => {
      assert.equal((await stage.membership())?.members.length, 3);
      await canaryLives(stage);
    },
  },
  {
    name: 'restores labels that were removed from a Pod and a volume',
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      const pod = stage.podOf(1).metadata;
      const { name: volume } = stage.podOf(2).metadata;
      const strip = ({ metadata }: Stored<KubeObject>): void => {
        metadata.labels = {};
      };
      stage.change(resources.pods, pod.name, strip);
      stage.change(resources.persistentvolumeclaims, volume, strip);
      stage.change(resources.pods, stage.podOf(0).metadata.name, ({ metadata: { labels = {} } }) => {
        delete labels['app.kubernetes.io/name'];
      });
      const labelled = ({ metadata: { labels } }: Stored<KubeObject>): boolean =>
        [LABELS.member, 'app.kubernetes.io/name'].every((key) => labels?.[key] !== undefined);
      await stage.until(({ volumes, pods }) => [...volumes, ...pods].every(labelled), 'the labels are restored');
      await stage.settled();
      assert.equal(stage.podOf(1).metadata.uid, pod.uid, 'the controller did not replace the Pod');
      assert.equal(stage.podOf(2).metadata.name, volume);
    },
    ends: canaryLives,
  },
  {
    name: 'expands the volumes when the storage size is increased',
    before: (stage) => bootstrapped(stage, { storage: { size: '1Gi' } }),
    play: async (stage) => {
      stage.edit({ storage: { size: '2Gi' } });
      await stage.settled();
    },
    ends: (stage) => {
      const sizes = stage.volumes.map(({ spec }) => spec?.resources?.requests?.storage);
      assert.deepEqual(sizes, ['2Gi', '2Gi', '2Gi']);
    },
  },
  {
    name: 'bootstraps a new cluster only after the last volume of an orphaned cluster is gone',
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      stage.remove(resources.etcdclusters, CLUSTER, 'Orphan');
      await stage.until(({ etcdCluster }) => etcdCluster === undefined, 'the EtcdCluster is gone');
      for (const { metadata } of stage.members) stage.remove(resources.etcdmembers, metadata.name);
      await stage.until(({ members }) => members.length === 0, 'the EtcdMembers are gone');
      const [last, ...others] = stage.volumes.map(({ metadata }) => metadata.name).toReversed();
      for (const { metadata } of stage.pods) stage.remove(resources.pods, metadata.name);
      for (const volume of others) stage.remove(resources.persistentvolumeclaims, volume);
      await stage.pass(30_000);
      stage.apply({ replicas: 1 });
      await stage.until(reported('EtcdMemberMissing'), 'the volume is reported');
      await stage.pass(60_000);
      assert.equal(stage.pods.length, 0);
      stage.remove(resources.persistentvolumeclaims, last ?? '');
      await stage.settled();
    },
    immortal: true,
  },
  {
    name: "reports, but does not modify, another application's disruption budget that has the cluster's name",
    play: async (stage) => {
      const spec = { maxUnavailable: 1, selector: { matchLabels: { app: 'orders' } } };
      const metadata = { name: CLUSTER, namespace: NAMESPACE };
      stage.store.create(resources.poddisruptionbudgets, { metadata, spec } as unknown as Obj, 'user');
      stage.apply({});
      await stage.settled();
      await stage.until(reported('BudgetTaken'), 'the budget is reported');
      assert.ok(stage.announced.some(({ reason }) => reason === 'BudgetTaken'));
    },
    ends: ({ budget }) => assert.equal(budget?.spec?.maxUnavailable, 1),
    immortal: true,
  },
  {
    name: 'restarts a member on its volume after its Pod is deleted',
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      const before = stage.member(1).status?.memberID;
      const pod = stage.podOf(1);
      stage.remove(resources.pods, pod.metadata.name);
      await stage.settled();
      assert.equal(stage.member(1).status?.memberID, before, 'the same member came back');
      assert.notEqual(stage.podOf(1).metadata.uid, pod.metadata.uid);
    },
    ends: canaryLives,
  },
  {
    name: 'removes a restarted member from the client Service until its identity is verified',
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      stage.kubelet.kill(stage.podOf(2).metadata.name);
      await stage.settled();
    },
    ends: async (stage) => {
      assert.equal(stage.podOf(2).status?.containerStatuses?.[0]?.restartCount, 1);
      await canaryLives(stage);
    },
  },
  {
    name: 'replaces a member whose volume was wiped, after several failed starts',
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      const pod = stage.podOf(1).metadata.name;
      stage.etcd.wipe(stage.kubelet.diskOf(pod));
      stage.kubelet.kill(pod);
      await stage.settled();
      assert.notEqual(stage.podOf(1).metadata.name, pod);
    },
    ends: async (stage) => {
      assert.deepEqual(
        stage.quorum?.status?.repairs?.map(({ member, cause, count }) => [member, cause, count]),
        [[stage.member(1).metadata.name, 'VolumeEmpty', 1]],
        'it counts as one repair, even if the controller crashed',
      );
      await canaryLives(stage);
    },
  },
  {
    name: "replaces the member whose data differs from the majority's, and makes the cluster writable again",
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      const pod = stage.podOf(1).metadata.name;
      stage.etcd.corrupt(stage.kubelet.diskOf(pod));
      // The alarm may name a healthy member.
      const named = stage.member(2).status?.memberID;
      assert.ok(named);
      stage.etcd.arm(named, 'CORRUPT');
      await stage.until(writable, 'clients can write again');
      await stage.settled();
      assert.notEqual(stage.podOf(1).metadata.name, pod);
    },
    ends: async (stage) => {
      await stage.put('after', 'the alarm');
      await canaryLives(stage);
    },
  },
  ...(
    [
      ['defragments full but mostly unused databases one at a time, and then disarms the alarm', true],
      ['reclaims space freed by compaction even though etcd reports it as in use while it rejects writes', false],
    ] as const
  ).map(
    ([name, counted]): Scenario => ({
      name,
      before: (stage) => bootstrapped(stage, {}),
      play: async (stage) => {
        for (const { metadata } of stage.pods) {
          stage.etcd.fragment(stage.kubelet.diskOf(metadata.name), 2n << 30n, { counted });
        }
        const full = stage.member(0).status?.memberID;
        assert.ok(full);
        stage.etcd.arm(full, 'NOSPACE');
        await stage.until(writable, 'clients can write again');
        await stage.settled();
      },
      ends: async (stage) => {
        await stage.put('after', 'the alarm');
        await canaryLives(stage);
      },
    }),
  ),
  {
    name: 'restarts every member after all Pods are deleted',
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      for (const { metadata } of stage.pods) stage.remove(resources.pods, metadata.name);
      await stage.settled();
    },
    ends: canaryLives,
  },
  {
    name: 'restarts every member after all Pods are evicted at once',
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      for (const { metadata } of stage.pods) stage.kubelet.evict(metadata.name);
      await stage.settled();
    },
    ends: canaryLives,
  },
  {
    name: 'pauses at zero replicas, keeps all volumes and identities, and resumes',
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      stage.edit({ replicas: 0 });
      await stage.until(
        ({ pods, quorum, last }) =>
          pods.length === 0 && quorum?.status?.phase === 'Paused' && last?.decision.step.do === 'Wait',
        'the cluster is paused',
      );
      assert.equal(stage.volumes.length, 3);
      assert.equal(stage.members.length, 3);
      stage.edit({ replicas: 3 });
      await stage.settled();
    },
    ends: canaryLives,
  },
  {
    name: 'resumes with all old members before it adds or removes one',
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      for (const replicas of [5, 1]) {
        stage.edit({ replicas: 0 });
        await stage.until(
          ({ pods, quorum }) => pods.length === 0 && quorum?.status?.phase === 'Paused',
          'the cluster is paused',
        );
        stage.edit({ replicas });
        await stage.settled();
        assert.equal((await stage.membership())?.members.length, replicas);
      }
    },
    ends: canaryLives,
    immortal: true,
  },
  {
    name: 'scales from one to three',
    before: (stage) => bootstrapped(stage, { replicas: 1 }),
    play: async (stage) => {
      stage.edit({ replicas: 3 });
      await stage.settled();
    },
    ends: async (stage) => {
      assert.equal((await stage.membership())?.members.length, 3);
      await canaryLives(stage);
    },
  },
  {
    name: 'scales an in-memory cluster from three to five',
    before: (stage) => bootstrapped(stage, memory),
    play: async (stage) => {
      stage.edit({ replicas: 5 });
      await stage.settled();
    },
    ends: canaryLives,
  },
  {
    name: 'scales from five to three',
    before: (stage) => bootstrapped(stage, { replicas: 5 }),
    play: async (stage) => {
      stage.edit({ replicas: 3 });
      await stage.settled();
      assert.equal(stage.members.length, 3, 'the function dropped the EtcdMembers of the removed members');
    },
    ends: async (stage) => {
      assert.equal((await stage.membership())?.members.length, 3);
      assert.equal(stage.volumes.length, 3);
      await canaryLives(stage);
    },
  },
  {
    name: 'scales from three to one, removing the leader last',
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      stage.edit({ replicas: 1 });
      await stage.settled();
    },
    ends: canaryLives,
  },
  {
    name: 'replaces a member whose EtcdMember is deleted',
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      const before = stage.member(0);
      stage.remove(resources.etcdmembers, `${CLUSTER}-0`);
      await stage.until(
        () => stage.get(resources.etcdmembers, `${CLUSTER}-0`)?.metadata.uid !== before.metadata.uid,
        'the EtcdMember is gone',
      );
      await stage.settled();
      assert.notEqual(stage.member(0).status?.memberID, before.status?.memberID, 'the member is replaced');
    },
    ends: async (stage) => {
      assert.equal((await stage.membership())?.members.length, 3);
      assert.equal(stage.volumes.length, 3);
      await canaryLives(stage);
    },
  },
  {
    name: 'removes an etcd member that has no Kubernetes objects, and then completes the scale-up that it blocked',
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      await addByHand(stage, `http://${CLUSTER}-7-abcde.${CLUSTER}.${NAMESPACE}.svc:2380`);
      stage.edit({ replicas: 4 });
      await stage.settled();
    },
    ends: async (stage) => {
      const listed = (await stage.membership())?.members.map(({ name }) => name.slice(0, -6)).toSorted();
      assert.deepEqual(
        listed,
        [0, 1, 2, 3].map((ordinal) => `${CLUSTER}-${ordinal}`),
      );
      await canaryLives(stage);
    },
  },
  {
    name: 'requires manual action for an unknown member, and continues after it is removed',
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      const added = await addByHand(stage, 'http://elsewhere:2380');
      stage.edit({ replicas: 4 });
      await stage.until(reported('MemberListUnknownMember'), 'the unknown member is reported');
      await stage.pass(60_000);
      assert.equal((await stage.membership())?.members.length, 4, 'no member was added or removed');
      await stage.etcd.clients.dial({ url: stage.kubelet.clientURL(stage.podOf(0).metadata.name) }).memberRemove(added);
      await stage.settled();
    },
    ends: async (stage) => {
      assert.equal((await stage.membership())?.members.length, 4);
      await canaryLives(stage);
    },
  },
  {
    name: 'replaces a member whose EtcdMember is deleted in the foreground',
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      const before = stage.member(1).metadata.uid;
      stage.remove(resources.etcdmembers, `${CLUSTER}-1`, 'Foreground');
      await stage.until(
        () => stage.get(resources.etcdmembers, `${CLUSTER}-1`)?.metadata.uid !== before,
        'the EtcdMember is gone',
      );
      await stage.settled();
    },
    ends: canaryLives,
  },
  {
    name: 'replaces an in-memory member that lost its Pod',
    before: (stage) => bootstrapped(stage, memory),
    play: async (stage) => {
      stage.remove(resources.pods, stage.podOf(1).metadata.name);
      await stage.settled();
    },
    ends: async (stage) => {
      assert.equal((await stage.membership())?.members.length, 3);
      await canaryLives(stage);
    },
  },
  {
    name: 'replaces an in-memory member whose Pod was evicted',
    before: (stage) => bootstrapped(stage, memory),
    play: async (stage) => {
      stage.kubelet.evict(stage.podOf(0).metadata.name);
      await stage.settled();
    },
    ends: canaryLives,
  },
  {
    name: 'replaces a member whose volume and Pod were deleted',
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      const { name } = stage.podOf(2).metadata;
      stage.remove(resources.persistentvolumeclaims, name);
      stage.remove(resources.pods, name);
      await stage.settled();
    },
    ends: async (stage) => {
      assert.equal((await stage.membership())?.members.length, 3);
      assert.equal(stage.volumes.length, 3);
      await canaryLives(stage);
    },
  },
  {
    name: 're-adds a learner that lost its Pod before promotion',
    before: (stage) => bootstrapped(stage, memory),
    play: async (stage) => {
      stage.etcd.holdLearners(true);
      stage.edit({ replicas: 4 });
      await stage.until(async () => {
        const learner = (await stage.membership())?.members.find(({ isLearner }) => isLearner);
        return learner !== undefined && stage.pods.length === 4;
      }, 'a learner is starting');
      stage.remove(resources.pods, stage.podOf(3).metadata.name);
      stage.etcd.holdLearners(false);
      await stage.settled();
    },
    ends: async (stage) => {
      assert.equal((await stage.membership())?.members.length, 4);
      await canaryLives(stage);
    },
  },
  {
    name: 'adopts an orphaned running cluster when its EtcdCluster is reapplied',
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      const clusterID = stage.quorum?.status?.clusterID;
      stage.remove(resources.etcdclusters, CLUSTER, 'Orphan');
      await stage.until(() => stage.etcdCluster === undefined, 'the EtcdCluster is gone');
      assert.equal(stage.pods.length, 3, 'all Pods are still running');
      stage.apply({});
      await stage.settled();
      assert.equal(stage.quorum?.status?.clusterID, clusterID);
    },
    ends: async (stage) => {
      const uid = stage.etcdCluster?.metadata.uid;
      for (const { metadata } of stage.pods) assert.equal(metadata.ownerReferences?.[0]?.uid, uid);
      await canaryLives(stage);
    },
  },
  {
    name: 'repairs an orphaned cluster that lost a Pod, and hands it to an EtcdCluster that is applied later',
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      stage.remove(resources.etcdclusters, CLUSTER, 'Orphan');
      await stage.until(() => stage.etcdCluster === undefined, 'the EtcdCluster is gone');
      stage.remove(resources.pods, stage.podOf(1).metadata.name);
      await stage.until(
        () => stage.pods.length === 3 && stage.pods.every((pod) => pod.metadata.labels?.[LABELS.role] === 'voter'),
        'all three members are serving without an EtcdCluster',
      );
      stage.apply({});
      await stage.settled();
    },
    ends: canaryLives,
  },
  ...(['Background', 'Foreground'] as const).map(
    (policy): Scenario => ({
      name: `leaves nothing behind when the EtcdCluster is deleted in the ${policy.toLowerCase()}`,
      before: (stage) => bootstrapped(stage, gone),
      play: async (stage) => {
        stage.remove(resources.etcdclusters, CLUSTER, policy);
        await stage.until(() => stage.members.length === 0 && stage.pods.length === 0, 'everything is gone');
      },
      ends: assertGone,
    }),
  ),
  {
    name: 'leaves nothing behind when the EtcdCluster is deleted during bootstrap',
    play: async (stage) => {
      stage.kubelet.refuse(/-2-/);
      stage.apply(gone);
      await stage.until(() => stage.pods.length === 3, 'the cluster is bootstrapping');
      stage.remove(resources.etcdclusters, CLUSTER);
      await stage.until(() => stage.members.length === 0 && stage.pods.length === 0, 'everything is gone');
    },
    ends: assertGone,
  },
  {
    name: 'bootstraps a new cluster when an EtcdCluster without retention is deleted and immediately reapplied',
    before: (stage) => bootstrapped(stage, gone),
    play: async (stage) => {
      const clusterID = stage.quorum?.status?.clusterID;
      stage.remove(resources.etcdclusters, CLUSTER);
      stage.apply(gone);
      await stage.settled();
      assert.notEqual(stage.quorum?.status?.clusterID, clusterID);
    },
    ends: async (stage) => {
      assert.equal(await stage.read('canary'), undefined, 'it is a new cluster');
      assert.equal(stage.volumes.length, 3);
    },
  },
  ...returnScenarios,
  {
    name: 'rebuilds the EtcdQuorum status after the EtcdQuorum is deleted',
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      const clusterID = stage.quorum?.status?.clusterID;
      stage.remove(resources.etcdquorums, CLUSTER);
      await stage.settled();
      assert.equal(stage.quorum?.status?.clusterID, clusterID);
    },
    ends: canaryLives,
  },
  {
    name: 'does not delay the deletion of a namespace',
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      stage.remove(resources.namespaces, NAMESPACE);
      await stage.until(
        () => stage.store.get({ resource: resources.namespaces, name: NAMESPACE }) === undefined,
        'the namespace is gone',
      );
    },
    ends: assertGone,
  },
  {
    name: 'restarts the bootstrap when a volume is lost before it completes',
    play: async (stage) => {
      stage.kubelet.refuse(/-[12]-/);
      stage.apply({});
      await stage.until(
        () => stage.pods.some(({ status }) => status?.phase === 'Running'),
        'one member is running without quorum',
      );
      const volume = stage.volumes.find(({ metadata }) => metadata.labels?.[LABELS.member] === `${CLUSTER}-2`);
      if (volume !== undefined) {
        stage.store.vanish({
          resource: resources.persistentvolumeclaims,
          namespace: NAMESPACE,
          name: volume.metadata.name,
        });
      }
      await stage.until(() => (stage.quorum?.status?.bootstrap?.attempt ?? 0) > 1, 'a second attempt has started');
      stage.kubelet.refuse(undefined);
      await stage.settled();
    },
    ends: async (stage) => {
      assert.equal((await stage.membership())?.members.length, 3);
      assert.equal(stage.volumes.length, 3);
    },
  },
  {
    name: 'stops a Pod that runs on the data of another cluster, and keeps the volume',
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      const pod = stage.podOf(1);
      // Put another cluster's data in the same directory, as if a user had swapped the volume.
      const { name } = pod.metadata;
      stage.remove(resources.pods, name);
      stage.away(2_000);
      await stage.pass(1_000);
      await foreignData(stage, name);
      await stage.until(
        () => stage.member(1).status?.phase === 'Failed' && stage.pods.length === 2 && reported('ForeignData')(stage),
        'the member is stopped, and the EtcdQuorum reports why',
      );
    },
    ends: async (stage) => {
      assert.equal(stage.volumes.length, 3, 'its volume is kept');
      assert.equal(stage.member(1).status?.conditions?.find(({ type }) => type === 'Ready')?.reason, 'ForeignData');
      await canaryLives(stage);
    },
  },
  {
    name: 'retains foreign data when the cluster is scaled down',
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      const { name } = stage.podOf(1).metadata;
      stage.remove(resources.pods, name);
      stage.away(2_000);
      await stage.pass(1_000);
      await foreignData(stage, name);
      await stage.until(
        () => stage.member(1).status?.phase === 'Failed' && stage.pods.length === 2,
        'the member is stopped',
      );
      stage.edit({ replicas: 2 });
      await stage.settled();
    },
    ends: async (stage) => {
      assert.equal((await stage.membership())?.members.length, 2, 'the stopped member was removed');
      const kept = stage.volumes.filter(({ metadata }) => metadata.labels?.[LABELS.retained] === CLUSTER);
      assert.deepEqual(
        kept.map(({ metadata }) => [metadata.labels?.[LABELS.member], metadata.labels?.[LABELS.cluster]]),
        [[`${CLUSTER}-1`, undefined]],
        'its volume is kept and belongs to no cluster',
      );
      await canaryLives(stage);
    },
  },
  {
    name: 'restarts members one at a time when resources change',
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      const before = new Set(stage.pods.map(({ metadata }) => metadata.uid));
      stage.edit({ resources: { limits: { memory: '512Mi' } } });
      await stage.until(
        ({ pods }) => pods.length === 3 && pods.every(({ metadata }) => !before.has(metadata.uid)),
        'every Pod is recreated',
      );
      await stage.settled();
    },
    ends: async (stage) => {
      for (const { spec } of stage.pods) assert.equal(spec?.containers[0]?.resources?.limits?.memory, '512Mi');
      await canaryLives(stage);
    },
  },
  {
    name: 'adds and removes labels and annotations on existing objects without a restart',
    before: (stage) =>
      bootstrapped(stage, { additionalMetadata: { labels: { team: 'a' }, annotations: { note: 'x' } } }),
    play: async (stage) => {
      const uids = stage.pods.map(({ metadata }) => metadata.uid);
      stage.edit({ additionalMetadata: { labels: { tier: 'gold', team: null }, annotations: { note: null } } });
      await stage.settled();
      assert.deepEqual(
        stage.pods.map(({ metadata }) => metadata.uid),
        uids,
        'no Pod was recreated',
      );
    },
    ends: async (stage) => {
      assert.ok(stage.budget);
      for (const { metadata, kind } of [...stage.pods, ...stage.volumes, stage.budget]) {
        const { labels = {}, annotations = {} } = metadata;
        assert.deepEqual([labels.tier, labels.team, annotations.note], ['gold', undefined, undefined], kind);
      }
      for (const { metadata } of stage.pods) assert.equal(metadata.labels?.[LABELS.role], 'voter');
      await canaryLives(stage);
    },
  },
  {
    name: 'restarts no member when values change to equivalent ones',
    before: (stage) => bootstrapped(stage, { resources: { requests: { memory: '1Gi' } } }),
    play: async (stage) => {
      const uids = stage.pods.map(({ metadata }) => metadata.uid);
      stage.edit({
        resources: { requests: { memory: '1024Mi' } },
        options: { maxTxnOps: 128, autoCompactionMode: 'periodic' },
        progressDeadlineSeconds: 900,
      });
      await stage.settled();
      assert.deepEqual(
        stage.pods.map(({ metadata }) => metadata.uid),
        uids,
      );
    },
    immortal: true,
  },
  {
    name: 'upgrades from one minor version to the next',
    before: (stage) => bootstrapped(stage, { version: '3.5.33' }),
    play: async (stage) => {
      stage.edit({ version: '3.6.16' });
      await stage.until(({ quorum }) => quorum?.status?.version === '3.6.16', 'all members run the new version');
      await stage.settled();
    },
    ends: async (stage) => {
      for (const { status } of stage.members) assert.equal(status?.version, '3.6.16');
      await canaryLives(stage);
    },
  },
  {
    name: 'moves leadership off a cordoned node before its Pod is evicted',
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      const before = stage.leader();
      stage.kubelet.cordon(stage.kubelet.nodeOf(stage.podOf(before).metadata.name));
      await stage.until(() => stage.leader() !== before, 'another member is the leader');
      await stage.settled();
      assert.equal(stage.pods.length, 3);
    },
    ends: canaryLives,
  },
  {
    name: "downgrades to a lower minor version with etcd's downgrade API",
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      stage.edit({ version: '3.5.35' });
      await stage.until(({ quorum }) => quorum?.status?.version === '3.5.35', 'all members run the lower version');
      await stage.settled();
    },
    ends: async (stage) => {
      for (const { status } of stage.members) assert.equal(status?.version, '3.5.35');
      assert.equal(stage.quorum?.status?.downgradableTo, undefined);
      await canaryLives(stage);
    },
  },
  {
    name: 'returns to the higher version when a downgrade is reverted halfway',
    before: async (stage) => {
      await bootstrapped(stage, {});
      stage.kubelet.refuse(/-[01]-/);
      stage.edit({ version: '3.5.35' });
      await stage.until(oneServes('3.5.35'), 'one member runs the lower version');
    },
    play: async (stage) => {
      stage.edit({ version: '3.6.16' });
      stage.kubelet.refuse(undefined);
      await stage.until(({ quorum }) => quorum?.status?.version === '3.6.16', 'all members run the higher version');
      await stage.settled();
    },
    ends: async (stage) => {
      assert.equal(stage.quorum?.status?.downgradableTo, undefined);
      await canaryLives(stage);
    },
  },
  {
    name: 'returns to the lower version when an upgrade is reverted halfway',
    before: async (stage) => {
      await bootstrapped(stage, { version: '3.5.35' });
      stage.kubelet.refuse(/-[01]-/);
      stage.edit({ version: '3.6.16' });
      await stage.until(oneServes('3.6.16'), 'one member runs the higher version');
    },
    play: async (stage) => {
      stage.edit({ version: '3.5.35' });
      stage.kubelet.refuse(undefined);
      await stage.until(({ quorum }) => quorum?.status?.version === '3.5.35', 'all members run the old version');
      await stage.settled();
      assert.equal(
        stage.steps.get('Downgrade'),
        undefined,
        'the storage version never changed, so no downgrade is needed',
      );
    },
    ends: canaryLives,
  },
  {
    name: 'restarts a member with its current version until etcd has downgraded its storage version',
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      stage.kubelet.refuse(/-1-/);
      const pod = stage.podOf(1);
      stage.remove(resources.pods, pod.metadata.name);
      stage.edit({ version: '3.5.35' });
      await stage.pass(20_000);
      assert.equal(
        stage.steps.get('Downgrade'),
        undefined,
        'etcd cannot downgrade its storage version while a member is down',
      );
      assert.equal(stage.member(1).spec.version, '3.6.16');
      stage.kubelet.refuse(undefined);
      await stage.until(({ quorum }) => quorum?.status?.version === '3.5.35', 'all members run the lower version');
      await stage.settled();
    },
    ends: canaryLives,
    immortal: true,
  },
  {
    name: 'reverts a scale-up whose new member is unschedulable',
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      stage.kubelet.refuse(/-3-/);
      stage.edit({ replicas: 4 });
      await stage.until(async () => (await stage.membership())?.members.length === 4, 'a learner is listed');
      stage.edit({ replicas: 3 });
      await stage.settled();
    },
    ends: async (stage) => {
      assert.equal((await stage.membership())?.members.length, 3);
      assert.equal(stage.volumes.length, 3);
      await canaryLives(stage);
    },
  },
  {
    name: 'replaces a voter that lost its volume before it ever ran',
    play: async (stage) => {
      stage.kubelet.refuse(/-2-/);
      stage.apply({});
      await stage.until(
        ({ quorum }) => quorum?.status?.clusterID !== undefined,
        'two of three members have bootstrapped',
      );
      await stage.put('canary', 'alive');
      const volume = stage.volumes.find(({ metadata }) => metadata.labels?.[LABELS.member] === `${CLUSTER}-2`);
      assert.ok(volume);
      const { name } = volume.metadata;
      stage.store.vanish({ resource: resources.persistentvolumeclaims, namespace: NAMESPACE, name });
      stage.kubelet.refuse(undefined);
      await stage.settled();
    },
    ends: async (stage) => {
      assert.equal((await stage.membership())?.members.length, 3);
      assert.equal(stage.volumes.length, 3);
      await canaryLives(stage);
    },
  },
  {
    name: 'waits for the EtcdQuorum to be rebuilt when it is deleted during a scale-up',
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      stage.edit({ replicas: 5 });
      await stage.until(
        async () => ((await stage.membership())?.members.length ?? 0) > 3,
        'the fourth member is listed',
      );
      stage.remove(resources.etcdquorums, CLUSTER);
      await stage.settled();
    },
    ends: async (stage) => {
      assert.equal((await stage.membership())?.members.length, 5);
      assert.equal(stage.volumes.length, 5);
      await canaryLives(stage);
    },
  },
  {
    name: 'replaces a member on a lost node after its EtcdMember is deleted',
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      const pod = stage.podOf(1).metadata.name;
      stage.kubelet.loseNode(stage.kubelet.nodeOf(pod));
      await stage.until(({ quorum }) => quorum?.status?.phase === 'Degraded', 'the loss is reported');
      await stage.pass(60_000);
      assert.equal((await stage.membership())?.members.length, 3, 'the unreachable member is still listed');
      stage.remove(resources.etcdmembers, `${CLUSTER}-1`);
      await stage.until(
        async () =>
          (await stage.membership())?.members.every(({ name }) => name !== pod) === true &&
          stage.quorum?.status?.phase === 'Running',
        'the replacement is running',
      );
    },
    ends: canaryLives,
    immortal: true,
  },
  ...nodeScenarios,
  ...recoveryScenarios,
  ...restoreScenarios,
  ...seedingScenarios,
  {
    name: 'creates and deletes nothing while the API server does not serve EtcdClusters yet',
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      stage.between(async (call, happen) => {
        if (call.what.startsWith('get etcdclusters')) {
          throw new KubeError('NotServed', `${call.what}: NotServed (404): the server could not find the resource`);
        }
        return happen();
      });
      stage.remove(resources.etcdmembers, `${CLUSTER}-0`);
      stage.remove(resources.pods, stage.podOf(1).metadata.name);
      const writes = stage.writes.length;
      await stage.pass(30_000);
      const deletions = stage.writes
        .slice(writes)
        .filter((what) => what.startsWith('delete') || what.startsWith('create'));
      assert.deepEqual(deletions, []);
      stage.between(undefined);
      await stage.settled();
    },
    ends: canaryLives,
    immortal: true,
  },
  {
    name: 'waits while a quota rejects Pods, and then bootstraps the cluster',
    play: async (stage) => {
      stage.between(async (call, happen) => {
        if (call.what.startsWith('create pods')) throw quota();
        return happen();
      });
      stage.apply({});
      await stage.until(reported('PodRefused'), 'the rejection is reported');
      await stage.pass(60_000);
      stage.between(undefined);
      await stage.settled();
    },
    ends: async (stage) => {
      assert.equal((await stage.membership())?.members.length, 3);
      assert.equal(stage.volumes.length, 3);
    },
    immortal: true,
  },
  {
    name: 'recovers from the survivor of a quorum loss after confirmation, and keeps the old volumes until all members are serving',
    before: async (stage) => {
      await bootstrapped(stage, {});
      const [first, second] = [stage.podOf(0), stage.podOf(1)];
      const lost = [first, second].map(({ metadata }) => metadata.name);
      const volumes = lost.map((name) => stage.get(resources.persistentvolumeclaims, name));
      // Two nodes are lost with their disks, and a user deletes their Pods and volumes.
      stage.away(1_000);
      for (const name of lost) stage.remove(resources.pods, name);
      for (const volume of volumes)
        if (volume !== undefined) stage.remove(resources.persistentvolumeclaims, volume.metadata.name);
      await stage.until(reported('QuorumLost'), 'quorum loss is reported');
      await stage.pass(10_000);
    },
    play: async (stage) => {
      const clusterID = stage.quorum?.status?.clusterID ?? '';
      assert.deepEqual(
        stage.quorum?.status?.survivors?.map(({ member }) => member),
        [`${CLUSTER}-2`],
      );
      stage.edit({ recovery: { survivor: `${CLUSTER}-2`, clusterID, acceptDataLoss: true } });
      await stage.until(({ quorum }) => quorum?.status?.clusterID !== clusterID, 'the cluster has a new ID');
      await stage.settled();
      await stage.until(({ volumes }) => volumes.length === 3, 'the lost volumes are gone');
    },
    ends: async (stage) => {
      await canaryLives(stage);
      const { recovered = [], clusterID } = stage.quorum?.status ?? {};
      assert.equal(recovered.length, 1);
      assert.equal(recovered[0]?.clusterID, clusterID);
      assert.ok(recovered[0]?.verifiedAt, 'the controller compared the members before it deleted the old volumes');
      assert.equal((await stage.membership())?.members.length, 3);
      assert.equal(stage.volumes.length, 3);
    },
  },
];

const quota = (): KubeError =>
  new KubeError('Forbidden', 'create pods: Forbidden (403): exceeded quota: pods, requested: 1, used: 3, limited: 3', {
    status: 403,
  });

/** Adds a learner, as `etcdctl member add --learner` does, and returns its ID. */
export const addByHand = async (stage: Stage, url: string): Promise<string> => {
  const client = stage.etcd.clients.dial({ url: stage.kubelet.clientURL(stage.podOf(0).metadata.name) });
  return (await client.memberAddLearner([url])).memberId;
};

/** Writes another cluster's data to this Pod's volume, in the Pod's data directory. */
export const foreignData = async (stage: Stage, pod: string): Promise<void> => {
  const volume = stage.get(resources.persistentvolumeclaims, pod);
  assert.ok(volume);
  const process = stage.etcd.start({
    disk: 'elsewhere',
    version: '3.6.16',
    clientURL: 'http://elsewhere:2379',
    metricsURL: 'http://elsewhere:2381',
    configFile: [
      `name: ${pod}`,
      `data-dir: /var/lib/etcd/${pod}`,
      'initial-advertise-peer-urls: http://elsewhere:2380',
      'advertise-client-urls: http://elsewhere:2379',
      `initial-cluster: ${pod}=http://elsewhere:2380`,
      'initial-cluster-state: new',
      'initial-cluster-token: elsewhere',
    ].join('\n'),
  });
  stage.stranger((await stage.etcd.clients.dial({ url: process.clientURL }).status()).clusterId);
  stage.etcd.stop(process.clientURL);
  stage.etcd.copyDisk('elsewhere', volume.metadata.uid);
};
