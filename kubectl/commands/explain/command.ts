/** `kubectl etcd explain`: explains why the operator is acting or waiting, and suggests next steps. */

import type { Kubectl } from '../../advice/actions.ts';
import { type ClusterExplanation, explanationOf } from '../../advice/explain.ts';
import { explanationText } from '../../advice/explain-text.ts';
import { type Command, reporting, type Surroundings } from '../../cli/command.ts';
import { readCauses, readCluster, readerOf } from '../../cli/read.ts';
import { EXIT_CODES } from '../../cluster/health.ts';
import type { SeenCauses, SeenCluster } from '../../cluster/observed.ts';
import { statusOf } from '../../cluster/status.ts';
import { EXIT_CODES_TEXT } from '../status/command.ts';

type Explained = {
  readonly seen: SeenCluster;
  readonly causes: SeenCauses;
  readonly explanation: ClusterExplanation;
};

/** Reads a cluster and builds its explanation. `where` is the namespace, and defaults to the connection's. */
export const explained = async (around: Surroundings, name: string, where?: string): Promise<Explained> => {
  const connection = await around.connect();
  const namespace = where ?? connection.namespace;
  const kubectl: Kubectl = (rest, other = namespace) => connection.kubectl(rest, other);
  const reader = readerOf(connection, around);
  const seen = await readCluster(reader, namespace, name, around.now);
  const inTrouble = (statusOf(seen).members ?? []).flatMap(({ pod, serving, problem }) =>
    pod === undefined || (serving && problem === undefined) ? [] : [pod],
  );
  const causes = await readCauses(reader, seen, inTrouble);
  return { seen, causes, explanation: explanationOf(seen, causes, kubectl) };
};

export const explain: Command = {
  name: 'explain',
  summary: 'Explain what the operator is doing or waiting for, and suggest next steps',
  argument: { name: '<name>', what: 'Name of the EtcdCluster' },
  options: [{ flags: '-w, --watch', what: 'Refresh every two seconds until interrupted' }],
  more: EXIT_CODES_TEXT,
  run: reporting<ClusterExplanation>({
    report: async (around, { name = '' }) => (await explained(around, name)).explanation,
    text: (page, report) => explanationText(page, report),
    // Nothing is repaired while the operator is down, so even a healthy cluster exits with 2.
    exitCode: ({ state, runtimeProblem }) => EXIT_CODES[state] || (runtimeProblem === undefined ? 0 : 2),
  }),
};
