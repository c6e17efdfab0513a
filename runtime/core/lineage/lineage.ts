/**
 * Relates the histories in a backup destination to each other. Every restore or recovery starts a new history, which
 * names those that it replaces. A history that nothing replaces is a tip, and several tips are a fork.
 */
import type { Parent, StoredBackups, StoredHistory, StoredSnapshot } from '../../../api/backup/histories.ts';
import type { Ancestry } from '../store/archive.ts';

const isReplacedBy = (old: StoredHistory, other: StoredHistory): boolean => {
  const last = BigInt(old.lastRevision);
  const parent = other.parents.find(({ clusterID }) => clusterID === old.clusterID);
  if (parent !== undefined) {
    const hasNewWriter = old.writers.some(
      (writer) => !parent.writers.includes(writer) && !other.writers.includes(writer),
    );
    return !hasNewWriter && last <= BigInt(parent.revision ?? last);
  }
  // Earlier releases recorded no parents. But an EtcdCluster has one history at a time, and each starts above the last.
  return (
    old.writers.some((writer) => other.writers.includes(writer)) &&
    last < BigInt(other.firstRevision) &&
    old.time < other.time
  );
};

/** Never empty if there are histories, because records that contradict each other are a fork too. */
export const findTips = (histories: readonly StoredHistory[]): readonly StoredHistory[] => {
  const tips = histories.filter(
    (history) => !histories.some((other) => other !== history && isReplacedBy(history, other)),
  );
  return tips.length > 0 ? tips : histories;
};

export const hasData = ({ lastRevision }: StoredHistory): boolean => lastRevision !== '0';

/** Messages have room for only a few. */
const MAX_DESCRIBED = 5;

export const describeHistories = (histories: readonly StoredHistory[], joint = ' and '): string =>
  histories
    .slice(0, MAX_DESCRIBED)
    .map(
      (history) =>
        `"${history.clusterID}" (${hasData(history) ? `revision ${history.lastRevision}` : 'no data'}, ${history.time})`,
    )
    .join(joint);

export type Newest = { readonly from: 'archive' } | { readonly from: 'snapshot'; readonly snapshot: StoredSnapshot };

/** Where the last revision of a history can be restored from, or why it cannot. Older data is never offered instead. */
export const findNewest = (history: StoredHistory): Newest | string => {
  const { lastRevision, windows, snapshots, hasDiverged } = history;
  if (hasDiverged) return 'a cluster with this ID has continued with other data than the archive has';
  const end = windows.at(-1);
  const snapshot = snapshots.find(({ problem }) => problem !== 'Diverged');
  // At the same revision the later copy has the later users, and at a higher one the cluster has since gone back.
  if (snapshot?.revision === lastRevision && snapshot.problem === undefined && snapshot.takenAt > (end?.to ?? ''))
    return { from: 'snapshot', snapshot };
  if (end?.toRevision === lastRevision) return { from: 'archive' };
  return hasData(history)
    ? `neither its archive nor its last snapshot can restore revision ${lastRevision}`
    : 'it has stored no data, or its data was deleted';
};

/** The history that a `sourceURI` refers to, if that is in this destination and unambiguous. */
export const findHistoryOfSource = (
  { archiveURI, histories }: StoredBackups,
  uri: string,
): StoredHistory | undefined => {
  const [directory = '', query] = uri.split('?');
  if (query === undefined || directory.replace(/\/+$/, '') !== archiveURI) {
    return histories.find(
      ({ clusterID, snapshots }) =>
        uri.startsWith(`${archiveURI}/${clusterID}/`) || snapshots.some((snapshot) => snapshot.uri === uri),
    );
  }
  // URLSearchParams would turn the plus sign of a time zone into a space.
  const { clusterID, revision, time } = Object.fromEntries(query.split('&').map((pair) => pair.split('=')));
  if (clusterID !== undefined) return histories.find((history) => history.clusterID === clusterID);
  const hasTarget = ({ windows }: StoredHistory): boolean =>
    windows.some(({ fromRevision, toRevision, from, to }) =>
      time === undefined
        ? Number(fromRevision) <= Number(revision) && Number(revision) <= Number(toRevision)
        : Date.parse(from) <= Date.parse(time) && Date.parse(time) <= Date.parse(to),
    );
  const [only, second] = (revision ?? time) === undefined ? findTips(histories) : histories.filter(hasTarget);
  return second === undefined ? only : undefined;
};

/** The content of `lineage.json`; see docs/reference/archive-format.md. */
export type Lineage = Pick<StoredHistory, 'parents' | 'sources'> & {
  readonly writer: string;
  /** The IDs of members whose data differed from the majority's. */
  readonly corruptMembers: readonly string[];
};

/** The limit on each list in a {@link Lineage}. */
export const MAX_LINEAGE_ITEMS = 200;

type Writer = { readonly uid: string; readonly clusterID: string } & Ancestry;

/**
 * The history that a cluster was bootstrapped from. A target such as `latest` meant the end of the line at that time, so
 * it must not be resolved among the cluster's own or later histories.
 */
const findBootstrapHistory = (
  backups: StoredBackups,
  { uid, clusterID, parents = [], source }: Writer,
): StoredHistory | undefined => {
  // The search before the bootstrap has named the parents, with their revisions.
  if (source === undefined || parents.some(({ revision }) => revision !== undefined)) return undefined;
  const own = backups.histories.find((history) => history.clusterID === clusterID && hasData(history));
  const histories = backups.histories.filter(
    (history) =>
      history.clusterID !== clusterID &&
      !history.writers.includes(uid) &&
      (own === undefined || BigInt(history.firstRevision) < BigInt(own.firstRevision)),
  );
  return findHistoryOfSource({ ...backups, histories }, source);
};

/**
 * Adds what the controller knows to a history's record. The parents of its parents are included, so that the line
 * holds if a history in the middle is deleted.
 *
 * @param replacesAll whether the user has given up all other histories
 */
export const extendLineage = (
  backups: StoredBackups,
  writer: Writer,
  before: Lineage | undefined,
  replacesAll: boolean,
): Lineage => {
  const { uid, clusterID, parents: claimed = [], source, corruptMembers = [] } = writer;
  const others = backups.histories.filter((history) => history.clusterID !== clusterID);
  const asParent = ({ clusterID: id, writers, lastRevision }: StoredHistory, revision?: string): Parent =>
    revision === undefined && writers.includes(uid)
      ? { clusterID: id, writers }
      : { clusterID: id, revision: revision ?? lastRevision, writers };
  const restored = findBootstrapHistory(backups, writer);
  const named = [...claimed, ...(restored === undefined ? [] : [{ clusterID: restored.clusterID }])];
  const direct = named.flatMap(({ clusterID: id, revision }: NonNullable<Ancestry['parents']>[number]) =>
    others.filter((other) => other.clusterID === id).map((history) => ({ history, revision })),
  );
  // The first entry for an ID counts, so that a parent that has grown since it was recorded stays a fork.
  const candidates = [
    ...(replacesAll ? others.map((other) => asParent(other)) : []),
    ...(before?.parents ?? []),
    ...direct.map(({ history, revision }) => asParent(history, revision)),
    ...direct.flatMap(({ history }) => [
      ...history.parents,
      ...others.filter((other) => other !== history && isReplacedBy(other, history)).map((other) => asParent(other)),
    ]),
  ];
  const merge = (...lists: readonly (readonly string[])[]): readonly string[] =>
    [...new Set(lists.flat())].slice(0, MAX_LINEAGE_ITEMS);
  return {
    writer: before?.writer ?? uid,
    parents: others
      .flatMap((other) => candidates.find((parent) => parent.clusterID === other.clusterID) ?? [])
      .slice(0, MAX_LINEAGE_ITEMS),
    sources: merge(
      source === undefined ? [] : [source],
      before?.sources ?? [],
      ...direct.map(({ history }) => history.sources),
    ),
    corruptMembers: merge(corruptMembers, before?.corruptMembers ?? []),
  };
};

/**
 * The history that existing data must have reached: the last successor, an unrelated history with higher revisions, or
 * else its own. A cluster starts above the revisions of its ancestors, so those never count, even without a record.
 *
 * @param reached a revision that the data is known to have
 */
export const findEndOfLine = (
  histories: readonly StoredHistory[],
  clusterID: string,
  reached: bigint,
): StoredHistory | undefined => {
  const own = histories.find((history) => history.clusterID === clusterID);
  const hasParent = ({ parents }: StoredHistory, id: string): boolean =>
    parents.some((parent) => parent.clusterID === id);
  // A successor counts even if the archiver of the older volumes has since made it look like a fork.
  const succeeds = (other: StoredHistory): boolean =>
    own === undefined
      ? hasParent(other, clusterID)
      : !hasParent(own, other.clusterID) && (hasParent(other, clusterID) || isReplacedBy(own, other));
  const successors = histories.filter((history) => history !== own && hasData(history) && succeeds(history));
  const isAhead = (other: StoredHistory): boolean =>
    other !== own &&
    !(own !== undefined && hasParent(own, other.clusterID)) &&
    [reached, BigInt(own?.lastRevision ?? 0)].every((revision) => BigInt(other.lastRevision) > revision);
  return (
    findTips(successors)[0] ??
    findTips(histories).find(isAhead) ??
    (own !== undefined && hasData(own) ? own : undefined)
  );
};

/** The newest data that a running cluster neither continues nor has replaced. */
export const findOtherHistory = (histories: readonly StoredHistory[], clusterID: string): StoredHistory | undefined =>
  findTips(histories).find((tip) => tip.clusterID !== clusterID && hasData(tip));
