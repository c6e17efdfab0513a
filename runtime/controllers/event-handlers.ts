/**
 * Which passes a change begins: see the table WAKES. Each pass is over one cluster, restore, defragmentation, snapshot or
 * schedule, and each of these kinds has a queue.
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

/** What the table reads of the caches. */
export type Known = {
  readonly quorums: Pick<Watches['quorums'], 'get'>;
  readonly pods: Pick<Watches['pods'], 'list'>;
  readonly restores: Pick<Watches['restores'], 'byIndex'>;
  readonly defrags: Pick<Watches['defrags'], 'byIndex'>;
  readonly snapshots: Pick<Watches['snapshots'], 'byIndex'>;
  readonly schedules: Pick<Watches['schedules'], 'byIndex'>;
};

/** The keys that an object wakes in one queue. */
type Keys<T extends KubeObject> = (object: Stored<T>, known: Known) => string | undefined | readonly string[];

type Row<T extends KubeObject> = { readonly [Q in Queue]?: Keys<T> } & {
  /** If present, only these changes of the object begin a pass. */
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

/** EtcdDefrags of these clusters that have not ended. */
const defragsOf =
  <T extends KubeObject>(clusters: Keys<T>): Keys<T> =>
  (object, known) =>
    all(clusters(object, known)).flatMap((cluster) => known.defrags.byIndex(cluster).filter(isLeft).map(ownKey));

const ownPolicy: Keys<EtcdDefrag> = (defrag) => {
  const name = policyOf(defrag)?.name;
  return name === undefined ? undefined : clusterKey({ namespace: defrag.metadata.namespace ?? '', name });
};

const schedulesOf: Keys<KubeObject> = (quorum, known) => known.schedules.byIndex(ownKey(quorum)).map(ownKey);

/** Snapshots that wait for their cluster. They may be possible now. */
const waitingSnapshotsOf: Keys<KubeObject> = (quorum, known) =>
  known.snapshots
    .byIndex(ownKey(quorum))
    .filter(({ status }) => status?.phase === undefined || status.phase === 'Pending')
    .map(ownKey);

/** The Pod that fills a volume has a member's labels, so it is in the cache of Pods. Its EtcdRestore reports its failures. */
const fillsVolume = ({ metadata }: Stored<Pod>): boolean => metadata.labels?.[LABELS.role] === SEED_ROLE;

const hasQuorum = (object: Stored<KubeObject>, { quorums }: Known): boolean => {
  const { namespace, name } = clusterOf(ownKey(object));
  return quorums.get(namespace, name) !== undefined;
};

/**
 * A restore may wait until this snapshot is complete, and a defragmentation until it has ended. A cluster without a quorum lists
 * the snapshots for its recovery.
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

/** A kubelet changes its Node every few minutes. Only a change of the Node's state or of its cordon matters. */
const nodeChanged = (before: Stored<Node> | undefined, after: Stored<Node> | undefined): boolean => {
  const state = (node: Stored<Node> | undefined): string | undefined =>
    node === undefined ? undefined : `${observedNode(node)?.is ?? 'silent'} ${node.spec?.unschedulable === true}`;
  return state(before) !== state(after);
};

/** A row says what a changed object wakes. `ownKey` is the object itself, or the cluster that has the same name. */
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
  // The end of one EtcdDefrag lets the next one of its cluster begin.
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

/** When this process begins to lead, each object of these kinds wakes what a change of it would wake. */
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

/** The keys that a change wakes. An object that has moved from one cluster to another wakes both. */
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

/** The cluster that the object of a key belongs to. Undefined if the object is gone. */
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

/** Calls `wake` after each change from now on, and at once for all objects of the operator's own kinds. */
export const enqueueOnChanges = (watches: Watches, wake: (queue: Queue, key: string) => void): void => {
  const follow = <K extends Kind>(kind: K): void => {
    // The cast is safe: the cache of a kind has the objects of that kind.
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
