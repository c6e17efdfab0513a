// Generated from runtime/crds/etcdsnapshotschedule.yaml by npm run generate. Change that file, not this one.

import type { ObjectMeta } from 'kubernetes-types/meta/v1.js';

/**
 * Whether a snapshot may begin while the previous one still runs. Forbid when absent.
 */
export type EtcdSnapshotScheduleConcurrencyPolicy = 'Forbid' | 'Allow';
/**
 * When requests contain an additional checksum. WhenRequired when absent, since many servers refuse the checksums of WhenSupported.
 */
export type EtcdSnapshotScheduleDestinationS3Checksums = 'WhenRequired' | 'WhenSupported';
/**
 * AES256: the server uses its own keys. aws:kms: it uses a key of its key service.
 */
export type EtcdSnapshotScheduleDestinationS3ServerSideEncryptionMode = 'AES256' | 'aws:kms';
/**
 * Passed: the snapshot can be restored and has the data that was taken. Failed: it cannot be restored, or its data differs. Blocked: the proof could not find out.
 */
export type EtcdSnapshotScheduleLastProofResult = 'Passed' | 'Failed' | 'Blocked';
/**
 * True, False or Unknown.
 */
export type EtcdSnapshotScheduleConditionStatus = 'True' | 'False' | 'Unknown';

/**
 * EtcdSnapshotSchedule takes snapshots of an EtcdCluster in its namespace by a cron schedule, the first one as soon as the cluster serves. You write it, or the operator makes it from spec.backup of the EtcdCluster. Its retention deletes old snapshots. Deleting the schedule deletes neither snapshots nor stored data.
 */
export interface EtcdSnapshotSchedule {
  apiVersion: 'etcd-operator.cozystack.io/v1alpha2';
  kind: 'EtcdSnapshotSchedule';
  metadata: ObjectMeta;
  /**
   * What to take, when, where to put it, and how long to keep it.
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
   * Its name.
   */
  name: string;
}
/**
 * Which stored snapshots are kept, of those that this schedule took of this cluster. Each keep field keeps some; without any of them all are kept. Then maxAge and maxTotalSize delete more. The newest good snapshot is never deleted.
 */
export interface EtcdSnapshotScheduleRetention {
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
export interface EtcdSnapshotScheduleProof {
  /**
   * Proves one of this many snapshots, beginning with the first. 1 proves every snapshot.
   */
  every: number;
}
/**
 * Secret in the same namespace with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, for temporary credentials, AWS_SESSION_TOKEN. When absent, the Pod logs in by the workload identity of serviceAccountName.
 */
export interface EtcdSnapshotScheduleDestinationS3CredentialsSecretRef {
  /**
   * Its name.
   */
  name: string;
}
/**
 * Secret with ca.crt: CA certificates to trust for this server, in addition to the well-known ones.
 */
export interface EtcdSnapshotScheduleDestinationS3CaBundleSecretRef {
  /**
   * Its name.
   */
  name: string;
}
/**
 * Encryption that the server should use.
 */
export interface EtcdSnapshotScheduleDestinationS3ServerSideEncryption {
  /**
   * AES256: the server uses its own keys. aws:kms: it uses a key of its key service.
   */
  mode: EtcdSnapshotScheduleDestinationS3ServerSideEncryptionMode;
  /**
   * ID of the key in the key service.
   */
  kmsKeyID?: string;
}
/**
 * A bucket of an S3-compatible server.
 */
export interface EtcdSnapshotScheduleDestinationS3 {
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
  credentialsSecretRef?: EtcdSnapshotScheduleDestinationS3CredentialsSecretRef;
  /**
   * ServiceAccount of the Job's Pod, for a store that identifies Pods by it.
   */
  serviceAccountName?: string;
  /**
   * Secret with ca.crt: CA certificates to trust for this server, in addition to the well-known ones.
   */
  caBundleSecretRef?: EtcdSnapshotScheduleDestinationS3CaBundleSecretRef;
  /**
   * When requests contain an additional checksum. WhenRequired when absent, since many servers refuse the checksums of WhenSupported.
   */
  checksums?: EtcdSnapshotScheduleDestinationS3Checksums;
  /**
   * Encryption that the server should use.
   */
  serverSideEncryption?: EtcdSnapshotScheduleDestinationS3ServerSideEncryption;
}
/**
 * A PersistentVolumeClaim in the same namespace.
 */
export interface EtcdSnapshotScheduleDestinationPvc {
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
export interface EtcdSnapshotScheduleDestinationEncryptionKeySecretRef {
  /**
   * Its name.
   */
  name: string;
}
/**
 * Encrypts the database before it leaves the Pod, in addition to any encryption by the store.
 */
export interface EtcdSnapshotScheduleDestinationEncryption {
  /**
   * Secret in the same namespace. Its entry "key" has 32 random bytes in base64, which encrypt new snapshots. Every other entry is an older key of the same form, with which older snapshots can still be read.
   */
  keySecretRef: EtcdSnapshotScheduleDestinationEncryptionKeySecretRef;
}
/**
 * Where the snapshot is stored.
 */
export interface EtcdSnapshotScheduleDestination {
  /**
   * A bucket of an S3-compatible server.
   */
  s3?: EtcdSnapshotScheduleDestinationS3;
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
 * What to take, when, where to put it, and how long to keep it.
 */
export interface EtcdSnapshotScheduleSpec {
  /**
   * The EtcdCluster, in the same namespace.
   */
  clusterRef: EtcdSnapshotScheduleClusterRef;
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
  concurrencyPolicy?: EtcdSnapshotScheduleConcurrencyPolicy;
  /**
   * Which stored snapshots are kept, of those that this schedule took of this cluster. Each keep field keeps some; without any of them all are kept. Then maxAge and maxTotalSize delete more. The newest good snapshot is never deleted.
   */
  retention?: EtcdSnapshotScheduleRetention;
  /**
   * Proves that snapshots can be restored: restores them into a temporary etcd and compares its data with what was taken. When absent, a snapshot is proven only if its annotation etcd-operator.cozystack.io/prove asks for it.
   */
  proof?: EtcdSnapshotScheduleProof;
  /**
   * Where the snapshot is stored.
   */
  destination: EtcdSnapshotScheduleDestination;
}
/**
 * The last proof of one of its snapshots.
 */
export interface EtcdSnapshotScheduleLastProof {
  /**
   * Name of the EtcdSnapshot.
   */
  snapshot: string;
  /**
   * Passed: the snapshot can be restored and has the data that was taken. Failed: it cannot be restored, or its data differs. Blocked: the proof could not find out.
   */
  result: EtcdSnapshotScheduleLastProofResult;
  /**
   * The reason in one word. Conditions, events, logs and metrics use the same word.
   */
  reason: string;
  /**
   * What was found, and what to do.
   */
  message?: string;
  /**
   * When it ended.
   */
  time: string;
}
/**
 * What is stored after the last retention.
 */
export interface EtcdSnapshotScheduleStored {
  /**
   * Number of snapshots.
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
export interface EtcdSnapshotScheduleStatus {
  /**
   * The time of the schedule for which a snapshot was last begun.
   */
  lastScheduleTime?: string;
  /**
   * When the last complete snapshot was taken.
   */
  lastSuccessfulTime?: string;
  /**
   * Name of the EtcdSnapshot that was last begun.
   */
  lastSnapshot?: string;
  /**
   * Snapshots that were begun after the one that was last proven.
   */
  snapshotsSinceProof?: number;
  /**
   * When a proof last passed.
   */
  lastProvenTime?: string;
  /**
   * The last proof of one of its snapshots.
   */
  lastProof?: EtcdSnapshotScheduleLastProof;
  /**
   * What is stored after the last retention.
   */
  stored?: EtcdSnapshotScheduleStored;
  /**
   * The metadata.generation that this status describes.
   */
  observedGeneration?: number;
  /**
   * Active: the schedule runs. BackupHealthy: there is a good snapshot that is not too old, and the last proof passed. Ready: both.
   */
  conditions?: EtcdSnapshotScheduleCondition[];
}
