/**
 * Decides on the last snapshot of a cluster whose data is deleted together with its EtcdCluster. A finalizer keeps the EtcdCluster, and
 * so its members, until the snapshot is stored. It is set while the cluster runs, because Kubernetes accepts none after the deletion.
 */

import { ageMs } from '../../../api/age.ts';
import type { EtcdMemberStorage } from '../../../api/generated/etcdmember.gen.ts';
import type { EtcdSnapshotSpec, EtcdSnapshotStatus } from '../../../api/generated/etcdsnapshot.gen.ts';
import { ANNOTATIONS, MAX_SNAPSHOT_NAME_LENGTH, nameEnding } from '../../../api/names.ts';
import type { Reason } from '../../../api/reasons.ts';
import type { Instant } from '../cluster/fact.ts';

export type LastSnapshotObserved = {
  readonly now: Instant;
  readonly cluster: string;
  /** UID of the EtcdCluster. */
  readonly uid: string;
  /** Whether the EtcdCluster has the finalizer. */
  readonly held: boolean;
  /** How the EtcdCluster is being deleted, or undefined if it is not. */
  readonly deletion: 'background' | 'foreground' | 'orphan' | undefined;
  /** A person has set the annotation `skip-last-snapshot`. */
  readonly declined: boolean;
  readonly namespaceTerminating: boolean;
  /** Where the backups of the EtcdCluster are stored. Undefined if it has none. */
  readonly destination: EtcdSnapshotSpec['destination'] | undefined;
  /** See {@link losesData}. Undefined if no EtcdMember is left that could tell. */
  readonly losesData: boolean | undefined;
  /** `formed` also if the EtcdQuorum is missing, so that no data is given up because of a lost record. */
  readonly members: 'formed' | 'paused' | 'unformed';
  readonly snapshot: { readonly createdAt: Instant; readonly status: EtcdSnapshotStatus } | undefined;
};

export type LastSnapshotStep =
  | { readonly do: 'Nothing' }
  | { readonly do: 'Wait'; readonly recheckMs: number }
  /** Sets the finalizer. */
  | { readonly do: 'Hold' }
  | { readonly do: 'Begin'; readonly name: string; readonly destination: EtcdSnapshotSpec['destination'] }
  /** Removes the finalizer. Kubernetes then deletes the EtcdCluster and all that belongs to it. */
  | { readonly do: 'Release' };

export type LastSnapshotDecision = {
  readonly step: LastSnapshotStep;
  /** An Event of the EtcdCluster. Its conditions no longer change: Crossplane does not reconcile a deleted EtcdCluster. */
  readonly event?: { readonly type: 'Normal' | 'Warning'; readonly reason: Reason; readonly message: string };
};

/** How long a snapshot may wait for a quorum, or for a person to correct its store. Without a limit, a deletion could hang for ever. */
const PATIENCE_MS = 600_000;
/** The same while data is being copied. */
const MAX_COPY_MS = 3_600_000;

/** Whether the data of a member is lost when its EtcdCluster is deleted. */
export const losesData = ({ medium, retention, retainFor }: EtcdMemberStorage): boolean =>
  medium === 'Memory' || (retention !== 'Retain' && (ageMs(retainFor) ?? 0) === 0);

export const lastSnapshotName = (cluster: string, uid: string): string =>
  nameEnding(cluster, `-last-${uid.slice(0, 8)}`, MAX_SNAPSHOT_NAME_LENGTH);

const without = (why: string): LastSnapshotDecision => ({
  step: { do: 'Release' },
  event: {
    type: 'Warning',
    reason: 'LastSnapshotMissing',
    message: `the members are deleted without a last snapshot: ${why}`,
  },
});

const whileHeld = (observed: LastSnapshotObserved): LastSnapshotDecision => {
  const { now, cluster, destination, snapshot } = observed;
  const name = lastSnapshotName(cluster, observed.uid);
  const skip = `To delete the members now: kubectl annotate etcdcluster ${cluster} ${ANNOTATIONS.skipLastSnapshot}=`;
  if (snapshot === undefined) {
    if (destination === undefined) return without('the EtcdCluster has no EtcdSnapshotSchedule, which names the store');
    const message = `the data is deleted with this EtcdCluster, so its members run until EtcdSnapshot ${name} is stored. ${skip}`;
    return {
      step: { do: 'Begin', name, destination },
      event: { type: 'Normal', reason: 'LastSnapshotRunning', message },
    };
  }
  const { phase, conditions = [] } = snapshot.status;
  const ready = conditions.find(({ type }) => type === 'Ready');
  if (phase === 'Complete') {
    const message = `EtcdSnapshot ${name} has the data of the deleted EtcdCluster; ${ready?.message}`;
    return { step: { do: 'Release' }, event: { type: 'Normal', reason: 'LastSnapshotTaken', message } };
  }
  const end = snapshot.createdAt + (ready?.reason === 'SnapshotRunning' ? MAX_COPY_MS : PATIENCE_MS);
  if (now >= end) return without(ready?.message ?? `EtcdSnapshot ${name} was not begun`);
  const step = { do: 'Wait', recheckMs: end - now } as const;
  if (phase !== 'Failed') return { step };
  const message =
    `the last snapshot has failed: ${ready?.message}. The members run until ${new Date(end).toISOString()}, and are then deleted ` +
    `without it. To try again, remove the cause and delete EtcdSnapshot ${name}. ${skip}`;
  return { step, event: { type: 'Warning', reason: 'LastSnapshotFailed', message } };
};

export const planLastSnapshot = (observed: LastSnapshotObserved): LastSnapshotDecision => {
  const { held, deletion, members } = observed;
  const hasData = observed.losesData === true && members !== 'unformed';
  if (deletion === undefined) {
    return { step: { do: !held && hasData && observed.destination !== undefined ? 'Hold' : 'Nothing' } };
  }
  if (!held) return { step: { do: 'Nothing' } };
  // In a namespace that is being deleted, Kubernetes accepts neither a snapshot nor an Event.
  if (observed.declined || deletion === 'orphan' || observed.namespaceTerminating) return { step: { do: 'Release' } };
  // The other objects of the cluster may be gone already, so this must not depend on them.
  if (deletion === 'foreground' && observed.losesData !== false) {
    return without('the EtcdCluster was deleted in the foreground, and Kubernetes then ends the members at once');
  }
  if (!hasData) return { step: { do: 'Release' } };
  if (members === 'paused') return without('replicas is 0, so no member runs');
  return whileHeld(observed);
};
