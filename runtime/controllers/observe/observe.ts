/**
 * Gathers all that the plan needs to know of one cluster. Most of it comes from the caches that watches keep up to date. What
 * must be exact comes from the API server or from etcd.
 */
import { LABELS } from '../../../api/names.ts';
import { present } from '../../../api/present.ts';
import { isShowingAsked } from '../../core/certificates/ca-change.ts';
import { knownOr } from '../../core/cluster/fact.ts';
import type { Observed, SeenPod, SeenQuorum } from '../../core/cluster/observed.ts';
import { knownSnapshot } from '../../core/store/known-snapshots.ts';
import { readLocation } from '../../core/store/stores.ts';
import { withLimit } from '../../ports/clock.ts';
import { withShown } from '../certificates/observe-shown.ts';
import { type ClusterName, clusterKey, type Dialled, type World } from '../context.ts';
import { claimAndNamespace, mustReadClaim } from './claim.ts';
import { seenBudget, seenMembers, seenQuorum, seenRestores } from './cluster-objects.ts';
import { seenDefrags } from './defrags.ts';
import { isEarlyVolume, isPlaceholder, seenEarly } from './early-volumes.ts';
import { lookDeeper, memberList, withMetrics } from './etcd-answers.ts';
import { seenFirstSnapshot } from './first-snapshot.ts';
import { foreignOf } from './foreign.ts';
import { askOldMembers, oldPlaces, speakersFor } from './old-members.ts';
import { oldOperators } from './old-operators.ts';
import { withOldPeers } from './old-peers.ts';
import { seenAuth, servingVoters } from './passwords.ts';
import { seenPod } from './pods.ts';
import { retainedOf } from './retained.ts';
import { strangersOf } from './strangers.ts';
import { unlabelledOf } from './unlabelled.ts';
import { seenVolume } from './volumes.ts';

/** What a person needs to know to go on after the loss of a quorum. */
const waysOut = (
  { caches, lastSeen }: World,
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

/** The Pods of the cluster, and its members with their Pods and volumes. */
const podsAndMembers = async (
  world: World,
  cluster: ClusterName,
  quorum: SeenQuorum | undefined,
  others: readonly Dialled[],
  signal: AbortSignal,
): Promise<Pick<Required<Observed>, 'members' | 'early'> & { readonly pods: readonly SeenPod[] }> => {
  const { caches, dialler } = world;
  const key = clusterKey(cluster);
  const storedPods = caches.pods.byIndex(key).filter((pod) => !isPlaceholder(pod));
  dialler.setVoters(cluster, [...servingVoters(storedPods), ...others]);
  const answered = await Promise.all(storedPods.map((pod) => seenPod(world, cluster, pod, signal)));
  const storedVolumes = caches.volumes.byIndex(key).filter((volume) => !isEarlyVolume(world, volume));
  const early = seenEarly(world, cluster);
  const volumes = await Promise.all(
    storedVolumes.map((volume) => seenVolume(world, volume, answered, quorum?.status.restoring, signal)),
  );
  const pods = await lookDeeper(world, cluster, answered, signal);
  const memberOf = new Map(
    [...storedPods, ...storedVolumes].map(({ metadata }) => [metadata.uid, metadata.labels?.[LABELS.member]]),
  );
  return { pods, early, members: seenMembers(world, cluster, pods, volumes, memberOf) };
};

/**
 * Each question to a member has a deadline, but a member can cause many questions: it may refuse each password, or report alarms.
 * Without this limit for all of them, it would hold a worker for as long as it likes. What is not answered by then is unknown. An
 * honest cluster needs less, even if each member has to read its whole database for a hash.
 */
const LOOK_MS = 60_000;

export const observe = (world: World, cluster: ClusterName, signal: AbortSignal): Promise<Observed> =>
  withLimit(world.clock, LOOK_MS, signal, (limited) => look(world, cluster, limited));

const look = async (world: World, cluster: ClusterName, signal: AbortSignal): Promise<Observed> => {
  const quorum = seenQuorum(world, cluster);
  const certificates = await world.dialler.prepare(cluster, quorum);
  const places = await oldPlaces(world, cluster, quorum, signal);
  const [{ pods, members, early }, oldMembers, operators] = await Promise.all([
    podsAndMembers(world, cluster, quorum, knownOr(places, []), signal),
    askOldMembers(world, cluster, places, signal),
    oldOperators(world, quorum, signal),
  ]);
  const { budget, budgetTaken } = seenBudget(world, cluster);
  const speakers = [...pods, ...speakersFor(quorum, oldMembers)];
  const auth = await seenAuth(world, cluster, quorum, speakers, signal);
  const unlabelled = await unlabelledOf(world, cluster, members, quorum?.spec.replicas === 0, signal);
  const restores = seenRestores(world, cluster);
  const [membership, retained, { claim, namespaceTerminating }] = await Promise.all([
    memberList(world, cluster, speakers, signal),
    retainedOf(world, cluster, quorum, signal),
    claimAndNamespace(world, cluster, mustReadClaim({ members, quorum, budget, restores }), signal),
  ]);

  const seen: Observed = {
    namespace: cluster.namespace,
    cluster: cluster.name,
    now: world.clock.now(),
    namespaceTerminating,
    claim,
    quorum,
    foreign: foreignOf(world, cluster, new Set(members.map(({ name }) => name))),
    members:
      membership.known || quorum?.status.clusterID === undefined ? members : await withMetrics(world, members, signal),
    ...(unlabelled.known && unlabelled.value.length === 0 ? {} : { unlabelled }),
    budget,
    ...(certificates.length === 0 ? {} : { certificates }),
    ...present({ budgetTaken, auth, retained, oldMembers, oldOperators: operators }),
    membership,
    ...(membership.known ? {} : waysOut(world, cluster)),
    patience: world.patience,
    agentImage: world.agentImage,
    ...(restores.length === 0 ? {} : { restores }),
    early,
    ...seenDefrags(world, cluster),
    ...seenFirstSnapshot(world, cluster, quorum),
  };
  const asked = isShowingAsked({ seen }) ? await withShown(world, seen, signal) : seen;
  const strangers = await strangersOf(world, asked, signal);
  return withOldPeers(world, strangers.length === 0 ? asked : { ...asked, strangers }, signal);
};
