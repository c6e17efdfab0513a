/** A cluster is only Ready while a new client can connect with the security that its spec requires. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { ANNOTATIONS, inUseSecretName } from '../../../api/names.ts';
import { issue, SERVER_AUTH } from '../../../functions/server/certificates.fixture.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { createCa, peerIdentity, serverIdentity } from '../../e2e/support/own-secrets.ts';
import { runCrashTest } from '../support/crashes.ts';
import { CLUSTER, type Harness } from '../support/harness.ts';
import { accepts, authOn, setRootPassword, untilStalled } from '../users/auth.crashes.ts';
import {
  bootstrappedWithTls,
  ca,
  clusterIdentity,
  fullTls,
  longValidity,
  putCertificates,
  putTlsSecret,
  server,
} from './tls-secrets.ts';

const inHarness = (name: string, run: (harness: Harness) => Promise<void>): void =>
  void test(name, async () => void (await runCrashTest({ name, run })));

const clusterCondition = (harness: Harness, type: string) =>
  harness.etcdCluster?.status?.conditions?.find((condition) => condition.type === type);

const state = (harness: Harness, type: string): string =>
  `${clusterCondition(harness, type)?.status} ${clusterCondition(harness, type)?.reason}`;

const untilState = (harness: Harness, type: string, expected: string): Promise<void> =>
  harness.until((now) => state(now, type) === expected, `${type} is ${expected}`);

const isReady = (harness: Harness): boolean => clusterCondition(harness, 'Ready')?.status === 'True';

const podUIDs = (harness: Harness): string[] => harness.pods.map(({ metadata }) => metadata.uid).toSorted();

const inUse = (harness: Harness, key: string): string =>
  atob(harness.get(resources.secrets, inUseSecretName(CLUSTER, 'server'))?.data?.[key] ?? '');

const refuseHandshakes = (harness: Harness, error: string | undefined, pods = harness.pods): void => {
  for (const { metadata } of pods) harness.etcd.refuseHandshakes(harness.kubelet.clientURL(metadata.name), error);
};

const serverOnly = { ...fullTls, client: { serverSecretRef: fullTls.client.serverSecretRef } };

const bootstrapped = async (harness: Harness, spec: Record<string, unknown>): Promise<void> => {
  putCertificates(harness);
  harness.apply({ replicas: 3, ...spec });
  await harness.settled();
};

describe('a certificate file', () => {
  const intermediate = issue({ subject: 'team', issuer: ca, isCA: true, ...longValidity });
  const leaf = serverIdentity(intermediate, clusterIdentity, longValidity);
  const chain = leaf.certificate + intermediate.certificate;
  const concatenated = leaf.certificate.trimEnd() + intermediate.certificate;

  inHarness('is delivered to members in normalized form', async (harness) => {
    await bootstrappedWithTls(harness);
    putTlsSecret(harness, 'server', {
      certificate: concatenated,
      key: `Bag Attributes\r\n${leaf.key.replaceAll('\n', '\r\n')}`,
    });
    await harness.advance(1_000);
    assert.deepEqual([inUse(harness, 'tls.crt'), inUse(harness, 'tls.key')], [chain, leaf.key]);
  });

  inHarness('that an earlier release copied verbatim is normalized without a restart', async (harness) => {
    await bootstrappedWithTls(harness);
    const before = podUIDs(harness);
    // The copy is normalized from its own contents, so this works even while the user's Secret is unusable.
    putTlsSecret(harness, 'server', { ...leaf, certificate: concatenated }, createCa('other').certificate);
    harness.change(resources.secrets, inUseSecretName(CLUSTER, 'server'), (secret) => {
      secret.data = { ...secret.data, 'tls.crt': btoa(concatenated), 'tls.key': btoa(leaf.key) };
    });
    const phases = new Set<string | undefined>();
    harness.store.onChange(() => phases.add(harness.quorum?.status?.caChange?.phase));
    await harness.advance(60_000);
    assert.equal(inUse(harness, 'tls.crt'), chain);
    assert.deepEqual(podUIDs(harness), before);
    assert.deepEqual([...phases], [undefined]);
  });

  inHarness('is delivered if only its intermediate CA was renewed', async (harness) => {
    await bootstrappedWithTls(harness);
    putTlsSecret(harness, 'server', { ...leaf, certificate: chain });
    await harness.advance(1_000);
    const { privateKey } = intermediate;
    const renewed =
      leaf.certificate + issue({ subject: 'team', issuer: ca, isCA: true, privateKey, ...longValidity }).certificate;
    putTlsSecret(harness, 'server', { ...leaf, certificate: renewed });
    await harness.advance(1_000);
    assert.equal(inUse(harness, 'tls.crt'), renewed);
  });

  inHarness('that etcd would reject is reported, and the copy in use is kept', async (harness) => {
    await bootstrappedWithTls(harness);
    const weak = issue({ subject: 'weak', issuer: ca, isCA: true, sha1: true, ...longValidity });
    const { certificate, key } = serverIdentity(weak, clusterIdentity, longValidity);
    putTlsSecret(harness, 'server', { certificate: certificate + weak.certificate, key });
    await untilState(harness, 'CertificatesValid', 'False CertificateUnreadable');
    assert.equal(inUse(harness, 'tls.crt'), server.certificate);
    assert.ok(isReady(harness));
  });

  inHarness('is kept while ca.crt changes from the root to the intermediate CA', async (harness) => {
    const own = peerIdentity(intermediate, clusterIdentity, longValidity);
    const peer = { ...own, certificate: own.certificate + intermediate.certificate };
    putCertificates(harness);
    putTlsSecret(harness, 'peer', peer, ca.certificate);
    harness.apply({ replicas: 1, tls: fullTls });
    await harness.settled();
    putTlsSecret(harness, 'peer', peer, intermediate.certificate);
    await untilState(harness, 'CertificatesValid', 'True CaChanging');
    await untilState(harness, 'CertificatesValid', 'True CertificatesValid');
    await harness.settled();
    assert.equal(harness.podOf(0).metadata.annotations?.[ANNOTATIONS.peerCA], intermediate.certificate);
  });
});

describe('members that reject new TLS connections', () => {
  const ERROR = 'tlsv1 alert internal error';

  inHarness('are reported soon after a renewal, even though open connections still work', async (harness) => {
    await bootstrapped(harness, { tls: serverOnly });
    const before = podUIDs(harness);
    putTlsSecret(harness, 'server', serverIdentity(ca, clusterIdentity, longValidity));
    await harness.advance(30_000);
    refuseHandshakes(harness, ERROR);
    await harness.advance(90_000);
    assert.deepEqual(
      ['CertificatesValid', 'Available', 'Degraded'].map((type) => state(harness, type)),
      ['False TLSHandshakeFailed', 'False TLSHandshakeFailed', 'True TLSHandshakeFailed'],
    );
    assert.match(
      clusterCondition(harness, 'CertificatesValid')?.message ?? '',
      /Pod demo-0-\w+ fail: tlsv1 alert internal error$/,
    );
    assert.ok(!isReady(harness));
    refuseHandshakes(harness, undefined);
    await untilState(harness, 'CertificatesValid', 'True CertificatesValid');
    await harness.settled();
    assert.deepEqual(podUIDs(harness), before);
  });

  inHarness('are detected without any change, and one out of three leaves the cluster Available', async (harness) => {
    await bootstrapped(harness, { tls: fullTls });
    await harness.advance(300_000);
    refuseHandshakes(harness, ERROR, [harness.podOf(1)]);
    await harness.advance(400_000);
    assert.equal(state(harness, 'CertificatesValid'), 'False TLSHandshakeFailed');
    assert.equal(clusterCondition(harness, 'Available')?.status, 'True');
    assert.ok(!isReady(harness));
  });

  inHarness('are not treated as quorum loss when the controller has no open connection', async (harness) => {
    await bootstrapped(harness, { tls: fullTls });
    refuseHandshakes(harness, ERROR);
    for (const { metadata } of harness.pods) harness.etcd.clients.forget(harness.kubelet.clientURL(metadata.name));
    await untilState(harness, 'CertificatesValid', 'False TLSHandshakeFailed');
    // With mutual TLS, the members might be rejecting only the controller's certificate.
    assert.equal(state(harness, 'Available'), 'Unknown TLSHandshakeFailed');
    assert.ok(!isReady(harness));
    refuseHandshakes(harness, undefined);
    await harness.settled();
  });

  inHarness('do not cause the bootstrap to restart', async (harness) => {
    putCertificates(harness);
    const refusing = (url: string): void => harness.etcd.refuseHandshakes(url, ERROR);
    for (let host = 1; host < 10; host += 1) refusing(`https://10.64.0.${host}:2379`);
    harness.apply({ replicas: 1, tls: fullTls });
    await untilState(harness, 'Progressing', 'True TLSHandshakeFailed');
    await harness.advance(130_000);
    assert.equal(harness.quorum?.status?.bootstrap?.attempt, 1);
    assert.equal(state(harness, 'CertificatesValid'), 'False TLSHandshakeFailed');
    refuseHandshakes(harness, undefined);
    await harness.settled();
  });
});

describe('a cluster', () => {
  inHarness('whose server certificate has expired is neither Ready nor Available', async (harness) => {
    await bootstrappedWithTls(harness);
    putTlsSecret(
      harness,
      'server',
      serverIdentity(ca, clusterIdentity, { notAfter: harness.clock.now() + 60_000 - Date.now() }),
    );
    await untilState(harness, 'Stalled', 'True CertificateExpired');
    assert.equal(state(harness, 'Available'), 'False CertificateExpired');
    assert.ok(!isReady(harness));
  });

  inHarness(
    'is Exposed and not Ready until every member enforces TLS, and likewise for client certificates',
    async (harness) => {
      await bootstrapped(harness, {});
      harness.store.onChange(() => {
        const holds = (type: string) =>
          harness.quorum?.status?.conditions?.find((condition) => condition.type === type)?.status;
        assert.ok(holds('SecurityEnforced') !== 'False' || holds('Ready') !== 'True', 'Ready between two restarts');
      });
      for (const tls of [serverOnly, fullTls]) {
        // The first member to restart is unschedulable, which holds the rollout.
        harness.kubelet.makeUnschedulable(/^demo-/);
        harness.edit({ tls });
        await untilState(harness, 'Exposed', 'True TLSNotEnforced');
        assert.ok(!isReady(harness));
        harness.kubelet.makeUnschedulable(undefined);
        await harness.settled();
        const expected = tls === fullTls ? 'False NothingExposed' : 'Unknown ClientsNotAuthenticated';
        assert.equal(state(harness, 'Exposed'), expected);
      }
    },
  );

  inHarness(
    'can disable mutual TLS even though its members require a certificate until they restart',
    async (harness) => {
      await bootstrapped(harness, { tls: fullTls });
      harness.edit({ tls: { client: { ...serverOnly.client, operatorClientSecretRef: null } } });
      await harness.advance(1_000);
      await harness.settled();
      assert.ok(harness.pods.every(({ metadata }) => metadata.annotations?.[ANNOTATIONS.clientCA] === undefined));
    },
  );
});

inHarness('a root password that ends with a newline is used as it is, with one warning', async (harness) => {
  const reason = () => harness.quorum?.status?.conditions?.find(({ type }) => type === 'SecurityEnforced')?.reason;
  setRootPassword(harness, 'first\n');
  await bootstrapped(harness, { tls: fullTls, ...authOn });
  assert.ok(isReady(harness));
  assert.deepEqual(await accepts(harness, 'first\n', 'first'), [true, false]);
  assert.equal(reason(), 'PasswordEndsWithNewline');
  setRootPassword(harness, 'first');
  await harness.until(() => reason() === 'Settled', 'the warning is gone');
  await harness.settled();
  assert.deepEqual(await accepts(harness, 'first'), [true]);
  const warnings = harness.events.filter((event) => event.reason === 'PasswordEndsWithNewline');
  assert.deepEqual(
    warnings.map(({ kind, type }) => `${kind} ${type}`),
    ['EtcdCluster Warning'],
  );
});

describe("etcd's JSON gateway", () => {
  const serverAs = (overrides: object) => serverIdentity(ca, clusterIdentity, { ...longValidity, ...overrides });
  const remark = (harness: Harness): string => clusterCondition(harness, 'CertificatesValid')?.message ?? '';

  inHarness('exposes a cluster whose server certificate is for root, which stays Ready', async (harness) => {
    setRootPassword(harness, 'first');
    await bootstrapped(harness, { replicas: 1, tls: fullTls, ...authOn });
    assert.equal(state(harness, 'Exposed'), 'False NothingExposed');
    putTlsSecret(harness, 'server', serverAs({ commonName: 'root' }));
    await untilState(harness, 'Exposed', 'True ServerCertificateIsRoot');
    assert.ok(isReady(harness));
    assert.doesNotMatch(remark(harness), /gateway/);
    putTlsSecret(harness, 'server', serverAs({ commonName: 'rooted' }));
    await untilState(harness, 'Exposed', 'False NothingExposed');
  });

  inHarness('is unusable, and exposes nothing, if the server certificate is not valid for clients', async (harness) => {
    setRootPassword(harness, 'first');
    putCertificates(harness);
    putTlsSecret(harness, 'server', serverAs({ commonName: 'root', usages: [SERVER_AUTH] }));
    harness.apply({ replicas: 1, tls: fullTls, ...authOn });
    await harness.settled();
    assert.equal(state(harness, 'CertificatesValid'), 'True CertificatesValid');
    assert.match(remark(harness), /JSON gateway .* lacks the extended key usage clientAuth/);
    assert.equal(state(harness, 'Exposed'), 'False NothingExposed');
  });
});

describe('a root password of more than 72 bytes', () => {
  const LONG = 'x'.repeat(88);

  const assertUnprotected = async (harness: Harness): Promise<void> => {
    await untilState(harness, 'Stalled', 'True SecretTooLarge');
    assert.equal(state(harness, 'Exposed'), 'True AuthNotEnforced');
    assert.ok(!isReady(harness));
    assert.equal(harness.quorum?.status?.readyMembers, 3, 'no member leaves the client Service');
  };

  inHarness('keeps a new cluster from starting, like a missing one', async (harness) => {
    putCertificates(harness);
    harness.apply({ replicas: 3, tls: fullTls, ...authOn });
    await untilState(harness, 'Progressing', 'True SecretMissing');
    setRootPassword(harness, LONG);
    await untilStalled(harness, 'SecretTooLarge');
    assert.equal(harness.pods.length, 0);
    harness.store.onChange(() => assert.ok(!isReady(harness) || harness.quorum?.status?.authEnabled === true));
    setRootPassword(harness, 'x'.repeat(72));
    await harness.settled();
    assert.equal(state(harness, 'Exposed'), 'False NothingExposed');
  });

  inHarness('leaves a running cluster Exposed and not Ready', async (harness) => {
    await bootstrappedWithTls(harness);
    setRootPassword(harness, LONG);
    harness.edit(authOn);
    await assertUnprotected(harness);
  });

  inHarness('does not replace the current password', async (harness) => {
    setRootPassword(harness, 'first');
    await bootstrapped(harness, { tls: fullTls, ...authOn });
    setRootPassword(harness, LONG);
    await assertUnprotected(harness);
    assert.deepEqual(await accepts(harness, 'first'), [true]);
  });

  inHarness('still authenticates, but cannot be used to re-enable authentication', async (harness) => {
    setRootPassword(harness, LONG.slice(0, 72));
    await bootstrapped(harness, { tls: fullTls, ...authOn });
    setRootPassword(harness, LONG);
    await harness.advance(60_000);
    assert.ok(isReady(harness));
    assert.equal(state(harness, 'Stalled'), 'False Settled');
    harness.etcd.disableAuth(harness.kubelet.clientURL(harness.podOf(0).metadata.name));
    await harness.advance(300_000);
    await assertUnprotected(harness);
    assert.equal(harness.quorum?.status?.authEnabled, false);
  });
});

inHarness('a root password in quotes is used as it is, with a warning', async (harness) => {
  setRootPassword(harness, '"first"');
  await bootstrapped(harness, { tls: fullTls, ...authOn });
  assert.deepEqual(await accepts(harness, '"first"', 'first'), [true, false]);
  const warning = harness.events.find(({ reason }) => reason === 'PasswordHasStrayCharacters');
  assert.match(warning?.message ?? '', /in Secret root is in quotes/);
});
