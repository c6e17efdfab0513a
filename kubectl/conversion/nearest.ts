/** Finds the allowed value of a flag that comes closest to one which etcd accepts and the spec does not. */
import { classifyFlag, EXTRA_FLAGS, type ValueType } from '../../api/etcd-flags.ts';
import { type EtcdOption, isValidOptionValue, parseFlag } from '../../api/etcd-options.ts';
import { QUIET_LOG_LEVELS } from '../files/spec-mistakes.ts';
import { MILLISECONDS, parseGoDuration } from '../util/go-duration.ts';

/** The spec takes at most two whole parts of three digits each, so this keeps the two largest units. */
const formatDuration = (milliseconds: number): string => {
  let rest = Math.min(Math.max(Math.round(milliseconds), 1), 999 * 3_600_000);
  const parts = ['h', 'm', 's', 'ms'].flatMap((unit) => {
    const size = MILLISECONDS[unit] ?? 1;
    const count = Math.floor(rest / size);
    rest -= count * size;
    return count === 0 ? [] : [`${count}${unit}`];
  });
  return parts.slice(0, 2).join('');
};

const clamp = (value: number, min: number, max: number): number => Math.min(Math.max(value, min), max);

const nearestOption = ({ key, schema, encode, range }: EtcdOption, text: string): string | undefined => {
  if (schema.type === 'integer') return String(clamp(Number(text), schema.minimum, schema.maximum));
  if (schema.type === 'array') return String(text.split(',').filter((item) => schema.items.enum.includes(item)));
  if (key === 'log-level') return QUIET_LOG_LEVELS.includes(text) ? 'warn' : undefined;
  const milliseconds = encode === undefined ? undefined : parseGoDuration(text);
  const [min = 0, max = Number.POSITIVE_INFINITY] = range?.map(parseGoDuration) ?? [];
  return milliseconds === undefined ? undefined : formatDuration(clamp(milliseconds, min, max));
};

/** Go has several spellings of each. */
const parseSwitch = (text: string): boolean | undefined =>
  /^(1|t|true)$/i.test(text) ? true : /^(0|f|false)$/i.test(text) ? false : undefined;

/** The range of such a flag exists only as a pattern. No bound that a real value could exceed is above this. */
const HIGHEST_BOUND = 9_999;

const nearestExtra = ({ pattern }: ValueType, text: string): string | undefined => {
  const valid = new RegExp(pattern);
  if (valid.test('true')) return parseSwitch(text)?.toString();
  const milliseconds = parseGoDuration(text);
  if (milliseconds !== undefined) return formatDuration(milliseconds);
  const counts = Array.from({ length: HIGHEST_BOUND + 1 }, (_, count) => count).filter((count) =>
    valid.test(`${count}`),
  );
  return String(clamp(Number(text), Math.min(...counts), Math.max(...counts)));
};

export const extraFlagOf = (flag: string): (typeof EXTRA_FLAGS)[string] | undefined =>
  Object.entries(EXTRA_FLAGS).find(([name]) => flag === name || flag === `experimental-${name}`)?.[1];

/** Follows the flag's name in a sentence. Undefined if the spec allows the flag with this value. */
export const whyNotAllowed = (flag: string, text: string): string | undefined => {
  const found = classifyFlag(flag, text);
  if (found.is === 'option')
    return isValidOptionValue(found.option, found.value) ? undefined : `must be ${found.option.expected}`;
  return found.is === 'refused' ? found.problem : undefined;
};

export const takesDuration = (flag: string): boolean =>
  whyNotAllowed(flag, '1s') === undefined && whyNotAllowed(flag, '1') !== undefined;

/** Undefined if no allowed value resembles `text`. */
export const nearestAllowed = (flag: string, text: string): string | undefined => {
  const [option, extra] = [parseFlag(flag, text)?.option, extraFlagOf(flag)];
  const nearest = option === undefined ? extra && nearestExtra(extra.type, text) : nearestOption(option, text);
  // To etcd, 0 means its default, no limit or never. The smallest allowed amount would be the opposite.
  const isZero = (parseGoDuration(text) ?? Number(text)) === 0 && nearest !== 'false';
  return nearest === undefined || isZero || whyNotAllowed(flag, nearest) !== undefined ? undefined : nearest;
};

/** Whether two values are only spelt differently. */
export const isEquivalent = (text: string, allowed: string): boolean =>
  String(parseSwitch(text)) === allowed || (parseGoDuration(text) ?? Number.NaN) === parseGoDuration(allowed);
