/** A cluster that starts beside the volumes of a StatefulSet that ran etcd under the same name. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { isPreviousVolume } from '../../../runtime/core/bootstrap/previous-volumes.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { createHarness, type Harness, NAMESPACE } from '../support/harness.ts';

const NAMES = ['data-demo-0', 'data-demo-1'];
const labels = { 'app.kubernetes.io/name': 'etcd' };

const putVolumes = ({ store }: Harness): void => {
  for (const name of NAMES)
    store.put(resources.persistentvolumeclaims, { metadata: { name, namespace: NAMESPACE, labels } });
};

const start = async (t: TestContext): Promise<Harness> => {
  const harness = createHarness();
  t.after(() => harness.close());
  putVolumes(harness);
  harness.apply({ replicas: 1 });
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

const assertWaits = (harness: Harness): void =>
  assert.deepEqual(
    [reasonIfTrue(harness, 'Stalled'), reasonIfTrue(harness, 'Available'), harness.quorum?.status?.previousVolumes],
    ['VolumesExist', undefined, NAMES],
  );

const pauseAndResume = async (harness: Harness, meanwhile: () => void = () => undefined): Promise<void> => {
  harness.edit({ replicas: 0 });
  await harness.advance(60_000);
  meanwhile();
  harness.edit({ replicas: 1 });
  await harness.advance(120_000);
};

test('no member starts until they are deleted', async (t) => {
  const harness = await start(t);
  assertWaits(harness);
  assert.deepEqual(harness.pods, []);
  for (const name of NAMES)
    harness.store.forceRemove({ resource: resources.persistentvolumeclaims, namespace: NAMESPACE, name });
  await assertHealthy(harness);
});

test('a cluster that was told to ignore them resumes beside them without being told again', async (t) => {
  const harness = await start(t);
  harness.edit({ storage: { ifExists: 'Ignore' } });
  await assertHealthy(harness);
  harness.edit({ storage: { ifExists: null } });
  await pauseAndResume(harness);
  await assertHealthy(harness);
});

test('a paused cluster serves no client after another etcd has taken its name, until the user decides', async (t) => {
  const harness = createHarness();
  t.after(() => harness.close());
  harness.apply({ replicas: 1 });
  await harness.settled();
  await pauseAndResume(harness, () => putVolumes(harness));
  assertWaits(harness);
  await assert.rejects(harness.put('key', 'forked'));
  harness.edit({ storage: { ifExists: 'Ignore' } });
  await assertHealthy(harness);
});

test('a running cluster neither waits nor reports them', async (t) => {
  const harness = createHarness();
  t.after(() => harness.close());
  harness.apply({ replicas: 1 });
  await harness.settled();
  putVolumes(harness);
  harness.remove(resources.etcdquorums, 'demo');
  await assertHealthy(harness);
});
