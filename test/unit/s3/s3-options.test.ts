/** Checks how each bucket option affects requests, and which credentials the bundled agent uses. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import crypto from 'node:crypto';
import { once } from 'node:events';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer, type IncomingMessage, type RequestListener } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { syncBuiltinESMExports } from 'node:module';
import type { AddressInfo, Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { after, describe, test } from 'node:test';
import { issue, SERVER_AUTH } from '../../../functions/server/certificates.fixture.ts';
import { createS3Store, type S3Destination } from '../../../runtime/adapters/s3/s3-store.ts';
import { forwardProxy, listen } from '../../../runtime/adapters/s3/server.fixture.ts';
import type { FetchRequest } from '../../../runtime/agent/restore/fetch-snapshot.ts';
import { RESTORE_REQUEST_ENV } from '../../../runtime/core/restore/seeding.ts';
import { WITHOUT_NODE_IDENTITY } from '../../../runtime/core/store/s3.ts';
import { StoreError } from '../../../runtime/ports/snapshot-store.ts';
import { bundle, programs } from '../../../scripts/release/bundle.ts';

const directory = await mkdtemp(join(tmpdir(), 's3-options-'));
after(() => rm(directory, { recursive: true, force: true }));

type RecordedRequest = {
  readonly method: string;
  readonly url: string;
  readonly headers: IncomingMessage['headers'];
  readonly body: string;
};

/**
 * A server that records all requests, accepts every upload and contains no objects. It also issues temporary
 * credentials in exchange for the right web identity token.
 */
const recorder = async (
  serve: (listener: RequestListener) => Server = createServer,
): Promise<{ port: number; observed: RecordedRequest[] }> => {
  const observed: RecordedRequest[] = [];
  const server = serve(async (request, response) => {
    const body = Buffer.concat(await Array.fromAsync(request as AsyncIterable<Buffer>)).toString();
    observed.push({ method: request.method ?? '', url: request.url ?? '', headers: request.headers, body });
    if (request.method === 'POST') {
      response.setHeader('content-type', 'text/xml');
      if (!body.includes('WebIdentityToken=token-of-the-pod')) response.statusCode = 400;
      response.end(
        body.includes('WebIdentityToken=token-of-the-pod')
          ? '<AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>ASSUMED</AccessKeyId><SecretAccessKey>secret</SecretAccessKey><SessionToken>session-of-the-role</SessionToken><Expiration>2099-01-01T00:00:00Z</Expiration></Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>'
          : '<ErrorResponse><Error><Code>InvalidIdentityToken</Code><Message>No OpenIDConnect provider found</Message></Error></ErrorResponse>',
      );
      return;
    }
    response.statusCode = request.method === 'PUT' ? 200 : 404;
    response.setHeader('etag', '"e"');
    response.end();
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  after(() => server.close());
  return { port: (server.address() as AddressInfo).port, observed };
};

const credentials = { accessKeyId: 'KEY', secretAccessKey: 'secret' };

/** Stores a two-byte object and returns the PUT request. */
const recordPut = async (option: Partial<S3Destination>): Promise<RecordedRequest> => {
  const { port, observed } = await recorder();
  const store = createS3Store({ endpoint: `http://127.0.0.1:${port}`, bucket: 'etcd', credentials, ...option });
  async function* body(): AsyncGenerator<Uint8Array> {
    yield Buffer.from('hi');
  }
  await store.put('a/b.db', body(), { owner: 'u' });
  store.close();
  const put = observed.find(({ method }) => method === 'PUT');
  assert.ok(put !== undefined);
  return put;
};
const checksums = ({ headers }: RecordedRequest): string[] =>
  Object.keys(headers).filter((name) => /^x-amz-(checksum|sdk-checksum|trailer)/.test(name));

describe('a bucket option', () => {
  test('checksums: by default requests have only Content-MD5, with WhenSupported only a newer checksum', async () => {
    assert.equal((await recordPut({})).headers['content-md5'], 'SfaKXIST7CwL9ImCHCH8Ow==');
    assert.equal((await recordPut({ checksums: 'WhenSupported' })).headers['content-md5'], undefined);
    assert.deepEqual(checksums(await recordPut({})), []);
    assert.deepEqual(checksums(await recordPut({ checksums: 'WhenRequired' })), []);
    assert.ok(checksums(await recordPut({ checksums: 'WhenSupported' })).length > 0);
  });

  test('checksums: there is no Content-MD5 in FIPS mode, which is simulated', async (t) => {
    const { mock } = t.mock.method(crypto, 'getFips', () => 1);
    syncBuiltinESMExports();
    t.after(() => {
      mock.restore();
      syncBuiltinESMExports();
    });
    assert.equal((await recordPut({})).headers['content-md5'], undefined);
  });

  test('checksums: there is no Content-MD5 for a directory bucket', async (t) => {
    const session = '<AccessKeyId>a</AccessKeyId><SecretAccessKey>b</SecretAccessKey><SessionToken>c</SessionToken>';
    const expiry = '<Expiration>2100-01-01T00:00:00Z</Expiration>';
    const digests: unknown[] = [];
    const server = createServer(({ method, headers }, response) => {
      if (method === 'PUT') digests.push(headers['content-md5']);
      response.statusCode = method === 'HEAD' ? 404 : 200;
      response.end(method === 'GET' ? `<Result><Credentials>${session}${expiry}</Credentials></Result>` : '');
    });
    const endpoint = `http://127.0.0.1:${await listen(t, server)}`;
    const store = createS3Store({ endpoint, bucket: 'etcd--use1-az4--x-s3', credentials, forcePathStyle: false });
    t.after(() => store.close());
    await store.put('a.db', Readable.from([Buffer.from('hi')]), { owner: 'u' });
    assert.deepEqual(digests, [undefined]);
  });

  test('region: the client signs requests for this region', async () => {
    assert.match((await recordPut({})).headers.authorization ?? '', /KEY\/\d+\/us-east-1\/s3/);
    assert.match((await recordPut({ region: 'eu-central-1' })).headers.authorization ?? '', /\/eu-central-1\/s3/);
  });

  test('forcePathStyle: by default the bucket is in the path, with false it is in the host name', async () => {
    assert.match((await recordPut({})).url, /^\/etcd\/a\/b\.db/);
    const store = createS3Store(
      { endpoint: 'http://s3.invalid', bucket: 'etcd', credentials, forcePathStyle: false },
      { maxAttempts: 1 },
    );
    await assert.rejects(
      store.find('a'),
      (error) => error instanceof StoreError && /etcd\.s3\.invalid/.test(error.message),
    );
    store.close();
  });

  test('encryption: the request specifies the server-side encryption', async () => {
    const plain = await recordPut({});
    assert.equal(plain.headers['x-amz-server-side-encryption'], undefined);
    const own = await recordPut({ encryption: { mode: 'AES256' } });
    assert.equal(own.headers['x-amz-server-side-encryption'], 'AES256');
    const kms = await recordPut({ encryption: { mode: 'aws:kms', kmsKeyID: 'alias/etcd' } });
    assert.equal(kms.headers['x-amz-server-side-encryption'], 'aws:kms');
    assert.equal(kms.headers['x-amz-server-side-encryption-aws-kms-key-id'], 'alias/etcd');
  });
});

describe('the bundled agent', () => {
  const agent = bundle(programs.runtime, directory).then((built) => join(built, 'lib/agent.mjs'));

  /** Has the agent fetch a missing object, and returns its output. */
  const runFetch = async (endpoint: string, env: Readonly<Record<string, string>>): Promise<string> => {
    const order: FetchRequest = { source: { kind: 's3', endpoint, bucket: 'etcd', key: 'a.db' }, version: '3.6.16' };
    const { promise, resolve } = Promise.withResolvers<string>();
    execFile(
      process.execPath,
      [await agent, 'fetch', '--work', join(directory, 'work')],
      {
        env: {
          [RESTORE_REQUEST_ENV]: JSON.stringify(order),
          ...Object.fromEntries(WITHOUT_NODE_IDENTITY.map(({ name, value }) => [name, value])),
          AWS_MAX_ATTEMPTS: '1',
          ...env,
        },
        timeout: 120_000,
      },
      (error, stdout, stderr) => resolve(error?.killed === true ? 'it did not exit' : `${stdout}${stderr}`),
    );
    return promise;
  };

  test('signs with the key from its environment, and sends the session token of a temporary key', async () => {
    const { port, observed } = await recorder();
    const keys = { AWS_ACCESS_KEY_ID: 'TEMPORARY', AWS_SECRET_ACCESS_KEY: 's', AWS_SESSION_TOKEN: 'the-session' };
    assert.match(await runFetch(`http://127.0.0.1:${port}`, keys), /NotFound/);
    assert.match(observed[0]?.headers.authorization ?? '', /Credential=TEMPORARY/);
    assert.equal(observed[0]?.headers['x-amz-security-token'], 'the-session');
  });

  /** The variables that the platform gives a Pod whose ServiceAccount has a role. */
  const withRole = async (sts: string, token = 'token-of-the-pod'): Promise<Record<string, string>> => {
    await writeFile(join(directory, token), token);
    return {
      AWS_ROLE_ARN: 'arn:aws:iam::1:role/etcd',
      AWS_WEB_IDENTITY_TOKEN_FILE: join(directory, token),
      AWS_ENDPOINT_URL_STS: sts,
      AWS_REGION: 'us-east-1',
    };
  };

  test('exchanges a ServiceAccount token for credentials if the platform provides one', async () => {
    const { port, observed } = await recorder();
    const output = await runFetch(`http://127.0.0.1:${port}`, await withRole(`http://127.0.0.1:${port}`));
    assert.match(output, /NotFound/);
    const storeRequests = observed.filter(({ method }) => method !== 'POST');
    assert.match(storeRequests[0]?.headers.authorization ?? output, /Credential=ASSUMED/);
    assert.equal(storeRequests[0]?.headers['x-amz-security-token'], 'session-of-the-role');
  });

  test('reports that STS rejected the token', async () => {
    const server = `http://127.0.0.1:${(await recorder()).port}`;
    assert.match(
      await runFetch(server, await withRole(server, 'another-token')),
      /AccessDenied: .*STS did not issue credentials.*HTTP 400: InvalidIdentityToken.*No OpenIDConnect provider/,
    );
  });

  test('reaches STS and the store through a proxy that inspects TLS, if given its CA', async (t) => {
    const issuer = issue({ subject: 'proxy authority', isCA: true });
    const forged = issue({ subject: 'any', issuer, usages: [SERVER_AUTH], dnsNames: ['localhost'] });
    const { port } = await recorder((listener) =>
      createTlsServer({ cert: forged.certificate, key: forged.key }, listener),
    );
    const proxy = await forwardProxy(t, port);
    // Neither port answers, so only the proxy leads to the recorder.
    const [sts, store] = [await listen(t, createServer()), await listen(t, createServer())];
    const env = { ...(await withRole(`https://localhost:${sts}`)), https_proxy: proxy.url };
    assert.match(await runFetch(`https://localhost:${store}`, env), /Unreachable: .*certificate/);
    const ca = join(directory, 'proxy-ca.crt');
    await writeFile(ca, issuer.certificate);
    assert.match(await runFetch(`https://localhost:${store}`, { ...env, NODE_EXTRA_CA_CERTS: ca }), /NotFound/);
    assert.deepEqual(new Set(proxy.requests), new Set([`CONNECT localhost:${sts}`, `CONNECT localhost:${store}`]));
  });

  test('asks the Pod Identity agent and the metadata service for credentials without the proxy', async (t) => {
    const { port, observed } = await recorder();
    const proxy = await forwardProxy(t, port);
    const issued = { AccessKeyId: 'LOCAL', SecretAccessKey: 's', Token: 't', Expiration: '2099-01-01T00:00:00Z' };
    const answer: RequestListener = ({ url = '' }, response) =>
      response.end(/\/(role|pod)$/.test(url) ? JSON.stringify(issued) : 'role');
    const local = `http://127.0.0.1:${await listen(t, createServer(answer))}`;
    for (const source of [
      { AWS_CONTAINER_CREDENTIALS_FULL_URI: `${local}/pod` },
      { AWS_EC2_METADATA_SERVICE_ENDPOINT: local, AWS_EC2_METADATA_DISABLED: 'false' },
    ]) {
      assert.match(await runFetch(`http://127.0.0.1:${port}`, { ...source, HTTP_PROXY: proxy.url }), /NotFound/);
      assert.match(observed.splice(0)[0]?.headers.authorization ?? '', /Credential=LOCAL/);
    }
    assert.deepEqual(new Set(proxy.requests.map((line) => line.split(' ')[1])), new Set([`127.0.0.1:${port}`]));
  });

  test('without credentials, suggests a fix and contacts neither the store nor the metadata service', async () => {
    const { port, observed } = await recorder();
    const server = `http://127.0.0.1:${port}`;
    const output = await runFetch(server, { AWS_EC2_METADATA_SERVICE_ENDPOINT: server });
    assert.match(output, /AccessDenied: .*no credentials for the store.*credentialsSecretRef.*serviceAccountName/);
    assert.deepEqual(observed, []);
  });

  test('ignores credentials in a configuration file', async () => {
    const { port, observed } = await recorder();
    await mkdir(join(directory, '.aws'));
    await writeFile(
      join(directory, '.aws/credentials'),
      '[default]\naws_access_key_id=NODE\naws_secret_access_key=s\n',
    );
    assert.match(await runFetch(`http://127.0.0.1:${port}`, { HOME: directory }), /no credentials for the store/);
    assert.deepEqual(observed, []);
  });

  test('trusts the server only when given its CA, which may be an intermediate CA', async () => {
    const root = issue({ subject: 'company', isCA: true });
    const issuer = issue({ subject: 'store authority', issuer: root, isCA: true });
    const server = issue({ subject: 'store', issuer, usages: [SERVER_AUTH], dnsNames: ['localhost'] });
    const { port, observed } = await recorder((listener) =>
      createTlsServer({ cert: server.certificate, key: server.key }, listener),
    );
    const keys = { AWS_ACCESS_KEY_ID: 'KEY', AWS_SECRET_ACCESS_KEY: 's' };
    const endpoint = `https://localhost:${port}`;
    assert.match(await runFetch(endpoint, keys), /Unreachable/);
    assert.deepEqual(observed, []);
    const ca = join(directory, 'ca.crt');
    await writeFile(ca, issuer.certificate);
    assert.match(await runFetch(endpoint, { ...keys, NODE_EXTRA_CA_CERTS: ca }), /NotFound/);
  });
});
