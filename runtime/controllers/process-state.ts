/** What the controller remembers between reconciles. It must work correctly after losing all of it in a restart. */

import type { CpuUse } from '../core/cluster/cpu-use.ts';
import type { TrackedHistory } from '../core/cluster/history.ts';
import type { Latencies } from '../core/cluster/latency.ts';
import type { Observed, WrittenEntries } from '../core/cluster/observed.ts';
import { createStatusThrottle } from '../core/report/status-throttle.ts';
import type { KubeObject, Stored } from '../ports/kube.ts';
import { createNodeContacts, type NodeContacts } from './node-contacts.ts';
import { createSilentNodes, type SilentNodes } from './silent-nodes.ts';

/** The clusters in whose namespace no watched object has changed since their last full observation began. */
type Unchanged = {
  add(namespace: string, cluster: string): void;
  has(namespace: string, cluster: string): boolean;
  clear(namespace: string): void;
};

const createUnchanged = (): Unchanged => {
  const byNamespace = new Map<string, Set<string>>();
  return {
    add: (namespace, name) =>
      void byNamespace.set(namespace, (byNamespace.get(namespace) ?? new Set<string>()).add(name)),
    has: (namespace, name) => byNamespace.get(namespace)?.has(name) === true,
    clear: (namespace) => void byNamespace.delete(namespace),
  };
};

export type ProcessState = {
  /**
   * The highest revision that this process has observed, by `incarnationKey`. It is written to the volume as the
   * revision floor only when the member stops, because writing it earlier would cost an API request for every change to
   * the data.
   */
  readonly revisions: Map<string, bigint>;
  /** The last revision that this process observed for each cluster, by `clusterKey`. Reported on quorum loss. */
  readonly lastSeen: Map<string, NonNullable<Observed['lastSeen']>>;
  /** The growth and the compactions of each cluster's database, by `clusterKey`. */
  readonly histories: Map<string, TrackedHistory>;
  /** The comparison of each cluster's members, by `clusterKey`, with the Raft index of its last sample. */
  readonly latencies: Map<
    string,
    { readonly latencies: Latencies; readonly index: bigint; readonly notBefore: number }
  >;
  /** The CPU time of each cluster's members, by `clusterKey`, while a lower limit is compared with it. */
  readonly cpuUse: Map<string, CpuUse>;
  /**
   * The members that did not respond in the last reconcile, by container ID, with the number of Raft entries committed
   * to unblock them.
   */
  readonly unresponsive: Map<string, WrittenEntries>;
  readonly silentNodes: SilentNodes;
  readonly nodeContacts: NodeContacts;
  readonly unchanged: Unchanged;
  /**
   * The cached authentication status of each cluster and when it was fetched, by `clusterKey`. The query goes
   * through the Raft log, so a cluster in steady state must not be queried on every reconcile.
   */
  readonly authStatusCache: Map<string, { readonly at: number; readonly enabled: boolean }>;
  /** The time of each cluster's latest round of restarts for revoked permissions, by `clusterKey`. */
  readonly revocationRounds: Map<string, number>;
  /** The takeovers, by `clusterKey`, whose old members are verified by their fully qualified names. */
  readonly fullNames: Set<string>;
  /**
   * UIDs of objects whose deletion the API server has accepted. The cache shows them unchanged until the watch event
   * arrives, so without this set a rollout would see every member serving and restart the next one too early.
   */
  readonly deleted: Set<string>;
  /** Spreads the status updates that can wait, across all clusters. */
  readonly reserveStatusWrite: (now: number) => number;
  /** When provisioning the next volume early last failed for an EtcdMember. */
  readonly earlyVolumeFailedAt: WeakMap<Stored<KubeObject>, number>;
  /** The EtcdMembers whose image check was rejected. It is tried again after any change to the EtcdMember. */
  readonly imageCheckRefused: WeakSet<Stored<KubeObject>>;
  /** When each cluster's last image check began, by `clusterKey`. */
  readonly imageCheckedAt: Map<string, number>;
  /** Since when the kubelet has failed to pull or create a container, by Pod UID. The Pod's status does not say. */
  readonly failingSince: Map<string, number>;
};

/** A copy of a namespace has incarnations of the same names. */
export const incarnationKey = (namespace: string, name: string): string => `${namespace}/${name}`;

export const createProcessState = (): ProcessState => ({
  revisions: new Map(),
  lastSeen: new Map(),
  histories: new Map(),
  latencies: new Map(),
  cpuUse: new Map(),
  unresponsive: new Map(),
  silentNodes: createSilentNodes(),
  nodeContacts: createNodeContacts(),
  unchanged: createUnchanged(),
  authStatusCache: new Map(),
  revocationRounds: new Map(),
  fullNames: new Set(),
  deleted: new Set(),
  reserveStatusWrite: createStatusThrottle(),
  earlyVolumeFailedAt: new WeakMap(),
  imageCheckRefused: new WeakSet(),
  imageCheckedAt: new Map(),
  failingSince: new Map(),
});

export const forgetCluster = (state: ProcessState, key: string): void => {
  const { lastSeen, histories, latencies, cpuUse, authStatusCache, fullNames, imageCheckedAt } = state;
  for (const byCluster of [lastSeen, histories, latencies, cpuUse, authStatusCache, fullNames, imageCheckedAt])
    byCluster.delete(key);
  state.revocationRounds.delete(key);
};

const MAX_TRACKED_OBJECTS = 2_000;

/** Sets and Maps keep the order of insertion. */
const dropOldest = (byUID: Set<string> | Map<string, unknown>): void => {
  for (const old of byUID.keys()) {
    if (byUID.size <= MAX_TRACKED_OBJECTS) break;
    byUID.delete(old);
  }
};

export const rememberDeletion = ({ deleted }: ProcessState, uid: string): void => {
  deleted.add(uid);
  // The watch events of the oldest entries arrived long ago.
  dropOldest(deleted);
};

/** Since when this process has seen the Pod fail without interruption. */
export const trackFailure = (
  { failingSince }: ProcessState,
  uid: string,
  { isFailing, now }: { readonly isFailing: boolean; readonly now: number },
): number | undefined => {
  if (!isFailing) failingSince.delete(uid);
  else if (!failingSince.has(uid)) failingSince.set(uid, now);
  dropOldest(failingSince);
  return failingSince.get(uid);
};
