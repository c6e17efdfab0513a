/** Stores snapshots as block blobs in a container of Azure Blob Storage. */
import type { Readable } from 'node:stream';
import type { BlobItem, BlockBlobClient } from '@azure/storage-blob';
import { storeURI } from '../../../api/backup/stores.ts';
import { type SnapshotStore, type StoreCall, type StoredObject, StoreError } from '../../ports/snapshot-store.ts';
import type { ClientOptions } from '../http-store/client.ts';
import { cannotResume, type Download, download } from '../http-store/download.ts';
import { ignoreNotFound } from '../http-store/errors.ts';
import { listPages } from '../http-store/listing.ts';
import { type OwnedObject, partBytes, putOwned, sendParts } from '../http-store/upload.ts';
import type { Chunk } from '../rechunk.ts';
import { type AzureDestination, openContainer } from './container.ts';

/** Metadata names must be C# identifiers, and some gateways drop headers with an underscore. */
const OWNER = 'etcdsnapshotuid';
const UPLOAD = 'etcdupload';
/** The SDK holds a page in memory several times over, and Azure's default is 5,000 blobs. */
const PAGE_SIZE = 1_000;

const toObject = (key: string, blob: { contentLength?: number; lastModified?: Date }): StoredObject => ({
  key,
  sizeBytes: BigInt(blob.contentLength ?? 0),
  modified: Number(blob.lastModified),
});

/** An account with a hierarchical namespace lists its directories too. The SDK passes this field on without a type. */
const isFile = ({ properties }: BlobItem): boolean =>
  !('ResourceType' in properties && properties.ResourceType === 'directory');

export const createAzureStore = (to: AzureDestination, options: ClientOptions = {}): SnapshotStore => {
  const container = openContainer(to, options);
  const inContainer = (verb: string): string => `${verb} in container ${to.container}`;

  const withBlob = async <T>(
    verb: string,
    key: string,
    call: StoreCall | undefined,
    work: (blob: BlockBlobClient) => Promise<T>,
  ): Promise<T> => {
    const action = inContainer(`${verb} ${key}`);
    // The blob would get another name than the key, and then be missing from listings.
    if (/\\|\.(\/|$)/.test(`${to.container}/${key}`))
      throw new StoreError('Refused', action, 'a key must have no backslash, and no segment that ends with a dot');
    return container.use(action, call, (sdk) => work(sdk.getBlockBlobClient(key)));
  };

  const find = async (key: string, call?: StoreCall): Promise<OwnedObject | undefined> => {
    const found = await withBlob('look up', key, call, (blob) => blob.getProperties()).catch(ignoreNotFound);
    if (found === undefined) return undefined;
    const { etag: version = '', metadata } = found;
    return { ...toObject(key, found), version, owner: metadata?.[OWNER], upload: metadata?.[UPLOAD] };
  };

  /** Blocks are invisible until they are committed, and Azure discards them after a week without a commit. */
  const put: SnapshotStore['put'] = (key, body, { owner, expectedBytes }, call) =>
    putOwned(
      { key, owner },
      () => find(key, call),
      async ({ upload }, replaces) => {
        const conditions = replaces === undefined ? { ifNoneMatch: '*' } : { ifMatch: replaces };
        const commit = { conditions, metadata: { [OWNER]: owner, [UPLOAD]: upload } };
        const send = ({ bytes, last }: Chunk, index: number): Promise<string> =>
          withBlob('store', key, call, async (blob) => {
            // Two attempts must not mix their blocks, and all IDs of a blob must have one length.
            const id = btoa(`${upload}${String(index).padStart(6, '0')}`);
            if (last && index === 0) await blob.upload(bytes, bytes.length, commit);
            else await blob.stageBlock(id, bytes, bytes.length);
            return id;
          });
        const ids = await sendParts(body, { size: partBytes(expectedBytes), concurrency: 2 }, send, call);
        if (ids.length > 1) await withBlob('store', key, call, (blob) => blob.commitBlockList(ids, commit));
      },
    );

  const read: SnapshotStore['read'] = (key, call) => {
    const action = inContainer(`read ${key}`);
    const start: Download['start'] = async (from, expected) => {
      const response = await withBlob('read', key, call, (blob) =>
        blob.download(Number(from), undefined, { maxRetryRequests: 0 }),
      );
      const body = response.readableStreamBody as Readable;
      if (from > 0n && (response.etag !== expected || response.contentRange === undefined))
        throw cannotResume(body, action);
      return { body, version: response.etag, size: BigInt(response.contentLength ?? 0) };
    };
    // The SDK reports a broken connection as if the caller had cancelled.
    const toError = (error: unknown): unknown =>
      call?.signal?.aborted ? error : new StoreError('Unreachable', action, 'the connection broke or timed out');
    return download({ action, maxAttempts: container.maxAttempts, start, toError }, call);
  };

  const list: SnapshotStore['list'] = (prefix, call) => {
    const action = inContainer(`list ${prefix}`);
    return listPages(action, (continuationToken) =>
      container.use(action, call, async (sdk) => {
        const settings = { maxPageSize: PAGE_SIZE, ...(continuationToken && { continuationToken }) };
        const { value: page } = await sdk.listBlobsFlat({ prefix }).byPage(settings).next();
        const blobs: readonly BlobItem[] = page.segment.blobItems;
        const objects = blobs.filter(isFile).map(({ name, properties }) => toObject(name, properties));
        return { objects, next: page.continuationToken || undefined };
      }),
    );
  };

  return {
    uri: (key) => `${storeURI('azure', to.container)}/${key}`,
    find,
    put,
    read,
    list,
    putBytes: async (key, bytes, call) => {
      await withBlob('store', key, call, (blob) => blob.upload(bytes, bytes.length));
    },
    remove: async (key, call) => {
      await withBlob('delete', key, call, (blob) => blob.delete()).catch(ignoreNotFound);
      return { keptAsVersion: false };
    },
    removeUnfinished: async () => undefined,
    close: container.close,
  };
};
