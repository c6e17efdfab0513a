/** Tests the validation of EtcdUsers and of spec.auth.allowUsers against a real API server. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { type ApiServer, startApiServer } from './apiserver.ts';
import { definitions } from './definitions.ts';
import { withOfflineCheck } from './offline-check.ts';

const apiVersion = 'etcd-operator.cozystack.io/v1alpha2';
const NAMESPACED = `/apis/${apiVersion}/namespaces/default`;
let server: ApiServer;
let counter = 0;

before(async () => {
  server = withOfflineCheck(await startApiServer());
  await server.define(...(await definitions(join(import.meta.dirname, '../../..'))));
});
after(() => server[Symbol.asyncDispose]());

describe('EtcdUser', () => {
  const minimal = { clusterRef: { name: 'demo' }, permissions: [{ prefix: '/app/' }] };
  const create = (spec: object, name = `user${++counter}`) =>
    server.request('POST', `${NAMESPACED}/etcdusers?fieldValidation=Strict`, {
      apiVersion,
      kind: 'EtcdUser',
      metadata: { name },
      spec: { ...minimal, ...spec },
    });
  const change = async (spec: object) => {
    const { body } = await create({});
    return server.request('PUT', `${NAMESPACED}/etcdusers/${body.metadata.name}`, {
      ...body,
      spec: { ...minimal, ...spec },
    });
  };

  it('defaults to a password login and to write access', async () => {
    const { body } = await create({});
    assert.deepEqual(body.spec, {
      ...minimal,
      login: 'Password',
      permissions: [{ prefix: '/app/', access: 'ReadWrite' }],
    });
  });

  it('accepts changes to the permissions, the password and the Secret', async () => {
    const { code, body } = await change({
      permissions: [],
      passwordSecretRef: { name: 'mine' },
      secret: {
        name: 'other',
        additionalKeys: { 'etcd-client-ca.crt': 'ca.crt' },
        labels: { 'example.org/team': 'a' },
        annotations: { note: 'any text' },
      },
    });
    assert.equal(code, 200, body.message);
  });

  const invalid: [string, () => ReturnType<typeof create>, RegExp][] = [
    [
      'a prefix without a slash',
      () => create({ permissions: [{ prefix: '/app' }] }),
      /permissions\[0\]\.prefix.*slash/,
    ],
    ['the empty prefix', () => create({ permissions: [{ prefix: '' }] }), /permissions\[0\]\.prefix.*slash/],
    ['a prefix with a space', () => create({ permissions: [{ prefix: ' /app/' }] }), /prefix.*without spaces/],
    ['a prefix twice', () => create({ permissions: [{ prefix: '/a/' }, { prefix: '/a/' }] }), /Duplicate/],
    [
      'a role as access',
      () => create({ permissions: [{ prefix: '/a/', access: 'root' }] }),
      /permissions\[0\]\.access/,
    ],
    ['a list of roles', () => create({ roles: ['root'] }), /unknown field "spec.roles"/],
    [
      'a password with a certificate login',
      () => create({ login: 'Certificate', passwordSecretRef: { name: 'mine' } }),
      /spec.passwordSecretRef cannot be combined/,
    ],
    [
      'a password key with a certificate login',
      () => create({ login: 'Certificate', secret: { additionalKeys: { secret: 'password' } } }),
      /additionalKeys refers to the password/,
    ],
    ["a cluster's Secret", () => create({ secret: { name: 'demo-root-in-use' } }), /spec.secret.name.*reserved/],
    ['a standard key', () => create({ secret: { additionalKeys: { 'ca.crt': 'tls.crt' } } }), /standard key/],
    ['a path as key', () => create({ secret: { additionalKeys: { '..data': 'ca.crt' } } }), /invalid key/],
    [
      "the operator's labels",
      () => create({ secret: { labels: { 'etcd-operator.cozystack.io/cluster': 'demo' } } }),
      /spec.secret.labels must not/,
    ],
    ['a long name', () => create({}, 'a'.repeat(64)), /at most 63/],
    ['another cluster', () => change({ clusterRef: { name: 'demo', namespace: 'b' } }), /clusterRef is immutable/],
    ['another login', () => change({ login: 'Certificate' }), /login is immutable/],
  ];
  for (const [what, request, message] of invalid) {
    it(`rejects ${what}`, async () => assert.match((await request()).body.message ?? 'accepted', message));
  }
});

describe('spec.auth.allowUsers', () => {
  const create = (rule: object) =>
    server.request('POST', `${NAMESPACED}/etcdclusters?dryRun=All&fieldValidation=Strict`, {
      apiVersion,
      kind: 'EtcdCluster',
      metadata: { name: 'shared' },
      spec: {
        version: '3.6.16',
        auth: { allowUsers: [{ namespaceSelector: {}, prefixes: ['/{namespace}/'], ...rule }] },
      },
    });

  it('accepts the namespace placeholder', async () => {
    const { code, body } = await create({ prefixes: ['/{namespace}/', 'cilium/', '/'], access: 'Read' });
    assert.equal(code, 201, body.message);
  });

  for (const prefix of ['/{namespace}', '/{name}/', '/{{namespace}}/', '']) {
    it(`rejects the prefix "${prefix}"`, async () =>
      assert.match((await create({ prefixes: [prefix] })).body.message, /allowUsers\[0\]\.prefixes\[0\]/));
  }

  it('rejects NotIn without values, which would select every namespace', async () => {
    const { body } = await create({ namespaceSelector: { matchExpressions: [{ key: 'team', operator: 'NotIn' }] } });
    assert.match(body.message, /needs values/);
  });
});
