import assert from 'node:assert/strict';
import { mkdir, mkdtempDisposable, readdir, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { installFromConda } from './conda.ts';

/** A fake micromamba that offers only `tool==1.0`, with the binaries `tool` and `other`. */
const MICROMAMBA = `#!/bin/sh
PATH=/usr/bin:/bin
while [ "$1" != --prefix ]; do shift; done
mkdir -p "$2/bin"
[ "$3" = tool==1.0 ] || exit 1
echo program | tee "$2/bin/tool" > "$2/bin/other"
`;

async function install(spec: string, env: NodeJS.ProcessEnv = {}) {
  await using scratch = await mkdtempDisposable(join(tmpdir(), 'conda-'));
  await writeFile(join(scratch.path, 'micromamba'), MICROMAMBA, { mode: 0o755 });
  const directory = join(scratch.path, 'programs');
  await mkdir(directory);
  const log: string[] = [];
  const progress = (line: string): void => void log.push(line);
  const installed = await installFromConda([spec], ['tool'], directory, progress, { PATH: scratch.path, ...env });
  const files: Record<string, string> = {};
  for (const name of await readdir(directory)) files[name] = await readFile(join(directory, name), 'utf8');
  return { installed, files, log };
}

test('only the requested binaries are kept', async () => {
  const { installed, files } = await install('tool==1.0');
  assert.deepEqual({ installed, files }, { installed: true, files: { tool: 'program\n' } });
});

test('a version that conda-forge lacks is reported and leaves no files', async () => {
  const log = ['micromamba could not install tool==2.0'];
  assert.deepEqual(await install('tool==2.0'), { installed: false, files: {}, log });
});

test('conda-forge is skipped without micromamba, and when downloads are off', async () => {
  for (const env of [{ PATH: '/nonexistent' }, { ETCD_OPERATOR_DOWNLOADS: 'off' }]) {
    assert.deepEqual(await install('tool==1.0', env), { installed: false, files: {}, log: [] });
  }
});
