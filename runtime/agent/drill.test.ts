import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { createFileStore } from '../adapters/files/file-store.ts';
import { deleteFromStore, writeAndVerify } from './drill.ts';

/** An etcd that has these keys, and fails the writes with these numbers, counted from 1. */
const etcd = (keys: Set<string>, failing: readonly number[] = []) => {
  let calls = 0;
  return async () => ({
    put: async (key: string) => {
      if (failing.includes(++calls)) throw new Error('no leader');
      return BigInt(keys.add(key).size);
    },
    countKeys: async () => BigInt(keys.size),
    close: () => undefined,
  });
};

test('the client counts the acknowledged writes that a restored cluster lacks', async () => {
  const { value } = await writeAndVerify(etcd(new Set(['drill/1', 'drill/2'])), 5).next();
  assert.deepEqual(value, { written: 6, lost: 3, pauseMs: 0 });
});

test('the client logs its last write when the cluster fails, and repeats the one that failed', async () => {
  const samples = writeAndVerify(etcd(new Set(), [4, 5, 6]), 0);
  const seen = [];
  do seen.push((await samples.next()).value);
  while (seen.length < 2 || seen.at(-1).lost === undefined);
  await samples.return(undefined);
  assert.ok(seen.some(({ written }) => written === 3));
  assert.equal(seen.at(-1).lost, 0);
});

test("only the drill's own backups are deleted, and a deletion that is ignored is an error", async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'drill-'));
  const store = createFileStore({ root: directory.path, name: 'backups' });
  for (const key of ['ns/d/1.db', 'ns/d_archive/a1/log/1', 'ns/db/1.db']) await store.putBytes(key, Buffer.from('x'));
  const ignoring = { ...store, remove: async () => ({ keptAsVersion: false }) };
  await assert.rejects(deleteFromStore(ignoring, 'ns/d_archive/', false), { reason: 'Refused' });
  await deleteFromStore(store, 'ns/d_archive/', true);
  assert.deepEqual(await Array.fromAsync(store.list('ns/'), ({ key }) => key), ['ns/db/1.db']);
});
