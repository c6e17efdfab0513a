/**
 * The page's HTTP server. It listens on the loopback interface and returns cluster data only to requests with its token. Other
 * websites open in the same browser can neither query it nor read its responses.
 */

import { randomBytes, timingSafeEqual } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { isKubeError } from '../../../runtime/ports/kube.ts';
import { ClusterNotFoundError } from '../../cli/command-error.ts';
import { sanitize } from '../../util/terminal.ts';

export type Site = {
  readonly script: string;
  readonly style: string;
  /** JSON endpoints by path. */
  readonly routes: Readonly<Record<string, (query: URLSearchParams) => Promise<object>>>;
};

const HTML = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>etcd clusters</title>
<link rel="icon" href="data:,">
<link rel="stylesheet" href="/page.css">
<script type="module" src="/page.js"></script>
<body><noscript>This page requires JavaScript. In a terminal, run: kubectl etcd status -A</noscript>
`;

/** Allows only the page's own three files and forbids framing. */
const HEADERS = {
  'content-security-policy': [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    "connect-src 'self'",
    'img-src data:',
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
    'trusted-types lit-html',
  ].join('; '),
  'cache-control': 'no-store',
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'no-referrer',
  'x-content-type-options': 'nosniff',
  'x-frame-options': 'DENY',
};

const hasToken = ({ authorization = '' }: IncomingHttpHeaders, token: string): boolean => {
  const [given, expected] = [Buffer.from(authorization), Buffer.from(`Bearer ${token}`)];
  return given.length === expected.length && timingSafeEqual(given, expected);
};

/** Serves until the signal aborts. Returns the page's URL, which contains the token. */
export const servePage = async ({ script, style, routes }: Site, signal: AbortSignal): Promise<string> => {
  const token = randomBytes(32).toString('base64url');
  const files: Readonly<Record<string, readonly [type: string, text: string]>> = {
    '/': ['text/html', HTML],
    '/page.js': ['text/javascript', script],
    '/page.css': ['text/css', style],
  };

  const send = (response: ServerResponse, status: number, type: string, text: string): void => {
    response.writeHead(status, { ...HEADERS, 'content-type': `${type}; charset=utf-8` });
    response.end(text);
  };
  const sendJson = (response: ServerResponse, status: number, value: object): void =>
    send(response, status, 'application/json', JSON.stringify(value));

  const handle = async ({ method, url = '/', headers }: IncomingMessage, response: ServerResponse): Promise<void> => {
    const reject = (status: number, error: string): void => sendJson(response, status, { error });
    // Prevents DNS rebinding, where another site resolves its own name to this machine to become same-origin.
    if (headers.host !== host) return reject(421, `The Host header must be ${host}.`);
    if (headers.origin !== undefined && headers.origin !== `http://${host}`)
      return reject(403, 'Cross-origin requests are not allowed.');
    if (method !== 'GET') return reject(405, 'Only GET requests are allowed.');
    const target = URL.parse(url, `http://${host}`);
    if (target === null) return reject(400, 'Invalid URL.');
    const { pathname, searchParams } = target;
    const file = Object.hasOwn(files, pathname) ? files[pathname] : undefined;
    if (file !== undefined) return send(response, 200, ...file);
    if (!hasToken(headers, token))
      return reject(401, 'Missing or invalid token. Open the URL that kubectl etcd ui printed.');
    const route = Object.hasOwn(routes, pathname) ? routes[pathname] : undefined;
    if (route === undefined) return reject(404, 'Not found.');
    try {
      sendJson(response, 200, sanitize(await route(searchParams)));
    } catch (error) {
      const cause = isKubeError(error, 'Unavailable', 'Timeout') ? 'The Kubernetes API server cannot be reached: ' : '';
      reject(
        error instanceof ClusterNotFoundError ? 404 : 502,
        sanitize(`${cause}${error instanceof Error ? error.message : String(error)}`),
      );
    }
  };

  const server = createServer((request, response) => void handle(request, response));
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const close = (): void => {
    server.close();
    server.closeAllConnections();
  };
  signal.addEventListener('abort', close, { once: true });
  if (signal.aborted) close();
  return `http://${host}/#${token}`;
};
