import type { EtcdMemberStatus } from '../../../api/generated/etcdmember.gen.ts';
import type { EtcdQuorumSpec, EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import type { EtcdRestoreStatus } from '../../../api/generated/etcdrestore.gen.ts';
import type { RetainedMember } from '../../../api/retained-volume.ts';
import type {
  Observed,
  ObservedForeign,
  ObservedPod,
  ObservedRestore,
} from '../../../runtime/core/cluster/observed.ts';
import type { StepOf } from '../../../runtime/core/cluster/steps.ts';
import type { Setback } from '../../../runtime/core/evaluate.ts';
import type { EtcdMember } from '../../../runtime/ports/etcd.ts';
import { type Shape, START } from './notation.ts';

/** etcd's data. Each incarnation of a member has its own directory. */
export type Disk = { directory: string; clusterID: string; memberID: string; revision: bigint };

export type Exit = { code: number; message: string };

export type SimPod = {
  name: string;
  uid: string;
  member: string;
  incarnation: string;
  deleting: boolean;
  phase: ObservedPod['phase'];
  node?: string | undefined;
  createdAt: number;
  controllerUID: string | undefined;
  voterRole: boolean;
  ready: boolean;
  config: string;
  templateHash: string;
  restartHash: string;
  version: string;
  template?: string | undefined;
  metadata: string;
  verified: string | undefined;
  memory: boolean;
  disk: Disk | undefined;
  container: {
    id: string | undefined;
    running: boolean;
    restarts: number;
    /** The number of consecutive exits, which determines the kubelet's back-off. */
    failures: number;
    startedAt: number | undefined;
    exit: Exit | undefined;
  };
  /** The Pod's node is lost. The Pod object remains, and etcd does not respond. */
  lost: boolean;
  /** Kubernetes has reported the lost node as not ready for longer than the controller waits. */
  noticed?: true | undefined;
  /** etcd is running, but the controller cannot reach it. */
  unreachable: boolean;
  /** etcd is running, but is partitioned from the other members. */
  cut?: boolean;
  /** etcd is running, but does not receive the other members' writes. */
  lagging?: boolean;
  /** Set only for a seed Pod, which fills a member's volume and is not itself a member. */
  seed: { source: string; to: string; token: string; bump: string; done: boolean } | undefined;
  /** The container has restarted and has not seen a leader since, so etcd does not respond on its client port. */
  mute: boolean;
  /** The member received a Raft snapshot and no log entry has followed, so etcd does not respond on its client port. */
  awaitsEntry: boolean;
};

export type SimVolume = {
  name: string;
  uid: string;
  member: string;
  incarnation: string;
  deleting: boolean;
  bound: boolean;
  /** The node of its first Pod, to which later Pods are tied. */
  node?: string | undefined;
  createdWith?: string | undefined;
  createdAt: number;
  clusterUID: string | undefined;
  clusterID: string | undefined;
  memberID: string | undefined;
  floor: bigint | undefined;
  /** A backup tool has recreated it, and no member has served from it since. */
  recreated?: true | undefined;
  stoppedAt?: string | undefined;
  metadata: string;
  disk: Disk | undefined;
};

export type SimMember = {
  name: string;
  uid: string;
  generation: number;
  deleting: boolean;
  composed: boolean;
  controllerUID: string | undefined;
  hasFinalizer: boolean;
  firstClusterUID: string | undefined;
  retry: boolean;
  recordedPod: string | undefined;
  shape: Shape;
  status: EtcdMemberStatus;
};

/** The state shared by the members of one etcd cluster. */
export type SimEtcd = {
  id: string;
  members: EtcdMember[];
  revision: bigint;
  leader: string | undefined;
  foreign: boolean;
  /** The minor version of the data format. */
  minor: number;
  /** The minor version that a downgrade in progress targets. */
  downgradeTo: number | undefined;
  served: boolean;
  /** The stored data that it was restored from. */
  origin?: { readonly clusterID: string | undefined; readonly revision: bigint };
  /** It rejects writes. The block is stored with the data. */
  blocked?: true | undefined;
};

export type SimRestore = Pick<ObservedRestore, 'name' | 'uid' | 'createdAt' | 'clusterID'> & {
  phase: ObservedRestore['phase'];
  /** The cluster that it has produced, once its status says so. */
  after?: EtcdRestoreStatus['after'];
  /** The name of a snapshot, or `archive`. */
  readonly from: string;
};

export type SimSearchPod = Pick<StepOf<'StartSearch'>, 'name' | 'createdFrom' | 'options'> & {
  readonly uid: string;
  report: string | undefined;
};

export type SimEtcdCluster = {
  uid: string;
  deleting: boolean;
  clusterID: string | undefined;
  replicas: number;
  shape: Shape;
  recovery: EtcdQuorumSpec['recovery'];
  takeover?: EtcdQuorumSpec['takeover'];
  backup?: EtcdQuorumSpec['backup'];
};

export type Simulation = {
  firstSnapshot?: Observed['firstSnapshot'];
  now: number;
  draws: number;
  namespaceTerminating: boolean;
  etcdCluster: SimEtcdCluster | undefined;
  quorum:
    | {
        uid: string;
        /** Increases with every change to the status or spec, like a resourceVersion. */
        version: number;
        generation: number;
        controllerUID: string | undefined;
        spec: EtcdQuorumSpec;
        status: EtcdQuorumStatus;
      }
    | undefined;
  members: SimMember[];
  pods: SimPod[];
  volumes: SimVolume[];
  /** Volumes provisioned ahead of their members. The simulation binds them without a placeholder Pod. */
  early: (SimVolume & { createdWith: string | undefined })[];
  /** Volumes that outlived their cluster and no longer belong to a member. */
  retained: (SimVolume & { until: number | undefined; of: RetainedMember | undefined })[];
  budget: { uid: string; minAvailable: number; controllerUID: string | undefined } | undefined;
  etcd: SimEtcd[];
  /** Whether Crossplane is running. */
  composing: boolean;
  /** If set, the API server rejects Pods with this message. */
  podRejection: string | undefined;
  /** The nodes that accept new Pods. */
  nodes: string[];
  /** If set, new Pods land on this node whatever they request. */
  forcedNode?: string | undefined;
  unschedulable: string | undefined;
  unprovisioned: string | undefined;
  imagePullError: string | undefined;
  /** What the controller currently cannot read. */
  unreadable: { etcdCluster: boolean; namespace: boolean; etcd: boolean };
  writes: { member: Record<string, number>; quorum: number; budget: number };
  /**
   * The highest revision observed for each volume's member. It is held in the controller's memory, and so is lost in a
   * crash.
   */
  revisions: Record<string, bigint>;
  /** The steps that failed last. The controller forgets these in a crash too. */
  setbacks: readonly Setback[];
  /**
   * Allows stale reads, as when two controller processes act at once. Bootstrap attempts may then overlap, but two
   * clusters must never serve.
   */
  slow: boolean;
  /** A stale state, as seen by a lagging cache or a previous controller leader. */
  view?: Observed | undefined;
  /** IDs of the clusters that have accepted client writes under the current EtcdCluster. */
  served: string[];
  /** IDs of the clusters that the user abandoned in a recovery, or that a restore has replaced. */
  abandoned: string[];
  /** Whether EtcdClusters bootstrap from a snapshot. */
  restoring: boolean;
  /** Snapshots that were taken of the simulated clusters. */
  stored: { name: string; clusterID: string; revision: string; takenAt: string }[];
  /** The last state that continuous backup has stored. */
  archived?: Simulation['stored'][number] & { isClosed?: true };
  /** Set while an archiver is running. */
  archiver?: { readonly hasSeenWritable: boolean } | undefined;
  searchPods: SimSearchPod[];
  restores: SimRestore[];
  /** If set, seed Pods fail with this message. */
  seedError: string | undefined;
  /** A name at which a process responds even though no such Pod exists. */
  respondingName: string | undefined;
  /** No clients are writing, and the Raft log is long enough that a new member receives a snapshot. */
  quiet: boolean;
  /** Pods and volumes of another operator. */
  foreign: ObservedForeign[];
  /** The Pod names of an existing cluster that an EtcdCluster can take over. */
  old: string[];
};

/** The simulated cluster has reached a forbidden state. */
export class Violation extends Error {
  override readonly name = 'Violation';
}

export const emptySimulation = (): Simulation => ({
  now: START,
  draws: 0,
  namespaceTerminating: false,
  etcdCluster: undefined,
  quorum: undefined,
  members: [],
  pods: [],
  volumes: [],
  early: [],
  retained: [],
  budget: undefined,
  etcd: [],
  composing: true,
  podRejection: undefined,
  nodes: ['node-1', 'node-2', 'node-3'],
  unschedulable: undefined,
  unprovisioned: undefined,
  imagePullError: undefined,
  unreadable: { etcdCluster: false, namespace: false, etcd: false },
  writes: { member: {}, quorum: 0, budget: 0 },
  revisions: {},
  setbacks: [],
  slow: false,
  served: [],
  abandoned: [],
  restoring: false,
  stored: [],
  searchPods: [],
  restores: [],
  seedError: undefined,
  respondingName: undefined,
  quiet: false,
  foreign: [],
  old: [],
});

export const nextID = (sim: Simulation, kind: string): string => {
  sim.draws += 1;
  return `${kind}-${sim.draws}`;
};

/** Returns a unique five-letter token. */
export const nextToken = (sim: Simulation): string => {
  sim.draws += 1;
  let rest = sim.draws;
  let token = '';
  for (let i = 0; i < 5; i += 1) {
    token = String.fromCharCode(97 + (rest % 26)) + token;
    rest = Math.floor(rest / 26);
  }
  return token;
};

/** A shorter substitute for etcd's hashes. */
export const hash = (text: string): string => {
  let value = 0x811c9dc5;
  for (const character of text) value = Math.imul(value ^ character.charCodeAt(0), 0x01000193) >>> 0;
  return value.toString(16);
};

export const setting = (config: string, key: string): string =>
  new RegExp(`^${key}: "(.*)"$`, 'm').exec(config)?.[1] ?? '';

export const diskOf = (sim: Simulation, pod: SimPod): Disk | undefined =>
  pod.memory ? pod.disk : sim.volumes.find(({ name }) => name === pod.name)?.disk;

export const isRunning = (pod: SimPod): boolean => pod.container.running && !pod.lost;

/** The Pods that run as members of this cluster, with their data. */
export const runningMembers = (sim: Simulation, etcd: SimEtcd): { pod: SimPod; disk: Disk }[] =>
  sim.pods.flatMap((pod) => {
    const disk = diskOf(sim, pod);
    const isMember = isRunning(pod) && pod.cut !== true && pod.seed === undefined && disk?.directory === pod.name;
    return isMember && disk.clusterID === etcd.id ? [{ pod, disk }] : [];
  });

export const minorNumber = (version: string): number => Number(version.split('.')[1]);

export const votersOf = (etcd: SimEtcd): EtcdMember[] => etcd.members.filter(({ isLearner }) => !isLearner);

export const hasQuorum = (sim: Simulation, etcd: SimEtcd): boolean => {
  const alive = new Set(runningMembers(sim, etcd).map(({ disk }) => disk.memberID));
  const voters = votersOf(etcd);
  return voters.length > 0 && voters.filter(({ id }) => alive.has(id)).length > voters.length / 2;
};

/** etcd exits at every start with a template whose name begins with this. */
export const CRASHING = 'crashing';

export const podOf = (sim: Simulation, member: string): SimPod | undefined =>
  sim.pods.filter((pod) => pod.member === member && !pod.deleting).at(-1);
export const volumeOf = (sim: Simulation, member: string): SimVolume | undefined =>
  sim.volumes.filter((volume) => volume.member === member && !volume.deleting).at(-1);
