/**
 * Stores the latest known state of each object of one kind. Watch events, lists and write responses can arrive out of
 * order, but a stale one never overwrites a newer state or resurrects a deleted object.
 */

import type { Clock } from '../../ports/clock.ts';
import type { KubeObject, Stored } from '../../ports/kube.ts';
import { shareEqual } from './share-equal.ts';

export type ObjectKey = { readonly namespace: string; readonly name: string };

/**
 * `before` is undefined for a new object. `after` is undefined for one that was deleted or no longer matches the
 * selector.
 */
export type ChangeListener<T extends KubeObject> = (
  key: ObjectKey,
  before: Stored<T> | undefined,
  after: Stored<T> | undefined,
) => void;

export type ObjectStore<T extends KubeObject> = {
  get(namespace: string, name: string): Stored<T> | undefined;
  list(): Stored<T>[];
  byIndex(key: string): Stored<T>[];
  onChange(listener: ChangeListener<T>): () => void;
  /** Returns false if the store has a newer version, or if the object was deleted after this version. */
  put(object: Stored<T>): boolean;
  /** Records that the object did not exist at `version`. Returns false if it was not stored or a newer version is. */
  drop(object: Stored<T>, version: bigint): boolean;
  /** Replaces the contents with a full list. Returns the version of each changed object, keyed by UID. */
  replace(items: readonly Stored<T>[], listVersion: bigint): Map<string, bigint>;
};

type Entry<T extends KubeObject> = { object: Stored<T>; version: bigint; index: string | undefined };

/** Tombstone lifetime. No call takes longer, so a stale version of the object cannot arrive afterwards. */
const TOMBSTONE_MS = 600_000;

/**
 * Resource versions are compared numerically. Kubernetes 1.35 guarantees this for every kind (KEP-5504, "Comparable
 * Resource Version"), and older servers behave the same way. Without an ordering, a late write response could overwrite
 * a newer event.
 */
export const resourceVersionOf = (object: Stored<KubeObject>): bigint => BigInt(object.metadata.resourceVersion);

const idOf = (object: Stored<KubeObject>): string => `${object.metadata.namespace ?? ''}/${object.metadata.name}`;

/** Records deletions by UID, each with a version at which the object no longer existed. */
const createTombstones = (clock: Clock) => {
  const tombstones = new Map<string, { version: bigint; at: number }>();
  return {
    bury: (uid: string, version: bigint): void => {
      const buried = tombstones.get(uid);
      if (buried === undefined || buried.version < version) tombstones.set(uid, { version, at: clock.elapsed() });
    },
    /**
     * Whether the object was deleted after this version, in which case a late event or response must not resurrect it.
     */
    isBuried: (uid: string, version: bigint): boolean => {
      const buried = tombstones.get(uid);
      return buried !== undefined && version <= buried.version;
    },
    forgetOld: (): void => {
      const old = clock.elapsed() - TOMBSTONE_MS;
      for (const [uid, { at }] of tombstones) if (at < old) tombstones.delete(uid);
    },
  };
};

/** A secondary index on the key that `index` returns for each object. */
const createIndex = <T extends KubeObject>() => {
  const indexed = new Map<string, Map<string, Entry<T>>>();
  return {
    add: (id: string, entry: Entry<T>): void => {
      if (entry.index === undefined) return;
      const members = indexed.get(entry.index);
      if (members === undefined) indexed.set(entry.index, new Map([[id, entry]]));
      else members.set(id, entry);
    },
    remove: (id: string, entry: Entry<T>): void => {
      if (entry.index === undefined) return;
      const members = indexed.get(entry.index);
      members?.delete(id);
      if (members?.size === 0) indexed.delete(entry.index);
    },
    at: (key: string): Iterable<Entry<T>> => indexed.get(key)?.values() ?? [],
  };
};

export const createObjectStore = <T extends KubeObject>(
  clock: Clock,
  indexOf: ((object: Stored<T>) => string | undefined) | undefined,
  onListenerError: (error: unknown) => void,
): ObjectStore<T> => {
  const entries = new Map<string, Entry<T>>();
  const index = createIndex<T>();
  const tombstones = createTombstones(clock);
  const listeners = new Set<ChangeListener<T>>();
  let latestID = '';

  const emit = (object: Stored<T>, before: Stored<T> | undefined, after: Stored<T> | undefined): void => {
    const key = { namespace: object.metadata.namespace ?? '', name: object.metadata.name };
    for (const listener of listeners) {
      try {
        listener(key, before, after);
      } catch (error) {
        onListenerError(error);
      }
    }
  };

  const drop = (object: Stored<T>, version: bigint): boolean => {
    const id = idOf(object);
    const entry = entries.get(id);
    // The object was written after this deletion, or after the list that omits it. A later event will report its state.
    if (entry?.object.metadata.uid === object.metadata.uid && version < entry.version) return false;
    tombstones.bury(object.metadata.uid, version);
    if (entry === undefined || entry.object.metadata.uid !== object.metadata.uid) return false;
    entries.delete(id);
    index.remove(id, entry);
    emit(object, entry.object, undefined);
    return true;
  };

  const put = (object: Stored<T>): boolean => {
    const { uid } = object.metadata;
    const version = resourceVersionOf(object);
    if (tombstones.isBuried(uid, version)) return false;
    const id = idOf(object);
    const entry = entries.get(id);
    if (entry !== undefined && version <= entry.version) return false;
    // A different UID under the same name means that the old object was deleted, although no event has reported it yet.
    if (entry !== undefined && entry.object.metadata.uid !== uid) drop(entry.object, version);
    const before = entries.get(id);
    if (before !== undefined) index.remove(id, before);
    // An object mostly repeats its last version, or its predecessor in a list, which tends to be from the same cluster.
    shareEqual(object, (before ?? entries.get(latestID))?.object);
    latestID = id;
    const next: Entry<T> = { object, version, index: indexOf?.(object) };
    entries.set(id, next);
    index.add(id, next);
    emit(object, before?.object, object);
    return true;
  };

  return {
    get: (namespace, name) => entries.get(`${namespace}/${name}`)?.object,
    list: () => Array.from(entries.values(), (entry) => entry.object),
    byIndex: (key) => [...index.at(key)].map((entry) => entry.object),
    onChange: (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    put,
    drop,
    replace: (items, listVersion) => {
      const changed = new Map<string, bigint>();
      const present = new Set<string>();
      for (const item of items) {
        present.add(item.metadata.uid);
        if (put(item)) changed.set(item.metadata.uid, resourceVersionOf(item));
      }
      for (const { object } of [...entries.values()]) {
        if (present.has(object.metadata.uid)) continue;
        if (drop(object, listVersion)) changed.set(object.metadata.uid, listVersion);
      }
      tombstones.forgetOld();
      return changed;
    },
  };
};
