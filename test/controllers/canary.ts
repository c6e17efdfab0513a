/** A key that is written before a story begins, and must still be there at its end. */
import assert from 'node:assert/strict';
import { assertSound } from './ending.ts';
import { openStage, type Stage } from './stage.ts';

/** Applies a claim, waits until its cluster serves, and writes the key. */
export const bootstrapped = async (stage: Stage, spec: Record<string, unknown> = {}): Promise<void> => {
  stage.apply(spec);
  await stage.settled();
  await stage.put('canary', 'alive');
};

export const bootstrappedWith =
  (spec: Record<string, unknown> = {}) =>
  (stage: Stage): Promise<void> =>
    bootstrapped(stage, spec);

export const canaryLives = async (stage: Stage): Promise<void> => {
  assert.equal(await stage.read('canary'), 'alive', 'what was written is still there');
};

/** A test that gets a running cluster with the key. `prepare` runs before the EtcdCluster is applied. */
export const withCluster =
  (spec: Record<string, unknown>, test: (stage: Stage) => Promise<void>, prepare?: (stage: Stage) => void) =>
  async (): Promise<void> => {
    const stage = openStage();
    try {
      prepare?.(stage);
      await bootstrapped(stage, spec);
      await test(stage);
      assertSound(stage);
    } finally {
      stage.close();
    }
  };
