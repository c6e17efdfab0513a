/** `kubectl etcd check`: verifies the operator's prerequisites and its installation. */
import release from '../../../package.json' with { type: 'json' };
import { type Command, reporting } from '../../cli/command.ts';
import { readerOf } from '../../cli/read.ts';
import { CHECK_CODES, checksOf, type InstallationCheck } from './model.ts';
import { readGround, readOperator } from './read-installation.ts';
import { checkText } from './text.ts';

export const check: Command = {
  name: 'check',
  summary: "Check the operator's prerequisites and installation",
  options: [{ flags: '--before-install', what: 'Check only the prerequisites' }],
  more: `
This command is read-only.

Exit codes:
  0  All checks passed, possibly with warnings
  1  A check could not run, for example for lack of permission
  2  A check failed`,
  run: reporting<InstallationCheck>({
    report: async (ctx, { options }) => {
      const connection = await ctx.connect();
      const reader = readerOf(connection, ctx);
      const ground = await readGround(connection, reader, `v${release.version}`, ctx.now());
      return checksOf(
        ground,
        options.beforeInstall === true ? undefined : await readOperator(connection, reader, ground),
      );
    },
    text: checkText,
    exitCode: ({ result }) => CHECK_CODES[result],
  }),
};
