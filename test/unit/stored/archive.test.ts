/**
 * `archive-v1` was written by the archiver from etcd 3.6.16, with a key made for this test. Every later release must
 * restore it, so never change those files: add another directory for a new format.
 */
import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { createFileStore } from '../../../runtime/adapters/files/file-store.ts';
import { BUCKETS, leaseEntry } from '../../../runtime/agent/archive/etcd-schema.ts';
import { fetchArchive } from '../../../runtime/agent/archive/fetch-archive.ts';
import { BoltReader } from '../../../runtime/agent/bbolt/reader.ts';
import { loadKeys } from '../../../runtime/agent/encryption/snapshot-keys.ts';

test('an archive of format 1 restores with the hash that its source reported', async () => {
  const root = join(import.meta.dirname, 'archive-v1');
  await using work = await mkdtempDisposable(join(tmpdir(), 'archive-v1-'));
  const request = { source: { kind: 'pvc', claimName: 'old', subPath: 'demo_archive' }, version: '3.6.16' } as const;
  const [store, keys] = [createFileStore({ root, name: 'old' }), await loadKeys(join(root, 'keys'))];
  const byTime = await fetchArchive(request, { time: '2026-12-27T04:55:20Z' }, store, work.path, keys);
  assert.equal(byTime.revision, '4');
  const { hashKv } = await fetchArchive(request, { latest: true }, store, work.path, keys);
  assert.deepEqual(hashKv, { hash: 2_900_930_032, compactRevision: '5' });
  using database = new BoltReader(join(work.path, 'snapshot.db'));
  assert.deepEqual([...database.entries(BUCKETS.lease, 'ascending')], [leaseEntry(7n, 900)]);
});
