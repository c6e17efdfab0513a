/** What install.sh decides, with scripts in place of kubectl and Helm. test/acceptance/release.test.ts runs it for real. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempDisposable, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { versions } from '../scripts/lib/versions.ts';
import { imagePrefix, release } from '../scripts/release/names.ts';

/** @param answers `case` branches for the arguments of kubectl. It prints nothing for other `get` commands. */
const install = async (answers: string, args: readonly string[] = [], helmVersion = 'v3.20.2') => {
  await using bin = await mkdtempDisposable(join(tmpdir(), 'install-'));
  const log = join(bin.path, 'log');
  const script = (name: string, body: string) =>
    writeFile(join(bin.path, name), `#!/bin/sh\n${body}\n`, { mode: 0o755 });
  await script('kubectl', `case "$*" in ${answers} create*) cat >/dev/null; echo created ;; esac`);
  await script('helm', `if [ "$1" = version ]; then echo ${helmVersion}; else echo "$*" >>${log}; fi`);
  await writeFile(log, '');
  const env = { PATH: `${bin.path}:/usr/bin:/bin` };
  const { status, stderr } = spawnSync('sh', [join(import.meta.dirname, 'install.sh'), ...args], {
    env,
    encoding: 'utf8',
  });
  return { status, stderr, helm: (await readFile(log, 'utf8')).split('\n').slice(0, -1) };
};

test('an empty cluster gets the tested versions of Crossplane and cert-manager, and then this release', async () => {
  const { status, helm } = await install('', ['--set', 'baseline=Enforce']);
  assert.deepEqual([status, helm.length], [0, 3]);
  assert.ok(helm[0]?.includes(`/crossplane-${versions.crossplane}.tgz `));
  assert.ok(helm[1]?.includes(`/cert-manager --version=v${versions.certManager} `));
  assert.ok(helm[2]?.includes(`oci://${imagePrefix}/etcd-operator --version=${release.slice(1)} `));
  assert.match(helm[2] ?? '', /--wait --set baseline=Enforce$/);
  assert.equal((await install('', ['--prerequisites'])).helm.length, 2);
});

test('an existing Crossplane or cert-manager is left alone, even if it has not started yet', async () => {
  for (const crossplane of ['"get crd composite"*', '"get deployments"*']) {
    const { helm } = await install(`${crossplane} | "get crd certificates"*) echo found ;;`, [], 'v4.2.0');
    assert.match(helm.join('\n'), /^upgrade --install etcd-operator .* --server-side=true --force-conflicts$/);
  }
});

test('nothing is installed on an error, beside the other operator, or with a flag that kubectl would not follow', async () => {
  for (const [answers, args, message] of [
    ['get*) echo refused >&2; exit 1 ;;', [], /refused/],
    ['"get crd etcdclusters"*name) echo found ;;', [], /migration/],
    ['*ownerReferences*) echo CompositeResourceDefinition ;; get*) echo found ;;', [], /another namespace/],
    ['', ['--kube-context=other'], /not supported/],
  ] as const) {
    const { status, stderr, helm } = await install(answers, args);
    assert.deepEqual([status, helm], [1, []]);
    assert.match(stderr, message);
  }
});
