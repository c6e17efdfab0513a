/** Finds out what an error of the store or of the network means. S3 servers use different names and codes for the same fault. */
import { S3ServiceException } from '@aws-sdk/client-s3';
import { StoreError, type StoreErrorReason } from '../../ports/snapshot-store.ts';

const byName: Record<string, StoreErrorReason> = {
  NoSuchKey: 'NotFound',
  NotFound: 'NotFound',
  NoSuchBucket: 'BucketMissing',
  AccessDenied: 'AccessDenied',
  Forbidden: 'AccessDenied',
  InvalidAccessKeyId: 'AccessDenied',
  SignatureDoesNotMatch: 'AccessDenied',
  ExpiredToken: 'AccessDenied',
  InvalidToken: 'AccessDenied',
  // versitygw sends this, with status 404, for an unknown access key.
  XAdminUserNotFound: 'AccessDenied',
  RequestTimeTooSkewed: 'ClockSkew',
  RequestExpired: 'ClockSkew',
  SlowDown: 'Unavailable',
  InternalError: 'Unavailable',
  ServiceUnavailable: 'Unavailable',
  RequestTimeout: 'Unavailable',
  // The upload was ended by a later try of the same snapshot, or by a rule of the bucket.
  NoSuchUpload: 'Unavailable',
  XMinioStorageFull: 'Full',
  XMinioAdminBucketQuotaExceeded: 'Full',
  QuotaExceeded: 'Full',
  StorageCapExceeded: 'Full',
  InsufficientStorage: 'Full',
  EntityTooLarge: 'Refused',
  NotImplemented: 'Refused',
  // The object is in an archive and must be brought back first. The status is 403.
  InvalidObjectState: 'Refused',
  PreconditionFailed: 'Refused',
  InvalidBucketName: 'Refused',
};

const NO_CREDENTIALS =
  'there are no credentials for the store: name their Secret in credentialsSecretRef, or in serviceAccountName an account that has a role in the cloud. Members in memory need the Secret. The identity of the node counts only if the runtime runs with --node-identity';

const reasonOfStatus = (status = 500): StoreErrorReason => {
  if (status === 404) return 'NotFound';
  if (status === 401 || status === 403) return 'AccessDenied';
  if (status === 507) return 'Full';
  return status === 408 || status === 429 || status >= 500 ? 'Unavailable' : 'Refused';
};

/** Turns errors of the store and of the network into a StoreFault. An error of the body that is being stored stays as it is. */
export const faultOf = (error: unknown, doing: string): unknown => {
  if (error instanceof StoreError || !(error instanceof Error)) return error;
  if (error.name === 'CredentialsProviderError') {
    return new StoreError('AccessDenied', doing, `${NO_CREDENTIALS} (${error.message})`, error);
  }
  const named = byName[error.name];
  if (named !== undefined) {
    const words = error.message === '' || error.message === 'UnknownError' ? '' : `: ${error.message}`;
    return new StoreError(named, doing, `${error.name}${words}`, error);
  }
  if (error instanceof S3ServiceException) {
    const status = error.$metadata.httpStatusCode;
    // The answer to a HEAD request has no body, so it has no message.
    const words = error.message === 'UnknownError' ? '' : `: ${error.name}: ${error.message}`;
    return new StoreError(reasonOfStatus(status), doing, `HTTP ${status ?? '?'}${words}`, error);
  }
  if (error.name === 'AbortError') return error;
  const code = 'code' in error ? error.code : undefined;
  // Node refuses the header with the access key.
  if (code === 'ERR_INVALID_CHAR') {
    const words = 'the access key or session token in the Secret has a line break or another character that no key has';
    return new StoreError('AccessDenied', doing, words, error);
  }
  if (code === 'ERR_INVALID_URL') {
    return new StoreError('Refused', doing, 'the endpoint is no URL: write it like https://s3.example.org', error);
  }
  if ('code' in error || error.name === 'TimeoutError' || '$metadata' in error) {
    // If a name has several addresses, the error has no message of its own. It contains one error for each address.
    const words =
      error instanceof AggregateError ? error.errors.map((one: Error) => one.message).join('; ') : error.message;
    return new StoreError('Unreachable', doing, words.replace('@smithy/node-http-handler - ', ''), error);
  }
  return error;
};
