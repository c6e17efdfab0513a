/** Recognizes a file by its first bytes, because names such as `.db` and `.gz` are often wrong. */
import { MAGIC as SEALED_MAGIC } from '../encryption/encryption.ts';

/** Covers both meta pages of a bbolt file with the largest page size in use, 64 KiB. */
export const HEAD_BYTES = 2 * 64 * 1024;

export type FileFormat =
  /** A bbolt file, with or without etcd's hash. `minBytes` is where its last page in use ends. */
  | { readonly is: 'database'; readonly minBytes: bigint }
  | { readonly is: 'gzip' | 'sealed' | 'unknown' }
  | { readonly is: 'other'; readonly name: string; readonly advice: string };

const BBOLT_MAGIC = 0xed0cdaed;
/** Offsets in a meta page. */
const META = { magic: 16, pageSize: 24, pageCount: 56, end: 80 } as const;

/** bbolt alternates between two meta pages. The page count never shrinks, so the larger one is current. */
const databaseBytes = (head: Buffer): bigint | undefined => {
  const isMeta = (at: number): boolean =>
    head.length >= at + META.end && head.readUInt32LE(at + META.magic) === BBOLT_MAGIC;
  if (!isMeta(0)) return undefined;
  const pageSize = head.readUInt32LE(META.pageSize);
  const counts = [0, pageSize].filter(isMeta).map((at) => Number(head.readBigUInt64LE(at + META.pageCount)));
  return BigInt(Math.max(...counts) * pageSize);
};

const DECOMPRESS = 'decompress it, and store the result as it is or compressed with gzip';
const EXTRACT = 'extract the snapshot from it, or member/snap/db if it holds a data directory';
const WRONG_FILE =
  'if it was downloaded, this is probably the error page of a server or proxy; copy the snapshot again';

const SIGNATURES = [
  { at: 0, bytes: '\x28\xb5\x2f\xfd', name: 'a zstd file', advice: DECOMPRESS },
  { at: 0, bytes: '\xfd7zXZ\x00', name: 'an xz file', advice: DECOMPRESS },
  { at: 4, bytes: '1AY&SY', name: 'a bzip2 file', advice: DECOMPRESS },
  { at: 0, bytes: '\x04\x22\x4d\x18', name: 'an LZ4 file', advice: DECOMPRESS },
  { at: 0, bytes: 'PK\x03\x04', name: 'a zip archive', advice: EXTRACT },
  { at: 257, bytes: 'ustar', name: 'a tar archive', advice: EXTRACT },
] as const;

/** Never quotes the text, because the file could be anything that the store's credentials can read. */
const identifyText = (start: string): FileFormat => {
  if (/<(!doctype html|html)/i.test(start)) return { is: 'other', name: 'an HTML page', advice: WRONG_FILE };
  if (/^\s*</.test(start)) return { is: 'other', name: 'an XML document', advice: WRONG_FILE };
  return { is: 'other', name: 'a text file', advice: 'specify a file from etcdctl snapshot save' };
};

/** @param head the first {@link HEAD_BYTES} of the file, or all of a shorter one */
export const identifyFormat = (head: Buffer): FileFormat => {
  const minBytes = databaseBytes(head);
  if (minBytes !== undefined) return { is: 'database', minBytes };
  const start = head.toString('latin1', 0, 512);
  if (start.startsWith('\x1f\x8b\x08')) return { is: 'gzip' };
  if (start.startsWith(SEALED_MAGIC)) return { is: 'sealed' };
  const known = SIGNATURES.find(({ at, bytes }) => start.startsWith(bytes, at));
  if (known !== undefined) return { is: 'other', name: known.name, advice: known.advice };
  if (start === '') return { is: 'other', name: 'an empty file', advice: 'copy the snapshot again' };
  return /^[\t\n\r -~\x80-\xff]+$/.test(start) ? identifyText(start) : { is: 'unknown' };
};
