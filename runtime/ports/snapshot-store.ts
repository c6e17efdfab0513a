/**
 * The port for stores of snapshots: a bucket with objects, or a volume with files. Every method fails with a {@link StoreError}.
 * Only if the body of a `put` throws, that error is passed on as it is.
 */

export type StoredObject = {
  readonly key: string;
  readonly sizeBytes: bigint;
  /** Milliseconds since the epoch, from the store's own clock. */
  readonly modified: number;
};

export type StoreCall = { readonly signal?: AbortSignal | undefined };

export type SnapshotStore = {
  /** The object's address for people: `s3://bucket/key` or `pvc://claim/path`. */
  uri(key: string): string;
  /**
   * Stores the whole body or nothing. If the body throws or the store fails, there is no new object under the key. An object that
   * exists under the key is replaced only if it has the same `owner`. Otherwise the call fails with `TakenByOther`.
   */
  put(
    key: string,
    body: AsyncIterable<Uint8Array>,
    options: { readonly owner: string /** The size of the parts depends on this. */; readonly expectedBytes?: bigint },
    call?: StoreCall,
  ): Promise<void>;
  /** Fails with `NotFound` if there is no such object. The reader sets the pace, and leaving the loop early ends the transfer. */
  read(key: string, call?: StoreCall): AsyncIterable<Uint8Array>;
  /** Returns undefined if there is no such object. */
  find(key: string, call?: StoreCall): Promise<(StoredObject & { readonly owner: string | undefined }) | undefined>;
  list(prefix: string, call?: StoreCall): AsyncIterable<StoredObject>;
  /** Succeeds also if there is no such object. */
  remove(key: string, call?: StoreCall): Promise<void>;
  close(): void;
};

/** The reasons why a store refuses or fails. Each has a sentence that tells a person what to do. */
export const storeFaults = {
  NotFound: 'There is no such object. Check bucket, key and claim.',
  BucketMissing: 'The bucket or volume does not exist. Create it, or correct the destination.',
  AccessDenied:
    'Check the Secret and its rights: s3:GetObject, s3:PutObject, s3:DeleteObject and s3:AbortMultipartUpload on the objects, s3:ListBucket and s3:ListBucketMultipartUploads on the bucket. A volume must be writable for user 65532.',
  TakenByOther: 'Another snapshot is stored under this key. Choose another key or prefix.',
  Full: 'No space is left. Enlarge the store or its quota, or delete old snapshots.',
  ClockSkew: 'The store refuses requests because the clock of the node is wrong. Set that clock.',
  Unreachable: 'The store cannot be reached. Check endpoint, network and certificates.',
  Unavailable: 'The store fails or asks to slow down. See its own logs.',
  Refused: 'The store refuses the request. Its answer, quoted before this, says why.',
} as const;
export type StoreErrorReason = keyof typeof storeFaults;

/** `message` is one line with the reason, the request, the store's own message and what to do. It never contains credentials. */
export class StoreError extends Error {
  override readonly name = 'StoreError';
  readonly reason: StoreErrorReason;

  constructor(reason: StoreErrorReason, doing: string, detail: string, cause?: unknown) {
    const words = detail.replaceAll(/\s+/g, ' ').trim().replace(/\.$/, '').slice(0, 400);
    super(`${reason}: ${doing}: ${words}. ${storeFaults[reason]}`, { cause });
    this.reason = reason;
  }
}
