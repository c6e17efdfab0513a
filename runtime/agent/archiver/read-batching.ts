/**
 * Makes the archiver read a busy watch in batches. etcd sends one message per revision, and waking up for each of them
 * takes as much CPU time as all the other work. Node.js cannot pause the socket below an HTTP/2 session, so the thread
 * sleeps briefly instead while the kernel collects the messages. It does so only if no other work would be delayed.
 */
import type { Clock } from '../../ports/clock.ts';

const BATCH_MS = 25;
/** Revisions that arrive closer together than this are worth batching. */
const BUSY_GAP_MS = 5;

const blockThread = (ms: number): void => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);

export class ReadBatching {
  readonly #clock: Pick<Clock, 'elapsed'>;
  readonly #block: (ms: number) => void;
  #suspensions = 0;
  #isScheduled = false;
  #lastArrival = Number.NEGATIVE_INFINITY;

  constructor(clock: Pick<Clock, 'elapsed'>, block = blockThread) {
    this.#clock = clock;
    this.#block = block;
  }

  onRevision(): void {
    if (this.#isScheduled) return;
    const previous = this.#lastArrival;
    this.#lastArrival = this.#clock.elapsed();
    if (this.#lastArrival - previous >= BUSY_GAP_MS) return;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#isScheduled = false;
      if (this.#suspensions === 0) this.#block(BATCH_MS);
    });
  }

  /** For work that takes many turns of the event loop. */
  async suspendDuring(work: () => Promise<void>): Promise<void> {
    this.#suspensions += 1;
    try {
      await work();
    } finally {
      this.#suspensions -= 1;
    }
  }
}
