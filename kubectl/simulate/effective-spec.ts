/** What a cluster has by its claim and its policies, found by the operator's own rules. */
export { effectiveSpec } from '../../functions/policy/effective.ts';
