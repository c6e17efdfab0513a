/**
 * Maps watch events to reconcile requests. Clusters, restores, defragmentations, snapshots and schedules are reconciled
 * separately, each kind from its own work queue.
 */
import type { Node, Pod } from 'kubernetes-types/core/v1.js';
import type { EtcdDefrag } from '../../api/generated/etcddefrag.gen.ts';
import type { EtcdSnapshot } from '../../api/generated/etcdsnapshot.gen.ts';
import { LABELS, SEED_ROLE } from '../../api/names.ts';
import type { WatchCache } from '../adapters/kube/watch-cache.ts';
import { isOver } from '../core/defragmentation/waiting.ts';
import { SNAPSHOT_LABEL } from '../core/snapshots/agent-job.ts';
import { SCHEDULE_LABEL } from '../core/snapshots/snapshot-job.ts';
import type { KubeObject, Stored } from '../ports/kube.ts';
import { clusterKey, clusterOf } from './context.ts';
import { policyOf } from './defragmentation/policies.ts';
import { observedNode } from './observe/nodes.ts';
import { clusterOfMember, labelled, labelledCluster, ownKey, referredCluster, type Watches } from './watches.ts';

export type Queue = 'claims' | 'clusters' | 'restores' | 'defrags' | 'defragPolicies' | 'snapshots' | 'schedules';
type Kind = keyof Watches;
type ObjectOf<K extends Kind> = Watches[K] extends WatchCache<infer T> ? T : never;

/** The caches that the mapping functions read. */
export type Known = {
  readonly quorums: Pick<Watches['quorums'], 'get'>;
  readonly pods: Pick<Watches['pods'], 'list'>;
  readonly restores: Pick<Watches['restores'], 'byIndex'>;
  readonly defrags: Pick<Watches['defrags'], 'byIndex'>;
  readonly snapshots: Pick<Watches['snapshots'], 'byIndex'>;
  readonly schedules: Pick<Watches['schedules'], 'byIndex'>;
};

/** Maps an object to the keys to enqueue in one work queue. */
type Keys<T extends KubeObject> = (object: Stored<T>, known: Known) => string | undefined | readonly string[];

type Row<T extends KubeObject> = { readonly [Q in Queue]?: Keys<T> } & {
  /** An optional predicate that filters the events. */
  readonly onlyIf?: (before: Stored<T> | undefined, after: Stored<T> | undefined) => boolean;
};

const all = (keys: string | undefined | readonly string[]): readonly string[] => [keys ?? []].flat();

const when =
  <T extends KubeObject>(holds: (object: Stored<T>, known: Known) => boolean, keys: Keys<T>): Keys<T> =>
  (object, known) =>
    holds(object, known) ? keys(object, known) : undefined;

const restoresOf =
  <T extends KubeObject>(clusters: Keys<T>): Keys<T> =>
  (object, known) =>
    all(clusters(object, known)).flatMap((cluster) => known.restores.byIndex(cluster).map(ownKey));

const isLeft = ({ status = {} }: Stored<EtcdDefrag>): boolean => !isOver(status);

/** Maps to the unfinished EtcdDefrags of the given clusters. */
const defragsOf =
  <T extends KubeObject>(clusters: Keys<T>): Keys<T> =>
  (object, known) =>
    all(clusters(object, known)).flatMap((cluster) => known.defrags.byIndex(cluster).filter(isLeft).map(ownKey));

const ownPolicy: Keys<EtcdDefrag> = (defrag) => {
  const name = policyOf(defrag)?.name;
  return name === undefined ? undefined : clusterKey({ namespace: defrag.metadata.namespace ?? '', name });
};

const schedulesOf: Keys<KubeObject> = (quorum, known) => known.schedules.byIndex(ownKey(quorum)).map(ownKey);

/** Maps to the cluster's pending snapshots, which may be able to start now. */
const waitingSnapshotsOf: Keys<KubeObject> = (quorum, known) =>
  known.snapshots
    .byIndex(ownKey(quorum))
    .filter(({ status }) => status?.phase === undefined || status.phase === 'Pending')
    .map(ownKey);

/** A seed Pod has member labels and is therefore in the Pod cache. Its failures are reported on the EtcdRestore. */
const fillsVolume = ({ metadata }: Stored<Pod>): boolean => metadata.labels?.[LABELS.role] === SEED_ROLE;

const hasQuorum = (object: Stored<KubeObject>, { quorums }: Known): boolean => {
  const { namespace, name } = clusterOf(ownKey(object));
  return quorums.get(namespace, name) !== undefined;
};

/**
 * Whether the cluster's reconcile depends on this snapshot: a restore may be waiting for it to complete, or a
 * defragmentation for it to finish, and a cluster that has lost quorum lists its snapshots as recovery options.
 */
const isAwaited = (snapshot: Stored<EtcdSnapshot>, { quorums, restores, defrags }: Known): boolean => {
  const cluster = referredCluster(snapshot);
  const { namespace, name } = clusterOf(cluster);
  const isWaitedFor = restores.byIndex(cluster).length > 0 || defrags.byIndex(cluster).some(isLeft);
  return isWaitedFor || quorums.get(namespace, name)?.status?.phase === 'QuorumLost';
};

const clustersOnNode: Keys<Node> = ({ metadata }, { pods }) =>
  pods
    .list()
    .filter(({ spec }) => spec?.nodeName === metadata.name)
    .flatMap((pod) => labelledCluster(pod) ?? []);

/** The kubelet updates its Node every few minutes, but only changes to readiness and cordoning matter. */
const nodeChanged = (before: Stored<Node> | undefined, after: Stored<Node> | undefined): boolean => {
  const state = (node: Stored<Node> | undefined): string | undefined =>
    node === undefined ? undefined : `${observedNode(node)?.is ?? 'silent'} ${node.spec?.unschedulable === true}`;
  return state(before) !== state(after);
};

/**
 * For each watched kind, the keys to enqueue in each work queue. `ownKey` is the key of the object itself, or of the
 * cluster with the same name.
 */
const WAKES: { readonly [K in Kind]: Row<ObjectOf<K>> } = {
  claims: { claims: ownKey },
  quorums: {
    claims: ownKey,
    clusters: ownKey,
    restores: restoresOf(ownKey),
    defrags: defragsOf(ownKey),
    snapshots: waitingSnapshotsOf,
    schedules: schedulesOf,
  },
  members: { claims: clusterOfMember, clusters: clusterOfMember },
  pods: { clusters: labelledCluster, restores: when(fillsVolume, restoresOf(labelledCluster)) },
  volumes: { clusters: labelledCluster, restores: restoresOf(labelledCluster) },
  foreignPods: { clusters: labelledCluster },
  foreignVolumes: { clusters: labelledCluster },
  retainedVolumes: { clusters: labelled(LABELS.retained) },
  budgets: { clusters: when(hasQuorum, ownKey) },
  nodes: { onlyIf: nodeChanged, clusters: clustersOnNode, restores: restoresOf(clustersOnNode) },
  restores: { clusters: referredCluster, restores: ownKey },
  // When an EtcdDefrag finishes, the next one for the same cluster can start.
  defrags: {
    clusters: referredCluster,
    defragPolicies: ownPolicy,
    defrags: (defrag, known) => [ownKey(defrag), ...all(defragsOf(referredCluster)(defrag, known))],
  },
  defragPolicies: { defragPolicies: ownKey },
  snapshots: {
    claims: referredCluster,
    clusters: when(isAwaited, referredCluster),
    restores: restoresOf(referredCluster),
    defrags: defragsOf(referredCluster),
    snapshots: ownKey,
    schedules: labelled(SCHEDULE_LABEL),
  },
  schedules: { claims: referredCluster, schedules: ownKey },
  jobs: { snapshots: labelled(SNAPSHOT_LABEL) },
};

/** On becoming leader, the controller handles every existing object of these kinds as if it had just been created. */
const AT_START: readonly Kind[] = [
  'claims',
  'quorums',
  'members',
  'retainedVolumes',
  'restores',
  'defrags',
  'defragPolicies',
  'snapshots',
  'schedules',
];

/** Returns the keys to enqueue for a watch event. An object that moved between clusters enqueues both. */
export const requestsFor = <K extends Kind>(
  kind: K,
  before: Stored<ObjectOf<K>> | undefined,
  after: Stored<ObjectOf<K>> | undefined,
  known: Known,
): { readonly [Q in Queue]?: readonly string[] } => {
  const { onlyIf, ...queues } = WAKES[kind] as Row<ObjectOf<K>>;
  if (onlyIf?.(before, after) === false) return {};
  const objects = [before, after].filter((object) => object !== undefined);
  const woken = Object.entries(queues).map(([queue, keys]) => [
    queue,
    [...new Set(objects.flatMap((object) => all(keys(object, known))))],
  ]);
  return Object.fromEntries(woken.filter(([, keys]) => keys?.length !== 0));
};

/** Returns the key of the cluster that a queued object belongs to, or undefined if the object no longer exists. */
export const clusterBehind = (
  queue: Queue,
  key: string,
  watches: { readonly [Q in Exclude<Queue, 'claims' | 'clusters'>]: Pick<Watches[Q], 'get'> },
): string | undefined => {
  if (queue === 'claims' || queue === 'clusters') return key;
  const { namespace, name } = clusterOf(key);
  const object = watches[queue].get(namespace, name);
  return object === undefined ? undefined : referredCluster(object);
};

/** Registers the event handlers on all caches, and enqueues the existing objects of the operator's own kinds. */
export const enqueueOnChanges = (watches: Watches, wake: (queue: Queue, key: string) => void): void => {
  const follow = <K extends Kind>(kind: K): void => {
    // The cast is safe because each cache holds objects of its own kind.
    const cache = watches[kind] as unknown as WatchCache<ObjectOf<K>>;
    const onChange = (before: Stored<ObjectOf<K>> | undefined, after: Stored<ObjectOf<K>> | undefined): void => {
      for (const [queue, keys] of Object.entries(requestsFor(kind, before, after, watches))) {
        for (const key of keys) wake(queue as Queue, key);
      }
    };
    cache.onChange((_, before, after) => onChange(before, after));
    if (AT_START.includes(kind)) for (const object of cache.list()) onChange(undefined, object);
  };
  for (const kind of Object.keys(WAKES) as Kind[]) follow(kind);
};
