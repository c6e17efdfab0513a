/** Reads schedules as Kubernetes reads those of a CronJob. */

export type CronJobSchedule =
  /** From `@every`. */
  | { readonly everyMs: number }
  /** Five fields, each `*` or a list of numbers, on which all cron dialects agree. */
  | { readonly fields: string };

/** Splits off a `TZ=` or `CRON_TZ=` prefix. */
export const splitTimeZone = (text: string): { readonly schedule: string; readonly timeZone: string | undefined } => {
  const [, timeZone, rest] = /^(?:CRON_)?TZ=(\S+)\s+(.*)$/s.exec(text) ?? [];
  return { schedule: (rest ?? text).trim(), timeZone };
};

const MACROS: ReadonlyMap<string, string> = new Map([
  ['@hourly', '0 * * * *'],
  ['@daily', '0 0 * * *'],
  ['@midnight', '0 0 * * *'],
  ['@weekly', '0 0 * * 0'],
  ['@monthly', '0 0 1 * *'],
  ['@yearly', '0 0 1 1 *'],
  ['@annually', '0 0 1 1 *'],
]);

type Field = { readonly min: number; readonly max: number; readonly names?: readonly string[] };

const FIELDS: readonly Field[] = [
  { min: 0, max: 59 },
  { min: 0, max: 23 },
  { min: 1, max: 31 },
  { min: 1, max: 12, names: 'jan feb mar apr may jun jul aug sep oct nov dec'.split(' ') },
  { min: 0, max: 6, names: 'sun mon tue wed thu fri sat'.split(' ') },
];

const toNumber = (text: string): number => (/^\+?\d+$/.test(text) ? Number(text) : Number.NaN);

/** Expands one item of a list, such as `5/15`, which means `5-59/15` for minutes. */
const expandItem = (item: string, { min, max, names = [] }: Field): readonly (number | '*')[] | undefined => {
  const [range = '', stepText, ...excess] = item.split('/');
  const step = toNumber(stepText ?? '1');
  const bounds = range.split('-');
  const isAll = bounds[0] === '*' || bounds[0] === '?';
  const toValue = (text: string): number =>
    names.includes(text.toLowerCase()) ? min + names.indexOf(text.toLowerCase()) : toNumber(text);
  const [from = Number.NaN, to = stepText === undefined ? from : max, third] = isAll ? [min, max] : bounds.map(toValue);
  if (excess.length > 0 || third !== undefined || !(step > 0 && min <= from && from <= to && to <= max))
    return undefined;
  if (isAll && step === 1) return ['*'];
  return Array.from({ length: Math.floor((to - from) / step) + 1 }, (_, at) => from + at * step);
};

/** A full list stays one, because a day matches either day field unless one of them is `*`. */
const expandField = (text: string, field: Field): string | undefined => {
  const values = text
    .split(',')
    .filter((item) => item !== '')
    .flatMap((item) => expandItem(item, field));
  if (values.length === 0 || values.includes(undefined)) return undefined;
  return values.includes('*') ? '*' : [...new Set(values)].join();
};

const UNIT_MS: Readonly<Record<string, number>> = { h: 3_600_000, m: 60_000, s: 1_000, ms: 1 };
const DURATION_PART = /(\d+\.?\d*|\.\d+)([nuµμm]?s|m|h)/g;

/** A CronJob drops fractions of a second, and takes anything shorter as one second. */
const parseInterval = (text: string): number | undefined => {
  const unsigned = text.replace(/^[+-]/, '');
  if (unsigned !== '0' && (unsigned === '' || unsigned.replace(DURATION_PART, '') !== '')) return undefined;
  const parts = [...unsigned.matchAll(DURATION_PART)];
  const ms = parts.reduce((sum, [, count, unit = '']) => sum + Number(count) * (UNIT_MS[unit] ?? 0), 0);
  // Go's durations end at 292 years.
  if (ms >= 2 ** 63 / 1e6) return undefined;
  return text.startsWith('-') ? 1_000 : Math.max(1, Math.floor(ms / 1_000)) * 1_000;
};

/** Undefined if a CronJob would reject the schedule, which must be without its time zone. */
export const parseCronJobSchedule = (schedule: string): CronJobSchedule | undefined => {
  if (schedule.startsWith('@every ')) {
    const everyMs = parseInterval(schedule.slice('@every '.length));
    return everyMs === undefined ? undefined : { everyMs };
  }
  const texts = (MACROS.get(schedule) ?? schedule).split(/\s+/);
  const fields = FIELDS.map((field, at) => expandField(texts[at] ?? '', field));
  return texts.length !== FIELDS.length || fields.includes(undefined) ? undefined : { fields: fields.join(' ') };
};

export const isCronJobSchedule = (text: string): boolean =>
  parseCronJobSchedule(splitTimeZone(text).schedule) !== undefined;
