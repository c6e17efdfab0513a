/** A minimal gRPC server for tests that need a misbehaving member. */
import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import http2 from 'node:http2';
import type { AddressInfo, Server, Socket } from 'node:net';
import { EtcdError } from '../../ports/etcd.ts';

/** A gRPC request received by the stub. */
export type Request = { readonly path: string; readonly token: string | undefined };
export type Reply = { readonly grpcStatus: number; readonly message?: string; readonly body?: Uint8Array };

/** Records requests and replies as configured by the test. */
export class Stub extends EventEmitter implements AsyncDisposable {
  readonly requests: Request[] = [];
  readonly sockets = new Set<Socket>();
  connections = 0;
  url = '';
  respond: (request: Request, stream: http2.ServerHttp2Stream) => Reply | undefined = () => ({ grpcStatus: 0 });
  #server: Server | undefined;

  static async listen(host = '127.0.0.1', tls?: http2.SecureServerOptions, at = 0): Promise<Stub> {
    const stub = new Stub();
    const server = tls === undefined ? http2.createServer() : http2.createSecureServer(tls);
    stub.#server = server as unknown as Server;
    server.on('connection', (socket: Socket) => {
      stub.connections += 1;
      stub.sockets.add(socket);
      socket.on('close', () => {
        stub.sockets.delete(socket);
        stub.emit('disconnected');
      });
    });
    server.on('session', (session) => session.on('error', () => undefined));
    server.on('sessionError', () => undefined);
    server.on('stream', (stream: http2.ServerHttp2Stream, headers) => {
      stream.on('error', () => undefined);
      const token = headers.token;
      const request = { path: String(headers[':path']), token: typeof token === 'string' ? token : undefined };
      stub.requests.push(request);
      const reply = stub.respond(request, stream);
      if (reply === undefined) return;
      stream.respond({ ':status': 200, 'content-type': 'application/grpc' }, { waitForTrailers: true });
      stream.on('wantTrailers', () => {
        if (stream.destroyed) return;
        stream.sendTrailers({
          'grpc-status': reply.grpcStatus,
          'grpc-message': encodeURIComponent(reply.message ?? ''),
        });
      });
      if (reply.grpcStatus === 0) stream.end(frame(reply.body ?? new Uint8Array()));
      else stream.end();
    });
    server.listen(at, host);
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    stub.url = `${tls === undefined ? 'http' : 'https'}://${host.includes(':') ? `[${host}]` : host}:${port}`;
    return stub;
  }

  paths(): readonly string[] {
    return this.requests.map(({ path }) => path);
  }

  async allDisconnected(): Promise<void> {
    while (this.sockets.size > 0) await once(this, 'disconnected', { signal: AbortSignal.timeout(60_000) });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const socket of this.sockets) socket.destroy();
    await new Promise((done) => this.#server?.close(done));
  }
}

export const frame = (body: Uint8Array): Buffer => {
  const head = Buffer.alloc(5);
  head.writeUInt32BE(body.length, 1);
  return Buffer.concat([head, body]);
};

const varint = (value: bigint): number[] =>
  value < 128n ? [Number(value)] : [Number(value & 127n) | 128, ...varint(value >> 7n)];

/** Encodes a varint field. */
export const numberField = (number: number, value: bigint): Buffer =>
  Buffer.from([...varint(BigInt(number * 8)), ...varint(value)]);

/** Encodes a length-delimited field: a string or a nested message. */
export const field = (number: number, content: string | Uint8Array): Buffer => {
  const bytes = Buffer.from(content);
  return Buffer.concat([Buffer.from([...varint(BigInt(number * 8 + 2)), ...varint(BigInt(bytes.length))]), bytes]);
};

export const many = (count: number, bytes: Uint8Array): Buffer => Buffer.alloc(count * bytes.length, bytes);

/** Field 1: a header with cluster 0xabc and member 0xdef. */
export const header = Buffer.from([0x0a, 0x06, 0x08, 0xbc, 0x15, 0x10, 0xef, 0x1b]);
export const tokenResponse = (token: string): Buffer =>
  Buffer.concat([header, Buffer.from([0x12, token.length]), Buffer.from(token)]);

export const expectEtcdError = async (call: Promise<unknown>): Promise<EtcdError> => {
  const failure = await call.then(
    () => assert.fail('expected the call to fail'),
    (cause: unknown) => cause,
  );
  assert.ok(failure instanceof EtcdError, String(failure));
  return failure;
};
