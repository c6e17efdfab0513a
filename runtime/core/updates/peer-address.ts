/** Corrects peer URLs in etcd's member list after members have changed to TLS. */
import { hasPeerURL } from '../../../api/names.ts';
import type { Rule } from '../cluster/rule.ts';
import type { Listed } from '../cluster/state.ts';
import { advertisedPeerURL } from '../pods/member-config.ts';

/**
 * Members change to TLS between peers one at a time. The others still have the http URL of a member that has restarted with
 * TLS, so they cannot connect to it. But it connects to them, and etcd sends votes and log entries both ways over these
 * streams. This rule then corrects its URL in the list, so that members that restart later can connect to it.
 */
export const updatePeerAddress: Rule<Listed> = {
  answer: (s) => {
    const { cluster, namespace } = s.observed;
    if (s.quorum.status.operation !== undefined) return undefined;
    for (const { member, pod, entry, serving, memberID } of s.occupied) {
      if (!serving || pod?.config === undefined || memberID === undefined) continue;
      const listed = entry.known ? entry.value : undefined;
      const url = advertisedPeerURL(pod.config);
      if (listed === undefined || url === undefined || listed.peerURLs.includes(url)) continue;
      // Change only http to https in the member's own URL, or back. A person wrote any other URL.
      if (!hasPeerURL(listed.peerURLs, cluster, namespace, pod.name)) continue;
      return { do: 'UpdatePeer', target: member.name, memberID, peerURL: url };
    }
    return undefined;
  },
};
