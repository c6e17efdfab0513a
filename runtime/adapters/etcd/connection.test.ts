import assert from 'node:assert/strict';
import { once } from 'node:events';
import { constants, type ServerHttp2Stream } from 'node:http2';
import { type AddressInfo, createServer } from 'node:net';
import { describe, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import type { EtcdErrorReason } from '../../ports/etcd.ts';
import { createMemberClient } from './member-client.ts';
import { expectEtcdError, frame, header, Stub } from './stub-member.fixture.ts';

const LONG = { deadlineMs: 600_000 };

const succeedWith = (stream: ServerHttp2Stream, body: Buffer): void => {
  stream.respond({ ':status': 200 }, { waitForTrailers: true });
  stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': 0 }));
  stream.end(body);
};

describe('a call fails', () => {
  const cases: readonly (readonly [string, (stream: ServerHttp2Stream) => void, EtcdErrorReason])[] = [
    ['if a proxy has no backend', (stream) => stream.respond({ ':status': 503 }, { endStream: true }), 'Unreachable'],
    ['if the server is not etcd', (stream) => stream.respond({ ':status': 404 }, { endStream: true }), 'Unsupported'],
    ['if the status is missing', (stream) => stream.end(frame(header)), 'BrokenAnswer'],
    ['if the server cancels it', (stream) => stream.close(constants.NGHTTP2_CANCEL), 'Unavailable'],
    ['if the message is cut short', (stream) => succeedWith(stream, frame(header).subarray(0, -1)), 'BrokenAnswer'],
    [
      'if there are two messages',
      (stream) => succeedWith(stream, Buffer.concat([frame(header), frame(header)])),
      'BrokenAnswer',
    ],
    ['if the response never ends', (stream) => stream.write(Buffer.alloc(5 * 2 ** 20)), 'BrokenAnswer'],
  ];
  for (const [name, reply, reason] of cases) {
    test(name, async () => {
      await using stub = await Stub.listen();
      stub.respond = (_, stream) => void reply(stream);
      const client = createMemberClient({ url: stub.url });
      const error = await expectEtcdError(client.memberRemove('abc', LONG));
      assert.equal(error.reason, reason, error.message);
      client.close();
    });
  }
});

test('the call after a member has announced its shutdown uses a new connection', async () => {
  await using stub = await Stub.listen();
  stub.respond = (_, stream) => {
    stream.session?.close();
    return { grpcStatus: 0, body: header };
  };
  const client = createMemberClient({ url: stub.url });
  await client.alarms(LONG);
  await stub.allDisconnected();
  await client.alarms(LONG);
  assert.equal(stub.connections, 2);
  client.close();
});

test('a long call fails before its deadline if the member does not answer a ping', async (t) => {
  t.mock.timers.enable({ apis: ['setInterval'] });
  const emptySettings = Buffer.from([0, 0, 0, 4, 0, 0, 0, 0, 0]);
  const frozen = createServer((socket) => socket.write(emptySettings)).listen(0, '127.0.0.1');
  t.after(() => frozen.close());
  await once(frozen, 'listening');
  const client = createMemberClient({ url: `http://127.0.0.1:${(frozen.address() as AddressInfo).port}` });
  const call = expectEtcdError(client.memberRemove('abc', LONG));
  const [socket] = await once(frozen, 'connection');
  t.after(() => socket.destroy());
  socket.on('error', () => undefined);
  // The request's body ends with the member ID.
  const id = Buffer.from([0x08, 0xbc, 0x15]);
  await new Promise((sent) => socket.on('data', (bytes: Buffer) => bytes.includes(id) && sent(undefined)));
  t.mock.timers.tick(10_000);
  await setImmediate();
  t.mock.timers.tick(10_000);
  const { reason, mayHaveHappened } = await call;
  assert.deepEqual({ reason, mayHaveHappened }, { reason: 'Unreachable', mayHaveHappened: true });
  client.close();
});
