/**
 * Measures the controller's API writes and CPU time. It runs alone, because other tests' clusters would add to both.
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { variant } from '../../tools/variants.ts';
import { BREAKER_TOKENS, resourceVersions, watchBreaker } from '../support/api-usage.ts';
import { etcdCluster, inMemory, ready } from '../support/etcd-cluster.ts';
import { assertSingleCluster } from '../support/identity.ts';
import { connected, inNamespace } from '../support/namespace.ts';
import { runtimeMetrics } from '../support/runtime.ts';

const { cluster } = await connected();

/** Set ETCD_OPERATOR_SETTLED_SECONDS=300 to check the full five minutes. The default is shorter to save time. */
const SETTLED_SECONDS = Number(process.env.ETCD_OPERATOR_SETTLED_SECONDS ?? 60);
/** The fraction of one CPU that the controller may use in total while all clusters are in steady state. */
const MAX_CPU_SHARE = 0.01;
/** Maximum number of measurements. Other processes can only make the result worse, so a bad one is repeated. */
const MAX_ATTEMPTS = 3;

/** The cumulative CPU seconds of each controller Pod, from its metrics. */
const cpuSeconds = async (): Promise<Map<string, number>> => {
  const metrics = await runtimeMetrics(cluster);
  return new Map(
    [...metrics].map(([pod, text]) => {
      const seconds = /^process_cpu_seconds_total (\S+)/m.exec(text)?.[1];
      assert.notEqual(seconds, undefined, `${pod} reports its CPU time`);
      return [pod, Number(seconds)];
    }),
  );
};

type Share = { readonly pod: string; readonly share: number };

const sharesOver = async (seconds: number): Promise<readonly Share[]> => {
  const before = await cpuSeconds();
  const began = performance.now();
  await pause(seconds * 1000);
  const after = await cpuSeconds();
  const passed = (performance.now() - began) / 1000;
  return [...after].map(([pod, used]) => ({ pod, share: (used - (before.get(pod) ?? used)) / passed }));
};

describe('resource usage', () => {
  variant(
    "nine members start within the budget of Crossplane's default circuit breaker",
    inNamespace('nine', async (ns, t) => {
      await using breaker = await watchBreaker(ns);
      await ns.apply(etcdCluster('demo', { replicas: 9, storage: inMemory }));
      await ready(ns, 'demo', { deadlineMs: 180_000 });
      await assertSingleCluster(ns, 'demo', 9);
      t.diagnostic(`${breaker.tokens()} tokens used, never fewer than ${breaker.least()} of ${BREAKER_TOKENS} left`);
      assert.equal(breaker.opened(), false, 'Responsive was not always True');
      assert.ok(breaker.least() > 0, 'by our count, the EtcdCluster exhausted its circuit-breaker budget');
    }),
  );

  test(
    `clusters in steady state cause no writes for ${SETTLED_SECONDS} s and use almost no CPU`,
    inNamespace('settled', async (ns, t) => {
      await ns.apply(etcdCluster('disk'), etcdCluster('ram', { storage: inMemory }));
      await ready(ns, 'disk');
      await ready(ns, 'ram');
      // Crossplane reconciles every few seconds until it reaches steady state, and some Events are written with a
      // delay.
      await pause(20_000);
      const before = await resourceVersions(ns);
      let shares: readonly Share[] = [];
      for (
        let attempt = 0;
        attempt < MAX_ATTEMPTS && (attempt === 0 || shares.some(({ share }) => share >= MAX_CPU_SHARE));
        attempt += 1
      ) {
        shares = await sharesOver(SETTLED_SECONDS);
        for (const { pod, share } of shares) t.diagnostic(`${pod}: ${(share * 100).toFixed(2)} % of a CPU`);
      }
      const after = await resourceVersions(ns);
      const changed = [...new Set([...before.keys(), ...after.keys()])].filter(
        (name) => before.get(name) !== after.get(name),
      );
      assert.deepEqual(changed, [], 'objects were written in steady state');
      for (const { pod, share } of shares) {
        assert.ok(share < MAX_CPU_SHARE, `${pod} uses ${(share * 100).toFixed(2)} % of a CPU`);
      }
    }),
  );
});
