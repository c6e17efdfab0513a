/** Reads the manifests in a cluster's directory of snapshots. */
import { Readable } from 'node:stream';
import { isInDirectory, keyOfManifest, ManifestUnreadable, type SnapshotManifest } from '../../core/store/manifest.ts';
import { type SnapshotStore, type StoredObject, StoreError } from '../../ports/snapshot-store.ts';
import { readManifest } from '../snapshot/take-snapshot.ts';

export type ListedSnapshot = {
  readonly key: string;
  /** By the store's clock. */
  readonly modified: number;
  /** Undefined if only the manifest is left. */
  readonly sizeBytes: bigint | undefined;
  readonly manifest: SnapshotManifest | Error;
};

const CONCURRENT_READS = 16;
/** Reasons that may concern only one object, such as an old one in cold storage. */
const OBJECT_ERRORS = ['NotFound', 'AccessDenied', 'Refused'];

export const concernsOneObject = (error: unknown): error is StoreError =>
  error instanceof StoreError && OBJECT_ERRORS.includes(error.reason);

/** Returns the error if it concerns this manifest rather than the store. */
export const tryReadManifest = (store: SnapshotStore, key: string): Promise<SnapshotManifest | Error> =>
  readManifest(store, key).catch((error: unknown) => {
    if (error instanceof ManifestUnreadable || concernsOneObject(error)) return error;
    throw error;
  });

/** Oldest first. */
export const readSnapshots = async (store: SnapshotStore, directory: string): Promise<readonly ListedSnapshot[]> => {
  const files = new Map<string, Omit<ListedSnapshot, 'manifest'>>();
  const add = ({ key: listed, sizeBytes, modified }: StoredObject): void => {
    const key = keyOfManifest(listed) ?? listed;
    if (key === listed) files.set(key, { key, sizeBytes, modified });
    else if (!files.has(key)) files.set(key, { key, sizeBytes: undefined, modified });
  };
  for await (const object of store.list(directory)) if (isInDirectory(object.key, directory)) add(object);
  const listed = [...files.values()]
    .filter(({ key }) => key.endsWith('.db'))
    .toSorted((a, b) => a.modified - b.modified);
  const read = async (file: Omit<ListedSnapshot, 'manifest'>): Promise<ListedSnapshot> => ({
    ...file,
    manifest: await tryReadManifest(store, file.key),
  });
  return Readable.from(listed).map(read, { concurrency: CONCURRENT_READS }).toArray();
};
