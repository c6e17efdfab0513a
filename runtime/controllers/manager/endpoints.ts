/**
 * Serves the health probes and metrics over plain HTTP. A controller can be live without being ready, and ready without
 * being the leader.
 */
import { createServer, type Server } from 'node:http';

export type CheckResult = { readonly ok: boolean; readonly why: string };

export type Endpoints = {
  readonly livez: () => CheckResult;
  readonly readyz: () => CheckResult;
  readonly metrics: () => Promise<{ readonly type: string; readonly text: string }>;
};

/** Rejects if the address cannot be bound. The process then exits, because the kubelet could not probe it. */
const listen = (server: Server, address: string): Promise<Server> =>
  new Promise((resolve, reject) => {
    const at = address.lastIndexOf(':');
    const host = address.slice(0, at).replace(/^\[|\]$/g, '');
    const port = Number(address.slice(at + 1));
    server.once('error', (error) => reject(new Error(`cannot listen on ${address}: ${error.message}`)));
    server.listen({ port, ...(host === '' ? {} : { host }) }, () => resolve(server));
  });

export const serveHealth = ({ livez, readyz }: Endpoints, address: string): Promise<Server> =>
  listen(
    createServer((request, response) => {
      const path = request.url?.split('?')[0];
      const result = path === '/livez' || path === '/healthz' ? livez() : path === '/readyz' ? readyz() : undefined;
      if (result === undefined) {
        response.writeHead(404).end('not found\n');
        return;
      }
      response.writeHead(result.ok ? 200 : 503, { 'content-type': 'text/plain' }).end(`${result.why}\n`);
    }),
    address,
  );

export const serveMetrics = ({ metrics }: Endpoints, address: string): Promise<Server> =>
  listen(
    createServer((request, response) => {
      if (request.url?.split('?')[0] !== '/metrics') {
        response.writeHead(404).end('not found\n');
        return;
      }
      metrics().then(
        ({ type, text }) => response.writeHead(200, { 'content-type': type }).end(text),
        (error: unknown) => response.writeHead(500).end(`${String(error)}\n`),
      );
    }),
    address,
  );
