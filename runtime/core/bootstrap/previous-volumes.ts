/**
 * Handles the volumes of a StatefulSet that ran etcd under this cluster's name. Its clients are likely to reach the new
 * cluster at their old address, and would take an empty database for theirs.
 */
import { wait } from '../cluster/hold.ts';
import type { ObservedQuorum } from '../cluster/observed.ts';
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

/** Whether the cluster is about to start empty, or did so beside volumes that may still exist. */
export const looksForPreviousVolumes = ({ spec, status }: ObservedQuorum): boolean => {
  const hasChosenData =
    (spec.takeover ?? spec.restore ?? status.restored) !== undefined ||
    status.pastRestores?.some(({ outcome }) => outcome === 'Complete') === true;
  if (hasChosenData || spec.ifVolumesExist === 'Ignore') return false;
  return status.previousVolumes !== undefined || (status.clusterID ?? status.bootstrap) === undefined;
};

/**
 * The value of `status.previousVolumes`, which a failed read leaves as it is. Only the start of an empty cluster sets it,
 * because one that resumes from its own volumes lacks nothing.
 */
export const previousVolumeNames = (
  { observed, quorum }: ClusterState,
  steps: readonly Step[] = [],
): string[] | undefined => {
  const [found, recorded] = [observed.previousVolumes, quorum?.status.previousVolumes];
  const startsEmpty = steps.some(
    (step) => step.do === 'RecordAttempt' || (isHold(step) && step.reason === 'VolumesExist'),
  );
  if (found === undefined || (recorded === undefined && !startsEmpty)) return undefined;
  return found.known ? [...found.value] : recorded;
};

const describe = (names: readonly string[]): string =>
  `a previous etcd with this name may have left data on ${names.join(', ')}`;

export const previousVolumesWarning = (s: ClusterState): string | undefined => {
  const names = previousVolumeNames(s);
  return names === undefined || s.clusterID === undefined
    ? undefined
    : `this cluster started empty, but ${describe(names)}: restore that data, or set spec.storage.ifExists to Ignore`;
};

export const waitForPreviousVolumes: Guard<Unbootstrapped> = {
  before: (s, step) => {
    const found = s.observed.previousVolumes;
    if (found === undefined || step.do !== 'RecordAttempt') return undefined;
    if (!found.known) return wait('Bootstrapping', `the namespace's volumes cannot be listed: ${found.why}`, RETRY_MS);
    if (s.quorum.spec.ifVolumesExist !== 'Wait') return undefined;
    return {
      do: 'AskHuman',
      reason: 'VolumesExist',
      message: `${describe(found.value)}: name a volume in spec.bootstrap.restore, or set spec.storage.ifExists to Ignore to start empty`,
    };
  },
};
