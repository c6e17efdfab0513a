/**
 * Builds the result of `space`: usage by key prefix. The operator measures it during a restore test, on a temporary
 * etcd, because reading all values from a member would slow down a cluster that may already be struggling.
 */
import type { EtcdCluster } from '../../../api/generated/etcdcluster.gen.ts';
import type { EtcdSnapshot, EtcdSnapshotStatus } from '../../../api/generated/etcdsnapshot.gen.ts';
import { OUTPUT_VERSION } from '../../cluster/status.ts';
import { takeCommand } from '../snapshot/model.ts';

type Space = NonNullable<NonNullable<EtcdSnapshotStatus['proof']>['space']>;

export type ClusterSpace = Space & {
  readonly apiVersion: typeof OUTPUT_VERSION;
  readonly kind: 'ClusterSpace';
  readonly name: string;
  readonly namespace: string;
  readonly at: string;
  /** The snapshot that was measured, and when it was taken. */
  readonly snapshot: string;
  readonly takenAt: string;
};

const takenAt = ({ status }: EtcdSnapshot): string => status?.completionTime ?? '';

const newestFirst = (snapshots: readonly EtcdSnapshot[]): readonly EtcdSnapshot[] =>
  snapshots
    .filter(({ status }) => status?.phase === 'Complete')
    .toSorted((a, b) => Date.parse(takenAt(b)) - Date.parse(takenAt(a)));

/** Uses the newest measured snapshot. If there is none, `missing` holds the kubectl arguments that produce one. */
export const buildSpaceReport = (
  { name, namespace, now }: { readonly name: string; readonly namespace: string; readonly now: number },
  snapshots: readonly EtcdSnapshot[],
  etcdCluster: EtcdCluster | undefined,
): ClusterSpace | { readonly missing: readonly string[] } => {
  const complete = newestFirst(snapshots);
  for (const snapshot of complete) {
    const space = snapshot.status?.proof?.space;
    if (space === undefined) continue;
    return {
      ...{ apiVersion: OUTPUT_VERSION, kind: 'ClusterSpace', name, namespace, at: new Date(now).toISOString() },
      ...{ snapshot: snapshot.metadata.name ?? '', takenAt: takenAt(snapshot), ...space },
    };
  }
  const [newest] = complete;
  if (newest !== undefined) return { missing: [`etcd snapshot prove ${newest.metadata.name}`] };
  const snapshot = `${name}-space`;
  return { missing: [takeCommand(name, etcdCluster, snapshot), `etcd snapshot prove ${snapshot}`] };
};
