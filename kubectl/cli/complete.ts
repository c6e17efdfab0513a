/**
 * Handles shell completion requests. It must be fast and print no errors, which would appear in the middle of the
 * user's command line.
 */
import { resources } from '../../runtime/ports/kube.ts';
import { earlierHistories } from '../cluster/archive.ts';
import { known } from '../cluster/observed.ts';
import { buildOverview } from '../cluster/overview.ts';
import { STATE_LABELS } from '../cluster/status-text.ts';
import {
  type Candidate,
  completionText,
  computeCompletion,
  filterByPrefix,
  type Grammar,
  type RemoteCandidates,
} from '../util/completion.ts';
import { sanitize } from '../util/terminal.ts';
import type { Connection } from './command.ts';
import { readEtcdClusters } from './read.ts';

/** Users do not wait longer than this for completions. */
const DEADLINE_MS = 2_000;

const listCandidates = async (
  { kube, namespace }: Connection,
  what: RemoteCandidates,
  cluster: string | undefined,
  signal: AbortSignal,
): Promise<Candidate[]> => {
  const reader = { kube, signal, deadlineMs: DEADLINE_MS };
  if (what === 'namespaces') {
    const { items } = await kube.list(resources.namespaces, reader);
    return items.map(({ metadata }) => ({ word: metadata.name }));
  }
  if (what === 'snapshots') {
    const { items } = await kube.list(resources.etcdsnapshots, { namespace, ...reader });
    return items
      .filter(({ spec }) => cluster === undefined || spec.clusterRef.name === cluster)
      .map(({ metadata, status }) => ({ word: metadata.name, what: (status?.phase ?? 'Pending').toLowerCase() }));
  }
  if (what === 'histories') {
    if (cluster === undefined) return [];
    const quorum = known(await kube.get({ resource: resources.etcdquorums, namespace, name: cluster }, reader));
    return earlierHistories({ quorum }).map((history) => ({
      word: history.clusterID,
      what: `until ${history.replacedAt}`,
    }));
  }
  if (what === 'members') {
    const { items } = await kube.list(resources.etcdmembers, { namespace, ...reader });
    return items.map(({ metadata, status }) => ({
      word: metadata.name,
      what: (status?.phase ?? 'Pending').toLowerCase(),
    }));
  }
  const { items } = buildOverview(await readEtcdClusters(reader, namespace), Date.now(), namespace);
  return items.map(({ name, state }) => ({ word: name, what: STATE_LABELS[state] }));
};

/** `connect` receives the flags typed so far. */
export const complete = async (
  grammar: Grammar,
  words: readonly string[],
  connect: (flags: Readonly<Record<string, string>>) => Promise<Connection>,
  signal: AbortSignal,
): Promise<string> => {
  const { candidates, given, cluster } = computeCompletion(grammar, words);
  if (typeof candidates !== 'string' || candidates === 'files') return completionText(candidates);
  try {
    return completionText(
      sanitize(filterByPrefix(await listCandidates(await connect(given), candidates, cluster, signal), words)),
    );
  } catch {
    return completionText([]);
  }
};
