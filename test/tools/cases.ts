import { test } from 'node:test';

/** Tests by name. A table that generates its tests, or that a soak also runs, exports them in this form. */
export type Cases = ReadonlyMap<string, () => Promise<void>>;

/** Registers a test for each case, or for every `of`th case starting at `nth`. */
export const testEach = (cases: Cases, nth = 0, of = 1): void => {
  for (const [name, run] of [...cases].filter((_, index) => index % of === nth)) test(name, run);
};
