/** Builds the result of `explain`: why the operator is or is not acting, and what the user can do. */

import type { Event } from 'kubernetes-types/core/v1.js';
import type { ObjectMeta } from 'kubernetes-types/meta/v1.js';
import { hasTrait } from '../../api/reason-traits.ts';
import { REASONS, type Reason } from '../../api/reasons.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { isArchiveSuspended } from '../cluster/archive.ts';
import { type RecoveryChoice, recoveryOptions } from '../cluster/details.ts';
import {
  type Cause,
  type ClusterHealth,
  causeOf,
  mergeConditions,
  type State,
  unmentionedWarnings,
} from '../cluster/health.ts';
import { ifKnown, missingIn, type NotShown, type ObservedCauses, type ObservedCluster } from '../cluster/observed.ts';
import { type RestoreRemark, restoreRemarks } from '../cluster/restore-remarks.ts';
import { buildStatus, type ClusterStatus, OUTPUT_VERSION } from '../cluster/status.ts';
import { membersToWaitFor } from '../cluster/unreachable.ts';
import type { UserStatus } from '../cluster/users.ts';
import { duration } from '../util/terminal.ts';
import { inspect, type Kubectl, type Suggestion, withWarning } from './actions.ts';
import { describeReason, type Remedy, remedyFor } from './advice.ts';
import { resetRootPassword, takeSnapshot } from './archive-actions.ts';
import { USERS_PAGE } from './explain-user.ts';
import { withPolicyRemedy } from './policy-remedy.ts';
import { describeSituation, isUnreachable, type Situation } from './situation.ts';

export type MemberProblem = Cause & { readonly member: string; readonly node?: string; readonly pod?: string };

export type EventSummary = {
  readonly at: string;
  readonly about: string;
  readonly type: string;
  readonly reason: string;
  readonly message: string;
  readonly count: number;
};

export type ClusterExplanation = Pick<ClusterHealth, 'needsUser'> & {
  readonly apiVersion: typeof OUTPUT_VERSION;
  readonly kind: 'ClusterExplanation';
  readonly name: string;
  readonly namespace: string;
  readonly at: string;
  readonly state: State;
  readonly serving?: boolean;
  readonly sentence: string;
  readonly waitsFor?: Cause;
  /** Set if the controller is not running, in which case all other fields may be stale. */
  readonly runtimeProblem?: string;
  /** What the reason means. */
  readonly meaning?: string;
  readonly troubles: readonly MemberProblem[];
  /** The EtcdUsers that are not ready. Absent if there are none, or if the cluster is not serving. */
  readonly unreadyUsers?: readonly UserStatus[];
  readonly remarks: readonly Cause[];
  readonly actions: readonly Suggestion[];
  /** Recovery options, all of which may lose data. The operator offers them while quorum is lost. */
  readonly consents: readonly RecoveryChoice[];
  /** Members that are running but unresponsive while the operator offers only a snapshot. They may have more data. */
  readonly unheard: readonly string[];
  /** The owner or GitOps tool that manages the EtcdCluster and would revert a direct edit. */
  readonly keptBy?: string;
  readonly pages: readonly string[];
  /** The last decision that the controller recorded. */
  readonly decision?: { readonly at?: string; readonly rule?: string; readonly seen?: string; readonly next?: string };
  /** Newest first. */
  readonly events: readonly EventSummary[];
  readonly notShown: readonly NotShown[];
};

/** The controller renews its Lease every few seconds, but the threshold must also allow for clock skew. */
const STALE_LEASE_MS = 120_000;

/** Reports a controller that has stopped renewing its Lease. */
export const runtimeProblem = (now: number, seenAt: string | undefined): string | undefined => {
  const leaseAgeMs = now - Date.parse(seenAt ?? '');
  return leaseAgeMs > STALE_LEASE_MS
    ? `The operator is not running: its Lease was last renewed ${duration(leaseAgeMs)} ago. Until it is back, nothing is repaired and this status may be stale`
    : undefined;
};

/** Detects what would revert a direct edit: an owner such as a composite resource, or else a GitOps tool. */
export const findManager = ({ labels = {}, annotations = {}, ownerReferences }: ObjectMeta): string | undefined => {
  const owner = ownerReferences?.find(({ controller }) => controller === true);
  if (owner !== undefined) return `${owner.kind}/${owner.name}`;
  const argo = annotations['argocd.argoproj.io/tracking-id']?.split(':')[0];
  if (argo !== undefined) return `Argo CD (${argo})`;
  const flux = labels['kustomize.toolkit.fluxcd.io/name'] ?? labels['helm.toolkit.fluxcd.io/name'];
  return flux === undefined ? undefined : `Flux (${flux})`;
};

const eventTimestamp = ({ lastTimestamp, eventTime, firstTimestamp, metadata }: Event): string =>
  lastTimestamp ?? eventTime ?? firstTimestamp ?? metadata?.creationTimestamp ?? '';

const MAX_EVENTS = 8;
/** A bootstrap or rollout has so many Normal events that they would crowd out the Warning that preceded them. */
const MAX_NORMAL_EVENTS = 5;

/** Keeps the operator's events and all warnings. The rest is routine activity of Kubernetes and Crossplane. */
const isRelevant = ({ type, reason = '', involvedObject }: Event): boolean =>
  // Kubernetes uses some of our reasons for Pods, such as Scheduled.
  type === 'Warning' || (Object.hasOwn(REASONS, reason) && involvedObject.kind !== 'Pod');

/**
 * The reason of the kubelet's probe failure events. One problem causes so many that they would crowd out all others.
 */
const PROBE_FAILED = 'Unhealthy';

/** Masks numbers, such as the port of a connection, which differ between attempts. */
const maskNumbers = (text: string): string => text.replaceAll(/\d+/g, '#');

/**
 * Selects the latest events without duplicates. The controller records a member's problem on the EtcdCluster too, and
 * the kubelet repeats its events.
 */
const selectEvents = (events: readonly Event[], conditionMessage: string): EventSummary[] => {
  const sorted = events
    .filter(isRelevant)
    .sort((a, b) => Date.parse(eventTimestamp(b)) - Date.parse(eventTimestamp(a)));
  const shown: EventSummary[] = [];
  for (const event of sorted) {
    const { involvedObject, type = '', reason = '', message = '', count = 1 } = event;
    if (shown.length === MAX_EVENTS) break;
    if (type !== 'Warning' && shown.filter((summary) => summary.type !== 'Warning').length === MAX_NORMAL_EVENTS)
      continue;
    const about = `${involvedObject.kind ?? '?'}/${involvedObject.name ?? '?'}`;
    const isSame = (summary: EventSummary): boolean =>
      reason === PROBE_FAILED ? summary.about === about : maskNumbers(summary.message).endsWith(maskNumbers(message));
    if (
      shown.some((summary) => summary.reason === reason && isSame(summary)) ||
      maskNumbers(conditionMessage).endsWith(maskNumbers(message))
    )
      continue;
    shown.push({ at: eventTimestamp(event), about, type, reason, message, count });
  }
  return shown;
};

/** Of items with the same key, the last one takes the place of the first. */
const unique = <T>(items: readonly T[], key: (item: T) => string): T[] => [
  ...new Map(items.map((item) => [key(item), item])).values(),
];

/** A longer list would bury the first actions, which matter most. */
const MAX_ACTIONS = 5;

/** The number of EtcdUsers whose problem is printed in full. */
export const MAX_EXPLAINED_USERS = 3;

const userRemedy = ({ name, namespace }: UserStatus, kubectl: Kubectl): Remedy => ({
  actions: [inspect('see what an EtcdUser needs', kubectl(`etcd explain etcduser/${name}`, namespace))],
  page: USERS_PAGE,
});

const collectMemberProblems = ({ members = [], state, waitsFor, suspended }: ClusterStatus): MemberProblem[] => {
  const noneIsReplaced =
    suspended === true ||
    state === 'Deleting' ||
    waitsFor?.reason === 'QuorumLost' ||
    waitsFor?.reason === 'RepairExhausted';
  return members.flatMap(({ name: member, node, pod, problem }) => {
    // The controller does not report that the Pods of a deleted cluster are terminating.
    if (problem === undefined || (state === 'Deleting' && problem.reason === 'NotReported')) return [];
    const message = (noneIsReplaced ? problem.details?.messageWithoutReplacement : undefined) ?? problem.message;
    return [{ member, ...omitUndefined({ node, pod }), ...problem, message }];
  });
};

/** The member that the cluster's condition refers to. */
const findAffectedMember = (cause: Cause, troubles: readonly MemberProblem[]): MemberProblem | undefined =>
  troubles.find(({ member, reason }) => reason === cause.reason || cause.details?.members?.includes(member) === true);

const restoreRemedy = (
  { cause = '', cancels, purpose, command }: RestoreRemark,
  about: Situation,
  kubectl: Kubectl,
): Remedy => ({
  actions: [
    ...(hasTrait(cause, 'backupGone') ? takeSnapshot(about, kubectl) : []),
    ...(cause === ('AuthCredentialsRejected' satisfies Reason) ? resetRootPassword(about, kubectl) : []),
    { id: cancels ? 'cancelRestore' : 'inspect', purpose, command: kubectl(command) },
  ],
});

/** What needs a decision about backups although the cluster is healthy or paused, or reports something worse first. */
const backupRemarks = (observed: ObservedCluster, { waitsFor }: ClusterStatus): Cause[] => {
  const etcdCluster = ifKnown(observed.etcdCluster);
  const conditions = [...mergeConditions(etcdCluster, ifKnown(observed.quorum)).values()];
  const other = etcdCluster?.status?.backups?.otherHistory;
  const causes: Cause[] = [
    ...(other === undefined
      ? []
      : [
          {
            reason: 'BackupExists',
            message: `the backup destination also holds the data of cluster ${other.clusterID}`,
          },
        ]),
    ...conditions.filter(({ reason }) => reason === 'BackupExists' || reason === 'ArchiveOpen').map(causeOf),
    ...(etcdCluster?.spec.backup?.suspend === true || isArchiveSuspended(observed)
      ? [{ reason: 'ScheduleSuspended', message: 'spec.backup.suspend is true, so new writes are not backed up' }]
      : []),
  ];
  return unique(causes, ({ reason }) => reason).filter(({ reason }) => reason !== waitsFor?.reason);
};

const isWait = ({ id }: Suggestion): boolean => id === 'wait';

const isRecovery = ({ id }: Suggestion): boolean => id === 'saveSurvivor' || id === 'recover';

const withoutWaiting = (remedy: Remedy): Remedy => ({
  ...remedy,
  actions: remedy.actions.filter((action) => !isWait(action)),
});

/** A recovery can lose data, so it follows everything that may bring the members back. */
const withRecoveryLast = (remedies: readonly Remedy[]): Remedy[] => [
  ...remedies.map((remedy) => ({ ...remedy, actions: remedy.actions.filter((action) => !isRecovery(action)) })),
  { actions: remedies.flatMap(({ actions }) => actions.filter(isRecovery)) },
];

/** The cluster's remedy and those of its members, with the one for the cause first. */
const collectRemedies = (
  { waitsFor, members = [] }: ClusterStatus,
  troubles: readonly MemberProblem[],
  about: Situation,
  kubectl: Kubectl,
): Remedy[] => {
  const memberRemedy = (memberProblem: MemberProblem): Remedy =>
    remedyFor(memberProblem.reason, { ...about, ...memberProblem }, kubectl);
  // If the condition only summarizes the members' problems, suggest commands for those members.
  const isSummary =
    waitsFor?.details?.summarizesMembers === true && troubles.some(({ reason }) => reason === waitsFor.reason);
  if (waitsFor === undefined || isSummary) return troubles.map(memberRemedy);
  const affected = findAffectedMember(waitsFor, troubles);
  const subject = { ...about, ...affected, details: { ...affected?.details, ...waitsFor.details } };
  const clusterRemedy = remedyFor(waitsFor.reason, subject, kubectl);
  const others = troubles.filter(({ reason }) => reason !== waitsFor.reason);

  // A condition that waits for members, or for their quorum, is only the symptom of one that cannot start.
  const isSymptom = clusterRemedy.actions.some(isWait) || waitsFor.reason === ('QuorumLost' satisfies Reason);
  const cannotStart = (problem: MemberProblem): boolean =>
    members.some(({ name, serving }) => name === problem.member && !serving) &&
    !isUnreachable(problem) &&
    !hasTrait(problem.reason, 'dataLost') &&
    !memberRemedy(problem).actions.every(isWait);
  const causes = isSymptom ? others.filter(cannotStart) : [];
  // A rollout waits for every member, whatever its problem.
  const isStopped =
    causes.length > 0 || (waitsFor.reason === 'RollingOut' && others.some(({ reason }) => reason !== 'NotReported'));
  return withRecoveryLast([
    ...causes.map(memberRemedy),
    isStopped ? withoutWaiting(clusterRemedy) : clusterRemedy,
    ...others.filter((problem) => !causes.includes(problem)).map(memberRemedy),
  ]);
};

/** Nothing resolves automatically while the cluster is suspended. */
const withSuspension = (
  { suspended }: ClusterStatus,
  remedies: Remedy[],
  about: Situation,
  kubectl: Kubectl,
): Remedy[] =>
  suspended === true ? [remedyFor('ClusterSuspended', about, kubectl), ...remedies.map(withoutWaiting)] : remedies;

/** A move is only suggested for an otherwise healthy cluster, and spares the leader. */
const placementRemedies = (
  { state, placement, members = [] }: ClusterStatus,
  about: Situation,
  kubectl: Kubectl,
): Remedy[] => {
  if (state !== 'Healthy' || placement?.healthy !== false) return [];
  const member = members.findLast(
    (candidate) => candidate.role === 'Voter' && placement.details?.members?.includes(candidate.name),
  );
  return [remedyFor(placement.reason, { ...about, member: member?.name }, kubectl)];
};

/** Leaves out repetitions and the least important actions, but never the way out of a quorum loss. */
const selectActions = (remedies: readonly Remedy[], about: Situation): Suggestion[] =>
  unique(
    remedies.flatMap(({ actions }) => actions),
    // Several fields may need an edit, and one must not hide another.
    ({ command, purpose, editsSpec }) => (editsSpec === true ? purpose : command),
  )
    .filter((action, index) => index < MAX_ACTIONS || isRecovery(action))
    .map((action) => withWarning(action, about));

export const buildExplanation = (
  observed: ObservedCluster,
  causes: ObservedCauses,
  kubectl: Kubectl,
): ClusterExplanation => {
  const status = buildStatus(observed);
  const { name, namespace, at, state, sentence, waitsFor } = status;
  const troubles = collectMemberProblems(status);
  const etcdCluster = ifKnown(observed.etcdCluster);
  const decision = ifKnown(observed.quorum)?.status?.decision;
  const operatorProblem = runtimeProblem(observed.now, ifKnown(causes.runtimeSeenAt));
  const about = describeSituation(observed, status, troubles);
  const unreadyUsers = status.users?.filter(({ ready }) => !ready) ?? [];
  const aboutBackups = backupRemarks(observed, status);
  const aboutRestores = restoreRemarks(observed);
  // Placement and these backup problems have their own remarks and remedies.
  const warnings = unmentionedWarnings(status, [status.placement, ...aboutBackups]);
  const restoreRemedies = (reason: Reason): Remedy[] =>
    aboutRestores
      .filter(({ remark }) => remark.reason === reason)
      .map((restore) => restoreRemedy(restore, about, kubectl));
  const remedies: Remedy[] = [
    ...(operatorProblem === undefined ? [] : [remedyFor('NotReported', about, kubectl)]),
    ...restoreRemedies('Restoring'),
    ...withSuspension(
      status,
      withPolicyRemedy(
        etcdCluster,
        [waitsFor, ...troubles],
        collectRemedies(status, troubles, about, kubectl),
        about,
        kubectl,
      ),
      about,
      kubectl,
    ),
    ...(state === 'Paused' ? [remedyFor('ClusterPaused', about, kubectl)] : []),
    // These come after the cluster's own remedy, which several of them would otherwise push out of the list.
    ...restoreRemedies('RestoreFailed'),
    ...unreadyUsers.slice(0, MAX_EXPLAINED_USERS).map((user) => userRemedy(user, kubectl)),
    ...placementRemedies(status, about, kubectl),
    ...[...warnings, ...aboutBackups].map(({ reason }) => remedyFor(reason, about, kubectl)),
  ];
  const consents = recoveryOptions(waitsFor?.details);
  return {
    apiVersion: OUTPUT_VERSION,
    kind: 'ClusterExplanation',
    name,
    namespace,
    at,
    state,
    ...omitUndefined({
      serving: status.serving,
      sentence,
      waitsFor,
      needsUser: status.needsUser,
      runtimeProblem: operatorProblem,
      // A member without a Pod is reported as starting, but waiting does not help while the cluster is suspended.
      meaning:
        waitsFor === undefined || (status.suspended === true && waitsFor.reason === ('Starting' satisfies Reason))
          ? undefined
          : describeReason(waitsFor.reason, findAffectedMember(waitsFor, troubles)?.member),
    }),
    troubles,
    ...(unreadyUsers.length === 0 ? {} : { unreadyUsers }),
    remarks: [...status.remarks, ...unmentionedWarnings({ warnings }, status.remarks), ...aboutBackups],
    actions: selectActions(remedies, about),
    consents,
    unheard: membersToWaitFor(observed, troubles, consents),
    ...omitUndefined({ keptBy: etcdCluster === undefined ? undefined : findManager(etcdCluster.metadata) }),
    pages: unique(
      remedies.flatMap(({ page }) => (page === undefined ? [] : [page])),
      (page) => page,
    ),
    ...omitUndefined({ decision }),
    events: selectEvents(ifKnown(causes.events) ?? [], waitsFor?.message ?? ''),
    notShown: [
      ...status.notShown,
      ...missingIn([causes.events]),
      // Few users can read the operator's namespace, so mention the missing permission only if the cluster has a
      // problem.
      ...(state === 'Healthy' || state === 'Paused' ? [] : missingIn([causes.runtimeSeenAt])),
    ],
  };
};
