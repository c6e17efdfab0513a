/** A schedule, a restore test, a total loss and a restore to a time, on the emulator of a cloud's object store. */
import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import { addressOf } from '../../../api/backup/stores.ts';
import type { Emulator } from '../../contract/support/cloud-emulators.ts';
import { waitUntilArchived } from './archive.ts';
import { put, read } from './client.ts';
import { anyMember, loseNamespace, SLOW } from './disaster.ts';
import { condition, etcdCluster, getCluster, ready } from './etcd-cluster.ts';
import { eventually } from './eventually.ts';
import { allKinds, type TestNamespace } from './namespace.ts';
import { keySecret } from './secured-cluster.ts';
import { restoreOf, waitForRestore } from './snapshots.ts';

export const runStoreLifecycle = async (ns: TestNamespace, { secret, destination }: Emulator): Promise<void> => {
  const backup = {
    schedule: '0 0 1 1 *',
    proof: { every: 1 },
    continuous: {},
    ifExists: 'Restore',
    destination: { ...destination, encryption: { keySecretRef: { name: 'keys' } } },
  } as const;
  const credentials = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'store' }, stringData: secret };
  const files = [credentials, keySecret('keys'), etcdCluster('demo', { replicas: 1, backup })];
  const write = async (value: string): Promise<void> => {
    await put(ns, await anyMember(ns), 'key', value);
    await waitUntilArchived(ns);
  };
  await ns.apply(...files);
  await ready(ns, 'demo', SLOW);
  await eventually(
    'the first snapshot has passed its restore test',
    async () => {
      const [{ status } = { status: undefined }] = await ns.list(allKinds.etcdsnapshots);
      assert.equal(status?.proof?.result, 'Passed', JSON.stringify(status));
      assert.ok(status.artifact?.uri.startsWith(`${addressOf(destination)?.uri}/`));
    },
    SLOW,
  );
  await write('precious');

  await loseNamespace(ns);
  await ns.apply(...files);
  await ready(ns, 'demo', SLOW);
  assert.equal(await read(ns, await anyMember(ns), 'key'), 'precious');

  await write('good');
  await pause(2_000);
  const target = new Date().toISOString();
  await pause(2_000);
  await write('spoilt');
  const { clusterID = '' } = (await getCluster(ns, 'demo')).status ?? {};
  await ns.apply(restoreOf('back', clusterID, { archive: { time: target } }));
  await waitForRestore(ns, 'back', 'Complete');
  assert.equal(await read(ns, await anyMember(ns), 'key'), 'good');
  await condition(() => getCluster(ns, 'demo'), 'BackupHealthy', { status: 'True' }, SLOW);
};
