/**
 * Checks about fifty random edits against the predictions of `kubectl etcd plan`. `npm run soak -- edits` runs more.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withCluster } from '../canary.ts';
import { checkRandomEdits, EDIT_STORAGE_KINDS, predict } from './plan-predictions.ts';

test('random edits restart, add and remove members, or are rejected, as kubectl etcd plan predicts', async () => {
  const outcomes: string[] = [];
  for (const storage of EDIT_STORAGE_KINDS)
    for (const seed of [10, 13]) outcomes.push(...(await checkRandomEdits(storage, seed, 13)));
  // Guards against seeds whose edits are all no-ops.
  for (const what of ['start', 'new', 'remove', 'refused', 'nothing']) {
    assert.ok(
      outcomes.some((line) => line.includes(what)),
      `no edit covers: ${what}`,
    );
  }
});

test(
  'scaling a stalled cluster restarts no member, and leaves it stalled',
  withCluster({ replicas: 3 }, async (harness) => {
    harness.kubelet.failPods(({ spec }) =>
      spec?.containers[0]?.resources?.limits?.memory === '8Mi'
        ? { exit: { exitCode: 137, reason: 'OOMKilled', terminationMessage: '' } }
        : undefined,
    );
    harness.edit({ resources: { limits: { memory: '8Mi' } } });
    await harness.until(({ quorum }) => quorum?.status?.trial?.failure !== undefined, 'the change has failed');
    await harness.advance(60_000);
    const { steps, stops } = predict(harness, { replicas: 5 });
    assert.deepEqual([steps.map((step) => step.do), stops?.reason], [['AddMember', 'AddMember'], 'RolloutFailed']);
  }),
);
