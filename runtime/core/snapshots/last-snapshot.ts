/**
 * Plans the last snapshot of a cluster whose data is deleted with its EtcdCluster. A finalizer keeps the EtcdCluster,
 * and therefore its members, until the snapshot is stored. It is added while the cluster runs, because Kubernetes
 * accepts no new finalizers after deletion. The same finalizer then lets a continuous backup close its archive.
 */

import type { EtcdMemberStorage } from '../../../api/generated/etcdmember.gen.ts';
import type { EtcdSnapshotSpec, EtcdSnapshotStatus } from '../../../api/generated/etcdsnapshot.gen.ts';
import { ANNOTATIONS, MAX_SNAPSHOT_NAME_LENGTH, withNameSuffix } from '../../../api/names.ts';
import type { Reason } from '../../../api/reasons.ts';
import { parseAgeMs } from '../../../api/util/age.ts';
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
  /** See {@link losesData}. Undefined if no EtcdMember is left to determine it from. */
  readonly losesData: boolean | undefined;
  /** A missing EtcdQuorum counts as `formed`, so that a lost record does not cause data to be discarded. */
  readonly members: 'formed' | 'paused' | 'unformed';
  readonly snapshot: { readonly createdAt: Instant; readonly status: EtcdSnapshotStatus } | undefined;
  /** Undefined unless an archiver is following the cluster and has not closed the archive. */
  readonly openArchive?:
    | { readonly uri: string; readonly canBlockWrites: boolean; readonly closeRequestedAt: Instant | undefined }
    | undefined;
};

export type LastSnapshotStep =
  | { readonly do: 'Nothing' }
  | { readonly do: 'Wait'; readonly recheckMs: number }
  /** Adds the finalizer. */
  | { readonly do: 'Hold' }
  | { readonly do: 'Begin'; readonly name: string; readonly destination: EtcdSnapshotSpec['destination'] }
  /** Asks the planner of the cluster to close the archive. */
  | { readonly do: 'CloseArchive' }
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
/** The corresponding limit while the snapshot is running. */
const MAX_COPY_MS = 3_600_000;

/** Whether the data of a member is lost when its EtcdCluster is deleted. */
export const losesData = ({ medium, retention, retainFor }: EtcdMemberStorage): boolean =>
  medium === 'Memory' || (retention !== 'Retain' && (parseAgeMs(retainFor) ?? 0) === 0);

export const lastSnapshotName = (cluster: string, uid: string): string =>
  withNameSuffix(cluster, `-last-${uid.slice(0, 8)}`, MAX_SNAPSHOT_NAME_LENGTH);

const releaseWithoutSnapshot = (why: string): LastSnapshotDecision => ({
  step: { do: 'Release' },
  event: {
    type: 'Warning',
    reason: 'LastSnapshotMissing',
    message: `deleting the members without a last snapshot: ${why}`,
  },
});

const howToSkip = (namespace: string, cluster: string): string =>
  `To delete the members now: kubectl annotate etcdcluster ${cluster} ${ANNOTATIONS.skipLastSnapshot}= -n ${namespace}`;

/** The Event for a final snapshot that the API server does not accept. */
export const rejectedEvent = (
  namespace: string,
  cluster: string,
  rejection: string,
): NonNullable<LastSnapshotDecision['event']> => ({
  type: 'Warning',
  reason: 'LastSnapshotFailed',
  message: `the members keep running until the last snapshot can be created: ${rejection}. ${howToSkip(namespace, cluster)}`,
});

const planWhileDeleting = (observed: LastSnapshotObserved): LastSnapshotDecision => {
  const { now, cluster, destination, snapshot } = observed;
  const name = lastSnapshotName(cluster, observed.uid);
  const skip = howToSkip(observed.namespace, cluster);
  if (snapshot === undefined) {
    if (destination === undefined)
      return releaseWithoutSnapshot('the EtcdCluster has no EtcdSnapshotSchedule to take the store from');
    const message = `the data is deleted with this EtcdCluster, so its members keep running until EtcdSnapshot ${name} is stored. ${skip}`;
    return {
      step: { do: 'Begin', name, destination },
      event: { type: 'Normal', reason: 'LastSnapshotRunning', message },
    };
  }
  const { phase, conditions = [] } = snapshot.status;
  const ready = conditions.find(({ type }) => type === 'Ready');
  if (phase === 'Complete') {
    const message = `EtcdSnapshot ${name} contains the data of the deleted EtcdCluster; ${ready?.message}`;
    return { step: { do: 'Release' }, event: { type: 'Normal', reason: 'LastSnapshotTaken', message } };
  }
  const end = snapshot.createdAt + (ready?.reason === 'SnapshotRunning' ? MAX_COPY_MS : PENDING_TIMEOUT_MS);
  if (now >= end) return releaseWithoutSnapshot(ready?.message ?? `EtcdSnapshot ${name} did not start`);
  const step = { do: 'Wait', recheckMs: end - now } as const;
  if (phase !== 'Failed') return { step };
  const message =
    `the last snapshot failed: ${ready?.message}. The members keep running until ${new Date(end).toISOString()} and are then deleted ` +
    `without it. To retry, fix the cause and delete EtcdSnapshot ${name}. ${skip}`;
  return { step, event: { type: 'Warning', reason: 'LastSnapshotFailed', message } };
};

const planSnapshotAndFinalizer = (observed: LastSnapshotObserved): LastSnapshotDecision => {
  const { held, deletion, members } = observed;
  const hasData = observed.losesData === true && members !== 'unformed';
  if (deletion === undefined) {
    const isNeeded = (hasData && observed.destination !== undefined) || observed.openArchive !== undefined;
    return { step: { do: !held && isNeeded ? 'Hold' : 'Nothing' } };
  }
  if (!held) return { step: { do: 'Nothing' } };
  // Kubernetes accepts neither a snapshot nor an Event in a terminating namespace.
  if (observed.declined || deletion === 'orphan' || observed.namespaceTerminating) return { step: { do: 'Release' } };
  // The cluster's other objects may already be gone, so this must not depend on them.
  if (deletion === 'foreground' && observed.losesData !== false) {
    return releaseWithoutSnapshot(
      'the EtcdCluster was deleted in the foreground, and the admission policy etcd-operator-last-snapshot did not keep its members',
    );
  }
  if (!hasData) return { step: { do: 'Release' } };
  if (members === 'paused') return releaseWithoutSnapshot('replicas is 0, so no member is running');
  return planWhileDeleting(observed);
};

/** No watch event reports that the archive has been closed. */
const CLOSE_RECHECK_MS = 1_000;

/** The archive is closed after the snapshot, which would otherwise contain the alarm that blocks writes. */
export const planLastSnapshot = (observed: LastSnapshotObserved): LastSnapshotDecision => {
  const { now, openArchive, deletion, declined, namespaceTerminating, members } = observed;
  const decision = planSnapshotAndFinalizer(observed);
  const canClose = deletion === 'background' && !declined && !namespaceTerminating && members === 'formed';
  if (decision.step.do !== 'Release' || !canClose || openArchive === undefined) return decision;
  const { uri, canBlockWrites, closeRequestedAt } = openArchive;
  const leaveOpen = (why: string): LastSnapshotDecision => ({
    event: { type: 'Warning', reason: 'ArchiveOpen', message: `deleting the members, although ${uri} ${why}` },
    ...decision,
  });
  if (!canBlockWrites) return leaveOpen(STAYS_OPEN);
  if (closeRequestedAt === undefined) return { step: { do: 'CloseArchive' } };
  if (now - closeRequestedAt < CLOSE_TIMEOUT_MS) return { step: { do: 'Wait', recheckMs: CLOSE_RECHECK_MS } };
  return leaveOpen('was not closed in time and may lack the last writes');
};
