/** Uploads a database to a bucket in parts, and without overwriting another snapshot. */
import { getFips, hash, randomUUID } from 'node:crypto';
import { type StoreCall, type StoredObject, StoreError } from '../../ports/snapshot-store.ts';
import { type Chunk, rechunk } from '../rechunk.ts';
import { hasReason } from './errors.ts';

const MIB = 1024 * 1024;
const MIN_PART = 8 * MIB;
/** S3 allows 10,000 parts, and the other stores more. The margin is for a database that grows during the upload. */
const MAX_PARTS = 9_000n;
/** Shorter than a Pod's termination grace period, so that cleanup can finish. */
export const CLEAN_UP_MS = 10_000;

/** The part size for a database of the expected size. */
export const partBytes = (expected: bigint | undefined): number => {
  const needed = Number((expected ?? 0n) / MAX_PARTS) + 1;
  return needed <= MIN_PART ? MIN_PART : Math.ceil(needed / MIB) * MIB;
};

/** OpenSSL has no MD5 in FIPS mode. */
export const hasMd5 = (): boolean => getFips() !== 1;
export const md5 = (bytes: Uint8Array | string): string | undefined =>
  hasMd5() ? hash('md5', bytes, 'base64') : undefined;

/**
 * Calls `send` for each part, in order, and returns the results. No call is still running when this settles.
 * @param concurrency the calls at a time. One more part is filled meanwhile, which bounds the memory use.
 */
export const sendParts = async <T>(
  body: AsyncIterable<Uint8Array>,
  { size, concurrency }: { readonly size: number; readonly concurrency: number },
  send: (part: Chunk, index: number) => Promise<T>,
  call: StoreCall | undefined,
): Promise<T[]> => {
  const sent: Promise<T>[] = [];
  try {
    for await (const part of rechunk(body, size, concurrency + 1)) {
      call?.signal?.throwIfAborted();
      // The next part reuses this older part's buffer, so the store must have acknowledged it first.
      await sent.at(-concurrency);
      const sending = send(part, sent.length);
      // Prevent an unhandled rejection until it is awaited above or below.
      sending.catch(() => undefined);
      sent.push(sending);
    }
    return await Promise.all(sent);
  } finally {
    await Promise.allSettled(sent);
  }
};

/** Stored in an object's metadata. */
export type Ownership = { readonly owner: string; readonly upload: string };
export type OwnedObject = StoredObject & {
  readonly [Field in keyof Ownership]: string | undefined;
} & { readonly version: string };

/**
 * Writes an object unless another owner has the key, even one who takes it during the upload.
 * @param write must fail with `TakenByOther` unless the stored version is still `replaces`, or there is still none
 */
export const putOwned = async (
  { key, owner }: { readonly key: string; readonly owner: string },
  find: () => Promise<OwnedObject | undefined>,
  write: (ownership: Ownership, replaces: string | undefined) => Promise<void>,
): Promise<void> => {
  const findOwn = async (): Promise<OwnedObject | undefined> => {
    const stored = await find();
    if (stored === undefined || stored.owner === owner) return stored;
    throw new StoreError('TakenByOther', `store ${key}`, `it belongs to ${stored.owner ?? 'an unknown owner'}`);
  };
  const upload = randomUUID();
  const stored = await findOwn();
  try {
    await write({ owner, upload }, stored?.version);
  } catch (error) {
    if (!hasReason(error, 'TakenByOther')) throw error;
    const current = await findOwn();
    // If only the response was lost, the retry has met the result of the first attempt.
    if (current?.upload === upload) return;
    // The condition still holds, so the store has reported something else as a failed one.
    if (current?.version === stored?.version) throw new StoreError('Refused', `store ${key}`, error.detail, error);
    throw new StoreError('Unavailable', `store ${key}`, 'another attempt stored the same snapshot meanwhile');
  }
};
