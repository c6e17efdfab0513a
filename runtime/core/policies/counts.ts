/** Counts the EtcdClusters that an EtcdPolicy concerns, from what the functions wrote into their statuses. */
import type { EtcdCluster } from '../../../api/generated/etcdcluster.gen.ts';
import type { EtcdPolicy, EtcdPolicyStatus } from '../../../api/generated/etcdpolicy.gen.ts';
import type { Instant } from '../cluster/fact.ts';

export type PolicyCounts = Required<EtcdPolicyStatus>;

/** After this time Crossplane has compared the existing clusters with a new policy. */
const COMPARED_AFTER_MS = 60_000;

/** Whether the functions could read the policies when they last worked on this cluster. */
const isCompared = ({ status }: Pick<EtcdCluster, 'status'>): boolean =>
  status?.conditions?.some(({ type, status: value }) => type === 'PolicyCompliant' && value !== 'Unknown') === true;

/**
 * Undefined if the statuses cannot tell the numbers yet. A zero would then look as if a new policy could be enforced without harm.
 * A single cluster without a result is left out. Otherwise a user could stop the count with a claim that Crossplane must not touch.
 */
export const countClusters = (
  { metadata }: Pick<EtcdPolicy, 'metadata'>,
  clusters: readonly Pick<EtcdCluster, 'status'>[],
  now: Instant,
): PolicyCounts | undefined => {
  const { name = '', creationTimestamp } = metadata;
  if (creationTimestamp !== undefined && now - Date.parse(creationTimestamp) < COMPARED_AFTER_MS) return undefined;
  const compared = clusters.filter(isCompared);
  if (compared.length === 0 && clusters.length > 0) return undefined;
  const count = (concerns: (policy: NonNullable<EtcdCluster['status']>['policy']) => boolean): number =>
    compared.filter(({ status }) => concerns(status?.policy)).length;
  return {
    matched: count((policy) => policy?.matched?.includes(name) === true),
    violating: count((policy) => Object.hasOwn(policy?.violations ?? {}, name)),
    waiting: count((policy) => Object.hasOwn(policy?.waiting ?? {}, name)),
  };
};
