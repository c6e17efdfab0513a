/**
 * Quorum losses during a takeover. The old members vote, too, and the runtime cannot stop them. If it made a new cluster from the new
 * members, the old ones could come back and take writes beside it. So nothing is given up before the old members are gone.
 */
import { answersOfOld, mayOldMembersRun } from '../cluster/old-members.ts';
import { RETRY_MS, wait } from '../cluster/rule.ts';
import { majority, type Unlisted } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';

export const OLD_MEMBERS_FIRST =
  'start the old members of the takeover again, since they may have the latest data. If they are lost for good, delete their StatefulSet and Pods, and keep spec.takeover: then this message tells how to go on without them';

const wayOut = (s: Unlisted, silent: readonly string[]): string => {
  if (s.occupied.length === 0) return 'start the old members again, since no new member has their data yet';
  return answersOfOld(s).some(({ name }) => silent.includes(name))
    ? OLD_MEMBERS_FIRST
    : 'the old members have all data, and need the missing votes to serve it';
};

/** Answers if fewer than a majority of old and new members know a leader, and the old ones may still run. */
export const lostWithOldMembers = (s: Unlisted): Step | undefined => {
  const old = answersOfOld(s);
  if (old.length === 0 || (s.occupied.length > 0 && !mayOldMembersRun(s))) return undefined;
  const own = s.occupied.map(({ member: { name }, pod }) => ({
    name,
    answer: pod?.etcd.known === true ? pod.etcd.value : undefined,
  }));
  const all = [...own, ...old];
  const led = all.filter(({ answer }) => answer?.leaderId !== undefined).length;
  if (led >= majority(all.length)) return undefined;
  const silent = all.filter(({ answer }) => answer === undefined).map(({ name }) => name);
  return wait(
    'QuorumLost',
    silent.length === 0
      ? `all ${all.length} old and new members answer, but only ${led} know a leader`
      : `${all.length - silent.length} of ${all.length} old and new members answer; missing: ${silent.join(', ')}; ${wayOut(s, silent)}`,
    RETRY_MS,
  );
};
