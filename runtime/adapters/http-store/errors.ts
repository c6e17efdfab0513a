/** Classifies the failures that every kind of bucket has: HTTP statuses, proxies, gateways and the network. */
import { STATUS_CODES } from 'node:http';
import { StoreError, type StoreErrorReason } from '../../ports/snapshot-store.ts';

export const NO_CREDENTIALS =
  'no credentials for the store: set credentialsSecretRef, or set serviceAccountName to an account with a cloud role. In-memory members require the Secret. The node identity is used only if the operator runs with --node-identity';

export const badCredentials = (detail: string): StoreError =>
  new StoreError('AccessDenied', "read the store's credentials", detail);

export const classifyStatus = (status: number): StoreErrorReason => {
  if (status === 404) return 'NotFound';
  if (status === 401 || status === 403) return 'AccessDenied';
  if (status === 507) return 'Full';
  return status === 408 || status === 429 || status >= 500 ? 'Unavailable' : 'Refused';
};

export const hasReason = (error: unknown, ...reasons: readonly StoreErrorReason[]): error is StoreError =>
  error instanceof StoreError && reasons.includes(error.reason);

export const isTemporary = (error: unknown): boolean => hasReason(error, 'Unavailable', 'Unreachable');

/** For `catch`, where a missing object is no error. */
export const ignoreNotFound = (error: unknown): undefined => {
  if (!hasReason(error, 'NotFound')) throw error;
  return undefined;
};

/** Recognizes a proxy's failure to open a tunnel. There is no status if it did not respond. */
export const tunnelFailure = (error: unknown): { readonly status: number | undefined } | undefined => {
  const { code, statusCode } = (error ?? {}) as { readonly code?: unknown; readonly statusCode?: number };
  return code === 'ERR_PROXY_TUNNEL' ? { status: statusCode } : undefined;
};

const PROXY_LOGIN =
  "if it needs a login, check the operator's --store-proxy-secret and that Secret in this namespace, also for quotes around its values";

/** Advice for the statuses of a proxy or gateway. Some proxies answer a wrong password with 401. */
const HINTS: Readonly<Record<number, string>> = {
  401: PROXY_LOGIN,
  407: PROXY_LOGIN,
  413: 'raise its limit on request bodies, because parts have 8 MiB or more',
};

export const describeStatus = (status: number): string => `HTTP ${status} ${STATUS_CODES[status] ?? ''}`.trim();

/**
 * A 403 or 404 that does not come from the store says nothing about the credentials or the object. It must neither end
 * the Job's retries nor make a snapshot count as missing.
 */
export const fromIntermediary = (status: number, source: string, action: string, error?: Error): StoreError => {
  const reason = classifyStatus(status);
  const isAboutRequest = reason === 'AccessDenied' || reason === 'NotFound';
  const detail = `${describeStatus(status)} from ${source}${status in HINTS ? `: ${HINTS[status]}` : ''}`;
  return new StoreError(isAboutRequest ? 'Refused' : reason, action, detail, error);
};

/** If a host has several addresses, the error has no message of its own but wraps one error per address. */
export const describeNetworkError = (error: Error): string =>
  error instanceof AggregateError ? error.errors.map((cause: Error) => cause.message).join('; ') : error.message;

export const incompleteListing = (action: string, why: string): StoreError =>
  new StoreError('Refused', action, `the listing is incomplete: ${why}`);
