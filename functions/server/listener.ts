import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { createServer, type TLSSocket } from 'node:tls';
import { Server, ServerCredentials } from '@grpc/grpc-js';
import type { Logger } from 'pino';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { type RejectionReason, verifyClientCertificate } from './client-certificates.ts';
import type { Metrics } from './metrics.ts';
import { type Address, formatAddress } from './options.ts';
import { runFunctionService } from './run-function.ts';
import type { Run } from './runner.ts';
import { type Certificates, loadCertificates, watchCertificates } from './server-certificates.ts';

export type Listener = {
  /** The port that the server listens on, chosen by the OS if the address had port 0. */
  readonly port: number;
  /** Why the server cannot handle calls, or undefined if it is ready. */
  notReadyReason(): string | undefined;
  /** Marks the server as not ready. It still handles calls and accepts new connections. */
  markNotReady(): void;
  /** Stops accepting connections, waits up to `graceMs` for running calls, and closes the remaining connections. */
  drain(graceMs: number): Promise<'drained' | 'broken'>;
};

type ListenerOptions = {
  readonly address: Address;
  readonly run: Run;
  readonly maxReceiveBytes: number;
  readonly log: Logger;
  readonly metrics: Metrics;
  /** Defaults to {@link MAX_CONNECTION_AGE_MS}. */
  readonly maxConnectionAgeMs?: number;
};

/**
 * The limit per connection. Steps run sequentially, so further calls would only wait in memory. Crossplane queues them
 * instead.
 */
const CONCURRENT_CALLS = 4;

/**
 * Crossplane connects to each Pod, sends no keepalives, and resolves the Service again only when a connection ends. It
 * would keep calling a Pod on a lost node until TCP gives up, after about 15 minutes. When a surviving Pod ends its own
 * connection, Crossplane also drops the lost one. Its gRPC client resolves a name at most every 30 seconds.
 */
const MAX_CONNECTION_AGE_MS = 30_000;

const grpcServer = ({ run, maxReceiveBytes, maxConnectionAgeMs = MAX_CONNECTION_AGE_MS }: ListenerOptions): Server => {
  const server = new Server({
    'grpc.max_receive_message_length': maxReceiveBytes,
    'grpc.max_send_message_length': -1,
    'grpc.max_concurrent_streams': CONCURRENT_CALLS,
    'grpc.max_connection_age_ms': maxConnectionAgeMs,
  });
  for (const version of ['v1', 'v1beta1'] as const) {
    server.addService(runFunctionService(version), {
      RunFunction: (call: { request: Parameters<Run>[0] }, callback: (error: null, bytes: Buffer) => void) => {
        callback(null, run(call.request));
      },
    });
  }
  return server;
};

/** Serves without TLS, for `crossplane composition render`. Rejects if the server cannot listen on the address. */
export const listenInsecurely = async (options: ListenerOptions): Promise<Listener> => {
  const server = grpcServer(options);
  const { host = '::', port } = options.address;
  const bound = await new Promise<number>((resolve, reject) => {
    server.bindAsync(formatAddress({ host, port }), ServerCredentials.createInsecure(), (error, actual) => {
      if (error === null) resolve(actual);
      else reject(error);
    });
  });
  let isStopping = false;
  return {
    port: bound,
    notReadyReason: () => (isStopping ? 'stopping' : undefined),
    markNotReady: () => {
      isStopping = true;
    },
    drain: (graceMs) => {
      isStopping = true;
      return shutDown(server, graceMs);
    },
  };
};

const shutDown = (server: Server, graceMs: number): Promise<'drained' | 'broken'> =>
  new Promise((resolve) => {
    const timeout = setTimeout(() => {
      server.forceShutdown();
      resolve('broken');
    }, graceMs);
    server.tryShutdown((error) => {
      clearTimeout(timeout);
      resolve(error === undefined ? 'drained' : 'broken');
    });
  });

/**
 * Serves with mutual TLS. grpc-js would reject Crossplane's client certificate (see {@link verifyClientCertificate}), so a separate
 * TLS server accepts and verifies connections and injects only the valid ones into grpc-js. Rejects if the certificates
 * cannot be read or the server cannot listen on the address.
 */
export const listen = async (
  options: ListenerOptions & { readonly directory: string; readonly pollMs?: number },
): Promise<Listener> => {
  const { log, metrics, directory } = options;
  let certificates = await loadCertificates(directory);
  metrics.setCertificateExpiry(certificates.notAfter);
  const grpc = grpcServer(options);
  const injector = grpc.createConnectionInjector(ServerCredentials.createInsecure());
  const admitted = new Set<TLSSocket>();
  let isStopping = false;

  const rejectionReason = (socket: TLSSocket): RejectionReason | undefined =>
    verifyClientCertificate(socket.getPeerX509Certificate(), certificates.trustedCAs, Date.now()) ??
    (socket.alpnProtocol === 'h2' ? undefined : 'NoHttp2');

  const rejectConnection = (socket: TLSSocket, reason: RejectionReason, message: string): void => {
    metrics.recordRejection(reason);
    const certificate = socket.getPeerX509Certificate();
    log.warn(
      { reason, peer: socket.remoteAddress, subject: certificate?.subject, ends: certificate?.validTo },
      message,
    );
    socket.destroy();
  };

  const server = createServer(
    {
      cert: certificates.certificate,
      key: certificates.key,
      requestCert: true,
      // This is safe because the callback below verifies each connection's certificate before grpc-js reads from it.
      rejectUnauthorized: false,
      ALPNProtocols: ['h2'],
      minVersion: 'TLSv1.2',
      handshakeTimeout: 10_000,
    },
    (socket) => {
      socket.on('error', (error) => log.debug({ err: error, peer: socket.remoteAddress }, 'connection error'));
      const reason = rejectionReason(socket);
      if (reason !== undefined) {
        rejectConnection(socket, reason, 'rejected client certificate');
        return;
      }
      admitted.add(socket);
      socket.once('close', () => admitted.delete(socket));
      injector.injectConnection(socket);
    },
  );
  server.on('tlsClientError', (error, socket) => {
    // Logged at debug level because port scanners and TCP probes cause this constantly. The metric counts it.
    metrics.recordRejection('Handshake');
    log.debug({ err: error, peer: socket.remoteAddress }, 'TLS handshake failed');
  });

  const { host, port } = options.address;
  server.listen({ port, ...omitUndefined({ host }) });
  await once(server, 'listening');
  let listenerError: Error | undefined;
  server.on('error', (error) => {
    listenerError = error;
    log.error({ err: error }, 'listener failed');
  });

  const stop = new AbortController();
  let loading: Promise<void> | undefined;
  const reload = async (): Promise<void> => {
    let next: Certificates;
    try {
      next = await loadCertificates(directory);
    } catch (error) {
      metrics.recordReload('failed');
      log.error({ err: error, directory }, 'cannot reload certificates; keeping the previous ones');
      return;
    }
    if (!isSame(next, certificates)) {
      certificates = next;
      server.setSecureContext({ cert: next.certificate, key: next.key, minVersion: 'TLSv1.2' });
      metrics.setCertificateExpiry(next.notAfter);
      metrics.recordReload('ok');
      log.info({ ends: new Date(next.notAfter).toISOString() }, 'reloaded certificates');
    }
    // Check even if the files are unchanged, because a client certificate can expire while its connection is open.
    for (const socket of admitted) {
      const reason = rejectionReason(socket);
      if (reason !== undefined)
        rejectConnection(socket, reason, 'closed connection because the client certificate is no longer valid');
    }
  };
  watchCertificates(
    directory,
    () => {
      loading = (loading ?? Promise.resolve()).then(reload);
    },
    { signal: stop.signal, ...omitUndefined({ pollMs: options.pollMs }) },
  );

  return {
    port: (server.address() as AddressInfo).port,
    notReadyReason: () => {
      if (isStopping) return 'stopping';
      if (listenerError !== undefined) return `the listener failed: ${listenerError.message}`;
      if (!server.listening) return 'not listening';
      if (Date.now() > certificates.notAfter) {
        return `the server certificate expired at ${new Date(certificates.notAfter).toISOString()}`;
      }
      return undefined;
    },
    markNotReady: () => {
      isStopping = true;
    },
    drain: async (graceMs) => {
      isStopping = true;
      stop.abort();
      server.close();
      injector.drain(graceMs);
      const outcome = await shutDown(grpc, graceMs);
      for (const socket of admitted) socket.destroy();
      return outcome;
    },
  };
};

const isSame = (a: Certificates, b: Certificates): boolean =>
  a.certificate === b.certificate &&
  a.key === b.key &&
  a.trustedCAs.map(({ fingerprint256 }) => fingerprint256).join() ===
    b.trustedCAs.map(({ fingerprint256 }) => fingerprint256).join();
