/** Samples the members' metrics for the comparison in runtime/core/cluster/latency.ts. */
import { addLatencies, type Latencies, type LatencySample } from '../../core/cluster/latency.ts';
import { isBusy } from '../../core/cluster/maintenance.ts';
import type { Observed, ObservedMember } from '../../core/cluster/observed.ts';
import { type ClusterName, type ControllerContext, clusterKey } from '../context.ts';
import { metricsURL, STATUS_DEADLINE_MS } from './etcd-status.ts';

/** Just below the shortest polling interval. */
const MIN_WINDOW_MS = 8_000;
/** A window stays open until the cluster has written this much, so an idle cluster is hardly ever sampled. */
export const MIN_SAMPLE_ENTRIES = 10n;
/** A blocked metrics port must not delay every reconcile. */
const RETRY_MS = 60_000;

type Context = Pick<ControllerContext, 'state' | 'probe'>;

const fetchSample = async (
  { probe }: Context,
  { pods, status }: ObservedMember,
  signal: AbortSignal,
): Promise<LatencySample | undefined> => {
  const pod = pods.find(({ incarnation }) => incarnation === status.incarnation);
  if (pod?.ip === undefined || pod.container.id === undefined || status.memberID === undefined) return undefined;
  const { latencies, hasLeader = false } = await probe.metrics(metricsURL(pod.ip), {
    signal,
    deadlineMs: STATUS_DEADLINE_MS,
  });
  return (
    latencies && { ...latencies, hasLeader, name: pod.name, memberID: status.memberID, container: pod.container.id }
  );
};

const isRunning = ({ pods }: ObservedMember): boolean =>
  pods.some(({ voterRole, deleting, container }) => voterRole && !deleting && container.state === 'running');

/** Whether a full observation would sample the members, given the cluster's current Raft index. */
export const isSampleDue = ({ state }: Pick<Context, 'state'>, cluster: ClusterName, index: bigint): boolean =>
  index - (state.latencies.get(clusterKey(cluster))?.index ?? index) >= MIN_SAMPLE_ENTRIES;

/** Returns the previous comparison if no sample is due or one cannot be taken. */
export const observeLatencies = async (
  ctx: Context,
  observed: Observed,
  signal: AbortSignal,
): Promise<Latencies | undefined> => {
  const { namespace, cluster: name, quorum, members, membership, now } = observed;
  if (quorum === undefined || quorum.spec.slowMembers === 'Ignore') return undefined;
  const key = clusterKey({ namespace, name });
  const index =
    members
      .flatMap(({ pods }) => pods.map(({ etcd }) => (etcd.known ? etcd.value.raftIndex : 0n)))
      .toSorted((a, b) => Number(b - a))[0] ?? 0n;
  const before = ctx.state.latencies.get(key) ?? { latencies: { since: now, trends: {} }, index, notBefore: 0 };
  const remember = (change: Partial<typeof before>): Latencies => {
    const next = { ...before, ...change };
    ctx.state.latencies.set(key, next);
    return next.latencies;
  };
  const running = members.filter(isRunning);
  // The operator's own work and a member that catches up load the disks, which says nothing about them.
  if (isBusy(observed) || (membership.known && running.length !== membership.value.members.length))
    return remember({ latencies: { ...before.latencies, last: undefined }, index });
  // A restore starts a new log.
  if (index < before.index) return remember({ index });
  if (now < before.notBefore || !isSampleDue(ctx, { namespace, name }, index)) return remember({});
  const samples = await Promise.all(running.map((member) => fetchSample(ctx, member, signal).catch(() => undefined)));
  if (!samples.every((sample) => sample !== undefined)) {
    const hasFailedBefore = before.latencies.last === undefined;
    const notBefore = now + (hasFailedBefore ? RETRY_MS : MIN_WINDOW_MS);
    return remember({ latencies: { ...before.latencies, last: undefined }, notBefore });
  }
  return remember({ latencies: addLatencies(before.latencies, samples, now), index, notBefore: now + MIN_WINDOW_MS });
};
