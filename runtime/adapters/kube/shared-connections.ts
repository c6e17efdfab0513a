/**
 * Multiplexes requests over a few HTTP/2 connections. Over HTTP/1.1 every watch needs its own connection, which costs
 * 118 KiB and a TLS handshake per watched Secret, and a cluster with TLS and authentication references ten Secrets. A
 * multiplexed watch costs 18 KiB.
 */
import { once } from 'node:events';
import {
  type ClientHttp2Session,
  type ClientHttp2Stream,
  connect,
  type IncomingHttpHeaders,
  type IncomingHttpStatusHeader,
} from 'node:http2';
import { type ConnectionOptions, connect as connectTls } from 'node:tls';
import { KubeError } from '../../ports/kube.ts';
import { serverNameOptions } from '../server-name.ts';

/** kube-apiserver allows 100 concurrent streams per connection, and Node.js would silently queue any more. */
const MAX_REQUESTS = 100;
const CONNECT_MS = 10_000;
/** A dead node or proxy sends no TCP reset, so without pings a hundred watches would hang for minutes. */
const PING_MS = 20_000;

/** A response whose body is read like that of a Node.js IncomingMessage. */
export type StreamingResponse = AsyncIterable<Buffer> & {
  readonly statusCode?: number | undefined;
  readonly headers: IncomingHttpHeaders;
};

/** A request in flight. */
export type PendingRequest = { readonly response: Promise<StreamingResponse>; destroy(error?: KubeError): void };

export type SharedConnections = {
  /** Returns undefined if the server does not support HTTP/2, in which case the caller needs a dedicated connection. */
  get(path: string, headers: Readonly<Record<string, string>>): Promise<PendingRequest | undefined>;
};

type Connection = { readonly session: ClientHttp2Session; readonly maxRequests: number; requests: number };

const unavailable = (why: string): KubeError => new KubeError('Unavailable', `shared connection: Unavailable: ${why}`);

const keepAlive = (session: ClientHttp2Session): void => {
  let acknowledged = true;
  const timer = setInterval(() => {
    // `close` follows some time after the session is destroyed, and a ping in between would throw.
    if (session.destroyed) return;
    if (!acknowledged) {
      session.destroy(unavailable(`no ping response within ${PING_MS} ms`));
      return;
    }
    acknowledged = false;
    session.ping(() => {
      acknowledged = true;
    });
  }, PING_MS).unref();
  session.once('close', () => clearInterval(timer));
};

/** Returns undefined if the server negotiates HTTP/1.1. */
const dial = async (server: URL, tls: ConnectionOptions): Promise<Connection | undefined> => {
  const host = server.hostname.replace(/^\[|\]$/g, '');
  const socket = connectTls({
    ...tls,
    host,
    port: Number(server.port || 443),
    ...serverNameOptions(tls.servername ?? host),
    ALPNProtocols: ['h2', 'http/1.1'],
  });
  const timer = setTimeout(() => socket.destroy(unavailable(`not established within ${CONNECT_MS} ms`)), CONNECT_MS);
  try {
    await once(socket, 'secureConnect');
    if (socket.alpnProtocol !== 'h2') {
      socket.destroy();
      return undefined;
    }
    const session = connect(server.origin, { createConnection: () => socket });
    const closed = once(session, 'close').then(() => {
      throw unavailable('closed immediately by the server');
    });
    await Promise.race([once(session, 'remoteSettings'), closed]);
    // Each request receives the error too, but without a listener here it would crash the process.
    session.on('error', () => {});
    keepAlive(session);
    const { maxConcurrentStreams = MAX_REQUESTS } = session.remoteSettings;
    return { session, maxRequests: Math.max(1, Math.min(MAX_REQUESTS, maxConcurrentStreams)), requests: 0 };
  } finally {
    clearTimeout(timer);
  }
};

const awaitResponse = (stream: ClientHttp2Stream): Promise<StreamingResponse> =>
  new Promise((resolve, reject) => {
    stream.on('error', reject);
    stream.on('close', () => reject(unavailable('closed before the response arrived')));
    stream.on('response', (headers: IncomingHttpHeaders & IncomingHttpStatusHeader) =>
      resolve(Object.assign(stream, { statusCode: headers[':status'], headers })),
    );
  });

export const createSharedConnections = (server: URL, tls: ConnectionOptions): SharedConnections => {
  const connections = new Set<Connection>();
  let dialling: Promise<Connection | undefined> | undefined;
  let supportsHttp2 = true;

  const add = async (): Promise<Connection | undefined> => {
    const connection = await dial(server, tls);
    if (connection === undefined) supportsHttp2 = false;
    else {
      connections.add(connection);
      connection.session.once('close', () => connections.delete(connection));
    }
    return connection;
  };

  const isUsable = ({ session, requests, maxRequests: most }: Connection): boolean =>
    requests < most && !session.closed && !session.destroyed;

  const send = (connection: Connection, path: string, headers: Readonly<Record<string, string>>): PendingRequest => {
    const stream = connection.session.request({ ...headers, ':method': 'GET', ':path': path });
    connection.requests += 1;
    stream.once('close', () => {
      connection.requests -= 1;
      if (connection.requests === 0) connection.session.close();
    });
    return { response: awaitResponse(stream), destroy: (error) => stream.destroy(error) };
  };

  return {
    get: async (path, headers) => {
      while (supportsHttp2) {
        const connection = [...connections].find(isUsable);
        if (connection !== undefined) return send(connection, path, headers);
        dialling ??= add().finally(() => {
          dialling = undefined;
        });
        const fresh = await dialling;
        // Avoid a hot loop against a server that closes every new connection.
        if (fresh?.session.closed === true) throw unavailable('closed immediately by the server');
      }
      return undefined;
    },
  };
};
