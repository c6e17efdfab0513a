/**
 * `npm run acceptance [-- NAME…]`: runs the full-scale tests that take too long for `npm test`.
 * They run one at a time.
 */
import { basename } from 'node:path';
import { Argument, Command } from 'commander';
import { secondsSince } from '../../scripts/lib/progress.ts';
import { connect } from '../tools/cluster/cluster.ts';
import { installOperator } from '../tools/cluster/install.ts';
import { print, printSummary, type Result, runFiles, sumResults } from '../tools/runner/files.ts';
import { findFiles, longSuites } from '../tools/runner/suites.ts';

const SUFFIX = '.test.ts';

const files = new Map(findFiles(longSuites.acceptance).map((file) => [basename(file, SUFFIX), file]));
const all = [...files.keys()];

const { args } = new Command('acceptance')
  .description('Run the long tests against the test cluster, one at a time.')
  .addArgument(new Argument('[names...]', 'Tests to run (defaults to all)').choices(all))
  .parse();

const results: Result[] = [];
const rows: string[] = [];
for (const name of args.length === 0 ? all : args) {
  // The previous test may have stopped a node or installed a different operator version.
  await installOperator(await connect({ addons: ['cert-manager', 's3'] }));
  const started = performance.now();
  const result = await runFiles([files.get(name) ?? name], { verbose: true });
  results.push(result);
  rows.push(`${result.failed === 0 ? 'passed' : 'FAILED'}  ${name.padEnd(24)}${secondsSince(started)}`);
}
print(rows.join('\n'));
process.exitCode = printSummary(sumResults(results));
