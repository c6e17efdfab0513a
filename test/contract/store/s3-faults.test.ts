/**
 * Uploads and downloads under network and S3 server faults. Each transfer must finish in time and fail with the right
 * reason. An upload must leave either the complete object or nothing, and no parts, because providers charge for them.
 */
import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';
import { after, afterEach, describe, test } from 'node:test';
import {
  AbortMultipartUploadCommand,
  CreateMultipartUploadCommand,
  ListMultipartUploadsCommand,
  ListPartsCommand,
  S3Client,
  UploadPartCommand,
} from '@aws-sdk/client-s3';
import { createS3Store } from '../../../runtime/adapters/s3/s3-store.ts';
import { STORE_ERROR_ADVICE, StoreError, type StoreErrorReason } from '../../../runtime/ports/snapshot-store.ts';
import { eventually, notYet } from '../../e2e/support/eventually.ts';
import { type Fault, faultProxy, type Operation, type ProxiedRequest } from '../support/s3-fault-proxy.ts';
import { s3Server } from '../support/s3-process.ts';

const MIB = 1024 * 1024;
const s3 = await s3Server();
const proxy = await faultProxy(s3.url);
const bucket = 'faults';
const destination = { ...(await s3.bucket(bucket)), endpoint: proxy.url };
after(async () => {
  await proxy[Symbol.asyncDispose]();
  await s3[Symbol.asyncDispose]();
});
afterEach(() => {
  proxy.rule = () => undefined;
});

/** A store with short timeouts, because most of these tests never get a response. */
const open = (options: { readonly silenceMs?: number; readonly maxAttempts?: number } = {}) =>
  createS3Store(destination, { silenceMs: 1_000, maxAttempts: 2, ...options });

const LARGE = 12 * MIB;
const large = randomBytes(LARGE);
async function* inChunks(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += MIB) yield bytes.subarray(at, at + MIB);
}
const digest = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex');

const always = (operation: Operation, fault: Fault) => (request: ProxiedRequest) =>
  request.operation === operation ? fault : undefined;
/** Injects the fault only into the first `times` requests of this operation. */
const firstTimes = (operation: Operation, times: number, fault: Fault) => {
  let met = 0;
  return (request: ProxiedRequest) => (request.operation === operation && met++ < times ? fault : undefined);
};

let numbered = 0;
const upload = async (bytes: Uint8Array, options?: Parameters<typeof open>[0], signal?: AbortSignal) => {
  numbered += 1;
  const key = `n/c/${numbered}.db`;
  const store = open(options);
  try {
    await store.put(key, inChunks(bytes), { owner: 'a' }, { signal });
    return { key, fault: undefined };
  } catch (error) {
    return { key, fault: error };
  } finally {
    store.close();
  }
};
const storedState = async (key: string) => {
  const { keys, uploads } = await s3.contents(bucket);
  return { whole: keys.includes(key), parts: uploads.filter((upload) => upload === key).length };
};

describe('an upload with faults', () => {
  const failing: readonly (readonly [string, Operation, Fault, StoreErrorReason])[] = [
    ['503 for every part', 'UploadPart', { respondWith: 503, code: 'SlowDown' }, 'Unavailable'],
    ['500 for every part', 'UploadPart', { respondWith: 500, code: 'InternalError' }, 'Unavailable'],
    ['429 for every part', 'UploadPart', { respondWith: 429, code: 'TooManyRequests' }, 'Unavailable'],
    ['500 on completing the upload', 'CompleteUpload', { respondWith: 500, code: 'InternalError' }, 'Unavailable'],
    ['503 on creating the upload', 'CreateUpload', { respondWith: 503, code: 'SlowDown' }, 'Unavailable'],
    [
      'an upload aborted by another client',
      'CompleteUpload',
      { respondWith: 404, code: 'NoSuchUpload' },
      'Unavailable',
    ],
    ['a connection that breaks in the middle of each part', 'UploadPart', { cutRequestAfter: 3 * MIB }, 'Unreachable'],
    ['a server that accepts parts but never responds', 'UploadPart', { stallAfter: 0 }, 'Unreachable'],
    ['a server that never responds', 'HeadObject', { stallAfter: 0 }, 'Unreachable'],
    [
      'credentials that can list but not write',
      'UploadPart',
      { respondWith: 403, code: 'AccessDenied' },
      'AccessDenied',
    ],
    ['credentials without permission for HeadObject', 'HeadObject', { respondWith: 403 }, 'AccessDenied'],
    ['a token that expires mid-upload', 'UploadPart', { respondWith: 400, code: 'ExpiredToken' }, 'AccessDenied'],
    ['an exceeded quota', 'UploadPart', { respondWith: 403, code: 'QuotaExceeded' }, 'Full'],
    ['a full disk', 'UploadPart', { respondWith: 507, code: 'XMinioStorageFull' }, 'Full'],
    ['a full disk without an error code', 'UploadPart', { respondWith: 507 }, 'Full'],
    ['a deleted bucket', 'CreateUpload', { respondWith: 404, code: 'NoSuchBucket' }, 'BucketMissing'],
    ['clock skew', 'CreateUpload', { respondWith: 403, code: 'RequestTimeTooSkewed' }, 'ClockSkew'],
    [
      'a server that does not implement the request',
      'CreateUpload',
      { respondWith: 501, code: 'NotImplemented' },
      'Refused',
    ],
  ];
  for (const [what, operation, fault, reason] of failing) {
    test(`${what}: fails with ${reason}, suggests a fix, and leaves neither object nor parts`, async () => {
      proxy.rule = always(operation, fault);
      const { key, fault: observed } = await upload(large);
      proxy.rule = () => undefined;
      assert.ok(observed instanceof StoreError, String(observed));
      assert.equal(observed.reason, reason, observed.message);
      assert.ok(observed.message.endsWith(STORE_ERROR_ADVICE[reason]), observed.message);
      assert.ok(!observed.message.includes('only-for-tests'), 'the message contains no secret');
      assert.deepEqual(await storedState(key), { whole: false, parts: 0 });
    });
  }

  const passing: readonly (readonly [string, (request: ProxiedRequest) => Fault | undefined])[] = [
    ['some 503s', firstTimes('UploadPart', 3, { respondWith: 503, code: 'SlowDown' })],
    ['a connection closed in the middle of a part', firstTimes('UploadPart', 1, { cutRequestAfter: 2 * MIB })],
    ['a part that gets no response', firstTimes('UploadPart', 1, { stallAfter: 0 })],
    ['a lost response to creating the upload', firstTimes('CreateUpload', 1, { cutResponseAfter: 0 })],
    ['a slow store', always('UploadPart', { bytesPerSecond: 6 * MIB })],
    ['a store that denies listing uploads', always('ListUploads', { respondWith: 403, code: 'AccessDenied' })],
    ['a store that denies listing objects', always('ListObjects', { respondWith: 403, code: 'AccessDenied' })],
  ];
  for (const [what, rule] of passing) {
    test(`${what}: succeeds and stores every byte`, async () => {
      proxy.rule = rule;
      const { key, fault } = await upload(large, { silenceMs: 5_000, maxAttempts: 8 });
      assert.equal(fault, undefined);
      proxy.rule = () => undefined;
      const store = open({ silenceMs: 10_000 });
      assert.equal(digest(Buffer.concat(await Array.fromAsync(store.read(key)))), digest(large));
      store.close();
      assert.deepEqual(await storedState(key), { whole: true, parts: 0 });
    });
  }

  test('resends lost parts with the right bytes, although it reuses the buffers of completed parts', async () => {
    const huge = randomBytes(5 * 8 * MIB + 1);
    for (const checksums of ['WhenRequired', 'WhenSupported'] as const) {
      proxy.rule = firstTimes('UploadPart', 3, { cutRequestAfter: 6 * MIB });
      const store = createS3Store({ ...destination, checksums }, { silenceMs: 10_000, maxAttempts: 8 });
      const key = `n/c/${checksums}.db`;
      await store.put(key, inChunks(huge), { owner: 'a', expectedBytes: BigInt(huge.length) });
      proxy.rule = () => undefined;
      assert.equal(digest(Buffer.concat(await Array.fromAsync(store.read(key)))), digest(huge), checksums);
      assert.equal((await store.find(key))?.owner, 'a');
      store.close();
      assert.deepEqual(await storedState(key), { whole: true, parts: 0 });
    }
  });

  test("succeeds despite a wrong local clock, by using the time in the server's response", async (t) => {
    const now = Date.now.bind(Date);
    t.mock.method(Date, 'now', () => now() - 20 * 60_000);
    const { fault } = await upload(large);
    assert.equal(fault, undefined);
  });

  test('waits for a server that is not listening yet', async () => {
    await proxy.down();
    const { fault } = await (async () => {
      const storing = upload(large.subarray(0, MIB), { silenceMs: 5_000, maxAttempts: 8 });
      await proxy.up();
      return storing;
    })();
    assert.equal(fault, undefined);
  });

  test('stops promptly when its Pod terminates, even if the server hangs, and leaves no parts', async () => {
    const ending = new AbortController();
    proxy.rule = (request) => {
      if (request.operation !== 'UploadPart') return undefined;
      setImmediate(() => ending.abort(new Error('the Pod is terminating')));
      return { stallAfter: 0 };
    };
    const startedAt = performance.now();
    const { key, fault } = await upload(large, { silenceMs: 600_000 }, ending.signal);
    assert.ok(fault instanceof Error && !(fault instanceof StoreError), String(fault));
    assert.ok(performance.now() - startedAt < 20_000, "the upload stops within the Pod's grace period");
    proxy.rule = () => undefined;
    assert.deepEqual(await storedState(key), { whole: false, parts: 0 });
  });
});

test('an upload removes the parts left by a killed upload of the same object, and no others', async () => {
  const admin = new S3Client({
    endpoint: s3.url,
    region: 'us-east-1',
    credentials: s3.credentials,
    forcePathStyle: true,
  });
  const begun = async (Key: string): Promise<void> => {
    const { UploadId } = await admin.send(new CreateMultipartUploadCommand({ Bucket: bucket, Key }));
    const part = { Bucket: bucket, Key, UploadId, PartNumber: 1, Body: large.subarray(0, 8 * MIB) };
    await admin.send(new UploadPartCommand(part));
  };
  for (const key of ['k/one.db', 'k/one.db', 'k/one.db.more', 'k/two.db']) await begun(key);
  const store = open({ silenceMs: 10_000 });
  await store.put('k/one.db', inChunks(large), { owner: 'a' });
  store.close();
  const { Uploads = [] } = await admin.send(new ListMultipartUploadsCommand({ Bucket: bucket, Prefix: 'k/' }));
  assert.deepEqual(Uploads.map(({ Key }) => Key).sort(), ['k/one.db.more', 'k/two.db']);
  admin.destroy();
});

test('an upload removes a part that the server wrote after an earlier upload was aborted', async () => {
  const object = { Bucket: bucket, Key: 'late/one.db' };
  const { UploadId } = await s3.admin.send(new CreateMultipartUploadCommand(object));
  async function* abortedMidway(): AsyncGenerator<Uint8Array> {
    // This is more than the sockets buffer, so the server has accepted the request before the abort.
    yield* inChunks(Buffer.concat([large, large]));
    await s3.admin.send(new AbortMultipartUploadCommand({ ...object, UploadId }));
    yield* inChunks(large);
  }
  const Body = Readable.from(abortedMidway(), { objectMode: false });
  await s3.admin.send(new UploadPartCommand({ ...object, UploadId, PartNumber: 1, Body, ContentLength: 3 * LARGE }));
  assert.equal((await storedState(object.Key)).parts, 0, 'versitygw lists the part only once another upload begins');

  const store = open({ silenceMs: 10_000 });
  await store.put(object.Key, inChunks(large), { owner: 'a' });
  store.close();
  assert.deepEqual(await storedState(object.Key), { whole: true, parts: 0 });
});

test('an upload aborts an older running upload of the same object, and only the newer one is stored', async () => {
  const key = 'twice/one.db';
  const [first, second] = [open({ silenceMs: 30_000 }), open({ silenceMs: 30_000 })];
  let resume: () => void = () => undefined;
  const held = new Promise<void>((resolve) => {
    resume = resolve;
  });
  async function* slow(): AsyncGenerator<Uint8Array> {
    yield* inChunks(large);
    await held;
    yield randomBytes(1);
  }
  const lost = first.put(key, slow(), { owner: 'a' });
  // Some servers respond that the upload no longer exists, and others close the connection.
  const failed = assert.rejects(
    lost,
    (error) => error instanceof StoreError && ['Unavailable', 'Unreachable'].includes(error.reason),
  );
  // A part that is in flight during the abort makes versitygw create the upload again.
  await eventually('the first part is stored', async () => {
    const { Uploads = [] } = await s3.admin.send(new ListMultipartUploadsCommand({ Bucket: bucket, Prefix: key }));
    const UploadId = Uploads[0]?.UploadId ?? notYet('no upload');
    const { Parts = [] } = await s3.admin.send(new ListPartsCommand({ Bucket: bucket, Key: key, UploadId }));
    if (Parts.length === 0) notYet('no part');
  });
  await second.put(key, inChunks(large), { owner: 'a' });
  resume();
  await failed;
  assert.equal(digest(Buffer.concat(await Array.fromAsync(second.read(key)))), digest(large));
  first.close();
  second.close();
});

describe('a download with faults', () => {
  const key = 'read/one.db';
  const readAll = async (options?: Parameters<typeof open>[0]): Promise<Buffer> => {
    const store = open(options);
    try {
      return Buffer.concat(await Array.fromAsync(store.read(key)));
    } finally {
      store.close();
    }
  };
  test('resumes from the last byte after a closed connection, a stall or an error, and returns the right bytes', async () => {
    const store = open({ silenceMs: 10_000 });
    await store.put(key, inChunks(large), { owner: 'a' });
    store.close();
    for (const fault of [
      { cutResponseAfter: 5 * MIB },
      { stallAfter: 5 * MIB },
      { respondWith: 503, code: 'SlowDown' },
    ]) {
      proxy.rule = firstTimes('GetObject', 2, fault);
      assert.equal(digest(await readAll({ maxAttempts: 4 })), digest(large), JSON.stringify(fault));
    }
  });

  test('fails with Unreachable if every new connection closes without progress', async () => {
    let sent = 0;
    proxy.rule = ({ operation }) =>
      operation === 'GetObject' ? (sent++ === 0 ? { cutResponseAfter: MIB } : { cutResponseAfter: 0 }) : undefined;
    await assert.rejects(
      readAll({ maxAttempts: 1 }),
      (error) => error instanceof StoreError && error.reason === 'Unreachable',
    );
  });

  test('fails instead of mixing two objects if the object is replaced mid-download', async () => {
    proxy.rule = firstTimes('GetObject', 1, { cutResponseAfter: 5 * MIB });
    const [store, other] = [open({ silenceMs: 10_000 }), open({ silenceMs: 10_000 })];
    let received = 0;
    await assert.rejects(
      async () => {
        for await (const bytes of store.read(key)) {
          if (received === 0) await other.put(key, inChunks(randomBytes(LARGE)), { owner: 'a' });
          received += bytes.length;
        }
      },
      (error) => error instanceof StoreError && error.reason === 'Refused',
    );
    store.close();
    other.close();
  });
});
