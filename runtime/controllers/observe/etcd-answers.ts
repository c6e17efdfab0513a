/**
 * Asks etcd in the Pods of a cluster: each member for its status, and one that knows a leader for the member list. If a member
 * does not answer at its client port, its metrics port may tell how far it has come.
 */
import { addressURL, PORTS } from '../../../api/names.ts';
import { present } from '../../../api/present.ts';
import { type Fact, known, unknown, unknownBy } from '../../core/cluster/fact.ts';
import type { ObservedMember, ObservedPod } from '../../core/cluster/observed.ts';
import { isBehind, NO_ENTRIES } from '../../core/members/commit-entry.ts';
import { EtcdError, type EtcdMemberClient, type EtcdMembership } from '../../ports/etcd.ts';
import { type ClusterName, type ControllerContext, clusterKey, type Dialled } from '../context.ts';

const STATUS_DEADLINE_MS = 1_000;
/** For a Pod that is being deleted. Most probably it does not answer, and each pass would wait for it. */
const ENDING_DEADLINE_MS = 150;
/** For a question that a member can only answer together with a majority. */
export const MAJORITY_DEADLINE_MS = 2_000;
const MAX_SILENT = 1_000;

const requestStatus = async (
  ctx: ControllerContext,
  cluster: ClusterName,
  pod: Dialled,
  signal: AbortSignal,
  deleting: boolean,
): Promise<{ readonly etcd: ObservedPod['etcd']; readonly error?: unknown }> => {
  const deadlineMs = deleting ? ENDING_DEADLINE_MS : STATUS_DEADLINE_MS;
  for (let triedAuthorities = 0; ; ) {
    const loginNumber = ctx.clientFactory.loginNumber(cluster);
    try {
      return { etcd: known(await ctx.clientFactory.client(cluster, pod).status({ signal, deadlineMs })) };
    } catch (error) {
      // A learner may not know a new token yet. So a refused token does not mean that the password is wrong.
      const refused =
        error instanceof EtcdError &&
        (error.reason === 'AuthRequired' ||
          (error.reason === 'InvalidAuth' && error.message.includes('authentication failed')));
      if (refused && ctx.clientFactory.tryNextLogin(cluster, loginNumber)) continue;
      const refusedTls = error instanceof EtcdError && error.reason === 'TlsRefused';
      if (refusedTls && ctx.clientFactory.tryNextAuthorities(cluster, pod, triedAuthorities++)) continue;
      return { etcd: unknownBy(error), error };
    }
  }
};

export const askStatus = async (...request: Parameters<typeof requestStatus>): Promise<ObservedPod['etcd']> =>
  (await requestStatus(...request)).etcd;

/** Members serve this port without TLS in every cluster, because it has no secrets. */
const metricsURL = (ip: string): string => addressURL('http', ip, PORTS.metrics);

/**
 * Asks the metrics port how far a member has come. A member opens its client port only after it has published itself in its
 * cluster, and without a quorum it never can.
 */
const askMetrics = async (ctx: ControllerContext, ip: string, signal: AbortSignal): Promise<ObservedPod['metrics']> => {
  try {
    const options = { signal, deadlineMs: STATUS_DEADLINE_MS };
    const { currentRevision: revision, isLearner, hasLeader } = await ctx.probe.metrics(metricsURL(ip), options);
    return revision === undefined ? unknown('its metrics have no revision') : known({ revision, isLearner, hasLeader });
  } catch (error) {
    return unknownBy(error);
  }
};

/** Adds the metrics of all members that run and have not answered at their client port. */
export const withMetrics = (
  ctx: ControllerContext,
  members: readonly ObservedMember[],
  signal: AbortSignal,
): Promise<readonly ObservedMember[]> => {
  const ofPod = async (pod: ObservedPod): Promise<ObservedPod> =>
    pod.etcd.known || pod.ip === undefined || pod.container.state !== 'running' || pod.metrics !== undefined
      ? pod
      : { ...pod, metrics: await askMetrics(ctx, pod.ip, signal) };
  return Promise.all(members.map(async (member) => ({ ...member, pods: await Promise.all(member.pods.map(ofPod)) })));
};

/**
 * Asks the member in a Pod for its status. If it did not answer in the last pass, the runtime asks both its ports at once.
 * Otherwise each pass would wait twice for a member on a dead node.
 */
export const askMember = async (
  ctx: ControllerContext,
  cluster: ClusterName,
  { pod, container, deleting }: { readonly pod: Dialled; readonly container: string; readonly deleting: boolean },
  signal: AbortSignal,
): Promise<Pick<ObservedPod, 'etcd' | 'metrics' | 'entries' | 'tlsFailure'>> => {
  const entries = ctx.silent.get(container);
  const [{ etcd, error }, metrics] = await Promise.all([
    requestStatus(ctx, cluster, pod, signal, deleting),
    entries === undefined || deleting ? undefined : askMetrics(ctx, pod.ip, signal),
  ]);
  // Containers that ended without an answer are never removed from the map, so it is emptied when it has grown large.
  if (ctx.silent.size > MAX_SILENT) ctx.silent.clear();
  if (etcd.known && !isBehind(etcd.value)) ctx.silent.delete(container);
  else if (entries === undefined) ctx.silent.set(container, NO_ENTRIES);
  const check = { container, now: ctx.clock.elapsed(), error };
  const call = { signal, deadlineMs: STATUS_DEADLINE_MS };
  const tlsFailure = deleting ? undefined : await ctx.clientFactory.probeTls(cluster, pod, check, call);
  return { etcd, ...present({ metrics, entries, tlsFailure }) };
};

/** A member that was asked for its status. */
export type Answering = Pick<ObservedPod, 'name' | 'ip' | 'etcd'> & {
  readonly config?: string | undefined;
  readonly tlsName?: string | undefined;
};

export const leads = ({ etcd }: Pick<ObservedPod, 'etcd'>): boolean =>
  etcd.known && etcd.value.leaderId === etcd.value.memberId;

/** Asks the leader first, because a follower only passes the question on to it. */
export const memberList = async (
  ctx: ControllerContext,
  cluster: ClusterName,
  pods: readonly Answering[],
  signal: AbortSignal,
): Promise<Fact<EtcdMembership>> => {
  const led = pods.filter(({ etcd }) => etcd.known && etcd.value.leaderId !== undefined && !etcd.value.isLearner);
  const first = led.toSorted((a, b) => Number(leads(b)) - Number(leads(a)));
  if (first.length === 0) return unknown('no member answers that knows of a leader');
  let why = '';
  for (const { ip, name, config, tlsName } of first.slice(0, 2)) {
    if (ip === undefined) continue;
    try {
      const client = ctx.clientFactory.client(cluster, { name, ip, config, tlsName });
      return known(await client.memberList({ linearizable: true }, { signal, deadlineMs: MAJORITY_DEADLINE_MS }));
    } catch (error) {
      why = `${name}: ${error instanceof Error ? error.message : String(error)}`;
    }
  }
  return unknown(why);
};

/** Adds what members tell only after an alarm, because the answer costs them much work. */
export const lookDeeper = async (
  ctx: ControllerContext,
  cluster: ClusterName,
  pods: readonly ObservedPod[],
  signal: AbortSignal,
): Promise<readonly ObservedPod[]> => {
  const clientOf = ({ name, ip, config, etcd }: ObservedPod): EtcdMemberClient | undefined =>
    ip === undefined || !etcd.known ? undefined : ctx.clientFactory.client(cluster, { name, ip, config });
  let observed = pods;
  for (const look of ctx.deeperLooks) observed = await look(clusterKey(cluster), observed, clientOf, signal);
  return observed;
};
