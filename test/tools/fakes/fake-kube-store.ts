/**
 * The fake API server without its HTTP layer: objects, resource versions, history, finalizers, graceful deletion,
 * garbage collection and namespaces. A rejected request throws a {@link StatusError} with the status and reason that a real
 * server would return.
 */

import { randomUUID } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import jsonpatch from 'fast-json-patch';
import { LAST_SNAPSHOT_FINALIZER } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { apiVersionOf, type JsonPatchOperation, type Resource, resources } from '../../../runtime/ports/kube.ts';
import { applyFields, conflictsOf, type ListTypes, type Owners, takeFields } from './fake-kube-apply.ts';
import {
  copyJson,
  freezeJson,
  isObject,
  type Json,
  type JsonObject,
  listTypeAt,
  ownSchemas,
  pruneAndDefault,
  type Schema,
  validationErrors,
} from './fake-kube-schema.ts';

export type Meta = JsonObject & {
  name: string;
  namespace?: string;
  uid: string;
  resourceVersion: string;
  generation?: number;
  creationTimestamp: string;
  deletionTimestamp?: string;
  finalizers?: string[];
  labels?: Record<string, string>;
};
export type Obj = JsonObject & { apiVersion: string; kind: string; metadata: Meta };

export class StatusError extends Error {
  readonly status: number;
  readonly reason: string;
  readonly causes: { reason: string; message: string; field?: string }[];
  constructor(status: number, reason: string, message: string, causes: StatusError['causes'] = []) {
    super(message);
    this.status = status;
    this.reason = reason;
    this.causes = causes;
  }
}

export type Change = {
  version: bigint;
  resource: Resource;
  type: 'ADDED' | 'MODIFIED' | 'DELETED';
  object: Obj;
  /** The object before the change, or undefined for a new object. */
  before: Obj | undefined;
};

export type Key = { resource: Resource; namespace?: string | undefined; name: string };

export type DeleteRequest = {
  uid?: string | undefined;
  resourceVersion?: string | undefined;
  gracePeriodSeconds?: number | undefined;
  propagationPolicy?: string | undefined;
};

export type StoreOptions = {
  /** The clock for timestamps. Defaults to the system clock. */
  now?: () => number;
  /** `false` disables the simulated garbage collector, namespace controller and PVC protection. */
  garbageCollection?: boolean;
  /** Generates UIDs, for deterministic runs. Defaults to random UIDs. */
  generateUid?: () => string;
  /** With `false`, only server-side apply tracks field ownership, which makes the store three times faster. */
  ownedUpdates?: boolean;
};

type Entry = { resource: Resource; object: Obj; owners: Owners };

/** Kinds whose status can only be written through the status subresource. */
const withStatus = new Set([
  'etcdclusters',
  'etcddefragpolicies',
  'etcddefrags',
  'etcdmembers',
  'etcdpolicies',
  'etcdquorums',
  'etcdsnapshots',
  'etcdsnapshotschedules',
  'etcdusers',
  'jobs',
  'namespaces',
  'nodes',
  'persistentvolumeclaims',
  'persistentvolumes',
  'poddisruptionbudgets',
  'pods',
  'services',
]);

const PVC_PROTECTION = 'kubernetes.io/pvc-protection';

const ids = new WeakMap<Resource, string>();

/** Returns `group/version/plural`, memoized because every read and write needs it. */
export const idOf = (resource: Resource): string => {
  const known = ids.get(resource);
  if (known !== undefined) return known;
  const id = `${resource.group}/${resource.version}/${resource.plural}`;
  ids.set(resource, id);
  return id;
};

const groupResource = (resource: Resource): string =>
  resource.group === '' ? resource.plural : `${resource.plural}.${resource.group}`;

/** Applies a JSON patch (RFC 6902). A real API server returns the same message for every patch that it cannot apply. */
const patchJson = (object: JsonObject, operations: readonly JsonPatchOperation[]): JsonObject => {
  try {
    // The library mutates both arguments, so pass copies. It rejects paths that lead to a prototype.
    return jsonpatch.applyPatch(copyJson(object), structuredClone([...operations]), true).newDocument;
  } catch {
    throw new StatusError(422, 'Invalid', 'the server rejected our request due to an error in our request');
  }
};

/** A JSON merge patch (RFC 7396). */
const mergePatch = (target: Json | undefined, patch: Json): Json => {
  if (!isObject(patch)) return copyJson(patch);
  const result: JsonObject = isObject(target) ? { ...target } : {};
  for (const [name, value] of Object.entries(patch)) {
    if (value === null) delete result[name];
    else result[name] = mergePatch(result[name], value);
  }
  return result;
};

export type Write =
  | { kind: 'apply'; body: JsonObject; manager: string; force: boolean }
  | { kind: 'merge'; body: JsonObject; manager: string }
  | { kind: 'json'; body: readonly JsonPatchOperation[]; manager: string }
  | { kind: 'replace'; body: JsonObject; manager: string };

export type Store = {
  /** The resource version of the latest write. */
  readonly version: bigint;
  get(key: Key): Obj | undefined;
  list(resource: Resource, namespace?: string): Obj[];
  create(resource: Resource, body: JsonObject, manager: string, dryRun?: boolean): Obj;
  /**
   * Simulates admission control: `check` is called for each new object and may mutate it or throw a {@link StatusError}.
   */
  setAdmission(check: ((object: Obj) => void) | undefined): void;
  write(key: Key, write: Write, subresource?: string): { object: Obj; created: boolean };
  delete(key: Key, request?: DeleteRequest): Obj;
  /** Creates or replaces an object, including its status, without validation. */
  put(resource: Resource, body: JsonObject): Obj;
  /** Removes the object immediately, ignoring finalizers. */
  forceRemove(key: Key): void;
  /** The changes after `version`, or undefined if that version has been compacted. */
  since(version: bigint): Change[] | undefined;
  /** Discards the history, so that watches from an older version get 410 Gone. */
  compact(): void;
  onChange(listen: (change: Change) => void): () => void;
  ownersOf(key: Key): Owners | undefined;
};

/** Loaded only once, because a test process may create thousands of stores. */
let schemasOnce: Map<string, Schema> | undefined;

export const fakeKubeStore = (options: StoreOptions = {}): Store => {
  const now = options.now ?? Date.now;
  const generateUid = options.generateUid ?? randomUUID;
  schemasOnce ??= ownSchemas();
  const schemas = schemasOnce;
  const take: typeof takeFields = (...given) => {
    if (options.ownedUpdates !== false) takeFields(...given);
  };
  const entries = new Map<string, Entry>();
  /** Cache of the sorted objects of each kind, invalidated on change. Tests list far more often than they write. */
  const lists = new Map<string, readonly Obj[]>();
  const deletedUids = new Set<string>();
  const listeners = new Set<(change: Change) => void>();
  let admission: ((object: Obj) => void) | undefined;
  let history: Change[] = [];
  let compactedAt = 0n;
  let version = 100n;

  const stamp = (): string => new Date(Math.floor(now() / 1000) * 1000).toISOString().replace('.000Z', 'Z');
  const entryKey = (key: Key): string =>
    `${idOf(key.resource)}|${key.resource.namespaced ? (key.namespace ?? '') : ''}|${key.name}`;
  const schemaOf = (resource: Resource): Schema | undefined => schemas.get(idOf(resource));
  const typesOf =
    (resource: Resource): ListTypes =>
    (fields) =>
      listTypeAt(schemaOf(resource), fields);
  const keyOf = ({ resource, object }: Entry): Key => ({
    resource,
    namespace: object.metadata.namespace,
    name: object.metadata.name,
  });

  const publish = (change: Change): void => {
    history.push(change);
    for (const listen of listeners) listen(change);
  };

  const remove = (entry: Entry): void => {
    const key = keyOf(entry);
    entries.delete(entryKey(key));
    lists.delete(idOf(entry.resource));
    deletedUids.add(entry.object.metadata.uid);
    version += 1n;
    const metadata = { ...entry.object.metadata, resourceVersion: String(version) };
    const object = freezeJson({ ...entry.object, metadata });
    publish({ version, resource: entry.resource, type: 'DELETED', object, before: entry.object });
  };

  /**
   * Stores the object. A no-op write produces no new version and no event. Stored objects are frozen because readers
   * and later versions share them.
   */
  const commit = (entry: Entry | undefined, resource: Resource, written: Obj, owners: Owners): Obj => {
    const before = entry?.object;
    const next: Obj = { ...written, metadata: { ...written.metadata } };
    for (const field of ['labels', 'annotations', 'finalizers', 'ownerReferences'] as const) {
      const value = next.metadata[field];
      if (value !== undefined && Object.keys(value as JsonObject).length === 0) delete next.metadata[field];
    }
    if (before !== undefined && isDeepStrictEqual(before, next)) {
      if (entry !== undefined) entry.owners = owners;
      return before;
    }
    if (before !== undefined) {
      const { metadata: _m, status: _s, ...spec } = before;
      const { metadata: _n, status: _t, ...nextSpec } = next;
      if (before.metadata.generation !== undefined && !isDeepStrictEqual(spec, nextSpec)) {
        next.metadata.generation = before.metadata.generation + 1;
      }
    }
    version += 1n;
    next.metadata.resourceVersion = String(version);
    freezeJson(next);
    lists.delete(idOf(resource));
    entries.set(entryKey({ resource, namespace: next.metadata.namespace, name: next.metadata.name }), {
      resource,
      object: next,
      owners,
    });
    publish({ version, resource, type: before === undefined ? 'ADDED' : 'MODIFIED', object: next, before });
    const entryNow = entries.get(entryKey({ resource, namespace: next.metadata.namespace, name: next.metadata.name }));
    if (next.metadata.deletionTimestamp !== undefined && entryNow !== undefined && releasable(entryNow))
      remove(entryNow);
    return next;
  };

  /**
   * Whether a deleted object can be removed: it has no finalizers and is not a scheduled Pod waiting for its kubelet.
   */
  const releasable = ({ resource, object }: Entry): boolean => {
    if ((object.metadata.finalizers ?? []).length > 0) return false;
    if (resource.plural === 'namespaces') return false;
    const bound = resource.plural === 'pods' && isObject(object.spec ?? null) && (object.spec as JsonObject).nodeName;
    return !bound || object.metadata.deletionGracePeriodSeconds === 0;
  };

  const validate = (schema: Schema, resource: Resource, object: Obj): void => {
    const errors = validationErrors(schema, object);
    if (errors.length > 0) {
      throw new StatusError(
        422,
        'Invalid',
        `${object.kind}.${resource.group} "${object.metadata.name}" is invalid: ${errors.join(', ')}`,
        errors.map((message) => ({ reason: 'FieldValueInvalid', message })),
      );
    }
  };

  const admitNamespace = (resource: Resource, namespace: string | undefined, name: string): void => {
    if (!resource.namespaced) return;
    const namespaceEntry = entries.get(entryKey({ resource: resources.namespaces, name: namespace ?? '' }));
    if (namespaceEntry === undefined) throw new StatusError(404, 'NotFound', `namespaces "${namespace}" not found`);
    if (namespaceEntry.object.metadata.deletionTimestamp !== undefined) {
      throw new StatusError(
        403,
        'Forbidden',
        `${groupResource(resource)} "${name}" is forbidden: unable to create new content in namespace ${namespace} because it is being terminated`,
        [
          {
            reason: 'NamespaceTerminating',
            message: `namespace ${namespace} is being terminated`,
            field: 'metadata.namespace',
          },
        ],
      );
    }
  };

  const buildObject = (resource: Resource, body: JsonObject, trusted: boolean): Obj => {
    const sent = copyJson(body);
    const meta = (isObject(sent.metadata ?? null) ? sent.metadata : {}) as JsonObject;
    const name =
      typeof meta.name === 'string' ? meta.name : `${String(meta.generateName ?? '')}${randomUUID().slice(0, 5)}`;
    const object = {
      ...sent,
      apiVersion: apiVersionOf(resource),
      kind: resource.kind,
      metadata: {
        ...meta,
        name,
        uid: generateUid(),
        resourceVersion: '',
        creationTimestamp: stamp(),
      },
    } as Obj;
    if (!resource.namespaced) delete object.metadata.namespace;
    delete object.metadata.managedFields;
    if (!trusted) {
      delete object.metadata.deletionTimestamp;
      if (withStatus.has(resource.plural)) delete object.status;
      if (resource.plural === 'pods' || resource.plural === 'persistentvolumeclaims')
        object.status = { phase: 'Pending' };
      if (resource.plural === 'namespaces') object.status = { phase: 'Active' };
    }
    if (schemaOf(resource) !== undefined || isObject(object.spec ?? null)) object.metadata.generation = 1;
    if (resource.plural === 'persistentvolumeclaims' && options.garbageCollection !== false) {
      object.metadata.finalizers = [...new Set([...(object.metadata.finalizers ?? []), PVC_PROTECTION])];
    }
    return object;
  };

  const admit = (resource: Resource, object: Obj): Obj => {
    const schema = schemaOf(resource);
    if (schema === undefined) return object;
    const admitted = pruneAndDefault(schema, object);
    validate(schema, resource, admitted);
    return admitted;
  };

  const checkPreconditions = (key: Key, live: Obj, sent: JsonObject, subresource: string | undefined): void => {
    const meta = (isObject(sent.metadata ?? null) ? sent.metadata : {}) as JsonObject;
    if (meta.resourceVersion !== undefined && meta.resourceVersion !== live.metadata.resourceVersion) {
      throw new StatusError(
        409,
        'Conflict',
        `Operation cannot be fulfilled on ${groupResource(key.resource)} "${key.name}": the object has been modified; please apply your changes to the latest version and try again`,
      );
    }
    // A real server does not compare metadata on status writes to custom resources (observed with 1.35.4).
    if (subresource !== undefined && schemaOf(key.resource) !== undefined) return;
    if (meta.uid !== undefined && meta.uid !== live.metadata.uid) {
      const why = `Invalid value: "${String(meta.uid)}": field is immutable`;
      throw new StatusError(422, 'Invalid', `${live.kind} "${key.name}" is invalid: metadata.uid: ${why}`, [
        { reason: 'FieldValueInvalid', message: why, field: 'metadata.uid' },
      ]);
    }
  };

  const notFound = (key: Key): StatusError =>
    new StatusError(404, 'NotFound', `${groupResource(key.resource)} "${key.name}" not found`);

  /** Keeps only the changes that a write to this (sub)resource is allowed to make. */
  const restrict = (resource: Resource, live: Obj, next: Obj, subresource: string | undefined): Obj => {
    const { uid, name, creationTimestamp, resourceVersion } = live.metadata;
    if (subresource === 'status') return { ...live, ...omitUndefined({ status: next.status }) };
    const result: Obj = {
      ...next,
      apiVersion: live.apiVersion,
      kind: live.kind,
      metadata: { ...next.metadata, name, uid, creationTimestamp, resourceVersion },
    };
    delete result.metadata.managedFields;
    const metadata: JsonObject = result.metadata;
    for (const field of ['namespace', 'generation', 'deletionTimestamp', 'deletionGracePeriodSeconds']) {
      const value = live.metadata[field];
      if (value === undefined) delete metadata[field];
      else metadata[field] = value;
    }
    if (withStatus.has(resource.plural)) {
      if (live.status === undefined) delete result.status;
      else result.status = live.status;
    }
    const added = (result.metadata.finalizers ?? []).filter((f) => !(live.metadata.finalizers ?? []).includes(f));
    if (live.metadata.deletionTimestamp !== undefined && added.length > 0) {
      throw new StatusError(
        422,
        'Invalid',
        `metadata.finalizers: Forbidden: no new finalizers can be added if the object is being deleted, found new finalizers ${JSON.stringify(added)}`,
      );
    }
    return result;
  };

  const cloneOwners = (owners: Owners): Owners => new Map([...owners].map(([who, fields]) => [who, new Set(fields)]));

  const relevant = (resource: Resource, body: JsonObject, subresource: string | undefined): JsonObject => {
    if (subresource === 'status') return body.status === undefined ? {} : { status: body.status };
    if (!withStatus.has(resource.plural)) return body;
    const { status: _, ...rest } = body;
    return rest;
  };

  const write: Store['write'] = (key, request, subresource) => {
    const { resource } = key;
    const types = typesOf(resource);
    const who = `${request.manager}/${request.kind === 'apply' ? 'Apply' : 'Update'}${subresource === undefined ? '' : `/${subresource}`}`;
    const entry = entries.get(entryKey(key));
    if (entry === undefined) {
      if (request.kind !== 'apply' || subresource !== undefined) throw notFound(key);
      const uid = isObject(request.body.metadata ?? null) ? (request.body.metadata as JsonObject).uid : undefined;
      if (uid !== undefined) {
        throw new StatusError(
          409,
          'Conflict',
          `Operation cannot be fulfilled on ${groupResource(resource)} "${key.name}": uid mismatch: the provided object specified uid ${String(uid)}, and no existing object was found`,
        );
      }
      admitNamespace(resource, key.namespace, key.name);
      const built = buildObject(resource, request.body, false);
      if (key.namespace !== undefined && resource.namespaced) built.metadata.namespace = key.namespace;
      const object = admit(resource, built);
      const owners: Owners = new Map();
      applyFields({}, relevant(resource, copyJson(request.body), undefined), owners, who, types);
      const created = commit(undefined, resource, object, owners);
      sweep();
      return { object: created, created: true };
    }
    const live = entry.object;
    const owners = cloneOwners(entry.owners);
    let next: Obj;
    if (request.kind === 'apply') {
      checkPreconditions(key, live, request.body, subresource);
      const sent = relevant(resource, copyJson(request.body), subresource);
      const conflicts = request.force ? [] : conflictsOf(live, sent, owners, who, types);
      if (conflicts.length > 0) {
        throw new StatusError(
          409,
          'Conflict',
          `Apply failed with ${conflicts.length} conflict${conflicts.length === 1 ? '' : 's'}: ${conflicts.map((c) => `conflict with "${c.manager}": ${c.field}`).join(', ')}`,
          conflicts.map(({ manager, field }) => ({
            reason: 'FieldManagerConflict',
            message: `conflict with "${manager}"`,
            field,
          })),
        );
      }
      const merged = copyJson(live);
      applyFields(merged, sent, owners, who, types);
      next = restrict(resource, live, merged, subresource);
    } else {
      const changed =
        request.kind === 'json'
          ? patchJson(live, request.body)
          : request.kind === 'merge'
            ? (mergePatch(live, request.body) as JsonObject)
            : copyJson(request.body);
      checkPreconditions(key, live, changed, subresource);
      next = restrict(resource, live, changed as Obj, subresource);
      take(live, next, owners, who, types);
    }
    const object = commit(entry, resource, admit(resource, next), owners);
    sweep();
    return { object, created: false };
  };

  const markDeleted = (entry: Entry, request: DeleteRequest): Obj => {
    const { resource, object } = entry;
    const next = copyJson(object);
    const finalizers = new Set(next.metadata.finalizers ?? []);
    if (request.propagationPolicy === 'Foreground') finalizers.add('foregroundDeletion');
    if (request.propagationPolicy === 'Orphan') finalizers.add('orphan');
    if (finalizers.size > 0) next.metadata.finalizers = [...finalizers];
    next.metadata.deletionTimestamp ??= stamp();
    const isPod = resource.plural === 'pods';
    const grace = request.gracePeriodSeconds ?? next.metadata.deletionGracePeriodSeconds ?? (isPod ? 30 : 0);
    next.metadata.deletionGracePeriodSeconds = grace as number;
    if (resource.plural === 'namespaces') next.status = { phase: 'Terminating' };
    // If nothing blocks the deletion, the object is removed immediately and watches never see a deletionTimestamp.
    if (releasable({ ...entry, object: next })) {
      remove(entry);
      return next;
    }
    return commit(entry, resource, next, entry.owners);
  };

  /** Runs the simulated Kubernetes controllers after a change, until they converge. */
  const sweep = (): void => {
    if (options.garbageCollection === false) return;
    for (let changed = true; changed;) {
      changed = false;
      const before = version;
      for (const entry of [...entries.values()]) {
        const { resource, object } = entry;
        const { metadata } = object;
        const deleting = metadata.deletionTimestamp !== undefined;
        // Fast path: this runs after every write, and most writes delete nothing.
        if (!deleting && (deletedUids.size === 0 || metadata.ownerReferences === undefined)) continue;
        if (entries.get(entryKey(keyOf(entry))) !== entry) continue;
        if (!deleting) {
          const owners = (metadata.ownerReferences ?? []) as (JsonObject & { uid: string })[];
          const living = owners.filter(({ uid }) => !deletedUids.has(uid));
          if (living.length === owners.length) continue;
          if (living.length === 0) markDeleted(entry, {});
          else {
            const next = copyJson(object);
            next.metadata.ownerReferences = living;
            commit(entry, resource, next, entry.owners);
          }
          continue;
        }
        const finalizers = metadata.finalizers ?? [];
        const dependents = [...entries.values()].filter((other) =>
          ((other.object.metadata.ownerReferences ?? []) as { uid: string }[]).some(({ uid }) => uid === metadata.uid),
        );
        const release = (finalizer: string): void => {
          const next = copyJson(object);
          next.metadata.finalizers = finalizers.filter((name) => name !== finalizer);
          commit(entry, resource, next, entry.owners);
        };
        if (resource.plural === 'namespaces') {
          const inside = [...entries.values()].filter((other) => other.object.metadata.namespace === metadata.name);
          for (const other of inside) if (other.object.metadata.deletionTimestamp === undefined) markDeleted(other, {});
          if (inside.length === 0 && finalizers.length === 0) remove(entry);
        } else if (finalizers.includes('foregroundDeletion')) {
          // As the admission policy etcd-operator-last-snapshot does.
          if (finalizers.includes(LAST_SNAPSHOT_FINALIZER)) continue;
          for (const other of dependents) {
            if (other.object.metadata.deletionTimestamp !== undefined) continue;
            const owners = (other.object.metadata.ownerReferences ?? []) as (JsonObject & { uid: string })[];
            const solid = owners.filter(({ uid }) =>
              [...entries.values()].some(
                ({ object: { metadata: owner } }) =>
                  owner.uid === uid && owner.finalizers?.includes('foregroundDeletion') !== true,
              ),
            );
            // A dependent with another owner only loses the reference.
            if (solid.length === 0) markDeleted(other, { propagationPolicy: 'Foreground' });
            else {
              const next = copyJson(other.object);
              next.metadata.ownerReferences = solid;
              commit(other, other.resource, next, other.owners);
            }
          }
          const blocking = dependents.filter((other) =>
            ((other.object.metadata.ownerReferences ?? []) as { uid: string; blockOwnerDeletion?: boolean }[]).some(
              (owner) => owner.uid === metadata.uid && owner.blockOwnerDeletion === true,
            ),
          );
          if (blocking.every((other) => !entries.has(entryKey(keyOf(other))))) release('foregroundDeletion');
        } else if (finalizers.includes('orphan')) {
          for (const other of dependents) {
            const next = copyJson(other.object);
            next.metadata.ownerReferences = ((next.metadata.ownerReferences ?? []) as JsonObject[]).filter(
              ({ uid }) => uid !== metadata.uid,
            );
            commit(other, other.resource, next, other.owners);
          }
          release('orphan');
        } else if (resource.plural === 'persistentvolumeclaims' && finalizers.includes(PVC_PROTECTION)) {
          const used = [...entries.values()].some((other) => {
            if (other.resource.plural !== 'pods' || other.object.metadata.namespace !== metadata.namespace)
              return false;
            const phase = isObject(other.object.status ?? null) ? (other.object.status as JsonObject).phase : undefined;
            if (phase === 'Succeeded' || phase === 'Failed') return false;
            const volumes = ((other.object.spec as JsonObject | undefined)?.volumes ?? []) as JsonObject[];
            return volumes.some(
              ({ persistentVolumeClaim: pvc }) =>
                isObject(pvc ?? null) && (pvc as JsonObject).claimName === metadata.name,
            );
          });
          if (!used) release(PVC_PROTECTION);
        }
      }
      changed = version !== before;
    }
  };

  const sorted = (resource: Resource): readonly Obj[] => {
    const id = idOf(resource);
    const known = lists.get(id);
    if (known !== undefined) return known;
    const found = [...entries.values()]
      .filter((entry) => idOf(entry.resource) === id)
      .map(({ object }) => ({ object, place: `${object.metadata.namespace ?? ''}/${object.metadata.name}` }))
      .sort((a, b) => (a.place < b.place ? -1 : a.place > b.place ? 1 : 0))
      .map(({ object }) => object);
    lists.set(id, found);
    return found;
  };

  const store: Store = {
    get version() {
      return version;
    },

    get: (key) => entries.get(entryKey(key))?.object,

    list: (resource, namespace) =>
      sorted(resource).filter(({ metadata }) => namespace === undefined || metadata.namespace === namespace),

    setAdmission: (check) => {
      admission = check;
    },

    create: (resource, body, manager, dryRun = false) => {
      const built = buildObject(resource, body, false);
      const { name, namespace } = built.metadata;
      admitNamespace(resource, namespace, name);
      admission?.(built);
      const key = { resource, namespace, name };
      if (entries.has(entryKey(key))) {
        throw new StatusError(409, 'AlreadyExists', `${groupResource(resource)} "${name}" already exists`);
      }
      const object = admit(resource, built);
      if (dryRun) return object;
      const owners: Owners = new Map();
      take({}, object, owners, `${manager}/Update`, typesOf(resource));
      const created = commit(undefined, resource, object, owners);
      sweep();
      return created;
    },

    write,

    delete: (key, request = {}) => {
      const entry = entries.get(entryKey(key));
      if (entry === undefined) throw notFound(key);
      const { metadata } = entry.object;
      for (const [what, wanted, found] of [
        ['UID', request.uid, metadata.uid],
        ['ResourceVersion', request.resourceVersion, metadata.resourceVersion],
      ] as const) {
        if (wanted !== undefined && wanted !== found) {
          throw new StatusError(
            409,
            'Conflict',
            `Operation cannot be fulfilled on ${groupResource(key.resource)} "${key.name}": the ${what} in the precondition (${wanted}) does not match the ${what} in record (${found}). The object might have been deleted and then recreated`,
          );
        }
      }
      const object = markDeleted(entry, request);
      sweep();
      return object;
    },

    put: (resource, body) => {
      const object = buildObject(resource, body, true);
      const key = { resource, namespace: object.metadata.namespace, name: object.metadata.name };
      const entry = entries.get(entryKey(key));
      if (entry !== undefined) {
        const { uid, creationTimestamp, resourceVersion, generation } = entry.object.metadata;
        Object.assign(object.metadata, { uid, creationTimestamp, resourceVersion });
        if (generation !== undefined) object.metadata.generation = generation;
      }
      const owners = entry === undefined ? new Map() : cloneOwners(entry.owners);
      take(entry?.object ?? {}, object, owners, 'test/Update', typesOf(resource));
      const stored = commit(entry, resource, object, owners);
      sweep();
      return stored;
    },

    forceRemove: (key) => {
      const entry = entries.get(entryKey(key));
      if (entry !== undefined) remove(entry);
      sweep();
    },

    since: (from) => (from < compactedAt ? undefined : history.filter((change) => change.version > from)),

    compact: () => {
      // As in etcd, a watch cannot start at the compacted version itself.
      version += 1n;
      compactedAt = version;
      history = [];
    },

    onChange: (listen) => {
      listeners.add(listen);
      return () => listeners.delete(listen);
    },

    ownersOf: (key) => entries.get(entryKey(key))?.owners,
  };
  for (const name of ['default', 'kube-system'])
    store.put(resources.namespaces, { metadata: { name }, status: { phase: 'Active' } });
  return store;
};
