/** Tests the Helm chart: what it renders, which values it rejects, and how a release publishes it. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { cp, lstat, mkdtemp, mkdtempDisposable, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { parse, parseAllDocuments } from 'yaml';
import { binaryPath, builds, ensureBuilds } from '../../../scripts/lib/builds.ts';
import { run } from '../../../scripts/lib/command.ts';
import { toStderr } from '../../../scripts/lib/progress.ts';
import { helmVersions, oldestKubernetes, versions } from '../../../scripts/lib/versions.ts';
import { checksumLine } from '../../../scripts/release/archive.ts';
import { root } from '../../../scripts/release/bundle.ts';
import { manifestFiles } from '../../../scripts/release/manifest-files.ts';
import { release, systemNamespace } from '../../../scripts/release/names.ts';
import { pushChart } from '../../../scripts/release/operator-files.ts';
import { eventually } from '../../e2e/support/eventually.ts';
import { ensureProgram } from '../../tools/cluster/debian.ts';
import { freePorts } from '../../tools/free-ports.ts';
import { chart, DEFINITION, expectFailure, helmOfVersion, name } from './helm.ts';

type Manifest = {
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly annotations?: Readonly<Record<string, string>>;
  };
};

await ensureBuilds([builds.kubernetes]);
const helm = await helmOfVersion(helmVersions.default);
const digests = { 'etcd-operator-runtime': 'sha256:1', 'function-etcd': 'sha256:2' };

const parseObjects = (yaml: string): Map<string, Manifest> =>
  new Map(
    parseAllDocuments(yaml)
      .map((document) => document.toJS() as Manifest | null)
      .filter((object) => object !== null)
      .map((object) => [`${object.kind}/${object.metadata.name}`, object]),
  );

/** What Helm would apply with these arguments. */
const rendered = async (...args: string[]): Promise<Map<string, Manifest>> =>
  parseObjects(
    await helm('template', name, chart, '-n', systemNamespace, '--kube-version', versions.kubernetes, ...args),
  );

describe('with default values, the chart', async () => {
  const chosen = await rendered();

  test('installs the same objects as kustomize', async () => {
    const kustomize = await run([binaryPath(builds.kubernetes, 'kubectl'), 'kustomize', join(root, 'deploy')]);
    const expected = parseObjects(kustomize);
    // Helm creates the namespace with --create-namespace. With kustomize, the baseline policy is applied separately.
    assert.ok(expected.delete(`Namespace/${systemNamespace}`));
    const { 'EtcdPolicy/baseline': baseline, ...others } = Object.fromEntries(chosen);
    assert.ok(baseline);
    assert.deepEqual(Object.keys(others).sort(), [...expected.keys()].sort());
    for (const [key, object] of expected) {
      const { annotations: all = {}, ...rest } = others[key]?.metadata ?? assert.fail();
      const { 'helm.sh/resource-policy': isKept, ...annotations } = all;
      const metadata = isKept === undefined ? rest : { ...rest, annotations };
      const { namespace } = object.metadata;
      // Helm puts objects without a namespace into the release namespace.
      assert.deepEqual({ ...others[key], metadata: { ...(namespace && { namespace }), ...metadata } }, object, key);
    }
  });

  test('keeps definitions and admission policies on uninstall and in a prune, because deleting them would lose data', () => {
    const kept = [...chosen].filter(([, { metadata }]) => metadata.annotations?.['helm.sh/resource-policy'] === 'keep');
    const vital = [...chosen.keys()].filter((key) => /Definition|^ValidatingAdmission/.test(key));
    assert.ok(vital.includes(`CompositeResourceDefinition/${DEFINITION}`));
    assert.deepEqual(
      kept.map(([key]) => key),
      vital,
    );
    for (const [
      key,
      {
        metadata: { annotations = {} },
      },
    ] of kept) {
      assert.equal(annotations['argocd.argoproj.io/sync-options'], 'Prune=false,Delete=false', key);
      assert.equal(annotations['kustomize.toolkit.fluxcd.io/prune'], 'disabled', key);
    }
  });

  test('has the version of this release', async () => {
    const { version, appVersion } = parse(await helm('show', 'chart', chart)) as Record<string, string>;
    assert.deepEqual([`v${version}`, appVersion], [release, release]);
  });
});

test('the release archive contains the same chart and is reproducible', async () => {
  const [files, again] = [await manifestFiles('a.b/c', digests), await manifestFiles('a.b/c', digests)];
  assert.deepEqual(again, files);
  const directory = await mkdtemp(join(tmpdir(), 'etcd-operator-chart-'));
  try {
    for (const [file, content] of files) await writeFile(join(directory, file), content);
    const sums = [...files].map(([file, content]) => checksumLine(file, content)).join('');
    await run(['sha256sum', '--check'], { cwd: directory, input: sums });
    const archive = join(directory, `etcd-operator-${release.slice(1)}.tgz`);
    const template = (from: string, ...args: string[]): Promise<string> =>
      helm('template', name, from, '--kube-version', versions.kubernetes, ...args);
    const ofCheckout = (await template(chart, '--set', 'registry=a.b/c'))
      .replace(`runtime:${release}`, `runtime:${release}@sha256:1`)
      .replace(`function-etcd:${release}`, `function-etcd:${release}@sha256:2`);
    assert.ok((await template(archive)) === ofCheckout);
    const manifests = files.get('install.yaml')?.toString() ?? '';
    assert.ok(manifests.includes(`package: a.b/c/function-etcd:${release}@sha256:2\n`));
    assert.ok(manifests.includes(`image: a.b/c/etcd-operator-runtime:${release}@sha256:1\n`));
  } finally {
    await rm(directory, { recursive: true });
  }
});

/** The fields that differ between two values, with the new content of each. */
const changes = (before: unknown, after: unknown, path = ''): Record<string, unknown> => {
  if (isDeepStrictEqual(before, after)) return {};
  const isTree = (value: unknown): value is Record<string, unknown> => typeof value === 'object' && value !== null;
  if (!isTree(before) || !isTree(after)) return { [path]: after };
  const keys = new Set([...Object.keys(before), ...Object.keys(after)]);
  return Object.assign({}, ...[...keys].map((key) => changes(before[key], after[key], path ? `${path}.${key}` : key)));
};

const account = (name: string): string => `system:serviceaccount:${name}`;

describe('a value', async () => {
  const defaults = Object.fromEntries(await rendered());
  const runtime = 'Deployment/etcd-operator-runtime.spec.template.spec';
  const functionPod = 'DeploymentRuntimeConfig/function-etcd.spec.deploymentTemplate.spec';
  const baseline = 'EtcdPolicy/baseline.spec';
  const step = 'Composition/etcd-operator.spec.pipeline';

  for (const [values, expected] of [
    [
      ['registry=registry.example.com/etcd'],
      {
        [`${runtime}.containers.0.image`]: `registry.example.com/etcd/etcd-operator-runtime:${release}`,
        'Function/function-etcd.spec.package': `registry.example.com/etcd/function-etcd:${release}`,
      },
    ],
    [
      ['runtime.image=a.b/r@sha256:1', 'function.package=a.b/f@sha256:2', 'imagePullSecrets[0].name=login'],
      {
        [`${runtime}.containers.0.image`]: 'a.b/r@sha256:1',
        [`${runtime}.imagePullSecrets`]: [{ name: 'login' }],
        'Function/function-etcd.spec.package': 'a.b/f@sha256:2',
        'Function/function-etcd.spec.packagePullSecrets': [{ name: 'login' }],
      },
    ],
    [
      ['runtime.replicas=3', 'runtime.resources.limits.memory=1Gi', 'runtime.pod.priorityClassName=high'],
      {
        'Deployment/etcd-operator-runtime.spec.replicas': 3,
        [`${runtime}.containers.0.resources.limits.memory`]: '1Gi',
        [`${runtime}.priorityClassName`]: 'high',
      },
    ],
    [
      ['function.replicas=3', 'function.resources.limits.memory=1Gi', 'function.pod.nodeSelector.a=b'],
      {
        [`${functionPod}.replicas`]: 3,
        [`${functionPod}.template.spec.containers.0.resources.limits.memory`]: '1Gi',
        [`${functionPod}.template.spec.nodeSelector`]: { a: 'b' },
      },
    ],
    [
      ['etcdRepository=a.b:5000/etcd'],
      {
        [`${runtime}.containers.0.args`]: ['--etcd-repository=a.b:5000/etcd'],
        [`${step}.1.input.imageRepository`]: 'a.b:5000/etcd',
        [`${baseline}.limits.imageRepositories.0`]: 'a.b:5000/etcd',
      },
    ],
    [
      ['clusterDomain=corp.test'],
      {
        [`${step}.3.input.clusterDomain`]: 'corp.test',
        [`${baseline}.limits.certificateNames.1`]: '*.{namespace}.svc.corp.test',
      },
    ],
    [
      ['runtime.shards=3', 'runtime.maxRollouts=20'],
      {
        'Deployment/etcd-operator-runtime.spec.replicas': 5,
        [`${runtime}.containers.0.args`]: ['--shards=3', '--max-rollouts=20'],
        [`${runtime}.topologySpreadConstraints.1`]: {
          maxSkew: 1,
          topologyKey: 'topology.kubernetes.io/zone',
          whenUnsatisfiable: 'ScheduleAnyway',
          labelSelector: { matchLabels: { 'app.kubernetes.io/name': 'etcd-operator-runtime' } },
        },
      },
    ],
    [
      ['runtime.env[0].name=MALLOC_MMAP_THRESHOLD_', 'runtime.env[0].value=0x20000'],
      { [`${runtime}.containers.0.env.3.value`]: '0x20000' },
    ],
    [
      ['runtime.args={--workers=4}', 'nodeIdentity=true', 'tracing.endpoint=http://otel:4318'],
      {
        [`${runtime}.containers.0.args`]: ['--workers=4', '--node-identity'],
        [`${runtime}.containers.0.env.4`]: { name: 'OTEL_EXPORTER_OTLP_ENDPOINT', value: 'http://otel:4318' },
      },
    ],
    [
      ['storeProxy.url=http://proxy:3128', 'storeProxy.noProxy={.svc,10.0.0.0/8}', 'storeProxy.secretName=login'],
      {
        [`${runtime}.containers.0.args`]: [
          '--store-proxy=http://proxy:3128',
          '--store-no-proxy=.svc,10.0.0.0/8',
          '--store-proxy-secret=login',
        ],
      },
    ],
    [
      ['clusterDomain=corp.test', 'storeProxy.url=http://proxy:3128'],
      {
        [`${step}.3.input.clusterDomain`]: 'corp.test',
        [`${baseline}.limits.certificateNames.1`]: '*.{namespace}.svc.corp.test',
        [`${runtime}.containers.0.args`]: [
          '--store-proxy=http://proxy:3128',
          '--store-no-proxy=localhost,.svc,.corp.test',
        ],
      },
    ],
    [
      ['platformUserIDs=true'],
      {
        [`${runtime}.containers.0.args`]: ['--platform-user-ids'],
        [`${runtime}.securityContext.runAsUser`]: undefined,
        [`${runtime}.securityContext.runAsGroup`]: undefined,
        [`${functionPod}.template.spec.securityContext.runAsUser`]: undefined,
        [`${functionPod}.template.spec.securityContext.runAsGroup`]: undefined,
      },
    ],
    [['namespaces={shop,team-*}'], { [`${runtime}.containers.0.args`]: ['--clusters=@(shop|team-*)/*'] }],
    [['baseline=Enforce'], { [`${baseline}.mode`]: 'Enforce' }],
    [['baseline=None'], { 'EtcdPolicy/baseline': undefined }],
  ] as const) {
    test(`changes only the expected fields: ${values.join(', ')}`, async () => {
      const found = changes(
        defaults,
        Object.fromEntries(await rendered(...values.flatMap((value) => ['--set', value]))),
      );
      const digest = 'EtcdPolicy/baseline.metadata.annotations.etcd-operator.cozystack.io/chart-digest';
      assert.deepEqual(Object.fromEntries(Object.entries(found).filter(([path]) => path !== digest)), expected);
    });
  }

  test('adds the same monitors and alert rules as the plain manifests', async () => {
    const monitored = await rendered('--set', 'monitoring.enabled=true,monitoring.labels.release=prometheus');
    const added = [...monitored].filter(([key]) => !(key in defaults));
    const files = ['monitors', 'prometheusrule'].map((file) => join(root, `deploy/monitoring/${file}.yaml`));
    const expected = parseObjects((await Promise.all(files.map((file) => readFile(file, 'utf8')))).join('\n---\n'));
    const labels = { 'app.kubernetes.io/part-of': name, release: 'prometheus' };
    assert.ok(expected.size > 0);
    assert.deepEqual(
      Object.fromEntries(added),
      Object.fromEntries(
        [...expected].map(([key, { metadata, ...object }]) => [key, { ...object, metadata: { ...metadata, labels } }]),
      ),
    );
  });

  test('sets the ServiceAccounts that may write EtcdMembers, in any namespace', async () => {
    const text = await helm(
      ...['template', name, chart, '-n', 'databases', '--kube-version', versions.kubernetes],
      ...['--set', 'crossplane.namespace=upbound-system,crossplane.serviceAccount=xp'],
    );
    const accounts = [...new Set(text.match(/system:serviceaccount:[a-z:-]+/g))].sort();
    // The garbage collector only appears in the policy that holds it back until the last snapshot is stored.
    const expected = ['databases:etcd-operator-runtime', 'kube-system:generic-garbage-collector', 'upbound-system:xp'];
    assert.deepEqual(accounts, expected.map(account));
    assert.deepEqual(text.match(/.*(crossplane|etcd-operator)-system.*/g), null);
    assert.ok(text.includes('runtimeNamespace: databases'));
  });

  for (const [value, expectedError] of [
    ['replicas=3', /additional properties 'replicas' not allowed/],
    ['baseline=Warn', /baseline.*must be one of 'Audit', 'Enforce', 'None'/s],
    ['registry=https://ghcr.io/me', /registry.*does not match pattern/s],
    ['etcdRepository=quay.io/coreos/etcd:v3.6.16', /etcdRepository.*does not match pattern/s],
    ['runtime.shards=17', /shards.*maximum/s],
    ['runtime.shards=3,runtime.replicas=2', /each of the 3 shards needs a replica/],
    ['runtime.args={--shards=3},runtime.replicas=2', /each of the 3 shards needs a replica/],
    ['runtime.replicas=0', /replicas.*minimum/s],
    ['runtime.pod.containers[0].name=x', /additional properties 'containers' not allowed/],
  ] as const) {
    test(`is rejected if it is invalid or would have no effect: ${value}`, async () => {
      assert.match(await expectFailure(rendered('--set', value)), expectedError);
    });
  }
});

test('every supported Helm version renders the same objects', async () => {
  const expected = await rendered();
  for (const version of [helmVersions.oldest, helmVersions.newest]) {
    const other = await helmOfVersion(version);
    const text = await other('template', name, chart, '-n', systemNamespace, '--kube-version', oldestKubernetes);
    assert.deepEqual(parseObjects(text), expected, version);
  }
});

test('a copy without symbolic links, as Flux builds it from Git, is rejected regardless of values', async () => {
  await using copy = await mkdtempDisposable(join(tmpdir(), 'etcd-operator-chart-'));
  await cp(chart, copy.path, { recursive: true, filter: async (path) => !(await lstat(path)).isSymbolicLink() });
  for (const baseline of ['Audit', 'None']) {
    const args = ['--kube-version', versions.kubernetes, '--set', `baseline=${baseline}`];
    assert.match(
      await expectFailure(helm('template', name, copy.path, ...args)),
      /has no files in manifests.*OCI registry/,
    );
  }
});

test('Helm can pull a released chart from the registry it was pushed to', async (t) => {
  await ensureProgram('skopeo', 'skopeo', toStderr);
  await ensureProgram('docker-registry', 'docker-registry', toStderr);
  await using scratch = await mkdtempDisposable(join(tmpdir(), 'etcd-operator-chart-'));
  const address = `127.0.0.1:${(await freePorts(1))[0]}`;
  const config = join(scratch.path, 'registry.json');
  await writeFile(config, JSON.stringify({ version: '0.1', storage: { inmemory: {} }, http: { addr: address } }));
  const registry = spawn('docker-registry', ['serve', config], { stdio: 'ignore' });
  t.after(() => registry.kill('SIGKILL'));
  await eventually('the registry responds', () => fetch(`http://${address}/v2/`));

  const files = await manifestFiles(`${address}/etcd`, digests);
  for (const [file, content] of files) await writeFile(join(scratch.path, file), content);
  await pushChart(scratch.path, `${address}/etcd`, '--dest-tls-verify=false');
  const archive = `${name}-${release.slice(1)}.tgz`;
  for (const version of [helmVersions.oldest, helmVersions.newest]) {
    await rm(join(scratch.path, archive));
    const other = await helmOfVersion(version);
    const from = [`oci://${address}/etcd/${name}`, '--version', release.slice(1), '--plain-http'];
    await other('pull', ...from, '--destination', scratch.path);
    assert.deepEqual(await readFile(join(scratch.path, archive)), files.get(archive), version);
  }
});
