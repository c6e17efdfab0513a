/**
 * Derives the state that rules work with from the raw observations, with one classified slot per EtcdMember. Nothing in
 * this file decides what to do.
 */

import { hasPeerURL, incarnationName, seedPodNameFor } from '../../../api/names.ts';
import type { EtcdMember } from '../../ports/etcd.ts';
import { assignRevisions } from '../rollout/state/assignment.ts';
import { withAdvancedRevision } from '../rollout/state/current-revision.ts';
import { findMetadataChange, type MetadataChange } from '../rollout/state/metadata-change.ts';
import type { Rollout } from '../rollout/state/rollout.ts';
import { findRollout } from '../rollout/state/rollout.ts';
import type { Fact } from './fact.ts';
import { known, knownOr, unknown } from './fact.ts';
import type { Observed, ObservedMember, ObservedPod, ObservedQuorum, ObservedVolume } from './observed.ts';
import { currentSeeding } from './seeding-view.ts';
import { type CertificateRole, type Trust, trustBundle, trustedCAs } from './trust.ts';

/** Whether a running member has the data that it is expected to have. */
export type Identity =
  /** etcd is not running, is not responding, or has not caught up far enough to be checked. */
  | { readonly is: 'unknown'; readonly why: string }
  /** The cluster ID and member ID are as expected, and the revision is not below the recorded one. */
  | { readonly is: 'verified' }
  | {
      readonly is: 'foreign';
      readonly reason: 'ForeignData' | 'ForeignIdentity' | 'RevisionTooLow';
      readonly why: string;
    };

export type Slot = {
  /** Its spec and hashes are those for its next Pod, which may be the current revision's. See rollout/state. */
  readonly member: ObservedMember;
  /** Token of the current incarnation. Undefined while the slot is empty. */
  readonly incarnation: string | undefined;
  readonly pod: ObservedPod | undefined;
  readonly volume: ObservedVolume | undefined;
  /** Whether the spec currently requests in-memory storage. */
  readonly wantsMemoryStorage: boolean;
  /** Whether the current Pod's data is lost when it terminates. The spec may have changed to another medium since. */
  readonly hasMemoryStorage: boolean;
  /** Its entry in etcd's member list. Unknown without a quorum. */
  readonly entry: Fact<EtcdMember | undefined>;
  /** The member ID that its etcd must have: the recorded one, or the one that etcd lists for its name. */
  readonly memberID: string | undefined;
  readonly identity: Identity;
  /** Whether its Pod is ready and was labelled for clients after its identity was verified for this container start. */
  readonly serving: boolean;
  /** Pods and volumes in the slot that do not belong to the current incarnation. */
  readonly strayPods: readonly ObservedPod[];
  readonly strayVolumes: readonly ObservedVolume[];
  /** Volumes of a former cluster that a recovery or restore has replaced. They no longer belong to the member. */
  readonly lostVolumes: readonly ObservedVolume[];
  /** The Pod and volume in which an EtcdRestore prepares data while the member in this slot keeps running. */
  readonly prepared: { readonly pods: readonly ObservedPod[]; readonly volumes: readonly ObservedVolume[] };
};

export type ClusterState = {
  readonly observed: Observed;
  readonly quorum: ObservedQuorum | undefined;
  /** etcd's cluster ID. Undefined if no record has one, which means that the cluster has never existed. */
  readonly clusterID: string | undefined;
  readonly slots: readonly Slot[];
  /** Slots that are not empty. */
  readonly occupied: readonly Slot[];
  readonly leaderID: string | undefined;
  /** The CAs that a member must trust if it starts now. */
  readonly trust: Trust;
  /** Undefined if the spec needs no other Pods than the current revision, or if none has been recorded yet. */
  readonly rollout: Rollout | undefined;
  /** Undefined unless the Pods' labels or annotations have changed. */
  readonly metadataChange?: MetadataChange | undefined;
};

/** The EtcdQuorum, which holds the controller's records, exists. */
export type Recorded = ClusterState & { readonly quorum: ObservedQuorum };

/** No record has a cluster ID, so this cluster has never existed. */
export type Unbootstrapped = Recorded & { readonly clusterID: undefined };

/** etcd's cluster ID is recorded. From then on, the controller repairs the cluster and never bootstraps it again. */
export type Bootstrapped = Recorded & { readonly clusterID: string };

/** A majority has confirmed the member list. */
export type Listed = Bootstrapped & { readonly observed: { readonly membership: { readonly known: true } } };

/** No majority has confirmed the member list. */
export type Unlisted = Bootstrapped & { readonly observed: { readonly membership: { readonly known: false } } };

export const isRecorded = (s: ClusterState): s is Recorded => s.quorum !== undefined;
export const isUnbootstrapped = (s: ClusterState): s is Unbootstrapped => isRecorded(s) && s.clusterID === undefined;
export const isBootstrapped = (s: ClusterState): s is Bootstrapped => isRecorded(s) && s.clusterID !== undefined;
export const isListed = (s: ClusterState): s is Listed => isBootstrapped(s) && s.observed.membership.known;
export const isUnlisted = (s: ClusterState): s is Unlisted => isBootstrapped(s) && !s.observed.membership.known;

export const isSuspended = (s: ClusterState): boolean => s.quorum?.spec.suspend === true;

/** The most frequent value. Ties go to the smallest, so that the order of the records does not matter. */
const mostFrequent = (records: readonly (string | undefined)[]): string | undefined => {
  const counts = new Map<string, number>();
  for (const id of records) if (id !== undefined && id !== '') counts.set(id, (counts.get(id) ?? 0) + 1);
  return [...counts].toSorted(([a, m], [b, n]) => n - m || (a < b ? -1 : 1))[0]?.[0];
};

/**
 * Any one record of the cluster ID is enough, because Crossplane recreates a deleted EtcdQuorum with an empty status,
 * which must not be mistaken for a new cluster. If records conflict, the EtcdQuorum takes precedence, followed by the
 * copy in the EtcdCluster. Members and volumes come last because their records may predate a recovery.
 */
const resolveClusterID = (observed: Observed): string | undefined => {
  const recorded = mostFrequent([observed.quorum?.status.clusterID]);
  if (recorded !== undefined) return recorded;
  const { etcdCluster } = observed;
  const members = membersWithValidRecords(observed);
  const volumes = members.flatMap((member) => member.volumes);
  const copy =
    mostFrequent([etcdCluster.known && etcdCluster.value.exists ? etcdCluster.value.clusterID : undefined]) ??
    mostFrequent(members.map(({ status }) => status.clusterID));
  return copy === undefined ? newestClusterID(volumes) : (findSuccessor(copy, volumes) ?? copy);
};

/**
 * The cluster that has replaced this one and served clients, which the copies of the ID show only some time later.
 * Returning to the replaced cluster would lose those writes.
 */
const findSuccessor = (clusterID: string, volumes: readonly ObservedVolume[]): string | undefined => {
  const { clusterUID } = volumes.find((volume) => volume.clusterID === clusterID) ?? {};
  return clusterUID === undefined
    ? undefined
    : newestClusterID(volumes.filter((volume) => volume.clusterUID === clusterUID));
};

/** Whether the volumes show that the current cluster has replaced the one on this volume, even if no record does. */
export const isReplacedVolume = ({ observed, clusterID }: ClusterState, volume: ObservedVolume): boolean =>
  volume.clusterID !== undefined &&
  volume.clusterID !== clusterID &&
  findSuccessor(
    volume.clusterID,
    observed.members.flatMap(({ volumes }) => volumes),
  ) === clusterID;

/**
 * A recovery or restore raises the revision and keeps the volumes of the cluster that it replaces for a while, so those
 * can be the majority.
 */
const newestClusterID = (volumes: readonly ObservedVolume[]): string | undefined => {
  const served = volumes.filter(({ clusterID }) => clusterID !== undefined);
  const newest = served.filter((volume) =>
    served.every((other) => (other.revisionFloor ?? 0n) <= (volume.revisionFloor ?? 0n)),
  );
  return mostFrequent(newest.map(({ clusterID }) => clusterID));
};

/**
 * The members whose recorded cluster ID counts. This excludes members that are being deleted with an earlier
 * EtcdCluster of the same name, or the new one would inherit the ID of a cluster whose data is being deleted.
 */
const membersWithValidRecords = ({ members, quorum }: Observed): readonly ObservedMember[] =>
  members.filter(
    ({ deleting, firstClusterUID }) =>
      !deleting ||
      firstClusterUID === undefined ||
      quorum?.controllerUID === undefined ||
      firstClusterUID === quorum.controllerUID,
  );

const without = <T>(all: readonly T[], some: readonly T[]): readonly T[] => all.filter((item) => !some.includes(item));

const only = <T>(values: readonly T[]): T | undefined => (new Set(values).size === 1 ? values[0] : undefined);

/**
 * The token, if this member list entry is an incarnation of `member`. Until its first start, an entry has a peer URL
 * but no name.
 */
const tokenOf = (observed: Observed, member: string, { name, peerURLs }: EtcdMember): string | undefined => {
  const prefix = `${member}-`;
  const token = [name, ...peerURLs.map((url) => /^https?:\/\/([^.:/]+)/.exec(url)?.[1] ?? '')]
    .filter((own) => own.startsWith(prefix))
    .map((own) => own.slice(prefix.length))
    .find((own) => /^[a-z0-9]{5}$/.test(own));
  if (token === undefined) return undefined;
  const own = incarnationName(member, token);
  return name === own || hasPeerURL(peerURLs, observed.cluster, observed.namespace, own) ? token : undefined;
};

/**
 * Resolves the current incarnation of a slot, in order of precedence:
 *
 * - The incarnation that the operation in progress creates or replaces.
 * - Before bootstrap, the one in the recorded attempt, since the member's own record may be from an abandoned attempt.
 * - With a quorum, the one in the member's record, unless etcd lists only a different incarnation of this slot.
 * - Without a quorum, the newest incarnation if its Pod exists, since the member's record is written later.
 * - Failing that, the one whose volume has served this cluster, so that no restore without a record is started again.
 * - Failing that, the newest one if its volume exists.
 * - Failing that, the one in the member's record, or else the only one that has a Pod or volume.
 * - If a recovery or restore has lost its record and left a second one, the one that has served.
 */
const resolveIncarnation = (
  observed: Observed,
  member: ObservedMember,
  clusterID: string | undefined,
): string | undefined => {
  const { operation, bootstrap } = observed.quorum?.status ?? {};
  if (operation?.kind === 'AddMember' && operation.target === member.name) return operation.incarnation;
  const seeding = currentSeeding(observed.quorum?.status);
  if (seeding?.target === member.name) {
    if (seeding.ownsSlot) return seeding.incarnation;
    if (seeding.kind === 'RecoverQuorum') return seeding.replaces;
  }
  if (clusterID === undefined) {
    const attempted = bootstrap?.members.find(({ name }) => name === member.name)?.incarnation;
    if (attempted !== undefined) return attempted;
  }
  // An emptied slot has no recorded incarnation, not even while the next one is starting.
  const { incarnation: recorded, memberID } = member.status;
  if (observed.membership.known) {
    const { members } = observed.membership.value;
    const tokens = members.flatMap((entry) => tokenOf(observed, member.name, entry) ?? []);
    if (recorded === undefined) return only(tokens);
    const listed = tokens.includes(recorded) || members.some(({ id }) => id === memberID);
    return listed ? recorded : (only(tokens) ?? recorded);
  }
  const existing = [...member.pods, ...member.volumes];
  const begun = existing.find(({ name }) => name === member.recordedPod)?.incarnation;
  const onlyOf = (objects: typeof existing): string | undefined =>
    only(objects.filter(({ deleting }) => !deleting).map((object) => object.incarnation));
  const served = member.volumes.filter((volume) => volume.memberID !== undefined);
  const own = onlyOf(served.filter((volume) => volume.clusterID === clusterID));
  const started = member.pods.find(({ name }) => name === member.recordedPod)?.incarnation;
  return started ?? own ?? begun ?? recorded ?? onlyOf(existing) ?? onlyOf(served);
};

const verifyIdentity = (
  pod: ObservedPod | undefined,
  volume: ObservedVolume | undefined,
  slot: {
    readonly clusterID: string | undefined;
    readonly memberID: string | undefined;
  },
): Identity => {
  if (pod === undefined) return { is: 'unknown', why: 'no Pod' };
  if (pod.container.state !== 'running') return { is: 'unknown', why: 'etcd is not running' };
  if (!pod.etcd.known) return { is: 'unknown', why: pod.etcd.why };
  const response = pod.etcd.value;
  if (slot.clusterID === undefined) return { is: 'unknown', why: 'the cluster is not bootstrapped yet' };
  if (response.clusterId !== slot.clusterID) {
    return {
      is: 'foreign',
      reason: 'ForeignData',
      why: `${pod.name} has the data of cluster ${response.clusterId}, expected ${slot.clusterID}`,
    };
  }
  if (slot.memberID === undefined) return { is: 'unknown', why: 'its member ID is not known yet' };
  if (response.memberId !== slot.memberID) {
    return {
      is: 'foreign',
      reason: 'ForeignIdentity',
      why: `${pod.name} runs as member ${response.memberId}, expected ${slot.memberID}`,
    };
  }
  const floor = volume?.revisionFloor;
  if (floor !== undefined && response.revision < floor) {
    // A member's revision is temporarily too low while it replays its log. Only on a ready member, which has applied
    // everything that its leader had committed, does a low revision indicate data loss.
    return pod.ready && response.leaderId !== undefined
      ? {
          is: 'foreign',
          reason: 'RevisionTooLow',
          why: `${pod.name} is at revision ${response.revision}, but had already reached ${floor}`,
        }
      : { is: 'unknown', why: `at revision ${response.revision}, expected at least ${floor}` };
  }
  if (response.leaderId === undefined) return { is: 'unknown', why: 'it has no leader' };
  return { is: 'verified' };
};

/**
 * Whether a volume belongs to a former cluster that a recovery or restore has replaced, judging by its cluster ID
 * annotation. Such a volume may hold the only copy of some data, and it interferes with no member because every
 * incarnation has its own. If the record of the recovery was lost too, a member's recorded volume is never classified
 * this way.
 */
const isFromFormerCluster = (
  observed: Observed,
  { status }: ObservedMember,
  volume: ObservedVolume,
  clusterID: string | undefined,
): boolean => {
  const { clusterID: served } = volume;
  if (clusterID === undefined || served === undefined || served === clusterID) return false;
  const { recovered = [], pastRestores = [] } = observed.quorum?.status ?? {};
  return (
    [...recovered, ...pastRestores.filter(({ outcome }) => outcome === 'Complete')].some(
      ({ lostClusterID }) => lostClusterID === served,
    ) || status.incarnation !== volume.incarnation
  );
};

/**
 * The Pod and volume of a restore in place, which do not belong to the slot until the restored data replaces the old.
 */
const preparedObjects = (observed: Observed, { name, pods, volumes }: ObservedMember): Slot['prepared'] => {
  const { restoring } = observed.quorum?.status ?? {};
  const seeding = currentSeeding(observed.quorum?.status);
  const takenOver = seeding?.kind === 'RestoreInPlace' && seeding.ownsSlot;
  if (restoring?.target !== name || takenOver) return { pods: [], volumes: [] };
  const own = incarnationName(name, restoring.incarnation);
  return {
    pods: pods.filter((pod) => pod.name === own || pod.name === seedPodNameFor(own)),
    volumes: volumes.filter((volume) => volume.name === own),
  };
};

const classifySlot = (observed: Observed, observedMember: ObservedMember, clusterID: string | undefined): Slot => {
  const lostVolumes = observedMember.volumes.filter((volume) =>
    isFromFormerCluster(observed, observedMember, volume, clusterID),
  );
  const prepared = preparedObjects(observed, observedMember);
  const member =
    lostVolumes.length + prepared.pods.length + prepared.volumes.length === 0
      ? observedMember
      : {
          ...observedMember,
          pods: without(observedMember.pods, prepared.pods),
          volumes: without(observedMember.volumes, [...lostVolumes, ...prepared.volumes]),
        };
  const incarnation = resolveIncarnation(observed, member, clusterID);
  const present = <T extends { readonly incarnation: string }>(objects: readonly T[]): T | undefined =>
    objects.find((object) => object.incarnation === incarnation);
  const strays = <T extends { readonly incarnation: string }>(objects: readonly T[]): readonly T[] =>
    objects.filter((object) => object.incarnation !== incarnation);
  const pod = present(member.pods);
  const volume = present(member.volumes);
  const name = incarnation === undefined ? undefined : incarnationName(member.name, incarnation);
  const recorded = member.status.incarnation === incarnation ? member.status.memberID : undefined;
  const listed = observed.membership.known ? observed.membership.value.members : [];
  const entry: Slot['entry'] = !observed.membership.known
    ? unknown(observed.membership.why)
    : known(
        listed.find(({ id }) => recorded !== undefined && id === recorded) ??
          listed.find(
            ({ peerURLs }) => name !== undefined && hasPeerURL(peerURLs, observed.cluster, observed.namespace, name),
          ) ??
          listed.find((entry) => name !== undefined && entry.name === name),
      );
  const memberID = recorded ?? volume?.memberID ?? (entry.known ? entry.value?.id : undefined);
  const identity = verifyIdentity(pod, volume, { clusterID, memberID });
  const { container } = pod ?? {};
  return {
    member,
    incarnation,
    pod,
    volume,
    wantsMemoryStorage: member.spec.storage.medium === 'Memory',
    hasMemoryStorage: volume === undefined && (pod !== undefined || member.spec.storage.medium === 'Memory'),
    entry,
    memberID,
    identity,
    serving:
      pod !== undefined &&
      !pod.deleting &&
      pod.ready &&
      pod.voterRole &&
      container?.id !== undefined &&
      pod.verifiedContainer === container.id &&
      identity.is !== 'foreign',
    strayPods: strays(member.pods),
    strayVolumes: strays(member.volumes),
    lostVolumes,
    prepared,
  };
};

/** The leader that most members report, ignoring members with another cluster's data. */
const resolveLeader = (
  slots: readonly Slot[],
  { oldMembers }: Observed,
  clusterID: string | undefined,
): string | undefined =>
  mostFrequent(
    [...slots.map(({ pod }) => pod?.etcd), ...knownOr(oldMembers, []).map(({ etcd }) => etcd)].map((etcd) =>
      etcd?.known === true && etcd.value.clusterId === clusterID ? etcd.value.leaderId : undefined,
    ),
  );

const byName = (a: { readonly name: string }, b: { readonly name: string }): number => (a.name < b.name ? -1 : 1);

/** Sorts all lists, so that the plan does not depend on the order in which objects were read. */
const normalize = (observed: Observed, clusterID: string | undefined): Observed => {
  const { membership } = observed;
  return {
    ...observed,
    members: observed.members
      .toSorted((a, b) => a.ordinal - b.ordinal || byName(a, b))
      .map((member) => ({
        ...member,
        pods: member.pods.toSorted(byName),
        volumes: member.volumes.toSorted(byName),
      })),
    // Members that run on another cluster's volumes return that cluster's list, and confirm it if they are a majority.
    membership: !membership.known
      ? membership
      : clusterID !== undefined && membership.value.clusterId !== clusterID
        ? unknown(`the member list belongs to cluster ${membership.value.clusterId}, expected ${clusterID}`)
        : known({
            ...membership.value,
            members: membership.value.members.toSorted((a, b) => (a.id < b.id ? -1 : 1)),
          }),
  };
};

export const classify = (gathered: Observed): ClusterState => {
  const clusterID = resolveClusterID(gathered);
  const normalized = normalize(gathered, clusterID);
  const asWritten = normalized.members.map((member) => classifySlot(normalized, member, clusterID));
  const observed = withAdvancedRevision(normalized, asWritten, clusterID);
  const rollout = findRollout(observed, asWritten, clusterID);
  const metadataChange = findMetadataChange(observed, asWritten);
  const slots = clusterID === undefined ? asWritten : assignRevisions(observed, rollout, metadataChange, asWritten);
  return {
    observed,
    quorum: observed.quorum,
    clusterID,
    slots,
    occupied: slots.filter(({ incarnation }) => incarnation !== undefined),
    leaderID: resolveLeader(slots, observed, clusterID),
    trust: buildTrust(observed),
    rollout,
    metadataChange,
  };
};

const trustBundleFor = ({ certificates = [] }: Observed, roles: readonly CertificateRole[]): string | undefined => {
  const found = certificates.flatMap((certificate) =>
    roles.includes(certificate.role) ? trustedCAs(certificate) : [],
  );
  return found.length === 0 ? undefined : trustBundle(found);
};

const buildTrust = (observed: Observed): Trust => ({
  client: trustBundleFor(observed, ['client', 'consumer', 'gateway']),
  peer: trustBundleFor(observed, ['peer']),
});

export const majority = (voters: number): number => Math.floor(voters / 2) + 1;

/** Whether the slot has a running voter whose identity is verified and that has a leader. */
export const isHealthyVoter = ({ entry, identity, pod }: Slot): boolean =>
  entry.known &&
  entry.value !== undefined &&
  !entry.value.isLearner &&
  identity.is === 'verified' &&
  pod?.deleting === false;

export const isLeader = (s: ClusterState, slot: Slot): boolean =>
  s.leaderID !== undefined && slot.memberID === s.leaderID;

/** Whether its node is ready but unschedulable, which usually means that it is being drained. */
export const isCordoned = ({ pod }: Slot): boolean => pod?.host?.is === 'ready' && pod.host.cordoned === true;

const sketchRole = ({ entry }: Slot): string => {
  if (!entry.known) return '?';
  if (entry.value === undefined) return '-';
  return entry.value.isLearner ? 'learner' : 'voter';
};

const sketchState = ({ incarnation, pod, serving, identity }: Slot): string => {
  if (incarnation === undefined) return 'empty';
  if (pod === undefined) return 'no-pod';
  if (pod.deleting) return 'pod-deleting';
  if (serving) return 'serving';
  return { unknown: pod.container.state, verified: 'proven', foreign: 'foreign' }[identity.is];
};

/**
 * A one-line summary of the state for the log and `status.decision.seen`, such as `formed want=3 [0:voter/serving*
 * 1:voter/serving 2:learner/running]`. The asterisk marks the leader.
 */
export const sketch = (s: ClusterState): string => {
  const parts = s.slots.map((slot) => {
    const marks = `${isLeader(s, slot) ? '*' : ''}${slot.member.deleting ? '!deleting' : ''}`;
    return `${slot.member.ordinal}:${sketchRole(slot)}/${sketchState(slot)}${marks}`;
  });
  return `${s.clusterID === undefined ? 'unformed' : 'formed'} want=${s.quorum?.spec.replicas ?? '?'} [${parts.join(' ')}]`;
};
