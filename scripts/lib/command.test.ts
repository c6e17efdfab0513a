import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CommandFailed, run, succeeds } from './command.ts';

test('run passes the input to the command and returns its output', async () => {
  assert.equal(await run(['cat'], { input: 'text' }), 'text');
});

test('the error of a failed command includes its exit code and stderr', async () => {
  await assert.rejects(run(['sh', '-c', 'echo because >&2; exit 3']), (error: unknown) => {
    assert.ok(error instanceof CommandFailed);
    assert.equal(error.exitCode, 3);
    assert.match(error.message, /exited with 3:\nbecause$/);
    return true;
  });
});

test('a command is killed after its timeout', async () => {
  await assert.rejects(run(['sleep', '60'], { timeoutMs: 50 }), /timed out after 0\.05 s/);
});

test('a command that does not read its input fails with its exit code, not with a broken pipe', async () => {
  await assert.rejects(run(['sh', '-c', 'exec 0<&-; exit 4'], { input: 'x'.repeat(1 << 20) }), /exited with 4/);
});

test('succeeds returns false for a missing binary', async () => {
  assert.equal(await succeeds(['/does/not/exist']), false);
  assert.equal(await succeeds(['true']), true);
});
