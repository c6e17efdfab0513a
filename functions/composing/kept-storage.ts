/**
 * Preserves the storage settings of a bootstrapped cluster. The API server rejects such edits once the EtcdCluster's
 * status has a cluster ID, but the cluster may have been bootstrapped just before that, and a policy can also change
 * the settings.
 */
import type { EtcdClusterStorage } from '../../api/generated/etcdcluster.gen.ts';
import { DATA_VOLUME } from '../../api/names.ts';
import { present } from '../../api/present.ts';
import { compare } from '../../api/quantity.ts';
import { type Cluster, clusterAsWritten, DEFAULT_VOLUME_SIZE, record } from './cluster.ts';
import type { RunFunctionRequest } from './exchange.ts';
import { hasBootstrapped, isText, quorumOf } from './settling.ts';
import { standingMembers } from './slots.ts';

export type KeptStorage = { readonly storage: EtcdClusterStorage; readonly refusal: string | undefined };

/** Undefined if the spec matches the existing storage, or if the cluster is not bootstrapped yet and can change. */
export const keptStorage = (request: RunFunctionRequest, cluster: Cluster): KeptStorage | undefined => {
  const bootstrapped = hasBootstrapped(request, cluster);
  if (bootstrapped === 'no' && isBootstrapping(request)) return undefined;
  const asked = cluster.spec.storage ?? {};
  const had = { ...recordedMedium(request, cluster), ...recordedVolume(request, cluster) };
  // A size meant for another medium does not carry over: 100Gi fits on a volume but not in memory.
  const isOtherMedium = 'medium' in had && !isKept('medium', asked, had);
  const changed = (['medium', 'storageClassName', 'size'] as const).filter(
    (field) =>
      field in had && (!isKept(field, asked, had) || (field === 'size' && isOtherMedium && !isEqualSize(asked, had))),
  );
  if (changed.length === 0) return undefined;
  const { medium, storageClassName, size, ...rest } = asked;
  const kept = Object.fromEntries(changed.map((field) => [field, had[field]]));
  const written = clusterAsWritten(request).spec.storage ?? {};
  // Only report fields that the user set, since the user cannot revert a value that comes from a policy.
  const refused = changed.filter((field) => written[field] !== undefined && written[field] === asked[field]);
  return {
    storage: { ...rest, ...present({ medium, storageClassName, size, ...kept }) },
    refusal: bootstrapped === 'yes' && refused.length > 0 ? refusalOf(refused, asked, had) : undefined,
  };
};

type Storage = Partial<Record<'medium' | 'storageClassName' | 'size', string | number | undefined>>;

const refusalOf = (fields: readonly string[], asked: Storage, had: Storage): string => {
  // The user can always fix this by raising the size, and suggesting a new cluster would put the data at risk.
  if (fields.every((field) => field === 'size')) {
    return (
      `spec.storage.size is ${asked.size}, but an earlier edit or a policy set it to ${had.size}, and storage cannot ` +
      `shrink. The members keep running. Set spec.storage.size to ${had.size} or more`
    );
  }
  return (
    `${fields.map((field) => `spec.storage.${field}`).join(' and ')} changed just after the cluster was bootstrapped, so it ` +
    'keeps its existing storage. Delete and reapply the EtcdCluster if it has no data yet, or else restore a snapshot ' +
    'into a new EtcdCluster'
  );
};

const isKept = (field: keyof Storage, asked: Storage, had: Storage): boolean =>
  field === 'size'
    ? compare(asked.size ?? DEFAULT_VOLUME_SIZE, had.size ?? DEFAULT_VOLUME_SIZE) >= 0
    : (asked[field] ?? (field === 'medium' ? '' : undefined)) === had[field];

const isEqualSize = (asked: Storage, had: Storage): boolean =>
  compare(asked.size ?? DEFAULT_VOLUME_SIZE, had.size ?? DEFAULT_VOLUME_SIZE) === 0;

/**
 * Whether the controller has recorded a bootstrap attempt. If not, the Pods may belong to an existing cluster that has
 * lost all its status.
 */
const isBootstrapping = (request: RunFunctionRequest): boolean => {
  const status = quorumOf(request)?.status;
  return status?.bootstrap !== undefined || status?.operation?.kind === 'Restore';
};

/** If the EtcdQuorum is lost or an orphaned cluster is being adopted, only the EtcdMembers record the medium. */
const recordedMedium = (request: RunFunctionRequest, cluster: Cluster): Storage => {
  const members = standingMembers(request, cluster).map((member) => record(record(member.spec).storage).medium);
  const medium = [record(quorumOf(request)?.spec).medium, ...members].find((one) => typeof one === 'string');
  return medium === undefined ? {} : { medium };
};

/** The class and size in the volume template, or the size of the tmpfs. An unset class (the default) stays unset. */
const recordedVolume = (request: RunFunctionRequest, cluster: Cluster): Storage => {
  for (const { spec } of standingMembers(request, cluster)) {
    const volume = record(record(record(spec).volumeClaimTemplate).spec);
    const size = record(record(volume.resources).requests).storage;
    const { storageClassName } = volume;
    if (isText(size)) {
      return { storageClassName: typeof storageClassName === 'string' ? storageClassName : undefined, size };
    }
    const { volumes } = record(record(record(spec).template).spec);
    const tmpfs = Array.isArray(volumes) ? volumes.find((one) => record(one).name === DATA_VOLUME) : undefined;
    const { sizeLimit } = record(record(tmpfs).emptyDir);
    if (isText(sizeLimit)) return { size: sizeLimit };
  }
  return {};
};
