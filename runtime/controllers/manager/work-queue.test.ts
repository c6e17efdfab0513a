import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { fakeClock } from '../../../test/tools/fakes/fake-clock.ts';
import { createWorkQueue, type WorkOutcome } from './work-queue.ts';

/** Creates a queue whose reconciles are finished manually by the test. */
const setup = (options: { workers?: number; backOffMs?: (failures: number) => number } = {}) => {
  const clock = fakeClock();
  const started: string[] = [];
  const outcomes: WorkOutcome[] = [];
  const open = new Map<string, PromiseWithResolvers<number | undefined>[]>();
  const queue = createWorkQueue({
    workers: options.workers ?? 2,
    clock,
    random: () => 0.5,
    backOffMs: options.backOffMs,
    work: (key) => {
      started.push(`${key}@${clock.elapsed()}`);
      const reconcile = Promise.withResolvers<number | undefined>();
      open.set(key, [...(open.get(key) ?? []), reconcile]);
      return reconcile.promise;
    },
    onOutcome: (outcome) => outcomes.push(outcome),
  });
  const settle = () => clock.advance(0);
  const running = (key: string): PromiseWithResolvers<number | undefined> => {
    const reconcile = open.get(key)?.shift();
    assert.ok(reconcile, `no reconcile of ${key} is running`);
    return reconcile;
  };
  return {
    clock,
    queue,
    started,
    outcomes,
    settle,
    finish: async (key: string, requeueAfterMs?: number) => {
      running(key).resolve(requeueAfterMs);
      await settle();
    },
    fail: async (key: string) => {
      running(key).reject(new Error('no'));
      await settle();
    },
  };
};

describe('the work queue', () => {
  test('deduplicates a key that is enqueued many times', async () => {
    const { queue, started, settle } = setup();
    for (let n = 0; n < 5; n++) queue.enqueue('a');
    await settle();
    assert.deepEqual(started, ['a@0']);
  });

  test('reconciles exactly once more for all enqueues during a reconcile', async () => {
    const { queue, started, settle, finish } = setup();
    queue.enqueue('a');
    await settle();
    queue.enqueue('a');
    queue.enqueue('a');
    await settle();
    assert.deepEqual(started, ['a@0'], 'a key is never processed concurrently');
    await finish('a');
    assert.deepEqual(started, ['a@0', 'a@0']);
    await finish('a');
    assert.equal(started.length, 2);
  });

  test('processes as many keys concurrently as it has workers', async () => {
    const { queue, started, settle, finish } = setup({ workers: 2 });
    for (const key of ['a', 'b', 'c', 'd']) queue.enqueue(key);
    await settle();
    assert.deepEqual(started, ['a@0', 'b@0']);
    assert.equal(queue.stats().running, 2);
    assert.equal(queue.stats().ready, 2);
    await finish('b');
    assert.deepEqual(started, ['a@0', 'b@0', 'c@0']);
  });

  test('lets a key finish a few steps in a row, but one that always requeues goes behind the others', async () => {
    const { queue, started, outcomes, settle, finish } = setup({ workers: 1 });
    for (const key of ['busy', 'b', 'c']) queue.enqueue(key);
    await settle();
    for (let n = 0; n < 4; n++) await finish('busy', 0);
    await finish('b');
    await finish('c');
    assert.deepEqual(started, ['busy@0', 'busy@0', 'busy@0', 'busy@0', 'b@0', 'c@0', 'busy@0']);
    assert.equal(outcomes.length, 6);
  });

  test('lets a key finish its steps while the API server is slow, but not after ten seconds', async () => {
    const { clock, queue, started, finish } = setup({ workers: 1 });
    for (const key of ['slow', 'b']) queue.enqueue(key);
    for (const ms of [5_000, 5_000]) {
      await clock.advance(ms);
      await finish('slow', 0);
    }
    assert.deepEqual(started, ['slow@0', 'slow@5000', 'b@10000']);
  });

  test('uses the earliest of several requested times', async () => {
    const { clock, queue, started } = setup();
    queue.enqueue('a', 5000);
    queue.enqueue('a', 1000);
    queue.enqueue('a', 9000);
    await clock.advance(999);
    assert.deepEqual(started, []);
    await clock.advance(1);
    assert.deepEqual(started, ['a@1000']);
    assert.equal(clock.pending(), 0, 'the earlier reconcile also satisfies the later requests');
  });

  test('requeues after the requested delay, or earlier on a change', async () => {
    const { clock, queue, started, settle, finish } = setup();
    queue.enqueue('a');
    await settle();
    await finish('a', 30_000);
    await clock.advance(10_000);
    queue.enqueue('a');
    await settle();
    assert.deepEqual(started, ['a@0', 'a@10000']);
    await finish('a');
    await clock.advance(60_000);
    assert.equal(started.length, 2);
  });

  test('backs off exponentially up to a minute, and resets the backoff after a success', async () => {
    const { clock, queue, started, outcomes, settle, fail, finish } = setup();
    queue.enqueue('a');
    await settle();
    const delays: number[] = [];
    for (let n = 0; n < 9; n++) {
      const at = clock.elapsed();
      await fail('a');
      while (started.length < n + 2) await clock.advance(clock.nextIn() ?? assert.fail('nothing is scheduled'));
      delays.push(clock.elapsed() - at);
    }
    assert.deepEqual(delays, [450, 900, 1800, 3600, 7200, 14_400, 28_800, 54_000, 54_000]);
    assert.equal(outcomes.at(-1)?.failures, 9);
    await finish('a');
    queue.enqueue('a');
    await settle();
    const at = clock.elapsed();
    await fail('a');
    await clock.advance(450);
    assert.equal(started.at(-1), `a@${at + 450}`);
  });

  test('rate limits a failed key to one retry a second when it changes', async () => {
    const { clock, queue, started, settle, fail } = setup({ backOffMs: () => 60_000 });
    queue.enqueue('a');
    await settle();
    queue.enqueue('a');
    await fail('a');
    queue.enqueue('a');
    await clock.advance(999);
    assert.deepEqual(started, ['a@0']);
    await clock.advance(1);
    assert.deepEqual(started, ['a@0', 'a@1000']);
  });

  test('drops a forgotten key even while it is waiting or running, and accepts it again later', async () => {
    const { clock, queue, started, settle, fail } = setup();
    queue.enqueue('waiting', 1000);
    queue.enqueue('running');
    await settle();
    queue.enqueue('running');
    queue.forget('waiting');
    queue.forget('running');
    await clock.advance(5000);
    assert.deepEqual(started, ['running@0']);
    queue.enqueue('running');
    await settle();
    assert.equal(started.length, 1, 'no second reconcile starts while one is running');
    queue.forget('running');
    await fail('running');
    await clock.advance(120_000);
    assert.equal(started.length, 1);
    assert.deepEqual(queue.stats(), {
      ready: 0,
      delayed: 0,
      running: 0,
      oldestBehindOthersMs: 0,
      oldestBehindOwnMs: 0,
      longestRunningMs: 0,
    });
    queue.enqueue('running');
    await settle();
    assert.equal(started.length, 2);
  });

  test('reports how long keys wait and run', async () => {
    const { clock, queue, outcomes, settle, finish } = setup({ workers: 1 });
    queue.enqueue('a');
    queue.enqueue('b');
    queue.enqueue('c', 60_000);
    await settle();
    await clock.advance(700);
    assert.deepEqual(queue.stats(), {
      ready: 1,
      delayed: 1,
      running: 1,
      oldestBehindOthersMs: 700,
      oldestBehindOwnMs: 0,
      longestRunningMs: 700,
    });
    await finish('a');
    await clock.advance(50);
    await finish('b');
    assert.deepEqual(
      outcomes.map(({ key, waitedMs, ranMs }) => ({ key, waitedMs, ranMs })),
      [
        { key: 'a', waitedMs: 0, ranMs: 700 },
        { key: 'b', waitedMs: 700, ranMs: 50 },
      ],
    );
  });

  test("does not count a key's own reconcile as waiting time for its next one", async () => {
    const { clock, queue, outcomes, settle, finish } = setup({ workers: 1 });
    queue.enqueue('team-a/a');
    await settle();
    queue.enqueue('team-a/a');
    queue.enqueue('team-b/b');
    await clock.advance(600_000);
    await finish('team-a/a');
    await clock.advance(20);
    assert.equal(queue.stats().oldestBehindOthersMs, 20);
    await finish('team-b/b');
    await finish('team-a/a');
    assert.deepEqual(
      outcomes.map(({ waitedMs }) => waitedMs),
      [0, 600_000, 20],
    );
  });

  test('stops by aborting the running reconciles and waiting for them', async () => {
    const clock = fakeClock();
    const aborted: string[] = [];
    const queue = createWorkQueue({
      workers: 1,
      clock,
      work: (key, signal) =>
        new Promise((resolve) => {
          signal.addEventListener('abort', () => {
            aborted.push(key);
            resolve(0);
          });
        }),
    });
    queue.enqueue('a');
    queue.enqueue('b');
    queue.enqueue('c', 10);
    await clock.advance(0);
    await queue.stop();
    assert.deepEqual(aborted, ['a']);
    queue.enqueue('d');
    await clock.advance(1000);
    assert.deepEqual(aborted, ['a'], 'nothing starts after stopping');
  });

  test('handles a thousand keys without losing one or processing one concurrently', async () => {
    const clock = fakeClock();
    const busy = new Set<string>();
    const reconciles = new Map<string, number>();
    const queue = createWorkQueue({
      workers: 7,
      clock,
      work: async (key) => {
        assert.ok(!busy.has(key));
        busy.add(key);
        await Promise.resolve();
        busy.delete(key);
        const count = (reconciles.get(key) ?? 0) + 1;
        reconciles.set(key, count);
        return count < 3 ? 10 : undefined;
      },
    });
    for (let n = 0; n < 1000; n++) queue.enqueue(`k${n}`);
    await clock.advance(1000);
    assert.equal(reconciles.size, 1000);
    assert.ok([...reconciles.values()].every((count) => count === 3));
  });
});
