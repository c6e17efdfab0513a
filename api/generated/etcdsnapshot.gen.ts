// Generated from runtime/crds/etcdsnapshot.yaml by npm run generate. Change that file, not this one.

import type { ObjectMeta } from 'kubernetes-types/meta/v1.js';

/**
 * When requests contain an additional checksum. WhenRequired when absent, since many servers refuse the checksums of WhenSupported.
 */
export type EtcdSnapshotDestinationS3Checksums = 'WhenRequired' | 'WhenSupported';
/**
 * AES256: the server uses its own keys. aws:kms: it uses a key of its key service.
 */
export type EtcdSnapshotDestinationS3ServerSideEncryptionMode = 'AES256' | 'aws:kms';
/**
 * Complete only after the stored object was verified and its manifest was written.
 */
export type EtcdSnapshotPhase = 'Pending' | 'Started' | 'Complete' | 'Failed';
/**
 * Passed: the snapshot can be restored and has the data that was taken. Failed: it cannot be restored, or its data differs. Blocked: the proof could not find out.
 */
export type EtcdSnapshotProofResult = 'Passed' | 'Failed' | 'Blocked';
/**
 * True, False or Unknown.
 */
export type EtcdSnapshotConditionStatus = 'True' | 'False' | 'Unknown';

/**
 * EtcdSnapshot is one snapshot of an EtcdCluster in its namespace. You write it, or an EtcdSnapshotSchedule does. The spec cannot change: for another snapshot, make another EtcdSnapshot. Deleting it deletes no stored data. To prove that it can be restored, set its annotation etcd-operator.cozystack.io/prove to a new value.
 */
export interface EtcdSnapshot {
  apiVersion: 'etcd-operator.cozystack.io/v1alpha2';
  kind: 'EtcdSnapshot';
  metadata: ObjectMeta;
  /**
   * What to take and where to put it.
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
   * Its name.
   */
  name: string;
}
/**
 * Secret in the same namespace with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, for temporary credentials, AWS_SESSION_TOKEN. When absent, the Pod logs in by the workload identity of serviceAccountName.
 */
export interface EtcdSnapshotDestinationS3CredentialsSecretRef {
  /**
   * Its name.
   */
  name: string;
}
/**
 * Secret with ca.crt: CA certificates to trust for this server, in addition to the well-known ones.
 */
export interface EtcdSnapshotDestinationS3CaBundleSecretRef {
  /**
   * Its name.
   */
  name: string;
}
/**
 * Encryption that the server should use.
 */
export interface EtcdSnapshotDestinationS3ServerSideEncryption {
  /**
   * AES256: the server uses its own keys. aws:kms: it uses a key of its key service.
   */
  mode: EtcdSnapshotDestinationS3ServerSideEncryptionMode;
  /**
   * ID of the key in the key service.
   */
  kmsKeyID?: string;
}
/**
 * A bucket of an S3-compatible server.
 */
export interface EtcdSnapshotDestinationS3 {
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
  credentialsSecretRef?: EtcdSnapshotDestinationS3CredentialsSecretRef;
  /**
   * ServiceAccount of the Job's Pod, for a store that identifies Pods by it.
   */
  serviceAccountName?: string;
  /**
   * Secret with ca.crt: CA certificates to trust for this server, in addition to the well-known ones.
   */
  caBundleSecretRef?: EtcdSnapshotDestinationS3CaBundleSecretRef;
  /**
   * When requests contain an additional checksum. WhenRequired when absent, since many servers refuse the checksums of WhenSupported.
   */
  checksums?: EtcdSnapshotDestinationS3Checksums;
  /**
   * Encryption that the server should use.
   */
  serverSideEncryption?: EtcdSnapshotDestinationS3ServerSideEncryption;
}
/**
 * A PersistentVolumeClaim in the same namespace.
 */
export interface EtcdSnapshotDestinationPvc {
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
export interface EtcdSnapshotDestinationEncryptionKeySecretRef {
  /**
   * Its name.
   */
  name: string;
}
/**
 * Encrypts the database before it leaves the Pod, in addition to any encryption by the store.
 */
export interface EtcdSnapshotDestinationEncryption {
  /**
   * Secret in the same namespace. Its entry "key" has 32 random bytes in base64, which encrypt new snapshots. Every other entry is an older key of the same form, with which older snapshots can still be read.
   */
  keySecretRef: EtcdSnapshotDestinationEncryptionKeySecretRef;
}
/**
 * Where the snapshot is stored.
 */
export interface EtcdSnapshotDestination {
  /**
   * A bucket of an S3-compatible server.
   */
  s3?: EtcdSnapshotDestinationS3;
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
 * What to take and where to put it.
 */
export interface EtcdSnapshotSpec {
  /**
   * The EtcdCluster, in the same namespace.
   */
  clusterRef: EtcdSnapshotClusterRef;
  /**
   * Where the snapshot is stored.
   */
  destination: EtcdSnapshotDestination;
}
/**
 * The stored database.
 */
export interface EtcdSnapshotArtifact {
  /**
   * Where it is stored: s3://bucket/key or pvc://claim/path.
   */
  uri: string;
  /**
   * Its size.
   */
  sizeBytes?: number;
  /**
   * sha256:<hex> of the stored bytes.
   */
  checksum?: string;
  /**
   * ID of the key with which it is encrypted. Absent when it is not encrypted.
   */
  encryptionKeyID?: string;
}
/**
 * What the schedule's retention did after this snapshot was stored.
 */
export interface EtcdSnapshotRetention {
  /**
   * Snapshots whose stored data it removed.
   *
   * Items: Name of the EtcdSnapshot.
   */
  removed?: string[];
  /**
   * Number of stored snapshots of the schedule that stay.
   */
  count?: number;
  /**
   * Size of all of them together.
   */
  sizeBytes?: number;
  /**
   * When the oldest of them was taken.
   */
  oldest?: string;
  /**
   * Why the retention could not delete everything. It tries again after the next snapshot.
   */
  error?: string;
}
export interface EtcdSnapshotProofSpacePrefixe {
  /**
   * The first two parts of a path, such as /registry/pods/, or more parts if nearly all bytes have the same two. Keys that have no such prefix or belong to a small one count for the part that they share. That part is empty for keys without a slash.
   */
  prefix: string;
  /**
   * Bytes of these keys and their present values.
   */
  sizeBytes: number;
  /**
   * Number of these keys.
   */
  keys: number;
  /**
   * How often these keys were written, since each was created.
   */
  writes: number;
}
/**
 * Which keys take the space. Absent if that could not be measured.
 */
export interface EtcdSnapshotProofSpace {
  /**
   * Bytes of all keys and their present values. Older versions of the keys take space as well, until they are compacted.
   */
  sizeBytes: number;
  /**
   * The prefixes with the most bytes, largest first.
   */
  prefixes: EtcdSnapshotProofSpacePrefixe[];
}
/**
 * The last proof that ended. A proof restores the stored data into a temporary etcd and compares it with the manifest.
 */
export interface EtcdSnapshotProof {
  /**
   * The value of the annotation that asked for it.
   */
  request: string;
  /**
   * Passed: the snapshot can be restored and has the data that was taken. Failed: it cannot be restored, or its data differs. Blocked: the proof could not find out.
   */
  result: EtcdSnapshotProofResult;
  /**
   * The reason in one word. Conditions, events, logs and metrics use the same word.
   */
  reason: string;
  /**
   * What was found, and what to do.
   */
  message?: string;
  /**
   * When its Job was made.
   */
  startTime?: string;
  /**
   * When it ended.
   */
  time: string;
  /**
   * Version of the etcd that served the restored data.
   */
  etcdVersion?: string;
  /**
   * Revision of the restored data, decimal.
   */
  revision?: string;
  /**
   * Keys at the revision of the manifest, decimal.
   */
  keys?: string;
  /**
   * etcd's hash of the key space at that revision.
   */
  hash?: number;
  /**
   * Which keys take the space. Absent if that could not be measured.
   */
  space?: EtcdSnapshotProofSpace;
  /**
   * What was equal to the manifest. Older manifests contain less to compare.
   *
   * Items: sha256, revision, keys or hashKv.
   */
  compared?: string[];
}
/**
 * Progress while the snapshot is taken.
 */
export interface EtcdSnapshotProgress {
  /**
   * Bytes read from etcd.
   */
  bytes?: number;
  /**
   * Size of the database when it began.
   */
  expectedBytes?: number;
  /**
   * Average speed since it began.
   */
  bytesPerSecond?: number;
  /**
   * When these numbers were read.
   */
  time?: string;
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
   * The reason in one word. Events, logs and metrics use the same word.
   */
  reason: string;
  /**
   * What was found, and what to do.
   */
  message?: string;
  /**
   * When the status last changed.
   */
  lastTransitionTime: string;
  /**
   * The metadata.generation that the condition describes.
   */
  observedGeneration?: number;
}
/**
 * Progress and result.
 */
export interface EtcdSnapshotStatus {
  /**
   * Complete only after the stored object was verified and its manifest was written.
   */
  phase?: EtcdSnapshotPhase;
  /**
   * The stored database.
   */
  artifact?: EtcdSnapshotArtifact;
  /**
   * The snapshot contains everything up to this revision, decimal.
   */
  revision?: string;
  /**
   * etcd version of the member that it was taken from.
   */
  etcdVersion?: string;
  /**
   * etcd's cluster ID.
   */
  clusterID?: string;
  /**
   * The EtcdMember that it was taken from.
   */
  member?: string;
  /**
   * etcd's ID of that member.
   */
  memberID?: string;
  /**
   * What the schedule's retention did after this snapshot was stored.
   */
  retention?: EtcdSnapshotRetention;
  /**
   * The last proof that ended. A proof restores the stored data into a temporary etcd and compares it with the manifest.
   */
  proof?: EtcdSnapshotProof;
  /**
   * Progress while the snapshot is taken.
   */
  progress?: EtcdSnapshotProgress;
  /**
   * When its Job was made.
   */
  startTime?: string;
  /**
   * When it ended, complete or failed.
   */
  completionTime?: string;
  /**
   * Time from the start of the Job until the manifest was written, such as 12s.
   */
  duration?: string;
  /**
   * The image of the operator when the snapshot was stored. `kubectl etcd snapshot download` reads it with this image.
   */
  agentImage?: string;
  /**
   * The Job that takes the snapshot.
   */
  jobName?: string;
  /**
   * The metadata.generation that this status describes.
   */
  observedGeneration?: number;
  /**
   * Ready, and Proven once a proof was asked for.
   */
  conditions?: EtcdSnapshotCondition[];
}
