import assert from 'node:assert/strict';
import { test } from 'node:test';
import { IN_USE_TYPE } from '../../../api/names.ts';
import { createCa, serverIdentity, tlsSecret } from '../../../test/e2e/own-secrets.ts';
import { readTlsSecret } from '../../adapters/tls-secret.ts';
import type { EtcdClients, EtcdEndpoint } from '../../ports/etcd.ts';
import type { NamedSecrets, SecretView } from '../../ports/secrets.ts';
import { createEtcdClientFactory } from './client-factory.ts';

const CLUSTER = { namespace: 'ns', name: 'demo' };
const POD = { name: 'demo-0-aaaaa', ip: '10.0.0.1', config: 'advertise-client-urls: "https://x"' };

/** Returns the CA bundles that the factory tries for a member, in order, when CAs with these subjects are trusted. */
const triedBundles = async (...subjects: readonly [string, string]): Promise<string[]> => {
  const cas = subjects.map((subject) => createCa(subject));
  const [first] = cas;
  assert.ok(first);
  const secret = tlsSecret(
    'demo-server-in-use',
    serverIdentity(first, { cluster: 'demo', namespace: 'ns' }),
    cas.map(({ certificate }) => certificate).join(''),
    IN_USE_TYPE,
  );
  const view = {
    is: 'there',
    secret: { ...secret, metadata: { name: 'demo-server-in-use', uid: 'u', resourceVersion: '1' } },
  };
  const secrets = {
    follow: async (_: string, __: string, names: readonly string[]) =>
      new Map(
        names.map((name): [string, SecretView] => [
          name,
          name === 'demo-server-in-use' ? (view as SecretView) : { is: 'absent' },
        ]),
      ),
    forget: () => {},
  } as unknown as NamedSecrets;
  const dialled: string[] = [];
  const etcd = {
    at: ({ tls }: EtcdEndpoint) => {
      const ca = Buffer.from(tls?.ca ?? []).toString();
      dialled.push(
        cas
          .flatMap(({ certificate }, n) => (ca.includes(certificate.trim().split('\n')[3] ?? '?') ? [n] : []))
          .join('+'),
      );
    },
    forget: () => {},
  } as unknown as EtcdClients;
  const clientFactory = createEtcdClientFactory({ secrets, etcd, read: readTlsSecret });
  const tls = { client: { source: 'Secret' as const, serverSecretName: 'mine', mutual: false } };
  await clientFactory.prepare(CLUSTER, { spec: { replicas: 3, version: '3.6.16', tls }, status: {} } as never);
  clientFactory.client(CLUSTER, POD);
  for (let n = 0; clientFactory.tryNextCABundle(CLUSTER, POD, n); n++) clientFactory.client(CLUSTER, POD);
  return dialled;
};

test('trusts both CAs during a CA rotation', async () => {
  assert.deepEqual(await triedBundles('former', 'new'), ['0+1']);
});

test('tries two CAs with the same subject one at a time, because OpenSSL would use only the first', async () => {
  assert.deepEqual((await triedBundles('same', 'same')).toSorted(), ['0', '1']);
});
