/** Serves etcd's gRPC API on one connection. It uses HTTP/2 directly, which takes less CPU from the measured processes. */
import { type IncomingHttpHeaders, performServerHandshake, type ServerHttp2Stream } from 'node:http2';
import type { Socket } from 'node:net';
import { fileURLToPath } from 'node:url';
import protobuf from 'protobufjs';
import { frame } from '../../../../runtime/adapters/etcd/stub-member.fixture.ts';
import {
  type EtcdClients,
  type EtcdEndpoint,
  EtcdError,
  type EtcdMemberClient,
} from '../../../../runtime/ports/etcd.ts';
import { METHODS, parseToken } from './grpc-methods.ts';

const CODES = { ok: 0, unknown: 2, unimplemented: 12, unavailable: 14 } as const;
const FRAME_HEADER_BYTES = 5;

const proto = new protobuf.Root().loadSync(fileURLToPath(import.meta.resolve('etcd3/proto/rpc.proto')), {
  keepCase: true,
});
// etcd3's proto files lack the fields that etcd 3.6 added.
proto
  .lookupType('StatusResponse')
  .add(new protobuf.Field('storageVersion', 11, 'string'))
  .add(new protobuf.Field('dbSizeQuota', 12, 'int64'));
proto.lookupType('HashKVResponse').add(new protobuf.Field('hash_revision', 4, 'int64'));
proto.resolveAll();

const respond = (stream: ServerHttp2Stream, code: number, message = '', body?: Buffer): void => {
  if (stream.destroyed || stream.closed) return;
  stream.respond({ ':status': 200, 'content-type': 'application/grpc' }, { waitForTrailers: true });
  stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': code, 'grpc-message': encodeURI(message) }));
  stream.end(body);
};

const handle = async (
  stream: ServerHttp2Stream,
  client: EtcdMemberClient,
  service: string,
  name: string,
  bytes: Buffer,
): Promise<void> => {
  try {
    const { resolvedRequestType: input, resolvedResponseType: output } =
      proto.lookupService(service).methods[name] ?? {};
    const method = METHODS[name];
    if (!input || !output || !method) return respond(stream, CODES.unimplemented, `${name} is not simulated`);
    const request = input.toObject(input.decode(bytes.subarray(FRAME_HEADER_BYTES)), { longs: String, defaults: true });
    const messages = [(await method(client, request as never)) ?? {}].flat();
    respond(
      stream,
      CODES.ok,
      '',
      Buffer.concat(messages.map((message) => frame(output.encode(output.fromObject(message)).finish()))),
    );
  } catch (error) {
    if (!(error instanceof EtcdError)) {
      console.error(error);
      respond(stream, CODES.unknown, String(error));
    } else if (error.reason !== 'Timeout') {
      // The adapter recognizes etcd's errors by their text, which the fake reproduces. A timeout gets no response.
      respond(stream, error.reason === 'Unreachable' ? CODES.unavailable : CODES.unknown, error.detail);
    }
  }
};

/** Forwards the calls on `socket` to the fake member at `endpoint`, and calls `onHandled` after each. */
export const serveGrpc = (
  socket: Socket,
  clients: EtcdClients,
  endpoint: EtcdEndpoint,
  onHandled: (method: string) => void,
): void => {
  const anonymous = clients.dial(endpoint);
  const session = performServerHandshake(socket);
  session.on('error', () => undefined);
  session.on('stream', (stream: ServerHttp2Stream, { ':path': path = '', token }: IncomingHttpHeaders) => {
    const [, service = '', name = ''] = path.split('/');
    const client = typeof token === 'string' ? clients.at({ ...endpoint, auth: parseToken(token) }) : anonymous;
    const chunks: Buffer[] = [];
    stream.on('error', () => undefined);
    stream.on('data', (chunk: Buffer) => chunks.push(chunk));
    stream.on('end', async () => {
      if (chunks.length === 0) return;
      await handle(stream, client, service, name, Buffer.concat(chunks));
      onHandled(name);
    });
  });
};
