/** Mistakes in TLS and authentication, and in their Secrets. */

import { clientIdentity, peerIdentity } from '../../e2e/support/own-secrets.ts';
import { ca, clusterIdentity, DAY, longValidity, operator, peerCA } from '../../simulated/certificates/tls-secrets.ts';
import { JWT_KEYS, tlsEntries } from './clusters.ts';
import { below, type Details, heldBack, intended, type Outcome, refused, row, type Section, secretRow } from './row.ts';

const tls: Details = { on: 'tls' };
const issued: Details = { on: 'issued' };
const auth: Details = { on: 'auth' };

const REISSUED = intended('the new certificate is valid, and members load it without a restart');
const LOCKS_OUT = intended('the members cannot tell clients that are not ready from intruders');

/** The members keep the operator's copy of the last usable content. */
const KEEPS_COPY: Outcome = { is: 'held back', by: 'CertificatesValid' };

const issuerRows = (path: string, name: string) => {
  const details = { ...issued, names: `spec.${path}` };
  return {
    name: row('a misspelt issuer', name.slice(0, -1), heldBack, details),
    kind: row('ClusterIssuer for an Issuer', 'ClusterIssuer', heldBack, details),
    group: row('the API version instead of the group', 'cert-manager.io/v1', refused, issued),
  };
};

const issuer = <Path extends string>(path: Path, name: string) => below(path, issuerRows(path, name));

const certificateOptions = <Path extends string>(path: Path) =>
  below(path, {
    duration: row('days, which Go durations lack', '90d', refused, issued),
    renewBefore: row('more than the lifetime', '8760h', refused, issued),
    includeCommonName: row('true, copied along', true, REISSUED, issued),
    'privateKey.algorithm': row('lower case', 'rsa', refused, issued),
    'privateKey.size': row('an RSA size for an ECDSA key', 2048, refused, issued),
  });

const withoutWildcard = { ...longValidity, dnsNames: ['demo-0.demo.team-a.svc'] };

export const TLS: Section<'tls'> = {
  'tls.managed': [
    row('true while clients use plaintext', true, LOCKS_OUT, {
      warns: true,
      names: 'spec.tls',
      wayBack: { names: 'spec.tls.plaintextClients', patch: { tls: { managed: true, plaintextClients: true } } },
    }),
    row('a dropped line', null, refused, { on: 'managed', names: 'spec.tls' }),
  ],
  'tls.plaintextClients': [
    row('true beside tls.client', true, refused, tls),
    row('true, from a test cluster', true, intended('the field exists only to say this'), {
      on: 'managed',
      warns: true,
      names: 'no longer encrypted',
    }),
  ],
  'tls.client.serverSecretRef.name': [
    row('a misspelt Secret', 'sever', heldBack, tls),
    row('a misspelt Secret for a cluster without TLS', 'sever', heldBack),
  ],
  'tls.client.serverSecretRef.name, in its Secret': [
    secretRow('the key of another certificate', 'server', { 'tls.key': operator.key }, KEEPS_COPY, tls),
    secretRow('the wrong CA', 'server', { 'ca.crt': peerCA.certificate }, KEEPS_COPY, tls),
  ],
  'tls.client.operatorClientSecretRef.name': row('a misspelt Secret', 'opreator', heldBack, tls),
  'tls.client.operatorClientSecretRef.name, in its Secret': secretRow(
    "last year's certificate",
    'operator',
    tlsEntries(clientIdentity(ca, { notBefore: -2 * DAY, notAfter: -DAY })),
    KEEPS_COPY,
    tls,
  ),
  'tls.client.gatewayClientSecretRef.name': row('a misspelt Secret', 'gatway', heldBack, tls),
  'tls.client.gatewayClientSecretRef.name, in its Secret': secretRow(
    'a certificate from the CA of the peers',
    'gateway',
    tlsEntries(clientIdentity(peerCA, longValidity), peerCA),
    KEEPS_COPY,
    tls,
  ),
  'tls.peer.secretRef.name': [
    row("the server's Secret", 'server', heldBack, tls),
    row('a misspelt Secret for a cluster without TLS', 'pear', heldBack),
  ],
  'tls.peer.secretRef.name, in its Secret': secretRow(
    'a certificate for one member',
    'peer',
    tlsEntries(peerIdentity(peerCA, clusterIdentity, withoutWildcard), peerCA),
    KEEPS_COPY,
    tls,
  ),
  ...issuer('tls.client.certManager.serverIssuerRef', 'servers'),
  ...issuer('tls.client.certManager.operatorClientIssuerRef', 'clients'),
  ...issuer('tls.peer.certManager.issuerRef', 'peers'),
  ...certificateOptions('tls.client.certManager'),
  ...certificateOptions('tls.peer.certManager'),
  'tls.client.certManager.dnsNames': row('a misspelt name', ['ectd.example.org'], REISSUED, issued),
  'tls.client.certManager.ipAddresses': row('a range', ['192.0.2.0/24'], refused, issued),
  'tls.client.certManager.consumer.commonName': row(
    'a misspelt user',
    'ap',
    intended('only you know which user your application is'),
    issued,
  ),
};

const NARROWS = intended('narrowing a rule is how you revoke access');

export const AUTH: Section<'auth'> = {
  'auth.enabled': [
    row('true while clients have no login', true, LOCKS_OUT, {
      ...tls,
      warns: true,
      names: 'spec.auth',
      wayBack: { names: 'auth.enabled', patch: { auth: { enabled: false } } },
    }),
    row('true without TLS', true, refused),
    row('a dropped line', null, heldBack, { ...auth, names: 'auth.enabled' }),
  ],
  'auth.allowPlaintext': row('a dropped line', null, refused, { ...auth, names: 'allowPlaintext' }),
  'auth.rootCredentialsSecretRef.name': [
    row('a misspelt Secret', 'rot', heldBack, auth),
    row('a misspelt Secret when authentication is enabled', 'rot', heldBack, {
      ...tls,
      with: { auth: { enabled: true } },
    }),
  ],
  'auth.rootCredentialsSecretRef.name, in its Secret': [
    secretRow('the password under another key', 'root', { password: null, PASSWORD: 'correct horse' }, heldBack, auth),
    secretRow(
      'a newline from echo',
      'root',
      { password: 'correct horse\n' },
      intended('a new password withdraws the old one'),
      { on: 'secured' },
    ),
  ],
  'auth.rootWithoutPassword': row('true beside a password', true, refused, auth),
  'auth.resetRootPasswordOnRestore': row('true, left in', true, intended('only a restore reads it'), auth),
  'auth.jwt.secretRef.name': row('a misspelt Secret', 'jtw', heldBack, auth),
  'auth.jwt.secretRef.name, in its Secret': secretRow(
    'the public key',
    'jwt',
    { 'key.pem': JWT_KEYS.publicKey },
    heldBack,
    auth,
  ),
  'auth.jwt.secretRef.key': row('a key that the Secret lacks', 'tls.key', heldBack, auth),
  'auth.jwt.signMethod': row('a method for another type of key', 'RS256', heldBack, auth),
  'auth.jwt.ttl': row('no unit', '300', refused, auth),
  'auth.allowUsers[].namespaceSelector': row('a misspelt label', { matchLabels: { ectd: 'shared' } }, NARROWS, auth),
  'auth.allowUsers[].prefixes': row('no final slash', ['/{namespace}'], refused, auth),
  'auth.allowUsers[].access': row('Read for applications that write', 'Read', NARROWS, auth),
};
