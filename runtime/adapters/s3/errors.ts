/**
 * Classifies the errors of S3, STS, proxies and the network. S3 implementations use different names and codes for the
 * same error.
 */
import { S3ServiceException } from '@aws-sdk/client-s3';
import { StoreError, type StoreErrorReason } from '../../ports/snapshot-store.ts';
import {
  classifyStatus,
  describeNetworkError,
  describeStatus,
  fromIntermediary,
  NO_CREDENTIALS,
  tunnelFailure,
} from '../http-store/errors.ts';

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
};

/** The fields that the SDK adds to an error once it has a response. */
type ResponseError = Error & {
  readonly $metadata?: { readonly httpStatusCode?: number };
  /** Set if the body was parsed as an error of the service. */
  readonly $fault?: string;
  readonly $response?: { readonly headers?: Readonly<Record<string, string>>; readonly body?: unknown };
};

/** Returns undefined if there was no response. */
export const httpStatus = (error: unknown): number | undefined => (error as ResponseError).$metadata?.httpStatusCode;

/** A response to HEAD has no body, so it cannot be told from one of the store. */
const isForeignResponse = ({ $fault, $response }: ResponseError): boolean => {
  const method = ($response?.body as { readonly req?: { readonly method?: string } } | undefined)?.req?.method;
  return $fault === undefined || (method !== 'HEAD' && /html/i.test($response?.headers?.['content-type'] ?? ''));
};

/** STS is the only other service that the client calls, to exchange a ServiceAccount's token for credentials. */
const fromSts = (status: number, action: string, error: Error): StoreError => {
  const isTemporary =
    classifyStatus(status) === 'Unavailable' || /^(IDPCommunicationError|Throttling)/.test(error.name);
  const detail = `STS did not issue credentials for the ServiceAccount's role: HTTP ${status}: ${error.name}: ${error.message}`;
  return new StoreError(isTemporary ? 'Unavailable' : 'AccessDenied', action, detail, error);
};

const fromResponse = (status: number, action: string, error: ResponseError): StoreError => {
  const named = byName[error.name];
  // Some stores label their XML as HTML. The SDK invents the name NotFound for any 404.
  const isKnownCode = named !== undefined && error.name !== 'NotFound';
  // S3 uses neither of these statuses, so they identify an intermediary even without a body.
  if (!isKnownCode && (status === 407 || status === 413 || isForeignResponse(error))) {
    return fromIntermediary(status, 'a proxy or gateway', action, error);
  }
  if (!(error instanceof S3ServiceException)) return fromSts(status, action, error);
  // A HEAD response has no body and therefore no message.
  const message = error.message === '' || error.message === 'UnknownError' ? '' : `: ${error.message}`;
  const hint = error.name === 'SignatureDoesNotMatch' ? ' (the secret key is wrong, or has quotes around it)' : '';
  if (named !== undefined) return new StoreError(named, action, `${error.name}${hint}${message}`, error);
  const detail = message === '' ? describeStatus(status) : `HTTP ${status}: ${error.name}${message}`;
  return new StoreError(classifyStatus(status), action, detail, error);
};

const isConnectionError = (error: ResponseError): boolean =>
  error.$fault === undefined && ('code' in error || error.name === 'TimeoutError');

/** Converts S3 and network errors to a StoreError. Errors thrown by the uploaded stream are returned unchanged. */
export const toStoreError = (error: unknown, action: string): unknown => {
  if (error instanceof StoreError || !(error instanceof Error) || error.name === 'AbortError') return error;
  if (error.name === 'CredentialsProviderError') {
    return new StoreError('AccessDenied', action, `${NO_CREDENTIALS} (${error.message})`, error);
  }
  const status = httpStatus(error);
  // The connection can also fail after the status, while the body is being read.
  if (status !== undefined && !isConnectionError(error)) return fromResponse(status, action, error);
  const tunnel = tunnelFailure(error);
  if (tunnel?.status !== undefined) return fromIntermediary(tunnel.status, 'the proxy', action, error);
  // The SDK checks the name before it sends anything.
  if (error.name === 'InvalidBucketName') return new StoreError('Refused', action, String(error), error);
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
  if (isConnectionError(error) || '$metadata' in error) {
    const detail = describeNetworkError(error);
    return new StoreError('Unreachable', action, detail.replace('@smithy/node-http-handler - ', ''), error);
  }
  return error;
};
