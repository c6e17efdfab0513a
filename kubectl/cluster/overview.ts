/** Builds the result of `status` without a name. It needs no request for any single cluster. */

import type { EtcdCluster } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdSnapshotSchedule } from '../../api/generated/etcdsnapshotschedule.gen.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import type { DeletedCluster, KeptVolume, Retained } from './deleted.ts';
import { type ClusterHealth, evaluateHealth, severity } from './health.ts';
import { ifKnown, known, missingIn, type NotShown, type Read } from './observed.ts';
import { assessFleet, type Protection } from './risks.ts';
import { OUTPUT_VERSION } from './status.ts';

export type ClusterOverview = Omit<ClusterHealth, 'serving'> &
  Protection & {
    readonly name: string;
    readonly namespace: string;
    readonly serving?: boolean;
    /** Serving members / desired members. */
    readonly members?: string;
    readonly version?: string;
  };

export type ClusterStatusList = {
  readonly apiVersion: typeof OUTPUT_VERSION;
  readonly kind: 'ClusterStatusList';
  /** Absent for all namespaces. */
  readonly namespace?: string;
  readonly at: string;
  readonly items: readonly ClusterOverview[];
  /** Deleted clusters with retained volumes. Absent if there are none. */
  readonly deleted?: readonly DeletedCluster[];
  /** Other retained volumes. Absent if there are none. */
  readonly keptVolumes?: readonly KeptVolume[];
  /** What could not be read. Absent if everything was read. */
  readonly notShown?: readonly NotShown[];
};

const withoutEmpty = ({ deleted, keptVolumes }: Retained): Partial<Retained> => ({
  ...(deleted.length === 0 ? {} : { deleted }),
  ...(keptVolumes.length === 0 ? {} : { keptVolumes }),
});

const listClusters = (
  clusters: readonly EtcdCluster[],
  schedules: Read<readonly EtcdSnapshotSchedule[]>,
): ClusterOverview[] => {
  const assess = assessFleet(clusters, ifKnown(schedules));
  return clusters
    .map((etcdCluster) => {
      const name = etcdCluster.metadata.name ?? '';
      const { serving, ...health } = evaluateHealth({ name, etcdCluster, quorum: undefined, unreported: [] });
      const { members, version, phase } = etcdCluster.status ?? {};
      const item = {
        name,
        namespace: etcdCluster.metadata.namespace ?? '',
        ...health,
        ...omitUndefined({ serving, members, version }),
        ...assess(etcdCluster),
      };
      return { item, rank: severity(item, phase) };
    })
    .sort(
      (a, b) =>
        a.rank - b.rank || a.item.namespace.localeCompare(b.item.namespace) || a.item.name.localeCompare(b.item.name),
    )
    .map(({ item }) => item);
};

/** Lists all clusters, worst first. */
export const buildOverview = (
  etcdClusters: readonly EtcdCluster[],
  now: number,
  namespace: string | undefined,
  retained: Read<Retained> = known({ deleted: [], keptVolumes: [] }),
  schedules: Read<readonly EtcdSnapshotSchedule[]> = known([]),
): ClusterStatusList => ({
  apiVersion: OUTPUT_VERSION,
  kind: 'ClusterStatusList',
  ...omitUndefined({ namespace }),
  at: new Date(now).toISOString(),
  ...(retained.known && withoutEmpty(retained.value)),
  ...(retained.known && schedules.known ? {} : { notShown: missingIn([retained, schedules]) }),
  items: listClusters(etcdClusters, schedules),
});
