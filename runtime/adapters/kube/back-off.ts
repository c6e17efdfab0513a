/**
 * Exponential backoff from one second to one minute with a factor of 1.6, and ±20% jitter so that callers do not retry
 * in sync.
 */
const FIRST_MS = 1000;
const FACTOR = 1.6;
const CAP_MS = 60_000;
const JITTER = 0.2;

/** `failures` starts at 1. `random` returns a value in [0, 1). */
export const backOffMs = (failures: number, random: () => number = Math.random): number => {
  const base = Math.min(CAP_MS, FIRST_MS * FACTOR ** Math.max(0, failures - 1));
  return Math.min(CAP_MS, base * (1 - JITTER + 2 * JITTER * random()));
};
