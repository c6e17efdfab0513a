/** `kubectl etcd explain`: explains why the operator is acting or waiting, and suggests next steps. */

import type { Kubectl } from '../../advice/actions.ts';
import { buildExplanation, type ClusterExplanation } from '../../advice/explain.ts';
import { explanationText } from '../../advice/explain-text.ts';
import { type Command, type CommandContext, reporting } from '../../cli/command.ts';
import { createReader, readCauses, readCluster } from '../../cli/read.ts';
import { EXIT_CODES } from '../../cluster/health.ts';
import type { ObservedCauses, ObservedCluster } from '../../cluster/observed.ts';
import { buildStatus } from '../../cluster/status.ts';
import { EXIT_CODES_TEXT } from '../status/command.ts';

type Explained = {
  readonly observed: ObservedCluster;
  readonly causes: ObservedCauses;
  readonly explanation: ClusterExplanation;
};

/** Reads a cluster and builds its explanation. `where` is the namespace, and defaults to the connection's. */
export const loadExplanation = async (ctx: CommandContext, name: string, where?: string): Promise<Explained> => {
  const connection = await ctx.connect();
  const namespace = where ?? connection.namespace;
  const kubectl: Kubectl = (rest, other = namespace) => connection.kubectl(rest, other);
  const reader = createReader(connection, ctx);
  const observed = await readCluster(reader, namespace, name, ctx.now);
  const unhealthyPods = (buildStatus(observed).members ?? []).flatMap(({ pod, serving, problem }) =>
    pod === undefined || (serving && problem === undefined) ? [] : [pod],
  );
  const causes = await readCauses(reader, observed, unhealthyPods);
  return { observed, causes, explanation: buildExplanation(observed, causes, kubectl) };
};

export const explain: Command = {
  name: 'explain',
  summary: 'Explain what the operator is doing or waiting for, and suggest next steps',
  argument: { name: '<name>', description: 'Name of the EtcdCluster' },
  options: [{ flags: '-w, --watch', description: 'Refresh every two seconds until interrupted' }],
  helpFooter: EXIT_CODES_TEXT,
  run: reporting<ClusterExplanation>({
    report: async (ctx, { name = '' }) => (await loadExplanation(ctx, name)).explanation,
    text: (page, report) => explanationText(page, report),
    // Nothing is repaired while the operator is down, so even a healthy cluster exits with 2.
    exitCode: ({ state, runtimeProblem }) => EXIT_CODES[state] || (runtimeProblem === undefined ? 0 : 2),
  }),
};
