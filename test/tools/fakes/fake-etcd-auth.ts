/**
 * The users and roles of the fake etcd, as an immutable value. `test/contract/users/etcd-users.test.ts` compares it with real
 * etcd. Tokens are not simulated: every call is checked against the current password.
 */

import type {
  EtcdError,
  EtcdErrorReason,
  EtcdKeyRange,
  EtcdPasswordCheck,
  EtcdPermission,
} from '../../../runtime/ports/etcd.ts';

export type ErrorFactory = (reason: EtcdErrorReason, detail?: string) => EtcdError;

type User = { readonly password: string | undefined; readonly roles: readonly string[] };

/** etcd keeps users and roles even while authentication is disabled. */
export type AuthStore = {
  readonly enabled: boolean;
  readonly revision: bigint;
  readonly users: ReadonlyMap<string, User>;
  readonly roles: ReadonlyMap<string, readonly EtcdPermission[]>;
};

export type AuthChange = (store: AuthStore, refuse: ErrorFactory) => AuthStore;

export const EMPTY_AUTH: AuthStore = { enabled: false, revision: 1n, users: new Map(), roles: new Map() };

/** bcrypt rejects longer passwords when hashing, and ignores the excess bytes when verifying. */
const MAX_PASSWORD = 72;
const INVALID_CHANGE = 'etcdserver: invalid auth management';

const changed = (store: AuthStore, change: Partial<AuthStore>): AuthStore => ({
  ...store,
  ...change,
  revision: store.revision + 1n,
});
const withUser = (store: AuthStore, name: string, user: User): AuthStore =>
  changed(store, { users: new Map(store.users).set(name, user) });
const withRole = (store: AuthStore, role: string, permissions: readonly EtcdPermission[]): AuthStore =>
  changed(store, { roles: new Map(store.roles).set(role, permissions) });
const withoutEntry = <T>(map: ReadonlyMap<string, T>, name: string): ReadonlyMap<string, T> =>
  new Map([...map].filter(([other]) => other !== name));
const withoutRole = (user: User, role: string): User => ({
  ...user,
  roles: user.roles.filter((other) => other !== role),
});

const isSameRange = (a: EtcdKeyRange, b: EtcdKeyRange): boolean =>
  Buffer.compare(a.key, b.key) === 0 && Buffer.compare(a.rangeEnd, b.rangeEnd) === 0;

const contains = ({ key: start, rangeEnd }: EtcdKeyRange, key: Uint8Array): boolean => {
  if (rangeEnd.length === 0) return Buffer.compare(start, key) === 0;
  const isOpenEnded = rangeEnd.length === 1 && rangeEnd[0] === 0;
  return Buffer.compare(start, key) <= 0 && (isOpenEnded || Buffer.compare(key, rangeEnd) < 0);
};

const validatePassword = (password: string | undefined, refuse: ErrorFactory): void => {
  if (Buffer.byteLength(password ?? '') > MAX_PASSWORD)
    throw refuse('Unknown', 'bcrypt: password length exceeds 72 bytes');
};

export const userOf = (store: AuthStore, name: string, refuse: ErrorFactory): User => {
  const user = store.users.get(name);
  if (user === undefined) throw refuse('UserNotFound', 'etcdserver: user name not found');
  return user;
};

export const permissionsOf = (store: AuthStore, role: string, refuse: ErrorFactory): readonly EtcdPermission[] => {
  const permissions = store.roles.get(role);
  if (permissions === undefined) throw refuse('RoleNotFound', 'etcdserver: role name not found');
  return permissions;
};

export const checkPassword = (store: AuthStore, name: string, password: string): EtcdPasswordCheck => {
  if (!store.enabled) return 'authDisabled';
  const user = store.users.get(name);
  if (user === undefined) return 'rejected';
  if (user.password === undefined) return 'noPassword';
  return user.password === Buffer.from(password).toString('utf8', 0, MAX_PASSWORD) ? 'accepted' : 'rejected';
};

export const isAdmin = (store: AuthStore, name: string): boolean =>
  store.users.get(name)?.roles.includes('root') === true;

export const mayAccess = (store: AuthStore, name: string, key: string, access: 'Read' | 'Write'): boolean =>
  isAdmin(store, name) ||
  (store.users.get(name)?.roles ?? [])
    .flatMap((role) => store.roles.get(role) ?? [])
    .some((permission) => [access, 'ReadWrite'].includes(permission.access) && contains(permission, Buffer.from(key)));

/** Adds these users, of which `root` gets the root role, and enables authentication. */
export const withAuthEnabled = (store: AuthStore, passwords: Readonly<Record<string, string>>): AuthStore => {
  const users = new Map(store.users);
  for (const [name, password] of Object.entries(passwords))
    users.set(name, { password, roles: name === 'root' ? ['root'] : [] });
  return changed(store, { enabled: true, users, roles: new Map(store.roles).set('root', []) });
};

export const authChanges = {
  /** The only change that leaves the revision as it is. */
  enable: (store: AuthStore, refuse: ErrorFactory): AuthStore => {
    if (!isAdmin(store, 'root')) throw refuse('RootMissing', 'etcdserver: root user does not exist');
    return { ...store, enabled: true };
  },
  disable: (store: AuthStore): AuthStore => (store.enabled ? changed(store, { enabled: false }) : store),

  addUser:
    (name: string, password: string | undefined): AuthChange =>
    (store, refuse) => {
      validatePassword(password, refuse);
      if (store.users.has(name)) throw refuse('UserExists', 'etcdserver: user name already exists');
      return withUser(store, name, { password, roles: [] });
    },
  deleteUser:
    (name: string): AuthChange =>
    (store, refuse) => {
      if (store.enabled && name === 'root') throw refuse('InvalidRequest', INVALID_CHANGE);
      userOf(store, name, refuse);
      return changed(store, { users: withoutEntry(store.users, name) });
    },
  changePassword:
    (name: string, password: string): AuthChange =>
    (store, refuse) => {
      validatePassword(password, refuse);
      const user = userOf(store, name, refuse);
      return withUser(store, name, user.password === undefined ? user : { ...user, password });
    },
  grantRole:
    (name: string, role: string): AuthChange =>
    (store, refuse) => {
      const user = userOf(store, name, refuse);
      if (role !== 'root') permissionsOf(store, role, refuse);
      return user.roles.includes(role)
        ? store
        : withUser(store, name, { ...user, roles: [...user.roles, role].toSorted() });
    },
  revokeRole:
    (name: string, role: string): AuthChange =>
    (store, refuse) => {
      if (store.enabled && name === 'root' && role === 'root') throw refuse('InvalidRequest', INVALID_CHANGE);
      const user = userOf(store, name, refuse);
      if (!user.roles.includes(role)) throw refuse('NotGranted', 'etcdserver: role is not granted to the user');
      return withUser(store, name, withoutRole(user, role));
    },

  addRole:
    (role: string): AuthChange =>
    (store, refuse) => {
      if (store.roles.has(role)) throw refuse('RoleExists', 'etcdserver: role name already exists');
      return withRole(store, role, []);
    },
  deleteRole:
    (role: string): AuthChange =>
    (store, refuse) => {
      if (store.enabled && role === 'root') throw refuse('InvalidRequest', INVALID_CHANGE);
      permissionsOf(store, role, refuse);
      const users = new Map([...store.users].map(([name, user]) => [name, withoutRole(user, role)]));
      return changed(store, { users, roles: withoutEntry(store.roles, role) });
    },
  grantPermission:
    (role: string, permission: EtcdPermission): AuthChange =>
    (store, refuse) => {
      if (permission.key.length === 0 || !contains(permission, permission.key))
        throw refuse('InvalidRequest', INVALID_CHANGE);
      const permissions = permissionsOf(store, role, refuse);
      // etcd compares only the first permission that starts at this key.
      const first = permissions.find(({ key }) => Buffer.compare(key, permission.key) === 0);
      const granted =
        first !== undefined && isSameRange(first, permission)
          ? permissions.map((other) => (other === first ? permission : other))
          : [...permissions, permission].toSorted((a, b) => Buffer.compare(a.key, b.key));
      return withRole(store, role, granted);
    },
  revokePermission:
    (role: string, range: EtcdKeyRange): AuthChange =>
    (store, refuse) => {
      const permissions = permissionsOf(store, role, refuse);
      const kept = permissions.filter((permission) => !isSameRange(permission, range));
      if (kept.length === permissions.length)
        throw refuse('NotGranted', 'etcdserver: permission is not granted to the role');
      return withRole(store, role, kept);
    },
};
