/**
 * How many seconds each part of `npm test` may take on two processors, if all programs are built: a little more than it needed last.
 * `check` and `unit` are quicker alone, but here the cluster starts beside them. `contract`, `schema`, `golden` and `bundles` run one
 * after the other while `faults` runs, so they add nothing.
 */
export const budgets = {
  check: 50,
  unit: 120,
  bundles: 30,
  schema: 170,
  golden: 35,
  e2e: 940,
  contract: 750,
  faults: 850,
} as const;

/** The seconds for all parts together. What the parts leave is room for new tests. */
export const BUDGET_OF_ALL = 35 * 60;

export type PartName = keyof typeof budgets;

/** Marks a part that took longer than its budget. The part does not fail, because the machine may be slow. */
export const besideBudget = (seconds: number, budget: number): string => {
  const took = `${seconds.toFixed(seconds < 10 ? 1 : 0)} s`;
  return `${took.padStart(7)} of ${`${budget}`.padStart(4)} s${seconds > budget ? '  TOO SLOW' : ''}`;
};
