// Generated from runtime/crds/etcdpolicy.yaml by npm run generate. Change that file, not this one.

import type { EtcdClusterSpec } from './etcdcluster.gen.ts';
import type { LabelSelector, ObjectMeta } from 'kubernetes-types/meta/v1.js';

/**
 * Enforce: the API server refuses what the limits do not allow, and clusters get the defaults and patches. Audit: nothing is refused and nothing given. Users see warnings, and the status of each EtcdCluster lists what the policy would do.
 */
export type EtcdPolicyMode = 'Audit' | 'Enforce';
/**
 * What a change of defaults and patches does to clusters that exist. Keep: nothing, until a user edits the claim. Change: they get it at once, which restarts their members one at a time.
 */
export type EtcdPolicyExisting = 'Keep' | 'Change';
/**
 * The kind to change. EtcdCluster is the claim with its defaults; the claim itself stays as it is. The other kinds are what the operator makes from it.
 */
export type EtcdPolicyPatchTarget = 'EtcdCluster' | 'EtcdMember' | 'Service' | 'EtcdSnapshotSchedule';
/**
 * What to do.
 */
export type EtcdPolicyPatchOperationOp = 'add' | 'remove' | 'replace' | 'move' | 'copy' | 'test';

/**
 * EtcdPolicy says what the EtcdClusters of some namespaces get, and what they may ask for. The platform team writes it. The claim of a user never changes: its status.policy lists what came from which policy.
 */
export interface EtcdPolicy {
  apiVersion: 'etcd-operator.cozystack.io/v1alpha2';
  kind: 'EtcdPolicy';
  metadata: ObjectMeta;
  /**
   * What the policy is for, what it gives, and what it limits.
   */
  spec: EtcdPolicySpec;
  /**
   * How many EtcdClusters the policy concerns. The runtime counts them every five minutes.
   */
  status?: EtcdPolicyStatus;
}
/**
 * The EtcdClusters that the policy is for. When absent, all.
 */
export interface EtcdPolicyMatch {
  /**
   * Selects namespaces by their labels. When absent, all.
   */
  namespaces?: LabelSelector;
}
/**
 * The allowed versions of etcd.
 */
export interface EtcdPolicyLimitsVersions {
  /**
   * The lowest version, such as 3.5.24.
   */
  from?: string;
  /**
   * The first version that is too new, such as 3.7.0.
   */
  below?: string;
}
/**
 * What users may write. An absent limit allows everything, and an empty list allows nothing. Limits do not judge what policies give. Patterns may have one * for any text, and {namespace} for the name of the namespace.
 */
export interface EtcdPolicyLimits {
  /**
   * The allowed versions of etcd.
   */
  versions?: EtcdPolicyLimitsVersions;
  /**
   * The allowed numbers of members. A claim without replicas asks for 3, so with another list its user has to set the field.
   */
  replicas?: number[];
  /**
   * The largest storage.size.
   */
  storageSize?: number | string;
  /**
   * The most memory that a member may request or have as its limit.
   */
  memory?: number | string;
  /**
   * The most CPU that a member may request or have as its limit.
   */
  cpu?: number | string;
  /**
   * The allowed storage.storageClassName.
   */
  storageClasses?: string[];
  /**
   * The allowed image.repository, without a tag.
   */
  imageRepositories?: string[];
  /**
   * The allowed priorityClassName.
   */
  priorityClasses?: string[];
  /**
   * The taints that may be tolerated, by key. A toleration without a key tolerates every taint, and counts as *.
   */
  tolerations?: string[];
  /**
   * The labels by which nodes may be selected, in nodeSelector and in affinity.
   */
  nodeLabels?: string[];
  /**
   * The namespaces that affinity may name. Its own namespace needs no entry, unless the claim writes its name. A namespaceSelector counts as *.
   */
  affinityNamespaces?: string[];
  /**
   * The keys of labels and annotations in additionalMetadata.
   */
  metadata?: string[];
  /**
   * The issuers of certificates, as KIND/NAME, such as Issuer/* or ClusterIssuer/etcd.
   */
  issuers?: string[];
  /**
   * The DNS names and IP addresses that certificates may have in addition to those of the cluster.
   */
  certificateNames?: string[];
  /**
   * The names of the Secrets that may be named, for certificates, passwords, image registries and stores.
   */
  secrets?: string[];
  /**
   * The URLs of S3 servers for snapshots.
   */
  storeEndpoints?: string[];
  /**
   * How snapshots may log in to an S3 server: Secret, ServiceAccount, or Node for the identity of the machine.
   */
  storeIdentities?: string[];
  /**
   * The ServiceAccounts with which snapshots may log in to an S3 server.
   */
  serviceAccounts?: string[];
  /**
   * Fields that an EtcdCluster must have, from its user or from a policy, such as tls.client. The claim says so in its conditions; the API server cannot check it.
   */
  required?: string[];
}
export interface EtcdPolicyPatchOperation {
  /**
   * What to do.
   */
  op: EtcdPolicyPatchOperationOp;
  /**
   * Where: a JSON pointer such as /spec/nodeSelector/disk.
   */
  path: string;
  /**
   * The JSON pointer from which move and copy take the value.
   */
  from?: string;
  /**
   * The value.
   */
  value?: unknown;
}
export interface EtcdPolicyPatch {
  /**
   * The kind to change. EtcdCluster is the claim with its defaults; the claim itself stays as it is. The other kinds are what the operator makes from it.
   */
  target: EtcdPolicyPatchTarget;
  /**
   * Operations of a JSON patch (RFC 6902).
   */
  operations: EtcdPolicyPatchOperation[];
}
/**
 * What the policy is for, what it gives, and what it limits.
 */
export interface EtcdPolicySpec {
  /**
   * Enforce: the API server refuses what the limits do not allow, and clusters get the defaults and patches. Audit: nothing is refused and nothing given. Users see warnings, and the status of each EtcdCluster lists what the policy would do.
   */
  mode: EtcdPolicyMode;
  /**
   * If two policies give the same field, the one with the higher order wins. If that is equal, the one whose name comes later in the alphabet.
   */
  order?: number;
  /**
   * What a change of defaults and patches does to clusters that exist. Keep: nothing, until a user edits the claim. Change: they get it at once, which restarts their members one at a time.
   */
  existing?: EtcdPolicyExisting;
  /**
   * The EtcdClusters that the policy is for. When absent, all.
   */
  match?: EtcdPolicyMatch;
  /**
   * Fields of spec that an EtcdCluster gets if its user wrote none. Maps such as resources and nodeSelector are filled key by key. Lists, tls.client, tls.peer, affinity and backup.destination are given as a whole or not at all.
   */
  defaults?: Partial<EtcdClusterSpec>;
  /**
   * What users may write. An absent limit allows everything, and an empty list allows nothing. Limits do not judge what policies give. Patterns may have one * for any text, and {namespace} for the name of the namespace.
   */
  limits?: EtcdPolicyLimits;
  /**
   * Changes for what defaults cannot say. All operations of a patch apply, or none. If a test operation fails, the patch is not meant for this object.
   */
  patches?: EtcdPolicyPatch[];
}
/**
 * How many EtcdClusters the policy concerns. The runtime counts them every five minutes.
 */
export interface EtcdPolicyStatus {
  /**
   * EtcdClusters in the namespaces that the policy is for.
   */
  matched?: number;
  /**
   * Those that have something which a limit does not allow.
   */
  violating?: number;
  /**
   * Those that keep former defaults or patches, and get the present ones with their next edit.
   */
  waiting?: number;
}
