/** Finds the volumes that stayed after an EtcdCluster of this name was deleted. */
import type { PersistentVolumeClaim } from 'kubernetes-types/core/v1.js';
import { ANNOTATIONS, LABELS, memberOfIncarnation } from '../../../api/names.ts';
import { readMemberNote, readUntil } from '../../../api/retained-notes.ts';
import { type Fact, known, unknownBy } from '../../core/cluster/fact.ts';
import type { ObservedQuorum, ObservedRetained } from '../../core/cluster/observed.ts';
import { resources, type Stored } from '../../ports/kube.ts';
import { type ClusterName, type ControllerContext, clusterKey } from '../context.ts';
import { isDeleting } from './metadata.ts';
import { readFloor } from './volumes.ts';

const observedRetained = (ctx: ControllerContext, volume: Stored<PersistentVolumeClaim>): ObservedRetained => {
  const { name, uid, labels = {}, annotations = {} } = volume.metadata;
  return {
    name,
    uid,
    // Not from its label, which a person may have changed: the return would wait for ever for an EtcdMember of that name.
    member: memberOfIncarnation(name),
    deleting: isDeleting(ctx, volume),
    until: readUntil(labels[LABELS.retainedUntil]),
    revision: readFloor(annotations[ANNOTATIONS.revisionFloor]),
    of: readMemberNote(annotations[ANNOTATIONS.retainedMember]),
  };
};

/**
 * Whether this pass may record the first attempt of a new cluster, which would then take the place of the deleted one, or take the
 * volumes of a returning one for deleted.
 */
const mustKnow = ({ status }: ObservedQuorum): boolean =>
  status.returning !== undefined ||
  (status.clusterID === undefined && (status.bootstrap === undefined || status.bootstrap.abandoned !== undefined));

/** Undefined if there are none. Asks the API server, because a cache may be late. */
export const retainedOf = async (
  ctx: ControllerContext,
  cluster: ClusterName,
  quorum: ObservedQuorum | undefined,
  signal: AbortSignal,
): Promise<Fact<readonly ObservedRetained[]> | undefined> => {
  const { namespace, name } = cluster;
  const isNoted = ctx.caches.retainedVolumes.byIndex(clusterKey(cluster)).length > 0;
  if (!isNoted && (quorum === undefined || !mustKnow(quorum))) return undefined;
  try {
    const labelSelector = `${LABELS.retained}=${name}`;
    const { items } = await ctx.kube.list(resources.persistentvolumeclaims, { namespace, labelSelector, signal });
    return items.length === 0 ? undefined : known(items.map((volume) => observedRetained(ctx, volume)));
  } catch (error) {
    return unknownBy(error);
  }
};
