import assert from 'node:assert/strict';
import { mkdir, mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { run } from '../../../scripts/lib/command.ts';
import { nodeRuntimeFiles, writeImageArchive } from '../../../scripts/release/image-archive.ts';

test('Node.js runs with only the files that nodeRuntimeFiles lists', async (t) => {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) {
    t.skip('chroot needs root on Linux');
    return;
  }
  const directory = await mkdtemp(join(tmpdir(), 'node-runtime-'));
  t.after(() => rm(directory, { recursive: true, force: true }));
  const [archive, root] = [join(directory, 'node.tar'), join(directory, 'root')];
  await writeImageArchive(archive, { names: ['x:1'], files: await nodeRuntimeFiles(process.execPath) });
  await run(['tar', '-xf', archive, '-C', directory]);
  const [{ Layers }] = JSON.parse(await readFile(join(directory, 'manifest.json'), 'utf8')) as [{ Layers: [string] }];
  await mkdir(root);
  await run(['tar', '-xf', join(directory, Layers[0]), '-C', root]);
  const version = await run(['chroot', root, '/usr/local/bin/node', '-p', 'process.version']);
  assert.equal(version.trim(), process.version);
});
