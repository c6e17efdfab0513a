/** A cluster with mutual TLS from user-provided Secrets. */
import { randomBytes } from 'node:crypto';
import type { Identity } from '../../../functions/server/certificates.fixture.ts';
import type { TestNamespace } from './namespace.ts';
import {
  clientIdentity,
  createCa,
  createIntermediateCa,
  peerIdentity,
  serverIdentity,
  tlsSecret,
} from './own-secrets.ts';

export const ownTls = {
  client: { serverSecretRef: { name: 'own-server' }, operatorClientSecretRef: { name: 'own-client' } },
  peer: { secretRef: { name: 'own-peer' } },
} as const;

/**
 * Gives each CA a unique name, as the docs recommend, because OpenSSL clients cannot distinguish two CAs with the same
 * name.
 */
export const uniqueCa = (name: string): ReturnType<typeof createCa> =>
  createCa(`${name}-${randomBytes(3).toString('hex')}`);

/** Writes the Secrets of {@link ownTls}, each time with new CAs. */
export const applyOwnCertificates = (ns: TestNamespace, cluster: string): Promise<void> => {
  const of = { cluster, namespace: ns.namespace };
  const [clients, peers] = [uniqueCa('clients'), uniqueCa('peers')];
  return ns.apply(
    tlsSecret('own-server', serverIdentity(clients, of), clients.certificate),
    tlsSecret('own-client', clientIdentity(clients), clients.certificate),
    tlsSecret('own-peer', peerIdentity(peers, of), peers.certificate),
  );
};

/**
 * Writes the Secrets of {@link ownTls} with intermediate CAs. `ca.crt` lacks the root, and `tls.crt` has no newline
 * between its certificates.
 */
export const applyIntermediateCertificates = (ns: TestNamespace, cluster: string): Promise<void> => {
  const of = { cluster, namespace: ns.namespace };
  const [clients, peers] = [createIntermediateCa('clients'), createIntermediateCa('peers')];
  const secret = (name: string, { certificate, key }: Identity, ca: Identity) =>
    tlsSecret(name, { certificate: certificate.trimEnd() + ca.certificate, key }, ca.certificate);
  return ns.apply(
    secret('own-server', serverIdentity(clients, of), clients),
    secret('own-client', clientIdentity(clients), clients),
    secret('own-peer', peerIdentity(peers, of), peers),
  );
};
