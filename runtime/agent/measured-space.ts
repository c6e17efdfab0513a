/** Measures which keys take the space, on the private etcd of a proof. No member of the cluster is asked. */
import { createKeyPrefixes, type KeyPrefixes } from '../core/snapshots/key-prefixes.ts';
import { EtcdError, type EtcdMemberClient } from '../ports/etcd.ts';

/** etcd has all values of a page in memory at once, and a value usually has at most 1.5 MiB. So the first page is small. */
const FIRST_KEYS = 64;
/** For each page, etcd walks over all keys that follow. With small pages, a million keys would take hours. */
const MAX_KEYS = 512;
/** After so many bytes, the next page gets no more keys than this one. */
const LARGE_PAGE = 1024 * 1024;
/** A proof must not take much longer for this. */
const WITHIN_MS = 300_000;

/** Returns undefined if it cannot be measured in time. The snapshot is as good without it, so that is no failure of the proof. */
export const measureSpace = async (
  client: Pick<EtcdMemberClient, 'keySizes'>,
): Promise<ReturnType<KeyPrefixes['largest']> | undefined> => {
  const end = performance.now() + WITHIN_MS;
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
      // The values of this page may be too large for one answer.
      if (limit === 1) return undefined;
      limit = Math.ceil(limit / 4);
    }
  }
  return undefined;
};
