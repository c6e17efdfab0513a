/**
 * Gathers the planner's input for one cluster. Most of it comes from the informer caches, and whatever must be up to
 * date comes directly from the API server or etcd.
 */
import { LABELS } from '../../../api/names.ts';
import { present } from '../../../api/present.ts';
import { isShowingAsked } from '../../core/certificates/ca-change.ts';
import { knownOr } from '../../core/cluster/fact.ts';
import type { Observed, ObservedPod, ObservedQuorum } from '../../core/cluster/observed.ts';
import { knownSnapshot } from '../../core/store/known-snapshots.ts';
import { readLocation } from '../../core/store/stores.ts';
import { withLimit } from '../../ports/clock.ts';
import { withShown } from '../certificates/observe-shown.ts';
import { type ClusterName, type ControllerContext, clusterKey, type Dialled } from '../context.ts';
import { observedBudget, observedMembers, observedQuorum, observedRestores } from './cluster-objects.ts';
import { observedDefrags } from './defrags.ts';
import { isEarlyVolume, isPlaceholder, observedEarly } from './early-volumes.ts';
import { lookDeeper, memberList, withMetrics } from './etcd-answers.ts';
import { claimAndNamespace, mustReadClaim } from './etcd-cluster.ts';
import { observedFirstSnapshot } from './first-snapshot.ts';
import { foreignOf } from './foreign.ts';
import { askOldMembers, oldPlaces, speakersFor } from './old-members.ts';
import { oldOperators } from './old-operators.ts';
import { withOldPeers } from './old-peers.ts';
import { observedAuth, servingVoters } from './passwords.ts';
import { observedPod } from './pods.ts';
import { retainedOf } from './retained.ts';
import { observeUnknownMembers } from './unknown-members.ts';
import { unlabelledOf } from './unlabelled.ts';
import { observedVolume } from './volumes.ts';

/** Collects the information that a user needs to choose a recovery after quorum loss. */
const waysOut = (
  { caches, lastSeen }: ControllerContext,
  cluster: ClusterName,
): Pick<Observed, 'snapshots' | 'backups' | 'lastSeen'> => {
  const key = clusterKey(cluster);
  return {
    snapshots: caches.snapshots.byIndex(key).flatMap((snapshot) => knownSnapshot(snapshot) ?? []),
    backups: caches.schedules
      .byIndex(key)
      .map(({ spec }) => readLocation(spec.destination))
      .filter((location) => location.kind !== 'unclear'),
    lastSeen: lastSeen.get(key),
  };
};

/** Observes the cluster's Pods, and its members with their Pods and volumes. */
const podsAndMembers = async (
  ctx: ControllerContext,
  cluster: ClusterName,
  quorum: ObservedQuorum | undefined,
  others: readonly Dialled[],
  signal: AbortSignal,
): Promise<Pick<Required<Observed>, 'members' | 'early'> & { readonly pods: readonly ObservedPod[] }> => {
  const { caches, clientFactory } = ctx;
  const key = clusterKey(cluster);
  const storedPods = caches.pods.byIndex(key).filter((pod) => !isPlaceholder(pod));
  clientFactory.setVoters(cluster, [...servingVoters(storedPods), ...others]);
  const answered = await Promise.all(storedPods.map((pod) => observedPod(ctx, cluster, pod, signal)));
  const storedVolumes = caches.volumes.byIndex(key).filter((volume) => !isEarlyVolume(ctx, volume));
  const early = observedEarly(ctx, cluster);
  const volumes = await Promise.all(
    storedVolumes.map((volume) => observedVolume(ctx, volume, answered, quorum?.status.restoring, signal)),
  );
  const pods = await lookDeeper(ctx, cluster, answered, signal);
  const memberOf = new Map(
    [...storedPods, ...storedVolumes].map(({ metadata }) => [metadata.uid, metadata.labels?.[LABELS.member]]),
  );
  return { pods, early, members: observedMembers(ctx, cluster, pods, volumes, memberOf) };
};

/**
 * The overall timeout for observing a cluster, after which anything unanswered is unknown. Each request has its own
 * deadline, but a member could hold a worker indefinitely by causing more requests, for example by rejecting every
 * password or reporting alarms. A well-behaved cluster needs less, even if every member has to hash its whole database.
 */
const LOOK_MS = 60_000;

export const observe = (ctx: ControllerContext, cluster: ClusterName, signal: AbortSignal): Promise<Observed> =>
  withLimit(ctx.clock, LOOK_MS, signal, (limited) => look(ctx, cluster, limited));

const look = async (ctx: ControllerContext, cluster: ClusterName, signal: AbortSignal): Promise<Observed> => {
  const quorum = observedQuorum(ctx, cluster);
  const certificates = await ctx.clientFactory.prepare(cluster, quorum);
  const places = await oldPlaces(ctx, cluster, quorum, signal);
  const [{ pods, members, early }, oldMembers, operators] = await Promise.all([
    podsAndMembers(ctx, cluster, quorum, knownOr(places, []), signal),
    askOldMembers(ctx, cluster, places, signal),
    oldOperators(ctx, quorum, signal),
  ]);
  const { budget, budgetTaken } = observedBudget(ctx, cluster);
  const speakers = [...pods, ...speakersFor(quorum, oldMembers)];
  const auth = await observedAuth(ctx, cluster, quorum, speakers, signal);
  const unlabelled = await unlabelledOf(ctx, cluster, members, quorum?.spec.replicas === 0, signal);
  const restores = observedRestores(ctx, cluster);
  const [membership, retained, { etcdCluster, namespaceTerminating }] = await Promise.all([
    memberList(ctx, cluster, speakers, signal),
    retainedOf(ctx, cluster, quorum, signal),
    claimAndNamespace(ctx, cluster, mustReadClaim({ members, quorum, budget, restores }), signal),
  ]);

  const observed: Observed = {
    namespace: cluster.namespace,
    cluster: cluster.name,
    now: ctx.clock.now(),
    namespaceTerminating,
    etcdCluster,
    quorum,
    foreign: foreignOf(ctx, cluster, new Set(members.map(({ name }) => name))),
    members:
      membership.known || quorum?.status.clusterID === undefined ? members : await withMetrics(ctx, members, signal),
    ...(unlabelled.known && unlabelled.value.length === 0 ? {} : { unlabelled }),
    budget,
    ...(certificates.length === 0 ? {} : { certificates }),
    ...present({ budgetTaken, auth, retained, oldMembers, oldOperators: operators }),
    membership,
    ...(membership.known ? {} : waysOut(ctx, cluster)),
    patience: ctx.patience,
    agentImage: ctx.agentImage,
    ...(restores.length === 0 ? {} : { restores }),
    early,
    ...observedDefrags(ctx, cluster),
    ...observedFirstSnapshot(ctx, cluster, quorum),
  };
  const asked = isShowingAsked({ observed }) ? await withShown(ctx, observed, signal) : observed;
  const strangers = await observeUnknownMembers(ctx, asked, signal);
  return withOldPeers(ctx, strangers.length === 0 ? asked : { ...asked, unknownMembers: strangers }, signal);
};
