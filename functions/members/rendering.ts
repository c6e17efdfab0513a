/**
 * Chooses how a cluster's members are rendered so that upgrading the operator restarts none of them. A cluster keeps
 * its rendering until its members have to restart anyway, and then moves to the newest.
 *
 * All members of a cluster share one rendering, including new ones. No release of the controller restarts members while
 * their templates differ, so a mixed cluster could never finish a CA rotation.
 */

import type { EtcdMember, EtcdMemberSpec } from '../../api/generated/etcdmember.gen.ts';
import { ANNOTATIONS } from '../../api/names.ts';
import { restartRelevantSpec } from '../../api/restart-part.ts';
import { equalJson } from '../../api/util/equal-json.ts';
import { fingerprint } from '../../api/util/fingerprint.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { annotationsOf, asRecord, type Cluster } from '../composing/cluster.ts';
import { hasBootstrapped, isNonEmptyString, isSettled, observedQuorum } from '../composing/cluster-state.ts';
import type { RunFunctionRequest } from '../composing/protocol.ts';
import { existingSlots, isDeleting } from '../composing/slots.ts';
import { inferTemplateVersion } from '../composing/stored-objects.ts';
import { derivedQuota, hasFoundData, mayExceedQuota, maySoonExceedQuota, wasBootstrapped } from './default-quota.ts';
import { NEWEST_TEMPLATE, type TemplateOptions } from './member-pod.ts';

/** What a member's Pod depends on besides the spec of its cluster. */
export type Rendering = TemplateOptions & {
  /** The default quota in bytes, if it is derived from the volume size. Otherwise etcd's own default applies. */
  readonly quota?: number;
};

/** The value of {@link ANNOTATIONS.rendering}. */
export type RenderingRecord = Rendering & {
  /**
   * Fingerprint of the fields that trigger a restart, as this step rendered them. The observed EtcdMembers alone cannot
   * show whether the spec has changed, because policies and other functions patch them afterwards.
   */
  readonly pod: string;
};

export type ChosenRendering = {
  readonly current: RenderingRecord;
  /**
   * The rendering from before an unfinished rollout. Reverting the edit restores it, so that the remaining members keep
   * their Pods.
   */
  readonly previous?: RenderingRecord;
};

export const chooseRendering = (
  request: RunFunctionRequest,
  cluster: Cluster,
  render: (rendering: Rendering) => EtcdMemberSpec,
): ChosenRendering => {
  const toRecord = (rendering: Rendering): RenderingRecord => ({
    ...renderingSettings(rendering),
    pod: fingerprint(restartRelevantSpec(render(rendering))),
  });
  const members = existingMembers(request, cluster);
  const existing = existingRendering(request, cluster, members, toRecord);
  const startedEmpty = hasStartedEmpty(request, cluster);
  const isForeign = !startedEmpty && hasFoundData(request, cluster);
  const isUsable = ({ quota }: Pick<Rendering, 'quota'>): boolean =>
    quota === undefined || !(isForeign || mayExceedQuota(request, cluster, quota));
  const isUnchanged = (rendering: RenderingRecord): boolean => toRecord(rendering).pod === rendering.pod;
  // A cluster without a derived quota may already hold more data than it would allow, so it never gets one later.
  // A quota is never lowered, because the data may already use it.
  const floor = hasBootstrapped(request, cluster) === 'yes' ? (existing?.current.quota ?? 0) : 0;
  const fitting = derivedQuota(request, cluster);
  const derived = omitUndefined({ quota: fitting === undefined ? undefined : Math.max(fitting, floor) });
  const hasQuota = existing === undefined || (existing.current.quota !== undefined && isUsable(existing.current));
  const quota: Pick<Rendering, 'quota'> = hasQuota && isUsable(derived) ? derived : {};
  // Removing the annotation cancels an unfinished restart and otherwise has no effect.
  const unfinished = isSettled(request, cluster) ? undefined : existing?.previous;
  const restart = restartRequest(request) ?? (unfinished ?? existing?.current)?.restart;
  const newest = toRecord({ template: NEWEST_TEMPLATE, ...omitUndefined({ restart }), ...quota });
  if (existing === undefined) return { current: newest };

  const { current, previous } = existing;
  if (!isUsable(current)) return { current: newest };
  // Until the cluster is bootstrapped, its volumes can also shrink.
  const isUnbootstrapped = !startedEmpty && hasBootstrapped(request, cluster) !== 'yes';
  if (hasQuota && isUnbootstrapped && quota.quota !== current.quota) return { current: newest };
  // Comparing with the existing members keeps the rendering when a release computes the fingerprint differently.
  if (restart === current.restart && (isUnchanged(current) || members.some(matchesSpec(render(current))))) {
    return { ...existing, current: toRecord(current) };
  }
  if (previous !== undefined && previous.restart === restart && isUsable(previous) && isUnchanged(previous)) {
    return { current: previous };
  }
  const isSame = equalJson(renderingSettings(newest), renderingSettings(current));
  return { current: newest, ...omitUndefined({ previous: previous ?? (isSame ? undefined : current) }) };
};

/** Lifts the quota while a restore or recovery may exceed it. The annotation keeps it in case the operation fails. */
export const effectiveRendering = (request: RunFunctionRequest, rendering: Rendering): Rendering => {
  const { quota, ...lifted } = rendering;
  return quota !== undefined && maySoonExceedQuota(request, quota) ? lifted : rendering;
};

export const renderingAnnotation = (
  { current, previous }: ChosenRendering,
  startedEmpty = false,
): Record<string, string> => ({
  [ANNOTATIONS.rendering]: JSON.stringify({
    ...current,
    previous,
    ...(startedEmpty && current.quota !== undefined ? { startedEmpty } : {}),
  }),
});

/**
 * Whether all of the cluster's data was written under its own quota. One EtcdMember records this, so that a cluster
 * that has lost its status is not mistaken for one that found existing data on its volumes.
 */
export const hasStartedEmpty = (request: RunFunctionRequest, cluster: Cluster): boolean =>
  wasBootstrapped(request) ||
  observedQuorum(request)?.status?.retainedQuota !== undefined ||
  existingMembers(request, cluster).some((member) => parsedAnnotation(member).startedEmpty === true);

const renderingSettings = ({ template, restart, quota }: Rendering): Rendering => ({
  template,
  ...omitUndefined({ restart, quota }),
});

const matchesSpec =
  (desired: EtcdMemberSpec) =>
  ({ spec }: EtcdMember): boolean =>
    equalJson(restartRelevantSpec(spec), restartRelevantSpec(desired));

const restartRequest = (request: RunFunctionRequest): string | undefined => {
  const value = annotationsOf(request.observed?.composite?.resource)[ANNOTATIONS.restartedAt];
  return isNonEmptyString(value) ? fingerprint(value) : undefined;
};

/**
 * Excludes members of an earlier cluster with the same name, and those of `cozystack/etcd-operator`, which have no
 * template.
 */
const existingMembers = (request: RunFunctionRequest, cluster: Cluster): EtcdMember[] =>
  existingSlots(request, cluster)
    .flatMap(({ observed, required }) => observed ?? (isDeleting(required) ? undefined : required) ?? [])
    .filter(({ spec }) => Array.isArray(asRecord(asRecord(asRecord(spec).template).spec).containers));

/**
 * Undefined for a new cluster. The EtcdQuorum and every EtcdMember carry the annotation, so it survives the deletion of
 * any of them.
 */
const existingRendering = (
  request: RunFunctionRequest,
  cluster: Cluster,
  members: readonly EtcdMember[],
  toRecord: (rendering: Rendering) => RenderingRecord,
): ChosenRendering | undefined => {
  const quorum = observedQuorum(request);
  const records = [quorum, ...members].flatMap((object) => readAnnotation(object) ?? []);
  const [first] = records;
  if (first !== undefined) {
    // A stale copy from Crossplane's cache must not bring back a quota that was lifted.
    const { quota: _, ...lifted } = first.current;
    return records.some(({ current }) => current.quota === undefined) ? { ...first, current: lifted } : first;
  }
  if (quorum === undefined && members.length === 0 && !isNonEmptyString(cluster.status.clusterID)) return undefined;
  const [member] = members;
  const template = member === undefined ? NEWEST_TEMPLATE : inferTemplateVersion(member.spec.template);
  return { current: toRecord({ template }) };
};

const parsedAnnotation = (object: object | undefined): { readonly [key: string]: unknown } => {
  const text = annotationsOf(object)[ANNOTATIONS.rendering];
  try {
    return isNonEmptyString(text) ? asRecord(JSON.parse(text)) : {};
  } catch {
    return {};
  }
};

const readAnnotation = (object: object | undefined): ChosenRendering | undefined => {
  const value = parsedAnnotation(object);
  const current = readRecord(value);
  return current === undefined ? undefined : { current, ...omitUndefined({ previous: readRecord(value.previous) }) };
};

const isPositiveInteger = (value: unknown): value is number => Number.isSafeInteger(value) && Number(value) > 0;

const readRecord = (value: unknown): RenderingRecord | undefined => {
  const { template, restart, quota, pod } = asRecord(value);
  if (!isPositiveInteger(template) || !isNonEmptyString(pod)) return undefined;
  return {
    // After an operator rollback, the annotation may name a template version that this release does not have.
    template: Math.min(template, NEWEST_TEMPLATE),
    ...omitUndefined({
      restart: isNonEmptyString(restart) ? restart : undefined,
      quota: isPositiveInteger(quota) ? quota : undefined,
    }),
    pod,
  };
};
