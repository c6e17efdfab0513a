/** Builds the record of a takeover in the EtcdQuorum's status. */

import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { type ClusterState, isSuspended } from '../cluster/state.ts';
import type { StepOf } from '../cluster/steps.ts';
import { findUnknownMembers } from '../cluster/unknown-members.ts';
import { snapshotSources } from './first-snapshot.ts';
import { currentSpec, type TakeoverRecord, toAdoptedSpec } from './state/adopted-spec.ts';
import { isAdopted, listedOldMembers, oldMemberPod, oldMemberStatuses } from './state/old-members.ts';
import { isDown, statefulSetMembers } from './state/old-pods.ts';

export const initialRecord = (s: ClusterState, { clusterID, oldMembers }: StepOf<'BeginTakeover'>): TakeoverRecord => {
  const { peerAutoTLS, statefulSet: name, service, snapshotFirst } = s.quorum?.spec.takeover ?? {};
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
  // If the record was lost while new members were joining, the spec that the old ones match is unknown.
  const [member] = s.occupied.length === 0 ? members : [];
  return {
    ...record,
    ...omitUndefined({ service }),
    statefulSet: { name, replicas: Math.max(record.size, ...oldPods.map(({ ordinal }) => ordinal + 1)) },
    ...(member && {
      adoptedSpec: toAdoptedSpec(member),
      ...omitUndefined({ awaitsSnapshot: s.clusterID === undefined ? snapshotFirst : undefined }),
    }),
  };
};

/** The revision that every old member has reached, or undefined unless all of them respond. */
const commonRevision = (s: ClusterState): string | undefined => {
  const revisions = oldMemberStatuses(s).map(({ answer }) => answer?.revision);
  return revisions.every((revision) => revision !== undefined)
    ? revisions.toSorted((a, b) => (a < b ? -1 : 1))[0]?.toString()
    : undefined;
};

const remainingMembers = (s: ClusterState, { oldMembers }: TakeoverRecord): TakeoverRecord['oldMembers'] => {
  // Otherwise the slowest member to return from an outage or from maintenance would be removed at once.
  const countsDowntime = s.observed.membership.known && !isSuspended(s);
  return statefulSetMembers(s).map((member) => {
    const { id, name: pod, serving: ready, downSince = new Date(s.observed.now).toISOString() } = member;
    const { name = pod, lostData } = oldMembers.find((oldMember) => oldMember.id === id) ?? {};
    return {
      id,
      name,
      pod,
      ready,
      // Clients of the headless Service may write until an emptied cluster passes the recorded revision.
      ...((member.hasWrongData || (lostData === true && member.pod?.ready === true)) && { lostData: true }),
      ...(isDown(member) && countsDowntime && { downSince }),
    };
  });
};

/** Members that a user or a start script has added again, under a new ID, in a Pod of the StatefulSet. */
const rejoinedMembers = (s: ClusterState): TakeoverRecord['oldMembers'] =>
  findUnknownMembers(s).flatMap(({ id, name, isLearner }) => {
    const pod = s.observed.oldPods?.find((oldPod) => oldPod.name === oldMemberPod(s, id));
    return pod === undefined || isLearner ? [] : [{ id, name, pod: pod.name }];
  });

const withStatefulSet = (s: ClusterState, before: TakeoverRecord): TakeoverRecord => {
  const { inPlace: _, awaitsSnapshot, ...record } = before;
  const { firstSnapshot, membership } = s.observed;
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
    oldMembers: [...remainingMembers(s, before), ...rejoinedMembers(s)],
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
