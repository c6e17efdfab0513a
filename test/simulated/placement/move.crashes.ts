import assert from 'node:assert/strict';
import { assertCanary, bootstrappedWith } from '../support/canary.ts';
import type { CrashTest } from '../support/crash-test.ts';

export const crashTests: readonly CrashTest[] = [
  {
    name: 'moves the only member to another storage class',
    setup: bootstrappedWith({ replicas: 1 }),
    run: async (harness) => {
      harness.edit({ storage: { storageClassName: 'fast', replaceVolumes: true } });
      await harness.until(
        ({ volumes }) => volumes.every(({ spec }) => spec?.storageClassName === 'fast'),
        'the old volume is gone',
      );
      await harness.settled();
    },
    verify: async (harness) => {
      assert.deepEqual([harness.quorum?.status?.voters, harness.quorum?.status?.surge], [['demo-0'], undefined]);
      await assertCanary(harness);
    },
  },
];
