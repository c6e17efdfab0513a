/** Every TLS mode, invalid Secrets, and certificate renewal. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { PORTS } from '../../../api/names.ts';
import { createMemberClient } from '../../../runtime/adapters/etcd/member-client.ts';
import type { KubeObject } from '../../../runtime/ports/kube.ts';
import { variant } from '../../tools/variants.ts';
import { condition, etcdCluster, getCluster, getQuorum, membersOf, podsOf, ready } from '../support/etcd-cluster.ts';
import { eventually, notYet } from '../support/eventually.ts';
import { reachable } from '../support/identity.ts';
import { issuers } from '../support/issuers.ts';
import { inNamespace, type TestNamespace } from '../support/namespace.ts';
import { clientIdentity, createCa, peerIdentity, serverIdentity, tlsSecret } from '../support/own-secrets.ts';
import { type Flags, secureEtcdctl } from '../support/secure-client.ts';
import { secureTraffic, type Transport } from '../support/secure-traffic.ts';

/** Large enough for a new member, which preallocates 64 MiB for its WAL. */
const memoryStorage = { medium: 'Memory', size: '256Mi' } as const;

const MODES = ['off', 'own', 'cm'] as const;
type Mode = (typeof MODES)[number];

const clients = createCa('clients');
const peers = createCa('peers');

const applyCertificates = async (ns: TestNamespace, cluster: string): Promise<void> => {
  const of = { cluster, namespace: ns.namespace };
  await ns.apply(
    tlsSecret(`${cluster}-own-server`, serverIdentity(clients, of), clients.certificate),
    tlsSecret(`${cluster}-own-client`, clientIdentity(clients), clients.certificate),
    tlsSecret(`${cluster}-own-peer`, peerIdentity(peers, of), peers.certificate),
  );
};

const clientTls = (mode: Mode, cluster: string, mutual: boolean): object | undefined => {
  if (mode === 'off') return undefined;
  return mode === 'own'
    ? {
        serverSecretRef: { name: `${cluster}-own-server` },
        ...(mutual ? { operatorClientSecretRef: { name: `${cluster}-own-client` } } : {}),
      }
    : {
        certManager: {
          serverIssuerRef: { name: 'clients' },
          ...(mutual ? { operatorClientIssuerRef: { name: 'clients' } } : {}),
        },
      };
};
const peerTls = (mode: Mode, cluster: string): object | undefined => {
  if (mode === 'off') return undefined;
  return mode === 'own'
    ? { secretRef: { name: `${cluster}-own-peer` } }
    : { certManager: { issuerRef: { name: 'peers' } } };
};

const flagsOf = (mode: Mode, cluster: string, mutual: boolean): Flags => {
  if (mode === 'off') return {};
  const [ca, certificate] =
    mode === 'own'
      ? [`${cluster}-own-server`, `${cluster}-own-client`]
      : [`${cluster}-server-tls`, `${cluster}-operator-client-tls`];
  return mutual ? { ca, certificate } : { ca };
};

describe('TLS', () => {
  variant(
    'all nine combinations of client and peer TLS serve etcdctl, and mutual TLS rejects a client without a certificate',
    inNamespace('tls', async (ns) => {
      await ns.apply(...issuers('clients'), ...issuers('peers'));
      const combinations = MODES.flatMap((client) => MODES.map((peer) => ({ client, peer })));
      await Promise.all(
        combinations.map(async ({ client, peer }) => {
          const name = `c-${client}-p-${peer}`;
          // Use three members and mutual TLS only if client and peer TLS have the same mode. One member is enough for
          // the other combinations.
          const replicas = client === peer && client !== 'off' ? 3 : 1;
          const mutual = replicas === 3;
          await applyCertificates(ns, name);
          await ns.apply(
            etcdCluster(name, {
              replicas,
              storage: memoryStorage,
              tls: { client: clientTls(client, name, mutual), peer: peerTls(peer, name) } as never,
            }),
          );
          await ready(ns, name, { deadlineMs: 150_000 });
          const flags = flagsOf(client, name, mutual);
          const put = await secureEtcdctl(ns, name, flags, 'put', 'greeting', 'hello');
          assert.ok(put.ok, `${name}: ${put.text}`);
          const list = await secureEtcdctl(ns, name, flags, 'member', 'list');
          assert.equal(list.text.trim().split('\n').length, replicas, list.text);
          assert.match(
            list.text,
            peer === 'off' && client === 'off' ? /http:\/\/[^,]+:2380/ : /https:\/\/[^,]+:2380/,
            name,
          );
          if (mutual) {
            const bare = await secureEtcdctl(ns, name, { ca: flags.ca }, 'get', 'greeting');
            assert.ok(!bare.ok, `${name} serves a client without a certificate: ${bare.text}`);
          }
        }),
      );
    }),
  );

  variant(
    'each invalid Secret has its own reason and starts no Pod, and a valid Secret starts the cluster',
    inNamespace('tls-wrong', async (ns) => {
      const of = { cluster: 'demo', namespace: ns.namespace };
      const good = serverIdentity(clients, of);
      const other = serverIdentity(clients, of);
      const DAY = 24 * 3_600_000;
      await ns.apply(
        etcdCluster('demo', {
          replicas: 1,
          storage: memoryStorage,
          tls: { client: clientTls('own', 'demo', false) } as never,
        }),
      );
      const cases: readonly [reason: string, secret: KubeObject | undefined][] = [
        ['SecretMissing', undefined],
        [
          'SecretWrongType',
          { ...tlsSecret('demo-own-server', good, clients.certificate), type: 'example.com/mine' } as KubeObject,
        ],
        ['SecretIncomplete', tlsSecret('demo-own-server', good, undefined) as KubeObject],
        ['KeyMismatch', tlsSecret('demo-own-server', { ...good, key: other.key }, clients.certificate) as KubeObject],
        ['CaMismatch', tlsSecret('demo-own-server', good, peers.certificate) as KubeObject],
        [
          'SanMissing',
          tlsSecret(
            'demo-own-server',
            serverIdentity(clients, of, { dnsNames: ['demo'] }),
            clients.certificate,
          ) as KubeObject,
        ],
        [
          'CertificateExpired',
          tlsSecret(
            'demo-own-server',
            serverIdentity(clients, of, { notBefore: -2 * DAY, notAfter: -DAY }),
            clients.certificate,
          ) as KubeObject,
        ],
      ];
      for (const [reason, secret] of cases) {
        // A Secret's type is immutable, so delete it first.
        await ns.kubectl(['delete', 'secret', 'demo-own-server', '--ignore-not-found']);
        if (secret !== undefined) await ns.apply(secret);
        await condition(
          () => getCluster(ns, 'demo'),
          'CertificatesValid',
          { status: 'False', reason: reason as never },
          { deadlineMs: 20_000 },
        );
        assert.deepEqual(await podsOf(ns, 'demo'), [], reason);
      }
      await ns.kubectl(['delete', 'secret', 'demo-own-server']);
      await ns.apply(tlsSecret('demo-own-server', good, clients.certificate));
      await eventually('a Pod is created', async () => (await podsOf(ns, 'demo')).length > 0 || notYet('no Pod'), {
        deadlineMs: 5_000,
      });
      await ready(ns, 'demo', { deadlineMs: 240_000 });
    }),
  );

  test(
    'the members and the controller use a renewed certificate without a restart',
    inNamespace('tls-renew', async (ns) => {
      await applyCertificates(ns, 'demo');
      await ns.apply(
        etcdCluster('demo', {
          storage: memoryStorage,
          tls: { client: clientTls('own', 'demo', true), peer: peerTls('own', 'demo') } as never,
        }),
      );
      await ready(ns, 'demo', { deadlineMs: 240_000 });
      const before = (await podsOf(ns, 'demo')).map(({ metadata, status }) => [
        metadata.uid,
        status?.containerStatuses?.[0]?.restartCount,
      ]);
      const expiry = (await getQuorum(ns, 'demo')).status?.certificatesExpireAt;
      const of = { cluster: 'demo', namespace: ns.namespace };
      const longer = { notAfter: 500 * 24 * 3_600_000 };
      await ns.apply(
        tlsSecret('demo-own-server', serverIdentity(clients, of, longer), clients.certificate),
        tlsSecret('demo-own-client', clientIdentity(clients, longer), clients.certificate),
        tlsSecret('demo-own-peer', peerIdentity(peers, of, longer), peers.certificate),
      );
      await eventually('the new expiry time is reported', async () => {
        const now = (await getQuorum(ns, 'demo')).status?.certificatesExpireAt;
        if (now === expiry) notYet(String(now));
      });
      await ns.kubectl(['scale', 'etcdcluster/demo', '--replicas=4']);
      const found = await ready(ns, 'demo', { deadlineMs: 120_000 });
      await condition(() => getCluster(ns, found.metadata.name), 'CertificatesValid', { status: 'True' });
      const after = await podsOf(ns, 'demo');
      for (const [uid, restarts] of before) {
        const pod = after.find(({ metadata }) => metadata.uid === uid);
        assert.equal(
          pod?.status?.containerStatuses?.[0]?.restartCount,
          restarts,
          'no Pod was recreated and no container restarted',
        );
      }
    }),
  );

  variant(
    'one edit enables TLS under write load: the members stay the same, and a client that tries both schemes always succeeds',
    inNamespace('tls-on', async (ns) => {
      await applyCertificates(ns, 'demo');
      await ns.apply(etcdCluster('demo', {}));
      await ready(ns, 'demo', { deadlineMs: 240_000 });
      const ids = async (): Promise<(string | undefined)[]> =>
        (await membersOf(ns, 'demo')).map(({ status }) => status?.memberID).toSorted();
      const before = await ids();
      const trust = { ca: Buffer.from(clients.certificate), serverName: `demo-client.${ns.namespace}.svc` };
      const transports = (): Promise<Transport[]> => Promise.resolve([trust, undefined]);
      await using writer = await secureTraffic(ns, 'demo', { transports, everyMs: 50, fresh: false, prefix: 'kept' });
      await using fresh = await secureTraffic(ns, 'demo', { transports, everyMs: 1_000, fresh: true, prefix: 'fresh' });
      await ns.kubectl([
        ...['patch', 'etcdcluster', 'demo', '--type=merge', '-p'],
        JSON.stringify({ spec: { tls: { client: clientTls('own', 'demo', false), peer: peerTls('own', 'demo') } } }),
      ]);
      const urlsOfMembers = async (): Promise<string[]> => {
        const [pod] = reachable(await podsOf(ns, 'demo'));
        const client = createMemberClient({ url: `https://${pod?.ip}:${PORTS.client}`, tls: trust });
        try {
          return (await client.memberList({ linearizable: true })).members.flatMap(({ peerURLs }) => peerURLs);
        } finally {
          client.close();
        }
      };
      await eventually(
        'every member has an https peer URL',
        async () => {
          const urls = await urlsOfMembers();
          if (urls.length < 3 || !urls.every((url) => url.startsWith('https:'))) notYet(urls.join(', '));
        },
        { deadlineMs: 150_000, everyMs: 1_000 },
      );
      await ready(ns, 'demo', { deadlineMs: 240_000 });
      const list = await secureEtcdctl(ns, 'demo', { ca: 'demo-own-server' }, 'member', 'list');
      assert.ok(list.ok && (list.text.match(/https:\/\/[^,]+:2380/g) ?? []).length >= 3, list.text);
      for (const traffic of [writer, fresh]) {
        const { failed, lost, served, lastError } = await traffic.stop();
        assert.deepEqual({ failed, lost }, { failed: 0, lost: [] }, lastError);
        assert.ok(served.http > 0 && served.https > 0, JSON.stringify(served));
      }
      assert.deepEqual(await ids(), before);
    }),
  );
});
