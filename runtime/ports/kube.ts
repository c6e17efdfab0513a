/**
 * The Kubernetes port: all calls that the runtime makes to the API server, with plain JSON objects.
 *
 * This file has only types, tables and errors, and uses no network. The controllers, the fake server and the real client all
 * depend on it, and not on each other.
 */
import type { Job } from 'kubernetes-types/batch/v1.js';
import type { Lease } from 'kubernetes-types/coordination/v1.js';
import type {
  ConfigMap,
  Event,
  Namespace,
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  Secret,
  Service,
} from 'kubernetes-types/core/v1.js';
import type { EndpointSlice } from 'kubernetes-types/discovery/v1.js';
import type { ObjectMeta } from 'kubernetes-types/meta/v1.js';
import type { PodDisruptionBudget } from 'kubernetes-types/policy/v1.js';
import type { StorageClass } from 'kubernetes-types/storage/v1.js';
import type { EtcdCluster } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdDefrag } from '../../api/generated/etcddefrag.gen.ts';
import type { EtcdDefragPolicy } from '../../api/generated/etcddefragpolicy.gen.ts';
import type { EtcdMember } from '../../api/generated/etcdmember.gen.ts';
import type { EtcdPolicy } from '../../api/generated/etcdpolicy.gen.ts';
import type { EtcdQuorum } from '../../api/generated/etcdquorum.gen.ts';
import type { EtcdRestore } from '../../api/generated/etcdrestore.gen.ts';
import type { EtcdSnapshot } from '../../api/generated/etcdsnapshot.gen.ts';
import type { EtcdSnapshotSchedule } from '../../api/generated/etcdsnapshotschedule.gen.ts';
import { GROUP, VERSION } from '../../api/names.ts';

/** The fields that all Kubernetes objects have. */
export type KubeObject = { apiVersion?: string; kind?: string; metadata?: ObjectMeta };

/** An object from the API server. It always has a name, a UID and a resource version. */
export type Stored<T extends KubeObject> = T & {
  metadata: ObjectMeta & { name: string; uid: string; resourceVersion: string };
};

/** The fields that one field manager applies, which may be any part of the object. `undefined` is not sent. */
export type Applied<T> = T extends readonly unknown[]
  ? T
  : T extends object
    ? { [K in keyof T]?: Applied<T[K]> | undefined }
    : T;

/** One kind of object, and the path under which the API server serves it. `T` is only for the type checker. */
export type Resource<T extends KubeObject = KubeObject> = {
  /** Empty for the core group. */
  readonly group: string;
  readonly version: string;
  readonly plural: string;
  readonly kind: string;
  readonly namespaced: boolean;
  readonly shape?: T;
};

const resource = <T extends KubeObject>(
  group: string,
  version: string,
  plural: string,
  kind: string,
  scope: 'Namespaced' | 'Cluster' = 'Namespaced',
): Resource<T> => ({ group, version, plural, kind, namespaced: scope === 'Namespaced' });

/** Every kind that the runtime uses, and ConfigMaps, which only the contract tests use. */
export const resources = {
  certificates: resource('cert-manager.io', 'v1', 'certificates', 'Certificate'),
  configmaps: resource<ConfigMap>('', 'v1', 'configmaps', 'ConfigMap'),
  endpointslices: resource<EndpointSlice>('discovery.k8s.io', 'v1', 'endpointslices', 'EndpointSlice'),
  etcdclusters: resource<EtcdCluster>(GROUP, VERSION, 'etcdclusters', 'EtcdCluster'),
  etcddefrags: resource<EtcdDefrag>(GROUP, VERSION, 'etcddefrags', 'EtcdDefrag'),
  etcddefragpolicies: resource<EtcdDefragPolicy>(GROUP, VERSION, 'etcddefragpolicies', 'EtcdDefragPolicy'),
  etcdmembers: resource<EtcdMember>(GROUP, VERSION, 'etcdmembers', 'EtcdMember'),
  etcdpolicies: resource<EtcdPolicy>(GROUP, VERSION, 'etcdpolicies', 'EtcdPolicy', 'Cluster'),
  etcdquorums: resource<EtcdQuorum>(GROUP, VERSION, 'etcdquorums', 'EtcdQuorum'),
  etcdrestores: resource<EtcdRestore>(GROUP, VERSION, 'etcdrestores', 'EtcdRestore'),
  etcdsnapshots: resource<EtcdSnapshot>(GROUP, VERSION, 'etcdsnapshots', 'EtcdSnapshot'),
  etcdsnapshotschedules: resource<EtcdSnapshotSchedule>(
    GROUP,
    VERSION,
    'etcdsnapshotschedules',
    'EtcdSnapshotSchedule',
  ),
  events: resource<Event>('', 'v1', 'events', 'Event'),
  jobs: resource<Job>('batch', 'v1', 'jobs', 'Job'),
  leases: resource<Lease>('coordination.k8s.io', 'v1', 'leases', 'Lease'),
  namespaces: resource<Namespace>('', 'v1', 'namespaces', 'Namespace', 'Cluster'),
  nodes: resource<Node>('', 'v1', 'nodes', 'Node', 'Cluster'),
  persistentvolumeclaims: resource<PersistentVolumeClaim>('', 'v1', 'persistentvolumeclaims', 'PersistentVolumeClaim'),
  persistentvolumes: resource<PersistentVolume>('', 'v1', 'persistentvolumes', 'PersistentVolume', 'Cluster'),
  poddisruptionbudgets: resource<PodDisruptionBudget>('policy', 'v1', 'poddisruptionbudgets', 'PodDisruptionBudget'),
  pods: resource<Pod>('', 'v1', 'pods', 'Pod'),
  secrets: resource<Secret>('', 'v1', 'secrets', 'Secret'),
  services: resource<Service>('', 'v1', 'services', 'Service'),
  storageclasses: resource<StorageClass>('storage.k8s.io', 'v1', 'storageclasses', 'StorageClass', 'Cluster'),
} as const;

/** `v1` for the core group, `group/version` otherwise. */
export const apiVersionOf = (of: Resource): string => (of.group === '' ? of.version : `${of.group}/${of.version}`);

/** One object by name. `namespace` is required for a namespaced resource and ignored for others. */
export type Ref<T extends KubeObject = KubeObject> = {
  readonly resource: Resource<T>;
  readonly namespace?: string;
  readonly name: string;
};

export type CallOptions = {
  /** Aborting it ends the call with a fault of reason `Cancelled`. */
  signal?: AbortSignal | undefined;
  /** Milliseconds for the whole call with its body; 10 000 if absent. So every call ends. */
  deadlineMs?: number | undefined;
};

export type ListOptions = CallOptions & {
  /** Absent: every namespace. */
  namespace?: string | undefined;
  labelSelector?: string | undefined;
  fieldSelector?: string | undefined;
  /** `0` accepts any state from the server's cache, which may be old. If absent, the server returns the newest state. */
  resourceVersion?: string | undefined;
  /** Objects per page; 500 if absent. All pages are always read, and each has its own deadline. */
  limit?: number | undefined;
};

export type WatchOptions = {
  namespace?: string | undefined;
  labelSelector?: string | undefined;
  fieldSelector?: string | undefined;
  /** The watch begins after this version, which comes from a list or an earlier event. */
  resourceVersion: string;
  /** The server ends the stream cleanly after this many seconds. */
  timeoutSeconds: number;
  /** After this time without a byte, the stream fails with `Timeout`. A dead connection is not reported in any other way. */
  idleTimeoutMs: number;
  signal: AbortSignal;
  /** Set this if many watches run at the same time and each brings little. */
  sharesConnection?: boolean | undefined;
  /** Called once when the server has begun the stream, and for every chunk of it. */
  onBytes?: (() => void) | undefined;
};

/** A `BOOKMARK` has only a resource version. It means that the server has sent all changes up to that version. */
export type WatchEvent<T extends KubeObject> =
  | { type: 'ADDED' | 'MODIFIED' | 'DELETED'; object: Stored<T> }
  | { type: 'BOOKMARK'; resourceVersion: string };

export type ApplyOptions = CallOptions & {
  /** The owner of the applied fields. The server removes a field if its owner does not send it any more. */
  fieldManager: string;
  /** Takes over fields of other managers. Without this, the call fails with `FieldConflict` for them. */
  force?: boolean | undefined;
  /** `status`, `scale`…: applies to that part only. */
  subresource?: string | undefined;
};

export type PatchOptions = CallOptions & { subresource?: string | undefined; fieldManager?: string | undefined };

export type CreateOptions = CallOptions & { fieldManager?: string | undefined };

export type DeleteOptions = CallOptions & {
  /** The server refuses (`conflict`) if the object with this name has another UID. */
  uid?: string | undefined;
  /** The server refuses (`conflict`) if the object has changed since this version. */
  resourceVersion?: string | undefined;
  gracePeriodSeconds?: number | undefined;
  propagationPolicy?: 'Background' | 'Foreground' | 'Orphan' | undefined;
};

/** One operation of RFC 6902. If a `test` fails, for example of `/metadata/resourceVersion`, none of the operations is done. */
export type JsonPatchOperation =
  | { op: 'add' | 'replace' | 'test'; path: string; value: unknown }
  | { op: 'remove'; path: string }
  | { op: 'move' | 'copy'; from: string; path: string };

/** Every method throws {@link KubeError} and nothing else. */
export type Kube = {
  /** Returns undefined if the object does not exist. It always reads the newest state. */
  get<T extends KubeObject>(ref: Ref<T>, options?: CallOptions): Promise<Stored<T> | undefined>;

  /** Returns all objects that match, from all pages. It adds apiVersion and kind to each, which the server leaves out of lists. */
  list<T extends KubeObject>(
    resource: Resource<T>,
    options?: ListOptions,
  ): Promise<{ items: Stored<T>[]; resourceVersion: string }>;

  /** Fails with `AlreadyExists` if the name is taken, and with `NamespaceTerminating` if the namespace is being deleted. */
  create<T extends KubeObject>(resource: Resource<T>, object: NoInfer<T>, options?: CreateOptions): Promise<Stored<T>>;

  /** Fails as `create` would, but stores nothing. Returns the object as admission has changed it, without a resource version. */
  dryRunCreate<T extends KubeObject>(resource: Resource<T>, object: NoInfer<T>, options?: CallOptions): Promise<T>;

  /**
   * Server-side apply of exactly the fields in `object`, which must name itself (`metadata.name`, `metadata.namespace`).
   *
   * Set `metadata.uid` if the object must exist already. If it was deleted a moment ago, the server then answers `Conflict`. Without
   * the UID it would create a new object with only these fields. `metadata.resourceVersion`, if set, must match too.
   *
   * For the status of a custom resource, the server ignores the UID and writes to the object that has the name now. Only the
   * resource version protects against that. The call then also fails with `Conflict`, but after the wrong write.
   */
  apply<T extends KubeObject>(
    resource: Resource<T>,
    object: Applied<NoInfer<T>> & KubeObject,
    options: ApplyOptions,
  ): Promise<Stored<T>>;

  /**
   * JSON merge patch (RFC 7396): null removes a field, and arrays are replaced. If the patch has `metadata.uid` or
   * `metadata.resourceVersion` and they do not match, the call fails with `Conflict`. For the status of a custom resource only the
   * resource version protects, see {@link Kube.apply}.
   */
  mergePatch<T extends KubeObject>(
    ref: Ref<T>,
    patch: Record<string, unknown>,
    options?: PatchOptions,
  ): Promise<Stored<T>>;

  /** JSON patch (RFC 6902): the server does all operations or none. After a failed `test` the call fails with `Invalid`. */
  jsonPatch<T extends KubeObject>(
    ref: Ref<T>,
    operations: readonly JsonPatchOperation[],
    options?: PatchOptions,
  ): Promise<Stored<T>>;

  /**
   * `deleted`: the server has accepted the request. The object may still exist until its finalizers and its grace period end.
   * `absent`: the object does not exist. `conflict`: the UID or the resource version in the options did not match, and nothing was
   * deleted.
   */
  delete(ref: Ref, options?: DeleteOptions): Promise<'deleted' | 'absent' | 'conflict'>;

  /**
   * Yields all changes after `resourceVersion`, and bookmarks. Ends if the server ends the stream normally. Otherwise it throws:
   * `Gone` (list again), `Malformed` (a line could not be read, so a change is lost: list again), `Timeout` (no bytes came),
   * `Unavailable` (the connection broke) or `Cancelled`.
   */
  watch<T extends KubeObject>(resource: Resource<T>, options: WatchOptions): AsyncIterable<WatchEvent<T>>;
};

/** `soon`: read again and try at once. `backoff`: wait longer before each try. `never`: the same call would fail again. */
export type KubeRetry = 'soon' | 'backoff' | 'never';

/** The contents of a Kubernetes Event, for users who cannot read the runtime's log. */
export type EventNote = {
  type: 'Normal' | 'Warning';
  /** One word in UpperCamelCase. Conditions, log and metrics use the same. */
  reason: string;
  /** What has happened and what to do. It is cut after 1024 characters, and must never contain a secret. */
  message: string;
  /** One word for what the runtime did or tried. */
  action?: string | undefined;
  /** The Event is written even if the object has reached its limit. For events that happen only once. */
  essential?: boolean | undefined;
  annotations?: Readonly<Record<string, string>> | undefined;
};

export type KubeEvents = {
  /** Never throws and never waits. An Event that cannot be written is dropped. `about` needs kind, name and uid. */
  record(about: KubeObject, note: EventNote): void;
};

/** Every reason a {@link KubeError} can have, with when to try again. */
export const kubeFaultRetry = {
  /** The object or its namespace does not exist. */
  NotFound: 'soon',
  /**
   * The API server does not know the kind, because its CRD is missing or the server has just started. Its objects may still exist.
   * If this counted as `NotFound`, every claim would seem to be deleted.
   */
  NotServed: 'backoff',
  /** Create: the name is taken. */
  AlreadyExists: 'soon',
  /** A resource version or uid did not match: read again and decide again. */
  Conflict: 'soon',
  /** Apply without `force`: another manager owns a field. */
  FieldConflict: 'never',
  /** The server understood the object and refuses it: schema, CEL, immutable field, failed JSON-patch test. */
  Invalid: 'never',
  /** The request itself is wrong. */
  BadRequest: 'never',
  /** RBAC, a quota or an admission webhook refuses. A person may grant the permission or raise the quota later. */
  Forbidden: 'backoff',
  /** Create: the namespace is being deleted. */
  NamespaceTerminating: 'never',
  /** The credentials are read again before the next call. */
  Unauthorized: 'backoff',
  TooManyRequests: 'backoff',
  /** The resource version is too old to watch or to page from. */
  Gone: 'soon',
  /** The deadline passed or the stream fell silent. A write may have happened. */
  Timeout: 'backoff',
  /** No connection, a broken one, or a 5xx answer. A write may have happened. */
  Unavailable: 'backoff',
  /** The answer could not be read. A write may have happened. */
  Malformed: 'backoff',
  /** The caller's signal was aborted. A write may have happened. */
  Cancelled: 'never',
  /** A bug, or a status this table does not know. */
  Unknown: 'backoff',
} as const satisfies Record<string, KubeRetry>;

export type KubeErrorReason = keyof typeof kubeFaultRetry;

export type KubeErrorDetail = {
  /** HTTP status, if there was an answer. */
  status?: number | undefined;
  /** How many milliseconds the server asks to wait (`Retry-After`). */
  retryAfterMs?: number | undefined;
  cause?: unknown;
};

/** The only error of this port. Its message is one line with the verb, kind, namespace/name, reason and the server's message. */
export class KubeError extends Error {
  override readonly name = 'KubeError';
  readonly reason: KubeErrorReason;
  readonly retry: KubeRetry;
  readonly status: number | undefined;
  readonly retryAfterMs: number | undefined;

  constructor(reason: KubeErrorReason, message: string, detail: KubeErrorDetail = {}) {
    super(message, detail.cause === undefined ? undefined : { cause: detail.cause });
    this.reason = reason;
    this.retry = kubeFaultRetry[reason];
    this.status = detail.status;
    this.retryAfterMs = detail.retryAfterMs;
  }

  /**
   * - a `KubeError` stays itself
   * - an `AbortError` becomes `Cancelled`, a `TimeoutError` becomes `Timeout`
   * - an error with a system code (ECONNRESET…) or a TLS code becomes `Unavailable`
   * - a `SyntaxError` becomes `Malformed`, without its message
   * - anything else becomes `Unknown`
   *
   * The message begins with `doing`, which names the call that failed.
   */
  static from(error: unknown, doing = 'Kubernetes call'): KubeError {
    if (error instanceof KubeError) return error;
    if (!(error instanceof Error)) return new KubeError('Unknown', `${doing}: ${String(error)}`, { cause: error });
    const reason: KubeErrorReason =
      error.name === 'AbortError'
        ? 'Cancelled'
        : error.name === 'TimeoutError'
          ? 'Timeout'
          : error instanceof SyntaxError
            ? 'Malformed'
            : 'code' in error && typeof error.code === 'string'
              ? 'Unavailable'
              : 'Unknown';
    // The parser's message quotes the text, which may be a Secret. So neither that message nor the error is passed on.
    if (reason === 'Malformed') return new KubeError(reason, `${doing}: ${reason}: not JSON`);
    const words = error.message.replaceAll(/\s+/g, ' ').slice(0, 500);
    return new KubeError(reason, `${doing}: ${reason}: ${words}`, { cause: error });
  }
}

/** True if `error` is a KubeFault with one of these reasons, or with any reason if none is given. */
export const isKubeError = (error: unknown, ...reasons: KubeErrorReason[]): error is KubeError =>
  error instanceof KubeError && (reasons.length === 0 || reasons.includes(error.reason));

export const REFUSALS = ['Invalid', 'Forbidden', 'BadRequest'] as const;

/**
 * Whether the API server has certainly not stored the object, and will refuse it again until someone acts. That includes an admission
 * webhook that fails closed and is down, which differs from other internal errors only by its message.
 */
export const isRejection = (error: unknown): error is KubeError =>
  isKubeError(error, ...REFUSALS) ||
  (isKubeError(error, 'Unavailable') && error.message.includes('failed calling webhook'));
