/** cert-manager issuers for tests. */
import type { EtcdClusterSpec } from '../../../api/generated/etcdcluster.gen.ts';
import type { KubeObject } from '../../../runtime/ports/kube.ts';
import { createIntermediateCa, tlsSecret } from './own-secrets.ts';

/** A CA in this namespace and an issuer that uses it, as in cert-manager's documentation. */
export const issuers = (name: string): KubeObject[] =>
  [
    { apiVersion: 'cert-manager.io/v1', kind: 'Issuer', metadata: { name: `${name}-self` }, spec: { selfSigned: {} } },
    {
      apiVersion: 'cert-manager.io/v1',
      kind: 'Certificate',
      metadata: { name: `${name}-ca` },
      spec: {
        isCA: true,
        commonName: name,
        secretName: `${name}-ca`,
        privateKey: { algorithm: 'ECDSA', size: 256 },
        issuerRef: { name: `${name}-self` },
      },
    },
    {
      apiVersion: 'cert-manager.io/v1',
      kind: 'Issuer',
      metadata: { name },
      spec: { ca: { secretName: `${name}-ca` } },
    },
  ] as unknown as KubeObject[];

/**
 * An issuer with an intermediate CA. cert-manager does not have the root, so `ca.crt` contains only the intermediate.
 */
export const intermediateIssuer = (name: string): KubeObject[] =>
  [
    tlsSecret(`${name}-ca`, createIntermediateCa(name), undefined),
    {
      apiVersion: 'cert-manager.io/v1',
      kind: 'Issuer',
      metadata: { name },
      spec: { ca: { secretName: `${name}-ca` } },
    },
  ] as unknown as KubeObject[];

/** A `spec.tls` whose certificates, including one for an application, are signed by these issuers. */
export const issuedBy = (clients: string, peers: string): NonNullable<EtcdClusterSpec['tls']> => ({
  client: {
    certManager: {
      serverIssuerRef: { name: clients },
      operatorClientIssuerRef: { name: clients },
      consumer: { commonName: 'app' },
    },
  },
  peer: { certManager: { issuerRef: { name: peers } } },
});
