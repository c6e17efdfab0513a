/** `kubectl etcd check`: whether this Kubernetes cluster can run the operator, and whether the operator is installed well. */
import release from '../../../package.json' with { type: 'json' };
import { type Command, reporting } from '../../cli/command.ts';
import { readerOf } from '../../cli/read.ts';
import { CHECK_CODES, checksOf, type InstallationCheck } from './model.ts';
import { readGround, readOperator } from './read-installation.ts';
import { checkText } from './text.ts';

export const check: Command = {
  name: 'check',
  summary: 'whether Kubernetes can run the operator, and whether it is installed well',
  options: [{ flags: '--before-install', what: 'only what has to be there before the operator' }],
  more: `
Changes nothing. Exit codes, the same for every output format:
  0  all is well; there may be warnings
  1  something could not be checked, for example because you lack a right
  2  something is wrong`,
  run: reporting<InstallationCheck>({
    report: async (around, { options }) => {
      const connection = await around.connect();
      const reader = readerOf(connection, around);
      const ground = await readGround(connection, reader, `v${release.version}`, around.now());
      return checksOf(
        ground,
        options.beforeInstall === true ? undefined : await readOperator(connection, reader, ground),
      );
    },
    text: checkText,
    exitCode: ({ result }) => CHECK_CODES[result],
  }),
};
