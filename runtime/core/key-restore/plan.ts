/** Plans an EtcdRestore with `spec.keys`. Its Job does the work, and the cluster's own planner is not involved. */
import { describeKeyResult, type KeyResult, type KeySelection } from '../../../api/backup/keys.ts';
import type { EtcdQuorum } from '../../../api/generated/etcdquorum.gen.ts';
import type { EtcdRestoreStatus } from '../../../api/generated/etcdrestore.gen.ts';
import type { Reason } from '../../../api/reasons.ts';
import { equalJson } from '../../../api/util/equal-json.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { buildConditions } from '../cluster/conditions.ts';
import type { Instant } from '../cluster/fact.ts';
import type { RestoreSource } from '../cluster/observed.ts';
import { type Original, recreatedOutcome } from '../cluster/recreated.ts';
import { isObsolete } from '../restore/restores.ts';
import type { JobStep, ObservedAgentJob } from '../snapshots/observed-job.ts';
import type { SnapshotProgress } from '../snapshots/snapshot-plan.ts';
import { agentImageUnknown } from '../store/agent-image.ts';
import { describePoint } from '../store/sources.ts';
import type { KeysReport } from './job.ts';

export type KeysObserved = {
  readonly now: Instant;
  readonly generation: number;
  readonly createdAt: Instant;
  readonly keys: KeySelection;
  readonly status: EtcdRestoreStatus;
  /** Set if a backup tool has recreated this EtcdRestore. */
  readonly original: Original | undefined;
  readonly source: RestoreSource;
  readonly quorum: Pick<EtcdQuorum, 'spec' | 'status'> | undefined;
  readonly servingMembers: number;
  readonly agentImage: string | undefined;
  readonly job: ObservedAgentJob | undefined;
  /** The report of the Pod that succeeded, or else of the last one that failed. */
  readonly report: KeysReport | undefined;
  /** The bytes of the selected keys that the agent has been through. None are expected while it reads the source. */
  readonly progress: SnapshotProgress | undefined;
  /** Why the API server rejected the Job. */
  readonly rejection?: string | undefined;
};

export type KeysStep = JobStep | { readonly do: 'CreateJob' };

type State = {
  readonly phase: NonNullable<EtcdRestoreStatus['phase']>;
  readonly reason: Reason;
  readonly message: string;
  readonly result?: KeyResult | undefined;
  readonly obsolete?: true | undefined;
};

const RECHECK_MS = 1_000;
const WAITING_RECHECK_MS = 10_000;

const pending = (reason: Reason, message: string): State => ({ phase: 'Pending', reason, message });

const isFinished = (phase: EtcdRestoreStatus['phase']): boolean => phase === 'Complete' || phase === 'Failed';

/** Why no Job can start. */
const findBlocker = (observed: KeysObserved): State | undefined => {
  const { keys, createdAt, source, quorum, servingMembers, agentImage } = observed;
  if (quorum === undefined) return pending('ClusterNotFound', 'the EtcdCluster does not exist in this namespace');
  const { clusterID, restoring, takingOver } = quorum.status ?? {};
  if (clusterID === undefined) return pending('RestoreWaiting', 'the cluster has not bootstrapped yet');
  if (keys.confirm !== undefined && keys.confirm.clusterID !== clusterID) {
    const message = `spec.keys.confirm is for cluster ${keys.confirm.clusterID}, but the running cluster is ${clusterID}: preview the restore again`;
    const obsolete = isObsolete({ clusterID: keys.confirm.clusterID, createdAt }, quorum.status) || undefined;
    return { phase: 'Failed', reason: 'RestoreRefused', message, obsolete };
  }
  if (source.is === 'unknown')
    return { phase: source.never ? 'Failed' : 'Pending', reason: source.reason, message: source.why };
  if (quorum.spec.suspend === true)
    return pending('ClusterSuspended', 'the cluster is suspended: remove its spec.suspend to continue the restore');
  if (quorum.spec.replicas === 0)
    return pending('ClusterPaused', 'the cluster is paused: increase replicas to continue the restore');
  if (restoring !== undefined) return pending('RestoreWaiting', `EtcdRestore ${restoring.restore} has to finish first`);
  // Their quota may be lower than the one in the spec.
  if (takingOver !== undefined && takingOver.oldMembers.length > 0)
    return pending('RestoreWaiting', 'the old members of the takeover have to be replaced first');
  if (servingMembers === 0) return pending('RestoreWaiting', 'no member is serving');
  return agentImage === undefined ? pending(agentImageUnknown.reason, agentImageUnknown.message) : undefined;
};

const completed = ({ confirm }: KeySelection, result: KeyResult): State => {
  const summary = `${describeKeyResult(result)}, from ${describePoint(result.sourceRevision, result.sourceTime)}`;
  return confirm === undefined
    ? {
        phase: 'Complete',
        reason: 'KeysPreviewed',
        message: `nothing was written. To get ${summary}, create a copy of this EtcdRestore with spec.keys.confirm: {clusterID: "${result.clusterID}", revision: "${result.revision}"}`,
        result,
      }
    : {
        phase: 'Complete',
        reason: 'KeysRestored',
        message: `${summary}; to undo it, restore these keys to revision ${result.revision} with mode Exact`,
        result,
      };
};

const failed = ({ keys, report, job }: KeysObserved): State => {
  const { reason = 'RestoreFailed', message = '', keys: result } = report?.done === false ? report : {};
  // The agent reports what it would have written only if it refuses before the first write.
  const effect =
    keys.confirm === undefined || result !== undefined
      ? 'this attempt wrote nothing'
      : `some keys may have been written since revision ${keys.confirm.revision}. A new EtcdRestore with the same spec.keys.confirm continues with the others`;
  return { phase: 'Failed', reason, message: `${message || job?.message || 'its Job failed'}; ${effect}`, result };
};

/** Progress is rounded, because each new message costs a status write. */
const running = ({ status, source, progress, report }: KeysObserved): State => {
  const { bytes = 0n, expected = 0n } = progress ?? {};
  if (expected > 0n)
    return {
      phase: 'Writing',
      reason: 'Restoring',
      message: `${((10n * bytes) / expected) * 10n}% of the keys are done`,
    };
  const retry = report?.done === false ? `; the previous attempt failed: ${report.message}` : '';
  // An agent that has just ended no longer responds.
  return status.phase === 'Writing' && retry === ''
    ? { phase: 'Writing', reason: 'Restoring', message: status.conditions?.[0]?.message ?? '' }
    : {
        phase: 'Verifying',
        reason: 'RestoreVerifying',
        message: `reading ${source.is === 'known' ? source.uri : 'the source'} and comparing it with the cluster${retry}`,
      };
};

const decide = (o: KeysObserved): readonly [State, KeysStep] => {
  const { job, report, original } = o;
  const wait = (recheckMs: number): KeysStep => ({ do: 'Wait', recheckMs });
  if (original !== undefined) {
    const { phase, ready } = recreatedOutcome('EtcdRestore', original);
    return [{ phase, reason: ready.reason, message: ready.message }, { do: 'Nothing' }];
  }
  if (report?.done === true) return [completed(o.keys, report.keys), wait(0)];
  if (job?.state === 'failed') return [failed(o), wait(0)];
  if (job?.lingering !== undefined) return [running(o), { do: 'StopPod', pod: job.lingering }];
  // The report went with the Pod, and another attempt changes nothing that the first has done.
  if (job?.state === 'complete') return [running(o), { do: 'DeleteJob', uid: job.uid }];
  if (job !== undefined && (job.waiting === undefined || job.deleting)) return [running(o), wait(RECHECK_MS)];
  const blocker = findBlocker(o);
  // Its Pod would start to write as soon as it can run.
  if (blocker !== undefined && job !== undefined) return [blocker, { do: 'DeleteJob', uid: job.uid }];
  if (blocker !== undefined) return [blocker, wait(isFinished(blocker.phase) ? 0 : WAITING_RECHECK_MS)];
  const why = o.rejection ?? job?.waiting;
  return [why === undefined ? running(o) : pending('SnapshotJobWaiting', why), { do: 'CreateJob' }];
};

/** `status` is undefined if it has not changed. */
export const planKeyRestore = (o: KeysObserved): { readonly status?: EtcdRestoreStatus; readonly step: KeysStep } => {
  const { status: before, job, now, generation, source } = o;
  // The Job's volume holds the decrypted data.
  if (isFinished(before.phase))
    return { step: job === undefined || job.deleting ? { do: 'Nothing' } : { do: 'DeleteJob', uid: job.uid } };
  const [{ phase, reason, message, result, obsolete }, step] = decide(o);
  const at = new Date(now).toISOString();
  const status: EtcdRestoreStatus = {
    ...before,
    phase,
    startTime: before.startTime ?? at,
    ...omitUndefined({
      uri: source.is === 'known' ? source.uri : undefined,
      keyChanges: result,
      obsolete,
      completionTime: isFinished(phase) ? at : undefined,
    }),
    observedGeneration: generation,
    conditions: buildConditions(before.conditions, now, generation, {
      Ready: { status: phase === 'Complete' ? 'True' : 'False', reason, message },
    }),
  };
  return equalJson(status, before) ? { step } : { status, step };
};
