/** Obtains OAuth access tokens and renews them before they expire. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { type StoreCall, StoreError } from '../../ports/snapshot-store.ts';
import {
  type ClientOptions,
  createClient,
  parseObject,
  type Reply,
  type Request,
  type Service,
  type Tokens,
} from './client.ts';
import { classifyStatus, describeStatus, isTemporary } from './errors.ts';

export type Token = { readonly value: string; readonly expiresAt: number };

const MAX_RENEWAL_MARGIN_MS = 300_000;

export const cacheTokens = (issue: (call: StoreCall | undefined) => Promise<Token>): Tokens => {
  let held: (Token & { readonly renewAt: number }) | undefined;
  return {
    get: async (call) => {
      const now = Date.now();
      if (held !== undefined && now < held.renewAt) return held.value;
      try {
        const { value, expiresAt } = await issue(call);
        held = { value, expiresAt, renewAt: expiresAt - Math.min((expiresAt - now) / 2, MAX_RENEWAL_MARGIN_MS) };
      } catch (error) {
        if (held === undefined || Date.now() >= held.expiresAt || !isTemporary(error)) throw error;
        // Without this, every request would first wait for the failing service.
        held = { ...held, renewAt: held.expiresAt };
      }
      return held.value;
    },
    forget: () => {
      held = undefined;
    },
  };
};

const explain: Service['explain'] = ({ status, text }) => {
  if (status === 407) return undefined;
  // Entra ID appends the request's ID and time, which would make every message a new one.
  const [said] = String(parseObject<{ error_description: unknown }>(text)?.error_description ?? text).split('Trace ID');
  // Azure's metadata service answers 404 and 410 while it is being updated.
  const mayPass = classifyStatus(status) === 'Unavailable' || status === 404 || status === 410;
  return { reason: mayPass ? 'Unavailable' : 'AccessDenied', detail: `${describeStatus(status)}: ${said}` };
};

/** Sends one request to a token service. These are rare, so no connection is kept. */
export const askTokenService = async (
  request: Request,
  options: ClientOptions,
  call: StoreCall | undefined,
): Promise<Reply> => {
  const client = createClient(request.url.origin, { explain }, options);
  try {
    return await client.send(request, call);
  } finally {
    client.close();
  }
};

export type TokenService = {
  readonly action: string;
  /** The only server that is contacted, whichever host the library would choose. */
  readonly origin: string;
  readonly options: ClientOptions;
  readonly call: StoreCall | undefined;
};

/**
 * Both clouds' libraries have a single HTTP client per process for the metadata server, so a request cannot be told
 * about its store and its abort signal through an argument.
 */
const current = new AsyncLocalStorage<TokenService & { failure?: unknown }>();

/** The HTTP client for a library that runs inside {@link tokenFromLibrary}. */
export const sendForLibrary = async (request: Omit<Request, 'action'>): Promise<Reply> => {
  const service = current.getStore();
  if (service === undefined) throw new Error('a library sent a request outside of tokenFromLibrary');
  const { pathname, search } = request.url;
  const url = Object.assign(new URL(service.origin), { pathname, search });
  try {
    return await askTokenService({ ...request, action: service.action, url }, service.options, service.call);
  } catch (error) {
    // The library replaces this error with one that no longer says whether a retry can help.
    service.failure = error;
    throw error;
  }
};

/** Lets a cloud's library obtain a token, with the timeouts, retries, proxy rules and error reasons of every store. */
export const tokenFromLibrary = async (service: TokenService, obtain: () => Promise<Token>): Promise<Token> => {
  const scope: TokenService & { failure?: unknown } = { ...service };
  const token = await current.run(scope, obtain).catch((error: Error) => {
    throw scope.failure ?? new StoreError('AccessDenied', service.action, error.message);
  });
  if (/^[!-~]+$/.test(token.value) && token.expiresAt > Date.now()) return token;
  throw new StoreError('AccessDenied', service.action, 'the response has no access token, or it has expired');
};
