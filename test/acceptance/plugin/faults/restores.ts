/** Injects the faults described in docs/runbooks/restore-failing.md. */
import type { EtcdRestore } from '../../../../api/generated/etcdrestore.gen.ts';
import { API_VERSION } from '../../../../api/names.ts';
import { isSeedPod } from '../../../../runtime/core/restore/seeding.ts';
import { etcdCluster, podsOf, quorumIn } from '../../../e2e/etcd-cluster.ts';
import { eventually, notYet } from '../../../e2e/eventually.ts';
import type { Place } from '../../../e2e/place.ts';
import { withoutRuntime } from '../../../e2e/runtime.ts';
import { prepareOutage } from './outage.ts';
import { AT_ONCE, endPod, type Faults, form, PATIENCE, type Source, storeSnapshot } from './scene.ts';

const snapshotOfAnother = async (place: Place): Promise<Source> => {
  await form(place, { replicas: 1 }, 'source');
  return storeSnapshot(place, 'source');
};

const restoreIntoNewCluster = (place: Place, source: Source): Promise<void> =>
  place.apply(etcdCluster('demo', { bootstrap: { restore: { source } } }));

const restoreInPlace = async (place: Place, source: Source): Promise<void> => {
  const clusterID = (await quorumIn(place, 'demo')).status?.clusterID ?? '';
  const restore: EtcdRestore = {
    apiVersion: API_VERSION,
    kind: 'EtcdRestore',
    metadata: { name: 'back' },
    spec: { clusterRef: { name: 'demo' }, source, clusterID, acceptDataLoss: true },
  };
  await place.apply(restore);
};

/** Waits until the seed Pod is scheduled. */
const fillingPod = (place: Place): Promise<{ readonly name: string }> =>
  eventually(
    'the seed Pod is scheduled',
    async () =>
      (await podsOf(place, 'demo')).find(({ metadata, spec }) => isSeedPod(metadata) && spec?.nodeName !== undefined)
        ?.metadata ?? notYet('no seed Pod has a node'),
    AT_ONCE,
  );

export const ofRestores: Faults = {
  'The store is unreachable': async ({ place, explains }) => {
    const { s3 } = await snapshotOfAnother(place);
    await restoreIntoNewCluster(place, { s3: { ...s3, endpoint: 'http://127.0.0.1:9' } });
    await explains(/StoreUnreachable.*edit etcdcluster/s);
  },
};

/** Faults that must hit a step lasting a few seconds. Most of them stop a node or the controller. */
export const briefOfRestores: Faults = {
  'The seed Pod is terminated': async ({ place, explains }) => {
    await restoreIntoNewCluster(place, await snapshotOfAnother(place));
    await endPod(place, await fillingPod(place));
    await explains(/SeedingFailed.*this should resolve automatically/s);
  },
  'The operator restarts during a restore': async ({ place, explains }) => {
    await form(place);
    const source = await storeSnapshot(place);
    await withoutRuntime(place.cluster, async () => {
      await restoreInPlace(place, source);
      await explains(/"back" will replace all data/);
    });
  },
  'The node fails while the volume is being restored': async ({ place, explains }) => {
    await using outage = await prepareOutage(place);
    const source = await snapshotOfAnother(place);
    await outage.attract(async () => {
      await restoreIntoNewCluster(place, source);
      await fillingPod(place);
      await outage.begin();
    });
    await explains(/starts\s+over\s+on\s+another\s+node/);
  },
  'The node fails after the volume is restored': async ({ place, explains }) => {
    await using outage = await prepareOutage(place);
    await outage.repel(() => form(place, { replicas: 1 }));
    const source = await storeSnapshot(place);
    await outage.attract(async () => {
      await restoreInPlace(place, source);
      const starts = async (): Promise<void> => {
        const { operation } = (await quorumIn(place, 'demo')).status ?? {};
        if (operation?.step !== 'starting') notYet(JSON.stringify(operation));
      };
      await eventually('the restored member starts', starts, { ...AT_ONCE, ...PATIENCE });
      await outage.begin();
    });
    await explains(/^demo is serving clients.*EtcdRestore "back" has failed/s);
  },
  "A member's node fails during a restore": async ({ place, explains }) => {
    await using outage = await prepareOutage(place);
    await form(place);
    const source = await storeSnapshot(place);
    await outage.repel(async () => {
      await restoreInPlace(place, source);
      await fillingPod(place);
      await outage.begin();
    });
    await explains(new RegExp(`"back" will replace all data.*describe node ${outage.node}`, 's'));
  },
};
