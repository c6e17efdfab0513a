/** Stores snapshots on volumes that are full, read-only or missing. The tests mount small file systems, so they need root. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { promisify } from 'node:util';
import { createFileStore } from '../../../runtime/adapters/files/file-store.ts';
import { createS3Store } from '../../../runtime/adapters/s3/s3-store.ts';
import { fetchSnapshot } from '../../../runtime/agent/restore/fetch-snapshot.ts';
import { Unrestorable } from '../../../runtime/agent/restore/unrestorable.ts';
import { STORE_ERROR_ADVICE, StoreError, type StoreErrorReason } from '../../../runtime/ports/snapshot-store.ts';
import { s3Server } from '../support/s3-process.ts';

const run = promisify(execFile);
const MIB = 1024 * 1024;
const dir = await mkdtemp(join(tmpdir(), 'volume-faults-'));
const mounted: string[] = [];
after(async () => {
  for (const path of mounted.toReversed()) await run('umount', [path]);
  await rm(dir, { recursive: true, force: true });
});

const fileSystem = async (name: string, mib: number): Promise<string> => {
  const path = join(dir, name);
  await mkdir(path, { mode: 0o777 });
  await run('mount', ['-t', 'tmpfs', '-o', `size=${mib}m,mode=0777`, 'tmpfs', path]);
  mounted.push(path);
  return path;
};
const database = (bytes: number): Buffer => {
  const content = randomBytes(Math.ceil(bytes / 512) * 512);
  return Buffer.concat([content, createHash('sha256').update(content).digest()]);
};
async function* inChunks(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += MIB) yield bytes.subarray(at, at + MIB);
}
const failsWith = (reason: StoreErrorReason) => (error: unknown) => {
  assert.ok(error instanceof StoreError, String(error));
  assert.equal(error.reason, reason, error.message);
  assert.ok(error.message.endsWith(STORE_ERROR_ADVICE[reason]), error.message);
  return true;
};

describe('a volume', () => {
  test('that is too full for a snapshot keeps the older ones, leaves no partial file, and accepts a smaller one', async () => {
    const root = await fileSystem('full', 6);
    const store = createFileStore({ root, name: 'backups' });
    await store.put('n/c/first.db', inChunks(database(2 * MIB)), { owner: 'a' });
    const before = await readdir(root, { recursive: true });
    await assert.rejects(store.put('n/c/second.db', inChunks(database(8 * MIB)), { owner: 'b' }), failsWith('Full'));
    assert.deepEqual(await readdir(root, { recursive: true }), before);
    await store.put('n/c/third.db', inChunks(database(2 * MIB)), { owner: 'c' });
  });

  test('that is read-only fails with a different reason than one that is missing', async () => {
    const root = await fileSystem('read-only', 2);
    await run('mount', ['-o', 'remount,ro', root]);
    const one = inChunks(database(MIB));
    const store = createFileStore({ root, name: 'backups' });
    await assert.rejects(store.put('n/c/one.db', one, { owner: 'a' }), failsWith('AccessDenied'));
    const nowhere = createFileStore({ root: join(dir, 'nowhere'), name: 'backups' });
    await assert.rejects(nowhere.put('n/c/one.db', one, { owner: 'a' }), failsWith('BucketMissing'));
  });

  test('does not list the partial file of a killed attempt, which the next attempt replaces', async () => {
    const root = join(dir, 'killed');
    await mkdir(join(root, 'n/c'), { recursive: true });
    // A process that is killed while it writes leaves such a file.
    await writeFile(join(root, 'n/c/one.db.a.part'), randomBytes(1_000));
    const store = createFileStore({ root, name: 'backups' });
    assert.deepEqual(await Array.fromAsync(store.list('n/c/')), []);
    await store.put('n/c/one.db', inChunks(database(MIB)), { owner: 'a' });
    assert.deepEqual((await readdir(join(root, 'n/c'))).sort(), ['one.db', 'one.db.owner']);
  });

  test('that is too small for a new member is rejected before the download, with a message that names spec.storage.size', async () => {
    const root = join(dir, 'source');
    await mkdir(root);
    const store = createFileStore({ root, name: 'backups' });
    await store.put('one.db', inChunks(database(3 * MIB)), { owner: 'a' });
    const work = await fileSystem('small', 4);
    const source = { kind: 'pvc', claimName: 'backups', subPath: 'one.db' } as const;
    await assert.rejects(
      fetchSnapshot({ source, version: '3.6.16' }, store, work),
      (error) => error instanceof Unrestorable && /increase spec.storage.size/.test(error.message),
    );
    assert.deepEqual(await readdir(work), []);
  });
});

test('an upload to an S3 server with a full disk fails in time and leaves neither object nor parts', async () => {
  const directory = await fileSystem('s3', 12);
  await using s3 = await s3Server({ directory });
  const destination = await s3.bucket('small');
  const store = createS3Store(destination, { maxAttempts: 2, silenceMs: 10_000 });
  await assert.rejects(
    store.put('n/c/one.db', inChunks(database(30 * MIB)), { owner: 'a' }),
    (error) => error instanceof StoreError && ['Full', 'Unavailable'].includes(error.reason),
  );
  assert.deepEqual(await s3.contents('small'), { keys: [], uploads: [] });
  await store.put('n/c/two.db', inChunks(database(2 * MIB)), { owner: 'b' });
  store.close();
});
