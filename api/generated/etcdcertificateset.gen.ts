// Generated from xrds/etcdcertificateset.yaml by npm run generate. Change that file, not this one.

import type { ObjectMeta } from 'kubernetes-types/meta/v1.js';

/**
 * A usage.
 */
export type EtcdCertificateSetCertificateSpecUsage =
  'digital signature' | 'key encipherment' | 'server auth' | 'client auth';
/**
 * Algorithm of the key.
 */
export type EtcdCertificateSetCertificateSpecPrivateKeyAlgorithm = 'ECDSA' | 'RSA';
/**
 * How the key is written.
 */
export type EtcdCertificateSetCertificateSpecPrivateKeyEncoding = 'PKCS8';
/**
 * Each renewal makes a new key.
 */
export type EtcdCertificateSetCertificateSpecPrivateKeyRotationPolicy = 'Always';
export type EtcdCertificateSetCrossplaneCompositionUpdatePolicy = 'Automatic' | 'Manual';

/**
 * EtcdCertificateSet lists the Certificates that cert-manager issues for one etcd cluster. It is only for reading: the operator writes it. It is an object of its own, so that a missing cert-manager cannot stop the EtcdCluster and its many updates cannot slow it.
 */
export interface EtcdCertificateSet {
  apiVersion: 'etcd-operator.cozystack.io/v1alpha2';
  kind: 'EtcdCertificateSet';
  metadata: ObjectMeta;
  /**
   * What cert-manager should issue.
   */
  spec: EtcdCertificateSetSpec;
  /**
   * State of the certificates. Crossplane adds conditions.
   */
  status?: EtcdCertificateSetStatus;
}
/**
 * Metadata of that Secret.
 */
export interface EtcdCertificateSetCertificateSpecSecretTemplate {
  /**
   * Its labels.
   */
  labels?: {
    /**
     * Value of the label.
     */
    [k: string]: string;
  };
  /**
   * Its annotations.
   */
  annotations?: {
    /**
     * Value of the annotation.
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
   * Issuer, or ClusterIssuer.
   */
  kind?: string;
  /**
   * Name of the issuer.
   */
  name: string;
}
/**
 * Kind of the private key.
 */
export interface EtcdCertificateSetCertificateSpecPrivateKey {
  /**
   * Algorithm of the key.
   */
  algorithm?: EtcdCertificateSetCertificateSpecPrivateKeyAlgorithm;
  /**
   * Bits of the key.
   */
  size?: number;
  /**
   * How the key is written.
   */
  encoding?: EtcdCertificateSetCertificateSpecPrivateKeyEncoding;
  /**
   * Each renewal makes a new key.
   */
  rotationPolicy?: EtcdCertificateSetCertificateSpecPrivateKeyRotationPolicy;
}
/**
 * The spec of a Certificate of cert-manager.io/v1. It has no fields but these.
 */
export interface EtcdCertificateSetCertificateSpec {
  /**
   * Secret for the certificate.
   */
  secretName: string;
  /**
   * Metadata of that Secret.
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
   * What the certificate may be used for.
   *
   * Items: A usage.
   */
  usages: EtcdCertificateSetCertificateSpecUsage[];
  /**
   * Kind of the private key.
   */
  privateKey?: EtcdCertificateSetCertificateSpecPrivateKey;
  /**
   * How long the certificate is valid.
   */
  duration?: string;
  /**
   * How long before its end it is renewed.
   */
  renewBefore?: string;
  /**
   * How many CertificateRequests are kept.
   */
  revisionHistoryLimit?: number;
}
/**
 * One Certificate.
 */
export interface EtcdCertificateSetCertificate {
  /**
   * Its name.
   */
  name: string;
  /**
   * Its labels.
   */
  labels?: {
    /**
     * Value of the label.
     */
    [k: string]: string;
  };
  /**
   * Its annotations.
   */
  annotations?: {
    /**
     * Value of the annotation.
     */
    [k: string]: string;
  };
  /**
   * The spec of a Certificate of cert-manager.io/v1. It has no fields but these.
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
 * What cert-manager should issue.
 */
export interface EtcdCertificateSetSpec {
  /**
   * The complete Certificates.
   *
   * Items: One Certificate.
   */
  certificates: EtcdCertificateSetCertificate[];
  /**
   * Configures how Crossplane will reconcile this composite resource
   */
  crossplane?: EtcdCertificateSetCrossplane;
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
 * State of the certificates. Crossplane adds conditions.
 */
export interface EtcdCertificateSetStatus {
  /**
   * Conditions of the resource.
   */
  conditions?: EtcdCertificateSetCondition[];
}
