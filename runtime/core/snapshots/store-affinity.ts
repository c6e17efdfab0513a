/** Keeps the Pods that share a ReadWriteOnce store with an archiver on one node, because only one can attach it. */
import type { PodSpec, PodTemplateSpec } from 'kubernetes-types/core/v1.js';
import { LABELS } from '../../../api/names.ts';
import { fingerprint } from '../../../api/util/fingerprint.ts';

export const HOSTNAME_LABEL = 'kubernetes.io/hostname';

export const claimNames = (spec: PodSpec | undefined): readonly string[] =>
  spec?.volumes?.flatMap(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? []) ?? [];

/**
 * The Pod matches its own affinity term, so the scheduler places it freely if it is the first.
 * @param node where the volume is attached for a Pod that has no such affinity
 */
export const withStoreAffinity = <T extends PodTemplateSpec>(pod: T, claim: string, node?: string): T => {
  const matchLabels = { [LABELS.storeVolume]: fingerprint(claim) };
  const { affinity = {} } = pod.spec ?? {};
  const podAffinity = {
    ...affinity.podAffinity,
    requiredDuringSchedulingIgnoredDuringExecution: [
      ...(affinity.podAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []),
      { labelSelector: { matchLabels }, topologyKey: HOSTNAME_LABEL },
    ],
  };
  const terms = affinity.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? [{}];
  const nodeSelectorTerms = terms.map((term) => ({
    ...term,
    matchFields: [...(term.matchFields ?? []), { key: 'metadata.name', operator: 'In', values: [node] }],
  }));
  const nodeAffinity = { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } };
  return {
    ...pod,
    metadata: { ...pod.metadata, labels: { ...pod.metadata?.labels, ...matchLabels } },
    spec: { ...pod.spec, affinity: { ...affinity, podAffinity, ...(node === undefined ? {} : { nodeAffinity }) } },
  };
};

/** Adds the affinity if one of the namespace's archivers has it for a volume that this Pod mounts. */
export const nextToArchiver = <T extends PodTemplateSpec>(pod: T, archivers: readonly PodTemplateSpec[]): T => {
  const shared = claimNames(pod.spec).find((claim) =>
    archivers.some(({ metadata }) => metadata?.labels?.[LABELS.storeVolume] === fingerprint(claim)),
  );
  return shared === undefined ? pod : withStoreAffinity(pod, shared);
};
