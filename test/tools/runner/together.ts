/**
 * Runs the test files given as arguments in two shared processes, because starting a process takes longer than most
 * tests. Files run sequentially within a process, so a test may change the environment or the timers as long as it
 * restores them.
 */
import { relative } from 'node:path';

/** These directories account for about half of the run time and share most of their modules. */
const HALF = /^(api|runtime|test)\//;

/** Runs either the files in those directories or all others. */
export const runTogether = async (which: 'runtime' | 'others'): Promise<void> => {
  for (const file of process.argv.slice(2)) {
    const path = relative(`${import.meta.dirname}/../../..`, file);
    if (HALF.test(path) === (which === 'runtime')) await import(file);
  }
};
