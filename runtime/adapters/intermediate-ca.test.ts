/**
 * etcd, kubectl and other Go software trust every certificate in a CA bundle. By default OpenSSL requires a self-signed
 * root, which the bundle lacks if an organization keeps its root CA offline. Every TLS client in the operator must
 * follow Go's rule.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer as createHttpServer } from 'node:http';
import { createSecureServer } from 'node:http2';
import { type AddressInfo, connect, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { describe, type TestContext, test } from 'node:test';
import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import { issue, SERVER_AUTH } from '../../functions/server/certificates.fixture.ts';
import { accessInPod } from '../../test/tools/fakes/service-account.ts';
import { resources } from '../ports/kube.ts';
import { createMemberClient } from './etcd/member-client.ts';
import { header, Stub } from './etcd/stub-member.fixture.ts';
import { type KubeAccess, kubeconfigAccess } from './kube/kube-access.ts';
import { createKube } from './kube/kube-client.ts';
import { otlpTracing } from './otel/otlp-tracing.ts';
import { peers } from './peers.ts';
import { createS3Store } from './s3/s3-store.ts';

const root = issue({ subject: 'root', isCA: true });
const intermediate = issue({ subject: 'team', issuer: root, isCA: true });
const sibling = issue({ subject: 'other team', issuer: root, isCA: true });
const leaf = issue({
  subject: 'server',
  issuer: intermediate,
  usages: [SERVER_AUTH],
  dnsNames: ['localhost', '127.0.0.1', '192.0.2.1'],
});
const served = { cert: leaf.certificate + intermediate.certificate, key: leaf.key };

const listen = async (t: TestContext, server: Server): Promise<number> => {
  server.on('connection', (socket) => t.after(() => socket.destroy()));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  return (server.address() as AddressInfo).port;
};

const httpsServer = (t: TestContext, onRequest: () => void = () => {}): Promise<number> =>
  listen(
    t,
    createSecureServer({ ...served, allowHTTP1: true }, (request, response) => {
      onRequest();
      const object = JSON.stringify({ metadata: { name: 'x', uid: '1', resourceVersion: '1' } });
      if (request.url.startsWith('/bucket')) response.statusCode = request.method === 'PUT' ? 200 : 404;
      request.resume().on('end', () => response.end(request.url.startsWith('/bucket') ? '' : object));
    }),
  );

const directoryWith = async (t: TestContext, files: Readonly<Record<string, string>>): Promise<string> => {
  const directory = await mkdtemp(join(tmpdir(), 'intermediate-ca-'));
  t.after(() => rm(directory, { recursive: true }));
  for (const [name, text] of Object.entries(files)) await writeFile(join(directory, name), text);
  return directory;
};

const accessByAccount = async (t: TestContext, ca: string): Promise<KubeAccess> =>
  (await accessInPod(t, { host: '127.0.0.1', port: await httpsServer(t), token: 'x', ca })).access;

const accessByKubeconfig = async (t: TestContext, ca: string, port: number, more = {}): Promise<KubeAccess> => {
  const cluster = { server: `https://127.0.0.1:${port}`, 'certificate-authority-data': btoa(ca), ...more };
  const config = JSON.stringify({
    'current-context': 'x',
    contexts: [{ name: 'x', context: { cluster: 'x', user: 'x' } }],
    clusters: [{ name: 'x', cluster }],
    users: [{ name: 'x', user: { token: 'x' } }],
  });
  return kubeconfigAccess({ file: join(await directoryWith(t, { config }), 'config') });
};

const read = (access: KubeAccess): Promise<unknown> =>
  createKube({ access }).get({ resource: resources.namespaces, name: 'x' });

const readThroughProxy = async (t: TestContext, ca: string, more = {}): Promise<unknown> => {
  const port = await httpsServer(t);
  const proxy = createHttpServer().on('connect', (_, client) => {
    const server = connect(port, '127.0.0.1', () => {
      client.write('HTTP/1.1 200 OK\r\n\r\n');
      server.pipe(client).pipe(server);
    });
    for (const socket of [server, client]) socket.on('error', () => {});
  });
  return read(
    await accessByKubeconfig(t, ca, port, { ...more, 'proxy-url': `http://127.0.0.1:${await listen(t, proxy)}` }),
  );
};

const etcdAlarms = async (t: TestContext, ca: string, serverName?: string): Promise<void> => {
  await using stub = await Stub.listen('127.0.0.1', served);
  stub.respond = () => ({ grpcStatus: 0, body: header });
  const client = createMemberClient({ url: stub.url, tls: { ca: Buffer.from(ca), serverName } });
  t.after(() => client.close());
  await client.alarms({ deadlineMs: 60_000 });
};

/** Each client rejects if it does not trust the server. */
const CLIENTS: Readonly<Record<string, (t: TestContext, ca: string) => Promise<unknown>>> = {
  'the etcd client': (t, ca) => etcdAlarms(t, ca, 'localhost'),
  'the etcd client for an IP address': (t, ca) => etcdAlarms(t, ca),
  'the peer check before a takeover': async (t, ca) => {
    const address = { host: '127.0.0.1', port: await httpsServer(t) };
    const { distrusted } = await peers.greet(address, { ca: Buffer.from(ca) }, AbortSignal.timeout(60_000));
    if (distrusted !== undefined) throw new Error(distrusted);
  },
  'the Kubernetes client in a Pod': async (t, ca) => read(await accessByAccount(t, ca)),
  'the HTTP/2 connection for watches': async (t, ca) => {
    const { shared } = await (await accessByAccount(t, ca)).credentials();
    assert.equal((await (await shared?.get('/', {}))?.response)?.statusCode, 200);
  },
  'the Kubernetes client with a kubeconfig': async (t, ca) =>
    read(await accessByKubeconfig(t, ca, await httpsServer(t))),
  'the Kubernetes client behind a proxy': readThroughProxy,
  // The SDK opens another connection for a body of 2 MiB or more.
  'the upload of a large snapshot to S3': async (t, ca) => {
    const before = getCACertificates();
    setDefaultCACertificates([ca]);
    t.after(() => setDefaultCACertificates(before));
    const endpoint = `https://127.0.0.1:${await httpsServer(t)}`;
    const credentials = { accessKeyId: 'KEY', secretAccessKey: 'secret' };
    const store = createS3Store({ endpoint, bucket: 'bucket', credentials, hasCustomCA: true }, { maxAttempts: 1 });
    await store.put('x', Readable.from([Buffer.alloc(3 * 1024 * 1024)]), { owner: 'x' });
  },
  'the OTLP exporter': async (t, ca) => {
    let requests = 0;
    const env = {
      OTEL_EXPORTER_OTLP_ENDPOINT: `https://127.0.0.1:${await httpsServer(t, () => requests++)}`,
      OTEL_EXPORTER_OTLP_CERTIFICATE: join(await directoryWith(t, { ca }), 'ca'),
    };
    Object.assign(process.env, env);
    t.after(() => {
      for (const name of Object.keys(env)) delete process.env[name];
    });
    const errors: string[] = [];
    const tracing = otlpTracing({ resource: {}, version: '1', onError: (message) => errors.push(message) });
    const ids = { traceId: '4bf92f3577b34da6a3ce929d0e0e4736', spanId: '00f067aa0ba902b7' };
    tracing.open({ ...ids, name: 'AddMember', startMs: 1, attributes: {} }).end(2, {});
    await tracing.close();
    if (requests === 0) throw new Error(errors.join('; '));
  },
};

for (const [name, call] of Object.entries(CLIENTS)) {
  describe(name, () => {
    test('trusts an intermediate CA without its root', async (t) => {
      await call(t, intermediate.certificate);
    });

    test('does not trust another intermediate CA of the same root', async (t) => {
      await assert.rejects(call(t, sibling.certificate), /issuer/i);
    });
  });
}

describe('an IP address as the server name is verified against the certificate', () => {
  const ca = intermediate.certificate;
  const named = async (t: TestContext, name: string): Promise<KubeAccess> =>
    accessByKubeconfig(t, ca, await httpsServer(t), { 'tls-server-name': name });
  const clients: Readonly<Record<string, (t: TestContext, name: string) => Promise<unknown>>> = {
    'by the etcd client': (t, name) => etcdAlarms(t, ca, name),
    'by the Kubernetes client': async (t, name) => read(await named(t, name)),
    'behind a proxy': (t, name) => readThroughProxy(t, ca, { 'tls-server-name': name }),
    'for watches': async (t, name) =>
      (await (await (await named(t, name)).credentials()).shared?.get('/', {}))?.response,
  };
  for (const [what, call] of Object.entries(clients)) {
    test(what, async (t) => {
      await call(t, '192.0.2.1');
      await assert.rejects(call(t, '192.0.2.2'), /192\.0\.2\.2 is not in the cert/);
    });
  }
});
