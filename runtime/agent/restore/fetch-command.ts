/** `agent fetch`: writes the data of a restore to a new member's volume, as a snapshot file. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { RESTORE_REQUEST_ENV } from '../../core/restore/seeding.ts';
import { fetchArchive } from '../archive/fetch-archive.ts';
import { openStore } from '../open-store.ts';
import { readRequest } from '../read-request.ts';
import { explainUnreadable, type Fetched, type FetchRequest, fetchSnapshot, loadSourceKeys } from './fetch-snapshot.ts';
import { writeTokenKey } from './root-token.ts';

export const fetchCommand = async (
  work: string,
  result: string,
  mounts: { readonly volume: string; readonly keys: string },
): Promise<Fetched> => {
  const order = readRequest<FetchRequest>(RESTORE_REQUEST_ENV, 'this command runs only in a Pod that seeds a volume');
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
