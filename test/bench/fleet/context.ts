/** What the parts of the benchmark share: the processes of one fleet and a view of its objects. */
import type { EtcdCluster } from '../../../api/generated/etcdcluster.gen.ts';
import type { EtcdQuorum } from '../../../api/generated/etcdquorum.gen.ts';
import { kubeconfigAccess } from '../../../runtime/adapters/kube/kube-access.ts';
import { createKube } from '../../../runtime/adapters/kube/kube-client.ts';
import { startWatchCache, type WatchCache } from '../../../runtime/adapters/kube/watch-cache.ts';
import { type Kube, resources } from '../../../runtime/ports/kube.ts';
import { buildComponents, type Components } from './components.ts';
import { install, kubectl } from './install.ts';
import { kubeconfigPath } from './layout.ts';
import { readSettings, type Settings } from './settings.ts';
import { waitForCount } from './wait.ts';

export type Fleet = Components & {
  readonly directory: string;
  /** The checkout whose operator runs. */
  readonly sources: string;
  /** Whether another one ran before. */
  readonly hasSwitched: boolean;
  readonly settings: Settings;
  readonly kube: Kube;
  readonly clusters: WatchCache<EtcdCluster>;
  readonly quorums: WatchCache<EtcdQuorum>;
  /** Waits until `count` reaches `wanted`, and `check`s the processes meanwhile. */
  waitFor(what: string, wanted: number, count: () => number | Promise<number>): Promise<void>;
};

export const openFleet = async (directory: string, sources: string): Promise<Fleet> => {
  const settings = readSettings();
  const installation = await install(directory, sources);
  const components = await buildComponents(directory, installation, settings.profiles.length > 0);
  // After a restart, Crossplane composes every cluster with the function that now runs.
  if (installation.hasSwitched) await components.stop('crossplane');
  await components.start('function');
  await components.start('crossplane');
  await kubectl(directory, ['wait', '--for=condition=Established', '--timeout=100s', 'xrd', '--all']);
  const kube = createKube({ access: await kubeconfigAccess({ file: kubeconfigPath(directory) }), userAgent: 'bench' });
  const clusters = startWatchCache({ kube, resource: resources.etcdclusters });
  const quorums = startWatchCache({ kube, resource: resources.etcdquorums });
  const waitFor: Fleet['waitFor'] = (what, wanted, count) =>
    waitForCount(what, wanted, () => components.check().then(count));
  await waitFor('caches to sync', 2, () => Number(clusters.hasSynced()) + Number(quorums.hasSynced()));
  return {
    ...components,
    directory,
    sources,
    hasSwitched: installation.hasSwitched,
    settings,
    kube,
    clusters,
    quorums,
    waitFor,
  };
};

/** The Deployment's memory limit is meant for about 100 clusters. */
export const startRuntime = (fleet: Fleet): Promise<void> =>
  fleet.start('runtime', fleet.settings.memoryMiB ?? (fleet.clusters.list().length > 100 ? 1_024 : undefined));
