import assert from 'node:assert/strict';
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { run } from '../../../scripts/lib/command.ts';
import { NOTES_FILE } from '../runner/files.ts';
import { findFiles, longSuites, parts } from '../runner/suites.ts';
import { gate } from './gate.ts';
import { readCheckout, runRemaining, summarize } from './record.ts';

const createRepository = async (t: TestContext) => {
  const { path, remove } = await mkdtempDisposable(join(tmpdir(), 'verify-'));
  t.after(remove);
  const git = (...args: string[]) =>
    run(['git', '-c', 'user.name=Test', '-c', 'user.email=test@example.com', ...args], {
      cwd: path,
      env: { ...process.env, GIT_CONFIG_GLOBAL: '/dev/null' },
    });
  await git('init');
  await writeFile(join(path, '.gitignore'), 'build/');
  await git('add', '.');
  return async () => {
    await git('commit', '--allow-empty', '--message=Change');
    return readCheckout(path);
  };
};

const suite = (name: string, ...scripts: string[]) => ({ name, commands: scripts.map((script) => ['-e', script]) });
const [PASS, FAIL] = ['0', 'process.exit(1)'];
const quiet = () => undefined;

test('only suites that have not passed on this commit run again', async (t) => {
  const commit = await createRepository(t);
  const checkout = await commit();
  const first = [suite('a', FAIL, PASS), suite('b', PASS)];
  await runRemaining(checkout, first, quiet);
  const partial = await summarize(checkout, first);
  assert.match(partial.table, /a \| failed.*b \| passed/s);
  assert.equal(partial.isComplete, false);

  const second = [suite('a', PASS), suite('b', FAIL)];
  await runRemaining(checkout, second, quiet);
  const complete = await summarize(checkout, second);
  assert.match(complete.table, /a \| passed \| \d+ \| 2 .*b \| passed \| \d+ \| 1 /s);
  assert.equal(complete.isComplete, true);
  assert.equal((await summarize(await commit(), second)).isComplete, false);
});

test('lanes run at the same time, and a suite without one runs alone', async (t) => {
  const checkout = await (await createRepository(t))();
  const inLane = (lane: number, name: string, script = PASS) => ({ ...suite(name, script), lane });
  // It ends only once the other lane has finished.
  const waitForC = `setInterval(() => fs.existsSync('build/c') && process.exit(), 10); setTimeout(process.exit, 20000, 1)`;
  const suites = [
    inLane(0, 'a', waitForC),
    inLane(1, 'b'),
    inLane(1, 'c', `fs.writeFileSync('build/c', '')`),
    suite('d', PASS),
    inLane(0, 'e'),
  ];
  const events: string[] = [];
  await runRemaining(checkout, suites, (line) => events.push(line.split(/,| after/)[0] ?? ''));
  assert.equal((await summarize(checkout, suites)).isComplete, true);
  assert.ok(events.indexOf('b: passed') < events.indexOf('c: running'));
  assert.deepEqual(events.slice(-4), ['d: running', 'd: passed', 'e: running', 'e: passed']);
});

test('no result is recorded if the files change meanwhile', async (t) => {
  const checkout = await (await createRepository(t))();
  const suites = [suite('a', 'fs.appendFileSync(".gitignore", " ")')];
  await assert.rejects(runRemaining(checkout, suites, quiet), /Commit or stash/);
  assert.match((await summarize(checkout, suites)).table, /not run/);
});

test("a tool's temporary file does not void a result, but no run starts beside an untracked file", async (t) => {
  const checkout = await (await createRepository(t))();
  const suites = [suite('a', 'fs.writeFileSync("temporary", "")')];
  await runRemaining(checkout, suites, quiet);
  assert.equal((await summarize(checkout, suites)).isComplete, true);
  await assert.rejects(readCheckout(checkout.root), /Commit or stash/);
});

test('the table shows the skips and retries of a suite that passed', async (t) => {
  const checkout = await (await createRepository(t))();
  const note = (line: string) => `fs.appendFileSync(process.env.${NOTES_FILE}, '${line}\\n')`;
  const suites = [suite('a', note('skipped x: a | b'), note('retried y')), suite('b', PASS)];
  await runRemaining(checkout, suites, quiet);
  const { table } = await summarize(checkout, suites);
  assert.match(table, /^\| a \| passed \| \d+ \| 1 \| skipped x: a \\\| b<br>retried y \|$/m);
  assert.match(table, /^\| b \| passed \| \d+ \| 1 \| {2}\|$/m);
});

test('no suite bypasses the runner with node --test', () => {
  assert.deepEqual(
    gate.filter(({ commands }) => commands.flat().includes('--test')),
    [],
  );
});

test('the gate lists every part and every acceptance test, each under a name of its own', () => {
  const names = gate.map(({ name }) => name);
  assert.deepEqual([...new Set(names)], names);
  const files = findFiles(longSuites.acceptance).map((file) => basename(file, '.test.ts'));
  const missing = [...parts.map(({ name }) => name), ...files].filter((name) => !names.includes(name));
  assert.deepEqual(missing, [], `add these to a group in test/tools/verify/gate.ts: ${missing}`);
});
