/** Rolling restarts, upgrades and downgrades. */
import assert from 'node:assert/strict';
import { LABELS, ROLE_VOTER } from '../../../api/names.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { assertCanary, bootstrapped } from '../support/canary.ts';
import type { CrashTest } from '../support/crash-test.ts';
import type { Harness } from '../support/harness.ts';

const hasVoterAt =
  (version: string) =>
  ({ pods }: Harness): boolean =>
    pods.some(
      ({ spec, metadata }) =>
        spec?.containers[0]?.image?.endsWith(`:v${version}`) === true && metadata.labels?.[LABELS.role] === ROLE_VOTER,
    );

export const crashTests: readonly CrashTest[] = [
  {
    name: 'restarts members one at a time when resources change',
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      const before = new Set(harness.pods.map(({ metadata }) => metadata.uid));
      harness.edit({ resources: { limits: { memory: '512Mi' } } });
      await harness.until(
        ({ pods }) => pods.length === 3 && pods.every(({ metadata }) => !before.has(metadata.uid)),
        'every Pod is recreated',
      );
      await harness.settled();
    },
    verify: async (harness) => {
      for (const { spec } of harness.pods) assert.equal(spec?.containers[0]?.resources?.limits?.memory, '512Mi');
      await assertCanary(harness);
    },
  },
  {
    name: 'restarts no member when values change to equivalent ones',
    setup: (harness) => bootstrapped(harness, { resources: { requests: { memory: '1Gi' } } }),
    run: async (harness) => {
      const uids = harness.pods.map(({ metadata }) => metadata.uid);
      harness.edit({
        resources: { requests: { memory: '1024Mi' } },
        options: { maxTxnOps: 128, autoCompactionMode: 'periodic' },
        progressDeadlineSeconds: 900,
      });
      await harness.settled();
      assert.deepEqual(
        harness.pods.map(({ metadata }) => metadata.uid),
        uids,
      );
    },
    skipCrashes: true,
  },
  {
    name: 'upgrades from one minor version to the next',
    setup: (harness) => bootstrapped(harness, { version: '3.5.33' }),
    run: async (harness) => {
      harness.edit({ version: '3.6.16' });
      await harness.until(({ quorum }) => quorum?.status?.version === '3.6.16', 'all members run the new version');
      await harness.settled();
    },
    verify: async (harness) => {
      for (const { status } of harness.members) assert.equal(status?.version, '3.6.16');
      await assertCanary(harness);
    },
  },
  {
    name: "downgrades to a lower minor version with etcd's downgrade API",
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      harness.edit({ version: '3.5.35' });
      await harness.until(({ quorum }) => quorum?.status?.version === '3.5.35', 'all members run the lower version');
      await harness.settled();
    },
    verify: async (harness) => {
      for (const { status } of harness.members) assert.equal(status?.version, '3.5.35');
      assert.equal(harness.quorum?.status?.downgradableTo, undefined);
      await assertCanary(harness);
    },
  },
  {
    name: 'returns to the higher version when a downgrade is reverted halfway',
    setup: async (harness) => {
      await bootstrapped(harness, {});
      harness.kubelet.makeUnschedulable(/-[01]-/);
      harness.edit({ version: '3.5.35' });
      await harness.until(hasVoterAt('3.5.35'), 'one member runs the lower version');
    },
    run: async (harness) => {
      harness.edit({ version: '3.6.16' });
      harness.kubelet.makeUnschedulable(undefined);
      await harness.until(({ quorum }) => quorum?.status?.version === '3.6.16', 'all members run the higher version');
      await harness.settled();
    },
    verify: async (harness) => {
      assert.equal(harness.quorum?.status?.downgradableTo, undefined);
      await assertCanary(harness);
    },
  },
  {
    name: 'returns to the lower version when an upgrade is reverted halfway',
    setup: async (harness) => {
      await bootstrapped(harness, { version: '3.5.35' });
      harness.kubelet.makeUnschedulable(/-[01]-/);
      harness.edit({ version: '3.6.16' });
      await harness.until(hasVoterAt('3.6.16'), 'one member runs the higher version');
    },
    run: async (harness) => {
      harness.edit({ version: '3.5.35' });
      harness.kubelet.makeUnschedulable(undefined);
      await harness.until(({ quorum }) => quorum?.status?.version === '3.5.35', 'all members run the old version');
      await harness.settled();
      assert.equal(
        harness.steps.get('Downgrade'),
        undefined,
        'the storage version never changed, so no downgrade is needed',
      );
    },
    verify: assertCanary,
  },
  {
    name: 'restarts a member with its current version until etcd has downgraded its storage version',
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      harness.kubelet.makeUnschedulable(/-1-/);
      const pod = harness.podOf(1);
      harness.remove(resources.pods, pod.metadata.name);
      harness.edit({ version: '3.5.35' });
      await harness.advance(20_000);
      assert.equal(
        harness.steps.get('Downgrade'),
        undefined,
        'etcd cannot downgrade its storage version while a member is down',
      );
      assert.equal(harness.member(1).spec.version, '3.6.16');
      harness.kubelet.makeUnschedulable(undefined);
      await harness.until(({ quorum }) => quorum?.status?.version === '3.5.35', 'all members run the lower version');
      await harness.settled();
    },
    verify: assertCanary,
    skipCrashes: true,
  },
];
