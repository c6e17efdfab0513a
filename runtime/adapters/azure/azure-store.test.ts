/** What Azurite does not show. test/acceptance/store/cloud-stores.test.ts runs the store contract against it. */
import assert from 'node:assert/strict';
import { hash, randomBytes } from 'node:crypto';
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { describe, type TestContext, test } from 'node:test';
import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import { issue, SERVER_AUTH } from '../../../functions/server/certificates.fixture.ts';
import { withEnv } from '../../../test/tools/with-env.ts';
import { AZURE_METADATA_ENV } from '../../core/store/azure.ts';
import { type Answer, type Seen, scripted } from '../http-store/server.fixture.ts';
import { forwardProxy } from '../s3/server.fixture.ts';
import { createAzureStore } from './azure-store.ts';
import { issueToken } from './identity.ts';

const open = async (t: TestContext, answer: (request: Seen) => Answer | undefined) => {
  const { origin, seen } = await scripted(t, answer);
  const to = { endpoint: `${origin}/account`, container: 'etcd', readSecret: async () => ({ accountKey: 'a2V5' }) };
  const store = createAzureStore(to, { maxAttempts: 1 });
  t.after(store.close);
  return { store, seen };
};

const error = (status: number, code: string, headers = {}): Answer => [
  status,
  '',
  { 'x-ms-error-code': code, ...headers },
];

test('errors map to the reasons of every store, and only BlobNotFound makes a blob count as missing', async (t) => {
  for (const [answer, reason] of [
    [error(404, 'ContainerNotFound'), 'BucketMissing'],
    [error(404, 'ResourceNotFound'), 'Refused'],
    [[404, '<html>gateway</html>'], 'Refused'],
    [error(403, 'AuthorizationPermissionMismatch'), 'AccessDenied'],
    [error(403, 'AuthenticationFailed'), 'AccessDenied'],
    [error(403, 'AuthenticationFailed', { date: new Date(0).toUTCString() }), 'ClockSkew'],
    [error(409, 'BlobImmutableDueToPolicy'), 'Refused'],
    [error(503, 'ServerBusy'), 'Unavailable'],
  ] as const) {
    const { store } = await open(t, () => answer);
    await assert.rejects(store.find('a'), { reason });
    await assert.rejects(store.remove('a'), { reason });
  }
});

test('a large snapshot is committed from checksummed blocks, unless the blob has appeared meanwhile', async (t) => {
  const { store, seen } = await open(t, ({ method }) => (method === 'HEAD' ? error(404, 'BlobNotFound') : [201]));
  const bytes = randomBytes(17 * 1024 * 1024);
  await store.put('a.db', Readable.from([bytes]), { owner: 'a' });
  const commit = seen.at(-1);
  const blocks = [...String(commit?.body).matchAll(/<Latest>(.*?)</g)].map(
    ([, id]) => seen.find(({ url }) => url.searchParams.get('blockid') === id) ?? assert.fail(id),
  );
  assert.ok(bytes.equals(Buffer.concat(blocks.map(({ body }) => body))));
  for (const { headers, body } of blocks) assert.equal(headers['content-md5'], hash('md5', body, 'base64'));
  const { 'if-none-match': condition, 'x-ms-meta-etcdsnapshotuid': owner } = commit?.headers ?? {};
  assert.deepEqual([blocks.length, condition, owner], [3, '*', 'a']);
});

test('a request that gets no answer can be cancelled, and a redirect is not followed', async (t) => {
  const { store } = await open(t, () => undefined);
  await assert.rejects(store.find('a', { signal: AbortSignal.timeout(100) }), { name: 'AbortError' });
  const elsewhere = await scripted(t, () => [200]);
  const redirected = await open(t, () => [307, '', { location: elsewhere.origin }]);
  await assert.rejects(redirected.store.find('a'), { reason: 'Refused' });
  assert.deepEqual(elsewhere.seen, []);
});

describe('a listing', () => {
  const XML = { 'content-type': 'application/xml' };
  const page = (blobs: string, next = ''): Answer => [
    200,
    `<EnumerationResults><Blobs>${blobs}</Blobs><NextMarker>${next}</NextMarker></EnumerationResults>`,
    XML,
  ];
  const blob = (name: string, type = 'file'): string =>
    `<Blob><Name>${name}</Name><Properties><ResourceType>${type}</ResourceType></Properties></Blob>`;

  test('continues after an empty page, and omits directories', async (t) => {
    const pages = [page(blob('a', 'directory') + blob('a/&lt;1&gt;&amp;'), '1'), page('', '2'), page(blob('b'))];
    const { store } = await open(t, ({ url }) => pages[Number(url.searchParams.get('marker'))] ?? [500]);
    assert.deepEqual(await Array.fromAsync(store.list(''), ({ key }) => key), ['a/<1>&', 'b']);
  });

  test('fails if it repeats itself, is cut short or is a web page', async (t) => {
    for (const answer of [
      page(blob('a'), 'same'),
      [200, `<EnumerationResults><Blobs>${blob('a')}</Blobs>`, XML],
      [200, '<html>Welcome</html>', XML],
      [200, '<html>Welcome</html>', { 'content-type': 'text/html' }],
      [200],
    ] as const) {
      const { store } = await open(t, () => answer);
      await assert.rejects(Array.fromAsync(store.list('')), { reason: 'Refused', message: /incomplete/ });
    }
  });
});

test('a key that Azure would rename is refused', async (t) => {
  const { store, seen } = await open(t, () => [201]);
  for (const key of ['../other/a', 'a\\b', 'v1./a'])
    await assert.rejects(store.putBytes(key, Buffer.from('x')), { reason: 'Refused' });
  assert.deepEqual(seen, []);
});

describe('credentials', () => {
  const SUFFIXES = ['', '-secondary', '-ipv6', '-dualstack', '-internetrouting', '-microsoftrouting-secondary'];
  /** Nothing is sent to this account, because only tokens are requested for it. */
  const ACCOUNT = new URL('https://account.blob.core.usgovcloudapi.net');

  test('a key signs for the account at each of its endpoints, which must not include the container', async (t) => {
    const { origin, seen } = await scripted(t, () => [202]);
    const proxy = await forwardProxy(t, Number(new URL(origin).port));
    // Azure's libraries cannot parse a proxy without a scheme.
    const env = { HTTP_PROXY: new URL(proxy.url).host };
    for (const suffix of SUFFIXES) {
      const endpoint = `http://account${suffix}.blob.core.invalid`;
      const to = { endpoint, container: 'etcd', readSecret: async () => ({ accountKey: 'a2V5' }) };
      const store = createAzureStore(to, { env, maxAttempts: 1 });
      t.after(store.close);
      await withEnv(env, () => store.remove('a'));
      assert.match(seen.at(-1)?.headers.authorization ?? '', /^SharedKey account:/);
      assert.throws(() => createAzureStore({ ...to, endpoint: `${endpoint}/etcd` }), { reason: 'Refused' });
    }
  });

  test('a signature goes only to the server that its Secret names', async (t) => {
    const { origin, seen } = await scripted(t, () => [202]);
    const remove = (sasURL: string) => {
      const to = { endpoint: `${origin}/account`, container: 'etcd', readSecret: async () => ({ sasURL }) };
      const store = createAzureStore(to);
      return store.remove('a').finally(store.close);
    };
    await remove(`${origin}/etcd?sp=r&sig=a%2Bb`);
    for (const other of ['https://other.invalid/?sig=hunter2', 'sig=hunter2', `${origin}?se=2020-01-01&sig=hunter2`])
      await assert.rejects(remove(other), { reason: 'AccessDenied', message: /^(?!.*hunter2)/ });
    assert.deepEqual(
      seen.map(({ url }) => url.search),
      ['?sp=r&sig=a%2Bb'],
    );
  });

  /** The variable makes the library by itself ask only the mock, too. */
  const onNode = async (t: TestContext, work: (env: Record<string, string>) => Promise<void>, ...first: Answer[]) => {
    const { origin, host } = await scripted(t, ({ url }) => {
      const resource = url.searchParams.get('resource');
      const expires_on = String(Math.round(Date.now() / 1_000) + 3_600);
      return first.shift() ?? [200, { access_token: `for-${resource}`, resource, expires_on }];
    });
    await withEnv({ AZURE_POD_IDENTITY_AUTHORITY_HOST: origin }, () => work({ [AZURE_METADATA_ENV]: host }));
  };

  /** A mock with a certificate that the process trusts until the test ends. */
  const overTls = (t: TestContext, answer: (request: Seen) => Answer) => {
    const ca = issue({ subject: 'root', isCA: true });
    const leaf = issue({ subject: 'server', issuer: ca, usages: [SERVER_AUTH], dnsNames: ['127.0.0.1'] });
    const trusted = getCACertificates();
    setDefaultCACertificates([ca.certificate]);
    t.after(() => setDefaultCACertificates(trusted));
    return scripted(t, answer, { cert: leaf.certificate, key: leaf.key });
  };

  test("a token is issued for the account's plain host name, but never for another server's", (t) =>
    onNode(t, async (env) => {
      const tokenFor = async (name: string) => (await issueToken(new URL(`https://${name}`), { env })).value;
      for (const domain of ['blob.core.windows.net', 'z12.blob.storage.azure.net'])
        for (const suffix of SUFFIXES)
          assert.equal(await tokenFor(`account${suffix}.${domain}`), `for-https://account.${domain}`);
      for (const name of ['shop-mine.apps.example', 'shop-mine.blob.example'])
        assert.equal(await tokenFor(name), `for-https://${name}`);
    }));

  test("the store's challenge does not change the token's audience", (t) =>
    onNode(t, async (env) => {
      const challenge = 'Bearer authorization_uri=https://login.invalid/tenant resource_id=https://storage.invalid';
      const { origin, seen } = await overTls(t, () =>
        error(401, 'InvalidAuthenticationInfo', { 'www-authenticate': challenge }),
      );
      const store = createAzureStore({ endpoint: `${origin}/account`, container: 'etcd' }, { env });
      t.after(store.close);
      await assert.rejects(store.find('a'), { reason: 'AccessDenied' });
      assert.deepEqual(
        seen.map(({ headers }) => headers.authorization),
        Array(2).fill(`Bearer for-${origin}`),
      );
    }));

  test("the node's identity is used only if the Pod names its server, and never through the proxy", (t) =>
    onNode(
      t,
      async (env) => {
        await assert.rejects(issueToken(ACCOUNT, {}), /no credentials for the store/);
        const proxy = await scripted(t, () => [403]);
        const options = { env: { ...env, HTTP_PROXY: proxy.origin }, maxAttempts: 1 };
        await assert.rejects(issueToken(ACCOUNT, options, { signal: AbortSignal.abort() }), { name: 'AbortError' });
        await assert.rejects(issueToken(ACCOUNT, options), { reason: 'Unavailable' });
        assert.deepEqual([(await issueToken(ACCOUNT, options)).value, proxy.seen], [`for-${ACCOUNT.origin}`, []]);
      },
      [410],
    ));

  test('workload identity exchanges the current token for one that is valid only at the endpoint', async (t) => {
    await using directory = await mkdtempDisposable(join(tmpdir(), 'token-'));
    const { origin, seen } = await overTls(t, ({ method, url, body }) => {
      const at = (path: string): string => `${url.origin}/tenant/${path}`;
      const endpoints = { authorization_endpoint: at('authorize'), token_endpoint: at('oauth2/v2.0/token') };
      if (method === 'GET') return [200, { ...endpoints, issuer: at('v2.0'), jwks_uri: at('keys') }];
      const assertion = new URLSearchParams(String(body)).get('client_assertion');
      return assertion === 'foreign'
        ? [401, { error_description: 'AADSTS700213: No matching federated identity record found' }]
        : [200, { access_token: `for-${assertion}`, expires_in: 3_599 }];
    });
    const file = join(directory.path, 'token');
    const env = { AZURE_AUTHORITY_HOST: `${origin}/`, AZURE_TENANT_ID: 'tenant', AZURE_FEDERATED_TOKEN_FILE: file };
    const exchange = async (token: string) => {
      await writeFile(file, token);
      return (await issueToken(ACCOUNT, { env: { ...env, AZURE_CLIENT_ID: 'client' } })).value;
    };
    assert.deepEqual([await exchange('one'), await exchange('two')], ['for-one', 'for-two']);
    assert.equal(seen.at(-1)?.url.pathname, '/tenant/oauth2/v2.0/token');
    assert.equal(new URLSearchParams(String(seen.at(-1)?.body)).get('scope'), `${ACCOUNT.origin}/.default`);
    await assert.rejects(exchange('foreign'), { reason: 'AccessDenied', message: /AADSTS700213/ });
    await assert.rejects(issueToken(ACCOUNT, { env }), /no annotation .*client-id/);
    await assert.rejects(issueToken(new URL('http://account.invalid'), { env }), /must use https/);
  });
});
