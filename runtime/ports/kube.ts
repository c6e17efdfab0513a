/**
 * The Kubernetes port, which defines every request that the controller sends to the API server, using plain JSON
 * objects.
 *
 * This file contains only types, tables and errors and does no I/O. The controllers, the fake API server and the real
 * client depend on it rather than on each other.
 */

import type { StatefulSet } from 'kubernetes-types/apps/v1.js';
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
import type { EtcdUser } from '../../api/generated/etcduser.gen.ts';
import { GROUP, VERSION } from '../../api/names.ts';

/** The fields that all Kubernetes objects have. */
export type KubeObject = { apiVersion?: string; kind?: string; metadata?: ObjectMeta };

/** An object returned by the API server, which always has a name, UID and resource version. */
export type Stored<T extends KubeObject> = T & {
  metadata: ObjectMeta & { name: string; uid: string; resourceVersion: string };
};

/** An apply configuration: any subset of the object's fields. Undefined fields are not sent. */
export type Applied<T> = T extends readonly unknown[]
  ? T
  : T extends object
    ? { [K in keyof T]?: Applied<T[K]> | undefined }
    : T;

/** A resource type and its API path. `T` exists only for the type checker. */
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

/** Every resource that the controller uses, plus ConfigMaps for the contract tests. */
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
  etcdusers: resource<EtcdUser>(GROUP, VERSION, 'etcdusers', 'EtcdUser'),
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
  statefulsets: resource<StatefulSet>('apps', 'v1', 'statefulsets', 'StatefulSet'),
  storageclasses: resource<StorageClass>('storage.k8s.io', 'v1', 'storageclasses', 'StorageClass', 'Cluster'),
} as const;

/** `v1` for the core group, `group/version` otherwise. */
export const apiVersionOf = (of: Resource): string => (of.group === '' ? of.version : `${of.group}/${of.version}`);

/** A reference to one object. `namespace` is required for namespaced resources and ignored otherwise. */
export type Ref<T extends KubeObject = KubeObject> = {
  readonly resource: Resource<T>;
  readonly namespace?: string;
  readonly name: string;
};

export type CallOptions = {
  /** Aborts the call with reason `Cancelled`. */
  signal?: AbortSignal | undefined;
  /**
   * The timeout in milliseconds for the whole call, including the response body. Defaults to 10,000, so no call can
   * hang.
   */
  deadlineMs?: number | undefined;
};

export type ListOptions<T extends KubeObject = KubeObject> = CallOptions & {
  /** Defaults to all namespaces. */
  namespace?: string | undefined;
  labelSelector?: string | undefined;
  fieldSelector?: string | undefined;
  /**
   * `0` allows a possibly stale response from the server's cache, which ignores the page size. Defaults to the most
   * recent state.
   */
  resourceVersion?: string | undefined;
  /** Strips fields from each object as soon as its page has arrived, so that only one page is held in full. */
  trim?: ((object: Stored<T>) => void) | undefined;
  /** Replaces or, with undefined, omits each object after `trim`, so that the result needs less memory. */
  retain?: ((object: Stored<T>) => Stored<T> | undefined) | undefined;
  /** The page size, which defaults to 500. All pages are always fetched, each with its own deadline. */
  limit?: number | undefined;
};

export type WatchOptions = {
  namespace?: string | undefined;
  labelSelector?: string | undefined;
  fieldSelector?: string | undefined;
  /** The version to watch from, taken from a list or an earlier event. */
  resourceVersion: string;
  /** The server closes the stream cleanly after this many seconds. */
  timeoutSeconds: number;
  /**
   * The stream fails with `Timeout` after this long without data, which is the only way to detect a dead connection.
   */
  idleTimeoutMs: number;
  signal: AbortSignal;
  /** Set this when running many low-traffic watches at once. */
  sharesConnection?: boolean | undefined;
  /** Called when the stream opens and for every chunk. */
  onBytes?: (() => void) | undefined;
};

/** A `BOOKMARK` carries only a resource version, up to which the server has sent all changes. */
export type WatchEvent<T extends KubeObject> =
  { type: 'ADDED' | 'MODIFIED' | 'DELETED'; object: Stored<T> } | { type: 'BOOKMARK'; resourceVersion: string };

export type ApplyOptions = CallOptions & {
  /** The owner of the applied fields. The server removes a field once its owner stops sending it. */
  fieldManager: string;
  /** Takes ownership of fields from other managers instead of failing with `FieldConflict`. */
  force?: boolean | undefined;
  /** The subresource to apply to, such as `status` or `scale`. */
  subresource?: string | undefined;
};

export type PatchOptions = CallOptions & { subresource?: string | undefined; fieldManager?: string | undefined };

export type CreateOptions = CallOptions & { fieldManager?: string | undefined };

export type DeleteOptions = CallOptions & {
  /** A precondition: the result is `conflict` if the object has a different UID. */
  uid?: string | undefined;
  /** A precondition: the result is `conflict` if the object has changed since this version. */
  resourceVersion?: string | undefined;
  gracePeriodSeconds?: number | undefined;
  propagationPolicy?: 'Background' | 'Foreground' | 'Orphan' | undefined;
};

/** An RFC 6902 operation. If a `test` fails, for example on `/metadata/resourceVersion`, no operation is applied. */
export type JsonPatchOperation =
  | { op: 'add' | 'replace' | 'test'; path: string; value: unknown }
  | { op: 'remove'; path: string }
  | { op: 'move' | 'copy'; from: string; path: string };

/** Methods throw only {@link KubeError}. */
export type Kube = {
  /** Reads the most recent state. Returns undefined if the object does not exist. */
  get<T extends KubeObject>(ref: Ref<T>, options?: CallOptions): Promise<Stored<T> | undefined>;

  /**
   * Returns the matching objects from all pages, adding the apiVersion and kind that the server omits from list items.
   */
  list<T extends KubeObject>(
    resource: Resource<T>,
    options?: ListOptions<T>,
  ): Promise<{ items: Stored<T>[]; resourceVersion: string }>;

  /** Fails with `AlreadyExists` if the name is taken, and with `NamespaceTerminating` if the namespace is being deleted. */
  create<T extends KubeObject>(resource: Resource<T>, object: NoInfer<T>, options?: CreateOptions): Promise<Stored<T>>;

  /** Fails like `create` but stores nothing. Returns the object as mutated by admission, without a resource version. */
  dryRunCreate<T extends KubeObject>(resource: Resource<T>, object: NoInfer<T>, options?: CallOptions): Promise<T>;

  /**
   * Server-side applies exactly the fields in `object`, which must include `metadata.name` and `metadata.namespace`.
   *
   * Set `metadata.uid` if the object must already exist. The call then fails with `Conflict` if it has just been
   * deleted, instead of creating a new object with only these fields. `metadata.resourceVersion`, if set, must also
   * match.
   *
   * For the status of a custom resource, the server ignores the UID and writes to whichever object currently has the
   * name. The call still fails with `Conflict`, but only after the wrong write, which only the resource version
   * prevents.
   */
  apply<T extends KubeObject>(
    resource: Resource<T>,
    object: Applied<NoInfer<T>> & KubeObject,
    options: ApplyOptions,
  ): Promise<Stored<T>>;

  /**
   * Sends a JSON merge patch (RFC 7396), in which null removes a field and arrays are replaced. Fails with `Conflict`
   * if the patch has a `metadata.uid` or `metadata.resourceVersion` that does not match. For the status of a custom
   * resource, only the resource version is a reliable precondition; see {@link Kube.apply}.
   */
  mergePatch<T extends KubeObject>(
    ref: Ref<T>,
    patch: Record<string, unknown>,
    options?: PatchOptions,
  ): Promise<Stored<T>>;

  /** Sends a JSON patch (RFC 6902), which is applied atomically. Fails with `Invalid` if a `test` fails. */
  jsonPatch<T extends KubeObject>(
    ref: Ref<T>,
    operations: readonly JsonPatchOperation[],
    options?: PatchOptions,
  ): Promise<Stored<T>>;

  /**
   * Returns one of:
   * - `deleted`: the server accepted the request, although finalizers or the grace period may keep the object for a
   *   while
   * - `absent`: the object does not exist
   * - `conflict`: a precondition did not match and nothing was deleted
   */
  delete(ref: Ref, options?: DeleteOptions): Promise<'deleted' | 'absent' | 'conflict'>;

  /**
   * Yields all changes after `resourceVersion`, and bookmarks. Returns when the server closes the stream normally, and
   * otherwise throws `Gone` (relist), `Malformed` (an event could not be parsed and is lost: relist), `Timeout` (no
   * data), `Unavailable` (connection lost) or `Cancelled`.
   */
  watch<T extends KubeObject>(resource: Resource<T>, options: WatchOptions): AsyncIterable<WatchEvent<T>>;
};

/**
 * `soon`: reread and retry immediately. `backoff`: retry with increasing delays. `never`: the same call would fail
 * again.
 */
export type KubeRetry = 'soon' | 'backoff' | 'never';

/** The contents of a Kubernetes Event, for users who cannot read the controller's log. */
export type EventInput = {
  type: 'Normal' | 'Warning';
  /** An UpperCamelCase word, shared with conditions, logs and metrics. */
  reason: string;
  /** What happened and what to do about it. Truncated to 1024 characters, and must never contain a secret. */
  message: string;
  /** One word for the action that the controller took or attempted. */
  action?: string | undefined;
  /** Exempts the Event from the per-object rate limit. Intended for events that happen only once. */
  essential?: boolean | undefined;
  annotations?: Readonly<Record<string, string>> | undefined;
};

export type KubeEvents = {
  /** Never throws or blocks, and drops an Event that cannot be written. The object must have a kind, name and UID. */
  record(about: KubeObject, event: EventInput): void;
};

/** The retry policy for each {@link KubeError} reason. */
export const KUBE_RETRY_POLICY = {
  /** The object or its namespace does not exist. */
  NotFound: 'soon',
  /**
   * The API server does not serve the kind, because its CRD is missing or the server has just started. The objects may
   * still exist, and treating this as `NotFound` would make every EtcdCluster appear deleted.
   */
  NotServed: 'backoff',
  /** Create: the name is taken. */
  AlreadyExists: 'soon',
  /** A resource version or UID did not match, so the caller must reread and plan again. */
  Conflict: 'soon',
  /** Apply without `force`: another manager owns a field. */
  FieldConflict: 'never',
  /** The object failed validation: schema, CEL, an immutable field or a JSON patch `test`. */
  Invalid: 'never',
  /** The request is malformed. */
  BadRequest: 'never',
  /** Denied by RBAC, a quota or an admission webhook. The permission may be granted or the quota raised later. */
  Forbidden: 'backoff',
  /** Create: the namespace is being deleted. */
  NamespaceTerminating: 'never',
  /** The credentials are reloaded before the next call. */
  Unauthorized: 'backoff',
  TooManyRequests: 'backoff',
  /** The resource version is too old to watch or to page from. */
  Gone: 'soon',
  /** The deadline passed or the stream was idle for too long. A write may have happened. */
  Timeout: 'backoff',
  /** The connection failed or was lost, or the server returned a 5xx status. A write may have happened. */
  Unavailable: 'backoff',
  /** The response could not be parsed. A write may have happened. */
  Malformed: 'backoff',
  /** The caller's signal was aborted. A write may have happened. */
  Cancelled: 'never',
  /** A bug, or an unrecognized HTTP status. */
  Unknown: 'backoff',
} as const satisfies Record<string, KubeRetry>;

export type KubeErrorReason = keyof typeof KUBE_RETRY_POLICY;

export type KubeErrorDetail = {
  /** The HTTP status, if there was a response. */
  status?: number | undefined;
  /** The server's `Retry-After` delay in milliseconds. */
  retryAfterMs?: number | undefined;
  cause?: unknown;
};

/**
 * The only error type of this port. Its message is one line with the verb, kind, namespace/name, reason and the
 * server's message.
 */
export class KubeError extends Error {
  override readonly name = 'KubeError';
  readonly reason: KubeErrorReason;
  readonly retry: KubeRetry;
  readonly status: number | undefined;
  readonly retryAfterMs: number | undefined;

  constructor(reason: KubeErrorReason, message: string, detail: KubeErrorDetail = {}) {
    super(message, detail.cause === undefined ? undefined : { cause: detail.cause });
    this.reason = reason;
    this.retry = KUBE_RETRY_POLICY[reason];
    this.status = detail.status;
    this.retryAfterMs = detail.retryAfterMs;
  }

  /**
   * Converts any error to a KubeError, prefixing the message with the given description of the failed call:
   * - a `KubeError` is returned unchanged
   * - an `AbortError` becomes `Cancelled`, and a `TimeoutError` becomes `Timeout`
   * - an error with a system code (such as ECONNRESET) or a TLS code becomes `Unavailable`
   * - a `SyntaxError` becomes `Malformed`, without its message
   * - anything else becomes `Unknown`
   */
  static from(error: unknown, operation = 'Kubernetes call'): KubeError {
    if (error instanceof KubeError) return error;
    if (!(error instanceof Error)) return new KubeError('Unknown', `${operation}: ${String(error)}`, { cause: error });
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
    // The parser's message quotes its input, which may be a Secret, so drop both the message and the cause.
    if (reason === 'Malformed') return new KubeError(reason, `${operation}: ${reason}: not JSON`);
    const detail = error.message.replaceAll(/\s+/g, ' ').slice(0, 500);
    return new KubeError(reason, `${operation}: ${reason}: ${detail}`, { cause: error });
  }
}

/** Whether `error` is a KubeError with one of the given reasons, or with any reason if none is given. */
export const isKubeError = (error: unknown, ...reasons: KubeErrorReason[]): error is KubeError =>
  // Not instanceof, because the plugin's lazily loaded bundle has its own copy of the class.
  error instanceof Error &&
  error.name === 'KubeError' &&
  (reasons.length === 0 || reasons.includes((error as KubeError).reason));

export const REJECTION_REASONS = ['Invalid', 'Forbidden', 'BadRequest'] as const;

/** An unavailable admission webhook that fails closed. Only its message distinguishes it from other internal errors. */
export const isWebhookDown = (error: unknown): boolean =>
  isKubeError(error, 'Unavailable') && error.message.includes('failed calling webhook');

/** Whether the API server definitely did not store the object, and may keep rejecting it until someone intervenes. */
export const isRejection = (error: unknown): error is KubeError =>
  isKubeError(error, ...REJECTION_REASONS) || isWebhookDown(error);
