/** What `kubectl etcd drill` and the agent commands that it runs agree on. */

/** The agent deletes the backups only of clusters with such a name. */
export const DRILL_PREFIX = 'etcd-drill-';

export const DRILL_WRITE_INTERVAL_MS = 50;

/** One line in the log of the drill's client. */
export type DrillSample = {
  /** Acknowledged writes so far. */
  readonly written: number;
  /** How many of them the cluster lacks. Absent while it does not respond. */
  readonly lost?: number;
  /** The longest time between two acknowledged writes since the previous line with `lost`. */
  readonly pauseMs: number;
};

export type DrillCause = { readonly reason: string; readonly message: string };
