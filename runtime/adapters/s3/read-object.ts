/** Downloads an object from a bucket, resuming after connection failures. */
import type { Readable } from 'node:stream';
import { setTimeout as pause } from 'node:timers/promises';
import { GetObjectCommand } from '@aws-sdk/client-s3';
import { present } from '../../../api/present.ts';
import { type StoreCall, StoreError } from '../../ports/snapshot-store.ts';
import { ask, type Bucket, faultAt } from './bucket.ts';

/** Delay before resuming an interrupted transfer. It doubles after each attempt that makes no progress. */
const READ_AGAIN_MS = 250;
const MAX_PAUSE_MS = 10_000;

async function* bodyOf(
  bucket: Bucket,
  body: Readable | undefined,
  doing: string,
  signal: AbortSignal | undefined,
): AsyncGenerator<Uint8Array, void, undefined> {
  if (body === undefined) throw new StoreError('Refused', doing, 'the response has no body');
  const stop = (): void => void body.destroy(signal?.reason as Error | undefined);
  signal?.addEventListener('abort', stop, { once: true });
  try {
    yield* body as AsyncIterable<Uint8Array>;
  } catch (error) {
    throw faultAt(bucket, error, doing);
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
  const doing = `read ${key}`;
  let received = 0n;
  let whole: { readonly size: bigint | undefined; readonly tag: string | undefined } | undefined;
  for (let vain = 0; ; ) {
    const { tag } = whole ?? {};
    const rest = {
      ...(received === 0n ? {} : { Range: `bytes=${received}-` }),
      ...present({ IfMatch: tag }),
    };
    const before = received;
    try {
      const get = new GetObjectCommand({ Bucket: bucket.name, Key: key, ...rest });
      const answer = await ask(bucket, doing, (http) => bucket.client.send(get, http), call);
      const size = answer.ContentLength === undefined ? undefined : BigInt(answer.ContentLength);
      whole ??= { size, tag: answer.ETag };
      for await (const bytes of bodyOf(bucket, answer.Body as Readable | undefined, doing, call?.signal)) {
        received += BigInt(bytes.length);
        yield bytes;
      }
      if (whole.size === undefined || received === whole.size) return;
      throw new StoreError('Unavailable', doing, `received only ${received} of ${whole.size} bytes`);
    } catch (error) {
      // Failures before the first byte have already been retried by the SDK.
      const cut = error instanceof StoreError && ['Unavailable', 'Unreachable'].includes(error.reason);
      if (!cut || received === 0n || whole?.tag === undefined) throw error;
      vain = received > before ? 0 : vain + 1;
      if (vain >= bucket.maxAttempts) throw error;
      await pause(Math.min(READ_AGAIN_MS * 2 ** vain, MAX_PAUSE_MS), undefined, { ...call });
    }
  }
}
