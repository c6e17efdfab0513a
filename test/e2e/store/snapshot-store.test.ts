import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { after, describe, test } from 'node:test';
import {
  CreateBucketCommand,
  CreateMultipartUploadCommand,
  ListMultipartUploadsCommand,
  S3Client,
} from '@aws-sdk/client-s3';
import { createFileStore } from '../../../runtime/adapters/files/file-store.ts';
import { partBytes } from '../../../runtime/adapters/http-store/upload.ts';
import { createS3Store, type S3Destination } from '../../../runtime/adapters/s3/s3-store.ts';
import { type SnapshotStore, StoreError } from '../../../runtime/ports/snapshot-store.ts';
import { storeContract } from '../../contract/support/snapshot-store.contract.ts';
import { connect } from '../../tools/cluster/cluster.ts';

const { s3 } = await connect({ addons: ['s3'], progress: () => undefined });
assert.ok(s3 !== undefined, 'the test cluster has an S3 server');
const credentials = { accessKeyId: s3.accessKey, secretAccessKey: s3.secretKey };
const bucket = 'contract';
const destination: S3Destination = { endpoint: s3.hostEndpoint, bucket, region: s3.region, credentials };
const admin = new S3Client({ endpoint: s3.hostEndpoint, region: s3.region, credentials, forcePathStyle: true });
await admin.send(new CreateBucketCommand({ Bucket: bucket })).catch((error: Error) => {
  if (!error.name.startsWith('BucketAlready')) throw error;
});
const volume = await mkdtemp(join(tmpdir(), 'snapshots-'));
after(() => admin.destroy());
after(() => rm(volume, { recursive: true, force: true }));
storeContract('a volume', async () => createFileStore({ root: volume, name: 'backups' }));
storeContract('S3', async () => createS3Store(destination));

// The uploads have no writer any more, as after a crash. A part that is still in flight can outlive an abort.
describe('removeUnfinished deletes old uploads, and spares recent ones and stored objects', () => {
  const directory = `unfinished-${randomUUID()}/`;
  const check = async (store: SnapshotStore, begin: () => Promise<unknown>, count: () => Promise<number>) => {
    await store.put(`${directory}whole`, Readable.from([Buffer.from('x')]), { owner: 'a' });
    await begin();
    await store.removeUnfinished(directory, Date.now() - 3_600_000);
    assert.equal(await count(), 1);
    await store.removeUnfinished(directory, Date.now() + 3_600_000);
    assert.equal(await count(), 0);
    assert.ok(await store.find(`${directory}whole`));
    store.close();
  };

  test('on a volume', () =>
    check(
      createFileStore({ root: volume, name: 'backups' }),
      () => writeFile(join(volume, directory, 'half.part'), 'x'),
      async () => (await readdir(join(volume, directory))).filter((name) => name.startsWith('half')).length,
    ));

  test('in S3', () =>
    check(
      createS3Store(destination),
      () => admin.send(new CreateMultipartUploadCommand({ Bucket: bucket, Key: `${directory}half` })),
      async () =>
        (await admin.send(new ListMultipartUploadsCommand({ Bucket: bucket, Prefix: directory }))).Uploads?.length ?? 0,
    ));
});

describe('S3', () => {
  const reasonOf = async (other: Partial<S3Destination>): Promise<string> => {
    const store = createS3Store({ ...destination, ...other }, { maxAttempts: 1, silenceMs: 2_000 });
    try {
      async function* body(): AsyncGenerator<Uint8Array> {
        yield Buffer.from('x');
      }
      await store.put('reasons/x', body(), { owner: 'a' });
      return 'stored';
    } catch (error) {
      assert.ok(error instanceof StoreError, String(error));
      assert.ok(!error.message.includes(s3.secretKey), 'no secret in the message');
      return error.reason;
    } finally {
      store.close();
    }
  };

  test('wrong credentials, a missing bucket and a missing server each have their own reason', async () => {
    assert.equal(await reasonOf({ credentials: { ...credentials, secretAccessKey: 'wrong' } }), 'AccessDenied');
    assert.equal(await reasonOf({ credentials: { ...credentials, accessKeyId: 'nobody' } }), 'AccessDenied');
    assert.equal(await reasonOf({ bucket: 'no-such-bucket' }), 'BucketMissing');
    assert.equal(await reasonOf({ endpoint: 'http://127.0.0.1:1' }), 'Unreachable');
    assert.equal(await reasonOf({ checksums: 'WhenSupported' }), 'stored');
  });

  test('the part size grows with the database, because S3 allows only 10,000 parts', () => {
    const mib = 1024n * 1024n;
    for (const size of [0n, mib, 8_192n * mib, 100n * 1024n * mib, 1024n * 1024n * mib]) {
      assert.ok((size + BigInt(partBytes(size)) - 1n) / BigInt(partBytes(size)) <= 10_000n, `${size}`);
      assert.ok(partBytes(size) >= Number(5n * mib));
    }
  });
});
