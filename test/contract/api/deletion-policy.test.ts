/** Tests against a real API server which EtcdClusters the admission policy allows to be deleted. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { ANNOTATIONS, API_VERSION, clusterLabels, LAST_SNAPSHOT_FINALIZER } from '../../../api/names.ts';
import type { Reason } from '../../../api/reasons.ts';
import { startTimeout } from '../../tools/timeout.ts';
import { type ApiResponse, type ApiServer, startApiServer } from './apiserver.ts';
import { convertXrd } from './definitions.ts';
import { applyPolicies } from './policy-waits.ts';

const root = join(import.meta.dirname, '../../..');
const CLUSTERS = `/apis/${API_VERSION}/namespaces/default/etcdclusters`;
const USER = 'jane';
const KIND = { apiVersion: API_VERSION, kind: 'EtcdCluster' };

let server: ApiServer;
let counter = 0;

/** Creates an EtcdCluster that has a condition with this reason, and returns its name. */
const clusterWith = async (reason: Reason, annotations: Record<string, string> = {}): Promise<string> => {
  const name = `d${++counter}`;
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

const remove = (name: string, propagationPolicy?: string, as = USER): Promise<ApiResponse> =>
  server.request('DELETE', `${CLUSTERS}/${name}`, { apiVersion: 'v1', kind: 'DeleteOptions', propagationPolicy }, as);

before(async () => {
  server = await startApiServer();
  await server.define(await convertXrd(join(root, 'xrds/etcdcluster.yaml')));
  await applyPolicies(server, 'runtime/size-policy.yaml', 'runtime/deletion-policy.yaml');
});
after(async () => {
  await server[Symbol.asyncDispose]();
});

test("an EtcdCluster with another operator's members cannot be deleted, because their volumes would be deleted too", async () => {
  const name = await clusterWith('ForeignMembers');
  for (const propagation of [undefined, 'Background', 'Foreground']) {
    const { code, body } = await remove(name, propagation);
    assert.equal(code, 422, `${propagation} ${body.message}`);
    assert.match(body.message, /--cascade=orphan/);
    assert.match(body.message, new RegExp(ANNOTATIONS.deleteForeign));
  }
});

test('such an EtcdCluster can be deleted with --cascade=orphan, or with the annotation that allows deleting the members', async () => {
  assert.equal((await remove(await clusterWith('ForeignMembers'), 'Orphan')).code, 200);
  const annotated = await clusterWith('ForeignMembers', { [ANNOTATIONS.deleteForeign]: '' });
  assert.equal((await remove(annotated)).code, 200);
});

test('an EtcdCluster cannot be deleted while its members are part of the cluster that it is taking over', async () => {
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
  // Once the takeover is confirmed, the first member may become a voter before the status shows it.
  const begun = await takingOver({ oldMembers: 1, voters: 0 });
  const consent = { spec: { takeover: { service: 'mydb', clusterID: 'c1' } } };
  assert.equal((await server.request('PATCH', `${CLUSTERS}/${begun}`, consent)).code, 200);
  assert.equal((await remove(begun)).code, 422);
});

test('any other EtcdCluster can be deleted', async () => {
  assert.equal((await remove(await clusterWith('Settled'))).code, 200);
});

test('a protected EtcdCluster cannot be deleted until its annotation is removed', async () => {
  const name = await clusterWith('Settled', { [ANNOTATIONS.protect]: 'true' });
  for (const propagation of [undefined, 'Background', 'Foreground', 'Orphan']) {
    const { code, body } = await remove(name, propagation);
    assert.equal(code, 422, `${propagation} ${body.message}`);
    assert.match(body.message, new RegExp(`EtcdCluster ${name} is protected.*${ANNOTATIONS.protect}`));
  }
  const removed = { metadata: { annotations: { [ANNOTATIONS.protect]: null } } };
  assert.equal((await server.request('PATCH', `${CLUSTERS}/${name}`, removed)).code, 200);
  assert.equal((await remove(name)).code, 200);
  assert.equal((await remove(await clusterWith('Settled', { [ANNOTATIONS.protect]: 'false' }))).code, 200);
});

test('a protected namespace cannot be deleted', async () => {
  const annotations = { [ANNOTATIONS.protect]: '' };
  const namespace = { metadata: { name: 'precious', annotations } };
  assert.equal((await server.request('POST', '/api/v1/namespaces', namespace)).code, 201);
  const { code, body } = await server.request('DELETE', '/api/v1/namespaces/precious', {}, USER);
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
  test(`deleting an EtcdCluster with storage ${what} ${warning === undefined ? 'gives no warning' : 'warns of permanent data loss'}`, async () => {
    const name = `w${++counter}`;
    const spec = { version: '3.6.16', ...(storage === undefined ? {} : { storage }) };
    const etcdCluster = { apiVersion: API_VERSION, kind: 'EtcdCluster', metadata: { name }, spec };
    assert.equal((await server.request('POST', CLUSTERS, etcdCluster)).code, 201);
    const { code, warnings } = await remove(name);
    assert.equal(code, 200);
    assert.match(warnings, warning ?? /^$/);
  });
}

test('a storage size that is too small for etcd is accepted with a warning', async () => {
  for (const [size, warns] of [
    [8, true],
    ['512m', true],
    ['8Mi', true],
    ['256Mi', false],
    ['8Gi', false],
    [8_000_000_000, false],
    [undefined, false],
  ] as const) {
    const object = { ...KIND, metadata: { name: 'sized' }, spec: { version: '3.6.16', storage: { size } } };
    const { code, warnings } = await server.request('POST', `${CLUSTERS}?dryRun=All`, object);
    assert.deepEqual([code, warnings.includes('check its unit')], [201, warns], String(size));
  }
});

test('deleting an EtcdCluster that waits for a final snapshot warns only if none can be taken', async () => {
  for (const [propagation, overrides, warning] of [
    ['Background', { storage: { medium: 'Memory' } }, /^$/],
    ['Foreground', { storage: { medium: 'Memory' } }, /^$/],
    ['Background', { storage: { retainFor: '0h' } }, /^$/],
    ['Background', { storage: { retainFor: '0h' }, replicas: 0 }, /volumes are deleted with it/],
  ] as const) {
    const metadata = { name: `w${++counter}`, finalizers: [LAST_SNAPSHOT_FINALIZER] };
    const spec = { version: '3.6.16', ...overrides };
    assert.equal((await server.request('POST', CLUSTERS, { ...KIND, metadata, spec })).code, 201);
    const { code, warnings } = await remove(metadata.name, propagation);
    assert.equal(code, 200);
    assert.match(warnings, warning);
  }
});

test('the garbage collector keeps the objects of a cluster that is deleted in the foreground until its last snapshot', async (t) => {
  const collector = 'system:kube-controller-manager';
  const PODS = '/api/v1/namespaces/default/pods';
  const createWithPod = async (name: string, finalizers: readonly string[]): Promise<void> => {
    const spec = { version: '3.6.16' };
    const { body } = await server.request('POST', CLUSTERS, { ...KIND, metadata: { name, finalizers }, spec });
    const ownerReferences = [{ ...KIND, name, uid: body.metadata.uid, controller: true, blockOwnerDeletion: true }];
    const metadata = { name, labels: clusterLabels(name), ownerReferences };
    const pod = await server.request('POST', PODS, { metadata, spec: { containers: [{ name: 'etcd', image: 'x' }] } });
    assert.equal(pod.code, 201, pod.body.message);
  };
  const waitUntil = async (what: string, holds: () => Promise<boolean>): Promise<void> => {
    const hasExpired = startTimeout(60_000);
    while (!(await holds())) {
      assert.ok(!hasExpired(), what);
      await pause(50);
    }
  };
  const isGone = async (path: string): Promise<boolean> => (await server.request('GET', path)).code === 404;
  const tryDelete = async (as: string) =>
    (await server.request('DELETE', `${PODS}/held?dryRun=All`, undefined, as)).code;

  await createWithPod('held', [LAST_SNAPSHOT_FINALIZER]);
  await createWithPod('plain', []);
  await waitUntil('the API server knows the cluster', async () => (await tryDelete(collector)) === 422);
  assert.equal(await tryDelete(USER), 200);
  for (const name of ['held', 'plain']) await remove(name, 'Foreground');

  const kubeconfig = JSON.parse(await readFile(server.kubeconfig, 'utf8'));
  kubeconfig.users[0].user.as = collector;
  await writeFile(`${server.kubeconfig}-collector`, JSON.stringify(kubeconfig));
  const flags = ['--controllers=garbagecollector', '--leader-elect=false', '--secure-port=0'];
  const controllers = spawn(
    server.binary('kube-controller-manager'),
    [`--kubeconfig=${server.kubeconfig}-collector`, ...flags],
    { stdio: ['ignore', 'ignore', 'pipe'] },
  );
  const ended = once(controllers, 'exit');
  t.after(async () => {
    controllers.kill('SIGKILL');
    await ended;
  });
  let log = '';
  controllers.stderr.on('data', (chunk) => {
    log += chunk;
  });

  await waitUntil('the cluster without the finalizer is deleted', () => isGone(`${CLUSTERS}/plain`));
  await waitUntil('the garbage collector is refused', async () => log.includes('waiting for its last snapshot'));
  assert.equal(await isGone(`${PODS}/held`), false);
  await server.request('PATCH', `${CLUSTERS}/held`, { metadata: { finalizers: ['foregroundDeletion'] } });
  await waitUntil('the cluster is deleted after its snapshot', () => isGone(`${CLUSTERS}/held`));
  assert.equal(await isGone(`${PODS}/held`), true);
});

test('the policy does not block the deletion of a namespace', async () => {
  const name = await clusterWith('ForeignMembers');
  // No controllers run here, so this namespace stays Terminating and keeps its objects. `default` cannot be deleted.
  const namespace = '/api/v1/namespaces/going';
  assert.equal((await server.request('POST', '/api/v1/namespaces', { metadata: { name: 'going' } })).code, 201);
  const { body } = await server.request('GET', `${CLUSTERS}/${name}`);
  const moved = { ...body, metadata: { name: 'c' } };
  const there = CLUSTERS.replace('/default/', '/going/');
  assert.equal((await server.request('POST', there, moved)).code, 201);
  await server.request('PATCH', `${there}/c/status`, { status: body.status });
  assert.equal((await server.request('DELETE', `${there}/c`, {}, USER)).code, 422);
  assert.equal((await server.request('DELETE', namespace)).code, 200);
  // The policy reads the namespace from a watch cache, so it sees the new state after a short delay.
  const hasExpired = startTimeout(30_000);
  while ((await server.request('DELETE', `${there}/c`, {}, USER)).code !== 200) {
    assert.ok(!hasExpired(), 'the policy allows the deletion');
    await pause(100);
  }
});
