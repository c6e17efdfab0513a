/** Downloads an object from a bucket, resuming after connection failures. */
import type { Readable } from 'node:stream';
import { setTimeout as pause } from 'node:timers/promises';
import { GetObjectCommand } from '@aws-sdk/client-s3';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { type StoreCall, StoreError } from '../../ports/snapshot-store.ts';
import { type Bucket, runRequest, toBucketError } from './bucket.ts';
import { pauseMs } from './retries.ts';

async function* readBody(
  bucket: Bucket,
  body: Readable | undefined,
  action: string,
  signal: AbortSignal | undefined,
): AsyncGenerator<Uint8Array, void, undefined> {
  if (body === undefined) throw new StoreError('Refused', action, 'the response has no body');
  const stop = (): void => void body.destroy(signal?.reason as Error | undefined);
  signal?.addEventListener('abort', stop, { once: true });
  try {
    yield* body as AsyncIterable<Uint8Array>;
  } catch (error) {
    throw toBucketError(bucket, error, action);
  } finally {
    signal?.removeEventListener('abort', stop);
    body.destroy();
  }
}

/** Reads an object. An interrupted transfer resumes where it stopped, unless the object has changed. */
export async function* readObject(
  bucket: Bucket,
  key: string,
  call?: StoreCall,
): AsyncGenerator<Uint8Array, void, undefined> {
  const action = `read ${key}`;
  let received = 0n;
  let objectInfo: { readonly size: bigint | undefined; readonly tag: string | undefined } | undefined;
  for (let stalledAttempts = 0; ; ) {
    const { tag } = objectInfo ?? {};
    const rest = {
      ...(received === 0n ? {} : { Range: `bytes=${received}-` }),
      ...omitUndefined({ IfMatch: tag }),
    };
    const before = received;
    try {
      const get = new GetObjectCommand({ Bucket: bucket.name, Key: key, ...rest });
      const response = await runRequest(bucket, action, (http) => bucket.client.send(get, http), call);
      const size = response.ContentLength === undefined ? undefined : BigInt(response.ContentLength);
      objectInfo ??= { size, tag: response.ETag };
      for await (const bytes of readBody(bucket, response.Body as Readable | undefined, action, call?.signal)) {
        received += BigInt(bytes.length);
        yield bytes;
      }
      if (objectInfo.size === undefined || received === objectInfo.size) return;
      throw new StoreError('Unavailable', action, `received only ${received} of ${objectInfo.size} bytes`);
    } catch (error) {
      // Failures before the first byte have already been retried by the SDK.
      const isInterrupted = error instanceof StoreError && ['Unavailable', 'Unreachable'].includes(error.reason);
      if (!isInterrupted || received === 0n || objectInfo?.tag === undefined) throw error;
      stalledAttempts = received > before ? 0 : stalledAttempts + 1;
      if (stalledAttempts >= bucket.maxAttempts) throw error;
      await pause(pauseMs(stalledAttempts), undefined, { ...call });
    }
  }
}
