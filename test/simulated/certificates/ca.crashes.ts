/**
 * CA rotation tests: members move to another CA all at once or one certificate at a time, or revert to the previous
 * CA.
 */
import assert from 'node:assert/strict';
import { ANNOTATIONS, certificateSecretName, inUseSecretName, PORTS } from '../../../api/names.ts';
import type { CertificateAuthority } from '../../../functions/server/certificates.fixture.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { clientIdentity, createCa, serverIdentity } from '../../e2e/support/own-secrets.ts';
import type { CrashTest } from '../support/crash-test.ts';
import { CLUSTER, type Harness, NAMESPACE } from '../support/harness.ts';
import { fingerprintOf } from './presented-certificates.ts';
import {
  bootstrappedWithTls,
  ca,
  clusterIdentity,
  fullTls,
  longValidity,
  peerCA,
  putTlsSecret,
  reissueCertificates,
} from './tls-secrets.ts';

const nextClients = createCa('clients-next');
const nextPeers = createCa('peers-next');

/** Writes the Secrets that cert-manager would issue. */
const issueAll = (harness: Harness, clients: CertificateAuthority): void => {
  const by = clients.certificate;
  putTlsSecret(
    harness,
    certificateSecretName(CLUSTER, 'server'),
    serverIdentity(clients, clusterIdentity, longValidity),
    by,
  );
  putTlsSecret(harness, certificateSecretName(CLUSTER, 'operator-client'), clientIdentity(clients, longValidity), by);
  putTlsSecret(harness, certificateSecretName(CLUSTER, 'consumer'), clientIdentity(clients, longValidity), by);
};
const issued = {
  client: {
    certManager: { serverIssuerRef: { name: 'ca' }, operatorClientIssuerRef: { name: 'ca' }, consumer: {} },
  },
};

const uids = (harness: Harness): string[] => harness.pods.map(({ metadata }) => metadata.uid).toSorted();

const trusted = (harness: Harness, annotation: string): string[] =>
  harness.pods.map(({ metadata }) => metadata.annotations?.[annotation] ?? '');
const names = (of: readonly CertificateAuthority[], text: string): string[] =>
  of.flatMap(({ certificate, subject }) => (text.includes(certificate.split('\n')[1] ?? '?') ? [subject] : []));

/** Whether all members trust exactly these peer CAs. */
const allTrust = (harness: Harness, ...subjects: readonly string[]): boolean =>
  trusted(harness, ANNOTATIONS.peerCA).every(
    (text) => names([peerCA, nextPeers], text).join() === [...subjects].join(),
  );

const presentedFingerprints = (harness: Harness, port: number): Set<string> =>
  new Set(
    harness.pods.map(({ status }) => fingerprintOf(harness.kubelet.presentedCertificate(status?.podIP ?? '', port))),
  );

const phase = (harness: Harness) => harness.quorum?.status?.caChange?.phase;
const isRotationComplete = (harness: Harness): boolean =>
  phase(harness) === undefined && harness.last?.decision.step.do === 'Settled' && harness.pods.length === 3;

/** Collects the UIDs of all current and future Pods. */
const collectPods = (harness: Harness): Set<string> => {
  const observed = new Set(uids(harness));
  harness.store.onChange(({ object }) => {
    if (object.kind === 'Pod') observed.add(object.metadata.uid);
  });
  return observed;
};

export const crashTests: readonly CrashTest[] = [
  {
    name: 'rotates all CAs at once with two restarts per member, and never presents an untrusted certificate to a member',
    setup: bootstrappedWithTls,
    run: async (harness) => {
      const pods = collectPods(harness);
      const phases = new Set<string>();
      harness.store.onChange(() => phases.add(phase(harness) ?? ''));
      reissueCertificates(harness, nextClients, nextPeers);
      await harness.until((s) => phase(s) === 'TrustingBoth', 'the CA rotation has started');
      await harness.until(isRotationComplete, 'the CA rotation is complete');
      assert.equal(pods.size, 9, 'three members were restarted twice');
      assert.deepEqual([...phases].filter((seen) => seen !== '').toSorted(), [
        'Announcing',
        'Delivering',
        'DroppingOld',
        'TrustingBoth',
      ]);
    },
    skipCrashes: true,
    verify: async (harness) => {
      assert.equal(await harness.read('canary'), 'alive');
      const warned = harness.events.filter(({ type, reason }) => type === 'Warning' && reason === 'CaChanging');
      assert.deepEqual(warned, [], 'a planned rotation emits no warning');
      assert.ok(allTrust(harness, 'peers-next'));
      const { data } = harness.get(resources.secrets, inUseSecretName(CLUSTER, 'peer')) ?? {};
      const leaf = Buffer.from(data?.['tls.crt'] ?? '', 'base64').toString();
      assert.deepEqual(presentedFingerprints(harness, PORTS.peer), new Set([fingerprintOf(leaf)]));
      assert.deepEqual(names([ca, nextClients], harness.quorum?.status?.clientCA ?? ''), ['clients-next']);
    },
  },
  {
    name: 'rotates the peer CA when the certificate and CA change at once',
    setup: bootstrappedWithTls,
    run: async (harness) => {
      reissueCertificates(harness, ca, nextPeers);
      await harness.until((s) => isRotationComplete(s) && allTrust(s, 'peers-next'), 'the CA rotation is complete');
    },
    verify: async (harness) => assert.equal(await harness.read('canary'), 'alive'),
  },
  {
    name: 'publishes both CAs to clients from before the first new certificate until after the last old one',
    setup: bootstrappedWithTls,
    run: async (harness) => {
      const before = presentedFingerprints(harness, PORTS.client);
      reissueCertificates(harness, nextClients, nextPeers);
      await harness.until(
        ({ quorum }) => names([ca, nextClients], quorum?.status?.clientCA ?? '').length === 2,
        'both CAs are published',
      );
      const published = harness.clock.elapsed();
      assert.deepEqual(presentedFingerprints(harness, PORTS.client), before);
      await harness.until(
        (s) =>
          presentedFingerprints(s, PORTS.client).size > 1 ||
          !before.has([...presentedFingerprints(s, PORTS.client)][0] ?? ''),
        'a member presents the new certificate',
      );
      assert.ok(harness.clock.elapsed() - published >= 100_000, 'clients had time to read the new CA');
      assert.equal(names([ca, nextClients], harness.quorum?.status?.clientCA ?? '').length, 2);
      await harness.until(isRotationComplete, 'the CA rotation is complete');
    },
    skipCrashes: true,
  },
  {
    name: 'gives applications a certificate from a new CA only after every member trusts that CA',
    setup: async (harness) => {
      issueAll(harness, ca);
      harness.apply({ replicas: 3, tls: issued });
      await harness.settled();
      await harness.put('canary', 'alive');
    },
    run: async (harness) => {
      const consumerCertificate = (): string =>
        harness.get(resources.secrets, inUseSecretName(CLUSTER, 'consumer'))?.data?.['tls.crt'] ?? '';
      const before = consumerCertificate();
      const pods = collectPods(harness);
      const trustNext = (): boolean =>
        trusted(harness, ANNOTATIONS.clientCA).every((text) => names([nextClients], text).length === 1);
      harness.store.onChange(() => {
        if (consumerCertificate() !== before && !trustNext())
          harness.violations.push('applications have a certificate that a member does not trust');
      });
      putTlsSecret(
        harness,
        certificateSecretName(CLUSTER, 'consumer'),
        clientIdentity(nextClients, longValidity),
        nextClients.certificate,
      );
      await harness.until((s) => phase(s) === 'TrustingBoth', 'the CA rotation has started');
      assert.equal(consumerCertificate(), before);
      issueAll(harness, nextClients);
      await harness.until(isRotationComplete, 'the CA rotation is complete');
      assert.notEqual(consumerCertificate(), before);
      assert.equal(pods.size, 9, 'three members were restarted twice');
    },
    verify: async (harness) => assert.equal(await harness.read('canary'), 'alive'),
    skipCrashes: true,
  },
  {
    name: 'rolls back a CA rotation that is reverted before any member presents the new certificate',
    setup: bootstrappedWithTls,
    run: async (harness) => {
      const before = presentedFingerprints(harness, PORTS.peer);
      reissueCertificates(harness, ca, nextPeers);
      await harness.until((s) => phase(s) === 'TrustingBoth', 'the CA rotation has started');
      reissueCertificates(harness, ca, peerCA);
      await harness.until(isRotationComplete, 'the rollback is complete');
      assert.ok(allTrust(harness, 'peers'));
      assert.equal(before.size, 1);
    },
    skipCrashes: true,
  },
  {
    name: 'continues a CA rotation while its Secret is missing, and completes it once the Secret is back',
    setup: bootstrappedWithTls,
    run: async (harness) => {
      reissueCertificates(harness, ca, nextPeers);
      await harness.until((s) => phase(s) === 'TrustingBoth', 'the CA rotation has started');
      harness.store.delete({ resource: resources.secrets, namespace: NAMESPACE, name: 'peer' });
      await harness.until(
        (s) => allTrust(s, 'peers', 'peers-next') && s.pods.every((pod) => pod.status?.phase === 'Running'),
        'all members trust both CAs',
      );
      await harness.advance(60_000);
      assert.ok(allTrust(harness, 'peers', 'peers-next'), 'no member restarts while the Secret is missing');
      reissueCertificates(harness, ca, nextPeers);
      await harness.until(isRotationComplete, 'the CA rotation is complete');
      assert.ok(allTrust(harness, 'peers-next'));
    },
    skipCrashes: true,
  },
  {
    name: 'requires manual action when the certificate in use is lost during a CA rotation, and continues once it is restored',
    setup: bootstrappedWithTls,
    run: async (harness) => {
      const former = harness.get(resources.secrets, inUseSecretName(CLUSTER, 'peer'))?.data;
      reissueCertificates(harness, ca, nextPeers);
      harness.store.delete({
        resource: resources.secrets,
        namespace: NAMESPACE,
        name: inUseSecretName(CLUSTER, 'peer'),
      });
      await harness.until(
        (s) => s.quorum?.status?.conditions?.find(({ type }) => type === 'Stalled')?.reason === 'CaChangedAtOnce',
        'Stalled has reason CaChangedAtOnce',
      );
      const before = uids(harness);
      await harness.advance(60_000);
      assert.deepEqual(uids(harness), before);
      harness.store.put(resources.secrets, {
        metadata: { name: 'peer', namespace: NAMESPACE },
        type: 'kubernetes.io/tls',
        data: {
          ...former,
          'ca.crt': Buffer.from(peerCA.certificate + nextPeers.certificate).toString('base64'),
        },
      } as never);
      await harness.until(
        (s) => allTrust(s, 'peers', 'peers-next') && isRotationComplete(s),
        'all members trust both CAs',
      );
    },
    skipCrashes: true,
  },
  {
    name: "does not overwrite a user's Secret whose name collides with one of its own",
    setup: async (harness) => {
      harness.store.put(resources.secrets, {
        metadata: { name: inUseSecretName(CLUSTER, 'peer'), namespace: NAMESPACE },
        type: 'Opaque',
        data: { mine: 'YQ==' },
      } as never);
      reissueCertificates(harness, ca, peerCA);
    },
    run: async (harness) => {
      harness.apply({ replicas: 3, tls: fullTls });
      await harness.until(
        (s) => s.quorum?.status?.conditions?.find(({ type }) => type === 'Stalled')?.reason === 'SecretTaken',
        'Stalled has reason SecretTaken',
      );
      assert.deepEqual(harness.get(resources.secrets, inUseSecretName(CLUSTER, 'peer'))?.data, { mine: 'YQ==' });
      assert.equal(harness.pods.length, 0);
      harness.store.delete({
        resource: resources.secrets,
        namespace: NAMESPACE,
        name: inUseSecretName(CLUSTER, 'peer'),
      });
      await harness.settled();
    },
    skipCrashes: true,
  },
];
