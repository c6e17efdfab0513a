import type { EtcdQuorum } from '../../api/generated/etcdquorum.gen.ts';
import { parseOrdinal } from '../../api/names.ts';
import { asRecord, type Cluster } from './cluster.ts';
import { findCondition, isConditionTrue, transitionTimes } from './conditions.ts';
import type { RunFunctionRequest } from './protocol.ts';
import { activeMembers, existingSlots, isDeleting } from './slots.ts';

export const QUORUM_KEY = 'quorum';
export const CERTIFICATES_KEY = 'certificates';

export const observedQuorum = (request: RunFunctionRequest): EtcdQuorum | undefined =>
  request.observed?.resources?.[QUORUM_KEY]?.resource as EtcdQuorum | undefined;

/**
 * The member ordinals of a deleted cluster that is resuming from retained volumes. Its EtcdMembers were deleted with
 * it, so only the EtcdQuorum lists them.
 */
export const returningOrdinals = (request: RunFunctionRequest, cluster: Cluster): readonly number[] => {
  const { members } = asRecord(asRecord(asRecord(observedQuorum(request)).status).returning);
  return (Array.isArray(members) ? members : []).flatMap((name) => parseOrdinal(cluster.name, String(name)) ?? []);
};

/**
 * Whether the controller has observed the EtcdQuorum's latest generation. Until then its conditions describe an older
 * spec, and a pending change would appear to be complete.
 */
export const hasObservedGeneration = (quorum: EtcdQuorum | undefined): boolean => {
  const generation = asRecord(asRecord(quorum).metadata).generation;
  const observed = asRecord(asRecord(quorum).status).observedGeneration;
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

/** Crossplane's circuit breaker drops events for this long after it has opened. */
export const BREAKER_OPEN_MS = 5 * 60_000;

/**
 * Seconds until Crossplane calls the function again. A watch event usually triggers an earlier call, but the circuit
 * breaker drops events once a composite resource has had too many, which leaves only this polling. The interval
 * therefore stays short until no condition has changed for as long as the breaker can be open. After that, polling only
 * costs CPU: 6% of a core for 100 clusters at one call per minute.
 * @param reporting the composed objects whose conditions indicate changes
 */
export const secondsToNextCall = (
  request: RunFunctionRequest,
  isSettled: boolean,
  reporting: readonly (object | undefined)[],
): number => {
  const composite = request.observed?.composite?.resource;
  if (!isSettled || findCondition(composite, 'Responsive')?.status === 'False') return UNSETTLED_SECONDS;
  const { calledAt } = request;
  if (calledAt === undefined) return SETTLED_SECONDS;
  const changes = [composite, ...reporting].flatMap(transitionTimes);
  return changes.every((at) => calledAt - at > BREAKER_OPEN_MS) ? IDLE_SECONDS : SETTLED_SECONDS;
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
