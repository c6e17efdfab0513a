/** The controller's informer caches, and the index functions that map each object to its cluster. */
import type { Namespace, Node, PersistentVolumeClaim, Pod } from 'kubernetes-types/core/v1.js';
import type { EtcdCluster } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdMember } from '../../api/generated/etcdmember.gen.ts';
import type { EtcdUser } from '../../api/generated/etcduser.gen.ts';
import { ANNOTATIONS, LABELS } from '../../api/names.ts';
import { userClusterRef } from '../../api/users.ts';
import { startWatchCache, type WatchCache } from '../adapters/kube/watch-cache.ts';
import type { WatchIncident } from '../adapters/kube/watch-loop.ts';
import { SNAPSHOT_LABEL, SNAPSHOT_OF_LABEL } from '../core/snapshots/agent-job.ts';
import { type Kube, type KubeObject, type Resource, resources, type Stored } from '../ports/kube.ts';
import { clusterKey, kinds, SELECTORS } from './context.ts';
import { defragPolicyKind } from './defragmentation/policies.ts';
import { defragKind } from './defragmentation/status.ts';
import { trimNode } from './observe/nodes.ts';
import { restoreKind } from './restore/restores.ts';
import { scheduleKind } from './snapshots/schedules.ts';
import { snapshotKind } from './snapshots/snapshot-jobs.ts';
import { userKind } from './users/apply.ts';

/**
 * The object's `namespace/name`. An EtcdQuorum or PodDisruptionBudget is named after its cluster, so this is also the
 * cluster's key.
 */
export const ownKey = ({ metadata }: Stored<KubeObject>): string =>
  clusterKey({ namespace: metadata.namespace ?? '', name: metadata.name });

/** Maps an object to the key of the object named by the given label. */
export const keyFromLabel =
  (label: string) =>
  ({ metadata }: Stored<KubeObject>): string | undefined => {
    const name = metadata.labels?.[label];
    return name === undefined ? undefined : clusterKey({ namespace: metadata.namespace ?? '', name });
  };

/** Maps a Pod or volume to the key of the cluster in its label. */
export const clusterKeyFromLabel = keyFromLabel(LABELS.cluster);

export const clusterOfMember = ({ metadata, spec }: Stored<EtcdMember>): string =>
  clusterKey({ namespace: metadata.namespace ?? '', name: spec.clusterName });

export const clusterKeyFromRef = ({
  metadata,
  spec,
}: Stored<KubeObject & { spec: { clusterRef: { name: string } } }>): string =>
  clusterKey({ namespace: metadata.namespace ?? '', name: spec.clusterRef.name });

/** Unlike other kinds, an EtcdUser can refer to a cluster in another namespace. */
export const clusterOfUser = (user: Stored<EtcdUser>): string => clusterKey(userClusterRef(user));

/** Keeps the fields that the controller reads, because whole EtcdClusters would use a lot of memory. */
const trimEtcdCluster = (etcdCluster: Stored<EtcdCluster>): void => {
  const { name, namespace, uid, resourceVersion, deletionTimestamp, finalizers, annotations } = etcdCluster.metadata;
  const skip = annotations?.[ANNOTATIONS.skipLastSnapshot];
  const { phase, members, leader, policy, stalledBy, conditions } = etcdCluster.status ?? {};
  Object.assign(etcdCluster, {
    metadata: {
      ...{ name, namespace, uid, resourceVersion, deletionTimestamp, finalizers },
      annotations: skip === undefined ? undefined : { [ANNOTATIONS.skipLastSnapshot]: skip },
    },
    spec: undefined,
    status: { phase, members, leader, policy, stalledBy, conditions },
  });
};

/** Only the labels of a namespace are read. */
const trimNamespace = (namespace: Stored<Namespace>): void => {
  delete namespace.metadata.annotations;
  delete namespace.spec;
  delete namespace.status;
};

/**
 * Every shard caches all objects of these kinds, because each reports metrics for the whole fleet, and because an
 * EtcdUser can be in another shard's namespace.
 */
const FLEET_WIDE: readonly Resource[] = [resources.etcdclusters, kinds.quorums, scheduleKind, userKind];

const isSharded = (resource: Resource, labelSelector: string | undefined): boolean =>
  resource.namespaced && !FLEET_WIDE.includes(resource) && labelSelector !== SELECTORS.retained;

/** Starts an informer cache for each kind, across all namespaces unless one is given. */
export const startWatches = (options: {
  readonly kube: Kube;
  readonly namespace: string | undefined;
  /** Whether a namespace belongs to this process's shard. Defaults to all. */
  readonly inShard?: (namespace: string) => boolean;
  readonly onIncident: (incident: WatchIncident) => void;
}) => {
  const watch = <T extends KubeObject>(
    resource: Resource<T>,
    index: (object: Stored<T>) => string | undefined,
    labelSelector?: string,
    trim?: (object: Stored<T>) => void,
  ): WatchCache<T> =>
    startWatchCache<T>({
      kube: options.kube,
      resource,
      namespace: resource.namespaced ? options.namespace : undefined,
      inNamespace: isSharded(resource, labelSelector) ? options.inShard : undefined,
      trim,
      labelSelector,
      index,
      onIncident: options.onIncident,
    });
  return {
    etcdClusters: watch(resources.etcdclusters, ownKey, undefined, trimEtcdCluster),
    members: watch(kinds.members, clusterOfMember),
    quorums: watch(kinds.quorums, ownKey),
    pods: watch<Pod>(resources.pods, clusterKeyFromLabel, SELECTORS.pods),
    volumes: watch<PersistentVolumeClaim>(resources.persistentvolumeclaims, clusterKeyFromLabel, SELECTORS.volumes),
    foreignPods: watch<Pod>(resources.pods, clusterKeyFromLabel, SELECTORS.foreign),
    foreignVolumes: watch<PersistentVolumeClaim>(
      resources.persistentvolumeclaims,
      clusterKeyFromLabel,
      SELECTORS.foreign,
    ),
    retainedVolumes: watch<PersistentVolumeClaim>(
      resources.persistentvolumeclaims,
      keyFromLabel(LABELS.retained),
      SELECTORS.retained,
    ),
    // No label selector, because a user may have created an unrelated budget with the cluster's name and without our
    // labels.
    budgets: watch(resources.poddisruptionbudgets, ({ metadata }) => metadata.namespace),
    nodes: watch<Node>(resources.nodes, () => undefined, undefined, trimNode),
    restores: watch(restoreKind, clusterKeyFromRef),
    defrags: watch(defragKind, clusterKeyFromRef),
    defragPolicies: watch(defragPolicyKind, clusterKeyFromRef),
    snapshots: watch(snapshotKind, clusterKeyFromRef),
    schedules: watch(scheduleKind, clusterKeyFromRef),
    jobs: watch(resources.jobs, keyFromLabel(SNAPSHOT_OF_LABEL), SNAPSHOT_LABEL),
    archivers: watch<Pod>(resources.pods, ({ metadata }) => metadata.namespace, LABELS.archiver),
    policies: watch(resources.etcdpolicies, () => undefined),
    users: watch(userKind, clusterOfUser),
    namespaces: watch<Namespace>(resources.namespaces, () => undefined, undefined, trimNamespace),
  };
};

export type Watches = ReturnType<typeof startWatches>;
