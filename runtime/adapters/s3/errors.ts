/** Classifies S3 and network errors. S3 implementations use different names and codes for the same error. */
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
  // versitygw returns this with status 404 for an unknown access key.
  XAdminUserNotFound: 'AccessDenied',
  RequestTimeTooSkewed: 'ClockSkew',
  RequestExpired: 'ClockSkew',
  SlowDown: 'Unavailable',
  InternalError: 'Unavailable',
  ServiceUnavailable: 'Unavailable',
  RequestTimeout: 'Unavailable',
  // The upload was aborted by a later attempt at the same snapshot or by a bucket lifecycle rule.
  NoSuchUpload: 'Unavailable',
  XMinioStorageFull: 'Full',
  XMinioAdminBucketQuotaExceeded: 'Full',
  QuotaExceeded: 'Full',
  StorageCapExceeded: 'Full',
  InsufficientStorage: 'Full',
  EntityTooLarge: 'Refused',
  NotImplemented: 'Refused',
  // The object is archived and must be restored from that storage class first. The status is 403.
  InvalidObjectState: 'Refused',
  PreconditionFailed: 'Refused',
  InvalidBucketName: 'Refused',
};

const NO_CREDENTIALS =
  'no credentials for the store: set credentialsSecretRef, or set serviceAccountName to an account with a cloud role. In-memory members require the Secret. The node identity is used only if the operator runs with --node-identity';

const classifyStatus = (status = 500): StoreErrorReason => {
  if (status === 404) return 'NotFound';
  if (status === 401 || status === 403) return 'AccessDenied';
  if (status === 507) return 'Full';
  return status === 408 || status === 429 || status >= 500 ? 'Unavailable' : 'Refused';
};

/** Converts S3 and network errors to a StoreError. Errors thrown by the uploaded stream are returned unchanged. */
export const toStoreError = (error: unknown, action: string): unknown => {
  if (error instanceof StoreError || !(error instanceof Error)) return error;
  if (error.name === 'CredentialsProviderError') {
    return new StoreError('AccessDenied', action, `${NO_CREDENTIALS} (${error.message})`, error);
  }
  const named = byName[error.name];
  if (named !== undefined) {
    const detail = error.message === '' || error.message === 'UnknownError' ? '' : `: ${error.message}`;
    return new StoreError(named, action, `${error.name}${detail}`, error);
  }
  if (error instanceof S3ServiceException) {
    const status = error.$metadata.httpStatusCode;
    // A HEAD response has no body and therefore no message.
    const detail = error.message === 'UnknownError' ? '' : `: ${error.name}: ${error.message}`;
    return new StoreError(classifyStatus(status), action, `HTTP ${status ?? '?'}${detail}`, error);
  }
  if (error.name === 'AbortError') return error;
  const code = 'code' in error ? error.code : undefined;
  // Node.js rejected the header that contains the access key.
  if (code === 'ERR_INVALID_CHAR') {
    const detail = 'the access key or session token in the Secret contains a line break or another invalid character';
    return new StoreError('AccessDenied', action, detail, error);
  }
  if (code === 'ERR_INVALID_URL') {
    return new StoreError(
      'Refused',
      action,
      'the endpoint is not a valid URL: use the form https://s3.example.org',
      error,
    );
  }
  if ('code' in error || error.name === 'TimeoutError' || '$metadata' in error) {
    // If a host has several addresses, the error has no message of its own but wraps one error per address.
    const detail =
      error instanceof AggregateError ? error.errors.map((one: Error) => one.message).join('; ') : error.message;
    return new StoreError('Unreachable', action, detail.replace('@smithy/node-http-handler - ', ''), error);
  }
  return error;
};
