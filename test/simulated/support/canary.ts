/** The canary is a key that is written before a test starts and must still exist when it ends. */
import assert from 'node:assert/strict';
import { assertInvariants } from './final-state.ts';
import { createHarness, type Harness } from './harness.ts';

/** Applies an EtcdCluster, waits until it is ready, and writes the canary. */
export const bootstrapped = async (harness: Harness, spec: Record<string, unknown> = {}): Promise<void> => {
  harness.apply(spec);
  await harness.settled();
  await harness.put('canary', 'alive');
};

export const bootstrappedWith =
  (spec: Record<string, unknown> = {}) =>
  (harness: Harness): Promise<void> =>
    bootstrapped(harness, spec);

export const assertCanary = async (harness: Harness): Promise<void> => {
  assert.equal(await harness.read('canary'), 'alive', 'the canary key is intact');
};

/** Runs a test against a ready cluster that holds the canary. `prepare` runs before the EtcdCluster is applied. */
export const withCluster =
  (spec: Record<string, unknown>, test: (harness: Harness) => Promise<void>, prepare?: (harness: Harness) => void) =>
  async (): Promise<void> => {
    const harness = createHarness();
    try {
      prepare?.(harness);
      await bootstrapped(harness, spec);
      await test(harness);
      assertInvariants(harness);
    } finally {
      harness.close();
    }
  };
