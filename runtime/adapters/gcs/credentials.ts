/** Obtains tokens for Google Cloud Storage, from a service account key, the metadata server or Google's STS. */
import {
  type AuthClient,
  Compute,
  gaxios,
  IdentityPoolClient,
  type IdentityPoolClientOptions,
  JWTAccess,
  type JWTInput,
} from 'google-auth-library';
import { GCS_KEY, GCS_METADATA_ENV, GCS_NODE_IDENTITY_ENV, providerResource } from '../../core/store/gcs.ts';
import { type StoreCall, StoreError } from '../../ports/snapshot-store.ts';
import { type ClientOptions, parseObject, type Request, type Tokens } from '../http-store/client.ts';
import { badCredentials, NO_CREDENTIALS } from '../http-store/errors.ts';
import { askTokenService, cacheTokens, sendForLibrary, type Token, tokenFromLibrary } from '../http-store/tokens.ts';

const PUBLIC_UNIVERSE = 'googleapis.com';
/** Cloud Storage accepts a self-signed token with this scope, but not with its own narrower ones. */
const SCOPE = 'https://www.googleapis.com/auth/cloud-platform';
const UNIVERSE_PATH = 'computeMetadata/v1/universe/universe-domain';
const ONCE_AND_BRIEFLY: ClientOptions = { maxAttempts: 1, silenceMs: 2_000 };

/**
 * Any server that receives a token can use it, so it goes only to the cloud that the credentials belong to. A key for
 * an emulator has the emulator's host name as its universe.
 */
const checkUniverse = ({ protocol, hostname, origin }: URL, universe: string): void => {
  const isEmulator = hostname === universe && universe !== PUBLIC_UNIVERSE;
  if (isEmulator || (protocol === 'https:' && hostname.endsWith(`.${universe}`))) return;
  throw badCredentials(`they are for https://*.${universe}, and are not sent to ${origin}`);
};

// The library reaches the metadata server through this instance, and has no option for another.
gaxios.instance.defaults = {
  // Retries and proxies are left to the shared client.
  retryConfig: { retry: 0 },
  noProxy: [/./],
  fetchImplementation: async (url, { method = 'GET', headers, body } = {}) => {
    const reply = await sendForLibrary({
      method: method as Request['method'],
      url: new URL(String(url)),
      headers: { 'content-type': 'application/x-www-form-urlencoded', ...Object.fromEntries(new Headers(headers)) },
      body: body ? Buffer.from(String(body)) : undefined,
    });
    return new Response(reply.text, { headers: reply.headers as Record<string, string> });
  },
};

/** `IdentityPoolClient` does not pass its `transporter` option on to the token exchange. */
class FederatedClient extends IdentityPoolClient {
  constructor(options: IdentityPoolClientOptions) {
    super(options);
    Object.assign(this.stsCredential, { transporter: gaxios.instance });
  }
}

const obtain = async (client: AuthClient): Promise<Token> => {
  const { token } = await client.getAccessToken();
  return { value: token ?? '', expiresAt: client.credentials.expiry_date ?? 0 };
};

/** Needs no token service, so the key's `token_uri`, which no policy limits, is never contacted. */
const signToken = (endpoint: URL, keyFile: string): string => {
  const key = parseObject<JWTInput>(keyFile) ?? {};
  const signer = new JWTAccess();
  let authorization: string;
  try {
    signer.fromJSON(key);
    authorization = signer.getRequestHeaders(undefined, undefined, SCOPE).get('authorization') ?? '';
  } catch {
    throw badCredentials(
      `${GCS_KEY} is not a service account key in JSON; for workload identity federation, replace credentialsSecretRef with serviceAccountName and workloadIdentityProvider`,
    );
  }
  checkUniverse(endpoint, key.universe_domain ?? PUBLIC_UNIVERSE);
  return authorization.replace('Bearer ', '');
};

/** Google fixes the lifetime of a self-signed token. */
const SIGNED_LIFETIME_MS = 3_600_000;

const askMetadataServer = async (
  endpoint: URL,
  options: ClientOptions,
  call: StoreCall | undefined,
): Promise<Token> => {
  const { [GCS_METADATA_ENV]: host, [GCS_NODE_IDENTITY_ENV]: nodeIdentity } = options.env ?? {};
  if (host === undefined) throw badCredentials(NO_CREDENTIALS);
  const action = "get a token for the Pod's identity from the metadata server";
  const ask = (path: string, more?: Pick<Request, 'accepts'>, limits?: ClientOptions) => {
    const [url, headers] = [new URL(`http://${host}/${path}`), { 'metadata-flavor': 'Google' }];
    return askTokenService({ action, method: 'GET', url, headers, ...more }, { ...options, ...limits, env: {} }, call);
  };
  // On a node pool without Workload Identity, the machine's own metadata server answers, with the node's account.
  if (nodeIdentity !== 'true' && (await ask('')).headers.server !== 'GKE Metadata Server')
    throw badCredentials(
      'this node pool has no GKE Workload Identity, and the node identity is used only if the operator runs with --node-identity',
    );
  // GKE's server has been seen to time out on this path, so only an endpoint in another cloud waits for the answer.
  const isPublic = endpoint.hostname.endsWith(`.${PUBLIC_UNIVERSE}`);
  const lookUp = ask(UNIVERSE_PATH, { accepts: 404 }, isPublic ? ONCE_AND_BRIEFLY : {});
  const universe = await lookUp.catch((error: unknown) => {
    if (!isPublic || !(error instanceof StoreError)) throw error;
    return undefined;
  });
  checkUniverse(endpoint, (universe?.status === 200 && universe.text.trim()) || PUBLIC_UNIVERSE);
  const service = { action, origin: `http://${host}`, options: { ...options, env: {} }, call };
  return tokenFromLibrary(service, () => obtain(new Compute()));
};

/** @param readKey is called for every request. Without it, the Pod's identity is used. */
export const gcsTokens = (
  endpoint: URL,
  readKey: (() => Promise<string>) | undefined,
  options: ClientOptions,
): Tokens => {
  if (readKey === undefined) return cacheTokens((call) => askMetadataServer(endpoint, options, call));
  let current = '';
  const { get, forget } = cacheTokens(async () => ({
    value: signToken(endpoint, current),
    expiresAt: Date.now() + SIGNED_LIFETIME_MS,
  }));
  return {
    forget,
    get: async (call) => {
      const keyFile = await readKey();
      if (keyFile !== current) forget();
      current = keyFile;
      return get(call);
    },
  };
};

/** No field or file selects this server, because whoever could choose it would receive the ServiceAccount's token. */
const GOOGLE_STS = `https://sts.${PUBLIC_UNIVERSE}/v1/token`;

export type Federation = {
  readonly provider: string;
  /** For tests. */
  readonly tokenService?: string;
  /** Returns the ServiceAccount's token. It is called for every exchange, because the kubelet replaces the token. */
  readonly readToken: () => Promise<string>;
};

/** Workload identity federation outside GKE, for a principal that has a role on the bucket itself. */
export const federatedTokens = (endpoint: URL, federation: Federation, options: ClientOptions): Tokens =>
  cacheTokens(async (call) => {
    checkUniverse(endpoint, PUBLIC_UNIVERSE);
    const { provider, readToken, tokenService = GOOGLE_STS } = federation;
    const subjectToken = await readToken();
    const client = new FederatedClient({
      audience: providerResource(provider),
      scopes: [SCOPE],
      token_url: tokenService,
      subject_token_type: 'urn:ietf:params:oauth:token-type:jwt',
      subject_token_supplier: { getSubjectToken: async () => subjectToken },
    });
    const action = "get a token for the ServiceAccount's identity from Google's STS";
    return tokenFromLibrary({ action, origin: tokenService, options, call }, () => obtain(client));
  });
