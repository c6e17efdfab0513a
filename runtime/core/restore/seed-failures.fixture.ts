import type { SeedProblem } from '../cluster/observed.ts';
import { failedStep, setupProblem } from './seed-failures.ts';

/** The problem of a step that tests write as `STEP ended with CODE: OUTPUT`. Other text is a problem of the Pod. */
export const stepProblem = (notation: string): SeedProblem => {
  const [, step, exitCode, output = ''] = /^(\S+) ended with (\d+): (.*)$/s.exec(notation) ?? [];
  return step === undefined ? setupProblem(notation) : failedStep(step, Number(exitCode), output);
};
