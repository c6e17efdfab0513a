/** Asks the members whether they still check permissions, which etcd 3.5 stops doing when an alarm is raised. */
import { mayHaveDroppedChecks } from '../../core/cluster/alarms.ts';
import { known, unknownFromError } from '../../core/cluster/fact.ts';
import type { ObservedPod } from '../../core/cluster/observed.ts';
import type { ClusterName, ControllerContext } from '../context.ts';

/** The answer is not cached, because clearing and raising the alarm between two reconciles changes it. */
export const withPermissionChecks = (
  { clientFactory }: ControllerContext,
  cluster: ClusterName,
  pods: readonly ObservedPod[],
  signal: AbortSignal,
): Promise<readonly ObservedPod[]> =>
  Promise.all(
    pods.map(async (pod) => {
      const { name, ip, config } = pod;
      if (ip === undefined || !mayHaveDroppedChecks(pod)) return pod;
      const answer = clientFactory.client(cluster, { name, ip, config }).checksPermissions({ signal });
      return { ...pod, checksPermissions: await answer.then((value) => known(value), unknownFromError) };
    }),
  );
