/**
 * Tests that the real ReplicaSet controller adopts the running members of a cluster that is migrating away from this
 * operator, without starting duplicates. No kubelet runs here, so the Pods' status is faked.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import type { Pod } from 'kubernetes-types/core/v1.js';
import { manifests } from '../../../kubectl/commands/manifests/command.ts';
import { runAs } from '../../../kubectl/commands/user.fixture.ts';
import type { Stored } from '../../../runtime/ports/kube.ts';
import { eventually, notYet } from '../../e2e/support/eventually.ts';
import { createHarness, NAMESPACE } from '../../simulated/support/harness.ts';
import { type ApiServer, startApiServer } from './apiserver.ts';

const PATH = `/api/v1/namespaces/${NAMESPACE}`;
let server: ApiServer;

before(async () => {
  server = await startApiServer();
});
after(async () => {
  await server[Symbol.asyncDispose]();
});

/** Creates the Pod as it would be after `kubectl delete etcdcluster --cascade=orphan`. */
const createOrphanedPod = async ({ metadata: { name, labels, annotations }, spec }: Stored<Pod>): Promise<void> => {
  const pod = { metadata: { name, labels, annotations }, spec: { ...spec, nodeName: 'somewhere' } };
  const { code, body } = await server.request('POST', `${PATH}/pods`, pod);
  assert.equal(code, 201, body.message);
  const status = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] };
  await server.request('PATCH', `${PATH}/pods/${name}/status`, { status });
};

/** The owning ReplicaSet and the hostname of each Pod. */
const owned = async (): Promise<string[]> => {
  const { body } = await server.request('GET', `${PATH}/pods`);
  return (body.items as Stored<Pod>[]).map(
    ({ metadata, spec }) => `${metadata.ownerReferences?.[0]?.name} ${spec?.hostname}`,
  );
};

it('ReplicaSets adopt the running Pods and recreate a deleted one with the same hostname', async (t) => {
  const harness = createHarness();
  t.after(() => harness.close());
  harness.apply({ replicas: 3 });
  await harness.settled();
  const { output } = await runAs(harness, manifests, { name: 'demo' });
  const pods = [...harness.pods];

  await server.request('POST', '/api/v1/namespaces', { metadata: { name: NAMESPACE } });
  // The API server rejects Pods in a namespace without this ServiceAccount, which another controller would normally
  // create.
  await server.request('POST', `${PATH}/serviceaccounts`, { metadata: { name: 'default' } });
  for (const pod of pods) await createOrphanedPod(pod);

  const directory = await mkdtemp(join(tmpdir(), 'leaving-'));
  t.after(() => rm(directory, { recursive: true }));
  await writeFile(join(directory, 'demo.yaml'), output);
  await server.kubectl('apply', '--server-side', '-f', join(directory, 'demo.yaml'));
  const controllers = spawn(
    server.binary('kube-controller-manager'),
    ['--kubeconfig', server.kubeconfig, '--controllers=replicaset', '--leader-elect=false', '--secure-port=0'],
    { stdio: 'ignore' },
  );
  const ended = once(controllers, 'exit');
  t.after(async () => {
    controllers.kill('SIGKILL');
    await ended;
  });

  const wanted = pods.map(({ metadata: { name } }, at) => `demo-${at} ${name}`);
  const isOwned = () =>
    eventually(
      'each Pod has its ReplicaSet',
      async () => {
        const found = await owned();
        if (found.toSorted().join() !== wanted.join()) notYet(found.join());
      },
      { deadlineMs: 60_000 },
    );
  await isOwned();
  const names = async (): Promise<string[]> =>
    (await server.request('GET', `${PATH}/pods`)).body.items.map((pod: Stored<Pod>) => pod.metadata.name);
  assert.deepEqual(
    await names(),
    pods.map(({ metadata }) => metadata.name),
  );

  await server.request('DELETE', `${PATH}/pods/${pods[0]?.metadata.name}`, { gracePeriodSeconds: 0 });
  await isOwned();
  assert.ok(!(await names()).includes(pods[0]?.metadata.name ?? ''));
});
