/** `npm run verify`: runs every suite that a release has to pass, and resumes where it stopped. */
import { Argument, Command } from 'commander';
import { root } from '../runner/suites.ts';
import { gate } from './gate.ts';
import { readCheckout, runRemaining, summarize } from './record.ts';

const command = new Command('verify')
  .description('Run the suites that have not passed on this commit, and record their results in build/verify.')
  .addArgument(new Argument('[names...]', 'Suites to run (defaults to all)').choices(gate.map(({ name }) => name)))
  .option('--status', 'Only print the recorded results')
  .option('--list', 'Only print the names of the suites, as JSON')
  .parse();
const { status, list } = command.opts<{ status?: true; list?: true }>();
const suites =
  command.args.length === 0 ? gate : command.args.flatMap((arg) => gate.filter(({ name }) => name === arg));

try {
  if (list) console.log(JSON.stringify(suites.map(({ name }) => name)));
  else {
    const checkout = await readCheckout(root);
    if (!status) await runRemaining(checkout, suites, console.log);
    const { table, isComplete } = await summarize(checkout, suites);
    console.log(table);
    process.exitCode = isComplete ? 0 : 1;
  }
} catch (error) {
  command.error(error instanceof Error ? error.message : String(error));
}
