import { once } from 'node:events';
import { createServer, type RequestListener, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Registry } from 'prom-client';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import type { Address } from './options.ts';

/** Starts a plain HTTP server. Rejects if it cannot listen on the address. */
const serve = async (address: Address, listener: RequestListener): Promise<Server> => {
  const server = createServer({ requestTimeout: 5_000, headersTimeout: 5_000, keepAliveTimeout: 5_000 }, listener);
  server.listen({ port: address.port, ...omitUndefined({ host: address.host }) });
  await once(server, 'listening');
  // Drop clients that do not speak HTTP. By default, Node.js would respond with 400 first.
  server.on('clientError', (_error, socket) => socket.destroy());
  return server;
};

export const portOf = (server: Server): number => (server.address() as AddressInfo).port;

/**
 * Serves the probes on a separate port, because the kubelet has no client certificate:
 * - `/healthz` returns 200 as long as the process responds, since a restart would not help one that is merely unready.
 * - `/readyz` returns 200 if the server can handle calls, and otherwise 503 with the reason.
 */
export const serveHealth = (address: Address, notReadyReason: () => string | undefined): Promise<Server> =>
  serve(address, (request, response) => {
    const path = request.url?.split('?')[0];
    if (path === '/healthz') {
      response.end('ok\n');
    } else if (path === '/readyz') {
      const reason = notReadyReason();
      response.statusCode = reason === undefined ? 200 : 503;
      response.end(`${reason ?? 'ok'}\n`);
    } else {
      response.statusCode = 404;
      response.end('not found: this port serves /healthz and /readyz\n');
    }
  });

/** Serves `/metrics` in the Prometheus text format. */
export const serveMetrics = (address: Address, registry: Registry): Promise<Server> =>
  serve(address, (request, response) => {
    if (request.url?.split('?')[0] !== '/metrics') {
      response.statusCode = 404;
      response.end('not found: this port serves /metrics\n');
      return;
    }
    registry.metrics().then(
      (text) => response.setHeader('content-type', registry.contentType).end(text),
      (error: unknown) => {
        response.statusCode = 500;
        response.end(`${error instanceof Error ? error.message : String(error)}\n`);
      },
    );
  });
