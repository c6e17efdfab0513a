import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type AccessFlags, type ConfigFile, resolveLogin } from './kubeconfig.ts';

const NOW = Date.parse('2026-01-01T00:00:00Z');
const base64 = (text: string): string => Buffer.from(text).toString('base64');

const file = (path: string, content: object): ConfigFile => ({ path, directory: `/home/me/${path}.d`, content });
const first = file('a', {
  'current-context': 'prod',
  contexts: [{ name: 'prod', context: { cluster: 'prod', user: 'me', namespace: 'etcd' } }],
  clusters: [{ name: 'prod', cluster: { server: 'https://prod:6443', 'certificate-authority': 'ca.pem' } }],
  users: [{ name: 'me', user: { token: 'geheim', 'client-certificate-data': base64('PEM') } }],
});
const second = file('b', {
  'current-context': 'test',
  contexts: [
    { name: 'prod', context: { cluster: 'elsewhere', user: 'me' } },
    { name: 'test', context: { cluster: 'test', user: 'robot' } },
  ],
  clusters: [{ name: 'test', cluster: { server: 'https://test:6443', 'insecure-skip-tls-verify': true } }],
  users: [{ name: 'robot', user: { tokenFile: '/run/token', exec: null } }],
});
const login = (flags: AccessFlags = {}, files = [first, second]) => resolveLogin(files, flags, NOW);

describe('kubeconfigs', () => {
  it('are merged as in kubectl: the first file that defines a name wins', () => {
    assert.deepEqual(login(), {
      context: 'prod',
      server: 'https://prod:6443',
      namespace: 'etcd',
      insecure: false,
      ca: { file: '/home/me/a.d/ca.pem' },
      certificate: { pem: 'PEM' },
      token: 'geheim',
    });
  });

  it('are overridden by flags', () => {
    const { server, namespace, insecure, tokenFile } = login({ context: 'test', namespace: 'x' });
    assert.deepEqual([server, namespace, insecure, tokenFile], ['https://test:6443', 'x', true, '/run/token']);
    assert.equal(login({ context: 'test' }).namespace, 'default');
    assert.equal(login({ user: 'robot', as: 'alice' }).impersonate, 'alice');
    assert.equal(login({ user: 'robot' }).token, undefined);
  });

  it('are rejected with an actionable error', () => {
    const refusals: readonly [AccessFlags, RegExp][] = [
      [{ context: 'nix' }, /a, b: there is no context "nix"\. Choose one with --context: prod, test\./],
      [{ cluster: 'nix' }, /no server for cluster "nix"/],
      [{ user: 'nix' }, /no user "nix"/],
      [{ server: 'https://a b' }, /is not a URL\. Write https:/],
      [{ namespace: 'a\u001b[2J' }, /the namespace contains a control character/],
    ];
    for (const [flags, expected] of refusals) assert.throws(() => login(flags), expected);
    assert.throws(() => login({}, [file('empty', {})]), /no context is selected/);
  });

  it('may omit the scheme of the server, and give no credentials to one without TLS', () => {
    assert.equal(login({ server: 'prod:6443' }).server, 'https://prod:6443');
    const { server, token, certificate, impersonate } = login({ server: 'http://prod', as: 'alice' });
    assert.deepEqual([server, token, certificate, impersonate], ['http://prod', undefined, undefined, 'alice']);
  });

  it('may specify a credential plugin', () => {
    const exec = {
      apiVersion: 'client.authentication.k8s.io/v1',
      command: './login',
      env: [{ name: 'A', value: 'b' }],
    };
    const cloud = file('c', { users: [{ name: 'cloud', user: { exec } }] });
    const plugin = login({ user: 'cloud' }, [first, cloud]).exec;
    assert.equal(plugin?.command, '/home/me/c.d/./login');
    assert.deepEqual(plugin.env, { A: 'b' });
  });

  it('may contain an auth-provider token, which kubectl renews', () => {
    const token = (exp: number): string => `x.${Buffer.from(JSON.stringify({ exp })).toString('base64url')}.y`;
    const withToken = (exp: number): ConfigFile =>
      file('o', {
        users: [{ name: 'oidc', user: { 'auth-provider': { name: 'oidc', config: { 'id-token': token(exp) } } } }],
      });
    const inSeconds = NOW / 1_000;
    assert.equal(login({ user: 'oidc' }, [first, withToken(inSeconds + 60)]).token, token(inSeconds + 60));
    assert.throws(
      () => login({ user: 'oidc' }, [first, withToken(inSeconds - 60)]),
      /Run "kubectl get namespaces" once/,
    );
  });
});
