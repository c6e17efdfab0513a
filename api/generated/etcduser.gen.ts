// Generated from runtime/crds/etcduser.yaml by npm run generate. Change that file, not this one.

import type { ObjectMeta } from 'kubernetes-types/meta/v1.js';

/**
 * How the application authenticates. Certificate requires mutual TLS, and does not work through etcd's JSON gateway. Immutable.
 */
export type EtcdUserLogin = 'Password' | 'Certificate';
/**
 * Read allows reads and watches, and ReadWrite also writes and deletions.
 */
export type EtcdUserPermissionAccess = 'Read' | 'ReadWrite';
/**
 * The key to repeat.
 */
export type EtcdUserSecretAdditionalKeys =
  'endpoints' | 'hosts' | 'username' | 'password' | 'ca.crt' | 'tls.crt' | 'tls.key';
/**
 * Read or ReadWrite.
 */
export type EtcdUserGrantAccess = 'Read' | 'ReadWrite';
/**
 * True, False or Unknown.
 */
export type EtcdUserConditionStatus = 'True' | 'False' | 'Unknown';

/**
 * EtcdUser declares an etcd user with access to some key prefixes, and a Secret in the same namespace with everything that an application needs to connect. Deleting it removes the user and the Secret, but no keys.
 */
export interface EtcdUser {
  apiVersion: 'etcd-operator.cozystack.io/v1alpha2';
  kind: 'EtcdUser';
  metadata: ObjectMeta;
  /**
   * The user's cluster, credentials and permissions.
   */
  spec: EtcdUserSpec;
  /**
   * What is in force, which differs from the spec while a change is rejected.
   */
  status?: EtcdUserStatus;
}
/**
 * The EtcdCluster, which must have spec.auth enabled. Immutable.
 */
export interface EtcdUserClusterRef {
  /**
   * Name of the EtcdCluster.
   */
  name: string;
  /**
   * Namespace of the EtcdCluster. Defaults to that of the EtcdUser. A cluster in another namespace must allow the user in its spec.auth.allowUsers.
   */
  namespace?: string;
}
/**
 * Secret in the same namespace with the password in its password key. It must have the label etcd-operator.cozystack.io/password-for with the name of this EtcdUser. If unset, the operator generates a password.
 */
export interface EtcdUserPasswordSecretRef {
  /**
   * Name of the Secret.
   */
  name: string;
}
export interface EtcdUserPermission {
  /**
   * Key prefix. It must end in a slash, because /a would also cover /ab.
   */
  prefix: string;
  /**
   * Read allows reads and watches, and ReadWrite also writes and deletions.
   */
  access?: EtcdUserPermissionAccess;
}
/**
 * The Secret that the operator creates. It has the keys endpoints, hosts, username and ca.crt, with a password login also password, and with mutual TLS also tls.crt and tls.key.
 */
export interface EtcdUserSecret {
  /**
   * Name of the Secret, which must not exist yet. Defaults to <name>-etcd.
   */
  name?: string;
  /**
   * More keys for applications that expect other names. Each entry maps a new key to the key whose value it repeats, such as etcd-client-ca.crt to ca.crt.
   */
  additionalKeys?: {
    /**
     * The key to repeat.
     */
    [k: string]: EtcdUserSecretAdditionalKeys;
  };
  /**
   * Labels of the Secret.
   */
  labels?: {
    /**
     * Label value.
     */
    [k: string]: string;
  };
  /**
   * Annotations of the Secret.
   */
  annotations?: {
    /**
     * Annotation value.
     */
    [k: string]: string;
  };
}
/**
 * The user's cluster, credentials and permissions.
 */
export interface EtcdUserSpec {
  /**
   * The EtcdCluster, which must have spec.auth enabled. Immutable.
   */
  clusterRef: EtcdUserClusterRef;
  /**
   * How the application authenticates. Certificate requires mutual TLS, and does not work through etcd's JSON gateway. Immutable.
   */
  login?: EtcdUserLogin;
  /**
   * Secret in the same namespace with the password in its password key. It must have the label etcd-operator.cozystack.io/password-for with the name of this EtcdUser. If unset, the operator generates a password.
   */
  passwordSecretRef?: EtcdUserPasswordSecretRef;
  /**
   * When the user expires, such as 2030-01-31T17:00:00Z. The operator then removes it from etcd. By default, it does not expire.
   */
  validUntil?: string;
  /**
   * The keys that the user may access. An empty list revokes all access.
   */
  permissions: EtcdUserPermission[];
  /**
   * The Secret that the operator creates. It has the keys endpoints, hosts, username and ca.crt, with a password login also password, and with mutual TLS also tls.crt and tls.key.
   */
  secret?: EtcdUserSecret;
}
export interface EtcdUserGrant {
  /**
   * Key prefix.
   */
  prefix: string;
  /**
   * Read or ReadWrite.
   */
  access: EtcdUserGrantAccess;
}
export interface EtcdUserCondition {
  /**
   * Ready or Accepted.
   */
  type: string;
  /**
   * True, False or Unknown.
   */
  status: EtcdUserConditionStatus;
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
 * What is in force, which differs from the spec while a change is rejected.
 */
export interface EtcdUserStatus {
  /**
   * Name of the etcd user, and the common name of its certificate: <namespace>/<name>.
   */
  username?: string;
  /**
   * The Secret that the operator keeps up to date.
   */
  secretName?: string;
  /**
   * The permissions in force.
   */
  grants?: EtcdUserGrant[];
  /**
   * When the client certificate in the Secret expires.
   */
  certificateNotAfter?: string;
  /**
   * The metadata.generation that this status reflects.
   */
  observedGeneration?: number;
  /**
   * Ready and Accepted.
   */
  conditions?: EtcdUserCondition[];
}
