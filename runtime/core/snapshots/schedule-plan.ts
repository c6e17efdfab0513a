/**
 * Plans the next step for one EtcdSnapshotSchedule and computes its status. The caller evaluates the cron expression
 * and passes in the scheduled times.
 */

import { type ArchiveStatus, MAX_REPORTED } from '../../../api/backup/archive.ts';
import type { ConditionType } from '../../../api/conditions.ts';
import type { EtcdSnapshotStatus } from '../../../api/generated/etcdsnapshot.gen.ts';
import type {
  EtcdSnapshotScheduleSpec,
  EtcdSnapshotScheduleStatus,
} from '../../../api/generated/etcdsnapshotschedule.gen.ts';
import { MAX_SNAPSHOT_NAME_LENGTH, withNameSuffix } from '../../../api/names.ts';
import type { Reason } from '../../../api/reasons.ts';
import { parseAgeMs } from '../../../api/util/age.ts';
import { equalJson } from '../../../api/util/equal-json.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { describeLoss } from '../archiver/status.ts';
import { buildConditions, type ConditionValue } from '../cluster/conditions.ts';
import type { Instant } from '../cluster/fact.ts';
import type { Times } from '../cluster/times.ts';
import { archiveNeeds, isMissing, type KeyNeed, type KeySecret, keysCondition, missingKeyIDs } from './missing-keys.ts';
import { blockedCause } from './observed-job.ts';
import type { RetentionRules } from './retention.ts';
import { nextRetest, RETRY_MINUTES, retryDelayMs } from './retries.ts';

export type ScheduledSnapshot = {
  readonly name: string;
  readonly uid: string;
  readonly createdAt: Instant;
  readonly deleting: boolean;
  /** The value of the annotation that requests a restore test. */
  readonly proofRequest?: string | undefined;
  /** Whether the schedule's destination has changed since it was created. */
  readonly outdated?: boolean;
  readonly keySecret?: KeySecret | undefined;
  readonly status: EtcdSnapshotStatus;
};

export type ObservedArchive = {
  readonly status: ArchiveStatus | undefined;
  /** Whatever keeps BackupHealthy from being True, most severe first. */
  readonly conditions: readonly ConditionValue[];
};

export type ScheduleObserved = {
  readonly now: Instant;
  readonly namespace: string;
  readonly name: string;
  readonly generation: number;
  readonly createdAt: Instant;
  readonly deleting: boolean;
  readonly spec: EtcdSnapshotScheduleSpec;
  readonly status: EtcdSnapshotScheduleStatus;
  readonly times: Times;
  /** The state of the cluster. No snapshot is started for a paused or deleted cluster. */
  readonly cluster: 'serves' | 'silent' | 'paused' | 'absent';
  /** etcd's cluster ID, which changes after a restore or recovery, and when the EtcdCluster is recreated. */
  readonly clusterID?: string | undefined;
  /** The IDs of members whose data differed from the majority's. */
  readonly corruptMembers?: readonly string[] | undefined;
  /** How messages refer to `spec.suspend`. */
  readonly suspendField?: string;
  /** The Secret of the current destination. */
  readonly keySecret?: KeySecret | undefined;
  /** The EtcdSnapshots created by this schedule, in any order. */
  readonly snapshots: readonly ScheduledSnapshot[];
  /**
   * Those that a backup tool has recreated. They say nothing about the health of today's backups, and are only deleted
   * along with their data.
   */
  readonly copies?: readonly Pick<ScheduledSnapshot, 'name' | 'uid' | 'deleting'>[];
  /** Names of the EtcdSnapshots whose stored data was deleted by the last retention run. */
  readonly removed: readonly string[];
  /** The API server's reason for rejecting the EtcdSnapshot that is due. */
  readonly rejection?: string;
  readonly archive?: ObservedArchive;
};

export type ScheduleStep =
  | { readonly do: 'Wait'; readonly recheckMs: number | undefined }
  /** Creates an EtcdSnapshot. Its name is derived from the scheduled time, so that creation is idempotent. */
  | { readonly do: 'Begin'; readonly name: string; readonly due: Instant; readonly prove: boolean }
  /** Requests another restore test of an EtcdSnapshot. */
  | { readonly do: 'Retest'; readonly name: string; readonly uid: string; readonly request: string }
  /** Deletes EtcdSnapshots whose stored data is gone, replaced ones, and all but the last few failed ones. */
  | { readonly do: 'Forget'; readonly snapshots: readonly { readonly name: string; readonly uid: string }[] };

export type ScheduleDecision = {
  readonly step: ScheduleStep;
  readonly status: EtcdSnapshotScheduleStatus | undefined;
};

/** How many failed EtcdSnapshots are kept, for inspection and to count the failures. */
const FAILURES_KEPT = RETRY_MINUTES.length;
const BUSY_MS = 10_000;
/** The maximum requeue delay. Node.js timers overflow after about 24 days, which a monthly schedule would exceed. */
const MAX_REQUEUE_MS = 3_600_000;
/** How long a new schedule may have no snapshot before that is reported, which allows a new cluster to bootstrap. */
const FIRST_SNAPSHOT_GRACE_MS = 600_000;
/** How long a snapshot or restore test may be blocked before the backups count as unhealthy. */
const BLOCKED_GRACE_MS = 30_000;
/** A restore test is overdue after this multiple of `proof.every` snapshots without one. */
const PROOF_OVERDUE_FACTOR = 2;

const UNIT_BYTES = { '': 1n, Ki: 1n << 10n, Mi: 1n << 20n, Gi: 1n << 30n, Ti: 1n << 40n } as const;

/** Parses the retention rules, whose format the schema has already validated. */
export const retentionRules = (retention: EtcdSnapshotScheduleSpec['retention']): RetentionRules => {
  const { keepLast, keepDaily, keepWeekly, maxAge, maxTotalSize } = retention ?? {};
  const size = /^(\d+)(Ki|Mi|Gi|Ti|)$/.exec(maxTotalSize ?? '');
  return {
    keepLast,
    keepDaily,
    keepWeekly,
    maxAgeMs: parseAgeMs(maxAge),
    maxTotalBytes: size === null ? undefined : BigInt(size[1] ?? 0) * UNIT_BYTES[size[2] as keyof typeof UNIT_BYTES],
  };
};

export const scheduledName = (schedule: string, due: Instant): string =>
  withNameSuffix(schedule, `-${Math.floor(due / 1_000)}`, MAX_SNAPSHOT_NAME_LENGTH);

const isRunning = ({ status }: ScheduledSnapshot): boolean => status.phase !== 'Complete' && status.phase !== 'Failed';
const takenAt = ({ status }: ScheduledSnapshot): number =>
  status.completionTime === undefined ? 0 : Date.parse(status.completionTime);
const laterFirst = (a: ScheduledSnapshot, b: ScheduledSnapshot): number =>
  b.createdAt - a.createdAt || (a.name < b.name ? 1 : -1);

/** A snapshot's spec is immutable, so one that is blocked by a destination that has been corrected would never start. */
const needsReplacement = (snapshot: ScheduledSnapshot): boolean =>
  isRunning(snapshot) && snapshot.outdated === true && snapshot.status.blockedSince !== undefined;

/** When a blocked snapshot or restore test makes the backups unhealthy. */
const unhealthyAt = ({ status: { blockedSince } }: ScheduledSnapshot): Instant =>
  blockedSince === undefined ? Number.POSITIVE_INFINITY : Date.parse(blockedSince) + BLOCKED_GRACE_MS;

const time = (instant: Instant): string => new Date(instant).toISOString();

const isBeforeLoss = ({ archive }: ScheduleObserved, { createdAt }: ScheduledSnapshot): boolean =>
  // A creation time has a resolution of one second.
  createdAt + 1_000 <= Date.parse(archive?.status?.lastLossTime ?? '');

const snapshotNeeds = ({ name, deleting, keySecret: secret, status }: ScheduledSnapshot): readonly KeyNeed[] => {
  const id = status.artifact?.encryptionKeyID;
  return id === undefined || secret === undefined || deleting ? [] : [{ snapshot: name, id, secret }];
};

const keyNeeds = ({ snapshots, archive, keySecret }: ScheduleObserved): readonly KeyNeed[] => [
  ...archiveNeeds(archive?.status, keySecret),
  ...snapshots.flatMap(snapshotNeeds),
];

const canStore = ({ keySecret }: ScheduleObserved): boolean =>
  keySecret === undefined || (keySecret.keys.known && keySecret.keys.value.problem === undefined);

/**
 * Whether the next snapshot cannot wait for the schedule, because the last one is of replaced or corrupt data, is in
 * a former destination, may have been deleted, has lost its key, or still has to record that other histories are given up.
 */
const isObsolete = (observed: ScheduleObserved, snapshot: ScheduledSnapshot): boolean => {
  const { clusterID, memberID = '', otherHistory, phase } = snapshot.status;
  return (
    phase === 'Complete' &&
    ((clusterID !== undefined && clusterID !== (observed.clusterID ?? clusterID)) ||
      observed.corruptMembers?.includes(memberID) === true ||
      snapshot.outdated === true ||
      isBeforeLoss(observed, snapshot) ||
      (snapshotNeeds(snapshot).some(isMissing) && canStore(observed)) ||
      (otherHistory !== undefined && observed.spec.ifExists === 'Ignore'))
  );
};

/** When the last snapshot is retried, if it has failed and no other has taken its place. */
const retryTime = ({ name, snapshots }: ScheduleObserved): Instant | undefined => {
  const ended = snapshots.filter((snapshot) => !isRunning(snapshot)).toSorted(laterFirst);
  const [last] = ended;
  if (last?.status.phase !== 'Failed') return undefined;
  // Failures at another destination say nothing about the current one.
  const streakEnd = ended.findIndex((snapshot) => snapshot.status.phase !== 'Failed' || snapshot.outdated === true);
  const due = Math.max(takenAt(last), last.createdAt) + retryDelayMs(streakEnd === -1 ? ended.length : streakEnd);
  // The retry itself stays due until the status records it.
  return snapshots.some((snapshot) => isRunning(snapshot) && snapshot.name !== scheduledName(name, due))
    ? undefined
    : due;
};

/** A recreated schedule has no status, so it continues from its predecessor's snapshots. */
const lastBegun = ({ name, createdAt, status, snapshots }: ScheduleObserved): Instant | undefined => {
  if (status.lastScheduleTime !== undefined) return Date.parse(status.lastScheduleTime);
  const first = scheduledName(name, createdAt);
  return snapshots.every((snapshot) => snapshot.name === first)
    ? undefined
    : Math.max(...snapshots.map((snapshot) => snapshot.createdAt));
};

/** The scheduled time of the snapshot that is due now, if any. */
const dueNow = (observed: ScheduleObserved): Instant | undefined => {
  const { times, now, spec, status, snapshots } = observed;
  if ('invalid' in times) return undefined;
  const replaced = snapshots.find((snapshot) => needsReplacement(snapshot) && snapshot.name === status.lastSnapshot);
  // Names have a resolution of one second.
  if (replaced !== undefined) return replaced.createdAt + 1_000;
  const { last } = times;
  const begun = lastBegun(observed);
  // Take the first snapshot immediately, so that a new cluster has a backup before its first scheduled run. It stays
  // due until the status records it.
  if (begun === undefined) return observed.createdAt;
  const deadlineMs = (spec.startingDeadlineSeconds ?? Number.POSITIVE_INFINITY) * 1_000;
  if (last !== undefined && last > begun && now - last <= deadlineMs) return last;
  const [latest] = snapshots.toSorted(laterFirst);
  const extra = latest !== undefined && isObsolete(observed, latest) ? latest.createdAt + 1_000 : undefined;
  if (extra !== undefined && extra > begun) return extra;
  const retry = retryTime(observed);
  return retry !== undefined && retry > begun && retry <= now ? retry : undefined;
};

type LastProof = NonNullable<EtcdSnapshotScheduleStatus['lastProof']>;

/**
 * The most recent restore test. The schedule's status keeps the result, because the EtcdSnapshot may have been deleted.
 */
const lastProofOf = ({ status, snapshots }: ScheduleObserved): LastProof | undefined => {
  const ended = snapshots.flatMap(({ name, status: { proof } }): LastProof[] =>
    proof === undefined
      ? []
      : [
          {
            snapshot: name,
            result: proof.result,
            reason: proof.reason,
            ...omitUndefined({ message: proof.message }),
            time: proof.time,
          },
        ],
  );
  const [newest] = [...ended, ...(status.lastProof === undefined ? [] : [status.lastProof])].toSorted(
    (a, b) => Date.parse(b.time) - Date.parse(a.time),
  );
  return newest;
};

/** Whether to request a restore test for the snapshot that is being started. */
const shouldRequestProof = (observed: ScheduleObserved): boolean => {
  const every = observed.spec.proof?.every;
  if (every === undefined) return false;
  const requested = observed.snapshots.filter((snapshot) => snapshot.proofRequest !== undefined).toSorted(laterFirst);
  const last = lastProofOf(observed);
  // Keep requesting tests until one passes, because a blocked test shows nothing, and after a failed one the user needs
  // a known-good snapshot.
  if (last !== undefined && last.result !== 'Passed') return true;
  if (observed.archive?.status?.failure !== undefined) return true;
  // The last snapshot that was due for a test has failed, so test this one instead.
  if (requested[0]?.status.phase === 'Failed') return true;
  if (every === 1) return true;
  if (last === undefined) return requested.length === 0;
  return ((observed.status.snapshotsSinceProof ?? 0) + 1) % every === 0;
};

const newestComplete = ({ snapshots }: ScheduleObserved): ScheduledSnapshot | undefined =>
  snapshots.filter(({ status }) => status.phase === 'Complete').toSorted((a, b) => takenAt(b) - takenAt(a))[0];

/** A test that is already requested, or that a running snapshot will get, makes a retest unnecessary. */
const plannedRetest = (observed: ScheduleObserved): { due: Instant; step: ScheduleStep } | undefined => {
  const newest = newestComplete(observed);
  if (newest === undefined || newest.deleting || newest.outdated === true) return undefined;
  const isAwaited = ({ proofRequest, status }: ScheduledSnapshot): boolean =>
    proofRequest !== undefined && proofRequest !== status.proof?.request;
  if ([newest, ...observed.snapshots.filter(isRunning)].some(isAwaited)) return undefined;
  const retest = nextRetest(lastProofOf(observed), newest);
  const { name, uid } = newest;
  return retest && { due: retest.due, step: { do: 'Retest', name, uid, request: retest.request } };
};

const findOtherHistory = (
  { clusterID, spec }: ScheduleObserved,
  newest: ScheduledSnapshot | undefined,
): EtcdSnapshotStatus['otherHistory'] =>
  spec.ifExists !== 'Ignore' && newest?.outdated !== true && newest?.status.clusterID === clusterID
    ? newest?.status.otherHistory
    : undefined;

/** Returns the problems of one kind. `newest` is the last successful snapshot. */
type HealthCheck = (observed: ScheduleObserved, newest: ScheduledSnapshot | undefined) => readonly ConditionValue[];

const problem = (reason: Reason, message: string): readonly ConditionValue[] => [{ status: 'False', reason, message }];

const describeProof = (proof: NonNullable<ReturnType<typeof lastProofOf>>): string =>
  `${proof.snapshot}: ${proof.reason}: ${proof.message ?? ''}`;

/** The snapshots that have been unable to start, or to start their restore test, for too long. The latest is first. */
const blockedSnapshots = ({ snapshots, now }: ScheduleObserved): readonly ScheduledSnapshot[] =>
  snapshots.filter((snapshot) => unhealthyAt(snapshot) <= now).toSorted(laterFirst);

const latestEnded = ({ snapshots }: ScheduleObserved): ScheduledSnapshot | undefined =>
  snapshots.filter((snapshot) => !isRunning(snapshot)).toSorted(laterFirst)[0];

const isIdle = ({ spec, cluster }: ScheduleObserved): boolean => spec.suspend === true || cluster === 'paused';

const failedProof: HealthCheck = (observed) => {
  const proof = lastProofOf(observed);
  return proof?.result === 'Failed' ? problem('ProofFailed', describeProof(proof)) : [];
};

const blockedBackup: HealthCheck = (observed) => {
  if (observed.rejection !== undefined) return problem('BackupBlocked', observed.rejection);
  const blocked = blockedSnapshots(observed).find(isRunning);
  if (blocked === undefined) return [];
  return problem('BackupBlocked', `${blocked.name} cannot start: ${blockedCause(blocked.status)}`);
};

const failedBackup: HealthCheck = (observed) => {
  const latest = latestEnded(observed);
  if (latest?.status.phase !== 'Failed') return [];
  const cause = latest.status.conditions?.find(({ type }) => type === 'Ready');
  return problem('BackupFailed', `${latest.name}: ${cause?.reason ?? 'failed'}: ${cause?.message ?? ''}`);
};

/** Without scheduled times, the last snapshot would otherwise count as recent forever. */
const invalidSchedule: HealthCheck = (observed) =>
  !isIdle(observed) && 'invalid' in observed.times ? problem('ScheduleInvalid', observed.times.invalid) : [];

const missingFirstBackup: HealthCheck = (observed) => {
  const { now, createdAt, snapshots, status } = observed;
  // If the user has deleted all EtcdSnapshots, snapshots were still taken, so wait for the next one.
  if (latestEnded(observed) !== undefined || status.lastSuccessfulTime !== undefined) return [];
  if (isIdle(observed) || blockedSnapshots(observed).some(isRunning)) return [];
  const [running] = snapshots.filter(isRunning).toSorted(laterFirst);
  const progress = running?.status.conditions?.find(({ type }) => type === 'Ready');
  const detail = progress === undefined ? '' : `; ${running?.name}: ${progress.reason}: ${progress.message ?? ''}`;
  return now - createdAt >= FIRST_SNAPSHOT_GRACE_MS
    ? problem('BackupPending', `no snapshot has been taken since ${time(createdAt)}${detail}`)
    : [];
};

const overdueBackup: HealthCheck = (observed, newest) => {
  const { times } = observed;
  if (newest === undefined || isIdle(observed) || 'invalid' in times) return [];
  return times.before !== undefined && takenAt(newest) < times.before
    ? problem(
        'BackupOverdue',
        `the last successful snapshot is ${newest.name}, taken at ${newest.status.completionTime}; at least two scheduled runs have been missed since`,
      )
    : [];
};

const blockedProof: HealthCheck = (observed) => {
  const blocked = blockedSnapshots(observed).find((snapshot) => !isRunning(snapshot));
  if (blocked !== undefined)
    return problem('ProofBlocked', `the restore test of ${blocked.name} cannot start: ${blockedCause(blocked.status)}`);
  const proof = lastProofOf(observed);
  return proof?.result === 'Blocked' ? problem('ProofBlocked', describeProof(proof)) : [];
};

const overdueProof: HealthCheck = (observed) => {
  const { spec, status } = observed;
  const since = status.snapshotsSinceProof ?? 0;
  if (spec.proof === undefined || since <= PROOF_OVERDUE_FACTOR * spec.proof.every) return [];
  const proof = lastProofOf(observed);
  const when = proof === undefined ? 'none has finished yet' : `the last one tested ${proof.snapshot} at ${proof.time}`;
  return problem(
    'ProofOverdue',
    `the schedule requests a restore test for one in ${spec.proof.every} snapshots, but ${since} were started without one: ${when}`,
  );
};

const damagedArchive: HealthCheck = (observed, newest) => {
  const archive = observed.archive?.status;
  return archive !== undefined && newest !== undefined && isBeforeLoss(observed, newest)
    ? problem('ArchiveDamaged', describeLoss(archive))
    : [];
};

const unhealthyArchive: HealthCheck = ({ archive }) =>
  (archive?.conditions ?? []).filter(({ status }) => status === 'False');

const missingKeys: HealthCheck = (observed) => {
  const condition = keysCondition(keyNeeds(observed));
  return condition?.status === 'False' ? [condition] : [];
};

const otherClusterData: HealthCheck = (observed, newest) => {
  const other = findOtherHistory(observed, newest);
  if (other === undefined) return [];
  return problem(
    'BackupExists',
    `the destination also holds the data of cluster ${other.clusterID} up to revision ${other.revision} (${other.time}), which this cluster does not have. Run "kubectl etcd restore ${observed.spec.clusterRef.name} -n ${observed.namespace}" to list and restore it, or set spec.backup.ifExists to Ignore to give it up`,
  );
};

/** The most severe first. */
const HEALTH_CHECKS: readonly HealthCheck[] = [
  failedProof,
  blockedBackup,
  failedBackup,
  invalidSchedule,
  missingFirstBackup,
  overdueBackup,
  blockedProof,
  overdueProof,
  damagedArchive,
  unhealthyArchive,
  // A missing key lasts until its backups expire, so it must not hide a later failure.
  missingKeys,
  otherClusterData,
];

const healthCondition = (observed: ScheduleObserved, newest: ScheduledSnapshot | undefined): ConditionValue => {
  const [worst, ...others] = HEALTH_CHECKS.flatMap((check) => check(observed, newest));
  if (worst !== undefined) {
    const more = others.map(({ reason, message }) => `${reason}: ${message}`);
    return { ...worst, message: [worst.message, ...more].join('; also ') };
  }
  if (newest === undefined) {
    const when = (observed.copies ?? []).length === 0 ? 'yet' : 'since its EtcdSnapshots were recreated';
    const failing = observed.snapshots.find(({ status }) => status.retrying === true);
    const cause = failing?.status.conditions?.find(({ type }) => type === 'Ready')?.message;
    const detail = cause === undefined ? '' : `; ${failing?.name}: ${cause}`;
    return { status: 'Unknown', reason: 'BackupPending', message: `no snapshot has been taken ${when}${detail}` };
  }
  const { clusterID = newest.status.clusterID, times, spec, cluster } = observed;
  if (newest.status.clusterID !== undefined && newest.status.clusterID !== clusterID) {
    const message = `the last successful snapshot, ${newest.name}, is from cluster ${newest.status.clusterID}; no scheduled snapshot of cluster ${clusterID} has been taken yet`;
    return { status: 'Unknown', reason: 'BackupPending', message };
  }
  if (newest.outdated === true && cluster !== 'paused') {
    const message = `the destination has changed since the last successful snapshot, ${newest.name}`;
    return { status: 'Unknown', reason: 'BackupPending', message };
  }
  // Suspending the schedule is not an error, but the data may have changed since unless the cluster is paused.
  if (spec.suspend === true && cluster !== 'paused' && ('invalid' in times || takenAt(newest) < (times.before ?? 0))) {
    const message = `${observed.suspendField ?? 'spec.suspend'} is true; the last successful snapshot is ${newest.name}, taken at ${newest.status.completionTime}`;
    return { status: 'Unknown', reason: 'ScheduleSuspended', message };
  }
  const unconfirmed = observed.archive?.conditions[0] ?? keysCondition(keyNeeds(observed));
  if (unconfirmed !== undefined) return unconfirmed;
  const proof = lastProofOf(observed);
  const proven = proof === undefined ? '' : `; ${proof.snapshot} passed a restore test at ${proof.time}`;
  return {
    status: 'True',
    reason: 'BackupFresh',
    message: `${newest.name} has all data up to revision ${newest.status.revision ?? '?'}${proven}`,
  };
};

const activeCondition = ({ spec, times, cluster, suspendField = 'spec.suspend' }: ScheduleObserved): ConditionValue => {
  if ('invalid' in times) return { status: 'False', reason: 'ScheduleInvalid', message: times.invalid };
  if (spec.suspend === true)
    return { status: 'False', reason: 'ScheduleSuspended', message: `${suspendField} is true` };
  if (cluster === 'absent') {
    return {
      status: 'False',
      reason: 'ClusterNotFound',
      message: `EtcdCluster ${spec.clusterRef.name} does not exist`,
    };
  }
  if (cluster === 'paused') {
    return { status: 'False', reason: 'ClusterPaused', message: `EtcdCluster ${spec.clusterRef.name} is paused` };
  }
  return { status: 'True', reason: 'Scheduled', message: `${spec.schedule} (${spec.timeZone ?? 'UTC'})` };
};

/** The Ready condition, which `crossplane resource trace` shows. */
const readyCondition = (activity: ConditionValue, health: ConditionValue): ConditionValue =>
  activity.status === 'True' ? health : activity;

/**
 * Counts the snapshots started since the last restore test. The count is kept incrementally, because EtcdSnapshots may
 * have been deleted in between.
 */
const countSinceProof = (
  observed: ScheduleObserved,
  proof: LastProof | undefined,
  begun: boolean,
): Pick<EtcdSnapshotScheduleStatus, 'snapshotsSinceProof'> => {
  if (observed.spec.proof === undefined) return {};
  const { lastProof, snapshotsSinceProof = 0 } = observed.status;
  if (proof?.time === lastProof?.time) return { snapshotsSinceProof: snapshotsSinceProof + (begun ? 1 : 0) };
  const proven = observed.snapshots.find(({ name }) => name === proof?.snapshot);
  const after = observed.snapshots.filter(({ createdAt }) => createdAt > (proven?.createdAt ?? 0));
  return { snapshotsSinceProof: after.length };
};

/** Neither an extra snapshot nor those of a recreated schedule's predecessor were recorded when they were due. */
const lastStarted = ({
  snapshots,
  status: { lastSnapshot, lastScheduleTime = '' },
}: ScheduleObserved): string | undefined => {
  const [latest] = snapshots.toSorted(laterFirst);
  return latest === undefined || (lastSnapshot !== undefined && latest.createdAt < Date.parse(lastScheduleTime))
    ? lastSnapshot
    : latest.name;
};

const buildStatus = (observed: ScheduleObserved, begun: Instant | undefined, name: string | undefined) => {
  const newest = newestComplete(observed);
  const activity = activeCondition(observed);
  const health = healthCondition(observed, newest);
  const values: Record<ConditionType<'EtcdSnapshotSchedule'>, ConditionValue> = {
    Active: activity,
    BackupHealthy: health,
    Ready: readyCondition(activity, health),
  };
  const { snapshotsSinceProof: _, archive: __, otherHistory: ___, missingKeyIDs: ____, ...before } = observed.status;
  const missing = missingKeyIDs(keyNeeds(observed)).slice(0, MAX_REPORTED);
  const proof = lastProofOf(observed);
  const scheduledAt = begun ?? lastBegun(observed);
  const next: EtcdSnapshotScheduleStatus = {
    ...before,
    ...(scheduledAt === undefined ? {} : { lastScheduleTime: time(scheduledAt) }),
    ...omitUndefined({ lastSnapshot: name ?? lastStarted(observed) }),
    ...(newest?.status.completionTime === undefined ? {} : { lastSuccessfulTime: newest.status.completionTime }),
    ...omitUndefined({
      lastProof: proof,
      missingKeyIDs: missing.length === 0 ? undefined : missing,
      archive: observed.archive?.status,
      otherHistory: findOtherHistory(observed, newest),
    }),
    ...(proof?.result === 'Passed' ? { lastProvenTime: proof.time } : {}),
    // A retry stands in for a snapshot that has already been counted.
    ...countSinceProof(observed, proof, begun !== undefined && begun !== retryTime(observed)),
    observedGeneration: observed.generation,
    conditions: buildConditions(observed.status.conditions, observed.now, observed.generation, values),
  };
  return equalJson(next, observed.status) ? undefined : next;
};

export const planSchedule = (observed: ScheduleObserved): ScheduleDecision => {
  const { times, now, spec, snapshots, copies = [], removed } = observed;
  if (observed.deleting) return { step: { do: 'Wait', recheckMs: undefined }, status: undefined };

  const failures = snapshots.filter(({ status }) => status.phase === 'Failed').toSorted(laterFirst);
  const isReplaced = (snapshot: ScheduledSnapshot): boolean =>
    needsReplacement(snapshot) &&
    snapshot.name !== observed.status.lastSnapshot &&
    snapshots.some(({ createdAt }) => createdAt > snapshot.createdAt);
  const gone = [
    ...snapshots.filter(
      (snapshot) =>
        removed.includes(snapshot.name) || failures.indexOf(snapshot) >= FAILURES_KEPT || isReplaced(snapshot),
    ),
    ...copies.filter(({ name }) => removed.includes(name)),
  ].filter(({ deleting }) => !deleting);
  if (gone.length > 0) {
    return { step: { do: 'Forget', snapshots: gone.map(({ name, uid }) => ({ name, uid })) }, status: undefined };
  }

  const next =
    'invalid' in times || times.next === undefined
      ? undefined
      : Math.min(MAX_REQUEUE_MS, Math.max(100, times.next - now));
  const retest = plannedRetest(observed);
  // No watch event marks the end of a grace period or a backoff.
  const delays = [
    observed.createdAt + FIRST_SNAPSHOT_GRACE_MS,
    retryTime(observed) ?? now,
    retest?.due ?? now,
    ...snapshots.map(unhealthyAt),
  ]
    .map((at) => at - now)
    .filter((delay) => delay > 0 && Number.isFinite(delay))
    .concat(next ?? []);
  const idle: ScheduleDecision = {
    step: { do: 'Wait', recheckMs: delays.length === 0 ? undefined : Math.min(...delays) },
    status: buildStatus(observed, undefined, undefined),
  };
  if ('invalid' in times || spec.suspend === true || observed.cluster === 'absent' || observed.cluster === 'paused')
    return idle;

  const due = dueNow(observed);
  if (due === undefined) return retest !== undefined && retest.due <= now ? { ...idle, step: retest.step } : idle;
  const name = scheduledName(observed.name, due);
  // An earlier reconcile created this snapshot but failed to record it.
  if ([...snapshots, ...copies].some((snapshot) => snapshot.name === name))
    return { step: idle.step, status: buildStatus(observed, due, name) };
  // The cluster is not serving. The snapshot stays due, so it is taken once the cluster is back.
  if (observed.cluster === 'silent') return { ...idle, step: { do: 'Wait', recheckMs: BUSY_MS } };
  const busy = snapshots.some((snapshot) => isRunning(snapshot) && !needsReplacement(snapshot));
  if (observed.rejection !== undefined || (busy && spec.concurrencyPolicy !== 'Allow'))
    return { ...idle, step: { do: 'Wait', recheckMs: BUSY_MS } };
  return { step: { do: 'Begin', name, due, prove: shouldRequestProof(observed) }, status: undefined };
};
