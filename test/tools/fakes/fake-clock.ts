import type { Clock } from '../../../runtime/ports/clock.ts';

export type FakeClock = Clock & {
  /** Advances the clock, firing due timers in order and letting promises settle after each one. */
  advance(ms: number): Promise<void>;
  /** The number of pending timers. */
  pending(): number;
  /** Resolves once at least `count` timers are pending, which means that the code under test is idle. */
  armed(count: number): Promise<void>;
  /** Milliseconds until the next timer, or undefined if none is pending. */
  nextIn(): number | undefined;
};

/** Yields to the event loop a few times, so that callbacks of local connections run as well as promises. */
const settle = async (): Promise<void> => {
  for (let turn = 0; turn < 3; turn++) await new Promise<void>((resolve) => setImmediate(resolve));
};

export const fakeClock = (startMs = Date.UTC(2030, 0, 1)): FakeClock => {
  let elapsed = 0;
  let order = 0;
  const timers = new Set<{ at: number; order: number; then: () => void }>();
  const watching = new Set<() => void>();
  const next = () => [...timers].sort((a, b) => a.at - b.at || a.order - b.order)[0];
  return {
    now: () => startMs + elapsed,
    elapsed: () => elapsed,
    after: (ms, then) => {
      const timer = { at: elapsed + Math.max(0, ms), order: order++, then };
      timers.add(timer);
      for (const check of watching) check();
      return () => timers.delete(timer);
    },
    advance: async (ms) => {
      const until = elapsed + ms;
      await settle();
      for (let due = next(); due !== undefined && due.at <= until; due = next()) {
        timers.delete(due);
        elapsed = Math.max(elapsed, due.at);
        due.then();
        await settle();
      }
      elapsed = until;
      await settle();
    },
    pending: () => timers.size,
    armed: (count) =>
      new Promise((resolve) => {
        const check = (): void => {
          if (timers.size < count) return;
          watching.delete(check);
          resolve();
        };
        watching.add(check);
        check();
      }),
    nextIn: () => {
      const due = next();
      return due === undefined ? undefined : due.at - elapsed;
    },
  };
};
