import assert from 'node:assert/strict';
import { it } from 'node:test';
import { withCluster } from '../support/canary.ts';

it(
  'offers no recovery while the only member hangs with a change that will be rolled back',
  withCluster({ replicas: 1 }, async (harness) => {
    harness.kubelet.failPods(({ spec }) =>
      spec?.priorityClassName === 'high' ? { waiting: { reason: 'ContainerCreating' } } : undefined,
    );
    let offers = 0;
    harness.store.onChange(() => {
      if (harness.quorum?.status?.conditionDetails?.some(({ recoveryOptions }) => recoveryOptions)) offers += 1;
    });
    harness.edit({ priorityClassName: 'high' });
    await harness.advance(1_500_000);
    assert.deepEqual([offers, harness.quorum?.status?.trial?.failure?.member], [0, 'demo-0']);
  }),
);
