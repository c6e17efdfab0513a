/** Sets up Azure's SDK for one container, with an account key, a shared access signature or the Pod's identity. */
import { toHttpHeadersLike } from '@azure/core-http-compat';
import {
  ContainerClient,
  type IHttpClient,
  newPipeline,
  type RequestPolicyFactory,
  StorageSharedKeyCredential,
} from '@azure/storage-blob';
import { AZURE_KEY, AZURE_SAS_URL } from '../../core/store/azure.ts';
import { type StoreCall, StoreError } from '../../ports/snapshot-store.ts';
import { type Client, type ClientOptions, createClient } from '../http-store/client.ts';
import { badCredentials } from '../http-store/errors.ts';
import { cacheTokens } from '../http-store/tokens.ts';
import { md5 } from '../http-store/upload.ts';
import { explain } from './errors.ts';
import { toHeaders, toRequest, UNUSED_PROXY } from './transport.ts';

export type AzureSecret = { readonly accountKey: string } | { readonly sasURL: string };

export type AzureDestination = {
  readonly endpoint: string;
  readonly container: string;
  /** Is called for every request. Without it, the Pod's identity is used. */
  readonly readSecret?: (() => Promise<AzureSecret>) | undefined;
};

export type Container = Pick<Client, 'maxAttempts' | 'close'> & {
  /** Makes one call to the SDK, with the credentials that are mounted at that time. */
  use<T>(action: string, call: StoreCall | undefined, work: (sdk: ContainerClient) => Promise<T>): Promise<T>;
};

/**
 * Emulators have the account in the path, and Azure in the host name. An account's name has no hyphen, so one starts a
 * suffix such as `-secondary`, `-ipv6` or `-internetrouting`.
 */
const sharedKey = ({ pathname, hostname }: URL, accountKey: string): StorageSharedKeyCredential => {
  if (!/^[\w+/]+=*$/.test(accountKey))
    throw badCredentials(`${AZURE_KEY} must be the account's key, not a connection string`);
  return new StorageSharedKeyCredential(pathname.split('/')[1] || hostname.replace(/[-.].*/, ''), accountKey);
};

/** Any server that receives a signature can use it, so it goes only to the one that the Secret names. */
const signatureFor = ({ origin }: URL, sasURL: string): string => {
  const signed = URL.parse(sasURL);
  if (signed?.origin !== origin || !signed.searchParams.has('sig'))
    throw badCredentials(`${AZURE_SAS_URL} must be a URL at ${origin} with a shared access signature`);
  const expiry = signed.searchParams.get('se') ?? '';
  if (Date.parse(expiry) < Date.now()) throw badCredentials(`the signature in ${AZURE_SAS_URL} expired at ${expiry}`);
  return signed.search;
};

/** The SDK would ask for its newest version, which emulators and some regions reject for a while. */
const API_VERSION = '2021-12-02';

/** Runs before the SDK signs a request. */
const versionAndChecksum: RequestPolicyFactory = {
  create: (next) => ({
    sendRequest: (request) => {
      const checksum = request.body && md5(request.body);
      if (checksum) request.headers.set('content-md5', checksum);
      request.headers.set('x-ms-version', API_VERSION);
      return next.sendRequest(request);
    },
  }),
};

/** Failures are thrown, so the SDK neither retries them again nor follows a redirect. */
const sendWith = (client: Client, action: string, call: StoreCall | undefined): IHttpClient => ({
  sendRequest: async (request) => {
    const outgoing = { action, ...toRequest(request, request.headers.toJson()) };
    if (request.streamResponseStatusCodes?.size) {
      const body = await client.open(outgoing, call);
      return {
        request,
        status: body.statusCode ?? 0,
        headers: toHttpHeadersLike(toHeaders(body)),
        readableStreamBody: body,
      };
    }
    const reply = await client.send(outgoing, call);
    return { request, status: reply.status, headers: toHttpHeadersLike(toHeaders(reply)), bodyAsText: reply.text };
  },
});

export const openContainer = (to: AzureDestination, options: ClientOptions): Container => {
  const endpoint = URL.parse(to.endpoint);
  if (endpoint === null)
    throw new StoreError('Refused', `open container ${to.container}`, 'the endpoint is not a valid URL');
  // Snapshots could be stored below such a path, but never listed.
  if (endpoint.hostname.includes('.blob.') && endpoint.pathname !== '/')
    throw new StoreError('Refused', `open container ${to.container}`, `the endpoint must be ${endpoint.origin} alone`);
  // The SDK does not get the identity, because it would let the server's challenge choose the token's audience.
  const identity = cacheTokens(async (call) => (await import('./identity.ts')).issueToken(endpoint, options, call));
  const client = createClient(to.endpoint, { explain, tokens: to.readSecret ? undefined : identity }, options);
  const url = `${endpoint.href.replace(/\/+$/, '')}/${encodeURIComponent(to.container)}`;

  return {
    ...client,
    use: async (action, call, work) => {
      const secret = await to.readSecret?.();
      const key = secret && 'accountKey' in secret ? sharedKey(endpoint, secret.accountKey) : undefined;
      const signature = secret && 'sasURL' in secret ? signatureFor(endpoint, secret.sasURL) : '';
      const httpClient = sendWith(client, action, call);
      const pipeline = newPipeline(key, { httpClient, proxyOptions: UNUSED_PROXY, retryOptions: { maxTries: 1 } });
      pipeline.factories.push(versionAndChecksum);
      try {
        return await work(new ContainerClient(url + signature, pipeline));
      } catch (error) {
        if (error instanceof StoreError || call?.signal?.aborted) throw error;
        // The SDK's error is left out, because it holds the URL with the signature and may quote a page that does.
        throw new StoreError('Refused', action, 'the response is incomplete, or does not come from Blob Storage');
      }
    },
  };
};
