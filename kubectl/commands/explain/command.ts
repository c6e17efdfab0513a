/** `kubectl etcd explain`: why the operator does what it does, or nothing, and what a person can do. */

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

/** What `explain` knows of a cluster. Without `where`, it is in the namespace that the person has chosen. */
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
  summary: 'why the operator acts or waits, and what you can do',
  argument: { name: '<name>', what: 'name of an EtcdCluster' },
  options: [{ flags: '-w, --watch', what: 'look again every two seconds, until Ctrl-C' }],
  more: EXIT_CODES_TEXT,
  run: reporting<ClusterExplanation>({
    report: async (around, { name = '' }) => (await explained(around, name)).explanation,
    text: (page, report) => explanationText(page, report),
    // Without the runtime nothing is repaired, however well the cluster still looks.
    exitCode: ({ state, runtimeProblem }) => EXIT_CODES[state] || (runtimeProblem === undefined ? 0 : 2),
  }),
};
