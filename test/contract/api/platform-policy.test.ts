/**
 * Tests against a real API server that a tenant gains nothing through a platform's own Composition. This server
 * authorizes everyone, so Crossplane has every permission on Pods here.
 *
 * On a shared server, the guard stays installed, so this file must sort after those that write a status.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { API_VERSION, LABELS } from '../../../api/names.ts';
import { OPERATOR_ACCOUNTS } from '../../../functions/policy/admission.ts';
import { policy } from '../../../functions/policy/policy.fixture.ts';
import { type ApiResponse, type ApiServer, startApiServer } from './apiserver.ts';
import { definitions } from './definitions.ts';
import { store } from './policy-values.ts';
import { applyPolicies, waitForRejection } from './policy-waits.ts';

const NAMESPACE = 'composed';
const POLICIES = `/apis/${API_VERSION}/etcdpolicies`;
const [CROSSPLANE] = OPERATOR_ACCOUNTS;
const PLATFORM = { apiVersion: 'platform.example.org/v1', kind: 'EtcdCluster' };
const OURS = { apiVersion: API_VERSION, kind: 'EtcdCluster' };

let server: ApiServer;
let counter = 0;

const pathOf = (kind: string, name: string): string =>
  `/apis/${API_VERSION}/namespaces/${NAMESPACE}/${kind.toLowerCase()}s/${name}`;

/** Applies an object as Crossplane does for a composite resource of this kind. */
const compose = (parent: object, kind: string, spec: object, metadata: object = {}): Promise<ApiResponse> => {
  const ownerReferences = [{ ...parent, name: 'app', uid: 'app', controller: true }];
  const object = {
    apiVersion: API_VERSION,
    kind,
    metadata: { name: `c${++counter}`, ownerReferences, ...metadata },
    spec,
  };
  return server.apply(
    pathOf(kind, object.metadata.name),
    'apiextensions.crossplane.io/composed/1f',
    object,
    CROSSPLANE,
  );
};

const cluster = (spec: object = {}, metadata: object = {}): Promise<ApiResponse> =>
  compose(PLATFORM, 'EtcdCluster', { version: '3.6.16', ...spec }, metadata);

const assertAllowed = ({ code, body }: ApiResponse): void => assert.ok(code < 300, body.message);
const assertRejected = ({ code, body }: ApiResponse, expected: RegExp): void => {
  assert.ok(code >= 400, 'the request was accepted');
  assert.match(body.message, expected);
};

const schedule = (endpoint: string) => ({
  clusterRef: { name: 'demo' },
  schedule: '0 * * * *',
  destination: store({ endpoint }),
});

before(async () => {
  server = await startApiServer();
  await server.define(...(await definitions(join(import.meta.dirname, '../../..'))));
  await applyPolicies(server, 'policy/admission.gen.yaml', 'policy/guard.yaml');
  await server.request('POST', '/api/v1/namespaces', { metadata: { name: NAMESPACE } });
  const match = { namespaces: { matchLabels: { 'kubernetes.io/metadata.name': NAMESPACE } } };
  const limits = { replicas: [3], storeEndpoints: ['https://s3.example'], metadata: [] };
  assertAllowed(await server.request('POST', POLICIES, policy(NAMESPACE, { match, limits })));
  await waitForRejection(() => cluster({ replicas: 5 }));
});
after(async () => {
  await server.request('DELETE', `${POLICIES}/${NAMESPACE}`);
  await server[Symbol.asyncDispose]();
});

test("a policy's limits hold for what a platform composes, but not for what an EtcdCluster composes", async () => {
  assertAllowed(await cluster({}, { name: 'limited' }));
  assertRejected(await cluster({ replicas: 5 }, { name: 'limited' }), /does not allow: spec\.replicas 5/);
  const user = { clusterRef: { name: 'demo' }, permissions: [{ prefix: '/a/', access: 'Read' }] };
  assertAllowed(await compose(PLATFORM, 'EtcdUser', user));
  assertRejected(await compose(PLATFORM, 'EtcdUser', { ...user, secret: { labels: { a: 'b' } } }), /does not allow/);
  const elsewhere = schedule('https://other.example');
  assertRejected(await compose(PLATFORM, 'EtcdSnapshotSchedule', elsewhere), /does not allow: store endpoint/);
  assertAllowed(await compose(OURS, 'EtcdSnapshotSchedule', elsewhere));
});

test('in Audit mode, only a user who can create Pods may name another image or a ServiceAccount', async () => {
  const name = `${NAMESPACE}-audit`;
  const match = { namespaces: { matchLabels: { 'kubernetes.io/metadata.name': NAMESPACE } } };
  const limits = { imageRepositories: ['mirror.example/etcd'], serviceAccounts: ['backups'], priorityClasses: [] };
  const custom = { image: { repository: 'other.example/etcd' } };
  const as = (serviceAccountName: string) => store({ endpoint: 'https://s3.example', serviceAccountName });
  assertAllowed(await cluster(custom, { name: 'earlier' }));
  assertAllowed(await server.request('POST', POLICIES, policy(name, { mode: 'Audit', match, limits })));
  try {
    assertRejected(
      await waitForRejection(() => cluster(custom)),
      /does not allow without permission to create Pods: spec\.image\.repository other\.example\/etcd \(allowed: mirror/,
    );
    const clusterRef = { name: 'demo' };
    for (const [kind, spec] of Object.entries({
      EtcdCluster: { version: '3.6.16', backup: { destination: as('admin') } },
      EtcdSnapshot: { clusterRef, destination: as('admin') },
      EtcdSnapshotSchedule: { clusterRef, schedule: '0 * * * *', destination: as('admin') },
    }))
      assertRejected(await waitForRejection(() => compose(PLATFORM, kind, spec)), /store ServiceAccount admin/);

    const allowed = { image: { repository: 'mirror.example/etcd' }, backup: { destination: as('backups') } };
    assertAllowed(await cluster({ ...allowed, priorityClassName: 'high' }, { name: 'audited' }));
    assertRejected(await waitForRejection(() => cluster(custom, { name: 'audited' })), /image\.repository/);
    assertAllowed(await cluster({ ...custom, priorityClassName: 'high' }, { name: 'earlier' }));
    const own = { ...OURS, metadata: { name: 'by-an-admin' }, spec: { version: '3.6.16', ...custom } };
    assertAllowed(await server.request('POST', pathOf('EtcdCluster', ''), own));
  } finally {
    await server.request('DELETE', `${POLICIES}/${name}`);
  }
});

test("the guards hold for what a platform composes, whatever Crossplane's permissions", async () => {
  const quorum = { replicas: 1, version: '3.6.16', medium: '' };
  assertRejected(await compose(PLATFORM, 'EtcdQuorum', quorum), /only Crossplane writes this spec/);
  assertAllowed(await compose(OURS, 'EtcdQuorum', quorum));
  assertRejected(
    await cluster({ takeover: { statefulSet: 'old', service: 'old' } }),
    /spec\.takeover removes the members/,
  );
  assertRejected(await cluster({ crossplane: { compositionRef: { name: 'other' } } }), /another Composition/);
  assertAllowed(await cluster({}, { name: 'running' }));
  const paused = { name: 'running', annotations: { 'crossplane.io/paused': 'true' } };
  assertRejected(await cluster({}, paused), /keeps policies from this cluster/);
  const labels = { [LABELS.generated]: 'true' };
  const labelled = await compose(PLATFORM, 'EtcdSnapshotSchedule', schedule('https://s3.example'), { labels });
  assertRejected(labelled, /permission to create Pods/);
});

test('Crossplane still reconciles an EtcdCluster that a platform has composed', async () => {
  assertAllowed(await cluster({}, { name: 'child' }));
  const path = pathOf('EtcdCluster', 'child');
  const resourceRefs = [{ apiVersion: API_VERSION, kind: 'EtcdQuorum', name: 'child' }];
  const own = (at: string, fields: object) =>
    server.apply(
      at,
      'apiextensions.crossplane.io/composite',
      { ...OURS, metadata: { name: 'child' }, ...fields },
      CROSSPLANE,
    );
  assertAllowed(await own(path, { spec: { crossplane: { resourceRefs } } }));
  assertAllowed(await own(`${path}/status`, { status: { clusterID: 'abc' } }));
  assertAllowed(await cluster({ options: { logLevel: 'warn' } }, { name: 'child' }));
});
