/** What `npm run verify` requires of the model checker, besides finding no violation. */
import { EXPLORED, STEP_COVERAGE } from '../scenarios/step-coverage.ts';
import { explore, type Sweep } from './explorer.ts';
import { brokenPlanner, type InjectedBug, injectedBugs } from './injected-bugs.ts';
import { sweeps } from './sweeps.ts';

/** A limit on states rather than time gives the same result on every machine. */
export const GATE_STATES = 3_000;
const BUG_STATES = 500;

/** The sweeps that find the injected bugs are included, so the gate would fail if the real planner had one of them. */
export const gateSweeps: readonly (Sweep & { readonly states: number })[] = [
  ...sweeps.map((sweep) => ({ ...sweep, states: GATE_STATES })),
  ...Object.entries(injectedBugs).map(([name, { sweep }]) => ({
    name: `against ${name}`,
    ...sweep,
    states: BUG_STATES,
  })),
];

/** Why the checker has not noticed this bug, or undefined if it has. */
export const findOversight = (bug: InjectedBug): string | undefined => {
  const { violation } = explore({ name: bug.description, ...bug.sweep }, brokenPlanner(bug), { states: BUG_STATES });
  if (violation === undefined) return 'no violation was found';
  return bug.damage.test(violation.why) ? undefined : `expected ${bug.damage}, but found: ${violation.why}`;
};

/** The steps for which `STEP_COVERAGE` disagrees with what the sweeps have reached. */
export const findMisdeclaredSteps = (reached: ReadonlySet<string>): readonly string[] =>
  Object.entries(STEP_COVERAGE).flatMap(([step, coverage]) => {
    if (reached.has(step) === (coverage === EXPLORED)) return [];
    return `${step} is ${reached.has(step) ? 'reached, but not listed as explored' : 'listed as explored, but no sweep reaches it'}`;
  });
