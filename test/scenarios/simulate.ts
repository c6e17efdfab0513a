/**
 * Simulates a small cluster for the planner: an API server without latency, kubelets, Crossplane with our function, and
 * etcd. The etcd model covers only what the planner depends on: the data that each member starts with, the member list
 * and the leader.
 *
 * The planner and the status reporting are the production code. Steps are simulated one effect at a time so that the
 * controller can crash between any two, and {@link assertSafeState} tests for forbidden states after each effect.
 */

import assert from 'node:assert/strict';
import type {
  EtcdMember as EtcdMemberObject,
  EtcdMemberSpec,
  EtcdMemberStatus,
} from '../../api/generated/etcdmember.gen.ts';
import type { EtcdQuorumSpec, EtcdQuorumStatus } from '../../api/generated/etcdquorum.gen.ts';
import { ANNOTATIONS, clientURL, incarnationName, LABELS, memberName, parseOrdinal, peerURL } from '../../api/names.ts';
import type { RetainedMember } from '../../api/retained-volume.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { acceptSpec } from '../../functions/composing/accepted.ts';
import type { Cluster as FunctionCluster } from '../../functions/composing/cluster.ts';
import { QUORUM_KEY } from '../../functions/composing/cluster-state.ts';
import type { RunFunctionRequest } from '../../functions/composing/protocol.ts';
import { memberKey, ordinalsWithStandIn } from '../../functions/composing/slots.ts';
import { mustReadEtcdCluster } from '../../runtime/controllers/observe/etcd-cluster.ts';
import type { Fact } from '../../runtime/core/cluster/fact.ts';
import { known, unknown } from '../../runtime/core/cluster/fact.ts';
import type {
  Observed,
  ObservedForeign,
  ObservedPod,
  ObservedRetained,
  ObservedSeed,
  ObservedVolume,
} from '../../runtime/core/cluster/observed.ts';
import { replacedIncarnation } from '../../runtime/core/cluster/seeding-view.ts';
import { type ClusterState, classify } from '../../runtime/core/cluster/state.ts';
import type {
  BeginOperation,
  ObjectName,
  Placement,
  Retention,
  Step,
  StepOf,
} from '../../runtime/core/cluster/steps.ts';
import { findUnknownMembers, listedIncarnation } from '../../runtime/core/cluster/unknown-members.ts';
import { volumeRecord } from '../../runtime/core/cluster/volume-record.ts';
import { findViolation } from '../../runtime/core/invariants.ts';
import { emptiedStatus, isEmptied, observedAfterEnd } from '../../runtime/core/members/end-operation.ts';
import { type Decision, plan } from '../../runtime/core/plan.ts';
import { isLocked } from '../../runtime/core/pods/member-config.ts';
import { hasPodOrVolume } from '../../runtime/core/pods/member-predicates.ts';
import { buildRecoveryOperation, recoveryRecord } from '../../runtime/core/quorum-loss/recovery-record.ts';
import { withRepair } from '../../runtime/core/repair/repair-budget.ts';
import { memberStatus } from '../../runtime/core/report/member-report.ts';
import { quorumStatus } from '../../runtime/core/report/report.ts';
import type { Cause } from '../../runtime/core/report/status-input.ts';
import { stepProblem } from '../../runtime/core/restore/seed-failures.fixture.ts';
import { REVISION_BUMP, seedPodName } from '../../runtime/core/restore/seeding.ts';
import type { KnownSnapshot } from '../../runtime/core/store/known-snapshots.ts';
import type { OwnArchive } from '../../runtime/core/store/sources.ts';
import { locationName } from '../../runtime/core/store/stores.ts';
import { mayHaveOldMembers } from '../../runtime/core/takeover/state/old-members.ts';
import type { EtcdMember, EtcdMembership } from '../../runtime/ports/etcd.ts';
import { chooseNode, forcesMajority } from './nodes.ts';
import {
  appliedMetadata,
  buildEtcdStatus,
  CLUSTER,
  DEFAULT_SHAPE,
  memberSpec,
  NAMESPACE,
  restartHash,
  type Shape,
  START,
  templateHash,
} from './notation.ts';

/** etcd's data. Each incarnation of a member has its own directory. */
export type Disk = { directory: string; clusterID: string; memberID: string; revision: bigint };

type Exit = { code: number; message: string };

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
};

export type SimEtcdCluster = {
  uid: string;
  deleting: boolean;
  clusterID: string | undefined;
  replicas: number;
  shape: Shape;
  recovery: EtcdQuorumSpec['recovery'];
  takeover?: EtcdQuorumSpec['takeover'];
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
  /**
   * Allows stale reads, as when two controller processes act at once. Bootstrap attempts may then overlap, but two
   * clusters must never serve.
   */
  slow: boolean;
  /** A stale state, as seen by a lagging cache or a previous controller leader. */
  view?: Observed | undefined;
  /** IDs of the clusters that have accepted client writes under the current EtcdCluster. */
  served: string[];
  /** IDs of the clusters that the user abandoned in a recovery. */
  abandoned: string[];
  /** Whether EtcdClusters bootstrap from a snapshot. */
  restoring: boolean;
  /** Snapshots that were taken of the simulated clusters. */
  stored: { name: string; clusterID: string; revision: string; takenAt: string }[];
  /** The last state that continuous backup has stored. */
  archived?: Simulation['stored'][number];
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
  slow: false,
  served: [],
  abandoned: [],
  restoring: false,
  stored: [],
  seedError: undefined,
  respondingName: undefined,
  quiet: false,
  foreign: [],
  old: [],
});

const nextID = (sim: Simulation, kind: string): string => {
  sim.draws += 1;
  return `${kind}-${sim.draws}`;
};

/** Returns a unique five-letter token. */
const nextToken = (sim: Simulation): string => {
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
const hash = (text: string): string => {
  let value = 0x811c9dc5;
  for (const character of text) value = Math.imul(value ^ character.charCodeAt(0), 0x01000193) >>> 0;
  return value.toString(16);
};

// etcd

const setting = (config: string, key: string): string => new RegExp(`^${key}: "(.*)"$`, 'm').exec(config)?.[1] ?? '';
const peersOf = (config: string): { name: string; url: string }[] =>
  setting(config, 'initial-cluster')
    .split(',')
    .filter((peer) => peer !== '')
    .map((peer) => {
      const at = peer.indexOf('=');
      return { name: peer.slice(0, at), url: peer.slice(at + 1) };
    });

export const diskOf = (sim: Simulation, pod: SimPod): Disk | undefined =>
  pod.memory ? pod.disk : sim.volumes.find(({ name }) => name === pod.name)?.disk;

const setDisk = (sim: Simulation, pod: SimPod, disk: Disk): void => {
  if (pod.memory) pod.disk = disk;
  const volume = sim.volumes.find(({ name }) => name === pod.name);
  if (!pod.memory && volume !== undefined) volume.disk = disk;
};

const isRunning = (pod: SimPod): boolean => pod.container.running && !pod.lost;

/** The Pods that run as members of this cluster, with their data. */
export const runningMembers = (sim: Simulation, etcd: SimEtcd): { pod: SimPod; disk: Disk }[] =>
  sim.pods.flatMap((pod) => {
    const disk = diskOf(sim, pod);
    const isMember = isRunning(pod) && pod.cut !== true && pod.seed === undefined && disk?.directory === pod.name;
    return isMember && disk.clusterID === etcd.id ? [{ pod, disk }] : [];
  });

const minorNumber = (version: string): number => Number(version.split('.')[1]);

export const votersOf = (etcd: SimEtcd): EtcdMember[] => etcd.members.filter(({ isLearner }) => !isLearner);

export const hasQuorum = (sim: Simulation, etcd: SimEtcd): boolean => {
  const alive = new Set(runningMembers(sim, etcd).map(({ disk }) => disk.memberID));
  const voters = votersOf(etcd);
  return voters.length > 0 && voters.filter(({ id }) => alive.has(id)).length > voters.length / 2;
};

/** etcd exits at every start with a template whose name begins with this. */
const CRASHING = 'crashing';

/** Starts etcd in its container. Returns its exit status, or undefined if it keeps running. */
const startEtcd = (sim: Simulation, pod: SimPod): Exit | undefined => {
  if (pod.template?.startsWith(CRASHING) === true) return { code: 2, message: 'panic: these settings never work' };
  const { config } = pod;
  const peers = peersOf(config);
  const disk = diskOf(sim, pod);
  if (disk !== undefined && disk.directory === pod.name) {
    const etcd = sim.etcd.find(({ id }) => id === disk.clusterID);
    pod.mute = true;
    // If it is the only voter, the cluster has no newer data than this disk.
    const [only, second] = etcd === undefined ? [] : votersOf(etcd);
    if (etcd !== undefined && second === undefined && only?.id === disk.memberID) etcd.revision = disk.revision;
    if (etcd !== undefined && minorNumber(pod.version) < etcd.minor) {
      return {
        code: 1,
        message: '{"level":"fatal","msg":"invalid downgrade; server version is lower than determined cluster version"}',
      };
    }
    const removed = etcd !== undefined && hasQuorum(sim, etcd) && !etcd.members.some(({ id }) => id === disk.memberID);
    return removed ? { code: 0, message: '' } : undefined;
  }
  const others = peers.filter(({ name }) => name !== pod.name);
  if (setting(config, 'initial-cluster-state') === 'new') {
    const token = setting(config, 'initial-cluster-token');
    const clusterID = hash(`${token}|${peers.map(({ url }) => url).join()}`);
    const memberID = hash(`${token}|${pod.name}`);
    let etcd = sim.etcd.find(({ id }) => id === clusterID);
    if (etcd === undefined) {
      const members = peers.map(
        ({ name, url }): EtcdMember => ({
          id: hash(`${token}|${name}`),
          name,
          peerURLs: [url],
          clientURLs: [],
          isLearner: false,
        }),
      );
      etcd = {
        id: clusterID,
        members,
        revision: 1n,
        leader: undefined,
        foreign: false,
        served: false,
        minor: 0,
        downgradeTo: undefined,
      };
      sim.etcd.push(etcd);
    } else if (etcd.served && etcd.members.some(({ id, clientURLs }) => id === memberID && clientURLs.length > 0)) {
      throw new Violation(`${pod.name}: a member that has served clients bootstraps again on an empty disk`);
    }
    setDisk(sim, pod, { directory: pod.name, clusterID, memberID, revision: 1n });
    return undefined;
  }
  const last = {
    code: 1,
    message:
      '{"level":"fatal","msg":"discovery failed","error":"cannot fetch cluster info from peer urls: could not retrieve cluster information from the given URLs"}',
  };
  if (others.length === 0) return last;
  const home = sim.etcd.find(
    (etcd) =>
      hasQuorum(sim, etcd) &&
      runningMembers(sim, etcd).some(({ pod: peer }) => others.some(({ name }) => name === peer.name)),
  );
  if (home === undefined) return last;
  const own = peerURL(CLUSTER, NAMESPACE, pod.name);
  const entry = home.members.find(({ peerURLs }) => peerURLs.includes(own));
  if (entry === undefined || home.members.length !== peers.length) {
    return {
      code: 1,
      message:
        '{"level":"fatal","msg":"discovery failed","error":"error validating peerURLs: member count is unequal"}',
    };
  }
  if (!entry.isLearner && entry.clientURLs.length > 0) {
    throw new Violation(`${pod.name}: a voter starts on an empty disk and has lost its Raft state`);
  }
  setDisk(sim, pod, { directory: pod.name, clusterID: home.id, memberID: entry.id, revision: 1n });
  pod.awaitsEntry = sim.quiet;
  return undefined;
};

/** Appends a Raft log entry, which all running members receive. */
const appendEntry = (sim: Simulation, etcd: SimEtcd): void => {
  for (const { pod } of runningMembers(sim, etcd)) pod.awaitsEntry = false;
};

/** Simulates elections, replication, readiness and client writes. */
export const turnEtcd = (sim: Simulation): void => {
  for (const etcd of sim.etcd) {
    const present = runningMembers(sim, etcd);
    for (const { pod, disk } of present) {
      if (!etcd.members.some(({ id }) => id === disk.memberID) && hasQuorum(sim, etcd)) {
        pod.container.running = false;
        pod.container.exit = { code: 0, message: '' };
        pod.ready = false;
      }
    }
    const minors = present.map(({ pod }) => minorNumber(pod.version));
    // etcd updates its cluster version only while all members are running.
    if (minors.length === etcd.members.length) {
      if (etcd.downgradeTo !== undefined && minors.every((minor) => minor <= (etcd.downgradeTo ?? 0))) {
        etcd.downgradeTo = undefined;
      }
      etcd.minor = Math.min(...minors, etcd.downgradeTo ?? Number.POSITIVE_INFINITY);
    }
    if (!hasQuorum(sim, etcd)) {
      etcd.leader = undefined;
      continue;
    }
    const alive = present.filter(({ disk }) => votersOf(etcd).some(({ id }) => id === disk.memberID));
    if (!alive.some(({ disk }) => disk.memberID === etcd.leader)) {
      // etcd elects a member with the newest remaining data. Later revisions are lost even if clients have seen them.
      const [newest = 0n] = alive.map(({ disk }) => disk.revision).toSorted((a, b) => Number(b - a));
      const able = alive.filter(({ disk }) => disk.revision === newest);
      etcd.leader = able.map(({ disk }) => disk.memberID).toSorted()[0];
      if (newest < etcd.revision && !etcd.foreign) etcd.revision = newest;
    }
    etcd.members = etcd.members.map((member) => {
      const runner = present.find(({ disk, pod }) => disk.memberID === member.id && !pod.awaitsEntry)?.pod.name;
      return runner === undefined || member.clientURLs.length > 0
        ? member
        : { ...member, name: runner, clientURLs: [clientURL(CLUSTER, NAMESPACE, runner)] };
    });
    const clients = present.some(({ pod }) => pod.voterRole && pod.ready && !pod.deleting);
    if (clients && !etcd.served && !etcd.foreign) {
      etcd.served = true;
      sim.served = [...sim.served, etcd.id];
    }
    const taking = alive.filter(({ pod }) => pod.lagging !== true).length;
    if (clients && !sim.quiet && taking > votersOf(etcd).length / 2) {
      etcd.revision += 1n;
      appendEntry(sim, etcd);
    }
    for (const { pod, disk } of present) {
      if (pod.lagging !== true) disk.revision = etcd.revision;
      pod.mute = false;
    }
  }
  for (const pod of sim.pods) {
    const disk = diskOf(sim, pod);
    const etcd = sim.etcd.find(({ id }) => id === disk?.clusterID);
    const voter = etcd !== undefined && votersOf(etcd).some(({ id }) => id === disk?.memberID);
    pod.ready = isRunning(pod) && voter && etcd?.leader !== undefined && pod.cut !== true;
  }
};

// Kubernetes

const stopContainer = (pod: SimPod, exit: Exit | undefined): void => {
  pod.container.running = false;
  pod.container.failures += 1;
  pod.container.exit = exit;
  pod.ready = false;
};

/** The snapshot that EtcdClusters bootstrap from, and its data. */
const STORED = 'pvc://backups/orders.db';
const STORED_DISK = { clusterID: 'of the snapshot', revision: 42n };

const currentState = (sim: Simulation, name: string): Simulation['stored'][number] => {
  const { id: clusterID = '', revision = 0n } = sim.etcd.find(({ id }) => id === sim.quorum?.status.clusterID) ?? {};
  return { name, clusterID, revision: String(revision), takenAt: new Date(sim.now).toISOString() };
};

export const storeSnapshot = (sim: Simulation, name: string): void => {
  sim.stored = [...sim.stored, currentState(sim, name)];
};

const ARCHIVE = { kind: 'pvc', claimName: 'backups', subPath: 'demo_archive' } as const;

export const storeArchive = (sim: Simulation): void => {
  sim.archived = currentState(sim, locationName(ARCHIVE));
};

const observedArchive = ({ name, clusterID, revision, takenAt }: Simulation['stored'][number]): OwnArchive => ({
  location: ARCHIVE,
  status: { uri: name, clusterID, windows: [{ fromRevision: '1', toRevision: revision, from: takenAt, to: takenAt }] },
});

const observedSnapshot = ({ name, clusterID, revision, takenAt }: Simulation['stored'][number]): KnownSnapshot => ({
  name,
  uri: `pvc://backups/${name}.db`,
  location: { kind: 'pvc', claimName: 'backups', subPath: `${name}.db` },
  revision: BigInt(revision),
  takenAt,
  clusterID,
  etcdVersion: '3.6.16',
  sha256: 'a'.repeat(64),
});

const storedAt = (sim: Simulation, uri: string): Source | undefined =>
  uri === STORED
    ? STORED_DISK
    : uri === sim.archived?.name
      ? observedSnapshot(sim.archived)
      : sim.stored.map(observedSnapshot).find((one) => one.uri === uri);

type Source = { readonly clusterID: string | undefined; readonly revision: bigint };

/** Creates a new single-member cluster from this data. */
const restored = (
  sim: Simulation,
  pod: SimPod,
  { clusterID: lost, revision: before }: Source,
  { to, token, bump }: { readonly to: string; readonly token: string; readonly bump: string },
): Disk => {
  const id = hash(`${token}|${to}`);
  const memberID = hash(`${token}|member|${to}`);
  const revision = before + BigInt(bump);
  const url = peerURL(CLUSTER, NAMESPACE, to);
  const members: EtcdMember[] = [{ id: memberID, name: to, peerURLs: [url], clientURLs: [], isLearner: false }];
  const minor = sim.etcd.find((etcd) => etcd.id === lost)?.minor ?? minorNumber(pod.version);
  sim.etcd = [...sim.etcd.filter((etcd) => etcd.id !== id)];
  sim.etcd.push({
    id,
    members,
    revision,
    leader: undefined,
    foreign: false,
    served: false,
    minor,
    downgradeTo: undefined,
  });
  return { directory: to, clusterID: id, memberID, revision };
};

/** Simulates the seed Pod, which copies the data, takes a snapshot of the copy and restores it as a new cluster. */
const fillVolume = (sim: Simulation, pod: SimPod, seed: NonNullable<SimPod['seed']>): void => {
  const source = sim.volumes.find(({ name }) => name === seed.source);
  const target = sim.volumes.find(({ name }) => name === seed.to);
  if (seed.done || (!pod.memory && target?.bound !== true)) return;
  const stored = storedAt(sim, seed.source);
  const from = stored ?? source?.disk;
  if (from === undefined || sim.seedError !== undefined) {
    pod.phase = 'Failed';
    return;
  }
  const lost = from.clusterID;
  const busy = sim.pods.find((one) => isRunning(one) && one.seed === undefined && diskOf(sim, one)?.clusterID === lost);
  if (busy !== undefined && stored === undefined)
    throw new Violation(`${busy.name} of the lost cluster is running while a new cluster is seeded from it`);
  // With in-memory storage this Pod only verifies the snapshot, and the member's own Pod restores it again.
  if (target !== undefined) target.disk = restored(sim, pod, from, seed);
  pod.phase = 'Succeeded';
  seed.done = true;
};

/** Removes deleted Pods and volumes, and starts the containers that can start. */
export const turnKubelet = (sim: Simulation): void => {
  sim.pods = sim.pods.filter((pod) => !pod.deleting || pod.lost);
  for (const volume of sim.volumes) if (!volume.deleting && sim.unprovisioned === undefined) volume.bound = true;
  sim.volumes = sim.volumes.filter(({ deleting, name }) => !deleting || sim.pods.some((pod) => pod.name === name));
  if (sim.unschedulable !== undefined || sim.imagePullError !== undefined) return;
  // Members of a new cluster need each other to start, so select all startable containers before starting any.
  const starting = sim.pods.filter((pod) => {
    if (pod.container.running || pod.deleting || pod.lost || pod.phase === 'Failed') return false;
    if (pod.seed !== undefined) {
      fillVolume(sim, pod, pod.seed);
      return false;
    }
    const volume = sim.volumes.find(({ name }) => name === pod.name);
    // A Pod that has already started keeps its volume, but a new Pod cannot start on one that is being deleted.
    return pod.memory || (volume?.bound === true && (!volume.deleting || pod.container.id !== undefined));
  });
  for (const pod of starting) {
    const exit = startEtcd(sim, pod);
    pod.phase = 'Running';
    pod.container.restarts += pod.container.id === undefined ? 0 : 1;
    pod.container.id = nextID(sim, 'containerd://c');
    pod.container.running = exit === undefined;
    pod.container.startedAt = exit === undefined ? sim.now : undefined;
    if (exit !== undefined) stopContainer(pod, exit);
  }
};

const removeMemberObject = (sim: Simulation, member: SimMember): void => {
  if (member.hasFinalizer) member.deleting = true;
  else sim.members = sim.members.filter((one) => one !== member);
};

/** Simulates garbage collection, the namespace controller and foreground deletion of the EtcdCluster. */
export const turnCollector = (sim: Simulation): void => {
  if (sim.namespaceTerminating) {
    const podsLeft = sim.pods.some(({ deleting }) => !deleting);
    for (const pod of sim.pods) pod.deleting = true;
    // On a real cluster, Kubernetes terminates the Pods more than a second before it marks other objects for deletion.
    if (podsLeft) return;
    for (const volume of [...sim.volumes, ...sim.retained]) volume.deleting = true;
    sim.retained = [];
    for (const member of [...sim.members]) removeMemberObject(sim, member);
    sim.quorum = undefined;
    sim.budget = undefined;
    sim.etcdCluster = undefined;
    return;
  }
  const alive = sim.etcdCluster !== undefined && !sim.etcdCluster.deleting ? sim.etcdCluster.uid : undefined;
  const orphaned = (uid: string | undefined): boolean => uid !== undefined && uid !== alive;
  for (const pod of sim.pods) if (orphaned(pod.controllerUID)) pod.deleting = true;
  for (const member of [...sim.members]) if (orphaned(member.controllerUID)) removeMemberObject(sim, member);
  if (orphaned(sim.quorum?.controllerUID)) sim.quorum = undefined;
  if (orphaned(sim.budget?.controllerUID)) sim.budget = undefined;
  const dependents =
    sim.members.some(({ controllerUID }) => controllerUID === sim.etcdCluster?.uid) ||
    sim.quorum?.controllerUID === sim.etcdCluster?.uid;
  if (sim.etcdCluster?.deleting === true && !dependents) sim.etcdCluster = undefined;
};

/** The versions that the function writes into the EtcdQuorum and into the EtcdMembers, and the medium that it accepts. */
const resolveAcceptedSpec = (
  sim: Simulation,
  { shape, clusterID }: SimEtcdCluster,
): { version: string; memberVersion: string; medium: '' | 'Memory' } => {
  const resource = sim.quorum === undefined ? {} : { apiVersion: '', kind: 'EtcdQuorum', ...sim.quorum };
  const requested = {
    version: shape.version,
    spec: { version: shape.version, storage: { medium: shape.medium } },
    status: clusterID === undefined ? {} : { clusterID },
  };
  const { etcdCluster, memberVersion } = acceptSpec(
    {
      observed: {
        composite: { resource: { metadata: { name: CLUSTER }, spec: requested.spec } },
        resources: {
          ...(sim.quorum === undefined ? {} : { [QUORUM_KEY]: { resource } }),
          ...Object.fromEntries(
            sim.members
              .filter(({ deleting }) => !deleting)
              .map(({ name, shape: own, status }) => [
                memberKey(parseOrdinal(CLUSTER, name) ?? 0),
                { resource: { spec: memberSpec(own), status } },
              ]),
          ),
        },
      },
    } as unknown as RunFunctionRequest,
    requested as unknown as FunctionCluster,
  );
  return { version: etcdCluster.version, memberVersion, medium: etcdCluster.spec.storage?.medium ?? '' };
};

/** Simulates Crossplane with the function `members`. */
export const turnCrossplane = (sim: Simulation): void => {
  const { etcdCluster } = sim;
  if (!sim.composing || etcdCluster === undefined || etcdCluster.deleting || sim.namespaceTerminating) return;
  const { version, memberVersion, medium } = resolveAcceptedSpec(sim, etcdCluster);
  // Members use the medium that the EtcdQuorum had before this call.
  const shape = { ...etcdCluster.shape, version: memberVersion, medium: sim.quorum?.spec.medium ?? medium };
  const spec: EtcdQuorumSpec = {
    replicas: etcdCluster.replicas,
    version,
    medium,
    ...omitUndefined({ recovery: etcdCluster.recovery, takeover: etcdCluster.takeover }),
    ...omitUndefined({ replaceVolumes: shape.replaceVolumes, rebalance: shape.rebalance }),
    ...(sim.restoring ? { restore: { source: { pvc: { claimName: 'backups', subPath: 'orders.db' } } } } : {}),
  };
  if (sim.quorum === undefined) {
    sim.quorum = {
      uid: nextID(sim, 'quorum'),
      version: 1,
      generation: 1,
      controllerUID: etcdCluster.uid,
      spec,
      status: {},
    };
  } else {
    sim.quorum.controllerUID = etcdCluster.uid;
    // The controller owns this field, so Crossplane does not remove it.
    const { resourceRefs } = sim.quorum.spec;
    if (resourceRefs !== undefined) spec.resourceRefs = resourceRefs;
    if (JSON.stringify(sim.quorum.spec) !== JSON.stringify(spec)) {
      sim.quorum.spec = spec;
      sim.quorum.generation += 1;
      sim.quorum.version += 1;
    }
  }
  const slots = sim.members.map((member) => {
    const object = {
      metadata: { name: member.name, ...(member.deleting ? { deletionTimestamp: 'now' } : {}) },
      spec: memberSpec(member.shape),
      status: member.status,
    } as unknown as EtcdMemberObject;
    const composed = member.controllerUID === etcdCluster.uid && member.composed;
    return {
      ordinal: parseOrdinal(CLUSTER, member.name) ?? -1,
      observed: composed ? object : undefined,
      required: object,
    };
  });
  const wanted = ordinalsWithStandIn(
    slots.toSorted((a, b) => a.ordinal - b.ordinal),
    { name: CLUSTER, uid: etcdCluster.uid, replicas: etcdCluster.replicas } as unknown as FunctionCluster,
    (sim.quorum.status.returning?.members ?? []).map((name) => parseOrdinal(CLUSTER, name) ?? -1),
    sim.quorum.status,
  );
  for (const ordinal of wanted) {
    const name = memberName(CLUSTER, ordinal);
    const member = sim.members.find((one) => one.name === name);
    if (member === undefined) {
      sim.members.push({
        name,
        uid: nextID(sim, 'member'),
        generation: 1,
        deleting: false,
        composed: true,
        controllerUID: etcdCluster.uid,
        hasFinalizer: false,
        firstClusterUID: undefined,
        retry: false,
        recordedPod: undefined,
        shape,
        status: {},
      });
      continue;
    }
    member.controllerUID = etcdCluster.uid;
    member.composed = true;
    if (JSON.stringify(member.shape) !== JSON.stringify(shape)) {
      member.shape = shape;
      member.generation += 1;
    }
  }
  sim.members.sort((a, b) => (parseOrdinal(CLUSTER, a.name) ?? 0) - (parseOrdinal(CLUSTER, b.name) ?? 0));
  for (const member of [...sim.members]) {
    if (wanted.includes(parseOrdinal(CLUSTER, member.name) ?? -1) || member.deleting || !member.composed) continue;
    if (member.controllerUID !== etcdCluster.uid) continue;
    member.composed = false;
    removeMemberObject(sim, member);
  }
  // Copy the cluster ID only if it was recorded for this EtcdCluster. An ID from an earlier one of the same name would
  // permanently mark this cluster as already bootstrapped.
  const { clusterID, clusterUID } = sim.quorum.status;
  if (clusterUID === etcdCluster.uid) etcdCluster.clusterID = clusterID ?? etcdCluster.clusterID;
};

/** Advances the clock by `ms` and lets Kubernetes, Crossplane and etcd act. */
export const turn = (sim: Simulation, ms = 1_000): void => {
  sim.now += ms;
  turnCollector(sim);
  turnCrossplane(sim);
  turnKubelet(sim);
  turnEtcd(sim);
  assertSafeState(sim);
};

// Observation

const isLearnerOf = (etcd: SimEtcd | undefined, { memberID }: Disk): boolean =>
  etcd?.members.some(({ id, isLearner }) => id === memberID && isLearner) === true;

const observedSeedOf = (sim: Simulation, pod: SimPod): ObservedSeed => ({
  state: pod.phase === 'Succeeded' ? 'succeeded' : pod.phase === 'Failed' ? 'failed' : 'running',
  report:
    pod.phase !== 'Succeeded'
      ? undefined
      : JSON.stringify({
          revision: String(
            storedAt(sim, pod.seed?.source ?? '')?.revision ??
              sim.volumes.find(({ name }) => name === pod.seed?.source)?.disk?.revision ??
              0n,
          ),
          sha256: 'a'.repeat(64),
          snapshotBytes: 1,
          clusterID: pod.seed?.source === sim.archived?.name ? sim.archived?.clusterID : undefined,
        }),
  problem: pod.phase === 'Failed' ? stepProblem(sim.seedError ?? 'copy ended with 1: no database of etcd') : undefined,
});

const isSchedulable = (sim: Simulation, pod: SimPod): boolean =>
  (sim.unschedulable ?? sim.unprovisioned) === undefined &&
  sim.volumes.some(({ name, deleting }) => name === pod.name && !deleting);

const observedPod = (sim: Simulation, pod: SimPod): ObservedPod => {
  const disk = diskOf(sim, pod);
  const etcd = sim.etcd.find(({ id }) => id === disk?.clusterID);
  const { container } = pod;
  const waiting = sim.imagePullError !== undefined && !container.running;
  return {
    name: pod.name,
    uid: pod.uid,
    incarnation: pod.incarnation,
    deleting: pod.deleting,
    phase: pod.phase,
    node: pod.phase === 'Pending' && !isSchedulable(sim, pod) ? undefined : (pod.node ?? 'node-1'),
    ip: pod.phase === 'Pending' ? undefined : '10.0.0.1',
    ready: pod.ready,
    unschedulable: container.id === undefined ? sim.unschedulable : undefined,
    createdAt: pod.createdAt,
    controllerUID: pod.controllerUID,
    voterRole: pod.voterRole,
    config: pod.config,
    templateHash: pod.templateHash,
    restartHash: pod.restartHash,
    metadata: pod.metadata,
    verifiedContainer: pod.verified,
    container: {
      id: container.id,
      state: container.running ? 'running' : container.id === undefined && !waiting ? 'unknown' : 'waiting',
      ready: pod.ready,
      restarts: container.restarts,
      waitingReason: waiting
        ? 'ImagePullBackOff'
        : container.running || container.id === undefined
          ? undefined
          : 'CrashLoopBackOff',
      waitingMessage: waiting
        ? sim.imagePullError
        : container.running || container.failures < 2
          ? undefined
          : `back-off ${10 * 2 ** Math.min(container.failures - 2, 5)}s restarting failed container=etcd pod=${pod.name}`,
      startedAt: container.running ? container.startedAt : undefined,
      lastExit:
        container.exit === undefined
          ? undefined
          : { code: container.exit.code, reason: 'Error', message: container.exit.message, signal: undefined },
    },
    ...(pod.seed === undefined ? {} : { seed: observedSeedOf(sim, pod) }),
    ...(((pod.mute && etcd?.leader === undefined) || pod.awaitsEntry) && isRunning(pod) && disk !== undefined
      ? {
          metrics: known({
            revision: disk.revision,
            isLearner: isLearnerOf(etcd, disk),
            hasLeader: etcd?.leader !== undefined,
          }),
        }
      : {}),
    etcd:
      !pod.container.running || disk === undefined || etcd === undefined
        ? unknown('etcd is not running')
        : sim.unreadable.etcd ||
            pod.unreachable ||
            pod.lost ||
            pod.awaitsEntry ||
            (pod.mute && etcd.leader === undefined)
          ? unknown('dial tcp 10.0.0.1:2379: i/o timeout')
          : known(
              buildEtcdStatus({
                clusterId: disk.clusterID,
                memberId: disk.memberID,
                leaderId: pod.cut === true ? undefined : etcd.leader,
                revision: disk.revision,
                isLearner: etcd.members.some(({ id, isLearner }) => id === disk.memberID && isLearner),
                version: pod.version,
                ...(minorNumber(pod.version) < 6
                  ? {}
                  : {
                      storageVersion: `3.${etcd.minor}.0`,
                      ...(etcd.downgradeTo === undefined ? {} : { downgradeTarget: `3.${etcd.downgradeTo}.0` }),
                    }),
              }),
            ),
  };
};

const observedVolume = (sim: Simulation, volume: SimVolume): ObservedVolume => ({
  name: volume.name,
  uid: volume.uid,
  incarnation: volume.incarnation,
  deleting: volume.deleting,
  phase: volume.bound ? 'Bound' : 'Pending',
  createdAt: volume.createdAt,
  clusterUID: volume.clusterUID,
  clusterID: volume.clusterID,
  memberID: volume.memberID,
  revisionFloor: volume.floor,
  namespace: NAMESPACE,
  metadata: volume.metadata,
  createdWith: volume.createdWith,
  problem: volume.bound ? undefined : sim.unprovisioned,
});

/** Reads the member list as the controller does: from the leader, or else from a member that has a leader. */
const membershipOf = (sim: Simulation, pods: readonly ObservedPod[]): Fact<EtcdMembership> => {
  const led = pods.flatMap(({ etcd }) =>
    etcd.known && etcd.value.leaderId !== undefined && !etcd.value.isLearner ? [etcd.value] : [],
  );
  const responder = led.toSorted((a, b) => Number(b.leaderId === b.memberId) - Number(a.leaderId === a.memberId))[0];
  const etcd = sim.etcd.find(({ id }) => id === responder?.clusterId);
  return etcd === undefined
    ? unknown('no reachable member has a leader')
    : known({ clusterId: etcd.id, members: etcd.members });
};

/** For each listed member without an EtcdMember, adds its remaining objects and whether it responds. */
const withUnknownMembers = (sim: Simulation, observed: Observed): Observed => {
  const operation = observed.quorum?.status.operation;
  if (operation !== undefined && operation.kind !== 'RemoveOrphan') return observed;
  const unknownMembers = findUnknownMembers(classify(observed)).flatMap((unknownMember) => {
    const own = listedIncarnation(observed, unknownMember);
    if (own === undefined) return [];
    const objects = [...sim.pods, ...sim.volumes, ...sim.retained].filter(({ name }) => name === own.name);
    const records = sim.members.filter(
      ({ name, status }) =>
        status.memberID === unknownMember.id ||
        (name === own.member && (status.incarnation ?? own.token) === own.token),
    );
    const found = [...objects, ...records].map(({ name }) => name);
    const traces = sim.unreadable.namespace ? unknown<string[]>('the API server timed out') : known(found);
    return [{ id: unknownMember.id, traces, answers: sim.respondingName === own.name }];
  });
  return unknownMembers.length === 0 ? observed : { ...observed, unknownMembers };
};

/** Pods and volumes created by another operator, and our own that have lost their EtcdMember. */
const findForeignObjects = (sim: Simulation): readonly ObservedForeign[] => {
  const slots = new Set(sim.members.map(({ name }) => name));
  const isLeft = ({ name, member, deleting }: SimPod | SimVolume): boolean =>
    !slots.has(member) && !deleting && !sim.old.includes(name);
  const ours = (kind: ObservedForeign['kind'], objects: readonly (SimPod | SimVolume)[]): ObservedForeign[] =>
    objects.filter(isLeft).map(({ name, member }) => ({ kind, name, slot: member, serving: false }));
  return [...sim.foreign, ...ours('Pod', sim.pods), ...ours('volume', sim.volumes)];
};

const observedRetained = ({
  name,
  uid,
  member,
  until,
  of,
  floor,
}: Simulation['retained'][number]): ObservedRetained => ({
  name,
  uid,
  member,
  until,
  of,
  revision: floor,
  deleting: false,
});

const observedContext = (sim: Simulation): Observed => {
  const pods = sim.pods.map((pod) => ({ member: pod.member, observed: observedPod(sim, pod) }));
  return {
    namespace: NAMESPACE,
    cluster: CLUSTER,
    now: sim.now,
    namespaceTerminating: sim.unreadable.namespace
      ? unknown('the API server timed out')
      : known(sim.namespaceTerminating),
    etcdCluster: sim.unreadable.etcdCluster
      ? unknown('the API server timed out')
      : known(
          sim.etcdCluster === undefined
            ? { exists: false }
            : {
                exists: true,
                uid: sim.etcdCluster.uid,
                deleting: sim.etcdCluster.deleting,
                clusterID: sim.etcdCluster.clusterID,
              },
        ),
    quorum: sim.quorum === undefined ? undefined : { ...sim.quorum, deleting: false },
    members: sim.members.map((member) => ({
      name: member.name,
      ordinal: parseOrdinal(CLUSTER, member.name) ?? -1,
      uid: member.uid,
      generation: member.generation,
      deleting: member.deleting,
      composed: member.composed,
      controllerUID: member.controllerUID,
      hasFinalizer: member.hasFinalizer,
      firstClusterUID: member.firstClusterUID ?? member.status.clusterUID,
      requests: member.retry ? ['retry'] : [],
      recordedPod: member.recordedPod,
      spec: memberSpec(member.shape) satisfies EtcdMemberSpec,
      status: member.status,
      templateHash: templateHash(member.shape),
      restartHash: restartHash(member.shape),
      pods: pods.filter((pod) => pod.member === member.name).map(({ observed }) => observed),
      volumes: sim.volumes
        .filter((volume) => volume.member === member.name)
        .map((volume) => observedVolume(sim, volume)),
    })),
    early: { volumes: sim.early.map((volume) => ({ ...volume, isPlaced: true })), placeholders: [], failed: [] },
    foreign: findForeignObjects(sim),
    ...(sim.retained.length === 0 ? {} : { retained: known(sim.retained.map(observedRetained)) }),
    budget: sim.budget === undefined ? undefined : { ...sim.budget, deleting: false, metadata: undefined },
    membership: membershipOf(
      sim,
      pods.map(({ observed }) => observed),
    ),
    ...(sim.quorum !== undefined && mayHaveOldMembers({ ...sim.quorum, deleting: false })
      ? {
          oldMembers: known(
            pods
              .filter(({ observed }) => sim.old.includes(observed.name))
              .map(({ observed }) => ({ name: observed.name, ip: '10.0.0.9', etcd: observed.etcd })),
          ),
          oldOperators: known([]),
          firstSnapshot: sim.firstSnapshot,
        }
      : {}),
    agentImage: 'runtime:test',
    places: sim.nodes.map((node) => ({ node, available: true })),
    snapshots: sim.stored.map(observedSnapshot),
    ...omitUndefined({ archive: sim.archived && observedArchive(sim.archived) }),
    ...lastSeenIn(sim),
  };
};

const lastSeenIn = (sim: Simulation): Pick<Observed, 'lastSeen'> => {
  const [revision] = Object.values(sim.revisions).toSorted((a, b) => (a < b ? 1 : -1));
  const clusterID = sim.quorum?.status.clusterID ?? '';
  return revision === undefined ? {} : { lastSeen: { clusterID, revision, at: sim.now } };
};

/** The controller's view. In steady state it does not read the EtcdCluster or the namespace, so both are unknown. */
export const observe = (sim: Simulation): Observed => {
  const observed = withUnknownMembers(sim, observedContext(sim));
  return mustReadEtcdCluster(observed)
    ? observed
    : {
        ...observed,
        etcdCluster: unknown('not read in this reconcile'),
        namespaceTerminating: unknown('not read in this reconcile'),
      };
};

// Step execution

const writeMember = (sim: Simulation, uid: string, status: EtcdMemberStatus): void => {
  const member = sim.members.find((one) => one.uid === uid);
  if (member === undefined) return;
  member.status = structuredClone(status);
  sim.writes.member[member.name] = (sim.writes.member[member.name] ?? 0) + 1;
};

/** The reconciles that have already written to the EtcdQuorum, whose later writes build on their first. */
const decisionsWriting = new WeakSet<Decision>();

const writeQuorum = (sim: Simulation, decision: Decision, status: EtcdQuorumStatus): void => {
  // The API server rejects the write if the object has changed since this reconcile read it.
  if (sim.quorum === undefined || sim.quorum.uid !== decision.clusterState.quorum?.uid) return;
  const { version } = decision.clusterState.quorum as unknown as { version: number };
  if (sim.quorum.version !== version && !decisionsWriting.has(decision)) return;
  decisionsWriting.add(decision);
  sim.quorum.version += 1;
  sim.quorum.status = structuredClone(
    Object.fromEntries(Object.entries(status).filter(([, value]) => value !== undefined)) as EtcdQuorumStatus,
  );
  sim.writes.quorum += 1;
};

const buildQuorumStatus = (
  decision: Decision,
  s: ClusterState,
  change: Partial<EtcdQuorumStatus>,
): EtcdQuorumStatus => {
  if (s.quorum === undefined) return change;
  const changed = { ...s.quorum.status, ...change };
  const report = quorumStatus({ ...decision, clusterState: { ...s, quorum: { ...s.quorum, status: changed } } });
  return { ...(report?.status ?? changed), ...change };
};

const changeQuorum = (sim: Simulation, decision: Decision, change: Partial<EtcdQuorumStatus>): void =>
  writeQuorum(sim, decision, buildQuorumStatus(decision, decision.clusterState, change));

const buildOperationStatus = (sim: Simulation, s: ClusterState, step: BeginOperation): Partial<EtcdQuorumStatus> => ({
  ...(step.records as Partial<EtcdQuorumStatus>),
  operation: {
    id: nextID(sim, 'op'),
    kind: step.kind,
    target: step.target,
    step: 'begun',
    since: new Date(sim.now).toISOString(),
    why: step.why,
    ...omitUndefined({ memberID: step.memberID, cause: step.cause }),
    ...(step.kind === 'AddMember' ? { incarnation: step.incarnation ?? nextToken(sim) } : {}),
  },
  ...(step.cause === undefined ? {} : { repairs: withRepair(s, step.target, step.cause) }),
});

/** Raises the minimum revision that the volume's member must have at its next start. */
const raiseFloor = (sim: Simulation, name: string): void => {
  const volume = sim.volumes.find((one) => one.name === name);
  const highest = sim.revisions[name];
  if (volume?.memberID === undefined || highest === undefined) return;
  if (volume.floor === undefined || highest > volume.floor) volume.floor = highest;
};

const deletePod = (sim: Simulation, { uid }: ObjectName): void => {
  const pod = sim.pods.find((one) => one.uid === uid);
  if (pod === undefined) return;
  const volume = sim.volumes.find(({ name }) => name === pod.name);
  // Kubernetes deletes such a volume as soon as its Pod is gone.
  if (volume?.deleting === true || (pod.memory && pod.phase !== 'Failed'))
    assertDataDeletable(sim, volume ?? pod, `Pod ${pod.name}`);
  pod.deleting = true;
};

const deleteVolume = (sim: Simulation, { uid }: ObjectName): void => {
  sim.early = sim.early.filter((one) => one.uid !== uid);
  const volume = sim.volumes.find((one) => one.uid === uid);
  if (volume === undefined) return;
  assertDataDeletable(sim, volume, `volume ${volume.name}`);
  volume.deleting = true;
};

const retainVolume = (sim: Simulation, { uid }: ObjectName, { until, of }: Partial<Retention> = {}): void => {
  sim.retained.push(...sim.volumes.filter((one) => one.uid === uid).map((volume) => ({ ...volume, until, of })));
  sim.volumes = sim.volumes.filter((one) => one.uid !== uid);
};

const hasRejectedData = ({ status }: SimMember): boolean =>
  status.phase === 'Failed' && (status.conditions ?? []).some(({ reason }) => reason === 'ForeignData');

/** Throws if a listed voter's data would be deleted, unless the EtcdCluster is also being deleted. */
const assertDataDeletable = (sim: Simulation, { disk, member: name }: SimPod | SimVolume, what: string): void => {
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
    return;
  }
  if (!collected && etcd.members.some(({ id }) => id === disk?.memberID)) {
    throw new Violation(`${what} holds data of a listed member and is deleted`);
  }
};

const newVolume = (sim: Simulation, { clusterState }: Decision, member: SimMember, incarnation: string): SimVolume => ({
  name: incarnationName(member.name, incarnation),
  uid: nextID(sim, 'volume'),
  member: member.name,
  incarnation,
  deleting: false,
  bound: false,
  createdWith: volumeRecord(memberSpec(member.shape)),
  createdAt: sim.now,
  clusterUID: clusterState.quorum?.controllerUID,
  clusterID: undefined,
  memberID: undefined,
  floor: undefined,
  metadata: appliedMetadata(member.shape),
  disk: undefined,
});

const newPod = (
  sim: Simulation,
  { clusterState }: Decision,
  member: SimMember,
  incarnation: string,
  config: string,
  { spec, ...hashes } = clusterState.slots.find((slot) => slot.member.uid === member.uid)?.member ?? assert.fail(),
): SimPod => ({
  name: incarnationName(member.name, incarnation),
  uid: nextID(sim, 'pod'),
  member: member.name,
  incarnation,
  deleting: false,
  phase: 'Pending',
  createdAt: sim.now,
  controllerUID: clusterState.quorum?.controllerUID,
  voterRole: false,
  ready: false,
  config,
  templateHash: hashes.templateHash,
  restartHash: hashes.restartHash,
  version: spec.version,
  template: spec.template.spec.containers[0]?.image,
  metadata: appliedMetadata(member.shape),
  verified: undefined,
  memory: member.shape.medium === 'Memory',
  disk: undefined,
  container: { id: undefined, running: false, restarts: 0, failures: 0, startedAt: undefined, exit: undefined },
  lost: false,
  unreachable: false,
  seed: undefined,
  mute: false,
  awaitsEntry: false,
});

function* bringUp(sim: Simulation, decision: Decision, placement: Placement): Generator<void, Cause | undefined> {
  const member = sim.members.find(({ uid }) => uid === placement.member.uid);
  if (member === undefined) return undefined;
  const name = incarnationName(member.name, placement.incarnation);
  const clusterUID = decision.clusterState.quorum?.controllerUID;
  if (!member.hasFinalizer || member.recordedPod !== name) {
    // The API server adds no finalizer to an object that is being deleted.
    if (member.deleting && !member.hasFinalizer) return undefined;
    member.hasFinalizer = true;
    member.recordedPod = name;
    member.firstClusterUID = clusterUID ?? member.firstClusterUID;
    sim.volumes.push(...sim.early.filter((one) => one.name === name));
    sim.early = sim.early.filter((one) => one.name !== name);
    yield;
  }
  const memory = member.shape.medium === 'Memory';
  if (sim.podRejection !== undefined || sim.namespaceTerminating) {
    if (placement.createVolume || memory) member.recordedPod = undefined;
    return { reason: 'PodRefused', message: sim.podRejection ?? 'the namespace is being terminated' };
  }
  if (placement.createVolume && !sim.volumes.some((volume) => volume.name === name)) {
    sim.volumes.push(newVolume(sim, decision, member, placement.incarnation));
    yield;
  }
  if (!sim.pods.some((pod) => pod.name === name)) {
    const pod = newPod(sim, decision, member, placement.incarnation, placement.config);
    const volume = sim.volumes.find((one) => one.name === name);
    pod.node = volume?.node ?? sim.forcedNode ?? chooseNode(decision.clusterState, member.name, sim.nodes, sim.pods);
    if (volume !== undefined) volume.node = pod.node;
    if (placement.fill !== undefined) {
      const { location, clusterToken: token, bump } = placement.fill;
      const from = storedAt(sim, locationName(location));
      if (from !== undefined) pod.disk = restored(sim, pod, from, { to: name, token, bump: String(bump) });
    }
    sim.pods.push(pod);
    yield;
  }
  member.retry = false;
  return undefined;
}

function* seedVolume(
  sim: Simulation,
  decision: Decision,
  step: Pick<StepOf<'Seed'>, 'member' | 'incarnation' | 'source' | 'clusterToken' | 'bump'>,
): Generator<void, Cause | undefined> {
  const member = sim.members.find(({ uid }) => uid === step.member.uid);
  if (member === undefined) return undefined;
  const name = incarnationName(member.name, step.incarnation);
  const memory = member.shape.medium === 'Memory';
  member.hasFinalizer = true;
  member.recordedPod = memory ? undefined : name;
  yield;
  if (sim.podRejection !== undefined) return { reason: 'PodRefused', message: sim.podRejection };
  if (!memory && !sim.volumes.some((one) => one.name === name)) {
    sim.volumes.push(newVolume(sim, decision, member, step.incarnation));
    yield;
  }
  const pod = seedPodName(member.name, step.incarnation);
  if (sim.pods.some((one) => one.name === pod)) return undefined;
  sim.pods.push({
    ...newPod(sim, decision, member, '', ''),
    name: pod,
    seed: {
      source: step.source.from === 'survivor' ? step.source.volume : locationName(step.source.location),
      to: name,
      token: step.clusterToken,
      bump: String(step.bump),
      done: false,
    },
  });
  return undefined;
}

/** The cluster that receives the controller's requests, if etcd is reachable. */
const reachedCluster = (sim: Simulation, decision: Decision): SimEtcd | undefined =>
  sim.etcd.find(({ id }) => id === decision.clusterState.clusterID && !sim.unreadable.etcd);

/** etcd's own check before it changes its member list: a majority of the new voters must be connected. */
const keepsQuorum = (sim: Simulation, etcd: SimEtcd, members: readonly EtcdMember[]): boolean => {
  const alive = new Set(runningMembers(sim, etcd).map(({ disk }) => disk.memberID));
  const voters = members.filter(({ isLearner }) => !isLearner);
  return voters.filter(({ id }) => alive.has(id)).length > voters.length / 2;
};

/** Executes the step one effect at a time. The controller may crash at any `yield`. */
function* executeStep(sim: Simulation, decision: Decision): Generator<void, Cause | undefined> {
  const { step, clusterState } = decision;
  switch (step.do) {
    case 'Wait':
    case 'AskHuman':
    case 'Settled':
      return undefined;
    case 'RecordAttempt':
      changeQuorum(sim, decision, {
        phase: 'Bootstrapping',
        bootstrap: {
          attempt: step.attempt,
          token: `${clusterState.quorum?.controllerUID}-${step.attempt}`,
          startedAt: new Date(sim.now).toISOString(),
          members: step.members.map((name) => ({ name, incarnation: nextToken(sim) })),
        },
      });
      return undefined;
    case 'AbandonAttempt': {
      const bootstrap = clusterState.quorum?.status.bootstrap;
      if (bootstrap !== undefined) changeQuorum(sim, decision, { bootstrap: { ...bootstrap, abandoned: step.why } });
      return undefined;
    }
    case 'ClearAttempt':
    case 'DeleteEarly':
    case 'Retire':
      for (const pod of step.pods) {
        deletePod(sim, pod);
        yield;
      }
      for (const volume of step.volumes) {
        if (step.do === 'Retire' && step.keep === true) retainVolume(sim, volume);
        else deleteVolume(sim, volume);
        yield;
      }
      return undefined;
    case 'BringUp': {
      let stepError: Cause | undefined;
      for (const placement of step.placements) stepError = (yield* bringUp(sim, decision, placement)) ?? stepError;
      return stepError;
    }
    case 'RecordClusterID':
      changeQuorum(sim, decision, { clusterID: step.clusterID });
      return undefined;
    case 'SnapshotOldMembers':
      sim.firstSnapshot = {};
      return undefined;
    case 'BeginTakeover': {
      const { clusterID, oldMembers } = step;
      const since = new Date(sim.now).toISOString();
      changeQuorum(sim, decision, {
        clusterID,
        takingOver: { clusterID, since, size: oldMembers.length, oldMembers: [...oldMembers] },
      });
      return undefined;
    }
    case 'ForgetRecord':
      writeQuorum(sim, decision, {});
      return undefined;
    case 'Adopt':
      for (const pod of sim.pods) {
        if (pod.deleting) continue;
        pod.controllerUID = step.clusterUID;
        yield;
      }
      for (const member of sim.members) {
        if (member.deleting) continue;
        const slot = clusterState.slots.find((one) => one.member.uid === member.uid);
        if (!member.hasFinalizer) {
          if (slot?.incarnation === undefined || !hasPodOrVolume(slot)) continue;
          member.recordedPod = incarnationName(member.name, slot.incarnation);
        }
        member.hasFinalizer = true;
        member.firstClusterUID = step.clusterUID;
        yield;
      }
      for (const volume of sim.volumes) volume.clusterUID = step.clusterUID;
      if (sim.budget !== undefined) sim.budget.controllerUID = step.clusterUID;
      yield;
      changeQuorum(sim, decision, { clusterUID: step.clusterUID });
      return undefined;
    case 'Configure':
      for (const { uid, config } of step.pods) {
        const pod = sim.pods.find((one) => one.uid === uid);
        if (pod !== undefined) pod.config = config;
        yield;
      }
      return undefined;
    case 'OpenToClients':
      for (const { uid, container, clusterID, memberID, revision, volume: name } of step.pods) {
        const volume = sim.volumes.find((one) => one.name === name);
        if (volume !== undefined) {
          volume.clusterID = clusterID;
          volume.memberID = memberID;
          volume.floor = volume.floor !== undefined && volume.floor > revision ? volume.floor : revision;
          yield;
        }
        const pod = sim.pods.find((one) => one.uid === uid);
        if (pod !== undefined) {
          pod.voterRole = true;
          pod.verified = container;
        }
        yield;
      }
      return undefined;
    case 'CloseToClients':
      for (const { uid } of step.pods) {
        const pod = sim.pods.find((one) => one.uid === uid);
        if (pod !== undefined) {
          pod.voterRole = false;
          pod.verified = undefined;
          raiseFloor(sim, pod.name);
        }
        yield;
      }
      return undefined;
    // In these scenarios, no old member has a Pod behind the Service.
    case 'LabelOldMember':
    case 'ScaleDownStatefulSet':
      return undefined;
    case 'StopWrongData': {
      const slot = clusterState.slots.find(({ member }) => member.uid === step.member.uid);
      const status = slot === undefined ? undefined : memberStatus(clusterState, slot);
      if (status !== undefined) writeMember(sim, step.member.uid, status);
      yield;
      deletePod(sim, step.pod);
      return undefined;
    }
    case 'DeletePods':
      if (step.repair !== undefined) {
        changeQuorum(sim, decision, { repairs: withRepair(clusterState, step.repair.member, step.repair.cause) });
        yield;
      }
      if (step.reason === 'RollingOut' && clusterState.quorum?.status.phase !== 'Updating') {
        changeQuorum(sim, decision, {});
        yield;
      }
      for (const pod of step.pods) {
        raiseFloor(sim, pod.name);
        deletePod(sim, pod);
        yield;
      }
      return undefined;
    case 'SetBudget':
      sim.writes.budget += 1;
      if (sim.quorum !== undefined) {
        const refs =
          step.minAvailable === undefined
            ? []
            : [{ apiVersion: 'policy/v1', kind: 'PodDisruptionBudget', name: CLUSTER }];
        sim.quorum.spec = { ...sim.quorum.spec, resourceRefs: refs };
        yield;
      }
      sim.budget =
        step.minAvailable === undefined
          ? undefined
          : {
              uid: sim.budget?.uid ?? nextID(sim, 'budget'),
              minAvailable: step.minAvailable,
              controllerUID: clusterState.quorum?.controllerUID,
            };
      return undefined;
    case 'BeginOperation':
      assertSpreadKept(clusterState, step);
      changeQuorum(sim, decision, buildOperationStatus(sim, clusterState, step));
      return undefined;
    case 'RecordSurge':
      changeQuorum(sim, decision, step.records as Partial<EtcdQuorumStatus>);
      return undefined;
    case 'RecordTrial': {
      const asking = sim.members.find(({ uid }) => uid === step.askedBy?.uid);
      if (asking !== undefined) {
        asking.retry = false;
        yield;
      }
      if (clusterState.quorum === undefined) return undefined;
      const status = omitUndefined({ ...clusterState.quorum.status, trial: step.trial });
      const after = classify({ ...clusterState.observed, quorum: { ...clusterState.quorum, status } });
      writeQuorum(sim, decision, buildQuorumStatus(decision, after, {}));
      return undefined;
    }
    case 'MakeVolumeEarly': {
      const member = sim.members.find(({ name }) => name === step.member);
      if (member === undefined) return undefined;
      const createdWith = volumeRecord(memberSpec(member.shape));
      sim.early.push({ ...newVolume(sim, decision, member, nextToken(sim)), createdWith });
      return undefined;
    }
    case 'AddLearner': {
      const etcd = reachedCluster(sim, decision);
      if (etcd === undefined || etcd.leader === undefined)
        return { reason: 'ClusterUnreachable', message: 'no leader' };
      // etcd returns PeerURLExists, which the controller treats as success because an earlier call added the member.
      if (etcd.members.some(({ peerURLs }) => peerURLs.includes(step.peerURL))) return undefined;
      if (etcd.members.some(({ isLearner }) => isLearner))
        return { reason: 'EtcdRefused', message: 'too many learner members in cluster' };
      const alive = new Set(runningMembers(sim, etcd).map(({ disk }) => disk.memberID));
      if (votersOf(etcd).some(({ id }) => !alive.has(id)))
        return { reason: 'EtcdRefused', message: 'unhealthy cluster' };
      const id = hash(`${etcd.id}|${step.peerURL}`);
      etcd.members = [...etcd.members, { id, name: '', peerURLs: [step.peerURL], clientURLs: [], isLearner: true }];
      appendEntry(sim, etcd);
      yield;
      return undefined;
    }
    case 'CommitEntry': {
      const etcd = reachedCluster(sim, decision);
      if (etcd?.leader === undefined) return { reason: 'ClusterUnreachable', message: 'no leader' };
      const line = etcd.members.find(({ id }) => id === step.memberID);
      if (line?.isLearner !== false)
        throw new Violation(`CommitEntry updates member ${step.memberID}, which is not a voter`);
      appendEntry(sim, etcd);
      return undefined;
    }
    case 'Promote': {
      const etcd = reachedCluster(sim, decision);
      if (etcd === undefined) return { reason: 'ClusterUnreachable', message: 'no leader' };
      const inSync = runningMembers(sim, etcd).some(
        ({ disk }) => disk.memberID === step.memberID && disk.revision === etcd.revision,
      );
      const members = etcd.members.map((member) =>
        member.id === step.memberID ? { ...member, isLearner: false } : member,
      );
      if (etcd.leader === undefined || !inSync || !keepsQuorum(sim, etcd, members))
        return { reason: 'EtcdRefused', message: 'not ready' };
      etcd.members = members;
      appendEntry(sim, etcd);
      yield;
      const volume = volumeOf(sim, step.target);
      if (volume !== undefined) Object.assign(volume, { clusterID: etcd.id, memberID: step.memberID });
      return undefined;
    }
    case 'MoveLeader': {
      const etcd = reachedCluster(sim, decision);
      if (etcd !== undefined) etcd.leader = step.to;
      return undefined;
    }
    case 'Downgrade': {
      const etcd = reachedCluster(sim, decision);
      if (etcd?.leader === undefined) return { reason: 'ClusterUnreachable', message: 'no leader' };
      const target = minorNumber(step.target);
      if (step.action === 'enable' && etcd.minor !== target + 1)
        return { reason: 'EtcdRefused', message: 'invalid downgrade target version' };
      etcd.downgradeTo = step.action === 'enable' ? target : undefined;
      return undefined;
    }
    case 'RemoveMember': {
      const etcd = reachedCluster(sim, decision);
      const members = etcd?.members.filter(({ id }) => id !== step.memberID) ?? [];
      if (etcd === undefined || etcd.leader === undefined || !keepsQuorum(sim, etcd, members)) {
        return { reason: 'EtcdRefused', message: 'unhealthy cluster' };
      }
      etcd.members = members;
      appendEntry(sim, etcd);
      return undefined;
    }
    case 'EndOperation': {
      for (const pod of step.pods) {
        deletePod(sim, pod);
        yield;
      }
      for (const volume of step.volumes) {
        deleteVolume(sim, volume);
        yield;
      }
      const member = sim.members.find(({ name }) => name === step.target);
      if (member !== undefined && isEmptied(step)) {
        writeMember(sim, member.uid, emptiedStatus(member, step.outcome, sim.now));
        yield;
      }
      const after = classify(observedAfterEnd(clusterState.observed, step));
      if (step.next !== undefined) assertSpreadKept(after, step.next);
      writeQuorum(
        sim,
        decision,
        buildQuorumStatus(decision, after, step.next === undefined ? {} : buildOperationStatus(sim, after, step.next)),
      );
      return undefined;
    }
    case 'WriteMetadata':
      for (const { uid, annotations, labels } of [...step.pods, ...step.volumes]) {
        const object = [...sim.pods, ...sim.volumes].find((one) => one.uid === uid);
        const member = labels[LABELS.member];
        if (object !== undefined && typeof member === 'string') object.member = member;
        if (Object.keys(annotations).length === 0) continue;
        const written = (key: string): string => annotations[key] ?? '';
        if (object !== undefined) object.metadata = written(ANNOTATIONS.metadata);
        if (object !== undefined && 'templateHash' in object) {
          object.templateHash = written(ANNOTATIONS.template);
          object.restartHash = written(ANNOTATIONS.restart);
        }
        yield;
      }
      return undefined;
    case 'Defragment':
    case 'RecordDefrag':
    case 'DefragmentAsked':
    case 'Disarm':
      // Alarms and EtcdDefrags are not simulated. The tests in test/controllers cover them with the fake etcd.
      return undefined;
    case 'BeginRecovery':
      sim.abandoned = [...sim.abandoned, step.clusterID];
      changeQuorum(sim, decision, {
        operation: {
          id: nextID(sim, 'op'),
          kind: 'RecoverQuorum',
          target: step.target,
          step: step.stored === undefined ? 'fencing' : 'filling',
          since: new Date(sim.now).toISOString(),
          incarnation: nextToken(sim),
          recovery: buildRecoveryOperation(step),
        },
      });
      return undefined;
    case 'Fence':
      for (const { uid } of step.pods) {
        const pod = sim.pods.find((one) => one.uid === uid);
        if (pod !== undefined) pod.deleting = true;
        yield;
      }
      return undefined;
    case 'AdvanceRecovery': {
      const operation = clusterState.quorum?.status.operation;
      if (operation?.recovery === undefined) return undefined;
      const { revision } = step;
      changeQuorum(sim, decision, {
        operation: {
          ...operation,
          step: step.to,
          recovery: {
            ...operation.recovery,
            ...(revision === undefined ? {} : { revision: String(revision) }),
            ...omitUndefined({ sourceClusterID: step.sourceClusterID }),
            ...(step.to === 'fencing' ? { fencedSince: new Date(sim.now).toISOString() } : {}),
          },
        },
      });
      return undefined;
    }
    case 'Seed':
      return yield* seedVolume(sim, decision, step);
    case 'CompleteRecovery': {
      const { operation, recovered = [], loss, ...status } = clusterState.quorum?.status ?? {};
      const { survivors: _, snapshots: __, furthest: ___, archive: ____, ...rest } = status;
      if (operation?.recovery === undefined) return undefined;
      const entry = recoveryRecord(operation, operation.recovery, step, { now: sim.now, lostAt: loss?.since });
      writeQuorum(sim, decision, { ...rest, clusterID: step.clusterID, recovered: [...recovered, entry] });
      return undefined;
    }
    case 'AbandonRecovery': {
      for (const { uid } of step.pods) {
        const pod = sim.pods.find((one) => one.uid === uid);
        if (pod !== undefined) pod.deleting = true;
        yield;
      }
      for (const volume of step.volumes) {
        deleteVolume(sim, volume);
        yield;
      }
      const { operation, ...rest } = quorumStatus(decision)?.status ?? clusterState.quorum?.status ?? {};
      const member = sim.members.find(({ name }) => name === operation?.target);
      if (member !== undefined && operation !== undefined) {
        const token = replacedIncarnation(operation);
        member.recordedPod = token === undefined ? undefined : incarnationName(member.name, token);
      }
      yield;
      sim.abandoned = sim.abandoned.filter((id) => id !== operation?.recovery?.clusterID);
      writeQuorum(sim, decision, rest);
      return undefined;
    }
    case 'BeginRestore':
      changeQuorum(sim, decision, {
        operation: {
          id: nextID(sim, 'op'),
          kind: 'Restore',
          target: step.target,
          step: 'filling',
          since: new Date(sim.now).toISOString(),
          incarnation: nextToken(sim),
          recovery: { source: step.uri, clusterID: '', revision: '0' },
        },
      });
      return undefined;
    case 'SeedFromSnapshot':
      return yield* seedVolume(sim, decision, {
        ...step,
        source: { from: 'snapshot', location: step.location },
        bump: REVISION_BUMP,
      });
    case 'AdvanceRestore': {
      const operation = clusterState.quorum?.status.operation;
      if (operation?.recovery === undefined) return undefined;
      const recovery = { ...operation.recovery, revision: String(step.revision) };
      changeQuorum(sim, decision, { operation: { ...operation, step: 'starting', recovery } });
      return undefined;
    }
    case 'CompleteRestore': {
      const { operation, ...rest } = clusterState.quorum?.status ?? {};
      if (operation?.recovery === undefined) return undefined;
      const { source: uri, revision: revisionBefore } = operation.recovery;
      const at = new Date(sim.now).toISOString();
      const restored = { at, uri, revisionBefore, revisionAfter: String(step.revision) };
      writeQuorum(sim, decision, { ...rest, clusterID: step.clusterID, restored });
      return undefined;
    }
    case 'AbandonRestore': {
      const operation = clusterState.quorum?.status.operation;
      if (operation !== undefined && operation.step !== 'abandoned' && !step.done) {
        changeQuorum(sim, decision, { operation: { ...operation, step: 'abandoned' } });
        yield;
      }
      for (const { uid } of step.pods) {
        const pod = sim.pods.find((one) => one.uid === uid);
        if (pod !== undefined) pod.deleting = true;
        yield;
      }
      for (const volume of step.volumes) {
        deleteVolume(sim, volume);
        yield;
      }
      if (!step.done) return undefined;
      const member = sim.members.find(({ name }) => name === operation?.target);
      if (member !== undefined) member.recordedPod = undefined;
      yield;
      const { operation: _gone, ...rest } = clusterState.quorum?.status ?? {};
      writeQuorum(sim, decision, rest);
      return undefined;
    }
    case 'RetireLost':
      for (const volume of step.volumes) {
        deleteVolume(sim, volume);
        yield;
      }
      return undefined;
    case 'BeginRestoreInPlace':
    case 'PrepareRestore':
    case 'PrepareElsewhere':
    case 'RecordVerified':
    case 'BeginCutOver':
    case 'StopReplaced':
    case 'NoteReached':
    case 'StartRestored':
    case 'CompleteRestoreInPlace':
    case 'GiveUpRestore':
      throw new Violation(`${step.do}: restore in place is not simulated; see the tests in test/controllers`);
    case 'GrowVolumes':
      return undefined;
    case 'BeginReturn':
      changeQuorum(sim, decision, {
        phase: 'Resuming',
        clusterID: step.clusterID,
        clusterUID: step.clusterUID,
        returning: { members: [...step.members], deletedAt: new Date(step.deletedAt).toISOString() },
      });
      return undefined;
    case 'TakeBack':
      for (const member of sim.members) {
        const volume = sim.retained.find(
          (one) => one.member === member.name && step.volumes.some(({ uid }) => uid === one.uid),
        );
        if (volume === undefined || member.deleting) continue;
        Object.assign(member, {
          hasFinalizer: true,
          recordedPod: volume.name,
          firstClusterUID: sim.quorum?.controllerUID,
        });
        yield;
      }
      for (const { uid } of step.volumes) {
        const clusterUID = sim.quorum?.status.clusterUID;
        for (const { until: _, of: __, ...volume } of sim.retained.filter((one) => one.uid === uid)) {
          sim.volumes.push({ ...volume, clusterUID });
        }
        sim.retained = sim.retained.filter((one) => one.uid !== uid);
        yield;
      }
      changeQuorum(sim, decision, { phase: 'Resuming', returning: undefined } as unknown as EtcdQuorumStatus);
      return undefined;
    case 'DeleteExpired':
      sim.retained = sim.retained.filter((volume) => !step.volumes.some(({ uid }) => uid === volume.uid));
      return undefined;
    case 'LetGo':
      for (const { uid } of step.members) {
        const member = sim.members.find((one) => one.uid === uid);
        if (member === undefined) continue;
        member.hasFinalizer = false;
        if (member.deleting) sim.members = sim.members.filter((one) => one !== member);
        yield;
      }
      return undefined;
    case 'Teardown':
      for (const pod of step.pods) {
        deletePod(sim, pod);
        yield;
      }
      for (const { uid, retain } of step.volumes) {
        const volume = sim.volumes.find((one) => one.uid === uid);
        if (volume !== undefined && retain !== undefined) retainVolume(sim, volume, retain);
        else if (volume !== undefined) deleteVolume(sim, volume);
        yield;
      }
      if (step.budget !== undefined) sim.budget = undefined;
      for (const { uid, behind } of step.release) {
        const member = sim.members.find((one) => one.uid === uid);
        const left = [...sim.pods, ...sim.volumes].filter((object) => object.member === member?.name);
        if (member === undefined || !left.every((object) => object.deleting && behind.includes(object.uid))) continue;
        member.hasFinalizer = false;
        if (member.deleting) sim.members = sim.members.filter((one) => one !== member);
        yield;
      }
      return undefined;
    case 'UpdatePeer':
    case 'KeepPassword':
    case 'EnableAuth':
    case 'DisableAuth':
    case 'ChangePassword':
    case 'RecordAuth':
    case 'UseCertificate':
    case 'DeleteCopiedSecrets':
    case 'FetchCertificates':
      throw new Violation(`${step.do}: TLS and passwords are not simulated`);
    case 'CheckImage':
      throw new Violation('image checks are not simulated, so that every bad image reaches a member');
    case 'DivertClients':
    case 'ResizePod':
    case 'RecordGrowth':
      throw new Violation(`${step.do}: latencies, resources and sizes are not simulated`);
    case 'StartSearch':
    case 'EndSearch':
    case 'BlockWrites':
    case 'UnblockWrites':
      throw new Violation(`${step.do}: backups are not simulated`);
    default:
      return step satisfies never;
  }
}

const GATHER_MS = 5_000;
const isIdle = (step: Step): boolean => step.do === 'Wait' || step.do === 'AskHuman' || step.do === 'Settled';

function* record(sim: Simulation, decision: Decision, stepError: Cause | undefined): Generator<void, void> {
  const { clusterState } = decision;
  for (const slot of clusterState.slots) {
    const status = memberStatus(clusterState, slot);
    if (status === undefined) continue;
    writeMember(sim, slot.member.uid, status);
    yield;
  }
  const due = quorumStatus(decision, stepError);
  if (due === undefined || (!due.urgent && sim.now % GATHER_MS !== 0)) return;
  writeQuorum(sim, decision, due.status);
}

export type ReconcileResult = {
  readonly decision: Decision;
  readonly stepError: Cause | undefined;
  readonly crashed: boolean;
};

/**
 * Plans and validates steps. Only the model checker substitutes another planner, to show that it detects broken rules.
 */
export type Planner = {
  readonly decide: (observed: Observed) => Decision;
  readonly validate: (...of: Parameters<typeof findViolation>) => string | undefined;
};
export const REAL_PLANNER: Planner = { decide: plan, validate: findViolation };

/**
 * Runs one reconcile, crashing after the given number of effects. `observed` may be stale, as with a lagging cache or a
 * previous leader.
 */
export const reconcile = (
  sim: Simulation,
  crashAfter = Number.POSITIVE_INFINITY,
  observed: Observed = observe(sim),
  planner: Planner = REAL_PLANNER,
): ReconcileResult => {
  const decision = planner.decide(observed);
  for (const { pod, identity } of decision.clusterState.occupied) {
    if (pod?.etcd.known === true && identity.is === 'proven') sim.revisions[pod.name] = pod.etcd.value.revision;
  }
  const violation = planner.validate(decision.clusterState, decision.step);
  if (violation !== undefined) throw new Violation(`${decision.step.do} violates an invariant: ${violation}`);
  let left = crashAfter;
  const drain = <T>(effects: Generator<void, T>): { done: boolean; value: T | undefined } => {
    for (;;) {
      if (left <= 0) return { done: false, value: undefined };
      const { done, value } = effects.next();
      assertSafeState(sim);
      if (done === true) return { done: true, value };
      left -= 1;
    }
  };
  const acted = drain(executeStep(sim, decision));
  if (!acted.done) sim.revisions = {};
  if (!acted.done) return { decision, stepError: undefined, crashed: true };
  const stepError = acted.value;
  if (isIdle(decision.step) || stepError !== undefined) {
    if (!drain(record(sim, decision, stepError)).done) return { decision, stepError, crashed: true };
  }
  if (isIdle(decision.step)) checkServing(sim);
  return { decision, stepError, crashed: false };
};

// Forbidden states

/** Checks every removal of a scale-down. A stand-in leaves wherever it runs, so that the members keep their names. */
const assertSpreadKept = (s: ClusterState, { kind, target }: BeginOperation): void => {
  if (kind === 'RemoveMember' && s.quorum?.status.surge === undefined && forcesMajority(s, target))
    throw new Violation(`removing ${target} leaves a majority on one node, which another choice would avoid`);
};

export const assertSafeState = (sim: Simulation): void => {
  const ours = sim.etcd.filter(({ foreign }) => !foreign);
  const led = ours.filter((etcd) => hasQuorum(sim, etcd));
  if (led.length > 1 && !sim.slow)
    throw new Violation(`two clusters have a leader: ${led.map(({ id }) => id).join(', ')}`);
  const serving = new Set(sim.served.filter((id) => !sim.abandoned.includes(id)));
  if (serving.size > 1) throw new Violation(`two clusters accepted writes: ${sim.served.join(', ')}`);
  for (const id of sim.abandoned) {
    const etcd = sim.etcd.find((one) => one.id === id);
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
const checkServing = (sim: Simulation): void => {
  for (const pod of sim.pods) {
    if (!pod.voterRole || !isRunning(pod) || pod.verified !== pod.container.id) continue;
    const disk = diskOf(sim, pod);
    const etcd = sim.etcd.find(({ id }) => id === disk?.clusterID);
    if (etcd?.foreign === true) throw new Violation(`${pod.name} serves foreign data`);
    if (!isLocked(pod.config)) throw new Violation(`${pod.name} serves without being locked`);
  }
};

// Running scenarios

/**
 * The entire state without clocks and counters. Two simulations with the same fingerprint behave identically from then
 * on.
 */
export const fingerprint = (sim: Simulation): string =>
  JSON.stringify(
    {
      ...sim,
      now: 0,
      writes: 0,
      draws: 0,
      revisions: 0,
      quorum: sim.quorum === undefined ? undefined : { ...sim.quorum, version: 0 },
      pods: sim.pods.map((pod) => ({
        ...pod,
        verified: pod.verified !== undefined && pod.verified === pod.container.id,
        container: { running: pod.container.running, started: pod.container.id !== undefined },
      })),
    },
    (key, value: unknown) =>
      key === 'revision' || key === 'floor' || key === 'decision' || key === 'lastTransitionTime' || key === 'message'
        ? undefined
        : value,
  );

export type Line = { readonly rule: string; readonly step: Step; readonly stepError: Cause | undefined };

/**
 * Runs until the state stops changing. Kubernetes, Crossplane and etcd act only while the controller is idle. Throws a
 * {@link Violation} if the controller repeats a step that has no effect, or if the run does not terminate.
 */
export const run = (
  sim: Simulation,
  options: { passes?: number; each?: (line: Line) => void; until?: (step: Step) => boolean } = {},
): Decision => {
  let quiet = 0;
  let repeated = 0;
  const recent: string[] = [];
  for (let i = 0; i < (options.passes ?? 400); i += 1) {
    const before = fingerprint(sim);
    const { decision, stepError } = reconcile(sim);
    options.each?.({ rule: decision.rule, step: decision.step, stepError });
    if (options.until?.(decision.step) === true) return decision;
    recent.push(`${decision.rule}: ${decision.step.do} ${decision.sketch}`);
    const changed = fingerprint(sim) !== before;
    if (!isIdle(decision.step) && stepError === undefined) {
      repeated = changed ? 0 : repeated + 1;
      if (repeated > 2) throw new Violation(`livelock: ${recent.slice(-3).join('\n')}`);
      continue;
    }
    turn(sim);
    quiet = changed || fingerprint(sim) !== before ? 0 : quiet + 1;
    if (quiet >= 6) return decision;
  }
  throw new Violation(`the run does not terminate:\n${recent.slice(-12).join('\n')}`);
};

// Scenario events

export const applyCluster = (sim: Simulation, replicas = 3, shape: Partial<Shape> = {}): void => {
  if (sim.etcdCluster !== undefined) {
    sim.etcdCluster.replicas = replicas;
    sim.etcdCluster.shape = { ...sim.etcdCluster.shape, ...shape };
    return;
  }
  sim.etcdCluster = {
    uid: nextID(sim, 'claim'),
    deleting: false,
    clusterID: undefined,
    replicas,
    shape: { ...DEFAULT_SHAPE, ...shape },
    recovery: undefined,
  };
  // An EtcdCluster that finds orphaned members adopts their cluster. Any other starts a new one.
  if (!sim.members.some(({ deleting, controllerUID }) => !deleting && controllerUID === undefined)) sim.served = [];
};

/**
 * `swept`: the EtcdCluster is deleted with orphaning, but a late Crossplane reconcile restores the owner reference on
 * its composed objects.
 */
export const deleteEtcdCluster = (sim: Simulation, how: 'background' | 'foreground' | 'orphan' | 'swept'): void => {
  if (sim.etcdCluster === undefined) return;
  if (how === 'foreground') sim.etcdCluster.deleting = true;
  if (how === 'background') sim.etcdCluster = undefined;
  if (how !== 'orphan' && how !== 'swept') return;
  const { uid } = sim.etcdCluster ?? { uid: '' };
  const composed = how === 'swept' ? [] : [...sim.members, ...(sim.quorum === undefined ? [] : [sim.quorum])];
  for (const object of [...sim.pods, ...composed, ...(sim.budget === undefined ? [] : [sim.budget])]) {
    if (object.controllerUID === uid) object.controllerUID = undefined;
  }
  sim.etcdCluster = undefined;
};

/** Starts a cluster that this operator did not create: a StatefulSet `mydb` of the given size. */
export const startOldCluster = (sim: Simulation, size: number, version: string): void => {
  const id = hash(`old|${version}`);
  sim.old = Array.from({ length: size }, (_, i) => `mydb-${i}`);
  const members = sim.old.map(
    (name): EtcdMember => ({
      id: hash(name),
      name,
      peerURLs: [`http://${name}.mydb:2380`],
      clientURLs: [`http://${name}.mydb:2379`],
      isLearner: false,
    }),
  );
  sim.etcd.push({
    id,
    members,
    revision: 100n,
    leader: undefined,
    foreign: false,
    served: true,
    minor: minorNumber(version),
    downgradeTo: undefined,
  });
  sim.served = [id];
  for (const { id: memberID, name } of members) {
    sim.pods.push({
      name,
      uid: nextID(sim, 'pod'),
      member: '',
      incarnation: '',
      deleting: false,
      phase: 'Running',
      createdAt: sim.now,
      controllerUID: undefined,
      voterRole: true,
      ready: true,
      config: '',
      templateHash: '',
      restartHash: '',
      version,
      metadata: '',
      verified: undefined,
      memory: true,
      disk: { directory: name, clusterID: id, memberID, revision: 100n },
      container: {
        id: nextID(sim, 'containerd://c'),
        running: true,
        restarts: 0,
        failures: 0,
        startedAt: sim.now,
        exit: undefined,
      },
      lost: false,
      unreachable: false,
      seed: undefined,
      mute: false,
      awaitsEntry: false,
    });
  }
  turnEtcd(sim);
};

export const podOf = (sim: Simulation, member: string): SimPod | undefined =>
  sim.pods.filter((pod) => pod.member === member && !pod.deleting).at(-1);
export const volumeOf = (sim: Simulation, member: string): SimVolume | undefined =>
  sim.volumes.filter((volume) => volume.member === member && !volume.deleting).at(-1);

/** Stops the container so that the kubelet restarts it. The caller may change its disk in between. */
export const restartContainer = (sim: Simulation, member: string): void => killContainer(podOf(sim, member));

/**
 * Stops the container that uses the member's volume, even in a deleted Pod, so that data never changes under a running
 * etcd.
 */
export const stopContainerOnVolume = (sim: Simulation, member: string): void => {
  const volume = volumeOf(sim, member);
  killContainer(volume === undefined ? podOf(sim, member) : sim.pods.find(({ name }) => name === volume.name));
};

const killContainer = (pod: SimPod | undefined): void => {
  if (pod?.container.running !== true) return;
  // The container had been running for a long time, so the kubelet resets its back-off.
  pod.container.failures = 0;
  stopContainer(pod, { code: 137, message: '' });
};

/** Puts another cluster's data in the member's directory, as if the volume had been swapped. */
export const injectForeignDisk = (sim: Simulation, member: string): void => {
  const volume = volumeOf(sim, member);
  if (volume === undefined) return;
  const id = 'f00d';
  if (!sim.etcd.some((etcd) => etcd.id === id)) {
    sim.etcd.push({
      id,
      members: [
        {
          id: 'f1',
          name: 'elsewhere',
          peerURLs: ['http://elsewhere:2380'],
          clientURLs: ['http://elsewhere:2379'],
          isLearner: false,
        },
      ],
      revision: 1_000n,
      leader: undefined,
      foreign: true,
      minor: minorNumber(DEFAULT_SHAPE.version),
      downgradeTo: undefined,
      served: true,
    });
  }
  volume.disk = { directory: volume.name, clusterID: id, memberID: 'f1', revision: 1_000n };
};
