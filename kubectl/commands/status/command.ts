/** `kubectl etcd status`: lists clusters, least healthy first, or shows one cluster in detail. */

import { type Command, reporting } from '../../cli/command.ts';
import { CommandError } from '../../cli/command-error.ts';
import { createReader, readCluster, readOverview } from '../../cli/read.ts';
import { readUsers } from '../../cli/read-users.ts';
import { EXIT_CODES, type State } from '../../cluster/health.ts';
import type { ClusterStatusList } from '../../cluster/overview.ts';
import { buildStatus, type ClusterStatus } from '../../cluster/status.ts';
import { overviewText, statusText } from '../../cluster/status-text.ts';

export const EXIT_CODES_TEXT = `
Exit codes:
  0  The cluster matches its spec
  1  The state could not be determined
  2  The cluster is serving clients, but is degraded or changing
  3  The cluster is not serving clients
  4  Manual action is required; the cluster is not known to be unavailable`;

const isList = (report: ClusterStatus | ClusterStatusList): report is ClusterStatusList =>
  report.kind === 'ClusterStatusList';

export const status: Command = {
  name: 'status',
  summary: 'Show the health of all clusters, or of one cluster and its members',
  argument: { name: '[name]', description: 'Name of the EtcdCluster (omit to list all, least healthy first)' },
  options: [
    { flags: '-A, --all-namespaces', description: 'List clusters in all namespaces' },
    { flags: '-w, --watch', description: 'Refresh every two seconds until interrupted' },
  ],
  helpFooter: EXIT_CODES_TEXT,
  run: reporting<ClusterStatus | ClusterStatusList>({
    report: async (ctx, { name, options }) => {
      const connection = await ctx.connect();
      const { namespace } = connection;
      const reader = createReader(connection, ctx);
      const isAll = options.allNamespaces === true;
      if (name !== undefined && isAll) {
        throw new CommandError(
          `Name a cluster or use -A, not both. To find ${name} in all namespaces: kubectl etcd status -A`,
        );
      }
      if (name !== undefined) {
        const observed = await readCluster(reader, namespace, name, ctx.now);
        return buildStatus({ ...observed, users: await readUsers(reader, observed) });
      }
      return (await readOverview(reader, isAll ? undefined : namespace, ctx.now)).overview;
    },
    text: async (page, report, ctx) =>
      isList(report)
        ? overviewText(page, report)
        : statusText(page, report, (await ctx.connect()).kubectl(`etcd explain ${report.name}`)),
    exitCode: (report) => {
      // The list is sorted with the least healthy cluster first.
      const state: State | undefined = isList(report) ? report.items[0]?.state : report.state;
      return state === undefined ? 0 : EXIT_CODES[state];
    },
  }),
};
