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

const RESPONSE = { header: 1, created: 3, canceled: 4, compactRevision: 5, cancelReason: 6 };
const HEADER_CLUSTER_ID = 1;
const GRPC = { unknown: 2, resourceExhausted: 8, unavailable: 14 };

/** Splits a WatchResponse by revision. Without `fragment`, etcd never spreads a revision over two responses. */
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

/** Interprets a response without events. Throws if it ends the watch for any reason but compaction. */
const isCompacted = (response: Buffer, clusterId: ClusterId): boolean => {
  const fields = parseMessageFields(response);
  if (fields.number(RESPONSE.compactRevision) !== undefined) return true;
  if (fields.number(RESPONSE.canceled) === 1n)
    throw new GrpcError({ code: GRPC.unknown, details: fields.text(RESPONSE.cancelReason) ?? 'cancelled by etcd' });
  const found = fields.message(RESPONSE.header)?.number(HEADER_CLUSTER_ID)?.toString(16);
  if (fields.number(RESPONSE.created) === 1n && found !== clusterId)
    throw new GrpcError({ code: GRPC.unknown, details: `cluster ID mismatch: ${found}, expected ${clusterId}` });
  return false;
};

export const createWatchClient = (endpoint: EtcdEndpoint): EtcdWatchClient => {
  const session = openSession(endpoint);

  const watchAll: EtcdWatchClient['watchAll'] = async ({ clusterId, revision }, onRevision, signal) => {
    const channel = new EtcdChannel(endpoint, MAX_WATCH_RESPONSE_BYTES);
    const token = session.login.token(channel);
    try {
      const stream = await channel.openWatch(await token);
      const ended = Promise.withResolvers<'compacted'>();
      const abort = (): void => ended.reject(signal.reason);
      const onData = (response: Buffer): void => {
        try {
          const revisions = splitByRevision(response);
          if (revisions.length === 0 && isCompacted(response, clusterId)) ended.resolve('compacted');
          for (const one of revisions) onRevision(one);
        } catch (error) {
          stream.off('data', onData);
          ended.reject(error);
        }
      };
      stream.on('data', onData).on('error', (failure) => ended.reject(toGrpcError(failure)));
      stream.on('end', () => ended.reject(new GrpcError({ code: GRPC.unavailable, details: 'the stream ended' })));
      if (signal.aborted) abort();
      signal.addEventListener('abort', abort);
      stream.write({ create_request: { key: ZERO, range_end: ZERO, start_revision: String(revision) } });
      return await ended.promise.finally(() => {
        signal.removeEventListener('abort', abort);
        stream.off('data', onData).cancel();
      });
    } catch (cause) {
      if (!(cause instanceof GrpcError)) throw cause;
      session.login.forgetIfRefused(token, cause);
      const { reason } = classifyGrpcError(cause, false);
      if (cause.code === GRPC.resourceExhausted && reason === 'BrokenAnswer') return 'tooLarge';
      const { url } = endpoint;
      throw new EtcdError({ reason, operation: 'watch', url, detail: cause.details, mayHaveHappened: false, cause });
    } finally {
      channel.close();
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
