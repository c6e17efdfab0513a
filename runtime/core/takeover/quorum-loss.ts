/**
 * Handles quorum loss during a takeover. The old members are voters that the controller cannot stop, so after a
 * recovery from the new members they could come back and accept writes as a second cluster. No recovery therefore
 * starts until the old members are gone.
 */

import { wait } from '../cluster/hold.ts';
import { RETRY_MS } from '../cluster/rule.ts';
import { majority, type Unlisted } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { selectorProblem } from './selector.ts';
import { hasOldMembers, mayOldMembersRun, oldMemberStatuses } from './state/old-members.ts';
import { oldStatefulSet, statefulSetMembers } from './state/old-pods.ts';

export const OLD_MEMBERS_FIRST =
  'restart the old members of the takeover, because they may have the latest data. If they are permanently lost, delete their StatefulSet and Pods but keep spec.takeover, and this message will then explain how to recover without them';

/** How long a StatefulSet gets to recreate its Pods before they count as deleted. */
const RECREATION_MS = 60_000;

/** Whether old members may hold the only copy of the data. Adopted ones are given up by deleting their Pods. */
export const mayOldMembersHaveData = (s: Unlisted): boolean => {
  const since = s.quorum.status.loss?.since;
  const isRecent = since === undefined || s.observed.now - Date.parse(since) < RECREATION_MS;
  return hasOldMembers(s) && (oldStatefulSet(s) === undefined || mayOldMembersRun(s) || isRecent);
};

const suggestRemedy = (s: Unlisted, unreachable: readonly string[]): string => {
  if (s.occupied.length === 0 && oldStatefulSet(s) === undefined)
    return 'restart the old members, because no new member has their data yet';
  return oldMemberStatuses(s).some(({ name }) => unreachable.includes(name))
    ? OLD_MEMBERS_FIRST
    : 'the old members have all the data, but need the missing voters to serve it';
};

/**
 * Applies if fewer than a majority of the old and new members have a leader, and the old members may still be running.
 */
export const lostWithOldMembers = (s: Unlisted): Step | undefined => {
  const old = oldMemberStatuses(s);
  if (old.length === 0 || (s.occupied.length > 0 && !mayOldMembersRun(s))) return undefined;
  const own = s.occupied.map(({ member: { name }, pod }) => ({
    name,
    answer: pod?.etcd.known === true ? pod.etcd.value : undefined,
  }));
  const all = [...own, ...old];
  const withLeader = all.filter(({ answer }) => answer?.leaderId !== undefined).length;
  // An unresponsive member whose Pod is ready may only be cut off from the controller.
  const cutOff = statefulSetMembers(s).filter(
    ({ id, serving }) => serving && old.some((oldMember) => oldMember.id === id && oldMember.answer === undefined),
  );
  if (withLeader + cutOff.length >= majority(all.length)) return undefined;
  const unselected = selectorProblem(s);
  if (unselected !== undefined) return wait('QuorumLost', unselected.message, RETRY_MS, unselected.details);
  const emptied = statefulSetMembers(s).flatMap(({ name, hasWrongData }) => (hasWrongData ? [name] : []));
  if (emptied.length >= majority(all.length)) {
    return wait(
      'QuorumLost',
      `the data up to revision ${s.quorum.status.takingOver?.revision} is missing in ${emptied.join(', ')}, so clients are kept away. Put the right volumes back, or delete the StatefulSet to recover from a snapshot. To accept the present data instead, delete EtcdQuorum ${s.observed.cluster}`,
      RETRY_MS,
    );
  }
  const unreachable = all.filter(({ answer }) => answer === undefined).map(({ name }) => name);
  return wait(
    'QuorumLost',
    unreachable.length === 0
      ? `all ${all.length} old and new members respond, but only ${withLeader} have a leader`
      : `${all.length - unreachable.length} of ${all.length} old and new members respond; missing: ${unreachable.join(', ')}; ${suggestRemedy(s, unreachable)}`,
    RETRY_MS,
  );
};
