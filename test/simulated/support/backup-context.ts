/** The context of the snapshot controllers, with caches that read the fake API server's store directly. */
import type { Pod } from 'kubernetes-types/core/v1.js';
import type { EtcdSnapshot } from '../../../api/generated/etcdsnapshot.gen.ts';
import type { EtcdSnapshotSchedule } from '../../../api/generated/etcdsnapshotschedule.gen.ts';
import { LABELS } from '../../../api/names.ts';
import { computeScheduleTimes } from '../../../runtime/adapters/calendar.ts';
import { type Cache, clusterKey } from '../../../runtime/controllers/context.ts';
import { type ScheduleContext, scheduleKind } from '../../../runtime/controllers/snapshots/schedules.ts';
import { snapshotKind } from '../../../runtime/controllers/snapshots/snapshot-jobs.ts';
import type { LastSnapshotContext } from '../../../runtime/controllers/snapshots/store-secrets.ts';
import { SNAPSHOT_OF_LABEL } from '../../../runtime/core/snapshots/agent-job.ts';
import { DEFAULT_INSTALLATION } from '../../../runtime/core/store/installation.ts';
import { type KubeObject, type Resource, resources, type Stored } from '../../../runtime/ports/kube.ts';
import type { SecretView } from '../../../runtime/ports/secrets.ts';
import type { Store } from '../../tools/fakes/fake-kube-store.ts';

export const storeCache = <T extends KubeObject>(
  store: Store,
  resource: Resource<T>,
  index: (object: Stored<T>) => string | undefined,
): Cache<T> => ({
  get: (namespace, name) => store.get({ resource, namespace, name }) as unknown as Stored<T> | undefined,
  byIndex: (key) =>
    (store.list(resource) as unknown as Stored<T>[]).filter(
      (object) => clusterKey({ namespace: object.metadata.namespace ?? '', name: index(object) ?? '' }) === key,
    ),
  observe: () => undefined,
});

type Options = Pick<ScheduleContext, 'kube' | 'recordEvent'> & {
  readonly store: Store;
  readonly now: () => number;
  /** Receives the names of the store Secrets that are watched for each cluster. */
  readonly watchedSecrets?: Map<string, readonly string[]>;
};

export const createBackupContext = ({
  store,
  kube,
  now,
  recordEvent,
  watchedSecrets = new Map(),
}: Options): ScheduleContext & LastSnapshotContext => {
  const byLabel = ({ metadata }: Stored<KubeObject>) => metadata.labels?.[LABELS.cluster];
  const byClusterRef = ({ spec }: Stored<EtcdSnapshot> | Stored<EtcdSnapshotSchedule>) => spec.clusterRef.name;
  const podsWith = (label: string) =>
    (store.list(resources.pods) as unknown as Stored<Pod>[]).filter(
      ({ metadata }) => metadata.labels?.[label] !== undefined,
    );
  const secretView = (namespace: string, name: string): SecretView => {
    const secret = storeCache(store, resources.secrets, byLabel).get(namespace, name);
    return secret === undefined ? { is: 'absent' } : { is: 'there', secret };
  };
  return {
    kube,
    storeSecrets: {
      follow: async (cluster, namespace, names) => {
        watchedSecrets.set(cluster, names);
        return new Map(names.map((name) => [name, secretView(namespace, name)]));
      },
      get: secretView,
      keep: () => undefined,
      forget: (cluster) => void watchedSecrets.delete(cluster),
    },
    keySecrets: {
      follow: async (_, namespace, names) => new Map(names.map((name) => [name, secretView(namespace, name)])),
      get: secretView,
      forget: () => undefined,
    },
    secrets: { get: () => ({ is: 'absent' }), keep: () => undefined },
    clock: { now } as ScheduleContext['clock'],
    log: { debug: () => {}, info: () => {}, warn: () => {}, error: () => {} },
    recordEvent,
    caches: {
      etcdClusters: storeCache(store, resources.etcdclusters, ({ metadata }) => metadata.name),
      quorums: storeCache(store, resources.etcdquorums as never, byLabel) as ScheduleContext['caches']['quorums'],
      members: storeCache(store, resources.etcdmembers as never, byLabel) as ScheduleContext['caches']['members'],
      pods: { ...storeCache(store, resources.pods, byLabel), list: () => podsWith(LABELS.member) },
      archivers: { ...storeCache(store, resources.pods, byLabel), byIndex: () => podsWith(LABELS.archiver) },
      nodes: storeCache(store, resources.nodes, byLabel),
      jobs: storeCache(store, resources.jobs, ({ metadata }) => metadata.labels?.[SNAPSHOT_OF_LABEL]),
      snapshots: storeCache(store, snapshotKind, byClusterRef),
      schedules: storeCache(store, scheduleKind, byClusterRef),
    },
    agentImage: 'agent:1',
    installation: DEFAULT_INSTALLATION,
    askProgress: async () => undefined,
    askArchiver: async () => undefined,
    archives: new Map(),
    timesOf: computeScheduleTimes,
  };
};
