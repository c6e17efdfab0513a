import assert from 'node:assert/strict';
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { assertRejectsCleanly, mutationsOf } from '../../../test/tools/mutations.ts';
import { fc } from '../../../test/tools/property.ts';
import { DatabaseDamaged } from '../files/verified-database.ts';
import { type Entry, PAGE, PAGE_TYPE } from './format.ts';
import { BoltReader, type Order } from './reader.ts';
import { BoltWriter } from './writer.ts';

describe('a bbolt file', () => {
  const directory = mkdtempDisposableSync(join(tmpdir(), 'bbolt-'));
  after(() => directory.remove());
  const path = join(directory.path, 'db');

  const entriesOf = (valueSizes: readonly number[], keySize = 8): Entry[] =>
    valueSizes.map((size, at) => ({ key: Buffer.from(`${at}`.padStart(keySize)), value: Buffer.alloc(size, `${at}`) }));
  const write = (entries: readonly Entry[]): Buffer => {
    using writer = new BoltWriter(path);
    entries.toReversed().forEach(writer.createBucket('data'));
    writer.createBucket('empty');
    writer.finish();
    return readFileSync(path);
  };
  const read = (bytes: Buffer, order: Order = 'ascending'): Entry[] => {
    writeFileSync(path, bytes);
    using reader = new BoltReader(path);
    return reader.bucketNames.flatMap((name) => [...reader.entries(name, order)]);
  };
  const branchPages = (file: Buffer): Buffer[] =>
    Array.from({ length: file.length / 4096 }, (_, id) => file.subarray(id * 4096)).filter(
      (page, id) => page.readUInt32LE(0) === id && page.readUInt16LE(PAGE.flags) === PAGE_TYPE.branch,
    );

  test('is read back in both directions, and has no branch with a single child', async () => {
    const sizes = fc.array(fc.oneof(fc.nat(100), fc.nat(10_000)), { maxLength: 300, size: 'max' });
    await fc.assert(
      fc.property(sizes, fc.constantFrom(8, 900), (valueSizes, keySize) => {
        const entries = entriesOf(valueSizes, keySize);
        const file = write(entries);
        assert.deepEqual(read(file), entries);
        assert.deepEqual(read(file, 'descending'), entries.toReversed());
        for (const page of branchPages(file)) assert.ok(page.readUInt16LE(PAGE.count) >= 2);
      }),
      { numRuns: 40 },
    );
  });

  test('wastes little space for any value size, so that a restore fits the quota', () => {
    for (const size of [1_400, 2_100, 4_100])
      assert.ok(write(entriesOf(Array(500).fill(size))).length < 500 * size * 1.25);
  });

  test('is rejected cleanly if it is malformed', async () => {
    const file = write(entriesOf(Array(20).fill(900)));
    const headers = fc.tuple(fc.nat(file.length / 4096 - 1), fc.nat(100)).map(([page, at]) => page * 4096 + at);
    await assertRejectsCleanly(mutationsOf(file, headers), [DatabaseDamaged], read);
  });

  test('is rejected if a page is its own child', () => {
    const file = write(entriesOf(Array(20).fill(900)));
    for (const page of branchPages(file)) page.copy(page, PAGE.elements + 8, 0, 8);
    assert.throws(() => read(file), DatabaseDamaged);
  });
});
