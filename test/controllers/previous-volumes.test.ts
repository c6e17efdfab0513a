/** A new cluster beside the volumes of a StatefulSet that ran etcd under the same name. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { isPreviousVolume } from '../../runtime/core/bootstrap/previous-volumes.ts';
import { resources } from '../../runtime/ports/kube.ts';
import { createHarness, type Harness, NAMESPACE } from './harness.ts';

const NAMES = ['data-demo-0', 'data-demo-1'];
const labels = { 'app.kubernetes.io/name': 'etcd' };

const putVolumes = ({ store }: Harness): void => {
  for (const name of NAMES)
    store.put(resources.persistentvolumeclaims, { metadata: { name, namespace: NAMESPACE, labels } });
};

const start = async (t: TestContext, storage: object = {}): Promise<Harness> => {
  const harness = createHarness();
  t.after(() => harness.close());
  putVolumes(harness);
  harness.apply({ replicas: 1, storage });
  await harness.advance(120_000);
  return harness;
};

const reasonIfTrue = ({ quorum }: Harness, type: string) =>
  quorum?.status?.conditions?.find((condition) => condition.type === type && condition.status === 'True')?.reason;

const assertHealthy = async (harness: Harness): Promise<void> => {
  await harness.advance(120_000);
  assert.deepEqual(
    [reasonIfTrue(harness, 'Ready'), reasonIfTrue(harness, 'Degraded'), harness.quorum?.status?.previousVolumes],
    ['QuorumHealthy', undefined, undefined],
  );
};

test('only the volumes of an etcd StatefulSet with the same name count', () => {
  for (const [cluster, name, labelled, expected] of [
    ['db', 'data-db-0', true, true],
    ['db', 'etcd-data-db-12', false, true],
    ['db-etcd', 'data-db-etcd-0', false, true],
    ['db', 'data-db-0', false, false],
    ['etcd', 'data-milvus-etcd-0', true, false],
    ['db', 'data-db-new-0', true, false],
    ['db', 'db-0', true, false],
  ] as const)
    assert.equal(isPreviousVolume(cluster, { name, labels: labelled ? labels : {} }), expected, name);
});

test('a cluster that started empty reports them until they are deleted', async (t) => {
  const harness = await start(t);
  assert.equal(reasonIfTrue(harness, 'Degraded'), 'VolumesExist');
  assert.deepEqual(harness.quorum?.status?.previousVolumes, NAMES);
  assert.equal(harness.events.filter(({ reason }) => reason === 'VolumesExist').length, 1);
  for (const name of NAMES)
    harness.store.forceRemove({ resource: resources.persistentvolumeclaims, namespace: NAMESPACE, name });
  await assertHealthy(harness);
});

test('Ignore ends the report', async (t) => {
  const harness = await start(t);
  harness.edit({ storage: { ifExists: 'Ignore' } });
  await assertHealthy(harness);
});

test('with Wait, no member starts until the user has decided', async (t) => {
  const harness = await start(t, { ifExists: 'Wait' });
  assert.equal(reasonIfTrue(harness, 'Stalled'), 'VolumesExist');
  assert.deepEqual([harness.quorum?.status?.previousVolumes, harness.pods.length], [NAMES, 0]);
  harness.edit({ storage: { ifExists: 'Ignore' } });
  await assertHealthy(harness);
});

test('a cluster that has its own data neither waits nor reports them', async (t) => {
  const harness = createHarness();
  t.after(() => harness.close());
  harness.apply({ replicas: 1, storage: { ifExists: 'Wait' } });
  await harness.settled();
  putVolumes(harness);
  harness.remove(resources.etcdquorums, 'demo');
  await assertHealthy(harness);
});
