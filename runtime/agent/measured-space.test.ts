import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { EtcdError } from '../ports/etcd.ts';
import { measureSpace } from './measured-space.ts';

const tooLarge = new EtcdError({
  ...{ reason: 'Unknown', operation: 'keySizes', url: '', detail: 'too large', mayHaveHappened: false },
});
const keys = Array.from({ length: 200 }, (_, i) => ({
  key: Buffer.from(`/a/b/${1_000 + i}`),
  sizeBytes: 1,
  version: 1,
}));

/** Refuses pages with more than `most` keys. */
const measure = (most: number) =>
  measureSpace({
    keySizes: async (after, limit) => {
      const page = keys.filter(({ key }) => Buffer.compare(key, after) > 0).slice(0, limit);
      if (page.length > most) throw tooLarge;
      return page;
    },
  });

describe('the space of a restored snapshot', () => {
  it('is measured in pages, which get smaller if their values are too large', async () => {
    for (const most of [1_000, 5, 1]) {
      const space = await measure(most);
      assert.deepEqual([space?.sizeBytes, space?.prefixes.length], [200, 1], `${most} keys`);
    }
  });

  it('needs few pages for many small keys, since etcd walks over all later keys for each', async () => {
    const asked = async (sizeBytes: number): Promise<number[]> => {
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
    assert.ok((await asked(100)).length < 50);
    assert.equal(Math.max(...(await asked(20_000))), 64, 'large values are not read many at once');
  });

  it('stays unknown if a single value is too large, and the proof goes on', async () => {
    assert.equal(await measure(0), undefined);
  });
});
