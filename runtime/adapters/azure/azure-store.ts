/** Stores snapshots as block blobs in a container of Azure Blob Storage. */
import { storeURI } from '../../../api/backup/stores.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { type SnapshotStore, type StoreCall, StoreError } from '../../ports/snapshot-store.ts';
import {
  type Client,
  type ClientOptions,
  createClient,
  type Query,
  type Request,
  withQuery,
} from '../http-store/client.ts';
import { downloadWith } from '../http-store/download.ts';
import { ignoreNotFound } from '../http-store/errors.ts';
import { listPages } from '../http-store/listing.ts';
import { md5, type OwnedObject, type Ownership, partBytes, putOwned, sendParts } from '../http-store/upload.ts';
import { type AzureSecret, azureCredentials } from './credentials.ts';
import { explain, readPage } from './responses.ts';

export type AzureDestination = {
  readonly endpoint: string;
  readonly container: string;
  /** Is called for every request. Without it, the Pod's identity is used. */
  readonly readSecret?: (() => Promise<AzureSecret>) | undefined;
};

const API_VERSION = '2021-12-02';
/** Metadata names must be C# identifiers, and some gateways drop headers with an underscore. */
const OWNER = 'x-ms-meta-etcdsnapshotuid';
const UPLOAD = 'x-ms-meta-etcdupload';

type Fields = Readonly<Record<string, string>>;

type Container = {
  readonly client: Client;
  /** The request for a blob, or for the container if there is no key. */
  request(action: string, method: Request['method'], key?: string, query?: Query): Request;
};

const openContainer = (to: AzureDestination, options: ClientOptions): Container => {
  const endpoint = URL.parse(to.endpoint);
  if (endpoint === null)
    throw new StoreError('Refused', `open container ${to.container}`, 'the endpoint is not a valid URL');
  // Snapshots could be stored below such a path, but never listed.
  if (endpoint.hostname.includes('.blob.') && endpoint.pathname !== '/')
    throw new StoreError('Refused', `open container ${to.container}`, `the endpoint must be ${endpoint.origin} alone`);
  const { authorize, forget } = azureCredentials(endpoint, to.readSecret, options);
  const dated = (request: Request): Request => ({
    ...request,
    headers: { ...request.headers, 'x-ms-date': new Date().toUTCString(), 'x-ms-version': API_VERSION },
  });
  const client = createClient(
    to.endpoint,
    {
      authorize: (request, call) => authorize(dated(request), call),
      forget,
      explain,
    },
    options,
  );
  return {
    client,
    request: (verb, method, key, query = {}) => {
      const action = `${verb} in container ${to.container}`;
      const segments = [to.container, ...(key?.split('/') ?? [])];
      // The blob would get another name than the key, and then be missing from listings.
      if (segments.some((segment) => /\\|\.$/.test(segment)))
        throw new StoreError('Refused', action, 'a key must have no backslash, and no segment that ends with a dot');
      const path = segments.map(encodeURIComponent).join('/');
      return { action, method, url: withQuery(`${endpoint.href.replace(/\/+$/, '')}/${path}`, query) };
    },
  };
};

type Write = { readonly query?: Query; readonly headers?: Fields };

const write = async (
  { client, request }: Container,
  key: string,
  body: Uint8Array,
  { query, headers }: Write,
  call: StoreCall | undefined,
): Promise<void> => {
  const all = { ...headers, ...omitUndefined({ 'content-md5': md5(body) }) };
  await client.send({ ...request(`store ${key}`, 'PUT', key, query), headers: all, body }, call);
};

const wholeBlob = (headers?: Fields): Write => ({ headers: { ...headers, 'x-ms-blob-type': 'BlockBlob' } });

/** Blocks are invisible until they are committed, and Azure discards them after a week without a commit. */
const writeBlocks = async (
  container: Container,
  blob: Ownership & { readonly key: string; readonly replaces: string | undefined; readonly size: number },
  body: AsyncIterable<Uint8Array>,
  call: StoreCall | undefined,
): Promise<void> => {
  const { key, owner, upload, replaces, size } = blob;
  const condition = replaces === undefined ? { 'if-none-match': '*' } : { 'if-match': replaces };
  const headers = { [OWNER]: owner, [UPLOAD]: upload, ...condition };
  const blocks = await sendParts(
    body,
    { size, concurrency: 2 },
    async ({ bytes, last }, index) => {
      if (last && index === 0) return write(container, key, bytes, wholeBlob(headers), call).then(() => '');
      // Two attempts must not mix their blocks, and all IDs of a blob must have one length.
      const blockid = Buffer.from(`${upload}${String(index).padStart(6, '0')}`).toString('base64');
      await write(container, key, bytes, { query: { comp: 'block', blockid } }, call);
      return `<Latest>${blockid}</Latest>`;
    },
    call,
  );
  if (blocks.length === 1) return;
  const list = Buffer.from(`<?xml version="1.0" encoding="utf-8"?><BlockList>${blocks.join('')}</BlockList>`);
  await write(container, key, list, { query: { comp: 'blocklist' }, headers }, call);
};

export const createAzureStore = (to: AzureDestination, options: ClientOptions = {}): SnapshotStore => {
  const container = openContainer(to, options);
  const { client, request } = container;

  const find = async (key: string, call?: StoreCall): Promise<OwnedObject | undefined> => {
    const { headers } = (await client.send(request(`look up ${key}`, 'HEAD', key), call).catch(ignoreNotFound)) ?? {};
    return (
      headers && {
        key,
        sizeBytes: BigInt(headers['content-length'] ?? 0),
        modified: Date.parse(headers['last-modified'] ?? ''),
        version: headers.etag ?? '',
        owner: headers[OWNER]?.toString(),
        upload: headers[UPLOAD]?.toString(),
      }
    );
  };

  return {
    uri: (key) => `${storeURI('azure', to.container)}/${key}`,
    find,
    put: (key, body, { owner, expectedBytes }, call) =>
      putOwned(
        { key, owner },
        () => find(key, call),
        (ownership, replaces) =>
          writeBlocks(container, { ...ownership, key, replaces, size: partBytes(expectedBytes) }, body, call),
      ),
    putBytes: (key, bytes, call) => write(container, key, bytes, wholeBlob(), call),
    read: (key, call) => downloadWith(client, request(`read ${key}`, 'GET', key), 'etag', call),
    list: (prefix, call) =>
      listPages(`list ${prefix} in container ${to.container}`, async (marker) => {
        const query = { restype: 'container', comp: 'list', prefix, marker };
        return readPage((await client.send(request(`list ${prefix}`, 'GET', undefined, query), call)).text);
      }),
    remove: async (key, call) => {
      await client.send(request(`delete ${key}`, 'DELETE', key), call).catch(ignoreNotFound);
      return { keptAsVersion: false };
    },
    removeUnfinished: async () => undefined,
    close: client.close,
  };
};
