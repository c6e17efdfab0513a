/**
 * Finds the key prefixes that use the most space. Keys arrive sorted, so those with the same prefix are adjacent. Only
 * the largest prefixes are kept, because clients can create millions of them.
 */
import type { EtcdSnapshotStatus } from '../../../api/generated/etcdsnapshot.gen.ts';
import { decodeKey, escapeKey } from '../../../api/util/key-text.ts';
import { plainText } from '../../../api/util/plain-text.ts';
import type { EtcdKeySize } from '../../ports/etcd.ts';

type Space = NonNullable<NonNullable<EtcdSnapshotStatus['proof']>['space']>;
type Prefix = Space['prefixes'][number];
type Group = Prefix & { below: readonly Group[] };

const MAX_SHOWN = 10;
/** Subgroups kept per group, so that there are enough to show if one group holds nearly all bytes. */
const MAX_SUBGROUPS = 20;
const MAX_DEPTH = 4;
/** The default number of path segments in a prefix. `/registry/pods/` has two. */
const DEFAULT_DEPTH = 2;
const DOMINANT_SHARE = 0.8;
/** The agent reports all prefixes in a termination message, which Kubernetes limits to 4096 bytes. */
const MAX_LENGTH = 80;

const emptyGroup = (prefix: string): Group => ({ prefix, sizeBytes: 0, keys: 0, writes: 0, below: [] });

const largestOf = <T extends Prefix>(groups: readonly T[], limit: number): readonly T[] =>
  groups.toSorted((a, b) => b.sizeBytes - a.sizeBytes).slice(0, limit);

/**
 * Only this many bytes of a key are searched for prefixes. A key can exceed a megabyte, and many prefixes of that size
 * would exhaust the agent's memory and fail the restore test.
 */
const MAX_SEARCHED_BYTES = 1_000;

/** Returns `/registry/` and `/registry/pods/` for `/registry/pods/shop`. A leading slash is not a separator. */
const prefixesOf = (key: string): string[] => {
  const prefixes: string[] = [];
  let slash = key.indexOf('/', 1);
  while (slash > 0 && prefixes.length < MAX_DEPTH) {
    prefixes.push(key.slice(0, slash + 1));
    slash = key.indexOf('/', slash + 1);
  }
  return prefixes;
};

/** The group's keys that belong to none of its subgroups. */
const remainder = ({ below, ...rest }: Group): Prefix => {
  for (const { sizeBytes, keys, writes } of below) {
    rest.sizeBytes -= sizeBytes;
    rest.keys -= keys;
    rest.writes -= writes;
  }
  return rest;
};

const splitGroup = (group: Group, depth: number, sizeBytes: number): readonly Prefix[] => {
  const { below, ...total } = group;
  const isLeaf = below.length === 0 || (depth >= DEFAULT_DEPTH && group.sizeBytes < DOMINANT_SHARE * sizeBytes);
  const found = isLeaf
    ? [total]
    : [remainder(group), ...below.flatMap((subgroup) => splitGroup(subgroup, depth + 1, sizeBytes))];
  return found.filter(({ keys }) => keys > 0);
};

export type KeyPrefixes = {
  /** Keys must be added in bytewise order. */
  add(key: EtcdKeySize): void;
  /** Must be called once, after the last key. */
  largest(): Space;
};

export const createKeyPrefixes = (): KeyPrefixes => {
  const all = emptyGroup('');
  /** The prefixes of the last key, from shortest to longest. */
  const open: Group[] = [];
  const closeLast = (): void => {
    const closed = open.pop();
    const above = open.at(-1) ?? all;
    if (closed === undefined) return;
    above.below = [...above.below, closed];
    if (above.below.length > 2 * MAX_SUBGROUPS) above.below = largestOf(above.below, MAX_SUBGROUPS);
  };
  return {
    add: ({ key, sizeBytes, version }) => {
      // Latin-1 maps each byte to one character, which preserves the order of keys that are not valid UTF-8.
      const prefixes = prefixesOf(Buffer.from(key.subarray(0, MAX_SEARCHED_BYTES)).toString('latin1'));
      while (open.length > 0 && open.at(-1)?.prefix !== prefixes[open.length - 1]) closeLast();
      open.push(...prefixes.slice(open.length).map(emptyGroup));
      for (const group of [all, ...open]) {
        group.sizeBytes += sizeBytes;
        group.keys += 1;
        group.writes += version;
      }
    },
    largest: () => {
      while (open.length > 0) closeLast();
      const prefixes = largestOf(splitGroup(all, 0, all.sizeBytes), MAX_SHOWN).map(({ prefix, ...rest }) => ({
        prefix: plainText(escapeKey(decodeKey(Buffer.from(prefix, 'latin1'))), MAX_LENGTH),
        ...rest,
      }));
      return { sizeBytes: all.sizeBytes, prefixes };
    },
  };
};
