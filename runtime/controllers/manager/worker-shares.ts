/**
 * Decides which waiting key gets the next free worker, so that the clusters of one namespace never hold all workers.
 *
 * A pass cannot be interrupted. So a namespace may begin one more pass only while more workers are free than it has already. One
 * namespace alone gets half of the workers, rounded up. A second one gets half of the rest, and so on.
 */
export type WorkerShares<Item> = {
  /** Adds an item that is due, behind the others of its namespace. */
  add(item: Item): void;
  remove(item: Item): void;
  /** Takes the next item and a worker for it. Undefined if none may begin now. */
  take(): Item | undefined;
  /** Must be called when the pass over a taken item has ended. */
  giveBack(item: Item): void;
  /** All namespaces with items that wait or have a worker. */
  list(): readonly Share<Item>[];
  clear(): void;
};

export type Share<Item> = {
  readonly namespace: string;
  /** The oldest first. */
  readonly ready: Set<Item>;
  /** How many workers the namespace has. */
  workers: number;
};

export const namespaceOf = ({ key }: { readonly key: string }): string => key.split('/', 1)[0] ?? '';

export const createWorkerShares = <Item extends { readonly key: string }>(workers: number): WorkerShares<Item> => {
  /** The namespace whose pass ended last is at the end, so namespaces with equally many workers take turns. */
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
    giveBack: (item) => {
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
