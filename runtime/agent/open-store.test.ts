import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { listen } from '../adapters/s3/server.fixture.ts';
import { openStore } from './open-store.ts';

Object.assign(process.env, {
  AWS_EC2_METADATA_DISABLED: 'true',
  AWS_CONFIG_FILE: '/dev/null',
  AWS_SHARED_CREDENTIALS_FILE: '/dev/null',
  AWS_ACCESS_KEY_ID: 'AT-START',
  AWS_SECRET_ACCESS_KEY: 'secret',
  AWS_SESSION_TOKEN: '',
});

const setup = async (t: TestContext, { isMounted = true } = {}) => {
  /** The access key and session token of each request. */
  const signers: string[] = [];
  const server = createServer(({ headers }, response) => {
    const key = /Credential=([^/]+)/.exec(headers.authorization ?? '')?.[1];
    signers.push(`${key} ${headers['x-amz-security-token'] ?? ''}`.trim());
    response.writeHead(key === 'REVOKED' ? 403 : 204).end();
  });
  const endpoint = `http://127.0.0.1:${await listen(t, server)}`;
  const directory = await mkdtemp(join(tmpdir(), 'credentials-'));
  t.after(() => rm(directory, { recursive: true }));
  const location = { kind: 's3', endpoint, bucket: 'etcd', credentialsSecretRef: { name: 's3' } } as const;
  const store = await openStore(location, undefined, isMounted ? directory : join(directory, 'absent'));
  t.after(() => store.close());
  const mount = (entries: Readonly<Record<string, string>>): Promise<unknown> =>
    Promise.all(Object.entries(entries).map(([key, value]) => writeFile(join(directory, key), value)));
  return { signers, mount, request: () => store.remove('a.db') };
};

test('each request is signed with the credentials that are mounted at that time', async (t) => {
  const { signers, mount, request } = await setup(t);
  await mount({ AWS_ACCESS_KEY_ID: 'REVOKED', AWS_SECRET_ACCESS_KEY: 'secret' });
  await assert.rejects(request(), { reason: 'AccessDenied' });
  await mount({ AWS_ACCESS_KEY_ID: 'NEW', AWS_SESSION_TOKEN: 'first' });
  await request();
  await mount({ AWS_SESSION_TOKEN: 'second' });
  await request();
  assert.deepEqual(signers, ['REVOKED', 'NEW first', 'NEW second']);
});

test('a missing Secret or key is named, and no other identity is tried', async (t) => {
  const { signers, mount, request } = await setup(t);
  await assert.rejects(request(), /AccessDenied: .*Secret s3 does not exist or has no key AWS_ACCESS_KEY_ID/);
  await mount({ AWS_ACCESS_KEY_ID: 'NEW' });
  await assert.rejects(request(), /AccessDenied: .*has no key AWS_SECRET_ACCESS_KEY/);
  assert.deepEqual(signers, []);
  await mount({ AWS_SECRET_ACCESS_KEY: 'secret' });
  await request();
  assert.deepEqual(signers, ['NEW']);
});

test('a Pod without the mount uses the credentials in its environment', async (t) => {
  const { signers, request } = await setup(t, { isMounted: false });
  await request();
  assert.deepEqual(signers, ['AT-START']);
});
