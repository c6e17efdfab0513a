// Generated from runtime/crds/etcdsnapshotschedule.yaml by npm run generate. Change that file, not this one.

import type { ObjectMeta } from 'kubernetes-types/meta/v1.js';

/**
 * Whether a snapshot may start while the previous one is still running. Defaults to Forbid.
 */
export type EtcdSnapshotScheduleConcurrencyPolicy = 'Forbid' | 'Allow';
/**
 * Copied from spec.backup.ifExists of the EtcdCluster. With Ignore, the next snapshot records that this cluster replaces any other history in the destination.
 */
export type EtcdSnapshotScheduleIfExists = 'Restore' | 'Wait' | 'Ignore';
/**
 * Minimum time between two uploads. Losing the cluster and its archiver loses the writes of up to this long, plus one upload. Defaults to 1s.
 */
export type EtcdSnapshotScheduleContinuousFlushInterval =
  '250ms' | '500ms' | '1s' | '2s' | '5s' | '10s' | '20s' | '30s';
/**
 * When to send additional request checksums. Defaults to WhenRequired, because many servers reject those of WhenSupported.
 */
export type EtcdSnapshotScheduleDestinationS3Checksums = 'WhenRequired' | 'WhenSupported';
/**
 * AES256 for server-managed keys, or aws:kms for a KMS key.
 */
export type EtcdSnapshotScheduleDestinationS3ServerSideEncryptionMode = 'AES256' | 'aws:kms';
/**
 * Passed: the snapshot is restorable and its data matches. Failed: it is not restorable, or its data differs. Blocked: the test was inconclusive.
 */
export type EtcdSnapshotScheduleLastProofResult = 'Passed' | 'Failed' | 'Blocked';
/**
 * Reason in BackupHealthy.
 */
export type EtcdSnapshotScheduleArchiveFailureReason = 'ArchiveDamaged' | 'ArchiveDiffers';
/**
 * True, False or Unknown.
 */
export type EtcdSnapshotScheduleConditionStatus = 'True' | 'False' | 'Unknown';

/**
 * EtcdSnapshotSchedule takes snapshots of an EtcdCluster in the same namespace on a cron schedule. The first is taken as soon as the cluster is available, and old ones are deleted according to the retention policy. You create it directly or through the EtcdCluster's spec.backup. Deleting it deletes neither EtcdSnapshots nor stored data.
 */
export interface EtcdSnapshotSchedule {
  apiVersion: 'etcd-operator.cozystack.io/v1alpha2';
  kind: 'EtcdSnapshotSchedule';
  metadata: ObjectMeta;
  /**
   * Source cluster, schedule, destination and retention of the snapshots.
   */
  spec: EtcdSnapshotScheduleSpec;
  /**
   * Progress and result.
   */
  status?: EtcdSnapshotScheduleStatus;
}
/**
 * The EtcdCluster, in the same namespace.
 */
export interface EtcdSnapshotScheduleClusterRef {
  /**
   * Name of the EtcdCluster.
   */
  name: string;
}
/**
 * Retention policy for the snapshots that this schedule took of this cluster. A snapshot is kept if any keep field selects it, or if none is set. maxAge and maxTotalSize are applied afterwards. The newest good snapshot is never deleted.
 */
export interface EtcdSnapshotScheduleRetention {
  /**
   * Number of most recent snapshots to keep.
   */
  keepLast?: number;
  /**
   * Number of days (UTC) for which to keep the day's last snapshot. Days without a snapshot do not count.
   */
  keepDaily?: number;
  /**
   * Number of weeks (Monday to Sunday, UTC) for which to keep the week's last snapshot. Weeks without a snapshot do not count.
   */
  keepWeekly?: number;
  /**
   * Maximum age of a snapshot, in minutes, hours or days, such as 90d.
   */
  maxAge?: string;
  /**
   * Maximum total size, in bytes or with Ki, Mi, Gi or Ti. The oldest snapshots are deleted first.
   */
  maxTotalSize?: string;
}
/**
 * Continuous backup, which enables point-in-time recovery. An archiver Pod stores every write in the destination, along with base snapshots of its own. Set it to {} for the defaults.
 */
export interface EtcdSnapshotScheduleContinuous {
  /**
   * Minimum time between two uploads. Losing the cluster and its archiver loses the writes of up to this long, plus one upload. Defaults to 1s.
   */
  flushInterval?: EtcdSnapshotScheduleContinuousFlushInterval;
  /**
   * How far back a restore must be possible, in minutes, hours or days. Defaults to 7d.
   */
  keepFor?: string;
}
/**
 * Restore tests, which restore a snapshot into a temporary etcd and compare the data with the original. If unset, a snapshot is tested only when you request it with the annotation etcd-operator.cozystack.io/prove.
 */
export interface EtcdSnapshotScheduleProof {
  /**
   * Tests every Nth snapshot, starting with the first. 1 tests every snapshot.
   */
  every: number;
}
/**
 * Secret in the same namespace with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, for temporary credentials, AWS_SESSION_TOKEN. If unset, the Pod uses the workload identity of serviceAccountName.
 */
export interface EtcdSnapshotScheduleDestinationS3CredentialsSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
 */
export interface EtcdSnapshotScheduleDestinationS3CaBundleSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Server-side encryption to request.
 */
export interface EtcdSnapshotScheduleDestinationS3ServerSideEncryption {
  /**
   * AES256 for server-managed keys, or aws:kms for a KMS key.
   */
  mode: EtcdSnapshotScheduleDestinationS3ServerSideEncryptionMode;
  /**
   * ID of the KMS key.
   */
  kmsKeyID?: string;
}
/**
 * An S3-compatible bucket.
 */
export interface EtcdSnapshotScheduleDestinationS3 {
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
  credentialsSecretRef?: EtcdSnapshotScheduleDestinationS3CredentialsSecretRef;
  /**
   * ServiceAccount of the Job's Pod, for workload identity.
   */
  serviceAccountName?: string;
  /**
   * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
   */
  caBundleSecretRef?: EtcdSnapshotScheduleDestinationS3CaBundleSecretRef;
  /**
   * When to send additional request checksums. Defaults to WhenRequired, because many servers reject those of WhenSupported.
   */
  checksums?: EtcdSnapshotScheduleDestinationS3Checksums;
  /**
   * Server-side encryption to request.
   */
  serverSideEncryption?: EtcdSnapshotScheduleDestinationS3ServerSideEncryption;
}
/**
 * Secret in the same namespace with AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_URL. If unset, the Pod uses the workload identity of serviceAccountName.
 */
export interface EtcdSnapshotScheduleDestinationAzureCredentialsSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
 */
export interface EtcdSnapshotScheduleDestinationAzureCaBundleSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * A container of Azure Blob Storage.
 */
export interface EtcdSnapshotScheduleDestinationAzure {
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
  credentialsSecretRef?: EtcdSnapshotScheduleDestinationAzureCredentialsSecretRef;
  /**
   * ServiceAccount of the Job's Pod, for workload identity.
   */
  serviceAccountName?: string;
  /**
   * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
   */
  caBundleSecretRef?: EtcdSnapshotScheduleDestinationAzureCaBundleSecretRef;
}
/**
 * Secret in the same namespace with a service account key in credentials.json. If unset, the Pod uses the workload identity of serviceAccountName.
 */
export interface EtcdSnapshotScheduleDestinationGcsCredentialsSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
 */
export interface EtcdSnapshotScheduleDestinationGcsCaBundleSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * A bucket of Google Cloud Storage.
 */
export interface EtcdSnapshotScheduleDestinationGcs {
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
  credentialsSecretRef?: EtcdSnapshotScheduleDestinationGcsCredentialsSecretRef;
  /**
   * ServiceAccount of the Job's Pod, for workload identity.
   */
  serviceAccountName?: string;
  /**
   * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
   */
  caBundleSecretRef?: EtcdSnapshotScheduleDestinationGcsCaBundleSecretRef;
  /**
   * Outside GKE, the provider that accepts the tokens of serviceAccountName: projects/PROJECT_NUMBER/locations/global/workloadIdentityPools/POOL/providers/PROVIDER.
   */
  workloadIdentityProvider?: string;
}
/**
 * A PersistentVolumeClaim in the same namespace.
 */
export interface EtcdSnapshotScheduleDestinationPvc {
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
export interface EtcdSnapshotScheduleDestinationEncryptionKeySecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Encrypts the database before it leaves the Pod, in addition to any encryption by the store.
 */
export interface EtcdSnapshotScheduleDestinationEncryption {
  /**
   * Secret in the same namespace. Its "key" entry holds 32 random bytes in base64 and encrypts new snapshots. Any other entries are previous keys in the same format, used to decrypt older snapshots.
   */
  keySecretRef: EtcdSnapshotScheduleDestinationEncryptionKeySecretRef;
}
/**
 * Storage location for snapshots.
 */
export interface EtcdSnapshotScheduleDestination {
  /**
   * An S3-compatible bucket.
   */
  s3?: EtcdSnapshotScheduleDestinationS3;
  /**
   * A container of Azure Blob Storage.
   */
  azure?: EtcdSnapshotScheduleDestinationAzure;
  /**
   * A bucket of Google Cloud Storage.
   */
  gcs?: EtcdSnapshotScheduleDestinationGcs;
  /**
   * A PersistentVolumeClaim in the same namespace.
   */
  pvc?: EtcdSnapshotScheduleDestinationPvc;
  /**
   * Encrypts the database before it leaves the Pod, in addition to any encryption by the store.
   */
  encryption?: EtcdSnapshotScheduleDestinationEncryption;
}
/**
 * Source cluster, schedule, destination and retention of the snapshots.
 */
export interface EtcdSnapshotScheduleSpec {
  /**
   * The EtcdCluster, in the same namespace.
   */
  clusterRef: EtcdSnapshotScheduleClusterRef;
  /**
   * Snapshot schedule as a five-field cron expression, such as "30 2 * * *" (daily at 02:30) or "* /30 * * * *" (every half hour).
   */
  schedule: string;
  /**
   * Time zone of the schedule, such as Europe/Berlin. Defaults to UTC.
   */
  timeZone?: string;
  /**
   * Suspends the schedule and stops its archiver. Stored snapshots are kept.
   */
  suspend?: boolean;
  /**
   * Deadline in seconds for starting a snapshot that was missed because the operator or the cluster was unavailable. If several were missed, only the latest is taken. Defaults to no deadline.
   */
  startingDeadlineSeconds?: number;
  /**
   * Whether a snapshot may start while the previous one is still running. Defaults to Forbid.
   */
  concurrencyPolicy?: EtcdSnapshotScheduleConcurrencyPolicy;
  /**
   * Copied from spec.backup.ifExists of the EtcdCluster. With Ignore, the next snapshot records that this cluster replaces any other history in the destination.
   */
  ifExists?: EtcdSnapshotScheduleIfExists;
  /**
   * Retention policy for the snapshots that this schedule took of this cluster. A snapshot is kept if any keep field selects it, or if none is set. maxAge and maxTotalSize are applied afterwards. The newest good snapshot is never deleted.
   */
  retention?: EtcdSnapshotScheduleRetention;
  /**
   * Continuous backup, which enables point-in-time recovery. An archiver Pod stores every write in the destination, along with base snapshots of its own. Set it to {} for the defaults.
   */
  continuous?: EtcdSnapshotScheduleContinuous;
  /**
   * Restore tests, which restore a snapshot into a temporary etcd and compare the data with the original. If unset, a snapshot is tested only when you request it with the annotation etcd-operator.cozystack.io/prove.
   */
  proof?: EtcdSnapshotScheduleProof;
  /**
   * Storage location for snapshots.
   */
  destination: EtcdSnapshotScheduleDestination;
}
/**
 * The last restore test of one of the schedule's snapshots.
 */
export interface EtcdSnapshotScheduleLastProof {
  /**
   * Name of the EtcdSnapshot.
   */
  snapshot: string;
  /**
   * Passed: the snapshot is restorable and its data matches. Failed: it is not restorable, or its data differs. Blocked: the test was inconclusive.
   */
  result: EtcdSnapshotScheduleLastProofResult;
  /**
   * Machine-readable reason, also used in conditions, Events, logs and metrics.
   */
  reason: string;
  /**
   * Human-readable details and next steps.
   */
  message?: string;
  /**
   * Finish time.
   */
  time: string;
}
/**
 * A range in which every revision can be restored.
 */
export interface EtcdSnapshotScheduleArchiveWindow {
  /**
   * First revision, in decimal.
   */
  fromRevision: string;
  /**
   * Last revision, in decimal.
   */
  toRevision: string;
  /**
   * Earliest time.
   */
  from: string;
  /**
   * Latest time.
   */
  to: string;
}
/**
 * The last failed verification. It is removed when the archive passes a restore test.
 */
export interface EtcdSnapshotScheduleArchiveFailure {
  /**
   * Reason in BackupHealthy.
   */
  reason: EtcdSnapshotScheduleArchiveFailureReason;
  /**
   * Human-readable details.
   */
  message: string;
  /**
   * The EtcdSnapshot whose restore test found it. Unset if the archiver did.
   */
  snapshot?: string;
}
/**
 * State of continuous backup when it was last observed. The archive may be further ahead.
 */
export interface EtcdSnapshotScheduleArchive {
  /**
   * Directory of the archive, such as s3://bucket/key or pvc://claim/path.
   */
  uri: string;
  /**
   * ID of the etcd cluster that is being archived.
   */
  clusterID: string;
  /**
   * Last stored revision, in decimal.
   */
  archivedRevision?: string;
  /**
   * Every write that was acknowledged before this time has been stored, except those in gaps.
   */
  archivedUntil?: string;
  /**
   * Age of archivedUntil when it was observed, rounded down. Unset if the archiver does not respond.
   */
  lagSeconds?: number;
  /**
   * The newest restorable windows, oldest first. Anything between two windows is a gap.
   *
   * Items: A range in which every revision can be restored.
   */
  windows?: EtcdSnapshotScheduleArchiveWindow[];
  /**
   * Whether new writes cannot be restored until a base snapshot is stored: at first, and after a gap.
   */
  needsBase?: boolean;
  /**
   * When the last gap was detected.
   */
  lastGapTime?: string;
  /**
   * When stored data was last found to have disappeared before keepFor.
   */
  lastLossTime?: string;
  /**
   * Revision at which the archive was closed, because the cluster is paused or being deleted, in decimal.
   */
  finalRevision?: string;
  /**
   * Size of this cluster ID's base snapshots and log.
   */
  sizeBytes?: number;
  /**
   * Revision up to which restore tests have read the log, in decimal.
   */
  testedRevision?: string;
  /**
   * When the last restore test that included the archive finished.
   */
  lastTestTime?: string;
  /**
   * The last failed verification. It is removed when the archive passes a restore test.
   */
  failure?: EtcdSnapshotScheduleArchiveFailure;
  /**
   * Objects of the archive that failed verification. The windows do not rely on them.
   *
   * Items: File name of the object.
   */
  damaged?: string[];
  /**
   * The encryption keys that the windows rely on.
   *
   * Items: ID of the key.
   */
  keyIDs?: string[];
  /**
   * Encryption keys that parts of the archive need, but that the Secret lacks. The windows leave those parts out.
   *
   * Items: ID of the key.
   */
  missingKeyIDs?: string[];
}
/**
 * The newest data in the destination that is stored under this cluster's name, but that the cluster neither continues nor has replaced.
 */
export interface EtcdSnapshotScheduleOtherHistory {
  /**
   * ID of the etcd cluster that it came from.
   */
  clusterID: string;
  /**
   * Its last revision, in decimal.
   */
  revision: string;
  /**
   * When it was last added to.
   */
  time: string;
}
/**
 * Snapshots that remained after retention was last applied.
 */
export interface EtcdSnapshotScheduleStored {
  /**
   * Number of snapshots.
   */
  count?: number;
  /**
   * Total size of the remaining snapshots.
   */
  sizeBytes?: number;
  /**
   * When the oldest remaining snapshot was taken.
   */
  oldest?: string;
}
export interface EtcdSnapshotScheduleCondition {
  /**
   * Active, BackupHealthy or Ready.
   */
  type: string;
  /**
   * True, False or Unknown.
   */
  status: EtcdSnapshotScheduleConditionStatus;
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
export interface EtcdSnapshotScheduleStatus {
  /**
   * Scheduled time of the most recently started snapshot.
   */
  lastScheduleTime?: string;
  /**
   * When the last complete snapshot was taken.
   */
  lastSuccessfulTime?: string;
  /**
   * Name of the most recently started EtcdSnapshot.
   */
  lastSnapshot?: string;
  /**
   * Number of snapshots started since the last tested one.
   */
  snapshotsSinceProof?: number;
  /**
   * When a restore test last passed.
   */
  lastProvenTime?: string;
  /**
   * The last restore test of one of the schedule's snapshots.
   */
  lastProof?: EtcdSnapshotScheduleLastProof;
  /**
   * State of continuous backup when it was last observed. The archive may be further ahead.
   */
  archive?: EtcdSnapshotScheduleArchive;
  /**
   * Encryption keys that the schedule's snapshots or archive need, but that their Secret lacks.
   *
   * Items: ID of the key.
   */
  missingKeyIDs?: string[];
  /**
   * The newest data in the destination that is stored under this cluster's name, but that the cluster neither continues nor has replaced.
   */
  otherHistory?: EtcdSnapshotScheduleOtherHistory;
  /**
   * Snapshots that remained after retention was last applied.
   */
  stored?: EtcdSnapshotScheduleStored;
  /**
   * The metadata.generation that this status reflects.
   */
  observedGeneration?: number;
  /**
   * Active: the schedule is running. BackupHealthy: a recent good snapshot exists and the last restore test passed. Ready: both.
   */
  conditions?: EtcdSnapshotScheduleCondition[];
}
