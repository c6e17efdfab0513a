/**
 * The planner chooses the next step for one cluster. It evaluates an ordered list of phases, each an ordered list of
 * rules, and the first rule that returns a step determines what this reconcile does. A rule that cannot act returns a
 * hold instead, which skips only the later rules whose work it holds back (see cluster/hold.ts). The comment on each rule
 * explains its position, and `plan.order.test.ts` lists every pair of adjacent rules.
 *
 * Rules are pure functions of the observed state and call neither Kubernetes nor etcd. Their names appear in
 * `status.decision.rule`, for bug reports, and may change.
 */

import type { MemberRequest } from '../../api/names.ts';
import { foreignMembers } from './bootstrap/foreign-members.ts';
import { waitForPreviousVolumes } from './bootstrap/previous-volumes.ts';
import { formCluster } from './bootstrap/rules.ts';
import { deleteCopiedSecrets } from './certificates/copied-secrets.ts';
import { checkPassword, configureAuth, secureNewCluster } from './certificates/passwords.ts';
import {
  collectCaChanges,
  copyGatewayCertificate,
  useCertificates,
  waitForNewCertificates,
} from './certificates/rules.ts';
import { checkSigningKey, copySigningKeys } from './certificates/signing-keys.ts';
import { ALL_BUT_RUNNING, CHANGES, MEMBERSHIP_AND_CHANGES, NOTHING } from './cluster/hold.ts';
import type { Observed } from './cluster/observed.ts';
import type { Guard, Rule } from './cluster/rule.ts';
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
import { isHold } from './cluster/steps.ts';
import { suspended } from './cluster/suspension.ts';
import { defragment } from './defragmentation/run.ts';
import { deleteCluster, dropFinalizer, keepLostVolumes } from './deletion/rules.ts';
import { bringBack, deleteExpired } from './deletion/undelete.ts';
import type { Attempts, Evaluation, Phase, PlannedRule, Setback } from './evaluate.ts';
import { evaluate, type Precedence } from './evaluate.ts';
import { closeArchive, reopenArchive } from './lineage/closing.ts';
import { compareOldMembers } from './lineage/compare-old-members.ts';
import { awaitRestore, compareWithBackups, searchNewerBackups, stopOlderData } from './lineage/compare-volumes.ts';
import { searchBackups } from './lineage/search-rule.ts';
import { commitEntry } from './members/commit-entry.ts';
import { protectLastEndpoint, setBudget } from './members/disruption-budget.ts';
import { deleteUnusedEarly } from './members/early-volume.ts';
import { observedAfterEnd } from './members/end-operation.ts';
import { adoptRecords, closeToClients, lockConfig, openToClients, stopWrongData } from './members/identity.ts';
import { findComparison } from './members/older-data.ts';
import { continueChange } from './members/operation.ts';
import { unknownMembers } from './members/orphans.ts';
import { waitForPeerProtocol } from './members/peer-protocol.ts';
import { waitForFiles } from './members/recreated-volumes.ts';
import { deleteLeftovers, replaceMember, replacementBlocked, returnUnusedSlot, scale } from './members/replacement.ts';
import { pause, recreatePods } from './members/restart.ts';
import { labelAgain } from './members/unlabelled.ts';
import { dataLost, quorumLost, waitForMemberList } from './quorum-loss/quorum.ts';
import { deleteLostVolumes, recoverQuorum } from './quorum-loss/recovery.ts';
import { compactHistory, defragmentCompacted } from './repair/compaction.ts';
import { clearCorruptAlarm } from './repair/corrupt.ts';
import { clearSpaceAlarm, spaceExhausted } from './repair/space.ts';
import { prepareRestore, restoreInPlace } from './restore/in-place.ts';
import { formFromSnapshot } from './restore/rules.ts';
import { chooseCanaries } from './rollout/canary.ts';
import { downgrade } from './rollout/downgrade.ts';
import { checkImage, endImageChecks } from './rollout/image-check.ts';
import { resizeInPlace } from './rollout/resize.ts';
import { revertFailedChange } from './rollout/rollback.ts';
import { replaceOutdatedPods, rollOut, waitForCanary, waitForMembers } from './rollout/rules.ts';
import { takeOver } from './takeover/begin.ts';
import { removeOldMembers } from './takeover/remove-members.ts';
import { isPaused } from './takeover/state/old-members.ts';
import {
  labelOldPods,
  removeFailedOldMember,
  scaleDownStatefulSet,
  waitForAdoptedMembers,
} from './takeover/stateful-set.ts';
import { avoidSlowMembers, returnToClients } from './updates/avoid-slow.ts';
import { moveLeaderOffNode } from './updates/drain.ts';
import { abandonSurge, removeStandIn } from './updates/end-surge.ts';
import { annotateForAutoscalers } from './updates/eviction.ts';
import { growFullVolume } from './updates/full-volume.ts';
import { growForRestore, growStorage, rememberGrowth } from './updates/growth.ts';
import { moveLeaderOnRequest } from './updates/lead.ts';
import { writeMetadata } from './updates/metadata.ts';
import { moveMembers } from './updates/moves.ts';
import { updatePeerAddress } from './updates/peer-address.ts';
import { growVolumes, waitForVolumes } from './updates/volume-expansion.ts';

type Rules<S extends ClusterState> = Readonly<
  Record<string, Rule<S> & Partial<Precedence<S>> & { readonly guards?: Readonly<Record<string, Guard<S>>> }>
>;

const phase = <S extends ClusterState>(
  name: string,
  applies: (s: ClusterState) => s is S,
  defaults: Precedence,
  rules: Rules<S>,
): Phase => ({
  name,
  applies,
  // The cast is safe because these rules are evaluated only after `applies` has narrowed the state to S.
  rules: Object.entries(rules).map(([rule, definition]) => ({ name: rule, ...defaults, ...definition }) as PlannedRule),
});

const UPKEEP: Precedence = { work: 'Upkeep', holdsBack: CHANGES };
const ACCESS: Precedence = { work: 'Upkeep', holdsBack: ALL_BUT_RUNNING };
const BOOTSTRAP: Precedence = { work: 'Bootstrap', holdsBack: ['Bootstrap'] };
const RECOVERY: Precedence = { work: 'Recovery', holdsBack: ['Recovery'] };
const MEMBERSHIP: Precedence = { work: 'Membership', holdsBack: MEMBERSHIP_AND_CHANGES };
/** Maintenance waits for a rollout that is under way, but not for one that waits for the user. */
const ROLLOUT: Precedence = {
  work: 'Rollout',
  holdsBack: (_, step) => (step.do === 'AskHuman' ? ['Rollout'] : CHANGES),
};
const MAINTENANCE: Precedence = { work: 'Maintenance', holdsBack: NOTHING };

const LOCKOUT = ALL_BUT_RUNNING.filter((work) => work !== 'Bootstrap');

const always = (_: ClusterState): _ is ClusterState => true;

const isListedWithoutOperation = (s: ClusterState): s is Listed =>
  isListed(s) && s.quorum.status.operation === undefined;

/** Requires a rule for each request annotation, except `retry`, which only lifts the limits of other rules. */
const forRequests = (rules: Readonly<Record<Exclude<MemberRequest, 'retry'>, Rules<Listed>>>): Rules<Listed> =>
  Object.assign({}, ...Object.values(rules));

export const PHASES: readonly Phase[] = [
  phase('lifecycle', always, UPKEEP, {
    // deleteCluster only handles the Pods and volumes of members, so it would leak these.
    deleteUnusedEarly: {
      ...deleteUnusedEarly,
      // Once a deleted cluster has lost its last finalizer, the cleanup would not be retried.
      holdsBack: ({ slots }) => (slots.some(({ member }) => !member.deleting) ? NOTHING : 'Deletion'),
    },
    // Needs the members, for which deleteCluster only waits and which pause stops.
    closeArchive: { ...closeArchive, holdsBack: (s) => (isPaused(s) ? 'Pause' : 'Deletion') },
    // The rules below would repair a cluster that is being deleted.
    deleteCluster: { ...deleteCluster, holdsBack: 'Deletion' },
    // A Pod whose etcd has restarted must be removed from the client Service before any slow step.
    closeToClients,
    // Only for a Pod that closeToClients leaves open.
    returnToClients,
    // A deleted member that holds volumes of a former cluster would otherwise keep its finalizer forever.
    keepLostVolumes,
    // Follows deleteCluster, which determines whether the whole cluster or only a member was deleted.
    dropFinalizer,
    // Needs no EtcdQuorum, because the cluster that these volumes belonged to is gone.
    deleteExpired: { ...deleteExpired, holdsBack: ({ quorum }) => (quorum === undefined ? 'Deletion' : NOTHING) },
    // The rules below need an EtcdQuorum that belongs to the current EtcdCluster. This rule waits if there is none.
    adoptRecords: {
      ...adoptRecords,
      holdsBack: ({ quorum }) => (quorum === undefined ? 'MissingRecords' : ALL_BUT_RUNNING),
    },
  }),
  phase('access', isRecorded, ACCESS, {
    // Pods and volumes are listed by label, so the rules below would treat unlabelled ones as lost.
    labelAgain,
    // The rules below may wait for the user, or start a copy with the original's certificates and password.
    deleteCopiedSecrets: { ...deleteCopiedSecrets, holdsBack: 'CopiedNamespace' },
    // Clients may depend on these labels even after the user has withdrawn the confirmation, which takeOver waits for.
    labelOldPods: { ...labelOldPods, holdsBack: NOTHING },
    // Until the user confirms a takeover, the rules below must neither bootstrap a cluster nor search for data that is
    // held by another operator's members.
    takeOver: {
      ...takeOver,
      // After a rollback, the Pod of a removed learner still has to be deleted.
      holdsBack: ({ quorum }) => (quorum.status.takingOver === undefined ? 'OtherMembers' : ALL_BUT_RUNNING),
      guards: { compareOldMembers },
    },
    // While another operator's members carry this cluster's label, the rules below must neither bootstrap a cluster nor
    // report it as lost.
    foreignMembers: { ...foreignMembers, holdsBack: 'OtherMembers' },
    // The rules below must neither bootstrap a cluster in place of one that can resume from retained volumes, nor
    // repair it before those volumes are reattached.
    bringBack: { ...bringBack, holdsBack: 'RetainedVolumes' },
    // A restore may have stopped the members, so finishing or undoing it must not wait for certificates or passwords.
    restoreInPlace: {
      ...restoreInPlace,
      holdsBack: ({ quorum }) => (quorum.status.operation?.kind === 'RestoreInPlace' ? 'RestoreInPlace' : ['Restore']),
    },
    // Members with an expired certificate are unreachable, which must not be mistaken for quorum loss.
    useCertificates: {
      ...useCertificates,
      // The members go on with the copies that they have.
      holdsBack: ['Bootstrap', 'Rollout'],
    },
    // The same applies to members that reject the controller's passwords.
    checkPassword: {
      ...checkPassword,
      // A restore into a new cluster goes on during a lockout, because the user may answer it by naming other data.
      holdsBack: ({ observed }) => (observed.auth?.accepted === 'none' ? LOCKOUT : ['Bootstrap']),
    },
    // A Pod that starts below must mount the newest usable key.
    copySigningKeys: { ...copySigningKeys, holdsBack: NOTHING },
    // formCluster would start members that crash.
    checkSigningKey: {
      ...checkSigningKey,
      // A running cluster keeps the current revision, or its copy of the last usable key.
      holdsBack: ['Bootstrap'],
    },
  }),
  phase('bootstrap', isUnbootstrapped, BOOTSTRAP, {
    // formFromSnapshot would retry on a volume that is too small.
    growForRestore,
    // formCluster would bootstrap an empty cluster even though the spec references a snapshot.
    formFromSnapshot: { ...formFromSnapshot, guards: { searchBackups } },
    // searchBackups would repeat its search for as long as the user has not decided about previous volumes.
    formCluster: { ...formCluster, guards: { waitForPreviousVolumes, searchBackups } },
  }),
  phase('operation in progress', isBootstrapped, MEMBERSHIP, {
    // The rules below would create Pods and volumes that are too small for the data.
    rememberGrowth: {
      ...rememberGrowth,
      work: 'Upkeep',
      // A member that started with a smaller quota than its data would block all writes.
      holdsBack: (_, step) => (step.do === 'WriteMetadata' ? NOTHING : 'MissingRecords'),
    },
    // The recovered member has a new cluster ID, so stopWrongData would stop it.
    recoverQuorum: { ...recoverQuorum, work: 'Recovery', holdsBack: 'Recovery' },
    // A learner that runs on another cluster's data must be stopped before continueChange looks at it.
    stopWrongData: {
      ...stopWrongData,
      work: 'Upkeep',
      holdsBack: (_, step) => (step.do === 'AskHuman' ? 'ForeignData' : ALL_BUT_RUNNING),
    },
    // abandonSurge would report a stand-in that cannot start as a lack of room, and keep the settings.
    revertFailedChange: { ...revertFailedChange, work: 'Start', holdsBack: CHANGES },
    // continueChange and recreatePods would start a member with the previous settings.
    chooseCanaries: { ...chooseCanaries, work: 'Start', holdsBack: CHANGES },
    // Tells continueChange to remove a stand-in that has no room or is no longer needed.
    abandonSurge,
    // continueChange may be waiting for a learner that only responds after this rule commits a Raft entry.
    commitEntry: { ...commitEntry, work: 'Upkeep', holdsBack: NOTHING },
    // Completes or rolls back a membership change while the members that must vote on it are still running.
    continueChange: {
      ...continueChange,
      holdsBack: (_, step) =>
        isHold(step) && step.reason === 'OperationUnknown' ? 'UnknownOperation' : MEMBERSHIP_AND_CHANGES,
    },
  }),
  phase('Pods', isBootstrapped, UPKEEP, {
    // Frees the quota for the Pods that are created below.
    endImageChecks,
    // Always returns a step at `replicas: 0`, so no rule below starts a Pod of a paused cluster.
    pause: { ...pause, holdsBack: 'Pause' },
    // The rules below would report a loss of quorum, or compare data that is not complete yet.
    waitForFiles: { ...waitForFiles, holdsBack: 'StaleVolumes' },
    // Restored Pods must stop answering clients before the search, which may take long.
    compareWithBackups: { ...compareWithBackups, holdsBack: 'StaleVolumes' },
    // The rules below would start members on volumes that may be older than the backups.
    searchNewerBackups: {
      ...searchNewerBackups,
      holdsBack: (s) => (findComparison(s) === undefined ? NOTHING : 'StaleVolumes'),
    },
    // The same, for volumes that are known to be older.
    stopOlderData: { ...stopOlderData, holdsBack: 'StaleVolumes' },
    // The rules below would start members that cannot reach each other.
    waitForPeerProtocol: { ...waitForPeerProtocol, holdsBack: 'MissingRecords' },
    // Members that cannot start need the corrected spec even when there is no quorum.
    replaceOutdatedPods: { ...replaceOutdatedPods, work: 'Start' },
    // Must not depend on quorum, which cannot return until the Pods are recreated.
    recreatePods: { ...recreatePods, work: 'Start' },
    // openToClients only accepts members whose configuration is locked.
    lockConfig,
    // Clients cannot connect until this rule has run, so it precedes all slower rules.
    openToClients: { ...openToClients, holdsBack: MEMBERSHIP_AND_CHANGES, guards: { secureNewCluster } },
  }),
  phase('no quorum', isUnlisted, RECOVERY, {
    // Must act before quorum returns.
    protectLastEndpoint: { ...protectLastEndpoint, work: 'Upkeep' },
    // quorumLost would also return a step, but with a less specific message.
    dataLost,
    // Reports the recovery options to the user, whereas waitForMemberList only waits.
    quorumLost,
    // Always returns a hold, so that a cluster without a member list is never reported as settled.
    waitForMemberList,
  }),
  phase('data', isListed, UPKEEP, {
    // Pods can be evicted at any time, and only an up-to-date PodDisruptionBudget protects the quorum.
    setBudget: { ...setBudget, holdsBack: NOTHING },
    // A restore may fix the problem that the rules below are waiting on.
    prepareRestore: { ...prepareRestore, work: 'Restore' },
    // reopenArchive would unblock writes to volumes that are older than the backups.
    awaitRestore: { ...awaitRestore, holdsBack: 'StaleVolumes' },
    // etcd rejects all writes of a cluster that was paused, and its members are not ready, until this rule has run.
    reopenArchive: { ...reopenArchive, holdsBack: MEMBERSHIP_AND_CHANGES },
    // etcd rejects all writes and compactions until this alarm is disarmed.
    clearCorruptAlarm: {
      ...clearCorruptAlarm,
      // Without a majority, a new member would copy the leader and thereby give it one, and a member that restarts would fail
      // its initial corruption check.
      holdsBack: MEMBERSHIP_AND_CHANGES,
    },
    // Frees the space that clearSpaceAlarm returns to the volume.
    compactHistory: { ...compactHistory, holdsBack: NOTHING },
    // etcd rejects all writes until this alarm is disarmed.
    clearSpaceAlarm: {
      ...clearSpaceAlarm,
      // A rollout or an expansion may be what ends the alarm.
      holdsBack: NOTHING,
    },
  }),
  phase('members', isListedWithoutOperation, MEMBERSHIP, {
    // scale needs a slot without leftover Pods and volumes.
    deleteLeftovers: { ...deleteLeftovers, work: 'Upkeep', holdsBack: NOTHING },
    // The rules below must not add or replace a member while etcd lists one that has no EtcdMember.
    unknownMembers,
    // Stops the Pod of a removed old member before the next one is removed.
    scaleDownStatefulSet: { ...scaleDownStatefulSet, holdsBack: NOTHING },
    // scale waits for every old member to respond.
    removeFailedOldMember,
    // etcd rejects adding a member while a voter is unreachable, so the lost voter is removed first.
    replaceMember: {
      ...replaceMember,
      // Scaling goes on, because it adds the stand-in that a move waits for.
      holdsBack: CHANGES,
    },
    // Also adds the stand-in that a serving member needs before it is replaced.
    scale,
    // Requires the last successor to have joined.
    removeStandIn,
    // Requires all new members to have joined.
    removeOldMembers,
  }),
  phase('clients', isListed, UPKEEP, {
    // Transfers leadership before a drain evicts the leader.
    moveLeaderOffNode,
    // Clients feel a slow member, whereas the rules below can wait or take long.
    avoidSlowMembers,
  }),
  // A label may be what a NetworkPolicy needs to let the members reach each other, so this does not wait for quorum.
  phase('metadata', isBootstrapped, UPKEEP, { writeMetadata: { ...writeMetadata, holdsBack: NOTHING } }),
  phase('rollouts', isListed, ROLLOUT, {
    // An autoscaler must not evict the only copy of the data, and the rules below can take long.
    annotateForAutoscalers: { ...annotateForAutoscalers, work: 'Upkeep' },
    // The rules below must not restart a member while the replacement of another is blocked.
    replacementBlocked: { ...replacementBlocked, work: 'Membership', holdsBack: CHANGES },
    // etcd has to migrate its data before any member starts with the lower version.
    downgrade,
    // Members that rollOut restarts later must see the new peer URL.
    updatePeerAddress: { ...updatePeerAddress, work: 'Upkeep' },
    // Batches changes to the trusted CAs, so that each member restarts only once.
    collectCaChanges,
    // No member may stop for an image that its node cannot run.
    checkImage,
    // The two rules below would give the change to a second member.
    waitForCanary,
    // Spares the member that rollOut would restart next.
    resizeInPlace,
    // Restarts a member only if no rule above has anything to do.
    rollOut,
  }),
  phase('maintenance', isListed, MAINTENANCE, {
    // A member with a full volume cannot start, so this cannot wait until every member serves.
    growFullVolume: { ...growFullVolume, work: 'Upkeep' },
    // Needs every member to serve, or every adopted one, which waitForAdoptedMembers does not wait for.
    configureAuth,
    // Waits until every member is serving. The rules below either require that or are not urgent.
    waitForMembers: { ...waitForMembers, holdsBack: CHANGES },
    // The same for members that are adopted in place.
    waitForAdoptedMembers: { ...waitForAdoptedMembers, holdsBack: CHANGES },
    // The volumes of a lost cluster are kept until the new cluster has all its members.
    deleteLostVolumes,
    // Requires every member to be serving. It precedes spaceExhausted because the user may have requested it to resolve
    // the alarm that spaceExhausted reports.
    defragment: { ...defragment, holdsBack: CHANGES },
    // A requested defragmentation also moves the clients away first.
    defragmentCompacted: { ...defragmentCompacted, holdsBack: CHANGES },
    ...forRequests({
      // Rollouts and defragmentation also transfer leadership and would immediately undo this.
      lead: { moveLeaderOnRequest },
    }),
    // Decides on the sizes that growVolumes then requests.
    growStorage: { ...growStorage, holdsBack: CHANGES },
    // A full database needs the larger volumes.
    growVolumes,
    // Requests manual action only when no pending rollout can raise the quota.
    spaceExhausted: { ...spaceExhausted, holdsBack: ['Rollout'] },
    // Nothing depends on the new Secret.
    copyGatewayCertificate,
    // Only waits, for at most five seconds.
    returnUnusedSlot,
    // Waits for kubelets and clients.
    waitForNewCertificates: { ...waitForNewCertificates, holdsBack: ['Rollout'] },
    // An expansion can take minutes or never finish, and no rule above depends on it.
    waitForVolumes: { ...waitForVolumes, holdsBack: ['Rollout'] },
    // These moves are optional, and wait for certificates and volumes.
    moveMembers: { ...moveMembers, work: 'Rollout' },
  }),
  phase('suspension', always, UPKEEP, { suspended: { ...suspended, holdsBack: 'Suspension' } }),
];

export type Decision = Evaluation & { readonly sketch: string; readonly clusterState: ClusterState };

/**
 * Combines the end of one membership change and the start of the next into a single status write, because every write
 * uses up part of the EtcdCluster's budget in Crossplane's circuit breaker. If the PodDisruptionBudget has to change in
 * between, that step is returned instead.
 */
const evaluateWithLookahead = (s: ClusterState, attempts: Attempts): Evaluation => {
  const result = evaluate(PHASES, s, attempts);
  const { step } = result;
  if (step.do !== 'EndOperation') return result;
  const following = evaluate(PHASES, classify(observedAfterEnd(s.observed, step)), attempts);
  if (following.step.do === 'SetBudget' && following.isRetry !== true) return following;
  return following.step.do === 'BeginOperation' ? { ...result, step: { ...step, next: following.step } } : result;
};

/** Chooses the next step, and lists the holds from which the status is computed. */
export const plan = (observed: Observed, attempts: Attempts = {}): Decision => {
  const clusterState = classify(observed);
  return { ...evaluateWithLookahead(clusterState, attempts), sketch: sketch(clusterState), clusterState };
};

/** Plans for the same observation once the decision's step has had a setback. Its withheld steps stay withheld. */
export const planAgain = ({ clusterState, holds }: Decision, setbacks: readonly Setback[]): Decision => {
  const withheld = holds.filter(({ isRefusal }) => isRefusal !== true).map((hold) => [hold.rule, hold]);
  return plan(clusterState.observed, { setbacks, withheld: Object.fromEntries(withheld) });
};
