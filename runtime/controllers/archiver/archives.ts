/** Reconciles the continuous backup of a schedule: polls its archiver, keeps it running and derives its status. */
import type { Pod } from 'kubernetes-types/core/v1.js';
import type { ArchiveStatus } from '../../../api/backup/archive.ts';
import type { EtcdSnapshotSchedule } from '../../../api/generated/etcdsnapshotschedule.gen.ts';
import { helperSource } from '../../../api/helper-pod.ts';
import {
  addressURL,
  clientAddress,
  clientURL,
  incarnationName,
  inUseSecretName,
  LABELS,
  ROLE_VOTER,
} from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import {
  archivePending,
  archiverCondition,
  failureCondition,
  LAG_GRACE_MS,
  STARTUP_GRACE_MS,
} from '../../core/archiver/health.ts';
import { hasCaughtUp, type ObservedArchiver, planArchivers } from '../../core/archiver/plan.ts';
import { ARCHIVER_STATUS_PATH, type ArchiverPodOptions } from '../../core/archiver/pod.ts';
import { type ArchiveSettings, archiveSettings, isSameArchive } from '../../core/archiver/settings.ts';
import {
  isWorthWriting,
  PROGRESS_WRITE_MS,
  withAvailableKeys,
  withReport,
  withTests,
} from '../../core/archiver/status.ts';
import type { ConditionValue } from '../../core/cluster/conditions.ts';
import type { Instant } from '../../core/cluster/fact.ts';
import { CLOSE_TIMEOUT_MS } from '../../core/lineage/closing.ts';
import type { KeySecret } from '../../core/snapshots/missing-keys.ts';
import type { ObservedArchive } from '../../core/snapshots/schedule-plan.ts';
import { AGENT_PORT } from '../../core/snapshots/snapshot-job.ts';
import { agentImageUnknown } from '../../core/store/agent-image.ts';
import type { ArchiverReport } from '../../core/store/archive.ts';
import type { Stored } from '../../ports/kube.ts';
import { type Caches, type ClusterName, clusterKey } from '../context.ts';
import { observedCluster } from '../snapshots/snapshots.ts';
import {
  type ArchiverPodContext,
  archiverHash,
  createArchiver,
  createdAt,
  describePodProblem,
  findStoreNode,
  isRunning,
  listArchivers,
  observeArchiver,
  refreshSecrets,
  removeArchivers,
} from './pods.ts';

/** What the controller remembers about an archive, because it changes too often for the status. */
export type ArchiveMemory = {
  /** The schedule's UID, the archive's URI and the cluster ID. */
  readonly identity: string;
  /** Since when an archiver should be running. Undefined if none should. */
  since?: Instant | undefined;
  /** The responses by Pod UID. */
  poll?: { readonly at: Instant; readonly reports: ReadonlyMap<string, ArchiverReport | undefined> };
  /** The last archiver that responded, which bridges a missed poll. */
  heard?: { readonly at: Instant; readonly archiver: ObservedArchiver } | undefined;
  archivedUntil?: Instant | undefined;
  /** Why the last Pod was not created. `alone` means that no other archiver counted against a quota. */
  rejection?: { readonly message: string; readonly since: Instant; readonly alone: boolean } | undefined;
  condition?: { readonly at: Instant; readonly value: ConditionValue | undefined };
  written?: { readonly at: Instant; readonly state: string };
  /** The status as it would be if every change were written. */
  status?: ArchiveStatus;
};

export type ArchiveContext = ArchiverPodContext & {
  /** Returns undefined unless the archiver at this URL responds with a valid report. */
  readonly askArchiver: (url: string, signal: AbortSignal) => Promise<ArchiverReport | undefined>;
  /** By the schedule's `namespace/name`. */
  readonly archives: Map<string, ArchiveMemory>;
};

type Scope = {
  readonly ctx: ArchiveContext;
  readonly schedule: Stored<EtcdSnapshotSchedule>;
  readonly cluster: ClusterName;
  readonly settings: ArchiveSettings;
  readonly keySecret: KeySecret | undefined;
  readonly memory: ArchiveMemory;
  readonly pods: readonly Stored<Pod>[];
  readonly serving: boolean;
  readonly pollMs: number;
  readonly now: Instant;
  readonly signal: AbortSignal;
};

/** It also bounds the rate of status writes, each of which triggers another reconcile. */
const POLL_MS = 5_000;
const BLOCKED_POLL_MS = 500;
/** No watch event announces that another schedule has given up the archive. */
const IDLE_RECHECK_MS = 10_000;

const isWithin = (now: Instant, at: Instant | undefined, ms: number): boolean =>
  at !== undefined && now >= at && now - at < ms;

/**
 * A cluster that is pausing or resuming rejects writes until its archiver has reported. That wait begins with the block
 * or with the resumed cluster's archiver, and is limited even if the block stays.
 */
const pollIntervalMs = (writesBlockedAt: string | undefined, pods: readonly Stored<Pod>[], now: Instant): number => {
  if (writesBlockedAt === undefined) return POLL_MS;
  const starts = [writesBlockedAt, ...pods.map(({ metadata }) => metadata.creationTimestamp ?? '')];
  return starts.some((at) => isWithin(now, Date.parse(at), CLOSE_TIMEOUT_MS)) ? BLOCKED_POLL_MS : POLL_MS;
};

const pollArchivers = async (scope: Scope, archive: ArchiveStatus): Promise<readonly ObservedArchiver[]> => {
  const { ctx, memory, pods, pollMs, now, signal } = scope;
  const ask = async (pod: Stored<Pod>): Promise<[string, ArchiverReport | undefined]> => {
    const ip = isRunning(pod) ? pod.status?.podIP : undefined;
    const url = ip && `${addressURL('http', ip, AGENT_PORT)}${ARCHIVER_STATUS_PATH}`;
    return [pod.metadata.uid, url ? await ctx.askArchiver(url, signal) : undefined];
  };
  if (memory.poll === undefined || !isWithin(now, memory.poll.at, pollMs)) {
    memory.poll = { at: now, reports: new Map(await Promise.all(pods.map(ask))) };
  }
  const { at, reports } = memory.poll;
  const archivers = await Promise.all(
    pods.map((pod) => observeArchiver(ctx, pod, { archive, report: reports.get(pod.metadata.uid) }, signal)),
  );
  const archiver = archivers.find(hasCaughtUp) ?? archivers.find(({ report }) => report !== undefined);
  if (archiver !== undefined) memory.heard = { at, archiver };
  else if (pods.length === 0 || !isWithin(now, memory.heard?.at, LAG_GRACE_MS)) memory.heard = undefined;
  const lagMs = archiver?.report?.archive?.lagMs;
  if (lagMs !== undefined) memory.archivedUntil = at - lagMs;
  return archivers;
};

export const isTakingBase = (
  { caches, archives }: { readonly caches: Pick<Caches, 'schedules'>; readonly archives: ArchiveContext['archives'] },
  cluster: ClusterName,
): boolean =>
  caches.schedules.byIndex(clusterKey(cluster)).some(({ metadata: { name } }) => {
    const reports = archives.get(clusterKey({ ...cluster, name }))?.poll?.reports.values() ?? [];
    return [...reports].some((report) => report?.takingBase === true);
  });

/** The Pod that should run, or else what to do with the present ones and how that affects BackupHealthy. */
type Desired =
  | { readonly options: ArchiverPodOptions }
  | { readonly pods: 'none' | 'keep'; readonly condition?: ConditionValue; readonly recheckMs?: number };

/** No watch event announces a member's Pod, and a resumed cluster rejects writes until its archiver runs. */
const MEMBERS_RECHECK_MS = 1_000;

/**
 * Whether a first archiver has to wait for the comparison with the backups. It could take a ReadWriteOnce store away
 * from the search Pod, or reopen a history that a successor has replaced.
 */
const awaitsComparison = ({ ctx: { caches }, cluster, pods }: Scope): boolean => {
  const members = caches.pods.byIndex(clusterKey(cluster));
  if (pods.length > 0 || members.some(({ metadata }) => metadata.labels?.[LABELS.role] === ROLE_VOTER)) return false;
  const { clusterID, backupSearch } = caches.quorums.get(cluster.namespace, cluster.name)?.status ?? {};
  return members.length === 0 || (backupSearch?.source?.clusterID ?? clusterID) !== clusterID;
};

const desiredArchiver = (scope: Scope, { damaged }: ArchiveStatus): Desired => {
  const { ctx, schedule, cluster, settings } = scope;
  const { caches, agentImage, installation } = ctx;
  const { namespace, name } = cluster;
  const { location, flushIntervalMs, keepForMs, disabled } = settings;
  if (disabled !== undefined) return { pods: 'none', condition: disabled };
  const observed = observedCluster(ctx, namespace, name);
  if (observed === undefined || observed.deleting || observed.paused || observed.closeRequested) {
    // The members accept writes until they have stopped.
    return { pods: caches.pods.byIndex(clusterKey(cluster)).length > 0 ? 'keep' : 'none' };
  }
  const { clusterID, clusterUID: uid, access } = observed;
  const { status } = caches.quorums.get(namespace, name) ?? {};
  const members = caches.members.byIndex(clusterKey(cluster));
  const member = helperSource(name, members, caches.quorums.get(namespace, name));
  if (status?.takingOver?.inPlace === true) return { pods: 'keep', condition: WAITING_FOR_JOIN };
  if (clusterID === undefined || member === undefined || (status?.takingOver?.oldMembers ?? []).length > 0) {
    return { pods: 'keep', condition: WAITING_FOR_CLUSTER };
  }
  if (agentImage === undefined) return { pods: 'keep', condition: { status: 'False', ...agentImageUnknown } };
  if (awaitsComparison(scope)) return { pods: 'keep', recheckMs: MEMBERS_RECHECK_MS };
  const scheme = access.caSecret === undefined ? 'http' : 'https';
  const memberURLs = members.flatMap(({ metadata, status: { incarnation } = {} }) =>
    incarnation === undefined ? [] : clientURL(name, namespace, incarnationName(metadata.name, incarnation), scheme),
  );
  const request = {
    cluster: { namespace, name, uid, clusterID, ...observed.ancestry },
    endpoints: [`${scheme}://${clientAddress(name, namespace, status)}`],
    location,
    flushIntervalMs,
    keepForMs,
    ...omitUndefined({ damaged, members: status?.writesBlockedAt === undefined ? undefined : memberURLs }),
  };
  // The password is mounted before it exists, so that enabling authentication needs no new Pod.
  const secrets = { ...access, rootSecret: inUseSecretName(name, 'root') };
  return { options: { schedule: schedule.metadata.name, request, access: secrets, agentImage, installation, member } };
};

const WAITING_FOR_CLUSTER = archivePending('the archiver starts once the cluster has bootstrapped or been taken over');
const WAITING_FOR_JOIN = archivePending(
  'members that are adopted in place are not archived: set spec.takeover.mode to Join',
);

/** The API server has no field that distinguishes a full quota from other denials. */
const isOverQuota = ({ rejection }: ArchiveMemory): boolean => rejection?.message.includes('exceeded quota') === true;

/** An archiver that does not fit the quota must not take the place that a restarting member has just vacated. */
const wouldDisplaceMember = ({ ctx: { caches }, cluster, memory }: Scope): boolean =>
  isOverQuota(memory) &&
  memory.rejection?.alone === true &&
  caches.pods.byIndex(clusterKey(cluster)).filter(({ metadata }) => metadata.deletionTimestamp === undefined).length <
    (caches.quorums.get(cluster.namespace, cluster.name)?.spec.replicas ?? 0);

const managePods = async (
  scope: Scope,
  archivers: readonly ObservedArchiver[],
  desired: Desired,
  { damaged = [] }: ArchiveStatus,
): Promise<void> => {
  const { ctx, schedule, cluster, memory, pods, serving, now, signal } = scope;
  const decision = planArchivers({
    now,
    pods: archivers,
    desired: 'options' in desired ? { templateHash: archiverHash(desired.options) } : desired.pods,
    serving,
    damaged,
    storeNode: findStoreNode(ctx, cluster.namespace, scope.settings.location),
    overQuota: isOverQuota(memory),
  });
  for (const pod of pods) await refreshSecrets(ctx, pod, signal);
  await removeArchivers(ctx, cluster.namespace, decision.remove, signal);
  if (!decision.create || !('options' in desired)) memory.rejection = undefined;
  else if (!wouldDisplaceMember(scope)) {
    const message = await createArchiver(ctx, schedule, desired.options, signal);
    const since = memory.rejection?.since ?? now;
    // A quota's usage is updated a moment after the predecessor has gone.
    const alone = pods.length === 0 && !isWithin(now, memory.archivedUntil, 2 * LAG_GRACE_MS);
    memory.rejection = message === undefined ? undefined : { message, since, alone };
  }
};

const observeHealth = async (scope: Scope, status: ArchiveStatus): Promise<ConditionValue | undefined> => {
  const { ctx, schedule, memory, pods, serving, now, signal } = scope;
  // A restart of the controller must not give a failing archiver a new grace period.
  const wasLagging =
    schedule.status?.archive?.clusterID === status.clusterID &&
    schedule.status.archive.uri === status.uri &&
    schedule.status.conditions?.some(({ reason }) => reason === 'ArchiveLagging') === true;
  memory.since ??= wasLagging ? now - STARTUP_GRACE_MS : now;
  const { since, archivedUntil, rejection, heard, condition: last } = memory;
  const [newest] = pods;
  const podProblem = rejection?.message ?? (newest && (await describePodProblem(ctx, newest, signal)));
  const isReplacing = pods.filter(({ metadata }) => metadata.deletionTimestamp === undefined).length > 1;
  const stalled = newest && {
    message: podProblem ?? `Pod ${newest.metadata.name} has not taken over; see its log`,
    since: createdAt(newest) + STARTUP_GRACE_MS,
  };
  const value = archiverCondition({
    now,
    since,
    archivedUntil,
    flushIntervalMs: scope.settings.flushIntervalMs,
    serving,
    status,
    report: heard?.archiver.report,
    podProblem,
    rejection: rejection ?? (isReplacing ? stalled : undefined),
  });
  // An error may read differently on every attempt, and each new message costs a write.
  if (last?.value?.reason === value?.reason && isWithin(now, last?.at, PROGRESS_WRITE_MS)) return last?.value;
  if (last?.value?.message !== value?.message) memory.condition = { at: now, value };
  return value;
};

export type ReconciledArchive = ObservedArchive & {
  readonly requeueAfterMs?: number | undefined;
  /** Must be called once the schedule has this status. */
  readonly onRecorded?: () => void;
};

const reconcileEnabled = async (scope: Scope, before: ArchiveStatus): Promise<ReconciledArchive> => {
  const { ctx, schedule, cluster, memory, pods, serving, pollMs, now } = scope;
  const archivers = await pollArchivers(scope, before);
  const snapshots = ctx.caches.snapshots
    .byIndex(clusterKey(cluster))
    .filter((snapshot) => snapshot.status?.proof?.archive !== undefined && isSameArchive(snapshot, schedule));
  memory.status = withTests(
    withReport(memory.status ?? before, memory.heard?.archiver, now, scope.settings.keepForMs),
    snapshots,
  );
  const keys = scope.keySecret?.keys;
  const status = withAvailableKeys(memory.status, keys?.known === true ? keys.value.ids : undefined);

  const desired = desiredArchiver(scope, status);
  await managePods(scope, archivers, desired, status);
  const isExpected = 'options' in desired;
  if (!isExpected) Object.assign(memory, { since: undefined, archivedUntil: undefined });
  const condition = isExpected ? await observeHealth(scope, memory.status) : desired.condition;

  const state = `${condition?.reason} ${serving}`;
  const isDue =
    memory.written?.state !== state ||
    isWorthWriting(before, status, { serving, sinceWriteMs: Math.abs(now - memory.written.at) });
  return {
    status: isDue ? status : before,
    conditions: [condition, failureCondition(status)].filter((entry) => entry !== undefined),
    requeueAfterMs:
      isExpected || pods.length > 0 ? (memory.poll?.at ?? now) + pollMs - now : (desired.recheckMs ?? IDLE_RECHECK_MS),
    onRecorded: () => {
      if (isDue) memory.written = { at: now, state };
    },
  };
};

export const reconcileArchive = async (
  ctx: ArchiveContext,
  schedule: Stored<EtcdSnapshotSchedule>,
  keySecret: KeySecret | undefined,
  signal: AbortSignal,
): Promise<ReconciledArchive> => {
  const { caches, archives } = ctx;
  const { namespace = '', name, uid, deletionTimestamp } = schedule.metadata;
  const key = clusterKey({ namespace, name });
  const cluster = { namespace, name: schedule.spec.clusterRef.name };
  const pods = listArchivers(ctx, schedule);
  const settings = archiveSettings(schedule, caches.schedules.byIndex(clusterKey(cluster)));
  const recorded = schedule.status?.archive;
  const { status } = caches.quorums.get(namespace, cluster.name) ?? {};
  const { clusterID = recorded?.clusterID, phase, writesBlockedAt } = status ?? {};
  if (settings === undefined || clusterID === undefined || deletionTimestamp !== undefined) {
    archives.delete(key);
    const remove = pods
      .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
      .map(({ metadata }) => ({ name: metadata.name, uid: metadata.uid, force: false }));
    await removeArchivers(ctx, namespace, remove, signal);
    return {
      status: undefined,
      conditions: settings === undefined ? [] : [WAITING_FOR_CLUSTER],
      requeueAfterMs: remove.length > 0 ? POLL_MS : undefined,
    };
  }
  const { uri } = settings;
  const identity = `${uid} ${uri} ${clusterID}`;
  const remembered = archives.get(key);
  const memory = remembered?.identity === identity ? remembered : { identity };
  archives.set(key, memory);
  const serving = phase !== 'QuorumLost' && (observedCluster(ctx, namespace, cluster.name)?.sources ?? []).length > 0;
  const now = ctx.clock.now();
  const pollMs = pollIntervalMs(writesBlockedAt, pods, now);
  return reconcileEnabled(
    { ctx, schedule, cluster, settings, keySecret, memory, pods, serving, pollMs, now, signal },
    recorded?.uri === uri && recorded.clusterID === clusterID ? recorded : { uri, clusterID },
  );
};
