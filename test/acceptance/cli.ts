/**
 * `npm run acceptance [-- NAME…]`: checks promises at their full size on the real cluster, which takes too long for `npm test`. Each
 * file of this folder has the cluster for itself.
 */
import { spawnSync } from 'node:child_process';
import { globSync } from 'node:fs';
import { basename, join } from 'node:path';
import { Argument, Command } from 'commander';
import { secondsSince } from '../../scripts/lib/progress.ts';
import { connect } from '../cluster/cluster.ts';
import { installOperator } from '../cluster/install.ts';

const ENDING = '.test.ts';

const all = globSync(`*${ENDING}`, { cwd: import.meta.dirname })
  .map((file) => basename(file, ENDING))
  .toSorted();

const { args } = new Command('acceptance')
  .description('Runs the long tests on the real cluster, one after the other.')
  .addArgument(new Argument('[names...]', 'which ones; all when absent').choices(all))
  .parse();

const results: string[] = [];
for (const name of args.length === 0 ? all : args) {
  // The test before may have stopped a node, or installed another operator.
  await installOperator(await connect({ addons: ['cert-manager', 's3'] }));
  const started = performance.now();
  const file = join(import.meta.dirname, `${name}${ENDING}`);
  const { status } = spawnSync(process.execPath, ['--test', file], { stdio: 'inherit' });
  if (status !== 0) process.exitCode = 1;
  results.push(`${status === 0 ? 'passed' : 'FAILED'}  ${name.padEnd(24)}${secondsSince(started)}`);
}
console.log(results.join('\n'));
