/** Corrects the status of an EtcdCluster that Crossplane has stopped copying from the EtcdQuorum. */
import { applyError } from '../../../api/apply-errors.ts';
import { type ConditionType, PROJECTED_CONDITIONS } from '../../../api/conditions.ts';
import type { EtcdClusterStatus } from '../../../api/generated/etcdcluster.gen.ts';
import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import type { Reason } from '../../../api/reasons.ts';
import type { Condition } from '../cluster/conditions.ts';
import type { Instant } from '../cluster/fact.ts';

type Value = Pick<Condition, 'reason' | 'message'> & { readonly status: string };
type Status = { readonly conditions?: readonly (Value & { readonly type: string })[] };

const UNRESPONSIVE = {
  status: 'Unknown',
  reason: 'CrossplaneUnresponsive' satisfies Reason,
  message:
    'Crossplane is not updating this EtcdCluster, so the operator reports its health instead. Spec changes and the replacement of deleted EtcdMembers have to wait. Check the Crossplane Pods.',
} as const;

const find = (status: Status, type: ConditionType): Value | undefined =>
  status.conditions?.find((condition) => condition.type === type);

/** Whether the controller wrote the status last. Crossplane resets `Synced` whenever it reconciles. */
export const isCorrected = (shown: EtcdClusterStatus): boolean => find(shown, 'Synced')?.reason === UNRESPONSIVE.reason;

const correctedConditions = (
  shown: EtcdClusterStatus,
  actual: EtcdQuorumStatus,
): ReadonlyMap<string, Value | undefined> => {
  const copied = PROJECTED_CONDITIONS.filter(
    (type) =>
      // Crossplane sets this reason at every failed attempt, and would overwrite the copy.
      find(shown, type)?.reason !== 'FatalError' &&
      // Only the functions know whether the spec is still rejected, or an object still does not work.
      !(type === 'Stalled' && (find(shown, 'Accepted')?.status === 'False' || shown.stalledBy?.object !== undefined)),
  );
  const values = new Map<string, Value | undefined>(copied.map((type) => [type, find(actual, type)]));
  // Crossplane's own error says more.
  const own = find(shown, 'Synced');
  const synced = own?.status === 'False' ? own : UNRESPONSIVE;
  values.set('Synced', synced);
  // Ready also promises that the members match the spec, which only the functions can confirm.
  if (find(actual, 'Ready')?.status !== 'True') values.set('Ready', find(actual, 'Ready'));
  // Crossplane leaves Ready as it was while it cannot apply an object.
  else if (applyError(own) !== undefined) values.set('Ready', own);
  else if (find(shown, 'Ready')?.status !== 'True') values.set('Ready', { ...synced, status: 'Unknown' });
  return values;
};

/** A merge patch for the EtcdCluster's status, or undefined if it shows the cluster's health correctly. */
export const statusCorrection = (
  shown: EtcdClusterStatus,
  actual: EtcdQuorumStatus,
  now: Instant,
): object | undefined => {
  const { phase, members, readyMembers = 0 } = actual;
  if (shown.phase === undefined || phase === undefined) return undefined;
  const values = correctedConditions(shown, actual);
  const differs = (type: ConditionType): boolean => {
    const [was, value] = [find(shown, type), values.get(type)];
    return was !== undefined && value !== undefined && (was.status !== value.status || was.reason !== value.reason);
  };
  const hasWrongLeader = shown.leader !== undefined && shown.leader !== actual.leader;
  // The functions derive the other conditions from more than the EtcdQuorum, so a difference there can be intended.
  const compared: readonly ConditionType[] = isCorrected(shown)
    ? [...PROJECTED_CONDITIONS, 'Ready']
    : ['Available', 'Degraded', ...(find(shown, 'Ready')?.status === 'True' ? (['Ready'] as const) : [])];
  if (shown.phase === phase && shown.members === members && !hasWrongLeader && !compared.some(differs))
    return undefined;
  const conditions = shown.conditions?.map((old) => {
    const { status, reason, message } = values.get(old.type) ?? old;
    const lastTransitionTime = status === old.status ? old.lastTransitionTime : new Date(now).toISOString();
    return { ...old, status, reason, message, lastTransitionTime };
  });
  // The leader is only ever removed. Crossplane could not remove a field that the controller had written too.
  return { phase, members: members ?? null, readyMembers, conditions, ...(hasWrongLeader ? { leader: null } : {}) };
};
