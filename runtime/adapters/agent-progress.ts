/** Deadline for fetching an agent's progress. After a timeout, the next reconcile tries again. */
import type { SnapshotProgress } from '../core/snapshots/snapshot-plan.ts';
import { fetchBounded } from './bounded-fetch.ts';

const DEADLINE_MS = 1_000;
/** The response contains only three numbers, so a larger one cannot be from the agent. */
const MAX_BYTES = 1_024;

/** At most 15 digits (a petabyte), because the API server rejects a status with a number that overflows 64 bits. */
const parseCount = (text: unknown): bigint | undefined =>
  typeof text === 'string' && /^\d{1,15}$/.test(text) ? BigInt(text) : undefined;

export const fetchProgress = async (
  url: string,
  signal: AbortSignal,
  deadlineMs = DEADLINE_MS,
): Promise<SnapshotProgress | undefined> => {
  try {
    const aborted = AbortSignal.any([signal, AbortSignal.timeout(deadlineMs)]);
    const { status, body } = await fetchBounded(new URL(url), MAX_BYTES, aborted);
    if (status !== 200) return undefined;
    const reported = JSON.parse(body.toString('utf8')) as {
      bytes?: unknown;
      expected?: unknown;
      bytesPerSecond?: unknown;
    };
    const [bytes, expected, bytesPerSecond] = [reported.bytes, reported.expected, reported.bytesPerSecond].map(
      parseCount,
    );
    return bytes === undefined || expected === undefined ? undefined : { bytes, expected, bytesPerSecond };
  } catch {
    return undefined;
  }
};
