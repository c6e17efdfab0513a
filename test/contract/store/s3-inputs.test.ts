/** Checks the error messages for misconfigured buckets against a real S3 server. */
import assert from 'node:assert/strict';
import { after, describe, test } from 'node:test';
import { createS3Store, type S3Destination } from '../../../runtime/adapters/s3/s3-store.ts';
import { StoreError } from '../../../runtime/ports/snapshot-store.ts';
import { s3Server } from '../support/s3-process.ts';

const server = await s3Server();
after(() => server[Symbol.asyncDispose]());
const good = await server.bucket('etcd');
const { accessKeyId, secretAccessKey } = server.credentials;

async function* body(): AsyncGenerator<Uint8Array> {
  yield Buffer.from('x');
}

const errorMessage = async (wrong: Partial<S3Destination>, act: 'find' | 'put'): Promise<string> => {
  const to = { ...good, ...wrong };
  const store = createS3Store(to, { maxAttempts: 1, silenceMs: 2_000 });
  try {
    await (act === 'find' ? store.find('a.db') : store.put('a.db', body(), { owner: 'u' }));
    return 'no error';
  } catch (error) {
    assert.ok(error instanceof StoreError, String(error));
    assert.ok(!error.message.includes(to.credentials?.secretAccessKey ?? '-'), 'no secret in the message');
    return error.message;
  } finally {
    store.close();
  }
};

describe('a misconfigured bucket', () => {
  const key = (change: Partial<typeof server.credentials & { sessionToken: string }>): Partial<S3Destination> => ({
    credentials: { accessKeyId, secretAccessKey, ...change },
  });
  const cases: readonly (readonly [string, Partial<S3Destination>, RegExp])[] = [
    ['a wrong region', { region: 'eu-central-1' }, /^Refused: .*region "eu-central-1" is wrong; expecting "us-east-1"/],
    ['a wrong secret key', key({ secretAccessKey: 'not-the-secret' }), /^AccessDenied: .*SignatureDoesNotMatch/],
    ['an invalid session token', key({ sessionToken: 'expired' }), /^AccessDenied: .*InvalidToken/],
    ['a line break in the key', key({ accessKeyId: `${accessKeyId}\n` }), /^AccessDenied: .*contains a line break/],
    [
      'an endpoint without a host',
      { endpoint: 'https://' },
      /^Refused: .*the endpoint is not a valid URL: use the form/,
    ],
    ['a path in the bucket name', { bucket: 'etcd/backups' }, /^Refused: .*InvalidBucketName: /],
    ['a closed port', { endpoint: 'http://127.0.0.1:1' }, /^Unreachable: .*127\.0\.0\.1:1/],
  ];
  for (const [what, wrong, expected] of cases) {
    test(`${what}: read and write errors name the cause`, async () => {
      assert.match(await errorMessage(wrong, 'find'), expected);
      assert.match(await errorMessage(wrong, 'put'), expected);
    });
  }

  test('a missing bucket or user: the write error names the cause', async () => {
    assert.match(await errorMessage({ bucket: 'absent' }, 'put'), /^BucketMissing: .*NoSuchBucket/);
    assert.match(await errorMessage(key({ accessKeyId: 'nobody' }), 'put'), /^AccessDenied: .*XAdminUserNotFound/);
  });
});
