/** EtcdClusters and EtcdUsers with every name, size and count at one end of its range. */
import { MAX_CLUSTER_NAME_LENGTH, MAX_SNAPSHOT_NAME_LENGTH } from '../../../api/names.ts';

export type Extreme = {
  readonly namespace: string;
  readonly cluster: string;
  readonly snapshot: string;
  readonly restore: string;
  readonly spec: object;
  readonly user: { readonly name: string; readonly spec: object };
};

const text = (length: number, start = 'a'): string => start.padEnd(length, 'z');

/** A name of dot-separated labels, which may have 63 characters each. */
const subdomain = (length: number, start = 'a'): string => text(length, start).replaceAll(/(.{62})./g, '$1.');

const times = <T>(count: number, item: (id: string) => T): T[] =>
  Array.from({ length: count }, (_, index) => item(`a${index}`));

const longKey = (id: string): string => `${subdomain(253)}/${text(63, id)}`;

const map = (count: number, start: string, value: string): Record<string, string> =>
  Object.fromEntries(times(count, (id) => [longKey(`${start}${id}`), value]));

const ref = { name: subdomain(253) };
const INT32_MAX = 2 ** 31 - 1;

const longRetention = {
  keepLast: 1_000,
  keepDaily: 1_000,
  keepWeekly: 1_000,
  maxAge: '999999999d',
  maxTotalSize: '999999999999999Ti',
};

const peers = times(32, (id) => ({ podSelector: { matchLabels: { [longKey(id)]: text(63) } } }));
const certificate = { duration: '2562047h', renewBefore: '2562046h', privateKey: { algorithm: 'RSA', size: 4096 } };

const largest: Extreme = {
  namespace: text(63),
  cluster: text(MAX_CLUSTER_NAME_LENGTH),
  snapshot: `a.${text(MAX_SNAPSHOT_NAME_LENGTH - 2)}`,
  restore: subdomain(253),
  spec: {
    version: '3.6.16',
    replicas: 9,
    image: { repository: `${subdomain(190)}/${text(64)}` },
    storage: { size: '7Ei', growUpTo: '7Ei', storageClassName: ref.name, retainFor: '999999999d' },
    resources: { requests: { cpu: '1000000', memory: '7Ei' } },
    helperPods: { proofVolume: { storageClassName: ref.name, minSize: '7Ei' } },
    options: { quotaBackendBytes: 2 ** 40 },
    minReadySeconds: 600,
    progressDeadlineSeconds: INT32_MAX,
    tls: {
      client: {
        certManager: {
          ...certificate,
          serverIssuerRef: ref,
          operatorClientIssuerRef: ref,
          dnsNames: times(32, (id) => subdomain(253, id)),
          consumer: { commonName: text(64) },
        },
      },
      peer: { certManager: { ...certificate, issuerRef: ref } },
    },
    auth: {
      enabled: true,
      rootCredentialsSecretRef: ref,
      jwt: { secretRef: { ...ref, key: text(253) }, signMethod: 'RS256', ttl: '999999h99m99s' },
    },
    externalService: {
      type: 'LoadBalancer',
      names: times(8, (id) => subdomain(253, id)),
      loadBalancerClass: longKey('a'),
    },
    defragmentation: { freeSpaceAbove: '7Ei' },
    backup: {
      startingDeadlineSeconds: 2_592_000,
      retention: longRetention,
      continuous: { flushInterval: '30s', keepFor: '999999d' },
      proof: { every: 1_000 },
      destination: {
        s3: {
          endpoint: `https://${subdomain(253)}`,
          bucket: text(255),
          key: text(512),
          credentialsSecretRef: ref,
          caBundleSecretRef: ref,
        },
        encryption: { keySecretRef: ref },
      },
      second: { retention: longRetention, destination: { pvc: { claimName: ref.name, subPath: subdomain(512) } } },
    },
  },
  user: {
    name: text(63),
    spec: {
      permissions: times(32, (id) => ({ prefix: `${text(255, id)}/`, access: 'Read' })),
      secret: {
        ...ref,
        additionalKeys: Object.fromEntries(times(16, (id) => [text(253, id), 'password'])),
        labels: map(32, 'u', text(63)),
        annotations: map(32, 'u', text(1_024)),
      },
    },
  },
};

const smallest: Extreme = {
  namespace: '0',
  cluster: 'a',
  snapshot: '0',
  restore: '0',
  spec: {
    version: '3.5.0',
    replicas: 1,
    storage: { size: 1, retainFor: '0m' },
    resources: { requests: { cpu: 0, memory: 0 } },
    helperPods: { proofVolume: { minSize: 0 } },
    options: { quotaBackendBytes: 1 },
    minReadySeconds: 0,
    progressDeadlineSeconds: 1,
    tls: { managed: true },
    auth: { enabled: true },
    externalService: { type: 'NodePort', names: ['a'] },
    networkPolicy: { clients: [] },
    defragmentation: { freeSpaceAbove: 1 },
    backup: {
      startingDeadlineSeconds: 10,
      retention: { keepLast: 1, maxAge: '1m', maxTotalSize: '1' },
      continuous: { flushInterval: '250ms', keepFor: '1m' },
      proof: { every: 1 },
      destination: { pvc: { claimName: '0' } },
    },
  },
  user: { name: '0', spec: { permissions: [{ prefix: '/', access: 'Read' }] } },
};

/** A whole spec may have 65,536 characters, so the longest lists and maps do not fit into one. */
const LONG_PARTS: Readonly<Record<string, object>> = {
  'node selector and tolerations': {
    nodeSelector: map(64, 'n', text(63)),
    tolerations: times(64, (id) => ({ key: longKey(id), value: text(63) })),
  },
  'spread constraints and pull Secrets': {
    topologySpreadConstraints: times(64, (id) => ({
      maxSkew: INT32_MAX,
      topologyKey: longKey(id),
      whenUnsatisfiable: 'ScheduleAnyway',
    })),
    imagePullSecrets: times(64, (id) => ({ name: subdomain(253, id) })),
  },
  labels: {
    additionalMetadata: { labels: map(64, 'all', text(63)) },
    podMetadata: { labels: map(64, 'pod', text(63)) },
  },
  // Each quote takes two characters in the record that a Pod has of its annotations.
  annotations: { podMetadata: { annotations: { a: '"'.repeat(24_000) } } },
  'annotations in another script': { additionalMetadata: { annotations: { a: '語'.repeat(32_768) } } },
  'external Service': { externalService: { type: 'NodePort', names: ['a'], annotations: map(11, 'a', text(4_096)) } },
  NetworkPolicy: { networkPolicy: { clients: peers, metrics: peers } },
};

export const EXTREMES: Readonly<Record<string, Extreme>> = {
  'the smallest values': smallest,
  'the largest values': largest,
  ...Object.fromEntries(
    Object.entries(LONG_PARTS).map(([name, part]) => [
      `the longest ${name}`,
      { ...largest, spec: { ...smallest.spec, ...part } },
    ]),
  ),
};
