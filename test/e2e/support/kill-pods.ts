import type { Pod } from 'kubernetes-types/core/v1.js';
import type { TestNamespace } from './namespace.ts';

/**
 * Force-deletes Pods, which removes them from the API before the kubelet has stopped them. Returns the number of Pods.
 */
export const killPods = async (ns: TestNamespace, pods: readonly Pod[]): Promise<number> => {
  const names = pods.flatMap(({ metadata }) => metadata?.name ?? []);
  if (names.length === 0) return 0;
  await ns.kubectl([
    ...['delete', 'pod', ...names, '--grace-period=0', '--force', '--wait=false', '--ignore-not-found'],
  ]);
  return names.length;
};
