/** Responses that do not come from an S3 server, as the real SDK reports them. */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { Readable } from 'node:stream';
import { describe, type TestContext, test } from 'node:test';
import { listen, openStore } from './server.fixture.ts';

/** Like nginx's error pages, this is not well-formed XML. */
const PAGE = '<html><body><h1>Error</h1><hr><center>gateway</center></body></html>';
const WELL_FORMED_PAGE = '<html><body><h1>Error</h1></body></html>';

/** An empty bucket behind a gateway that answers every request other than HEAD by itself. */
const behindGateway = async (t: TestContext, status: number, body: string, type = 'text/html') => {
  const server = createServer((request, response) =>
    request.resume().on('end', () => {
      response.writeHead(request.method === 'HEAD' ? 404 : status, { 'content-type': type }).end(body);
    }),
  );
  return openStore(t, { endpoint: `http://127.0.0.1:${await listen(t, server)}` });
};

describe('an error from a gateway', () => {
  const cases: readonly (readonly [number, RegExp])[] = [
    [413, /^Refused: store a\.db in bucket etcd: HTTP 413 .* from a proxy or gateway.*parts have 8 MiB or more/],
    [502, /^Unavailable: store a\.db in bucket etcd: HTTP 502 Bad Gateway from a proxy or gateway/],
    [407, /^Refused: .*HTTP 407 .*--store-proxy-secret/],
    [403, /^Refused: .*HTTP 403 Forbidden from a proxy or gateway/],
  ];
  for (const [status, message] of cases) {
    test(`is judged by its status ${status}, whatever its body`, async (t) => {
      for (const [body, type] of [[PAGE], [WELL_FORMED_PAGE], ['denied by rule 7', 'text/plain']] as const) {
        const store = await behindGateway(t, status, body, type);
        await assert.rejects(store.put('a.db', Readable.from([Buffer.from('x')]), { owner: 'a' }), { message }, body);
      }
    });
  }

  test('with status 404 makes an object count neither as missing nor as deleted', async (t) => {
    for (const body of [PAGE, WELL_FORMED_PAGE]) {
      const store = await behindGateway(t, 404, body);
      await assert.rejects(Array.fromAsync(store.read('a.db')), { reason: 'Refused', message: /HTTP 404/ });
      await assert.rejects(store.remove('a.db'), { reason: 'Refused' });
    }
  });

  test('is not assumed for an S3 error that is labelled as HTML', async (t) => {
    const store = await behindGateway(t, 404, '<Error><Code>NoSuchKey</Code></Error>');
    assert.equal(await store.find('a.db'), undefined);
    await assert.rejects(Array.fromAsync(store.read('a.db')), { reason: 'NotFound' });
  });
});

test('a connection that breaks in the middle of a listing is unreachable, despite its status', async (t) => {
  const server = createServer((request, response) => {
    response.writeHead(200, { 'content-length': 1_000 }).write('<List', () => request.socket.destroy());
  });
  const store = openStore(t, { endpoint: `http://127.0.0.1:${await listen(t, server)}` });
  await assert.rejects(Array.fromAsync(store.list('')), { reason: 'Unreachable' });
});
