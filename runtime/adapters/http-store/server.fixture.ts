/** A loopback server that stands in for a store or a token service. */
import { createServer, type IncomingHttpHeaders, type RequestListener } from 'node:http';
import { createServer as createTlsServer, type ServerOptions } from 'node:https';
import { buffer } from 'node:stream/consumers';
import type { TestContext } from 'node:test';
import { listen } from '../s3/server.fixture.ts';

export type Seen = {
  readonly method: string;
  readonly url: URL;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
};
export type Answer = readonly [status: number, body?: string | object, headers?: Readonly<Record<string, string>>];

export const scripted = async (
  t: TestContext,
  /** Undefined leaves the request unanswered. */
  answer: (request: Seen) => Answer | undefined,
  tls?: ServerOptions,
): Promise<{ readonly origin: string; readonly host: string; readonly seen: readonly Seen[] }> => {
  const seen: Seen[] = [];
  const respond: RequestListener = async (incoming, outgoing) => {
    const { method = '', url = '', headers } = incoming;
    const request = { method, url: new URL(url, origin), headers, body: await buffer(incoming) };
    seen.push(request);
    const [status, body = '', more] = answer(request) ?? [];
    if (status === undefined) return;
    outgoing.writeHead(status, more).end(typeof body === 'string' ? body : JSON.stringify(body));
  };
  const host = `127.0.0.1:${await listen(t, tls ? createTlsServer(tls, respond) : createServer(respond))}`;
  const origin = `${tls ? 'https' : 'http'}://${host}`;
  return { origin, host, seen };
};
