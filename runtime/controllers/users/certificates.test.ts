import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { type TestContext, test } from 'node:test';
import { setImmediate as tick } from 'node:timers/promises';
import type { Secret } from 'kubernetes-types/core/v1.js';
import { ANNOTATIONS, IN_USE_TYPE } from '../../../api/names.ts';
import type { CertificateAuthority } from '../../../functions/server/certificates.fixture.ts';
import { clientIdentity, createCa, tlsSecret } from '../../../test/e2e/support/own-secrets.ts';
import { createFakeCertManager } from '../../../test/tools/fakes/fake-cert-manager.ts';
import { fakeClock } from '../../../test/tools/fakes/fake-clock.ts';
import { kubeInProcess } from '../../../test/tools/fakes/fake-kube-in-process.ts';
import { fakeKubeStore } from '../../../test/tools/fakes/fake-kube-store.ts';
import type { UserCertificate } from '../../core/users/certificates.ts';
import { type Kube, KubeError, resources } from '../../ports/kube.ts';
import { createUserCertificates, type WantedCertificate } from './certificates.ts';
import { userCertificateName } from './issuance.ts';

const namespace = 'etcd';
const cluster = { namespace, name: 'demo' };
const DAY = 24 * 3_600_000;
const [oldCA, newCA] = [createCa('old'), createCa('new')];
const APP = 'db/app';
const APP_CERTIFICATE = userCertificateName('demo', APP);

type User = Omit<WantedCertificate, 'delivered'>;
const app: User = { username: APP, login: 'Certificate' };
const password = (name: string): User => ({ username: `db/${name}`, login: 'Password' });

/** A cluster with mutual TLS from cert-manager, and a caller that delivers every ready certificate. */
const setUp = (t: TestContext) => {
  const clock = fakeClock(Date.now());
  const store = fakeKubeStore({ now: clock.now });
  store.put(resources.namespaces, { metadata: { name: namespace } });
  const quorum = store.put(resources.etcdquorums, { metadata: cluster, spec: { replicas: 1 } });
  const certManager = createFakeCertManager(store, namespace, oldCA);
  const direct = kubeInProcess(store).kube;
  const calls: string[] = [];
  const state = {
    client: {
      source: 'CertManager',
      mutual: true,
      serverSecretName: 'server',
      operatorClientSecretName: 'operator',
      userCertificates: { issuerRef: { group: 'cert-manager.io', kind: 'Issuer', name: 'ca' }, duration: '48h' },
    } as object,
    podTrust: oldCA.certificate as string | undefined,
    pendingTLS: undefined as readonly string[] | undefined,
    isInstalled: true,
    createError: undefined as KubeError | undefined,
    /** What an admission webhook sets in the spec of every Certificate that is written. */
    mutation: {},
  };
  const kube = new Proxy(direct, {
    get:
      (_, verb: keyof Kube) =>
      (target: { plural?: string; resource?: { plural: string } }, ...rest: unknown[]) => {
        const plural = target.plural ?? target.resource?.plural;
        calls.push(`${verb} ${plural}`);
        if (plural === 'certificates' && !state.isInstalled) throw new KubeError('NotServed', 'not served');
        if (verb === 'create' && state.createError !== undefined) throw state.createError;
        if (verb === 'create' || verb === 'jsonPatch') rest[0] = structuredClone(rest[0]);
        if (verb === 'create') Object.assign((rest[0] as { spec: object }).spec, state.mutation);
        if (verb === 'jsonPatch') Object.assign((rest[0] as { value: object }[]).at(-1)?.value ?? {}, state.mutation);
        return (direct[verb] as (...given: unknown[]) => unknown)(target, ...rest);
      },
  });
  const own = new Map<string, Secret>();
  /** Gives the operator a certificate from `ca`, while its in-use copy has the `trusted` CAs. */
  const useCA = (ca: CertificateAuthority, ...trusted: CertificateAuthority[]): void => {
    const bundle = trusted.map(({ certificate }) => certificate).join('');
    own.set('operator', tlsSecret('operator', clientIdentity(ca), ca.certificate));
    own.set('demo-operator-client-in-use', tlsSecret('copy', clientIdentity(trusted[0] ?? ca), bundle, IN_USE_TYPE));
  };
  useCA(oldCA, oldCA);
  const ctx = {
    kube,
    clock,
    secrets: {
      get: (_: string, name: string) => (own.has(name) ? { is: 'there', secret: own.get(name) } : { is: 'absent' }),
    },
    caches: {
      quorums: {
        get: () => ({ ...quorum, spec: { tls: { client: state.client } }, status: { pendingTLS: state.pendingTLS } }),
      },
      pods: { byIndex: () => [{ metadata: { annotations: { [ANNOTATIONS.clientCA]: state.podTrust } } }] },
    },
  } as never;
  let certificates = createUserCertificates({ kube, clock });
  t.after(() => certificates.stop());
  const delivered = new Map<string, Secret>();

  const syncOnce = async (users: readonly User[]) => {
    const wanted = users.map((user) => ({ ...user, delivered: delivered.get(user.username) }));
    const result = await certificates.sync(ctx, cluster, wanted, t.signal);
    for (const [username, certificate] of result.certificates)
      if (certificate.is === 'ready') delivered.set(username, { data: certificate.data });
    return result;
  };
  /** Syncs until nothing changes, and returns the first user's certificate. */
  const settle = async (...users: readonly User[]): Promise<UserCertificate | undefined> => {
    for (let quiet = 0; quiet < 3;) {
      const version = store.version;
      await syncOnce(users);
      certManager.work();
      await tick();
      quiet = store.version === version ? quiet + 1 : 0;
    }
    return (await syncOnce(users)).certificates.get(users[0]?.username ?? '');
  };
  const restart = async (): Promise<void> => {
    await certificates.stop();
    certificates = createUserCertificates({ kube, clock });
  };
  const names = (kind: 'certificates' | 'secrets'): string[] =>
    store.list(resources[kind], namespace).map(({ metadata }) => metadata.name);
  return { store, clock, certManager, calls, state, own, delivered, useCA, syncOnce, settle, restart, names };
};

const parsed = (certificate: UserCertificate | undefined): X509Certificate => {
  assert.ok(certificate?.is === 'ready', JSON.stringify(certificate));
  return new X509Certificate(atob(certificate.data['tls.crt']));
};
const summary = (certificate: UserCertificate | undefined): string => {
  const cause =
    certificate?.is === 'pending' ? certificate : certificate?.is === 'ready' ? certificate.problem : undefined;
  return cause === undefined ? `${certificate?.is}` : `${certificate?.is} ${cause.reason}: ${cause.message}`;
};

test('password users share a certificate without a common name, and a certificate user has its own', async (t) => {
  const { settle, names, store } = setUp(t);
  const users = [password('a'), password('b'), app];
  assert.doesNotMatch(parsed(await settle(...users)).subject, /CN=/);
  assert.match(parsed(await settle(...users.toReversed())).subject, /CN=db\/app$/);
  assert.deepEqual(names('certificates').toSorted(), [APP_CERTIFICATE, 'demo-users']);
  assert.partialDeepStrictEqual(store.list(resources.certificates, namespace)[0]?.spec, { duration: '48h' });
});

test('a Certificate that an admission webhook changes is not written again and again', async (t) => {
  const { settle, syncOnce, calls, state, useCA } = setUp(t);
  state.mutation = { renewBefore: '12h' };
  await settle(app);
  calls.length = 0;
  await syncOnce([app]);
  assert.equal(calls.join(), '');
  useCA(newCA, oldCA, newCA);
  await settle(app);
  assert.deepEqual(
    calls.filter((call) => call.endsWith('certificates')),
    ['jsonPatch certificates'],
  );
});

test('500 settled users cause no requests', async (t) => {
  const { settle, syncOnce, calls } = setUp(t);
  const users = Array.from(
    { length: 500 },
    (_, at): User => ({ ...(at < 45 ? app : password('')), username: `db/u${at}` }),
  );
  await settle(...users);
  calls.length = 0;
  const { certificates, requeueAfterMs } = await syncOnce(users);
  assert.deepEqual(new Set([...certificates.values()].map(summary)), new Set(['ready']));
  assert.deepEqual(calls, []);
  assert.equal(requeueAfterMs, DAY);
});

test('the first sync after a restart returns the same certificates, so that no status changes', async (t) => {
  const { settle, syncOnce, restart } = setUp(t);
  const before = await settle(app);
  await restart();
  assert.deepEqual((await syncOnce([app])).certificates.get(APP), before);
});

test('a renewal is returned at once', async (t) => {
  const { settle, certManager } = setUp(t);
  const before = parsed(await settle(app));
  certManager.work('renew');
  assert.notEqual(parsed(await settle(app)).fingerprint256, before.fingerprint256);
});

test('Certificates and their Secrets are deleted with their last user, also if the controller was down', async (t) => {
  const { settle, names, restart, calls, clock } = setUp(t);
  await settle(app, password('a'));
  await settle(app);
  assert.deepEqual([names('certificates'), names('secrets')], [[APP_CERTIFICATE], [`${APP_CERTIFICATE}-tls`]]);
  await restart();
  await settle();
  assert.deepEqual([names('certificates'), names('secrets')], [[], []]);
  calls.length = 0;
  await clock.advance(3_600_000);
  await settle();
  assert.deepEqual(calls, [], 'a cluster without users is not watched');
});

test('Certificates and their Secrets are deleted with the cluster, as is a Secret that was issued too late', async (t) => {
  const { settle, names, store } = setUp(t);
  await settle(app, password('a'));
  const issued = store.get({ resource: resources.secrets, namespace, name: 'demo-users-tls' });
  assert.ok(issued);
  const { labels = {}, annotations = {} } = issued.metadata;
  await settle(app);
  store.put(resources.secrets, { metadata: { namespace, name: 'demo-users-tls', labels, annotations } });
  await settle(app);
  store.delete({ resource: resources.etcdquorums, ...cluster });
  assert.deepEqual([names('certificates'), names('secrets')], [[], []]);
});

for (const [kind, name] of [
  ['certificates', APP_CERTIFICATE],
  ['secrets', `${APP_CERTIFICATE}-tls`],
] as const) {
  test(`an unrelated ${resources[kind].kind} with the same name is left alone until it is deleted`, async (t) => {
    const { settle, store, clock, certManager } = setUp(t);
    const { work } = certManager;
    certManager.work = () => false;
    const { data = {} } = tlsSecret(name, clientIdentity(oldCA, { commonName: APP }), oldCA.certificate);
    const foreign = store.put(resources[kind], { metadata: { namespace, name }, data });
    assert.match(summary(await settle(app)), /^pending CertificateNotIssued: .* was not created for the operator/);
    assert.deepEqual(
      [...store.list(resources.certificates, namespace), ...store.list(resources.secrets, namespace)],
      [foreign],
    );
    store.delete({ resource: resources[kind], namespace, name });
    certManager.work = work;
    await clock.advance(15_000);
    assert.equal(summary(await settle(app)), 'ready');
  });
}

for (const [what, user, overrides, expected] of [
  ['another common name', app, { commonName: 'root' }, /^pending .* must have the common name db\/app,/],
  ['a common name for a password user', password('a'), { commonName: 'x' }, /^pending .* must have no common name/],
  ['an expiry in the past', app, { notBefore: -2 * DAY, notAfter: -DAY }, /^pending CertificateExpired/],
  ['no client usage', app, { usages: ['1.3.6.1.5.5.7.3.1'] as string[] }, /^pending UsageMissing/],
] as const) {
  test(`an issued certificate with ${what} is not delivered`, async (t) => {
    const { settle, certManager } = setUp(t);
    certManager.overrides = overrides;
    assert.match(summary(await settle(user)), expected);
  });
}

test('an issued Secret with the wrong key does not replace the delivered certificate', async (t) => {
  const { settle, store } = setUp(t);
  const before = parsed(await settle(app));
  const body = { data: { 'tls.key': btoa(clientIdentity(oldCA).key) } };
  store.write(
    { resource: resources.secrets, namespace, name: `${APP_CERTIFICATE}-tls` },
    { kind: 'merge', manager: 'user', body },
  );
  const after = await settle(app);
  assert.match(summary(after), /^ready KeyMismatch/);
  assert.equal(parsed(after).fingerprint256, before.fingerprint256);
});

test("a certificate that a tenant put into its Secret counts only with the user's name", async (t) => {
  const { settle, certManager, delivered } = setUp(t);
  certManager.failure = 'the issuer is not ready';
  delivered.set(APP, tlsSecret('mine', clientIdentity(oldCA, { commonName: 'db/other' }), undefined));
  assert.equal(
    summary(await settle(app)),
    `pending CertificateNotIssued: Certificate etcd/${APP_CERTIFICATE}: the issuer is not ready`,
  );
});

test('an edited Certificate is put back', async (t) => {
  const { settle, store } = setUp(t);
  await settle(password('a'));
  const key = { resource: resources.certificates, namespace, name: 'demo-users' };
  const spec = store.get(key)?.spec;
  store.write(key, { kind: 'merge', manager: 'user', body: { spec: { commonName: 'root' } } });
  assert.equal(summary(await settle(password('a'))), 'ready');
  assert.deepEqual(store.get(key)?.spec, spec);
});

test('a certificate that is not renewed is reported before it expires', async (t) => {
  const { settle, certManager, clock, syncOnce } = setUp(t);
  certManager.overrides = { notBefore: -60_000, notAfter: 60_000 };
  await settle(app);
  await clock.advance((await syncOnce([app])).requeueAfterMs ?? 0);
  assert.match(summary(await settle(app)), /^ready CertificateExpiring/);
  await clock.advance((await syncOnce([app])).requeueAfterMs ?? 0);
  assert.match(summary(await settle(app)), /^pending CertificateExpired/);
});

test('users wait for cert-manager to be installed, and keep their certificate when it is removed', async (t) => {
  const { settle, state, clock, store, restart } = setUp(t);
  state.isInstalled = false;
  assert.match(summary(await settle(app)), /^pending CertManagerNotInstalled/);
  state.isInstalled = true;
  await clock.advance(60_000);
  const before = parsed(await settle(app));
  state.isInstalled = false;
  store.delete({ resource: resources.certificates, namespace, name: APP_CERTIFICATE });
  assert.match(summary(await settle(app)), /^ready CertManagerNotInstalled/);
  await restart();
  const after = await settle(app);
  assert.match(summary(after), /^ready CertManagerNotInstalled/);
  assert.equal(parsed(after).fingerprint256, before.fingerprint256);
});

test("while cert-manager's webhook is down, one request is tried for all users", async (t) => {
  const { settle, state, calls, clock } = setUp(t);
  state.createError = new KubeError('Unavailable', 'failed calling webhook');
  assert.match(summary(await settle(app, password('a'))), /^pending CertificateNotIssued: failed calling webhook/);
  assert.equal(calls.filter((call) => call === 'create certificates').length, 1);
  state.createError = undefined;
  await clock.advance(15_000);
  assert.equal(summary(await settle(app, password('a'))), 'ready');
});

test('a new CA behind the same issuer leads to a new certificate, once every member trusts it', async (t) => {
  const { settle, certManager, useCA, state } = setUp(t);
  await settle(app);
  certManager.ca = newCA;
  assert.match(summary(await settle(password('a'), app)), /^pending CaMismatch: .*renew the cluster's operator-client/);
  useCA(newCA, oldCA, newCA);
  assert.match(summary(await settle(password('a'), app)), /^pending CaChanging/);
  assert.equal(parsed(await settle(app)).issuer, 'O=old');
  state.podTrust = oldCA.certificate + newCA.certificate;
  assert.equal(parsed(await settle(app)).issuer, 'O=new');
});

test('without an issuer, a delivered certificate stays only while members need it', async (t) => {
  const { settle, state, names } = setUp(t);
  await settle(app);
  state.client = { source: 'Secret', mutual: true, serverSecretName: 'server', operatorClientSecretName: 'operator' };
  assert.match(summary(await settle(app)), /^ready .*no longer uses cert-manager/);
  assert.equal(summary(await settle(password('a'))), 'ownNeeded');
  assert.deepEqual(names('certificates'), []);
  state.client = { source: 'Secret', mutual: false, serverSecretName: 'server' };
  assert.match(summary(await settle(app)), /^pending .*until they restart/);
  state.podTrust = undefined;
  assert.equal(summary(await settle(app)), 'notNeeded');
});

test('while mutual TLS is pending, a password login needs no certificate, and a certificate login waits', async (t) => {
  const { settle, state, own } = setUp(t);
  Object.assign(state, { pendingTLS: ['Mutual'], podTrust: undefined });
  assert.match(summary(await settle(app)), /^pending LoginUnsupported: .*do not use mutual TLS yet/);
  assert.equal(summary(await settle(password('a'))), 'ready', 'it is delivered before members require it');
  // With a misspelt issuer, the operator has no client certificate either.
  own.clear();
  assert.equal(summary(await settle(password('a'))), 'notNeeded');
  state.pendingTLS = undefined;
  assert.match(summary(await settle(password('a'))), /^pending CertificateNotIssued/);
});
