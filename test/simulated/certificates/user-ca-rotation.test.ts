/** A CA rotation with cert-manager, while applications use the Secrets of EtcdUsers. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import type { Secret } from 'kubernetes-types/core/v1.js';
import { ANNOTATIONS, certificateSecretName, inUseSecretName } from '../../../api/names.ts';
import type { CertificateAuthority } from '../../../functions/server/certificates.fixture.ts';
import { KubeError, resources } from '../../../runtime/ports/kube.ts';
import { clientIdentity, createCa, serverIdentity } from '../../e2e/support/own-secrets.ts';
import { createFakeCertManager, type FakeCertManager } from '../../tools/fakes/fake-cert-manager.ts';
import type { CrashTest } from '../support/crash-test.ts';
import { runCrashTest, sampleCrashPoints } from '../support/crashes.ts';
import { CLUSTER, type Harness, NAMESPACE } from '../support/harness.ts';
import { createUser, deleteUser, parseKey, secretText, sharedCluster, stateOf, untilState } from '../users/users.ts';
import { ca, clusterIdentity, longValidity, putTlsSecret } from './tls-secrets.ts';

const MINUTE = 60_000;
const PROPAGATION_MS = 2 * MINUTE;
const [APP, BLOG] = ['shop/app', 'blog/app'];
const next = createCa('next');
const issuer = { name: 'ca' };
const tls = { client: { certManager: { serverIssuerRef: issuer, operatorClientIssuerRef: issuer } } };

/** Writes the Secrets of the Certificates that Crossplane would compose. */
const issueForCluster = (harness: Harness, by: CertificateAuthority): void => {
  const [server, operator] = [serverIdentity(by, clusterIdentity, longValidity), clientIdentity(by, longValidity)];
  putTlsSecret(harness, certificateSecretName(CLUSTER, 'server'), server, by.certificate);
  putTlsSecret(harness, certificateSecretName(CLUSTER, 'operator-client'), operator, by.certificate);
};

const issuers = new Map<string, CertificateAuthority>();
const issuerOf = (pem: string): CertificateAuthority => {
  const found = issuers.get(pem) ?? (new X509Certificate(pem).issuer === 'O=next' ? next : ca);
  issuers.set(pem, found);
  return found;
};
const trusts = (bundle: string | undefined, pem: string): boolean =>
  bundle?.includes(issuerOf(pem).certificate.split('\n')[2] ?? '?') === true;

/** Whether the handshake succeeds in both directions for a client that has loaded this Secret. */
const canConnect = (harness: Harness, { 'tls.crt': own = '', 'ca.crt': bundle }: Record<string, string>): boolean =>
  trusts(bundle, secretText(harness, `${NAMESPACE}/${inUseSecretName(CLUSTER, 'server')}`)?.['tls.crt'] ?? '') &&
  harness.pods.every(({ metadata }) => trusts(metadata.annotations?.[ANNOTATIONS.clientCA], own));

/** Checks at every change that the user can connect, however long within the allowed time it takes to reload. */
const mustStayConnected = (harness: Harness, user: string): void => {
  let loaded: { readonly data: Record<string, string>; replacedAt?: number }[] = [];
  const check = (): void => {
    const [data, now, last] = [secretText(harness, `${user}-etcd`) ?? {}, harness.clock.elapsed(), loaded.at(-1)];
    if (JSON.stringify(data) !== JSON.stringify(last?.data)) {
      if (last !== undefined) last.replacedAt = now;
      loaded.push({ data });
    }
    loaded = loaded.filter(({ replacedAt = now }) => now - replacedAt < PROPAGATION_MS);
    const violation = `${user} cannot connect`;
    if (!loaded.every((secret) => canConnect(harness, secret.data)) && !harness.violations.includes(violation))
      harness.violations.push(violation);
  };
  check();
  harness.store.onChange(check);
};

const messageOf = (harness: Harness): string =>
  harness.quorum?.status?.conditions?.find(({ type }) => type === 'CertificatesValid')?.message ?? '';
const warnings = (harness: Harness): string[] =>
  harness.events.filter(({ reason }) => reason === 'UserSecretsOutdated').map(({ message }) => message);

const untilRotated = async (harness: Harness, limitMs?: number): Promise<void> => {
  const isDone = ({ quorum, pods }: Harness): boolean =>
    quorum?.status?.caChange === undefined &&
    quorum?.status?.clientCA === next.certificate &&
    pods[0]?.metadata.annotations?.[ANNOTATIONS.clientCA] === next.certificate;
  await harness.until(isDone, 'only the new CA is trusted', limitMs);
  await harness.settled();
};

/** One certificate user and one password user, and an issuer that keeps its name while its CA changes. */
const rotation = (name: string, run: (harness: Harness, certManager: FakeCertManager) => Promise<void>): CrashTest => {
  let certManager: FakeCertManager;
  return {
    name,
    setup: async (harness) => {
      const own = createFakeCertManager(harness.store, NAMESPACE, ca);
      certManager = own;
      harness.store.onChange(({ object }) => object.kind === 'Certificate' && queueMicrotask(() => own.work()));
      issueForCluster(harness, ca);
      await sharedCluster(harness, { tls });
      createUser(harness, APP, { login: 'Certificate' });
      createUser(harness, BLOG);
      for (const user of [APP, BLOG]) await untilState(harness, user);
      mustStayConnected(harness, APP);
    },
    run: (harness) => {
      certManager.ca = next;
      issueForCluster(harness, next);
      return run(harness, certManager);
    },
    verify: async (harness) => {
      for (const user of [APP, BLOG]) {
        await untilState(harness, user);
        assert.ok(canConnect(harness, secretText(harness, `${user}-etcd`) ?? {}), user);
      }
    },
  };
};

const withoutCrashes = (...given: Parameters<typeof rotation>): void =>
  void test(given[0], async () => void (await runCrashTest(rotation(...given))));

test('users stay connected through a CA rotation, wherever the controller crashes', async () => {
  const crashTest = rotation('plain', async (harness) => {
    mustStayConnected(harness, BLOG);
    await untilRotated(harness, 60 * MINUTE);
    assert.deepEqual(warnings(harness), []);
  });
  const { writes } = await runCrashTest(crashTest);
  const points = sampleCrashPoints(writes.filter((write) => /certificates|secrets/.test(write)));
  const { crashes } = await runCrashTest(crashTest, points);
  assert.ok(
    crashes.some((point) => point.includes('certificates')) && crashes.some((point) => point.includes('app-etcd')),
  );
});

/** Rejects updates of the Secret in `blog`, as if it were immutable. Returns a function that ends this. */
const freezeSecret = ({ server: { kube } }: Harness): (() => void) => {
  const { mergePatch } = kube;
  kube.mergePatch = async (ref, ...rest) => {
    if (ref.namespace === 'blog' && ref.resource === resources.secrets) throw new KubeError('Invalid', 'immutable');
    return mergePatch(ref, ...rest);
  };
  return () => Object.assign(kube, { mergePatch });
};

withoutCrashes('a Secret that is updated late gets the full time to propagate', async (harness) => {
  mustStayConnected(harness, BLOG);
  const thaw = freezeSecret(harness);
  await harness.advance(6 * MINUTE);
  assert.match(messageOf(harness), /updating the Secrets of EtcdUsers/);
  thaw();
  await untilRotated(harness);
  assert.deepEqual(warnings(harness), []);
});

withoutCrashes('a Secret that cannot be updated is reported and left behind', async (harness) => {
  const thaw = freezeSecret(harness);
  await untilRotated(harness, 30 * MINUTE);
  assert.match(stateOf(harness, BLOG), /^False/);
  assert.deepEqual(
    warnings(harness)
      .map((message) => /of the (\w+) CA .*: (.*)$/.exec(message)?.slice(1).join())
      .toSorted(),
    [`client,${BLOG}`, `server,${BLOG}`],
  );
  thaw();
});

withoutCrashes('the old client CA stays trusted for as long as the issuer fails', async (harness, certManager) => {
  mustStayConnected(harness, BLOG);
  certManager.failure = 'the issuer is not ready';
  await harness.advance(8 * MINUTE);
  harness.crash();
  await harness.advance(14 * MINUTE);
  assert.match(messageOf(harness), /waiting for cert-manager to reissue the certificates of EtcdUsers/);
  certManager.failure = undefined;
  certManager.work();
  await untilRotated(harness);
});

withoutCrashes('a tenant cannot delay the rotation by recreating its user', async (harness, certManager) => {
  const tenant = 'blog/again';
  const secret = { resource: resources.secrets, ...parseKey(`${tenant}-etcd`) };
  certManager.ca = ca;
  issueForCluster(harness, ca);
  createUser(harness, tenant, { login: 'Certificate' });
  await untilState(harness, tenant);
  const { type = '', data = {}, metadata } = harness.store.get(secret) as Secret;
  // Without its owner, the Secret outlives the EtcdUser.
  harness.store.delete(secret);
  harness.store.put(resources.secrets, {
    type,
    data,
    metadata: { ...parseKey(`${tenant}-etcd`), labels: metadata?.labels ?? {} },
  });
  const thaw = freezeSecret(harness);
  certManager.ca = next;
  issueForCluster(harness, next);
  for (let round = 0; round < 3; round += 1) {
    await harness.advance(7 * MINUTE);
    deleteUser(harness, tenant);
    await harness.advance(1_000);
    certManager.failure = 'slow';
    createUser(harness, tenant, { login: 'Certificate' });
    await harness.advance(10_000);
    certManager.failure = undefined;
    certManager.work();
  }
  assert.equal(harness.quorum?.status?.caChange, undefined);
  thaw();
});
