/** The progress of a request to the operator. */

import type { ExitCode } from '../cluster/health.ts';
import type { Action } from './actions.ts';

/**
 * `Refused`: the request is unsafe or impossible, so nothing was started. `Ready`: it can be started. `Running`: the
 * operator is working on it. `Done` and `Failed` are final.
 */
export type TaskStage = 'Refused' | 'Ready' | 'Running' | 'Done' | 'Failed';

export const STAGE_EXIT_CODES: Readonly<Record<TaskStage, ExitCode>> = {
  Done: 0,
  Running: 1,
  Failed: 2,
  Refused: 2,
  Ready: 4,
};

/** The message for a request that the operator has not picked up yet. */
export const WAITING_MESSAGE = 'Waiting for the operator, which usually starts within seconds';

/** The fields common to the results of all such requests. */
export type TaskProgress = {
  readonly stage: TaskStage;
  /** What would happen, what is happening, or the outcome. */
  readonly says: string;
  /** Suggested next commands. */
  readonly actions?: readonly Action[];
};

/** Why a request is refused, and the suggested commands. */
export type Refusal = readonly [says: string, ...actions: Action[]];
