/** Durations in flags. */
import { InvalidArgumentError } from 'commander';
import { parseGoDuration } from '../util/go-duration.ts';
import { CommandError } from './command-error.ts';

/** kubectl treats a timeout of 0 as unlimited. Every call here needs a deadline, so 0 means one day. */
const MAX_DURATION_MS = 86_400_000;

/** Parses a duration as kubectl does: `10s`, `1m30s` or a number of seconds. */
export const parseDuration = (text: string): number => {
  const ms = parseGoDuration(/\d$/.test(text) ? `${text}s` : text);
  if (ms === undefined) throw new InvalidArgumentError('Expected a duration such as 10s or 1m.');
  // Timers take whole milliseconds.
  return ms === 0 ? MAX_DURATION_MS : Math.min(Math.max(1, Math.round(ms)), MAX_DURATION_MS);
};

/** Parses the value of a flag that has a default. */
export const durationFlag = (flag: string, given: unknown, otherwise: string): number => {
  try {
    return parseDuration(typeof given === 'string' ? given : otherwise);
  } catch {
    throw new CommandError(`${flag} must be a duration such as ${otherwise}.`);
  }
};
