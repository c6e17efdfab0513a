/**
 * Timeouts that allow for an overloaded machine. They end a wait that will never succeed, and are not meant to measure
 * speed: with several test files and a cluster on two CPUs, everything takes a multiple of its usual time.
 */
import { availableParallelism, loadavg } from 'node:os';

const MAX_SLOWDOWN = 3;

/** The load average per CPU, between 1 and `MAX_SLOWDOWN`. */
export const slowdown = (load: number = loadavg()[0] ?? 0, cpus: number = availableParallelism()): number =>
  Math.min(MAX_SLOWDOWN, Math.max(1, load / cpus));

/**
 * Starts a timeout, and returns a function that tells whether it has expired. The time since the previous call is
 * divided by the current slowdown.
 */
export const startTimeout = (
  ms: number,
  currentSlowdown: () => number = slowdown,
  now: () => number = () => performance.now(),
): (() => boolean) => {
  let remaining = ms;
  let last = now();
  return () => {
    const time = now();
    remaining -= (time - last) / currentSlowdown();
    last = time;
    return remaining < 0;
  };
};
