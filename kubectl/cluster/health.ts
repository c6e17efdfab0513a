/** Summarizes a cluster's conditions as a state and one sentence. */
import type { ConditionType } from '../../api/conditions.ts';
import type { EtcdCluster } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdQuorum } from '../../api/generated/etcdquorum.gen.ts';
import { present } from '../../api/present.ts';
import type { Reason } from '../../api/reasons.ts';
import { type Details, quorumDetails } from './details.ts';

/** From worst to best. */
export const STATES = [
  'NeedsAction',
  'NotServing',
  'Degraded',
  'Unknown',
  'Changing',
  'Deleting',
  'Paused',
  'Healthy',
] as const;
export type State = (typeof STATES)[number];

/** Scripts rely on these codes. Any command that cannot determine its result also exits with 1. */
export const EXIT_CODES: Readonly<Record<State, ExitCode>> = {
  Healthy: 0,
  Paused: 0,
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
  readonly since?: string;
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

const ifSaid = (condition: Condition | undefined): Cause | undefined =>
  condition === undefined ? undefined : causeOf(condition);

export type Judgement = {
  readonly state: State;
  /** Whether the cluster serves clients. Undefined if unknown. */
  readonly serving: boolean | undefined;
  readonly sentence: string;
  /** What the operator or the cluster is waiting for. Absent in steady state. */
  readonly waitsFor?: Cause;
};

export const causeOf = (condition: Condition): Cause => ({
  reason: condition.reason,
  message: condition.message ?? '',
  ...present({ since: condition.lastTransitionTime, details: condition.details }),
});

/**
 * Whether the operator has yet to observe the latest generation. Until it does, the conditions describe the previous
 * spec, and a change that has not started would look complete.
 */
const isEdited = (etcdCluster: EtcdCluster | undefined): boolean =>
  etcdCluster?.status?.observedGeneration !== undefined &&
  etcdCluster.status.observedGeneration !== etcdCluster.metadata.generation;

const EDITED = {
  type: 'Progressing',
  status: 'True',
  reason: 'SpecChanged' satisfies Reason,
  message: 'the spec was edited, and the operator has not started the change yet',
} as const;

/**
 * Merges the conditions of both objects. The EtcdQuorum takes precedence because the EtcdCluster only copies it, and
 * lags by minutes while Crossplane's circuit breaker is open. Only the EtcdCluster has the functions' conditions,
 * including whether an edit was rejected.
 */
export const conditionsOf = (etcdCluster: EtcdCluster | undefined, quorum: EtcdQuorum | undefined): Conditions => {
  // The EtcdCluster's Ready condition comes from Crossplane, which only counts ready objects.
  const copied = (etcdCluster?.status?.conditions ?? []).filter(({ type }) => type !== 'Ready');
  const own = (quorum?.status?.conditions ?? [])
    .filter(({ type }) => type !== 'Synced')
    .map((one) => ({ ...one, details: quorum && quorumDetails(quorum, one) }));
  const refusal = copied.find(({ type, status }) => type === 'Accepted' && status === 'False');
  const all = new Map<string, Condition>([...copied, ...own].map((one) => [one.type, one]));
  if (refusal !== undefined && all.get('Stalled')?.status !== 'True') {
    all.set('Stalled', { ...refusal, type: 'Stalled', status: 'True' });
  }
  if (isEdited(etcdCluster) && all.get('Progressing')?.status !== 'True') all.set('Progressing', EDITED);
  return all as Conditions;
};

/** Reasons for which a condition is temporarily False although nothing is wrong. */
const EARLY = new Set<string>(['BackupPending', 'CaChanging'] satisfies Reason[]);

/**
 * Conditions unrelated to members that need attention soon when False. Crossplane sets `Synced` to False when it cannot
 * reconcile the EtcdCluster.
 */
const MUST_HOLD = ['Synced', 'CertificatesValid', 'BackupHealthy'] as const;

const neglected = (conditions: Conditions): Condition | undefined =>
  MUST_HOLD.map((type) => conditions.get(type)).find((one) => one?.status === 'False' && !EARLY.has(one.reason));

const NUMBERS = ['none', 'one', 'two', 'three', 'four'] as const;

export type Facts = {
  readonly name: string;
  readonly etcdCluster: EtcdCluster | undefined;
  readonly quorum: EtcdQuorum | undefined;
  /**
   * Members that the status reports as serving although their Pods are not ready, because the status lags behind the
   * Pods.
   */
  readonly unreported: readonly Cause[];
};

type Count = { readonly serving: number; readonly voters: number; readonly majority: number };

/** Undefined if the voters are unknown. */
const countOf = ({ quorum, unreported }: Facts): Count | undefined => {
  const { voters, readyMembers } = quorum?.status ?? {};
  if (voters === undefined || readyMembers === undefined) return undefined;
  const serving = Math.max(Math.min(readyMembers, voters.length) - unreported.length, 0);
  return { serving, voters: voters.length, majority: Math.floor(voters.length / 2) + 1 };
};

/** How many more voters can fail before writes stop. Undefined if the voters are unknown. */
export const mayFail = (facts: Facts): number | undefined => {
  const count = countOf(facts);
  return count === undefined ? undefined : Math.max(count.serving - count.majority, 0);
};

const spare = (facts: Facts): string => {
  const count = mayFail(facts);
  return count === undefined ? '' : `, ${NUMBERS[count] ?? count} can fail without losing quorum`;
};

const UNKNOWN = 'may or may not be serving clients: the operator has not reported its availability';

const SILENT: Cause = {
  reason: 'NotReported' satisfies Reason,
  message:
    'the EtcdCluster has no conditions. Unless it was created seconds ago, Crossplane or the operator is not working',
};

const isRecovering = (quorum: EtcdQuorum | undefined): boolean => quorum?.status?.operation?.kind === 'RecoverQuorum';

/** Explains why a cluster is not serving, without assuming that the reader knows the reasons. */
const notServing = ({ quorum, etcdCluster }: Facts): string => {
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

const serves = (facts: Facts): string => {
  const { quorum, etcdCluster, unreported } = facts;
  const [serving, wanted] = (quorum?.status?.members ?? etcdCluster?.status?.members ?? '').split('/');
  const isFull = (quorum?.status ?? etcdCluster?.status)?.conditions?.some(
    ({ reason }) => reason === ('SpaceExhausted' satisfies Reason),
  );
  const does = isFull === true ? 'is serving reads but rejecting writes' : 'is serving clients';
  const count = countOf(facts);
  // Count voters while scaling up, because "2 of 4 members" would look like a quorum loss.
  const isGrowing = count !== undefined && count.voters < Number(wanted);
  if (isGrowing && (count.serving < count.voters || count.serving * 2 <= Number(wanted))) {
    return `${does}: ${count.serving} of ${count.voters} voters${spare(facts)}. The spec requests ${wanted}`;
  }
  return wanted === undefined
    ? does
    : `${does}: ${Number(serving) - unreported.length} of ${wanted} members${spare(facts)}`;
};

type Verdict = { readonly state: State; readonly says: string; readonly cause?: Cause | undefined };

/** The state of a cluster that serves clients. */
const whileServing = (facts: Facts, conditions: Conditions): Verdict => {
  const says = serves(facts);
  const progressing = conditions.get('Progressing');
  const late = progressing?.reason === 'DeadlineExceeded' ? progressing : undefined;
  const degraded = conditions.get('Degraded');
  const cause = degraded?.status === 'True' ? degraded : (late ?? neglected(conditions));
  if (cause !== undefined) return { state: 'Degraded', says, cause: causeOf(cause) };
  const [unreported] = facts.unreported;
  if (unreported !== undefined) return { state: 'Degraded', says, cause: unreported };
  return progressing?.status === 'True'
    ? { state: 'Changing', says, cause: causeOf(progressing) }
    : { state: 'Healthy', says };
};

/**
 * While a namespace is being deleted, the EtcdCluster has no deletion timestamp and its members appear to be lost one
 * by one. That case is detected from the planner's deletion rule or, once the EtcdQuorum is gone, from Crossplane's
 * error.
 */
const isDeleted = ({ etcdCluster, quorum }: Facts, conditions: Conditions): boolean =>
  etcdCluster?.metadata.deletionTimestamp !== undefined ||
  quorum?.status?.decision?.rule === 'deleteCluster' ||
  conditions.get('Available')?.reason === ('Deleting' satisfies Reason) ||
  conditions.get('Synced')?.message?.includes('because it is being terminated') === true;

/**
 * During quorum loss, `Stalled` may describe a single member whose problem would be repaired automatically if there
 * were quorum. `Available` describes the quorum loss and the recovery options, so it is preferred.
 */
const whyStalled = ({ etcdCluster, quorum }: Facts, conditions: Conditions, stalled: Condition): Cause => {
  const available = conditions.get('Available');
  const isLost = (quorum?.status ?? etcdCluster?.status)?.phase === 'QuorumLost' && available?.status === 'False';
  return causeOf(isLost && available.message !== stalled.message ? available : stalled);
};

const verdict = (facts: Facts, conditions: Conditions, serving: boolean | undefined): Verdict => {
  const { etcdCluster, quorum } = facts;
  const stalled = conditions.get('Stalled');
  const progressing = conditions.get('Progressing');
  const available = conditions.get('Available');
  if (isDeleted(facts, conditions)) return { state: 'Deleting', says: 'is being deleted' };
  if (stalled?.status === 'True') {
    const cause = whyStalled(facts, conditions, stalled);
    // During a recovery, Stalled may still report an earlier member failure, which needs no action.
    const isAtWork = isRecovering(quorum) && cause.reason !== stalled.reason;
    const now = serving === undefined ? UNKNOWN : serving ? serves(facts) : notServing(facts);
    return {
      // Scripts must detect an outage even if the cluster also needs manual action.
      state: serving === false ? 'NotServing' : 'NeedsAction',
      says: isAtWork ? now : `needs your action. It ${now}`,
      cause,
    };
  }
  if ((quorum?.status ?? etcdCluster?.status)?.phase === 'Paused' && progressing?.status !== 'True') {
    const kept = (quorum?.status ?? etcdCluster?.status)?.clusterID === undefined ? '' : '. Its data is retained';
    return { state: 'Paused', says: `is paused: replicas is 0, so no members are running${kept}` };
  }
  if (serving === true) return whileServing(facts, conditions);
  if (serving === undefined) {
    const synced = conditions.get('Synced');
    const cause = ifSaid(synced?.status === 'False' ? synced : available) ?? SILENT;
    return { state: 'Unknown', says: UNKNOWN, cause };
  }
  const edited = progressing?.reason === EDITED.reason ? progressing : undefined;
  // Ready reports what is missing, whereas Available only reports that there is no quorum.
  return {
    state: 'NotServing',
    says: notServing(facts),
    cause: ifSaid(edited ?? conditions.get('Ready') ?? available),
  };
};

/**
 * The status reports the cluster as serving, but too few Pods are ready for quorum, so the state is unknown until the
 * next update.
 */
const outdated = (facts: Facts): Verdict | undefined => {
  const count = countOf(facts);
  const [cause] = facts.unreported;
  return cause === undefined || count === undefined || count.serving >= count.majority
    ? undefined
    : {
        state: 'Unknown',
        says: `may have lost quorum: ${count.serving} of ${count.voters} members are ready, and the operator has not reported that yet`,
        cause,
      };
};

export const judge = (facts: Facts): Judgement => {
  const conditions = conditionsOf(facts.etcdCluster, facts.quorum);
  const available = conditions.get('Available')?.status;
  const doubt = available === 'True' ? outdated(facts) : undefined;
  const serving =
    doubt === undefined && available !== undefined && available !== 'Unknown' ? available === 'True' : undefined;
  const { state, says, cause } = doubt ?? verdict(facts, conditions, serving);
  return {
    state,
    serving,
    sentence: `${facts.name} ${says}.`,
    ...present({ waitsFor: cause }),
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
  phase === 'QuorumLost' ? -1 : STATES.indexOf(state) + (serving === false && state !== 'Paused' ? 0 : STATES.length);
