/**
 * Computes the EtcdQuorum status after each reconcile; member-report.ts does the same for each EtcdMember. Transient
 * states are not written, because every write counts against Crossplane's circuit-breaker budget for the EtcdCluster
 * (see docs/design/crossplane.md#circuit-breaker-and-write-budget).
 */

import type { ConditionType } from '../../../api/conditions.ts';
import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import { compareMinors, minorOf } from '../../../api/upgrade-path.ts';
import { equalJson } from '../../../api/util/equal-json.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { plainStatus } from '../../../api/util/plain-status.ts';
import { missingMembers } from '../bootstrap/foreign-members.ts';
import { previousVolumeNames } from '../bootstrap/previous-volumes.ts';
import { buildConditions, type ConditionValue, truncateMessage } from '../cluster/conditions.ts';
import type { ObservedQuorum } from '../cluster/observed.ts';
import { type ClusterState, isLeader } from '../cluster/state.ts';
import { volumesUsePeerTls } from '../members/peer-protocol.ts';
import type { Decision } from '../plan.ts';
import { rolloutRecords } from '../rollout/record.ts';
import { isPreparedFor, runningVersions } from '../rollout/restarts.ts';
import { currentRecord } from '../takeover/record.ts';
import { statefulSetMembers } from '../takeover/state/old-pods.ts';
import { smallestUnexpandedSize } from '../updates/volume-expansion.ts';
import { certificateStatus, certificatesCondition } from './certificate-report.ts';
import { databaseStatus } from './database.ts';
import { externalAccessStatus } from './external-access.ts';
import { buildLossStatus } from './loss.ts';
import { placementCondition } from './placement.ts';
import { quorumConditions } from './quorum-conditions.ts';
import { securityCondition } from './security.ts';
import { pickDetails, pickEssentials, pickStepFields, type ReportedFields } from './status-fields.ts';
import { buildStatusInput } from './status-input.ts';
import { unchangedVolumeClass } from './volume-class.ts';

/**
 * The lower minor version that every member's data has been prepared for. It is kept while a Pod is being recreated,
 * and cleared once all members run that version or the spec no longer requests it.
 */
const preparedMinor = (s: ClusterState, { spec, status }: ObservedQuorum): string | undefined => {
  const minor = minorOf(spec.version);
  const versions = s.occupied.flatMap(({ pod }) => (pod?.etcd.known === true ? [pod.etcd.value.version] : []));
  if (versions.length === s.occupied.length) {
    const ahead = versions.some((version) => compareMinors(version, spec.version) > 0);
    return ahead && isPreparedFor(s, spec.version) ? minor : undefined;
  }
  return status.downgradableTo === minor ? minor : undefined;
};

/** Names of the voters or the learners, or undefined if the member list is unknown. */
const listMemberNames = (s: ClusterState, learners: boolean): string[] | undefined =>
  s.observed.membership.known
    ? s.occupied.flatMap(({ entry, member }) =>
        entry.known && entry.value?.isLearner === learners ? [member.name] : [],
      )
    : undefined;

const buildStatus = (decision: Decision, quorum: ObservedQuorum): EtcdQuorumStatus => {
  const input = buildStatusInput(decision, quorum);
  const { s, holds, phase, replicas, serving } = input;
  const { step, rule, sketch } = decision;
  const { status: before, generation } = quorum;
  const leader =
    s.occupied.find((slot) => isLeader(s, slot))?.member.name ??
    statefulSetMembers(s).find(({ id }) => id === s.leaderID)?.name;
  const values: Partial<Record<ConditionType<'EtcdQuorum'>, ConditionValue>> = {
    ...quorumConditions(input),
    ...omitUndefined({
      CertificatesValid: certificatesCondition(s),
      SecurityEnforced: securityCondition(s),
      PlacementHealthy: placementCondition(input),
    }),
  };

  const { loss, survivors, snapshots, archive, furthest } = buildLossStatus(s, { isLost: phase === 'QuorumLost' });
  const missing = missingMembers(s);
  const reported: ReportedFields = {
    clusterID: s.clusterID,
    clusterUID: before.clusterUID ?? quorum.controllerUID,
    phase,
    members: `${serving}/${replicas}`,
    readyMembers: serving,
    version: runningVersions(s) ?? before.version,
    database: databaseStatus(s, before.database),
    downgradableTo: preparedMinor(s, quorum),
    smallestVolumeSize: smallestUnexpandedSize(s),
    volumeClass: unchangedVolumeClass(s),
    leader: phase === 'Paused' ? undefined : leader,
    voters: listMemberNames(s, false) ?? before.voters,
    learners: listMemberNames(s, true) ?? before.learners,
    missingMembers: missing.length === 0 ? undefined : [...missing],
    volumesUsePeerTLS: volumesUsePeerTls(s),
    previousVolumes: previousVolumeNames(s, [step, ...holds]),
    takingOver: currentRecord(s),
    ...rolloutRecords(s),
    loss,
    survivors,
    snapshots,
    archive,
    furthest,
    decision: {
      at: new Date(s.observed.now).toISOString(),
      rule,
      seen: sketch,
      next: truncateMessage('message' in step ? `${step.do}: ${step.message}` : step.do),
    },
    ...certificateStatus(s),
    externalAccess: externalAccessStatus(s),
    observedGeneration: generation,
    conditions: buildConditions(before.conditions, s.observed.now, generation, values),
    conditionDetails: Object.entries(values).flatMap(([type, { details }]) =>
      details === undefined ? [] : [{ type, ...details }],
    ),
  };
  return { ...pickStepFields(before), ...omitUndefined(reported) };
};

/** The fields whose change always justifies a write. */
const essentialFields = (status: EtcdQuorumStatus) => ({
  ...pickEssentials(status),
  caChange: status.caChange === undefined ? undefined : [status.caChange.phase, status.caChange.certificates],
  conditions: (status.conditions ?? []).map(({ type, status: value, reason }) => [type, value, reason] as const),
});

/** The fields whose change justifies a write once the cluster has bootstrapped. */
const detailFields = (status: EtcdQuorumStatus): unknown => ({
  ...pickDetails(status),
  // The revision changes with every write, so only its order of magnitude counts.
  takingOver: status.takingOver && { ...status.takingOver, revision: status.takingOver.revision?.length },
  // An absent list equals an empty one, so that an operator upgrade does not rewrite the status of healthy clusters.
  conditionDetails: status.conditionDetails ?? [],
  messages: (status.conditions ?? []).map(({ message }) => message),
});

/**
 * The fields of {@link essentialFields} that users or tools wait for, so that changes are written immediately. Two changes are
 * not urgent: a bootstrapping cluster reaching quorum before all members serve, and the generation change caused by the
 * controller writing the PodDisruptionBudget's name into the EtcdQuorum.
 */
const urgentFields = (status: EtcdQuorumStatus, isBootstrapping: boolean): unknown => {
  const { observedGeneration: _, conditions: all, ...rest } = essentialFields(status);
  return { ...rest, conditions: isBootstrapping ? all.filter(([type]) => type !== 'Available') : all };
};

/**
 * The status to write, or undefined if no write is needed. During bootstrap, counters and messages change with every
 * member and do not trigger a write on their own. An `urgent` change is written immediately, while others can be
 * batched.
 */
export const quorumStatus = (
  decision: Decision,
): { readonly status: EtcdQuorumStatus; readonly urgent: boolean } | undefined => {
  const { quorum } = decision.clusterState;
  if (quorum === undefined || quorum.deleting) return undefined;
  const before = quorum.status;
  const status = plainStatus(buildStatus(decision, quorum));
  if (!equalJson(essentialFields(status), essentialFields(before))) {
    const isBootstrapping = status.phase === 'Bootstrapping' && before.phase === 'Bootstrapping';
    return { status, urgent: !equalJson(urgentFields(status, isBootstrapping), urgentFields(before, isBootstrapping)) };
  }
  return status.phase === 'Bootstrapping' || equalJson(detailFields(status), detailFields(before))
    ? undefined
    : { status, urgent: false };
};
