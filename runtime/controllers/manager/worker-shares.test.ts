import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { fakeClock } from '../../../test/tools/fakes/fake-clock.ts';
import { sleep } from '../../ports/clock.ts';
import { createWorkQueue } from './work-queue.ts';

const SLOW_MS = 60_000;

/**
 * Creates a queue in which reconciles in namespaces starting with `slow` take a minute and requeue immediately. All
 * others are instant.
 */
const setup = (workers: number) => {
  const clock = fakeClock();
  const started: { readonly key: string; readonly at: number }[] = [];
  const queue = createWorkQueue({
    workers,
    clock,
    work: async (key, signal) => {
      started.push({ key, at: clock.elapsed() });
      if (!key.startsWith('slow')) return undefined;
      await sleep(clock, SLOW_MS, signal);
      return 0;
    },
  });
  const fill = (namespace: string, clusters: number): void => {
    for (let n = 0; n < clusters; n += 1) queue.enqueue(`${namespace}/c${n}`);
  };
  return { clock, queue, started, fill };
};

describe('fair sharing of workers between namespaces', () => {
  test('200 slow clusters that always requeue never delay a cluster in another namespace', async () => {
    const { clock, queue, started, fill } = setup(8);
    fill('slow', 200);
    for (let n = 0; n < 50; n += 1) {
      await clock.advance(7_000);
      queue.enqueue('quiet/demo');
      await clock.advance(0);
      assert.deepEqual(started.at(-1), { key: 'quiet/demo', at: clock.elapsed() });
    }
    const slow = new Set(started.filter(({ key }) => key.startsWith('slow')).map(({ key }) => key));
    assert.equal(slow.size, 24, 'four workers process the slow clusters round-robin');
  });

  test('a single namespace gets half of the workers, rounded up', async () => {
    const held: number[] = [];
    for (let workers = 1; workers <= 8; workers += 1) {
      const { clock, queue, fill } = setup(workers);
      fill('slow', 20);
      await clock.advance(0);
      held.push(queue.stats().running);
    }
    assert.deepEqual(held, [1, 1, 2, 2, 3, 3, 4, 4]);
  });

  test('if slow namespaces occupy all workers, a quiet one runs right after those that were already waiting', async () => {
    const { clock, queue, started, fill } = setup(4);
    for (let n = 0; n < 10; n += 1) fill(`slow-${n}`, 20);
    await clock.advance(10 * SLOW_MS + 1);
    assert.equal(queue.stats().running, 4);
    const before = started.length;
    queue.enqueue('quiet/demo');
    await clock.advance(3 * SLOW_MS);
    const turns = started.slice(before).findIndex(({ key }) => key === 'quiet/demo');
    assert.ok(turns >= 0 && turns <= 10, `${turns} reconciles started before it`);
  });

  test('namespaces are served round-robin, regardless of their number of clusters', async () => {
    const { clock, started, fill } = setup(1);
    fill('slow-a', 30);
    fill('slow-b', 1);
    fill('slow-c', 3);
    await clock.advance(5 * SLOW_MS);
    assert.deepEqual(
      started.map(({ key }) => key),
      ['slow-a/c0', 'slow-b/c0', 'slow-c/c0', 'slow-a/c1', 'slow-b/c0', 'slow-c/c1'],
    );
  });

  test('reports whether a cluster is waiting behind its own namespace or behind others', async () => {
    const { clock, queue, fill } = setup(2);
    fill('slow-a', 3);
    await clock.advance(1_000);
    assert.deepEqual(queue.workersByNamespace(), { 'slow-a': 1 });
    assert.equal(queue.stats().oldestBehindOwnMs, 1_000);
    assert.equal(queue.stats().oldestBehindOthersMs, 0);
    fill('slow-b', 1);
    fill('slow-c', 1);
    await clock.advance(500);
    assert.deepEqual(queue.workersByNamespace(), { 'slow-a': 1, 'slow-b': 1 });
    assert.equal(queue.stats().oldestBehindOwnMs, 1_500);
    assert.equal(queue.stats().oldestBehindOthersMs, 500);
  });
});
