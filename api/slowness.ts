import type { EtcdMemberStatus } from './generated/etcdmember.gen.ts';

export type Slowness = NonNullable<EtcdMemberStatus['slowness']>;

const OUTLIER_FACTOR = 5;

/** Whether the member is much slower than the quorum, so that clients gain from avoiding it. */
export const isOutlier = ({ milliseconds, quorumMilliseconds }: Slowness): boolean =>
  milliseconds >= OUTLIER_FACTOR * quorumMilliseconds;
