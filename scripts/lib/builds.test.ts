import assert from 'node:assert/strict';
import { mkdtempDisposable, readdir, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { neededBuilds } from '../../test/tools/cluster/lifecycle.ts';
import { withEnv } from '../../test/tools/with-env.ts';
import {
  buildDirectory,
  builds,
  builtName,
  ensureEtcd,
  etcdBuild,
  firstCached,
  type GoBuild,
  preferReadyMade,
} from './builds.ts';
import { publishedReplacements, stagingModules } from './modules.ts';

test("stagingModules finds each staging module of Kubernetes' go.mod once, in blocks and in single lines", () => {
  const goMod = `module k8s.io/kubernetes
replace k8s.io/single => ./staging/src/k8s.io/single
replace (
	k8s.io/client-go => ./staging/src/k8s.io/client-go
	k8s.io/api => ./staging/src/k8s.io/api
	k8s.io/api => ./staging/src/k8s.io/api
	example.org/other => ./staging/other
	k8s.io/elsewhere => ../elsewhere
)
`;
  assert.deepEqual(stagingModules(goMod), ['k8s.io/api', 'k8s.io/client-go', 'k8s.io/single']);
});

test('publishedReplacements returns block and single-line directives, except those that point to a directory', () => {
  const goMod = `module example.org/program
require example.org/a v1.0.0
replace (
	// A comment.
	example.org/a => example.org/a v1.2.0
	example.org/b => example.org/fork v0.1.0 // Another one.
)
replace example.org/c v1.0.0 => example.org/c v1.1.0
replace example.org/program/part => ./part
`;
  assert.deepEqual(publishedReplacements(goMod), [
    'replace example.org/a => example.org/a v1.2.0',
    'replace example.org/b => example.org/fork v0.1.0',
    'replace example.org/c v1.0.0 => example.org/c v1.1.0',
  ]);
});

test('builtName returns the last element of the package path, ignoring a major version suffix', () => {
  assert.equal(builtName('go.etcd.io/etcd/server/v3'), 'server');
  assert.equal(builtName('k8s.io/kubernetes/cmd/kubelet'), 'kubelet');
  assert.equal(builtName('./coredns'), 'coredns');
});

test('the binaries of one build have distinct names, so none overwrites another', () => {
  for (const build of [...Object.values(builds), etcdBuild('3.6.16')]) {
    const names = Object.values(build.programs).map((path: string) => builtName(path));
    assert.equal(new Set(names).size, names.length, build.name);
  }
});

test('each etcd version has its own directory, so two versions can be tested at once', () => {
  assert.notEqual(buildDirectory(etcdBuild('3.5.35')), buildDirectory(etcdBuild('3.6.16')));
});

test('an invalid etcd version is rejected before a build starts', async () => {
  for (const version of ['v3.6.16', '3.6', 'latest', '3.6.16; rm -rf /']) {
    await assert.rejects(ensureEtcd(version), /is not an etcd version; use the form 3\.6\.16/);
  }
});

test('add-ons are built only when requested', () => {
  const names = neededBuilds([]).map((build) => build.name);
  assert.ok(!names.includes('cert-manager') && !names.includes('versitygw') && !names.includes('argocd'));
  assert.ok(neededBuilds(['cert-manager', 's3', 'argocd']).length === names.length + 3);
});

test('of several versions, a cached one is preferred, then one that need not be compiled, then the first', async () => {
  await using scratch = await mkdtempDisposable(join(tmpdir(), 'ready-made-'));
  const micromamba = `#!/bin/sh
    while [ "$1" != --prefix ]; do shift; done
    [ "$3" != tool==4 ] && [ "$3" != tool==3 ] && /bin/mkdir -p "$2/bin" && echo > "$2/bin/tool"`;
  await writeFile(join(scratch.path, 'micromamba'), micromamba, { mode: 0o755 });
  const tool = (version: number): GoBuild => ({
    name: 'tool',
    version: String(version),
    graph: { name: 'tool', modules: [] },
    programs: { tool: 'example.org/tool' },
    conda: ['tool'],
  });
  const choose = async (first: number, ...others: number[]): Promise<string> =>
    (await preferReadyMade([tool(first), ...others.map(tool)], () => {})).version;
  await withEnv({ PATH: scratch.path, ETCD_OPERATOR_CACHE: scratch.path, ETCD_OPERATOR_DOWNLOADS: '' }, async () => {
    assert.equal(await choose(4, 3), '4');
    assert.equal(firstCached([tool(4), tool(1)]).version, '4');
    assert.equal(await choose(4, 1, 2), '1');
    assert.equal(await choose(4, 2, 1), '1');
    assert.equal(firstCached([tool(4), tool(1)]).version, '1');
  });
  assert.deepEqual(await readdir(join(scratch.path, 'etcd-operator')), ['tool-1']);
});
