/** Computes a cluster's effective spec with the operator's own policy code. */
export { effectiveSpec } from '../../functions/policy/effective.ts';
