/** `node test/tools/runner/cli.ts FILE...`: like `node --test`, but with the rules for skips and retries of every suite. */
import { printSummary, runFiles } from './files.ts';

process.exitCode = printSummary(await runFiles(process.argv.slice(2), { verbose: true }));
