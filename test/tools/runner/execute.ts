/** Runs the tests of one part and prints their results. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Progress } from '../../../scripts/lib/progress.ts';
import { CHECKED, connect } from '../cluster/cluster.ts';
import { print, type Result, runFiles, sumResults } from './files.ts';
import { type FileSet, findFiles, type Group, type Part, root } from './suites.ts';

/** A file that takes longer is considered hung. Passing files have taken twelve minutes on a busy machine. */
const FILE_TIMEOUT_MS = 1_800_000;

/** Runs a script of this repository, passes each output line to `onLine`, and returns the exit code. */
export async function runScript(args: readonly string[], onLine: Progress): Promise<number | null> {
  const child = spawn(process.execPath, args, { cwd: root, stdio: ['ignore', 'pipe', 'pipe'] });
  for (const stream of [child.stdout, child.stderr]) createInterface({ input: stream }).on('line', onLine);
  const [code] = (await once(child, 'close')) as [number | null];
  return code;
}

async function runCheck(): Promise<Result> {
  const counts = { passed: 0, failed: 0 };
  const code = await runScript([join(root, 'scripts/check.ts')], (line) => {
    print(`   ${line}`);
    if (line.startsWith('passed ')) counts.passed += 1;
    if (line.startsWith('FAILED ')) counts.failed += 1;
  });
  if (code !== 0 && counts.failed === 0) counts.failed = 1;
  return { ...counts, failures: [], notes: [] };
}

async function runGroup(group: Group, variants: boolean): Promise<Result> {
  const { files, loaders, concurrency, keepsClusterIntact = false, nodeOptions = [] } = group;
  const find = (set: FileSet): string[] => {
    const found = findFiles(set, variants);
    if (found.length === 0) throw new Error(`no test file matches ${set.include.join(', ')}`);
    return found;
  };
  const repair = () => connect({ progress: () => undefined });
  if (keepsClusterIntact) await repair();
  return runFiles([...(loaders === undefined ? [] : find(loaders.entry)), ...files.flatMap(find)], {
    concurrency,
    repair,
    timeout: FILE_TIMEOUT_MS,
    argv: loaders === undefined ? [] : find(loaders.loads),
    execArgv: [...nodeOptions],
    env: { ...process.env, [CHECKED]: String(keepsClusterIntact) },
  });
}

/** Runs a part whose requirement is met. */
export async function runPart(part: Part, variants: boolean): Promise<Result> {
  if (part.groups === 'check') return runCheck();
  const results: Result[] = [];
  for (const group of part.groups) results.push(await runGroup(group, variants));
  return sumResults(results);
}
