/** Reads and writes `lineage.json`, the record of where a history comes from. */
import { LINEAGE_FILE } from '../../core/archive/layout.ts';
import { type Lineage, MAX_LINEAGE_ITEMS } from '../../core/lineage/lineage.ts';
import { isUnreadable, StoreError } from '../../ports/snapshot-store.ts';
import { type ArchiveStore, collect } from '../archive/archive-store.ts';

export const lineageKey = ({ prefix }: ArchiveStore): string => `${prefix}${LINEAGE_FILE}`;

const isText = (value: unknown): boolean => typeof value === 'string';
const isList = (value: unknown, isItem: (item: never) => boolean): boolean =>
  Array.isArray(value) && value.length <= MAX_LINEAGE_ITEMS && value.every((item) => isItem(item as never));
const isParent = (parent: Record<string, unknown> | null): boolean =>
  isText(parent?.clusterID) && /^\d{1,19}$/.test(String(parent?.revision ?? 0)) && isList(parent?.writers, isText);

/**
 * Returns undefined if the record is missing, damaged or offline. Its history then replaces none, so restores ask. The
 * snapshots of the corrupt members in an offline record are older than it, and therefore offline too.
 */
export const readLineage = async (archive: ArchiveStore): Promise<Lineage | undefined> => {
  try {
    const text = (await collect(archive.store.read(lineageKey(archive)))).toString('utf8');
    const { writer, parents, sources, corruptMembers } = JSON.parse(text) ?? {};
    const isValid =
      isText(writer) && isList(parents, isParent) && [sources, corruptMembers].every((list) => isList(list, isText));
    return isValid ? { writer, parents, sources, corruptMembers } : undefined;
  } catch (error) {
    const isMissing = error instanceof StoreError && error.reason === 'NotFound';
    if (isMissing || isUnreadable(error) || error instanceof SyntaxError || error instanceof RangeError)
      return undefined;
    throw error;
  }
};

export const writeLineage = (archive: ArchiveStore, lineage: Lineage): Promise<void> =>
  archive.store.putBytes(lineageKey(archive), Buffer.from(`${JSON.stringify(lineage, undefined, 2)}\n`));
