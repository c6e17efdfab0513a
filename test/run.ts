/**
 * `npm test`: runs all parts, those first that find a mistake soonest. It builds the real cluster meanwhile. The output ends with the
 * time and the budget of each part (`budgets.ts`), and with the line `N passed, N failed`. The exit code is 1 if a test failed.
 *
 *   npm test                      all parts
 *   npm test -- unit golden       some of them
 *   npm test -- --variants        also the variants of the tests on the cluster (`e2e/variants.ts`), for which no budget is meant
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { glob } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { createInterface } from 'node:readline';
import { type RunOptions, run } from 'node:test';
import { parseArgs } from 'node:util';
import { builds, ensureBuilds, ensureEtcd, helmBuild, kubernetesBuild } from '../scripts/lib/builds.ts';
import { cacheFolder } from '../scripts/lib/cache.ts';
import { type Progress, secondsSince } from '../scripts/lib/progress.ts';
import { helmVersions, memberEtcdVersions, oldestKubernetes } from '../scripts/lib/versions.ts';
import { BUDGET_OF_ALL, besideBudget, budgets, type PartName } from './budgets.ts';
import { CHECKED, connect, namedKubeconfig } from './cluster/cluster.ts';
import { installOperator } from './cluster/install.ts';
import { VARIANTS } from './e2e/variants.ts';

const root = join(import.meta.dirname, '..');

// In most parts, each test file runs in its own process and would compile the same modules again. That took a third of the time of most files.
process.env.NODE_COMPILE_CACHE ??= join(cacheFolder(), 'compiled');

type Counts = { passed: number; failed: number };

/** The result of a part. `again` names the files that passed only when they ran a second time. */
type Found = Counts & { readonly again?: readonly string[] };

/** One line for each failure, which the output repeats at its end. People read a log from the end, and the full messages can be long. */
const failures: string[] = [];

type Result = { readonly name: PartName; readonly counts: Found; readonly seconds: number };

/** `programs`: etcd, kube-apiserver and Crossplane have to be built. `operator`: the operator has to run on a cluster. */
type Need = 'nothing' | 'programs' | 'operator';
type Ready = { readonly [need in Need]: () => Promise<void> };

type Part = {
  readonly name: PartName;
  readonly what: string;
  readonly needs: Need;
  /** Runs while `faults` runs, because that one mostly waits and leaves the processors free. Such parts run one after the other. */
  readonly besideFaults?: true;
  run(): Promise<Found>;
};

const say = (line: string): void => {
  process.stdout.write(`${line}\n`);
};
const indented =
  (prefix: string): Progress =>
  (line) =>
    say(`${prefix}${line}`);

/** Runs one of our scripts, passes each line of its output to `onLine`, and returns its exit code. */
async function script(args: readonly string[], onLine: Progress): Promise<number | null> {
  const child = spawn(process.execPath, args, { cwd: root, stdio: ['ignore', 'pipe', 'pipe'] });
  for (const stream of [child.stdout, child.stderr]) createInterface({ input: stream }).on('line', onLine);
  const [code] = (await once(child, 'close')) as [number | null];
  return code;
}

async function checks(): Promise<Counts> {
  const counts = { passed: 0, failed: 0 };
  const code = await script([join(root, 'scripts/check.ts')], (line) => {
    say(`   ${line}`);
    if (line.startsWith('passed ')) counts.passed += 1;
    if (line.startsWith('FAILED ')) counts.failed += 1;
  });
  if (code !== 0 && counts.failed === 0) counts.failed = 1;
  return counts;
}

async function testFiles(patterns: readonly string[], exclude: readonly string[] = []): Promise<string[]> {
  const found: string[] = [];
  for await (const file of glob([...patterns], { cwd: root, exclude: ['node_modules/**', 'build/**', ...exclude] })) {
    found.push(join(root, file));
  }
  return found.sort();
}

/** A file that takes longer hangs. Good ones have taken twelve minutes on a busy machine. */
const HANGS_AFTER_MS = 1_800_000;

/** Runs the files. Prints a line for each of them, and each failure with its place and cause. */
async function tests(
  files: readonly string[],
  concurrency: number,
  args: Pick<RunOptions, 'argv' | 'execArgv' | 'env'> = {},
): Promise<Counts & { readonly failedFiles: ReadonlyMap<string, Counts> }> {
  const counts = { passed: 0, failed: 0 };
  const failedFiles = new Map<string, Counts>();
  if (files.length === 0) throw new Error('no test file was found for this part');
  const stream = run({ files: [...files], concurrency, timeout: HANGS_AFTER_MS, cwd: root, ...args });
  const complaints = new Map<string, string>();
  stream.on('test:stderr', ({ file, message }) => {
    complaints.set(file, ((complaints.get(file) ?? '') + message).slice(-4_000));
  });
  stream.on('test:fail', ({ name, file, line, details }) => {
    const { error } = details;
    // A suite fails only because a test in it failed, and that failure has been printed already.
    if ('failureType' in error && error.failureType === 'subtestsFailed') return;
    const where = file === undefined ? '' : `  (${relative(root, file)}${line === undefined ? '' : `:${line}`})`;
    say(`   ✖ ${name}${where}`);
    const [why = ''] = (error.cause instanceof Error ? error.cause.message : String(error.cause)).split('\n');
    failures.push(`${name}${where}: ${why}`);
    const cause = error.cause instanceof Error ? (error.cause.stack ?? error.cause.message) : String(error.cause);
    // If a file cannot be loaded, only the output of its process shows why.
    const complaint = name === file ? (complaints.get(file) ?? '') : '';
    for (const text of `${cause}\n${complaint}`.trimEnd().split('\n')) say(`       ${text}`);
  });
  stream.on('test:summary', ({ file, counts: seen, duration_ms }) => {
    if (file === undefined) {
      // A skipped test proves nothing, so it counts as failed.
      const notRun = seen.skipped + seen.todo;
      if (notRun > 0) say(`   ✖ ${notRun} skipped or to do, counted as failed`);
      counts.passed = seen.passed;
      counts.failed = seen.tests - seen.passed;
      return;
    }
    const bad = seen.tests - seen.passed;
    if (bad > 0) failedFiles.set(file, { passed: seen.passed, failed: bad });
    const mark = bad === 0 ? '✔' : '✖';
    const failures = bad === 0 ? '' : `, ${bad} failed`;
    say(`   ${mark} ${relative(root, file)}  ${seen.passed} passed${failures}  ${(duration_ms / 1000).toFixed(1)} s`);
  });
  // The tests run only while their stream is read.
  for await (const _ of stream);
  if (counts.passed + counts.failed === 0) throw new Error('no test ran');
  return { ...counts, failedFiles };
}

/** If more files fail, the cause is no accident, and none of them runs again. */
const MOST_ACCIDENTS = 3;

/** Files of which `atOnce` run at the same time. If they are `harmless`, the cluster is repaired once, not before each file. */
type Group = { readonly files: readonly string[]; readonly atOnce: number; readonly harmless?: true };

/**
 * Runs tests that use real programs, one group after the other. A file that fails runs once more, alone. After a fault, kubelets,
 * Crossplane and cert-manager may pause for minutes, and longer on two processors. One such pause would make a good test fail.
 * No failure is hidden: the first one is printed in full, and the end of the output lists the files that passed only the second time.
 */
async function testsOfRealThings(...groups: readonly Group[]): Promise<Found> {
  const first = { passed: 0, failed: 0 };
  const failedFiles = new Map<string, Counts>();
  for (const { files, atOnce, harmless = false } of groups) {
    if (harmless) await connect({ progress: () => undefined });
    const found = await tests(files, atOnce, { env: { ...process.env, [CHECKED]: String(harmless) } });
    first.passed += found.passed;
    first.failed += found.failed;
    for (const [file, counts] of found.failedFiles) failedFiles.set(file, counts);
  }
  const failing = [...failedFiles.keys()];
  if (failing.length === 0 || failing.length > MOST_ACCIDENTS) return first;
  say(`   once more, alone: ${failing.map((file) => relative(root, file)).join(', ')}`);
  const second = await tests(failing, 1);
  const sum = (what: keyof Counts): number =>
    [...failedFiles.values()].reduce((total, counts) => total + counts[what], 0);
  return {
    passed: first.passed - sum('passed') + second.passed,
    failed: first.failed - sum('failed') + second.failed,
    again: failing.filter((file) => !second.failedFiles.has(file)).map((file) => relative(root, file)),
  };
}

/** These tests need programs whose build may take longer than the time limit of a test. So they have parts of their own. */
const needPrograms = [
  'runtime/adapters/etcd/**',
  'test/contract/**',
  'test/schema/**',
  'test/chart/**',
  'test/release/**',
  'test/golden/**',
  'test/e2e/**',
  // `npm run acceptance` runs these.
  'test/acceptance/**',
  // `npm run gitops` runs these. They need Argo CD, whose build takes ten minutes.
  'test/gitops/**',
];

/** These tests bundle or start whole programs of the project. */
const wholePrograms = [
  'scripts/release/{bill-of-materials,build,image-archive,plugin-files}.test.ts',
  'deploy/argocd/health.test.ts',
  'kubectl/main.test.ts',
  'scripts/policy.test.ts',
];

/** Unit tests that take long, so each file runs in a process of its own. All others share two processes. */
const longest = ['test/controllers/stories-*.test.ts'];
const long = ['test/controllers/{bad-days,many}.test.ts', 'test/{model,scenarios}/*.test.ts'];

/** Contract tests that use the servers of the cluster. They must end before the part `faults` disturbs these servers. */
const contractsOnCluster = ['test/contract/{kube,retention,snapshot-store}.test.ts'];

/** A file whose tests are all variants has another ending. Without a test in it, the file itself would count as one that passed. */
const filesIn = (folder: string): string =>
  `${folder}/**/*.${process.env[VARIANTS] === 'true' ? '{test,variant}' : 'test'}.ts`;

/** These tests stop nodes or the API server. The cluster is checked and repaired after each of them. */
const machineFaults = ['test/e2e/faults/{control-plane,node-loss,restore-kills}.test.ts'];

/** Their faults hurt no other test in this list. So these files run at the same time, and fill each other's waits. */
const narrowFaults = ['test/e2e/faults/{cert-manager,drain,snapshot-kills}.test.ts'];

const parts: readonly Part[] = [
  { name: 'check', what: 'types, lint, generated files, imports', needs: 'nothing', run: checks },
  {
    name: 'unit',
    what: 'units, properties, scenarios',
    needs: 'nothing',
    run: async () => {
      const short = await testFiles(['**/*.test.ts'], [...needPrograms, ...wholePrograms, ...longest, ...long]);
      if (short.length === 0) throw new Error('no short test file was found');
      // Processes that take longest come first. Otherwise one processor would have nothing to do at the end.
      const shared = await testFiles(['test/together-*.ts']);
      // These tests make many short-lived objects. With more room for them, Node.js collects garbage less often.
      const args = { argv: short, execArgv: ['--min-semi-space-size=64'] };
      return tests([...shared, ...(await testFiles(longest)), ...(await testFiles(long))], 2, args);
    },
  },
  {
    name: 'e2e',
    what: 'claims and repairs on the real cluster, and the contracts of its servers',
    needs: 'operator',
    run: async () =>
      testsOfRealThings({
        files: await testFiles([...contractsOnCluster, filesIn('test/e2e')], ['test/e2e/faults/**']),
        atOnce: 3,
        harmless: true,
      }),
  },
  {
    name: 'contract',
    what: 'each port with its fake, with real etcd and S3; the page of kubectl etcd in a real browser',
    needs: 'programs',
    besideFaults: true,
    run: async () =>
      testsOfRealThings({
        files: await testFiles(
          ['test/contract/**/*.test.ts', 'runtime/adapters/etcd/**/*.test.ts'],
          contractsOnCluster,
        ),
        atOnce: 1,
      }),
  },
  {
    name: 'schema',
    what: 'the definitions and the Helm chart at the oldest and the newest API server, and what people download',
    needs: 'programs',
    besideFaults: true,
    run: async () =>
      testsOfRealThings({
        files: await testFiles(['test/schema/*{with,without}-policies.ts', filesIn('test/{chart,release}')]),
        atOnce: 2,
      }),
  },
  {
    name: 'golden',
    what: 'compositions through the real render engine',
    needs: 'programs',
    besideFaults: true,
    run: async () => testsOfRealThings({ files: await testFiles(['test/golden/**/*.test.ts']), atOnce: 2 }),
  },
  {
    name: 'bundles',
    what: 'the programs of the project, bundled and started',
    needs: 'nothing',
    besideFaults: true,
    run: async () => tests(await testFiles(wholePrograms), 2),
  },
  {
    name: 'faults',
    what: 'nodes, links and processes that fail',
    needs: 'operator',
    run: async () => {
      const others = await testFiles([filesIn('test/e2e/faults')], [...machineFaults, ...narrowFaults]);
      return testsOfRealThings(
        { files: await testFiles(machineFaults), atOnce: 1 },
        { files: others, atOnce: 1, harmless: true },
        // At the end, since the parts that run beside this one then leave the processors free.
        { files: await testFiles(narrowFaults), atOnce: 3, harmless: true },
      );
    },
  },
];

function chosenParts(names: readonly string[]): readonly Part[] {
  const unknown = names.filter((name) => !parts.some((part) => part.name === name));
  if (unknown.length > 0) {
    throw new Error(`no part is called ${unknown.join(', ')}; there are ${parts.map(({ name }) => name).join(', ')}`);
  }
  return names.length === 0 ? parts : parts.filter(({ name }) => names.includes(name));
}

/**
 * Builds and starts the cluster while the tests run that do not need it. On a new machine its Go builds take longer than all else.
 * It has a process of its own, so that its work does not delay the timers of the tests.
 */
function prepare(needs: readonly Need[]): Ready {
  const progress = indented('   [cluster] ');
  const started = performance.now();
  const local = namedKubeconfig(process.env) === undefined;
  const begun =
    local && needs.some((need) => need !== 'nothing')
      ? script([join(root, 'test/cluster/cli.ts'), 'up', '--with', 'cert-manager,s3'], progress)
      : Promise.resolve(0);
  let programs: Promise<void> | undefined;
  const build = async (): Promise<void> => {
    await begun;
    await ensureBuilds([builds.kubernetes, builds.crossplane, builds.crossplaneCli, builds.fluxStatus], progress);
    await ensureBuilds([kubernetesBuild(oldestKubernetes), ...Object.values(helmVersions).map(helmBuild)], progress);
    for (const version of memberEtcdVersions) await ensureEtcd(version, progress);
  };
  // Continues even if the cluster did not start. The parts `schema` and `golden` need only the programs.
  const buildOnce = (): Promise<void> => {
    programs ??= build();
    return programs;
  };
  let operator: Promise<void> | undefined;
  const install = async (): Promise<void> => {
    if ((await begun) !== 0) throw new Error('the test cluster did not start; the lines marked [cluster] show why');
    // A build takes all processors. The tests on the cluster would be late if it ran beside them.
    if (needs.includes('programs')) await buildOnce();
    const cluster = await connect({ progress });
    process.env.KUBECONFIG = cluster.kubeconfigPath;
    await installOperator(cluster, { progress });
    progress(`ready, ${secondsSince(started)} after the start`);
  };
  return {
    nothing: async () => undefined,
    programs: buildOnce,
    operator: () => {
      operator ??= install();
      return operator;
    },
  };
}

async function main(): Promise<Found> {
  const { values, positionals } = parseArgs({ options: { variants: { type: 'boolean' } }, allowPositionals: true });
  if (values.variants === true) process.env[VARIANTS] = 'true';
  const chosen = chosenParts(positionals);
  const ready = prepare(chosen.map(({ needs }) => needs));
  const runOne = async ({ name, what, needs, run: runPart }: Part): Promise<Result> => {
    say(`\n== ${name}: ${what}`);
    let started = performance.now();
    let counts: Found;
    try {
      await ready[needs]();
      // The time until the cluster is ready belongs to no part.
      started = performance.now();
      counts = await runPart();
    } catch (error) {
      const why = error instanceof Error ? error.message : String(error);
      say(`   ✖ ${why}`);
      failures.push(`${name}: ${why}`);
      counts = { passed: 0, failed: 1 };
    }
    return { name, counts, seconds: (performance.now() - started) / 1_000 };
  };
  const results: Result[] = [];
  let beside = Promise.resolve();
  const runInto = async (part: Part): Promise<void> => void results.push(await runOne(part));
  for (const part of chosen) {
    if (part.besideFaults === true) beside = beside.then(() => runInto(part));
    else await runInto(part);
  }
  await beside;
  say('');
  for (const { name, counts, seconds } of results) {
    const found = `${counts.passed} passed, ${counts.failed} failed`;
    say(`${name.padEnd(10)}${found.padEnd(24)}${besideBudget(seconds, budgets[name])}`);
  }
  return {
    passed: results.reduce((sum, { counts }) => sum + counts.passed, 0),
    failed: results.reduce((sum, { counts }) => sum + counts.failed, 0),
    again: results.flatMap(({ counts }) => counts.again ?? []),
  };
}

const started = performance.now();
try {
  const { passed, failed, again = [] } = await main();
  say(`${'all of it'.padEnd(34)}${besideBudget((performance.now() - started) / 1_000, BUDGET_OF_ALL)}`);
  for (const line of failures) say(`✖ ${line}`);
  if (again.length > 0) say(`passed only when run again: ${again.join(', ')}`);
  say(`${passed} passed, ${failed} failed`);
  process.exitCode = failed === 0 ? 0 : 1;
} catch (error) {
  say(error instanceof Error ? error.message : String(error));
  process.exitCode = 1;
}
