/**
 * Node failure tests, in some of which the node returns: what the controller repairs and what it must leave alone.
 */
import assert from 'node:assert/strict';
import { EtcdError } from '../../../runtime/ports/etcd.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { assertCanary, bootstrappedWith } from '../support/canary.ts';
import type { CrashTest } from '../support/crash-test.ts';
import { assertGone } from '../support/final-state.ts';
import { CLUSTER, type Harness } from '../support/harness.ts';

const MINUTE = 60_000;

/** Picks a follower, so that the test tests the node failure and not an election. */
const follower = (harness: Harness): number => (harness.leader() + 1) % 3;
const nodeOf = (harness: Harness, ordinal: number): string =>
  harness.kubelet.nodeOf(harness.podOf(ordinal).metadata.name);

const ready = (harness: Harness, ordinal: number) =>
  harness.member(ordinal).status?.conditions?.find(({ type }) => type === 'Ready');

/** Whether a replacement member on another node is serving in this slot. */
const replaced =
  (ordinal: number, old: string | undefined, lostNode: string) =>
  async (harness: Harness): Promise<boolean> => {
    const { status } = harness.member(ordinal);
    const pod = harness.pods.find(({ metadata }) => metadata.name === status?.podName);
    return (
      status?.phase === 'Voter' &&
      status.memberID !== undefined &&
      status.memberID !== old &&
      pod?.spec?.nodeName !== lostNode &&
      (await harness.membership())?.members.every(({ id }) => id !== old) === true &&
      harness.quorum?.status?.phase === 'Running' &&
      harness.last?.decision.step.do === 'Settled'
    );
  };

/** Asserts that no member was replaced. Restarts are allowed. */
const assertNoReplacement = (harness: Harness): void => {
  assert.equal(harness.steps.get('RemoveMember') ?? 0, 0, 'no member is removed');
  assert.equal(harness.steps.get('Retire') ?? 0, 0, 'nothing is deleted');
};

export const crashTests: readonly CrashTest[] = [
  {
    name: 'replaces a member whose node is unreachable for longer than --node-patience',
    setup: bootstrappedWith(),
    run: async (harness) => {
      const lost = follower(harness);
      const { memberID } = harness.member(lost).status ?? {};
      const lostNode = nodeOf(harness, lost);
      harness.kubelet.loseNode(lostNode);
      await harness.until(() => ready(harness, lost)?.reason === 'NodeLost', 'the lost node is reported');
      assert.match(
        ready(harness, lost)?.message ?? '',
        new RegExp(`node ${lostNode} has not been ready since .*replaced after`),
      );
      await harness.advance(9 * MINUTE);
      assert.equal(
        (await harness.membership())?.members.length,
        3,
        'the member is kept, because a reboot can take minutes',
      );
      await harness.until(replaced(lost, memberID, lostNode), 'the member is replaced');
      // The node returns with its old Pod and volume, which the cluster no longer needs.
      harness.kubelet.restoreNode(lostNode);
      await harness.settled();
    },
    verify: async (harness) => {
      assert.equal(harness.pods.length, 3);
      assert.equal(harness.volumes.length, 3);
      await assertCanary(harness);
    },
  },
  {
    name: 'keeps a member whose node returns in time, even if Kubernetes has already deleted its Pod',
    setup: bootstrappedWith(),
    run: async (harness) => {
      const lost = follower(harness);
      const { memberID } = harness.member(lost).status ?? {};
      const lostNode = nodeOf(harness, lost);
      harness.kubelet.loseNode(lostNode);
      await harness.advance(6 * MINUTE);
      assert.notEqual(
        harness.podOf(lost).metadata.deletionTimestamp,
        undefined,
        'Kubernetes has deleted the Pod, which stays Terminating without its node',
      );
      harness.kubelet.restoreNode(lostNode);
      await harness.settled();
      assert.equal(harness.member(lost).status?.memberID, memberID, 'the same member came back');
      assert.equal(nodeOf(harness, lost), lostNode);
      assertNoReplacement(harness);
    },
    verify: assertCanary,
    skipCrashes: true,
  },
  {
    name: 'replaces a member as soon as its Node is deleted, without waiting for its Pod to terminate',
    setup: bootstrappedWith(),
    run: async (harness) => {
      const lost = follower(harness);
      const { memberID } = harness.member(lost).status ?? {};
      const lostNode = nodeOf(harness, lost);
      harness.kubelet.loseNode(lostNode);
      await harness.advance(MINUTE);
      harness.kubelet.deleteNode(lostNode);
      await harness.until(replaced(lost, memberID, lostNode), 'the member is replaced', MINUTE);
    },
    verify: async (harness) => {
      await harness.advance(MINUTE);
      assert.equal(harness.pods.length, 3);
      assert.equal(harness.volumes.length, 3);
      await assertCanary(harness);
    },
  },
  {
    name: 'replaces a member whose node is out of service, because its volume is local to that node',
    setup: bootstrappedWith(),
    run: async (harness) => {
      const lost = follower(harness);
      const { memberID } = harness.member(lost).status ?? {};
      const lostNode = nodeOf(harness, lost);
      harness.kubelet.loseNode(lostNode);
      harness.kubelet.markOutOfService(lostNode);
      await harness.until(replaced(lost, memberID, lostNode), 'the member is replaced', MINUTE);
    },
    verify: assertCanary,
    skipCrashes: true,
  },
  {
    name: 'replaces an in-memory member one minute after its node is lost',
    setup: bootstrappedWith({ storage: { medium: 'Memory', size: '256Mi' } }),
    run: async (harness) => {
      const lost = follower(harness);
      const { memberID } = harness.member(lost).status ?? {};
      const lostNode = nodeOf(harness, lost);
      harness.kubelet.loseNode(lostNode);
      await harness.advance(MINUTE / 2);
      assert.equal(
        (await harness.membership())?.members.length,
        3,
        'no member is removed yet, because the node may only be partitioned',
      );
      await harness.until(replaced(lost, memberID, lostNode), 'the member is replaced', MINUTE);
    },
    verify: assertCanary,
  },
  {
    name: 're-adds a learner that lost its node before promotion',
    setup: bootstrappedWith(),
    run: async (harness) => {
      harness.intercept(async (call, proceed) => {
        if (call.what !== 'memberPromote') return proceed();
        throw new EtcdError({
          reason: 'LearnerNotReady',
          operation: call.what,
          url: '',
          detail: 'not in sync',
          mayHaveHappened: false,
        });
      });
      harness.edit({ replicas: 4 });
      const learner = harness.steps.get('Promote') ?? 0;
      await harness.until(({ steps }) => (steps.get('Promote') ?? 0) > learner, 'the learner has caught up');
      const lostNode = nodeOf(harness, 3);
      const shared = [0, 1, 2].filter((ordinal) => nodeOf(harness, ordinal) === lostNode);
      assert.equal(shared.length, 1, 'a voter runs on the same node');
      harness.intercept(undefined);
      harness.kubelet.loseNode(lostNode);
      harness.kubelet.deleteNode(lostNode);
      await harness.until(
        async () => (await harness.membership())?.members.length === 4,
        'etcd lists four members',
        10 * MINUTE,
      );
      await harness.settled();
      await harness.advance(MINUTE);
      for (const ordinal of [...shared, 3]) assert.notEqual(nodeOf(harness, ordinal), lostNode);
    },
    verify: assertCanary,
    skipCrashes: true,
  },
  {
    name: 'never replaces a member just because it is unschedulable',
    setup: bootstrappedWith(),
    run: async (harness) => {
      const lost = follower(harness);
      const { memberID } = harness.member(lost).status ?? {};
      harness.kubelet.makeUnschedulable(new RegExp(`-${lost}-`));
      harness.remove(resources.pods, harness.podOf(lost).metadata.name);
      await harness.advance(60 * MINUTE);
      assert.equal(ready(harness, lost)?.reason, 'Unschedulable');
      assertNoReplacement(harness);
      harness.kubelet.makeUnschedulable(undefined);
      await harness.settled();
      assert.equal(harness.member(lost).status?.memberID, memberID, 'the same member came back');
    },
    verify: assertCanary,
    skipCrashes: true,
  },
  {
    name: 'replaces no member when two of three nodes are deleted, and continues when they return',
    setup: bootstrappedWith(),
    run: async (harness) => {
      const first = follower(harness);
      const second = harness.leader();
      const nodes = [nodeOf(harness, first), nodeOf(harness, second)] as const;
      for (const lostNode of nodes) {
        harness.kubelet.loseNode(lostNode);
        harness.kubelet.deleteNode(lostNode);
      }
      await harness.until(() => harness.quorum?.status?.phase === 'QuorumLost', 'quorum is lost');
      await harness.advance(30 * MINUTE);
      assertNoReplacement(harness);
      assert.equal(harness.volumes.length, 3, 'all volumes are kept');
      for (const lostNode of nodes) harness.kubelet.restoreNode(lostNode);
      await harness.settled();
    },
    verify: assertCanary,
    skipCrashes: true,
  },
  {
    name: "finishes deleting an EtcdCluster while a member's node is unreachable",
    setup: bootstrappedWith({ storage: { size: '1Gi', retainFor: '0h' } }),
    run: async (harness) => {
      const lostNode = nodeOf(harness, follower(harness));
      harness.kubelet.loseNode(lostNode);
      await harness.advance(MINUTE);
      harness.remove(resources.etcdclusters, CLUSTER, 'Foreground');
      await harness.until(() => harness.members.length === 1, 'the other EtcdMembers are gone');
      await harness.advance(5 * MINUTE);
      assert.equal(harness.members.length, 1, 'the node may still return and terminate its Pod');
      await harness.until(
        () => harness.etcdCluster === undefined && harness.members.length === 0,
        'the cluster is gone',
        10 * MINUTE,
      );
      harness.kubelet.restoreNode(lostNode);
      await harness.until(() => harness.pods.length + harness.volumes.length === 0, 'nothing is left behind');
    },
    verify: (harness) => assertGone(harness),
  },
];
