/** Records every change to a set of objects with a watch, because polling could miss changes. */
import { isKubeError, type Kube, type KubeObject, type Resource, type Stored } from '../../../runtime/ports/kube.ts';

export type RecordedEvent<T extends KubeObject> = {
  readonly type: 'PRESENT' | 'ADDED' | 'MODIFIED' | 'DELETED';
  readonly object: Stored<T>;
  /** Milliseconds since the recording started. */
  readonly atMs: number;
};

export type History<T extends KubeObject> = AsyncDisposable & {
  readonly events: readonly RecordedEvent<T>[];
  /** How often the watch had to relist. Changes in between are lost, so a test that needs all of them must assert 0. */
  readonly gaps: () => number;
  stop(): Promise<void>;
};

export const recordHistory = async <T extends KubeObject>(
  kube: Kube,
  resource: Resource<T>,
  selection: { readonly namespace: string; readonly labelSelector?: string },
  onEvent?: (recordedEvent: RecordedEvent<T>) => void,
): Promise<History<T>> => {
  const began = performance.now();
  const recorded: RecordedEvent<T>[] = [];
  const stopping = new AbortController();
  let gaps = 0;
  const record = (type: RecordedEvent<T>['type'], object: Stored<T>): void => {
    const recordedEvent = { type, object, atMs: performance.now() - began };
    recorded.push(recordedEvent);
    onEvent?.(recordedEvent);
  };
  const first = await kube.list(resource, selection);
  for (const item of first.items) record('PRESENT', item);

  const run = async (): Promise<void> => {
    let { resourceVersion } = first;
    while (!stopping.signal.aborted) {
      try {
        const events = kube.watch(resource, {
          ...selection,
          resourceVersion,
          timeoutSeconds: 600,
          idleTimeoutMs: 120_000,
          signal: stopping.signal,
        });
        for await (const event of events) {
          if (event.type === 'BOOKMARK') resourceVersion = event.resourceVersion;
          else {
            resourceVersion = event.object.metadata.resourceVersion;
            record(event.type, event.object);
          }
        }
      } catch (error) {
        if (stopping.signal.aborted) return;
        if (!isKubeError(error)) throw error;
        gaps += 1;
        try {
          const again = await kube.list(resource, selection);
          resourceVersion = again.resourceVersion;
          for (const item of again.items) record('PRESENT', item);
        } catch (listError) {
          if (!isKubeError(listError)) throw listError;
          await new Promise((resolve) => setTimeout(resolve, 250));
        }
      }
    }
  };
  const running = run();
  const stop = async (): Promise<void> => {
    stopping.abort();
    await running;
  };
  return { events: recorded, gaps: () => gaps, stop, [Symbol.asyncDispose]: stop };
};
