/** Makes the EtcdDefragPolicy of a claim with `defragmentation`. */
import type { EtcdDefragPolicy } from '../../api/generated/etcddefragpolicy.gen.ts';
import { API_VERSION, clusterLabels } from '../../api/names.ts';
import type { Reason } from '../../api/reasons.ts';
import { metadataWith } from '../composing/additional-metadata.ts';
import type { Claim } from '../composing/claim.ts';
import { conditionOf } from '../composing/conditions.ts';
import type { RunFunctionRequest } from '../composing/exchange.ts';
import type { Contribution } from '../composing/response.ts';

export const DEFRAG_KEY = 'defragmentation';

const HOURLY = '0 * * * *';
const INVALID: Reason = 'ScheduleInvalid';

type Asked = NonNullable<Claim['spec']['defragmentation']>;

const policyOf = (claim: Claim, { freeSpaceAbove, schedule = HOURLY, suspend }: Asked): EtcdDefragPolicy => ({
  apiVersion: API_VERSION,
  kind: 'EtcdDefragPolicy',
  // A person's own EtcdDefragPolicy often has the name of the cluster, and Crossplane would overwrite it.
  metadata: {
    name: `${claim.name}-of-claim`,
    namespace: claim.namespace,
    ...metadataWith(claim, clusterLabels(claim.name)),
  },
  spec: {
    clusterRef: { name: claim.name },
    schedule,
    // A run would wait for the end of the pause, and then begin at a time that is not in the schedule.
    suspend: suspend === true || claim.replicas === 0,
    ...(freeSpaceAbove === undefined ? {} : { rule: { freeSpaceAbove } }),
    startingDeadlineSeconds: 3_600,
    historyLimit: 3,
  },
});

export const defragmentation = (
  request: RunFunctionRequest,
  claim: Claim,
): Pick<Contribution, 'resources' | 'results'> => {
  if (claim.spec.defragmentation === undefined) return {};
  // Clients do not need it, so it never makes the claim unready.
  const resources = { [DEFRAG_KEY]: { resource: policyOf(claim, claim.spec.defragmentation), ready: 'True' } } as const;
  const active = conditionOf(request.observed?.resources?.[DEFRAG_KEY]?.resource, 'Active');
  if (active?.reason !== INVALID) return { resources };
  const message = `no member is defragmented until you correct spec.defragmentation.schedule: ${active.message}`;
  return { resources, results: [{ severity: 'Warning', reason: INVALID, message }] };
};
