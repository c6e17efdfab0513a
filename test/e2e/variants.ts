/**
 * A variant tests on the real cluster another case of what a neighbouring test shows, such as one more kind of TLS. All variants
 * together would take `npm test` far beyond its budget. So they run only with `npm test -- --variants`, and before each release.
 * A file that has only such tests ends with `.variant.ts` and uses `test`.
 */
import { test } from 'node:test';

export const VARIANTS = 'ETCD_OPERATOR_VARIANTS';

const withVariants = process.env[VARIANTS] === 'true';

/** Like `test`, for a variant. */
export const variant = (withVariants ? test : () => undefined) as typeof test;

/** The cases to test: `always`, and with variants also `more`. */
export const cases = <T>(always: readonly T[], more: readonly T[]): readonly T[] =>
  withVariants ? [...always, ...more] : always;
