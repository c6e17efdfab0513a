/** Interrupts an operation with an event, and checks what must be true whatever the cell says. */
import assert from 'node:assert/strict';
import { assertInvariants } from '../../support/final-state.ts';
import { createHarness, type Harness } from '../../support/harness.ts';
import { interruptWhen } from './events.ts';
import { adviceOf, assertNothingLost, type Life, write } from './life.ts';
import type { Operation } from './operations.ts';

const MAX_DECISIONS = 3;

const isSettled = ({ last, etcdCluster }: Harness): boolean =>
  last?.decision.step.do === 'Settled' &&
  etcdCluster?.status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') === true;

/** Follows the operator's advice until the operation is done. Returns how often it asked. */
const finish = async (life: Life, { isDone }: Operation): Promise<number> => {
  const { harness } = life;
  for (let decisions = 0; decisions <= MAX_DECISIONS; decisions++) {
    await harness.advance(2_000);
    await harness.until(
      async () => adviceOf(life) !== undefined || (isSettled(harness) && (await isDone(harness))),
      'the operation is done, or the operator gives advice',
    );
    const follow = adviceOf(life);
    if (follow === undefined) return decisions;
    await follow();
  }
  return assert.fail(`the advice does not lead on:\n${harness.reconcileLog.slice(-8).join('\n')}`);
};

/** Without a moment, the event comes after the operation. Returns whether the user had to follow advice. */
export const runCell = async (
  operation: Operation,
  happen: (life: Life) => Promise<void>,
  moment?: (harness: Harness) => boolean,
): Promise<boolean> => {
  const harness = createHarness();
  const life: Life = { harness, git: {}, acknowledged: [], backedUp: [] };
  try {
    await operation.start(life);
    await (moment === undefined ? finish(life, operation) : interruptWhen(harness, moment));
    await write(life);
    await happen(life);
    const decisions = await finish(life, operation);
    await write(life);
    await assertNothingLost(life);
    operation.verify?.(life);
    assertInvariants(harness);
    assert.deepEqual([...harness.errors, ...harness.repeatedSteps], []);
    return decisions > 0;
  } catch (error) {
    if (error instanceof Error) error.message += `\nLast reconciles:\n${harness.reconcileLog.slice(-25).join('\n')}`;
    throw error;
  } finally {
    harness.close();
  }
};
