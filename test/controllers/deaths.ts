/** Runs a scenario in which the controller crashes at selected writes and a new process takes over. */
import assert from 'node:assert/strict';
import { assertSound, type Ending, endingOf } from './ending.ts';
import type { Scenario } from './scenario.ts';
import { openStage, type Stage } from './stage.ts';

/**
 * When the controller crashes:
 * - `before` the write. A new process starts immediately, so this also covers a crash after the previous write.
 * - `after` the write. The other components keep running for a while before a new process starts.
 */
type How = 'before' | 'after';

/**
 * For example `before create pods test-0, time 1`. The number counts identical writes since the scenario's setup
 * finished.
 */
export type Death = `${How} ${string}`;

/** Roughly how long a standby takes to notice that the Lease has expired. */
const AWAY_MS = 20_000;

/**
 * The token in Pod and volume names. It is stripped because the controller generates a new one after a crash, and crash
 * points with the old name would never be reached.
 */
const TOKEN = /-10[0-9a-z]{3}(?=-|$)/;

const never = (): Promise<never> => new Promise(() => {});

export type Played = {
  readonly ending: Ending;
  readonly writes: readonly string[];
  /** The requested crash points that were reached, in order. */
  readonly died: readonly Death[];
};

/**
 * Runs the scenario once, crashing the controller at each of the given crash points that it reaches. Rejects if the
 * final state is wrong.
 */
export const runScenario = async (scenario: Scenario, deaths: ReadonlySet<Death> = new Set()): Promise<Played> => {
  const stage = openStage();
  const died: Death[] = [];
  try {
    await scenario.before?.(stage);
    const writes = watchWrites(stage, deaths, died);
    await scenario.play(stage);
    await scenario.ends?.(stage);
    stage.close();
    assertSound(stage);
    assert.deepEqual(stage.thrown, [], 'no reconcile throws');
    assert.deepEqual(stage.stubborn, [], 'the controller does not repeat a step that has no effect');
    return { ending: await endingOf(stage), writes, died };
  } catch (error) {
    stage.close();
    const why = error instanceof Error ? error.message : String(error);
    const told = [why, ...died.map((death) => `crashed ${death}`), 'Last reconciles:', ...stage.diary.slice(-25)];
    throw new Error(told.join('\n'), { cause: error });
  }
};

/** Records the controller's writes and injects crashes at them. The returned list grows while the scenario runs. */
const watchWrites = (stage: Stage, deaths: ReadonlySet<Death>, died: Death[]): readonly string[] => {
  const writes: string[] = [];
  const times = new Map<string, number>();
  stage.between(async ({ what, writes: isWrite }, happen) => {
    if (!isWrite) return happen();
    const call = what.replace(TOKEN, '');
    const time = (times.get(call) ?? 0) + 1;
    const write = `${call}, time ${time}`;
    const dies = (death: Death): boolean => {
      if (!deaths.has(death) || died.includes(death)) return false;
      died.push(death);
      return true;
    };
    if (dies(`before ${write}`)) {
      stage.die();
      return never();
    }
    times.set(call, time);
    writes.push(write);
    if (!dies(`after ${write}`)) return happen();
    await happen().catch(() => {});
    stage.away(AWAY_MS);
    return never();
  });
  return writes;
};

/** Both crash points for every write. `npm run soak -- deaths` reruns the scenario for each one. */
export const everyDeathOf = (writes: readonly string[]): readonly Death[] =>
  writes.flatMap((write): Death[] => [`before ${write}`, `after ${write}`]);

/**
 * A crash before every write but after only every third, because the other components change little between two writes.
 */
export const deathsOf = (writes: readonly string[]): ReadonlySet<Death> =>
  new Set(
    writes.flatMap((write, index): Death[] =>
      index % 3 === 2 || index === writes.length - 1 ? [`before ${write}`, `after ${write}`] : [`before ${write}`],
    ),
  );
