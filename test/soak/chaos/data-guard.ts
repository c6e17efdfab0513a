/** Decides whether a fault may destroy a member's data. */
import type { Sample } from './records.ts';

const MAX_SAMPLE_AGE_MS = 2_000;

/**
 * Returns the reason why no data may be destroyed now. At most one voter is ever without its data, which remains a
 * minority even if the cluster is shrinking to three.
 * @param destroyed the members whose data was destroyed earlier
 */
export const findDataRisk = (
  sample: Sample | undefined,
  destroyed: ReadonlySet<string>,
  now: number,
): string | undefined => {
  if (sample === undefined || now - sample.at > MAX_SAMPLE_AGE_MS) return 'the membership is unknown';
  const { voters, members } = sample;
  if (voters.length < 3) return 'there are fewer than three voters';
  if (voters.some((voter) => destroyed.has(voter))) return 'the previous victim is still a voter';
  const healthy = voters.filter((voter) =>
    members.some(({ pod, etcd }) => pod === voter && etcd?.leader !== undefined),
  );
  return healthy.length < voters.length ? 'a voter is down' : undefined;
};
