import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type IncomingMessage, type RequestOptions, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { after, before, describe, it } from 'node:test';
import { servePage } from './server.ts';

const shutdown = new AbortController();
let port: string;
let token: string;
let calls = 0;

before(async () => {
  const routes = {
    '/clusters': async () => ({ calls: ++calls, message: 'all is well\u001b[2J' }),
    '/broken': () => Promise.reject(new Error('the API server is not responding')),
  };
  const address = await servePage({ script: 'run()', style: 'p {}', routes }, shutdown.signal);
  const { port: listenPort, hash } = new URL(address);
  port = listenPort;
  token = hash.slice(1);
});

after(() => shutdown.abort());

type Reply = { readonly status: number | undefined; readonly body: string; readonly response: IncomingMessage };

const send = async (path: string, options: RequestOptions = {}): Promise<Reply> => {
  const headers = { authorization: `Bearer ${token}`, ...options.headers };
  const pending = request({ host: '127.0.0.1', port, path, ...options, headers }).end();
  const [response] = (await once(pending, 'response')) as [IncomingMessage];
  return { status: response.statusCode, body: await text(response), response };
};

describe('the page server', () => {
  it('responds to a valid token and strips control characters', async () => {
    const { status, body } = await send('/clusters', { headers: { origin: `http://127.0.0.1:${port}` } });
    assert.equal(status, 200);
    assert.equal(JSON.parse(body).message, 'all is well [2J');
  });

  const rejections: readonly (readonly [what: string, status: number, path: string, options: RequestOptions])[] = [
    ['a missing token', 401, '/clusters', { headers: { authorization: '' } }],
    ['a wrong token', 401, '/clusters', { headers: { authorization: `Bearer ${'x'.repeat(43)}` } }],
    ['a foreign Host header (DNS rebinding)', 421, '/clusters', { headers: { host: 'evil.example' } }],
    ['another port in Host', 421, '/', { headers: { host: '127.0.0.1:1' } }],
    ['localhost, which another process could be serving', 421, '/', { headers: { host: 'localhost' } }],
    ['a foreign origin', 403, '/clusters', { headers: { origin: 'https://evil.example' } }],
    ['an opaque origin, such as a local file', 403, '/clusters', { headers: { origin: 'null' } }],
    ['POST', 405, '/clusters', { method: 'POST' }],
    ['a CORS preflight', 405, '/clusters', { method: 'OPTIONS' }],
    ['an unknown path', 404, '/config', {}],
    ['a path named after an Object.prototype member', 404, '/constructor', {}],
    ['path traversal', 404, '/../../etc/passwd', {}],
    ['an invalid URL', 400, '//', {}],
  ];
  for (const [what, status, path, options] of rejections) {
    it(`rejects ${what}`, async () => {
      const before = calls;
      const reply = await send(path, options);
      assert.equal(reply.status, status);
      assert.equal(calls, before, 'no route was called');
      assert.equal(reply.response.headers['access-control-allow-origin'], undefined);
    });
  }

  it('serves static files without a token, under a strict content security policy', async () => {
    for (const path of ['/', '/page.js', '/page.css']) {
      const { status, response } = await send(path, { headers: { authorization: '' } });
      assert.equal(status, 200);
      const policy = String(response.headers['content-security-policy']);
      assert.match(policy, /^default-src 'none'; script-src 'self'; .*frame-ancestors 'none'/);
      assert.doesNotMatch(policy, /unsafe|\*|http/);
      assert.equal(response.headers['referrer-policy'], 'no-referrer');
    }
  });

  it('returns the error of a failed route', async () => {
    const { status, body } = await send('/broken');
    assert.deepEqual([status, JSON.parse(body)], [502, { error: 'the API server is not responding' }]);
  });
});
