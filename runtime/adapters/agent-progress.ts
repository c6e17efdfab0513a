/** Asks an agent for its progress. If it does not answer within a second, the next pass asks again. */
import type { SnapshotProgress } from '../core/snapshots/snapshot-plan.ts';
import { shortAnswer } from './short-answer.ts';

const DEADLINE_MS = 1_000;
/** The answer has only three numbers, so more bytes cannot be from the agent. */
const MAX_BYTES = 1_024;

/** At most 15 digits, a petabyte: the API server refuses a status with a number that does not fit into 64 bits. */
const count = (text: unknown): bigint | undefined =>
  typeof text === 'string' && /^\d{1,15}$/.test(text) ? BigInt(text) : undefined;

export const askProgress = async (
  url: string,
  signal: AbortSignal,
  deadlineMs = DEADLINE_MS,
): Promise<SnapshotProgress | undefined> => {
  try {
    const ended = AbortSignal.any([signal, AbortSignal.timeout(deadlineMs)]);
    const { status, body } = await shortAnswer(new URL(url), MAX_BYTES, ended);
    if (status !== 200) return undefined;
    const said = JSON.parse(body.toString('utf8')) as { bytes?: unknown; expected?: unknown; bytesPerSecond?: unknown };
    const [bytes, expected, bytesPerSecond] = [said.bytes, said.expected, said.bytesPerSecond].map(count);
    return bytes === undefined || expected === undefined ? undefined : { bytes, expected, bytesPerSecond };
  } catch {
    return undefined;
  }
};
