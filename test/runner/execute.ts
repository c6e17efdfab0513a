/** Runs the tests of one part and prints their results. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join, relative } from 'node:path';
import { createInterface } from 'node:readline';
import { type RunOptions, run } from 'node:test';
import type { Progress } from '../../scripts/lib/progress.ts';
import { CHECKED, connect } from '../cluster/cluster.ts';
import { type FileSet, findFiles, type Group, type Part, partLevel, root } from './suites.ts';

type Counts = { readonly passed: number; readonly failed: number };

export type Result = Counts & {
  /** One line per failure, repeated at the end of the output because full messages can be long. */
  readonly failures: readonly string[];
  /** Files that failed and then passed on their retry. */
  readonly flaky: readonly string[];
};

type FilesResult = Result & { readonly failedFiles: ReadonlyMap<string, Counts> };

/** A file that takes longer is considered hung. Passing files have taken twelve minutes on a busy machine. */
const FILE_TIMEOUT_MS = 1_800_000;

/** If more files of a part fail, the cause is unlikely to be flakiness and none is retried. */
const MAX_RETRIED_FILES = 3;

export const print = (line: string): void => {
  process.stdout.write(`${line}\n`);
};

export const sumResults = (results: readonly Result[]): Result => ({
  passed: results.reduce((sum, { passed }) => sum + passed, 0),
  failed: results.reduce((sum, { failed }) => sum + failed, 0),
  failures: results.flatMap(({ failures }) => failures),
  flaky: results.flatMap(({ flaky }) => flaky),
});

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
  return { ...counts, failures: [], flaky: [] };
}

/** Runs test files. Prints one line per file, and each failure with its location and cause. */
async function runFiles(
  files: readonly string[],
  concurrency: number,
  options: Pick<RunOptions, 'argv' | 'execArgv' | 'env'> = {},
): Promise<FilesResult> {
  const counts = { passed: 0, failed: 0 };
  const failures: string[] = [];
  const failedFiles = new Map<string, Counts>();
  const stream = run({ files: [...files], concurrency, timeout: FILE_TIMEOUT_MS, cwd: root, ...options });
  const stderr = new Map<string, string>();
  stream.on('test:stderr', ({ file, message }) => {
    stderr.set(file, ((stderr.get(file) ?? '') + message).slice(-4_000));
  });
  stream.on('test:fail', ({ name, file, line, details }) => {
    const { error } = details;
    // The failure of the test inside the suite has been printed already.
    if ('failureType' in error && error.failureType === 'subtestsFailed') return;
    const location = file === undefined ? '' : `  (${relative(root, file)}${line === undefined ? '' : `:${line}`})`;
    print(`   ✖ ${name}${location}`);
    const [summary = ''] = (error.cause instanceof Error ? error.cause.message : String(error.cause)).split('\n');
    failures.push(`${name}${location}: ${summary}`);
    const cause = error.cause instanceof Error ? (error.cause.stack ?? error.cause.message) : String(error.cause);
    // If a file fails to load, the cause is only in the stderr of its process.
    const loadError = name === file ? (stderr.get(file) ?? '') : '';
    for (const text of `${cause}\n${loadError}`.trimEnd().split('\n')) print(`       ${text}`);
  });
  stream.on('test:summary', ({ file, counts: { tests, passed, skipped, todo }, duration_ms }) => {
    // Skipped tests count as failed, so that a missing prerequisite cannot silently reduce coverage.
    const failed = tests - passed;
    if (file === undefined) {
      if (skipped + todo > 0) print(`   ✖ ${skipped + todo} skipped or todo, counted as failed`);
      counts.passed = passed;
      counts.failed = failed;
      return;
    }
    if (failed > 0) failedFiles.set(file, { passed, failed });
    const outcome = failed === 0 ? `${passed} passed` : `${passed} passed, ${failed} failed`;
    print(`   ${failed === 0 ? '✔' : '✖'} ${relative(root, file)}  ${outcome}  ${(duration_ms / 1000).toFixed(1)} s`);
  });
  // The tests run only while the stream is consumed.
  for await (const _ of stream);
  if (counts.passed + counts.failed === 0) throw new Error('no test ran');
  return { ...counts, failures, flaky: [], failedFiles };
}

async function runGroup(group: Group, variants: boolean): Promise<FilesResult> {
  const { files, loaders, concurrency, keepsClusterIntact = false, nodeOptions = [] } = group;
  const find = (set: FileSet): string[] => {
    const found = findFiles(set, variants);
    if (found.length === 0) throw new Error(`no test file matches ${set.include.join(', ')}`);
    return found;
  };
  if (keepsClusterIntact) await connect({ progress: () => undefined });
  return runFiles([...(loaders === undefined ? [] : find(loaders.entry)), ...files.flatMap(find)], concurrency, {
    argv: loaders === undefined ? [] : find(loaders.loads),
    execArgv: [...nodeOptions],
    env: { ...process.env, [CHECKED]: String(keepsClusterIntact) },
  });
}

/**
 * Retries each failed file once, alone. After an injected fault, kubelets, Crossplane and cert-manager can back off for minutes,
 * which fails a correct test. The first failure is still printed in full, and the summary lists the files that needed the retry.
 */
async function retryFailedFiles(results: readonly FilesResult[]): Promise<Result> {
  const first = sumResults(results);
  const failedFiles = new Map(results.flatMap((result) => [...result.failedFiles]));
  const files = [...failedFiles.keys()];
  if (files.length === 0 || files.length > MAX_RETRIED_FILES) return first;
  print(`   retrying one at a time: ${files.map((file) => relative(root, file)).join(', ')}`);
  const second = await runFiles(files, 1);
  const replaced = (key: keyof Counts): number =>
    [...failedFiles.values()].reduce((total, counts) => total + counts[key], 0);
  return {
    passed: first.passed - replaced('passed') + second.passed,
    failed: first.failed - replaced('failed') + second.failed,
    failures: [...first.failures, ...second.failures],
    flaky: files.filter((file) => !second.failedFiles.has(file)).map((file) => relative(root, file)),
  };
}

/** Runs a part whose requirement is met. Only integration tests are retried. */
export async function runPart(part: Part, variants: boolean): Promise<Result> {
  if (part.groups === 'check') return runCheck();
  const results: FilesResult[] = [];
  for (const group of part.groups) results.push(await runGroup(group, variants));
  return partLevel(part) === 'integration' ? retryFailedFiles(results) : sumResults(results);
}
