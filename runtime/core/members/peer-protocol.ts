/**
 * Keeps additions and starts from existing volumes apart from the switch to peer TLS. A member without TLS cannot connect
 * to one with it, so it can neither join through such a member nor, as the leader, send it a snapshot.
 */
import { generatedPeerSecretName, hasPeerURL } from '../../../api/names.ts';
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

/**
 * A volume from a release that did not record this has no note. That release generated no certificates, so a backup
 * tool's copy of its volume is known to lack peer TLS if the spec names none.
 */
const hasServedWithTls = ({ observed }: ClusterState, { volume, member }: Slot): boolean => {
  const secretName = member.spec.tls?.peer?.secretName;
  const predatesTls = volume?.unserved === 'recreated' && secretName === generatedPeerSecretName(observed.cluster);
  return volume?.peerTls ?? (secretName !== undefined && !predatesTls);
};

/**
 * Whether the member list on the volumes has https URLs, if the spec says otherwise and no current revision does. The
 * function cannot see the volumes of a deleted or restored cluster, so it follows this until the members have served.
 */
export const volumesUsePeerTls = (s: ClusterState): boolean | undefined => {
  const served = s.occupied.filter(({ volume }) => volume?.memberID !== undefined);
  if (s.quorum === undefined || s.quorum.status.servedSettings !== undefined || served.length === 0) return undefined;
  const usesTls = served.some((slot) => hasServedWithTls(s, slot));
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
