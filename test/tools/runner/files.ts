/** Runs test files for every suite, and decides what counts as a failure. */
import { appendFileSync } from 'node:fs';
import { relative, resolve } from 'node:path';
import { type EventData, type RunOptions, run } from 'node:test';
import { spec } from 'node:test/reporters';
import { secondsSince } from '../../../scripts/lib/progress.ts';
import { EXTENDED } from '../timeout.ts';
import { type Exceptions, exceptions as listedExceptions } from './exceptions.ts';
import { root } from './suites.ts';

export type Result = {
  readonly passed: number;
  readonly failed: number;
  /** One line per failure, repeated at the end of the output because full messages can be long. */
  readonly failures: readonly string[];
  /** One line per allowed skip, retry and extended timeout. */
  readonly notes: readonly string[];
};

export type FileOptions = Pick<RunOptions, 'argv' | 'execArgv' | 'env' | 'timeout'> & {
  /** Defaults to one file at a time. */
  readonly concurrency?: number;
  /** Prints every test with its output and diagnostics. By default, only failures and one line per file are printed. */
  readonly verbose?: boolean;
  /** Runs before a file is retried. */
  readonly repair?: () => Promise<unknown>;
  readonly exceptions?: Exceptions;
};

/** If this variable names a file, the notes are also appended to it. This is how `npm run verify` collects them. */
export const NOTES_FILE = 'ETCD_OPERATOR_TEST_NOTES';

export const print = (line: string): void => {
  process.stdout.write(`${line}\n`);
};

export const sumResults = (results: readonly Result[]): Result => ({
  passed: results.reduce((sum, { passed }) => sum + passed, 0),
  failed: results.reduce((sum, { failed }) => sum + failed, 0),
  failures: results.flatMap(({ failures }) => failures),
  notes: results.flatMap(({ notes }) => notes),
});

export const failure = (line: string): Result => ({ passed: 0, failed: 1, failures: [line], notes: [] });

const PASS: Result = { passed: 1, failed: 0, failures: [], notes: [] };

function note(line: string): Result {
  const file = process.env[NOTES_FILE];
  if (file !== undefined) appendFileSync(file, `${line}\n`);
  return { passed: 0, failed: 0, failures: [], notes: [line] };
}

const describeTest = ({ name, file, line }: EventData.TestPass | EventData.TestFail): string =>
  file === undefined ? name : `${name} (${relative(root, file)}${line === undefined ? '' : `:${line}`})`;

/** node:test also reports a skipped test, a skipped suite and a file without tests as passed. */
function evaluatePass(event: EventData.TestPass, path: string, { skips }: Exceptions): Result | undefined {
  const { name, skip, todo, details } = event;
  if (resolve(root, name) === resolve(root, path)) return failure(`${path} has no tests`);
  if (todo !== undefined) return failure(`${describeTest(event)} is marked as todo`);
  if (skip === undefined) return details.type === 'suite' ? undefined : PASS;
  const line = `skipped ${describeTest(event)}: ${skip === true ? 'no reason given' : skip}`;
  return skip === skips[path] ? note(line) : failure(line);
}

/** Counts events, because the totals of node:test leave out suites that are skipped or whose hooks fail. */
async function runOnce(path: string, options: FileOptions): Promise<Result> {
  const { argv = [], execArgv = [], env = process.env, timeout = Number.POSITIVE_INFINITY } = options;
  const { verbose = false, exceptions = listedExceptions } = options;
  const started = performance.now();
  const results: Result[] = [];
  const extended: Result[] = [];
  let stderr = '';
  const file = resolve(root, path);
  const stream = run({ files: [file], cwd: root, argv, execArgv, env: { ...env, [NOTES_FILE]: undefined }, timeout });
  stream.on('test:stderr', ({ message }) => {
    stderr = (stderr + message).slice(-4_000);
    if (message.startsWith(EXTENDED)) extended.push(note(`${message.trim()} (${path})`));
  });
  stream.on('test:pass', (event) => {
    const result = evaluatePass(event, path, exceptions);
    if (result === undefined) return;
    for (const line of result.failures) print(`   ✖ ${line}`);
    results.push(result);
  });
  stream.on('test:fail', (event) => {
    const { error } = event.details;
    // The failure of the test inside the suite has been counted already.
    const isInherited = 'failureType' in error && error.failureType === 'subtestsFailed';
    if (isInherited && results.some(({ failed }) => failed > 0)) return;
    const { cause = error } = error;
    const [summary] = (cause instanceof Error ? cause.message : String(cause)).split('\n');
    results.push(failure(`${describeTest(event)}: ${summary}`));
    if (verbose) return;
    print(`   ✖ ${describeTest(event)}`);
    // If a file fails to load, the cause is only in the stderr of its process.
    const loadError = resolve(root, event.name) === file ? stderr : '';
    const details = `${cause instanceof Error ? (cause.stack ?? cause.message) : cause}\n${loadError}`;
    for (const text of details.trimEnd().split('\n')) print(`       ${text}`);
  });
  // The tests run only while the stream is consumed.
  if (verbose) for await (const text of stream.compose(new spec())) process.stdout.write(text);
  else for await (const _ of stream);
  const result = results.length === 0 ? failure(`${path} has no tests`) : sumResults(results);
  const { passed, failed } = result;
  const outcome = failed === 0 ? `✔ ${path}  ${passed} passed` : `✖ ${path}  ${passed} passed, ${failed} failed`;
  print(`   ${outcome}  ${secondsSince(started)}`);
  return sumResults([result, ...extended]);
}

/** Runs the files in the given order. Those that may be retried are, once the others have finished and one at a time. */
export async function runFiles(files: readonly string[], options: FileOptions = {}): Promise<Result> {
  const { concurrency = 1, repair, exceptions = listedExceptions } = options;
  if (files.length === 0) throw new Error('there are no test files to run');
  const results = new Map<string, Result>();
  // The workers share this iterator, so each file goes to one of them.
  const waiting = files.map((file) => relative(root, resolve(file))).values();
  const work = async (): Promise<void> => {
    for (const path of waiting) results.set(path, await runOnce(path, options));
  };
  await Promise.all(Array.from({ length: concurrency }, work));

  for (const [path, { failed, failures }] of results) {
    if (failed === 0 || exceptions.retries[path] === undefined) continue;
    print(`   retrying ${path}, because ${exceptions.retries[path]}`);
    const retry = note(`retried ${path} after: ${failures[0]}`);
    await repair?.();
    results.set(path, sumResults([retry, await runOnce(path, options)]));
  }
  return sumResults([...results.values()]);
}

/** Prints the end of a suite's output, whose last line is `N passed, N failed`, and returns the exit code. */
export function printSummary({ passed, failed, failures, notes }: Result): 0 | 1 {
  for (const line of failures) print(`✖ ${line}`);
  for (const line of notes) print(`! ${line}`);
  print(`${passed} passed, ${failed} failed`);
  return failed === 0 ? 0 : 1;
}
