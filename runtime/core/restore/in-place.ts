/**
 * Replaces the data of a running cluster with a snapshot.
 *
 * The controller first restores the snapshot to an additional volume of one member and opens it there, while the
 * cluster keeps serving. Only after that verification does it close the cluster to clients, stop the members and start
 * the restored one. Until the restored member responds, the restore can be rolled back, because the old members have
 * lost their Pods but not their volumes.
 */
import { fitsQuota } from '../../../api/default-quota.ts';
import { incarnationName } from '../../../api/names.ts';
import type { Reason } from '../../../api/reasons.ts';
import type { ObservedPod, RestoreSource } from '../cluster/observed.ts';
import { named, RETRY_MS, type Rule, wait } from '../cluster/rule.ts';
import { type ClusterState, isLeader, type Listed, type Recorded, type Slot } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { placesOf, STUCK_AFTER_MS } from '../pods/ending-pods.ts';
import { allPods, isRefused, isTerminal, refusedSpec } from '../pods/member-predicates.ts';
import { fillingLoss, isAway, isLeftBehind, type NodeLoss } from '../repair/lost-nodes.ts';
import { hindranceNow, isWanted, nextRestore, type Restoring } from './restores.ts';
import { seedFailure } from './seed-failures.ts';
import { beginAgain, filled, nextToDelete, type SeedWords, started } from './seeded.ts';
import { bumpOver, isBeyond, isSeedPod, REVISION_BUMP, seedPodName } from './seeding.ts';

/**
 * Startup timeout for the restored member. etcd has opened this data before, so a slower start means that it is hung.
 */
const STARTING_MS = 300_000;
/** How many revisions the cluster may still use between verification and its last write. */
const HEADROOM = REVISION_BUMP / 2n;

/** Permanent failures. All others, such as connection errors to the store, are retried. */
const FINAL: readonly Reason[] = [
  'SnapshotDamaged',
  'SnapshotTooNew',
  'SnapshotMissing',
  'SnapshotNotOpened',
  'SnapshotNotEncrypted',
  'AuthCredentialsRejected',
  'AuthRequiredNotConfigured',
  'VolumeFull',
];

/**
 * A missing key is permanent if the spec names no Secret, because the spec is immutable. Otherwise the user can add the
 * key to the Secret.
 */
const isFinal = (reason: Reason, source: RestoreSource): boolean =>
  FINAL.includes(reason) ||
  (reason === 'SnapshotKeyMissing' && (source.is === 'unknown' || source.location.encryption === undefined));

/**
 * The target's slot, with the prepared Pods and volumes treated as the member's own because the restored member starts
 * on them.
 */
const targetOf = (s: ClusterState, { target }: Restoring): Slot | undefined => {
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

/** The Pods and volumes created by this restore. */
const made = ({ member: { name, pods, volumes } }: Slot, { incarnation }: Restoring) => {
  const own = [incarnationName(name, incarnation), seedPodName(name, incarnation)];
  return {
    pods: pods.filter((pod) => own.includes(pod.name)),
    volumes: volumes.filter((volume) => own.includes(volume.name)),
  };
};

/** The maximum of the revisions. Math.max does not accept bigints. */
export const highest = (revisions: readonly bigint[]): bigint =>
  revisions.toSorted((a, b) => (a < b ? 1 : -1))[0] ?? 0n;

/** The highest known revision of the current data. */
const reached = (s: ClusterState): bigint =>
  highest(
    s.slots.flatMap(({ member }) => [
      ...member.volumes.flatMap(({ revisionFloor, clusterID }) =>
        revisionFloor !== undefined && clusterID === s.clusterID ? [revisionFloor] : [],
      ),
      ...member.pods.flatMap(({ etcd }) =>
        etcd.known && etcd.value.clusterId === s.clusterID ? [etcd.value.revision] : [],
      ),
    ]),
  );

type End = { readonly reason: Reason; readonly why: string; readonly unwanted?: boolean };

/** All Pods that could accept a write. Seed Pods on a lost node are excluded, because they have no clients. */
const membersPods = (s: ClusterState): readonly ObservedPod[] =>
  allPods(s).filter((pod) => !(isSeedPod(pod) && isLeftBehind(pod)));

/**
 * Deletes the restore's Pods, then its volumes, and finally its record. Returns undefined while a deletion is pending.
 */
const giveUp = (s: ClusterState, of: Restoring, { reason, why, unwanted = false }: End): Step | undefined => {
  const slot = targetOf(s, of);
  const left = slot === undefined ? { pods: [], volumes: [] } : made(slot, of);
  const { pods, volumes, done } = nextToDelete(left.pods, left.volumes);
  return of.failed !== undefined && !done && pods.length + volumes.length === 0
    ? undefined
    : { do: 'GiveUpRestore', reason, why, pods, volumes, done, unwanted };
};

const endOf = (s: ClusterState, of: Restoring): End | undefined => {
  if (of.failed !== undefined) return { reason: (of.failedReason ?? 'RestoreFailed') as Reason, why: of.failed };
  if (!isWanted(s.observed, of)) {
    return { reason: 'RestoreGivenUp', why: `EtcdRestore ${of.restore} was deleted`, unwanted: true };
  }
  if (s.quorum?.status.operation?.kind === 'RecoverQuorum') {
    return {
      reason: 'QuorumLost',
      why: 'quorum was lost, and the recovery confirmed in spec.recovery is in progress',
    };
  }
  const slot = s.slots.find(({ member }) => member.name === of.target);
  return slot === undefined || slot.member.deleting
    ? { reason: 'RestoreGivenUp', why: `EtcdMember ${of.target} was deleted` }
    : undefined;
};

const wordsOf = ({ uri, target, restore }: Restoring): SeedWords => ({
  reason: 'Restoring',
  filling: `restoring ${uri} to a new volume of ${target} and verifying it there`,
  starting: `${target} is starting with the data of EtcdRestore ${restore}`,
});

/**
 * Closes the cluster to clients, then stops all members except one, preferably the leader. The last member has no
 * quorum and accepts no writes, but it still responds, so the controller can record the final revision before stopping
 * it too.
 */
const stopping = (s: ClusterState, of: Restoring, since: number): Step => {
  const pods = membersPods(s);
  const open = pods.filter(({ voterRole, deleting }) => voterRole && !deleting);
  const why = `EtcdRestore ${of.restore} is replacing this cluster's data`;
  if (open.length > 0) return { do: 'CloseToClients', why, pods: open.map(named) };
  if (pods.length === 0) return { do: 'StartRestored' };
  const running = pods.filter(({ deleting }) => !deleting);
  const last =
    s.occupied.find((slot) => slot.pod?.etcd.known === true && !slot.pod.deleting && isLeader(s, slot))?.pod ??
    running.find(({ etcd }) => etcd.known);
  const others = running.filter((pod) => pod !== last);
  if (others.length > 0) return { do: 'StopReplaced', why, pods: others.map(named) };
  const ending = pods.filter((pod) => pod !== last);
  const lost = ending.filter(isLeftBehind);
  if (lost.length > 0) {
    // Roll back to the cluster's own data, which is intact, because it may take a long time to learn whether a Pod on
    // an unavailable node has terminated.
    const words = `${placesOf(lost)} may still be running because that node is unavailable: create another EtcdRestore once it is back`;
    return giveUp(s, of, { reason: 'NodeLost', why: words }) ?? wait('Restoring', words, RETRY_MS);
  }
  if (ending.length > 0) {
    return s.observed.now - since < STUCK_AFTER_MS
      ? wait('Restoring', `waiting for these Pods to terminate: ${placesOf(ending)}`, RETRY_MS)
      : wait(
          'RestoreBlocked',
          `these Pods may still be running and accepting writes: ${placesOf(ending)}. Bring the node back; or make sure that it is powered off, then run "kubectl taint nodes NODE node.kubernetes.io/out-of-service=nodeshutdown:NoExecute"; or delete EtcdRestore ${of.restore} to continue with the cluster's current data`,
          RETRY_MS,
        );
  }
  const revision = reached(s);
  if (of.revisionBefore === undefined) return { do: 'NoteReached', revision };
  return { do: 'StopReplaced', why, pods: running.map(named) };
};

const starting = (s: ClusterState, of: Restoring): Step => {
  const slot = targetOf(s, of);
  if (slot === undefined) return wait('Restoring', `waiting for EtcdMember ${of.target}`, RETRY_MS);
  const own = made(slot, of);
  const old = membersPods(s).filter((pod) => !own.pods.includes(pod));
  const running = old.filter(({ deleting }) => !deleting);
  const why = `EtcdRestore ${of.restore} is replacing this cluster's data`;
  if (running.length > 0) return { do: 'StopReplaced', why, pods: running.map(named) };
  if (old.length > 0) return wait('Restoring', `waiting for these Pods to terminate: ${placesOf(old)}`, RETRY_MS);
  const back = (words: string, reason: Reason = 'RestoreFailed'): Step =>
    giveUp(s, of, { reason, why: words }) ?? wait('Restoring', words, RETRY_MS);
  const next = started(
    s,
    { slot, incarnation: of.incarnation },
    wordsOf(of),
    back(`the volume with the restored data of ${of.target} was lost`, 'VolumeLost'),
    beginAgain(s, (why) => back(`${why}; ${of.target} was starting there with the restored data`, 'NodeLost')),
  );
  if (!('do' in next)) {
    const isRestored = isBeyond(BigInt(of.revisionBefore ?? '0'), { answered: next.revision, bump: BigInt(of.bump) });
    return next.clusterId === of.clusterID || !isRestored
      ? back(
          `${of.target} reports cluster ${next.clusterId} at revision ${next.revision}, which is not the restored data`,
          'ForeignData',
        )
      : { do: 'CompleteRestoreInPlace', clusterID: next.clusterId, revision: next.revision };
  }
  const since = of.stoppedAt === undefined ? s.observed.now : Date.parse(of.stoppedAt);
  if (next.do === 'GiveUpRestore' || s.observed.now - since < STARTING_MS) return next;
  const { container } = slot.pod ?? {};
  const last = container?.lastExit?.message.trim().split('\n').at(-1);
  return back(
    `${of.target} did not serve the restored data within ${STARTING_MS / 60_000} minutes${last === undefined ? '' : `; last etcd output: ${last}`}`,
  );
};

/** Runs before the certificate and password rules, so that a bad certificate cannot prevent a rollback. */
export const restoreInPlace: Rule<Recorded> = {
  answer: (s) => {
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
    const end = endOf(s, restoring);
    if (end !== undefined) {
      const step = giveUp(s, restoring, end);
      return (
        step ??
        (isSwitching
          ? wait(end.reason, `${end.why}; the cluster is returning to its previous data`, RETRY_MS)
          : undefined)
      );
    }
    if (!isSwitching) return undefined;
    return operation.step === 'starting' ? starting(s, restoring) : stopping(s, restoring, Date.parse(operation.since));
  },
};

const begin = (s: Listed): Step | undefined => {
  const restore = nextRestore(s);
  const { etcdCluster, namespaceTerminating } = s.observed;
  if (restore === undefined || restore.source.is === 'unknown') return undefined;
  // Do not start a restore while the EtcdCluster or the namespace is being deleted.
  if (!etcdCluster.known || !etcdCluster.value.exists || etcdCluster.value.deleting || !namespaceTerminating.known)
    return undefined;
  const slot = s.occupied.find((one) => !one.member.deleting && !isRefused(one) && refusedSpec([one]) === undefined);
  if (slot === undefined) return undefined;
  return {
    do: 'BeginRestoreInPlace',
    restore: { name: restore.name, uid: restore.uid },
    target: slot.member.name,
    uri: restore.source.uri,
    clusterID: s.clusterID,
    bump: bumpOver(reached(s), 0n),
  };
};

/**
 * Prepares the snapshot again on another node. Losing the first volume is harmless, because the snapshot is still in
 * the store.
 */
const elsewhere = (s: ClusterState, { target }: Restoring) =>
  beginAgain(s, (why) => ({ do: 'PrepareElsewhere', target, why, bump: bumpOver(reached(s), 0n) }));

/** Whether the prepared volume is on an unavailable node, in which case the cluster must not be stopped for it. */
const preparedLoss = (s: ClusterState, of: Restoring): NodeLoss | undefined => {
  const { pods, volumes } = targetOf(s, of)?.prepared ?? { pods: [], volumes: [] };
  return fillingLoss(s, pods[0], volumes[0]);
};

const filling = (s: ClusterState, of: Restoring): Step | undefined => {
  const slot = targetOf(s, of);
  const source = s.observed.restores?.find(({ uid }) => uid === of.restoreUID)?.source;
  if (slot === undefined || source === undefined) return undefined;
  const seed = slot.prepared.pods.find(({ name }) => name === seedPodName(of.target, of.incarnation));
  if (seed === undefined && source.is === 'unknown') {
    return giveUp(s, of, { reason: source.reason, why: source.why });
  }
  if (seed !== undefined && !seed.deleting && isTerminal(seed)) {
    const reason = seedFailure(seed.seed?.trouble);
    if (isFinal(reason, source)) {
      return giveUp(s, of, { reason, why: seed.seed?.trouble?.replace(/^\S+ ended with \d+: (\w+: )?/, '') ?? reason });
    }
  }
  const make: Step =
    source.is === 'unknown'
      ? wait(source.reason, source.why, RETRY_MS)
      : {
          do: 'PrepareRestore',
          member: named(slot.member),
          present: s.slots.find(({ member }) => member.name === of.target)?.incarnation,
          incarnation: of.incarnation,
          location: source.location,
          sha256: source.sha256,
          clusterToken: `${of.clusterID}-${of.incarnation}`,
          bump: BigInt(of.bump),
        };
  const next = filled(s, { slot, incarnation: of.incarnation }, wordsOf(of), make, elsewhere(s, of));
  // Do not return a Wait, which would block all later rules while the cluster is still serving.
  if ('do' in next) return next.do === 'Wait' || next.do === 'AskHuman' ? undefined : next;
  if (next.opened === undefined) {
    return giveUp(s, of, { reason: 'RestoreFailed', why: 'the data was restored, but etcd did not open it' });
  }
  return {
    do: 'RecordVerified',
    verified: { revision: next.revision, sha256: next.sha256, sizeBytes: next.snapshotBytes, ...next.opened },
  };
};

/**
 * Prepares a restore while the cluster serves, and starts the cutover once the data is verified and no other operation
 * is running.
 */
export const prepareRestore: Rule<Listed> = {
  answer: (s) => {
    const { quorum, clusterID, observed } = s;
    const { restoring } = quorum.status;
    if (restoring === undefined) return begin(s);
    if (restoring.failed !== undefined) return undefined;
    if (restoring.clusterID !== clusterID) {
      return giveUp(s, restoring, {
        reason: 'RestoreRefused',
        why: `the cluster ID is now ${clusterID}, but the EtcdRestore only confirms replacing ${restoring.clusterID}`,
      });
    }
    if (restoring.verified === undefined) return filling(s, restoring);
    if (hindranceNow(quorum) !== undefined || !observed.etcdCluster.known || !observed.etcdCluster.value.exists)
      return undefined;
    if (observed.etcdCluster.value.deleting || !observed.namespaceTerminating.known) return undefined;
    const volume = targetOf(s, restoring)?.prepared.volumes[0];
    if (volume === undefined || volume.deleting) {
      return giveUp(s, restoring, { reason: 'VolumeLost', why: 'the volume with the restored data was lost' });
    }
    // Wait for the composition function to raise a derived quota that is too small for the snapshot, or the restored
    // member would reject writes.
    const { derivedQuota, options } = targetOf(s, restoring)?.member.spec ?? {};
    if (derivedQuota === true && !fitsQuota(restoring.verified.sizeBytes, options?.quotaBackendBytes ?? 0)) {
      return undefined;
    }
    const loss = preparedLoss(s, restoring);
    if (loss !== undefined) {
      const step = elsewhere(s, restoring)(loss);
      return step.do === 'Wait' ? undefined : step;
    }
    // Wait while a member is on an unavailable node, because the controller could not confirm that it has stopped and
    // the cluster would stay down.
    if (membersPods(s).some(({ host }) => isAway(host))) return undefined;
    // Kubernetes takes most of a minute to notice a lost node. Until then its Pods stay ready, and the only sign is
    // that they do not respond.
    if (s.occupied.some(({ pod }) => pod?.ready === true && !pod.etcd.known)) return undefined;
    if (reached(s) + HEADROOM > BigInt(restoring.verified.revision) + BigInt(restoring.bump)) {
      return giveUp(s, restoring, {
        reason: 'RestoreFailed',
        why: 'too much was written since the snapshot was verified, so the restored revisions might not be the highest: create another EtcdRestore',
      });
    }
    return { do: 'BeginCutOver', target: restoring.target, incarnation: restoring.incarnation };
  },
};

/** Fails a verified restore instead of starting the cutover. Waiting would block the repair rules that follow. */
export const refuseCutOver = (s: ClusterState, reason: Reason, why: string): Step => {
  const restoring = s.quorum?.status.restoring;
  return (restoring === undefined ? undefined : giveUp(s, restoring, { reason, why })) ?? wait(reason, why, RETRY_MS);
};
