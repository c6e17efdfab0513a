/**
 * The `Status` step derives the EtcdCluster's status, conditions and readiness from the EtcdQuorum. It also withholds
 * the objects of earlier steps whose names are taken, and reports those that are refused or cannot work.
 */

import { type ConditionType, PROJECTED_CONDITIONS } from '../../api/conditions.ts';
import type { EtcdCertificateSet } from '../../api/generated/etcdcertificateset.gen.ts';
import type { EtcdClusterStatus } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdQuorumStatus } from '../../api/generated/etcdquorum.gen.ts';
import { memberSelector, peerServiceName } from '../../api/names.ts';
import { takenNamesRefusal } from '../../api/ownership.ts';
import type { Reason } from '../../api/reasons.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { acceptSpec, type Refusal } from '../composing/accepted.ts';
import {
  asRecord,
  type Cluster,
  clusterAsWritten,
  getPolicyResult,
  isBlockedByPolicy,
  parseCluster,
} from '../composing/cluster.ts';
import {
  CERTIFICATES_KEY,
  hasFinishedBootstrap,
  hasObservedGeneration,
  isNonEmptyString,
  isOwnStatus,
  isSettled,
  observedQuorum,
  secondsToNextCall,
  UNSETTLED_SECONDS,
} from '../composing/cluster-state.ts';
import { findCondition, isConditionTrue, storedReady } from '../composing/conditions.ts';
import { areMembersUpToDate } from '../composing/members-up-to-date.ts';
import type { Compose, Condition, Ready, RunFunctionRequest, RunFunctionResponse } from '../composing/protocol.ts';
import { refusedObjects } from '../composing/refused-objects.ts';
import { handleRenderErrors, respond } from '../composing/response.ts';
import { hasMembers, isDeleting } from '../composing/slots.ts';
import { checkRenderVersion } from '../composing/step-input.ts';
import { checkNames, withNameCheck } from '../composing/taken-names.ts';
import { withResourceVersion } from './current-status.ts';
import { findObjectProblems } from './object-problems.ts';
import { withSources } from './sources.ts';
import { type Outcome, recordSpecChanges } from './spec-changes.ts';
import { findStall } from './stall.ts';

/** Excludes conditions, which Crossplane writes from a separate list in the response. */
type ProjectedStatus = Omit<EtcdClusterStatus, 'conditions'>;

export const composeStatus: Compose = handleRenderErrors((request) => {
  checkRenderVersion(request);
  if (isBlockedByPolicy(request)) return respondBlocked(request, getPolicyResult(request).refusal);
  const { etcdCluster: cluster, refusal } = acceptSpec(request, parseCluster(request));
  const names = checkNames(request, request.desired?.resources);
  const set = request.observed?.resources?.[CERTIFICATES_KEY]?.resource as EtcdCertificateSet | undefined;
  const takenNames = [...names.taken.values(), ...(set?.status?.takenNames ?? [])].toSorted();
  // A new cluster gets nothing, so that it can be renamed for free. One that may have data must stay repairable.
  const isNew =
    observedQuorum(request) === undefined &&
    !hasMembers(request, cluster) &&
    cluster.status.clusterID === undefined &&
    !inheritsName(cluster, takenNames);
  const conflict = takenNamesRefusal(takenNames, isNew);
  const details = conflict === undefined ? {} : { takenNames };
  const response =
    isNew && conflict !== undefined
      ? respondBlocked(request, conflict, details)
      : respondWithStatus(request, cluster, refusal ?? conflict, details);
  return withNameCheck(request, response, names, isNew);
});

/**
 * Whether the cluster takes over a StatefulSet of its own name, whose client Service is still in the way. The checks
 * must run before that Service is replaced.
 */
const inheritsName = ({ name, spec }: Cluster, takenNames: readonly string[]): boolean =>
  spec.takeover?.statefulSet === name &&
  spec.takeover.service !== name &&
  takenNames.every((taken) => taken === `Service/${peerServiceName(name)}`);

/** The status of an existing cluster whose spec a later step rejects. It replaces what this step has reported. */
export const respondRefused = (request: RunFunctionRequest, refusal: Refusal): RunFunctionResponse =>
  respondWithStatus(request, acceptSpec(request, parseCluster(request)).etcdCluster, refusal, {});

const respondWithStatus = (
  request: RunFunctionRequest,
  cluster: Cluster,
  refusal: Refusal | undefined,
  details: ProjectedStatus,
): RunFunctionResponse => {
  const quorum = observedQuorum(request);
  const now = request.calledAt ?? Number.NaN;
  const problems = findObjectProblems(request, cluster);
  const problem = problems.find(({ dueAt }) => dueAt === undefined || dueAt <= now);
  const unapplied: Refusal | undefined =
    problem?.reason === 'ObjectRefused'
      ? { reason: problem.reason, message: withSources(problem.message, problem.sources) }
      : undefined;
  const stall = findStall(request, cluster, refusal, problem);
  const refused = refusedObjects(request);
  const reported = [
    acceptedCondition(refusal ?? unapplied, ignoredRecoveryMessage(request, cluster)),
    ...conditions(request, cluster).map((condition) =>
      condition.type === 'Stalled' ? (stall?.condition ?? condition) : condition,
    ),
    ...placementCondition(request),
  ];
  // After a spec change, the EtcdQuorum keeps its old Ready=True until the controller has observed the change.
  const isServingSpec = isConditionTrue(quorum, 'Ready') && !isDeleting(quorum) && isStatusCurrent(request, cluster);
  // Members may all serve the last accepted spec, but `kubectl wait` must not succeed for a spec that was rejected.
  const ready = isServingSpec && stall === undefined ? 'True' : 'False';
  // The controller never observes a change that the API server refuses, so the refusal is its outcome.
  const hasOutcome = isStatusCurrent(request, cluster) || unapplied !== undefined;
  const isWritten = areConditionsCurrent(request, reported, ready);
  const isCurrent = hasOutcome && isWritten;
  const pollSeconds = secondsToNextCall(request, hasOutcome && isSettled(request, cluster), [quorum]);
  const status = {
    ...projectedStatus(request, cluster),
    ...details,
    ...recordSpecChanges(request, hasOutcome ? outcomeOf(reported, ready) : undefined),
    ...omitUndefined({
      observedGeneration: isCurrent ? cluster.generation : cluster.status.observedGeneration,
      stalledBy: stall?.stalledBy,
      refusedObjects: refused.length === 0 ? undefined : refused,
    }),
  };
  // No event announces that a deadline has passed, or that a refused object is due for another attempt.
  const secondsToDue = [
    ...problems.flatMap(({ dueAt }) => dueAt ?? []),
    ...refused.map(({ retryAt }) => Date.parse(retryAt)),
  ]
    .filter((time) => time > now)
    .map((time) => Math.ceil((time - now) / 1_000));
  return respond(request, {
    // Without `ready`, Crossplane derives readiness from all composed objects and would wait forever for one that a
    // custom step adds without a ready flag.
    composite: { resource: desiredCluster(request, status), ready },
    conditions: reported,
    // Writing the conditions triggers the next call, which writes `observedGeneration`. An open circuit breaker may
    // drop that event, hence the short TTL.
    ttlSeconds: Math.min(isWritten ? pollSeconds : UNSETTLED_SECONDS, ...secondsToDue),
  });
};

const outcomeOf = (conditions: readonly Condition[], ready: Ready): Outcome => {
  const stalled = conditions.find(({ type, status }) => type === 'Stalled' && status === 'True');
  if (stalled !== undefined) return { outcome: 'Failed', reason: stalled.reason };
  return ready === 'True' || conditions.some(({ reason }) => reason === 'Paused')
    ? { outcome: 'Applied' }
    : { outcome: 'InProgress' };
};

const desiredCluster = (request: RunFunctionRequest, status: ProjectedStatus): object => {
  const before = withResourceVersion(request);
  // A later step may replace the stall that this one has reported.
  const { stalledBy: _, ...earlier } = asRecord(before.status);
  return {
    ...before,
    status: { ...earlier, ...status },
  };
};

/** The status of a new cluster that is rejected, and for which nothing is composed. */
export const respondBlocked = (
  request: RunFunctionRequest,
  refusal: Refusal | undefined,
  details: ProjectedStatus = {},
): RunFunctionResponse => {
  const cluster = clusterAsWritten(request);
  const { reason = 'PolicyRefused', message = '' } = refusal ?? {};
  const falseCondition = (type: Condition['type']): Condition => ({ type, status: 'False', reason, message });
  return respond(request, {
    composite: {
      resource: desiredCluster(request, {
        ...projectedStatus(request, cluster),
        ...details,
        ...recordSpecChanges(request, { outcome: 'Failed', reason }),
        ...omitUndefined({ observedGeneration: cluster.generation }),
      }),
      ready: 'False',
    },
    conditions: [
      falseCondition('Accepted'),
      falseCondition('Available'),
      falseCondition('Progressing'),
      falseCondition('Degraded'),
      { ...falseCondition('Stalled'), status: 'True' },
    ],
    // Crossplane watches the EtcdPolicies, but its circuit breaker may drop the event for a corrected policy.
    ttlSeconds: 60,
  });
};

/** The conditions that tools use to determine whether a spec was applied. */
const OUTCOME_CONDITIONS: readonly ConditionType[] = ['Accepted', 'Stalled'];

/**
 * Whether the EtcdCluster's conditions already reflect its current generation. `observedGeneration` only advances then,
 * because `kubectl wait`, Argo CD and Flux attribute the conditions to that generation. Stale conditions would report a
 * change as complete before it starts, or as accepted although it was rejected.
 */
const areConditionsCurrent = (request: RunFunctionRequest, conditions: readonly Condition[], ready: Ready): boolean => {
  const composite = request.observed?.composite?.resource;
  // Crossplane writes the conditions of all steps at once, and records the generation in its own. This also covers the
  // conditions that this step cannot see, such as BackupHealthy.
  const written = storedReady(composite)?.observedGeneration;
  if (written !== undefined && written !== asRecord(asRecord(composite).metadata).generation) return false;
  const available = findCondition(composite, 'Available');
  // A new EtcdCluster has no stale conditions.
  if (available === undefined) return true;
  // Paused counts as complete, so a resuming cluster must not still appear paused.
  const isPaused = conditions.some(({ reason }) => reason === 'Paused');
  if (available.reason === 'Paused' && !isPaused) return false;
  if (ready !== 'True' && isConditionTrue(composite, 'Ready')) return false;
  return conditions
    .filter(({ type }) => OUTCOME_CONDITIONS.includes(type))
    .every(({ type, status }) => findCondition(composite, type)?.status === status);
};

/**
 * Why `spec.recovery` has no effect. Undefined once the recovery has been performed, so that the field can stay in Git,
 * and while quorum is lost, when the controller validates it.
 */
const ignoredRecoveryMessage = (request: RunFunctionRequest, cluster: Cluster): string | undefined => {
  const recovery = cluster.spec.recovery;
  const status = observedQuorum(request)?.status;
  if (recovery === undefined || status?.phase === undefined) return undefined;
  if (status.phase === 'QuorumLost' || status.phase === 'Resuming') return undefined;
  const { clusterID } = recovery;
  if ((status.recovered ?? []).some(({ lostClusterID }) => lostClusterID === clusterID)) return undefined;
  if (status.operation?.kind === 'RecoverQuorum') return undefined;
  return clusterID === status.clusterID
    ? 'spec.recovery is ignored because this cluster has quorum; remove spec.recovery'
    : `spec.recovery is ignored because this cluster never had the ID ${clusterID}; remove spec.recovery`;
};

const acceptedCondition = (refusal: Refusal | undefined, recovery: string | undefined): Condition =>
  refusal === undefined
    ? recovery === undefined
      ? { type: 'Accepted', status: 'True', reason: 'Accepted' satisfies Reason }
      : { type: 'Accepted', status: 'False', reason: 'RecoveryRefused' satisfies Reason, message: recovery }
    : { type: 'Accepted', status: 'False', ...refusal };

/**
 * Returns every condition on every call, because Crossplane leaves an omitted one unchanged, and a fatal result sets it
 * to Unknown.
 */
const conditions = (request: RunFunctionRequest, cluster: Cluster): Condition[] => {
  const quorum = observedQuorum(request);
  if (quorum?.status?.conditions === undefined) return pendingConditions(hasFinishedBootstrap(undefined, cluster));
  return PROJECTED_CONDITIONS.map((type) => {
    const condition = findCondition(quorum, type);
    if (condition === undefined)
      return { type, status: 'Unknown', reason: 'NotReported' satisfies Reason, message: WAITING };
    if (type === 'Progressing' && condition.status !== 'True' && !isStatusCurrent(request, cluster)) {
      return {
        type,
        status: 'True',
        reason: 'SpecChanged' satisfies Reason,
        message: 'The operator has not observed the change yet.',
      };
    }
    const details = quorum.status?.conditionDetails?.find((entry) => entry.type === type);
    const { status, reason } = condition;
    const message = details?.steadyMessage ?? condition.message;
    return { type, status, reason, ...(message === '' ? {} : { message }) };
  });
};

/** Crossplane never removes a condition, so one that the EtcdQuorum no longer has becomes Unknown. */
const placementCondition = (request: RunFunctionRequest): Condition[] => {
  const type = 'PlacementHealthy';
  const reported = findCondition(observedQuorum(request), type);
  if (reported !== undefined) {
    const { status, reason, message } = reported;
    return [{ type, status, reason, ...omitUndefined({ message }) }];
  }
  if (findCondition(request.observed?.composite?.resource, type) === undefined) return [];
  const message = 'Placement is evaluated once three or more members are running.';
  return [{ type, status: 'Unknown', reason: 'PlacementUnknown' satisfies Reason, message }];
};

/** `crossplane resource trace` shows only the end of a message, so the next step comes last. */
const WAITING = 'Waiting for the operator; if this persists, check the etcd-operator-runtime Deployment.';

const pendingConditions = (existed: boolean): Condition[] => {
  const reason: Reason = existed ? 'RecordLost' : 'Creating';
  const message = existed
    ? 'This cluster exists, but its EtcdQuorum has no status. Waiting for the operator to rebuild it; if this persists, check the etcd-operator-runtime Deployment.'
    : WAITING;
  return [
    // Members do not need the EtcdQuorum's status and may still be serving, so this is Unknown rather than False.
    { type: 'Available', status: existed ? 'Unknown' : 'False', reason, message },
    { type: 'Progressing', status: 'True', reason, message },
    { type: 'Degraded', status: existed ? 'Unknown' : 'False', reason, message },
    { type: 'Stalled', status: 'False', reason, message },
  ];
};

/**
 * Whether the controller's status reflects the current spec: the EtcdQuorum and EtcdMembers have the desired values and
 * the controller has observed them. That is never the case in the call that changes the EtcdQuorum, so a change cannot
 * appear complete immediately.
 */
const isStatusCurrent = (request: RunFunctionRequest, cluster: Cluster): boolean => {
  const quorum = observedQuorum(request);
  const spec = asRecord(quorum?.spec);
  return (
    hasObservedGeneration(quorum) &&
    spec.replicas === cluster.replicas &&
    spec.version === cluster.version &&
    spec.suspend === cluster.spec.suspend &&
    areMembersUpToDate(request)
  );
};

const projectedStatus = (request: RunFunctionRequest, cluster: Cluster): ProjectedStatus => {
  const status = observedQuorum(request)?.status;
  const selector = Object.entries(memberSelector(cluster.name))
    .map(([key, value]) => `${key}=${value}`)
    .join(',');
  return {
    selector,
    // Crossplane 2.4 only acknowledges reconcile requests for managed resources, so this step does it instead.
    ...omitUndefined({ lastHandledReconcileAt: cluster.reconcileRequest }),
    ...(status?.phase === undefined ? lastKnownStatus(cluster) : fromQuorum(status, cluster)),
    ...omitUndefined({ oldMembers: oldMembersLeft(status, cluster) }),
  };
};

/**
 * Keeps the last known count while the EtcdQuorum has lost its takeover status. The API server relies on it to block
 * deletion while the new members share a quorum with the old ones.
 */
const oldMembersLeft = (status: EtcdQuorumStatus | undefined, cluster: Cluster): number | undefined =>
  status?.takingOver?.oldMembers.length ??
  (cluster.spec.takeover === undefined ? undefined : cluster.status.oldMembers);

const fromQuorum = (status: EtcdQuorumStatus, cluster: Cluster): ProjectedStatus => {
  // The cluster ID of an earlier EtcdCluster would prevent the new one from bootstrapping.
  const isOwn = isOwnStatus(status, cluster.uid);
  const clusterID = (isOwn ? status.clusterID : undefined) ?? cluster.status.clusterID;
  const lastRecovery = isOwn ? status.recovered?.at(-1)?.lost?.message : undefined;
  return {
    ...omitUndefined({ phase: status.phase, members: status.members }),
    readyMembers: status.readyMembers ?? 0,
    // Keep the cluster ID even if the EtcdQuorum has lost it, or the cluster could be bootstrapped again.
    ...omitUndefined({ clusterID, version: status.version, leader: status.leader }),
    voters: status.voters?.length ?? 0,
    learners: status.learners?.length ?? 0,
    ...(status.caChange === undefined ? {} : { caChange: status.caChange.phase }),
    ...omitUndefined({
      certificatesExpireAt: status.certificatesExpireAt,
      smallestVolumeSize: isOwn ? status.smallestVolumeSize : undefined,
      database: isOwn ? status.database : undefined,
      growth: isOwn ? status.growth : undefined,
      authEnabled: status.authEnabled,
      lastRecovery,
    }),
  };
};

/**
 * While the EtcdQuorum has no status, keeps the last known values and lets the conditions report that they are stale.
 * Zeros would be wrong, because autoscalers read `readyMembers`.
 */
const lastKnownStatus = (cluster: Cluster): ProjectedStatus => {
  if (!isNonEmptyString(cluster.status.clusterID)) {
    return { phase: 'Pending', members: `0/${cluster.replicas}`, readyMembers: 0, voters: 0, learners: 0 };
  }
  const { phase, members, readyMembers, clusterID, version, leader, voters, learners } = cluster.status;
  const { certificatesExpireAt, authEnabled, lastRecovery } = cluster.status;
  const known = { phase, members, readyMembers, clusterID, version, leader, voters, learners };
  return Object.fromEntries(
    Object.entries({ ...known, certificatesExpireAt, authEnabled, lastRecovery }).filter(
      ([, value]) => value !== undefined,
    ),
  );
};
