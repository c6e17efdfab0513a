/**
 * Runs randomized or very long tests until the time is up, then lists the failed cases with the command to rerun each.
 */
import { Command, InvalidArgumentError } from 'commander';

/** A test with enough cases to run for hours. */
export type Soak = {
  readonly what: string;
  /** Needs a real cluster or binaries, so it only runs when named explicitly. */
  readonly optIn?: true;
  /** The case names, which are deterministic for a seed. The sequence may be infinite. `minutes` is its share of the time. */
  cases(seed: number, minutes: number): Iterable<string> | AsyncIterable<string>;
  /** Rejects if the case fails. */
  run(name: string): Promise<void>;
};

export type Soaks = { readonly [name: string]: Soak };

type Print = (line: string) => void;
type Failure = { readonly name: string; readonly why: string };
type SoakResult = { readonly soak: string; readonly cases: number; readonly failures: readonly Failure[] };

/** Stops early, because cases that all fail for the same reason would only flood the summary. */
const MAX_FAILURES = 5;

const runUntil = async (
  soak: string,
  { cases, run: play }: Soak,
  seed: number,
  end: number,
  print: Print,
): Promise<SoakResult> => {
  const failures: Failure[] = [];
  let count = 0;
  for await (const name of cases(seed, Math.max(0, Math.round((end - performance.now()) / 60_000)))) {
    count += 1;
    try {
      await play(name);
    } catch (error) {
      const why = error instanceof Error ? error.message : String(error);
      print(`✖ ${name}: ${why}`);
      failures.push({ name, why });
    }
    if (performance.now() >= end || failures.length === MAX_FAILURES) break;
  }
  return { soak, cases: count, failures };
};

const quotedForShell = (text: string): string => `'${text.replaceAll("'", "'\\''")}'`;

const printSummary = (results: readonly SoakResult[], print: Print): void => {
  print('');
  for (const { soak, cases, failures } of results)
    print(`${soak.padEnd(10)} ${cases} cases, ${failures.length} failed`);
  for (const { soak, failures } of results) {
    for (const { name, why } of failures) {
      print(`✖ ${soak}: ${why.split('\n')[0]}`);
      print(`  npm run soak -- ${soak} --case ${quotedForShell(name)}`);
    }
  }
};

const parseNonNegativeInteger = (text: string): number => {
  const value = Number(text);
  if (!Number.isInteger(value) || value < 0) throw new InvalidArgumentError('must be a non-negative integer');
  return value;
};

type Options = { readonly minutes: number; readonly seed: number; readonly case?: string };

/** Returns the exit code, which is 1 if a case failed. */
export const runSoaks = async (soaks: Soaks, args: readonly string[], print: Print): Promise<0 | 1> => {
  const names = Object.keys(soaks);
  const command = new Command('soak')
    .description('Runs the randomized and long-running tests of npm test with as many cases as time allows.')
    .argument('[names...]', 'soak tests to run (default: all that need no cluster)')
    .option('--minutes <n>', 'total time for all soak tests', parseNonNegativeInteger, 10)
    .option(
      '--seed <n>',
      'random seed; the same seed gives the same cases, and the default differs on each run',
      parseNonNegativeInteger,
      Date.now() % 1e6,
    )
    .option('--case <name>', 'run only this case of the named soak test')
    .addHelpText('after', ['', ...names.map((name) => `  ${name.padEnd(10)} ${soaks[name]?.what}`)].join('\n'))
    .parse(args, { from: 'user' });
  const { minutes, seed, case: only } = command.opts<Options>();
  const unknown = command.args.find((name) => !names.includes(name));
  if (unknown !== undefined) command.error(`unknown soak test ${unknown}; available: ${names.join(', ')}`);
  if (only !== undefined && command.args.length !== 1)
    command.error('--case requires the name of exactly one soak test');

  const chosen = Object.entries(soaks).filter(([name, { optIn }]) =>
    command.args.length === 0 ? optIn === undefined : command.args.includes(name),
  );
  const end = performance.now() + minutes * 60_000;
  const results: SoakResult[] = [];
  for (const [i, [name, soak]] of chosen.entries()) {
    print(`== ${name}, ${only ?? `seed ${seed}`}: ${soak.what}`);
    // Time that an earlier soak did not use goes to the later ones.
    const share = (end - performance.now()) / (chosen.length - i);
    const cases = only === undefined ? soak.cases : () => [only];
    results.push(await runUntil(name, { ...soak, cases }, seed, performance.now() + share, print));
  }
  printSummary(results, print);
  return results.every(({ failures }) => failures.length === 0) ? 0 : 1;
};
