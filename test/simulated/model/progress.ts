/**
 * Checks that the operator gets back to work: wherever a majority has its data and nothing forbids starting a Pod, the
 * cluster serves again without an edit. It looks at the simulated cluster, never at what the planner says about it.
 */

import type { StartBlocker } from '../../../runtime/core/cluster/hold.ts';
import { majority } from '../../../runtime/core/cluster/state.ts';
import type { Disk, Simulation } from '../scenarios/simulation.ts';
import { diskOf, Violation, votersOf } from '../scenarios/simulation.ts';

const hasWrongData = ({ etcd, volumes }: Simulation): boolean =>
  etcd.some(({ foreign, id }) => foreign && volumes.some(({ disk }) => disk?.clusterID === id));

/** When each entry of the list applies. The simulator cannot bring about those that are always false. */
const APPLIES: Record<StartBlocker, (sim: Simulation) => boolean> = {
  Deletion: ({ etcdCluster, namespaceTerminating }) => etcdCluster?.deleting !== false || namespaceTerminating,
  Pause: ({ etcdCluster }) => etcdCluster?.replicas === 0,
  Suspension: () => false,
  RestoreInPlace: ({ quorum }) => quorum?.status.operation?.kind === 'RestoreInPlace',
  Recovery: ({ quorum }) => quorum?.status.operation?.kind === 'RecoverQuorum',
  CopiedNamespace: () => false,
  ForeignData: hasWrongData,
  StaleVolumes: ({ quorum }) => quorum?.status.backupSearch?.reason !== undefined,
  OtherMembers: ({ old, foreign }) => old.length + foreign.length > 0,
  RetainedVolumes: ({ retained, volumes }) => retained.length > 0 && volumes.length === 0,
  UnknownOperation: () => false,
  UnknownSettings: () => false,
  MissingRecords: ({ quorum }) => quorum === undefined,
  Certificates: () => false,
};

/** Throws if a run without faults has ended in an outage that the operator could have ended. */
export const assertServes = (sim: Simulation): void => {
  const etcd = sim.etcd.find(({ id, served }) => served && id === sim.quorum?.status.clusterID);
  if (etcd === undefined || Object.values(APPLIES).some((applies) => applies(sim))) return;
  const voters = votersOf(etcd);
  const isVoter = (disk: Disk | undefined): boolean =>
    disk?.clusterID === etcd.id && voters.some(({ id }) => id === disk.memberID);
  const disks = [...sim.volumes.filter(({ deleting }) => !deleting), ...sim.pods].map(({ disk }) => disk);
  const intact = disks.filter(isVoter).length;
  const serving = sim.pods.filter((pod) => pod.ready && pod.voterRole && isVoter(diskOf(sim, pod))).length;
  if (intact >= majority(voters.length) && serving < intact)
    throw new Violation(`${intact} of ${voters.length} voters have their data, but only ${serving} serve`);
};
