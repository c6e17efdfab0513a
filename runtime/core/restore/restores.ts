/** Selects the next EtcdRestore and explains why others have to wait. */

import type { EtcdQuorumRestoring, EtcdQuorumSpec, EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import type { EtcdRestoreSpec } from '../../../api/generated/etcdrestore.gen.ts';
import type { EtcdSnapshot } from '../../../api/generated/etcdsnapshot.gen.ts';
import type { Reason } from '../../../api/reasons.ts';
import type { Observed, ObservedRestore, RestoreSource } from '../cluster/observed.ts';
import type { ClusterState } from '../cluster/state.ts';
import { agentImageUnknown } from '../store/agent-image.ts';
import { knownSnapshot } from '../store/known-snapshots.ts';
import type { StoreLocation } from '../store/location.ts';
import { historyInURI, isRevision, type OwnArchive, readSource, sourceURI } from '../store/sources.ts';
import { REVISION_BUMP } from './seeding.ts';

export type Restoring = EtcdQuorumRestoring;

const earlierBumps = (revision: bigint): { readonly earlierBumps?: bigint } =>
  revision < REVISION_BUMP ? {} : { earlierBumps: revision - (revision % REVISION_BUMP) };

/** The lowest revision that a target in an archive can resolve to, or 0 if that is unknown. */
const lowestRevision = (location: StoreLocation, own: OwnArchive | undefined): bigint => {
  const isOwn = own?.status !== undefined && historyInURI(sourceURI(location), own.location) === own.status.clusterID;
  const revision = location.archive?.revision ?? (isOwn ? own.status?.windows?.[0]?.fromRevision : undefined);
  return isRevision(revision) ? BigInt(revision) : 0n;
};

/** The location of the snapshot or archive that an EtcdRestore refers to, or why it is unknown. */
export const resolveSource = (
  { source, clusterID }: Pick<EtcdRestoreSpec, 'source'> & { readonly clusterID: string },
  snapshot: EtcdSnapshot | undefined,
  archive?: OwnArchive,
): RestoreSource => {
  const { snapshotRef, encryption } = source;
  if (snapshotRef === undefined) {
    const location = readSource(source, clusterID, archive);
    return location.kind === 'unclear'
      ? { is: 'unknown', reason: 'RestoreRefused', why: `spec.source ${location.why}`, never: true }
      : { is: 'known', location, uri: sourceURI(location), ...earlierBumps(lowestRevision(location, archive)) };
  }
  const unknown = (why: string, never: boolean): RestoreSource => ({
    is: 'unknown',
    reason: 'SnapshotNotComplete',
    why: `EtcdSnapshot ${snapshotRef.name} ${why}`,
    never,
  });
  if (snapshot === undefined) return unknown('does not exist', false);
  if (snapshot.status?.phase === 'Failed') return unknown('has failed, so there is nothing to restore', true);
  const found = knownSnapshot(snapshot);
  if (found === undefined) return unknown('is not complete yet', false);
  const { location, uri, sha256, revision } = found;
  // The EtcdRestore may name a different key Secret, because the one that encrypted the snapshot may be gone.
  return {
    is: 'known',
    location: encryption === undefined ? location : { ...location, encryption },
    uri,
    sha256,
    ...earlierBumps(revision),
  };
};

/** The source of an EtcdRestore that a backup tool has recreated. It keeps the planner from starting that restore. */
export const RECREATED_SOURCE: RestoreSource = {
  is: 'unknown',
  reason: 'Recreated',
  why: 'this is a copy of an earlier EtcdRestore',
  never: true,
};

export type Blocker = {
  readonly reason: Reason;
  readonly why: string;
  /** True if this restore can never start. */
  readonly permanent: boolean;
};

const waits = (reason: Reason, why: string): Blocker => ({ reason, why, permanent: false });
const refused = (why: string): Blocker => ({ reason: 'RestoreRefused', why, permanent: true });

/**
 * Whether a request for another cluster ID is left over from an earlier cluster, as in Git. A mistyped ID is not, and
 * neither is a request that was still waiting when its cluster was replaced.
 */
export const isObsolete = (
  { clusterID, createdAt }: Pick<ObservedRestore, 'clusterID' | 'createdAt'>,
  { clusterID: running, restored, backupSearch, pastRestores = [], recovered = [] }: EtcdQuorumStatus = {},
): boolean => {
  if (running === undefined || running === clusterID) return false;
  const replacement = [...pastRestores.filter(({ outcome }) => outcome === 'Complete'), ...recovered].find(
    ({ lostClusterID }) => lostClusterID === clusterID,
  );
  if (replacement !== undefined) return createdAt > Date.parse(replacement.at);
  // The search records only the last IDs of the data, but nobody can have meant an ID that did not exist yet.
  const isParent = backupSearch?.parents?.some((parent) => parent.clusterID === clusterID) === true;
  return restored !== undefined && (isParent || createdAt <= Date.parse(restored.at));
};

/** Why a restore cannot start, or undefined if it can. */
export const findRestoreBlocker = (
  restore: Pick<ObservedRestore, 'uid' | 'clusterID' | 'source'>,
  quorum: { readonly spec: EtcdQuorumSpec; readonly status: EtcdQuorumStatus } | undefined,
  agentImage: string | undefined,
): Blocker | undefined => {
  if (quorum === undefined) return waits('ClusterNotFound', 'the EtcdCluster does not exist in this namespace');
  const { spec, status } = quorum;
  const { clusterID, restoring, pastRestores = [] } = status;
  if (clusterID === undefined) {
    return waits(
      'RestoreWaiting',
      'the cluster has not bootstrapped yet; to create a new cluster from a snapshot, set spec.bootstrap.restore in the EtcdCluster',
    );
  }
  if (restore.clusterID !== clusterID) {
    const done = pastRestores.some((past) => past.outcome === 'Complete' && past.lostClusterID === restore.clusterID);
    return refused(
      done
        ? `spec.clusterID is ${restore.clusterID}, which an earlier restore has already replaced; the running cluster is ${clusterID}`
        : `spec.clusterID is ${restore.clusterID}, but the running cluster is ${clusterID}: to replace its data, create another EtcdRestore with that ID`,
    );
  }
  if (spec.medium === 'Memory') {
    return refused('an in-memory cluster has no volume to restore to: create a new EtcdCluster with bootstrap.restore');
  }
  if (restore.source.is === 'unknown') {
    const { reason, why, never } = restore.source;
    return { reason, why, permanent: never };
  }
  if (agentImage === undefined) return waits(agentImageUnknown.reason, agentImageUnknown.message);
  if (restoring !== undefined && restoring.restoreUID !== restore.uid) {
    return waits('RestoreWaiting', `EtcdRestore ${restoring.restore} has to finish first`);
  }
  return findClusterBlocker(quorum);
};

/** Why a restore cannot start, or a verified one cannot replace the data, at the moment. */
export const findClusterBlocker = ({
  spec,
  status,
}: {
  readonly spec: EtcdQuorumSpec;
  readonly status: EtcdQuorumStatus;
}): Blocker | undefined => {
  const { operation, phase, restoring, takingOver } = status;
  if (spec.suspend === true)
    return waits('ClusterSuspended', 'the cluster is suspended: remove its spec.suspend to continue the restore');
  if (spec.replicas === 0)
    return waits('ClusterPaused', 'the cluster is paused: increase replicas to continue the restore');
  if (phase === 'QuorumLost') {
    return waits(
      'QuorumLost',
      'quorum is lost: set spec.recovery in the EtcdCluster instead, as described in its Available condition',
    );
  }
  // The old members would keep serving the replaced data alongside the restored cluster.
  if (takingOver?.inPlace === true)
    return waits(
      'RestoreWaiting',
      'members that are adopted in place cannot be restored: set spec.takeover.mode to Join',
    );
  if (takingOver !== undefined && takingOver.oldMembers.length > 0) {
    return waits('RestoreWaiting', 'the takeover has to finish first, because old members still exist');
  }
  return operation === undefined || operation.id === restoring?.id
    ? undefined
    : waits('RestoreWaiting', `${operation.kind} of ${operation.target ?? 'a member'} has to finish first`);
};

const isFinished = ({ phase }: ObservedRestore): boolean => phase === 'Complete' || phase === 'Failed';

/** The EtcdRestores that have not ended, whether or not they can start. */
export const pendingRestores = ({ quorum, observed }: ClusterState): readonly ObservedRestore[] =>
  (observed.restores ?? []).filter(
    (restore) =>
      !isFinished(restore) &&
      !restore.deleting &&
      !quorum?.status.pastRestores?.some(({ restoreUID }) => restoreUID === restore.uid),
  );

/** The oldest restore that can start. */
export const nextRestore = (s: ClusterState): ObservedRestore | undefined =>
  pendingRestores(s)
    .filter((restore) => findRestoreBlocker(restore, s.quorum, s.observed.agentImage) === undefined)
    .toSorted((a, b) => a.createdAt - b.createdAt || (a.name < b.name ? -1 : 1))[0];

/** Whether the EtcdRestore for the current restore still exists, according to the cache. */
export const isStillRequested = ({ restores = [] }: Observed, { restoreUID }: Restoring): boolean =>
  restores.some(({ uid, deleting }) => uid === restoreUID && !deleting);

/**
 * Whether an EtcdRestore still refers to the cluster that it replaced, whose volumes are kept until the user deletes
 * that EtcdRestore.
 */
export const isReferencedByRestore = (
  { restores = [] }: Pick<Observed, 'restores'>,
  clusterID: string | undefined,
): boolean => restores.some((restore) => restore.clusterID === clusterID && restore.phase !== 'Failed');
