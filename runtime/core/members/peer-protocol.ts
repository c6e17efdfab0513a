/**
 * Keeps additions and starts from existing volumes apart from the switch to peer TLS. A member without TLS cannot connect
 * to one with it, so it can neither join through such a member nor, as the leader, send it a snapshot.
 */
import { hasPeerURL } from '../../../api/names.ts';
import { wait } from '../cluster/hold.ts';
import { RETRY_MS, type Rule } from '../cluster/rule.ts';
import type { Bootstrapped, ClusterState, Slot } from '../cluster/state.ts';
import { activeSurge } from '../cluster/surge.ts';
import { advertisedPeerURL, peerScheme } from '../pods/member-config.ts';
import { hasOldMembers } from '../takeover/state/old-members.ts';

/** The URL that the member's Pod uses, and that under which etcd lists it. Any other was set by the user. */
const peerURLsOf = ({ observed: { cluster, namespace } }: ClusterState, { entry, pod }: Slot): readonly string[] => {
  const listed = (entry.known && entry.value?.peerURLs) || [];
  const urls = [...listed, advertisedPeerURL(pod?.config ?? '') ?? ''];
  return urls.filter((url) => pod !== undefined && hasPeerURL([url], cluster, namespace, pod.name));
};

export const hasSchemeOf = (s: ClusterState, slot: Slot, url: string): boolean =>
  url.startsWith(`${peerScheme(s, slot)}:`);

/**
 * Whether a member with these settings has to wait until a rollout has switched the others. No rollout would if they are
 * in memory, being replaced or old members of a takeover.
 */
export const awaitsPeerSwitch = (s: ClusterState, joining: Slot): boolean =>
  !joining.wantsMemoryStorage &&
  activeSurge(s) === undefined &&
  !hasOldMembers(s) &&
  s.occupied.some((slot) => !peerURLsOf(s, slot).every((url) => hasSchemeOf(s, joining, url)));

/** The spec is assumed to apply to a volume whose protocol is unknown. */
const hasServedWithTls = ({ volume, member }: Slot): boolean =>
  volume?.peerTls ?? member.spec.tls?.peer?.secretName !== undefined;

/**
 * Whether the member list on the volumes has https URLs, if the spec says otherwise and no current revision does. The
 * function cannot see the volumes of a deleted or restored cluster, so it follows this until the members have served.
 */
export const volumesUsePeerTls = (s: ClusterState): boolean | undefined => {
  const served = s.occupied.filter(({ volume }) => volume?.memberID !== undefined);
  if (s.quorum === undefined || s.quorum.status.servedSettings !== undefined || served.length === 0) return undefined;
  const usesTls = served.some(hasServedWithTls);
  const specs = [s.quorum.spec, ...s.slots.map(({ member }) => member.spec)];
  return specs.every(({ tls }) => (tls?.peer !== undefined) === usesTls) ? undefined : usesTls;
};

export const waitForPeerProtocol: Rule<Bootstrapped> = {
  whileSuspended: 'skip',
  evaluate: (s) =>
    volumesUsePeerTls(s) === undefined
      ? undefined
      : wait('Returning', 'waiting for Crossplane to give the members the peer protocol of their volumes', RETRY_MS),
};
