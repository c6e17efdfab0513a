/** Each setting of the old members is carried over or named, and in the same way as by `convert`. */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import type { EtcdClusterSpec } from '../../../api/generated/etcdcluster.gen.ts';
import { policy, reconcile } from '../../../functions/policy/policy.fixture.ts';
import { createAll, PODS, plain } from '../../../test/acceptance/migration/sources.ts';
import { convertValues } from '../../conversion/bitnami/values.ts';
import type { Conversion } from '../../conversion/manifest.ts';
import { convert } from '../../conversion/objects.ts';
import { PATCHABLE_FIELDS } from '../../conversion/pod-settings.ts';
import { valueAt } from '../../conversion/reader.ts';
import type { Json } from '../../util/fields.ts';
import { SETUPS, type World, worldWith } from './world.fixture.ts';

type Result = { readonly spec: EtcdClusterSpec; readonly warnings: string };

const planOf = async (world: World): Promise<Result & { readonly commit: readonly Json[] }> => {
  const { stage, says, warnings = [], git } = await world.apply({ apply: false }, 'mydb');
  assert.equal(stage, 'Planned', String(says));
  return { spec: git?.commit[0]?.spec as EtcdClusterSpec, warnings: warnings.join('\n'), commit: git?.commit ?? [] };
};

const migrated = async (container: Json, template: Json = {}, statefulSet: Json = {}): Promise<Result> => {
  const world = await worldWith((w) => createAll(w, plain(w, container)));
  world.set('statefulSet', 'mydb', { spec: { template, ...statefulSet } });
  for (const pod of PODS) world.set('pod', pod, template);
  return planOf(world);
};

const resultOf = ({ manifests, warnings, errors }: Conversion): Result => {
  assert.deepEqual(errors, []);
  return { spec: manifests[0]?.spec as unknown as EtcdClusterSpec, warnings: warnings.join('\n') };
};

const variables = (values: Readonly<Record<string, string>>): Json[] =>
  Object.entries(values).map(([name, value]) => ({ name, value }));

test('a StatefulSet, chart values and an etcd.aenix.io manifest with the same settings give the same result', async () => {
  const env = variables({ GOMEMLIMIT: '900MiB', ETCD_ELECTION_TIMEOUT: '25000', ETCD_MAX_WALS: '7' });
  const labels = { 'cost-center': 'shop' };
  const annotations = { 'sidecar.istio.io/inject': 'false', 'prometheus.io/port': '9090', 'checksum/config': 'abc' };
  const pod = { schedulerName: 'other', runtimeClassName: 'gvisor', priorityClassName: 'high' };
  const securityContext = { runAsUser: 20_001 };
  const podTemplate = {
    metadata: { labels, annotations },
    spec: { ...pod, securityContext, containers: [{ name: 'etcd', env }] },
  };
  const values = { ...pod, podSecurityContext: securityContext, podLabels: labels, podAnnotations: annotations };
  const settings = { release: 'a', parent: undefined, suffix: '', takesOver: false, parseYaml: () => undefined };
  for (const { spec, warnings } of [
    await migrated({ env }, { metadata: podTemplate.metadata, spec: { ...pod, securityContext } }),
    resultOf(convertValues({ ...values, extraEnvVars: env }, settings)),
    resultOf(
      convert(
        [{ apiVersion: 'etcd.aenix.io/v1alpha1', kind: 'EtcdCluster', metadata: { name: 'a' }, spec: { podTemplate } }],
        '',
      ),
    ),
  ]) {
    assert.deepEqual(spec.podMetadata, {
      labels,
      annotations: { 'sidecar.istio.io/inject': 'false', 'prometheus.io/port': '2381' },
    });
    assert.deepEqual(
      [spec.options?.electionTimeoutMilliseconds, spec.extraArgs, spec.priorityClassName],
      [10_000, { 'max-wals': '7' }, 'high'],
    );
    for (const named of [
      /schedulerName.* only an EtcdPolicy can set it/,
      /runtimeClassName.* only an EtcdPolicy can set it/,
      /GOMEMLIMIT.* only an EtcdPolicy can set Go's/,
      /ecurityContext.* For other user IDs/,
      /checksum\/config.* describes the old Pods/,
      /is 9090 and became 2381/,
      /is 25000 and became 10000/,
    ])
      assert.match(warnings, named);
  }
});

test('names every other setting of the Pods and the StatefulSet, but no value of a variable', async () => {
  const { warnings } = await migrated(
    {
      args: ['--data-dir=/var/run/etcd/db', '-wal-dir=/wal', '--listen-client-http-urls=http://0.0.0.0:2382'],
      env: [
        { name: 'TOKEN', value: 'hunter2' },
        { name: 'ETCD_QUOTA_BACKEND_BYTES', valueFrom: { resourceFieldRef: { resource: 'limits.memory' } } },
      ],
      ports: [{ containerPort: 2379, name: 'etcd-client', hostPort: 2379 }],
      volumeMounts: [
        { name: 'data', mountPath: '/var/run/etcd' },
        { name: 'wal', mountPath: '/wal' },
      ],
      lifecycle: { postStart: { exec: { command: ['login', 'hunter2'] } } },
      workingDir: '/srv',
    },
    { spec: { hostNetwork: true, initContainers: [{ name: 'chown' }], fieldOfTomorrow: 1 } },
    {
      updateStrategy: { type: 'OnDelete' },
      minReadySeconds: 900,
      volumeClaimTemplates: [
        { metadata: { name: 'data', annotations: { a: 'b' } }, spec: { accessModes: ['ReadWriteMany'] } },
      ],
    },
  );
  for (const name of [
    ...['--wal-dir', '--listen-client-http-urls', 'env[TOKEN]', 'ETCD_QUOTA_BACKEND_BYTES', 'hostPort=2379'],
    ...['volumeMounts[wal]', 'lifecycle.postStart', 'workingDir', 'hostNetwork', 'initContainers', 'fieldOfTomorrow'],
    ...['updateStrategy', 'minReadySeconds is 900', 'volumeClaimTemplates[data].metadata', 'labels[app]'],
    'volumeClaimTemplates[data].spec.accessModes',
  ])
    assert.ok(warnings.includes(name), `${name} is missing in:\n${warnings}`);
  assert.doesNotMatch(warnings, /hunter2/);
});

test("says nothing about the API server's defaults, or about what other parts of the plan carry over", async () => {
  const defaults = { dnsPolicy: 'ClusterFirst', schedulerName: 'default-scheduler', serviceAccount: 'mydb' };
  const world = await worldWith(SETUPS.defaultBitnami);
  world.set('statefulSet', 'mydb', { spec: { template: { spec: defaults } } });
  const dropped = (await planOf(world)).warnings.split('\n').filter((warning) => warning.includes('dropped'));
  assert.deepEqual(
    dropped.map((warning) => warning.split(/ (was|has) /)[0]),
    [
      'Each of labels[app.kubernetes.io/instance], labels[app.kubernetes.io/component]',
      'serviceAccountName',
      'containers[etcd].readinessProbe',
    ],
  );
});

test("keeps an image whose tag has upstream's form, and its digest unless the version changes", async () => {
  const [repository, digest] = ['registry.example.org:5000/etcd', `sha256:${'a'.repeat(64)}`];
  const image = `${repository}:v3.5.21-fips@${digest}`;
  assert.partialDeepStrictEqual((await migrated({ image })).spec, {
    imageTagSuffix: '-fips',
    image: { repository, digests: { 'v3.5.21-fips': digest } },
  });
  const world = await worldWith((w) => createAll(w, plain(w, { image })));
  const { git, warnings } = await world.apply({ apply: false, version: '3.5.35' });
  assert.deepEqual(valueAt(git?.commit[0], 'spec.image'), { repository });
  assert.match(String(warnings), /digest of etcd 3.5.21, which was dropped/);
  const other = await migrated({ image: 'registry.k8s.io/etcd:3.5.21-0' });
  assert.deepEqual([other.spec.image, other.warnings.includes('upstream image instead')], [undefined, true]);
});

test('keeps volumes after a deletion if the StatefulSet does, and waits as long between members', async () => {
  const retaining = { persistentVolumeClaimRetentionPolicy: null, minReadySeconds: 30 };
  const { spec } = await migrated({}, {}, retaining);
  assert.deepEqual([spec.storage?.retention, spec.minReadySeconds], ['Retain', 30]);
  const deleting = { persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' } };
  assert.equal((await migrated({}, {}, deleting)).spec.storage?.retention, undefined);
});

test("gives new members no label with which the old Pods' anti-affinity would keep them off the nodes", async () => {
  const term = { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: { tier: 'db' } } };
  const affinity = { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } };
  const { spec } = await migrated({}, { metadata: { labels: { tier: 'db', team: 'a' } }, spec: { affinity } });
  assert.deepEqual(spec.podMetadata, { labels: { team: 'a' } });
  assert.match(JSON.stringify(spec.affinity), /instance":"mydb-new"/);
});

test('admits to the metrics port whoever could read the metrics without TLS, and otherwise says so', async () => {
  const from = [{ namespaceSelector: { matchLabels: { name: 'monitoring' } } }];
  for (const [setup, ports, isAdmitted] of [
    [SETUPS.defaultBitnami, [{ port: 2379 }], true],
    [SETUPS.defaultBitnami, [{ port: 2380 }], false],
    [SETUPS.bitnami, [{ port: 2379 }], false],
    [SETUPS.bitnami, [{ port: 2300, endPort: 2400 }], true],
    [SETUPS.bitnami, undefined, true],
  ] as const) {
    const world = await worldWith(setup);
    world.set('networkPolicy', 'mydb', { spec: { ingress: [{ from, ports }] } });
    const { commit, warnings } = await planOf(world);
    const opening = commit.find((object) => valueAt(object, 'metadata.name') === 'mydb-new-new-pods');
    const rules = (valueAt(opening, 'spec.ingress') as Json[]).slice(2);
    assert.deepEqual(rules, isAdmitted ? [{ from, ports: [{ port: 2381, protocol: 'TCP' }] }] : []);
    assert.equal(warnings.includes('keep Prometheus from'), !isAdmitted);
  }
});

test('an EtcdPolicy can set what the warnings and the guide say it can', async () => {
  const guide = await readFile(join(import.meta.dirname, '../../../docs/reference/converted-settings.md'), 'utf8');
  for (const field of PATCHABLE_FIELDS) assert.ok(guide.includes(`\`${field}\``), field);
  const operations = [
    ...PATCHABLE_FIELDS.map((field) => ({ path: field, value: field === 'initContainers' ? [{ name: 'a' }] : 'a' })),
    { path: 'securityContext/runAsUser', value: 20_001 },
    { path: 'containers/0/env/-', value: { name: 'GOMEMLIMIT', value: '900MiB' } },
    { path: 'containers/-', value: { name: 'sidecar' } },
  ].map(({ path, value }) => ({ op: 'add' as const, path: `/spec/template/spec/${path}`, value }));
  const policies = [policy('house', { patches: [{ target: 'EtcdMember', operations }] })];
  const { desired } = reconcile({ claim: { version: '3.6.16' }, policies });
  assert.match(JSON.stringify(desired.resources?.['member-0']), /20001.*GOMEMLIMIT.*sidecar.*"schedulerName":"a"/);
});
