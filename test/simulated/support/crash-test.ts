import type { Harness } from './harness.ts';

export type CrashTest = {
  /** The test title: what the controller does, in the present tense. */
  readonly name: string;
  /** Sets up the cluster. No crashes are injected here, because other tests cover these steps. */
  readonly setup?: (harness: Harness) => Promise<void>;
  readonly run: (harness: Harness) => Promise<void>;
  /** Verifies the final state, which must hold even if the controller crashed along the way. */
  readonly verify?: (harness: Harness) => Promise<void> | void;
  /** Skips crash injection, usually because another test makes the same calls. */
  readonly skipCrashes?: true;
};
