/** Performs scheduled actions concurrently, and reports what became of each. */
import { setTimeout as pause } from 'node:timers/promises';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { eventually, notYet } from '../../e2e/support/eventually.ts';
import type { Injection, Prepare } from './actions.ts';
import { now } from './journal.ts';
import type { ActionRecord } from './records.ts';
import type { Action } from './schedule.ts';

export type InjectorOptions = {
  readonly prepare: Prepare;
  readonly onRecord: (record: ActionRecord) => void;
  /** Called if a fault could not be undone. */
  readonly onError: (error: unknown) => void;
  /** How long an action waits for a target or a lock before it is skipped. */
  readonly maxDelayMs: number;
  /** Undoes the active faults and drops the remaining actions. */
  readonly signal: AbortSignal;
};

/** Each attempt tries another target. Steps of the golden ratio soon reach all of them, whatever their number. */
const CHOICE_STEP = 0.618;

export const describeError = (error: unknown): string => (error instanceof Error ? error.message : String(error));

export const performActions = async (
  actions: readonly Action[],
  { prepare, onRecord, onError, maxDelayMs, signal }: InjectorOptions,
): Promise<void> => {
  const began = now();
  const held = new Set<string>();
  const waitUntil = (time: number): Promise<void> =>
    pause(Math.max(0, time - now()), undefined, { signal }).catch(() => undefined);

  /** Returns the reason if the action has to be skipped. */
  const acquire = async (action: Action): Promise<Injection | string> => {
    const deadline = now() + maxDelayMs;
    for (let { choice } = action; ; choice = (choice + CHOICE_STEP) % 1) {
      try {
        const injection = await prepare({ ...action, choice });
        const { locks = [] } = injection;
        if (locks.some((lock) => held.has(lock))) notYet('another fault has the same target');
        injection.guard?.();
        for (const lock of locks) held.add(lock);
        return injection;
      } catch (error) {
        await waitUntil(Math.min(deadline, now() + 1_000));
        if (signal.aborted || now() >= deadline) return describeError(error);
      }
    }
  };

  const perform = async (action: Action): Promise<void> => {
    const { id, kind, durationMs } = action;
    const injection = await acquire(action);
    const from = now();
    if (typeof injection === 'string')
      return onRecord({ id, kind, from, to: from, outcome: 'skipped', why: injection });
    const { inject, undo, locks = [], idempotent, nodes, pod, uid, detail } = injection;
    const why = await (idempotent ? eventually('it is accepted', inject) : inject()).then(
      () => undefined,
      describeError,
    );
    if (undo !== undefined) {
      await waitUntil(from + durationMs);
      await undo().catch(onError);
    }
    for (const lock of locks) held.delete(lock);
    const outcome = why === undefined ? 'applied' : 'failed';
    onRecord({ id, kind, from, to: now(), outcome, ...omitUndefined({ nodes, pod, uid, detail, why }) });
  };

  const running: Promise<void>[] = [];
  for (const action of actions) {
    await waitUntil(began + action.afterMs);
    if (signal.aborted) break;
    running.push(perform(action));
  }
  await Promise.all(running);
};
