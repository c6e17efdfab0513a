import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { etcdRoleName } from '../../../api/users.ts';
import { type EtcdPermission, prefixRange } from '../../ports/etcd.ts';
import {
  type Account,
  afterWrite,
  isRead,
  listAccounts,
  nextAccountStep,
  revokesReads,
  type WantedAccount,
} from './account.ts';

const owner = { namespace: 'shop', name: 'app' };
const ROLE = etcdRoleName(owner);

/** An account as etcd stores it. */
type Stored = {
  user: { password: string | undefined; roles: string[] } | undefined;
  role: EtcdPermission[] | undefined;
};

const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString();
const range = ({ key, rangeEnd }: EtcdPermission): string => `${text(key)} ${text(rangeEnd)}`;
const describeAll = (all: readonly EtcdPermission[] = []): string[] =>
  all.map((permission) => `${permission.access} ${range(permission)}`).sort();

/** Runs up to `limit` steps as a new process would, and returns the writes. The writes follow etcd's auth store. */
const run = (stored: Stored, wanted: WantedAccount | undefined, limit = 100): string[] => {
  let account: Account = { hasUser: stored.user !== undefined, hasRole: stored.role !== undefined };
  const password = wanted?.credentials?.password;
  const writes: string[] = [];
  for (let count = 0; count < limit; count += 1) {
    const step = nextAccountStep(owner, account, wanted);
    if (step === undefined) return writes;
    const { user, role = [] } = stored;
    if (isRead(step)) {
      const result = user?.password === undefined ? 'noPassword' : user.password === password ? 'accepted' : 'rejected';
      if (step.do === 'ReadUser') account = { ...account, roles: [...(user?.roles ?? [])] };
      else if (step.do === 'ReadRole') account = { ...account, permissions: [...role] };
      else account = { ...account, login: { password, result } };
      continue;
    }
    if (step.do === 'AddRole') stored.role = [];
    if (step.do === 'DeleteRole') stored.role = undefined;
    if (step.do === 'AddUser') stored.user = { password, roles: [] };
    if (step.do === 'DeleteUser') stored.user = undefined;
    if (step.do === 'SetPassword' && user?.password !== undefined) user.password = password;
    if (step.do === 'GrantRole') user?.roles.push(ROLE);
    if (step.do === 'RevokeRole' && user !== undefined) user.roles = user.roles.filter((name) => name !== step.role);
    if (step.do === 'RevokePermission')
      stored.role = role.filter((permission) => range(permission) !== range(step.permission));
    if (step.do === 'GrantPermission') {
      const first = role.find(({ key }) => text(key) === text(step.permission.key));
      const replaces = first !== undefined && range(first) === range(step.permission);
      stored.role = replaces
        ? role.map((permission) => (permission === first ? step.permission : permission))
        : [...role, step.permission];
    }
    writes.push(step.do);
    account = afterWrite(owner, account, step);
  }
  assert.notEqual(limit, 100, 'the steps come to an end');
  return writes;
};

const prefix = fc.constantFrom('/a/', '/a/b/', '/c/');
const password = fc.constantFrom('one', 'two', undefined);
const anyPermission = fc
  .tuple(prefix, fc.constantFrom('Read', 'Write', 'ReadWrite'), fc.constantFrom(undefined, [], [0]))
  .map(
    ([start, access, end]): EtcdPermission => ({
      ...prefixRange(start),
      access,
      ...(end && { rangeEnd: Uint8Array.from(end) }),
    }),
  );
const anyStored = fc.record({
  user: fc.option(fc.record({ password, roles: fc.subarray([ROLE, 'root', 'other']) }), { nil: undefined }),
  role: fc.option(fc.array(anyPermission, { maxLength: 5 }), { nil: undefined }),
});
const anyWanted = fc.record({
  permissions: fc.uniqueArray(fc.record({ prefix, access: fc.constantFrom('Read', 'ReadWrite') }), {
    selector: (permission) => permission.prefix,
  }),
  credentials: fc.record({ password }),
});

test("any account of the operator's becomes as wanted despite a crash, and then needs no writes", async () => {
  await fc.assert(
    fc.property(anyStored, fc.option(anyWanted, { nil: undefined }), fc.nat(12), (initial, wanted, crashAfter) => {
      const stored: Stored = structuredClone(initial);
      const isForeign = stored.user !== undefined && stored.role === undefined;
      const writes = [...run(stored, wanted, crashAfter), ...run(stored, wanted)];
      if (isForeign) return assert.deepEqual(writes, []);
      assert.deepEqual(stored.user, wanted && { password: wanted.credentials.password, roles: [ROLE] });
      assert.equal(stored.role === undefined, wanted === undefined);
      const permissions = wanted?.permissions.map((permission) => ({
        ...prefixRange(permission.prefix),
        access: permission.access,
      }));
      assert.deepEqual(describeAll(stored.role), describeAll(permissions));
      assert.deepEqual(run(stored, wanted), []);
    }),
    { numRuns: 2_000 },
  );
});

test('without credentials, no user is created or deleted and no password is set', async () => {
  await fc.assert(
    fc.property(anyStored, anyWanted, (stored, { permissions }) => {
      const writes = run(structuredClone(stored), { permissions, credentials: undefined });
      assert.deepEqual(
        writes.filter((write) => /^(Add|Delete|Set)/.test(write)),
        [],
      );
    }),
  );
});

test('the password changes before new access is granted, and old access is revoked last', () => {
  const role: EtcdPermission[] = [{ ...prefixRange('/a/'), access: 'Read' }];
  const wanted = { permissions: [{ prefix: '/a/b/', access: 'Read' as const }], credentials: { password: 'two' } };
  const writes = run({ user: { password: 'one', roles: [ROLE, 'root'] }, role }, wanted);
  assert.deepEqual(writes, ['RevokeRole', 'SetPassword', 'GrantPermission', 'RevokePermission']);
});

test("a role counts as the operator's only if an EtcdUser could have its name", () => {
  const odd = ['..', 'a?watch=1', 'A', 'a'.repeat(64)].map((name) => etcdRoleName({ namespace: 'shop', name }));
  const accounts = listAccounts(['root', 'shop/app'], ['root', ROLE, ...odd]);
  assert.deepEqual(Object.fromEntries(accounts), {
    root: { hasUser: true, hasRole: false },
    'shop/app': { hasUser: true, hasRole: true },
  });
});

test('a change of permissions ends watches only if it takes readable keys away', () => {
  type Grant = readonly [prefix: string, access: 'Read' | 'ReadWrite'];
  const revokes = (present: readonly EtcdPermission[], ...grants: readonly Grant[]): boolean => {
    const wanted = { permissions: grants.map(([prefix, access]) => ({ prefix, access })), credentials: undefined };
    let account: Account = { hasUser: true, hasRole: true, roles: [ROLE], permissions: present };
    for (let step = nextAccountStep(owner, account, wanted); step && !isRead(step);) {
      if (revokesReads(step, wanted)) return true;
      account = afterWrite(owner, account, step);
      step = nextAccountStep(owner, account, wanted);
    }
    return false;
  };
  const granted = (access: Grant[1]): EtcdPermission[] => [{ ...prefixRange('/a/b/'), access }];
  assert.ok(revokes(granted('Read')));
  assert.ok(revokes(granted('ReadWrite'), ['/a/b/c/', 'ReadWrite']));
  assert.ok(revokes([{ key: Buffer.from('/a/b/'), rangeEnd: Buffer.from('/z'), access: 'Read' }], ['/a/', 'Read']));
  assert.ok(!revokes(granted('ReadWrite'), ['/a/b/', 'Read']));
  assert.ok(!revokes(granted('ReadWrite'), ['/a/', 'Read']));
  assert.ok(!revokes(granted('Read'), ['/a/b/', 'Read'], ['/c/', 'ReadWrite']));
});
