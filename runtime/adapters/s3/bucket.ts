/** The connection to one bucket, and the way in which every request to it fails. */
import type { CreateMultipartUploadCommandInput, S3Client } from '@aws-sdk/client-s3';
import type { StoreCall } from '../../ports/snapshot-store.ts';
import { faultOf } from './errors.ts';

export type Bucket = {
  readonly name: string;
  readonly client: S3Client;
  /** For the end of an upload. Some servers join all parts before they answer, so this client waits longer. */
  readonly patient: S3Client;
  readonly maxAttempts: number;
  /** How the server encrypts new objects. */
  readonly encryption: Pick<CreateMultipartUploadCommandInput, 'ServerSideEncryption' | 'SSEKMSKeyId'>;
  readonly checksum: Pick<CreateMultipartUploadCommandInput, 'ChecksumAlgorithm'>;
};

export const faultAt = ({ name }: Bucket, error: unknown, doing: string): unknown =>
  faultOf(error, `${doing} in bucket ${name}`);

export const httpOptions = (call: StoreCall | undefined): { abortSignal?: AbortSignal } =>
  call?.signal === undefined ? {} : { abortSignal: call.signal };

/** Runs one request. `doing` names it in the message of its fault. */
export const ask = async <T>(
  bucket: Bucket,
  doing: string,
  work: (options: { abortSignal?: AbortSignal }) => Promise<T>,
  call?: StoreCall,
): Promise<T> => {
  try {
    return await work(httpOptions(call));
  } catch (error) {
    throw faultAt(bucket, error, doing);
  }
};
