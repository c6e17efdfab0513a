import { isLongStuck } from '../../api/conditions.ts';
import type { EtcdQuorum, EtcdQuorumPendingTLS, EtcdQuorumStatus } from '../../api/generated/etcdquorum.gen.ts';
import { parseOrdinal } from '../../api/names.ts';
import { asRecord, type Cluster } from './cluster.ts';
import { findCondition, isConditionTrue, storedReady, transitionTimes } from './conditions.ts';
import type { RunFunctionRequest } from './protocol.ts';
import { activeMembers, existingSlots, isDeleting } from './slots.ts';

export const QUORUM_KEY = 'quorum';
export const CERTIFICATES_KEY = 'certificates';

export const observedQuorum = (request: RunFunctionRequest): EtcdQuorum | undefined =>
  request.observed?.resources?.[QUORUM_KEY]?.resource as EtcdQuorum | undefined;

/** False if the status belongs to an earlier EtcdCluster with the same name. */
export const isOwnStatus = ({ clusterUID }: EtcdQuorumStatus, uid: string): boolean =>
  uid === '' || clusterUID === undefined || clusterUID === uid;

/** Whether the controller reports that no member uses this part of the EtcdQuorum's `spec.tls`, or is about to. */
export const isTlsPending = (request: RunFunctionRequest, part: EtcdQuorumPendingTLS): boolean =>
  observedQuorum(request)?.status?.pendingTLS?.includes(part) === true;

/**
 * The ordinals of members whose data has outlived their EtcdMembers, so that only the EtcdQuorum lists them: after an
 * undelete, a detach, or a restore by a backup tool.
 */
export const returningOrdinals = (request: RunFunctionRequest, cluster: Cluster): readonly number[] => {
  const { returning, missingMembers } = asRecord(asRecord(observedQuorum(request)).status);
  return [asRecord(returning).members, missingMembers]
    .flatMap((names) => (Array.isArray(names) ? names : []))
    .flatMap((name) => parseOrdinal(cluster.name, String(name)) ?? []);
};

/**
 * Whether the controller has observed the object's latest generation. Until then its conditions describe an older
 * spec, and a pending change would appear to be complete.
 */
export const hasObservedGeneration = (object: object | undefined): boolean => {
  const generation = asRecord(asRecord(object).metadata).generation;
  const observed = asRecord(asRecord(object).status).observedGeneration;
  return typeof generation !== 'number' || (typeof observed === 'number' && observed >= generation);
};

/**
 * Whether this cluster has ever finished bootstrapping. The initial members start together and only count once all of
 * them serve.
 */
export const hasFinishedBootstrap = (quorum: EtcdQuorum | undefined, cluster: Cluster): boolean => {
  const status = asRecord(asRecord(quorum).status);
  const phase = status.phase;
  if (phase === 'Pending' || phase === 'Bootstrapping') return false;
  return isNonEmptyString(status.clusterID) || isNonEmptyString(cluster.status.clusterID);
};

/**
 * Whether the cluster is bootstrapped, after which it holds data and some fields are immutable. The result is `unknown`
 * until the controller has written a status, because the cluster ID may have been lost. Callers then keep the existing
 * state.
 */
export const hasBootstrapped = (request: RunFunctionRequest, cluster: Cluster): 'yes' | 'no' | 'unknown' => {
  const quorum = observedQuorum(request);
  const { clusterID, phase } = asRecord(asRecord(quorum).status);
  const members = activeMembers(request, cluster).map((member) => asRecord(member.status).clusterID);
  const records = [clusterID, cluster.status.clusterID, ...members];
  if (records.some(isNonEmptyString)) return 'yes';
  return isNonEmptyString(phase) && !isDeleting(quorum) ? 'no' : 'unknown';
};

export const isNonEmptyString = (value: unknown): value is string => typeof value === 'string' && value !== '';

export const UNSETTLED_SECONDS = 5;
export const SETTLED_SECONDS = 60;
/** Crossplane's default resync interval. */
export const IDLE_SECONDS = 3600;

/** A cluster that is not settled counts as stuck once no condition has changed for this long. */
const STUCK_MS = 10_000;
/** Less than {@link SETTLED_SECONDS} minus Crossplane's jitter, so that one poll confirms the last change. */
const QUIET_MS = 50_000;

/**
 * Seconds until Crossplane calls the function again. Watch events trigger the calls that matter, so polling only covers
 * for lost events. The circuit breaker drops them after a burst of changes, but it lets the event that opens it pass,
 * so the function learns of that. Polling therefore slows down once nothing changes, because it would otherwise take a
 * whole core for a hundred stuck clusters.
 * @param reporting the composed objects whose conditions indicate changes
 */
export const secondsToNextCall = (
  request: RunFunctionRequest,
  isSettled: boolean,
  reporting: readonly (object | undefined)[],
): number => {
  const composite = request.observed?.composite?.resource;
  if (findCondition(composite, 'Responsive')?.status === 'False') return UNSETTLED_SECONDS;
  const changes = [composite, ...reporting].flatMap(transitionTimes);
  // NaN if a time is unknown, which selects the short interval.
  const quietMs = changes.length === 0 ? Number.NaN : (request.calledAt ?? Number.NaN) - Math.max(...changes);
  if (quietMs >= QUIET_MS) return isSettled ? IDLE_SECONDS : IDLE_SECONDS / 2;
  // Clusters that got stuck together change together, and their polls would keep Crossplane from urgent work.
  if (!isSettled && isLongStuck(storedReady(composite), request.calledAt ?? Number.NaN)) return IDLE_SECONDS / 6;
  return isSettled || quietMs >= STUCK_MS ? SETTLED_SECONDS : UNSETTLED_SECONDS;
};

/** The response TTL for this cluster; see {@link secondsToNextCall}. */
export const ttlSeconds = (request: RunFunctionRequest, cluster: Cluster): number =>
  secondsToNextCall(request, isSettled(request, cluster), [observedQuorum(request)]);

/** Whether the controller reports that the cluster matches its EtcdQuorum and no change is in progress. */
export const isSettled = (request: RunFunctionRequest, cluster: Cluster): boolean => {
  const quorum = observedQuorum(request);
  if (quorum === undefined || isDeleting(quorum) || !hasObservedGeneration(quorum)) return false;
  const slots = existingSlots(request, cluster);
  if (slots.some(({ observed, required }) => observed === undefined || isDeleting(observed) || isDeleting(required))) {
    return false;
  }
  // A cluster with `replicas: 0` keeps its EtcdMembers and is never Ready, so its steady state is Paused.
  if (cluster.replicas === 0) return asRecord(quorum.status).phase === 'Paused';
  return (
    slots.length === cluster.replicas &&
    asRecord(quorum.spec).replicas === cluster.replicas &&
    asRecord(quorum.spec).version === cluster.version &&
    isConditionTrue(quorum, 'Ready') &&
    findCondition(quorum, 'Progressing')?.status === 'False'
  );
};
