/** Opens a watch and decodes its stream into events. The stream can end, break or stall at any byte. */
import type { Status } from 'kubernetes-types/meta/v1.js';
import type { KubeError, KubeObject, Resource, WatchEvent, WatchOptions } from '../../ports/kube.ts';
import {
  type Call,
  cancelledError,
  createKubeError,
  errorFromStatus,
  parse,
  requireStored,
  toKubeError,
} from './call.ts';
import type { KubeCredentials } from './kube-access.ts';
import {
  errorFromResponse,
  forwardWarnings,
  type KubeClientConfig,
  open,
  openShared,
  parseRetryAfter,
} from './request.ts';
import type { PendingRequest, StreamingResponse } from './shared-connections.ts';

/** The server sends a watch's response headers immediately. After that, the longer `idleTimeoutMs` applies. */
const RESPONSE_TIMEOUT_MS = 30_000;
const MAX_ERROR_BODY_LENGTH = 65_536;

const buildWatchCall = (of: Resource, options: WatchOptions): Call => ({
  verb: 'watch',
  method: 'GET',
  resource: of,
  namespace: options.namespace,
  query: {
    watch: true,
    allowWatchBookmarks: true,
    labelSelector: options.labelSelector,
    fieldSelector: options.fieldSelector,
    resourceVersion: options.resourceVersion,
    timeoutSeconds: options.timeoutSeconds,
  },
});

const parseEvent = <T extends KubeObject>(call: Call, line: string): WatchEvent<T> => {
  const { type, object } = (parse(call, line, 200) ?? {}) as { type?: string; object?: unknown };
  switch (type) {
    case 'ADDED':
    case 'MODIFIED':
    case 'DELETED':
      return { type, object: requireStored<T>(call, object) };
    case 'BOOKMARK': {
      const version = (object as KubeObject | undefined)?.metadata?.resourceVersion;
      if (version !== undefined) return { type, resourceVersion: version };
      break;
    }
    case 'ERROR':
      throw errorFromStatus(call, (object as Status | undefined)?.code ?? 500, object);
  }
  throw createKubeError(call, 'Malformed', 'not a watch event');
};

/** Splits on bytes rather than text, because a chunk may end inside a character. Most chunks contain whole lines. */
async function* splitLines(call: Call, chunks: AsyncIterable<Buffer>, onChunk: () => void): AsyncGenerator<string> {
  let rest: Buffer[] = [];
  for await (const chunk of chunks) {
    onChunk();
    let from = 0;
    for (let to = chunk.indexOf(10); to !== -1; to = chunk.indexOf(10, from)) {
      const piece = chunk.subarray(from, to);
      const line = rest.length === 0 ? piece : Buffer.concat([...rest, piece]);
      rest = [];
      from = to + 1;
      if (line.length > 0) yield line.toString('utf8');
    }
    if (from < chunk.length) rest.push(chunk.subarray(from));
  }
  if (rest.length > 0) throw createKubeError(call, 'Malformed', 'the stream ended in the middle of a line');
}

const openDedicated = (config: KubeClientConfig, call: Call, credentials: KubeCredentials): PendingRequest => {
  const request = open(config, call, credentials);
  const response = new Promise<StreamingResponse>((resolve, reject) => {
    request.on('error', reject);
    request.on('response', resolve);
  });
  request.end();
  return { response, destroy: (cause) => request.destroy(cause) };
};

const readErrorResponse = async (call: Call, status: number, response: StreamingResponse): Promise<KubeError> => {
  let text = '';
  for await (const chunk of response) text = (text + chunk).slice(0, MAX_ERROR_BODY_LENGTH);
  return errorFromResponse(call, { status, text, retryAfterMs: parseRetryAfter(response) });
};

export async function* watch<T extends KubeObject>(
  config: KubeClientConfig,
  of: Resource<T>,
  options: WatchOptions,
): AsyncGenerator<WatchEvent<T>> {
  const { signal, onBytes, idleTimeoutMs } = options;
  const call = buildWatchCall(of, options);
  if (signal.aborted) throw cancelledError(call);
  const started = performance.now();
  let status = 0;
  const observed = (): void =>
    config.onRequest?.({ verb: 'watch', resource: of.plural, status, ms: performance.now() - started });
  let pending: PendingRequest | undefined;
  let timer: NodeJS.Timeout | undefined;
  // Node.js reports a stream that we destroy as "aborted", so keep the real cause separately.
  let why: KubeError | undefined;
  const end = (cause: KubeError): void => {
    why ??= cause;
    pending?.destroy(cause);
  };
  const abort = (): void => end(cancelledError(call));
  signal.addEventListener('abort', abort, { once: true });
  try {
    const credentials = await config.access.credentials();
    const shared = options.sharesConnection === true ? await openShared(config, call, credentials) : undefined;
    pending = shared ?? openDedicated(config, call, credentials);
    const late = (): void => end(createKubeError(call, 'Timeout', `no response within ${RESPONSE_TIMEOUT_MS} ms`));
    timer = setTimeout(late, Math.min(RESPONSE_TIMEOUT_MS, idleTimeoutMs));
    if (signal.aborted) abort();
    const response = await pending.response;
    status = response.statusCode ?? 0;
    observed();
    clearTimeout(timer);
    timer = setTimeout(
      () => end(createKubeError(call, 'Timeout', `no data received for ${idleTimeoutMs} ms`)),
      idleTimeoutMs,
    );
    if (status !== 200) {
      const refusal = await readErrorResponse(call, status, response);
      if (status === 401) config.access.expire();
      throw refusal;
    }
    forwardWarnings(config, response);
    onBytes?.();
    const onChunk = (): void => {
      timer?.refresh();
      onBytes?.();
    };
    for await (const line of splitLines(call, response, onChunk)) yield parseEvent<T>(call, line);
  } catch (error) {
    if (status === 0) observed();
    throw why ?? toKubeError(call, error);
  } finally {
    clearTimeout(timer);
    signal.removeEventListener('abort', abort);
    pending?.destroy();
  }
}
