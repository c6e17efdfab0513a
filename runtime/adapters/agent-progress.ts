/** Polls running agents. */
import { readArchiverReport } from '../core/archiver/reports.ts';
import type { SnapshotProgress } from '../core/snapshots/snapshot-plan.ts';
import type { ArchiverReport } from '../core/store/archive.ts';
import { fetchBounded } from './bounded-fetch.ts';

/** After a timeout, the next reconcile tries again. */
const DEADLINE_MS = 1_000;
/** The response contains only three numbers, so a larger one cannot be from the agent. */
const MAX_PROGRESS_BYTES = 1_024;
const MAX_REPORT_BYTES = 16_384;

/** At most 15 digits (a petabyte), because the API server rejects a status with a number that overflows 64 bits. */
const parseCount = (text: unknown): bigint | undefined =>
  typeof text === 'string' && /^\d{1,15}$/.test(text) ? BigInt(text) : undefined;

const fetchJson = async (url: string, maxBytes: number, signal: AbortSignal, deadlineMs: number): Promise<unknown> => {
  try {
    const aborted = AbortSignal.any([signal, AbortSignal.timeout(deadlineMs)]);
    const { status, body } = await fetchBounded(new URL(url), maxBytes, aborted);
    return status === 200 ? JSON.parse(body.toString('utf8')) : undefined;
  } catch {
    return undefined;
  }
};

export const fetchProgress = async (
  url: string,
  signal: AbortSignal,
  deadlineMs = DEADLINE_MS,
): Promise<SnapshotProgress | undefined> => {
  const reported = ((await fetchJson(url, MAX_PROGRESS_BYTES, signal, deadlineMs)) ?? {}) as Record<string, unknown>;
  const [bytes, expected, bytesPerSecond] = [reported.bytes, reported.expected, reported.bytesPerSecond].map(
    parseCount,
  );
  return bytes === undefined || expected === undefined ? undefined : { bytes, expected, bytesPerSecond };
};

export const fetchArchiverReport = async (
  url: string,
  signal: AbortSignal,
  deadlineMs = DEADLINE_MS,
): Promise<ArchiverReport | undefined> =>
  readArchiverReport(await fetchJson(url, MAX_REPORT_BYTES, signal, deadlineMs));
