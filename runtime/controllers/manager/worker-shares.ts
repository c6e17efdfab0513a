/**
 * Assigns free workers to waiting keys fairly, so that the clusters of one namespace cannot occupy all workers.
 *
 * A reconcile cannot be preempted, so a namespace may start another one only while more workers are free than it
 * already has. A single namespace therefore gets half of the workers (rounded up), a second one half of the rest, and
 * so on.
 */
export type WorkerShares<Item> = {
  /** Appends a due item to its namespace's queue. */
  add(item: Item): void;
  remove(item: Item): void;
  /** Dequeues the next item and reserves a worker for it. Returns undefined if nothing may start now. */
  take(): Item | undefined;
  /** Releases an item's worker. Must be called when its reconcile has finished. */
  release(item: Item): void;
  /** Lists the namespaces that have waiting or running items. */
  list(): readonly Share<Item>[];
  clear(): void;
};

export type Share<Item> = {
  readonly namespace: string;
  /** Oldest first. */
  readonly ready: Set<Item>;
  /** The number of workers that the namespace occupies. */
  workers: number;
};

export const namespaceOf = ({ key }: { readonly key: string }): string => key.split('/', 1)[0] ?? '';

export const createWorkerShares = <Item extends { readonly key: string }>(workers: number): WorkerShares<Item> => {
  /** A namespace moves to the end when one of its reconciles finishes, so ties are broken round-robin. */
  const shares = new Map<string, Share<Item>>();
  let free = workers;

  const dropIfIdle = (share: Share<Item>): void => {
    if (share.ready.size === 0 && share.workers === 0) shares.delete(share.namespace);
  };

  return {
    add: (item) => {
      const namespace = namespaceOf(item);
      const share = shares.get(namespace) ?? { namespace, ready: new Set(), workers: 0 };
      shares.set(namespace, share);
      share.ready.add(item);
    },
    remove: (item) => {
      const share = shares.get(namespaceOf(item));
      if (share?.ready.delete(item) === true) dropIfIdle(share);
    },
    take: () => {
      if (free === 0) return undefined;
      let next: Share<Item> | undefined;
      for (const share of shares.values()) {
        if (share.ready.size > 0 && (next === undefined || share.workers < next.workers)) next = share;
      }
      if (next === undefined || next.workers >= free) return undefined;
      const [item] = next.ready;
      if (item === undefined) return undefined;
      next.ready.delete(item);
      next.workers += 1;
      free -= 1;
      return item;
    },
    release: (item) => {
      const share = shares.get(namespaceOf(item));
      if (share === undefined) return;
      share.workers -= 1;
      free += 1;
      shares.delete(share.namespace);
      shares.set(share.namespace, share);
      dropIfIdle(share);
    },
    list: () => [...shares.values()],
    clear: () => {
      for (const share of shares.values()) {
        share.ready.clear();
        dropIfIdle(share);
      }
    },
  };
};
