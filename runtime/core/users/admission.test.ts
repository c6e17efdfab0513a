import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import {
  type Admission,
  admitUsers,
  type Permission,
  requestedPermissions,
  type User,
  type UserCluster,
} from './admission.ts';
import { userFixture } from './user.fixture.ts';

type Auth = Partial<NonNullable<UserCluster['spec']['auth']>>;

const OWN_PREFIX = { namespaceSelector: { matchLabels: { etcd: 'shared' } }, prefixes: ['/{namespace}/'] };
const CATALOG = { namespaceSelector: {}, prefixes: ['/catalog/'], access: 'Read' as const };

const admit = (
  auth: Auth,
  users: readonly User[],
  labels: Record<string, string> = { etcd: 'shared' },
): Admission[] => {
  const cluster = { namespace: 'etcd', name: 'demo', spec: { auth: { enabled: true, ...auth } } };
  const admissions = admitUsers(cluster, users, () => labels, 0);
  return users.map((user) => {
    const admission = admissions.get(user);
    assert.ok(admission?.known);
    return admission.value;
  });
};

const asking = (prefix: string, access: Permission['access'] = 'ReadWrite'): User =>
  userFixture('shop/app', { permissions: [{ prefix, access }] });

for (const [what, user, reason] of [
  ['its own prefix', asking('/shop/'), undefined],
  ['a prefix below its own', asking('/shop/orders/'), undefined],
  ['reading a prefix from another rule', asking('/catalog/', 'Read'), undefined],
  ['anything in the namespace of the cluster', userFixture('etcd/app', { permissions: [{ prefix: '/' }] }), undefined],
  ['writing a prefix that it may only read', asking('/catalog/'), 'PrefixNotAllowed'],
  ['a prefix above its own', asking('/'), 'PrefixNotAllowed'],
  ['the prefix of a namespace whose name starts like its own', asking('/shop-2/'), 'PrefixNotAllowed'],
  ['the placeholder itself', asking('/{namespace}/'), 'PrefixNotAllowed'],
  ['a certificate login without mutual TLS', userFixture('shop/app', { login: 'Certificate' }), 'LoginUnsupported'],
] as const) {
  test(`a user is ${reason === undefined ? 'allowed' : 'refused'} ${what}`, () => {
    assert.equal(admit({ allowUsers: [OWN_PREFIX, CATALOG] }, [user])[0]?.refusal?.reason, reason);
  });
}

test('a namespace that no rule selects keeps nothing, but one whose labels are unknown is not judged', () => {
  const user = userFixture('shop/app', {}, { status: { grants: [{ prefix: '/shop/', access: 'Read' }] } });
  const [admission] = admit({ allowUsers: [OWN_PREFIX] }, [user], {});
  assert.deepEqual([admission?.refusal?.reason, admission?.kept], ['NamespaceNotAllowed', undefined]);
  const cluster = { namespace: 'etcd', name: 'demo', spec: {} };
  assert.equal(admitUsers(cluster, [user], () => undefined, 0).get(user)?.known, false);
});

test('the limit counts each namespace, prefers users in force and then the oldest, and removes none', () => {
  const created = (key: string, day: number, status = {}): User =>
    userFixture(key, {}, { metadata: { creationTimestamp: `2030-01-0${day}T00:00:00Z` }, status });
  const refused = { ...created('shop/refused', 1), spec: asking('/').spec };
  const users = [
    created('shop/younger', 3),
    created('shop/older', 2),
    created('shop/in-force', 4, { grants: [] }),
    created('blog/elsewhere', 5),
    refused,
  ];
  const reasons = (maxUsersPerNamespace: number): unknown[] =>
    admit({ allowUsers: [OWN_PREFIX], maxUsersPerNamespace }, users).map(({ refusal }) => refusal?.reason);
  assert.deepEqual(reasons(2), ['TooManyUsers', undefined, undefined, undefined, 'PrefixNotAllowed']);
  assert.deepEqual(reasons(0), ['TooManyUsers', 'TooManyUsers', undefined, 'TooManyUsers', 'PrefixNotAllowed']);
});

test('whatever is accepted or kept gives access only to keys that a rule allows', async () => {
  const path = fc
    .array(fc.constantFrom('shop', 'a', 'ab'), { maxLength: 2 })
    .map((parts) => ['', ...parts, ''].join('/'));
  const permission = fc.record({ prefix: path, access: fc.constantFrom('Read' as const, 'ReadWrite' as const) });
  const permissions = fc.array(permission, { maxLength: 3 });
  const permits = (all: readonly Permission[], key: string, access: string): boolean =>
    all.some((permission) => key.startsWith(permission.prefix) && permission.access.includes(access));
  await fc.assert(
    fc.property(permissions, permissions, permissions, path, (rules, requested, grants, key) => {
      const allowUsers = rules.map(({ prefix, access }) => ({
        namespaceSelector: {},
        prefixes: [prefix.replace('shop', '{namespace}')],
        access,
      }));
      const user = userFixture('shop/app', { permissions: requested }, { status: { grants } });
      const { refusal, kept = [] } = admit({ allowUsers }, [user])[0] ?? {};
      const accepted = refusal === undefined ? requestedPermissions(user) : [];
      for (const access of ['Read', 'Write']) {
        if (permits([...accepted, ...kept], key, access)) assert.ok(permits(rules, key, access));
        if (permits(kept, key, access)) assert.ok(permits(grants, key, access));
      }
    }),
    { numRuns: 1_000 },
  );
});
