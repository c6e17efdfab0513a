/**
 * Reads input that no schema has validated: chart values, and the CoreOS operator's objects. A value of the wrong type
 * is an error here, because falling back to the default could turn off TLS.
 */
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { type Fields, isQuantity, isRecord, trackFields } from '../util/fields.ts';
import { convertQuantity, DROPPED, type Reject, type Warn } from './manifest.ts';
import { whyDropped } from './pod-settings.ts';

export type Json = Readonly<Record<string, unknown>>;

export type Reader = {
  readonly fields: Fields;
  readonly warn: Warn;
  readonly reject: Reject;
  /** The value at a path, without marking it as converted. */
  peek(path: string): unknown;
  /** Unlike {@link Fields.take}, returns maps of empty values, such as the node selector `{control-plane: ""}`. */
  readonly take: Fields['take'];
  /** Also accepts Helm templates, for values that are not copied to the output. */
  readonly takeUnchecked: Fields['take'];
  takeCount(path: string): number | undefined;
  takeQuantity(path: string): string | undefined;
  /** Labels or annotations. */
  takeStrings(path: string): Record<string, string> | undefined;
  /** Marks fields as converted that had no effect, or that another warning covers. */
  ignore(...paths: readonly string[]): void;
  /** Warns about all other fields, with the note of the first matching pattern. */
  warnRest(notes: Notes): void;
};

export type Notes = readonly (readonly [path: RegExp, note: string])[];

export type NamedReader = Reader & { readonly kind: string; readonly name: string };

/** `{}`, `[]`, an empty string or no value. */
export const isBlank = (value: unknown): boolean =>
  value === undefined ||
  value === null ||
  value === '' ||
  (typeof value === 'object' && Object.keys(value).length === 0);

/** The defined fields, or undefined if there are none. */
export const nonEmpty = <T extends object>(fields: T): ReturnType<typeof omitUndefined<T>> | undefined => {
  const defined = omitUndefined(fields);
  return isBlank(defined) ? undefined : defined;
};

export const valueAt = (root: unknown, path: string): unknown =>
  path.split('.').reduce((value, key) => (isRecord(value) ? value[key] : undefined), root);

const isAny = (_: unknown): _ is unknown => true;

type Settings = {
  readonly warn: Warn;
  readonly reject: Reject;
  readonly fields?: Fields;
  readonly hasTemplates?: boolean;
};

export const createReader = (
  root: unknown,
  { warn, reject, fields = trackFields(root), hasTemplates = false }: Settings,
): Reader => {
  const takeUnchecked: Reader['take'] = (path, is) => {
    const value = valueAt(root, path);
    fields.take(path, is);
    if (isBlank(value)) return undefined;
    if (is(value)) return value;
    reject(path.split('.'), `must be ${fields.expected(path)}`);
    return undefined;
  };
  const take: Reader['take'] = (path, is) => {
    if (!hasTemplates || !JSON.stringify(valueAt(root, path) ?? '').includes('{{')) return takeUnchecked(path, is);
    reject(path.split('.'), 'contains a Helm template; replace it with its result, which helm get manifest shows');
    return undefined;
  };
  return {
    fields,
    warn,
    reject,
    peek: (path) => valueAt(root, path),
    take,
    takeUnchecked,
    takeCount: (path) => {
      const value = take(path, isAny);
      if (isQuantity(value) && /^\d{1,15}$/.test(String(value))) return Number(value);
      if (value !== undefined) reject(path.split('.'), 'must be a whole number, 0 or more');
      return undefined;
    },
    takeQuantity: (path) => {
      const value = take(path, isQuantity);
      return value === undefined ? undefined : convertQuantity(value, path.split('.'), reject);
    },
    takeStrings: (path) => {
      const entries = Object.entries(take(path, isRecord) ?? {});
      for (const [key, value] of entries)
        if (typeof value === 'object') reject([...path.split('.'), key], 'must be a string');
      return nonEmpty(Object.fromEntries(entries.map(([key, value]) => [key, String(value)])));
    },
    ignore: (...paths) => {
      for (const path of paths) fields.take(path, isAny);
    },
    warnRest: (notes) => {
      for (const path of fields.rest()) {
        const note = notes.find(([pattern]) => pattern.test(path))?.[1];
        warn(path, note === undefined ? whyDropped(path) : `${DROPPED}; ${note}`);
      }
    },
  };
};
