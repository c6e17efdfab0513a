// Generated from runtime/crds/etcdmember.yaml by npm run generate. Change that file, not this one.

import type { ObjectMeta } from 'kubernetes-types/meta/v1.js';
import type { PersistentVolumeClaimSpec, PodSpec } from 'kubernetes-types/core/v1.js';

/**
 * Empty for a PersistentVolumeClaim. Memory for a tmpfs, which is lost with its Pod.
 */
export type EtcdMemberStorageMedium = '' | 'Memory';
/**
 * What happens to the volume when the whole cluster is deleted. Retain also keeps the volume of a member that was replaced because its data was damaged. The volumes of other replaced members are always deleted.
 */
export type EtcdMemberStorageRetention = 'Delete' | 'Retain';
/**
 * Whether autoCompactionRetention counts time (periodic) or revisions (revision).
 */
export type EtcdMemberOptionsAutoCompactionMode = 'periodic' | 'revision';
/**
 * The least important lines that etcd writes into its log. info when absent.
 */
export type EtcdMemberOptionsLogLevel = 'debug' | 'info' | 'warn';
/**
 * Phase of the present incarnation.
 */
export type EtcdMemberPhase =
  'Pending' | 'Provisioning' | 'Learner' | 'Voter' | 'Restarting' | 'Paused' | 'Leaving' | 'Removed' | 'Failed';
/**
 * True, False or Unknown.
 */
export type EtcdMemberConditionStatus = 'True' | 'False' | 'Unknown';

/**
 * EtcdMember is a slot for one member of an etcd cluster. It is only for reading: the operator writes it. At any time the slot has one incarnation: an etcd member ID, a Pod and a volume. Delete the EtcdMember to replace its incarnation.
 */
export interface EtcdMember {
  apiVersion: 'etcd-operator.cozystack.io/v1alpha2';
  kind: 'EtcdMember';
  metadata: ObjectMeta;
  /**
   * What the member should be. The composition functions write all of it.
   */
  spec: EtcdMemberSpec;
  /**
   * The state of the member, written by the runtime.
   */
  status?: EtcdMemberStatus;
}
/**
 * Where the member keeps its data.
 */
export interface EtcdMemberStorage {
  /**
   * Empty for a PersistentVolumeClaim. Memory for a tmpfs, which is lost with its Pod.
   */
  medium: EtcdMemberStorageMedium;
  /**
   * What happens to the volume when the whole cluster is deleted. Retain also keeps the volume of a member that was replaced because its data was damaged. The volumes of other replaced members are always deleted.
   */
  retention: EtcdMemberStorageRetention;
  /**
   * How long the volume stays after the whole cluster was deleted, if retention is Delete. It is deleted at once when this is absent.
   */
  retainFor?: string;
}
/**
 * Settings of etcd. For each one that is absent, etcd uses its own default.
 */
export interface EtcdMemberOptions {
  /**
   * Largest size of the database in bytes. At this size etcd refuses writes until space is freed. 0 means etcd's default of 2 GiB. If you set none, a cluster that starts empty gets a quota that fits storage.size, at most 2 GiB, and other clusters get 2 GiB.
   */
  quotaBackendBytes?: number;
  /**
   * Whether autoCompactionRetention counts time (periodic) or revisions (revision).
   */
  autoCompactionMode?: EtcdMemberOptionsAutoCompactionMode;
  /**
   * How much history etcd keeps when it compacts by itself. With mode periodic: a duration such as 30m or 1h30m, or a number of hours. With mode revision: a number of revisions. When 0 or absent, etcd does not compact by itself.
   */
  autoCompactionRetention?: string;
  /**
   * After this many committed transactions a member writes its raft state to disk and drops older log entries.
   */
  snapshotCount?: number;
  /**
   * Largest request that etcd accepts, in bytes. 1.5 MiB when absent. A large request delays all others, and many of them can make the leader lose its role. Clients have their own limits: etcd's Go client sends at most 2 MiB by default.
   */
  maxRequestBytes?: number;
  /**
   * The least important lines that etcd writes into its log. info when absent.
   */
  logLevel?: EtcdMemberOptionsLogLevel;
  /**
   * How long members wait for a silent leader before they elect another one. 1000 when absent. More helps if slow disks or networks change the leader often. But after a loss of the leader, writes wait longer, and the shortest possible lease lasts one and a half times as long.
   */
  electionTimeoutMilliseconds?: number;
  /**
   * Most operations in one transaction. 128 when absent. A large transaction delays all other requests.
   */
  maxTxnOps?: number;
}
/**
 * Certificate that the member shows to clients. When absent, clients connect without encryption.
 */
export interface EtcdMemberTlsClient {
  /**
   * Secret with tls.crt, tls.key and ca.crt.
   */
  secretName: string;
  /**
   * Whether clients must show a certificate.
   */
  mutual: boolean;
  /**
   * Secret whose ca.crt has signed the clients' certificates. Present when mutual is true.
   */
  clientCASecretName?: string;
}
/**
 * Certificate that the members show to each other. When absent, they connect without encryption.
 */
export interface EtcdMemberTlsPeer {
  /**
   * Secret with tls.crt, tls.key and ca.crt.
   */
  secretName: string;
}
/**
 * The Secrets whose certificates the member uses. The template mounts them.
 */
export interface EtcdMemberTls {
  /**
   * Certificate that the member shows to clients. When absent, clients connect without encryption.
   */
  client?: EtcdMemberTlsClient;
  /**
   * Certificate that the members show to each other. When absent, they connect without encryption.
   */
  peer?: EtcdMemberTlsPeer;
}
/**
 * The member's Pod without what differs between incarnations: name, hostname, the data volume of a PersistentVolumeClaim, and the configuration annotation.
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
 * The member's PersistentVolumeClaim without its name. Absent when the data is in memory.
 */
export interface EtcdMemberVolumeClaimTemplate {
  /**
   * Labels and annotations of the claim.
   */
  metadata: ObjectMeta;
  /**
   * The PersistentVolumeClaimSpec.
   */
  spec: PersistentVolumeClaimSpec;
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
 * What the member should be. The composition functions write all of it.
 */
export interface EtcdMemberSpec {
  /**
   * Name of the EtcdCluster, in the same namespace.
   */
  clusterName: string;
  /**
   * The etcd version this member should run, without a leading v.
   */
  version: string;
  /**
   * Where the member keeps its data.
   */
  storage: EtcdMemberStorage;
  /**
   * Settings of etcd. For each one that is absent, etcd uses its own default.
   */
  options?: EtcdMemberOptions;
  /**
   * True if options.quotaBackendBytes was derived from the size of the volume because the EtcdCluster sets none. Such a quota is lifted before the member starts on existing data that may exceed it.
   */
  derivedQuota?: boolean;
  /**
   * The Secrets whose certificates the member uses. The template mounts them.
   */
  tls?: EtcdMemberTls;
  /**
   * The member's Pod without what differs between incarnations: name, hostname, the data volume of a PersistentVolumeClaim, and the configuration annotation.
   */
  template: EtcdMemberTemplate;
  /**
   * The member's PersistentVolumeClaim without its name. Absent when the data is in memory.
   */
  volumeClaimTemplate?: EtcdMemberVolumeClaimTemplate;
  /**
   * The Pod, volume and Jobs of the present incarnation. The runtime writes them down before it makes them. crossplane resource trace reads this list.
   */
  resourceRefs?: EtcdMemberResourceRef[];
}
/**
 * Machine-readable details of the Ready condition, written in the same update. Absent if the status was written by an operator that predates this field.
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
   * The reason in one word. Events, logs and metrics use the same word.
   */
  reason: string;
  /**
   * What was found, and what to do.
   */
  message?: string;
  /**
   * When status last changed.
   */
  lastTransitionTime: string;
  /**
   * The metadata.generation that the condition describes.
   */
  observedGeneration?: number;
}
/**
 * The state of the member, written by the runtime.
 */
export interface EtcdMemberStatus {
  /**
   * Phase of the present incarnation.
   */
  phase?: EtcdMemberPhase;
  /**
   * The token in the names of the Pod, the volume and the etcd member.
   */
  incarnation?: string;
  /**
   * etcd's member ID in lower-case hex.
   */
  memberID?: string;
  /**
   * etcd's cluster ID in lower-case hex. Once it is set, the operator never bootstraps the cluster again.
   */
  clusterID?: string;
  /**
   * UID of the EtcdCluster to which the member first belonged.
   */
  clusterUID?: string;
  /**
   * Name of the Pod.
   */
  podName?: string;
  /**
   * UID of the Pod. Data in memory is lost with this Pod.
   */
  podUID?: string;
  /**
   * Name of the PersistentVolumeClaim. Absent when the data is in memory.
   */
  pvcName?: string;
  /**
   * Whether etcd lists the member as a voter.
   */
  isVoter?: boolean;
  /**
   * Whether the member leads.
   */
  isLeader?: boolean;
  /**
   * The etcd version that runs.
   */
  version?: string;
  /**
   * Machine-readable details of the Ready condition, written in the same update. Absent if the status was written by an operator that predates this field.
   */
  readyDetails?: EtcdMemberReadyDetails;
  /**
   * The metadata.generation that this status describes.
   */
  observedGeneration?: number;
  /**
   * Ready: the member may serve clients. Synced: the runtime could do what the spec asks.
   */
  conditions?: EtcdMemberCondition[];
}
