/** Runs the single-executable build of `kubectl etcd` for this machine, with no other files next to it. */
import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { API_VERSION } from '../../../api/names.ts';
import { run } from '../../../scripts/lib/command.ts';
import { architecture } from '../../../scripts/release/image-archive.ts';
import { release } from '../../../scripts/release/names.ts';
import { nodeBinary } from '../../../scripts/release/node-binaries.ts';
import { singleExecutable } from '../../../scripts/release/plugin-files.ts';
import { startFakeKube } from '../../tools/fakes/fake-kube.ts';

test('the single executable includes all commands, even lazily loaded ones', async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'executable-'));
  const fake = await startFakeKube();
  t.after(() => Promise.all([fake.close(), rm(directory, { recursive: true })]));
  const node = await readFile(await nodeBinary(architecture === 'arm64' ? 'linux/arm64' : 'linux/amd64'));
  const program = await singleExecutable(node);
  assert.ok(program.equals(await singleExecutable(node)), 'the build is not reproducible');
  const binary = join(directory, 'kubectl-etcd');
  await writeFile(binary, program, { mode: 0o755 });
  const config = {
    'current-context': 'one',
    contexts: [{ name: 'one', context: { cluster: 'one', user: 'me', namespace: 'team-a' } }],
    clusters: [{ name: 'one', cluster: { server: fake.url } }],
    users: [{ name: 'me', user: {} }],
  };
  await writeFile(join(directory, 'config'), JSON.stringify(config));
  // A fake kubectl that echoes the input of a dry run.
  await writeFile(join(directory, 'kubectl'), '#!/bin/sh\ncat\n', { mode: 0o755 });
  const etcdCluster = {
    apiVersion: API_VERSION,
    kind: 'EtcdCluster',
    metadata: { name: 'new' },
    spec: { version: '3.6.16' },
  };
  await writeFile(join(directory, 'claim.json'), JSON.stringify(etcdCluster));
  const env = { HOME: directory, KUBECONFIG: join(directory, 'config'), PATH: `${directory}:/usr/bin:/bin` };
  const runPlugin = (...args: string[]): Promise<string> => run([binary, ...args], { cwd: directory, env });
  assert.equal(await runPlugin('version', '--client'), `kubectl-etcd  ${release}\n`);
  assert.match(await runPlugin('plan', '-f', 'claim.json'), /^This creates a new cluster new with etcd 3\.6\.16/);
});
