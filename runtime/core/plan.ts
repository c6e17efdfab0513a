/**
 * Decides the next step for one cluster. The plan is a list of phases, and each phase is a list of rules. The first rule that
 * returns a step decides what this pass does. So the order of the rules is the policy: read it from top to bottom. The rules use
 * only what the pass has observed, and ask neither Kubernetes nor etcd. Users see the name of the rule in `status.decision.rule`.
 * `plan.order.test.ts` shows for each two neighbouring rules what their order decides.
 */

import { present } from '../../api/present.ts';
import { foreignMembers } from './bootstrap/foreign-members.ts';
import { formCluster } from './bootstrap/rules.ts';
import { checkPassword, configureAuth } from './certificates/passwords.ts';
import { collectCaChanges, useCertificates, waitForNewCertificates } from './certificates/rules.ts';
import type { Observed } from './cluster/observed.ts';
import type { Rule, Topic } from './cluster/rule.ts';
import {
  type ClusterState,
  classify,
  isBootstrapped,
  isListed,
  isRecorded,
  isUnbootstrapped,
  isUnlisted,
  type Listed,
  sketch,
} from './cluster/state.ts';
import type { Step } from './cluster/steps.ts';
import { defragment } from './defragmentation/run.ts';
import { deleteCluster, dropFinalizer, keepLostVolumes } from './deletion/rules.ts';
import { bringBack, deleteExpired } from './deletion/undelete.ts';
import { commitEntry } from './members/commit-entry.ts';
import { deleteUnusedEarly } from './members/early-volume.ts';
import { afterEnd } from './members/ending.ts';
import { adoptRecords, closeToClients, lockConfig, openToClients, stopWrongData } from './members/identity.ts';
import { removeOldMembers } from './members/old-members.ts';
import { continueChange } from './members/operation.ts';
import { unknownMembers } from './members/orphans.ts';
import { deleteLeftovers, replaceMember, replacementBlocked, returnUnusedSlot, scale } from './members/replacement.ts';
import { pause, recreatePods } from './members/restart.ts';
import { labelAgain } from './members/unlabelled.ts';
import { dataLost, quorumLost, setBudget, waitForMemberList } from './quorum-loss/quorum.ts';
import { deleteLostVolumes, recoverQuorum } from './quorum-loss/recovery.ts';
import { clearCorruptAlarm } from './repair/corrupt.ts';
import { clearSpaceAlarm, spaceExhausted } from './repair/space.ts';
import { prepareRestore, restoreInPlace } from './restore/in-place.ts';
import { formFromSnapshot } from './restore/rules.ts';
import { takeOver } from './takeover/begin.ts';
import { downgrade } from './updates/downgrade.ts';
import { moveLeaderOffNode } from './updates/drain.ts';
import { growFullVolume } from './updates/full-volume.ts';
import { moveLeaderOnRequest } from './updates/lead.ts';
import { updatePeerAddress } from './updates/peer-address.ts';
import { remakeOutdatedPods, rollOut, waitForMembers, writeMetadata } from './updates/rules.ts';
import { growVolumes, waitForVolumes } from './updates/volume-expansion.ts';

/** Rules with a common condition, which the plan checks once for all of them. */
export type Phase = {
  readonly name: string;
  readonly applies: (s: ClusterState) => boolean;
  readonly rules: readonly (readonly [name: string, rule: Rule])[];
};

const phase = <S extends ClusterState>(
  name: string,
  applies: (s: ClusterState) => s is S,
  rules: Readonly<Record<string, Rule<S>>>,
): Phase => ({
  name,
  applies,
  // The cast is safe: the plan asks these rules only after `applies` has confirmed that the situation is an S.
  rules: Object.entries(rules) as unknown as Phase['rules'],
});

const always = (_: ClusterState): _ is ClusterState => true;

const isListedAndQuiet = (s: ClusterState): s is Listed => isListed(s) && s.quorum.status.operation === undefined;

export const PHASES: readonly Phase[] = [
  phase('deletion', always, {
    // deleteCluster knows only the Pods and volumes of members, and would leave these behind.
    deleteUnusedEarly,
    // The rules below would repair a cluster that is being deleted.
    deleteCluster,
    // A Pod whose etcd has restarted must leave the client Service before any slow step.
    closeToClients,
    // A deleted member with volumes of a former cluster would keep its finalizer for ever.
    keepLostVolumes,
    // deleteCluster first decides whether the whole cluster was deleted or only a member.
    dropFinalizer,
    // Needs no EtcdQuorum, because the cluster of these volumes is gone.
    deleteExpired,
    // All rules below need the EtcdQuorum, and it must belong to the present claim. Without an EtcdQuorum, this rule waits.
    adoptRecords,
  }),
  phase('access', isRecorded, {
    // The runtime finds Pods and volumes by their labels. Without them, the rules below would treat them as lost.
    labelAgain,
    // Without a consent, the rules below must neither form a cluster nor look for data that another operator's members have.
    takeOver,
    // While members of another operator have this cluster's label, the rules below must not form a cluster or report one as lost.
    foreignMembers,
    // The rules below must neither form a cluster in place of a deleted one that can come back, nor repair it before its volumes are
    // there.
    bringBack,
    // A restore may have stopped the members. To finish or undo it, the runtime must not wait for certificates or passwords.
    restoreInPlace,
    // Members with an expired certificate do not answer. That must not look like a lost quorum.
    useCertificates,
    // Members that refuse the runtime's passwords do not answer it either.
    checkPassword,
  }),
  phase('forming', isUnbootstrapped, {
    // formCluster would form an empty cluster although the claim names a snapshot.
    formFromSnapshot,
    // Always returns a step, so the plan ends here until the cluster has formed.
    formCluster,
  }),
  phase('change in flight', isBootstrapped, {
    // The recovered member has a new cluster ID, and stopWrongData would stop it.
    recoverQuorum,
    // continueChange would wait for ever for a learner that runs another cluster's data.
    stopWrongData,
    // continueChange may wait for a learner that answers only after this rule has written to etcd's log.
    commitEntry,
    // Ends or undoes a membership change while the members still run that have to vote on it.
    continueChange,
  }),
  phase('Pods', isBootstrapped, {
    // Always returns a step at `replicas: 0`, so no rule below starts a Pod of a paused cluster.
    pause,
    // Members that cannot start need the corrected claim, even without a quorum.
    remakeOutdatedPods,
    // Without its Pods a cluster would never have a quorum again.
    recreatePods,
    // openToClients accepts only a member whose configuration is locked.
    lockConfig,
    // Clients can connect only after this rule, so no slower rule comes first.
    openToClients,
  }),
  phase('no quorum', isUnlisted, {
    // quorumLost would return a step too, but with a less exact message.
    dataLost,
    // Its message explains to a person how to continue. waitForMemberList would only wait.
    quorumLost,
    // Always returns a step, because all rules below need the member list.
    waitForMemberList,
  }),
  phase('data', isListed, {
    // Kubernetes can evict Pods at any moment, and only a correct disruption budget protects the quorum.
    setBudget,
    // A restore may repair what the rules below wait for.
    prepareRestore,
    // etcd refuses all writes until these alarms are cleared.
    clearCorruptAlarm,
    clearSpaceAlarm,
  }),
  phase('members', isListedAndQuiet, {
    // scale needs a slot without old Pods and volumes.
    deleteLeftovers,
    // The rules below must not add or replace a member while etcd lists one without an EtcdMember.
    unknownMembers,
    // etcd adds no member while a voter does not answer, so the lost voter goes first.
    replaceMember,
    // Adds the second member that an only member needs before it can be replaced.
    scale,
    // Needs all new members.
    removeOldMembers,
  }),
  phase('updates', isListed, {
    // Moves the leadership before a drain evicts the leader.
    moveLeaderOffNode,
    // Restarts no Pod, so it waits for none of the rules below.
    writeMetadata,
    // The rules below must not restart a member while another one has to be replaced and cannot.
    replacementBlocked,
    // etcd has to rewrite its data before a member starts with the lower version.
    downgrade,
    // Members that rollOut restarts later must find the new address.
    updatePeerAddress,
    // One restart per member then serves all changes of trusted CAs.
    collectCaChanges,
    // Restarts a member only if no rule above has work.
    rollOut,
  }),
  phase('finishing', isListed, {
    // A member with a full volume cannot start, so waitForMembers would wait for ever.
    growFullVolume,
    // Comes after all repairs, so that none of them waits for a password.
    configureAuth,
    // Waits until every member serves. The rules below need that, or are not urgent.
    waitForMembers,
    // Volumes of a lost cluster stay until the new one is complete.
    deleteLostVolumes,
    // Needs every member to serve. A person may have asked for it because of the alarm for which spaceExhausted asks a person.
    defragment,
    // Rollouts and defragmentations move leadership too, and would undo this at once.
    moveLeaderOnRequest,
    // Asks a person only if no rollout can still raise the quota.
    spaceExhausted,
    // If a StorageClass refuses to grow a volume, this delays only the rules below.
    growVolumes,
    // Only waits, for at most five seconds.
    returnUnusedSlot,
    // Waits for kubelets and clients. No other rule should wait for them.
    waitForNewCertificates,
    // An expansion can take minutes or never finish, and no other work depends on it.
    waitForVolumes,
  }),
];

type Answer = { readonly rule: string; readonly about?: Topic; readonly step: Step; readonly canWait?: boolean };

export type Decision = Answer & { readonly sketch: string; readonly clusterState: ClusterState };

const SETTLED: Answer = { rule: 'settled', step: { do: 'Settled' } };

/** A rule that has failed and can wait gets its turn last. So the claim still reports the failure when nothing else is to do. */
const firstAnswer = (s: ClusterState, failedRules: readonly string[], heldRule?: string): Answer => {
  let waiting: Answer | undefined;
  for (const { applies, rules } of PHASES) {
    if (!applies(s)) continue;
    for (const [rule, { about, answer, canWait }] of rules) {
      const step = rule === heldRule ? undefined : answer(s);
      if (step === undefined) continue;
      const found = { rule, step, ...present({ about, canWait: canWait?.(s) }) };
      if (found.canWait !== true || !failedRules.includes(rule)) return found;
      waiting ??= found;
    }
  }
  return waiting ?? SETTLED;
};

/**
 * Writes the end of one membership change and the beginning of the next together, because each write costs the claim tokens of
 * Crossplane's circuit breaker. If the disruption budget has to change in between, that step comes first.
 */
const withWhatFollows = (s: ClusterState, failedRules: readonly string[], heldRule?: string): Answer => {
  const answer = firstAnswer(s, failedRules, heldRule);
  const { step } = answer;
  if (step.do !== 'EndOperation') return answer;
  const following = firstAnswer(classify(afterEnd(s.observed, step)), failedRules);
  if (following.step.do === 'SetBudget') return following;
  return following.step.do === 'BeginOperation' ? { ...answer, step: { ...step, next: following.step } } : answer;
};

/** `failedRules` names the rules whose steps have failed a moment ago. `heldRule` is skipped, because a preflight check has refused its step. */
export const plan = (observed: Observed, failedRules: readonly string[] = [], heldRule?: string): Decision => {
  const clusterState = classify(observed);
  return { ...withWhatFollows(clusterState, failedRules, heldRule), sketch: sketch(clusterState), clusterState };
};
