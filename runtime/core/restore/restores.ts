/** Decides which EtcdRestore comes next, and tells why another one has to wait. */

import type { EtcdQuorumRestoring, EtcdQuorumSpec, EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import type { EtcdRestoreSpec } from '../../../api/generated/etcdrestore.gen.ts';
import type { EtcdSnapshot } from '../../../api/generated/etcdsnapshot.gen.ts';
import type { Reason } from '../../../api/reasons.ts';
import type { Observed, ObservedRestore, RestoreSource } from '../cluster/observed.ts';
import type { ClusterState } from '../cluster/state.ts';
import { agentImageUnknown } from '../store/agent-image.ts';
import { knownSnapshot } from '../store/known-snapshots.ts';
import { locationName, readLocation } from '../store/stores.ts';

export type Restoring = EtcdQuorumRestoring;

/** Where the snapshot is that an EtcdRestore names, or why that is not known. */
export const sourceOf = (
  { source }: Pick<EtcdRestoreSpec, 'source'>,
  snapshot: EtcdSnapshot | undefined,
): RestoreSource => {
  const { snapshotRef, encryption } = source;
  if (snapshotRef === undefined) {
    const location = readLocation(source);
    return location.kind === 'unclear'
      ? { is: 'unknown', reason: 'RestoreRefused', why: `spec.source ${location.why}`, never: true }
      : { is: 'known', location, uri: locationName(location) };
  }
  const unknown = (why: string, never: boolean): RestoreSource => ({
    is: 'unknown',
    reason: 'SnapshotNotComplete',
    why: `EtcdSnapshot ${snapshotRef.name} ${why}`,
    never,
  });
  if (snapshot === undefined) return unknown('does not exist', false);
  if (snapshot.status?.phase === 'Failed') return unknown('has failed: there is nothing to restore', true);
  const found = knownSnapshot(snapshot);
  if (found === undefined) return unknown('is not complete yet', false);
  const { location, uri, sha256 } = found;
  // The EtcdRestore may name another Secret with keys, since the one that encrypted the snapshot may be gone.
  return { is: 'known', location: encryption === undefined ? location : { ...location, encryption }, uri, sha256 };
};

export type Hindrance = {
  readonly reason: Reason;
  readonly why: string;
  /** True if this restore can never begin. */
  readonly never: boolean;
};

const waits = (reason: Reason, why: string): Hindrance => ({ reason, why, never: false });
const refused = (why: string): Hindrance => ({ reason: 'RestoreRefused', why, never: true });

/** Why a restore cannot begin, or undefined if it can. */
export const hindranceTo = (
  restore: Pick<ObservedRestore, 'uid' | 'clusterID' | 'source'>,
  quorum: { readonly spec: EtcdQuorumSpec; readonly status: EtcdQuorumStatus } | undefined,
  agentImage: string | undefined,
): Hindrance | undefined => {
  if (quorum === undefined) return waits('ClusterNotFound', 'this namespace has no such EtcdCluster');
  const { spec, status } = quorum;
  const { clusterID, restoring, pastRestores = [] } = status;
  if (clusterID === undefined) {
    return waits(
      'RestoreWaiting',
      'the cluster has not formed yet; to begin a new cluster with a snapshot, set spec.bootstrap.restore in its claim',
    );
  }
  if (restore.clusterID !== clusterID) {
    const done = pastRestores.some((one) => one.outcome === 'Complete' && one.lostClusterID === restore.clusterID);
    return refused(
      done
        ? `spec.clusterID gives up cluster ${restore.clusterID}, which an earlier restore has replaced already; the running cluster is ${clusterID}`
        : `spec.clusterID gives up cluster ${restore.clusterID}, but the running cluster is ${clusterID}: to replace its data, make another EtcdRestore with that ID`,
    );
  }
  if (spec.medium === 'Memory') {
    return refused('a cluster in memory has no volume to restore onto: make a new claim with bootstrap.restore');
  }
  if (restore.source.is === 'unknown') {
    const { reason, why, never } = restore.source;
    return { reason, why, never };
  }
  if (agentImage === undefined) return waits(agentImageUnknown.reason, agentImageUnknown.message);
  if (restoring !== undefined && restoring.restoreUID !== restore.uid) {
    return waits('RestoreWaiting', `EtcdRestore ${restoring.restore} has to end first`);
  }
  return hindranceNow(quorum);
};

/** Why a restore cannot begin now, or a verified one cannot replace the data now. */
export const hindranceNow = ({
  spec,
  status,
}: {
  readonly spec: EtcdQuorumSpec;
  readonly status: EtcdQuorumStatus;
}): Hindrance | undefined => {
  const { operation, phase, restoring, takingOver } = status;
  if (spec.replicas === 0)
    return waits('ClusterPaused', 'the cluster is paused: raise replicas, then the restore goes on');
  if (phase === 'QuorumLost') {
    return waits(
      'QuorumLost',
      'quorum is lost: set spec.recovery of the EtcdCluster instead; its condition Available says how',
    );
  }
  // The old members would go on with the replaced data, beside the restored cluster.
  if (takingOver !== undefined && takingOver.oldMembers.length > 0) {
    return waits('RestoreWaiting', 'the takeover has to end first: members of the old cluster are still there');
  }
  return operation === undefined || operation.id === restoring?.id
    ? undefined
    : waits('RestoreWaiting', `${operation.kind} of ${operation.target ?? 'a member'} has to end first`);
};

const isOver = ({ phase }: ObservedRestore): boolean => phase === 'Complete' || phase === 'Failed';

/** The next restore: the oldest one that can begin. */
export const nextRestore = (s: ClusterState): ObservedRestore | undefined => {
  const past = s.quorum?.status.pastRestores ?? [];
  return (s.observed.restores ?? [])
    .filter((one) => !isOver(one) && !one.deleting && !past.some(({ restoreUID }) => restoreUID === one.uid))
    .filter((one) => hindranceTo(one, s.quorum, s.observed.agentImage) === undefined)
    .toSorted((a, b) => a.createdAt - b.createdAt || (a.name < b.name ? -1 : 1))[0];
};

/** Whether the EtcdRestore of the present restore still exists. This looks only at the caches. */
export const isWanted = ({ restores = [] }: Observed, { restoreUID }: Restoring): boolean =>
  restores.some(({ uid, deleting }) => uid === restoreUID && !deleting);

/**
 * Whether an EtcdRestore still refers to the data that it replaced. Its volumes stay until a person deletes that EtcdRestore.
 */
export const isKept = ({ restores = [] }: Pick<Observed, 'restores'>, clusterID: string | undefined): boolean =>
  restores.some((one) => one.clusterID === clusterID && one.phase !== 'Failed');
