/** Stores snapshots in a bucket of Google Cloud Storage. */
import { GCS_ENDPOINT, storeURI } from '../../../api/backup/stores.ts';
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
import { hasReason, ignoreNotFound } from '../http-store/errors.ts';
import { listPages } from '../http-store/listing.ts';
import { type OwnedObject, partBytes, putOwned } from '../http-store/upload.ts';
import { type Federation, federatedTokens, gcsTokens } from './credentials.ts';
import { explain, OWNER, readObject, readPage, UPLOAD } from './responses.ts';
import { type Upload, uploadBytes, uploadStream } from './upload.ts';

export type GcsDestination = {
  readonly endpoint?: string | undefined;
  readonly bucket: string;
  /** Returns a service account key, and is called for every request. Without it, the Pod's identity is used. */
  readonly readKey?: (() => Promise<string>) | undefined;
  /** Is used instead of a key or the metadata server. */
  readonly federation?: Federation | undefined;
};

const connect = (to: GcsDestination, options: ClientOptions): Client => {
  const { endpoint = GCS_ENDPOINT, bucket, readKey, federation } = to;
  const url = URL.parse(endpoint);
  if (url === null) throw new StoreError('Refused', `open bucket ${bucket}`, 'the endpoint is not a valid URL');
  const tokens =
    federation === undefined ? gcsTokens(url, readKey, options) : federatedTokens(url, federation, options);
  return createClient(endpoint, { tokens, explain }, options);
};

export const createGcsStore = (to: GcsDestination, options: ClientOptions = {}): SnapshotStore => {
  const client = connect(to, options);
  const root = (to.endpoint ?? GCS_ENDPOINT).replace(/\/+$/, '');
  const objects = `storage/v1/b/${encodeURIComponent(to.bucket)}/o`;
  const inBucket = (verb: string): string => `${verb} in bucket ${to.bucket}`;
  const urlOf = (path: string, query: Query): URL => withQuery(`${root}/${path}`, query);
  const request = (verb: string, method: Request['method'], key: string, query = {}): Request => ({
    action: inBucket(`${verb} ${key}`),
    method,
    url: urlOf(`${objects}/${encodeURIComponent(key)}`, query),
  });

  /** The API has one error for a missing bucket and a missing object, but only the bucket can fail a listing. */
  const requestPage = (action: string, query: Query, call: StoreCall | undefined) =>
    client.send({ action, method: 'GET', url: urlOf(objects, query) }, call).catch((error: unknown) => {
      throw hasReason(error, 'NotFound') ? new StoreError('BucketMissing', action, 'HTTP 404 Not Found') : error;
    });
  const checkBucket = (action: string, prefix: string, call: StoreCall | undefined): Promise<unknown> =>
    requestPage(action, { prefix, maxResults: '1' }, call);

  const find = async (key: string, call?: StoreCall): Promise<OwnedObject | undefined> => {
    const lookUp = request('look up', 'GET', key);
    const reply = await client.send(lookUp, call).catch(ignoreNotFound);
    if (reply === undefined) return undefined;
    const object = readObject(reply.text);
    if (object === undefined) throw new StoreError('Refused', lookUp.action, 'the response describes no object');
    return object;
  };

  async function* read(key: string, call?: StoreCall): AsyncGenerator<Uint8Array, void, undefined> {
    const get = request('read', 'GET', key, { alt: 'media' });
    try {
      yield* downloadWith(client, get, 'x-goog-generation', call);
    } catch (error) {
      // A download's error is plain text, so whether the object is missing is asked again in JSON.
      if (!hasReason(error, 'NotFound', 'Refused') || (await find(key, call)) !== undefined) throw error;
      await checkBucket(get.action, key, call);
      throw new StoreError('NotFound', get.action, 'HTTP 404 Not Found');
    }
  }

  const store = async (
    { object, ifGenerationMatch }: Pick<Upload, 'object'> & { readonly ifGenerationMatch?: string },
    call: StoreCall | undefined,
    send: (upload: Upload) => Promise<void>,
  ): Promise<void> => {
    const action = inBucket(`store ${object.name}`);
    const url = urlOf(`upload/${objects}`, { name: object.name, ifGenerationMatch });
    await send({ client, action, url, object, call }).catch(async (error: unknown) => {
      if (!hasReason(error, 'NotFound')) throw error;
      await checkBucket(action, object.name, call);
      throw new StoreError('Unavailable', action, 'the upload session no longer exists', error);
    });
  };

  return {
    uri: (key) => `${storeURI('gcs', to.bucket)}/${key}`,
    find,
    read,
    put: (key, body, { owner, expectedBytes }, call) =>
      putOwned(
        { key, owner },
        () => find(key, call),
        ({ upload: id }, ifGenerationMatch = '0') =>
          store({ object: { name: key, metadata: { [OWNER]: owner, [UPLOAD]: id } }, ifGenerationMatch }, call, (to) =>
            uploadStream(to, body, partBytes(expectedBytes)),
          ),
      ),
    putBytes: (key, bytes, call) => store({ object: { name: key } }, call, (upload) => uploadBytes(upload, bytes)),
    list: (prefix, call) => {
      const action = inBucket(`list ${prefix}`);
      return listPages(action, async (pageToken) =>
        readPage((await requestPage(action, { prefix, pageToken }, call)).text),
      );
    },
    remove: async (key, call) => {
      await client.send(request('delete', 'DELETE', key), call).catch(ignoreNotFound);
      return { keptAsVersion: false };
    },
    removeUnfinished: async () => undefined,
    close: client.close,
  };
};
