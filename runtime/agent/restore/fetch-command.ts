/** `agent fetch` writes the data of a restore to a new member's volume, as a snapshot file. `agent await` waits for that data. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { RESTORE_REQUEST_ENV } from '../../core/restore/seeding.ts';
import { fetchArchive, waitUntilClosed } from '../archive/fetch-archive.ts';
import { openStore } from '../open-store.ts';
import { readRequest } from '../read-request.ts';
import { explainUnreadable, type Fetched, type FetchRequest, fetchSnapshot, loadSourceKeys } from './fetch-snapshot.ts';
import { writeTokenKey } from './root-token.ts';

const readOrder = (): FetchRequest =>
  readRequest(RESTORE_REQUEST_ENV, 'this command runs only in a Pod that seeds a volume');

export const awaitCommand = async (): Promise<void> => {
  const { source } = readOrder();
  const store = await openStore(source);
  await waitUntilClosed(source, store, pause).finally(() => store.close());
};

export const fetchCommand = async (
  work: string,
  result: string,
  mounts: { readonly volume: string; readonly keys: string },
): Promise<Fetched> => {
  const order = readOrder();
  const store = await openStore(order.source, mounts.volume);
  try {
    const keys = await loadSourceKeys(order.source, mounts.keys);
    const { archive } = order.source;
    const fetched = await (archive === undefined
      ? fetchSnapshot(order, store, work, keys)
      : fetchArchive(order, archive, store, work, keys));
    if (order.loginOptional === true) await writeTokenKey(work);
    await writeFile(join(work, result), JSON.stringify(fetched));
    return fetched;
  } catch (error) {
    throw explainUnreadable(error, order.source);
  } finally {
    store.close();
  }
};
