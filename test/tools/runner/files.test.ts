import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdtempDisposable, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { describe, test } from 'node:test';
import { exceptions } from './exceptions.ts';
import { type FileOptions, NOTES_FILE } from './files.ts';
import { root } from './suites.ts';

type Listed = { readonly skip?: string; readonly retry?: string };
type Outcome = { readonly status: number | null; readonly output: string; readonly notes: string };

/** Runs one test file with this body. The runner needs its own process, because node:test does not run within a test. */
async function runGate(body: string, { skip, retry }: Listed = {}, verbose = false): Promise<Outcome> {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'runner-'));
  const at = (name: string): string => join(directory.path, name);
  const imports = "import { after, describe, test } from 'node:test'; import fs from 'node:fs';";
  await writeFile(at('a.test.mjs'), `${imports} const marker = import.meta.filename + '.ran';\n${body}`);
  const listed = (why: string | undefined) => (why === undefined ? {} : { [relative(root, at('a.test.mjs'))]: why });
  const options: FileOptions = { verbose, exceptions: { skips: listed(skip), retries: listed(retry) } };
  await writeFile(
    at('gate.mjs'),
    `import { printSummary, runFiles } from ${JSON.stringify(import.meta.resolve('./files.ts'))};
    process.exitCode = printSummary(await runFiles(['a.test.mjs'], ${JSON.stringify(options)}));`,
  );
  await writeFile(at('notes'), '');
  const env = { ...process.env, NODE_TEST_CONTEXT: undefined, [NOTES_FILE]: at('notes') };
  const { status, stdout } = spawnSync(process.execPath, ['gate.mjs'], { cwd: directory.path, env, encoding: 'utf8' });
  return { status, output: stdout, notes: await readFile(at('notes'), 'utf8') };
}

const PASSES = "test('passes', () => {});";
const FAILS_ONCE = `test('races', () => {
  if (fs.existsSync(marker)) return;
  fs.writeFileSync(marker, '');
  throw new Error('lost the race');
});`;

describe('the runner fails for', () => {
  const cases: Readonly<Record<string, readonly [body: string, output: RegExp, listed?: Listed]>> = {
    'a skipped test': ["test('a', { skip: 'no binary' }, () => {});", /✖ skipped a .*: no binary/],
    'a skipped suite': ["describe('a', { skip: true }, () => test('b'));", /✖ skipped a .*: no reason given/],
    'a skip with another reason than the listed one': [
      "test('a', (t) => t.test('b', (inner) => inner.skip('no binary')));",
      /✖ skipped b .*: no binary/,
      { skip: 'busy' },
    ],
    'a todo': ["test.todo('a');", /✖ a .* is marked as todo/],
    'a failed hook of a suite': [
      "describe('a', () => { after(() => { throw 'leak'; }); test('b'); });",
      /✖ a .*: leak/,
    ],
    'a test that fails once': [FAILS_ONCE, /✖ races .*: lost the race/],
    'a listed file that fails twice': ["test('a', () => { throw 'bug'; });", /✖ a .*: bug/, { retry: 'back-off' }],
    'a process that exits with an error': ['process.exitCode = 1;', /✖ .*a\.test\.mjs/],
  };
  for (const [name, [body, expected, listed]] of Object.entries(cases)) {
    test(name, async () => {
      const { status, output } = await runGate(`${PASSES}\n${body}`, listed);
      assert.match(output, expected);
      assert.match(output, / passed, 1 failed\n$/);
      assert.equal(status, 1);
    });
  }

  test('a file without tests', async () => {
    const { status, output } = await runGate('');
    assert.match(output, /a\.test\.mjs has no tests\n0 passed, 1 failed\n$/);
    assert.equal(status, 1);
  });
});

describe('the runner passes, and reports', () => {
  test('a skip with the listed reason, which does not count as passed', async () => {
    const { status, output, notes } = await runGate(`${PASSES} test('a', { skip: 'busy' });`, { skip: 'busy' });
    assert.match(notes, /^skipped a .*: busy\n$/);
    assert.ok(output.endsWith(`! ${notes}1 passed, 0 failed\n`), output);
    assert.equal(status, 0);
  });

  test('a wait that outlasted its nominal timeout', async () => {
    const { status, output, notes } = await runGate(`
      import { startTimeout } from ${JSON.stringify(import.meta.resolve('../timeout.ts'))};
      const times = [0, 2_000];
      test('waits', () => void startTimeout(1_000, { currentSlowdown: () => 3, now: () => times.shift() })());`);
    assert.match(notes, /^extended the timeout of 1 s for the wait at a\.test\.mjs:\d+ \(.*a\.test\.mjs\)\n$/);
    assert.ok(output.endsWith(`! ${notes}1 passed, 0 failed\n`), output);
    assert.equal(status, 0);
  });

  test('the retry of a listed file with its first failure', async () => {
    const { status, output, notes } = await runGate(FAILS_ONCE, { retry: 'back-off' });
    assert.match(notes, /^retried .*a\.test\.mjs after: races .*: lost the race\n$/);
    assert.ok(output.endsWith(`! ${notes}1 passed, 0 failed\n`), output);
    assert.equal(status, 0);
  });
});

test('the long suites print diagnostics, and fail for a skip too', async () => {
  const { status, output } = await runGate("test('a', (t) => t.diagnostic('took 3 s')); test.skip('b');", {}, true);
  assert.match(output, /took 3 s.*\n1 passed, 1 failed\n$/s);
  assert.equal(status, 1);
});

test('every exception names a file that exists', () => {
  const missing = Object.keys({ ...exceptions.skips, ...exceptions.retries }).filter(
    (path) => !existsSync(join(root, path)),
  );
  assert.deepEqual(missing, []);
});
