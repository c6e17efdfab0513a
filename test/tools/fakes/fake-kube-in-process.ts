/**
 * Implements the Kubernetes port directly on the fake API server's store, without HTTP, for tests that run a scenario
 * thousands of times. It passes the same contract tests as the HTTP fake and the real API server.
 */
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { labelSelector } from '../../../runtime/adapters/kube/label-selector.ts';
import {
  apiVersionOf,
  type CallOptions,
  type Kube,
  KubeError,
  type KubeErrorReason,
  type KubeObject,
  type Ref,
  type Resource,
  type Stored,
  type WatchEvent,
} from '../../../runtime/ports/kube.ts';
import { copyJson, type Json, type JsonObject } from './fake-kube-schema.ts';
import { type Change, idOf, type Obj, StatusError, type Store, type Write } from './fake-kube-store.ts';

export type InProcessKube = {
  kube: Kube;
  /** Holds back watch events until `release`, so caches go stale while direct reads return the current state. */
  hold(): void;
  release(): void;
  /** Terminates all open watches with 410 Gone. */
  expireWatches(): void;
};

const reasons: Readonly<Record<number, KubeErrorReason>> = {
  400: 'BadRequest',
  403: 'Forbidden',
  404: 'NotFound',
  405: 'BadRequest',
  409: 'Conflict',
  410: 'Gone',
  422: 'Invalid',
};

/** Converts a rejection to the error that the HTTP adapter would return for it. */
const toKubeError = (error: unknown, description: string): KubeError => {
  if (!(error instanceof StatusError)) return KubeError.from(error, description);
  const { status, causes, message } = error;
  const reason: KubeErrorReason =
    status === 409 && error.reason === 'AlreadyExists'
      ? 'AlreadyExists'
      : status === 409 && causes.some((cause) => cause.reason === 'FieldManagerConflict')
        ? 'FieldConflict'
        : status === 403 && causes.some((cause) => cause.reason === 'NamespaceTerminating')
          ? 'NamespaceTerminating'
          : status === 422 && causes.some(({ field }) => field === 'metadata.uid')
            ? 'Conflict'
            : (reasons[status] ?? 'Unavailable');
  return new KubeError(reason, `${description}: ${reason} (${status}): ${message}`, { status });
};

const fieldSelector = (selector: string | undefined): ((object: Obj) => boolean) => {
  const terms = (selector ?? '').split(',').filter((term) => term !== '');
  return (object) =>
    terms.every((term) => {
      const [path = '', value = ''] = term.split(/==|=/);
      let at: Json | undefined = object;
      for (const step of path.split('.')) {
        at = typeof at === 'object' && at !== null && !Array.isArray(at) ? at[step] : undefined;
      }
      return String(at ?? '') === value;
    });
};

type Feed = {
  readonly kind: string;
  readonly pending: Change[];
  notify(): void;
  end(how: KubeError | 'cleanly'): void;
};

export const kubeInProcess = (store: Store): InProcessKube => {
  const feeds = new Set<Feed>();
  let watchesHeld = false;

  /** Returns the stored object without copying. It is frozen, so a caller that mutates it throws. */
  const read = <T extends KubeObject>(object: Obj): Stored<T> => object as unknown as Stored<T>;
  const plain = (value: unknown): JsonObject => JSON.parse(JSON.stringify(value)) as JsonObject;

  /** Runs a call asynchronously, so that it only takes effect once the caller yields, as over a network. */
  const call = async <T>(description: string, options: CallOptions | undefined, work: () => T): Promise<T> => {
    await Promise.resolve();
    if (options?.signal?.aborted) throw new KubeError('Cancelled', `${description}: Cancelled by the caller`);
    try {
      return work();
    } catch (error) {
      throw toKubeError(error, description);
    }
  };

  const write = <T extends KubeObject>(
    ref: Ref<T>,
    request: Write,
    subresource: string | undefined,
    description: string,
  ): Stored<T> => {
    if (ref.resource.namespaced && ref.namespace === undefined) {
      throw new KubeError('BadRequest', `${description}: BadRequest: ${ref.resource.plural} need a namespace`);
    }
    const { object } = store.write(ref, request, subresource);
    const sent = request.kind === 'merge' || request.kind === 'apply' ? request.body.metadata : undefined;
    const intended = (sent as JsonObject | undefined)?.uid;
    if (intended !== undefined && intended !== object.metadata.uid) {
      throw new KubeError(
        'Conflict',
        `${description}: Conflict: expected uid ${String(intended)}, but wrote to ${object.metadata.uid}`,
      );
    }
    return read<T>(object);
  };

  const typed = (of: Resource, object: KubeObject): JsonObject =>
    plain({ apiVersion: apiVersionOf(of), kind: of.kind, ...object });

  const nameOf = (verb: string, { resource, namespace, name }: Ref, subresource?: string): string =>
    `${verb} ${resource.plural}${subresource === undefined ? '' : `/${subresource}`} ${[namespace, name].filter((part) => part !== undefined).join('/')}`;

  const kube: Kube = {
    get: <T extends KubeObject>(ref: Ref<T>, options?: CallOptions) =>
      call(nameOf('get', ref), options, () => {
        const object = store.get(ref);
        return object === undefined ? undefined : read<T>(object);
      }),

    list: (resource, options = {}) =>
      call(`list ${resource.plural}`, options, () => {
        const byLabel = labelSelector(options.labelSelector);
        const byField = fieldSelector(options.fieldSelector);
        return {
          items: store
            .list(resource, options.namespace)
            .filter((object) => byLabel(object.metadata.labels) && byField(object))
            .map((object) => {
              if (options.trim === undefined) return read(object);
              const copy = copyJson(object);
              options.trim(read(copy));
              return read(copy);
            }),
          resourceVersion: String(store.version),
        };
      }),

    create: (resource, object, options) => {
      const { name = '', namespace } = object.metadata ?? {};
      const ref = { resource, name, ...omitUndefined({ namespace }) };
      return call(nameOf('create', ref), options, () =>
        read(store.create(resource, typed(resource, object), options?.fieldManager ?? 'unknown')),
      );
    },

    dryRunCreate: (resource, object, options) =>
      call(nameOf('create', { resource, name: '', ...object.metadata }), options, () =>
        read(store.create(resource, typed(resource, object), 'unknown', true)),
      ),

    apply: (resource, object, options) => {
      const { name = '', namespace } = object.metadata ?? {};
      const ref = { resource, name, ...omitUndefined({ namespace }) };
      const description = nameOf('apply', ref, options.subresource);
      const request: Write = {
        kind: 'apply',
        body: typed(resource, object),
        manager: options.fieldManager,
        force: options.force ?? false,
      };
      return call(description, options, () => write(ref, request, options.subresource, description));
    },

    mergePatch: (ref, patch, options = {}) => {
      const description = nameOf('patch', ref, options.subresource);
      const request: Write = { kind: 'merge', body: plain(patch), manager: options.fieldManager ?? 'unknown' };
      return call(description, options, () => write(ref, request, options.subresource, description));
    },

    jsonPatch: (ref, operations, options = {}) => {
      const description = nameOf('patch', ref, options.subresource);
      const request: Write = { kind: 'json', body: operations, manager: options.fieldManager ?? 'unknown' };
      return call(description, options, () => write(ref, request, options.subresource, description));
    },

    delete: async (ref, options = {}) => {
      try {
        await call(nameOf('delete', ref), options, () => store.delete(ref, options));
        return 'deleted';
      } catch (error) {
        const { reason } = error as KubeError;
        if (reason === 'NotFound') return 'absent';
        if (reason === 'Conflict') return 'conflict';
        throw error;
      }
    },

    watch: async function* <T extends KubeObject>(
      resource: Resource<T>,
      options: Parameters<Kube['watch']>[1],
    ): AsyncGenerator<WatchEvent<T>> {
      const description = `watch ${resource.plural}`;
      const { signal } = options;
      if (signal.aborted) throw new KubeError('Cancelled', `${description}: Cancelled by the caller`);
      const byLabel = labelSelector(options.labelSelector);
      const byField = fieldSelector(options.fieldSelector);
      const matches = (object: Obj): boolean => byLabel(object.metadata.labels) && byField(object);
      const missed = store.since(BigInt(options.resourceVersion));
      if (missed === undefined) throw new KubeError('Gone', `${description}: Gone (410): too old resource version`);
      let wake = Promise.withResolvers<void>();
      let ending: KubeError | 'cleanly' | undefined;
      const kind = idOf(resource);
      const feed: Feed = {
        kind,
        pending: missed.filter((change) => idOf(change.resource) === kind),
        notify: () => wake.resolve(),
        end: (how) => {
          ending ??= how;
          wake.resolve();
        },
      };
      const abort = (): void => feed.end(new KubeError('Cancelled', `${description}: Cancelled by the caller`));
      signal.addEventListener('abort', abort, { once: true });
      const timer = setTimeout(() => feed.end('cleanly'), options.timeoutSeconds * 1_000);
      timer.unref();
      feeds.add(feed);
      try {
        options.onBytes?.();
        for (;;) {
          if (ending === 'cleanly') return;
          if (ending !== undefined) throw ending;
          const change = watchesHeld ? undefined : feed.pending.shift();
          if (change === undefined) {
            await wake.promise;
            wake = Promise.withResolvers<void>();
            continue;
          }
          if (options.namespace !== undefined && change.object.metadata.namespace !== options.namespace) continue;
          const was = change.before !== undefined && matches(change.before);
          const is = change.type !== 'DELETED' && matches(change.object);
          if (!was && !is) continue;
          options.onBytes?.();
          // An object that stops matching the selector is reported as deleted, with its latest contents.
          yield { type: is ? (was ? 'MODIFIED' : 'ADDED') : 'DELETED', object: read<T>(change.object) };
        }
      } finally {
        clearTimeout(timer);
        feeds.delete(feed);
        signal.removeEventListener('abort', abort);
      }
    },
  };

  store.onChange((change) => {
    const kind = idOf(change.resource);
    for (const feed of feeds) {
      if (feed.kind !== kind) continue;
      feed.pending.push(change);
      if (!watchesHeld) feed.notify();
    }
  });

  return {
    kube,
    hold: () => {
      watchesHeld = true;
    },
    release: () => {
      watchesHeld = false;
      for (const feed of feeds) feed.notify();
    },
    expireWatches: () => {
      for (const feed of [...feeds]) feed.end(new KubeError('Gone', 'watch: Gone (410): too old resource version'));
    },
  };
};
