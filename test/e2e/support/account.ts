/** A user who may only use etcd in one namespace, as described in docs/guides/security.md. */
import type { KubeObject } from '../../../runtime/ports/kube.ts';
import type { TestNamespace } from './namespace.ts';

export type Tenant = {
  /** Runs kubectl in the namespace as the tenant. */
  kubectl(args: readonly string[], input?: string): Promise<string>;
  apply(...objects: readonly KubeObject[]): Promise<void>;
};

export const createTenant = async (ns: TestNamespace): Promise<Tenant> => {
  const account = { kind: 'ServiceAccount', name: 'tenant', namespace: ns.namespace };
  await ns.apply(
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'tenant' } } as KubeObject,
    {
      apiVersion: 'rbac.authorization.k8s.io/v1',
      kind: 'RoleBinding',
      metadata: { name: 'tenant' },
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'etcd-operator-tenant' },
      subjects: [account],
    } as KubeObject,
  );
  const kubectl: Tenant['kubectl'] = (args, input) =>
    ns.kubectl([`--as=system:serviceaccount:${ns.namespace}:tenant`, ...args], input === undefined ? {} : { input });
  return {
    kubectl,
    apply: async (...objects) => {
      await kubectl(['apply', '-f', '-'], objects.map((object) => JSON.stringify(object)).join('\n'));
    },
  };
};
