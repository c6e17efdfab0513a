/** Starts a member whose volume the runtime fills first, from a survivor or from a stored snapshot. */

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
 * How long a failed Pod stays before the next try. A person can read its logs, and a short fault of a disk or store delays
 * little.
 */
const SEED_AGAIN_MS = 30_000;
/** The same for a wrong snapshot. Another try hardly helps then, and stores charge for each read. */
const DAMAGED_AGAIN_MS = 600_000;
const WRONG: readonly Reason[] = ['SnapshotDamaged', 'SnapshotNotEncrypted'];

export type Seeded = { readonly slot: Slot; readonly incarnation: string };

/** The messages while a volume is filled and its member starts. */
export type SeedWords = {
  readonly reason: Reason;
  readonly filling: string;
  readonly starting: string;
  /** What a person can do if it fails. */
  readonly failing?: string;
};

const seedOf = ({ slot: { member }, incarnation }: Seeded) =>
  member.pods.find(({ name }) => name === seedPodName(member.name, incarnation));

/** Decides the next step if a node becomes unavailable while a volume is filled there, or while its member starts there. */
export type OnLoss = (loss: NodeLoss) => Step;

/** Takes `step` once the node has been unavailable for long enough, and waits until then. */
export const beginAgain =
  (s: ClusterState, step: (why: string) => Step): OnLoss =>
  ({ at, why, says, node }) =>
    at !== undefined && at <= s.observed.now ? step(why) : wait('NodeLost', says, RETRY_MS, present({ node }));

export type Remains = {
  readonly pods: readonly ObjectName[];
  readonly volumes: readonly ObjectName[];
  /** True if all are gone, except those whose node is unavailable. */
  readonly done: boolean;
};

/** What to delete next after something was given up: first the Pods, then the volumes. */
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
 * Returns the report of the Pod that has filled the volume, or the next step until there is one. The step `make` makes that
 * Pod.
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
  // Check the node even if the Pod has finished: the filled volume may be on that node.
  const loss = fillingLoss(s, seed, volume);
  if (loss !== undefined) return onLoss(loss);
  if (seed.deleting) return wait(words.reason, `waiting for the end of ${seed.name}`, RETRY_MS);
  const report = seed.seed?.report === undefined ? undefined : seedReport(seed.seed.report);
  if (seed.seed?.state === 'succeeded' && report !== undefined) return report;
  const trouble = seed.seed?.trouble ?? seed.unschedulable;
  const way = words.failing === undefined ? '' : `; ${words.failing}`;
  if (isTerminal(seed)) {
    const reason = seedFailure(trouble);
    const requeueAfterMs = WRONG.includes(reason) ? DAMAGED_AGAIN_MS : SEED_AGAIN_MS;
    const why = `Pod ${seed.name}: ${trouble ?? 'the Pod ended without a report'}${way}`;
    return s.observed.now - seed.createdAt < requeueAfterMs
      ? wait(reason, why, RETRY_MS)
      : { do: 'DeletePods', reason, why, pods: [named(seed)] };
  }
  return trouble === undefined
    ? wait(words.reason, words.filling, RETRY_MS)
    : wait(seedFailure(trouble), `Pod ${seed.name}: ${trouble}${way}`, RETRY_MS);
};

/**
 * Returns the member's answer once it runs on the filled data and leads its cluster. Until then, returns the next step, which
 * is `lost` if its volume is gone. A member in memory has no volume: its own Pod fills its data from `fill`, and loses it when
 * it ends.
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
      ? wait(words.reason, `waiting for the end of ${seed.name}`, RETRY_MS)
      : {
          do: 'DeletePods',
          reason: words.reason,
          why: 'the Pod that prepared the data has finished',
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
  if (pod.deleting) return wait(words.reason, `waiting for the end of ${pod.name}`, RETRY_MS);
  if (isTerminal(pod)) {
    return {
      do: 'DeletePods',
      reason: 'Restarting',
      why: 'etcd ended, so the runtime makes its Pod again on the same volume',
      pods: [named(pod)],
    };
  }
  const trouble = pod.container.state === 'running' ? undefined : pod.seed?.trouble;
  if (trouble !== undefined) return wait(seedFailure(trouble), `Pod ${pod.name}: ${trouble}`, RETRY_MS);
  return leads ? answer : wait(words.reason, words.starting, STARTING_RECHECK_MS);
};
