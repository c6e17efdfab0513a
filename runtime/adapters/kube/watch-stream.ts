/** Opens a watch and decodes its stream into events. The stream can end, break or stall at any byte. */
import type { Status } from 'kubernetes-types/meta/v1.js';
import type { KubeError, KubeObject, Resource, WatchEvent, WatchOptions } from '../../ports/kube.ts';
import { type Call, cancelled, faultFrom, faultOf, faultOfStatus, parse, stored } from './call.ts';
import type { KubeCredentials } from './kube-access.ts';
import { type KubeClientConfig, open, openShared, passWarnings, refusalOf, retryAfterOf } from './request.ts';
import type { Answer, Asked } from './shared-connections.ts';

/** The server sends a watch's response headers immediately. After that, the longer `idleTimeoutMs` applies. */
const ANSWER_MS = 30_000;
const MAX_REFUSAL = 65_536;

const callOf = (of: Resource, options: WatchOptions): Call => ({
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

const eventOf = <T extends KubeObject>(call: Call, line: string): WatchEvent<T> => {
  const { type, object } = (parse(call, line, 200) ?? {}) as { type?: string; object?: unknown };
  switch (type) {
    case 'ADDED':
    case 'MODIFIED':
    case 'DELETED':
      return { type, object: stored<T>(call, object) };
    case 'BOOKMARK': {
      const version = (object as KubeObject | undefined)?.metadata?.resourceVersion;
      if (version !== undefined) return { type, resourceVersion: version };
      break;
    }
    case 'ERROR':
      throw faultOfStatus(call, (object as Status | undefined)?.code ?? 500, object);
  }
  throw faultOf(call, 'Malformed', 'not a watch event');
};

/** Splits on bytes rather than text, because a chunk may end inside a character. Most chunks contain whole lines. */
async function* linesOf(call: Call, chunks: AsyncIterable<Buffer>, onChunk: () => void): AsyncGenerator<string> {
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
  if (rest.length > 0) throw faultOf(call, 'Malformed', 'the stream ended in the middle of a line');
}

const askAlone = (config: KubeClientConfig, call: Call, credentials: KubeCredentials): Asked => {
  const request = open(config, call, credentials);
  const answer = new Promise<Answer>((resolve, reject) => {
    request.on('error', reject);
    request.on('response', resolve);
  });
  request.end();
  return { answer, destroy: (fault) => request.destroy(fault) };
};

const refusedWith = async (call: Call, status: number, answer: Answer): Promise<KubeError> => {
  let text = '';
  for await (const chunk of answer) text = (text + chunk).slice(0, MAX_REFUSAL);
  return refusalOf(call, { status, text, retryAfterMs: retryAfterOf(answer) });
};

export async function* watch<T extends KubeObject>(
  config: KubeClientConfig,
  of: Resource<T>,
  options: WatchOptions,
): AsyncGenerator<WatchEvent<T>> {
  const { signal, onBytes, idleTimeoutMs } = options;
  const call = callOf(of, options);
  if (signal.aborted) throw cancelled(call);
  const started = performance.now();
  let status = 0;
  const observed = (): void =>
    config.onRequest?.({ verb: 'watch', resource: of.plural, status, ms: performance.now() - started });
  let asked: Asked | undefined;
  let timer: NodeJS.Timeout | undefined;
  // Node.js reports a stream that we destroy as "aborted", so keep the real cause separately.
  let why: KubeError | undefined;
  const end = (fault: KubeError): void => {
    why ??= fault;
    asked?.destroy(fault);
  };
  const abort = (): void => end(cancelled(call));
  signal.addEventListener('abort', abort, { once: true });
  try {
    const credentials = await config.access.credentials();
    const shared = options.sharesConnection === true ? await openShared(config, call, credentials) : undefined;
    asked = shared ?? askAlone(config, call, credentials);
    const late = (): void => end(faultOf(call, 'Timeout', `no response within ${ANSWER_MS} ms`));
    timer = setTimeout(late, Math.min(ANSWER_MS, idleTimeoutMs));
    if (signal.aborted) abort();
    const answer = await asked.answer;
    status = answer.statusCode ?? 0;
    observed();
    clearTimeout(timer);
    timer = setTimeout(() => end(faultOf(call, 'Timeout', `no data received for ${idleTimeoutMs} ms`)), idleTimeoutMs);
    if (status !== 200) {
      const refusal = await refusedWith(call, status, answer);
      if (status === 401) config.access.expire();
      throw refusal;
    }
    passWarnings(config, answer);
    onBytes?.();
    const heard = (): void => {
      timer?.refresh();
      onBytes?.();
    };
    for await (const line of linesOf(call, answer, heard)) yield eventOf<T>(call, line);
  } catch (error) {
    if (status === 0) observed();
    throw why ?? faultFrom(call, error);
  } finally {
    clearTimeout(timer);
    signal.removeEventListener('abort', abort);
    asked?.destroy();
  }
}
