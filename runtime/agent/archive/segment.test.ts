import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { copyFile } from 'node:fs/promises';
import { describe, test } from 'node:test';
import { assertRejectsCleanly, mutationsOf } from '../../../test/tools/mutations.ts';
import { fc } from '../../../test/tools/property.ts';
import { forEachEventBackwards } from '../../adapters/etcd/key-values.ts';
import { splitByRevision } from '../../adapters/etcd/watch-client.ts';
import { Unrestorable } from '../restore/unrestorable.ts';
import { mark, openArchiveFixture, randomKeys, revisionRecord, toBlock } from './archive.fixture.ts';
import { type Block, compressBlock, decompressBlock, type LogRecord } from './records.ts';
import { decodeSegment, encodeSegment, forEachRecordBackwards } from './segment.ts';

const leased = revisionRecord(3, [{ key: 'a' }, { key: 'b', value: 'c', lease: -5n }]);
const records: LogRecord[] = [revisionRecord(2), mark(2, 2), leased, { type: 'lease', id: -5n, ttl: 9 }];
const valid = encodeSegment('a1/name', [toBlock(records.slice(0, 2)), toBlock(records.slice(2))]);

const readAll = (blocks: readonly Block[]): LogRecord[] => {
  const found: LogRecord[] = [];
  forEachRecordBackwards({ after: 1, last: 3 }, blocks, (record) => {
    if (record.type === 'revision') forEachEventBackwards(record.events, () => undefined);
    found.unshift(record);
  });
  return found;
};
const withChecksum = (body: Buffer): Buffer => Buffer.concat([body, hash('sha256', body, 'buffer')]);

describe('a segment', () => {
  test('is read back unchanged, and any change is detected', async () => {
    assert.deepEqual(readAll(decodeSegment('a1/name', valid)), records);
    const changed = mutationsOf(valid).filter((bytes) => !bytes.equals(valid));
    await fc.assert(fc.property(changed, (bytes) => assert.throws(() => decodeSegment('a1/name', bytes), RangeError)));
  });

  test('is rejected cleanly if it is malformed despite a valid checksum', async () => {
    await assertRejectsCleanly(mutationsOf(valid.subarray(0, -32)), [RangeError, Unrestorable], (body) =>
      readAll(decodeSegment('a1/name', withChecksum(body))),
    );
    const raw = decompressBlock(toBlock(records));
    await assertRejectsCleanly(mutationsOf(raw), [RangeError], (bytes) => readAll([compressBlock(bytes)]));
    await assertRejectsCleanly(mutationsOf(leased.events), [RangeError], splitByRevision);
  });

  test('cannot expand beyond the limit', () => {
    const bomb = compressBlock(Buffer.alloc(40 * 2 ** 20));
    for (const block of [bomb, { ...bomb, rawBytes: 100 }]) assert.throws(() => decompressBlock(block), RangeError);
  });

  test('of a newer format is not mistaken for a damaged one', () => {
    const newer = withChecksum(Buffer.from('etcd-operator.cozystack.io/archive/v2\n'));
    assert.throws(() => decodeSegment('a1/name', newer), /SnapshotFormatUnsupported: .* a newer operator/);
  });

  test('that is encrypted needs its key, and cannot be replaced by another or by a plaintext one', async () => {
    await using f = await openArchiveFixture();
    const plain = await f.addSegment(1, 2);
    f.archive.keys = randomKeys();
    const [sealed, replaced] = [await f.addSegment(2, 3), await f.addSegment(3, 4)];
    await copyFile(sealed.path, replaced.path);
    assert.equal((await f.archive.readBlocks(sealed)).length, 1);
    await assert.rejects(f.archive.readBlocks(replaced), /is damaged/);
    await assert.rejects(f.archive.readBlocks(plain), /SnapshotNotEncrypted/);
    f.archive.keys = undefined;
    await assert.rejects(f.archive.readBlocks(sealed), /SnapshotKeyMissing/);
  });
});
