/**
 * Cluster lifecycle scenarios with user edits and faults. Each must reach the same final state even if the controller
 * crashes several times along the way.
 */

import assert from 'node:assert/strict';
import { LABELS, ROLE_VOTER } from '../../api/names.ts';
import { KubeError, type KubeObject, resources, type Stored } from '../../runtime/ports/kube.ts';
import type { Obj } from '../fakes/fake-kube-store.ts';
import { assertCanary, bootstrapped } from './canary.ts';
import { undeleteScenarios } from './deletion/undelete-scenarios.ts';
import { assertGone } from './final-state.ts';
import { CLUSTER, type Harness, NAMESPACE } from './harness.ts';
import { earlyVolumeScenarios } from './members/early-volume-scenarios.ts';
import { moveScenarios } from './members/move-scenarios.ts';
import { nodeScenarios } from './members/node-scenarios.ts';
import { correctedScenarios } from './members/spec-correction-scenarios.ts';
import { archiveSourceScenarios } from './restore/archive-source-scenarios.ts';
import { disasterScenarios } from './restore/disaster-scenarios.ts';
import { recoveryScenarios } from './restore/recovery-scenarios.ts';
import { recreatedVolumeScenarios } from './restore/recreated-volume-scenarios.ts';
import { restoreScenarios } from './restore/restore-scenarios.ts';
import { seedingScenarios } from './restore/seeding-scenarios.ts';
import type { Scenario } from './scenario.ts';
import { authScenarios } from './security/auth-scenarios.ts';
import { caScenarios } from './security/ca-scenarios.ts';
import { generatedPeerScenarios } from './security/generated-peer-scenarios.ts';
import { tlsScenarios } from './security/tls-scenarios.ts';
import { defragScenarios } from './storage/defrag-scenarios.ts';
import { adoptionScenarios } from './takeover/adoption-scenarios.ts';
import { takeoverScenarios } from './takeover/takeover-scenarios.ts';

const writable = (harness: Harness): Promise<boolean> =>
  harness.put('probe', 'written').then(
    () => true,
    () => false,
  );
/** A spec whose volumes are deleted together with the EtcdCluster. */
const noRetention = { storage: { size: '1Gi', retainFor: '0h' } };
const memory = { storage: { medium: 'Memory', size: '256Mi' } };

const hasVoterAt =
  (version: string) =>
  ({ pods }: Harness): boolean =>
    pods.some(
      ({ spec, metadata }) =>
        spec?.containers[0]?.image?.endsWith(`:v${version}`) === true && metadata.labels?.[LABELS.role] === ROLE_VOTER,
    );

const reported = (reason: string) => (harness: Harness) =>
  (harness.quorum?.status?.conditions ?? []).some((condition) => condition.reason === reason);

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

export const scenarios: readonly Scenario[] = [
  ...bootstraps,
  ...tlsScenarios,
  ...generatedPeerScenarios,
  ...authScenarios,
  ...caScenarios,
  ...defragScenarios,
  ...correctedScenarios,
  ...takeoverScenarios,
  ...adoptionScenarios,
  ...earlyVolumeScenarios,
  ...moveScenarios,
  {
    name: 'adds and replaces members that receive a Raft snapshot while no client is writing',
    setup: (harness) => bootstrapped(harness, { replicas: 1 }),
    run: async (harness) => {
      harness.etcd.sendSnapshots();
      harness.edit({ replicas: 3 });
      await harness.settled();
      harness.remove(resources.persistentvolumeclaims, harness.podOf(1).metadata.name);
      harness.remove(resources.pods, harness.podOf(1).metadata.name);
      await harness.settled();
    },
    verify: async (harness) => {
      assert.equal((await harness.membership())?.members.length, 3);
      await assertCanary(harness);
    },
  },
  {
    name: 'restores labels that were removed from a Pod and a volume',
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      const pod = harness.podOf(1).metadata;
      const { name: volume } = harness.podOf(2).metadata;
      const strip = ({ metadata }: Stored<KubeObject>): void => {
        metadata.labels = {};
      };
      harness.change(resources.pods, pod.name, strip);
      harness.change(resources.persistentvolumeclaims, volume, strip);
      harness.change(resources.pods, harness.podOf(0).metadata.name, ({ metadata: { labels = {} } }) => {
        delete labels['app.kubernetes.io/name'];
      });
      const labelled = ({ metadata: { labels } }: Stored<KubeObject>): boolean =>
        [LABELS.member, 'app.kubernetes.io/name'].every((key) => labels?.[key] !== undefined);
      await harness.until(({ volumes, pods }) => [...volumes, ...pods].every(labelled), 'the labels are restored');
      await harness.settled();
      assert.equal(harness.podOf(1).metadata.uid, pod.uid, 'the controller did not replace the Pod');
      assert.equal(harness.podOf(2).metadata.name, volume);
    },
    verify: assertCanary,
  },
  {
    name: 'expands the volumes when the storage size is increased',
    setup: (harness) => bootstrapped(harness, { storage: { size: '1Gi' } }),
    run: async (harness) => {
      harness.edit({ storage: { size: '2Gi' } });
      await harness.settled();
    },
    verify: (harness) => {
      const sizes = harness.volumes.map(({ spec }) => spec?.resources?.requests?.storage);
      assert.deepEqual(sizes, ['2Gi', '2Gi', '2Gi']);
    },
  },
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
    name: "reports, but does not modify, another application's disruption budget that has the cluster's name",
    run: async (harness) => {
      const spec = { maxUnavailable: 1, selector: { matchLabels: { app: 'orders' } } };
      const metadata = { name: CLUSTER, namespace: NAMESPACE };
      harness.store.create(resources.poddisruptionbudgets, { metadata, spec } as unknown as Obj, 'user');
      harness.apply({});
      await harness.settled();
      await harness.until(reported('BudgetTaken'), 'the budget is reported');
      assert.ok(harness.events.some(({ reason }) => reason === 'BudgetTaken'));
    },
    verify: ({ budget }) => assert.equal(budget?.spec?.maxUnavailable, 1),
    skipCrashes: true,
  },
  {
    name: 'restarts a member on its volume after its Pod is deleted',
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      const before = harness.member(1).status?.memberID;
      const pod = harness.podOf(1);
      harness.remove(resources.pods, pod.metadata.name);
      await harness.settled();
      assert.equal(harness.member(1).status?.memberID, before, 'the same member came back');
      assert.notEqual(harness.podOf(1).metadata.uid, pod.metadata.uid);
    },
    verify: assertCanary,
  },
  {
    name: 'removes a restarted member from the client Service until its identity is verified',
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      harness.kubelet.kill(harness.podOf(2).metadata.name);
      await harness.settled();
    },
    verify: async (harness) => {
      assert.equal(harness.podOf(2).status?.containerStatuses?.[0]?.restartCount, 1);
      await assertCanary(harness);
    },
  },
  {
    name: 'replaces a member whose volume was wiped, after several failed starts',
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      const pod = harness.podOf(1).metadata.name;
      harness.etcd.wipe(harness.kubelet.diskOf(pod));
      harness.kubelet.kill(pod);
      await harness.settled();
      assert.notEqual(harness.podOf(1).metadata.name, pod);
    },
    verify: async (harness) => {
      assert.deepEqual(
        harness.quorum?.status?.repairs?.map(({ member, cause, count }) => [member, cause, count]),
        [[harness.member(1).metadata.name, 'VolumeEmpty', 1]],
        'it counts as one repair, even if the controller crashed',
      );
      await assertCanary(harness);
    },
  },
  {
    name: "replaces the member whose data differs from the majority's, and makes the cluster writable again",
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      const pod = harness.podOf(1).metadata.name;
      harness.etcd.corrupt(harness.kubelet.diskOf(pod));
      // The alarm may name a healthy member.
      const named = harness.member(2).status?.memberID;
      assert.ok(named);
      harness.etcd.raiseAlarm(named, 'CORRUPT');
      await harness.until(writable, 'clients can write again');
      await harness.settled();
      assert.notEqual(harness.podOf(1).metadata.name, pod);
    },
    verify: async (harness) => {
      await harness.put('after', 'the alarm');
      await assertCanary(harness);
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
      setup: (harness) => bootstrapped(harness, {}),
      run: async (harness) => {
        for (const { metadata } of harness.pods) {
          harness.etcd.fragment(harness.kubelet.diskOf(metadata.name), 2n << 30n, { counted });
        }
        const full = harness.member(0).status?.memberID;
        assert.ok(full);
        harness.etcd.raiseAlarm(full, 'NOSPACE');
        await harness.until(writable, 'clients can write again');
        await harness.settled();
      },
      verify: async (harness) => {
        await harness.put('after', 'the alarm');
        await assertCanary(harness);
      },
    }),
  ),
  {
    name: 'restarts every member after all Pods are deleted',
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      for (const { metadata } of harness.pods) harness.remove(resources.pods, metadata.name);
      await harness.settled();
    },
    verify: assertCanary,
  },
  {
    name: 'restarts every member after all Pods are evicted at once',
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      for (const { metadata } of harness.pods) harness.kubelet.evict(metadata.name);
      await harness.settled();
    },
    verify: assertCanary,
  },
  {
    name: 'pauses at zero replicas, keeps all volumes and identities, and resumes',
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      harness.edit({ replicas: 0 });
      await harness.until(
        ({ pods, quorum, last }) =>
          pods.length === 0 && quorum?.status?.phase === 'Paused' && last?.decision.step.do === 'Wait',
        'the cluster is paused',
      );
      assert.equal(harness.volumes.length, 3);
      assert.equal(harness.members.length, 3);
      harness.edit({ replicas: 3 });
      await harness.settled();
    },
    verify: assertCanary,
  },
  {
    name: 'resumes with all old members before it adds or removes one',
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      for (const replicas of [5, 1]) {
        harness.edit({ replicas: 0 });
        await harness.until(
          ({ pods, quorum }) => pods.length === 0 && quorum?.status?.phase === 'Paused',
          'the cluster is paused',
        );
        harness.edit({ replicas });
        await harness.settled();
        assert.equal((await harness.membership())?.members.length, replicas);
      }
    },
    verify: assertCanary,
    skipCrashes: true,
  },
  {
    name: 'scales from one to three',
    setup: (harness) => bootstrapped(harness, { replicas: 1 }),
    run: async (harness) => {
      harness.edit({ replicas: 3 });
      await harness.settled();
    },
    verify: async (harness) => {
      assert.equal((await harness.membership())?.members.length, 3);
      await assertCanary(harness);
    },
  },
  {
    name: 'scales an in-memory cluster from three to five',
    setup: (harness) => bootstrapped(harness, memory),
    run: async (harness) => {
      harness.edit({ replicas: 5 });
      await harness.settled();
    },
    verify: assertCanary,
  },
  {
    name: 'scales from five to three',
    setup: (harness) => bootstrapped(harness, { replicas: 5 }),
    run: async (harness) => {
      harness.edit({ replicas: 3 });
      await harness.settled();
      assert.equal(harness.members.length, 3, 'the function dropped the EtcdMembers of the removed members');
    },
    verify: async (harness) => {
      assert.equal((await harness.membership())?.members.length, 3);
      assert.equal(harness.volumes.length, 3);
      await assertCanary(harness);
    },
  },
  {
    name: 'scales from three to one, removing the leader last',
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      harness.edit({ replicas: 1 });
      await harness.settled();
    },
    verify: assertCanary,
  },
  {
    name: 'replaces a member whose EtcdMember is deleted',
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      const before = harness.member(0);
      harness.remove(resources.etcdmembers, `${CLUSTER}-0`);
      await harness.until(
        () => harness.get(resources.etcdmembers, `${CLUSTER}-0`)?.metadata.uid !== before.metadata.uid,
        'the EtcdMember is gone',
      );
      await harness.settled();
      assert.notEqual(harness.member(0).status?.memberID, before.status?.memberID, 'the member is replaced');
    },
    verify: async (harness) => {
      assert.equal((await harness.membership())?.members.length, 3);
      assert.equal(harness.volumes.length, 3);
      await assertCanary(harness);
    },
  },
  {
    name: 'removes an etcd member that has no Kubernetes objects, and then completes the scale-up that it blocked',
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      await addLearnerManually(harness, `http://${CLUSTER}-7-abcde.${CLUSTER}.${NAMESPACE}.svc:2380`);
      harness.edit({ replicas: 4 });
      await harness.settled();
    },
    verify: async (harness) => {
      const listed = (await harness.membership())?.members.map(({ name }) => name.slice(0, -6)).toSorted();
      assert.deepEqual(
        listed,
        [0, 1, 2, 3].map((ordinal) => `${CLUSTER}-${ordinal}`),
      );
      await assertCanary(harness);
    },
  },
  {
    name: 'requires manual action for an unknown member, and continues after it is removed',
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      const added = await addLearnerManually(harness, 'http://elsewhere:2380');
      harness.edit({ replicas: 4 });
      await harness.until(reported('MemberListUnknownMember'), 'the unknown member is reported');
      await harness.advance(60_000);
      assert.equal((await harness.membership())?.members.length, 4, 'no member was added or removed');
      await harness.etcd.clients
        .dial({ url: harness.kubelet.clientURL(harness.podOf(0).metadata.name) })
        .memberRemove(added);
      await harness.settled();
    },
    verify: async (harness) => {
      assert.equal((await harness.membership())?.members.length, 4);
      await assertCanary(harness);
    },
  },
  {
    name: 'replaces a member whose EtcdMember is deleted in the foreground',
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      const before = harness.member(1).metadata.uid;
      harness.remove(resources.etcdmembers, `${CLUSTER}-1`, 'Foreground');
      await harness.until(
        () => harness.get(resources.etcdmembers, `${CLUSTER}-1`)?.metadata.uid !== before,
        'the EtcdMember is gone',
      );
      await harness.settled();
    },
    verify: assertCanary,
  },
  {
    name: 'replaces an in-memory member that lost its Pod',
    setup: (harness) => bootstrapped(harness, memory),
    run: async (harness) => {
      harness.remove(resources.pods, harness.podOf(1).metadata.name);
      await harness.settled();
    },
    verify: async (harness) => {
      assert.equal((await harness.membership())?.members.length, 3);
      await assertCanary(harness);
    },
  },
  {
    name: 'replaces an in-memory member whose Pod was evicted',
    setup: (harness) => bootstrapped(harness, memory),
    run: async (harness) => {
      harness.kubelet.evict(harness.podOf(0).metadata.name);
      await harness.settled();
    },
    verify: assertCanary,
  },
  {
    name: 'replaces a member whose volume and Pod were deleted',
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      const { name } = harness.podOf(2).metadata;
      harness.remove(resources.persistentvolumeclaims, name);
      harness.remove(resources.pods, name);
      await harness.settled();
    },
    verify: async (harness) => {
      assert.equal((await harness.membership())?.members.length, 3);
      assert.equal(harness.volumes.length, 3);
      await assertCanary(harness);
    },
  },
  {
    name: 're-adds a learner that lost its Pod before promotion',
    setup: (harness) => bootstrapped(harness, memory),
    run: async (harness) => {
      harness.etcd.holdLearners(true);
      harness.edit({ replicas: 4 });
      await harness.until(async () => {
        const learner = (await harness.membership())?.members.find(({ isLearner }) => isLearner);
        return learner !== undefined && harness.pods.length === 4;
      }, 'a learner is starting');
      harness.remove(resources.pods, harness.podOf(3).metadata.name);
      harness.etcd.holdLearners(false);
      await harness.settled();
    },
    verify: async (harness) => {
      assert.equal((await harness.membership())?.members.length, 4);
      await assertCanary(harness);
    },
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
    (policy): Scenario => ({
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
  ...undeleteScenarios,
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
    name: 'stops a Pod that runs on the data of another cluster, and keeps the volume',
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      const pod = harness.podOf(1);
      // Put another cluster's data in the same directory, as if a user had swapped the volume.
      const { name } = pod.metadata;
      harness.remove(resources.pods, name);
      harness.crashFor(2_000);
      await harness.advance(1_000);
      await writeForeignData(harness, name);
      await harness.until(
        () =>
          harness.member(1).status?.phase === 'Failed' && harness.pods.length === 2 && reported('ForeignData')(harness),
        'the member is stopped, and the EtcdQuorum reports why',
      );
    },
    verify: async (harness) => {
      assert.equal(harness.volumes.length, 3, 'its volume is kept');
      assert.equal(harness.member(1).status?.conditions?.find(({ type }) => type === 'Ready')?.reason, 'ForeignData');
      await assertCanary(harness);
    },
  },
  {
    name: 'retains foreign data when the cluster is scaled down',
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      const { name } = harness.podOf(1).metadata;
      harness.remove(resources.pods, name);
      harness.crashFor(2_000);
      await harness.advance(1_000);
      await writeForeignData(harness, name);
      await harness.until(
        () => harness.member(1).status?.phase === 'Failed' && harness.pods.length === 2,
        'the member is stopped',
      );
      harness.edit({ replicas: 2 });
      await harness.settled();
    },
    verify: async (harness) => {
      assert.equal((await harness.membership())?.members.length, 2, 'the stopped member was removed');
      const kept = harness.volumes.filter(({ metadata }) => metadata.labels?.[LABELS.retained] === CLUSTER);
      assert.deepEqual(
        kept.map(({ metadata }) => [metadata.labels?.[LABELS.member], metadata.labels?.[LABELS.cluster]]),
        [[`${CLUSTER}-1`, undefined]],
        'its volume is kept and belongs to no cluster',
      );
      await assertCanary(harness);
    },
  },
  {
    name: 'restarts members one at a time when resources change',
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      const before = new Set(harness.pods.map(({ metadata }) => metadata.uid));
      harness.edit({ resources: { limits: { memory: '512Mi' } } });
      await harness.until(
        ({ pods }) => pods.length === 3 && pods.every(({ metadata }) => !before.has(metadata.uid)),
        'every Pod is recreated',
      );
      await harness.settled();
    },
    verify: async (harness) => {
      for (const { spec } of harness.pods) assert.equal(spec?.containers[0]?.resources?.limits?.memory, '512Mi');
      await assertCanary(harness);
    },
  },
  {
    name: 'adds and removes labels and annotations on existing objects without a restart',
    setup: (harness) =>
      bootstrapped(harness, { additionalMetadata: { labels: { team: 'a' }, annotations: { note: 'x' } } }),
    run: async (harness) => {
      const uids = harness.pods.map(({ metadata }) => metadata.uid);
      harness.edit({ additionalMetadata: { labels: { tier: 'gold', team: null }, annotations: { note: null } } });
      await harness.settled();
      assert.deepEqual(
        harness.pods.map(({ metadata }) => metadata.uid),
        uids,
        'no Pod was recreated',
      );
    },
    verify: async (harness) => {
      assert.ok(harness.budget);
      for (const { metadata, kind } of [...harness.pods, ...harness.volumes, harness.budget]) {
        const { labels = {}, annotations = {} } = metadata;
        assert.deepEqual([labels.tier, labels.team, annotations.note], ['gold', undefined, undefined], kind);
      }
      for (const { metadata } of harness.pods) assert.equal(metadata.labels?.[LABELS.role], 'voter');
      await assertCanary(harness);
    },
  },
  {
    name: 'restarts no member when values change to equivalent ones',
    setup: (harness) => bootstrapped(harness, { resources: { requests: { memory: '1Gi' } } }),
    run: async (harness) => {
      const uids = harness.pods.map(({ metadata }) => metadata.uid);
      harness.edit({
        resources: { requests: { memory: '1024Mi' } },
        options: { maxTxnOps: 128, autoCompactionMode: 'periodic' },
        progressDeadlineSeconds: 900,
      });
      await harness.settled();
      assert.deepEqual(
        harness.pods.map(({ metadata }) => metadata.uid),
        uids,
      );
    },
    skipCrashes: true,
  },
  {
    name: 'upgrades from one minor version to the next',
    setup: (harness) => bootstrapped(harness, { version: '3.5.33' }),
    run: async (harness) => {
      harness.edit({ version: '3.6.16' });
      await harness.until(({ quorum }) => quorum?.status?.version === '3.6.16', 'all members run the new version');
      await harness.settled();
    },
    verify: async (harness) => {
      for (const { status } of harness.members) assert.equal(status?.version, '3.6.16');
      await assertCanary(harness);
    },
  },
  {
    name: 'moves leadership off a cordoned node before its Pod is evicted',
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      const before = harness.leader();
      harness.kubelet.cordon(harness.kubelet.nodeOf(harness.podOf(before).metadata.name));
      await harness.until(() => harness.leader() !== before, 'another member is the leader');
      await harness.settled();
      assert.equal(harness.pods.length, 3);
    },
    verify: assertCanary,
  },
  {
    name: "downgrades to a lower minor version with etcd's downgrade API",
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      harness.edit({ version: '3.5.35' });
      await harness.until(({ quorum }) => quorum?.status?.version === '3.5.35', 'all members run the lower version');
      await harness.settled();
    },
    verify: async (harness) => {
      for (const { status } of harness.members) assert.equal(status?.version, '3.5.35');
      assert.equal(harness.quorum?.status?.downgradableTo, undefined);
      await assertCanary(harness);
    },
  },
  {
    name: 'returns to the higher version when a downgrade is reverted halfway',
    setup: async (harness) => {
      await bootstrapped(harness, {});
      harness.kubelet.makeUnschedulable(/-[01]-/);
      harness.edit({ version: '3.5.35' });
      await harness.until(hasVoterAt('3.5.35'), 'one member runs the lower version');
    },
    run: async (harness) => {
      harness.edit({ version: '3.6.16' });
      harness.kubelet.makeUnschedulable(undefined);
      await harness.until(({ quorum }) => quorum?.status?.version === '3.6.16', 'all members run the higher version');
      await harness.settled();
    },
    verify: async (harness) => {
      assert.equal(harness.quorum?.status?.downgradableTo, undefined);
      await assertCanary(harness);
    },
  },
  {
    name: 'returns to the lower version when an upgrade is reverted halfway',
    setup: async (harness) => {
      await bootstrapped(harness, { version: '3.5.35' });
      harness.kubelet.makeUnschedulable(/-[01]-/);
      harness.edit({ version: '3.6.16' });
      await harness.until(hasVoterAt('3.6.16'), 'one member runs the higher version');
    },
    run: async (harness) => {
      harness.edit({ version: '3.5.35' });
      harness.kubelet.makeUnschedulable(undefined);
      await harness.until(({ quorum }) => quorum?.status?.version === '3.5.35', 'all members run the old version');
      await harness.settled();
      assert.equal(
        harness.steps.get('Downgrade'),
        undefined,
        'the storage version never changed, so no downgrade is needed',
      );
    },
    verify: assertCanary,
  },
  {
    name: 'restarts a member with its current version until etcd has downgraded its storage version',
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      harness.kubelet.makeUnschedulable(/-1-/);
      const pod = harness.podOf(1);
      harness.remove(resources.pods, pod.metadata.name);
      harness.edit({ version: '3.5.35' });
      await harness.advance(20_000);
      assert.equal(
        harness.steps.get('Downgrade'),
        undefined,
        'etcd cannot downgrade its storage version while a member is down',
      );
      assert.equal(harness.member(1).spec.version, '3.6.16');
      harness.kubelet.makeUnschedulable(undefined);
      await harness.until(({ quorum }) => quorum?.status?.version === '3.5.35', 'all members run the lower version');
      await harness.settled();
    },
    verify: assertCanary,
    skipCrashes: true,
  },
  {
    name: 'reverts a scale-up whose new member is unschedulable',
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      harness.kubelet.makeUnschedulable(/-3-/);
      harness.edit({ replicas: 4 });
      await harness.until(async () => (await harness.membership())?.members.length === 4, 'a learner is listed');
      harness.edit({ replicas: 3 });
      await harness.settled();
    },
    verify: async (harness) => {
      assert.equal((await harness.membership())?.members.length, 3);
      assert.equal(harness.volumes.length, 3);
      await assertCanary(harness);
    },
  },
  {
    name: 'replaces a voter that lost its volume before it ever ran',
    run: async (harness) => {
      harness.kubelet.makeUnschedulable(/-2-/);
      harness.apply({});
      await harness.until(
        ({ quorum }) => quorum?.status?.clusterID !== undefined,
        'two of three members have bootstrapped',
      );
      await harness.put('canary', 'alive');
      const volume = harness.volumes.find(({ metadata }) => metadata.labels?.[LABELS.member] === `${CLUSTER}-2`);
      assert.ok(volume);
      const { name } = volume.metadata;
      harness.store.forceRemove({ resource: resources.persistentvolumeclaims, namespace: NAMESPACE, name });
      harness.kubelet.makeUnschedulable(undefined);
      await harness.settled();
    },
    verify: async (harness) => {
      assert.equal((await harness.membership())?.members.length, 3);
      assert.equal(harness.volumes.length, 3);
      await assertCanary(harness);
    },
  },
  {
    name: 'waits for the EtcdQuorum to be rebuilt when it is deleted during a scale-up',
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      harness.edit({ replicas: 5 });
      await harness.until(
        async () => ((await harness.membership())?.members.length ?? 0) > 3,
        'the fourth member is listed',
      );
      harness.remove(resources.etcdquorums, CLUSTER);
      await harness.settled();
    },
    verify: async (harness) => {
      assert.equal((await harness.membership())?.members.length, 5);
      assert.equal(harness.volumes.length, 5);
      await assertCanary(harness);
    },
  },
  {
    name: 'replaces a member on a lost node after its EtcdMember is deleted',
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      const pod = harness.podOf(1).metadata.name;
      harness.kubelet.loseNode(harness.kubelet.nodeOf(pod));
      await harness.until(({ quorum }) => quorum?.status?.phase === 'Degraded', 'the loss is reported');
      await harness.advance(60_000);
      assert.equal((await harness.membership())?.members.length, 3, 'the unreachable member is still listed');
      harness.remove(resources.etcdmembers, `${CLUSTER}-1`);
      await harness.until(
        async () =>
          (await harness.membership())?.members.every(({ name }) => name !== pod) === true &&
          harness.quorum?.status?.phase === 'Running',
        'the replacement is running',
      );
    },
    verify: assertCanary,
    skipCrashes: true,
  },
  ...nodeScenarios,
  ...recoveryScenarios,
  ...restoreScenarios,
  ...seedingScenarios,
  ...disasterScenarios,
  ...recreatedVolumeScenarios,
  ...archiveSourceScenarios,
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
  {
    name: 'recovers from the survivor of a quorum loss after confirmation, and keeps the old volumes until all members are serving',
    setup: async (harness) => {
      await bootstrapped(harness, {});
      const [first, second] = [harness.podOf(0), harness.podOf(1)];
      const lost = [first, second].map(({ metadata }) => metadata.name);
      const volumes = lost.map((name) => harness.get(resources.persistentvolumeclaims, name));
      // Two nodes are lost with their disks, and a user deletes their Pods and volumes.
      harness.crashFor(1_000);
      for (const name of lost) harness.remove(resources.pods, name);
      for (const volume of volumes)
        if (volume !== undefined) harness.remove(resources.persistentvolumeclaims, volume.metadata.name);
      await harness.until(reported('QuorumLost'), 'quorum loss is reported');
      await harness.advance(10_000);
    },
    run: async (harness) => {
      const clusterID = harness.quorum?.status?.clusterID ?? '';
      assert.deepEqual(
        harness.quorum?.status?.survivors?.map(({ member }) => member),
        [`${CLUSTER}-2`],
      );
      harness.edit({ recovery: { survivor: `${CLUSTER}-2`, clusterID, acceptDataLoss: true } });
      await harness.until(({ quorum }) => quorum?.status?.clusterID !== clusterID, 'the cluster has a new ID');
      await harness.settled();
      await harness.until(({ volumes }) => volumes.length === 3, 'the lost volumes are gone');
    },
    verify: async (harness) => {
      await assertCanary(harness);
      const { recovered = [], clusterID } = harness.quorum?.status ?? {};
      assert.equal(recovered.length, 1);
      assert.equal(recovered[0]?.clusterID, clusterID);
      assert.ok(recovered[0]?.verifiedAt, 'the controller compared the members before it deleted the old volumes');
      assert.equal((await harness.membership())?.members.length, 3);
      assert.equal(harness.volumes.length, 3);
    },
  },
];

const quota = (): KubeError =>
  new KubeError('Forbidden', 'create pods: Forbidden (403): exceeded quota: pods, requested: 1, used: 3, limited: 3', {
    status: 403,
  });

/** Adds a learner, as `etcdctl member add --learner` does, and returns its ID. */
export const addLearnerManually = async (harness: Harness, url: string): Promise<string> => {
  const client = harness.etcd.clients.dial({ url: harness.kubelet.clientURL(harness.podOf(0).metadata.name) });
  return (await client.memberAddLearner([url])).memberId;
};

/** Writes another cluster's data to this Pod's volume, in the Pod's data directory. */
export const writeForeignData = async (harness: Harness, pod: string): Promise<void> => {
  const volume = harness.get(resources.persistentvolumeclaims, pod);
  assert.ok(volume);
  const process = harness.etcd.start({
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
  harness.ignoreCluster((await harness.etcd.clients.dial({ url: process.clientURL }).status()).clusterId);
  harness.etcd.stop(process.clientURL);
  harness.etcd.copyDisk('elsewhere', volume.metadata.uid);
};
