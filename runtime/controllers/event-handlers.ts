/**
 * Maps watch events to reconcile requests. Clusters, restores, defragmentations, snapshots, schedules and the users of
 * a cluster are reconciled separately, each from their own work queue.
 */
import type { Namespace, Node, Pod } from 'kubernetes-types/core/v1.js';
import type { EtcdDefrag } from '../../api/generated/etcddefrag.gen.ts';
import type { EtcdSnapshot } from '../../api/generated/etcdsnapshot.gen.ts';
import type { EtcdSnapshotSchedule } from '../../api/generated/etcdsnapshotschedule.gen.ts';
import { LABELS, SEED_ROLE } from '../../api/names.ts';
import type { WatchCache } from '../adapters/kube/watch-cache.ts';
import { isFinished } from '../core/defragmentation/waiting.ts';
import { SNAPSHOT_LABEL } from '../core/snapshots/agent-job.ts';
import { SCHEDULE_LABEL } from '../core/snapshots/snapshot-job.ts';
import type { KubeObject, Stored } from '../ports/kube.ts';
import { clusterKey, parseClusterKey } from './context.ts';
import { policyOf } from './defragmentation/policies.ts';
import { isDraining, observedNode } from './observe/nodes.ts';
import {
  clusterKeyFromLabel,
  clusterKeyFromRef,
  clusterOfMember,
  clusterOfUser,
  keyFromLabel,
  ownKey,
  type Watches,
} from './watches.ts';

export type Queue =
  // The EtcdClusters. The name is a label value of the queue metrics.
  'claims' | 'clusters' | 'statuses' | 'restores' | 'defrags' | 'defragPolicies' | 'snapshots' | 'schedules' | 'users';
type Kind = keyof Watches;
type ObjectOf<K extends Kind> = Watches[K] extends WatchCache<infer T> ? T : never;

/** The caches that the mapping functions read. */
export type HandlerCaches = {
  readonly quorums: Pick<Watches['quorums'], 'get'>;
  readonly pods: Pick<Watches['pods'], 'list'>;
  readonly restores: Pick<Watches['restores'], 'byIndex'>;
  readonly defrags: Pick<Watches['defrags'], 'byIndex'>;
  readonly snapshots: Pick<Watches['snapshots'], 'byIndex'>;
  readonly schedules: Pick<Watches['schedules'], 'byIndex'>;
  readonly users: Pick<Watches['users'], 'list'>;
};

/** Maps an object to the keys to enqueue in one work queue. */
type MapFunc<T extends KubeObject> = (
  object: Stored<T>,
  caches: HandlerCaches,
) => string | undefined | readonly string[];

type EventHandler<T extends KubeObject> = { readonly [Q in Queue]?: MapFunc<T> } & {
  /** An optional predicate that filters the events. */
  readonly onlyIf?: (before: Stored<T> | undefined, after: Stored<T> | undefined) => boolean;
};

const toArray = (keys: string | undefined | readonly string[]): readonly string[] => [keys ?? []].flat();

const when =
  <T extends KubeObject>(
    predicate: (object: Stored<T>, caches: HandlerCaches) => boolean,
    keys: MapFunc<T>,
  ): MapFunc<T> =>
  (object, caches) =>
    predicate(object, caches) ? keys(object, caches) : undefined;

const restoresOf =
  <T extends KubeObject>(clusters: MapFunc<T>): MapFunc<T> =>
  (object, caches) =>
    toArray(clusters(object, caches)).flatMap((cluster) => caches.restores.byIndex(cluster).map(ownKey));

const isUnfinished = ({ status = {} }: Stored<EtcdDefrag>): boolean => !isFinished(status);

/** Maps to the unfinished EtcdDefrags of the given clusters. */
const defragsOf =
  <T extends KubeObject>(clusters: MapFunc<T>): MapFunc<T> =>
  (object, caches) =>
    toArray(clusters(object, caches)).flatMap((cluster) =>
      caches.defrags.byIndex(cluster).filter(isUnfinished).map(ownKey),
    );

const ownPolicy: MapFunc<EtcdDefrag> = (defrag) => {
  const name = policyOf(defrag)?.name;
  return name === undefined ? undefined : clusterKey({ namespace: defrag.metadata.namespace ?? '', name });
};

const schedulesOf: MapFunc<KubeObject> = (quorum, caches) => caches.schedules.byIndex(ownKey(quorum)).map(ownKey);

/** Maps to the cluster's pending snapshots, which may be able to start now. */
const waitingSnapshotsOf: MapFunc<KubeObject> = (quorum, caches) =>
  caches.snapshots
    .byIndex(ownKey(quorum))
    .filter(({ status }) => status?.phase === undefined || status.phase === 'Pending')
    .map(ownKey);

/** A seed Pod has member labels and is therefore in the Pod cache. Its failures are reported on the EtcdRestore. */
const isSeedPod = ({ metadata }: Stored<Pod>): boolean => metadata.labels?.[LABELS.role] === SEED_ROLE;

const hasEtcdQuorum = (object: Stored<KubeObject>, { quorums }: HandlerCaches): boolean => {
  const { namespace, name } = parseClusterKey(ownKey(object));
  return quorums.get(namespace, name) !== undefined;
};

/** Such a cluster lists its snapshots and its archive as recovery options. */
const hasLostQuorum = (
  { metadata, spec }: Stored<EtcdSnapshot | EtcdSnapshotSchedule>,
  { quorums }: HandlerCaches,
): boolean => quorums.get(metadata.namespace ?? '', spec.clusterRef.name)?.status?.phase === 'QuorumLost';

/**
 * Whether the cluster's reconcile depends on this snapshot: a restore may be waiting for it to complete, or a
 * defragmentation for it to finish, and a cluster that has lost quorum lists its snapshots as recovery options.
 */
const isAwaited = (snapshot: Stored<EtcdSnapshot>, caches: HandlerCaches): boolean => {
  const cluster = clusterKeyFromRef(snapshot);
  const { restores, defrags } = caches;
  const isWaitedFor = restores.byIndex(cluster).length > 0 || defrags.byIndex(cluster).some(isUnfinished);
  return isWaitedFor || hasLostQuorum(snapshot, caches);
};

export const clustersWithPodOn = (node: string, { pods }: HandlerCaches): readonly string[] =>
  pods
    .list()
    .filter(({ spec }) => spec?.nodeName === node)
    .flatMap((pod) => clusterKeyFromLabel(pod) ?? []);

const clustersOnNode: MapFunc<Node> = ({ metadata }, caches) => clustersWithPodOn(metadata.name, caches);

/** The kubelet updates its Node every few minutes, but only changes to readiness and draining matter. */
const nodeChanged = (before: Stored<Node> | undefined, after: Stored<Node> | undefined): boolean => {
  const state = (node: Stored<Node> | undefined): string | undefined =>
    node === undefined ? undefined : `${observedNode(node)?.is ?? 'silent'} ${isDraining(node)}`;
  return state(before) !== state(after);
};

const clustersUsedFrom: MapFunc<Namespace> = ({ metadata }, { users }) =>
  users
    .list()
    .filter((user) => user.metadata.namespace === metadata.name)
    .map(clusterOfUser);

/**
 * For each watched kind, the keys to enqueue in each work queue. `ownKey` is the key of the object itself, or of the
 * cluster with the same name.
 */
const EVENT_HANDLERS: { readonly [K in Kind]: EventHandler<ObjectOf<K>> } = {
  etcdClusters: { claims: ownKey, statuses: ownKey },
  quorums: {
    claims: ownKey,
    clusters: ownKey,
    statuses: ownKey,
    restores: restoresOf(ownKey),
    defrags: defragsOf(ownKey),
    snapshots: waitingSnapshotsOf,
    schedules: schedulesOf,
    users: ownKey,
  },
  members: { claims: clusterOfMember, clusters: clusterOfMember },
  pods: { clusters: clusterKeyFromLabel, restores: when(isSeedPod, restoresOf(clusterKeyFromLabel)) },
  volumes: { clusters: clusterKeyFromLabel, restores: restoresOf(clusterKeyFromLabel) },
  foreignPods: { clusters: clusterKeyFromLabel },
  foreignVolumes: { clusters: clusterKeyFromLabel },
  retainedVolumes: { clusters: keyFromLabel(LABELS.retained) },
  budgets: { clusters: when(hasEtcdQuorum, ownKey) },
  nodes: { onlyIf: nodeChanged, clusters: clustersOnNode, restores: restoresOf(clustersOnNode) },
  restores: { clusters: clusterKeyFromRef, restores: ownKey },
  // When an EtcdDefrag finishes, the next one for the same cluster can start.
  defrags: {
    clusters: clusterKeyFromRef,
    defragPolicies: ownPolicy,
    defrags: (defrag, caches) => [ownKey(defrag), ...toArray(defragsOf(clusterKeyFromRef)(defrag, caches))],
  },
  defragPolicies: { defragPolicies: ownKey },
  snapshots: {
    claims: clusterKeyFromRef,
    clusters: when(isAwaited, clusterKeyFromRef),
    restores: restoresOf(clusterKeyFromRef),
    defrags: defragsOf(clusterKeyFromRef),
    snapshots: ownKey,
    schedules: keyFromLabel(SCHEDULE_LABEL),
  },
  schedules: { claims: clusterKeyFromRef, clusters: when(hasLostQuorum, clusterKeyFromRef), schedules: ownKey },
  jobs: {
    snapshots: when(({ metadata }) => metadata.labels?.[SNAPSHOT_LABEL] !== '', keyFromLabel(SNAPSHOT_LABEL)),
    restores: restoresOf(keyFromLabel(LABELS.snapshotOf)),
  },
  archivers: { schedules: keyFromLabel(LABELS.archiver) },
  // Counts and waves concern the whole fleet, and poll this cache.
  policies: {},
  users: { users: clusterOfUser },
  namespaces: { users: clustersUsedFrom },
};

/** On becoming leader, the controller handles every existing object of these kinds as if it had just been created. */
const INITIAL_SYNC_KINDS: readonly Kind[] = [
  'etcdClusters',
  'quorums',
  'members',
  'retainedVolumes',
  'restores',
  'defrags',
  'defragPolicies',
  'snapshots',
  'schedules',
  'users',
];

/** Returns the keys to enqueue for a watch event. An object that moved between clusters enqueues both. */
export const requestsFor = <K extends Kind>(
  kind: K,
  before: Stored<ObjectOf<K>> | undefined,
  after: Stored<ObjectOf<K>> | undefined,
  caches: HandlerCaches,
): { readonly [Q in Queue]?: readonly string[] } => {
  const { onlyIf, ...queues } = EVENT_HANDLERS[kind] as EventHandler<ObjectOf<K>>;
  if (onlyIf?.(before, after) === false) return {};
  const objects = [before, after].filter((object) => object !== undefined);
  const requests = Object.entries(queues).map(([queue, keys]) => [
    queue,
    [...new Set(objects.flatMap((object) => toArray(keys(object, caches))))],
  ]);
  return Object.fromEntries(requests.filter(([, keys]) => keys?.length !== 0));
};

/** Returns the key of the cluster that a queued object belongs to, or undefined if the object no longer exists. */
export const clusterKeyForRequest = (
  queue: Queue,
  key: string,
  watches: { readonly [Q in Exclude<Queue, 'claims' | 'clusters' | 'statuses' | 'users'>]: Pick<Watches[Q], 'get'> },
): string | undefined => {
  if (queue === 'claims' || queue === 'clusters' || queue === 'statuses' || queue === 'users') return key;
  const { namespace, name } = parseClusterKey(key);
  const object = watches[queue].get(namespace, name);
  return object === undefined ? undefined : clusterKeyFromRef(object);
};

/** Registers the event handlers on all caches, and enqueues the existing objects of the operator's own kinds. */
export const enqueueOnChanges = (watches: Watches, enqueue: (queue: Queue, key: string) => void): void => {
  const register = <K extends Kind>(kind: K): void => {
    // The cast is safe because each cache holds objects of its own kind.
    const cache = watches[kind] as unknown as WatchCache<ObjectOf<K>>;
    const onChange = (before: Stored<ObjectOf<K>> | undefined, after: Stored<ObjectOf<K>> | undefined): void => {
      for (const [queue, keys] of Object.entries(requestsFor(kind, before, after, watches))) {
        for (const key of keys) enqueue(queue as Queue, key);
      }
    };
    cache.onChange((_, before, after) => onChange(before, after));
    if (INITIAL_SYNC_KINDS.includes(kind)) for (const object of cache.list()) onChange(undefined, object);
  };
  for (const kind of Object.keys(EVENT_HANDLERS) as Kind[]) register(kind);
};
