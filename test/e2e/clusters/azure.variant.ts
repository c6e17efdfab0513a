/** Azure Blob Storage, as far as Azurite emulates it. test/acceptance/cloud-stores.test.ts has the other cases. */
import { test } from 'node:test';
import { hostAddress } from '../../cluster/layout.ts';
import { azurite } from '../../contract/cloud-emulators.ts';
import { connected, inNamespace } from '../namespace.ts';
import { runStoreLifecycle } from '../store-lifecycle.ts';

const { cluster } = await connected();

test(
  'azure: a schedule, a restore test, a total loss and a restore to a time',
  { skip: !cluster.local && "the emulator listens on the local cluster's bridge" },
  inNamespace('store-azure', async (ns) => {
    await using emulator = await azurite(hostAddress);
    await runStoreLifecycle(ns, emulator);
  }),
);
