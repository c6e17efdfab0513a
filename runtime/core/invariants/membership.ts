/** Invariants for changing etcd's member list and for stopping a member. */

import type { EtcdMember } from '../../ports/etcd.ts';
import { activeAlarms } from '../cluster/alarms.ts';
import { type ClusterState, isHealthyVoter, majority } from '../cluster/state.ts';
import type { BeginOperation, ObjectName } from '../cluster/steps.ts';
import { hasOldMembers, isHealthy, isPaused } from '../takeover/state/old-members.ts';
import { forSteps, type Invariant, MEMBER_LIST_UNKNOWN } from './invariant.ts';
import { restartedPods } from './restarted-pods.ts';

const listedMembers = (s: ClusterState): readonly EtcdMember[] =>
  s.observed.membership.known ? s.observed.membership.value.members : [];

const voterIDs = (s: ClusterState): readonly string[] =>
  listedMembers(s)
    .filter(({ isLearner }) => !isLearner)
    .map(({ id }) => id);

const healthyAmong = (s: ClusterState, ids: readonly string[]): number => ids.filter((id) => isHealthy(s, id)).length;

const checkRemoval = (s: ClusterState, memberID: string): string | undefined => {
  if (!s.observed.membership.known) return MEMBER_LIST_UNKNOWN;
  const voters = voterIDs(s);
  if (!voters.includes(memberID)) return undefined;
  const remaining = voters.filter((id) => id !== memberID);
  const healthy = healthyAmong(s, remaining);
  return healthy < majority(remaining.length) || remaining.length === 0
    ? `${healthy} of ${remaining.length} remaining voters are healthy`
    : undefined;
};

const checkRestart = (s: ClusterState, pods: readonly ObjectName[]): string | undefined => {
  if (pods.length === 0) return undefined;
  const stopped = s.occupied.filter(({ pod }) => pods.some(({ uid }) => uid === pod?.uid));
  const lastCopy = stopped.find(
    ({ hasMemoryStorage, wantsMemoryStorage, pod, entry, volume }) =>
      (hasMemoryStorage || wantsMemoryStorage || volume?.deleting === true) &&
      pod?.phase !== 'Failed' &&
      pod?.phase !== 'Succeeded' &&
      !(entry.known && entry.value === undefined),
  );
  if (s.clusterID !== undefined && lastCopy !== undefined)
    return `the data of ${lastCopy.member.name} would be lost with its Pod`;
  // These members have not served since a pause, a deletion or the recreation of their volumes.
  const isOutOfService = stopped.every(
    ({ serving, volume }) => !serving && (volume?.stoppedAt !== undefined || volume?.unserved === 'recreated'),
  );
  if (isPaused(s) || isOutOfService) return undefined;
  const healthy = stopped.filter((slot) => slot.pod?.phase === 'Running' && isHealthyVoter(slot)).length;
  const voters = voterIDs(s);
  // Otherwise no member of a one- or two-member cluster could ever restart.
  if (healthy === 0 || voters.length <= 2) return undefined;
  const remaining = healthyAmong(s, voters) - healthy;
  return remaining < majority(voters.length) ? `${remaining} of ${voters.length} voters would stay healthy` : undefined;
};

export const quorumKept: Invariant = {
  name: 'no step removes or stops a healthy voter unless a majority of the resulting voters stays healthy',
  check: (s, step) =>
    step.do === 'RemoveMember' ? checkRemoval(s, step.memberID) : checkRestart(s, restartedPods(step)),
};

const notRecorded = (s: ClusterState, { target }: { readonly target: string }): string | undefined => {
  if (!s.observed.membership.known) return MEMBER_LIST_UNKNOWN;
  return s.quorum?.status.operation?.target === target ? undefined : `no operation on ${target} is recorded`;
};

export const oneChangeAtATime: Invariant = {
  name: 'membership changes happen one at a time, are recorded first, and require a confirmed member list',
  check: forSteps({
    BeginOperation: (s) => {
      const running = s.quorum?.status.operation;
      return running === undefined ? undefined : `${running.kind} of ${running.target} is in progress`;
    },
    EndOperation: (s, step) => {
      if (step.outcome === 'abandoned') return undefined;
      const why = notRecorded(s, step);
      if (why !== undefined) return why;
      const entry = listedMembers(s).find(({ id }) => id === s.quorum?.status.operation?.memberID);
      if (step.outcome !== 'joined' && entry !== undefined) return `etcd still lists ${step.target} as ${entry.id}`;
      const learner = listedMembers(s).find(({ isLearner }) => isLearner);
      return step.next?.kind === 'AddMember' && learner !== undefined ? `${learner.id} is a learner` : undefined;
    },
    AddLearner: (s, step) => {
      const learner = listedMembers(s).find(({ isLearner }) => isLearner);
      return notRecorded(s, step) ?? (learner === undefined ? undefined : `${learner.id} is already a learner`);
    },
    Promote: notRecorded,
    RemoveMember: notRecorded,
  }),
};

export const orphansOnly: Invariant = {
  name: 'a member without an EtcdMember is removed only if it does not respond and has no Kubernetes objects',
  check: forSteps({
    RemoveMember: (s, { target, memberID: id }) => {
      if (s.quorum?.status.operation?.kind !== 'RemoveOrphan') return undefined;
      const owner = s.slots.find(({ entry, memberID }) => memberID === id || (entry.known && entry.value?.id === id));
      if (owner !== undefined) return `${id} is ${owner.member.name}`;
      const found = s.observed.unknownMembers?.find((unknownMember) => unknownMember.id === id);
      if (found?.traces.known !== true) return `it is not known whether ${target} has Kubernetes objects`;
      if (found.answers) return `${target} still responds`;
      return found.traces.value.length === 0 ? undefined : `${found.traces.value.join(', ')} exists`;
    },
  }),
};

const reducesRedundancy = (s: ClusterState, { kind, target, cause }: BeginOperation): string | undefined => {
  const slot = s.occupied.find(({ member }) => member.name === target);
  if (kind !== 'ReplaceMember' || cause !== undefined || slot?.serving !== true || !isHealthyVoter(slot))
    return undefined;
  const isUnavoidable =
    slot.member.deleting || slot.volume?.deleting === true || slot.hasMemoryStorage || slot.wantsMemoryStorage;
  const cannotJoin = s.quorum?.status.surge?.noRoom !== undefined || hasOldMembers(s) || activeAlarms(s).length > 0;
  if (isUnavoidable && cannotJoin) return undefined;
  const remaining = healthyAmong(s, voterIDs(s)) - 1;
  const wanted = s.quorum?.spec.replicas ?? 0;
  return remaining < wanted ? `${remaining} of ${wanted} healthy voters would remain without ${target}` : undefined;
};

export const redundancyKept: Invariant = {
  name: 'a serving member is replaced only after another has joined, unless it has to go and none can join',
  check: forSteps({
    BeginOperation: reducesRedundancy,
    EndOperation: (s, { next }) => next && reducesRedundancy(s, next),
  }),
};
