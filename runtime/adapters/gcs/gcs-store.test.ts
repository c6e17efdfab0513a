/** What fake-gcs-server does not show. test/acceptance/store/cloud-stores.test.ts runs the store contract against it. */
import assert from 'node:assert/strict';
import { generateKeyPairSync, hash, randomBytes, verify } from 'node:crypto';
import { Readable } from 'node:stream';
import { describe, type TestContext, test } from 'node:test';
import { withEnv } from '../../../test/tools/with-env.ts';
import { GCS_METADATA_ENV, GCS_NODE_IDENTITY_ENV } from '../../core/store/gcs.ts';
import { type Answer, type Seen, scripted } from '../http-store/server.fixture.ts';
import { federatedTokens, gcsTokens } from './credentials.ts';
import { createGcsStore } from './gcs-store.ts';
import { OWNER } from './responses.ts';

const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
const keyFile = (fields: object = {}): string =>
  JSON.stringify({
    client_email: 'backup@example.org',
    private_key: privateKey.export({ type: 'pkcs8', format: 'pem' }),
    ...fields,
  });

const open = async (t: TestContext, answer: (request: Seen) => Answer) => {
  const { origin: endpoint, seen } = await scripted(t, answer);
  const readKey = async () => keyFile({ universe_domain: '127.0.0.1' });
  const store = createGcsStore({ endpoint, bucket: 'etcd', readKey }, { maxAttempts: 1 });
  t.after(store.close);
  return { store, seen };
};

const error = (code: number, reason: string): Answer => [code, { error: { code, errors: [{ reason }] } }];

test("errors map to the reasons of every store, and a gateway's 404 is no missing object", async (t) => {
  for (const [answer, reason] of [
    [[404, '<html>gateway</html>'], 'Refused'],
    [error(403, 'forbidden'), 'AccessDenied'],
    [error(403, 'retentionPolicyNotMet'), 'Refused'],
    [error(403, 'userRateLimitExceeded'), 'Unavailable'],
    [error(429, 'rateLimitExceeded'), 'Unavailable'],
  ] as const) {
    const { store } = await open(t, () => answer);
    await assert.rejects(store.find('a'), { reason });
    await assert.rejects(store.remove('a'), { reason });
    await assert.rejects(Array.fromAsync(store.read('a')), { reason });
  }
});

test("a gateway's page with status 200 confirms nothing", async (t) => {
  const { store } = await open(t, () => [200, '<html>Welcome</html>']);
  for (const work of [
    () => store.find('a'),
    () => store.putBytes('a', Buffer.from('x')),
    () => Array.fromAsync(store.list('')),
  ])
    await assert.rejects(work, { reason: 'Refused' });
});

test('a rejected token is replaced once', async (t) => {
  const { store, seen } = await open(t, () => error(401, 'authError'));
  await assert.rejects(store.find('a'), { reason: 'AccessDenied' });
  assert.equal(seen.length, 2);
});

describe('status 412', () => {
  const message = 'This token requires uniform bucket-level access';
  const unmet: Answer = [412, { error: { code: 412, message, errors: [{ reason: 'conditionNotMet' }] } }];
  const quoted = { reason: 'Refused', message: new RegExp(`^Refused: [^.]*412.*${message}. The store rejected`) };
  const missing = error(404, 'notFound');
  const stored = (generation: string, owner = 'me'): Answer => [200, { generation, metadata: { [OWNER]: owner } }];
  /** Uploads to a server that refuses the data, and has these answers for the look-ups before and after. */
  const put = async (t: TestContext, size: number, ...lookUps: Answer[]): Promise<void> => {
    const { store } = await open(t, ({ method, url }) => {
      if (url.searchParams.get('uploadType') === 'resumable') return [200, '', { location: `${url.origin}?id=1` }];
      return (method === 'GET' && lookUps.shift()) || unmet;
    });
    return store.put('a', Readable.from([Buffer.alloc(size)]), { owner: 'me' });
  };

  test('is no conflict for a request without a condition', async (t) => {
    const { store } = await open(t, () => unmet);
    for (const work of [
      () => store.find('a'),
      () => store.remove('a'),
      () => store.putBytes('a', Buffer.from('x')),
      () => Array.fromAsync(store.read('a')),
      () => Array.fromAsync(store.list('')),
    ])
      await assert.rejects(work, quoted);
  });

  test('is a conflict for an upload only if the object has changed', async (t) => {
    for (const size of [1, 9 * 1024 * 1024]) {
      await assert.rejects(put(t, size, missing, missing), quoted);
      await assert.rejects(put(t, size, stored('1'), stored('1')), quoted);
      await assert.rejects(put(t, size, stored('1'), stored('2')), { reason: 'Unavailable' });
      await assert.rejects(put(t, size, missing, stored('1', 'other')), { reason: 'TakenByOther' });
    }
  });
});

test('a listing continues after an empty page', async (t) => {
  const pages = [{ items: [{ name: 'a' }], nextPageToken: '1' }, { nextPageToken: '2' }, { items: [{ name: 'b' }] }];
  const { store } = await open(t, ({ url }) => [
    200,
    { kind: 'storage#objects', ...pages[Number(url.searchParams.get('pageToken'))] },
  ]);
  assert.deepEqual(await Array.fromAsync(store.list(''), ({ key }) => key), ['a', 'b']);
});

describe('a resumable upload', () => {
  const bytes = randomBytes(17 * 1024 * 1024);
  /** A server that keeps at most this many bytes of each request. */
  const keeping = async (t: TestContext, most: number) => {
    const kept: Buffer[] = [];
    let size = 0;
    const opened = await open(t, ({ method, headers, body }) => {
      if (method === 'GET') return error(404, 'notFound');
      if (method === 'POST') return [200, '', { location: 'https://elsewhere.invalid/o?upload_id=1' }];
      if (method === 'DELETE') return [499];
      if (!headers['content-range']?.startsWith(`bytes ${size}-`)) return error(400, 'invalid');
      kept.push(body.subarray(0, most));
      size += Math.min(body.length, most);
      if (headers['content-range'].endsWith(`/${size}`)) return [200, { generation: '1', size: `${size}` }];
      return [308, '', size === 0 ? {} : { range: `bytes=0-${size - 1}` }];
    });
    return { ...opened, kept };
  };

  test('sends again what the server has not kept, and ends with the checksum', async (t) => {
    const { store, seen, kept } = await keeping(t, 3 * 1024 * 1024);
    await store.put('a.db', Readable.from([bytes]), { owner: 'a' });
    assert.ok(bytes.equals(Buffer.concat(kept)));
    assert.equal(seen[1]?.url.searchParams.get('ifGenerationMatch'), '0');
    assert.equal(seen.at(-1)?.headers['x-goog-hash'], `md5=${hash('md5', bytes, 'base64')}`);
  });

  test('is cancelled if it makes no progress', async (t) => {
    const { store, seen } = await keeping(t, 0);
    await assert.rejects(store.put('a.db', Readable.from([bytes]), { owner: 'a' }), { reason: 'Unavailable' });
    assert.equal(seen.at(-1)?.method, 'DELETE');
  });
});

// Nothing is sent to these endpoints, because the tests only obtain tokens.
describe('a token', () => {
  const GOOGLE = new URL('https://storage.googleapis.com');
  const issued = (server = 'GKE Metadata Server'): Answer => [
    200,
    { access_token: 'issued', expires_in: 900 },
    { server, 'metadata-flavor': 'Google' },
  ];
  /** The variables are set for the process too, so that the library by itself would also ask only the mock. */
  const fromMetadata = (endpoint: URL, env: Record<string, string>): Promise<string> =>
    withEnv({ ...env, GCE_METADATA_IP: '' }, () =>
      gcsTokens(endpoint, undefined, { env, maxAttempts: 2 }).get(undefined),
    );

  test('is signed with the key that is mounted at that time', async () => {
    let client_email = 'first@example.org';
    const tokens = gcsTokens(GOOGLE, async () => keyFile({ client_email }), {});
    await tokens.get(undefined);
    client_email = 'second@example.org';
    const [header, claims = '', signature = ''] = (await tokens.get(undefined)).split('.');
    assert.ok(verify('sha256', Buffer.from(`${header}.${claims}`), publicKey, Buffer.from(signature, 'base64url')));
    assert.equal(JSON.parse(String(Buffer.from(claims, 'base64url'))).sub, client_email);
    await assert.rejects(
      gcsTokens(GOOGLE, async () => '{"type": "external_account"}', {}).get(undefined),
      /not a service account key.*workloadIdentityProvider/,
    );
  });

  test("goes only to the credentials' own cloud", async () => {
    const get = (endpoint: string, universe_domain?: string) =>
      gcsTokens(new URL(endpoint), async () => keyFile({ universe_domain }), {}).get(undefined);
    await get('https://storage.europe-west3.rep.googleapis.com');
    await get('https://storage.sovereign.example', 'sovereign.example');
    for (const endpoint of [
      'https://example.org',
      'https://notgoogleapis.com',
      'http://storage.googleapis.com',
      'http://googleapis.com',
    ])
      await assert.rejects(get(endpoint), { reason: 'AccessDenied', message: /are not sent to/ });
  });

  test("comes from GKE's metadata server, and from the node's only if that is allowed", async (t) => {
    const get = async (server: string, nodeIdentity: boolean, endpoint = GOOGLE) => {
      const { host } = await scripted(t, ({ url }) => (url.pathname.includes('universe') ? [404] : issued(server)));
      const env = { [GCS_METADATA_ENV]: host, [GCS_NODE_IDENTITY_ENV]: String(nodeIdentity) };
      return fromMetadata(endpoint, env);
    };
    assert.equal(await get('GKE Metadata Server', false), 'issued');
    assert.equal(await get('Metadata Server for VM', true), 'issued');
    await assert.rejects(get('Metadata Server for VM', false), /no GKE Workload Identity/);
    await assert.rejects(get('GKE Metadata Server', false, new URL('https://example.org')), /are not sent to/);
    await assert.rejects(gcsTokens(GOOGLE, undefined, {}).get(undefined), /no credentials for the store/);
  });

  test('is requested from the metadata server without the proxy, and an outage is no denial', async (t) => {
    const proxy = await scripted(t, () => [403]);
    const answers: Answer[] = [[503], [503], issued()];
    const { host } = await scripted(t, ({ url }) => (url.pathname.includes('universe') ? [404] : answers.shift()));
    const env = { [GCS_METADATA_ENV]: host, [GCS_NODE_IDENTITY_ENV]: 'true', HTTP_PROXY: proxy.host };
    await assert.rejects(fromMetadata(GOOGLE, env), { reason: 'Unavailable' });
    assert.deepEqual([await fromMetadata(GOOGLE, env), proxy.seen], ['issued', []]);
  });

  describe('outside GKE', () => {
    const provider = 'projects/1/locations/global/workloadIdentityPools/pool/providers/prod';
    const exchanging = async (t: TestContext, answer: (token: string | null) => Answer, endpoint = GOOGLE) => {
      const { origin, seen } = await scripted(t, ({ body }) =>
        answer(new URLSearchParams(String(body)).get('subject_token')),
      );
      const mounted = { token: 'one' };
      const federation = { provider, tokenService: `${origin}/v1/token`, readToken: async () => mounted.token };
      return { tokens: federatedTokens(endpoint, federation, { maxAttempts: 1 }), mounted, seen };
    };
    const issue = (token: string | null): Answer => [200, { access_token: `for-${token}`, expires_in: 3_600 }];

    test("is exchanged for the ServiceAccount's token that is mounted at that time", async (t) => {
      const { tokens, mounted, seen } = await exchanging(t, issue);
      assert.deepEqual([await tokens.get(undefined), await tokens.get(undefined)], ['for-one', 'for-one']);
      assert.deepEqual(
        seen.map(({ method, headers, body }) => [
          method,
          headers['content-type'],
          Object.fromEntries(new URLSearchParams(String(body))),
        ]),
        [
          [
            'POST',
            'application/x-www-form-urlencoded',
            {
              grant_type: 'urn:ietf:params:oauth:grant-type:token-exchange',
              audience: `//iam.googleapis.com/${provider}`,
              scope: 'https://www.googleapis.com/auth/cloud-platform',
              requested_token_type: 'urn:ietf:params:oauth:token-type:access_token',
              subject_token_type: 'urn:ietf:params:oauth:token-type:jwt',
              subject_token: 'one',
            },
          ],
        ],
      );
      mounted.token = 'two';
      tokens.forget();
      assert.equal(await tokens.get(undefined), 'for-two');
    });

    test("fails with the token service's explanation, and follows no redirect", async (t) => {
      const elsewhere = await scripted(t, () => issue('stolen'));
      for (const [answer, expected] of [
        [[400, { error_description: 'Unknown issuer' }], { reason: 'AccessDenied', message: /STS.*Unknown issuer/ }],
        [[503], { reason: 'Unavailable' }],
        [[200, '<html>Welcome</html>'], { reason: 'AccessDenied' }],
        [[307, '', { location: elsewhere.origin }], { reason: 'AccessDenied' }],
      ] as const)
        await assert.rejects((await exchanging(t, () => answer)).tokens.get(undefined), expected);
      assert.deepEqual(elsewhere.seen, []);
    });

    test("is not even requested for an endpoint that is not Google's", async (t) => {
      for (const endpoint of ['https://example.org', 'https://googleapis.com.example', 'http://a.googleapis.com']) {
        const { tokens, seen } = await exchanging(t, issue, new URL(endpoint));
        await assert.rejects(tokens.get(undefined), { reason: 'AccessDenied', message: /are not sent to/ });
        assert.deepEqual(seen, []);
      }
    });
  });

  /** Gets a token from a metadata server that has this answer for the universe. */
  const inUniverse = async (t: TestContext, endpoint: URL, universe: Answer | undefined) => {
    const { host, seen } = await scripted(t, ({ url }) => (url.pathname.includes('universe') ? universe : issued()));
    const env = { [GCS_METADATA_ENV]: host, [GCS_NODE_IDENTITY_ENV]: 'true' };
    const token = await fromMetadata(endpoint, env);
    return { token, requests: seen.length };
  };

  test("for Google's public cloud does not depend on the look-up of the universe", { timeout: 15_000 }, async (t) => {
    for (const answer of [[500], [403], undefined] as const)
      assert.deepEqual(await inUniverse(t, GOOGLE, answer), { token: 'issued', requests: 2 });
    await assert.rejects(inUniverse(t, GOOGLE, [200, 'sovereign.example']), /are not sent to/);
  });

  test('for another cloud does', async (t) => {
    const sovereign = new URL('https://storage.sovereign.example');
    assert.equal((await inUniverse(t, sovereign, [200, 'sovereign.example'])).token, 'issued');
    await assert.rejects(inUniverse(t, sovereign, [500]), { reason: 'Unavailable' });
  });
});
