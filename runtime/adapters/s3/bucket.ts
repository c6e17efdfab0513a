/** The clients for one bucket, and the error handling shared by all its requests. */
import type { CreateMultipartUploadCommandInput, S3Client } from '@aws-sdk/client-s3';
import type { StoreCall } from '../../ports/snapshot-store.ts';
import { toStoreError } from './errors.ts';

export type Bucket = {
  readonly name: string;
  readonly client: S3Client;
  /**
   * A client with a longer timeout for CompleteMultipartUpload, because some servers assemble all parts before
   * responding.
   */
  readonly longTimeoutClient: S3Client;
  readonly maxAttempts: number;
  /** Server-side encryption settings for new objects. */
  readonly encryption: Pick<CreateMultipartUploadCommandInput, 'ServerSideEncryption' | 'SSEKMSKeyId'>;
  readonly checksum: Pick<CreateMultipartUploadCommandInput, 'ChecksumAlgorithm'>;
};

export const toBucketError = ({ name }: Bucket, error: unknown, action: string): unknown =>
  toStoreError(error, `${action} in bucket ${name}`);

export const httpOptions = (call: StoreCall | undefined): { abortSignal?: AbortSignal } =>
  call?.signal === undefined ? {} : { abortSignal: call.signal };

/** Runs one request. The second argument describes it in error messages. */
export const runRequest = async <T>(
  bucket: Bucket,
  action: string,
  work: (options: { abortSignal?: AbortSignal }) => Promise<T>,
  call?: StoreCall,
): Promise<T> => {
  try {
    return await work(httpOptions(call));
  } catch (error) {
    throw toBucketError(bucket, error, action);
  }
};
