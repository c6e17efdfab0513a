/** Validates the flags that select a point in a continuous backup. */
import type { ArchiveTarget } from '../../api/backup/archive.ts';
import { isClusterID } from '../../api/names.ts';
import { isRevision } from '../cluster/archive.ts';
import { parseTime, TIME_FORMATS } from '../util/time-argument.ts';
import { CommandError } from './command-error.ts';

export const CLUSTER_ID_OPTION = {
  flags: '--cluster-id <id>',
  description: 'Use the history of this etcd cluster ID, from before a restore or recovery',
};

export const parseClusterIDFlag = (value: unknown): string | undefined => {
  if (value === undefined) return undefined;
  if (isClusterID(String(value))) return String(value);
  throw new CommandError(`Invalid --cluster-id value ${value}: expected up to 16 lower-case hexadecimal digits.`);
};

export const parseTimeFlag = (flag: string, text: string, now: number, formats = TIME_FORMATS): string => {
  const parsed = parseTime(text, now) ?? { problem: `expected ${formats}` };
  if ('time' in parsed) return parsed.time;
  const hint = /^\d{4}-\d\d-\d\d$/.test(text) ? ' Put a time that contains a space in quotes.' : '';
  throw new CommandError(`Invalid ${flag} value ${text}: ${parsed.problem}.${hint}`);
};

export const parseAtFlag = (text: string, now: number): ArchiveTarget => {
  if (text === 'latest') return { latest: true };
  if (text === 'closed') return { closed: true };
  if (isRevision(text)) return { revision: text };
  return { time: parseTimeFlag('--at', text, now, `latest, closed, a revision, ${TIME_FORMATS}`) };
};
