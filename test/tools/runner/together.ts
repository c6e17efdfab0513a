/**
 * Runs the test files given as arguments in shared processes, because starting a process takes longer than most tests.
 * Files run sequentially within a process, so a test may change the environment or the timers as long as it restores
 * them.
 */
import asyncHooks from 'node:async_hooks';

/**
 * node:test tracks every promise to find the test that it belongs to, which doubles the time of a simulated test.
 * Without that, a `test` that is declared after an `await` is not nested in its `describe`. A rejection that nothing
 * handles still fails the run. This must happen before node:test is loaded.
 */
const stopTrackingPromises = (): void => {
  const { createHook } = asyncHooks;
  asyncHooks.createHook = (options) => createHook({ ...options, trackPromises: false });
};

/** Runs every `of`th file, starting at `nth`. */
export const runTogether = async (nth: number, of: number): Promise<void> => {
  stopTrackingPromises();
  for (const file of process.argv.slice(2).filter((_, index) => index % of === nth)) await import(file);
};
