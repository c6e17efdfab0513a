/**
 * Derives the status of an EtcdRestore from that of the EtcdQuorum. All decisions about a restore are made by the
 * planner, which records them in the EtcdQuorum.
 */

import type { EtcdQuorumPastRestore, EtcdQuorumSpec, EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import type { EtcdRestoreStatus } from '../../../api/generated/etcdrestore.gen.ts';
import { adviceClause, passwordClientsAdvice } from '../../../api/password-clients.ts';
import type { Reason } from '../../../api/reasons.ts';
import { equalJson } from '../../../api/util/equal-json.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { revisionRange } from '../../../api/util/revision-range.ts';
import { buildConditions } from '../cluster/conditions.ts';
import type { Instant } from '../cluster/fact.ts';
import type { ObservedSeed, RestoreSource } from '../cluster/observed.ts';
import { type Original, recreatedOutcome } from '../cluster/recreated.ts';
import { FENCING_ADVICE } from '../pods/terminating-pods.ts';
import { describePoint } from '../store/sources.ts';
import { findClusterBlocker, findRestoreBlocker, isObsolete, type Restoring } from './restores.ts';
import { describeSeedProblem, seedResult } from './seed-failures.ts';
import { readSeedReport } from './seeding.ts';

export type RestoreObserved = {
  readonly now: Instant;
  readonly uid: string;
  readonly generation: number;
  readonly createdAt: Instant;
  /** The ID of the cluster whose data the user has agreed to replace. */
  readonly clusterID: string;
  readonly status: EtcdRestoreStatus;
  /** Set if a backup tool has recreated this EtcdRestore. */
  readonly original?: Original | undefined;
  readonly source: RestoreSource;
  readonly quorum: { readonly spec: EtcdQuorumSpec; readonly status: EtcdQuorumStatus } | undefined;
  /** The seed Pod that fills the new volume. */
  readonly seed: ObservedSeed | undefined;
  /** The seed Pod's node if it is unavailable, and the member Pods that are on unavailable nodes. */
  readonly unavailable?: { readonly seedNode: string | undefined; readonly members: readonly string[] };
  /** The volumes with the replaced cluster's data, sorted by name. */
  readonly volumes: readonly string[];
  readonly agentImage: string | undefined;
};

type RestoreState = {
  readonly phase: NonNullable<EtcdRestoreStatus['phase']>;
  readonly reason: Reason;
  readonly message: string;
};

type Verified = { readonly keys: bigint | string; readonly revision: bigint | string; readonly time?: string };

export const verifiedNoun = ({ time }: Verified): string => (time === undefined ? 'snapshot' : 'archived data');

export const describeVerified = ({ keys, revision, time }: Verified): string =>
  `${keys} keys at ${describePoint(revision, time)}`;

/** The URI of an archive has only the requested target, so the point that it resolved to is added. */
const describeRestored = ({ uri = 'the snapshot', verified }: Pick<EtcdRestoreStatus, 'uri' | 'verified'>): string =>
  verified?.time === undefined ? uri : `${uri} (${describePoint(verified.revision, verified.time)})`;

/** Describes the data that is missing from the restored cluster, or undefined if the revisions are unknown. */
export const describeLostData = ({
  lostClusterID,
  revisionBefore,
  verified,
}: EtcdQuorumPastRestore): string | undefined => {
  if (revisionBefore === undefined || verified === undefined) return undefined;
  const [before, snapshot] = [BigInt(revisionBefore), BigInt(verified.revision)];
  if (verified.clusterID !== lostClusterID) {
    return `all data of cluster ${lostClusterID}, up to revision ${before}; the ${verifiedNoun(verified)} is from ${verified.clusterID === undefined ? 'an unknown cluster' : `cluster ${verified.clusterID}`}`;
  }
  const since = verified.time === undefined ? '' : `, written since ${verified.time}`;
  return before > snapshot ? `${revisionRange(snapshot + 1n, before)} of cluster ${lostClusterID}${since}` : 'nothing';
};

const complete = (restored: Pick<EtcdRestoreStatus, 'uri' | 'verified'>): RestoreState => ({
  phase: 'Complete',
  reason: 'RestoreComplete',
  message: `all members are serving the data of ${describeRestored(restored)}; to delete the volumes with the replaced data, delete this EtcdRestore`,
});

const finishedState = (past: EtcdQuorumPastRestore, { quorum }: RestoreObserved): RestoreState => {
  if (past.outcome === 'Failed') {
    return {
      phase: 'Failed',
      reason: (past.reason ?? 'RestoreFailed') as Reason,
      message: `${past.message ?? 'the restore was abandoned'}; the cluster keeps its current data`,
    };
  }
  const { spec, status } = quorum ?? {};
  const isComplete =
    status?.clusterID !== past.clusterID ||
    (status?.operation === undefined &&
      (status?.phase === 'Running' || status?.phase === 'Updating') &&
      (status.readyMembers ?? 0) >= (spec?.replicas ?? 0));
  return isComplete
    ? complete(past)
    : {
        phase: 'Joining',
        reason: 'Restoring',
        message: `the cluster is serving the data of ${describeRestored(past)}; scaling up to ${spec?.replicas} members`,
      };
};

const verifyingState = (of: Restoring, { seed, quorum, unavailable }: RestoreObserved): RestoreState => {
  if (unavailable?.seedNode !== undefined) {
    return {
      phase: 'Verifying',
      reason: 'NodeLost',
      message: `node ${unavailable.seedNode}, on which ${of.uri} is being restored, is unavailable: unless it returns soon, the restore restarts on another node; the cluster is untouched`,
    };
  }
  // A lasting rejection fails the restore, so this one is being retried.
  const refused = quorum?.status.conditions?.find(({ reason }) => reason === 'PodRefused');
  if (refused !== undefined && (seed === undefined || of.verified !== undefined))
    return { phase: 'Verifying', reason: 'PodRefused', message: refused.message ?? '' };
  const deferred = quorum?.status.conditions?.find(({ reason }) => reason === 'RestartDeferred');
  if (deferred !== undefined && of.verified !== undefined)
    return { phase: 'Verifying', reason: 'RestartDeferred', message: deferred.message ?? '' };
  const blocker = quorum && findClusterBlocker(quorum);
  if (of.verified === undefined) {
    if (blocker?.reason === 'ClusterPaused' || blocker?.reason === 'ClusterSuspended')
      return { phase: 'Verifying', reason: blocker.reason, message: blocker.why };
    const { problem } = seedResult(seed, readSeedReport);
    return {
      phase: 'Verifying',
      reason: problem?.reason ?? 'RestoreVerifying',
      message:
        (problem && describeSeedProblem(problem)) ??
        `restoring ${of.uri} to a new volume of ${of.target} and verifying it there; the cluster keeps serving its current data`,
    };
  }
  const unconfirmed =
    (unavailable?.members.length ?? 0) === 0
      ? undefined
      : {
          reason: 'NodeLost' as const,
          why: `the restore is waiting because these Pods are on unavailable nodes, where the operator could not confirm that they have stopped: ${unavailable?.members.join(', ')}. ${FENCING_ADVICE}`,
        };
  const { reason, why } = blocker ??
    unconfirmed ?? {
      reason: 'RestoreVerifying' as const,
      why: "it will replace the cluster's data in a few seconds",
    };
  return {
    phase: 'Verifying',
    reason,
    message: `the ${verifiedNoun(of.verified)} is valid, with ${describeVerified(of.verified)}; ${why}`,
  };
};

const activeState = (of: Restoring, observed: RestoreObserved): RestoreState => {
  const isSwitching = observed.quorum?.status.operation?.kind === 'RestoreInPlace';
  if (of.failed !== undefined) {
    return {
      phase: isSwitching ? 'Switching' : 'Verifying',
      reason: (of.failedReason ?? 'RestoreFailed') as Reason,
      message: `${of.failed}; deleting the Pods and the volume created for this restore`,
    };
  }
  if (!isSwitching) return verifyingState(of, observed);
  const step = observed.quorum?.status.operation?.step;
  return {
    phase: 'Switching',
    reason: 'Restoring',
    message:
      step === 'starting'
        ? `${of.target} is starting with the restored data`
        : 'the cluster is closed to clients and its members are being stopped; their volumes are kept',
  };
};

const restoreState = (observed: RestoreObserved): RestoreState => {
  const { restoring, pastRestores = [] } = observed.quorum?.status ?? {};
  const past = pastRestores.findLast(({ restoreUID }) => restoreUID === observed.uid);
  if (past !== undefined) return finishedState(past, observed);
  if (restoring?.restoreUID === observed.uid) return activeState(restoring, observed);
  // The EtcdQuorum and its record were deleted, but this status still shows that the restore completed.
  if (observed.status.after !== undefined) return complete(observed.status);
  if (observed.original !== undefined) {
    const { phase, ready } = recreatedOutcome('EtcdRestore', observed.original);
    return { phase, reason: ready.reason, message: ready.message };
  }
  const blocker = findRestoreBlocker(observed, observed.quorum, observed.agentImage);
  if (blocker === undefined) {
    return { phase: 'Pending', reason: 'RestoreWaiting', message: 'the restore will start in a few seconds' };
  }
  const { reason, why, permanent: never } = blocker;
  return never
    ? { phase: 'Failed', reason, message: `${why}; the cluster is untouched` }
    : { phase: 'Pending', reason, message: why };
};

const isFinished = (phase: EtcdRestoreStatus['phase']): boolean => phase === 'Complete' || phase === 'Failed';

/** The status fields that the EtcdQuorum still has a record of. The others keep their last value. */
const recordedFields = (observed: RestoreObserved): Partial<EtcdRestoreStatus> => {
  const { restoring, pastRestores = [] } = observed.quorum?.status ?? {};
  const past = pastRestores.findLast(({ restoreUID }) => restoreUID === observed.uid);
  const of = past ?? (restoring?.restoreUID === observed.uid ? restoring : undefined);
  if (of === undefined) return {};
  const { before } = observed.status;
  const lost = past?.outcome === 'Complete' ? describeLostData(past) : undefined;
  const replaced = past?.lostClusterID ?? restoring?.clusterID;
  return {
    uri: of.uri,
    startTime: of.since,
    ...omitUndefined({ verified: of.verified }),
    ...(of.revisionBefore === undefined || past?.outcome === 'Failed'
      ? {}
      : {
          before: {
            ...before,
            ...omitUndefined({ clusterID: replaced }),
            revision: of.revisionBefore,
            ...(past?.outcome === 'Complete' ? { volumes: [...observed.volumes] } : {}),
          },
        }),
    ...omitUndefined({ stoppedAt: of.closedAt ?? of.stoppedAt }),
    ...(past?.clusterID === undefined || past.revisionAfter === undefined
      ? {}
      : { after: { clusterID: past.clusterID, revision: past.revisionAfter }, servedAt: past.at }),
    ...omitUndefined({ lost }),
  };
};

/** The status to write, or undefined if nothing has changed. */
export const restoreStatus = (observed: RestoreObserved): EtcdRestoreStatus | undefined => {
  const before = observed.status;
  if (isFinished(before.phase)) {
    // Once a restore has finished, only the list of remaining volumes can change.
    const kept = before.before?.volumes;
    return kept === undefined || equalJson(kept, observed.volumes)
      ? undefined
      : { ...before, before: { ...before.before, volumes: [...observed.volumes] } };
  }
  const { phase, reason, message: state } = restoreState(observed);
  const isRestored = phase === 'Joining' || phase === 'Complete';
  const message = isRestored ? `${state}${adviceClause(passwordClientsAdvice(observed.quorum))}` : state;
  const at = new Date(observed.now).toISOString();
  const status = phase === 'Complete' ? 'True' : 'False';
  const next: EtcdRestoreStatus = {
    ...before,
    ...recordedFields(observed),
    phase,
    ...(phase === 'Failed' && reason === 'RestoreRefused' && isObsolete(observed, observed.quorum?.status)
      ? { obsolete: true }
      : {}),
    ...(isFinished(phase) ? { completionTime: at } : {}),
    observedGeneration: observed.generation,
    conditions: buildConditions(before.conditions, observed.now, observed.generation, {
      Ready: { status, reason, message },
    }),
  };
  return equalJson(next, before) ? undefined : next;
};
