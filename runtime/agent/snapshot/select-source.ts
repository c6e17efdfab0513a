/**
 * Selects the member that a snapshot is taken from, and has a second one confirm its data. A snapshot is a copy of one
 * member's file, and a hash from that same member matches any damage in it.
 */
import { withRetries } from '../../adapters/retries.ts';
import { known, unknownFromError } from '../../core/cluster/fact.ts';
import {
  type Candidate,
  findAgreement,
  hashableSources,
  type MemberHash,
  rankSources,
  type Source,
  withoutIncomplete,
} from '../../core/snapshots/source.ts';
import { type EtcdCall, EtcdError, type EtcdHashKv, type EtcdMemberClient } from '../../ports/etcd.ts';
import { readLinearizableRevision } from '../../ports/linearizable-revision.ts';

/** No member can currently provide a snapshot. */
export class NoSource extends Error {
  override readonly name = 'NoSource';
}

export type SelectedSource = Source & {
  /** At the revision in `status`. */
  readonly hash?: EtcdHashKv | undefined;
  /** The ID of another member with the same hash. */
  readonly confirmedBy?: string;
};

type Members = {
  readonly names: readonly string[];
  readonly clientOf: (member: string) => Pick<EtcdMemberClient, 'status' | 'get' | 'hashKv'>;
  readonly call: EtcdCall;
};

const STATUS_DEADLINE_MS = 3_000;
/** The transfer waits for the hashes, and a snapshot is valid without them. */
const HASH_DEADLINE_MS = 20_000;

export const ignoreEtcdError = (error: unknown): undefined => {
  if (error instanceof EtcdError && error.reason !== 'Cancelled') return undefined;
  throw error;
};

const haveOneRevision = (sources: readonly Source[]): boolean =>
  new Set(sources.map(({ status }) => status.revision)).size === 1;

/** This also waits until each member has the revisions of the others, at which it may be asked for a hash. */
const dropIncomplete = async (sources: readonly Source[], { clientOf, call }: Members): Promise<readonly Source[]> => {
  if (haveOneRevision(sources)) return sources;
  const later = new Map<string, bigint>();
  await Promise.all(
    sources.map(({ member }) =>
      readLinearizableRevision(clientOf(member), { ...call, deadlineMs: STATUS_DEADLINE_MS }).then(
        (revision) => later.set(member, revision),
        ignoreEtcdError,
      ),
    ),
  );
  return withoutIncomplete(sources, later);
};

/** Asks one member at a time, because each applies no writes meanwhile, and only until two agree. */
const confirm = async (first: Source, all: readonly Source[], { clientOf, call }: Members): Promise<SelectedSource> => {
  const { revision } = first.status;
  const sources = hashableSources(first, all);
  const scan = { ...call, deadlineMs: HASH_DEADLINE_MS };
  let isIdle = sources.length > 1 && haveOneRevision(sources);
  const readHash = async (member: string): Promise<EtcdHashKv> => {
    // An idle cluster may be compacted at its current revision. Only revision 0 then bypasses the stored hash, which
    // would not show later damage.
    const current = isIdle ? await clientOf(member).hashKv(0n, scan) : undefined;
    if (current?.hashRevision === revision) return current;
    isIdle = false;
    return clientOf(member).hashKv(revision, scan);
  };
  const hashes: MemberHash[] = [];
  for (const source of sources) {
    const hash = await readHash(source.member).catch(ignoreEtcdError);
    if (hash !== undefined) hashes.push({ ...source, hash });
    const [agreed, witness] = findAgreement(hashes) ?? [];
    if (agreed !== undefined && witness !== undefined)
      return { ...agreed, status: { ...agreed.status, revision }, confirmedBy: witness.status.memberId };
  }
  // An unconfirmed snapshot is better than none, above all when the members' data is in doubt.
  return hashes.find(({ member }) => member === first.member) ?? first;
};

type Answer = Candidate & { readonly isUnreachable: boolean };

const askMembers = ({ names, clientOf, call }: Members): Promise<readonly Answer[]> =>
  Promise.all(
    names.map((member) =>
      clientOf(member)
        .status({ ...call, deadlineMs: STATUS_DEADLINE_MS })
        .then(
          (status): Answer => ({ member, status: known(status), isUnreachable: false }),
          (error: unknown): Answer => ({
            member,
            status: unknownFromError(error),
            isUnreachable: error instanceof EtcdError && (error.reason === 'Unreachable' || error.reason === 'Timeout'),
          }),
        ),
    ),
  );

/** Nodes admit a new Pod one by one, and the first member that it reaches would have none to confirm its data. */
const lacksMajority = (answers: readonly Answer[]): boolean =>
  answers.length > 0 && 2 * answers.filter(({ isUnreachable }) => isUnreachable).length >= answers.length;

/** Throws {@link NoSource}. */
export const selectSource = async (
  members: Members,
  clusterID: string,
  corruptMembers?: readonly string[],
  final?: boolean,
): Promise<SelectedSource> => {
  const candidates = await withRetries(() => askMembers(members), lacksMajority, members.call);
  const ranked = rankSources(candidates, clusterID, corruptMembers, final);
  if ('none' in ranked) throw new NoSource(ranked.none);
  const sources = await dropIncomplete(ranked, members);
  return confirm(sources[0] ?? ranked[0], sources, members);
};
