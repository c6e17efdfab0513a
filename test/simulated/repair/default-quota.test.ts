/**
 * No member may start with a derived quota on data that could exceed it, even when Crossplane lags behind the
 * controller.
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { Pod } from 'kubernetes-types/core/v1.js';
import { ANNOTATIONS, SEED_SUFFIX } from '../../../api/names.ts';
import { KubeError, resources } from '../../../runtime/ports/kube.ts';
import { assertCanary, bootstrapped } from '../support/canary.ts';
import { CLUSTER, createHarness, type Harness } from '../support/harness.ts';

const MIB = 1 << 20;
const DERIVED = String(283 * MIB);

/** The quota of each member Pod that is created from now on. */
const watchQuotas = (harness: Harness): string[] => {
  const quotas: string[] = [];
  harness.store.onChange(({ type, object }) => {
    if (type !== 'ADDED' || object.kind !== 'Pod' || object.metadata.name.endsWith(SEED_SUFFIX)) return;
    const config = (object as Pod).metadata?.annotations?.[ANNOTATIONS.config];
    if (config !== undefined) quotas.push(/quota-backend-bytes: (\d+)/.exec(config)?.[1] ?? 'none');
  });
  return quotas;
};

/** Stops Crossplane for a minute as soon as the predicate holds. */
const delayCrossplane = async (harness: Harness, shouldStop: () => boolean): Promise<void> => {
  let hasStopped = false;
  harness.store.onChange(() => {
    if (hasStopped || !shouldStop()) return;
    hasStopped = true;
    harness.crossplane.stop();
  });
  await harness.until(() => hasStopped, 'Crossplane has stopped');
  await harness.advance(60_000);
  harness.crossplane.start();
};

const withHarness = (run: (harness: Harness) => Promise<void>) => async (): Promise<void> => {
  const harness = createHarness();
  try {
    await bootstrapped(harness);
    await run(harness);
    await assertCanary(harness);
  } finally {
    harness.close();
  }
};

describe('a derived quota', () => {
  test(
    'is unchanged for members that join after the volumes were expanded',
    withHarness(async (harness) => {
      const quotas = watchQuotas(harness);
      harness.edit({ replicas: 5, storage: { size: '4Gi' } });
      await harness.settled();
      assert.deepEqual(quotas, [DERIVED, DERIVED]);
    }),
  );

  for (const when of ['with', 'after'] as const) {
    test(
      `fits the real volumes if a restart comes ${when} an expansion that is refused`,
      withHarness(async (harness) => {
        harness.intercept(async ({ what, patch }, proceed) => {
          if (what.startsWith('patch persistentvolumeclaims') && 'spec' in (patch ?? {}))
            throw new KubeError('Forbidden', 'exceeded quota');
          return await proceed();
        });
        const quotas = watchQuotas(harness);
        harness.edit({ storage: { size: '4Gi' } });
        if (when === 'after')
          await harness.until(({ quorum }) => quorum?.status?.smallestVolumeSize === '1Gi', 'it is refused');
        harness.edit({ options: { snapshotCount: 5_000 } });
        await harness.until(() => quotas.length === 3, 'all members have restarted');
        assert.deepEqual(quotas.splice(0), [DERIVED, DERIVED, DERIVED]);

        harness.intercept(undefined);
        await harness.until(({ quorum }) => quorum?.status?.smallestVolumeSize === undefined, 'they have grown');
        await harness.settled();
        harness.edit({ options: { snapshotCount: 6_000 } });
        await harness.settled();
        assert.deepEqual(quotas, Array(3).fill(String(1_256 * MIB)));
      }),
    );
  }

  for (const [outcome, size, expected] of [
    ['is kept through an undelete', '1Gi', DERIVED],
    ['is lifted before members start on retained volumes that may exceed it', '512Mi', 'none'],
  ]) {
    test(
      outcome,
      withHarness(async (harness) => {
        harness.remove(resources.etcdclusters, CLUSTER);
        await harness.until(
          ({ etcdCluster, members, pods }) => !etcdCluster && members.length + pods.length === 0,
          'the cluster is deleted',
        );
        const quotas = watchQuotas(harness);
        harness.apply({ storage: { size } });
        await delayCrossplane(harness, () => harness.quorum?.status?.returning !== undefined);
        await harness.settled();
        assert.deepEqual(quotas, [expected, expected, expected]);
      }),
    );
  }

  test(
    'is kept, without restarts, when the restore of a larger snapshot is abandoned after verification',
    withHarness(async (harness) => {
      harness.etcd.copyDisk(harness.kubelet.diskOf(harness.podOf(0).metadata.name), 'pvc://backups/backups/last.db');
      harness.kubelet.reportSnapshotBytes(400 * MIB);
      const quotas = watchQuotas(harness);
      let isAbandoned = false;
      harness.store.onChange(() => {
        if (isAbandoned || harness.members.some(({ spec }) => spec.derivedQuota === true)) return;
        isAbandoned = true;
        harness.remove(resources.etcdrestores, 'back');
      });
      harness.restore('back', 'backups/last.db');
      await harness.until(
        ({ quorum }) => isAbandoned && quorum?.status?.restoring === undefined,
        'the restore is abandoned',
      );
      await harness.settled();
      assert.deepEqual(quotas, []);
      assert.ok(harness.members.every(({ spec }) => spec.derivedQuota === true));
    }),
  );

  for (const [what, bytes, quota] of [
    ['is lifted before a larger snapshot is restored in place', 400 * MIB, 'none'],
    ['is kept when a snapshot that fits is restored in place', 100 * MIB, DERIVED],
  ] as const) {
    test(
      what,
      withHarness(async (harness) => {
        harness.etcd.copyDisk(harness.kubelet.diskOf(harness.podOf(0).metadata.name), 'pvc://backups/backups/last.db');
        harness.kubelet.reportSnapshotBytes(bytes);
        const quotas = watchQuotas(harness);
        harness.restore('back', 'backups/last.db');
        await delayCrossplane(harness, () => harness.quorum?.status?.restoring?.verified !== undefined);
        await harness.until(({ restores }) => restores[0]?.status?.phase === 'Complete', 'the restore is complete');
        await harness.settled();
        assert.deepEqual(quotas, [quota, quota, quota]);
      }),
    );
  }
});

test('removing the annotation cancels a requested restart that is being held', async () => {
  const harness = createHarness();
  try {
    await bootstrapped(harness, { replicas: 1, storage: { medium: 'Memory' } });
    const { uid } = harness.podOf(0).metadata;
    const annotate = (annotations: Record<string, string>): void =>
      harness.change(resources.etcdclusters, CLUSTER, ({ metadata }) => Object.assign(metadata, { annotations }));
    annotate({ [ANNOTATIONS.restartedAt]: 'now' });
    await harness.until(
      ({ etcdCluster }) => etcdCluster?.status?.conditions?.some(({ reason }) => reason === 'RolloutHeld') === true,
      'the rollout is held',
    );
    annotate({});
    await harness.settled();
    assert.equal(harness.podOf(0).metadata.uid, uid);
  } finally {
    harness.close();
  }
});
