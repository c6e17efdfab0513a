/**
 * Polls a cluster at rest with as few calls as will show that it still is, usually one for the leader's status. See
 * docs/design/fleet.md#clusters-at-rest.
 */
import { HORIZON, hasOnlyWritten, isAtRest, project, type RestingMember, restingMembers } from '../core/at-rest.ts';
import type { Observed, ObservedPod } from '../core/cluster/observed.ts';
import { type Decision, plan } from '../core/plan.ts';
import { isReadyWithoutQuorum } from '../core/quorum-loss/quorum.ts';
import { isAuthCheckDue } from './certificates/observed-auth.ts';
import { type ClusterName, type ControllerContext, clusterKey } from './context.ts';
import { healthyDeadlineMs, isLeader, requestStatus } from './observe/etcd-status.ts';
import { isSampleDue, MIN_SAMPLE_ENTRIES } from './observe/latencies.ts';
import { observe } from './observe-cluster.ts';

/** The decision with which the rest began, and the Pods that have confirmed it, with their current status. */
type Confirmed = { readonly decision: Decision; readonly pods: readonly ObservedPod[] };

export type Rest = {
  /** Observes the cluster in full, and notes whether that can be relied on until a watch reports a change. */
  observe(signal: AbortSignal): Promise<Observed>;
  /** Records that a full reconcile had nothing to do and left nothing for later. */
  begin(observed: Observed, decision: Decision): void;
  /** Returns undefined and ends the rest if the cluster has to be observed in full. */
  poll(intervalMs: number, signal: AbortSignal): Promise<Confirmed | undefined>;
};

type Resting = {
  readonly from: Observed;
  readonly decision: Decision;
  readonly members: readonly RestingMember[];
  isProjected?: true;
};

export const createRest = (ctx: ControllerContext, cluster: ClusterName): Rest => {
  const key = clusterKey(cluster);
  let rest: Resting | undefined;
  /** Something falls due before this time, so planning ahead again would only double the work. */
  let dueBefore = Number.NEGATIVE_INFINITY;
  /** The leader's Raft index at the end of the last poll. */
  let lastIndex = 0n;
  /** Whether the last observation asked the API server for something, of whose changes no watch would tell. */
  let hasReadDirectly = false;
  const kube = new Proxy(ctx.kube, {
    get: (target, method) => {
      hasReadDirectly = true;
      return Reflect.get(target, method);
    },
  });

  /** The checks that a full observation makes now and then. */
  const isCheckDue = ({ members }: Resting): boolean =>
    isAuthCheckDue(ctx, cluster) ||
    ctx.hashCheck?.isDue(key, ctx.clock.now()) === true ||
    members.some(({ container }) => ctx.clientFactory.isTlsProbeDue(cluster, container.id ?? '', ctx.clock.elapsed()));

  const isWithinHorizon = (current: Resting): boolean => {
    const { from } = current;
    const now = ctx.clock.now();
    if (now < from.now || now > from.now + HORIZON.ms) return false;
    // The projection is planned only once it is needed, so a cluster that changes at every poll never pays for it.
    if (current.isProjected ?? isAtRest(plan(project(from)))) current.isProjected = true;
    else dueBefore = from.now + HORIZON.ms;
    return current.isProjected === true;
  };

  /** The kubelet reports a follower that has failed, unless its node has failed too or its probe ignores the quorum. */
  const mustAsk = (member: RestingMember, intervalMs: number): boolean =>
    isLeader(member) ||
    isReadyWithoutQuorum(member.etcd.value.version) ||
    !ctx.state.nodeContacts.isCoveredByOther(member.node ?? '', key, ctx.clock.elapsed() - intervalMs);

  const ask = async (member: RestingMember, signal: AbortSignal): Promise<ObservedPod | undefined> => {
    const { name, ip, config, node } = member;
    const { etcd } = await requestStatus(ctx, cluster, { name, ip, config }, signal, healthyDeadlineMs(ctx, cluster));
    if (!etcd.known || !hasOnlyWritten(member.etcd.value, etcd.value)) return undefined;
    ctx.state.nodeContacts.responded(node ?? '', key, ctx.clock.elapsed());
    return { ...member, etcd };
  };

  const confirm = async (current: Resting, intervalMs: number, signal: AbortSignal): Promise<Confirmed | undefined> => {
    if (!ctx.state.unchanged.has(cluster.namespace, cluster.name) || isCheckDue(current) || !isWithinHorizon(current))
      return undefined;
    const asked = current.members.filter((member) => mustAsk(member, intervalMs));
    const pods = await Promise.all(asked.map((member) => ask(member, signal)));
    const leader = pods[0]?.etcd;
    if (!pods.every((pod) => pod !== undefined) || !leader?.known || isSampleDue(ctx, cluster, leader.value.raftIndex))
      return undefined;
    lastIndex = leader.value.raftIndex;
    return { decision: current.decision, pods };
  };

  return {
    observe: (signal) => {
      hasReadDirectly = false;
      // Before the observation, so that a change meanwhile counts.
      ctx.state.unchanged.add(cluster.namespace, cluster.name);
      return observe({ ...ctx, kube }, cluster, signal);
    },
    begin: (from, decision) => {
      const members = restingMembers(from);
      const index = members[0]?.etcd.value.raftIndex ?? lastIndex;
      // The next poll of a busy cluster would be a full one anyway.
      const isQuiet = members.length > 0 && index - lastIndex < MIN_SAMPLE_ENTRIES;
      lastIndex = index;
      rest = isQuiet && !hasReadDirectly && from.now >= dueBefore ? { from, decision, members } : undefined;
    },
    poll: async (intervalMs, signal) => {
      const confirmed = rest && (await confirm(rest, intervalMs, signal));
      if (confirmed === undefined) rest = undefined;
      return confirmed;
    },
  };
};
