/** Plays random or very long tests until the time is up. The end of the output lists the failed cases, with the command to repeat each. */
import { Command, InvalidArgumentError } from 'commander';

/** A check with so many cases that it could run for hours. */
export type Soak = {
  readonly what: string;
  /** Needs the real cluster, so it runs only if a person names it. */
  readonly onCluster?: true;
  /** The names of the cases, for `play`. The same seed gives the same names. The list may be endless. */
  cases(seed: number): Iterable<string> | AsyncIterable<string>;
  /** Rejects if the case fails. */
  play(name: string): Promise<void>;
};

export type Soaks = { readonly [name: string]: Soak };

type Say = (line: string) => void;
type Failure = { readonly name: string; readonly why: string };
type Played = { readonly soak: string; readonly cases: number; readonly failures: readonly Failure[] };

/** If every case fails for the same reason, more of them would only fill the summary. */
const MAX_FAILURES = 5;

const playUntil = async (soak: string, { cases, play }: Soak, seed: number, end: number, say: Say): Promise<Played> => {
  const failures: Failure[] = [];
  let count = 0;
  for await (const name of cases(seed)) {
    count += 1;
    try {
      await play(name);
    } catch (error) {
      const why = error instanceof Error ? error.message : String(error);
      say(`✖ ${name}: ${why}`);
      failures.push({ name, why });
    }
    if (performance.now() >= end || failures.length === MAX_FAILURES) break;
  }
  return { soak, cases: count, failures };
};

const quotedForShell = (text: string): string => `'${text.replaceAll("'", "'\\''")}'`;

const sumUp = (played: readonly Played[], say: Say): void => {
  say('');
  for (const { soak, cases, failures } of played) say(`${soak.padEnd(10)} ${cases} cases, ${failures.length} failed`);
  for (const { soak, failures } of played) {
    for (const { name, why } of failures) {
      say(`✖ ${soak}: ${why.split('\n')[0]}`);
      say(`  npm run soak -- ${soak} --case ${quotedForShell(name)}`);
    }
  }
};

const whole = (text: string): number => {
  const value = Number(text);
  if (!Number.isInteger(value) || value < 0) throw new InvalidArgumentError('give a whole number');
  return value;
};

type Options = { readonly minutes: number; readonly seed: number; readonly case?: string };

/** Returns the exit code, which is 1 if a case failed. */
export const runSoaks = async (soaks: Soaks, args: readonly string[], say: Say): Promise<0 | 1> => {
  const names = Object.keys(soaks);
  const command = new Command('soak')
    .description('Plays random or very long checks of npm test, with as many cases as the time allows.')
    .argument('[names...]', 'the soaks to play (default: all that need no cluster)')
    .option('--minutes <n>', 'the time for all soaks together', whole, 10)
    .option('--seed <n>', 'the same seed gives the same cases; the default changes each time', whole, Date.now() % 1e6)
    .option('--case <name>', 'play only this case of the named soak')
    .addHelpText('after', ['', ...names.map((name) => `  ${name.padEnd(10)} ${soaks[name]?.what}`)].join('\n'))
    .parse(args, { from: 'user' });
  const { minutes, seed, case: only } = command.opts<Options>();
  const unknown = command.args.find((name) => !names.includes(name));
  if (unknown !== undefined) command.error(`there is no soak ${unknown}; give one of ${names.join(', ')}`);
  if (only !== undefined && command.args.length !== 1) command.error('--case needs the name of one soak before it');

  const chosen = Object.entries(soaks).filter(([name, { onCluster }]) =>
    command.args.length === 0 ? onCluster === undefined : command.args.includes(name),
  );
  const end = performance.now() + minutes * 60_000;
  const played: Played[] = [];
  for (const [i, [name, soak]] of chosen.entries()) {
    say(`== ${name}, seed ${seed}: ${soak.what}`);
    // Time that an earlier soak did not use goes to the later ones.
    const share = (end - performance.now()) / (chosen.length - i);
    const cases = only === undefined ? soak.cases : () => [only];
    played.push(await playUntil(name, { ...soak, cases }, seed, performance.now() + share, say));
  }
  sumUp(played, say);
  return played.every(({ failures }) => failures.length === 0) ? 0 : 1;
};
