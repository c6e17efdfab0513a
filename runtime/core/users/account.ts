/**
 * Compares an account, which is an etcd user together with its role, with what it should be, one request at a time.
 * The role marks the user as the operator's, so it is added first and deleted last.
 */
import { etcdRoleName, etcdUserName, type NamespacedName, parseEtcdRoleName } from '../../../api/users.ts';
import { type EtcdKeyRange, type EtcdPasswordCheck, type EtcdPermission, prefixRange } from '../../ports/etcd.ts';
import type { Permission } from './admission.ts';

/** What is known about an account. The optional fields have not been read yet. */
export type Account = {
  readonly hasUser: boolean;
  readonly hasRole: boolean;
  readonly roles?: readonly string[];
  readonly permissions?: readonly EtcdPermission[];
  /** The result of the last login, and the password that it was for. */
  readonly login?: { readonly password: string | undefined; readonly result: EtcdPasswordCheck } | undefined;
};

export type WantedAccount = {
  readonly permissions: readonly Permission[];
  /**
   * The credentials in the user's Secret, with no password for a certificate login. While they are unknown, the user is
   * neither created nor is its password changed.
   */
  readonly credentials: { readonly password: string | undefined } | undefined;
};

export type AccountRead = { readonly do: 'ReadUser' | 'ReadRole' | 'CheckPassword' };

/** No step carries the password, because steps are logged. */
export type AccountWrite =
  | { readonly do: 'AddRole' | 'AddUser' | 'SetPassword' | 'GrantRole' | 'DeleteUser' | 'DeleteRole' }
  | { readonly do: 'RevokeRole'; readonly role: string }
  | { readonly do: 'GrantPermission' | 'RevokePermission'; readonly permission: EtcdPermission };

export type AccountStep = AccountRead | AccountWrite;

export const NO_ACCOUNT: Account = { hasUser: false, hasRole: false };

export const isRead = (step: AccountStep): step is AccountRead =>
  step.do === 'ReadUser' || step.do === 'ReadRole' || step.do === 'CheckPassword';

export const isForeign = ({ hasUser, hasRole }: Account): boolean => hasUser && !hasRole;

const KUBERNETES_NAME = /^[a-z0-9]([-a-z0-9.]{0,61}[a-z0-9])?$/;

/**
 * The accounts in etcd's lists of users and roles, by user name. The lists are untrusted, and the names are later sent
 * to the API server, so a role that no EtcdUser could have is not counted as the operator's.
 */
export const listAccounts = (users: readonly string[], roles: readonly string[]): Map<string, Account> => {
  const accounts = new Map<string, Account>(users.map((name) => [name, { hasUser: true, hasRole: false }]));
  for (const role of roles) {
    const owner = parseEtcdRoleName(role);
    if (owner === undefined || !KUBERNETES_NAME.test(owner.namespace) || !KUBERNETES_NAME.test(owner.name)) continue;
    const name = etcdUserName(owner);
    accounts.set(name, { ...(accounts.get(name) ?? NO_ACCOUNT), hasRole: true });
  }
  return accounts;
};

const sameBytes = (a: Uint8Array, b: Uint8Array): boolean =>
  a.length === b.length && a.every((byte, at) => byte === b[at]);
const sameRange = (a: EtcdKeyRange, b: EtcdKeyRange): boolean =>
  sameBytes(a.key, b.key) && sameBytes(a.rangeEnd, b.rangeEnd);

const nextLoginStep = ({ hasUser, login }: Account, password: string | undefined): AccountStep | undefined => {
  if (!hasUser) return { do: 'AddUser' };
  if (login === undefined || login.password !== password) return { do: 'CheckPassword' };
  // etcd cannot add a password to a user without one, or remove it. This happens when an EtcdUser is recreated with the
  // other kind of login.
  if ((login.result === 'noPassword') !== (password === undefined)) return { do: 'DeleteUser' };
  return password === undefined || login.result === 'accepted' ? undefined : { do: 'SetPassword' };
};

/** Grants before it revokes, so that keys which both the old and the new prefixes cover stay accessible throughout. */
const nextPermissionStep = (
  present: readonly EtcdPermission[],
  permissions: readonly Permission[],
): AccountStep | undefined => {
  const wanted = permissions.map(({ prefix, access }) => ({ ...prefixRange(prefix), access }));
  for (const permission of wanted) {
    const [first, second] = present.filter(({ key }) => sameBytes(key, permission.key));
    // etcd updates only the first entry with a given start key, and adds a duplicate if that one ends elsewhere.
    const conflicting =
      [first, second].find((granted) => granted !== undefined && !sameRange(granted, permission)) ?? second;
    if (conflicting !== undefined) return { do: 'RevokePermission', permission: conflicting };
    if (first?.access !== permission.access) return { do: 'GrantPermission', permission };
  }
  const extra = present.find((granted) => !wanted.some((permission) => sameRange(granted, permission)));
  return extra === undefined ? undefined : { do: 'RevokePermission', permission: extra };
};

/** The next request for an account, or undefined if none is needed. Without `wanted`, the account is removed. */
export const nextAccountStep = (
  owner: NamespacedName,
  account: Account,
  wanted: WantedAccount | undefined,
): AccountStep | undefined => {
  const { hasUser, hasRole, roles, permissions } = account;
  if (!hasRole) return hasUser || wanted?.credentials === undefined ? undefined : { do: 'AddRole' };
  if (wanted === undefined) return { do: hasUser ? 'DeleteUser' : 'DeleteRole' };
  if (hasUser && roles === undefined) return { do: 'ReadUser' };
  if (permissions === undefined) return { do: 'ReadRole' };
  const role = etcdRoleName(owner);
  const other = roles?.find((name) => name !== role);
  if (other !== undefined) return { do: 'RevokeRole', role: other };
  return (
    // The password comes first, so that whoever knows an earlier one does not receive the new permissions.
    (wanted.credentials && nextLoginStep(account, wanted.credentials.password)) ??
    nextPermissionStep(permissions, wanted.permissions) ??
    (hasUser && roles?.length === 0 ? { do: 'GrantRole' } : undefined)
  );
};

const startsWith = (key: Uint8Array, start: Uint8Array): boolean => sameBytes(key.subarray(0, start.length), start);

/** A range that is not a prefix was granted directly in etcd, and counts as not covered. */
const staysReadable = ({ key, rangeEnd }: EtcdKeyRange, wanted: readonly Permission[]): boolean =>
  sameBytes(rangeEnd, prefixRange(new TextDecoder().decode(key)).rangeEnd) &&
  wanted.some(({ prefix }) => startsWith(key, new TextEncoder().encode(prefix)));

/** Whether the write takes away keys that the user may be watching. */
export const revokesReads = (write: AccountWrite, wanted: WantedAccount | undefined): boolean =>
  write.do === 'RevokePermission'
    ? !staysReadable(write.permission, wanted?.permissions ?? [])
    : write.do === 'DeleteUser' || write.do === 'RevokeRole';

/** The account after etcd has confirmed a write. A password counts as set only after a login. */
export const afterWrite = (owner: NamespacedName, account: Account, write: AccountWrite): Account => {
  const { roles = [], permissions = [] } = account;
  switch (write.do) {
    case 'AddRole':
      return { ...account, hasRole: true, permissions: [] };
    case 'AddUser':
    case 'DeleteUser':
      return { ...account, hasUser: write.do === 'AddUser', roles: [], login: undefined };
    case 'SetPassword':
      return { ...account, login: undefined };
    case 'GrantRole':
      return { ...account, roles: [...roles, etcdRoleName(owner)] };
    case 'RevokeRole':
      return { ...account, roles: roles.filter((role) => role !== write.role) };
    case 'GrantPermission':
    case 'RevokePermission': {
      const others = permissions.filter((granted) => !sameRange(granted, write.permission));
      return { ...account, permissions: write.do === 'GrantPermission' ? [...others, write.permission] : others };
    }
    case 'DeleteRole':
      return NO_ACCOUNT;
    default:
      return write satisfies never;
  }
};
