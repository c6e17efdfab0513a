import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { createKeyPrefixes } from './key-prefixes.ts';

type Written = readonly [key: string | Buffer, sizeBytes: number, version?: number];

const measured = (...keys: readonly Written[]) => {
  const prefixes = createKeyPrefixes();
  const sorted = keys
    .map(([key, sizeBytes, version = 1]) => ({ key: Buffer.from(key as string), sizeBytes, version }))
    .toSorted((a, b) => Buffer.compare(a.key, b.key));
  for (const key of sorted) prefixes.add(key);
  return prefixes.largest();
};
const sizes = (...keys: readonly Written[]): [string, number][] =>
  measured(...keys).prefixes.map(({ prefix, sizeBytes }) => [prefix, sizeBytes]);

describe('the largest prefixes', () => {
  it('have two path segments, with the number of keys and writes', () => {
    assert.deepEqual(
      measured(['/registry/pods/shop/a', 50], ['/registry/pods/web/b', 10, 7], ['/registry/leases/x/y', 40, 900]),
      {
        sizeBytes: 100,
        prefixes: [
          { prefix: '/registry/pods/', sizeBytes: 60, keys: 2, writes: 8 },
          { prefix: '/registry/leases/', sizeBytes: 40, keys: 1, writes: 900 },
        ],
      },
    );
  });

  it('have more segments if nearly all bytes share the first two', () => {
    assert.deepEqual(sizes(['app/v1/users/1', 50], ['app/v1/users/2', 10], ['app/v1/carts/1', 35], ['app/v2/x', 5]), [
      ['app/v1/users/', 60],
      ['app/v1/carts/', 35],
      ['app/v2/', 5],
    ]);
  });

  it('have fewer segments if the keys do', () => {
    // In key order, /config.d/x comes before /config/x, and /config/b/1 falls between keys that are directly in
    // /config/.
    assert.deepEqual(
      sizes(['/config/a', 40], ['/config/c', 5], ['/config/b/1', 30], ['/config.d/x', 20], ['plain', 4], ['/x', 1]),
      [
        ['/config/', 45],
        ['/config/b/', 30],
        ['/config.d/', 20],
        ['', 5],
      ],
    );
  });

  it('are limited to ten however many prefixes exist, while the total covers every key', () => {
    const many = Array.from({ length: 5_000 }, (_, i): Written => [`/${i}/x/y`, i === 4_321 ? 500 : 1]);
    const { sizeBytes, prefixes } = measured(...many);
    assert.equal(sizeBytes, 5_499);
    assert.equal(prefixes.length, 10);
    assert.deepEqual(
      prefixes.slice(0, 2).map(({ prefix }) => prefix),
      ['', '/4321/x/'],
    );
  });

  it('fit into a termination message, without control characters', () => {
    const evil = Array.from({ length: 30 }, (_, i): Written => [`\u001b[2J${i}${'漢'.repeat(300)}/a/b`, 1]);
    const { prefixes } = measured(...evil, [Buffer.from([0xff, 0x2f, 0x2f, 0x61]), 1]);
    assert.ok(Buffer.byteLength(JSON.stringify(prefixes)) < 3_500);
    assert.ok(prefixes.every(({ prefix }) => !prefix.includes('\u001b')));
  });

  it('look different if they are', () => {
    const found = sizes(['a b/x', 4], ['a  b/x', 3], ['a\tb/x', 2], [Buffer.from('a\xffb/x', 'latin1'), 1]);
    assert.deepEqual(
      found.map(([prefix]) => prefix),
      ['a b/', 'a\\u0020\\u0020b/', 'a\\tb/', 'a\\xffb/'],
    );
  });

  it('are taken only from the start of a very long key, to bound memory use', () => {
    assert.deepEqual(sizes([`/a/${'x'.repeat(1_000_000)}/b`, 1], ['/a/b/c', 1]), [
      ['/a/', 1],
      ['/a/b/', 1],
    ]);
  });

  it('are empty for an empty database', () => {
    assert.deepEqual(measured(), { sizeBytes: 0, prefixes: [] });
  });
});
