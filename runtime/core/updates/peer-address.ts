/** Keeps each member's peer URL in etcd's member list at the one that the member listens on. */
import type { Rule } from '../cluster/rule.ts';
import type { Listed } from '../cluster/state.ts';
import { advertisedPeerURL } from '../pods/member-config.ts';

/**
 * Members switch to peer TLS one at a time. The others still have the http URL of a member that restarted with TLS and
 * cannot connect to it, but it connects to them, and etcd sends votes and log entries both ways over those streams.
 * This rule then updates its URL, so that members that restart later can connect to it. The same undoes an
 * `etcdctl member update`, which would otherwise go unnoticed until a new member cannot reach this one.
 */
export const updatePeerAddress: Rule<Listed> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    if (s.quorum.status.operation !== undefined) return undefined;
    for (const { member, pod, entry, serving, memberID } of s.occupied) {
      if (!serving || pod?.config === undefined || memberID === undefined) continue;
      const listed = entry.known ? entry.value : undefined;
      const url = advertisedPeerURL(pod.config);
      if (listed === undefined || url === undefined || listed.peerURLs.includes(url)) continue;
      return { do: 'UpdatePeer', target: member.name, memberID, peerURL: url };
    }
    return undefined;
  },
};
