/**
 * Evaluates our objects with the libraries that Flux's controllers use, and checks the results against
 * docs/guides/flux.md, using the expressions recommended there.
 */
import assert from 'node:assert/strict';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { before, test } from 'node:test';
import { parse } from 'yaml';
import {
  healthChecksDirectory,
  type LiveObject,
  readYaml,
  runHealthCheck,
} from '../../../deploy/argocd/health.fixture.ts';
import { binaryPath, builds, ensureBuilds } from '../../../scripts/lib/builds.ts';
import { run } from '../../../scripts/lib/command.ts';
import { root } from '../../../scripts/release/bundle.ts';

type Expressions = { readonly kind: string; readonly failed: string; readonly current: string };

/** The status that Flux computes for an object, with and without the expressions for its kind. */
type Verdict = { readonly expressed: string; readonly plain: string };

const page = await readFile(join(root, 'docs/guides/flux.md'), 'utf8');
const [, manifest = ''] = /```yaml\n(apiVersion: kustomize[\s\S]*?)```/.exec(page) ?? [];
const { spec } = parse(manifest) as { spec: { healthCheckExprs: Expressions[] } };

/** Flux's status for each Argo CD health check fixture of this kind, keyed by file name. */
const evaluateFixtures = async (kind: string): Promise<Record<string, Verdict>> => {
  const expressions = spec.healthCheckExprs.find((listed) => listed.kind === kind);
  assert.ok(expressions, `docs/guides/flux.md has no expressions for ${kind}`);
  const files = (await readdir(join(healthChecksDirectory, kind, 'testdata'))).sort();
  const objects = await Promise.all(
    files.map((file) => readYaml<LiveObject>(healthChecksDirectory, kind, 'testdata', file)),
  );
  const input = JSON.stringify({ expressions, objects });
  const verdicts = JSON.parse(await run([binaryPath(builds.fluxStatus, 'flux-status')], { input })) as Verdict[];
  return Object.fromEntries(files.map((file, index) => [file.replace('.yaml', ''), verdicts[index] as Verdict]));
};

/** The rows of the table in docs/reference/gitops-health.md that compares Argo CD with Flux, each with an object in that state. */
const STATES = {
  'was just applied': 'applied',
  'is bootstrapping': 'forming',
  'has an unreconciled spec change': 'changed',
  'is scaling up': 'resizing',
  'is rolling out new options': 'rolling-out',
  'matches its spec': 'healthy',
  'is paused': 'paused',
  'has `spec.suspend` and no pending change': 'suspended',
  'serves, but needs your decision': 'rollout-held',
  'has a rejected spec': 'upgrade-refused',
  'cannot run with a [bad commit](../guides/failed-changes.md)': 'rollout-failed',
  'has lost one of three nodes': 'node-lost',
  'has lost quorum, and offers a recovery': 'quorum-lost',
  'has no healthy backup': 'backup-failed',
};

before(() => ensureBuilds([builds.fluxStatus]));

test('docs/reference/gitops-health.md lists the Argo CD and Flux status of each cluster state', async () => {
  const verdicts = await evaluateFixtures('EtcdCluster');
  const rows = await Promise.all(
    Object.entries(STATES).map(async ([state, file]) => {
      const { status } = runHealthCheck(
        await readYaml<LiveObject>(healthChecksDirectory, 'EtcdCluster/testdata', `${file}.yaml`),
      );
      return `| ${state} | \`${status}\` | \`${verdicts[file]?.expressed}\` |`;
    }),
  );
  const health = await readFile(join(root, 'docs/reference/gitops-health.md'), 'utf8');
  const [, written = ''] = /\| The cluster \| Argo CD \| Flux \|\n\|---\|---\|---\|\n((?:\|.*\n)+)/.exec(health) ?? [];
  assert.deepEqual(written.trimEnd().split('\n'), rows);
});

test('without the expressions, only new and paused clusters get a different status', async () => {
  const verdicts = Object.entries(await evaluateFixtures('EtcdCluster'));
  const differing = verdicts.filter(([, { plain, expressed }]) => plain !== expressed);
  assert.deepEqual(differing, [
    ['applied', { plain: 'Current', expressed: 'Unknown' }],
    ['paused', { plain: 'InProgress', expressed: 'Current' }],
  ]);
});

test('Flux reports a failed snapshot or restore only with the expressions', async () => {
  const failed = { expressed: 'Failed', plain: 'InProgress' };
  const complete = { expressed: 'Current', plain: 'Current' };
  const snapshots = await evaluateFixtures('EtcdSnapshot');
  assert.deepEqual([snapshots.failed, snapshots.complete], [failed, complete]);
  const restores = await evaluateFixtures('EtcdRestore');
  assert.deepEqual([restores.refused, restores.complete], [failed, complete]);
});

test('an obsolete restore does not fail the health check', async () => {
  assert.equal((await evaluateFixtures('EtcdRestore')).obsolete?.expressed, 'Current');
});

test('with the expressions, Flux waits until an EtcdUser is ready, unless its cluster is paused', async () => {
  const verdicts = await evaluateFixtures('EtcdUser');
  const current = Object.keys(verdicts).filter((file) => verdicts[file]?.expressed === 'Current');
  assert.deepEqual(current, ['paused', 'ready']);
});
