/** Finds retained volumes: those from which a deleted cluster can be resumed, and those that were kept for their data. */
import type { PersistentVolumeClaim } from 'kubernetes-types/core/v1.js';
import { ANNOTATIONS, LABELS } from '../../api/names.ts';
import { readRetainedVolume, volumesOfLastCluster } from '../../api/retained-volume.ts';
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

const readVolume = ({ metadata = {} }: PersistentVolumeClaim) => ({
  ...readRetainedVolume(metadata),
  namespace: metadata.namespace ?? '',
  cluster: metadata.labels?.[LABELS.retained] ?? '',
  finalSnapshot: metadata.annotations?.[ANNOTATIONS.finalSnapshot] || undefined,
});

const toKept = ({ name, namespace, until }: ReturnType<typeof readVolume>): KeptVolume =>
  until === undefined ? { name, namespace } : { name, namespace, until: new Date(until).toISOString() };

export const findRetained = (volumes: readonly PersistentVolumeClaim[]): Retained => {
  const deleted: DeletedCluster[] = [];
  const keptVolumes: KeptVolume[] = [];
  const remaining = volumes.map(readVolume).filter(({ deleting }) => !deleting);
  for (const ofCluster of Map.groupBy(remaining, ({ namespace, cluster }) => `${namespace}/${cluster}`).values()) {
    // The other volumes may have data that a restore or recovery has replaced, with another expiry.
    const last = volumesOfLastCluster(ofCluster)[0]?.of;
    const resumed = ofCluster.filter(({ of }) => of !== undefined && of.clusterID === last?.clusterID);
    keptVolumes.push(...ofCluster.filter((volume) => !resumed.includes(volume)).map(toKept));
    const [volume] = resumed;
    if (volume?.of === undefined) continue;
    deleted.push({
      ...toKept(volume),
      name: volume.cluster,
      deletedAt: new Date(volume.of.deletedAt).toISOString(),
      ...omitUndefined({ finalSnapshot: volume.finalSnapshot }),
    });
  }
  return { deleted: deleted.sort((a, b) => b.deletedAt.localeCompare(a.deletedAt)), keptVolumes };
};

/** How long the volumes are retained, such as `until 2026-12-25 02:12 UTC`. */
export const formatRetention = ({ until }: KeptVolume): string =>
  until === undefined ? 'until you delete them' : `until ${until.slice(0, 16).replace('T', ' ')} UTC`;
