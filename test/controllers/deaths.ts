/** Plays a story in which the runtime's process dies at some of its writes, and a new process continues. */
import assert from 'node:assert/strict';
import { assertSound, type Ending, endingOf } from './ending.ts';
import type { Scenario } from './scenario.ts';
import { openStage, type Stage } from './stage.ts';

/**
 * `before`: the runtime dies before the write, and a new process starts at once. This also covers a death after the previous write.
 * `after`: the runtime dies after the write, and the other programs continue for a while before a new process starts.
 */
type How = 'before' | 'after';

/** For example `before create pods test-0, time 1`. The number counts equal writes since `play` began. */
export type Death = `${How} ${string}`;

/** A standby needs about this long to notice that the Lease has expired. */
const AWAY_MS = 20_000;

/** The token in the names of Pods and volumes. After a death the runtime draws another one, and would not reach the deaths at the old name. */
const TOKEN = /-10[0-9a-z]{3}(?=-|$)/;

const never = (): Promise<never> => new Promise(() => {});

export type Played = {
  readonly ending: Ending;
  readonly writes: readonly string[];
  /** The requested deaths that happened, in their order. */
  readonly died: readonly Death[];
};

/**
 * Plays the story once. The runtime dies at as many of `deaths` as it reaches. Rejects if the story does not end as it should.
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
    assert.deepEqual(stage.thrown, [], 'no pass throws an error');
    assert.deepEqual(stage.stubborn, [], 'the runtime does not repeat a step without effect');
    return { ending: await endingOf(stage), writes, died };
  } catch (error) {
    stage.close();
    const why = error instanceof Error ? error.message : String(error);
    const told = [why, ...died.map((death) => `died ${death}`), 'The last passes:', ...stage.diary.slice(-25)];
    throw new Error(told.join('\n'), { cause: error });
  }
};

/** Records the writes of the runtime, and lets it die at them. The returned list grows while the story is played. */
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

/** Both deaths at every write. `npm run soak -- deaths` plays the story again for each of them. */
export const everyDeathOf = (writes: readonly string[]): readonly Death[] =>
  writes.flatMap((write): Death[] => [`before ${write}`, `after ${write}`]);

/** A death before every write, but after only every third one: between two writes the other programs change little. */
export const deathsOf = (writes: readonly string[]): ReadonlySet<Death> =>
  new Set(
    writes.flatMap((write, index): Death[] =>
      index % 3 === 2 || index === writes.length - 1 ? [`before ${write}`, `after ${write}`] : [`before ${write}`],
    ),
  );
