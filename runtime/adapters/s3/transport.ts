/** The HTTP connections to a bucket: timeouts, trust and proxies. */
import { Agent as HttpAgent } from 'node:http';
import { Agent as HttpsAgent } from 'node:https';
import { Readable } from 'node:stream';
import type { S3Client, S3ClientConfig } from '@aws-sdk/client-s3';
import type { ProxyEnv } from './proxy.ts';

/** Includes the proxy's own connection to the store, and the TLS handshake through it. */
const CONNECTION_TIMEOUT_MS = 10_000;
const SLICE_BYTES = 64 * 1024;

/** Node.js does not close the connection to a proxy that refuses a tunnel, which would keep the process from exiting. */
class TunnelClosingAgent extends HttpsAgent {
  override createConnection(...[options, done]: Parameters<HttpsAgent['createConnection']>) {
    return super.createConnection(options, (error, socket) => {
      if (error !== null) socket?.destroy();
      done?.(error, socket);
    });
  }
}

export const transportConfig = (
  { hasCustomCA, proxyEnv }: { readonly hasCustomCA: boolean; readonly proxyEnv: ProxyEnv | undefined },
  socketTimeout: number,
): Pick<S3ClientConfig, 'requestHandler' | 'expectContinueHeader'> => {
  // The SDK has no timeout by default, and its `requestTimeout` option only logs a warning.
  const timeouts = { connectionTimeout: CONNECTION_TIMEOUT_MS, socketTimeout };
  if (!hasCustomCA && proxyEnv === undefined) return { requestHandler: timeouts };
  // Without `timeout`, a tunnel that the proxy never answers stays open.
  const proxy = proxyEnv === undefined ? {} : { proxyEnv, timeout: socketTimeout };
  return {
    // Pass agents rather than options, which the SDK would drop for bodies of 2 MiB or more.
    requestHandler: {
      ...timeouts,
      // Some proxies close a connection after each response without saying so, which would fail the next request.
      httpAgent: new HttpAgent({ ...proxy, keepAlive: proxyEnv === undefined }),
      httpsAgent: new TunnelClosingAgent({ ...proxy, keepAlive: true, allowPartialTrustChain: hasCustomCA }),
    },
    // With such agents the SDK does not wait for the reply to this header, and some proxies reject it.
    expectContinueHeader: false,
  };
};

function* slices(bytes: Uint8Array): Generator<Uint8Array, void, undefined> {
  for (let at = 0; at < bytes.length; at += SLICE_BYTES) yield bytes.subarray(at, at + SLICE_BYTES);
}

/**
 * Makes the client write bodies in slices. A TLS socket counts only completed writes as activity, so a part written in
 * one piece would run into the idle timeout on a slow link. This runs after signing and once per attempt, because the
 * SDK neither signs nor retries a stream.
 */
export const writeInSlices = (client: S3Client): void =>
  client.middlewareStack.add(
    (next) => (args) => {
      const request = args.request as { readonly body?: unknown };
      const { body } = request;
      if (!(body instanceof Uint8Array) || body.length <= SLICE_BYTES) return next(args);
      return next({ ...args, request: { ...request, body: Readable.from(slices(body)) } });
    },
    { name: 'writeInSlices', step: 'deserialize', priority: 'low' },
  );
