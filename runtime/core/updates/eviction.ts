/**
 * Tells node autoscalers which members they may evict. cluster-autoscaler evicts the Pods of a custom controller only
 * if they are annotated as safe to evict, whereas Karpenter evicts every Pod that is not annotated. The annotations are
 * not part of the Pod template, because they depend on the current members and must never restart one.
 */
import { ANNOTATIONS, EVICTION_ANNOTATIONS } from '../../../api/names.ts';
import { named, type Rule } from '../cluster/rule.ts';
import type { Listed, Slot } from '../cluster/state.ts';

type Annotations = Readonly<Record<string, string>>;

const { safeToEvict, doNotDisrupt } = EVICTION_ANNOTATIONS;

/** The smallest cluster whose PodDisruptionBudget allows an eviction. */
const MIN_REPLICAS_TO_EVICT = 3;

/** The annotations that the member should have, or undefined to leave them as they are. */
const desiredAnnotations = (s: Listed, slot: Slot): Annotations | undefined => {
  const { budget, membership, hasLocalVolume } = s.observed;
  if (membership.value.members.filter(({ isLearner }) => !isLearner).length > 1) {
    // The spec's size avoids removing and adding the annotation whenever one of three members is replaced.
    const isProtected = budget?.deleting === false && s.quorum.spec.replicas >= MIN_REPLICAS_TO_EVICT;
    // Evicting an in-memory member destroys a copy of the data, which only the user may trade for fewer nodes.
    if (!isProtected || slot.hasMemoryStorage) return {};
    // A member that is starting keeps what it has, because the PodDisruptionBudget does not count it yet.
    return slot.serving ? { [safeToEvict]: 'true' } : undefined;
  }
  // Karpenter disregards that a local volume cannot follow its Pod to another node.
  if (slot.hasMemoryStorage || (hasLocalVolume?.known === true && hasLocalVolume.value)) {
    return { [safeToEvict]: 'false', [doNotDisrupt]: 'true' };
  }
  // While the volume is unknown, keep a protection but not a permission.
  return hasLocalVolume?.known === false && slot.pod?.eviction?.[safeToEvict] !== 'true' ? undefined : {};
};

/** Compares the record as text, so that an edited record cannot make the controller remove a user's annotation. */
const isRecorded = (record: string | undefined, key: string, value: string): boolean =>
  record?.includes(`${JSON.stringify(key)}:${JSON.stringify(value)}`) === true;

/** The merge patch for a Pod's annotations. It leaves alone what the spec, a policy, a webhook or a user has set. */
const annotationPatch = (s: Listed, slot: Slot): Readonly<Record<string, string | null>> => {
  const { pod, member } = slot;
  const present = pod?.eviction;
  if (present === undefined || pod?.deleting === true) return {};
  const record = present[ANNOTATIONS.eviction];
  const ownKeys = Object.values(EVICTION_ANNOTATIONS).filter((key) => {
    const value = present[key];
    const isInTemplate = member.spec.template.metadata.annotations?.[key] !== undefined;
    return !isInTemplate && (value === undefined || isRecorded(record, key, value));
  });
  const desired = desiredAnnotations(s, slot);
  if (desired === undefined) return {};
  const own = Object.entries(desired).filter(([key]) => ownKeys.some((ownKey) => ownKey === key));
  const next = [
    ...ownKeys.map((key) => [key, desired[key]] as const),
    [ANNOTATIONS.eviction, own.length === 0 ? undefined : JSON.stringify(Object.fromEntries(own))] as const,
  ];
  return Object.fromEntries(
    next.filter(([key, value]) => present[key] !== value).map(([key, value]) => [key, value ?? null]),
  );
};

export const annotateForAutoscalers: Rule<Listed> = {
  isOptional: true,
  whileSuspended: 'skip',
  evaluate: (s) => {
    const pods = s.occupied.flatMap((slot) => {
      const annotations = annotationPatch(s, slot);
      return slot.pod === undefined || Object.keys(annotations).length === 0
        ? []
        : [{ ...named(slot.pod), labels: {}, annotations }];
    });
    return pods.length === 0 ? undefined : { do: 'WriteMetadata', pods, volumes: [] };
  },
};
