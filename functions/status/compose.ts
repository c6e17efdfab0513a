/** The step `Status` writes the claim's status, conditions and readiness. It reads them from the EtcdQuorum only. */

import { type ConditionType, PROJECTED_CONDITIONS } from '../../api/conditions.ts';
import type { EtcdClusterStatus } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdQuorumStatus } from '../../api/generated/etcdquorum.gen.ts';
import { API_VERSION, memberSelector } from '../../api/names.ts';
import { present } from '../../api/present.ts';
import type { Reason } from '../../api/reasons.ts';
import { accepted, type Refusal } from '../composing/accepted.ts';
import { areMembersAsked } from '../composing/asked.ts';
import {
  type Cluster,
  clusterAsWritten,
  isNotBegun,
  parseCluster,
  policyVerdict,
  record,
} from '../composing/cluster.ts';
import { conditionOf, isTrue } from '../composing/conditions.ts';
import type { Compose, Condition, Ready, RunFunctionRequest, RunFunctionResponse } from '../composing/exchange.ts';
import { renderable, respond } from '../composing/response.ts';
import { hasExisted, isAnswered, isText, quorumOf, ttlSeconds, UNSETTLED_SECONDS } from '../composing/settling.ts';
import { isDeleting } from '../composing/slots.ts';
import { renderVersionOf } from '../composing/step-input.ts';

/** Without conditions: Crossplane writes those, from a separate list in the response. */
type ProjectedStatus = Omit<EtcdClusterStatus, 'conditions'>;

export const composeStatus: Compose = renderable((request) => {
  renderVersionOf(request);
  if (isNotBegun(request)) return notBegun(request, policyVerdict(request).refusal);
  const { etcdCluster: cluster, refusal } = accepted(request, parseCluster(request));
  const quorum = quorumOf(request);
  const { observedGeneration, ...projected } = projectedStatus(request, cluster);
  const reported = [
    acceptance(refusal, consentRefusal(request, cluster)),
    ...conditions(request, cluster).map((condition) => stalledBy(condition, refusal)),
  ];
  // After a change of the claim, the EtcdQuorum is still Ready from before until the runtime has seen the change.
  const ready = isTrue(quorum, 'Ready') && !isDeleting(quorum) && isAsked(request, cluster) ? 'True' : 'False';
  const judged = isJudged(request, reported, ready);
  const status = {
    ...projected,
    ...present({ observedGeneration: judged ? observedGeneration : cluster.status.observedGeneration }),
  };
  return respond(request, {
    // Without `ready` Crossplane derives it from all objects. It would wait for ever for an object that a platform team's own step
    // adds without a ready flag.
    composite: { resource: clusterWith(request, status), ready },
    conditions: reported,
    // The write of the conditions causes the next call, which writes `observedGeneration`. An open circuit breaker may drop that event.
    ttlSeconds: judged && isAsked(request, cluster) ? ttlSeconds(request, cluster) : UNSETTLED_SECONDS,
  });
});

/**
 * The claim as Crossplane shall apply it. Crossplane adds the conditions that it has read from its cache, which often lacks its own
 * last write. Old conditions would then come back, such as Ready=True in the middle of a change. With the `resourceVersion` of the
 * cached copy, the API server refuses that write, and Crossplane reads the claim again (see docs/design/architecture.md).
 */
const clusterWith = ({ observed, desired }: RunFunctionRequest, status: ProjectedStatus): object => {
  const before = record(desired?.composite?.resource);
  const { resourceVersion } = record(record(observed?.composite?.resource).metadata);
  return {
    apiVersion: API_VERSION,
    kind: 'EtcdCluster',
    ...before,
    ...present({ metadata: isText(resourceVersion) ? { ...record(before.metadata), resourceVersion } : undefined }),
    status: { ...record(before.status), ...status },
  };
};

/** The status of a new cluster that a policy refuses. No other step has made anything for it. */
export const notBegun = (request: RunFunctionRequest, refusal: Refusal | undefined): RunFunctionResponse => {
  const cluster = clusterAsWritten(request);
  const { reason = 'PolicyRefused', message = '' } = refusal ?? {};
  const no = (type: Condition['type']): Condition => ({ type, status: 'False', reason, message });
  return respond(request, {
    composite: {
      resource: clusterWith(request, {
        ...projectedStatus(request, cluster),
        ...present({ observedGeneration: cluster.generation }),
      }),
      ready: 'False',
    },
    conditions: [
      no('Accepted'),
      no('Available'),
      no('Progressing'),
      no('Degraded'),
      { ...no('Stalled'), status: 'True' },
    ],
    // Crossplane watches the EtcdPolicies, but its circuit breaker may drop the event of a correction.
    ttlSeconds: 60,
  });
};

/** The conditions by which programs judge whether a claim was carried out. */
const VERDICTS: readonly ConditionType[] = ['Accepted', 'Stalled'];

/**
 * Whether the claim already has the verdict on its present generation. Only then does it get the new `observedGeneration`, because
 * `kubectl wait`, Argo CD and Flux take the conditions for the answer to that generation. Those of the former one would call a change
 * finished before it begins, or accepted although it is refused.
 */
const isJudged = (request: RunFunctionRequest, conditions: readonly Condition[], ready: Ready): boolean => {
  const composite = request.observed?.composite?.resource;
  const available = conditionOf(composite, 'Available');
  // A new claim has no former conditions.
  if (available === undefined) return true;
  // A pause counts as finished, so a claim that resumes must not look paused.
  const isPaused = conditions.some(({ reason }) => reason === 'Paused');
  if (available.reason === 'Paused' && !isPaused) return false;
  if (ready !== 'True' && isTrue(composite, 'Ready')) return false;
  return conditions
    .filter(({ type }) => VERDICTS.includes(type))
    .every(({ type, status }) => conditionOf(composite, type)?.status === status);
};

/**
 * Why a consent to a recovery has no effect. Undefined if the recovery was carried out: the consent may stay in Git. While
 * quorum is lost, the runtime judges the consent.
 */
const consentRefusal = (request: RunFunctionRequest, cluster: Cluster): string | undefined => {
  const consent = cluster.spec.recovery;
  const status = quorumOf(request)?.status;
  if (consent === undefined || status?.phase === undefined) return undefined;
  if (status.phase === 'QuorumLost' || status.phase === 'Resuming') return undefined;
  const { clusterID } = consent;
  if ((status.recovered ?? []).some(({ lostClusterID }) => lostClusterID === clusterID)) return undefined;
  if (status.operation?.kind === 'RecoverQuorum') return undefined;
  return clusterID === status.clusterID
    ? 'spec.recovery consents to give up this cluster, but it has its quorum, so nothing is done; remove spec.recovery'
    : `spec.recovery names cluster ${clusterID}, but this cluster never had that ID, so nothing is done; remove spec.recovery`;
};

const acceptance = (refusal: Refusal | undefined, consent: string | undefined): Condition =>
  refusal === undefined
    ? consent === undefined
      ? { type: 'Accepted', status: 'True', reason: 'Accepted' satisfies Reason }
      : { type: 'Accepted', status: 'False', reason: 'RecoveryRefused' satisfies Reason, message: consent }
    : { type: 'Accepted', status: 'False', ...refusal };

/** A refused claim needs a person, so `Stalled` is True. Tools that follow kstatus then stop waiting. */
const stalledBy = (condition: Condition, refusal: Refusal | undefined): Condition =>
  refusal === undefined || condition.type !== 'Stalled' || condition.status === 'True'
    ? condition
    : { type: 'Stalled', status: 'True', ...refusal };

/** Returns all conditions on every call. Crossplane does not change a missing one, and after a FATAL result it is Unknown. */
const conditions = (request: RunFunctionRequest, cluster: Cluster): Condition[] => {
  const quorum = quorumOf(request);
  if (quorum?.status?.conditions === undefined) return unreported(hasExisted(undefined, cluster));
  return PROJECTED_CONDITIONS.map((type) => {
    const condition = conditionOf(quorum, type);
    if (condition === undefined)
      return { type, status: 'Unknown', reason: 'NotReported' satisfies Reason, message: WAITING };
    if (type === 'Progressing' && condition.status !== 'True' && !isAsked(request, cluster)) {
      return {
        type,
        status: 'True',
        reason: 'SpecChanged' satisfies Reason,
        message: 'The runtime has not seen the change yet.',
      };
    }
    const { status, reason, message } = condition;
    return { type, status, reason, ...(message === '' ? {} : { message }) };
  });
};

/** `crossplane resource trace` shows only the end of a message, so the next step comes last. */
const WAITING = 'Waiting for the runtime to act; if this stays, check the etcd-operator runtime Deployment.';

const unreported = (existed: boolean): Condition[] => {
  const reason: Reason = existed ? 'RecordLost' : 'Creating';
  const message = existed
    ? 'This cluster exists, but its EtcdQuorum has no status. Waiting for the runtime to write it again; if this stays, check the etcd-operator runtime Deployment.'
    : WAITING;
  return [
    // Members run without the status of the EtcdQuorum, so they may well serve: Unknown, not False.
    { type: 'Available', status: existed ? 'Unknown' : 'False', reason, message },
    { type: 'Progressing', status: 'True', reason, message },
    { type: 'Degraded', status: existed ? 'Unknown' : 'False', reason, message },
    { type: 'Stalled', status: 'False', reason, message },
  ];
};

/**
 * Whether the runtime's status is about the present claim: the EtcdQuorum and the EtcdMembers have the claim's values, and the
 * runtime has seen them. It has not in the call that changes the EtcdQuorum. Without this check, a change would look finished at once.
 */
const isAsked = (request: RunFunctionRequest, cluster: Cluster): boolean => {
  const quorum = quorumOf(request);
  const spec = record(quorum?.spec);
  return (
    isAnswered(quorum) &&
    spec.replicas === cluster.replicas &&
    spec.version === cluster.version &&
    areMembersAsked(request)
  );
};

const projectedStatus = (request: RunFunctionRequest, cluster: Cluster): ProjectedStatus => {
  const status = quorumOf(request)?.status;
  const observedGeneration = isAsked(request, cluster) ? cluster.generation : cluster.status.observedGeneration;
  const selector = Object.entries(memberSelector(cluster.name))
    .map(([key, value]) => `${key}=${value}`)
    .join(',');
  return {
    ...present({ observedGeneration }),
    selector,
    // Crossplane 2.4 confirms this request for managed resources only. For a claim, this call confirms it.
    ...present({ lastHandledReconcileAt: cluster.reconcileRequest }),
    ...(status?.phase === undefined ? lastKnown(cluster) : fromQuorum(status, cluster)),
    ...present({ oldMembers: oldMembersLeft(status, cluster) }),
  };
};

/**
 * While the EtcdQuorum has lost its record of the takeover, the last number stays. By it, the API server refuses to delete the members
 * that vote together with the old ones.
 */
const oldMembersLeft = (status: EtcdQuorumStatus | undefined, cluster: Cluster): number | undefined =>
  status?.takingOver?.oldMembers.length ??
  (cluster.spec.takeover === undefined ? undefined : cluster.status.oldMembers);

const fromQuorum = (status: EtcdQuorumStatus, cluster: Cluster): ProjectedStatus => {
  // The record may be from an earlier claim of this name. With its cluster ID, the new cluster would never be bootstrapped.
  const own = cluster.uid === '' || status.clusterUID === undefined || status.clusterUID === cluster.uid;
  const clusterID = (own ? status.clusterID : undefined) ?? cluster.status.clusterID;
  const lastRecovery = own ? status.recovered?.at(-1)?.lost?.message : undefined;
  return {
    ...present({ phase: status.phase, members: status.members }),
    readyMembers: status.readyMembers ?? 0,
    // The claim keeps the cluster ID, even if the EtcdQuorum has lost it: without any record, the cluster would be formed anew.
    ...present({ clusterID, version: status.version, leader: status.leader }),
    voters: status.voters?.length ?? 0,
    learners: status.learners?.length ?? 0,
    ...(status.caChange === undefined ? {} : { caChange: status.caChange.phase }),
    ...present({ certificatesExpireAt: status.certificatesExpireAt, authEnabled: status.authEnabled, lastRecovery }),
  };
};

/**
 * While the EtcdQuorum has no status, the state of the cluster is unknown. The last known values stay, and the conditions say
 * that they are old.
 * Zeros would be wrong: an autoscaler reads `readyMembers`.
 */
const lastKnown = (cluster: Cluster): ProjectedStatus => {
  if (!isText(cluster.status.clusterID)) {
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
