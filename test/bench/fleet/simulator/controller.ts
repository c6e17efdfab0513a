/** The control loop of the simulated controllers, built from the runtime's cache and work queue. */
import {
  startWatchCache,
  type WatchCache,
  type WatchCacheOptions,
} from '../../../../runtime/adapters/kube/watch-cache.ts';
import { systemClock } from '../../../../runtime/adapters/system-clock.ts';
import { createWorkQueue, type WorkQueue } from '../../../../runtime/controllers/manager/work-queue.ts';
import type { Kube, KubeObject, Ref, Resource, Stored } from '../../../../runtime/ports/kube.ts';

export const APPLY = { fieldManager: 'simulator', force: true } as const;

export const timestamp = (): string => `${new Date().toISOString().slice(0, 19)}Z`;

export const refTo = <T extends KubeObject>(
  resource: Resource<T>,
  { metadata: { namespace = '', name } }: Stored<KubeObject>,
): Ref<T> => ({ resource, namespace, name });

export const writeStatus = <T extends KubeObject>(
  kube: Kube,
  resource: Resource<T>,
  object: Stored<T>,
  status: object,
): Promise<Stored<T>> =>
  kube.mergePatch(
    refTo(resource, object),
    { metadata: { uid: object.metadata.uid }, status },
    { subresource: 'status' },
  );

/**
 * Calls `sync` with all objects of an index key whenever one of them changes. By default each object has its own key.
 * `sync` may return a requeue delay in milliseconds.
 */
export const startController = <T extends KubeObject>(
  options: WatchCacheOptions<T>,
  sync: (objects: readonly Stored<T>[], key: string) => Promise<number | undefined>,
): { readonly cache: WatchCache<T>; readonly queue: WorkQueue } => {
  const { index = ({ metadata }: Stored<T>): string => `${metadata.namespace}/${metadata.name}` } = options;
  const cache = startWatchCache({ ...options, index });
  const queue = createWorkQueue({
    workers: 16,
    clock: systemClock,
    work: (key) => sync(cache.byIndex(key), key),
    onOutcome: ({ key, error }) => {
      if (error !== undefined) console.error(`${timestamp()} ${options.resource.plural} ${key}: ${error}`);
    },
  });
  cache.onChange((_, before, after) => {
    const object = after ?? before;
    const key = object && index(object);
    if (key !== undefined) queue.enqueue(key);
  });
  return { cache, queue };
};
