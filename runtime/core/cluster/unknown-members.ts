/**
 * Members that etcd lists and that have no EtcdMember. An earlier incarnation left them, or a person added them to etcd by hand.
 */
import { hasPeerURL, ordinalOf } from '../../../api/names.ts';
import type { EtcdMember } from '../../ports/etcd.ts';
import type { Observed } from './observed.ts';
import { oldMembersIn } from './old-members.ts';
import type { ClusterState } from './state.ts';

export const unknownMembersIn = (s: ClusterState): readonly EtcdMember[] => {
  const { observed, slots } = s;
  if (!observed.membership.known) return [];
  const ours = new Set([
    ...slots.flatMap(({ entry }) => (entry.known ? (entry.value?.id ?? []) : [])),
    ...oldMembersIn(s).map(({ id }) => id),
  ]);
  return observed.membership.value.members.filter(({ id }) => !ours.has(id));
};

export type ListedIncarnation = {
  /** Name of its EtcdMember, which may not exist. */
  readonly member: string;
  readonly token: string;
  readonly name: string;
};

/**
 * The incarnation of this cluster that a line of etcd's member list belongs to. The peer URL decides: it leads only to Pods
 * behind this cluster's headless Service. etcd learns a member's name at its first start. If there is a name, it must match the
 * URL.
 */
export const listedIncarnation = (
  { cluster, namespace }: Pick<Observed, 'cluster' | 'namespace'>,
  { name: started, peerURLs }: EtcdMember,
): ListedIncarnation | undefined => {
  const [url = '', ...more] = peerURLs;
  const [, name = '', member = '', token = ''] = /^https?:\/\/(([^./:]+)-([a-z0-9]{5}))\./.exec(url) ?? [];
  if (more.length > 0 || ordinalOf(cluster, member) === undefined) return undefined;
  if (!hasPeerURL(peerURLs, cluster, namespace, name) || (started !== '' && started !== name)) return undefined;
  return { member, token, name };
};
