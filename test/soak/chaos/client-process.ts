/** The clients of one node: two that read and write, one that only reads, and a watch. They stop when stdin closes. */
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { setTimeout as pause } from 'node:timers/promises';
import { FieldCursor, parseEvent } from '../../../runtime/adapters/etcd/key-values.ts';
import { createSessionClient, openSession } from '../../../runtime/adapters/etcd/member-client.ts';
import { parseMessageFields } from '../../../runtime/adapters/etcd/message-fields.ts';
import { createWatchClient } from '../../../runtime/adapters/etcd/watch-client.ts';
import { EtcdError } from '../../../runtime/ports/etcd.ts';
import type { WatchedRevision } from '../../../runtime/ports/etcd-watch.ts';
import { nodeNames } from '../../tools/cluster/layout.ts';
import { randomFrom } from '../../tools/random.ts';
import type { ClientSettings } from './clients.ts';
import { compareAndSwap, endpointAt } from './connection.ts';
import { append, now, readRecords } from './journal.ts';
import { FIRST_REVISION, type Operation } from './records.ts';

const CALL = { deadlineMs: 1_000 };
const MEAN_PAUSE_MS = 100;
/** All clients move on to new keys together, which bounds the history that Porcupine has to search for each key. */
const KEY_LIFETIME_MS = 10_000;
const KEYS = 2;
/** Without reconnects, all clients would end up on the member that has been healthy for longest. */
const RECONNECT_CHANCE = 0.01;
/** A member that is cut off keeps a watch open without sending anything. */
const WATCH_IDLE_MS = 3_000;
const WORKLOADS: readonly (readonly Operation['kind'][])[] = [['get', 'put', 'swap'], ['get', 'put', 'swap'], ['get']];

const KEY_FIELD = 1;
const VALUE_FIELD = 5;

const stopping = new AbortController();
const input = createInterface({ input: process.stdin }).on('close', () => stopping.abort());
const [line] = await once(input, 'line');
const { directory, node, ip, tls, clusterId, seed, staleReads, watchOnly } = JSON.parse(line) as ClientSettings;
const endpoint = endpointAt(ip, tls);

type Request = Omit<Operation, 'return' | 'outcome'>;
type Result = Pick<Operation, 'outcome' | 'revision' | 'error'> & { readonly value?: string };

const work = async (kinds: readonly Operation['kind'][], index: number): Promise<void> => {
  const client = nodeNames.indexOf(node) * WORKLOADS.length + index;
  const random = randomFrom(seed * 100 + client);
  const session = openSession(endpoint);
  const etcd = createSessionClient(session);
  const lastRevisions = new Map<string, number>();
  const send = async ({ kind, key, value, expected = 0 }: Request): Promise<Result> => {
    if (kind === 'put') return { outcome: 'ok', revision: Number(await etcd.put(key, value, CALL)) };
    if (kind === 'swap') {
      const revision = await compareAndSwap(session, { key, value, revision: expected }, CALL);
      return revision === undefined ? { outcome: 'mismatch' } : { outcome: 'ok', revision };
    }
    const found = await etcd.get(key, { ...CALL, serializable: staleReads });
    return {
      outcome: 'ok',
      value: Buffer.from(found?.value ?? []).toString(),
      revision: Number(found?.modRevision ?? 0),
    };
  };
  while (!stopping.signal.aborted) {
    const call = now();
    const kind = kinds[Math.floor(random() * kinds.length)] ?? 'get';
    const key = `${Math.floor(call / KEY_LIFETIME_MS)}/${Math.floor(random() * KEYS)}`;
    const expected = kind === 'swap' ? (lastRevisions.get(key) ?? 0) : undefined;
    const request: Request = { client, kind, key, value: kind === 'get' ? '' : `${client}@${call}`, expected, call };
    const result = await send(request).catch((error: unknown): Result => {
      if (!(error instanceof EtcdError)) throw error;
      return { outcome: 'unknown', error: error.reason };
    });
    append(directory, `history-${node}`, { ...request, ...result, return: now() });
    if (result.revision !== undefined) lastRevisions.set(key, result.revision);
    if (result.outcome === 'unknown' || random() < RECONNECT_CHANCE) session.sharedChannel.disconnect();
    await pause(2 * MEAN_PAUSE_MS * random());
  }
  etcd.close();
};

const watch = async (): Promise<void> => {
  const etcd = createWatchClient(endpoint);
  let last = readRecords(directory, `watch-${node}`).at(-1)?.revision ?? FIRST_REVISION - 1;
  while (!stopping.signal.aborted) {
    const idle = new AbortController();
    const timer = setTimeout(() => idle.abort(), WATCH_IDLE_MS);
    const signal = AbortSignal.any([stopping.signal, idle.signal]);
    const record = ({ revision, events }: WatchedRevision): void => {
      for (const cursor = new FieldCursor(events); cursor.next();) {
        const { start, end } = parseEvent(events, cursor.start, cursor.end).kv;
        const fields = parseMessageFields(events.subarray(start, end));
        const [key = '', value = ''] = [fields.text(KEY_FIELD), fields.text(VALUE_FIELD)];
        append(directory, `watch-${node}`, { key, value, revision, at: now() });
      }
      last = revision;
      timer.refresh();
    };
    const end = await etcd.watchAll({ clusterId, revision: last + 1 }, record, signal).catch((error: unknown) => {
      if (!signal.aborted && !(error instanceof EtcdError)) throw error;
    });
    if (end !== undefined) throw new Error(`the watch cannot resume after revision ${last}: ${end}`);
    clearTimeout(timer);
    await pause(MEAN_PAUSE_MS);
  }
  etcd.close();
};

await Promise.all([watch(), ...(watchOnly ? [] : WORKLOADS.map(work))]);
// Connection attempts to an unreachable address would keep the process alive for minutes.
process.exit(0);
