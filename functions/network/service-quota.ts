/**
 * Checks a Service against the namespace's ResourceQuotas before Crossplane applies it. Crossplane skips an invalid
 * object, but stops at a forbidden one, without applying the remaining objects or updating the status.
 */
import type { ResourceQuota, Service } from 'kubernetes-types/core/v1.js';
import { compare } from '../../api/util/quantity.ts';
import type { Cluster } from '../composing/cluster.ts';
import type { ResourceSelector, RunFunctionRequest } from '../composing/protocol.ts';

export const QUOTAS_REQUIRED = 'quotas';

export const quotasRequirement = ({ namespace }: Cluster): ResourceSelector => ({
  apiVersion: 'v1',
  kind: 'ResourceQuota',
  ...(namespace === '' ? {} : { namespace }),
});

/** The quota resources of which an external Service uses one each. A load balancer has a node port too. */
const usage = (service: Service | undefined): readonly string[] =>
  service === undefined
    ? []
    : [
        'services',
        'count/services',
        'services.nodeports',
        ...(service.spec?.type === 'LoadBalancer' ? ['services.loadbalancers'] : []),
      ];

/** The quota resources that applying `desired` would use more of. */
export const addedUsage = (desired: Service, observed: Service | undefined): readonly string[] =>
  usage(desired).filter((resource) => !usage(observed).includes(resource));

/** Describes the first quota that has none of these resources left. */
export const exhaustedQuota = (request: RunFunctionRequest, resources: readonly string[]): string | undefined =>
  (request.requiredResources?.[QUOTAS_REQUIRED] ?? [])
    .flatMap(({ resource }) => {
      const { metadata, status: { hard = {}, used = {} } = {} } = (resource ?? {}) as ResourceQuota;
      return resources.flatMap((name) => {
        const [limit, taken = '0'] = [hard[name], used[name]];
        return limit === undefined || compare(taken, limit) < 0
          ? []
          : [`ResourceQuota ${metadata?.name} allows ${limit} ${name}, and ${taken} are in use`];
      });
    })
    .at(0);
