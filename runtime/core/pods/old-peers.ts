/** Decides what new members must not check in the certificates of their peers, while the old members of a takeover are among them. */
import { knownOr } from '../cluster/fact.ts';
import { hasOldMembers } from '../cluster/old-members.ts';
import type { ClusterState } from '../cluster/state.ts';
import type { Trust } from '../cluster/trust.ts';
import { unknownMembersIn } from '../cluster/unknown-members.ts';

/** A member checks its peers fully only after the old members have left. Their Pods may stay behind their Service for much longer. */
const hasEnded = (s: ClusterState): boolean =>
  s.occupied.some(({ pod }) => pod?.trust?.peer !== undefined && pod.trust.unchecked === undefined);

/** The record of the takeover is lost if a person deletes the EtcdQuorum. The quorum may need the old members all the same. */
const mayHaveUnrecorded = (s: ClusterState): boolean =>
  s.quorum?.status.takingOver === undefined &&
  !hasEnded(s) &&
  knownOr(s.observed.oldMembers, []).length > 0 &&
  (!s.observed.membership.known || unknownMembersIn(s).length > 0);

/** The certificates of old members lack the name of this cluster. With `--peer-auto-tls`, no CA has signed them either. */
export const uncheckedInPeers = (s: ClusterState): Trust['unchecked'] => {
  if (!hasOldMembers(s) && !mayHaveUnrecorded(s)) return undefined;
  // A person who goes back may remove all of spec.takeover. The new members need the old ones until they have left.
  const isInUse = s.occupied.some(({ pod }) => pod?.trust?.unchecked === 'everything');
  // The runtime checks the claim's value only before the takeover begins, so a later edit must not count.
  const { peerAutoTLS } = s.quorum?.status.takingOver ?? s.quorum?.spec.takeover ?? {};
  return isInUse || peerAutoTLS === true ? 'everything' : 'name';
};
