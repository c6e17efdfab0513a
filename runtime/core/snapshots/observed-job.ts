/** What the snapshot and restore test planners have in common: their view of a Job, and the steps on it. */
import type { Instant } from '../cluster/fact.ts';
import type { ObjectName } from '../cluster/steps.ts';

export type ObservedAgentJob = {
  readonly uid: string;
  readonly deleting: boolean;
  readonly createdAt: Instant;
  /** `complete` as soon as the agent has succeeded, because an injected sidecar may keep the Job running. */
  readonly state: 'running' | 'complete' | 'failed';
  /** The failure message from the Job's status. */
  readonly message: string | undefined;
  /** Why its Pod does not start: image, volume or scheduling. */
  readonly waiting: string | undefined;
  /** A Pod whose agent has failed, but which an injected sidecar keeps running. The Job does not notice the failure. */
  readonly lingering?: ObjectName | undefined;
};

export type JobStep =
  | { readonly do: 'Wait'; readonly recheckMs?: number }
  | { readonly do: 'StopPod'; readonly pod: ObjectName }
  | { readonly do: 'DeleteJob'; readonly uid: string }
  | { readonly do: 'Nothing' };
