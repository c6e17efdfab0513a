/** The spec values and limits with which `policy.test.ts` compares the function and the API server. */
import type { LimitName } from '../../../functions/policy/limits.ts';

/** An S3 snapshot destination or source. */
export const store = (s3: object): object => ({ s3: { endpoint: 'https://s3.example', bucket: 'b', ...s3 } });

const DIGEST = `sha256:${'a'.repeat(64)}`;
const TAGS = ['v3.5.24', 'v3.6.16', 'v3.7.0'].flatMap((tag) => [tag, `${tag}-fips`]);

/** Candidate values for random specs, followed by settings for each limit. Each limit rejects some of the values. */
export const FIELDS: readonly (readonly [string, readonly unknown[]])[] = [
  ['version', ['3.5.24', '3.6.16', '3.7.0']],
  ['replicas', [0, 1, 3, 5]],
  [
    'storage',
    [{}, { size: '1Gi' }, { size: '1500M', storageClassName: 'fast' }, { size: '20Gi', storageClassName: 'slow' }],
  ],
  ['resources', [{ limits: { memory: '1Gi', cpu: 2 } }, { requests: { memory: '128Mi', cpu: '100m' } }]],
  [
    'helperPods',
    [
      { resources: { limits: { memory: '8Gi', cpu: 4 } } },
      { proofVolume: { storageClassName: 'slow', minSize: '20Gi' } },
    ],
  ],
  [
    'image',
    [
      ...['quay.io/coreos/etcd', 'evil/etcd', 'evil/x.io/coreos/etcd'].map((repository) => ({ repository })),
      { digests: Object.fromEntries(TAGS.map((tag) => [tag, DIGEST])) },
    ],
  ],
  ['imageTagSuffix', ['', '-fips']],
  ['options', [{ logLevel: 'warn' }, { maxTxnOps: 256, snapshotCount: 5000 }]],
  ['extraArgs', [{ 'log-level': 'info' }, { 'max-wals': '3', 'experimental-compaction-batch-limit': '500' }]],
  ['priorityClassName', ['low', 'system-node-critical']],
  [
    'tolerations',
    [
      [{ operator: 'Exists' }],
      [
        { key: 'dedicated', operator: 'Exists' },
        { key: 'x', operator: 'Exists' },
      ],
    ],
  ],
  ['nodeSelector', [{ 'kubernetes.io/arch': 'amd64' }, { 'node-role.kubernetes.io/control-plane': '' }]],
  [
    'affinity',
    [
      {
        nodeAffinity: {
          requiredDuringSchedulingIgnoredDuringExecution: {
            nodeSelectorTerms: [
              {
                matchExpressions: [
                  { key: 'kubernetes.io/arch', operator: 'Exists' },
                  { key: 'gpu', operator: 'Exists' },
                ],
              },
              { matchFields: [{ key: 'metadata.name', operator: 'In', values: ['n1'] }] },
            ],
          },
        },
      },
      {
        podAntiAffinity: {
          requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: 'h', namespaces: ['default', 'prod'] }],
          preferredDuringSchedulingIgnoredDuringExecution: [
            { weight: 1, podAffinityTerm: { topologyKey: 'h', namespaceSelector: {} } },
          ],
        },
      },
    ],
  ],
  [
    'additionalMetadata',
    [{ labels: { team: 'a' }, annotations: { 'dns.example/hostname': 'x' } }, { labels: { team: 'b' } }],
  ],
  ['podMetadata', [{ labels: { app: 'vault' } }, { annotations: { 'dns.example/hostname': 'x' } }]],
  [
    'tls',
    [
      { client: { serverSecretRef: { name: 'etcd-server' } }, peer: { secretRef: { name: 'vault' } } },
      {
        client: {
          certManager: {
            serverIssuerRef: { name: 'shared', kind: 'ClusterIssuer' },
            operatorClientIssuerRef: { name: 'own' },
            dnsNames: ['etcd.example.com', 'x.default.svc'],
            ipAddresses: ['10.0.0.1'],
          },
        },
      },
      { peer: { certManager: { issuerRef: { name: 'shared', kind: 'ClusterIssuer', group: 'example.org' } } } },
    ],
  ],
  [
    'externalService',
    [
      { type: 'NodePort', names: ['db.example.com', '10.0.0.2'] },
      { type: 'LoadBalancer', names: ['etcd.example.org'], annotations: { 'dns.example/hostname': 'x', pool: 'a' } },
    ],
  ],
  [
    'auth',
    [
      ...[['/{namespace}/'], ['/{namespace}/', '/shared/']].map((prefixes) => ({
        allowUsers: [{ namespaceSelector: { matchLabels: { etcd: 'shared' } }, prefixes }],
      })),
      { allowPlaintext: true, jwt: { secretRef: { name: 'tokens', key: 'key' } } },
    ],
  ],
  ['imagePullSecrets', [[{ name: 'pull' }], [{ name: 'etcd-pull' }]]],
  [
    'backup',
    [
      { schedule: '0 * * * *', ifExists: 'Restore', destination: store({ credentialsSecretRef: { name: 'etcd-s3' } }) },
      { schedule: '0 * * * *', destination: store({ endpoint: 'https://other.example', serviceAccountName: 'admin' }) },
      { schedule: '0 * * * *', ifExists: 'Ignore', destination: store({}) },
    ],
  ],
];

export const SETTINGS: { readonly [Name in LimitName]: readonly unknown[] } = {
  versions: [{ from: '3.6.0' }, { below: '3.7.0' }, { from: '3.5.25', below: '3.6.99' }],
  replicas: [[0, 1], [3, 5], []],
  storageSize: ['2Gi', 1000000000],
  memory: ['256Mi'],
  cpu: [1, '500m'],
  storageClasses: [['fast'], []],
  imageRepositories: [['quay.io/*'], ['*.io/coreos/etcd'], []],
  imageTagSuffixes: [['-fips*'], []],
  imageDigests: [[`v3.6.16@${DIGEST}`, 'v3.7.*'], []],
  flags: [['log-*', 'compaction-batch-limit'], ['max-*'], []],
  priorityClasses: [['low'], []],
  tolerations: [['dedicated'], []],
  nodeLabels: [['kubernetes.io/*'], []],
  affinityNamespaces: [['{namespace}'], []],
  metadata: [['team'], []],
  issuers: [['Issuer/*'], ['ClusterIssuer/shared']],
  certificateNames: [['*.{namespace}.svc'], ['*.example.com', '10.*'], ['e*.com', 'd*.example.com']],
  serviceTypes: [['LoadBalancer'], []],
  serviceAnnotations: [['dns.example/*'], []],
  allowUsers: [false],
  allowPlaintext: [false],
  secrets: [['etcd-*'], []],
  storeEndpoints: [['https://s3.example']],
  storeLocations: [['s3://b/backups/{namespace}/*'], []],
  ifBackupExists: [['Restore', 'Wait'], []],
  storeIdentities: [['Secret'], ['Secret', 'ServiceAccount']],
  serviceAccounts: [['backup-*'], []],
};
