import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { createFakeEtcd } from '../../../test/fakes/fake-etcd.ts';
import { known } from '../../core/cluster/fact.ts';
import type { ObservedPod } from '../../core/cluster/observed.ts';
import { createFreePages } from './free-pages.ts';

const GIB = 1n << 30n;
const signal = new AbortController().signal;

const stage = async () => {
  const etcd = createFakeEtcd();
  const urls = etcd.bootstrap(3).map(({ clientURL }) => clientURL);
  const clientAt = (url: string) => etcd.clients.at({ url });
  const { memberId } = await clientAt(urls[0] ?? '').status();
  let now = 0;
  const freePages = createFreePages(() => now);
  return {
    etcd,
    urls,
    asked: () => etcd.calls.filter(({ operation }) => operation === 'snapshot').length,
    alarm: () => etcd.arm(memberId, 'NOSPACE'),
    compact: () => {
      for (const disk of ['m0', 'm1', 'm2']) etcd.fragment(disk, 2n * GIB, { counted: false });
    },
    wait: (ms: number): void => {
      now += ms;
    },
    look: async (): Promise<readonly (bigint | undefined)[]> => {
      const pods = await Promise.all(
        urls.map(async (url) => ({ ip: url, etcd: known(await clientAt(url).status()) }) as unknown as ObservedPod),
      );
      const observed = await freePages('team-a/demo', pods, ({ ip }) => clientAt(ip ?? ''), signal);
      return observed.map(({ etcd: said }) => (said.known ? said.value.dbSizeInUse / GIB : undefined));
    },
  };
};

describe('the free pages of a full database', () => {
  test('are taken from the status while etcd accepts writes, because it then commits often', async () => {
    const { look, compact, asked } = await stage();
    compact();
    assert.deepEqual(await look(), [2n, 2n, 2n]);
    assert.equal(asked(), 0);
  });

  test('are reread after forcing a commit if etcd rejects writes, because the status then omits recently freed pages', async () => {
    const { look, alarm, compact } = await stage();
    compact();
    alarm();
    assert.deepEqual(await look(), [0n, 0n, 0n]);
  });

  test('are reread even if the status reports some, because the count may be incomplete', async () => {
    const { etcd, look, alarm, asked } = await stage();
    for (const disk of ['m0', 'm1', 'm2']) etcd.fragment(disk, 2n * GIB);
    alarm();
    assert.deepEqual(await look(), [0n, 0n, 0n]);
    assert.ok(asked() > 0);
  });

  test('are reread once a minute', async () => {
    const { look, alarm, compact, asked, wait } = await stage();
    alarm();
    await look();
    const first = asked();
    assert.ok(first > 0);
    compact();
    wait(59_000);
    assert.deepEqual(await look(), [2n, 2n, 2n]);
    assert.equal(asked(), first);
    wait(1_000);
    assert.deepEqual(await look(), [0n, 0n, 0n]);
  });

  test('are taken from the last status if a member does not respond, and reread after a short delay', async () => {
    const { etcd, urls, look, alarm, compact, wait } = await stage();
    compact();
    alarm();
    etcd.failNext({ operation: 'snapshot', reason: 'Timeout', url: urls[2] });
    assert.deepEqual(await look(), [0n, 0n, 2n]);
    wait(10_000);
    assert.deepEqual(await look(), [0n, 0n, 0n]);
  });
});
