import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type ServerHttp2Stream } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { callSnapshot } from './snapshot-call.ts';

const MIB = 1024 * 1024;

test('lets etcd send several MiB for each round trip through the port-forward', async () => {
  const windows: number[] = [];
  await using server = createServer().on('stream', (stream: ServerHttp2Stream) => {
    const { session } = stream;
    // The answer follows the frames with which the client has opened its windows.
    session?.ping(() => {
      windows.push(session.remoteSettings.initialWindowSize ?? 0, session.state.remoteWindowSize ?? 0);
      stream.respond({ 'grpc-status': '0' }, { endStream: true });
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  await Array.fromAsync(callSnapshot(port, undefined, new AbortController().signal));
  assert.ok(
    windows.length > 0 && Math.min(...windows) >= 2 * MIB,
    `the stream and the connection allow ${windows} bytes`,
  );
});
