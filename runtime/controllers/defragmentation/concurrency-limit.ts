/**
 * Limits how many clusters run an EtcdDefrag concurrently. Each one occupies a worker until etcd responds, so the same
 * schedule in many namespaces could otherwise take every worker and block all repairs.
 */
export const createConcurrencyLimit = (limit: number): (() => (() => void) | undefined) => {
  let taken = 0;
  return () => {
    if (taken >= limit) return undefined;
    taken += 1;
    return () => {
      taken -= 1;
    };
  };
};
