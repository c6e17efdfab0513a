/** The type of a rule of the plan, and helpers that all rules use. */
import type { ConditionDetails } from '../../../api/conditions.ts';
import { present } from '../../../api/present.ts';
import type { Reason } from '../../../api/reasons.ts';
import type { ClusterState, Slot } from './state.ts';
import type { ObjectName, Step } from './steps.ts';

/**
 * What a rule's answer is about, if the status treats such answers in a way of their own. `MemberList` means that etcd's member
 * list is not known.
 */
export type Topic =
  | 'Certificates'
  | 'RestoreAtStart'
  | 'Recovery'
  | 'QuorumLost'
  | 'DataLost'
  | 'MemberList'
  | 'StartingMembers'
  | 'BlockedReplacement';

/** A rule of the plan. The phase that lists the rule has checked that the situation is an `S`. */
export type Rule<S extends ClusterState = ClusterState> = {
  readonly about?: Topic;
  readonly answer: (s: S) => Step | undefined;
  /** Whether the rules below may go first after this rule's step has failed. Otherwise a refused clean-up would hold up repairs. */
  readonly canWait?: (s: S) => boolean;
};

export const STARTING_RECHECK_MS = 500;

export const RETRY_MS = 2_000;

export const named = ({ name, uid }: ObjectName): ObjectName => ({ name, uid });

export const wait = (reason: Reason, message: string, recheckMs?: number, details?: ConditionDetails): Step => ({
  do: 'Wait',
  reason,
  message,
  ...present({ recheckMs, details }),
});

export type Replacement = {
  readonly slot: Slot;
  readonly why: string;
  readonly reason: Reason;
  /** Whether the member can be replaced now. */
  readonly safe: boolean;
  /** The trouble that this repairs. The repair budget counts it. */
  readonly cause?: Reason;
  /** The step to take instead, while the repair budget does not allow the replacement. */
  readonly instead?: Step | undefined;
};
