/**
 * The observed state of one cluster, which each reconcile gathers once and passes to the planner. A remote fact is
 * either known or unknown with a cause, and the planner never treats unknown as zero, false or absent. Lists are
 * sorted, so that equal states produce equal values.
 */

import type { ResourceRequirements } from 'kubernetes-types/core/v1.js';
import type { EtcdDefragSpec, EtcdDefragStatus } from '../../../api/generated/etcddefrag.gen.ts';
import type { EtcdMemberSpec, EtcdMemberStatus } from '../../../api/generated/etcdmember.gen.ts';
import type { EtcdQuorumSpec, EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import type { EtcdRestoreStatus } from '../../../api/generated/etcdrestore.gen.ts';
import type { EtcdSnapshotStatus } from '../../../api/generated/etcdsnapshot.gen.ts';
import type { MemberRequest } from '../../../api/names.ts';
import type { RetainedVolume } from '../../../api/retained-volume.ts';
import type { EtcdMemberStatus as EtcdAnswer, EtcdHashKv, EtcdMembership } from '../../ports/etcd.ts';
import type { PeerGreeting } from '../../ports/peers.ts';
import type { KnownSnapshot } from '../store/known-snapshots.ts';
import type { StoreLocation } from '../store/location.ts';
import type { OwnArchive } from '../store/sources.ts';
import type { CpuUse } from './cpu-use.ts';
import type { Fact, Instant } from './fact.ts';
import type { History } from './history.ts';
import type { SecretReason, SeedReason } from './hold-reasons.ts';
import type { Latencies } from './latency.ts';
import type { CertificateRole, ObservedCertificate, Trust } from './trust.ts';

/** The outcome of comparing the hashes of all voters. Members are identified by the names of their Pods. */
export type HashVerdict = {
  readonly revision: bigint;
  readonly compared: readonly string[];
  /** Empty if all agree. With `noMajority`, it lists all members. */
  readonly differing: readonly string[];
  readonly noMajority: boolean;
};

export type ObservedContainer = {
  /** `containerd://…`, which changes with every start of the container. Undefined before the first start. */
  readonly id: string | undefined;
  readonly state: 'waiting' | 'running' | 'terminated' | 'unknown';
  readonly ready: boolean;
  readonly restarts: number;
  /** `ImagePullBackOff`, `CrashLoopBackOff`, `CreateContainerConfigError`… while waiting. */
  readonly waitingReason: string | undefined;
  readonly waitingMessage: string | undefined;
  /** When the running container started. */
  readonly startedAt: Instant | undefined;
  /** The container's last termination. It may have restarted since. */
  readonly lastExit:
    | { readonly code: number; readonly reason: string; readonly message: string; readonly signal: number | undefined }
    | undefined;
};

/**
 * The state of a node according to the API server. A dead node, a dead kubelet and a network partition all appear as
 * `notReady`. Only `gone` (the Node was deleted) and `outOfService` (it has the `node.kubernetes.io/out-of-service`
 * taint) confirm that the machine is off.
 */
export type ObservedNode =
  /** A drain first cordons the node, or taints it if an autoscaler removes it, and then evicts its Pods. */
  | { readonly is: 'ready'; readonly cordoned?: true }
  | { readonly is: 'notReady'; readonly since: Instant }
  | { readonly is: 'outOfService' }
  | { readonly is: 'gone' };

/** A node that the members' node selector, required node affinity and tolerations allow. */
export type Place = {
  readonly node: string;
  readonly zone?: string | undefined;
  /**
   * Whether it is ready, accepts new Pods at present and is large enough for a member. How much of its CPU, memory and
   * storage is free is not known.
   */
  readonly available: boolean;
};

/** A node that can mount a volume. If the PersistentVolume allows several, this is the healthiest one. */
export type ObservedVolumeNode = {
  /** For messages: `node n2`. */
  readonly name: string;
  /** Undefined unless exactly one node can mount the volume. */
  readonly nodeName?: string | undefined;
  /** Whether a new node in the same zone could mount it too. */
  readonly isZonal?: true | undefined;
  readonly node: ObservedNode;
};

export type SeedProblem = {
  readonly reason: SeedReason;
  /** The step that failed. Absent if the Pod cannot start, or its report is missing or invalid. */
  readonly exit?: { readonly step: string; readonly exitCode: number };
  /** The step's own name for its error. */
  readonly cause?: string;
  readonly detail: string;
};

export type ObservedSeed = {
  readonly state: 'running' | 'succeeded' | 'failed';
  /** The last output of the container that reports the result. */
  readonly report: string | undefined;
  /** The first container that failed, is crash-looping or cannot start, with its last output. */
  readonly problem: SeedProblem | undefined;
  /** The source that the Pod was created from. Only set if it restores a snapshot. */
  readonly createdFrom?: string | undefined;
  /** When the failed step terminated. */
  readonly failedAt?: Instant;
};

/** The Pod that reads the backup destination before bootstrap. */
export type ObservedSearchPod = ObservedSeed & {
  readonly name: string;
  readonly uid: string;
  readonly isNodeLost: boolean;
  readonly finishedAt: Instant | undefined;
};

export type WrittenEntries = { readonly written: number; readonly lastAt: Instant };

export type ObservedResources = {
  readonly requested: ResourceRequirements;
  readonly actual: ResourceRequirements;
  /** When the controller asked for a resize that it has not seen finish. */
  readonly requestedAt?: Instant | undefined;
  /** Whether the kubelet has refused that for good. */
  readonly isInfeasible: boolean;
};

export type ObservedPod = {
  readonly name: string;
  readonly uid: string;
  /** The incarnation's token, from the Pod's label. */
  readonly incarnation: string;
  readonly deleting: boolean;
  readonly phase: 'Pending' | 'Running' | 'Succeeded' | 'Failed' | 'Unknown';
  /** Why the kubelet has rejected or evicted the Pod, as opposed to its containers exiting by themselves. */
  readonly endedBecause?: string | undefined;
  /** Since when this process has seen the kubelet fail to pull or create one of its containers. */
  readonly failingSince?: Instant | undefined;
  readonly node: string | undefined;
  /** The state of that node. Absent if the Pod has no node or its state is not known. */
  readonly host?: ObservedNode | undefined;
  /** The zone of that node. Absent if the node has no zone label or is not known. */
  readonly zone?: string | undefined;
  readonly ip: string | undefined;
  readonly ready: boolean;
  /** When it last became ready. Absent while it is not ready, and in simulations. */
  readonly readySince?: Instant | undefined;
  /** The scheduler's message while the Pod is unschedulable. */
  readonly unschedulable: string | undefined;
  /** When the Pod was bound to a node. */
  readonly scheduledAt?: Instant | undefined;
  readonly createdAt: Instant;
  readonly controllerUID: string | undefined;
  /** Whether it was labelled as a verified voter. */
  readonly voterRole: boolean;
  /** Set if the client Service leaves this voter out for now. */
  readonly diverted?: true | undefined;
  /** When that began, if the reason was that the Pod is about to be stopped. */
  readonly divertedAt?: Instant | undefined;
  /** When the client Service last began to select it. Absent if the Pod has no record of that. */
  readonly openedAt?: Instant | undefined;
  /** When it is due to restart, because permissions were revoked while it ran. */
  readonly restartAt?: Instant | undefined;
  /** Only asked of etcd 3.5 with authentication, during an alarm. */
  readonly checksPermissions?: Fact<boolean> | undefined;
  /** Set until Velero has filled the volume, which it does only through this Pod. */
  readonly awaitsFiles?: true | undefined;
  /** The annotation that holds the configuration for etcd's next start. */
  readonly config: string | undefined;
  /** The CAs that its etcd trusts, which are fixed when the Pod is created. */
  readonly trust?: Trust | undefined;
  /**
   * The certificates for which the controller last triggered a kubelet refresh. See {@link ANNOTATIONS.certificates}.
   */
  readonly certificates?: string | undefined;
  /** SHA-256 of the certificates that its etcd currently presents. Only probed while a CA is being phased out. */
  readonly shows?: Readonly<Partial<Record<'server' | 'peer', Fact<string>>>> | undefined;
  readonly templateHash: string | undefined;
  /** Hash of the template fields that require a new Pod. */
  readonly restartHash: string | undefined;
  /** The same without etcd's CPU and memory. */
  readonly fixedHash?: string | undefined;
  /** etcd's resources. Absent unless the kubelet reports them, which it does only if it can resize Pods. */
  readonly resources?: ObservedResources | undefined;
  /** The labels and annotations last copied from the template. */
  readonly metadata: string | undefined;
  /** Set if it was created with other labels or annotations than these. */
  readonly wasRelabelled?: true | undefined;
  /** Its annotations for node autoscalers and the controller's record of them. Absent in simulations. */
  readonly eviction?: Readonly<Record<string, string | undefined>> | undefined;
  /** ID of the container start whose identity was last verified. */
  readonly verifiedContainer: string | undefined;
  readonly container: ObservedContainer;
  /** The first unready container other than etcd, including init containers. Policies and webhooks add these. */
  readonly unreadyOther?: (ObservedContainer & { readonly name: string }) | undefined;
  /** Only set for a seed Pod, which fills a new member's volume and whose container is not etcd. */
  readonly seed?: ObservedSeed | undefined;
  /** Values from etcd's metrics port. Only scraped while the client port is not responding. */
  readonly metrics?:
    | Fact<{
        readonly revision: bigint;
        readonly isLearner: boolean | undefined;
        readonly hasLeader: boolean | undefined;
        /** Set for a leader that has applied its log, whose revision is therefore the cluster's. */
        readonly isCurrent?: true;
      }>
    | undefined;
  /**
   * The Raft entries that this process committed to unblock the member. Absent if it responded in the last reconcile.
   */
  readonly entries?: WrittenEntries | undefined;
  /** etcd's response at this Pod's address. Also unknown while etcd is not running. */
  readonly etcd: Fact<EtcdAnswer>;
  /** Why new TLS connections to its client port fail. `etcd` may still be known through an existing connection. */
  readonly tlsFailure?: string | undefined;
  /**
   * The hash of its data. Computing it reads the whole database, so it is only requested if corruption is suspected.
   */
  readonly hash?: Fact<EtcdHashKv> | undefined;
};

export type ObservedVolume = {
  readonly name: string;
  readonly uid: string;
  readonly incarnation: string;
  readonly deleting: boolean;
  readonly phase: 'Pending' | 'Bound' | 'Lost';
  readonly createdAt: Instant;
  readonly clusterUID: string | undefined;
  readonly clusterID: string | undefined;
  readonly memberID: string | undefined;
  readonly revisionFloor: bigint | undefined;
  /** From the namespace annotation. If that is missing, it is written once the member is serving. */
  readonly namespace: string | undefined;
  /**
   * Set until a member has served from this very object. It is `recreated` if one has served from an earlier object, so
   * that the data may be from a backup.
   */
  readonly unserved?: 'unrecorded' | 'recreated' | undefined;
  /** Whether its member last served with peer TLS. Undefined if that is unknown. */
  readonly peerTls?: boolean | undefined;
  /** Set from a pause or deletion of the cluster until a member serves from the volume again. */
  readonly stoppedAt?: string | undefined;
  /** The size that the PersistentVolumeClaim requests, as written: `10Gi`. */
  readonly requested?: string | undefined;
  /** The actual size, which matches `requested` only after an expansion has finished. */
  readonly capacity?: string | undefined;
  readonly resizeRequestedAt?: Instant | undefined;
  /** The PersistentVolumeClaim's most relevant resize condition, such as `ControllerResizeError`. */
  readonly resize?: { readonly type: string; readonly message: string | undefined } | undefined;
  /** The class and size that it was created with. Undefined if they are unknown. */
  readonly createdWith?: string | undefined;
  /** What `storage.growUpTo` had raised when the volume was last annotated. */
  readonly growth?: ObservedQuorum['status']['growth'];
  /** Whether it was provisioned early, in which case its node was chosen before the member's Pod existed. */
  readonly madeEarly?: boolean;
  /** As {@link ObservedPod.metadata}. */
  readonly metadata: string | undefined;
  /** Why provisioning fails, from the PersistentVolumeClaim's Events. Only read while it is pending. */
  readonly problem: string | undefined;
  /**
   * Where the volume can be mounted. Only read while its Pod is unschedulable or its node is gone or out of service.
   */
  readonly home?: Fact<ObservedVolumeNode> | undefined;
};

/** A Pod that makes the scheduler choose a node for the early volume of the same incarnation. */
export type ObservedPlaceholder = {
  readonly name: string;
  readonly uid: string;
  readonly incarnation: string;
};

/** A Pod that pulls and starts an etcd image on a member's node. */
export type ObservedImageCheck = {
  /** Name of the EtcdMember. */
  readonly member: string;
  /** Undefined if the API server has recently rejected the Pod. */
  readonly pod:
    | Pick<
        ObservedPod,
        'name' | 'uid' | 'createdAt' | 'restartHash' | 'node' | 'container' | 'failingSince' | 'endedBecause'
      >
    | undefined;
};

/** An empty volume that is provisioned ahead of time for the next member. */
export type ObservedEarlyVolume = ObservedPlaceholder & {
  readonly createdWith: string | undefined;
  /** Whether it is bound or the scheduler has chosen its node. */
  readonly isPlaced: boolean;
};

/** One slot: the EtcdMember with the Pods and volumes of all its incarnations. */
export type ObservedMember = {
  readonly name: string;
  readonly ordinal: number;
  readonly uid: string;
  readonly generation: number;
  readonly createdAt?: Instant | undefined;
  readonly deleting: boolean;
  /** Whether Crossplane still lists the EtcdMember among the EtcdCluster's composed resources. */
  readonly composed: boolean;
  /** UID of the EtcdCluster that controls it. */
  readonly controllerUID: string | undefined;
  readonly hasFinalizer: boolean;
  /** UID of the first EtcdCluster that it belonged to. From its status, or from the annotation set with the finalizer. */
  readonly firstClusterUID: string | undefined;
  /** The snapshot that was stored after writes were blocked for the deletion of the EtcdCluster that controls it. */
  readonly finalSnapshot?: { readonly uri: string; readonly clusterID: string };
  /** The request annotations that are set. */
  readonly requests: readonly MemberRequest[];
  /** Name of its Pod in `spec.resourceRefs`, which the controller writes before creating the Pod. */
  readonly recordedPod: string | undefined;
  readonly spec: EtcdMemberSpec;
  readonly status: EtcdMemberStatus;
  /** SHA-256 of the template in its spec. */
  readonly templateHash: string;
  /** SHA-256 of the template fields that require a new Pod. */
  readonly restartHash: string;
  /** The same without etcd's CPU and memory. */
  readonly fixedHash?: string;
  readonly pods: readonly ObservedPod[];
  readonly volumes: readonly ObservedVolume[];
};

export type ObservedQuorum = {
  readonly uid: string;
  /** Precondition for writes, so that the API server rejects them if the object has changed since it was read. */
  readonly resourceVersion?: string | undefined;
  readonly generation: number;
  readonly deleting: boolean;
  readonly controllerUID: string | undefined;
  /** Whether the EtcdCluster's finalizer is waiting for the archive to be closed. */
  readonly closeRequested?: boolean;
  /** Set if `spec.backup` stands for the stores of this EtcdSnapshotSchedule, because the EtcdCluster has none. */
  readonly backupSchedule?: string | undefined;
  readonly spec: EtcdQuorumSpec;
  readonly status: EtcdQuorumStatus;
};

/** The EtcdCluster, read from the API server and never from a cache. */
export type ObservedEtcdCluster =
  | { readonly exists: false }
  | { readonly exists: true; readonly uid: string; readonly deleting: boolean; readonly clusterID: string | undefined };

export type ObservedBudget = {
  readonly uid: string;
  readonly deleting: boolean;
  readonly controllerUID: string | undefined;
  readonly minAvailable: number | undefined;
  /** Whether its spec differs from the controller's in more than the number, for example after an edit. */
  readonly outdated?: boolean;
  /** The name of another PodDisruptionBudget that selects a member. */
  readonly overlappedBy?: string;
  /** The labels and annotations last copied from the EtcdCluster to the PodDisruptionBudget. */
  readonly metadata: string | undefined;
};

/**
 * Timeouts that are set by the controller's flags. `nodeMs` is how long a node may be unavailable before its members
 * are replaced.
 */
export type Timeouts = {
  readonly nodeMs: number;
  /** For in-memory members. Their data is lost if the machine was off, so a long wait gains nothing. */
  readonly memoryNodeMs: number;
  /** How long the first member of a rollout is watched. Only tests shorten it. */
  readonly soakMs?: number | undefined;
};

export type PasswordWarning = {
  readonly reason: 'PasswordEndsWithNewline' | 'PasswordHasStrayCharacters';
  readonly message: string;
};

/** How the controller authenticates to etcd. It does not contain the passwords themselves. */
export type ObservedAuth = {
  /** Whether the Secret contains the root password, and if not, why. */
  readonly password:
    | {
        readonly known: true;
        /** Why etcd would reject setting it. It may still be valid for authentication. */
        readonly tooLong?: string | undefined;
        readonly warning?: PasswordWarning;
      }
    | {
        readonly known: false;
        readonly reason: 'SecretMissing' | 'SecretUnread' | 'SecretIncomplete' | 'SecretWrongType' | 'SecretTooLarge';
        readonly why: string;
      };
  /**
   * Whether the controller's own Secret holds the password from the user's Secret: alone, among others, or not at all.
   */
  readonly kept: Fact<'alone' | 'among' | 'missing'>;
  /** `kept` is unknown because an unrelated Secret has the name of the controller's own. */
  readonly isCopyTaken?: true | undefined;
  /**
   * The credential that etcd accepted: the password in the user's Secret, a stored earlier one, the controller's
   * certificate, or none.
   */
  readonly accepted: 'password' | 'earlier' | 'certificate' | 'none' | undefined;
  /** Whether authentication is enabled in etcd. */
  readonly enabled: Fact<boolean>;
};

/** A member that etcd lists under one of this cluster's names but that has no EtcdMember. Read without a cache. */
export type ObservedUnknownMember = {
  readonly id: string;
  /** Its remaining Kubernetes objects, such as `Pod demo-7-abcde`. */
  readonly traces: Fact<readonly string[]>;
  /** Whether an etcd responds at its address. */
  readonly answers: boolean;
};

/**
 * A Pod or volume that has this cluster's label but no EtcdMember. Either another operator created it, or the finalizer
 * of its EtcdMember was removed by hand.
 */
export type ObservedForeign = {
  readonly kind: 'Pod' | 'volume';
  readonly name: string;
  /** The EtcdMember in its label, if this operator created it. */
  readonly slot: string | undefined;
  /** The etcd cluster whose data a volume holds, according to its annotation. */
  readonly clusterID?: string | undefined;
  /** Whether the client Service routes to it. */
  readonly serving: boolean;
  /** Whether the controller has removed it from the client Service. */
  readonly leaving?: true | undefined;
};

/** An endpoint at which an old member of a takeover may be running. */
export type ObservedOldMember = {
  /** Name of its Pod, or its address if it is not a Pod. */
  readonly name: string;
  readonly ip: string;
  /** The name that its certificate must be valid for. Undefined without client TLS. */
  readonly tlsName?: string | undefined;
  /** The `app.kubernetes.io/managed-by` label of its Service. */
  readonly managedBy?: string | undefined;
  readonly etcd: Fact<EtcdAnswer>;
  /** Set if it responds with a revision below the one that it had reached. `etcd` is then unknown. */
  readonly hasLostData?: true;
};

/** A Pod of the StatefulSet in `spec.takeover.statefulSet`. */
export type ObservedOldPod = Pick<ObservedPod, 'name' | 'uid' | 'deleting' | 'ready'> & {
  /** One address per IP family. */
  readonly ips: readonly string[];
  readonly ordinal: number;
  readonly subdomain: string | undefined;
  /** The values of this operator's labels. */
  readonly cluster: string | undefined;
  readonly role: string | undefined;
  readonly hasVolume: boolean;
  readonly containers: readonly ObservedContainer[];
};

/** The result of probing an old member's peer URL as a new member would. */
export type ObservedOldPeer = {
  readonly name: string;
  readonly url: string;
  readonly nameIsMissing: Fact<boolean>;
  /** Undefined unless both the old member and the spec use peer TLS. */
  readonly greeting?: Fact<PeerGreeting> | undefined;
};

/** Another etcd operator that has run in this Kubernetes cluster and may still be running. */
export type ObservedOldOperator = {
  readonly namespace: string;
  /** Name of the Lease that it renews while it runs. */
  readonly lease: string;
  readonly renewedAt: Instant;
};

/** Where the snapshot for a restore is stored, or why that is unknown. */
export type RestoreSource =
  | {
      readonly is: 'known';
      readonly location: StoreLocation;
      readonly uri: string;
      /** The checksum that the stored bytes must have, if the EtcdSnapshot records one. */
      readonly sha256?: string | undefined;
      /** The part of its revision that is known to come from earlier restores. Adding it again would double it. */
      readonly earlierBumps?: bigint;
    }
  | {
      readonly is: 'unknown';
      readonly reason: SeedReason;
      readonly why: string;
      /** Whether the snapshot can never be resolved, which makes waiting pointless. */
      readonly never: boolean;
    };

export type ObservedRestore = {
  readonly name: string;
  readonly uid: string;
  readonly createdAt: Instant;
  readonly deleting: boolean;
  readonly phase: EtcdRestoreStatus['phase'];
  /** ID of the etcd cluster whose data the user agreed to replace. */
  readonly clusterID: string;
  readonly source: RestoreSource;
};

/** An EtcdDefrag that has not finished. */
export type ObservedDefrag = {
  readonly name: string;
  readonly uid: string;
  readonly resourceVersion: string;
  readonly generation: number;
  readonly createdAt: Instant;
  readonly rule: EtcdDefragSpec['rule'];
  readonly status: EtcdDefragStatus;
};

/** A member's Pod or volume that has lost labels and was found by name. */
export type ObservedUnlabelled = {
  readonly kind: 'Pod' | 'volume';
  readonly name: string;
  readonly uid: string;
  /** The labels that it lacks. */
  readonly labels: Readonly<Record<string, string>>;
};

/** Why a CA rotation waits for the EtcdUsers: for cert-manager, for their Secrets, or for clients to load them. */
export type ObservedUserSecrets = { readonly waitingFor: 'issuer' | 'secrets' | 'clients'; readonly recheckMs: number };

export type PodRejection = { readonly reason: 'PodRefused' | 'Unschedulable'; readonly message: string };

/** The key with which the members of one revision sign JWTs. */
export type ObservedSigningKey = {
  /** Its name in the controller's copy.  */
  readonly id: string;
  /** False if only the current revision uses it. */
  readonly isInSpec: boolean;
  /** Why the key in the user's Secret is unusable. */
  readonly problem: { readonly reason: SecretReason; readonly message: string } | undefined;
  /** `outdated` means that the user's Secret has another key that is usable. */
  readonly copy: 'missing' | 'outdated' | 'usable';
};

export type ObservedSigningKeys = {
  readonly keys: readonly ObservedSigningKey[];
  /** Whether the controller may write its copy, and whether that has keys of revisions that are gone. */
  readonly copy: 'unavailable' | 'hasObsoleteKeys' | 'tidy';
};

export type Observed = {
  readonly namespace: string;
  readonly cluster: string;
  readonly now: Instant;
  readonly namespaceTerminating: Fact<boolean>;
  readonly etcdCluster: Fact<ObservedEtcdCluster>;
  readonly quorum: ObservedQuorum | undefined;
  /** Sorted by ordinal. */
  readonly members: readonly ObservedMember[];
  /** Objects that were created ahead of their member, excluding those that are being deleted. */
  readonly early?: {
    /** Sorted by name. */
    readonly volumes: readonly ObservedEarlyVolume[];
    readonly placeholders: readonly ObservedPlaceholder[];
    /** Names of the EtcdMembers whose early volume recently failed to be created. */
    readonly failed: readonly string[];
  };
  /** Sorted by member. Absent in simulations, which check no image. */
  readonly imageChecks?: readonly ObservedImageCheck[] | undefined;
  /** When this process last began an image check. */
  readonly imageCheckedAt?: Instant | undefined;
  /** By revision, why the API server has just rejected a dry run of a member's Pod. Only tried before such a Pod is needed. */
  readonly rejected?: { readonly current?: PodRejection; readonly update?: PodRejection };
  /** Absent unless the spec or the current revision uses JWTs. */
  readonly signingKeys?: ObservedSigningKeys | undefined;
  /** Sorted by kind and name. */
  readonly foreign: readonly ObservedForeign[];
  /**
   * Absent if there are none. Read without a cache before a bootstrap, which must not miss a deleted cluster's data.
   */
  readonly retained?: Fact<readonly RetainedVolume[]> | undefined;
  /** Absent if there are none. Only looked up if a recorded Pod or volume is missing. */
  readonly unlabelled?: Fact<readonly ObservedUnlabelled[]> | undefined;
  /** The endpoints of the takeover's Service. Absent if there is no takeover or it has finished. */
  readonly oldMembers?: Fact<readonly ObservedOldMember[]> | undefined;
  /** Absent unless the takeover has a StatefulSet. */
  readonly oldPods?: readonly ObservedOldPod[] | undefined;
  /** That StatefulSet's `spec.replicas`, read only once the controller has scaled it down. */
  readonly oldReplicas?: number | undefined;
  /** Absent unless a takeover is about to begin. */
  readonly oldOperators?: Fact<readonly ObservedOldOperator[]> | undefined;
  readonly oldPeers?: readonly ObservedOldPeer[] | undefined;
  /** The status of the EtcdSnapshot that is taken before a takeover. Absent if there is none. */
  readonly firstSnapshot?: EtcdSnapshotStatus | undefined;
  /** Whether the volume exists on one node only. Only looked up if the cluster has exactly one voter. */
  readonly hasLocalVolume?: Fact<boolean> | undefined;
  /** A sample with every zone and, as far as they exist, more available nodes in each than there are members. */
  readonly places?: readonly Place[] | undefined;
  readonly budget: ObservedBudget | undefined;
  /** A PodDisruptionBudget with this cluster's name belongs to something else, and the controller leaves it alone. */
  readonly budgetTaken?: true | undefined;
  /** The TLS Secrets that the cluster references, in the order in which they are validated. Absent without TLS. */
  readonly certificates?: readonly ObservedCertificate[] | undefined;
  /** By the certificate whose CA is changing. Absent if the rotation does not have to wait for EtcdUsers. */
  readonly userSecrets?: Readonly<Partial<Record<CertificateRole, ObservedUserSecrets>>> | undefined;
  /** The namespace of the original, while the cluster has Secrets that were copied from it. */
  readonly secretsCopiedFrom?: string | undefined;
  /** Set if an EtcdUser has been given a Secret for this cluster. */
  readonly hasUsers?: true | undefined;
  /** Absent if authentication is neither requested in the spec nor enabled in etcd. */
  readonly auth?: ObservedAuth | undefined;
  /** etcd's member list, confirmed by a majority of the voters. Unknown without a quorum. */
  readonly membership: Fact<EtcdMembership>;
  /**
   * The member list of one member that has no leader, which may be out of date. It explains a quorum loss, and must not
   * decide a change.
   */
  readonly unconfirmedMembers?: EtcdMembership['members'] | undefined;
  /** Only looked up if etcd lists such a member and no change to another member is in progress. */
  readonly unknownMembers?: readonly ObservedUnknownMember[] | undefined;
  /** The snapshots of this cluster's complete EtcdSnapshots. Only gathered when there is no quorum. */
  readonly snapshots?: readonly KnownSnapshot[] | undefined;
  /** The prefixes under which this cluster's schedules store snapshots. Only gathered when there is no quorum. */
  readonly backups?: readonly StoreLocation[] | undefined;
  /** The volumes of a previous etcd with this name. Absent if there are none, or if they do not matter. */
  readonly previousVolumes?: Fact<readonly string[]> | undefined;
  /** Only read before the bootstrap or takeover, and while the cluster returns to service. */
  readonly searchPods?: Fact<readonly ObservedSearchPod[]> | undefined;
  /** Absent if the cluster has no continuous backup. */
  readonly archive?: OwnArchive | undefined;
  /** The highest revision that this process has observed on a verified member, and when it last observed one. */
  readonly lastSeen?: { readonly clusterID: string; readonly revision: bigint; readonly at: Instant } | undefined;
  /** Absent while no voter responds, and in simulations. */
  readonly history?: History | undefined;
  /** Absent if slow members are ignored. */
  readonly latencies?: Latencies | undefined;
  /** Only measured before the first member gets a lower CPU limit. */
  readonly cpuUse?: CpuUse | undefined;
  /** The last periodic comparison in which this process found agreement or confirmed a difference. */
  readonly hashVerdict?: HashVerdict | undefined;
  readonly timeouts?: Timeouts | undefined;
  /** The EtcdRestores that reference this cluster. */
  readonly restores?: readonly ObservedRestore[] | undefined;
  /** Absent if this cluster has no unfinished EtcdDefrag. */
  readonly defrags?: readonly ObservedDefrag[] | undefined;
  /** The EtcdSnapshot that is in progress. */
  readonly snapshotting?: string | undefined;
  /** Set while the archiver takes a base snapshot. */
  readonly takingBase?: true | undefined;
  /** The controller's own image, from which seed Pods run the agent. Absent if it is unknown. */
  readonly agentImage?: string | undefined;
};
