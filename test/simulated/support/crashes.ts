/** Runs a test in which the controller crashes at selected writes and a new process takes over. */
import assert from 'node:assert/strict';
import type { CrashTest } from './crash-test.ts';
import { assertInvariants, captureFinalState, type FinalState } from './final-state.ts';
import { createHarness, type Harness } from './harness.ts';

/**
 * When the controller crashes:
 * - `before` the write. A new process starts immediately, so this also covers a crash after the previous write.
 * - `after` the write. The other components keep running for a while before a new process starts.
 */
type CrashTiming = 'before' | 'after';

/**
 * For example `before create pods test-0, time 1`. The number counts identical writes since the test's setup
 * finished.
 */
export type CrashPoint = `${CrashTiming} ${string}`;

/** Roughly how long a standby takes to notice that the Lease has expired. */
const FAILOVER_MS = 20_000;

/**
 * The token in Pod and volume names. It is stripped because the controller generates a new one after a crash, and crash
 * points with the old name would never be reached.
 */
const TOKEN = /-10[0-9a-z]{3}(?=-|$)/;

const never = (): Promise<never> => new Promise(() => {});

export type CrashTestResult = {
  readonly finalState: FinalState;
  readonly writes: readonly string[];
  /** The requested crash points that were reached, in order. */
  readonly crashes: readonly CrashPoint[];
};

/**
 * Runs the test once, crashing the controller at each of the given crash points that it reaches. Rejects if the
 * final state is wrong.
 */
export const runCrashTest = async (
  crashTest: CrashTest,
  crashPoints: ReadonlySet<CrashPoint> = new Set(),
): Promise<CrashTestResult> => {
  const harness = createHarness();
  const crashes: CrashPoint[] = [];
  try {
    await crashTest.setup?.(harness);
    const writes = watchWrites(harness, crashPoints, crashes);
    await crashTest.run(harness);
    await crashTest.verify?.(harness);
    harness.close();
    assertInvariants(harness);
    assert.deepEqual(harness.errors, [], 'no reconcile throws');
    assert.deepEqual(harness.repeatedSteps, [], 'the controller does not repeat a step that has no effect');
    return { finalState: await captureFinalState(harness), writes, crashes };
  } catch (error) {
    harness.close();
    const why = error instanceof Error ? error.message : String(error);
    const lines = [
      why,
      ...crashes.map((crashPoint) => `crashed ${crashPoint}`),
      'Last reconciles:',
      ...harness.reconcileLog.slice(-25),
    ];
    throw new Error(lines.join('\n'), { cause: error });
  }
};

/** Records the controller's writes and injects crashes at them. The returned list grows while the test runs. */
const watchWrites = (
  harness: Harness,
  crashPoints: ReadonlySet<CrashPoint>,
  crashes: CrashPoint[],
): readonly string[] => {
  const writes: string[] = [];
  const times = new Map<string, number>();
  harness.intercept(async ({ what, writes: isWrite }, proceed) => {
    if (!isWrite) return proceed();
    const call = what.replace(TOKEN, '');
    const time = (times.get(call) ?? 0) + 1;
    const write = `${call}, time ${time}`;
    const shouldCrash = (crashPoint: CrashPoint): boolean => {
      if (!crashPoints.has(crashPoint) || crashes.includes(crashPoint)) return false;
      crashes.push(crashPoint);
      return true;
    };
    if (shouldCrash(`before ${write}`)) {
      harness.crash();
      return never();
    }
    times.set(call, time);
    writes.push(write);
    if (!shouldCrash(`after ${write}`)) return proceed();
    await proceed().catch(() => {});
    harness.crashFor(FAILOVER_MS);
    return never();
  });
  return writes;
};

/** Both crash points for every write. `npm run soak -- deaths` reruns the test for each one. */
export const allCrashPoints = (writes: readonly string[]): readonly CrashPoint[] =>
  writes.flatMap((write): CrashPoint[] => [`before ${write}`, `after ${write}`]);

/**
 * A crash before every write but after only every third, because the other components change little between two writes.
 */
export const sampleCrashPoints = (writes: readonly string[]): ReadonlySet<CrashPoint> =>
  new Set(
    writes.flatMap((write, index): CrashPoint[] =>
      index % 3 === 2 || index === writes.length - 1 ? [`before ${write}`, `after ${write}`] : [`before ${write}`],
    ),
  );
