/**
 * Elects one process for each shard. A process may act only while it holds two Leases: that of its shard, alone, and
 * the main Lease, together with the other shards. The main Lease excludes every process that divides the clusters
 * differently, including releases that know nothing about shards.
 */
import { type Shard, shardLeaseName, shardsIdentity } from '../../../api/shards.ts';
import { contendForLease, type LeaderLease, type LeaderLeaseOptions, type LeaseIncident } from './leader-lease.ts';

export type ShardLeaseOptions = Omit<LeaderLeaseOptions, 'shared' | 'onIncident'> & {
  readonly count: number;
  readonly onIncident?: (incident: LeaseIncident & { readonly lease: string }) => void;
};

/** Like a {@link LeaderLease}, it can be acquired only once, so a process never changes its shard. */
export type ShardLease = Omit<LeaderLease, 'acquired'> & {
  /** Resolves with undefined if the candidacy ends first. */
  readonly acquired: Promise<Shard | undefined>;
};

export const contendForShard = ({ count, onIncident, ...options }: ShardLeaseOptions): ShardLease => {
  const ended = new AbortController();
  const contend = (name: string, more?: Partial<LeaderLeaseOptions>): LeaderLease =>
    contendForLease({
      ...options,
      name,
      ...more,
      onIncident: (incident) => onIncident?.({ ...incident, lease: name }),
    });
  const candidacies = Array.from({ length: count }, (_, index) =>
    contend(count === 1 ? options.name : shardLeaseName(options.name, index)),
  );
  /** The Leases that this process needs, once it has won a shard. */
  const needed: LeaderLease[] = [];
  let surplusReleased: Promise<unknown> | undefined;

  const acquire = async (): Promise<Shard> => {
    const own = await Promise.race(candidacies.map((lease) => lease.acquired.then(() => lease)));
    ended.signal.throwIfAborted();
    surplusReleased = Promise.all(candidacies.filter((lease) => lease !== own).map((lease) => lease.release()));
    needed.push(own);
    if (count > 1) needed.push(contend(options.name, { identity: shardsIdentity(count), shared: true }));
    for (const { signal } of needed) signal.addEventListener('abort', () => ended.abort(signal.reason));
    await Promise.all(needed.map(({ acquired }) => acquired));
    ended.signal.throwIfAborted();
    return { index: candidacies.indexOf(own), count };
  };

  return {
    acquired: acquire().catch((error: unknown) => {
      ended.abort(error);
      return undefined;
    }),
    signal: ended.signal,
    leads: () => needed.length > 0 && needed.every((lease) => lease.leads()),
    release: async () => {
      ended.abort();
      const open = needed.length > 0 ? needed : candidacies;
      await Promise.all([surplusReleased, ...open.map((lease) => lease.release())]);
    },
  };
};
