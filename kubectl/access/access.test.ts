import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { createServer } from 'node:https';
import { join } from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import { getCACertificates, setDefaultCACertificates, type TLSSocket } from 'node:tls';
import { promisify } from 'node:util';
import { stringify } from 'yaml';
import { CLIENT_AUTH, issue, SERVER_AUTH } from '../../functions/server/certificates.fixture.ts';
import { createKube } from '../../runtime/adapters/kube/kube-client.ts';
import { resources } from '../../runtime/ports/kube.ts';
import { CONNECTIONS, createTempDir, listen, setUpConnection } from './access.fixture.ts';
import { connect } from './access.ts';

const root = issue({ subject: 'company', isCA: true });
/** An intermediate CA. As for kubectl, the kubeconfig need not contain the root. */
const ca = issue({ subject: 'kubernetes', issuer: root, isCA: true });
const serverCert = issue({
  subject: 'api',
  issuer: ca,
  usages: [SERVER_AUTH],
  dnsNames: ['api.internal', '192.0.2.1'],
});
const clientCert = issue({ subject: 'people', commonName: 'alice', issuer: ca, usages: [CLIENT_AUTH] });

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

/** Writes a YAML kubeconfig with some credentials inline and others in files next to it. */
const kubeconfig = async (t: TestContext, port: number, cluster: object = {}, otherUser?: object): Promise<string> => {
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
    users: [{ name: 'x', user: otherUser ?? user }],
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
  const named = async (name: string) => callerIdentity(t, await kubeconfig(t, port, { 'tls-server-name': name }));
  assert.equal(await named('192.0.2.1'), 'alice|Bearer word|bob');
  for (const other of ['other', '192.0.2.2']) await assert.rejects(named(other), /Unavailable/);
});

describe('connects as kubectl does', () => {
  // An HTTPS proxy adds to the default CAs of the process.
  const defaults = getCACertificates();
  for (const [name, connection] of Object.entries(CONNECTIONS)) {
    test(name, async (t) => {
      const { config, env, route } = await setUpConnection(t, connection);
      if (connection.expected === 'https') t.after(() => setDefaultCACertificates(defaults));
      const { access } = await connect({ kubeconfig: config }, env, false);
      t.after(() => access.close());
      await createKube({ access })
        .get({ resource: resources.namespaces, name: 'x' })
        .catch((error: unknown) => assert.match(String(error), /Unavailable|Socks5/));
      assert.equal(route(), connection.expected);
    });
  }
});

test("trusts the system's CAs if the kubeconfig names none", async (t) => {
  const cluster = { 'certificate-authority': undefined };
  const { config, env, route } = await setUpConnection(t, {
    cluster,
    env: { SSL_CERT_FILE: '$dir/cas/ca.pem' },
    expected: 'direct',
  });
  // Node.js reads the system's CAs once, from the environment of the process.
  const script = `import { connect } from ${JSON.stringify(import.meta.resolve('./access.ts'))};
    import { get } from 'node:https';
    const { access } = await connect({}, process.env, false);
    get(access.server, await access.credentials(), () => process.exit());`;
  await promisify(execFile)(process.execPath, ['--input-type=module', '--eval', script], {
    env: { ...env, KUBECONFIG: config },
  });
  assert.equal(route(), 'direct');
});

test('sends each kind of credentials, but none without TLS', async (t) => {
  const headersOf = async (user: object, cluster: object = {}): Promise<object> => {
    const { access } = await connect({ kubeconfig: await kubeconfig(t, 1, cluster, user) }, {}, false);
    return (await access.credentials()).headers;
  };
  const exec = { command: process.execPath, args: ['-p', '\'{"status": {"token": "issued"}}\''] };
  const oidc = { name: 'oidc', config: { 'id-token': 'expired', 'refresh-token': 'once' } };
  assert.deepEqual(await headersOf({ exec }), { authorization: 'Bearer issued' });
  assert.deepEqual(await headersOf({ 'auth-provider': oidc }), { authorization: 'Bearer expired' });
  assert.deepEqual(await headersOf({ username: 'a', password: 'b' }), { authorization: `Basic ${btoa('a:b')}` });
  assert.deepEqual(await headersOf({ token: 'a', as: 'b' }, { server: 'http://api' }), { 'impersonate-user': 'b' });
  await assert.rejects(headersOf({ 'client-key': 'nix' }), /nix, which your kubeconfig references, cannot be read/);
});
