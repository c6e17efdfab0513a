/** The tests that `npm run soak` runs. Each is the long version of a test in `npm test`. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { connect } from '../cluster/cluster.ts';
import { installOperator } from '../cluster/install.ts';
import { playBadDay, WHERES } from '../controllers/bad-days.ts';
import { everyDeathOf, type Played, runScenario } from '../controllers/deaths.ts';
import { playEdits, WHERES as STORAGES } from '../controllers/foretold.ts';
import type { Scenario } from '../controllers/scenario.ts';
import { scenarios } from '../controllers/scenarios.ts';
import { VARIANTS } from '../e2e/variants.ts';
import { explore as exploreModel, type Sweep } from '../model/explorer.ts';
import { sweeps } from '../model/sweeps.ts';
import { explore, WEATHERS } from '../scenarios/explore.ts';
import { REAL_PLANNER } from '../scenarios/simulate.ts';
import type { Soak, Soaks } from './soak.ts';

const SEPARATOR = ' / ';

/** Case names such as `in memory / seed 17`: first all `names` with one seed, then all with the next. */
function* seeded(names: readonly string[], first: number): Generator<string> {
  for (let seed = first; ; seed += 1) for (const name of names) yield `${name}${SEPARATOR}seed ${seed}`;
}

/** Splits such a case name. Throws if its first part is not in `known`. */
const partsOf = <T extends string>(name: string, known: readonly T[]): { readonly what: T; readonly rest: string } => {
  const [head, ...rest] = name.split(SEPARATOR);
  const what = known.find((one) => one === head);
  if (what === undefined) throw new Error(`no such case: ${name}`);
  return { what, rest: rest.join(SEPARATOR) };
};

const numberIn = (text: string): number => Number(/\d+/.exec(text)?.[0]);

const days: Soak = {
  what: 'the whole controller against fakes with random faults, as in test/controllers/bad-days.ts',
  cases: (seed) => seeded(WHERES, seed),
  play: async (name) => {
    const { what, rest } = partsOf(name, WHERES);
    await playBadDay(what, numberIn(rest));
  },
};

const EDITS = 20;

const edits: Soak = {
  what: 'random spec edits, each predicted by kubectl etcd plan and then applied, as in test/controllers/foretold.ts',
  cases: (seed) => seeded(STORAGES, seed),
  play: async (name) => {
    const { what, rest } = partsOf(name, STORAGES);
    await playEdits(what, numberIn(rest), EDITS);
  },
};

const weathers = Object.keys(WEATHERS) as (keyof typeof WEATHERS)[];

const walks: Soak = {
  what: 'the planner with random faults in a simulated cluster, as in test/scenarios/explore.ts',
  cases: (seed) => seeded(weathers, seed),
  play: async (name) => {
    const { what, rest } = partsOf(name, weathers);
    explore(numberIn(rest), WEATHERS[what]);
  },
};

const storiesWithDeaths = new Map(
  scenarios.filter(({ immortal }) => immortal !== true).map((scenario) => [scenario.name, scenario]),
);
const undisturbed = new Map<string, Promise<Played>>();

const storyOf = (name: string): { readonly story: Scenario; readonly told: Promise<Played> } => {
  const scenario = storiesWithDeaths.get(partsOf(name, [...storiesWithDeaths.keys()]).what) as Scenario;
  const told = undisturbed.get(scenario.name) ?? runScenario(scenario);
  undisturbed.set(scenario.name, told);
  return { story: scenario, told };
};

const deaths: Soak = {
  what: 'the scenarios of test/controllers, repeated with a controller crash at each possible point',
  async *cases(seed) {
    const names = [...storiesWithDeaths.keys()];
    const first = seed % names.length;
    for (const name of [...names.slice(first), ...names.slice(0, first)]) {
      // A scenario that fails even without a crash becomes a case of its own, so that the summary shows the reason.
      const writes = await storyOf(name).told.then(
        (played) => played.writes,
        () => undefined,
      );
      if (writes === undefined) yield name;
      else for (const death of everyDeathOf(writes)) yield `${name}${SEPARATOR}${death}`;
    }
  },
  play: async (name) => {
    const { story: scenario, told } = storyOf(name);
    const { ending, writes } = await told;
    const death = everyDeathOf(writes).find((one) => name === `${scenario.name}${SEPARATOR}${one}`);
    assert.ok(death, `the scenario has no such crash point: ${name}`);
    const { ending: found, died } = await runScenario(scenario, new Set([death]));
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
  play: async (name) => {
    const { what, rest } = partsOf(name, sweepNames);
    const sweep = sweeps.find((one) => one.name === what) as Sweep;
    const { violation } = exploreModel(sweep, REAL_PLANNER, { states: numberIn(rest) });
    if (violation !== undefined) throw new Error(`${violation.why}\n\n${violation.story}`);
  },
};

const root = join(import.meta.dirname, '../..');

const runTestFile = async (file: string, chosen: Readonly<Record<string, string>>): Promise<void> => {
  const child = spawn(process.execPath, [join(root, file)], {
    env: { ...process.env, ...chosen },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const [code, said] = await Promise.all([once(child, 'close'), text(child.stdout)]);
  assert.deepEqual(code, [0, null], `${file} failed\n${said}`);
};

const propertyTests = globSync('**/*.test.ts', { cwd: root, exclude: ['node_modules/**', 'build/**'] })
  .filter((file) => /\bfrom '.*\/property\.ts'/.test(readFileSync(join(root, file), 'utf8')))
  .toSorted();

const properties: Soak = {
  what: 'the fast-check property tests, with new input each time',
  cases: (seed) => seeded(propertyTests, seed),
  play: async (name) => {
    const { what, rest } = partsOf(name, propertyTests);
    await runTestFile(what, { PROPERTY_SEED: String(numberIn(rest)) });
  },
};

const KILLS = ['snapshot-kills', 'restore-kills', 'runtime'] as const;
/** Several rounds share a cluster, because creating one takes as long as a round. */
const KILL_ROUNDS = '5';

const kills: Soak = {
  what: 'random kills on a real cluster, as in test/e2e/faults; the seed determines what is killed and when',
  onCluster: true,
  cases: (seed) => seeded(KILLS, seed),
  play: async (name) => {
    const { what, rest } = partsOf(name, KILLS);
    await installOperator(await connect());
    await runTestFile(`test/e2e/faults/${what}.test.ts`, {
      ETCD_OPERATOR_KILL_SEED: String(numberIn(rest)),
      ETCD_OPERATOR_KILL_ROUNDS: KILL_ROUNDS,
      [VARIANTS]: 'true',
    });
  },
};

export const soaks: Soaks = { days, edits, walks, deaths, model, properties, kills };
