/** Compares the data of the new cluster's members before the controller deletes the old cluster's volumes. */
import { MAX_HASHED_BYTES } from '../../ports/etcd.ts';
import { clientsFor } from '../member-calls.ts';
import type { StepContext } from '../writes.ts';

export type DataComparison = {
  readonly revision: bigint;
  /** The first member's result at this revision: a hash, or a key count such as `120 keys`. */
  readonly found: string;
  /** The members with a different result. */
  readonly differing: readonly string[];
};

/**
 * Compares hashes or, for a large database, key counts, which etcd serves from memory. Returns undefined if the members
 * cannot be compared right now.
 */
export const compareData = async (stepCtx: StepContext): Promise<DataComparison | undefined> => {
  const { decision, signal } = stepCtx;
  const { occupied } = decision.clusterState;
  const members = occupied.flatMap(({ member, pod }) => {
    const [client] = clientsFor(stepCtx, pod);
    if (client === undefined || pod?.etcd.known !== true) return [];
    return [{ name: member.name, client, status: pod.etcd.value }];
  });
  if (members.length < occupied.length) return undefined;
  const [revision = 0n] = members.map(({ status }) => status.revision).toSorted((a, b) => (a < b ? -1 : 1));
  const isLarge = members.some(({ status }) => status.dbSizeInUse > MAX_HASHED_BYTES);
  const results = await Promise.all(
    members.map(async ({ name, client }) => {
      if (isLarge) return { name, found: `${await client.countKeys(revision, { signal })} keys` };
      const { hash, compactRevision } = await client.hashKv(revision, { signal });
      return { name, found: String(hash), compactRevision };
    }),
  );
  const [first] = results;
  // A member was compacted between the requests, so its hash covers a different range of revisions.
  if (first === undefined || results.some(({ compactRevision }) => compactRevision !== first.compactRevision))
    return undefined;
  const differing = results.filter(({ found }) => found !== first.found).map(({ name }) => name);
  return { revision, found: first.found, differing };
};
