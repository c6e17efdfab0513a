/** What `plan` answers: what an edit of a claim would do, before it is made. */
import type { EtcdPolicy } from '../../api/generated/etcdpolicy.gen.ts';
import type { Cause, ExitCode } from './health.ts';
import type { NotShown } from './observed.ts';
import type { OUTPUT_VERSION } from './status.ts';

/** What the composition functions need besides the claim. */
export type Installed = {
  /** The inputs of the steps in the Composition. */
  readonly steps: readonly { readonly [field: string]: unknown }[];
  readonly policies: readonly EtcdPolicy[];
  readonly namespaceLabels: { readonly [key: string]: string };
};

export type SimulatedStep = {
  readonly do:
    | 'RestartMember'
    | 'AddMember'
    | 'RemoveMember'
    /** The data of the member is in memory, so a new member takes its place. */
    | 'ReplaceMember'
    | 'StopMember'
    | 'StartMember'
    | 'GrowVolume'
    | 'WriteMetadata'
    | 'PrepareDowngrade'
    | 'CancelDowngrade'
    | 'EnableAuth'
    | 'DisableAuth';
  /** Absent if the step is about the whole cluster. */
  readonly member?: string;
  /** Whether the member leads when its turn comes. */
  readonly leads?: true;
  /** It may be another member. The leader is the last to restart or leave, and etcd elects a new one before this step. */
  readonly unsure?: true;
};

/** The steps that stop a member which has to come back. */
export const INTERRUPTING: readonly SimulatedStep['do'][] = ['RestartMember', 'ReplaceMember'];

export type SimulatedObject = {
  readonly change: 'Created' | 'Changed' | 'Deleted';
  readonly kind: string;
  readonly name: string;
};

/** What the operator's rules answer to an edit. */
export type Simulated = {
  /** What of the edit the operator refuses. It carries out the rest. */
  readonly refusal?: Cause;
  /** What the operator waits for before the steps, such as a member that does not serve. */
  readonly waitsFor: readonly Cause[];
  /** In the order in which the operator takes them. */
  readonly steps: readonly SimulatedStep[];
  /** Why the operator stops after these steps, and waits for a person. */
  readonly stops?: Cause;
  /** Other objects of the cluster, such as Services. No member restarts for them. */
  readonly objects: readonly SimulatedObject[];
};

export type ClusterForecast = Simulated & {
  readonly apiVersion: typeof OUTPUT_VERSION;
  readonly kind: 'ClusterForecast';
  readonly name: string;
  readonly namespace: string;
  readonly at: string;
  /**
   * `Refused`: by the API server as a whole, or by the operator in part. `Stops`: the operator begins, and then needs a person.
   * `New`: there is no such cluster yet.
   */
  readonly outcome: 'Nothing' | 'Changes' | 'New' | 'Refused' | 'Stops';
  /** The members of a new cluster. */
  readonly makes?: { readonly members: number; readonly version: string; readonly volume?: string };
  readonly remarks: readonly string[];
  readonly notShown: readonly NotShown[];
};

export const FORECAST_CODES: Readonly<Record<ClusterForecast['outcome'], ExitCode>> = {
  Nothing: 0,
  Changes: 0,
  New: 0,
  Refused: 2,
  Stops: 4,
};
