import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import type { EtcdQuorumTls } from '../../../api/generated/etcdquorum.gen.ts';
import { ANNOTATIONS, API_VERSION, LABELS } from '../../../api/names.ts';
import { fakeClock } from '../../../test/tools/fakes/fake-clock.ts';
import { kubeInProcess } from '../../../test/tools/fakes/fake-kube-in-process.ts';
import { fakeKubeStore } from '../../../test/tools/fakes/fake-kube-store.ts';
import { createNamedSecrets } from '../../adapters/kube/named-secrets.ts';
import type { Observed } from '../../core/cluster/observed.ts';
import { type Kube, KubeError, type Resource, resources } from '../../ports/kube.ts';
import type { ControllerContext } from '../context.ts';
import { issuedSecretNames } from './issued-secrets.ts';
import { createSecretOwnership } from './secret-owners.ts';

const AT = { namespace: 'ns', name: 'demo' };
const CLUSTER_KINDS = ['EtcdQuorum', 'EtcdCluster'];
const TLS: EtcdQuorumTls = {
  client: { source: 'CertManager', serverSecretName: 'demo-server-tls', mutual: false },
};

const issued = (
  metadata: { name?: string; labels?: object; annotations?: object; ownerReferences?: object[] } = {},
) => ({
  metadata: {
    namespace: 'ns',
    name: 'demo-server-tls',
    labels: { [LABELS.cluster]: 'demo', [LABELS.certificate]: 'server' },
    annotations: { 'cert-manager.io/certificate-name': 'demo-server' },
    ...metadata,
  },
  type: 'kubernetes.io/tls',
  data: { 'tls.crt': 'YQ==', 'tls.key': 'Yg==' },
});

const setup = async (t: TestContext, secret = issued()) => {
  const { name } = secret.metadata;
  const store = fakeKubeStore({ now: () => 0 });
  store.put(resources.namespaces, { metadata: { name: 'ns' } });
  const { kube } = kubeInProcess(store);
  const etcdCluster = await kube.create(resources.etcdclusters, { metadata: AT } as never);
  const owner = { apiVersion: API_VERSION, kind: 'EtcdCluster', name: 'demo', uid: etcdCluster.metadata.uid };
  const ownedBy = [{ ...owner, controller: true, blockOwnerDeletion: true }];
  const { uid } = store.put(resources.etcdquorums, { metadata: { ...AT, ownerReferences: ownedBy } }).metadata;
  const certificate = {
    ...AT,
    name: 'demo-server',
    ownerReferences: ownedBy,
  };
  await kube.create(resources.certificates, { metadata: certificate });
  store.put(resources.secrets, secret as never);
  const clock = fakeClock(0);
  const secrets = createNamedSecrets({ kube });
  await secrets.follow('ns/demo', 'ns', [name]);
  t.after(() => secrets.stop());
  const warnings: string[] = [];
  let writes = 0;
  let refused = false;
  const counting: Kube = {
    ...kube,
    mergePatch: (...call) => {
      writes += 1;
      if (refused) throw new KubeError('Forbidden', 'permission denied');
      return kube.mergePatch(...call);
    },
  };
  const log = { warn: (_: object, message: string) => warnings.push(message) };
  const volumes: object[] = [];
  const ctx = { kube: counting, secrets, clock, log, caches: { volumes: { byIndex: () => volumes } } };
  const ownership = createSecretOwnership(ctx as unknown as ControllerContext);
  const ensure = async (quorum: object = {}): Promise<void> => {
    // Wait for the watch event.
    await turn();
    await turn();
    const observed = {
      ...{ namespace: 'ns', cluster: 'demo' },
      quorum: {
        uid,
        deleting: false,
        controllerUID: etcdCluster.metadata.uid,
        spec: { tls: TLS },
        status: {},
        ...quorum,
      },
    };
    await ownership.ensure(observed as unknown as Observed, new AbortController().signal);
  };
  return {
    kube,
    store,
    clock,
    ensure,
    warnings,
    volumes,
    writes: () => writes,
    refuse: (is: boolean) => {
      refused = is;
    },
    stored: () => kube.get({ resource: resources.secrets, namespace: 'ns', name }),
    removeClaim: (propagationPolicy: 'Background' | 'Foreground' | 'Orphan' = 'Background') =>
      kube.delete({ resource: resources.etcdclusters as Resource, ...AT }, { propagationPolicy }),
    certificate: { resource: resources.certificates, ...AT, name: 'demo-server' },
    owners: async () => {
      const found = await kube.get({ resource: resources.secrets, namespace: 'ns', name });
      return (found?.metadata.ownerReferences ?? []).map(({ kind }) => kind);
    },
  };
};

test('lists the Secrets that cert-manager issues, only for connections that use cert-manager', () => {
  assert.deepEqual(issuedSecretNames('demo', TLS), ['demo-server-tls']);
  assert.deepEqual(issuedSecretNames('demo', undefined), []);
  const own: EtcdQuorumTls = { peer: { source: 'Secret', secretName: 'demo-peer-tls' } };
  assert.deepEqual(issuedSecretNames('demo', own), []);
  const client = { source: 'CertManager', serverSecretName: 'demo-server-tls', mutual: true } as const;
  assert.deepEqual(
    issuedSecretNames('demo', { client, peer: { source: 'CertManager', secretName: 'demo-peer-tls' } }),
    ['demo-server-tls', 'demo-operator-client-tls', 'demo-consumer-tls', 'demo-peer-tls'],
  );
});

for (const how of ['Background', 'Foreground'] as const) {
  test(`an issued Secret is garbage collected after ${how.toLowerCase()} deletion of its cluster, because it holds a private key`, async (t) => {
    const { ensure, removeClaim: deleteCluster, stored } = await setup(t);
    await ensure();
    await deleteCluster(how);
    assert.equal(await stored(), undefined);
  });
}

test('the Secret is kept until its Certificate is deleted, because cert-manager would reissue it', async (t) => {
  const { ensure, kube, certificate, removeClaim: deleteCluster, stored } = await setup(t);
  await ensure();
  await kube.mergePatch(certificate, { metadata: { finalizers: ['example.com/slow'] } });
  await deleteCluster();
  assert.ok(await stored());
  await kube.mergePatch(certificate, { metadata: { finalizers: null } });
  assert.equal(await stored(), undefined);
});

test('the Secret survives the deletion of its Certificate while the cluster exists, and is then owned by the next Certificate', async (t) => {
  const { ensure, kube, certificate, clock, owners, stored, writes } = await setup(t);
  await ensure();
  await kube.delete(certificate);
  assert.ok(await stored());
  await ensure();
  await ensure();
  assert.deepEqual(await owners(), CLUSTER_KINDS);
  assert.equal(writes(), 1);
  const { namespace, name } = certificate;
  await kube.create(resources.certificates, { metadata: { namespace, name } });
  await clock.advance(60_000);
  await ensure();
  assert.deepEqual(await owners(), [...CLUSTER_KINDS, 'Certificate']);
});

test("the volumes own a CA's Secret at once and without a break, also while its Certificate is missing", async (t) => {
  const { ensure, kube, certificate, volumes, owners } = await setup(t, issued({ name: 'demo-managed-client-ca-tls' }));
  const managed = { spec: { tls: { managedCAs: true } } };
  await kube.delete(certificate);
  await ensure(managed);
  volumes.push(await kube.create(resources.persistentvolumeclaims, { metadata: AT }));
  await ensure(managed);
  assert.deepEqual(await owners(), [...CLUSTER_KINDS, 'PersistentVolumeClaim']);
});

test("a retained volume stays an owner of a CA's Secret before the undeleted cluster has claimed it", async (t) => {
  const { ensure, kube, certificate, volumes, owners } = await setup(t, issued({ name: 'demo-managed-client-ca-tls' }));
  const managed = { spec: { tls: { managedCAs: true } } };
  volumes.push(await kube.create(resources.persistentvolumeclaims, { metadata: AT }));
  await ensure(managed);
  volumes.length = 0;
  await kube.delete(certificate);
  await ensure(managed);
  assert.deepEqual(await owners(), [...CLUSTER_KINDS, 'PersistentVolumeClaim']);
});

test('the Secret survives orphan deletion of its cluster, and a concurrent reconcile does not restore the owner reference', async (t) => {
  const { ensure, removeClaim: deleteCluster, stored, owners } = await setup(t);
  await ensure();
  await deleteCluster('Orphan');
  await ensure();
  assert.ok(await stored());
  assert.deepEqual(await owners(), ['EtcdQuorum', 'Certificate']);
});

test('the owners are set in one write that leaves the data unchanged', async (t) => {
  const { ensure, owners, stored, writes } = await setup(t);
  await ensure();
  await ensure();
  assert.deepEqual(await owners(), [...CLUSTER_KINDS, 'Certificate']);
  assert.deepEqual((await stored())?.data, issued().data);
  assert.equal(writes(), 1);
});

for (const [what, secret] of [
  ['a user-created Secret with the same name', issued({ annotations: {} })],
  ['a Secret of another cluster', issued({ labels: { [LABELS.cluster]: 'other', [LABELS.certificate]: 'server' } })],
  ['a Secret without our labels', issued({ labels: {} })],
  [
    'a Secret with the keep annotation',
    issued({ annotations: { ...issued().metadata.annotations, [ANNOTATIONS.keep]: '' } }),
  ],
] as const) {
  test(`${what} outlives the cluster`, async (t) => {
    const { ensure, removeClaim: deleteCluster, stored, writes } = await setup(t, secret);
    await ensure();
    assert.equal(writes(), 0);
    await deleteCluster();
    assert.ok(await stored());
  });
}

test("adding the keep annotation removes the controller's owner references and leaves others", async (t) => {
  const theirs = { apiVersion: 'v1', kind: 'ConfigMap', name: 'theirs', uid: 'u' };
  const { ensure, kube, owners } = await setup(t, issued({ ownerReferences: [theirs] }));
  await ensure();
  assert.equal((await owners()).length, 4);
  await kube.mergePatch(
    { resource: resources.secrets, namespace: 'ns', name: 'demo-server-tls' },
    { metadata: { annotations: { [ANNOTATIONS.keep]: '' } } },
  );
  await ensure();
  assert.deepEqual(await owners(), ['ConfigMap']);
});

test('a missing permission is logged, does not block other work, and is retried after a minute', async (t) => {
  const { ensure, refuse, warnings, clock, owners, writes } = await setup(t);
  refuse(true);
  await ensure();
  await ensure();
  assert.equal(warnings.length, 1);
  assert.equal(writes(), 1);
  refuse(false);
  await clock.advance(60_000);
  await ensure();
  assert.equal((await owners()).length, 3);
});

for (const [what, quorum] of [
  ['is being deleted', { deleting: true }],
  ['has no owning EtcdCluster', { controllerUID: undefined }],
  ['belongs to an earlier EtcdCluster', { controllerUID: 'earlier' }],
] as const) {
  test(`a cluster whose EtcdQuorum ${what} does not become an owner`, async (t) => {
    const { ensure, owners } = await setup(t);
    await ensure(quorum);
    assert.deepEqual(
      (await owners()).filter((kind) => CLUSTER_KINDS.includes(kind)),
      [],
    );
  });
}

test("the Secrets of an earlier spec get their owners too, but not a user's copy or one that the spec supplies", async (t) => {
  const { ensure, store, removeClaim: deleteCluster } = await setup(t);
  for (const name of ['demo-consumer-tls', 'demo-peer-tls', 'saved-server-tls'])
    store.put(resources.secrets, issued({ name }) as never);
  await ensure({ spec: { tls: { ...TLS, peer: { source: 'Secret', secretName: 'demo-peer-tls' } } } });
  await deleteCluster();
  const remaining = store.list(resources.secrets, 'ns').map(({ metadata }) => metadata.name);
  assert.deepEqual(remaining, ['demo-peer-tls', 'saved-server-tls']);
});
