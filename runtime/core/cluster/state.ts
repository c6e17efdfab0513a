/**
 * Turns what a pass observed into one classified slot for each EtcdMember, so that the rules need not read raw objects. Nothing
 * here decides what to do.
 */
import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import { hasPeerURL, incarnationName, seedOf } from '../../../api/names.ts';
import type { EtcdMember } from '../../ports/etcd.ts';
import type { Fact } from './fact.ts';
import { known, knownOr, unknown } from './fact.ts';
import type { Observed, ObservedMember, ObservedPod, ObservedQuorum, ObservedVolume } from './observed.ts';
import { authoritiesOf, type CertificateRole, type Trust, trustBundle } from './trust.ts';

/** Whether a running member serves the data that it should have. */
export type Identity =
  /** etcd does not run, does not answer, or has not caught up far enough to be compared. */
  | { readonly is: 'unknown'; readonly why: string }
  /** Cluster ID and member ID are the expected ones, and the revision is not below the recorded one. */
  | { readonly is: 'proven' }
  | {
      readonly is: 'foreign';
      readonly reason: 'ForeignData' | 'ForeignIdentity' | 'RevisionTooLow';
      readonly why: string;
    };

export type Slot = {
  readonly member: ObservedMember;
  /** Token of the present incarnation. Undefined while the slot is empty. */
  readonly incarnation: string | undefined;
  readonly pod: ObservedPod | undefined;
  readonly volume: ObservedVolume | undefined;
  /** Whether the claim now asks for a member in memory. */
  readonly memory: boolean;
  /** Whether the data of the present Pod is lost when the Pod ends. The claim may ask for another medium by now. */
  readonly volatile: boolean;
  /** Its line in etcd's member list. Unknown without a quorum. */
  readonly entry: Fact<EtcdMember | undefined>;
  /** The member ID that its etcd must have: the recorded one, or the one that etcd lists for its name. */
  readonly memberID: string | undefined;
  readonly identity: Identity;
  /** Its Pod is ready, and labelled for clients since its identity was proven in this container start. */
  readonly serving: boolean;
  /** Pods and volumes in the slot that do not belong to the present incarnation. */
  readonly strayPods: readonly ObservedPod[];
  readonly strayVolumes: readonly ObservedVolume[];
  /** Volumes of a former cluster, which a recovery or a restore has replaced. They do not belong to the member any more. */
  readonly lostVolumes: readonly ObservedVolume[];
  /** The Pod and volume in which an EtcdRestore prepares data. The member in this slot runs on meanwhile. */
  readonly prepared: { readonly pods: readonly ObservedPod[]; readonly volumes: readonly ObservedVolume[] };
};

export type ClusterState = {
  readonly observed: Observed;
  readonly quorum: ObservedQuorum | undefined;
  /** etcd's cluster ID. Undefined if no record has one: then this cluster has never existed. */
  readonly clusterID: string | undefined;
  readonly slots: readonly Slot[];
  /** Slots that are not empty. */
  readonly occupied: readonly Slot[];
  readonly leaderID: string | undefined;
  /** The CAs that a member must trust if it starts now. */
  readonly trust: Trust;
};

/** The EtcdQuorum exists. It holds the runtime's records. */
export type Recorded = ClusterState & { readonly quorum: ObservedQuorum };

/** No record has a cluster ID, so this cluster has never existed. */
export type Unbootstrapped = Recorded & { readonly clusterID: undefined };

/** etcd's cluster ID is recorded. From then on the runtime repairs the cluster and never forms it again. */
export type Bootstrapped = Recorded & { readonly clusterID: string };

/** A majority has confirmed the member list. */
export type Listed = Bootstrapped & { readonly observed: { readonly membership: { readonly known: true } } };

/** No majority confirms the member list. */
export type Unlisted = Bootstrapped & { readonly observed: { readonly membership: { readonly known: false } } };

export const isRecorded = (s: ClusterState): s is Recorded => s.quorum !== undefined;
export const isUnbootstrapped = (s: ClusterState): s is Unbootstrapped => isRecorded(s) && s.clusterID === undefined;
export const isBootstrapped = (s: ClusterState): s is Bootstrapped => isRecorded(s) && s.clusterID !== undefined;
export const isListed = (s: ClusterState): s is Listed => isBootstrapped(s) && s.observed.membership.known;
export const isUnlisted = (s: ClusterState): s is Unlisted => isBootstrapped(s) && !s.observed.membership.known;

/**
 * The value that most records have. Of equally frequent values it is the smallest, so the order of the records does not matter.
 */
const mostFrequent = (records: readonly (string | undefined)[]): string | undefined => {
  const counts = new Map<string, number>();
  for (const id of records) if (id !== undefined && id !== '') counts.set(id, (counts.get(id) ?? 0) + 1);
  return [...counts].toSorted(([a, m], [b, n]) => n - m || (a < b ? -1 : 1))[0]?.[0];
};

/**
 * One record of the cluster ID is enough. Crossplane makes a deleted EtcdQuorum again with an empty status, and that must not
 * look like a new cluster. If records differ, the EtcdQuorum counts first and then the claim's copy. Members and volumes count
 * last: their records may be from before a recovery.
 */
const clusterIDOf = (observed: Observed): string | undefined =>
  mostFrequent([observed.quorum?.status.clusterID]) ??
  mostFrequent([
    observed.etcdCluster.known && observed.etcdCluster.value.exists ? observed.etcdCluster.value.clusterID : undefined,
  ]) ??
  mostFrequent(witnesses(observed).map(({ status }) => status.clusterID)) ??
  mostFrequent(witnesses(observed).flatMap(({ volumes }) => volumes.map(({ clusterID }) => clusterID)));

/**
 * The members whose records of the cluster ID count. Left out are members that are being deleted together with an earlier claim
 * of this name. Otherwise the new claim would take over a cluster ID whose data is just being deleted.
 */
const witnesses = ({ members, quorum }: Observed): readonly ObservedMember[] =>
  members.filter(
    ({ deleting, firstClusterUID }) =>
      !deleting ||
      firstClusterUID === undefined ||
      quorum?.controllerUID === undefined ||
      firstClusterUID === quorum.controllerUID,
  );

const without = <T>(all: readonly T[], some: readonly T[]): readonly T[] => all.filter((one) => !some.includes(one));

const only = <T>(values: readonly T[]): T | undefined => (new Set(values).size === 1 ? values[0] : undefined);

/** The token, if this line of etcd's list is an incarnation of `member`. Before its first start a line has a URL and no name. */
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

type Operation = NonNullable<EtcdQuorumStatus['operation']>;

/** Whether a recovery has come so far that the slot belongs to the new member and no longer to the one of the lost cluster. */
const isReplaced = ({ step }: Operation): boolean => step !== 'fencing' && step !== 'filling';

/** A recovery makes the new member in a slot of the lost cluster. This is the token of the incarnation that was there before. */
export const replacedIncarnation = ({ target = '', recovery }: Operation): string | undefined => {
  const name = recovery?.location === undefined ? recovery?.source : recovery.replaces;
  return name?.slice(target.length + 1);
};

/**
 * The present incarnation of a slot. The first of these that exists counts:
 * 1. The incarnation that the operation in flight makes or replaces.
 * 2. Before the cluster has formed, the one in the recorded attempt. The member's own record may be from an abandoned attempt.
 * 3. With a quorum, the one in the member's record. If etcd lists only another incarnation of this slot, that one counts.
 * 4. Without a quorum, the newest incarnation, if its Pod or volume exists. The member's record is written later.
 * 5. Without a quorum, the incarnation in the member's record. Without such a record, the only one with a Pod or volume.
 */
const incarnationOf = (
  observed: Observed,
  member: ObservedMember,
  clusterID: string | undefined,
): string | undefined => {
  const { operation, bootstrap } = observed.quorum?.status ?? {};
  if ((operation?.kind === 'AddMember' || operation?.kind === 'Restore') && operation.target === member.name) {
    return operation.incarnation;
  }
  if (operation?.kind === 'RestoreInPlace' && operation.step === 'starting' && operation.target === member.name) {
    return operation.incarnation;
  }
  if (operation?.kind === 'RecoverQuorum' && operation.target === member.name) {
    return isReplaced(operation) ? operation.incarnation : replacedIncarnation(operation);
  }
  if (clusterID === undefined) {
    const attempted = bootstrap?.members.find(({ name }) => name === member.name)?.incarnation;
    if (attempted !== undefined) return attempted;
  }
  // An emptied slot has no recorded incarnation, and keeps none while the next one begins in it.
  const { incarnation: recorded, memberID } = member.status;
  if (observed.membership.known) {
    const { members } = observed.membership.value;
    const tokens = members.flatMap((entry) => tokenOf(observed, member.name, entry) ?? []);
    if (recorded === undefined) return only(tokens);
    const listed = tokens.includes(recorded) || members.some(({ id }) => id === memberID);
    return listed ? recorded : (only(tokens) ?? recorded);
  }
  const existing = [...member.pods, ...member.volumes];
  const begun = existing.find(({ name }) => name === member.claimedPod)?.incarnation;
  return begun ?? recorded ?? only(existing.filter(({ deleting }) => !deleting).map((thing) => thing.incarnation));
};

const identityOf = (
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
  const answer = pod.etcd.value;
  if (slot.clusterID === undefined) return { is: 'unknown', why: 'the cluster has not formed yet' };
  if (answer.clusterId !== slot.clusterID) {
    return {
      is: 'foreign',
      reason: 'ForeignData',
      why: `${pod.name} serves data of cluster ${answer.clusterId}, this cluster is ${slot.clusterID}`,
    };
  }
  if (slot.memberID === undefined) return { is: 'unknown', why: 'its member ID is not known yet' };
  if (answer.memberId !== slot.memberID) {
    return {
      is: 'foreign',
      reason: 'ForeignIdentity',
      why: `${pod.name} runs as member ${answer.memberId}, it should be ${slot.memberID}`,
    };
  }
  const floor = volume?.revisionFloor;
  if (floor !== undefined && answer.revision < floor) {
    // While a member replays its log, its revision is too low for a moment. A ready member has applied all that its leader had
    // committed, so only then does a low revision mean lost data.
    return pod.ready && answer.leaderId !== undefined
      ? {
          is: 'foreign',
          reason: 'RevisionTooLow',
          why: `${pod.name} is at revision ${answer.revision}, it was at ${floor} before`,
        }
      : { is: 'unknown', why: `at revision ${answer.revision} of at least ${floor}` };
  }
  if (answer.leaderId === undefined) return { is: 'unknown', why: 'it knows of no leader' };
  return { is: 'proven' };
};

/**
 * Whether a volume belongs to a former cluster, which a recovery or a restore has replaced. It may hold the only copy of some
 * data. It disturbs no member, since every incarnation has its own volume. The cluster ID noted on the volume decides. If the
 * record of the recovery was lost as well, this holds only for volumes that are not the recorded one of their member.
 */
const isLost = (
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

/** The Pod and volume of a restore in place. They do not belong to the slot until the restored data replaces the old. */
const preparedIn = (observed: Observed, { name, pods, volumes }: ObservedMember): Slot['prepared'] => {
  const { restoring, operation } = observed.quorum?.status ?? {};
  const takenOver = operation?.kind === 'RestoreInPlace' && operation.step === 'starting';
  if (restoring?.target !== name || takenOver) return { pods: [], volumes: [] };
  const own = incarnationName(name, restoring.incarnation);
  return {
    pods: pods.filter((pod) => pod.name === own || pod.name === seedOf(own)),
    volumes: volumes.filter((volume) => volume.name === own),
  };
};

const slotOf = (observed: Observed, whole: ObservedMember, clusterID: string | undefined): Slot => {
  const lostVolumes = whole.volumes.filter((volume) => isLost(observed, whole, volume, clusterID));
  const prepared = preparedIn(observed, whole);
  const member =
    lostVolumes.length + prepared.pods.length + prepared.volumes.length === 0
      ? whole
      : {
          ...whole,
          pods: without(whole.pods, prepared.pods),
          volumes: without(whole.volumes, [...lostVolumes, ...prepared.volumes]),
        };
  const incarnation = incarnationOf(observed, member, clusterID);
  const present = <T extends { readonly incarnation: string }>(things: readonly T[]): T | undefined =>
    things.find((thing) => thing.incarnation === incarnation);
  const strays = <T extends { readonly incarnation: string }>(things: readonly T[]): readonly T[] =>
    things.filter((thing) => thing.incarnation !== incarnation);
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
          listed.find((one) => name !== undefined && one.name === name),
      );
  const memberID = recorded ?? volume?.memberID ?? (entry.known ? entry.value?.id : undefined);
  const identity = identityOf(pod, volume, { clusterID, memberID });
  const { container } = pod ?? {};
  return {
    member,
    incarnation,
    pod,
    volume,
    memory: member.spec.storage.medium === 'Memory',
    volatile: volume === undefined && (pod !== undefined || member.spec.storage.medium === 'Memory'),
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

/** The leader that most members report. Answers from members with another cluster's data do not count. */
const leaderOf = (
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
const inOrder = (observed: Observed, clusterID: string | undefined): Observed => {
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
    // Members that run on another cluster's volumes answer with the list of that cluster, and confirm it if they are a majority.
    membership: !membership.known
      ? membership
      : clusterID !== undefined && membership.value.clusterId !== clusterID
        ? unknown(`the list is that of cluster ${membership.value.clusterId}, this cluster is ${clusterID}`)
        : known({
            ...membership.value,
            members: membership.value.members.toSorted((a, b) => (a.id < b.id ? -1 : 1)),
          }),
  };
};

export const classify = (gathered: Observed): ClusterState => {
  const clusterID = clusterIDOf(gathered);
  const observed = inOrder(gathered, clusterID);
  const slots = observed.members.map((member) => slotOf(observed, member, clusterID));
  return {
    observed,
    quorum: observed.quorum,
    clusterID,
    slots,
    occupied: slots.filter(({ incarnation }) => incarnation !== undefined),
    leaderID: leaderOf(slots, observed, clusterID),
    trust: trustOf(observed),
  };
};

const trustedAs = ({ certificates = [] }: Observed, roles: readonly CertificateRole[]): string | undefined => {
  const found = certificates.flatMap((one) => (roles.includes(one.role) ? authoritiesOf(one) : []));
  return found.length === 0 ? undefined : trustBundle(found);
};

const trustOf = (observed: Observed): Trust => ({
  client: trustedAs(observed, ['client', 'consumer']),
  peer: trustedAs(observed, ['peer']),
});

/** Majority of `voters`. */
export const majority = (voters: number): number => Math.floor(voters / 2) + 1;

/** A voter that runs with a proven identity and knows its leader. */
export const isHealthyVoter = ({ entry, identity, pod }: Slot): boolean =>
  entry.known &&
  entry.value !== undefined &&
  !entry.value.isLearner &&
  identity.is === 'proven' &&
  pod?.deleting === false;

export const isLeader = (s: ClusterState, slot: Slot): boolean =>
  s.leaderID !== undefined && slot.memberID === s.leaderID;

/** Its node runs and takes no new Pods: it is probably being drained. */
export const isCordoned = ({ pod }: Slot): boolean => pod?.host?.is === 'ready' && pod.host.cordoned === true;

/**
 * The situation in one line for the log and `status.decision.seen`:
 * `formed want=3 [0:voter/serving* 1:voter/serving 2:learner/running]`. The star marks the leader.
 */
export const sketch = (s: ClusterState): string => {
  const parts = s.slots.map((slot) => {
    const { member, entry, pod, identity, serving } = slot;
    const kind = !entry.known ? '?' : entry.value === undefined ? '-' : entry.value.isLearner ? 'learner' : 'voter';
    const state =
      slot.incarnation === undefined
        ? 'empty'
        : pod === undefined
          ? 'no-pod'
          : pod.deleting
            ? 'pod-deleting'
            : serving
              ? 'serving'
              : identity.is === 'unknown'
                ? pod.container.state
                : identity.is;
    const marks = `${isLeader(s, slot) ? '*' : ''}${member.deleting ? '!deleting' : ''}`;
    return `${member.ordinal}:${kind}/${state}${marks}`;
  });
  return `${s.clusterID === undefined ? 'unformed' : 'formed'} want=${s.quorum?.spec.replicas ?? '?'} [${parts.join(' ')}]`;
};
