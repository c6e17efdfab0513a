import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { fakeClock } from '../../../test/tools/fakes/fake-clock.ts';
import { kubeInProcess } from '../../../test/tools/fakes/fake-kube-in-process.ts';
import { fakeKubeStore } from '../../../test/tools/fakes/fake-kube-store.ts';
import { sleep } from '../../ports/clock.ts';
import { type Kube, KubeError, resources } from '../../ports/kube.ts';
import { createNamedSecrets } from './named-secrets.ts';

const secret = (name: string, text: string, namespace = 'ns') => ({
  metadata: { name, namespace },
  type: 'Opaque',
  data: { text: Buffer.from(text).toString('base64') },
});

const setUp = () => {
  const clock = fakeClock(0);
  const store = fakeKubeStore({ now: clock.now });
  const { kube } = kubeInProcess(store);
  const requests: string[] = [];
  const watched: Kube = {
    ...kube,
    list: (resource, options) => {
      requests.push(`${options?.namespace} ${options?.fieldSelector}`);
      return kube.list(resource, options);
    },
  };
  const secrets = createNamedSecrets({ kube: watched, clock, random: () => 0.5 });
  const notified: string[] = [];
  secrets.onChange((cluster) => notified.push(cluster));
  return { clock, store, secrets, told: notified, asked: requests, kube: watched };
};

test('reads only the Secrets that a cluster references, each by name', async () => {
  const { store, secrets, asked: requests } = setUp();
  store.put(resources.secrets, secret('mine', 'a'));
  store.put(resources.secrets, secret('somebody-else', 'b'));
  const views = await secrets.follow('ns/demo', 'ns', ['mine', 'late']);
  assert.equal(views.get('mine')?.is, 'there');
  assert.equal(views.get('late')?.is, 'absent');
  assert.deepEqual(requests.toSorted(), ['ns metadata.name=late', 'ns metadata.name=mine']);
  await secrets.stop();
});

test('notifies only the clusters that reference a Secret when it is created, changed or deleted', async () => {
  const { store, secrets, told: notified } = setUp();
  await secrets.follow('ns/demo', 'ns', ['late']);
  await secrets.follow('ns/other', 'ns', ['different']);
  await turn();
  notified.length = 0;
  store.put(resources.secrets, secret('late', 'a'));
  await turn();
  await turn();
  assert.deepEqual(notified, ['ns/demo']);
  store.put(resources.secrets, secret('late', 'b'));
  await turn();
  await turn();
  assert.deepEqual(notified, ['ns/demo', 'ns/demo']);
  const [[, view]] = [...(await secrets.follow('ns/demo', 'ns', ['late']))] as [[string, { is: string }]];
  assert.equal(view.is, 'there');
  await secrets.stop();
});

test('watches a Secret until no cluster references it', async () => {
  const { store, secrets, told: notified } = setUp();
  await secrets.follow('ns/a', 'ns', ['shared']);
  await secrets.follow('ns/b', 'ns', ['shared']);
  secrets.forget('ns/a');
  await turn();
  notified.length = 0;
  store.put(resources.secrets, secret('shared', 'a'));
  await turn();
  await turn();
  assert.deepEqual(notified, ['ns/b']);
  await secrets.follow('ns/b', 'ns', []);
  store.put(resources.secrets, secret('shared', 'b'));
  await turn();
  await turn();
  assert.deepEqual(notified, ['ns/b']);
  await secrets.stop();
});

test('reports a forbidden Secret as unread with the reason, rather than as absent', async () => {
  const clock = fakeClock(0);
  const store = fakeKubeStore({ now: clock.now });
  const { kube } = kubeInProcess(store);
  const secrets = createNamedSecrets({
    clock,
    random: () => 0.5,
    kube: {
      ...kube,
      list: () => Promise.reject(new KubeError('Forbidden', 'list secrets ns: Forbidden (403): no permission')),
    },
  });
  const view = (await secrets.follow('ns/demo', 'ns', ['mine'])).get('mine');
  assert.equal(view?.is, 'unread');
  assert.match(view?.is === 'unread' ? view.why : '', /no permission/);
  await secrets.stop();
});

for (const [latencyMs, expected] of [
  [5_000, 'absent'],
  [20_000, 'unread'],
] as const) {
  test(`reports a missing Secret as ${expected} if the API server takes ${latencyMs} ms`, async () => {
    const { clock, kube } = setUp();
    const list: Kube['list'] = (of, options) => sleep(clock, latencyMs).then(() => kube.list(of, options));
    const secrets = createNamedSecrets({ clock, kube: { ...kube, list } });
    const reading = secrets.follow('ns/demo', 'ns', ['mine']);
    await clock.advance(latencyMs);
    assert.equal((await reading).get('mine')?.is, expected);
    await secrets.stop();
  });
}
