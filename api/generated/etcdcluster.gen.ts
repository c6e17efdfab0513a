// Generated from xrds/etcdcluster.yaml by npm run generate. Change that file, not this one.

import type { Affinity, LocalObjectReference, ResourceRequirements, Toleration, TopologySpreadConstraint } from 'kubernetes-types/core/v1.js';
import type { ObjectMeta } from 'kubernetes-types/meta/v1.js';

/**
 * What a cluster without volumes does if the destination already holds backups under its namespace and name. Wait (the default) waits for your decision, Restore restores the newest data, and Ignore starts as if there were none. The cluster does not start until the destination has been read, and it reuses no revision. Unless this is Ignore, a cluster that resumes from volumes or takes over another etcd waits if the backups have later writes. On a running cluster, Ignore gives up the backups of other clusters.
 */
export type EtcdClusterBackupIfExists = 'Restore' | 'Wait' | 'Ignore';
/**
 * Whether a snapshot may start while the previous one is still running. Defaults to Forbid.
 */
export type EtcdClusterBackupConcurrencyPolicy = 'Forbid' | 'Allow';
/**
 * Minimum time between two uploads. Losing the cluster and its archiver loses the writes of up to this long, plus one upload. Defaults to 1s.
 */
export type EtcdClusterBackupContinuousFlushInterval = '250ms' | '500ms' | '1s' | '2s' | '5s' | '10s' | '20s' | '30s';
/**
 * When to send additional request checksums. Defaults to WhenRequired, because many servers reject those of WhenSupported.
 */
export type EtcdClusterBackupDestinationS3Checksums = 'WhenRequired' | 'WhenSupported';
/**
 * AES256 for server-managed keys, or aws:kms for a KMS key.
 */
export type EtcdClusterBackupDestinationS3ServerSideEncryptionMode = 'AES256' | 'aws:kms';
/**
 * When to send additional request checksums. Defaults to WhenRequired, because many servers reject those of WhenSupported.
 */
export type EtcdClusterBackupSecondDestinationS3Checksums = 'WhenRequired' | 'WhenSupported';
/**
 * AES256 for server-managed keys, or aws:kms for a KMS key.
 */
export type EtcdClusterBackupSecondDestinationS3ServerSideEncryptionMode = 'AES256' | 'aws:kms';
/**
 * When to send additional request checksums. Defaults to WhenRequired, because many servers reject those of WhenSupported.
 */
export type EtcdClusterBootstrapRestoreSourceS3Checksums = 'WhenRequired' | 'WhenSupported';
/**
 * Join, the default, replaces the old members at once. InPlace adopts them without restarting a Pod or copying data, and replaces them only when one fails or a spec change requires new Pods or volumes.
 */
export type EtcdClusterTakeoverMode = 'Join' | 'InPlace';
/**
 * When to send additional request checksums. Defaults to WhenRequired, because many servers reject those of WhenSupported.
 */
export type EtcdClusterRecoverySourceS3Checksums = 'WhenRequired' | 'WhenSupported';
/**
 * Empty for a PersistentVolumeClaim per member, or Memory for a tmpfs, which is fast but uses the node's memory. A tmpfs is lost with its Pod, so losing a majority of the Pods at once loses all data.
 */
export type EtcdClusterStorageMedium = '' | 'Memory';
/**
 * What a cluster does before it starts if the namespace has volumes of an etcd StatefulSet with the same name, such as data-NAME-0. Wait (the default) waits until you restore or delete them, and Ignore starts without their data. Volumes that are older than the cluster's own do not count.
 */
export type EtcdClusterStorageIfExists = 'Wait' | 'Ignore';
/**
 * What happens to the volumes when the EtcdCluster is deleted. If unset, they are deleted after retainFor if a final snapshot has their data, and otherwise kept. Delete deletes them after retainFor in any case. Retain keeps them until you delete them. While they exist, reapplying the same EtcdCluster resumes from their data.
 */
export type EtcdClusterStorageRetention = 'Delete' | 'Retain';
/**
 * Whether autoCompactionRetention is a duration (periodic) or a number of revisions (revision).
 */
export type EtcdClusterOptionsAutoCompactionMode = 'periodic' | 'revision';
/**
 * Minimum level of the messages that etcd logs. Defaults to info.
 */
export type EtcdClusterOptionsLogLevel = 'debug' | 'info' | 'warn';
/**
 * Lowest TLS version that members accept from clients and peers, where spec.tls enables TLS. Defaults to TLS1.2. Requires etcd 3.5.8 or later.
 */
export type EtcdClusterOptionsTlsMinVersion = 'TLS1.2' | 'TLS1.3';
/**
 * IANA name of a cipher suite.
 */
export type EtcdClusterOptionsCipherSuite =
  | 'TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256'
  | 'TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384'
  | 'TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256'
  | 'TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305'
  | 'TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256'
  | 'TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384'
  | 'TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256'
  | 'TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305';
/**
 * How the database tracks its free pages. Defaults to map. array reuses the first free pages of the file, but is slower in a large, fragmented database.
 */
export type EtcdClusterOptionsBackendFreelistType = 'map' | 'array';
/**
 * Detail of the metrics of members. Defaults to basic. extensive adds the histogram grpc_server_handling_seconds for each gRPC method.
 */
export type EtcdClusterOptionsMetrics = 'basic' | 'extensive';
/**
 * Whether the Service has addresses of both IP families. Defaults to SingleStack.
 */
export type EtcdClusterClientServiceIpFamilyPolicy = 'SingleStack' | 'PreferDualStack' | 'RequireDualStack';
/**
 * Routing preference of the Service. PreferClose and PreferSameZone prefer members in the client's zone, and PreferSameNode (Kubernetes 1.34 or later) those on its node. If unset, there is no preference.
 */
export type EtcdClusterClientServiceTrafficDistribution = 'PreferClose' | 'PreferSameZone' | 'PreferSameNode';
/**
 * Type of the Service.
 */
export type EtcdClusterExternalServiceType = 'LoadBalancer' | 'NodePort';
/**
 * Whether the Service has addresses of both IP families. Defaults to SingleStack.
 */
export type EtcdClusterExternalServiceIpFamilyPolicy = 'SingleStack' | 'PreferDualStack' | 'RequireDualStack';
/**
 * Local preserves client addresses, but only nodes that run a member accept connections. Defaults to Cluster.
 */
export type EtcdClusterExternalServiceExternalTrafficPolicy = 'Cluster' | 'Local';
/**
 * ECDSA, or RSA for clients that do not support ECDSA. RSA handshakes are more expensive for members.
 */
export type EtcdClusterTlsClientCertManagerPrivateKeyAlgorithm = 'ECDSA' | 'RSA';
/**
 * ECDSA, or RSA for clients that do not support ECDSA. RSA handshakes are more expensive for members.
 */
export type EtcdClusterTlsPeerCertManagerPrivateKeyAlgorithm = 'ECDSA' | 'RSA';
/**
 * Signature algorithm, which must fit the key. Defaults to RS256.
 */
export type EtcdClusterAuthJwtSignMethod =
  'RS256' | 'RS384' | 'RS512' | 'PS256' | 'PS384' | 'PS512' | 'ES256' | 'ES384' | 'ES512' | 'HS256' | 'HS384' | 'HS512';
/**
 * How to compare the label.
 */
export type EtcdClusterAuthAllowUserNamespaceSelectorMatchExpressionOperator =
  'In' | 'NotIn' | 'Exists' | 'DoesNotExist';
/**
 * The most that an EtcdUser may ask for. Defaults to ReadWrite.
 */
export type EtcdClusterAuthAllowUserAccess = 'Read' | 'ReadWrite';
/**
 * Relationship of the key to the values.
 */
export type EtcdClusterNetworkPolicyClientPodSelectorMatchExpressionOperator =
  'In' | 'NotIn' | 'Exists' | 'DoesNotExist';
/**
 * Relationship of the key to the values.
 */
export type EtcdClusterNetworkPolicyClientNamespaceSelectorMatchExpressionOperator =
  'In' | 'NotIn' | 'Exists' | 'DoesNotExist';
/**
 * Relationship of the key to the values.
 */
export type EtcdClusterNetworkPolicyMetricPodSelectorMatchExpressionOperator =
  'In' | 'NotIn' | 'Exists' | 'DoesNotExist';
/**
 * Relationship of the key to the values.
 */
export type EtcdClusterNetworkPolicyMetricNamespaceSelectorMatchExpressionOperator =
  'In' | 'NotIn' | 'Exists' | 'DoesNotExist';
/**
 * What to do about a member whose disk or network is much slower than the others'. Avoid (the default) reports it as MemberSlow, moves leadership away from it, restarts it once to move its clients, and keeps it out of the client Service until it recovers. Report only reports it. Ignore suits members that are far apart on purpose.
 */
export type EtcdClusterSlowMembers = 'Avoid' | 'Report' | 'Ignore';
export type EtcdClusterCrossplaneCompositionUpdatePolicy = 'Automatic' | 'Manual';

/**
 * EtcdCluster describes an etcd cluster. The operator creates, updates and deletes the members to match it.
 */
export interface EtcdCluster {
  apiVersion: 'etcd-operator.cozystack.io/v1alpha2';
  kind: 'EtcdCluster';
  metadata: ObjectMeta;
  /**
   * Desired state of the cluster.
   */
  spec: EtcdClusterSpec;
  /**
   * Observed state of the cluster. Crossplane adds the conditions.
   */
  status?: EtcdClusterStatus;
}
/**
 * Retention policy for the snapshots that this schedule took of this cluster. A snapshot is kept if any keep field selects it, or if none is set. maxAge and maxTotalSize are applied afterwards. The newest good snapshot is never deleted.
 */
export interface EtcdClusterBackupRetention {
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
export interface EtcdClusterBackupContinuous {
  /**
   * Minimum time between two uploads. Losing the cluster and its archiver loses the writes of up to this long, plus one upload. Defaults to 1s.
   */
  flushInterval?: EtcdClusterBackupContinuousFlushInterval;
  /**
   * How far back a restore must be possible, in minutes, hours or days. Defaults to 7d.
   */
  keepFor?: string;
}
/**
 * Restore tests, which restore a snapshot into a temporary etcd and compare the data with the original. If unset, a snapshot is tested only when you request it with the annotation etcd-operator.cozystack.io/prove.
 */
export interface EtcdClusterBackupProof {
  /**
   * Tests every Nth snapshot, starting with the first. 1 tests every snapshot.
   */
  every: number;
}
/**
 * Secret in the same namespace with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, for temporary credentials, AWS_SESSION_TOKEN. If unset, the Pod uses the workload identity of serviceAccountName.
 */
export interface EtcdClusterBackupDestinationS3CredentialsSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
 */
export interface EtcdClusterBackupDestinationS3CaBundleSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Server-side encryption to request.
 */
export interface EtcdClusterBackupDestinationS3ServerSideEncryption {
  /**
   * AES256 for server-managed keys, or aws:kms for a KMS key.
   */
  mode: EtcdClusterBackupDestinationS3ServerSideEncryptionMode;
  /**
   * ID of the KMS key.
   */
  kmsKeyID?: string;
}
/**
 * An S3-compatible bucket.
 */
export interface EtcdClusterBackupDestinationS3 {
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
  credentialsSecretRef?: EtcdClusterBackupDestinationS3CredentialsSecretRef;
  /**
   * ServiceAccount of the Job's Pod, for workload identity.
   */
  serviceAccountName?: string;
  /**
   * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
   */
  caBundleSecretRef?: EtcdClusterBackupDestinationS3CaBundleSecretRef;
  /**
   * When to send additional request checksums. Defaults to WhenRequired, because many servers reject those of WhenSupported.
   */
  checksums?: EtcdClusterBackupDestinationS3Checksums;
  /**
   * Server-side encryption to request.
   */
  serverSideEncryption?: EtcdClusterBackupDestinationS3ServerSideEncryption;
}
/**
 * Secret in the same namespace with AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_URL. If unset, the Pod uses the workload identity of serviceAccountName.
 */
export interface EtcdClusterBackupDestinationAzureCredentialsSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
 */
export interface EtcdClusterBackupDestinationAzureCaBundleSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * A container of Azure Blob Storage.
 */
export interface EtcdClusterBackupDestinationAzure {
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
  credentialsSecretRef?: EtcdClusterBackupDestinationAzureCredentialsSecretRef;
  /**
   * ServiceAccount of the Job's Pod, for workload identity.
   */
  serviceAccountName?: string;
  /**
   * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
   */
  caBundleSecretRef?: EtcdClusterBackupDestinationAzureCaBundleSecretRef;
}
/**
 * Secret in the same namespace with a service account key in credentials.json. If unset, the Pod uses the workload identity of serviceAccountName.
 */
export interface EtcdClusterBackupDestinationGcsCredentialsSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
 */
export interface EtcdClusterBackupDestinationGcsCaBundleSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * A bucket of Google Cloud Storage.
 */
export interface EtcdClusterBackupDestinationGcs {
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
  credentialsSecretRef?: EtcdClusterBackupDestinationGcsCredentialsSecretRef;
  /**
   * ServiceAccount of the Job's Pod, for workload identity.
   */
  serviceAccountName?: string;
  /**
   * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
   */
  caBundleSecretRef?: EtcdClusterBackupDestinationGcsCaBundleSecretRef;
  /**
   * Outside GKE, the provider that accepts the tokens of serviceAccountName: projects/PROJECT_NUMBER/locations/global/workloadIdentityPools/POOL/providers/PROVIDER.
   */
  workloadIdentityProvider?: string;
}
/**
 * A PersistentVolumeClaim in the same namespace.
 */
export interface EtcdClusterBackupDestinationPvc {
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
export interface EtcdClusterBackupDestinationEncryptionKeySecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Encrypts the database before it leaves the Pod, in addition to any encryption by the store.
 */
export interface EtcdClusterBackupDestinationEncryption {
  /**
   * Secret in the same namespace. Its "key" entry holds 32 random bytes in base64 and encrypts new snapshots. Any other entries are previous keys in the same format, used to decrypt older snapshots.
   */
  keySecretRef: EtcdClusterBackupDestinationEncryptionKeySecretRef;
}
/**
 * Storage location for snapshots.
 */
export interface EtcdClusterBackupDestination {
  /**
   * An S3-compatible bucket.
   */
  s3?: EtcdClusterBackupDestinationS3;
  /**
   * A container of Azure Blob Storage.
   */
  azure?: EtcdClusterBackupDestinationAzure;
  /**
   * A bucket of Google Cloud Storage.
   */
  gcs?: EtcdClusterBackupDestinationGcs;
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
 * Replaces spec.backup.retention for this store.
 */
export interface EtcdClusterBackupSecondRetention {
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
 * Secret in the same namespace with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, for temporary credentials, AWS_SESSION_TOKEN. If unset, the Pod uses the workload identity of serviceAccountName.
 */
export interface EtcdClusterBackupSecondDestinationS3CredentialsSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
 */
export interface EtcdClusterBackupSecondDestinationS3CaBundleSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Server-side encryption to request.
 */
export interface EtcdClusterBackupSecondDestinationS3ServerSideEncryption {
  /**
   * AES256 for server-managed keys, or aws:kms for a KMS key.
   */
  mode: EtcdClusterBackupSecondDestinationS3ServerSideEncryptionMode;
  /**
   * ID of the KMS key.
   */
  kmsKeyID?: string;
}
/**
 * An S3-compatible bucket.
 */
export interface EtcdClusterBackupSecondDestinationS3 {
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
  credentialsSecretRef?: EtcdClusterBackupSecondDestinationS3CredentialsSecretRef;
  /**
   * ServiceAccount of the Job's Pod, for workload identity.
   */
  serviceAccountName?: string;
  /**
   * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
   */
  caBundleSecretRef?: EtcdClusterBackupSecondDestinationS3CaBundleSecretRef;
  /**
   * When to send additional request checksums. Defaults to WhenRequired, because many servers reject those of WhenSupported.
   */
  checksums?: EtcdClusterBackupSecondDestinationS3Checksums;
  /**
   * Server-side encryption to request.
   */
  serverSideEncryption?: EtcdClusterBackupSecondDestinationS3ServerSideEncryption;
}
/**
 * Secret in the same namespace with AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_URL. If unset, the Pod uses the workload identity of serviceAccountName.
 */
export interface EtcdClusterBackupSecondDestinationAzureCredentialsSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
 */
export interface EtcdClusterBackupSecondDestinationAzureCaBundleSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * A container of Azure Blob Storage.
 */
export interface EtcdClusterBackupSecondDestinationAzure {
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
  credentialsSecretRef?: EtcdClusterBackupSecondDestinationAzureCredentialsSecretRef;
  /**
   * ServiceAccount of the Job's Pod, for workload identity.
   */
  serviceAccountName?: string;
  /**
   * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
   */
  caBundleSecretRef?: EtcdClusterBackupSecondDestinationAzureCaBundleSecretRef;
}
/**
 * Secret in the same namespace with a service account key in credentials.json. If unset, the Pod uses the workload identity of serviceAccountName.
 */
export interface EtcdClusterBackupSecondDestinationGcsCredentialsSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
 */
export interface EtcdClusterBackupSecondDestinationGcsCaBundleSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * A bucket of Google Cloud Storage.
 */
export interface EtcdClusterBackupSecondDestinationGcs {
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
  credentialsSecretRef?: EtcdClusterBackupSecondDestinationGcsCredentialsSecretRef;
  /**
   * ServiceAccount of the Job's Pod, for workload identity.
   */
  serviceAccountName?: string;
  /**
   * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
   */
  caBundleSecretRef?: EtcdClusterBackupSecondDestinationGcsCaBundleSecretRef;
  /**
   * Outside GKE, the provider that accepts the tokens of serviceAccountName: projects/PROJECT_NUMBER/locations/global/workloadIdentityPools/POOL/providers/PROVIDER.
   */
  workloadIdentityProvider?: string;
}
/**
 * A PersistentVolumeClaim in the same namespace.
 */
export interface EtcdClusterBackupSecondDestinationPvc {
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
export interface EtcdClusterBackupSecondDestinationEncryptionKeySecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Encrypts the database before it leaves the Pod, in addition to any encryption by the store.
 */
export interface EtcdClusterBackupSecondDestinationEncryption {
  /**
   * Secret in the same namespace. Its "key" entry holds 32 random bytes in base64 and encrypts new snapshots. Any other entries are previous keys in the same format, used to decrypt older snapshots.
   */
  keySecretRef: EtcdClusterBackupSecondDestinationEncryptionKeySecretRef;
}
/**
 * Location of the second store. Its encryption defaults to that of the first.
 */
export interface EtcdClusterBackupSecondDestination {
  /**
   * An S3-compatible bucket.
   */
  s3?: EtcdClusterBackupSecondDestinationS3;
  /**
   * A container of Azure Blob Storage.
   */
  azure?: EtcdClusterBackupSecondDestinationAzure;
  /**
   * A bucket of Google Cloud Storage.
   */
  gcs?: EtcdClusterBackupSecondDestinationGcs;
  /**
   * A PersistentVolumeClaim in the same namespace.
   */
  pvc?: EtcdClusterBackupSecondDestinationPvc;
  /**
   * Encrypts the database before it leaves the Pod, in addition to any encryption by the store.
   */
  encryption?: EtcdClusterBackupSecondDestinationEncryption;
}
/**
 * A second store, which gets its own snapshots and archive straight from etcd, so that neither store delays the other or passes on a deletion. It inherits the other fields of spec.backup. A cluster without volumes reads both stores, and restores from the one that is ahead.
 */
export interface EtcdClusterBackupSecond {
  /**
   * Replaces spec.backup.retention for this store.
   */
  retention?: EtcdClusterBackupSecondRetention;
  /**
   * Replaces spec.backup.continuous.keepFor for this store.
   */
  keepFor?: string;
  /**
   * Location of the second store. Its encryption defaults to that of the first.
   */
  destination: EtcdClusterBackupSecondDestination;
}
/**
 * Scheduled snapshots of this cluster. The first is taken as soon as the cluster is available. The operator creates an EtcdSnapshotSchedule of the same name from these fields.
 */
export interface EtcdClusterBackup {
  /**
   * Snapshot schedule as a five-field cron expression, such as "30 2 * * *" (daily at 02:30) or "* /30 * * * *" (every half hour). Defaults to once a day, at a time that is derived from the cluster's namespace and name.
   */
  schedule?: string;
  /**
   * Time zone of the schedule, such as Europe/Berlin. Defaults to UTC.
   */
  timeZone?: string;
  /**
   * Suspends the schedule. Stored snapshots are kept.
   */
  suspend?: boolean;
  /**
   * What a cluster without volumes does if the destination already holds backups under its namespace and name. Wait (the default) waits for your decision, Restore restores the newest data, and Ignore starts as if there were none. The cluster does not start until the destination has been read, and it reuses no revision. Unless this is Ignore, a cluster that resumes from volumes or takes over another etcd waits if the backups have later writes. On a running cluster, Ignore gives up the backups of other clusters.
   */
  ifExists?: EtcdClusterBackupIfExists;
  /**
   * Deadline in seconds for starting a snapshot that was missed because the operator or the cluster was unavailable. If several were missed, only the latest is taken. Defaults to no deadline.
   */
  startingDeadlineSeconds?: number;
  /**
   * Whether a snapshot may start while the previous one is still running. Defaults to Forbid.
   */
  concurrencyPolicy?: EtcdClusterBackupConcurrencyPolicy;
  /**
   * Retention policy for the snapshots that this schedule took of this cluster. A snapshot is kept if any keep field selects it, or if none is set. maxAge and maxTotalSize are applied afterwards. The newest good snapshot is never deleted.
   */
  retention?: EtcdClusterBackupRetention;
  /**
   * Continuous backup, which enables point-in-time recovery. An archiver Pod stores every write in the destination, along with base snapshots of its own. Set it to {} for the defaults.
   */
  continuous?: EtcdClusterBackupContinuous;
  /**
   * Restore tests, which restore a snapshot into a temporary etcd and compare the data with the original. If unset, a snapshot is tested only when you request it with the annotation etcd-operator.cozystack.io/prove.
   */
  proof?: EtcdClusterBackupProof;
  /**
   * Storage location for snapshots.
   */
  destination: EtcdClusterBackupDestination;
  /**
   * A second store, which gets its own snapshots and archive straight from etcd, so that neither store delays the other or passes on a deletion. It inherits the other fields of spec.backup. A cluster without volumes reads both stores, and restores from the one that is ahead.
   */
  second?: EtcdClusterBackupSecond;
}
/**
 * Secret in the same namespace with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, for temporary credentials, AWS_SESSION_TOKEN. If unset, the Pod uses the workload identity of serviceAccountName.
 */
export interface EtcdClusterBootstrapRestoreSourceS3CredentialsSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
 */
export interface EtcdClusterBootstrapRestoreSourceS3CaBundleSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * An S3-compatible bucket.
 */
export interface EtcdClusterBootstrapRestoreSourceS3 {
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
  credentialsSecretRef?: EtcdClusterBootstrapRestoreSourceS3CredentialsSecretRef;
  /**
   * ServiceAccount of the Job's Pod, for workload identity.
   */
  serviceAccountName?: string;
  /**
   * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
   */
  caBundleSecretRef?: EtcdClusterBootstrapRestoreSourceS3CaBundleSecretRef;
  /**
   * When to send additional request checksums. Defaults to WhenRequired, because many servers reject those of WhenSupported.
   */
  checksums?: EtcdClusterBootstrapRestoreSourceS3Checksums;
}
/**
 * Secret in the same namespace with AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_URL. If unset, the Pod uses the workload identity of serviceAccountName.
 */
export interface EtcdClusterBootstrapRestoreSourceAzureCredentialsSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
 */
export interface EtcdClusterBootstrapRestoreSourceAzureCaBundleSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * A container of Azure Blob Storage.
 */
export interface EtcdClusterBootstrapRestoreSourceAzure {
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
  credentialsSecretRef?: EtcdClusterBootstrapRestoreSourceAzureCredentialsSecretRef;
  /**
   * ServiceAccount of the Job's Pod, for workload identity.
   */
  serviceAccountName?: string;
  /**
   * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
   */
  caBundleSecretRef?: EtcdClusterBootstrapRestoreSourceAzureCaBundleSecretRef;
}
/**
 * Secret in the same namespace with a service account key in credentials.json. If unset, the Pod uses the workload identity of serviceAccountName.
 */
export interface EtcdClusterBootstrapRestoreSourceGcsCredentialsSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
 */
export interface EtcdClusterBootstrapRestoreSourceGcsCaBundleSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * A bucket of Google Cloud Storage.
 */
export interface EtcdClusterBootstrapRestoreSourceGcs {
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
  credentialsSecretRef?: EtcdClusterBootstrapRestoreSourceGcsCredentialsSecretRef;
  /**
   * ServiceAccount of the Job's Pod, for workload identity.
   */
  serviceAccountName?: string;
  /**
   * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
   */
  caBundleSecretRef?: EtcdClusterBootstrapRestoreSourceGcsCaBundleSecretRef;
  /**
   * Outside GKE, the provider that accepts the tokens of serviceAccountName: projects/PROJECT_NUMBER/locations/global/workloadIdentityPools/POOL/providers/PROVIDER.
   */
  workloadIdentityProvider?: string;
}
/**
 * A PersistentVolumeClaim in the same namespace.
 */
export interface EtcdClusterBootstrapRestoreSourcePvc {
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
export interface EtcdClusterBootstrapRestoreSourceEncryptionKeySecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Decrypts the snapshot or archive. Must be set if, and only if, it is encrypted. For the cluster's own archive, defaults to that of the backup destination.
 */
export interface EtcdClusterBootstrapRestoreSourceEncryption {
  /**
   * Secret in the same namespace. Its "key" entry holds 32 random bytes in base64 and encrypts new snapshots. Any other entries are previous keys in the same format, used to decrypt older snapshots.
   */
  keySecretRef: EtcdClusterBootstrapRestoreSourceEncryptionKeySecretRef;
}
/**
 * Restores from a continuous backup instead of a snapshot. With a store, its key or subPath is the archive's directory, as shown in status.backups.archive.uri. Without one, the cluster's own archive is used, which a new cluster does not have.
 */
export interface EtcdClusterBootstrapRestoreSourceArchive {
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
export interface EtcdClusterBootstrapRestoreSource {
  /**
   * An S3-compatible bucket.
   */
  s3?: EtcdClusterBootstrapRestoreSourceS3;
  /**
   * A container of Azure Blob Storage.
   */
  azure?: EtcdClusterBootstrapRestoreSourceAzure;
  /**
   * A bucket of Google Cloud Storage.
   */
  gcs?: EtcdClusterBootstrapRestoreSourceGcs;
  /**
   * A PersistentVolumeClaim in the same namespace.
   */
  pvc?: EtcdClusterBootstrapRestoreSourcePvc;
  /**
   * Decrypts the snapshot or archive. Must be set if, and only if, it is encrypted. For the cluster's own archive, defaults to that of the backup destination.
   */
  encryption?: EtcdClusterBootstrapRestoreSourceEncryption;
  /**
   * Accepts a copy of a member's member/snap/db, which lacks the hash that ends a snapshot. Damage to such a file can go undetected, and it lacks any writes that were only in the member's write-ahead log. A file that has a hash is still checked against it.
   */
  skipHashCheck?: boolean;
  /**
   * Restores from a continuous backup instead of a snapshot. With a store, its key or subPath is the archive's directory, as shown in status.backups.archive.uri. Without one, the cluster's own archive is used, which a new cluster does not have.
   */
  archive?: EtcdClusterBootstrapRestoreSourceArchive;
}
/**
 * Initializes the cluster from a snapshot.
 */
export interface EtcdClusterBootstrapRestore {
  /**
   * Confirms the restore although the backup destination holds other data of this cluster. Set it to the cluster ID that the BackupExists reason names.
   */
  replaces?: string;
  /**
   * Storage location for snapshots.
   */
  source: EtcdClusterBootstrapRestoreSource;
}
/**
 * Initial data of the cluster. It is read only at bootstrap, after which it can be removed but not changed. If unset, the cluster starts empty, unless it finds backups or volumes under its name.
 */
export interface EtcdClusterBootstrap {
  /**
   * Initializes the cluster from a snapshot.
   */
  restore?: EtcdClusterBootstrapRestore;
}
/**
 * Takes over a running etcd cluster and its data without downtime: new members join it, then the old members are removed. With mode InPlace, the old members keep running until they have to change.
 */
export interface EtcdClusterTakeover {
  /**
   * Join, the default, replaces the old members at once. InPlace adopts them without restarting a Pod or copying data, and replaces them only when one fails or a spec change requires new Pods or volumes.
   */
  mode?: EtcdClusterTakeoverMode;
  /**
   * StatefulSet that runs the old members. The operator adds its Pods to the client Service and the PodDisruptionBudget, scales it down as they are replaced, and then points their DNS names at the client Service for as long as this field is set.
   */
  statefulSet?: string;
  /**
   * Service in the same namespace that selects all old members, usually their StatefulSet's headless Service. Defaults to the name of this EtcdCluster, which is the name that cozystack/etcd-operator uses.
   */
  service?: string;
  /**
   * ID of the existing cluster, in lowercase hex. Setting it confirms the takeover. While it is unset, the operator only checks the cluster and reports the ID in the Stalled condition. Removing it before the first old member has left cancels the takeover and removes the new members.
   */
  clusterID?: string;
  /**
   * Set to true if the old members run with --peer-auto-tls. The new members then also skip peer certificate verification, and enable it in a rolling restart after the last old member has left. Requires spec.tls.peer, with any CA.
   */
  peerAutoTLS?: boolean;
  /**
   * Restricts the check for a previous operator that is still running to this namespace. If unset, such an operator in any namespace blocks the takeover.
   */
  operatorNamespace?: string;
  /**
   * Postpones removing the old members. Old and new members serve together until you unset this field.
   */
  keepOldMembers?: boolean;
}
/**
 * Secret in the same namespace with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, for temporary credentials, AWS_SESSION_TOKEN. If unset, the Pod uses the workload identity of serviceAccountName.
 */
export interface EtcdClusterRecoverySourceS3CredentialsSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
 */
export interface EtcdClusterRecoverySourceS3CaBundleSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * An S3-compatible bucket.
 */
export interface EtcdClusterRecoverySourceS3 {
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
  credentialsSecretRef?: EtcdClusterRecoverySourceS3CredentialsSecretRef;
  /**
   * ServiceAccount of the Job's Pod, for workload identity.
   */
  serviceAccountName?: string;
  /**
   * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
   */
  caBundleSecretRef?: EtcdClusterRecoverySourceS3CaBundleSecretRef;
  /**
   * When to send additional request checksums. Defaults to WhenRequired, because many servers reject those of WhenSupported.
   */
  checksums?: EtcdClusterRecoverySourceS3Checksums;
}
/**
 * Secret in the same namespace with AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_URL. If unset, the Pod uses the workload identity of serviceAccountName.
 */
export interface EtcdClusterRecoverySourceAzureCredentialsSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
 */
export interface EtcdClusterRecoverySourceAzureCaBundleSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * A container of Azure Blob Storage.
 */
export interface EtcdClusterRecoverySourceAzure {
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
  credentialsSecretRef?: EtcdClusterRecoverySourceAzureCredentialsSecretRef;
  /**
   * ServiceAccount of the Job's Pod, for workload identity.
   */
  serviceAccountName?: string;
  /**
   * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
   */
  caBundleSecretRef?: EtcdClusterRecoverySourceAzureCaBundleSecretRef;
}
/**
 * Secret in the same namespace with a service account key in credentials.json. If unset, the Pod uses the workload identity of serviceAccountName.
 */
export interface EtcdClusterRecoverySourceGcsCredentialsSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
 */
export interface EtcdClusterRecoverySourceGcsCaBundleSecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * A bucket of Google Cloud Storage.
 */
export interface EtcdClusterRecoverySourceGcs {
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
  credentialsSecretRef?: EtcdClusterRecoverySourceGcsCredentialsSecretRef;
  /**
   * ServiceAccount of the Job's Pod, for workload identity.
   */
  serviceAccountName?: string;
  /**
   * Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
   */
  caBundleSecretRef?: EtcdClusterRecoverySourceGcsCaBundleSecretRef;
  /**
   * Outside GKE, the provider that accepts the tokens of serviceAccountName: projects/PROJECT_NUMBER/locations/global/workloadIdentityPools/POOL/providers/PROVIDER.
   */
  workloadIdentityProvider?: string;
}
/**
 * A PersistentVolumeClaim in the same namespace.
 */
export interface EtcdClusterRecoverySourcePvc {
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
export interface EtcdClusterRecoverySourceEncryptionKeySecretRef {
  /**
   * Object name.
   */
  name: string;
}
/**
 * Decrypts the snapshot or archive. Must be set if, and only if, it is encrypted. For the cluster's own archive, defaults to that of the backup destination.
 */
export interface EtcdClusterRecoverySourceEncryption {
  /**
   * Secret in the same namespace. Its "key" entry holds 32 random bytes in base64 and encrypts new snapshots. Any other entries are previous keys in the same format, used to decrypt older snapshots.
   */
  keySecretRef: EtcdClusterRecoverySourceEncryptionKeySecretRef;
}
/**
 * Restores from a continuous backup instead of a snapshot. With a store, its key or subPath is the archive's directory, as shown in status.backups.archive.uri. Without one, the cluster's own archive is used, which a new cluster does not have.
 */
export interface EtcdClusterRecoverySourceArchive {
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
export interface EtcdClusterRecoverySource {
  /**
   * An S3-compatible bucket.
   */
  s3?: EtcdClusterRecoverySourceS3;
  /**
   * A container of Azure Blob Storage.
   */
  azure?: EtcdClusterRecoverySourceAzure;
  /**
   * A bucket of Google Cloud Storage.
   */
  gcs?: EtcdClusterRecoverySourceGcs;
  /**
   * A PersistentVolumeClaim in the same namespace.
   */
  pvc?: EtcdClusterRecoverySourcePvc;
  /**
   * Decrypts the snapshot or archive. Must be set if, and only if, it is encrypted. For the cluster's own archive, defaults to that of the backup destination.
   */
  encryption?: EtcdClusterRecoverySourceEncryption;
  /**
   * Accepts a copy of a member's member/snap/db, which lacks the hash that ends a snapshot. Damage to such a file can go undetected, and it lacks any writes that were only in the member's write-ahead log. A file that has a hash is still checked against it.
   */
  skipHashCheck?: boolean;
  /**
   * Restores from a continuous backup instead of a snapshot. With a store, its key or subPath is the archive's directory, as shown in status.backups.archive.uri. Without one, the cluster's own archive is used, which a new cluster does not have.
   */
  archive?: EtcdClusterRecoverySourceArchive;
}
/**
 * Confirms recovery from one surviving member, a snapshot or an archive after permanent quorum loss. All other data is discarded. When the Available condition has reason QuorumLost or AllDataLost, its message shows the value to use. The confirmation applies to one cluster ID only, so it is safe to leave in place afterwards.
 */
export interface EtcdClusterRecovery {
  /**
   * Name of the EtcdMember to recover from.
   */
  survivor?: string;
  /**
   * Name of the EtcdSnapshot to recover from. It must be a snapshot of this cluster, in the same namespace.
   */
  snapshot?: string;
  /**
   * A target in an archive, or the location of a snapshot for which the namespace has no EtcdSnapshot.
   */
  source?: EtcdClusterRecoverySource;
  /**
   * ID of the lost cluster in lowercase hex, as shown in status.clusterID.
   */
  clusterID: string;
  /**
   * Confirms that the most recent acknowledged writes may be lost.
   */
  acceptDataLoss: boolean;
}
/**
 * Data storage of the members.
 */
export interface EtcdClusterStorage {
  /**
   * Size of each member's volume or tmpfs, such as 8Gi. After bootstrap it can only be increased, except with replaceVolumes or to revert an incomplete expansion (see status.smallestVolumeSize). Defaults to 1Gi.
   */
  size?: number | string;
  /**
   * Lets the operator expand the volumes up to this size as the data grows, and raise etcd's quota with them, to at most 8 GiB, which takes 26Gi. size and options.quotaBackendBytes are then only the starting values, and status.growth has the current ones. The StorageClass must allow expansion.
   */
  growUpTo?: number | string;
  /**
   * Empty for a PersistentVolumeClaim per member, or Memory for a tmpfs, which is fast but uses the node's memory. A tmpfs is lost with its Pod, so losing a majority of the Pods at once loses all data.
   */
  medium?: EtcdClusterStorageMedium;
  /**
   * StorageClass of the volumes. If unset, the default class is used. An empty string means no class, so you must provision the volumes in advance. Cannot be added, changed or removed after bootstrap, except with replaceVolumes or to revert a change (see status.pendingStorageClass).
   */
  storageClassName?: string;
  /**
   * Allows another storageClassName or a smaller size after bootstrap. The operator then replaces the members one at a time and deletes their old volumes, which needs room for one more member. Has no effect with medium Memory.
   */
  replaceVolumes?: boolean;
  /**
   * What a cluster does before it starts if the namespace has volumes of an etcd StatefulSet with the same name, such as data-NAME-0. Wait (the default) waits until you restore or delete them, and Ignore starts without their data. Volumes that are older than the cluster's own do not count.
   */
  ifExists?: EtcdClusterStorageIfExists;
  /**
   * What happens to the volumes when the EtcdCluster is deleted. If unset, they are deleted after retainFor if a final snapshot has their data, and otherwise kept. Delete deletes them after retainFor in any case. Retain keeps them until you delete them. While they exist, reapplying the same EtcdCluster resumes from their data.
   */
  retention?: EtcdClusterStorageRetention;
  /**
   * How long to keep the volumes after the EtcdCluster is deleted, in minutes, hours or days, such as 12h. 0h deletes them immediately, even without a final snapshot. Defaults to 3d, or to 0h if retention is Delete. Ignored if retention is Retain.
   */
  retainFor?: string;
}
/**
 * The temporary volume of a restore test, which holds the decrypted data. By default it has the members' StorageClass, or is an emptyDir if the members are in memory or their class has reclaimPolicy Retain.
 */
export interface EtcdClusterHelperPodsProofVolume {
  /**
   * Use the node's ephemeral storage instead of a PersistentVolumeClaim.
   */
  emptyDir?: boolean;
  /**
   * StorageClass of the volume. If its reclaimPolicy is Retain, an emptyDir is used instead, so that no decrypted data is left behind.
   */
  storageClassName?: string;
  /**
   * Minimum size, for storage that rejects small volumes. The volume is always large enough for two copies of the snapshot.
   */
  minSize?: number | string;
}
/**
 * Settings for the Pods that take, test, restore and download snapshots, recover the cluster or run etcdctl. They inherit the members' placement, pull Secrets and metadata. Changes restart no member.
 */
export interface EtcdClusterHelperPods {
  /**
   * Compute resources of their containers. Omitted values are derived from spec.resources. Containers that run etcd keep the members' memory limit.
   */
  resources?: ResourceRequirements;
  /**
   * The temporary volume of a restore test, which holds the decrypted data. By default it has the members' StorageClass, or is an emptyDir if the members are in memory or their class has reclaimPolicy Retain.
   */
  proofVolume?: EtcdClusterHelperPodsProofVolume;
}
/**
 * Labels and annotations to add to every object created for the cluster. Keys under etcd-operator.cozystack.io and keys that the operator sets itself are ignored.
 */
export interface EtcdClusterAdditionalMetadata {
  /**
   * Labels.
   */
  labels?: {
    /**
     * Label value.
     */
    [k: string]: string;
  };
  /**
   * Annotations. Their values may total at most 32768 characters.
   */
  annotations?: {
    /**
     * Annotation value.
     */
    [k: string]: string;
  };
}
/**
 * Labels and annotations to add to member Pods, but not to Services, volumes or other objects. They take precedence over additionalMetadata, and helper Pods inherit both in the same way. Keys under etcd-operator.cozystack.io and keys that the operator sets itself are ignored.
 */
export interface EtcdClusterPodMetadata {
  /**
   * Labels.
   */
  labels?: {
    /**
     * Label value.
     */
    [k: string]: string;
  };
  /**
   * Annotations. Their values may total at most 32768 characters.
   */
  annotations?: {
    /**
     * Annotation value.
     */
    [k: string]: string;
  };
}
/**
 * etcd configuration. Unset options use etcd's default unless their description states another.
 */
export interface EtcdClusterOptions {
  /**
   * Maximum database size in bytes, at which etcd rejects writes until space is freed. 0 means etcd's default of 2 GiB. If unset, a cluster that starts empty gets a quota that fits storage.size, up to 2 GiB, and other clusters get 2 GiB.
   */
  quotaBackendBytes?: number;
  /**
   * Whether autoCompactionRetention is a duration (periodic) or a number of revisions (revision).
   */
  autoCompactionMode?: EtcdClusterOptionsAutoCompactionMode;
  /**
   * History to keep during automatic compaction: in periodic mode a duration such as 30m or 1h30m, or a number of hours; in revision mode a number of revisions. The operator also discards the oldest revisions when they fill the database, unless this is 0.
   */
  autoCompactionRetention?: string;
  /**
   * Number of committed transactions after which a member saves a Raft snapshot and truncates its log.
   */
  snapshotCount?: number;
  /**
   * Maximum request size in bytes. Defaults to 1.5 MiB. A large request delays all others, and many of them can cause a leader election. Clients have their own limits: etcd's Go client sends at most 2 MiB by default.
   */
  maxRequestBytes?: number;
  /**
   * Minimum level of the messages that etcd logs. Defaults to info.
   */
  logLevel?: EtcdClusterOptionsLogLevel;
  /**
   * How long members wait for an unresponsive leader before starting an election. Defaults to 1000. Increase it if slow disks or networks cause frequent leader changes. Writes then stall longer after a leader failure, and the minimum lease TTL is 1.5 times this value.
   */
  electionTimeoutMilliseconds?: number;
  /**
   * Maximum number of operations per transaction. Defaults to 128. A large transaction delays all other requests.
   */
  maxTxnOps?: number;
  /**
   * How often etcd reports the current revision to idle watches that request progress notifications, as those of kube-apiserver do. Defaults to 10m; kubeadm uses 5s. etcd raises values below 100ms to that minimum.
   */
  watchProgressNotifyInterval?: string;
  /**
   * Lowest TLS version that members accept from clients and peers, where spec.tls enables TLS. Defaults to TLS1.2. Requires etcd 3.5.8 or later.
   */
  tlsMinVersion?: EtcdClusterOptionsTlsMinVersion;
  /**
   * Cipher suites that members accept from clients and peers that use TLS 1.2. Defaults to Go's. Include a suite for the key type of each certificate, ECDSA or RSA. TLS 1.3 stays enabled, and its suites cannot be configured. Requires etcd 3.5.8 or later.
   *
   * Items: IANA name of a cipher suite.
   */
  cipherSuites?: EtcdClusterOptionsCipherSuite[];
  /**
   * How long a member accepts the token from a password login after its last use on that member. Defaults to 300. Increase it for clients that do not log in again. Members keep all unexpired tokens in memory and lose them when they restart.
   */
  authTokenTTLSeconds?: number;
  /**
   * How long a client connection may be idle before the member pings it. Defaults to 2h. Only for clusters without spec.tls.client, because etcd does not ping TLS connections.
   */
  grpcKeepaliveInterval?: string;
  /**
   * How long a member waits for the response to a ping before it closes the connection. Defaults to 20s. Only for clusters without spec.tls.client.
   */
  grpcKeepaliveTimeout?: string;
  /**
   * Shortest interval at which clients may ping before they are disconnected with too_many_pings. Defaults to 5s. At most 9s, because the operator pings every 10s. etcd does not limit pings on TLS connections.
   */
  grpcKeepaliveMinTime?: string;
  /**
   * How the database tracks its free pages. Defaults to map. array reuses the first free pages of the file, but is slower in a large, fragmented database.
   */
  backendFreelistType?: EtcdClusterOptionsBackendFreelistType;
  /**
   * Detail of the metrics of members. Defaults to basic. extensive adds the histogram grpc_server_handling_seconds for each gRPC method.
   */
  metrics?: EtcdClusterOptionsMetrics;
  /**
   * How often the leader contacts the other members. Defaults to 100. A value above a fifth of electionTimeoutMilliseconds, which etcd would reject, is lowered to that.
   */
  heartbeatIntervalMilliseconds?: number;
}
/**
 * Configuration of the client Service.
 */
export interface EtcdClusterClientService {
  /**
   * Whether the Service has addresses of both IP families. Defaults to SingleStack.
   */
  ipFamilyPolicy?: EtcdClusterClientServiceIpFamilyPolicy;
  /**
   * Routing preference of the Service. PreferClose and PreferSameZone prefer members in the client's zone, and PreferSameNode (Kubernetes 1.34 or later) those on its node. If unset, there is no preference.
   */
  trafficDistribution?: EtcdClusterClientServiceTrafficDistribution;
}
/**
 * Creates the Service <name>-external for clients outside the Kubernetes cluster. Requires mutual TLS or spec.auth, and routes to members only while they enforce one of them. You can add, change or remove it at any time without restarting members.
 */
export interface EtcdClusterExternalService {
  /**
   * Type of the Service.
   */
  type: EtcdClusterExternalServiceType;
  /**
   * DNS names and IP addresses that clients connect to. The first is published as the endpoint. cert-manager adds them to the server certificate, and your own certificate must include them. The operator creates no DNS records.
   *
   * Items: A DNS name without a wildcard, or an IP address.
   */
  names: string[];
  /**
   * Port on every node, with type NodePort. If unset, Kubernetes chooses one.
   */
  nodePort?: number;
  /**
   * Annotations of this Service, such as those for a load balancer or external-dns.
   */
  annotations?: {
    /**
     * Annotation value.
     */
    [k: string]: string;
  };
  /**
   * Load balancer implementation. Defaults to that of the cloud provider. Immutable.
   */
  loadBalancerClass?: string;
  /**
   * Client addresses that the load balancer admits, if it supports that. Defaults to all.
   *
   * Items: IP range in CIDR notation, such as 192.0.2.0/24.
   */
  loadBalancerSourceRanges?: string[];
  /**
   * Whether the Service has addresses of both IP families. Defaults to SingleStack.
   */
  ipFamilyPolicy?: EtcdClusterExternalServiceIpFamilyPolicy;
  /**
   * Local preserves client addresses, but only nodes that run a member accept connections. Defaults to Cluster.
   */
  externalTrafficPolicy?: EtcdClusterExternalServiceExternalTrafficPolicy;
}
/**
 * Secret with the server certificate (tls.crt, tls.key and ca.crt). It must be valid for all current and future members. With operatorClientSecretRef, clients must present a certificate signed by this ca.crt (see https://github.com/etcd-operator/etcd-operator/blob/main/docs/guides/own-certificates.md#using-your-own-secrets).
 */
export interface EtcdClusterTlsClientServerSecretRef {
  /**
   * Name of the Secret.
   */
  name: string;
}
/**
 * Secret with the operator's client certificate (tls.crt and tls.key). Setting it enables mutual TLS, so members reject clients without a certificate.
 */
export interface EtcdClusterTlsClientOperatorClientSecretRef {
  /**
   * Name of the Secret.
   */
  name: string;
}
/**
 * Secret with a client certificate for etcd's JSON gateway (tls.crt and tls.key), which needs one if the server certificate is not valid for client authentication. It must not have a common name. Running members use it after their next restart.
 */
export interface EtcdClusterTlsClientGatewayClientSecretRef {
  /**
   * Name of the Secret.
   */
  name: string;
}
/**
 * Issuer of the server certificate.
 */
export interface EtcdClusterTlsClientCertManagerServerIssuerRef {
  /**
   * Name of the issuer.
   */
  name: string;
  /**
   * Issuer (in the cluster's namespace), ClusterIssuer, or the kind of an external issuer.
   */
  kind?: string;
  /**
   * API group of an external issuer, which is restricted like a ClusterIssuer. Defaults to cert-manager.io.
   */
  group?: string;
}
/**
 * Issuer of the operator's client certificate. Setting it enables mutual TLS, so members reject clients without a certificate from this issuer.
 */
export interface EtcdClusterTlsClientCertManagerOperatorClientIssuerRef {
  /**
   * Name of the issuer.
   */
  name: string;
  /**
   * Issuer (in the cluster's namespace), ClusterIssuer, or the kind of an external issuer.
   */
  kind?: string;
  /**
   * API group of an external issuer, which is restricted like a ClusterIssuer. Defaults to cert-manager.io.
   */
  group?: string;
}
/**
 * Private key options. Each renewal generates a new key.
 */
export interface EtcdClusterTlsClientCertManagerPrivateKey {
  /**
   * ECDSA, or RSA for clients that do not support ECDSA. RSA handshakes are more expensive for members.
   */
  algorithm?: EtcdClusterTlsClientCertManagerPrivateKeyAlgorithm;
  /**
   * Key size in bits: 256 (default), 384 or 521 for ECDSA, and 2048 (default), 3072 or 4096 for RSA.
   */
  size?: number;
}
/**
 * Also issues a client certificate for applications, stored in the Secret named in status.connection.secretName.
 */
export interface EtcdClusterTlsClientCertManagerConsumer {
  /**
   * Common name of the certificate. Defaults to the cluster's name. With spec.auth, applications authenticate as the etcd user of this name, so root gives full access to every application that mounts the Secret. If empty, the certificate has no common name and applications log in with a password, as etcd's JSON gateway requires.
   */
  commonName?: string;
}
/**
 * Uses cert-manager to issue and renew the certificates.
 */
export interface EtcdClusterTlsClientCertManager {
  /**
   * Issuer of the server certificate.
   */
  serverIssuerRef: EtcdClusterTlsClientCertManagerServerIssuerRef;
  /**
   * Issuer of the operator's client certificate. Setting it enables mutual TLS, so members reject clients without a certificate from this issuer.
   */
  operatorClientIssuerRef?: EtcdClusterTlsClientCertManagerOperatorClientIssuerRef;
  /**
   * Additional DNS names for the server certificate, such as that of a load balancer. The names of the Services and of every member are always included.
   *
   * Items: A DNS name. The first label may be *.
   */
  dnsNames?: string[];
  /**
   * Additional IP addresses for the server certificate.
   *
   * Items: An IPv4 or IPv6 address.
   */
  ipAddresses?: string[];
  /**
   * Certificate lifetime. You can change it at any time, and cert-manager then reissues the certificate. Defaults to 2160h.
   */
  duration?: string;
  /**
   * How long before expiry cert-manager renews a certificate. Defaults to a third of its lifetime. Renewal does not restart members.
   */
  renewBefore?: string;
  /**
   * Gives the members' certificate a common name, for issuers that require one. It is *.<cluster>.<namespace>.svc, or another name of the members, such as localhost, if that exceeds 64 characters or is the consumer's common name. Defaults to false.
   */
  includeCommonName?: boolean;
  /**
   * Private key options. Each renewal generates a new key.
   */
  privateKey?: EtcdClusterTlsClientCertManagerPrivateKey;
  /**
   * Also issues a client certificate for applications, stored in the Secret named in status.connection.secretName.
   */
  consumer?: EtcdClusterTlsClientCertManagerConsumer;
}
/**
 * TLS between clients and members, with certificates from your own Secret or from cert-manager. If unset, clients connect in plaintext.
 */
export interface EtcdClusterTlsClient {
  /**
   * Secret with the server certificate (tls.crt, tls.key and ca.crt). It must be valid for all current and future members. With operatorClientSecretRef, clients must present a certificate signed by this ca.crt (see https://github.com/etcd-operator/etcd-operator/blob/main/docs/guides/own-certificates.md#using-your-own-secrets).
   */
  serverSecretRef?: EtcdClusterTlsClientServerSecretRef;
  /**
   * Secret with the operator's client certificate (tls.crt and tls.key). Setting it enables mutual TLS, so members reject clients without a certificate.
   */
  operatorClientSecretRef?: EtcdClusterTlsClientOperatorClientSecretRef;
  /**
   * Secret with a client certificate for etcd's JSON gateway (tls.crt and tls.key), which needs one if the server certificate is not valid for client authentication. It must not have a common name. Running members use it after their next restart.
   */
  gatewayClientSecretRef?: EtcdClusterTlsClientGatewayClientSecretRef;
  /**
   * Uses cert-manager to issue and renew the certificates.
   */
  certManager?: EtcdClusterTlsClientCertManager;
}
/**
 * Secret with the peer certificate (tls.crt, tls.key and ca.crt). It must be valid for all current and future members (see https://github.com/etcd-operator/etcd-operator/blob/main/docs/guides/own-certificates.md#using-your-own-secrets).
 */
export interface EtcdClusterTlsPeerSecretRef {
  /**
   * Name of the Secret.
   */
  name: string;
}
/**
 * Issuer of the peer certificate. Use a dedicated CA, because any process with a certificate from it can join as a member.
 */
export interface EtcdClusterTlsPeerCertManagerIssuerRef {
  /**
   * Name of the issuer.
   */
  name: string;
  /**
   * Issuer (in the cluster's namespace), ClusterIssuer, or the kind of an external issuer.
   */
  kind?: string;
  /**
   * API group of an external issuer, which is restricted like a ClusterIssuer. Defaults to cert-manager.io.
   */
  group?: string;
}
/**
 * Private key options. Each renewal generates a new key.
 */
export interface EtcdClusterTlsPeerCertManagerPrivateKey {
  /**
   * ECDSA, or RSA for clients that do not support ECDSA. RSA handshakes are more expensive for members.
   */
  algorithm?: EtcdClusterTlsPeerCertManagerPrivateKeyAlgorithm;
  /**
   * Key size in bits: 256 (default), 384 or 521 for ECDSA, and 2048 (default), 3072 or 4096 for RSA.
   */
  size?: number;
}
/**
 * Uses cert-manager to issue and renew the certificate.
 */
export interface EtcdClusterTlsPeerCertManager {
  /**
   * Issuer of the peer certificate. Use a dedicated CA, because any process with a certificate from it can join as a member.
   */
  issuerRef: EtcdClusterTlsPeerCertManagerIssuerRef;
  /**
   * Certificate lifetime. You can change it at any time, and cert-manager then reissues the certificate. Defaults to 2160h.
   */
  duration?: string;
  /**
   * How long before expiry cert-manager renews a certificate. Defaults to a third of its lifetime. Renewal does not restart members.
   */
  renewBefore?: string;
  /**
   * Gives the members' certificate a common name, for issuers that require one. It is *.<cluster>.<namespace>.svc, or another name of the members, such as localhost, if that exceeds 64 characters or is the consumer's common name. Defaults to false.
   */
  includeCommonName?: boolean;
  /**
   * Private key options. Each renewal generates a new key.
   */
  privateKey?: EtcdClusterTlsPeerCertManagerPrivateKey;
}
/**
 * TLS between members. It is always mutual, so a process without a certificate from the same CA cannot join. If unset, the operator generates a certificate once clients use TLS or passwords.
 */
export interface EtcdClusterTlsPeer {
  /**
   * Secret with the peer certificate (tls.crt, tls.key and ca.crt). It must be valid for all current and future members (see https://github.com/etcd-operator/etcd-operator/blob/main/docs/guides/own-certificates.md#using-your-own-secrets).
   */
  secretRef?: EtcdClusterTlsPeerSecretRef;
  /**
   * Uses cert-manager to issue and renew the certificate.
   */
  certManager?: EtcdClusterTlsPeerCertManager;
}
/**
 * TLS for client and peer connections, configured separately. You can enable TLS and change its Secrets and issuers on a running cluster. Once members use it (see status.pendingTLS), only plaintextClients disables client TLS. Peers keep TLS for good.
 */
export interface EtcdClusterTls {
  /**
   * Makes members serve clients without TLS, even if they have used it so far. With managed, only the peers get TLS.
   */
  plaintextClients?: boolean;
  /**
   * Enables mutual TLS for clients and peers, from two CAs that cert-manager creates and renews for this cluster. client and peer each take precedence if they are set.
   */
  managed?: boolean;
  /**
   * TLS between clients and members, with certificates from your own Secret or from cert-manager. If unset, clients connect in plaintext.
   */
  client?: EtcdClusterTlsClient;
  /**
   * TLS between members. It is always mutual, so a process without a certificate from the same CA cannot join. If unset, the operator generates a certificate once clients use TLS or passwords.
   */
  peer?: EtcdClusterTlsPeer;
}
/**
 * The private key in PEM format, or the HMAC secret. Members read it when they start.
 */
export interface EtcdClusterAuthJwtSecretRef {
  /**
   * Name of the Secret.
   */
  name: string;
  /**
   * Key in the Secret.
   */
  key: string;
}
/**
 * Makes members issue JSON Web Tokens instead of simple tokens. They survive the restart of a member, but expire after a fixed time and whenever a user or role changes. Can only be added or removed while authentication is disabled.
 */
export interface EtcdClusterAuthJwt {
  /**
   * The private key in PEM format, or the HMAC secret. Members read it when they start.
   */
  secretRef: EtcdClusterAuthJwtSecretRef;
  /**
   * Signature algorithm, which must fit the key. Defaults to RS256.
   */
  signMethod?: EtcdClusterAuthJwtSignMethod;
  /**
   * How long a token is valid, such as 10m. Defaults to 5m.
   */
  ttl?: string;
}
export interface EtcdClusterAuthAllowUserNamespaceSelectorMatchExpression {
  /**
   * Label key.
   */
  key: string;
  /**
   * How to compare the label.
   */
  operator: EtcdClusterAuthAllowUserNamespaceSelectorMatchExpressionOperator;
  /**
   * Label values, for In and NotIn.
   */
  values?: string[];
}
/**
 * Selects namespaces by label. An empty selector selects all of them.
 */
export interface EtcdClusterAuthAllowUserNamespaceSelector {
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
  matchExpressions?: EtcdClusterAuthAllowUserNamespaceSelectorMatchExpression[];
}
export interface EtcdClusterAuthAllowUser {
  /**
   * Selects namespaces by label. An empty selector selects all of them.
   */
  namespaceSelector: EtcdClusterAuthAllowUserNamespaceSelector;
  /**
   * An EtcdUser may ask for these prefixes and any below them. Each ends in a slash. {namespace} stands for the EtcdUser's namespace, as in /tenants/{namespace}/.
   */
  prefixes: string[];
  /**
   * The most that an EtcdUser may ask for. Defaults to ReadWrite.
   */
  access?: EtcdClusterAuthAllowUserAccess;
}
/**
 * Secret of type kubernetes.io/basic-auth or Opaque with the root password in its password key. If unset, the operator generates the Secret <cluster>-generated-root.
 */
export interface EtcdClusterAuthRootCredentialsSecretRef {
  /**
   * Name of the Secret.
   */
  name: string;
}
/**
 * etcd authentication, which you can enable or disable at any time. The root password comes from a Secret and changes when you update that Secret.
 */
export interface EtcdClusterAuth {
  /**
   * Whether clients must authenticate. Requires client TLS or allowPlaintext. Authentication is off by default, but once it is on, only an explicit false disables it.
   */
  enabled?: boolean;
  /**
   * Allows authentication without spec.tls.client, for existing clients that cannot use TLS yet. Passwords, including that of root, then cross the network unencrypted, and the cluster reports Exposed. EtcdUsers and spec.externalService still need TLS.
   */
  allowPlaintext?: boolean;
  /**
   * Makes members issue JSON Web Tokens instead of simple tokens. They survive the restart of a member, but expire after a fixed time and whenever a user or role changes. Can only be added or removed while authentication is disabled.
   */
  jwt?: EtcdClusterAuthJwt;
  /**
   * Which other namespaces may have EtcdUsers for this cluster, and with which keys. EtcdUsers in the cluster's own namespace are always allowed. Narrowing a rule revokes what it no longer allows.
   */
  allowUsers?: EtcdClusterAuthAllowUser[];
  /**
   * Set to restore a snapshot or archive whose root password is lost. If the data accepts no password that the operator has, root gets the one from rootCredentialsSecretRef. Applies at bootstrap, to an EtcdRestore and to a recovery from a backup. Has no effect with in-memory storage. Defaults to true if the password is generated.
   */
  resetRootPasswordOnRestore?: boolean;
  /**
   * Set for taken-over or restored data whose root user has no password. The operator then authenticates with its client certificate, whose common name must be root. It cannot enable authentication in this mode.
   */
  rootWithoutPassword?: boolean;
  /**
   * Secret of type kubernetes.io/basic-auth or Opaque with the root password in its password key. If unset, the operator generates the Secret <cluster>-generated-root.
   */
  rootCredentialsSecretRef?: EtcdClusterAuthRootCredentialsSecretRef;
}
/**
 * Scheduled defragmentation, one member at a time. The operator creates the EtcdDefragPolicy <name>-of-claim from these fields. If unset, members are defragmented only on request or when the database is full.
 */
export interface EtcdClusterDefragmentation {
  /**
   * Free space in a member's database file above which it is defragmented. Defaults to 200Mi.
   */
  freeSpaceAbove?: number | string;
  /**
   * When to check the free space, as a five-field cron expression in UTC. For another time zone, add a prefix such as "CRON_TZ=Europe/Berlin ". Defaults to hourly.
   */
  schedule?: string;
  /**
   * Suspends the schedule. Use it to opt out of a policy's default.
   */
  suspend?: boolean;
}
/**
 * A label selector requirement.
 */
export interface EtcdClusterNetworkPolicyClientPodSelectorMatchExpression {
  /**
   * Label key.
   */
  key: string;
  /**
   * Relationship of the key to the values.
   */
  operator: EtcdClusterNetworkPolicyClientPodSelectorMatchExpressionOperator;
  /**
   * Values to compare with. Empty for Exists and DoesNotExist.
   *
   * Items: A value.
   */
  values?: string[];
}
/**
 * Selects Pods in the namespaces matched by namespaceSelector, or in the cluster's namespace if that is unset.
 */
export interface EtcdClusterNetworkPolicyClientPodSelector {
  /**
   * Labels that must all match.
   */
  matchLabels?: {
    /**
     * Label value.
     */
    [k: string]: string;
  };
  /**
   * Label selector requirements, which are ANDed.
   *
   * Items: A label selector requirement.
   */
  matchExpressions?: EtcdClusterNetworkPolicyClientPodSelectorMatchExpression[];
}
/**
 * A label selector requirement.
 */
export interface EtcdClusterNetworkPolicyClientNamespaceSelectorMatchExpression {
  /**
   * Label key.
   */
  key: string;
  /**
   * Relationship of the key to the values.
   */
  operator: EtcdClusterNetworkPolicyClientNamespaceSelectorMatchExpressionOperator;
  /**
   * Values to compare with. Empty for Exists and DoesNotExist.
   *
   * Items: A value.
   */
  values?: string[];
}
/**
 * Selects namespaces by label. To match by name, use the label kubernetes.io/metadata.name.
 */
export interface EtcdClusterNetworkPolicyClientNamespaceSelector {
  /**
   * Labels that must all match.
   */
  matchLabels?: {
    /**
     * Label value.
     */
    [k: string]: string;
  };
  /**
   * Label selector requirements, which are ANDed.
   *
   * Items: A label selector requirement.
   */
  matchExpressions?: EtcdClusterNetworkPolicyClientNamespaceSelectorMatchExpression[];
}
/**
 * IP range of nodes or of hosts outside the Kubernetes cluster.
 */
export interface EtcdClusterNetworkPolicyClientIpBlock {
  /**
   * IP range in CIDR notation, such as 192.0.2.0/24.
   */
  cidr: string;
  /**
   * Ranges to exclude from cidr.
   *
   * Items: A CIDR, such as 192.0.2.0/28.
   */
  except?: string[];
}
/**
 * Pods or IP addresses, as in a NetworkPolicyPeer.
 */
export interface EtcdClusterNetworkPolicyClient {
  /**
   * Selects Pods in the namespaces matched by namespaceSelector, or in the cluster's namespace if that is unset.
   */
  podSelector?: EtcdClusterNetworkPolicyClientPodSelector;
  /**
   * Selects namespaces by label. To match by name, use the label kubernetes.io/metadata.name.
   */
  namespaceSelector?: EtcdClusterNetworkPolicyClientNamespaceSelector;
  /**
   * IP range of nodes or of hosts outside the Kubernetes cluster.
   */
  ipBlock?: EtcdClusterNetworkPolicyClientIpBlock;
}
/**
 * A label selector requirement.
 */
export interface EtcdClusterNetworkPolicyMetricPodSelectorMatchExpression {
  /**
   * Label key.
   */
  key: string;
  /**
   * Relationship of the key to the values.
   */
  operator: EtcdClusterNetworkPolicyMetricPodSelectorMatchExpressionOperator;
  /**
   * Values to compare with. Empty for Exists and DoesNotExist.
   *
   * Items: A value.
   */
  values?: string[];
}
/**
 * Selects Pods in the namespaces matched by namespaceSelector, or in the cluster's namespace if that is unset.
 */
export interface EtcdClusterNetworkPolicyMetricPodSelector {
  /**
   * Labels that must all match.
   */
  matchLabels?: {
    /**
     * Label value.
     */
    [k: string]: string;
  };
  /**
   * Label selector requirements, which are ANDed.
   *
   * Items: A label selector requirement.
   */
  matchExpressions?: EtcdClusterNetworkPolicyMetricPodSelectorMatchExpression[];
}
/**
 * A label selector requirement.
 */
export interface EtcdClusterNetworkPolicyMetricNamespaceSelectorMatchExpression {
  /**
   * Label key.
   */
  key: string;
  /**
   * Relationship of the key to the values.
   */
  operator: EtcdClusterNetworkPolicyMetricNamespaceSelectorMatchExpressionOperator;
  /**
   * Values to compare with. Empty for Exists and DoesNotExist.
   *
   * Items: A value.
   */
  values?: string[];
}
/**
 * Selects namespaces by label. To match by name, use the label kubernetes.io/metadata.name.
 */
export interface EtcdClusterNetworkPolicyMetricNamespaceSelector {
  /**
   * Labels that must all match.
   */
  matchLabels?: {
    /**
     * Label value.
     */
    [k: string]: string;
  };
  /**
   * Label selector requirements, which are ANDed.
   *
   * Items: A label selector requirement.
   */
  matchExpressions?: EtcdClusterNetworkPolicyMetricNamespaceSelectorMatchExpression[];
}
/**
 * IP range of nodes or of hosts outside the Kubernetes cluster.
 */
export interface EtcdClusterNetworkPolicyMetricIpBlock {
  /**
   * IP range in CIDR notation, such as 192.0.2.0/24.
   */
  cidr: string;
  /**
   * Ranges to exclude from cidr.
   *
   * Items: A CIDR, such as 192.0.2.0/28.
   */
  except?: string[];
}
/**
 * Pods or IP addresses, as in a NetworkPolicyPeer.
 */
export interface EtcdClusterNetworkPolicyMetric {
  /**
   * Selects Pods in the namespaces matched by namespaceSelector, or in the cluster's namespace if that is unset.
   */
  podSelector?: EtcdClusterNetworkPolicyMetricPodSelector;
  /**
   * Selects namespaces by label. To match by name, use the label kubernetes.io/metadata.name.
   */
  namespaceSelector?: EtcdClusterNetworkPolicyMetricNamespaceSelector;
  /**
   * IP range of nodes or of hosts outside the Kubernetes cluster.
   */
  ipBlock?: EtcdClusterNetworkPolicyMetricIpBlock;
}
/**
 * Creates a NetworkPolicy that allows connections to members only from other members, the operator, snapshot Pods and the sources listed here. If unset, any Pod can connect. Requires a network plugin that enforces NetworkPolicies. You can add, change or remove it at any time without restarting members.
 */
export interface EtcdClusterNetworkPolicy {
  /**
   * Sources allowed to connect to the client port, 2379. Defaults to all Pods in the cluster's namespace. An empty list allows no applications.
   *
   * Items: Pods or IP addresses, as in a NetworkPolicyPeer.
   */
  clients?: EtcdClusterNetworkPolicyClient[];
  /**
   * Sources allowed to scrape the metrics port, 2381, such as the Prometheus namespace. If unset, only the operator can.
   *
   * Items: Pods or IP addresses, as in a NetworkPolicyPeer.
   */
  metrics?: EtcdClusterNetworkPolicyMetric[];
}
/**
 * The etcd container image.
 */
export interface EtcdClusterImage {
  /**
   * Image repository without a tag or digest. The tag comes from spec.version. Defaults to the repository that the operator was installed with.
   */
  repository?: string;
  /**
   * Digests by tag, such as v3.6.16. Members and helper Pods run the image with the digest of the tag that follows from version and imageTagSuffix.
   */
  digests?: {
    /**
     * Image digest, as sha256 followed by a colon and 64 hexadecimal digits.
     */
    [k: string]: string;
  };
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
 * Desired state of the cluster.
 */
export interface EtcdClusterSpec {
  /**
   * Number of voting members, 0 to 9. Use an odd number: 3 members tolerate one failure, and 5 tolerate two. 0 pauses a cluster that uses persistent volumes: its Pods are deleted, and each member keeps its identity and data.
   */
  replicas?: number;
  /**
   * Scheduled snapshots of this cluster. The first is taken as soon as the cluster is available. The operator creates an EtcdSnapshotSchedule of the same name from these fields.
   */
  backup?: EtcdClusterBackup;
  /**
   * Initial data of the cluster. It is read only at bootstrap, after which it can be removed but not changed. If unset, the cluster starts empty, unless it finds backups or volumes under its name.
   */
  bootstrap?: EtcdClusterBootstrap;
  /**
   * Takes over a running etcd cluster and its data without downtime: new members join it, then the old members are removed. With mode InPlace, the old members keep running until they have to change.
   */
  takeover?: EtcdClusterTakeover;
  /**
   * Confirms recovery from one surviving member, a snapshot or an archive after permanent quorum loss. All other data is discarded. When the Available condition has reason QuorumLost or AllDataLost, its message shows the value to use. The confirmation applies to one cluster ID only, so it is safe to leave in place afterwards.
   */
  recovery?: EtcdClusterRecovery;
  /**
   * etcd version as MAJOR.MINOR.PATCH, without a leading v. The image tag is this version with a leading v.
   */
  version: string;
  /**
   * Data storage of the members.
   */
  storage?: EtcdClusterStorage;
  /**
   * Compute resources of each member's etcd container. Defaults to requests of 100m CPU and 128Mi memory, with no limits.
   */
  resources?: ResourceRequirements;
  /**
   * Settings for the Pods that take, test, restore and download snapshots, recover the cluster or run etcdctl. They inherit the members' placement, pull Secrets and metadata. Changes restart no member.
   */
  helperPods?: EtcdClusterHelperPods;
  /**
   * Scheduling constraints of the member Pods. Unless podAntiAffinity is set, members also prefer nodes that run no other member of the cluster.
   */
  affinity?: Affinity;
  /**
   * How member Pods are spread across topology domains. Defaults to a best-effort spread across zones. A constraint without a labelSelector counts the members of this cluster.
   */
  topologySpreadConstraints?: TopologySpreadConstraint[];
  /**
   * Tolerations of the member Pods.
   */
  tolerations?: Toleration[];
  /**
   * Labels that a node must have to run a member.
   */
  nodeSelector?: {
    /**
     * Label value.
     */
    [k: string]: string;
  };
  /**
   * PriorityClass of the member Pods.
   */
  priorityClassName?: string;
  /**
   * Labels and annotations to add to every object created for the cluster. Keys under etcd-operator.cozystack.io and keys that the operator sets itself are ignored.
   */
  additionalMetadata?: EtcdClusterAdditionalMetadata;
  /**
   * Labels and annotations to add to member Pods, but not to Services, volumes or other objects. They take precedence over additionalMetadata, and helper Pods inherit both in the same way. Keys under etcd-operator.cozystack.io and keys that the operator sets itself are ignored.
   */
  podMetadata?: EtcdClusterPodMetadata;
  /**
   * etcd configuration. Unset options use etcd's default unless their description states another.
   */
  options?: EtcdClusterOptions;
  /**
   * etcd flags by name, without the leading dashes. Accepts all except those that the operator sets or that endanger data or security. If a flag has a field in options, that takes precedence.
   */
  extraArgs?: {
    /**
     * Flag value.
     */
    [k: string]: string;
  };
  /**
   * Configuration of the client Service.
   */
  clientService?: EtcdClusterClientService;
  /**
   * Creates the Service <name>-external for clients outside the Kubernetes cluster. Requires mutual TLS or spec.auth, and routes to members only while they enforce one of them. You can add, change or remove it at any time without restarting members.
   */
  externalService?: EtcdClusterExternalService;
  /**
   * TLS for client and peer connections, configured separately. You can enable TLS and change its Secrets and issuers on a running cluster. Once members use it (see status.pendingTLS), only plaintextClients disables client TLS. Peers keep TLS for good.
   */
  tls?: EtcdClusterTls;
  /**
   * etcd authentication, which you can enable or disable at any time. The root password comes from a Secret and changes when you update that Secret.
   */
  auth?: EtcdClusterAuth;
  /**
   * Scheduled defragmentation, one member at a time. The operator creates the EtcdDefragPolicy <name>-of-claim from these fields. If unset, members are defragmented only on request or when the database is full.
   */
  defragmentation?: EtcdClusterDefragmentation;
  /**
   * Creates a NetworkPolicy that allows connections to members only from other members, the operator, snapshot Pods and the sources listed here. If unset, any Pod can connect. Requires a network plugin that enforces NetworkPolicies. You can add, change or remove it at any time without restarting members.
   */
  networkPolicy?: EtcdClusterNetworkPolicy;
  /**
   * Image pull Secrets in the cluster's namespace.
   */
  imagePullSecrets?: LocalObjectReference[];
  /**
   * The etcd container image.
   */
  image?: EtcdClusterImage;
  /**
   * The same as image.repository, for compatibility with cozystack/etcd-operator manifests.
   */
  imageRepository?: string;
  /**
   * Text to append to the image's tag, which is v followed by the version. For example, -fips.
   */
  imageTagSuffix?: string;
  /**
   * Moves a member when the loss of one node or zone would cost the quorum and a better node exists. The member gets a new volume, and the move needs room for one more member. Defaults to true.
   */
  rebalance?: boolean;
  /**
   * What to do about a member whose disk or network is much slower than the others'. Avoid (the default) reports it as MemberSlow, moves leadership away from it, restarts it once to move its clients, and keeps it out of the client Service until it recovers. Report only reports it. Ignore suits members that are far apart on purpose.
   */
  slowMembers?: EtcdClusterSlowMembers;
  /**
   * Suspends all of the operator's actions on this cluster's members, including repairs, for manual maintenance. The members keep running and the status stays up to date. To stop the members instead, set replicas to 0.
   */
  suspend?: boolean;
  /**
   * Seconds for which the other members must have been ready in the client Service before the operator takes a member out of it, so that a load balancer can follow. That member then keeps running for as long, so that it can let go. Defaults to 180 if externalService is a LoadBalancer, and otherwise to 0.
   */
  minReadySeconds?: number;
  /**
   * Seconds after which an unfinished change is reported as DeadlineExceeded. The operator keeps working on it. Defaults to 600. The operator adds twice minReadySeconds for each member.
   */
  progressDeadlineSeconds?: number;
  /**
   * Configures how Crossplane will reconcile this composite resource
   */
  crossplane?: EtcdClusterCrossplane;
}
/**
 * A range in which every revision can be restored.
 */
export interface EtcdClusterBackupsArchiveWindow {
  /**
   * First revision, in decimal.
   */
  fromRevision?: string;
  /**
   * Last revision, in decimal.
   */
  toRevision?: string;
  /**
   * Earliest time.
   */
  from?: string;
  /**
   * Latest time.
   */
  to?: string;
}
/**
 * The last failed verification. It is removed when the archive passes a restore test.
 */
export interface EtcdClusterBackupsArchiveFailure {
  /**
   * Reason in BackupHealthy.
   */
  reason?: string;
  /**
   * Human-readable details.
   */
  message?: string;
  /**
   * The EtcdSnapshot whose restore test found it. Unset if the archiver did.
   */
  snapshot?: string;
}
/**
 * State of continuous backup when it was last observed. The archive may be further ahead.
 */
export interface EtcdClusterBackupsArchive {
  /**
   * Directory of the archive, such as s3://bucket/key or pvc://claim/path.
   */
  uri?: string;
  /**
   * ID of the etcd cluster that is being archived.
   */
  clusterID?: string;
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
  windows?: EtcdClusterBackupsArchiveWindow[];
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
  failure?: EtcdClusterBackupsArchiveFailure;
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
export interface EtcdClusterBackupsOtherHistory {
  /**
   * ID of the etcd cluster that it came from.
   */
  clusterID?: string;
  /**
   * Its last revision, in decimal.
   */
  revision?: string;
  /**
   * When it was last added to.
   */
  time?: string;
}
/**
 * State of spec.backup.second. Its EtcdSnapshotSchedule has the details.
 */
export interface EtcdClusterBackupsSecond {
  /**
   * Name of that EtcdSnapshotSchedule.
   */
  schedule?: string;
  /**
   * When the last complete snapshot was taken.
   */
  lastSuccessfulTime?: string;
  /**
   * Every write that was acknowledged before this time has been stored, except those in gaps.
   */
  archivedUntil?: string;
  /**
   * Age of archivedUntil when it was observed, rounded down. Unset if the archiver does not respond.
   */
  lagSeconds?: number;
}
/**
 * Latest snapshots and restore tests of spec.backup. See also the BackupHealthy condition.
 */
export interface EtcdClusterBackups {
  /**
   * State of continuous backup when it was last observed. The archive may be further ahead.
   */
  archive?: EtcdClusterBackupsArchive;
  /**
   * Most recently started EtcdSnapshot.
   */
  lastSnapshot?: string;
  /**
   * When the last complete snapshot was taken.
   */
  lastSuccessfulTime?: string;
  /**
   * When the last restore test finished.
   */
  lastProofTime?: string;
  /**
   * Result of the last restore test: Passed, Failed or Blocked.
   */
  lastProofResult?: string;
  /**
   * When a restore test last passed.
   */
  lastProvenTime?: string;
  /**
   * The newest data in the destination that is stored under this cluster's name, but that the cluster neither continues nor has replaced.
   */
  otherHistory?: EtcdClusterBackupsOtherHistory;
  /**
   * State of spec.backup.second. Its EtcdSnapshotSchedule has the details.
   */
  second?: EtcdClusterBackupsSecond;
}
/**
 * Effect of EtcdPolicies on this cluster.
 */
export interface EtcdClusterPolicy {
  /**
   * Policies that select this namespace.
   */
  matched?: string[];
  /**
   * Fields set by a policy, each with the policy's name.
   */
  given?: {
    [k: string]: string;
  };
  /**
   * Limit violations, by policy. They do not affect an existing cluster.
   */
  violations?: {
    [k: string]: string;
  };
  /**
   * Fields that will be applied at the next spec edit, by policy.
   */
  waiting?: {
    [k: string]: string;
  };
  /**
   * Fields that policies in Audit mode would apply in Enforce mode, by policy.
   */
  audited?: {
    [k: string]: string;
  };
}
/**
 * Objects in the same namespace that applications need to connect to this cluster.
 */
export interface EtcdClusterConnection {
  /**
   * ConfigMap with the key endpoints and, with TLS, the key ca.crt for verifying members. During a CA rotation, ca.crt contains both the old and the new CA.
   */
  configMapName?: string;
  /**
   * Secret with the client certificate for applications (tls.crt, tls.key and ca.crt), always one that members currently accept. Set only with spec.tls.client.certManager.consumer.
   */
  secretName?: string;
}
/**
 * The Service for spec.externalService, once it exists.
 */
export interface EtcdClusterExternal {
  /**
   * Name of the Service.
   */
  name?: string;
  /**
   * URL for clients outside the Kubernetes cluster, from the first of spec.externalService.names. Unset while a load balancer has no address.
   */
  endpoint?: string;
  /**
   * Addresses of the load balancer, to which the names must resolve.
   *
   * Items: An IP address or DNS name.
   */
  addresses?: string[];
}
/**
 * What the operator has raised under growUpTo. Each value applies where the spec has a lower one.
 */
export interface EtcdClusterGrowth {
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
export interface EtcdClusterDatabase {
  /**
   * Size of the file, including free pages.
   */
  sizeBytes?: number;
  /**
   * Size at which etcd rejects writes.
   */
  quotaBytes?: number;
  /**
   * The size as a share of the quota, such as 42%.
   */
  used?: string;
  /**
   * When these values were last updated.
   */
  time?: string;
}
export interface EtcdClusterSpecChangeField {
  /**
   * Path of the field, such as spec.version.
   */
  field?: string;
  /**
   * The old value. Unset if the field was added.
   */
  from?: string;
  /**
   * The new value. Unset if the field was removed.
   */
  to?: string;
}
export interface EtcdClusterSpecChange {
  /**
   * The metadata.generation after the change.
   */
  generation?: number;
  /**
   * When the operator first saw the change.
   */
  time?: string;
  /**
   * The field manager that made it. Unset if it only removed fields.
   */
  manager?: string;
  /**
   * The first ten fields that it changed. Long values are cut off.
   */
  fields?: EtcdClusterSpecChangeField[];
  /**
   * Number of further fields that it changed.
   */
  moreFields?: number;
  /**
   * InProgress, Applied, Failed if the cluster was Stalled, or Superseded if the next change arrived first.
   */
  outcome?: string;
  /**
   * The reason of Stalled if it has failed.
   */
  reason?: string;
  /**
   * When it got this outcome.
   */
  endedAt?: string;
}
export interface EtcdClusterStalledBySource {
  /**
   * The field, such as spec.resources. Unset for a patch of a generated object.
   */
  field?: string;
  /**
   * The EtcdPolicy that gives the value. Unset if the EtcdCluster has it.
   */
  policy?: string;
  /**
   * Target of the policy's patch. Unset for a default.
   */
  patchTarget?: string;
}
/**
 * Set while the cluster is Stalled because of an object that is refused or cannot work, or because of a value that an EtcdPolicy may have given it.
 */
export interface EtcdClusterStalledBy {
  /**
   * Reason of the Stalled condition.
   */
  reason?: string;
  /**
   * The object, as Kind/name. Unset if the stall has another cause.
   */
  object?: string;
  /**
   * Where the values that can cause the stall come from.
   */
  sources?: EtcdClusterStalledBySource[];
}
export interface EtcdClusterAddedField {
  /**
   * The object, as Kind/name.
   */
  object?: string;
  /**
   * Paths of the fields, and of lists that have additional items.
   */
  fields?: string[];
}
export interface EtcdClusterRefusedObject {
  /**
   * Name of the object in the Composition.
   */
  key?: string;
  /**
   * The API server's error.
   */
  message?: string;
  /**
   * Hash of the spec and the policies. A change of either starts an attempt at once.
   */
  inputHash?: string;
  /**
   * When the next attempt is due.
   */
  retryAt?: string;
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
 * Observed state of the cluster. Crossplane adds the conditions.
 */
export interface EtcdClusterStatus {
  /**
   * The metadata.generation that this status reflects. It lags until the operator has processed a change.
   */
  observedGeneration?: number;
  /**
   * Summary of the cluster's state; see the conditions for details. Pending, Bootstrapping: first start. Running: matches the spec. Updating, Growing, Shrinking: a spec change is in progress. Moving: a member is leaving a drained node. Restoring: loading data from a snapshot or survivor. Paused, Resuming: scaled to or from 0. Degraded: a member is down unexpectedly. QuorumLost, Failed: needs your attention.
   */
  phase?: string;
  /**
   * Ready members / desired members, such as 3/3.
   */
  members?: string;
  /**
   * Number of members that serve clients. The scale subresource reports it as replicas.
   */
  readyMembers?: number;
  /**
   * Label selector of the member Pods, for the scale subresource.
   */
  selector?: string;
  /**
   * etcd cluster ID in lowercase hex. Once it is set, the operator never bootstraps the cluster again.
   */
  clusterID?: string;
  /**
   * Running etcd version, or the lowest and highest if members differ.
   */
  version?: string;
  /**
   * Name of the EtcdMember that is the leader.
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
   * Old members that remain during a takeover.
   */
  oldMembers?: number;
  /**
   * Latest snapshots and restore tests of spec.backup. See also the BackupHealthy condition.
   */
  backups?: EtcdClusterBackups;
  /**
   * Effect of EtcdPolicies on this cluster.
   */
  policy?: EtcdClusterPolicy;
  /**
   * Objects in the same namespace that applications need to connect to this cluster.
   */
  connection?: EtcdClusterConnection;
  /**
   * The Service for spec.externalService, once it exists.
   */
  external?: EtcdClusterExternal;
  /**
   * Phase of the CA rotation in progress, if any: TrustingBoth, Announcing, Delivering or DroppingOld.
   */
  caChange?: string;
  /**
   * The parts of spec.tls that no member uses or is about to use, and that you can therefore still remove: Client, Mutual (the requirement of a client certificate) or Peer.
   */
  pendingTLS?: string[];
  /**
   * Set while no member has data on a volume of spec.storage.storageClassName, so that you can return to the previous class without replaceVolumes.
   */
  pendingStorageClass?: boolean;
  /**
   * Earliest expiry time of the certificates in use.
   */
  certificatesExpireAt?: string;
  /**
   * What the operator has raised under growUpTo. Each value applies where the spec has a lower one.
   */
  growth?: EtcdClusterGrowth;
  /**
   * The database of the member that is closest to its quota. It is updated at most once a minute, when the size has changed by 1% of the quota or has doubled, and by at least 4 MiB.
   */
  database?: EtcdClusterDatabase;
  /**
   * The last 20 changes of the spec, newest last. kubectl etcd timeline shows them.
   */
  specChanges?: EtcdClusterSpecChange[];
  /**
   * The spec as JSON, with which the operator compares the next one to record specChanges.
   */
  recordedSpec?: string;
  /**
   * Size of the smallest member volume, set only while it is smaller than spec.storage.size. You can lower spec.storage.size to this value to revert the expansion.
   */
  smallestVolumeSize?: string;
  /**
   * Whether etcd authentication is enabled.
   */
  authEnabled?: boolean;
  /**
   * Unrelated objects that have a name that this cluster needs, as Kind/name. The operator leaves them unchanged and continues once they are gone.
   */
  takenNames?: string[];
  /**
   * Set while the cluster is Stalled because of an object that is refused or cannot work, or because of a value that an EtcdPolicy may have given it.
   */
  stalledBy?: EtcdClusterStalledBy;
  /**
   * Fields that somebody else has added to the cluster's objects. They are in force, and stay until you remove them from the object.
   */
  addedFields?: EtcdClusterAddedField[];
  /**
   * Objects that the API server has refused, and that stay as they are until the next attempt.
   */
  refusedObjects?: EtcdClusterRefusedObject[];
  /**
   * Source of the last recovery from quorum loss, and what was lost. The EtcdQuorum lists all recoveries in status.recovered.
   */
  lastRecovery?: string;
  /**
   * Last value of the crossplane.io/reconcile-requested-at annotation that Crossplane handled.
   */
  lastHandledReconcileAt?: string;
  /**
   * Conditions of the resource.
   */
  conditions?: EtcdClusterCondition[];
}
