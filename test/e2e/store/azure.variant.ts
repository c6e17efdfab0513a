/** Azure Blob Storage, as far as Azurite emulates it. test/acceptance/store/cloud-stores.test.ts has the other cases. */
import { test } from 'node:test';
import { azurite } from '../../contract/support/cloud-emulators.ts';
import { hostAddress } from '../../tools/cluster/layout.ts';
import { connected, inNamespace } from '../support/namespace.ts';
import { runStoreLifecycle } from '../support/store-lifecycle.ts';

const { cluster } = await connected();

test(
  'azure: a schedule, a restore test, a total loss and a restore to a time',
  { skip: !cluster.local && "the emulator listens on the local cluster's bridge" },
  inNamespace('store-azure', async (ns) => {
    await using emulator = await azurite(hostAddress);
    await runStoreLifecycle(ns, emulator);
  }),
);
