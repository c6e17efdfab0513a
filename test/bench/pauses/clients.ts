/** Clients that reach etcd as a Service routes them, and record how long they had to wait. */
import { setTimeout as pause } from 'node:timers/promises';
import { addressURL, PORTS } from '../../../api/names.ts';
import { createWatchClient } from '../../../runtime/adapters/etcd/watch-client.ts';
import type { EtcdTls } from '../../../runtime/ports/etcd.ts';
import type { EtcdWatchClient } from '../../../runtime/ports/etcd-watch.ts';
import type { ReadyEndpoints } from '../../e2e/support/client.ts';

const WRITE_EVERY_MS = 20;
/** After this long, the impatient client retries on a new connection. */
const RETRY_AFTER_MS = 300;
const NEVER_MS = 120_000;
const LATE_WRITES = 50;

/** Each pause is the longest time without an acknowledged write. */
export type Felt = {
  /** For a client that retries on a new connection. */
  readonly pauseMs: number;
  readonly p99Ms: number;
  /** For the unluckiest of three clients that keep their connection for as long as it is open. */
  readonly pinnedPauseMs: number;
  /** For a kube-apiserver on the client Service, and its mean time for a write. */
  readonly apiServerPauseMs: number;
  readonly apiServerMeanMs: number;
  /** The mean of its last writes, which shows what remains of a fault that lasts. */
  readonly apiServerLateMeanMs: number;
  /** The same on the headless Service. */
  readonly headlessPauseMs: number;
  readonly headlessMeanMs: number;
  readonly headlessLateMeanMs: number;
  /** For an fsync of an unrelated file, which shows what the machine itself causes. */
  readonly controlMs: number;
  /** Of three watches, each of which resumes on another member. */
  readonly endedWatches: number;
};

export type Clients = {
  readonly endpoints: ReadyEndpoints;
  readonly tls: EtcdTls;
  readonly writeThroughApiServer: () => Promise<unknown>;
  readonly writeThroughHeadless: () => Promise<unknown>;
  readonly syncUnrelatedFile: () => Promise<unknown>;
};

export const dial = (ip: string, tls: EtcdTls): EtcdWatchClient =>
  createWatchClient({ url: addressURL('https', ip, PORTS.client), tls });

type Connect = () => Promise<EtcdWatchClient>;

/** Goes round the ready endpoints, starting at `first`. */
const connector = (endpoints: ReadyEndpoints, tls: EtcdTls, first: number): Connect => {
  let next = first;
  return async () => {
    while (endpoints.members().length === 0) await pause(WRITE_EVERY_MS);
    const all = endpoints.members();
    return dial(all[next++ % all.length]?.ip ?? '', tls);
  };
};

/** Returns how long each write took, including its retries. */
const repeat = async (attempt: () => Promise<unknown>, signal: AbortSignal): Promise<number[]> => {
  const waits: number[] = [];
  const succeeds = (): Promise<boolean> =>
    attempt().then(
      () => true,
      () => false,
    );
  while (!signal.aborted) {
    const began = performance.now();
    while (!(await succeeds()))
      if (performance.now() - began > NEVER_MS) throw new Error(`no write for ${NEVER_MS / 1000} s`);
    waits.push(performance.now() - began);
    await pause(WRITE_EVERY_MS);
  }
  return waits;
};

const write = async (connect: Connect, key: string, deadlineMs: number, signal: AbortSignal): Promise<number[]> => {
  let client = await connect();
  await client.put(key, 'connected');
  const attempt = (): Promise<unknown> =>
    client.put(key, String(performance.now()), { deadlineMs }).catch(async (error: unknown) => {
      client.close();
      client = await connect();
      throw error;
    });
  return await repeat(attempt, signal).finally(() => client.close());
};

const watch = async (connect: Connect, signal: AbortSignal): Promise<number> => {
  let ended = 0;
  while (!signal.aborted) {
    const client = await connect();
    const start = await client.currentRevision().catch(() => undefined);
    if (start !== undefined) {
      await client.watchAll({ ...start, revision: Number(start.revision) }, () => {}, signal).catch(() => undefined);
      if (!signal.aborted) ended += 1;
    }
    client.close();
    await pause(WRITE_EVERY_MS);
  }
  return ended;
};

const mean = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0) / values.length;

export const measureDuring = async (
  { endpoints, tls, writeThroughApiServer, writeThroughHeadless, syncUnrelatedFile }: Clients,
  operation: () => Promise<unknown>,
): Promise<Felt> => {
  const done = new AbortController();
  const { signal } = done;
  const connectors = (): Connect[] => [0, 1, 2].map((first) => connector(endpoints, tls, first));
  const [retrying, pinned, watches, apiServer, headless, control] = await Promise.all([
    write(connector(endpoints, tls, 0), 'bench/retrying', RETRY_AFTER_MS, signal),
    Promise.all(connectors().map((connect, n) => write(connect, `bench/pinned-${n}`, NEVER_MS, signal))),
    Promise.all(connectors().map((connect) => watch(connect, signal))),
    repeat(writeThroughApiServer, signal),
    repeat(writeThroughHeadless, signal),
    repeat(syncUnrelatedFile, signal),
    pause(1_000)
      .then(operation)
      .finally(() => done.abort()),
  ]);
  const sorted = retrying.toSorted((a, b) => a - b);
  return {
    pauseMs: sorted.at(-1) ?? Number.NaN,
    p99Ms: sorted[Math.floor(sorted.length * 0.99)] ?? Number.NaN,
    pinnedPauseMs: Math.max(...pinned.flat()),
    apiServerPauseMs: Math.max(...apiServer),
    apiServerMeanMs: mean(apiServer),
    apiServerLateMeanMs: mean(apiServer.slice(-LATE_WRITES)),
    headlessPauseMs: Math.max(...headless),
    headlessMeanMs: mean(headless),
    headlessLateMeanMs: mean(headless.slice(-LATE_WRITES)),
    controlMs: Math.max(...control),
    endedWatches: watches.reduce((a, b) => a + b),
  };
};
