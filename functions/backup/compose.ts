/** The `Backup` step composes the cluster's EtcdSnapshotSchedule and copies its status to the EtcdCluster. */
import type { EtcdSnapshotScheduleStatus } from '../../api/generated/etcdsnapshotschedule.gen.ts';
import { API_VERSION, clusterLabels, LABELS } from '../../api/names.ts';
import type { Reason } from '../../api/reasons.ts';
import { buildMetadata } from '../composing/additional-metadata.ts';
import { asRecord, type Cluster, parseCluster } from '../composing/cluster.ts';
import { ttlSeconds } from '../composing/cluster-state.ts';
import { findCondition } from '../composing/conditions.ts';
import type { Compose, Condition, Resource, RunFunctionRequest } from '../composing/protocol.ts';
import { handleRenderErrors, respond } from '../composing/response.ts';
import { isDeleting } from '../composing/slots.ts';
import { checkRenderVersion } from '../composing/step-input.ts';

export const SCHEDULE_KEY = 'backup';

export const composeBackup: Compose = handleRenderErrors((request) => {
  checkRenderVersion(request);
  const cluster = parseCluster(request);
  if (cluster.spec.backup === undefined) {
    // Crossplane keeps a condition that no step returns any more, so its last value has to be overwritten.
    const hadBackups = findCondition(request.observed?.composite?.resource, BACKUP_HEALTHY) !== undefined;
    return respond(request, {
      ...(hadBackups ? { conditions: [NOT_CONFIGURED] } : {}),
      ttlSeconds: ttlSeconds(request, cluster),
    });
  }
  return respond(request, {
    composite: withBackupStatus(request),
    resources: { [SCHEDULE_KEY]: renderSchedule(request, cluster, cluster.spec.backup) },
    conditions: [backupHealthyCondition(request)],
    ttlSeconds: ttlSeconds(request, cluster),
  });
});

const observedSchedule = (request: RunFunctionRequest): object | undefined =>
  request.observed?.resources?.[SCHEDULE_KEY]?.resource;

const renderSchedule = (
  request: RunFunctionRequest,
  cluster: Cluster,
  backup: NonNullable<Cluster['spec']['backup']>,
): Resource => {
  const observed = observedSchedule(request);
  return {
    resource: {
      apiVersion: API_VERSION,
      kind: 'EtcdSnapshotSchedule',
      metadata: {
        name: cluster.name,
        namespace: cluster.namespace,
        ...buildMetadata(cluster, { ...clusterLabels(cluster.name), [LABELS.generated]: 'true' }),
      },
      spec: { clusterRef: { name: cluster.name }, ...backup },
    },
    // Ready as soon as it exists, because a store outage must not make the cluster unready. BackupHealthy reports
    // outages.
    ready: observed !== undefined && !isDeleting(observed) ? 'True' : 'False',
  };
};

/** Copies the schedule's status to the EtcdCluster. It reports timestamps because ages would need constant writes. */
const withBackupStatus = (request: RunFunctionRequest): Resource => {
  const before = asRecord(request.desired?.composite?.resource);
  const status = asRecord(asRecord(observedSchedule(request)).status) as EtcdSnapshotScheduleStatus;
  const { lastSnapshot, lastSuccessfulTime, lastProvenTime, lastProof, archive, otherHistory } = status;
  const backups = Object.entries({
    lastSnapshot,
    lastSuccessfulTime,
    lastProofTime: lastProof?.time,
    lastProofResult: lastProof?.result,
    lastProvenTime,
    archive,
    otherHistory,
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

const backupHealthyCondition = (request: RunFunctionRequest): Condition =>
  findCondition(observedSchedule(request), BACKUP_HEALTHY) ?? {
    type: BACKUP_HEALTHY,
    status: 'Unknown',
    reason: 'BackupPending' satisfies Reason,
    message: 'No snapshot has been taken yet.',
  };
