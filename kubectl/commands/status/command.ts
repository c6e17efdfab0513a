/** `kubectl etcd status`: how the clusters are, the worst first, or how one cluster is. */

import { type Command, reporting } from '../../cli/command.ts';
import { Problem } from '../../cli/problem.ts';
import { readClaims, readCluster, readDeleted, readerOf } from '../../cli/read.ts';
import { EXIT_CODES, type State } from '../../cluster/health.ts';
import { type ClusterStatusList, overviewOf } from '../../cluster/overview.ts';
import { type ClusterStatus, statusOf } from '../../cluster/status.ts';
import { overviewText, statusText } from '../../cluster/status-text.ts';

export const EXIT_CODES_TEXT = `
Exit codes, the same for every output format:
  0  all is as the claim asks
  1  it could not be found out
  2  clients are served, but something is wrong or being changed
  3  clients are not served
  4  the operator waits for a person; clients are served as far as is known`;

const isList = (report: ClusterStatus | ClusterStatusList): report is ClusterStatusList =>
  report.kind === 'ClusterStatusList';

export const status: Command = {
  name: 'status',
  summary: 'how the clusters of a namespace are, or one cluster with its members',
  argument: { name: '[name]', what: 'name of an EtcdCluster; without it, all are listed, the worst first' },
  options: [
    { flags: '-A, --all-namespaces', what: 'list the clusters of all namespaces' },
    { flags: '-w, --watch', what: 'look again every two seconds, until Ctrl-C' },
  ],
  more: EXIT_CODES_TEXT,
  run: reporting<ClusterStatus | ClusterStatusList>({
    report: async (around, { name, options }) => {
      const connection = await around.connect();
      const { namespace } = connection;
      const reader = readerOf(connection, around);
      const isAll = options.allNamespaces === true;
      if (name !== undefined && isAll) {
        throw new Problem(
          `Name a cluster or use -A, not both. To find ${name} in all namespaces: kubectl etcd status -A`,
        );
      }
      if (name !== undefined) return statusOf(await readCluster(reader, namespace, name, around.now));
      const from = isAll ? undefined : namespace;
      const [claims, deleted] = await Promise.all([readClaims(reader, from), readDeleted(reader, from)]);
      return overviewOf(claims, around.now(), from, deleted);
    },
    text: async (page, report, around) =>
      isList(report)
        ? overviewText(page, report)
        : statusText(page, report, (await around.connect()).kubectl(`etcd explain ${report.name}`)),
    exitCode: (report) => {
      // The worst cluster comes first.
      const state: State | undefined = isList(report) ? report.items[0]?.state : report.state;
      return state === undefined ? 0 : EXIT_CODES[state];
    },
  }),
};
