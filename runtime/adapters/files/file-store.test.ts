import assert from 'node:assert/strict';
import fs, { chmod, mkdtempDisposable, rm, symlink } from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { createFileStore } from './file-store.ts';

const NOBODY = 65534;

const openVolume = async () => {
  const { path: root, remove } = await mkdtempDisposable(join(tmpdir(), 'file-store-'));
  const store = createFileStore({ root, name: 'backups' });
  for (const key of ['demo/a/1', 'demo/b/2']) await store.putBytes(key, Buffer.from(key));
  const list = async (prefix = 'demo/') => (await Array.fromAsync(store.list(prefix))).map(({ key }) => key);
  return { root, store, list, [Symbol.asyncDispose]: remove };
};

test('a volume that is not mounted does not look empty', async () => {
  await using volume = await openVolume();
  assert.deepEqual(await volume.list('other/'), []);
  await rm(volume.root, { recursive: true });
  const missing = { reason: 'BucketMissing' };
  await assert.rejects(volume.list(), missing);
  await assert.rejects(volume.store.find('demo/a/1'), missing);
  await assert.rejects(Array.fromAsync(volume.store.read('demo/a/1')), missing);
});

test('an unreadable directory fails the listing', async (t) => {
  await using volume = await openVolume();
  for (const path of ['', 'demo', 'demo/a']) await chmod(join(volume.root, path), 0o755);
  await chmod(join(volume.root, 'demo/b'), 0);
  if (process.getuid?.() === 0) {
    try {
      process.seteuid?.(NOBODY);
    } catch {
      return t.skip('root reads everything, and this user namespace has no other user');
    }
  }
  try {
    await assert.rejects(volume.list(), { reason: 'AccessDenied' });
  } finally {
    process.seteuid?.(process.getuid?.() ?? 0);
    await chmod(join(volume.root, 'demo/b'), 0o755);
  }
});

test('a directory that is deleted during a listing does not hide the others', async (t) => {
  await using volume = await openVolume();
  const { readdir } = fs;
  const deleted = join(volume.root, 'demo/a');
  const { mock } = t.mock.method(fs, 'readdir', async (path: string, options: { recursive?: true }) => {
    // Node.js fails a recursive call with the error of the subdirectory.
    if (path !== deleted && options.recursive !== true) return readdir(path, options);
    await rm(deleted, { recursive: true });
    return readdir(deleted);
  });
  syncBuiltinESMExports();
  try {
    assert.deepEqual(await volume.list(), ['demo/b/2']);
  } finally {
    mock.restore();
    syncBuiltinESMExports();
  }
});

test('a listing follows a link to a directory', async () => {
  await using volume = await openVolume();
  await symlink('b', join(volume.root, 'demo/c'));
  assert.deepEqual(await volume.list(), ['demo/a/1', 'demo/b/2', 'demo/c/2']);
});
