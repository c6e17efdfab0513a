/** Computes the run times of cron schedules without starting any timers. */
import { Cron } from 'croner';
import { parseCronJobSchedule, splitTimeZone } from '../../api/util/cron.ts';
import type { Instant } from '../core/cluster/fact.ts';
import type { Times } from '../core/cluster/times.ts';

const isTimeZone = (name: string): boolean => {
  try {
    new Intl.DateTimeFormat('en', { timeZone: name });
    return true;
  } catch {
    return false;
  }
};

/** The shortest interval of a cron expression. */
const MIN_INTERVAL_MS = 60_000;

/** Counts from the epoch, so that the times need no record and survive a restart or a recreated object. */
const intervalTimes = (everyMs: number, now: Instant): Times => {
  const interval = Math.max(MIN_INTERVAL_MS, everyMs);
  const last = now - (now % interval);
  return { last, before: last - interval, next: last + interval };
};

/** Accepts every schedule that a CronJob does, and croner's extensions such as `L`, which earlier releases took. */
export const computeScheduleTimes = (text: string, zoneField: string | undefined, now: Instant): Times => {
  const { schedule, timeZone = zoneField } = splitTimeZone(text);
  const label = `schedule ${JSON.stringify(text)}`;
  if (zoneField !== undefined && timeZone !== zoneField)
    return { invalid: `${label} names another time zone than timeZone: remove one of them` };
  if (timeZone !== undefined && !isTimeZone(timeZone)) {
    return {
      invalid: `unknown timeZone ${JSON.stringify(timeZone)}: use a name such as Europe/Berlin, or omit it for UTC`,
    };
  }
  const parsed = parseCronJobSchedule(schedule);
  if (parsed !== undefined && 'everyMs' in parsed) return intervalTimes(parsed.everyMs, now);
  if (parsed === undefined && schedule.startsWith('@every'))
    return { invalid: `${label} is invalid (not a duration): use the units h, m and s, such as "@every 90m"` };
  try {
    const cron = new Cron(parsed?.fields ?? schedule, {
      timezone: timeZone ?? 'Etc/UTC',
      paused: true,
      mode: '5-part',
    });
    // `previousRuns` excludes the given time. Add a millisecond so that a timer that fires exactly on schedule sees the
    // current run.
    const [last, before] = cron.previousRuns(2, new Date(now + 1));
    const next = cron.nextRun(new Date(now));
    // For example February 31. Report it, or the user would wait for backups that never run.
    if (next === null) return { invalid: `${label} never matches a date` };
    return { last: last?.getTime(), before: before?.getTime(), next: next.getTime() };
  } catch (error) {
    const why = error instanceof Error ? error.message.replace(/^Cron\w+: /, '') : String(error);
    return {
      invalid: `${label} is invalid (${why}): use five fields, such as "30 2 * * *" for 02:30 every day`,
    };
  }
};
