import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { getEventListeners, once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import http2 from 'node:http2';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { createEtcdClients } from '../../../runtime/adapters/etcd/clients.ts';
import { createMemberClient } from '../../../runtime/adapters/etcd/member-client.ts';
import { createIdlePolicy } from '../../../runtime/adapters/etcd/shared-channel.ts';
import {
  expectEtcdError,
  frame,
  header,
  type Reply,
  Stub,
  tokenResponse,
} from '../../../runtime/adapters/etcd/stub-member.fixture.ts';
import type { EtcdErrorReason } from '../../../runtime/ports/etcd.ts';
import { freePorts } from '../../tools/free-ports.ts';

describe('a member or cluster ID', () => {
  test('is an unsigned 64-bit value without leading zeros', async () => {
    await using stub = await Stub.listen();
    // Header: cluster 2^64-1. One member: ID 2^63+1; another: ID 16.
    const highest = [0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x01];
    const high = [0x81, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x01];
    stub.respond = () => ({
      grpcStatus: 0,
      body: Buffer.from([0x0a, 0x0b, 0x08, ...highest, 0x12, 0x0b, 0x08, ...high, 0x12, 0x02, 0x08, 0x10]),
    });
    const client = createMemberClient({ url: stub.url });
    const { clusterId, members } = await client.memberList({ linearizable: true });
    assert.equal(clusterId, 'ffffffffffffffff');
    assert.deepEqual(
      members.map(({ id }) => id),
      ['10', '8000000000000001'],
    );
    client.close();
  });
});

describe('a membership change', () => {
  const failureModes: readonly (readonly [
    string,
    (stream: http2.ServerHttp2Stream) => Reply | undefined,
    EtcdErrorReason,
  ])[] = [
    ['the server is stopping', () => ({ grpcStatus: 14, message: 'etcdserver: server stopped' }), 'Unavailable'],
    [
      'the cluster is unhealthy',
      () => ({ grpcStatus: 14, message: 'etcdserver: unhealthy cluster' }),
      'UnhealthyCluster',
    ],
    ['the server times out', () => ({ grpcStatus: 14, message: 'etcdserver: request timed out' }), 'ServerTimeout'],
    ['the server has an internal error', () => ({ grpcStatus: 13, message: 'oops' }), 'BrokenAnswer'],
    ['the server aborts', () => ({ grpcStatus: 10, message: 'aborted' }), 'Unknown'],
    ['the server is busy', () => ({ grpcStatus: 8, message: 'etcdserver: too many requests' }), 'RateLimited'],
    ['the response is malformed', () => ({ grpcStatus: 0, body: Buffer.from([0x0a, 0x7f, 0x01]) }), 'BrokenAnswer'],
    ['the response is empty', () => ({ grpcStatus: 0 }), 'BrokenAnswer'],
    [
      'the connection breaks after the request was sent',
      (stream) => {
        stream.session?.destroy();
        return undefined;
      },
      'Unreachable',
    ],
    [
      'the stream is refused',
      (stream) => {
        stream.close(http2.constants.NGHTTP2_REFUSED_STREAM);
        return undefined;
      },
      'Unreachable',
    ],
    ['there is no response', () => undefined, 'Timeout'],
  ];
  for (const [what, reply, reason] of failureModes) {
    test(`is sent exactly once when ${what}`, async () => {
      await using stub = await Stub.listen();
      stub.respond = (_, stream) => reply(stream);
      const client = createMemberClient({ url: stub.url });
      const error = await expectEtcdError(client.memberAddLearner(['http://new:2380'], { deadlineMs: 400 }));
      assert.equal(error.reason, reason, error.message);
      assert.equal(error.operation, 'memberAddLearner');
      assert.equal(error.url, stub.url);
      // Long enough to reveal a retry after etcd3's or gRPC's own backoff.
      await delay(150);
      assert.deepEqual(stub.paths(), ['/etcdserverpb.Cluster/MemberAdd']);
      client.close();
    });
  }

  test('may have been applied if the connection breaks, but not if it was never established', async () => {
    await using stub = await Stub.listen();
    stub.respond = (_, stream) => {
      stream.session?.destroy();
      return undefined;
    };
    const client = createMemberClient({ url: stub.url });
    assert.equal((await expectEtcdError(client.memberRemove('abc'))).mayHaveHappened, true);
    await stub[Symbol.asyncDispose]();
    const refused = await expectEtcdError(client.memberRemove('abc'));
    assert.equal(refused.reason, 'Unreachable');
    assert.equal(refused.mayHaveHappened, false);
    client.close();
  });
});

describe('a connection to a member', () => {
  const connect = (stub: Stub, idleMs?: number) => {
    stub.respond = () => ({ grpcStatus: 0, body: header });
    return createMemberClient({ url: stub.url }, { idle: createIdlePolicy(idleMs) });
  };

  test('is opened by the first call and shared by all services', async () => {
    await using stub = await Stub.listen();
    const client = connect(stub);
    await delay(30);
    assert.equal(stub.connections, 0);
    await client.memberList({ linearizable: true });
    await client.put('k', 'v');
    await client.alarms();
    await Promise.all(Array.from({ length: 20 }, () => client.memberList({ linearizable: false })));
    assert.equal(stub.connections, 1);
    client.close();
    await stub.allDisconnected();
  });

  test('is recent only while it is open', async () => {
    await using stub = await Stub.listen();
    const client = createMemberClient({ url: stub.url });
    await client.alarms();
    assert.deepEqual([client.hasConnectedWithin?.(60_000), client.hasConnectedWithin?.(0)], [true, false]);
    client.close();
    assert.equal(client.hasConnectedWithin?.(60_000), false);
  });

  test('is closed when idle and reopened by the next call', async () => {
    await using stub = await Stub.listen();
    const client = connect(stub, 20);
    await client.alarms();
    await stub.allDisconnected();
    await client.alarms();
    assert.equal(stub.connections, 2);
    client.close();
  });

  for (const scheme of ['http', 'https']) {
    test(`is closed if the member never answers the ${scheme} handshake`, async (t) => {
      const frozen = createServer({ allowHalfOpen: true }).listen(0, '127.0.0.1');
      t.after(() => frozen.close());
      await once(frozen, 'listening');
      const client = createMemberClient({ url: `${scheme}://127.0.0.1:${(frozen.address() as AddressInfo).port}` });
      const call = expectEtcdError(client.alarms({ deadlineMs: 60_000 }));
      const [socket] = await once(frozen, 'connection');
      t.after(() => socket.destroy());
      await once(socket, 'data', { signal: AbortSignal.timeout(20_000) });
      client.close();
      await Promise.all([call, once(socket, 'end', { signal: AbortSignal.timeout(20_000) })]);
    });
  }

  test('stays open for a long call after another call has timed out', async () => {
    await using stub = await Stub.listen();
    const client = connect(stub);
    const received = Promise.withResolvers<http2.ServerHttp2Stream>();
    stub.respond = (_, stream) => void received.resolve(stream);
    const long = expectEtcdError(client.alarms({ deadlineMs: 60_000 }));
    const stream = await received.promise;
    assert.equal((await expectEtcdError(client.alarms({ deadlineMs: 50 }))).reason, 'Timeout');
    stream.respond({ 'grpc-status': 2, 'grpc-message': 'answered' }, { endStream: true });
    assert.equal((await long).detail, 'answered');
  });

  test('is closed early only while too many are open', async () => {
    await using kept = await Stub.listen();
    await using surplus = await Stub.listen();
    const idle = createIdlePolicy(600_000, 1);
    const clients = createEtcdClients({ idle });
    for (const stub of [kept, surplus]) {
      stub.respond = () => ({ grpcStatus: 0, body: header });
      await clients.at({ url: stub.url }).alarms();
    }
    await surplus.allDisconnected();
    assert.equal(kept.sockets.size, 1);
    assert.equal(idle.timeoutMs(), 600_000);
    clients.close();
  });

  test('is closed after each call if the idle timeout is 0', async () => {
    await using stub = await Stub.listen();
    const client = connect(stub, 0);
    for (let i = 0; i < 3; i += 1) {
      await client.alarms();
      await stub.allDisconnected();
    }
    assert.equal(stub.connections, 3);
    client.close();
  });

  test("is retried immediately after being refused, without gRPC's backoff", async () => {
    const [port] = await freePorts(1);
    const client = createMemberClient({ url: `http://127.0.0.1:${port}` });
    for (let i = 0; i < 5; i += 1) assert.equal((await expectEtcdError(client.alarms())).reason, 'Unreachable');
    await using back = await Stub.listen('127.0.0.1', undefined, port);
    back.respond = () => ({ grpcStatus: 0, body: header });
    await client.alarms();
    client.close();
  });

  test('supports IPv6 addresses', async () => {
    await using stub = await Stub.listen('::1');
    const client = connect(stub);
    await client.alarms();
    client.close();
  });

  test('ignores proxy environment variables', async () => {
    await using stub = await Stub.listen();
    const client = connect(stub);
    process.env.grpc_proxy = 'http://127.0.0.1:9';
    try {
      await client.alarms();
    } finally {
      delete process.env.grpc_proxy;
      client.close();
    }
  });

  test('leaks no listeners on an AbortSignal that is reused for many calls', async () => {
    await using stub = await Stub.listen();
    const client = connect(stub);
    const { signal } = new AbortController();
    for (let i = 0; i < 50; i += 1) await client.alarms({ signal });
    assert.equal(getEventListeners(signal, 'abort').length, 0);
    client.close();
  });
});

describe('a token', () => {
  test('is requested once for many calls, and again after etcd rejects it', async () => {
    await using stub = await Stub.listen();
    let valid = 'first';
    stub.respond = ({ path, token }) => {
      if (path.endsWith('/Authenticate')) return { grpcStatus: 0, body: tokenResponse(valid) };
      return token === valid
        ? { grpcStatus: 0, body: header }
        : { grpcStatus: 16, message: 'etcdserver: invalid auth token' };
    };
    const client = createMemberClient({ url: stub.url, auth: { username: 'root', password: 'secret-word' } });
    const logins = () => stub.paths().filter((path) => path.endsWith('/Authenticate')).length;
    await Promise.all(Array.from({ length: 10 }, () => client.alarms()));
    assert.equal(logins(), 1);
    valid = 'second';
    await Promise.all(Array.from({ length: 10 }, () => client.memberRemove('abc')));
    assert.ok(logins() >= 2);
    const before = logins();
    await client.alarms();
    assert.equal(logins(), before);
    client.close();
  });

  test('fails the call if etcd rejects it when fresh, without leaking the password in the error', async () => {
    await using stub = await Stub.listen();
    stub.respond = ({ path }) =>
      path.endsWith('/Authenticate')
        ? { grpcStatus: 0, body: tokenResponse('t') }
        : { grpcStatus: 16, message: 'etcdserver: invalid auth token' };
    const client = createMemberClient({ url: stub.url, auth: { username: 'root', password: 'secret-word' } });
    const error = await expectEtcdError(client.memberRemove('abc'));
    assert.equal(error.reason, 'InvalidAuth');
    assert.equal(stub.paths().filter((path) => path.endsWith('/MemberRemove')).length, 2);
    assert.equal(`${error.message}${error.stack}${String(error.cause)}`.includes('secret-word'), false);
    client.close();
  });

  test('that never arrives does not delay a call beyond its deadline', async () => {
    await using stub = await Stub.listen();
    stub.respond = () => undefined;
    const client = createMemberClient({ url: stub.url, auth: { username: 'root', password: 'secret-word' } });
    const began = performance.now();
    assert.equal((await expectEtcdError(client.status({ deadlineMs: 100 }))).reason, 'Timeout');
    assert.ok(performance.now() - began < 1_000);
    client.close();
  });
});

describe('a snapshot', () => {
  const piece = (remaining: number, blob: Buffer): Buffer => {
    const varint = (value: number): number[] => (value < 128 ? [value] : [(value & 127) | 128, ...varint(value >>> 7)]);
    const left = remaining === 0 ? [] : [0x10, ...varint(remaining)];
    return frame(Buffer.concat([Buffer.from([...left, 0x1a, ...varint(blob.length)]), blob]));
  };
  const streaming = (stub: Stub, send: (stream: http2.ServerHttp2Stream) => void) => {
    stub.respond = (_, stream) => {
      stream.respond({ ':status': 200, 'content-type': 'application/grpc' }, { waitForTrailers: true });
      stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': 0 }));
      send(stream);
      return undefined;
    };
    return createMemberClient({ url: stub.url });
  };
  const drain = async (chunks: AsyncIterable<unknown>): Promise<number> => {
    let count = 0;
    for await (const _ of chunks) count += 1;
    return count;
  };

  test('fails if it is truncated, even though gRPC reports success', async () => {
    await using stub = await Stub.listen();
    const client = streaming(stub, (stream) => stream.end(piece(100, Buffer.alloc(10))));
    const error = await expectEtcdError(drain(client.snapshot()));
    assert.equal(error.reason, 'BrokenAnswer');
    assert.match(error.message, /100 bytes early/);
    client.close();
  });

  test('fails if it is empty', async () => {
    await using stub = await Stub.listen();
    const client = streaming(stub, (stream) => stream.end());
    assert.equal((await expectEtcdError(drain(client.snapshot()))).reason, 'BrokenAnswer');
    client.close();
  });

  test('fails with Timeout if the stream stalls', async () => {
    await using stub = await Stub.listen();
    const client = streaming(stub, (stream) => stream.write(piece(100, Buffer.alloc(10))));
    assert.equal((await expectEtcdError(drain(client.snapshot({ deadlineMs: 100 })))).reason, 'Timeout');
    client.close();
  });

  test('may be read for longer than the deadline', async () => {
    await using stub = await Stub.listen();
    const client = streaming(stub, (stream) => {
      stream.write(piece(10, Buffer.alloc(10)));
      stream.end(piece(0, Buffer.alloc(10)));
    });
    let observed = 0;
    for await (const _ of client.snapshot({ deadlineMs: 1_500 })) {
      observed += 1;
      await delay(1_600);
    }
    assert.equal(observed, 2);
    client.close();
  });

  test('may take longer than its deadline after etcd has rejected the first token', async () => {
    await using stub = await Stub.listen();
    let logins = 0;
    stub.respond = ({ path, token }, stream) => {
      if (path.endsWith('/Authenticate')) return { grpcStatus: 0, body: tokenResponse(`t${++logins}`) };
      if (token === 't1') return { grpcStatus: 16, message: 'etcdserver: invalid auth token' };
      stream.respond({ ':status': 200, 'content-type': 'application/grpc' }, { waitForTrailers: true });
      stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': 0 }));
      stream.write(piece(20, Buffer.alloc(10)));
      setTimeout(() => stream.write(piece(10, Buffer.alloc(10))), 1_100);
      setTimeout(() => stream.end(piece(0, Buffer.alloc(10))), 2_200);
      return undefined;
    };
    const client = createMemberClient({ url: stub.url, auth: { username: 'root', password: 'secret-word' } });
    assert.equal(await drain(client.snapshot({ deadlineMs: 2_000 })), 3);
    client.close();
  });

  test('applies backpressure, so that memory does not grow', async () => {
    await using stub = await Stub.listen();
    const size = 64 * 1024;
    const pieces = 512;
    let sent = 0;
    const client = streaming(stub, (stream) => {
      const send = () => {
        while (sent < pieces) {
          sent += 1;
          if (!stream.write(piece((pieces - sent) * size, Buffer.alloc(size)))) {
            stream.once('drain', send);
            return;
          }
        }
        stream.end();
      };
      send();
    });
    let observed = 0;
    for await (const { blob } of client.snapshot()) {
      observed += 1;
      assert.equal(blob.length, size);
      if (observed === 1) {
        await delay(200);
        assert.ok(sent < 64, `${sent} of ${pieces} chunks were sent although the reader consumed only one`);
      }
    }
    assert.equal(observed, pieces);
    client.close();
  });

  test('is cancelled on the server when the reader stops or aborts', async () => {
    await using stub = await Stub.listen();
    const ended = Promise.withResolvers<void>();
    let streams = 0;
    const client = streaming(stub, (stream) => {
      stream.write(piece(100, Buffer.alloc(10)));
      stream.on('close', () => {
        streams += 1;
        if (streams === 2) ended.resolve();
      });
    });
    for await (const _ of client.snapshot()) break;
    const caller = new AbortController();
    const reading = drain(client.snapshot({ signal: caller.signal }));
    setTimeout(() => caller.abort(), 50);
    assert.equal((await expectEtcdError(reading)).reason, 'Cancelled');
    await ended.promise;
    client.close();
  });
});

describe('TLS', () => {
  let directory = '';
  const run = promisify(execFile);
  const file = (name: string) => join(directory, name);
  const issue = async (name: string, issuer: string, names: string, days = '1') => {
    const request = [
      'req',
      '-newkey',
      'ec',
      '-pkeyopt',
      'ec_paramgen_curve:prime256v1',
      '-nodes',
      '-subj',
      `/CN=${name}`,
    ];
    await run('openssl', [...request, '-keyout', file(`${name}.key`), '-out', file(`${name}.csr`)]);
    await writeFile(file(`${name}.ext`), `subjectAltName=${names}\n`);
    const sign = ['x509', '-req', '-in', file(`${name}.csr`), '-CA', file(`${issuer}.crt`), '-CAkey'];
    const rest = [file(`${issuer}.key`), '-CAcreateserial', '-days', days, '-extfile', file(`${name}.ext`)];
    await run('openssl', [...sign, ...rest, '-out', file(`${name}.crt`)]);
  };
  const createCA = async (name: string) => {
    const request = [
      'req',
      '-x509',
      '-newkey',
      'ec',
      '-pkeyopt',
      'ec_paramgen_curve:prime256v1',
      '-nodes',
      '-days',
      '1',
    ];
    await run('openssl', [
      ...request,
      '-subj',
      `/CN=${name}`,
      '-keyout',
      file(`${name}.key`),
      '-out',
      file(`${name}.crt`),
    ]);
  };
  before(async () => {
    directory = await mkdtemp(join(tmpdir(), 'etcd-tls-'));
    await createCA('ours');
    await createCA('foreign');
    await issue('server', 'ours', 'DNS:blue-0-a.blue.shop.svc');
    await issue('client', 'ours', 'DNS:runtime');
    await issue('untrusted', 'foreign', 'DNS:runtime');
  });
  after(() => rm(directory, { recursive: true, force: true }));

  const serverOptions = async (): Promise<http2.SecureServerOptions> => ({
    key: await readFile(file('server.key')),
    cert: await readFile(file('server.crt')),
    ca: await readFile(file('ours.crt')),
    requestCert: true,
    rejectUnauthorized: true,
  });
  const endpoint = async (url: string, ca: string, identity: string | undefined, serverName: string | undefined) => ({
    url,
    tls: {
      ca: await readFile(file(`${ca}.crt`)),
      serverName,
      ...(identity === undefined
        ? {}
        : { certificate: await readFile(file(`${identity}.crt`)), key: await readFile(file(`${identity}.key`)) }),
    },
  });

  test("verifies the name in a member's certificate when connecting by IP address", async () => {
    await using stub = await Stub.listen('127.0.0.1', await serverOptions());
    stub.respond = () => ({ grpcStatus: 0, body: header });
    const client = createMemberClient(await endpoint(stub.url, 'ours', 'client', 'blue-0-a.blue.shop.svc'));
    await client.alarms();
    client.close();
  });

  const refused: readonly (readonly [string, string, string | undefined, string | undefined])[] = [
    ['a server certificate from an untrusted CA', 'foreign', 'client', 'blue-0-a.blue.shop.svc'],
    ['a server certificate for another name', 'ours', 'client', 'red-0-a.red.shop.svc'],
    ['a server certificate that lacks the IP address', 'ours', 'client', undefined],
    ['a client without a certificate', 'ours', undefined, 'blue-0-a.blue.shop.svc'],
    ['a client certificate from an untrusted CA', 'ours', 'untrusted', 'blue-0-a.blue.shop.svc'],
  ];
  for (const [what, ca, identity, serverName] of refused) {
    test(`fails with ${what}`, async () => {
      await using stub = await Stub.listen('127.0.0.1', await serverOptions());
      stub.respond = () => ({ grpcStatus: 0, body: header });
      const client = createMemberClient(await endpoint(stub.url, ca, identity, serverName));
      const error = await expectEtcdError(client.memberRemove('abc', { deadlineMs: 20_000 }));
      assert.ok(error.reason === 'TlsRefused' || (error.reason === 'Unreachable' && ca === 'ours'), error.message);
      assert.deepEqual(stub.paths(), []);
      client.close();
    });
  }

  test('is used even if the URL starts with http by mistake, so that no password is sent in plaintext', async () => {
    await using stub = await Stub.listen();
    const wrong = await endpoint(stub.url, 'ours', undefined, 'blue-0-a.blue.shop.svc');
    const client = createMemberClient({ ...wrong, auth: { username: 'root', password: 'secret-word' } });
    await expectEtcdError(client.status({ deadlineMs: 300 }));
    assert.deepEqual(stub.paths(), []);
    client.close();
  });
});

describe('shared clients', () => {
  test('are reused only for the same member and credentials', () => {
    const clients = createEtcdClients();
    const url = 'http://10.0.0.1:2379';
    const auth = { username: 'root', password: 'a' };
    const ca = Buffer.from('ca');
    assert.equal(clients.at({ url }), clients.at({ url }));
    assert.equal(clients.at({ url, auth }), clients.at({ url, auth: { ...auth } }));
    assert.equal(clients.at({ url, tls: { ca } }), clients.at({ url, tls: { ca: Buffer.from('ca') } }));
    const all = [
      clients.at({ url }),
      clients.at({ url: 'http://10.0.0.2:2379' }),
      clients.at({ url, auth }),
      clients.at({ url, auth: { ...auth, password: 'b' } }),
      clients.at({ url, auth: { username: 'roota', password: '' } }),
      clients.at({ url, tls: { ca } }),
      clients.at({ url, tls: { ca, serverName: 'ca' } }),
      clients.dial({ url }),
    ];
    assert.equal(new Set(all).size, all.length);
    clients.close();
  });

  test("are closed when their member is removed, while other members' clients stay open", async () => {
    await using gone = await Stub.listen();
    await using stays = await Stub.listen();
    for (const stub of [gone, stays]) stub.respond = () => ({ grpcStatus: 0, body: header });
    const clients = createEtcdClients();
    const old = clients.at({ url: gone.url });
    await Promise.all([old.alarms(), clients.at({ url: stays.url }).alarms()]);
    clients.forget(gone.url);
    await gone.allDisconnected();
    assert.equal((await expectEtcdError(old.alarms())).reason, 'Closed');
    assert.notEqual(clients.at({ url: gone.url }), old);
    await clients.at({ url: stays.url }).alarms();
    assert.equal(stays.connections, 1);
    clients.close();
    await stays.allDisconnected();
  });
});
