/** Tests against a real API server what the admission policy lets the controller write to an EtcdCluster. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { API_VERSION, LAST_SNAPSHOT_FINALIZER } from '../../../api/names.ts';
import { type ApiServer, startApiServer } from './apiserver.ts';
import { convertXrd } from './definitions.ts';
import { applyPolicies } from './policy-waits.ts';

const root = join(import.meta.dirname, '../../..');
const CLUSTERS = `/apis/${API_VERSION}/namespaces/default/etcdclusters`;
const RUNTIME = 'system:serviceaccount:etcd-operator-system:etcd-operator-runtime';
const CROSSPLANE_FINALIZER = 'composite.apiextensions.crossplane.io';

let server: ApiServer;

const patch = (change: object, as = RUNTIME) => server.request('PATCH', `${CLUSTERS}/demo`, change, as);

before(async () => {
  server = await startApiServer();
  await server.define(await convertXrd(join(root, 'xrds/etcdcluster.yaml')));
  await applyPolicies(server, 'runtime/claim-policy.yaml');
  const etcdCluster = {
    apiVersion: API_VERSION,
    kind: 'EtcdCluster',
    metadata: { name: 'demo', finalizers: [CROSSPLANE_FINALIZER] },
    spec: { version: '3.6.16', replicas: 1 },
  };
  const created = await server.request('POST', CLUSTERS, etcdCluster);
  assert.equal(created.code, 201, created.body.message);
});
after(async () => {
  await server[Symbol.asyncDispose]();
});

test('the controller may add and remove its finalizer', async () => {
  for (const finalizers of [[CROSSPLANE_FINALIZER, LAST_SNAPSHOT_FINALIZER], [CROSSPLANE_FINALIZER]]) {
    const { code, body } = await patch({ metadata: { finalizers } });
    assert.equal(code, 200, body.message);
  }
});

test('the controller may not write anything else to an EtcdCluster, but other users may', async () => {
  const spec = { spec: { replicas: 3 } };
  for (const change of [
    spec,
    { metadata: { finalizers: [] } },
    { metadata: { labels: { team: 'a' } } },
    { metadata: { annotations: { team: 'a' } } },
  ]) {
    const { code, body } = await patch(change);
    assert.equal(code, 422, JSON.stringify(change));
    assert.match(body.message, /only its finalizer/);
  }
  const byUser = await patch(spec, 'jane');
  assert.equal(byUser.code, 200, byUser.body.message);
});

test('the controller may write the status, and changes nothing else through that subresource', async () => {
  const change = {
    metadata: { labels: { team: 'a' }, finalizers: [] },
    spec: { replicas: 5 },
    status: { leader: 'demo-1' },
  };
  const { code, body } = await server.request('PATCH', `${CLUSTERS}/demo/status`, change, RUNTIME);
  assert.equal(code, 200, body.message);
  assert.equal(body.status.leader, 'demo-1');
  assert.notEqual(body.spec.replicas, 5);
  assert.deepEqual([body.metadata.labels, body.metadata.finalizers], [undefined, [CROSSPLANE_FINALIZER]]);
});
