import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { delimiter, dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { createTempDir, KUBECONFIG_VALUES, KUBECONFIGS } from './access.fixture.ts';
import { type AccessFlags, type Login, loadLogin } from './kubeconfig.ts';

const save = async (t: TestContext, content: string | Buffer): Promise<string> => {
  const path = join(await createTempDir(t), 'config');
  await writeFile(path, content);
  return path;
};

const FIRST = `current-context: prod
contexts: [{name: prod, context: {cluster: prod, user: me, namespace: etcd}}]
clusters: [{name: prod, cluster: {server: "https://prod:6443", certificate-authority: ca.pem}}]
users: [{name: me, user: {token: geheim}}, {name: admin, user: {as: bob, as-groups: [admins]}}]`;

const SECOND = `current-context: test
contexts: [{name: prod, context: {cluster: elsewhere}}, {name: test, context: {cluster: test, user: robot}}]
clusters: [{name: test, cluster: {server: "https://test:6443"}}]
users: [{name: robot, user: {tokenFile: token}}]`;

/** Lists both files in KUBECONFIG, after a missing and an empty one. */
const setUp = async (t: TestContext): Promise<{ paths: string[]; login(flags?: AccessFlags): Promise<Login> }> => {
  const paths = [await save(t, FIRST), await save(t, SECOND)];
  const KUBECONFIG = ['/nix', await save(t, ''), ...paths].join(delimiter);
  return { paths, login: (flags = {}) => loadLogin(flags, { KUBECONFIG }) };
};

test('the first file that defines a name wins, and paths start at the directory of their own file', async (t) => {
  const { paths, login } = await setUp(t);
  const [first = '', second = ''] = paths.map(dirname);
  const { cluster, user, namespace } = await login();
  assert.deepEqual(
    [cluster.server, cluster.caFile, user.token, namespace],
    ['https://prod:6443', join(first, 'ca.pem'), 'geheim', 'etcd'],
  );
  assert.equal((await login({ context: 'test' })).user.tokenFile, join(second, 'token'));
});

test('flags override the context', async (t) => {
  const { login } = await setUp(t);
  const { cluster, user, namespace } = await login({ cluster: 'test', user: 'robot', namespace: 'x' });
  assert.deepEqual([cluster.server, user.name, namespace], ['https://test:6443', 'robot', 'x']);
  assert.equal((await login({ context: 'test' })).namespace, 'default');
  assert.equal((await login({ server: 'other:6443' })).cluster.server, 'https://other:6443');
});

test('a selection that cannot work is rejected with what to do', async (t) => {
  const { login } = await setUp(t);
  const refusals: readonly [AccessFlags, RegExp][] = [
    [{ context: 'nix' }, /config: there is no context "nix"\. Choose one with --context: prod, test\./],
    [{ cluster: 'nix' }, /no server for cluster "nix"/],
    [{ user: 'nix' }, /no user "nix"/],
    [{ user: 'admin' }, /as-groups is not supported/],
    [{ server: 'https://a b' }, /is not a URL\. Write https:/],
    [{ namespace: 'a\u001b[2J' }, /the namespace contains a control character/],
    [{ kubeconfig: await save(t, '') }, /no context is selected/],
    [{ kubeconfig: '/nix' }, /No kubeconfig found at \/nix\./],
  ];
  for (const [flags, expected] of refusals) await assert.rejects(login(flags), expected);
});

for (const [name, content] of Object.entries(KUBECONFIGS)) {
  test(`reads a kubeconfig as kubectl does: ${name}`, async (t) => {
    const { cluster, namespace } = await loadLogin({ kubeconfig: await save(t, content) }, {});
    assert.deepEqual({ server: cluster.server, namespace, insecure: cluster.skipTLSVerify }, KUBECONFIG_VALUES);
  });
}

test('names the line of a mistake without quoting its content', async (t) => {
  const cases = {
    'a: 1\ntoken: "geheim\\q"': '2: invalid YAML. Double the backslash, or use single quotes.',
    'contexts:\n- name: a\n  context:\n    namespace: no': '4: namespace must be a string. Put it in quotes.',
    geheim: '1: a kubeconfig must be a map of clusters, users and contexts.',
  };
  for (const [content, message] of Object.entries(cases)) {
    const kubeconfig = await save(t, content);
    await assert.rejects(loadLogin({ kubeconfig }, {}), { message: `${kubeconfig}:${message}` });
  }
});
