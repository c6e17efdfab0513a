/**
 * Tests validation and defaulting against a real API server, using the CRD that Crossplane generates from the XRD.
 * Inspecting the YAML is not enough, because Crossplane drops parts of a schema and the API server rejects rules that
 * exceed the CEL cost budget.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { EXTRA_FLAGS } from '../../../api/etcd-flags.ts';
import { eventually } from '../../e2e/support/eventually.ts';
import { startTimeout } from '../../tools/timeout.ts';
import { type ApiResponse, startApiServer } from './apiserver.ts';
import { type Definition, definitions } from './definitions.ts';
import { withOfflineCheck } from './offline-check.ts';
import { external, invalidTlsChanges, invalidTlsSpecs, tlsChanges, tlsReverts, validTlsSpecs } from './tls-specs.ts';

const root = join(import.meta.dirname, '../../..');
const API = '/apis/etcd-operator.cozystack.io/v1alpha2/namespaces/default';
const clusters = `${API}/etcdclusters`;

type Spec = Record<string, unknown>;

let server: ReturnType<typeof withOfflineCheck>;
let counter = 0;

const cluster = (spec: Spec, name = `c${++counter}`): { metadata: { name: string }; spec: Spec } & Spec => ({
  apiVersion: 'etcd-operator.cozystack.io/v1alpha2',
  kind: 'EtcdCluster',
  metadata: { name },
  spec: { version: '3.6.16', ...spec },
});

const create = (spec: Spec, name?: string): Promise<ApiResponse> =>
  server.request('POST', `${clusters}?fieldValidation=Strict`, cluster(spec, name));

/** Creates an EtcdCluster with this status and then replaces its whole spec, so that no old field remains. */
const changeWith = async (status: Spec, from: Spec, to: Spec): Promise<ApiResponse> => {
  const created = await create(from);
  assert.equal(created.code, 201, created.body.message);
  const wanted = cluster(to, created.body.metadata.name);
  const path = `${clusters}/${wanted.metadata.name}`;
  const reported = await server.request('PATCH', `${path}/status`, { status });
  assertAccepted(reported);
  return server.request('PUT', path, {
    ...wanted,
    metadata: { ...wanted.metadata, resourceVersion: reported.body.metadata.resourceVersion },
  });
};

/** Updates the spec of a bootstrapped cluster. */
const change = (from: Spec, to: Spec): Promise<ApiResponse> => changeWith({ clusterID: 'cdf818194e3a8c32' }, from, to);

const assertRejected = (response: ApiResponse, field: string, expected: string): void => {
  assert.equal(response.code, 422, `expected a validation error, got ${response.code} ${response.body.message ?? ''}`);
  const causes: { field: string; message: string }[] = response.body.details.causes;
  const found = causes.some((cause) => cause.field === field && cause.message.includes(expected));
  assert.ok(found, `no cause on ${field} contains "${expected}":\n${JSON.stringify(causes, null, 2)}`);
};

const assertAccepted = (response: ApiResponse): void =>
  assert.ok(response.code === 200 || response.code === 201, response.body.message);

before(async () => {
  server = withOfflineCheck(await startApiServer());
  await server.define(...(await definitions(root)));
});

after(async () => {
  await server[Symbol.asyncDispose]();
});

describe('defaults', () => {
  it('are minimal, because a policy can only fill in unset fields', async () => {
    const response = await create({});
    assertAccepted(response);
    assert.deepEqual(response.body.spec, { version: '3.6.16', replicas: 3, storage: { medium: '' } });
  });

  it('replace a null, because templates often write null for a missing value', async () => {
    const response = await create({ replicas: null, storage: null, progressDeadlineSeconds: null });
    assertAccepted(response);
    assert.deepEqual(response.body.spec, { version: '3.6.16', replicas: 3, storage: { medium: '' } });
  });
});

describe('names', () => {
  const names: [string, string, string, string][] = [
    ['starts with a digit', '3-etcd', 'metadata.name', 'must start with a letter'],
    ['has a dot', 'etcd.prod', 'metadata.name', 'must start with a letter'],
    ['is longer than 55 characters', 'e'.repeat(56), 'metadata.name', 'than 55'],
  ];
  for (const [what, name, field, expected] of names) {
    it(`rejects a name that ${what}, because it is used in Service names, Pod names and label values`, async () => {
      const response = await create({}, name);
      assert.equal(response.code, 422);
      assert.ok(response.body.message.includes(expected), response.body.message);
      assert.ok(
        response.body.details.causes.some((cause: { field: string }) => ['<nil>', field].includes(cause.field)),
        JSON.stringify(response.body.details.causes),
      );
    });
  }
  for (const name of ['e', 'e'.repeat(55), 'kamaji-etcd-0']) {
    it(`accepts the name ${name}`, async () => assertAccepted(await create({}, name)));
  }
});

const recovery = { survivor: 'demo-2', clusterID: '9b42538', acceptDataLoss: true };
/**
 * Each case has one error: a description, the spec, the field in the API server's response, and part of the message.
 */
const invalidSpecs: [string, Spec, string, string][] = [
  [
    'a flag that the operator manages',
    { extraArgs: { 'log-level': 'debug', 'data-dir': '/tmp' } },
    'spec.extraArgs',
    "cannot set data-dir or wal-dir, because the operator finds a member's data by its path",
  ],
  ['a flag with leading dashes', { extraArgs: { '--log-level': 'debug' } }, 'spec.extraArgs', 'leading dashes'],
  [
    'both names of the image repository',
    { imageRepository: 'a/etcd', image: { repository: 'b/etcd' } },
    'spec.imageRepository',
    'the same setting',
  ],
  [
    'a digest that a tag suffix has left behind',
    { version: '3.6.16', imageTagSuffix: '-fips', image: { digests: { 'v3.6.16': `sha256:${'a'.repeat(64)}` } } },
    'spec.image.digests',
    "no entry for the image's tag",
  ],
  ['a digest as the tag suffix', { imageTagSuffix: '@sha256:abc' }, 'spec.imageTagSuffix', 'use spec.image.digests'],
  ['a flag that loses data', { extraArgs: { 'unsafe-no-fsync': 'true' } }, 'spec.extraArgs', 'a power failure'],
  [
    'a refused flag under its old name',
    { extraArgs: { 'experimental-peer-skip-client-san-verification': 'true' } },
    'spec.extraArgs',
    'use spec.tls',
  ],
  ['a flag that fills the volume', { extraArgs: { 'max-wals': '0' } }, 'spec.extraArgs', 'from 1 to 9999'],
  [
    'a feature gate that disables the corruption check',
    { extraArgs: { 'feature-gates': 'LeaseCheckpoint=true,InitialCorruptCheck=false' } },
    'spec.extraArgs',
    'invalid feature-gates',
  ],
  ...Object.entries(EXTRA_FLAGS)
    .filter(([, { in35 }]) => in35 === 'missing')
    .map(([flag, { type }]): [string, Spec, string, string] => {
      const value = ['json', '1s', 'LeaseCheckpoint=true'].find((text) => new RegExp(type.pattern).test(text));
      return [
        `${flag} for etcd 3.5`,
        { version: '3.5.24', extraArgs: { [flag]: value } },
        'spec.extraArgs',
        '3.5 lacks',
      ];
    }),
  [
    'a non-numeric value for a numeric flag',
    { extraArgs: { 'max-txn-ops': 'many' } },
    'spec.extraArgs',
    'use a whole number of operations',
  ],
  [
    'a flag with a number that is too large',
    { extraArgs: { 'election-timeout': '60000' } },
    'spec.extraArgs',
    'from 1000 to 10000',
  ],
  [
    'a flag that disables the corruption check',
    { extraArgs: { 'experimental-initial-corrupt-check': 'false' } },
    'spec.extraArgs',
    'every member requires true',
  ],
  [
    'a recovery that does not accept data loss',
    { recovery: { ...recovery, acceptDataLoss: false } },
    'spec.recovery.acceptDataLoss',
    'must be true, because the most recent acknowledged writes may be lost',
  ],
  [
    'a recovery without the ID of the lost cluster',
    { recovery: { survivor: 'demo-2', acceptDataLoss: true } },
    'spec.recovery.clusterID',
    'Required value',
  ],
  [
    'a recovery from a Pod instead of a member',
    { recovery: { ...recovery, survivor: 'demo-2-xk2p9' } },
    'spec.recovery.survivor',
    'must be the name of an EtcdMember',
  ],
  [
    'a recovery without a source',
    { recovery: { clusterID: '9b42538', acceptDataLoss: true } },
    'spec.recovery',
    'exactly one of survivor, snapshot and source',
  ],
  [
    'a recovery from a member and from a snapshot',
    { recovery: { ...recovery, snapshot: 'nightly' } },
    'spec.recovery',
    'exactly one of survivor, snapshot and source',
  ],
  [
    'a new cluster from its own archive',
    { bootstrap: { restore: { source: { archive: { latest: true } } } } },
    'spec.bootstrap.restore.source',
    'a new cluster has no archive of its own',
  ],
  [
    'a recovery from an archive with skipHashCheck',
    {
      recovery: {
        source: { archive: { latest: true }, skipHashCheck: true },
        clusterID: '9b42538',
        acceptDataLoss: true,
      },
    },
    'spec.recovery.source',
    'applies only to snapshots',
  ],
  [
    'a recovery with an empty source',
    { recovery: { source: {}, clusterID: '9b42538', acceptDataLoss: true } },
    'spec.recovery.source',
    'exactly one of s3, azure, gcs and pvc',
  ],
  [
    'a cluster ID that is not lowercase hex',
    { recovery: { ...recovery, clusterID: '0x9B42' } },
    'spec.recovery.clusterID',
    'lowercase hex',
  ],
  ['a negative number of members', { replicas: -1 }, 'spec.replicas', 'must be 0 to 9'],
  ['more than nine members', { replicas: 10 }, 'spec.replicas', 'use 3, 5 or 7'],
  ['a non-numeric replicas', { replicas: 'three' }, 'spec.replicas', 'must be of type integer'],
  ['a version with a leading v', { version: 'v3.6.16' }, 'spec.version', 'omit the leading v'],
  ['a version without a patch number', { version: '3.6' }, 'spec.version', 'MAJOR.MINOR.PATCH, such as 3.6.16'],
  ['a pre-release', { version: '3.6.0-rc.1' }, 'spec.version', 'and any suffix'],
  ['no version', { version: null }, 'spec.version', 'Required value'],
  [
    'a paused in-memory cluster, which would lose its data',
    { replicas: 0, storage: { medium: 'Memory' } },
    'spec.replicas',
    'replicas=0 with spec.storage.medium=Memory',
  ],
  [
    'an in-memory size of "0"',
    { storage: { medium: 'Memory', size: '0' } },
    'spec.storage.size',
    'spec.storage.size must be > 0',
  ],
  [
    'an in-memory size of 0 as a number',
    { storage: { medium: 'Memory', size: 0 } },
    'spec.storage.size',
    'spec.storage.size must be > 0',
  ],
  [
    'an in-memory size of 0Mi',
    { storage: { medium: 'Memory', size: '0Mi' } },
    'spec.storage.size',
    'spec.storage.size must be > 0',
  ],
  ['a volume of size 0', { storage: { size: 0 } }, 'spec.storage.size', 'spec.storage.size must be > 0'],
  ['a negative size', { storage: { size: -5 } }, 'spec.storage.size', 'spec.storage.size must be > 0'],
  ['a size that is not a quantity', { storage: { size: '1 GB' } }, 'spec.storage.size', 'should match'],
  ['a size in GB', { storage: { size: '8GB' } }, 'spec.storage.size', 'such as 8Gi or 8G, not 8GB'],
  ['memory in GB', { resources: { limits: { memory: '1GB' } } }, 'spec.resources.limits[memory]', 'ends with B'],
  ['an unknown medium', { storage: { medium: 'Disk' } }, 'spec.storage.medium', 'supported values: "", "Memory"'],
  [
    'an unknown retention',
    { storage: { retention: 'Keep' } },
    'spec.storage.retention',
    'supported values: "Delete", "Retain"',
  ],
  ['a deadline of 0', { progressDeadlineSeconds: 0 }, 'spec.progressDeadlineSeconds', 'greater than or equal to 1'],
  [
    'a request above its limit',
    { resources: { requests: { memory: '2Gi' }, limits: { memory: '1Gi' } } },
    'spec.resources',
    'lower the request or raise the limit',
  ],
  [
    'a request above its limit, as numbers',
    { resources: { requests: { cpu: 2 }, limits: { cpu: '500m' } } },
    'spec.resources',
    'lower the request or raise the limit',
  ],
  [
    'a resource that is not a quantity',
    { resources: { limits: { memory: 'much' } } },
    'spec.resources.limits.memory',
    'should match',
  ],
  [
    'a negative resource',
    { resources: { limits: { cpu: -1 } } },
    'spec.resources.limits.cpu',
    'greater than or equal to 0',
  ],
  [
    'a negative quota',
    { options: { quotaBackendBytes: -1 } },
    'spec.options.quotaBackendBytes',
    'greater than or equal to 0',
  ],
  [
    'an unknown compaction mode',
    { options: { autoCompactionMode: 'daily' } },
    'spec.options.autoCompactionMode',
    'supported values: "periodic", "revision"',
  ],
  [
    'a compaction retention in words',
    { options: { autoCompactionRetention: 'one hour' } },
    'spec.options.autoCompactionRetention',
    'use 30m or 1h30m',
  ],
  [
    'a compaction retention in days, which Go cannot parse',
    { options: { autoCompactionRetention: '1d' } },
    'spec.options.autoCompactionRetention',
    'use 30m or 1h30m',
  ],
  [
    'an empty compaction retention',
    { options: { autoCompactionRetention: '' } },
    'spec.options.autoCompactionRetention',
    'use 30m or 1h30m',
  ],
  [
    'a duration with autoCompactionMode revision',
    { options: { autoCompactionMode: 'revision', autoCompactionRetention: '1h' } },
    'spec.options.autoCompactionRetention',
    'must be a number of revisions',
  ],
  [
    'a snapshot count of 0',
    { options: { snapshotCount: 0 } },
    'spec.options.snapshotCount',
    'greater than or equal to 1',
  ],
  [
    'an image with a tag',
    { image: { repository: 'quay.io/coreos/etcd:v3.6.16' } },
    'spec.image.repository',
    'without a tag or digest',
  ],
  [
    'an image with a digest',
    { image: { repository: `quay.io/coreos/etcd@sha256:${'0'.repeat(64)}` } },
    'spec.image.repository',
    'without a tag or digest',
  ],
  ['an empty image', { image: { repository: '' } }, 'spec.image.repository', 'without a tag or digest'],
  [
    'a label value with a space',
    { additionalMetadata: { labels: { team: 'data base' } } },
    'spec.additionalMetadata.labels.team',
    'should match',
  ],
  [
    'a label key with a space',
    { additionalMetadata: { labels: { 'my team': 'db' } } },
    'spec.additionalMetadata.labels',
    'labels has an invalid key',
  ],
  [
    'a Pod label key with a space',
    { podMetadata: { labels: { 'my team': 'db' } } },
    'spec.podMetadata.labels',
    'labels has an invalid key',
  ],
  [
    'an annotation key with a space',
    { additionalMetadata: { annotations: { 'my note': 'x' } } },
    'spec.additionalMetadata.annotations',
    'annotations has an invalid key',
  ],
  [
    'annotations that are too long in total',
    { additionalMetadata: { annotations: { a: 'x'.repeat(20_000), b: 'x'.repeat(20_000) } } },
    'spec.additionalMetadata.annotations',
    'must not total more than 32768 characters',
  ],
  [
    'a network client without a selector, which would otherwise fail only when the NetworkPolicy is created',
    { networkPolicy: { clients: [{}] } },
    'spec.networkPolicy.clients[0]',
    'has an entry with both ipBlock and a selector, or with neither',
  ],
  [
    'a network source with both an ipBlock and a selector',
    { networkPolicy: { metrics: [{ podSelector: {}, ipBlock: { cidr: '192.0.2.0/24' } }] } },
    'spec.networkPolicy.metrics[0]',
    'has an entry with both ipBlock and a selector, or with neither',
  ],
  [
    'a CIDR without a prefix length',
    { networkPolicy: { clients: [{ ipBlock: { cidr: '192.0.2.7' } }] } },
    'spec.networkPolicy.clients[0].ipBlock.cidr',
    'use a value such as 192.0.2.0/24',
  ],
  ['a long node label', { nodeSelector: { ['a'.repeat(64)]: 'ssd' } }, 'spec.nodeSelector', 'up to 63'],
  [
    'a long prefix of an annotation',
    { podMetadata: { annotations: { [`${'a'.repeat(254)}/b`]: '' } } },
    'spec.podMetadata.annotations',
    'invalid key',
  ],
  ['a long toleration', { tolerations: [{ key: 'a', value: 'a'.repeat(64) }] }, 'spec.tolerations[0].value', '63'],
  [
    'a quota that etcd cannot map',
    { options: { quotaBackendBytes: 2 ** 48 + 1 } },
    'spec.options.quotaBackendBytes',
    'less than or equal',
  ],
  ['an invalid node label', { nodeSelector: { 'disk type': 'ssd' } }, 'spec.nodeSelector', 'invalid label key'],
  [
    'a spread constraint without a topologyKey',
    { topologySpreadConstraints: [{ maxSkew: 1, whenUnsatisfiable: 'DoNotSchedule' }] },
    'spec.topologySpreadConstraints[0].topologyKey',
    'Required value',
  ],
  [
    'a spread constraint with maxSkew 0',
    { topologySpreadConstraints: [{ maxSkew: 0, topologyKey: 'zone', whenUnsatisfiable: 'DoNotSchedule' }] },
    'spec.topologySpreadConstraints[0].maxSkew',
    'greater than or equal to 1',
  ],
  [
    'a toleration with an unknown effect',
    { tolerations: [{ key: 'a', effect: 'NoRun' }] },
    'spec.tolerations[0].effect',
    'supported values',
  ],
  [
    'a weight above 100',
    {
      affinity: {
        nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 101, preference: {} }] },
      },
    },
    'spec.affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution[0].weight',
    'less than or equal to 100',
  ],
  [
    'an unknown selector operator',
    {
      affinity: {
        podAntiAffinity: {
          requiredDuringSchedulingIgnoredDuringExecution: [
            { topologyKey: 'z', labelSelector: { matchExpressions: [{ key: 'a', operator: 'Is' }] } },
          ],
        },
      },
    },
    'spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution[0].labelSelector.matchExpressions[0].operator',
    'supported values',
  ],
];

describe('a new EtcdCluster', () => {
  for (const size of ['', ' 1Gi', '1gi', '1KB', '-1Gi', '1e', '1e100', '0x10', 'NaN', '1.2.3', '.', 'i']) {
    it(`is rejected with the size ${JSON.stringify(size)}, which is not a valid quantity`, async () =>
      assertRejected(await create({ storage: { size } }), 'spec.storage.size', 'should match'));
  }

  for (const [what, spec, field, expected] of [...invalidSpecs, ...invalidTlsSpecs]) {
    it(`is rejected with ${what}, and the error identifies the field`, async () =>
      assertRejected(await create(spec), field, expected));
  }

  for (const spec of [
    { tls: { client: { serverSecretRef: { name: 'a', namespace: 'b' } } } },
    { bootstrap: { clone: {} } },
    { podTemplate: {} },
    { storage: { sizes: '1Gi' } },
  ]) {
    it(`is rejected with ${JSON.stringify(spec)}, because an unknown field would have no effect`, async () => {
      const response = await create(spec);
      assert.equal(response.code, 400, response.body.message);
      assert.match(response.body.message, /unknown field "spec\./);
    });
  }
});

const term = { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: { app: 'etcd' } } };
const validSpecs: [string, Spec][] = [
  ['the image fields of cozystack/etcd-operator', { imageRepository: 'a.example.org/etcd', imageTagSuffix: '-fips' }],
  [
    'flags that have no option',
    { extraArgs: { 'log-format': 'console', 'max-wals': '3', 'experimental-compaction-sleep-interval': '20ms' } },
  ],
  ['a paused cluster with persistent volumes', { replicas: 0 }],
  ['a default NetworkPolicy', { networkPolicy: {} }],
  [
    'a NetworkPolicy with clients by label, namespace and address, and no metrics sources',
    {
      networkPolicy: {
        clients: [
          { podSelector: {} },
          {
            podSelector: { matchLabels: { app: 'web' } },
            namespaceSelector: { matchExpressions: [{ key: 'team', operator: 'In', values: ['a', 'b'] }] },
          },
          { ipBlock: { cidr: '192.0.2.0/24', except: ['192.0.2.0/28'] } },
          { ipBlock: { cidr: '2001:db8::/32' } },
        ],
        metrics: [],
      },
    },
  ],
  ['nine members', { replicas: 9 }],
  ['an even number of members', { replicas: 4 }],
  ['a size as a plain number of bytes', { storage: { size: 1073741824 } }],
  ['a size in exponent form', { storage: { size: '1e9' } }],
  ['a size with a plus sign', { storage: { size: '+1Gi' } }],
  ['a size without a leading zero', { storage: { size: '.5Gi' } }],
  ['a size in the largest unit', { storage: { size: '1E' } }],
  ['a size with a fraction', { storage: { size: '1.5Gi' } }],
  ['a duration with every Go unit', { options: { autoCompactionRetention: '1h2m3.5s4ms5us6µs7ns' } }],
  [
    'a retention in hours without a unit',
    { options: { autoCompactionMode: 'periodic', autoCompactionRetention: '8' } },
  ],
  ['a retention in revisions', { options: { autoCompactionMode: 'revision', autoCompactionRetention: '1000' } }],
  [
    'every option at once',
    {
      options: {
        quotaBackendBytes: 8589934592,
        autoCompactionMode: 'periodic',
        autoCompactionRetention: '30m',
        snapshotCount: 10000,
      },
    },
  ],
  ['a registry with a port', { image: { repository: '10.0.0.1:5000/mirror/etcd' } }],
  ['a plain repository', { image: { repository: 'etcd' } }],
  ['the default repository', { image: { repository: 'quay.io/coreos/etcd' } }],
  [
    'a request equal to its limit in a different notation',
    { resources: { requests: { memory: '1024Mi', cpu: '1' }, limits: { memory: '1Gi', cpu: 1 } } },
  ],
  [
    'a request for a resource without a limit',
    { resources: { requests: { 'ephemeral-storage': '1Gi' }, limits: { cpu: 1 } } },
  ],
  [
    'every kind of scheduling constraint',
    {
      nodeSelector: { 'kubernetes.io/os': 'linux', disk: '' },
      priorityClassName: 'system-cluster-critical',
      tolerations: [
        { operator: 'Exists' },
        { key: 'a', operator: 'Equal', value: 'b', effect: 'NoExecute', tolerationSeconds: 60 },
      ],
      topologySpreadConstraints: [
        {
          maxSkew: 1,
          topologyKey: 'topology.kubernetes.io/zone',
          whenUnsatisfiable: 'ScheduleAnyway',
          nodeAffinityPolicy: 'Honor',
          nodeTaintsPolicy: 'Ignore',
          matchLabelKeys: ['a'],
          labelSelector: { matchLabels: { a: 'b' } },
        },
      ],
      affinity: {
        nodeAffinity: {
          requiredDuringSchedulingIgnoredDuringExecution: {
            nodeSelectorTerms: [
              {
                matchExpressions: [{ key: 'cpu', operator: 'Gt', values: ['4'] }],
                matchFields: [{ key: 'metadata.name', operator: 'NotIn', values: ['a'] }],
              },
            ],
          },
          preferredDuringSchedulingIgnoredDuringExecution: [
            { weight: 100, preference: { matchExpressions: [{ key: 'ssd', operator: 'Exists' }] } },
          ],
        },
        podAffinity: {
          preferredDuringSchedulingIgnoredDuringExecution: [
            {
              weight: 1,
              podAffinityTerm: { ...term, namespaces: ['a'], namespaceSelector: {}, mismatchLabelKeys: ['b'] },
            },
          ],
        },
        podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [{ ...term, matchLabelKeys: ['a'] }] },
      },
    },
  ],
  [
    'labels, annotations and pull secrets',
    {
      additionalMetadata: { labels: { 'example.org/team': 'db', tier: '' }, annotations: { note: 'any text: {}' } },
      imagePullSecrets: [{ name: 'regcred' }, {}],
    },
  ],
  ['an empty bootstrap', { bootstrap: {} }],
  [
    'etcd options as flags',
    {
      extraArgs: { 'log-level': 'debug', 'max-txn-ops': '512', 'experimental-initial-corrupt-check': 'true' },
      clientService: { trafficDistribution: 'PreferClose' },
    },
  ],
];

describe('a valid EtcdCluster', () => {
  for (const [what, spec] of [...validSpecs, ...validTlsSpecs]) {
    it(`is accepted with ${what}, and no field is lost`, async () => {
      const response = await create(spec);
      assertAccepted(response);
      // The API server may add defaults, but must not drop or change a field that was set.
      assert.partialDeepStrictEqual(response.body.spec, spec);
    });
  }
});

/**
 * A description, the specs before and after the change, the field in the API server's response, and part of the
 * message.
 */
const invalidChanges: [string, Spec, Spec, string, string][] = [
  [
    'a smaller size',
    { storage: { size: '2Gi' } },
    { storage: { size: '1Gi' } },
    'spec.storage.size',
    'cannot be decreased',
  ],
  [
    'a smaller size in a different notation',
    { storage: { size: '1Gi' } },
    { storage: { size: '1G' } },
    'spec.storage.size',
    'cannot be decreased',
  ],
  [
    'a smaller size as a number',
    { storage: { size: '1Gi' } },
    { storage: { size: 1000 } },
    'spec.storage.size',
    'cannot be decreased',
  ],
  [
    'a smaller size as a string that replaces a number',
    { storage: { size: 2147483648 } },
    { storage: { size: '1Gi' } },
    'spec.storage.size',
    'cannot be decreased',
  ],
  [
    'the removal of a larger size, which would revert it to 1Gi',
    { storage: { size: '2Gi' } },
    {},
    'spec.storage.size',
    'cannot be decreased',
  ],
  [
    'a change from volumes to memory',
    {},
    { storage: { medium: 'Memory' } },
    'spec.storage.medium',
    'spec.storage.medium is immutable',
  ],
  [
    'a change from memory to volumes',
    { storage: { medium: 'Memory' } },
    { storage: { medium: '' } },
    'spec.storage.medium',
    'spec.storage.medium is immutable',
  ],
  [
    'the removal of the medium Memory',
    { storage: { medium: 'Memory' } },
    {},
    'spec.storage.medium',
    'spec.storage.medium is immutable',
  ],
  [
    'a new storage class',
    {},
    { storage: { storageClassName: 'fast' } },
    'spec.storage.storageClassName',
    'cannot be added or removed',
  ],
  [
    'a new storage class with an empty name',
    {},
    { storage: { storageClassName: '' } },
    'spec.storage.storageClassName',
    'cannot be added or removed',
  ],
  [
    'the removal of the storage class',
    { storage: { storageClassName: 'fast' } },
    {},
    'spec.storage.storageClassName',
    'cannot be added or removed',
  ],
  [
    'a different storage class',
    { storage: { storageClassName: 'fast' } },
    { storage: { storageClassName: 'slow' } },
    'spec.storage.storageClassName',
    'spec.storage.storageClassName is immutable',
  ],
  [
    'replicas 0 for an in-memory cluster',
    { storage: { medium: 'Memory' } },
    { storage: { medium: 'Memory' }, replicas: 0 },
    'spec.replicas',
    'replicas=0 with spec.storage.medium=Memory',
  ],
];

const changes: [string, Spec, Spec][] = [
  ['a larger size', { storage: { size: '1Gi' } }, { storage: { size: '2Gi' } }],
  ['the same size in a different notation', { storage: { size: '1Gi' } }, { storage: { size: 1073741824 } }],
  ['a paused cluster resumed', { replicas: 0 }, { replicas: 5 }],
  ['a different version, even a lower one', { version: '3.6.16' }, { version: '3.5.35' }],
  ['a different retention', {}, { storage: { retention: 'Retain' } }],
  ['an empty bootstrap, which is equivalent to none', {}, { bootstrap: {} }],
  ['the removal of an empty bootstrap', { bootstrap: {} }, {}],
  [
    'the defaults as explicit values',
    {},
    { replicas: 3, storage: { size: '1Gi', medium: '' }, progressDeadlineSeconds: 600 },
  ],
  [
    'different Pod settings',
    { resources: { limits: { cpu: 1 } }, nodeSelector: { a: 'b' }, options: { snapshotCount: 1 } },
    {
      affinity: {},
      tolerations: [{ operator: 'Exists' }],
      priorityClassName: 'high',
      image: { repository: 'mirror/etcd' },
    },
  ],
];

describe('an updated EtcdCluster', () => {
  for (const [what, from, to, field, expected] of [...invalidChanges, ...invalidTlsChanges]) {
    it(`is rejected with ${what}, because running members cannot apply this change`, async () =>
      assertRejected(await change(from, to), field, expected));
  }
  for (const [what, from, to, , expected] of [...invalidChanges, ...invalidTlsChanges]) {
    // Not a transition rule: this spec is also rejected on creation.
    if (expected.startsWith('replicas=0')) continue;
    it(`is accepted with ${what} before bootstrap, because it may correct a mistake`, async () =>
      assertAccepted(await changeWith({ phase: 'Bootstrapping' }, from, to)));
  }
  for (const [what, from, to] of [...changes, ...tlsChanges]) {
    it(`is accepted with ${what}`, async () => assertAccepted(await change(from, to)));
  }

  for (const [what, from, to, needed] of tlsReverts) {
    it(`is accepted with a revert of ${what} only while the status has ${needed.join(' and ')} as pending`, async () => {
      const revert = (pendingTLS?: string[]) => changeWith({ clusterID: 'cdf818194e3a8c32', pendingTLS }, from, to);
      const all = ['Client', 'Mutual', 'Peer'];
      for (const pending of [needed, all]) assertAccepted(await revert(pending));
      for (const pending of [undefined, ...needed.map((used) => all.filter((part) => part !== used))]) {
        const { code, body } = await revert(pending);
        assert.equal(code, 422, `pending: ${pending}`);
        assert.doesNotMatch(body.message, /no such key/);
      }
      assertAccepted(await changeWith({}, from, to));
    });
  }

  it('is rejected with another load balancer class, which Kubernetes could not apply to the Service', async () => {
    const [a, b] = [external({ loadBalancerClass: 'a' }), external({ loadBalancerClass: 'b' })];
    for (const [from, to] of [
      [external(), a],
      [a, b],
      [a, external()],
    ] as const)
      assertRejected(await change(from, to), 'spec.externalService.loadBalancerClass', 'is immutable');
  });

  it('is accepted with another class or smaller volumes if it sets replaceVolumes', async () => {
    const status = { clusterID: 'cdf818194e3a8c32' };
    const from = { storage: { size: '8Gi', storageClassName: 'slow' } };
    for (const storage of [{ size: '2Gi' }, { size: '8Gi', storageClassName: 'fast' }])
      assertAccepted(await changeWith(status, from, { storage: { ...storage, replaceVolumes: true } }));
    const inMemory = (size: string): Spec => ({ storage: { medium: 'Memory', size, replaceVolumes: true } });
    assertRejected(
      await changeWith(status, inMemory('2Gi'), inMemory('1Gi')),
      'spec.storage.size',
      'cannot be decreased',
    );
  });

  it('is accepted with a smaller size only down to the smallest volume of an incomplete expansion', async () => {
    const status = { clusterID: 'cdf818194e3a8c32', smallestVolumeSize: '2Gi' };
    const from = { storage: { size: '8Gi' } };
    assertAccepted(await changeWith(status, from, { storage: { size: '2048Mi' } }));
    for (const to of [{ storage: { size: '2G' } }, {}])
      assertRejected(await changeWith(status, from, to), 'spec.storage.size', 'cannot be decreased');
  });

  it('is accepted with a revert of the storage class while no volume has it', async () => {
    const status = { clusterID: 'cdf818194e3a8c32' };
    const from = { storage: { storageClassName: 'fats', replaceVolumes: true } };
    for (const to of [{}, { storage: { storageClassName: 'slow' } }]) {
      assertAccepted(await changeWith({ ...status, pendingStorageClass: true }, from, to));
      assertRejected(await changeWith(status, from, to), 'spec.storage.storageClassName', 'set spec.storage.replaceV');
    }
  });

  it("is accepted without a size during an expansion if a policy's default may apply", async () => {
    const status = { clusterID: 'cdf818194e3a8c32', policy: { matched: ['gold'] } };
    const from = { storage: { size: '80Gi' } };
    assertAccepted(await changeWith({ ...status, smallestVolumeSize: '8Gi' }, from, {}));
    assertRejected(await changeWith(status, from, {}), 'spec.storage.size', 'cannot be decreased');
  });

  it('does not get auth.enabled: false when that line is dropped, which would disable authentication', async () => {
    const status = { clusterID: 'cdf818194e3a8c32', authEnabled: true };
    const from = { auth: { enabled: true, allowPlaintext: true } };
    for (const to of [{ auth: { allowPlaintext: true } }, {}] as Spec[]) {
      const response = await changeWith(status, from, to);
      assertAccepted(response);
      assert.deepEqual(response.body.spec.auth, to.auth);
    }
  });

  it('is rejected with plaintext clients beside a setting that needs TLS', async () => {
    const tls = { managed: true, plaintextClients: true };
    const client = { serverSecretRef: { name: 'server' } };
    assertRejected(await change({}, { tls: { ...tls, client } }), 'spec.tls', 'mutually exclusive');
    assertRejected(await change({}, { tls, auth: { enabled: true } }), 'spec.auth.enabled', 'allowPlaintext');
    assertRejected(await change({}, { ...external(), tls }), 'spec.externalService', 'requires mutual TLS');
    assertAccepted(await change({}, { tls, auth: { enabled: true, allowPlaintext: true } }));
  });

  it('is accepted when Crossplane writes its own fields into the spec', async () => {
    const created = await create({ storage: { storageClassName: 'fast' } });
    const path = `${clusters}/${created.body.metadata.name}`;
    assertAccepted(
      await server.request('PATCH', path, { spec: { crossplane: { compositionRef: { name: 'etcd-operator' } } } }),
    );
    const bound = await server.request('PATCH', path, {
      spec: { crossplane: { resourceRefs: [{ apiVersion: 'v1', kind: 'Service', name: 'etcd' }] } },
    });
    assertAccepted(bound);
    assert.equal(bound.body.spec.crossplane.resourceRefs[0].name, 'etcd');
  });
});

describe('the medium of an operator-managed object', () => {
  const kinds = {
    EtcdQuorum: (medium: string) => ({ replicas: 1, version: '3.6.16', medium }),
    EtcdMember: (medium: string) => ({
      clusterName: 'demo',
      version: '3.6.16',
      storage: { medium, retention: 'Delete' },
      template: { metadata: {}, spec: {} },
    }),
  };
  for (const [kind, specWith] of Object.entries(kinds)) {
    it(`of kind ${kind} can change only before bootstrap, because members would lose their data afterwards`, async () => {
      const path = `${API}/${kind.toLowerCase()}s`;
      const object = { apiVersion: 'etcd-operator.cozystack.io/v1alpha2', kind, metadata: { name: 'medium-0' } };
      assertAccepted(await server.request('POST', path, { ...object, spec: specWith('') }));
      assertAccepted(await server.request('PATCH', `${path}/medium-0`, { spec: specWith('Memory') }));
      assertAccepted(
        await server.request('PATCH', `${path}/medium-0/status`, { status: { clusterID: 'cdf818194e3a8c32' } }),
      );
      const late = await server.request('PATCH', `${path}/medium-0`, { spec: specWith('') });
      assertRejected(
        late,
        kind === 'EtcdQuorum' ? 'spec.medium' : 'spec.storage.medium',
        'is immutable after bootstrap',
      );
    });
  }
});

describe('status', () => {
  /** All fields that the functions and Crossplane write. */
  const written = {
    observedGeneration: 2,
    phase: 'Running',
    members: '3/3',
    readyMembers: 3,
    selector: 'app.kubernetes.io/name=etcd,etcd-operator.cozystack.io/cluster=etcd',
    clusterID: 'cdf818194e3a8c32',
    version: '3.6.16',
    leader: 'etcd-0',
    voters: 3,
    learners: 0,
    connection: { configMapName: 'etcd-client', secretName: 'etcd-client-tls' },
    certificatesExpireAt: '2026-03-01T00:00:00Z',
    pendingTLS: ['Client', 'Mutual', 'Peer'],
    smallestVolumeSize: '1Gi',
    authEnabled: true,
    lastHandledReconcileAt: 'token',
    conditions: [
      {
        type: 'Ready',
        status: 'True',
        reason: 'Available',
        lastTransitionTime: '2026-01-01T00:00:00Z',
        observedGeneration: 2,
      },
    ],
  };

  it('keeps every field that the functions write, because an unknown field would block status updates by Crossplane', async () => {
    const created = await create({});
    const response = await server.request(
      'PATCH',
      `${clusters}/${created.body.metadata.name}/status?fieldValidation=Strict`,
      { status: written },
    );
    assertAccepted(response);
    assert.deepEqual(response.body.status, written);
  });

  it('accepts any values, because the status has no validation rules', async () => {
    const created = await create({ replicas: 0 });
    const odd = {
      phase: 'SomethingNew',
      members: '-1/0',
      voters: 40,
      clusterID: '',
      version: 'unknown',
    };
    const path = `${clusters}/${created.body.metadata.name}/status`;
    assertAccepted(await server.request('PATCH', path, { status: written }));
    assertAccepted(await server.request('PATCH', path, { status: odd }));
  });

  it('kubectl lists all kinds by category, and only EtcdClusters by the short name', async () => {
    const named = (await server.kubectl('get', 'etcd', '--output=name')).trim().split('\n');
    assert.ok(
      named.every((line) => line.startsWith('etcdcluster.')),
      named.join(),
    );
    await server.kubectl('get', 'etcd-operator');
    const kinds = await server.kubectl('api-resources', '--categories=etcd-operator', '--output=name');
    assert.deepEqual(
      kinds.trim().split('\n').sort(),
      [
        ...[
          'etcdcertificatesets',
          'etcdclusters',
          'etcddefragpolicies',
          'etcddefrags',
          'etcdmembers',
          'etcdpolicies',
          'etcdquorums',
          'etcdrestores',
          'etcdsnapshots',
          'etcdsnapshotschedules',
          'etcdusers',
        ],
      ].map((kind) => `${kind}.etcd-operator.cozystack.io`),
    );
  });

  it("kubectl shows members, version, leader and phase in addition to Crossplane's columns", async () => {
    const created = await create({}, 'shown');
    assertAccepted(await server.request('PATCH', `${clusters}/shown/status`, { status: written }));
    const [head = '', row = ''] = (await server.kubectl('get', 'etcd', created.body.metadata.name)).trim().split('\n');
    assert.deepEqual(head.trim().split(/\s{2,}/), [
      'NAME',
      'MEMBERS',
      'VERSION',
      'LEADER',
      'PHASE',
      'BACKUP',
      'LAST BACKUP',
      'USED',
      'EXPOSED',
      'SYNCED',
      'READY',
      'COMPOSITION',
      'AGE',
    ]);
    assert.match(row, /^shown\s+3\/3\s+3\.6\.16\s+etcd-0\s+Running\s+True/);
  });
});

describe('scale', () => {
  it('exposes replicas, ready members and the selector to kubectl scale and autoscalers', async () => {
    const created = await create({});
    const path = `${clusters}/${created.body.metadata.name}`;
    assertAccepted(await server.request('PATCH', `${path}/status`, { status: { readyMembers: 2, selector: 'a=b' } }));
    const scale = await server.request('GET', `${path}/scale`);
    assert.deepEqual(scale.body.spec, { replicas: 3 });
    assert.deepEqual(scale.body.status, { replicas: 2, selector: 'a=b' });
  });

  it('changes replicas with kubectl scale, subject to the same validation as the spec', async () => {
    await create({}, 'scaled');
    await server.kubectl('scale', 'etcdcluster/scaled', '--replicas=5');
    assert.equal((await server.request('GET', `${clusters}/scaled`)).body.spec.replicas, 5);
    await assert.rejects(server.kubectl('scale', 'etcd/scaled', '--replicas=11'), /use 3, 5 or 7/);
  });

  it('rejects replicas 0 for an in-memory cluster', async () => {
    await create({ storage: { medium: 'Memory' } }, 'in-memory');
    await assert.rejects(
      server.kubectl('scale', 'etcd/in-memory', '--replicas=0'),
      /replicas=0 with spec\.storage\.medium=Memory/,
    );
  });
});

describe('EtcdMembers and EtcdQuorums', () => {
  const member = (spec: Spec): Spec & { metadata: { name: string } } => ({
    apiVersion: 'etcd-operator.cozystack.io/v1alpha2',
    kind: 'EtcdMember',
    metadata: { name: `m${++counter}` },
    spec: {
      clusterName: 'etcd',
      version: '3.6.16',
      storage: { medium: '', retention: 'Delete' },
      template: { metadata: { labels: { a: 'b' } }, spec: { containers: [{ name: 'etcd', image: 'etcd' }] } },
      ...spec,
    },
  });
  const createMember = (spec: Spec): Promise<ApiResponse> =>
    server.request('POST', `${API}/etcdmembers?fieldValidation=Strict`, member(spec));

  it("preserve unknown fields in a member's template, because the controller creates the Pod from it", async () => {
    const template = {
      metadata: { labels: { a: 'b' }, annotations: { c: 'd' } },
      spec: { containers: [{ name: 'etcd', image: 'etcd', futureField: { deep: [1] } }], volumes: [] },
    };
    const response = await createMember({ template });
    assertAccepted(response);
    assert.deepEqual(response.body.spec.template, template);
  });

  it("reject a change of a member's cluster, because its data cannot move", async () => {
    const created = await createMember({});
    const path = `${API}/etcdmembers/${created.body.metadata.name}`;
    assertRejected(
      await server.request('PATCH', path, { spec: { clusterName: 'other' } }),
      'spec',
      'clusterName is immutable',
    );
  });

  it('preserve all fields of an EtcdMember that cozystack/etcd-operator created before its CRD was replaced', async () => {
    const definition = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions/etcdmembers.etcd-operator.cozystack.io';
    const schemaOf = ({ body }: ApiResponse) => body.spec.versions[0].schema;
    const now = await server.request('GET', definition);
    const ours = structuredClone(schemaOf(now));
    const replaceSchema = async (schema: unknown): Promise<void> => {
      const { body } = await server.request('GET', definition);
      body.spec.versions[0].schema = schema;
      assertAccepted(await server.request('PUT', definition, body));
    };
    await replaceSchema({ openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } });
    const spec = {
      clusterName: 'prod',
      version: '3.6.16',
      storage: { size: '1Gi' },
      bootstrap: true,
      initialCluster: 'prod-x7k2p=http://prod-x7k2p.prod.default.svc:2380',
      options: { heartbeatInterval: 100 },
      tls: { clientMTLS: true },
    };
    const foreign = { ...member({}), spec };
    // A CRD change takes a moment to take effect.
    const waitUntil = async (done: () => Promise<boolean>): Promise<void> => {
      const hasExpired = startTimeout(30_000);
      while (!(await done())) assert.ok(!hasExpired(), 'the CRD change takes effect');
    };
    await waitUntil(async () => (await server.request('POST', `${API}/etcdmembers`, foreign)).code === 201);
    await replaceSchema(ours);
    await waitUntil(
      async () =>
        (await server.request('POST', `${API}/etcdmembers`, { ...foreign, metadata: { name: 'late' } })).code === 422,
    );

    const path = `${API}/etcdmembers/${foreign.metadata.name}`;
    const written = await server.request('PATCH', path, { metadata: { finalizers: ['example.com/held'] } });
    assertAccepted(written);
    assert.deepEqual(written.body.spec, spec);
    assertAccepted(await server.request('PATCH', path, { metadata: { finalizers: null } }));
  });

  it("keep the controller's resourceRefs when Crossplane reapplies the member", async () => {
    const { spec, ...head } = member({ resourceRefs: [] });
    const path = `${API}/etcdmembers/${head.metadata.name}`;
    assertAccepted(await server.apply(path, 'crossplane', { ...head, spec }));
    const refs = ['Pod', 'PersistentVolumeClaim'].map((kind) => ({ apiVersion: 'v1', kind, name: 'a' }));
    assertAccepted(await server.apply(path, 'runtime', { ...head, spec: { resourceRefs: refs } }));
    const again = await server.apply(path, 'crossplane', { ...head, spec });
    assertAccepted(again);
    assert.deepEqual(again.body.spec.resourceRefs, refs);

    const twice = { apiVersion: 'v1', kind: 'Pod', name: 'b' };
    assertRejected(await createMember({ resourceRefs: [twice, twice] }), 'spec.resourceRefs[1]', 'Duplicate value');
  });

  it('reject an EtcdQuorum with more than nine members or without a version', async () => {
    const quorum = (spec: Spec): Promise<ApiResponse> =>
      server.request('POST', `${API}/etcdquorums?fieldValidation=Strict`, {
        apiVersion: 'etcd-operator.cozystack.io/v1alpha2',
        kind: 'EtcdQuorum',
        metadata: { name: `q${++counter}` },
        spec: { replicas: 3, version: '3.6.16', medium: '', ...spec },
      });
    assertAccepted(await quorum({}));
    assertRejected(await quorum({ replicas: 10 }), 'spec.replicas', 'less than or equal to 9');
    assertRejected(await quorum({ version: null }), 'spec.version', 'Required value');
  });
});

describe('an existing EtcdCluster whose annotations exceed a newly added limit', () => {
  const path = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions/etcdclusters.etcd-operator.cozystack.io';

  it('still accepts changes to other fields', async () => {
    const now = (await definitions(root)).find(({ spec }) => spec.names.kind === 'EtcdCluster');
    assert.ok(now);
    const former: Definition = structuredClone(now);
    const spec = former.spec.versions[0]?.schema.openAPIV3Schema.properties?.spec;
    const annotations = spec?.properties?.additionalMetadata?.properties?.annotations;
    assert.ok(annotations);
    Object.assign(annotations, { additionalProperties: { type: 'string' }, 'x-kubernetes-validations': [] });
    const define = async ({ spec }: Definition): Promise<void> =>
      assertAccepted(await server.request('PATCH', path, { spec }));
    const long = { additionalMetadata: { annotations: { note: 'x'.repeat(100_000) } } };
    const createLong = () => server.unchecked.request('POST', clusters, cluster(long));

    await define(former);
    const created = await eventually('the previous definition takes effect', async () => {
      const response = await createLong();
      assertAccepted(response);
      return response;
    });
    await define(now);
    await eventually('the limit takes effect', async () =>
      assertRejected(await createLong(), 'spec.additionalMetadata.annotations.note', 'Too long'),
    );
    const one = `${clusters}/${created.body.metadata.name}`;
    assertAccepted(await server.request('PATCH', one, { spec: { replicas: 5 } }));
    const longer = { additionalMetadata: { annotations: { note: 'x'.repeat(100_001) } } };
    assert.equal((await server.request('PATCH', one, { spec: longer })).code, 422);
  });
});

describe('an EtcdCertificateSet', () => {
  const send = (spec: Spec, validation: 'Strict' | 'Ignore'): Promise<ApiResponse> =>
    server.request('POST', `${API}/etcdcertificatesets?fieldValidation=${validation}`, {
      apiVersion: 'etcd-operator.cozystack.io/v1alpha2',
      kind: 'EtcdCertificateSet',
      metadata: { name: `s${++counter}` },
      spec: {
        certificates: [
          { name: 'a', spec: { secretName: 'a', issuerRef: { name: 'ca' }, usages: ['server auth'], ...spec } },
        ],
      },
    });

  it('cannot request a CA, which would let its owner sign certificates that others trust', async () => {
    assertAccepted(await send({}, 'Strict'));
    const strict = await send({ isCA: true }, 'Strict');
    assert.equal(strict.code, 400);
    assert.match(strict.body.message, /unknown field .*isCA/);
    const ignored = await send({ isCA: true }, 'Ignore');
    assertAccepted(ignored);
    assert.equal('isCA' in ignored.body.spec.certificates[0].spec, false);
    assertRejected(
      await send({ usages: ['cert sign'] }, 'Strict'),
      'spec.certificates[0].spec.usages[0]',
      'supported values',
    );
  });
});
