/** Computes the run times of cron schedules without starting any timers. */
import { Cron } from 'croner';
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

export const computeScheduleTimes = (schedule: string, timeZone: string | undefined, now: Instant): Times => {
  if (timeZone !== undefined && !isTimeZone(timeZone)) {
    return {
      invalid: `unknown timeZone ${JSON.stringify(timeZone)}: use a name such as Europe/Berlin, or omit it for UTC`,
    };
  }
  const label = `schedule ${JSON.stringify(schedule)}`;
  try {
    const cron = new Cron(schedule, { timezone: timeZone ?? 'Etc/UTC', paused: true, mode: '5-part' });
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
