/** `kubectl etcd check`: verifies the operator's prerequisites and its installation. */
import release from '../../../package.json' with { type: 'json' };
import { type Command, reporting } from '../../cli/command.ts';
import { createReader } from '../../cli/read.ts';
import { CHECK_EXIT_CODES, type InstallationCheck, runChecks } from './model.ts';
import { readClusters, readOperator, readPrerequisites } from './read-installation.ts';
import { checkText } from './text.ts';

export const check: Command = {
  name: 'check',
  summary: "Check the operator's prerequisites and installation",
  options: [{ flags: '--before-install', description: 'Check only the prerequisites' }],
  helpFooter: `
This command is read-only. Run it before you upgrade the operator: it names the
clusters that the upgrade to the plugin's version changes.

Exit codes:
  0  All checks passed, possibly with warnings
  1  A check could not run, for example for lack of permission
  2  A check failed`,
  run: reporting<InstallationCheck>({
    report: async (ctx, { name, options }) => {
      const connection = await ctx.connect();
      const reader = createReader(connection, ctx);
      const prerequisites = await readPrerequisites(connection, reader, `v${release.version}`, ctx.now());
      if (options.beforeInstall === true) return runChecks(prerequisites, undefined);
      const operator = await readOperator(connection, reader, prerequisites);
      // `report` passes the name of its cluster, and its archive must not name the others.
      return runChecks(prerequisites, operator, name === undefined ? await readClusters(reader) : undefined);
    },
    text: checkText,
    exitCode: ({ result }) => CHECK_EXIT_CODES[result],
  }),
};
