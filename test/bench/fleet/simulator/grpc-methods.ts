/** Maps etcd's gRPC methods to the etcd port: the inverse of runtime/adapters/etcd/member-client.ts. */
import { hex } from '../../../../runtime/adapters/etcd/responses.ts';
import {
  type EtcdAuth,
  EtcdError,
  type EtcdMemberClient,
  type EtcdMembership,
} from '../../../../runtime/ports/etcd.ts';

type KeyRange = Record<'key' | 'range_end', Buffer>;

/** The fields of all requests. 64-bit integers are decimal strings. */
type Request = KeyRange &
  Record<
    'ID' | 'targetID' | 'memberID' | 'revision' | 'limit' | 'version' | 'name' | 'password' | 'user' | 'role',
    string
  > &
  Record<'linearizable' | 'serializable' | 'count_only', boolean> & {
    peerURLs: string[];
    value: Buffer;
    action: 0 | 1 | 2;
    alarm: number;
    perm: KeyRange & { permType: 0 | 1 | 2 };
  };

/** Returns the response, an array for a stream, or nothing for an empty response. */
type Method = (client: EtcdMemberClient, request: Request) => Promise<unknown>;

const ACCESS = ['Read', 'Write', 'ReadWrite'] as const;
const DOWNGRADE = ['validate', 'enable', 'cancel'] as const;
const LOGIN_ERRORS = {
  authDisabled: 'etcdserver: authentication is not enabled',
  noPassword: 'auth: authentication failed, password was given for no password user',
  rejected: 'etcdserver: authentication failed',
} as const;

const decimal = (id = '0'): string => String(BigInt(`0x${id}`));
const toRange = ({ key, range_end }: KeyRange) => ({ key: Uint8Array.from(key), rangeEnd: Uint8Array.from(range_end) });

/** The fake checks the password on every call, so the token is the login itself. */
const createToken = (auth: EtcdAuth): string => Buffer.from(JSON.stringify(auth)).toString('hex');
export const parseToken = (token: string): EtcdAuth => JSON.parse(Buffer.from(token, 'hex').toString());

const fromMembership = ({ clusterId, members }: EtcdMembership): object => ({
  header: { cluster_id: decimal(clusterId) },
  members: members.map((member) => ({ ...member, ID: decimal(member.id) })),
});

export const METHODS: Readonly<Record<string, Method>> = {
  Status: async (client) => {
    const { clusterId, memberId, leaderId, revision, ...rest } = await client.status();
    return {
      ...Object.fromEntries(
        Object.entries(rest).map(([name, value]) => [name, typeof value === 'bigint' ? String(value) : value]),
      ),
      header: { cluster_id: decimal(clusterId), member_id: decimal(memberId), revision: String(revision) },
      leader: decimal(leaderId),
    };
  },
  Alarm: async (client, { action, memberID, alarm }) => {
    if (action !== 0) return client.disarm({ memberId: hex(memberID), alarm: alarm === 1 ? 'NOSPACE' : 'CORRUPT' });
    const alarms = await client.alarms();
    return {
      alarms: alarms.map((alarm) => ({ memberID: decimal(alarm.memberId), alarm: alarm.alarm === 'NOSPACE' ? 1 : 2 })),
    };
  },
  HashKV: async (client, { revision }) => {
    const { hash, compactRevision, hashRevision } = await client.hashKv(BigInt(revision));
    return { header: {}, hash, compact_revision: String(compactRevision), hash_revision: String(hashRevision) };
  },
  Defragment: (client) => client.defragment(),
  MoveLeader: (client, { targetID }) => client.moveLeader(hex(targetID)),
  Downgrade: async (client, { action, version }) => ({ version: await client.downgrade(DOWNGRADE[action], version) }),
  Snapshot: (client) =>
    Array.fromAsync(client.snapshot(), ({ blob, remainingBytes }) => ({
      blob,
      remaining_bytes: String(remainingBytes),
    })),

  MemberList: (client, { linearizable }) => client.memberList({ linearizable }).then(fromMembership),
  MemberAdd: async (client, { peerURLs }) => {
    const { memberId, membership } = await client.memberAddLearner(peerURLs);
    return { ...fromMembership(membership), member: { ID: decimal(memberId) } };
  },
  MemberPromote: (client, { ID }) => client.memberPromote(hex(ID)).then(fromMembership),
  MemberRemove: (client, { ID }) => client.memberRemove(hex(ID)).then(fromMembership),
  MemberUpdate: (client, { ID, peerURLs }) => client.memberUpdate(hex(ID), peerURLs).then(fromMembership),

  Range: async (client, { key, range_end, count_only, revision, limit, serializable }) => {
    if (count_only) return { count: String(await client.countKeys(BigInt(revision))) };
    if (range_end.length > 0) {
      const sizes = await client.keySizes(key.subarray(0, -1), Number(limit));
      return { kvs: sizes.map((entry) => ({ ...entry, value: Buffer.alloc(entry.sizeBytes - entry.key.length) })) };
    }
    const found = await client.get(String(key), { serializable });
    return found && { kvs: [{ key, value: found.value, mod_revision: String(found.modRevision) }] };
  },
  Put: async (client, { key, value }) => ({ header: { revision: String(await client.put(String(key), value)) } }),
  DeleteRange: async (client, { key }) => ({ deleted: await client.delete(String(key)) }),
  Compact: (client, { revision }) => client.compact(BigInt(revision)),

  Authenticate: async (client, { name, password }) => {
    const result = await client.checkPassword(name, password);
    if (result === 'accepted') return { token: createToken({ username: name, password }) };
    const detail = LOGIN_ERRORS[result];
    throw new EtcdError({ reason: 'InvalidAuth', operation: 'login', url: client.url, detail, mayHaveHappened: false });
  },
  AuthStatus: async (client) => ({
    enabled: (await client.authStatus()) !== 'off',
    authRevision: String(await client.authRevision()),
  }),
  AuthEnable: (client) => client.authEnable(),
  AuthDisable: (client) => client.authDisable(),
  UserList: async (client) => ({ users: await client.userList() }),
  UserGet: async (client, { name }) => ({ roles: await client.userRoles(name) }),
  UserAdd: (client, { name, password }) => client.userAdd(name, password || undefined),
  UserDelete: (client, { name }) => client.userDelete(name),
  UserChangePassword: (client, { name, password }) => client.userChangePassword(name, password),
  UserGrantRole: (client, { user, role }) => client.userGrantRole(user, role),
  UserRevokeRole: (client, { name, role }) => client.userRevokeRole(name, role),
  RoleList: async (client) => ({ roles: await client.roleList() }),
  RoleGet: async (client, { role }) => ({
    perm: (await client.rolePermissions(role)).map(({ key, rangeEnd, access }) => ({
      key,
      range_end: rangeEnd,
      permType: ACCESS.indexOf(access),
    })),
  }),
  RoleAdd: (client, { name }) => client.roleAdd(name),
  RoleDelete: (client, { role }) => client.roleDelete(role),
  RoleGrantPermission: (client, { name, perm }) =>
    client.roleGrantPermission(name, { ...toRange(perm), access: ACCESS[perm.permType] }),
  RoleRevokePermission: (client, request) => client.roleRevokePermission(request.role, toRange(request)),
};
