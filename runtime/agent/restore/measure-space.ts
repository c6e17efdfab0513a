/** Measures space usage by key prefix on a restore test's temporary etcd, so the cluster's members see no load. */
import { createKeyPrefixes, type KeyPrefixes } from '../../core/snapshots/key-prefixes.ts';
import { EtcdError, type EtcdMemberClient } from '../../ports/etcd.ts';

/** The first page is small because etcd holds all values of a page in memory, and each can be 1.5 MiB by default. */
const FIRST_KEYS = 64;
/** etcd iterates over all remaining keys for every page, so a million keys would take hours with small pages. */
const MAX_KEYS = 512;
/** The page size stops growing once a page has this many bytes. */
const LARGE_PAGE = 1024 * 1024;
/** Limits how much the measurement can prolong a restore test. */
const TIMEOUT_MS = 300_000;

/** Returns undefined if the measurement does not finish in time, which does not fail the restore test. */
export const measureSpace = async (
  client: Pick<EtcdMemberClient, 'keySizes'>,
): Promise<ReturnType<KeyPrefixes['largest']> | undefined> => {
  const end = performance.now() + TIMEOUT_MS;
  const prefixes = createKeyPrefixes();
  let last: Uint8Array = new Uint8Array();
  let limit = FIRST_KEYS;
  while (performance.now() < end) {
    try {
      const page = await client.keySizes(last, limit);
      for (const key of page) prefixes.add(key);
      if (page.length < limit) return prefixes.largest();
      last = page.at(-1)?.key ?? last;
      const sizeBytes = page.reduce((sum, key) => sum + key.sizeBytes, 0);
      if (sizeBytes < LARGE_PAGE) limit = Math.min(2 * limit, MAX_KEYS);
    } catch (error) {
      if (!(error instanceof EtcdError)) throw error;
      // The values of this page may be too large for one response.
      if (limit === 1) return undefined;
      limit = Math.ceil(limit / 4);
    }
  }
  return undefined;
};
