/** The writes that the simulated steps share, as in runtime/controllers/writes.ts. */

import assert from 'node:assert/strict';
import type { EtcdMemberStatus } from '../../../api/generated/etcdmember.gen.ts';
import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import { incarnationName } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { QuorumChange } from '../../../runtime/controllers/writes.ts';
import type { ClusterState } from '../../../runtime/core/cluster/state.ts';
import { classify } from '../../../runtime/core/cluster/state.ts';
import type { ObjectName, Placement, Retention, StepOf } from '../../../runtime/core/cluster/steps.ts';
import { volumeRecord } from '../../../runtime/core/cluster/volume-record.ts';
import type { Decision } from '../../../runtime/core/plan.ts';
import { quorumStatus } from '../../../runtime/core/report/report.ts';
import type { Cause } from '../../../runtime/core/report/status-input.ts';
import { seedPodName } from '../../../runtime/core/restore/seeding.ts';
import { metadataRecord } from '../../../runtime/core/rollout/state/template-metadata.ts';
import { locationName } from '../../../runtime/core/store/stores.ts';
import { assertDataDeletable } from './forbidden-states.ts';
import { chooseNode } from './nodes.ts';
import { appliedMetadata, memberSpec } from './notation.ts';
import { nextID, type SimEtcd, type SimMember, type SimPod, type Simulation, type SimVolume } from './simulation.ts';
import { restored, storedAt } from './store.ts';

export const writeMember = (sim: Simulation, uid: string, status: EtcdMemberStatus): void => {
  const member = sim.members.find((member) => member.uid === uid);
  if (member === undefined) return;
  member.status = structuredClone(status);
  sim.writes.member[member.name] = (sim.writes.member[member.name] ?? 0) + 1;
};

/** The reconciles that have already written to the EtcdQuorum, whose later writes build on their first. */
const decisionsWriting = new WeakSet<Decision>();

/** Returns false if the API server rejects the write because the object has changed since this reconcile read it. */
export const writeQuorum = (sim: Simulation, decision: Decision, status: EtcdQuorumStatus): boolean => {
  if (sim.quorum === undefined || sim.quorum.uid !== decision.clusterState.quorum?.uid) return false;
  const { version } = decision.clusterState.quorum as unknown as { version: number };
  if (sim.quorum.version !== version && !decisionsWriting.has(decision)) return false;
  decisionsWriting.add(decision);
  sim.quorum.version += 1;
  sim.quorum.status = structuredClone(omitUndefined(status));
  sim.writes.quorum += 1;
  return true;
};

export const buildQuorumStatus = (decision: Decision, s: ClusterState, change: QuorumChange): EtcdQuorumStatus => {
  if (s.quorum === undefined) return omitUndefined(change);
  const quorum = { ...s.quorum, status: omitUndefined({ ...s.quorum.status, ...change }) };
  // The slots hold other members once a restore in place has ended, whether it completed or not.
  const isSwitched = s.quorum.status.operation?.kind === 'RestoreInPlace' && quorum.status.operation === undefined;
  const clusterState = isSwitched ? classify({ ...s.observed, quorum }) : { ...s, quorum };
  const report = quorumStatus({ ...decision, clusterState });
  return omitUndefined({ ...(report?.status ?? quorum.status), ...change });
};

export const changeQuorum = (sim: Simulation, decision: Decision, change: QuorumChange): boolean =>
  writeQuorum(sim, decision, buildQuorumStatus(decision, decision.clusterState, change));

/** The result of a step whose uncached read contradicts what the planner saw. */
export const postponed = (message: string): Cause => ({ reason: 'Restoring', message });

/** Raises the minimum revision that the volume's member must have at its next start. */
export const raiseFloor = (sim: Simulation, name: string): void => {
  const volume = sim.volumes.find((volume) => volume.name === name);
  const highest = sim.revisions[name];
  if (volume?.memberID === undefined || highest === undefined) return;
  if (volume.floor === undefined || highest > volume.floor) volume.floor = highest;
};

export const deletePod = (sim: Simulation, { uid }: ObjectName): void => {
  const pod = sim.pods.find((pod) => pod.uid === uid);
  if (pod === undefined) return;
  const volume = sim.volumes.find(({ name }) => name === pod.name);
  // Kubernetes deletes such a volume as soon as its Pod is gone.
  if (volume?.deleting === true || (pod.memory && pod.phase !== 'Failed'))
    assertDataDeletable(sim, volume ?? pod, `Pod ${pod.name}`);
  pod.deleting = true;
};

export const deleteVolume = (sim: Simulation, { uid }: ObjectName): void => {
  sim.early = sim.early.filter((volume) => volume.uid !== uid);
  const volume = sim.volumes.find((volume) => volume.uid === uid);
  if (volume === undefined) return;
  assertDataDeletable(sim, volume, `volume ${volume.name}`);
  volume.deleting = true;
};

export const retainVolume = (sim: Simulation, { uid }: ObjectName, { until, of }: Partial<Retention> = {}): void => {
  sim.retained.push(...sim.volumes.filter((volume) => volume.uid === uid).map((volume) => ({ ...volume, until, of })));
  sim.volumes = sim.volumes.filter((volume) => volume.uid !== uid);
};

export const newVolume = (
  sim: Simulation,
  { clusterState }: Decision,
  member: SimMember,
  incarnation: string,
): SimVolume => ({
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

export const newPod = (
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
  metadata: metadataRecord(spec.template.metadata),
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

export const REJECTED_LABEL = 'the label is not allowed';

export const hasRejectedLabel = (labels: object | undefined): boolean =>
  Object.values(labels ?? {}).includes('rejected');

export function* bringUp(
  sim: Simulation,
  decision: Decision,
  placement: Placement,
): Generator<void, Cause | undefined> {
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
    sim.volumes.push(...sim.early.filter((volume) => volume.name === name));
    sim.early = sim.early.filter((volume) => volume.name !== name);
    yield;
  }
  const memory = member.shape.medium === 'Memory';
  const { spec } = decision.clusterState.slots.find((slot) => slot.member.uid === member.uid)?.member ?? assert.fail();
  const rejection = hasRejectedLabel(spec.template.metadata.labels) ? REJECTED_LABEL : sim.podRejection;
  if (rejection !== undefined || sim.namespaceTerminating) {
    if (placement.createVolume || memory) member.recordedPod = undefined;
    return { reason: 'PodRefused', message: rejection ?? 'the namespace is being terminated' };
  }
  if (placement.createVolume && !sim.volumes.some((volume) => volume.name === name)) {
    sim.volumes.push(newVolume(sim, decision, member, placement.incarnation));
    yield;
  }
  if (!sim.pods.some((pod) => pod.name === name)) {
    const pod = newPod(sim, decision, member, placement.incarnation, placement.config);
    const volume = sim.volumes.find((volume) => volume.name === name);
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

/** `beside` is the token of a member that keeps running in the slot. */
export function* seedVolume(
  sim: Simulation,
  decision: Decision,
  step: Pick<StepOf<'Seed'>, 'member' | 'incarnation' | 'source' | 'clusterToken' | 'bump'>,
  beside?: string,
): Generator<void, Cause | undefined> {
  const member = sim.members.find(({ uid }) => uid === step.member.uid);
  if (member === undefined) return undefined;
  const name = incarnationName(member.name, step.incarnation);
  const memory = member.shape.medium === 'Memory';
  member.hasFinalizer = true;
  member.recordedPod = memory ? undefined : incarnationName(member.name, beside ?? step.incarnation);
  yield;
  if (sim.podRejection !== undefined) return { reason: 'PodRefused', message: sim.podRejection };
  if (!memory && !sim.volumes.some((volume) => volume.name === name)) {
    sim.volumes.push(newVolume(sim, decision, member, step.incarnation));
    yield;
  }
  const pod = seedPodName(member.name, step.incarnation);
  if (sim.pods.some((existing) => existing.name === pod)) return undefined;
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
export const reachedCluster = (sim: Simulation, decision: Decision): SimEtcd | undefined =>
  sim.etcd.find(({ id }) => id === decision.clusterState.clusterID && !sim.unreadable.etcd);
