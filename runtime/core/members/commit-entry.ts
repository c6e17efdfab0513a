/**
 * Commits a no-op Raft entry for members that received their data as a Raft snapshot, which only respond after the next
 * write. See docs/design/bootstrap.md#unblocking-a-member-after-a-raft-snapshot.
 */

import type { EtcdMemberStatus } from '../../ports/etcd.ts';
import type { ObservedPod, WrittenEntries } from '../cluster/observed.ts';
import type { Rule } from '../cluster/rule.ts';
import { type Bootstrapped, isHealthyVoter, isLeader } from '../cluster/state.ts';
import { healthyOldMember, listedOldMembers } from '../takeover/state/old-members.ts';

/** A member rejects writes when its applied index trails the committed index by more than this. */
const MAX_APPLY_GAP = 5_000n;

export const isBehind = ({ raftIndex, raftAppliedIndex }: EtcdMemberStatus): boolean =>
  raftIndex > raftAppliedIndex + MAX_APPLY_GAP;

/**
 * Whether a member is waiting for the next Raft entry. After receiving a snapshot, etcd (3.6.16) advances its applied
 * index only with the next entry, and until then behaves as if it were far behind: a member that has just started
 * responds to no client, and one that was already running rejects all writes.
 */
export const awaitsEntry = ({ container, deleting, etcd, metrics }: ObservedPod): boolean => {
  if (deleting || container.state !== 'running') return false;
  return etcd.known ? isBehind(etcd.value) : metrics?.known === true && metrics.value.hasLeader === true;
};

export const NO_ENTRIES: WrittenEntries = { written: 0, lastAt: 0 };

const INITIAL_BACKOFF_MS = 500;
const MAX_BACKOFF_MS = 60_000;

/**
 * Whether to commit another entry now. One is not always enough, because an entry that precedes the snapshot becomes
 * part of it. The delay grows exponentially, since a member that is still blocked after several entries has a different
 * problem and more entries would only fill the log.
 */
const isDue = ({ entries = NO_ENTRIES }: ObservedPod, now: number): boolean =>
  now - entries.lastAt >= Math.min(MAX_BACKOFF_MS, INITIAL_BACKOFF_MS * 2 ** entries.written);

/** Commits a no-op entry by rewriting a voter's member list entry unchanged. */
export const commitEntry: Rule<Bootstrapped> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    if (!s.observed.membership.known) return undefined;
    const blocked = s.occupied.flatMap(({ pod }) => (pod !== undefined && awaitsEntry(pod) ? [pod] : []));
    if (!blocked.some((pod) => isDue(pod, s.observed.now))) return undefined;
    // Never update a learner, because etcd before 3.5.31 and 3.6.12 would turn it into a voter.
    const voters = s.occupied.filter(isHealthyVoter);
    const voter = voters.find((slot) => isLeader(s, slot)) ?? voters[0];
    const entry =
      voter?.entry.known === true
        ? voter.entry.value
        : listedOldMembers(s).find(({ id }) => healthyOldMember(s, id) !== undefined);
    if (entry === undefined) return undefined;
    return {
      do: 'CommitEntry',
      memberID: entry.id,
      peerURLs: entry.peerURLs,
      silent: blocked.flatMap(({ name, container }) =>
        container.id === undefined ? [] : [{ name, container: container.id }],
      ),
    };
  },
};
