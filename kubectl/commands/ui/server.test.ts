import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type IncomingMessage, type RequestOptions, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { after, before, describe, it } from 'node:test';
import { servePage } from './server.ts';

const ended = new AbortController();
let port: string;
let token: string;
let asked = 0;

before(async () => {
  const answers = {
    '/clusters': async () => ({ asked: ++asked, said: 'all is well\u001b[2J' }),
    '/broken': () => Promise.reject(new Error('the API server does not answer')),
  };
  const address = await servePage({ script: 'run()', style: 'p {}', answers }, ended.signal);
  const { port: own, hash } = new URL(address);
  port = own;
  token = hash.slice(1);
});

after(() => ended.abort());

type Answer = { readonly status: number | undefined; readonly said: string; readonly response: IncomingMessage };

const ask = async (path: string, options: RequestOptions = {}): Promise<Answer> => {
  const headers = { authorization: `Bearer ${token}`, ...options.headers };
  const asking = request({ host: '127.0.0.1', port, path, ...options, headers }).end();
  const [response] = (await once(asking, 'response')) as [IncomingMessage];
  return { status: response.statusCode, said: await text(response), response };
};

describe('the server of the page', () => {
  it('answers to the token, without control characters', async () => {
    const { status, said } = await ask('/clusters', { headers: { origin: `http://127.0.0.1:${port}` } });
    assert.equal(status, 200);
    assert.equal(JSON.parse(said).said, 'all is well [2J');
  });

  const refusals: readonly (readonly [what: string, status: number, path: string, options: RequestOptions])[] = [
    ['no token', 401, '/clusters', { headers: { authorization: '' } }],
    ['a wrong token', 401, '/clusters', { headers: { authorization: `Bearer ${'x'.repeat(43)}` } }],
    [
      'the name of a site that has the address of this machine',
      421,
      '/clusters',
      { headers: { host: 'evil.example' } },
    ],
    ['another port in Host', 421, '/', { headers: { host: '127.0.0.1:1' } }],
    ['localhost, which another program could serve', 421, '/', { headers: { host: 'localhost' } }],
    ['another site', 403, '/clusters', { headers: { origin: 'https://evil.example' } }],
    ['a page without an origin, such as a file', 403, '/clusters', { headers: { origin: 'null' } }],
    ['POST', 405, '/clusters', { method: 'POST' }],
    ['OPTIONS, by which a browser asks for another site', 405, '/clusters', { method: 'OPTIONS' }],
    ['an unknown path', 404, '/config', {}],
    ['a path that every object has', 404, '/constructor', {}],
    ['a path outside', 404, '/../../etc/passwd', {}],
    ['what is no address', 400, '//', {}],
  ];
  for (const [what, status, path, options] of refusals) {
    it(`refuses ${what}`, async () => {
      const before = asked;
      const found = await ask(path, options);
      assert.equal(found.status, status);
      assert.equal(asked, before, 'nothing was read for it');
      assert.equal(found.response.headers['access-control-allow-origin'], undefined);
    });
  }

  it('gives the files of the page without a token, and lets them load nothing else', async () => {
    for (const path of ['/', '/page.js', '/page.css']) {
      const { status, response } = await ask(path, { headers: { authorization: '' } });
      assert.equal(status, 200);
      const policy = String(response.headers['content-security-policy']);
      assert.match(policy, /^default-src 'none'; script-src 'self'; .*frame-ancestors 'none'/);
      assert.doesNotMatch(policy, /unsafe|\*|http/);
      assert.equal(response.headers['referrer-policy'], 'no-referrer');
    }
  });

  it('says why it has no answer', async () => {
    const { status, said } = await ask('/broken');
    assert.deepEqual([status, JSON.parse(said)], [502, { error: 'the API server does not answer' }]);
  });
});
