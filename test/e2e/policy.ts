/** EtcdPolicies for tests. They are cluster-scoped, so the test must delete them. */
import type { EtcdPolicy } from '../../api/generated/etcdpolicy.gen.ts';
import { API_VERSION } from '../../api/names.ts';
import type { KubeObject } from '../../runtime/ports/kube.ts';
import type { Place } from './place.ts';

/** Applies a policy that matches only this namespace, since other tests run concurrently. */
export const applyPolicy = (place: Place, spec: Partial<EtcdPolicy['spec']>): Promise<void> =>
  place.apply({
    apiVersion: API_VERSION,
    kind: 'EtcdPolicy',
    metadata: { name: place.namespace },
    spec: {
      mode: 'Enforce',
      match: { namespaces: { matchLabels: { 'kubernetes.io/metadata.name': place.namespace } } },
      ...spec,
    },
  } as unknown as KubeObject);
