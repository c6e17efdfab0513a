/** Decides which members count as slow, and which of them leaders and clients avoid. */
import { isOutlier, type Slowness } from '../../../api/slowness.ts';
import { updateSlowness } from './latency.ts';
import type { ClusterState, Slot } from './state.ts';

export const currentSlowness = (s: ClusterState, { member, incarnation, pod }: Slot): Slowness | undefined => {
  const { latencies, now } = s.observed;
  if (s.quorum?.spec.slowMembers === 'Ignore') return undefined;
  const recorded = member.status.incarnation === incarnation ? member.status.slowness : undefined;
  // The verdict outlasts a restart, so that the new Pod gets no clients.
  return latencies === undefined || pod === undefined ? recorded : updateSlowness(recorded, latencies, pod.name, now);
};

export const isAvoided = (s: ClusterState, slot: Slot): boolean => {
  const slowness = s.quorum?.spec.slowMembers === 'Report' ? undefined : currentSlowness(s, slot);
  return slowness !== undefined && isOutlier(slowness);
};

const MEASURED = {
  Fsync: 'its disk is slow: an fsync of the write-ahead log takes',
  Commit: 'its disk is slow: a commit of the database takes',
  Network: 'its network is slow: a round trip from the other members takes',
} as const;

/** Names the volume and node, which are where to look. */
export const describeSlowness = (s: ClusterState, slot: Slot): string | undefined => {
  const slowness = currentSlowness(s, slot);
  if (slowness === undefined) return undefined;
  const { cause, milliseconds, quorumMilliseconds } = slowness;
  const volume = cause === 'Network' || slot.volume === undefined ? '' : `volume ${slot.volume.name} on `;
  const where = `(${volume}node ${slot.pod?.node})`;
  if (cause === 'Hung') return `its disk hangs: no fsync completes while the other members write ${where}`;
  const others = isOutlier(slowness)
    ? `against ${quorumMilliseconds} ms on the others`
    : `and the others are slow too, with ${quorumMilliseconds} ms`;
  return `${MEASURED[cause]} ${milliseconds} ms on average${s.occupied.length > 1 ? `, ${others}` : ''} ${where}`;
};
