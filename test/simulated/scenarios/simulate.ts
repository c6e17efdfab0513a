/**
 * Simulates a small cluster for the planner: an API server without latency, kubelets, Crossplane with our function, and
 * etcd. The etcd model covers only what the planner depends on: the data that each member starts with, the member list
 * and the leader.
 *
 * The planner and the status reporting are the production code. Steps are simulated one effect at a time so that the
 * controller can crash between any two, and forbidden-states.ts tests for forbidden states after each effect.
 */

import type { EtcdMember as EtcdMemberObject, EtcdMemberSpec } from '../../../api/generated/etcdmember.gen.ts';
import type { EtcdQuorumSpec, EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import {
  ANNOTATIONS,
  clientURL,
  incarnationName,
  LABELS,
  memberName,
  parseOrdinal,
  peerURL,
} from '../../../api/names.ts';
import type { RetainedVolume } from '../../../api/retained-volume.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { acceptSpec } from '../../../functions/composing/accepted.ts';
import type { Cluster as FunctionCluster } from '../../../functions/composing/cluster.ts';
import { QUORUM_KEY } from '../../../functions/composing/cluster-state.ts';
import type { RunFunctionRequest } from '../../../functions/composing/protocol.ts';
import { memberKey, ordinalsWithStandIn } from '../../../functions/composing/slots.ts';
import { mustReadEtcdCluster } from '../../../runtime/controllers/observe/etcd-cluster.ts';
import type { Fact } from '../../../runtime/core/cluster/fact.ts';
import { known, unknown } from '../../../runtime/core/cluster/fact.ts';
import type {
  Observed,
  ObservedForeign,
  ObservedPod,
  ObservedSeed,
  ObservedVolume,
} from '../../../runtime/core/cluster/observed.ts';
import { replacedIncarnation } from '../../../runtime/core/cluster/seeding-view.ts';
import { type ClusterState, classify } from '../../../runtime/core/cluster/state.ts';
import type { BeginOperation, Step } from '../../../runtime/core/cluster/steps.ts';
import { findUnknownMembers, listedIncarnation } from '../../../runtime/core/cluster/unknown-members.ts';
import { volumeRecord } from '../../../runtime/core/cluster/volume-record.ts';
import type { Attempts, Refused } from '../../../runtime/core/evaluate.ts';
import { withOutcome } from '../../../runtime/core/evaluate.ts';
import { findViolation } from '../../../runtime/core/invariants.ts';
import { emptiedStatus, isEmptied, observedAfterEnd } from '../../../runtime/core/members/end-operation.ts';
import { type Decision, plan, planAgain } from '../../../runtime/core/plan.ts';
import { hasPodOrVolume } from '../../../runtime/core/pods/member-predicates.ts';
import { buildRecoveryOperation, recoveryRecord } from '../../../runtime/core/quorum-loss/recovery-record.ts';
import { withRepair } from '../../../runtime/core/repair/repair-budget.ts';
import { memberStatus } from '../../../runtime/core/report/member-report.ts';
import { quorumStatus } from '../../../runtime/core/report/report.ts';
import type { Cause } from '../../../runtime/core/report/status-input.ts';
import { stepProblem } from '../../../runtime/core/restore/seed-failures.fixture.ts';
import { mayHaveOldMembers } from '../../../runtime/core/takeover/state/old-members.ts';
import type { EtcdMember, EtcdMembership } from '../../../runtime/ports/etcd.ts';
import { executeBackupStep, observedSearchPod, runSearchPods, turnArchiver } from './backups.ts';
import {
  bringUp,
  buildQuorumStatus,
  changeQuorum,
  deletePod,
  deleteVolume,
  hasRejectedLabel,
  newVolume,
  postponed,
  REJECTED_LABEL,
  raiseFloor,
  reachedCluster,
  retainVolume,
  seedVolume,
  writeMember,
  writeQuorum,
} from './effects.ts';
import {
  assertArchiveClosed,
  assertExpired,
  assertNotRetained,
  assertSafeState,
  assertSpreadKept,
  assertWritable,
  checkServing,
} from './forbidden-states.ts';
import {
  AGENT_IMAGE,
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
import { executeRestoreStep, observedRestore, turnRestores } from './restore-in-place.ts';
import {
  CRASHING,
  type Disk,
  diskOf,
  type Exit,
  hash,
  hasQuorum,
  isRunning,
  minorNumber,
  nextID,
  nextToken,
  podOf,
  runningMembers,
  type SimEtcd,
  type SimEtcdCluster,
  type SimMember,
  type SimPod,
  type Simulation,
  type SimVolume,
  setting,
  Violation,
  volumeOf,
  votersOf,
} from './simulation.ts';
import { STEP_COVERAGE, type UnexploredStep } from './step-coverage.ts';
import { observedArchive, observedSnapshot, restored, storedAt } from './store.ts';

// etcd

const peersOf = (config: string): { name: string; url: string }[] =>
  setting(config, 'initial-cluster')
    .split(',')
    .filter((peer) => peer !== '')
    .map((peer) => {
      const at = peer.indexOf('=');
      return { name: peer.slice(0, at), url: peer.slice(at + 1) };
    });

const setDisk = (sim: Simulation, pod: SimPod, disk: Disk): void => {
  if (pod.memory) pod.disk = disk;
  const volume = sim.volumes.find(({ name }) => name === pod.name);
  if (!pod.memory && volume !== undefined) volume.disk = disk;
};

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
export const turnEtcd = (sim: Simulation, writes = 1n): void => {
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
    const clients = etcd.blocked !== true && present.some(({ pod }) => pod.voterRole && pod.ready && !pod.deleting);
    if (clients) assertWritable(sim, etcd);
    if (clients && !etcd.served && !etcd.foreign) {
      etcd.served = true;
      sim.served = [...sim.served, etcd.id];
    }
    const taking = alive.filter(({ pod }) => pod.lagging !== true).length;
    if (clients && !sim.quiet && taking > votersOf(etcd).length / 2) {
      etcd.revision += writes;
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
    pod.ready = isRunning(pod) && voter && etcd?.leader !== undefined && pod.cut !== true && etcd.blocked !== true;
  }
};

// Kubernetes

const stopContainer = (pod: SimPod, exit: Exit | undefined): void => {
  pod.container.running = false;
  pod.container.failures += 1;
  pod.container.exit = exit;
  pod.ready = false;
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
  const busy = sim.pods.find((pod) => isRunning(pod) && pod.seed === undefined && diskOf(sim, pod)?.clusterID === lost);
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
  runSearchPods(sim);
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
  else sim.members = sim.members.filter((other) => other !== member);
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
    ...omitUndefined({ recovery: etcdCluster.recovery, takeover: etcdCluster.takeover, backup: etcdCluster.backup }),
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
    [...(sim.quorum.status.returning?.members ?? []), ...(sim.quorum.status.missingMembers ?? [])].map(
      (name) => parseOrdinal(CLUSTER, name) ?? -1,
    ),
    sim.quorum.status,
  );
  for (const ordinal of wanted) {
    const name = memberName(CLUSTER, ordinal);
    const member = sim.members.find((member) => member.name === name);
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
  turnArchiver(sim);
  turnRestores(sim);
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
          keys: '1',
          clusterID: pod.seed?.source === sim.archived?.name ? sim.archived?.clusterID : undefined,
        }),
  problem: pod.phase === 'Failed' ? stepProblem(sim.seedError ?? 'copy ended with 1: no database of etcd') : undefined,
});

const isSchedulable = (sim: Simulation, pod: SimPod): boolean =>
  (sim.unschedulable ?? sim.unprovisioned) === undefined &&
  sim.volumes.some(({ name, deleting }) => name === pod.name && !deleting);

const NOTICED_AFTER_MS = 3_600_000;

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
    ...(pod.lost && pod.noticed === true ? { host: { is: 'notReady', since: START - NOTICED_AFTER_MS } } : {}),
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
          : known({
              ...omitUndefined({ writesBlocked: etcd.blocked }),
              ...buildEtcdStatus({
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
            }),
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
  ...(volume.recreated === true ? { unserved: 'recreated' } : {}),
  stoppedAt: volume.stoppedAt,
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

const observedRetained = ({ name, uid, member, until, of, floor }: Simulation['retained'][number]): RetainedVolume => ({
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
    agentImage: AGENT_IMAGE,
    places: sim.nodes.map((node) => ({ node, available: true })),
    snapshots: sim.stored.map(observedSnapshot),
    ...omitUndefined({ archive: observedArchive(sim) }),
    ...(sim.quorum?.spec.backup === undefined ? {} : { searchPods: known(sim.searchPods.map(observedSearchPod)) }),
    ...(sim.restores.length === 0 ? {} : { restores: sim.restores.map((restore) => observedRestore(sim, restore)) }),
    ...lastSeenIn(sim),
  };
};

const lastSeenIn = (sim: Simulation): Pick<Observed, 'lastSeen'> => {
  const [revision] = Object.values(sim.revisions).toSorted((a, b) => (a < b ? 1 : -1));
  const clusterID = sim.quorum?.status.clusterID ?? '';
  return revision === undefined ? {} : { lastSeen: { clusterID, revision, at: sim.now } };
};

/** The controller's view. In steady state it does not read the EtcdCluster or the namespace, so both are unknown. */
const observeCertificates = ({ members }: Simulation): Pick<Observed, 'certificates'> =>
  members.some(({ shape }) => shape.missingSecret === true)
    ? { certificates: [{ role: 'peer', secretName: 'missing', secret: known(undefined), inUse: known(undefined) }] }
    : {};

export const observe = (sim: Simulation): Observed => {
  const observed = { ...withUnknownMembers(sim, observedContext(sim)), ...observeCertificates(sim) };
  return mustReadEtcdCluster(observed)
    ? observed
    : {
        ...observed,
        etcdCluster: unknown('not read in this reconcile'),
        namespaceTerminating: unknown('not read in this reconcile'),
      };
};

// Step execution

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
        const slot = clusterState.slots.find((slot) => slot.member.uid === member.uid);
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
        const pod = sim.pods.find((pod) => pod.uid === uid);
        if (pod !== undefined) pod.config = config;
        yield;
      }
      return undefined;
    case 'OpenToClients':
      for (const { uid, container, clusterID, memberID, revision, volume: name } of step.pods) {
        const volume = sim.volumes.find((volume) => volume.name === name);
        if (volume !== undefined) {
          volume.clusterID = clusterID;
          volume.memberID = memberID;
          volume.recreated = undefined;
          volume.stoppedAt = undefined;
          volume.floor = volume.floor !== undefined && volume.floor > revision ? volume.floor : revision;
          yield;
        }
        const pod = sim.pods.find((pod) => pod.uid === uid);
        if (pod !== undefined) {
          pod.voterRole = true;
          pod.verified = container;
        }
        yield;
      }
      return undefined;
    case 'CloseToClients':
      for (const { uid } of step.pods) {
        const pod = sim.pods.find((pod) => pod.uid === uid);
        if (pod !== undefined) {
          pod.voterRole = false;
          pod.verified = undefined;
          raiseFloor(sim, pod.name);
        }
        yield;
      }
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
      if (step.reason === 'Paused') assertArchiveClosed(sim);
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
      const status = omitUndefined({ ...clusterState.quorum.status, [step.field]: step.trial });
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
      if (step.pods.some(({ labels }) => hasRejectedLabel(labels)))
        return { reason: 'WriteRefused', message: REJECTED_LABEL };
      for (const { uid, annotations, labels } of [...step.pods, ...step.volumes]) {
        const object = [...sim.pods, ...sim.volumes].find((object) => object.uid === uid);
        const member = labels[LABELS.member];
        if (object !== undefined && typeof member === 'string') object.member = member;
        if (object !== undefined && ANNOTATIONS.stoppedAt in annotations)
          Object.assign(object, { stoppedAt: annotations[ANNOTATIONS.stoppedAt] ?? undefined });
        if (!(ANNOTATIONS.metadata in annotations)) continue;
        const written = (key: string): string => annotations[key] ?? '';
        if (object !== undefined) object.metadata = written(ANNOTATIONS.metadata);
        if (object !== undefined && 'templateHash' in object) {
          object.templateHash = written(ANNOTATIONS.template);
          object.restartHash = written(ANNOTATIONS.restart);
        }
        yield;
      }
      return undefined;
    case 'BeginRecovery': {
      const isBegun = changeQuorum(sim, decision, {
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
      if (isBegun) sim.abandoned = [...sim.abandoned, step.clusterID];
      return undefined;
    }
    case 'Fence':
      for (const { uid } of step.pods) {
        const pod = sim.pods.find((pod) => pod.uid === uid);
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
        const pod = sim.pods.find((pod) => pod.uid === uid);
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
          recovery: { source: step.uri, clusterID: '', revision: '0', bump: String(step.bump) },
        },
      });
      return undefined;
    case 'SeedFromSnapshot':
      return yield* seedVolume(sim, decision, {
        ...step,
        source: { from: 'snapshot', location: step.location },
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
        if (!changeQuorum(sim, decision, { operation: { ...operation, step: 'abandoned' } })) return undefined;
        yield;
      }
      for (const { uid } of step.pods) {
        const pod = sim.pods.find((pod) => pod.uid === uid);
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
    case 'RetireLost': {
      const replaced = sim.volumes.filter((volume) => step.volumes.some(({ uid }) => uid === volume.uid));
      // Only a stale cache can have missed such an EtcdRestore, and the controller reads them again.
      const missed = sim.restores.filter(
        ({ uid }) => !clusterState.observed.restores?.some((restore) => restore.uid === uid),
      );
      if (missed.some(({ clusterID }) => replaced.some((volume) => volume.clusterID === clusterID)))
        return postponed('an EtcdRestore still refers to the replaced volumes');
      for (const volume of step.volumes) {
        if (volume.retain) retainVolume(sim, volume);
        else deleteVolume(sim, volume);
        yield;
      }
      return undefined;
    }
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
      return yield* executeRestoreStep(sim, decision, step);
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
          (volume) => volume.member === member.name && step.volumes.some(({ uid }) => uid === volume.uid),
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
        for (const { until: _, of: __, ...volume } of sim.retained.filter((retained) => retained.uid === uid)) {
          sim.volumes.push({ ...volume, clusterUID, stoppedAt: new Date(sim.now).toISOString() });
        }
        sim.retained = sim.retained.filter((volume) => volume.uid !== uid);
        yield;
      }
      changeQuorum(sim, decision, { phase: 'Resuming', returning: undefined });
      return undefined;
    case 'DeleteExpired': {
      const expired = sim.retained.filter((volume) => step.volumes.some(({ uid }) => uid === volume.uid));
      for (const volume of expired) assertExpired(sim, volume);
      sim.retained = sim.retained.filter((volume) => !expired.includes(volume));
      return undefined;
    }
    case 'LetGo':
      for (const { uid } of step.members) {
        const member = sim.members.find((member) => member.uid === uid);
        if (member === undefined) continue;
        member.hasFinalizer = false;
        if (member.deleting) sim.members = sim.members.filter((other) => other !== member);
        yield;
      }
      return undefined;
    case 'Teardown':
      for (const pod of step.pods) {
        deletePod(sim, pod);
        yield;
      }
      for (const { uid, retain } of step.volumes) {
        const volume = sim.volumes.find((volume) => volume.uid === uid);
        if (volume !== undefined && retain !== undefined) retainVolume(sim, volume, retain);
        else if (volume !== undefined) {
          if (step.of === 'cluster') assertNotRetained(sim, volume);
          deleteVolume(sim, volume);
        }
        yield;
      }
      if (step.budget !== undefined) sim.budget = undefined;
      for (const { uid, behind } of step.release) {
        const member = sim.members.find((member) => member.uid === uid);
        const left = [...sim.pods, ...sim.volumes].filter((object) => object.member === member?.name);
        if (member === undefined || !left.every((object) => object.deleting && behind.includes(object.uid))) continue;
        member.hasFinalizer = false;
        if (member.deleting) sim.members = sim.members.filter((other) => other !== member);
        yield;
      }
      return undefined;
    case 'StartSearch':
    case 'EndSearch':
    case 'BlockWrites':
    case 'UnblockWrites':
      return yield* executeBackupStep(sim, decision, step);
    default:
      throw new Violation(`${step.do} is not simulated: ${STEP_COVERAGE[step.do satisfies UnexploredStep]}`);
  }
}

const GATHER_MS = 5_000;
const isIdle = (step: Step): boolean => step.do === 'Wait' || step.do === 'AskHuman' || step.do === 'Settled';

function* record(sim: Simulation, decision: Decision): Generator<void, void> {
  const { clusterState } = decision;
  for (const slot of clusterState.slots) {
    const status = memberStatus(clusterState, slot);
    if (status === undefined) continue;
    writeMember(sim, slot.member.uid, status);
    yield;
  }
  const due = quorumStatus(decision);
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
  readonly decide: (observed: Observed, attempts: Attempts) => Decision;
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
  const decision = planner.decide(observed, { setbacks: sim.setbacks });
  for (const { pod, identity } of decision.clusterState.occupied) {
    if (pod?.etcd.known === true && identity.is === 'verified') sim.revisions[pod.name] = pod.etcd.value.revision;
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
  if (!acted.done) Object.assign(sim, { revisions: {}, setbacks: [] });
  if (!acted.done) return { decision, stepError: undefined, crashed: true };
  const stepError = acted.value;
  sim.setbacks = withOutcome(decision, stepError && { do: decision.step.do, refusal: stepError as Refused });
  const reported = stepError === undefined ? decision : planAgain(decision, sim.setbacks);
  if (isIdle(reported.step) || (stepError !== undefined && reported.isRetry === true)) {
    if (!drain(record(sim, reported)).done) return { decision, stepError, crashed: true };
  }
  if (isIdle(decision.step)) checkServing(sim);
  return { decision, stepError, crashed: false };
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
      archived: sim.archived?.isClosed,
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
