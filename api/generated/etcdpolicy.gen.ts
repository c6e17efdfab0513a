// Generated from runtime/crds/etcdpolicy.yaml by npm run generate. Change that file, not this one.

import type { EtcdClusterSpec } from './etcdcluster.gen.ts';
import type { LabelSelector, ObjectMeta } from 'kubernetes-types/meta/v1.js';

/**
 * Enforce: the API server rejects limit violations, and defaults and patches are applied. Audit: users see warnings, and each EtcdCluster's status lists what the policy would do. The limits imageRepositories and serviceAccounts hold in both modes for users who cannot create Pods.
 */
export type EtcdPolicyMode = 'Audit' | 'Enforce';
/**
 * When changed defaults and patches reach existing clusters. Keep: at the next edit of the EtcdCluster. Change: in waves, with a rolling restart of each cluster.
 */
export type EtcdPolicyExisting = 'Keep' | 'Change';
export type EtcdPolicyLimitsServiceType = 'LoadBalancer' | 'NodePort';
export type EtcdPolicyLimitsIfBackupExist = 'Restore' | 'Wait' | 'Ignore';
/**
 * Kind to patch. EtcdCluster means the spec with defaults applied; the stored object is not modified. HelperPod means the metadata and Pod-level settings of snapshot, restore and other helper Pods. The other kinds are objects that the operator creates from it.
 */
export type EtcdPolicyPatchTarget = 'EtcdCluster' | 'EtcdMember' | 'Service' | 'EtcdSnapshotSchedule' | 'HelperPod';
/**
 * Operation to perform.
 */
export type EtcdPolicyPatchOperationOp = 'add' | 'remove' | 'replace' | 'move' | 'copy' | 'test';

/**
 * EtcdPolicy sets defaults, patches and limits for the EtcdClusters in selected namespaces. It is typically maintained by a platform team. Policies never modify an EtcdCluster's spec; its status.policy lists what each policy contributed.
 */
export interface EtcdPolicy {
  apiVersion: 'etcd-operator.cozystack.io/v1alpha2';
  kind: 'EtcdPolicy';
  metadata: ObjectMeta;
  /**
   * Scope, defaults, limits and patches of the policy.
   */
  spec: EtcdPolicySpec;
  /**
   * Counts of the affected EtcdClusters, updated about a minute after a policy changes and every five minutes.
   */
  status?: EtcdPolicyStatus;
}
/**
 * How changes reach existing clusters if existing is Change.
 */
export interface EtcdPolicyRollout {
  /**
   * Number of clusters that are updated at a time. 0 pauses the rollout. Defaults to 10.
   */
  maxConcurrent?: number;
  /**
   * The rollout stops while more than this many clusters have become degraded or stalled during their update. Defaults to 0.
   */
  maxFailed?: number;
  /**
   * How long an updated cluster must stay ready before the next takes its place. Defaults to 30.
   */
  minReadySeconds?: number;
}
/**
 * EtcdClusters that the policy applies to. Defaults to all.
 */
export interface EtcdPolicyMatch {
  /**
   * Selects namespaces by label. Defaults to all.
   */
  namespaces?: LabelSelector;
}
/**
 * Allowed etcd versions.
 */
export interface EtcdPolicyLimitsVersions {
  /**
   * Lower bound (inclusive), such as 3.5.24.
   */
  from?: string;
  /**
   * Upper bound (exclusive), such as 3.7.0.
   */
  below?: string;
}
/**
 * Limits on what users may specify. An unset limit allows everything, and an empty list allows nothing. Values set by policies are exempt. Patterns may contain {namespace} for the namespace name, and one * wildcard. At the end it covers all the rest, and elsewhere it stays within one part of the value, such as the host of a URL.
 */
export interface EtcdPolicyLimits {
  /**
   * Allowed etcd versions.
   */
  versions?: EtcdPolicyLimitsVersions;
  /**
   * Allowed member counts. replicas defaults to 3, so users must set it explicitly if the list excludes 3.
   */
  replicas?: number[];
  /**
   * Maximum storage.size, storage.growUpTo and helperPods.proofVolume.minSize.
   */
  storageSize?: number | string;
  /**
   * Maximum memory request or limit of a member or helper Pod.
   */
  memory?: number | string;
  /**
   * Maximum CPU request or limit of a member or helper Pod.
   */
  cpu?: number | string;
  /**
   * Allowed values of storageClassName in storage and helperPods.proofVolume.
   */
  storageClasses?: string[];
  /**
   * Allowed values of image.repository and imageRepository, without a tag.
   */
  imageRepositories?: string[];
  /**
   * Allowed values of imageTagSuffix.
   */
  imageTagSuffixes?: string[];
  /**
   * Allowed entries of image.digests, each as the tag, an at sign and the digest.
   */
  imageDigests?: string[];
  /**
   * Allowed etcd flags in extraArgs, without the prefix experimental-. A field of options counts as its flag.
   */
  flags?: string[];
  /**
   * Allowed values of priorityClassName.
   */
  priorityClasses?: string[];
  /**
   * Taint keys that may be tolerated. A toleration without a key tolerates every taint and counts as *.
   */
  tolerations?: string[];
  /**
   * Node labels allowed in nodeSelector and affinity.
   */
  nodeLabels?: string[];
  /**
   * Namespaces allowed in affinity. The cluster's own namespace needs an entry only if the spec lists it by name. A namespaceSelector counts as *.
   */
  affinityNamespaces?: string[];
  /**
   * Label and annotation keys allowed in additionalMetadata, podMetadata and the secret of an EtcdUser.
   */
  metadata?: string[];
  /**
   * Allowed certificate issuers as KIND/NAME, such as Issuer/* or ClusterIssuer/etcd. An external issuer is written as kubectl get -o name prints it, such as awspcaissuer.awspca.cert-manager.io/etcd.
   */
  issuers?: string[];
  /**
   * DNS names and IP addresses allowed in certificates, in addition to the cluster's own.
   */
  certificateNames?: string[];
  /**
   * Allowed values of externalService.type. An empty list allows no external access.
   */
  serviceTypes?: EtcdPolicyLimitsServiceType[];
  /**
   * Keys allowed in externalService.annotations. The Service also receives additionalMetadata, so set the metadata limit too.
   */
  serviceAnnotations?: string[];
  /**
   * Secrets that may be referenced for certificates, passwords, image registries and snapshot stores.
   */
  secrets?: string[];
  /**
   * Allowed endpoint URLs of buckets. A GCS bucket without one has https://storage.googleapis.com.
   */
  storeEndpoints?: string[];
  /**
   * Directories in which backups may be read and written, each followed by /*, such as s3://etcd/{namespace}/*. The schemes are s3, az, gs and pvc, and an endpoint that has a path takes the place of the scheme. A destination counts as the directory PREFIX/NAMESPACE/ that it writes to. Set storeEndpoints too.
   */
  storeLocations?: string[];
  /**
   * Allowed values of spec.backup.ifExists. To demand that it is set, list backup.ifExists in required.
   */
  ifBackupExists?: EtcdPolicyLimitsIfBackupExist[];
  /**
   * Allowed ways to authenticate to a bucket: Secret, ServiceAccount, or Node for the node's identity.
   */
  storeIdentities?: string[];
  /**
   * ServiceAccounts allowed for authenticating to a bucket.
   */
  serviceAccounts?: string[];
  /**
   * Whether auth.allowUsers may admit EtcdUsers from other namespaces. If false, rules can be removed, but not added or changed.
   */
  allowUsers?: boolean;
  /**
   * Whether auth.allowPlaintext may permit passwords without TLS. If false, it can be removed but not added.
   */
  allowPlaintext?: boolean;
  /**
   * Maximum number of EtcdUsers that one namespace may have for one cluster. The lowest value of the enforced policies that match the cluster's namespace applies. Without any, the limit is 1000.
   */
  maxUsersPerNamespace?: number;
  /**
   * Fields that must be set by the user or a policy, such as tls.client. The API server cannot check this, so violations are reported in the EtcdCluster's conditions.
   */
  required?: string[];
}
export interface EtcdPolicyPatchOperation {
  /**
   * Operation to perform.
   */
  op: EtcdPolicyPatchOperationOp;
  /**
   * JSON pointer to the target, such as /spec/nodeSelector/disk.
   */
  path: string;
  /**
   * JSON pointer to the source, for move and copy.
   */
  from?: string;
  /**
   * The value.
   */
  value?: unknown;
}
export interface EtcdPolicyPatch {
  /**
   * Kind to patch. EtcdCluster means the spec with defaults applied; the stored object is not modified. HelperPod means the metadata and Pod-level settings of snapshot, restore and other helper Pods. The other kinds are objects that the operator creates from it.
   */
  target: EtcdPolicyPatchTarget;
  /**
   * JSON Patch (RFC 6902) operations.
   */
  operations: EtcdPolicyPatchOperation[];
}
/**
 * Scope, defaults, limits and patches of the policy.
 */
export interface EtcdPolicySpec {
  /**
   * Enforce: the API server rejects limit violations, and defaults and patches are applied. Audit: users see warnings, and each EtcdCluster's status lists what the policy would do. The limits imageRepositories and serviceAccounts hold in both modes for users who cannot create Pods.
   */
  mode: EtcdPolicyMode;
  /**
   * Precedence when policies set the same field. The higher order wins, and on a tie the name that sorts last.
   */
  order?: number;
  /**
   * When changed defaults and patches reach existing clusters. Keep: at the next edit of the EtcdCluster. Change: in waves, with a rolling restart of each cluster.
   */
  existing?: EtcdPolicyExisting;
  /**
   * How changes reach existing clusters if existing is Change.
   */
  rollout?: EtcdPolicyRollout;
  /**
   * EtcdClusters that the policy applies to. Defaults to all.
   */
  match?: EtcdPolicyMatch;
  /**
   * Defaults for fields that an EtcdCluster's spec leaves unset. Maps such as resources and nodeSelector are merged by key. Lists, tls.client, tls.peer, affinity and backup.destination are atomic.
   */
  defaults?: Partial<EtcdClusterSpec>;
  /**
   * Limits on what users may specify. An unset limit allows everything, and an empty list allows nothing. Values set by policies are exempt. Patterns may contain {namespace} for the namespace name, and one * wildcard. At the end it covers all the rest, and elsewhere it stays within one part of the value, such as the host of a URL.
   */
  limits?: EtcdPolicyLimits;
  /**
   * Patches for changes that defaults cannot express. Each patch applies atomically, and is skipped for objects where a test operation fails.
   */
  patches?: EtcdPolicyPatch[];
}
/**
 * Counts of the affected EtcdClusters, updated about a minute after a policy changes and every five minutes.
 */
export interface EtcdPolicyStatus {
  /**
   * EtcdClusters in the selected namespaces.
   */
  matched?: number;
  /**
   * Matched clusters that violate a limit.
   */
  violating?: number;
  /**
   * Matched clusters that keep earlier defaults or patches until their next edit or wave.
   */
  waiting?: number;
  /**
   * Up to ten of the clusters, as namespace/name, whose failure has stopped the rollout. Updated within seconds, and absent unless the rollout is stopped.
   */
  rolloutStoppedBy?: string[];
}
