/** Durations in flags. */
import { InvalidArgumentError } from 'commander';
import { CommandError } from './command-error.ts';

const UNITS: Readonly<Record<string, number>> = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000 };
/** kubectl treats a timeout of 0 as unlimited. Every call here needs a deadline, so 0 means one day. */
const MAX_DURATION_MS = 86_400_000;

/** Parses a duration as kubectl does: `10s`, `1m30s` or a number of seconds. */
export const parseDuration = (text: string): number => {
  const parts = [...text.matchAll(/(\d+(?:\.\d+)?)(ms|s|m|h|$)/g)];
  if (parts.length === 0 || parts.map(([part]) => part).join('') !== text) {
    throw new InvalidArgumentError('Expected a duration such as 10s or 1m.');
  }
  const sum = parts.reduce((total, [, count, unit]) => total + Number(count) * (UNITS[unit || 's'] ?? 0), 0);
  return sum === 0 ? MAX_DURATION_MS : Math.min(sum, MAX_DURATION_MS);
};

/** Parses the value of a flag that has a default. */
export const durationFlag = (flag: string, given: unknown, otherwise: string): number => {
  try {
    return parseDuration(typeof given === 'string' ? given : otherwise);
  } catch {
    throw new CommandError(`${flag} must be a duration such as ${otherwise}.`);
  }
};
