/** Compares the selected keys with the cluster in batches, and writes the differences if asked to. */
import { setTimeout as pause } from 'node:timers/promises';
import type { KeySelection } from '../../../api/backup/keys.ts';
import { decideKey, isWrite, printable, Tally } from '../../core/key-restore/outcome.ts';
import { type Selector, successor } from '../../core/key-restore/selection.ts';
import { EtcdError } from '../../ports/etcd.ts';
import type { KeyRange, StoredKey } from '../../ports/etcd-keys.ts';
import type { ChangedKeys } from './changed-keys.ts';
import type { Members } from './members.ts';
import type { SourceKeys } from './source-keys.ts';

const MAX_BATCH_KEYS = 100;
const MAX_BATCH_BYTES = 256 * 1024;
/** The client accepts a response with at most 1,000 fields. */
const LISTED_KEYS = 990;
/** The pause after a transaction, as a multiple of its duration, so that most writes of other clients wait for none. */
const PAUSE_FACTOR = 3;
const MAX_NAMED_KEYS = 5;

export type Comparison = {
  readonly members: Members;
  readonly selector: Selector;
  readonly source: SourceKeys;
  readonly mode: KeySelection['mode'];
  /** Keys that changed after this revision are left alone. */
  readonly revision: number;
  /** Undefined for a preview, which starts at `revision`. */
  readonly changed: ChangedKeys | undefined;
  readonly maxTxnOps: number;
};

type Item = { readonly key: Buffer; readonly wanted: StoredKey | undefined; readonly sizeBytes: number };

async function* listNewerKeys({ members, selector, source }: Comparison): AsyncGenerator<Item, void, undefined> {
  for (const { start: first, end } of selector.ranges) {
    for (let start: Buffer | undefined = first; start !== undefined;) {
      const range: KeyRange = { start, end };
      const { keys } = await members.read((client) => client.listKeys(range, LISTED_KEYS));
      for (const { key } of keys)
        if (selector.inCluster(key, 0, key.length) && !source.has(key)) yield { key, wanted: undefined, sizeBytes: 0 };
      const last: StoredKey | undefined = keys[LISTED_KEYS - 1];
      start = last && successor(last.key);
    }
  }
}

async function* listItems(comparison: Comparison): AsyncGenerator<Item, void, undefined> {
  for (const wanted of comparison.source.inOrder()) yield { key: wanted.key, wanted, sizeBytes: wanted.sizeBytes };
  if (comparison.mode === 'Exact') yield* listNewerKeys(comparison);
}

async function* listBatches(comparison: Comparison): AsyncGenerator<readonly Item[], void, undefined> {
  const maxKeys = Math.min(MAX_BATCH_KEYS, comparison.maxTxnOps);
  let [batch, bytes]: [Item[], number] = [[], 0];
  for await (const item of listItems(comparison)) {
    // A transaction has each key a second time, in its comparison.
    const size = 2 * item.key.length + (item.wanted?.value.length ?? 0);
    if (batch.length === maxKeys || (batch.length > 0 && bytes + size > MAX_BATCH_BYTES)) {
      yield batch;
      [batch, bytes] = [[], 0];
    }
    batch.push(item);
    bytes += size;
  }
  if (batch.length > 0) yield batch;
}

/** Asked for each batch, because a lease may expire at any time. */
const findExpiredLeases = async (members: Members, batch: readonly Item[]): Promise<ReadonlySet<bigint>> => {
  const expired = new Set<bigint>();
  for (const lease of new Set(batch.flatMap(({ wanted }) => wanted?.lease ?? [])))
    if ((await members.send((client) => client.leaseTtl(lease))) === undefined) expired.add(lease);
  return expired;
};

/** Returns false if a client has changed one of the keys since they were read. */
const tryBatch = async (c: Comparison, batch: readonly Item[], tally: Tally, writes: boolean): Promise<boolean> => {
  const { members, changed } = c;
  const expired = await findExpiredLeases(members, batch);
  const { keys, revision } = await members.read((client) => client.readKeys(batch.map(({ key }) => key)));
  await changed?.catchUp(revision);
  const decided = batch.map(({ key, wanted }, index) => {
    const current = keys[index];
    const hasExpiredLease = wanted?.lease !== undefined && expired.has(wanted.lease);
    const state = { wanted, current, hasChanged: changed?.has(key) === true, hasExpiredLease };
    return {
      key,
      put: wanted,
      ifModRevision: current?.modRevision ?? 0,
      outcome: decideKey(state, c.mode, c.revision),
    };
  });
  const due = decided.filter(({ outcome }) => isWrite(outcome));
  if (writes && due.length > 0) {
    const startedAt = performance.now();
    let isFirst = true;
    const isWritten = await members.send(async (client) => {
      // After a failure, which may have taken effect, the keys and their history have to be read again.
      if (!isFirst) return false;
      isFirst = false;
      return client.writeKeys(due);
    });
    await pause(Math.min(1_000, PAUSE_FACTOR * (performance.now() - startedAt)));
    if (!isWritten) return false;
  }
  for (const { outcome, key, put } of decided) tally.add(outcome, key, put?.value.length ?? 0);
  return true;
};

/** Each conflict takes a key out of the batch, so only an error that keeps recurring needs more attempts. */
const MAX_ATTEMPTS = 2 * MAX_BATCH_KEYS;

/** Returns the keys that are too large even on their own. */
const runBatch = async (c: Comparison, batch: readonly Item[], tally: Tally, writes: boolean): Promise<Buffer[]> => {
  try {
    for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt += 1) if (await tryBatch(c, batch, tally, writes)) return [];
  } catch (error) {
    // The values in the cluster are too large for one response, or the request exceeds a lowered limit.
    const isTooLarge = error instanceof EtcdError && ['BrokenAnswer', 'InvalidRequest'].includes(error.reason);
    if (!isTooLarge || (batch.length === 1 && error.reason !== 'InvalidRequest')) throw error;
    if (batch.length === 1) return batch.map(({ key }) => key);
    const first = await runBatch(c, batch.slice(0, batch.length >> 1), tally, writes);
    return [...first, ...(await runBatch(c, batch.slice(batch.length >> 1), tally, writes))];
  }
  throw new Error(`etcd did not accept a transaction in ${MAX_ATTEMPTS} attempts`);
};

/** A value that just fitted a plain Put does not fit a transaction, which also has to compare its key. */
export class KeysTooLarge extends Error {
  override readonly name = 'KeysTooLarge';

  constructor(keys: readonly Buffer[]) {
    const named = keys.slice(0, MAX_NAMED_KEYS).map(printable).join(', ');
    super(
      `all other keys are restored, but ${keys.length} exceed etcd's request limit; raise options.maxRequestBytes and restore them again: ${named}`,
    );
  }
}

/** @param onWritten makes it write, and receives the bytes of the source that are done */
export const compareKeys = async (c: Comparison, onWritten?: (bytes: number) => void): Promise<Tally['result']> => {
  const tally = new Tally();
  const tooLarge: Buffer[] = [];
  let bytes = 0;
  for await (const batch of listBatches(c)) {
    tooLarge.push(...(await runBatch(c, batch, tally, onWritten !== undefined)));
    for (const { sizeBytes } of batch) bytes += sizeBytes;
    onWritten?.(bytes);
  }
  if (tooLarge.length > 0) throw new KeysTooLarge(tooLarge);
  return tally.result;
};
