/**
 * The port for snapshot stores: a bucket of objects or a volume of files. Methods fail with a {@link StoreError},
 * except that an error thrown by the body of a `put` is rethrown unchanged.
 */
import { plainText, withoutControls } from '../../api/util/plain-text.ts';

export type StoredObject = {
  readonly key: string;
  readonly sizeBytes: bigint;
  /** Milliseconds since the epoch, from the store's own clock. */
  readonly modified: number;
};

export type StoreCall = { readonly signal?: AbortSignal | undefined };

export type SnapshotStore = {
  /** The object's URI for display: `s3://bucket/key` or `pvc://claim/path`. */
  uri(key: string): string;
  /**
   * Stores the body atomically: if the body throws or the store fails, no new object appears under the key. An existing
   * object is replaced only if it has the same `owner`, and otherwise the call fails with `TakenByOther`.
   */
  put(
    key: string,
    body: AsyncIterable<Uint8Array>,
    options: { readonly owner: string /** Determines the part size. */; readonly expectedBytes?: bigint },
    call?: StoreCall,
  ): Promise<void>;
  /** Stores a small object atomically and with a single request, replacing any other under the key. */
  putBytes(key: string, bytes: Uint8Array, call?: StoreCall): Promise<void>;
  /**
   * Streams the object with backpressure. Leaving the loop early cancels the transfer. Fails with `NotFound` if there
   * is no such object.
   */
  read(key: string, call?: StoreCall): AsyncIterable<Uint8Array>;
  /** Returns undefined if there is no such object. */
  find(key: string, call?: StoreCall): Promise<(StoredObject & { readonly owner: string | undefined }) | undefined>;
  list(prefix: string, call?: StoreCall): AsyncIterable<StoredObject>;
  /**
   * Succeeds even if there is no such object. A versioned bucket only hides the object. Its versions are never deleted,
   * because they may be the user's protection against a compromised credential. Only S3 reports them.
   */
  remove(key: string, call?: StoreCall): Promise<{ readonly keptAsVersion: boolean }>;
  /**
   * Deletes what interrupted uploads have left in a directory, if they were started before the given time. MinIO cannot
   * list them by directory, but deletes them itself after a day.
   */
  removeUnfinished(directory: string, before: number, call?: StoreCall): Promise<void>;
  close(): void;
};

/** The reasons for store errors, each with advice for the user. */
export const STORE_ERROR_ADVICE = {
  NotFound: 'The object does not exist. Check the bucket or PersistentVolumeClaim, and the key.',
  BucketMissing: 'The bucket or volume does not exist. Create it, or correct the destination.',
  AccessDenied:
    'Check the Secret and its permissions: s3:GetObject, s3:PutObject, s3:DeleteObject and s3:AbortMultipartUpload on the objects, s3:ListBucket and s3:ListBucketMultipartUploads on the bucket. Azure needs the role Storage Blob Data Contributor, and GCS Storage Object User. A volume must be writable by user 65532.',
  TakenByOther: 'Another snapshot is stored under this key. Choose another key or prefix.',
  Full: 'The store is full. Increase its size or quota, or delete old snapshots.',
  ClockSkew: "The store rejects requests because the node's clock is wrong. Synchronize the clock.",
  Unreachable: 'The store is unreachable. Check the endpoint, NetworkPolicies, proxy and certificates.',
  Unavailable: 'The store is failing or throttling requests. Check its logs.',
  Refused: 'The store rejected the request. See its response, quoted before this, for the reason.',
} as const;
export type StoreErrorReason = keyof typeof STORE_ERROR_ADVICE;

/**
 * `message` is one line with the reason, the request, the store's own message and advice. It never contains
 * credentials.
 */
export class StoreError extends Error {
  override readonly name = 'StoreError';
  readonly reason: StoreErrorReason;
  /** The store's own message. */
  readonly detail: string;

  constructor(reason: StoreErrorReason, operation: string, detail: string, cause?: unknown) {
    const summary = plainText(detail, 400).replace(/\.$/, '');
    super(`${reason}: ${withoutControls(operation)}: ${summary}. ${STORE_ERROR_ADVICE[reason]}`, { cause });
    this.reason = reason;
    this.detail = summary;
  }
}

/** Whether the store will not hand out an object that exists, as in an offline tier such as Azure Archive or Glacier. */
export const isUnreadable = (error: unknown): error is StoreError =>
  error instanceof StoreError && error.reason === 'Refused';
