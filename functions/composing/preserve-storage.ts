/**
 * Preserves the storage settings of a bootstrapped cluster. The API server rejects such edits once the EtcdCluster's
 * status has a cluster ID, but the cluster may have been bootstrapped just before that, and a policy can also change
 * the settings.
 */

import { databaseLimitOfVolume, ETCD_DEFAULT_QUOTA } from '../../api/default-quota.ts';
import type { EtcdClusterStorage } from '../../api/generated/etcdcluster.gen.ts';
import { DATA_VOLUME } from '../../api/names.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { compare, quantityToNumber } from '../../api/util/quantity.ts';
import { asRecord, type Cluster, clusterAsWritten, DEFAULT_VOLUME_SIZE } from './cluster.ts';
import { hasBootstrapped, isNonEmptyString, observedQuorum } from './cluster-state.ts';
import type { RunFunctionRequest } from './protocol.ts';
import { activeMembers } from './slots.ts';

export type PreservedStorage = { readonly storage: EtcdClusterStorage; readonly refusal: string | undefined };

/** Undefined if the spec matches the existing storage, or if the cluster is not bootstrapped yet and can change. */
export const preserveStorage = (request: RunFunctionRequest, cluster: Cluster): PreservedStorage | undefined => {
  const bootstrapped = hasBootstrapped(request, cluster);
  if (bootstrapped === 'no' && isBootstrapping(request)) return undefined;
  const desired = cluster.spec.storage ?? {};
  const existing = { ...recordedMedium(request, cluster), ...recordedVolume(request, cluster) };
  // A size meant for another medium does not carry over: 100Gi fits on a volume but not in memory.
  const isOtherMedium = 'medium' in existing && !isCompatible('medium', desired, existing);
  // A change that has not reached the volumes can be reverted. Volumes that have grown keep their size.
  const { volumeClass } = observedQuorum(request)?.status ?? {};
  const hasRequestedClass = volumeClass === undefined || isCompatible('storageClassName', desired, existing);
  const inUse = hasRequestedClass ? existing : { ...existing, storageClassName: volumeClass.name };
  const lowest = { ...inUse, size: smallestSizeInUse(request) ?? existing.size };
  const changed = (['medium', 'storageClassName', 'size'] as const).filter(
    (field) =>
      field in existing &&
      (!isCompatible(field, desired, lowest) || (field === 'size' && isOtherMedium && !isEqualSize(desired, existing))),
  );
  if (changed.length === 0) return undefined;
  const mayReplace = desired.replaceVolumes === true && !isOtherMedium && desired.medium !== 'Memory';
  const excess = mayReplace && changed.includes('size') ? quotaExcess(request, cluster) : undefined;
  if (mayReplace && excess === undefined) return undefined;
  const { medium, storageClassName, size, ...rest } = desired;
  const kept = Object.fromEntries(changed.map((field) => [field, inUse[field]]));
  const written = clusterAsWritten(request).spec.storage ?? {};
  // Only report fields that the user set, since the user cannot revert a value that comes from a policy.
  const refused = changed.filter((field) => written[field] !== undefined && written[field] === desired[field]);
  return {
    storage: { ...rest, ...omitUndefined({ medium, storageClassName, size, ...kept }) },
    refusal:
      excess ??
      (bootstrapped === 'yes' && refused.length > 0 ? rejectionMessage(refused, desired, existing) : undefined),
  };
};

/** Why etcd's quota does not fit on smaller volumes. A derived quota is never lowered, so the user has to set one. */
const quotaExcess = (request: RunFunctionRequest, cluster: Cluster): string | undefined => {
  const { storage, options } = cluster.spec;
  const size = storage?.size ?? DEFAULT_VOLUME_SIZE;
  const derived = activeMembers(request, cluster).find(({ spec }) => spec?.derivedQuota === true)?.spec.options;
  const quota = (options?.quotaBackendBytes ?? derived?.quotaBackendBytes) || ETCD_DEFAULT_QUOTA;
  const limit = databaseLimitOfVolume(quantityToNumber(size) ?? 0);
  return quota <= limit
    ? undefined
    : `etcd's quota of ${quota} bytes does not fit on volumes of ${size}, so the members keep their volumes. Set ` +
        `spec.options.quotaBackendBytes to ${limit} or less, or raise spec.storage.size`;
};

type Storage = Partial<Record<'medium' | 'storageClassName' | 'size', string | number | undefined>>;

const rejectionMessage = (fields: readonly string[], desired: Storage, existing: Storage): string => {
  // The user can always fix this by raising the size, and suggesting a new cluster would put the data at risk.
  if (fields.every((field) => field === 'size')) {
    return (
      `spec.storage.size is ${desired.size}, but an earlier edit or a policy set it to ${existing.size}, and storage cannot ` +
      `shrink. The members keep running. Set spec.storage.size to ${existing.size} or more`
    );
  }
  const names = fields.map((field) => `spec.storage.${field}`).join(' and ');
  if (!fields.includes('medium')) {
    return (
      `${names} changed, but Kubernetes cannot apply that to the members' volumes. Restore the previous setting, or set ` +
      'spec.storage.replaceVolumes to move the members to new volumes'
    );
  }
  return (
    `${names} changed just after the cluster was bootstrapped, so it ` +
    'keeps its existing storage. Delete and reapply the EtcdCluster if it has no data yet, or else restore a snapshot ' +
    'into a new EtcdCluster'
  );
};

const isCompatible = (field: keyof Storage, desired: Storage, existing: Storage): boolean =>
  field === 'size'
    ? compare(desired.size ?? DEFAULT_VOLUME_SIZE, existing.size ?? DEFAULT_VOLUME_SIZE) >= 0
    : (desired[field] ?? (field === 'medium' ? '' : undefined)) === existing[field];

const isEqualSize = (desired: Storage, existing: Storage): boolean =>
  compare(desired.size ?? DEFAULT_VOLUME_SIZE, existing.size ?? DEFAULT_VOLUME_SIZE) === 0;

/**
 * Whether the controller has recorded a bootstrap attempt. If not, the Pods may belong to an existing cluster that has
 * lost all its status.
 */
const isBootstrapping = (request: RunFunctionRequest): boolean => {
  const status = observedQuorum(request)?.status;
  return status?.bootstrap !== undefined || status?.operation?.kind === 'Restore';
};

/** If the EtcdQuorum is lost or an orphaned cluster is being adopted, only the EtcdMembers record the medium. */
const recordedMedium = (request: RunFunctionRequest, cluster: Cluster): Storage => {
  const members = activeMembers(request, cluster).map((member) => asRecord(asRecord(member.spec).storage).medium);
  const medium = [asRecord(observedQuorum(request)?.spec).medium, ...members].find(
    (recorded) => typeof recorded === 'string',
  );
  return medium === undefined ? {} : { medium };
};

/** The class and size in the volume template, or the size of the tmpfs. An unset class (the default) stays unset. */
const recordedVolume = (request: RunFunctionRequest, cluster: Cluster): Storage => {
  for (const { spec } of activeMembers(request, cluster)) {
    const volume = asRecord(asRecord(asRecord(spec).volumeClaimTemplate).spec);
    const size = asRecord(asRecord(volume.resources).requests).storage;
    const { storageClassName } = volume;
    if (isNonEmptyString(size)) {
      return { storageClassName: typeof storageClassName === 'string' ? storageClassName : undefined, size };
    }
    const sizeLimit = tmpfsSize(asRecord(asRecord(spec).template).spec);
    if (sizeLimit !== undefined) return { size: sizeLimit };
  }
  return {};
};

export const tmpfsSize = (podSpec: unknown): string | undefined => {
  const { volumes } = asRecord(podSpec);
  const tmpfs = Array.isArray(volumes) ? volumes.find((volume) => asRecord(volume).name === DATA_VOLUME) : undefined;
  const { sizeLimit } = asRecord(asRecord(tmpfs).emptyDir);
  return isNonEmptyString(sizeLimit) ? sizeLimit : undefined;
};

/** The size of the smallest volume of an incomplete expansion, or of the tmpfs with which all members last served. */
export const smallestSizeInUse = (request: RunFunctionRequest): string | undefined => {
  const { smallestVolumeSize, servedSettings } = observedQuorum(request)?.status ?? {};
  return smallestVolumeSize ?? tmpfsSize(servedSettings?.pod);
};
