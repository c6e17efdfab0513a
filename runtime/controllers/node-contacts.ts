/**
 * Shares among clusters the news that a node is alive. Kubernetes takes most of a minute to notice a failed node, so one
 * member on each node is asked at every poll. The cluster that did so last keeps doing it, and the others need not.
 */

export type NodeContacts = {
  responded(node: string, cluster: string, now: number): void;
  /** Records that a ready member has stopped responding, and tells the listener. */
  failed(node: string): void;
  /** Whether another cluster has reached the node since that time, and will therefore ask again. */
  isCoveredByOther(node: string, cluster: string, since: number): boolean;
  onFailure(listener: (node: string) => void): void;
};

/** Deleted nodes are never removed, so the map is cleared when it has more than Kubernetes supports. */
const MAX_NODES = 10_000;

export const createNodeContacts = (): NodeContacts => {
  const contacts = new Map<string, { readonly cluster: string; readonly at: number }>();
  let notify = (_node: string): void => {};
  return {
    responded: (node, cluster, at) => {
      if (contacts.size > MAX_NODES) contacts.clear();
      contacts.set(node, { cluster, at });
    },
    failed: (node) => {
      if (contacts.delete(node)) notify(node);
    },
    isCoveredByOther: (node, cluster, since) => {
      const last = contacts.get(node);
      return last !== undefined && last.cluster !== cluster && last.at >= since;
    },
    onFailure: (listener) => {
      notify = listener;
    },
  };
};
