/** Downloads an object from a bucket, resuming after connection failures. */
import type { Readable } from 'node:stream';
import { setTimeout as pause } from 'node:timers/promises';
import { type StoreCall, StoreError } from '../../ports/snapshot-store.ts';
import { pauseMs } from '../retries.ts';
import { type Client, fromNetwork, type Request } from './client.ts';
import { isTemporary } from './errors.ts';

/** What the first response said about the object. `version` changes whenever the object is replaced. */
type ObjectInfo = { readonly size: bigint | undefined; readonly version: string | undefined };

export type Download = {
  readonly action: string;
  readonly maxAttempts: number;
  /** Requests the bytes from an offset on, with retries. It must fail if the object no longer has this version. */
  readonly start: (from: bigint, version: string | undefined) => Promise<ObjectInfo & { readonly body: Readable }>;
  /** Converts an error of the body. */
  readonly toError: (error: unknown) => unknown;
};

async function* readBody(
  body: Readable,
  { toError }: Download,
  signal: AbortSignal | undefined,
): AsyncGenerator<Uint8Array, void, undefined> {
  const stop = (): void => void body.destroy(signal?.reason as Error | undefined);
  signal?.addEventListener('abort', stop, { once: true });
  try {
    yield* body as AsyncIterable<Uint8Array>;
  } catch (error) {
    throw toError(error);
  } finally {
    signal?.removeEventListener('abort', stop);
    body.destroy();
  }
}

/** An interrupted transfer resumes where it stopped, unless the object has changed. */
export async function* download(
  source: Download,
  call: StoreCall | undefined,
): AsyncGenerator<Uint8Array, void, undefined> {
  let received = 0n;
  let object: ObjectInfo | undefined;
  for (let stalledAttempts = 0; ;) {
    const before = received;
    try {
      const { body, ...info } = await source.start(received, object?.version);
      object ??= info;
      for await (const bytes of readBody(body, source, call?.signal)) {
        received += BigInt(bytes.length);
        yield bytes;
      }
      if (object.size === undefined || received === object.size) return;
      throw new StoreError('Unavailable', source.action, `received only ${received} of ${object.size} bytes`);
    } catch (error) {
      // Failures before the first byte have already been retried.
      if (!isTemporary(error) || received === 0n || object?.version === undefined) throw error;
      stalledAttempts = received > before ? 0 : stalledAttempts + 1;
      if (stalledAttempts >= source.maxAttempts) throw error;
      await pause(pauseMs(stalledAttempts), undefined, { ...call });
    }
  }
}

/** Discards a response that does not continue the earlier ones, and returns the error for it. */
export const cannotResume = (body: Readable, action: string): StoreError => {
  body.destroy();
  return new StoreError('Refused', action, 'the transfer cannot resume, because the object may have changed');
};

/** Downloads with a plain GET, whose responses identify the object's version in the header `versionHeader`. */
export const downloadWith = (
  client: Client,
  request: Request,
  versionHeader: string,
  call: StoreCall | undefined,
): AsyncIterable<Uint8Array> => {
  const { action } = request;
  const start: Download['start'] = async (from, expected) => {
    const body = await client.open({ ...request, headers: from === 0n ? {} : { range: `bytes=${from}-` } }, call);
    const version = body.headers[versionHeader]?.toString();
    if (from > 0n && (version !== expected || body.statusCode !== 206)) throw cannotResume(body, action);
    const length = body.headers['content-length'];
    return { body, version, size: length === undefined ? undefined : BigInt(length) };
  };
  const toError = (error: unknown): unknown => fromNetwork(error, action);
  return download({ action, maxAttempts: client.maxAttempts, start, toError }, call);
};
