/** The `Backup` step composes an EtcdSnapshotSchedule for each store and copies their status to the EtcdCluster. */

import { secondBackup, secondScheduleName } from '../../api/backup/second.ts';
import type { EtcdSnapshotDestination } from '../../api/generated/etcdsnapshot.gen.ts';
import type { EtcdSnapshotScheduleStatus } from '../../api/generated/etcdsnapshotschedule.gen.ts';
import { ANNOTATIONS, API_VERSION, clusterLabels, LABELS } from '../../api/names.ts';
import { hasTrait } from '../../api/reason-traits.ts';
import type { Reason } from '../../api/reasons.ts';
import { fingerprint } from '../../api/util/fingerprint.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { buildMetadata } from '../composing/additional-metadata.ts';
import { asRecord, type Cluster, parseCluster } from '../composing/cluster.ts';
import { hasObservedGeneration, ttlSeconds } from '../composing/cluster-state.ts';
import { findCondition, isConditionTrue } from '../composing/conditions.ts';
import type { Compose, Condition, Resource, RunFunctionRequest } from '../composing/protocol.ts';
import { handleRenderErrors, respond } from '../composing/response.ts';
import { isDeleting } from '../composing/slots.ts';
import { checkRenderVersion } from '../composing/step-input.ts';
import { appliedHash } from '../composing/stored-objects.ts';
import { fieldSources, withSources } from '../status/sources.ts';

export const SCHEDULE_KEY = 'backup';
export const SECOND_SCHEDULE_KEY = 'backup-second';

export const composeBackup: Compose = handleRenderErrors((request) => {
  checkRenderVersion(request);
  const cluster = parseCluster(request);
  if (cluster.spec.backup === undefined) {
    // Crossplane keeps a condition that no step returns any more, so its last value has to be overwritten.
    const hadBackups = findCondition(request.observed?.composite?.resource, BACKUP_HEALTHY) !== undefined;
    const left = observedSchedule(request, SCHEDULE_KEY) ?? observedSchedule(request, SECOND_SCHEDULE_KEY);
    return respond(request, {
      ...(hadBackups ? { conditions: [left === undefined ? NOT_CONFIGURED : removalPending(left)] } : {}),
      ttlSeconds: ttlSeconds(request, cluster),
    });
  }
  const { second: _, ...first } = cluster.spec.backup;
  const second = secondBackup(cluster.spec.backup);
  const secondName = second && secondScheduleName(cluster.name);
  return respond(request, {
    composite: withBackupStatus(request, secondName),
    resources: {
      [SCHEDULE_KEY]: renderSchedule(cluster, cluster.name, first, observedSchedule(request, SCHEDULE_KEY)),
      ...(second && {
        [SECOND_SCHEDULE_KEY]: renderSchedule(
          cluster,
          secondScheduleName(cluster.name),
          second,
          observedSchedule(request, SECOND_SCHEDULE_KEY),
        ),
      }),
    },
    conditions: [
      worseOf(
        withFields(request, 'backup', scheduleHealth(request, SCHEDULE_KEY, first.destination)),
        second &&
          inSecondStore(
            cluster,
            withFields(request, 'backup.second', scheduleHealth(request, SECOND_SCHEDULE_KEY, second.destination)),
          ),
      ),
    ],
    ttlSeconds: ttlSeconds(request, cluster),
  });
});

const observedSchedule = (request: RunFunctionRequest, key: string): object | undefined =>
  request.observed?.resources?.[key]?.resource;

const scheduleStatus = (request: RunFunctionRequest, key: string): EtcdSnapshotScheduleStatus =>
  asRecord(asRecord(observedSchedule(request, key)).status);

/** Each cluster has its own time, so that a fleet does not take its snapshots all at once. */
const dailySchedule = ({ namespace, name }: Cluster): string => {
  const minutes = Number.parseInt(fingerprint([namespace, name]), 16) % (24 * 60);
  return `${minutes % 60} ${Math.floor(minutes / 60)} * * *`;
};

const renderSchedule = (
  cluster: Cluster,
  name: string,
  backup: Omit<NonNullable<Cluster['spec']['backup']>, 'second'>,
  observed: object | undefined,
): Resource => {
  const { labels, annotations } = buildMetadata(cluster, {
    ...clusterLabels(cluster.name),
    [LABELS.generated]: 'true',
  });
  return {
    resource: {
      apiVersion: API_VERSION,
      kind: 'EtcdSnapshotSchedule',
      metadata: {
        name,
        namespace: cluster.namespace,
        labels,
        annotations: { ...annotations, [ANNOTATIONS.destinationHash]: fingerprint(backup.destination) },
      },
      spec: { clusterRef: { name: cluster.name }, schedule: dailySchedule(cluster), ...backup },
    },
    // Ready as soon as it exists, because a store outage must not make the cluster unready. BackupHealthy reports
    // outages.
    ready: observed !== undefined && !isDeleting(observed) ? 'True' : 'False',
  };
};

const secondStatus = (request: RunFunctionRequest, schedule: string): object => {
  const { lastSuccessfulTime, archive } = scheduleStatus(request, SECOND_SCHEDULE_KEY);
  const { archivedUntil, lagSeconds } = archive ?? {};
  return omitUndefined({ schedule, lastSuccessfulTime, archivedUntil, lagSeconds });
};

/** Copies the schedule's status to the EtcdCluster. It reports timestamps because ages would need constant writes. */
const withBackupStatus = (request: RunFunctionRequest, secondName: string | undefined): Resource => {
  const before = asRecord(request.desired?.composite?.resource);
  const status = scheduleStatus(request, SCHEDULE_KEY);
  const { lastSnapshot, lastSuccessfulTime, lastProvenTime, lastProof, archive, otherHistory } = status;
  const backups = Object.entries({
    lastSnapshot,
    lastSuccessfulTime,
    lastProofTime: lastProof?.time,
    lastProofResult: lastProof?.result,
    lastProvenTime,
    archive,
    otherHistory,
    second: secondName && secondStatus(request, secondName),
  }).filter(([, value]) => value !== undefined);
  return {
    resource: {
      apiVersion: API_VERSION,
      kind: 'EtcdCluster',
      ...before,
      status: { ...asRecord(before.status), ...(backups.length === 0 ? {} : { backups: Object.fromEntries(backups) }) },
    },
  };
};

const BACKUP_HEALTHY = 'BackupHealthy';

const NOT_CONFIGURED: Condition = {
  type: BACKUP_HEALTHY,
  status: 'Unknown',
  reason: 'BackupNotConfigured' satisfies Reason,
  message: 'spec.backup was removed.',
};

const removalPending = (schedule: object): Condition => ({
  type: BACKUP_HEALTHY,
  status: 'Unknown',
  reason: 'RemovalPending' satisfies Reason,
  message: `spec.backup was removed, but EtcdSnapshotSchedule ${asRecord(asRecord(schedule).metadata).name} still exists.`,
});

const pending = (message: string): Condition => ({
  type: BACKUP_HEALTHY,
  status: 'Unknown',
  reason: 'BackupPending' satisfies Reason,
  message,
});

/**
 * After the destination has changed, the schedule's `True` still describes the former one, first until Crossplane has
 * updated the schedule and then until the controller has seen it. Other edits leave the condition as it is.
 */
const scheduleHealth = (request: RunFunctionRequest, key: string, destination: EtcdSnapshotDestination): Condition => {
  const schedule = observedSchedule(request, key);
  const health = findCondition(schedule, BACKUP_HEALTHY);
  if (health === undefined) return pending('No snapshot has been taken yet.');
  if (health.status !== 'True') return health;
  const desired = fingerprint(destination);
  const hasDestination = appliedHash(schedule, ANNOTATIONS.destinationHash, desired) === desired;
  const wasHealthy = isConditionTrue(request.observed?.composite?.resource, BACKUP_HEALTHY);
  return hasDestination && (wasHealthy || hasObservedGeneration(schedule))
    ? health
    : pending('The operator has not yet seen the change of spec.backup.');
};

/** The fields that can cause a problem with the store that is configured below this path. */
const fieldsByReason = (path: string): { readonly [reason: string]: readonly string[] | undefined } =>
  ({
    BackupFailed: [`${path}.destination`],
    BackupBlocked: [`${path}.destination`, 'helperPods.resources'],
    ProofBlocked: ['helperPods.resources', 'helperPods.proofVolume.storageClassName'],
  }) satisfies { [R in Reason]?: string[] };

/** The schedule's message knows neither the EtcdCluster's fields nor the policies that have set them. */
const withFields = (request: RunFunctionRequest, path: string, health: Condition): Condition => {
  const fields = fieldsByReason(path)[health.reason];
  return fields === undefined
    ? health
    : { ...health, message: withSources(health.message ?? '', fieldSources(request, fields)) };
};

const inSecondStore = ({ name }: Cluster, health: Condition): Condition => ({
  ...health,
  message: `spec.backup.second (EtcdSnapshotSchedule ${secondScheduleName(name)}): ${health.message}`,
});

/** A store that has merely stored nothing yet must not hide the failure of the other. */
const severity = ({ status, reason }: Condition): number =>
  status === 'True' ? 0 : status === 'Unknown' || hasTrait(reason, 'backupPending') ? 1 : 2;

const worseOf = (first: Condition, second: Condition | undefined): Condition =>
  second === undefined || severity(second) <= severity(first) ? first : second;
