import type { EtcdMember } from '../../api/generated/etcdmember.gen.ts';
import { API_VERSION, LABELS, memberName, ordinalOf } from '../../api/names.ts';
import { type Cluster, record } from './cluster.ts';
import type { ResourceSelector, RunFunctionRequest } from './exchange.ts';

/** Name of the requirement by which Crossplane gives the function every EtcdMember with the cluster's label. */
export const MEMBERS_REQUIRED = 'members';

/**
 * The observed state has only objects that this claim has composed. It is empty after a claim was deleted with
 * `--cascade=orphan` and applied again, and the function would miss the existing slots. So it finds them by their label.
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

/** A slot that exists. The request may contain its EtcdMember twice, and one copy may be older than the other. */
export type Slot = {
  readonly ordinal: number;
  /** From the observed state: this claim has composed it. */
  readonly observed: EtcdMember | undefined;
  /** Found by its label. */
  readonly required: EtcdMember | undefined;
};

/** The slots in ascending order of their ordinals. */
export const slotsOf = (request: RunFunctionRequest, cluster: Cluster): Slot[] => {
  const observed = new Map<number, EtcdMember>();
  for (const [key, { resource }] of Object.entries(request.observed?.resources ?? {})) {
    const ordinal = ordinalOfKey(key);
    if (ordinal !== undefined && resource !== undefined) observed.set(ordinal, resource as EtcdMember);
  }
  const required = new Map<number, EtcdMember>();
  for (const { resource } of request.requiredResources?.[MEMBERS_REQUIRED] ?? []) {
    const name = record(record(resource).metadata).name;
    const ordinal = typeof name === 'string' ? ordinalOf(cluster.name, name) : undefined;
    // Crossplane selects by label, so in a cluster they are equal. With `crossplane composition render`, a person may
    // pass other members.
    if (record(record(resource).spec).clusterName !== cluster.name) continue;
    if (ordinal !== undefined && ordinal < 1e9) required.set(ordinal, resource as EtcdMember);
  }
  const ordinals = [...new Set([...observed.keys(), ...required.keys()])].sort((a, b) => a - b);
  return ordinals.map((ordinal) => ({
    ordinal,
    observed: observed.get(ordinal),
    required: required.get(ordinal),
  }));
};

/** Whether this EtcdCluster has composed any EtcdMember. */
export const hasMembers = (request: RunFunctionRequest, cluster: Cluster): boolean =>
  slotsOf(request, cluster).some(({ observed }) => observed !== undefined);

const copies = ({ observed, required }: Slot): EtcdMember[] =>
  [observed, required].filter((member) => member !== undefined);

/** Whether the phase is Removed in every copy. If the copies differ, the one with the other phase may be newer. */
const isRemoved = (slot: Slot): boolean =>
  copies(slot).every((member) => record(record(member).status).phase === 'Removed');

export const isDeleting = (object: object | undefined): boolean =>
  record(record(object).metadata).deletionTimestamp !== undefined;

/** The EtcdMembers that are not being deleted. Others may be those of an earlier cluster of this name. */
export const standingMembers = (request: RunFunctionRequest, cluster: Cluster): EtcdMember[] =>
  slotsOf(request, cluster)
    .flatMap(copies)
    .filter((member) => !isDeleting(member));

/**
 * Whether the slot is from an earlier claim of the same name and is being deleted: the runtime deletes all that was made for
 * another UID. If such slots counted as members, the new cluster would be too small, or its ordinals would have gaps.
 */
const isLeftover = (slot: Slot, cluster: Cluster): boolean => {
  if (slot.observed !== undefined || cluster.uid === '') return false;
  const clusterUID = record(record(slot.required).status).clusterUID;
  return isDeleting(slot.required) && typeof clusterUID === 'string' && clusterUID !== cluster.uid;
};

/**
 * The ordinals of the slots that the function returns, ascending. Crossplane deletes an EtcdMember at once when the function
 * does not return it.
 *
 * - Every slot stays until its phase is `Removed`, also if there are more than `replicas`. The runtime chooses which member
 *   to remove, and sets that phase afterwards.
 * - While more members have to leave, `Removed` slots stay as well. Crossplane then writes the claim once when all are dropped, and
 *   not once for each. Every such write costs tokens of its circuit breaker.
 * - If fewer than `replicas` are left, `Removed` slots are used again: the runtime starts a new incarnation in them. Then
 *   come new ordinals.
 *
 * `returning` has the slots of a deleted cluster that comes back. Their volumes belong to these ordinals.
 *
 * The ordinals are not simply 0 to `replicas - 1`. The runtime may have removed slot 1 of 5 because it was broken. To ask for
 * slot 1 again would make the cluster grow and shrink once more.
 */
export const wantedOrdinals = (
  slots: readonly Slot[],
  cluster: Cluster,
  returning: readonly number[] = [],
): number[] => {
  const existing = slots.filter((slot) => !isLeftover(slot, cluster));
  const staying = existing.filter((slot) => !isRemoved(slot)).map(({ ordinal }) => ordinal);
  const needed = [...new Set([...returning, ...staying])];
  const removed = existing.filter((slot) => isRemoved(slot) && !needed.includes(slot.ordinal));
  // At `replicas: 0` all members stay, so none has to leave.
  const isShrinking = cluster.replicas > 0 && staying.length > cluster.replicas;
  const kept = isShrinking
    ? // Crossplane would make a slot again that a person has deleted.
      removed.filter((slot) => !copies(slot).some(isDeleting))
    : removed.slice(0, Math.max(0, cluster.replicas - needed.length));
  const wanted = [...needed, ...kept.map(({ ordinal }) => ordinal)];
  const taken = new Set(wanted);
  for (let ordinal = 0; wanted.length < cluster.replicas; ordinal++) {
    if (!taken.has(ordinal)) wanted.push(ordinal);
  }
  return wanted.sort((a, b) => a - b);
};

export const slotName = (cluster: Cluster, ordinal: number): string => memberName(cluster.name, ordinal);
