/** Finds deleted clusters that can still be resumed from their retained volumes. */
import type { PersistentVolumeClaim } from 'kubernetes-types/core/v1.js';
import { ANNOTATIONS, LABELS } from '../../api/names.ts';
import { parseRetainedMember, parseRetainedUntil } from '../../api/retained-volume.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';

export type DeletedCluster = {
  readonly name: string;
  readonly namespace: string;
  readonly deletedAt: string;
  /** When its volumes will be deleted. Absent if they are retained indefinitely. */
  readonly until?: string;
};

/** One entry per cluster, most recently deleted first. */
export const findDeletedClusters = (volumes: readonly PersistentVolumeClaim[]): readonly DeletedCluster[] => {
  const found = new Map<string, DeletedCluster>();
  for (const { metadata: { labels = {}, annotations = {}, namespace = '' } = {} } of volumes) {
    const name = labels[LABELS.retained];
    const member = parseRetainedMember(annotations[ANNOTATIONS.retainedMember]);
    if (name === undefined || member === undefined) continue;
    const until = parseRetainedUntil(labels[LABELS.retainedUntil]);
    found.set(`${namespace}/${name}`, {
      name,
      namespace,
      deletedAt: new Date(member.deletedAt).toISOString(),
      ...omitUndefined({ until: until === undefined ? undefined : new Date(until).toISOString() }),
    });
  }
  return [...found.values()].sort((a, b) => b.deletedAt.localeCompare(a.deletedAt));
};

/** How long the volumes are retained, such as `until 2026-12-25 02:12 UTC`. */
export const formatRetention = ({ until }: DeletedCluster): string =>
  until === undefined ? 'until you delete them' : `until ${until.slice(0, 16).replace('T', ' ')} UTC`;
