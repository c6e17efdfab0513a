import type { Stage } from './stage.ts';

export type Scenario = {
  /** The name of the test: what the runtime does, in the present tense. */
  readonly name: string;
  /** Prepares the cluster. The runtime does not die here, because other stories cover these steps. */
  readonly before?: (stage: Stage) => Promise<void>;
  readonly play: (stage: Stage) => Promise<void>;
  /** Checks the end of the story. It must hold even if the runtime died on the way. */
  readonly ends?: (stage: Stage) => Promise<void> | void;
  /** The runtime does not die in this story, because another one makes the same calls. */
  readonly immortal?: true;
};
