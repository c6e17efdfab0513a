import type { Stage } from './stage.ts';

export type Scenario = {
  /** The test title: what the controller does, in the present tense. */
  readonly name: string;
  /** Sets up the cluster. No crashes are injected here, because other scenarios cover these steps. */
  readonly before?: (stage: Stage) => Promise<void>;
  readonly play: (stage: Stage) => Promise<void>;
  /** Verifies the final state, which must hold even if the controller crashed along the way. */
  readonly ends?: (stage: Stage) => Promise<void> | void;
  /** Skips crash injection, usually because another scenario makes the same calls. */
  readonly immortal?: true;
};
