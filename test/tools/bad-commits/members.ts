/** Mistakes in the number, image, placement, storage and options of the members. */
import { PRIVATE_REPOSITORY, registryLogin } from './clusters.ts';
import { type Details, heldBack, intended, refused, rolledBack, row, type Section, secretRow } from './row.ts';

/** The repository of an image that has etcd's tag, but not etcd. */
export const NOT_ETCD = 'localhost/not-etcd';

/** The digest of an image that runs an older etcd. */
export const OLDER_DIGEST = `sha256:${'0'.repeat(64)}`;

const unpullable: Details = { found: 'image', causes: ['ImagePullFailed'] };
const unschedulable: Details = { found: 'placement' };

const requests = { cpu: '20m', memory: '64Mi' };
const inPool = { matchExpressions: [{ key: 'pool', operator: 'In', values: ['ectd'] }] };

/** The API server limits the name of a label to 63 characters. */
const LONG_LABEL = { [`example.org/${'cost-centre-'.repeat(5)}owner`]: 'platform' };
const FOREIGN_PROFILE = { 'container.apparmor.security.beta.kubernetes.io/app': 'runtime/default' };

/** A webhook adds a container to each new Pod that has this annotation. */
export const INJECT = 'vault.hashicorp.com/agent-inject';

export const IMAGE: Section<'version' | 'image'> = {
  version: [
    row('a missing tag', '3.6.99', heldBack, unpullable),
    row('a missing tag of the next minor version', '3.7.99', heldBack, unpullable),
    row('a version two minor versions back', '3.4.37', heldBack),
    row('the tag instead of the version', 'v3.6.17', refused),
  ],
  'image.repository': [
    row('a wrong repository', 'registry.invalid/ectd', heldBack, { ...unpullable, names: 'spec.image' }),
    row('an image that is not etcd', NOT_ETCD, heldBack, {
      found: 'image',
      causes: ['CrashLooping'],
      names: 'spec.image',
    }),
  ],
  'image.digests': [
    row('the digest of another version', { 'v3.6.16': OLDER_DIGEST }, heldBack, {
      causes: ['VersionUnsupported'],
      names: 'runs etcd 3.5.24',
    }),
    row('a new version without its digest', { 'v3.6.16': OLDER_DIGEST }, refused, { with: { version: '3.6.17' } }),
  ],
  imageRepository: row('a repository with its tag', 'quay.io/coreos/etcd:v3.6.16', refused),
  imageTagSuffix: row('a misspelt suffix', '-fisp', heldBack, { causes: ['ImagePullFailed'] }),
  imagePullSecrets: row('a missing pull Secret', [{ name: 'missing' }], heldBack, {
    ...unpullable,
    with: { image: { repository: 'registry.invalid/private/etcd' } },
  }),
  'imagePullSecrets, in its Secret': secretRow(
    'an expired password, noticed with the next image',
    'registry',
    { '.dockerconfigjson': registryLogin('expired') },
    heldBack,
    { on: 'private', with: { image: { repository: `${PRIVATE_REPOSITORY}-fips` } }, names: 'spec.imagePullSecrets' },
  ),
};

export const PODS: Section<
  | 'additionalMetadata'
  | 'affinity'
  | 'nodeSelector'
  | 'podMetadata'
  | 'priorityClassName'
  | 'resources'
  | 'tolerations'
  | 'topologySpreadConstraints'
> = {
  resources: [
    row('CPU that no node has', { requests: { ...requests, cpu: '50' } }, rolledBack, unschedulable),
    row('memory that no node has', { requests: { ...requests, memory: '900Gi' } }, rolledBack, unschedulable),
    row('a memory limit that is too low', { requests: { memory: '8Mi' }, limits: { memory: '8Mi' } }, rolledBack, {
      found: 'start',
      causes: ['OutOfMemory', 'CrashLooping', 'ContainerNotCreated'],
    }),
    row('512m of memory instead of 512Mi', { requests: { memory: '512m' }, limits: { memory: '512m' } }, rolledBack, {
      found: 'start',
      isFoundLate: true,
    }),
    row(
      '500m of ephemeral storage instead of 500M',
      { requests, limits: { 'ephemeral-storage': '500m' } },
      rolledBack,
      {
        found: 'start',
      },
    ),
    row('2m of CPU instead of 2', { requests: { ...requests, cpu: '2m' }, limits: { cpu: '2m' } }, heldBack, {
      found: 'start',
    }),
  ],
  nodeSelector: row('a node selector that matches nothing', { pool: 'ectd' }, rolledBack, unschedulable),
  affinity: row(
    'a required pool that does not exist',
    { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [inPool] } } },
    rolledBack,
    unschedulable,
  ),
  topologySpreadConstraints: row(
    'a topology key that no node has',
    [{ maxSkew: 1, topologyKey: 'topology.kubernetes.io/zones', whenUnsatisfiable: 'DoNotSchedule' }],
    rolledBack,
    unschedulable,
  ),
  tolerations: row(
    'a value with the operator Exists',
    [{ key: 'dedicated', operator: 'Exists', value: 'etcd' }],
    heldBack,
  ),
  priorityClassName: row('a class that does not exist', 'system-critical', heldBack),
  'additionalMetadata.labels': [
    row('a value with a space', { team: 'data platform' }, refused),
    row('a name that is too long', LONG_LABEL, refused),
  ],
  'additionalMetadata.annotations': row("the AppArmor profile of another chart's container", FOREIGN_PROFILE, heldBack),
  'podMetadata.labels': row('a name that is too long', LONG_LABEL, refused),
  'podMetadata.annotations': [
    row("the AppArmor profile of another chart's container", FOREIGN_PROFILE, heldBack),
    row('the injection of a sidecar that cannot start', { [INJECT]: 'true' }, rolledBack, { actsOnNewPods: true }),
  ],
};

const replacing = { with: { storage: { replaceVolumes: true } } };

export const STORAGE: Section<'storage'> = {
  'storage.size': [
    row('8Mi instead of 8Gi', '8Mi', refused),
    row('8Ti instead of 8Gi, to which no volume grows', '8Ti', heldBack),
  ],
  'storage.growUpTo': row('26Mi instead of 26Gi', '26Mi', refused),
  'storage.medium': row('a move into memory', 'Memory', refused),
  'storage.storageClassName': [
    row('another class', 'fast', refused),
    row('a misspelt class, with replaceVolumes', 'fats', heldBack, replacing),
  ],
  'storage.replaceVolumes': row('a move to volumes that the data does not fit', true, heldBack, {
    with: { storage: { size: '8Mi' } },
    names: 'spec.storage.size',
  }),
  'storage.ifExists': row('Ignore, from a test cluster', 'Ignore', intended('only a new cluster reads it')),
  'storage.retention': row(
    'Delete, from a test cluster',
    'Delete',
    intended('it acts only when you delete the cluster'),
  ),
  'storage.retainFor': row('3m for three months', '3m', intended('it acts only when you delete the cluster')),
};

const ONLY_CLIENTS_KNOW = intended('members serve as before, and only you know what your clients need');

export const OPTIONS: Section<'options' | 'extraArgs'> = {
  'options.quotaBackendBytes': row('megabytes instead of bytes, which the data does not fit', 8192, heldBack),
  'options.autoCompactionMode': row('revision with a duration', 'revision', refused, {
    with: { options: { autoCompactionRetention: '1h' } },
    names: 'autoCompactionMode',
  }),
  'options.autoCompactionRetention': [
    row('a duration that etcd rejects', '9999999999999h', rolledBack, { found: 'start', causes: ['OptionsRefused'] }),
    row('1m for a month', '1m', ONLY_CLIENTS_KNOW),
  ],
  'options.snapshotCount': row('0 for the default', 0, refused),
  'options.maxRequestBytes': row('kibibytes instead of bytes', 1536, refused),
  'options.logLevel': row('debug, left in', 'debug', intended('it only makes the log longer')),
  'options.electionTimeoutMilliseconds': row('seconds instead of milliseconds', 5, refused),
  'options.heartbeatIntervalMilliseconds': row('the value of the election timeout', 1000, refused),
  'options.maxTxnOps': row('a dropped digit', 12, ONLY_CLIENTS_KNOW),
  'options.watchProgressNotifyInterval': row('no unit', '5', refused),
  'options.tlsMinVersion': row('a version that old clients lack', 'TLS1.3', ONLY_CLIENTS_KNOW, { on: 'tls' }),
  'options.cipherSuites': row('RSA suites for ECDSA keys', ['TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256'], refused, {
    on: 'issued',
  }),
  'options.authTokenTTLSeconds': row('minutes instead of seconds', 30, refused, { on: 'auth' }),
  'options.grpcKeepaliveInterval': row('an interval that etcd ignores with TLS', '30s', refused, { on: 'tls' }),
  'options.grpcKeepaliveTimeout': row('20ms instead of 20s', '20ms', refused),
  'options.grpcKeepaliveMinTime': row("more than the operator's own interval", '30s', refused),
  'options.backendFreelistType': row("bbolt's name for it", 'hashmap', refused),
  'options.metrics': row('extensive, left in', 'extensive', intended('it only adds metrics')),
  extraArgs: [
    row('a flag with its dashes', { '--log-level': 'warn' }, refused),
    row('a flag from a benchmark', { 'unsafe-no-fsync': 'true' }, refused),
    row(
      'a feature gate of a later version',
      { 'feature-gates': 'PriorityRequest=true' },
      intended('it takes effect with that version'),
    ),
    row('a quota that the data does not fit', { 'quota-backend-bytes': '8192' }, heldBack, { names: 'quota' }),
  ],
};

export const OPERATION: Section<
  'replicas' | 'minReadySeconds' | 'rebalance' | 'slowMembers' | 'suspend' | 'progressDeadlineSeconds'
> = {
  replicas: [
    row('33 instead of 3', 33, refused),
    row('1, from a test cluster', 1, intended('this is how you scale down, and the data stays')),
    row('0, from an empty template value', 0, intended('this is how you pause, and the data stays'), {
      stops: 'members',
    }),
  ],
  minReadySeconds: [
    row('milliseconds instead of seconds', 30_000, refused),
    row('0 behind a slow load balancer', 0, intended('only you know how fast your load balancer is'), {
      on: 'loadBalancer',
    }),
  ],
  rebalance: row('false, left in', false, intended('it asks the operator to do less')),
  slowMembers: row('Ignore, left in', 'Ignore', intended('it asks the operator to do less')),
  suspend: row('true, left in', true, intended('it asks the operator to do nothing'), { stops: 'repairs' }),
  progressDeadlineSeconds: row('minutes instead of seconds', 10, intended('it changes only when a delay is reported')),
};
