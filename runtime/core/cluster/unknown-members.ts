/**
 * Members that etcd lists but that have no EtcdMember. They were left by an earlier incarnation or added to etcd by
 * hand.
 */
import { hasPeerURL, parseOrdinal } from '../../../api/names.ts';
import type { EtcdMember } from '../../ports/etcd.ts';
import { listedOldMembers } from '../takeover/state/old-members.ts';
import type { Observed } from './observed.ts';
import type { ClusterState } from './state.ts';

export const findUnknownMembers = (s: ClusterState): readonly EtcdMember[] => {
  const { observed, slots } = s;
  if (!observed.membership.known) return [];
  const ours = new Set([
    ...slots.flatMap(({ entry }) => (entry.known ? (entry.value?.id ?? []) : [])),
    ...listedOldMembers(s).map(({ id }) => id),
  ]);
  return observed.membership.value.members.filter(({ id }) => !ours.has(id));
};

/** Voters that were added by hand, as far as a member without a leader knows. They raise the majority. */
export const findUnconfirmedVoters = ({ observed, quorum }: ClusterState): readonly EtcdMember[] =>
  (observed.unconfirmedMembers ?? []).filter(
    (listed) =>
      !listed.isLearner &&
      listedIncarnation(observed, listed) === undefined &&
      !observed.members.some(({ status }) => status.memberID === listed.id) &&
      quorum?.status.takingOver?.oldMembers?.some(({ id }) => id === listed.id) !== true,
  );

export type ListedIncarnation = {
  /** Name of its EtcdMember, which may not exist. */
  readonly member: string;
  readonly token: string;
  readonly name: string;
};

/**
 * The incarnation of this cluster that a member list entry belongs to. This is determined by the peer URL, which can
 * only resolve to Pods behind this cluster's headless Service. An entry has no name until the member's first start, but
 * if it has one, it must match the URL.
 */
export const listedIncarnation = (
  { cluster, namespace }: Pick<Observed, 'cluster' | 'namespace'>,
  { name: started, peerURLs }: EtcdMember,
): ListedIncarnation | undefined => {
  const [url = '', ...more] = peerURLs;
  const [, name = '', member = '', token = ''] = /^https?:\/\/(([^./:]+)-([a-z0-9]{5}))\./.exec(url) ?? [];
  if (more.length > 0 || parseOrdinal(cluster, member) === undefined) return undefined;
  if (!hasPeerURL(peerURLs, cluster, namespace, name) || (started !== '' && started !== name)) return undefined;
  return { member, token, name };
};
