/** Updates peer URLs in etcd's member list after members have switched to TLS. */
import { hasPeerURL } from '../../../api/names.ts';
import type { Rule } from '../cluster/rule.ts';
import type { Listed } from '../cluster/state.ts';
import { advertisedPeerURL } from '../pods/member-config.ts';

/**
 * Members switch to peer TLS one at a time. The others still have the http URL of a member that restarted with TLS and
 * cannot connect to it, but it connects to them, and etcd sends votes and log entries both ways over those streams.
 * This rule then updates its URL, so that members that restart later can connect to it.
 */
export const updatePeerAddress: Rule<Listed> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    const { cluster, namespace } = s.observed;
    if (s.quorum.status.operation !== undefined) return undefined;
    for (const { member, pod, entry, serving, memberID } of s.occupied) {
      if (!serving || pod?.config === undefined || memberID === undefined) continue;
      const listed = entry.known ? entry.value : undefined;
      const url = advertisedPeerURL(pod.config);
      if (listed === undefined || url === undefined || listed.peerURLs.includes(url)) continue;
      // Only switch the scheme of the member's own URL. Any other URL was set by the user.
      if (!hasPeerURL(listed.peerURLs, cluster, namespace, pod.name)) continue;
      return { do: 'UpdatePeer', target: member.name, memberID, peerURL: url };
    }
    return undefined;
  },
};
