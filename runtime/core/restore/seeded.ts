/** Seeds a member's volume from a survivor or a stored snapshot, and then starts the member. */

import { incarnationName } from '../../../api/names.ts';
import { hasTrait } from '../../../api/reason-traits.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { EtcdMemberStatus } from '../../ports/etcd.ts';
import { wait } from '../cluster/hold.ts';
import type { HoldReason } from '../cluster/hold-reasons.ts';
import type { ObservedPod, ObservedVolume } from '../cluster/observed.ts';
import { named, RETRY_MS, STARTING_RECHECK_MS } from '../cluster/rule.ts';
import type { ClusterState, Slot } from '../cluster/state.ts';
import type { MemoryFill, ObjectName, Step } from '../cluster/steps.ts';
import { restartConfig } from '../pods/member-config.ts';
import { checkMemberSpecs, isTerminal, placement, wasBegun } from '../pods/member-predicates.ts';
import { isTerminatingOnUnavailableNode, type NodeLoss, seedNodeLoss } from '../repair/lost-nodes.ts';
import { describeSeedProblem, NO_REPORT, seedResult, setupProblem } from './seed-failures.ts';
import { readSeedReport, type SeedReport, seedPodName } from './seeding.ts';

/**
 * How long a failed seed Pod is kept before a retry. This lets the user read its logs, without adding much delay after
 * a transient disk or store error.
 */
const SEED_RETRY_MS = 30_000;
/** The retry delay for a bad snapshot, where a retry rarely helps and stores charge for every read. */
const BAD_SNAPSHOT_RETRY_MS = 600_000;

export type Seeded = { readonly slot: Slot; readonly incarnation: string };

/** The messages to report while the volume is seeded and its member starts. */
export type SeedMessages = {
  readonly reason: Extract<HoldReason, 'Restoring' | 'Recovering'>;
  readonly filling: string;
  readonly starting: string;
  /** What the user can do if seeding fails. */
  readonly failing?: string;
};

/** The Pods and volumes that were created for the seeded member. */
export const createdResources = ({ slot: { member }, incarnation }: Seeded) => {
  const own = [incarnationName(member.name, incarnation), seedPodName(member.name, incarnation)];
  return {
    pods: member.pods.filter(({ name }) => own.includes(name)),
    volumes: member.volumes.filter(({ name }) => own.includes(name)),
  };
};

export const findSeedPod = ({ slot: { member }, incarnation }: Seeded) =>
  member.pods.find(({ name }) => name === seedPodName(member.name, incarnation));

/**
 * Chooses the next step if a node becomes unavailable while a volume is being seeded or its member is starting there.
 */
export type NodeLossHandler = (loss: NodeLoss) => Step;

/** Waits until the node has been unavailable for long enough, and then takes `step`. */
export const restartAfterNodeLoss =
  (s: ClusterState, step: (why: string) => Step): NodeLossHandler =>
  ({ at, why, message: says, node }) =>
    at !== undefined && at <= s.observed.now ? step(why) : wait('NodeLost', says, RETRY_MS, omitUndefined({ node }));

export type Cleanup = {
  readonly pods: readonly ObjectName[];
  readonly volumes: readonly ObjectName[];
  /** True if all are gone, except those on an unavailable node. */
  readonly done: boolean;
};

/** What to delete next when cleaning up an abandoned attempt: Pods first, then volumes. */
export const nextToDelete = (pods: readonly ObservedPod[], volumes: readonly ObservedVolume[]): Cleanup => {
  const left = pods.filter((pod) => !isTerminatingOnUnavailableNode(pod));
  const gone = volumes.length === 0 || (left.length < pods.length && volumes.every(({ deleting }) => deleting));
  return {
    pods: left.filter(({ deleting }) => !deleting).map(named),
    volumes: left.length > 0 ? [] : volumes.filter(({ deleting }) => !deleting).map(named),
    done: left.length === 0 && gone,
  };
};

/**
 * Returns the seed Pod's report once it has succeeded, and the next step until then. The given step creates that Pod.
 */
export const awaitSeed = (
  s: ClusterState,
  of: Seeded,
  messages: SeedMessages,
  createSeedPod: Step,
  onLoss: NodeLossHandler,
): SeedReport | Step => {
  const seed = findSeedPod(of);
  const { member, wantsMemoryStorage } = of.slot;
  const own = incarnationName(member.name, of.incarnation);
  const volume = member.volumes.find(({ name }) => name === own);
  if (seed === undefined) {
    if (volume?.deleting === true) return wait(messages.reason, `waiting for volume ${own} to be deleted`, RETRY_MS);
    return checkMemberSpecs([of.slot]) ?? createSeedPod;
  }
  // Check the node even if the Pod has finished, because the seeded volume may be local to it.
  const loss = seedNodeLoss(s, seed, volume);
  if (loss !== undefined) return onLoss(loss);
  if (seed.deleting) return wait(messages.reason, `waiting for ${seed.name} to terminate`, RETRY_MS);
  // Kubernetes never starts such a Pod. The next attempt creates the volume again.
  if (!wantsMemoryStorage && !isTerminal(seed) && (volume === undefined || volume.deleting))
    return { do: 'DeletePods', reason: messages.reason, why: `volume ${own} was deleted`, pods: [named(seed)] };
  const result = seedResult(seed.seed, readSeedReport);
  if (result.report !== undefined) return result.report;
  const problem = result.problem ?? (seed.unschedulable === undefined ? undefined : setupProblem(seed.unschedulable));
  const hint = messages.failing === undefined ? '' : `; ${messages.failing}`;
  if (isTerminal(seed)) {
    const { reason } = problem ?? NO_REPORT;
    const requeueAfterMs = hasTrait(reason, 'badSnapshot') ? BAD_SNAPSHOT_RETRY_MS : SEED_RETRY_MS;
    const why = `Pod ${seed.name}: ${describeSeedProblem(problem ?? NO_REPORT)}${hint}`;
    // Folding an archive can take longer than the delay, which would leave no time to report the failure.
    return s.observed.now - (seed.seed?.failedAt ?? seed.createdAt) < requeueAfterMs
      ? wait(reason, why, RETRY_MS)
      : { do: 'DeletePods', reason, why, pods: [named(seed)] };
  }
  return problem === undefined
    ? wait(messages.reason, messages.filling, RETRY_MS)
    : wait(problem.reason, `Pod ${seed.name}: ${describeSeedProblem(problem)}${hint}`, RETRY_MS);
};

/**
 * Returns the member's etcd status once it runs on the seeded data and is the leader. Until then it returns the next
 * step, which is `lost` if the volume is gone. An in-memory member has no volume, so its own Pod restores the data from
 * `fill` and loses it on termination.
 */
export const awaitStart = (
  s: ClusterState,
  of: Seeded,
  messages: SeedMessages,
  lost: Step,
  onLoss: NodeLossHandler,
  fill?: MemoryFill,
): EtcdMemberStatus | Step => {
  const { slot, incarnation } = of;
  const { member, pod, volume } = slot;
  const seed = findSeedPod(of);
  const status = pod?.etcd.known === true && !pod.deleting ? pod.etcd.value : undefined;
  const isLeading = pod?.container.state === 'running' && status !== undefined && status.leaderId === status.memberId;
  const loss = isLeading ? undefined : seedNodeLoss(s, seed ?? pod, volume);
  if (loss !== undefined) return onLoss(loss);
  if (seed !== undefined) {
    return seed.deleting
      ? wait(messages.reason, `waiting for ${seed.name} to terminate`, RETRY_MS)
      : {
          do: 'DeletePods',
          reason: messages.reason,
          why: 'the seed Pod has finished',
          pods: [named(seed)],
        };
  }
  if (slot.wantsMemoryStorage) {
    if (pod === undefined ? wasBegun(slot, incarnation) : isTerminal(pod)) return lost;
  } else if (volume === undefined || volume.deleting) return lost;
  if (pod === undefined) {
    const config = restartConfig(s, slot, incarnation);
    const refused = checkMemberSpecs([slot]);
    if (refused !== undefined || config === undefined) {
      return refused ?? wait('VersionUnsupported', `etcd ${member.spec.version} is not supported`, RETRY_MS);
    }
    return {
      do: 'BringUp',
      why: messages.starting,
      placements: [placement(slot, incarnation, config, false, slot.wantsMemoryStorage ? fill : undefined)],
    };
  }
  if (pod.deleting) return wait(messages.reason, `waiting for ${pod.name} to terminate`, RETRY_MS);
  if (isTerminal(pod)) {
    return {
      do: 'DeletePods',
      reason: 'Restarting',
      why: 'etcd exited, so its Pod is being recreated on the same volume',
      pods: [named(pod)],
    };
  }
  const problem = pod.container.state === 'running' ? undefined : pod.seed?.problem;
  if (problem !== undefined) return wait(problem.reason, `Pod ${pod.name}: ${describeSeedProblem(problem)}`, RETRY_MS);
  return isLeading ? status : wait(messages.reason, messages.starting, STARTING_RECHECK_MS);
};
