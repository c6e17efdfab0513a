/**
 * Plans the last snapshot of a cluster with backups. A finalizer keeps the EtcdCluster, and therefore its members, until
 * the snapshot is stored. It is added while the cluster runs, because Kubernetes accepts no new finalizers after
 * deletion. Writes are blocked first, so that the snapshot is final and a continuous backup can close its archive.
 * Whether the volumes expire afterwards is decided in cluster/volume-retention.ts.
 */

import type { EtcdSnapshotSpec, EtcdSnapshotStatus } from '../../../api/generated/etcdsnapshot.gen.ts';
import { ANNOTATIONS, MAX_SNAPSHOT_NAME_LENGTH, withNameSuffix } from '../../../api/names.ts';
import type { Reason } from '../../../api/reasons.ts';
import type { Instant } from '../cluster/fact.ts';
import { CLOSE_TIMEOUT_MS, STAYS_OPEN } from '../lineage/closing.ts';

export type LastSnapshotObserved = {
  readonly now: Instant;
  readonly namespace: string;
  readonly cluster: string;
  /** UID of the EtcdCluster. */
  readonly uid: string;
  /** Whether the EtcdCluster has the finalizer. */
  readonly held: boolean;
  /**
   * How the EtcdCluster is being deleted, or undefined if it is not. `foreground` means that Kubernetes is already
   * deleting the members.
   */
  readonly deletion: 'background' | 'foreground' | 'orphan' | undefined;
  /** Whether the user has set the `skip-last-snapshot` annotation. */
  readonly declined: boolean;
  readonly namespaceTerminating: boolean;
  /** Where the EtcdCluster's backups are stored, or undefined if it has none. */
  readonly destination: EtcdSnapshotSpec['destination'] | undefined;
  /** Whether the volumes stay if no snapshot is stored. Undefined if no EtcdMember is left to determine it from. */
  readonly keepsVolumes: boolean | undefined;
  /** A missing EtcdQuorum counts as `formed`, so that a lost record does not cause data to be discarded. */
  readonly members: 'formed' | 'paused' | 'unformed';
  readonly snapshot: { readonly createdAt: Instant; readonly status: EtcdSnapshotStatus } | undefined;
  /** Undefined if writes cannot be blocked, as on etcd 3.5 or while the cluster is suspended. */
  readonly block: { readonly requestedAt: Instant | undefined; readonly isInEffect: boolean } | undefined;
  /** The URI of the archive, if an archiver is following the cluster and has not closed it. */
  readonly openArchive?: string | undefined;
};

export type LastSnapshotStep =
  | { readonly do: 'Nothing' }
  | { readonly do: 'Wait'; readonly recheckMs: number }
  /** Adds the finalizer. */
  | { readonly do: 'Hold' }
  | { readonly do: 'Begin'; readonly name: string; readonly destination: EtcdSnapshotSpec['destination'] }
  /** Asks the planner of the cluster to block writes. */
  | { readonly do: 'RequestBlock' }
  /** Removes the finalizer, after which Kubernetes deletes the EtcdCluster and everything that it owns. */
  | { readonly do: 'Release' };

export type LastSnapshotDecision = {
  readonly step: LastSnapshotStep;
  /**
   * An Event for the EtcdCluster. Conditions cannot be used, because Crossplane no longer updates them after deletion.
   */
  readonly event?: { readonly type: 'Normal' | 'Warning'; readonly reason: Reason; readonly message: string };
};

/** How long to wait for quorum or for the user to fix the store. Without a limit, a deletion could hang forever. */
const PENDING_TIMEOUT_MS = 600_000;
/** The corresponding limit if nothing is lost without the snapshot. An undelete has to wait for it. */
const KEPT_TIMEOUT_MS = 120_000;
/** The corresponding limit while the snapshot is running. */
const MAX_COPY_MS = 3_600_000;
const REJECTED_RECHECK_MS = 10_000;

export const lastSnapshotName = (cluster: string, uid: string): string =>
  withNameSuffix(cluster, `-last-${uid.slice(0, 8)}`, MAX_SNAPSHOT_NAME_LENGTH);

const releaseWithoutSnapshot = ({ keepsVolumes }: LastSnapshotObserved, why: string): LastSnapshotDecision => ({
  step: { do: 'Release' },
  event: {
    type: 'Warning',
    reason: 'LastSnapshotMissing',
    message: `deleting the members without a last snapshot${keepsVolumes ? ', and keeping their volumes' : ''}: ${why}`,
  },
});

const howToSkip = ({ namespace, cluster }: LastSnapshotObserved): string =>
  `To delete the members now: kubectl annotate etcdcluster ${cluster} ${ANNOTATIONS.skipLastSnapshot}= -n ${namespace}`;

/** Plans for a last snapshot that the API server does not accept. */
export const planAfterRejection = (observed: LastSnapshotObserved, rejection: string): LastSnapshotDecision => {
  if (observed.keepsVolumes === true) return releaseWithoutSnapshot(observed, rejection);
  const message = `the members keep running until the last snapshot can be created: ${rejection}. ${howToSkip(observed)}`;
  return {
    step: { do: 'Wait', recheckMs: REJECTED_RECHECK_MS },
    event: { type: 'Warning', reason: 'LastSnapshotFailed', message },
  };
};

/** Undefined once writes are blocked, or if that is impossible, as it is without quorum. */
const waitForBlock = ({ block, now }: LastSnapshotObserved): LastSnapshotDecision | undefined => {
  if (block === undefined) return undefined;
  if (block.requestedAt === undefined) return { step: { do: 'RequestBlock' } };
  const recheckMs = block.requestedAt + CLOSE_TIMEOUT_MS - now;
  return block.isInEffect || recheckMs <= 0 ? undefined : { step: { do: 'Wait', recheckMs } };
};

const waitForSnapshot = (
  observed: LastSnapshotObserved,
  name: string,
  { createdAt, status }: NonNullable<LastSnapshotObserved['snapshot']>,
): LastSnapshotDecision => {
  const { now, keepsVolumes } = observed;
  const ready = status.conditions?.find(({ type }) => type === 'Ready');
  if (status.phase === 'Complete') {
    const data = status.final ? 'every write' : 'the data, but perhaps not the last writes,';
    const message = `EtcdSnapshot ${name} contains ${data} of the deleted EtcdCluster; ${ready?.message}`;
    return { step: { do: 'Release' }, event: { type: 'Normal', reason: 'LastSnapshotTaken', message } };
  }
  const isCopying = ready?.reason === 'SnapshotRunning' && !(keepsVolumes && status.retrying);
  const end = createdAt + (isCopying ? MAX_COPY_MS : keepsVolumes ? KEPT_TIMEOUT_MS : PENDING_TIMEOUT_MS);
  if (now >= end || (keepsVolumes && status.phase === 'Failed'))
    return releaseWithoutSnapshot(observed, ready?.message ?? `EtcdSnapshot ${name} did not start`);
  const step = { do: 'Wait', recheckMs: end - now } as const;
  if (status.phase !== 'Failed') return { step };
  const message =
    `the last snapshot failed: ${ready?.message}. The members keep running until ${new Date(end).toISOString()} and are then deleted ` +
    `without it. To retry, fix the cause and delete EtcdSnapshot ${name}. ${howToSkip(observed)}`;
  return { step, event: { type: 'Warning', reason: 'LastSnapshotFailed', message } };
};

const planWhileDeleting = (observed: LastSnapshotObserved): LastSnapshotDecision => {
  const { destination, snapshot } = observed;
  const name = lastSnapshotName(observed.cluster, observed.uid);
  if (snapshot !== undefined) return waitForSnapshot(observed, name, snapshot);
  if (destination === undefined)
    return releaseWithoutSnapshot(observed, 'the EtcdCluster has no EtcdSnapshotSchedule to take the store from');
  const message = `the members keep running until EtcdSnapshot ${name} is stored. ${howToSkip(observed)}`;
  return (
    waitForBlock(observed) ?? {
      step: { do: 'Begin', name, destination },
      event: { type: 'Normal', reason: 'LastSnapshotRunning', message },
    }
  );
};

/** No watch event reports that the archive has been closed. */
const CLOSE_RECHECK_MS = 1_000;

/** Delays the release until the archiver has seen the block and closed the archive. */
const waitForArchive = (observed: LastSnapshotObserved, release: LastSnapshotDecision): LastSnapshotDecision => {
  const { now, openArchive, block } = observed;
  if (openArchive === undefined) return release;
  if (block !== undefined && block.requestedAt === undefined) return { step: { do: 'RequestBlock' } };
  if (block?.requestedAt !== undefined && now - block.requestedAt < CLOSE_TIMEOUT_MS)
    return { step: { do: 'Wait', recheckMs: CLOSE_RECHECK_MS } };
  const why = block === undefined ? STAYS_OPEN : 'was not closed in time and may lack the last writes';
  const message = `deleting the members, although ${openArchive} ${why}`;
  // A missing snapshot matters more.
  return release.event?.type === 'Warning'
    ? release
    : { ...release, event: { type: 'Warning', reason: 'ArchiveOpen', message } };
};

export const planLastSnapshot = (observed: LastSnapshotObserved): LastSnapshotDecision => {
  const { held, deletion, members } = observed;
  const hasData = observed.keepsVolumes !== undefined && members !== 'unformed';
  if (deletion === undefined) {
    const isNeeded = (hasData && observed.destination !== undefined) || observed.openArchive !== undefined;
    return { step: { do: !held && isNeeded ? 'Hold' : 'Nothing' } };
  }
  if (!held) return { step: { do: 'Nothing' } };
  // Kubernetes accepts neither a snapshot nor an Event in a terminating namespace.
  if (observed.declined || deletion === 'orphan' || observed.namespaceTerminating) return { step: { do: 'Release' } };
  // The cluster's other objects may already be gone, so this must not depend on them.
  if (deletion === 'foreground') {
    return releaseWithoutSnapshot(
      observed,
      'the EtcdCluster was deleted in the foreground, and the admission policy etcd-operator-last-snapshot did not keep its members',
    );
  }
  if (!hasData) return { step: { do: 'Release' } };
  if (members === 'paused') return releaseWithoutSnapshot(observed, 'replicas is 0, so no member is running');
  const decision = planWhileDeleting(observed);
  return decision.step.do === 'Release' ? waitForArchive(observed, decision) : decision;
};
