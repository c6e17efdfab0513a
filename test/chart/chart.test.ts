/** Checks the Helm chart: what it installs, which values it refuses, and what an uninstallation leaves. */
import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { parse, parseAllDocuments } from 'yaml';
import { checksumLine } from '../../deploy/archive.ts';
import { root } from '../../deploy/bundle.ts';
import { manifestFiles } from '../../deploy/manifest-files.ts';
import { release, systemNamespace } from '../../deploy/names.ts';
import { buildFolder, builds, ensureBuilds, programPath } from '../cluster/builds.ts';
import { CommandFailed, run } from '../cluster/command.ts';
import { versions } from '../cluster/versions.ts';
import { type ApiServer, startApiServer } from '../schema/apiserver.ts';

const chart = join(root, 'deploy/chart');
const name = 'etcd-operator';
const DEFINITION = 'etcdclusters.etcd-operator.cozystack.io';

type Manifest = {
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly annotations?: Readonly<Record<string, string>>;
  };
};

await ensureBuilds([builds.helm, builds.kubernetes, builds.crossplane]);
const helm = (...args: string[]): Promise<string> => run([programPath(builds.helm, 'helm'), ...args]);

const objectsOf = (yaml: string): Map<string, Manifest> =>
  new Map(
    parseAllDocuments(yaml)
      .map((document) => document.toJS() as Manifest | null)
      .filter((object) => object !== null)
      .map((object) => [`${object.kind}/${object.metadata.name}`, object]),
  );

/** What Helm would apply with these arguments. */
const rendered = async (...args: string[]): Promise<Map<string, Manifest>> =>
  objectsOf(await helm('template', name, chart, '-n', systemNamespace, '--kube-version', versions.kubernetes, ...args));

const refusal = async (answer: Promise<unknown>): Promise<string> => {
  const error = await answer.then(
    () => assert.fail('Helm did not refuse it'),
    (reason: unknown) => reason,
  );
  assert.ok(error instanceof CommandFailed, String(error));
  return error.stderr;
};

describe('without values, the chart', async () => {
  const chosen = await rendered();

  test('installs what kustomize installs', async () => {
    const kustomize = await run([programPath(builds.kubernetes, 'kubectl'), 'kustomize', join(root, 'deploy')]);
    const expected = objectsOf(kustomize);
    // Helm makes the namespace by --create-namespace. Kustomize leaves the baseline to a second command.
    assert.ok(expected.delete(`Namespace/${systemNamespace}`));
    const { 'EtcdPolicy/baseline': baseline, ...others } = Object.fromEntries(chosen);
    assert.ok(baseline);
    assert.deepEqual(Object.keys(others).sort(), [...expected.keys()].sort());
    for (const [key, object] of expected) {
      const { annotations, ...metadata } = others[key]?.metadata ?? assert.fail();
      const { namespace } = object.metadata;
      // Helm puts an object without a namespace into that of the release.
      assert.deepEqual({ ...others[key], metadata: { ...(namespace && { namespace }), ...metadata } }, object, key);
    }
  });

  test('keeps each definition and each policy when it is uninstalled, since data would be lost with them', () => {
    const kept = [...chosen].filter(([, { metadata }]) => metadata.annotations?.['helm.sh/resource-policy'] === 'keep');
    const vital = [...chosen.keys()].filter((key) => /Definition|^ValidatingAdmission/.test(key));
    assert.ok(vital.includes(`CompositeResourceDefinition/${DEFINITION}`));
    assert.deepEqual(
      kept.map(([key]) => key),
      vital,
    );
  });

  test('has the version of this release', async () => {
    const { version, appVersion } = parse(await helm('show', 'chart', chart)) as Record<string, string>;
    assert.deepEqual([`v${version}`, appVersion], [release, release]);
  });
});

test('the archive of a release has the same chart, and the same commit gives the same bytes', async () => {
  const digests = { 'etcd-operator-runtime': 'sha256:1', 'function-etcd': 'sha256:2' };
  const [files, again] = [await manifestFiles('a.b/c', digests), await manifestFiles('a.b/c', digests)];
  assert.deepEqual(again, files);
  const folder = await mkdtemp(join(tmpdir(), 'etcd-operator-chart-'));
  try {
    for (const [file, content] of files) await writeFile(join(folder, file), content);
    const sums = [...files].map(([file, content]) => checksumLine(file, content)).join('');
    await run(['sha256sum', '--check'], { cwd: folder, input: sums });
    const archive = join(folder, `etcd-operator-${release.slice(1)}.tgz`);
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
    await rm(folder, { recursive: true });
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
  const usual = Object.fromEntries(await rendered());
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
      ['runtime.args={--workers=4}', 'nodeIdentity=true', 'tracing.endpoint=http://otel:4318'],
      {
        [`${runtime}.containers.0.args`]: ['--workers=4', '--node-identity'],
        [`${runtime}.containers.0.env.1`]: { name: 'OTEL_EXPORTER_OTLP_ENDPOINT', value: 'http://otel:4318' },
      },
    ],
    [['namespaces={shop,team-*}'], { [`${runtime}.containers.0.args`]: ['--clusters=@(shop|team-*)/*'] }],
    [['baseline=Enforce'], { [`${baseline}.mode`]: 'Enforce' }],
    [['baseline=None'], { 'EtcdPolicy/baseline': undefined }],
  ] as const) {
    test(`changes only what it names: ${values.join(', ')}`, async () => {
      const found = changes(usual, Object.fromEntries(await rendered(...values.flatMap((value) => ['--set', value]))));
      const digest = 'EtcdPolicy/baseline.metadata.annotations.etcd-operator.cozystack.io/chart-digest';
      assert.deepEqual(Object.fromEntries(Object.entries(found).filter(([path]) => path !== digest)), expected);
    });
  }

  test('adds monitors and alert rules, as kubectl would apply them', async () => {
    const monitored = await rendered('--set', 'monitoring.enabled=true,monitoring.labels.release=prometheus');
    const added = [...monitored].filter(([key]) => !(key in usual));
    const files = ['monitors', 'prometheusrule'].map((file) => join(root, `deploy/monitoring/${file}.yaml`));
    const expected = objectsOf((await Promise.all(files.map((file) => readFile(file, 'utf8')))).join('\n---\n'));
    const labels = { 'app.kubernetes.io/part-of': name, release: 'prometheus' };
    assert.ok(expected.size > 0);
    assert.deepEqual(
      Object.fromEntries(added),
      Object.fromEntries(
        [...expected].map(([key, { metadata, ...object }]) => [key, { ...object, metadata: { ...metadata, labels } }]),
      ),
    );
  });

  test('names the accounts that may write members, wherever they are', async () => {
    const text = await helm(
      ...['template', name, chart, '-n', 'databases', '--kube-version', versions.kubernetes],
      ...['--set', 'crossplane.namespace=upbound-system,crossplane.serviceAccount=xp'],
    );
    const accounts = [...new Set(text.match(/system:serviceaccount:[a-z:-]+/g))].sort();
    assert.deepEqual(accounts, ['databases:etcd-operator-runtime', 'upbound-system:xp'].map(account));
    assert.deepEqual(text.match(/.*(crossplane|etcd-operator)-system.*/g), null);
    assert.ok(text.includes('runtimeNamespace: databases'));
  });

  for (const [value, complaint] of [
    ['replicas=3', /additional properties 'replicas' not allowed/],
    ['baseline=Warn', /baseline.*must be one of 'Audit', 'Enforce', 'None'/s],
    ['registry=https://ghcr.io/me', /registry.*does not match pattern/s],
    ['etcdRepository=quay.io/coreos/etcd:v3.6.16', /etcdRepository.*does not match pattern/s],
    ['runtime.replicas=0', /replicas.*minimum/s],
    ['runtime.pod.containers[0].name=x', /additional properties 'containers' not allowed/],
  ] as const) {
    test(`is refused if it would have no effect or a wrong one: ${value}`, async () => {
      assert.match(await refusal(rendered('--set', value)), complaint);
    });
  }
});

describe('at an API server', () => {
  let server: ApiServer;
  before(async () => {
    server = await startApiServer();
  });
  after(() => server[Symbol.asyncDispose]());

  const onServer = (...args: string[]): Promise<string> =>
    helm(
      ...args,
      '--kubeconfig',
      server.kubeconfig,
      '--namespace',
      systemNamespace,
      '--qps=1000',
      '--burst-limit=1000',
    );
  const install = (...args: string[]): Promise<string> =>
    onServer('upgrade', '--install', name, chart, '--create-namespace', '--take-ownership', ...args);
  const field = (object: string, path: string): Promise<string> =>
    server.kubectl('get', object, '-o', `jsonpath={${path}}`);
  /** Only the object: no controller runs here. */
  const crossplane = (version: string): Promise<unknown> =>
    server.apply('/apis/apps/v1/namespaces/crossplane-system/deployments/crossplane', 'test', {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name: 'crossplane' },
      spec: {
        selector: { matchLabels: { app: 'crossplane' } },
        template: {
          metadata: { labels: { app: 'crossplane' } },
          spec: {
            serviceAccountName: 'crossplane',
            containers: [{ name: 'crossplane', image: `xpkg.crossplane.io/crossplane/crossplane:${version}` }],
          },
        },
      },
    });

  test('the chart says what is missing before it installs anything', async () => {
    assert.match(await refusal(install()), /this cluster has no Crossplane 2: install Crossplane 2.3 or later first/);
    await server.kubectl('apply', '--server-side', '-f', join(buildFolder(builds.crossplane), 'crds'));
    await server.kubectl('create', 'namespace', 'crossplane-system');
    assert.match(await refusal(install()), /no Deployment in the namespace crossplane-system runs as .* crossplane/);
    await crossplane('v2.2.1');
    assert.match(await refusal(install()), /runs Crossplane v2.2.1: upgrade Crossplane to 2.3 or later first/);
    assert.equal(
      await server.kubectl('get', 'crd', 'etcdmembers.etcd-operator.cozystack.io', '--ignore-not-found'),
      '',
    );
    await crossplane(`v${versions.crossplane}`);
  });

  test('one command installs all, the policy baseline too', async () => {
    await install();
    assert.equal(await field('etcdpolicy/baseline', '.spec.mode'), 'Audit');
  });

  test('an upgrade makes the baseline again only if it changes, since it is absent for a moment', async () => {
    const first = await field('etcdpolicy/baseline', '.metadata.uid');
    await install();
    assert.equal(await field('etcdpolicy/baseline', '.metadata.uid'), first);
    await install('--set', 'baseline=Enforce');
    assert.equal(await field('etcdpolicy/baseline', '.spec.mode'), 'Enforce');
  });

  test('an upgrade keeps what a person has changed in the baseline', async () => {
    const turn = (mode: string): Promise<string> =>
      server.kubectl('patch', 'etcdpolicy/baseline', '--type=merge', '-p', JSON.stringify({ spec: { mode } }));
    const first = await field('etcdpolicy/baseline', '.metadata.uid');
    await install('--set', 'baseline=Enforce');
    await turn('Audit');
    await install('--set', 'baseline=Enforce,etcdRepository=a.b/etcd');
    assert.equal(await field('etcdpolicy/baseline', '.metadata.uid'), first);
    assert.equal(await field('etcdpolicy/baseline', '.spec.mode'), 'Audit');
    await turn('Enforce');
  });

  test('an uninstallation keeps the definitions, and the next installation brings them up to date', async () => {
    const columns = '.spec.versions[0].additionalPrinterColumns[*].name';
    const uid = await field(`xrd/${DEFINITION}`, '.metadata.uid');
    const current = await field(`xrd/${DEFINITION}`, columns);
    const older = '[{"op": "remove", "path": "/spec/versions/0/additionalPrinterColumns"}]';
    await server.kubectl('patch', `xrd/${DEFINITION}`, '--type=json', '-p', older);
    await onServer('uninstall', name);
    assert.equal(await server.kubectl('get', 'functions.pkg.crossplane.io', '-o', 'name'), '');
    assert.equal(await field(`xrd/${DEFINITION}`, '.metadata.uid'), uid);
    await install();
    assert.equal(await field(`xrd/${DEFINITION}`, '.metadata.uid'), uid);
    assert.equal(await field(`xrd/${DEFINITION}`, columns), current);
  });

  test('the chart leaves a baseline alone that a person has made', async () => {
    await server.kubectl('annotate', 'etcdpolicy/baseline', 'etcd-operator.cozystack.io/chart-digest-');
    const plan = await install('--dry-run=server', '--set', 'baseline=Enforce');
    assert.deepEqual(plan.match(/^kind: EtcdPolicy$/m), null);
    assert.match(
      plan,
      /^The EtcdPolicy "baseline" of this cluster is not as this chart made it.* Its mode is Audit\.$/m,
    );
  });

  test('the release fits into a Secret, which may have 1 MiB', async () => {
    const release = await server.kubectl(
      ...['-n', systemNamespace, 'get', 'secrets', '-l', 'owner=helm,status=deployed'],
      ...['-o', 'jsonpath={.items[*].data.release}'],
    );
    const bytes = Buffer.from(release, 'base64').length;
    assert.ok(bytes > 0 && bytes < 700_000, `it has ${bytes} bytes`);
  });
});
