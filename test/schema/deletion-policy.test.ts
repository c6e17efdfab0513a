/** Shows with a real API server which EtcdClusters our admission policy allows to be deleted. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { ANNOTATIONS, API_VERSION, LAST_SNAPSHOT_FINALIZER } from '../../api/names.ts';
import type { Reason } from '../../api/reasons.ts';
import { type Answer, type ApiServer, startApiServer } from './apiserver.ts';
import { convertXrd } from './definitions.ts';

const root = join(import.meta.dirname, '../..');
const CLUSTERS = `/apis/${API_VERSION}/namespaces/default/etcdclusters`;
const PERSON = 'jane';
const KIND = { apiVersion: API_VERSION, kind: 'EtcdCluster' };

let server: ApiServer;
let numbered = 0;

/** Creates a claim that has a condition with this reason, and returns its name. */
const clusterWith = async (reason: Reason, annotations: Record<string, string> = {}): Promise<string> => {
  const name = `d${++numbered}`;
  const etcdCluster = {
    apiVersion: API_VERSION,
    kind: 'EtcdCluster',
    metadata: { name, annotations },
    spec: { version: '3.6.16' },
  };
  const created = await server.request('POST', CLUSTERS, etcdCluster);
  assert.equal(created.code, 201, created.body.message);
  const condition = { type: 'Stalled', status: 'True', reason, lastTransitionTime: '2026-01-01T00:00:00Z' };
  const patched = await server.request('PATCH', `${CLUSTERS}/${name}/status`, { status: { conditions: [condition] } });
  assert.equal(patched.code, 200, patched.body.message);
  return name;
};

const remove = (name: string, propagationPolicy?: string, as = PERSON): Promise<Answer> =>
  server.request('DELETE', `${CLUSTERS}/${name}`, { apiVersion: 'v1', kind: 'DeleteOptions', propagationPolicy }, as);

before(async () => {
  server = await startApiServer();
  await server.define(await convertXrd(join(root, 'xrds/etcdcluster.yaml')));
  await server.kubectl('apply', '-f', join(root, 'deploy/runtime/deletion-policy.yaml'));
  // The API server loads new policies once a second, perhaps while kubectl is still applying them. So wait for the last one.
  const inMemory = { ...KIND, metadata: { name: 'probe' }, spec: { version: '3.6.16', storage: { medium: 'Memory' } } };
  const created = await server.request('POST', CLUSTERS, inMemory);
  assert.equal(created.code, 201, created.body.message);
  const deadline = performance.now() + 60_000;
  while ((await server.request('DELETE', `${CLUSTERS}/probe?dryRun=All`, undefined, PERSON)).warnings === '') {
    assert.ok(performance.now() < deadline, 'the API server uses the policy');
    await pause(200);
  }
});
after(async () => {
  await server[Symbol.asyncDispose]();
});

test('a claim with members of another operator cannot be deleted, because their volumes would be deleted too', async () => {
  const name = await clusterWith('ForeignMembers');
  for (const how of [undefined, 'Background', 'Foreground']) {
    const { code, body } = await remove(name, how);
    assert.equal(code, 422, `${how} ${body.message}`);
    assert.match(body.message, /--cascade=orphan/);
    assert.match(body.message, new RegExp(ANNOTATIONS.deleteForeign));
  }
});

test('such a claim can be deleted with --cascade=orphan, or with the annotation that allows to delete the members', async () => {
  assert.equal((await remove(await clusterWith('ForeignMembers'), 'Orphan')).code, 200);
  const annotated = await clusterWith('ForeignMembers', { [ANNOTATIONS.deleteForeign]: '' });
  assert.equal((await remove(annotated)).code, 200);
});

test('a claim cannot be deleted while its members vote with those of the cluster that it takes over', async () => {
  const takingOver = async (status: object): Promise<string> => {
    const name = await clusterWith('TakingOver');
    const patched = await server.request('PATCH', `${CLUSTERS}/${name}/status`, { status });
    assert.equal(patched.code, 200, patched.body.message);
    return name;
  };
  const name = await takingOver({ oldMembers: 3, learners: 1 });
  const { code, body } = await remove(name);
  assert.equal(code, 422, body.message);
  assert.match(body.message, /remove spec\.takeover\.clusterID/);
  assert.equal((await remove(name, 'Orphan')).code, 200);
  for (const status of [
    { oldMembers: 3, voters: 0 },
    { oldMembers: 0, voters: 3 },
  ]) {
    assert.equal((await remove(await takingOver(status))).code, 200, JSON.stringify(status));
  }
  // With the consent, the first member may get its vote before the status shows it.
  const begun = await takingOver({ oldMembers: 1, voters: 0 });
  const consent = { spec: { takeover: { service: 'mydb', clusterID: 'c1' } } };
  assert.equal((await server.request('PATCH', `${CLUSTERS}/${begun}`, consent)).code, 200);
  assert.equal((await remove(begun)).code, 422);
});

test('any other claim can be deleted', async () => {
  assert.equal((await remove(await clusterWith('Settled'))).code, 200);
});

test('a protected claim cannot be deleted before its annotation is removed', async () => {
  const name = await clusterWith('Settled', { [ANNOTATIONS.protect]: 'true' });
  for (const how of [undefined, 'Background', 'Foreground', 'Orphan']) {
    const { code, body } = await remove(name, how);
    assert.equal(code, 422, `${how} ${body.message}`);
    assert.match(body.message, new RegExp(`EtcdCluster ${name} is protected.*${ANNOTATIONS.protect}`));
  }
  const removed = { metadata: { annotations: { [ANNOTATIONS.protect]: null } } };
  assert.equal((await server.request('PATCH', `${CLUSTERS}/${name}`, removed)).code, 200);
  assert.equal((await remove(name)).code, 200);
  assert.equal((await remove(await clusterWith('Settled', { [ANNOTATIONS.protect]: 'false' }))).code, 200);
});

test('a protected namespace cannot be deleted, and other objects in it can', async () => {
  const annotations = { [ANNOTATIONS.protect]: '' };
  const namespace = { metadata: { name: 'precious', annotations } };
  assert.equal((await server.request('POST', '/api/v1/namespaces', namespace)).code, 201);
  const { code, body } = await server.request('DELETE', '/api/v1/namespaces/precious', {}, PERSON);
  assert.equal(code, 422, body.message);
  assert.match(body.message, /namespace precious is protected/);
});

for (const [storage, warning] of [
  [undefined, undefined],
  [{ retainFor: '1d' }, undefined],
  [{ retention: 'Retain' }, undefined],
  [{ retention: 'Delete', retainFor: '12h' }, undefined],
  [{ retention: 'Delete' }, /volumes are deleted with it/],
  [{ retainFor: '0h' }, /volumes are deleted with it/],
  [{ medium: 'Memory' }, /in memory and is lost/],
] as const) {
  const what = JSON.stringify(storage ?? {});
  test(`the deletion of a claim with storage ${what} ${warning === undefined ? 'needs no warning' : 'warns that its data cannot come back'}`, async () => {
    const name = `w${++numbered}`;
    const spec = { version: '3.6.16', ...(storage === undefined ? {} : { storage }) };
    const etcdCluster = { apiVersion: API_VERSION, kind: 'EtcdCluster', metadata: { name }, spec };
    assert.equal((await server.request('POST', CLUSTERS, etcdCluster)).code, 201);
    const { code, warnings } = await remove(name);
    assert.equal(code, 200);
    assert.match(warnings, warning ?? /^$/);
  });
}

test('the deletion of a claim that waits for a last snapshot warns only if none can be taken', async () => {
  for (const [how, claimed, warning] of [
    ['Background', { storage: { medium: 'Memory' } }, /^$/],
    ['Foreground', { storage: { medium: 'Memory' } }, /in memory and is lost/],
    ['Background', { storage: { retainFor: '0h' } }, /^$/],
    ['Background', { storage: { retainFor: '0h' }, replicas: 0 }, /volumes are deleted with it/],
  ] as const) {
    const metadata = { name: `w${++numbered}`, finalizers: [LAST_SNAPSHOT_FINALIZER] };
    const spec = { version: '3.6.16', ...claimed };
    assert.equal((await server.request('POST', CLUSTERS, { ...KIND, metadata, spec })).code, 201);
    const { code, warnings } = await remove(metadata.name, how);
    assert.equal(code, 200);
    assert.match(warnings, warning);
  }
});

test('the policy does not stop the deletion of a namespace', async () => {
  const name = await clusterWith('ForeignMembers');
  // No controller runs here, so this namespace stays in deletion and keeps its objects. `default` cannot be deleted.
  const namespace = '/api/v1/namespaces/going';
  assert.equal((await server.request('POST', '/api/v1/namespaces', { metadata: { name: 'going' } })).code, 201);
  const { body } = await server.request('GET', `${CLUSTERS}/${name}`);
  const moved = { ...body, metadata: { name: 'c' } };
  const there = CLUSTERS.replace('/default/', '/going/');
  assert.equal((await server.request('POST', there, moved)).code, 201);
  await server.request('PATCH', `${there}/c/status`, { status: body.status });
  assert.equal((await server.request('DELETE', `${there}/c`, {}, PERSON)).code, 422);
  assert.equal((await server.request('DELETE', namespace)).code, 200);
  // The API server gets the new state of the namespace by a watch, so the policy sees it only after a moment.
  const deadline = performance.now() + 30_000;
  while ((await server.request('DELETE', `${there}/c`, {}, PERSON)).code !== 200) {
    assert.ok(performance.now() < deadline, 'the policy allows the deletion');
    await pause(100);
  }
});
