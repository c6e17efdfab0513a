/** Parses the times that flags such as `--at` and `--since` accept. */

const UNIT_MS: Readonly<Record<string, number>> = { s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 };

const RELATIVE = /^(?=.)(\d{1,4}d)?(\d{1,6}h)?(\d{1,6}m)?(\d{1,6}s)?$/;
const RFC_3339 = /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d:\d\d)(\.\d{1,9})?(Z|[+-]\d\d:\d\d)?$/;

export const TIME_FORMATS = 'a time with its zone, such as 2026-12-24T09:14:00Z, or an age, such as 90s, 5m or 1h30m';

/** RFC 3339 in UTC, with milliseconds only if there are any. */
export const formatTime = (ms: number): string => new Date(ms).toISOString().replace('.000Z', 'Z');

export const isRelativeTime = (text: string): boolean => RELATIVE.test(text);

/** Returns the time in UTC, or what is wrong with it. Undefined if the text does not resemble a time. */
export const parseTime = (text: string, now: number): { time: string } | { problem: string } | undefined => {
  if (isRelativeTime(text)) {
    const parts = [...text.matchAll(/(\d+)(\D)/g)].map(([, count, unit = '']) => Number(count) * (UNIT_MS[unit] ?? 0));
    return { time: formatTime(parts.reduce((time, part) => time - part, now)) };
  }
  const [, date, clock, fraction = '', zone] = RFC_3339.exec(text.toUpperCase()) ?? [];
  if (date === undefined) return undefined;
  if (zone === undefined) return { problem: 'it has no time zone. Append Z for UTC, or an offset such as +02:00' };
  const local = `${date}T${clock}`;
  const ms = Date.parse(`${local}${fraction}${zone}`);
  // Date.parse turns 30 February into a day in March.
  return Number.isNaN(ms) || !formatTime(Date.parse(`${local}Z`)).startsWith(local)
    ? { problem: 'there is no such date or time' }
    : { time: formatTime(ms) };
};
