/** The archiver with a ServiceAccount's token and no keys, against MinIO's STS. The test issues the tokens. */
import assert from 'node:assert/strict';
import { generateKeyPairSync, hash, sign } from 'node:crypto';
import { rename } from 'node:fs/promises';
import { createServer } from 'node:http';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { listen } from '../../../runtime/adapters/s3/server.fixture.ts';
import { versions } from '../../../scripts/lib/versions.ts';
import { openArchiveLab } from '../../contract/support/archive-lab.ts';
import { s3Server } from '../../contract/support/s3-process.ts';

const AUDIENCE = 'sts.amazonaws.com';
/** MinIO's credentials expire with the token. */
const LIFETIME_SECONDS = 10;

test('the archiver outlives several credentials, and reports a token that is not renewed', async (t) => {
  const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const header = { alg: 'RS256', kid: 'only' };
  const discovery = createServer(({ url }, response) => {
    const keys = [{ ...publicKey.export({ format: 'jwk' }), ...header }];
    response.end(JSON.stringify(url === '/keys' ? { keys } : { issuer, jwks_uri: `${issuer}/keys` }));
  });
  const issuer = `http://127.0.0.1:${await listen(t, discovery)}`;
  const env = {
    MINIO_IDENTITY_OPENID_CONFIG_URL: `${issuer}/.well-known/openid-configuration`,
    MINIO_IDENTITY_OPENID_CLIENT_ID: AUDIENCE,
    MINIO_IDENTITY_OPENID_ROLE_POLICY: 'readwrite',
  };
  await using minio = await s3Server({ program: 'minio', env });
  await using lab = await openArchiveLab({ version: versions.etcd });
  const renewToken = async (): Promise<void> => {
    const exp = Math.floor(Date.now() / 1_000) + LIFETIME_SECONDS;
    const text = [header, { iss: issuer, aud: AUDIENCE, sub: 'system:serviceaccount:team-a:backup', exp }]
      .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
      .join('.');
    await lab.bench.write(`${text}.${sign('sha256', Buffer.from(text), privateKey).toString('base64url')}`, 'next');
    await rename(lab.bench.path('next'), lab.bench.path('token'));
  };
  // A token that is renewed only between the test's steps would expire during a slow one.
  const keepRenewing = (): Disposable => setInterval(renewToken, 2_000);
  await renewToken();
  using renewing = keepRenewing();
  const { endpoint, bucket } = await minio.bucket('backups');
  const archiver = await lab.startArchiver(
    { location: { ...lab.location, endpoint, bucket } },
    {
      AWS_ACCESS_KEY_ID: undefined,
      AWS_SECRET_ACCESS_KEY: undefined,
      // MinIO derives the role's name from the client ID.
      AWS_ROLE_ARN: `arn:minio:iam:::role/${hash('sha1', AUDIENCE, 'base64url').replace(/^[\W_]/, 'R$&')}`,
      AWS_WEB_IDENTITY_TOKEN_FILE: lab.bench.path('token'),
      AWS_ENDPOINT_URL_STS: endpoint,
      AWS_REGION: 'us-east-1',
    },
  );
  const write = () => lab.first.client.put('key', 'value');

  for (const end = Date.now() + 4 * LIFETIME_SECONDS * 1_000; Date.now() < end; await pause(1_000)) {
    await archiver.reaches(await write());
    assert.deepEqual((await archiver.report()).problems, []);
  }

  renewing[Symbol.dispose]();
  await pause((LIFETIME_SECONDS + 2) * 1_000);
  const revision = await write();
  await archiver.until(({ problems }) => problems.some(({ reason }) => reason === 'AccessDenied'));
  using _again = keepRenewing();
  assert.equal((await archiver.reaches(revision)).length, 1, 'the archive has no gap');
});
