/**
 * Obtains a client's auth token, and refreshes it when etcd rejects it. Learners do not issue tokens, so their clients
 * authenticate against a voter.
 */

import { type EtcdAuth, type EtcdEndpoint, EtcdError, type EtcdPasswordCheck } from '../../ports/etcd.ts';
import { EtcdChannel, GrpcError } from './channel.ts';
import { classifyGrpcError } from './errors.ts';

const AUTHENTICATE_MS = 5_000;
/** A JWT is a few hundred characters long. The token must be valid in a header, because it is sent with every call. */
const USABLE_TOKEN = /^[\x21-\x7e]{1,8192}$/;

const AUTH_DISABLED = 'authentication is not enabled';

/** A possibly pending token. Resolves to undefined if calls need no token. */
export type Token = Promise<string | undefined>;

export class Login {
  readonly #endpoint: EtcdEndpoint;
  #token: Token | undefined;
  #isSigned = false;

  constructor(endpoint: EtcdEndpoint) {
    this.#endpoint = endpoint;
  }

  /** Whether the last token was a JWT, recognized by its three parts. */
  get isSigned(): boolean {
    return this.#isSigned;
  }

  /** Concurrent calls share one login. */
  token(wire: EtcdChannel): Token {
    const { auth, token } = this.#endpoint;
    if (auth === undefined) return Promise.resolve(token);
    this.#token ??= this.#authenticate(wire, auth);
    return this.#token;
  }

  /**
   * Drops the cached token if `failure` is an invalid-token error, so that the next `token` call authenticates again.
   * Returns true in that case, which means that the request can be retried.
   */
  forgetIfRefused(used: Token, failure: unknown): boolean {
    if (this.#endpoint.auth === undefined || !isTokenRejection(failure)) return false;
    // Keep the token if a concurrent call has already refreshed it.
    if (this.#token === used) this.#token = undefined;
    return true;
  }

  async #authenticate(wire: EtcdChannel, auth: EtcdAuth): Token {
    try {
      const token = await logInAtMemberOrVoter(wire, auth);
      this.#isSigned = token.split('.').length === 3;
      return token;
    } catch (failure) {
      this.#token = undefined;
      // A client may have a password before authentication is enabled or after it has been disabled.
      if (failure instanceof GrpcError && failure.details.includes(AUTH_DISABLED)) return undefined;
      throw failure;
    }
  }
}

/** Interprets a failed login, and rethrows a failure that says nothing about the password. */
export const toPasswordCheck = (failure: unknown): EtcdPasswordCheck => {
  if (failure instanceof EtcdError) {
    if (failure.detail.includes(AUTH_DISABLED)) return 'authDisabled';
    if (failure.detail.includes('no password user')) return 'noPassword';
    if (failure.detail.includes('authentication failed')) return 'rejected';
  }
  throw failure;
};

/** etcd validates the token first, so a call that fails this way had no effect. */
const isTokenRejection = (failure: unknown): boolean =>
  failure instanceof GrpcError &&
  // AuthRequired: the user enabled authentication after this client had found it disabled.
  ['InvalidAuth', 'AuthRequired'].includes(classifyGrpcError(failure, true).reason) &&
  !failure.details.includes('authentication failed');

const logInAtMemberOrVoter = async (wire: EtcdChannel, auth: EtcdAuth): Promise<string> => {
  try {
    return await logIn(wire, auth);
  } catch (failure) {
    const learner = failure instanceof GrpcError && classifyGrpcError(failure, true).reason === 'NotServedByLearner';
    if (!learner) throw failure;
    // A learner accepts tokens issued by voters, which are replicated through the Raft log.
    return logInAtVoter(auth, failure);
  }
};

/** The first voter to respond decides, because the others would reject the same password. */
const logInAtVoter = async (auth: EtcdAuth, learnerError: GrpcError): Promise<string> => {
  let failure: unknown = learnerError;
  for (const endpoint of auth.loginAt?.() ?? []) {
    const voter = new EtcdChannel(endpoint);
    try {
      return await logIn(voter, auth);
    } catch (cause) {
      failure = cause;
      const isUnreachable =
        cause instanceof GrpcError && ['Unreachable', 'Timeout'].includes(classifyGrpcError(cause, true).reason);
      if (!isUnreachable) break;
    } finally {
      voter.close();
    }
  }
  throw failure;
};

/** Has its own deadline because it is shared by calls with different deadlines. */
const logIn = async (wire: EtcdChannel, { username, password }: EtcdAuth): Promise<string> => {
  const { answer } = await wire.unary<{ token: string }>(
    'Auth',
    'Authenticate',
    { name: username, password },
    { token: undefined, deadline: new Date(Date.now() + AUTHENTICATE_MS), onStarted: () => undefined },
  );
  // gRPC would reject an invalid token with an error that quotes it.
  if (!USABLE_TOKEN.test(answer.token))
    throw new GrpcError({ code: 13, details: 'etcd returned no usable auth token' });
  return answer.token;
};
