/**
 * The steps that a pass can take. A step is data. The runtime may crash while it carries out a step, and then repeats it. The
 * comment at each step explains why a repeat is safe. Tokens of new incarnations are random, and are recorded before anything is
 * made with them.
 */

import type { ConditionDetails } from '../../../api/conditions.ts';
import type { EtcdDefragStatus } from '../../../api/generated/etcddefrag.gen.ts';
import type { Reason } from '../../../api/reasons.ts';
import type { RetainedMember } from '../../../api/retained-notes.ts';
import type { EtcdAlarm } from '../../ports/etcd.ts';
import type { StoredSource } from '../store/known-snapshots.ts';
import type { StoreLocation } from '../store/location.ts';
import type { Instant } from './fact.ts';
import type { ObservedDefrag } from './observed.ts';
import type { CertificateRole, Trust } from './trust.ts';

export type ObjectName = { readonly name: string; readonly uid: string };

/** How a volume outlives its cluster. */
export type Retention = {
  /** When it is deleted. Undefined if only a person deletes it. */
  readonly until: Instant | undefined;
  /** With it, the cluster can come back on this volume. */
  readonly of: RetainedMember | undefined;
};

export type MetadataPatch = {
  readonly labels: Readonly<Record<string, string | null>>;
  readonly annotations: Readonly<Record<string, string | null>>;
};

/** One incarnation that the runtime should start in a slot. */
export type Placement = {
  readonly member: ObjectName;
  readonly incarnation: string;
  /** Text of etcd's configuration file. */
  readonly config: string;
  /** The CAs whose files the configuration names. */
  readonly trust?: Trust | undefined;
  /** `new` only for members of the recorded attempt to form the cluster. */
  readonly initialState: 'new' | 'existing';
  /**
   * False once the volume has existed. If it is lost, an empty one of the same name would start a known member without its data.
   */
  readonly makeVolume: boolean;
  /** Only for a member in memory that starts from a snapshot. */
  readonly fill?: MemoryFill;
};

/** The data with which a Pod fills a new volume. */
export type SeedSource =
  | {
      readonly from: 'survivor';
      /** Name of the survivor's volume. The data directory on it has the same name. */
      readonly volume: string;
      /** The cluster ID that its data must have. */
      readonly clusterID: string;
    }
  | {
      readonly from: 'snapshot';
      readonly location: StoreLocation;
      /** Whether etcd first opens the data as it was stored, so that the agent can compare it with the snapshot's manifest. */
      readonly opened?: true | undefined;
      /** The checksum that the stored bytes must have, if an EtcdSnapshot records one. */
      readonly sha256?: string | undefined;
    };

/**
 * The snapshot from which a member in memory starts. Its data exists only in its Pod, so that Pod must restore the snapshot
 * itself.
 */
export type MemoryFill = {
  readonly location: StoreLocation;
  readonly sha256: string | undefined;
  readonly clusterToken: string;
  readonly bump: bigint;
};

/** What the agent found after etcd had opened the restored data. */
export type VerifiedData = {
  readonly revision: bigint;
  readonly keys: bigint;
  readonly sha256: string;
  readonly sizeBytes: number;
  readonly etcdVersion: string | undefined;
  readonly clusterID: string | undefined;
  readonly hash: string | undefined;
};

export type OperationKind =
  | 'AddMember'
  | 'RemoveMember'
  | 'ReplaceMember'
  /** Removes a member that has no EtcdMember. The target is the name of its incarnation. */
  | 'RemoveOrphan'
  /** Removes a member of the cluster that was taken over. The target is its ID in etcd. */
  | 'RemoveOldMember'
  | 'RecoverQuorum'
  | 'Restore'
  /** Begins when clients are cut off. The preparation before that does not change the cluster. */
  | 'RestoreInPlace';

/**
 * Records a membership change before the first call to etcd, with a resource-version check. It also draws a new member's token.
 */
export type BeginOperation = {
  readonly do: 'BeginOperation';
  readonly kind: OperationKind;
  readonly target: string;
  readonly why: string;
  readonly memberID?: string;
  /** The token of the new member's early volume. It is used instead of a new one. */
  readonly incarnation?: string;
  /** The trouble that this change repairs. The same write counts the repair. */
  readonly cause?: Reason;
};

export type Step =
  /** The runtime waits for a change. `recheckMs` is set if no watch would report that change. */
  | {
      readonly do: 'Wait';
      readonly reason: Reason;
      readonly message: string;
      readonly recheckMs?: number;
      readonly details?: ConditionDetails;
    }
  /** The runtime does nothing until a person has acted. */
  | { readonly do: 'AskHuman'; readonly reason: Reason; readonly message: string; readonly details?: ConditionDetails }
  | { readonly do: 'Settled' }

  /** One status write with a resource-version check, before any Pod or volume exists. It draws the members' tokens. */
  | { readonly do: 'RecordAttempt'; readonly attempt: number; readonly members: readonly string[] }
  /** One status write. The record of the attempt stays until its Pods and volumes are gone. */
  | { readonly do: 'AbandonAttempt'; readonly reason: Reason; readonly why: string }
  /** Deletes by UID: first the Pods, and in a later pass the volumes, once no Pod is left. */
  | { readonly do: 'ClearAttempt'; readonly pods: readonly ObjectName[]; readonly volumes: readonly ObjectName[] }
  /**
   * Writes the finalizer and the names of volume and Pod into the EtcdMember, then makes the volume, then the Pod. The names are
   * fixed, so a repeat finds both and makes no second ones.
   */
  | { readonly do: 'BringUp'; readonly why: string; readonly places: readonly Placement[] }
  /** One status write. Only the step `ForgetRecord` removes the cluster ID again. `recorded`: another record had it already. */
  | { readonly do: 'RecordClusterID'; readonly clusterID: string; readonly recorded?: true }
  /** One status write, before the first new member joins: the cluster ID and the members of the cluster that is taken over. */
  | {
      readonly do: 'BeginTakeover';
      readonly clusterID: string;
      readonly oldMembers: readonly { readonly id: string; readonly name: string }[];
    }
  /** Records where the old members serve, and makes the EtcdSnapshot that is taken from them. */
  | {
      readonly do: 'SnapshotOldMembers';
      readonly name: string;
      readonly sources: readonly { readonly member: string; readonly url: string }[];
    }
  /** Clears the record of a deleted claim of the same name, once nothing else of that cluster exists. */
  | { readonly do: 'ForgetRecord'; readonly why: string }
  /** A person applied an orphaned claim again: makes it the controller of Pods and disruption budget, and records its UID. */
  | { readonly do: 'Adopt'; readonly clusterUID: string }
  /** Writes the configuration that etcd reads at its next start. */
  | {
      readonly do: 'Configure';
      readonly why: string;
      readonly pods: readonly (ObjectName & { readonly config: string })[];
    }
  /** Records the identity on the volume. Then labels the Pod for clients, together with the container start that was proven. */
  | {
      readonly do: 'OpenToClients';
      readonly pods: readonly (ObjectName & {
        readonly container: string;
        readonly clusterID: string;
        readonly memberID: string;
        readonly revision: bigint;
        readonly volume: string | undefined;
      })[];
    }
  /** Removes Pods from the client Service: their identity is not proven in this container start. */
  | { readonly do: 'CloseToClients'; readonly why: string; readonly pods: readonly ObjectName[] }
  /** Takes the Pod of an old member out of the client Service before that member leaves, or puts it back if the member stays. */
  | { readonly do: 'LabelOldMember'; readonly pod: string; readonly leaves: boolean }
  /** Stops a Pod that runs on the wrong data, and records the refusal in the EtcdMember. The volume stays. */
  | {
      readonly do: 'StopWrongData';
      readonly member: ObjectName;
      readonly pod: ObjectName;
      readonly reason: Reason;
      readonly why: string;
    }
  /** Deletes Pods whose data stays. The runtime makes them again on the same volume. */
  | {
      readonly do: 'DeletePods';
      readonly why: string;
      readonly reason: Reason;
      readonly pods: readonly ObjectName[];
      /** Set if this is a repair. The runtime counts it before the first deletion, so that a crash cannot leave it uncounted. */
      readonly repair?: { readonly member: string; readonly cause: Reason };
    }
  | {
      readonly do: 'SetBudget';
      /** Undefined deletes the disruption budget. */
      readonly minAvailable: number | undefined;
      readonly alwaysEvictUnhealthy: boolean;
    }
  | BeginOperation
  /** Taken only if a linearizable member list does not have this peer URL. etcd refuses a repeat with PeerURLExists. */
  | { readonly do: 'AddLearner'; readonly target: string; readonly peerURL: string }
  /** Draws the token of the next member, and makes its volume and a placeholder. A repeat makes a second volume, which is deleted. */
  | { readonly do: 'MakeVolumeEarly'; readonly member: string }
  /** Deletes placeholders, and early volumes that no member has used. */
  | { readonly do: 'DeleteEarly'; readonly pods: readonly ObjectName[]; readonly volumes: readonly ObjectName[] }
  | { readonly do: 'Promote'; readonly target: string; readonly memberID: string }
  /** Corrects the peer URL of a member, which keeps its ID. A repeat changes nothing. */
  | { readonly do: 'UpdatePeer'; readonly target: string; readonly memberID: string; readonly peerURL: string }
  /** Writes a line of etcd's member list again unchanged, to add one entry to etcd's log. A repeat adds one more. */
  | {
      readonly do: 'CommitEntry';
      readonly memberID: string;
      readonly peerURLs: readonly string[];
      /** The Pods that wait for this entry, and the ID of their container start. */
      readonly silent: readonly { readonly name: string; readonly container: string }[];
    }
  | {
      readonly do: 'MoveLeader';
      readonly from: string;
      readonly to: string;
      readonly why?: string;
      /** The EtcdMember whose annotation asks for this. If it leads already, the runtime only removes the annotation. */
      readonly askedBy?: ObjectName;
      /** The leader's Pod, if a rollout deletes it next. */
      readonly restarts?: ObjectName;
    }
  /**
   * Calls etcd's downgrade API. After `enable`, etcd rewrites its data for the minor version `target`. etcd refuses a repeat with
   * DowngradeRefused, and the next pass reads the actual state.
   */
  | { readonly do: 'Downgrade'; readonly action: 'enable' | 'cancel'; readonly target: string }
  /** Taken only if a linearizable member list has this ID. etcd refuses a repeat with MemberNotFound. */
  | { readonly do: 'RemoveMember'; readonly target: string; readonly memberID: string }
  /** Deletes Pods and volumes that an abandoned operation left. Kubernetes keeps a volume until its Pod has ended. */
  | {
      readonly do: 'Retire';
      readonly target: string;
      readonly pods: readonly ObjectName[];
      readonly volumes: readonly ObjectName[];
      /** The cluster gives the volumes up without deleting them, because a person may want to save data from them. */
      readonly keep?: true;
    }
  /**
   * Deletes what is left of an incarnation that etcd does not list any more, then clears the record of the operation. `outcome`
   * decides what happens to the target's record. If another operation follows at once, the same write records it.
   */
  | {
      readonly do: 'EndOperation';
      readonly kind: OperationKind;
      readonly target: string;
      readonly outcome: 'joined' | 'removed' | 'emptied' | 'abandoned';
      readonly pods: readonly ObjectName[];
      readonly volumes: readonly ObjectName[];
      readonly next?: BeginOperation;
    }

  /** Writes labels and annotations of the claim to existing Pods and volumes. Null removes one. A repeat changes nothing. */
  | {
      readonly do: 'WriteMetadata';
      readonly pods: readonly (ObjectName & MetadataPatch)[];
      readonly volumes: readonly (ObjectName & MetadataPatch)[];
    }
  /** Returns the free pages of one member's database to its volume. The member does not answer while it works on that. */
  | {
      readonly do: 'Defragment';
      readonly target: string;
      readonly pod: ObjectName;
      /** Bytes that etcd has to copy. */
      readonly inUse: bigint;
      readonly why: string;
      readonly repair: { readonly member: string; readonly cause: Reason };
    }
  /** Writes how far an EtcdDefrag is. The API server refuses the write if the EtcdDefrag has changed since this pass read it. */
  | { readonly do: 'RecordDefrag'; readonly defrag: ObservedDefrag; readonly status: EtcdDefragStatus }
  /**
   * Defragments the member that an EtcdDefrag records as being at work, and records the result there. After a crash, the size of
   * the file shows whether it was done. A repeat costs time and changes nothing.
   */
  | {
      readonly do: 'DefragmentAsked';
      readonly defrag: ObservedDefrag;
      readonly target: string;
      readonly pod: ObjectName;
      /** Bytes that etcd has to copy. */
      readonly inUse: bigint;
      readonly why: string;
    }
  /** Disarms alarms by member ID, because an alarm stays when its member is removed. etcd ignores a repeat. */
  | {
      readonly do: 'Disarm';
      readonly alarms: readonly EtcdAlarm[];
      readonly reason: Reason;
      readonly why: string;
      readonly repair?: { readonly member: string; readonly cause: Reason };
    }
  /** One status write before anything else is done, with a resource-version check. It draws the token of the new incarnation. */
  | {
      readonly do: 'BeginRecovery';
      readonly target: string;
      /** Name of the survivor's volume, or the URI of the snapshot. */
      readonly source: string;
      /** ID of the lost cluster, which this gives up. */
      readonly clusterID: string;
      /** Revision of the survivor's data or of the snapshot, as far as it is known. */
      readonly revision: bigint;
      /** Absent if the recovery starts from a survivor. */
      readonly stored?: StoredSource;
      /** The incarnation of the lost cluster whose slot the new one takes. */
      readonly replaces: string | undefined;
      readonly lastRevision: bigint | undefined;
    }
  /** Deletes Pods of the lost cluster with their normal grace period. Their volumes stay. */
  | { readonly do: 'Fence'; readonly why: string; readonly pods: readonly ObjectName[] }
  /** One status write. Before `seeding` or `starting`, the runtime checks without any cache that no old Pod is left. */
  | {
      readonly do: 'AdvanceRecovery';
      /** From a survivor: fencing, seeding, starting. From a snapshot: filling, fencing, starting. */
      readonly to: 'fencing' | 'seeding' | 'starting';
      readonly revision?: bigint;
      readonly snapshot?: string;
      readonly takenAt?: string;
    }
  /**
   * Writes the names of both into the EtcdMember, then makes the new volume, then the Pod that fills it. The names are fixed, so a
   * repeat finds both.
   */
  | {
      readonly do: 'Seed';
      readonly member: ObjectName;
      readonly incarnation: string;
      readonly source: SeedSource;
      /** etcd's initial-cluster-token of the new cluster. */
      readonly clusterToken: string;
      /** Added to the revision of the data. Without it, clients could see the revision of a lost write a second time. */
      readonly bump: bigint;
    }
  /** One status write: the new cluster ID, the source of its data, and the end of the operation. */
  | {
      readonly do: 'CompleteRecovery';
      readonly clusterID: string;
      readonly revision: bigint;
      /** Describes to a person which data was lost. */
      readonly lost: string;
    }
  /** Deletes what the recovery made, then its record. The volumes of the lost cluster are not touched. */
  | {
      readonly do: 'AbandonRecovery';
      readonly why: string;
      readonly pods: readonly ObjectName[];
      readonly volumes: readonly ObjectName[];
    }
  /** One status write before anything is made, with a resource-version check. It draws the token of the first incarnation. */
  | { readonly do: 'BeginRestore'; readonly target: string; readonly uri: string }
  /** Like `Seed`, but from a stored snapshot into the first volume of a new cluster. */
  | {
      readonly do: 'SeedFromSnapshot';
      readonly member: ObjectName;
      readonly incarnation: string;
      readonly location: StoreLocation;
      /** etcd's initial-cluster-token of the new cluster. */
      readonly clusterToken: string;
    }
  /** One status write: the snapshot was fetched, verified and restored. */
  | { readonly do: 'AdvanceRestore'; readonly revision: bigint; readonly snapshot: string }
  /** One status write: the cluster ID and the restored revision. */
  | { readonly do: 'CompleteRestore'; readonly clusterID: string; readonly revision: bigint }
  /** Deletes what the restore made, first the Pods. Clears the record of the restore once nothing is left. */
  | {
      readonly do: 'AbandonRestore';
      readonly why: string;
      readonly pods: readonly ObjectName[];
      readonly volumes: readonly ObjectName[];
      readonly done: boolean;
    }

  /** One status write before anything is made, with a resource-version check. It draws the token of the new incarnation. */
  | {
      readonly do: 'BeginRestoreInPlace';
      readonly restore: ObjectName;
      readonly target: string;
      readonly uri: string;
      readonly clusterID: string;
      readonly bump: bigint;
    }
  /**
   * Writes the names of both into the EtcdMember, then makes a second volume for the slot, then the Pod that fills and checks it.
   * The member runs on with its own volume. The names are fixed, so a repeat finds both.
   */
  | {
      readonly do: 'PrepareRestore';
      readonly member: ObjectName;
      readonly present: string | undefined;
      readonly incarnation: string;
      readonly location: StoreLocation;
      readonly sha256: string | undefined;
      readonly clusterToken: string;
      readonly bump: bigint;
    }
  /** One status write with a new token. The runtime then deletes what it had made with the former one. */
  | { readonly do: 'PrepareElsewhere'; readonly target: string; readonly why: string; readonly bump: bigint }
  /** One status write: the result of the check of the restored data. The cluster is still untouched. */
  | { readonly do: 'RecordVerified'; readonly verified: VerifiedData }
  /** One status write, after a check without any cache that the EtcdRestore still exists. From here on, clients are cut off. */
  | { readonly do: 'BeginCutOver'; readonly target: string; readonly incarnation: string }
  /** Deletes Pods of the replaced cluster with their normal grace period. Their volumes stay. */
  | { readonly do: 'StopReplaced'; readonly why: string; readonly pods: readonly ObjectName[] }
  /** One status write: the last revision of the replaced data, read after clients could not write any more. */
  | { readonly do: 'NoteReached'; readonly revision: bigint }
  /** One status write, after a check without any cache that no old Pod is left. */
  | { readonly do: 'StartRestored' }
  /** One status write: the new cluster ID, the replaced one, and the end of the operation. */
  | { readonly do: 'CompleteRestoreInPlace'; readonly clusterID: string; readonly revision: bigint }
  /** Deletes only what the restore made, first the Pods. Ends the record of the restore once nothing is left. */
  | {
      readonly do: 'GiveUpRestore';
      readonly reason: Reason;
      readonly why: string;
      readonly pods: readonly ObjectName[];
      readonly volumes: readonly ObjectName[];
      readonly done: boolean;
      /** The EtcdRestore was deleted. The runtime confirms that without any cache before it acts. */
      readonly unwanted: boolean;
    }

  /**
   * Deletes the volumes of a lost cluster once all members have equal data. With `retention: Retain` it releases them instead.
   */
  | { readonly do: 'RetireLost'; readonly volumes: readonly (ObjectName & { readonly retain: boolean })[] }

  /**
   * Writes root's password into the runtime's own Secret. `next` adds it before etcd gets it. `inForce` makes it the only one
   * after etcd has accepted it.
   */
  | { readonly do: 'KeepPassword'; readonly as: 'next' | 'inForce' }
  /**
   * Makes the user and the role, then enables authentication. In a repeat, etcd refuses each finished call with an error of its
   * own.
   */
  | { readonly do: 'EnableAuth'; readonly again: boolean }
  | { readonly do: 'DisableAuth' }
  /** Sets root's password to that of the Secret. The runtime logs in with an earlier password or its certificate. */
  | { readonly do: 'ChangePassword' }
  /** One status write: whether etcd requires passwords, if a crash or a person has made the record wrong. */
  | { readonly do: 'RecordAuth'; readonly enabled: boolean }

  /**
   * Writes the runtime's copy of a certificate once, and only if neither Secret has changed since the decision. The key is copied
   * from Secret to Secret and is not part of the step.
   */
  | {
      readonly do: 'UseCertificate';
      readonly role: CertificateRole;
      /** Makes the copy; trusts one more CA; shows the new certificate; stops trusting the former CA. */
      readonly what: 'begin' | 'widen' | 'pass on' | 'narrow';
      readonly from: string;
      /** SHA-256 of the certificate that members show after this step. */
      readonly fingerprint: string;
      /** PEM of all CAs that must be trusted after this step. */
      readonly authorities: string;
      readonly versions: { readonly from: string | undefined; readonly inUse: string | undefined };
      /** The new CA, for the event. Only set while the certificate changes to one of another CA. */
      readonly authority?: string | undefined;
    }
  /** Changes an annotation so that kubelets fetch new certificates now, not within a minute. A repeat changes nothing. */
  | { readonly do: 'FetchCertificates'; readonly pods: readonly ObjectName[]; readonly certificates: string }

  /** Requests larger volumes. The API server refuses to shrink one, or to grow one whose StorageClass does not allow it. */
  | { readonly do: 'GrowVolumes'; readonly volumes: readonly (ObjectName & { readonly size: string })[] }
  /** Removes the finalizer from EtcdMembers that are being deleted. Their Pods and volumes stay. */
  | { readonly do: 'LetGo'; readonly why: string; readonly members: readonly ObjectName[] }
  /**
   * One status write: the cluster ID and the members of the deleted cluster. From then on no other cluster can form in its place.
   */
  | {
      readonly do: 'BeginReturn';
      readonly clusterID: string;
      readonly clusterUID: string;
      readonly members: readonly string[];
      readonly deletedAt: Instant;
    }
  /** Gives the volumes of a deleted cluster back to its members, and ends the record of the return. */
  | { readonly do: 'TakeBack'; readonly volumes: readonly ObjectName[] }
  /** Deletes volumes that have stayed long enough after the deletion of their cluster. */
  | { readonly do: 'DeleteExpired'; readonly volumes: readonly ObjectName[] }
  /** Deletes the cluster: Pods, then volumes, then the finalizers. Volumes that have to stay are released instead. */
  | {
      readonly do: 'Teardown';
      readonly of: 'cluster' | 'member';
      readonly why: string;
      readonly pods: readonly ObjectName[];
      readonly volumes: readonly (ObjectName & { readonly retain: Retention | undefined })[];
      /**
       * EtcdMembers whose finalizer is removed, after one more check without any cache. `behind` has the UIDs of their Pods and
       * volumes that are being deleted on an unavailable node. The finalizer does not wait for them.
       */
      readonly release: readonly (ObjectName & { readonly behind: readonly string[] })[];
      readonly budget: ObjectName | undefined;
    };

/** The step with this name. */
export type StepOf<Do extends Step['do']> = Extract<Step, { readonly do: Do }>;
