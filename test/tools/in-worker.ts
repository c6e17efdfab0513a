/**
 * Runs long tests in a worker thread. node:test tracks every promise on its own thread, which costs a quarter of the
 * run time of a test that creates a hundred thousand.
 */
import { once } from 'node:events';
import { test } from 'node:test';
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads';

/** The tests of a module by name, which it exports as `cases`. */
export type Cases = ReadonlyMap<string, () => Promise<void>>;

type Failure = { readonly message: string; readonly stack: string | undefined };

/** Registers a test for each case of the module at `url`, or for every `of`th case starting at `nth`. */
export const testInWorker = async (url: URL, nth = 0, of = 1): Promise<void> => {
  const worker = new Worker(new URL(import.meta.url), { workerData: url.href });
  const [names] = (await once(worker, 'message')) as [readonly string[]];
  // An idle worker must not keep the process alive.
  worker.unref();
  for (const name of names.filter((_, index) => index % of === nth)) {
    test(name, async () => {
      worker.ref();
      worker.postMessage(name);
      const [failure] = (await once(worker, 'message')) as [Failure | undefined];
      worker.unref();
      if (failure !== undefined) throw Object.assign(new Error(failure.message), failure);
    });
  }
};

const runCase = async (cases: Cases, name: string): Promise<Failure | undefined> => {
  try {
    await cases.get(name)?.();
    return undefined;
  } catch (error) {
    return error instanceof Error
      ? { message: error.message, stack: error.stack }
      : { message: String(error), stack: '' };
  }
};

if (!isMainThread) {
  const { cases } = (await import(workerData as string)) as { cases: Cases };
  parentPort?.on('message', async (name: string) => parentPort?.postMessage(await runCase(cases, name)));
  parentPort?.postMessage([...cases.keys()]);
}
