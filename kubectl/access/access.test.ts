import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer as createHttpServer } from 'node:http';
import { createServer } from 'node:https';
import { type AddressInfo, connect as connectTcp, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { TLSSocket } from 'node:tls';
import { stringify } from 'yaml';
import { CLIENT_AUTH, issue, SERVER_AUTH } from '../../functions/server/certificates.fixture.ts';
import { createKube } from '../../runtime/adapters/kube/kube-client.ts';
import { resources } from '../../runtime/ports/kube.ts';
import { connect, readKubeconfigs } from './access.ts';

const root = issue({ subject: 'company', isCA: true });
/** An intermediate CA. As for kubectl, the kubeconfig need not contain the root. */
const ca = issue({ subject: 'kubernetes', issuer: root, isCA: true });
const serverCert = issue({ subject: 'api', issuer: ca, usages: [SERVER_AUTH], dnsNames: ['api.internal'] });
const clientCert = issue({ subject: 'people', commonName: 'alice', issuer: ca, usages: [CLIENT_AUTH] });

const listen = async (t: TestContext, server: Server): Promise<number> => {
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => server.close());
  return (server.address() as AddressInfo).port;
};

/** An API server that responds to each request with the caller's identity. */
const apiServer = (t: TestContext): Promise<number> =>
  listen(
    t,
    createServer(
      {
        cert: serverCert.certificate,
        key: serverCert.key,
        ca: ca.certificate + root.certificate,
        requestCert: true,
        rejectUnauthorized: true,
      },
      ({ socket, headers }, response) => {
        const { subject } = (socket as TLSSocket).getPeerCertificate();
        const name = [subject.CN, headers.authorization, headers['impersonate-user']].join('|');
        response.end(JSON.stringify({ metadata: { name, uid: '1', resourceVersion: '1' } }));
      },
    ),
  );

const createTempDir = async (t: TestContext): Promise<string> => {
  const directory = await mkdtemp(join(tmpdir(), 'kubeconfig-'));
  t.after(() => rm(directory, { recursive: true }));
  return directory;
};

/** Writes a YAML kubeconfig with some credentials inline and others in files next to it. */
const kubeconfig = async (t: TestContext, port: number, cluster: object = {}): Promise<string> => {
  const directory = await createTempDir(t);
  await writeFile(join(directory, 'ca.pem'), ca.certificate);
  await writeFile(join(directory, 'token'), 'word\n');
  const server = `https://127.0.0.1:${port}`;
  const data = (pem: string): string => Buffer.from(pem).toString('base64');
  const user = {
    'client-certificate-data': data(clientCert.certificate),
    'client-key-data': data(clientCert.key),
    tokenFile: 'token',
  };
  const config = {
    'current-context': 'x',
    contexts: [{ name: 'x', context: { cluster: 'x', user: 'x' } }],
    clusters: [
      {
        name: 'x',
        cluster: { server, 'tls-server-name': 'api.internal', 'certificate-authority': 'ca.pem', ...cluster },
      },
    ],
    users: [{ name: 'x', user }],
  };
  await writeFile(join(directory, 'config'), stringify(config));
  return join(directory, 'config');
};

const callerIdentity = async (t: TestContext, config: string): Promise<string | undefined> => {
  const { access } = await connect({ kubeconfig: config, as: 'bob' }, {}, false);
  t.after(() => access.close());
  const found = await createKube({ access }).get({ resource: resources.namespaces, name: 'x' });
  return found?.metadata.name;
};

test('authenticates with a certificate and a token, and verifies the server against tls-server-name', async (t) => {
  const port = await apiServer(t);
  assert.equal(await callerIdentity(t, await kubeconfig(t, port)), 'alice|Bearer word|bob');
  await assert.rejects(callerIdentity(t, await kubeconfig(t, port, { 'tls-server-name': 'other' })), /Unavailable/);
});

test("uses the kubeconfig's proxy", async (t) => {
  const port = await apiServer(t);
  const tunnels: string[] = [];
  const proxy = createHttpServer();
  proxy.on('connect', ({ url = '' }, client) => {
    tunnels.push(url);
    const server = connectTcp(port, '127.0.0.1', () => {
      client.write('HTTP/1.1 200 OK\r\n\r\n');
      server.pipe(client).pipe(server);
    });
    for (const socket of [server, client]) socket.on('error', () => {});
  });
  const proxyPort = await listen(t, proxy);
  const config = await kubeconfig(t, port, { 'proxy-url': `http://127.0.0.1:${proxyPort}` });
  assert.equal(await callerIdentity(t, config), 'alice|Bearer word|bob');
  assert.deepEqual(tunnels, [`127.0.0.1:${port}`]);
  await assert.rejects(
    callerIdentity(t, await kubeconfig(t, port, { 'proxy-url': 'socks5://x' })),
    /Use an http or https proxy/,
  );
});

test('names a kubeconfig that is not valid YAML without quoting its content', async (t) => {
  const path = join(await createTempDir(t), 'config');
  await writeFile(path, 'token: "geheim\n  x: [');
  await assert.rejects(readKubeconfigs(path, {}), { message: `${path} is not valid YAML.` });
});

test('skips missing files in KUBECONFIG, but requires at least one', async (t) => {
  const existing = await kubeconfig(t, 1);
  const found = await readKubeconfigs(undefined, { KUBECONFIG: `/nix:${existing}` });
  assert.deepEqual(
    found.map(({ path }) => path),
    [existing],
  );
  await assert.rejects(readKubeconfigs(undefined, { KUBECONFIG: '/nix:/nax' }), /No kubeconfig found at \/nix, \/nax/);
});
