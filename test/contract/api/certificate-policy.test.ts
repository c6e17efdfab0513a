/** Tests against a real API server which cert-manager Certificates the admission policy lets the controller write. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { userCertificateName } from '../../../runtime/controllers/users/issuance.ts';
import { userCertificate } from '../../../runtime/core/users/certificate-request.ts';
import { type ApiServer, startApiServer } from './apiserver.ts';
import { applyPolicies } from './policy-waits.ts';

const CERTIFICATES = '/apis/cert-manager.io/v1/namespaces/default/certificates';
const RUNTIME = 'system:serviceaccount:etcd-operator-system:etcd-operator-runtime';

/** Stands in for cert-manager's CRD. It keeps every field, so that only the policy rejects any. */
const DEFINITION = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'certificates.cert-manager.io' },
  spec: {
    group: 'cert-manager.io',
    scope: 'Namespaced',
    names: { kind: 'Certificate', plural: 'certificates' },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
      },
    ],
  },
};

let server: ApiServer;
let counter = 0;

const own = (commonName?: string) => {
  const cluster = `c${++counter}`;
  return userCertificate({
    namespace: 'default',
    cluster,
    quorum: { uid: 'q', controllerUID: 'c' },
    name: userCertificateName(cluster, commonName),
    commonName,
    options: {
      issuerRef: { group: 'cert-manager.io', kind: 'Issuer', name: 'ca' },
      duration: '48h',
      renewBefore: '8h',
    },
    ca: 'ab'.repeat(32),
  });
};
const create = (object: object) => server.request('POST', CERTIFICATES, object, RUNTIME);

before(async () => {
  server = await startApiServer();
  // The policy comes first, because the operator may be installed before cert-manager.
  await applyPolicies(server, 'runtime/certificate-policy.yaml');
  await server.define(DEFINITION);
});
after(async () => {
  await server[Symbol.asyncDispose]();
});

test('the controller may create, update and delete the Certificates of EtcdUsers', async () => {
  for (const certificate of [own(), own('db/app.v2')]) {
    const path = `${CERTIFICATES}/${certificate.metadata.name}`;
    const created = await create(certificate);
    assert.equal(created.code, 201, created.body.message);
    const changed = await server.request('PATCH', path, { spec: { duration: '72h' } }, RUNTIME);
    assert.equal(changed.code, 200, changed.body.message);
    assert.equal((await server.request('PATCH', path, { spec: { isCA: true } }, RUNTIME)).code, 422);
    assert.equal((await server.request('DELETE', path, undefined, RUNTIME)).code, 200);
  }
});

const wrong: readonly (readonly [string, object, RegExp])[] = [
  ['a CA', { isCA: true }, /only client certificates/],
  ['a server certificate', { usages: ['client auth', 'server auth'] }, /only client certificates/],
  ['a certificate with the default usages', { usages: [] }, /only client certificates/],
  ['a literal subject', { literalSubject: 'CN=root' }, /only client certificates/],
  ['an organization', { subject: { organizations: ['system:masters'] } }, /only client certificates/],
  ['an IP address', { ipAddresses: ['10.96.0.1'] }, /only client certificates/],
  ['annotations on the Secret', { secretTemplate: { annotations: { a: 'b' } } }, /only client certificates/],
  ['the common name root', { commonName: 'root' }, /only the common name/],
  ['the DNS name of a peer', { dnsNames: ['demo.default.svc'] }, /only the common name/],
  ['a DNS name in another namespace', { dnsNames: ['ca-ab.users.demo-client.prod.svc'] }, /only the common name/],
  ['another Secret', { secretName: 'demo-server-tls' }, /must be named <certificate>-tls/],
];
for (const [what, change, why] of wrong) {
  test(`the controller may not request ${what}`, async () => {
    const certificate = own('db/app');
    const { code, body } = await create({ ...certificate, spec: { ...certificate.spec, ...change } });
    assert.equal(code, 422, body.message);
    assert.match(body.message, why);
  });
}

test("the controller may not give a Certificate the name of a cluster's own", async () => {
  const { metadata, spec, ...rest } = own();
  const name = `${metadata.name}-server`;
  const { body } = await create({
    ...rest,
    metadata: { ...metadata, name },
    spec: { ...spec, secretName: `${name}-tls` },
  });
  assert.match(body.message, /may write only Certificates that are named/);
});

test('the controller may not create, adopt or delete other Certificates, which other users may write', async () => {
  const { metadata, ...rest } = own();
  const path = `${CERTIFICATES}/${metadata.name}`;
  const other = { ...rest, metadata: { name: metadata.name } };
  assert.equal((await create(other)).code, 422);
  assert.equal((await server.request('POST', CERTIFICATES, other)).code, 201);
  assert.equal((await server.request('PATCH', path, { metadata: { labels: metadata.labels } }, RUNTIME)).code, 422);
  assert.equal((await server.request('DELETE', path, undefined, RUNTIME)).code, 422);
  assert.equal((await server.request('DELETE', path)).code, 200);
});
