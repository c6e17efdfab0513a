/**
 * Shows which permissions real etcd grants for the common name of a client certificate when authentication is enabled.
 * The controller relies on this: its certificate has the common name `root`.
 */

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { CLIENT_AUTH, type Identity, issue, SERVER_AUTH } from '../../../functions/server/certificates.fixture.ts';
import { createEtcdClients } from '../../../runtime/adapters/etcd/clients.ts';
import { type EtcdTlsFiles, etcdConfigFile } from '../../../runtime/core/pods/etcd-config.ts';
import {
  type EtcdClients,
  EtcdError,
  type EtcdErrorReason,
  type EtcdMemberClient,
} from '../../../runtime/ports/etcd.ts';
import { memberEtcdVersions } from '../../../scripts/lib/versions.ts';
import type { MemberAddress, StartOptions } from '../support/etcd-lab.ts';
import { EtcdWorkbench } from '../support/etcd-process.ts';
import { buildConfig, freeAddress } from '../support/etcd-real.ts';
import { eventually } from '../support/eventually.ts';

const HOST = 'member.demo.team-a.svc';
const ca = issue({ subject: 'clients', isCA: true });
const server = issue({ subject: 'server', issuer: ca, usages: [SERVER_AUTH, CLIENT_AUTH], dnsNames: [HOST] });
const client = (commonName?: string): Identity =>
  issue({
    subject: 'client',
    issuer: ca,
    usages: [CLIENT_AUTH],
    ...omitUndefined({ commonName }),
  });

const assertFailsWith = async (call: Promise<unknown>, reason: EtcdErrorReason): Promise<void> => {
  const failure = await call.then(
    () => assert.fail('expected the call to fail'),
    (cause: unknown) => cause,
  );
  if (!(failure instanceof EtcdError)) throw failure;
  assert.equal(failure.reason, reason, failure.message);
};

/** Runs members that require a certificate from every client. */
class MutualTlsCluster implements AsyncDisposable {
  readonly #bench: EtcdWorkbench;
  readonly #clients: EtcdClients = createEtcdClients();
  readonly #version: string;

  private constructor(bench: EtcdWorkbench, version: string) {
    this.#bench = bench;
    this.#version = version;
  }

  static async open(version: string): Promise<MutualTlsCluster> {
    return new MutualTlsCluster(await EtcdWorkbench.open(), version);
  }

  async place(name: string): Promise<MemberAddress> {
    const place = await freeAddress(name);
    return { ...place, clientURL: place.clientURL.replace('http:', 'https:') };
  }

  async start(place: MemberAddress, members: readonly MemberAddress[], state: StartOptions['state']): Promise<void> {
    const file = async (name: string, text: string): Promise<string> => {
      await this.#bench.write(text, place.name, name);
      return this.#bench.path(place.name, name);
    };
    const clientTls: EtcdTlsFiles = {
      certFile: await file('tls.crt', server.certificate),
      keyFile: await file('tls.key', server.key),
      trustedCAFile: await file('ca.crt', ca.certificate),
      clientCertAuth: true,
    };
    const initialCluster = members.map(({ name, peerURL }) => ({ name, peerURL }));
    const config = buildConfig(this.#version, place, this.#bench.path(place.name, 'data'), {
      token: 'contract',
      state,
      initialCluster,
    });
    await this.#bench.start(this.#version, place.name, etcdConfigFile({ ...config, clientTls }));
  }

  as({ clientURL }: MemberAddress, { certificate, key }: Identity, password?: string): EtcdMemberClient {
    return this.#clients.at({
      url: clientURL,
      tls: {
        ca: Buffer.from(ca.certificate),
        certificate: Buffer.from(certificate),
        key: Buffer.from(key),
        serverName: HOST,
      },
      ...(password === undefined ? {} : { auth: { username: 'root', password } }),
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#clients.close();
    await this.#bench[Symbol.asyncDispose]();
  }
}

for (const version of memberEtcdVersions) {
  describe(`a client certificate on etcd ${version} with authentication enabled`, () => {
    test('with the common name root authenticates as root on voters and learners, without a password', async () => {
      await using secured = await MutualTlsCluster.open(version);
      const [voter, learner] = [await secured.place('m0'), await secured.place('m1')];
      await secured.start(voter, [voter], 'new');
      const root = secured.as(voter, client('root'));
      await eventually(() => root.status());
      await eventually(() => root.memberAddLearner([learner.peerURL]));
      await secured.start(learner, [voter, learner], 'existing');
      await eventually(() => secured.as(learner, client('root')).status());

      await root.userAdd('root', 'forgotten');
      await root.roleAdd('root');
      await root.userGrantRole('root', 'root');
      await root.authEnable();
      assert.equal(await root.authStatus(), 'onForRoot');
      await root.status();
      await root.put('a', 'b');
      assert.equal((await root.memberList({ linearizable: true })).members.length, 2);
      await root.hashKv(0n);
      assert.equal((await eventually(() => secured.as(learner, client('root')).status())).isLearner, true);
      // A client with this certificate can therefore reset a forgotten password.
      await root.userChangePassword('root', 'known');
      await secured.as(voter, client(), 'known').put('a', 'c');
      // etcd rejects new passwords longer than 72 bytes, but ignores the excess at login.
      await assertFailsWith(root.userChangePassword('root', 'x'.repeat(73)), 'Unknown');
      await root.userChangePassword('root', 'x'.repeat(72));
      await secured.as(voter, client(), 'x'.repeat(88)).put('a', 'c');
      await root.authDisable();
      await secured.as(voter, client()).put('a', 'd');
    });

    test('with another or no common name has no root permissions, although some calls succeed', async () => {
      await using secured = await MutualTlsCluster.open(version);
      const voter = await secured.place('m0');
      await secured.start(voter, [voter], 'new');
      const root = secured.as(voter, client('root'));
      await eventually(() => root.status());
      await root.userAdd('root', 'known');
      await root.userAdd('shop', 'unused');
      await root.roleAdd('root');
      await root.userGrantRole('root', 'root');
      await root.authEnable();
      for (const name of [undefined, 'shop', 'outsider']) {
        const nobody = secured.as(voter, client(name));
        // etcd serves these calls even to a client without permissions.
        await nobody.status();
        assert.equal((await nobody.memberList({ linearizable: true })).members.length, 1);
        assert.deepEqual(await nobody.alarms(), []);
        assert.equal(await nobody.authStatus(), 'onForOthers', name);
        await assertFailsWith(nobody.put('a', 'b'), 'PermissionDenied');
        await assertFailsWith(nobody.memberPromote('1'), name === undefined ? 'AuthRequired' : 'PermissionDenied');
      }
      // A user name and password take precedence over the certificate's common name.
      await secured.as(voter, client('shop'), 'known').put('a', 'b');
      await assertFailsWith(secured.as(voter, client('root'), 'wrong').put('a', 'b'), 'InvalidAuth');
    });
  });
}
