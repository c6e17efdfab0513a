/** What a case of the table in holds.test.ts consists of. */
import type { StartBlocker } from '../../../../runtime/core/cluster/hold.ts';
import type { Harness } from '../../support/harness.ts';

/** What must be true after all member Pods were deleted. */
export type Outcome =
  /**
   * New Pods serve clients with the data. `members` defaults to the number of Pods that were deleted. `by` is a blocker
   * that only applies while those Pods exist.
   */
  | { readonly is: 'serving'; readonly members?: number; readonly by?: StartBlocker }
  /**
   * The blocker applies and no member gets a Pod. With `perMember`, it is not what the hold holds back, but what
   * `findStartBlocker` returns for every member. `forMs` is for a hold that ends by itself within a minute.
   */
  | { readonly is: 'blocked'; readonly by: StartBlocker; readonly perMember?: true; readonly forMs?: number }
  /** etcd runs again on every volume that has data, but no member is opened to clients. */
  | { readonly is: 'closed'; readonly because: string; readonly by?: StartBlocker }
  /** New Pods are verified and opened to clients, but etcd fails its readiness probe, as it did before. */
  | { readonly is: 'unready' }
  /** No member has data that it could be started on. */
  | { readonly is: 'withoutData' };

export type Situation = {
  /** Tells the situations of one reason apart. */
  readonly when: string;
  /** The spec of a cluster that serves and holds the canary before `cause` runs. Without it, there is no cluster. */
  readonly running?: Record<string, unknown>;
  /** Overrides for the controller's configuration. */
  readonly controller?: { readonly maxRollouts?: number; readonly agentImage?: undefined };
  /** Runs before the EtcdCluster is applied. */
  readonly prepare?: (harness: Harness) => void;
  /** Brings the hold about. Nothing removes the cause afterwards. */
  readonly cause: (harness: Harness) => unknown;
  /** Runs after the Pods were deleted, for Pods that another controller recreates. */
  readonly afterLoss?: (harness: Harness) => Promise<void>;
  /** Why the hold does not outlast the loss of the Pods. Otherwise it must still be there at the end. */
  readonly endsBecause?: string;
  /** The cause stops Crossplane, so only the EtcdQuorum can report that the user is needed. */
  readonly stopsCrossplane?: true;
  /** The invariant violations that the cause provokes on purpose. */
  readonly violations?: RegExp;
  readonly outcome: Outcome;
};

/** `never` says why no hold can have a reason that the type of a shared function requires. */
export type Case = Situation | readonly [Situation, ...Situation[]] | { readonly never: string };

export const ONE = { replicas: 1 };
export const TWO = { replicas: 2 };
export const THREE = { replicas: 3 };

export const SERVING: Outcome = { is: 'serving' };
export const WITHOUT_DATA: Outcome = { is: 'withoutData' };
export const serving = (members: number): Outcome => ({ is: 'serving', members });
export const blockedBy = (by: StartBlocker): Outcome => ({ is: 'blocked', by });
