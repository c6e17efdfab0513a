/**
 * Closes the archive of a cluster that is being paused or deleted, so that a successor can prove that it has every
 * acknowledged write. The controller blocks writes in etcd, the archiver sees that and records the final revision, and
 * only then do the members stop. The block is stored with the data, and is lifted once the archive is open again.
 * etcd 3.5 has no block that is safe, so its archive stays open. A deletion uses the same block for its last snapshot,
 * with or without an archive.
 */

import { allIsolateAlarms } from '../cluster/alarms.ts';
import { wait } from '../cluster/hold.ts';
import { type Rule, STARTING_RECHECK_MS } from '../cluster/rule.ts';
import { type ClusterState, isListed, type Listed } from '../cluster/state.ts';
import { podsToPause } from '../members/restart.ts';
import { allPods } from '../pods/member-predicates.ts';
import { isArchiving } from '../store/sources.ts';

/** More than the longest flush interval. A store that is down must not keep a cluster from stopping or serving. */
export const CLOSE_TIMEOUT_MS = 60_000;
const REOPEN_TIMEOUT_MS = 30_000;

/** Completes a sentence that starts with the archive's URI. */
export const STAYS_OPEN = 'stays open and may lack the last writes, because etcd 3.5 cannot block writes safely';

/** The revisions of the members that reject writes. */
const blockedRevisions = ({ occupied }: ClusterState): readonly string[] =>
  occupied.flatMap(({ pod }) =>
    pod?.etcd.known === true && pod.etcd.value.writesBlocked === true ? [String(pod.etcd.value.revision)] : [],
  );

const isDeleting = ({ quorum, observed: { etcdCluster } }: Listed): boolean =>
  quorum.closeRequested === true && etcdCluster.known && etcdCluster.value.exists && etcdCluster.value.deleting;

export const closeArchive: Rule = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    if (!isListed(s) || s.quorum.status.operation !== undefined || allPods(s).every(({ deleting }) => deleting))
      return undefined;
    const { archive, now } = s.observed;
    const pods = podsToPause(s);
    const reason = pods.length > 0 ? 'Paused' : isDeleting(s) ? 'Deleting' : undefined;
    const { writesBlockedAt } = s.quorum.status;
    const blocked = blockedRevisions(s);
    const canBlock = allIsolateAlarms(s);
    if (reason === 'Deleting') {
      // The finalizer waits for the snapshot and for the archive; see snapshots/last-snapshot.ts.
      return canBlock && (writesBlockedAt === undefined || blocked.length === 0)
        ? { do: 'BlockWrites', reason }
        : undefined;
    }
    if (reason === undefined || archive?.status === undefined) return undefined;
    const { uri, finalRevision } = archive.status;
    if (finalRevision !== undefined && blocked.includes(finalRevision)) return undefined;
    const canClose =
      writesBlockedAt === undefined
        ? isArchiving(archive.status, s.clusterID)
        : now - Date.parse(writesBlockedAt) < CLOSE_TIMEOUT_MS;
    if (canBlock && canClose) {
      return writesBlockedAt === undefined || blocked.length === 0
        ? { do: 'BlockWrites', reason, uri }
        : wait(reason, `waiting for the archiver to close ${uri}`, STARTING_RECHECK_MS);
    }
    const outcome = canBlock ? 'could not be closed and may lack the last writes' : STAYS_OPEN;
    return { do: 'DeletePods', pods, reason: 'ArchiveOpen', why: `replicas is 0, but ${uri} ${outcome}` };
  },
};

export const reopenArchive: Rule<Listed> = {
  whileSuspended: 'act',
  evaluate: (s) => {
    const { archive, etcdCluster, now } = s.observed;
    // An EtcdCluster that cannot be read may be waiting for its archive to close.
    if (s.quorum.closeRequested === true && !etcdCluster.known) return undefined;
    const { writesBlockedAt } = s.quorum.status;
    if (blockedRevisions(s).length === 0) return writesBlockedAt === undefined ? undefined : { do: 'UnblockWrites' };
    const { clusterID, windows, finalRevision } = archive?.status ?? {};
    const isOpen = clusterID === s.clusterID && windows !== undefined && finalRevision === undefined;
    // An archiver that has caught up before the first write has recorded that the pause had none.
    if (isOpen && isArchiving(archive?.status, s.clusterID)) return { do: 'UnblockWrites' };
    const startedAt = Math.min(...allPods(s).map(({ container }) => container.startedAt ?? now));
    return archive === undefined ||
      now - Math.max(startedAt, Date.parse(writesBlockedAt ?? '') || 0) >= REOPEN_TIMEOUT_MS
      ? { do: 'UnblockWrites', ...(isOpen ? {} : { leavesClosed: true }) }
      : wait('Starting', 'writes are blocked until the archiver has reopened the archive', STARTING_RECHECK_MS);
  },
};
