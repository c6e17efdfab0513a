/**
 * The connection shared by all calls of a client. It is opened lazily and closed when it breaks or has been idle for a
 * while.
 */

import type { EtcdEndpoint } from '../../ports/etcd.ts';
import { EtcdChannel } from './channel.ts';

export class SharedChannel {
  readonly #endpoint: EtcdEndpoint;
  readonly #idleMs: number;
  #wire: EtcdChannel | undefined;
  #references = 0;
  #idle: NodeJS.Timeout | undefined;

  /** `idleMs` is the idle timeout; 0 closes the connection after each call. */
  constructor(endpoint: EtcdEndpoint, idleMs: number) {
    this.#endpoint = endpoint;
    this.#idleMs = idleMs;
  }

  /** The caller must release the connection exactly once. */
  acquire(): EtcdChannel {
    clearTimeout(this.#idle);
    this.#references += 1;
    this.#wire ??= new EtcdChannel(this.#endpoint);
    return this.#wire;
  }

  release(acquired: EtcdChannel, broken: boolean): void {
    this.#references -= 1;
    if (broken && acquired === this.#wire) {
      // Otherwise gRPC would reconnect with exponential backoff and fail every call with the old error in the meantime.
      this.disconnect();
    } else if (this.#references === 0 && this.#wire !== undefined) {
      if (this.#idleMs === 0) this.disconnect();
      else this.#idle = setTimeout(() => this.disconnect(), this.#idleMs).unref();
    }
  }

  /** Closes the connection, aborting any calls in flight. The next call opens a new one. */
  disconnect(): void {
    clearTimeout(this.#idle);
    this.#wire?.close();
    this.#wire = undefined;
  }
}
