import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { EtcdError } from '../../ports/etcd.ts';
import { measureSpace } from './measure-space.ts';

const tooLarge = new EtcdError({
  ...{ reason: 'Unknown', operation: 'keySizes', url: '', detail: 'too large', mayHaveHappened: false },
});
const keys = Array.from({ length: 200 }, (_, i) => ({
  key: Buffer.from(`/a/b/${1_000 + i}`),
  sizeBytes: 1,
  version: 1,
}));

/** Measures against an etcd that rejects pages with more than the given number of keys. */
const measure = (maxKeys: number) =>
  measureSpace({
    keySizes: async (after, limit) => {
      const page = keys.filter(({ key }) => Buffer.compare(key, after) > 0).slice(0, limit);
      if (page.length > maxKeys) throw tooLarge;
      return page;
    },
  });

describe('the space usage of a restored snapshot', () => {
  it('is measured in pages, which shrink if their values are too large', async () => {
    for (const maxKeys of [1_000, 5, 1]) {
      const space = await measure(maxKeys);
      assert.deepEqual([space?.sizeBytes, space?.prefixes.length], [200, 1], `${maxKeys} keys`);
    }
  });

  it('needs few pages for many small keys, because etcd iterates over all remaining keys for each page', async () => {
    const pageLimits = async (sizeBytes: number): Promise<number[]> => {
      const limits: number[] = [];
      let left = 20_000;
      await measureSpace({
        keySizes: async (_, limit) => {
          limits.push(limit);
          const count = Math.min(limit, left);
          left -= count;
          return Array.from({ length: count }, () => ({ key: Buffer.from('/a/b/c'), sizeBytes, version: 1 }));
        },
      });
      return limits;
    };
    assert.ok((await pageLimits(100)).length < 50);
    assert.equal(Math.max(...(await pageLimits(20_000))), 64, 'pages do not grow when values are large');
  });

  it('is left unknown if a single value is too large, without failing the restore test', async () => {
    assert.equal(await measure(0), undefined);
  });
});
