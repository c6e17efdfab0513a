/** Measures the longest gap between successful writes during a rolling upgrade and the following downgrade. */

import { writer } from '../e2e/client.ts';
import { clusterIn, etcdCluster, OLDER_VERSION, ready, VERSION } from '../e2e/etcd-cluster.ts';
import { eventually, notYet } from '../e2e/eventually.ts';
import { oneCluster } from '../e2e/identity.ts';
import type { Place } from '../e2e/place.ts';
import { inPlace } from './cluster.ts';
import type { Measurement } from './function.ts';

const EVERY_MS = 10;
/**
 * The write timeout. During a leader change etcd may drop a write without responding, in which case this is a lower
 * bound on the measured gap.
 */
const PATIENCE_MS = 500;

const change = async (place: Place, from: string, to: string): Promise<Measurement[]> => {
  await using writes = await writer(place, 'bench', EVERY_MS, PATIENCE_MS);
  const began = performance.now();
  await place.apply(etcdCluster('bench', { version: to }));
  await eventually(
    `all members run ${to}`,
    async () => {
      const { status } = await clusterIn(place, 'bench');
      if (status?.version !== to) notYet(`status.version is ${status?.version}`);
    },
    { deadlineMs: 300_000 },
  );
  await ready(place, 'bench', { deadlineMs: 120_000 });
  const seconds = (performance.now() - began) / 1000;
  const { longestGapMs, acknowledged, failed, lost } = await writes.stop();
  const what = `${from} → ${to}, 3 members`;
  process.stdout.write(
    `${what}: ${acknowledged} writes acknowledged, ${failed} attempts failed, ${lost.length} lost\n`,
  );
  return [
    { what: `${what}, longest time without a write`, value: longestGapMs / 1000, unit: 's', budget: 1 },
    { what: `${what}, acknowledged writes lost`, value: lost.length, unit: '', budget: 0 },
    { what: `${what}, until the EtcdCluster is Ready`, value: seconds, unit: 's' },
  ];
};

export const benchUpgrade = (): Promise<Measurement[]> =>
  inPlace(async (place) => {
    await place.apply(etcdCluster('bench', { version: OLDER_VERSION }));
    await ready(place, 'bench');
    await oneCluster(place, 'bench', 3);
    return [...(await change(place, OLDER_VERSION, VERSION)), ...(await change(place, VERSION, OLDER_VERSION))];
  });
