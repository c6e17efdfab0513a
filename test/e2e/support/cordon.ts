import type { Cluster } from '../../tools/cluster/cluster.ts';

/** Keeps new Pods off `nodes` while `body` runs. */
export const whileCordoned = async <T>(
  cluster: Cluster,
  nodes: readonly string[],
  body: () => Promise<T>,
): Promise<T> => {
  await cluster.kubectl(['cordon', ...nodes]);
  try {
    return await body();
  } finally {
    await cluster.kubectl(['uncordon', ...nodes]);
  }
};
