/** The result of `plan`: what an edit of an EtcdCluster would do. */
import type { EtcdPolicy } from '../../api/generated/etcdpolicy.gen.ts';
import type { Cause, ExitCode } from './health.ts';
import type { NotShown } from './observed.ts';
import type { OUTPUT_VERSION } from './status.ts';

/** What the composition functions need besides the EtcdCluster. */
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
    /** The member stores its data in memory, or moves to another volume or node. */
    | 'ReplaceMember'
    | 'StopMember'
    | 'StartMember'
    | 'ResizeMember'
    | 'GrowVolume'
    | 'WriteMetadata'
    | 'PrepareDowngrade'
    | 'CancelDowngrade'
    | 'EnableAuth'
    | 'DisableAuth';
  /** Absent if the step applies to the whole cluster. */
  readonly member?: string;
  /** The member is only there while others are replaced. */
  readonly standIn?: true;
  /** Whether the member is the leader when this step runs. */
  readonly leads?: true;
  /**
   * The step may affect a different member, because the leader restarts or leaves last and etcd elects a new one before
   * this step.
   */
  readonly unsure?: true;
  /** The user cannot read whether the StorageClass allows this expansion. */
  readonly unchecked?: true;
};

/** The steps that temporarily stop a member. */
export const DISRUPTIVE_STEPS: readonly SimulatedStep['do'][] = ['RestartMember', 'ReplaceMember'];

export type SimulatedObject = {
  readonly change: 'Created' | 'Changed' | 'Deleted';
  readonly kind: string;
  readonly name: string;
};

/** How the planner would respond to an edit. */
export type Simulated = {
  /** The part of the edit that the operator rejects. It applies the rest. */
  readonly refusal?: Cause;
  /** What the operator waits for before the first step, such as a member that is not serving. */
  readonly waitsFor: readonly Cause[];
  /** In execution order. */
  readonly steps: readonly SimulatedStep[];
  /** Why the operator stops after these steps and waits for the user. */
  readonly stops?: Cause;
  /** Changes to the cluster's other objects, such as Services, which restart no member. */
  readonly objects: readonly SimulatedObject[];
};

/** The existing cluster whose ID and data a new EtcdCluster takes on. */
export type Resumed = { readonly from: 'RetainedVolumes' | 'OrphanedMembers'; readonly clusterID: string };

export type ClusterForecast = Simulated & {
  readonly apiVersion: typeof OUTPUT_VERSION;
  readonly kind: 'ClusterForecast';
  readonly name: string;
  readonly namespace: string;
  readonly at: string;
  /**
   * `Refused`: rejected entirely by the API server, or partly by the operator. `Stops`: the operator starts the change
   * and then needs the user. `New`: the cluster does not exist yet. `Resumes`: a deleted cluster returns.
   */
  readonly outcome: 'Nothing' | 'Changes' | 'New' | 'Resumes' | 'Refused' | 'Stops';
  /** The members of a new cluster. */
  readonly makes?: { readonly members: number; readonly version: string; readonly volume?: string };
  readonly resumes?: Resumed;
  readonly remarks: readonly string[];
  readonly notShown: readonly NotShown[];
};

export const FORECAST_EXIT_CODES: Readonly<Record<ClusterForecast['outcome'], ExitCode>> = {
  Nothing: 0,
  Changes: 0,
  New: 0,
  Resumes: 0,
  Refused: 2,
  Stops: 4,
};
