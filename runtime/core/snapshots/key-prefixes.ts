/**
 * Finds the key prefixes that use the most space. Keys arrive sorted, so those with the same prefix are adjacent. Only
 * the largest prefixes are kept, because clients can create millions of them.
 */
import type { EtcdSnapshotStatus } from '../../../api/generated/etcdsnapshot.gen.ts';
import { plainText } from '../../../api/plain-text.ts';
import type { EtcdKeySize } from '../../ports/etcd.ts';

type Space = NonNullable<NonNullable<EtcdSnapshotStatus['proof']>['space']>;
type Prefix = Space['prefixes'][number];
type Group = Prefix & { below: readonly Group[] };

const SHOWN = 10;
/** Subgroups kept per group, so that there are enough to show if one group holds nearly all bytes. */
const KEPT = 20;
const DEEPEST = 4;
/** The default number of path segments in a prefix. `/registry/pods/` has two. */
const PARTS = 2;
const NEARLY_ALL = 0.8;
/** The agent reports all prefixes in a termination message, which Kubernetes limits to 4096 bytes. */
const MAX_LENGTH = 80;

const emptyGroup = (prefix: string): Group => ({ prefix, sizeBytes: 0, keys: 0, writes: 0, below: [] });

const largestOf = <T extends Prefix>(groups: readonly T[], most: number): readonly T[] =>
  groups.toSorted((a, b) => b.sizeBytes - a.sizeBytes).slice(0, most);

/**
 * Only this many bytes of a key are searched for prefixes. A key can exceed a megabyte, and many prefixes of that size
 * would exhaust the agent's memory and fail the restore test.
 */
const SEARCHED = 1_000;

/** Returns `/registry/` and `/registry/pods/` for `/registry/pods/shop`. A leading slash is not a separator. */
const prefixesOf = (key: string): string[] => {
  const prefixes: string[] = [];
  let slash = key.indexOf('/', 1);
  while (slash > 0 && prefixes.length < DEEPEST) {
    prefixes.push(key.slice(0, slash + 1));
    slash = key.indexOf('/', slash + 1);
  }
  return prefixes;
};

/** The group's keys that belong to none of its subgroups. */
const restOf = ({ below, ...rest }: Group): Prefix => {
  for (const { sizeBytes, keys, writes } of below) {
    rest.sizeBytes -= sizeBytes;
    rest.keys -= keys;
    rest.writes -= writes;
  }
  return rest;
};

const divided = (group: Group, parts: number, sizeBytes: number): readonly Prefix[] => {
  const { below, ...whole } = group;
  const isWhole = below.length === 0 || (parts >= PARTS && group.sizeBytes < NEARLY_ALL * sizeBytes);
  const found = isWhole ? [whole] : [restOf(group), ...below.flatMap((one) => divided(one, parts + 1, sizeBytes))];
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
    if (above.below.length > 2 * KEPT) above.below = largestOf(above.below, KEPT);
  };
  return {
    add: ({ key, sizeBytes, version }) => {
      // Latin-1 maps each byte to one character, which preserves the order of keys that are not valid UTF-8.
      const prefixes = prefixesOf(Buffer.from(key.subarray(0, SEARCHED)).toString('latin1'));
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
      const prefixes = largestOf(divided(all, 0, all.sizeBytes), SHOWN).map(({ prefix, ...rest }) => ({
        prefix: plainText(Buffer.from(prefix, 'latin1').toString(), MAX_LENGTH),
        ...rest,
      }));
      return { sizeBytes: all.sizeBytes, prefixes };
    },
  };
};
