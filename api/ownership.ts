import type { ObjectMeta } from 'kubernetes-types/meta/v1.js';
import { GROUP, LABELS } from './names.ts';

/**
 * The key of a composed object. Crossplane records an object before it writes this annotation, and stops at a recorded
 * one without it. So an object that exists before Crossplane first applies it needs the annotation in advance.
 */
export const KEY_ANNOTATION = 'crossplane.io/composition-resource-name';

const OWNER_KINDS: readonly string[] = ['EtcdCluster', 'EtcdCertificateSet'];

/**
 * Whether an object was created for the EtcdCluster of this name, by this operator or by cozystack/etcd-operator. UIDs
 * are not compared, because a reapplied EtcdCluster continues with the objects of the deleted one.
 */
export const belongsToCluster = ({ ownerReferences = [], labels = {} }: ObjectMeta, cluster: string): boolean => {
  const owner = ownerReferences.find(({ controller }) => controller === true);
  if (owner !== undefined)
    return owner.apiVersion.startsWith(`${GROUP}/`) && OWNER_KINDS.includes(owner.kind) && owner.name === cluster;
  // An orphan. The cluster label alone is not enough, because charts put it on their own objects too. A policy can
  // patch managed-by, but not Crossplane's label.
  const isGenerated =
    labels['app.kubernetes.io/managed-by'] === 'etcd-operator' || labels['crossplane.io/composite'] !== undefined;
  return isGenerated && labels[LABELS.cluster] === cluster;
};

/** @param objects the unrelated objects, as `Kind/name` */
export const takenNamesRefusal = (
  objects: readonly string[],
  isNewCluster: boolean,
): { readonly reason: 'NameTaken'; readonly message: string } | undefined => {
  if (objects.length === 0) return undefined;
  const [exists, it] = objects.length === 1 ? ['exists but does', 'it'] : ['exist but do', 'them'];
  const otherwise = isNewCluster ? 'give the EtcdCluster another name' : `remove the setting that needs ${it}`;
  return {
    reason: 'NameTaken',
    message: `${objects.join(', ')} already ${exists} not belong to this cluster, so the operator leaves ${it} unchanged and waits. Delete ${it} if nothing uses ${it}, or ${otherwise}.`,
  };
};
