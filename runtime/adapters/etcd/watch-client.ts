/** Implements the archiver's etcd port. */
import type { ILeaseTimeToLiveResponse, IRangeResponse } from 'etcd3';
import { type ClusterId, type EtcdEndpoint, EtcdError } from '../../ports/etcd.ts';
import { type EtcdWatchClient, MAX_WATCH_RESPONSE_BYTES, type WatchedRevision } from '../../ports/etcd-watch.ts';
import { EtcdChannel, GrpcError, toGrpcError } from './channel.ts';
import { classifyGrpcError } from './errors.ts';
import { EVENTS_FIELD, FieldCursor, parseEvent } from './key-values.ts';
import { AUTH_STATUS_REVISION, createSessionClient, openSession, read, ZERO } from './member-client.ts';
import { parseMessageFields } from './message-fields.ts';
import { sendRequest } from './request.ts';
import { hex, parseNonNegative } from './responses.ts';

const RESPONSE = { header: 1, created: 3, canceled: 4, compactRevision: 5, cancelReason: 6, fragment: 7 };
const HEADER = { clusterId: 1, revision: 3 };
const GRPC = { unknown: 2, resourceExhausted: 8, unavailable: 14 };
/**
 * How long fragments may take to complete a revision. etcd's time for each grows with the square of its events, so
 * large values arrive at once, whereas a large deletion would keep the member busy for minutes.
 */
const FRAGMENT_TIMEOUT_MS = 10_000;

/** Splits a WatchResponse by revision. Only with `fragment` can its last revision continue in the next response. */
export const splitByRevision = (response: Buffer): readonly WatchedRevision[] => {
  const parts: { revision: number; start: number; end: number; leases: bigint[] }[] = [];
  const cursor = new FieldCursor(response);
  for (let start = 0; cursor.next(); start = cursor.end) {
    if (cursor.field !== EVENTS_FIELD) continue;
    const { modRevision: revision, lease } = parseEvent(response, cursor.start, cursor.end).kv;
    let part = parts.at(-1);
    if (part?.revision !== revision) {
      part = { revision, start, end: start, leases: [] };
      parts.push(part);
    }
    part.end = cursor.end;
    if (lease !== undefined) part.leases.push(lease);
  }
  return parts.map(({ revision, start, end, leases }) => ({ revision, events: response.subarray(start, end), leases }));
};

const isFragment = (response: Buffer): boolean => {
  for (const cursor = new FieldCursor(response); cursor.next();)
    if (cursor.field === RESPONSE.fragment) return cursor.value === 1;
  return false;
};

/** Returns a function that takes each response's revisions and returns those that are complete. */
const createAssembler = (): ((
  parts: readonly WatchedRevision[],
  continues: boolean,
) => WatchedRevision[] | 'tooLarge') => {
  let pending: WatchedRevision[] = [];
  let bytes = 0;
  return (parts, continues) => {
    const complete: WatchedRevision[] = [];
    const finish = (): void => {
      const [first] = pending;
      if (first === undefined) return;
      complete.push(
        pending.length === 1
          ? first
          : {
              revision: first.revision,
              events: Buffer.concat(pending.map(({ events }) => events)),
              leases: pending.flatMap(({ leases }) => leases),
            },
      );
      [pending, bytes] = [[], 0];
    };
    for (const part of parts) {
      if (part.revision !== pending[0]?.revision) finish();
      pending.push(part);
      bytes += part.events.length;
      if (bytes > MAX_WATCH_RESPONSE_BYTES) return 'tooLarge';
    }
    if (!continues) finish();
    return complete;
  };
};

/**
 * Interprets a response without events, and returns the member's revision if it confirms the watch. Throws if it ends
 * the watch for any reason but compaction.
 */
const readNotice = (response: Buffer, clusterId: ClusterId): 'compacted' | number | undefined => {
  const fields = parseMessageFields(response);
  if (fields.number(RESPONSE.compactRevision) !== undefined) return 'compacted';
  if (fields.number(RESPONSE.canceled) === 1n)
    throw new GrpcError({ code: GRPC.unknown, details: fields.text(RESPONSE.cancelReason) ?? 'cancelled by etcd' });
  if (fields.number(RESPONSE.created) !== 1n) return undefined;
  const header = fields.message(RESPONSE.header);
  const found = header?.number(HEADER.clusterId)?.toString(16);
  if (found !== clusterId)
    throw new GrpcError({ code: GRPC.unknown, details: `cluster ID mismatch: ${found}, expected ${clusterId}` });
  return Number(header?.number(HEADER.revision) ?? 0n);
};

type Watch = {
  readonly clusterId: ClusterId;
  readonly revision: number;
  readonly fragment: boolean;
  /** Returns false for a revision that an earlier stream has delivered. */
  readonly deliver: (watched: WatchedRevision) => boolean;
  readonly signal: AbortSignal;
};

/** `switch` asks for a new stream with the other setting of `fragment`. */
type StreamEnd = 'compacted' | 'tooLarge' | 'switch';

export const createWatchClient = (
  endpoint: EtcdEndpoint,
  { fragmentTimeoutMs = FRAGMENT_TIMEOUT_MS }: { readonly fragmentTimeoutMs?: number } = {},
): EtcdWatchClient => {
  const session = openSession(endpoint);

  const runStream = async ({ clusterId, revision, fragment, deliver, signal }: Watch): Promise<StreamEnd> => {
    const channel = new EtcdChannel(endpoint, MAX_WATCH_RESPONSE_BYTES);
    const token = session.login.token(channel);
    // gRPC's error for a large response can overtake the responses before it, so assume a backlog until told otherwise.
    let [received, backlogEnd] = [revision - 1, Number.POSITIVE_INFINITY];
    try {
      const stream = await channel.openWatch(await token);
      const ended = Promise.withResolvers<StreamEnd>();
      const abort = (): void => ended.reject(signal.reason);
      const timeout = fragment ? setTimeout(() => ended.resolve('tooLarge'), fragmentTimeoutMs) : undefined;
      const assemble = createAssembler();
      const receive = (response: Buffer): StreamEnd | undefined => {
        const parts = splitByRevision(response);
        if (parts.length === 0) {
          const notice = readNotice(response, clusterId);
          if (notice === 'compacted') return notice;
          backlogEnd = notice ?? backlogEnd;
          return undefined;
        }
        const continues = fragment && isFragment(response);
        const revisions = assemble(parts, continues);
        if (revisions === 'tooLarge') return revisions;
        const hasAdvanced = revisions.filter(deliver).length > 0;
        received = revisions.at(-1)?.revision ?? received;
        if (hasAdvanced) timeout?.refresh();
        return fragment && hasAdvanced && !continues ? 'switch' : undefined;
      };
      const onData = (response: Buffer): void => {
        try {
          const end = receive(response);
          if (end === undefined) return;
          ended.resolve(end);
        } catch (error) {
          ended.reject(error);
        }
        stream.off('data', onData);
      };
      stream.on('data', onData).on('error', (failure) => ended.reject(toGrpcError(failure)));
      stream.on('end', () => ended.reject(new GrpcError({ code: GRPC.unavailable, details: 'the stream ended' })));
      if (signal.aborted) abort();
      signal.addEventListener('abort', abort);
      stream.write({ create_request: { key: ZERO, range_end: ZERO, start_revision: String(revision), fragment } });
      return await ended.promise.finally(() => {
        clearTimeout(timeout);
        signal.removeEventListener('abort', abort);
        stream.off('data', onData).cancel();
      });
    } catch (cause) {
      if (!(cause instanceof GrpcError)) throw cause;
      session.login.forgetIfRefused(token, cause);
      const { reason } = classifyGrpcError(cause, false);
      // etcd sends a backlog 1,000 revisions at a time. A watch that has caught up gets them singly, so that fragments
      // would not help.
      if (cause.code === GRPC.resourceExhausted && reason === 'BrokenAnswer')
        return !fragment && received < backlogEnd ? 'switch' : 'tooLarge';
      const { url } = endpoint;
      throw new EtcdError({ reason, operation: 'watch', url, detail: cause.details, mayHaveHappened: false, cause });
    } finally {
      channel.close();
    }
  };

  /** Uses fragments only to get past a response that was too large, because of what they cost etcd. */
  const watchAll: EtcdWatchClient['watchAll'] = async ({ clusterId, revision }, onRevision, signal) => {
    let delivered: number | undefined;
    const deliver = (watched: WatchedRevision): boolean => {
      if (watched.revision === delivered) return false;
      delivered = watched.revision;
      onRevision(watched);
      return true;
    };
    for (let fragment = false; ; fragment = !fragment) {
      // Repeating the last revision makes the watch fail after a compaction at the next one, some of whose events etcd
      // would silently omit.
      const end = await runStream({ clusterId, revision: delivered ?? revision, fragment, deliver, signal });
      if (end !== 'switch') return end;
    }
  };

  return {
    ...createSessionClient(session),
    watchAll,
    currentRevision: (call) =>
      sendRequest(
        session,
        read('currentRevision', call),
        ['KV', 'Range'],
        { key: ZERO, count_only: true },
        ({ header }: IRangeResponse) => ({
          clusterId: hex(header.cluster_id),
          revision: parseNonNegative(header.revision),
        }),
      ),
    authState: (call) =>
      sendRequest(
        session,
        read('authState', call),
        ['Auth', 'AuthStatus'],
        {},
        ({ enabled }: { enabled?: boolean }, fields) => ({
          enabled: enabled === true,
          revision: fields.number(AUTH_STATUS_REVISION) ?? 0n,
        }),
      ),
    leaseTtl: (id, call) =>
      sendRequest(
        session,
        read('leaseTtl', call),
        ['Lease', 'LeaseTimeToLive'],
        { ID: String(id) },
        ({ grantedTTL }: ILeaseTimeToLiveResponse) => {
          const ttl = Number(grantedTTL);
          return Number.isSafeInteger(ttl) && ttl > 0 ? ttl : undefined;
        },
      ),
  };
};
