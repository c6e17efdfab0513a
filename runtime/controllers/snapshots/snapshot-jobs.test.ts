import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Job } from 'kubernetes-types/batch/v1.js';
import type { EtcdSnapshot } from '../../../api/generated/etcdsnapshot.gen.ts';
import { kubeInProcess } from '../../../test/tools/fakes/fake-kube-in-process.ts';
import { fakeKubeStore } from '../../../test/tools/fakes/fake-kube-store.ts';
import { type KubeObject, resources, type Stored } from '../../ports/kube.ts';
import { getOwnedJob, listJobPods, type SnapshotContext } from './snapshot-jobs.ts';

const { signal } = new AbortController();
const owner = (kind: string, uid: string, controller = true) => [
  { apiVersion: 'v1', kind, name: 'a', uid, controller },
];
const object = <T extends KubeObject>(uid: string, ownerReferences?: object[]) =>
  ({ metadata: { name: uid, namespace: 'ns', uid, resourceVersion: '1', ownerReferences } }) as unknown as Stored<T>;

test('lists only the Pods that the Job controls, not others with its label', async () => {
  const store = fakeKubeStore();
  for (const [name, ownerReferences] of [
    ['own', owner('Job', 'job')],
    ['labelled', undefined],
    ['of-another-job', owner('Job', 'other')],
    ['not-controlled', owner('Job', 'job', false)],
    ['of-another-kind', owner('ReplicaSet', 'job')],
  ] as const) {
    const labels = { 'batch.kubernetes.io/controller-uid': 'job' };
    store.put(resources.pods, { metadata: { name, namespace: 'ns', labels, ownerReferences } } as never);
  }
  const ctx = { kube: kubeInProcess(store).kube } as unknown as SnapshotContext;
  const pods = await listJobPods(ctx, object<Job>('job'), signal);
  assert.deepEqual(
    pods.map(({ metadata }) => metadata.name),
    ['own'],
  );
});

test('finds only a Job that the EtcdSnapshot controls', () => {
  const found = (job: Stored<Job>) =>
    getOwnedJob(
      { caches: { jobs: { get: () => job } } } as unknown as SnapshotContext,
      object<EtcdSnapshot>('snapshot'),
      'x',
    );
  const own = object<Job>('job', owner('EtcdSnapshot', 'snapshot'));
  assert.equal(found(own), own);
  for (const references of [
    undefined,
    owner('EtcdSnapshot', 'earlier'),
    owner('EtcdSnapshot', 'snapshot', false),
    owner('ConfigMap', 'snapshot'),
  ]) {
    assert.equal(found(object('job', references)), undefined);
  }
});
