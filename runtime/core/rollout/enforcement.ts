/**
 * Finds the members that enforce the users' permissions again only after a restart. etcd checks a watch only when it
 * opens, and etcd 3.5 stops checking deletions and changes of users when an alarm is raised. See
 * docs/design/users.md#enforcement.
 */
import { reportsCorruption } from '../cluster/alarms.ts';
import { type Instant, knownOr } from '../cluster/fact.ts';
import type { ClusterState, Slot } from '../cluster/state.ts';

/** Revocations within this time share their restarts. It is longer than the deadline of a request to etcd. */
const COLLECT_MS = 10_000;
/** Keeps a tenant that creates and deletes EtcdUsers from restarting the members all the time. */
const MIN_ROUND_INTERVAL_MS = 300_000;

/** When the members restart for a revocation that happens now, given the time of the latest such round. */
export const nextRoundAt = (latest: Instant | undefined, now: Instant): Instant => {
  if (latest === undefined) return now + COLLECT_MS;
  return latest > now ? latest : Math.max(now + COLLECT_MS, latest + MIN_ROUND_INTERVAL_MS);
};

/**
 * Whether a restart would restore the member's permission checks. The successor of an in-memory member may replay the
 * alarm from the Raft log and lose them again, and a member whose data is in doubt may not start.
 */
const regainsChecks = ({ observed }: ClusterState, { pod, hasMemoryStorage }: Slot): boolean =>
  pod !== undefined &&
  !knownOr(pod.checksPermissions, true) &&
  knownOr(observed.auth?.enabled, false) &&
  !hasMemoryStorage &&
  !reportsCorruption(pod);

export const hasOutdatedAccess = (s: ClusterState, slot: Slot): boolean =>
  slot.pod?.deleting === false && ((slot.pod.restartAt ?? Infinity) <= s.observed.now || regainsChecks(s, slot));

/** The time until the next round of restarts is due, which no watch would report. */
export const nextRoundInMs = ({ occupied, observed: { now } }: ClusterState): number =>
  Math.min(...occupied.map(({ pod }) => (pod?.restartAt ?? now) - now).filter((ms) => ms > 0));
