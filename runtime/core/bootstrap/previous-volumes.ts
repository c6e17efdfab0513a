/**
 * Handles the volumes of a StatefulSet that ran etcd under this cluster's name. Its clients are likely to reach the new
 * cluster at their old address, and would take an empty or older database for theirs.
 */
import type { Instant } from '../cluster/fact.ts';
import { type Hold, wait } from '../cluster/hold.ts';
import type { HoldReason } from '../cluster/hold-reasons.ts';
import type { ObservedMember, ObservedQuorum } from '../cluster/observed.ts';
import type { Guard } from '../cluster/rule.ts';
import { RETRY_MS } from '../cluster/rule.ts';
import type { ClusterState, Unbootstrapped } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { isHold } from '../cluster/steps.ts';

/**
 * A StatefulSet names its volumes TEMPLATE-NAME-ORDINAL and gives them the labels of its selector. Few templates have a
 * hyphen, and allowing any would also match the StatefulSet `other-NAME`.
 */
export const isPreviousVolume = (
  cluster: string,
  { name, labels = {} }: { readonly name: string; readonly labels?: Readonly<Record<string, string>> },
): boolean => {
  const [, template = ''] = new RegExp(`^(.+)-${cluster}-\\d+$`).exec(name) ?? [];
  return /^(etcd-)?[a-z\d]+$/.test(template) && [name, ...Object.values(labels)].some((text) => text.includes('etcd'));
};

/**
 * Such volumes matter if they were created after this time, and not at all if it is undefined. For a cluster that is
 * about to start empty, all do. One that has data of its own was migrated or restored from the earlier ones, or started
 * beside them with the user's confirmation.
 */
export const previousVolumesMatterSince = (
  { spec, status }: ObservedQuorum,
  members: readonly ObservedMember[],
): Instant | undefined => {
  if (spec.ifVolumesExist === 'Ignore') return undefined;
  if (status.clusterID === undefined) {
    const isAttempting = status.bootstrap !== undefined && status.bootstrap.abandoned === undefined;
    return isAttempting || (spec.takeover ?? spec.restore) !== undefined ? undefined : Number.NEGATIVE_INFINITY;
  }
  // A backup tool recreates volumes in any order.
  const stopped = members
    .flatMap(({ volumes }) => volumes)
    .filter(({ stoppedAt, unserved }) => stoppedAt !== undefined && unserved !== 'recreated');
  return spec.replicas === 0 || stopped.length === 0
    ? undefined
    : Math.min(...stopped.map(({ createdAt }) => createdAt));
};

/** The value of `status.previousVolumes`: the volumes about which the user has to decide. */
export const previousVolumeNames = (
  { observed: { previousVolumes } }: ClusterState,
  steps: readonly Step[],
): string[] | undefined =>
  previousVolumes?.known === true && steps.some((step) => isHold(step) && step.reason === 'VolumesExist')
    ? [...previousVolumes.value]
    : undefined;

export const describePreviousVolumes = (names: readonly string[]): string =>
  `a previous etcd with this name may have left data on ${names.join(', ')}`;

export const unlistedVolumes = (reason: HoldReason, why: string): Hold =>
  wait(reason, `the namespace's volumes cannot be listed: ${why}`, RETRY_MS);

export const waitForPreviousVolumes: Guard<Unbootstrapped> = {
  before: (s, step) => {
    const found = s.observed.previousVolumes;
    if (found === undefined || step.do !== 'RecordAttempt') return undefined;
    if (!found.known) return unlistedVolumes('Bootstrapping', found.why);
    return {
      do: 'AskHuman',
      reason: 'VolumesExist',
      message: `${describePreviousVolumes(found.value)}: name a volume in spec.bootstrap.restore, or set spec.storage.ifExists to Ignore to start without that data`,
    };
  },
};
