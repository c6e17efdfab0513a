/** Builds the record of a takeover in the EtcdQuorum's status. */
import { omitUndefined } from '../../../api/omit-undefined.ts';
import { currentSpec, type TakeoverRecord, toAdoptedSpec } from '../cluster/adopted-spec.ts';
import { isAdopted, listedOldMembers, oldMemberStatuses } from '../cluster/old-members.ts';
import { isDown, statefulSetMembers } from '../cluster/old-pods.ts';
import type { ClusterState } from '../cluster/state.ts';
import type { StepOf } from '../cluster/steps.ts';
import { snapshotSources } from '../members/first-snapshot.ts';

export const initialRecord = (s: ClusterState, { clusterID, oldMembers }: StepOf<'BeginTakeover'>): TakeoverRecord => {
  const { peerAutoTLS, statefulSet: name, snapshotFirst } = s.quorum?.spec.takeover ?? {};
  const { now, oldPods = [], members } = s.observed;
  const record = {
    clusterID,
    since: new Date(now).toISOString(),
    size: oldMembers.length,
    oldMembers: [...oldMembers],
    ...omitUndefined({ peerAutoTLS }),
  };
  // The checks are skipped when a lost record is written again, so the StatefulSet must be confirmed by its Pods.
  if (name === undefined || oldPods.length === 0) return record;
  const [member] = s.occupied.length === 0 ? members : [];
  return {
    ...record,
    statefulSet: { name, replicas: Math.max(record.size, ...oldPods.map(({ ordinal }) => ordinal + 1)) },
    ...(member && { adoptedSpec: toAdoptedSpec(member), ...omitUndefined({ awaitsSnapshot: snapshotFirst }) }),
  };
};

/** The revision that every old member has reached, or undefined unless all of them respond. */
const commonRevision = (s: ClusterState): string | undefined => {
  const revisions = oldMemberStatuses(s).map(({ answer }) => answer?.revision);
  return revisions.every((revision) => revision !== undefined)
    ? revisions.toSorted((a, b) => (a < b ? -1 : 1))[0]?.toString()
    : undefined;
};

const withStatefulSet = (s: ClusterState, before: TakeoverRecord): TakeoverRecord => {
  const { inPlace: _, awaitsSnapshot, ...record } = before;
  const { now, firstSnapshot, membership } = s.observed;
  const inPlace = isAdopted(s);
  const isWaiting =
    awaitsSnapshot === true && s.quorum?.spec.takeover?.snapshotFirst === true && firstSnapshot?.phase !== 'Complete';
  return {
    ...record,
    ...(inPlace && { inPlace }),
    ...(isWaiting && { awaitsSnapshot }),
    ...omitUndefined({
      revision: commonRevision(s),
      // Keep up with edits that need no restart, because another release may compute the restart hash differently.
      adoptedSpec: inPlace ? record.adoptedSpec && currentSpec(s, record.adoptedSpec) : undefined,
      snapshotFrom: membership.known ? snapshotSources(s) : undefined,
    }),
    oldMembers: statefulSetMembers(s).map((member) => ({
      id: member.id,
      name: record.oldMembers.find(({ id }) => id === member.id)?.name ?? member.name,
      pod: member.name,
      ready: member.serving,
      // Time without quorum does not count, or the slowest member to return from an outage would be removed at once.
      ...(isDown(member) && membership.known && { downSince: member.downSince ?? new Date(now).toISOString() }),
    })),
  };
};

/** The record, updated with the state of the remaining old members. */
export const currentRecord = (s: ClusterState): TakeoverRecord | undefined => {
  const record = s.quorum?.status.takingOver;
  if (record?.statefulSet !== undefined) return withStatefulSet(s, record);
  return record === undefined || !s.observed.membership.known
    ? record
    : { ...record, oldMembers: listedOldMembers(s).map(({ id, name }) => ({ id, name })) };
};
