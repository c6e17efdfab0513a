/** What advice may depend on besides a reason. A field is undefined if it is unknown. */

import { CREATION_ERRORS } from '../../api/creation-errors.ts';
import type { EtcdQuorumStatus } from '../../api/generated/etcdquorum.gen.ts';
import { LABELS, SEED_ROLE } from '../../api/names.ts';
import { hasTrait } from '../../api/reason-traits.ts';
import type { Reason } from '../../api/reasons.ts';
import { isMigrationPreparing } from '../cluster/adopted.ts';
import { isArchiveSuspended, isComparingVolumes, observedArchive } from '../cluster/archive.ts';
import type { Details } from '../cluster/details.ts';
import type { Cause, State } from '../cluster/health.ts';
import { ifKnown, type ObservedCluster } from '../cluster/observed.ts';
import type { ClusterStatus } from '../cluster/status.ts';

export type Situation = {
  readonly cluster: string;
  /** Whether the cluster serves clients. */
  readonly serving: boolean | undefined;
  readonly state?: State | undefined;
  /** The resource that composes the EtcdCluster, as kubectl names it. */
  readonly owner?: string | undefined;
  readonly replicas?: number | undefined;
  readonly isOnlyMember?: boolean | undefined;
  /** The running version, if the spec requests a different one. */
  readonly formerVersion?: string | undefined;
  readonly isBootstrapped?: boolean | undefined;
  /** Whether members of a previous etcd still vote. */
  readonly hasOldMembers?: boolean | undefined;
  /** Whether `kubectl etcd migrate` has created the EtcdCluster, and has yet to confirm the takeover. */
  readonly isMigrationPreparing?: boolean | undefined;
  /** The EtcdCluster's `status.takenNames`. */
  readonly takenNames?: readonly string[] | undefined;

  readonly usesCertManager?: boolean | undefined;

  /** `spec.resources.limits.memory` of the EtcdCluster. */
  readonly memoryLimit?: string | number | undefined;
  readonly isInMemory?: boolean | undefined;
  /** `spec.storage.size` of the EtcdCluster. */
  readonly volumeSize?: string | number | undefined;
  /** Set while a volume has not reached `volumeSize`. */
  readonly smallestVolumeSize?: string | undefined;
  /** The EtcdQuorum's `status.previousVolumes`. */
  readonly previousVolumes?: readonly string[] | undefined;

  /** Whether the cluster is still being created from `spec.bootstrap.restore`. */
  readonly isBootstrapRestore?: boolean | undefined;
  /** Whether a new cluster is reading its backup destination, or restoring what it found there. */
  readonly startsFromBackups?: boolean | undefined;
  /** Whether volumes that a backup tool has recreated are kept from serving until they match the backups. */
  readonly isComparingVolumes?: boolean | undefined;
  /** A Pod that is to read or restore a backup, but has no node or cannot get its image or Secrets. */
  readonly blockedSeedPod?: { readonly name: string; readonly isUnschedulable: boolean } | undefined;
  /** Whether the cluster has a continuous backup. */
  readonly hasArchive?: boolean | undefined;
  /** Whether backups have disappeared from the store. */
  readonly hasLostBackups?: boolean | undefined;

  /** False if every member that is down has a cause other than its node, or if most have lost their data. */
  readonly mayBeNodes?: boolean | undefined;
  /** Whether any member reports a problem. One that has restarted and then hangs does not. */
  readonly hasMemberProblems?: boolean | undefined;
  /** The member with the most data during a quorum loss, if `snapshot save` can read it. */
  readonly survivor?: string | undefined;
  /** Whether the operator knows of any survivor or backup during a quorum loss. */
  readonly hasDataToRecover?: boolean | undefined;

  /** The operator's machine-readable details. Advice never depends on the wording of a message. */
  readonly details?: Details | undefined;
  /** The member that has the problem, with its Pod and node. */
  readonly member?: string | undefined;
  readonly pod?: string | undefined;
  readonly node?: string | undefined;
};

const findOwner = ({ etcdCluster }: ObservedCluster): string | undefined => {
  const owner = ifKnown(etcdCluster)?.metadata.ownerReferences?.find(({ controller }) => controller === true);
  const name = owner && `${owner.kind.toLowerCase()}.${owner.apiVersion.split('/')[0]}/${owner.name}`;
  // The user pastes it into a shell.
  return /^[\w.-]+\/[\w.-]+$/.test(name ?? '') ? name : undefined;
};

/** These say that a member is down, but not why. */
const UNEXPLAINED: readonly string[] = ['NotReported', 'OldMemberDown'] satisfies Reason[];

export const isUnreachable = ({ reason }: Cause): boolean =>
  hasTrait(reason, 'memberUnreachable') || UNEXPLAINED.includes(reason);

const mayBeNodes = (troubles: readonly Cause[], members: number): boolean => {
  const lost = troubles.filter(({ reason }) => hasTrait(reason, 'dataLost')).length;
  return troubles.length === 0 || (lost * 2 <= members && troubles.some(isUnreachable));
};

/** What the search found takes precedence over spec.bootstrap.restore, which is not read until the search succeeds. */
const startsFromBackups = ({ quorum }: ObservedCluster): boolean => {
  const { spec, status: { clusterID, backupSearch: search } = {} } = ifKnown(quorum) ?? {};
  const usesSource =
    spec?.restore !== undefined && search !== undefined && (search.source ?? search.reason) === undefined;
  return clusterID === undefined && (search?.source !== undefined || (spec?.backup !== undefined && !usesSource));
};

/** Without quorum nobody can log in, so data that is only in memory needs a certificate if etcd requires a user. */
const findSurvivor = ({ quorum }: ObservedCluster): string | undefined => {
  const { spec, status } = ifKnown(quorum) ?? {};
  const [best] = status?.survivors ?? [];
  if (best === undefined || best.source === 'volume') return undefined;
  const isAdmitted = status?.authEnabled !== true || spec?.tls?.client?.mutual === true;
  return spec?.medium !== 'Memory' || (best.readable && isAdmitted) ? best.member : undefined;
};

const findBlockedSeedPod = ({ pods }: ObservedCluster): Situation['blockedSeedPod'] => {
  for (const { metadata: { name = '', labels } = {}, status = {} } of ifKnown(pods) ?? []) {
    if (labels?.[LABELS.role] !== SEED_ROLE) continue;
    const { conditions = [], initContainerStatuses = [], containerStatuses = [] } = status;
    const isUnschedulable = conditions.some(({ reason }) => reason === 'Unschedulable');
    const cannotBeCreated = [...initContainerStatuses, ...containerStatuses].some(({ state }) =>
      CREATION_ERRORS.has(state?.waiting?.reason),
    );
    if (isUnschedulable || cannotBeCreated) return { name, isUnschedulable };
  }
  return undefined;
};

const hasDataToRecover = ({ survivors = [], snapshots = [], archive }: Partial<EtcdQuorumStatus>): boolean =>
  survivors.length + snapshots.length > 0 || archive !== undefined;

/** The EtcdQuorum has what policies add to the spec, but lacks what has been rejected or postponed. */
const describeTls = (observed: ObservedCluster): Pick<Situation, 'usesCertManager'> => {
  const [etcdCluster, quorum] = [ifKnown(observed.etcdCluster), ifKnown(observed.quorum)];
  if (etcdCluster === undefined || quorum === undefined) return {};
  const { client, peer, managed = false } = etcdCluster.spec.tls ?? {};
  const effective = quorum.spec.tls ?? {};
  return {
    usesCertManager:
      managed ||
      (client?.certManager ?? peer?.certManager) !== undefined ||
      [effective.client, effective.peer].some((part) => part?.source === 'CertManager'),
  };
};

export const describeSituation = (
  observed: ObservedCluster,
  status: ClusterStatus,
  troubles: readonly Cause[],
): Situation => {
  const { name, state, serving, version, wantedVersion, clusterID, members = [] } = status;
  const [etcdCluster, quorum] = [ifKnown(observed.etcdCluster), ifKnown(observed.quorum)];
  return {
    cluster: name,
    state,
    serving,
    replicas: quorum?.spec.replicas ?? etcdCluster?.spec.replicas,
    isOnlyMember: members.length === 1,
    // During an upgrade the status lists both versions, as in 3.5.35-3.6.16.
    formerVersion: version === wantedVersion || version?.includes('-') ? undefined : version,
    isBootstrapped: clusterID !== undefined,
    hasOldMembers: (quorum?.status?.takingOver?.oldMembers.length ?? 0) > 0,
    isMigrationPreparing: isMigrationPreparing(etcdCluster),
    takenNames: etcdCluster?.status?.takenNames,
    ...describeTls(observed),
    memoryLimit: etcdCluster?.spec.resources?.limits?.memory,
    isInMemory: quorum && quorum.spec.medium === 'Memory',
    volumeSize: etcdCluster?.spec.storage?.size,
    smallestVolumeSize: etcdCluster?.status?.smallestVolumeSize,
    previousVolumes: quorum?.status?.previousVolumes,
    isBootstrapRestore: clusterID === undefined && quorum?.spec.restore !== undefined,
    startsFromBackups: startsFromBackups(observed),
    isComparingVolumes: isComparingVolumes(observed),
    blockedSeedPod: findBlockedSeedPod(observed),
    owner: findOwner(observed),
    hasArchive: observedArchive(observed) !== undefined && !isArchiveSuspended(observed),
    hasLostBackups: observedArchive(observed)?.lastLossTime !== undefined,
    mayBeNodes: mayBeNodes(troubles, members.length),
    hasMemberProblems: troubles.length > 0,
    survivor: findSurvivor(observed),
    hasDataToRecover: quorum?.status && hasDataToRecover(quorum.status),
  };
};
