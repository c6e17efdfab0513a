/**
 * The test command. Its last line is `N passed, N failed`, and it exits with 1 if a test failed.
 *
 *   npm test                      the tests that need only Node.js
 *   npm run test:integration      the tests against real binaries and a cluster
 *   npm test -- unit golden       the named parts (see runner/suites.ts)
 *   npm test -- --variants        both levels, with the additional cases of the integration tests (see e2e/variants.ts)
 */
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { cacheDirectory } from '../scripts/lib/cache.ts';
import { secondsSince } from '../scripts/lib/progress.ts';
import { runPart } from './tools/runner/execute.ts';
import { failure, print, printSummary, type Result, sumResults } from './tools/runner/files.ts';
import { type Setup, startSetup } from './tools/runner/setup.ts';
import { type Part, selectParts } from './tools/runner/suites.ts';
import { VARIANTS } from './tools/variants.ts';

// Most test files run in their own process, where recompiling the same modules would take a third of the time.
process.env.NODE_COMPILE_CACHE ??= join(cacheDirectory(), 'compiled');

type PartResult = Result & { readonly name: string; readonly duration: string };

const errorMessage = (error: unknown): string => (error instanceof Error ? error.message : String(error));

async function setUpAndRun(part: Part, setup: Setup): Promise<PartResult> {
  const { name, description, requires } = part;
  print(`\n== ${name}: ${description}`);
  let started = performance.now();
  try {
    await setup[requires]();
    // Setup time does not count towards the part.
    started = performance.now();
    const result = await runPart(part, process.env[VARIANTS] === 'true');
    return { ...result, name, duration: secondsSince(started) };
  } catch (error) {
    print(`   ✖ ${errorMessage(error)}`);
    return { ...failure(`${name}: ${errorMessage(error)}`), name, duration: secondsSince(started) };
  }
}

async function runParts(selected: readonly Part[]): Promise<PartResult[]> {
  const setup = startSetup(selected.map(({ requires }) => requires));
  const results: PartResult[] = [];
  const runAndRecord = async (part: Part): Promise<void> => void results.push(await setUpAndRun(part, setup));
  let background = Promise.resolve();
  for (const part of selected) {
    if (part.background === true) background = background.then(() => runAndRecord(part));
    else await runAndRecord(part);
  }
  await background;
  return results;
}

async function main(): Promise<number> {
  const started = performance.now();
  const { values, positionals: names } = parseArgs({
    options: { integration: { type: 'boolean', default: false }, variants: { type: 'boolean', default: false } },
    allowPositionals: true,
  });
  const { integration, variants } = values;
  if (variants) process.env[VARIANTS] = 'true';
  const results = await runParts(selectParts({ names, integration, variants }));

  print('');
  for (const { name, passed, failed, duration } of results) {
    print(`${name.padEnd(10)}${`${passed} passed, ${failed} failed`.padEnd(24)}${duration.padStart(7)}`);
  }
  print(`${'total'.padEnd(34)}${secondsSince(started).padStart(7)}`);
  if (names.length === 0 && !integration && !variants) {
    print('To test against real etcd and Kubernetes (needs Linux, root and Go), run: npm run test:integration');
  }
  return printSummary(sumResults(results));
}

try {
  process.exitCode = await main();
} catch (error) {
  print(errorMessage(error));
  process.exitCode = 1;
}
