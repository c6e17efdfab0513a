/**
 * The gRPC transport to one member. This is the only file that uses the etcd3 package, its proto files and gRPC at run
 * time.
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
  type ClientUnaryCall,
  credentials,
  Metadata,
  type ServiceDefinition,
  type VerifyOptions,
} from '@grpc/grpc-js';
import { Etcd3 } from 'etcd3';
import { plainText } from '../../../api/util/plain-text.ts';
import type { EtcdEndpoint, EtcdTls } from '../../ports/etcd.ts';
import { resolvableURL } from '../resolv-conf.ts';
import { serverNameOptions } from '../server-name.ts';
import { sharedContext } from '../tls-context.ts';
import type { GrpcFailure } from './errors.ts';
import { type MessageFields, parseMessageFields } from './message-fields.ts';

export type ServiceName = 'KV' | 'Cluster' | 'Maintenance' | 'Auth' | 'Lease';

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
  // How much snapshot data etcd may send ahead of the reader. With the HTTP/2 default of 64 KiB, etcd would stall after
  // every second chunk.
  'grpc-node.flow_control_window': 2 * 1024 * 1024,
};

/** Applies after decompression. Snapshot chunks are 32 KiB, and etcd limits values to 1.5 MiB by default. */
const MAX_MESSAGE_BYTES = 4 * 1024 * 1024;

/**
 * Size limit for responses about members and alarms. Fifty members with maximum-length names need a fifth of it. Only
 * KV responses, snapshot chunks and the lists below may be larger.
 */
const MAX_BYTES = 256 * 1024;

/** These methods return an entry for each user, role or permission, and etcd cannot paginate them. */
const AUTH_LISTS: ReadonlySet<string> = new Set(['UserList', 'RoleList', 'UserGet', 'RoleGet']);
/** This many names of 80 characters fit in the 4 MiB that gRPC accepts. */
const MAX_AUTH_LIST_FIELDS = 50_000;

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
const channelCredentials = (url: string, tls: EtcdTls | undefined, verify: VerifyOptions): ChannelCredentials => {
  if (tls === undefined)
    return url.startsWith('https:') ? credentials.createSsl(null, null, null, verify) : credentials.createInsecure();
  return credentials.createFromSecureContext(sharedContext(tls), verify);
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

const addressOf = (url: string): string => url.replace(/^https?:\/\//, '');
const hostOf = (url: string): string => addressOf(url).replace(/^\[|\]?:\d+$/g, '');

/**
 * Without an address family, gRPC creates a DNS resolver for each channel. With `https:`, etcd3 creates a TLS context
 * that is never used.
 */
const grpcTarget = (url: string): string => {
  const address = addressOf(url);
  const family = isIP(hostOf(url));
  return family === 0 ? address : `ipv${family}:${address}`;
};

/** One HTTP/2 connection to one member. */
export class EtcdChannel extends Etcd3 {
  constructor({ url, tls }: EtcdEndpoint, maxMessageBytes = MAX_MESSAGE_BYTES) {
    let channel: Channel | undefined;
    const dialed = resolvableURL(url);
    const serverName = tls?.serverName ?? (dialed === url ? undefined : new URL(url).hostname);
    const { servername, ...verify } = serverNameOptions(serverName ?? hostOf(url));
    super({
      hosts: grpcTarget(dialed),
      faultHandling: noRetries,
      grpcOptions: {
        ...channelOptions,
        'grpc.max_receive_message_length': maxMessageBytes,
        // grpc-js always sends a server name, so one that no host has stands in for an IP address.
        'grpc.ssl_target_name_override': servername || 'ip-address.invalid',
        ...(serverName === undefined ? {} : { 'grpc.default_authority': serverName }),
        // etcd3 creates a client per service, and each would otherwise open its own connection.
        channelFactoryOverride: (address: string, _: unknown, options: object) => {
          channel ??= new Channel(address, closingSilentSockets(channelCredentials(url, tls, verify)), options);
          return channel;
        },
      },
    });
  }

  /** Sends a request without retries. Rejects with the original gRPC status. */
  unary<TResponse>(
    service: ServiceName,
    method: string,
    request: object,
    options: {
      readonly token: string | undefined;
      readonly hidesCertificate?: boolean | undefined;
      readonly deadline: Date;
      readonly onStarted: (call: InFlightRequest) => void;
    },
  ): Promise<{ answer: TResponse; fields: MessageFields }> {
    return this.pool.withConnection(
      service,
      ({ client }) =>
        new Promise((resolve, reject) => {
          const { path, requestSerialize, responseDeserialize } = methodDefinition(client, method);
          const call: ClientUnaryCall = client.makeUnaryRequest(
            path,
            requestSerialize,
            (bytes: Buffer) => {
              const isList = AUTH_LISTS.has(method);
              if (service !== 'KV' && !isList && bytes.length > MAX_BYTES) {
                throw new RangeError(`the response has ${bytes.length} bytes, which exceeds the limit of ${MAX_BYTES}`);
              }
              // Runs before decoding, because it rejects a response that would expand into too many objects.
              const fields = parseMessageFields(bytes, isList ? MAX_AUTH_LIST_FIELDS : undefined);
              return { answer: responseDeserialize(bytes) as TResponse, fields };
            },
            request,
            metadataWith(options.token, options.hidesCertificate),
            { deadline: options.deadline },
            (failure, answer) => {
              if (failure !== null) reject(new GrpcError(failure));
              else if (answer === undefined) reject(new GrpcError({ code: 13, details: 'empty response' }));
              else resolve(answer);
            },
          );
          options.onStarted(call);
        }),
    );
  }

  /** Opens a watch stream with undecoded responses. The member ends it when it has been without a leader for a while. */
  openWatch(token: string | undefined): Promise<ClientDuplexStream<object, Buffer>> {
    return this.pool.withConnection('Watch', ({ client }) => {
      const { path, requestSerialize } = methodDefinition(client, 'Watch');
      const metadata = metadataWith(token);
      metadata.set('hasleader', 'true');
      return client.makeBidiStreamRequest(path, requestSerialize, (bytes: Buffer) => bytes, metadata);
    });
  }

  /** Sends a server-streaming request. */
  stream<TMessage>(service: ServiceName, method: string, request: object, token: string | undefined) {
    return this.pool.withConnection(service, ({ client }) => {
      const { path, requestSerialize, responseDeserialize } = methodDefinition(client, method);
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

/** A request in flight. */
export type InFlightRequest = { cancel(): void };

/** The details are untrusted and end up in logs. etcd's own messages are much shorter. */
const MAX_DETAILS_LENGTH = 1_000;

/** A gRPC error that etcd3 passes through. It would replace a plain Error with one that lacks the status code. */
export class GrpcError extends Error {
  readonly code: number;
  readonly details: string;
  constructor({ code, details }: GrpcFailure) {
    // grpc-js appends this label even when the note is empty.
    const sanitized = plainText(details.replace(/\.? Resolution note: *$/, ''), MAX_DETAILS_LENGTH);
    super(sanitized);
    this.code = code;
    this.details = sanitized;
  }
}

/** Wraps a stream error. Unary errors are wrapped in `unary`. */
export const toGrpcError = (failure: unknown): unknown =>
  failure instanceof Error && !(failure instanceof GrpcError) && 'code' in failure && 'details' in failure
    ? new GrpcError(failure as unknown as GrpcFailure)
    : failure;

const methodDefinition = (client: object, method: string): ServiceDefinition[string] => {
  const found = (client.constructor as unknown as { service: ServiceDefinition }).service[method];
  if (found === undefined) throw new TypeError(`etcd3's proto files have no method ${method}`);
  return found;
};

const metadataWith = (token: string | undefined, hidesCertificate = false): Metadata => {
  const metadata = new Metadata();
  if (token !== undefined) metadata.set('token', token);
  // etcd ignores the common name of the client certificate in requests that have this header of its JSON gateway.
  if (hidesCertificate) metadata.set('grpcgateway-accept', '*/*');
  return metadata;
};
