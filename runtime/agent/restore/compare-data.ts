/**
 * Compares the data served by etcd with the snapshot's manifest. Restores and restore tests share this, and each
 * handles a mismatch in its own way.
 */

import { minorOf } from '../../../api/upgrade-path.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { SnapshotManifest } from '../../core/store/manifest.ts';
import { EtcdError, type EtcdMemberClient, type EtcdMemberStatus } from '../../ports/etcd.ts';

/** The expected values from the manifest. */
export type ExpectedData = {
  readonly revision: bigint;
  readonly keys: string | undefined;
  readonly hashKv: SnapshotManifest['hashKv'];
  readonly etcdVersion: string | undefined;
};

type Difference = { readonly what: 'revision' | 'keys' | 'hash'; readonly found: string; readonly promised: string };

export type Comparison = {
  /** The first mismatch, at which the comparison stops. */
  readonly difference?: Difference;
  /** The number of keys at the manifest's revision; absent if that revision was compacted. */
  readonly keys?: string;
  /** The hash of all keys at the manifest's revision; absent if it was not computed. */
  readonly hash?: number;
  /** The properties that match the manifest. */
  readonly equal: readonly ('revision' | 'keys' | 'hashKv')[];
  /** Why the hash was not compared; absent if it was. */
  readonly remark?: string;
};

/** etcd scans all keys for these calls, from a file that is not yet in the page cache. */
const SCAN = { deadlineMs: 600_000 };

/**
 * Returns undefined if the manifest's revision was compacted before the snapshot was streamed, and so cannot be
 * compared.
 */
const unlessCompacted = (error: unknown): undefined => {
  if (error instanceof EtcdError && error.reason === 'Compacted') return undefined;
  throw error;
};

export const compareData = async (
  expected: ExpectedData,
  { revision, version }: Pick<EtcdMemberStatus, 'revision' | 'version'>,
  client: EtcdMemberClient,
): Promise<Comparison> => {
  const { hashKv } = expected;
  // A higher revision is fine, because the snapshot may include writes that arrived while it was being taken.
  if (revision < expected.revision) {
    const difference = { what: 'revision', found: `${revision}`, promised: `${expected.revision}` } as const;
    return { difference, equal: [] };
  }
  const keys = await client.countKeys(expected.revision, SCAN).then(String, unlessCompacted);
  const found = omitUndefined({ keys });
  if (keys !== undefined && expected.keys !== undefined && keys !== expected.keys) {
    return { ...found, difference: { what: 'keys', found: keys, promised: expected.keys }, equal: ['revision'] };
  }
  const equal = ['revision', ...(keys === undefined || expected.keys === undefined ? [] : ['keys' as const])] as const;
  if (hashKv === undefined)
    return {
      ...found,
      equal,
      remark: 'the hash was not compared: the manifest has none, as is usual for a large database',
    };
  // etcd minor versions hash deleted keys differently. The file's checksum has already been verified.
  if (expected.etcdVersion === undefined || minorOf(expected.etcdVersion) !== minorOf(version)) {
    return { ...found, equal, remark: `the hash was not compared: etcd ${version} computes it differently` };
  }
  const hash = await client.hashKv(expected.revision, SCAN).catch(unlessCompacted);
  // The member was compacted between hashing and the snapshot, so the two hashes cover different parts of the history.
  if (hash === undefined || String(hash.compactRevision) !== hashKv.compactRevision) {
    const remark = 'the hash was not compared: the data was compacted while the snapshot was taken';
    return { ...found, ...(hash === undefined ? {} : { hash: hash.hash }), equal, remark };
  }
  if (hash.hash !== hashKv.hash) {
    const difference = { what: 'hash', found: String(hash.hash), promised: String(hashKv.hash) } as const;
    return { ...found, hash: hash.hash, difference, equal };
  }
  return { ...found, hash: hash.hash, equal: [...equal, 'hashKv'] };
};
