/** Loopback servers that stand in for a store, a gateway or a proxy. */
import { once } from 'node:events';
import { createServer, request } from 'node:http';
import { type AddressInfo, connect, type Server, type Socket } from 'node:net';
import { pipeline } from 'node:stream';
import type { TestContext } from 'node:test';
import { createS3Store, type S3Destination } from './s3-store.ts';

/** Listens until the test ends, and returns the port. */
export const listen = async (t: TestContext, server: Server): Promise<number> => {
  const sockets: Socket[] = [];
  server.on('connection', (socket) => sockets.push(socket.on('error', () => undefined)));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  return (server.address() as AddressInfo).port;
};

export type ForwardProxy = {
  readonly url: string;
  /** The method and host of each request, and the login if there was one. */
  readonly requests: readonly string[];
  /** Statuses with which the next requests for a tunnel are refused. The connection stays open. */
  readonly refusals: number[];
  /** Resolves once the client has closed all those connections. */
  refusedClosed(): Promise<unknown>;
};

/** A proxy that sends everything to one loopback port, whichever host is requested. */
export const forwardProxy = async (t: TestContext, port: number): Promise<ForwardProxy> => {
  const requests: string[] = [];
  const refusals: number[] = [];
  const closing: Promise<unknown>[] = [];
  const record = (method = '', host = '', authorization = ''): void => {
    const login = Buffer.from(authorization.replace('Basic ', ''), 'base64').toString();
    requests.push(`${method} ${host} ${login}`.trim());
  };
  const server = createServer((incoming, outgoing) => {
    const { method, headers } = incoming;
    const { host, pathname, search } = new URL(incoming.url ?? '');
    record(method, host, headers['proxy-authorization']);
    const onward = request({ host: '127.0.0.1', port, method, headers, path: pathname + search, agent: false });
    onward.on('response', (response) =>
      response.pipe(outgoing.writeHead(response.statusCode ?? 502, response.headers)),
    );
    pipeline(incoming, onward, () => undefined);
  }).on('connect', ({ method, url, headers }, client) => {
    record(method, url, headers['proxy-authorization']);
    const status = refusals.shift() ?? 200;
    client.write(`HTTP/1.1 ${status} Status\r\n\r\n`);
    if (status === 200) pipeline(client, connect(port, '127.0.0.1'), client, () => undefined);
    else closing.push(new Promise((resolve) => client.resume().on('end', resolve).on('close', resolve)));
  });
  return {
    url: `http://127.0.0.1:${await listen(t, server)}`,
    requests,
    refusals,
    refusedClosed: () => Promise.all(closing),
  };
};

/** A store that is closed when the test ends, and by default does not retry. */
export const openStore = (
  t: TestContext,
  to: Omit<S3Destination, 'bucket'>,
  options: Parameters<typeof createS3Store>[1] = { maxAttempts: 1 },
): ReturnType<typeof createS3Store> => {
  const credentials = { accessKeyId: 'KEY', secretAccessKey: 'secret' };
  const store = createS3Store({ bucket: 'etcd', credentials, ...to }, options);
  t.after(() => store.close());
  return store;
};
