// Generated from xrds/etcdcertificateset.yaml by npm run generate. Change that file, not this one.

import type { ObjectMeta } from 'kubernetes-types/meta/v1.js';

/**
 * A key usage.
 */
export type EtcdCertificateSetCertificateSpecUsage =
  'digital signature' | 'key encipherment' | 'server auth' | 'client auth';
/**
 * Key algorithm.
 */
export type EtcdCertificateSetCertificateSpecPrivateKeyAlgorithm = 'ECDSA' | 'RSA';
/**
 * Key encoding.
 */
export type EtcdCertificateSetCertificateSpecPrivateKeyEncoding = 'PKCS8';
/**
 * Each renewal generates a new key.
 */
export type EtcdCertificateSetCertificateSpecPrivateKeyRotationPolicy = 'Always';
export type EtcdCertificateSetCrossplaneCompositionUpdatePolicy = 'Automatic' | 'Manual';

/**
 * EtcdCertificateSet lists the cert-manager Certificates of one etcd cluster. It is managed by the operator; do not edit it. It is a separate resource so that a missing cert-manager cannot block the EtcdCluster and frequent Certificate updates cannot slow it down.
 */
export interface EtcdCertificateSet {
  apiVersion: 'etcd-operator.cozystack.io/v1alpha2';
  kind: 'EtcdCertificateSet';
  metadata: ObjectMeta;
  /**
   * Desired certificates.
   */
  spec: EtcdCertificateSetSpec;
  /**
   * State of the certificates. Crossplane adds the conditions.
   */
  status?: EtcdCertificateSetStatus;
}
/**
 * Metadata of the Secret.
 */
export interface EtcdCertificateSetCertificateSpecSecretTemplate {
  /**
   * Labels to set.
   */
  labels?: {
    /**
     * Label value.
     */
    [k: string]: string;
  };
  /**
   * Annotations to set.
   */
  annotations?: {
    /**
     * Annotation value.
     */
    [k: string]: string;
  };
}
/**
 * Issuer of the certificate.
 */
export interface EtcdCertificateSetCertificateSpecIssuerRef {
  /**
   * API group of the issuer.
   */
  group?: string;
  /**
   * Kind of the issuer.
   */
  kind?: string;
  /**
   * Name of the issuer.
   */
  name: string;
}
/**
 * Private key options.
 */
export interface EtcdCertificateSetCertificateSpecPrivateKey {
  /**
   * Key algorithm.
   */
  algorithm?: EtcdCertificateSetCertificateSpecPrivateKeyAlgorithm;
  /**
   * Key size in bits.
   */
  size?: number;
  /**
   * Key encoding.
   */
  encoding?: EtcdCertificateSetCertificateSpecPrivateKeyEncoding;
  /**
   * Each renewal generates a new key.
   */
  rotationPolicy?: EtcdCertificateSetCertificateSpecPrivateKeyRotationPolicy;
}
/**
 * The supported subset of a cert-manager.io/v1 Certificate spec.
 */
export interface EtcdCertificateSetCertificateSpec {
  /**
   * Secret for the certificate.
   */
  secretName: string;
  /**
   * Metadata of the Secret.
   */
  secretTemplate?: EtcdCertificateSetCertificateSpecSecretTemplate;
  /**
   * Issuer of the certificate.
   */
  issuerRef: EtcdCertificateSetCertificateSpecIssuerRef;
  /**
   * Common name.
   */
  commonName?: string;
  /**
   * DNS names.
   *
   * Items: A DNS name.
   */
  dnsNames?: string[];
  /**
   * IP addresses.
   *
   * Items: An IP address.
   */
  ipAddresses?: string[];
  /**
   * Key usages.
   *
   * Items: A key usage.
   */
  usages: EtcdCertificateSetCertificateSpecUsage[];
  /**
   * Private key options.
   */
  privateKey?: EtcdCertificateSetCertificateSpecPrivateKey;
  /**
   * Certificate lifetime.
   */
  duration?: string;
  /**
   * How long before expiry to renew.
   */
  renewBefore?: string;
  /**
   * Number of CertificateRequests to keep.
   */
  revisionHistoryLimit?: number;
}
/**
 * A Certificate.
 */
export interface EtcdCertificateSetCertificate {
  /**
   * Name of the Certificate.
   */
  name: string;
  /**
   * Labels to set.
   */
  labels?: {
    /**
     * Label value.
     */
    [k: string]: string;
  };
  /**
   * Annotations to set.
   */
  annotations?: {
    /**
     * Annotation value.
     */
    [k: string]: string;
  };
  /**
   * The supported subset of a cert-manager.io/v1 Certificate spec.
   */
  spec: EtcdCertificateSetCertificateSpec;
}
export interface EtcdCertificateSetCrossplaneCompositionRef {
  name: string;
}
export interface EtcdCertificateSetCrossplaneCompositionSelector {
  matchLabels: {
    [k: string]: string;
  };
}
export interface EtcdCertificateSetCrossplaneCompositionRevisionRef {
  name: string;
}
export interface EtcdCertificateSetCrossplaneCompositionRevisionSelector {
  matchLabels: {
    [k: string]: string;
  };
}
export interface EtcdCertificateSetCrossplaneResourceRef {
  apiVersion: string;
  name?: string;
  kind: string;
}
/**
 * Configures how Crossplane will reconcile this composite resource
 */
export interface EtcdCertificateSetCrossplane {
  compositionRef?: EtcdCertificateSetCrossplaneCompositionRef;
  compositionSelector?: EtcdCertificateSetCrossplaneCompositionSelector;
  compositionRevisionRef?: EtcdCertificateSetCrossplaneCompositionRevisionRef;
  compositionRevisionSelector?: EtcdCertificateSetCrossplaneCompositionRevisionSelector;
  compositionUpdatePolicy?: EtcdCertificateSetCrossplaneCompositionUpdatePolicy;
  resourceRefs?: EtcdCertificateSetCrossplaneResourceRef[];
}
/**
 * Desired certificates.
 */
export interface EtcdCertificateSetSpec {
  /**
   * Also creates the self-signed CAs and Issuers <name>-managed-client-ca and <name>-managed-peer-ca, if a certificate refers to them.
   */
  managedCAs?: boolean;
  /**
   * Certificates to create.
   *
   * Items: A Certificate.
   */
  certificates: EtcdCertificateSetCertificate[];
  /**
   * Configures how Crossplane will reconcile this composite resource
   */
  crossplane?: EtcdCertificateSetCrossplane;
}
/**
 * The first required Certificate that is not ready, once that has lasted 30 seconds.
 */
export interface EtcdCertificateSetUnissued {
  /**
   * Name of the Certificate.
   */
  name?: string;
  /**
   * Since when it has not been ready.
   */
  since?: string;
  /**
   * Its Issuer or ClusterIssuer as Kind/name, if that does not exist.
   */
  missingIssuer?: string;
}
export interface EtcdCertificateSetCondition {
  lastTransitionTime: string;
  message?: string;
  reason: string;
  status: string;
  type: string;
  observedGeneration?: number;
}
/**
 * State of the certificates. Crossplane adds the conditions.
 */
export interface EtcdCertificateSetStatus {
  /**
   * Unrelated Certificates that have a name in spec.certificates, as Kind/name.
   */
  takenNames?: string[];
  /**
   * The first required Certificate that is not ready, once that has lasted 30 seconds.
   */
  unissued?: EtcdCertificateSetUnissued;
  /**
   * Conditions of the resource.
   */
  conditions?: EtcdCertificateSetCondition[];
}
