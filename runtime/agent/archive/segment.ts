/** The file format of a segment, before encryption; see docs/reference/archive-format.md. */
import { hash } from 'node:crypto';
import { plainText } from '../../../api/util/plain-text.ts';
import type { RevisionRange } from '../../core/archive/windows.ts';
import { Unrestorable } from '../restore/unrestorable.ts';
import { type Block, type LogRecord, MAX_BLOCK_BYTES, readRecords } from './records.ts';

const FORMAT = 'etcd-operator.cozystack.io/archive/v';
const VERSION = 1;
const DIGEST_BYTES = 32;
const BLOCK_HEADER_BYTES = 8;
const MAX_HEADER_BYTES = 256;
const MAX_BLOCKS = 200_000;

/** The largest block, incompressible, after others that fill a segment. */
export const MAX_SEGMENT_BYTES = MAX_BLOCK_BYTES + 7 * 1024 * 1024;

const header = (identity: string): Buffer => Buffer.from(`${FORMAT}${VERSION}\n${identity}\n`);

/** @param identity the cluster ID and file name, under which alone the segment is valid */
export const encodeSegment = (identity: string, blocks: readonly Block[]): Buffer => {
  const parts = blocks.flatMap(({ rawBytes, compressed }) => {
    const lengths = Buffer.allocUnsafe(BLOCK_HEADER_BYTES);
    lengths.writeUInt32BE(compressed.length, 0);
    lengths.writeUInt32BE(rawBytes, 4);
    return [lengths, compressed];
  });
  const bytes = Buffer.concat([header(identity), ...parts, Buffer.alloc(DIGEST_BYTES)]);
  bytes.set(hash('sha256', bytes.subarray(0, -DIGEST_BYTES), 'buffer'), bytes.length - DIGEST_BYTES);
  return bytes;
};

/** Throws a RangeError if the segment is damaged, and {@link Unrestorable} if it has a newer format. */
export const decodeSegment = (identity: string, bytes: Buffer): readonly Block[] => {
  const body = bytes.subarray(0, -DIGEST_BYTES);
  if (!hash('sha256', body, 'buffer').equals(bytes.subarray(-DIGEST_BYTES)))
    throw new RangeError('its checksum is wrong, so it was modified or truncated');
  const [format = '', storedAs = ''] = body.toString('latin1', 0, MAX_HEADER_BYTES).split('\n');
  const version = format.startsWith(FORMAT) ? Number(format.slice(FORMAT.length)) : Number.NaN;
  if (version > VERSION) {
    throw new Unrestorable(
      'SnapshotFormatUnsupported',
      `segment ${identity} has format ${version}, but this version reads only format ${VERSION}: a newer operator wrote it`,
    );
  }
  if (version !== VERSION) throw new RangeError('it is not a segment');
  if (storedAs !== identity) throw new RangeError(`it was stored as ${plainText(storedAs, 100)}`);
  const blocks: Block[] = [];
  for (let at = header(identity).length; at < body.length;) {
    const end = at + BLOCK_HEADER_BYTES + body.readUInt32BE(at);
    if (end > body.length || blocks.length === MAX_BLOCKS) throw new RangeError('a block is out of range');
    blocks.push({ rawBytes: body.readUInt32BE(at + 4), compressed: body.subarray(at + BLOCK_HEADER_BYTES, end) });
    at = end;
  }
  return blocks;
};

/** Visits the records from last to first. Throws a RangeError unless they have exactly the given revisions. */
export const forEachRecordBackwards = (
  { after, last }: RevisionRange,
  blocks: readonly Block[],
  visit: (record: LogRecord) => void,
): void => {
  let expected = last;
  for (const block of blocks.toReversed()) {
    for (const record of readRecords(block).reverse()) {
      if (record.type === 'revision') {
        if (record.revision !== expected || expected === after)
          throw new RangeError(`revision ${record.revision} is out of order`);
        expected -= 1;
      }
      visit(record);
    }
  }
  if (expected !== after) throw new RangeError(`it lacks revision ${expected}`);
};
