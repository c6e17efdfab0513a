import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http2';
import { test } from 'node:test';
import { callSnapshot } from './snapshot-call.ts';

const MIB = 1024 * 1024;

test('lets etcd send several MiB for each round trip through the port-forward', async () => {
  const windows = [];
  await using server = createServer().on('stream', (stream) => {
    // The answer follows the frames with which the client has opened its windows.
    stream.session.ping(() => {
      windows.push(stream.session.remoteSettings.initialWindowSize, stream.session.state.remoteWindowSize);
      stream.respond({ 'grpc-status': '0' }, { endStream: true });
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  await Array.fromAsync(callSnapshot(server.address().port, undefined, new AbortController().signal));
  assert.ok(Math.min(...windows) >= 2 * MIB, `the stream and the connection allow ${windows} bytes`);
});
