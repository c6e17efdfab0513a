/** The tests that `npm run soak` runs. Each is the long version of a test in `npm test`. */

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { checkRandomFaults, STORAGE_KINDS } from '../simulated/combined/random-faults.ts';
import { checkRandomEdits, EDIT_STARTS as STORAGES } from '../simulated/kubectl/plan-predictions.ts';
import { explore as exploreModel, type Sweep } from '../simulated/model/explorer.ts';
import { sweeps } from '../simulated/model/sweeps.ts';
import { checkSequences } from '../simulated/rollout/sequences/run-sequence.ts';
import { explore, WALK_PROFILES } from '../simulated/scenarios/explore.ts';
import { REAL_PLANNER } from '../simulated/scenarios/simulate.ts';
import type { CrashTest } from '../simulated/support/crash-test.ts';
import { crashTests } from '../simulated/support/crash-tests.ts';
import { allCrashPoints, type CrashTestResult, runCrashTest } from '../simulated/support/crashes.ts';
import { connect } from '../tools/cluster/cluster.ts';
import { installOperator } from '../tools/cluster/install.ts';
import { VARIANTS } from '../tools/variants.ts';
import { runChaos } from './chaos/run.ts';
import { runLife } from './life/run.ts';
import { parseCell, scheduleOf } from './life/schedule.ts';
import type { Soak, Soaks } from './soak.ts';

const SEPARATOR = ' / ';

/** Case names such as `in memory / seed 17`: first all `names` with one seed, then all with the next. */
function* seeded(names: readonly string[], first: number): Generator<string> {
  for (let seed = first; ; seed += 1) for (const name of names) yield `${name}${SEPARATOR}seed ${seed}`;
}

/** Splits such a case name. Throws if its first part is not in `known`. */
const parseCaseName = <T extends string>(
  name: string,
  known: readonly T[],
): { readonly what: T; readonly rest: string } => {
  const [head, ...rest] = name.split(SEPARATOR);
  const what = known.find((knownName) => knownName === head);
  if (what === undefined) throw new Error(`no such case: ${name}`);
  return { what, rest: rest.join(SEPARATOR) };
};

const numberIn = (text: string): number => Number(/\d+/.exec(text)?.[0]);

const days: Soak = {
  what: 'the whole controller against fakes with random faults, as in test/simulated/combined/random-faults.ts',
  cases: (seed) => seeded(STORAGE_KINDS, seed),
  run: async (name) => {
    const { what, rest } = parseCaseName(name, STORAGE_KINDS);
    await checkRandomFaults(what, numberIn(rest));
  },
};

const EDITS = 20;

const edits: Soak = {
  what: 'random spec edits, each predicted by kubectl etcd plan and then applied, as in test/simulated/kubectl/plan-predictions.ts',
  cases: (seed) => seeded(STORAGES, seed),
  run: async (name) => {
    const { what, rest } = parseCaseName(name, STORAGES);
    await checkRandomEdits(what, numberIn(rest), EDITS);
  },
};

const sequences: Soak = {
  what: 'random sequences of commits and events, as in test/simulated/rollout/sequences',
  cases: (seed) => seeded(['sequence'], seed),
  run: async (name) => checkSequences(numberIn(parseCaseName(name, ['sequence']).rest), 1),
};

const weathers = Object.keys(WALK_PROFILES) as (keyof typeof WALK_PROFILES)[];

const walks: Soak = {
  what: 'the planner with random faults in a simulated cluster, as in test/simulated/scenarios/explore.ts',
  cases: (seed) => seeded(weathers, seed),
  run: async (name) => {
    const { what, rest } = parseCaseName(name, weathers);
    explore(numberIn(rest), WALK_PROFILES[what]);
  },
};

const withCrashes = new Map(
  crashTests.filter(({ skipCrashes }) => skipCrashes !== true).map((crashTest) => [crashTest.name, crashTest]),
);
const undisturbed = new Map<string, Promise<CrashTestResult>>();

const findCrashTest = (
  name: string,
): { readonly crashTest: CrashTest; readonly baseline: Promise<CrashTestResult> } => {
  const crashTest = withCrashes.get(parseCaseName(name, [...withCrashes.keys()]).what) as CrashTest;
  const baseline = undisturbed.get(crashTest.name) ?? runCrashTest(crashTest);
  undisturbed.set(crashTest.name, baseline);
  return { crashTest, baseline };
};

const deaths: Soak = {
  what: 'the crash tests of test/simulated, repeated with a controller crash at each possible point',
  async *cases(seed) {
    const names = [...withCrashes.keys()];
    const first = seed % names.length;
    for (const name of [...names.slice(first), ...names.slice(0, first)]) {
      // A test that fails even without a crash becomes a case of its own, so that the summary shows the reason.
      const writes = await findCrashTest(name).baseline.then(
        (played) => played.writes,
        () => undefined,
      );
      if (writes === undefined) yield name;
      else for (const death of allCrashPoints(writes)) yield `${name}${SEPARATOR}${death}`;
    }
  },
  run: async (name) => {
    const { crashTest, baseline } = findCrashTest(name);
    const { finalState: ending, writes } = await baseline;
    const death = allCrashPoints(writes).find((point) => name === `${crashTest.name}${SEPARATOR}${point}`);
    assert.ok(death, `the test has no such crash point: ${name}`);
    const { finalState: found, crashes: died } = await runCrashTest(crashTest, new Set([death]));
    assert.deepEqual(died, [death]);
    assert.deepEqual(found, ending);
  },
};

const sweepNames = sweeps.map(({ name }) => name);

const model: Soak = {
  what: 'the sweeps of docs/development/model-checker.md with a growing state limit; ignores the seed',
  *cases() {
    for (let states = 250; ; states *= 2) {
      for (const name of sweepNames) yield `${name}${SEPARATOR}${states} states`;
    }
  },
  run: async (name) => {
    const { what, rest } = parseCaseName(name, sweepNames);
    const sweep = sweeps.find((sweep) => sweep.name === what) as Sweep;
    const { violation } = exploreModel(sweep, REAL_PLANNER, { states: numberIn(rest) });
    if (violation !== undefined) throw new Error(`${violation.why}\n\n${violation.scenario}`);
  },
};

const root = join(import.meta.dirname, '../..');

const runTestFile = async (file: string, chosen: Readonly<Record<string, string>>): Promise<void> => {
  const child = spawn(process.execPath, [join(root, 'test/tools/runner/cli.ts'), join(root, file)], {
    // With NODE_TEST_CONTEXT, which is set while a test runs the soak, node:test would run no files.
    env: { ...process.env, NODE_TEST_CONTEXT: undefined, ...chosen },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const [code, output] = await Promise.all([once(child, 'close'), text(child.stdout)]);
  assert.deepEqual(code, [0, null], `${file} failed\n${output}`);
};

const propertyTests = globSync('**/*.test.ts', { cwd: root, exclude: ['node_modules/**', 'build/**'] })
  .filter((file) => /\bfrom '.*\/property\.ts'/.test(readFileSync(join(root, file), 'utf8')))
  .toSorted();

const properties: Soak = {
  what: 'the fast-check property tests, with new input each time',
  cases: (seed) => seeded(propertyTests, seed),
  run: async (name) => {
    const { what, rest } = parseCaseName(name, propertyTests);
    await runTestFile(what, { PROPERTY_SEED: String(numberIn(rest)) });
  },
};

const ARCHIVE_TESTS = ['archive-restore', 'archive-kills'] as const;

const archive: Soak = {
  what: 'continuous backup with random histories and kills, against real etcd and S3 processes, as in test/contract',
  optIn: true,
  cases: (seed) => seeded(ARCHIVE_TESTS, seed),
  run: async (name) => {
    const { what, rest } = parseCaseName(name, ARCHIVE_TESTS);
    await runTestFile(`test/contract/archiver/${what}.test.ts`, { ARCHIVE_SEED: String(numberIn(rest)) });
  },
};

const KILLS = ['snapshot-kills', 'restore-kills', 'runtime'] as const;
/** Several rounds share a cluster, because creating one takes as long as a round. */
const KILL_ROUNDS = '5';

const kills: Soak = {
  what: 'random kills on a real cluster, as in test/e2e/faults; the seed determines what is killed and when',
  optIn: true,
  cases: (seed) => seeded(KILLS, seed),
  run: async (name) => {
    const { what, rest } = parseCaseName(name, KILLS);
    await installOperator(await connect());
    const [file = what] = globSync(`test/e2e/faults/${what}.{test,variant}.ts`, { cwd: root });
    await runTestFile(file, {
      ETCD_OPERATOR_KILL_SEED: String(numberIn(rest)),
      ETCD_OPERATOR_KILL_ROUNDS: KILL_ROUNDS,
      [VARIANTS]: 'true',
    });
  },
};

const chaosSoak = (what: string, staleReads: boolean): Soak => ({
  what,
  optIn: true,
  cases: (seed, minutes) => [`seed ${seed}${SEPARATOR}${minutes} minutes`],
  run: async (name) => {
    const [seed = Number.NaN, minutes = Number.NaN] = name.split(SEPARATOR).map(numberIn);
    if (Number.isNaN(seed + minutes)) throw new Error(`no such case: ${name}`);
    await runChaos({ seed, minutes, staleReads });
  },
});

const chaos = chaosSoak('random faults on the local cluster, as in docs/development/chaos-soak.md', false);
const control = chaosSoak('chaos with serializable reads; passes only if the linearizability check fails', true);

const life: Soak = {
  what: "every feature meets the events of a cluster's life, as in docs/development/life-test.md",
  optIn: true,
  *cases(seed) {
    for (let next = seed; ; next += 1) yield `seed ${next}`;
  },
  run: async (name) => {
    const [seed = '', ...cells] = name.split(SEPARATOR);
    const schedule = scheduleOf(numberIn(seed));
    await runLife(cells.length === 0 ? schedule : { ...schedule, cells: cells.map(parseCell) });
  },
};

export const soaks: Soaks = {
  days,
  edits,
  sequences,
  walks,
  deaths,
  model,
  properties,
  archive,
  kills,
  chaos,
  control,
  life,
};
