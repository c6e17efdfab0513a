/**
 * Says what to write instead of values that the API server rejects with a type name or a regular expression. It checks
 * the schema before the CEL rules, so a CRD cannot provide these messages itself.
 */
import { quantityToNumber } from '../../api/util/quantity.ts';
import { isRecord } from '../util/fields.ts';

export type Mistake = { readonly path: readonly string[]; readonly message: string };

/** etcd's log levels above the highest that members may have. */
export const QUIET_LOG_LEVELS = ['error', 'dpanic', 'panic', 'fatal'];

const QUANTITY = /^\+?(\d+(\.\d*)?|\.\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\d{1,2})?$/;

/** Longer values are invalid anyway, and are not quoted in full. */
const MAX_LENGTH = 32;
const shown = (value: unknown): string => JSON.stringify(value).slice(0, MAX_LENGTH + 2);

/** What to write instead of a value that is not an integer or a quantity string. Undefined if it is one. */
export const quantityAdvice = (value: unknown, isCpu = false): string | undefined => {
  if (typeof value === 'number' && Number.isInteger(value)) return undefined;
  if (typeof value === 'number' && value > 0) {
    const millicores = quantityToNumber(`${value}k`);
    if (!isCpu) return `is ${value}, which has no unit; write a quantity such as ${value}Gi`;
    const other = Number.isInteger(millicores) ? ` or ${millicores}m` : '';
    return `is ${value}, but a fraction must be a string; write "${value}"${other}`;
  }
  if (typeof value === 'string' && value.length <= MAX_LENGTH && QUANTITY.test(value)) return undefined;
  const [, amount, prefix, binary] = /^(\d{1,15}(?:\.\d{1,9})?) ?([KMGTPE])(i?)B?$/i.exec(String(value)) ?? [];
  if (isCpu || amount === undefined || prefix === undefined)
    return `is ${shown(value)}, which is not a quantity; write a value such as ${isCpu ? '500m or 2' : '512Mi or 8Gi'}`;
  const unit = prefix.toUpperCase();
  const decimal = binary ? '' : `, or ${amount}${unit.replace('K', 'k')} for powers of 1000`;
  return `is ${shown(value)}, which is not a quantity; write ${amount}${unit}i${decimal}`;
};

/** What to write instead of a value that is not an etcd version. Undefined if it is one. */
export const versionAdvice = (value: unknown): string | undefined => {
  const [whole, release] = /^v?(\d{1,9}\.\d{1,9}\.\d{1,9})/i.exec(String(value)) ?? [];
  if (typeof value === 'string' && /^\d+\.\d+\.\d+$/.test(value)) return undefined;
  if (whole !== undefined && typeof value === 'string')
    return `is ${shown(value)}; write ${release}, without a leading v or a suffix`;
  return `is ${shown(value)}; write all three numbers of the release, such as 3.6.16`;
};

/** Other sizes in the spec are quantities, but this one is etcd's flag. */
const quotaAdvice = (value: unknown): string | undefined => {
  if (typeof value !== 'string') return undefined;
  const bytes = quantityToNumber(value);
  const example = bytes === undefined ? '8589934592 for 8Gi' : Math.ceil(bytes);
  return `is ${shown(value)}, but must be a number of bytes without quotes; write ${example}`;
};

const logLevelAdvice = (value: unknown): string | undefined =>
  QUIET_LOG_LEVELS.includes(String(value))
    ? `is ${shown(value)}, but the operator needs etcd's warnings to diagnose a crash; write warn`
    : undefined;

const adviceFor = (path: readonly string[], value: unknown): string | undefined => {
  const field = path.join('.');
  if (field === 'spec.version') return versionAdvice(value);
  if (field === 'spec.options.quotaBackendBytes') return quotaAdvice(value);
  if (field === 'spec.options.logLevel') return logLevelAdvice(value);
  const isResource = path.at(-3) === 'resources' && /^(requests|limits)$/.test(path.at(-2) ?? '');
  return isResource || field === 'spec.storage.size' ? quantityAdvice(value, path.at(-1) === 'cpu') : undefined;
};

/** Checks the version, the quantities and some options in the spec of an EtcdCluster, or in a patch for it. */
export const findSpecMistakes = (value: unknown, path: readonly string[] = ['spec']): Mistake[] => {
  const advice = value === undefined || value === null ? undefined : adviceFor(path, value);
  if (advice !== undefined) return [{ path, message: `${path.join('.')} ${advice}` }];
  return isRecord(value)
    ? Object.entries(value).flatMap(([key, inner]) => findSpecMistakes(inner, [...path, key]))
    : [];
};
