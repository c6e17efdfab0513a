/**
 * Computes the status of an EtcdRestore from the status of the EtcdQuorum. Nothing is decided here: the rules of the cluster
 * decide about a restore, and record the result in the EtcdQuorum.
 */

import { equalJson } from '../../../api/equal-json.ts';
import type { EtcdQuorumPastRestore, EtcdQuorumSpec, EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import type { EtcdRestoreStatus } from '../../../api/generated/etcdrestore.gen.ts';
import { present } from '../../../api/present.ts';
import type { Reason } from '../../../api/reasons.ts';
import { conditions } from '../cluster/conditions.ts';
import type { Instant } from '../cluster/fact.ts';
import type { ObservedSeed, RestoreSource } from '../cluster/observed.ts';
import { hindranceNow, hindranceTo, type Restoring } from './restores.ts';
import { seedFailure } from './seed-failures.ts';

export type RestoreObserved = {
  readonly now: Instant;
  readonly uid: string;
  readonly generation: number;
  /** The cluster whose data the EtcdRestore consents to give up. */
  readonly clusterID: string;
  readonly status: EtcdRestoreStatus;
  readonly source: RestoreSource;
  readonly quorum: { readonly spec: EtcdQuorumSpec; readonly status: EtcdQuorumStatus } | undefined;
  /** The Pod that fills the new volume. */
  readonly seed: ObservedSeed | undefined;
  /** Unavailable nodes: that of the Pod above, and Pods of the cluster on such nodes. */
  readonly away?: { readonly seedNode: string | undefined; readonly members: readonly string[] };
  /** Volumes with data of the cluster that is given up, sorted by name. */
  readonly volumes: readonly string[];
  readonly agentImage: string | undefined;
};

type Said = {
  readonly phase: NonNullable<EtcdRestoreStatus['phase']>;
  readonly reason: Reason;
  readonly message: string;
};

/** Which data is not in the restored cluster. Undefined if the revisions are not known. */
export const lostOf = ({ lostClusterID, revisionBefore, verified }: EtcdQuorumPastRestore): string | undefined => {
  if (revisionBefore === undefined || verified === undefined) return undefined;
  const [before, snapshot] = [BigInt(revisionBefore), BigInt(verified.revision)];
  if (verified.clusterID !== lostClusterID) {
    return `all data of cluster ${lostClusterID}, up to revision ${before}; the snapshot is of ${verified.clusterID === undefined ? 'an unknown cluster' : `cluster ${verified.clusterID}`}`;
  }
  return before > snapshot ? `revisions ${snapshot + 1n} to ${before} of cluster ${lostClusterID}` : 'nothing';
};

const complete = (uri: string | undefined): Said => ({
  phase: 'Complete',
  reason: 'RestoreComplete',
  message: `every member serves the data of ${uri ?? 'the snapshot'}; to delete the volumes with the replaced data, delete this EtcdRestore`,
});

const ofPast = (past: EtcdQuorumPastRestore, { quorum }: RestoreObserved): Said => {
  if (past.outcome === 'Failed') {
    return {
      phase: 'Failed',
      reason: (past.reason ?? 'RestoreFailed') as Reason,
      message: `${past.message ?? 'the runtime gave the restore up'}; the cluster keeps its own data`,
    };
  }
  const { spec, status } = quorum ?? {};
  const whole =
    status?.clusterID !== past.clusterID ||
    (status?.operation === undefined &&
      (status?.phase === 'Running' || status?.phase === 'Updating') &&
      (status.readyMembers ?? 0) >= (spec?.replicas ?? 0));
  return whole
    ? complete(past.uri)
    : {
        phase: 'Joining',
        reason: 'Restoring',
        message: `the cluster serves the data of ${past.uri}; members join until there are ${spec?.replicas}`,
      };
};

const verifying = (of: Restoring, { seed, quorum, away }: RestoreObserved): Said => {
  if (away?.seedNode !== undefined) {
    return {
      phase: 'Verifying',
      reason: 'NodeLost',
      message: `node ${away.seedNode}, on which the runtime prepares ${of.uri}, is unavailable: if it does not return soon, the runtime begins again on another node; the cluster is untouched`,
    };
  }
  if (of.verified === undefined) {
    const trouble = seed?.trouble;
    return {
      phase: 'Verifying',
      reason: trouble === undefined ? 'RestoreVerifying' : seedFailure(trouble),
      message:
        trouble ??
        `the runtime restores ${of.uri} onto a new volume of ${of.target} and opens it there; the cluster serves its own data meanwhile`,
    };
  }
  const unproven =
    (away?.members.length ?? 0) === 0
      ? undefined
      : {
          reason: 'NodeLost' as const,
          why: `the restore waits, since these Pods are on unavailable nodes, and the runtime could not tell whether they have stopped: ${away?.members.join(', ')}. Bring the node back; or make sure that it is off, then "kubectl taint nodes NODE node.kubernetes.io/out-of-service=nodeshutdown:NoExecute"`,
        };
  const { reason, why } = (quorum === undefined ? undefined : hindranceNow(quorum)) ??
    unproven ?? {
      reason: 'RestoreVerifying' as const,
      why: 'it replaces the data of the cluster in a few seconds',
    };
  return {
    phase: 'Verifying',
    reason,
    message: `the snapshot is good, with ${of.verified.keys} keys at revision ${of.verified.revision}; ${why}`,
  };
};

const ofCurrent = (of: Restoring, observed: RestoreObserved): Said => {
  const isSwitching = observed.quorum?.status.operation?.kind === 'RestoreInPlace';
  if (of.failed !== undefined) {
    return {
      phase: isSwitching ? 'Switching' : 'Verifying',
      reason: (of.failedReason ?? 'RestoreFailed') as Reason,
      message: `${of.failed}; the runtime deletes the Pods and the volume that it made for this restore`,
    };
  }
  if (!isSwitching) return verifying(of, observed);
  const step = observed.quorum?.status.operation?.step;
  return {
    phase: 'Switching',
    reason: 'Restoring',
    message:
      step === 'starting'
        ? `${of.target} starts on the restored data`
        : 'the runtime has closed the cluster to clients and stops its members; it keeps their volumes',
  };
};

const saidOf = (observed: RestoreObserved): Said => {
  const { restoring, pastRestores = [] } = observed.quorum?.status ?? {};
  const past = pastRestores.findLast(({ restoreUID }) => restoreUID === observed.uid);
  if (past !== undefined) return ofPast(past, observed);
  if (restoring?.restoreUID === observed.uid) return ofCurrent(restoring, observed);
  // The EtcdQuorum with the record was deleted. This status still has the result: the restore was complete.
  if (observed.status.after !== undefined) return complete(observed.status.uri);
  const hindrance = hindranceTo(observed, observed.quorum, observed.agentImage);
  if (hindrance === undefined) {
    return { phase: 'Pending', reason: 'RestoreWaiting', message: 'the restore begins in a few seconds' };
  }
  const { reason, why, never } = hindrance;
  return never
    ? { phase: 'Failed', reason, message: `${why}; the cluster is untouched` }
    : { phase: 'Pending', reason, message: why };
};

const isOver = (phase: EtcdRestoreStatus['phase']): boolean => phase === 'Complete' || phase === 'Failed';

/** The fields that the EtcdQuorum still records. Fields that it no longer records keep their last value. */
const facts = (observed: RestoreObserved): Partial<EtcdRestoreStatus> => {
  const { restoring, pastRestores = [] } = observed.quorum?.status ?? {};
  const past = pastRestores.findLast(({ restoreUID }) => restoreUID === observed.uid);
  const of = past ?? (restoring?.restoreUID === observed.uid ? restoring : undefined);
  if (of === undefined) return {};
  const { before } = observed.status;
  const lost = past?.outcome === 'Complete' ? lostOf(past) : undefined;
  const replaced = past?.lostClusterID ?? restoring?.clusterID;
  return {
    uri: of.uri,
    startTime: of.since,
    ...present({ verified: of.verified }),
    ...(of.revisionBefore === undefined || past?.outcome === 'Failed'
      ? {}
      : {
          before: {
            ...before,
            ...present({ clusterID: replaced }),
            revision: of.revisionBefore,
            ...(past?.outcome === 'Complete' ? { volumes: [...observed.volumes] } : {}),
          },
        }),
    ...present({ stoppedAt: of.stoppedAt }),
    ...(past?.clusterID === undefined || past.revisionAfter === undefined
      ? {}
      : { after: { clusterID: past.clusterID, revision: past.revisionAfter }, servedAt: past.at }),
    ...present({ lost }),
  };
};

/** The status to write, or undefined if nothing has changed. */
export const restoreStatus = (observed: RestoreObserved): EtcdRestoreStatus | undefined => {
  const before = observed.status;
  if (isOver(before.phase)) {
    // After the end of a restore, only the list of volumes that are left may still change.
    const kept = before.before?.volumes;
    return kept === undefined || equalJson(kept, observed.volumes)
      ? undefined
      : { ...before, before: { ...before.before, volumes: [...observed.volumes] } };
  }
  const { phase, reason, message } = saidOf(observed);
  const at = new Date(observed.now).toISOString();
  const status = phase === 'Complete' ? 'True' : 'False';
  const next: EtcdRestoreStatus = {
    ...before,
    ...facts(observed),
    phase,
    ...(isOver(phase) ? { completionTime: at } : {}),
    observedGeneration: observed.generation,
    conditions: conditions(before.conditions, observed.now, observed.generation, {
      Ready: { status, reason, message },
    }),
  };
  return equalJson(next, before) ? undefined : next;
};
