import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';

const CONTROLS = 'a\u001b\u0007b\u009bc\u202ed';

const agent = (...args: string[]): Promise<{ stdout: string }> =>
  promisify(execFile)(process.execPath, [join(import.meta.dirname, 'main.ts'), ...args]);

test('an error is logged without control characters', async () => {
  await assert.rejects(agent('decrypt', `--keys=/${CONTROLS}`, '--from=a', '--to=b'), { stderr: /'\/a b c d'\n$/ });
});

test('a report is logged with its control characters escaped', async (t) => {
  const work = await mkdtemp(join(tmpdir(), 'agent-'));
  t.after(() => rm(work, { recursive: true }));
  await writeFile(join(work, 'saved.json'), JSON.stringify({ version: CONTROLS }));
  const { stdout } = await agent('report', `--work=${work}`, `--to=${work}`, `--message=${join(work, 'message')}`);
  assert.equal(stdout, '{"version":"a\\u001b\\u0007b\\u009bc\\u202ed"}\n');
});
