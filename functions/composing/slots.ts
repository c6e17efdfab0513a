import { isForeignMember } from '../../api/foreign-member.ts';
import type { EtcdMember } from '../../api/generated/etcdmember.gen.ts';
import type { EtcdQuorumStatus } from '../../api/generated/etcdquorum.gen.ts';
import { API_VERSION, LABELS, memberName, parseOrdinal } from '../../api/names.ts';
import { asRecord, type Cluster } from './cluster.ts';
import type { ResourceSelector, RunFunctionRequest } from './protocol.ts';

/** Name of the requirement that fetches every EtcdMember with the cluster's label. */
export const MEMBERS_REQUIRED = 'members';

/**
 * The observed state only contains objects that this EtcdCluster has composed, so it is empty after the EtcdCluster is
 * deleted with `--cascade=orphan` and reapplied. Selecting members by label finds the existing slots in that case too.
 */
export const membersRequirement = (cluster: Cluster): ResourceSelector => ({
  apiVersion: API_VERSION,
  kind: 'EtcdMember',
  ...(cluster.namespace === '' ? {} : { namespace: cluster.namespace }),
  matchLabels: { [LABELS.cluster]: cluster.name },
});

export const memberKey = (ordinal: number): string => `member-${ordinal}`;

const ordinalOfKey = (key: string): number | undefined => {
  const digits = /^member-(0|[1-9]\d{0,8})$/.exec(key)?.[1];
  return digits === undefined ? undefined : Number(digits);
};

/** An existing slot. The request can contain two copies of its EtcdMember, and either may be stale. */
export type Slot = {
  readonly ordinal: number;
  /** The copy in the observed state, if this EtcdCluster has composed it. */
  readonly observed: EtcdMember | undefined;
  /** The copy that was selected by label. */
  readonly required: EtcdMember | undefined;
};

/** The EtcdMembers that were selected by label and have the name of a slot, by ordinal. */
const numberedMembers = (request: RunFunctionRequest, cluster: Cluster): Map<number, EtcdMember> => {
  const required = new Map<number, EtcdMember>();
  for (const { resource } of request.requiredResources?.[MEMBERS_REQUIRED] ?? []) {
    const name = asRecord(asRecord(resource).metadata).name;
    const ordinal = typeof name === 'string' ? parseOrdinal(cluster.name, name) : undefined;
    // Crossplane selects by label, but `crossplane composition render` can be given members of other clusters.
    if (asRecord(asRecord(resource).spec).clusterName !== cluster.name) continue;
    if (ordinal !== undefined && ordinal < 1e9) required.set(ordinal, resource as EtcdMember);
  }
  return required;
};

/** The ordinals whose names are taken by another operator's EtcdMembers, which own its Pods and volumes. */
export const foreignOrdinals = (request: RunFunctionRequest, cluster: Cluster): number[] =>
  [...numberedMembers(request, cluster)].flatMap(([ordinal, member]) => (isForeignMember(member) ? [ordinal] : []));

/** The existing slots, sorted by ordinal. */
export const existingSlots = (request: RunFunctionRequest, cluster: Cluster): Slot[] => {
  const observed = new Map<number, EtcdMember>();
  for (const [key, { resource }] of Object.entries(request.observed?.resources ?? {})) {
    const ordinal = ordinalOfKey(key);
    if (ordinal !== undefined && resource !== undefined) observed.set(ordinal, resource as EtcdMember);
  }
  const required = new Map([...numberedMembers(request, cluster)].filter(([, member]) => !isForeignMember(member)));
  const ordinals = [...new Set([...observed.keys(), ...required.keys()])].sort((a, b) => a - b);
  return ordinals.map((ordinal) => ({
    ordinal,
    observed: observed.get(ordinal),
    required: required.get(ordinal),
  }));
};

/** Whether this EtcdCluster has composed any EtcdMember. */
export const hasMembers = (request: RunFunctionRequest, cluster: Cluster): boolean =>
  existingSlots(request, cluster).some(({ observed }) => observed !== undefined);

const copies = ({ observed, required }: Slot): EtcdMember[] =>
  [observed, required].filter((member) => member !== undefined);

/** Whether every copy has the phase Removed. If the copies differ, the one with another phase may be newer. */
const isRemoved = (slot: Slot): boolean =>
  copies(slot).every((member) => asRecord(asRecord(member).status).phase === 'Removed');

export const isDeleting = (object: object | undefined): boolean =>
  asRecord(asRecord(object).metadata).deletionTimestamp !== undefined;

/** The EtcdMembers that are not being deleted. Terminating ones may belong to an earlier cluster of the same name. */
export const activeMembers = (request: RunFunctionRequest, cluster: Cluster): EtcdMember[] =>
  existingSlots(request, cluster)
    .flatMap(copies)
    .filter((member) => !isDeleting(member));

/**
 * Whether the slot is being deleted and belongs to an earlier EtcdCluster with the same name (the controller deletes
 * everything created for another UID). Counting such slots would leave the new cluster too small or with gaps in its
 * ordinals.
 */
const isLeftover = (slot: Slot, cluster: Cluster): boolean => {
  if (slot.observed !== undefined || cluster.uid === '') return false;
  const clusterUID = asRecord(asRecord(slot.required).status).clusterUID;
  return isDeleting(slot.required) && typeof clusterUID === 'string' && clusterUID !== cluster.uid;
};

/**
 * The ordinals of the desired slots, in ascending order. Crossplane immediately deletes any EtcdMember that is not
 * returned.
 *
 * - A slot is kept until its phase is `Removed`, even beyond `replicas`. The controller chooses which member to remove
 *   and sets that phase afterwards.
 * - `Removed` slots are also kept while further members have to leave. Crossplane then updates the EtcdCluster once for
 *   all of them, which saves circuit-breaker budget.
 * - If fewer than `replicas` remain, `Removed` slots are reused for new incarnations before new ordinals are added.
 *
 * `returning` lists the slots that have a Pod or volume but have lost their EtcdMember.
 *
 * The ordinals are not simply 0 to `replicas - 1`, because the controller may have removed a broken slot 1 of 5.
 * Requesting that slot again would make the cluster scale up and down once more.
 */
export const desiredOrdinals = (
  slots: readonly Slot[],
  cluster: Cluster,
  returning: readonly number[] = [],
  foreign: readonly number[] = [],
): number[] => {
  const existing = slots.filter((slot) => !isLeftover(slot, cluster));
  const staying = existing.filter((slot) => !isRemoved(slot)).map(({ ordinal }) => ordinal);
  const needed = [...new Set([...returning, ...staying])];
  const removed = existing.filter((slot) => isRemoved(slot) && !needed.includes(slot.ordinal));
  // A paused cluster (`replicas: 0`) keeps all its members.
  const isScalingDown = cluster.replicas > 0 && staying.length > cluster.replicas;
  const kept = isScalingDown
    ? // Crossplane would recreate a slot that a user has deleted.
      removed.filter((slot) => !copies(slot).some(isDeleting))
    : removed.slice(0, Math.max(0, cluster.replicas - needed.length));
  const desired = [...needed, ...kept.map(({ ordinal }) => ordinal)];
  const taken = new Set([...desired, ...foreign]);
  for (let ordinal = 0; desired.length < cluster.replicas; ordinal++) {
    if (!taken.has(ordinal)) desired.push(ordinal);
  }
  return desired.sort((a, b) => a - b);
};

export const slotName = (cluster: Cluster, ordinal: number): string => memberName(cluster.name, ordinal);

/**
 * {@link desiredOrdinals} with the extra slot that the controller requests while it replaces serving members. A deleted
 * EtcdMember then comes back under its name, even if a lower ordinal is free.
 */
export const ordinalsWithStandIn = (
  slots: readonly Slot[],
  cluster: Cluster,
  returning: readonly number[],
  status: EtcdQuorumStatus | undefined,
  foreign: readonly number[] = [],
): number[] => {
  const { member, noRoom } = asRecord(status?.surge);
  const replaced = typeof member === 'string' ? parseOrdinal(cluster.name, member) : undefined;
  return replaced === undefined || noRoom !== undefined || cluster.replicas === 0
    ? desiredOrdinals(slots, cluster, returning, foreign)
    : desiredOrdinals(slots, { ...cluster, replicas: cluster.replicas + 1 }, [...returning, replaced], foreign);
};
