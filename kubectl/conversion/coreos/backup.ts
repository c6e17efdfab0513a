/** Converts the CoreOS operator's EtcdBackup to an EtcdSnapshot or, if it is periodic, an EtcdSnapshotSchedule. */
import { API_VERSION, MAX_CLUSTER_NAME_LENGTH, MAX_SNAPSHOT_NAME_LENGTH, withNameSuffix } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { isList } from '../../util/fields.ts';
import { convertMetadata, MAX_KEEP_LAST, type Manifest } from '../manifest.ts';
import type { Json, NamedReader } from '../reader.ts';
import { convertStore } from './store.ts';

type ClusterName = { readonly name: string; readonly namespace: unknown };

/** Understands the client Service `NAME-client`, the headless Service `NAME` and its Pods, `NAME-xyz.NAME`. */
const parseEndpoint = (endpoint: unknown): ClusterName | undefined => {
  const [, host, svc] =
    /^(?:https?:\/\/)?([a-z][-a-z0-9.]*?)(\.svc(?:\.[-a-z0-9.]*)?)?(?::\d+)?\/?$/.exec(String(endpoint)) ?? [];
  if (host === undefined || host === 'localhost') return undefined;
  const labels = host.split('.');
  const [first = '', second] = labels;
  const isPod = svc === undefined ? first.startsWith(`${second}-`) && !first.endsWith('-client') : labels.length === 3;
  const [service = '', namespace, ...more] = labels.slice(isPod ? 1 : 0);
  return more.length > 0 ? undefined : { name: service.replace(/-client$/, ''), namespace };
};

const findCluster = ({ take, peek, warn, reject }: NamedReader, clusters: readonly NamedReader[]): ClusterName => {
  const path = 'spec.etcdEndpoints';
  const own = peek('metadata.namespace');
  const found = take(path, isList)?.map(parseEndpoint).find(Boolean);
  if (found === undefined) {
    reject(path.split('.'), "must name the cluster's Service, as in http://NAME-client:2379");
    return { name: '', namespace: own };
  }
  const { name, namespace = own } = found;
  const namespaces = clusters
    .filter((cluster) => cluster.name === name)
    .map((cluster) => cluster.peek('metadata.namespace'));
  if (own === undefined && namespaces.includes(undefined)) return { name, namespace: own };
  if (namespaces.length === 0)
    warn(path, `refers to a cluster ${name} that is not in the input; check spec.clusterRef`);
  if (namespace !== own) warn(path, `is in namespace ${namespace}, so the new object and its Secret belong there too`);
  return { name, namespace };
};

type Schedule = readonly [seconds: number, cron: string];

const EVERY_MINUTE: Schedule = [60, '* * * * *'];
/** The longer intervals that cron repeats evenly, in ascending order. */
const SCHEDULES: readonly Schedule[] = [
  ...[2, 3, 4, 5, 6, 10, 12, 15, 20, 30].map((minutes): Schedule => [minutes * 60, `*/${minutes} * * * *`]),
  [3_600, '0 * * * *'],
  ...[2, 3, 4, 6, 8, 12].map((hours): Schedule => [hours * 3_600, `0 */${hours} * * *`]),
  [86_400, '0 0 * * *'],
  [7 * 86_400, '0 0 * * 0'],
];

const INTERVAL = 'spec.backupPolicy.backupIntervalInSecond';
const MAX_BACKUPS = 'spec.backupPolicy.maxBackups';

/** Rounds so that snapshots are no less frequent, and reach no less far back. */
const convertPolicy = ({ takeCount, warn }: NamedReader, interval: number): Json => {
  const [seconds, schedule] = SCHEDULES.findLast(([period]) => period <= interval) ?? EVERY_MINUTE;
  if (seconds !== interval)
    warn(INTERVAL, `is ${interval}, which cron cannot express, so snapshots are taken every ${seconds} seconds`);
  const count = takeCount(MAX_BACKUPS) ?? 0;
  if (count === 0) return { schedule };
  const keepLast = Math.max(count, Math.ceil((count * interval) / seconds));
  const retention = keepLast > MAX_KEEP_LAST ? { maxAge: `${Math.ceil((count * interval) / 3_600)}h` } : { keepLast };
  if (retention.keepLast !== count)
    warn(MAX_BACKUPS, `is ${count}, and became a retention that covers the same period`);
  return { schedule, retention };
};

export const convertBackup = (
  old: NamedReader,
  clusters: readonly NamedReader[],
  rename: (cluster: string) => string,
): Manifest | undefined => {
  const destination = convertStore(old);
  if (destination === undefined) {
    old.warn(
      'spec.storageType',
      'has no equivalent, so this backup was dropped. Set spec.backup of the new cluster to S3, Azure, GCS or a volume',
    );
    return undefined;
  }
  // Snapshots use the cluster's own TLS settings.
  old.ignore('spec.clientTLSSecret');
  const { name, namespace } = findCluster(old, clusters);
  const build = (kind: Manifest['kind'], maxLength: number, policy: Json = {}): Manifest => ({
    apiVersion: API_VERSION,
    kind,
    metadata: {
      ...convertMetadata(old.fields, withNameSuffix(old.name, '', maxLength)),
      ...omitUndefined({ namespace }),
    },
    spec: { clusterRef: { name: rename(name) }, ...policy, destination },
  });
  const interval = old.takeCount(INTERVAL) ?? 0;
  if (interval > 0) return build('EtcdSnapshotSchedule', MAX_CLUSTER_NAME_LENGTH, convertPolicy(old, interval));
  old.warn('spec', 'runs again: the EtcdSnapshot takes a new snapshot of the new cluster');
  return build('EtcdSnapshot', MAX_SNAPSHOT_NAME_LENGTH);
};
