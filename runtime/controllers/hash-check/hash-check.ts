/**
 * Schedules the periodic comparison of the members' hashes. A reconcile only starts a round and a later one picks up
 * the verdict, so that a slow member never holds a worker. See docs/design/repair.md#silent-corruption.
 */

import { createHash } from 'node:crypto';
import { equalJson } from '../../../api/util/equal-json.ts';
import { isBusy, isChanging } from '../../core/cluster/maintenance.ts';
import type { HashVerdict, Observed } from '../../core/cluster/observed.ts';
import { type ClusterState, classify } from '../../core/cluster/state.ts';
import {
  canCompareHashes,
  disputedMembers,
  evaluateHashes,
  recordedDifference,
} from '../../core/hash-check/hash-verdicts.ts';
import { evaluateRevisions } from '../../core/hash-check/revision-verdicts.ts';
import { type EtcdMemberStatus, MAX_HASHED_BYTES } from '../../ports/etcd.ts';
import { clusterKey, type HashCheck, type HashCheckContext } from '../context.ts';
import { isLeader, metricsURL } from '../observe/etcd-status.ts';
import { containerRunKey } from './data-hashes.ts';
import { createHashPermits } from './permits.ts';
import { type Restarts, scanRestartedMember } from './restarts.ts';
import {
  fetchCompactionHashes,
  type HashMethod,
  type HashResult,
  type HashSource,
  readRevisions,
  scanHashes,
} from './rounds.ts';

export type HashCheckOptions = {
  /** How often to look for a new compaction and compare its hashes. Zero disables this. */
  readonly checkMs?: number;
  /** How often the members scan their databases. Zero disables scans, including those that confirm a difference. */
  readonly scanMs?: number;
  /** Called once per round. */
  readonly onResult?: (method: HashMethod, result: HashResult) => void;
};

/** The largest database that is scanned in a quiet cluster, or in one that is stalled for lack of a majority. */
const MAX_SCANNED_BYTES = 1n << 30n;
/** A cluster is quiet if its revision has not changed for this long. */
const QUIET_MS = 300_000;
/** A scan that took this long without a result is not retried, because every attempt delays clients. */
const SLOW_SCAN_MS = 10_000;
/** The delay before a round. It shows whether clients are writing, and lets a new compaction appear in the metrics. */
const LEAD_MS = 8_000;
const MAX_SCAN_ATTEMPTS = 3;
/** If the other members have not restarted by then, an ordinary scan is due. */
const AFTER_RESTART_MS = 600_000;
/** A new process makes up for rounds that became due this recently, which its predecessor may not have finished. */
const MAX_CATCH_UP_MS = 600_000;
/** A cluster that has not been reconciled for this long was deleted or belongs to another process. */
const FORGET_AFTER_MS = 600_000;

type Scheduled = {
  readonly method: HashMethod;
  /** The compact revision, or for a scan the cluster's revision when it was scheduled. */
  readonly revision: bigint;
  readonly notBefore: number;
  readonly attempt: number;
};

/** The progress that is valid only while the same etcd processes run. */
type Progress = {
  readonly containers: string;
  next?: Scheduled | undefined;
  running?: { readonly method: HashMethod; readonly controller: AbortController } | undefined;
  /** The last round, if it found a difference. */
  suspicion?: HashVerdict | undefined;
  /** The last round, if the revisions alone showed that difference. */
  missingWrites?: HashVerdict | undefined;
  /** The last compaction that needs no further round. */
  compacted?: bigint;
  /** A compaction whose hashes could not be requested yet. */
  deferred?: bigint | undefined;
  /** The Raft index at which there was no newer compaction. While it stands still, there cannot be one. */
  idleIndex?: bigint;
};

type Tracked = {
  readonly key: string;
  readonly clusterID: string;
  readonly dueAt: Record<HashMethod, number>;
  readonly firstPolledAt: number;
  polledAt: number;
  progress: Progress;
  /** The highest revision, and when it was first seen. */
  written: { readonly revision: bigint; readonly at: number };
  readonly restarts: Restarts;
  /** Set while restarted members disagree, which justifies a scan of any size. */
  mustScan?: boolean;
  /** Whether several members responded to the last poll. */
  isComparable?: boolean;
  /** Whether a difference is recorded or was found since the last poll, so that the next verdict must not wait. */
  isDisputed?: boolean;
  verdict?: HashVerdict;
  agreedAt?: number;
};

type Scope = {
  readonly ctx: HashCheckContext;
  readonly s: ClusterState;
  readonly tracked: Tracked;
  readonly progress: Progress;
  readonly options: Required<HashCheckOptions>;
  readonly elapsed: () => number;
};

/** Each cluster has fixed wall-clock times, so that a restart neither bunches the rounds nor postpones them. */
export const nextDueTime = (key: string, intervalMs: number, after: number): number => {
  if (intervalMs === 0) return Number.POSITIVE_INFINITY;
  const offset = createHash('sha256').update(key).digest().readUIntBE(0, 6) % intervalMs;
  return offset + (Math.floor((after - offset) / intervalMs) + 1) * intervalMs;
};

const statuses = (s: ClusterState): readonly EtcdMemberStatus[] =>
  s.occupied.flatMap(({ pod }) => (pod?.etcd.known === true ? [pod.etcd.value] : []));

const lowestRevision = (s: ClusterState): bigint =>
  statuses(s).reduce((a, b) => (a.revision < b.revision ? a : b)).revision;

const fitsIn = (s: ClusterState, bytes: bigint): boolean =>
  statuses(s).every(({ dbSizeInUse }) => dbSizeInUse <= bytes);

/** The leader comes last, so that a round that fails does not reach it. */
const listSources = ({ ctx, s }: Scope, signal: AbortSignal): readonly HashSource[] =>
  s.occupied
    .flatMap(({ pod }) => (pod?.ip === undefined ? [] : [{ ...pod, ip: pod.ip }]))
    .toSorted((a, b) => Number(isLeader(a)) - Number(isLeader(b)))
    .map(({ name, ip, config }) => ({
      name,
      client: ctx.clientFactory.client(
        { namespace: s.observed.namespace, name: s.observed.cluster },
        { name, ip, config },
      ),
      metrics: () => ctx.probe.metrics(metricsURL(ip), { signal }),
    }));

/** The revisions at which a difference is suspected or recorded. */
const differingRevisions = ({ s, progress }: Scope): readonly bigint[] =>
  [progress.suspicion, ...s.occupied.map(recordedDifference)].flatMap((found) => (found ? BigInt(found.revision) : []));

const scheduleScan = ({ s, tracked, progress, options, elapsed }: Scope, attempt = 1): void => {
  if (options.scanMs === 0 || attempt > MAX_SCAN_ATTEMPTS) return;
  // A new process cannot tell yet whether a large database is quiet.
  const earliest = tracked.mustScan === true || fitsIn(s, MAX_HASHED_BYTES) ? 0 : tracked.firstPolledAt + QUIET_MS;
  const notBefore = Math.max(earliest, elapsed()) + LEAD_MS * attempt;
  progress.next = { method: 'scan', revision: lowestRevision(s), notBefore, attempt };
};

const findCompaction = async (scope: Scope, signal: AbortSignal): Promise<undefined> => {
  const { s, progress, elapsed } = scope;
  const index = statuses(s).find(({ memberId }) => memberId === s.leaderID)?.raftAppliedIndex;
  if (index === undefined || index === progress.idleIndex) return;
  const latest = (await listSources(scope, signal).at(-1)?.metrics())?.compactRevision;
  if (latest === undefined) throw new Error("the leader's metrics do not include a compact revision");
  // A compaction from before a difference was found can neither confirm nor refute it.
  const seen = [progress.compacted ?? 0n, ...differingRevisions(scope)];
  const revision = [progress.deferred ?? latest, latest].find((candidate) => seen.every((old) => candidate > old));
  if (revision === undefined || (progress.deferred === latest && !fitsIn(s, MAX_HASHED_BYTES)))
    progress.idleIndex = index;
  else progress.next = { method: 'compaction', revision, notBefore: elapsed() + LEAD_MS, attempt: 1 };
};

/** A difference becomes the cluster's verdict only if two consecutive rounds name the same members. */
const conclude = (scope: Scope, verdict: HashVerdict | undefined): HashResult => {
  const { ctx, s, tracked, progress } = scope;
  if (verdict === undefined) return 'incomparable';
  const { differing, revision, noMajority } = verdict;
  if (differing.length === 0) {
    progress.suspicion = undefined;
    tracked.verdict = verdict;
    tracked.agreedAt = s.observed.now;
    return 'agreed';
  }
  const confirmed = equalJson(progress.suspicion?.differing, differing);
  progress.suspicion = verdict;
  tracked.isDisputed = true;
  ctx.log.warn({ cluster: tracked.key, revision: String(revision), differing, confirmed }, 'data hashes differ');
  if (!confirmed) return 'suspected';
  tracked.verdict = verdict;
  return noMajority ? 'no_majority' : 'differs';
};

/** Returns undefined unless a member lacks writes, which the hashes need not show. */
const compareRevisions = async (scope: Scope, signal: AbortSignal): Promise<HashResult | undefined> => {
  const { s, progress } = scope;
  const isLevel = new Set(statuses(s).map(({ revision }) => revision)).size === 1;
  const sources = isLevel ? [] : listSources(scope, signal);
  const verdict = evaluateRevisions(await readRevisions(sources, signal), await readRevisions(sources, signal));
  signal.throwIfAborted();
  // A large database may have no hashes to refute a stale read, and another one days later must not confirm it.
  if (verdict === undefined && progress.suspicion === progress.missingWrites) progress.suspicion = undefined;
  progress.missingWrites = verdict;
  return verdict && conclude(scope, verdict);
};

const compareCompaction = async (
  scope: Scope,
  { revision }: Scheduled,
  signal: AbortSignal,
): Promise<HashResult | undefined> => {
  const { s, progress } = scope;
  const { compacted = 0n } = progress;
  // A request that fails is not repeated, because it may have started a scan.
  progress.compacted = revision;
  const round = await fetchCompactionHashes(listSources(scope, signal), revision, fitsIn(s, MAX_HASHED_BYTES), signal);
  signal.throwIfAborted();
  if (round === 'later') {
    progress.compacted = compacted;
    progress.deferred = revision;
    return undefined;
  }
  return conclude(scope, typeof round === 'string' ? undefined : evaluateHashes(s, round));
};

const compareScans = async (scope: Scope, { revision }: Scheduled, signal: AbortSignal): Promise<HashResult> => {
  const { s, tracked, elapsed } = scope;
  const isIdle = statuses(s).every((status) => status.revision === revision);
  const isQuiet = elapsed() - tracked.written.at >= QUIET_MS;
  const maxBytes = isQuiet || disputedMembers(s).length > 0 ? MAX_SCANNED_BYTES : MAX_HASHED_BYTES;
  if (tracked.mustScan !== true && !fitsIn(s, maxBytes)) return 'too_large';
  // An idle cluster may be compacted at its current revision, for which only revision 0 bypasses the stored hash.
  const round = await scanHashes(listSources(scope, signal), isIdle ? 0n : lowestRevision(s), signal);
  signal.throwIfAborted();
  return conclude(scope, typeof round === 'string' ? undefined : evaluateHashes(s, round));
};

/** Compares the revisions, and then runs the scheduled round or else looks for a compaction to schedule one for. */
const runRound = async (scope: Scope): Promise<void> => {
  const { ctx, tracked, progress, options, elapsed } = scope;
  const startedAt = elapsed();
  const { next, suspicion } = progress;
  const method = next?.method ?? 'compaction';
  progress.next = undefined;
  progress.running = { method, controller: new AbortController() };
  const { signal } = progress.running.controller;
  const compare = method === 'scan' ? compareScans : compareCompaction;
  const work = async (): Promise<HashResult | undefined> =>
    (await compareRevisions(scope, signal)) ??
    (next === undefined ? findCompaction(scope, signal) : compare(scope, next, signal));
  const result = await work().catch((error: unknown): HashResult => {
    ctx.log.debug({ cluster: tracked.key, method, message: String(error) }, 'data hashes not compared');
    return signal.aborted ? 'incomparable' : 'failed';
  });
  progress.running = undefined;
  if (result === undefined) return;
  const mayRetry = elapsed() - startedAt < SLOW_SCAN_MS;
  // A large database is left to the next compaction, which a pending scan would only delay.
  const needsScan = method === 'scan' ? suspicion === undefined : fitsIn(scope.s, MAX_HASHED_BYTES);
  if (result === 'suspected' && needsScan) scheduleScan(scope);
  else if (next?.method === 'scan' && mayRetry && ['suspected', 'incomparable', 'failed'].includes(result))
    scheduleScan(scope, next.attempt + 1);
  if (method === 'scan' && progress.next === undefined && tracked.mustScan === true) {
    if (['agreed', 'differs', 'no_majority'].includes(result)) tracked.mustScan = false;
    else tracked.dueAt.scan = Math.min(tracked.dueAt.scan, scope.s.observed.now + AFTER_RESTART_MS);
  }
  options.onResult(method, result);
};

/** Discards the progress after a member has restarted, joined or left. */
const trackContainers = (tracked: Tracked, { members }: Observed): void => {
  const containers = members.flatMap(({ pods }) => pods.map(containerRunKey)).join();
  const { progress } = tracked;
  if (containers === progress.containers) return;
  progress.running?.controller.abort();
  tracked.progress = { containers };
  // An open question must not wait for the next regular scan. This also verifies a repair.
  const isUnfinished = (progress.running ?? progress.next)?.method === 'scan' || progress.suspicion !== undefined;
  if (isUnfinished || members.some(({ status }) => status.dataDifference !== undefined)) tracked.dueAt.scan = 0;
};

const trackWrites = (tracked: Tracked, { members }: Observed): void => {
  for (const { etcd } of members.flatMap(({ pods }) => pods))
    if (etcd.known && etcd.value.revision > tracked.written.revision)
      tracked.written = { revision: etcd.value.revision, at: tracked.polledAt };
};

/** Spares single members and clusters that are down, which stay due, from being classified twice per reconcile. */
const severalRespond = ({ members }: Observed): boolean =>
  members.filter(({ pods }) => pods.some(({ etcd }) => etcd.known)).length > 1;

export const createHashCheck = (
  elapsed: () => number,
  { checkMs = 300_000, scanMs = 86_400_000, onResult = () => {} }: HashCheckOptions = {},
): HashCheck => {
  const options = { checkMs, scanMs, onResult };
  /** Ordered by `polledAt`. */
  const clusters = new Map<string, Tracked>();
  const acquire = {
    compaction: createHashPermits(elapsed, { total: 16, perNamespace: 4, pauseFactor: 0 }),
    scan: createHashPermits(elapsed, { total: 2, perNamespace: 1, pauseFactor: 9 }),
  };

  const forgetStale = (): void => {
    for (const { key, polledAt } of clusters.values()) {
      if (elapsed() - polledAt < FORGET_AFTER_MS) return;
      clusters.delete(key);
    }
  };

  const track = (key: string, clusterID: string, now: number): Tracked => {
    const firstDue = (ms: number): number => nextDueTime(key, ms, now - Math.min(MAX_CATCH_UP_MS, ms / 10));
    let tracked = clusters.get(key);
    if (tracked?.clusterID !== clusterID) {
      const dueAt = { compaction: firstDue(checkMs), scan: firstDue(scanMs) };
      tracked = {
        key,
        clusterID,
        dueAt,
        firstPolledAt: elapsed(),
        polledAt: 0,
        written: { revision: 0n, at: elapsed() },
        progress: { containers: '' },
        restarts: {},
      };
    }
    tracked.polledAt = elapsed();
    clusters.delete(key);
    clusters.set(key, tracked);
    forgetStale();
    return tracked;
  };

  const isRoundDue = ({ dueAt, progress: { next } }: Tracked, now: number): boolean =>
    next === undefined ? now >= Math.min(dueAt.compaction, dueAt.scan) : elapsed() >= next.notBefore;

  const startIfDue = (ctx: HashCheckContext, observed: Observed, tracked: Tracked): void => {
    const { key, dueAt, progress } = tracked;
    const { next, running } = progress;
    if (!isRoundDue(tracked, observed.now) || running !== undefined || tracked.isComparable !== true) return;
    if (next?.method === 'scan' && isBusy(observed)) return;
    const scope = { ctx, s: classify(observed), tracked, progress, options, elapsed };
    if (!canCompareHashes(scope.s)) return;
    if (next === undefined && dueAt.scan <= dueAt.compaction) {
      dueAt.scan = nextDueTime(key, scanMs, observed.now);
      scheduleScan(scope);
      return;
    }
    const release = acquire[next?.method ?? 'compaction'](observed.namespace);
    if (release === undefined) return;
    if (next === undefined) dueAt.compaction = nextDueTime(key, checkMs, observed.now);
    void runRound(scope).finally(release);
  };

  return {
    poll: (ctx, observed) => {
      const clusterID = observed.quorum?.status.clusterID;
      if (clusterID === undefined) return undefined;
      const tracked = track(
        clusterKey({ namespace: observed.namespace, name: observed.cluster }),
        clusterID,
        observed.now,
      );
      trackContainers(tracked, observed);
      trackWrites(tracked, observed);
      tracked.isComparable = severalRespond(observed);
      tracked.isDisputed = observed.members.some(({ status }) => status.dataDifference !== undefined);
      if (isChanging(observed)) tracked.progress.running?.controller.abort();
      else startIfDue(ctx, observed, tracked);
      return tracked.verdict;
    },
    isDue: (key, now) => {
      const tracked = clusters.get(key);
      return tracked?.isComparable === true && (tracked.isDisputed === true || isRoundDue(tracked, now));
    },
    scanRestarted: async (ctx, observed, signal) => {
      const tracked = clusters.get(clusterKey({ namespace: observed.namespace, name: observed.cluster }));
      const result = tracked && (await scanRestartedMember(ctx, observed, tracked.restarts, signal));
      if (tracked === undefined || result === undefined) return;
      if (result !== 'incomplete') onResult('scan', result);
      if (result === 'agreed') tracked.agreedAt = observed.now;
      if (result === 'suspected') {
        tracked.mustScan = true;
        ctx.log.warn({ cluster: tracked.key }, 'restarted members have different data hashes; scanning all members');
      }
      tracked.dueAt.scan = {
        agreed: nextDueTime(tracked.key, scanMs, observed.now),
        incomplete: Math.min(tracked.dueAt.scan, observed.now + AFTER_RESTART_MS),
        suspected: 0,
      }[tracked.mustScan === true ? 'suspected' : result];
    },
    lastAgreed: () => {
      forgetStale();
      return new Map([...clusters].flatMap(([key, { agreedAt }]) => (agreedAt === undefined ? [] : [[key, agreedAt]])));
    },
  };
};
