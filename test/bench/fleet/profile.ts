/** Takes CPU profiles and heap snapshots through the inspector, so that the bundles run unmodified. */
import { once } from 'node:events';
import { appendFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import type { Profiler } from 'node:inspector';
import { basename } from 'node:path';
import { fetchLocal } from './layout.ts';

const TOP_FUNCTIONS = 15;

type Inspector = { call(method: string): Promise<unknown>; close(): void };

const connect = async (port: number, onChunk?: (chunk: string) => void): Promise<Inspector> => {
  const [{ webSocketDebuggerUrl }] = JSON.parse(await fetchLocal(port, '/json/list'));
  const socket = new WebSocket(webSocketDebuggerUrl);
  let pending: PromiseWithResolvers<unknown> | undefined;
  socket.onclose = () => pending?.reject(new Error(`the inspector on port ${port} closed the connection`));
  socket.onmessage = ({ data }) => {
    const { id, method, params, result, error } = JSON.parse(data);
    if (method === 'HeapProfiler.addHeapSnapshotChunk') onChunk?.(params.chunk);
    else if (error !== undefined) pending?.reject(new Error(error.message));
    else if (id !== undefined) pending?.resolve(result);
  };
  await once(socket, 'open', { signal: AbortSignal.timeout(60_000) });
  return {
    call: async (method) => {
      if (socket.readyState !== WebSocket.OPEN) throw new Error(`the inspector on port ${port} is gone`);
      pending = Promise.withResolvers();
      socket.send(JSON.stringify({ id: 1, method }));
      return pending.promise;
    },
    close: () => socket.close(),
  };
};

/** The functions with the most self time, as shares of the samples in which the process was not idle. */
const summarize = ({ nodes }: Profiler.Profile): string[] => {
  const hits = new Map<string, number>();
  for (const {
    callFrame: { functionName, url, lineNumber },
    hitCount = 0,
  } of nodes) {
    const name = `${functionName || '(anonymous)'}${url === '' ? '' : ` ${basename(url)}:${lineNumber + 1}`}`;
    if (name !== '(idle)' && hitCount > 0) hits.set(name, (hits.get(name) ?? 0) + hitCount);
  }
  const total = [...hits.values()].reduce((sum, count) => sum + count, 0);
  return [...hits]
    .toSorted(([, a], [, b]) => b - a)
    .slice(0, TOP_FUNCTIONS)
    .map(([name, count]) => `${((100 * count) / total).toFixed(1).padStart(8)} %  ${name}`);
};

/** Returns a function that ends the profile, writes it and prints its top. */
export const startCpuProfile = async (port: number, file: string): Promise<() => Promise<void>> => {
  const inspector = await connect(port);
  await inspector.call('Profiler.enable');
  await inspector.call('Profiler.start');
  return async () => {
    const { profile } = (await inspector.call('Profiler.stop')) as Profiler.StopReturnType;
    inspector.close();
    await writeFile(file, JSON.stringify(profile));
    console.log([`  ${file}`, ...summarize(profile)].join('\n'));
  };
};

export const writeHeapSnapshot = async (port: number, file: string): Promise<void> => {
  await writeFile(file, '');
  const inspector = await connect(port, (chunk) => appendFileSync(file, chunk));
  await inspector.call('HeapProfiler.takeHeapSnapshot');
  inspector.close();
  console.log(`  ${file}`);
};
