/** Measures the longest gap between successful writes during a rolling upgrade and the following downgrade. */

import { writer } from '../e2e/support/client.ts';
import { etcdCluster, getCluster, OLDER_VERSION, ready, VERSION } from '../e2e/support/etcd-cluster.ts';
import { eventually, notYet } from '../e2e/support/eventually.ts';
import { assertSingleCluster } from '../e2e/support/identity.ts';
import type { TestNamespace } from '../e2e/support/namespace.ts';
import { inPlace } from './cluster.ts';
import type { Measurement } from './function.ts';

const EVERY_MS = 10;
/**
 * The write timeout. During a leader change etcd may drop a write without responding, in which case this is a lower
 * bound on the measured gap.
 */
const WRITE_TIMEOUT_MS = 500;

const measureVersionChange = async (ns: TestNamespace, from: string, to: string): Promise<Measurement[]> => {
  await using writes = await writer(ns, 'bench', EVERY_MS, WRITE_TIMEOUT_MS);
  const startedAt = performance.now();
  await ns.apply(etcdCluster('bench', { version: to }));
  await eventually(
    `all members run ${to}`,
    async () => {
      const { status } = await getCluster(ns, 'bench');
      if (status?.version !== to) notYet(`status.version is ${status?.version}`);
    },
    { deadlineMs: 300_000 },
  );
  await ready(ns, 'bench', { deadlineMs: 120_000 });
  const seconds = (performance.now() - startedAt) / 1000;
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
  inPlace(async (ns) => {
    await ns.apply(etcdCluster('bench', { version: OLDER_VERSION }));
    await ready(ns, 'bench');
    await assertSingleCluster(ns, 'bench', 3);
    return [
      ...(await measureVersionChange(ns, OLDER_VERSION, VERSION)),
      ...(await measureVersionChange(ns, VERSION, OLDER_VERSION)),
    ];
  });
