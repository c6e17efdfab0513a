/** Tests against a real API server that users cannot write what only the operator should write. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { API_VERSION } from '../../../api/names.ts';
import { OPERATOR_ACCOUNTS } from '../../../functions/policy/admission.ts';
import { type ApiResponse, type ApiServer, startApiServer } from './apiserver.ts';
import { definitions } from './definitions.ts';
import { applyPolicies } from './policy-waits.ts';

const root = join(import.meta.dirname, '../../..');
const OBJECTS = `/apis/${API_VERSION}/namespaces/default`;
const [CROSSPLANE, RUNTIME] = OPERATOR_ACCOUNTS;
/** Any user can create a ServiceAccount with this name in their own namespace. */
const IMPOSTOR = 'system:serviceaccount:theirs:crossplane';

let server: ApiServer;
let counter = 0;

const object = (kind: string, spec: object): object => ({
  apiVersion: API_VERSION,
  kind,
  metadata: { name: `x-${++counter}` },
  spec,
});
const etcdCluster = (crossplane?: object): object =>
  object('EtcdCluster', { version: '3.6.16', ...(crossplane === undefined ? {} : { crossplane }) });
const member = (): object =>
  object('EtcdMember', {
    clusterName: 'demo',
    version: '3.6.16',
    storage: { medium: '', retention: 'Delete' },
    template: { metadata: {}, spec: { containers: [{ name: 'etcd', image: 'x' }] } },
  });

const create = (plural: string, body: object, as: string = IMPOSTOR): Promise<ApiResponse> =>
  server.request('POST', `${OBJECTS}/${plural}`, body, as);
const patch = (path: string, change: object, as: string = IMPOSTOR): Promise<ApiResponse> =>
  server.request('PATCH', `${OBJECTS}/${path}`, change, as);

const assertAllowed = (response: ApiResponse): string => {
  assert.ok(response.code === 200 || response.code === 201, response.body.message);
  return response.body.metadata.name;
};
const assertRejected = (response: ApiResponse, expected: RegExp): void => {
  assert.equal(response.code, 422, response.body.message);
  assert.match(response.body.message, expected);
};

before(async () => {
  server = await startApiServer();
  await server.define(...(await definitions(root)));
  await applyPolicies(server, 'policy/guard.yaml');
});
after(async () => {
  await server[Symbol.asyncDispose]();
});

test('a user can annotate an EtcdMember but cannot write its spec, which would let them run any Pod', async () => {
  assertRejected(await create('etcdmembers', member()), /only Crossplane writes this spec; change the EtcdCluster/);
  const name = assertAllowed(await create('etcdmembers', member(), CROSSPLANE));
  const template = {
    metadata: {},
    spec: { containers: [{ name: 'etcd', image: 'x', securityContext: { privileged: true } }] },
  };
  assertRejected(await patch(`etcdmembers/${name}`, { spec: { template } }), /only Crossplane writes this spec/);
  assertAllowed(await patch(`etcdmembers/${name}`, { metadata: { annotations: { a: 'b' } } }));
});

/** This server authorizes everyone, so test/e2e/deploy/isolation.test.ts covers the rejection. */
test('a user who can delete Pods, like the garbage collector, can remove finalizers and owners', async () => {
  const name = assertAllowed(await create('etcdmembers', member(), CROSSPLANE));
  const ownerReferences = [{ apiVersion: API_VERSION, kind: 'EtcdCluster', name: 'demo', uid: 'u' }];
  assertAllowed(await patch(`etcdmembers/${name}`, { metadata: { finalizers: ['a.b/c'], ownerReferences } }, RUNTIME));
  assertAllowed(await patch(`etcdmembers/${name}`, { metadata: { finalizers: null, ownerReferences: null } }));
});

test('a user cannot write an EtcdQuorum or an EtcdCertificateSet', async () => {
  const quorum = object('EtcdQuorum', { replicas: 1, version: '3.6.16', medium: '' });
  assertRejected(await create('etcdquorums', quorum), /only Crossplane writes this spec/);
  const name = assertAllowed(await create('etcdquorums', quorum, CROSSPLANE));
  assertAllowed(await patch(`etcdquorums/${name}`, { spec: { resourceRefs: [] } }, RUNTIME));
  assertRejected(
    await create('etcdcertificatesets', object('EtcdCertificateSet', { certificates: [] })),
    /only Crossplane/,
  );
});

test('a user cannot forge the status of an EtcdCluster', async () => {
  const name = assertAllowed(await create('etcdclusters', etcdCluster()));
  const path = `etcdclusters/${name}/status`;
  assertRejected(await patch(path, { status: { clusterID: 'abc' } }), /only Crossplane writes this status/);
  assertAllowed(await patch(path, { status: { clusterID: 'abc' } }, CROSSPLANE));
  assertAllowed(await patch(`etcdclusters/${name}`, { spec: { replicas: 1 } }));
});

const bypasses: readonly (readonly [string, object])[] = [
  ['an older revision', { compositionUpdatePolicy: 'Manual', compositionRevisionRef: { name: 'etcd-operator-old' } }],
  ['a revision by label', { compositionRevisionSelector: { matchLabels: { 'crossplane.io/composition-hash': 'x' } } }],
  ['another Composition', { compositionRef: { name: 'another' } }],
  ['another Composition by label', { compositionSelector: { matchLabels: { a: 'b' } } }],
];
for (const [what, crossplane] of bypasses) {
  test(`a user cannot bypass policies by selecting ${what}`, async () => {
    assertRejected(await create('etcdclusters', etcdCluster(crossplane)), /remove spec\.crossplane/);
    const name = assertAllowed(await create('etcdclusters', etcdCluster()));
    assertRejected(await patch(`etcdclusters/${name}`, { spec: { crossplane } }), /remove spec\.crossplane/);
    const chosen = assertAllowed(await create('etcdclusters', etcdCluster(crossplane), CROSSPLANE));
    assertAllowed(await patch(`etcdclusters/${chosen}`, { spec: { replicas: 1 } }));
  });
}

test('an EtcdCluster that was read from the API server can be reapplied', async () => {
  const crossplane = {
    compositionRef: { name: 'etcd-operator' },
    compositionRevisionRef: { name: 'etcd-operator-abc' },
    compositionUpdatePolicy: 'Automatic',
  };
  assertAllowed(await create('etcdclusters', etcdCluster(crossplane)));
});
