/** Which keys a restore covers, in the source and in the running cluster. */
import type { KeySelection } from '../../../api/backup/keys.ts';
import type { KeyRange } from '../../ports/etcd-keys.ts';

export type Selector = {
  /** Whether the bytes from `start` to `end` are a selected key of the source. */
  inSource(bytes: Buffer, start: number, end: number): boolean;
  /** The same for a key of the cluster, which has the target prefix. */
  inCluster(bytes: Buffer, start: number, end: number): boolean;
  toTarget(key: Buffer): Buffer;
  /** The ranges of the cluster that hold all selected keys. None overlaps another. */
  readonly ranges: readonly KeyRange[];
};

const ZERO = Buffer.alloc(1);

/** The smallest key that is greater than this one. */
export const successor = (key: Buffer): Buffer => Buffer.concat([key, ZERO]);

/** UTF-8 never contains the byte 0xff, so the last byte can be incremented. */
const prefixRange = (prefix: Buffer): KeyRange =>
  prefix.length === 0
    ? { start: ZERO, end: ZERO }
    : { start: prefix, end: Buffer.concat([prefix.subarray(0, -1), Buffer.of((prefix.at(-1) ?? 0) + 1)]) };

const startsWith = (prefix: Buffer, bytes: Buffer, start: number, end: number): boolean =>
  prefix.compare(bytes, start, Math.min(end, start + prefix.length)) === 0;

export const createSelector = ({
  prefixes: allPrefixes = [],
  names: allNames = [],
  containing = '',
  targetPrefix = '',
}: KeySelection): Selector => {
  const outermost = [...new Set(allPrefixes)].filter((prefix) =>
    allPrefixes.every((other) => other === prefix || !prefix.startsWith(other)),
  );
  const outside = [...new Set(allNames)].filter((name) => !outermost.some((prefix) => name.startsWith(prefix)));
  const toBytes = (text: string): Buffer => Buffer.from(text);
  const [prefixes, names] = [outermost.map(toBytes), allNames.map(toBytes)];
  const [part, target] = [toBytes(containing), toBytes(targetPrefix)];
  const toTarget = (key: Buffer): Buffer => Buffer.concat([target, key]);
  // A restore of all data leaves a row with an empty key, which clients cannot see.
  const inSource: Selector['inSource'] = (bytes, start, end) =>
    end > start &&
    (names.some((name) => name.compare(bytes, start, end) === 0) ||
      (prefixes.some((prefix) => startsWith(prefix, bytes, start, end)) && bytes.subarray(start, end).includes(part)));
  return {
    inSource,
    inCluster: (bytes, start, end) =>
      startsWith(target, bytes, start, end) && inSource(bytes, start + target.length, end),
    toTarget,
    ranges: [
      ...prefixes.map(toTarget).map(prefixRange),
      ...outside.map((name) => toTarget(toBytes(name))).map((start) => ({ start, end: successor(start) })),
    ],
  };
};
