/** Holds of restores and recoveries. */
import type { HoldReason } from '../../../../runtime/core/cluster/hold-reasons.ts';
import { resources } from '../../../../runtime/ports/kube.ts';
import { interruptWhen } from '../../combined/life/events.ts';
import { restoreNamespace } from '../../deletion/copies.ts';
import { loseEverything } from '../../quorum-loss/recovery.crashes.ts';
import { activeSeedPod, KEY, loseSeedNode, MEMBERS, URI, untilSeeding } from '../../restore/seeding.crashes.ts';
import type { Harness } from '../../support/harness.ts';
import { blockedBy, type Case, ONE, SERVING, type Situation, THREE, TWO, WITHOUT_DATA } from './case.ts';
import { addFinalizer, annotateVolume, clientURL, loseVolume, podName, whileStopped } from './causes.ts';

const SEEDS = /-seed$/;
const FROM_SNAPSHOT = { source: { pvc: { claimName: 'backups', subPath: KEY } } };
const BACKED_UP = {
  ...ONE,
  backup: { schedule: '0 2 * * *', destination: { pvc: { claimName: 'backups' } }, ifExists: 'Restore' },
};

const takeSnapshot = (harness: Harness): void =>
  harness.etcd.copyDisk(harness.kubelet.diskOf(podName(harness, 0)), URI);

const recover = (harness: Harness, from: object): void =>
  harness.edit({ recovery: { ...from, clusterID: harness.quorum?.status?.clusterID, acceptDataLoss: true } });

/** One of two members has lost its volume, and the other still has the data. */
const recovery = (when: string, from: object, disturb: (harness: Harness) => unknown): Situation => ({
  when,
  running: TWO,
  cause: async (harness) => {
    takeSnapshot(harness);
    loseVolume(harness, 1);
    await harness.until(({ quorum }) => quorum?.status?.phase === 'QuorumLost', 'the loss is reported');
    recover(harness, from);
    await disturb(harness);
  },
  outcome: blockedBy('Recovery'),
});

/** A restore in place only reports a failing seed Pod on its EtcdRestore, so the hold needs a recovery. */
const fetchFails = (cause: string): Situation =>
  recovery(`a recovery's seed Pod fails with ${cause}`, FROM_SNAPSHOT, (harness) =>
    harness.kubelet.failFetch(URI, `${cause}: the details`),
  );

const whileSeeding = (act?: (harness: Harness) => unknown) => async (harness: Harness) => {
  harness.kubelet.holdSeedPods(SEEDS);
  await untilSeeding(harness);
  await act?.(harness);
};

const restoreInPlace = (harness: Harness): void => {
  takeSnapshot(harness);
  harness.restore('back', KEY);
};

/** The old member has stopped, and the restored one finds no node. */
const untilRestoredMemberIsPending = async (harness: Harness): Promise<string> => {
  harness.kubelet.makeUnschedulable(MEMBERS);
  restoreInPlace(harness);
  await harness.until(({ quorum }) => quorum?.status?.operation?.step === 'starting', 'the old member has stopped');
  const { target, incarnation } = harness.quorum?.status?.operation ?? {};
  return `${target}-${incarnation}`;
};

/** The old member may only start again once the restored one's volume is gone, which a finalizer prevents. */
const rollbackIsStuck = (when: string, end: (harness: Harness) => unknown): Situation => ({
  when,
  running: ONE,
  cause: async (harness) => {
    addFinalizer(harness, resources.persistentvolumeclaims, await untilRestoredMemberIsPending(harness));
    await end(harness);
  },
  outcome: blockedBy('RestoreInPlace'),
});

/** The volume looks as if a backup tool had recreated it. */
const recreateVolume = (harness: Harness): Promise<void> =>
  whileStopped(harness, 0, (name) => annotateVolume(harness, name, 'servedUID', 'of the original'));

const hangMajority = (harness: Harness): void => {
  for (const ordinal of [0, 1]) harness.etcd.hang(clientURL(harness, ordinal));
};

const ONLY_ON_ETCD_RESTORE =
  'it says why an EtcdRestore has no source yet, which ends or delays a restore before any member has stopped, and prepareRestore returns no hold';

export const RESTORE_CASES = {
  SnapshotMissing: fetchFails('NotFound'),
  StoreMissing: fetchFails('BucketMissing'),
  StoreAccessDenied: fetchFails('AccessDenied'),
  StoreClockSkew: fetchFails('ClockSkew'),
  StoreUnreachable: fetchFails('Unreachable'),
  StoreRefused: fetchFails('Refused'),
  SnapshotDamaged: fetchFails('SnapshotDamaged'),
  SnapshotHashMissing: fetchFails('SnapshotHashMissing'),
  SnapshotFormatUnsupported: fetchFails('SnapshotFormatUnsupported'),
  SnapshotTooNew: fetchFails('SnapshotTooNew'),
  SnapshotKeyMissing: fetchFails('SnapshotKeyMissing'),
  SnapshotKeyUnusable: fetchFails('SnapshotKeyUnusable'),
  SnapshotNotEncrypted: fetchFails('SnapshotNotEncrypted'),
  SnapshotNotOpened: fetchFails('SnapshotNotOpened'),
  ArchiveTargetUnavailable: fetchFails('ArchiveTargetUnavailable'),
  ArchiveDamaged: fetchFails('ArchiveDamaged'),
  ArchiveOpen: fetchFails('ArchiveOpen'),
  VolumeFull: fetchFails('ENOSPC'),
  SeedingFailed: fetchFails('EIO'),
  OutOfMemory: recovery(
    "a recovery's seed Pod is killed",
    FROM_SNAPSHOT,
    whileSeeding((harness) =>
      harness.change(resources.pods, activeSeedPod(harness)?.metadata.name ?? '', ({ status = {} }) => {
        const state = { terminated: { exitCode: 137, reason: 'OOMKilled' } };
        status.initContainerStatuses = [
          { name: 'restore', image: '', imageID: '', ready: false, restartCount: 0, state },
        ];
      }),
    ),
  ),
  NodeLost: {
    ...recovery("the node of a recovery's seed Pod is lost", FROM_SNAPSHOT, whileSeeding(loseSeedNode)),
    endsBecause: 'the recovery starts over on another node',
    outcome: { is: 'blocked', by: 'Recovery', forMs: 30_000 },
  },
  Recovering: recovery("the survivor's data is being copied", { survivor: 'demo-0' }, whileSeeding()),
  RecoveryBlocked: recovery("the survivor's node is lost", { survivor: 'demo-0' }, whileSeeding(loseSeedNode)),
  RecoveryRefused: {
    when: 'spec.recovery names an EtcdSnapshot that does not exist',
    running: THREE,
    cause: (harness) => {
      hangMajority(harness);
      recover(harness, { snapshot: 'missing' });
    },
    endsBecause: 'the new Pods have quorum',
    outcome: SERVING,
  },
  QuorumLost: [
    {
      when: 'two of three members hang',
      running: THREE,
      cause: hangMajority,
      endsBecause: 'the new Pods have quorum',
      outcome: SERVING,
    },
    {
      when: 'one of two members has lost its volume',
      running: TWO,
      cause: (harness) => loseVolume(harness, 1),
      outcome: { is: 'closed', because: 'the survivor has no quorum' },
    },
  ],
  AllDataLost: { when: 'the only volume is deleted', running: ONE, cause: loseEverything, outcome: WITHOUT_DATA },
  VolumeCopied: {
    when: 'the namespace is a copy',
    running: ONE,
    cause: (harness) => restoreNamespace(harness),
    outcome: { is: 'blocked', by: 'CopiedNamespace', perMember: true },
  },

  Restoring: {
    when: 'the restored member finds no node',
    running: ONE,
    cause: untilRestoredMemberIsPending,
    outcome: blockedBy('RestoreInPlace'),
  },
  RestoreBlocked: {
    when: "an old member's Pod does not terminate",
    running: THREE,
    cause: async (harness) => {
      const name = harness.podOf((harness.leader() + 1) % 3).spec?.nodeName ?? '';
      restoreInPlace(harness);
      await interruptWhen(harness, ({ quorum }) => quorum?.status?.operation?.kind === 'RestoreInPlace');
      // The kubelet hangs, but its Node stays ready. A lost node would end the restore.
      const node = harness.store.get({ resource: resources.nodes, name });
      harness.kubelet.loseKubelet(name);
      harness.store.put(resources.nodes, { ...node, metadata: { name, labels: node?.metadata.labels } } as never);
    },
    outcome: blockedBy('RestoreInPlace'),
  },
  RestoreFailed: rollbackIsStuck('the restored member never starts', (harness) => harness.advance(300_000)),
  RestoreGivenUp: rollbackIsStuck('the EtcdRestore is deleted', (harness) =>
    harness.remove(resources.etcdrestores, 'back'),
  ),
  RestoreRefused: {
    when: "a new cluster's source names no store",
    cause: (harness) => harness.apply({ ...ONE, bootstrap: { restore: { source: {} } } }),
    outcome: WITHOUT_DATA,
  },
  AgentImageUnknown: {
    when: 'a recreated volume has to be compared with the backups',
    running: ONE,
    controller: { agentImage: undefined },
    cause: (harness) => {
      harness.edit(BACKED_UP);
      return recreateVolume(harness);
    },
    outcome: blockedBy('StaleVolumes'),
  },
  DataCorrupt: {
    when: 'the members differ when the volumes that a restore replaced are due to be deleted',
    running: TWO,
    cause: async (harness) => {
      restoreInPlace(harness);
      await harness.until(({ restores }) => restores[0]?.status?.phase === 'Complete', 'the restore is complete');
      await harness.settled();
      harness.etcd.corrupt(harness.kubelet.diskOf(podName(harness, 1)));
      harness.remove(resources.etcdrestores, 'back');
    },
    outcome: SERVING,
  },
  SnapshotNotComplete: { never: ONLY_ON_ETCD_RESTORE },
  Recreated: { never: ONLY_ON_ETCD_RESTORE },

  Returning: {
    when: 'a recreated volume has not been compared with the backups',
    running: BACKED_UP,
    cause: (harness) => {
      harness.kubelet.holdSeedPods(/-backup-search$/);
      return recreateVolume(harness);
    },
    outcome: blockedBy('StaleVolumes'),
  },
  BackupExists: {
    when: 'a recreated volume is older than the backups',
    running: BACKED_UP,
    cause: (harness) => {
      const source = { clusterID: harness.quorum?.status?.clusterID ?? '', revision: '100' };
      harness.kubelet.setSearchResult({ message: 'the backups end at revision 100', source });
      return recreateVolume(harness);
    },
    outcome: blockedBy('StaleVolumes'),
  },
} satisfies Partial<Record<HoldReason, Case>>;
