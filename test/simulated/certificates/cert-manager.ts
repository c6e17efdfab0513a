import type { Harness } from '../support/harness.ts';

const CRDS = {
  group: 'apiextensions.k8s.io',
  version: 'v1',
  plural: 'customresourcedefinitions',
  kind: 'CustomResourceDefinition',
  namespaced: false,
};
const name = 'certificates.cert-manager.io';

/** Without this CRD, a cluster that uses cert-manager is Stalled even if a test writes its Secrets. */
export const installCertManager = ({ store }: Harness): void => {
  if (store.get({ resource: CRDS, name }) !== undefined) return;
  store.put(CRDS, {
    metadata: { name },
    spec: { versions: [{ name: 'v1', served: true }] },
    status: { conditions: [{ type: 'Established', status: 'True' }] },
  });
};
