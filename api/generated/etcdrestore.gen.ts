// Generated from runtime/crds/etcdrestore.yaml by npm run generate. Change that file, not this one.

import type { ObjectMeta } from 'kubernetes-types/meta/v1.js';

/**
 * When requests contain an additional checksum. WhenRequired when absent, since many servers refuse the checksums of WhenSupported.
 */
export type EtcdRestoreSourceS3Checksums = 'WhenRequired' | 'WhenSupported';
/**
 * Until Verifying ends, the cluster is not touched. During Switching it serves no client. During Joining it serves the restored data, while the other members join. Failed means that the cluster has its own data.
 */
export type EtcdRestorePhase = 'Pending' | 'Verifying' | 'Switching' | 'Joining' | 'Complete' | 'Failed';
/**
 * True, False or Unknown.
 */
export type EtcdRestoreConditionStatus = 'True' | 'False' | 'Unknown';

/**
 * EtcdRestore replaces the data of a running EtcdCluster in its namespace by that of a snapshot. You write it. The runtime verifies the snapshot first, while the cluster serves. The spec cannot change: for another restore, make another EtcdRestore. If you delete it before it is complete, the cluster returns to its own data. If you delete it later, the volumes with the replaced data are deleted.
 */
export interface EtcdRestore {
  apiVersion: 'etcd-operator.cozystack.io/v1alpha2';
  kind: 'EtcdRestore';
  metadata: ObjectMeta;
  /**
   * What to restore, and your consent to the loss of data.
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
   * Its name.
   */
  name: string;
}
/**
 * A complete EtcdSnapshot in the same namespace. The stored data must match its status. An encrypted snapshot is read with the keys in the Secret that encrypted it, or in the Secret of the field encryption.
 */
export interface EtcdRestoreSourceSnapshotRef {
  /**
   * Its name.
   */
  name: string;
}
/**
 * Secret in the same namespace with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, for temporary credentials, AWS_SESSION_TOKEN. When absent, the Pod logs in by the workload identity of serviceAccountName.
 */
export interface EtcdRestoreSourceS3CredentialsSecretRef {
  /**
   * Its name.
   */
  name: string;
}
/**
 * Secret with ca.crt: CA certificates to trust for this server, in addition to the well-known ones.
 */
export interface EtcdRestoreSourceS3CaBundleSecretRef {
  /**
   * Its name.
   */
  name: string;
}
/**
 * A bucket of an S3-compatible server.
 */
export interface EtcdRestoreSourceS3 {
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
  credentialsSecretRef?: EtcdRestoreSourceS3CredentialsSecretRef;
  /**
   * ServiceAccount of the Job's Pod, for a store that identifies Pods by it.
   */
  serviceAccountName?: string;
  /**
   * Secret with ca.crt: CA certificates to trust for this server, in addition to the well-known ones.
   */
  caBundleSecretRef?: EtcdRestoreSourceS3CaBundleSecretRef;
  /**
   * When requests contain an additional checksum. WhenRequired when absent, since many servers refuse the checksums of WhenSupported.
   */
  checksums?: EtcdRestoreSourceS3Checksums;
}
/**
 * A PersistentVolumeClaim in the same namespace.
 */
export interface EtcdRestoreSourcePvc {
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
export interface EtcdRestoreSourceEncryptionKeySecretRef {
  /**
   * Its name.
   */
  name: string;
}
/**
 * Decrypts the snapshot. When present, the snapshot must be encrypted. When absent, it must not be.
 */
export interface EtcdRestoreSourceEncryption {
  /**
   * Secret in the same namespace. Its entry "key" has 32 random bytes in base64, which encrypt new snapshots. Every other entry is an older key of the same form, with which older snapshots can still be read.
   */
  keySecretRef: EtcdRestoreSourceEncryptionKeySecretRef;
}
/**
 * The snapshot to restore.
 */
export interface EtcdRestoreSource {
  /**
   * A complete EtcdSnapshot in the same namespace. The stored data must match its status. An encrypted snapshot is read with the keys in the Secret that encrypted it, or in the Secret of the field encryption.
   */
  snapshotRef?: EtcdRestoreSourceSnapshotRef;
  /**
   * A bucket of an S3-compatible server.
   */
  s3?: EtcdRestoreSourceS3;
  /**
   * A PersistentVolumeClaim in the same namespace.
   */
  pvc?: EtcdRestoreSourcePvc;
  /**
   * Decrypts the snapshot. When present, the snapshot must be encrypted. When absent, it must not be.
   */
  encryption?: EtcdRestoreSourceEncryption;
}
/**
 * What to restore, and your consent to the loss of data.
 */
export interface EtcdRestoreSpec {
  /**
   * The EtcdCluster, in the same namespace.
   */
  clusterRef: EtcdRestoreClusterRef;
  /**
   * etcd's ID of the cluster whose data is given up, in lower-case hex. The restored cluster has another ID. So nothing happens when the same EtcdRestore is applied again, for example from Git.
   */
  clusterID: string;
  /**
   * Accepts the loss of everything that was written after the snapshot.
   */
  acceptDataLoss: boolean;
  /**
   * The snapshot to restore.
   */
  source: EtcdRestoreSource;
}
/**
 * What was found when etcd opened the restored snapshot on a new volume.
 */
export interface EtcdRestoreVerified {
  /**
   * When the snapshot was verified.
   */
  at: string;
  /**
   * The last revision in it, decimal.
   */
  revision: string;
  /**
   * Number of keys in it, decimal.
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
   * Version of the etcd it was taken from; absent without a manifest.
   */
  etcdVersion?: string;
  /**
   * ID of the cluster it was taken from; absent without a manifest.
   */
  clusterID?: string;
  /**
   * etcd's hash of the keys, if the manifest has one to compare it with.
   */
  hash?: string;
}
/**
 * The data that was replaced.
 */
export interface EtcdRestoreBefore {
  /**
   * etcd's cluster ID.
   */
  clusterID?: string;
  /**
   * Its last revision, decimal.
   */
  revision?: string;
  /**
   * PersistentVolumeClaims that still hold it. They are kept until this EtcdRestore is deleted.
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
   * etcd's cluster ID.
   */
  clusterID?: string;
  /**
   * The revision at which it continued. All earlier revisions are compacted, and etcd tells watchers so.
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
export interface EtcdRestoreStatus {
  /**
   * Until Verifying ends, the cluster is not touched. During Switching it serves no client. During Joining it serves the restored data, while the other members join. Failed means that the cluster has its own data.
   */
  phase?: EtcdRestorePhase;
  /**
   * Where the snapshot is stored: s3://bucket/key or pvc://claim/path.
   */
  uri?: string;
  /**
   * What was found when etcd opened the restored snapshot on a new volume.
   */
  verified?: EtcdRestoreVerified;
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
   * When the members stopped serving the data that is replaced.
   */
  stoppedAt?: string;
  /**
   * When the cluster began to serve the restored data.
   */
  servedAt?: string;
  /**
   * When it began.
   */
  startTime?: string;
  /**
   * When it ended, complete or failed.
   */
  completionTime?: string;
  /**
   * The metadata.generation that this status describes.
   */
  observedGeneration?: number;
  /**
   * Ready, with the reason.
   */
  conditions?: EtcdRestoreCondition[];
}
