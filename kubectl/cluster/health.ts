/** Says in one word and one sentence how a cluster is, from the conditions that the operator wrote. */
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

/** 1 is also the code of every command that could not find out what it was asked. Scripts rely on these numbers. */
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
  /** Whether clients are served. Undefined if that is not known. */
  readonly serving: boolean | undefined;
  readonly sentence: string;
  /** What the operator or the cluster waits for. Absent if nothing is to be done. */
  readonly waitsFor?: Cause;
};

export const causeOf = (condition: Condition): Cause => ({
  reason: condition.reason,
  message: condition.message ?? '',
  ...present({ since: condition.lastTransitionTime, details: condition.details }),
});

/**
 * Whether the operator has still to look at the last edit of the claim. Until then the conditions are about the claim as it was,
 * and a cluster would look finished although nothing has begun.
 */
const isEdited = (etcdCluster: EtcdCluster | undefined): boolean =>
  etcdCluster?.status?.observedGeneration !== undefined &&
  etcdCluster.status.observedGeneration !== etcdCluster.metadata.generation;

const EDITED = {
  type: 'Progressing',
  status: 'True',
  reason: 'SpecChanged' satisfies Reason,
  message: 'the claim was edited, and the operator has not begun with that yet',
} as const;

/**
 * The conditions that describe the cluster now. The EtcdQuorum is newer than the claim, which copies it, and stays newer for
 * minutes while Crossplane pauses. The claim alone has the conditions of the functions, and knows whether its edit was refused.
 */
export const conditionsOf = (etcdCluster: EtcdCluster | undefined, quorum: EtcdQuorum | undefined): Conditions => {
  // Ready of a claim comes from Crossplane, which only counts objects.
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

/** Reasons for which a condition is not True yet, although nothing is wrong. */
const EARLY = new Set<string>(['BackupPending', 'CaChanging'] satisfies Reason[]);

/**
 * Conditions that are not about members, and that a person should mend soon. `Synced` is from Crossplane: if it is False,
 * Crossplane cannot carry out the claim.
 */
const MUST_HOLD = ['Synced', 'CertificatesValid', 'BackupHealthy'] as const;

const neglected = (conditions: Conditions): Condition | undefined =>
  MUST_HOLD.map((type) => conditions.get(type)).find((one) => one?.status === 'False' && !EARLY.has(one.reason));

const NUMBERS = ['none', 'one', 'two', 'three', 'four'] as const;

export type Facts = {
  readonly name: string;
  readonly etcdCluster: EtcdCluster | undefined;
  readonly quorum: EtcdQuorum | undefined;
  /** Members that serve by the operator's record, although their Pods are not ready. The record is older than the Pods. */
  readonly unreported: readonly Cause[];
};

type Count = { readonly serving: number; readonly voters: number; readonly majority: number };

/** Undefined if the voters are not known. */
const countOf = ({ quorum, unreported }: Facts): Count | undefined => {
  const { voters, readyMembers } = quorum?.status ?? {};
  if (voters === undefined || readyMembers === undefined) return undefined;
  const serving = Math.max(Math.min(readyMembers, voters.length) - unreported.length, 0);
  return { serving, voters: voters.length, majority: Math.floor(voters.length / 2) + 1 };
};

/** How many voters may still fail before writes stop. Undefined if the voters are not known. */
export const mayFail = (facts: Facts): number | undefined => {
  const count = countOf(facts);
  return count === undefined ? undefined : Math.max(count.serving - count.majority, 0);
};

const spare = (facts: Facts): string => {
  const count = mayFail(facts);
  return count === undefined ? '' : `, ${NUMBERS[count] ?? count} may fail`;
};

const UNKNOWN = 'may or may not serve clients: the operator has not reported on that';

const SILENT: Cause = {
  reason: 'NotReported' satisfies Reason,
  message:
    'the EtcdCluster has no conditions. If it is not just a few seconds old, Crossplane or the operator does not work',
};

const isRecovering = (quorum: EtcdQuorum | undefined): boolean => quorum?.status?.operation?.kind === 'RecoverQuorum';

/** Why a cluster serves no clients, in words that need no knowledge of the reasons. */
const notServing = ({ quorum, etcdCluster }: Facts): string => {
  const { phase } = quorum?.status ?? etcdCluster?.status ?? {};
  if (isRecovering(quorum)) return 'serves no clients: it is being recovered, since it had lost its quorum';
  switch (phase) {
    case 'QuorumLost':
      return 'serves no clients: it has lost its quorum';
    case 'Bootstrapping':
      return 'serves no clients yet: it is being formed';
    case 'Pending':
      return 'serves no clients yet';
    default:
      return 'serves no clients';
  }
};

const serves = (facts: Facts): string => {
  const { quorum, etcdCluster, unreported } = facts;
  const [serving, wanted] = (quorum?.status?.members ?? etcdCluster?.status?.members ?? '').split('/');
  const isFull = (quorum?.status ?? etcdCluster?.status)?.conditions?.some(
    ({ reason }) => reason === ('SpaceExhausted' satisfies Reason),
  );
  const does = isFull === true ? 'refuses writes, and serves reads' : 'serves clients';
  const count = countOf(facts);
  // "2 of 4 members" would look like a lost quorum.
  const isGrowing = count !== undefined && count.voters < Number(wanted);
  if (isGrowing && (count.serving < count.voters || count.serving * 2 <= Number(wanted))) {
    return `${does}: ${count.serving} of ${count.voters} voters${spare(facts)}. The claim asks for ${wanted}`;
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
 * While a whole namespace is deleted, the claim is not marked, and its members seem to be lost one after the other. The rule that
 * deletes a cluster tells, and so does Crossplane when the EtcdQuorum is gone.
 */
const isDeleted = ({ etcdCluster, quorum }: Facts, conditions: Conditions): boolean =>
  etcdCluster?.metadata.deletionTimestamp !== undefined ||
  quorum?.status?.decision?.rule === 'deleteCluster' ||
  conditions.get('Available')?.reason === ('Deleting' satisfies Reason) ||
  conditions.get('Synced')?.message?.includes('because it is being terminated') === true;

/**
 * While the quorum is lost, `Stalled` may tell of a single member, whose trouble would pass by itself if there were a quorum.
 * `Available` tells of the quorum, and how to go on.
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
    // The operator is at work. What still stands in Stalled is the trouble of a member that was lost before.
    const isAtWork = isRecovering(quorum) && cause.reason !== stalled.reason;
    const now = serving === undefined ? UNKNOWN : serving ? serves(facts) : notServing(facts);
    return {
      // Scripts must learn of clients without a cluster, also if a person has to act.
      state: serving === false ? 'NotServing' : 'NeedsAction',
      says: isAtWork ? now : `waits for you. It ${now}`,
      cause,
    };
  }
  if ((quorum?.status ?? etcdCluster?.status)?.phase === 'Paused' && progressing?.status !== 'True') {
    const kept = (quorum?.status ?? etcdCluster?.status)?.clusterID === undefined ? '' : '. Its data is kept';
    return { state: 'Paused', says: `is paused: replicas is 0, so no member runs${kept}` };
  }
  if (serving === true) return whileServing(facts, conditions);
  if (serving === undefined) {
    const synced = conditions.get('Synced');
    const cause = ifSaid(synced?.status === 'False' ? synced : available) ?? SILENT;
    return { state: 'Unknown', says: UNKNOWN, cause };
  }
  const edited = progressing?.reason === EDITED.reason ? progressing : undefined;
  // Ready says what is missing, where Available only says that there is no quorum.
  return {
    state: 'NotServing',
    says: notServing(facts),
    cause: ifSaid(edited ?? conditions.get('Ready') ?? available),
  };
};

/** The record says that the cluster serves, but too few Pods are ready for that. So nothing is certain until the next report. */
const outdated = (facts: Facts): Verdict | undefined => {
  const count = countOf(facts);
  const [cause] = facts.unreported;
  return cause === undefined || count === undefined || count.serving >= count.majority
    ? undefined
    : {
        state: 'Unknown',
        says: `may have lost its quorum: ${count.serving} of ${count.voters} members are ready, and the operator has not reported that yet`,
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
 * For sorting, the worst first. A cluster that serves no clients is worse than each one that does, and a lost quorum is worse than a
 * cluster that is still being formed.
 */
export const severity = (
  { state, serving }: { readonly state: State; readonly serving?: boolean },
  phase: string | undefined,
): number =>
  phase === 'QuorumLost' ? -1 : STATES.indexOf(state) + (serving === false && state !== 'Paused' ? 0 : STATES.length);
