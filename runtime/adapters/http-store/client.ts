/** Sends requests to a store's REST API or its token service, with timeouts and retries. Redirects are not followed. */
import { request as httpRequest, type IncomingHttpHeaders, type IncomingMessage } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { Readable } from 'node:stream';
import { setTimeout as pause } from 'node:timers/promises';
import { type StoreCall, StoreError, type StoreErrorReason } from '../../ports/snapshot-store.ts';
import { ATTEMPTS, pauseMs } from '../retries.ts';
import { createAgents, IDLE_TIMEOUT_MS, slices } from './agents.ts';
import { describeNetworkError, fromIntermediary, isTemporary, tunnelFailure } from './errors.ts';
import { type Environment, readProxyEnv } from './proxy.ts';

export type Request = {
  /** What error messages call the request. They never quote the URL, which may contain a signature. */
  readonly action: string;
  readonly method: 'GET' | 'HEAD' | 'PUT' | 'POST' | 'DELETE';
  readonly url: URL;
  /** In lower case. */
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array | undefined;
  /** A status other than 2xx that is not an error. */
  readonly accepts?: number;
};

export type Reply = {
  readonly status: number;
  readonly statusText: string;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
};
export type Rejection = { readonly reason: StoreErrorReason; readonly detail: string };

export type Tokens = {
  get(call: StoreCall | undefined): Promise<string>;
  /** Discards a token that the store has rejected. */
  forget(): void;
};

export type Service = {
  /** Supplies a bearer token for every attempt. */
  readonly tokens?: Tokens | undefined;
  /** Reads an error response. Returns undefined if it is not the service's, but a proxy's or gateway's. */
  readonly explain: (reply: Reply, request: Request) => Rejection | undefined;
};

export type ClientOptions = {
  /** The variables that may name a proxy or a CA bundle. */
  readonly env?: Environment | undefined;
  readonly silenceMs?: number | undefined;
  readonly maxAttempts?: number | undefined;
};

export type Client = {
  readonly maxAttempts: number;
  send(request: Request, call: StoreCall | undefined): Promise<Reply>;
  /** Resolves once the headers have arrived. The caller must read or destroy the body. */
  open(request: Request, call: StoreCall | undefined): Promise<IncomingMessage>;
  close(): void;
};

export type Query = Readonly<Record<string, string | undefined>>;

/** Omits empty values. Unlike URLSearchParams, it never writes a space as a plus sign. */
export const withQuery = (url: string, query: Query): URL =>
  Object.assign(new URL(url), {
    search: Object.entries(query)
      .flatMap(([name, value]) => (value ? [`${name}=${encodeURIComponent(value)}`] : []))
      .join('&'),
  });

/** Several times the largest page of a listing. */
const MAX_REPLY_BYTES = 32 * 1024 * 1024;

/** Leaves errors alone that are not the network's, such as the reason of an abort. */
export const fromNetwork = (error: unknown, action: string): unknown => {
  if (!(error instanceof Error && 'code' in error) || error.name === 'AbortError') return error;
  const status = tunnelFailure(error)?.status;
  if (status !== undefined) return fromIntermediary(status, 'the proxy', action, error);
  return new StoreError('Unreachable', action, describeNetworkError(error), error);
};

const readReply = async (response: IncomingMessage, action: string): Promise<Reply> => {
  const pieces: Buffer[] = [];
  let bytes = 0;
  for await (const piece of response as AsyncIterable<Buffer>) {
    bytes += piece.length;
    if (bytes > MAX_REPLY_BYTES) throw new StoreError('Refused', action, 'the response is too large');
    pieces.push(piece);
  }
  const { statusCode: status = 0, statusMessage: statusText = '', headers } = response;
  return { status, statusText, headers, text: Buffer.concat(pieces).toString() };
};

/** Undefined unless the text is a JSON object. The caller must check its fields. */
export const parseObject = <T extends object>(text: string): Partial<T> | undefined => {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === 'object' && value !== null ? value : undefined;
  } catch {
    return undefined;
  }
};

export const createClient = (endpoint: string, { tokens, explain }: Service, options: ClientOptions): Client => {
  const { env = {}, silenceMs = IDLE_TIMEOUT_MS, maxAttempts = ATTEMPTS } = options;
  const route = { hasCustomCA: env.NODE_EXTRA_CA_CERTS !== undefined, proxyEnv: readProxyEnv(env, endpoint) };
  const { httpAgent, httpsAgent } = createAgents(route, silenceMs);

  const transmit = ({ method, url, headers, body }: Request, call: StoreCall | undefined): Promise<IncomingMessage> =>
    new Promise((resolve, reject) => {
      const [start, agent] = url.protocol === 'https:' ? [httpsRequest, httpsAgent] : [httpRequest, httpAgent];
      const length = body === undefined ? {} : { 'content-length': body.length };
      const settings = { method, agent, headers: { ...headers, ...length }, timeout: silenceMs, signal: call?.signal };
      const outgoing = start(url, settings, resolve).on('error', reject);
      outgoing.on('timeout', () =>
        outgoing.destroy(Object.assign(new Error(`no data for ${silenceMs} ms`), { code: 'ETIMEDOUT' })),
      );
      Readable.from(slices(body ?? new Uint8Array())).pipe(outgoing);
    });

  const exchange = async <T>(
    request: Request,
    call: StoreCall | undefined,
    read: (response: IncomingMessage) => T | Promise<T>,
  ): Promise<T> => {
    const { action, accepts } = request;
    for (let retries = 0; ; retries += 1) {
      // The token service has retries of its own.
      const bearer = tokens && { authorization: `Bearer ${await tokens.get(call)}` };
      let requestedMs = 0;
      try {
        const response = await transmit({ ...request, headers: { ...request.headers, ...bearer } }, call);
        const status = response.statusCode ?? 0;
        if (status < 300 || status === accepts) return await read(response);
        const reply = await readReply(response, action);
        // A server may answer before it has the whole body, whose buffer is about to be reused.
        if (request.body !== undefined) response.socket?.destroy();
        if (status === 401) tokens?.forget();
        // The token may have been revoked, or have expired by the server's clock.
        if (status === 401 && tokens !== undefined && retries === 0) continue;
        requestedMs = Number(reply.headers['retry-after']) * 1_000 || 0;
        const rejection = explain(reply, request);
        if (rejection === undefined) throw fromIntermediary(status, 'a proxy or gateway', action);
        throw new StoreError(rejection.reason, action, rejection.detail);
      } catch (thrown) {
        const error = fromNetwork(thrown, action);
        if (!isTemporary(error) || retries + 1 >= maxAttempts) throw error;
      }
      await pause(pauseMs(retries, requestedMs), undefined, { ...call });
    }
  };

  return {
    maxAttempts,
    send: (request, call) => exchange(request, call, (response) => readReply(response, request.action)),
    open: (request, call) => exchange(request, call, (response) => response),
    close: () => {
      httpAgent.destroy();
      httpsAgent.destroy();
    },
  };
};
