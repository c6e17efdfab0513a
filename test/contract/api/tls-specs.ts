/** Valid and invalid TLS and auth settings of an EtcdCluster, for `admission.test.ts`. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';

type Spec = Record<string, unknown>;

const own = { serverSecretRef: { name: 'server' } };
const mutual = { ...own, operatorClientSecretRef: { name: 'operator' } };
const issued = { certManager: { serverIssuerRef: { name: 'ca' } } };
const clientWith = (more: Spec): Spec => ({
  tls: {
    client: { certManager: { serverIssuerRef: { name: 'ca' }, operatorClientIssuerRef: { name: 'ca' }, ...more } },
  },
});
const peerWith = (more: Spec): Spec => ({ tls: { peer: { certManager: { issuerRef: { name: 'ca' }, ...more } } } });
const managed = { tls: { managed: true } };
const auth = { enabled: true, rootCredentialsSecretRef: { name: 'root' } };

const ECDSA_SUITE = 'TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256';
const RSA_SUITE = 'TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256';
const rsa = { privateKey: { algorithm: 'RSA' } };
/** The same suites as an option and as a flag. */
const withSuites = (spec: Spec, ...suites: readonly string[]): readonly (readonly [string, Spec])[] => [
  ['option', { ...spec, options: { ...(spec.options as Spec), cipherSuites: suites } }],
  ['flag', { ...spec, extraArgs: { ...(spec.extraArgs as Spec), 'cipher-suites': suites.join(',') } }],
];

const SUITES = 'spec.options.cipherSuites';

export const external = (more: Spec = {}): Spec => ({
  tls: { client: mutual },
  externalService: { type: 'LoadBalancer', names: ['etcd.example.org'], ...more },
});

const EXTERNAL = 'spec.externalService';
const CLIENT = 'spec.tls.client.certManager';
const PEER = 'spec.tls.peer.certManager';

/** A description, the spec, the field in the API server's response, and part of the message. */
export const invalidTlsSpecs: [string, Spec, string, string][] = [
  [
    'client TLS without a certificate',
    { tls: { client: {} } },
    'spec.tls.client',
    'exactly one of serverSecretRef and',
  ],
  [
    'client TLS from a Secret and from cert-manager',
    { tls: { client: { ...own, ...issued } } },
    'spec.tls.client',
    'exactly one of serverSecretRef and certManager',
  ],
  [
    'a client certificate from a Secret together with cert-manager',
    { tls: { client: { ...issued, operatorClientSecretRef: { name: 'operator' } } } },
    'spec.tls.client.operatorClientSecretRef',
    'set certManager.operatorClientIssuerRef instead',
  ],
  [
    'a certificate for the JSON gateway without mutual TLS',
    { tls: { client: { ...own, gatewayClientSecretRef: { name: 'gateway' } } } },
    'spec.tls.client.gatewayClientSecretRef',
    'set operatorClientSecretRef, or remove gatewayClientSecretRef',
  ],
  [
    'peer TLS without a certificate',
    { tls: { peer: {} } },
    'spec.tls.peer',
    'exactly one of secretRef and certManager',
  ],
  [
    'peer TLS from a Secret and from cert-manager',
    { tls: { peer: { secretRef: { name: 'peer' }, certManager: { issuerRef: { name: 'ca' } } } } },
    'spec.tls.peer',
    'exactly one of secretRef and certManager',
  ],
  ['a Secret without a name', { tls: { peer: { secretRef: {} } } }, 'spec.tls.peer.secretRef.name', 'Required value'],
  [
    'a Secret with an empty name',
    { tls: { client: { serverSecretRef: { name: '' } } } },
    'spec.tls.client.serverSecretRef.name',
    'at least 1',
  ],
  [
    'cert-manager without an issuer',
    { tls: { client: { certManager: {} } } },
    `${CLIENT}.serverIssuerRef`,
    'Required value',
  ],
  ['an issuer with an empty name', peerWith({ issuerRef: { name: '' } }), `${PEER}.issuerRef.name`, 'at least 1'],
  [
    'an unknown issuer kind',
    peerWith({ issuerRef: { name: 'ca', kind: 'Vault' } }),
    `${PEER}.issuerRef.kind`,
    'must be Issuer or ClusterIssuer; for an external issuer, also set group',
  ],
  [
    'an issuer kind that would match a policy pattern for another kind',
    peerWith({ issuerRef: { name: 'ca', kind: 'Issuer/x', group: 'example.org' } }),
    `${PEER}.issuerRef.kind`,
    'should match',
  ],
  [
    'TLS 1.3 for an etcd that would ignore the option',
    { version: '3.5.7', options: { tlsMinVersion: 'TLS1.3' } },
    'spec.version',
    'requires etcd 3.5.8 or later',
  ],
  [
    'the TLS 1.3 flag for an etcd that would ignore it',
    { version: '3.5.7', extraArgs: { 'tls-min-version': 'TLS1.3' } },
    'spec.version',
    'requires etcd 3.5.8 or later',
  ],
  ...(
    [
      ['with only TLS 1.3', { options: { tlsMinVersion: 'TLS1.3' } }, ECDSA_SUITE, SUITES, 'only applies to TLS 1.2'],
      ['with the TLS 1.3 flag', { extraArgs: { 'tls-min-version': 'TLS1.3' } }, RSA_SUITE, SUITES, 'only applies to'],
      ['for an etcd without TLS 1.3', { version: '3.5.7' }, ECDSA_SUITE, 'spec.version', 'requires etcd 3.5.8'],
      ['for RSA with the default server key', clientWith({}), RSA_SUITE, SUITES, 'key of the server certificate'],
      ['for ECDSA with an RSA peer key', peerWith(rsa), ECDSA_SUITE, SUITES, 'key of the peer certificate'],
    ] as const
  ).flatMap(([what, base, suite, field, message]) =>
    withSuites(base, suite).map(([form, spec]): [string, Spec, string, string] => [
      `the cipher suites ${form} ${what}`,
      spec,
      field,
      message,
    ]),
  ),
  ['no cipher suite', { options: { cipherSuites: [] } }, SUITES, 'HTTP/2 requires'],
  [
    'cipher suites that do not suffice for HTTP/2',
    { extraArgs: { 'cipher-suites': 'TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384' } },
    'spec.extraArgs',
    'invalid cipher-suites',
  ],
  [
    'a TLS 1.3 suite, which Go would ignore',
    { options: { cipherSuites: [RSA_SUITE, 'TLS_AES_128_GCM_SHA256'] } },
    `${SUITES}[1]`,
    'Unsupported value',
  ],
  [
    'keepalive pings with TLS',
    { tls: { client: own }, options: { grpcKeepaliveInterval: '1m' } },
    'spec.options',
    'etcd does not ping TLS connections',
  ],
  [
    'a ping limit that would disconnect the operator',
    { options: { grpcKeepaliveMinTime: '10s' } },
    'spec.options.grpcKeepaliveMinTime',
    'use 1ms to 9s',
  ],
  [
    'a ping limit of 0, which means five minutes',
    { extraArgs: { 'grpc-keepalive-min-time': '0s' } },
    'spec.extraArgs',
    'from 1ms to 9s',
  ],
  ['a duration in days, which Go cannot parse', peerWith({ duration: '90d' }), `${PEER}.duration`, 'should match'],
  [
    'a duration that is too short for cert-manager',
    clientWith({ duration: '59m' }),
    `${CLIENT}.duration`,
    'at least 1h',
  ],
  [
    'a renewBefore that is too short for cert-manager',
    peerWith({ renewBefore: '1m' }),
    `${PEER}.renewBefore`,
    'at least 5m',
  ],
  [
    'a renewBefore as long as the duration',
    clientWith({ duration: '24h', renewBefore: '24h' }),
    `${CLIENT}.renewBefore`,
    'must be shorter than duration',
  ],
  [
    'a renewBefore as long as the default duration',
    peerWith({ renewBefore: '2160h' }),
    `${PEER}.renewBefore`,
    'must be shorter than duration',
  ],
  [
    'a key algorithm that etcd does not support',
    peerWith({ privateKey: { algorithm: 'DSA' } }),
    `${PEER}.privateKey.algorithm`,
    'supported values: "ECDSA", "RSA"',
  ],
  [
    'a key size that is invalid for its algorithm',
    clientWith({ privateKey: { algorithm: 'RSA', size: 256 } }),
    `${CLIENT}.privateKey`,
    'use 256, 384 or 521 for ECDSA',
  ],
  [
    'an RSA key size without algorithm RSA',
    peerWith({ privateKey: { size: 2048 } }),
    `${PEER}.privateKey`,
    'use 256, 384 or 521 for ECDSA',
  ],
  [
    'a DNS name with a port',
    clientWith({ dnsNames: ['etcd.example.org:2379'] }),
    `${CLIENT}.dnsNames[0]`,
    'should match',
  ],
  [
    'a DNS name under ipAddresses',
    clientWith({ ipAddresses: ['203.0.113.7', 'etcd.example.org'] }),
    `${CLIENT}.ipAddresses[1]`,
    'and list names under dnsNames',
  ],
  ['the same DNS name twice', clientWith({ dnsNames: ['a', 'a'] }), `${CLIENT}.dnsNames[1]`, 'Duplicate value'],
  [
    'an application certificate without mutual TLS',
    { tls: { client: { certManager: { serverIssuerRef: { name: 'ca' }, consumer: {} } } } },
    `${CLIENT}.consumer`,
    'set operatorClientIssuerRef, or remove consumer',
  ],
  ['an external Service without TLS', { ...external(), tls: {} }, EXTERNAL, 'requires mutual TLS or authentication'],
  [
    'an external Service with TLS that admits any client',
    { ...external(), tls: { client: own }, auth: { ...auth, enabled: false } },
    EXTERNAL,
    'requires mutual TLS or authentication',
  ],
  ['an external Service without names', external({ names: [] }), `${EXTERNAL}.names`, 'at least 1'],
  ...['*.example.org', 'etcd.example.org:2379', 'https://etcd.example.org', '192.0.2.256', '1::2::3'].map(
    (name): [string, Spec, string, string] => [
      `the external name ${name}`,
      external({ names: [name] }),
      `${EXTERNAL}.names[0]`,
      'use a lowercase DNS name or an IP address',
    ],
  ),
  ['a load balancer with a node port', external({ nodePort: 32379 }), `${EXTERNAL}.nodePort`, 'requires type NodePort'],
  [
    'a node port with source ranges',
    external({ type: 'NodePort', loadBalancerSourceRanges: ['192.0.2.0/24'] }),
    `${EXTERNAL}.type`,
    'must be LoadBalancer',
  ],
  [
    'a source range without a prefix length',
    external({ loadBalancerSourceRanges: ['192.0.2.0'] }),
    `${EXTERNAL}.loadBalancerSourceRanges[0]`,
    'has an invalid range',
  ],
  ['auth without TLS', { auth }, 'spec.auth.enabled', 'add tls.client, or tls.managed'],
  [
    'auth with only peer TLS',
    { auth, tls: { peer: { secretRef: { name: 'peer' } } } },
    'spec.auth.enabled',
    'add tls.client, or tls.managed',
  ],
  [
    'both a root password and rootWithoutPassword',
    { auth: { ...auth, rootWithoutPassword: true }, tls: { client: mutual } },
    'spec.auth.rootWithoutPassword',
    'remove one of them',
  ],
  [
    'a takeover with a generated password',
    { auth: { enabled: true }, tls: { client: own }, takeover: { statefulSet: 'old', service: 'old' } },
    'spec.auth.rootCredentialsSecretRef',
    'specify the Secret with their root password',
  ],
  [
    'managed TLS without a suite for its keys',
    { ...managed, options: { cipherSuites: [RSA_SUITE] } },
    SUITES,
    'add one',
  ],
];

/** `spec.tls` of the first manifest below a heading of a guide. */
const tlsBelow = (page: string, heading: string): { client: Spec; peer: Spec } => {
  const guide = readFileSync(join(import.meta.dirname, '../../..', page), 'utf8');
  const [, manifest = ''] = new RegExp(`^## ${heading}\n.*?\`\`\`yaml\n(.*?)\`\`\``, 'ms').exec(guide) ?? [];
  return parse(manifest).spec.tls;
};

const documented: Record<string, { client: Spec; peer: Spec }> = {
  'own Secrets': tlsBelow('docs/guides/own-certificates.md', 'Using your own Secrets'),
  'cert-manager': tlsBelow('docs/guides/cert-manager.md', 'Using cert-manager'),
};
const sources = ['off', ...Object.keys(documented)];

/** All combinations of the examples in those guides. */
const modes = sources.flatMap((client) =>
  sources.map((peer): [string, Spec] => [
    `the examples of the guides: ${client} for clients, ${peer} for members`,
    {
      tls: {
        ...(documented[client] && { client: documented[client].client }),
        ...(documented[peer] && { peer: documented[peer].peer }),
      },
    },
  ]),
);

export const validTlsSpecs: [string, Spec][] = [
  ...modes,
  ['managed TLS with a generated password', { ...managed, auth: { enabled: true } }],
  ['an external Service with managed TLS', { ...external(), ...managed }],
  ...[
    ...withSuites(clientWith({}), ECDSA_SUITE),
    ...withSuites(peerWith(rsa), ECDSA_SUITE, 'TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305'),
    ...withSuites({ tls: { client: own } }, RSA_SUITE),
  ].map(([form, spec], index): [string, Spec] => [`the cipher suites ${form} that fits its keys (${index})`, spec]),
  ['keepalive pings without TLS', { options: { grpcKeepaliveInterval: '1m', grpcKeepaliveMinTime: '500ms' } }],
  [
    'keepalive pings with TLS for the peers only',
    { tls: { managed: true, plaintextClients: true }, options: { grpcKeepaliveInterval: '1m' } },
  ],
  ['a keepalive flag with TLS', { tls: { client: own }, extraArgs: { 'grpc-keepalive-interval': '1m' } }],
  ['empty tls and auth', { tls: {}, auth: {} }],
  ['user-provided Secrets for clients and peers', { tls: { client: own, peer: { secretRef: { name: 'peer' } } } }],
  ['user-provided Secrets and mutual TLS', { tls: { client: mutual } }],
  ['issuers of both kinds', clientWith({ operatorClientIssuerRef: { name: 'ca', kind: 'ClusterIssuer' } })],
  [
    'an external issuer that requires a common name',
    peerWith({
      issuerRef: { name: 'ca', kind: 'AWSPCAIssuer', group: 'awspca.cert-manager.io' },
      includeCommonName: true,
    }),
  ],
  [
    'a consumer certificate without a common name',
    clientWith({ operatorClientIssuerRef: { name: 'ca' }, consumer: { commonName: '' } }),
  ],
  [
    'all settings for cert-manager',
    {
      tls: {
        client: {
          certManager: {
            serverIssuerRef: { name: 'ca' },
            operatorClientIssuerRef: { name: 'ca' },
            duration: '1h',
            renewBefore: '59m',
            privateKey: { algorithm: 'RSA', size: 4096 },
            dnsNames: ['etcd.example.org', '*.etcd.example.org', 'etcd'],
            ipAddresses: ['203.0.113.7', '2001:db8::7', '::1'],
            consumer: { commonName: 'app' },
          },
        },
        peer: {
          certManager: {
            issuerRef: { name: 'ca' },
            duration: '8760h30m',
            privateKey: { algorithm: 'ECDSA', size: 384 },
          },
        },
      },
      auth,
    },
  ],
  [
    'a load balancer with mutual TLS',
    external({
      names: ['etcd.example.org', '203.0.113.7', '2001:db8::7'],
      annotations: { 'example.org/pool': 'internal' },
      loadBalancerClass: 'example.org/internal',
      loadBalancerSourceRanges: ['192.0.2.0/24', '2001:db8::/64'],
      externalTrafficPolicy: 'Local',
    }),
  ],
  ['a node port with auth', { ...external({ type: 'NodePort', nodePort: 32379 }), tls: { client: own }, auth }],
  ['an external Service with mutual TLS from cert-manager', { ...external(), ...clientWith({}) }],
  ['auth that is disabled but already has a password', { auth: { ...auth, enabled: false } }],
];

/**
 * A description, the specs before and after the change, the field in the API server's response, and part of the
 * message.
 */
export const invalidTlsChanges: [string, Spec, Spec, string, string][] = [
  ['the removal of managed TLS', managed, {}, 'spec.tls.client', 'set spec.tls.plaintextClients'],
  [
    'managed TLS that is no longer mutual',
    managed,
    { tls: { managed: true, client: issued } },
    'spec.tls.client',
    'would disable the mutual TLS',
  ],
  ['the removal of client TLS', { tls: { client: own } }, { tls: {} }, 'spec.tls.client', 'cannot be removed'],
  ['the removal of all TLS', { tls: { client: own } }, {}, 'spec.tls.client', 'set spec.tls.plaintextClients'],
  [
    'a switch to cert-manager that omits the client issuer',
    { tls: { client: mutual } },
    { tls: { client: issued } },
    'spec.tls.client',
    'set certManager.operatorClientIssuerRef',
  ],
  [
    "a switch to user-provided Secrets that omits the operator's certificate",
    clientWith({}),
    { tls: { client: own } },
    'spec.tls.client',
    'operatorClientSecretRef with serverSecretRef',
  ],
];

const peer = { secretRef: { name: 'peer' } };
const managedPeers = { tls: { managed: true, plaintextClients: true } };

/** A description, the specs before and after a revert, and the parts that must be in `status.pendingTLS` for it. */
export const tlsReverts: [string, Spec, Spec, string[]][] = [
  ['client TLS', { tls: { client: own } }, {}, ['Client']],
  ['client and peer TLS', { tls: { client: own, peer } }, {}, ['Client']],
  ['client TLS beside peer TLS', { tls: { client: own, peer } }, { tls: { peer } }, ['Client']],
  ['mutual TLS from cert-manager', clientWith({}), { tls: { client: own } }, ['Mutual']],
  ['mutual TLS from Secrets', { tls: { client: mutual } }, { tls: { client: issued } }, ['Mutual']],
  ['managed TLS', managed, {}, ['Client']],
  ['managed TLS by disabling it', managed, { tls: { managed: false } }, ['Client']],
  ['managed TLS to peer TLS', managed, { tls: { peer } }, ['Client']],
  ['managed TLS to client TLS', managed, { tls: { client: own } }, ['Mutual']],
];

export const tlsChanges: [string, Spec, Spec][] = [
  [
    'own certificates replaced by managed TLS',
    { tls: { client: mutual, peer: { secretRef: { name: 'peer' } } } },
    managed,
  ],
  [
    'managed TLS replaced by own certificates',
    managed,
    { tls: { client: mutual, peer: { secretRef: { name: 'peer' } } } },
  ],
  ['client TLS replaced by plaintext', { tls: { client: mutual } }, { tls: { plaintextClients: true } }],
  ['managed TLS for the peers only', managed, managedPeers],
  ['managed TLS for the peers replaced by a Secret', managedPeers, { tls: { peer } }],
  ['client TLS added to managed TLS for the peers', managedPeers, { tls: { managed: true, client: own } }],
  ['the removal of plaintextClients', { tls: { plaintextClients: true } }, {}],
  ['TLS enabled', {}, { tls: { client: own, peer: { secretRef: { name: 'peer' } } } }],
  ['the removal of peer TLS', { tls: { peer } }, {}],
  ['the removal of peer TLS beside client TLS', { tls: { client: own, peer } }, { tls: { client: own } }],
  ['managed TLS replaced by plaintext', managed, { tls: { plaintextClients: true } }],
  ['managed TLS replaced for clients only', managed, { tls: { client: mutual } }],
  ['the removal of managed TLS beside client TLS', { tls: { managed: true, client: own } }, { tls: { client: own } }],
  ['the removal of an empty tls', { tls: {} }, {}],
  ['a switch from user-provided Secrets to cert-manager', { tls: { client: own } }, { tls: { client: issued } }],
  ['a switch from cert-manager to user-provided Secrets', { tls: { client: issued } }, { tls: { client: own } }],
  ['a different issuer', peerWith({}), peerWith({ issuerRef: { name: 'other', kind: 'ClusterIssuer' } })],
  ['a different duration and DNS names', clientWith({}), clientWith({ duration: '24h', dnsNames: ['a.example'] })],
  ['mutual TLS enabled', { tls: { client: own } }, { tls: { client: mutual } }],
  ['mutual TLS disabled', { tls: { client: mutual } }, { tls: { client: own } }],
  ['mutual TLS disabled with cert-manager', clientWith({}), { tls: { client: issued } }],
  ['a switch to cert-manager that keeps mutual TLS', { tls: { client: mutual } }, clientWith({})],
  ['a switch to user-provided Secrets that keeps mutual TLS', clientWith({}), { tls: { client: mutual } }],
  ['a load balancer replaced by a node port', external({ loadBalancerClass: 'a' }), external({ type: 'NodePort' })],
  ['the removal of an external Service and its protection', external(), { tls: { client: own } }],
  ['auth enabled', { tls: { client: own } }, { tls: { client: own }, auth }],
  ['auth disabled', { tls: { client: own }, auth }, { tls: { client: own }, auth: { enabled: false } }],
  ['the removal of auth', { tls: { client: own }, auth }, { tls: { client: own } }],
  [
    'a different Secret for the root password',
    { tls: { client: own }, auth },
    { tls: { client: own }, auth: { ...auth, rootCredentialsSecretRef: { name: 'other' } } },
  ],
];
