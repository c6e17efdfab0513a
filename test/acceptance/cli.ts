/**
 * `npm run acceptance [-- NAME…]`: runs the full-scale tests that take too long for `npm test`. Each file in this
 * directory has exclusive use of the test cluster.
 */
import { spawnSync } from 'node:child_process';
import { globSync } from 'node:fs';
import { basename, join } from 'node:path';
import { Argument, Command } from 'commander';
import { secondsSince } from '../../scripts/lib/progress.ts';
import { connect } from '../cluster/cluster.ts';
import { installOperator } from '../cluster/install.ts';

const SUFFIX = '.test.ts';

const all = globSync(`*${SUFFIX}`, { cwd: import.meta.dirname })
  .map((file) => basename(file, SUFFIX))
  .toSorted();

const { args } = new Command('acceptance')
  .description('Run the long tests against the test cluster, one at a time.')
  .addArgument(new Argument('[names...]', 'Tests to run (defaults to all)').choices(all))
  .parse();

const results: string[] = [];
for (const name of args.length === 0 ? all : args) {
  // The previous test may have stopped a node or installed a different operator version.
  await installOperator(await connect({ addons: ['cert-manager', 's3'] }));
  const started = performance.now();
  const file = join(import.meta.dirname, `${name}${SUFFIX}`);
  const { status } = spawnSync(process.execPath, ['--test', file], { stdio: 'inherit' });
  if (status !== 0) process.exitCode = 1;
  results.push(`${status === 0 ? 'passed' : 'FAILED'}  ${name.padEnd(24)}${secondsSince(started)}`);
}
console.log(results.join('\n'));
