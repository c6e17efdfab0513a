/** Seeds a member's volume from a survivor or a stored snapshot, and then starts the member. */

import { incarnationName } from '../../../api/names.ts';
import { present } from '../../../api/present.ts';
import type { Reason } from '../../../api/reasons.ts';
import type { EtcdMemberStatus } from '../../ports/etcd.ts';
import type { ObservedPod, ObservedVolume } from '../cluster/observed.ts';
import { named, RETRY_MS, STARTING_RECHECK_MS, wait } from '../cluster/rule.ts';
import type { ClusterState, Slot } from '../cluster/state.ts';
import type { MemoryFill, ObjectName, Step } from '../cluster/steps.ts';
import { settledConfig } from '../pods/member-config.ts';
import { isTerminal, placement, refusedSpec, wasBegun } from '../pods/member-predicates.ts';
import { fillingLoss, isLeftBehind, type NodeLoss } from '../repair/lost-nodes.ts';
import { seedFailure } from './seed-failures.ts';
import { type SeedReport, seedPodName, seedReport } from './seeding.ts';

/**
 * How long a failed seed Pod is kept before a retry. This lets the user read its logs, without adding much delay after
 * a transient disk or store error.
 */
const SEED_AGAIN_MS = 30_000;
/** The retry delay for a bad snapshot, where a retry rarely helps and stores charge for every read. */
const DAMAGED_AGAIN_MS = 600_000;
const WRONG: readonly Reason[] = ['SnapshotDamaged', 'SnapshotNotEncrypted'];

export type Seeded = { readonly slot: Slot; readonly incarnation: string };

/** The messages to report while the volume is seeded and its member starts. */
export type SeedWords = {
  readonly reason: Reason;
  readonly filling: string;
  readonly starting: string;
  /** What the user can do if seeding fails. */
  readonly failing?: string;
};

const seedOf = ({ slot: { member }, incarnation }: Seeded) =>
  member.pods.find(({ name }) => name === seedPodName(member.name, incarnation));

/**
 * Chooses the next step if a node becomes unavailable while a volume is being seeded or its member is starting there.
 */
export type OnLoss = (loss: NodeLoss) => Step;

/** Waits until the node has been unavailable for long enough, and then takes `step`. */
export const beginAgain =
  (s: ClusterState, step: (why: string) => Step): OnLoss =>
  ({ at, why, says, node }) =>
    at !== undefined && at <= s.observed.now ? step(why) : wait('NodeLost', says, RETRY_MS, present({ node }));

export type Remains = {
  readonly pods: readonly ObjectName[];
  readonly volumes: readonly ObjectName[];
  /** True if all are gone, except those on an unavailable node. */
  readonly done: boolean;
};

/** What to delete next when cleaning up an abandoned attempt: Pods first, then volumes. */
export const nextToDelete = (pods: readonly ObservedPod[], volumes: readonly ObservedVolume[]): Remains => {
  const left = pods.filter((pod) => !isLeftBehind(pod));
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
export const filled = (
  s: ClusterState,
  of: Seeded,
  words: SeedWords,
  make: Step,
  onLoss: OnLoss,
): SeedReport | Step => {
  const seed = seedOf(of);
  if (seed === undefined) return refusedSpec([of.slot]) ?? make;
  const { member } = of.slot;
  const own = incarnationName(member.name, of.incarnation);
  const volume = member.volumes.find(({ name }) => name === own);
  // Check the node even if the Pod has finished, because the seeded volume may be local to it.
  const loss = fillingLoss(s, seed, volume);
  if (loss !== undefined) return onLoss(loss);
  if (seed.deleting) return wait(words.reason, `waiting for ${seed.name} to terminate`, RETRY_MS);
  const report = seed.seed?.report === undefined ? undefined : seedReport(seed.seed.report);
  if (seed.seed?.state === 'succeeded' && report !== undefined) return report;
  const trouble = seed.seed?.trouble ?? seed.unschedulable;
  const way = words.failing === undefined ? '' : `; ${words.failing}`;
  if (isTerminal(seed)) {
    const reason = seedFailure(trouble);
    const requeueAfterMs = WRONG.includes(reason) ? DAMAGED_AGAIN_MS : SEED_AGAIN_MS;
    const why = `Pod ${seed.name}: ${trouble ?? 'terminated without a report'}${way}`;
    return s.observed.now - seed.createdAt < requeueAfterMs
      ? wait(reason, why, RETRY_MS)
      : { do: 'DeletePods', reason, why, pods: [named(seed)] };
  }
  return trouble === undefined
    ? wait(words.reason, words.filling, RETRY_MS)
    : wait(seedFailure(trouble), `Pod ${seed.name}: ${trouble}${way}`, RETRY_MS);
};

/**
 * Returns the member's etcd status once it runs on the seeded data and is the leader. Until then it returns the next
 * step, which is `lost` if the volume is gone. An in-memory member has no volume, so its own Pod restores the data from
 * `fill` and loses it on termination.
 */
export const started = (
  s: ClusterState,
  of: Seeded,
  words: SeedWords,
  lost: Step,
  onLoss: OnLoss,
  fill?: MemoryFill,
): EtcdMemberStatus | Step => {
  const { slot, incarnation } = of;
  const { member, pod, volume } = slot;
  const seed = seedOf(of);
  const answer = pod?.etcd.known === true && !pod.deleting ? pod.etcd.value : undefined;
  const leads = pod?.container.state === 'running' && answer !== undefined && answer.leaderId === answer.memberId;
  const loss = leads ? undefined : fillingLoss(s, seed ?? pod, volume);
  if (loss !== undefined) return onLoss(loss);
  if (seed !== undefined) {
    return seed.deleting
      ? wait(words.reason, `waiting for ${seed.name} to terminate`, RETRY_MS)
      : {
          do: 'DeletePods',
          reason: words.reason,
          why: 'the seed Pod has finished',
          pods: [named(seed)],
        };
  }
  if (slot.memory) {
    if (pod === undefined ? wasBegun(slot, incarnation) : isTerminal(pod)) return lost;
  } else if (volume === undefined || volume.deleting) return lost;
  if (pod === undefined) {
    const config = settledConfig(s, slot, incarnation);
    const refused = refusedSpec([slot]);
    if (refused !== undefined || config === undefined) {
      return refused ?? wait('VersionUnsupported', `etcd ${member.spec.version} is not supported`, RETRY_MS);
    }
    return {
      do: 'BringUp',
      why: words.starting,
      places: [placement(slot, incarnation, config, false, slot.memory ? fill : undefined)],
    };
  }
  if (pod.deleting) return wait(words.reason, `waiting for ${pod.name} to terminate`, RETRY_MS);
  if (isTerminal(pod)) {
    return {
      do: 'DeletePods',
      reason: 'Restarting',
      why: 'etcd exited, so its Pod is being recreated on the same volume',
      pods: [named(pod)],
    };
  }
  const trouble = pod.container.state === 'running' ? undefined : pod.seed?.trouble;
  if (trouble !== undefined) return wait(seedFailure(trouble), `Pod ${pod.name}: ${trouble}`, RETRY_MS);
  return leads ? answer : wait(words.reason, words.starting, STARTING_RECHECK_MS);
};
