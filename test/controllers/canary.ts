/** The canary is a key that is written before a scenario starts and must still exist when it ends. */
import assert from 'node:assert/strict';
import { assertSound } from './ending.ts';
import { openStage, type Stage } from './stage.ts';

/** Applies an EtcdCluster, waits until it is ready, and writes the canary. */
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
  assert.equal(await stage.read('canary'), 'alive', 'the canary key is intact');
};

/** Runs a test against a ready cluster that holds the canary. `prepare` runs before the EtcdCluster is applied. */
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
