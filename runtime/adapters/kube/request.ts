/** Sends one request to the API server and reads the full response. Every failure is thrown as a KubeError. */
import { type ClientRequest, request as httpRequest, type IncomingMessage } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { type CallOptions, type KubeError, resources } from '../../ports/kube.ts';
import {
  buildPath,
  type Call,
  cancelledError,
  createKubeError,
  errorFromStatus,
  type KubeVerb,
  parse,
  resourceLabel,
  toKubeError,
} from './call.ts';
import type { KubeAccess, KubeCredentials } from './kube-access.ts';
import type { PendingRequest } from './shared-connections.ts';

export type ObservedKubeRequest = {
  verb: KubeVerb;
  /** The plural resource name and any subresource: `pods`, `etcdquorums/status`. */
  resource: string;
  /** The HTTP status, or 0 if there was no response. */
  status: number;
  /** Time until the body was read or, for a watch, until the response headers arrived. */
  ms: number;
};

export type KubeClientConfig = {
  access: KubeAccess;
  /** The `User-Agent` header, which appears in audit logs. */
  userAgent?: string;
  onRequest?: (observed: ObservedKubeRequest) => void;
  /** Called with the server's `Warning` headers, such as those about deprecated versions or dropped unknown fields. */
  onWarning?: (warning: string) => void;
  /** If set, a request that gets a 429 is sent again after this pause. The controller requeues its work instead. */
  pauseWhenBusy?: (ms: number) => Promise<void>;
};

type BufferedResponse = { status: number; text: string; retryAfterMs: number | undefined };

const DEADLINE_MS = 10_000;
/** As in client-go. The API server also responds with 429 while it fills the cache of a new or restarted resource. */
const MAX_BUSY_RETRIES = 10;
const BUSY_PAUSE_MS = { default: 1_000, max: 10_000 };
/** Far above the size of any object or page. An endless body must fail rather than exhaust memory. */
const MAX_BODY = 256 * 1024 * 1024;

/** Some management planes serve the API under a path prefix. */
const fullPath = ({ access: { server } }: KubeClientConfig, call: Call): string =>
  server.pathname.replace(/\/$/, '') + buildPath(call);

const headersFor = ({ userAgent = 'etcd-operator' }: KubeClientConfig, { headers }: KubeCredentials) => ({
  ...headers,
  accept: 'application/json',
  'user-agent': userAgent,
});

/** Sends a GET over a shared HTTP/2 connection. Returns undefined if shared connections are unavailable. */
export const openShared = async (
  config: KubeClientConfig,
  call: Call,
  credentials: KubeCredentials,
): Promise<PendingRequest | undefined> =>
  await credentials.shared?.get(fullPath(config, call), headersFor(config, credentials));

export const open = (
  config: KubeClientConfig,
  call: Call,
  credentials: KubeCredentials,
  payload?: string,
): ClientRequest => {
  const { server } = config.access;
  return (server.protocol === 'https:' ? httpsRequest : httpRequest)({
    protocol: server.protocol,
    hostname: server.hostname.replace(/^\[|\]$/g, ''),
    port: server.port,
    method: call.method,
    path: fullPath(config, call),
    agent: credentials.agent,
    headers: {
      ...headersFor(config, credentials),
      ...(payload === undefined
        ? {}
        : { 'content-type': call.contentType ?? 'application/json', 'content-length': Buffer.byteLength(payload) }),
    },
  });
};

export const forwardWarnings = (
  { onWarning }: KubeClientConfig,
  { headers: { warning } }: Pick<IncomingMessage, 'headers'>,
): void => {
  if (warning !== undefined) onWarning?.(warning);
};

/**
 * Converts an error response to a KubeError. The body may not be JSON, because proxies and load balancers respond in
 * HTML.
 */
export const errorFromResponse = (call: Call, { status, text, retryAfterMs }: BufferedResponse): KubeError => {
  let body: unknown;
  try {
    body = JSON.parse(text);
  } catch {
    // Not JSON, but the HTTP status is enough to classify the error.
  }
  return errorFromStatus(call, status, body, retryAfterMs);
};

export const parseRetryAfter = (response: Pick<IncomingMessage, 'headers'>): number | undefined => {
  const seconds = Number(response.headers['retry-after'] ?? Number.NaN);
  return Number.isFinite(seconds) && seconds >= 0 ? seconds * 1000 : undefined;
};

/** One round trip with buffered request and response bodies. */
const exchange = (
  config: KubeClientConfig,
  call: Call,
  credentials: KubeCredentials,
  { signal, deadlineMs = DEADLINE_MS }: CallOptions,
): Promise<Omit<BufferedResponse, 'text'> & { chunks: Buffer[] }> =>
  new Promise((resolve, reject) => {
    const started = performance.now();
    const payload = call.body === undefined ? undefined : JSON.stringify(call.body);
    const { maxResponseBytes: maxBytes = MAX_BODY } = call;
    const request = open(config, call, credentials, payload);
    let status = 0;

    // Node.js also reports a reset for a request that we destroy, before or after our own error. Report only ours,
    // once.
    let why: KubeError | undefined;
    let finished = false;
    const finish = (settle: () => void): void => {
      if (finished) return;
      finished = true;
      clearTimeout(deadline);
      signal?.removeEventListener('abort', abort);
      config.onRequest?.({ verb: call.verb, resource: resourceLabel(call), status, ms: performance.now() - started });
      settle();
    };
    const fail = (error: Error): void => finish(() => reject(why ?? error));
    const end = (error: KubeError): void => {
      why ??= error;
      request.destroy(error);
    };
    const abort = (): void => end(cancelledError(call));
    const deadline = setTimeout(
      () => end(createKubeError(call, 'Timeout', `no response within ${deadlineMs} ms`)),
      deadlineMs,
    );
    signal?.addEventListener('abort', abort, { once: true });

    request.on('error', fail);
    request.on('response', (response) => {
      const chunks: Buffer[] = [];
      let size = 0;
      response.on('data', (chunk: Buffer) => {
        size += chunk.length;
        if (size > maxBytes) end(createKubeError(call, 'Malformed', `response exceeds ${maxBytes} bytes`));
        else chunks.push(chunk);
      });
      response.on('error', fail);
      response.on('end', () => {
        status = response.statusCode ?? 0;
        forwardWarnings(config, response);
        finish(() => resolve({ status, chunks, retryAfterMs: parseRetryAfter(response) }));
      });
    });
    request.end(payload);
    // The signal may have been aborted while the credentials were loading, and the event does not fire again.
    if (signal?.aborted) abort();
  });

/** Returns a successful response. Retries only where that cannot repeat a write. */
const sendWithRetry = async (config: KubeClientConfig, call: Call, options: CallOptions): Promise<BufferedResponse> => {
  if (call.resource.namespaced && call.name !== undefined && call.namespace === undefined) {
    throw createKubeError(call, 'BadRequest', `${call.resource.plural} require a namespace`);
  }
  let reauthenticated = false;
  let reset = false;
  let busyRetries = 0;
  for (;;) {
    if (options.signal?.aborted) throw cancelledError(call);
    try {
      const { chunks, ...head } = await exchange(config, call, await config.access.credentials(), options);
      // Empty the array, because a keep-alive connection retains its first request and all that its listeners refer to.
      const response = { ...head, text: Buffer.concat(chunks.splice(0)).toString('utf8') };
      if (response.status >= 200 && response.status < 300) return response;
      if (response.status === 429 && config.pauseWhenBusy !== undefined && busyRetries++ < MAX_BUSY_RETRIES) {
        // The server has not executed the request, so any verb can be retried.
        await config.pauseWhenBusy(Math.min(response.retryAfterMs ?? BUSY_PAUSE_MS.default, BUSY_PAUSE_MS.max));
        continue;
      }
      if (response.status !== 401 || reauthenticated) throw errorFromResponse(call, response);
      // An unauthorized request was not executed, so any verb can be retried after reloading the token.
      reauthenticated = true;
      config.access.expire();
    } catch (error) {
      const code = error instanceof Error && 'code' in error ? error.code : undefined;
      // The server closed a keep-alive connection during the request. Reads can be retried, but only the caller can
      // determine whether a write took effect.
      if (code !== 'ECONNRESET' || call.method !== 'GET' || reset) throw toKubeError(call, error);
      reset = true;
    }
  }
};

export const send = async (config: KubeClientConfig, call: Call, options: CallOptions = {}): Promise<unknown> => {
  const { text, status } = await sendWithRetry(config, call, options);
  return parse(call, text, status);
};

/** Far above what any member endpoint returns. The Pod's response is untrusted. */
const MAX_POD_BYTES = 4 * 1024 * 1024;

/** Sends a GET to a Pod through the API server proxy, which requires `get` permission on `pods/proxy`. */
export const getFromPod = async (
  config: KubeClientConfig,
  pod: { readonly namespace: string; readonly name: string; readonly port: number; readonly path: string },
  options: CallOptions = {},
): Promise<string> => {
  const { namespace, name, port, path } = pod;
  const call: Call = {
    ...{ verb: 'get', method: 'GET', resource: resources.pods, namespace, name: `${name}:${port}` },
    ...{ subresource: `proxy/${path}`, maxResponseBytes: MAX_POD_BYTES },
  };
  return (await sendWithRetry(config, call, options)).text;
};
