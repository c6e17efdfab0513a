/**
 * The gRPC transport for the streams of one member, and etcd's protocol definitions. This is the only file that uses
 * the etcd3 package, its proto files and grpc-js at run time.
 *
 * It uses etcd3's protocol definitions and connection pool but not its RPC methods, which discard the gRPC status code,
 * cannot be cancelled and silently retry membership changes. They also omit the token from Snapshot calls and use a
 * wrong method name for HashKV.
 */

import { isIP, type Socket } from 'node:net';
import {
  Channel,
  type ChannelCredentials,
  type ClientDuplexStream,
  credentials,
  Metadata,
  type ServiceDefinition,
} from '@grpc/grpc-js';
import { Etcd3 } from 'etcd3';
import { Host } from 'etcd3/lib/connection-pool.js';
import type { EtcdEndpoint, EtcdTls } from '../../ports/etcd.ts';
import { sharedContext } from '../tls-context.ts';

export type ServiceName = 'KV' | 'Cluster' | 'Maintenance' | 'Auth' | 'Lease';

/**
 * How much data etcd may send ahead of the reader. With the HTTP/2 default of 64 KiB, etcd would stall after every
 * second chunk of a snapshot.
 */
export const WINDOW_BYTES = 2 * 1024 * 1024;

const channelOptions = {
  // A dead node sends no TCP reset, so without keepalive pings a call on an open connection would hang until its
  // deadline.
  'grpc.keepalive_time_ms': 10_000,
  'grpc.keepalive_timeout_ms': 5_000,
  // Only the caller may decide to retry.
  'grpc.enable_retries': 0,
  // Avoid DNS lookups for a service config, and never reach Pods through an HTTP proxy.
  'grpc.service_config_disable_resolution': 1,
  'grpc.enable_http_proxy': 0,
  // Give each client its own connections, so that closing it closes them and it never inherits another client's
  // backoff.
  'grpc.use_local_subchannel_pool': 1,
  'grpc.enable_channelz': 0,
  'grpc-node.flow_control_window': WINDOW_BYTES,
};

/** Applies after decompression. Snapshot chunks are 32 KiB, and etcd limits values to 1.5 MiB by default. */
export const MAX_MESSAGE_BYTES = 4 * 1024 * 1024;

const noRetries = { global: passThrough(), host: () => passThrough() };

/** A no-op cockatiel policy. etcd3 requires a policy but exports none. */
function passThrough() {
  const nothing = () => ({ dispose: () => undefined });
  return {
    onSuccess: nothing,
    onFailure: nothing,
    execute: async <T>(call: (context: { signal: AbortSignal }) => PromiseLike<T> | T): Promise<T> =>
      call({ signal: neverAborted }),
  } as never;
}
const neverAborted = new AbortController().signal;

/** Uses TLS whenever it is configured, even for an `http:` URL, so that a typo cannot send a password in plaintext. */
const channelCredentials = (url: string, tls: EtcdTls | undefined): ChannelCredentials => {
  if (tls === undefined) return url.startsWith('https:') ? credentials.createSsl() : credentials.createInsecure();
  return credentials.createFromSecureContext(sharedContext(tls));
};

/**
 * grpc-js has no handshake timeout, and closing a channel leaves a connection open that is still in its handshake. Each
 * attempt to reach a frozen member would leak a socket, and for good if its node then fails. The credentials' connector
 * is the only place where grpc-js exposes its sockets.
 */
const closingSilentSockets = (own: ChannelCredentials): ChannelCredentials => {
  const createConnector = own._createSecureConnector.bind(own);
  own._createSecureConnector = (...args) => {
    const connector = createConnector(...args);
    let latest: { readonly tcp: Socket; secured?: Socket } | undefined;
    let isClosed = false;
    return {
      waitForReady: () => connector.waitForReady(),
      getCallCredentials: () => connector.getCallCredentials(),
      connect: async (tcp) => {
        if (isClosed) throw new Error('the channel is closed');
        latest = { tcp };
        const result = await connector.connect(tcp);
        latest.secured = result.socket;
        return result;
      },
      destroy: () => {
        isClosed = true;
        // grpc-js closes an established connection itself, once its calls have ended.
        if (!latest?.secured?.bytesRead) latest?.tcp.destroy();
        connector.destroy();
      },
    };
  };
  return own;
};

/**
 * Without an address family, gRPC creates a DNS resolver for each channel. With `https:`, etcd3 creates a TLS context
 * that is never used.
 */
const grpcTarget = (url: string): string => {
  const address = url.replace(/^https?:\/\//, '');
  const family = isIP(address.replace(/^\[|\]?:\d+$/g, ''));
  return family === 0 ? address : `ipv${family}:${address}`;
};

/** One HTTP/2 connection to one member, for a stream. */
export class EtcdChannel extends Etcd3 {
  constructor({ url, tls }: EtcdEndpoint, maxMessageBytes = MAX_MESSAGE_BYTES) {
    let channel: Channel | undefined;
    super({
      hosts: grpcTarget(url),
      faultHandling: noRetries,
      grpcOptions: {
        ...channelOptions,
        'grpc.max_receive_message_length': maxMessageBytes,
        ...(tls?.serverName === undefined
          ? {}
          : { 'grpc.ssl_target_name_override': tls.serverName, 'grpc.default_authority': tls.serverName }),
        // etcd3 creates a client per service, and each would otherwise open its own connection.
        channelFactoryOverride: (address: string, _: unknown, options: object) => {
          channel ??= new Channel(address, closingSilentSockets(channelCredentials(url, tls)), options);
          return channel;
        },
      },
    });
  }

  /** Opens a watch stream with undecoded responses. The member ends it when it has been without a leader for a while. */
  openWatch(token: string | undefined): Promise<ClientDuplexStream<object, Buffer>> {
    return this.pool.withConnection('Watch', ({ client }) => {
      const { path, requestSerialize } = methodDefinition('Watch', 'Watch');
      const metadata = metadataWith(token);
      metadata.set('hasleader', 'true');
      return client.makeBidiStreamRequest(path, requestSerialize, (bytes: Buffer) => bytes, metadata);
    });
  }

  /** Sends a server-streaming request. */
  stream<TMessage>(service: ServiceName, method: string, request: object, token: string | undefined) {
    return this.pool.withConnection(service, ({ client }) => {
      const { path, requestSerialize, responseDeserialize } = methodDefinition(service, method);
      return client.makeServerStreamRequest(
        path,
        requestSerialize,
        (bytes: Buffer) => responseDeserialize(bytes) as TMessage,
        request,
        metadataWith(token),
        {},
      );
    });
  }
}

const services = new Map<string, ServiceDefinition>();

/** etcd3 exposes its definitions only on a client, which does not connect before its first call. */
const loadService = (name: ServiceName | 'Watch'): ServiceDefinition => {
  const client = new Host('ipv4:127.0.0.1:0', credentials.createInsecure(), channelOptions).getServiceClient(name);
  client.close();
  const { service } = client.constructor as unknown as { service: ServiceDefinition };
  services.set(name, service);
  return service;
};

export const methodDefinition = (service: ServiceName | 'Watch', method: string): ServiceDefinition[string] => {
  const found = (services.get(service) ?? loadService(service))[method];
  if (found === undefined) throw new TypeError(`etcd3's proto files have no method ${method}`);
  return found;
};

const metadataWith = (token: string | undefined): Metadata => {
  const metadata = new Metadata();
  if (token !== undefined) metadata.set('token', token);
  return metadata;
};
