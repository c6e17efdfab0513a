/**
 * The connection shared by all calls of a client. It is opened lazily and closed when it breaks or has been idle for a
 * while.
 */

import type { EtcdEndpoint } from '../../ports/etcd.ts';
import { Wire } from './wire.ts';

export class SharedWire {
  readonly #endpoint: EtcdEndpoint;
  readonly #idleMs: number;
  #wire: Wire | undefined;
  #borrowers = 0;
  #idle: NodeJS.Timeout | undefined;

  /** `idleMs` is the idle timeout; 0 closes the connection after each call. */
  constructor(endpoint: EtcdEndpoint, idleMs: number) {
    this.#endpoint = endpoint;
    this.#idleMs = idleMs;
  }

  /** The caller must release the connection exactly once. */
  borrow(): Wire {
    clearTimeout(this.#idle);
    this.#borrowers += 1;
    this.#wire ??= new Wire(this.#endpoint);
    return this.#wire;
  }

  giveBack(borrowed: Wire, broken: boolean): void {
    this.#borrowers -= 1;
    if (broken && borrowed === this.#wire) {
      // Otherwise gRPC would reconnect with exponential backoff and fail every call with the old error in the meantime.
      this.hangUp();
    } else if (this.#borrowers === 0 && this.#wire !== undefined) {
      if (this.#idleMs === 0) this.hangUp();
      else this.#idle = setTimeout(() => this.hangUp(), this.#idleMs).unref();
    }
  }

  /** Closes the connection, aborting any calls in flight. The next call opens a new one. */
  hangUp(): void {
    clearTimeout(this.#idle);
    this.#wire?.close();
    this.#wire = undefined;
  }
}
