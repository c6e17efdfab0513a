import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, test } from 'node:test';
import { EtcdError, type EtcdErrorReason } from '../../ports/etcd.ts';
import { createEtcdHealthProbe } from './health-probe.ts';
import { readEtcdMetrics } from './metrics-text.ts';

const serving = async (listener: RequestListener, host = '127.0.0.1') => {
  const server = createServer(listener);
  server.listen(0, host);
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  return {
    url: `http://${host.includes(':') ? `[${host}]` : host}:${port}`,
    [Symbol.asyncDispose]: async () => {
      server.closeAllConnections();
      await new Promise((done) => server.close(done));
    },
  };
};

/** A generous deadline for responses that are immediate unless the machine is busy. */
const LONG_DEADLINE = { deadlineMs: 20_000 };

const assertRejects = async (call: Promise<unknown>, reason: EtcdErrorReason): Promise<void> => {
  await assert.rejects(call, (error) => {
    assert.ok(error instanceof EtcdError);
    assert.equal(error.reason, reason, error.message);
    assert.equal(error.mayHaveHappened, false);
    return true;
  });
};

const exposition = `# HELP etcd_server_has_leader Whether or not a leader exists. 1 is existence, 0 is not.
# TYPE etcd_server_has_leader gauge
etcd_server_has_leader 1
etcd_server_is_leader 0
etcd_server_is_learner 0
etcd_cluster_version{cluster_version="3.5"} 0
etcd_cluster_version{cluster_version="3.6"} 1
etcd_server_version{server_version="3.6.16"} 1
etcd_debugging_mvcc_current_revision 1.234567e+06
etcd_debugging_mvcc_compact_revision -1
etcd_debugging_mvcc_keys_total 12
etcd_server_quota_backend_bytes 8.589934592e+09
etcd_server_quota_backend_bytes_other 7
etcd_debugging_auth_revision 12
`;

describe('member metrics', () => {
  test('are matched by full name, support large numbers, and use only the info series with value 1', () => {
    assert.deepEqual(readEtcdMetrics(exposition), {
      hasLeader: true,
      isLeader: false,
      isLearner: false,
      version: '3.6.16',
      clusterVersion: '3.6',
      currentRevision: 1_234_567n,
      compactRevision: 0n,
      quotaBackendBytes: 8_589_934_592n,
      authRevision: 12n,
    });
  });

  test('are undefined when missing, rather than zero or false', () => {
    for (const value of Object.values(readEtcdMetrics('# nothing\n'))) assert.equal(value, undefined);
    assert.equal(readEtcdMetrics('etcd_debugging_mvcc_current_revision NaN\n').currentRevision, undefined);
    assert.equal(readEtcdMetrics('etcd_debugging_auth_revision 0\n').authRevision, undefined);
  });
});

/** A string that counts how many characters are scanned. */
const counted = (text: string) => {
  let scanned = 0;
  const count =
    <T extends unknown[], R>(of: (...all: T) => R, cost: (result: R, ...all: T) => number) =>
    (...all: T): R => {
      const result = of.apply(text, all);
      scanned += cost(result, ...all);
      return result;
    };
  return {
    text: {
      length: text.length,
      indexOf: count(text.indexOf, (found, _, at = 0) => (found < 0 ? text.length : found) - at + 1),
      slice: count(text.slice, (part) => part.length),
      startsWith: count(text.startsWith, (_, prefix) => prefix.length),
    } as unknown as string,
    looked: () => scanned,
  };
};

describe('malicious metrics', () => {
  for (const [what, piece] of [
    ['unterminated labels', 'etcd_server_version{server_version="a" '],
    ['unterminated lines', 'etcd_cluster_version{} '],
    ['empty lines', '\n\n\n\n\n\n\n\n'],
  ] as const) {
    test(`are parsed in linear time: ${what}`, () => {
      const input = piece.repeat((1024 * 1024) / piece.length);
      const { text, looked: scanned } = counted(input);
      assert.equal(readEtcdMetrics(text).version, undefined);
      // The parser searches for a newline once, compares the line's prefix and copies the line. A lower count would
      // mean that the text was read in a way that is not instrumented.
      assert.ok(scanned() >= input.length && scanned() < 10 * input.length, `${scanned()} characters`);
    });
  }

  for (const [what, piece] of [
    ['info series with value 0', 'etcd_server_version{server_version="a"} 0\n'],
    ['braces', 'etcd_server_version{{{{{{{{{{{{{{{{{{{{{{{{\n'],
    ['bare names', 'etcd_\n'],
  ] as const) {
    test(`are rejected early if there are too many: ${what}`, async () => {
      const input = piece.repeat((1024 * 1024) / piece.length);
      const { text, looked: scanned } = counted(input);
      assert.throws(() => readEtcdMetrics(text), /more than 5000 metrics/);
      assert.ok(scanned() >= 5_000 * piece.length && scanned() < input.length, `${scanned()} characters`);
      await using server = await serving((_, response) => response.end(input));
      await assertRejects(createEtcdHealthProbe().metrics(server.url, LONG_DEADLINE), 'BrokenAnswer');
    });
  }
});

describe('the health probe', () => {
  const probe = createEtcdHealthProbe();

  test('returns ok, or the checks that failed', async () => {
    await using server = await serving((request, response) => {
      if (request.url === '/livez') response.end('ok\n');
      else {
        response.statusCode = 503;
        response.end('[+]data_corruption ok\n[-]linearizable_read failed: etcdserver: request timed out\n');
      }
    });
    assert.deepEqual(await probe.livez(server.url, LONG_DEADLINE), { ok: true });
    assert.deepEqual(await probe.readyz(server.url, LONG_DEADLINE), {
      ok: false,
      why: '503 [-]linearizable_read failed: etcdserver: request timed out',
    });
  });

  test('connects to an IPv6 address', async () => {
    await using server = await serving((_, response) => response.end('ok'), '::1');
    assert.deepEqual(await probe.livez(server.url, LONG_DEADLINE), { ok: true });
  });

  test('reports an unresponsive member as Timeout, even mid-response, and stops when the caller aborts', async () => {
    await using silent = await serving(() => undefined);
    await assertRejects(probe.livez(silent.url, { deadlineMs: 50 }), 'Timeout');
    await using stuck = await serving((_, response) => {
      response.write('etcd_server_has_leader');
    });
    await assertRejects(probe.metrics(stuck.url, { deadlineMs: 50 }), 'Timeout');
    const caller = new AbortController();
    const call = probe.readyz(silent.url, { signal: caller.signal, deadlineMs: 60_000 });
    setTimeout(() => caller.abort(), 20);
    await assertRejects(call, 'Cancelled');
  });

  test('reports a closed port and a broken connection as Unreachable', async () => {
    const shut = await serving(() => undefined);
    await shut[Symbol.asyncDispose]();
    await assertRejects(probe.livez(shut.url, LONG_DEADLINE), 'Unreachable');
    await using broken = await serving((request) => request.socket.destroy());
    await assertRejects(probe.livez(broken.url, LONG_DEADLINE), 'Unreachable');
  });

  test('does not follow redirects', async () => {
    let requests = 0;
    await using secret = await serving((_, response) => {
      requests += 1;
      response.end(exposition);
    });
    await using server = await serving((_, response) => {
      response.writeHead(302, { location: `${secret.url}/metrics` });
      response.end();
    });
    await assertRejects(probe.metrics(server.url, LONG_DEADLINE), 'BrokenAnswer');
    assert.equal(requests, 0);
  });

  test('rejects an endless response, and one that is not from etcd', async () => {
    await using endless = await serving((_, response) => {
      const more = () => {
        while (response.write(Buffer.alloc(256 * 1024, 'x')));
        response.once('drain', more);
      };
      more();
    });
    await assertRejects(probe.metrics(endless.url, LONG_DEADLINE), 'BrokenAnswer');
    await using other = await serving((_, response) => {
      response.statusCode = 404;
      response.end('not here');
    });
    await assertRejects(probe.metrics(other.url, LONG_DEADLINE), 'BrokenAnswer');
  });
});
