/** Sends one request to the API server and reads its whole answer. Every failure becomes a KubeFault. */
import { type ClientRequest, request as httpRequest, type IncomingMessage } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { type CallOptions, type KubeError, resources } from '../../ports/kube.ts';
import {
  type Call,
  cancelled,
  faultFrom,
  faultOf,
  faultOfStatus,
  type KubeVerb,
  kindOf,
  parse,
  pathOf,
} from './call.ts';
import type { KubeAccess, KubeCredentials } from './kube-access.ts';
import type { Asked } from './shared-connections.ts';

export type KubeRequestSeen = {
  verb: KubeVerb;
  /** Plural, with the subresource where there is one: `pods`, `etcdquorums/status`. */
  resource: string;
  /** HTTP status; 0 if there was no answer. */
  status: number;
  /** Time until the body was read, or until the server answered a watch. */
  ms: number;
};

export type KubeClientConfig = {
  access: KubeAccess;
  /** For `User-Agent`, which audit logs show. */
  userAgent?: string;
  onRequest?: (observed: KubeRequestSeen) => void;
  /** Called with the server's `Warning` headers, about deprecated versions or unknown fields that it dropped. */
  onWarning?: (warning: string) => void;
};

type Answer = { status: number; text: string; retryAfterMs: number | undefined };

const DEADLINE_MS = 10_000;
/** No object and no page is nearly so large. A body without an end must fail instead of using up the memory. */
const MAX_BODY = 256 * 1024 * 1024;

/** Some management planes serve the API under a path of their own. */
const fullPath = ({ access: { server } }: KubeClientConfig, call: Call): string =>
  server.pathname.replace(/\/$/, '') + pathOf(call);

const headersFor = ({ userAgent = 'etcd-operator' }: KubeClientConfig, { headers }: KubeCredentials) => ({
  ...headers,
  accept: 'application/json',
  'user-agent': userAgent,
});

/** Sends a request without a body, over a connection that others use, too. Undefined if the server has none to share. */
export const openShared = async (
  config: KubeClientConfig,
  call: Call,
  credentials: KubeCredentials,
): Promise<Asked | undefined> => await credentials.shared?.get(fullPath(config, call), headersFor(config, credentials));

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

export const passWarnings = (
  { onWarning }: KubeClientConfig,
  { headers: { warning } }: Pick<IncomingMessage, 'headers'>,
): void => {
  if (warning !== undefined) onWarning?.(warning);
};

/** The fault for an answer that refuses the call. Proxies and load balancers answer in HTML, so the text may not be JSON. */
export const refusalOf = (call: Call, { status, text, retryAfterMs }: Answer): KubeError => {
  let body: unknown;
  try {
    body = JSON.parse(text);
  } catch {
    // The answer is not JSON. Its HTTP status is enough to choose the fault.
  }
  return faultOfStatus(call, status, body, retryAfterMs);
};

export const retryAfterOf = (answer: Pick<IncomingMessage, 'headers'>): number | undefined => {
  const seconds = Number(answer.headers['retry-after'] ?? Number.NaN);
  return Number.isFinite(seconds) && seconds >= 0 ? seconds * 1000 : undefined;
};

/** One exchange: whole body in, whole body out. */
const exchange = (
  config: KubeClientConfig,
  call: Call,
  credentials: KubeCredentials,
  { signal, deadlineMs = DEADLINE_MS }: CallOptions,
): Promise<Answer> =>
  new Promise((resolve, reject) => {
    const started = performance.now();
    const payload = call.body === undefined ? undefined : JSON.stringify(call.body);
    const { largestAnswer: largest = MAX_BODY } = call;
    const request = open(config, call, credentials, payload);
    let status = 0;

    // Node also reports a reset for a request that we destroy, before or after our own reason. Only our reason counts, once.
    let why: KubeError | undefined;
    let finished = false;
    const finish = (settle: () => void): void => {
      if (finished) return;
      finished = true;
      clearTimeout(deadline);
      signal?.removeEventListener('abort', abort);
      config.onRequest?.({ verb: call.verb, resource: kindOf(call), status, ms: performance.now() - started });
      settle();
    };
    const fail = (error: Error): void => finish(() => reject(why ?? error));
    const end = (fault: KubeError): void => {
      why ??= fault;
      request.destroy(fault);
    };
    const abort = (): void => end(cancelled(call));
    const deadline = setTimeout(() => end(faultOf(call, 'Timeout', `no answer in ${deadlineMs} ms`)), deadlineMs);
    signal?.addEventListener('abort', abort, { once: true });

    request.on('error', fail);
    request.on('response', (answer) => {
      const chunks: Buffer[] = [];
      let size = 0;
      answer.on('data', (chunk: Buffer) => {
        size += chunk.length;
        if (size > largest) end(faultOf(call, 'Malformed', `more than ${largest} bytes`));
        else chunks.push(chunk);
      });
      answer.on('error', fail);
      answer.on('end', () => {
        status = answer.statusCode ?? 0;
        passWarnings(config, answer);
        const text = (chunks.length === 1 ? (chunks[0] as Buffer) : Buffer.concat(chunks)).toString('utf8');
        finish(() => resolve({ status, text, retryAfterMs: retryAfterOf(answer) }));
      });
    });
    request.end(payload);
    // The signal may have been aborted while the credentials were read. It reports that only once.
    if (signal?.aborted) abort();
  });

/** Returns a successful answer. It sends a call again only if that cannot repeat a write. */
const answered = async (config: KubeClientConfig, call: Call, options: CallOptions): Promise<Answer> => {
  if (call.resource.namespaced && call.name !== undefined && call.namespace === undefined) {
    throw faultOf(call, 'BadRequest', `${call.resource.plural} need a namespace`);
  }
  let refused = false;
  let reset = false;
  for (;;) {
    if (options.signal?.aborted) throw cancelled(call);
    try {
      const answer = await exchange(config, call, await config.access.credentials(), options);
      if (answer.status >= 200 && answer.status < 300) return answer;
      if (answer.status !== 401 || refused) throw refusalOf(call, answer);
      // A refused request was not carried out, so any verb may be sent again after the token has been read anew.
      refused = true;
      config.access.expire();
    } catch (error) {
      const code = error instanceof Error && 'code' in error ? error.code : undefined;
      // The server closed a kept connection while we wrote. Reads may be repeated. For a write, only the caller knows how to find
      // out whether it happened.
      if (code !== 'ECONNRESET' || call.method !== 'GET' || reset) throw faultFrom(call, error);
      reset = true;
    }
  }
};

export const send = async (config: KubeClientConfig, call: Call, options: CallOptions = {}): Promise<unknown> => {
  const { text, status } = await answered(config, call, options);
  return parse(call, text, status);
};

/** No port of a member says nearly so much. A Pod may be in the hands of a stranger. */
const MAX_POD_BYTES = 4 * 1024 * 1024;

/** What a Pod answers to a GET. The API server passes the request on, for which the user needs the right to get `pods/proxy`. */
export const askPod = async (
  config: KubeClientConfig,
  pod: { readonly namespace: string; readonly name: string; readonly port: number; readonly path: string },
  options: CallOptions = {},
): Promise<string> => {
  const { namespace, name, port, path } = pod;
  const call: Call = {
    ...{ verb: 'get', method: 'GET', resource: resources.pods, namespace, name: `${name}:${port}` },
    ...{ subresource: `proxy/${path}`, largestAnswer: MAX_POD_BYTES },
  };
  return (await answered(config, call, options)).text;
};
