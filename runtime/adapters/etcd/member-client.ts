/** Implements the etcd port by mapping each method to a request, which `request.ts` sends, and decoding the response. */

import type {
  IAlarmResponse,
  IDeleteRangeResponse,
  IDowngradeResponse,
  IHashKVResponse,
  IMemberAddResponse,
  IPutResponse,
  IRangeResponse,
  ISnapshotResponse,
} from 'etcd3';
import { plainText } from '../../../api/plain-text.ts';
import {
  type EtcdAlarm,
  type EtcdCall,
  type EtcdEndpoint,
  EtcdError,
  type EtcdMemberClient,
  type EtcdSnapshotChunk,
} from '../../ports/etcd.ts';
import { amount, hex, MAX_VERSION_LENGTH, toMembership, toStatus } from './answers.ts';
import { Login } from './login.ts';
import type { MessageFields } from './message-fields.ts';
import { type Method, type Operation, requestStream, type Session, sendRequest } from './request.ts';
import { SharedWire } from './shared-wire.ts';
import { GrpcError } from './wire.ts';

const READ_MS = 2_000;
const CHANGE_MS = 5_000;
const SCAN_MS = 30_000;
const DEFRAGMENT_MS = 60_000;
const SNAPSHOT_SILENCE_MS = 30_000;

/** Numeric enum values, because etcd3 silently sends 0 for a name that it spells differently. */
const ALARM_ACTION = { get: 0, deactivate: 2 };
const ALARM = { NOSPACE: 1, CORRUPT: 2 };
const DOWNGRADE = { validate: 0, enable: 1, cancel: 2 };

/** Numbers of the fields that etcd3's proto files lack. */
const HASH_KV_HASH_REVISION = 4;
const AUTH_STATUS_REVISION = 3;

export type MemberClientOptions = {
  /** Idle timeout of the connection; 0 closes it after each call. Defaults to two minutes. */
  readonly idleMs?: number | undefined;
};

const read = (name: string, call: EtcdCall | undefined, deadlineMs = READ_MS): Operation => ({
  name,
  writes: false,
  deadlineMs: call?.deadlineMs ?? deadlineMs,
  signal: call?.signal,
});
const change = (name: string, call: EtcdCall | undefined, deadlineMs = CHANGE_MS): Operation => ({
  ...read(name, call, deadlineMs),
  writes: true,
});

/** Detects a truncated stream, which gRPC reports as a success. */
async function* toChunks(pieces: AsyncIterable<ISnapshotResponse>): AsyncGenerator<EtcdSnapshotChunk, void, undefined> {
  let left: bigint | undefined;
  for await (const piece of pieces) {
    left = BigInt(piece.remaining_bytes);
    yield { blob: piece.blob, remainingBytes: left };
  }
  if (left === 0n) return;
  const what = left === undefined ? 'the stream was empty' : `the stream ended ${left} bytes early`;
  throw new GrpcError({ code: 13, details: what });
}

/** In a range request, a single zero byte means "from the first key" as `key` and "to the last key" as `range_end`. */
const ZERO = Buffer.alloc(1);

/** Creates a client for one member. It connects lazily and disconnects after `idleMs` without a call. */
export const createMemberClient = (endpoint: EtcdEndpoint, options: MemberClientOptions = {}): EtcdMemberClient => {
  const { url } = endpoint;
  const closing = new AbortController();
  const sharedWire = new SharedWire(endpoint, options.idleMs ?? 120_000);
  const session: Session = { url, sharedWire, login: new Login(endpoint), closed: closing.signal };

  const ask = <TResponse, T>(
    operation: Operation,
    method: Method,
    request: object,
    toResult: (answer: TResponse, fields: MessageFields) => T,
  ): Promise<T> => sendRequest(session, operation, method, request, toResult);

  const toDecimal = (operation: Operation, id: string): string => {
    if (/^[0-9a-f]{1,16}$/.test(id)) return BigInt(`0x${id}`).toString();
    throw new EtcdError({
      reason: 'InvalidRequest',
      operation: operation.name,
      url,
      detail: `invalid member ID "${id}"; use lowercase hexadecimal, as printed by etcdctl`,
      mayHaveHappened: false,
    });
  };

  return {
    url,

    status: async (call) => {
      const status = await ask(read('status', call), ['Maintenance', 'Status'], {}, toStatus);
      return session.login.isSigned ? { ...status, signsTokens: true } : status;
    },

    memberList: ({ linearizable }, call) =>
      ask(read('memberList', call), ['Cluster', 'MemberList'], { linearizable }, toMembership),

    memberAddLearner: (peerURLs, call) =>
      ask(
        change('memberAddLearner', call),
        ['Cluster', 'MemberAdd'],
        { peerURLs, isLearner: true },
        (answer: IMemberAddResponse) => ({ memberId: hex(answer.member.ID), membership: toMembership(answer) }),
      ),

    memberPromote: async (id, call) => {
      const operation = change('memberPromote', call);
      return ask(operation, ['Cluster', 'MemberPromote'], { ID: toDecimal(operation, id) }, toMembership);
    },

    memberRemove: async (id, call) => {
      const operation = change('memberRemove', call);
      return ask(operation, ['Cluster', 'MemberRemove'], { ID: toDecimal(operation, id) }, toMembership);
    },

    moveLeader: async (target, call) => {
      const operation = change('moveLeader', call);
      const request = { targetID: toDecimal(operation, target) };
      return ask(operation, ['Maintenance', 'MoveLeader'], request, () => undefined);
    },

    memberUpdate: async (id, peerURLs, call) => {
      const operation = change('memberUpdate', call);
      return ask(operation, ['Cluster', 'MemberUpdate'], { ID: toDecimal(operation, id), peerURLs }, toMembership);
    },

    authStatus: async (call) => {
      try {
        const operation = read('authStatus', call);
        const enabled = await ask(
          operation,
          ['Auth', 'AuthStatus'],
          {},
          (answer: { enabled?: boolean }) => answer.enabled === true,
        );
        if (!enabled) return 'off';
        // etcd 3.7 allows any client to call AuthStatus, but reading the root user requires the root role.
        return await ask(operation, ['Auth', 'UserGet'], { name: 'root' }, () => 'onForRoot' as const);
      } catch (failure) {
        // etcd rejects these requests only if authentication is enabled and the client is not root.
        if (failure instanceof EtcdError && ['AuthRequired', 'PermissionDenied'].includes(failure.reason)) {
          return 'onForOthers';
        }
        throw failure;
      }
    },
    authRevision: (call) =>
      ask(
        read('authRevision', call),
        ['Auth', 'AuthStatus'],
        {},
        (_, fields) => fields.number(AUTH_STATUS_REVISION) ?? 0n,
      ),
    authEnable: (call) => ask(change('authEnable', call), ['Auth', 'AuthEnable'], {}, () => undefined),
    authDisable: (call) => ask(change('authDisable', call), ['Auth', 'AuthDisable'], {}, () => undefined),
    userAdd: (name, password, call) =>
      ask(change('userAdd', call), ['Auth', 'UserAdd'], { name, password }, () => undefined),
    userChangePassword: (name, password, call) =>
      ask(change('userChangePassword', call), ['Auth', 'UserChangePassword'], { name, password }, () => undefined),
    userGrantRole: (user, role, call) =>
      ask(change('userGrantRole', call), ['Auth', 'UserGrantRole'], { user, role }, () => undefined),
    roleAdd: (name, call) => ask(change('roleAdd', call), ['Auth', 'RoleAdd'], { name }, () => undefined),

    alarms: (call) =>
      ask(
        read('alarms', call),
        ['Maintenance', 'Alarm'],
        { action: ALARM_ACTION.get },
        (answer: IAlarmResponse): readonly EtcdAlarm[] =>
          answer.alarms.flatMap(({ memberID, alarm }) => {
            const kind = alarm.toUpperCase();
            return kind === 'NOSPACE' || kind === 'CORRUPT' ? [{ memberId: hex(memberID), alarm: kind }] : [];
          }),
      ),

    disarm: async ({ memberId, alarm }, call) => {
      const operation = change('disarm', call);
      const request = {
        action: ALARM_ACTION.deactivate,
        memberID: toDecimal(operation, memberId),
        alarm: ALARM[alarm],
      };
      return ask(operation, ['Maintenance', 'Alarm'], request, () => undefined);
    },

    hashKv: (revision, call) =>
      ask(
        read('hashKv', call, SCAN_MS),
        ['Maintenance', 'HashKV'],
        { revision: revision.toString() },
        (answer: IHashKVResponse, fields) => ({
          hash: Number(answer.hash),
          compactRevision: BigInt(answer.compact_revision),
          hashRevision:
            fields.number(HASH_KV_HASH_REVISION) ?? (revision === 0n ? amount(answer.header.revision) : revision),
        }),
      ),

    countKeys: (revision, call) =>
      ask(
        read('countKeys', call, SCAN_MS),
        ['KV', 'Range'],
        {
          key: ZERO,
          range_end: ZERO,
          revision: revision.toString(),
          count_only: true,
          serializable: true,
        },
        ({ count }: IRangeResponse) => BigInt(count),
      ),

    keySizes: (after, limit, call) =>
      ask(
        read('keySizes', call, SCAN_MS),
        ['KV', 'Range'],
        // Appending a zero byte gives the smallest key greater than `after`.
        { key: Buffer.concat([after, ZERO]), range_end: ZERO, limit, serializable: true },
        ({ kvs }: IRangeResponse) =>
          kvs.map(({ key, value, version }) => ({
            key,
            sizeBytes: key.length + value.length,
            version: Number(version),
          })),
      ),

    defragment: (call) =>
      ask(change('defragment', call, DEFRAGMENT_MS), ['Maintenance', 'Defragment'], {}, () => undefined),

    compact: (revision, call) => {
      const request = { revision: revision.toString(), physical: true };
      return ask(change('compact', call, SCAN_MS), ['KV', 'Compact'], request, () => undefined);
    },

    downgrade: (action, target, call) =>
      ask(
        { ...change('downgrade', call), writes: action !== 'validate' },
        ['Maintenance', 'Downgrade'],
        { action: DOWNGRADE[action], version: target },
        (answer: IDowngradeResponse) => plainText(answer.version, MAX_VERSION_LENGTH),
      ),

    snapshot: (call) =>
      requestStream(session, read('snapshot', call, SNAPSHOT_SILENCE_MS), ['Maintenance', 'Snapshot'], {}, toChunks),

    get: (key, call) =>
      ask(
        read('get', call),
        ['KV', 'Range'],
        { key: Buffer.from(key), serializable: call?.serializable === true },
        ({ kvs: [found] }: IRangeResponse) =>
          found === undefined ? undefined : { value: found.value, modRevision: BigInt(found.mod_revision) },
      ),

    put: (key, value, call) =>
      ask(
        change('put', call),
        ['KV', 'Put'],
        { key: Buffer.from(key), value: Buffer.from(value) },
        (answer: IPutResponse) => BigInt(answer.header.revision),
      ),

    delete: (key, call) =>
      ask(change('delete', call), ['KV', 'DeleteRange'], { key: Buffer.from(key) }, (answer: IDeleteRangeResponse) =>
        Number(answer.deleted),
      ),

    close: () => {
      closing.abort();
      sharedWire.disconnect();
    },
  };
};
