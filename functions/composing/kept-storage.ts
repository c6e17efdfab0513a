/**
 * Keeps the storage of a cluster that has formed. The API server refuses such an edit as soon as the claim's status has the cluster
 * ID. But the cluster may have formed a moment earlier, and a policy may ask for other volumes than there are.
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

/** Undefined if the claim asks for the storage that the cluster has, or if the cluster has not formed and can still change. */
export const keptStorage = (request: RunFunctionRequest, cluster: Cluster): KeptStorage | undefined => {
  const bootstrapped = hasBootstrapped(request, cluster);
  if (bootstrapped === 'no' && isBootstrapping(request)) return undefined;
  const asked = cluster.spec.storage ?? {};
  const had = { ...recordedMedium(request, cluster), ...recordedVolume(request, cluster) };
  // A size that was asked for another medium says nothing about this one: 100Gi fit on a volume, but not into memory.
  const isOtherMedium = 'medium' in had && !isKept('medium', asked, had);
  const changed = (['medium', 'storageClassName', 'size'] as const).filter(
    (field) =>
      field in had && (!isKept(field, asked, had) || (field === 'size' && isOtherMedium && !isEqualSize(asked, had))),
  );
  if (changed.length === 0) return undefined;
  const { medium, storageClassName, size, ...rest } = asked;
  const kept = Object.fromEntries(changed.map((field) => [field, had[field]]));
  const written = clusterAsWritten(request).spec.storage ?? {};
  // Report only fields that the user wrote. The user cannot take back a field that a policy gave.
  const refused = changed.filter((field) => written[field] !== undefined && written[field] === asked[field]);
  return {
    storage: { ...rest, ...present({ medium, storageClassName, size, ...kept }) },
    refusal: bootstrapped === 'yes' && refused.length > 0 ? refusalOf(refused, asked, had) : undefined,
  };
};

type Storage = Partial<Record<'medium' | 'storageClassName' | 'size', string | number | undefined>>;

const refusalOf = (fields: readonly string[], asked: Storage, had: Storage): string => {
  // The user can take back a smaller size, also one below that of a policy. To advise a new cluster would put the data at risk.
  if (fields.every((field) => field === 'size')) {
    return (
      `spec.storage.size is ${asked.size}, but an earlier edit or a policy gave the cluster ${had.size}, and storage cannot ` +
      `shrink. The members keep running. Set spec.storage.size to ${had.size} or more`
    );
  }
  return (
    `${fields.map((field) => `spec.storage.${field}`).join(' and ')} changed just after the cluster had formed, so the cluster ` +
    'keeps its former storage. Delete the EtcdCluster and apply it again if it has no data yet, or else move the data to a new ' +
    'EtcdCluster by a snapshot'
  );
};

const isKept = (field: keyof Storage, asked: Storage, had: Storage): boolean =>
  field === 'size'
    ? compare(asked.size ?? DEFAULT_VOLUME_SIZE, had.size ?? DEFAULT_VOLUME_SIZE) >= 0
    : (asked[field] ?? (field === 'medium' ? '' : undefined)) === had[field];

const isEqualSize = (asked: Storage, had: Storage): boolean =>
  compare(asked.size ?? DEFAULT_VOLUME_SIZE, had.size ?? DEFAULT_VOLUME_SIZE) === 0;

/**
 * Whether the runtime has a record of its attempt to form the cluster. Without one, the Pods may be those of a cluster whose records
 * are all lost.
 */
const isBootstrapping = (request: RunFunctionRequest): boolean => {
  const status = quorumOf(request)?.status;
  return status?.bootstrap !== undefined || status?.operation?.kind === 'Restore';
};

/** If the EtcdQuorum is lost, or the claim takes over an orphaned cluster, only the EtcdMembers show the medium. */
const recordedMedium = (request: RunFunctionRequest, cluster: Cluster): Storage => {
  const members = standingMembers(request, cluster).map((member) => record(record(member.spec).storage).medium);
  const medium = [record(quorumOf(request)?.spec).medium, ...members].find((one) => typeof one === 'string');
  return medium === undefined ? {} : { medium };
};

/** The class and size with which volumes are made now, or the size of a tmpfs. An absent class is the default one, and stays absent. */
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
