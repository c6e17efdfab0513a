import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readRecordedResult } from './recorded-result.ts';

const result = {
  ...{ snapshotUID: 'abcdef12', clusterID: 'cdf8', member: 'demo-0', memberID: '8e9e', etcdVersion: '3.6.16' },
  ...{ revision: '7', sizeBytes: '100', sha256: 'a'.repeat(64), takenAt: '2026-01-01T00:00:00Z' },
};

const uriFor = (cluster: string): string | undefined =>
  readRecordedResult(
    { uid: 'original', isComplete: true, result },
    { namespace: 'shop', name: 'nightly' },
    { clusterRef: { name: cluster }, destination: { s3: { endpoint: 'https://s3.example.org', bucket: 'etcd' } } },
  )?.uri;

test("clusterRef cannot lead a recreated snapshot out of its namespace's directory", () => {
  assert.equal(uriFor('demo'), 's3://etcd/shop/demo/nightly-abcdef12.db');
  for (const name of ['../bank/ledger', '..', '..\\bank\\ledger']) assert.equal(uriFor(name), undefined, name);
});
