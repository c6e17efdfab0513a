/**
 * Gathers the planner's input for one cluster. Most of it comes from the informer caches, and whatever must be up to
 * date comes directly from the API server or etcd.
 */

import { inUseSecretName, LABELS } from '../../api/names.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { needsPresentedCertificates } from '../core/certificates/ca-change.ts';
import { knownOr } from '../core/cluster/fact.ts';
import type { Observed, ObservedPod, ObservedQuorum } from '../core/cluster/observed.ts';
import { knownSnapshot } from '../core/store/known-snapshots.ts';
import { findOwnArchive } from '../core/store/sources.ts';
import { readLocation } from '../core/store/stores.ts';
import { withTimeout } from '../ports/clock.ts';
import { observeSecretsOrigin } from './certificates/copied-secrets.ts';
import { observedAuth, servingVoters } from './certificates/observed-auth.ts';
import { withPresentedCertificates } from './certificates/presented-certificates.ts';
import { observeSigningKeys, wantedSigningKeys } from './certificates/signing-keys.ts';
import { type ClusterName, type ControllerContext, clusterKey, type MemberEndpoint } from './context.ts';
import { observedDefrags } from './defragmentation/observe.ts';
import { observeSearchPods } from './lineage/search-pod.ts';
import { observeForeign } from './members/foreign.ts';
import { isEarlyVolume, isPlaceholder, observedEarly } from './members/observed-early-volumes.ts';
import { observeRetainedVolumes } from './members/retained.ts';
import { observeUnknownMembers } from './members/unknown-members.ts';
import { observeUnlabelled } from './members/unlabelled.ts';
import { observedBudget, observedMembers, observedQuorum, observedRestores } from './observe/cluster-objects.ts';
import { observeCpuUse } from './observe/cpu-use.ts';
import { mustReadEtcdCluster, observeEtcdClusterAndNamespace } from './observe/etcd-cluster.ts';
import { fetchMemberList, fetchUnconfirmedMembers, runAlarmProbes, withMetrics } from './observe/etcd-status.ts';
import { observeHistory } from './observe/history.ts';
import { observedImageChecks } from './observe/image-checks.ts';
import { observeLatencies } from './observe/latencies.ts';
import { isLocalVolume } from './observe/nodes.ts';
import { observePlaces } from './observe/places.ts';
import { observedPod } from './observe/pods.ts';
import { observePreviousVolumes } from './observe/previous-volumes.ts';
import { observedVolume } from './observe/volumes.ts';
import { observeTakeover } from './takeover/observe.ts';
import { listOldEndpoints, trustedOldMembers } from './takeover/old-members.ts';
import { withOldPeers } from './takeover/old-peers.ts';
import { withPermissionChecks } from './users/permission-checks.ts';

/** Collects the information that a user needs to choose a recovery after quorum loss. */
const observeRecoverySources = (
  { caches, state }: ControllerContext,
  cluster: ClusterName,
): Pick<Observed, 'snapshots' | 'backups' | 'lastSeen'> => {
  const key = clusterKey(cluster);
  return {
    snapshots: caches.snapshots.byIndex(key).flatMap((snapshot) => knownSnapshot(snapshot) ?? []),
    backups: caches.schedules
      .byIndex(key)
      .map(({ spec }) => readLocation(spec.destination))
      .filter((location) => location.kind !== 'unclear'),
    lastSeen: state.lastSeen.get(key),
  };
};

/** Observes the cluster's Pods, and its members with their Pods and volumes. */
const observePodsAndMembers = async (
  ctx: ControllerContext,
  cluster: ClusterName,
  quorum: ObservedQuorum | undefined,
  others: readonly MemberEndpoint[],
  signal: AbortSignal,
): Promise<Pick<Required<Observed>, 'members' | 'early'> & { readonly pods: readonly ObservedPod[] }> => {
  const { caches, clientFactory } = ctx;
  const key = clusterKey(cluster);
  const storedPods = caches.pods.byIndex(key).filter((pod) => !isPlaceholder(pod));
  clientFactory.setVoters(cluster, [...servingVoters(storedPods), ...others]);
  const probedPods = await Promise.all(storedPods.map((pod) => observedPod(ctx, cluster, pod, signal)));
  const storedVolumes = caches.volumes.byIndex(key).filter((volume) => !isEarlyVolume(ctx, volume));
  const early = observedEarly(ctx, cluster);
  const volumes = await Promise.all(
    storedVolumes.map((volume) => observedVolume(ctx, volume, probedPods, quorum?.status.restoring, signal)),
  );
  const alarmed = await runAlarmProbes(ctx, cluster, probedPods, signal);
  const pods =
    quorum?.status.authEnabled === true ? await withPermissionChecks(ctx, cluster, alarmed, signal) : alarmed;
  const memberOf = new Map(
    [...storedPods, ...storedVolumes].map(({ metadata }) => [metadata.uid, metadata.labels?.[LABELS.member]]),
  );
  return { pods, early, members: observedMembers(ctx, cluster, pods, volumes, memberOf) };
};

/** Only the volume of a single member matters, because no other member has its data. */
const observeLocalVolume = async (
  { kube, caches }: ControllerContext,
  { namespace }: ClusterName,
  [voter, second]: readonly string[],
  members: Observed['members'],
  signal: AbortSignal,
): Promise<Observed['hasLocalVolume']> => {
  const name = second === undefined ? members.find((member) => member.name === voter)?.status.pvcName : undefined;
  const volume = name === undefined ? undefined : caches.volumes.get(namespace, name);
  return volume === undefined ? undefined : isLocalVolume(kube, volume, signal);
};

/**
 * The overall timeout for observing a cluster, after which anything unanswered is unknown. Each request has its own
 * deadline, but a member could hold a worker indefinitely by causing more requests, for example by rejecting every
 * password or reporting alarms. A well-behaved cluster needs less, even if every member has to hash its whole database.
 */
const OBSERVE_TIMEOUT_MS = 60_000;

export const observe = async (ctx: ControllerContext, cluster: ClusterName, signal: AbortSignal): Promise<Observed> => {
  const observed = await withTimeout(ctx.clock, OBSERVE_TIMEOUT_MS, signal, (limited) =>
    observeCluster(ctx, cluster, limited),
  );
  const hashVerdict = ctx.hashCheck?.poll(ctx, observed);
  await ctx.hashCheck?.scanRestarted(ctx, observed, signal);
  const latencies = await observeLatencies(ctx, observed, signal);
  const cpuUse = await observeCpuUse(ctx, observed, signal);
  return { ...observed, ...omitUndefined({ hashVerdict, latencies, cpuUse }) };
};

const observeCluster = async (ctx: ControllerContext, cluster: ClusterName, signal: AbortSignal): Promise<Observed> => {
  const quorum = observedQuorum(ctx, cluster);
  const keys = wantedSigningKeys(ctx, cluster, quorum);
  const keySecrets = keys.flatMap(({ secretName }) => [secretName, inUseSecretName(cluster.name, 'jwt')]);
  const certificates = await ctx.clientFactory.prepare(cluster, quorum, keySecrets);
  const secretsCopiedFrom = observeSecretsOrigin(ctx, cluster, quorum);
  const oldEndpoints = await listOldEndpoints(ctx, cluster, quorum, signal);
  const [{ pods, members, early }, takeover] = await Promise.all([
    observePodsAndMembers(ctx, cluster, quorum, knownOr(oldEndpoints, []), signal),
    observeTakeover(ctx, cluster, quorum, oldEndpoints, signal),
  ]);
  const { budget, budgetTaken } = observedBudget(ctx, cluster);
  const queryable = [...pods, ...trustedOldMembers(quorum, takeover.oldMembers)];
  const auth = await observedAuth(ctx, cluster, quorum, queryable, signal);
  const unlabelled = await observeUnlabelled(ctx, cluster, members, quorum?.spec.replicas === 0, signal);
  const archive = findOwnArchive(ctx.caches.schedules.byIndex(clusterKey(cluster)));
  const restores = observedRestores(ctx, cluster, archive);
  const history = observeHistory(ctx, cluster, quorum?.status.clusterID, queryable);
  const hasUsers = ctx.caches.users.byIndex(clusterKey(cluster)).some(({ status }) => status?.secretName !== undefined);
  const [membership, unconfirmedMembers, retained, previousVolumes, hasLocalVolume, owners] = await Promise.all([
    fetchMemberList(ctx, cluster, queryable, signal),
    fetchUnconfirmedMembers(ctx, cluster, quorum?.status.clusterID, pods, signal),
    observeRetainedVolumes(ctx, cluster, quorum, signal),
    observePreviousVolumes(ctx, cluster, quorum, members, signal),
    observeLocalVolume(ctx, cluster, quorum?.status.voters ?? [], members, signal),
    observeEtcdClusterAndNamespace(ctx, cluster, mustReadEtcdCluster({ members, quorum, budget, restores }), signal),
  ]);

  const observed: Observed = {
    namespace: cluster.namespace,
    cluster: cluster.name,
    now: ctx.clock.now(),
    ...owners,
    quorum,
    foreign: observeForeign(ctx, cluster, new Set(members.map(({ name }) => name))),
    members:
      membership.known || quorum?.status.clusterID === undefined ? members : await withMetrics(ctx, members, signal),
    ...(unlabelled.known && unlabelled.value.length === 0 ? {} : { unlabelled }),
    places: observePlaces(ctx.caches.nodes, members.find(({ deleting }) => !deleting)?.spec.template.spec),
    budget,
    ...(certificates.length === 0 ? {} : { certificates }),
    ...omitUndefined({ budgetTaken, auth, retained, previousVolumes, hasLocalVolume, history, secretsCopiedFrom }),
    ...omitUndefined({ signingKeys: observeSigningKeys(ctx, cluster, keys) }),
    ...takeover,
    membership,
    ...omitUndefined({ unconfirmedMembers }),
    ...(membership.known ? {} : observeRecoverySources(ctx, cluster)),
    ...omitUndefined({ archive, searchPods: await observeSearchPods(ctx, cluster, quorum, members, signal) }),
    timeouts: ctx.timeouts,
    agentImage: ctx.agentImage,
    ...(restores.length === 0 ? {} : { restores }),
    early,
    imageChecks: observedImageChecks(ctx, cluster),
    ...omitUndefined({ imageCheckedAt: ctx.state.imageCheckedAt.get(clusterKey(cluster)) }),
    ...observedDefrags(ctx, cluster),
    ...(hasUsers ? { hasUsers } : {}),
  };
  const withUsers = { ...observed, ...omitUndefined({ userSecrets: ctx.observeUserSecrets?.(ctx, observed) }) };
  const withCertificates = needsPresentedCertificates({ observed })
    ? await withPresentedCertificates(ctx, withUsers, signal)
    : withUsers;
  const unknownMembers = await observeUnknownMembers(ctx, withCertificates, signal);
  return withOldPeers(
    ctx,
    unknownMembers.length === 0 ? withCertificates : { ...withCertificates, unknownMembers },
    signal,
  );
};
