import assert from 'node:assert/strict';
import { test } from 'node:test';
import { kubeInProcess } from '../../../test/tools/fakes/fake-kube-in-process.ts';
import { fakeKubeStore } from '../../../test/tools/fakes/fake-kube-store.ts';
import { type Kube, KubeError, resources } from '../../ports/kube.ts';
import { startWatchCache } from './watch-cache.ts';

test('an initial list that is too large for one response is read in pages', { timeout: 60_000 }, async (t) => {
  const store = fakeKubeStore({ now: Date.now });
  store.put(resources.pods, { metadata: { namespace: 'ns', name: 'a', labels: { app: 'etcd' } } });
  const { kube } = kubeInProcess(store);
  const list: Kube['list'] = (of, options) =>
    options?.resourceVersion === '0' ? Promise.reject(new KubeError('Malformed', 'too large')) : kube.list(of, options);
  const cache = startWatchCache({ kube: { ...kube, list }, resource: resources.pods, labelSelector: 'app' });
  t.after(cache.stop);
  await cache.synced;
  assert.equal(cache.get('ns', 'a')?.metadata.name, 'a');
});
