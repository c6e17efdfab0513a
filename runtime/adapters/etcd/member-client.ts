/** Implements the etcd port by mapping each method to a request, which `request.ts` sends, and decoding the response. */

import type {
  IAlarmResponse,
  IAuthRoleGetResponse,
  IAuthRoleListResponse,
  IAuthUserGetResponse,
  IAuthUserListResponse,
  IDeleteRangeResponse,
  IDowngradeResponse,
  IHashKVResponse,
  IMemberAddResponse,
  IPutResponse,
  IRangeResponse,
  ISnapshotResponse,
} from 'etcd3';
import { plainText } from '../../../api/util/plain-text.ts';
import {
  type EtcdAlarm,
  type EtcdCall,
  type EtcdEndpoint,
  EtcdError,
  type EtcdMemberClient,
  type EtcdSnapshotChunk,
} from '../../ports/etcd.ts';
import { GrpcError } from './channel.ts';
import { Login, toPasswordCheck } from './login.ts';
import type { MessageFields } from './message-fields.ts';
import { type Method, type Operation, requestStream, type Session, sendRequest } from './request.ts';
import { hex, MAX_VERSION_LENGTH, parseNonNegative, toMembership, toPermission, toStatus } from './responses.ts';
import { createIdlePolicy, type IdlePolicy, SharedChannel } from './shared-channel.ts';

const READ_MS = 2_000;
const CHANGE_MS = 5_000;
const SCAN_MS = 30_000;
const DEFRAGMENT_MS = 60_000;
const SNAPSHOT_IDLE_TIMEOUT_MS = 30_000;

/** Numeric enum values, because etcd3 silently sends 0 for a name that it spells differently. */
const ALARM_ACTION = { get: 0, arm: 1, disarm: 2 };
const ALARM = { NOSPACE: 1, CORRUPT: 2 };
const DOWNGRADE = { validate: 0, enable: 1, cancel: 2 };
const PERMISSION_TYPE = { Read: 0, Write: 1, ReadWrite: 2 };

/** Numbers of the fields that etcd3's proto files lack. */
const HASH_KV_HASH_REVISION = 4;
export const AUTH_STATUS_REVISION = 3;

export type MemberClientOptions = {
  readonly idle?: IdlePolicy | undefined;
  readonly maxMessageBytes?: number;
};

export const read = (name: string, call: EtcdCall | undefined, deadlineMs = READ_MS): Operation => ({
  name,
  writes: false,
  deadlineMs: call?.deadlineMs ?? deadlineMs,
  signal: call?.signal,
});
const change = (name: string, call: EtcdCall | undefined, deadlineMs = CHANGE_MS): Operation => ({
  ...read(name, call, deadlineMs),
  writes: true,
});
const onUser = (operation: Operation): Operation => ({ ...operation, namesUser: true });

/** Detects a truncated stream, which gRPC reports as a success. */
async function* toChunks(
  messages: AsyncIterable<ISnapshotResponse>,
): AsyncGenerator<EtcdSnapshotChunk, void, undefined> {
  let remaining: bigint | undefined;
  for await (const message of messages) {
    remaining = BigInt(message.remaining_bytes);
    yield { blob: message.blob, remainingBytes: remaining };
  }
  if (remaining === 0n) return;
  const what = remaining === undefined ? 'the stream was empty' : `the stream ended ${remaining} bytes early`;
  throw new GrpcError({ code: 13, details: what });
}

/** In a range request, a single zero byte means "from the first key" as `key` and "to the last key" as `range_end`. */
export const ZERO = Buffer.alloc(1);

type OpenSession = Session & { close(): void };

export const openSession = (endpoint: EtcdEndpoint, options: MemberClientOptions = {}): OpenSession => {
  const closing = new AbortController();
  const sharedChannel = new SharedChannel(endpoint, options.idle ?? createIdlePolicy(), options.maxMessageBytes);
  const close = (): void => {
    closing.abort();
    sharedChannel.disconnect();
  };
  return { url: endpoint.url, sharedChannel, login: new Login(endpoint), closed: closing.signal, close };
};

/** Creates a client for one member. It connects lazily and disconnects when it is idle. */
export const createMemberClient = (endpoint: EtcdEndpoint, options: MemberClientOptions = {}): EtcdMemberClient =>
  createSessionClient(openSession(endpoint, options));

/** Small enough for the clients' own writes to get their turn in between. */
const FILLER_BATCH = 100;

export const createSessionClient = (session: OpenSession): EtcdMemberClient => {
  const { url } = session;

  const send = <TResponse, T>(
    operation: Operation,
    method: Method,
    request: object,
    toResult: (response: TResponse, fields: MessageFields) => T,
  ): Promise<T> => sendRequest(session, operation, method, request, toResult);

  const changeAuth = (operation: Operation, method: string, request: object): Promise<void> =>
    send(operation, ['Auth', method], request, () => undefined);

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

  const setAlarm =
    (action: 'arm' | 'disarm'): EtcdMemberClient['arm'] =>
    async ({ memberId, alarm }, call) => {
      const operation = change(action, call);
      const request = { action: ALARM_ACTION[action], memberID: toDecimal(operation, memberId), alarm: ALARM[alarm] };
      return send(operation, ['Maintenance', 'Alarm'], request, () => undefined);
    };

  return {
    url,
    hasConnectedWithin: (ms) => session.sharedChannel.ageMs < ms,

    status: async (call) => {
      const status = await send(read('status', call), ['Maintenance', 'Status'], {}, toStatus);
      return session.login.isSigned ? { ...status, signsTokens: true } : status;
    },

    memberList: ({ linearizable }, call) =>
      send(read('memberList', call), ['Cluster', 'MemberList'], { linearizable }, toMembership),

    memberAddLearner: (peerURLs, call) =>
      send(
        change('memberAddLearner', call),
        ['Cluster', 'MemberAdd'],
        { peerURLs, isLearner: true },
        (response: IMemberAddResponse) => ({ memberId: hex(response.member.ID), membership: toMembership(response) }),
      ),

    memberPromote: async (id, call) => {
      const operation = change('memberPromote', call);
      return send(operation, ['Cluster', 'MemberPromote'], { ID: toDecimal(operation, id) }, toMembership);
    },

    memberRemove: async (id, call) => {
      const operation = change('memberRemove', call);
      return send(operation, ['Cluster', 'MemberRemove'], { ID: toDecimal(operation, id) }, toMembership);
    },

    moveLeader: async (target, call) => {
      const operation = change('moveLeader', call);
      const request = { targetID: toDecimal(operation, target) };
      return send(operation, ['Maintenance', 'MoveLeader'], request, () => undefined);
    },

    memberUpdate: async (id, peerURLs, call) => {
      const operation = change('memberUpdate', call);
      return send(operation, ['Cluster', 'MemberUpdate'], { ID: toDecimal(operation, id), peerURLs }, toMembership);
    },

    authStatus: async (call) => {
      try {
        const operation = read('authStatus', call);
        const enabled = await send(
          operation,
          ['Auth', 'AuthStatus'],
          {},
          (response: { enabled?: boolean }) => response.enabled === true,
        );
        if (!enabled) return 'off';
        // etcd 3.7 allows any client to call AuthStatus, but reading the root user requires the root role.
        return await send(operation, ['Auth', 'UserGet'], { name: 'root' }, () => 'onForRoot' as const);
      } catch (failure) {
        // etcd rejects these requests only if authentication is enabled and the client is not root.
        if (failure instanceof EtcdError && ['AuthRequired', 'PermissionDenied'].includes(failure.reason)) {
          return 'onForOthers';
        }
        throw failure;
      }
    },
    commitFiller: async (count, call) => {
      // etcd sends this request through Raft, and syncs the log once for those that arrive together.
      const commit = () => send(read('commitFiller', call), ['Auth', 'AuthStatus'], {}, () => undefined);
      for (let left = count; left > 0; left -= FILLER_BATCH)
        await Promise.all(Array.from({ length: Math.min(left, FILLER_BATCH) }, commit));
    },
    checksPermissions: (call) =>
      send({ ...read('checksPermissions', call), anonymous: true }, ['Auth', 'RoleList'], {}, () => false).catch(
        (failure: unknown) => {
          if (failure instanceof EtcdError && failure.reason === 'AuthRequired') return true;
          throw failure;
        },
      ),
    authRevision: (call) =>
      send(
        read('authRevision', call),
        ['Auth', 'AuthStatus'],
        {},
        (_, fields) => fields.number(AUTH_STATUS_REVISION) ?? 0n,
      ),
    authEnable: (call) => changeAuth(change('authEnable', call), 'AuthEnable', {}),
    authDisable: (call) => changeAuth(change('authDisable', call), 'AuthDisable', {}),

    userList: (call) =>
      send(read('userList', call, CHANGE_MS), ['Auth', 'UserList'], {}, ({ users }: IAuthUserListResponse) => users),
    userRoles: (name, call) =>
      send(
        onUser(read('userRoles', call, CHANGE_MS)),
        ['Auth', 'UserGet'],
        { name },
        ({ roles }: IAuthUserGetResponse) => roles,
      ),
    userAdd: (name, password, call) =>
      changeAuth(
        change('userAdd', call),
        'UserAdd',
        password === undefined ? { name, options: { no_password: true } } : { name, password },
      ),
    userDelete: (name, call) => changeAuth(onUser(change('userDelete', call)), 'UserDelete', { name }),
    userChangePassword: (name, password, call) =>
      changeAuth(onUser(change('userChangePassword', call)), 'UserChangePassword', { name, password }),
    checkPassword: (name, password, call) =>
      send(
        { ...read('checkPassword', call, CHANGE_MS), anonymous: true },
        ['Auth', 'Authenticate'],
        { name, password },
        () => 'accepted' as const,
      ).catch(toPasswordCheck),
    userGrantRole: (user, role, call) =>
      changeAuth(onUser(change('userGrantRole', call)), 'UserGrantRole', { user, role }),
    userRevokeRole: (name, role, call) =>
      changeAuth(onUser(change('userRevokeRole', call)), 'UserRevokeRole', { name, role }),

    roleList: (call) =>
      send(read('roleList', call, CHANGE_MS), ['Auth', 'RoleList'], {}, ({ roles }: IAuthRoleListResponse) => roles),
    rolePermissions: (role, call) =>
      send(read('rolePermissions', call, CHANGE_MS), ['Auth', 'RoleGet'], { role }, ({ perm }: IAuthRoleGetResponse) =>
        perm.map(toPermission),
      ),
    roleAdd: (name, call) => changeAuth(change('roleAdd', call), 'RoleAdd', { name }),
    roleDelete: (role, call) => changeAuth(change('roleDelete', call), 'RoleDelete', { role }),
    roleGrantPermission: (name, { key, rangeEnd, access }, call) =>
      changeAuth(change('roleGrantPermission', call), 'RoleGrantPermission', {
        name,
        perm: { permType: PERMISSION_TYPE[access], key, range_end: rangeEnd },
      }),
    roleRevokePermission: (role, { key, rangeEnd }, call) =>
      changeAuth(change('roleRevokePermission', call), 'RoleRevokePermission', { role, key, range_end: rangeEnd }),

    alarms: (call) =>
      send(
        read('alarms', call),
        ['Maintenance', 'Alarm'],
        { action: ALARM_ACTION.get },
        (response: IAlarmResponse): readonly EtcdAlarm[] =>
          response.alarms.flatMap(({ memberID, alarm }) => {
            const kind = alarm.toUpperCase();
            return kind === 'NOSPACE' || kind === 'CORRUPT' ? [{ memberId: hex(memberID), alarm: kind }] : [];
          }),
      ),

    arm: setAlarm('arm'),
    disarm: setAlarm('disarm'),

    hashKv: (revision, call) =>
      send(
        read('hashKv', call, SCAN_MS),
        ['Maintenance', 'HashKV'],
        { revision: revision.toString() },
        (response: IHashKVResponse, fields) => ({
          hash: Number(response.hash),
          compactRevision: BigInt(response.compact_revision),
          hashRevision:
            fields.number(HASH_KV_HASH_REVISION) ??
            (revision === 0n ? parseNonNegative(response.header.revision) : revision),
        }),
      ),

    countKeys: (revision, call) =>
      send(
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
      send(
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
      send(change('defragment', call, DEFRAGMENT_MS), ['Maintenance', 'Defragment'], {}, () => undefined),

    compact: (revision, call) => {
      const request = { revision: revision.toString(), physical: true };
      return send(change('compact', call, SCAN_MS), ['KV', 'Compact'], request, () => undefined);
    },

    downgrade: (action, target, call) =>
      send(
        { ...change('downgrade', call), writes: action !== 'validate' },
        ['Maintenance', 'Downgrade'],
        { action: DOWNGRADE[action], version: target },
        (response: IDowngradeResponse) => plainText(response.version, MAX_VERSION_LENGTH),
      ),

    snapshot: (call) =>
      requestStream(
        session,
        read('snapshot', call, SNAPSHOT_IDLE_TIMEOUT_MS),
        ['Maintenance', 'Snapshot'],
        {},
        toChunks,
      ),

    get: (key, call) =>
      send(
        read('get', call),
        ['KV', 'Range'],
        { key: Buffer.from(key), serializable: call?.serializable === true },
        ({ kvs: [found] }: IRangeResponse) =>
          found === undefined ? undefined : { value: found.value, modRevision: BigInt(found.mod_revision) },
      ),

    put: (key, value, call) =>
      send(
        change('put', call),
        ['KV', 'Put'],
        { key: Buffer.from(key), value: Buffer.from(value) },
        (response: IPutResponse) => BigInt(response.header.revision),
      ),

    delete: (key, call) =>
      send(change('delete', call), ['KV', 'DeleteRange'], { key: Buffer.from(key) }, (response: IDeleteRangeResponse) =>
        Number(response.deleted),
      ),

    close: session.close,
  };
};
