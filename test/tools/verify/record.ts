/** Runs suites and records their results. Each has its own file, so the records of several machines can be merged. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir, open, readFile, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from '../../../scripts/lib/command.ts';
import type { Progress } from '../../../scripts/lib/progress.ts';
import { NOTES_FILE } from '../runner/files.ts';
import type { Suite } from './gate.ts';

type Result = {
  readonly commit: string;
  readonly result: 'passed' | 'failed';
  readonly seconds: number;
  /** Keeps a flaky suite visible after it has passed. */
  readonly attempts: number;
  /** The allowed skips, retries and extended timeouts of the last attempt. */
  readonly notes: readonly string[];
};

export type Checkout = { readonly root: string; readonly commit: string };

/** @throws if the files differ from the commit, because a result would then say nothing about it */
export async function readCheckout(root: string, untracked: 'normal' | 'no' = 'normal'): Promise<Checkout> {
  const changes = await run(['git', 'status', '--porcelain', `--untracked-files=${untracked}`], { cwd: root });
  if (changes !== '') throw new Error(`Results are recorded for a commit. Commit or stash these changes:\n${changes}`);
  return { root, commit: (await run(['git', 'rev-parse', 'HEAD'], { cwd: root })).trim() };
}

const directoryOf = ({ root, commit }: Checkout): string => join(root, 'build/verify', commit);

async function readResult(checkout: Checkout, { name }: Suite): Promise<Result | undefined> {
  const path = join(directoryOf(checkout), `${name}.json`);
  return existsSync(path) ? JSON.parse(await readFile(path, 'utf8')) : undefined;
}

/** Writes the output to `path.log`. */
async function runSuite({ root }: Checkout, suite: Suite, path: string): Promise<Pick<Result, 'result' | 'notes'>> {
  await using log = await open(`${path}.log`, 'w');
  const notesFile = `${path}.notes`;
  await writeFile(notesFile, '');
  let result: Result['result'] = 'passed';
  for (const args of suite.commands) {
    const child = spawn(process.execPath, args, {
      cwd: root,
      env: { ...process.env, ...suite.env, [NOTES_FILE]: notesFile },
      stdio: ['ignore', log.fd, log.fd],
    });
    const [code] = await once(child, 'close');
    if (code === 0) continue;
    result = 'failed';
    break;
  }
  return { result, notes: (await readFile(notesFile, 'utf8')).split('\n').filter((line) => line !== '') };
}

async function runUnlessPassed(checkout: Checkout, suite: Suite, progress: Progress): Promise<void> {
  const { root, commit } = checkout;
  const before = await readResult(checkout, suite);
  if (before?.result === 'passed') return;
  const attempts = (before?.attempts ?? 0) + 1;
  const path = join(directoryOf(checkout), suite.name);
  progress(`${suite.name}: running, see ${path}.${attempts}.log`);
  const started = performance.now();
  const { result, notes } = await runSuite(checkout, suite, `${path}.${attempts}`);
  const seconds = Math.round((performance.now() - started) / 1_000);
  // A suite in another lane may have temporary files in the tree, as the site's build does.
  if ((await readCheckout(root, 'no')).commit !== commit)
    throw new Error(`The commit changed while ${suite.name} was running, so its result was not recorded.`);
  await writeFile(`${path}.tmp`, JSON.stringify({ commit, result, seconds, attempts, notes } satisfies Result));
  await rename(`${path}.tmp`, `${path}.json`);
  progress(`${suite.name}: ${result} after ${seconds} s`);
}

/** Runs the suites that have not passed on this commit. A failure does not stop the others. */
export async function runRemaining(checkout: Checkout, suites: readonly Suite[], progress: Progress): Promise<void> {
  await mkdir(directoryOf(checkout), { recursive: true });
  const lanes = new Map<number, Promise<void>>();
  for (const suite of suites) {
    const start = (): Promise<void> => runUnlessPassed(checkout, suite, progress);
    if (suite.lane === undefined) await Promise.all(lanes.values()).then(start);
    else lanes.set(suite.lane, lanes.get(suite.lane)?.then(start) ?? start());
  }
  await Promise.all(lanes.values());
}

const HEADER = ['| Suite | Result | Seconds | Attempts | Notes |', '|---|---|---|---|---|'];

/** The results as a Markdown table, and whether every suite has passed. */
export async function summarize(
  checkout: Checkout,
  suites: readonly Suite[],
): Promise<{ readonly table: string; readonly isComplete: boolean }> {
  const results = await Promise.all(suites.map((suite) => readResult(checkout, suite)));
  const rows = suites.map(({ name }, index) => {
    const { result = 'not run', seconds = '', attempts = '', notes = [] } = results[index] ?? {};
    const cell = notes.join('<br>').replaceAll('|', '\\|');
    return `| ${name} | ${result} | ${seconds} | ${attempts} | ${cell} |`;
  });
  const passed = results.filter((result) => result?.result === 'passed').length;
  const total = `${passed} of ${suites.length} suites passed on commit ${checkout.commit}`;
  return {
    table: [...HEADER, ...rows, '', total].join('\n'),
    isComplete: passed === suites.length,
  };
}
