/** The type of a planner rule, and helpers that all rules share. */

import type { Reason } from '../../../api/reasons.ts';
import type { Hold, HoldTraits } from './hold.ts';
import type { HoldReason } from './hold-reasons.ts';
import type { ClusterState, Slot } from './state.ts';
import type { ObjectName, Step } from './steps.ts';
import { isHold } from './steps.ts';

/** A planner rule. The phase that contains it has already narrowed the state to `S`. */
export type Rule<S extends ClusterState = ClusterState> = {
  /**
   * What the rule does while `spec.suspend` is set. Use `act` only for what must go on, such as deleting the cluster or
   * verifying a restarted member, and `report` if the status depends on what the rule waits for. A function returns what
   * remains of the rule's step.
   */
  readonly whileSuspended: 'skip' | 'report' | 'act' | ((step: Step, s: S) => Step | undefined);
  /** Returns a step to execute, a hold if the rule has work that it cannot do now, or nothing. */
  readonly evaluate: (s: S) => Step | undefined;
  /** The traits of this rule's holds, including those that stand for a refused step. */
  readonly traits?: (hold: Hold, s: S) => HoldTraits;
  /** The cluster works without this rule's step, so a refusal of it holds nothing back and never needs the user. */
  readonly isOptional?: true;
};

/** A rule that has to do its work before a certain step of another rule. plan.ts says which rule it guards. */
export type Guard<S extends ClusterState> = Pick<Rule<S>, 'traits'> & {
  /** Returns what happens instead of the step, or nothing to let it pass. */
  readonly before: (s: S, step: Step) => Step | undefined;
};

export const STARTING_RECHECK_MS = 500;

export const RETRY_MS = 2_000;

export const named = ({ name, uid }: ObjectName): ObjectName => ({ name, uid });

/** Changes a rule's result if it is a hold. */
export const withTraits = (step: Step | undefined, traits: HoldTraits & Pick<Hold, 'holdsBack'>): Step | undefined =>
  step !== undefined && isHold(step) ? { ...step, ...traits } : step;

export type Replacement = {
  readonly slot: Slot;
  readonly why: string;
  readonly reason: HoldReason;
  /** Whether the member can be replaced now. */
  readonly safe: boolean;
  /** Whether the member still serves, so that a stand-in joins before it leaves. */
  readonly isMove?: boolean;
  /** The problem that this replacement repairs, which is counted against the repair budget. */
  readonly cause?: Reason;
  /** What is reported instead while the repair budget does not allow the replacement. */
  readonly holdStep?: Step | undefined;
};
