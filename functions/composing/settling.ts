import type { EtcdQuorum } from '../../api/generated/etcdquorum.gen.ts';
import { ordinalOf } from '../../api/names.ts';
import { type Cluster, record } from './cluster.ts';
import { conditionOf, isTrue, transitionsOf } from './conditions.ts';
import type { RunFunctionRequest } from './exchange.ts';
import { isDeleting, slotsOf, standingMembers } from './slots.ts';

export const QUORUM_KEY = 'quorum';
export const CERTIFICATES_KEY = 'certificates';

export const quorumOf = (request: RunFunctionRequest): EtcdQuorum | undefined =>
  request.observed?.resources?.[QUORUM_KEY]?.resource as EtcdQuorum | undefined;

/**
 * The member ordinals of a deleted cluster that is resuming from retained volumes. Its EtcdMembers were deleted with
 * it, so only the EtcdQuorum lists them.
 */
export const returningOrdinals = (request: RunFunctionRequest, cluster: Cluster): readonly number[] => {
  const { members } = record(record(record(quorumOf(request)).status).returning);
  return (Array.isArray(members) ? members : []).flatMap((name) => ordinalOf(cluster.name, String(name)) ?? []);
};

/**
 * Whether the controller has observed the EtcdQuorum's latest generation. Until then its conditions describe an older
 * spec, and a pending change would appear to be complete.
 */
export const isAnswered = (quorum: EtcdQuorum | undefined): boolean => {
  const generation = record(record(quorum).metadata).generation;
  const observed = record(record(quorum).status).observedGeneration;
  return typeof generation !== 'number' || (typeof observed === 'number' && observed >= generation);
};

/**
 * Whether this cluster has ever finished bootstrapping. The initial members start together and only count once all of
 * them serve.
 */
export const hasExisted = (quorum: EtcdQuorum | undefined, cluster: Cluster): boolean => {
  const status = record(record(quorum).status);
  const phase = status.phase;
  if (phase === 'Pending' || phase === 'Bootstrapping') return false;
  return isText(status.clusterID) || isText(cluster.status.clusterID);
};

/**
 * Whether the cluster is bootstrapped, after which it holds data and some fields are immutable. The result is `unknown`
 * until the controller has written a status, because the cluster ID may have been lost. Callers then keep the existing
 * state.
 */
export const hasBootstrapped = (request: RunFunctionRequest, cluster: Cluster): 'yes' | 'no' | 'unknown' => {
  const quorum = quorumOf(request);
  const { clusterID, phase } = record(record(quorum).status);
  const members = standingMembers(request, cluster).map((member) => record(member.status).clusterID);
  const records = [clusterID, cluster.status.clusterID, ...members];
  if (records.some(isText)) return 'yes';
  return isText(phase) && !isDeleting(quorum) ? 'no' : 'unknown';
};

export const isText = (value: unknown): value is string => typeof value === 'string' && value !== '';

export const UNSETTLED_SECONDS = 5;
export const SETTLED_SECONDS = 60;
/** Crossplane's default resync interval. */
export const CALM_SECONDS = 3600;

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
  if (!isSettled || conditionOf(composite, 'Responsive')?.status === 'False') return UNSETTLED_SECONDS;
  const { calledAt } = request;
  if (calledAt === undefined) return SETTLED_SECONDS;
  const changes = [composite, ...reporting].flatMap(transitionsOf);
  return changes.every((at) => calledAt - at > BREAKER_OPEN_MS) ? CALM_SECONDS : SETTLED_SECONDS;
};

/** The response TTL for this cluster; see {@link secondsToNextCall}. */
export const ttlSeconds = (request: RunFunctionRequest, cluster: Cluster): number =>
  secondsToNextCall(request, isSettled(request, cluster), [quorumOf(request)]);

/** Whether the controller reports that the cluster matches its EtcdQuorum and no change is in progress. */
export const isSettled = (request: RunFunctionRequest, cluster: Cluster): boolean => {
  const quorum = quorumOf(request);
  if (quorum === undefined || isDeleting(quorum) || !isAnswered(quorum)) return false;
  const slots = slotsOf(request, cluster);
  if (slots.some(({ observed, required }) => observed === undefined || isDeleting(observed) || isDeleting(required))) {
    return false;
  }
  // A cluster with `replicas: 0` keeps its EtcdMembers and is never Ready, so its steady state is Paused.
  if (cluster.replicas === 0) return record(quorum.status).phase === 'Paused';
  return (
    slots.length === cluster.replicas &&
    record(quorum.spec).replicas === cluster.replicas &&
    record(quorum.spec).version === cluster.version &&
    isTrue(quorum, 'Ready') &&
    conditionOf(quorum, 'Progressing')?.status === 'False'
  );
};
