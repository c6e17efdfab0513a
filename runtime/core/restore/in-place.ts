/**
 * Replaces the data of a running cluster with a snapshot.
 *
 * The controller first restores the snapshot to an additional volume of one member and opens it there, while the
 * cluster keeps serving. Only after that verification does it close the cluster to clients, stop the members and start
 * the restored one. Until the restored member responds, the restore can be rolled back, because the old members have
 * lost their Pods but not their volumes.
 */

import { fitsQuota } from '../../../api/default-quota.ts';
import { passwordClientsAdvice } from '../../../api/password-clients.ts';
import { hasTrait } from '../../../api/reason-traits.ts';
import type { Reason } from '../../../api/reasons.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { maxOf } from '../cluster/bigints.ts';
import { wait } from '../cluster/hold.ts';
import type { HoldReason } from '../cluster/hold-reasons.ts';
import type { ObservedPod, RestoreSource } from '../cluster/observed.ts';
import { named, RETRY_MS, type Rule } from '../cluster/rule.ts';
import { type ClusterState, isLeader, type Listed, type Recorded, type Slot } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { isHold } from '../cluster/steps.ts';
import { allPods, checkMemberSpecs, isRefused, isTerminal } from '../pods/member-predicates.ts';
import { describePodLocations, FENCING_ADVICE, STUCK_AFTER_MS } from '../pods/terminating-pods.ts';
import {
  isNodeUnavailable,
  isTerminatingOnUnavailableNode,
  type NodeLoss,
  seedNodeLoss,
} from '../repair/lost-nodes.ts';
import { archivedRevisions } from '../store/sources.ts';
import { findClusterBlocker, isStillRequested, nextRestore, type Restoring } from './restores.ts';
import {
  awaitSeed,
  awaitStart,
  createdResources,
  nextToDelete,
  restartAfterNodeLoss,
  type SeedMessages,
} from './seeded.ts';
import { isAboveSeenRevisions, isSeedPod, REVISION_BUMP, revisionBump, seedPodName } from './seeding.ts';

/**
 * Startup timeout for the restored member. etcd has opened this data before, so a slower start means that it is hung.
 */
const STARTUP_TIMEOUT_MS = 300_000;
/** How many revisions the cluster may still use between verification and its last write. */
const HEADROOM = REVISION_BUMP / 2n;

/**
 * A missing key is permanent if the spec names no Secret, because the spec is immutable. Otherwise the user can add the
 * key to the Secret.
 */
const isPermanent = (reason: Reason, source: RestoreSource): boolean =>
  hasTrait(reason, 'endsRestore') ||
  (reason === 'SnapshotKeyMissing' && (source.is === 'unknown' || source.location.encryption === undefined));

/**
 * The target's slot, with the prepared Pods and volumes treated as the member's own because the restored member starts
 * on them.
 */
const targetSlot = (s: ClusterState, { target }: Restoring): Slot | undefined => {
  const slot = s.slots.find(({ member }) => member.name === target);
  if (slot === undefined) return undefined;
  const { member, prepared } = slot;
  return {
    ...slot,
    member: {
      ...member,
      pods: [...member.pods, ...prepared.pods],
      volumes: [...member.volumes, ...prepared.volumes],
    },
  };
};

/** The highest known revision of the current data. */
const highestKnownRevision = (s: ClusterState): bigint =>
  maxOf(
    s.slots.flatMap(({ member }) => [
      ...member.volumes.flatMap(({ revisionFloor, clusterID }) =>
        revisionFloor !== undefined && clusterID === s.clusterID ? [revisionFloor] : [],
      ),
      ...member.pods.flatMap(({ etcd }) =>
        etcd.known && etcd.value.clusterId === s.clusterID ? [etcd.value.revision] : [],
      ),
    ]),
  );

/** The archive is ahead of the members if their volumes were rolled back, and clients have seen those revisions too. */
const chooseBump = (s: ClusterState, source: RestoreSource | undefined): bigint =>
  revisionBump(
    maxOf([highestKnownRevision(s), ...archivedRevisions(s.observed.archive, s.clusterID)]),
    (source?.is === 'known' ? source.earlierBumps : undefined) ?? 0n,
  );

type Failure = { readonly reason: HoldReason; readonly why: string; readonly unwanted?: boolean };

/** All Pods that could accept a write. Seed Pods on a lost node are excluded, because they have no clients. */
const writablePods = (s: ClusterState): readonly ObservedPod[] =>
  allPods(s).filter((pod) => !(isSeedPod(pod) && isTerminatingOnUnavailableNode(pod)));

/**
 * Deletes the restore's Pods, then its volumes, and finally its record. Returns undefined while a deletion is pending.
 */
const abandon = (s: ClusterState, record: Restoring, { reason, why, unwanted = false }: Failure): Step | undefined => {
  const slot = targetSlot(s, record);
  const left =
    slot === undefined ? { pods: [], volumes: [] } : createdResources({ slot, incarnation: record.incarnation });
  const { pods, volumes, done } = nextToDelete(left.pods, left.volumes);
  return record.failed !== undefined && !done && pods.length + volumes.length === 0
    ? undefined
    : { do: 'GiveUpRestore', reason, why, pods, volumes, done, unwanted };
};

const findFailure = (s: ClusterState, record: Restoring): Failure | undefined => {
  if (record.failed !== undefined)
    return { reason: (record.failedReason ?? 'RestoreFailed') as HoldReason, why: record.failed };
  if (!isStillRequested(s.observed, record)) {
    return { reason: 'RestoreGivenUp', why: `EtcdRestore ${record.restore} was deleted`, unwanted: true };
  }
  if (s.quorum?.status.operation?.kind === 'RecoverQuorum') {
    return {
      reason: 'QuorumLost',
      why: 'quorum was lost, and the recovery confirmed in spec.recovery is in progress',
    };
  }
  const slot = s.slots.find(({ member }) => member.name === record.target);
  return slot === undefined || slot.member.deleting
    ? { reason: 'RestoreGivenUp', why: `EtcdMember ${record.target} was deleted` }
    : undefined;
};

const seedMessages = ({ uri, target, restore }: Restoring): SeedMessages => ({
  reason: 'Restoring',
  filling: `restoring ${uri} to a new volume of ${target} and verifying it there`,
  starting: `${target} is starting with the data of EtcdRestore ${restore}`,
});

/**
 * Closes the cluster to clients, then stops all members except one, preferably the leader. The last member has no
 * quorum and accepts no writes, but it still responds, so the controller can record the final revision before stopping
 * it too.
 */
const stopMembers = (s: ClusterState, record: Restoring, since: number): Step => {
  const pods = writablePods(s);
  const open = pods.filter(({ voterRole, deleting }) => voterRole && !deleting);
  const why = `EtcdRestore ${record.restore} is replacing this cluster's data`;
  if (open.length > 0) return { do: 'CloseToClients', why, pods: open.map(named) };
  if (pods.length === 0) return { do: 'StartRestored' };
  const running = pods.filter(({ deleting }) => !deleting);
  const last =
    s.occupied.find((slot) => slot.pod?.etcd.known === true && !slot.pod.deleting && isLeader(s, slot))?.pod ??
    running.find(({ etcd }) => etcd.known);
  const others = running.filter((pod) => pod !== last);
  if (others.length > 0) return { do: 'StopReplaced', why, pods: others.map(named) };
  const terminating = pods.filter((pod) => pod !== last);
  const lost = terminating.filter(isTerminatingOnUnavailableNode);
  if (lost.length > 0) {
    // Roll back to the cluster's own data, which is intact, because it may take a long time to learn whether a Pod on
    // an unavailable node has terminated.
    const message = `${describePodLocations(lost)} may still be running because that node is unavailable: create another EtcdRestore once it is back`;
    return abandon(s, record, { reason: 'NodeLost', why: message }) ?? wait('Restoring', message, RETRY_MS);
  }
  if (terminating.length > 0) {
    return s.observed.now - since < STUCK_AFTER_MS
      ? wait('Restoring', `waiting for these Pods to terminate: ${describePodLocations(terminating)}`, RETRY_MS)
      : wait(
          'RestoreBlocked',
          `these Pods may still be running and accepting writes: ${describePodLocations(terminating)}. ${FENCING_ADVICE}; or delete EtcdRestore ${record.restore} to continue with the cluster's current data`,
          RETRY_MS,
        );
  }
  const revision = highestKnownRevision(s);
  if (record.revisionBefore === undefined) return { do: 'NoteReached', revision };
  return { do: 'StopReplaced', why, pods: running.map(named) };
};

const startRestoredMember = (s: ClusterState, record: Restoring): Step => {
  const slot = targetSlot(s, record);
  if (slot === undefined) return wait('Restoring', `waiting for EtcdMember ${record.target}`, RETRY_MS);
  const own = createdResources({ slot, incarnation: record.incarnation });
  const old = writablePods(s).filter((pod) => !own.pods.includes(pod));
  const running = old.filter(({ deleting }) => !deleting);
  const why = `EtcdRestore ${record.restore} is replacing this cluster's data`;
  if (running.length > 0) return { do: 'StopReplaced', why, pods: running.map(named) };
  if (old.length > 0)
    return wait('Restoring', `waiting for these Pods to terminate: ${describePodLocations(old)}`, RETRY_MS);
  const rollBack = (message: string, reason: HoldReason = 'RestoreFailed'): Step =>
    abandon(s, record, { reason, why: message }) ?? wait('Restoring', message, RETRY_MS);
  const next = awaitStart(
    s,
    { slot, incarnation: record.incarnation },
    seedMessages(record),
    rollBack(`the volume with the restored data of ${record.target} was lost`, 'VolumeLost'),
    restartAfterNodeLoss(s, (why) =>
      rollBack(`${why}; ${record.target} was starting there with the restored data`, 'NodeLost'),
    ),
  );
  if (!('do' in next)) {
    const isRestored = isAboveSeenRevisions(BigInt(record.revisionBefore ?? '0'), {
      answered: next.revision,
      bump: BigInt(record.bump),
    });
    return next.clusterId === record.clusterID || !isRestored
      ? rollBack(
          `${record.target} reports cluster ${next.clusterId} at revision ${next.revision}, which is not the restored data`,
          'ForeignData',
        )
      : {
          do: 'CompleteRestoreInPlace',
          clusterID: next.clusterId,
          revision: next.revision,
          ...omitUndefined({ advice: passwordClientsAdvice(s.quorum) }),
        };
  }
  const since = record.stoppedAt === undefined ? s.observed.now : Date.parse(record.stoppedAt);
  if (next.do === 'GiveUpRestore' || s.observed.now - since < STARTUP_TIMEOUT_MS) return next;
  const { container } = slot.pod ?? {};
  const last = container?.lastExit?.message.trim().split('\n').at(-1);
  return rollBack(
    `${record.target} did not serve the restored data within ${STARTUP_TIMEOUT_MS / 60_000} minutes${last === undefined ? '' : `; last etcd output: ${last}`}`,
  );
};

/** Runs before the certificate and password rules, so that a bad certificate cannot prevent a rollback. */
export const restoreInPlace: Rule<Recorded> = {
  traits: ({ reason }) => ({ needsUser: reason === 'RestoreBlocked' }),
  whileSuspended: 'skip',
  evaluate: (s) => {
    const { restoring, operation } = s.quorum.status;
    if (s.clusterID === undefined) return undefined;
    const isSwitching = operation?.kind === 'RestoreInPlace';
    if (restoring === undefined) {
      return isSwitching
        ? {
            do: 'AskHuman',
            reason: 'OperationUnknown',
            message:
              'status.operation of the EtcdQuorum is an in-place restore, but status.restoring is missing: report this as a bug',
          }
        : undefined;
    }
    const end = findFailure(s, restoring);
    if (end !== undefined) {
      const step = abandon(s, restoring, end);
      return (
        step ??
        (isSwitching
          ? wait(end.reason, `${end.why}; the cluster is returning to its previous data`, RETRY_MS)
          : undefined)
      );
    }
    if (!isSwitching) return undefined;
    return operation.step === 'starting'
      ? startRestoredMember(s, restoring)
      : stopMembers(s, restoring, Date.parse(operation.since));
  },
};

const begin = (s: Listed): Step | undefined => {
  const restore = nextRestore(s);
  const { etcdCluster, namespaceTerminating } = s.observed;
  if (restore === undefined || restore.source.is === 'unknown') return undefined;
  // Do not start a restore while the EtcdCluster or the namespace is being deleted.
  if (!etcdCluster.known || !etcdCluster.value.exists || etcdCluster.value.deleting || !namespaceTerminating.known)
    return undefined;
  const slot = s.occupied.find(
    (slot) => !slot.member.deleting && !isRefused(slot) && checkMemberSpecs([slot]) === undefined,
  );
  if (slot === undefined) return undefined;
  return {
    do: 'BeginRestoreInPlace',
    restore: { name: restore.name, uid: restore.uid },
    target: slot.member.name,
    uri: restore.source.uri,
    clusterID: s.clusterID,
    bump: chooseBump(s, restore.source),
  };
};

/**
 * Prepares the snapshot again on another node. Losing the first volume is harmless, because the snapshot is still in
 * the store.
 */
const retryOnAnotherNode = (s: ClusterState, { target, restoreUID }: Restoring) =>
  restartAfterNodeLoss(s, (why) => ({
    do: 'PrepareElsewhere',
    target,
    why,
    bump: chooseBump(s, s.observed.restores?.find(({ uid }) => uid === restoreUID)?.source),
  }));

/** Whether the prepared volume is on an unavailable node, in which case the cluster must not be stopped for it. */
const preparedLoss = (s: ClusterState, record: Restoring): NodeLoss | undefined => {
  const { pods, volumes } = targetSlot(s, record)?.prepared ?? { pods: [], volumes: [] };
  return seedNodeLoss(s, pods[0], volumes[0]);
};

const seedVolume = (s: ClusterState, record: Restoring): Step | undefined => {
  const slot = targetSlot(s, record);
  const source = s.observed.restores?.find(({ uid }) => uid === record.restoreUID)?.source;
  if (slot === undefined || source === undefined) return undefined;
  const seed = slot.prepared.pods.find(({ name }) => name === seedPodName(record.target, record.incarnation));
  if (seed === undefined && source.is === 'unknown') {
    return abandon(s, record, { reason: source.reason, why: source.why });
  }
  const failure = seed !== undefined && !seed.deleting && isTerminal(seed) ? seed.seed?.problem : undefined;
  if (failure !== undefined && isPermanent(failure.reason, source))
    return abandon(s, record, { reason: failure.reason, why: failure.detail });
  const createSeedPod: Step =
    source.is === 'unknown'
      ? wait(source.reason, source.why, RETRY_MS)
      : {
          do: 'PrepareRestore',
          member: named(slot.member),
          present: s.slots.find(({ member }) => member.name === record.target)?.incarnation,
          incarnation: record.incarnation,
          location: source.location,
          sha256: source.sha256,
          clusterToken: `${record.clusterID}-${record.incarnation}`,
          bump: BigInt(record.bump),
        };
  const next = awaitSeed(
    s,
    { slot, incarnation: record.incarnation },
    seedMessages(record),
    createSeedPod,
    retryOnAnotherNode(s, record),
  );
  // The cluster still serves, so only the EtcdRestore reports what it waits for.
  if ('do' in next) return isHold(next) ? undefined : next;
  if (next.opened === undefined) {
    return abandon(s, record, { reason: 'RestoreFailed', why: 'the data was restored, but etcd did not open it' });
  }
  const time = source.is === 'known' && source.location.archive !== undefined ? next.takenAt : undefined;
  return {
    do: 'RecordVerified',
    verified: {
      revision: next.revision,
      sha256: next.sha256,
      sizeBytes: next.snapshotBytes,
      ...next.opened,
      ...omitUndefined({ time, warning: next.warning }),
    },
  };
};

/**
 * Prepares a restore while the cluster serves, and starts the cutover once the data is verified and no other operation
 * is running.
 */
export const prepareRestore: Rule<Listed> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    const { quorum, clusterID, observed } = s;
    const { restoring } = quorum.status;
    if (restoring === undefined) return begin(s);
    if (restoring.failed !== undefined) return undefined;
    if (restoring.clusterID !== clusterID) {
      return abandon(s, restoring, {
        reason: 'RestoreRefused',
        why: `the cluster ID is now ${clusterID}, but the EtcdRestore only confirms replacing ${restoring.clusterID}`,
      });
    }
    if (restoring.verified === undefined) return seedVolume(s, restoring);
    if (findClusterBlocker(quorum) !== undefined || !observed.etcdCluster.known || !observed.etcdCluster.value.exists)
      return undefined;
    if (observed.etcdCluster.value.deleting || !observed.namespaceTerminating.known) return undefined;
    const volume = targetSlot(s, restoring)?.prepared.volumes[0];
    if (volume === undefined || volume.deleting) {
      return abandon(s, restoring, { reason: 'VolumeLost', why: 'the volume with the restored data was lost' });
    }
    // Wait for the composition function to raise a derived quota that is too small for the snapshot, or the restored
    // member would reject writes.
    const { derivedQuota, options } = targetSlot(s, restoring)?.member.spec ?? {};
    if (derivedQuota === true && !fitsQuota(restoring.verified.sizeBytes, options?.quotaBackendBytes ?? 0)) {
      return undefined;
    }
    const loss = preparedLoss(s, restoring);
    if (loss !== undefined) {
      const step = retryOnAnotherNode(s, restoring)(loss);
      return step.do === 'Wait' ? undefined : step;
    }
    // Wait while a member is on an unavailable node, because the controller could not confirm that it has stopped and
    // the cluster would stay down.
    if (writablePods(s).some(({ host }) => isNodeUnavailable(host))) return undefined;
    // Kubernetes takes most of a minute to notice a lost node. Until then its Pods stay ready, and the only sign is
    // that they do not respond.
    if (s.occupied.some(({ pod }) => pod?.ready === true && !pod.etcd.known)) return undefined;
    if (highestKnownRevision(s) + HEADROOM > BigInt(restoring.verified.revision) + BigInt(restoring.bump)) {
      return abandon(s, restoring, {
        reason: 'RestoreFailed',
        why: 'too much was written since the snapshot was verified, so the restored revisions might not be the highest: create another EtcdRestore',
      });
    }
    return { do: 'BeginCutOver', target: restoring.target, incarnation: restoring.incarnation };
  },
};

/** Fails a verified restore instead of starting the cutover. The EtcdRestore then says why. */
export const refuseCutOver = (s: ClusterState, reason: HoldReason, why: string): Step => {
  const restoring = s.quorum?.status.restoring;
  return (restoring === undefined ? undefined : abandon(s, restoring, { reason, why })) ?? wait(reason, why, RETRY_MS);
};
