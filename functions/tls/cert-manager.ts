/** cert-manager's Certificate kind, and the check for whether cert-manager is installed. */

import { asRecord } from '../composing/cluster.ts';
import { findCondition } from '../composing/conditions.ts';
import type { ResourceSelector, RunFunctionRequest } from '../composing/protocol.ts';
import { CERT_MANAGER_GROUP as GROUP } from '../composing/shared-issuer.ts';
import { isDeleting } from '../composing/slots.ts';

const VERSION = 'v1';

export const CERTIFICATE = { apiVersion: `${GROUP}/${VERSION}`, kind: 'Certificate', group: GROUP } as const;

/** Name of the requirement that fetches the Certificate CRD. */
export const CERT_MANAGER_REQUIRED = 'cert-manager';

export const certManagerRequirement: ResourceSelector = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  matchName: `certificates.${GROUP}`,
};

/**
 * Whether the API server serves the Certificate kind. If it does not, composing a Certificate would fail Crossplane's
 * reconcile and leave the EtcdCluster without a condition. Undefined until Crossplane has fetched the CRD.
 */
export const isCertManagerInstalled = (request: RunFunctionRequest): boolean | undefined => {
  const found = request.requiredResources?.[CERT_MANAGER_REQUIRED];
  if (found === undefined) return undefined;
  return found.some(({ resource }) => {
    const versions = asRecord(asRecord(resource).spec).versions;
    return (
      !isDeleting(resource) &&
      findCondition(resource, 'Established')?.status === 'True' &&
      Array.isArray(versions) &&
      versions.some((version) => asRecord(version).name === VERSION && asRecord(version).served === true)
    );
  });
};
