import assert from 'node:assert/strict';
import { test } from 'node:test';
import { IN_USE_TYPE } from '../../../api/names.ts';
import { issue } from '../../../functions/server/certificates.fixture.ts';
import { createCa, serverIdentity, tlsSecret } from '../../../test/e2e/support/own-secrets.ts';
import { readTlsSecret } from '../../adapters/tls-secret.ts';
import { type EtcdClients, EtcdError } from '../../ports/etcd.ts';
import type { NamedSecrets, SecretView } from '../../ports/secrets.ts';
import { createEtcdClientFactory } from './client-factory.ts';

const CLUSTER = { namespace: 'ns', name: 'demo' };
const POD = { name: 'demo-0-aaaaa', ip: '10.0.0.1', config: 'advertise-client-urls: "https://x"' };

/** Dials a member while the Secret `name` holds these CAs. Returns the number of clients created. */
const dial = async (name: string, type: string, caBundle: string): Promise<number> => {
  const ca = createCa('ca');
  const secret = tlsSecret(
    name,
    serverIdentity(ca, { cluster: 'demo', namespace: 'ns' }),
    ca.certificate + caBundle,
    type,
  );
  const view = { is: 'there', secret: { ...secret, metadata: { name, uid: 'u', resourceVersion: '1' } } } as SecretView;
  const secrets = {
    follow: async (_: string, __: string, names: readonly string[]) =>
      new Map(
        names.map((secretName): [string, SecretView] => [secretName, secretName === name ? view : { is: 'absent' }]),
      ),
    forget: () => {},
  } as unknown as NamedSecrets;
  let clients = 0;
  const etcd = { at: () => (clients += 1), forget: () => {} } as unknown as EtcdClients;
  const clientFactory = createEtcdClientFactory({ secrets, etcd, read: readTlsSecret });
  const tls = { client: { source: 'Secret' as const, serverSecretName: 'mine', mutual: false } };
  await clientFactory.prepare(CLUSTER, { spec: { replicas: 3, version: '3.6.16', tls }, status: {} } as never);
  clientFactory.client(CLUSTER, POD);
  return clients;
};

test('CA certificates that were rejected when read are not passed to OpenSSL for a connection', async () => {
  const slow = issue({ subject: 'slow', isCA: true, rsa: { bits: 3_072, exponent: Buffer.alloc(384, 0x7f) } });
  const broken = slow.certificate.replaceAll('A', '!');
  for (const [name, type] of [
    ['mine', 'kubernetes.io/tls'],
    ['demo-server-in-use', IN_USE_TYPE],
  ] as const) {
    assert.equal(await dial(name, type, ''), 1);
    for (const [caBundle, pattern] of [
      [slow.certificate, /TlsRefused.*Secret mine: ca.crt: certificate 2 \(O=slow\) has an RSA key with an exponent/],
      [broken + slow.certificate, /TlsRefused.*Secret mine: ca.crt: /],
    ] as const) {
      await assert.rejects(dial(name, type, caBundle), (error) => {
        assert.ok(error instanceof EtcdError);
        assert.match(error.message, pattern);
        return true;
      });
    }
  }
});

test('blames the spec for missing certificates only after it has been read', async () => {
  const secrets = { forget: () => {} } as unknown as NamedSecrets;
  const clientFactory = createEtcdClientFactory({ secrets, etcd: {} as EtcdClients, read: readTlsSecret });
  assert.throws(() => clientFactory.client(CLUSTER, POD), /has not read the cluster's Secrets yet/);
  await clientFactory.prepare(CLUSTER, { spec: { replicas: 3, version: '3.6.16' }, status: {} } as never);
  assert.throws(() => clientFactory.client(CLUSTER, POD), /the spec does not name a Secret/);
});

test('does not report the root password as missing before its Secret has been read', () => {
  const options = { secrets: {} as NamedSecrets, etcd: {} as EtcdClients, read: readTlsSecret };
  const { password } = createEtcdClientFactory(options).login(CLUSTER);
  assert.equal(password.known || password.reason, 'SecretUnread');
});

test('limits the length of the root password', async () => {
  const clientFactory = (bytes: number) => {
    const data = { password: Buffer.alloc(bytes, 'x').toString('base64') };
    const secret = { type: 'Opaque', data, metadata: { name: 'root', uid: 'u', resourceVersion: '1' } };
    const follow = async () => new Map([['root', { is: 'there', secret }]]);
    const secrets = { follow, forget: () => {} } as unknown as NamedSecrets;
    return createEtcdClientFactory({ secrets, etcd: {} as EtcdClients, read: readTlsSecret });
  };
  const observed = async (bytes: number) => {
    const one = clientFactory(bytes);
    const auth = { enabled: true, rootCredentialsSecretName: 'root' };
    await one.prepare(CLUSTER, { spec: { replicas: 3, version: '3.6.16', auth }, status: {} } as never);
    return one.login(CLUSTER).password;
  };
  assert.deepEqual(await observed(72), { known: true });
  for (const bytes of [73, 1_024]) {
    const tooLong = `the root password in Secret root is ${bytes} bytes long, but etcd accepts at most 72`;
    assert.deepEqual(await observed(bytes), { known: true, tooLong });
  }
  const why = 'the root password in Secret root is 1025 bytes long, but etcd accepts at most 72';
  assert.deepEqual(await observed(1_025), { known: false, reason: 'SecretTooLarge', why });
});
