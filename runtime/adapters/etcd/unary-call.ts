/**
 * One gRPC call with a single request and a single response, on an HTTP/2 session. The wire format and the mapping of
 * HTTP/2 errors are those of https://github.com/grpc/grpc/blob/master/doc/PROTOCOL-HTTP2.md.
 */
import { type ClientHttp2Session, type ClientHttp2Stream, constants, type IncomingHttpHeaders } from 'node:http2';
import { unescape as percentDecode } from 'node:querystring';
import { GrpcError } from './grpc-error.ts';

export const CODE = { cancelled: 1, unknown: 2, deadlineExceeded: 4, exhausted: 8, internal: 13, unavailable: 14 };

/** Each message follows a flag for compression and its length. */
const PREFIX_BYTES = 5;
/** The header has room for eight digits. */
const MAX_TIMEOUT_MS = 99_999_999;

/** For a response that is not from a gRPC server, but from a proxy, for example. */
const CODE_BY_HTTP_STATUS: ReadonlyMap<number, number> = new Map([
  [400, CODE.internal],
  [401, 16],
  [403, 7],
  [404, 12],
  ...[429, 502, 503, 504].map((status) => [status, CODE.unavailable] as const),
]);

const CODE_BY_RESET: ReadonlyMap<number, number> = new Map([
  [constants.NGHTTP2_REFUSED_STREAM, CODE.unavailable],
  [constants.NGHTTP2_CANCEL, CODE.cancelled],
  [constants.NGHTTP2_ENHANCE_YOUR_CALM, CODE.exhausted],
]);

export type UnaryRequest = {
  readonly path: string;
  readonly message: Uint8Array;
  readonly token: string | undefined;
  readonly timeoutMs: number;
  readonly maxResponseBytes: number;
};

const withPrefix = (message: Uint8Array): Buffer => {
  const frame = Buffer.allocUnsafe(PREFIX_BYTES + message.length);
  frame.writeUInt8(0, 0);
  frame.writeUInt32BE(message.length, 1);
  frame.set(message, PREFIX_BYTES);
  return frame;
};

/** No compression is offered, so a compressed message is as malformed as a truncated or a second one. */
const withoutPrefix = (body: Buffer): Buffer | GrpcError =>
  body.length >= PREFIX_BYTES && body[0] === 0 && body.readUInt32BE(1) === body.length - PREFIX_BYTES
    ? body.subarray(PREFIX_BYTES)
    : new GrpcError({ code: CODE.internal, details: 'the response is not exactly one uncompressed message' });

/** Why a stream has ended without a gRPC status. */
const failureWithoutStatus = (session: ClientHttp2Session, { rstCode }: ClientHttp2Stream, httpStatus = 200) => {
  if (httpStatus !== 200)
    return { code: CODE_BY_HTTP_STATUS.get(httpStatus) ?? CODE.unknown, details: `HTTP status ${httpStatus}` };
  if (session.destroyed || session.socket.destroyed || session.socket.readableEnded)
    return { code: CODE.unavailable, details: 'Connection dropped' };
  return { code: CODE_BY_RESET.get(rstCode) ?? CODE.internal, details: `Received RST_STREAM with code ${rstCode}` };
};

/** Passes the response message or the failure to `done`, of which only the first call counts. */
export const startUnaryCall = (
  session: ClientHttp2Session,
  { path, message, token, timeoutMs, maxResponseBytes }: UnaryRequest,
  done: (result: Buffer | GrpcError) => void,
): ClientHttp2Stream => {
  const stream = session.request({
    ':method': 'POST',
    ':path': path,
    'content-type': 'application/grpc',
    te: 'trailers',
    'grpc-timeout': `${Math.min(MAX_TIMEOUT_MS, Math.max(1, Math.ceil(timeoutMs)))}m`,
    ...(token === undefined ? {} : { token }),
  });
  const pieces: Buffer[] = [];
  let bytes = 0;
  let httpStatus: number | undefined;
  let status: IncomingHttpHeaders | undefined;
  // A server that fails at once sends the status with the headers, and no trailers.
  const readStatus = (headers: IncomingHttpHeaders): void => {
    if (headers['grpc-status'] !== undefined) status = headers;
  };
  stream.on('response', (headers) => {
    httpStatus = headers[':status'];
    readStatus(headers);
  });
  stream.on('trailers', readStatus);
  stream.on('data', (piece: Buffer) => {
    bytes += piece.length;
    if (bytes <= PREFIX_BYTES + maxResponseBytes) pieces.push(piece);
    else
      done(new GrpcError({ code: CODE.exhausted, details: `Received message larger than max (${maxResponseBytes})` }));
  });
  // The stream closes after an error too.
  stream.on('error', () => undefined);
  stream.on('close', () => {
    if (status === undefined) return done(new GrpcError(failureWithoutStatus(session, stream, httpStatus)));
    if (status['grpc-status'] === '0') return done(withoutPrefix(Buffer.concat(pieces)));
    const code = Number(status['grpc-status']) || CODE.unknown;
    done(new GrpcError({ code, details: percentDecode(String(status['grpc-message'] ?? '')) }));
  });
  stream.end(withPrefix(message));
  return stream;
};
