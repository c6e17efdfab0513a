/**
 * Simulates a small cluster for the planner: an API server without latency, kubelets, Crossplane with our function, and
 * etcd. The etcd model covers only what the planner depends on: the data that each member starts with, the member list
 * and the leader.
 *
 * The planner and the status reporting are the production code. Steps are simulated one effect at a time so that the
 * controller can crash between any two, and {@link check} tests for forbidden states after each effect.
 */

import type {
  EtcdMember as EtcdMemberObject,
  EtcdMemberSpec,
  EtcdMemberStatus,
} from '../../api/generated/etcdmember.gen.ts';
import type { EtcdQuorumSpec, EtcdQuorumStatus } from '../../api/generated/etcdquorum.gen.ts';
import { ANNOTATIONS, clientURL, incarnationName, LABELS, memberName, ordinalOf, peerURL } from '../../api/names.ts';
import { present } from '../../api/present.ts';
import type { RetainedMember } from '../../api/retained-notes.ts';
import { accepted } from '../../functions/composing/accepted.ts';
import type { Cluster as FunctionClaim } from '../../functions/composing/cluster.ts';
import type { RunFunctionRequest } from '../../functions/composing/exchange.ts';
import { QUORUM_KEY } from '../../functions/composing/settling.ts';
import { memberKey, wantedOrdinals } from '../../functions/composing/slots.ts';
import { mustReadClaim } from '../../runtime/controllers/observe/etcd-cluster.ts';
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
import { mayHaveOldMembers } from '../../runtime/core/cluster/old-members.ts';
import { type ClusterState, classify, replacedIncarnation } from '../../runtime/core/cluster/state.ts';
import type {
  BeginOperation,
  ObjectName,
  Placement,
  Retention,
  Step,
  StepOf,
} from '../../runtime/core/cluster/steps.ts';
import { listedIncarnation, unknownMembersIn } from '../../runtime/core/cluster/unknown-members.ts';
import { brokenInvariant } from '../../runtime/core/invariants.ts';
import { afterEnd, emptiedStatus, isEmptied } from '../../runtime/core/members/ending.ts';
import { type Decision, plan } from '../../runtime/core/plan.ts';
import { isLocked } from '../../runtime/core/pods/member-config.ts';
import { volumeRecord } from '../../runtime/core/pods/member-pod.ts';
import { isStanding } from '../../runtime/core/pods/member-predicates.ts';
import { recoveryBegun, recoveryRecord } from '../../runtime/core/quorum-loss/recovery-record.ts';
import { withRepair } from '../../runtime/core/repair/repair-budget.ts';
import { memberStatus } from '../../runtime/core/report/member-report.ts';
import { quorumStatus } from '../../runtime/core/report/report.ts';
import type { Cause } from '../../runtime/core/report/status-input.ts';
import { REVISION_BUMP, seedPodName } from '../../runtime/core/restore/seeding.ts';
import type { KnownSnapshot } from '../../runtime/core/store/known-snapshots.ts';
import { locationName } from '../../runtime/core/store/stores.ts';
import type { EtcdMember, EtcdMembership } from '../../runtime/ports/etcd.ts';
import {
  answer,
  appliedMetadata,
  CLUSTER,
  memberSpec,
  NAMESPACE,
  restartHash,
  SHAPE,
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
  createdAt: number;
  controllerUID: string | undefined;
  voterRole: boolean;
  ready: boolean;
  config: string;
  templateHash: string;
  restartHash: string;
  version: string;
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
  finalized: boolean;
  firstClusterUID: string | undefined;
  retry: boolean;
  claimedPod: string | undefined;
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
  early: (SimVolume & { madeWith: string | undefined })[];
  /** Volumes that outlived their cluster and no longer belong to a member. */
  retained: (SimVolume & { until: number | undefined; of: RetainedMember | undefined })[];
  budget:
    | { uid: string; minAvailable: number; controllerUID: string | undefined; alwaysEvictUnhealthy: boolean }
    | undefined;
  etcd: SimEtcd[];
  /** Whether Crossplane is running. */
  composing: boolean;
  /** If set, the API server rejects Pods with this message. */
  refusing: string | undefined;
  unschedulable: string | undefined;
  unprovisioned: string | undefined;
  imageTrouble: string | undefined;
  /** What the controller currently cannot read. */
  blind: { etcdCluster: boolean; namespace: boolean; etcd: boolean };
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
  givenUp: string[];
  /** Whether EtcdClusters bootstrap from a snapshot. */
  restoring: boolean;
  /** Snapshots that were taken of the simulated clusters. */
  stored: { name: string; clusterID: string; revision: string; takenAt: string }[];
  /** If set, seed Pods fail with this message. */
  seedTrouble: string | undefined;
  /** A name at which a process responds even though no such Pod exists. */
  answering: string | undefined;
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
  refusing: undefined,
  unschedulable: undefined,
  unprovisioned: undefined,
  imageTrouble: undefined,
  blind: { etcdCluster: false, namespace: false, etcd: false },
  writes: { member: {}, quorum: 0, budget: 0 },
  revisions: {},
  slow: false,
  served: [],
  givenUp: [],
  restoring: false,
  stored: [],
  seedTrouble: undefined,
  answering: undefined,
  quiet: false,
  foreign: [],
  old: [],
});

const draw = (w: Simulation, kind: string): string => {
  w.draws += 1;
  return `${kind}-${w.draws}`;
};

/** Returns a unique five-letter token. */
const drawToken = (w: Simulation): string => {
  w.draws += 1;
  let rest = w.draws;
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

export const diskOf = (w: Simulation, pod: SimPod): Disk | undefined =>
  pod.memory ? pod.disk : w.volumes.find(({ name }) => name === pod.name)?.disk;

const setDisk = (w: Simulation, pod: SimPod, disk: Disk): void => {
  if (pod.memory) pod.disk = disk;
  const volume = w.volumes.find(({ name }) => name === pod.name);
  if (!pod.memory && volume !== undefined) volume.disk = disk;
};

const runs = (pod: SimPod): boolean => pod.container.running && !pod.lost;

/** The Pods that run as members of this cluster, with their data. */
export const runningMembers = (w: Simulation, etcd: SimEtcd): { pod: SimPod; disk: Disk }[] =>
  w.pods.flatMap((pod) => {
    const disk = diskOf(w, pod);
    const isMember = runs(pod) && pod.cut !== true && pod.seed === undefined && disk?.directory === pod.name;
    return isMember && disk.clusterID === etcd.id ? [{ pod, disk }] : [];
  });

const minorNumber = (version: string): number => Number(version.split('.')[1]);

export const votersOf = (etcd: SimEtcd): EtcdMember[] => etcd.members.filter(({ isLearner }) => !isLearner);

export const hasQuorum = (w: Simulation, etcd: SimEtcd): boolean => {
  const alive = new Set(runningMembers(w, etcd).map(({ disk }) => disk.memberID));
  const voters = votersOf(etcd);
  return voters.length > 0 && voters.filter(({ id }) => alive.has(id)).length > voters.length / 2;
};

/** Starts etcd in its container. Returns its exit status, or undefined if it keeps running. */
const startEtcd = (w: Simulation, pod: SimPod): Exit | undefined => {
  const { config } = pod;
  const peers = peersOf(config);
  const disk = diskOf(w, pod);
  if (disk !== undefined && disk.directory === pod.name) {
    const etcd = w.etcd.find(({ id }) => id === disk.clusterID);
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
    const removed = etcd !== undefined && hasQuorum(w, etcd) && !etcd.members.some(({ id }) => id === disk.memberID);
    return removed ? { code: 0, message: '' } : undefined;
  }
  const others = peers.filter(({ name }) => name !== pod.name);
  if (setting(config, 'initial-cluster-state') === 'new') {
    const token = setting(config, 'initial-cluster-token');
    const clusterID = hash(`${token}|${peers.map(({ url }) => url).join()}`);
    const memberID = hash(`${token}|${pod.name}`);
    let etcd = w.etcd.find(({ id }) => id === clusterID);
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
      w.etcd.push(etcd);
    } else if (etcd.served && etcd.members.some(({ id, clientURLs }) => id === memberID && clientURLs.length > 0)) {
      throw new Violation(`${pod.name}: a member that has served clients bootstraps again on an empty disk`);
    }
    setDisk(w, pod, { directory: pod.name, clusterID, memberID, revision: 1n });
    return undefined;
  }
  const last = {
    code: 1,
    message:
      '{"level":"fatal","msg":"discovery failed","error":"cannot fetch cluster info from peer urls: could not retrieve cluster information from the given URLs"}',
  };
  if (others.length === 0) return last;
  const home = w.etcd.find(
    (etcd) =>
      hasQuorum(w, etcd) &&
      runningMembers(w, etcd).some(({ pod: peer }) => others.some(({ name }) => name === peer.name)),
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
  setDisk(w, pod, { directory: pod.name, clusterID: home.id, memberID: entry.id, revision: 1n });
  pod.awaitsEntry = w.quiet;
  return undefined;
};

/** Appends a Raft log entry, which all running members receive. */
const appendEntry = (w: Simulation, etcd: SimEtcd): void => {
  for (const { pod } of runningMembers(w, etcd)) pod.awaitsEntry = false;
};

/** Simulates elections, replication, readiness and client writes. */
export const turnEtcd = (w: Simulation): void => {
  for (const etcd of w.etcd) {
    const present = runningMembers(w, etcd);
    for (const { pod, disk } of present) {
      if (!etcd.members.some(({ id }) => id === disk.memberID) && hasQuorum(w, etcd)) {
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
    if (!hasQuorum(w, etcd)) {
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
      w.served = [...w.served, etcd.id];
    }
    const taking = alive.filter(({ pod }) => pod.lagging !== true).length;
    if (clients && !w.quiet && taking > votersOf(etcd).length / 2) {
      etcd.revision += 1n;
      appendEntry(w, etcd);
    }
    for (const { pod, disk } of present) {
      if (pod.lagging !== true) disk.revision = etcd.revision;
      pod.mute = false;
    }
  }
  for (const pod of w.pods) {
    const disk = diskOf(w, pod);
    const etcd = w.etcd.find(({ id }) => id === disk?.clusterID);
    const voter = etcd !== undefined && votersOf(etcd).some(({ id }) => id === disk?.memberID);
    pod.ready = runs(pod) && voter && etcd?.leader !== undefined && pod.cut !== true;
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

export const storeSnapshot = (w: Simulation, name: string): void => {
  const { id: clusterID = '', revision = 0n } = w.etcd.find(({ id }) => id === w.quorum?.status.clusterID) ?? {};
  w.stored = [...w.stored, { name, clusterID, revision: String(revision), takenAt: new Date(w.now).toISOString() }];
};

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

const storedAt = (w: Simulation, uri: string): Source | undefined =>
  uri === STORED ? STORED_DISK : w.stored.map(observedSnapshot).find((one) => one.uri === uri);

type Source = { readonly clusterID: string | undefined; readonly revision: bigint };

/** Creates a new single-member cluster from this data. */
const restored = (
  w: Simulation,
  pod: SimPod,
  { clusterID: lost, revision: before }: Source,
  { to, token, bump }: { readonly to: string; readonly token: string; readonly bump: string },
): Disk => {
  const id = hash(`${token}|${to}`);
  const memberID = hash(`${token}|member|${to}`);
  const revision = before + BigInt(bump);
  const url = peerURL(CLUSTER, NAMESPACE, to);
  const members: EtcdMember[] = [{ id: memberID, name: to, peerURLs: [url], clientURLs: [], isLearner: false }];
  const minor = w.etcd.find((etcd) => etcd.id === lost)?.minor ?? minorNumber(pod.version);
  w.etcd = [...w.etcd.filter((etcd) => etcd.id !== id)];
  w.etcd.push({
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
const fillVolume = (w: Simulation, pod: SimPod, seed: NonNullable<SimPod['seed']>): void => {
  const source = w.volumes.find(({ name }) => name === seed.source);
  const target = w.volumes.find(({ name }) => name === seed.to);
  if (seed.done || (!pod.memory && target?.bound !== true)) return;
  const stored = storedAt(w, seed.source);
  const from = stored ?? source?.disk;
  if (from === undefined || w.seedTrouble !== undefined) {
    pod.phase = 'Failed';
    return;
  }
  const lost = from.clusterID;
  const busy = w.pods.find((one) => runs(one) && one.seed === undefined && diskOf(w, one)?.clusterID === lost);
  if (busy !== undefined && stored === undefined)
    throw new Violation(`${busy.name} of the lost cluster is running while a new cluster is seeded from it`);
  // With in-memory storage this Pod only verifies the snapshot, and the member's own Pod restores it again.
  if (target !== undefined) target.disk = restored(w, pod, from, seed);
  pod.phase = 'Succeeded';
  seed.done = true;
};

/** Removes deleted Pods and volumes, and starts the containers that can start. */
export const turnKubelet = (w: Simulation): void => {
  w.pods = w.pods.filter((pod) => !pod.deleting || pod.lost);
  for (const volume of w.volumes) if (!volume.deleting && w.unprovisioned === undefined) volume.bound = true;
  w.volumes = w.volumes.filter(({ deleting, name }) => !deleting || w.pods.some((pod) => pod.name === name));
  if (w.unschedulable !== undefined || w.imageTrouble !== undefined) return;
  // Members of a new cluster need each other to start, so select all startable containers before starting any.
  const starting = w.pods.filter((pod) => {
    if (pod.container.running || pod.deleting || pod.lost || pod.phase === 'Failed') return false;
    if (pod.seed !== undefined) {
      fillVolume(w, pod, pod.seed);
      return false;
    }
    const volume = w.volumes.find(({ name }) => name === pod.name);
    // A Pod that has already started keeps its volume, but a new Pod cannot start on one that is being deleted.
    return pod.memory || (volume?.bound === true && (!volume.deleting || pod.container.id !== undefined));
  });
  for (const pod of starting) {
    const exit = startEtcd(w, pod);
    pod.phase = 'Running';
    pod.container.restarts += pod.container.id === undefined ? 0 : 1;
    pod.container.id = draw(w, 'containerd://c');
    pod.container.running = exit === undefined;
    pod.container.startedAt = exit === undefined ? w.now : undefined;
    if (exit !== undefined) stopContainer(pod, exit);
  }
};

const removeMemberObject = (w: Simulation, member: SimMember): void => {
  if (member.finalized) member.deleting = true;
  else w.members = w.members.filter((one) => one !== member);
};

/** Simulates garbage collection, the namespace controller and foreground deletion of the EtcdCluster. */
export const turnCollector = (w: Simulation): void => {
  if (w.namespaceTerminating) {
    const podsLeft = w.pods.some(({ deleting }) => !deleting);
    for (const pod of w.pods) pod.deleting = true;
    // On a real cluster, Kubernetes terminates the Pods more than a second before it marks other objects for deletion.
    if (podsLeft) return;
    for (const volume of [...w.volumes, ...w.retained]) volume.deleting = true;
    w.retained = [];
    for (const member of [...w.members]) removeMemberObject(w, member);
    w.quorum = undefined;
    w.budget = undefined;
    w.etcdCluster = undefined;
    return;
  }
  const alive = w.etcdCluster !== undefined && !w.etcdCluster.deleting ? w.etcdCluster.uid : undefined;
  const orphaned = (uid: string | undefined): boolean => uid !== undefined && uid !== alive;
  for (const pod of w.pods) if (orphaned(pod.controllerUID)) pod.deleting = true;
  for (const member of [...w.members]) if (orphaned(member.controllerUID)) removeMemberObject(w, member);
  if (orphaned(w.quorum?.controllerUID)) w.quorum = undefined;
  if (orphaned(w.budget?.controllerUID)) w.budget = undefined;
  const dependents =
    w.members.some(({ controllerUID }) => controllerUID === w.etcdCluster?.uid) ||
    w.quorum?.controllerUID === w.etcdCluster?.uid;
  if (w.etcdCluster?.deleting === true && !dependents) w.etcdCluster = undefined;
};

/** The versions that the function writes into the EtcdQuorum and into the EtcdMembers, and the medium that it accepts. */
const acceptedOf = (
  w: Simulation,
  { shape, clusterID }: SimEtcdCluster,
): { version: string; memberVersion: string; medium: '' | 'Memory' } => {
  const resource = w.quorum === undefined ? {} : { apiVersion: '', kind: 'EtcdQuorum', ...w.quorum };
  const asked = {
    version: shape.version,
    spec: { version: shape.version, storage: { medium: shape.medium } },
    status: clusterID === undefined ? {} : { clusterID },
  };
  const { etcdCluster, memberVersion } = accepted(
    {
      observed: {
        composite: { resource: { metadata: { name: CLUSTER }, spec: asked.spec } },
        resources: {
          ...(w.quorum === undefined ? {} : { [QUORUM_KEY]: { resource } }),
          ...Object.fromEntries(
            w.members
              .filter(({ deleting }) => !deleting)
              .map(({ name, shape: own, status }) => [
                memberKey(ordinalOf(CLUSTER, name) ?? 0),
                { resource: { spec: memberSpec(own), status } },
              ]),
          ),
        },
      },
    } as unknown as RunFunctionRequest,
    asked as unknown as FunctionClaim,
  );
  return { version: etcdCluster.version, memberVersion, medium: etcdCluster.spec.storage?.medium ?? '' };
};

/** Simulates Crossplane with the function `members`. */
export const turnCrossplane = (w: Simulation): void => {
  const { etcdCluster } = w;
  if (!w.composing || etcdCluster === undefined || etcdCluster.deleting || w.namespaceTerminating) return;
  const { version, memberVersion, medium } = acceptedOf(w, etcdCluster);
  // Members use the medium that the EtcdQuorum had before this call.
  const shape = { ...etcdCluster.shape, version: memberVersion, medium: w.quorum?.spec.medium ?? medium };
  const spec: EtcdQuorumSpec = {
    replicas: etcdCluster.replicas,
    version,
    medium,
    ...present({ recovery: etcdCluster.recovery, takeover: etcdCluster.takeover }),
    ...(w.restoring ? { restore: { source: { pvc: { claimName: 'backups', subPath: 'orders.db' } } } } : {}),
  };
  if (w.quorum === undefined) {
    w.quorum = { uid: draw(w, 'quorum'), version: 1, generation: 1, controllerUID: etcdCluster.uid, spec, status: {} };
  } else {
    w.quorum.controllerUID = etcdCluster.uid;
    // The controller owns this field, so Crossplane does not remove it.
    const { resourceRefs } = w.quorum.spec;
    if (resourceRefs !== undefined) spec.resourceRefs = resourceRefs;
    if (JSON.stringify(w.quorum.spec) !== JSON.stringify(spec)) {
      w.quorum.spec = spec;
      w.quorum.generation += 1;
      w.quorum.version += 1;
    }
  }
  const slots = w.members.map((member) => {
    const object = {
      metadata: { name: member.name, ...(member.deleting ? { deletionTimestamp: 'now' } : {}) },
      spec: memberSpec(member.shape),
      status: member.status,
    } as unknown as EtcdMemberObject;
    const composed = member.controllerUID === etcdCluster.uid && member.composed;
    return {
      ordinal: ordinalOf(CLUSTER, member.name) ?? -1,
      observed: composed ? object : undefined,
      required: object,
    };
  });
  const wanted = wantedOrdinals(
    slots.toSorted((a, b) => a.ordinal - b.ordinal),
    { uid: etcdCluster.uid, replicas: etcdCluster.replicas } as unknown as FunctionClaim,
    (w.quorum.status.returning?.members ?? []).map((name) => ordinalOf(CLUSTER, name) ?? -1),
  );
  for (const ordinal of wanted) {
    const name = memberName(CLUSTER, ordinal);
    const member = w.members.find((one) => one.name === name);
    if (member === undefined) {
      w.members.push({
        name,
        uid: draw(w, 'member'),
        generation: 1,
        deleting: false,
        composed: true,
        controllerUID: etcdCluster.uid,
        finalized: false,
        firstClusterUID: undefined,
        retry: false,
        claimedPod: undefined,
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
  w.members.sort((a, b) => (ordinalOf(CLUSTER, a.name) ?? 0) - (ordinalOf(CLUSTER, b.name) ?? 0));
  for (const member of [...w.members]) {
    if (wanted.includes(ordinalOf(CLUSTER, member.name) ?? -1) || member.deleting || !member.composed) continue;
    if (member.controllerUID !== etcdCluster.uid) continue;
    member.composed = false;
    removeMemberObject(w, member);
  }
  // Copy the cluster ID only if it was recorded for this EtcdCluster. An ID from an earlier one of the same name would
  // permanently mark this cluster as already bootstrapped.
  const { clusterID, clusterUID } = w.quorum.status;
  if (clusterUID === etcdCluster.uid) etcdCluster.clusterID = clusterID ?? etcdCluster.clusterID;
};

/** Advances the clock by `ms` and lets Kubernetes, Crossplane and etcd act. */
export const turn = (w: Simulation, ms = 1_000): void => {
  w.now += ms;
  turnCollector(w);
  turnCrossplane(w);
  turnKubelet(w);
  turnEtcd(w);
  check(w);
};

// Observation

const isLearnerOf = (etcd: SimEtcd | undefined, { memberID }: Disk): boolean =>
  etcd?.members.some(({ id, isLearner }) => id === memberID && isLearner) === true;

const observedSeedOf = (w: Simulation, pod: SimPod): ObservedSeed => ({
  state: pod.phase === 'Succeeded' ? 'succeeded' : pod.phase === 'Failed' ? 'failed' : 'running',
  report:
    pod.phase !== 'Succeeded'
      ? undefined
      : JSON.stringify({
          revision: String(
            storedAt(w, pod.seed?.source ?? '')?.revision ??
              w.volumes.find(({ name }) => name === pod.seed?.source)?.disk?.revision ??
              0n,
          ),
          sha256: 'a'.repeat(64),
          snapshotBytes: 1,
        }),
  trouble: pod.phase === 'Failed' ? (w.seedTrouble ?? 'copy ended with 1: no database of etcd') : undefined,
});

const findsNode = (w: Simulation, pod: SimPod): boolean =>
  (w.unschedulable ?? w.unprovisioned) === undefined &&
  w.volumes.some(({ name, deleting }) => name === pod.name && !deleting);

const observedPod = (w: Simulation, pod: SimPod): ObservedPod => {
  const disk = diskOf(w, pod);
  const etcd = w.etcd.find(({ id }) => id === disk?.clusterID);
  const { container } = pod;
  const waiting = w.imageTrouble !== undefined && !container.running;
  return {
    name: pod.name,
    uid: pod.uid,
    incarnation: pod.incarnation,
    deleting: pod.deleting,
    phase: pod.phase,
    node: pod.phase === 'Pending' && !findsNode(w, pod) ? undefined : 'node-1',
    ip: pod.phase === 'Pending' ? undefined : '10.0.0.1',
    ready: pod.ready,
    unschedulable: container.id === undefined ? w.unschedulable : undefined,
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
        ? w.imageTrouble
        : container.running || container.failures < 2
          ? undefined
          : `back-off ${10 * 2 ** Math.min(container.failures - 2, 5)}s restarting failed container=etcd pod=${pod.name}`,
      startedAt: container.running ? container.startedAt : undefined,
      lastExit:
        container.exit === undefined
          ? undefined
          : { code: container.exit.code, reason: 'Error', message: container.exit.message, signal: undefined },
    },
    ...(pod.seed === undefined ? {} : { seed: observedSeedOf(w, pod) }),
    ...(((pod.mute && etcd?.leader === undefined) || pod.awaitsEntry) && runs(pod) && disk !== undefined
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
        : w.blind.etcd || pod.unreachable || pod.lost || pod.awaitsEntry || (pod.mute && etcd.leader === undefined)
          ? unknown('dial tcp 10.0.0.1:2379: i/o timeout')
          : known(
              answer({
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

const observedVolume = (w: Simulation, volume: SimVolume): ObservedVolume => ({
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
  trouble: volume.bound ? undefined : w.unprovisioned,
});

/** Reads the member list as the controller does: from the leader, or else from a member that has a leader. */
const membershipOf = (w: Simulation, pods: readonly ObservedPod[]): Fact<EtcdMembership> => {
  const led = pods.flatMap(({ etcd }) =>
    etcd.known && etcd.value.leaderId !== undefined && !etcd.value.isLearner ? [etcd.value] : [],
  );
  const speaker = led.toSorted((a, b) => Number(b.leaderId === b.memberId) - Number(a.leaderId === a.memberId))[0];
  const etcd = w.etcd.find(({ id }) => id === speaker?.clusterId);
  return etcd === undefined
    ? unknown('no reachable member has a leader')
    : known({ clusterId: etcd.id, members: etcd.members });
};

/** For each listed member without an EtcdMember, adds its remaining objects and whether it responds. */
const withStrangers = (w: Simulation, observed: Observed): Observed => {
  const operation = observed.quorum?.status.operation;
  if (operation !== undefined && operation.kind !== 'RemoveOrphan') return observed;
  const strangers = unknownMembersIn(classify(observed)).flatMap((unknownMember) => {
    const own = listedIncarnation(observed, unknownMember);
    if (own === undefined) return [];
    const things = [...w.pods, ...w.volumes, ...w.retained].filter(({ name }) => name === own.name);
    const records = w.members.filter(
      ({ name, status }) =>
        status.memberID === unknownMember.id ||
        (name === own.member && (status.incarnation ?? own.token) === own.token),
    );
    const found = [...things, ...records].map(({ name }) => name);
    const traces = w.blind.namespace ? unknown<string[]>('the API server timed out') : known(found);
    return [{ id: unknownMember.id, traces, answers: w.answering === own.name }];
  });
  return strangers.length === 0 ? observed : { ...observed, unknownMembers: strangers };
};

/** Pods and volumes created by another operator, and our own that have lost their EtcdMember. */
const foreignOf = (w: Simulation): readonly ObservedForeign[] => {
  const slots = new Set(w.members.map(({ name }) => name));
  const isLeft = ({ name, member, deleting }: SimPod | SimVolume): boolean =>
    !slots.has(member) && !deleting && !w.old.includes(name);
  const ours = (kind: ObservedForeign['kind'], things: readonly (SimPod | SimVolume)[]): ObservedForeign[] =>
    things.filter(isLeft).map(({ name, member }) => ({ kind, name, slot: member, serving: false }));
  return [...w.foreign, ...ours('Pod', w.pods), ...ours('volume', w.volumes)];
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

const observedContext = (w: Simulation): Observed => {
  const pods = w.pods.map((pod) => ({ member: pod.member, observed: observedPod(w, pod) }));
  return {
    namespace: NAMESPACE,
    cluster: CLUSTER,
    now: w.now,
    namespaceTerminating: w.blind.namespace ? unknown('the API server timed out') : known(w.namespaceTerminating),
    etcdCluster: w.blind.etcdCluster
      ? unknown('the API server timed out')
      : known(
          w.etcdCluster === undefined
            ? { exists: false }
            : {
                exists: true,
                uid: w.etcdCluster.uid,
                deleting: w.etcdCluster.deleting,
                clusterID: w.etcdCluster.clusterID,
              },
        ),
    quorum: w.quorum === undefined ? undefined : { ...w.quorum, deleting: false },
    members: w.members.map((member) => ({
      name: member.name,
      ordinal: ordinalOf(CLUSTER, member.name) ?? -1,
      uid: member.uid,
      generation: member.generation,
      deleting: member.deleting,
      composed: member.composed,
      controllerUID: member.controllerUID,
      finalized: member.finalized,
      firstClusterUID: member.firstClusterUID ?? member.status.clusterUID,
      retry: member.retry,
      claimedPod: member.claimedPod,
      spec: memberSpec(member.shape) satisfies EtcdMemberSpec,
      status: member.status,
      templateHash: templateHash(member.shape),
      restartHash: restartHash(member.shape),
      pods: pods.filter((pod) => pod.member === member.name).map(({ observed }) => observed),
      volumes: w.volumes.filter((volume) => volume.member === member.name).map((volume) => observedVolume(w, volume)),
    })),
    early: { volumes: w.early.map((volume) => ({ ...volume, isPlaced: true })), placeholders: [], failed: [] },
    foreign: foreignOf(w),
    ...(w.retained.length === 0 ? {} : { retained: known(w.retained.map(observedRetained)) }),
    budget: w.budget === undefined ? undefined : { ...w.budget, deleting: false, metadata: undefined },
    membership: membershipOf(
      w,
      pods.map(({ observed }) => observed),
    ),
    ...(w.quorum !== undefined && mayHaveOldMembers({ ...w.quorum, deleting: false })
      ? {
          oldMembers: known(
            pods
              .filter(({ observed }) => w.old.includes(observed.name))
              .map(({ observed }) => ({ name: observed.name, ip: '10.0.0.9', etcd: observed.etcd })),
          ),
          oldOperators: known([]),
          firstSnapshot: w.firstSnapshot,
        }
      : {}),
    agentImage: 'runtime:test',
    snapshots: w.stored.map(observedSnapshot),
    ...lastSeenIn(w),
  };
};

const lastSeenIn = (w: Simulation): Pick<Observed, 'lastSeen'> => {
  const [revision] = Object.values(w.revisions).toSorted((a, b) => (a < b ? 1 : -1));
  const clusterID = w.quorum?.status.clusterID ?? '';
  return revision === undefined ? {} : { lastSeen: { clusterID, revision, at: w.now } };
};

/** The controller's view. In steady state it does not read the EtcdCluster or the namespace, so both are unknown. */
export const observe = (w: Simulation): Observed => {
  const observed = withStrangers(w, observedContext(w));
  return mustReadClaim(observed)
    ? observed
    : {
        ...observed,
        etcdCluster: unknown('not read in this reconcile'),
        namespaceTerminating: unknown('not read in this reconcile'),
      };
};

// Step execution

const writeMember = (w: Simulation, uid: string, status: EtcdMemberStatus): void => {
  const member = w.members.find((one) => one.uid === uid);
  if (member === undefined) return;
  member.status = structuredClone(status);
  w.writes.member[member.name] = (w.writes.member[member.name] ?? 0) + 1;
};

/** The reconciles that have already written to the EtcdQuorum, whose later writes build on their first. */
const decisionsWriting = new WeakSet<Decision>();

const writeQuorum = (w: Simulation, decision: Decision, status: EtcdQuorumStatus): void => {
  // The API server rejects the write if the object has changed since this reconcile read it.
  if (w.quorum === undefined || w.quorum.uid !== decision.clusterState.quorum?.uid) return;
  const { version } = decision.clusterState.quorum as unknown as { version: number };
  if (w.quorum.version !== version && !decisionsWriting.has(decision)) return;
  decisionsWriting.add(decision);
  w.quorum.version += 1;
  w.quorum.status = structuredClone(
    Object.fromEntries(Object.entries(status).filter(([, value]) => value !== undefined)) as EtcdQuorumStatus,
  );
  w.writes.quorum += 1;
};

const reported = (decision: Decision, s: ClusterState, change: Partial<EtcdQuorumStatus>): EtcdQuorumStatus => {
  if (s.quorum === undefined) return change;
  const changed = { ...s.quorum.status, ...change };
  const said = quorumStatus({ ...decision, clusterState: { ...s, quorum: { ...s.quorum, status: changed } } });
  return { ...(said?.status ?? changed), ...change };
};

const changeQuorum = (w: Simulation, decision: Decision, change: Partial<EtcdQuorumStatus>): void =>
  writeQuorum(w, decision, reported(decision, decision.clusterState, change));

const begun = (w: Simulation, s: ClusterState, step: BeginOperation): Partial<EtcdQuorumStatus> => ({
  operation: {
    id: draw(w, 'op'),
    kind: step.kind,
    target: step.target,
    step: 'begun',
    since: new Date(w.now).toISOString(),
    why: step.why,
    ...present({ memberID: step.memberID, cause: step.cause }),
    ...(step.kind === 'AddMember' ? { incarnation: step.incarnation ?? drawToken(w) } : {}),
  },
  ...(step.cause === undefined ? {} : { repairs: withRepair(s, step.target, step.cause) }),
});

/** Raises the minimum revision that the volume's member must have at its next start. */
const raiseFloor = (w: Simulation, name: string): void => {
  const volume = w.volumes.find((one) => one.name === name);
  const highest = w.revisions[name];
  if (volume?.memberID === undefined || highest === undefined) return;
  if (volume.floor === undefined || highest > volume.floor) volume.floor = highest;
};

const deletePod = (w: Simulation, { uid }: ObjectName): void => {
  const pod = w.pods.find((one) => one.uid === uid);
  if (pod === undefined) return;
  const volume = w.volumes.find(({ name }) => name === pod.name);
  // Kubernetes deletes such a volume as soon as its Pod is gone.
  if (volume?.deleting === true || (pod.memory && pod.phase !== 'Failed'))
    guardData(w, volume ?? pod, `Pod ${pod.name}`);
  pod.deleting = true;
};

const deleteVolume = (w: Simulation, { uid }: ObjectName): void => {
  w.early = w.early.filter((one) => one.uid !== uid);
  const volume = w.volumes.find((one) => one.uid === uid);
  if (volume === undefined) return;
  guardData(w, volume, `volume ${volume.name}`);
  volume.deleting = true;
};

const letGo = (w: Simulation, { uid }: ObjectName, { until, of }: Partial<Retention> = {}): void => {
  w.retained.push(...w.volumes.filter((one) => one.uid === uid).map((volume) => ({ ...volume, until, of })));
  w.volumes = w.volumes.filter((one) => one.uid !== uid);
};

const wasRefused = ({ status }: SimMember): boolean =>
  status.phase === 'Failed' && (status.conditions ?? []).some(({ reason }) => reason === 'ForeignData');

/** Throws if a listed voter's data would be deleted, unless the EtcdCluster is also being deleted. */
const guardData = (w: Simulation, { disk, member: name }: SimPod | SimVolume, what: string): void => {
  const etcd = w.etcd.find(({ id }) => id === disk?.clusterID);
  if (w.namespaceTerminating || w.etcdCluster === undefined || w.etcdCluster.deleting) return;
  const keeper = w.members.find((member) => member.name === name);
  // The controller rejected this data as another cluster's, and the user has not agreed to discard it.
  if (etcd?.foreign === true && what.startsWith('volume ') && keeper?.deleting === false && wasRefused(keeper)) {
    throw new Violation(`${what} holds rejected data and is deleted without the user's request`);
  }
  if (etcd === undefined || !etcd.served || etcd.foreign || !w.served.includes(etcd.id)) return;
  const owner = keeper?.controllerUID;
  const collected = owner !== undefined && owner !== w.etcdCluster.uid;
  // An abandoned cluster's data may be deleted only once the new cluster has all its members.
  if (w.givenUp.includes(etcd.id)) {
    const present = w.etcd.find(({ id }) => id === w.quorum?.status.clusterID);
    const complete = present !== undefined && runningMembers(w, present).length >= w.etcdCluster.replicas;
    if (!complete || present.id === etcd.id) throw new Violation(`${what} of a lost cluster is deleted too early`);
    return;
  }
  if (!collected && etcd.members.some(({ id }) => id === disk?.memberID)) {
    throw new Violation(`${what} holds data of a listed member and is deleted`);
  }
};

const newVolume = (w: Simulation, { clusterState }: Decision, member: SimMember, incarnation: string): SimVolume => ({
  name: incarnationName(member.name, incarnation),
  uid: draw(w, 'volume'),
  member: member.name,
  incarnation,
  deleting: false,
  bound: false,
  createdAt: w.now,
  clusterUID: clusterState.quorum?.controllerUID,
  clusterID: undefined,
  memberID: undefined,
  floor: undefined,
  metadata: appliedMetadata(member.shape),
  disk: undefined,
});

const newPod = (
  w: Simulation,
  { clusterState }: Decision,
  member: SimMember,
  incarnation: string,
  config: string,
): SimPod => ({
  name: incarnationName(member.name, incarnation),
  uid: draw(w, 'pod'),
  member: member.name,
  incarnation,
  deleting: false,
  phase: 'Pending',
  createdAt: w.now,
  controllerUID: clusterState.quorum?.controllerUID,
  voterRole: false,
  ready: false,
  config,
  templateHash: templateHash(member.shape),
  restartHash: restartHash(member.shape),
  version: member.shape.version,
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

function* bringUp(w: Simulation, decision: Decision, place: Placement): Generator<void, Cause | undefined> {
  const member = w.members.find(({ uid }) => uid === place.member.uid);
  if (member === undefined) return undefined;
  const name = incarnationName(member.name, place.incarnation);
  const clusterUID = decision.clusterState.quorum?.controllerUID;
  if (!member.finalized || member.claimedPod !== name) {
    // The API server adds no finalizer to an object that is being deleted.
    if (member.deleting && !member.finalized) return undefined;
    member.finalized = true;
    member.claimedPod = name;
    member.firstClusterUID = clusterUID ?? member.firstClusterUID;
    w.volumes.push(...w.early.filter((one) => one.name === name));
    w.early = w.early.filter((one) => one.name !== name);
    yield;
  }
  const memory = member.shape.medium === 'Memory';
  if (w.refusing !== undefined || w.namespaceTerminating) {
    if (place.makeVolume || memory) member.claimedPod = undefined;
    return { reason: 'PodRefused', message: w.refusing ?? 'the namespace is being terminated' };
  }
  if (place.makeVolume && !w.volumes.some((volume) => volume.name === name)) {
    w.volumes.push(newVolume(w, decision, member, place.incarnation));
    yield;
  }
  if (!w.pods.some((pod) => pod.name === name)) {
    const pod = newPod(w, decision, member, place.incarnation, place.config);
    if (place.fill !== undefined) {
      const { location, clusterToken: token, bump } = place.fill;
      const from = storedAt(w, locationName(location));
      if (from !== undefined) pod.disk = restored(w, pod, from, { to: name, token, bump: String(bump) });
    }
    w.pods.push(pod);
    yield;
  }
  member.retry = false;
  return undefined;
}

function* seedVolume(
  w: Simulation,
  decision: Decision,
  step: Pick<StepOf<'Seed'>, 'member' | 'incarnation' | 'source' | 'clusterToken' | 'bump'>,
): Generator<void, Cause | undefined> {
  const member = w.members.find(({ uid }) => uid === step.member.uid);
  if (member === undefined) return undefined;
  const name = incarnationName(member.name, step.incarnation);
  const memory = member.shape.medium === 'Memory';
  member.finalized = true;
  member.claimedPod = memory ? undefined : name;
  yield;
  if (w.refusing !== undefined) return { reason: 'PodRefused', message: w.refusing };
  if (!memory && !w.volumes.some((one) => one.name === name)) {
    w.volumes.push(newVolume(w, decision, member, step.incarnation));
    yield;
  }
  const pod = seedPodName(member.name, step.incarnation);
  if (w.pods.some((one) => one.name === pod)) return undefined;
  w.pods.push({
    ...newPod(w, decision, member, '', ''),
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
const reachedCluster = (w: Simulation, decision: Decision): SimEtcd | undefined =>
  w.etcd.find(({ id }) => id === decision.clusterState.clusterID && !w.blind.etcd);

/** etcd's own check before it changes its member list: a majority of the new voters must be connected. */
const keepsQuorum = (w: Simulation, etcd: SimEtcd, members: readonly EtcdMember[]): boolean => {
  const alive = new Set(runningMembers(w, etcd).map(({ disk }) => disk.memberID));
  const voters = members.filter(({ isLearner }) => !isLearner);
  return voters.filter(({ id }) => alive.has(id)).length > voters.length / 2;
};

/** Executes the step one effect at a time. The controller may crash at any `yield`. */
function* act(w: Simulation, decision: Decision): Generator<void, Cause | undefined> {
  const { step, clusterState } = decision;
  switch (step.do) {
    case 'Wait':
    case 'AskHuman':
    case 'Settled':
      return undefined;
    case 'RecordAttempt':
      changeQuorum(w, decision, {
        phase: 'Bootstrapping',
        bootstrap: {
          attempt: step.attempt,
          token: `${clusterState.quorum?.controllerUID}-${step.attempt}`,
          startedAt: new Date(w.now).toISOString(),
          members: step.members.map((name) => ({ name, incarnation: drawToken(w) })),
        },
      });
      return undefined;
    case 'AbandonAttempt': {
      const bootstrap = clusterState.quorum?.status.bootstrap;
      if (bootstrap !== undefined) changeQuorum(w, decision, { bootstrap: { ...bootstrap, abandoned: step.why } });
      return undefined;
    }
    case 'ClearAttempt':
    case 'DeleteEarly':
    case 'Retire':
      for (const pod of step.pods) {
        deletePod(w, pod);
        yield;
      }
      for (const volume of step.volumes) {
        if (step.do === 'Retire' && step.keep === true) letGo(w, volume);
        else deleteVolume(w, volume);
        yield;
      }
      return undefined;
    case 'BringUp': {
      let fault: Cause | undefined;
      for (const place of step.places) fault = (yield* bringUp(w, decision, place)) ?? fault;
      return fault;
    }
    case 'RecordClusterID':
      changeQuorum(w, decision, { clusterID: step.clusterID });
      return undefined;
    case 'SnapshotOldMembers':
      w.firstSnapshot = {};
      return undefined;
    case 'BeginTakeover': {
      const { clusterID, oldMembers } = step;
      const since = new Date(w.now).toISOString();
      changeQuorum(w, decision, {
        clusterID,
        takingOver: { clusterID, since, size: oldMembers.length, oldMembers: [...oldMembers] },
      });
      return undefined;
    }
    case 'ForgetRecord':
      writeQuorum(w, decision, {});
      return undefined;
    case 'Adopt':
      for (const pod of w.pods) {
        if (pod.deleting) continue;
        pod.controllerUID = step.clusterUID;
        yield;
      }
      for (const member of w.members) {
        if (member.deleting) continue;
        const slot = clusterState.slots.find((one) => one.member.uid === member.uid);
        if (!member.finalized) {
          if (slot?.incarnation === undefined || !isStanding(slot)) continue;
          member.claimedPod = incarnationName(member.name, slot.incarnation);
        }
        member.finalized = true;
        member.firstClusterUID = step.clusterUID;
        yield;
      }
      for (const volume of w.volumes) volume.clusterUID = step.clusterUID;
      if (w.budget !== undefined) w.budget.controllerUID = step.clusterUID;
      yield;
      changeQuorum(w, decision, { clusterUID: step.clusterUID });
      return undefined;
    case 'Configure':
      for (const { uid, config } of step.pods) {
        const pod = w.pods.find((one) => one.uid === uid);
        if (pod !== undefined) pod.config = config;
        yield;
      }
      return undefined;
    case 'OpenToClients':
      for (const { uid, container, clusterID, memberID, revision, volume: name } of step.pods) {
        const volume = w.volumes.find((one) => one.name === name);
        if (volume !== undefined) {
          volume.clusterID = clusterID;
          volume.memberID = memberID;
          volume.floor = volume.floor !== undefined && volume.floor > revision ? volume.floor : revision;
          yield;
        }
        const pod = w.pods.find((one) => one.uid === uid);
        if (pod !== undefined) {
          pod.voterRole = true;
          pod.verified = container;
        }
        yield;
      }
      return undefined;
    case 'CloseToClients':
      for (const { uid } of step.pods) {
        const pod = w.pods.find((one) => one.uid === uid);
        if (pod !== undefined) {
          pod.voterRole = false;
          pod.verified = undefined;
          raiseFloor(w, pod.name);
        }
        yield;
      }
      return undefined;
    // In these scenarios, no old member has a Pod behind the Service.
    case 'LabelOldMember':
      return undefined;
    case 'StopWrongData': {
      const slot = clusterState.slots.find(({ member }) => member.uid === step.member.uid);
      const status = slot === undefined ? undefined : memberStatus(clusterState, slot);
      if (status !== undefined) writeMember(w, step.member.uid, status);
      yield;
      deletePod(w, step.pod);
      return undefined;
    }
    case 'DeletePods':
      if (step.repair !== undefined) {
        changeQuorum(w, decision, { repairs: withRepair(clusterState, step.repair.member, step.repair.cause) });
        yield;
      }
      if (step.reason === 'RollingOut' && clusterState.quorum?.status.phase !== 'Updating') {
        changeQuorum(w, decision, {});
        yield;
      }
      for (const pod of step.pods) {
        raiseFloor(w, pod.name);
        deletePod(w, pod);
        yield;
      }
      return undefined;
    case 'SetBudget':
      w.writes.budget += 1;
      if (w.quorum !== undefined) {
        const refs =
          step.minAvailable === undefined
            ? []
            : [{ apiVersion: 'policy/v1', kind: 'PodDisruptionBudget', name: CLUSTER }];
        w.quorum.spec = { ...w.quorum.spec, resourceRefs: refs };
        yield;
      }
      w.budget =
        step.minAvailable === undefined
          ? undefined
          : {
              uid: w.budget?.uid ?? draw(w, 'budget'),
              minAvailable: step.minAvailable,
              controllerUID: clusterState.quorum?.controllerUID,
              alwaysEvictUnhealthy: step.alwaysEvictUnhealthy,
            };
      return undefined;
    case 'BeginOperation':
      changeQuorum(w, decision, begun(w, clusterState, step));
      return undefined;
    case 'MakeVolumeEarly': {
      const member = w.members.find(({ name }) => name === step.member);
      if (member === undefined) return undefined;
      const madeWith = volumeRecord(memberSpec(member.shape));
      w.early.push({ ...newVolume(w, decision, member, drawToken(w)), madeWith });
      return undefined;
    }
    case 'AddLearner': {
      const etcd = reachedCluster(w, decision);
      if (etcd === undefined || etcd.leader === undefined)
        return { reason: 'ClusterUnreachable', message: 'no leader' };
      // etcd returns PeerURLExists, which the controller treats as success because an earlier call added the member.
      if (etcd.members.some(({ peerURLs }) => peerURLs.includes(step.peerURL))) return undefined;
      if (etcd.members.some(({ isLearner }) => isLearner))
        return { reason: 'EtcdRefused', message: 'too many learner members in cluster' };
      const alive = new Set(runningMembers(w, etcd).map(({ disk }) => disk.memberID));
      if (votersOf(etcd).some(({ id }) => !alive.has(id)))
        return { reason: 'EtcdRefused', message: 'unhealthy cluster' };
      const id = hash(`${etcd.id}|${step.peerURL}`);
      etcd.members = [...etcd.members, { id, name: '', peerURLs: [step.peerURL], clientURLs: [], isLearner: true }];
      appendEntry(w, etcd);
      yield;
      return undefined;
    }
    case 'CommitEntry': {
      const etcd = reachedCluster(w, decision);
      if (etcd?.leader === undefined) return { reason: 'ClusterUnreachable', message: 'no leader' };
      const line = etcd.members.find(({ id }) => id === step.memberID);
      if (line?.isLearner !== false)
        throw new Violation(`CommitEntry updates member ${step.memberID}, which is not a voter`);
      appendEntry(w, etcd);
      return undefined;
    }
    case 'Promote': {
      const etcd = reachedCluster(w, decision);
      if (etcd === undefined) return { reason: 'ClusterUnreachable', message: 'no leader' };
      const inSync = runningMembers(w, etcd).some(
        ({ disk }) => disk.memberID === step.memberID && disk.revision === etcd.revision,
      );
      const members = etcd.members.map((member) =>
        member.id === step.memberID ? { ...member, isLearner: false } : member,
      );
      if (etcd.leader === undefined || !inSync || !keepsQuorum(w, etcd, members))
        return { reason: 'EtcdRefused', message: 'not ready' };
      etcd.members = members;
      appendEntry(w, etcd);
      yield;
      const volume = volumeOf(w, step.target);
      if (volume !== undefined) Object.assign(volume, { clusterID: etcd.id, memberID: step.memberID });
      return undefined;
    }
    case 'MoveLeader': {
      const etcd = reachedCluster(w, decision);
      if (etcd !== undefined) etcd.leader = step.to;
      return undefined;
    }
    case 'Downgrade': {
      const etcd = reachedCluster(w, decision);
      if (etcd?.leader === undefined) return { reason: 'ClusterUnreachable', message: 'no leader' };
      const target = minorNumber(step.target);
      if (step.action === 'enable' && etcd.minor !== target + 1)
        return { reason: 'EtcdRefused', message: 'invalid downgrade target version' };
      etcd.downgradeTo = step.action === 'enable' ? target : undefined;
      return undefined;
    }
    case 'RemoveMember': {
      const etcd = reachedCluster(w, decision);
      const members = etcd?.members.filter(({ id }) => id !== step.memberID) ?? [];
      if (etcd === undefined || etcd.leader === undefined || !keepsQuorum(w, etcd, members)) {
        return { reason: 'EtcdRefused', message: 'unhealthy cluster' };
      }
      etcd.members = members;
      appendEntry(w, etcd);
      return undefined;
    }
    case 'EndOperation': {
      for (const pod of step.pods) {
        deletePod(w, pod);
        yield;
      }
      for (const volume of step.volumes) {
        deleteVolume(w, volume);
        yield;
      }
      const member = w.members.find(({ name }) => name === step.target);
      if (member !== undefined && isEmptied(step)) {
        writeMember(w, member.uid, emptiedStatus(member, step.outcome, w.now));
        yield;
      }
      const after = classify(afterEnd(clusterState.observed, step));
      writeQuorum(w, decision, reported(decision, after, step.next === undefined ? {} : begun(w, after, step.next)));
      return undefined;
    }
    case 'WriteMetadata':
      for (const { uid, annotations, labels } of [...step.pods, ...step.volumes]) {
        const thing = [...w.pods, ...w.volumes].find((one) => one.uid === uid);
        const member = labels[LABELS.member];
        if (thing !== undefined && typeof member === 'string') thing.member = member;
        if (Object.keys(annotations).length === 0) continue;
        const written = (key: string): string => annotations[key] ?? '';
        if (thing !== undefined) thing.metadata = written(ANNOTATIONS.metadata);
        if (thing !== undefined && 'templateHash' in thing) {
          thing.templateHash = written(ANNOTATIONS.template);
          thing.restartHash = written(ANNOTATIONS.restart);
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
      w.givenUp = [...w.givenUp, step.clusterID];
      changeQuorum(w, decision, {
        operation: {
          id: draw(w, 'op'),
          kind: 'RecoverQuorum',
          target: step.target,
          step: step.stored === undefined ? 'fencing' : 'filling',
          since: new Date(w.now).toISOString(),
          incarnation: drawToken(w),
          recovery: recoveryBegun(step),
        },
      });
      return undefined;
    case 'Fence':
      for (const { uid } of step.pods) {
        const pod = w.pods.find((one) => one.uid === uid);
        if (pod !== undefined) pod.deleting = true;
        yield;
      }
      return undefined;
    case 'AdvanceRecovery': {
      const operation = clusterState.quorum?.status.operation;
      if (operation?.recovery === undefined) return undefined;
      const { revision } = step;
      changeQuorum(w, decision, {
        operation: {
          ...operation,
          step: step.to,
          recovery: {
            ...operation.recovery,
            ...(revision === undefined ? {} : { revision: String(revision) }),
            ...(step.to === 'fencing' ? { fencedSince: new Date(w.now).toISOString() } : {}),
          },
        },
      });
      return undefined;
    }
    case 'Seed':
      return yield* seedVolume(w, decision, step);
    case 'CompleteRecovery': {
      const { operation, recovered = [], loss, ...status } = clusterState.quorum?.status ?? {};
      const { survivors: _, snapshots: __, furthest: ___, ...rest } = status;
      if (operation?.recovery === undefined) return undefined;
      const entry = recoveryRecord(operation, operation.recovery, step, { now: w.now, lostAt: loss?.since });
      writeQuorum(w, decision, { ...rest, clusterID: step.clusterID, recovered: [...recovered, entry] });
      return undefined;
    }
    case 'AbandonRecovery': {
      for (const { uid } of step.pods) {
        const pod = w.pods.find((one) => one.uid === uid);
        if (pod !== undefined) pod.deleting = true;
        yield;
      }
      for (const volume of step.volumes) {
        deleteVolume(w, volume);
        yield;
      }
      const { operation, ...rest } = quorumStatus(decision)?.status ?? clusterState.quorum?.status ?? {};
      const member = w.members.find(({ name }) => name === operation?.target);
      if (member !== undefined && operation !== undefined) {
        const token = replacedIncarnation(operation);
        member.claimedPod = token === undefined ? undefined : incarnationName(member.name, token);
      }
      yield;
      w.givenUp = w.givenUp.filter((id) => id !== operation?.recovery?.clusterID);
      writeQuorum(w, decision, rest);
      return undefined;
    }
    case 'BeginRestore':
      changeQuorum(w, decision, {
        operation: {
          id: draw(w, 'op'),
          kind: 'Restore',
          target: step.target,
          step: 'filling',
          since: new Date(w.now).toISOString(),
          incarnation: drawToken(w),
          recovery: { source: step.uri, clusterID: '', revision: '0' },
        },
      });
      return undefined;
    case 'SeedFromSnapshot':
      return yield* seedVolume(w, decision, {
        ...step,
        source: { from: 'snapshot', location: step.location },
        bump: REVISION_BUMP,
      });
    case 'AdvanceRestore': {
      const operation = clusterState.quorum?.status.operation;
      if (operation?.recovery === undefined) return undefined;
      const recovery = { ...operation.recovery, revision: String(step.revision) };
      changeQuorum(w, decision, { operation: { ...operation, step: 'starting', recovery } });
      return undefined;
    }
    case 'CompleteRestore': {
      const { operation, ...rest } = clusterState.quorum?.status ?? {};
      if (operation?.recovery === undefined) return undefined;
      const { source: uri, revision: revisionBefore } = operation.recovery;
      const at = new Date(w.now).toISOString();
      const restored = { at, uri, revisionBefore, revisionAfter: String(step.revision) };
      writeQuorum(w, decision, { ...rest, clusterID: step.clusterID, restored });
      return undefined;
    }
    case 'AbandonRestore': {
      const operation = clusterState.quorum?.status.operation;
      if (operation !== undefined && operation.step !== 'abandoned' && !step.done) {
        changeQuorum(w, decision, { operation: { ...operation, step: 'abandoned' } });
        yield;
      }
      for (const { uid } of step.pods) {
        const pod = w.pods.find((one) => one.uid === uid);
        if (pod !== undefined) pod.deleting = true;
        yield;
      }
      for (const volume of step.volumes) {
        deleteVolume(w, volume);
        yield;
      }
      if (!step.done) return undefined;
      const member = w.members.find(({ name }) => name === operation?.target);
      if (member !== undefined) member.claimedPod = undefined;
      yield;
      const { operation: _gone, ...rest } = clusterState.quorum?.status ?? {};
      writeQuorum(w, decision, rest);
      return undefined;
    }
    case 'RetireLost':
      for (const volume of step.volumes) {
        deleteVolume(w, volume);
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
      changeQuorum(w, decision, {
        phase: 'Resuming',
        clusterID: step.clusterID,
        clusterUID: step.clusterUID,
        returning: { members: [...step.members], deletedAt: new Date(step.deletedAt).toISOString() },
      });
      return undefined;
    case 'TakeBack':
      for (const member of w.members) {
        const volume = w.retained.find(
          (one) => one.member === member.name && step.volumes.some(({ uid }) => uid === one.uid),
        );
        if (volume === undefined || member.deleting) continue;
        Object.assign(member, { finalized: true, claimedPod: volume.name, firstClusterUID: w.quorum?.controllerUID });
        yield;
      }
      for (const { uid } of step.volumes) {
        const clusterUID = w.quorum?.status.clusterUID;
        for (const { until: _, of: __, ...volume } of w.retained.filter((one) => one.uid === uid)) {
          w.volumes.push({ ...volume, clusterUID });
        }
        w.retained = w.retained.filter((one) => one.uid !== uid);
        yield;
      }
      changeQuorum(w, decision, { phase: 'Resuming', returning: undefined } as unknown as EtcdQuorumStatus);
      return undefined;
    case 'DeleteExpired':
      w.retained = w.retained.filter((volume) => !step.volumes.some(({ uid }) => uid === volume.uid));
      return undefined;
    case 'LetGo':
      for (const { uid } of step.members) {
        const member = w.members.find((one) => one.uid === uid);
        if (member === undefined) continue;
        member.finalized = false;
        if (member.deleting) w.members = w.members.filter((one) => one !== member);
        yield;
      }
      return undefined;
    case 'Teardown':
      for (const pod of step.pods) {
        deletePod(w, pod);
        yield;
      }
      for (const { uid, retain } of step.volumes) {
        const volume = w.volumes.find((one) => one.uid === uid);
        if (volume !== undefined && retain !== undefined) letGo(w, volume, retain);
        else if (volume !== undefined) deleteVolume(w, volume);
        yield;
      }
      if (step.budget !== undefined) w.budget = undefined;
      for (const { uid, behind } of step.release) {
        const member = w.members.find((one) => one.uid === uid);
        const left = [...w.pods, ...w.volumes].filter((thing) => thing.member === member?.name);
        if (member === undefined || !left.every((thing) => thing.deleting && behind.includes(thing.uid))) continue;
        member.finalized = false;
        if (member.deleting) w.members = w.members.filter((one) => one !== member);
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
    case 'FetchCertificates':
      throw new Violation(`${step.do}: TLS and passwords are not simulated`);
    default:
      return step satisfies never;
  }
}

const GATHER_MS = 5_000;
const isIdle = (step: Step): boolean => step.do === 'Wait' || step.do === 'AskHuman' || step.do === 'Settled';

function* record(w: Simulation, decision: Decision, fault: Cause | undefined): Generator<void, void> {
  const { clusterState } = decision;
  for (const slot of clusterState.slots) {
    const status = memberStatus(clusterState, slot);
    if (status === undefined) continue;
    writeMember(w, slot.member.uid, status);
    yield;
  }
  const due = quorumStatus(decision, fault);
  if (due === undefined || (!due.urgent && w.now % GATHER_MS !== 0)) return;
  writeQuorum(w, decision, due.status);
}

export type Pass = { readonly decision: Decision; readonly fault: Cause | undefined; readonly died: boolean };

/**
 * Plans and validates steps. Only the model checker substitutes another planner, to show that it detects broken rules.
 */
export type Planner = {
  readonly decide: (observed: Observed) => Decision;
  readonly veto: (...of: Parameters<typeof brokenInvariant>) => string | undefined;
};
export const REAL_PLANNER: Planner = { decide: plan, veto: brokenInvariant };

/**
 * Runs one reconcile, crashing after the given number of effects. `observed` may be stale, as with a lagging cache or a
 * previous leader.
 */
export const pass = (
  w: Simulation,
  life = Number.POSITIVE_INFINITY,
  observed: Observed = observe(w),
  planner: Planner = REAL_PLANNER,
): Pass => {
  const decision = planner.decide(observed);
  for (const { pod, identity } of decision.clusterState.occupied) {
    if (pod?.etcd.known === true && identity.is === 'proven') w.revisions[pod.name] = pod.etcd.value.revision;
  }
  const violation = planner.veto(decision.clusterState, decision.step);
  if (violation !== undefined) throw new Violation(`${decision.step.do} violates an invariant: ${violation}`);
  let left = life;
  const drain = <T>(effects: Generator<void, T>): { done: boolean; value: T | undefined } => {
    for (;;) {
      if (left <= 0) return { done: false, value: undefined };
      const { done, value } = effects.next();
      check(w);
      if (done === true) return { done: true, value };
      left -= 1;
    }
  };
  const acted = drain(act(w, decision));
  if (!acted.done) w.revisions = {};
  if (!acted.done) return { decision, fault: undefined, died: true };
  const fault = acted.value;
  if (isIdle(decision.step) || fault !== undefined) {
    if (!drain(record(w, decision, fault)).done) return { decision, fault, died: true };
  }
  if (isIdle(decision.step)) checkServing(w);
  return { decision, fault, died: false };
};

// Forbidden states

export const check = (w: Simulation): void => {
  const ours = w.etcd.filter(({ foreign }) => !foreign);
  const led = ours.filter((etcd) => hasQuorum(w, etcd));
  if (led.length > 1 && !w.slow)
    throw new Violation(`two clusters have a leader: ${led.map(({ id }) => id).join(', ')}`);
  const serving = new Set(w.served.filter((id) => !w.givenUp.includes(id)));
  if (serving.size > 1) throw new Violation(`two clusters accepted writes: ${w.served.join(', ')}`);
  for (const id of w.givenUp) {
    const etcd = w.etcd.find((one) => one.id === id);
    if (etcd !== undefined && serving.size > 0 && runningMembers(w, etcd).length > 0) {
      throw new Violation(`a member of ${id} is running alongside the cluster that replaced it`);
    }
  }
  for (const etcd of ours) {
    const learners = etcd.members.filter(({ isLearner }) => isLearner).length;
    if (learners > 1) throw new Violation(`${learners} learners`);
  }
  const tokens = new Set(
    w.pods
      .filter(({ config }) => setting(config, 'initial-cluster-state') === 'new')
      .map(({ config }) => setting(config, 'initial-cluster')),
  );
  if (tokens.size > 1 && !w.slow) throw new Violation('Pods of two attempts exist at the same time');
};

/** Throws if clients can reach a member with foreign data or an unlocked configuration once the controller is idle. */
const checkServing = (w: Simulation): void => {
  for (const pod of w.pods) {
    if (!pod.voterRole || !runs(pod) || pod.verified !== pod.container.id) continue;
    const disk = diskOf(w, pod);
    const etcd = w.etcd.find(({ id }) => id === disk?.clusterID);
    if (etcd?.foreign === true) throw new Violation(`${pod.name} serves foreign data`);
    if (!isLocked(pod.config)) throw new Violation(`${pod.name} serves without being locked`);
  }
};

// Running scenarios

/**
 * The entire state without clocks and counters. Two simulations with the same fingerprint behave identically from then
 * on.
 */
export const fingerprint = (w: Simulation): string =>
  JSON.stringify(
    {
      ...w,
      now: 0,
      writes: 0,
      draws: 0,
      revisions: 0,
      quorum: w.quorum === undefined ? undefined : { ...w.quorum, version: 0 },
      pods: w.pods.map((pod) => ({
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

export type Line = { readonly rule: string; readonly step: Step; readonly fault: Cause | undefined };

/**
 * Runs until the state stops changing. Kubernetes, Crossplane and etcd act only while the controller is idle. Throws a
 * {@link Violation} if the controller repeats a step that has no effect, or if the run does not terminate.
 */
export const run = (
  w: Simulation,
  options: { passes?: number; each?: (line: Line) => void; until?: (step: Step) => boolean } = {},
): Decision => {
  let quiet = 0;
  let repeated = 0;
  const recent: string[] = [];
  for (let i = 0; i < (options.passes ?? 400); i += 1) {
    const before = fingerprint(w);
    const { decision, fault } = pass(w);
    options.each?.({ rule: decision.rule, step: decision.step, fault });
    if (options.until?.(decision.step) === true) return decision;
    recent.push(`${decision.rule}: ${decision.step.do} ${decision.sketch}`);
    const changed = fingerprint(w) !== before;
    if (!isIdle(decision.step) && fault === undefined) {
      repeated = changed ? 0 : repeated + 1;
      if (repeated > 2) throw new Violation(`livelock: ${recent.slice(-3).join('\n')}`);
      continue;
    }
    turn(w);
    quiet = changed || fingerprint(w) !== before ? 0 : quiet + 1;
    if (quiet >= 6) return decision;
  }
  throw new Violation(`the run does not terminate:\n${recent.slice(-12).join('\n')}`);
};

// Scenario events

export const applyCluster = (w: Simulation, replicas = 3, shape: Partial<Shape> = {}): void => {
  if (w.etcdCluster !== undefined) {
    w.etcdCluster.replicas = replicas;
    w.etcdCluster.shape = { ...w.etcdCluster.shape, ...shape };
    return;
  }
  w.etcdCluster = {
    uid: draw(w, 'claim'),
    deleting: false,
    clusterID: undefined,
    replicas,
    shape: { ...SHAPE, ...shape },
    recovery: undefined,
  };
  // An EtcdCluster that finds orphaned members adopts their cluster. Any other starts a new one.
  if (!w.members.some(({ deleting, controllerUID }) => !deleting && controllerUID === undefined)) w.served = [];
};

/**
 * `swept`: the EtcdCluster is deleted with orphaning, but a late Crossplane reconcile restores the owner reference on
 * its composed objects.
 */
export const deleteEtcdCluster = (w: Simulation, how: 'background' | 'foreground' | 'orphan' | 'swept'): void => {
  if (w.etcdCluster === undefined) return;
  if (how === 'foreground') w.etcdCluster.deleting = true;
  if (how === 'background') w.etcdCluster = undefined;
  if (how !== 'orphan' && how !== 'swept') return;
  const { uid } = w.etcdCluster ?? { uid: '' };
  const composed = how === 'swept' ? [] : [...w.members, ...(w.quorum === undefined ? [] : [w.quorum])];
  for (const thing of [...w.pods, ...composed, ...(w.budget === undefined ? [] : [w.budget])]) {
    if (thing.controllerUID === uid) thing.controllerUID = undefined;
  }
  w.etcdCluster = undefined;
};

/** Starts a cluster that this operator did not create: a StatefulSet `mydb` of the given size. */
export const startOldCluster = (w: Simulation, size: number, version: string): void => {
  const id = hash(`old|${version}`);
  w.old = Array.from({ length: size }, (_, i) => `mydb-${i}`);
  const members = w.old.map(
    (name): EtcdMember => ({
      id: hash(name),
      name,
      peerURLs: [`http://${name}.mydb:2380`],
      clientURLs: [`http://${name}.mydb:2379`],
      isLearner: false,
    }),
  );
  w.etcd.push({
    id,
    members,
    revision: 100n,
    leader: undefined,
    foreign: false,
    served: true,
    minor: minorNumber(version),
    downgradeTo: undefined,
  });
  w.served = [id];
  for (const { id: memberID, name } of members) {
    w.pods.push({
      name,
      uid: draw(w, 'pod'),
      member: '',
      incarnation: '',
      deleting: false,
      phase: 'Running',
      createdAt: w.now,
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
        id: draw(w, 'containerd://c'),
        running: true,
        restarts: 0,
        failures: 0,
        startedAt: w.now,
        exit: undefined,
      },
      lost: false,
      unreachable: false,
      seed: undefined,
      mute: false,
      awaitsEntry: false,
    });
  }
  turnEtcd(w);
};

export const podOf = (w: Simulation, member: string): SimPod | undefined =>
  w.pods.filter((pod) => pod.member === member && !pod.deleting).at(-1);
export const volumeOf = (w: Simulation, member: string): SimVolume | undefined =>
  w.volumes.filter((volume) => volume.member === member && !volume.deleting).at(-1);

/** Stops the container so that the kubelet restarts it. The caller may change its disk in between. */
export const restartContainer = (w: Simulation, member: string): void => endContainer(podOf(w, member));

/**
 * Stops the container that uses the member's volume, even in a deleted Pod, so that data never changes under a running
 * etcd.
 */
export const endOnVolume = (w: Simulation, member: string): void => {
  const volume = volumeOf(w, member);
  endContainer(volume === undefined ? podOf(w, member) : w.pods.find(({ name }) => name === volume.name));
};

const endContainer = (pod: SimPod | undefined): void => {
  if (pod?.container.running !== true) return;
  // The container had been running for a long time, so the kubelet resets its back-off.
  pod.container.failures = 0;
  stopContainer(pod, { code: 137, message: '' });
};

/** Puts another cluster's data in the member's directory, as if the volume had been swapped. */
export const foreignDisk = (w: Simulation, member: string): void => {
  const volume = volumeOf(w, member);
  if (volume === undefined) return;
  const id = 'f00d';
  if (!w.etcd.some((etcd) => etcd.id === id)) {
    w.etcd.push({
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
      minor: minorNumber(SHAPE.version),
      downgradeTo: undefined,
      served: true,
    });
  }
  volume.disk = { directory: volume.name, clusterID: id, memberID: 'f1', revision: 1_000n };
};
