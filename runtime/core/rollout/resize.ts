/** Changes a member's CPU and memory without a restart. Whatever cannot be resized is left to the rollout. */

import type { ResourceRequirements } from 'kubernetes-types/core/v1.js';
import { ANNOTATIONS } from '../../../api/names.ts';
import { RESIZABLE } from '../../../api/restart-part.ts';
import { compare } from '../../../api/util/quantity.ts';
import { wait } from '../cluster/hold.ts';
import type { ObservedMember, ObservedPod } from '../cluster/observed.ts';
import { named, type Rule } from '../cluster/rule.ts';
import type { Listed } from '../cluster/state.ts';
import { beforeUpdate } from './canary.ts';
import { nextToRoll } from './restarts.ts';
import { etcdContainer, isOutdated } from './state/revision.ts';

/** How long the kubelet may defer a resize, in the hope that other Pods leave, before the member is restarted. */
const RESIZE_TIMEOUT_MS = 30_000;
const RECHECK_MS = 2_000;

const PARTS = ['requests', 'limits'] as const;

const everyValue = (
  a: ResourceRequirements,
  b: ResourceRequirements,
  test: (ofA: string | undefined, ofB: string | undefined, field: string) => boolean,
): boolean =>
  PARTS.every((part) => RESIZABLE.every((name) => test(a[part]?.[name], b[part]?.[name], `${part}.${name}`)));

const isSameAmount = (a: string | undefined, b: string | undefined): boolean =>
  a === undefined || b === undefined ? a === b : compare(a, b) === 0;

/** The API server defaults a missing request to the limit. */
const withDefaults = ({ requests, limits }: ResourceRequirements = {}): ResourceRequirements => ({
  requests: { ...limits, ...requests },
  limits: { ...limits },
});

const qosClass = ({ requests, limits }: ResourceRequirements): string =>
  RESIZABLE.every((name) => limits?.[name] !== undefined && isSameAmount(requests?.[name], limits[name]))
    ? 'Guaranteed'
    : RESIZABLE.some((name) => requests?.[name] !== undefined)
      ? 'Burstable'
      : 'BestEffort';

/**
 * Kubernetes neither removes a value nor changes the QoS class, so a new limit could not be taken back in the same way.
 * A lower memory limit may be below what etcd uses at the moment, which would get it killed, and perhaps as the leader.
 */
const canResize = (from: ResourceRequirements, to: ResourceRequirements): boolean =>
  qosClass(from) === qosClass(to) &&
  everyValue(from, to, (was, is, field) => {
    if (is === undefined) return was === undefined;
    if (was === undefined) return field.startsWith('requests.');
    return field !== 'limits.memory' || compare(is, was) >= 0;
  });

const takesNothingAway = (from: ResourceRequirements, to: ResourceRequirements): boolean =>
  everyValue(from, to, (was, is) => compare(is ?? '0', was ?? '0') >= 0);

/**
 * What the member's Pod should have. A value that the change does not touch stays as the Pod has it, because a LimitRange
 * or an autoscaler's webhook may have set it. That is known only for a Pod that has the current revision, or is being
 * resized from it.
 */
const wantedResources = ({ rollout }: Listed, { spec }: ObservedMember, pod: ObservedPod): ResourceRequirements => {
  const wanted = withDefaults(etcdContainer(spec)?.resources);
  const { requested = {}, requestedAt } = pod.resources ?? {};
  const isFromCurrent = pod.restartHash === rollout?.current.restartHash || requestedAt !== undefined;
  const revisions = rollout !== undefined && isFromCurrent ? [rollout.current, rollout.update] : [];
  const [from, to] = revisions.map((revision) => withDefaults(etcdContainer(revision.spec)?.resources));
  const untouched = (part: (typeof PARTS)[number]) =>
    Object.entries(requested[part] ?? {}).filter(
      ([name]) => from && to && isSameAmount(from[part]?.[name], to[part]?.[name]),
    );
  const [requests = {}, limits = {}] = PARTS.map((part) => ({
    ...wanted[part],
    ...Object.fromEntries(untouched(part)),
  }));
  return { requests, ...(Object.keys(limits).length === 0 ? {} : { limits }) };
};

export const resizeInPlace: Rule<Listed> = {
  // If the API server rejects the request, rollOut takes over.
  isOptional: true,
  whileSuspended: 'skip',
  evaluate: (s) => {
    const slot = s.quorum.status.operation === undefined ? nextToRoll(s) : undefined;
    if (slot?.pod?.resources === undefined || !slot.serving || !isOutdated(slot)) return undefined;
    const { pod, member } = slot;
    if (pod.fixedHash === undefined || pod.fixedHash !== member.fixedHash) return undefined;
    const { requested, actual, requestedAt = 0, isInfeasible } = slot.pod.resources;
    const resources = wantedResources(s, member, pod);
    if (!everyValue(requested, resources, isSameAmount)) {
      if (!canResize(requested, resources)) return undefined;
      // As in a rollout, a value that stops one member must not reach the next.
      if (!takesNothingAway(requested, resources) && !s.occupied.every(({ serving }) => serving)) return undefined;
      return beforeUpdate(s, slot) ?? { do: 'ResizePod', member: member.name, pod: named(pod), resources };
    }
    if (everyValue(actual, resources, isSameAmount)) {
      const annotations = { [ANNOTATIONS.restart]: member.restartHash, [ANNOTATIONS.resizeRequestedAt]: null };
      return { do: 'WriteMetadata', pods: [{ ...named(pod), labels: {}, annotations }], volumes: [] };
    }
    return isInfeasible || s.observed.now - requestedAt >= RESIZE_TIMEOUT_MS
      ? undefined
      : wait('RollingOut', `the kubelet is resizing ${member.name}`, RECHECK_MS);
  },
};
