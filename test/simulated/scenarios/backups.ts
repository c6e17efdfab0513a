import type { ObservedSearchPod } from '../../../runtime/core/cluster/observed.ts';
import type { StepOf } from '../../../runtime/core/cluster/steps.ts';
import type { SearchReport } from '../../../runtime/core/lineage/search.ts';
import { firstUnusedRevision } from '../../../runtime/core/lineage/start.ts';
import type { Decision } from '../../../runtime/core/plan.ts';
import type { Cause } from '../../../runtime/core/report/status-input.ts';
import { changeQuorum, reachedCluster } from './effects.ts';
import { hasQuorum, nextID, type SimSearchPod, type Simulation } from './simulation.ts';
import { storeArchive } from './store.ts';

/** The archiver starts for a cluster that should serve, and keeps running until the last member has stopped. */
export const turnArchiver = (sim: Simulation): void => {
  const { spec, status } = sim.quorum ?? {};
  if (spec?.backup === undefined || sim.pods.length === 0) {
    sim.archiver = undefined;
    return;
  }
  const etcd = sim.etcd.find(({ id, served }) => id === status?.clusterID && served);
  if (etcd?.leader === undefined || !hasQuorum(sim, etcd)) return;
  if (sim.archived?.clusterID === etcd.id && BigInt(sim.archived.revision) > etcd.revision) return;
  if (sim.archiver === undefined && spec.replicas === 0) return;
  // A block that it finds at its start is left from the last pause, so it reopens the archive instead of closing it.
  const hasSeenWritable = sim.archiver?.hasSeenWritable === true || etcd.blocked !== true;
  sim.archiver = { hasSeenWritable };
  storeArchive(sim, hasSeenWritable && etcd.blocked === true);
};

/** The agent's verdict on a destination that holds at most one history. */
const search = ({ archived }: Simulation, { ifExists, resumes }: SimSearchPod['options']): SearchReport => {
  if (archived === undefined || ifExists === 'Ignore') return { message: 'no backups are used' };
  const { clusterID, revision } = archived;
  const message = `the backups have cluster ${clusterID} at revision ${revision}`;
  if (resumes !== undefined) return { message, source: { clusterID, revision } };
  return ifExists === 'Restore'
    ? { message, source: { clusterID, revision }, bump: String(firstUnusedRevision([BigInt(revision)])) }
    : { message, reason: 'BackupExists' };
};

export const runSearchPods = (sim: Simulation): void => {
  for (const pod of sim.searchPods) pod.report ??= JSON.stringify(search(sim, pod.options));
};

export const observedSearchPod = ({ name, uid, createdFrom, report }: SimSearchPod): ObservedSearchPod => ({
  name,
  uid,
  createdFrom,
  report,
  state: report === undefined ? 'running' : 'succeeded',
  problem: undefined,
  isNodeLost: false,
  finishedAt: undefined,
});

/** A backup tool recreates every volume from a copy that lacks the last revisions. */
export const recreateVolumes = (sim: Simulation, missing: bigint): void => {
  sim.pods = [];
  sim.revisions = {};
  sim.archiver = undefined;
  for (const volume of sim.volumes) {
    if (volume.disk !== undefined) volume.disk.revision -= missing;
    Object.assign(volume, { uid: nextID(sim, 'volume'), recreated: true, floor: 1n });
  }
  for (const etcd of sim.etcd) Object.assign(etcd, { revision: etcd.revision - missing, leader: undefined });
};

const UNREACHABLE: Cause = { reason: 'ClusterUnreachable', message: 'no leader' };

const setBlock = (sim: Simulation, decision: Decision, isBlocked: boolean): Cause | undefined => {
  const etcd = reachedCluster(sim, decision);
  if (etcd?.leader === undefined || !hasQuorum(sim, etcd)) return UNREACHABLE;
  etcd.blocked = isBlocked || undefined;
  return undefined;
};

export function* executeBackupStep(
  sim: Simulation,
  decision: Decision,
  step: StepOf<'StartSearch' | 'EndSearch' | 'BlockWrites' | 'UnblockWrites'>,
): Generator<void, Cause | undefined> {
  const now = new Date(sim.now).toISOString();
  const { writesBlockedAt } = decision.clusterState.quorum?.status ?? {};
  switch (step.do) {
    case 'StartSearch': {
      const { name, createdFrom, options } = step;
      if (sim.searchPods.some((pod) => pod.name === name)) return { reason: 'PodRefused', message: `${name} exists` };
      sim.searchPods.push({ name, uid: nextID(sim, 'pod'), createdFrom, options, report: undefined });
      return undefined;
    }
    case 'EndSearch':
      sim.searchPods = sim.searchPods.filter((pod) => !step.pods.some(({ uid }) => uid === pod.uid));
      yield;
      if (step.result !== undefined) changeQuorum(sim, decision, { backupSearch: { ...step.result, at: now } });
      return undefined;
    case 'BlockWrites': {
      const cause = setBlock(sim, decision, true);
      yield;
      if (writesBlockedAt === undefined) changeQuorum(sim, decision, { writesBlockedAt: now });
      return cause;
    }
    case 'UnblockWrites': {
      const cause = setBlock(sim, decision, false);
      yield;
      if (cause === undefined && writesBlockedAt !== undefined)
        changeQuorum(sim, decision, { writesBlockedAt: undefined });
      return cause;
    }
    default:
      return step satisfies never;
  }
}
