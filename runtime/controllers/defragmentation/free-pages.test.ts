import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { createFakeEtcd } from '../../../test/tools/fakes/fake-etcd.ts';
import { known } from '../../core/cluster/fact.ts';
import type { ObservedPod } from '../../core/cluster/observed.ts';
import { createFreePagesProbe } from './free-pages.ts';

const GIB = 1n << 30n;
const signal = new AbortController().signal;

const setup = async () => {
  const etcd = createFakeEtcd();
  const urls = etcd.bootstrap(3).map(({ clientURL }) => clientURL);
  const clientAt = (url: string) => etcd.clients.at({ url });
  const { memberId } = await clientAt(urls[0] ?? '').status();
  let now = 0;
  const freePages = createFreePagesProbe(() => now);
  return {
    etcd,
    urls,
    asked: () => etcd.calls.filter(({ operation }) => operation === 'snapshot').length,
    alarm: () => etcd.raiseAlarm(memberId, 'NOSPACE'),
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
      return observed.map(({ etcd: status }) => (status.known ? status.value.dbSizeInUse / GIB : undefined));
    },
  };
};

describe('the free pages of a full database', () => {
  test('are taken from the status while etcd accepts writes, because it then commits often', async () => {
    const { look: probe, compact, asked: requestCount } = await setup();
    compact();
    assert.deepEqual(await probe(), [2n, 2n, 2n]);
    assert.equal(requestCount(), 0);
  });

  test('are reread after forcing a commit if etcd rejects writes, because the status then omits recently freed pages', async () => {
    const { look: probe, alarm, compact } = await setup();
    compact();
    alarm();
    assert.deepEqual(await probe(), [0n, 0n, 0n]);
  });

  test('are reread even if the status reports some, because the count may be incomplete', async () => {
    const { etcd, look: probe, alarm, asked: requestCount } = await setup();
    for (const disk of ['m0', 'm1', 'm2']) etcd.fragment(disk, 2n * GIB);
    alarm();
    assert.deepEqual(await probe(), [0n, 0n, 0n]);
    assert.ok(requestCount() > 0);
  });

  test('are reread once a minute', async () => {
    const { look: probe, alarm, compact, asked: requestCount, wait } = await setup();
    alarm();
    await probe();
    const first = requestCount();
    assert.ok(first > 0);
    compact();
    wait(59_000);
    assert.deepEqual(await probe(), [2n, 2n, 2n]);
    assert.equal(requestCount(), first);
    wait(1_000);
    assert.deepEqual(await probe(), [0n, 0n, 0n]);
  });

  test('are taken from the last status if a member does not respond, and reread after a short delay', async () => {
    const { etcd, urls, look: probe, alarm, compact, wait } = await setup();
    compact();
    alarm();
    etcd.failNext({ operation: 'snapshot', reason: 'Timeout', url: urls[2] });
    assert.deepEqual(await probe(), [0n, 0n, 2n]);
    wait(10_000);
    assert.deepEqual(await probe(), [0n, 0n, 0n]);
  });
});
