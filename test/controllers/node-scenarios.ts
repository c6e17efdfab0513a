/**
 * Node failure scenarios, in some of which the node returns: what the controller repairs and what it must leave alone.
 */
import assert from 'node:assert/strict';
import { EtcdError } from '../../runtime/ports/etcd.ts';
import { resources } from '../../runtime/ports/kube.ts';
import { bootstrappedWith, canaryLives } from './canary.ts';
import { assertGone } from './ending.ts';
import type { Scenario } from './scenario.ts';
import { CLUSTER, type Stage } from './stage.ts';

const MINUTE = 60_000;

/** Picks a follower, so that the scenario tests the node failure and not an election. */
const follower = (stage: Stage): number => (stage.leader() + 1) % 3;
const nodeOf = (stage: Stage, ordinal: number): string => stage.kubelet.nodeOf(stage.podOf(ordinal).metadata.name);

const ready = (stage: Stage, ordinal: number) =>
  stage.member(ordinal).status?.conditions?.find(({ type }) => type === 'Ready');

/** Whether a replacement member on another node is serving in this slot. */
const replaced =
  (ordinal: number, old: string | undefined, away: string) =>
  async (stage: Stage): Promise<boolean> => {
    const { status } = stage.member(ordinal);
    const pod = stage.pods.find(({ metadata }) => metadata.name === status?.podName);
    return (
      status?.phase === 'Voter' &&
      status.memberID !== undefined &&
      status.memberID !== old &&
      pod?.spec?.nodeName !== away &&
      (await stage.membership())?.members.every(({ id }) => id !== old) === true &&
      stage.quorum?.status?.phase === 'Running' &&
      stage.last?.decision.step.do === 'Settled'
    );
  };

/** Asserts that no member was replaced. Restarts are allowed. */
const assertNoReplacement = (stage: Stage): void => {
  assert.equal(stage.steps.get('RemoveMember') ?? 0, 0, 'no member is removed');
  assert.equal(stage.steps.get('Retire') ?? 0, 0, 'nothing is deleted');
};

export const nodeScenarios: readonly Scenario[] = [
  {
    name: 'replaces a member whose node is unreachable for longer than --node-patience',
    before: bootstrappedWith(),
    play: async (stage) => {
      const lost = follower(stage);
      const { memberID } = stage.member(lost).status ?? {};
      const away = nodeOf(stage, lost);
      stage.kubelet.loseNode(away);
      await stage.until(() => ready(stage, lost)?.reason === 'NodeLost', 'the lost node is reported');
      assert.match(
        ready(stage, lost)?.message ?? '',
        new RegExp(`node ${away} has not been ready since .*replaced after`),
      );
      await stage.pass(9 * MINUTE);
      assert.equal(
        (await stage.membership())?.members.length,
        3,
        'the member is kept, because a reboot can take minutes',
      );
      await stage.until(replaced(lost, memberID, away), 'the member is replaced');
      // The node returns with its old Pod and volume, which the cluster no longer needs.
      stage.kubelet.restoreNode(away);
      await stage.settled();
    },
    ends: async (stage) => {
      assert.equal(stage.pods.length, 3);
      assert.equal(stage.volumes.length, 3);
      await canaryLives(stage);
    },
  },
  {
    name: 'keeps a member whose node returns in time, even if Kubernetes has already deleted its Pod',
    before: bootstrappedWith(),
    play: async (stage) => {
      const lost = follower(stage);
      const { memberID } = stage.member(lost).status ?? {};
      const away = nodeOf(stage, lost);
      stage.kubelet.loseNode(away);
      await stage.pass(6 * MINUTE);
      assert.notEqual(
        stage.podOf(lost).metadata.deletionTimestamp,
        undefined,
        'Kubernetes has deleted the Pod, which stays Terminating without its node',
      );
      stage.kubelet.restoreNode(away);
      await stage.settled();
      assert.equal(stage.member(lost).status?.memberID, memberID, 'the same member came back');
      assert.equal(nodeOf(stage, lost), away);
      assertNoReplacement(stage);
    },
    ends: canaryLives,
    immortal: true,
  },
  {
    name: 'replaces a member as soon as its Node is deleted, without waiting for its Pod to terminate',
    before: bootstrappedWith(),
    play: async (stage) => {
      const lost = follower(stage);
      const { memberID } = stage.member(lost).status ?? {};
      const away = nodeOf(stage, lost);
      stage.kubelet.loseNode(away);
      await stage.pass(MINUTE);
      stage.kubelet.dropNode(away);
      await stage.until(replaced(lost, memberID, away), 'the member is replaced', MINUTE);
    },
    ends: async (stage) => {
      await stage.pass(MINUTE);
      assert.equal(stage.pods.length, 3);
      assert.equal(stage.volumes.length, 3);
      await canaryLives(stage);
    },
  },
  {
    name: 'replaces a member whose node is out of service, because its volume is local to that node',
    before: bootstrappedWith(),
    play: async (stage) => {
      const lost = follower(stage);
      const { memberID } = stage.member(lost).status ?? {};
      const away = nodeOf(stage, lost);
      stage.kubelet.loseNode(away);
      stage.kubelet.declareOff(away);
      await stage.until(replaced(lost, memberID, away), 'the member is replaced', MINUTE);
    },
    ends: canaryLives,
    immortal: true,
  },
  {
    name: 'replaces an in-memory member one minute after its node is lost',
    before: bootstrappedWith({ storage: { medium: 'Memory', size: '256Mi' } }),
    play: async (stage) => {
      const lost = follower(stage);
      const { memberID } = stage.member(lost).status ?? {};
      const away = nodeOf(stage, lost);
      stage.kubelet.loseNode(away);
      await stage.pass(MINUTE / 2);
      assert.equal(
        (await stage.membership())?.members.length,
        3,
        'no member is removed yet, because the node may only be partitioned',
      );
      await stage.until(replaced(lost, memberID, away), 'the member is replaced', MINUTE);
    },
    ends: canaryLives,
  },
  {
    name: 're-adds a learner that lost its node before promotion',
    before: bootstrappedWith(),
    play: async (stage) => {
      stage.between(async (call, happen) => {
        if (call.what !== 'memberPromote') return happen();
        throw new EtcdError({
          reason: 'LearnerNotReady',
          operation: call.what,
          url: '',
          detail: 'not in sync',
          mayHaveHappened: false,
        });
      });
      stage.edit({ replicas: 4 });
      const learner = stage.steps.get('Promote') ?? 0;
      await stage.until(({ steps }) => (steps.get('Promote') ?? 0) > learner, 'the learner has caught up');
      const away = nodeOf(stage, 3);
      const shared = [0, 1, 2].filter((ordinal) => nodeOf(stage, ordinal) === away);
      assert.equal(shared.length, 1, 'a voter runs on the same node');
      stage.between(undefined);
      stage.kubelet.loseNode(away);
      stage.kubelet.dropNode(away);
      await stage.until(
        async () => (await stage.membership())?.members.length === 4,
        'etcd lists four members',
        10 * MINUTE,
      );
      await stage.settled();
      await stage.pass(MINUTE);
      for (const ordinal of [...shared, 3]) assert.notEqual(nodeOf(stage, ordinal), away);
    },
    ends: canaryLives,
    immortal: true,
  },
  {
    name: 'never replaces a member just because it is unschedulable',
    before: bootstrappedWith(),
    play: async (stage) => {
      const lost = follower(stage);
      const { memberID } = stage.member(lost).status ?? {};
      stage.kubelet.refuse(new RegExp(`-${lost}-`));
      stage.remove(resources.pods, stage.podOf(lost).metadata.name);
      await stage.pass(60 * MINUTE);
      assert.equal(ready(stage, lost)?.reason, 'Unschedulable');
      assertNoReplacement(stage);
      stage.kubelet.refuse(undefined);
      await stage.settled();
      assert.equal(stage.member(lost).status?.memberID, memberID, 'the same member came back');
    },
    ends: canaryLives,
    immortal: true,
  },
  {
    name: 'replaces no member when two of three nodes are deleted, and continues when they return',
    before: bootstrappedWith(),
    play: async (stage) => {
      const first = follower(stage);
      const second = stage.leader();
      const nodes = [nodeOf(stage, first), nodeOf(stage, second)] as const;
      for (const away of nodes) {
        stage.kubelet.loseNode(away);
        stage.kubelet.dropNode(away);
      }
      await stage.until(() => stage.quorum?.status?.phase === 'QuorumLost', 'quorum is lost');
      await stage.pass(30 * MINUTE);
      assertNoReplacement(stage);
      assert.equal(stage.volumes.length, 3, 'all volumes are kept');
      for (const away of nodes) stage.kubelet.restoreNode(away);
      await stage.settled();
    },
    ends: canaryLives,
    immortal: true,
  },
  {
    name: "finishes deleting an EtcdCluster while a member's node is unreachable",
    before: bootstrappedWith({ storage: { size: '1Gi', retainFor: '0h' } }),
    play: async (stage) => {
      const away = nodeOf(stage, follower(stage));
      stage.kubelet.loseNode(away);
      await stage.pass(MINUTE);
      stage.remove(resources.etcdclusters, CLUSTER, 'Foreground');
      await stage.until(() => stage.members.length === 1, 'the other EtcdMembers are gone');
      await stage.pass(5 * MINUTE);
      assert.equal(stage.members.length, 1, 'the node may still return and terminate its Pod');
      await stage.until(
        () => stage.etcdCluster === undefined && stage.members.length === 0,
        'the cluster is gone',
        10 * MINUTE,
      );
      stage.kubelet.restoreNode(away);
      await stage.until(() => stage.pods.length + stage.volumes.length === 0, 'nothing is left behind');
    },
    ends: (stage) => assertGone(stage),
  },
];
