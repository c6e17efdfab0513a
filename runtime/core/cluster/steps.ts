/**
 * The steps that a reconcile can execute. A step is plain data. The controller may crash in the middle of a step and
 * then retry it, so the comment on each step explains why that is safe. The tokens of new incarnations are random and
 * are recorded before any object is created with them.
 */

import type { ResourceRequirements } from 'kubernetes-types/core/v1.js';
import type { EtcdDefragStatus } from '../../../api/generated/etcddefrag.gen.ts';
import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import type { Reason } from '../../../api/reasons.ts';
import type { RetainedMember } from '../../../api/retained-volume.ts';
import type { EtcdAlarm } from '../../ports/etcd.ts';
import type { Trial } from '../rollout/state/experiment.ts';
import type { StoredSource } from '../store/known-snapshots.ts';
import type { StoreLocation } from '../store/location.ts';
import type { Instant } from './fact.ts';
import type { Hold } from './hold.ts';
import type { ObservedDefrag } from './observed.ts';
import type { SurgeRecords } from './surge.ts';
import type { CertificateRole, Trust } from './trust.ts';

export type ObjectName = { readonly name: string; readonly uid: string };

/** How a volume outlives its cluster. */
export type Retention = {
  /** When it expires. Undefined if it is kept until the user deletes it. */
  readonly until: Instant | undefined;
  /** The URI of a snapshot that has all of its data. */
  readonly finalSnapshot?: string | undefined;
  /** Set if the cluster can resume from this volume. */
  readonly of: RetainedMember | undefined;
};

export type MetadataPatch = {
  readonly labels: Readonly<Record<string, string | null>>;
  readonly annotations: Readonly<Record<string, string | null>>;
};

/** One incarnation to start in a slot. */
export type Placement = {
  readonly member: ObjectName;
  readonly incarnation: string;
  /** Contents of etcd's configuration file. */
  readonly config: string;
  /** The CAs whose files the configuration references. */
  readonly trust?: Trust | undefined;
  /** `new` only for members of the recorded bootstrap attempt. */
  readonly initialState: 'new' | 'existing';
  /**
   * False once the volume has existed, because recreating a lost volume would start a known member without its data.
   */
  readonly createVolume: boolean;
  /** Only for an in-memory member that starts from a snapshot. */
  readonly fill?: MemoryFill;
};

/** The data with which a seed Pod fills a new volume. */
export type SeedSource =
  | {
      readonly from: 'survivor';
      /** Name of the survivor's volume, and of the data directory on it. */
      readonly volume: string;
      /** The cluster ID that its data must have. */
      readonly clusterID: string;
      /** Set if the volume was copied from another namespace, so that its data has the original's root password. */
      readonly isCopy?: true | undefined;
    }
  | {
      readonly from: 'snapshot';
      readonly location: StoreLocation;
      /**
       * Whether etcd first opens the data unmodified, so that the agent can compare it with the snapshot's manifest.
       */
      readonly opened?: true | undefined;
      /** Whether opened data is accepted even if none of the known root passwords is valid for it. */
      readonly loginOptional?: true | undefined;
      /** The checksum that the stored bytes must have, if an EtcdSnapshot records one. */
      readonly sha256?: string | undefined;
      /** Whether the Pod waits for an open archive to be closed, instead of failing. */
      readonly waits?: true | undefined;
    };

/**
 * The snapshot from which an in-memory member starts. Its data exists only in its Pod, so that Pod must restore the
 * snapshot itself.
 */
export type MemoryFill = {
  readonly location: StoreLocation;
  readonly sha256: string | undefined;
  readonly clusterToken: string;
  readonly bump: bigint;
};

/** What the agent measured after etcd opened the restored data. */
export type VerifiedData = {
  readonly revision: bigint;
  /** The time as of which data from an archive is complete. Absent for a snapshot. */
  readonly time?: string;
  readonly keys: bigint;
  readonly sha256: string;
  readonly sizeBytes: number;
  readonly etcdVersion: string | undefined;
  readonly clusterID: string | undefined;
  readonly hash: string | undefined;
  readonly warning?: string;
};

export type OperationKind =
  | 'AddMember'
  | 'RemoveMember'
  | 'ReplaceMember'
  /** Removes a member that has no EtcdMember. The target is the name of its incarnation. */
  | 'RemoveOrphan'
  /** Removes an old member of a takeover. The target is its etcd member ID. */
  | 'RemoveOldMember'
  | 'RecoverQuorum'
  | 'Restore'
  /** Begins when clients are disconnected. The preparation before that does not change the cluster. */
  | 'RestoreInPlace';

/**
 * Records a membership change before the first call to etcd, with a resourceVersion precondition, and generates the
 * token of a new member.
 */
export type BeginOperation = {
  readonly do: 'BeginOperation';
  readonly kind: OperationKind;
  readonly target: string;
  readonly why: string;
  readonly memberID?: string;
  /** The token of the new member's early volume, to be used instead of generating one. */
  readonly incarnation?: string;
  /** The problem that this change repairs. The same write counts it against the repair budget. */
  readonly cause?: Reason;
  /** Written together with the operation. */
  readonly records?: SurgeRecords;
};

export type Step =
  | Hold
  | { readonly do: 'Settled' }

  /**
   * One status write with a resourceVersion precondition, before any Pod or volume exists. Generates the members'
   * tokens.
   */
  | { readonly do: 'RecordAttempt'; readonly attempt: number; readonly members: readonly string[] }
  /** One status write. The attempt stays recorded until its Pods and volumes are gone. */
  | { readonly do: 'AbandonAttempt'; readonly reason: Reason; readonly why: string }
  /** Deletes by UID: first the Pods and then, in a later reconcile when no Pod is left, the volumes. */
  | { readonly do: 'ClearAttempt'; readonly pods: readonly ObjectName[]; readonly volumes: readonly ObjectName[] }
  /**
   * Writes the finalizer and the volume and Pod names to the EtcdMember, then creates the volume and the Pod. The names
   * are deterministic, so a retry creates no duplicates.
   */
  | { readonly do: 'BringUp'; readonly why: string; readonly placements: readonly Placement[] }
  /** One status write, which only `ForgetRecord` undoes. `recorded` means that another record already had the ID. */
  | { readonly do: 'RecordClusterID'; readonly clusterID: string; readonly recorded?: true }
  /** One status write before the first new member joins: the ID and members of the cluster that is taken over. */
  | {
      readonly do: 'BeginTakeover';
      readonly inPlace?: true;
      readonly clusterID: string;
      readonly oldMembers: readonly { readonly id: string; readonly name: string }[];
    }
  /** Records the old members' client URLs and creates the EtcdSnapshot that is taken from them. */
  | {
      readonly do: 'SnapshotOldMembers';
      readonly name: string;
      readonly sources: readonly { readonly member: string; readonly url: string }[];
    }
  /** Clears the record of a deleted EtcdCluster of the same name once nothing else of that cluster exists. */
  | { readonly do: 'ForgetRecord'; readonly why: string }
  /** Makes a reapplied EtcdCluster the controller of the orphaned Pods and PodDisruptionBudget, and records its UID. */
  | { readonly do: 'Adopt'; readonly clusterUID: string }
  /** Writes the configuration that etcd reads at its next start. */
  | {
      readonly do: 'Configure';
      readonly why: string;
      readonly pods: readonly (ObjectName & { readonly config: string })[];
    }
  /** Records the identity on the volume, then labels the Pod for clients and records the verified container start. */
  | {
      readonly do: 'OpenToClients';
      readonly pods: readonly (ObjectName & {
        readonly container: string;
        readonly clusterID: string;
        readonly memberID: string;
        readonly revision: bigint;
        readonly volume: string | undefined;
        /** The Pod counts as serving, but stays out of the client Service for now. */
        readonly diverted?: boolean;
      })[];
    }
  /** Removes Pods from the client Service because their identity is not verified for this container start. */
  | { readonly do: 'CloseToClients'; readonly why: string; readonly pods: readonly ObjectName[] }
  /** Takes verified voters out of the client Service, or puts them back. Idempotent. */
  | { readonly do: 'DivertClients'; readonly pods: readonly ObjectName[]; readonly away: boolean }
  /** Removes an old member's Pod from the client Service before the member leaves, or adds it back if it stays. */
  | { readonly do: 'LabelOldMember'; readonly pod: string; readonly uid?: string; readonly leaves: boolean }
  /** Scales down the StatefulSet of a takeover and deletes the Pods beyond that size, whose members have left. */
  | {
      readonly do: 'ScaleDownStatefulSet';
      readonly name: string;
      readonly replicas: number;
      readonly pods: readonly ObjectName[];
    }
  /** Stops a Pod that runs on the wrong data and records the rejection in the EtcdMember. The volume is kept. */
  | {
      readonly do: 'StopWrongData';
      readonly member: ObjectName;
      readonly pod: ObjectName;
      readonly reason: Reason;
      readonly why: string;
    }
  /** Deletes Pods but keeps their data. The controller recreates them on the same volumes. */
  | {
      readonly do: 'DeletePods';
      readonly why: string;
      readonly reason: Reason;
      readonly pods: readonly ObjectName[];
      /** Set for a repair. It is counted before the first deletion, so that a crash cannot leave it uncounted. */
      readonly repair?: { readonly member: string; readonly cause: Reason };
    }
  | {
      readonly do: 'SetBudget';
      /** Undefined deletes the PodDisruptionBudget. */
      readonly minAvailable: number | undefined;
    }
  | BeginOperation
  /** One status write with a resourceVersion precondition. The function composes the stand-in's slot from it. */
  | { readonly do: 'RecordSurge'; readonly why: string; readonly records: SurgeRecords }
  /** Only planned if a linearizable member list lacks this peer URL. etcd rejects a retry with PeerURLExists. */
  | { readonly do: 'AddLearner'; readonly target: string; readonly peerURL: string }
  /**
   * Generates the next member's token and creates its volume and a placeholder Pod. A retry creates a second volume,
   * which is cleaned up.
   */
  | { readonly do: 'MakeVolumeEarly'; readonly member: string }
  /** Deletes image check Pods. */
  | { readonly do: 'DeleteHelperPods'; readonly pods: readonly ObjectName[] }
  /** Deletes placeholder Pods, and early volumes that no member has used. */
  | { readonly do: 'DeleteEarly'; readonly pods: readonly ObjectName[]; readonly volumes: readonly ObjectName[] }
  | { readonly do: 'Promote'; readonly target: string; readonly memberID: string }
  /** Updates the peer URL of a member, which keeps its ID. Idempotent. */
  | { readonly do: 'UpdatePeer'; readonly target: string; readonly memberID: string; readonly peerURL: string }
  /** Rewrites a member list entry unchanged in order to append one entry to the Raft log. A retry appends another. */
  | {
      readonly do: 'CommitEntry';
      readonly memberID: string;
      readonly peerURLs: readonly string[];
      /** The Pods that are waiting for this entry, with their container IDs. */
      readonly silent: readonly { readonly name: string; readonly container: string }[];
    }
  | {
      readonly do: 'MoveLeader';
      readonly from: string;
      readonly to: string;
      readonly why?: string;
      /**
       * The EtcdMember whose annotation requested the transfer. If it is already the leader, only the annotation is
       * removed.
       */
      readonly askedBy?: ObjectName;
      /** The leader's Pod, if a rollout deletes it next. */
      readonly restarts?: ObjectName;
    }
  /**
   * Calls etcd's downgrade API. After `enable`, etcd migrates its data to the minor version `target`. It rejects a
   * retry with DowngradeRefused, and the next reconcile reads the actual state.
   */
  | { readonly do: 'Downgrade'; readonly action: 'enable' | 'cancel'; readonly target: string }
  /** Only planned if a linearizable member list contains this ID. etcd rejects a retry with MemberNotFound. */
  | { readonly do: 'RemoveMember'; readonly target: string; readonly memberID: string }
  /** Deletes the Pods and volumes of an abandoned operation. Kubernetes keeps a volume until its Pod has terminated. */
  | {
      readonly do: 'Retire';
      readonly target: string;
      readonly pods: readonly ObjectName[];
      readonly volumes: readonly ObjectName[];
      /** Releases the volumes instead of deleting them, because the user may want to salvage data from them. */
      readonly keep?: true;
    }
  /**
   * Deletes what is left of an incarnation that etcd no longer lists, then clears the operation record. `outcome`
   * determines what happens to the target's record. If another operation follows immediately, the same write records
   * it.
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

  /** Writes labels and annotations from the spec to existing Pods and volumes. Null removes a key. Idempotent. */
  | {
      readonly do: 'WriteMetadata';
      readonly pods: readonly (ObjectName & MetadataPatch)[];
      readonly volumes: readonly (ObjectName & MetadataPatch)[];
      /** The EtcdMember whose next Pod must pass a dry run with the new labels and annotations first. */
      readonly starts?: string;
    }
  /** Creates a Pod on the node of each of these members that runs the new image. The names are deterministic. */
  | { readonly do: 'CheckImage'; readonly members: readonly string[] }
  /** One status write with a resourceVersion precondition, before the Pods that it allows or forbids are created. */
  | {
      readonly do: 'RecordTrial';
      readonly why: string;
      /** The status field that gets the record. */
      readonly field: 'trial' | 'metadataTrial';
      readonly trial: Trial | undefined;
      /** Set if the trial has failed. */
      readonly reason?: Reason;
      /** The EtcdMember whose new Pod must pass a dry run first. */
      readonly starts?: string;
      /** The EtcdMember whose annotation requested a retry. The annotation is removed first. */
      readonly askedBy?: ObjectName;
      /** This many Raft entries without an effect are committed first, so that every member saves a Raft snapshot. */
      readonly fillerEntries?: number;
    }
  /** Marks the Pod as outdated whatever the spec says later, and then requests other resources for its etcd. */
  | {
      readonly do: 'ResizePod';
      readonly member: string;
      readonly pod: ObjectName;
      readonly resources: ResourceRequirements;
    }
  /** One status write. The function renders the members with it. */
  | { readonly do: 'RecordGrowth'; readonly growth: NonNullable<EtcdQuorumStatus['growth']>; readonly why: string }
  /** Discards the revisions before this one on all members. Idempotent. */
  | { readonly do: 'Compact'; readonly revision: bigint; readonly inUse: bigint; readonly why: string }
  /** Returns the free pages of one member's database to the file system. The member does not respond meanwhile. */
  | {
      readonly do: 'Defragment';
      readonly target: string;
      readonly pod: ObjectName;
      /** Bytes that etcd has to copy. */
      readonly inUse: bigint;
      readonly why: string;
      readonly repair: { readonly member: string; readonly cause: Reason };
    }
  /**
   * Records the progress of an EtcdDefrag. The API server rejects the write if the object has changed since it was
   * read.
   */
  | { readonly do: 'RecordDefrag'; readonly defrag: ObservedDefrag; readonly status: EtcdDefragStatus }
  /**
   * Defragments the member that an EtcdDefrag records as in progress, and records the result there. After a crash, the
   * file size shows whether it completed. A retry only costs time.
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
  /** Disarms alarms by member ID, because an alarm outlives the removal of its member. Idempotent. */
  | {
      readonly do: 'Disarm';
      readonly alarms: readonly EtcdAlarm[];
      readonly reason: Reason;
      readonly why: string;
      readonly repair?: { readonly member: string; readonly cause: Reason };
    }
  /**
   * One status write with a resourceVersion precondition, before anything else. Generates the new incarnation's token.
   */
  | {
      readonly do: 'BeginRecovery';
      readonly target: string;
      /** Name of the survivor's volume, or the URI of the snapshot. */
      readonly source: string;
      /** ID of the lost cluster that is being abandoned. */
      readonly clusterID: string;
      /** Revision of the survivor's data or of the snapshot, if known. */
      readonly revision: bigint;
      /** Absent if the recovery starts from a survivor. */
      readonly stored?: StoredSource;
      /** The lost cluster's incarnation in the slot that the new one takes. */
      readonly replaces: string | undefined;
      readonly lastRevision: bigint | undefined;
    }
  /** Deletes Pods of the lost cluster with their normal grace period and keeps their volumes. */
  | { readonly do: 'Fence'; readonly why: string; readonly pods: readonly ObjectName[] }
  /** One status write. Before `seeding` or `starting`, an uncached read confirms that no old Pod is left. */
  | {
      readonly do: 'AdvanceRecovery';
      /** From a survivor: fencing, seeding, starting. From a snapshot: filling, fencing, starting. */
      readonly to: 'fencing' | 'seeding' | 'starting';
      readonly revision?: bigint;
      readonly snapshot?: string;
      readonly takenAt?: string;
      readonly sourceClusterID?: string;
      /** Set once etcd has verified data from an archive. */
      readonly archive?: true;
      readonly warning?: string;
    }
  /**
   * Writes the volume and Pod names to the EtcdMember, then creates the new volume and the seed Pod that fills it. The
   * names are deterministic, so a retry creates no duplicates.
   */
  | {
      readonly do: 'Seed';
      readonly member: ObjectName;
      readonly incarnation: string;
      readonly source: SeedSource;
      /** The initial-cluster-token of the new cluster. */
      readonly clusterToken: string;
      /** Added to the revision of the data, so that clients never see the revision of a lost write reused. */
      readonly bump: bigint;
    }
  /** One status write: the new cluster ID, the source of its data, and the end of the operation. */
  | {
      readonly do: 'CompleteRecovery';
      /** Set if the snapshot is not known to be from this cluster, so that its revision says nothing about the loss. */
      readonly unrelated?: true;
      /** What the user must do about clients. */
      readonly advice?: string;
      readonly clusterID: string;
      readonly revision: bigint;
      /** Describes to the user which data was lost. */
      readonly lost: string;
    }
  /** Deletes the objects that the recovery created, then its record. The lost cluster's volumes are not touched. */
  | {
      readonly do: 'AbandonRecovery';
      readonly why: string;
      readonly pods: readonly ObjectName[];
      readonly volumes: readonly ObjectName[];
    }
  /** One status write with a resourceVersion precondition, before anything is created. Generates the first token. */
  | { readonly do: 'BeginRestore'; readonly target: string; readonly uri: string; readonly bump: bigint }
  /** Creates the Pod that reads a backup destination, with the settings of this member. */
  | {
      readonly do: 'StartSearch';
      readonly name: string;
      readonly member: ObjectName;
      readonly location: StoreLocation;
      readonly createdFrom: string;
      readonly options: {
        readonly ifExists?: 'Restore' | 'Wait' | 'Ignore';
        readonly source?: string;
        readonly replaces?: string;
        readonly resumes?: string;
        readonly reached?: string;
      };
    }
  /** Deletes such Pods, and records their result if they have one. */
  | {
      readonly do: 'EndSearch';
      readonly pods: readonly ObjectName[];
      readonly result?: Omit<NonNullable<EtcdQuorumStatus['backupSearch']>, 'at'>;
      /** Set if the search was for a cluster with existing data. */
      readonly isResuming?: true;
    }
  /** Makes etcd reject all writes, and then records the time. `uri` is the archive that is to be closed, if any. */
  | { readonly do: 'BlockWrites'; readonly reason: Reason; readonly uri?: string }
  /** With `leavesClosed`, no archiver has reopened the archive. */
  | { readonly do: 'UnblockWrites'; readonly leavesClosed?: true }
  /** Like `Seed`, but from a stored snapshot into the first volume of a new cluster. */
  | {
      readonly do: 'SeedFromSnapshot';
      readonly member: ObjectName;
      readonly incarnation: string;
      readonly location: StoreLocation;
      /** The initial-cluster-token of the new cluster. */
      readonly clusterToken: string;
      readonly bump: bigint;
    }
  /** One status write: the snapshot was fetched, verified and restored. */
  | {
      readonly do: 'AdvanceRestore';
      readonly revision: bigint;
      readonly snapshot: string;
      readonly sizeBytes: number;
      readonly takenAt?: string;
      readonly closed?: boolean;
      readonly warning?: string;
    }
  /** One status write: the cluster ID and the restored revision. */
  | { readonly do: 'CompleteRestore'; readonly clusterID: string; readonly revision: bigint }
  /** Deletes the objects that the restore created, Pods first, and clears its record once they are gone. */
  | {
      readonly do: 'AbandonRestore';
      readonly why: string;
      readonly pods: readonly ObjectName[];
      readonly volumes: readonly ObjectName[];
      readonly done: boolean;
    }

  /** One status write with a resourceVersion precondition, before anything is created. Generates the new token. */
  | {
      readonly do: 'BeginRestoreInPlace';
      readonly restore: ObjectName;
      readonly target: string;
      readonly uri: string;
      readonly clusterID: string;
      readonly bump: bigint;
    }
  /**
   * Writes the volume and Pod names to the EtcdMember, then creates a second volume for the slot and the Pod that fills
   * and verifies it. The member keeps running on its own volume. The names are deterministic, so a retry creates no
   * duplicates.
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
  /**
   * One status write with a new token. The objects that were created with the previous token are deleted afterwards.
   */
  | { readonly do: 'PrepareElsewhere'; readonly target: string; readonly why: string; readonly bump: bigint }
  /** One status write: the result of verifying the restored data. The cluster is still untouched. */
  | { readonly do: 'RecordVerified'; readonly verified: VerifiedData }
  /**
   * One status write, after an uncached read confirms that the EtcdRestore still exists. Clients are disconnected from
   * here on.
   */
  | { readonly do: 'BeginCutOver'; readonly target: string; readonly incarnation: string }
  /** Deletes Pods of the replaced cluster with their normal grace period and keeps their volumes. */
  | { readonly do: 'StopReplaced'; readonly why: string; readonly pods: readonly ObjectName[] }
  /** One status write: the last revision of the replaced data, read after clients could no longer write. */
  | { readonly do: 'NoteReached'; readonly revision: bigint }
  /** One status write, after an uncached read confirms that no old Pod is left. */
  | { readonly do: 'StartRestored' }
  /** One status write: the new cluster ID, the replaced one, and the end of the operation. */
  | {
      readonly do: 'CompleteRestoreInPlace';
      readonly clusterID: string;
      readonly revision: bigint;
      /** What the user must do about clients. */
      readonly advice?: string;
    }
  /** Deletes only the objects that the restore created, Pods first, and closes its record once they are gone. */
  | {
      readonly do: 'GiveUpRestore';
      readonly reason: Reason;
      readonly why: string;
      readonly pods: readonly ObjectName[];
      readonly volumes: readonly ObjectName[];
      readonly done: boolean;
      /** The EtcdRestore was deleted, which the controller confirms with an uncached read before acting. */
      readonly unwanted: boolean;
    }

  /**
   * Deletes the volumes of a lost cluster once all members have identical data, or releases them with `retention:
   * Retain`.
   */
  | { readonly do: 'RetireLost'; readonly volumes: readonly (ObjectName & { readonly retain: boolean })[] }

  /**
   * Writes the root password to the controller's own Secret. `next` adds it before it is set in etcd, and `inForce`
   * drops the others after etcd has accepted it. `generated` instead creates the Secret that it comes from.
   */
  | { readonly do: 'KeepPassword'; readonly as: 'generated' | 'next' | 'inForce' }
  /**
   * Creates the user and the role, then enables authentication. On a retry, etcd rejects each completed call with a
   * distinct error.
   */
  | { readonly do: 'EnableAuth'; readonly again: boolean }
  | { readonly do: 'DisableAuth' }
  /**
   * Sets the root password to the one in the Secret, authenticating with an earlier password or the client certificate.
   */
  | { readonly do: 'ChangePassword' }
  /** One status write that corrects the recorded authentication state after a crash or a manual change. */
  | { readonly do: 'RecordAuth'; readonly enabled: boolean }

  /**
   * Updates the controller's copy of a certificate in one write, provided that neither Secret has changed since the
   * decision. The private key is copied from Secret to Secret and is not part of the step.
   */
  | {
      readonly do: 'UseCertificate';
      readonly role: CertificateRole;
      /**
       * In order: create the copy, trust an additional CA, present the new certificate, stop trusting the previous CA.
       */
      readonly what: 'begin' | 'widen' | 'pass on' | 'narrow';
      readonly from: string;
      /** SHA-256 of the certificate that members present after this step. */
      readonly fingerprint: string;
      /** PEM of all CAs that must be trusted after this step. */
      readonly authorities: string;
      readonly versions: { readonly from: string | undefined; readonly inUse: string | undefined };
      /** The new CA, for the Event. Only set while switching to a certificate from another CA. */
      readonly caSubject?: string | undefined;
    }
  /** Rewrites the controller's copy of the keys that sign JWTs, which are not part of the step. Idempotent. */
  | { readonly do: 'CopySigningKeys' }
  /** Deletes the copied Secrets that the controller wrote or cert-manager issued for the cluster in namespace `from`. */
  | { readonly do: 'DeleteCopiedSecrets'; readonly from: string }
  /** Writes a new peer certificate, from a new CA, to the Secret that the controller generates. */
  | { readonly do: 'GeneratePeerCertificate'; readonly notBefore: Instant; readonly notAfter: Instant }
  /** Updates a Pod annotation so that kubelets refresh the certificates now instead of within a minute. Idempotent. */
  | { readonly do: 'FetchCertificates'; readonly pods: readonly ObjectName[]; readonly certificates: string }

  /**
   * Requests volume expansion. The API server rejects shrinking, and expansion that the StorageClass does not allow.
   */
  | { readonly do: 'GrowVolumes'; readonly volumes: readonly (ObjectName & { readonly size: string })[] }
  /** Removes the finalizer from terminating EtcdMembers and keeps their Pods and volumes. */
  | { readonly do: 'LetGo'; readonly why: string; readonly members: readonly ObjectName[] }
  /**
   * One status write: the ID and members of the deleted cluster. From then on, no other cluster can be bootstrapped in
   * its place.
   */
  | {
      readonly do: 'BeginReturn';
      readonly clusterID: string;
      readonly clusterUID: string;
      readonly members: readonly string[];
      readonly deletedAt: Instant;
      /** The default quota of the deleted cluster. */
      readonly quota?: number;
      /** Set if the spec has a source to bootstrap from. */
      readonly skipsRestore?: true;
    }
  /** Reassigns the retained volumes to their members and clears `status.returning`. */
  | { readonly do: 'TakeBack'; readonly volumes: readonly (ObjectName & { readonly peerTls: boolean })[] }
  /** Deletes retained volumes whose retention period has expired. */
  | { readonly do: 'DeleteExpired'; readonly volumes: readonly ObjectName[] }
  /** Deletes the cluster: Pods, then volumes, then finalizers. Volumes that must be retained are released instead. */
  | {
      readonly do: 'Teardown';
      readonly of: 'cluster' | 'member';
      readonly why: string;
      readonly pods: readonly ObjectName[];
      readonly volumes: readonly (ObjectName & { readonly retain: Retention | undefined })[];
      /**
       * The EtcdMembers whose finalizer is removed after one more uncached check. `behind` lists the UIDs of their Pods
       * and volumes that are terminating on an unavailable node, which the finalizer does not wait for.
       */
      readonly release: readonly (ObjectName & { readonly behind: readonly string[] })[];
      readonly budget: ObjectName | undefined;
    };

/** The variant of {@link Step} with this name. */
export type StepOf<Do extends Step['do']> = Do extends Hold['do'] ? Hold : Extract<Step, { readonly do: Do }>;

export const isHold = (step: Step): step is Hold => step.do === 'Wait' || step.do === 'AskHuman';

/** Whether the step changes anything. */
export const isAction = (step: Step): boolean => !isHold(step) && step.do !== 'Settled';
