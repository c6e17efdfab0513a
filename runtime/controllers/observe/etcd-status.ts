/**
 * Queries a cluster's etcd members: each one for its status, and one that has a leader for the member list. If a
 * member's client port does not respond, its revision may still be available from the metrics port.
 */
import { addressURL, PORTS } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { type Fact, known, unknown, unknownFromError } from '../../core/cluster/fact.ts';
import type { ObservedMember, ObservedPod } from '../../core/cluster/observed.ts';
import { isBehind, NO_ENTRIES } from '../../core/members/commit-entry.ts';
import { EtcdError, type EtcdMemberClient, type EtcdMembership } from '../../ports/etcd.ts';
import { type ClusterName, type ControllerContext, clusterKey, type MemberEndpoint } from '../context.ts';

export const STATUS_DEADLINE_MS = 1_000;
/**
 * The deadline for a Pod that is terminating or on a silent node, which probably will not respond and would otherwise
 * delay every reconcile.
 */
const SHORT_DEADLINE_MS = 150;
const MAX_HEALTHY_DEADLINE_MS = 5_000;
const DEADLINE_MS_PER_CLUSTER = 10;
/** The deadline for requests that need a quorum. */
export const QUORUM_DEADLINE_MS = 2_000;
/** Far more than the loss of a zone causes in a shard. */
const MAX_UNRESPONSIVE = 20_000;

/**
 * The deadline for a member that shows no sign of trouble. It is longer while the controller itself may be the slow
 * side: on first contact, when it connects to all clusters at once, and in a large fleet. Reporting such members as
 * unreachable would cause writes and retries that add to the load.
 */
export const healthyDeadlineMs = ({ state: { lastSeen } }: ControllerContext, cluster: ClusterName): number =>
  lastSeen.has(clusterKey(cluster))
    ? Math.min(MAX_HEALTHY_DEADLINE_MS, Math.max(STATUS_DEADLINE_MS, lastSeen.size * DEADLINE_MS_PER_CLUSTER))
    : MAX_HEALTHY_DEADLINE_MS;

export const requestStatus = async (
  ctx: ControllerContext,
  cluster: ClusterName,
  pod: MemberEndpoint,
  signal: AbortSignal,
  deadlineMs = STATUS_DEADLINE_MS,
): Promise<{ readonly etcd: ObservedPod['etcd']; readonly error?: unknown }> => {
  for (let triedBundles = 0; ;) {
    const loginNumber = ctx.clientFactory.loginNumber(cluster);
    try {
      return { etcd: known(await ctx.clientFactory.client(cluster, pod).status({ signal, deadlineMs })) };
    } catch (error) {
      // A rejected token does not mean that the password is wrong, because a learner may not have a new token yet.
      const refused =
        error instanceof EtcdError &&
        (error.reason === 'AuthRequired' ||
          (error.reason === 'InvalidAuth' && error.message.includes('authentication failed')));
      if (refused && ctx.clientFactory.tryNextLogin(cluster, loginNumber)) continue;
      const refusedTls = error instanceof EtcdError && error.reason === 'TlsRefused';
      if (refusedTls && ctx.clientFactory.tryNextCABundle(cluster, pod, triedBundles++)) continue;
      return { etcd: unknownFromError(error), error };
    }
  }
};

/** The metrics port is always plaintext, because it exposes no secrets. */
export const metricsURL = (ip: string): string => addressURL('http', ip, PORTS.metrics);

/**
 * Reads a member's revision from its metrics port. A member opens its client port only after publishing itself to the
 * cluster, which is impossible without quorum.
 */
const fetchMetrics = async (
  ctx: ControllerContext,
  ip: string,
  signal: AbortSignal,
): Promise<ObservedPod['metrics']> => {
  try {
    const options = { signal, deadlineMs: STATUS_DEADLINE_MS };
    const metrics = await ctx.probe.metrics(metricsURL(ip), options);
    const { currentRevision: revision, isLearner, hasLeader, isLeader, hasAppliedLog } = metrics;
    return revision === undefined
      ? unknown('its metrics do not include a revision')
      : known({ revision, isLearner, hasLeader, ...(isLeader && hasAppliedLog && { isCurrent: true }) });
  } catch (error) {
    return unknownFromError(error);
  }
};

/** Adds the metrics of every running member whose client port did not respond. */
export const withMetrics = (
  ctx: ControllerContext,
  members: readonly ObservedMember[],
  signal: AbortSignal,
): Promise<readonly ObservedMember[]> => {
  const ofPod = async (pod: ObservedPod): Promise<ObservedPod> =>
    pod.etcd.known || pod.ip === undefined || pod.container.state !== 'running' || pod.metrics !== undefined
      ? pod
      : { ...pod, metrics: await fetchMetrics(ctx, pod.ip, signal) };
  return Promise.all(members.map(async (member) => ({ ...member, pods: await Promise.all(member.pods.map(ofPod)) })));
};

type ProbedPod = {
  readonly pod: MemberEndpoint;
  readonly container: string;
  readonly deleting: boolean;
  readonly ready: boolean;
  readonly node: string;
  /** Whether Kubernetes reports its node as unavailable. */
  readonly isNodeUnavailable: boolean;
};

/**
 * Requests the status of the member in a Pod. If it did not respond in the last reconcile, both of its ports are
 * queried in parallel, so that a member on a failed node costs one timeout per reconcile instead of two. After a short
 * deadline that is left to {@link withMetrics}, so that a survivor of a quorum loss is not overlooked.
 */
export const probeMember = async (
  ctx: ControllerContext,
  cluster: ClusterName,
  { pod, container, deleting, ready, node, isNodeUnavailable }: ProbedPod,
  signal: AbortSignal,
): Promise<Pick<ObservedPod, 'etcd' | 'metrics' | 'entries' | 'tlsFailure'>> => {
  const { unresponsive, silentNodes, nodeContacts } = ctx.state;
  const entries = unresponsive.get(container);
  const isShort = deleting || (!ready && isNodeUnavailable && silentNodes.isSilent(node, ctx.clock.elapsed()));
  const deadlineMs = ready && entries === undefined ? healthyDeadlineMs(ctx, cluster) : STATUS_DEADLINE_MS;
  const [{ etcd, error }, metrics] = await Promise.all([
    requestStatus(ctx, cluster, pod, signal, isShort ? SHORT_DEADLINE_MS : deadlineMs),
    entries === undefined || isShort ? undefined : fetchMetrics(ctx, pod.ip, signal),
  ]);
  if (etcd.known) nodeContacts.responded(node, clusterKey(cluster), ctx.clock.elapsed());
  else if (ready && !deleting && entries === undefined) nodeContacts.failed(node);
  if (isNodeUnavailable) {
    if (etcd.known || metrics?.known === true) silentNodes.record(node, 'responded', ctx.clock.elapsed());
    else if (!isShort && error instanceof EtcdError && error.reason === 'Timeout')
      silentNodes.record(node, 'timedOut', ctx.clock.elapsed());
  }
  // Entries for containers that exited without responding are never removed, so clear the map when it grows large.
  if (unresponsive.size > MAX_UNRESPONSIVE) unresponsive.clear();
  if (etcd.known && !isBehind(etcd.value)) unresponsive.delete(container);
  else if (entries === undefined) unresponsive.set(container, NO_ENTRIES);
  const check = { container, now: ctx.clock.elapsed(), error };
  const call = { signal, deadlineMs: STATUS_DEADLINE_MS };
  const tlsFailure = deleting ? undefined : await ctx.clientFactory.probeTls(cluster, pod, check, call);
  return { etcd, ...omitUndefined({ metrics, entries, tlsFailure }) };
};

/** A member with the result of its status request. */
export type ProbedMember = Pick<ObservedPod, 'name' | 'ip' | 'etcd'> & {
  readonly config?: string | undefined;
  readonly tlsName?: string | undefined;
};

export const isLeader = ({ etcd }: Pick<ObservedPod, 'etcd'>): boolean =>
  etcd.known && etcd.value.leaderId === etcd.value.memberId;

/** Fetches the linearizable member list, preferring the leader because a follower would only forward the request. */
export const fetchMemberList = async (
  ctx: ControllerContext,
  cluster: ClusterName,
  pods: readonly ProbedMember[],
  signal: AbortSignal,
): Promise<Fact<EtcdMembership>> => {
  const withLeader = pods.filter(
    ({ etcd }) => etcd.known && etcd.value.leaderId !== undefined && !etcd.value.isLearner,
  );
  const candidates = withLeader.toSorted((a, b) => Number(isLeader(b)) - Number(isLeader(a)));
  if (candidates.length === 0) return unknown('no reachable member has a leader');
  const deadlineMs = Math.max(
    QUORUM_DEADLINE_MS,
    withLeader.length === pods.length ? healthyDeadlineMs(ctx, cluster) : 0,
  );
  let why = '';
  for (const { ip, name, config, tlsName } of candidates.slice(0, 2)) {
    if (ip === undefined) continue;
    try {
      const client = ctx.clientFactory.client(cluster, { name, ip, config, tlsName });
      return known(await client.memberList({ linearizable: true }, { signal, deadlineMs }));
    } catch (error) {
      why = `${name}: ${error instanceof Error ? error.message : String(error)}`;
    }
  }
  return unknown(why);
};

/** Fetches the member list as the most up-to-date member has it, if no member has a leader that could confirm it. */
export const fetchUnconfirmedMembers = async (
  ctx: ControllerContext,
  cluster: ClusterName,
  clusterID: string | undefined,
  pods: readonly ObservedPod[],
  signal: AbortSignal,
): Promise<EtcdMembership['members'] | undefined> => {
  const responding = pods.flatMap(({ name, ip, config, etcd }) =>
    ip !== undefined && etcd.known && etcd.value.clusterId === clusterID ? [{ name, ip, config, ...etcd.value }] : [],
  );
  const [newest] = responding.toSorted((a, b) => Number(b.raftAppliedIndex - a.raftAppliedIndex));
  if (newest === undefined || responding.some(({ leaderId }) => leaderId !== undefined)) return undefined;
  const { name, ip, config } = newest;
  try {
    const client = ctx.clientFactory.client(cluster, { name, ip, config });
    return (await client.memberList({ linearizable: false }, { signal, deadlineMs: STATUS_DEADLINE_MS })).members;
  } catch {
    return undefined;
  }
};

/** Adds the results of the expensive probes that run only after an alarm. */
export const runAlarmProbes = async (
  ctx: ControllerContext,
  cluster: ClusterName,
  pods: readonly ObservedPod[],
  signal: AbortSignal,
): Promise<readonly ObservedPod[]> => {
  const clientOf = ({ name, ip, config, etcd }: ObservedPod): EtcdMemberClient | undefined =>
    ip === undefined || !etcd.known ? undefined : ctx.clientFactory.client(cluster, { name, ip, config });
  let observed = pods;
  for (const probe of ctx.alarmProbes) observed = await probe(clusterKey(cluster), observed, clientOf, signal);
  return observed;
};
