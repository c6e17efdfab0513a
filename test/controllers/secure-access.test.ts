/** A cluster is only Ready while a new client can connect with the security that its spec requires. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { ANNOTATIONS, inUseName } from '../../api/names.ts';
import { issue } from '../../functions/server/certificates.fixture.ts';
import { resources } from '../../runtime/ports/kube.ts';
import { authority, peerIdentity, serverIdentity } from '../e2e/own-secrets.ts';
import { accepts, authOn, password, untilStalled } from './auth-scenarios.ts';
import { runScenario } from './deaths.ts';
import { CLUSTER, type Stage } from './stage.ts';
import { bootstrappedWithTls, both, bring, bringCertificates, ca, lasting, of, server } from './tls-secrets.ts';

const scenario = (name: string, play: (stage: Stage) => Promise<void>): void =>
  void test(name, async () => void (await runScenario({ name, play })));

const onClaim = (stage: Stage, type: string) => stage.etcdCluster?.status?.conditions?.find((one) => one.type === type);

const state = (stage: Stage, type: string): string => `${onClaim(stage, type)?.status} ${onClaim(stage, type)?.reason}`;

const untilState = (stage: Stage, type: string, expected: string): Promise<void> =>
  stage.until((now) => state(now, type) === expected, `${type} is ${expected}`);

const isReady = (stage: Stage): boolean => onClaim(stage, 'Ready')?.status === 'True';

const podUIDs = (stage: Stage): string[] => stage.pods.map(({ metadata }) => metadata.uid).toSorted();

const inUse = (stage: Stage, key: string): string =>
  atob(stage.get(resources.secrets, inUseName(CLUSTER, 'server'))?.data?.[key] ?? '');

const refuseHandshakes = (stage: Stage, error: string | undefined, pods = stage.pods): void => {
  for (const { metadata } of pods) stage.etcd.refuseHandshakes(stage.kubelet.clientURL(metadata.name), error);
};

const serverOnly = { ...both, client: { serverSecretRef: both.client.serverSecretRef } };

const bootstrapped = async (stage: Stage, spec: Record<string, unknown>): Promise<void> => {
  bringCertificates(stage);
  stage.apply({ replicas: 3, ...spec });
  await stage.settled();
};

describe('a certificate file', () => {
  const intermediate = issue({ subject: 'team', issuer: ca, authority: true, ...lasting });
  const leaf = serverIdentity(intermediate, of, lasting);
  const chain = leaf.certificate + intermediate.certificate;
  const glued = leaf.certificate.trimEnd() + intermediate.certificate;

  scenario('is delivered to members in normalized form', async (stage) => {
    await bootstrappedWithTls(stage);
    bring(stage, 'server', { certificate: glued, key: `Bag Attributes\r\n${leaf.key.replaceAll('\n', '\r\n')}` });
    await stage.pass(1_000);
    assert.deepEqual([inUse(stage, 'tls.crt'), inUse(stage, 'tls.key')], [chain, leaf.key]);
  });

  scenario('that an earlier release copied verbatim is normalized without a restart', async (stage) => {
    await bootstrappedWithTls(stage);
    const before = podUIDs(stage);
    // The copy is normalized from its own contents, so this works even while the user's Secret is unusable.
    bring(stage, 'server', { ...leaf, certificate: glued }, authority('other').certificate);
    stage.change(resources.secrets, inUseName(CLUSTER, 'server'), (secret) => {
      secret.data = { ...secret.data, 'tls.crt': btoa(glued), 'tls.key': btoa(leaf.key) };
    });
    const phases = new Set<string | undefined>();
    stage.store.onChange(() => phases.add(stage.quorum?.status?.caChange?.phase));
    await stage.pass(60_000);
    assert.equal(inUse(stage, 'tls.crt'), chain);
    assert.deepEqual(podUIDs(stage), before);
    assert.deepEqual([...phases], [undefined]);
  });

  scenario('is delivered if only its intermediate CA was renewed', async (stage) => {
    await bootstrappedWithTls(stage);
    bring(stage, 'server', { ...leaf, certificate: chain });
    await stage.pass(1_000);
    const { privateKey } = intermediate;
    const renewed =
      leaf.certificate + issue({ subject: 'team', issuer: ca, authority: true, privateKey, ...lasting }).certificate;
    bring(stage, 'server', { ...leaf, certificate: renewed });
    await stage.pass(1_000);
    assert.equal(inUse(stage, 'tls.crt'), renewed);
  });

  scenario('that etcd would reject is reported, and the copy in use is kept', async (stage) => {
    await bootstrappedWithTls(stage);
    const weak = issue({ subject: 'weak', issuer: ca, authority: true, sha1: true, ...lasting });
    const { certificate, key } = serverIdentity(weak, of, lasting);
    bring(stage, 'server', { certificate: certificate + weak.certificate, key });
    await untilState(stage, 'CertificatesValid', 'False CertificateUnreadable');
    assert.equal(inUse(stage, 'tls.crt'), server.certificate);
    assert.ok(isReady(stage));
  });

  scenario('is kept while ca.crt changes from the root to the intermediate CA', async (stage) => {
    const own = peerIdentity(intermediate, of, lasting);
    const peer = { ...own, certificate: own.certificate + intermediate.certificate };
    bringCertificates(stage);
    bring(stage, 'peer', peer, ca.certificate);
    stage.apply({ replicas: 1, tls: both });
    await stage.settled();
    bring(stage, 'peer', peer, intermediate.certificate);
    await untilState(stage, 'CertificatesValid', 'True CaChanging');
    await untilState(stage, 'CertificatesValid', 'True CertificatesValid');
    await stage.settled();
    assert.equal(stage.podOf(0).metadata.annotations?.[ANNOTATIONS.peerCA], intermediate.certificate);
  });
});

describe('members that reject new TLS connections', () => {
  const ERROR = 'tlsv1 alert internal error';

  scenario('are reported soon after a renewal, even though open connections still work', async (stage) => {
    await bootstrapped(stage, { tls: serverOnly });
    const before = podUIDs(stage);
    bring(stage, 'server', serverIdentity(ca, of, lasting));
    await stage.pass(30_000);
    refuseHandshakes(stage, ERROR);
    await stage.pass(90_000);
    assert.deepEqual(
      ['CertificatesValid', 'Available', 'Degraded'].map((type) => state(stage, type)),
      ['False TLSHandshakeFailed', 'False TLSHandshakeFailed', 'True TLSHandshakeFailed'],
    );
    assert.match(
      onClaim(stage, 'CertificatesValid')?.message ?? '',
      /Pod demo-0-\w+ fail: tlsv1 alert internal error$/,
    );
    assert.ok(!isReady(stage));
    refuseHandshakes(stage, undefined);
    await untilState(stage, 'CertificatesValid', 'True CertificatesValid');
    await stage.settled();
    assert.deepEqual(podUIDs(stage), before);
  });

  scenario('are detected without any change, and one out of three leaves the cluster Available', async (stage) => {
    await bootstrapped(stage, { tls: both });
    await stage.pass(300_000);
    refuseHandshakes(stage, ERROR, [stage.podOf(1)]);
    await stage.pass(400_000);
    assert.equal(state(stage, 'CertificatesValid'), 'False TLSHandshakeFailed');
    assert.equal(onClaim(stage, 'Available')?.status, 'True');
    assert.ok(!isReady(stage));
  });

  scenario('are not treated as quorum loss when the controller has no open connection', async (stage) => {
    await bootstrapped(stage, { tls: both });
    refuseHandshakes(stage, ERROR);
    for (const { metadata } of stage.pods) stage.etcd.clients.forget(stage.kubelet.clientURL(metadata.name));
    await untilState(stage, 'CertificatesValid', 'False TLSHandshakeFailed');
    // With mutual TLS, the members might be rejecting only the controller's certificate.
    assert.equal(state(stage, 'Available'), 'Unknown TLSHandshakeFailed');
    assert.ok(!isReady(stage));
    refuseHandshakes(stage, undefined);
    await stage.settled();
  });

  scenario('do not cause the bootstrap to restart', async (stage) => {
    bringCertificates(stage);
    const refusing = (url: string): void => stage.etcd.refuseHandshakes(url, ERROR);
    for (let host = 1; host < 10; host += 1) refusing(`https://10.64.0.${host}:2379`);
    stage.apply({ replicas: 1, tls: both });
    await untilState(stage, 'Progressing', 'True TLSHandshakeFailed');
    await stage.pass(130_000);
    assert.equal(stage.quorum?.status?.bootstrap?.attempt, 1);
    assert.equal(state(stage, 'CertificatesValid'), 'False TLSHandshakeFailed');
    refuseHandshakes(stage, undefined);
    await stage.settled();
  });
});

describe('a cluster', () => {
  scenario('whose server certificate has expired is neither Ready nor Available', async (stage) => {
    await bootstrappedWithTls(stage);
    bring(stage, 'server', serverIdentity(ca, of, { notAfter: stage.clock.now() + 60_000 - Date.now() }));
    await untilState(stage, 'Stalled', 'True CertificateExpired');
    assert.equal(state(stage, 'Available'), 'False CertificateExpired');
    assert.ok(!isReady(stage));
  });

  scenario(
    'is Exposed and not Ready until every member enforces TLS, and likewise for client certificates',
    async (stage) => {
      await bootstrapped(stage, {});
      stage.store.onChange(() => {
        const holds = (type: string) => stage.quorum?.status?.conditions?.find((one) => one.type === type)?.status;
        assert.ok(holds('SecurityEnforced') !== 'False' || holds('Ready') !== 'True', 'Ready between two restarts');
      });
      for (const tls of [serverOnly, both]) {
        // The first member to restart is unschedulable, which holds the rollout.
        stage.kubelet.refuse(/^demo-/);
        stage.edit({ tls });
        await untilState(stage, 'Exposed', 'True TLSNotEnforced');
        assert.ok(!isReady(stage));
        stage.kubelet.refuse(undefined);
        await stage.settled();
        assert.equal(state(stage, 'Exposed'), 'False NothingExposed');
      }
    },
  );

  scenario('can disable mutual TLS even though its members require a certificate until they restart', async (stage) => {
    await bootstrapped(stage, { tls: both });
    stage.edit({ tls: { client: { ...serverOnly.client, operatorClientSecretRef: null } } });
    await stage.pass(1_000);
    await stage.settled();
    assert.ok(stage.pods.every(({ metadata }) => metadata.annotations?.[ANNOTATIONS.clientCA] === undefined));
  });
});

describe('a root password of more than 72 bytes', () => {
  const LONG = 'x'.repeat(88);

  const assertUnprotected = async (stage: Stage): Promise<void> => {
    await untilState(stage, 'Stalled', 'True SecretTooLarge');
    assert.equal(state(stage, 'Exposed'), 'True AuthNotEnforced');
    assert.ok(!isReady(stage));
    assert.equal(stage.quorum?.status?.readyMembers, 3, 'no member leaves the client Service');
  };

  scenario('keeps a new cluster from starting, like a missing one', async (stage) => {
    bringCertificates(stage);
    stage.apply({ replicas: 3, tls: both, ...authOn });
    await untilState(stage, 'Progressing', 'True SecretMissing');
    password(stage, LONG);
    await untilStalled(stage, 'SecretTooLarge');
    assert.equal(stage.pods.length, 0);
    stage.store.onChange(() => assert.ok(!isReady(stage) || stage.quorum?.status?.authEnabled === true));
    password(stage, 'x'.repeat(72));
    await stage.settled();
    assert.equal(state(stage, 'Exposed'), 'False NothingExposed');
  });

  scenario('leaves a running cluster Exposed and not Ready', async (stage) => {
    await bootstrappedWithTls(stage);
    password(stage, LONG);
    stage.edit(authOn);
    await assertUnprotected(stage);
  });

  scenario('does not replace the current password', async (stage) => {
    password(stage, 'first');
    await bootstrapped(stage, { tls: both, ...authOn });
    password(stage, LONG);
    await assertUnprotected(stage);
    assert.deepEqual(await accepts(stage, 'first'), [true]);
  });

  scenario('still authenticates, but cannot be used to re-enable authentication', async (stage) => {
    password(stage, LONG.slice(0, 72));
    await bootstrapped(stage, { tls: both, ...authOn });
    password(stage, LONG);
    await stage.pass(60_000);
    assert.ok(isReady(stage));
    assert.equal(state(stage, 'Stalled'), 'False Settled');
    stage.etcd.disableAuth(stage.kubelet.clientURL(stage.podOf(0).metadata.name));
    await stage.pass(300_000);
    await assertUnprotected(stage);
    assert.equal(stage.quorum?.status?.authEnabled, false);
  });
});
