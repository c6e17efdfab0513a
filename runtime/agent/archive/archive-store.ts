/** Reads and writes the objects that an archive has for one cluster ID. */
import { Readable } from 'node:stream';
import type { SnapshotKeys } from '../../adapters/encryption-keys.ts';
import {
  type ArchiveObject,
  type Base,
  isBase,
  LINEAGE_FILE,
  MARKER_KINDS,
  type Marker,
  objectPath,
  parseObjectPath,
  replaces,
  type Segment,
  segmentName,
} from '../../core/archive/layout.ts';
import type { Instant } from '../../core/cluster/fact.ts';
import type { StoreLocation } from '../../core/store/location.ts';
import { fileNameOf, isInDirectory, keyOfManifest, manifestKey } from '../../core/store/manifest.ts';
import { storeOf } from '../../core/store/stores.ts';
import { type SnapshotStore, type StoredObject, StoreError } from '../../ports/snapshot-store.ts';
import { decryptStream, encryptStream, KeyMissing, MAGIC, NotSealed, SealBroken } from '../encryption/encryption.ts';
import { Unrestorable } from '../restore/unrestorable.ts';
import type { Block, LogRecord } from './records.ts';
import { decodeSegment, encodeSegment, forEachRecordBackwards, MAX_SEGMENT_BYTES } from './segment.ts';

/** One object cannot be used, but others may make up for it. */
export class ObjectUnusable extends Error {
  override readonly name = 'ObjectUnusable';
  readonly object: ArchiveObject;
  /** False if, for example, the archiver has deleted it since it was listed. */
  readonly isDamaged: boolean;

  constructor(object: ArchiveObject, message: string, isDamaged = true) {
    super(message);
    this.object = object;
    this.isDamaged = isDamaged;
  }
}

export type Listing = {
  readonly objects: readonly ArchiveObject[];
  /** Base snapshots that lack their database or manifest. */
  readonly incomplete: readonly Base[];
  /** The names of base snapshots that failed a restore test. Their checksums may well be valid. */
  readonly rejected: readonly string[];
  readonly markers: readonly Marker[];
  /** When the log was last continued, by the store's clock or, for a pack, the archiver's. Undefined without a log. */
  readonly logModified: Instant | undefined;
};

const REJECTED = '.rejected';
const MAX_OBJECTS = 1_000_000;
const MAX_CLUSTER_IDS = 1_000;
const MAX_MARKERS = 1_000;
/** If the store refuses deletions, replaced segments pile up. A listing omits those beyond this number. */
const MAX_REPLACED = 10_000;
const CONCURRENT_READS = 4;

/** The location's key as a prefix. */
export const rootOf = (location: StoreLocation): string =>
  `${(storeOf(location).key ?? '').replace(/^\/+|\/+$/g, '')}/`;

export const collect = async (chunks: AsyncIterable<Uint8Array>): Promise<Buffer> => {
  const parts: Uint8Array[] = [];
  let length = 0;
  for await (const chunk of chunks) {
    length += chunk.length;
    if (length > MAX_SEGMENT_BYTES) throw new RangeError(`it is larger than ${MAX_SEGMENT_BYTES} bytes`);
    parts.push(chunk);
  }
  return Buffer.concat(parts);
};

/** The cluster IDs in an archive, each with the time of its newest object. */
export const listClusterIDs = async (
  store: SnapshotStore,
  location: StoreLocation,
): Promise<ReadonlyMap<string, Instant>> => {
  const root = rootOf(location);
  const newest = new Map<string, Instant>();
  const recorded = new Map<string, Instant>();
  for await (const { key, modified } of store.list(root)) {
    const [, id, path = ''] = /^([0-9a-f]{1,16})\/(.*)$/.exec(key.slice(root.length)) ?? [];
    const object = parseObjectPath(keyOfManifest(path) ?? path, 0);
    if (id === undefined || (object === undefined && path !== LINEAGE_FILE)) continue;
    // Copying a bucket changes the modification times, so the record's counts only if there is nothing else.
    if (object === undefined) recorded.set(id, modified);
    newest.set(id, Math.max(newest.get(id) ?? 0, object?.time ?? 0));
    if (newest.size > MAX_CLUSTER_IDS)
      throw new Unrestorable('ArchiveDamaged', `${store.uri(root)} has more than ${MAX_CLUSTER_IDS} cluster IDs`);
  }
  return new Map([...newest].map(([id, time]) => [id, time || (recorded.get(id) ?? 0)]));
};

export class ArchiveStore {
  readonly store: SnapshotStore;
  /** The directory of the whole archive. */
  readonly location: StoreLocation;
  readonly clusterID: string;
  /** The directory of this cluster ID. */
  readonly prefix: string;
  /** The archiver replaces them when their Secret changes. */
  keys: SnapshotKeys | undefined;
  /** The key of each object whose header has been written or read, by name. Undefined if the header names none. */
  readonly keyIDs = new Map<string, string | undefined>();

  constructor(store: SnapshotStore, location: StoreLocation, clusterID: string, keys?: SnapshotKeys) {
    this.store = store;
    this.location = location;
    this.clusterID = clusterID;
    this.prefix = `${rootOf(location)}${clusterID}/`;
    this.keys = keys;
  }

  get uri(): string {
    return this.store.uri(this.prefix.slice(0, -1));
  }

  key(object: Pick<ArchiveObject, 'kind' | 'name'>): string {
    return `${this.prefix}${objectPath(object)}`;
  }

  /** @param known objects by name, which are reused to save memory */
  async list(known?: ReadonlyMap<string, ArchiveObject>): Promise<Listing> {
    const rejected: string[] = [];
    const segments: ArchiveObject[] = [];
    const databases = new Map<string, Base>();
    const manifests = new Map<string, Base>();
    let pack: Segment | undefined;
    let replaced = 0;
    const markers: Marker[] = [];
    let logModified: Instant | undefined;
    for await (const stored of this.store.list(this.prefix)) {
      const { key, sizeBytes, modified } = stored;
      if (markers.length < MAX_MARKERS) markers.push(...this.#parseMarker(stored));
      if (key.endsWith(REJECTED) && rejected.length < MAX_OBJECTS)
        rejected.push(fileNameOf(key).slice(0, -REJECTED.length));
      const described = keyOfManifest(key);
      const object = parseObjectPath((described ?? key).slice(this.prefix.length), Number(sizeBytes));
      if (object === undefined) continue;
      if (isBase(object)) (described === undefined ? databases : manifests).set(object.name, object);
      else if (described === undefined) {
        if (object.kind === 'pack') pack = object;
        // A pack only repeats older segments. Its upload must not make a divergence marker look outdated.
        const continued = object.kind === 'pack' ? Math.min(modified, object.time) : modified;
        logModified = Math.max(logModified ?? 0, continued);
        if (pack === undefined || !replaces(pack, object) || ++replaced <= MAX_REPLACED)
          segments.push(known?.get(object.name) ?? object);
      }
      if (segments.length + databases.size + manifests.size > MAX_OBJECTS)
        throw new Unrestorable('ArchiveDamaged', `${this.uri} has more than ${MAX_OBJECTS} objects`);
    }
    const bases = [...new Map([...manifests, ...databases]).values()];
    const isComplete = ({ name }: Base): boolean => databases.has(name) && manifests.has(name);
    return {
      objects: [...bases.filter(isComplete), ...segments],
      incomplete: bases.filter((base) => !isComplete(base)),
      rejected,
      markers,
      logModified,
    };
  }

  markerKey({ kind, name }: Pick<Marker, 'kind' | 'name'>): string {
    return `${this.prefix}${kind}/${name}`;
  }

  async listMarkers(kind: Marker['kind']): Promise<readonly Marker[]> {
    const stored = Readable.from(this.store.list(`${this.prefix}${kind}/`)).take(MAX_MARKERS);
    return (await stored.toArray()).flatMap((object: StoredObject) => this.#parseMarker(object));
  }

  #parseMarker({ key, sizeBytes, modified }: StoredObject): readonly Marker[] {
    const kind = MARKER_KINDS.find((candidate) => isInDirectory(key, `${this.prefix}${candidate}/`));
    return kind === undefined ? [] : [{ kind, name: fileNameOf(key), isEmpty: sizeBytes === 0n, modified }];
  }

  async writeSegment(range: Omit<Segment, 'name' | 'sizeBytes'>, blocks: readonly Block[]): Promise<Segment> {
    const { kind, after, last, time, starts } = range;
    const name = segmentName(range);
    const identity = `${this.clusterID}/${name}`;
    const plain = encodeSegment(identity, blocks);
    const key = this.keys?.current;
    const bytes = key === undefined ? plain : await collect(encryptStream([plain], { key, name: identity }));
    await this.store.putBytes(this.key({ kind, name }), bytes);
    if (key !== undefined) this.keyIDs.set(name, key.id);
    return { kind, after, last, time, starts, name, sizeBytes: bytes.length };
  }

  /** Throws {@link ObjectUnusable}, a {@link StoreError}, or {@link Unrestorable} if the keys do not fit. */
  async readBlocks(segment: Segment): Promise<readonly Block[]> {
    const { keys } = this;
    const identity = `${this.clusterID}/${segment.name}`;
    try {
      const stored = this.store.read(this.key(segment));
      const bytes = await collect(keys === undefined ? stored : decryptStream(stored, { keys, name: identity }));
      if (bytes.toString('latin1', 0, MAGIC.length) === MAGIC)
        throw new KeyMissing('it is encrypted: set encryption.keySecretRef to the Secret with its key');
      return decodeSegment(identity, bytes);
    } catch (error) {
      throw this.#explain(segment, error);
    }
  }

  /**
   * Reads the segments in the given order, and the records of each from last to first. Throws as `readBlocks` does.
   * @param skip if given, gets the error for each segment that the keys do not fit. When encryption is turned on or
   * off, two archivers briefly store the same revisions in both ways.
   */
  async scan(
    segments: readonly Segment[],
    visit: (record: LogRecord) => void,
    skip?: (error: Unrestorable) => void,
  ): Promise<void> {
    const onError = (error: unknown): undefined => {
      if (skip === undefined || !(error instanceof Unrestorable)) throw error;
      skip(error);
    };
    const downloads: AsyncIterable<[Segment, Block[] | undefined]> = Readable.from(segments).map(
      async (segment: Segment) => [segment, await this.readBlocks(segment).catch(onError)],
      { concurrency: CONCURRENT_READS },
    );
    for await (const [segment, blocks] of downloads) {
      if (blocks === undefined) continue;
      try {
        forEachRecordBackwards(segment, blocks, visit);
      } catch (error) {
        throw this.#explain(segment, error);
      }
    }
  }

  /** The key of the marker that keeps restores from using a base snapshot. */
  rejectionKey(base: ArchiveObject): string {
    return `${this.key(base)}${REJECTED}`;
  }

  async remove(object: ArchiveObject): Promise<void> {
    await this.store.remove(this.key(object));
    if (!isBase(object)) return;
    await this.store.remove(this.rejectionKey(object));
    await this.store.remove(manifestKey(this.key(object)));
  }

  #explain(segment: Segment, error: unknown): unknown {
    const uri = this.store.uri(this.key(segment));
    if (error instanceof StoreError && error.reason === 'NotFound')
      return new ObjectUnusable(segment, `${uri} is missing`, false);
    if (error instanceof RangeError) return new ObjectUnusable(segment, `${uri} is damaged: ${error.message}`);
    if (error instanceof SealBroken)
      return new ObjectUnusable(segment, `${uri} is damaged: it was modified, truncated or renamed`);
    if (error instanceof KeyMissing) return new Unrestorable('SnapshotKeyMissing', `${uri}: ${error.message}`);
    if (error instanceof NotSealed) return new Unrestorable('SnapshotNotEncrypted', `${uri}: ${error.message}`);
    return error;
  }
}

/** Whether the error concerns one segment, which is damaged, gone or encrypted differently, rather than the store. */
export const isUnreadable = (error: unknown): error is ObjectUnusable | Unrestorable =>
  error instanceof ObjectUnusable || error instanceof Unrestorable;

export const isKeyMissing = (error: unknown): error is Unrestorable =>
  error instanceof Unrestorable && error.reason === 'SnapshotKeyMissing';
