/** Decides what happens to each key, and adds the decisions up. See docs/design/restoring-keys.md. */
import { KEY_OUTCOMES, type KeyOutcome, type KeyResult, type KeySelection } from '../../../api/backup/keys.ts';
import { formatBytes } from '../../../api/util/bytes.ts';
import type { StoredKey } from '../../ports/etcd-keys.ts';

export type KeyState = {
  /** The key in the source, if it is there. */
  readonly wanted: Pick<StoredKey, 'value' | 'lease'> | undefined;
  readonly current: StoredKey | undefined;
  /** Whether anyone, including an earlier attempt, has written or deleted the key since the confirmed revision. */
  readonly hasChanged: boolean;
  readonly hasExpiredLease: boolean;
};

export const decideKey = (
  { wanted, current, hasChanged, hasExpiredLease }: KeyState,
  mode: KeySelection['mode'],
  confirmedRevision: number,
): KeyOutcome => {
  if (current === undefined) {
    if (wanted === undefined) return 'unchanged';
  } else {
    if (mode !== 'Exact' && current.createRevision <= confirmedRevision) return 'unchanged';
    if (wanted?.value.equals(current.value) === true && wanted.lease === current.lease) return 'unchanged';
  }
  if (hasChanged || (current?.modRevision ?? 0) > confirmedRevision) return 'changedMeanwhile';
  if (wanted === undefined) return 'deleted';
  if (hasExpiredLease) return 'leaseExpired';
  return current === undefined ? 'created' : 'reverted';
};

export const isWrite = (outcome: KeyOutcome): boolean =>
  outcome === 'created' || outcome === 'reverted' || outcome === 'deleted';

/** The report is a termination message, which Kubernetes limits to 4096 bytes. */
const SAMPLES_PER_OUTCOME = 3;
const MAX_SAMPLE_LENGTH = 100;

/** Printable ASCII, in which different keys look different. The end of a long key is kept, where keys differ most. */
export const printable = (key: Buffer): string => {
  const text = key
    .subarray(-MAX_SAMPLE_LENGTH)
    .toString('latin1')
    .replaceAll(/[^!#-[\]-~]/g, (byte) => `\\x${byte.charCodeAt(0).toString(16).padStart(2, '0')}`);
  return key.length > MAX_SAMPLE_LENGTH || text.length > MAX_SAMPLE_LENGTH
    ? `...${text.slice(3 - MAX_SAMPLE_LENGTH)}`
    : text;
};

export class Tally {
  readonly #counts = Object.fromEntries(KEY_OUTCOMES.map((outcome) => [outcome, 0])) as Record<KeyOutcome, number>;
  readonly #sample: NonNullable<KeyResult['sample']>[number][] = [];
  #sizeBytes = 0;

  add(outcome: KeyOutcome, key: Buffer, valueBytes: number): void {
    this.#counts[outcome] += 1;
    if (isWrite(outcome)) this.#sizeBytes += key.length + valueBytes;
    if (outcome !== 'unchanged' && this.#counts[outcome] <= SAMPLES_PER_OUTCOME)
      this.#sample.push({ outcome, key: printable(key) });
  }

  get result(): Pick<KeyResult, KeyOutcome | 'sizeBytes' | 'sample'> {
    return { ...this.#counts, sizeBytes: this.#sizeBytes, sample: this.#sample };
  }
}

/** A row also holds revisions and bbolt's bookkeeping. */
const ROW_OVERHEAD_BYTES = 64;

/** Why the writes do not fit. A value of just over half a page takes a whole one, so each byte counts twice. */
export const quotaProblem = (
  writes: { readonly count: number; readonly bytes: number },
  { inUse, quota }: { readonly inUse: number; readonly quota: number },
): string | undefined => {
  const needed = 2 * (writes.bytes + writes.count * ROW_OVERHEAD_BYTES);
  if (writes.count === 0 || inUse + needed <= 0.9 * quota) return undefined;
  const [adds, has, limit] = [needed, inUse, quota].map((bytes) => formatBytes(BigInt(bytes)));
  return `the keys may add ${adds} to the ${has} in use, which would leave less than a tenth of the quota of ${limit}: select fewer keys, or raise options.quotaBackendBytes`;
};
