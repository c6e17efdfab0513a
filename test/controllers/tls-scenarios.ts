/** TLS scenarios: Secrets that are late, invalid, deleted or renewed. */
import assert from 'node:assert/strict';
import { ANNOTATIONS } from '../../api/names.ts';
import { resources } from '../../runtime/ports/kube.ts';
import { authority, clientIdentity, peerIdentity, serverIdentity } from '../e2e/own-secrets.ts';
import { bootstrapped as canaryFormed, canaryLives } from './canary.ts';
import type { Scenario } from './scenario.ts';
import { CLUSTER, NAMESPACE, type Stage } from './stage.ts';
import {
  bootstrappedWithTls as bootstrappedCluster,
  both,
  bring,
  bringCertificates,
  ca,
  DAY,
  lasting,
  of,
  operator,
  peer,
  peerCA,
  server,
} from './tls-secrets.ts';

export const condition = (stage: Stage, type: string) =>
  stage.quorum?.status?.conditions?.find((one) => one.type === type);

/**
 * Whether both conditions report the reason. `until` only checks this when no reconcile is due, so only a new event can
 * end the wait.
 */
const waitsFor = (reason: string) => (stage: Stage) =>
  condition(stage, 'CertificatesValid')?.reason === reason && condition(stage, 'Ready')?.reason === reason;

export const tlsScenarios: readonly Scenario[] = [
  {
    name: 'creates no Pod while a TLS Secret is missing, and bootstraps as soon as the last one exists',
    play: async (stage) => {
      stage.apply({ replicas: 3, tls: both });
      await stage.until(waitsFor('SecretMissing'), 'the missing Secret is reported');
      assert.equal(stage.pods.length, 0);
      bring(stage, 'server', server);
      bring(stage, 'operator', operator);
      await stage.pass(5_000);
      assert.equal(stage.pods.length, 0);
      bring(stage, 'peer', peer, peerCA.certificate);
      const before = stage.clock.elapsed();
      await stage.until(({ pods }) => pods.length === 3, 'the Pods are created');
      // The reaction is only immediate if the controller has not crashed.
      assert.ok(
        stage.lives > 1 || stage.clock.elapsed() - before < 1_000,
        'the new Secret triggers a reconcile immediately',
      );
      await stage.settled();
    },
    ends: async (stage) => {
      assert.equal(condition(stage, 'CertificatesValid')?.status, 'True');
      assert.match(stage.quorum?.status?.certificatesExpireAt ?? '', /^2034-/);
      assert.match(stage.quorum?.status?.clientCA ?? '', /BEGIN CERTIFICATE/);
      const list = await stage.membership();
      for (const { peerURLs, clientURLs } of list?.members ?? []) {
        assert.match([...peerURLs, ...clientURLs].join(), /^https:.*,https:/);
      }
    },
  },
  {
    name: 'starts no Pod with a certificate that lacks required SANs, reports them, and continues with a valid certificate',
    play: async (stage) => {
      bring(stage, 'server', serverIdentity(ca, { ...of, cluster: 'other' }, lasting));
      bring(stage, 'operator', operator);
      bring(stage, 'peer', peer, peerCA.certificate);
      stage.apply({ replicas: 1, tls: both });
      await stage.until(waitsFor('SanMissing'), 'the missing SANs are reported');
      assert.match(condition(stage, 'CertificatesValid')?.message ?? '', /Secret server.*\*\.demo\.team-a\.svc/);
      assert.equal(stage.pods.length, 0);
      bring(stage, 'server', server);
      await stage.settled();
    },
  },
  {
    name: 'adds and replaces a member of a cluster with TLS',
    before: bootstrappedCluster,
    play: async (stage) => {
      stage.edit({ replicas: 4 });
      await stage.settled();
      stage.remove(resources.etcdmembers, `${CLUSTER}-1`);
      await stage.settled();
    },
    ends: async (stage) => {
      assert.equal(await stage.read('canary'), 'alive');
      for (const { peerURLs } of (await stage.membership())?.members ?? []) assert.match(peerURLs.join(), /^https:/);
    },
  },
  {
    name: 'reports a deleted TLS Secret, and keeps starting members with the certificate in use',
    before: bootstrappedCluster,
    play: async (stage) => {
      stage.store.delete({ resource: resources.secrets, namespace: NAMESPACE, name: 'peer' });
      const pod = stage.podOf(1).metadata.name;
      await stage.until(
        (s) => condition(s, 'CertificatesValid')?.reason === 'SecretMissing',
        'the missing Secret is reported',
      );
      stage.remove(resources.pods, pod);
      await stage.settled();
      assert.equal(condition(stage, 'CertificatesValid')?.reason, 'SecretMissing');
      bring(stage, 'peer', peer, peerCA.certificate);
      await stage.until(
        (s) => condition(s, 'CertificatesValid')?.reason === 'CertificatesValid',
        'the certificates are valid again',
      );
      await stage.settled();
    },
    ends: async (stage) => assert.equal(await stage.read('canary'), 'alive'),
  },
  {
    name: 'does not report an expired certificate as quorum loss',
    before: async (stage) => {
      await bootstrappedCluster(stage);
      const tenMinutesOn = stage.clock.now() + 600_000 - Date.now();
      bring(stage, 'server', serverIdentity(ca, of, { notAfter: tenMinutesOn }));
      await stage.settled();
    },
    play: async (stage) => {
      await stage.pass(660_000);
      for (const { metadata } of stage.pods) {
        stage.etcd.failNext({
          operation: 'status',
          reason: 'TlsRefused',
          url: stage.kubelet.clientURL(metadata.name),
        });
      }
      await stage.until(
        (s) => condition(s, 'CertificatesValid')?.reason === 'CertificateExpired',
        'the expiry is reported',
      );
      await stage.pass(60_000);
      assert.notEqual(stage.quorum?.status?.phase, 'QuorumLost');
      assert.equal(condition(stage, 'Stalled')?.reason, 'CertificateExpired');
      bring(stage, 'server', server);
      await stage.settled();
    },
    ends: async (stage) => assert.equal(await stage.read('canary'), 'alive'),
  },
  {
    name: 'uses a renewed certificate without restarting a member',
    before: bootstrappedCluster,
    play: async (stage) => {
      const uids = stage.pods.map(({ metadata }) => metadata.uid);
      const before = stage.quorum?.status?.certificatesExpireAt;
      bring(stage, 'server', serverIdentity(ca, of, { notAfter: 9 * 365 * DAY }));
      bring(stage, 'operator', clientIdentity(ca, { notAfter: 9 * 365 * DAY }));
      bring(stage, 'peer', peerIdentity(peerCA, of, { notAfter: 9 * 365 * DAY }), peerCA.certificate);
      await stage.until((s) => s.quorum?.status?.certificatesExpireAt !== before, 'the new expiry time is reported');
      await stage.settled();
      assert.deepEqual(
        stage.pods.map(({ metadata }) => metadata.uid),
        uids,
      );
    },
    ends: async (stage) => assert.equal(await stage.read('canary'), 'alive'),
  },
  {
    name: 'rotates the peer CA in two rollouts: one to trust both CAs, one to drop the old CA',
    before: bootstrappedCluster,
    play: async (stage) => {
      const next = authority('peers-next');
      const uids = (): string[] => stage.pods.map(({ metadata }) => metadata.uid).toSorted();
      const all = async (trust: readonly string[]): Promise<void> =>
        stage.until(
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
      bring(stage, 'peer', peer, peerCA.certificate + next.certificate);
      await all(['peers', 'peers-next']);
      const second = uids();
      assert.ok(first.every((uid) => !second.includes(uid)));
      bring(stage, 'peer', peerIdentity(next, of, lasting), peerCA.certificate + next.certificate);
      await stage.settled();
      await stage.pass(120_000);
      assert.deepEqual(uids(), second, 'members reload the certificate without a restart');
      bring(stage, 'peer', peerIdentity(next, of, lasting), next.certificate);
      await all(['peers-next']);
    },
    ends: async (stage) => assert.equal(await stage.read('canary'), 'alive'),
  },
  {
    name: 'enables TLS that was requested while the cluster was paused, once its members are running again',
    before: (stage) => canaryFormed(stage),
    play: async (stage) => {
      bringCertificates(stage);
      stage.edit({ replicas: 0, tls: both });
      await stage.until(({ pods }) => pods.length === 0, 'no Pod is left');
      stage.edit({ replicas: 3 });
      await stage.settled();
    },
    ends: async (stage) => {
      await canaryLives(stage);
      for (const { peerURLs } of (await stage.membership())?.members ?? []) assert.match(peerURLs.join(), /^https:/);
    },
  },
  {
    name: 'enables TLS on a plaintext cluster one member at a time, keeping the member IDs',
    before: async (stage) => {
      bring(stage, 'server', server);
      bring(stage, 'operator', operator);
      bring(stage, 'peer', peer, peerCA.certificate);
      stage.apply({ replicas: 3 });
      await stage.settled();
      await stage.put('canary', 'alive');
    },
    play: async (stage) => {
      const ids = (await stage.membership())?.members.map(({ id }) => id);
      stage.edit({ tls: both });
      await stage.until(
        async (s) =>
          s.last?.decision.step.do === 'Settled' &&
          ((await s.membership())?.members ?? []).every(({ peerURLs }) => peerURLs.join().startsWith('https:')),
        'etcd lists all members with https URLs',
      );
      await stage.settled();
      assert.deepEqual(
        (await stage.membership())?.members.map(({ id }) => id),
        ids,
      );
    },
    ends: async (stage) => assert.equal(await stage.read('canary'), 'alive'),
  },
];
