/** EtcdPolicies for tests. They are cluster-scoped, so the test must delete them. */
import type { EtcdPolicy } from '../../../api/generated/etcdpolicy.gen.ts';
import { API_VERSION } from '../../../api/names.ts';
import type { KubeObject } from '../../../runtime/ports/kube.ts';
import type { TestNamespace } from './namespace.ts';

/** Applies a policy that matches only this namespace, since other tests run concurrently. */
export const applyPolicy = (ns: TestNamespace, spec: Partial<EtcdPolicy['spec']>): Promise<void> =>
  ns.apply({
    apiVersion: API_VERSION,
    kind: 'EtcdPolicy',
    metadata: { name: ns.namespace },
    spec: {
      mode: 'Enforce',
      match: { namespaces: { matchLabels: { 'kubernetes.io/metadata.name': ns.namespace } } },
      ...spec,
    },
  } as unknown as KubeObject);
