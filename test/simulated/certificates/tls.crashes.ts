/** TLS tests: Secrets that are late, invalid, deleted or renewed. */

import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { ANNOTATIONS, clientServiceHost } from '../../../api/names.ts';
import { advertisedPeerURL } from '../../../runtime/core/pods/member-config.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { clientIdentity, createCa, peerIdentity, serverIdentity } from '../../e2e/support/own-secrets.ts';
import { assertCanary, bootstrapped as bootstrappedPlaintext } from '../support/canary.ts';
import type { CrashTest } from '../support/crash-test.ts';
import { CLUSTER, type Harness, NAMESPACE } from '../support/harness.ts';
import { condition } from '../support/observe.ts';
import {
  bootstrappedWithTls as bootstrappedCluster,
  ca,
  clusterIdentity,
  DAY,
  fullTls,
  longValidity,
  operator,
  peer,
  peerCA,
  putCertificates,
  putTlsSecret,
  server,
} from './tls-secrets.ts';

/**
 * Whether both conditions report the reason. `until` only checks this when no reconcile is due, so only a new event can
 * end the wait.
 */
const waitsFor = (reason: string) => (harness: Harness) =>
  condition(harness, 'CertificatesValid')?.reason === reason && condition(harness, 'Ready')?.reason === reason;

const plaintextMember = async (harness: Harness): Promise<void> => {
  putTlsSecret(harness, 'server', server);
  putTlsSecret(harness, 'operator', operator);
  putTlsSecret(harness, 'peer', peer, peerCA.certificate);
  await bootstrappedPlaintext(harness, { replicas: 1 });
};

type Spec = Record<string, unknown>;

/** The fake lets any learner catch up, whereas a real leader has to reach it and speak the same protocol. */
const growsWithOneProtocol = async (harness: Harness, spec: Spec, onceStopped?: Spec): Promise<void> => {
  const seen = new Set<string>();
  harness.intercept(async ({ what }, proceed) => {
    if (what.startsWith('delete pods') && onceStopped !== undefined) harness.edit(onceStopped);
    if (what === 'memberPromote') {
      const listed = (await harness.membership())?.members.flatMap(({ peerURLs }) => peerURLs) ?? [];
      const used = harness.pods.map(({ metadata }) =>
        advertisedPeerURL(metadata.annotations?.[ANNOTATIONS.config] ?? ''),
      );
      seen.add([...new Set([...listed, ...used].flatMap((url) => url?.split(':')[0] ?? []))].join());
    }
    return await proceed();
  });
  harness.edit(spec);
  await harness.settled();
  assert.match([...seen].join(' '), /^https?$/);
  const urls = (await harness.membership())?.members.map(({ peerURLs }) => peerURLs.join().split(':')[0]);
  assert.deepEqual(urls, ['https', 'https', 'https']);
};

export const crashTests: readonly CrashTest[] = [
  {
    name: 'adds members before it switches to TLS if one edit asks for both',
    setup: plaintextMember,
    run: (harness) => growsWithOneProtocol(harness, { tls: fullTls, replicas: 3 }),
    verify: assertCanary,
    skipCrashes: true,
  },
  {
    name: 'finishes a switch to TLS that has begun before it adds members',
    setup: plaintextMember,
    run: (harness) => growsWithOneProtocol(harness, { tls: fullTls }, { replicas: 3 }),
    verify: assertCanary,
    skipCrashes: true,
  },
  {
    name: 'creates no Pod while a TLS Secret is missing, and bootstraps as soon as the last one exists',
    run: async (harness) => {
      harness.apply({ replicas: 3, tls: fullTls });
      await harness.until(waitsFor('SecretMissing'), 'the missing Secret is reported');
      assert.equal(harness.pods.length, 0);
      putTlsSecret(harness, 'server', server);
      putTlsSecret(harness, 'operator', operator);
      await harness.advance(5_000);
      assert.equal(harness.pods.length, 0);
      putTlsSecret(harness, 'peer', peer, peerCA.certificate);
      const before = harness.clock.elapsed();
      await harness.until(({ pods }) => pods.length === 3, 'the Pods are created');
      // The reaction is only immediate if the controller has not crashed.
      assert.ok(
        harness.starts > 1 || harness.clock.elapsed() - before < 1_000,
        'the new Secret triggers a reconcile immediately',
      );
      await harness.settled();
    },
    verify: async (harness) => {
      assert.equal(condition(harness, 'CertificatesValid')?.status, 'True');
      const expiries = [server, operator, peer].map(({ certificate }) =>
        Date.parse(new X509Certificate(certificate).validTo),
      );
      assert.equal(Date.parse(harness.quorum?.status?.certificatesExpireAt ?? ''), Math.min(...expiries));
      assert.match(harness.quorum?.status?.clientCA ?? '', /BEGIN CERTIFICATE/);
      const list = await harness.membership();
      for (const { peerURLs, clientURLs } of list?.members ?? []) {
        assert.match([...peerURLs, ...clientURLs].join(), /^https:.*,https:/);
      }
    },
  },
  {
    name: 'starts no Pod with a certificate that lacks required SANs, reports them, and continues with a valid certificate',
    run: async (harness) => {
      putTlsSecret(harness, 'server', serverIdentity(ca, { ...clusterIdentity, cluster: 'other' }, longValidity));
      putTlsSecret(harness, 'operator', operator);
      putTlsSecret(harness, 'peer', peer, peerCA.certificate);
      harness.apply({ replicas: 1, tls: fullTls });
      await harness.until(waitsFor('SanMissing'), 'the missing SANs are reported');
      assert.match(condition(harness, 'CertificatesValid')?.message ?? '', /Secret server.*\*\.demo\.team-a\.svc/);
      assert.equal(harness.pods.length, 0);
      putTlsSecret(harness, 'server', server);
      await harness.settled();
    },
  },
  {
    name: 'starts with a server certificate for the headless Service, and names that host until the client Service is added',
    run: async (harness) => {
      const headless = `${CLUSTER}.${NAMESPACE}.svc`;
      const issueFor = (...more: string[]) =>
        serverIdentity(ca, clusterIdentity, { ...longValidity, dnsNames: [headless, `*.${headless}`, ...more] });
      putCertificates(harness);
      putTlsSecret(harness, 'server', issueFor());
      harness.apply({ replicas: 1, tls: fullTls });
      await harness.settled();
      assert.equal(harness.quorum?.status?.clientHost, headless);
      assert.equal(condition(harness, 'CertificatesValid')?.status, 'True');
      assert.match(condition(harness, 'CertificatesValid')?.message ?? '', /until you add demo-client\.team-a\.svc/);
      putTlsSecret(harness, 'server', issueFor(clientServiceHost(CLUSTER, NAMESPACE)));
      await harness.until(({ quorum }) => quorum?.status?.clientHost === undefined, 'the client Service is used');
      await harness.settled();
    },
  },
  {
    name: 'adds and replaces a member of a cluster with TLS',
    setup: bootstrappedCluster,
    run: async (harness) => {
      harness.edit({ replicas: 4 });
      await harness.settled();
      harness.remove(resources.etcdmembers, `${CLUSTER}-1`);
      await harness.settled();
    },
    verify: async (harness) => {
      assert.equal(await harness.read('canary'), 'alive');
      for (const { peerURLs } of (await harness.membership())?.members ?? []) assert.match(peerURLs.join(), /^https:/);
    },
  },
  {
    name: 'reports a deleted TLS Secret, and keeps starting members with the certificate in use',
    setup: bootstrappedCluster,
    run: async (harness) => {
      harness.store.delete({ resource: resources.secrets, namespace: NAMESPACE, name: 'peer' });
      const pod = harness.podOf(1).metadata.name;
      await harness.until(
        (s) => condition(s, 'CertificatesValid')?.reason === 'SecretMissing',
        'the missing Secret is reported',
      );
      harness.remove(resources.pods, pod);
      await harness.settled();
      assert.equal(condition(harness, 'CertificatesValid')?.reason, 'SecretMissing');
      putTlsSecret(harness, 'peer', peer, peerCA.certificate);
      await harness.until(
        (s) => condition(s, 'CertificatesValid')?.reason === 'CertificatesValid',
        'the certificates are valid again',
      );
      await harness.settled();
    },
    verify: async (harness) => assert.equal(await harness.read('canary'), 'alive'),
  },
  {
    name: 'does not report an expired certificate as quorum loss',
    setup: async (harness) => {
      await bootstrappedCluster(harness);
      const tenMinutesOn = harness.clock.now() + 600_000 - Date.now();
      putTlsSecret(harness, 'server', serverIdentity(ca, clusterIdentity, { notAfter: tenMinutesOn }));
      await harness.settled();
    },
    run: async (harness) => {
      await harness.advance(660_000);
      for (const { metadata } of harness.pods) {
        harness.etcd.failNext({
          operation: 'status',
          reason: 'TlsRefused',
          url: harness.kubelet.clientURL(metadata.name),
        });
      }
      await harness.until(
        (s) => condition(s, 'CertificatesValid')?.reason === 'CertificateExpired',
        'the expiry is reported',
      );
      await harness.advance(60_000);
      assert.notEqual(harness.quorum?.status?.phase, 'QuorumLost');
      assert.equal(condition(harness, 'Stalled')?.reason, 'CertificateExpired');
      putTlsSecret(harness, 'server', server);
      await harness.settled();
    },
    verify: async (harness) => assert.equal(await harness.read('canary'), 'alive'),
  },
  {
    name: 'uses a renewed certificate without restarting a member',
    setup: bootstrappedCluster,
    run: async (harness) => {
      const uids = harness.pods.map(({ metadata }) => metadata.uid);
      const before = harness.quorum?.status?.certificatesExpireAt;
      putTlsSecret(harness, 'server', serverIdentity(ca, clusterIdentity, { notAfter: 9 * 365 * DAY }));
      putTlsSecret(harness, 'operator', clientIdentity(ca, { notAfter: 9 * 365 * DAY }));
      putTlsSecret(
        harness,
        'peer',
        peerIdentity(peerCA, clusterIdentity, { notAfter: 9 * 365 * DAY }),
        peerCA.certificate,
      );
      await harness.until((s) => s.quorum?.status?.certificatesExpireAt !== before, 'the new expiry time is reported');
      await harness.settled();
      assert.deepEqual(
        harness.pods.map(({ metadata }) => metadata.uid),
        uids,
      );
    },
    verify: async (harness) => assert.equal(await harness.read('canary'), 'alive'),
  },
  {
    name: 'rotates the peer CA in two rollouts: one to trust both CAs, one to drop the old CA',
    setup: bootstrappedCluster,
    run: async (harness) => {
      const next = createCa('peers-next');
      const uids = (): string[] => harness.pods.map(({ metadata }) => metadata.uid).toSorted();
      const all = async (trust: readonly string[]): Promise<void> =>
        harness.until(
          ({ pods, last }) =>
            last?.decision.step.do === 'Settled' &&
            pods.length === 3 &&
            pods.every(({ metadata }) => {
              const has = metadata.annotations?.[ANNOTATIONS.peerCA] ?? '';
              return [peerCA, next].every(
                ({ certificate, subject }) =>
                  has.includes(certificate.split('\n')[1] ?? '?') === trust.includes(subject),
              );
            }),
          `all members trust ${trust.join(', ')}`,
        );
      const first = uids();
      putTlsSecret(harness, 'peer', peer, peerCA.certificate + next.certificate);
      await all(['peers', 'peers-next']);
      const second = uids();
      assert.ok(first.every((uid) => !second.includes(uid)));
      putTlsSecret(
        harness,
        'peer',
        peerIdentity(next, clusterIdentity, longValidity),
        peerCA.certificate + next.certificate,
      );
      await harness.settled();
      await harness.advance(120_000);
      assert.deepEqual(uids(), second, 'members reload the certificate without a restart');
      putTlsSecret(harness, 'peer', peerIdentity(next, clusterIdentity, longValidity), next.certificate);
      await all(['peers-next']);
    },
    verify: async (harness) => assert.equal(await harness.read('canary'), 'alive'),
  },
  {
    name: 'enables TLS that was requested while the cluster was paused, once its members are running again',
    setup: (harness) => bootstrappedPlaintext(harness),
    run: async (harness) => {
      putCertificates(harness);
      harness.edit({ replicas: 0, tls: fullTls });
      await harness.until(({ pods }) => pods.length === 0, 'no Pod is left');
      harness.edit({ replicas: 3 });
      await harness.settled();
    },
    verify: async (harness) => {
      await assertCanary(harness);
      for (const { peerURLs } of (await harness.membership())?.members ?? []) assert.match(peerURLs.join(), /^https:/);
    },
  },
  {
    name: 'enables TLS on a plaintext cluster one member at a time, keeping the member IDs',
    setup: async (harness) => {
      putTlsSecret(harness, 'server', server);
      putTlsSecret(harness, 'operator', operator);
      putTlsSecret(harness, 'peer', peer, peerCA.certificate);
      harness.apply({ replicas: 3 });
      await harness.settled();
      await harness.put('canary', 'alive');
    },
    run: async (harness) => {
      const ids = (await harness.membership())?.members.map(({ id }) => id);
      harness.edit({ tls: fullTls });
      await harness.until(
        async (s) =>
          s.last?.decision.step.do === 'Settled' &&
          ((await s.membership())?.members ?? []).every(({ peerURLs }) => peerURLs.join().startsWith('https:')),
        'etcd lists all members with https URLs',
      );
      await harness.settled();
      assert.deepEqual(
        (await harness.membership())?.members.map(({ id }) => id),
        ids,
      );
    },
    verify: async (harness) => assert.equal(await harness.read('canary'), 'alive'),
  },
];
