/** The rules of golang.org/x/net/http/httpproxy for names and IPv6. access.test.ts makes real connections. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { selectProxy } from './proxy.ts';

const isProxied = (server: string, NO_PROXY: string): boolean =>
  selectProxy(new URL(`https://${server}`), undefined, { HTTPS_PROXY: 'proxy:3128', NO_PROXY }) !== undefined;

it('connects directly to loopback addresses and to what NO_PROXY lists', () => {
  const cases = [
    ...['localhost:6443', '127.9.9.9', '[::1]', '[::ffff:127.0.0.1]'].map((server) => [server, '']),
    ...['*', 'example.com', '.example.com', '*.example.com', 'a, API.Example.com ', 'example.com:443'].map((list) => [
      'api.example.com',
      list,
    ]),
    ['api.bücher.example', 'bücher.example'],
    ['10.1.2.3:6443', '10.9.9.9/8'],
    ['[fd00::1]', 'fd00::/8'],
    ['[fd00::1]', 'fd00:0::1'],
    ['[fd00::1]:6443', '[fd00::1]:6443'],
  ];
  for (const [server = '', list = ''] of cases) assert.equal(isProxied(server, list), false, `${server} ${list}`);
});

it('uses the proxy for everything else', () => {
  const cases = [
    ...['', ',', ':443', 'ample.com', '.example.com', '*.example.com', 'example.com:80', '0.0.0.0/0'].map((list) => [
      'example.com',
      list,
    ]),
    ...['10.1.2.4', '.2.3', '11.0.0.0/8', '10.0.0.0/33', '::/0', '10.1.2.0-10.1.2.9'].map((list) => ['10.1.2.3', list]),
    ['[fd00::1]', '0.0.0.0/0'],
  ];
  for (const [server = '', list = ''] of cases) assert.equal(isProxied(server, list), true, `${server} ${list}`);
});

it('uses HTTP_PROXY for a server without TLS', () => {
  const env = { HTTP_PROXY: 'plain:1', HTTPS_PROXY: 'secure:1' };
  assert.equal(selectProxy(new URL('http://example.com'), undefined, env)?.href, 'http://plain:1/');
});

it('rejects another kind of proxy without quoting its password', () => {
  assert.throws(() => selectProxy(new URL('https://example.com'), 'ftp://me:secret@proxy', {}), {
    message: 'The proxy-url in your kubeconfig is not a proxy URL. Write http://HOST:PORT, https://… or socks5://….',
  });
});
