/** Crash tests for the peer certificate that the controller generates if clients are protected and the spec names none. */

import assert from 'node:assert/strict';
import { ANNOTATIONS, generatedPeerSecretName, inUseSecretName } from '../../../api/names.ts';
import { createPeerCertificate } from '../../../runtime/adapters/peer-certificate.ts';
import { requiredDNSNames } from '../../../runtime/core/cluster/trust.ts';
import { advertisedPeerURL } from '../../../runtime/core/pods/member-config.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { restoreNamespace } from '../deletion/copies.ts';
import { assertCanary, bootstrapped } from '../support/canary.ts';
import type { CrashTest } from '../support/crash-test.ts';
import { CLUSTER, type Harness, NAMESPACE } from '../support/harness.ts';
import { condition } from '../support/observe.ts';
import { bootstrappedWithTls, DAY, fullTls, peer, peerCA, putCertificates, putTlsSecret } from './tls-secrets.ts';

const SECRET = generatedPeerSecretName(CLUSTER);
const CLIENT_TLS = { tls: { client: fullTls.client } };
const PASSWORDS = { auth: { enabled: true, allowPlaintext: true } };

const withCertificates =
  (spec: Record<string, unknown>) =>
  (harness: Harness): Promise<void> => {
    putCertificates(harness);
    return bootstrapped(harness, spec);
  };

const generatedCA = (harness: Harness): string => atob(harness.get(resources.secrets, SECRET)?.data?.['ca.crt'] ?? '');

const usesGeneratedCertificate = async (harness: Harness): Promise<void> => {
  await assertCanary(harness);
  assert.match(generatedCA(harness), /BEGIN CERTIFICATE/);
  for (const { metadata } of harness.pods)
    assert.equal(metadata.annotations?.[ANNOTATIONS.peerCA], generatedCA(harness));
  for (const { peerURLs } of (await harness.membership())?.members ?? []) assert.match(peerURLs.join(), /^https:/);
  assert.deepEqual(
    harness.events.filter(({ reason }) => /^(Secret|Certificate)/.test(reason)),
    [],
  );
};

const untilSwitched = async (harness: Harness): Promise<void> => {
  const trusts = ({ metadata }: Harness['pods'][number]) =>
    metadata.annotations?.[ANNOTATIONS.peerCA] === generatedCA(harness);
  await harness.until(
    ({ pods, quorum }) => pods.length === quorum?.spec.replicas && pods.every(trusts),
    'all members trust only the generated CA',
  );
  await harness.settled();
};

/**
 * The fake etcd lets members of either protocol talk to each other, so this checks the order in which Pods start. Real
 * members that all start with another protocol than their member list has never reach each other.
 */
const startsWith = async (harness: Harness, expected: string, start: () => Promise<void> | void): Promise<void> => {
  const schemes: string[] = [];
  harness.store.onChange(({ type, object: { kind, metadata } }) => {
    const url = advertisedPeerURL(Object(metadata.annotations)[ANNOTATIONS.config] ?? '');
    if (type === 'ADDED' && kind === 'Pod' && url !== undefined) schemes.push(new URL(url).protocol);
  });
  await start();
  await harness.until(() => schemes.length > 0, 'the members start');
  await untilSwitched(harness);
  assert.equal(schemes.join(''), expected);
};

const ROLLOUT = `${'http:'.repeat(3)}${'https:'.repeat(3)}`;

/** Leaves the volumes as a release without generated certificates wrote them. */
const removeNotes = (harness: Harness): void => {
  for (const { metadata } of harness.volumes)
    harness.change(resources.persistentvolumeclaims, metadata.name, (volume) => {
      delete volume.metadata.annotations?.[ANNOTATIONS.peerTls];
    });
};

const deleteCluster = async (harness: Harness): Promise<void> => {
  harness.remove(resources.etcdclusters, CLUSTER);
  await harness.until(({ members, pods, quorum }) => members.length + pods.length === 0 && !quorum, 'it is deleted');
};

export const crashTests: readonly CrashTest[] = [
  {
    name: 'generates a peer certificate for a new cluster with client TLS, before any member starts',
    run: (harness) => startsWith(harness, 'https:'.repeat(3), () => withCertificates(CLIENT_TLS)(harness)),
    verify: usesGeneratedCertificate,
  },
  {
    name: 'switches the peers to a generated certificate when passwords are enabled, and keeps it when they are disabled',
    setup: bootstrapped,
    run: (harness) =>
      // The second rollout ends the watches that were opened without a login.
      startsWith(harness, 'https:'.repeat(6), async () => {
        harness.edit(PASSWORDS);
        await untilSwitched(harness);
        harness.edit({ auth: { enabled: false } });
      }),
    verify: usesGeneratedCertificate,
    skipCrashes: true,
  },
  {
    name: 'gives all in-memory members the peer certificate before one of them listens with it',
    setup: withCertificates({ storage: { medium: 'Memory' } }),
    run: async (harness) => {
      const isHttps = ({ metadata }: Harness['pods'][number]) =>
        /^listen-peer-urls: "https/m.test(metadata.annotations?.[ANNOTATIONS.config] ?? '');
      const lacksCertificate = ({ metadata }: Harness['pods'][number]) =>
        metadata.annotations?.[ANNOTATIONS.peerCA] === undefined;
      let wasTooEarly = false;
      harness.store.onChange(() => {
        wasTooEarly ||= harness.pods.some(isHttps) && harness.pods.some(lacksCertificate);
      });
      harness.edit(CLIENT_TLS);
      await harness.until(({ pods }) => pods.length === 3 && pods.every(isHttps), 'all members listen with TLS');
      await harness.settled();
      assert.equal(wasTooEarly, false);
    },
    verify: usesGeneratedCertificate,
    skipCrashes: true,
  },
  {
    name: 'restarts each of two members once for the switch to peer TLS',
    setup: withCertificates({ replicas: 2 }),
    run: (harness) => startsWith(harness, 'https:'.repeat(2), () => harness.edit(CLIENT_TLS)),
    verify: usesGeneratedCertificate,
    skipCrashes: true,
  },
  {
    name: 'names the way out if the generated peer certificate and its copy are deleted',
    setup: (harness) => bootstrapped(harness, PASSWORDS),
    run: async (harness) => {
      for (const name of [SECRET, inUseSecretName(CLUSTER, 'peer')]) harness.remove(resources.secrets, name);
      await harness.until((now) => condition(now, 'Stalled')?.reason === 'CaChangedAtOnce', 'the loss is reported');
      assert.match(condition(harness, 'Stalled')?.message ?? '', /delete those Pods at once/);
      for (const { metadata } of harness.pods) harness.remove(resources.pods, metadata.name);
      await untilSwitched(harness);
    },
    verify: assertCanary,
    skipCrashes: true,
  },
  {
    name: 'rotates to a generated peer certificate when the spec no longer names one',
    setup: bootstrappedWithTls,
    run: async (harness) => {
      harness.edit({ tls: { peer: null } });
      await untilSwitched(harness);
    },
    verify: usesGeneratedCertificate,
    skipCrashes: true,
  },
  {
    name: 'replaces a generated peer certificate long before it expires',
    setup: (harness) => bootstrapped(harness, PASSWORDS),
    run: async (harness) => {
      const now = harness.clock.now();
      const aged = await createPeerCertificate({
        caName: 'aged',
        dnsNames: requiredDNSNames('peer', CLUSTER, NAMESPACE),
        notBefore: new Date(now - DAY),
        notAfter: new Date(now + 1_200 * DAY),
      });
      const earlier = [generatedCA(harness), aged['ca.crt']];
      harness.change(resources.secrets, SECRET, (secret) => {
        secret.data = Object.fromEntries(Object.entries(aged).map(([key, pem]) => [key, btoa(pem)]));
      });
      await harness.until(() => !earlier.includes(generatedCA(harness)), 'there is a new certificate');
      await untilSwitched(harness);
    },
    verify: usesGeneratedCertificate,
    skipCrashes: true,
  },
  {
    name: "neither uses nor overwrites another Secret that has the generated peer certificate's name",
    run: async (harness) => {
      putTlsSecret(harness, SECRET, peer, peerCA.certificate);
      harness.apply(PASSWORDS);
      await harness.until((now) => condition(now, 'Stalled')?.reason === 'SecretTaken', 'the Secret is reported');
      assert.deepEqual([harness.pods, generatedCA(harness)], [[], peerCA.certificate]);
      harness.remove(resources.secrets, SECRET);
      await untilSwitched(harness);
    },
    skipCrashes: true,
  },
  {
    name: 'resumes a paused cluster without peer TLS, and then switches to a generated certificate',
    setup: bootstrapped,
    run: async (harness) => {
      harness.edit({ replicas: 0 });
      await harness.until(({ pods }) => pods.length === 0, 'it is paused');
      removeNotes(harness);
      await startsWith(harness, ROLLOUT, () => harness.edit({ replicas: 3, ...PASSWORDS }));
    },
    verify: usesGeneratedCertificate,
    skipCrashes: true,
  },
  {
    name: 'undeletes a cluster without peer TLS, and then switches to a generated certificate',
    setup: async (harness) => {
      await withCertificates({})(harness);
      removeNotes(harness);
      await deleteCluster(harness);
    },
    run: (harness) => startsWith(harness, ROLLOUT, () => harness.apply(CLIENT_TLS)),
    verify: usesGeneratedCertificate,
  },
  {
    name: 'undeletes a cluster with peer TLS although the spec no longer asks for it',
    setup: async (harness) => {
      await bootstrappedWithTls(harness);
      await deleteCluster(harness);
    },
    run: (harness) => startsWith(harness, 'https:'.repeat(3), () => harness.apply({})),
    verify: usesGeneratedCertificate,
    skipCrashes: true,
  },
  {
    name: "starts on a backup tool's copies of volumes without peer TLS, and then switches to a generated certificate",
    setup: bootstrapped,
    run: (harness) =>
      startsWith(harness, ROLLOUT, async () => {
        removeNotes(harness);
        await restoreNamespace(harness, { from: NAMESPACE, spec: PASSWORDS });
        for (const { metadata } of harness.volumes)
          harness.change(resources.persistentvolumeclaims, metadata.name, (volume) => {
            Object.assign(volume.metadata.annotations ?? {}, { [ANNOTATIONS.servedUID]: 'an-earlier-object' });
          });
      }),
    verify: usesGeneratedCertificate,
    skipCrashes: true,
  },
];
