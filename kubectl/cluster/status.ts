/**
 * Builds the result of `status`. `-o json` prints these objects unchanged, and the text output adds nothing to them.
 * Scripts parse them, so fields may be added, but renaming or removing one requires a new {@link OUTPUT_VERSION}.
 */

import type { Pod } from 'kubernetes-types/core/v1.js';
import type { ArchiveStatus } from '../../api/backup/archive.ts';
import type { ConditionType } from '../../api/conditions.ts';
import type { EtcdCluster } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdMember } from '../../api/generated/etcdmember.gen.ts';
import type { EtcdQuorum, EtcdQuorumStatus } from '../../api/generated/etcdquorum.gen.ts';
import type { EtcdSnapshot } from '../../api/generated/etcdsnapshot.gen.ts';
import { LABELS, parseOrdinal } from '../../api/names.ts';
import { hasTrait } from '../../api/reason-traits.ts';
import type { Reason } from '../../api/reasons.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { type AdoptedMember, adoptedMembers, isAdoptedInPlace } from './adopted.ts';
import { isArchiveSuspended, observedArchive } from './archive.ts';
import { memberDetails } from './details.ts';
import {
  type Cause,
  type ClusterHealth,
  type Conditions,
  causeOf,
  evaluateHealth,
  mayFail,
  mergeConditions,
  type State,
  suspensionCause,
} from './health.ts';
import { ifKnown, missingIn, type NotShown, type ObservedCluster } from './observed.ts';
import { restoreRemarks } from './restore-remarks.ts';
import { lacksKey } from './stored.ts';
import { buildUserStatuses, type UserStatus } from './users.ts';

export const OUTPUT_VERSION = 'kubectl.etcd-operator.cozystack.io/v1';

export type MemberStatus = {
  readonly name: string;
  /** Absent if the member has no scheduled Pod, or if Pods could not be read. */
  readonly node?: string;
  readonly pod?: string;
  readonly role: 'Leader' | 'Voter' | 'Learner' | 'None';
  /** The phase of the EtcdMember. */
  readonly phase: string;
  readonly serving: boolean;
  /** Set for a member in the StatefulSet of a takeover. It has no EtcdMember, and `name` is that of its Pod. */
  readonly adopted?: true;
  /** Set for the extra member that votes while another one is replaced. */
  readonly standIn?: true;
  /** Set during a quorum loss if its etcd runs and has data. */
  readonly survivor?: true;
  readonly version?: string;
  readonly problem?: Cause;
};

/** `lastSuccessfulTime` is absent if there is no usable snapshot. */
export type Backup = {
  readonly lastSnapshot?: string;
  readonly lastSuccessfulTime?: string;
  /** When this snapshot last passed a restore test. */
  readonly provenTime?: string;
  /** Whether this snapshot is encrypted. */
  readonly encrypted?: boolean;
  readonly problem?: Cause;
};

export type Change = {
  readonly kind: string;
  readonly target?: string;
  readonly step?: string;
  readonly since?: string;
};

export type ClusterStatus = Pick<ClusterHealth, 'warnings' | 'needsUser'> & {
  readonly apiVersion: typeof OUTPUT_VERSION;
  readonly kind: 'ClusterStatus';
  readonly name: string;
  readonly namespace: string;
  readonly at: string;
  readonly state: State;
  readonly serving?: boolean;
  readonly sentence: string;
  readonly waitsFor?: Cause;
  /** The running version. */
  readonly version?: string;
  readonly wantedVersion?: string;
  readonly clusterID?: string;
  /** How many voters can fail before writes stop. */
  readonly mayFail?: number;
  /** Absent if they could not be read. */
  readonly members?: readonly MemberStatus[];
  readonly change?: Change;
  /** Whether the quorum survives the loss of a node or zone. Absent unless the operator has determined that. */
  readonly placement?: Cause & { readonly healthy: boolean };
  /** Set while `spec.suspend` is in effect, whatever the state. */
  readonly suspended?: true;
  /** Absent if the snapshots are unknown. */
  readonly backup?: Backup;
  /** Only with continuous backup. Empty until the archiver has reported. */
  readonly archive?: Partial<ArchiveStatus>;
  readonly archiveSuspended?: boolean;
  readonly certificates?: { readonly expireAt?: string; readonly problem?: Cause };
  /** What the members have been observed to require of clients. Absent if they require nothing. */
  readonly requires?: readonly ('mutual TLS' | 'authentication')[];
  /** Only with `spec.externalService`. */
  readonly external?: { readonly endpoint?: string; readonly problem?: Cause };
  readonly policies?: { readonly matched: readonly string[]; readonly problem?: Cause };
  /** The EtcdUsers that could be read, those with a problem first. Absent if there are none. */
  readonly users?: readonly UserStatus[];
  /** Other warnings, such as a way to bypass authentication. */
  readonly remarks: readonly Cause[];
  readonly notShown: readonly NotShown[];
};

const isPodReady = (pod: Pod): boolean =>
  pod.metadata?.deletionTimestamp === undefined &&
  pod.status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') === true;

const UNREPORTED: Reason = 'NotReported';

/**
 * The status reports the member as serving, but its Pod is not ready. The operator is either about to report that or
 * not running.
 */
const staleStatusCause = (podName: string, pod: Pod | undefined): Cause => ({
  reason: UNREPORTED,
  message: `Pod ${podName} ${pod === undefined ? 'does not exist' : 'is not ready'}, and the operator has not reported that yet`,
});

const isPodOf =
  (member: string) =>
  ({ metadata }: Pod): boolean =>
    metadata?.labels?.[LABELS.member] === member && metadata.deletionTimestamp === undefined;

const buildMemberStatus = (
  member: EtcdMember,
  pods: readonly Pod[] | undefined,
  leader: string | undefined,
  { surge, survivors = [] }: Partial<EtcdQuorumStatus> = {},
): MemberStatus => {
  const name = member.metadata.name ?? '';
  const { phase = 'Pending', version, isVoter } = member.status ?? {};
  // A new member has a Pod before its status names one.
  const podName = member.status?.podName ?? pods?.find(isPodOf(name))?.metadata?.name;
  const ready = member.status?.conditions?.find(({ type }) => type === 'Ready');
  const pod = pods?.find(({ metadata }) => metadata?.name === podName);
  const isRecorded = ready?.status === 'True';
  const isContradicted =
    isRecorded && pods !== undefined && podName !== undefined && (pod === undefined || !isPodReady(pod));
  const reported =
    ready === undefined || hasTrait(ready.reason, 'memberNormal')
      ? undefined
      : causeOf({ ...ready, details: memberDetails(member) });
  const problem = reported ?? (isContradicted ? staleStatusCause(podName, pod) : undefined);
  return {
    name,
    role: isVoter === true ? (leader === name ? 'Leader' : 'Voter') : phase === 'Learner' ? 'Learner' : 'None',
    phase,
    serving: isRecorded && !isContradicted,
    ...omitUndefined({ node: pod?.spec?.nodeName, pod: podName, version, problem }),
    ...(surge?.standIn === name && { standIn: true }),
    ...(survivors.some((entry) => entry.member === name && entry.source !== 'volume') && { survivor: true }),
  };
};

/** Members managed by another operator have no ordinal and sort last. */
const byOrdinal =
  (cluster: string) =>
  (a: MemberStatus, b: MemberStatus): number => {
    const [first, second] = [a, b].map(({ name }) => parseOrdinal(cluster, name) ?? Number.MAX_SAFE_INTEGER);
    return (first ?? 0) - (second ?? 0) || a.name.localeCompare(b.name);
  };

const buildAdoptedStatus = (
  { pod: name, ready, downSince }: AdoptedMember,
  pods: readonly Pod[] | undefined,
  leader: string | undefined,
  version: string | undefined,
): MemberStatus => {
  const pod = pods?.find(({ metadata }) => metadata?.name === name);
  const isPodDown = pods !== undefined && (pod === undefined || !isPodReady(pod));
  const down: Cause = {
    reason: 'OldMemberDown' satisfies Reason,
    message: isPodDown ? `its Pod is ${pod === undefined ? 'missing' : 'not ready'}` : 'it is not serving',
  };
  const failure = ready === true ? staleStatusCause(name, pod) : down;
  return {
    name,
    role: leader === name ? 'Leader' : 'Voter',
    phase: 'Voter',
    serving: ready === true && !isPodDown,
    adopted: true,
    pod: name,
    ...omitUndefined({
      node: pod?.spec?.nodeName,
      version,
      problem: isPodDown || downSince !== undefined ? failure : undefined,
    }),
  };
};

/** The operator's own members, then the adopted ones. Slots that stay empty because of an adoption are left out. */
const listMembers = (observed: ObservedCluster): readonly MemberStatus[] | undefined => {
  const slots = ifKnown(observed.members);
  if (slots === undefined) return undefined;
  const quorum = ifKnown(observed.quorum);
  const pods = ifKnown(observed.pods);
  const { leader, version } = quorum?.status ?? ifKnown(observed.etcdCluster)?.status ?? {};
  const adopted = adoptedMembers(quorum);
  // The Pods of a StatefulSet with the cluster's name have the same names as the EtcdMembers.
  const isLeaderAdopted =
    adopted.some(({ pod }) => pod === leader) &&
    !slots.some(({ metadata, status }) => metadata.name === leader && status?.isLeader === true);
  // A range such as 3.5.35-3.6.16 does not tell which member runs which version.
  const commonVersion = version?.includes('-') ? undefined : version;
  return [
    ...slots
      .map((member) => buildMemberStatus(member, pods, isLeaderAdopted ? undefined : leader, quorum?.status))
      .filter(({ pod }) => pod !== undefined || !isAdoptedInPlace(quorum))
      .sort(byOrdinal(observed.name)),
    ...adopted.map((member) => buildAdoptedStatus(member, pods, isLeaderAdopted ? leader : undefined, commonVersion)),
  ];
};

const adoptionRemark = ({ quorum }: ObservedCluster): Cause | undefined => {
  const { inPlace, statefulSet } = ifKnown(quorum)?.status?.takingOver ?? {};
  if (inPlace !== true || statefulSet === undefined) return undefined;
  return {
    reason: 'AdoptedInPlace' satisfies Reason,
    message: `the members run in StatefulSet ${statefulSet.name} until one fails or a spec change requires new Pods`,
  };
};

const buildPlacement = (conditions: Conditions): ClusterStatus['placement'] => {
  const found = conditions.get('PlacementHealthy');
  return found === undefined || found.status === 'Unknown'
    ? undefined
    : { ...causeOf(found), healthy: found.status === 'True' };
};

const currentChange = ({ quorum }: ObservedCluster): Change | undefined => {
  const { operation, caChange, restoring, bootstrap, clusterID } = ifKnown(quorum)?.status ?? {};
  if (operation !== undefined) {
    const { kind, target, step, since } = operation;
    return { kind, ...omitUndefined({ target, step, since }) };
  }
  if (restoring !== undefined) {
    return { kind: 'RestoreInPlace', target: restoring.restore, step: 'verifying', since: restoring.since };
  }
  if (caChange !== undefined)
    return { kind: 'CaChange', step: caChange.phase, ...omitUndefined({ since: caChange.since }) };
  return bootstrap !== undefined && clusterID === undefined
    ? { kind: 'Bootstrap', since: bootstrap.startedAt }
    : undefined;
};

/** Returns the condition as a problem if its status is `bad`. */
const conditionProblem = (
  conditions: Conditions,
  type: ConditionType<'EtcdCluster'>,
  bad: 'True' | 'False',
  ...harmless: readonly Reason[]
): Cause | undefined => {
  const found = conditions.get(type);
  return found?.status === bad && !harmless.some((reason) => reason === found.reason) ? causeOf(found) : undefined;
};

const buildExternalStatus = (
  etcdCluster: EtcdCluster | undefined,
  conditions: Conditions,
): ClusterStatus['external'] => {
  const found = conditions.get('ExternalServiceReady');
  if (found === undefined || found.reason === ('ExternalServiceNotConfigured' satisfies Reason)) return undefined;
  const problem = found.status === 'True' ? undefined : causeOf(found);
  return omitUndefined({ endpoint: etcdCluster?.status?.external?.endpoint, problem });
};

const takenAt = ({ status }: EtcdSnapshot): number => Date.parse(status?.completionTime ?? '');

/** The newest usable snapshot, whether scheduled or on demand. One that failed its restore test does not count. */
export const newestUsable = (snapshots: readonly EtcdSnapshot[]): EtcdSnapshot | undefined =>
  snapshots
    .filter(({ status }) => status?.phase === 'Complete' && status.proof?.result !== 'Failed')
    .sort((a, b) => takenAt(b) - takenAt(a))[0];

const buildBackupStatus = (
  observed: ObservedCluster,
  etcdCluster: EtcdCluster | undefined,
  conditions: Conditions,
): Backup | undefined => {
  const { snapshots } = observed;
  const problem = conditionProblem(conditions, 'BackupHealthy', 'False', 'BackupPending', 'ArchivePending');
  const { lastSuccessfulTime } = etcdCluster?.status?.backups ?? {};
  if (!snapshots.known) {
    return lastSuccessfulTime === undefined ? undefined : { lastSuccessfulTime, ...omitUndefined({ problem }) };
  }
  const newest = newestUsable(snapshots.value.filter((snapshot) => !lacksKey(snapshot, observed)));
  const proof = newest?.status?.proof;
  return omitUndefined({
    lastSnapshot: newest?.metadata.name,
    lastSuccessfulTime: newest?.status?.completionTime,
    encrypted: newest && newest.spec.destination.encryption !== undefined,
    provenTime: proof?.result === 'Passed' ? proof.time : undefined,
    problem,
  });
};

const enforcedProtections = (quorum: EtcdQuorum | undefined): ClusterStatus['requires'] => {
  const { conditions = [], authEnabled } = quorum?.status ?? {};
  const isEnforced = conditions.some(({ type, status }) => type === 'SecurityEnforced' && status === 'True');
  const protections = [
    ...(isEnforced && quorum?.spec.tls?.client?.mutual === true ? (['mutual TLS'] as const) : []),
    ...(authEnabled === true ? (['authentication'] as const) : []),
  ];
  return protections.length === 0 ? undefined : protections;
};

const addedFieldsRemark = ({ object, fields = [] }: { object?: string; fields?: string[] }): Cause => ({
  reason: 'FieldsAdded' satisfies Reason,
  message: `somebody else has added ${fields.join(', ')} to ${object}`,
});

const ORPHANED: Cause = {
  reason: 'Orphaned' satisfies Reason,
  message: 'the EtcdCluster was deleted and its members were kept; the operator no longer manages them',
};

/**
 * Finds a node whose failure would cause quorum loss, although the member count suggests that a failure is tolerated.
 */
const findSharedNode = (members: readonly MemberStatus[], spare: number | undefined): Cause | undefined => {
  const byNode = Map.groupBy(
    members.filter(({ serving, role }) => serving && role !== 'Learner'),
    ({ node }) => node,
  );
  for (const [node, sharing] of byNode) {
    if (node === undefined || spare === undefined || spare === 0 || sharing.length <= spare) continue;
    const names = sharing.map(({ name }) => name).join(', ');
    return {
      reason: 'SharedNode',
      message: `${names} run on the same node, ${node}: if it fails, the cluster loses quorum`,
    };
  }
  return undefined;
};

/**
 * The operator reports each member at once, but limits how often it writes the cluster's conditions. Those may therefore
 * still count on data that is gone.
 */
const withLostData = (cause: Cause | undefined, members: readonly MemberStatus[] = []): Cause | undefined => {
  const lost = members.filter(({ serving, problem }) => !serving && hasTrait(problem?.reason ?? '', 'dataLost'));
  if (cause?.details?.quorumMayReturn !== true || lost.length * 2 <= members.length) return cause;
  const { details: _, ...rest } = cause;
  const names = lost.map(({ name }) => name).join(', ');
  return { ...rest, message: `the data of ${names} is lost, and the operator has not reported its options yet` };
};

export const buildStatus = (observed: ObservedCluster): ClusterStatus => {
  const { name, namespace, now } = observed;
  const etcdCluster = ifKnown(observed.etcdCluster);
  const quorum = ifKnown(observed.quorum);
  const conditions = mergeConditions(etcdCluster, quorum);
  const { version, clusterID, certificatesExpireAt } = quorum?.status ?? etcdCluster?.status ?? {};
  const members = listMembers(observed);
  const unreported = (members ?? []).flatMap(({ problem }) => (problem?.reason === UNREPORTED ? [problem] : []));
  const healthInput = {
    name,
    etcdCluster,
    quorum,
    unreported,
    servingMembers: members?.filter((member) => member.serving).length,
  };
  const { state, serving, sentence, waitsFor: reported, warnings, needsUser } = evaluateHealth(healthInput);
  const waitsFor = withLostData(reported, members);
  const certificateProblem = conditionProblem(conditions, 'CertificatesValid', 'False', 'CaChanging');
  const policyProblem = conditionProblem(conditions, 'PolicyCompliant', 'False');
  const matched = etcdCluster?.status?.policy?.matched;
  const users = buildUserStatuses(observed.users?.items ?? []);
  const archive = observedArchive(observed);
  const suspension = suspensionCause(conditions);
  const remarks = [
    waitsFor?.reason === suspension?.reason ? undefined : suspension,
    adoptionRemark(observed),
    ...restoreRemarks(observed).map(({ remark }) => remark),
    observed.etcdCluster.known && etcdCluster === undefined ? ORPHANED : undefined,
    findSharedNode(members ?? [], mayFail(healthInput)) ?? conditionProblem(conditions, 'PlacementHealthy', 'False'),
    conditionProblem(conditions, 'Exposed', 'True'),
    ...(etcdCluster?.status?.addedFields ?? []).map(addedFieldsRemark),
  ].filter((remark) => remark !== undefined);
  return {
    apiVersion: OUTPUT_VERSION,
    kind: 'ClusterStatus',
    name,
    namespace,
    at: new Date(now).toISOString(),
    state,
    ...omitUndefined({ serving }),
    sentence,
    ...omitUndefined({
      waitsFor,
      warnings,
      needsUser,
      version,
      wantedVersion: etcdCluster?.spec.version ?? quorum?.spec.version,
      clusterID,
      mayFail: mayFail(healthInput),
    }),
    ...omitUndefined({
      members,
      change: currentChange(observed),
      placement: buildPlacement(conditions),
      suspended: suspension && (true as const),
      backup: buildBackupStatus(observed, etcdCluster, conditions),
      archive,
      archiveSuspended: isArchiveSuspended(observed) || undefined,
      certificates:
        certificatesExpireAt === undefined && certificateProblem === undefined
          ? undefined
          : omitUndefined({ expireAt: certificatesExpireAt, problem: certificateProblem }),
      requires: enforcedProtections(quorum),
      external: buildExternalStatus(etcdCluster, conditions),
      policies:
        matched === undefined && policyProblem === undefined
          ? undefined
          : { matched: matched ?? [], ...omitUndefined({ problem: policyProblem }) },
      users: users.length === 0 ? undefined : users,
    }),
    remarks,
    notShown: [
      ...missingIn([
        observed.etcdCluster,
        observed.quorum,
        observed.members,
        observed.pods,
        observed.snapshots,
        observed.restores,
        ...(archive === undefined || observed.schedule === undefined ? [] : [observed.schedule]),
      ]),
      ...(observed.users?.notShown ?? []),
    ],
  };
};
