/** `npm run model`: see docs/development/model-checker.md. The last line has the totals. The exit code is 1 if there was a violation. */

import { writeFile } from 'node:fs/promises';
import { Command, InvalidArgumentError, Option } from 'commander';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { REAL_PLANNER } from '../scenarios/simulate.ts';
import { type ExplorationResult, explore, type Sweep } from './explorer.ts';
import { findMisdeclaredSteps, findOversight, GATE_STATES, gateSweeps } from './gate.ts';
import { brokenPlanner, injectedBugs } from './injected-bugs.ts';
import { buildCustomSweep, sweeps } from './sweeps.ts';

const parseNonNegativeInt = (text: string): number => {
  const value = Number(text);
  if (!Number.isInteger(value) || value < 0) throw new InvalidArgumentError('must be a non-negative integer');
  return value;
};

const options = new Command('model')
  .description('Checks the planner against every ordering of faults and actions on a small simulated cluster.')
  .option(
    '--size <members>',
    'run one sweep on a cluster with this many members, limited by the next four options',
    parseNonNegativeInt,
  )
  .option('--faults <n>', 'with --size: maximum number of faults per path', parseNonNegativeInt, 1)
  .option('--deaths <n>', 'with --size: maximum number of controller crashes per path', parseNonNegativeInt, 1)
  .option('--edits <n>', 'with --size: maximum number of spec edits per path', parseNonNegativeInt, 1)
  .option('--late <n>', 'with --size: maximum number of reconciles on stale state per path', parseNonNegativeInt, 0)
  .option('--only <text>', 'run only the sweeps whose name contains this text')
  .option('--depth <moves>', 'maximum number of moves per path', parseNonNegativeInt)
  .option('--seconds <s>', 'time limit for all sweeps combined', parseNonNegativeInt, 600)
  .option('--states <n>', 'maximum number of states per sweep', parseNonNegativeInt, 400_000)
  .option('--break <name>', `deliberately break a rule: ${Object.keys(injectedBugs).join(', ')}`)
  .addOption(
    new Option(
      '--gate',
      `as in npm run verify: ${GATE_STATES} states per sweep, every injected bug, and the list of explored steps`,
    ).conflicts(['size', 'depth', 'seconds', 'states']),
  )
  .option('--story <file>', 'write the counterexample to this file as a scenario')
  .parse()
  .opts<{
    size?: number;
    faults: number;
    deaths: number;
    edits: number;
    late: number;
    only?: string;
    depth?: number;
    seconds: number;
    states: number;
    break?: string;
    gate?: true;
    story?: string;
  }>();

const printLine = (text: string): void => void process.stdout.write(`${text}\n`);

const broken = options.break === undefined ? undefined : injectedBugs[options.break];
if (options.break !== undefined && broken === undefined) {
  process.stderr.write(`unknown --break "${options.break}": must be one of ${Object.keys(injectedBugs).join(', ')}\n`);
  process.exit(2);
}
const { faults, deaths, edits, late } = options;
const isChosen = ({ name }: Sweep): boolean => name.includes(options.only ?? '');
const chooseSweeps = (): readonly (Sweep & { readonly states?: number })[] => {
  if (options.gate) return gateSweeps.filter(isChosen);
  if (broken !== undefined) return [{ name: `broken: ${broken.description}`, ...broken.sweep }];
  return options.size === undefined
    ? sweeps.filter(isChosen)
    : [buildCustomSweep(options.size, { faults, deaths, edits, late })];
};
const all = chooseSweeps();
if (all.length === 0) {
  process.stderr.write(`the name of no sweep contains "${options.only}"\n`);
  process.exit(2);
}
const planner = broken === undefined ? REAL_PLANNER : brokenPlanner(broken);

const started = performance.now();
const secondsLeft = (): number => options.seconds - (performance.now() - started) / 1_000;
const total = { states: 0, edges: 0, violations: 0, complete: 0 };
const reached = new Set<string>();
for (const [i, sweep] of all.entries()) {
  const from = performance.now();
  const explored: ExplorationResult = explore(
    sweep,
    planner,
    options.gate
      ? omitUndefined({ states: sweep.states })
      : {
          // Time left over from earlier sweeps is shared among the remaining ones.
          seconds: secondsLeft() / (all.length - i),
          states: options.states,
          ...omitUndefined({ depth: options.depth }),
        },
    (states) => process.stderr.isTTY && process.stderr.write(`\r${sweep.name}: ${states} states`),
  );
  if (process.stderr.isTTY) process.stderr.write('\r');
  const seconds = (performance.now() - from) / 1_000;
  const { states, edges, depth, complete, ends, violation } = explored;
  for (const step of explored.steps) reached.add(step);
  total.states += states;
  total.edges += edges;
  total.complete += complete ? 1 : 0;
  const outcomes = [...ends].toSorted(([, a], [, b]) => b - a).map(([end, n]) => `${end} ${n}`);
  printLine(
    `${sweep.name}: ${states} states, ${edges} edges, ${depth} moves deep${complete ? ', complete' : ''}, ${seconds.toFixed(1)} s; runs without new faults end in: ${outcomes.join(', ') || 'nothing'}`,
  );
  if (violation === undefined) continue;
  total.violations += 1;
  printLine(`\nVIOLATION after ${violation.moves} moves: ${violation.why}\n\n${violation.scenario}`);
  if (options.story !== undefined) await writeFile(options.story, violation.scenario);
}
const seconds = (performance.now() - started) / 1_000;
if (options.gate && options.only === undefined) {
  const oversights = Object.entries(injectedBugs).flatMap(([name, bug]) => {
    const why = findOversight(bug);
    printLine(`injected bug ${name}: ${why === undefined ? 'found' : `NOT FOUND: ${why}`}`);
    return why ?? [];
  });
  const misdeclared = findMisdeclaredSteps(reached);
  for (const problem of misdeclared) printLine(`STEP_COVERAGE: ${problem}`);
  total.violations += oversights.length + misdeclared.length;
}
printLine(
  `model: ${total.states} states, ${total.edges} edges, ${Math.round(total.states / seconds)} states per second, ${total.complete} of ${all.length} sweeps complete, ${total.violations === 0 ? 'no violations' : `${total.violations} violations`}`,
);
process.exit(total.violations === 0 ? 0 : 1);
