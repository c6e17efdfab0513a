import assert from 'node:assert/strict';
import { createDecipheriv, hkdfSync, randomBytes } from 'node:crypto';
import { describe, test } from 'node:test';
import { fc } from '../../../test/tools/property.ts';
import { parseSnapshotKey, type SnapshotKey, type SnapshotKeys } from '../../adapters/encryption-keys.ts';
import { decryptStream, encryptStream, KeyMissing, NotSealed, SealBroken } from './encryption.ts';

const MIB = 1024 * 1024;
const SEALED_CHUNK = MIB + 16;
const newKey = (): SnapshotKey => parseSnapshotKey('key', randomBytes(32).toString('base64'));
const keyring = (...keys: readonly SnapshotKey[]): SnapshotKeys => ({
  current: keys[0] as SnapshotKey,
  ids: keys.map(({ id }) => id),
  find: (id) => keys.find((key) => key.id === id),
});
const key = newKey();
const name = 'nightly-5d8f7c5e.db';

async function* cut(bytes: Uint8Array, sizes: readonly number[]): AsyncGenerator<Uint8Array> {
  let at = 0;
  for (let n = 0; at < bytes.length; n += 1) {
    const size = sizes[n % sizes.length] ?? bytes.length;
    yield bytes.subarray(at, at + size);
    at += size;
  }
}
const collect = async (chunks: AsyncIterable<Uint8Array>): Promise<Buffer> =>
  Buffer.concat(await Array.fromAsync(chunks));
const encrypt = (bytes: Uint8Array, sizes: readonly number[] = [32_768]): Promise<Buffer> =>
  collect(encryptStream(cut(bytes, sizes), { key, name }));
const decrypt = (
  bytes: Uint8Array,
  options: Parameters<typeof decryptStream>[1] = { keys: keyring(key), name },
  sizes: readonly number[] = [65_536],
): Promise<Buffer> => collect(decryptStream(cut(bytes, sizes), options));
const headerEnd = (bytes: Buffer): number => bytes.indexOf('\n', bytes.indexOf('\n') + 1) + 1;

describe('an encrypted database', () => {
  test('round-trips for all database and chunk sizes', async () => {
    for (const size of [0, 1, 1_000, MIB - 1, MIB, MIB + 1, 2 * MIB, 3 * MIB + 17]) {
      const bytes = randomBytes(size);
      const stored = await encrypt(bytes, [99_991]);
      assert.ok(bytes.equals(await decrypt(stored)), `${size} bytes`);
      assert.ok(bytes.equals(await decrypt(stored, { keys: keyring(key), name }, [1_300_001, 7])), `${size} bytes`);
    }
    // Delivers the header one byte at a time.
    assert.equal((await decrypt(await encrypt(Buffer.from('small')), undefined, [1])).toString(), 'small');
  });

  test('differs every time, because each object has its own key', async () => {
    const bytes = Buffer.alloc(100);
    const [one, other] = [await encrypt(bytes), await encrypt(bytes)];
    assert.ok(!one.subarray(headerEnd(one)).equals(other.subarray(headerEnd(other))));
    assert.equal(one.indexOf(bytes), -1);
  });

  test('follows the documented format, so that other tools can read it', async () => {
    const stored = await encrypt(Buffer.from('the database'));
    const end = headerEnd(stored);
    const [magic, line] = stored.toString('utf8', 0, end).split('\n');
    const { keyID, salt } = JSON.parse(line ?? '') as { keyID: string; salt: string };
    assert.equal(magic, 'etcd-operator.cozystack.io/sealed/v1');
    assert.equal(keyID, key.id);
    const own = hkdfSync('sha256', key.secret, Buffer.from(salt, 'base64'), stored.subarray(0, end), 32);
    const cipher = createDecipheriv('aes-256-gcm', Buffer.from(own), Buffer.from('000000000000000000000001', 'hex'));
    cipher.setAuthTag(stored.subarray(-16));
    assert.equal(cipher.update(stored.subarray(end, -16)).toString(), 'the database');
    cipher.final();
  });

  test('is rejected if any bit was flipped, including in the header', async () => {
    const stored = await encrypt(randomBytes(300));
    await fc.assert(
      fc.property(fc.integer({ min: 0, max: stored.length - 1 }), fc.integer({ min: 0, max: 7 }), async (at, bit) => {
        const altered = Buffer.from(stored);
        altered[at] = (altered[at] ?? 0) ^ (1 << bit);
        await assert.rejects(
          decrypt(altered),
          (error) => error instanceof SealBroken || error instanceof NotSealed || error instanceof KeyMissing,
        );
      }),
      { numRuns: 300 },
    );
  });

  test('is rejected if it was truncated anywhere, including between two chunks', async () => {
    const stored = await encrypt(randomBytes(2 * MIB + 100));
    const end = headerEnd(stored);
    for (const length of [
      end,
      end + 10,
      end + SEALED_CHUNK - 1,
      end + SEALED_CHUNK,
      end + 2 * SEALED_CHUNK,
      end + 2 * SEALED_CHUNK + 20,
      stored.length - 1,
    ]) {
      await assert.rejects(decrypt(stored.subarray(0, length)), SealBroken, `${length} bytes`);
    }
    await assert.rejects(decrypt(stored.subarray(0, end - 5)), /in the middle of its header/);
  });

  test('is rejected if chunks were reordered, repeated, omitted or appended', async () => {
    const stored = await encrypt(randomBytes(3 * MIB));
    const end = headerEnd(stored);
    const header = stored.subarray(0, end);
    const chunk = (n: number): Buffer => stored.subarray(end + n * SEALED_CHUNK, end + (n + 1) * SEALED_CHUNK);
    const [a, b, c] = [chunk(0), chunk(1), chunk(2)];
    assert.equal((await decrypt(Buffer.concat([header, a, b, c]))).length, 3 * MIB);
    for (const order of [[b, a, c], [a, a, b, c], [a, c], [c], [a, b], [a, b, c, c], [a, b, c, Buffer.alloc(16)]]) {
      await assert.rejects(decrypt(Buffer.concat([header, ...order])), SealBroken);
    }
  });

  test('is rejected if it has chunks from another database or was renamed', async () => {
    const [one, other] = [await encrypt(randomBytes(MIB + 5)), await encrypt(randomBytes(MIB + 5))];
    const mixed = Buffer.concat([one.subarray(0, headerEnd(one)), other.subarray(headerEnd(other))]);
    await assert.rejects(decrypt(mixed), SealBroken);
    await assert.rejects(
      decrypt(one, { keys: keyring(key), name: 'hourly-11112222.db' }),
      /rename it back, or use another snapshot/,
    );
    assert.equal(
      (await decrypt(one, { keys: keyring(key) })).length,
      MIB + 5,
      'without a name to check, a renamed copy can be decrypted',
    );
  });

  test('is decrypted with the key named in its header, and a missing key is reported by ID', async () => {
    const stored = await encrypt(Buffer.from('old'));
    const next = newKey();
    assert.equal((await decrypt(stored, { keys: keyring(next, key), name })).toString(), 'old');
    await assert.rejects(
      decrypt(stored, { keys: keyring(next), name }),
      (error) =>
        error instanceof KeyMissing &&
        error.message.includes(key.id) &&
        error.message.includes(next.id) &&
        !error.message.includes(Buffer.from(key.secret).toString('base64')),
    );
  });

  test('is distinguished from one that is not encrypted', async () => {
    await assert.rejects(decrypt(randomBytes(4_096)), NotSealed);
    for (const bytes of [Buffer.alloc(0), Buffer.from('etcd-op')]) {
      await assert.rejects(decrypt(bytes), (error) => error instanceof SealBroken && /too short/.test(error.message));
    }
    const endless = Buffer.concat([Buffer.from('etcd-operator.cozystack.io/sealed/v1\n'), Buffer.alloc(10_000, 'x')]);
    await assert.rejects(decrypt(endless), /unterminated/);
  });

  test("propagates its source's error and closes the source", async () => {
    let ended = false;
    async function* failing(): AsyncGenerator<Uint8Array> {
      try {
        yield randomBytes(MIB + 1);
        throw new TypeError('the database is damaged');
      } finally {
        ended = true;
      }
    }
    await assert.rejects(collect(encryptStream(failing(), { key, name })), TypeError);
    assert.ok(ended);
    ended = false;
    await assert.rejects(collect(decryptStream(failing(), { keys: keyring(key) })), NotSealed);
    assert.ok(ended, 'the source is closed when the consumer stops');
    ended = false;
    async function* foreign(): AsyncGenerator<Uint8Array> {
      try {
        yield await encrypt(Buffer.from('x'));
        yield Buffer.alloc(1);
      } finally {
        ended = true;
      }
    }
    await assert.rejects(collect(decryptStream(foreign(), { keys: keyring(newKey()) })), KeyMissing);
    assert.ok(ended, 'a missing key is reported before all data has arrived');
  });
});
