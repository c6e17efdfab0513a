/** Calls etcd's `Maintenance.Snapshot`. A gRPC library and etcd's protocol files would multiply the plugin's size. */
import { connect, type IncomingHttpHeaders } from 'node:http2';

export type ClientTls = {
  readonly servername: string;
  readonly ca: string;
  readonly cert?: string;
  readonly key?: string;
};

/** A gRPC message starts with a compression flag and its length. */
const PREFIX_BYTES = 5;
/** The number of `SnapshotResponse.blob`. */
const BLOB_FIELD = 3;
const LENGTH_DELIMITED = 2;
const IDLE_TIMEOUT_MS = 30_000;
/** How much etcd may send ahead. HTTP/2's default of 64 KiB per round trip is about 1 MB/s from a distant cluster. */
const WINDOW_BYTES = 4 * 1024 * 1024;

/** The other fields of a SnapshotResponse are varints or length-delimited too. */
const readBlob = (message: Buffer): Buffer => {
  let at = 0;
  const readVarint = (): number => {
    let value = 0;
    for (let scale = 1; ; scale *= 128) {
      const byte = message.readUInt8(at++);
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value;
    }
  };
  while (at < message.length) {
    const [tag, value] = [readVarint(), readVarint()];
    if (tag >> 3 === BLOB_FIELD) return message.subarray(at, at + value);
    if ((tag & 7) === LENGTH_DELIMITED) at += value;
  }
  return Buffer.alloc(0);
};

async function* readMessages(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let pending = Buffer.alloc(0);
  for await (const chunk of chunks) {
    pending = Buffer.concat([pending, chunk]);
    while (pending.length >= PREFIX_BYTES) {
      const end = PREFIX_BYTES + pending.readUInt32BE(1);
      if (pending.length < end) break;
      yield pending.subarray(PREFIX_BYTES, end);
      pending = pending.subarray(end);
    }
  }
}

/** Streams the database of the member at this local port, followed by its digest. The call needs no quorum. */
export async function* callSnapshot(
  port: number,
  tls: ClientTls | undefined,
  signal: AbortSignal,
): AsyncGenerator<Buffer> {
  const session = connect(`${tls === undefined ? 'http' : 'https'}://127.0.0.1:${port}`, {
    ...tls,
    allowPartialTrustChain: true,
    settings: { initialWindowSize: WINDOW_BYTES },
  });
  session.once('connect', () => session.setLocalWindowSize(WINDOW_BYTES));
  // The request fails with the same error.
  session.on('error', () => {});
  const request = session.request(
    {
      ':method': 'POST',
      ':path': '/etcdserverpb.Maintenance/Snapshot',
      'content-type': 'application/grpc',
      te: 'trailers',
    },
    { signal },
  );
  // A call that fails at once has its status in the response's headers.
  const outcome: IncomingHttpHeaders = {};
  for (const event of ['response', 'trailers']) request.on(event, (headers) => Object.assign(outcome, headers));
  request.setTimeout(IDLE_TIMEOUT_MS, () => request.destroy(new Error('etcd does not respond')));
  request.end(Buffer.alloc(PREFIX_BYTES));
  try {
    for await (const message of readMessages(request)) yield readBlob(message);
    if (outcome['grpc-status'] !== '0') throw new Error(String(outcome['grpc-message'] ?? 'the connection was closed'));
  } finally {
    session.destroy();
  }
}
