/** Fetches one hash from each member, one member at a time. See docs/design/repair.md#silent-corruption. */
import type { Revisions } from '../../core/hash-check/revision-verdicts.ts';
import type { EtcdHashKv, EtcdMemberClient, EtcdMetrics } from '../../ports/etcd.ts';
import { readLinearizableRevision } from '../../ports/linearizable-revision.ts';

export const HASH_METHODS = ['compaction', 'scan'] as const;
export const HASH_RESULTS = [
  'agreed',
  'suspected',
  'differs',
  'no_majority',
  'incomparable',
  'too_large',
  'failed',
] as const;
export type HashMethod = (typeof HASH_METHODS)[number];
export type HashResult = (typeof HASH_RESULTS)[number];

export type HashSource = {
  readonly name: string;
  readonly client: Pick<EtcdMemberClient, 'hashKv' | 'countKeys' | 'get' | 'status'>;
  readonly metrics: () => Promise<EtcdMetrics>;
};

/** The hashes by member. `later` is worth another attempt, whereas `unavailable` is not. */
export type Round = ReadonlyMap<string, EtcdHashKv> | 'later' | 'unavailable';

const SCAN_DEADLINE_MS = 60_000;
const STORED_HASH_DEADLINE_MS = 5_000;

/** Asks all members at once, because it costs them little and each write in between hides one that is missing. */
export const readRevisions = async (sources: readonly HashSource[], signal: AbortSignal): Promise<Revisions> =>
  new Map(
    await Promise.all(
      sources.map(async ({ name, client }) => [name, await readLinearizableRevision(client, { signal })] as const),
    ),
  );

/**
 * Fetches the hashes that the members computed while compacting at `revision`. A member that is asked for its latest
 * compaction and lacks the hash silently scans instead, so its metrics are checked first. They cannot rule that out,
 * so unless `mayScan` is set the round waits for a newer compaction, after which a missing hash is an error.
 */
export const fetchCompactionHashes = async (
  sources: readonly HashSource[],
  revision: bigint,
  mayScan: boolean,
  signal: AbortSignal,
): Promise<Round> => {
  const hashes = new Map<string, EtcdHashKv>();
  for (const { name, client, metrics } of sources) {
    const { compactRevision = 0n, compaction = 'none' } = await metrics();
    const mustWait = !mayScan || compaction === 'running';
    if (compactRevision < revision || (compactRevision === revision && mustWait)) return 'later';
    if (compaction === 'none') return 'unavailable';
    const hash = await client.hashKv(revision, { signal, deadlineMs: STORED_HASH_DEADLINE_MS });
    // A stored hash carries the revision of the compaction before it, so this member has scanned after all.
    if (hash.compactRevision === revision) return 'unavailable';
    hashes.set(name, hash);
  }
  return hashes;
};

/** Has each member read its whole database, during which it applies no writes. */
export const scanHashes = async (
  sources: readonly HashSource[],
  revision: bigint,
  signal: AbortSignal,
): Promise<Round> => {
  const hashes = new Map<string, EtcdHashKv>();
  for (const { name, client } of sources)
    hashes.set(name, await client.hashKv(revision, { signal, deadlineMs: SCAN_DEADLINE_MS }));
  if (new Set([...hashes.values()].map(({ hash }) => hash)).size === 1) return hashes;
  // If no key exists, etcd also hashes the revisions that a compaction has yet to delete, which vary between members.
  for (const { name, client } of sources)
    if ((await client.countKeys(hashes.get(name)?.hashRevision ?? revision, { signal })) > 0n) return hashes;
  return 'later';
};
