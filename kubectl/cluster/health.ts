/** Summarizes a cluster's conditions as a state and one sentence. */

import type { ConditionType } from '../../api/conditions.ts';
import type { EtcdCluster } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdQuorum } from '../../api/generated/etcdquorum.gen.ts';
import { hasTrait } from '../../api/reason-traits.ts';
import type { Reason } from '../../api/reasons.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { pluralize } from '../../api/util/pluralize.ts';
import { adoptedMembers, isMigrationPreparing } from './adopted.ts';
import { crossplaneDetails, type Details, quorumDetails } from './details.ts';
import { conditionsNeedingUser } from './needs-user.ts';

/** From worst to best. */
export const STATES = [
  'NeedsAction',
  'NotServing',
  'Degraded',
  'Unknown',
  'Changing',
  'Deleting',
  'Suspended',
  'Paused',
  'Healthy',
] as const;
export type State = (typeof STATES)[number];

/** Scripts rely on these codes. Any command that cannot determine its result also exits with 1. */
export const EXIT_CODES: Readonly<Record<State, ExitCode>> = {
  Healthy: 0,
  Paused: 0,
  Suspended: 0,
  Unknown: 1,
  Degraded: 2,
  Changing: 2,
  Deleting: 2,
  NotServing: 3,
  NeedsAction: 4,
};
export type ExitCode = 0 | 1 | 2 | 3 | 4;

export type Cause = {
  readonly reason: string;
  readonly message: string;
  /** When `condition` got its status. Kubernetes does not record when the reason changed, which may have been later. */
  readonly since?: string;
  /** The condition that reports this cause, such as `Degraded=True`. */
  readonly condition?: string;
  readonly details?: Details;
};

export type Condition = {
  readonly type: string;
  readonly status: string;
  readonly reason: string;
  readonly message?: string;
  readonly lastTransitionTime?: string;
  readonly details?: Details | undefined;
};

/** Conditions by their type. */
export type Conditions = ReadonlyMap<ConditionType<'EtcdCluster' | 'EtcdQuorum'>, Condition>;

const optionalCause = (condition: Condition | undefined): Cause | undefined =>
  condition === undefined ? undefined : causeOf(condition);

export type ClusterHealth = {
  readonly state: State;
  /** Whether the cluster serves clients. Undefined if unknown. */
  readonly serving: boolean | undefined;
  readonly sentence: string;
  /** What the operator or the cluster is waiting for. Absent in steady state. */
  readonly waitsFor?: Cause;
  /** Other conditions that need the user, which even a healthy cluster can have. Absent if there are none. */
  readonly warnings?: readonly Cause[];
  /** Set if waiting is not enough, because the cluster is stalled or another condition needs the user. */
  readonly needsUser?: true;
};

/** The only case in which a command may say that no action is needed. */
export const isAllWell = ({ state, needsUser }: Pick<ClusterHealth, 'state' | 'needsUser'>): boolean =>
  (state === 'Healthy' || state === 'Paused') && needsUser !== true;

/** The warnings whose reason is not among those that an output shows anyway. */
export const unmentionedWarnings = (
  { warnings = [] }: Pick<ClusterHealth, 'warnings'>,
  shown: readonly (Cause | undefined)[],
): Cause[] => warnings.filter(({ reason }) => !shown.some((cause) => cause?.reason === reason));

export const causeOf = (condition: Condition): Cause => ({
  reason: condition.reason,
  message: condition.message ?? '',
  condition: `${condition.type}=${condition.status}`,
  ...omitUndefined({ since: condition.lastTransitionTime, details: condition.details }),
});

/**
 * Whether the operator has yet to observe the latest generation. Until it does, the conditions describe the previous
 * spec, and a change that has not started would look complete. After a revert, `Ready` is current one reconcile before
 * `status.observedGeneration`, and `kubectl wait` returns then.
 */
const hasUnobservedEdit = (etcdCluster: EtcdCluster | undefined): boolean => {
  const { observedGeneration, conditions = [] } = etcdCluster?.status ?? {};
  const ready = conditions.find(({ type, status }) => type === 'Ready' && status === 'True');
  const { generation } = etcdCluster?.metadata ?? {};
  return observedGeneration !== undefined && ![observedGeneration, ready?.observedGeneration].includes(generation);
};

const SPEC_CHANGED = {
  type: 'Progressing',
  status: 'True',
  reason: 'SpecChanged' satisfies Reason,
  message: 'the EtcdCluster has changed, and its status has not caught up yet',
} as const;

const findFalse = (conditions: readonly Condition[], type: ConditionType): Condition | undefined =>
  conditions.find((condition) => condition.type === type && condition.status === 'False');

/** The EtcdCluster's stall if it is more than a copy: it concerns a composed object, or its message names a policy. */
const functionStall = (
  etcdCluster: EtcdCluster | undefined,
  conditions: readonly Condition[],
  reported: Condition | undefined,
): Condition | undefined => {
  const stalledBy = etcdCluster?.status?.stalledBy;
  const stalled = conditions.find(({ type, status }) => type === 'Stalled' && status === 'True');
  if (stalledBy === undefined || stalled === undefined) return undefined;
  if (reported?.status !== 'True') return stalledBy.object === undefined ? undefined : stalled;
  return reported.reason === stalled.reason ? { ...reported, message: stalled.message ?? '' } : undefined;
};

/**
 * Merges the conditions of both objects. The EtcdQuorum takes precedence because the EtcdCluster only copies it, and
 * lags by minutes while Crossplane's circuit breaker is open. Only the EtcdCluster has the functions' conditions,
 * including whether an edit was rejected. `Synced` and `CertificatesValid` are more than copies, so a failure on either
 * object counts: for example, only the EtcdCluster reports that cert-manager cannot renew a valid certificate.
 */
export const mergeConditions = (etcdCluster: EtcdCluster | undefined, quorum: EtcdQuorum | undefined): Conditions => {
  // The EtcdCluster's Ready condition comes from Crossplane, which only counts ready objects.
  const copied = (etcdCluster?.status?.conditions ?? [])
    .filter(({ type }) => type !== 'Ready')
    .map((condition) => ({ ...condition, details: crossplaneDetails(condition) }));
  const own = (quorum?.status?.conditions ?? [])
    .filter(({ type }) => type !== 'Synced')
    .map((condition) => ({ ...condition, details: quorum && quorumDetails(quorum, condition) }));
  const all = new Map<string, Condition>([...copied, ...own].map((condition) => [condition.type, condition]));
  const notIssued = findFalse(copied, 'CertificatesValid');
  if (notIssued !== undefined && all.get('CertificatesValid')?.status !== 'False')
    all.set('CertificatesValid', notIssued);
  // A failure of the controller also makes the cluster Degraded or unavailable, and those conditions say more.
  const notSynced = findFalse(quorum?.status?.conditions ?? [], 'Synced');
  const isUnexplained = all.get('Available')?.status === 'True' && all.get('Degraded')?.status !== 'True';
  if (notSynced !== undefined && isUnexplained && all.get('Synced')?.status === 'True') all.set('Synced', notSynced);
  const refusal = findFalse(copied, 'Accepted');
  if (refusal !== undefined && all.get('Stalled')?.status !== 'True') {
    all.set('Stalled', { ...refusal, type: 'Stalled', status: 'True' });
  }
  const stall = functionStall(etcdCluster, copied, all.get('Stalled'));
  if (stall !== undefined) all.set('Stalled', stall);
  if (hasUnobservedEdit(etcdCluster) && all.get('Progressing')?.status !== 'True') all.set('Progressing', SPEC_CHANGED);
  return all as Conditions;
};

/**
 * Conditions unrelated to members that need attention soon when False. Crossplane sets `Synced` to False when it cannot
 * reconcile the EtcdCluster.
 */
const AUXILIARY_CONDITIONS = ['Synced', 'CertificatesValid', 'BackupHealthy'] as const;

const findFailedAuxiliary = (conditions: Conditions): Condition | undefined =>
  AUXILIARY_CONDITIONS.map((type) => conditions.get(type)).find(
    (condition) =>
      condition?.reason === ('CrossplaneUnresponsive' satisfies Reason) ||
      (condition?.status === 'False' && !hasTrait(condition.reason, 'transient')),
  );

const NUMBERS = ['none', 'one', 'two', 'three', 'four'] as const;

export type HealthInput = {
  readonly name: string;
  readonly etcdCluster: EtcdCluster | undefined;
  readonly quorum: EtcdQuorum | undefined;
  /**
   * Members that the status reports as serving although their Pods are not ready, because the status lags behind the
   * Pods.
   */
  readonly unreported: readonly Cause[];
  /** The own and adopted members that serve. Absent if the EtcdMembers were not read. */
  readonly servingMembers?: number | undefined;
};

type VoterCount = { readonly serving: number; readonly voters: number; readonly majority: number };

/** Undefined if the voters are unknown. */
const countVoters = ({ quorum, unreported, servingMembers }: HealthInput): VoterCount | undefined => {
  const { voters, readyMembers } = quorum?.status ?? {};
  if (voters === undefined || readyMembers === undefined) return undefined;
  const adopted = adoptedMembers(quorum).length;
  const total = voters.length + adopted;
  // `readyMembers` stops at `replicas` while own and adopted members vote together.
  const serving =
    adopted > 0 && voters.length > 0 ? servingMembers : Math.max(Math.min(readyMembers, total) - unreported.length, 0);
  return serving === undefined ? undefined : { serving, voters: total, majority: Math.floor(total / 2) + 1 };
};

/** How many more voters can fail before writes stop. Undefined if the voters are unknown. */
export const mayFail = (input: HealthInput): number | undefined => {
  const count = countVoters(input);
  return count === undefined ? undefined : Math.max(count.serving - count.majority, 0);
};

const faultToleranceText = (input: HealthInput): string => {
  const count = mayFail(input);
  return count === undefined ? '' : `, ${NUMBERS[count] ?? count} can fail without losing quorum`;
};

const UNKNOWN = 'may or may not be serving clients: the operator has not reported its availability';

const NOT_REPORTED: Cause = {
  reason: 'NotReported' satisfies Reason,
  message:
    'the EtcdCluster has no conditions. Unless it was created seconds ago, Crossplane or the operator is not working',
};

const isRecovering = (quorum: EtcdQuorum | undefined): boolean => quorum?.status?.operation?.kind === 'RecoverQuorum';

/** Explains why a cluster is not serving, without assuming that the reader knows the reasons. */
const describeOutage = ({ quorum, etcdCluster }: HealthInput): string => {
  const { phase } = quorum?.status ?? etcdCluster?.status ?? {};
  if (isRecovering(quorum)) return 'is not serving clients: it is recovering from quorum loss';
  switch (phase) {
    case 'QuorumLost':
      return 'is not serving clients: it has lost quorum';
    case 'Bootstrapping':
      return 'is not serving clients yet: it is bootstrapping';
    case 'Pending':
      return 'is not serving clients yet';
    default:
      return 'is not serving clients';
  }
};

const describeServing = (input: HealthInput): string => {
  const { quorum, etcdCluster, unreported } = input;
  const [serving, wanted] = (quorum?.status?.members ?? etcdCluster?.status?.members ?? '').split('/');
  const isFull = (quorum?.status ?? etcdCluster?.status)?.conditions?.some(
    ({ reason }) => reason === ('SpaceExhausted' satisfies Reason),
  );
  const activity = isFull === true ? 'is serving reads but rejecting writes' : 'is serving clients';
  const count = countVoters(input);
  // Count voters while scaling up, because "2 of 4 members" would look like a quorum loss.
  const isGrowing = count !== undefined && count.voters < Number(wanted);
  if (isGrowing && (count.serving < count.voters || count.serving * 2 <= Number(wanted))) {
    return `${activity}: ${count.serving} of ${count.voters} voters${faultToleranceText(input)}. The spec requests ${wanted}`;
  }
  return wanted === undefined
    ? activity
    : `${activity}: ${Number(serving) - unreported.length} of ${pluralize(Number(wanted), 'member')}${faultToleranceText(input)}`;
};

type Assessment = { readonly state: State; readonly summary: string; readonly cause?: Cause | undefined };

/** Set once the operator has stopped acting because of `spec.suspend`. The condition's age is not that of the suspension. */
export const suspensionCause = (conditions: Conditions): Cause | undefined => {
  const { reason, message = '' } = conditions.get('Progressing') ?? {};
  return reason === ('ClusterSuspended' satisfies Reason) ? { reason, message } : undefined;
};

/** Exit code 0 promises that the cluster matches its spec, which a pending edit prevents until the user resumes it. */
const assessSuspended = ({ quorum, etcdCluster }: HealthInput, summary: string, cause: Cause): Assessment =>
  (quorum ?? etcdCluster)?.status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') ===
  true
    ? { state: 'Suspended', summary: `is suspended. It ${summary}`, cause }
    : { state: 'NeedsAction', summary: `is suspended and does not match its spec. It ${summary}`, cause };

/** The state of a cluster that serves clients. */
const assessServing = (input: HealthInput, conditions: Conditions): Assessment => {
  const summary = describeServing(input);
  const progressing = conditions.get('Progressing');
  const late = progressing?.reason === 'DeadlineExceeded' ? progressing : undefined;
  const degraded = conditions.get('Degraded');
  const cause = degraded?.status === 'True' ? degraded : (late ?? findFailedAuxiliary(conditions));
  if (cause !== undefined) return { state: 'Degraded', summary, cause: causeOf(cause) };
  const [unreported] = input.unreported;
  if (unreported !== undefined) return { state: 'Degraded', summary, cause: unreported };
  const suspension = suspensionCause(conditions);
  if (suspension !== undefined) return assessSuspended(input, summary, suspension);
  return progressing?.status === 'True' || progressing?.reason === ('RolloutQueued' satisfies Reason)
    ? { state: 'Changing', summary, cause: causeOf(progressing) }
    : { state: 'Healthy', summary };
};

/**
 * While a namespace is being deleted, the EtcdCluster has no deletion timestamp and its members appear to be lost one
 * by one. That case is detected from the planner's deletion rule or, once the EtcdQuorum is gone, from Crossplane's
 * error.
 */
const isDeleted = ({ etcdCluster, quorum }: HealthInput, conditions: Conditions): boolean =>
  etcdCluster?.metadata.deletionTimestamp !== undefined ||
  quorum?.status?.decision?.rule === 'deleteCluster' ||
  conditions.get('Available')?.reason === ('Deleting' satisfies Reason) ||
  conditions.get('Synced')?.message?.includes('because it is being terminated') === true;

/**
 * During quorum loss, `Stalled` may describe a single member whose problem would be repaired automatically if there
 * were quorum. `Available` describes the quorum loss and the recovery options, so it is preferred. A step that the
 * API server refuses, such as creating the members' Pods, comes first, because a recovery would be refused too.
 */
const stalledCause = ({ etcdCluster, quorum }: HealthInput, conditions: Conditions, stalled: Condition): Cause => {
  const available = conditions.get('Available');
  const isRefusal = quorum?.status?.conditions?.some(
    ({ type, reason }) => type === 'Synced' && reason === stalled.reason,
  );
  const isLost = (quorum?.status ?? etcdCluster?.status)?.phase === 'QuorumLost' && available?.status === 'False';
  return causeOf(isLost && available.message !== stalled.message && !isRefusal ? available : stalled);
};

const TAKEOVER_REASONS: readonly string[] = ['TakeoverConsent', 'TakeoverBlocked'] satisfies Reason[];

const assess = (input: HealthInput, conditions: Conditions, serving: boolean | undefined): Assessment => {
  const { etcdCluster, quorum } = input;
  const stalled = conditions.get('Stalled');
  const progressing = conditions.get('Progressing');
  const available = conditions.get('Available');
  if (isDeleted(input, conditions)) return { state: 'Deleting', summary: 'is being deleted' };
  if (stalled?.status === 'True' && TAKEOVER_REASONS.includes(stalled.reason) && isMigrationPreparing(etcdCluster))
    return { state: 'Changing', summary: 'is being prepared by kubectl etcd migrate', cause: causeOf(stalled) };
  if (stalled?.status === 'True') {
    const cause = stalledCause(input, conditions, stalled);
    // During a recovery, Stalled may still report an earlier member failure, which needs no action.
    const isBeingRecovered = isRecovering(quorum) && cause.reason !== stalled.reason;
    const now = serving === undefined ? UNKNOWN : serving ? describeServing(input) : describeOutage(input);
    return {
      // Scripts must detect an outage even if the cluster also needs manual action.
      state: serving === false ? 'NotServing' : 'NeedsAction',
      summary: isBeingRecovered ? now : `needs your action. It ${now}`,
      cause,
    };
  }
  if ((quorum?.status ?? etcdCluster?.status)?.phase === 'Paused' && progressing?.status !== 'True') {
    const kept = (quorum?.status ?? etcdCluster?.status)?.clusterID === undefined ? '' : '. Its data is retained';
    return { state: 'Paused', summary: `is paused: replicas is 0, so no members are running${kept}` };
  }
  if (serving === true) return assessServing(input, conditions);
  if (serving === undefined) {
    const synced = conditions.get('Synced');
    const cause = optionalCause(synced?.status === 'False' ? synced : available) ?? NOT_REPORTED;
    return { state: 'Unknown', summary: UNKNOWN, cause };
  }
  const edited = progressing?.reason === SPEC_CHANGED.reason ? progressing : undefined;
  const ready = conditions.get('Ready');
  // Ready reports what is missing, whereas Available only reports that there is no quorum.
  return {
    state: 'NotServing',
    summary: describeOutage(input),
    cause: optionalCause(edited ?? (ready?.status === 'True' ? undefined : ready) ?? available),
  };
};

/**
 * The status reports the cluster as serving, but too few Pods are ready for quorum, so the state is unknown until the
 * next update.
 */
const assessStaleStatus = (input: HealthInput): Assessment | undefined => {
  const count = countVoters(input);
  const [cause] = input.unreported;
  return cause === undefined || count === undefined || count.serving >= count.majority
    ? undefined
    : {
        state: 'Unknown',
        summary: `may have lost quorum: ${count.serving} of ${count.voters} members are ready, and the operator has not reported that yet`,
        cause,
      };
};

/** During an outage or a deletion, other problems would only distract, and many of them are its consequences. */
const findProblems = (conditions: Conditions, { state, cause }: Assessment): Cause[] => {
  if (state === 'NotServing' || state === 'Unknown' || state === 'Deleting') return [];
  const problems = conditionsNeedingUser(conditions, { hasCause: cause !== undefined }).map(causeOf);
  // Several conditions can report the same reason.
  return problems.filter((problem) => problem === problems.find(({ reason }) => reason === problem.reason));
};

export const evaluateHealth = (input: HealthInput): ClusterHealth => {
  const conditions = mergeConditions(input.etcdCluster, input.quorum);
  const available = conditions.get('Available')?.status;
  const stale = available === 'True' ? assessStaleStatus(input) : undefined;
  const serving =
    stale === undefined && available !== undefined && available !== 'Unknown' ? available === 'True' : undefined;
  const assessment = stale ?? assess(input, conditions, serving);
  const { state, summary, cause } = assessment;
  const problems = findProblems(conditions, assessment);
  const warnings = problems.filter(({ reason }) => reason !== cause?.reason);
  const isStalled = conditions.get('Stalled')?.status === 'True' && state !== 'Changing';
  const needsUser = state !== 'Deleting' && (isStalled || problems.length > 0);
  return {
    state,
    serving,
    sentence: `${input.name} ${summary}.`,
    ...omitUndefined({
      waitsFor: cause,
      warnings: warnings.length === 0 ? undefined : warnings,
      needsUser: needsUser || undefined,
    }),
  };
};

/**
 * A sort key, worst first. Any cluster that is not serving sorts before those that are, and quorum loss is worse than an
 * unfinished bootstrap.
 */
export const severity = (
  { state, serving }: { readonly state: State; readonly serving?: boolean },
  phase: string | undefined,
): number =>
  phase === 'QuorumLost'
    ? -1
    : STATES.indexOf(state) + (serving === false && state !== 'Paused' && state !== 'Deleting' ? 0 : STATES.length);
