/** Adjusts the requests and limits of a container. */
import type { Container, ResourceRequirements } from 'kubernetes-types/core/v1.js';
import { compare, quantityToNumber } from './util/quantity.ts';

/** The API server rejects a request above its limit, so the value that is not in `fixed` is adjusted. */
export const override = (base: ResourceRequirements, fixed: ResourceRequirements = {}): ResourceRequirements => {
  const requests = { ...base.requests, ...fixed.requests };
  const limits = { ...base.limits, ...fixed.limits };
  for (const [name, request] of Object.entries(requests)) {
    const limit = limits[name];
    if (limit === undefined || quantityToNumber(limit) === undefined || quantityToNumber(request) === undefined)
      continue;
    if (compare(request, limit) <= 0) continue;
    if (fixed.limits?.[name] === undefined) limits[name] = request;
    else requests[name] = limit;
  }
  return { requests, ...(Object.keys(limits).length === 0 ? {} : { limits }) };
};

/**
 * Reserves the space of a Pod's `emptyDir`, so that it is not scheduled where it would cause disk pressure. The limit
 * keeps a smaller default, from a LimitRange or GKE Autopilot, from evicting it. Values from the spec take precedence.
 */
export const withDiskSpace = (container: Container, size: string | undefined): Container => {
  if (size === undefined) return container;
  const disk = { 'ephemeral-storage': size };
  return { ...container, resources: override({ requests: disk, limits: disk }, container.resources) };
};
