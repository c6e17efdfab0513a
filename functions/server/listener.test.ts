import assert from 'node:assert/strict';
import { type EventEmitter, once } from 'node:events';
import { mkdir, mkdtemp, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { connect as connectHttp2, constants } from 'node:http2';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { connect as connectTls } from 'node:tls';
import { Client, credentials, Metadata, type ServiceError, status } from '@grpc/grpc-js';
import { pino } from 'pino';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import type { Compose } from '../composing/protocol.ts';
import {
  type CertificateAuthority,
  CLIENT_AUTH,
  CROSSPLANE,
  crossplaneCA,
  crossplaneClient,
  functionServer,
  type Identity,
  issue,
  SERVER_AUTH,
} from './certificates.fixture.ts';
import { type Listener, listen, listenInsecurely } from './listener.ts';
import { createMetrics, type Metrics } from './metrics.ts';
import { createRunner } from './runner.ts';

const log = pino({ level: 'silent' });
const path = (version: string) => `/apiextensions.fn.proto.${version}.FunctionRunnerService/RunFunction`;
const REQUEST = Buffer.from([0x0a, 0x03, 0x0a, 0x01, 0x74]); // meta { tag: "t" }

const echo: Compose = (request) => ({ ...omitUndefined({ tag: request.tag }), ttlSeconds: 60 });

type Peer = { readonly identity: Identity | undefined; readonly trusts: CertificateAuthority };

const createClient = (port: number, peer: Peer | 'insecure'): Client =>
  new Client(
    `localhost:${port}`,
    peer === 'insecure'
      ? credentials.createInsecure()
      : credentials.createSsl(
          Buffer.from(peer.trusts.certificate),
          peer.identity === undefined ? null : Buffer.from(peer.identity.key),
          peer.identity === undefined ? null : Buffer.from(peer.identity.certificate),
        ),
    { 'grpc.enable_retries': 0 },
  );

const call = (client: Client, version = 'v1', deadlineMs = 60_000): Promise<Buffer> =>
  new Promise((resolve, reject) => {
    client.makeUnaryRequest(
      path(version),
      (bytes: Buffer) => bytes,
      (bytes: Buffer) => bytes,
      REQUEST,
      new Metadata(),
      { deadline: Date.now() + deadlineMs },
      (error, response) => (error === null ? resolve(response as Buffer) : reject(error)),
    );
  });

const callOnce = async (port: number, peer: Peer | 'insecure', version = 'v1'): Promise<Buffer> => {
  const client = createClient(port, peer);
  try {
    return await call(client, version);
  } finally {
    client.close();
  }
};

const isRefused = (error: ServiceError): boolean => error.code === status.UNAVAILABLE;

/** A directory laid out like a Secret volume: each file links through `..data`, which an update swaps atomically. */
const secretVolume = async () => {
  const directory = await mkdtemp(join(tmpdir(), 'function-tls-'));
  let generation = 0;
  const write = async (files: Record<string, string>): Promise<void> => {
    const data = `..${++generation}`;
    await mkdir(join(directory, data));
    for (const [name, text] of Object.entries(files)) await writeFile(join(directory, data, name), text);
    await symlink(data, join(directory, '..next'));
    await rename(join(directory, '..next'), join(directory, '..data'));
  };
  return { directory, write };
};
const linkFiles = async (directory: string): Promise<void> => {
  for (const name of ['ca.crt', 'tls.crt', 'tls.key']) await symlink(join('..data', name), join(directory, name));
};
const certificateFiles = (ca: CertificateAuthority, server: Identity) => ({
  'ca.crt': ca.certificate,
  'tls.crt': server.certificate,
  'tls.key': server.key,
});

const refusals = async (metrics: Metrics): Promise<{ [reason: string]: number | undefined }> => {
  const metric = await metrics.registry.getSingleMetric('function_connections_refused_total')?.get();
  return Object.fromEntries(metric?.values.map(({ labels, value }) => [labels.reason, value]) ?? []);
};

const allRefusals = async (metrics: Metrics): Promise<number> =>
  Object.values(await refusals(metrics)).reduce((sum: number, each) => sum + (each ?? 0), 0);

/** Resolves when the server has closed the connection, with or without an error. */
const waitForClose = (connection: EventEmitter): Promise<void> =>
  new Promise((resolve, reject) => {
    const timeout = setTimeout(reject, 60_000, new Error('the connection is still open'));
    connection.on('error', () => {});
    connection.once('close', () => {
      clearTimeout(timeout);
      resolve();
    });
  });

const start = async (files: Record<string, string>, options: { maxConnectionAgeMs?: number } = {}) => {
  const volume = await secretVolume();
  await volume.write(files);
  await linkFiles(volume.directory);
  const metrics = createMetrics();
  const listener = await listen({
    address: { host: undefined, port: 0 },
    run: createRunner(echo, log, metrics),
    maxReceiveBytes: 1024 * 1024,
    log,
    metrics,
    directory: volume.directory,
    pollMs: 60_000,
    ...options,
  });
  return {
    ...volume,
    metrics,
    listener,
    stop: async () => {
      await listener.drain(100);
      await rm(volume.directory, { recursive: true });
    },
  };
};

describe('client certificates', () => {
  const ca = crossplaneCA();
  const otherCa = crossplaneCA();
  let serving: Awaited<ReturnType<typeof start>>;
  let listener: Listener;
  before(async () => {
    serving = await start(certificateFiles(ca, functionServer(ca)));
    listener = serving.listener;
  });
  after(() => serving.stop());

  test("the server accepts Crossplane's certificate, which has its CA's subject and no key identifiers", async () => {
    const response = await callOnce(listener.port, { identity: crossplaneClient(ca), trusts: ca });
    assert.ok(response.includes(Buffer.from('t')));
  });

  test('the server accepts a client from an intermediate CA if ca.crt contains only that CA', async (t) => {
    const intermediate = issue({ subject: 'team', issuer: ca, isCA: true });
    const other = await start(certificateFiles(intermediate, functionServer(ca)));
    t.after(() => other.stop());
    await callOnce(other.listener.port, { identity: crossplaneClient(intermediate), trusts: ca });
  });

  test('the server also serves v1beta1, which Crossplane falls back to if v1 is missing', async () => {
    assert.ok((await callOnce(listener.port, { identity: crossplaneClient(ca), trusts: ca }, 'v1beta1')).length > 0);
  });

  const refused: [what: string, reason: string, identity: () => Identity | undefined][] = [
    ['without a certificate', 'NoCertificate', () => undefined],
    ['with a certificate from another CA with the same name', 'ForeignIssuer', () => crossplaneClient(otherCa)],
    [
      "with a self-signed certificate in the CA's name",
      'ForeignIssuer',
      () => issue({ subject: CROSSPLANE, usages: [CLIENT_AUTH] }),
    ],
    ['with an expired certificate', 'Expired', () => crossplaneClient(ca, { notAfter: -1_000 })],
    ['with a certificate that is not valid yet', 'NotYetValid', () => crossplaneClient(ca, { notBefore: 60_000 })],
    ['with a server certificate', 'NotForClients', () => crossplaneClient(ca, { usages: [SERVER_AUTH] })],
    ['with a certificate without key usages', 'NotForClients', () => issue({ subject: CROSSPLANE, issuer: ca })],
    [
      'with a certificate signed by another client instead of the CA',
      'ForeignIssuer',
      () => crossplaneClient(issue({ subject: CROSSPLANE, issuer: ca, usages: [CLIENT_AUTH] })),
    ],
  ];
  for (const [what, reason, identity] of refused) {
    test(`the server rejects a client ${what}`, async () => {
      const before = (await refusals(serving.metrics))[reason] ?? 0;
      await assert.rejects(callOnce(listener.port, { identity: identity(), trusts: ca }), isRefused);
      assert.ok(((await refusals(serving.metrics))[reason] ?? 0) > before, `counted as ${reason}`);
    });
  }

  test('the server rejects a client without TLS', async () => {
    await assert.rejects(callOnce(listener.port, 'insecure'), isRefused);
  });
});

describe('certificate files', () => {
  test('the server fails to start with missing or invalid certificate files, and names them', async () => {
    const directory = await mkdtemp(join(tmpdir(), 'function-tls-'));
    const metrics = createMetrics();
    const serving = {
      address: { host: undefined, port: 0 },
      run: createRunner(echo, log, metrics),
      maxReceiveBytes: 1024,
      log,
      metrics,
    };
    await assert.rejects(listen({ ...serving, directory }), /ENOENT.*ca\.crt.*ENOENT.*tls\.crt.*ENOENT.*tls\.key/);
    const ca = crossplaneCA();
    const files = { ...certificateFiles(ca, functionServer(ca)), 'tls.key': functionServer(ca).key };
    for (const [name, text] of Object.entries(files)) await writeFile(join(directory, name), text);
    await assert.rejects(listen({ ...serving, directory }), /tls\.key with tls\.crt/);
    await writeFile(join(directory, 'ca.crt'), crossplaneClient(ca).certificate);
    await assert.rejects(listen({ ...serving, directory }), /ca\.crt: no CA certificate found/);
    await rm(directory, { recursive: true });
  });

  test('the server reloads changed files without a restart and disconnects clients of the old CA', async () => {
    const old = crossplaneCA();
    const next = crossplaneCA();
    const serving = await start(certificateFiles(old, functionServer(old)));
    const before = createClient(serving.listener.port, { identity: crossplaneClient(old), trusts: old });
    await call(before);
    await serving.write(certificateFiles(next, functionServer(next)));
    const peer = { identity: crossplaneClient(next), trusts: next };
    await eventually(() => callOnce(serving.listener.port, peer));
    await assert.rejects(call(before), isRefused);
    before.close();
    await serving.stop();
  });

  test('a client of the old CA cannot bypass verification by resuming a TLS session', async () => {
    const old = crossplaneCA();
    const next = crossplaneCA();
    const serving = await start(certificateFiles(old, functionServer(old)));
    const identity = crossplaneClient(old);
    const options = {
      port: serving.listener.port,
      host: 'localhost',
      cert: identity.certificate,
      key: identity.key,
      rejectUnauthorized: false,
      ALPNProtocols: ['h2'],
      maxVersion: 'TLSv1.2' as const,
    };
    const first = connectTls(options);
    await once(first, 'secureConnect');
    const session = first.getSession();
    assert.ok(session !== undefined, 'the server issued a session');
    await serving.write(certificateFiles(next, functionServer(next)));
    await eventually(() => callOnce(serving.listener.port, { identity: crossplaneClient(next), trusts: next }));
    const before = await allRefusals(serving.metrics);
    const second = connectTls({ ...options, session });
    await waitForClose(second);
    assert.equal((await allRefusals(serving.metrics)) - before, 1);
    first.destroy();
    await serving.stop();
  });

  test('if the new files are incomplete, the server keeps the old certificates and counts the failure', async () => {
    const ca = crossplaneCA();
    const serving = await start(certificateFiles(ca, functionServer(ca)));
    await serving.write({ ...certificateFiles(ca, functionServer(ca)), 'tls.key': 'half' });
    await eventually(async () => {
      const metric = await serving.metrics.registry.getSingleMetric('function_certificate_reloads_total')?.get();
      assert.deepEqual(
        metric?.values.map(({ labels, value }) => [labels.outcome, value]),
        [['failed', 1]],
      );
    });
    await callOnce(serving.listener.port, { identity: crossplaneClient(ca), trusts: ca });
    await serving.stop();
  });

  test('a server with an expired certificate is not ready', async () => {
    const ca = crossplaneCA();
    const serving = await start(certificateFiles(ca, functionServer(ca, { notAfter: -1_000 })));
    assert.match(serving.listener.notReadyReason() ?? '', /certificate expired/);
    await serving.stop();
  });
});

describe('server lifecycle', () => {
  const serveInsecurely = (compose: Compose, maxReceiveBytes = 1024 * 1024) => {
    const metrics = createMetrics();
    return listenInsecurely({
      address: { host: '127.0.0.1', port: 0 },
      run: createRunner(compose, log, metrics),
      maxReceiveBytes,
      log,
      metrics,
    });
  };

  test('if a step throws, the server returns a fatal result with the tag and cause, and handles the next call', async () => {
    let calls = 0;
    const listener = await serveInsecurely((request) => {
      if (++calls === 1) throw new TypeError('x is not a function');
      return echo(request);
    });
    const client = createClient(listener.port, 'insecure');
    const response = (await call(client)).toString('latin1');
    assert.match(response, /TypeError: x is not a function/);
    assert.match(response, /FunctionDefect/);
    assert.match((await call(client)).toString('latin1'), /t/);
    client.close();
    await listener.drain(100);
  });

  test('the server rejects an oversized request with the gRPC status RESOURCE_EXHAUSTED', async () => {
    const listener = await serveInsecurely(echo, 4);
    await assert.rejects(callOnce(listener.port, 'insecure'), (error: ServiceError) => {
      return error.code === status.RESOURCE_EXHAUSTED;
    });
    await listener.drain(100);
  });

  test('if the address is in use, the server does not start', async () => {
    const listener = await serveInsecurely(echo);
    const metrics = createMetrics();
    const serving = {
      address: { host: '127.0.0.1', port: listener.port },
      run: createRunner(echo, log, metrics),
      maxReceiveBytes: 1024,
      log,
      metrics,
    };
    await assert.rejects(listenInsecurely(serving));
    const ca = crossplaneCA();
    const volume = await secretVolume();
    await volume.write(certificateFiles(ca, functionServer(ca)));
    await linkFiles(volume.directory);
    await assert.rejects(listen({ ...serving, directory: volume.directory }), /EADDRINUSE/);
    await rm(volume.directory, { recursive: true });
    await listener.drain(100);
  });

  test('draining aborts a call that does not finish in time, so that a stuck client cannot keep the process running', async () => {
    const listener = await serveInsecurely(echo);
    const session = connectHttp2(`http://127.0.0.1:${listener.port}`);
    const closed = waitForClose(session);
    const stream = session.request({
      ':method': 'POST',
      ':path': path('v1'),
      'content-type': 'application/grpc',
      te: 'trailers',
    });
    stream.on('error', () => {});
    // The header announces five bytes but only one follows, so the server waits for the rest.
    stream.write(Buffer.from([0, 0, 0, 0, 5, 0x0a]));
    await once(session, 'remoteSettings');
    await callOnce(listener.port, 'insecure');
    assert.equal(await listener.drain(200), 'broken');
    await closed;
  });

  test('the server ends an old connection gracefully, which makes Crossplane resolve the Service again', async (t) => {
    const ca = crossplaneCA();
    const serving = await start(certificateFiles(ca, functionServer(ca)), { maxConnectionAgeMs: 100 });
    t.after(() => serving.stop());
    const { certificate: cert, key } = crossplaneClient(ca);
    const session = connectHttp2(`https://localhost:${serving.listener.port}`, { cert, key, ca: ca.certificate });
    const codes = new Set<number>();
    session.on('goaway', (code) => codes.add(code));
    await waitForClose(session);
    assert.deepEqual([...codes], [constants.NGHTTP2_NO_ERROR]);
  });

  for (const kind of ['mTLS', 'insecure'] as const) {
    test(`draining closes idle ${kind} connections immediately and accepts no new calls`, async () => {
      const ca = crossplaneCA();
      const serving = kind === 'mTLS' ? await start(certificateFiles(ca, functionServer(ca))) : undefined;
      const listener = serving?.listener ?? (await serveInsecurely(echo));
      const peer = kind === 'mTLS' ? { identity: crossplaneClient(ca), trusts: ca } : 'insecure';
      const client = createClient(listener.port, peer);
      await call(client);
      const drained = listener.drain(60_000);
      assert.equal(listener.notReadyReason(), 'stopping');
      assert.equal(await drained, 'drained', 'the idle connections were closed before the timeout');
      await assert.rejects(call(client, 'v1', 1_000));
      client.close();
      if (serving !== undefined) await rm(serving.directory, { recursive: true });
    });
  }
});

/** Retries `attempt` for up to a minute, because tests cannot observe when the server has reloaded its files. */
const eventually = async (attempt: () => Promise<unknown>): Promise<void> => {
  const deadline = Date.now() + 60_000;
  for (;;) {
    try {
      await attempt();
      return;
    } catch (error) {
      if (Date.now() > deadline) throw error;
      await new Promise((resolve) => setTimeout(resolve, 25));
    }
  }
};
