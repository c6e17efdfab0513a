import assert from 'node:assert/strict';
import { mkdtemp, readdir, readFile, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { save } from './save.ts';

async function* broken(): AsyncGenerator<Uint8Array> {
  yield Buffer.from('half');
  throw new Error('cut off');
}

test('a saved file is complete or absent, private, and never overwrites another', async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'kubectl-etcd-'));
  t.after(() => rm(directory, { recursive: true }));
  const path = join(directory, 'a.db');
  await assert.rejects(save(path, broken()), /cut off/);
  assert.deepEqual(await readdir(directory), []);
  await save(path, Buffer.from('first'));
  await assert.rejects(save(path, Buffer.from('second')), /already exists/);
  assert.deepEqual([await readFile(path, 'utf8'), (await stat(path)).mode & 0o777], ['first', 0o600]);
});
