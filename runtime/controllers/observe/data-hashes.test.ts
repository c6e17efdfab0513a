import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { createFakeEtcd, type FakeEtcd } from '../../../test/fakes/fake-etcd.ts';
import { known } from '../../core/cluster/fact.ts';
import type { ObservedPod } from '../../core/cluster/observed.ts';
import { createDataHashes } from './data-hashes.ts';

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

const stage = async () => {
  const etcd = createFakeEtcd();
  const urls = etcd.bootstrap(3).map(({ clientURL }) => clientURL);
  const [first = ''] = urls;
  await etcd.clients.at({ url: first }).put('key', 'value');
  let now = 0;
  const hashes = createDataHashes(() => now);
  return {
    etcd,
    urls,
    asked: () => etcd.calls.filter(({ operation }) => operation === 'hashKv').length,
    wait: (ms: number): void => {
      now += ms;
    },
    alarm: async () => etcd.arm((await etcd.clients.at({ url: first }).status()).memberId, 'CORRUPT'),
    look: async (change: (pods: ObservedPod[]) => ObservedPod[] = (pods) => pods): Promise<readonly ObservedPod[]> =>
      hashes('team-a/demo', change(await observed(etcd, urls)), ({ ip }) => etcd.clients.at({ url: ip ?? '' }), signal),
  };
};

describe('data hashes', () => {
  test('are not requested without an alarm, because hashing reads the whole database', async () => {
    const { look, asked } = await stage();
    assert.ok((await look()).every(({ hash }) => hash === undefined));
    assert.equal(asked(), 0);
  });

  test('are requested from all members at the same revision after a CORRUPT alarm', async () => {
    const { look, alarm, asked } = await stage();
    await alarm();
    const pods = await look();
    assert.equal(new Set(pods.map(({ hash }) => (hash?.known === true ? hash.value.hash : undefined))).size, 1);
    assert.equal(asked(), 3);
  });

  test('are cached for a minute, unless the container restarts', async () => {
    const { look, alarm, asked, wait } = await stage();
    await alarm();
    await look();
    wait(59_000);
    await look();
    assert.equal(asked(), 3);
    await look((pods) => pods.map((pod, i) => (i === 0 ? { ...pod, container: { ...pod.container, id: 'x' } } : pod)));
    assert.equal(asked(), 6, 'after a restart, the data may be different');
    wait(60_000);
    await look();
    assert.equal(asked(), 9);
  });

  test('are unknown for a member that did not respond, and are requested again after a short delay', async () => {
    const { etcd, urls, look, alarm, asked, wait } = await stage();
    await alarm();
    etcd.failNext({ operation: 'hashKv', reason: 'Timeout', url: urls[2] });
    assert.deepEqual(
      (await look()).map(({ hash }) => hash?.known),
      [true, true, false],
    );
    wait(5_000);
    await look();
    assert.equal(asked(), 3, 'members that responded are not queried again immediately');
    wait(5_000);
    assert.ok((await look()).every(({ hash }) => hash?.known === true));
  });
});
