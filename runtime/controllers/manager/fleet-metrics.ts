/** Metrics about what affects many clusters at once: Crossplane and policy rollouts. */
import { Gauge, type Registry } from 'prom-client';
import type { EtcdCluster } from '../../../api/generated/etcdcluster.gen.ts';
import type { EtcdPolicy } from '../../../api/generated/etcdpolicy.gen.ts';

type FleetCaches = {
  readonly etcdClusters: { list(): readonly Pick<EtcdCluster, 'status'>[] };
  readonly policies: { list(): readonly Pick<EtcdPolicy, 'metadata' | 'status'>[] };
};

export const registerFleetMetrics = (registry: Registry, { etcdClusters, policies }: FleetCaches): void => {
  new Gauge({
    name: 'etcd_operator_clusters_not_synced',
    help: 'Number of EtcdClusters whose Synced condition is not True, by reason. Absent if there are none.',
    labelNames: ['reason'] as const,
    registers: [registry],
    collect() {
      this.reset();
      for (const { status } of etcdClusters.list()) {
        const synced = status?.conditions?.find(({ type }) => type === 'Synced');
        if (synced?.status !== 'True') this.inc({ reason: synced?.reason ?? 'NotReported' });
      }
    },
  });
  new Gauge({
    name: 'etcd_operator_clusters_stalled_by_object',
    help: 'Number of EtcdClusters with an object that is refused or cannot work, by reason. Absent if there are none.',
    labelNames: ['reason'] as const,
    registers: [registry],
    collect() {
      this.reset();
      for (const { status } of etcdClusters.list()) {
        // Unlike the condition, this field stays while Crossplane tries a refused object again.
        const { object, reason = '' } = status?.stalledBy ?? {};
        if (object !== undefined) this.inc({ reason });
      }
    },
  });
  new Gauge({
    name: 'etcd_operator_policy_rollout_stopped',
    help: '1 for each EtcdPolicy whose rollout has stopped because clusters failed. Absent for the others.',
    labelNames: ['policy'] as const,
    registers: [registry],
    collect() {
      this.reset();
      for (const { metadata, status } of policies.list()) {
        if (status?.rolloutStoppedBy !== undefined) this.set({ policy: metadata.name ?? '' }, 1);
      }
    },
  });
};
