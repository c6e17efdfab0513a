// Generated from runtime/crds/etcdrestore.yaml by npm run generate. Change that file, not this one.

import type { ObjectMeta } from 'kubernetes-types/meta/v1.js';

/**
 * Missing, the default, creates the keys that do not exist. Exact also reverts changed keys, and deletes selected keys that the source lacks.
 */
export type EtcdRestoreKeysMode = 'Missing' | 'Exact';
/**
 * When to send additional request checksums. Defaults to WhenRequired, because many servers reject those of WhenSupported.
 */
export type EtcdRestoreSourceS3Checksums = 'WhenRequired' | 'WhenSupported';
/**
 * The cluster is untouched until Verifying ends, and unavailable during Switching. During Joining it serves the restored data while the other members join. Failed means that it keeps its previous data. A restore of keys has Writing instead of Switching and Joining, and may have written some if it fails.
 */
export type EtcdRestorePhase = 'Pending' | 'Verifying' | 'Switching' | 'Joining' | 'Writing' | 'Complete' | 'Failed';
/**
 * The count that includes the key.
 */
export type EtcdRestoreKeyChangesSampleOutcome =
  'created' | 'reverted' | 'deleted' | 'changedMeanwhile' | 'leaseExpired';
/**
 * True, False or Unknown.
 */
export type EtcdRestoreConditionStatus = 'True' | 'False' | 'Unknown';

/**
 * EtcdRestore replaces the data of a running EtcdCluster in the same namespace with a snapshot, or with a point in time from a continuous backup. The operator verifies the data first, while the cluster keeps serving. The spec is immutable, so create a new EtcdRestore for each restore. Deleting it before the Joining phase cancels the restore and returns the cluster to its previous data. From Joining on, the restore cannot be undone, and deleting it deletes the volumes with the replaced data once all members are serving, unless storage.retention is Retain. With spec.keys, it instead writes the selected keys into the running cluster, and deleting it stops those writes.
 */
export interface EtcdRestore {
  apiVersion: 'etcd-operator.cozystack.io/v1alpha2';
  kind: 'EtcdRestore';
  metadata: ObjectMeta;
  /**
   * The snapshot or archive target to restore, and your confirmation of the data loss.
   */
  spec: EtcdRestoreSpec;
  /**
   * Progress and result.
   */
  status?: EtcdRestoreStatus;
}
/**
 * The EtcdCluster, in the same namespace.
 */
export interface EtcdRestoreClusterRef {
  /**
   * Name of the EtcdCluster.
   */
  name: string;
}
/**
 * Writes the keys. Copy both values from status.keyChanges of a preview.
 */
export interface EtcdRestoreKeysConfirm {
  /**
   * ID of the running cluster.
   */
  clusterID: string;
  /**
   * Keys that anyone has written or deleted after this revision are left alone, so applying the EtcdRestore again, for example from Git, has no effect.
   */
  revision: string;
}
/**
 * Restores only these keys, as ordinary writes. Without confirm, the EtcdRestore is a preview and writes nothing.
 */
export interface EtcdRestoreKeys {
  /**
   * Selects the keys that start with one of these. An empty prefix selects all keys.
   *
   * Items: A key prefix.
   */
  prefixes?: string[];
  /**
   * Narrows prefixes down to the keys that contain this text, such as /shop/ for a Kubernetes namespace.
   */
  containing?: string;
  /**
   * Selects these keys.
   *
   * Items: A whole key.
   */
  names?: string[];
  /**
   * Missing, the default, creates the keys that do not exist. Exact also reverts changed keys, and deletes selected keys that the source lacks.
   */
  mode?: EtcdRestoreKeysMode;
  /**
   * Is put before each key, so that you can look at the restored keys without touching the originals.
   */
  targetPrefix?: string;
  /**
   * Writes the keys. Copy both values from status.keyChanges of a preview.
   */
  confirm?: EtcdRestoreKeysConfirm;
}
/**
 * A complete EtcdSnapshot in the same namespace, whose status the stored data must match. An encrypted snapshot is decrypted with the Secret that encrypted it, or with the one specified in encryption.
 */
export interface EtcdRestoreSourceSnapshotRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Secret in the same namespace with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, for temporary credentials, AWS_SESSION_TOKEN. If unset, the Pod uses the workload identity of serviceAccountName.
 */
export interface EtcdRestoreSourceS3CredentialsSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
 */
export interface EtcdRestoreSourceS3CaBundleSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * An S3-compatible bucket.
 */
export interface EtcdRestoreSourceS3 {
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
  credentialsSecretRef?: EtcdRestoreSourceS3CredentialsSecretRef;
  /**
   * ServiceAccount of the Job's Pod, for workload identity.
   */
  serviceAccountName?: string;
  /**
   * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
   */
  caBundleSecretRef?: EtcdRestoreSourceS3CaBundleSecretRef;
  /**
   * When to send additional request checksums. Defaults to WhenRequired, because many servers reject those of WhenSupported.
   */
  checksums?: EtcdRestoreSourceS3Checksums;
}
/**
 * Secret in the same namespace with AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_URL. If unset, the Pod uses the workload identity of serviceAccountName.
 */
export interface EtcdRestoreSourceAzureCredentialsSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
 */
export interface EtcdRestoreSourceAzureCaBundleSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * A container of Azure Blob Storage.
 */
export interface EtcdRestoreSourceAzure {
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
  credentialsSecretRef?: EtcdRestoreSourceAzureCredentialsSecretRef;
  /**
   * ServiceAccount of the Job's Pod, for workload identity.
   */
  serviceAccountName?: string;
  /**
   * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
   */
  caBundleSecretRef?: EtcdRestoreSourceAzureCaBundleSecretRef;
}
/**
 * Secret in the same namespace with a service account key in credentials.json. If unset, the Pod uses the workload identity of serviceAccountName.
 */
export interface EtcdRestoreSourceGcsCredentialsSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
 */
export interface EtcdRestoreSourceGcsCaBundleSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * A bucket of Google Cloud Storage.
 */
export interface EtcdRestoreSourceGcs {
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
  credentialsSecretRef?: EtcdRestoreSourceGcsCredentialsSecretRef;
  /**
   * ServiceAccount of the Job's Pod, for workload identity.
   */
  serviceAccountName?: string;
  /**
   * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
   */
  caBundleSecretRef?: EtcdRestoreSourceGcsCaBundleSecretRef;
  /**
   * Outside GKE, the provider that accepts the tokens of serviceAccountName: projects/PROJECT_NUMBER/locations/global/workloadIdentityPools/POOL/providers/PROVIDER.
   */
  workloadIdentityProvider?: string;
}
/**
 * A PersistentVolumeClaim in the same namespace.
 */
export interface EtcdRestoreSourcePvc {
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
export interface EtcdRestoreSourceEncryptionKeySecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Decrypts the snapshot or archive. Must be set if, and only if, it is encrypted. For the cluster's own archive, defaults to that of the backup destination.
 */
export interface EtcdRestoreSourceEncryption {
  /**
   * Secret in the same namespace. Its "key" entry holds 32 random bytes in base64 and encrypts new snapshots. Any other entries are previous keys in the same format, used to decrypt older snapshots.
   */
  keySecretRef: EtcdRestoreSourceEncryptionKeySecretRef;
}
/**
 * Restores from a continuous backup instead of a snapshot. With a store, its key or subPath is the archive's directory, as shown in status.backups.archive.uri. Without one, the cluster's own archive is used, which a new cluster does not have.
 */
export interface EtcdRestoreSourceArchive {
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
 * The snapshot or archive target to restore.
 */
export interface EtcdRestoreSource {
  /**
   * A complete EtcdSnapshot in the same namespace, whose status the stored data must match. An encrypted snapshot is decrypted with the Secret that encrypted it, or with the one specified in encryption.
   */
  snapshotRef?: EtcdRestoreSourceSnapshotRef;
  /**
   * An S3-compatible bucket.
   */
  s3?: EtcdRestoreSourceS3;
  /**
   * A container of Azure Blob Storage.
   */
  azure?: EtcdRestoreSourceAzure;
  /**
   * A bucket of Google Cloud Storage.
   */
  gcs?: EtcdRestoreSourceGcs;
  /**
   * A PersistentVolumeClaim in the same namespace.
   */
  pvc?: EtcdRestoreSourcePvc;
  /**
   * Decrypts the snapshot or archive. Must be set if, and only if, it is encrypted. For the cluster's own archive, defaults to that of the backup destination.
   */
  encryption?: EtcdRestoreSourceEncryption;
  /**
   * Accepts a copy of a member's member/snap/db, which lacks the hash that ends a snapshot. Damage to such a file can go undetected, and it lacks any writes that were only in the member's write-ahead log. A file that has a hash is still checked against it.
   */
  skipHashCheck?: boolean;
  /**
   * Restores from a continuous backup instead of a snapshot. With a store, its key or subPath is the archive's directory, as shown in status.backups.archive.uri. Without one, the cluster's own archive is used, which a new cluster does not have.
   */
  archive?: EtcdRestoreSourceArchive;
}
/**
 * The snapshot or archive target to restore, and your confirmation of the data loss.
 */
export interface EtcdRestoreSpec {
  /**
   * The EtcdCluster, in the same namespace.
   */
  clusterRef: EtcdRestoreClusterRef;
  /**
   * ID of the cluster whose data is replaced, in lowercase hex. The restored cluster gets a new ID, so reapplying the same EtcdRestore, for example from Git, has no effect.
   */
  clusterID?: string;
  /**
   * Confirms that everything written after the snapshot will be lost.
   */
  acceptDataLoss?: boolean;
  /**
   * Restores only these keys, as ordinary writes. Without confirm, the EtcdRestore is a preview and writes nothing.
   */
  keys?: EtcdRestoreKeys;
  /**
   * The snapshot or archive target to restore.
   */
  source: EtcdRestoreSource;
}
/**
 * Result of opening the restored snapshot with etcd on a new volume.
 */
export interface EtcdRestoreVerified {
  /**
   * When the snapshot was verified.
   */
  at: string;
  /**
   * Last revision in the snapshot, in decimal.
   */
  revision: string;
  /**
   * Time as of which the data from an archive is complete. Unset for a snapshot.
   */
  time?: string;
  /**
   * Number of keys in the snapshot, in decimal.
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
   * etcd version of the snapshot's source. Unset without a manifest.
   */
  etcdVersion?: string;
  /**
   * ID of the snapshot's source cluster. Unset without a manifest.
   */
  clusterID?: string;
  /**
   * etcd's hash of the keys, if the manifest has one to compare with.
   */
  hash?: string;
}
export interface EtcdRestoreKeyChangesSample {
  /**
   * The count that includes the key.
   */
  outcome: EtcdRestoreKeyChangesSampleOutcome;
  /**
   * The key or its end, with bytes other than printable ASCII written as \xNN.
   */
  key: string;
}
/**
 * What a restore of keys did or, in a preview, would do. After a restart of its Pod, keys that were already restored count as unchanged, and those already deleted not at all.
 */
export interface EtcdRestoreKeyChanges {
  /**
   * ID of the cluster that the source was compared with.
   */
  clusterID: string;
  /**
   * Revision of the cluster before the restore, in decimal. It confirms a preview, and is the target that undoes the restore.
   */
  revision: string;
  /**
   * Revision of the source, in decimal.
   */
  sourceRevision: string;
  /**
   * Time of the source. Unset for a snapshot without a manifest.
   */
  sourceTime?: string;
  /**
   * Number of missing keys that come back.
   */
  created: number;
  /**
   * Number of keys that get their earlier value.
   */
  reverted: number;
  /**
   * Number of keys that are deleted because the source lacks them.
   */
  deleted: number;
  /**
   * Number of keys that need no write.
   */
  unchanged: number;
  /**
   * Number of keys that are skipped because they were written or deleted after the revision.
   */
  changedMeanwhile: number;
  /**
   * Number of keys that are skipped because their lease no longer exists.
   */
  leaseExpired: number;
  /**
   * Size of the keys and values that are written.
   */
  sizeBytes: number;
  /**
   * The first three keys of each outcome other than unchanged. Values are never shown.
   */
  sample?: EtcdRestoreKeyChangesSample[];
}
/**
 * The data that was replaced.
 */
export interface EtcdRestoreBefore {
  /**
   * etcd cluster ID.
   */
  clusterID?: string;
  /**
   * Last revision, in decimal.
   */
  revision?: string;
  /**
   * PersistentVolumeClaims with the replaced data, kept until this EtcdRestore is deleted.
   *
   * Items: Name of the PersistentVolumeClaim.
   */
  volumes?: string[];
}
/**
 * The restored data.
 */
export interface EtcdRestoreAfter {
  /**
   * etcd cluster ID.
   */
  clusterID?: string;
  /**
   * Revision at which the restored cluster started. etcd reports earlier revisions to watchers as compacted.
   */
  revision?: string;
}
export interface EtcdRestoreCondition {
  /**
   * Ready.
   */
  type: string;
  /**
   * True, False or Unknown.
   */
  status: EtcdRestoreConditionStatus;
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
 * Progress and result.
 */
export interface EtcdRestoreStatus {
  /**
   * The cluster is untouched until Verifying ends, and unavailable during Switching. During Joining it serves the restored data while the other members join. Failed means that it keeps its previous data. A restore of keys has Writing instead of Switching and Joining, and may have written some if it fails.
   */
  phase?: EtcdRestorePhase;
  /**
   * True if the restore was refused because the cluster that it confirms had already been replaced, as when Git applies it again after a rebuild. Health checks do not count this as a failure.
   */
  obsolete?: boolean;
  /**
   * URI of the snapshot: s3://bucket/key or pvc://claim/path. For an archive, the target follows, as in ?revision=42.
   */
  uri?: string;
  /**
   * Result of opening the restored snapshot with etcd on a new volume.
   */
  verified?: EtcdRestoreVerified;
  /**
   * What a restore of keys did or, in a preview, would do. After a restart of its Pod, keys that were already restored count as unchanged, and those already deleted not at all.
   */
  keyChanges?: EtcdRestoreKeyChanges;
  /**
   * The data that was replaced.
   */
  before?: EtcdRestoreBefore;
  /**
   * The restored data.
   */
  after?: EtcdRestoreAfter;
  /**
   * Revisions of the replaced data that the restored data does not contain.
   */
  lost?: string;
  /**
   * When the cluster was closed to clients.
   */
  stoppedAt?: string;
  /**
   * When the cluster started serving the restored data.
   */
  servedAt?: string;
  /**
   * Start time.
   */
  startTime?: string;
  /**
   * When the run completed or failed.
   */
  completionTime?: string;
  /**
   * The metadata.generation that this status reflects.
   */
  observedGeneration?: number;
  /**
   * The Ready condition.
   */
  conditions?: EtcdRestoreCondition[];
}
