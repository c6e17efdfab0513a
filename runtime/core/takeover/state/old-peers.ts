/** Decides which peer certificate checks new members must skip while the old members of a takeover are present. */
import { knownOr } from '../../cluster/fact.ts';
import type { ClusterState } from '../../cluster/state.ts';
import type { Trust } from '../../cluster/trust.ts';
import { findUnknownMembers } from '../../cluster/unknown-members.ts';
import { hasOldMembers } from './old-members.ts';

/**
 * A member enables all checks only after the old members have left, whereas their Pods may stay in their Service much
 * longer.
 */
const hasTakeoverEnded = (s: ClusterState): boolean =>
  s.occupied.some(({ pod }) => pod?.trust?.peer !== undefined && pod.trust.unchecked === undefined);

/** The takeover record is lost if the EtcdQuorum is deleted, but the quorum may still depend on the old members. */
const mayHaveUnrecorded = (s: ClusterState): boolean =>
  s.quorum?.status.takingOver === undefined &&
  !hasTakeoverEnded(s) &&
  knownOr(s.observed.oldMembers, []).length > 0 &&
  (!s.observed.membership.known || findUnknownMembers(s).length > 0);

/** The certificates of old members lack this cluster's name and, with `--peer-auto-tls`, are self-signed. */
export const skippedPeerChecks = (s: ClusterState): Trust['unchecked'] => {
  if (!hasOldMembers(s) && !mayHaveUnrecorded(s)) return undefined;
  // A user who rolls back may remove all of spec.takeover, but the new members need the old ones until they have left.
  const isInUse = s.occupied.some(({ pod }) => pod?.trust?.unchecked === 'everything');
  // The value in the spec is only validated before the takeover begins, so later edits must be ignored.
  const { peerAutoTLS } = s.quorum?.status.takingOver ?? s.quorum?.spec.takeover ?? {};
  return isInUse || peerAutoTLS === true ? 'everything' : 'name';
};
