/** When and for how long a request to a bucket is retried. */
import type { S3ClientConfig } from '@aws-sdk/client-s3';
import { tunnelFailure } from './errors.ts';

type RetryStrategy = Extract<S3ClientConfig['retryStrategy'], { acquireInitialRetryToken: unknown }>;
type RetryToken = Awaited<ReturnType<RetryStrategy['acquireInitialRetryToken']>>;

/** The pauses between these attempts add up to at least 15 seconds, enough for a server to restart. */
export const ATTEMPTS = 8;
const FIRST_PAUSE_MS = 250;
const MAX_PAUSE_MS = 4_000;
/** The longest pause that a `Retry-After` header can request. */
const MAX_REQUESTED_PAUSE_MS = 10_000;

/** Jitter only lengthens a pause, so that the total has a minimum. */
export const pauseMs = (earlierRetries: number): number =>
  Math.min(FIRST_PAUSE_MS * 2 ** earlierRetries, MAX_PAUSE_MS) * (1 + Math.random() / 4);

const retryToken = (retries: number, delayMs: number): RetryToken => ({
  getRetryCount: () => retries,
  getRetryDelay: () => delayMs,
});

/**
 * Replaces the SDK's strategy, whose random pauses can use up all attempts within two seconds, and which does not retry
 * when a proxy cannot reach the store.
 */
export const retryStrategy = (maxAttempts: number): RetryStrategy => ({
  acquireInitialRetryToken: async () => retryToken(0, 0),
  refreshRetryTokenForRetry: async (token, { error, errorType, retryAfterHint }) => {
    const retries = token.getRetryCount();
    const tunnel = tunnelFailure(error);
    const isTemporary =
      tunnel === undefined ? ['TRANSIENT', 'THROTTLING'].includes(errorType) : (tunnel.status ?? 500) >= 500;
    // The SDK discards this error and throws that of the last attempt.
    if (!isTemporary || retries + 1 >= maxAttempts) throw new Error('no more attempts');
    const requestedMs = Math.min((retryAfterHint?.getTime() ?? 0) - Date.now(), MAX_REQUESTED_PAUSE_MS);
    return retryToken(retries + 1, Math.max(pauseMs(retries), requestedMs));
  },
  recordSuccess: () => undefined,
});
