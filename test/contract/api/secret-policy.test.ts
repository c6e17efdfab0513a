/** Tests against a real API server which Secrets the admission policy lets the controller write. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { inUseSecret } from '../../../runtime/core/certificates/in-use-secret.ts';
import { planSecretWrite } from '../../../runtime/core/users/secret.ts';
import { userFixture } from '../../../runtime/core/users/user.fixture.ts';
import { type ApiServer, startApiServer } from './apiserver.ts';
import { applyPolicies } from './policy-waits.ts';

const SECRETS = '/api/v1/namespaces/default/secrets';
const RUNTIME = 'system:serviceaccount:etcd-operator-system:etcd-operator-runtime';

let server: ApiServer;
let counter = 0;

const ownSecret = (cluster = `c${++counter}`) =>
  inUseSecret({
    namespace: 'default',
    cluster,
    quorum: { uid: 'q', controllerUID: 'c' },
    purpose: 'peer',
    data: { text: 'YQ==' },
  });
const otherSecret = (name = `s${++counter}`) => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name, labels: {} },
  data: { text: 'YQ==' },
});

const userSecret = (name = `u${++counter}`) => {
  const contents = { host: 'demo-client:2379', ca: 'ca', password: 'password', certificate: {} };
  const write = planSecretWrite(userFixture('default/app'), { name, present: undefined, isRefused: false }, contents);
  assert.equal(write?.do, 'Create');
  return write.secret;
};
const userSecretWith = (metadata: object) => {
  const secret = userSecret();
  return { ...secret, metadata: { ...secret.metadata, ...metadata } };
};

const create = (object: object, as = RUNTIME) => server.request('POST', SECRETS, object, as);
const patch = (name: string, object: object, as = RUNTIME) => server.request('PATCH', `${SECRETS}/${name}`, object, as);

before(async () => {
  server = await startApiServer();
  await applyPolicies(server, 'runtime/secret-policy.yaml');
});
after(async () => {
  await server[Symbol.asyncDispose]();
});

test('the controller may create and update its copies of Secrets', async () => {
  const secret = ownSecret();
  const created = await create(secret);
  assert.equal(created.code, 201, created.body.message);
  const changed = await patch(secret.metadata.name, { data: { text: 'Yg==' } });
  assert.equal(changed.code, 200, changed.body.message);
});

test('the controller may create and update the Secret of an EtcdUser, but not pass it to another', async () => {
  const secret = userSecret('app-etcd');
  const created = await create(secret);
  assert.equal(created.code, 201, created.body.message);
  const ownedBy = (name: string) => ({
    labels: { 'etcd-operator.cozystack.io/user': name },
    ownerReferences: [{ ...secret.metadata?.ownerReferences?.[0], name, uid: 'restored' }],
  });
  const changed = await patch('app-etcd', { metadata: ownedBy('app'), data: { password: 'Yg==' } });
  assert.equal(changed.code, 200, changed.body.message);
  assert.equal((await patch('app-etcd', { metadata: ownedBy('other') })).code, 422);
  assert.equal((await server.request('POST', SECRETS, otherSecret('opaque'))).code, 201);
  assert.equal((await patch('opaque', { metadata: ownedBy('app') })).code, 422);
});

const wrong: readonly (readonly [string, object])[] = [
  ['of another type for an EtcdUser', { ...userSecret(), type: 'Opaque' }],
  ['for an EtcdUser without its label', userSecretWith({ labels: {} })],
  ['for an EtcdUser without its owner reference', userSecretWith({ ownerReferences: [] })],
  ['for an EtcdUser that is owned by another', userSecretWith({ labels: { 'etcd-operator.cozystack.io/user': 'x' } })],
  ["for an EtcdUser with the name of a cluster's copy", userSecret('demo-root-in-use')],
  ['of another type', { ...ownSecret(), type: 'Opaque' }],
  ['without a type', otherSecret('c0-peer-in-use')],
  ['without labels', { ...ownSecret(), metadata: { name: 'c0-peer-in-use' } }],
  [
    'labelled with another cluster',
    { ...ownSecret(), metadata: { ...ownSecret().metadata, name: 'other-peer-in-use' } },
  ],
  ['with another name', { ...ownSecret('demo'), metadata: { ...ownSecret('demo').metadata, name: 'demo-server-tls' } }],
  [
    'with a ServiceAccount token',
    {
      ...ownSecret('demo'),
      type: 'kubernetes.io/service-account-token',
      metadata: { ...ownSecret('demo').metadata, annotations: { 'kubernetes.io/service-account.name': 'default' } },
    },
  ],
];
for (const [what, object] of wrong) {
  test(`the controller may not create a Secret ${what}`, async () => {
    const { code, body } = await create(object);
    assert.equal(code, 422, body.message);
    assert.match(body.message, /the controller may write only Secrets/);
  });
}

test('the controller may not update other Secrets, not even to add its own label', async () => {
  const { body } = await server.request('POST', SECRETS, otherSecret('theirs-in-use'));
  for (const change of [
    { data: { text: 'Yg==' } },
    { metadata: { labels: { 'etcd-operator.cozystack.io/cluster': 'theirs' } } },
  ]) {
    const response = await patch(body.metadata.name, change);
    assert.equal(response.code, 422, response.body.message);
    assert.match(response.body.message, /ValidatingAdmissionPolicy/);
  }
  assert.equal((await patch('theirs-in-use', { type: 'etcd-operator.cozystack.io/in-use' })).code, 422);
});

const OWNER = { apiVersion: 'etcd-operator.cozystack.io/v1alpha2', kind: 'EtcdCluster', name: 'demo', uid: 'c' };

test("the controller may change only the owners of a cluster's cert-manager Secret, so that it is deleted with the cluster", async () => {
  const issued = {
    ...otherSecret('demo-server-tls'),
    metadata: {
      name: 'demo-server-tls',
      labels: { 'etcd-operator.cozystack.io/certificate': 'server' },
      annotations: { 'cert-manager.io/certificate-name': 'demo-server' },
    },
  };
  assert.equal((await server.request('POST', SECRETS, issued)).code, 201);
  const certificate = { apiVersion: 'cert-manager.io/v1', kind: 'Certificate', name: 'demo-server', uid: 'd' };
  const owned = await patch('demo-server-tls', { metadata: { ownerReferences: [OWNER, certificate] } });
  assert.equal(owned.code, 200, owned.body.message);
  for (const change of [
    { data: { text: 'Yg==' } },
    { stringData: { text: 'b' } },
    { immutable: true },
    { metadata: { labels: { other: 'x' } } },
    { metadata: { annotations: { other: 'x' } } },
    { metadata: { finalizers: ['example.com/x'] } },
    { metadata: { ownerReferences: [{ ...OWNER, apiVersion: 'v1', kind: 'ConfigMap' }] } },
  ]) {
    const response = await patch('demo-server-tls', change);
    assert.equal(response.code, 422, `${JSON.stringify(change)} ${response.body.message}`);
  }
  const released = await patch('demo-server-tls', { metadata: { ownerReferences: null } });
  assert.equal(released.code, 200, released.body.message);
  assert.equal((await server.request('POST', SECRETS, otherSecret('unrelated'))).code, 201);
  assert.equal((await patch('unrelated', { metadata: { ownerReferences: [OWNER] } })).code, 422);
});

test('the controller may delete the Secrets that a copied namespace has from the original', async () => {
  const inUse = (annotations: object) => {
    const secret = ownSecret();
    return { ...secret, metadata: { ...secret.metadata, annotations } };
  };
  const labels = { 'etcd-operator.cozystack.io/certificate': 'client-ca' };
  const issued = { ...otherSecret(), metadata: { name: 'copied-ca-tls', labels } };
  for (const secret of [
    inUse({ 'etcd-operator.cozystack.io/namespace': 'production' }),
    inUse({}),
    userSecret(),
    issued,
  ]) {
    assert.equal((await server.request('POST', SECRETS, secret)).code, 201);
    const deleted = await server.request('DELETE', `${SECRETS}/${secret.metadata?.name}`, undefined, RUNTIME);
    assert.equal(deleted.code, 200, deleted.body.message);
  }
});

test("the controller may delete neither a cluster's own in-use Secret nor an unrelated one, while other users may", async () => {
  for (const secret of [ownSecret(), otherSecret()]) {
    assert.equal((await server.request('POST', SECRETS, secret)).code, 201);
    const path = `${SECRETS}/${secret.metadata?.name}`;
    const denied = await server.request('DELETE', path, undefined, RUNTIME);
    assert.equal(denied.code, 422, denied.body.message);
    assert.match(denied.body.message, /the controller may not delete Secrets/);
    assert.equal((await server.request('DELETE', path)).code, 200);
  }
});

test('other users may write any Secret', async () => {
  assert.equal((await server.request('POST', SECRETS, otherSecret())).code, 201);
  assert.equal((await create(otherSecret(), 'system:serviceaccount:default:default')).code, 201);
});

test('cert-manager may overwrite only a Secret that was issued for the same Certificate', async () => {
  const labels = { 'etcd-operator.cozystack.io/certificate': 'server' };
  const issuedFor = (name: string) => ({ annotations: { 'cert-manager.io/certificate-name': name } });
  const issuance = { metadata: { labels, ...issuedFor('db-server') }, data: { text: 'Yg==' } };
  for (const [metadata, expected] of [
    [{}, 422],
    [issuedFor('other'), 422],
    [issuedFor('db-server'), 200],
    [{ labels }, 200],
  ] as const) {
    const secret = otherSecret();
    const { name } = secret.metadata;
    assert.equal((await server.request('POST', SECRETS, { ...secret, metadata: { name, ...metadata } })).code, 201);
    const { code, body } = await patch(name, issuance, 'system:serviceaccount:cert-manager:cert-manager');
    assert.equal(code, expected, body.message);
    if (code === 422) assert.match(body.message, /was not issued for the EtcdCluster/);
  }
});
