/**
 * Limits how many clusters are defragmented for EtcdDefrags at the same time. Each of them holds a worker until etcd answers. One
 * schedule in many namespaces would otherwise take all workers, and the runtime would repair no cluster meanwhile.
 */
export const createTurns = (most: number): (() => (() => void) | undefined) => {
  let taken = 0;
  return () => {
    if (taken >= most) return undefined;
    taken += 1;
    return () => {
      taken -= 1;
    };
  };
};
