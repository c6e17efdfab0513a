import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createSecureServer, type Http2SecureServer, type ServerHttp2Session } from 'node:http2';
import { createServer } from 'node:https';
import type { AddressInfo, Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import type { Server } from 'node:tls';
import { createCa, serverIdentity } from '../../../test/e2e/support/own-secrets.ts';
import { accessInPod } from '../../../test/tools/fakes/service-account.ts';
import { type Kube, KubeError, resources, type WatchEvent } from '../../ports/kube.ts';
import { createKube } from './kube-client.ts';

const ca = createCa('kubernetes');
const names = { cluster: 'kubernetes', namespace: 'default' };
const { certificate: cert, key } = serverIdentity(ca, names, { dnsNames: ['localhost'] });

/** A client with in-cluster credentials, connected to `server`. */
const connectTo = async (t: TestContext, server: Server): Promise<Kube> => {
  server.listen(0, 'localhost');
  await once(server, 'listening');
  t.after(() => server.close());
  const { port } = server.address() as AddressInfo;
  const { access } = await accessInPod(t, { host: 'localhost', port, token: 'word', ca: ca.certificate });
  return createKube({ access });
};

const bookmark = (version: string): string =>
  `${JSON.stringify({ type: 'BOOKMARK', object: { metadata: { resourceVersion: version } } })}\n`;

/**
 * Accepts HTTP/2 and HTTP/1.1, like the API server. Responds to each watch with a bookmark derived from the requested
 * name.
 */
const serveBoth = (t: TestContext, maxConcurrentStreams: number) => {
  const sessions = new Set<ServerHttp2Session>();
  const server: Http2SecureServer = createSecureServer({
    cert,
    key,
    allowHTTP1: true,
    settings: { maxConcurrentStreams },
  });
  const requests: string[] = [];
  let open = 0;
  server.on('session', (session) => {
    sessions.add(session);
    session.on('close', () => sessions.delete(session));
  });
  server.on('request', (request, response) => {
    open += 1;
    requests.push(`HTTP/${request.httpVersion} ${request.headers.authorization}`);
    response.on('close', () => {
      open -= 1;
    });
    const { searchParams } = new URL(request.url, 'https://localhost');
    response.write(bookmark(searchParams.get('fieldSelector')?.replace('metadata.name=s', '') ?? ''));
  });
  t.after(() => {
    for (const session of sessions) session.destroy();
  });
  return { server, sessions, asked: requests, open: () => open };
};

const watchOne = (
  t: TestContext,
  kube: Kube,
  name: string,
  signal = new AbortController().signal,
): AsyncIterator<WatchEvent<object>> => {
  const events = kube.watch(resources.secrets, {
    namespace: 'default',
    fieldSelector: `metadata.name=${name}`,
    resourceVersion: '1',
    timeoutSeconds: 300,
    idleTimeoutMs: 60_000,
    sharesConnection: true,
    signal,
  });
  const iterator = events[Symbol.asyncIterator]();
  t.after(() => iterator.return?.());
  return iterator;
};

const until = async (holds: () => boolean): Promise<void> => {
  while (!holds()) await new Promise((resolve) => setTimeout(resolve, 5));
};

test('watches share as few connections as the server allows, and stop when their signals abort', async (t) => {
  const { server, sessions, asked: requests, open } = serveBoth(t, 10);
  const kube = await connectTo(t, server);
  const stop = new AbortController();
  const watches = Array.from({ length: 25 }, (_, n) => watchOne(t, kube, `s${n}`, stop.signal));
  const first = await Promise.all(watches.map((watch) => watch.next()));
  assert.deepEqual(
    first.map(({ value }) => value),
    watches.map((_, n) => ({ type: 'BOOKMARK', resourceVersion: String(n) })),
  );
  assert.equal(sessions.size, 3);
  assert.deepEqual([...new Set(requests)], ['HTTP/2.0 Bearer word']);
  stop.abort();
  const ends = await Promise.allSettled(watches.map((watch) => watch.next()));
  assert.ok(ends.every((end) => end.status === 'rejected' && (end.reason as KubeError).reason === 'Cancelled'));
  await until(() => open() === 0 && sessions.size === 0);
});

test('a broken connection fails its watches, and the next watch gets a new connection', async (t) => {
  const { server } = serveBoth(t, 10);
  const sockets: Socket[] = [];
  server.on('connection', (socket) => sockets.push(socket));
  const kube = await connectTo(t, server);
  const watches = [watchOne(t, kube, 's1'), watchOne(t, kube, 's2')];
  await Promise.all(watches.map((watch) => watch.next()));
  assert.equal(sockets.length, 1);
  for (const socket of sockets) socket.resetAndDestroy();
  for (const watch of watches) {
    await assert.rejects(watch.next(), (error) => error instanceof KubeError && error.reason === 'Unavailable');
  }
  const again = watchOne(t, kube, 's3');
  assert.deepEqual((await again.next()).value, { type: 'BOOKMARK', resourceVersion: '3' });
});

test('a server without HTTP/2 gets a connection for each watch', async (t) => {
  const server = createServer({ cert, key }, (_, response) => response.end(bookmark('7')));
  const kube = await connectTo(t, server);
  const observed = await watchOne(t, kube, 's7').next();
  assert.deepEqual(observed.value, { type: 'BOOKMARK', resourceVersion: '7' });
});

test('a server that closes every connection causes an Unavailable error', async (t) => {
  const server = createSecureServer({ cert, key });
  server.on('session', (session) => session.destroy());
  const kube = await connectTo(t, server);
  const watch = watchOne(t, kube, 's1');
  await assert.rejects(watch.next(), (error) => error instanceof KubeError && error.reason === 'Unavailable');
});
