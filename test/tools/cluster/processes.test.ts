import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Writable } from 'node:stream';
import { type TestContext, test } from 'node:test';
import { findDaemon, identify, isRunning, parseStat, startDaemon, stopDaemon } from './processes.ts';

test('parseStat reads a process whose name has spaces and parentheses', () => {
  const fields = Array.from({ length: 48 }, (_, index) => String(index + 4));
  const stat = parseStat(`42 (a) R (b) S ${fields.join(' ')}`);
  assert.deepEqual(stat, { parent: 4, started: '22', hasExited: false });
});

test('a process has exited only once its last thread has', () => {
  const zombieWith = (threads: number) =>
    parseStat(`42 (etcd) Z 1 42 42 0 -1 4228108 900 0 0 0 3 1 0 0 20 0 ${threads} 0 5000 0 0`);
  assert.equal(zombieWith(9)?.hasExited, false);
  assert.equal(zombieWith(1)?.hasExited, true);
});

test('isRunning returns false if the ID now belongs to another process or another boot', async () => {
  const me = await identify(process.pid);
  assert.equal(await isRunning(me), true);
  assert.equal(await isRunning({ ...me, started: '1' }), false);
  assert.equal(await isRunning({ ...me, boot: 'another' }), false);
});

test('isRunning returns false for a zombie process', async () => {
  // The shell starts `cat` and then execs `sleep`, which never reaps it. `cat` exits when its input closes.
  const script = 'cat <&3 >/dev/null & echo $!; exec sleep 60 3<&-';
  const parent = spawn('sh', ['-c', script], { stdio: ['ignore', 'pipe', 'ignore', 'pipe'] });
  try {
    assert.ok(parent.stdout);
    const [printed] = (await once(parent.stdout, 'data')) as [Buffer];
    const identity = await identify(Number(printed.toString()));
    await eventually(() => readFileSync(`/proc/${parent.pid}/comm`, 'utf8') === 'sleep\n');
    assert.equal(await isRunning(identity), true);
    (parent.stdio[3] as Writable).end();
    await eventually(async () => !(await isRunning(identity)));
    assert.deepEqual(await identify(identity.pid), identity, 'the process is still listed');
  } finally {
    parent.kill('SIGKILL');
  }
});

async function eventually(holds: () => boolean | Promise<boolean>): Promise<void> {
  const deadline = performance.now() + 60_000;
  while (!(await holds())) {
    if (performance.now() > deadline) throw new Error('timed out waiting for the condition');
    await new Promise((resolve) => setImmediate(resolve));
  }
}

function scratch(t: TestContext): string {
  const directory = mkdtempSync(join(tmpdir(), 'processes-'));
  t.after(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

test('findDaemon finds a daemon by its PID file, and stopDaemon kills one that ignores SIGTERM', async (t) => {
  const directory = scratch(t);
  const daemon = { name: 'stubborn', pidFile: join(directory, 'pid.json'), logFile: join(directory, 'log') };
  const started = await startDaemon(daemon, ['sh', '-c', 'trap "" TERM; while :; do sleep 1; done']);
  assert.deepEqual(await findDaemon(daemon), started);
  await stopDaemon(daemon, 50);
  assert.equal(await isRunning(started), false);
  assert.equal(await findDaemon(daemon), undefined);
});

test('startDaemon fails immediately if the binary does not exist', async (t) => {
  const directory = scratch(t);
  const daemon = { name: 'absent', pidFile: join(directory, 'pid.json'), logFile: join(directory, 'log') };
  await assert.rejects(startDaemon(daemon, ['/does/not/exist']), /absent could not be started: .*ENOENT/);
  assert.equal(await findDaemon(daemon), undefined);
});
