// Generated from runtime/crds/etcdsnapshot.yaml by npm run generate. Change that file, not this one.

import type { ObjectMeta } from 'kubernetes-types/meta/v1.js';

/**
 * When to send additional request checksums. Defaults to WhenRequired, because many servers reject those of WhenSupported.
 */
export type EtcdSnapshotDestinationS3Checksums = 'WhenRequired' | 'WhenSupported';
/**
 * AES256 for server-managed keys, or aws:kms for a KMS key.
 */
export type EtcdSnapshotDestinationS3ServerSideEncryptionMode = 'AES256' | 'aws:kms';
/**
 * Complete only after the stored object is verified and its manifest is written.
 */
export type EtcdSnapshotPhase = 'Pending' | 'Started' | 'Complete' | 'Failed';
/**
 * Passed: the snapshot is restorable and its data matches. Failed: it is not restorable, or its data differs. Blocked: the test was inconclusive.
 */
export type EtcdSnapshotProofResult = 'Passed' | 'Failed' | 'Blocked';
/**
 * Equal or Different: whether a restore from the archive gives the snapshot's keys. Damaged: an object is damaged or missing. NotCompared: for example, the snapshot's revision is in no restorable window.
 */
export type EtcdSnapshotProofArchiveResult = 'Equal' | 'Different' | 'Damaged' | 'NotCompared';
/**
 * True, False or Unknown.
 */
export type EtcdSnapshotConditionStatus = 'True' | 'False' | 'Unknown';

/**
 * EtcdSnapshot is a snapshot of an EtcdCluster in the same namespace. You create it directly or through an EtcdSnapshotSchedule. The spec is immutable, so create a new EtcdSnapshot for each snapshot. Deleting it does not delete the stored data. To run a restore test, set the annotation etcd-operator.cozystack.io/prove to a new value.
 */
export interface EtcdSnapshot {
  apiVersion: 'etcd-operator.cozystack.io/v1alpha2';
  kind: 'EtcdSnapshot';
  metadata: ObjectMeta;
  /**
   * Source cluster and destination of the snapshot.
   */
  spec: EtcdSnapshotSpec;
  /**
   * Progress and result.
   */
  status?: EtcdSnapshotStatus;
}
/**
 * The EtcdCluster, in the same namespace.
 */
export interface EtcdSnapshotClusterRef {
  /**
   * Name of the EtcdCluster.
   */
  name: string;
}
/**
 * Secret in the same namespace with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, for temporary credentials, AWS_SESSION_TOKEN. If unset, the Pod uses the workload identity of serviceAccountName.
 */
export interface EtcdSnapshotDestinationS3CredentialsSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
 */
export interface EtcdSnapshotDestinationS3CaBundleSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Server-side encryption to request.
 */
export interface EtcdSnapshotDestinationS3ServerSideEncryption {
  /**
   * AES256 for server-managed keys, or aws:kms for a KMS key.
   */
  mode: EtcdSnapshotDestinationS3ServerSideEncryptionMode;
  /**
   * ID of the KMS key.
   */
  kmsKeyID?: string;
}
/**
 * An S3-compatible bucket.
 */
export interface EtcdSnapshotDestinationS3 {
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
  credentialsSecretRef?: EtcdSnapshotDestinationS3CredentialsSecretRef;
  /**
   * ServiceAccount of the Job's Pod, for workload identity.
   */
  serviceAccountName?: string;
  /**
   * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
   */
  caBundleSecretRef?: EtcdSnapshotDestinationS3CaBundleSecretRef;
  /**
   * When to send additional request checksums. Defaults to WhenRequired, because many servers reject those of WhenSupported.
   */
  checksums?: EtcdSnapshotDestinationS3Checksums;
  /**
   * Server-side encryption to request.
   */
  serverSideEncryption?: EtcdSnapshotDestinationS3ServerSideEncryption;
}
/**
 * Secret in the same namespace with AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_URL. If unset, the Pod uses the workload identity of serviceAccountName.
 */
export interface EtcdSnapshotDestinationAzureCredentialsSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
 */
export interface EtcdSnapshotDestinationAzureCaBundleSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * A container of Azure Blob Storage.
 */
export interface EtcdSnapshotDestinationAzure {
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
  credentialsSecretRef?: EtcdSnapshotDestinationAzureCredentialsSecretRef;
  /**
   * ServiceAccount of the Job's Pod, for workload identity.
   */
  serviceAccountName?: string;
  /**
   * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
   */
  caBundleSecretRef?: EtcdSnapshotDestinationAzureCaBundleSecretRef;
}
/**
 * Secret in the same namespace with a service account key in credentials.json. If unset, the Pod uses the workload identity of serviceAccountName.
 */
export interface EtcdSnapshotDestinationGcsCredentialsSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
 */
export interface EtcdSnapshotDestinationGcsCaBundleSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * A bucket of Google Cloud Storage.
 */
export interface EtcdSnapshotDestinationGcs {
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
  credentialsSecretRef?: EtcdSnapshotDestinationGcsCredentialsSecretRef;
  /**
   * ServiceAccount of the Job's Pod, for workload identity.
   */
  serviceAccountName?: string;
  /**
   * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
   */
  caBundleSecretRef?: EtcdSnapshotDestinationGcsCaBundleSecretRef;
  /**
   * Outside GKE, the provider that accepts the tokens of serviceAccountName: projects/PROJECT_NUMBER/locations/global/workloadIdentityPools/POOL/providers/PROVIDER.
   */
  workloadIdentityProvider?: string;
}
/**
 * A PersistentVolumeClaim in the same namespace.
 */
export interface EtcdSnapshotDestinationPvc {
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
export interface EtcdSnapshotDestinationEncryptionKeySecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Encrypts the database before it leaves the Pod, in addition to any encryption by the store.
 */
export interface EtcdSnapshotDestinationEncryption {
  /**
   * Secret in the same namespace. Its "key" entry holds 32 random bytes in base64 and encrypts new snapshots. Any other entries are previous keys in the same format, used to decrypt older snapshots.
   */
  keySecretRef: EtcdSnapshotDestinationEncryptionKeySecretRef;
}
/**
 * Storage location for snapshots.
 */
export interface EtcdSnapshotDestination {
  /**
   * An S3-compatible bucket.
   */
  s3?: EtcdSnapshotDestinationS3;
  /**
   * A container of Azure Blob Storage.
   */
  azure?: EtcdSnapshotDestinationAzure;
  /**
   * A bucket of Google Cloud Storage.
   */
  gcs?: EtcdSnapshotDestinationGcs;
  /**
   * A PersistentVolumeClaim in the same namespace.
   */
  pvc?: EtcdSnapshotDestinationPvc;
  /**
   * Encrypts the database before it leaves the Pod, in addition to any encryption by the store.
   */
  encryption?: EtcdSnapshotDestinationEncryption;
}
/**
 * Source cluster and destination of the snapshot.
 */
export interface EtcdSnapshotSpec {
  /**
   * The EtcdCluster, in the same namespace.
   */
  clusterRef: EtcdSnapshotClusterRef;
  /**
   * Storage location for snapshots.
   */
  destination: EtcdSnapshotDestination;
}
/**
 * The stored database.
 */
export interface EtcdSnapshotArtifact {
  /**
   * URI of the snapshot: s3://bucket/key or pvc://claim/path.
   */
  uri: string;
  /**
   * Size in bytes.
   */
  sizeBytes?: number;
  /**
   * The same for display, such as 20.2KiB.
   */
  size?: string;
  /**
   * Checksum of the stored object, as sha256:<hex>.
   */
  checksum?: string;
  /**
   * ID of the encryption key. Unset if the snapshot is not encrypted.
   */
  encryptionKeyID?: string;
}
/**
 * The newest data in the destination that is stored under this cluster's name, but that the cluster neither continues nor has replaced.
 */
export interface EtcdSnapshotOtherHistory {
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
 * Result of applying the schedule's retention policy after this snapshot was stored.
 */
export interface EtcdSnapshotRetention {
  /**
   * Snapshots whose stored data was deleted.
   *
   * Items: Name of the EtcdSnapshot.
   */
  removed?: string[];
  /**
   * Number of the schedule's snapshots that remain.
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
  /**
   * Size of the deleted snapshots that a versioned bucket keeps as noncurrent versions, until a lifecycle rule expires them.
   */
  noncurrentBytes?: number;
  /**
   * Number of snapshots that were neither counted nor deleted because their manifest is invalid or the store refused to return it.
   */
  unreadable?: number;
  /**
   * Why some snapshots could not be deleted. Deletion is retried after the next snapshot.
   */
  error?: string;
}
/**
 * The test of the cluster's continuous backup. It does not affect the snapshot's own result.
 */
export interface EtcdSnapshotProofArchive {
  /**
   * Equal or Different: whether a restore from the archive gives the snapshot's keys. Damaged: an object is damaged or missing. NotCompared: for example, the snapshot's revision is in no restorable window.
   */
  result: EtcdSnapshotProofArchiveResult;
  /**
   * Human-readable details.
   */
  message: string;
  /**
   * Revision up to which the log was read, in decimal.
   */
  revision?: string;
  /**
   * Objects of the archive that failed verification.
   *
   * Items: File name of the object.
   */
  damaged?: string[];
}
export interface EtcdSnapshotProofSpacePrefixe {
  /**
   * The first two path segments, such as /registry/pods/, or more if nearly all data shares those two. Keys with no such prefix or a small one are counted under the part they have in common, which is empty for keys without a slash.
   */
  prefix: string;
  /**
   * Size of these keys and their current values.
   */
  sizeBytes: number;
  /**
   * Number of keys.
   */
  keys: number;
  /**
   * Total writes to these keys since each was created.
   */
  writes: number;
}
/**
 * Space usage by key prefix. Unset if it could not be measured.
 */
export interface EtcdSnapshotProofSpace {
  /**
   * Size of all keys and their current values. Older revisions use additional space until they are compacted.
   */
  sizeBytes: number;
  /**
   * The largest prefixes, in descending order of size.
   */
  prefixes: EtcdSnapshotProofSpacePrefixe[];
}
/**
 * The last finished restore test, which restores the snapshot into a temporary etcd and compares the data with the manifest.
 */
export interface EtcdSnapshotProof {
  /**
   * Value of the annotation that requested the test.
   */
  request: string;
  /**
   * Passed: the snapshot is restorable and its data matches. Failed: it is not restorable, or its data differs. Blocked: the test was inconclusive.
   */
  result: EtcdSnapshotProofResult;
  /**
   * Machine-readable reason, also used in conditions, Events, logs and metrics.
   */
  reason: string;
  /**
   * Human-readable details and next steps.
   */
  message?: string;
  /**
   * When the test's Job was created.
   */
  startTime?: string;
  /**
   * Finish time.
   */
  time: string;
  /**
   * etcd version that served the restored data.
   */
  etcdVersion?: string;
  /**
   * Revision of the restored data, in decimal.
   */
  revision?: string;
  /**
   * Number of keys at the manifest's revision, in decimal.
   */
  keys?: string;
  /**
   * etcd's hash of the keyspace at that revision.
   */
  hash?: number;
  /**
   * The test of the cluster's continuous backup. It does not affect the snapshot's own result.
   */
  archive?: EtcdSnapshotProofArchive;
  /**
   * Space usage by key prefix. Unset if it could not be measured.
   */
  space?: EtcdSnapshotProofSpace;
  /**
   * Properties that matched the manifest. Older manifests have fewer to compare.
   *
   * Items: sha256, revision, keys or hashKv.
   */
  compared?: string[];
}
/**
 * Progress of a running snapshot.
 */
export interface EtcdSnapshotProgress {
  /**
   * Bytes read from etcd.
   */
  bytes?: number;
  /**
   * Database size at the start.
   */
  expectedBytes?: number;
  /**
   * Average throughput since the start.
   */
  bytesPerSecond?: number;
  /**
   * When the progress was sampled.
   */
  time?: string;
}
/**
 * The operator's HTTP proxy at the time the snapshot was stored in a bucket. `kubectl etcd snapshot download` uses it.
 */
export interface EtcdSnapshotStoreProxy {
  /**
   * URL of the proxy, without credentials.
   */
  url: string;
  /**
   * Comma-separated domains and CIDRs that are reached directly.
   */
  noProxy?: string;
  /**
   * Secret with the username and password for the proxy.
   */
  secretName?: string;
}
export interface EtcdSnapshotCondition {
  /**
   * Ready or Proven.
   */
  type: string;
  /**
   * True, False or Unknown.
   */
  status: EtcdSnapshotConditionStatus;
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
export interface EtcdSnapshotStatus {
  /**
   * Complete only after the stored object is verified and its manifest is written.
   */
  phase?: EtcdSnapshotPhase;
  /**
   * The stored database.
   */
  artifact?: EtcdSnapshotArtifact;
  /**
   * Revision up to which the snapshot is complete, in decimal.
   */
  revision?: string;
  /**
   * True for the last snapshot of a deleted cluster if writes were blocked first, so that it has every acknowledged write.
   */
  final?: boolean;
  /**
   * etcd version of the source member.
   */
  etcdVersion?: string;
  /**
   * etcd cluster ID.
   */
  clusterID?: string;
  /**
   * EtcdMember that the snapshot was taken from.
   */
  member?: string;
  /**
   * etcd member ID of the target.
   */
  memberID?: string;
  /**
   * The newest data in the destination that is stored under this cluster's name, but that the cluster neither continues nor has replaced.
   */
  otherHistory?: EtcdSnapshotOtherHistory;
  /**
   * Result of applying the schedule's retention policy after this snapshot was stored.
   */
  retention?: EtcdSnapshotRetention;
  /**
   * The last finished restore test, which restores the snapshot into a temporary etcd and compares the data with the manifest.
   */
  proof?: EtcdSnapshotProof;
  /**
   * Progress of a running snapshot.
   */
  progress?: EtcdSnapshotProgress;
  /**
   * When the test's Job was created.
   */
  startTime?: string;
  /**
   * When the run completed or failed.
   */
  completionTime?: string;
  /**
   * Time from the start of the Job until the manifest was written, such as 12s.
   */
  duration?: string;
  /**
   * Operator image at the time the snapshot was stored. `kubectl etcd snapshot download` uses it to read the snapshot.
   */
  agentImage?: string;
  /**
   * The operator's HTTP proxy at the time the snapshot was stored in a bucket. `kubectl etcd snapshot download` uses it.
   */
  storeProxy?: EtcdSnapshotStoreProxy;
  /**
   * Whether an attempt has failed and the snapshot is being retried. The Ready condition has the error.
   */
  retrying?: boolean;
  /**
   * Since when the Pod of the snapshot or its restore test cannot be created or started. The Ready or Proven condition has the cause.
   */
  blockedSince?: string;
  /**
   * The Job that takes the snapshot.
   */
  jobName?: string;
  /**
   * The metadata.generation that this status reflects.
   */
  observedGeneration?: number;
  /**
   * Ready, and Proven once a restore test has been requested.
   */
  conditions?: EtcdSnapshotCondition[];
}
