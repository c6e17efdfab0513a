import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { createFakeEtcd, type FakeEtcd } from '../../../test/tools/fakes/fake-etcd.ts';
import { known } from '../../core/cluster/fact.ts';
import type { ObservedPod } from '../../core/cluster/observed.ts';
import { createDataHashProbe } from './data-hashes.ts';

const signal = new AbortController().signal;

/** Observes the members at these client URLs as a reconcile would. */
const observed = async (etcd: FakeEtcd, urls: readonly string[]): Promise<ObservedPod[]> =>
  Promise.all(
    urls.map(
      async (url) =>
        ({
          uid: url,
          ip: url,
          container: { id: 'containerd://1', lastExit: undefined },
          etcd: known(await etcd.clients.at({ url }).status()),
        }) as unknown as ObservedPod,
    ),
  );

const setup = async () => {
  const etcd = createFakeEtcd();
  const urls = etcd.bootstrap(3).map(({ clientURL }) => clientURL);
  const [first = ''] = urls;
  await etcd.clients.at({ url: first }).put('key', 'value');
  let now = 0;
  const hashes = createDataHashProbe(() => now);
  return {
    etcd,
    urls,
    asked: () => etcd.calls.filter(({ operation }) => operation === 'hashKv').length,
    wait: (ms: number): void => {
      now += ms;
    },
    alarm: async () => etcd.raiseAlarm((await etcd.clients.at({ url: first }).status()).memberId, 'CORRUPT'),
    look: async (change: (pods: ObservedPod[]) => ObservedPod[] = (pods) => pods): Promise<readonly ObservedPod[]> =>
      hashes('team-a/demo', change(await observed(etcd, urls)), ({ ip }) => etcd.clients.at({ url: ip ?? '' }), signal),
  };
};

describe('data hashes', () => {
  test('are not requested without an alarm, because hashing reads the whole database', async () => {
    const { look: probe, asked: requestCount } = await setup();
    assert.ok((await probe()).every(({ hash }) => hash === undefined));
    assert.equal(requestCount(), 0);
  });

  test('are requested from all members at the same revision after a CORRUPT alarm', async () => {
    const { look: probe, alarm, asked: requestCount } = await setup();
    await alarm();
    const pods = await probe();
    assert.equal(new Set(pods.map(({ hash }) => (hash?.known === true ? hash.value.hash : undefined))).size, 1);
    assert.equal(requestCount(), 3);
  });

  test('are cached for a minute, unless the container restarts', async () => {
    const { look: probe, alarm, asked: requestCount, wait } = await setup();
    await alarm();
    await probe();
    wait(59_000);
    await probe();
    assert.equal(requestCount(), 3);
    await probe((pods) => pods.map((pod, i) => (i === 0 ? { ...pod, container: { ...pod.container, id: 'x' } } : pod)));
    assert.equal(requestCount(), 6, 'after a restart, the data may be different');
    wait(60_000);
    await probe();
    assert.equal(requestCount(), 9);
  });

  test('are unknown for a member that did not respond, and are requested again after a short delay', async () => {
    const { etcd, urls, look: probe, alarm, asked: requestCount, wait } = await setup();
    await alarm();
    etcd.failNext({ operation: 'hashKv', reason: 'Timeout', url: urls[2] });
    assert.deepEqual(
      (await probe()).map(({ hash }) => hash?.known),
      [true, true, false],
    );
    wait(5_000);
    await probe();
    assert.equal(requestCount(), 3, 'members that responded are not queried again immediately');
    wait(5_000);
    assert.ok((await probe()).every(({ hash }) => hash?.known === true));
  });
});
