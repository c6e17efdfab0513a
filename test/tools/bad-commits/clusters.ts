/** The clusters that run before a bad commit, and the Secrets in their namespace. */
import { generateKeyPairSync } from 'node:crypto';
import type { EtcdClusterSpec } from '../../../api/generated/etcdcluster.gen.ts';
import type { Identity } from '../../../functions/server/certificates.fixture.ts';
import { clientIdentity, serverIdentity, serverNames } from '../../e2e/support/own-secrets.ts';
import {
  ca,
  clusterIdentity,
  fullTls,
  longValidity,
  operator,
  peer,
  peerCA,
} from '../../simulated/certificates/tls-secrets.ts';

export const EXTERNAL_NAME = 'etcd.example.org';
export const PRIVATE_REPOSITORY = 'registry.example.org/etcd';

/** Stands for `status.clusterID` in a commit. */
export const CLUSTER_ID = 'c1d0';

export const JWT_KEYS = generateKeyPairSync('ec', {
  namedCurve: 'P-256',
  privateKeyEncoding: { type: 'sec1', format: 'pem' },
  publicKeyEncoding: { type: 'spki', format: 'pem' },
});

export const tlsEntries = ({ certificate, key }: Identity, issuer = ca) => ({
  'tls.crt': certificate,
  'tls.key': key,
  'ca.crt': issuer.certificate,
});

export const encryptionKey = (fill: number): string => Buffer.alloc(32, fill).toString('base64');
export const registryLogin = (password: string): string =>
  JSON.stringify({ auths: { 'registry.example.org': { username: 'etcd', password } } });

export type StoreRole = 'first' | 'second' | 'source';

const storeSecrets = <Role extends StoreRole>(role: Role) =>
  ({
    [`${role}-s3`]: { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret' },
    [`${role}-azure`]: { AZURE_STORAGE_KEY: 'a2V5' },
    [`${role}-gcs`]: { 'credentials.json': '{}' },
    [`${role}-ca`]: { 'ca.crt': ca.certificate },
    [`${role}-keys`]: { key: encryptionKey(1) },
  }) as unknown as Record<`${Role}-${'s3' | 'azure' | 'gcs' | 'ca' | 'keys'}`, Record<string, string>>;

const dnsNames = [...serverNames(clusterIdentity), EXTERNAL_NAME];

export const SECRETS = {
  server: tlsEntries(serverIdentity(ca, clusterIdentity, { ...longValidity, dnsNames })),
  operator: tlsEntries(operator),
  gateway: tlsEntries(clientIdentity(ca, longValidity)),
  peer: tlsEntries(peer, peerCA),
  root: { password: 'correct horse' },
  jwt: { 'key.pem': JWT_KEYS.privateKey },
  registry: { '.dockerconfigjson': registryLogin('current') },
  ...storeSecrets('first'),
  ...storeSecrets('second'),
  ...storeSecrets('source'),
};

export type SecretName = keyof typeof SECRETS;

export const ISSUERS = ['servers', 'clients', 'peers'];
export const STORE_TYPES = ['s3', 'azure', 'gcs', 'pvc'] as const;
export type StoreType = (typeof STORE_TYPES)[number];

export const storeOf = (role: StoreRole, type: StoreType) => {
  const key = role === 'source' ? 'etcd/nightly.db' : 'etcd';
  const access = { key, credentialsSecretRef: { name: `${role}-${type}` }, caBundleSecretRef: { name: `${role}-ca` } };
  const stores = {
    s3: { s3: { endpoint: 'https://s3.example.org', bucket: role, ...access } },
    azure: { azure: { endpoint: 'https://example.blob.core.windows.net', container: role, ...access } },
    gcs: { gcs: { bucket: role, ...access } },
    pvc: { pvc: { claimName: role, subPath: key } },
  };
  return { ...stores[type], encryption: { keySecretRef: { name: `${role}-keys` } } };
};

type Spec = Partial<EtcdClusterSpec>;

const forEachStore = <Name extends string>(name: Name, spec: (type: StoreType) => Spec) =>
  Object.fromEntries(STORE_TYPES.map((type) => [`${name} ${type}`, spec(type)])) as Record<
    `${Name} ${StoreType}`,
    Spec
  >;

const externalService = (type: 'LoadBalancer' | 'NodePort'): Spec => ({
  tls: fullTls,
  externalService: { type, names: [EXTERNAL_NAME] },
});

/** What each cluster adds to the spec of a plain one with three members. */
export const CLUSTERS = {
  plain: {},
  private: { image: { repository: PRIVATE_REPOSITORY }, imagePullSecrets: [{ name: 'registry' }] },
  tls: { tls: { ...fullTls, client: { ...fullTls.client, gatewayClientSecretRef: { name: 'gateway' } } } },
  managed: { tls: { managed: true } },
  issued: {
    tls: {
      client: {
        certManager: {
          serverIssuerRef: { name: 'servers' },
          operatorClientIssuerRef: { name: 'clients' },
          consumer: {},
        },
      },
      peer: { certManager: { issuerRef: { name: 'peers' } } },
    },
  },
  auth: {
    auth: {
      enabled: true,
      allowPlaintext: true,
      rootCredentialsSecretRef: { name: 'root' },
      jwt: { signMethod: 'ES256', secretRef: { name: 'jwt', key: 'key.pem' } },
      allowUsers: [{ namespaceSelector: { matchLabels: { etcd: 'shared' } }, prefixes: ['/{namespace}/'] }],
    },
  },
  secured: { tls: fullTls, auth: { enabled: true, rootCredentialsSecretRef: { name: 'root' } } },
  loadBalancer: externalService('LoadBalancer'),
  nodePort: externalService('NodePort'),
  ...forEachStore('backups in', (type) => ({
    backup: {
      schedule: '* * * * *',
      retention: { keepLast: 2 },
      destination: storeOf('first', type),
      second: { destination: storeOf('second', type) },
    },
  })),
  ...forEachStore('restored from', (type) => ({ bootstrap: { restore: { source: storeOf('source', type) } } })),
} satisfies Record<string, Spec>;

export type ClusterName = keyof typeof CLUSTERS;
