/** The wrapper and the command are real processes. Only the connection is a fake. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { text } from 'node:stream/consumers';
import { describe, it } from 'node:test';
import { execOutput } from './exec-output.ts';

/** Delivers `size` bytes at a time, and closes without an error after `limit` chunks. */
const read = (script: string, { size = 2 ** 16, limit = Number.POSITIVE_INFINITY } = {}): Promise<string> => {
  async function* exec([node = '', ...args]: readonly string[]): AsyncGenerator<Uint8Array> {
    using child = spawn(node, args);
    let delivered = 0;
    for await (const chunk of child.stdout) {
      for (let at = 0; at < chunk.length; at += size) {
        if (delivered++ === limit) return;
        yield chunk.subarray(at, at + size);
      }
    }
  }
  return text(execOutput(exec, [process.execPath, '--max-semi-space-size=2', '--eval', script]));
};

describe('the output of a command in a temporary Pod', () => {
  it('arrives unchanged, however it is split', async () => {
    const lines = 'null\n'.repeat(20);
    for (const size of [1, 37, 2 ** 16])
      assert.equal(await read(`process.stdout.write(${JSON.stringify(lines)})`, { size }), lines);
    assert.equal(await read(''), '');
    assert.equal((await read("process.stdout.write('x'.repeat(5e6))")).length, 5e6);
  });

  it('ends with the error of a command that fails', async () => {
    const failing = "console.log('part'); console.error('first\\nsecond'); process.exit(1)";
    await assert.rejects(read(failing, { size: 1 }), { message: 'first\nsecond' });
    await assert.rejects(read('process.exit(3)'), /ended with 3$/);
    await assert.rejects(read("process.kill(process.pid, 'SIGKILL')"), /ended with SIGKILL$/);
  });

  it('is rejected if the connection closes without an error, before or inside the result', async () => {
    for (const limit of [2, 20, 42])
      await assert.rejects(read("console.log('all')", { size: 1, limit }), /output was incomplete/);
  });
});
