/** Finds the schedules that the API server accepts and the operator cannot run, which takes a cron parser. */
import type { EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';
import { computeScheduleTimes } from '../../runtime/adapters/calendar.ts';

/** Stands for the default schedule, with which only the time zone can be wrong. */
const DAILY = '0 0 * * *';

export const findInvalidSchedules = ({ backup, defragmentation }: EtcdClusterSpec, now: number): string[] =>
  [
    { field: 'backup', schedule: backup?.schedule ?? DAILY, timeZone: backup?.timeZone },
    { field: 'defragmentation', schedule: defragmentation?.schedule ?? DAILY, timeZone: undefined },
  ].flatMap(({ field, schedule, timeZone }) => {
    const times = computeScheduleTimes(schedule, timeZone, now);
    return 'invalid' in times ? [`spec.${field} never runs: ${times.invalid}`] : [];
  });
