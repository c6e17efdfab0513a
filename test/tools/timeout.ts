/**
 * Timeouts that allow for an overloaded machine. They end a wait that will never succeed, and are not meant to measure
 * speed: with several test files and a cluster on two CPUs, everything takes a multiple of its usual time.
 */
import { availableParallelism, loadavg } from 'node:os';
import { getCallSites } from 'node:util';

const MAX_SLOWDOWN = 3;

/** The load average per CPU, between 1 and `MAX_SLOWDOWN`. */
export const slowdown = (load: number = loadavg()[0] ?? 0, cpus: number = availableParallelism()): number =>
  Math.min(MAX_SLOWDOWN, Math.max(1, load / cpus));

/** Starts the line on stderr from which the test runner learns that a timeout was extended. */
export const EXTENDED = 'extended the timeout';

type TimeoutOptions = {
  /** Names the wait in the summary. Defaults to the place in the source at which it starts. */
  readonly what?: string;
  readonly currentSlowdown?: () => number;
  readonly now?: () => number;
  readonly report?: (line: string) => void;
};

const describeCaller = (): string => {
  const site = getCallSites().find(({ scriptName }) => !/\/(timeout|eventually)\.ts$/.test(scriptName));
  return `at ${site?.scriptName.split('/').at(-1)}:${site?.lineNumber}`;
};

/**
 * Starts a timeout, and returns a function that tells whether it has expired. The time since the previous call is
 * divided by the current slowdown. A wait that goes on after `ms` is reported, because a slower operator looks the same.
 */
export const startTimeout = (ms: number, options: TimeoutOptions = {}): (() => boolean) => {
  const { what = describeCaller(), currentSlowdown = slowdown } = options;
  const { now = () => performance.now(), report = console.error } = options;
  const started = now();
  let remaining = ms;
  let last = started;
  let isReported = false;
  return () => {
    const time = now();
    remaining -= (time - last) / currentSlowdown();
    last = time;
    if (remaining < 0) return true;
    if (time - started > ms && !isReported) {
      report(`${EXTENDED} of ${ms / 1_000} s for the wait ${what}`);
      isReported = true;
    }
    return false;
  };
};
