/**
 * Kubeconfigs, proxies and CAs, with what kubectl makes of them. The unit tests hold the plugin to these results, and
 * test/contract/kubectl/kubectl-files.test.ts holds kubectl to them. All servers run in the test's process.
 */
import { once } from 'node:events';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer as createHttpServer, type IncomingMessage } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { issue, SERVER_AUTH } from '../../functions/server/certificates.fixture.ts';

export const listen = async (t: TestContext, server: Server): Promise<number> => {
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => server.close());
  return (server.address() as AddressInfo).port;
};

export const createTempDir = async (t: TestContext): Promise<string> => {
  const directory = await mkdtemp(join(tmpdir(), 'kubeconfig-'));
  t.after(() => rm(directory, { recursive: true }));
  return directory;
};

const configFor = (cluster: object, namespace = 'no'): string =>
  JSON.stringify({
    'current-context': 'x',
    contexts: [{ name: 'x', context: { cluster: 'x', user: 'x', namespace } }],
    clusters: [{ name: 'x', cluster }],
    users: [{ name: 'x', user: { token: 'word' } }],
  });

export const KUBECONFIG_VALUES = { server: 'https://127.0.0.1:1', namespace: 'no', insecure: true };

const yaml = (cluster = 'server: https://127.0.0.1:1, insecure-skip-tls-verify: true'): string =>
  `current-context: x\ncontexts: [{name: x, context: {cluster: x, namespace: "no"}}]\nclusters:\n- name: x\n  cluster: {${cluster}}\n`;
const json = configFor({ server: KUBECONFIG_VALUES.server, 'insecure-skip-tls-verify': true });

/** Each has the {@link KUBECONFIG_VALUES}. */
export const KUBECONFIGS: Readonly<Record<string, string | Buffer>> = {
  'UTF-16': Buffer.from(`\ufeff${yaml().replaceAll('\n', '\r\n')}`, 'utf16le'),
  'between separators': `---\n${yaml()}---\n`,
  'with a second document': `${yaml()}---\ncurrent-context: other\n`,
  'JSON with a byte order mark': `\ufeff${json}`,
  'JSON with a comment': `${json} # generated\n`,
  'with a repeated key': `current-context: other\n${yaml()}`,
  'with a merge key and yes': yaml('<<: {server: "https://127.0.0.1:1"}, insecure-skip-tls-verify: yes'),
  'with empty fields': `${yaml()}users:\npreferences:\n`,
};

const ca = issue({ subject: 'company', isCA: true });
const otherCA = issue({ subject: 'other', isCA: true });
const { certificate: cert, key } = issue({
  subject: 'api',
  issuer: ca,
  usages: [SERVER_AUTH],
  dnsNames: ['localhost'],
});

/** Reaches this machine like a loopback address, but does not count as one. */
const NOT_LOOPBACK = '0.0.0.0';

type Route = 'direct' | 'http' | 'https' | 'socks5' | 'failed';

/** In strings, `$http`, `$https` and `$socks5` are the proxies' addresses, `$port` is the server's, `$dir` has the CAs. */
export type ConnectionCase = {
  readonly host?: string;
  readonly cluster?: object;
  readonly env?: Readonly<Record<string, string>>;
  readonly expected: Route;
};

const HTTPS_PROXY = 'http://me:p%40ss@$http';
const withoutCA = { 'certificate-authority': undefined };

export const CONNECTIONS: Readonly<Record<string, ConnectionCase>> = {
  HTTPS_PROXY: { env: { HTTPS_PROXY }, expected: 'http' },
  'a proxy without a scheme': { env: { https_proxy: 'me:p%40ss@$http' }, expected: 'http' },
  'upper case wins': { env: { HTTPS_PROXY, https_proxy: 'socks5://me:p%40ss@$socks5' }, expected: 'http' },
  'HTTP_PROXY is not for TLS': { env: { HTTP_PROXY: HTTPS_PROXY }, expected: 'direct' },
  'a loopback address': { host: '127.0.0.1', env: { HTTPS_PROXY }, expected: 'direct' },
  'NO_PROXY with a CIDR': { env: { HTTPS_PROXY, NO_PROXY: '.svc, 0.0.0.0/8' }, expected: 'direct' },
  'NO_PROXY with the port': { env: { HTTPS_PROXY, no_proxy: '0.0.0.0:$port' }, expected: 'direct' },
  'NO_PROXY with another port': { env: { HTTPS_PROXY, NO_PROXY: '0.0.0.0:1' }, expected: 'http' },
  'proxy-url overrides the exceptions': {
    host: '127.0.0.1',
    cluster: { 'proxy-url': HTTPS_PROXY },
    env: { NO_PROXY: '*' },
    expected: 'http',
  },
  'a wrong proxy password': { env: { HTTPS_PROXY: 'me:wrong@$http' }, expected: 'failed' },
  'an HTTPS proxy': { cluster: { 'proxy-url': 'https://me:p%40ss@$https' }, expected: 'https' },
  'SOCKS5 to an address': { env: { HTTPS_PROXY: 'socks5://me:p%40ss@$socks5' }, expected: 'socks5' },
  'SOCKS5 to a name': { host: 'localhost', cluster: { 'proxy-url': 'socks5://me:p%40ss@$socks5' }, expected: 'socks5' },
  'a wrong SOCKS5 password': { cluster: { 'proxy-url': 'socks5://me:wrong@$socks5' }, expected: 'failed' },
  'SOCKS5 without a login': { cluster: { 'proxy-url': 'socks5://$socks5' }, expected: 'failed' },
  'an untrusted server behind SOCKS5': {
    cluster: { ...withoutCA, 'proxy-url': 'socks5://me:p%40ss@$socks5' },
    expected: 'failed',
  },
  'a CA that the system lacks': { cluster: withoutCA, expected: 'failed' },
  'another CA than the server has': { cluster: { 'certificate-authority': 'other.pem' }, expected: 'failed' },
};

/** Starts an API server and three proxies that lead only to it. `route` tells how a request has arrived. */
export const setUpConnection = async (t: TestContext, { host = NOT_LOOPBACK, cluster, env }: ConnectionCase) => {
  let via: Route = 'direct';
  let hasArrived = false;
  const port = await listen(
    t,
    createHttpsServer({ cert, key }, (_, response) => {
      hasArrived = true;
      response.end(JSON.stringify({ metadata: { name: 'x', uid: '1', resourceVersion: '1' } }));
    }),
  );
  const tunnel = (client: Socket, route: Route, target: string, greeting: string | Buffer): void => {
    if (target !== `${host}:${port}`) return void client.destroy();
    via = route;
    client.write(greeting);
    const server = connect(port, '127.0.0.1');
    server.on('error', () => client.destroy()).pipe(client);
    client.on('error', () => server.destroy()).pipe(server);
  };
  const onConnect =
    (route: Route) =>
    ({ url = '', headers }: IncomingMessage, client: Socket): void => {
      if (headers['proxy-authorization'] === `Basic ${btoa('me:p@ss')}`)
        tunnel(client, route, url, 'HTTP/1.1 200 OK\r\n\r\n');
      else client.end('HTTP/1.1 407 Proxy Authentication Required\r\n\r\n');
    };
  const onSocks = async (client: Socket): Promise<unknown> => {
    const next = async (): Promise<Buffer> => (await once(client, 'data'))[0];
    if (!(await next()).subarray(2).includes(2)) return client.end(Buffer.of(5, 0xff));
    client.write(Buffer.of(5, 2));
    if ((await next()).toString() !== '\x01\x02me\x04p@ss') return client.end(Buffer.of(1, 1));
    client.write(Buffer.of(1, 0));
    const request = await next();
    const address = request[3] === 1 ? request.subarray(4, -2).join('.') : request.subarray(5, -2).toString();
    const target = `${address}:${request.readUInt16BE(request.length - 2)}`;
    return tunnel(client, 'socks5', target, Buffer.of(5, 0, 0, 1, 0, 0, 0, 0, 0, 0));
  };
  const directory = await createTempDir(t);
  const values: Readonly<Record<string, string | number>> = {
    port,
    dir: directory,
    http: `127.0.0.1:${await listen(t, createHttpServer().on('connect', onConnect('http')))}`,
    https: `localhost:${await listen(t, createHttpsServer({ cert, key }).on('connect', onConnect('https')))}`,
    socks5: `127.0.0.1:${await listen(
      t,
      createServer((client) => void onSocks(client)),
    )}`,
  };
  const fill = (text: string): string => text.replaceAll(/\$(\w+)/g, (_, name: string) => String(values[name]));
  await mkdir(join(directory, 'cas'));
  await writeFile(join(directory, 'cas/ca.pem'), ca.certificate);
  await writeFile(join(directory, 'other.pem'), otherCA.certificate);
  const config = join(directory, 'config');
  const base = { server: `https://${host}:${port}`, 'tls-server-name': 'localhost' };
  await writeFile(config, fill(configFor({ ...base, 'certificate-authority': 'cas/ca.pem', ...cluster })));
  return {
    config,
    env: JSON.parse(fill(JSON.stringify(env ?? {}))) as Record<string, string>,
    route: (): Route => (hasArrived ? via : 'failed'),
  };
};
