/**
 * Decides which archiver Pods of a schedule to create and delete. Two of them at once are harmless, whereas a pause
 * can leave a gap, so a replacement starts before its predecessor stops wherever that is possible.
 */
import type { Instant } from '../cluster/fact.ts';
import type { ArchiverReport } from '../store/archive.ts';

export type ObservedArchiver = {
  readonly name: string;
  readonly uid: string;
  readonly createdAt: Instant;
  readonly state: 'waiting' | 'running' | 'failed' | 'terminating';
  /** Whether it writes to today's archive, under today's cluster ID. */
  readonly sameArchive: boolean;
  readonly templateHash: string | undefined;
  /** The damaged objects in its request. */
  readonly damaged: readonly string[];
  readonly node: string | undefined;
  readonly nodeLost: boolean;
  /** Whether its store is a volume that only one node can attach. */
  readonly exclusive: boolean;
  /** The {@link ArchiversObserved.storeNode} when it was created. */
  readonly pinnedTo: string | undefined;
  /** Its response to the last poll. */
  readonly report: ArchiverReport | undefined;
};

export type ArchiversObserved = {
  readonly now: Instant;
  /** Newest first. */
  readonly pods: readonly ObservedArchiver[];
  /** `keep` leaves the present Pods to store what they have received, but creates none. */
  readonly desired: 'none' | 'keep' | { readonly templateHash: string };
  readonly serving: boolean;
  readonly damaged: readonly string[];
  /** The node on which a restore mounts the store's volume. */
  readonly storeNode: string | undefined;
  /** Whether a ResourceQuota rejected the last attempt to create a Pod. */
  readonly overQuota: boolean;
};

export type ArchiversDecision = {
  readonly create: boolean;
  /** `force` does not wait for the kubelet, so that a Pod on a lost node releases its quota and volume. */
  readonly remove: readonly { readonly name: string; readonly uid: string; readonly force: boolean }[];
};

/** How long a predecessor waits for its replacement, which may need the predecessor's place on a node. */
const HANDOVER_MS = 60_000;
/** Limits the rate of replacements if every new Pod fails at once or is scheduled to a lost node. */
const MIN_LIFETIME_MS = 10_000;

export const hasCaughtUp = ({ report }: ObservedArchiver): boolean => report?.archive?.lagMs !== undefined;

const isMisplaced = ({ exclusive, node, pinnedTo }: ObservedArchiver, storeNode: string | undefined): boolean =>
  exclusive && (node === undefined ? pinnedTo !== storeNode : node !== (storeNode ?? node));

/** Only a new name needs a new Pod. Comparing whole lists would restart an archiver for its own findings. */
const missesDamage = ({ report, damaged }: ObservedArchiver, names: readonly string[]): boolean =>
  names.some((name) => !damaged.includes(name) && report?.archive?.damaged.includes(name) === false);

/**
 * A replacement that cannot start or cannot write to the store gains nothing if its predecessor stops, and the writes
 * that the predecessor has buffered would be lost.
 */
const canTakeOver = (pod: ObservedArchiver, { now, pods }: ArchiversObserved): boolean => {
  if (hasCaughtUp(pod)) return !pod.report?.problems.some(({ task }) => task === 'upload');
  const isUnobservable = pod.state === 'running' && pods.every(({ report }) => report === undefined);
  return (pod.node === undefined || isUnobservable) && now - pod.createdAt >= HANDOVER_MS;
};

export const planArchivers = (observed: ArchiversObserved): ArchiversDecision => {
  const { now, pods, desired } = observed;
  const isOld = ({ createdAt }: ObservedArchiver): boolean => now - createdAt >= MIN_LIFETIME_MS;
  const isLost = (pod: ObservedArchiver): boolean => pod.nodeLost && pod.report === undefined && isOld(pod);
  const removeExcept = (kept: readonly (ObservedArchiver | undefined)[]): ArchiversDecision['remove'] =>
    pods
      .filter((pod) => !kept.includes(pod) && (pod.state !== 'terminating' || isLost(pod)))
      .map((pod) => ({ name: pod.name, uid: pod.uid, force: isLost(pod) }));
  if (desired === 'none') return { create: false, remove: removeExcept([]) };

  // An archiver that has closed the archive has nothing left to store, and only a new one reopens it.
  const usable = pods.filter(
    (pod) =>
      pod.sameArchive &&
      (desired === 'keep' || pod.report?.archive?.finalRevision === undefined) &&
      pod.state !== 'terminating' &&
      !(pod.state === 'failed' && isOld(pod)) &&
      !isLost(pod) &&
      !isMisplaced(pod, observed.storeNode),
  );
  if (desired === 'keep') return { create: false, remove: removeExcept(usable) };

  const current = usable.find(
    (pod) => pod.templateHash === desired.templateHash && !missesDamage(pod, observed.damaged),
  );
  const previous = usable.findLast((pod) => pod !== current && pod.state === 'running');
  // Without quorum, the predecessor's memory may hold the only copy of the last writes.
  const isHandedOver =
    observed.serving && (current === undefined ? observed.overQuota : canTakeOver(current, observed));
  // The affinity would tie a new Pod to the node that its predecessor is leaving.
  const isVolumeBusy = pods.some((pod) => pod.exclusive && !usable.includes(pod));
  return {
    create: current === undefined && !isVolumeBusy,
    remove: removeExcept(isHandedOver ? [current] : [current, previous]),
  };
};
