/**
 * Serves a page to the browser of the person who runs this program, and to no other program: it answers only on this machine, and only
 * to those who know its token. Another web site that the person visits can neither ask nor read.
 */
import { randomBytes, timingSafeEqual } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { plain } from '../../util/terminal.ts';

export type Site = {
  readonly script: string;
  readonly style: string;
  /** What the page asks for, by its path. */
  readonly answers: Readonly<Record<string, (query: URLSearchParams) => Promise<object>>>;
};

const HTML = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>etcd clusters</title>
<link rel="icon" href="data:,">
<link rel="stylesheet" href="/page.css">
<script type="module" src="/page.js"></script>
<body><noscript>This page needs JavaScript. Without it: kubectl etcd status -A</noscript>
`;

/** The browser loads nothing but the three files of this page, and lets no other page show it in a frame. */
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

const isBearer = ({ authorization = '' }: IncomingHttpHeaders, token: string): boolean => {
  const [given, wanted] = [Buffer.from(authorization), Buffer.from(`Bearer ${token}`)];
  return given.length === wanted.length && timingSafeEqual(given, wanted);
};

/** Serves until the signal. Returns the address, which has the token. */
export const servePage = async ({ script, style, answers }: Site, signal: AbortSignal): Promise<string> => {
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

  const answer = async ({ method, url = '/', headers }: IncomingMessage, response: ServerResponse): Promise<void> => {
    const refuse = (status: number, error: string): void => sendJson(response, status, { error });
    // A site can give its name the address of this machine. The browser then takes this server for a part of that site.
    if (headers.host !== host) return refuse(421, `This server is ${host}.`);
    if (headers.origin !== undefined && headers.origin !== `http://${host}`) return refuse(403, 'Not for other sites.');
    if (method !== 'GET') return refuse(405, 'This page only reads.');
    const asked = URL.parse(url, `http://${host}`);
    if (asked === null) return refuse(400, 'That is no address.');
    const { pathname, searchParams } = asked;
    const file = Object.hasOwn(files, pathname) ? files[pathname] : undefined;
    if (file !== undefined) return send(response, 200, ...file);
    if (!isBearer(headers, token)) return refuse(401, 'Open the address that the program printed.');
    const found = Object.hasOwn(answers, pathname) ? answers[pathname] : undefined;
    if (found === undefined) return refuse(404, 'There is no such answer.');
    try {
      sendJson(response, 200, plain(await found(searchParams)));
    } catch (error) {
      refuse(502, plain(error instanceof Error ? error.message : String(error)));
    }
  };

  const server = createServer((request, response) => void answer(request, response));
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
