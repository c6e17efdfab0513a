/** Finds retained volumes: those from which a deleted cluster can be resumed, and those that were kept for their data. */
import type { PersistentVolumeClaim } from 'kubernetes-types/core/v1.js';
import { ANNOTATIONS, LABELS } from '../../api/names.ts';
import { expiryOf, parseRetainedMember } from '../../api/retained-volume.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';

export type KeptVolume = {
  readonly name: string;
  readonly namespace: string;
  /** When it will be deleted. Absent if it is retained indefinitely. */
  readonly until?: string;
};

export type DeletedCluster = KeptVolume & {
  readonly deletedAt: string;
  /** The URI of a snapshot that has all of its data. Absent if the volumes may have the only copy. */
  readonly finalSnapshot?: string;
};

export type Retained = {
  /** One entry per cluster, most recently deleted first. */
  readonly deleted: readonly DeletedCluster[];
  /** Volumes from which no member can resume, such as that of a member whose data differed from the others'. */
  readonly keptVolumes: readonly KeptVolume[];
};

export const findRetained = (volumes: readonly PersistentVolumeClaim[]): Retained => {
  const deleted = new Map<string, DeletedCluster>();
  const keptVolumes: KeptVolume[] = [];
  for (const { metadata: { labels = {}, annotations = {}, namespace = '', name = '' } = {} } of volumes) {
    const cluster = labels[LABELS.retained];
    const member = parseRetainedMember(annotations[ANNOTATIONS.retainedMember]);
    const expiry = expiryOf(labels, annotations);
    const until = expiry === undefined ? undefined : new Date(expiry).toISOString();
    if (cluster === undefined || member === undefined) {
      keptVolumes.push({ name, namespace, ...omitUndefined({ until }) });
      continue;
    }
    deleted.set(`${namespace}/${cluster}`, {
      name: cluster,
      namespace,
      deletedAt: new Date(member.deletedAt).toISOString(),
      ...omitUndefined({ until, finalSnapshot: annotations[ANNOTATIONS.finalSnapshot] || undefined }),
    });
  }
  return { deleted: [...deleted.values()].sort((a, b) => b.deletedAt.localeCompare(a.deletedAt)), keptVolumes };
};

/** How long the volumes are retained, such as `until 2026-12-25 02:12 UTC`. */
export const formatRetention = ({ until }: KeptVolume): string =>
  until === undefined ? 'until you delete them' : `until ${until.slice(0, 16).replace('T', ' ')} UTC`;
