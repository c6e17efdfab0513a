/** Injects the faults described in docs/runbooks/restore-failing.md. */
import type { EtcdRestore } from '../../../../api/generated/etcdrestore.gen.ts';
import { API_VERSION } from '../../../../api/names.ts';
import { isSeedPod } from '../../../../runtime/core/restore/seeding.ts';
import { etcdCluster, getQuorum, podsOf } from '../../../e2e/support/etcd-cluster.ts';
import { eventually, notYet } from '../../../e2e/support/eventually.ts';
import type { TestNamespace } from '../../../e2e/support/namespace.ts';
import { withoutRuntime } from '../../../e2e/support/runtime.ts';
import { createCluster, FAST_POLL, type Faults, type Source, storeSnapshot, TIMEOUT, terminatePod } from './context.ts';
import { prepareOutage } from './outage.ts';

const snapshotOtherCluster = async (ns: TestNamespace): Promise<Source> => {
  await createCluster(ns, { replicas: 1 }, 'source');
  return storeSnapshot(ns, 'source');
};

const restoreIntoNewCluster = (ns: TestNamespace, source: Source): Promise<void> =>
  ns.apply(etcdCluster('demo', { bootstrap: { restore: { source } } }));

const restoreInPlace = async (ns: TestNamespace, source: Source): Promise<void> => {
  const clusterID = (await getQuorum(ns, 'demo')).status?.clusterID ?? '';
  const restore: EtcdRestore = {
    apiVersion: API_VERSION,
    kind: 'EtcdRestore',
    metadata: { name: 'back' },
    spec: { clusterRef: { name: 'demo' }, source, clusterID, acceptDataLoss: true },
  };
  await ns.apply(restore);
};

/** Waits until the seed Pod is scheduled. */
const waitForSeedPod = (ns: TestNamespace): Promise<{ readonly name: string }> =>
  eventually(
    'the seed Pod is scheduled',
    async () =>
      (await podsOf(ns, 'demo')).find(({ metadata, spec }) => isSeedPod(metadata) && spec?.nodeName !== undefined)
        ?.metadata ?? notYet('no seed Pod has a node'),
    FAST_POLL,
  );

export const restoreFaults: Faults = {
  'The store is unreachable': async ({ ns, expectExplanation: explains }) => {
    const { s3 } = await snapshotOtherCluster(ns);
    await restoreIntoNewCluster(ns, { s3: { ...s3, endpoint: 'http://127.0.0.1:9' } });
    await explains(/StoreUnreachable.*edit etcdcluster/s);
  },
  'The archive cannot be restored': async ({ ns, expectExplanation: explains }) => {
    const { s3 } = await snapshotOtherCluster(ns);
    const source = { s3: { ...s3, key: `${ns.namespace}/source_archive` }, archive: { latest: true } };
    await restoreIntoNewCluster(ns, source);
    await explains(/ArchiveTargetUnavailable.*contains\s+no\s+archive/s);
  },
};

/** Faults that must hit a step lasting a few seconds. Most of them stop a node or the controller. */
export const briefRestoreFaults: Faults = {
  'The seed Pod is terminated': async ({ ns, expectExplanation: explains }) => {
    await restoreIntoNewCluster(ns, await snapshotOtherCluster(ns));
    await terminatePod(ns, await waitForSeedPod(ns));
    await explains(/SeedingFailed.*this should resolve automatically/s);
  },
  'The operator restarts during a restore': async ({ ns, expectExplanation: explains }) => {
    await createCluster(ns);
    const source = await storeSnapshot(ns);
    await withoutRuntime(ns.cluster, async () => {
      await restoreInPlace(ns, source);
      await explains(/"back" will replace all data/);
    });
  },
  'The node fails while the volume is being restored': async ({ ns, expectExplanation: explains }) => {
    await using outage = await prepareOutage(ns);
    const source = await snapshotOtherCluster(ns);
    await outage.scheduleHere(async () => {
      await restoreIntoNewCluster(ns, source);
      await waitForSeedPod(ns);
      await outage.begin();
    });
    await explains(/starts\s+over\s+on\s+another\s+node/);
  },
  'The node fails after the volume is restored': async ({ ns, expectExplanation: explains }) => {
    await using outage = await prepareOutage(ns);
    await outage.scheduleElsewhere(() => createCluster(ns, { replicas: 1 }));
    const source = await storeSnapshot(ns);
    await outage.scheduleHere(async () => {
      await restoreInPlace(ns, source);
      const starts = async (): Promise<void> => {
        const { operation } = (await getQuorum(ns, 'demo')).status ?? {};
        if (operation?.step !== 'starting') notYet(JSON.stringify(operation));
      };
      await eventually('the restored member starts', starts, { ...FAST_POLL, ...TIMEOUT });
      await outage.begin();
    });
    await explains(/^demo is serving clients.*EtcdRestore "back" has failed/s);
  },
  "A member's node fails during a restore": async ({ ns, expectExplanation: explains }) => {
    await using outage = await prepareOutage(ns);
    await createCluster(ns);
    const source = await storeSnapshot(ns);
    await outage.scheduleElsewhere(async () => {
      await restoreInPlace(ns, source);
      await waitForSeedPod(ns);
      await outage.begin();
    });
    await explains(new RegExp(`"back" will replace all data.*describe node ${outage.node}`, 's'));
  },
};
