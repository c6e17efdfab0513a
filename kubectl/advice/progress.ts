/** How far something is that a person asked the operator for. */

import type { ExitCode } from '../cluster/health.ts';
import type { Action } from './actions.ts';

/**
 * `Refused`: it would do harm or cannot work, so nothing is begun. `Ready`: it can begin. `Running`: the operator is at work.
 * `Done` and `Failed` are final.
 */
export type Stage = 'Refused' | 'Ready' | 'Running' | 'Done' | 'Failed';

export const STAGE_CODES: Readonly<Record<Stage, ExitCode>> = { Done: 0, Running: 1, Failed: 2, Refused: 2, Ready: 4 };

/** For a request that the operator has not seen yet. */
export const WAITS = 'Waits for the operator, which usually begins within seconds';

/** What all answers about such a request have. */
export type Staged = {
  readonly stage: Stage;
  /** What would happen, what happens now, or what has become of it. */
  readonly says: string;
  /** Commands that help from here on. */
  readonly actions?: readonly Action[];
};

/** Why something is not begun, and the commands that help. */
export type Refusal = readonly [says: string, ...actions: Action[]];
