/**
 * A rule that cannot act returns a hold, which says why, whether the user is needed, and what has to wait. All other
 * rules go on. See docs/design/holds.md.
 */

import type { ConditionDetails } from '../../../api/conditions.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { HoldReason } from './hold-reasons.ts';

/** The work that a hold can name. */
export type OptionalWork =
  /** Creating a new cluster, empty or from a snapshot. */
  | 'Bootstrap'
  /** Declaring that quorum or data is lost, and recovering from that. */
  | 'Recovery'
  /** Preparing a restore in place. */
  | 'Restore'
  /** Adding, removing and replacing members. */
  | 'Membership'
  /** Restarting or resizing members that serve. */
  | 'Rollout'
  /** What needs every member to serve, such as defragmentation, volume expansion and changes of authentication. */
  | 'Maintenance';

/** What a rule does. Only a {@link StartBlocker} holds back the first two. */
export type Work =
  /** Giving an existing member a Pod. */
  | 'Start'
  /** Looking after the members that run: verification, clients, alarms and the PodDisruptionBudget. */
  | 'Upkeep'
  | OptionalWork;

/**
 * Everything that forbids starting the Pod of a member that has its data, and why. With `allowsUpkeep`, the members that
 * still run are looked after. Otherwise the hold ends the plan.
 */
export const START_BLOCKERS = {
  Deletion: { why: 'The cluster or its namespace is being deleted, or that cannot be ruled out.' },
  Pause: { why: '`spec.replicas` is 0.' },
  Suspension: { why: '`spec.suspend` tells the operator to change nothing.' },
  RestoreInPlace: { why: 'An old member could accept writes that the restored data lacks.' },
  Recovery: { why: 'A member of the lost cluster could accept writes beside the recovered one.' },
  CopiedNamespace: { why: "A member on a copied volume or with a copied certificate could join the original's peers." },
  ForeignData: { why: "The volume has another member's data, or the records of the cluster contradict each other." },
  StaleVolumes: {
    why: 'Recreated volumes are incomplete or may be older than the backups, and a write would fork them.',
  },
  OtherMembers: { why: "Another operator's members may have the data." },
  RetainedVolumes: { why: 'The volumes of a deleted cluster have not been given back to their members yet.' },
  UnknownOperation: { why: 'A newer release began an operation, for which it may have stopped the members.' },
  UnknownSettings: {
    why: 'This release cannot configure the etcd version or options, and no current revision has others.',
    allowsUpkeep: true,
  },
  MissingRecords: {
    why: 'The EtcdQuorum is missing or being rebuilt, so the settings that the data needs are unknown.',
    allowsUpkeep: true,
  },
  Certificates: {
    why: "A certificate that the members use has expired, or both it and the operator's copy are lost. A Pod keeps the CAs that it was created with, so it has to wait for the next certificate.",
    allowsUpkeep: true,
  },
} as const satisfies Record<string, { readonly why: string; readonly allowsUpkeep?: true }>;

export type StartBlocker = keyof typeof START_BLOCKERS;

/** A hold affects only the rules that follow its own in plan.ts. */
export type HeldBack = StartBlocker | readonly OptionalWork[];

export const NOTHING: readonly OptionalWork[] = [];
/** What the operator does by choice, as opposed to repairs. */
export const CHANGES: readonly OptionalWork[] = ['Rollout', 'Maintenance'];
export const MEMBERSHIP_AND_CHANGES: readonly OptionalWork[] = ['Membership', ...CHANGES];
/** For a hold during which a member that looks lost may be healthy. */
export const ALL_BUT_RUNNING: readonly OptionalWork[] = ['Bootstrap', 'Recovery', 'Restore', ...MEMBERSHIP_AND_CHANGES];

export const isStartBlocker = (heldBack: HeldBack): heldBack is StartBlocker => typeof heldBack === 'string';

export const holdsBackWork = (heldBack: HeldBack, work: Work): boolean =>
  isStartBlocker(heldBack)
    ? work !== 'Upkeep' || !('allowsUpkeep' in START_BLOCKERS[heldBack])
    : heldBack.some((held) => held === work);

/** How the status treats a hold. */
type Reporting = {
  /**
   * - `cause` explains the members' problems, so it is reported instead of them.
   * - `progress` says more than the phase, so it is reported unless a member has a problem.
   * - `symptom` only repeats what the members' status says.
   */
  readonly rank?: 'cause' | 'progress' | 'symptom';
  /** The cluster is not `Ready`, although nothing about its members shows why. */
  readonly isUnapplied?: true;
  /** The members have no quorum. */
  readonly isOutage?: true;
  /** Makes a cluster `Degraded` that has no member yet to report the problem. */
  readonly isFault?: true;
  /** The value of `Progressing`, if it does not follow from whether the cluster matches its spec. */
  readonly isProgressing?: boolean;
};

/** The kinds of hold. A rule names one of these, and only the status needs to know what follows from it. */
export const HOLD_REPORTS = {
  Symptom: { rank: 'symptom' },
  Progress: { rank: 'progress' },
  Cause: { rank: 'cause' },
  /** A part of the spec waits, while the members serve without it. */
  Unapplied: { rank: 'progress', isUnapplied: true },
  /** The quorum is lost, and the members may still return. */
  Outage: { isOutage: true },
  /** The quorum is lost, and a recovery is offered or under way. */
  Recovery: { rank: 'cause', isOutage: true },
  /** An attempt to start a new cluster has failed, and will be repeated. */
  FailedStart: { rank: 'progress', isFault: true },
  /** Something outside the operator keeps a new cluster from starting. */
  BlockedStart: { rank: 'cause', isFault: true },
  /** A change that the operator has begun by itself. */
  Working: { isProgressing: true },
  /** A change that waits for its turn, which does not count towards the progress deadline. */
  Queued: { isProgressing: false },
} as const satisfies Record<string, Reporting>;

export type HoldTraits = {
  /** By default, a hold is reported if nothing else explains more. */
  readonly report?: keyof typeof HOLD_REPORTS;
  /** Makes the cluster `Stalled` although the operator keeps trying. `AskHuman` always does. */
  readonly needsUser?: boolean;
};

export type Hold = HoldTraits & {
  /** With `AskHuman`, nothing happens until the user acts. */
  readonly do: 'Wait' | 'AskHuman';
  readonly reason: HoldReason;
  readonly message: string;
  readonly details?: ConditionDetails;
  /** Defaults to what its rule holds back. */
  readonly holdsBack?: HeldBack;
  /** When to look again. Set if no watch would report the end of the hold. */
  readonly recheckMs?: number;
  /** The hold is usually over in a moment, so the status shows it only if it lasts. */
  readonly isBrief?: true;
};

/** A hold as the planner returns it, completed with the defaults of its rule. */
export type ActiveHold = Hold &
  Reporting & {
    readonly rule: string;
    readonly needsUser: boolean;
    readonly holdsBack: HeldBack;
    /** The rule has a step, but the API server or etcd refuses it. */
    readonly isRefusal?: true;
  };

export const wait = (reason: HoldReason, message: string, recheckMs?: number, details?: ConditionDetails): Hold => ({
  do: 'Wait',
  reason,
  message,
  ...omitUndefined({ recheckMs, details }),
});
