/**
 * What the runtime has observed of one cluster. Each pass gathers it once and gives it to the plan. A remote fact is known, or
 * unknown with a cause. The plan never reads unknown as zero, false or absent. The lists are sorted, so that equal states give
 * equal values.
 */

import type { EtcdDefragSpec, EtcdDefragStatus } from '../../../api/generated/etcddefrag.gen.ts';
import type { EtcdMemberSpec, EtcdMemberStatus } from '../../../api/generated/etcdmember.gen.ts';
import type { EtcdQuorumSpec, EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import type { EtcdRestoreStatus } from '../../../api/generated/etcdrestore.gen.ts';
import type { EtcdSnapshotStatus } from '../../../api/generated/etcdsnapshot.gen.ts';
import type { Reason } from '../../../api/reasons.ts';
import type { RetainedMember } from '../../../api/retained-notes.ts';
import type { EtcdMemberStatus as EtcdAnswer, EtcdHashKv, EtcdMembership } from '../../ports/etcd.ts';
import type { PeerGreeting } from '../../ports/peers.ts';
import type { KnownSnapshot } from '../store/known-snapshots.ts';
import type { StoreLocation } from '../store/location.ts';
import type { Fact, Instant } from './fact.ts';
import type { ObservedCertificate, Trust } from './trust.ts';

export type ObservedContainer = {
  /** `containerd://…`. Kubernetes gives each start of the container a new ID. Undefined before the first start. */
  readonly id: string | undefined;
  readonly state: 'waiting' | 'running' | 'terminated' | 'unknown';
  readonly ready: boolean;
  readonly restarts: number;
  /** `ImagePullBackOff`, `CrashLoopBackOff`, `CreateContainerConfigError`… while waiting. */
  readonly waitingReason: string | undefined;
  readonly waitingMessage: string | undefined;
  /** When the running container started. */
  readonly startedAt: Instant | undefined;
  /** How the container last ended. It may run again by now. */
  readonly lastExit:
    | { readonly code: number; readonly reason: string; readonly message: string; readonly signal: number | undefined }
    | undefined;
};

/**
 * The state of a node as the API server has it. A dead node, a dead kubelet and a broken network all show as `notReady`. Only
 * `gone` and `outOfService` prove that the machine is off: the Node object was deleted, or has the taint
 * `node.kubernetes.io/out-of-service`.
 */
export type ObservedNode =
  /** A drain first cordons the node and then evicts its Pods. */
  | { readonly is: 'ready'; readonly cordoned?: true }
  | { readonly is: 'notReady'; readonly since: Instant }
  | { readonly is: 'outOfService' }
  | { readonly is: 'gone' };

/** A node that can mount a volume. If its PersistentVolume allows several nodes, this is the one in the best state. */
export type ObservedHome = {
  /** For messages: `node n2`. */
  readonly name: string;
  /** Undefined unless exactly one node can mount the volume. */
  readonly nodeName?: string | undefined;
  readonly node: ObservedNode;
};

export type ObservedSeed = {
  readonly state: 'running' | 'succeeded' | 'failed';
  /** The last output of the container that reports the result. */
  readonly report: string | undefined;
  /** The first container that failed, keeps restarting or cannot start, and its last output. */
  readonly trouble: string | undefined;
  /** What the Pod was made from. Only if it restores a snapshot. */
  readonly madeFrom?: string | undefined;
};

export type WrittenEntries = { readonly written: number; readonly lastAt: Instant };

export type ObservedPod = {
  readonly name: string;
  readonly uid: string;
  /** The incarnation's token, from the Pod's label. */
  readonly incarnation: string;
  readonly deleting: boolean;
  readonly phase: 'Pending' | 'Running' | 'Succeeded' | 'Failed' | 'Unknown';
  readonly node: string | undefined;
  /** The state of that node. Absent if the Pod has no node or its state is not known. */
  readonly host?: ObservedNode | undefined;
  readonly ip: string | undefined;
  readonly ready: boolean;
  /** The scheduler's message while it finds no node for the Pod. */
  readonly unschedulable: string | undefined;
  /** When the scheduler gave it a node. */
  readonly scheduledAt?: Instant | undefined;
  readonly createdAt: Instant;
  readonly controllerUID: string | undefined;
  readonly voterRole: boolean;
  /** The annotation with etcd's configuration. etcd reads it at its next start. */
  readonly config: string | undefined;
  /** The CAs that its etcd trusts. They are fixed when the Pod is made. */
  readonly trust?: Trust | undefined;
  /** The certificates that the runtime last asked the kubelet to fetch, see {@link ANNOTATIONS.certificates}. */
  readonly certificates?: string | undefined;
  /** SHA-256 of the certificates that its etcd shows now. The runtime looks only while it wants to stop trusting a CA. */
  readonly shows?: Readonly<Partial<Record<'server' | 'peer', Fact<string>>>> | undefined;
  readonly templateHash: string | undefined;
  /** Hash of the part of its template that cannot change without a new Pod. Absent on Pods of an older runtime. */
  readonly restartHash: string | undefined;
  /** The labels and annotations that the runtime last copied from the template to the Pod. Absent on Pods of an older runtime. */
  readonly metadata: string | undefined;
  /** ID of the container start whose identity the runtime last proved. */
  readonly verifiedContainer: string | undefined;
  readonly container: ObservedContainer;
  /** The first container other than etcd that is not ready, also an init container. A policy or a webhook has added it. */
  readonly unreadyOther?: (ObservedContainer & { readonly name: string }) | undefined;
  /** Only for a Pod that fills a new member's volume. Its container is not etcd. */
  readonly seed?: ObservedSeed | undefined;
  /** What etcd reports on its metrics port. The runtime asks only while etcd's client port does not answer. */
  readonly metrics?:
    | Fact<{
        readonly revision: bigint;
        readonly isLearner: boolean | undefined;
        readonly hasLeader: boolean | undefined;
      }>
    | undefined;
  /** The entries that this process wrote to etcd's log to make the member answer. Absent if it answered in the last pass. */
  readonly entries?: WrittenEntries | undefined;
  /** What etcd answered at this Pod's address. Unknown also while no etcd runs there. */
  readonly etcd: Fact<EtcdAnswer>;
  /** Why a new TLS connection to its client port fails. `etcd` may still be known, from a connection that was open before. */
  readonly tlsFailure?: string | undefined;
  /** The hash of its data. etcd reads all its data for that, so the runtime asks only if the data may be wrong. */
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
  /** The namespace noted on it. Undefined on a volume of an older runtime, until its member serves. */
  readonly namespace: string | undefined;
  /** The size that the PersistentVolumeClaim requests, as written: `10Gi`. */
  readonly requested?: string | undefined;
  /** The size that it really has. It follows `requested` only when an expansion has finished. */
  readonly capacity?: string | undefined;
  readonly resizeRequestedAt?: Instant | undefined;
  /** The condition of the PersistentVolumeClaim that says most about an expansion, such as `ControllerResizeError`. */
  readonly resize?: { readonly type: string; readonly message: string | undefined } | undefined;
  /** The class and size that it was made with. Absent on volumes of an older runtime. */
  readonly madeWith?: string | undefined;
  /** It was an early volume, so its node was chosen before the member's Pod existed. */
  readonly madeEarly?: boolean;
  /** As {@link ObservedPod.metadata}. */
  readonly metadata: string | undefined;
  /** Why the provisioner cannot make the volume, from the events of the PersistentVolumeClaim. Read only while it is pending. */
  readonly trouble: string | undefined;
  /** Where the volume can be mounted. Looked up only while its Pod finds no node, or its node is gone or out of service. */
  readonly home?: Fact<ObservedHome> | undefined;
};

/** A Pod for which the scheduler chooses the node of an early volume. Both have the same incarnation. */
export type ObservedPlaceholder = {
  readonly name: string;
  readonly uid: string;
  readonly incarnation: string;
};

/** An empty volume for the member that is added next. */
export type ObservedEarlyVolume = ObservedPlaceholder & {
  readonly madeWith: string | undefined;
  /** It is bound, or the scheduler has chosen its node. */
  readonly isPlaced: boolean;
};

/** A volume that stayed after an EtcdCluster of this name was deleted. */
export type ObservedRetained = {
  readonly name: string;
  readonly uid: string;
  /** Name of the EtcdMember that it belonged to. */
  readonly member: string;
  readonly deleting: boolean;
  /** When it is deleted. Undefined if only a person deletes it. */
  readonly until: Instant | undefined;
  /** The lowest revision at which its member may start. A cluster that took the place of another one has higher revisions. */
  readonly revision?: bigint | undefined;
  /** Absent if no member can continue on it, such as on a volume that was kept for inspection. */
  readonly of?: RetainedMember | undefined;
};

/** One slot: the EtcdMember object with the Pods and volumes that carry its name, of any incarnation. */
export type ObservedMember = {
  readonly name: string;
  readonly ordinal: number;
  readonly uid: string;
  readonly generation: number;
  readonly createdAt?: Instant | undefined;
  readonly deleting: boolean;
  /** Whether Crossplane still lists the EtcdMember among the claim's resources. */
  readonly composed: boolean;
  /** UID of the EtcdCluster that controls it. */
  readonly controllerUID: string | undefined;
  readonly finalized: boolean;
  /** UID of the first EtcdCluster that it belonged to. From its status, or from the annotation set with the finalizer. */
  readonly firstClusterUID: string | undefined;
  /** A person has set the `retry` annotation: the runtime starts the member again although it refused its data. */
  readonly retry: boolean;
  /** A person has set the `lead` annotation. */
  readonly askedToLead?: boolean;
  /** Name of its Pod from `spec.resourceRefs`. The runtime writes that name before it makes the Pod. */
  readonly claimedPod: string | undefined;
  readonly spec: EtcdMemberSpec;
  readonly status: EtcdMemberStatus;
  /** SHA-256 of the template in its spec. */
  readonly templateHash: string;
  /** SHA-256 of the part of that template that cannot change without a new Pod. */
  readonly restartHash: string;
  readonly pods: readonly ObservedPod[];
  readonly volumes: readonly ObservedVolume[];
};

export type ObservedQuorum = {
  readonly uid: string;
  /** A write names this version. The API server refuses it if the object has changed since the runtime read it. */
  readonly resourceVersion?: string | undefined;
  readonly generation: number;
  readonly deleting: boolean;
  readonly controllerUID: string | undefined;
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
  readonly alwaysEvictUnhealthy: boolean;
  /** The labels and annotations that the runtime last copied from the claim to the disruption budget. */
  readonly metadata: string | undefined;
};

/** How long a node may be unavailable before the runtime replaces its members. Set by flags of the runtime. */
export type Patience = {
  readonly nodeMs: number;
  /** For members in memory. A machine that was off has lost their data, so a long wait would gain nothing. */
  readonly memoryNodeMs: number;
  /** How long clients may take to read a new list of CAs from the cluster's ConfigMap. */
  readonly clientsMs?: number | undefined;
};

/** How the runtime logs in to etcd. The passwords themselves are not part of it. */
export type ObservedAuth = {
  /** Whether the Secret has root's password, and if not, why. */
  readonly password:
    | {
        readonly known: true;
        /** Why etcd would refuse to set it. It may still log in. */
        readonly tooLong?: string | undefined;
      }
    | {
        readonly known: false;
        readonly reason: 'SecretMissing' | 'SecretUnread' | 'SecretIncomplete' | 'SecretWrongType' | 'SecretTooLarge';
        readonly why: string;
      };
  /** Whether the runtime's own Secret has the password of the claim's Secret: as its only one, among others, or not at all. */
  readonly kept: Fact<'alone' | 'among' | 'missing'>;
  /**
   * What etcd accepted: the password in the claim's Secret, an earlier one that the runtime keeps, its certificate, or nothing.
   */
  readonly accepted: 'password' | 'earlier' | 'certificate' | 'none' | undefined;
  /** Whether etcd requires passwords. */
  readonly enabled: Fact<boolean>;
};

/** A member that etcd lists under a name of this cluster, and that has no EtcdMember. Looked up without any cache. */
export type ObservedUnknownMember = {
  readonly id: string;
  /** Its objects that Kubernetes still has: `Pod demo-7-abcde`. */
  readonly traces: Fact<readonly string[]>;
  /** Whether an etcd answers at its address. */
  readonly answers: boolean;
};

/**
 * A Pod or volume that has this cluster's label and no EtcdMember. Another operator made it, or a person removed the finalizer of
 * its EtcdMember by hand.
 */
export type ObservedForeign = {
  readonly kind: 'Pod' | 'volume';
  readonly name: string;
  /** The EtcdMember that its label names, if this operator made it. */
  readonly slot: string | undefined;
  /** Whether the client Service sends clients to it. */
  readonly serving: boolean;
  /** The runtime has taken it out of the client Service. */
  readonly leaving?: true | undefined;
};

/** A place where a member of the cluster to take over may run. */
export type ObservedOldMember = {
  /** Name of its Pod, or its address if it is no Pod. */
  readonly name: string;
  readonly ip: string;
  /** The name that its certificate must have. Undefined if the claim asks for no TLS with clients. */
  readonly tlsName?: string | undefined;
  /** The program that manages its Service, by the label `app.kubernetes.io/managed-by`. */
  readonly managedBy?: string | undefined;
  readonly etcd: Fact<EtcdAnswer>;
};

/** What a new member would meet at the URL by which an old member is known to its peers. */
export type ObservedOldPeer = {
  readonly name: string;
  readonly url: string;
  readonly nameIsMissing: Fact<boolean>;
  /** Undefined unless both the old member and the claim have TLS between members. */
  readonly greeting?: Fact<PeerGreeting> | undefined;
};

/** Another etcd operator that has run in this Kubernetes cluster, and may still run. */
export type ObservedOldOperator = {
  readonly namespace: string;
  /** Name of the Lease that it renews while it runs. */
  readonly lease: string;
  readonly renewedAt: Instant;
};

/** Where the snapshot for a restore is stored, or why the runtime does not know. */
export type RestoreSource =
  | {
      readonly is: 'known';
      readonly location: StoreLocation;
      readonly uri: string;
      /** The checksum that the stored bytes must have, if the EtcdSnapshot records one. */
      readonly sha256?: string | undefined;
    }
  | {
      readonly is: 'unknown';
      readonly reason: Reason;
      readonly why: string;
      /** The snapshot can never become known, so waiting for it is useless. */
      readonly never: boolean;
    };

export type ObservedRestore = {
  readonly name: string;
  readonly uid: string;
  readonly createdAt: Instant;
  readonly deleting: boolean;
  readonly phase: EtcdRestoreStatus['phase'];
  /** ID of the etcd cluster whose data the person agreed to replace. */
  readonly clusterID: string;
  readonly source: RestoreSource;
};

/** An EtcdDefrag that has not ended. */
export type ObservedDefrag = {
  readonly name: string;
  readonly uid: string;
  readonly resourceVersion: string;
  readonly generation: number;
  readonly createdAt: Instant;
  readonly rule: EtcdDefragSpec['rule'];
  readonly status: EtcdDefragStatus;
};

/** A Pod or volume of a member that has lost labels. The runtime found it by its name. */
export type ObservedUnlabelled = {
  readonly kind: 'Pod' | 'volume';
  readonly name: string;
  readonly uid: string;
  /** The labels that it lacks. */
  readonly labels: Readonly<Record<string, string>>;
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
  /** What was made before its member, without objects that are being deleted. */
  readonly early?: {
    /** Sorted by name. */
    readonly volumes: readonly ObservedEarlyVolume[];
    readonly placeholders: readonly ObservedPlaceholder[];
    /** Names of EtcdMembers whose early volume could not be made a moment ago. */
    readonly failed: readonly string[];
  };
  /** Sorted by kind and name. */
  readonly foreign: readonly ObservedForeign[];
  /** Absent if there are none. Read without any cache if a cluster is about to form: it must not miss the data of a deleted one. */
  readonly retained?: Fact<readonly ObservedRetained[]> | undefined;
  /** Absent if there are none. The runtime looks only if a recorded Pod or volume is missing. */
  readonly unlabelled?: Fact<readonly ObservedUnlabelled[]> | undefined;
  /** What the Service of the takeover leads to. Absent if the claim takes no cluster over, or has done so. */
  readonly oldMembers?: Fact<readonly ObservedOldMember[]> | undefined;
  /** Absent unless a takeover is about to begin. */
  readonly oldOperators?: Fact<readonly ObservedOldOperator[]> | undefined;
  readonly oldPeers?: readonly ObservedOldPeer[] | undefined;
  /** The status of the EtcdSnapshot that is taken before a takeover. Absent if there is none. */
  readonly firstSnapshot?: EtcdSnapshotStatus | undefined;
  readonly budget: ObservedBudget | undefined;
  /** A PodDisruptionBudget with this cluster's name belongs to something else. The runtime does not touch it. */
  readonly budgetTaken?: true | undefined;
  /** The TLS Secrets that the cluster names, in the order in which the runtime checks them. Absent without TLS. */
  readonly certificates?: readonly ObservedCertificate[] | undefined;
  /** Absent if neither the claim nor etcd asks for passwords. */
  readonly auth?: ObservedAuth | undefined;
  /** etcd's member list, confirmed by a majority of the voters. Unknown without a quorum. */
  readonly membership: Fact<EtcdMembership>;
  /** The runtime looks only if etcd lists such a member and no change of another member is in flight. */
  readonly unknownMembers?: readonly ObservedUnknownMember[] | undefined;
  /** Stored snapshots, from complete EtcdSnapshots that name this cluster. Gathered only without a quorum. */
  readonly snapshots?: readonly KnownSnapshot[] | undefined;
  /** The prefixes under which schedules of this cluster store snapshots. Gathered only without a quorum. */
  readonly backups?: readonly StoreLocation[] | undefined;
  /** The highest revision that this process has seen at a proven member, and when it last saw one. */
  readonly lastSeen?: { readonly clusterID: string; readonly revision: bigint; readonly at: Instant } | undefined;
  readonly patience?: Patience | undefined;
  /** The EtcdRestores that name this cluster. */
  readonly restores?: readonly ObservedRestore[] | undefined;
  /** Absent if no EtcdDefrag of this cluster is left to carry out. */
  readonly defrags?: readonly ObservedDefrag[] | undefined;
  /** The EtcdSnapshot that is being taken. The runtime looks only if there is an EtcdDefrag. */
  readonly snapshotting?: string | undefined;
  /** The image of this runtime. Pods that fill volumes run the agent in it. Absent if the runtime does not know its image. */
  readonly agentImage?: string | undefined;
};
