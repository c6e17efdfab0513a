import assert from 'node:assert/strict';
import { test } from 'node:test';
import { IN_USE_TYPE } from '../../../api/names.ts';
import { createCa, serverIdentity, tlsSecret } from '../../../test/e2e/support/own-secrets.ts';
import { readTlsSecret } from '../../adapters/tls-secret.ts';
import { type EtcdClients, type EtcdEndpoint, EtcdError } from '../../ports/etcd.ts';
import type { NamedSecrets, SecretView } from '../../ports/secrets.ts';
import { createEtcdClientFactory } from './client-factory.ts';

const CLUSTER = { namespace: 'ns', name: 'demo' };
const POD = { name: 'demo-0-aaaaa', ip: '10.0.0.1', config: 'advertise-client-urls: "https://x"' };

/** A factory that trusts CAs with these subjects. New connections succeed only with the CA that `member` names. */
const factoryTrusting = async (...subjects: readonly [string, string]) => {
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
  const member = { ca: '0' };
  const bundleOf = ({ tls }: EtcdEndpoint): string => {
    const ca = Buffer.from(tls?.ca ?? []).toString();
    return cas.flatMap(({ certificate }, n) => (ca.includes(certificate.trim()) ? [n] : [])).join('+');
  };
  const refusal = { reason: 'TlsRefused', operation: 'status', url: '', detail: 'unknown CA', mayHaveHappened: false };
  const etcd = {
    at: (endpoint: EtcdEndpoint) => {
      dialled.push(bundleOf(endpoint));
      return {};
    },
    dial: (endpoint: EtcdEndpoint) => ({
      status: async () => bundleOf(endpoint) === member.ca || Promise.reject(new EtcdError(refusal as never)),
      close: () => {},
    }),
    forget: () => {},
  } as unknown as EtcdClients;
  const clientFactory = createEtcdClientFactory({ secrets, etcd, read: readTlsSecret });
  const tls = { client: { source: 'Secret' as const, serverSecretName: 'mine', mutual: false } };
  await clientFactory.prepare(CLUSTER, { spec: { replicas: 3, version: '3.6.16', tls }, status: {} } as never);
  return { clientFactory, dialled, member };
};

/** Returns the CA bundles that the factory tries for a member, in order. */
const triedBundles = async (...subjects: readonly [string, string]): Promise<string[]> => {
  const { clientFactory, dialled } = await factoryTrusting(...subjects);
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

test('reports a failed handshake only if none of the CAs with the same subject verifies the member', async () => {
  const { clientFactory, member } = await factoryTrusting('same', 'same');
  const results = [];
  for (const [n, ca] of ['0', '0', '1', 'other'].entries()) {
    member.ca = ca;
    results.push(
      await clientFactory.probeTls(CLUSTER, POD, { container: 'c', now: n * 300_000, error: undefined }, {}),
    );
  }
  assert.deepEqual(results, [undefined, undefined, undefined, 'unknown CA']);
});

test('keeps the bundle with which a new connection succeeds, for the logins of a learner', async () => {
  const { clientFactory, dialled, member } = await factoryTrusting('same', 'same');
  for (const [n, ca] of ['0', '0', '1', '0'].entries()) {
    member.ca = ca;
    await clientFactory.probeTls(CLUSTER, POD, { container: 'c', now: n * 300_000, error: undefined }, {});
    clientFactory.client(CLUSTER, POD);
    if (n > 0) assert.equal(dialled.at(-1), ca);
  }
});
