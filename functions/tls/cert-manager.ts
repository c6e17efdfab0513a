/** The kind Certificate of cert-manager, and whether cert-manager is installed. */

import { record } from '../composing/cluster.ts';
import { conditionOf } from '../composing/conditions.ts';
import type { ResourceSelector, RunFunctionRequest } from '../composing/exchange.ts';
import { isDeleting } from '../composing/slots.ts';

const GROUP = 'cert-manager.io';
const VERSION = 'v1';

export const CERTIFICATE = { apiVersion: `${GROUP}/${VERSION}`, kind: 'Certificate', group: GROUP } as const;

/** Name of the requirement by which Crossplane gives the function the definition of Certificate. */
export const CERT_MANAGER_REQUIRED = 'cert-manager';

export const certManagerRequirement: ResourceSelector = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  matchName: `certificates.${GROUP}`,
};

/**
 * Whether the API server serves the kind Certificate. Without it, one Certificate would end Crossplane's pass with an error,
 * and the claim would get no condition. Undefined until Crossplane has looked.
 */
export const isCertManagerInstalled = (request: RunFunctionRequest): boolean | undefined => {
  const found = request.requiredResources?.[CERT_MANAGER_REQUIRED];
  if (found === undefined) return undefined;
  return found.some(({ resource }) => {
    const versions = record(record(resource).spec).versions;
    return (
      !isDeleting(resource) &&
      conditionOf(resource, 'Established')?.status === 'True' &&
      Array.isArray(versions) &&
      versions.some((version) => record(version).name === VERSION && record(version).served === true)
    );
  });
};
