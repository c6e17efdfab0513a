/** Crash tests in which the operator adopts the members of a StatefulSet in place. */
import assert from 'node:assert/strict';
import { LABELS } from '../../../api/names.ts';
import { matchesSelector } from '../../../api/selectors.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { assertCanary } from '../support/canary.ts';
import type { CrashTest } from '../support/crash-test.ts';
import type { Harness } from '../support/harness.ts';
import { adopt, breakOldPod, confirmAdoption, createStatefulSet, routedPods } from './old-stateful-set.ts';

export const OLD_PODS = ['mydb-0', 'mydb-1', 'mydb-2'];

export const untilReplaced = async (harness: Harness): Promise<void> => {
  await harness.until(
    ({ quorum }) => quorum?.status?.takingOver?.statefulSet?.replicas === 0,
    'the StatefulSet is scaled to zero',
    1_800_000,
  );
  await harness.settled();
};

export const assertReplaced = async (harness: Harness): Promise<void> => {
  await assertCanary(harness);
  assert.equal(harness.get(resources.statefulsets, 'mydb')?.spec?.replicas, 0);
  const running = harness.pods.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  assert.ok(running.every(({ metadata }) => metadata.labels?.[LABELS.member] !== undefined));
  assert.deepEqual((await harness.membership())?.members.map(({ name }) => name).toSorted(), routedPods(harness));
};

export const crashTests: readonly CrashTest[] = [
  {
    name: 'adopts a StatefulSet in place, without creating a Pod or volume',
    setup: createStatefulSet,
    run: async (harness) => {
      await confirmAdoption(harness);
      await harness.settled();
    },
    verify: (harness) => {
      assert.deepEqual(routedPods(harness), OLD_PODS);
      assert.equal(harness.pods.length + harness.volumes.length, 3);
      const { phase, members, leader = '', conditions } = harness.etcdCluster?.status ?? {};
      assert.deepEqual([phase, members, OLD_PODS.includes(leader)], ['Running', '3/3', true]);
      assert.equal(conditions?.find(({ type }) => type === 'Ready')?.status, 'True');
      assert.equal(harness.budget?.spec?.minAvailable, 2);
      const { app: _, ...labels } = harness.pods[0]?.metadata.labels ?? {};
      assert.ok(harness.budget.spec.selector && matchesSelector(labels, harness.budget.spec.selector));
      assert.deepEqual(harness.get(resources.services, 'demo-client')?.spec?.selector, labels);
    },
  },
  {
    name: 'replaces all adopted members when one of them is crash-looping, and scales their StatefulSet to zero',
    setup: adopt,
    run: async (harness) => {
      breakOldPod(harness, 'mydb-1', 'Error');
      await untilReplaced(harness);
    },
    verify: assertReplaced,
  },
];
