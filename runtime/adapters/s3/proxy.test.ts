import assert from 'node:assert/strict';
import dns from 'node:dns';
import { createServer } from 'node:http';
import { createServer as createTcpServer } from 'node:net';
import { describe, type TestContext, test } from 'node:test';
import { inspect } from 'node:util';
import { PROXY_LOGIN_ENV } from '../../core/store/proxy.ts';
import { StoreError } from '../../ports/snapshot-store.ts';
import { type Environment, readProxyEnv } from '../http-store/proxy.ts';
import { forwardProxy, listen, openStore } from './server.fixture.ts';

/** An empty bucket and a proxy in front of it. */
const setUp = async (t: TestContext) => {
  const port = await listen(
    t,
    createServer((_, response) => response.writeHead(404).end()),
  );
  const proxy = await forwardProxy(t, port);
  /** Looks up an object, and returns what the proxy saw of it. */
  const proxied = async (env: Environment, host = '127.0.0.1'): Promise<readonly string[]> => {
    const before = proxy.requests.length;
    assert.equal(await openStore(t, { endpoint: `http://${host}:${port}`, env }).find('a.db'), undefined);
    return proxy.requests.slice(before).map((line) => line.replace(`:${port}`, ''));
  };
  return { port, proxy, proxied };
};

describe('the proxy variables', () => {
  test('apply in both letter cases, with or without a scheme, and only to their own protocol', async (t) => {
    const { proxy, proxied } = await setUp(t);
    assert.deepEqual(await proxied({ HTTP_PROXY: proxy.url }), ['HEAD 127.0.0.1']);
    assert.deepEqual(await proxied({ http_proxy: proxy.url.replace('http://', '') }), ['HEAD 127.0.0.1']);
    assert.deepEqual(await proxied({ HTTPS_PROXY: proxy.url }), []);
    assert.deepEqual(await proxied({ HTTP_PROXY: '' }), []);
  });

  test('exempt the hosts, addresses and CIDRs in NO_PROXY', async (t) => {
    const { port, proxy, proxied } = await setUp(t);
    for (const list of ['*', '127.0.0.1', `127.0.0.1:${port}`, '.svc, 127.0.0.0/8']) {
      assert.deepEqual(await proxied({ HTTP_PROXY: proxy.url, no_proxy: list }), [], list);
    }
    assert.deepEqual(await proxied({ HTTP_PROXY: proxy.url, NO_PROXY: 'localhost' }, 'localhost'), []);
    for (const list of ['10.0.0.0/8', '127.0.0.1:1', '127.0.0.0/99,::/0,a/b,127.0.0.0/', 'host']) {
      assert.equal((await proxied({ HTTP_PROXY: proxy.url, NO_PROXY: list })).length, 1, list);
    }
  });

  test('let a domain in NO_PROXY match its subdomains, and a CIDR an IPv6 address', () => {
    const env = { HTTPS_PROXY: 'proxy:3128', NO_PROXY: 'cluster.local,.svc,fd00::/8' };
    assert.equal(readProxyEnv(env, 'https://[fd00::1]:9000')?.NO_PROXY, '.cluster.local,.svc,fd00::1');
  });

  test('do not apply to the name of a Service, even if NO_PROXY omits it', async (t) => {
    const { port, proxy, proxied } = await setUp(t);
    t.mock.method(dns, 'lookup', (_: string, __: object, done: (error: null, found: dns.LookupAddress[]) => void) =>
      done(null, [{ address: '127.0.0.1', family: 4 }]),
    );
    const env = { HTTP_PROXY: proxy.url, NO_PROXY: '10.0.0.0/8' };
    for (const host of ['minio', 'minio.storage.svc', 'minio.storage.svc.cluster.local', 'a.b.svc.cluster.local.']) {
      assert.deepEqual(await proxied(env, host), [], host);
    }
    await openStore(t, { endpoint: `http://minio.storage.svc:${port}`, forcePathStyle: false, env }).find('a.db');
    assert.deepEqual(proxy.requests, []);
    assert.deepEqual(await proxied(env, 's3.svc.example.org'), ['HEAD s3.svc.example.org']);
  });

  test('may be unusable if the store does not need them', async (t) => {
    const { proxied } = await setUp(t);
    assert.deepEqual(await proxied({ HTTPS_PROXY: 'socks5://proxy' }), []);
    assert.deepEqual(await proxied({ HTTP_PROXY: 'socks5://proxy', NO_PROXY: '127.0.0.0/8' }), []);
  });

  test('take a login from the URL or from the Secret, with any characters', async (t) => {
    const { proxy, proxied } = await setUp(t);
    assert.deepEqual(await proxied({ HTTP_PROXY: proxy.url.replace('//', '//me:a%40b@') }), ['HEAD 127.0.0.1 me:a@b']);
    const login = { [PROXY_LOGIN_ENV.username]: 'corp\\me', [PROXY_LOGIN_ENV.password]: '100%@:/#\n' };
    assert.deepEqual(await proxied({ HTTP_PROXY: proxy.url, ...login }), ['HEAD 127.0.0.1 corp\\me:100%@:/#']);
  });

  test('take a login as people paste it, and keep the spaces of a password', async (t) => {
    const { proxy, proxied } = await setUp(t);
    const login = { [PROXY_LOGIN_ENV.username]: '\ufeff"me"\r\n', [PROXY_LOGIN_ENV.password]: '\ufeff a\n\n' };
    assert.deepEqual(await proxied({ HTTP_PROXY: proxy.url, ...login }), ['HEAD 127.0.0.1 me: a']);
  });

  test('are rejected if they are unusable, without quoting the password', () => {
    for (const url of ['socks5://me:hunter2@proxy', 'http://me:hunter2@proxy:port', 'http://me:hunter2%@proxy']) {
      assert.throws(
        () => readProxyEnv({ https_proxy: url }, 'https://s3.example.org'),
        (error) => /use the proxy in HTTPS_PROXY/.test(String(error)) && !inspect(error).includes('hunter2'),
      );
    }
  });
});

describe('a proxy that refuses a tunnel', () => {
  test('is retried only after a server error, and is reported with its status but not its password', async (t) => {
    const { port, proxy } = await setUp(t);
    proxy.refusals.push(503, 407, 407);
    const env = { HTTPS_PROXY: proxy.url.replace('//', '//me:hunter2@') };
    const store = openStore(t, { endpoint: `https://127.0.0.1:${port}`, env }, {});
    await assert.rejects(store.remove('a.db'), (error) => {
      assert.match(
        String(error),
        /Refused: delete a\.db in bucket etcd: HTTP 407 Proxy Authentication Required from the proxy/,
      );
      return !inspect(error, { depth: 9 }).includes('hunter2');
    });
    assert.equal(proxy.requests.length, 2);
  });

  test('does not keep the agent running by leaving the connection open', { timeout: 30_000 }, async (t) => {
    const { port, proxy } = await setUp(t);
    proxy.refusals.push(403);
    const store = openStore(t, { endpoint: `https://127.0.0.1:${port}`, env: { HTTPS_PROXY: proxy.url } });
    await assert.rejects(store.remove('a.db'), /HTTP 403/);
    await proxy.refusedClosed();
  });
});

test('a proxy that hangs up, stays silent or is no proxy is reported without its password', async (t) => {
  for (const reply of ['', undefined, 'SSH-2.0\r\n\r\n']) {
    const server = createTcpServer((socket) => socket.once('data', () => reply === undefined || socket.end(reply)));
    const port = await listen(t, server);
    const env = { HTTPS_PROXY: `http://me:hunter2@127.0.0.1:${port}` };
    const store = openStore(t, { endpoint: `https://127.0.0.1:${port}`, env }, { maxAttempts: 1, silenceMs: 200 });
    await assert.rejects(store.remove('a.db'), (error) => {
      assert.ok(error instanceof StoreError, String(error));
      assert.doesNotMatch(inspect(error, { depth: 9 }), /hunter2/);
      return true;
    });
  }
});
