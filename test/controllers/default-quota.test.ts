/**
 * No member may start with a derived quota on data that could exceed it, even when Crossplane lags behind the
 * controller.
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { Pod } from 'kubernetes-types/core/v1.js';
import { ANNOTATIONS, SEED_ENDING } from '../../api/names.ts';
import { resources } from '../../runtime/ports/kube.ts';
import { bootstrapped, canaryLives } from './canary.ts';
import { CLUSTER, openStage, type Stage } from './stage.ts';

const MIB = 1 << 20;
const DERIVED = String(283 * MIB);

/** The quota of each member Pod that is created from now on. */
const watchQuotas = (stage: Stage): string[] => {
  const quotas: string[] = [];
  stage.store.onChange(({ type, object }) => {
    if (type !== 'ADDED' || object.kind !== 'Pod' || object.metadata.name.endsWith(SEED_ENDING)) return;
    const config = (object as Pod).metadata?.annotations?.[ANNOTATIONS.config];
    if (config !== undefined) quotas.push(/quota-backend-bytes: (\d+)/.exec(config)?.[1] ?? 'none');
  });
  return quotas;
};

/** Stops Crossplane for a minute as soon as the predicate holds. */
const delayCrossplane = async (stage: Stage, isTime: () => boolean): Promise<void> => {
  let hasStopped = false;
  stage.store.onChange(() => {
    if (hasStopped || !isTime()) return;
    hasStopped = true;
    stage.crossplane.stop();
  });
  await stage.until(() => hasStopped, 'Crossplane has stopped');
  await stage.pass(60_000);
  stage.crossplane.start();
};

const onStage = (play: (stage: Stage) => Promise<void>) => async (): Promise<void> => {
  const stage = openStage();
  try {
    await bootstrapped(stage);
    await play(stage);
    await canaryLives(stage);
  } finally {
    stage.close();
  }
};

describe('a derived quota', () => {
  test(
    'is unchanged for members that join after the volumes were expanded',
    onStage(async (stage) => {
      const quotas = watchQuotas(stage);
      stage.edit({ replicas: 5, storage: { size: '4Gi' } });
      await stage.settled();
      assert.deepEqual(quotas, [DERIVED, DERIVED]);
    }),
  );

  test(
    'is lifted before members start on retained volumes',
    onStage(async (stage) => {
      stage.remove(resources.etcdclusters, CLUSTER);
      await stage.until(
        ({ etcdCluster, members, pods }) => !etcdCluster && members.length + pods.length === 0,
        'the cluster is deleted',
      );
      const quotas = watchQuotas(stage);
      stage.apply({});
      await delayCrossplane(stage, () => stage.quorum?.status?.returning !== undefined);
      await stage.settled();
      assert.deepEqual(quotas, ['none', 'none', 'none']);
    }),
  );

  test(
    'is kept, without restarts, when the restore of a larger snapshot is abandoned after verification',
    onStage(async (stage) => {
      stage.etcd.copyDisk(stage.kubelet.diskOf(stage.podOf(0).metadata.name), 'pvc://backups/backups/last.db');
      stage.kubelet.reportSnapshotBytes(400 * MIB);
      const quotas = watchQuotas(stage);
      let isGivenUp = false;
      stage.store.onChange(() => {
        if (isGivenUp || stage.members.some(({ spec }) => spec.derivedQuota === true)) return;
        isGivenUp = true;
        stage.remove(resources.etcdrestores, 'back');
      });
      stage.restore('back', 'backups/last.db');
      await stage.until(
        ({ quorum }) => isGivenUp && quorum?.status?.restoring === undefined,
        'the restore is abandoned',
      );
      await stage.settled();
      assert.deepEqual(quotas, []);
      assert.ok(stage.members.every(({ spec }) => spec.derivedQuota === true));
    }),
  );

  for (const [what, bytes, quota] of [
    ['is lifted before a larger snapshot is restored in place', 400 * MIB, 'none'],
    ['is kept when a snapshot that fits is restored in place', 100 * MIB, DERIVED],
  ] as const) {
    test(
      what,
      onStage(async (stage) => {
        stage.etcd.copyDisk(stage.kubelet.diskOf(stage.podOf(0).metadata.name), 'pvc://backups/backups/last.db');
        stage.kubelet.reportSnapshotBytes(bytes);
        const quotas = watchQuotas(stage);
        stage.restore('back', 'backups/last.db');
        await delayCrossplane(stage, () => stage.quorum?.status?.restoring?.verified !== undefined);
        await stage.until(({ restores }) => restores[0]?.status?.phase === 'Complete', 'the restore is complete');
        await stage.settled();
        assert.deepEqual(quotas, [quota, quota, quota]);
      }),
    );
  }
});

test('removing the annotation cancels a requested restart that is being held', async () => {
  const stage = openStage();
  try {
    await bootstrapped(stage, { replicas: 1, storage: { medium: 'Memory' } });
    const { uid } = stage.podOf(0).metadata;
    const annotate = (annotations: Record<string, string>): void =>
      stage.change(resources.etcdclusters, CLUSTER, ({ metadata }) => Object.assign(metadata, { annotations }));
    annotate({ [ANNOTATIONS.restartedAt]: 'now' });
    await stage.until(
      ({ etcdCluster }) => etcdCluster?.status?.conditions?.some(({ reason }) => reason === 'RolloutHeld') === true,
      'the rollout is held',
    );
    annotate({});
    await stage.settled();
    assert.equal(stage.podOf(0).metadata.uid, uid);
  } finally {
    stage.close();
  }
});
