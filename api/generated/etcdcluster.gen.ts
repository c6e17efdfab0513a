// Generated from xrds/etcdcluster.yaml by npm run generate. Change that file, not this one.

import type { Affinity, LocalObjectReference, ResourceRequirements, Toleration, TopologySpreadConstraint } from 'kubernetes-types/core/v1.js';
import type { ObjectMeta } from 'kubernetes-types/meta/v1.js';

/**
 * Whether a snapshot may begin while the previous one still runs. Forbid when absent.
 */
export type EtcdClusterBackupConcurrencyPolicy = 'Forbid' | 'Allow';
/**
 * When requests contain an additional checksum. WhenRequired when absent, since many servers refuse the checksums of WhenSupported.
 */
export type EtcdClusterBackupDestinationS3Checksums = 'WhenRequired' | 'WhenSupported';
/**
 * AES256: the server uses its own keys. aws:kms: it uses a key of its key service.
 */
export type EtcdClusterBackupDestinationS3ServerSideEncryptionMode = 'AES256' | 'aws:kms';
/**
 * When requests contain an additional checksum. WhenRequired when absent, since many servers refuse the checksums of WhenSupported.
 */
export type EtcdClusterBootstrapRestoreSourceS3Checksums = 'WhenRequired' | 'WhenSupported';
/**
 * When requests contain an additional checksum. WhenRequired when absent, since many servers refuse the checksums of WhenSupported.
 */
export type EtcdClusterRecoverySourceS3Checksums = 'WhenRequired' | 'WhenSupported';
/**
 * Empty: each member has a PersistentVolumeClaim. Memory: each member has a tmpfs, which is fast and uses the memory of its node. A tmpfs is lost with its Pod, so all data is lost if a majority of the Pods is lost at once.
 */
export type EtcdClusterStorageMedium = '' | 'Memory';
/**
 * What happens to the volumes after the EtcdCluster was deleted. Delete: they are deleted, at once or after the time in retainFor. Retain: they stay until a person deletes them. While they stay, the same EtcdCluster applied again continues on their data. Delete when absent.
 */
export type EtcdClusterStorageRetention = 'Delete' | 'Retain';
/**
 * Whether autoCompactionRetention counts time (periodic) or revisions (revision).
 */
export type EtcdClusterOptionsAutoCompactionMode = 'periodic' | 'revision';
/**
 * The least important lines that etcd writes into its log. info when absent.
 */
export type EtcdClusterOptionsLogLevel = 'debug' | 'info' | 'warn';
/**
 * Which members the Service prefers: PreferClose and PreferSameZone those in the zone of the client, PreferSameNode those on its node, which needs Kubernetes 1.34. When absent, all alike.
 */
export type EtcdClusterClientServiceTrafficDistribution = 'PreferClose' | 'PreferSameZone' | 'PreferSameNode';
/**
 * Issuer, which is in the namespace of the cluster, or ClusterIssuer.
 */
export type EtcdClusterTlsClientCertManagerServerIssuerRefKind = 'Issuer' | 'ClusterIssuer';
/**
 * Issuer, which is in the namespace of the cluster, or ClusterIssuer.
 */
export type EtcdClusterTlsClientCertManagerOperatorClientIssuerRefKind = 'Issuer' | 'ClusterIssuer';
/**
 * ECDSA, or RSA if a client does not support ECDSA. Handshakes with RSA cost members more.
 */
export type EtcdClusterTlsClientCertManagerPrivateKeyAlgorithm = 'ECDSA' | 'RSA';
/**
 * Issuer, which is in the namespace of the cluster, or ClusterIssuer.
 */
export type EtcdClusterTlsPeerCertManagerIssuerRefKind = 'Issuer' | 'ClusterIssuer';
/**
 * ECDSA, or RSA if a client does not support ECDSA. Handshakes with RSA cost members more.
 */
export type EtcdClusterTlsPeerCertManagerPrivateKeyAlgorithm = 'ECDSA' | 'RSA';
/**
 * How the label is compared with the values.
 */
export type EtcdClusterNetworkPolicyClientPodSelectorMatchExpressionOperator =
  'In' | 'NotIn' | 'Exists' | 'DoesNotExist';
/**
 * How the label is compared with the values.
 */
export type EtcdClusterNetworkPolicyClientNamespaceSelectorMatchExpressionOperator =
  'In' | 'NotIn' | 'Exists' | 'DoesNotExist';
/**
 * How the label is compared with the values.
 */
export type EtcdClusterNetworkPolicyMetricPodSelectorMatchExpressionOperator =
  'In' | 'NotIn' | 'Exists' | 'DoesNotExist';
/**
 * How the label is compared with the values.
 */
export type EtcdClusterNetworkPolicyMetricNamespaceSelectorMatchExpressionOperator =
  'In' | 'NotIn' | 'Exists' | 'DoesNotExist';
export type EtcdClusterCrossplaneCompositionUpdatePolicy = 'Automatic' | 'Manual';

/**
 * EtcdCluster is one etcd cluster. You write it: apply it to make the cluster, edit it to change the cluster, delete it to delete the cluster.
 */
export interface EtcdCluster {
  apiVersion: 'etcd-operator.cozystack.io/v1alpha2';
  kind: 'EtcdCluster';
  metadata: ObjectMeta;
  /**
   * What the cluster should be.
   */
  spec: EtcdClusterSpec;
  /**
   * The state of the cluster, as the runtime found it. Crossplane adds conditions.
   */
  status?: EtcdClusterStatus;
}
/**
 * Which stored snapshots are kept, of those that this schedule took of this cluster. Each keep field keeps some; without any of them all are kept. Then maxAge and maxTotalSize delete more. The newest good snapshot is never deleted.
 */
export interface EtcdClusterBackupRetention {
  /**
   * Keeps this many of the newest snapshots.
   */
  keepLast?: number;
  /**
   * Keeps the newest snapshot of each of this many days (UTC). Days without a snapshot do not count.
   */
  keepDaily?: number;
  /**
   * Keeps the newest snapshot of each of this many weeks (Monday to Sunday, UTC). Weeks without a snapshot do not count.
   */
  keepWeekly?: number;
  /**
   * Deletes snapshots that are older. In minutes, hours or days, such as 90d.
   */
  maxAge?: string;
  /**
   * Deletes the oldest snapshots while all together are larger. In bytes, or with Ki, Mi, Gi or Ti.
   */
  maxTotalSize?: string;
}
/**
 * Proves that snapshots can be restored: restores them into a temporary etcd and compares its data with what was taken. When absent, a snapshot is proven only if its annotation etcd-operator.cozystack.io/prove asks for it.
 */
export interface EtcdClusterBackupProof {
  /**
   * Proves one of this many snapshots, beginning with the first. 1 proves every snapshot.
   */
  every: number;
}
/**
 * Secret in the same namespace with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, for temporary credentials, AWS_SESSION_TOKEN. When absent, the Pod logs in by the workload identity of serviceAccountName.
 */
export interface EtcdClusterBackupDestinationS3CredentialsSecretRef {
  /**
   * Its name.
   */
  name: string;
}
/**
 * Secret with ca.crt: CA certificates to trust for this server, in addition to the well-known ones.
 */
export interface EtcdClusterBackupDestinationS3CaBundleSecretRef {
  /**
   * Its name.
   */
  name: string;
}
/**
 * Encryption that the server should use.
 */
export interface EtcdClusterBackupDestinationS3ServerSideEncryption {
  /**
   * AES256: the server uses its own keys. aws:kms: it uses a key of its key service.
   */
  mode: EtcdClusterBackupDestinationS3ServerSideEncryptionMode;
  /**
   * ID of the key in the key service.
   */
  kmsKeyID?: string;
}
/**
 * A bucket of an S3-compatible server.
 */
export interface EtcdClusterBackupDestinationS3 {
  /**
   * URL of the server, such as https://s3.example.org.
   */
  endpoint: string;
  /**
   * Name of the bucket. It must exist.
   */
  bucket: string;
  /**
   * Prefix of the object's key. The whole key is <prefix>/<namespace>/<cluster>/<name>-<uid>.db. status.artifact.uri of the EtcdSnapshot shows it.
   */
  key?: string;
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
  credentialsSecretRef?: EtcdClusterBackupDestinationS3CredentialsSecretRef;
  /**
   * ServiceAccount of the Job's Pod, for a store that identifies Pods by it.
   */
  serviceAccountName?: string;
  /**
   * Secret with ca.crt: CA certificates to trust for this server, in addition to the well-known ones.
   */
  caBundleSecretRef?: EtcdClusterBackupDestinationS3CaBundleSecretRef;
  /**
   * When requests contain an additional checksum. WhenRequired when absent, since many servers refuse the checksums of WhenSupported.
   */
  checksums?: EtcdClusterBackupDestinationS3Checksums;
  /**
   * Encryption that the server should use.
   */
  serverSideEncryption?: EtcdClusterBackupDestinationS3ServerSideEncryption;
}
/**
 * A PersistentVolumeClaim in the same namespace.
 */
export interface EtcdClusterBackupDestinationPvc {
  /**
   * Its name.
   */
  claimName: string;
  /**
   * Folder on the volume below which the file is stored.
   */
  subPath?: string;
}
/**
 * Secret in the same namespace. Its entry "key" has 32 random bytes in base64, which encrypt new snapshots. Every other entry is an older key of the same form, with which older snapshots can still be read.
 */
export interface EtcdClusterBackupDestinationEncryptionKeySecretRef {
  /**
   * Its name.
   */
  name: string;
}
/**
 * Encrypts the database before it leaves the Pod, in addition to any encryption by the store.
 */
export interface EtcdClusterBackupDestinationEncryption {
  /**
   * Secret in the same namespace. Its entry "key" has 32 random bytes in base64, which encrypt new snapshots. Every other entry is an older key of the same form, with which older snapshots can still be read.
   */
  keySecretRef: EtcdClusterBackupDestinationEncryptionKeySecretRef;
}
/**
 * Where the snapshot is stored.
 */
export interface EtcdClusterBackupDestination {
  /**
   * A bucket of an S3-compatible server.
   */
  s3?: EtcdClusterBackupDestinationS3;
  /**
   * A PersistentVolumeClaim in the same namespace.
   */
  pvc?: EtcdClusterBackupDestinationPvc;
  /**
   * Encrypts the database before it leaves the Pod, in addition to any encryption by the store.
   */
  encryption?: EtcdClusterBackupDestinationEncryption;
}
/**
 * Takes snapshots of this cluster by a schedule, the first one as soon as the cluster serves. The operator makes an EtcdSnapshotSchedule of the same name from these fields.
 */
export interface EtcdClusterBackup {
  /**
   * When snapshots are taken: a cron expression with five fields. "30 2 * * *" means 02:30 every night, "* /30 * * * *" means every half hour.
   */
  schedule: string;
  /**
   * Time zone of the schedule, such as Europe/Berlin. UTC when absent.
   */
  timeZone?: string;
  /**
   * While true, the schedule takes no snapshots. Stored snapshots stay.
   */
  suspend?: boolean;
  /**
   * How many seconds late a snapshot may begin, if the runtime or the cluster was unavailable at its time. 3600 when absent. If several times were missed, only the last one is made up for.
   */
  startingDeadlineSeconds?: number;
  /**
   * Whether a snapshot may begin while the previous one still runs. Forbid when absent.
   */
  concurrencyPolicy?: EtcdClusterBackupConcurrencyPolicy;
  /**
   * Which stored snapshots are kept, of those that this schedule took of this cluster. Each keep field keeps some; without any of them all are kept. Then maxAge and maxTotalSize delete more. The newest good snapshot is never deleted.
   */
  retention?: EtcdClusterBackupRetention;
  /**
   * Proves that snapshots can be restored: restores them into a temporary etcd and compares its data with what was taken. When absent, a snapshot is proven only if its annotation etcd-operator.cozystack.io/prove asks for it.
   */
  proof?: EtcdClusterBackupProof;
  /**
   * Where the snapshot is stored.
   */
  destination: EtcdClusterBackupDestination;
}
/**
 * Secret in the same namespace with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, for temporary credentials, AWS_SESSION_TOKEN. When absent, the Pod logs in by the workload identity of serviceAccountName.
 */
export interface EtcdClusterBootstrapRestoreSourceS3CredentialsSecretRef {
  /**
   * Its name.
   */
  name: string;
}
/**
 * Secret with ca.crt: CA certificates to trust for this server, in addition to the well-known ones.
 */
export interface EtcdClusterBootstrapRestoreSourceS3CaBundleSecretRef {
  /**
   * Its name.
   */
  name: string;
}
/**
 * A bucket of an S3-compatible server.
 */
export interface EtcdClusterBootstrapRestoreSourceS3 {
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
  credentialsSecretRef?: EtcdClusterBootstrapRestoreSourceS3CredentialsSecretRef;
  /**
   * ServiceAccount of the Job's Pod, for a store that identifies Pods by it.
   */
  serviceAccountName?: string;
  /**
   * Secret with ca.crt: CA certificates to trust for this server, in addition to the well-known ones.
   */
  caBundleSecretRef?: EtcdClusterBootstrapRestoreSourceS3CaBundleSecretRef;
  /**
   * When requests contain an additional checksum. WhenRequired when absent, since many servers refuse the checksums of WhenSupported.
   */
  checksums?: EtcdClusterBootstrapRestoreSourceS3Checksums;
}
/**
 * A PersistentVolumeClaim in the same namespace.
 */
export interface EtcdClusterBootstrapRestoreSourcePvc {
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
export interface EtcdClusterBootstrapRestoreSourceEncryptionKeySecretRef {
  /**
   * Its name.
   */
  name: string;
}
/**
 * Decrypts the snapshot. When present, the snapshot must be encrypted. When absent, it must not be.
 */
export interface EtcdClusterBootstrapRestoreSourceEncryption {
  /**
   * Secret in the same namespace. Its entry "key" has 32 random bytes in base64, which encrypt new snapshots. Every other entry is an older key of the same form, with which older snapshots can still be read.
   */
  keySecretRef: EtcdClusterBootstrapRestoreSourceEncryptionKeySecretRef;
}
/**
 * Where the snapshot is stored.
 */
export interface EtcdClusterBootstrapRestoreSource {
  /**
   * A bucket of an S3-compatible server.
   */
  s3?: EtcdClusterBootstrapRestoreSourceS3;
  /**
   * A PersistentVolumeClaim in the same namespace.
   */
  pvc?: EtcdClusterBootstrapRestoreSourcePvc;
  /**
   * Decrypts the snapshot. When present, the snapshot must be encrypted. When absent, it must not be.
   */
  encryption?: EtcdClusterBootstrapRestoreSourceEncryption;
}
/**
 * Begins with the data of a snapshot.
 */
export interface EtcdClusterBootstrapRestore {
  /**
   * Where the snapshot is stored.
   */
  source: EtcdClusterBootstrapRestoreSource;
}
/**
 * The data that the cluster begins with. It is read once, when the cluster forms, and cannot change once the cluster has formed. When absent, the cluster begins empty.
 */
export interface EtcdClusterBootstrap {
  /**
   * Begins with the data of a snapshot.
   */
  restore?: EtcdClusterBootstrapRestore;
}
/**
 * Takes over an etcd cluster that runs already, with its data and without an interruption: new members join it, then its old members leave. Afterwards this field has no effect.
 */
export interface EtcdClusterTakeover {
  /**
   * A Service in the same namespace that leads to all old members, usually the headless one of their StatefulSet. When absent, the Service with the name of this EtcdCluster, as the Go operator of this API makes it.
   */
  service?: string;
  /**
   * etcd's ID of that cluster, in lower-case hex. With it you consent to the takeover. While it is absent, the operator only checks that cluster, and the condition Stalled shows its ID. Remove the ID again before the first old member has left, and the new members leave instead.
   */
  clusterID?: string;
  /**
   * Set it if the old members run with --peer-auto-tls. Like them, the new members then check no certificate of a peer. When the last old member has left, they restart one by one and check them. Needs spec.tls.peer, with any CA.
   */
  peerAutoTLS?: boolean;
  /**
   * The only namespace in which to look for an older operator that still runs. When absent, such an operator in any namespace stops the takeover.
   */
  operatorNamespace?: string;
  /**
   * While true, no old member leaves. Old and new members then serve together until you remove this field.
   */
  keepOldMembers?: boolean;
}
/**
 * Secret in the same namespace with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, for temporary credentials, AWS_SESSION_TOKEN. When absent, the Pod logs in by the workload identity of serviceAccountName.
 */
export interface EtcdClusterRecoverySourceS3CredentialsSecretRef {
  /**
   * Its name.
   */
  name: string;
}
/**
 * Secret with ca.crt: CA certificates to trust for this server, in addition to the well-known ones.
 */
export interface EtcdClusterRecoverySourceS3CaBundleSecretRef {
  /**
   * Its name.
   */
  name: string;
}
/**
 * A bucket of an S3-compatible server.
 */
export interface EtcdClusterRecoverySourceS3 {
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
  credentialsSecretRef?: EtcdClusterRecoverySourceS3CredentialsSecretRef;
  /**
   * ServiceAccount of the Job's Pod, for a store that identifies Pods by it.
   */
  serviceAccountName?: string;
  /**
   * Secret with ca.crt: CA certificates to trust for this server, in addition to the well-known ones.
   */
  caBundleSecretRef?: EtcdClusterRecoverySourceS3CaBundleSecretRef;
  /**
   * When requests contain an additional checksum. WhenRequired when absent, since many servers refuse the checksums of WhenSupported.
   */
  checksums?: EtcdClusterRecoverySourceS3Checksums;
}
/**
 * A PersistentVolumeClaim in the same namespace.
 */
export interface EtcdClusterRecoverySourcePvc {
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
export interface EtcdClusterRecoverySourceEncryptionKeySecretRef {
  /**
   * Its name.
   */
  name: string;
}
/**
 * Decrypts the snapshot. When present, the snapshot must be encrypted. When absent, it must not be.
 */
export interface EtcdClusterRecoverySourceEncryption {
  /**
   * Secret in the same namespace. Its entry "key" has 32 random bytes in base64, which encrypt new snapshots. Every other entry is an older key of the same form, with which older snapshots can still be read.
   */
  keySecretRef: EtcdClusterRecoverySourceEncryptionKeySecretRef;
}
/**
 * Where the snapshot is stored, if the namespace has no EtcdSnapshot for it.
 */
export interface EtcdClusterRecoverySource {
  /**
   * A bucket of an S3-compatible server.
   */
  s3?: EtcdClusterRecoverySourceS3;
  /**
   * A PersistentVolumeClaim in the same namespace.
   */
  pvc?: EtcdClusterRecoverySourcePvc;
  /**
   * Decrypts the snapshot. When present, the snapshot must be encrypted. When absent, it must not be.
   */
  encryption?: EtcdClusterRecoverySourceEncryption;
}
/**
 * Your consent to continue with one surviving member, or with a stored snapshot, when the quorum is lost for good. All other data is given up. The message of the condition Available prints what to write here, when its reason is QuorumLost or AllDataLost. The consent counts for one cluster ID only, so it may stay here after the recovery.
 */
export interface EtcdClusterRecovery {
  /**
   * Name of the EtcdMember whose data the cluster continues with.
   */
  survivor?: string;
  /**
   * Name of the EtcdSnapshot that the cluster continues with. It must be a snapshot of this cluster, in the same namespace.
   */
  snapshot?: string;
  /**
   * Where the snapshot is stored, if the namespace has no EtcdSnapshot for it.
   */
  source?: EtcdClusterRecoverySource;
  /**
   * etcd's ID of the cluster that is given up, in lower-case hex. status.clusterID shows it.
   */
  clusterID: string;
  /**
   * Accepts that the last acknowledged writes may be lost.
   */
  acceptDataLoss: boolean;
}
/**
 * Where members keep their data.
 */
export interface EtcdClusterStorage {
  /**
   * Capacity for each member, as a quantity such as 8Gi: the size of its volume, or of its tmpfs. It can grow, but not shrink once the cluster has formed. 1Gi when absent.
   */
  size?: number | string;
  /**
   * Empty: each member has a PersistentVolumeClaim. Memory: each member has a tmpfs, which is fast and uses the memory of its node. A tmpfs is lost with its Pod, so all data is lost if a majority of the Pods is lost at once.
   */
  medium?: EtcdClusterStorageMedium;
  /**
   * StorageClass of the volumes. When absent, the default class. The empty string means no class, so a person must make the volumes beforehand. The field cannot be added, changed or removed once the cluster has formed.
   */
  storageClassName?: string;
  /**
   * What happens to the volumes after the EtcdCluster was deleted. Delete: they are deleted, at once or after the time in retainFor. Retain: they stay until a person deletes them. While they stay, the same EtcdCluster applied again continues on their data. Delete when absent.
   */
  retention?: EtcdClusterStorageRetention;
  /**
   * How long the volumes stay after the EtcdCluster was deleted: minutes, hours or days, such as 12h. 0h deletes them at once. 3d when absent, or 0h if retention is Delete. It has no effect if retention is Retain.
   */
  retainFor?: string;
}
/**
 * Labels and annotations for every object that is made for the cluster. The operator ignores keys of the group etcd-operator.cozystack.io and keys that it sets itself.
 */
export interface EtcdClusterAdditionalMetadata {
  /**
   * Labels.
   */
  labels?: {
    /**
     * Value of the label.
     */
    [k: string]: string;
  };
  /**
   * Annotations. Their values may have 32768 characters in all.
   */
  annotations?: {
    /**
     * Value of the annotation.
     */
    [k: string]: string;
  };
}
/**
 * Settings of etcd. An absent one has the default that its description names, or else that of etcd.
 */
export interface EtcdClusterOptions {
  /**
   * Largest size of the database in bytes. At this size etcd refuses writes until space is freed. 0 means etcd's default of 2 GiB. If you set none, a cluster that starts empty gets a quota that fits storage.size, at most 2 GiB, and other clusters get 2 GiB.
   */
  quotaBackendBytes?: number;
  /**
   * Whether autoCompactionRetention counts time (periodic) or revisions (revision).
   */
  autoCompactionMode?: EtcdClusterOptionsAutoCompactionMode;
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
  logLevel?: EtcdClusterOptionsLogLevel;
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
 * Settings of the Service for clients.
 */
export interface EtcdClusterClientService {
  /**
   * Which members the Service prefers: PreferClose and PreferSameZone those in the zone of the client, PreferSameNode those on its node, which needs Kubernetes 1.34. When absent, all alike.
   */
  trafficDistribution?: EtcdClusterClientServiceTrafficDistribution;
}
/**
 * Secret with the certificate that members show to clients: tls.crt, tls.key and ca.crt. It must be valid for every member that the cluster can ever have, see docs/guides/tls.md. With operatorClientSecretRef, clients must show a certificate that this ca.crt has signed.
 */
export interface EtcdClusterTlsClientServerSecretRef {
  /**
   * Name of the Secret.
   */
  name: string;
}
/**
 * Secret with the certificate that the operator shows to members: tls.crt and tls.key. If it is present, mutual TLS is on: members refuse clients without a certificate.
 */
export interface EtcdClusterTlsClientOperatorClientSecretRef {
  /**
   * Name of the Secret.
   */
  name: string;
}
/**
 * Issuer of the certificate that members show to clients.
 */
export interface EtcdClusterTlsClientCertManagerServerIssuerRef {
  /**
   * Name of the issuer.
   */
  name: string;
  /**
   * Issuer, which is in the namespace of the cluster, or ClusterIssuer.
   */
  kind?: EtcdClusterTlsClientCertManagerServerIssuerRefKind;
}
/**
 * Issuer of the certificate that the operator shows to members. If it is present, mutual TLS is on: members refuse clients without a certificate of this issuer.
 */
export interface EtcdClusterTlsClientCertManagerOperatorClientIssuerRef {
  /**
   * Name of the issuer.
   */
  name: string;
  /**
   * Issuer, which is in the namespace of the cluster, or ClusterIssuer.
   */
  kind?: EtcdClusterTlsClientCertManagerOperatorClientIssuerRefKind;
}
/**
 * Kind of the private keys. Each renewal makes a new key.
 */
export interface EtcdClusterTlsClientCertManagerPrivateKey {
  /**
   * ECDSA, or RSA if a client does not support ECDSA. Handshakes with RSA cost members more.
   */
  algorithm?: EtcdClusterTlsClientCertManagerPrivateKeyAlgorithm;
  /**
   * Bits of the key: 256, 384 or 521 for ECDSA (256 when absent), 2048, 3072 or 4096 for RSA (2048 when absent).
   */
  size?: number;
}
/**
 * Lets cert-manager also issue a client certificate for applications. status.connection.secretName names the Secret that has it.
 */
export interface EtcdClusterTlsClientCertManagerConsumer {
  /**
   * Common name of the certificate. The name of the cluster when absent. With spec.auth, the application acts as the etcd user of this name. With root, every application that mounts the Secret may do everything.
   */
  commonName?: string;
}
/**
 * Lets cert-manager issue and renew the certificates.
 */
export interface EtcdClusterTlsClientCertManager {
  /**
   * Issuer of the certificate that members show to clients.
   */
  serverIssuerRef: EtcdClusterTlsClientCertManagerServerIssuerRef;
  /**
   * Issuer of the certificate that the operator shows to members. If it is present, mutual TLS is on: members refuse clients without a certificate of this issuer.
   */
  operatorClientIssuerRef?: EtcdClusterTlsClientCertManagerOperatorClientIssuerRef;
  /**
   * More names by which clients reach the members, such as that of a load balancer. The certificate always contains the names of the Services and of every member.
   *
   * Items: A DNS name; its first label may be *.
   */
  dnsNames?: string[];
  /**
   * More IP addresses by which clients reach the members.
   *
   * Items: An IPv4 or IPv6 address.
   */
  ipAddresses?: string[];
  /**
   * How long a certificate is valid. 2160h when absent. You can change it at any time; cert-manager then issues a new certificate.
   */
  duration?: string;
  /**
   * How long before its end cert-manager renews a certificate. When absent, after two thirds of its life. No member restarts for a renewal.
   */
  renewBefore?: string;
  /**
   * Kind of the private keys. Each renewal makes a new key.
   */
  privateKey?: EtcdClusterTlsClientCertManagerPrivateKey;
  /**
   * Lets cert-manager also issue a client certificate for applications. status.connection.secretName names the Secret that has it.
   */
  consumer?: EtcdClusterTlsClientCertManagerConsumer;
}
/**
 * TLS between clients and members, with certificates from your own Secret or from cert-manager. When absent, clients connect without encryption.
 */
export interface EtcdClusterTlsClient {
  /**
   * Secret with the certificate that members show to clients: tls.crt, tls.key and ca.crt. It must be valid for every member that the cluster can ever have, see docs/guides/tls.md. With operatorClientSecretRef, clients must show a certificate that this ca.crt has signed.
   */
  serverSecretRef?: EtcdClusterTlsClientServerSecretRef;
  /**
   * Secret with the certificate that the operator shows to members: tls.crt and tls.key. If it is present, mutual TLS is on: members refuse clients without a certificate.
   */
  operatorClientSecretRef?: EtcdClusterTlsClientOperatorClientSecretRef;
  /**
   * Lets cert-manager issue and renew the certificates.
   */
  certManager?: EtcdClusterTlsClientCertManager;
}
/**
 * Secret with the certificate that members show to each other: tls.crt, tls.key and ca.crt. It must be valid for every member that the cluster can ever have, see docs/guides/tls.md.
 */
export interface EtcdClusterTlsPeerSecretRef {
  /**
   * Name of the Secret.
   */
  name: string;
}
/**
 * Issuer of the certificate that members show to each other. Any process with a certificate of its CA can join as a member, so use this CA for nothing else.
 */
export interface EtcdClusterTlsPeerCertManagerIssuerRef {
  /**
   * Name of the issuer.
   */
  name: string;
  /**
   * Issuer, which is in the namespace of the cluster, or ClusterIssuer.
   */
  kind?: EtcdClusterTlsPeerCertManagerIssuerRefKind;
}
/**
 * Kind of the private keys. Each renewal makes a new key.
 */
export interface EtcdClusterTlsPeerCertManagerPrivateKey {
  /**
   * ECDSA, or RSA if a client does not support ECDSA. Handshakes with RSA cost members more.
   */
  algorithm?: EtcdClusterTlsPeerCertManagerPrivateKeyAlgorithm;
  /**
   * Bits of the key: 256, 384 or 521 for ECDSA (256 when absent), 2048, 3072 or 4096 for RSA (2048 when absent).
   */
  size?: number;
}
/**
 * Lets cert-manager issue and renew the certificate.
 */
export interface EtcdClusterTlsPeerCertManager {
  /**
   * Issuer of the certificate that members show to each other. Any process with a certificate of its CA can join as a member, so use this CA for nothing else.
   */
  issuerRef: EtcdClusterTlsPeerCertManagerIssuerRef;
  /**
   * How long a certificate is valid. 2160h when absent. You can change it at any time; cert-manager then issues a new certificate.
   */
  duration?: string;
  /**
   * How long before its end cert-manager renews a certificate. When absent, after two thirds of its life. No member restarts for a renewal.
   */
  renewBefore?: string;
  /**
   * Kind of the private keys. Each renewal makes a new key.
   */
  privateKey?: EtcdClusterTlsPeerCertManagerPrivateKey;
}
/**
 * TLS between members. It is always mutual: a process without a certificate of the same CA cannot join. When absent, members connect to each other without encryption.
 */
export interface EtcdClusterTlsPeer {
  /**
   * Secret with the certificate that members show to each other: tls.crt, tls.key and ca.crt. It must be valid for every member that the cluster can ever have, see docs/guides/tls.md.
   */
  secretRef?: EtcdClusterTlsPeerSecretRef;
  /**
   * Lets cert-manager issue and renew the certificate.
   */
  certManager?: EtcdClusterTlsPeerCertManager;
}
/**
 * Encrypts the connections of clients and the connections between members, each by its own field. You can turn it on in a running cluster, and change its Secrets and issuers. You cannot turn it off once the cluster has formed.
 */
export interface EtcdClusterTls {
  /**
   * TLS between clients and members, with certificates from your own Secret or from cert-manager. When absent, clients connect without encryption.
   */
  client?: EtcdClusterTlsClient;
  /**
   * TLS between members. It is always mutual: a process without a certificate of the same CA cannot join. When absent, members connect to each other without encryption.
   */
  peer?: EtcdClusterTlsPeer;
}
/**
 * Secret of type kubernetes.io/basic-auth with root's password under the key password.
 */
export interface EtcdClusterAuthRootCredentialsSecretRef {
  /**
   * Name of the Secret.
   */
  name: string;
}
/**
 * Users and permissions in etcd. When enabled, the user root has the password of the Secret, and an edit of the Secret changes it. You can turn it on and off at any time.
 */
export interface EtcdClusterAuth {
  /**
   * Whether clients must log in. Needs spec.tls.client, since passwords would otherwise be sent unencrypted.
   */
  enabled?: boolean;
  /**
   * For data that was taken over or restored, and whose user root has no password. The operator logs in with its client certificate, which needs the common name root. It cannot turn authentication on in this way.
   */
  rootWithoutPassword?: boolean;
  /**
   * Secret of type kubernetes.io/basic-auth with root's password under the key password.
   */
  rootCredentialsSecretRef?: EtcdClusterAuthRootCredentialsSecretRef;
}
/**
 * Defragments members whose database files have much free space, one at a time. The operator makes the EtcdDefragPolicy <name>-of-claim from these fields. When absent, it defragments only a full database, and on request.
 */
export interface EtcdClusterDefragmentation {
  /**
   * Defragments a member with more free space than this in its database file. 200Mi when absent.
   */
  freeSpaceAbove?: number | string;
  /**
   * When the operator looks at the free space: a cron expression with five fields, in UTC. With "CRON_TZ=Europe/Berlin " before it, in that time zone. Every hour when absent.
   */
  schedule?: string;
  /**
   * While true, no run begins. Set it to turn off the default of a policy.
   */
  suspend?: boolean;
}
/**
 * One requirement on a label.
 */
export interface EtcdClusterNetworkPolicyClientPodSelectorMatchExpression {
  /**
   * Name of the label.
   */
  key: string;
  /**
   * How the label is compared with the values.
   */
  operator: EtcdClusterNetworkPolicyClientPodSelectorMatchExpressionOperator;
  /**
   * Values to compare with; none for Exists and DoesNotExist.
   *
   * Items: A value.
   */
  values?: string[];
}
/**
 * Pods with these labels, in the namespaces of namespaceSelector, or without it in that of the cluster.
 */
export interface EtcdClusterNetworkPolicyClientPodSelector {
  /**
   * Labels that must all be present with these values.
   */
  matchLabels?: {
    /**
     * Value of the label.
     */
    [k: string]: string;
  };
  /**
   * Requirements that must all hold.
   *
   * Items: One requirement on a label.
   */
  matchExpressions?: EtcdClusterNetworkPolicyClientPodSelectorMatchExpression[];
}
/**
 * One requirement on a label.
 */
export interface EtcdClusterNetworkPolicyClientNamespaceSelectorMatchExpression {
  /**
   * Name of the label.
   */
  key: string;
  /**
   * How the label is compared with the values.
   */
  operator: EtcdClusterNetworkPolicyClientNamespaceSelectorMatchExpressionOperator;
  /**
   * Values to compare with; none for Exists and DoesNotExist.
   *
   * Items: A value.
   */
  values?: string[];
}
/**
 * Namespaces with these labels. Each namespace has its name as label kubernetes.io/metadata.name.
 */
export interface EtcdClusterNetworkPolicyClientNamespaceSelector {
  /**
   * Labels that must all be present with these values.
   */
  matchLabels?: {
    /**
     * Value of the label.
     */
    [k: string]: string;
  };
  /**
   * Requirements that must all hold.
   *
   * Items: One requirement on a label.
   */
  matchExpressions?: EtcdClusterNetworkPolicyClientNamespaceSelectorMatchExpression[];
}
/**
 * Addresses outside of the Kubernetes cluster, or of nodes.
 */
export interface EtcdClusterNetworkPolicyClientIpBlock {
  /**
   * The addresses, such as 192.0.2.0/24.
   */
  cidr: string;
  /**
   * Addresses in cidr that are not meant.
   *
   * Items: Addresses, such as 192.0.2.0/28.
   */
  except?: string[];
}
/**
 * Pods or addresses, as in a rule of a NetworkPolicy.
 */
export interface EtcdClusterNetworkPolicyClient {
  /**
   * Pods with these labels, in the namespaces of namespaceSelector, or without it in that of the cluster.
   */
  podSelector?: EtcdClusterNetworkPolicyClientPodSelector;
  /**
   * Namespaces with these labels. Each namespace has its name as label kubernetes.io/metadata.name.
   */
  namespaceSelector?: EtcdClusterNetworkPolicyClientNamespaceSelector;
  /**
   * Addresses outside of the Kubernetes cluster, or of nodes.
   */
  ipBlock?: EtcdClusterNetworkPolicyClientIpBlock;
}
/**
 * One requirement on a label.
 */
export interface EtcdClusterNetworkPolicyMetricPodSelectorMatchExpression {
  /**
   * Name of the label.
   */
  key: string;
  /**
   * How the label is compared with the values.
   */
  operator: EtcdClusterNetworkPolicyMetricPodSelectorMatchExpressionOperator;
  /**
   * Values to compare with; none for Exists and DoesNotExist.
   *
   * Items: A value.
   */
  values?: string[];
}
/**
 * Pods with these labels, in the namespaces of namespaceSelector, or without it in that of the cluster.
 */
export interface EtcdClusterNetworkPolicyMetricPodSelector {
  /**
   * Labels that must all be present with these values.
   */
  matchLabels?: {
    /**
     * Value of the label.
     */
    [k: string]: string;
  };
  /**
   * Requirements that must all hold.
   *
   * Items: One requirement on a label.
   */
  matchExpressions?: EtcdClusterNetworkPolicyMetricPodSelectorMatchExpression[];
}
/**
 * One requirement on a label.
 */
export interface EtcdClusterNetworkPolicyMetricNamespaceSelectorMatchExpression {
  /**
   * Name of the label.
   */
  key: string;
  /**
   * How the label is compared with the values.
   */
  operator: EtcdClusterNetworkPolicyMetricNamespaceSelectorMatchExpressionOperator;
  /**
   * Values to compare with; none for Exists and DoesNotExist.
   *
   * Items: A value.
   */
  values?: string[];
}
/**
 * Namespaces with these labels. Each namespace has its name as label kubernetes.io/metadata.name.
 */
export interface EtcdClusterNetworkPolicyMetricNamespaceSelector {
  /**
   * Labels that must all be present with these values.
   */
  matchLabels?: {
    /**
     * Value of the label.
     */
    [k: string]: string;
  };
  /**
   * Requirements that must all hold.
   *
   * Items: One requirement on a label.
   */
  matchExpressions?: EtcdClusterNetworkPolicyMetricNamespaceSelectorMatchExpression[];
}
/**
 * Addresses outside of the Kubernetes cluster, or of nodes.
 */
export interface EtcdClusterNetworkPolicyMetricIpBlock {
  /**
   * The addresses, such as 192.0.2.0/24.
   */
  cidr: string;
  /**
   * Addresses in cidr that are not meant.
   *
   * Items: Addresses, such as 192.0.2.0/28.
   */
  except?: string[];
}
/**
 * Pods or addresses, as in a rule of a NetworkPolicy.
 */
export interface EtcdClusterNetworkPolicyMetric {
  /**
   * Pods with these labels, in the namespaces of namespaceSelector, or without it in that of the cluster.
   */
  podSelector?: EtcdClusterNetworkPolicyMetricPodSelector;
  /**
   * Namespaces with these labels. Each namespace has its name as label kubernetes.io/metadata.name.
   */
  namespaceSelector?: EtcdClusterNetworkPolicyMetricNamespaceSelector;
  /**
   * Addresses outside of the Kubernetes cluster, or of nodes.
   */
  ipBlock?: EtcdClusterNetworkPolicyMetricIpBlock;
}
/**
 * Makes a NetworkPolicy that lets only some Pods connect to the members: other members, the operator, the Pods that take snapshots, and those named here. When absent, every Pod can connect. It needs a network plug-in that enforces NetworkPolicies. You can add, change and remove it at any time; no member restarts.
 */
export interface EtcdClusterNetworkPolicy {
  /**
   * Who may connect as a client, on port 2379. When absent, all Pods in the namespace of the cluster. With an empty list, no application.
   *
   * Items: Pods or addresses, as in a rule of a NetworkPolicy.
   */
  clients?: EtcdClusterNetworkPolicyClient[];
  /**
   * Who may read the metrics of members, on port 2381, such as the namespace of Prometheus. When absent, only the operator.
   *
   * Items: Pods or addresses, as in a rule of a NetworkPolicy.
   */
  metrics?: EtcdClusterNetworkPolicyMetric[];
}
/**
 * Where the etcd image comes from.
 */
export interface EtcdClusterImage {
  /**
   * Repository of the image, without tag or digest: spec.version decides the tag. When absent, the operator uses the repository that it was installed with.
   */
  repository?: string;
}
export interface EtcdClusterCrossplaneCompositionRef {
  name: string;
}
export interface EtcdClusterCrossplaneCompositionSelector {
  matchLabels: {
    [k: string]: string;
  };
}
export interface EtcdClusterCrossplaneCompositionRevisionRef {
  name: string;
}
export interface EtcdClusterCrossplaneCompositionRevisionSelector {
  matchLabels: {
    [k: string]: string;
  };
}
export interface EtcdClusterCrossplaneResourceRef {
  apiVersion: string;
  name?: string;
  kind: string;
}
/**
 * Configures how Crossplane will reconcile this composite resource
 */
export interface EtcdClusterCrossplane {
  compositionRef?: EtcdClusterCrossplaneCompositionRef;
  compositionSelector?: EtcdClusterCrossplaneCompositionSelector;
  compositionRevisionRef?: EtcdClusterCrossplaneCompositionRevisionRef;
  compositionRevisionSelector?: EtcdClusterCrossplaneCompositionRevisionSelector;
  compositionUpdatePolicy?: EtcdClusterCrossplaneCompositionUpdatePolicy;
  resourceRefs?: EtcdClusterCrossplaneResourceRef[];
}
/**
 * What the cluster should be.
 */
export interface EtcdClusterSpec {
  /**
   * Number of voting members, 0 to 9. Choose an odd number: 3 members survive the loss of one, 5 the loss of two. 0 pauses a cluster that has its data on volumes: its Pods are deleted, and each member keeps its identity and data.
   */
  replicas?: number;
  /**
   * Takes snapshots of this cluster by a schedule, the first one as soon as the cluster serves. The operator makes an EtcdSnapshotSchedule of the same name from these fields.
   */
  backup?: EtcdClusterBackup;
  /**
   * The data that the cluster begins with. It is read once, when the cluster forms, and cannot change once the cluster has formed. When absent, the cluster begins empty.
   */
  bootstrap?: EtcdClusterBootstrap;
  /**
   * Takes over an etcd cluster that runs already, with its data and without an interruption: new members join it, then its old members leave. Afterwards this field has no effect.
   */
  takeover?: EtcdClusterTakeover;
  /**
   * Your consent to continue with one surviving member, or with a stored snapshot, when the quorum is lost for good. All other data is given up. The message of the condition Available prints what to write here, when its reason is QuorumLost or AllDataLost. The consent counts for one cluster ID only, so it may stay here after the recovery.
   */
  recovery?: EtcdClusterRecovery;
  /**
   * The version of etcd that the members run: three numbers without a leading v. The tag of the image is the same with a leading v.
   */
  version: string;
  /**
   * Where members keep their data.
   */
  storage?: EtcdClusterStorage;
  /**
   * CPU and memory of each member's etcd container, as in a Pod. When absent, the operator requests 100m CPU and 128Mi memory and sets no limits.
   */
  resources?: ResourceRequirements;
  /**
   * Where members may run, as in a Pod. When absent, members prefer nodes that hold no other member of the cluster.
   */
  affinity?: Affinity;
  /**
   * How members are spread over zones, nodes and other places, as in a Pod. When absent, members are spread over zones as far as possible. A constraint without a labelSelector counts the members of this cluster.
   */
  topologySpreadConstraints?: TopologySpreadConstraint[];
  /**
   * Taints of nodes that members tolerate, as in a Pod.
   */
  tolerations?: Toleration[];
  /**
   * Labels that a node must carry to run a member.
   */
  nodeSelector?: {
    /**
     * Value of the label.
     */
    [k: string]: string;
  };
  /**
   * PriorityClass of the members' Pods.
   */
  priorityClassName?: string;
  /**
   * Labels and annotations for every object that is made for the cluster. The operator ignores keys of the group etcd-operator.cozystack.io and keys that it sets itself.
   */
  additionalMetadata?: EtcdClusterAdditionalMetadata;
  /**
   * Settings of etcd. An absent one has the default that its description names, or else that of etcd.
   */
  options?: EtcdClusterOptions;
  /**
   * Settings of etcd by the names of its flags, as in manifests for the Go operator of this API. Only flags that options has, too. If a setting is in both, options counts.
   */
  extraArgs?: {
    /**
     * Value of the flag.
     */
    [k: string]: string;
  };
  /**
   * Settings of the Service for clients.
   */
  clientService?: EtcdClusterClientService;
  /**
   * Encrypts the connections of clients and the connections between members, each by its own field. You can turn it on in a running cluster, and change its Secrets and issuers. You cannot turn it off once the cluster has formed.
   */
  tls?: EtcdClusterTls;
  /**
   * Users and permissions in etcd. When enabled, the user root has the password of the Secret, and an edit of the Secret changes it. You can turn it on and off at any time.
   */
  auth?: EtcdClusterAuth;
  /**
   * Defragments members whose database files have much free space, one at a time. The operator makes the EtcdDefragPolicy <name>-of-claim from these fields. When absent, it defragments only a full database, and on request.
   */
  defragmentation?: EtcdClusterDefragmentation;
  /**
   * Makes a NetworkPolicy that lets only some Pods connect to the members: other members, the operator, the Pods that take snapshots, and those named here. When absent, every Pod can connect. It needs a network plug-in that enforces NetworkPolicies. You can add, change and remove it at any time; no member restarts.
   */
  networkPolicy?: EtcdClusterNetworkPolicy;
  /**
   * Secrets for pulling the image, in the namespace of the cluster.
   */
  imagePullSecrets?: LocalObjectReference[];
  /**
   * Where the etcd image comes from.
   */
  image?: EtcdClusterImage;
  /**
   * Seconds after which the operator reports an unfinished change as late. It continues to work on the change. 600 when absent.
   */
  progressDeadlineSeconds?: number;
  /**
   * Configures how Crossplane will reconcile this composite resource
   */
  crossplane?: EtcdClusterCrossplane;
}
/**
 * The latest snapshots and proofs of spec.backup. The condition BackupHealthy says whether all is well.
 */
export interface EtcdClusterBackups {
  /**
   * The EtcdSnapshot that was last begun.
   */
  lastSnapshot?: string;
  /**
   * When the last complete snapshot was taken.
   */
  lastSuccessfulTime?: string;
  /**
   * When the last proof ended.
   */
  lastProofTime?: string;
  /**
   * Result of that proof: Passed, Failed or Blocked.
   */
  lastProofResult?: string;
  /**
   * When a proof last passed.
   */
  lastProvenTime?: string;
}
/**
 * What the EtcdPolicies of the platform team mean for this cluster.
 */
export interface EtcdClusterPolicy {
  /**
   * The policies that are for this namespace.
   */
  matched?: string[];
  /**
   * Each field that the cluster has from a policy, with the name of that policy.
   */
  given?: {
    [k: string]: string;
  };
  /**
   * By policy: what its limits do not allow. Nothing happens to a cluster that exists.
   */
  violations?: {
    [k: string]: string;
  };
  /**
   * By policy: fields that the cluster gets with the next edit of its spec.
   */
  waiting?: {
    [k: string]: string;
  };
  /**
   * By policy in mode Audit: fields that the cluster would get in mode Enforce.
   */
  audited?: {
    [k: string]: string;
  };
}
/**
 * What an application needs to connect to this cluster: names of objects in the same namespace.
 */
export interface EtcdClusterConnection {
  /**
   * ConfigMap with the keys endpoints and, with TLS, ca.crt. Clients verify the members with ca.crt. While the CA changes, it contains the old and the new one.
   */
  configMapName?: string;
  /**
   * Secret with the client certificate for applications: tls.crt, tls.key and ca.crt. It always has the certificate that members accept now. Present with spec.tls.client.certManager.consumer.
   */
  secretName?: string;
}
export interface EtcdClusterCondition {
  lastTransitionTime: string;
  message?: string;
  reason: string;
  status: string;
  type: string;
  observedGeneration?: number;
}
/**
 * The state of the cluster, as the runtime found it. Crossplane adds conditions.
 */
export interface EtcdClusterStatus {
  /**
   * The metadata.generation that this status describes. It is behind while the operator has not taken up a change yet.
   */
  observedGeneration?: number;
  /**
   * The state of the cluster in one word. Pending and Bootstrapping: it forms. Running: it is as you asked. Updating, Growing, Shrinking: a change of the claim is under way. Moving: a member leaves a node that is being drained. Restoring: it gets the data of a snapshot or survivor. Paused and Resuming: replicas is 0, or was. Degraded: a member is down that nobody stopped on purpose. QuorumLost and Failed: it needs help. The conditions say why.
   */
  phase?: string;
  /**
   * Members that serve / members asked for, as in 3/3.
   */
  members?: string;
  /**
   * Number of members that serve clients. The scale subresource shows it as replicas.
   */
  readyMembers?: number;
  /**
   * Label selector of the members' Pods, for the scale subresource.
   */
  selector?: string;
  /**
   * etcd's cluster ID in lower-case hex. Once it is set, the operator never bootstraps the cluster again.
   */
  clusterID?: string;
  /**
   * The etcd version that runs, or the lowest and the highest while members run different ones.
   */
  version?: string;
  /**
   * Name of the EtcdMember that leads.
   */
  leader?: string;
  /**
   * Members that etcd lists as voters.
   */
  voters?: number;
  /**
   * Members that etcd lists as learners, which do not vote yet.
   */
  learners?: number;
  /**
   * Members of the cluster that is being taken over which have not left yet.
   */
  oldMembers?: number;
  /**
   * The latest snapshots and proofs of spec.backup. The condition BackupHealthy says whether all is well.
   */
  backups?: EtcdClusterBackups;
  /**
   * What the EtcdPolicies of the platform team mean for this cluster.
   */
  policy?: EtcdClusterPolicy;
  /**
   * What an application needs to connect to this cluster: names of objects in the same namespace.
   */
  connection?: EtcdClusterConnection;
  /**
   * Phase of a change of the CA: TrustingBoth, Announcing, Delivering or DroppingOld. Absent while no CA changes.
   */
  caChange?: string;
  /**
   * When the first of the certificates in use expires, unless it is renewed before.
   */
  certificatesExpireAt?: string;
  /**
   * Whether etcd asks clients to log in.
   */
  authEnabled?: boolean;
  /**
   * What the cluster continued with after it last lost its quorum, and what was lost. status.recovered of the EtcdQuorum lists every recovery.
   */
  lastRecovery?: string;
  /**
   * The last value of the annotation crossplane.io/reconcile-requested-at that Crossplane acted on.
   */
  lastHandledReconcileAt?: string;
  /**
   * Conditions of the resource.
   */
  conditions?: EtcdClusterCondition[];
}
