import assert from 'node:assert/strict';
import { createHmac, generateKeyPairSync, hash } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer, type IncomingMessage } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { scripted } from '../adapters/http-store/server.fixture.ts';
import { listen } from '../adapters/s3/server.fixture.ts';
import type { StoreLocation } from '../core/store/location.ts';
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

const PASTED: readonly ((value: string) => string | Buffer)[] = [
  (value) => `${value}\n`,
  (value) => `\ufeff${value}\r\n`,
  (value) => ` ${value} `,
  (value) => `"${value}"\n`,
  (value) => `'${value}'`,
  (value) => `“${value}”`,
  (value) => Buffer.from(`\ufeff${value}\r\n`, 'utf16le'),
];

/** Sends one request with each form of the Secret's entries, to a server that accepts all of them. */
const requestsWithPasted = async (
  t: TestContext,
  kind: 's3' | 'azure' | 'gcs',
  entriesFor: (endpoint: string) => Readonly<Record<string, string>>,
): Promise<IncomingMessage[]> => {
  t.mock.timers.enable({ apis: ['Date'], now: Date.now() });
  // Azure's SDK signs a random request ID.
  t.mock.method(crypto, 'randomUUID', () => 'request');
  const requests: IncomingMessage[] = [];
  const server = createServer((request, response) => {
    requests.push(request);
    response.writeHead(kind === 'azure' ? 202 : 204).end();
  });
  const endpoint = `http://127.0.0.1:${await listen(t, server)}`;
  const directory = await mkdtemp(join(tmpdir(), 'credentials-'));
  t.after(() => rm(directory, { recursive: true }));
  const location = { kind, endpoint, bucket: 'etcd', container: 'etcd', credentialsSecretRef: { name: 'store' } };
  const store = await openStore(location as StoreLocation, undefined, directory);
  t.after(() => store.close());
  for (const paste of [String, ...PASTED]) {
    for (const [key, value] of Object.entries(entriesFor(endpoint)))
      await writeFile(join(directory, key), paste(value));
    await store.remove('a.db');
  }
  return requests;
};

/** Checks a Signature Version 4. */
const isSignedWith = (secret: string, { method, url = '', headers }: IncomingMessage): boolean => {
  const [, scope = '', names = '', signature] =
    /Credential=ID\/(.*), SignedHeaders=(.*), Signature=(.*)/.exec(headers.authorization ?? '') ?? [];
  const signed = names.split(';').map((name) => `${name}:${headers[name]}`);
  const request = [method, ...url.split('?'), ...signed, '', names, headers['x-amz-content-sha256']].join('\n');
  const text = ['AWS4-HMAC-SHA256', headers['x-amz-date'], scope, hash('sha256', request)].join('\n');
  const sign = (key: Buffer, part: string): Buffer => createHmac('sha256', key).update(part).digest();
  return [...scope.split('/'), text].reduce(sign, Buffer.from(`AWS4${secret}`)).toString('hex') === signature;
};

test('S3 credentials work as people paste them', async (t) => {
  const entries = { AWS_ACCESS_KEY_ID: 'ID', AWS_SECRET_ACCESS_KEY: 'se/cr+et', AWS_SESSION_TOKEN: 'token==' };
  const requests = await requestsWithPasted(t, 's3', () => entries);
  assert.deepEqual(
    requests.map((request) => [isSignedWith('se/cr+et', request), request.headers['x-amz-security-token']]),
    Array(PASTED.length + 1).fill([true, 'token==']),
  );
});

test('so do those in the environment', async (t) => {
  process.env.AWS_ACCESS_KEY_ID = '\ufeff"AT-START"\r\n';
  t.after(() => Object.assign(process.env, { AWS_ACCESS_KEY_ID: 'AT-START' }));
  const { signers, request } = await setup(t, { isMounted: false });
  await request();
  assert.deepEqual(signers, ['AT-START']);
});

test('the quotes stay on an S3 secret key that may be a generated password, and a denial points to them', async (t) => {
  let isExact = false;
  const server = createServer((request, response) => {
    isExact = isSignedWith('"p@ss!"', request);
    response.writeHead(403).end('<Error><Code>SignatureDoesNotMatch</Code></Error>');
  });
  const endpoint = `http://127.0.0.1:${await listen(t, server)}`;
  process.env.AWS_SECRET_ACCESS_KEY = '"p@ss!"';
  t.after(() => Object.assign(process.env, { AWS_ACCESS_KEY_ID: 'AT-START', AWS_SECRET_ACCESS_KEY: 'secret' }));
  process.env.AWS_ACCESS_KEY_ID = 'ID';
  const store = await openStore({ kind: 's3', endpoint, bucket: 'etcd', credentialsSecretRef: { name: 's3' } });
  t.after(() => store.close());
  await assert.rejects(store.remove('a.db'), /SignatureDoesNotMatch.*quotes/);
  assert.ok(isExact);
});

const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
const GCS_KEY_FILE = JSON.stringify(
  {
    client_email: 'a@example.org',
    private_key: privateKey.export({ type: 'pkcs8', format: 'pem' }),
    universe_domain: '127.0.0.1',
  },
  undefined,
  2,
);

for (const [what, kind, entriesFor] of [
  ['an Azure account key', 'azure', () => ({ AZURE_STORAGE_KEY: 'a2V5Kw==' })],
  ['an Azure SAS URL', 'azure', (endpoint: string) => ({ AZURE_STORAGE_SAS_URL: `${endpoint}/etcd?sp=rw&sig=a%2B` })],
  ['a GCS key', 'gcs', () => ({ 'credentials.json': GCS_KEY_FILE })],
] as const) {
  test(`${what} works as people paste it`, async (t) => {
    const sent = (await requestsWithPasted(t, kind, entriesFor)).map(({ url, headers }) => [
      url,
      headers.authorization,
    ]);
    assert.deepEqual(sent, Array(PASTED.length + 1).fill(sent[0]));
  });
}

test("a GCS store with a workload identity provider sends nothing to an endpoint that is not Google's", async (t) => {
  const { origin: endpoint, seen } = await scripted(t, () => [204]);
  const directory = await mkdtemp(join(tmpdir(), 'credentials-'));
  t.after(() => rm(directory, { recursive: true }));
  // No token is mounted, so that the real token service is never contacted.
  const identity = { serviceAccountName: 'backup', workloadIdentityProvider: 'projects/1' };
  const store = await openStore({ kind: 'gcs', endpoint, bucket: 'etcd', ...identity }, undefined, directory);
  t.after(() => store.close());
  await assert.rejects(store.remove('a.db'), { reason: 'AccessDenied', message: /are not sent to http:/ });
  assert.deepEqual(seen, []);
});
