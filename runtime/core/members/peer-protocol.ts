/**
 * Keeps additions apart from the switch to peer TLS. A member without TLS cannot connect to one with it, so it can neither
 * join through such a member nor, as the leader, send it a snapshot.
 */
import { hasPeerURL } from '../../../api/names.ts';
import type { ClusterState, Slot } from '../cluster/state.ts';
import { activeSurge } from '../cluster/surge.ts';
import { advertisedPeerURL, peerScheme } from '../pods/member-config.ts';
import { hasOldMembers } from '../takeover/state/old-members.ts';

/** The URL that the member's Pod uses, and that under which etcd lists it. Any other was set by the user. */
const peerURLsOf = ({ observed: { cluster, namespace } }: ClusterState, { entry, pod }: Slot): readonly string[] => {
  const listed = (entry.known && entry.value?.peerURLs) || [];
  const urls = [...listed, advertisedPeerURL(pod?.config ?? '') ?? ''];
  return urls.filter((url) => pod !== undefined && hasPeerURL([url], cluster, namespace, pod.name));
};

export const hasSchemeOf = (slot: Slot, url: string): boolean => url.startsWith(`${peerScheme(slot)}:`);

/**
 * Whether a member with these settings has to wait until a rollout has switched the others. No rollout would if they are
 * in memory, being replaced or old members of a takeover.
 */
export const awaitsPeerSwitch = (s: ClusterState, joining: Slot): boolean =>
  !joining.wantsMemoryStorage &&
  activeSurge(s) === undefined &&
  !hasOldMembers(s) &&
  s.occupied.some((slot) => !peerURLsOf(s, slot).every((url) => hasSchemeOf(joining, url)));
