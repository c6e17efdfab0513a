/** Reads another operator's manifest and tracks which of its fields were not read. */

export type Json = Readonly<Record<string, unknown>>;

export const isRecord = (value: unknown): value is Json =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
export const isList = (value: unknown): value is readonly unknown[] => Array.isArray(value);
export const isString = (value: unknown): value is string => typeof value === 'string';
export const isNumber = (value: unknown): value is number => typeof value === 'number';
export const isBoolean = (value: unknown): value is boolean => typeof value === 'boolean';
/** A resource quantity such as `500m`, `1` or `0.5`. */
export const isQuantity = (value: unknown): value is string | number => isString(value) || isNumber(value);

/** `{}`, `[]`, an empty string and null are equivalent to an absent field. */
const isEmpty = (value: unknown): boolean =>
  value === undefined ||
  value === null ||
  value === '' ||
  (typeof value === 'object' && Object.values(value).every(isEmpty));

/** In these maps a key counts even with an empty value, as in `node-role.kubernetes.io/control-plane: ""`. */
const hasLabels = (path: string, value: unknown): boolean =>
  /\.(?:nodeSelector|labels|annotations)$/.test(path) && isRecord(value) && Object.values(value).some(isString);

/** A copy without null fields, which the API server treats as unset. */
export const withoutNulls = <T>(value: T): T => {
  if (isList(value)) return value.map(withoutNulls) as T;
  if (!isRecord(value)) return value;
  return Object.fromEntries(
    Object.entries(value).flatMap(([key, inner]) => (inner === null ? [] : [[key, withoutNulls(inner)]])),
  ) as T;
};

const TYPE_NAMES = new Map<unknown, string>([
  [isRecord, 'a map'],
  [isList, 'a list'],
  [isString, 'a string in quotes'],
  [isNumber, 'a number without quotes'],
  [isBoolean, 'true or false without quotes'],
  [isQuantity, 'a quantity such as 8Gi'],
]);

export type Fields = {
  /** The value at a path such as `spec.replicas`. Undefined if it is absent, empty or of another type. */
  take<T>(path: string, is: (value: unknown) => value is T): T | undefined;
  /** Whether the field is present, even if it is empty. */
  has(path: string): boolean;
  /**
   * The paths of all fields that were not taken, so that none is dropped silently. A subtree in which nothing was
   * requested is reported as one path.
   */
  rest(): readonly string[];
  /** Describes the type that {@link Fields.take} last expected at a path. */
  expected(path: string): string | undefined;
};

export const trackFields = (manifest: unknown): Fields => {
  const requested = new Map<string, unknown>();
  const taken = new Set<string>();
  const valueAt = (path: string): unknown =>
    path.split('.').reduce<unknown>((value, key) => (isRecord(value) ? value[key] : undefined), manifest);
  const untakenPaths = (value: unknown, path: string): string[] => {
    if (taken.has(path) || isEmpty(value)) return [];
    if (
      !isRecord(value) ||
      !(path === '' || [...requested.keys()].some((requestedPath) => requestedPath.startsWith(`${path}.`)))
    )
      return [path];
    return Object.entries(value).flatMap(([key, part]) => untakenPaths(part, path === '' ? key : `${path}.${key}`));
  };
  return {
    take: (path, is) => {
      requested.set(path, is);
      const value = valueAt(path);
      if ((isEmpty(value) && !hasLabels(path, value)) || !is(value)) return undefined;
      taken.add(path);
      return value;
    },
    has: (path) => valueAt(path) !== undefined,
    expected: (path) => TYPE_NAMES.get(requested.get(path)),
    rest: () => untakenPaths(manifest, ''),
  };
};
