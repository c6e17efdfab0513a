/**
 * Gets the token that a client sends with its calls, and another one when etcd refuses it. A learner gives out no tokens, so its
 * clients log in at a voter.
 */

import type { EtcdAuth, EtcdEndpoint } from '../../ports/etcd.ts';
import { meaningOf } from './errors.ts';
import { GrpcError, Wire } from './wire.ts';

const AUTHENTICATE_MS = 5_000;
/** A signed token has some hundred characters. It is sent in a header with each call. */
const USABLE_TOKEN = /^[\x21-\x7e]{1,8192}$/;

/** A token that may still be on its way. Undefined means that the client calls without one. */
export type Token = Promise<string | undefined>;

export class Login {
  readonly #endpoint: EtcdEndpoint;
  #token: Token | undefined;
  #isSigned = false;

  constructor(endpoint: EtcdEndpoint) {
    this.#endpoint = endpoint;
  }

  /** Whether the last login gave a JWT, which has three parts. */
  get isSigned(): boolean {
    return this.#isSigned;
  }

  /** Several calls wait for the same login. */
  token(wire: Wire): Token {
    const { auth, token } = this.#endpoint;
    if (auth === undefined) return Promise.resolve(token);
    this.#token ??= this.#authenticate(wire, auth);
    return this.#token;
  }

  /**
   * Forgets the token if etcd refused the call because of it, so that the next call of `token` logs in again. Returns whether that
   * was the cause. Then the request can be sent again.
   */
  forgetIfRefused(used: Token, failure: unknown): boolean {
    if (this.#endpoint.auth === undefined || !refusesToken(failure)) return false;
    // If another call has got a new token already, that one stays.
    if (this.#token === used) this.#token = undefined;
    return true;
  }

  async #authenticate(wire: Wire, auth: EtcdAuth): Token {
    try {
      const token = await logInAtMemberOrVoter(wire, auth);
      this.#isSigned = token.split('.').length === 3;
      return token;
    } catch (failure) {
      this.#token = undefined;
      // A client may have a password before authentication is turned on, and after it was turned off.
      if (failure instanceof GrpcError && failure.details.includes('authentication is not enabled')) return undefined;
      throw failure;
    }
  }
}

/** etcd checks the token first, so a call that fails like this has changed nothing. */
const refusesToken = (failure: unknown): boolean =>
  failure instanceof GrpcError &&
  // AuthRequired: a person turned authentication on after this client had found it off.
  ['InvalidAuth', 'AuthRequired'].includes(meaningOf(failure, true).reason) &&
  !failure.details.includes('authentication failed');

const logInAtMemberOrVoter = async (wire: Wire, auth: EtcdAuth): Promise<string> => {
  try {
    return await logIn(wire, auth);
  } catch (failure) {
    const learner = failure instanceof GrpcError && meaningOf(failure, true).reason === 'NotServedByLearner';
    if (!learner) throw failure;
    // A learner accepts the tokens of the voters, which it learns from raft's log.
    return logInAtVoter(auth, failure);
  }
};

/** The first voter that answers decides, because the others would refuse the same password. */
const logInAtVoter = async (auth: EtcdAuth, refused: GrpcError): Promise<string> => {
  let failure: unknown = refused;
  for (const place of auth.loginAt?.() ?? []) {
    const voter = new Wire(place);
    try {
      return await logIn(voter, auth);
    } catch (cause) {
      failure = cause;
      const silent = cause instanceof GrpcError && ['Unreachable', 'Timeout'].includes(meaningOf(cause, true).reason);
      if (!silent) break;
    } finally {
      voter.close();
    }
  }
  throw failure;
};

/** Has its own deadline, because calls with different deadlines wait for it. */
const logIn = async (wire: Wire, { username, password }: EtcdAuth): Promise<string> => {
  const { answer } = await wire.unary<{ token: string }>(
    'Auth',
    'Authenticate',
    { name: username, password },
    { token: undefined, deadline: new Date(Date.now() + AUTHENTICATE_MS), begun: () => undefined },
  );
  // gRPC would refuse the token with a message that quotes it.
  if (!USABLE_TOKEN.test(answer.token))
    throw new GrpcError({ code: 13, details: 'etcd answered the login without a usable token' });
  return answer.token;
};
