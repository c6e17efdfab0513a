// Generated from runtime/crds/etcdquorum.yaml by npm run generate. Change that file, not this one.

import type { ObjectMeta } from 'kubernetes-types/meta/v1.js';

/**
 * Empty for volumes, Memory for tmpfs.
 */
export type EtcdQuorumMedium = '' | 'Memory';
/**
 * Copied from spec.storage.ifExists of the EtcdCluster.
 */
export type EtcdQuorumIfVolumesExist = 'Wait' | 'Ignore';
/**
 * What to do about a slow member. Defaults to Avoid.
 */
export type EtcdQuorumSlowMembers = 'Avoid' | 'Report' | 'Ignore';
/**
 * When to send additional request checksums. Defaults to WhenRequired, because many servers reject those of WhenSupported.
 */
export type EtcdQuorumRestoreSourceS3Checksums = 'WhenRequired' | 'WhenSupported';
/**
 * What to do if there are any.
 */
export type EtcdQuorumBackupIfExists = 'Restore' | 'Wait' | 'Ignore';
/**
 * When to send additional request checksums. Defaults to WhenRequired, because many servers reject those of WhenSupported.
 */
export type EtcdQuorumBackupSecondS3Checksums = 'WhenRequired' | 'WhenSupported';
/**
 * AES256 for server-managed keys, or aws:kms for a KMS key.
 */
export type EtcdQuorumBackupSecondS3ServerSideEncryptionMode = 'AES256' | 'aws:kms';
/**
 * When to send additional request checksums. Defaults to WhenRequired, because many servers reject those of WhenSupported.
 */
export type EtcdQuorumBackupDestinationS3Checksums = 'WhenRequired' | 'WhenSupported';
/**
 * AES256 for server-managed keys, or aws:kms for a KMS key.
 */
export type EtcdQuorumBackupDestinationS3ServerSideEncryptionMode = 'AES256' | 'aws:kms';
/**
 * Whether the old members are replaced at once or adopted.
 */
export type EtcdQuorumTakeoverMode = 'Join' | 'InPlace';
/**
 * When to send additional request checksums. Defaults to WhenRequired, because many servers reject those of WhenSupported.
 */
export type EtcdQuorumRecoverySourceS3Checksums = 'WhenRequired' | 'WhenSupported';
/**
 * Secret if the user provides the Secrets, or CertManager.
 */
export type EtcdQuorumTlsClientSource = 'Secret' | 'CertManager';
/**
 * Key algorithm.
 */
export type EtcdQuorumTlsClientUserCertificatesPrivateKeyAlgorithm = 'ECDSA' | 'RSA';
/**
 * Secret if the user provides the Secret, CertManager, or Generated if the operator creates it.
 */
export type EtcdQuorumTlsPeerSource = 'Secret' | 'CertManager' | 'Generated';
/**
 * How to compare the label.
 */
export type EtcdQuorumAuthAllowUserNamespaceSelectorMatchExpressionOperator =
  'In' | 'NotIn' | 'Exists' | 'DoesNotExist';
/**
 * The most that an EtcdUser may ask for. Defaults to ReadWrite.
 */
export type EtcdQuorumAuthAllowUserAccess = 'Read' | 'ReadWrite';
/**
 * Summary of the cluster's state. Updating, Growing, Shrinking, Moving, Restoring and Resuming are planned changes, whereas Degraded is an unplanned failure.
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
 * Complete: the cluster serves the restored data. Failed: it keeps its previous data.
 */
export type EtcdQuorumPastRestoreOutcome = 'Complete' | 'Failed';
/**
 * Where the revision was read: the client port, the metrics port if the member has since restarted, or, as a lower bound, the annotation of a volume copied from another namespace.
 */
export type EtcdQuorumSurvivorSource = 'status' | 'metrics' | 'volume';
/**
 * Whether it is a member, a stored snapshot or the continuous backup.
 */
export type EtcdQuorumFurthestKind = 'Survivor' | 'Snapshot' | 'Archive';
/**
 * TrustingBoth: members restart to trust the old and the new CA. Announcing: clients get time to pick up both. Delivering: members receive the new certificate. DroppingOld: members restart to trust only the new CA.
 */
export type EtcdQuorumCaChangePhase = 'TrustingBoth' | 'Announcing' | 'Delivering' | 'DroppingOld';
export type EtcdQuorumCaChangeCertificate = 'server' | 'client' | 'peer' | 'consumer' | 'gateway';
export type EtcdQuorumPendingTLS = 'Client' | 'Mutual' | 'Peer';
/**
 * Its state before. A member that was Failing with the previous settings does not end the attempt by failing again.
 */
export type EtcdQuorumTrialMemberWas = 'Serving' | 'Joining' | 'Down' | 'Failing';
/**
 * What requires the replacement.
 */
export type EtcdQuorumSurgePurpose = 'Deletion' | 'Rollout' | 'Volume' | 'Rebalance';
/**
 * True, False or Unknown.
 */
export type EtcdQuorumConditionStatus = 'True' | 'False' | 'Unknown';

/**
 * EtcdQuorum is the operator's record of one etcd cluster: its identity, current operation and last decision. It is managed by the operator; do not edit it.
 */
export interface EtcdQuorum {
  apiVersion: 'etcd-operator.cozystack.io/v1alpha2';
  kind: 'EtcdQuorum';
  metadata: ObjectMeta;
  /**
   * Desired state of the cluster as a whole.
   */
  spec: EtcdQuorumSpec;
  /**
   * Observed state of the cluster. The composition functions copy parts of it to the EtcdCluster's status.
   */
  status?: EtcdQuorumStatus;
}
/**
 * Secret in the same namespace with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, for temporary credentials, AWS_SESSION_TOKEN. If unset, the Pod uses the workload identity of serviceAccountName.
 */
export interface EtcdQuorumRestoreSourceS3CredentialsSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
 */
export interface EtcdQuorumRestoreSourceS3CaBundleSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * An S3-compatible bucket.
 */
export interface EtcdQuorumRestoreSourceS3 {
  /**
   * URL of the server, such as https://s3.example.org.
   */
  endpoint: string;
  /**
   * Name of an existing bucket.
   */
  bucket: string;
  /**
   * Full object key, as shown in the EtcdSnapshot's status.artifact.uri. With archive, the archive's directory.
   */
  key: string;
  /**
   * Region used to sign requests. Defaults to us-east-1.
   */
  region?: string;
  /**
   * Whether to use path-style rather than virtual-hosted-style URLs. Defaults to true.
   */
  forcePathStyle?: boolean;
  /**
   * Secret in the same namespace with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, for temporary credentials, AWS_SESSION_TOKEN. If unset, the Pod uses the workload identity of serviceAccountName.
   */
  credentialsSecretRef?: EtcdQuorumRestoreSourceS3CredentialsSecretRef;
  /**
   * ServiceAccount of the Job's Pod, for workload identity.
   */
  serviceAccountName?: string;
  /**
   * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
   */
  caBundleSecretRef?: EtcdQuorumRestoreSourceS3CaBundleSecretRef;
  /**
   * When to send additional request checksums. Defaults to WhenRequired, because many servers reject those of WhenSupported.
   */
  checksums?: EtcdQuorumRestoreSourceS3Checksums;
}
/**
 * Secret in the same namespace with AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_URL. If unset, the Pod uses the workload identity of serviceAccountName.
 */
export interface EtcdQuorumRestoreSourceAzureCredentialsSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
 */
export interface EtcdQuorumRestoreSourceAzureCaBundleSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * A container of Azure Blob Storage.
 */
export interface EtcdQuorumRestoreSourceAzure {
  /**
   * URL of the storage account, without the container, such as https://ACCOUNT.blob.core.windows.net.
   */
  endpoint: string;
  /**
   * Name of an existing container.
   */
  container: string;
  /**
   * Full object key, as shown in the EtcdSnapshot's status.artifact.uri. With archive, the archive's directory.
   */
  key: string;
  /**
   * Secret in the same namespace with AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_URL. If unset, the Pod uses the workload identity of serviceAccountName.
   */
  credentialsSecretRef?: EtcdQuorumRestoreSourceAzureCredentialsSecretRef;
  /**
   * ServiceAccount of the Job's Pod, for workload identity.
   */
  serviceAccountName?: string;
  /**
   * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
   */
  caBundleSecretRef?: EtcdQuorumRestoreSourceAzureCaBundleSecretRef;
}
/**
 * Secret in the same namespace with a service account key in credentials.json. If unset, the Pod uses the workload identity of serviceAccountName.
 */
export interface EtcdQuorumRestoreSourceGcsCredentialsSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
 */
export interface EtcdQuorumRestoreSourceGcsCaBundleSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * A bucket of Google Cloud Storage.
 */
export interface EtcdQuorumRestoreSourceGcs {
  /**
   * A regional, private or sovereign endpoint. Defaults to https://storage.googleapis.com.
   */
  endpoint?: string;
  /**
   * Name of an existing bucket.
   */
  bucket: string;
  /**
   * Full object key, as shown in the EtcdSnapshot's status.artifact.uri. With archive, the archive's directory.
   */
  key: string;
  /**
   * Secret in the same namespace with a service account key in credentials.json. If unset, the Pod uses the workload identity of serviceAccountName.
   */
  credentialsSecretRef?: EtcdQuorumRestoreSourceGcsCredentialsSecretRef;
  /**
   * ServiceAccount of the Job's Pod, for workload identity.
   */
  serviceAccountName?: string;
  /**
   * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
   */
  caBundleSecretRef?: EtcdQuorumRestoreSourceGcsCaBundleSecretRef;
  /**
   * Outside GKE, the provider that accepts the tokens of serviceAccountName: projects/PROJECT_NUMBER/locations/global/workloadIdentityPools/POOL/providers/PROVIDER.
   */
  workloadIdentityProvider?: string;
}
/**
 * A PersistentVolumeClaim in the same namespace.
 */
export interface EtcdQuorumRestoreSourcePvc {
  /**
   * Object name.
   */
  claimName: string;
  /**
   * Path of the file on the volume, as shown in the EtcdSnapshot's status.artifact.uri. With archive, the archive's directory.
   */
  subPath: string;
}
/**
 * Secret in the same namespace. Its "key" entry holds 32 random bytes in base64 and encrypts new snapshots. Any other entries are previous keys in the same format, used to decrypt older snapshots.
 */
export interface EtcdQuorumRestoreSourceEncryptionKeySecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Decrypts the snapshot or archive. Must be set if, and only if, it is encrypted. For the cluster's own archive, defaults to that of the backup destination.
 */
export interface EtcdQuorumRestoreSourceEncryption {
  /**
   * Secret in the same namespace. Its "key" entry holds 32 random bytes in base64 and encrypts new snapshots. Any other entries are previous keys in the same format, used to decrypt older snapshots.
   */
  keySecretRef: EtcdQuorumRestoreSourceEncryptionKeySecretRef;
}
/**
 * Restores from a continuous backup instead of a snapshot. With a store, its key or subPath is the archive's directory, as shown in status.backups.archive.uri. Without one, the cluster's own archive is used, which a new cluster does not have.
 */
export interface EtcdQuorumRestoreSourceArchive {
  /**
   * Restores the data as it was at this time, such as 2026-12-24T09:14:00Z or 2026-12-24 10:14:00+01:00.
   */
  time?: string;
  /**
   * Restores the data as it was at this revision, in decimal and in quotes.
   */
  revision?: string;
  /**
   * Restores the last archived revision.
   */
  latest?: boolean;
  /**
   * Restores the final revision of a cluster that was paused or deleted, so that no write is lost. A new cluster waits until the archive is closed.
   */
  closed?: boolean;
  /**
   * The etcd cluster ID whose history is restored; each restore or recovery starts a new one. For the cluster's own archive, defaults to the ID that is being replaced. Otherwise it is required if several histories contain the time or revision, or if none replaces all the others.
   */
  clusterID?: string;
}
/**
 * Storage location for snapshots.
 */
export interface EtcdQuorumRestoreSource {
  /**
   * An S3-compatible bucket.
   */
  s3?: EtcdQuorumRestoreSourceS3;
  /**
   * A container of Azure Blob Storage.
   */
  azure?: EtcdQuorumRestoreSourceAzure;
  /**
   * A bucket of Google Cloud Storage.
   */
  gcs?: EtcdQuorumRestoreSourceGcs;
  /**
   * A PersistentVolumeClaim in the same namespace.
   */
  pvc?: EtcdQuorumRestoreSourcePvc;
  /**
   * Decrypts the snapshot or archive. Must be set if, and only if, it is encrypted. For the cluster's own archive, defaults to that of the backup destination.
   */
  encryption?: EtcdQuorumRestoreSourceEncryption;
  /**
   * Accepts a copy of a member's member/snap/db, which lacks the hash that ends a snapshot. Damage to such a file can go undetected, and it lacks any writes that were only in the member's write-ahead log. A file that has a hash is still checked against it.
   */
  skipHashCheck?: boolean;
  /**
   * Restores from a continuous backup instead of a snapshot. With a store, its key or subPath is the archive's directory, as shown in status.backups.archive.uri. Without one, the cluster's own archive is used, which a new cluster does not have.
   */
  archive?: EtcdQuorumRestoreSourceArchive;
}
/**
 * Initializes the cluster from a snapshot.
 */
export interface EtcdQuorumRestore {
  /**
   * Confirms the restore although the backup destination holds other data of this cluster. Set it to the cluster ID that the BackupExists reason names.
   */
  replaces?: string;
  /**
   * Storage location for snapshots.
   */
  source: EtcdQuorumRestoreSource;
}
/**
 * Secret in the same namespace with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, for temporary credentials, AWS_SESSION_TOKEN. If unset, the Pod uses the workload identity of serviceAccountName.
 */
export interface EtcdQuorumBackupSecondS3CredentialsSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
 */
export interface EtcdQuorumBackupSecondS3CaBundleSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Server-side encryption to request.
 */
export interface EtcdQuorumBackupSecondS3ServerSideEncryption {
  /**
   * AES256 for server-managed keys, or aws:kms for a KMS key.
   */
  mode: EtcdQuorumBackupSecondS3ServerSideEncryptionMode;
  /**
   * ID of the KMS key.
   */
  kmsKeyID?: string;
}
/**
 * An S3-compatible bucket.
 */
export interface EtcdQuorumBackupSecondS3 {
  /**
   * URL of the server, such as https://s3.example.org.
   */
  endpoint: string;
  /**
   * Name of an existing bucket.
   */
  bucket: string;
  /**
   * Object key prefix. The full key is <prefix>/<namespace>/<cluster>/<name>-<uid>.db, as shown in the EtcdSnapshot's status.artifact.uri.
   */
  key?: string;
  /**
   * Region used to sign requests. Defaults to us-east-1.
   */
  region?: string;
  /**
   * Whether to use path-style rather than virtual-hosted-style URLs. Defaults to true.
   */
  forcePathStyle?: boolean;
  /**
   * Secret in the same namespace with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, for temporary credentials, AWS_SESSION_TOKEN. If unset, the Pod uses the workload identity of serviceAccountName.
   */
  credentialsSecretRef?: EtcdQuorumBackupSecondS3CredentialsSecretRef;
  /**
   * ServiceAccount of the Job's Pod, for workload identity.
   */
  serviceAccountName?: string;
  /**
   * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
   */
  caBundleSecretRef?: EtcdQuorumBackupSecondS3CaBundleSecretRef;
  /**
   * When to send additional request checksums. Defaults to WhenRequired, because many servers reject those of WhenSupported.
   */
  checksums?: EtcdQuorumBackupSecondS3Checksums;
  /**
   * Server-side encryption to request.
   */
  serverSideEncryption?: EtcdQuorumBackupSecondS3ServerSideEncryption;
}
/**
 * Secret in the same namespace with AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_URL. If unset, the Pod uses the workload identity of serviceAccountName.
 */
export interface EtcdQuorumBackupSecondAzureCredentialsSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
 */
export interface EtcdQuorumBackupSecondAzureCaBundleSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * A container of Azure Blob Storage.
 */
export interface EtcdQuorumBackupSecondAzure {
  /**
   * URL of the storage account, without the container, such as https://ACCOUNT.blob.core.windows.net.
   */
  endpoint: string;
  /**
   * Name of an existing container.
   */
  container: string;
  /**
   * Object key prefix. The full key is <prefix>/<namespace>/<cluster>/<name>-<uid>.db, as shown in the EtcdSnapshot's status.artifact.uri.
   */
  key?: string;
  /**
   * Secret in the same namespace with AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_URL. If unset, the Pod uses the workload identity of serviceAccountName.
   */
  credentialsSecretRef?: EtcdQuorumBackupSecondAzureCredentialsSecretRef;
  /**
   * ServiceAccount of the Job's Pod, for workload identity.
   */
  serviceAccountName?: string;
  /**
   * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
   */
  caBundleSecretRef?: EtcdQuorumBackupSecondAzureCaBundleSecretRef;
}
/**
 * Secret in the same namespace with a service account key in credentials.json. If unset, the Pod uses the workload identity of serviceAccountName.
 */
export interface EtcdQuorumBackupSecondGcsCredentialsSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
 */
export interface EtcdQuorumBackupSecondGcsCaBundleSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * A bucket of Google Cloud Storage.
 */
export interface EtcdQuorumBackupSecondGcs {
  /**
   * A regional, private or sovereign endpoint. Defaults to https://storage.googleapis.com.
   */
  endpoint?: string;
  /**
   * Name of an existing bucket.
   */
  bucket: string;
  /**
   * Object key prefix. The full key is <prefix>/<namespace>/<cluster>/<name>-<uid>.db, as shown in the EtcdSnapshot's status.artifact.uri.
   */
  key?: string;
  /**
   * Secret in the same namespace with a service account key in credentials.json. If unset, the Pod uses the workload identity of serviceAccountName.
   */
  credentialsSecretRef?: EtcdQuorumBackupSecondGcsCredentialsSecretRef;
  /**
   * ServiceAccount of the Job's Pod, for workload identity.
   */
  serviceAccountName?: string;
  /**
   * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
   */
  caBundleSecretRef?: EtcdQuorumBackupSecondGcsCaBundleSecretRef;
  /**
   * Outside GKE, the provider that accepts the tokens of serviceAccountName: projects/PROJECT_NUMBER/locations/global/workloadIdentityPools/POOL/providers/PROVIDER.
   */
  workloadIdentityProvider?: string;
}
/**
 * A PersistentVolumeClaim in the same namespace.
 */
export interface EtcdQuorumBackupSecondPvc {
  /**
   * Object name.
   */
  claimName: string;
  /**
   * Directory on the volume under which snapshots are stored.
   */
  subPath?: string;
}
/**
 * Secret in the same namespace. Its "key" entry holds 32 random bytes in base64 and encrypts new snapshots. Any other entries are previous keys in the same format, used to decrypt older snapshots.
 */
export interface EtcdQuorumBackupSecondEncryptionKeySecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Encrypts the database before it leaves the Pod, in addition to any encryption by the store.
 */
export interface EtcdQuorumBackupSecondEncryption {
  /**
   * Secret in the same namespace. Its "key" entry holds 32 random bytes in base64 and encrypts new snapshots. Any other entries are previous keys in the same format, used to decrypt older snapshots.
   */
  keySecretRef: EtcdQuorumBackupSecondEncryptionKeySecretRef;
}
/**
 * The destination of the second store.
 */
export interface EtcdQuorumBackupSecond {
  /**
   * An S3-compatible bucket.
   */
  s3?: EtcdQuorumBackupSecondS3;
  /**
   * A container of Azure Blob Storage.
   */
  azure?: EtcdQuorumBackupSecondAzure;
  /**
   * A bucket of Google Cloud Storage.
   */
  gcs?: EtcdQuorumBackupSecondGcs;
  /**
   * A PersistentVolumeClaim in the same namespace.
   */
  pvc?: EtcdQuorumBackupSecondPvc;
  /**
   * Encrypts the database before it leaves the Pod, in addition to any encryption by the store.
   */
  encryption?: EtcdQuorumBackupSecondEncryption;
}
/**
 * Secret in the same namespace with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, for temporary credentials, AWS_SESSION_TOKEN. If unset, the Pod uses the workload identity of serviceAccountName.
 */
export interface EtcdQuorumBackupDestinationS3CredentialsSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
 */
export interface EtcdQuorumBackupDestinationS3CaBundleSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Server-side encryption to request.
 */
export interface EtcdQuorumBackupDestinationS3ServerSideEncryption {
  /**
   * AES256 for server-managed keys, or aws:kms for a KMS key.
   */
  mode: EtcdQuorumBackupDestinationS3ServerSideEncryptionMode;
  /**
   * ID of the KMS key.
   */
  kmsKeyID?: string;
}
/**
 * An S3-compatible bucket.
 */
export interface EtcdQuorumBackupDestinationS3 {
  /**
   * URL of the server, such as https://s3.example.org.
   */
  endpoint: string;
  /**
   * Name of an existing bucket.
   */
  bucket: string;
  /**
   * Object key prefix. The full key is <prefix>/<namespace>/<cluster>/<name>-<uid>.db, as shown in the EtcdSnapshot's status.artifact.uri.
   */
  key?: string;
  /**
   * Region used to sign requests. Defaults to us-east-1.
   */
  region?: string;
  /**
   * Whether to use path-style rather than virtual-hosted-style URLs. Defaults to true.
   */
  forcePathStyle?: boolean;
  /**
   * Secret in the same namespace with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, for temporary credentials, AWS_SESSION_TOKEN. If unset, the Pod uses the workload identity of serviceAccountName.
   */
  credentialsSecretRef?: EtcdQuorumBackupDestinationS3CredentialsSecretRef;
  /**
   * ServiceAccount of the Job's Pod, for workload identity.
   */
  serviceAccountName?: string;
  /**
   * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
   */
  caBundleSecretRef?: EtcdQuorumBackupDestinationS3CaBundleSecretRef;
  /**
   * When to send additional request checksums. Defaults to WhenRequired, because many servers reject those of WhenSupported.
   */
  checksums?: EtcdQuorumBackupDestinationS3Checksums;
  /**
   * Server-side encryption to request.
   */
  serverSideEncryption?: EtcdQuorumBackupDestinationS3ServerSideEncryption;
}
/**
 * Secret in the same namespace with AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_URL. If unset, the Pod uses the workload identity of serviceAccountName.
 */
export interface EtcdQuorumBackupDestinationAzureCredentialsSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
 */
export interface EtcdQuorumBackupDestinationAzureCaBundleSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * A container of Azure Blob Storage.
 */
export interface EtcdQuorumBackupDestinationAzure {
  /**
   * URL of the storage account, without the container, such as https://ACCOUNT.blob.core.windows.net.
   */
  endpoint: string;
  /**
   * Name of an existing container.
   */
  container: string;
  /**
   * Object key prefix. The full key is <prefix>/<namespace>/<cluster>/<name>-<uid>.db, as shown in the EtcdSnapshot's status.artifact.uri.
   */
  key?: string;
  /**
   * Secret in the same namespace with AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_URL. If unset, the Pod uses the workload identity of serviceAccountName.
   */
  credentialsSecretRef?: EtcdQuorumBackupDestinationAzureCredentialsSecretRef;
  /**
   * ServiceAccount of the Job's Pod, for workload identity.
   */
  serviceAccountName?: string;
  /**
   * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
   */
  caBundleSecretRef?: EtcdQuorumBackupDestinationAzureCaBundleSecretRef;
}
/**
 * Secret in the same namespace with a service account key in credentials.json. If unset, the Pod uses the workload identity of serviceAccountName.
 */
export interface EtcdQuorumBackupDestinationGcsCredentialsSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
 */
export interface EtcdQuorumBackupDestinationGcsCaBundleSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * A bucket of Google Cloud Storage.
 */
export interface EtcdQuorumBackupDestinationGcs {
  /**
   * A regional, private or sovereign endpoint. Defaults to https://storage.googleapis.com.
   */
  endpoint?: string;
  /**
   * Name of an existing bucket.
   */
  bucket: string;
  /**
   * Object key prefix. The full key is <prefix>/<namespace>/<cluster>/<name>-<uid>.db, as shown in the EtcdSnapshot's status.artifact.uri.
   */
  key?: string;
  /**
   * Secret in the same namespace with a service account key in credentials.json. If unset, the Pod uses the workload identity of serviceAccountName.
   */
  credentialsSecretRef?: EtcdQuorumBackupDestinationGcsCredentialsSecretRef;
  /**
   * ServiceAccount of the Job's Pod, for workload identity.
   */
  serviceAccountName?: string;
  /**
   * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
   */
  caBundleSecretRef?: EtcdQuorumBackupDestinationGcsCaBundleSecretRef;
  /**
   * Outside GKE, the provider that accepts the tokens of serviceAccountName: projects/PROJECT_NUMBER/locations/global/workloadIdentityPools/POOL/providers/PROVIDER.
   */
  workloadIdentityProvider?: string;
}
/**
 * A PersistentVolumeClaim in the same namespace.
 */
export interface EtcdQuorumBackupDestinationPvc {
  /**
   * Object name.
   */
  claimName: string;
  /**
   * Directory on the volume under which snapshots are stored.
   */
  subPath?: string;
}
/**
 * Secret in the same namespace. Its "key" entry holds 32 random bytes in base64 and encrypts new snapshots. Any other entries are previous keys in the same format, used to decrypt older snapshots.
 */
export interface EtcdQuorumBackupDestinationEncryptionKeySecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Encrypts the database before it leaves the Pod, in addition to any encryption by the store.
 */
export interface EtcdQuorumBackupDestinationEncryption {
  /**
   * Secret in the same namespace. Its "key" entry holds 32 random bytes in base64 and encrypts new snapshots. Any other entries are previous keys in the same format, used to decrypt older snapshots.
   */
  keySecretRef: EtcdQuorumBackupDestinationEncryptionKeySecretRef;
}
/**
 * Storage location for snapshots.
 */
export interface EtcdQuorumBackupDestination {
  /**
   * An S3-compatible bucket.
   */
  s3?: EtcdQuorumBackupDestinationS3;
  /**
   * A container of Azure Blob Storage.
   */
  azure?: EtcdQuorumBackupDestinationAzure;
  /**
   * A bucket of Google Cloud Storage.
   */
  gcs?: EtcdQuorumBackupDestinationGcs;
  /**
   * A PersistentVolumeClaim in the same namespace.
   */
  pvc?: EtcdQuorumBackupDestinationPvc;
  /**
   * Encrypts the database before it leaves the Pod, in addition to any encryption by the store.
   */
  encryption?: EtcdQuorumBackupDestinationEncryption;
}
/**
 * The backups to look for before bootstrap, and to compare existing data with before it serves.
 */
export interface EtcdQuorumBackup {
  /**
   * What to do if there are any.
   */
  ifExists?: EtcdQuorumBackupIfExists;
  /**
   * The destination of the second store.
   */
  second?: EtcdQuorumBackupSecond;
  /**
   * Storage location for snapshots.
   */
  destination: EtcdQuorumBackupDestination;
}
/**
 * The etcd cluster to take over, and the user's confirmation.
 */
export interface EtcdQuorumTakeover {
  /**
   * Whether the old members are replaced at once or adopted.
   */
  mode?: EtcdQuorumTakeoverMode;
  /**
   * Name of the StatefulSet that runs the old members.
   */
  statefulSet?: string;
  /**
   * Name of the Service that selects all old members.
   */
  service?: string;
  /**
   * ID of the cluster. Unset until the user confirms.
   */
  clusterID?: string;
  /**
   * Whether the old members use self-signed peer certificates.
   */
  peerAutoTLS?: boolean;
  /**
   * The only namespace to check for a previous operator.
   */
  operatorNamespace?: string;
  /**
   * Whether a snapshot is stored before the first new member joins.
   */
  snapshotFirst?: boolean;
  /**
   * Whether removing the old members is postponed.
   */
  keepOldMembers?: boolean;
}
/**
 * Secret in the same namespace with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, for temporary credentials, AWS_SESSION_TOKEN. If unset, the Pod uses the workload identity of serviceAccountName.
 */
export interface EtcdQuorumRecoverySourceS3CredentialsSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
 */
export interface EtcdQuorumRecoverySourceS3CaBundleSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * An S3-compatible bucket.
 */
export interface EtcdQuorumRecoverySourceS3 {
  /**
   * URL of the server, such as https://s3.example.org.
   */
  endpoint: string;
  /**
   * Name of an existing bucket.
   */
  bucket: string;
  /**
   * Full object key, as shown in the EtcdSnapshot's status.artifact.uri. With archive, the archive's directory.
   */
  key: string;
  /**
   * Region used to sign requests. Defaults to us-east-1.
   */
  region?: string;
  /**
   * Whether to use path-style rather than virtual-hosted-style URLs. Defaults to true.
   */
  forcePathStyle?: boolean;
  /**
   * Secret in the same namespace with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, for temporary credentials, AWS_SESSION_TOKEN. If unset, the Pod uses the workload identity of serviceAccountName.
   */
  credentialsSecretRef?: EtcdQuorumRecoverySourceS3CredentialsSecretRef;
  /**
   * ServiceAccount of the Job's Pod, for workload identity.
   */
  serviceAccountName?: string;
  /**
   * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
   */
  caBundleSecretRef?: EtcdQuorumRecoverySourceS3CaBundleSecretRef;
  /**
   * When to send additional request checksums. Defaults to WhenRequired, because many servers reject those of WhenSupported.
   */
  checksums?: EtcdQuorumRecoverySourceS3Checksums;
}
/**
 * Secret in the same namespace with AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_URL. If unset, the Pod uses the workload identity of serviceAccountName.
 */
export interface EtcdQuorumRecoverySourceAzureCredentialsSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
 */
export interface EtcdQuorumRecoverySourceAzureCaBundleSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * A container of Azure Blob Storage.
 */
export interface EtcdQuorumRecoverySourceAzure {
  /**
   * URL of the storage account, without the container, such as https://ACCOUNT.blob.core.windows.net.
   */
  endpoint: string;
  /**
   * Name of an existing container.
   */
  container: string;
  /**
   * Full object key, as shown in the EtcdSnapshot's status.artifact.uri. With archive, the archive's directory.
   */
  key: string;
  /**
   * Secret in the same namespace with AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_URL. If unset, the Pod uses the workload identity of serviceAccountName.
   */
  credentialsSecretRef?: EtcdQuorumRecoverySourceAzureCredentialsSecretRef;
  /**
   * ServiceAccount of the Job's Pod, for workload identity.
   */
  serviceAccountName?: string;
  /**
   * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
   */
  caBundleSecretRef?: EtcdQuorumRecoverySourceAzureCaBundleSecretRef;
}
/**
 * Secret in the same namespace with a service account key in credentials.json. If unset, the Pod uses the workload identity of serviceAccountName.
 */
export interface EtcdQuorumRecoverySourceGcsCredentialsSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
 */
export interface EtcdQuorumRecoverySourceGcsCaBundleSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * A bucket of Google Cloud Storage.
 */
export interface EtcdQuorumRecoverySourceGcs {
  /**
   * A regional, private or sovereign endpoint. Defaults to https://storage.googleapis.com.
   */
  endpoint?: string;
  /**
   * Name of an existing bucket.
   */
  bucket: string;
  /**
   * Full object key, as shown in the EtcdSnapshot's status.artifact.uri. With archive, the archive's directory.
   */
  key: string;
  /**
   * Secret in the same namespace with a service account key in credentials.json. If unset, the Pod uses the workload identity of serviceAccountName.
   */
  credentialsSecretRef?: EtcdQuorumRecoverySourceGcsCredentialsSecretRef;
  /**
   * ServiceAccount of the Job's Pod, for workload identity.
   */
  serviceAccountName?: string;
  /**
   * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
   */
  caBundleSecretRef?: EtcdQuorumRecoverySourceGcsCaBundleSecretRef;
  /**
   * Outside GKE, the provider that accepts the tokens of serviceAccountName: projects/PROJECT_NUMBER/locations/global/workloadIdentityPools/POOL/providers/PROVIDER.
   */
  workloadIdentityProvider?: string;
}
/**
 * A PersistentVolumeClaim in the same namespace.
 */
export interface EtcdQuorumRecoverySourcePvc {
  /**
   * Object name.
   */
  claimName: string;
  /**
   * Path of the file on the volume, as shown in the EtcdSnapshot's status.artifact.uri. With archive, the archive's directory.
   */
  subPath: string;
}
/**
 * Secret in the same namespace. Its "key" entry holds 32 random bytes in base64 and encrypts new snapshots. Any other entries are previous keys in the same format, used to decrypt older snapshots.
 */
export interface EtcdQuorumRecoverySourceEncryptionKeySecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Decrypts the snapshot or archive. Must be set if, and only if, it is encrypted. For the cluster's own archive, defaults to that of the backup destination.
 */
export interface EtcdQuorumRecoverySourceEncryption {
  /**
   * Secret in the same namespace. Its "key" entry holds 32 random bytes in base64 and encrypts new snapshots. Any other entries are previous keys in the same format, used to decrypt older snapshots.
   */
  keySecretRef: EtcdQuorumRecoverySourceEncryptionKeySecretRef;
}
/**
 * Restores from a continuous backup instead of a snapshot. With a store, its key or subPath is the archive's directory, as shown in status.backups.archive.uri. Without one, the cluster's own archive is used, which a new cluster does not have.
 */
export interface EtcdQuorumRecoverySourceArchive {
  /**
   * Restores the data as it was at this time, such as 2026-12-24T09:14:00Z or 2026-12-24 10:14:00+01:00.
   */
  time?: string;
  /**
   * Restores the data as it was at this revision, in decimal and in quotes.
   */
  revision?: string;
  /**
   * Restores the last archived revision.
   */
  latest?: boolean;
  /**
   * Restores the final revision of a cluster that was paused or deleted, so that no write is lost. A new cluster waits until the archive is closed.
   */
  closed?: boolean;
  /**
   * The etcd cluster ID whose history is restored; each restore or recovery starts a new one. For the cluster's own archive, defaults to the ID that is being replaced. Otherwise it is required if several histories contain the time or revision, or if none replaces all the others.
   */
  clusterID?: string;
}
/**
 * A target in an archive, or the location of a snapshot for which the namespace has no EtcdSnapshot.
 */
export interface EtcdQuorumRecoverySource {
  /**
   * An S3-compatible bucket.
   */
  s3?: EtcdQuorumRecoverySourceS3;
  /**
   * A container of Azure Blob Storage.
   */
  azure?: EtcdQuorumRecoverySourceAzure;
  /**
   * A bucket of Google Cloud Storage.
   */
  gcs?: EtcdQuorumRecoverySourceGcs;
  /**
   * A PersistentVolumeClaim in the same namespace.
   */
  pvc?: EtcdQuorumRecoverySourcePvc;
  /**
   * Decrypts the snapshot or archive. Must be set if, and only if, it is encrypted. For the cluster's own archive, defaults to that of the backup destination.
   */
  encryption?: EtcdQuorumRecoverySourceEncryption;
  /**
   * Accepts a copy of a member's member/snap/db, which lacks the hash that ends a snapshot. Damage to such a file can go undetected, and it lacks any writes that were only in the member's write-ahead log. A file that has a hash is still checked against it.
   */
  skipHashCheck?: boolean;
  /**
   * Restores from a continuous backup instead of a snapshot. With a store, its key or subPath is the archive's directory, as shown in status.backups.archive.uri. Without one, the cluster's own archive is used, which a new cluster does not have.
   */
  archive?: EtcdQuorumRecoverySourceArchive;
}
/**
 * The user's confirmation to recover the lost cluster from a survivor or a stored snapshot.
 */
export interface EtcdQuorumRecovery {
  /**
   * Name of the EtcdMember to recover from.
   */
  survivor?: string;
  /**
   * Name of the EtcdSnapshot to recover from.
   */
  snapshot?: string;
  /**
   * A target in an archive, or the location of a snapshot for which the namespace has no EtcdSnapshot.
   */
  source?: EtcdQuorumRecoverySource;
  /**
   * ID of the lost cluster.
   */
  clusterID: string;
  /**
   * Confirms that the most recent acknowledged writes may be lost.
   */
  acceptDataLoss: boolean;
}
/**
 * Issuer of the operator's client certificate.
 */
export interface EtcdQuorumTlsClientUserCertificatesIssuerRef {
  /**
   * API group of the issuer.
   */
  group: string;
  /**
   * Kind of the issuer.
   */
  kind: string;
  /**
   * Name of the issuer.
   */
  name: string;
}
/**
 * Private key options.
 */
export interface EtcdQuorumTlsClientUserCertificatesPrivateKey {
  /**
   * Key algorithm.
   */
  algorithm?: EtcdQuorumTlsClientUserCertificatesPrivateKeyAlgorithm;
  /**
   * Key size in bits.
   */
  size?: number;
}
/**
 * How cert-manager issues the client certificates of EtcdUsers. Set for mutual TLS with cert-manager.
 */
export interface EtcdQuorumTlsClientUserCertificates {
  /**
   * Issuer of the operator's client certificate.
   */
  issuerRef: EtcdQuorumTlsClientUserCertificatesIssuerRef;
  /**
   * Certificate lifetime.
   */
  duration?: string;
  /**
   * How long before expiry to renew.
   */
  renewBefore?: string;
  /**
   * Private key options.
   */
  privateKey?: EtcdQuorumTlsClientUserCertificatesPrivateKey;
}
/**
 * TLS between clients and members. If unset, clients connect in plaintext.
 */
export interface EtcdQuorumTlsClient {
  /**
   * Secret if the user provides the Secrets, or CertManager.
   */
  source: EtcdQuorumTlsClientSource;
  /**
   * Secret with the server certificate. The controller verifies members with its ca.crt.
   */
  serverSecretName: string;
  /**
   * Whether clients must present a certificate.
   */
  mutual: boolean;
  /**
   * Secret whose ca.crt verifies client certificates. Set when mutual is true.
   */
  clientCASecretName?: string;
  /**
   * Secret with the operator's client certificate. Set when mutual is true.
   */
  operatorClientSecretName?: string;
  /**
   * Secret with the client certificate of etcd's JSON gateway. If unset, the gateway uses the server certificate.
   */
  gatewayClientSecretName?: string;
  /**
   * Secret with the client certificate for applications, if the EtcdCluster requests one.
   */
  consumerSecretName?: string;
  /**
   * How cert-manager issues the client certificates of EtcdUsers. Set for mutual TLS with cert-manager.
   */
  userCertificates?: EtcdQuorumTlsClientUserCertificates;
}
/**
 * TLS between members. If unset, they communicate in plaintext.
 */
export interface EtcdQuorumTlsPeer {
  /**
   * Secret if the user provides the Secret, CertManager, or Generated if the operator creates it.
   */
  source: EtcdQuorumTlsPeerSource;
  /**
   * Secret with tls.crt, tls.key and ca.crt.
   */
  secretName: string;
}
/**
 * The cluster's certificates and their sources.
 */
export interface EtcdQuorumTls {
  /**
   * Whether cert-manager issues CAs for this cluster.
   */
  managedCAs?: boolean;
  /**
   * Set while the members return to plaintext for clients. Until then, client names the certificates that some still use.
   */
  plaintextClients?: boolean;
  /**
   * TLS between clients and members. If unset, clients connect in plaintext.
   */
  client?: EtcdQuorumTlsClient;
  /**
   * TLS between members. If unset, they communicate in plaintext.
   */
  peer?: EtcdQuorumTlsPeer;
}
export interface EtcdQuorumAuthAllowUserNamespaceSelectorMatchExpression {
  /**
   * Label key.
   */
  key: string;
  /**
   * How to compare the label.
   */
  operator: EtcdQuorumAuthAllowUserNamespaceSelectorMatchExpressionOperator;
  /**
   * Label values, for In and NotIn.
   */
  values?: string[];
}
/**
 * Selects namespaces by label. An empty selector selects all of them.
 */
export interface EtcdQuorumAuthAllowUserNamespaceSelector {
  /**
   * Labels that the namespace must have.
   */
  matchLabels?: {
    /**
     * Label value.
     */
    [k: string]: string;
  };
  /**
   * Requirements that the namespace's labels must all meet.
   */
  matchExpressions?: EtcdQuorumAuthAllowUserNamespaceSelectorMatchExpression[];
}
export interface EtcdQuorumAuthAllowUser {
  /**
   * Selects namespaces by label. An empty selector selects all of them.
   */
  namespaceSelector: EtcdQuorumAuthAllowUserNamespaceSelector;
  /**
   * An EtcdUser may ask for these prefixes and any below them. Each ends in a slash. {namespace} stands for the EtcdUser's namespace, as in /tenants/{namespace}/.
   */
  prefixes: string[];
  /**
   * The most that an EtcdUser may ask for. Defaults to ReadWrite.
   */
  access?: EtcdQuorumAuthAllowUserAccess;
}
/**
 * etcd authentication.
 */
export interface EtcdQuorumAuth {
  /**
   * Whether clients must authenticate. If unset, the operator neither enables nor disables authentication.
   */
  enabled?: boolean;
  /**
   * Whether the operator may send the root password to members that serve without TLS.
   */
  allowPlaintext?: boolean;
  /**
   * Whether members issue JSON Web Tokens.
   */
  jwt?: boolean;
  /**
   * Which other namespaces may have EtcdUsers for this cluster, and with which keys. EtcdUsers in the cluster's own namespace are always allowed. Narrowing a rule revokes what it no longer allows.
   */
  allowUsers?: EtcdQuorumAuthAllowUser[];
  /**
   * The limit that policies set on the EtcdUsers of each namespace. Defaults to 1000.
   */
  maxUsersPerNamespace?: number;
  /**
   * Whether the controller creates the Secret with the root password.
   */
  generatePassword?: boolean;
  /**
   * Whether a restore from a backup replaces a root password that the operator does not have.
   */
  resetRootPasswordOnRestore?: boolean;
  /**
   * Secret of type kubernetes.io/basic-auth with the root password. Set when enabled is true.
   */
  rootCredentialsSecretName?: string;
}
/**
 * The user's labels and annotations for every object. The controller applies these to the PodDisruptionBudget.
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
   * Order of the policy.
   */
  order: number;
  /**
   * Defaults of the policy.
   */
  defaults?: object;
  /**
   * Patches of the policy.
   */
  patches?: object[];
}
/**
 * The last accepted spec and the policies applied to it. The cluster keeps this configuration while a change is rejected, and when policies are deleted.
 */
export interface EtcdQuorumPolicy {
  /**
   * The EtcdCluster's spec as the user wrote it.
   */
  claim: object;
  /**
   * Defaults and patches applied from policies, which may have changed since.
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
 * Desired state of the cluster as a whole.
 */
export interface EtcdQuorumSpec {
  /**
   * Desired number of voters.
   */
  replicas: number;
  /**
   * Desired etcd version.
   */
  version: string;
  /**
   * Empty for volumes, Memory for tmpfs.
   */
  medium: EtcdQuorumMedium;
  /**
   * Whether members are replaced if their volume has another class or is larger than requested.
   */
  replaceVolumes?: boolean;
  /**
   * Copied from spec.storage.ifExists of the EtcdCluster.
   */
  ifVolumesExist?: EtcdQuorumIfVolumesExist;
  /**
   * Whether members are moved off a node or zone whose loss would cost the quorum.
   */
  rebalance?: boolean;
  /**
   * The size up to which the volumes may grow with the data.
   */
  growUpTo?: string;
  /**
   * What to do about a slow member. Defaults to Avoid.
   */
  slowMembers?: EtcdQuorumSlowMembers;
  /**
   * Whether the controller only reports the status and changes nothing.
   */
  suspend?: boolean;
  /**
   * Seconds for which the other members must have been in the client Service before one leaves it.
   */
  minReadySeconds?: number;
  /**
   * Seconds after which an unfinished change is reported as DeadlineExceeded.
   */
  progressDeadlineSeconds?: number;
  /**
   * Initializes the cluster from a snapshot.
   */
  restore?: EtcdQuorumRestore;
  /**
   * The backups to look for before bootstrap, and to compare existing data with before it serves.
   */
  backup?: EtcdQuorumBackup;
  /**
   * The etcd cluster to take over, and the user's confirmation.
   */
  takeover?: EtcdQuorumTakeover;
  /**
   * The user's confirmation to recover the lost cluster from a survivor or a stored snapshot.
   */
  recovery?: EtcdQuorumRecovery;
  /**
   * The cluster's certificates and their sources.
   */
  tls?: EtcdQuorumTls;
  /**
   * etcd authentication.
   */
  auth?: EtcdQuorumAuth;
  /**
   * Names that external clients connect to. Set only with the EtcdCluster's spec.externalService.
   *
   * Items: A DNS name or IP address.
   */
  externalNames?: string[];
  /**
   * The user's labels and annotations for every object. The controller applies these to the PodDisruptionBudget.
   */
  additionalMetadata?: EtcdQuorumAdditionalMetadata;
  /**
   * The last accepted spec and the policies applied to it. The cluster keeps this configuration while a change is rejected, and when policies are deleted.
   */
  policy?: EtcdQuorumPolicy;
  /**
   * PodDisruptionBudget and Jobs of the cluster, recorded by the controller for crossplane resource trace.
   */
  resourceRefs?: EtcdQuorumResourceRef[];
}
/**
 * The member spec that the old members are assumed to match. Only with spec.takeover.statefulSet.
 */
export interface EtcdQuorumTakingOverAdoptedSpec {
  /**
   * Name of the EtcdMember whose spec is recorded.
   */
  member: string;
  /**
   * Hash of its Pod template.
   */
  templateHash: string;
  /**
   * Hash of the fields that require a new Pod.
   */
  restartHash: string;
  /**
   * Its storage class and volume size.
   */
  volume?: string;
}
/**
 * The StatefulSet that runs the old members.
 */
export interface EtcdQuorumTakingOverStatefulSet {
  /**
   * Name of the StatefulSet.
   */
  name: string;
  /**
   * The size to which the controller has scaled it down so far.
   */
  replicas: number;
  /**
   * When the controller last scaled it down.
   */
  scaledAt?: string;
}
export interface EtcdQuorumTakingOverSnapshotFrom {
  /**
   * Name of its Pod.
   */
  member: string;
  /**
   * Client URL of the member.
   */
  url: string;
}
export interface EtcdQuorumTakingOverOldMember {
  /**
   * etcd member ID.
   */
  id: string;
  /**
   * etcd member name.
   */
  name: string;
  /**
   * Name of its Pod. Only with spec.takeover.statefulSet.
   */
  pod?: string;
  /**
   * Whether it serves clients through the client Service. Only with spec.takeover.statefulSet.
   */
  ready?: boolean;
  /**
   * Whether it has responded without the data of this cluster since its Pod became ready.
   */
  lostData?: boolean;
  /**
   * When it stopped responding. Only with spec.takeover.statefulSet.
   */
  downSince?: string;
}
/**
 * The takeover in progress, recorded before the first new member joins.
 */
export interface EtcdQuorumTakingOver {
  /**
   * ID of the cluster.
   */
  clusterID: string;
  /**
   * When the takeover started.
   */
  since: string;
  /**
   * Number of members at that time.
   */
  size: number;
  /**
   * The value of spec.takeover.peerAutoTLS that was validated before the takeover started.
   */
  peerAutoTLS?: boolean;
  /**
   * The value of spec.takeover.service at that time. Only with spec.takeover.statefulSet.
   */
  service?: string;
  /**
   * Whether the old members are adopted in place, so that no new member is needed.
   */
  inPlace?: boolean;
  /**
   * A revision that all old members have reached. One with a lower revision has lost its data.
   */
  revision?: string;
  /**
   * Whether the first snapshot has yet to be stored. Only with spec.takeover.statefulSet.
   */
  awaitsSnapshot?: boolean;
  /**
   * The member spec that the old members are assumed to match. Only with spec.takeover.statefulSet.
   */
  adoptedSpec?: EtcdQuorumTakingOverAdoptedSpec;
  /**
   * The StatefulSet that runs the old members.
   */
  statefulSet?: EtcdQuorumTakingOverStatefulSet;
  /**
   * Old members to take snapshots from until a new member is ready.
   */
  snapshotFrom?: EtcdQuorumTakingOverSnapshotFrom[];
  /**
   * Old members that remain.
   */
  oldMembers: EtcdQuorumTakingOverOldMember[];
}
export interface EtcdQuorumBootstrapMember {
  /**
   * Name of the EtcdMember.
   */
  name: string;
  /**
   * Token of the member's incarnation.
   */
  incarnation: string;
}
/**
 * The current bootstrap attempt, recorded atomically before any Pod or volume is created. Changes to the member count are ignored until the cluster ID is known.
 */
export interface EtcdQuorumBootstrap {
  /**
   * Attempt number.
   */
  attempt: number;
  /**
   * etcd's initial-cluster-token, unique to the attempt.
   */
  token: string;
  /**
   * When the attempt was recorded.
   */
  startedAt: string;
  /**
   * Why the attempt was abandoned. While this is set, the controller deletes the attempt's Pods and volumes, and then records the next attempt.
   */
  abandoned?: string;
  /**
   * Members of the attempt.
   */
  members: EtcdQuorumBootstrapMember[];
}
/**
 * Members that are resuming from the retained volumes of a deleted EtcdCluster of this name. Cleared once the volumes belong to this cluster.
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
 * The data in the destination that the cluster starts from, or that its existing data must have. It takes precedence over spec.restore.
 */
export interface EtcdQuorumBackupSearchSource {
  /**
   * Key of a snapshot, after PREFIX/NAMESPACE/CLUSTER. Unset for the archive.
   */
  path?: string;
  /**
   * ID of the etcd cluster that the data came from. Unset for an empty database.
   */
  clusterID?: string;
  /**
   * Revision of the data.
   */
  revision?: string;
  /**
   * Whether it is in the second store.
   */
  second?: boolean;
}
export interface EtcdQuorumBackupSearchParent {
  /**
   * etcd cluster ID.
   */
  clusterID: string;
  /**
   * Last stored revision.
   */
  revision: string;
}
/**
 * The result of the last search for this cluster's backups, before bootstrap or before existing data serves.
 */
export interface EtcdQuorumBackupSearch {
  /**
   * Fingerprint of the settings that the result applies to.
   */
  request: string;
  /**
   * When the search finished.
   */
  at: string;
  /**
   * Operator image that ran the search. The plugin uses it to list the backups.
   */
  agentImage?: string;
  /**
   * Why the cluster must not start yet. Unset if it may.
   */
  reason?: string;
  /**
   * Human-readable details.
   */
  message: string;
  /**
   * The data in the destination that the cluster starts from, or that its existing data must have. It takes precedence over spec.restore.
   */
  source?: EtcdQuorumBackupSearchSource;
  /**
   * Whether the leader on the existing volumes was seen to have the revision of the source.
   */
  reached?: boolean;
  /**
   * Amount added to the data's revision so that no revision is reused. Unset if the destination has no trace of an earlier cluster.
   */
  bump?: string;
  /**
   * The histories that the new cluster continues or replaces, newest first.
   */
  parents?: EtcdQuorumBackupSearchParent[];
}
/**
 * The snapshot that this cluster was bootstrapped from.
 */
export interface EtcdQuorumRestored {
  /**
   * When the restored cluster finished bootstrapping.
   */
  at: string;
  /**
   * URI of the snapshot, or of the archive and its target.
   */
  uri: string;
  /**
   * SHA-256 of the stored snapshot.
   */
  sha256?: string;
  /**
   * Revision of the snapshot according to its manifest, or 0 without a manifest.
   */
  revisionBefore: string;
  /**
   * Time as of which the data from an archive is complete. Unset for a snapshot.
   */
  time?: string;
  /**
   * Revision at which the restored cluster started.
   */
  revisionAfter: string;
  /**
   * Size of the data, after any decompression.
   */
  sizeBytes?: number;
  /**
   * True if the archive was closed at this revision, which proves that no acknowledged write was lost.
   */
  closed?: boolean;
}
/**
 * Result of opening the restored snapshot with etcd on the new volume.
 */
export interface EtcdQuorumRestoringVerified {
  /**
   * When the snapshot was verified.
   */
  at: string;
  /**
   * Last revision in the snapshot.
   */
  revision: string;
  /**
   * Time as of which the data from an archive is complete. Unset for a snapshot.
   */
  time?: string;
  /**
   * Number of keys in the snapshot.
   */
  keys: string;
  /**
   * SHA-256 of the stored snapshot.
   */
  sha256: string;
  /**
   * Size of the snapshot, after any decompression.
   */
  sizeBytes?: number;
  /**
   * etcd version of the snapshot's source.
   */
  etcdVersion?: string;
  /**
   * ID of the snapshot's source cluster.
   */
  clusterID?: string;
  /**
   * etcd's hash of the keys, if the manifest has one to compare with.
   */
  hash?: string;
}
/**
 * The EtcdRestore in progress, recorded before anything is created for it. Until the operation is RestoreInPlace, the cluster serves its existing data and is reconciled as usual.
 */
export interface EtcdQuorumRestoring {
  /**
   * ID of the restore in Events, logs and traces.
   */
  id: string;
  /**
   * Name of the EtcdRestore.
   */
  restore: string;
  /**
   * UID of the EtcdRestore.
   */
  restoreUID: string;
  /**
   * URI of the snapshot, or of the archive and its target.
   */
  uri: string;
  /**
   * ID of the cluster whose data is replaced.
   */
  clusterID: string;
  /**
   * Name of the EtcdMember that starts on the restored data.
   */
  target: string;
  /**
   * Token of the member's incarnation.
   */
  incarnation: string;
  /**
   * Amount added to the snapshot's revision so that no revision is reused.
   */
  bump: string;
  /**
   * Start time.
   */
  since: string;
  /**
   * Result of opening the restored snapshot with etcd on the new volume.
   */
  verified?: EtcdQuorumRestoringVerified;
  /**
   * Last revision of the data being replaced.
   */
  revisionBefore?: string;
  /**
   * When the replaced cluster was closed to clients.
   */
  closedAt?: string;
  /**
   * When all members of the replaced cluster were confirmed stopped.
   */
  stoppedAt?: string;
  /**
   * Why the restore was abandoned. While this is set, the controller deletes the objects it created for the restore.
   */
  failed?: string;
  /**
   * Machine-readable reason for the failure.
   */
  failedReason?: string;
}
/**
 * Result of opening the restored snapshot with etcd on the new volume.
 */
export interface EtcdQuorumPastRestoreVerified {
  /**
   * When the snapshot was verified.
   */
  at: string;
  /**
   * Last revision in the snapshot.
   */
  revision: string;
  /**
   * Time as of which the data from an archive is complete. Unset for a snapshot.
   */
  time?: string;
  /**
   * Number of keys in the snapshot.
   */
  keys: string;
  /**
   * SHA-256 of the stored snapshot.
   */
  sha256: string;
  /**
   * Size of the snapshot, after any decompression.
   */
  sizeBytes?: number;
  /**
   * etcd version of the snapshot's source.
   */
  etcdVersion?: string;
  /**
   * ID of the snapshot's source cluster.
   */
  clusterID?: string;
  /**
   * etcd's hash of the keys, if the manifest has one to compare with.
   */
  hash?: string;
}
export interface EtcdQuorumPastRestore {
  /**
   * ID of the restore in Events and logs.
   */
  id: string;
  /**
   * Name of the EtcdRestore.
   */
  restore: string;
  /**
   * UID of the EtcdRestore.
   */
  restoreUID: string;
  /**
   * URI of the snapshot, or of the archive and its target.
   */
  uri: string;
  /**
   * Complete: the cluster serves the restored data. Failed: it keeps its previous data.
   */
  outcome: EtcdQuorumPastRestoreOutcome;
  /**
   * Reason for the failure.
   */
  reason?: string;
  /**
   * Reason for the failure.
   */
  message?: string;
  /**
   * Start time.
   */
  since: string;
  /**
   * Finish time.
   */
  at: string;
  /**
   * When the replaced cluster was closed to clients.
   */
  closedAt?: string;
  /**
   * When all members of the replaced cluster were confirmed stopped.
   */
  stoppedAt?: string;
  /**
   * ID of the cluster whose data was to be replaced.
   */
  lostClusterID: string;
  /**
   * ID of the cluster that replaced it.
   */
  clusterID?: string;
  /**
   * Last revision of the replaced data.
   */
  revisionBefore?: string;
  /**
   * Revision at which the restored cluster started.
   */
  revisionAfter?: string;
  /**
   * Result of opening the restored snapshot with etcd on the new volume.
   */
  verified?: EtcdQuorumPastRestoreVerified;
}
/**
 * A recovery confirmation that was in the spec before quorum was lost, and is therefore ignored. Cleared once it is removed from the spec.
 */
export interface EtcdQuorumLossPriorConsent {
  /**
   * The EtcdMember it refers to.
   */
  survivor?: string;
  /**
   * The EtcdSnapshot it refers to.
   */
  snapshot?: string;
  /**
   * URI of the snapshot or archive target it refers to. Only the target for the cluster's own archive.
   */
  uri?: string;
  /**
   * The cluster ID it refers to.
   */
  clusterID: string;
}
/**
 * The current quorum loss. Cleared as soon as quorum returns.
 */
export interface EtcdQuorumLoss {
  /**
   * When the quorum loss was detected.
   */
  since: string;
  /**
   * Last revision that the cluster is known to have reached, if any. The actual revision may be higher.
   */
  lastRevision?: string;
  /**
   * When the current controller process last observed a member at that revision. Unset if the revision comes from a stored record.
   */
  lastSeenAt?: string;
  /**
   * A recovery confirmation that was in the spec before quorum was lost, and is therefore ignored. Cleared once it is removed from the spec.
   */
  priorConsent?: EtcdQuorumLossPriorConsent;
}
export interface EtcdQuorumSurvivor {
  /**
   * Name of the EtcdMember.
   */
  member: string;
  /**
   * Last revision of the member's data.
   */
  revision: string;
  /**
   * Where the revision was read: the client port, the metrics port if the member has since restarted, or, as a lower bound, the annotation of a volume copied from another namespace.
   */
  source: EtcdQuorumSurvivorSource;
  /**
   * Whether the member currently serves serializable reads.
   */
  readable: boolean;
  /**
   * Whether the member is a learner. A cluster cannot be recovered from a learner.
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
   * When the snapshot was taken. Later writes are not included.
   */
  takenAt?: string;
  /**
   * URI of the snapshot.
   */
  uri: string;
}
/**
 * The continuous backup of this cluster ID during quorum loss, as last observed. It may be further ahead.
 */
export interface EtcdQuorumArchive {
  /**
   * URI of the archive.
   */
  uri: string;
  /**
   * Last revision that is known to be restorable.
   */
  revision: string;
  /**
   * Latest time that is known to be restorable.
   */
  time: string;
}
/**
 * The survivor, stored snapshot or archive with the highest revision during quorum loss, if any.
 */
export interface EtcdQuorumFurthest {
  /**
   * Whether it is a member, a stored snapshot or the continuous backup.
   */
  kind: EtcdQuorumFurthestKind;
  /**
   * Name of the EtcdMember or EtcdSnapshot, or URI of the archive.
   */
  name: string;
  /**
   * Last revision of the member's data.
   */
  revision: string;
}
/**
 * The data that was lost, as far as is known.
 */
export interface EtcdQuorumRecoveredLost {
  /**
   * One-sentence summary of the loss.
   */
  message: string;
  /**
   * First lost revision. Unset if the snapshot is not known to be from this cluster.
   */
  fromRevision?: string;
  /**
   * Last revision known to be lost, if any. Later ones may also be lost.
   */
  toRevision?: string;
  /**
   * When the snapshot was taken. Later writes are lost.
   */
  since?: string;
  /**
   * When the quorum loss was detected.
   */
  until?: string;
}
export interface EtcdQuorumRecovered {
  /**
   * ID of the operation in Events and logs.
   */
  id: string;
  /**
   * When the recovered member responded.
   */
  at: string;
  /**
   * EtcdMember that the cluster was recovered from. Unset for a recovery from a snapshot.
   */
  survivor?: string;
  /**
   * EtcdSnapshot that the cluster was recovered from, if any.
   */
  etcdSnapshot?: string;
  /**
   * URI of the snapshot or archive target that the cluster was recovered from.
   */
  uri?: string;
  /**
   * ID of the lost cluster.
   */
  lostClusterID: string;
  /**
   * ID of the cluster that replaced it.
   */
  clusterID: string;
  /**
   * Last revision of the survivor or snapshot, or 0 if unknown.
   */
  revisionBefore: string;
  /**
   * Revision at which the new cluster started. etcd reports older revisions to watchers as compacted.
   */
  revisionAfter: string;
  /**
   * SHA-256 of the snapshot saved from the survivor or fetched from the store.
   */
  snapshot?: string;
  /**
   * The data that was lost, as far as is known.
   */
  lost?: EtcdQuorumRecoveredLost;
  /**
   * When all members were verified to have the same data.
   */
  verifiedAt?: string;
  /**
   * etcd's hash of that data (HashKV) and its revision. Above 32 MiB, the number of keys is used instead.
   */
  verifiedHash?: string;
}
/**
 * The CA rotation in progress.
 */
export interface EtcdQuorumCaChange {
  /**
   * Start time.
   */
  since?: string;
  /**
   * TrustingBoth: members restart to trust the old and the new CA. Announcing: clients get time to pick up both. Delivering: members receive the new certificate. DroppingOld: members restart to trust only the new CA.
   */
  phase: EtcdQuorumCaChangePhase;
  /**
   * Certificates whose CA is being rotated.
   */
  certificates: EtcdQuorumCaChangeCertificate[];
}
/**
 * What the operator has raised under growUpTo. Each value applies where the spec has a lower one.
 */
export interface EtcdQuorumGrowth {
  /**
   * Size of each volume.
   */
  size?: string;
  /**
   * Quota of each member in bytes.
   */
  quotaBackendBytes?: number;
}
/**
 * The database of the member that is closest to its quota. It is updated at most once a minute, when the size has changed by 1% of the quota or has doubled, and by at least 4 MiB.
 */
export interface EtcdQuorumDatabase {
  /**
   * Size of the file, including free pages.
   */
  sizeBytes: number;
  /**
   * Size at which etcd rejects writes.
   */
  quotaBytes: number;
  /**
   * The size as a share of the quota, such as 42%.
   */
  used: string;
  /**
   * When these values were last updated.
   */
  time: string;
}
/**
 * Whether the members are fit for external clients. Set only with spec.externalNames.
 */
export interface EtcdQuorumExternalAccess {
  /**
   * Whether every member was observed to require a client certificate.
   */
  mutualTLS?: boolean;
  /**
   * Whether etcd was observed to require a login.
   */
  auth?: boolean;
  /**
   * The spec.externalNames that the server certificate in use lacks. Unset if that is unknown.
   *
   * Items: A DNS name or IP address.
   */
  missingNames?: string[];
}
/**
 * Data source and progress of a RecoverQuorum or Restore operation.
 */
export interface EtcdQuorumOperationRecovery {
  /**
   * Name of the survivor's volume, or URI of the snapshot.
   */
  source: string;
  /**
   * ID of the lost cluster. Empty for a Restore.
   */
  clusterID: string;
  /**
   * Revision of the survivor or snapshot: initially the expected one, later the one found in the data.
   */
  revision: string;
  /**
   * SHA-256 of the snapshot, from its EtcdSnapshot if there is one and otherwise as computed.
   */
  snapshot?: string;
  /**
   * Location of the snapshot (s3 or pvc). Unset when recovering from a survivor.
   */
  location?: object;
  /**
   * Name of the EtcdSnapshot.
   */
  etcdSnapshot?: string;
  /**
   * When the stored snapshot was taken.
   */
  takenAt?: string;
  /**
   * ID of the cluster that the stored snapshot was taken from, if its manifest records one.
   */
  sourceClusterID?: string;
  /**
   * Amount that a Restore adds to the revision. Defaults to one billion.
   */
  bump?: string;
  /**
   * Size of the data of a Restore.
   */
  sizeBytes?: number;
  /**
   * Whether the data of a Restore ends at the final revision of a closed archive.
   */
  closed?: boolean;
  /**
   * Whether a Restore began with spec.auth.resetRootPasswordOnRestore.
   */
  resetsPassword?: boolean;
  /**
   * Incarnation of the lost cluster whose slot the new member takes.
   */
  replaces?: string;
  /**
   * Last revision that the lost cluster is known to have reached.
   */
  lastRevision?: string;
  /**
   * When termination of the lost cluster's first Pod was requested.
   */
  fencedSince?: string;
}
/**
 * The operation in progress, recorded before the first call that changes etcd's membership.
 */
export interface EtcdQuorumOperation {
  /**
   * ID of the operation in Events, logs and traces.
   */
  id: string;
  /**
   * Kind of operation, such as AddMember, RemoveMember or ReplaceMember.
   */
  kind: string;
  /**
   * Name of the affected EtcdMember.
   */
  target?: string;
  /**
   * Current step.
   */
  step: string;
  /**
   * Start time.
   */
  since: string;
  /**
   * etcd member ID of the target.
   */
  memberID?: string;
  /**
   * Token of the incarnation being created.
   */
  incarnation?: string;
  /**
   * Data source and progress of a RecoverQuorum or Restore operation.
   */
  recovery?: EtcdQuorumOperationRecovery;
  /**
   * Why the operation was started.
   */
  why?: string;
  /**
   * Reason of the problem being repaired. Unset unless this is a repair.
   */
  cause?: string;
}
/**
 * The current revision, with which all members last served. While the spec differs, only a canary starts with the spec's settings, and any other new Pod gets these. Only the operator may write them.
 */
export interface EtcdQuorumServedSettings {
  /**
   * Hash by which Pods with these settings are recognized.
   */
  restartHash: string;
  /**
   * The same without etcd's CPU and memory.
   */
  fixedHash?: string;
  /**
   * etcd version.
   */
  version: string;
  /**
   * As spec.options of an EtcdMember.
   */
  options?: object;
  /**
   * As spec.derivedQuota of an EtcdMember.
   */
  derivedQuota?: boolean;
  /**
   * As spec.tls of an EtcdMember.
   */
  tls?: object;
  /**
   * As spec.jwt of an EtcdMember.
   */
  jwt?: object;
  /**
   * As spec.template.spec of an EtcdMember.
   */
  pod: object;
  /**
   * As spec.template.metadata of an EtcdMember, without the label that names the member.
   */
  metadata?: object;
  /**
   * What metadata has replaced, until a Pod that was created with it serves.
   */
  previousMetadata?: object;
  /**
   * As spec.helperTemplate of an EtcdMember.
   */
  helperTemplate?: object;
}
/**
 * The class that all volumes with data were requested with, set only while the EtcdMembers request another.
 */
export interface EtcdQuorumVolumeClass {
  /**
   * Name of the StorageClass. Unset for the default class.
   */
  name?: string;
}
export interface EtcdQuorumTrialMember {
  /**
   * Name of the EtcdMember.
   */
  name: string;
  /**
   * Its state before. A member that was Failing with the previous settings does not end the attempt by failing again.
   */
  was: EtcdQuorumTrialMemberWas;
}
/**
 * The Pod that has to stay healthy for 30 seconds: the first one with the new settings or, while suspicion is set, that member's Pod with the previous ones.
 */
export interface EtcdQuorumTrialSoak {
  /**
   * UID of the Pod.
   */
  podUID: string;
  /**
   * ID of its etcd container. Another one means a restart.
   */
  containerID: string;
  /**
   * When it was first seen to serve, or quorum returned. Unset while the other members keep it from serving.
   */
  since?: string;
  /**
   * Whether the other members may follow.
   */
  passed?: boolean;
}
/**
 * A failure that the new settings may have caused. The member returns to servedSettings, and the rollout then either starts again or records the failure.
 */
export interface EtcdQuorumTrialSuspicion {
  /**
   * Name of the EtcdMember that failed.
   */
  member: string;
  /**
   * Reason of the failure, such as Evicted or Restarted.
   */
  reason: string;
  /**
   * Description of the failure.
   */
  message: string;
  /**
   * When the failure was noticed.
   */
  time: string;
  /**
   * Whether the member has failed in the same way with servedSettings.
   */
  withBothRevisions?: boolean;
}
/**
 * Why the attempt ended. All members use servedSettings until the spec changes or a retry is requested.
 */
export interface EtcdQuorumTrialFailure {
  /**
   * Name of the EtcdMember on which the settings failed.
   */
  member: string;
  /**
   * Reason of the failure, such as ImagePullFailed or OutOfMemory.
   */
  reason: string;
  /**
   * Description of the failure.
   */
  message: string;
  /**
   * When the attempt ended.
   */
  time: string;
  /**
   * Hash of the Pods' labels and annotations, if they may have been the cause instead. Changing them starts the rollout again.
   */
  metadata?: string;
  /**
   * Whether the image failed before any member was stopped. The rollout then starts by itself once the check passes.
   */
  inImageCheck?: boolean;
}
/**
 * The attempt to start members with settings that differ from servedSettings.
 */
export interface EtcdQuorumTrial {
  /**
   * Hash of the new settings.
   */
  restartHash: string;
  /**
   * The members that get the new settings before any member has served with them.
   */
  members: EtcdQuorumTrialMember[];
  /**
   * The problems that the cluster had before the first member got the new settings, such as MemberSlow.
   */
  problemsBefore?: string[];
  /**
   * The Pod that has to stay healthy for 30 seconds: the first one with the new settings or, while suspicion is set, that member's Pod with the previous ones.
   */
  soak?: EtcdQuorumTrialSoak;
  /**
   * A failure that the new settings may have caused. The member returns to servedSettings, and the rollout then either starts again or records the failure.
   */
  suspicion?: EtcdQuorumTrialSuspicion;
  /**
   * The reasons of the failures after which the rollout started again by itself.
   */
  earlierFailures?: string[];
  /**
   * Why the attempt ended. All members use servedSettings until the spec changes or a retry is requested.
   */
  failure?: EtcdQuorumTrialFailure;
}
/**
 * Present while serving members are replaced. Unless noRoom is set, the cluster gets one member more than replicas, the stand-in.
 */
export interface EtcdQuorumSurge {
  /**
   * What requires the replacement.
   */
  purpose: EtcdQuorumSurgePurpose;
  /**
   * Name of the EtcdMember that is being replaced.
   */
  member: string;
  /**
   * Token of the incarnation that is being replaced.
   */
  incarnation?: string;
  /**
   * Why it is replaced.
   */
  why: string;
  /**
   * Name of the stand-in's EtcdMember.
   */
  standIn?: string;
  /**
   * ID of the cluster. A recovery or restore ends the surge.
   */
  clusterID: string;
  /**
   * When this replacement began or noRoom was set.
   */
  since: string;
  /**
   * Fingerprint of the settings that decide whether a new member finds room.
   */
  settings: string;
  /**
   * Nodes that the stand-in and the successor avoid.
   */
  avoidNodes?: string[];
  /**
   * Zones that the stand-in and the successor avoid.
   */
  avoidZones?: string[];
  /**
   * Why no extra member could start.
   */
  noRoom?: string;
}
/**
 * Attempts to rebalance, which stop once there are as many as replicas.
 */
export interface EtcdQuorumRebalancing {
  /**
   * Number of attempts.
   */
  attempts: number;
  /**
   * When the last attempt began.
   */
  lastTime: string;
}
export interface EtcdQuorumPastChange {
  /**
   * ID of the operation.
   */
  id: string;
  /**
   * Kind of operation, such as AddMember, RemoveMember or ReplaceMember.
   */
  kind: string;
  /**
   * Name of the affected EtcdMember.
   */
  target?: string;
  /**
   * Why the operation was started or, for an abandoned recovery or restore, why it was abandoned.
   */
  why?: string;
  /**
   * One of joined, removed, emptied, recovered, restored or abandoned. emptied means that the old member has left and a new one will take its slot.
   */
  outcome: string;
  /**
   * Start time.
   */
  since: string;
  /**
   * Finish time.
   */
  at: string;
  /**
   * OpenTelemetry trace ID, if tracing is enabled.
   */
  traceID?: string;
}
export interface EtcdQuorumRepair {
  /**
   * Name of the EtcdMember.
   */
  member: string;
  /**
   * Reason of the repaired problem.
   */
  cause: string;
  /**
   * Number of consecutive repairs.
   */
  count: number;
  /**
   * When the last repair started.
   */
  lastTime: string;
}
/**
 * The planner's last significant decision.
 */
export interface EtcdQuorumDecision {
  /**
   * Time of the decision. It can be old, because a decision is written only along with other status changes.
   */
  at?: string;
  /**
   * The planner rule that matched.
   */
  rule?: string;
  /**
   * One-line summary of the observed state.
   */
  seen?: string;
  /**
   * What the controller is doing or waiting for.
   */
  next?: string;
}
/**
 * Set with OldMemberDown if the Service in spec.takeover selects none of the old members.
 */
export interface EtcdQuorumConditionDetailUnselectedBy {
  /**
   * The Service.
   */
  service: string;
  /**
   * The StatefulSet whose selector it needs.
   */
  statefulSet: string;
}
export interface EtcdQuorumConditionDetailRecoveryOption {
  /**
   * When to choose this option, and what it loses.
   */
  description: string;
  /**
   * The line of YAML to add to the spec of the EtcdCluster. If none of survivor, snapshot and archive is set, it contains placeholders for you to fill in.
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
  /**
   * URI of the archive whose latest state is recovered.
   */
  archive?: string;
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
   * The message without its progress count. The EtcdCluster shows this one, because each change of its conditions uses up some of the budget of Crossplane's circuit breaker.
   */
  steadyMessage?: string;
  /**
   * Set with TakeoverConsent. The ID that confirms the takeover.
   */
  clusterID?: string;
  /**
   * ID of an etcd member that has no EtcdMember and may be removed with etcdctl. Absent if it may belong to a cluster that is being taken over.
   */
  unknownMemberID?: string;
  /**
   * Set with OldMemberDown if the Service in spec.takeover selects none of the old members.
   */
  unselectedBy?: EtcdQuorumConditionDetailUnselectedBy;
  /**
   * Set with RepairDelayed and RepairExhausted. The reason of the problem that the repairs did not fix.
   */
  repairCause?: string;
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
   * Condition type.
   */
  type: string;
  /**
   * True, False or Unknown.
   */
  status: EtcdQuorumConditionStatus;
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
 * Observed state of the cluster. The composition functions copy parts of it to the EtcdCluster's status.
 */
export interface EtcdQuorumStatus {
  /**
   * etcd cluster ID in lowercase hex. Once it is set, the operator never bootstraps the cluster again.
   */
  clusterID?: string;
  /**
   * UID of the EtcdCluster that this record was created for.
   */
  clusterUID?: string;
  /**
   * Summary of the cluster's state. Updating, Growing, Shrinking, Moving, Restoring and Resuming are planned changes, whereas Degraded is an unplanned failure.
   */
  phase?: EtcdQuorumPhase;
  /**
   * Ready members / desired members, such as 3/3.
   */
  members?: string;
  /**
   * Members that serve clients.
   */
  readyMembers?: number;
  /**
   * Running etcd version, or the lowest and highest if members differ.
   */
  version?: string;
  /**
   * Name of the EtcdMember that is the leader.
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
   * The takeover in progress, recorded before the first new member joins.
   */
  takingOver?: EtcdQuorumTakingOver;
  /**
   * Lower minor version, such as 3.5, to which etcd has migrated every member's data. Members are downgraded only after this is set.
   */
  downgradableTo?: string;
  /**
   * The current bootstrap attempt, recorded atomically before any Pod or volume is created. Changes to the member count are ignored until the cluster ID is known.
   */
  bootstrap?: EtcdQuorumBootstrap;
  /**
   * Members that are resuming from the retained volumes of a deleted EtcdCluster of this name. Cleared once the volumes belong to this cluster.
   */
  returning?: EtcdQuorumReturning;
  /**
   * The default quota, in bytes, of the deleted cluster from whose retained volumes this one has resumed.
   */
  retainedQuota?: number;
  /**
   * Whether the members on existing volumes expect TLS from each other. Only set while the spec says otherwise. They start as they expect, and then switch to peer TLS in a rollout.
   */
  volumesUsePeerTLS?: boolean;
  /**
   * EtcdMembers that Crossplane has to recreate, because their Pod or volume exists.
   */
  missingMembers?: string[];
  /**
   * PersistentVolumeClaims of a previous etcd with this name, about which the cluster awaits a decision.
   */
  previousVolumes?: string[];
  /**
   * The result of the last search for this cluster's backups, before bootstrap or before existing data serves.
   */
  backupSearch?: EtcdQuorumBackupSearch;
  /**
   * When writes were blocked, in order to close the archive or because there may be newer data than the volumes have. Cleared when the cluster resumes.
   */
  writesBlockedAt?: string;
  /**
   * The snapshot that this cluster was bootstrapped from.
   */
  restored?: EtcdQuorumRestored;
  /**
   * The EtcdRestore in progress, recorded before anything is created for it. Until the operation is RestoreInPlace, the cluster serves its existing data and is reconciled as usual.
   */
  restoring?: EtcdQuorumRestoring;
  /**
   * Finished EtcdRestores, newest last.
   */
  pastRestores?: EtcdQuorumPastRestore[];
  /**
   * The current quorum loss. Cleared as soon as quorum returns.
   */
  loss?: EtcdQuorumLoss;
  /**
   * Members that still respond during quorum loss, most up to date first.
   */
  survivors?: EtcdQuorumSurvivor[];
  /**
   * Stored snapshots of this cluster during quorum loss, most up to date first.
   */
  snapshots?: EtcdQuorumSnapshot[];
  /**
   * The continuous backup of this cluster ID during quorum loss, as last observed. It may be further ahead.
   */
  archive?: EtcdQuorumArchive;
  /**
   * The survivor, stored snapshot or archive with the highest revision during quorum loss, if any.
   */
  furthest?: EtcdQuorumFurthest;
  /**
   * Past recoveries from quorum loss, newest last.
   */
  recovered?: EtcdQuorumRecovered[];
  /**
   * The CA rotation in progress.
   */
  caChange?: EtcdQuorumCaChange;
  /**
   * Earliest expiry time of the certificates in use.
   */
  certificatesExpireAt?: string;
  /**
   * What the operator has raised under growUpTo. Each value applies where the spec has a lower one.
   */
  growth?: EtcdQuorumGrowth;
  /**
   * The database of the member that is closest to its quota. It is updated at most once a minute, when the size has changed by 1% of the quota or has doubled, and by at least 4 MiB.
   */
  database?: EtcdQuorumDatabase;
  /**
   * Size of the smallest member volume, set only while it is smaller than its EtcdMember requests.
   */
  smallestVolumeSize?: string;
  /**
   * Whether the members are fit for external clients. Set only with spec.externalNames.
   */
  externalAccess?: EtcdQuorumExternalAccess;
  /**
   * Whether etcd authentication is enabled.
   */
  authEnabled?: boolean;
  /**
   * CA certificates (PEM) for verifying members, from ca.crt of the server Secret. Contains the old and the new CA during a rotation. Unset without client TLS.
   */
  clientCA?: string;
  /**
   * For each certificate (server, peer, client, consumer or gateway), the last Secret in the spec that was usable.
   */
  certificateSecrets?: {
    [k: string]: string;
  };
  /**
   * Host name that clients are given instead of the client Service, because the server certificate is not valid for that Service. Otherwise unset.
   */
  clientHost?: string;
  /**
   * The operation in progress, recorded before the first call that changes etcd's membership.
   */
  operation?: EtcdQuorumOperation;
  /**
   * The current revision, with which all members last served. While the spec differs, only a canary starts with the spec's settings, and any other new Pod gets these. Only the operator may write them.
   */
  servedSettings?: EtcdQuorumServedSettings;
  /**
   * As servedSettings, for the revision in trial. If the spec changes again after that revision has proved to work, it becomes the current one. Only the operator may write them.
   */
  trialSettings?: object;
  /**
   * The class that all volumes with data were requested with, set only while the EtcdMembers request another.
   */
  volumeClass?: EtcdQuorumVolumeClass;
  /**
   * As trial, for a change of the Pods' labels and annotations.
   */
  metadataTrial?: object;
  /**
   * Set during a rollout. The generation of each EtcdMember that the conditions are based on. An EtcdMember's own observedGeneration follows with its next status update, and at the latest when the rollout ends or halts.
   */
  memberGenerations?: {
    [k: string]: number;
  };
  /**
   * The parts of spec.tls that have not taken effect, because no member uses them or is about to. Mutual is the requirement of a client certificate.
   */
  pendingTLS?: EtcdQuorumPendingTLS[];
  /**
   * The attempt to start members with settings that differ from servedSettings.
   */
  trial?: EtcdQuorumTrial;
  /**
   * Present while serving members are replaced. Unless noRoom is set, the cluster gets one member more than replicas, the stand-in.
   */
  surge?: EtcdQuorumSurge;
  /**
   * Attempts to rebalance, which stop once there are as many as replicas.
   */
  rebalancing?: EtcdQuorumRebalancing;
  /**
   * Recently finished operations, newest last. Each is added in the update that finishes it and, unlike Events, does not expire after an hour.
   */
  pastChanges?: EtcdQuorumPastChange[];
  /**
   * IDs of the last members that were replaced because their data differed. Backups taken from them are not restored automatically.
   */
  corruptMembers?: string[];
  /**
   * Repairs that count towards the limit per member and cause. A repair stops counting once the member has been healthy for an hour. The annotation etcd-operator.cozystack.io/retry on the EtcdMember resets the count.
   */
  repairs?: EtcdQuorumRepair[];
  /**
   * The planner's last significant decision.
   */
  decision?: EtcdQuorumDecision;
  /**
   * Machine-readable details of the conditions, written in the same update. Tools should read these instead of parsing messages. A condition without details has no entry.
   */
  conditionDetails?: EtcdQuorumConditionDetail[];
  /**
   * The metadata.generation that this status reflects.
   */
  observedGeneration?: number;
  /**
   * Ready and Synced; Available, Progressing, Degraded and Stalled, which are copied to the EtcdCluster; and, with TLS or authentication, CertificatesValid and SecurityEnforced.
   */
  conditions?: EtcdQuorumCondition[];
}
