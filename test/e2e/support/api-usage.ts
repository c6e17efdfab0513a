/** Measures the cost of claims: tokens of Crossplane's circuit breaker, and writes to the API server while nothing changes. */
import type { EtcdCluster } from '../../../api/generated/etcdcluster.gen.ts';
import type { KubeObject, Resource } from '../../../runtime/ports/kube.ts';
import { conditionOf } from './etcd-cluster.ts';
import { type RecordedEvent, recordHistory } from './history.ts';
import { allKinds, type TestNamespace } from './namespace.ts';

/** Crossplane's default for each claim. One token is added each second. */
export const BREAKER_TOKENS = 100;

export type Breaker = AsyncDisposable & {
  /** The tokens that events of the claim and its composed objects have cost: two for a change, one for a creation or deletion. */
  tokens(): number;
  /** The lowest number of tokens that were left at any time. */
  least(): number;
  /** Whether the claim's condition `Responsive` was ever not True. Crossplane then had opened the breaker. */
  opened(): boolean;
};

/**
 * Counts the tokens in the same way as Crossplane, which watches the claim and its composed objects. A change costs two tokens, because
 * Crossplane counts the old and the new object. Objects that are being deleted cost nothing.
 */
export const watchBreaker = async (ns: TestNamespace): Promise<Breaker> => {
  let spent = 0;
  let left = BREAKER_TOKENS;
  let least = left;
  let at = performance.now();
  let opened = false;
  const take = ({ type, object }: RecordedEvent<KubeObject>): void => {
    if (type === 'PRESENT' || object.metadata.deletionTimestamp !== undefined) return;
    const now = performance.now();
    left = Math.min(BREAKER_TOKENS, left + (now - at) / 1000);
    at = now;
    const cost = type === 'MODIFIED' ? 2 : 1;
    spent += cost;
    left -= cost;
    least = Math.min(least, left);
  };
  const kinds = [
    allKinds.etcdmembers,
    allKinds.etcdquorums,
    allKinds.services,
    allKinds.configmaps,
  ] as unknown as readonly Resource<KubeObject>[];
  const histories = await Promise.all([
    recordHistory<EtcdCluster>(ns.kube, allKinds.etcdclusters as Resource<EtcdCluster>, ns, (event) => {
      take(event);
      const responsive = conditionOf(event.object, 'Responsive');
      if (responsive !== undefined && responsive.status !== 'True') opened = true;
    }),
    ...kinds.map((kind) => recordHistory(ns.kube, kind, ns, take)),
  ]);
  return {
    tokens: () => spent,
    least: () => Math.round(least),
    opened: () => opened,
    [Symbol.asyncDispose]: async () => {
      await Promise.all(histories.map(({ stop }) => stop()));
    },
  };
};

/**
 * The resource versions of all objects that belong to claims in a namespace. Leases are left out, because the runtime renews its own
 * Lease every two seconds even without clusters.
 */
export const resourceVersions = async (ns: TestNamespace): Promise<Map<string, string>> => {
  const kinds = [
    allKinds.etcdclusters,
    allKinds.etcdquorums,
    allKinds.etcdmembers,
    allKinds.pods,
    allKinds.persistentvolumeclaims,
    allKinds.services,
    allKinds.endpointslices,
    allKinds.poddisruptionbudgets,
    allKinds.configmaps,
    allKinds.events,
  ] as unknown as readonly Resource<KubeObject>[];
  const lists = await Promise.all(kinds.map((kind) => ns.list(kind)));
  return new Map(
    lists.flat().map(({ kind, metadata }) => [`${kind} ${metadata.name}`, metadata.resourceVersion] as const),
  );
};
