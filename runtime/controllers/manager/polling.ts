/** Decides how often clusters are polled, so that the total cost stays bounded however many there are. */

/** Polling every cluster at this interval per cluster makes about eight reconciles a second. */
const MS_PER_CLUSTER = 120;
const MIN_RESYNC_MS = 10_000;
const MAX_POLL_MS = 120_000;
/** What no watch reports is noticed late by at most this share of the time that the cluster has already waited. */
const LATENESS = 0.1;
/** Polls at longer intervals than this are spread out. */
const SPREAD_MS = 20_000;
/** The clusters that only wait for a node are polled about 16 times a second in all. Watches report its return. */
const MS_PER_STRANDED_CLUSTER = 60;
/** A rule that asks for less than this expects progress. */
const MIN_STRANDED_MS = 2_000;

export type Polling = {
  /** The interval for a cluster in steady state. */
  resyncMs(): number;
  /** Lengthens the requeue delay of a cluster that keeps reporting the same `state`, or that has a lost node. */
  backOff(cluster: string, state: string, wantedMs: number, hasLostNode?: boolean): number;
  forget(cluster: string): void;
};

export const createPolling = (elapsed: () => number, random: () => number = Math.random): Polling => {
  const clusters = new Map<string, { readonly state: string; readonly since: number }>();
  const stranded = new Set<string>();
  const affordableMs = (): number => Math.min(MAX_POLL_MS, clusters.size * MS_PER_CLUSTER);
  const jitter = (ms: number): number => ms * (0.9 + random() * 0.2);
  return {
    resyncMs: () => jitter(Math.max(MIN_RESYNC_MS, affordableMs())),
    backOff: (cluster, state, wantedMs, hasLostNode = false) => {
      const [before, now] = [clusters.get(cluster), elapsed()];
      const since = before?.state === state ? before.since : now;
      clusters.set(cluster, { state, since });
      if (hasLostNode && wantedMs >= MIN_STRANDED_MS) stranded.add(cluster);
      else stranded.delete(cluster);
      const sharedMs = stranded.has(cluster) ? stranded.size * MS_PER_STRANDED_CLUSTER : 0;
      // A delay far above the polling interval is a rule's own timer.
      const isLongPoll = wantedMs > SPREAD_MS && wantedMs < 2 * affordableMs();
      // After a restart, all clusters would otherwise keep becoming due at the same time.
      if (isLongPoll && now - since < MAX_POLL_MS / 2) return SPREAD_MS + random() * (wantedMs - SPREAD_MS);
      return Math.max(wantedMs, jitter(Math.min(affordableMs(), Math.max(sharedMs, (now - since) * LATENESS))));
    },
    forget: (cluster) => {
      clusters.delete(cluster);
      stranded.delete(cluster);
    },
  };
};
