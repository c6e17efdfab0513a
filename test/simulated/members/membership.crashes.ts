/** Scaling, pausing, and members that a user adds or removes. */
import assert from 'node:assert/strict';
import { resources } from '../../../runtime/ports/kube.ts';
import { addLearnerManually } from '../support/by-hand.ts';
import { assertCanary, bootstrapped } from '../support/canary.ts';
import type { CrashTest } from '../support/crash-test.ts';
import { CLUSTER, NAMESPACE } from '../support/harness.ts';
import { reported } from '../support/observe.ts';

const memory = { storage: { medium: 'Memory', size: '256Mi' } };

export const crashTests: readonly CrashTest[] = [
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
];
