/** Shows which certificates work with etcd's JSON gateway under mutual TLS, as docs/guides/clients.md describes. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { text } from 'node:stream/consumers';
import { describe, test } from 'node:test';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import {
  type CertificateAuthority,
  CLIENT_AUTH,
  type Identity,
  issue,
  SERVER_AUTH,
} from '../../../functions/server/certificates.fixture.ts';
import { memberCommonName } from '../../../functions/tls/certificate-names.ts';
import { createEtcdClients } from '../../../runtime/adapters/etcd/clients.ts';
import { etcdConfigFile } from '../../../runtime/core/pods/etcd-config.ts';
import { etcdVersionCases } from '../../tools/variants.ts';
import { EtcdWorkbench } from '../support/etcd-process.ts';
import { buildConfig, freeAddress } from '../support/etcd-real.ts';
import { eventually } from '../support/eventually.ts';

const HOST = 'member.demo.team-a.svc';
const RANGE = { key: btoa('key') };
const clientCA = issue({ subject: 'clients', isCA: true });
const client = (commonName?: string): Identity =>
  issue({ subject: 'client', issuer: clientCA, usages: [CLIENT_AUTH], ...omitUndefined({ commonName }) });

type Options = { readonly gateway?: Identity; readonly usages?: string[] };

/** Starts a member with mutual TLS and authentication, whose own certificate has the optional common name. */
async function startMember(
  version: string,
  serverCA: CertificateAuthority,
  { gateway, usages = [SERVER_AUTH, CLIENT_AUTH] }: Options = {},
) {
  await using stack = new AsyncDisposableStack();
  const bench = stack.use(await EtcdWorkbench.open());
  const commonName = memberCommonName({ cluster: 'demo', namespace: 'team-a', domains: ['cluster.local'] });
  const server = issue({ subject: 'server', commonName, issuer: serverCA, usages, dnsNames: [HOST] });
  await bench.write(server.certificate, 'tls.crt');
  await bench.write(server.key, 'tls.key');
  await bench.write(clientCA.certificate, 'ca.crt');
  const setGateway = async ({ certificate, key }: Identity): Promise<void> => {
    await bench.write(certificate, 'gateway.crt');
    await bench.write(key, 'gateway.key');
  };
  if (gateway !== undefined) await setGateway(gateway);
  const clientTls = {
    asClient: gateway && { certFile: bench.path('gateway.crt'), keyFile: bench.path('gateway.key') },
    certFile: bench.path('tls.crt'),
    keyFile: bench.path('tls.key'),
    trustedCAFile: bench.path('ca.crt'),
    clientCertAuth: true,
  };
  const plain = await freeAddress('a');
  const place = { ...plain, clientURL: plain.clientURL.replace('http:', 'https:') };
  const config = buildConfig(version, place, bench.path('data'), { state: 'new', token: 'a', initialCluster: [place] });
  await bench.start(version, 'a', etcdConfigFile({ ...config, clientTls }));

  const { certificate, key } = client('root');
  const tls = { ca: Buffer.from(serverCA.certificate), certificate: Buffer.from(certificate), key: Buffer.from(key) };
  const clients = stack.adopt(createEtcdClients(), (opened) => opened.close());
  const root = clients.at({ url: place.clientURL, tls: { ...tls, serverName: HOST } });
  await eventually(() => root.put('key', 'value'));
  await root.roleAdd('root');
  const addAdministrator = async (user: string): Promise<void> => {
    await root.userAdd(user, 'secret');
    await root.userGrantRole(user, 'root');
  };
  await addAdministrator('root');
  await root.authEnable();

  const post = async (as: Identity, path: string, body: object, headers = {}): Promise<[number, string]> => {
    const options = { ca: serverCA.certificate, cert: as.certificate, key: as.key, servername: HOST, agent: false };
    const call = request(`${place.clientURL}/v3/${path}`, { ...options, method: 'POST', headers });
    const [response] = (await once(call.end(JSON.stringify(body)), 'response')) as [IncomingMessage];
    return [response.statusCode ?? 0, await text(response)];
  };
  const resources = stack.move();
  return { post, addAdministrator, setGateway, commonName, [Symbol.asyncDispose]: () => resources.disposeAsync() };
}

for (const version of etcdVersionCases) {
  describe(`the JSON gateway of etcd ${version}`, () => {
    const LOGIN = { name: 'root', password: 'secret' };

    test('needs a certificate without a common name, and a password', async () => {
      await using member = await startMember(version, clientCA);
      assert.match((await member.post(client('app'), 'auth/authenticate', LOGIN)).join(), /^400,CommonName/);
      assert.match((await member.post(client(), 'kv/range', RANGE)).join(), /^403,.*permission denied/);
      const [, login] = await member.post(client(), 'auth/authenticate', LOGIN);
      const { token } = JSON.parse(login) as { token: string };
      const [status, found] = await member.post(client(), 'kv/range', RANGE, { authorization: token });
      assert.deepEqual([status, found.includes(btoa('value'))], [200, true]);
    });

    test("acts as the user with the server certificate's common name, which therefore must not exist", async () => {
      await using member = await startMember(version, clientCA);
      await member.addAdministrator(member.commonName);
      const [status] = await member.post(client(), 'kv/range', RANGE);
      assert.equal(status, 200);
    });

    test("is unavailable if members do not accept their own certificate's CA from clients", async () => {
      await using member = await startMember(version, issue({ subject: 'servers', isCA: true }));
      const [status] = await member.post(client(), 'auth/authenticate', LOGIN);
      assert.equal(status, 503);
    });

    const serverCA = issue({ subject: 'servers', isCA: true });
    for (const [what, ca, usages] of [
      ['is from another CA', serverCA, [SERVER_AUTH, CLIENT_AUTH]],
      ['lacks clientAuth', clientCA, [SERVER_AUTH]],
    ] as const) {
      test(`works with its own certificate, which grants nothing, if the server certificate ${what}`, async () => {
        await using member = await startMember(version, ca, { gateway: client(), usages: [...usages] });
        await member.addAdministrator(member.commonName);
        for (const path of ['kv/range', 'kv/put', 'auth/user/list', 'auth/disable']) {
          const refusal = /^403,.*permission denied|^400,.*user name is empty/;
          assert.match((await member.post(client(), path, RANGE)).join(), refusal, path);
        }
        const [, login] = await member.post(client(), 'auth/authenticate', LOGIN);
        const { token } = JSON.parse(login) as { token: string };
        const [status, found] = await member.post(client(), 'kv/range', RANGE, { authorization: token });
        assert.deepEqual([status, found.includes(btoa('value'))], [200, true]);
      });
    }

    test('acts as the user that its own certificate names, which therefore must have no common name', async () => {
      await using member = await startMember(version, serverCA, { gateway: client('root') });
      assert.equal((await member.post(client(), 'kv/range', RANGE))[0], 200);
    });

    test('reloads its own certificate without a restart', async () => {
      const untrusted = issue({ subject: 'gateway', issuer: serverCA, usages: [CLIENT_AUTH] });
      await using member = await startMember(version, serverCA, { gateway: untrusted });
      assert.equal((await member.post(client(), 'auth/authenticate', LOGIN))[0], 503);
      await member.setGateway(client());
      await eventually(async () => assert.equal((await member.post(client(), 'auth/authenticate', LOGIN))[0], 200));
    });
  });
}
