/**
 * A simplified server-side apply with per-field ownership. A field is identified by a path of names and list keys, and
 * can have several managers. When a manager stops sending a field that it owned, the field is removed unless another
 * manager also owns it.
 */
import { isDeepStrictEqual } from 'node:util';
import { copyJson, isObject, type Json, type JsonObject, type ListType } from './fake-kube-schema.ts';

/** One path segment: a field name, the keys of a list item, or a value in a set. */
type Step = string | { key: JsonObject } | { value: Json };
type Path = Step[];

export type ListTypes = (fields: readonly string[]) => ListType;
/** The paths that each manager owns, as JSON. */
export type Owners = Map<string, Set<string>>;

const names = (path: Path): string[] => path.filter((step) => typeof step === 'string');

/** `protocol` is a list key of ports, but is usually omitted and defaults to TCP. */
const keyField = (item: JsonObject, name: string): Json => item[name] ?? (name === 'protocol' ? 'TCP' : null);

const keyOf = (item: JsonObject, keys: readonly string[]): JsonObject =>
  Object.fromEntries(keys.map((name) => [name, keyField(item, name)]));

/** Kubernetes allows only scalars as list keys. */
const itemAt = (list: Json[], key: JsonObject): number => {
  const keys = Object.keys(key);
  return list.findIndex((item) => isObject(item) && keys.every((name) => keyField(item, name) === key[name]));
};

/** Kubernetes replaces the selector of a Service, a PodDisruptionBudget or a NetworkPolicy as a whole. */
const isAtomic = (path: Path): boolean =>
  path.length === 2 && path[0] === 'spec' && (path[1] === 'selector' || path[1] === 'podSelector');

/**
 * The paths of all leaf fields. Items of keyed lists are included, so that an item without fields still has an owner.
 */
const leaves = (value: Json, types: ListTypes, path: Path = []): Path[] => {
  if (isObject(value) && !isAtomic(path)) {
    const fields = Object.entries(value);
    if (fields.length === 0) return path.length === 0 ? [] : [path];
    return fields.flatMap(([name, child]) => leaves(child, types, [...path, name]));
  }
  if (Array.isArray(value)) {
    const type = types(names(path));
    if (type.kind === 'set') return value.map((item) => [...path, { value: item }]);
    if (type.kind === 'map' && value.every(isObject)) {
      return value.flatMap((item) => {
        const at: Path = [...path, { key: keyOf(item, type.keys) }];
        return [at, ...leaves(item, types, at)];
      });
    }
  }
  return [path];
};

/** Identifying and server-populated fields, which have no owner. */
const unowned = new Set(
  ['name', 'namespace', 'uid', 'resourceVersion', 'generation', 'creationTimestamp', 'deletionTimestamp'].concat(
    'deletionGracePeriodSeconds',
    'managedFields',
  ),
);

export const fieldsOf = (object: JsonObject, types: ListTypes): Set<string> => {
  const found = new Set<string>();
  for (const path of leaves(object, types)) {
    if (path[0] === 'apiVersion' || path[0] === 'kind') continue;
    if (path[0] === 'metadata' && (path.length === 1 || unowned.has(path[1] as string))) continue;
    found.add(JSON.stringify(path));
  }
  return found;
};

const valueAt = (object: Json, path: Path): Json | undefined => {
  let at: Json | undefined = object;
  for (const step of path) {
    if (typeof step === 'string') at = isObject(at) ? at[step] : undefined;
    else if (!Array.isArray(at)) return undefined;
    else if ('key' in step) at = at[itemAt(at, step.key)];
    else at = at.find((item) => isDeepStrictEqual(item, step.value));
    if (at === undefined) return undefined;
  }
  return at;
};

const removeAt = (object: Json, path: Path): void => {
  const parent = valueAt(object, path.slice(0, -1));
  const last = path.at(-1);
  if (typeof last === 'string') {
    if (isObject(parent)) delete parent[last];
  } else if (last !== undefined && Array.isArray(parent)) {
    const index =
      'key' in last ? itemAt(parent, last.key) : parent.findIndex((item) => isDeepStrictEqual(item, last.value));
    if (index >= 0) parent.splice(index, 1);
  }
};

/** Removes an object that has become empty, unless a manager owns it as an empty object. */
const removeEmptied = (live: JsonObject, path: Path, allOwned: readonly Path[]): void => {
  const value = path.length > 0 && typeof path.at(-1) === 'string' ? valueAt(live, path) : undefined;
  if (!isObject(value) || Object.keys(value).length > 0) return;
  if (allOwned.some((owned) => startsWith(owned, path))) return;
  removeAt(live, path);
  removeEmptied(live, path.slice(0, -1), allOwned);
};

const merge = (live: Json | undefined, sent: Json, types: ListTypes, path: Path): Json => {
  if (isObject(sent) && !isAtomic(path)) {
    const into: JsonObject = isObject(live) ? live : {};
    for (const [name, child] of Object.entries(sent)) into[name] = merge(into[name], child, types, [...path, name]);
    return into;
  }
  if (Array.isArray(sent) && Array.isArray(live)) {
    const type = types(names(path));
    if (type.kind === 'set') {
      for (const item of sent) if (!live.some((there) => isDeepStrictEqual(there, item))) live.push(item);
      return live;
    }
    if (type.kind === 'map' && sent.every(isObject)) {
      for (const item of sent) {
        const key = keyOf(item, type.keys);
        const index = itemAt(live, key);
        if (index >= 0) live[index] = merge(live[index], item, types, [...path, { key }]);
        else live.push(copyJson(item));
      }
      return live;
    }
  }
  return copyJson(sent);
};

const startsWith = (path: Path, prefix: Path): boolean =>
  path.length >= prefix.length && prefix.every((step, n) => isDeepStrictEqual(step, path[n]));

/** The fields of `sent` that differ from the live value and are owned by another manager. */
export const conflictsOf = (
  live: JsonObject,
  sent: JsonObject,
  owners: Owners,
  manager: string,
  types: ListTypes,
  fields: ReadonlySet<string> = fieldsOf(sent, types),
): { manager: string; field: string }[] => {
  const others = [...owners].filter(([other]) => other !== manager);
  return [...fields].flatMap((field) => {
    // Few fields have another owner, and that is much cheaper to find out than whether they differ.
    const rivals = others.filter(([, theirs]) => theirs.has(field));
    if (rivals.length === 0) return [];
    const path = JSON.parse(field) as Path;
    if (typeof path.at(-1) !== 'string') return [];
    if (isDeepStrictEqual(valueAt(live, path), valueAt(sent, path))) return [];
    return rivals.map(([other]) => ({ manager: other, field: `.${names(path).join('.')}` }));
  });
};

/** Merges `sent` into `live` in place. The manager takes ownership of all sent fields, even from other managers. */
export const applyFields = (
  live: JsonObject,
  sent: JsonObject,
  owners: Owners,
  manager: string,
  types: ListTypes,
): void => {
  const fields = fieldsOf(sent, types);
  const before = owners.get(manager) ?? new Set<string>();
  for (const { manager: other } of conflictsOf(live, sent, owners, manager, types, fields)) {
    const theirs = owners.get(other);
    for (const field of fields) {
      const path = JSON.parse(field) as Path;
      if (!isDeepStrictEqual(valueAt(live, path), valueAt(sent, path))) theirs?.delete(field);
    }
  }
  merge(live, sent, types, []);
  owners.set(manager, fields);
  const dropped = [...before].filter((field) => !fields.has(field)).map((field) => JSON.parse(field) as Path);
  if (dropped.length === 0) return;
  const allOwned = [...owners.values()].flatMap((theirs) => [...theirs].map((field) => JSON.parse(field) as Path));
  // Remove whole items before their fields, because items are looked up by their key fields. Remaining items keep those
  // fields.
  for (const path of dropped.sort((a, b) => a.length - b.length)) {
    const [item, last] = path.slice(-2);
    if (typeof item === 'object' && 'key' in item && typeof last === 'string' && last in item.key) continue;
    if (allOwned.some((owned) => startsWith(owned, path))) continue;
    removeAt(live, path);
    removeEmptied(live, path.slice(0, -1), allOwned);
  }
};

/**
 * Updates ownership after a write other than an apply: the manager owns the fields it changed, and removed fields have
 * no owner.
 */
export const takeFields = (
  before: JsonObject,
  after: JsonObject,
  owners: Owners,
  manager: string,
  types: ListTypes,
): void => {
  const old = fieldsOf(before, types);
  const now = fieldsOf(after, types);
  const own = owners.get(manager) ?? new Set<string>();
  for (const field of now) {
    const path = JSON.parse(field) as Path;
    if (old.has(field) && isDeepStrictEqual(valueAt(before, path), valueAt(after, path))) continue;
    for (const theirs of owners.values()) theirs.delete(field);
    own.add(field);
  }
  owners.set(manager, own);
  for (const theirs of owners.values()) for (const field of theirs) if (!now.has(field)) theirs.delete(field);
};
