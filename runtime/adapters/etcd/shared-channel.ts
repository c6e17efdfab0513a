/**
 * The connection shared by all calls of a client. It is opened lazily and closed when it breaks or has been idle for a
 * while.
 */

import type { EtcdEndpoint } from '../../ports/etcd.ts';
import { EtcdChannel } from './channel.ts';

/** Decides how long the connections of a group of clients stay open without a call. */
export type IdlePolicy = {
  readonly open: Set<SharedChannel>;
  /** 0 closes a connection after each call. */
  timeoutMs(): number;
};

/** A connection takes about 60 KiB, or twice that with TLS. This many serve 130 clusters of three. */
const MAX_KEPT = 400;
/** Longer than the longest interval between two calls to a follower of a cluster at rest. */
const IDLE_MS = 450_000;
/** Long enough for the calls of one reconcile, and for the polling during a change, to share a connection. */
const CROWDED_IDLE_MS = 2_000;

export const createIdlePolicy = (idleMs = IDLE_MS, maxKept = MAX_KEPT): IdlePolicy => {
  const open = new Set<SharedChannel>();
  return { open, timeoutMs: () => (open.size > maxKept ? Math.min(idleMs, CROWDED_IDLE_MS) : idleMs) };
};

export class SharedChannel {
  readonly #endpoint: EtcdEndpoint;
  readonly #policy: IdlePolicy;
  readonly #maxMessageBytes: number | undefined;
  #wire: EtcdChannel | undefined;
  #openedAt = 0;
  #references = 0;
  #idle: NodeJS.Timeout | undefined;

  constructor(endpoint: EtcdEndpoint, policy: IdlePolicy, maxMessageBytes?: number) {
    this.#maxMessageBytes = maxMessageBytes;
    this.#endpoint = endpoint;
    this.#policy = policy;
  }

  get ageMs(): number {
    return this.#wire === undefined ? Number.POSITIVE_INFINITY : performance.now() - this.#openedAt;
  }

  /** The caller must release the connection exactly once. */
  acquire(): EtcdChannel {
    clearTimeout(this.#idle);
    this.#references += 1;
    if (this.#wire === undefined) this.#openedAt = performance.now();
    this.#wire ??= new EtcdChannel(this.#endpoint, this.#maxMessageBytes);
    this.#policy.open.add(this);
    return this.#wire;
  }

  release(acquired: EtcdChannel, broken: boolean): void {
    this.#references -= 1;
    if (broken && acquired === this.#wire) {
      // Otherwise gRPC would reconnect with exponential backoff and fail every call with the old error in the meantime.
      this.disconnect();
    } else if (this.#references === 0 && this.#wire !== undefined) {
      const idleMs = this.#policy.timeoutMs();
      if (idleMs === 0) this.disconnect();
      else this.#idle = setTimeout(() => this.disconnect(), idleMs).unref();
    }
  }

  /** Closes the connection once its calls have ended. The next call opens a new one. */
  disconnect(): void {
    clearTimeout(this.#idle);
    this.#wire?.close();
    this.#wire = undefined;
    this.#policy.open.delete(this);
  }
}
