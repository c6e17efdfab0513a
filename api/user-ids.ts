/** The user and group IDs of the operator's Pods, and their removal for platforms that assign IDs themselves. */
import type { PodSpec } from 'kubernetes-types/core/v1.js';
import { NON_ROOT_ID } from './names.ts';

type Secured = Pick<PodSpec, 'securityContext'>;

const ID_FIELDS = ['runAsUser', 'runAsGroup', 'fsGroup'] as const;

/**
 * Removes the operator's default IDs, because OpenShift rejects IDs outside the namespace's range and assigns the
 * missing ones. Any other ID was set by an EtcdPolicy and is kept.
 *
 * @param running for callers that cannot see the controller's flags: an existing member Pod, whose default IDs are kept
 */
export const withoutDefaultIDs = <T extends Secured>(spec: T, running?: Secured): T => {
  if (spec.securityContext === undefined) return spec;
  const securityContext = { ...spec.securityContext };
  for (const field of ID_FIELDS) {
    if (securityContext[field] === NON_ROOT_ID && running?.securityContext?.[field] !== NON_ROOT_ID) {
      delete securityContext[field];
    }
  }
  return { ...spec, securityContext };
};
