/**
 * An S3 proxy that injects faults into selected requests: it can respond in place of the server, truncate a body, stall
 * or throttle. Everything else is forwarded unchanged, including the signed Host header.
 */
import { once } from 'node:events';
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Transform } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { setTimeout as pause } from 'node:timers/promises';

export type Operation =
  | 'HeadObject'
  | 'GetObject'
  | 'PutObject'
  | 'DeleteObject'
  | 'ListObjects'
  | 'CreateUpload'
  | 'UploadPart'
  | 'CompleteUpload'
  | 'AbortUpload'
  | 'ListUploads'
  | 'Other';

export type ProxiedRequest = {
  readonly operation: Operation;
  /** The key of the object, without the bucket. */
  readonly key: string;
  /** The number of earlier requests of this operation. */
  readonly before: number;
};

export type Fault =
  /** Respond in place of the server. Without a code the response has no body, like a response to HEAD. */
  | { readonly respondWith: number; readonly code?: string; readonly headers?: Readonly<Record<string, string>> }
  /** Close the connection after this many bytes of the request body. */
  | { readonly cutRequestAfter: number }
  /**
   * Forward the whole request, but close the connection after this many bytes of the response body (0: before the
   * headers).
   */
  | { readonly cutResponseAfter: number }
  /** Send this many bytes of the response body (0: no response at all), then leave the connection open and idle. */
  | { readonly stallAfter: number }
  /** Throttle bodies to this rate in both directions. */
  | { readonly bytesPerSecond: number }
  /** Remove this header from the response. */
  | { readonly withoutHeader: string };

export type FaultProxy = AsyncDisposable & {
  readonly port: number;
  readonly url: string;
  /** Selects the fault for each request. Undefined forwards the request unchanged. */
  rule: (asked: ProxiedRequest) => Fault | undefined;
  /** All requests so far. */
  readonly requests: readonly ProxiedRequest[];
  /** Closes all connections and refuses new ones, until `up` is called. */
  down(): Promise<void>;
  up(): Promise<void>;
};

const operationOf = (method: string, hasKey: boolean, query: URLSearchParams): Operation => {
  if (!hasKey) {
    if (query.has('uploads')) return 'ListUploads';
    return query.has('list-type') ? 'ListObjects' : 'Other';
  }
  switch (method) {
    case 'HEAD':
      return 'HeadObject';
    case 'GET':
      return 'GetObject';
    case 'PUT':
      return query.has('partNumber') ? 'UploadPart' : 'PutObject';
    case 'DELETE':
      return query.has('uploadId') ? 'AbortUpload' : 'DeleteObject';
    case 'POST':
      return query.has('uploads') ? 'CreateUpload' : query.has('uploadId') ? 'CompleteUpload' : 'Other';
    default:
      return 'Other';
  }
};

/** Forwards `bytes` bytes, then calls `then` and blocks. */
const gate = (bytes: number, then: () => void): Transform => {
  let left = bytes;
  return new Transform({
    transform(chunk: Buffer, _, done) {
      if (left > chunk.length) {
        left -= chunk.length;
        done(null, chunk);
        return;
      }
      this.push(chunk.subarray(0, left));
      left = 0;
      // `done` is never called, which blocks the writer.
      setImmediate(then);
    },
  });
};

const SLICE_MS = 50;
const throttle = (bytesPerSecond: number): Transform =>
  new Transform({
    async transform(chunk: Buffer, _, done) {
      const slice = Math.max(1, Math.round((bytesPerSecond * SLICE_MS) / 1_000));
      for (let at = 0; at < chunk.length; at += slice) {
        this.push(chunk.subarray(at, at + slice));
        await pause(SLICE_MS);
      }
      done();
    },
  });

const passThrough = (): Transform => new Transform({ transform: (chunk, _, done) => done(null, chunk) });

/** Proxies to the URL `target`, listening on the address `listen` (loopback by default). */
export const faultProxy = async (target: string, listen = '127.0.0.1'): Promise<FaultProxy> => {
  const to = new URL(target);
  const asked: ProxiedRequest[] = [];
  const counts = new Map<Operation, number>();
  let rule: FaultProxy['rule'] = () => undefined;

  const serve = async (incoming: IncomingMessage, outgoing: ServerResponse): Promise<void> => {
    const { socket } = incoming;
    const { pathname, searchParams } = new URL(incoming.url ?? '/', 'http://store');
    const [, , ...rest] = pathname.split('/');
    const key = decodeURIComponent(rest.join('/'));
    const operation = operationOf(incoming.method ?? '', key !== '', searchParams);
    const before = counts.get(operation) ?? 0;
    counts.set(operation, before + 1);
    const what = { operation, key, before };
    asked.push(what);
    const fault: Fault = rule(what) ?? { withoutHeader: '' };

    if ('respondWith' in fault) {
      // Drain the request first, or a client that is still writing could see a reset instead of the response.
      for await (const _ of incoming);
      const xml = `<?xml version="1.0" encoding="UTF-8"?><Error><Code>${fault.code}</Code><Message>injected</Message></Error>`;
      const body = fault.code === undefined || incoming.method === 'HEAD' ? '' : xml;
      // Omit the Date header, which the S3 client uses to correct clock skew.
      outgoing.sendDate = false;
      outgoing.writeHead(fault.respondWith, { 'content-type': 'application/xml', ...fault.headers }).end(body);
      return;
    }
    const cut = (): void => void socket.destroy();
    if ('stallAfter' in fault && fault.stallAfter === 0) {
      incoming.resume();
      return;
    }
    const onward = request({
      host: to.hostname,
      port: to.port,
      method: incoming.method,
      path: incoming.url,
      headers: incoming.headers,
      agent: false,
    });
    const upward =
      'cutRequestAfter' in fault
        ? gate(fault.cutRequestAfter, cut)
        : 'bytesPerSecond' in fault
          ? throttle(fault.bytesPerSecond)
          : passThrough();
    socket.once('close', () => onward.destroy());
    // If the server closes the connection in the middle of a body, the proxy does the same to the client.
    const sent = pipeline(incoming, upward, onward).catch(cut);
    const [response] = (await once(onward, 'response')) as [IncomingMessage];
    if ('cutResponseAfter' in fault && fault.cutResponseAfter === 0) {
      for await (const _ of response);
      cut();
      return;
    }
    const headers = { ...response.headers };
    if ('withoutHeader' in fault) {
      delete headers[fault.withoutHeader];
      outgoing.sendDate = fault.withoutHeader !== 'date';
    }
    outgoing.writeHead(response.statusCode ?? 502, headers);
    const downward =
      'cutResponseAfter' in fault
        ? gate(fault.cutResponseAfter, cut)
        : 'stallAfter' in fault
          ? gate(fault.stallAfter, () => undefined)
          : 'bytesPerSecond' in fault
            ? throttle(fault.bytesPerSecond)
            : passThrough();
    await pipeline(response, downward, outgoing);
    await sent;
  };

  const server = createServer((incoming, outgoing) => {
    const { socket } = incoming;
    serve(incoming, outgoing).catch(() => socket.destroy());
  });
  let port = 0;
  const up = async (): Promise<void> => {
    server.listen(port, listen);
    await once(server, 'listening');
    ({ port } = server.address() as AddressInfo);
  };
  const down = async (): Promise<void> => {
    if (!server.listening) return;
    const closed = once(server, 'close');
    server.close();
    server.closeAllConnections();
    await closed;
  };
  await up();
  return {
    port,
    url: `http://127.0.0.1:${port}`,
    get rule() {
      return rule;
    },
    set rule(next) {
      rule = next;
    },
    requests: asked,
    up,
    down,
    [Symbol.asyncDispose]: down,
  };
};
