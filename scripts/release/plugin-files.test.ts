import assert from 'node:assert/strict';
import { mkdir, mkdtemp, readdir, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { after, before, test } from 'node:test';
import { parse } from 'yaml';
import manifest from '../../package.json' with { type: 'json' };
import { run } from '../lib/command.ts';
import { nodePackages } from './node-binaries.ts';
import { launcher } from './plugin.ts';
import { krewManifest, npmPackage, withoutSignature } from './plugin-files.ts';

let directory: string;
before(async () => {
  directory = await mkdtemp(join(tmpdir(), 'plugin-files-'));
});
after(() => rm(directory, { recursive: true }));

const env = { ...process.env, PATH: `${dirname(process.execPath)}${delimiter}${process.env.PATH}` };

test('the npm package is reproducible and installs both executables', async () => {
  const [archive, again] = [await npmPackage(), await npmPackage()];
  assert.ok(archive.equals(again));
  const file = join(directory, 'package.tgz');
  await writeFile(file, archive);
  await run(
    ['npm', 'install', '--global', '--offline', '--prefix', directory, '--cache', join(directory, 'cache'), file],
    {
      env,
    },
  );
  const program = (name: string): string => join(directory, 'bin', name);
  const version = await run([program('kubectl-etcd'), 'version', '--client'], { env });
  assert.equal(version, `kubectl-etcd  v${manifest.version}\n`);
  assert.equal(await run([program('etcd-migrate'), 'version'], { env }), version);
  assert.match(await run([program('kubectl_complete-etcd'), 'stat'], { env }), /^status\t/);
});

test('"npm run plugin" installs a plugin that needs neither the Node.js in the PATH nor the checkout', async () => {
  const [bin, outdated] = [join(directory, 'installed'), join(directory, 'outdated')];
  await mkdir(outdated);
  await writeFile(join(outdated, 'node'), '#!/bin/sh\necho "this Node.js is too old" >&2; exit 1\n', { mode: 0o755 });
  await run([process.execPath, join(import.meta.dirname, 'plugin.ts'), '--to', bin]);
  const asUser = { env: { PATH: [bin, outdated, '/usr/bin', '/bin'].join(delimiter) }, cwd: directory };
  assert.equal(await run(['kubectl-etcd', 'version', '--client'], asUser), `kubectl-etcd  v${manifest.version}\n`);
  assert.match(await run(['etcd-migrate', '--help'], asUser), /^Usage: kubectl etcd migrate/);
  assert.match(await run(['kubectl_complete-etcd', 'stat'], asUser), /^status\t/);
  for (const entry of await readdir(bin, { withFileTypes: true })) assert.ok(entry.isFile(), entry.name);
});

test('the macOS launcher uses the Node.js next to it, even when called through a symlink', async () => {
  const [archive, bin] = [join(directory, 'archive'), join(directory, 'links')];
  for (const path of [archive, bin]) await mkdir(path);
  await writeFile(join(archive, 'kubectl-etcd'), launcher('node'), { mode: 0o755 });
  await writeFile(join(archive, 'kubectl-etcd.cjs'), 'console.log(process.execPath, process.argv.slice(2))');
  await symlink(process.execPath, join(archive, 'node'));
  await symlink(join(archive, 'kubectl-etcd'), join(bin, 'kubectl-etcd'));
  const printed = await run([join(bin, 'kubectl-etcd'), 'a b', 'c'], { env: { PATH: '/usr/bin:/bin' } });
  assert.equal(printed, `${process.execPath} [ 'a b', 'c' ]\n`);
});

test("krew's manifest names each archive with its digest", () => {
  const archives = new Map([
    ['linux/arm64', Buffer.from('a')],
    ['windows/amd64', Buffer.from('')],
  ] as const);
  const { spec } = parse(krewManifest(archives, 'https://a.test/v1')) as { spec: { platforms: unknown[] } };
  assert.deepEqual(spec.platforms, [
    {
      selector: { matchLabels: { os: 'linux', arch: 'arm64' } },
      uri: `https://a.test/v1/kubectl-etcd-v${manifest.version}-linux-arm64.tar.gz`,
      sha256: 'ca978112ca1bbdcafac231b39a23dc4da786eff8147c4e72b9807785afee48bb',
      bin: 'kubectl-etcd',
    },
    {
      selector: { matchLabels: { os: 'windows', arch: 'amd64' } },
      uri: `https://a.test/v1/kubectl-etcd-v${manifest.version}-windows-amd64.tar.gz`,
      sha256: 'e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855',
      bin: 'kubectl-etcd.exe',
    },
  ]);
});

test('withoutSignature removes a Windows signature and its directory entry', () => {
  const program = Buffer.alloc(600, 1);
  program.writeUInt32LE(64, 0x3c);
  program.write('PE\0\0', 64, 'latin1');
  program.writeUInt16LE(0x20b, 64 + 24);
  const entry = 64 + 24 + 112 + 32;
  program.writeUInt32LE(500, entry);
  program.writeUInt32LE(100, entry + 4);
  const found = withoutSignature(program);
  assert.equal(found.length, 500);
  assert.deepEqual([found.readUInt32LE(entry), found.readUInt32LE(entry + 4)], [0, 0]);
  assert.equal(withoutSignature(found), found);
  program.writeUInt32LE(50, entry + 4);
  assert.throws(() => withoutSignature(program), /not at the end/);
  assert.throws(() => withoutSignature(Buffer.alloc(600)), /not a 64-bit Windows executable/);
});

test('Node.js for Linux has the version that the tests run with, and for other platforms its major version', () => {
  const { node } = manifest.optionalDependencies;
  assert.deepEqual([nodePackages['linux/amd64'].version, nodePackages['linux/arm64'].version], [node, node]);
  for (const { version } of Object.values(nodePackages)) assert.equal(version.split('.')[0], node.split('.')[0]);
});
