/**
 * The connection for all calls to a member except streams. These calls are most of what an idle controller does, and
 * grpc-js spends more time on resolving, balancing and intercepting them than HTTP/2 itself takes. See
 * docs/design/fleet.md#connections.
 */
import { type ClientHttp2Session, type ClientHttp2Stream, connect, constants } from 'node:http2';
import { connect as connectTcp, isIP, type Socket } from 'node:net';
import { checkServerIdentity, connect as connectTls } from 'node:tls';
import type { EtcdEndpoint } from '../../ports/etcd.ts';
import { sharedContext } from '../tls-context.ts';
import { MAX_MESSAGE_BYTES, methodDefinition, type ServiceName, WINDOW_BYTES } from './channel.ts';
import { GrpcError } from './grpc-error.ts';
import { type MessageFields, parseMessageFields } from './message-fields.ts';
import { CODE, startUnaryCall, type UnaryRequest } from './unary-call.ts';

/**
 * Size limit for responses about members and alarms. Fifty members with maximum-length names need a fifth of it. Only
 * KV responses and the lists below may be larger.
 */
const MAX_BYTES = 256 * 1024;

/** These methods return an entry for each user, role or permission, and etcd cannot paginate them. */
const AUTH_LISTS: ReadonlySet<string> = new Set(['UserList', 'RoleList', 'UserGet', 'RoleGet']);
/** This many names of 80 characters fit in the 4 MiB that a message may have. */
const MAX_AUTH_LIST_FIELDS = 50_000;

/** etcd closes a connection that is pinged more often than every five seconds. */
const PING_INTERVAL_MS = 10_000;
/** Above the requests of 1.5 MiB that a restore of keys may have in flight. The default of 10 MiB is not. */
const MAX_SESSION_MIB = 256;

/** A request in flight. */
export type InFlightRequest = { cancel(): void };

export type CallOptions = {
  readonly token: string | undefined;
  readonly deadline: Date;
  readonly onStarted: (call: InFlightRequest) => void;
};

/** Uses TLS whenever it is configured, even for an `http:` URL, so that a typo cannot send a password in plaintext. */
const openSocket = ({ url, tls }: EtcdEndpoint): { readonly socket: Socket; readonly origin: string } => {
  // With its own scheme, a URL would drop the port that is the default for it.
  const address = new URL(`grpc://${url.replace(/^https?:\/\//, '')}`);
  const [host, port] = [address.hostname.replace(/^\[|\]$/g, ''), Number(address.port || 443)];
  if (tls === undefined && !url.startsWith('https:'))
    return { socket: connectTcp({ host, port }), origin: `http://${address.host}` };
  const name = tls?.serverName ?? host;
  const socket = connectTls({
    host,
    port,
    ALPNProtocols: ['h2'],
    rejectUnauthorized: true,
    checkServerIdentity: (_, certificate) => checkServerIdentity(name, certificate),
    ...(isIP(name) === 0 ? { servername: name } : {}),
    ...(tls === undefined ? {} : { secureContext: sharedContext(tls) }),
  });
  return { socket, origin: `https://${isIP(name) === 0 && name !== host ? name : address.host}` };
};

/** One HTTP/2 session. Once it has failed or the member has announced its end, it takes no more calls. */
class Session {
  readonly #socket: Socket;
  readonly #http2: ClientHttp2Session;
  /** The calls that wait for the handshake, each told how it ended. Undefined once it has succeeded. */
  #waiting: Set<(failure?: GrpcError) => void> | undefined = new Set();
  #calls = 0;
  #isEnding = false;
  #pings: NodeJS.Timeout | undefined;

  constructor(endpoint: EtcdEndpoint) {
    const { socket, origin } = openSocket(endpoint);
    this.#socket = socket;
    this.#http2 = connect(origin, {
      createConnection: () => socket,
      maxSessionMemory: MAX_SESSION_MIB,
      settings: { enablePush: false, initialWindowSize: WINDOW_BYTES },
    });
    // The timers of the calls keep the process running.
    this.#http2.unref();
    const fail = (cause: string): void => {
      const details = `No connection established. Last error: ${cause}`;
      for (const proceed of this.#waiting ?? []) proceed(new GrpcError({ code: CODE.unavailable, details }));
    };
    // After a TLS alert, a session can wait forever for its last write instead of reporting the socket's error.
    for (const source of [socket, this.#http2]) {
      source.on('error', (error: NodeJS.ErrnoException) => {
        fail(error.message === '' ? String(error.code) : String(error));
        this.#destroy();
      });
      source.once('close', () => fail('the connection was closed'));
    }
    // With TLS 1.3, a member rejects the client's certificate only after the client has completed its handshake.
    this.#http2.once('remoteSettings', () => {
      if (this.#http2.destroyed) return;
      this.#http2.setLocalWindowSize(WINDOW_BYTES);
      const waiting = this.#waiting ?? [];
      this.#waiting = undefined;
      for (const proceed of waiting) proceed();
    });
  }

  get isUsable(): boolean {
    return !this.#http2.closed && !this.#http2.destroyed;
  }

  call(request: Omit<UnaryRequest, 'timeoutMs'>, { deadline, onStarted }: CallOptions): Promise<Buffer> {
    const { promise, resolve, reject } = Promise.withResolvers<Buffer>();
    const remainingMs = (): number => deadline.getTime() - Date.now();
    let stream: ClientHttp2Stream | undefined;
    let isDone = false;
    const done = (result: Buffer | GrpcError): void => {
      if (isDone) return;
      isDone = true;
      clearTimeout(timer);
      this.#waiting?.delete(start);
      stream?.close(constants.NGHTTP2_CANCEL);
      this.#calls -= 1;
      this.#tidy();
      if (result instanceof GrpcError) reject(result);
      else resolve(result);
    };
    const start = (failure?: GrpcError): void => {
      try {
        if (failure !== undefined) done(failure);
        else stream = startUnaryCall(this.#http2, { ...request, timeoutMs: remainingMs() }, done);
      } catch (error) {
        done(new GrpcError({ code: CODE.unavailable, details: `Connection closed before call started: ${error}` }));
      }
    };
    const fail = (code: number, details: string) => (): void => done(new GrpcError({ code, details }));
    const timer = setTimeout(fail(CODE.deadlineExceeded, 'Deadline exceeded'), Math.max(0, remainingMs()));
    this.#calls += 1;
    if (remainingMs() > PING_INTERVAL_MS) this.#startPings();
    onStarted({ cancel: fail(CODE.cancelled, 'Cancelled on client') });
    if (isDone) return promise;
    if (this.#waiting === undefined) start();
    else this.#waiting.add(start);
    return promise;
  }

  /** Ends the session once the calls that were sent have ended. */
  end(): void {
    this.#isEnding = true;
    if (this.#waiting === undefined) this.#tidy();
    else this.#destroy();
  }

  /** A dead node sends no TCP reset, so a long call would otherwise hang until its deadline. */
  #startPings(): void {
    let isAnswered = true;
    this.#pings ??= setInterval(() => {
      if (!isAnswered) return this.#destroy();
      if (this.#waiting !== undefined || !this.isUsable) return;
      isAnswered = false;
      this.#http2.ping((error) => {
        isAnswered = error === null;
      });
    }, PING_INTERVAL_MS);
  }

  #tidy(): void {
    if (this.#calls > 0) return;
    clearInterval(this.#pings);
    this.#pings = undefined;
    if (this.#isEnding) this.#destroy();
  }

  /** A graceful close would wait for a member that may be frozen or gone. */
  #destroy(): void {
    this.#http2.destroy();
    this.#socket.destroy();
  }
}

/** Connects with the first call, and again with the first call after the member has closed the connection. */
export class EtcdConnection {
  readonly #endpoint: EtcdEndpoint;
  readonly #maxResponseBytes: number;
  #session: Session | undefined;
  #isClosed = false;

  constructor(endpoint: EtcdEndpoint, maxResponseBytes = MAX_MESSAGE_BYTES) {
    this.#endpoint = endpoint;
    this.#maxResponseBytes = maxResponseBytes;
  }

  /** Sends a request without retries. Rejects with the gRPC status. */
  async unary<TResponse>(
    service: ServiceName,
    method: string,
    request: object,
    options: CallOptions,
  ): Promise<{ answer: TResponse; fields: MessageFields }> {
    if (this.#isClosed)
      throw new GrpcError({ code: CODE.unavailable, details: 'Connection closed before call started' });
    const { path, requestSerialize, responseDeserialize } = methodDefinition(service, method);
    const message = requestSerialize(request);
    if (this.#session?.isUsable !== true) {
      this.#session?.end();
      this.#session = new Session(this.#endpoint);
    }
    const { token } = options;
    const bytes = await this.#session.call({ path, message, token, maxResponseBytes: this.#maxResponseBytes }, options);
    try {
      const isList = AUTH_LISTS.has(method);
      if (service !== 'KV' && !isList && bytes.length > MAX_BYTES)
        throw new RangeError(`the response has ${bytes.length} bytes, which exceeds the limit of ${MAX_BYTES}`);
      // Runs before decoding, because it rejects a response that would expand into too many objects.
      const fields = parseMessageFields(bytes, isList ? MAX_AUTH_LIST_FIELDS : undefined);
      return { answer: responseDeserialize(bytes) as TResponse, fields };
    } catch (error) {
      throw new GrpcError({ code: CODE.internal, details: `malformed response: ${(error as Error).message}` });
    }
  }

  /** Calls that were sent may still end. */
  close(): void {
    this.#isClosed = true;
    this.#session?.end();
  }
}
