/** Counts the EtcdClusters that an EtcdPolicy applies to, based on the status that the composition functions wrote. */
import type { EtcdCluster } from '../../../api/generated/etcdcluster.gen.ts';
import type { EtcdPolicy, EtcdPolicyStatus } from '../../../api/generated/etcdpolicy.gen.ts';
import type { Instant } from '../cluster/fact.ts';

export type PolicyCounts = Required<Pick<EtcdPolicyStatus, 'matched' | 'violating' | 'waiting'>>;

/** Time allowed for Crossplane to evaluate the existing clusters against a new policy. */
export const EVALUATION_GRACE_MS = 60_000;

/**
 * Whether the functions could read the policies when they last ran for this cluster. If Crossplane fails to call them,
 * it resets the condition but keeps their last result. Skipping such clusters would change the counts, and so give an
 * overloaded Crossplane the whole fleet to reconcile again.
 */
const isEvaluated = ({ status }: Pick<EtcdCluster, 'status'>, policy: string): boolean =>
  status?.conditions?.some(
    ({ type, status: value, reason }) =>
      type === 'PolicyCompliant' &&
      (value !== 'Unknown' || (reason === 'FatalError' && status.policy?.matched?.includes(policy))),
  ) === true;

/**
 * Returns undefined while the counts are not known yet, because zeros would suggest that a new policy is safe to
 * enforce. Individual clusters without a result are skipped, so that a user cannot block the count with an EtcdCluster
 * that Crossplane does not reconcile.
 */
export const countClusters = (
  { metadata }: Pick<EtcdPolicy, 'metadata'>,
  clusters: readonly Pick<EtcdCluster, 'status'>[],
  now: Instant,
): PolicyCounts | undefined => {
  const { name = '', creationTimestamp } = metadata;
  if (creationTimestamp !== undefined && now - Date.parse(creationTimestamp) < EVALUATION_GRACE_MS) return undefined;
  const evaluated = clusters.filter((cluster) => isEvaluated(cluster, name));
  if (evaluated.length === 0 && clusters.length > 0) return undefined;
  const count = (matches: (policy: NonNullable<EtcdCluster['status']>['policy']) => boolean): number =>
    evaluated.filter(({ status }) => matches(status?.policy)).length;
  return {
    matched: count((policy) => policy?.matched?.includes(name) === true),
    violating: count((policy) => Object.hasOwn(policy?.violations ?? {}, name)),
    waiting: count((policy) => Object.hasOwn(policy?.waiting ?? {}, name)),
  };
};

/**
 * Whether only `matched` has changed, by less than 5%. In a large fleet that happens all the time, and each write of a
 * policy keeps Crossplane busy for minutes.
 */
export const isMinorChange = (status: EtcdPolicyStatus | undefined, counts: PolicyCounts): boolean =>
  status?.matched !== undefined &&
  status.violating === counts.violating &&
  status.waiting === counts.waiting &&
  Math.abs(counts.matched - status.matched) < status.matched * 0.05;
