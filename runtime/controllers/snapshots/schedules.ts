/** Reconciles EtcdSnapshotSchedules. */

import type { EtcdSnapshot } from '../../../api/generated/etcdsnapshot.gen.ts';
import type {
  EtcdSnapshotSchedule,
  EtcdSnapshotScheduleStatus,
} from '../../../api/generated/etcdsnapshotschedule.gen.ts';
import { ANNOTATIONS, API_VERSION, clusterLabels, LABELS } from '../../../api/names.ts';
import type { Reason } from '../../../api/reasons.ts';
import { equalJson } from '../../../api/util/equal-json.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { suspendField } from '../../core/archiver/settings.ts';
import { describeNewGaps } from '../../core/archiver/status.ts';
import type { Instant } from '../../core/cluster/fact.ts';
import type { Times } from '../../core/cluster/times.ts';
import { planSchedule, type ScheduledSnapshot, type ScheduleObserved } from '../../core/snapshots/schedule-plan.ts';
import { SCHEDULE_LABEL } from '../../core/snapshots/snapshot-job.ts';
import { isKubeError, isRejection, type Resource, resources, type Stored } from '../../ports/kube.ts';
import { type ArchiveContext, type ReconciledArchive, reconcileArchive } from '../archiver/archives.ts';
import { clusterKey, FIELD_MANAGER } from '../context.ts';
import { originalOf } from '../origin.ts';
import { patchStatus } from '../status-patch.ts';
import { followKeySecrets, type KeySecretOf } from './key-secrets.ts';
import { proofRequest } from './proofs.ts';
import { snapshotKind } from './snapshot-jobs.ts';
import { observedCluster } from './snapshots.ts';

export type ScheduleContext = ArchiveContext & {
  /** Computes the run times of a cron schedule around `now`. */
  readonly timesOf: (schedule: string, timeZone: string | undefined, now: Instant) => Times;
};

export const scheduleKind = resources.etcdsnapshotschedules as Resource<EtcdSnapshotSchedule>;

/**
 * The annotation value with which a schedule requests one restore test per snapshot. A user requests another by setting
 * a different value.
 */
const PROVE_BY_SCHEDULE = 'schedule';

const milliseconds = (text: string | undefined, otherwise: number): number =>
  text === undefined ? otherwise : Date.parse(text);

const snapshotsOf = (ctx: ScheduleContext, schedule: Stored<EtcdSnapshotSchedule>): readonly Stored<EtcdSnapshot>[] => {
  const { namespace = '', name } = schedule.metadata;
  return ctx.caches.snapshots
    .byIndex(clusterKey({ namespace, name: schedule.spec.clusterRef.name }))
    .filter(({ metadata }) => metadata.labels?.[SCHEDULE_LABEL] === name);
};

const observeSchedule = (
  ctx: ScheduleContext,
  schedule: Stored<EtcdSnapshotSchedule>,
  keySecretOf: KeySecretOf,
): ScheduleObserved => {
  const { metadata, spec, status } = schedule;
  const now = ctx.clock.now();
  const cluster = observedCluster(ctx, metadata.namespace ?? '', spec.clusterRef.name);
  const snapshots = snapshotsOf(ctx, schedule);
  const scheduled = (snapshot: Stored<EtcdSnapshot>): ScheduledSnapshot => ({
    name: snapshot.metadata.name,
    uid: snapshot.metadata.uid,
    createdAt: milliseconds(snapshot.metadata.creationTimestamp, now),
    deleting: snapshot.metadata.deletionTimestamp !== undefined,
    proofRequest: proofRequest(snapshot),
    outdated: !equalJson(snapshot.spec.destination, spec.destination),
    keySecret: keySecretOf(snapshot.spec.destination),
    status: snapshot.status ?? {},
  });
  return {
    now,
    namespace: metadata.namespace ?? '',
    name: metadata.name,
    generation: metadata.generation ?? 0,
    createdAt: milliseconds(metadata.creationTimestamp, now),
    deleting: metadata.deletionTimestamp !== undefined,
    spec,
    status: status ?? {},
    times: ctx.timesOf(spec.schedule, spec.timeZone, now),
    cluster:
      cluster === undefined || cluster.deleting
        ? 'absent'
        : cluster.paused
          ? 'paused'
          : cluster.clusterID === undefined || cluster.sources.length === 0
            ? 'silent'
            : 'serves',
    clusterID: cluster?.clusterID,
    corruptMembers: cluster?.ancestry?.corruptMembers,
    suspendField: suspendField(schedule),
    keySecret: keySecretOf(spec.destination),
    snapshots: snapshots.filter((snapshot) => originalOf(snapshot) === undefined).map(scheduled),
    copies: snapshots.filter((snapshot) => originalOf(snapshot) !== undefined).map(scheduled),
    removed: snapshots.flatMap((snapshot) => snapshot.status?.retention?.removed ?? []),
  };
};

const updateScheduleStatus = async (
  ctx: ScheduleContext,
  schedule: Stored<EtcdSnapshotSchedule>,
  status: EtcdSnapshotScheduleStatus,
  signal: AbortSignal,
): Promise<void> => {
  const { name, uid, namespace = '', ownerReferences = [] } = schedule.metadata;
  await patchStatus(ctx.kube, scheduleKind, ctx.caches.schedules, schedule, status, signal);
  const about = { kind: 'EtcdSnapshotSchedule', name, namespace, uid };
  const owner = ownerReferences.find(({ kind }) => kind === 'EtcdCluster');
  // Whoever wrote spec.backup looks at the Events of the EtcdCluster, not at those of the schedule.
  const record = (event: Parameters<ScheduleContext['recordEvent']>[1]): void => {
    ctx.recordEvent(about, event);
    if (owner === undefined || event.type !== 'Warning') return;
    ctx.recordEvent({ kind: owner.kind, name: owner.name, namespace, uid: owner.uid }, { ...event, essential: true });
  };
  const gaps = describeNewGaps(schedule.status?.archive, status.archive);
  if (gaps.length > 0) {
    const message = gaps.toReversed().join('; ');
    record({ type: 'Warning', reason: 'ArchiveGap', message, action: 'Archive', essential: true });
  }
  for (const now of status.conditions ?? []) {
    const before = schedule.status?.conditions?.find(({ type }) => type === now.type);
    // Ready mirrors one of the other conditions, which has its own Event.
    if (now.type === 'Ready' || before?.reason === now.reason) continue;
    if (now.reason === 'ArchiveGap' && gaps.length > 0) continue;
    // For a new EtcdCluster, Crossplane may create the schedule shortly before the EtcdQuorum.
    if (now.reason === 'ClusterNotFound' && owner !== undefined) continue;
    record({
      type: now.type === 'BackupHealthy' && now.status === 'False' ? 'Warning' : 'Normal',
      reason: now.reason as Reason,
      message: now.message ?? '',
      action: 'Schedule',
    });
  }
};

/** Adds a summary of the store's contents to the status, as reported by the newest snapshot's agent. */
const withStored = (
  status: EtcdSnapshotScheduleStatus,
  snapshots: readonly Stored<EtcdSnapshot>[],
): EtcdSnapshotScheduleStatus => {
  const [newest] = snapshots
    .filter(({ status: snapshotStatus }) => snapshotStatus?.retention?.count !== undefined)
    .toSorted((a, b) => milliseconds(b.status?.completionTime, 0) - milliseconds(a.status?.completionTime, 0));
  const { count, sizeBytes, oldest } = newest?.status?.retention ?? {};
  if (count === undefined) return status;
  return {
    ...status,
    stored: {
      count,
      ...omitUndefined({ sizeBytes, oldest }),
    },
  };
};

const reconcileSnapshots = async (
  ctx: ScheduleContext,
  schedule: Stored<EtcdSnapshotSchedule>,
  archive: ReconciledArchive,
  keySecretOf: KeySecretOf,
  signal: AbortSignal,
): Promise<number | undefined> => {
  const { namespace = '', name } = schedule.metadata;
  const observed = { ...observeSchedule(ctx, schedule, keySecretOf), archive };
  let { step, status } = planSchedule(observed);
  try {
    if (step.do === 'Begin') {
      const snapshot: EtcdSnapshot = {
        apiVersion: API_VERSION,
        kind: 'EtcdSnapshot',
        metadata: {
          name: step.name,
          namespace,
          // No owner reference, so that the record of a stored snapshot survives an accidental deletion of the
          // schedule.
          labels: {
            ...clusterLabels(observed.spec.clusterRef.name),
            'app.kubernetes.io/name': 'etcd-snapshot',
            [SCHEDULE_LABEL]: name,
            [LABELS.generated]: 'true',
          },
          ...(step.prove ? { annotations: { [ANNOTATIONS.prove]: PROVE_BY_SCHEDULE } } : {}),
        },
        spec: { clusterRef: observed.spec.clusterRef, destination: observed.spec.destination },
      };
      try {
        ctx.caches.snapshots.observe(
          await ctx.kube.create(snapshotKind, snapshot, { signal, fieldManager: FIELD_MANAGER }),
        );
        return 0;
      } catch (error) {
        if (isKubeError(error, 'AlreadyExists')) return 0;
        if (!isRejection(error)) throw error;
        ({ step, status } = planSchedule({ ...observed, rejection: error.message }));
      }
    }
    if (step.do === 'Forget') {
      for (const snapshot of step.snapshots) {
        await ctx.kube.delete(
          { resource: snapshotKind, namespace, name: snapshot.name },
          { uid: snapshot.uid, signal },
        );
      }
      return 1_000;
    }
    if (step.do === 'Retest') {
      const patch = { metadata: { uid: step.uid, annotations: { [ANNOTATIONS.prove]: step.request } } };
      const snapshot = { resource: snapshotKind, namespace, name: step.name };
      ctx.caches.snapshots.observe(await ctx.kube.mergePatch(snapshot, patch, { signal, fieldManager: FIELD_MANAGER }));
    }
    if (status !== undefined)
      await updateScheduleStatus(ctx, schedule, withStored(status, snapshotsOf(ctx, schedule)), signal);
    archive.onRecorded?.();
  } catch (error) {
    if (isKubeError(error, 'NotFound', 'Conflict')) return 200;
    throw error;
  }
  return step.do === 'Wait' ? step.recheckMs : 0;
};

/** Returns the requeue delay in milliseconds, or undefined if no requeue is needed. */
export const reconcileSchedule = async (
  ctx: ScheduleContext,
  namespace: string,
  name: string,
  signal: AbortSignal,
): Promise<number | undefined> => {
  const schedule = ctx.caches.schedules.get(namespace, name);
  if (schedule === undefined) {
    ctx.archives.delete(clusterKey({ namespace, name }));
    ctx.keySecrets.forget(clusterKey({ namespace, name }));
    return undefined;
  }
  const destinations = [schedule, ...snapshotsOf(ctx, schedule)].map(({ spec }) => spec.destination);
  const keySecretOf = await followKeySecrets(ctx, { namespace, name }, destinations);
  const archive = await reconcileArchive(ctx, schedule, keySecretOf(schedule.spec.destination), signal);
  const delays = [archive.requeueAfterMs, await reconcileSnapshots(ctx, schedule, archive, keySecretOf, signal)].filter(
    (delay) => delay !== undefined,
  );
  return delays.length === 0 ? undefined : Math.min(...delays);
};
