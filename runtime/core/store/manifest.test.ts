import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { artifactKey, ManifestUnreadable, manifestText, parseManifest, type SnapshotManifest } from './manifest.ts';

const manifest: SnapshotManifest = {
  format: 1,
  snapshotUID: '5d8f7c5e-0000-4000-8000-000000000001',
  snapshot: 'nightly-1',
  schedule: 'nightly',
  namespace: 'shop',
  cluster: 'orders',
  clusterUID: '5d8f7c5e-0000-4000-8000-000000000002',
  clusterID: 'cdf818194e3a8c32',
  member: 'orders-1',
  memberID: '8e9e05c52164694d',
  etcdVersion: '3.6.16',
  revision: '9007199254740993',
  sizeBytes: '20512',
  sha256: 'a'.repeat(64),
  hashKv: { hash: 4294967295, compactRevision: '-1' },
  confirmedBy: '91bc3c398fb3c146',
  keys: '9007199254740994',
  takenAt: '2026-11-30T12:00:00.000Z',
};

/** Fields that are absent from older manifests or manual snapshots, or if etcd did not provide a value. */
const OPTIONAL = ['hashKv', 'confirmedBy', 'schedule', 'keys'];

describe('a manifest', () => {
  test('round-trips, even with revisions above 2^53', () => {
    assert.deepEqual(parseManifest(manifestText(manifest)), manifest);
  });

  test('is rejected if a field is missing', () => {
    for (const field of Object.keys(manifest).filter((key) => !OPTIONAL.includes(key))) {
      const { [field as keyof SnapshotManifest]: _, ...rest } = manifest;
      assert.throws(() => parseManifest(JSON.stringify(rest)), new RegExp(field), field);
    }
    const without = Object.fromEntries(Object.entries(manifest).filter(([field]) => !OPTIONAL.includes(field)));
    assert.deepEqual(parseManifest(JSON.stringify(without)), without);
    assert.throws(() => parseManifest(JSON.stringify({ ...manifest, keys: 3 })), /keys/);
  });

  test('is rejected if it contains implausible numbers or names', () => {
    for (const odd of [
      { sizeBytes: '9'.repeat(14) },
      { confirmedBy: true },
      { revision: '9'.repeat(20) },
      { keys: '9'.repeat(1_000) },
      { member: 'x'.repeat(301) },
      { snapshot: 'a\u001b[2J' },
      { etcdVersion: `3.6.16${'0'.repeat(100)}` },
    ]) {
      assert.throws(
        () => parseManifest(JSON.stringify({ ...manifest, ...odd })),
        new RegExp(Object.keys(odd)[0] ?? '?'),
      );
    }
    assert.equal(parseManifest(JSON.stringify({ ...manifest, revision: '9223372036854775807' })).revision.length, 19);
  });

  test('is rejected with the cause if it is truncated, not a manifest, or in a newer format', () => {
    assert.throws(() => parseManifest(manifestText(manifest).slice(0, 80)), ManifestUnreadable);
    assert.throws(() => parseManifest('[]'), /missing or invalid format/);
    assert.throws(() => parseManifest(JSON.stringify({ ...manifest, format: 2 })), /a newer operator wrote it/);
  });
});

describe('the key of a snapshot', () => {
  const of = { namespace: 'shop', cluster: 'orders', snapshot: 'nightly', snapshotUID: manifest.snapshotUID };

  test('starts with the prefix, with or without a trailing slash', () => {
    const key = 'backups/etcd/shop/orders/nightly-5d8f7c5e.db';
    for (const prefix of ['backups/etcd', 'backups/etcd/', '/backups/etcd']) assert.equal(artifactKey(prefix, of), key);
    assert.equal(artifactKey(undefined, of), 'shop/orders/nightly-5d8f7c5e.db');
    assert.equal(artifactKey('', of), 'shop/orders/nightly-5d8f7c5e.db');
  });

  test('differs for two EtcdSnapshots with the same name, so the second overwrites nothing', () => {
    assert.notEqual(artifactKey('x', of), artifactKey('x', { ...of, snapshotUID: 'ffffffff-0000' }));
  });
});
