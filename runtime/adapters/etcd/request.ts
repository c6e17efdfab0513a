/**
 * Sends one unary or streaming request to a member. A request is aborted at its deadline, when the caller cancels it,
 * or when the client is closed. Every failure is thrown as an EtcdError.
 */

import { EtcdError } from '../../ports/etcd.ts';
import { type EtcdChannel, GrpcError, type InFlightRequest, type ServiceName, toGrpcError } from './channel.ts';
import { classifyGrpcError, tlsCause } from './errors.ts';
import type { Login, Token } from './login.ts';
import type { MessageFields } from './message-fields.ts';
import type { SharedChannel } from './shared-channel.ts';

/** State shared by all requests of one client. */
export type Session = {
  readonly url: string;
  readonly sharedChannel: SharedChannel;
  readonly login: Login;
  /** Aborted when the client is closed. */
  readonly closed: AbortSignal;
};

export type Operation = {
  readonly name: string;
  /** Whether the request is mutating. */
  readonly writes: boolean;
  /** Whether the request names a user, which may not exist. */
  readonly namesUser?: true;
  /** Sends the request as no user at all, so that it neither needs nor triggers a login. */
  readonly anonymous?: true;
  /** For a stream, the maximum time between two messages. */
  readonly deadlineMs: number;
  /** The caller's signal. */
  readonly signal: AbortSignal | undefined;
};

export type Method = readonly [service: ServiceName, method: string];

/** Sends the request and decodes the response. Retries once with a new token if the old one is rejected. */
export const sendRequest = async <TResponse, T>(
  session: Session,
  operation: Operation,
  [service, method]: Method,
  request: object,
  read: (answer: TResponse, fields: MessageFields) => T,
): Promise<T> => {
  const { login } = session;
  const call = new Call(session, operation);
  const once = async (token: Token) =>
    call.wire.unary<TResponse>(service, method, request, {
      token: await call.wait(token),
      hidesCertificate: operation.anonymous,
      deadline: call.deadline,
      onStarted: (sent) => call.onStarted(sent),
    });
  try {
    const used = operation.anonymous ? Promise.resolve(undefined) : login.token(call.wire);
    const { answer, fields } = await once(used).catch((failure: unknown) => {
      if (operation.anonymous || !login.forgetIfRefused(used, failure)) throw failure;
      return once(login.token(call.wire));
    });
    try {
      return read(answer, fields);
    } catch (cause) {
      throw new GrpcError({ code: 13, details: `malformed response: ${String(cause)}` });
    }
  } catch (failure) {
    throw call.failed(failure);
  } finally {
    call.end();
  }
};

/** The streaming variant of `sendRequest`. The request is cancelled when the consumer stops iterating. */
export async function* requestStream<TMessage, T>(
  session: Session,
  operation: Operation,
  [service, method]: Method,
  request: object,
  read: (pieces: AsyncIterable<TMessage>) => AsyncIterable<T>,
): AsyncGenerator<T, void, undefined> {
  const { login } = session;
  const { deadlineMs } = operation;
  const call = new Call(session, operation);
  let received = false;
  let timedOut = false;

  async function* pieces(token: Token): AsyncGenerator<TMessage, void, undefined> {
    const stream = await call.wire.stream<TMessage>(service, method, request, await call.wait(token));
    call.onStarted(stream);
    const onIdle = () => {
      timedOut = true;
      call.cancel();
    };
    for await (const piece of withIdleTimeout(stream as AsyncIterable<TMessage>, deadlineMs, onIdle)) {
      received = true;
      yield piece;
    }
  }

  try {
    const used = login.token(call.wire);
    try {
      yield* read(pieces(used));
    } catch (failure) {
      if (received || !login.forgetIfRefused(used, toGrpcError(failure))) throw failure;
      yield* read(pieces(login.token(call.wire)));
    }
  } catch (failure) {
    throw call.failed(
      timedOut ? new GrpcError({ code: 4, details: `no data received for ${deadlineMs} ms` }) : toGrpcError(failure),
    );
  } finally {
    call.cancel();
    call.end();
  }
}

/** Forwards the stream's messages, with an idle timeout of `ms` between them. */
async function* withIdleTimeout<TMessage>(pieces: AsyncIterable<TMessage>, ms: number, onIdle: () => void) {
  let timer = setTimeout(onIdle, ms);
  try {
    for await (const piece of pieces) {
      // Stop the timer while the consumer is working, so that a slow upload is not mistaken for a stalled etcd.
      clearTimeout(timer);
      yield piece;
      timer = setTimeout(onIdle, ms);
    }
  } finally {
    clearTimeout(timer);
  }
}

/** The lifetime of one call, during which it holds a reference to the shared connection. */
class Call {
  readonly deadline: Date;
  readonly wire: EtcdChannel;
  readonly #session: Session;
  readonly #operation: Operation;
  /** The client's close signal and the caller's. They are not combined, because `AbortSignal.any` is slow. */
  readonly #signals: readonly AbortSignal[];
  #sent: InFlightRequest | undefined;
  #broken = false;

  constructor(session: Session, operation: Operation) {
    const { url, closed, sharedChannel: sharedWire } = session;
    const { name, deadlineMs, signal } = operation;
    const notSentError = (reason: 'Closed' | 'Cancelled', detail: string) =>
      new EtcdError({ reason, operation: name, url, detail, mayHaveHappened: false });
    if (closed.aborted) throw notSentError('Closed', 'the client was closed before this call');
    if (signal?.aborted === true)
      throw notSentError('Cancelled', 'cancelled by the caller before the request was sent');
    this.#session = session;
    this.#operation = operation;
    this.deadline = new Date(Date.now() + deadlineMs);
    this.#signals = signal === undefined ? [closed] : [closed, signal];
    this.wire = sharedWire.acquire();
    for (const each of this.#signals) each.addEventListener('abort', this.cancel);
  }

  /** Cancels the most recent request, or the wait for its token. */
  readonly cancel = (): void => this.#sent?.cancel();

  onStarted(sent: InFlightRequest): void {
    this.#sent = sent;
    if (this.#signals.some(({ aborted }) => aborted)) sent.cancel();
  }

  /** Waits for the token. Rejects at the deadline or on cancellation. */
  async wait(token: Token): Token {
    const aborted = Promise.withResolvers<never>();
    const timer = setTimeout(
      () => aborted.reject(new GrpcError({ code: 4, details: 'timed out waiting for an auth token' })),
      this.deadline.getTime() - Date.now(),
    );
    this.onStarted({ cancel: () => aborted.reject(new GrpcError({ code: 1, details: 'cancelled' })) });
    try {
      return await Promise.race([token, aborted.promise]);
    } finally {
      clearTimeout(timer);
    }
  }

  failed(cause: unknown): EtcdError {
    const error = toEtcdError(this.#session, this.#operation, cause, this.deadline);
    this.#broken = ['Unreachable', 'TlsRefused', 'Timeout'].includes(error.reason);
    return error;
  }

  end(): void {
    for (const each of this.#signals) each.removeEventListener('abort', this.cancel);
    this.#session.sharedChannel.release(this.wire, this.#broken);
  }
}

/** Converts the failure of a started request to an EtcdError. */
const toEtcdError = ({ url, closed }: Session, operation: Operation, cause: unknown, deadline: Date): EtcdError => {
  if (cause instanceof EtcdError) return cause;
  const { name, writes, signal } = operation;
  const createError = (reason: EtcdError['reason'], detail: string, mayHaveHappened: boolean) =>
    new EtcdError({ reason, operation: name, url, detail, mayHaveHappened: writes && mayHaveHappened, cause });

  if (closed.aborted) return createError('Closed', 'the client was closed', true);
  if (signal?.aborted === true) return createError('Cancelled', 'cancelled by the caller', true);
  if (cause instanceof GrpcError) {
    // etcd enforces the deadline too, and reports "cancelled" if its timer fires first.
    if (cause.code === 1 && Date.now() >= deadline.getTime() - 100)
      return createError('Timeout', 'deadline exceeded', true);
    const { reason, mayHaveHappened } = classifyGrpcError(cause, writes);
    // The missing user is the common name of the client certificate. With a password, an unknown user gets
    // "authentication failed".
    if (reason === 'UserNotFound' && !operation.namesUser) return createError('PermissionDenied', cause.details, false);
    return createError(reason, reason === 'TlsRefused' ? tlsCause(cause.details) : cause.details, mayHaveHappened);
  }
  return createError('Unknown', cause instanceof Error ? cause.message : String(cause), true);
};
