// Generated from runtime/crds/etcdmember.yaml by npm run generate. Change that file, not this one.

import type { ObjectMeta } from 'kubernetes-types/meta/v1.js';
import type { PersistentVolumeClaimSpec, PodSpec, ResourceRequirements } from 'kubernetes-types/core/v1.js';

/**
 * Empty for a PersistentVolumeClaim. Memory for a tmpfs, which is lost with its Pod.
 */
export type EtcdMemberStorageMedium = '' | 'Memory';
/**
 * What happens to the volume when the cluster is deleted. Retain also keeps the volume of a member that was replaced because etcd could not start on it.
 */
export type EtcdMemberStorageRetention = 'Delete' | 'Retain';
/**
 * Whether autoCompactionRetention is a duration (periodic) or a number of revisions (revision).
 */
export type EtcdMemberOptionsAutoCompactionMode = 'periodic' | 'revision';
/**
 * Minimum level of the messages that etcd logs. Defaults to info.
 */
export type EtcdMemberOptionsLogLevel = 'debug' | 'info' | 'warn';
/**
 * Lowest TLS version that members accept from clients and peers, where spec.tls enables TLS. Defaults to TLS1.2. Requires etcd 3.5.8 or later.
 */
export type EtcdMemberOptionsTlsMinVersion = 'TLS1.2' | 'TLS1.3';
/**
 * IANA name of a cipher suite.
 */
export type EtcdMemberOptionsCipherSuite =
  | 'TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256'
  | 'TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384'
  | 'TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256'
  | 'TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305'
  | 'TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256'
  | 'TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384'
  | 'TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256'
  | 'TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305';
/**
 * How the database tracks its free pages. Defaults to map. array reuses the first free pages of the file, but is slower in a large, fragmented database.
 */
export type EtcdMemberOptionsBackendFreelistType = 'map' | 'array';
/**
 * Detail of the metrics of members. Defaults to basic. extensive adds the histogram grpc_server_handling_seconds for each gRPC method.
 */
export type EtcdMemberOptionsMetrics = 'basic' | 'extensive';
/**
 * Phase of the current incarnation.
 */
export type EtcdMemberPhase =
  'Pending' | 'Provisioning' | 'Learner' | 'Voter' | 'Restarting' | 'Paused' | 'Leaving' | 'Removed' | 'Failed';
/**
 * What is slow: an fsync of the write-ahead log, a commit of the database, or a round trip from the other members. Hung means that no fsync completes.
 */
export type EtcdMemberSlownessCause = 'Fsync' | 'Commit' | 'Network' | 'Hung';
/**
 * True, False or Unknown.
 */
export type EtcdMemberConditionStatus = 'True' | 'False' | 'Unknown';

/**
 * EtcdMember is a slot for one member of an etcd cluster. It is managed by the operator; do not edit it. The slot holds one incarnation at a time: an etcd member ID, a Pod and a volume. Delete the EtcdMember to replace its incarnation.
 */
export interface EtcdMember {
  apiVersion: 'etcd-operator.cozystack.io/v1alpha2';
  kind: 'EtcdMember';
  metadata: ObjectMeta;
  /**
   * Desired state of the member, written by the composition functions.
   */
  spec: EtcdMemberSpec;
  /**
   * Observed state of the member, written by the controller.
   */
  status?: EtcdMemberStatus;
}
/**
 * Data storage of the member.
 */
export interface EtcdMemberStorage {
  /**
   * Empty for a PersistentVolumeClaim. Memory for a tmpfs, which is lost with its Pod.
   */
  medium: EtcdMemberStorageMedium;
  /**
   * What happens to the volume when the cluster is deleted. Retain also keeps the volume of a member that was replaced because etcd could not start on it.
   */
  retention: EtcdMemberStorageRetention;
  /**
   * How long to keep the volume after the cluster is deleted, if retention is Delete and a final snapshot has its data. If unset or zero, it is deleted immediately, with or without a snapshot.
   */
  retainFor?: string;
  /**
   * Whether the volume is deleted after retainFor even if no snapshot has its data. True if the EtcdCluster sets retention to Delete.
   */
  alwaysExpires?: boolean;
}
/**
 * etcd configuration. Unset options use etcd's defaults.
 */
export interface EtcdMemberOptions {
  /**
   * Maximum database size in bytes, at which etcd rejects writes until space is freed. 0 means etcd's default of 2 GiB. If unset, a cluster that starts empty gets a quota that fits storage.size, up to 2 GiB, and other clusters get 2 GiB.
   */
  quotaBackendBytes?: number;
  /**
   * Whether autoCompactionRetention is a duration (periodic) or a number of revisions (revision).
   */
  autoCompactionMode?: EtcdMemberOptionsAutoCompactionMode;
  /**
   * History to keep during automatic compaction: in periodic mode a duration such as 30m or 1h30m, or a number of hours; in revision mode a number of revisions. The operator also discards the oldest revisions when they fill the database, unless this is 0.
   */
  autoCompactionRetention?: string;
  /**
   * Number of committed transactions after which a member saves a Raft snapshot and truncates its log.
   */
  snapshotCount?: number;
  /**
   * Maximum request size in bytes. Defaults to 1.5 MiB. A large request delays all others, and many of them can cause a leader election. Clients have their own limits: etcd's Go client sends at most 2 MiB by default.
   */
  maxRequestBytes?: number;
  /**
   * Minimum level of the messages that etcd logs. Defaults to info.
   */
  logLevel?: EtcdMemberOptionsLogLevel;
  /**
   * How long members wait for an unresponsive leader before starting an election. Defaults to 1000. Increase it if slow disks or networks cause frequent leader changes. Writes then stall longer after a leader failure, and the minimum lease TTL is 1.5 times this value.
   */
  electionTimeoutMilliseconds?: number;
  /**
   * Maximum number of operations per transaction. Defaults to 128. A large transaction delays all other requests.
   */
  maxTxnOps?: number;
  /**
   * How often etcd reports the current revision to idle watches that request progress notifications, as those of kube-apiserver do. Defaults to 10m; kubeadm uses 5s. etcd raises values below 100ms to that minimum.
   */
  watchProgressNotifyInterval?: string;
  /**
   * Lowest TLS version that members accept from clients and peers, where spec.tls enables TLS. Defaults to TLS1.2. Requires etcd 3.5.8 or later.
   */
  tlsMinVersion?: EtcdMemberOptionsTlsMinVersion;
  /**
   * Cipher suites that members accept from clients and peers that use TLS 1.2. Defaults to Go's. Include a suite for the key type of each certificate, ECDSA or RSA. TLS 1.3 stays enabled, and its suites cannot be configured. Requires etcd 3.5.8 or later.
   *
   * Items: IANA name of a cipher suite.
   */
  cipherSuites?: EtcdMemberOptionsCipherSuite[];
  /**
   * How long a member accepts the token from a password login after its last use on that member. Defaults to 300. Increase it for clients that do not log in again. Members keep all unexpired tokens in memory and lose them when they restart.
   */
  authTokenTTLSeconds?: number;
  /**
   * How long a client connection may be idle before the member pings it. Defaults to 2h. Only for clusters without spec.tls.client, because etcd does not ping TLS connections.
   */
  grpcKeepaliveInterval?: string;
  /**
   * How long a member waits for the response to a ping before it closes the connection. Defaults to 20s. Only for clusters without spec.tls.client.
   */
  grpcKeepaliveTimeout?: string;
  /**
   * Shortest interval at which clients may ping before they are disconnected with too_many_pings. Defaults to 5s. At most 9s, because the operator pings every 10s. etcd does not limit pings on TLS connections.
   */
  grpcKeepaliveMinTime?: string;
  /**
   * How the database tracks its free pages. Defaults to map. array reuses the first free pages of the file, but is slower in a large, fragmented database.
   */
  backendFreelistType?: EtcdMemberOptionsBackendFreelistType;
  /**
   * Detail of the metrics of members. Defaults to basic. extensive adds the histogram grpc_server_handling_seconds for each gRPC method.
   */
  metrics?: EtcdMemberOptionsMetrics;
  /**
   * How often the leader contacts the other members. Defaults to 100. A value above a fifth of electionTimeoutMilliseconds, which etcd would reject, is lowered to that.
   */
  heartbeatIntervalMilliseconds?: number;
  /**
   * The flags from the EtcdCluster's spec.extraArgs that have no field here, without experimental-.
   */
  extraArgs?: {
    /**
     * Flag value.
     */
    [k: string]: string;
  };
}
/**
 * Server certificate. If unset, clients connect in plaintext.
 */
export interface EtcdMemberTlsClient {
  /**
   * Secret with tls.crt, tls.key and ca.crt.
   */
  secretName: string;
  /**
   * Whether clients must present a certificate.
   */
  mutual: boolean;
  /**
   * Secret whose ca.crt verifies client certificates. Set when mutual is true.
   */
  clientCASecretName?: string;
}
/**
 * Peer certificate. If unset, members communicate in plaintext.
 */
export interface EtcdMemberTlsPeer {
  /**
   * Secret with tls.crt, tls.key and ca.crt.
   */
  secretName: string;
}
/**
 * Secrets with the member's certificates, which the template mounts.
 */
export interface EtcdMemberTls {
  /**
   * Server certificate. If unset, clients connect in plaintext.
   */
  client?: EtcdMemberTlsClient;
  /**
   * Peer certificate. If unset, members communicate in plaintext.
   */
  peer?: EtcdMemberTlsPeer;
}
/**
 * How the member signs tokens with the key that the template mounts. If unset, it issues simple tokens.
 */
export interface EtcdMemberJwt {
  /**
   * Signature algorithm.
   */
  signMethod: string;
  /**
   * How long a token is valid.
   */
  ttl?: string;
}
/**
 * Template for the member's Pod. It omits what differs between incarnations: the name, hostname, PersistentVolumeClaim volume and configuration annotation.
 */
export interface EtcdMemberTemplate {
  /**
   * Labels and annotations of the Pod.
   */
  metadata: ObjectMeta;
  /**
   * The PodSpec.
   */
  spec: PodSpec;
}
/**
 * Template for the member's PersistentVolumeClaim. Unset for in-memory storage.
 */
export interface EtcdMemberVolumeClaimTemplate {
  /**
   * Labels and annotations of the PersistentVolumeClaim.
   */
  metadata: ObjectMeta;
  /**
   * The PersistentVolumeClaimSpec.
   */
  spec: PersistentVolumeClaimSpec;
}
/**
 * The temporary volume of a restore test.
 */
export interface EtcdMemberHelperPodsProofVolume {
  /**
   * Whether to use the node's ephemeral storage.
   */
  emptyDir?: boolean;
  /**
   * StorageClass of the volume.
   */
  storageClassName?: string;
  /**
   * Minimum size of the volume.
   */
  minSize?: number | string;
}
/**
 * The EtcdCluster's spec.helperPods with policy defaults applied.
 */
export interface EtcdMemberHelperPods {
  /**
   * Compute resources of the containers.
   */
  resources?: ResourceRequirements;
  /**
   * The temporary volume of a restore test.
   */
  proofVolume?: EtcdMemberHelperPodsProofVolume;
}
/**
 * Settings of helper Pods after the HelperPod patches of policies. If unset, they are taken from template.
 */
export interface EtcdMemberHelperTemplate {
  /**
   * Labels and annotations in addition to those of template.
   */
  metadata: ObjectMeta;
  /**
   * The PodSpec fields that all helper Pods share.
   */
  spec: Partial<PodSpec>;
}
export interface EtcdMemberResourceRef {
  /**
   * API version of the object.
   */
  apiVersion: string;
  /**
   * Kind of the object.
   */
  kind: string;
  /**
   * Name of the object, in the same namespace.
   */
  name: string;
}
/**
 * Desired state of the member, written by the composition functions.
 */
export interface EtcdMemberSpec {
  /**
   * Name of the EtcdCluster, in the same namespace.
   */
  clusterName: string;
  /**
   * Desired etcd version, without a leading v.
   */
  version: string;
  /**
   * Data storage of the member.
   */
  storage: EtcdMemberStorage;
  /**
   * etcd configuration. Unset options use etcd's defaults.
   */
  options?: EtcdMemberOptions;
  /**
   * True if options.quotaBackendBytes was derived from the size of the volume because the EtcdCluster sets none. Such a quota is lifted before the member starts on existing data that may exceed it.
   */
  derivedQuota?: boolean;
  /**
   * Secrets with the member's certificates, which the template mounts.
   */
  tls?: EtcdMemberTls;
  /**
   * How the member signs tokens with the key that the template mounts. If unset, it issues simple tokens.
   */
  jwt?: EtcdMemberJwt;
  /**
   * Template for the member's Pod. It omits what differs between incarnations: the name, hostname, PersistentVolumeClaim volume and configuration annotation.
   */
  template: EtcdMemberTemplate;
  /**
   * Template for the member's PersistentVolumeClaim. Unset for in-memory storage.
   */
  volumeClaimTemplate?: EtcdMemberVolumeClaimTemplate;
  /**
   * The EtcdCluster's spec.helperPods with policy defaults applied.
   */
  helperPods?: EtcdMemberHelperPods;
  /**
   * Settings of helper Pods after the HelperPod patches of policies. If unset, they are taken from template.
   */
  helperTemplate?: EtcdMemberHelperTemplate;
  /**
   * Pod, volume and Jobs of the current incarnation, for crossplane resource trace. The controller records them before creating them.
   */
  resourceRefs?: EtcdMemberResourceRef[];
}
/**
 * Set if two consecutive comparisons found that this member's data differs from that of others. It is removed when the member is replaced or a later comparison finds no difference.
 */
export interface EtcdMemberDataDifference {
  /**
   * The revision at which the difference was confirmed.
   */
  revision: string;
  /**
   * True if the hashes do not show whose data is correct, so the operator replaces no member.
   */
  noMajority: boolean;
}
/**
 * Set while the member is slow, with the figures from when that was found.
 */
export interface EtcdMemberSlowness {
  /**
   * What is slow: an fsync of the write-ahead log, a commit of the database, or a round trip from the other members. Hung means that no fsync completes.
   */
  cause: EtcdMemberSlownessCause;
  /**
   * Its mean latency.
   */
  milliseconds: number;
  /**
   * The mean latency that a majority of the members achieves.
   */
  quorumMilliseconds: number;
}
/**
 * Machine-readable details of the Ready condition, written in the same update.
 */
export interface EtcdMemberReadyDetails {
  /**
   * The unavailable node that hosts the Pod or its volume.
   */
  node?: string;
  /**
   * Set with reason NodeLost. True if etcd on that node still responds, which means that the machine is running and its Node must not be deleted.
   */
  etcdReachable?: boolean;
  /**
   * Set with reason SpaceLow. True if the volume would be full before the database reaches its quota.
   */
  volumeIsLimit?: boolean;
  /**
   * Set with reason SpaceLow. True if more than half of the database file is free space.
   */
  mostlyFree?: boolean;
  /**
   * The message as it applies while no member can be replaced, for example without a quorum. Absent if it is the same.
   */
  messageWithoutReplacement?: string;
}
export interface EtcdMemberCondition {
  /**
   * Ready or Synced.
   */
  type: string;
  /**
   * True, False or Unknown.
   */
  status: EtcdMemberConditionStatus;
  /**
   * Machine-readable reason, also used in Events, logs and metrics.
   */
  reason: string;
  /**
   * Human-readable details and next steps.
   */
  message?: string;
  /**
   * When the status last changed.
   */
  lastTransitionTime: string;
  /**
   * The metadata.generation that the condition reflects.
   */
  observedGeneration?: number;
}
/**
 * Observed state of the member, written by the controller.
 */
export interface EtcdMemberStatus {
  /**
   * Phase of the current incarnation.
   */
  phase?: EtcdMemberPhase;
  /**
   * Random suffix in the names of the Pod, the volume and the etcd member.
   */
  incarnation?: string;
  /**
   * etcd member ID in lowercase hex.
   */
  memberID?: string;
  /**
   * etcd cluster ID in lowercase hex. Once it is set, the operator never bootstraps the cluster again.
   */
  clusterID?: string;
  /**
   * UID of the EtcdCluster that the member originally belonged to.
   */
  clusterUID?: string;
  /**
   * Name of the Pod.
   */
  podName?: string;
  /**
   * UID of the Pod. In-memory data is lost with this Pod.
   */
  podUID?: string;
  /**
   * Name of the PersistentVolumeClaim. Unset for in-memory storage.
   */
  pvcName?: string;
  /**
   * Whether etcd lists the member as a voter.
   */
  isVoter?: boolean;
  /**
   * Whether the member is the leader.
   */
  isLeader?: boolean;
  /**
   * Running etcd version.
   */
  version?: string;
  /**
   * URI of spec.bootstrap.restore of the EtcdCluster, which is recorded on a retained volume.
   */
  bootstrapSource?: string;
  /**
   * Set if two consecutive comparisons found that this member's data differs from that of others. It is removed when the member is replaced or a later comparison finds no difference.
   */
  dataDifference?: EtcdMemberDataDifference;
  /**
   * Set while the member is slow, with the figures from when that was found.
   */
  slowness?: EtcdMemberSlowness;
  /**
   * Machine-readable details of the Ready condition, written in the same update.
   */
  readyDetails?: EtcdMemberReadyDetails;
  /**
   * The metadata.generation that this status reflects.
   */
  observedGeneration?: number;
  /**
   * Ready: the member can serve clients. Synced: the controller was able to apply the spec.
   */
  conditions?: EtcdMemberCondition[];
}
