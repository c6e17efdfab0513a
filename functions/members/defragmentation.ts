/** Composes the EtcdDefragPolicy for `spec.defragmentation`. */
import type { EtcdDefragPolicy } from '../../api/generated/etcddefragpolicy.gen.ts';
import { API_VERSION, clusterLabels } from '../../api/names.ts';
import type { Reason } from '../../api/reasons.ts';
import { buildMetadata } from '../composing/additional-metadata.ts';
import type { Cluster } from '../composing/cluster.ts';
import { findCondition } from '../composing/conditions.ts';
import type { RunFunctionRequest } from '../composing/protocol.ts';
import type { Contribution } from '../composing/response.ts';

export const DEFRAG_KEY = 'defragmentation';

/** The suffix avoids overwriting a user's own EtcdDefragPolicy, which is often named after the cluster. */
export const defragPolicyName = (cluster: string): string => `${cluster}-of-claim`;

const HOURLY = '0 * * * *';
const INVALID: Reason = 'ScheduleInvalid';

type DefragmentationSpec = NonNullable<Cluster['spec']['defragmentation']>;

const renderDefragPolicy = (
  cluster: Cluster,
  { freeSpaceAbove, schedule = HOURLY, suspend }: DefragmentationSpec,
): EtcdDefragPolicy => ({
  apiVersion: API_VERSION,
  kind: 'EtcdDefragPolicy',
  metadata: {
    name: defragPolicyName(cluster.name),
    namespace: cluster.namespace,
    ...buildMetadata(cluster, clusterLabels(cluster.name)),
  },
  spec: {
    clusterRef: { name: cluster.name },
    schedule,
    // A run would otherwise wait until the cluster resumes and then start outside the schedule.
    suspend: suspend === true || cluster.replicas === 0,
    ...(freeSpaceAbove === undefined ? {} : { rule: { freeSpaceAbove } }),
    startingDeadlineSeconds: 3_600,
    historyLimit: 3,
  },
});

export const composeDefragmentation = (
  request: RunFunctionRequest,
  cluster: Cluster,
): Pick<Contribution, 'resources' | 'results'> => {
  if (cluster.spec.defragmentation === undefined) return {};
  // Clients do not depend on it, so it never makes the cluster unready.
  const resources = {
    [DEFRAG_KEY]: { resource: renderDefragPolicy(cluster, cluster.spec.defragmentation), ready: 'True' },
  } as const;
  const active = findCondition(request.observed?.resources?.[DEFRAG_KEY]?.resource, 'Active');
  if (active?.reason !== INVALID) return { resources };
  const message = `no member is defragmented until you correct spec.defragmentation.schedule: ${active.message}`;
  return { resources, results: [{ severity: 'Warning', reason: INVALID, message }] };
};
