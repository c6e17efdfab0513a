/**
 * Whole stories of a cluster, in which a person edits objects and faults happen. Each has the same end, even if the runtime dies
 * several times on the way.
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
/** The volumes are deleted together with the claim. */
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
    name: `forms a cluster of ${String(replicas)} ${String(where)}`,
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
    name: 'adds members and replaces one while no client writes, so that etcd sends new members a snapshot',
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
    name: 'puts the labels back on a Pod and on a volume from which a person took them',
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
      await stage.until(({ volumes, pods }) => [...volumes, ...pods].every(labelled), 'they have their labels');
      await stage.settled();
      assert.equal(stage.podOf(1).metadata.uid, pod.uid, 'the runtime did not replace the Pod');
      assert.equal(stage.podOf(2).metadata.name, volume);
    },
    ends: canaryLives,
  },
  {
    name: 'enlarges the volumes when the claim asks for it',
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
    name: 'forms a new cluster only after the last volume of an orphaned cluster is gone',
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      stage.remove(resources.etcdclusters, CLUSTER, 'Orphan');
      await stage.until(({ etcdCluster }) => etcdCluster === undefined, 'the claim is gone');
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
    name: "does not change a disruption budget that has the cluster's name and belongs to another application, and reports it",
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
    name: 'starts a member again on its volume after its Pod was deleted',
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
    name: 'takes a restarted member out of the client Service until its identity is checked',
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
    name: 'replaces a member whose volume was emptied, after several starts have failed',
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
        'it counts as one repair, even if the runtime died',
      );
      await canaryLives(stage);
    },
  },
  {
    name: 'replaces the member whose data differs from that of the majority, and lets clients write again',
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      const pod = stage.podOf(1).metadata.name;
      stage.etcd.corrupt(stage.kubelet.diskOf(pod));
      // etcd may name a good member in its alarm.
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
      ['defragments full databases with little data one by one, and then clears the alarm', true],
      ['finds the space that a compaction freed, although etcd does not count it while it refuses writes', false],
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
    name: 'starts every member again after all Pods were deleted',
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      for (const { metadata } of stage.pods) stage.remove(resources.pods, metadata.name);
      await stage.settled();
    },
    ends: canaryLives,
  },
  {
    name: 'starts every member again after all Pods were evicted at once',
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
        'paused',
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
        await stage.until(({ pods, quorum }) => pods.length === 0 && quorum?.status?.phase === 'Paused', 'paused');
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
    name: 'scales a memory cluster from three to five',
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
      assert.equal(stage.members.length, 3, 'the function dropped the members that left');
    },
    ends: async (stage) => {
      assert.equal((await stage.membership())?.members.length, 3);
      assert.equal(stage.volumes.length, 3);
      await canaryLives(stage);
    },
  },
  {
    name: 'scales from three to one, the leader last',
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      stage.edit({ replicas: 1 });
      await stage.settled();
    },
    ends: canaryLives,
  },
  {
    name: 'replaces a member that a person deleted',
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      const before = stage.member(0);
      stage.remove(resources.etcdmembers, `${CLUSTER}-0`);
      await stage.until(
        () => stage.get(resources.etcdmembers, `${CLUSTER}-0`)?.metadata.uid !== before.metadata.uid,
        'gone',
      );
      await stage.settled();
      assert.notEqual(stage.member(0).status?.memberID, before.status?.memberID, 'another member took its place');
    },
    ends: async (stage) => {
      assert.equal((await stage.membership())?.members.length, 3);
      assert.equal(stage.volumes.length, 3);
      await canaryLives(stage);
    },
  },
  {
    name: 'removes a listed member that has no objects left, and then finishes the scale-up that had to wait for this',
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
    name: 'asks a person about a member that was added under a foreign name, and continues after it was removed',
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      const added = await addByHand(stage, 'http://elsewhere:2380');
      stage.edit({ replicas: 4 });
      await stage.until(reported('MemberListUnknownMember'), 'the runtime asks about the member');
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
    name: 'replaces a member that a person deleted in the foreground',
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      const before = stage.member(1).metadata.uid;
      stage.remove(resources.etcdmembers, `${CLUSTER}-1`, 'Foreground');
      await stage.until(() => stage.get(resources.etcdmembers, `${CLUSTER}-1`)?.metadata.uid !== before, 'gone');
      await stage.settled();
    },
    ends: canaryLives,
  },
  {
    name: 'replaces a member with data in memory that lost its Pod',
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
    name: 'replaces a member with data in memory whose Pod was evicted',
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
    name: 'adds a learner anew that lost its Pod before it could vote',
    before: (stage) => bootstrapped(stage, memory),
    play: async (stage) => {
      stage.etcd.holdLearners(true);
      stage.edit({ replicas: 4 });
      await stage.until(async () => {
        const learner = (await stage.membership())?.members.find(({ isLearner }) => isLearner);
        return learner !== undefined && stage.pods.length === 4;
      }, 'a learner starts');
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
    name: 'takes over the running cluster when an orphaned claim is applied again',
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      const clusterID = stage.quorum?.status?.clusterID;
      stage.remove(resources.etcdclusters, CLUSTER, 'Orphan');
      await stage.until(() => stage.etcdCluster === undefined, 'the claim is gone');
      assert.equal(stage.pods.length, 3, 'all Pods still run');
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
    name: 'repairs an orphaned cluster that lost a Pod, and gives it to a claim that is applied later',
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      stage.remove(resources.etcdclusters, CLUSTER, 'Orphan');
      await stage.until(() => stage.etcdCluster === undefined, 'the claim is gone');
      stage.remove(resources.pods, stage.podOf(1).metadata.name);
      await stage.until(
        () => stage.pods.length === 3 && stage.pods.every((pod) => pod.metadata.labels?.[LABELS.role] === 'voter'),
        'all three members serve without a claim',
      );
      stage.apply({});
      await stage.settled();
    },
    ends: canaryLives,
  },
  ...(['Background', 'Foreground'] as const).map(
    (policy): Scenario => ({
      name: `leaves nothing behind when the claim is deleted in the ${policy.toLowerCase()}`,
      before: (stage) => bootstrapped(stage, gone),
      play: async (stage) => {
        stage.remove(resources.etcdclusters, CLUSTER, policy);
        await stage.until(() => stage.members.length === 0 && stage.pods.length === 0, 'everything is gone');
      },
      ends: assertGone,
    }),
  ),
  {
    name: 'leaves nothing behind when the claim is deleted while the cluster forms',
    play: async (stage) => {
      stage.kubelet.refuse(/-2-/);
      stage.apply(gone);
      await stage.until(() => stage.pods.length === 3, 'it forms');
      stage.remove(resources.etcdclusters, CLUSTER);
      await stage.until(() => stage.members.length === 0 && stage.pods.length === 0, 'everything is gone');
    },
    ends: assertGone,
  },
  {
    name: 'forms a new cluster when a claim without retention is deleted and applied again at once',
    before: (stage) => bootstrapped(stage, gone),
    play: async (stage) => {
      const clusterID = stage.quorum?.status?.clusterID;
      stage.remove(resources.etcdclusters, CLUSTER);
      stage.apply(gone);
      await stage.settled();
      assert.notEqual(stage.quorum?.status?.clusterID, clusterID);
    },
    ends: async (stage) => {
      assert.equal(await stage.read('canary'), undefined, 'it is another cluster');
      assert.equal(stage.volumes.length, 3);
    },
  },
  ...returnScenarios,
  {
    name: 'writes the record again after the EtcdQuorum was deleted',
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
    name: 'begins again when a volume is lost before the cluster has formed',
    play: async (stage) => {
      stage.kubelet.refuse(/-[12]-/);
      stage.apply({});
      await stage.until(
        () => stage.pods.some(({ status }) => status?.phase === 'Running'),
        'one runs, without a quorum',
      );
      const volume = stage.volumes.find(({ metadata }) => metadata.labels?.[LABELS.member] === `${CLUSTER}-2`);
      if (volume !== undefined) {
        stage.store.vanish({
          resource: resources.persistentvolumeclaims,
          namespace: NAMESPACE,
          name: volume.metadata.name,
        });
      }
      await stage.until(() => (stage.quorum?.status?.bootstrap?.attempt ?? 0) > 1, 'a second attempt');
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
      // The volume now has the data of another cluster, in the same directory, as if a person had exchanged it.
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
    name: 'keeps refused data when a person makes the cluster smaller',
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      const { name } = stage.podOf(1).metadata;
      stage.remove(resources.pods, name);
      stage.away(2_000);
      await stage.pass(1_000);
      await foreignData(stage, name);
      await stage.until(() => stage.member(1).status?.phase === 'Failed' && stage.pods.length === 2, 'it is stopped');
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
    name: 'restarts one member after the other for a change of resources',
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      const before = new Set(stage.pods.map(({ metadata }) => metadata.uid));
      stage.edit({ resources: { limits: { memory: '512Mi' } } });
      await stage.until(
        ({ pods }) => pods.length === 3 && pods.every(({ metadata }) => !before.has(metadata.uid)),
        'every Pod is another one',
      );
      await stage.settled();
    },
    ends: async (stage) => {
      for (const { spec } of stage.pods) assert.equal(spec?.containers[0]?.resources?.limits?.memory, '512Mi');
      await canaryLives(stage);
    },
  },
  {
    name: 'writes new labels and annotations to running objects and removes old ones, without a restart',
    before: (stage) =>
      bootstrapped(stage, { additionalMetadata: { labels: { team: 'a' }, annotations: { note: 'x' } } }),
    play: async (stage) => {
      const uids = stage.pods.map(({ metadata }) => metadata.uid);
      stage.edit({ additionalMetadata: { labels: { tier: 'gold', team: null }, annotations: { note: null } } });
      await stage.settled();
      assert.deepEqual(
        stage.pods.map(({ metadata }) => metadata.uid),
        uids,
        'no Pod was made anew',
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
    name: 'restarts no member when only the spelling of a value changes',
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
    name: 'moves leadership off a node that is cordoned, before its Pod is evicted',
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      const before = stage.leader();
      stage.kubelet.cordon(stage.kubelet.nodeOf(stage.podOf(before).metadata.name));
      await stage.until(() => stage.leader() !== before, 'another member leads');
      await stage.settled();
      assert.equal(stage.pods.length, 3);
    },
    ends: canaryLives,
  },
  {
    name: "returns to a lower minor version with etcd's own downgrade",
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
    name: 'returns to the higher version when a person undoes a downgrade halfway',
    before: async (stage) => {
      await bootstrapped(stage, {});
      stage.kubelet.refuse(/-[01]-/);
      stage.edit({ version: '3.5.35' });
      await stage.until(oneServes('3.5.35'), 'one runs the lower version');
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
    name: 'returns to the lower version when a person undoes an upgrade halfway',
    before: async (stage) => {
      await bootstrapped(stage, { version: '3.5.35' });
      stage.kubelet.refuse(/-[01]-/);
      stage.edit({ version: '3.6.16' });
      await stage.until(oneServes('3.6.16'), 'one runs the higher version');
    },
    play: async (stage) => {
      stage.edit({ version: '3.5.35' });
      stage.kubelet.refuse(undefined);
      await stage.until(({ quorum }) => quorum?.status?.version === '3.5.35', 'all members run the old version');
      await stage.settled();
      assert.equal(stage.steps.get('Downgrade'), undefined, 'etcd never changed its data, so it need not rewrite it');
    },
    ends: canaryLives,
  },
  {
    name: 'starts a member with its old version again until etcd has rewritten its data for the lower one',
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      stage.kubelet.refuse(/-1-/);
      const pod = stage.podOf(1);
      stage.remove(resources.pods, pod.metadata.name);
      stage.edit({ version: '3.5.35' });
      await stage.pass(20_000);
      assert.equal(stage.steps.get('Downgrade'), undefined, 'etcd cannot rewrite its data while a member is down');
      assert.equal(stage.member(1).spec.version, '3.6.16');
      stage.kubelet.refuse(undefined);
      await stage.until(({ quorum }) => quorum?.status?.version === '3.5.35', 'all members run the lower version');
      await stage.settled();
    },
    ends: canaryLives,
    immortal: true,
  },
  {
    name: 'undoes a scale-up whose new member finds no node',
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
      await stage.until(({ quorum }) => quorum?.status?.clusterID !== undefined, 'two of three have formed');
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
    name: 'waits for the record when the EtcdQuorum is deleted in the middle of a scale-up',
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      stage.edit({ replicas: 5 });
      await stage.until(async () => ((await stage.membership())?.members.length ?? 0) > 3, 'the fourth is listed');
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
    name: 'replaces a member on a lost node after a person deleted its EtcdMember',
    before: (stage) => bootstrapped(stage, {}),
    play: async (stage) => {
      const pod = stage.podOf(1).metadata.name;
      stage.kubelet.loseNode(stage.kubelet.nodeOf(pod));
      await stage.until(({ quorum }) => quorum?.status?.phase === 'Degraded', 'the loss is reported');
      await stage.pass(60_000);
      assert.equal((await stage.membership())?.members.length, 3, 'the silent member is still listed');
      stage.remove(resources.etcdmembers, `${CLUSTER}-1`);
      await stage.until(
        async () =>
          (await stage.membership())?.members.every(({ name }) => name !== pod) === true &&
          stage.quorum?.status?.phase === 'Running',
        'another member runs',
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
    name: 'makes and deletes nothing while the API server does not serve the claims yet',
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
    name: 'waits while a quota refuses Pods, and then forms the cluster',
    play: async (stage) => {
      stage.between(async (call, happen) => {
        if (call.what.startsWith('create pods')) throw quota();
        return happen();
      });
      stage.apply({});
      await stage.until(reported('PodRefused'), 'the refusal is reported');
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
    name: "continues from the survivor of a lost quorum after a person's consent, and keeps the old volumes until all members serve",
    before: async (stage) => {
      await bootstrapped(stage, {});
      const [first, second] = [stage.podOf(0), stage.podOf(1)];
      const lost = [first, second].map(({ metadata }) => metadata.name);
      const claims = lost.map((name) => stage.get(resources.persistentvolumeclaims, name));
      // Two nodes are lost with their disks, and a person deletes their Pods and volumes.
      stage.away(1_000);
      for (const name of lost) stage.remove(resources.pods, name);
      for (const etcdCluster of claims)
        if (etcdCluster !== undefined) stage.remove(resources.persistentvolumeclaims, etcdCluster.metadata.name);
      await stage.until(reported('QuorumLost'), 'quorum is reported lost');
      await stage.pass(10_000);
    },
    play: async (stage) => {
      const clusterID = stage.quorum?.status?.clusterID ?? '';
      assert.deepEqual(
        stage.quorum?.status?.survivors?.map(({ member }) => member),
        [`${CLUSTER}-2`],
      );
      stage.edit({ recovery: { survivor: `${CLUSTER}-2`, clusterID, acceptDataLoss: true } });
      await stage.until(({ quorum }) => quorum?.status?.clusterID !== clusterID, 'the cluster has another ID');
      await stage.settled();
      await stage.until(({ volumes }) => volumes.length === 3, 'the lost volumes are gone');
    },
    ends: async (stage) => {
      await canaryLives(stage);
      const { recovered = [], clusterID } = stage.quorum?.status ?? {};
      assert.equal(recovered.length, 1);
      assert.equal(recovered[0]?.clusterID, clusterID);
      assert.ok(recovered[0]?.verifiedAt, 'the runtime compared the members before it deleted the old volumes');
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

/** Puts the data of another cluster onto the volume of this Pod, in the directory that the Pod uses. */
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
