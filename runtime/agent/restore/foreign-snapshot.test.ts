import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { describe, test } from 'node:test';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import { MAGIC } from '../encryption/encryption.ts';
import { verifyDatabaseStream } from '../files/verified-database.ts';
import { type ForeignFile, toSnapshotStream } from './foreign-snapshot.ts';

const PAGE = 4_096;

/** A file with bbolt's two meta pages, of which the second is newer. */
const database = (pagesInUse: number, pages: number = pagesInUse): Buffer => {
  const file = randomBytes(pages * PAGE);
  for (const [page, count] of [4, pagesInUse].entries()) {
    file.writeUInt32LE(0xed0cdaed, page * PAGE + 16);
    file.writeUInt32LE(PAGE, page * PAGE + 24);
    file.writeBigUInt64LE(BigInt(count), page * PAGE + 56);
  }
  return file;
};
const withHash = (file: Buffer): Buffer => Buffer.concat([file, createHash('sha256').update(file).digest()]);

type Outcome = { readonly snapshot?: Buffer; readonly error?: string; readonly read: number; readonly closed: boolean };

const convert = async (file: Buffer, options: Partial<ForeignFile> = {}): Promise<Outcome> => {
  const source = { read: 0, closed: false };
  async function* chunks(): AsyncGenerator<Uint8Array> {
    try {
      for (; source.read < file.length; source.read += 1_000) yield file.subarray(source.read, source.read + 1_000);
    } finally {
      source.closed = true;
    }
  }
  const defaults = { uri: 's3://b/k', sizeBytes: BigInt(file.length), skipHashCheck: false, maxBytes: 1e9 };
  try {
    const { bytes } = verifyDatabaseStream(toSnapshotStream(chunks(), { ...defaults, ...options }));
    return { snapshot: Buffer.concat(await Array.fromAsync(bytes)), ...source };
  } catch (error) {
    return { error: String(error), ...source };
  }
};

describe('a gzip file', () => {
  const snapshot = withHash(database(100));

  test('is decompressed, also if it has several members, as from pigz or bgzip', async () => {
    const parts = Buffer.concat([gzipSync(snapshot.subarray(0, 10)), gzipSync(snapshot.subarray(10))]);
    for (const file of [gzipSync(snapshot), parts]) assert.ok((await convert(file)).snapshot?.equals(snapshot));
  });

  test('is damaged if it is truncated or fails its own checksum, even if the hash is not required', async () => {
    const file = gzipSync(database(100));
    const altered = Buffer.from(file).fill(0, 5_000, 5_100);
    for (const broken of [file.subarray(0, -4), altered]) {
      const { error } = await convert(broken, { skipHashCheck: true });
      assert.match(error ?? '', /^DatabaseDamaged: the gzip file is truncated or corrupt/);
    }
  });

  test('is abandoned once it expands beyond the free space', async () => {
    const zeros = gzipSync(Buffer.alloc(1024 * 1024));
    const file = Buffer.concat([gzipSync(database(4)), ...Array.from({ length: 2_000 }, () => zeros)]);
    const { error, read } = await convert(file, { maxBytes: 2_000_000 });
    assert.match(error ?? '', /VolumeTooSmall: s3:\/\/b\/k expands to more than 2000000 bytes/);
    assert.ok(read < file.length / 2);
  });

  test("reports a store's error unchanged", async () => {
    const failure = new Error('connection reset');
    async function* chunks(): AsyncGenerator<Uint8Array> {
      yield gzipSync(snapshot).subarray(0, 300_000);
      throw failure;
    }
    const file = { uri: 's3://b/k', sizeBytes: 400_000n, skipHashCheck: false, maxBytes: 1e9 };
    await assert.rejects(Array.fromAsync(toSnapshotStream(chunks(), file)), (error) => error === failure);
  });
});

describe('a database without a hash', () => {
  // bbolt allocates more than it uses.
  const copy = database(60, 100);

  test('is rejected before it is downloaded, with the field that accepts it', async () => {
    const { error, read, closed } = await convert(copy);
    assert.match(error ?? '', /SnapshotHashMissing: .*member\/snap\/db.*set skipHashCheck: true in the source$/);
    assert.ok(read < copy.length && closed);
    assert.match((await convert(gzipSync(copy))).error ?? '', /SnapshotHashMissing/);
  });

  test('gets a hash on request', async () => {
    for (const file of [copy, gzipSync(copy)]) {
      assert.ok((await convert(file, { skipHashCheck: true })).snapshot?.equals(withHash(copy)));
    }
  });

  test('is not confused with a snapshot that is truncated at a page boundary, or has a wrong hash', async () => {
    const short = withHash(database(60)).subarray(0, 59 * PAGE);
    const wrong = Buffer.concat([copy, Buffer.alloc(32)]);
    for (const skipHashCheck of [false, true]) {
      for (const file of [short, gzipSync(short)]) {
        assert.match((await convert(file, { skipHashCheck })).error ?? '', /^DatabaseDamaged: .* is truncated/);
      }
      assert.match((await convert(wrong, { skipHashCheck })).error ?? '', /^DatabaseDamaged: .*embedded digest/);
      assert.match((await convert(Buffer.alloc(PAGE), { skipHashCheck })).error ?? '', /^DatabaseDamaged/);
    }
  });
});

test('other formats are named, and their contents are not quoted', async () => {
  const latin1 = (text: string): Buffer => Buffer.from(text, 'latin1');
  const tar = Buffer.concat([Buffer.alloc(257), latin1('ustar\x0000'), Buffer.alloc(759)]);
  const cases: readonly (readonly [Buffer, string])[] = [
    [zstdCompressSync(database(4)), 'a zstd file, not an etcd snapshot: decompress it'],
    [latin1('\xfd7zXZ\x00\x00\x04'), 'an xz file'],
    [latin1('BZh91AY&SY\x00'), 'a bzip2 file'],
    [latin1('\x04\x22\x4d\x18\x64'), 'an LZ4 file'],
    [latin1('PK\x03\x04\x14\x00'), 'a zip archive'],
    [tar, 'a tar archive, not an etcd snapshot: extract'],
    [gzipSync(tar), 'a gzip file that contains a tar archive'],
    [gzipSync(gzipSync(database(4))), 'a gzip file that contains another gzip file'],
    [gzipSync(`${MAGIC}{}\n`), 'a gzip file that contains an encrypted snapshot'],
    [latin1('\n<!DOCTYPE html><title>secret</title>'), 'an HTML page'],
    [latin1('<?xml version="1.0"?><Error>secret</Error>'), 'an XML document'],
    [latin1('{"password": "secret"}'), 'a text file'],
    [Buffer.alloc(0), 'an empty file'],
  ];
  for (const [file, name] of cases) {
    const { error = '' } = await convert(file, { skipHashCheck: true });
    assert.ok(error.startsWith(`Unrestorable: SnapshotFormatUnsupported: s3://b/k is ${name}`), error);
    assert.doesNotMatch(error, /secret/);
  }
  assert.match((await convert(latin1(`${MAGIC}{}\n`))).error ?? '', /SnapshotKeyMissing: .*keySecretRef/);
});
