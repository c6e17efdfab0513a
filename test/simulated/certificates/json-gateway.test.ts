/** etcd's JSON gateway gets its own client certificate, which never restarts or holds up a running cluster. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import {
  ANNOTATIONS,
  type CertificatePurpose,
  certificateSecretName,
  GATEWAY_TLS_MOUNT,
  inUseSecretName,
} from '../../../api/names.ts';
import { type CertificateAuthority, SERVER_AUTH } from '../../../functions/server/certificates.fixture.ts';
import { KubeError, resources } from '../../../runtime/ports/kube.ts';
import { type CertificateOverrides, clientIdentity, createCa, serverIdentity } from '../../e2e/support/own-secrets.ts';
import { runCrashTest } from '../support/crashes.ts';
import { CLUSTER, type Harness, NAMESPACE } from '../support/harness.ts';
import { authOn, setRootPassword, untilStalled } from '../users/auth.crashes.ts';
import { ca, clusterIdentity, DAY, fullTls, longValidity, putCertificates, putTlsSecret } from './tls-secrets.ts';

const inHarness = (name: string, run: (harness: Harness) => Promise<void>): void =>
  void test(name, async () => void (await runCrashTest({ name, run })));

const COPY = inUseSecretName(CLUSTER, 'json-gateway');
const servers = createCa('servers');
const nextClients = createCa('clients-next');
const twoIssuers = {
  client: { certManager: { serverIssuerRef: { name: 'servers' }, operatorClientIssuerRef: { name: 'clients' } } },
};
const ownSecrets = { ...fullTls, client: { ...fullTls.client, gatewayClientSecretRef: { name: 'gateway' } } };

/** Writes a client certificate as cert-manager would, and returns it. */
const issueClient = (
  harness: Harness,
  purpose: CertificatePurpose,
  by = ca,
  overrides: CertificateOverrides = {},
): string => {
  const identity = clientIdentity(by, { ...longValidity, ...overrides });
  putTlsSecret(harness, certificateSecretName(CLUSTER, purpose), identity, by.certificate);
  return identity.certificate;
};

const applyWithTwoIssuers = (harness: Harness, spec: object = {}): void => {
  const server = serverIdentity(servers, clusterIdentity, longValidity);
  putTlsSecret(harness, certificateSecretName(CLUSTER, 'server'), server, servers.certificate);
  issueClient(harness, 'operator-client');
  harness.apply({ replicas: 3, tls: twoIssuers, ...spec });
};

const bootstrappedWithGateway = async (harness: Harness): Promise<void> => {
  issueClient(harness, 'json-gateway');
  applyWithTwoIssuers(harness);
  await harness.settled();
};

const condition = ({ quorum }: Harness, type: string) =>
  quorum?.status?.conditions?.find((entry) => entry.type === type);
const remark = (harness: Harness): string => condition(harness, 'CertificatesValid')?.message ?? '';
const uids = ({ pods }: Harness): string[] => pods.map(({ metadata }) => metadata.uid).toSorted();
const copied = (harness: Harness): string => atob(harness.get(resources.secrets, COPY)?.data?.['tls.crt'] ?? '');
const deleteSecret = (harness: Harness, name: string): void =>
  void harness.store.delete({ resource: resources.secrets, namespace: NAMESPACE, name });

const trusting = ({ pods }: Harness, { certificate }: CertificateAuthority): number =>
  pods.filter(({ metadata }) => metadata.annotations?.[ANNOTATIONS.clientCA]?.includes(certificate)).length;

/** The number of Pods that use the certificate. etcd exits if its configuration names files that it does not have. */
const using = ({ pods }: Harness): number =>
  pods.filter(({ metadata, spec }) => {
    const mount = spec?.containers[0]?.volumeMounts?.find(({ mountPath }) => mountPath === GATEWAY_TLS_MOUNT);
    const isMounted = spec?.volumes?.find(({ name }) => name === mount?.name)?.secret?.secretName === COPY;
    const config = metadata.annotations?.[ANNOTATIONS.config] ?? '';
    assert.equal(config.includes(`"client-cert-file":"${GATEWAY_TLS_MOUNT}/tls.crt"`), isMounted, metadata.name);
    return isMounted;
  }).length;

const assertHealthy = (harness: Harness): void =>
  assert.deepEqual(
    ['Ready', 'CertificatesValid', 'Degraded'].map((type) => condition(harness, type)?.status),
    ['True', 'True', 'False'],
  );

const assertRepairs = async (harness: Harness): Promise<void> => {
  const { name = '', uid } = harness.pods[0]?.metadata ?? {};
  harness.store.delete({ resource: resources.pods, namespace: NAMESPACE, name });
  await harness.until(
    (now) =>
      !uids(now).includes(uid ?? '') &&
      now.pods.length === 3 &&
      now.quorum?.status?.readyMembers === 3 &&
      now.pods.every(({ status }) => status?.containerStatuses?.[0]?.ready),
    'the Pod is recreated',
  );
  await harness.advance(60_000);
};

const afterAWhile = async (harness: Harness): Promise<void> => {
  await harness.advance(60_000);
  await harness.settled();
};

describe('with two issuers', () => {
  inHarness('a new cluster waits for a certificate that is issued a little later', async (harness) => {
    applyWithTwoIssuers(harness);
    await harness.advance(10_000);
    issueClient(harness, 'json-gateway');
    await harness.settled();
    assert.deepEqual([using(harness), trusting(harness, ca), trusting(harness, servers)], [3, 3, 0]);
    assert.doesNotMatch(remark(harness), /gateway/);
  });

  inHarness('a cluster starts and is repaired if the certificate is never issued', async (harness) => {
    applyWithTwoIssuers(harness);
    await harness.settled();
    await assertRepairs(harness);
    assertHealthy(harness);
    assert.equal(using(harness), 0);
    assert.match(remark(harness), /only gRPC clients .* Secret demo-json-gateway-tls.* does not exist/);
  });

  for (const storage of [{}, { medium: 'Memory' }]) {
    inHarness(`running members get it at their next restart (storage ${JSON.stringify(storage)})`, async (harness) => {
      applyWithTwoIssuers(harness, { storage });
      await harness.settled();
      const before = uids(harness);
      issueClient(harness, 'json-gateway');
      await afterAWhile(harness);
      assert.deepEqual([uids(harness), using(harness)], [before, 0]);
      assertHealthy(harness);
      assert.match(remark(harness), /only gRPC clients .* when members restart/);
      harness.change(resources.etcdclusters, CLUSTER, ({ metadata }) => {
        metadata.annotations = { ...metadata.annotations, [ANNOTATIONS.restartedAt]: 'now' };
      });
      await harness.until((now) => using(now) === 3, 'all members use the certificate');
      await harness.settled();
      assert.doesNotMatch(remark(harness), /gateway/);
    });
  }

  inHarness('a first certificate from a CA that members do not trust restarts none of them', async (harness) => {
    applyWithTwoIssuers(harness);
    await harness.settled();
    const before = uids(harness);
    issueClient(harness, 'json-gateway', nextClients);
    await afterAWhile(harness);
    assert.deepEqual([uids(harness), copied(harness)], [before, '']);
    assertHealthy(harness);
    assert.match(remark(harness), /renew the operator's client certificate/);
  });

  inHarness("a user's Secret with the name of the copy is neither overwritten nor mounted", async (harness) => {
    applyWithTwoIssuers(harness);
    await harness.settled();
    const mine = clientIdentity(ca, longValidity);
    putTlsSecret(harness, COPY, mine);
    issueClient(harness, 'json-gateway');
    await assertRepairs(harness);
    assertHealthy(harness);
    assert.deepEqual([using(harness), copied(harness)], [0, mine.certificate]);
    assert.match(remark(harness), /was not created by the operator/);
  });

  inHarness('a copy that the API server rejects blocks neither a repair nor a rollout', async (harness) => {
    applyWithTwoIssuers(harness);
    await harness.settled();
    harness.intercept(async (call, proceed) => {
      if (!call.what.startsWith('create secrets')) return proceed();
      throw new KubeError('Forbidden', 'create secrets: Forbidden (403): exceeded quota: secrets', { status: 403 });
    });
    issueClient(harness, 'json-gateway');
    await assertRepairs(harness);
    harness.edit({ priorityClassName: 'other' });
    await harness.until(
      ({ pods }) => pods.filter(({ spec }) => spec?.priorityClassName === 'other').length === 3,
      'all members have restarted',
    );
    await harness.advance(60_000);
    assert.deepEqual([using(harness), condition(harness, 'Synced')?.reason], [0, 'WriteRefused']);
    assert.equal(condition(harness, 'Ready')?.status, 'True');
    assert.equal(harness.etcdCluster?.status?.conditions?.find(({ type }) => type === 'Ready')?.status, 'True');
    harness.intercept(undefined);
    await harness.settled();
  });

  inHarness('a renewal and a deleted copy restart no member', async (harness) => {
    await bootstrappedWithGateway(harness);
    const before = uids(harness);
    const renewed = issueClient(harness, 'json-gateway');
    await harness.until((now) => copied(now) === renewed, 'the renewal is copied');
    deleteSecret(harness, COPY);
    await afterAWhile(harness);
    assert.deepEqual([uids(harness), using(harness), copied(harness)], [before, 3, renewed]);
  });

  inHarness('an expired certificate is reported, and the cluster stays Ready and is repaired', async (harness) => {
    const notAfter = harness.clock.now() - Date.now() + DAY / 24;
    issueClient(harness, 'json-gateway', ca, { notAfter });
    applyWithTwoIssuers(harness);
    await harness.settled();
    await harness.advance(DAY / 23);
    await assertRepairs(harness);
    assert.equal(condition(harness, 'CertificatesValid')?.reason, 'CertificateExpired');
    assert.equal(condition(harness, 'Ready')?.status, 'True');
  });

  for (const order of [
    ['json-gateway', 'operator-client'],
    ['operator-client', 'json-gateway'],
  ] as const) {
    inHarness(
      `members trust the certificate throughout a CA rotation that begins with ${order[0]}`,
      async (harness) => {
        await bootstrappedWithGateway(harness);
        const [first, pods] = [copied(harness), new Set(uids(harness))];
        harness.store.onChange(() => {
          for (const uid of uids(harness)) pods.add(uid);
          if (trusting(harness, copied(harness) === first ? ca : nextClients) < harness.pods.length)
            harness.violations.push("a member does not trust its gateway's certificate");
        });
        issueClient(harness, order[0], nextClients);
        await harness.until((now) => /members also trust/.test(remark(now)), 'the rotation waits for the other Secret');
        issueClient(harness, order[1], nextClients);
        await harness.until((now) => trusting(now, ca) === 0, 'no member trusts the old CA');
        await harness.settled();
        assert.deepEqual([using(harness), pods.size], [3, 9], 'three members were restarted twice');
        assert.doesNotMatch(remark(harness), /gateway/);
      },
    );
  }
});

describe('with your own Secrets', () => {
  const putServer = (harness: Harness, overrides: CertificateOverrides): void =>
    putTlsSecret(harness, 'server', serverIdentity(ca, clusterIdentity, { ...longValidity, ...overrides }));
  const putGateway = (harness: Harness, overrides: CertificateOverrides = {}): void =>
    putTlsSecret(harness, 'gateway', clientIdentity(ca, { ...longValidity, ...overrides }));

  inHarness(
    'a certificate with a common name stops a new cluster, and never reaches a running one',
    async (harness) => {
      putCertificates(harness);
      putGateway(harness, { commonName: 'root' });
      harness.apply({ replicas: 3, tls: ownSecrets });
      await untilStalled(harness, 'CommonNameNotAllowed');
      assert.equal(harness.pods.length, 0);
      putGateway(harness);
      await harness.settled();
      const accepted = copied(harness);
      putGateway(harness, { commonName: 'app' });
      await assertRepairs(harness);
      assert.deepEqual([using(harness), copied(harness)], [3, accepted]);
      assert.equal(condition(harness, 'CertificatesValid')?.reason, 'CommonNameNotAllowed');
      assert.equal(condition(harness, 'Ready')?.status, 'True');
    },
  );

  inHarness('members give up a removed certificate once the server certificate can replace it', async (harness) => {
    putCertificates(harness);
    putServer(harness, { usages: [SERVER_AUTH] });
    putGateway(harness);
    harness.apply({ replicas: 3, tls: ownSecrets });
    await harness.settled();
    harness.edit({ tls: { client: { gatewayClientSecretRef: null } } });
    await afterAWhile(harness);
    assert.equal(using(harness), 3);
    assert.match(remark(harness), /set spec.tls.client.gatewayClientSecretRef/);
    putServer(harness, {});
    await harness.until((now) => now.pods.length === 3 && using(now) === 0, 'no member uses the certificate');
    await harness.settled();
  });

  inHarness('a server certificate for root exposes nothing if the gateway has its own', async (harness) => {
    setRootPassword(harness, 'first');
    putCertificates(harness);
    putServer(harness, { commonName: 'root' });
    putGateway(harness);
    harness.apply({ replicas: 1, tls: ownSecrets, ...authOn });
    await harness.settled();
    assert.equal(condition(harness, 'SecurityEnforced')?.status, 'True');
  });
});
