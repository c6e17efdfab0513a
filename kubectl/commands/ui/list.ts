/** The page's cluster list: the state shown for each cluster, the order, the summary and the filter. */

import type { EtcdCluster } from '../../../api/generated/etcdcluster.gen.ts';
import { hasTrait } from '../../../api/reason-traits.ts';
import type { Reason } from '../../../api/reasons.ts';
import { pluralize } from '../../../api/util/pluralize.ts';
import type { State } from '../../cluster/health.ts';
import type { ClusterOverview, ClusterStatusList } from '../../cluster/overview.ts';
import { RISK_LABELS } from '../../cluster/risks.ts';
import { listedCause, STATE_LABELS } from '../../cluster/status-text.ts';
import { reasonTitle } from './words.ts';

/** `status` reports a new cluster as not serving, which scripts rely on. Only the page distinguishes it from an outage. */
export type DisplayState = State | 'Creating';

export type ClusterRow = ClusterOverview & { readonly displayState: DisplayState };
export type ClusterList = Omit<ClusterStatusList, 'items'> & {
  readonly items: readonly ClusterRow[];
  /** Set if the user asked for all namespaces, but may list only one. */
  readonly isRestricted?: true;
};

/** A cluster that has not bootstrapped by then may be stuck, for example because the operator is down. */
const BOOTSTRAP_GRACE_MS = 10 * 60_000;
/** Crossplane normally writes the first conditions within seconds. */
const FIRST_STATUS_GRACE_MS = 60_000;

export const displayState = (
  { state, waitsFor }: Pick<ClusterOverview, 'state' | 'waitsFor'>,
  cluster: EtcdCluster | undefined,
  now: number,
): DisplayState => {
  const { phase = 'Pending', conditions = [] } = cluster?.status ?? {};
  const reason = waitsFor?.reason ?? '';
  const age = now - Date.parse(cluster?.metadata.creationTimestamp ?? '');
  const isOnTime =
    reason === ('NotReported' satisfies Reason)
      ? age < FIRST_STATUS_GRACE_MS
      : hasTrait(reason, 'normalBootstrap') && age < BOOTSTRAP_GRACE_MS;
  const isCreating =
    isOnTime &&
    (state === 'NotServing' || state === 'Unknown' || state === 'Changing') &&
    (phase === 'Pending' || phase === 'Bootstrapping') &&
    !conditions.some(({ type, status }) => (type === 'Stalled' || type === 'Degraded') && status === 'True');
  return isCreating ? 'Creating' : state;
};

export const stateLabel = (state: DisplayState): string => (state === 'Creating' ? 'creating' : STATE_LABELS[state]);

/** Keeps the order of `status`, worst first, except that clusters being created come last. */
export const buildClusterList = (list: ClusterStatusList, clusters: readonly EtcdCluster[]): ClusterList => {
  const byKey = new Map(clusters.map((cluster) => [`${cluster.metadata.namespace}/${cluster.metadata.name}`, cluster]));
  const now = Date.parse(list.at);
  const items = list.items
    .map((item) => ({ ...item, displayState: displayState(item, byKey.get(`${item.namespace}/${item.name}`), now) }))
    .toSorted((a, b) => Number(a.displayState === 'Creating') - Number(b.displayState === 'Creating'));
  return { ...list, items };
};

export const STATE_GROUPS = ['All', 'Needs attention', 'At risk', 'In progress', 'Healthy', 'Paused'] as const;
export type StateGroup = (typeof STATE_GROUPS)[number];

const GROUP_BY_STATE: Readonly<Record<DisplayState, StateGroup>> = {
  NeedsAction: 'Needs attention',
  NotServing: 'Needs attention',
  Degraded: 'Needs attention',
  Unknown: 'Needs attention',
  Creating: 'In progress',
  Changing: 'In progress',
  Deleting: 'In progress',
  Healthy: 'Healthy',
  Paused: 'Paused',
  Suspended: 'Paused',
};

const groupOf = ({ displayState: state, needsUser }: ClusterRow): StateGroup =>
  needsUser === true ? 'Needs attention' : GROUP_BY_STATE[state];

export type ListFilter = { readonly text: string; readonly group: StateGroup };

export const NO_FILTER: ListFilter = { text: '', group: 'All' };

export const isFiltering = ({ text, group }: ListFilter): boolean => text.trim() !== '' || group !== 'All';

export const encodeFilter = (filter: ListFilter): string => new URLSearchParams(filter).toString();

export const decodeFilter = (encoded: string): ListFilter => {
  const params = new URLSearchParams(encoded);
  return {
    text: params.get('text') ?? '',
    group: STATE_GROUPS.find((group) => group === params.get('group')) ?? 'All',
  };
};

/** Whether every word of the search text occurs in one of the fields, ignoring case. */
export const matchesText = (text: string, fields: readonly string[]): boolean => {
  const searched = fields.join(' ').toLowerCase();
  return text
    .toLowerCase()
    .split(/\s+/)
    .every((word) => searched.includes(word));
};

/** The text is matched against `namespace/name`, the state, the etcd version, the reason and the risks. */
export const filterRows = (rows: readonly ClusterRow[], { text, group }: ListFilter): ClusterRow[] =>
  rows.filter((row) => {
    const { namespace, name, displayState: state, version = '' } = row;
    const reason = listedCause(row)?.reason ?? '';
    return (
      (group === 'All' || (group === 'At risk' ? row.risks.length > 0 : groupOf(row) === group)) &&
      matchesText(text, [
        `${namespace}/${name}`,
        stateLabel(state),
        version,
        reason,
        reasonTitle(reason),
        ...row.risks.map((risk) => RISK_LABELS[risk]),
      ])
    );
  });

export const summarize = (rows: readonly ClusterRow[]): string => {
  if (rows.length === 0) return 'No EtcdClusters found.';
  const count = (group: StateGroup): number => filterRows(rows, { text: '', group }).length;
  const total = pluralize(rows.length, 'cluster');
  if (count('Healthy') === rows.length) return rows.length === 1 ? '1 cluster, healthy.' : `All ${total} are healthy.`;
  const unhealthy = count('Needs attention');
  if (unhealthy === 0) return `${total}, none needs attention.`;
  return `${rows.length === 1 ? '' : `${unhealthy} of `}${total} ${unhealthy === 1 ? 'needs' : 'need'} attention.`;
};
