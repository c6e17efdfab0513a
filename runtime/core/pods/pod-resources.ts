import type { Pod } from 'kubernetes-types/core/v1.js';
import { ANNOTATIONS, CONTAINER } from '../../../api/names.ts';
import type { ObservedResources } from '../cluster/observed.ts';

/** Reads the progress of a resize from a Pod. Undefined if its kubelet cannot resize. */
export const readResources = ({ metadata, spec, status }: Pod): ObservedResources | undefined => {
  const actual = status?.containerStatuses?.find(({ name }) => name === CONTAINER)?.resources;
  if (actual === undefined) return undefined;
  const requestedAt = metadata?.annotations?.[ANNOTATIONS.resizeRequestedAt];
  return {
    requested: spec?.containers.find(({ name }) => name === CONTAINER)?.resources ?? {},
    actual,
    requestedAt: requestedAt === undefined ? undefined : Date.parse(requestedAt),
    isInfeasible:
      status?.conditions?.some(({ type, reason }) => type === 'PodResizePending' && reason === 'Infeasible') === true,
  };
};
