/**
 * Whether two JSON values are equal. The order of keys does not count: the API server returns the keys of custom resources in
 * alphabetical order. If the runtime compared texts, it would write each status again in every pass. An undefined field equals an
 * absent one.
 */
export const equalJson = (a: unknown, b: unknown): boolean => {
  if (a === b) return true;
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return false;
  if (Array.isArray(a) || Array.isArray(b)) {
    return Array.isArray(a) && Array.isArray(b) && a.length === b.length && a.every((one, at) => equalJson(one, b[at]));
  }
  const [left, right] = [a, b] as readonly [Record<string, unknown>, Record<string, unknown>];
  return [...new Set([...Object.keys(left), ...Object.keys(right)])].every((key) => equalJson(left[key], right[key]));
};
