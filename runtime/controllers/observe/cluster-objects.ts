/** Reads a cluster's EtcdQuorum, EtcdMembers, EtcdRestores and PodDisruptionBudget from the caches. */

import { replacesAllData } from '../../../api/backup/keys.ts';
import { isForeignMember } from '../../../api/foreign-member.ts';
import type { EtcdMember } from '../../../api/generated/etcdmember.gen.ts';
import type { EtcdQuorumSpec } from '../../../api/generated/etcdquorum.gen.ts';
import { ANNOTATIONS, LABELS, MEMBER_FINALIZER, MEMBER_REQUESTS, parseOrdinal } from '../../../api/names.ts';
import { belongsToCluster } from '../../../api/ownership.ts';
import { matchesSelector } from '../../../api/selectors.ts';
import { equalJson } from '../../../api/util/equal-json.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type {
  Observed,
  ObservedBudget,
  ObservedMember,
  ObservedPod,
  ObservedQuorum,
  ObservedRestore,
  ObservedVolume,
} from '../../core/cluster/observed.ts';
import { budgetSpec } from '../../core/members/disruption-budget.ts';
import { RECREATED_SOURCE, resolveSource } from '../../core/restore/restores.ts';
import { isSeedPod } from '../../core/restore/seeding.ts';
import { lastSnapshotName } from '../../core/snapshots/last-snapshot.ts';
import type { OwnArchive } from '../../core/store/sources.ts';
import type { Stored } from '../../ports/kube.ts';
import { type ClusterName, type ControllerContext, clusterKey } from '../context.ts';
import { originalOf } from '../origin.ts';
import { fixedHash, restartHash, templateHash } from '../template-hash.ts';
import { controllerUID, isDeleting, milliseconds } from './metadata.ts';
import { migrateQuorumStatus } from './stored-objects.ts';

const byName = (a: { readonly name: string }, b: { readonly name: string }): number => (a.name < b.name ? -1 : 1);

/**
 * A cluster without `spec.backup` has its backups where its own EtcdSnapshotSchedules store them. A generated schedule
 * does not count, because it outlasts the removal of `spec.backup` by a moment.
 */
const withScheduledBackup = (
  { schedules }: ControllerContext['caches'],
  cluster: ClusterName,
  spec: EtcdQuorumSpec,
): Pick<ObservedQuorum, 'spec' | 'backupSchedule'> => {
  const [first, second] = schedules
    .byIndex(clusterKey(cluster))
    .filter((schedule) => schedule.metadata.labels?.[LABELS.generated] === undefined)
    .toSorted((a, b) => byName(a.metadata, b.metadata));
  if (spec.backup !== undefined || first === undefined) return { spec };
  const backup = { destination: first.spec.destination, ...omitUndefined({ second: second?.spec.destination }) };
  return { spec: { ...spec, backup }, backupSchedule: first.metadata.name };
};

export const observedQuorum = ({ caches }: ControllerContext, cluster: ClusterName): ObservedQuorum | undefined => {
  const quorum = caches.quorums.get(cluster.namespace, cluster.name);
  if (quorum === undefined) return undefined;
  const { metadata, spec, status } = quorum;
  return {
    uid: metadata.uid,
    resourceVersion: metadata.resourceVersion,
    generation: metadata.generation ?? 0,
    deleting: metadata.deletionTimestamp !== undefined,
    controllerUID: controllerUID(quorum),
    ...(metadata.annotations?.[ANNOTATIONS.closeArchive] === undefined ? {} : { closeRequested: true }),
    ...withScheduledBackup(caches, cluster, spec),
    status: migrateQuorumStatus(status ?? {}),
  };
};

const observedMember = (
  member: Stored<EtcdMember>,
  ordinal: number,
  pods: readonly ObservedPod[],
  volumes: readonly ObservedVolume[],
): ObservedMember => {
  const { metadata, spec, status } = member;
  return {
    name: metadata.name,
    ordinal,
    uid: metadata.uid,
    generation: metadata.generation ?? 0,
    createdAt: milliseconds(metadata.creationTimestamp),
    deleting: metadata.deletionTimestamp !== undefined,
    composed: metadata.labels?.['crossplane.io/composite'] !== undefined,
    controllerUID: controllerUID(member),
    hasFinalizer: metadata.finalizers?.includes(MEMBER_FINALIZER) ?? false,
    firstClusterUID: metadata.annotations?.[ANNOTATIONS.clusterUID] ?? status?.clusterUID,
    requests: MEMBER_REQUESTS.filter((request) => metadata.annotations?.[ANNOTATIONS[request]] !== undefined),
    recordedPod: spec.resourceRefs?.find(({ kind, name }) => kind === 'Pod' && !isSeedPod({ name }))?.name,
    spec,
    status: status ?? {},
    templateHash: templateHash(spec),
    restartHash: restartHash(spec),
    fixedHash: fixedHash(spec),
    pods,
    volumes,
  };
};

/** Only the current owner's snapshot counts, because an orphaned member may have served since an earlier deletion. */
const observeFinalSnapshot = (
  snapshots: ControllerContext['caches']['snapshots'],
  { namespace, name }: ClusterName,
  member: Stored<EtcdMember>,
): Pick<ObservedMember, 'finalSnapshot'> => {
  const owner = controllerUID(member);
  const snapshot = owner === undefined ? undefined : snapshots.get(namespace, lastSnapshotName(name, owner));
  const { final, artifact, clusterID } = snapshot?.status ?? {};
  return final === true && artifact !== undefined && clusterID !== undefined
    ? { finalSnapshot: { uri: artifact.uri, clusterID } }
    : {};
};

/**
 * Returns the members sorted by ordinal. `memberOf` maps the UID of each Pod and volume to the EtcdMember named in its
 * label.
 */
export const observedMembers = (
  { caches }: ControllerContext,
  cluster: ClusterName,
  pods: readonly ObservedPod[],
  volumes: readonly ObservedVolume[],
  memberOf: ReadonlyMap<string, string | undefined>,
): readonly ObservedMember[] =>
  caches.members
    .byIndex(clusterKey(cluster))
    .filter((member) => !isForeignMember(member))
    .flatMap((member) => {
      const { name } = member.metadata;
      const ordinal = parseOrdinal(cluster.name, name);
      const own = <T extends ObservedPod | ObservedVolume>(objects: readonly T[]): readonly T[] =>
        objects.filter(({ uid }) => memberOf.get(uid) === name).toSorted(byName);
      if (ordinal === undefined) return [];
      const observed = observedMember(member, ordinal, own(pods), own(volumes));
      return [{ ...observed, ...observeFinalSnapshot(caches.snapshots, cluster, member) }];
    })
    .toSorted((a, b) => a.ordinal - b.ordinal);

const findOverlappingBudget = ({ caches }: ControllerContext, cluster: ClusterName): string | undefined => {
  const pods = caches.pods.byIndex(clusterKey(cluster));
  return caches.budgets
    .byIndex(cluster.namespace)
    .filter(
      ({ spec: { selector } = {} }) =>
        selector !== undefined && pods.some(({ metadata }) => matchesSelector(metadata.labels ?? {}, selector)),
    )
    .map(({ metadata }) => metadata.name)
    .toSorted()
    .find((name) => name !== cluster.name);
};

export const observedBudget = (
  ctx: ControllerContext,
  cluster: ClusterName,
): Pick<Observed, 'budget' | 'budgetTaken'> => {
  const pdb = ctx.caches.budgets.get(cluster.namespace, cluster.name);
  if (pdb === undefined) return { budget: undefined };
  const { metadata, spec } = pdb;
  if (metadata.labels?.[LABELS.cluster] !== cluster.name || !belongsToCluster(metadata, cluster.name))
    return { budget: undefined, budgetTaken: true };
  const minAvailable = typeof spec?.minAvailable === 'number' ? spec.minAvailable : undefined;
  const status = ctx.caches.quorums.get(cluster.namespace, cluster.name)?.status;
  const budget: ObservedBudget = {
    ...omitUndefined({ overlappedBy: findOverlappingBudget(ctx, cluster) }),
    uid: metadata.uid,
    deleting: isDeleting(ctx, pdb),
    controllerUID: controllerUID(pdb),
    minAvailable,
    outdated: minAvailable === undefined || !equalJson(spec, budgetSpec(cluster.name, status, minAvailable)),
    metadata: metadata.annotations?.[ANNOTATIONS.metadata],
  };
  return { budget };
};

export const observedRestores = (
  { caches, clock }: ControllerContext,
  cluster: ClusterName,
  archive: OwnArchive | undefined,
): readonly ObservedRestore[] =>
  caches.restores
    .byIndex(clusterKey(cluster))
    .filter(replacesAllData)
    .map(({ metadata, spec, status }) => ({
      name: metadata.name,
      uid: metadata.uid,
      createdAt: milliseconds(metadata.creationTimestamp) ?? clock.now(),
      deleting: metadata.deletionTimestamp !== undefined,
      phase: status?.phase,
      clusterID: spec.clusterID,
      source:
        // A restore that has begun continues, even if it looks like a copy.
        originalOf({ metadata, spec }) !== undefined &&
        caches.quorums.get(cluster.namespace, cluster.name)?.status?.restoring?.restoreUID !== metadata.uid
          ? RECREATED_SOURCE
          : resolveSource(spec, caches.snapshots.get(cluster.namespace, spec.source.snapshotRef?.name ?? ''), archive),
    }))
    .toSorted(byName);
