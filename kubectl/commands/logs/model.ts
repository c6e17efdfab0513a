/** Parses member and operator logs and formats them as readable lines in chronological order. */
import { colourize, type Page, type Tone } from '../../util/terminal.ts';

export type LogLine = {
  readonly at: string;
  /** The member, `archiver` or `operator`. */
  readonly from: string;
  readonly level: 'debug' | 'info' | 'warn' | 'error';
  readonly says: string;
};

/** etcd logs levels as names, and the operator as numbers. */
const LEVELS: Readonly<Record<string, LogLine['level']>> = {
  ...{ 10: 'debug', 20: 'debug', 30: 'info', 40: 'warn', 50: 'error', 60: 'error' },
  ...{ debug: 'debug', info: 'info', warn: 'warn', error: 'error', panic: 'error', fatal: 'error' },
};

/** Fields that are omitted because the line already shows them or only developers need them. */
const OMITTED_FIELDS = new Set(['level', 'ts', 'time', 'caller', 'app', 'msg', 'stacktrace']);

const fieldText = ([key, value]: [string, unknown]): string =>
  `${key}=${typeof value === 'string' && !value.includes(' ') ? value : JSON.stringify(value)}`;

const parseJsonObject = (text: string): Readonly<Record<string, unknown>> | undefined => {
  try {
    const found: unknown = text.startsWith('{') ? JSON.parse(text) : undefined;
    return typeof found === 'object' && found !== null ? (found as Readonly<Record<string, unknown>>) : undefined;
  } catch {
    return undefined;
  }
};

/** Parses the output of `kubectl logs --timestamps`. */
export const parseLog = (from: string, text: string): LogLine[] =>
  text.split('\n').flatMap((line): LogLine[] => {
    const [, at, rest = ''] = /^(\d{4}-\d\d-\d\dT[\d:.]+Z) (.*)$/.exec(line) ?? [];
    if (at === undefined) return [];
    const fields = parseJsonObject(rest);
    if (fields === undefined) return [{ at, from, level: 'info', says: rest }];
    const others = Object.entries(fields).filter(([key]) => !OMITTED_FIELDS.has(key));
    const says = [String(fields.msg ?? ''), ...others.map(fieldText)].join(' ');
    return [{ at, from, level: LEVELS[String(fields.level)] ?? 'info', says }];
  });

/**
 * Selects one cluster's lines from the operator log. Snapshots, members and restores are logged only by name, which
 * usually starts with the cluster's name.
 */
export const isAbout =
  (namespace: string, cluster: string) =>
  ({ says }: LogLine): boolean => {
    const [, named] = / cluster=(\S+)/.exec(says) ?? [];
    return named === undefined ? says.includes(`=${namespace}/${cluster}-`) : named === `${namespace}/${cluster}`;
  };

export const sortByTime = (lines: readonly LogLine[]): LogLine[] => lines.toSorted((a, b) => a.at.localeCompare(b.at));

const TONES: Readonly<Record<LogLine['level'], Tone | undefined>> = {
  debug: 'dim',
  info: undefined,
  warn: 'warn',
  error: 'bad',
};

/** `width` is the length of the longest source name. Lines are not wrapped, so that `grep` matches whole entries. */
export const logText = (page: Page, { at, from, level, says }: LogLine, width: number): string =>
  `${at.slice(11, 23)}  ${from.padEnd(width)}  ${colourize(page, TONES[level], `${level.padEnd(5)}  ${says}`)}`;
