/** Writes to etcd's log for members that got their data as a snapshot. etcd lets them answer only after the next write. */
import type { EtcdMemberStatus } from '../../ports/etcd.ts';
import type { ObservedPod, WrittenEntries } from '../cluster/observed.ts';
import { healthyOldMember, oldMembersIn } from '../cluster/old-members.ts';
import type { Rule } from '../cluster/rule.ts';
import { type Bootstrapped, isHealthyVoter, isLeader } from '../cluster/state.ts';

/** A member refuses writes if it knows of so many more committed entries than it has applied. */
const REFUSING_GAP = 5_000n;

export const isBehind = ({ raftIndex, raftAppliedIndex }: EtcdMemberStatus): boolean =>
  raftIndex > raftAppliedIndex + REFUSING_GAP;

/**
 * Whether a member waits for the next entry of etcd's log. After it got its data as a snapshot, it counts that data as applied
 * only with the next entry (etcd 3.6.16). Until then it acts as if it lagged far behind. If it has just started, it answers no
 * client at all. If it was running already, it refuses each write.
 */
export const awaitsEntry = ({ container, deleting, etcd, metrics }: ObservedPod): boolean => {
  if (deleting || container.state !== 'running') return false;
  return etcd.known ? isBehind(etcd.value) : metrics?.known === true && metrics.value.hasLeader === true;
};

export const NO_ENTRIES: WrittenEntries = { written: 0, lastAt: 0 };

const FIRST_PAUSE_MS = 500;
const MAX_PAUSE_MS = 60_000;

/**
 * Whether to write another entry now. One is not always enough: an entry from before the snapshot is part of it and does not
 * count. The pauses grow, because a member that stays silent after several entries has another problem. More entries would only
 * fill the log.
 */
const isDue = ({ entries = NO_ENTRIES }: ObservedPod, now: number): boolean =>
  now - entries.lastAt >= Math.min(MAX_PAUSE_MS, FIRST_PAUSE_MS * 2 ** entries.written);

/** Writes an entry that changes nothing: it writes a voter's line in the member list again as it is. */
export const commitEntry: Rule<Bootstrapped> = {
  answer: (s) => {
    if (!s.observed.membership.known) return undefined;
    const silent = s.occupied.flatMap(({ pod }) => (pod !== undefined && awaitsEntry(pod) ? [pod] : []));
    if (!silent.some((pod) => isDue(pod, s.observed.now))) return undefined;
    // Never write a learner's line: etcd before 3.5.31 and 3.6.12 would make the learner a voter.
    const voters = s.occupied.filter(isHealthyVoter);
    const voter = voters.find((slot) => isLeader(s, slot)) ?? voters[0];
    const line =
      voter?.entry.known === true
        ? voter.entry.value
        : oldMembersIn(s).find(({ id }) => healthyOldMember(s, id) !== undefined);
    if (line === undefined) return undefined;
    return {
      do: 'CommitEntry',
      memberID: line.id,
      peerURLs: line.peerURLs,
      silent: silent.flatMap(({ name, container }) =>
        container.id === undefined ? [] : [{ name, container: container.id }],
      ),
    };
  },
};
