import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { ifKnown, known } from '../../cluster/observed.ts';
import { isOlder, MIN_VERSIONS } from '../version/model.ts';
import type { ObservedOperator, ObservedPrerequisites } from './installation.ts';
import { CHECK_EXIT_CODES, runChecks } from './model.ts';
import type { Check } from './result.ts';
import { checkText } from './text.ts';

const NOW = Date.parse('2026-01-01T00:00:10Z');
const crossplane = {
  ...{ namespace: 'crossplane-system', account: 'crossplane', image: 'xpkg.crossplane.io/crossplane:v2.4.0' },
  ...{ wanted: 1, ready: 1 },
};
const standard = {
  metadata: { name: 'standard', annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } },
  ...{ provisioner: 'x', volumeBindingMode: 'WaitForFirstConsumer', allowVolumeExpansion: true },
};

const prerequisites: ObservedPrerequisites = {
  now: NOW,
  client: 'v0.1.0',
  kubernetes: known('v1.35.4'),
  served: known(new Set(['apiextensions.crossplane.io/v2', 'etcd-operator.cozystack.io/v1alpha2'])),
  crossplane: known([crossplane]),
  certManager: known([]),
  storageClasses: known([standard]),
  zones: 3,
  domain: known('cluster.local'),
  isAdmin: known(true),
};
const operator: ObservedOperator = {
  missingKinds: known([]),
  composition: known({ clusterDomain: 'cluster.local' }),
  function: known({
    package: 'ghcr.io/etcd-operator/function-etcd:v0.1.0',
    conditions: ['Installed', 'Healthy'].map((type) => ({ type, status: 'True', reason: type })),
  }),
  runtime: known({ ...crossplane, image: 'ghcr.io/etcd-operator/etcd-operator-runtime:v0.1.0', wanted: 2, ready: 2 }),
  runtimeSeenAt: known('2026-01-01T00:00:00Z'),
  guardFor: known(['system:serviceaccount:crossplane-system:crossplane']),
  permissions: known([{ account: 'a', to: 'create pods', allowed: true }]),
  policies: known(1),
  certificateSets: known(0),
};

const missing = { known: false, missing: { what: '', why: 'you lack permission to list' } } as const;

const checksWithResult = (
  result: Check['result'],
  given: ObservedPrerequisites,
  installed: ObservedOperator | undefined,
): string[] =>
  runChecks(given, installed).groups.flatMap(({ checks }) =>
    checks.flatMap((check) => (check.result === result ? [check.name] : [])),
  );

describe('kubectl etcd check', () => {
  it('passes for a correct installation', () => {
    const report = runChecks(prerequisites, operator);
    assert.equal(report.result, 'Good', JSON.stringify(report, undefined, 1));
    assert.match(
      checkText({ width: 100, colours: false }, report),
      /^The operator is installed correctly\.\n\nKubernetes\n {2}ok /,
    );
  });

  it('detects each problem that stops the operator from working, and suggests a fix', () => {
    const { value: found } = operator.function as { value: { package: string } };
    const unhealthy = [{ type: 'Installed', status: 'False', reason: 'UnpackFailed', message: 'no such image' }];
    const cases: readonly [string, Partial<ObservedPrerequisites>, Partial<ObservedOperator>][] = [
      ['version', { kubernetes: known('v1.29.9') }, {}],
      ['API', { served: known(new Set(['etcd-operator.cozystack.io/v1alpha2'])) }, {}],
      ['version', { crossplane: known([{ ...crossplane, image: 'crossplane:v2.3.4' }]) }, {}],
      ['account', { crossplane: known([{ ...crossplane, namespace: 'upbound' }]) }, {}],
      ['default class', { storageClasses: known([]) }, {}],
      ['cert-manager', {}, { certificateSets: known(2) }],
      ['definitions', {}, { missingKinds: known(['EtcdDefrag']) }],
      ['composition', {}, { composition: known(undefined) }],
      ['function', {}, { function: known(undefined) }],
      ['function', {}, { function: known({ ...found, conditions: unhealthy }) }],
      ['runtime', {}, { runtime: known(undefined) }],
      ['runtime', {}, { runtime: known({ ...crossplane, wanted: 0, ready: 0 }) }],
      ['lease', {}, { runtimeSeenAt: known('2025-12-31T00:00:00Z') }],
      ['lease', {}, { runtimeSeenAt: known(undefined) }],
      ['rights', {}, { permissions: known([{ account: 'a', to: 'create pods', allowed: false }]) }],
      ['guard', {}, { guardFor: known(undefined) }],
    ];
    for (const [name, wrong, broken] of cases) {
      const given = [
        { ...prerequisites, ...wrong },
        { ...operator, ...broken },
      ] as const;
      assert.deepEqual(checksWithResult('Bad', ...given), [name], JSON.stringify([wrong, broken]));
      const report = runChecks(...given);
      assert.equal(CHECK_EXIT_CODES[report.result], 2);
      assert.match(checkText({ width: 100, colours: false }, report), /FAILED .*\n(?: +\S.*\n)*? +-> \w/);
    }
  });

  it('warns about a configuration that works but has drawbacks', () => {
    const early = { ...standard, volumeBindingMode: 'Immediate' };
    const cases: readonly [string, Partial<ObservedPrerequisites>, Partial<ObservedOperator>][] = [
      ['binding', { storageClasses: known([early]) }, {}],
      ['binding', { storageClasses: known([early]), zones: undefined }, {}],
      ['growth', { storageClasses: known([{ ...standard, allowVolumeExpansion: false }]) }, {}],
      ['default class', { storageClasses: known([{ ...standard, metadata: { name: 'other' } }]) }, {}],
      ['DNS domain', { domain: known('k8s.example.org') }, {}],
      ['policies', {}, { policies: known(0) }],
      [
        'cert-manager',
        { served: known(new Set([...(ifKnown(prerequisites.served) ?? []), 'cert-manager.io/v1'])) },
        {},
      ],
    ];
    for (const [name, wrong, broken] of cases) {
      const given = [
        { ...prerequisites, ...wrong },
        { ...operator, ...broken },
      ] as const;
      assert.deepEqual([checksWithResult('Warning', ...given), runChecks(...given).result], [[name], 'Warning']);
    }
    assert.deepEqual(
      checksWithResult('Warning', { ...prerequisites, storageClasses: known([early]), zones: 1 }, operator),
      [],
    );
  });

  it('checks for admin permissions only before the installation', () => {
    const tenant = { ...prerequisites, isAdmin: known(false) };
    assert.deepEqual(checksWithResult('Warning', tenant, undefined), ['your rights']);
    assert.deepEqual(checksWithResult('Warning', tenant, operator), []);
  });

  it('reports a check as unknown if a permission is missing, and still shows the rest', () => {
    const report = runChecks({ ...prerequisites, storageClasses: missing }, operator);
    assert.deepEqual([report.result, CHECK_EXIT_CODES[report.result]], ['Unknown', 1]);
    assert.match(
      checkText({ width: 100, colours: false }, report),
      /unknown +default class +you lack permission to list/,
    );
    assert.deepEqual(checksWithResult('Unknown', { ...prerequisites, storageClasses: missing }, operator), [
      'default class',
    ]);
    // Clusters that could not be counted may need cert-manager, which is not installed.
    assert.deepEqual(checksWithResult('Unknown', prerequisites, { ...operator, certificateSets: missing }), [
      'cert-manager',
    ]);
  });

  it('does not pass for an upgrade if the clusters cannot be read', () => {
    const { result, groups } = runChecks(prerequisites, operator, missing);
    assert.deepEqual([result, groups.at(-1)?.name], ['Unknown', 'Upgrade']);
  });

  it('suggests installing the operator only if it is not installed', () => {
    const text = (observed: ObservedPrerequisites): string =>
      checkText({ width: 200, colours: false }, runChecks(observed, undefined));
    assert.match(text(prerequisites), /Next +the operator is already installed/);
    const served = known(new Set(['apiextensions.crossplane.io/v2']));
    assert.match(text({ ...prerequisites, served }), /Next +install the operator/);
  });

  it('checks only the prerequisites before the installation', () => {
    const served = known(new Set(['apiextensions.crossplane.io/v2']));
    const early = runChecks({ ...prerequisites, served }, undefined);
    assert.deepEqual(
      [early.result, early.groups.map(({ name }) => name)],
      ['Good', ['Kubernetes', 'Crossplane', 'Storage']],
    );
    const absent = { ...operator, certificateSets: missing, guardFor: missing };
    assert.deepEqual(checksWithResult('Bad', { ...prerequisites, served }, absent), ['installed']);
    assert.deepEqual(checksWithResult('Unknown', { ...prerequisites, served }, absent), []);
    const elsewhere = { ...prerequisites, served, crossplane: known([{ ...crossplane, namespace: 'upbound' }]) };
    assert.deepEqual(checksWithResult('Warning', elsewhere, undefined), ['account']);
  });

  it('requires the same versions as the Helm chart, the packages and the installation guide', async () => {
    const read = (path: string) => readFile(join(import.meta.dirname, '../../..', path), 'utf8');
    const { kubernetes, crossplane: needed } = MIN_VERSIONS;
    assert.ok((await read('deploy/chart/Chart.yaml')).includes(`kubeVersion: '>=${kubernetes}.0-0'`));
    assert.ok((await read('deploy/chart/templates/preflight.yaml')).includes(`$needed := "${needed}"`));
    for (const path of ['deploy/configuration/crossplane.yaml', 'functions/package/crossplane.yaml']) {
      assert.ok((await read(path)).includes(`version: '>=v${needed}.0-0'`), path);
    }
    const page = await read('docs/getting-started/installation.md');
    assert.ok(page.includes(`| Kubernetes | ${kubernetes} or later |`));
    assert.ok(page.includes(`| Crossplane | ${needed} or later |`));
  });

  it('compares versions numerically', () => {
    assert.deepEqual(
      ['v2.10.0', '2.3.0', 'v2.2.9', '1.20', 'latest'].map((version) => isOlder(version, '2.3')),
      [false, false, true, true, undefined],
    );
  });
});
