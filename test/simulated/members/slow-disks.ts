/** Simulates slow disks in the members' metrics. */
import assert from 'node:assert/strict';
import type { Pod } from 'kubernetes-types/core/v1.js';
import type { Harness } from '../support/harness.ts';

export const podAt = (harness: Harness, url: string) =>
  harness.pods.find(({ status }) => url.includes(`/${status?.podIP}:`));

/** Clients keep writing, and an fsync takes 200 ms in such Pods and 2 ms in the others. */
export const makeSlow = (harness: Harness, isSlow: (pod: Pod) => boolean) => {
  const { probe } = harness.etcd;
  const { metrics } = probe;
  const totals = new Map<string, { count: number; seconds: number }>();
  Object.assign(probe, {
    metrics: async (url: string) => {
      const { count = 0, seconds = 0 } = totals.get(url) ?? {};
      const fsync = { count: count + 1, seconds: seconds + (isSlow(podAt(harness, url) ?? {}) ? 0.2 : 0.002) };
      totals.set(url, fsync);
      return { ...(await metrics(url)), latencies: { fsync, peers: new Map() } };
    },
  });
  return async (goal: () => boolean) => {
    for (let round = 0; round < 300 && !goal(); round += 1) {
      for (let write = 0; write < 10; write += 1) await harness.put('load', '').catch(() => undefined);
      await harness.advance(4_000);
    }
    assert.ok(goal(), harness.reconcileLog.slice(-5).join('\n'));
  };
};
