import type { ClusterState } from '../../../runtime/core/cluster/state.ts';
import type { BeginOperation } from '../../../runtime/core/cluster/steps.ts';
import { isLocked } from '../../../runtime/core/pods/member-config.ts';
import { forcesMajority } from './nodes.ts';
import type { SimEtcd } from './simulation.ts';
import {
  CRASHING,
  diskOf,
  hasQuorum,
  isRunning,
  runningMembers,
  type SimMember,
  type SimPod,
  type Simulation,
  type SimVolume,
  setting,
  Violation,
} from './simulation.ts';

const hasRejectedData = ({ status }: SimMember): boolean =>
  status.phase === 'Failed' && (status.conditions ?? []).some(({ reason }) => reason === 'ForeignData');

/** Throws if a listed voter's data would be deleted, unless the EtcdCluster is also being deleted. */
export const assertDataDeletable = (
  sim: Simulation,
  { disk, member: name }: SimPod | SimVolume,
  what: string,
): void => {
  const etcd = sim.etcd.find(({ id }) => id === disk?.clusterID);
  if (sim.namespaceTerminating || sim.etcdCluster === undefined || sim.etcdCluster.deleting) return;
  const owningMember = sim.members.find((member) => member.name === name);
  // The controller rejected this data as another cluster's, and the user has not agreed to discard it.
  if (
    etcd?.foreign === true &&
    what.startsWith('volume ') &&
    owningMember?.deleting === false &&
    hasRejectedData(owningMember)
  ) {
    throw new Violation(`${what} holds rejected data and is deleted without the user's request`);
  }
  if (etcd === undefined || !etcd.served || etcd.foreign || !sim.served.includes(etcd.id)) return;
  const owner = owningMember?.controllerUID;
  const collected = owner !== undefined && owner !== sim.etcdCluster.uid;
  // An abandoned cluster's data may be deleted only once the new cluster has all its members.
  if (sim.abandoned.includes(etcd.id)) {
    const present = sim.etcd.find(({ id }) => id === sim.quorum?.status.clusterID);
    const complete = present !== undefined && runningMembers(sim, present).length >= sim.etcdCluster.replicas;
    if (!complete || present.id === etcd.id) throw new Violation(`${what} of a lost cluster is deleted too early`);
    const keeper = sim.restores.find(
      ({ clusterID, phase, after }) => clusterID === etcd.id && (phase !== 'Failed' || after !== undefined),
    );
    if (keeper !== undefined) throw new Violation(`${what} is deleted although EtcdRestore ${keeper.name} keeps it`);
    return;
  }
  if (!collected && etcd.members.some(({ id }) => id === disk?.memberID)) {
    throw new Violation(`${what} holds data of a listed member and is deleted`);
  }
};

/** Checks every removal of a scale-down. A stand-in leaves wherever it runs, so that the members keep their names. */
export const assertSpreadKept = (s: ClusterState, { kind, target }: BeginOperation): void => {
  if (kind === 'RemoveMember' && s.quorum?.status.surge === undefined && forcesMajority(s, target))
    throw new Violation(`removing ${target} leaves a majority on one node, which another choice would avoid`);
};

export const assertSafeState = (sim: Simulation): void => {
  const ours = sim.etcd.filter(({ foreign }) => !foreign);
  // A restore whose record is gone may leave its member running for a moment, but no client was ever sent to it.
  const isLeftOver = ({ origin, served }: SimEtcd): boolean =>
    origin !== undefined && !served && sim.quorum?.status.operation === undefined;
  const led = ours.filter((etcd) => hasQuorum(sim, etcd) && !isLeftOver(etcd));
  if (led.length > 1 && !sim.slow)
    throw new Violation(`two clusters have a leader: ${led.map(({ id }) => id).join(', ')}`);
  const serving = new Set(sim.served.filter((id) => !sim.abandoned.includes(id)));
  if (serving.size > 1) throw new Violation(`two clusters accepted writes: ${sim.served.join(', ')}`);
  for (const id of sim.abandoned) {
    const etcd = sim.etcd.find((entry) => entry.id === id);
    if (etcd !== undefined && serving.size > 0 && runningMembers(sim, etcd).length > 0) {
      throw new Violation(`a member of ${id} is running alongside the cluster that replaced it`);
    }
  }
  for (const etcd of ours) {
    const learners = etcd.members.filter(({ isLearner }) => isLearner).length;
    if (learners > 1) throw new Violation(`${learners} learners`);
  }
  const crashing = sim.pods.filter((pod) => pod.template?.startsWith(CRASHING) && !pod.deleting);
  if (crashing.length > 1 && sim.served.length > 0)
    throw new Violation(`${crashing.map(({ name }) => name).join(', ')} all have settings that have never served`);
  const tokens = new Set(
    sim.pods
      .filter(({ config }) => setting(config, 'initial-cluster-state') === 'new')
      .map(({ config }) => setting(config, 'initial-cluster')),
  );
  if (tokens.size > 1 && !sim.slow) throw new Violation('Pods of two attempts exist at the same time');
};

/** Throws if clients can reach a member with foreign data or an unlocked configuration once the controller is idle. */
export const checkServing = (sim: Simulation): void => {
  for (const pod of sim.pods) {
    if (!pod.voterRole || !isRunning(pod) || pod.verified !== pod.container.id) continue;
    const disk = diskOf(sim, pod);
    const etcd = sim.etcd.find(({ id }) => id === disk?.clusterID);
    if (etcd?.foreign === true) throw new Violation(`${pod.name} serves foreign data`);
    if (!isLocked(pod.config)) throw new Violation(`${pod.name} serves without being locked`);
  }
};

/** Throws if a restore replaces a cluster that the user has not, or no longer, agreed to replace. */
export const assertReplaceable = (sim: Simulation, clusterID: string): void => {
  // The last write of a restore has no uncached read, so a stale cache can miss a deletion that comes just before it.
  if (!sim.slow && !sim.restores.some((restore) => restore.clusterID === clusterID))
    throw new Violation(`cluster ${clusterID} is replaced without an EtcdRestore`);
};

/** Throws if the next write to this cluster would reuse a revision, or fork the history that the backups hold. */
export const assertWritable = (sim: Simulation, etcd: SimEtcd): void => {
  if (etcd.foreign) return;
  const { archived } = sim;
  const backup = sim.etcdCluster?.backup;
  const earlier = sim.etcd.filter(({ id }) => id !== etcd.id && sim.served.includes(id) && sim.abandoned.includes(id));
  const isBackedUp = archived !== undefined && backup !== undefined && backup.ifExists !== 'Ignore';
  if (isBackedUp && sim.served.length === 0 && archived.clusterID !== etcd.id) {
    const { clusterID, revision } = etcd.origin ?? {};
    if (clusterID !== archived.clusterID || revision !== BigInt(archived.revision))
      throw new Violation(`a new cluster serves without the data that its backups hold of ${archived.clusterID}`);
  }
  const seen = [...earlier.map(({ revision }) => revision), ...(isBackedUp ? [BigInt(archived.revision)] : [])];
  const higher = seen.find((revision) => revision > etcd.revision);
  if (higher !== undefined)
    throw new Violation(`revision ${etcd.revision + 1n} is used again, although clients have seen ${higher}`);
};

/** Throws if the members stop for a pause that promises a complete archive, and it is not. */
export const assertArchiveClosed = (sim: Simulation): void => {
  const etcd = sim.etcd.find(({ id }) => id === sim.archived?.clusterID);
  // etcd 3.5 cannot block writes, and neither can a cluster without a leader.
  if (sim.archiver === undefined || etcd?.leader === undefined || etcd.minor < 6 || !hasQuorum(sim, etcd)) return;
  if (sim.pods.some(({ deleting }) => deleting)) return;
  if (etcd.blocked !== true || sim.archived?.revision !== String(etcd.revision))
    throw new Violation('the members stop while the archive may lack acknowledged writes');
};

/** Throws if the deletion of an EtcdCluster takes a member's data with it although the spec retains the volumes. */
export const assertNotRetained = (sim: Simulation, { name, member, memberID, disk, deleting }: SimVolume): void => {
  const { retention, retainFor } = sim.members.find((simulated) => simulated.name === member)?.shape ?? {};
  if (sim.namespaceTerminating || deleting || (retention !== 'Retain' && retainFor === undefined)) return;
  const etcd = sim.etcd.find(({ id, served }) => id === disk?.clusterID && served && !sim.abandoned.includes(id));
  if (etcd?.members.some(({ id }) => id === memberID) === true)
    throw new Violation(`volume ${name} is deleted with its EtcdCluster although the spec retains it`);
};

export const assertExpired = (sim: Simulation, { name, until }: Simulation['retained'][number]): void => {
  if (until === undefined || sim.now < until) throw new Violation(`retained volume ${name} is deleted too early`);
};
