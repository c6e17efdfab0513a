import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { createServer } from 'node:https';
import { join } from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import { getCACertificates, setDefaultCACertificates, type TLSSocket } from 'node:tls';
import { stringify } from 'yaml';
import { CLIENT_AUTH, issue, SERVER_AUTH } from '../../functions/server/certificates.fixture.ts';
import { createKube } from '../../runtime/adapters/kube/kube-client.ts';
import { isKubeError, resources } from '../../runtime/ports/kube.ts';
import {
  CONNECTIONS,
  createTempDir,
  KUBECONFIG_VALUES,
  KUBECONFIGS,
  listen,
  setUpConnection,
} from './access.fixture.ts';
import { connect, readKubeconfigs } from './access.ts';
import { resolveLogin } from './kubeconfig.ts';

const root = issue({ subject: 'company', isCA: true });
/** An intermediate CA. As for kubectl, the kubeconfig need not contain the root. */
const ca = issue({ subject: 'kubernetes', issuer: root, isCA: true });
const serverCert = issue({ subject: 'api', issuer: ca, usages: [SERVER_AUTH], dnsNames: ['api.internal'] });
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
        .catch((error: unknown) => assert.ok(isKubeError(error, 'Unavailable'), String(error)));
      assert.equal(route(), connection.expected);
    });
  }
});

describe('reads a kubeconfig as kubectl does:', () => {
  for (const [name, content] of Object.entries(KUBECONFIGS)) {
    test(name, async (t) => {
      const path = join(await createTempDir(t), 'config');
      await writeFile(path, content);
      const { server, namespace, insecure } = resolveLogin(await readKubeconfigs(path, {}), {}, 0);
      assert.deepEqual({ server, namespace, insecure }, KUBECONFIG_VALUES);
    });
  }
});

test('names the line of a mistake in a kubeconfig without quoting its content', async (t) => {
  const path = join(await createTempDir(t), 'config');
  const cases = {
    'a: 1\ntoken: "geheim\\q"': '2: invalid YAML. Double the backslash, or use single quotes.',
    'contexts:\n- name: a\n  context:\n    namespace: 2024': '4: namespace must be a string. Put it in quotes.',
    '{"users": [\n{"user": {"password": 1234}}]}': '2: password must be a string. Put it in quotes.',
  };
  for (const [content, message] of Object.entries(cases)) {
    await writeFile(path, content);
    await assert.rejects(readKubeconfigs(path, {}), { name: 'KubeconfigError', message: `${path}:${message}` });
  }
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
