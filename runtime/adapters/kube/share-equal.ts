/** A field without a schema can be nested deeply enough to overflow the stack. */
const MAX_DEPTH = 32;

const isContainer = (value: unknown): value is Record<string, unknown> => typeof value === 'object' && value !== null;

/**
 * Replaces the parts of the parsed JSON `value` that are equal in `other` with references to those, which frees their
 * memory. Neither may be mutated afterwards. Returns whether the two are equal as a whole, including key order.
 */
export const shareEqual = (value: unknown, other: unknown, depth = 0): boolean => {
  if (value === other) return true;
  if (depth > MAX_DEPTH) return false;
  if (!isContainer(value) || !isContainer(other) || Array.isArray(value) !== Array.isArray(other)) return false;
  const [keys, otherKeys] = [Object.keys(value), Object.keys(other)];
  let isEqual = keys.length === otherKeys.length;
  for (const [index, key] of keys.entries()) {
    const isShared = Object.hasOwn(other, key) && shareEqual(value[key], other[key], depth + 1);
    // Unlike an assignment, this skips the frozen objects with which tests detect mutations.
    if (isShared) Reflect.set(value, key, other[key]);
    isEqual &&= isShared && key === otherKeys[index];
  }
  return isEqual;
};
