// Generated from runtime/crds/etcdquorum.yaml by npm run generate. Change that file, not this one.

import type { ObjectMeta } from 'kubernetes-types/meta/v1.js';

/**
 * Empty for volumes, Memory for tmpfs.
 */
export type EtcdQuorumMedium = '' | 'Memory';
/**
 * When requests contain an additional checksum. WhenRequired when absent, since many servers refuse the checksums of WhenSupported.
 */
export type EtcdQuorumRestoreSourceS3Checksums = 'WhenRequired' | 'WhenSupported';
/**
 * When requests contain an additional checksum. WhenRequired when absent, since many servers refuse the checksums of WhenSupported.
 */
export type EtcdQuorumRecoverySourceS3Checksums = 'WhenRequired' | 'WhenSupported';
/**
 * Secret if the user makes the Secrets, CertManager if cert-manager does.
 */
export type EtcdQuorumTlsClientSource = 'Secret' | 'CertManager';
/**
 * Secret if the user makes the Secret, CertManager if cert-manager does.
 */
export type EtcdQuorumTlsPeerSource = 'Secret' | 'CertManager';
/**
 * The state of the cluster in one word. Updating, Growing, Shrinking, Moving, Restoring and Resuming are changes that somebody planned. Degraded is a loss that nobody planned.
 */
export type EtcdQuorumPhase =
  | 'Pending'
  | 'Bootstrapping'
  | 'Running'
  | 'Updating'
  | 'Growing'
  | 'Shrinking'
  | 'Moving'
  | 'Restoring'
  | 'Degraded'
  | 'QuorumLost'
  | 'Paused'
  | 'Resuming'
  | 'Failed';
/**
 * Complete: the cluster serves the restored data. Failed: the cluster has its own data.
 */
export type EtcdQuorumPastRestoreOutcome = 'Complete' | 'Failed';
/**
 * Where the revision was read: at the client port; at the metrics port if the member has restarted since; or, as a lower bound, from the annotation of a volume that was copied from another namespace.
 */
export type EtcdQuorumSurvivorSource = 'status' | 'metrics' | 'volume';
/**
 * Whether it is a member or a stored snapshot.
 */
export type EtcdQuorumFurthestKind = 'Survivor' | 'Snapshot';
/**
 * TrustingBoth: members restart to trust the former authority and the new one. Announcing: clients are given time to learn of both. Delivering: members are given the new certificate. DroppingOld: members restart to trust the new authority alone.
 */
export type EtcdQuorumCaChangePhase = 'TrustingBoth' | 'Announcing' | 'Delivering' | 'DroppingOld';
export type EtcdQuorumCaChangeCertificate = 'server' | 'client' | 'peer' | 'consumer';
/**
 * True, False or Unknown.
 */
export type EtcdQuorumConditionStatus = 'True' | 'False' | 'Unknown';

/**
 * EtcdQuorum is the operator's record of one etcd cluster: its identity, the change that is under way, the last decision and its reason. It is only for reading: the operator writes it.
 */
export interface EtcdQuorum {
  apiVersion: 'etcd-operator.cozystack.io/v1alpha2';
  kind: 'EtcdQuorum';
  metadata: ObjectMeta;
  /**
   * What the cluster as a whole should be.
   */
  spec: EtcdQuorumSpec;
  /**
   * The state of the cluster. The composition functions copy parts of it into the status of the EtcdCluster.
   */
  status?: EtcdQuorumStatus;
}
/**
 * Secret in the same namespace with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, for temporary credentials, AWS_SESSION_TOKEN. When absent, the Pod logs in by the workload identity of serviceAccountName.
 */
export interface EtcdQuorumRestoreSourceS3CredentialsSecretRef {
  /**
   * Its name.
   */
  name: string;
}
/**
 * Secret with ca.crt: CA certificates to trust for this server, in addition to the well-known ones.
 */
export interface EtcdQuorumRestoreSourceS3CaBundleSecretRef {
  /**
   * Its name.
   */
  name: string;
}
/**
 * A bucket of an S3-compatible server.
 */
export interface EtcdQuorumRestoreSourceS3 {
  /**
   * URL of the server, such as https://s3.example.org.
   */
  endpoint: string;
  /**
   * Name of the bucket. It must exist.
   */
  bucket: string;
  /**
   * The exact key of the object. status.artifact.uri of its EtcdSnapshot shows it.
   */
  key: string;
  /**
   * Region for which requests are signed. us-east-1 when absent.
   */
  region?: string;
  /**
   * Whether requests name the bucket in the path of the URL, not in its host name. True when absent.
   */
  forcePathStyle?: boolean;
  /**
   * Secret in the same namespace with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, for temporary credentials, AWS_SESSION_TOKEN. When absent, the Pod logs in by the workload identity of serviceAccountName.
   */
  credentialsSecretRef?: EtcdQuorumRestoreSourceS3CredentialsSecretRef;
  /**
   * ServiceAccount of the Job's Pod, for a store that identifies Pods by it.
   */
  serviceAccountName?: string;
  /**
   * Secret with ca.crt: CA certificates to trust for this server, in addition to the well-known ones.
   */
  caBundleSecretRef?: EtcdQuorumRestoreSourceS3CaBundleSecretRef;
  /**
   * When requests contain an additional checksum. WhenRequired when absent, since many servers refuse the checksums of WhenSupported.
   */
  checksums?: EtcdQuorumRestoreSourceS3Checksums;
}
/**
 * A PersistentVolumeClaim in the same namespace.
 */
export interface EtcdQuorumRestoreSourcePvc {
  /**
   * Its name.
   */
  claimName: string;
  /**
   * The exact path of the file on the volume. status.artifact.uri of its EtcdSnapshot shows it.
   */
  subPath: string;
}
/**
 * Secret in the same namespace. Its entry "key" has 32 random bytes in base64, which encrypt new snapshots. Every other entry is an older key of the same form, with which older snapshots can still be read.
 */
export interface EtcdQuorumRestoreSourceEncryptionKeySecretRef {
  /**
   * Its name.
   */
  name: string;
}
/**
 * Decrypts the snapshot. When present, the snapshot must be encrypted. When absent, it must not be.
 */
export interface EtcdQuorumRestoreSourceEncryption {
  /**
   * Secret in the same namespace. Its entry "key" has 32 random bytes in base64, which encrypt new snapshots. Every other entry is an older key of the same form, with which older snapshots can still be read.
   */
  keySecretRef: EtcdQuorumRestoreSourceEncryptionKeySecretRef;
}
/**
 * Where the snapshot is stored.
 */
export interface EtcdQuorumRestoreSource {
  /**
   * A bucket of an S3-compatible server.
   */
  s3?: EtcdQuorumRestoreSourceS3;
  /**
   * A PersistentVolumeClaim in the same namespace.
   */
  pvc?: EtcdQuorumRestoreSourcePvc;
  /**
   * Decrypts the snapshot. When present, the snapshot must be encrypted. When absent, it must not be.
   */
  encryption?: EtcdQuorumRestoreSourceEncryption;
}
/**
 * Begins with the data of a snapshot.
 */
export interface EtcdQuorumRestore {
  /**
   * Where the snapshot is stored.
   */
  source: EtcdQuorumRestoreSource;
}
/**
 * The etcd cluster to take over, and a person's consent.
 */
export interface EtcdQuorumTakeover {
  /**
   * Name of the Service that leads to all old members.
   */
  service?: string;
  /**
   * ID of the cluster. Absent without consent.
   */
  clusterID?: string;
  /**
   * Whether the old members make their own certificates for each other.
   */
  peerAutoTLS?: boolean;
  /**
   * The only namespace in which an older operator counts.
   */
  operatorNamespace?: string;
  /**
   * Whether a snapshot is stored before the first new member joins.
   */
  snapshotFirst?: boolean;
  /**
   * Whether the old members stay for now.
   */
  keepOldMembers?: boolean;
}
/**
 * Secret in the same namespace with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, for temporary credentials, AWS_SESSION_TOKEN. When absent, the Pod logs in by the workload identity of serviceAccountName.
 */
export interface EtcdQuorumRecoverySourceS3CredentialsSecretRef {
  /**
   * Its name.
   */
  name: string;
}
/**
 * Secret with ca.crt: CA certificates to trust for this server, in addition to the well-known ones.
 */
export interface EtcdQuorumRecoverySourceS3CaBundleSecretRef {
  /**
   * Its name.
   */
  name: string;
}
/**
 * A bucket of an S3-compatible server.
 */
export interface EtcdQuorumRecoverySourceS3 {
  /**
   * URL of the server, such as https://s3.example.org.
   */
  endpoint: string;
  /**
   * Name of the bucket. It must exist.
   */
  bucket: string;
  /**
   * The exact key of the object. status.artifact.uri of its EtcdSnapshot shows it.
   */
  key: string;
  /**
   * Region for which requests are signed. us-east-1 when absent.
   */
  region?: string;
  /**
   * Whether requests name the bucket in the path of the URL, not in its host name. True when absent.
   */
  forcePathStyle?: boolean;
  /**
   * Secret in the same namespace with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, for temporary credentials, AWS_SESSION_TOKEN. When absent, the Pod logs in by the workload identity of serviceAccountName.
   */
  credentialsSecretRef?: EtcdQuorumRecoverySourceS3CredentialsSecretRef;
  /**
   * ServiceAccount of the Job's Pod, for a store that identifies Pods by it.
   */
  serviceAccountName?: string;
  /**
   * Secret with ca.crt: CA certificates to trust for this server, in addition to the well-known ones.
   */
  caBundleSecretRef?: EtcdQuorumRecoverySourceS3CaBundleSecretRef;
  /**
   * When requests contain an additional checksum. WhenRequired when absent, since many servers refuse the checksums of WhenSupported.
   */
  checksums?: EtcdQuorumRecoverySourceS3Checksums;
}
/**
 * A PersistentVolumeClaim in the same namespace.
 */
export interface EtcdQuorumRecoverySourcePvc {
  /**
   * Its name.
   */
  claimName: string;
  /**
   * The exact path of the file on the volume. status.artifact.uri of its EtcdSnapshot shows it.
   */
  subPath: string;
}
/**
 * Secret in the same namespace. Its entry "key" has 32 random bytes in base64, which encrypt new snapshots. Every other entry is an older key of the same form, with which older snapshots can still be read.
 */
export interface EtcdQuorumRecoverySourceEncryptionKeySecretRef {
  /**
   * Its name.
   */
  name: string;
}
/**
 * Decrypts the snapshot. When present, the snapshot must be encrypted. When absent, it must not be.
 */
export interface EtcdQuorumRecoverySourceEncryption {
  /**
   * Secret in the same namespace. Its entry "key" has 32 random bytes in base64, which encrypt new snapshots. Every other entry is an older key of the same form, with which older snapshots can still be read.
   */
  keySecretRef: EtcdQuorumRecoverySourceEncryptionKeySecretRef;
}
/**
 * Where the snapshot is stored, if the namespace has no EtcdSnapshot for it.
 */
export interface EtcdQuorumRecoverySource {
  /**
   * A bucket of an S3-compatible server.
   */
  s3?: EtcdQuorumRecoverySourceS3;
  /**
   * A PersistentVolumeClaim in the same namespace.
   */
  pvc?: EtcdQuorumRecoverySourcePvc;
  /**
   * Decrypts the snapshot. When present, the snapshot must be encrypted. When absent, it must not be.
   */
  encryption?: EtcdQuorumRecoverySourceEncryption;
}
/**
 * A person's consent to continue with one survivor of this lost cluster, or with a stored snapshot.
 */
export interface EtcdQuorumRecovery {
  /**
   * Name of the EtcdMember whose data the cluster continues with.
   */
  survivor?: string;
  /**
   * Name of the EtcdSnapshot that the cluster continues with.
   */
  snapshot?: string;
  /**
   * Where the snapshot is stored, if the namespace has no EtcdSnapshot for it.
   */
  source?: EtcdQuorumRecoverySource;
  /**
   * ID of the cluster that is given up.
   */
  clusterID: string;
  /**
   * Accepts that the last acknowledged writes may be lost.
   */
  acceptDataLoss: boolean;
}
/**
 * TLS between clients and members. When absent, clients connect without encryption.
 */
export interface EtcdQuorumTlsClient {
  /**
   * Secret if the user makes the Secrets, CertManager if cert-manager does.
   */
  source: EtcdQuorumTlsClientSource;
  /**
   * Secret with the certificate that members show to clients. The runtime verifies members with its ca.crt.
   */
  serverSecretName: string;
  /**
   * Whether clients must show a certificate.
   */
  mutual: boolean;
  /**
   * Secret whose ca.crt has signed the clients' certificates. Present when mutual is true.
   */
  clientCASecretName?: string;
  /**
   * Secret with the certificate that the runtime shows to members. Present when mutual is true.
   */
  operatorClientSecretName?: string;
  /**
   * Secret with the certificate for applications. Present if the EtcdCluster asks for one.
   */
  consumerSecretName?: string;
}
/**
 * TLS between members. When absent, they connect without encryption.
 */
export interface EtcdQuorumTlsPeer {
  /**
   * Secret if the user makes the Secret, CertManager if cert-manager does.
   */
  source: EtcdQuorumTlsPeerSource;
  /**
   * Secret with tls.crt, tls.key and ca.crt.
   */
  secretName: string;
}
/**
 * Which certificates the cluster uses and where they come from.
 */
export interface EtcdQuorumTls {
  /**
   * TLS between clients and members. When absent, clients connect without encryption.
   */
  client?: EtcdQuorumTlsClient;
  /**
   * TLS between members. When absent, they connect without encryption.
   */
  peer?: EtcdQuorumTlsPeer;
}
/**
 * Users and permissions in etcd. Absent means not enabled.
 */
export interface EtcdQuorumAuth {
  /**
   * Whether clients must log in.
   */
  enabled: boolean;
  /**
   * Secret of type kubernetes.io/basic-auth with the password of root. Present when enabled is true.
   */
  rootCredentialsSecretName?: string;
}
/**
 * Labels and annotations that the user wants on every object. The runtime puts these on the PodDisruptionBudget.
 */
export interface EtcdQuorumAdditionalMetadata {
  /**
   * Labels.
   */
  labels?: {
    [k: string]: string;
  };
  /**
   * Annotations.
   */
  annotations?: {
    [k: string]: string;
  };
}
export interface EtcdQuorumPolicyGiven {
  /**
   * Name of the EtcdPolicy.
   */
  name: string;
  /**
   * Its order.
   */
  order: number;
  /**
   * Its defaults.
   */
  defaults?: object;
  /**
   * Its patches.
   */
  patches?: object[];
}
/**
 * What the EtcdPolicies made of the claim when it was last accepted. The cluster keeps this shape while a change is refused, and when policies are deleted.
 */
export interface EtcdQuorumPolicy {
  /**
   * The spec of the EtcdCluster as its user wrote it.
   */
  claim: object;
  /**
   * The defaults and patches that the cluster has from policies. They may be older than those in the policies now.
   */
  given?: EtcdQuorumPolicyGiven[];
}
export interface EtcdQuorumResourceRef {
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
 * What the cluster as a whole should be.
 */
export interface EtcdQuorumSpec {
  /**
   * Number of voters asked for.
   */
  replicas: number;
  /**
   * The etcd version asked for.
   */
  version: string;
  /**
   * Empty for volumes, Memory for tmpfs.
   */
  medium: EtcdQuorumMedium;
  /**
   * Seconds after which an unfinished change is reported as late.
   */
  progressDeadlineSeconds?: number;
  /**
   * Begins with the data of a snapshot.
   */
  restore?: EtcdQuorumRestore;
  /**
   * The etcd cluster to take over, and a person's consent.
   */
  takeover?: EtcdQuorumTakeover;
  /**
   * A person's consent to continue with one survivor of this lost cluster, or with a stored snapshot.
   */
  recovery?: EtcdQuorumRecovery;
  /**
   * Which certificates the cluster uses and where they come from.
   */
  tls?: EtcdQuorumTls;
  /**
   * Users and permissions in etcd. Absent means not enabled.
   */
  auth?: EtcdQuorumAuth;
  /**
   * Labels and annotations that the user wants on every object. The runtime puts these on the PodDisruptionBudget.
   */
  additionalMetadata?: EtcdQuorumAdditionalMetadata;
  /**
   * What the EtcdPolicies made of the claim when it was last accepted. The cluster keeps this shape while a change is refused, and when policies are deleted.
   */
  policy?: EtcdQuorumPolicy;
  /**
   * The PodDisruptionBudget and Jobs of the cluster, written by the runtime. crossplane resource trace reads this list.
   */
  resourceRefs?: EtcdQuorumResourceRef[];
}
export interface EtcdQuorumTakingOverSnapshotFrom {
  /**
   * Its name.
   */
  member: string;
  /**
   * Where it serves clients.
   */
  url: string;
}
export interface EtcdQuorumTakingOverOldMember {
  /**
   * etcd's ID of the member.
   */
  id: string;
  /**
   * Its name in etcd.
   */
  name: string;
}
/**
 * The takeover of an etcd cluster that ran before this one. The runtime writes it before the first new member joins.
 */
export interface EtcdQuorumTakingOver {
  /**
   * ID of the cluster.
   */
  clusterID: string;
  /**
   * When the takeover began.
   */
  since: string;
  /**
   * How many members the cluster had then.
   */
  size: number;
  /**
   * The value of spec.takeover.peerAutoTLS that was checked before the takeover began.
   */
  peerAutoTLS?: boolean;
  /**
   * The old members from which snapshots are taken until a new member serves.
   */
  snapshotFrom?: EtcdQuorumTakingOverSnapshotFrom[];
  /**
   * Those that have not left yet.
   */
  oldMembers: EtcdQuorumTakingOverOldMember[];
}
export interface EtcdQuorumBootstrapMember {
  /**
   * Name of the EtcdMember.
   */
  name: string;
  /**
   * Token of its incarnation.
   */
  incarnation: string;
}
/**
 * The present attempt to form the cluster. The runtime writes all of it at once, before it makes any Pod or volume. It does not read the number of members again until the cluster ID is known.
 */
export interface EtcdQuorumBootstrap {
  /**
   * Number of the attempt.
   */
  attempt: number;
  /**
   * etcd's initial-cluster-token; unique to the attempt.
   */
  token: string;
  /**
   * When the attempt was recorded.
   */
  startedAt: string;
  /**
   * Why the attempt was given up. While this is set, the runtime deletes its Pods and volumes. Then it records the next attempt.
   */
  abandoned?: string;
  /**
   * The members of the attempt.
   */
  members: EtcdQuorumBootstrapMember[];
}
/**
 * The members of a deleted EtcdCluster of this name, whose volumes stayed. They come back with their data. Absent once the volumes belong to this cluster again.
 */
export interface EtcdQuorumReturning {
  /**
   * Names of the EtcdMembers that have a volume.
   */
  members: string[];
  /**
   * When the EtcdCluster was deleted.
   */
  deletedAt: string;
}
/**
 * The snapshot that this cluster began with.
 */
export interface EtcdQuorumRestored {
  /**
   * When the restored cluster had formed.
   */
  at: string;
  /**
   * Where the snapshot is stored.
   */
  uri: string;
  /**
   * SHA-256 of the stored bytes.
   */
  sha256?: string;
  /**
   * The revision up to which the snapshot has data, by its manifest. 0 if it has no manifest.
   */
  revisionBefore: string;
  /**
   * The revision at which the restored cluster continued.
   */
  revisionAfter: string;
}
/**
 * What was found when etcd opened the restored snapshot on the new volume.
 */
export interface EtcdQuorumRestoringVerified {
  /**
   * When the snapshot was verified.
   */
  at: string;
  /**
   * The last revision in it.
   */
  revision: string;
  /**
   * Number of keys in it.
   */
  keys: string;
  /**
   * SHA-256 of the stored bytes.
   */
  sha256: string;
  /**
   * Size of the stored bytes.
   */
  sizeBytes?: number;
  /**
   * Version of the etcd it was taken from.
   */
  etcdVersion?: string;
  /**
   * ID of the cluster it was taken from.
   */
  clusterID?: string;
  /**
   * etcd's hash of the keys, if the manifest has one to compare it with.
   */
  hash?: string;
}
/**
 * The EtcdRestore that is under way. The runtime writes this before it makes anything for the restore. Until operation is RestoreInPlace, the cluster serves its own data and changes as usual.
 */
export interface EtcdQuorumRestoring {
  /**
   * Identifies it in events, logs and traces.
   */
  id: string;
  /**
   * Name of the EtcdRestore.
   */
  restore: string;
  /**
   * Its UID.
   */
  restoreUID: string;
  /**
   * Where the snapshot is stored.
   */
  uri: string;
  /**
   * The cluster whose data is replaced.
   */
  clusterID: string;
  /**
   * Name of the EtcdMember that starts on the restored data.
   */
  target: string;
  /**
   * Token of its incarnation.
   */
  incarnation: string;
  /**
   * Number that is added to the revisions of the snapshot, so that no revision is used twice.
   */
  bump: string;
  /**
   * When it began.
   */
  since: string;
  /**
   * What was found when etcd opened the restored snapshot on the new volume.
   */
  verified?: EtcdQuorumRestoringVerified;
  /**
   * The last revision of the data that is replaced.
   */
  revisionBefore?: string;
  /**
   * When the runtime had proof that every member of the replaced cluster had ended.
   */
  stoppedAt?: string;
  /**
   * Why the restore was given up. While this is set, the runtime deletes what it made for the restore.
   */
  failed?: string;
  /**
   * The reason in one word.
   */
  failedReason?: string;
}
/**
 * What was found when etcd opened the restored snapshot on the new volume.
 */
export interface EtcdQuorumPastRestoreVerified {
  /**
   * When the snapshot was verified.
   */
  at: string;
  /**
   * The last revision in it.
   */
  revision: string;
  /**
   * Number of keys in it.
   */
  keys: string;
  /**
   * SHA-256 of the stored bytes.
   */
  sha256: string;
  /**
   * Size of the stored bytes.
   */
  sizeBytes?: number;
  /**
   * Version of the etcd it was taken from.
   */
  etcdVersion?: string;
  /**
   * ID of the cluster it was taken from.
   */
  clusterID?: string;
  /**
   * etcd's hash of the keys, if the manifest has one to compare it with.
   */
  hash?: string;
}
export interface EtcdQuorumPastRestore {
  /**
   * Identifies it in events and logs.
   */
  id: string;
  /**
   * Name of the EtcdRestore.
   */
  restore: string;
  /**
   * Its UID.
   */
  restoreUID: string;
  /**
   * Where the snapshot is stored.
   */
  uri: string;
  /**
   * Complete: the cluster serves the restored data. Failed: the cluster has its own data.
   */
  outcome: EtcdQuorumPastRestoreOutcome;
  /**
   * Why it failed.
   */
  reason?: string;
  /**
   * Why it failed.
   */
  message?: string;
  /**
   * When it began.
   */
  since: string;
  /**
   * When it ended.
   */
  at: string;
  /**
   * When the runtime had proof that every member of the replaced cluster had ended.
   */
  stoppedAt?: string;
  /**
   * The cluster whose data was to be replaced.
   */
  lostClusterID: string;
  /**
   * The cluster that replaced it.
   */
  clusterID?: string;
  /**
   * The last revision of the replaced data.
   */
  revisionBefore?: string;
  /**
   * The revision at which the restored data continued.
   */
  revisionAfter?: string;
  /**
   * What was found when etcd opened the restored snapshot on the new volume.
   */
  verified?: EtcdQuorumPastRestoreVerified;
}
/**
 * A consent that was in the claim before quorum was lost. It does not count. Absent once a person has taken it out of the claim.
 */
export interface EtcdQuorumLossPriorConsent {
  /**
   * The EtcdMember that it names.
   */
  survivor?: string;
  /**
   * The EtcdSnapshot that it names.
   */
  snapshot?: string;
  /**
   * Where the stored snapshot is that it names.
   */
  uri?: string;
  /**
   * The cluster that it names.
   */
  clusterID: string;
}
/**
 * The present loss of quorum. Absent as soon as there is a quorum again.
 */
export interface EtcdQuorumLoss {
  /**
   * When the runtime found that quorum was lost.
   */
  since: string;
  /**
   * The last revision that the cluster is known to have reached. It may have reached a later one. Absent when unknown.
   */
  lastRevision?: string;
  /**
   * When this process of the runtime last saw a member at that revision. Absent when the revision comes from a record.
   */
  lastSeenAt?: string;
  /**
   * A consent that was in the claim before quorum was lost. It does not count. Absent once a person has taken it out of the claim.
   */
  priorConsent?: EtcdQuorumLossPriorConsent;
}
export interface EtcdQuorumSurvivor {
  /**
   * Name of the EtcdMember.
   */
  member: string;
  /**
   * The last revision of its data.
   */
  revision: string;
  /**
   * Where the revision was read: at the client port; at the metrics port if the member has restarted since; or, as a lower bound, from the annotation of a volume that was copied from another namespace.
   */
  source: EtcdQuorumSurvivorSource;
  /**
   * Whether clients can read its data now, by serializable reads.
   */
  readable: boolean;
  /**
   * Whether it is a learner. A cluster cannot be recovered from a learner.
   */
  learner: boolean;
}
export interface EtcdQuorumSnapshot {
  /**
   * Name of the EtcdSnapshot.
   */
  name: string;
  /**
   * The snapshot contains everything up to this revision.
   */
  revision: string;
  /**
   * When the snapshot was taken. It does not contain later writes.
   */
  takenAt?: string;
  /**
   * Where it is stored.
   */
  uri: string;
}
/**
 * The survivor or stored snapshot with the latest revision while quorum is lost. Absent when there is none.
 */
export interface EtcdQuorumFurthest {
  /**
   * Whether it is a member or a stored snapshot.
   */
  kind: EtcdQuorumFurthestKind;
  /**
   * Name of the EtcdMember or of the EtcdSnapshot.
   */
  name: string;
  /**
   * The last revision of its data.
   */
  revision: string;
}
/**
 * What was lost, as far as it is known.
 */
export interface EtcdQuorumRecoveredLost {
  /**
   * What was lost, in one sentence.
   */
  message: string;
  /**
   * The first revision that was lost.
   */
  fromRevision?: string;
  /**
   * The last revision that is known to be lost. Later ones may be lost, too. Absent when unknown.
   */
  toRevision?: string;
  /**
   * When the snapshot was taken. What was written after it is lost.
   */
  since?: string;
  /**
   * When quorum was found to be lost.
   */
  until?: string;
}
export interface EtcdQuorumRecovered {
  /**
   * Identifies the operation in events and logs.
   */
  id: string;
  /**
   * When the recovered member answered.
   */
  at: string;
  /**
   * The EtcdMember whose data the cluster continued with. Absent if that was a stored snapshot.
   */
  survivor?: string;
  /**
   * Name of the EtcdSnapshot that the cluster continued with, if there is one.
   */
  etcdSnapshot?: string;
  /**
   * Where the snapshot is stored that the cluster continued with.
   */
  uri?: string;
  /**
   * The cluster that was given up.
   */
  lostClusterID: string;
  /**
   * The cluster that replaced it.
   */
  clusterID: string;
  /**
   * The last revision of the survivor's data or of the snapshot.
   */
  revisionBefore: string;
  /**
   * The revision at which the new cluster began. etcd tells watchers of older revisions that these are compacted.
   */
  revisionAfter: string;
  /**
   * SHA-256 of the snapshot that was saved from the survivor, or taken from the store.
   */
  snapshot?: string;
  /**
   * What was lost, as far as it is known.
   */
  lost?: EtcdQuorumRecoveredLost;
  /**
   * When all members had equal data.
   */
  verifiedAt?: string;
  /**
   * etcd's hash of the data (HashKV) that all members had, and its revision. Above 32 MiB it is the number of keys.
   */
  verifiedHash?: string;
}
/**
 * The change of a certificate authority that is under way.
 */
export interface EtcdQuorumCaChange {
  /**
   * When it began.
   */
  since?: string;
  /**
   * TrustingBoth: members restart to trust the former authority and the new one. Announcing: clients are given time to learn of both. Delivering: members are given the new certificate. DroppingOld: members restart to trust the new authority alone.
   */
  phase: EtcdQuorumCaChangePhase;
  /**
   * Which certificates get a new authority.
   */
  certificates: EtcdQuorumCaChangeCertificate[];
}
/**
 * For RecoverQuorum and Restore: the data that the cluster continues with, and how far the work is.
 */
export interface EtcdQuorumOperationRecovery {
  /**
   * Name of the survivor's volume, or URI of the snapshot.
   */
  source: string;
  /**
   * The cluster that is given up; empty for a Restore.
   */
  clusterID: string;
  /**
   * The revision of the survivor or of the snapshot: first the expected one, later the one that was found in the data.
   */
  revision: string;
  /**
   * SHA-256 of the snapshot: the one in its EtcdSnapshot if there is one, otherwise the one that was found.
   */
  snapshot?: string;
  /**
   * Where the snapshot is stored, as s3 or pvc. Absent when the cluster continues with a survivor.
   */
  location?: object;
  /**
   * Name of its EtcdSnapshot.
   */
  etcdSnapshot?: string;
  /**
   * When the stored snapshot was taken.
   */
  takenAt?: string;
  /**
   * The incarnation of the lost cluster whose slot the new member takes.
   */
  replaces?: string;
  /**
   * The last revision that the lost cluster is known to have reached.
   */
  lastRevision?: string;
  /**
   * When the first Pod of the lost cluster was asked to end.
   */
  fencedSince?: string;
}
/**
 * The change that is under way. The runtime writes it here before its first call that changes etcd's member list.
 */
export interface EtcdQuorumOperation {
  /**
   * Identifies the operation in events, logs and traces.
   */
  id: string;
  /**
   * AddMember, RemoveMember, ReplaceMember and so on.
   */
  kind: string;
  /**
   * Name of the EtcdMember that it changes.
   */
  target?: string;
  /**
   * The step that it has reached.
   */
  step: string;
  /**
   * When it began.
   */
  since: string;
  /**
   * etcd's ID of that member.
   */
  memberID?: string;
  /**
   * Token of the incarnation that it makes.
   */
  incarnation?: string;
  /**
   * For RecoverQuorum and Restore: the data that the cluster continues with, and how far the work is.
   */
  recovery?: EtcdQuorumOperationRecovery;
  /**
   * Why the runtime changes the member.
   */
  why?: string;
  /**
   * The reason of the problem that it repairs. Absent when it repairs none.
   */
  cause?: string;
}
export interface EtcdQuorumPastChange {
  /**
   * The ID that the operation had.
   */
  id: string;
  /**
   * AddMember, RemoveMember, ReplaceMember and so on.
   */
  kind: string;
  /**
   * Name of the EtcdMember that it changed.
   */
  target?: string;
  /**
   * Why the runtime did it. For a recovery or a restore that was given up: why it was given up.
   */
  why?: string;
  /**
   * How it ended: joined, removed, emptied, recovered, restored or abandoned. Emptied means that the old member has left, and a new one takes its place.
   */
  outcome: string;
  /**
   * When it began.
   */
  since: string;
  /**
   * When it ended.
   */
  at: string;
  /**
   * ID of its OpenTelemetry trace, if the runtime sends traces.
   */
  traceID?: string;
}
export interface EtcdQuorumRepair {
  /**
   * Name of the EtcdMember.
   */
  member: string;
  /**
   * The problem, as one of the reasons.
   */
  cause: string;
  /**
   * Repairs in a row.
   */
  count: number;
  /**
   * When the last one began.
   */
  lastTime: string;
}
/**
 * The last decision that had consequences.
 */
export interface EtcdQuorumDecision {
  /**
   * When it was made. A decision is written only along with other news, so it can be old.
   */
  at?: string;
  /**
   * The rule that decided.
   */
  rule?: string;
  /**
   * What was seen, in one line.
   */
  seen?: string;
  /**
   * What the runtime does or waits for.
   */
  next?: string;
}
export interface EtcdQuorumConditionDetailRecoveryOption {
  /**
   * When to choose this option, and what it loses.
   */
  description: string;
  /**
   * The line of YAML to add to the spec of the EtcdCluster. If neither survivor nor snapshot is set, it contains placeholders for you to fill in.
   */
  spec: string;
  /**
   * The EtcdMember to recover from.
   */
  survivor?: string;
  /**
   * The EtcdSnapshot to recover from.
   */
  snapshot?: string;
}
export interface EtcdQuorumConditionDetail {
  /**
   * Type of the condition that these details belong to.
   */
  type: string;
  /**
   * The EtcdMembers that the condition is about.
   */
  members?: string[];
  /**
   * True if the condition only repeats the Ready conditions of these members.
   */
  summarizesMembers?: boolean;
  /**
   * The unavailable node that the condition is about.
   */
  node?: string;
  /**
   * ID of an etcd member that has no EtcdMember and may be removed with etcdctl. Absent if it may belong to a cluster that is being taken over.
   */
  unknownMemberID?: string;
  /**
   * True if the data of the members differs and no majority agrees, so the operator cannot repair it.
   */
  noMajority?: boolean;
  /**
   * True while a majority still has its data and may only be restarting. No recovery is offered during that time.
   */
  quorumMayReturn?: boolean;
  /**
   * Ways to recover from a lost quorum, best first. Each of them discards data.
   */
  recoveryOptions?: EtcdQuorumConditionDetailRecoveryOption[];
}
export interface EtcdQuorumCondition {
  /**
   * The condition.
   */
  type: string;
  /**
   * True, False or Unknown.
   */
  status: EtcdQuorumConditionStatus;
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
 * The state of the cluster. The composition functions copy parts of it into the status of the EtcdCluster.
 */
export interface EtcdQuorumStatus {
  /**
   * etcd's cluster ID in lower-case hex. Once it is set, the operator never bootstraps the cluster again.
   */
  clusterID?: string;
  /**
   * UID of the EtcdCluster for which this record was made.
   */
  clusterUID?: string;
  /**
   * The state of the cluster in one word. Updating, Growing, Shrinking, Moving, Restoring and Resuming are changes that somebody planned. Degraded is a loss that nobody planned.
   */
  phase?: EtcdQuorumPhase;
  /**
   * Members that serve / members asked for, as in 3/3.
   */
  members?: string;
  /**
   * Members that serve clients.
   */
  readyMembers?: number;
  /**
   * The etcd version that runs, or the lowest and the highest while members run different ones.
   */
  version?: string;
  /**
   * Name of the EtcdMember that leads.
   */
  leader?: string;
  /**
   * Names of the EtcdMembers that etcd lists as voters.
   */
  voters?: string[];
  /**
   * Names of the EtcdMembers that etcd lists as learners.
   */
  learners?: string[];
  /**
   * The takeover of an etcd cluster that ran before this one. The runtime writes it before the first new member joins.
   */
  takingOver?: EtcdQuorumTakingOver;
  /**
   * A lower minor version, such as 3.5, for which etcd has rewritten the data of every member. Members get a lower version only after that.
   */
  downgradableTo?: string;
  /**
   * The present attempt to form the cluster. The runtime writes all of it at once, before it makes any Pod or volume. It does not read the number of members again until the cluster ID is known.
   */
  bootstrap?: EtcdQuorumBootstrap;
  /**
   * The members of a deleted EtcdCluster of this name, whose volumes stayed. They come back with their data. Absent once the volumes belong to this cluster again.
   */
  returning?: EtcdQuorumReturning;
  /**
   * The snapshot that this cluster began with.
   */
  restored?: EtcdQuorumRestored;
  /**
   * The EtcdRestore that is under way. The runtime writes this before it makes anything for the restore. Until operation is RestoreInPlace, the cluster serves its own data and changes as usual.
   */
  restoring?: EtcdQuorumRestoring;
  /**
   * EtcdRestores that have ended, newest last.
   */
  pastRestores?: EtcdQuorumPastRestore[];
  /**
   * The present loss of quorum. Absent as soon as there is a quorum again.
   */
  loss?: EtcdQuorumLoss;
  /**
   * Members that still answer while quorum is lost. The one with the most data comes first.
   */
  survivors?: EtcdQuorumSurvivor[];
  /**
   * Stored snapshots of this cluster while quorum is lost. The one with the most data comes first.
   */
  snapshots?: EtcdQuorumSnapshot[];
  /**
   * The survivor or stored snapshot with the latest revision while quorum is lost. Absent when there is none.
   */
  furthest?: EtcdQuorumFurthest;
  /**
   * Recoveries from lost quorum, newest last.
   */
  recovered?: EtcdQuorumRecovered[];
  /**
   * The change of a certificate authority that is under way.
   */
  caChange?: EtcdQuorumCaChange;
  /**
   * When the first of the certificates in use expires, unless it is renewed before.
   */
  certificatesExpireAt?: string;
  /**
   * Whether etcd asks clients to log in.
   */
  authEnabled?: boolean;
  /**
   * CA certificates (PEM) with which clients verify the members, from ca.crt of the server Secret. While the CA changes, the old and the new one. Absent without client TLS.
   */
  clientCA?: string;
  /**
   * The change that is under way. The runtime writes it here before its first call that changes etcd's member list.
   */
  operation?: EtcdQuorumOperation;
  /**
   * The last operations that have ended, newest last. The write that ends an operation also adds it here. Kubernetes deletes events after an hour, and these stay.
   */
  pastChanges?: EtcdQuorumPastChange[];
  /**
   * Repairs that count towards the limit for one member and one cause. A repair no longer counts once the member was healthy for an hour after it. The annotation etcd-operator.cozystack.io/retry on the EtcdMember starts the count anew.
   */
  repairs?: EtcdQuorumRepair[];
  /**
   * The last decision that had consequences.
   */
  decision?: EtcdQuorumDecision;
  /**
   * Machine-readable details of the conditions, written in the same update. Tools should read these instead of parsing messages. A condition without details has no entry. Absent if the status was written by an operator that predates this field.
   */
  conditionDetails?: EtcdQuorumConditionDetail[];
  /**
   * The metadata.generation that this status describes.
   */
  observedGeneration?: number;
  /**
   * Ready and Synced; Available, Progressing, Degraded and Stalled, which the EtcdCluster repeats; with TLS or authentication also CertificatesValid and SecurityEnforced.
   */
  conditions?: EtcdQuorumCondition[];
}
