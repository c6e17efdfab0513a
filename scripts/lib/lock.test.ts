import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { test } from 'node:test';
import { withLock } from './lock.ts';

const silent = () => undefined;

function name(): string {
  return join('/lock-test', crypto.randomUUID());
}

/** Starts another process that holds the lock until it is killed. */
async function foreignHolder(lock: string) {
  const script = `
    import { withLock } from ${JSON.stringify(join(import.meta.dirname, 'lock.ts'))};
    await withLock(${JSON.stringify(lock)}, () => {}, () => { console.log('held'); return new Promise(() => setInterval(() => {}, 1000)); });`;
  const child = spawn(process.execPath, ['--input-type=module', '-e', script], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  await once(child.stdout, 'data');
  return child;
}

test('concurrent callers run one at a time, and all of them run', async () => {
  const lock = name();
  let working = 0;
  let most = 0;
  let done = 0;
  const work = async () => {
    most = Math.max(most, ++working);
    await new Promise((resolve) => setImmediate(resolve));
    working--;
    done++;
  };
  await Promise.all(Array.from({ length: 8 }, () => withLock(lock, silent, work)));
  assert.deepEqual({ most, done }, { most: 1, done: 8 });
});

test('the lock of a killed process is released immediately', async () => {
  const lock = name();
  const holder = await foreignHolder(lock);
  const log: string[] = [];
  const waiting = withLock(
    lock,
    (line) => {
      log.push(line);
      holder.kill('SIGKILL');
    },
    () => Promise.resolve('mine'),
  );
  assert.equal(await waiting, 'mine');
  assert.deepEqual(log, [`waiting for process ${holder.pid}, which holds ${lock}`]);
});

test('after the timeout withLock throws, and the message names the lock', async () => {
  const lock = name();
  const holder = await foreignHolder(lock);
  try {
    await assert.rejects(
      withLock(lock, silent, () => Promise.resolve(), 50),
      /Another process still holds \/lock-test\//,
    );
  } finally {
    holder.kill('SIGKILL');
  }
});

test('the lock is released when the work fails', async () => {
  const lock = name();
  await assert.rejects(
    withLock(lock, silent, () => Promise.reject(new Error('broken'))),
    /broken/,
  );
  assert.equal(await withLock(lock, silent, () => Promise.resolve('mine'), 100), 'mine');
});
