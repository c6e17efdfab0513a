/** Derives the members' recent CPU use from the CPU time in their metrics. */
import type { Instant } from './fact.ts';

/** Long enough for the CPU time, which Linux counts in steps of 10 ms, to show one millicore. */
export const CPU_WINDOW_MS = 10_000;

/** A single window may hold a snapshot or a compaction. */
export const CPU_WINDOWS = 3;

export type CpuUse = {
  readonly at: Instant;
  /** The CPU time of each container by then. */
  readonly seconds: ReadonlyMap<string, number>;
  /** The cores that the busiest member used in each of the last windows. Any member may become the busiest. */
  readonly windows: readonly number[];
};

export const addCpuSample = (before: CpuUse | undefined, seconds: CpuUse['seconds'], at: Instant): CpuUse => {
  if (before === undefined) return { at, seconds, windows: [] };
  // A container that is new has used all of its time within this window.
  const used = [...seconds].map(([container, total]) => total - (before.seconds.get(container) ?? 0));
  const cores = (Math.max(...used) * 1_000) / (at - before.at);
  return { at, seconds, windows: [...before.windows, cores].slice(-CPU_WINDOWS) };
};
