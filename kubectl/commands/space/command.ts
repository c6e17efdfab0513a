/** `kubectl etcd space`: shows database usage and writes by key prefix. */

import { type Command, reporting } from '../../cli/command.ts';
import { CommandError } from '../../cli/command-error.ts';
import { createReader, readCluster } from '../../cli/read.ts';
import { ifKnown } from '../../cluster/observed.ts';
import { buildSpaceReport, type ClusterSpace } from './model.ts';
import { spaceText } from './text.ts';

export const space: Command = {
  name: 'space',
  summary: 'Show database usage and writes by key prefix',
  argument: { name: '<name>', description: 'Name of the EtcdCluster' },
  helpFooter: `
The figures come from the latest snapshot that was measured in a restore test,
so no member is queried.

Exit codes:
  0  The usage was printed
  1  No snapshot has been measured, or the snapshots could not be read`,
  run: reporting<ClusterSpace>({
    report: async (ctx, { name = '' }) => {
      const connection = await ctx.connect();
      const { namespace, kubectl } = connection;
      const { etcdCluster, snapshots, now } = await readCluster(
        createReader(connection, ctx),
        namespace,
        name,
        ctx.now,
      );
      if (!snapshots.known)
        throw new CommandError(`The snapshots of ${name} cannot be read: ${snapshots.missing.why}.`);
      const found = buildSpaceReport({ name, namespace, now }, snapshots.value, ifKnown(etcdCluster));
      if (!('missing' in found)) return found;
      throw new CommandError(
        `Key usage is measured during restore tests, and no snapshot of ${name} has been measured yet. Run the following, then kubectl etcd space again: ${found.missing.map((rest) => kubectl(rest)).join(' && ')}`,
      );
    },
    text: spaceText,
    exitCode: () => 0,
  }),
};
