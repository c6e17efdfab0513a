/**
 * One HTTP/2 connection to one member, and how a request is sent over it. Only this file runs code of the npm package etcd3, of its
 * protocol files and of gRPC.
 *
 * It uses the protocol definitions and the connection pool of etcd3, but not its calls. Those lose the gRPC code of a failure,
 * cannot be cancelled, and retry membership changes without asking. They also lose the token of a Snapshot call, and call HashKV
 * by a name that does not exist.
 */

import { createSecureContext } from 'node:tls';
import {
  Channel,
  type ChannelCredentials,
  type ClientUnaryCall,
  credentials,
  Metadata,
  type ServiceDefinition,
} from '@grpc/grpc-js';
import { Etcd3 } from 'etcd3';
import { plainText } from '../../../api/plain-text.ts';
import type { EtcdEndpoint, EtcdTls } from '../../ports/etcd.ts';
import { contextOptions } from '../tls-context.ts';
import type { GrpcFailure } from './errors.ts';
import { type MessageFields, messageFields } from './message-fields.ts';

export type ServiceName = 'KV' | 'Cluster' | 'Maintenance' | 'Auth';

const channelOptions = {
  // A dead node does not even reset a connection. Without pings, a call on an open connection would wait until its deadline.
  'grpc.keepalive_time_ms': 10_000,
  'grpc.keepalive_timeout_ms': 5_000,
  // Without this gRPC would repeat a call by itself. Only the caller may decide that.
  'grpc.enable_retries': 0,
  // Avoids DNS queries for a "service config", and an HTTP proxy between the runtime and a Pod.
  'grpc.service_config_disable_resolution': 1,
  'grpc.enable_http_proxy': 0,
  // Each client has connections of its own. Closing the client closes them, and it never waits after a failed dial of another one.
  'grpc.use_local_subchannel_pool': 1,
  'grpc.enable_channelz': 0,
  // How much of a snapshot etcd may send before this process has read it. With HTTP/2's default of 64 KiB, etcd would wait after
  // every second chunk.
  'grpc-node.flow_control_window': 2 * 1024 * 1024,
  // Counts after decompression. A piece of a snapshot has 32 KiB, and etcd by default stores no value above 1.5 MiB.
  'grpc.max_receive_message_length': 4 * 1024 * 1024,
};

/**
 * The largest answer to a question about members, users or alarms. Fifty members with the longest possible names need a fifth of
 * this. Only answers about keys and pieces of snapshots may be larger.
 */
const MAX_BYTES = 256 * 1024;

const onceOnly = { global: passThrough(), host: () => passThrough() };

/** A policy of the package cockatiel that does nothing. etcd3 requires one but does not export any. */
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

/** Uses TLS if it is configured, even for an `http:` URL. A typing error must not send a password without encryption. */
const channelCredentials = (url: string, tls: EtcdTls | undefined): ChannelCredentials => {
  if (tls === undefined) return url.startsWith('https:') ? credentials.createSsl() : credentials.createInsecure();
  return credentials.createFromSecureContext(createSecureContext(contextOptions(tls)));
};

/** One HTTP/2 connection to one member. */
export class Wire extends Etcd3 {
  constructor({ url, tls }: EtcdEndpoint) {
    let channel: Channel | undefined;
    super({
      hosts: url,
      faultHandling: onceOnly,
      grpcOptions: {
        ...channelOptions,
        ...(tls?.serverName === undefined
          ? {}
          : { 'grpc.ssl_target_name_override': tls.serverName, 'grpc.default_authority': tls.serverName }),
        // etcd3 makes one client for each service. Without this, each would open its own connection.
        channelFactoryOverride: (address: string, _: unknown, options: object) => {
          channel ??= new Channel(address, channelCredentials(url, tls), options);
          return channel;
        },
      },
    });
  }

  /** Sends one request, once. Rejects with gRPC's own error. */
  unary<Answer>(
    service: ServiceName,
    method: string,
    request: object,
    options: { readonly token: string | undefined; readonly deadline: Date; readonly begun: (call: Sent) => void },
  ): Promise<{ answer: Answer; fields: MessageFields }> {
    return this.pool.withConnection(
      service,
      ({ client }) =>
        new Promise((resolve, reject) => {
          const { path, requestSerialize, responseDeserialize } = definition(client, method);
          const call: ClientUnaryCall = client.makeUnaryRequest(
            path,
            requestSerialize,
            (bytes: Buffer) => {
              if (service !== 'KV' && bytes.length > MAX_BYTES) {
                throw new RangeError(`the answer has ${bytes.length} bytes, and at most ${MAX_BYTES} are read`);
              }
              // Before the answer is decoded, because this refuses one that would become too many objects.
              const fields = messageFields(bytes);
              return { answer: responseDeserialize(bytes) as Answer, fields };
            },
            request,
            metadataWith(options.token),
            { deadline: options.deadline },
            (failure, answer) => {
              if (failure !== null) reject(new GrpcError(failure));
              else if (answer === undefined) reject(new GrpcError({ code: 13, details: 'no answer' }));
              else resolve(answer);
            },
          );
          options.begun(call);
        }),
    );
  }

  /** Sends a request whose answer comes in pieces. */
  stream<Piece>(service: ServiceName, method: string, request: object, token: string | undefined) {
    return this.pool.withConnection(service, ({ client }) => {
      const { path, requestSerialize, responseDeserialize } = definition(client, method);
      return client.makeServerStreamRequest(
        path,
        requestSerialize,
        (bytes: Buffer) => responseDeserialize(bytes) as Piece,
        request,
        metadataWith(token),
        {},
      );
    });
  }
}

/** A request that was sent. */
export type Sent = { cancel(): void };

/** etcd's own sentences are much shorter. The text may be a stranger's, and is part of logs. */
const MAX_DETAILS_LENGTH = 1_000;

/** A gRPC failure that etcd3 leaves as it is. etcd3 would replace a plain Error by another one without the code. */
export class GrpcError extends Error {
  readonly code: number;
  readonly details: string;
  constructor({ code, details }: GrpcFailure) {
    // grpc-js ends its text with this label, also if nothing follows it.
    const words = plainText(details.replace(/\.? Resolution note: *$/, ''), MAX_DETAILS_LENGTH);
    super(words);
    this.code = code;
    this.details = words;
  }
}

/** Wraps an error of a stream. Errors of other calls are wrapped in `unary`. */
export const grpcError = (failure: unknown): unknown =>
  failure instanceof Error && !(failure instanceof GrpcError) && 'code' in failure && 'details' in failure
    ? new GrpcError(failure as unknown as GrpcFailure)
    : failure;

const definition = (client: object, method: string): ServiceDefinition[string] => {
  const found = (client.constructor as unknown as { service: ServiceDefinition }).service[method];
  if (found === undefined) throw new TypeError(`etcd3's protocol files have no method ${method}`);
  return found;
};

const metadataWith = (token: string | undefined): Metadata => {
  const metadata = new Metadata();
  if (token !== undefined) metadata.set('token', token);
  return metadata;
};
