/**
 * Compares a lower CPU limit with what the members use, before the first of them gets it. The soak cannot be relied on
 * for this: a throttled member stays ready and its disk stays fast, while every request to it queues.
 */

import type { EtcdMemberSpec } from '../../../../api/generated/etcdmember.gen.ts';
import { withServedSettings } from '../../../../api/served-settings.ts';
import { quantityToNumber } from '../../../../api/util/quantity.ts';
import { CPU_WINDOWS } from '../../cluster/cpu-use.ts';
import type { Observed } from '../../cluster/observed.ts';
import { etcdContainer } from './revision.ts';

const cpuLimitOf = (spec: EtcdMemberSpec): number =>
  quantityToNumber(etcdContainer(spec)?.resources?.limits?.cpu ?? '') ?? Number.POSITIVE_INFINITY;

/** The spec's limit in cores, if it is lower than the current revision's and no member has been chosen to get it. */
export const untriedCpuLimit = ({ quorum, members }: Observed): number | undefined => {
  const { servedSettings: served, trial } = quorum?.status ?? {};
  const update = members.find(({ deleting, restartHash }) => !deleting && restartHash !== served?.restartHash);
  if (served === undefined || update === undefined) return undefined;
  if (trial?.restartHash === update.restartHash && (trial.members.length > 0 || trial.soak !== undefined))
    return undefined;
  const limit = cpuLimitOf(update.spec);
  return limit < cpuLimitOf(withServedSettings(update.spec, served)) ? limit : undefined;
};

/** Undefined once a window fits the limit, and while no member reports its CPU time, which leaves the canary. */
export const exceededCpuLimit = (
  observed: Observed,
): { readonly limit: number; readonly isConfirmed: boolean } | undefined => {
  const windows = observed.cpuUse?.windows;
  const limit = untriedCpuLimit(observed);
  return limit !== undefined && windows?.every((cores) => cores > limit)
    ? { limit, isConfirmed: windows.length === CPU_WINDOWS }
    : undefined;
};
