/**
 * The objects of a cluster `mydb` as each source leaves them, for both the fake and the real API server. All run the
 * upstream etcd image.
 */
import { API_VERSION, GROUP, LABELS } from '../../../api/names.ts';
import type { KubeObject, Stored } from '../../../runtime/ports/kube.ts';

export type Manifest = KubeObject & Record<string, unknown>;
export type Site = {
  readonly namespace: string;
  readonly version: string;
  create(object: Manifest): Promise<Stored<KubeObject>>;
};

export const PODS = ['mydb-0', 'mydb-1', 'mydb-2'];
export const HEADLESS = 'mydb-headless';

export const object = (
  apiVersion: string,
  kind: string,
  name: string,
  rest: object,
  metadata: object = {},
): Manifest => ({ apiVersion, kind, metadata: { name, ...metadata }, ...rest });

export const ownedBy = (
  { apiVersion, kind, metadata: { name, uid } }: Stored<KubeObject>,
  controller: boolean = true,
): object[] => [{ apiVersion, kind, name, uid, controller }];

const APP = { 'app.kubernetes.io/name': 'etcd', 'app.kubernetes.io/instance': 'mydb' };
const OF_OPERATOR = { ...APP, 'app.kubernetes.io/managed-by': 'etcd-operator' };
const CLAIM = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '4Gi' } } };

type Flags = Readonly<Record<string, string>>;

const addresses = (domain: string, clients: string, peers: string): Flags => ({
  name: '$(POD_NAME)',
  'data-dir': '/var/run/etcd/default.etcd',
  'listen-metrics-urls': 'http://0.0.0.0:2381',
  'listen-peer-urls': `${peers}://0.0.0.0:2380`,
  'listen-client-urls': `${clients}://0.0.0.0:2379`,
  'initial-advertise-peer-urls': `${peers}://$(POD_NAME).${domain}:2380`,
  'advertise-client-urls': `${clients}://$(POD_NAME).${domain}:2379`,
});
const initialCluster = (domain: string, peers: string, pods: readonly string[] = PODS): string =>
  pods.map((pod) => `${pod}=${peers}://${pod}.${domain}:2380`).join();

type Etcd = {
  readonly flags?: Flags;
  readonly env?: readonly object[];
  readonly secrets?: Flags;
  readonly container?: object;
};

const podSpec = ({ version }: Site, { flags = {}, env = [], secrets = {}, container }: Etcd): object => ({
  securityContext: { runAsNonRoot: true, runAsUser: 1001, fsGroup: 1001, seccompProfile: { type: 'RuntimeDefault' } },
  containers: [
    {
      name: 'etcd',
      image: `quay.io/coreos/etcd:v${version}`,
      command: ['etcd'],
      args: Object.entries(flags).map(([flag, value]) => `--${flag}${value && `=${value}`}`),
      env: [{ name: 'POD_NAME', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } }, ...env],
      ports: [
        { name: 'peer', containerPort: 2380 },
        { name: 'client', containerPort: 2379 },
      ],
      resources: { requests: { cpu: '100m' } },
      readinessProbe: { httpGet: { path: '/readyz', port: 2381 }, periodSeconds: 2, timeoutSeconds: 5 },
      securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
      volumeMounts: [
        { name: 'data', mountPath: '/var/run/etcd' },
        ...Object.entries(secrets).map(([name, mountPath]) => ({ name, mountPath })),
      ],
      ...container,
    },
  ],
  volumes: Object.keys(secrets).map((name) => ({ name, secret: { secretName: name } })),
});

const headless = (name: string, selector: Flags, metadata: object): Manifest =>
  object(
    'v1',
    'Service',
    name,
    {
      spec: {
        clusterIP: 'None',
        publishNotReadyAddresses: true,
        selector,
        ports: [
          { name: 'client', port: 2379 },
          { name: 'peer', port: 2380 },
        ],
      },
    },
    metadata,
  );

const workload = (
  labels: Flags,
  spec: object,
  metadata: object,
  targetPort: string | number,
  more: object = {},
): Manifest[] => [
  headless(HEADLESS, labels, metadata),
  object(
    'v1',
    'Service',
    'mydb',
    { spec: { selector: labels, ports: [{ name: 'client', port: 2379, targetPort }] } },
    metadata,
  ),
  object(
    'policy/v1',
    'PodDisruptionBudget',
    'mydb',
    { spec: { minAvailable: 2, selector: { matchLabels: labels } } },
    metadata,
  ),
  object(
    'apps/v1',
    'StatefulSet',
    'mydb',
    {
      spec: {
        replicas: 3,
        serviceName: HEADLESS,
        podManagementPolicy: 'Parallel',
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec },
        volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: CLAIM }],
        ...more,
      },
    },
    metadata,
  ),
];

export const createAll = async (site: Site, objects: readonly Manifest[]): Promise<void> => {
  for (const object of objects) await site.create(object);
};

/** The Secrets `server`, which has none of the new names, and `client`, which logs in as root. */
export const certificates = ({ namespace }: Site, clientCA: string = 'server-ca'): Manifest[] => {
  const issuer = (name: string, spec: object): Manifest => object('cert-manager.io/v1', 'Issuer', name, { spec });
  const certificate = (name: string, by: string, spec: object): Manifest =>
    object('cert-manager.io/v1', 'Certificate', name, {
      spec: { secretName: name, issuerRef: { name: by }, privateKey: { algorithm: 'ECDSA' }, ...spec },
    });
  const pods = `*.${HEADLESS}.${namespace}.svc`;
  return [
    issuer('self-signed', { selfSigned: {} }),
    ...[...new Set(['server-ca', clientCA])].flatMap((name) => [
      certificate(name, 'self-signed', { isCA: true, commonName: name }),
      issuer(name, { ca: { secretName: name } }),
    ]),
    certificate('server', 'server-ca', {
      dnsNames: ['mydb', `mydb.${namespace}.svc`, pods, `${pods}.cluster.local`, 'localhost'],
      usages: ['server auth', 'client auth'],
    }),
    certificate('client', clientCA, { commonName: 'root', usages: ['client auth'] }),
  ];
};

/** Has the names and subresources of the original, without its schema. */
export const AENIX_CRD = object('apiextensions.k8s.io/v1', 'CustomResourceDefinition', 'etcdclusters.etcd.aenix.io', {
  spec: {
    group: 'etcd.aenix.io',
    scope: 'Namespaced',
    names: { kind: 'EtcdCluster', plural: 'etcdclusters' },
    versions: [
      {
        name: 'v1alpha1',
        served: true,
        storage: true,
        subresources: { status: {} },
        schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
      },
    ],
  },
});

/** With mutual TLS, peer auto-TLS and authentication. */
export const aenix = async (site: Site, clientCA: string = 'server-ca'): Promise<void> => {
  const tls = {
    serverSecret: 'server',
    serverTrustedCASecret: 'server-ca',
    clientSecret: 'client',
    clientTrustedCASecret: clientCA,
  };
  const owner = await site.create(
    object('etcd.aenix.io/v1alpha1', 'EtcdCluster', 'mydb', {
      spec: {
        replicas: 3,
        storage: { volumeClaimTemplate: { spec: CLAIM } },
        podDisruptionBudgetTemplate: {},
        podTemplate: { spec: { containers: [{ name: 'etcd', image: `quay.io/coreos/etcd:v${site.version}` }] } },
        security: { enableAuth: true, tls },
      },
      status: { conditions: [{ type: 'Ready', status: 'True', reason: 'StatefulSetReady' }] },
    }),
  );
  const metadata = { labels: OF_OPERATOR, ownerReferences: ownedBy(owner) };
  const domain = `${HEADLESS}.${site.namespace}.svc`;
  const data = {
    ETCD_INITIAL_CLUSTER: initialCluster(domain, 'https'),
    ETCD_INITIAL_CLUSTER_STATE: 'new',
    ETCD_INITIAL_CLUSTER_TOKEN: `mydb-${site.namespace}`,
  };
  const spec = podSpec(site, {
    flags: {
      ...addresses(domain, 'https', 'https'),
      'quota-backend-bytes': '4080218931',
      'peer-auto-tls': '',
      'cert-file': '/etc/etcd/pki/server/cert/tls.crt',
      'key-file': '/etc/etcd/pki/server/cert/tls.key',
      'trusted-ca-file': '/etc/etcd/pki/client/ca/ca.crt',
      'client-cert-auth': '',
      'auto-compaction-retention': '5m',
      'snapshot-count': '10000',
    },
    secrets: { server: '/etc/etcd/pki/server/cert', [clientCA]: '/etc/etcd/pki/client/ca' },
    container: { envFrom: [{ configMapRef: { name: 'mydb-cluster-state' } }] },
  });
  await createAll(site, [
    object('v1', 'ConfigMap', 'mydb-cluster-state', { data }, metadata),
    ...workload(OF_OPERATOR, spec, metadata, 2379),
  ]);
};

type Release = {
  /** A private key for ES256 makes it a default release, which issues JWTs and has no TLS. */
  readonly jwtKey?: string | undefined;
  readonly container?: object;
};

/** The manifests of a release with a root password. Its container starts etcd directly, as the image has no scripts. */
export const bitnami = (site: Site, { jwtKey, container = {} }: Release = {}): Manifest[] => {
  const labels = { ...APP, 'app.kubernetes.io/component': 'etcd' };
  const metadata = {
    labels: { ...labels, 'app.kubernetes.io/managed-by': 'Helm' },
    annotations: { 'meta.helm.sh/release-name': 'mydb', 'meta.helm.sh/release-namespace': site.namespace },
  };
  const domain = `${HEADLESS}.${site.namespace}.svc.cluster.local`;
  const certs = '/opt/bitnami/etcd/certs/client/';
  const token = '/opt/bitnami/etcd/certs/token/';
  const security =
    jwtKey === undefined
      ? {
          'auth-token': 'simple',
          'cert-file': `${certs}tls.crt`,
          'key-file': `${certs}tls.key`,
          'trusted-ca-file': `${certs}ca.crt`,
          'client-cert-auth': 'true',
        }
      : { 'auth-token': `jwt,priv-key=${token}jwt-token.pem,sign-method=ES256,ttl=30m` };
  const flags = {
    ...addresses(domain, jwtKey === undefined ? 'https' : 'http', 'http'),
    'initial-cluster': initialCluster(domain, 'http'),
    'log-level': 'info',
    ...security,
  };
  const secrets = {
    ...(jwtKey === undefined ? { server: certs } : { 'mydb-jwt': token }),
    mydb: '/opt/bitnami/etcd/secrets',
  };
  const env = [
    { name: 'BITNAMI_DEBUG', value: 'false' },
    // The upstream image has no `env` with which to unset a password variable.
    { name: 'ETCD_ROOT_PASSWORD_FILE', value: '/opt/bitnami/etcd/secrets/etcd-root-password' },
    ...Object.entries(flags).map(([flag, value]) => ({
      name: `ETCD_${flag.toUpperCase().replaceAll('-', '_')}`,
      value,
    })),
  ];
  const policy = {
    podSelector: { matchLabels: labels },
    policyTypes: ['Ingress', 'Egress'],
    egress: [{}],
    ingress: [{ ports: [{ port: 2379 }, { port: 2380 }] }],
  };
  return [
    object('v1', 'Secret', 'mydb', { data: { 'etcd-root-password': btoa('secret') } }, metadata),
    ...(jwtKey === undefined
      ? []
      : [object('v1', 'Secret', 'mydb-jwt', { data: { 'jwt-token.pem': btoa(jwtKey) } }, metadata)]),
    object('v1', 'ServiceAccount', 'mydb', {}, metadata),
    object('networking.k8s.io/v1', 'NetworkPolicy', 'mydb', { spec: policy }, metadata),
    ...workload(
      labels,
      {
        ...podSpec(site, { env, secrets, container }),
        serviceAccountName: 'mydb',
      },
      metadata,
      'client',
    ),
  ];
};

/** Like the chart kamaji-etcd: one Secret has the CA with its key and both certificates, which cert-manager did not issue. */
export const kamaji = (site: Site, files: Flags): Manifest[] => {
  const domain = `${HEADLESS}.${site.namespace}.svc.cluster.local`;
  const flags = {
    ...addresses(domain, 'https', 'https'),
    'initial-cluster': initialCluster(domain, 'https'),
    ...Object.fromEntries(
      (['', 'peer-'] as const).flatMap((role) => [
        [`${role}client-cert-auth`, 'true'],
        [`${role}trusted-ca-file`, '/pki/ca.crt'],
        [`${role}cert-file`, '/pki/server.pem'],
        [`${role}key-file`, '/pki/server-key.pem'],
      ]),
    ),
  };
  const metadata = { annotations: { 'meta.helm.sh/release-name': 'mydb' } };
  return [
    object('v1', 'Secret', 'mydb-certs', { data: files }),
    ...workload(APP, podSpec(site, { flags, secrets: { 'mydb-certs': '/pki' } }), metadata, 2379),
  ];
};

/** Without TLS, with a port name that new members lack, and with volumes that a scale-down would delete. */
export const plain = (site: Site, container: object = {}): Manifest[] => {
  const flags = { ...addresses(HEADLESS, 'http', 'http'), 'initial-cluster': initialCluster(HEADLESS, 'http') };
  const spec = podSpec(site, {
    flags,
    container: { ports: [{ name: 'etcd-client', containerPort: 2379 }], ...container },
  });
  return workload({ app: 'mydb' }, spec, {}, 'etcd-client', {
    persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Retain', whenScaled: 'Delete' },
  });
};

/** Its peers use the Certificate `peer`. Of its names, only that of the headless Service resolves to them. */
export const withPeerTls = (site: Site): Manifest[] => {
  const domain = `${HEADLESS}.${site.namespace}.svc`;
  const flags = {
    ...addresses(domain, 'http', 'https'),
    'initial-cluster': initialCluster(domain, 'https'),
    'peer-client-cert-auth': 'true',
    'peer-trusted-ca-file': '/pki/ca.crt',
    'peer-cert-file': '/pki/tls.crt',
    'peer-key-file': '/pki/tls.key',
  };
  const spec = {
    secretName: 'peer',
    issuerRef: { name: 'server-ca' },
    privateKey: { algorithm: 'ECDSA' },
    dnsNames: [`*.${domain}`, HEADLESS],
    usages: ['server auth', 'client auth'],
  };
  return [
    ...certificates(site),
    object('cert-manager.io/v1', 'Certificate', 'peer', { spec }),
    ...workload({ app: 'mydb' }, podSpec(site, { flags, secrets: { peer: '/pki' } }), {}, 2379),
  ];
};

/** A cluster of cozystack/etcd-operator, which it either created or adopted from etcd.aenix.io. Crossplane is paused. */
export const cozystack = async (site: Site, isAdopted: boolean): Promise<void> => {
  const { version, namespace } = site;
  const owner = await site.create(
    object(
      API_VERSION,
      'EtcdCluster',
      'mydb',
      { spec: { version, replicas: 3, storage: { size: '4Gi' } } },
      { annotations: { 'crossplane.io/paused': 'true' } },
    ),
  );
  const selector = { [LABELS.cluster]: 'mydb' };
  const labels = { ...OF_OPERATOR, ...selector };
  const metadata = { labels, ownerReferences: ownedBy(owner) };
  const [names, subdomain, peers] = isAdopted
    ? [PODS, HEADLESS, 'https']
    : [['mydb-bq7zk', 'mydb-n4dwp', 'mydb-x7k2p'], 'mydb', 'http'];
  const domain = `${subdomain}.${namespace}.svc`;
  const flags = {
    ...addresses(domain, 'http', peers),
    'initial-cluster': initialCluster(domain, peers, names),
    ...(isAdopted && { 'peer-auto-tls': '' }),
  };
  await createAll(site, [
    headless('mydb', selector, metadata),
    object('v1', 'Service', 'mydb-client', { spec: { selector, ports: [{ name: 'client', port: 2379 }] } }, metadata),
  ]);
  const members: Stored<KubeObject>[] = [];
  for (const name of names) {
    // The original has no template, but this operator's CRD requires one in new objects.
    const spec = {
      clusterName: 'mydb',
      version,
      storage: { medium: '', retention: 'Delete' },
      template: { metadata: {}, spec: {} },
    };
    const member = await site.create(
      object(API_VERSION, 'EtcdMember', name, { spec }, { ...metadata, finalizers: [`${GROUP}/member-cleanup`] }),
    );
    members.push(member);
    const ownerReferences = ownedBy(member);
    const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: `data-${name}` } }];
    await createAll(site, [
      object('v1', 'PersistentVolumeClaim', `data-${name}`, { spec: CLAIM }, { labels, ownerReferences }),
      object(
        'v1',
        'Pod',
        name,
        { spec: { ...podSpec(site, { flags }), hostname: name, subdomain, volumes } },
        { labels: { ...labels, [LABELS.role]: 'voter' }, ownerReferences },
      ),
    ]);
  }
  if (isAdopted)
    await site.create(
      headless(HEADLESS, OF_OPERATOR, {
        labels: OF_OPERATOR,
        ownerReferences: members.flatMap((member) => ownedBy(member, false)),
      }),
    );
};
