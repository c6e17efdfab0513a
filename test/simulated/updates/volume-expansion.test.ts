import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { PersistentVolumeClaimStatus } from 'kubernetes-types/core/v1.js';
import { ANNOTATIONS } from '../../../api/names.ts';
import { KubeError, resources } from '../../../runtime/ports/kube.ts';
import { withCluster } from '../support/canary.ts';
import type { Harness } from '../support/harness.ts';
import { condition } from '../support/observe.ts';

/** Simulates the storage driver updating the status of the first member's volume. */
const driverReports = (harness: Harness, storage: string, ...conditions: [type: string, message?: string][]): void =>
  harness.change(resources.persistentvolumeclaims, harness.podOf(0).metadata.name, (volume) => {
    Object.assign(volume.status ?? {}, {
      capacity: { storage },
      conditions: conditions.map(([type, message = '']) => ({ type, status: 'True', message })),
    } satisfies PersistentVolumeClaimStatus);
  });

const untilReason = (harness: Harness, type: string, reason: string): Promise<void> =>
  harness.until((now) => condition(now, type)?.reason === reason, `${type} has reason ${reason}`);

const expanding = (test: (harness: Harness) => Promise<void>) =>
  withCluster({ replicas: 1, storage: { size: '1Gi' } }, async (harness) => {
    driverReports(harness, '1Gi');
    harness.edit({ storage: { size: '2Gi' } });
    await untilReason(harness, 'Progressing', 'VolumeGrowing');
    assert.equal(condition(harness, 'Progressing')?.status, 'True');
    assert.equal(condition(harness, 'Ready')?.status, 'False');
    await test(harness);
    driverReports(harness, '2Gi');
    await harness.settled();
    await untilReason(harness, 'Degraded', 'Settled');
  });

it(
  'is Progressing but not Degraded until the volume has its new capacity',
  expanding(async (harness) => {
    driverReports(harness, '1Gi', ['FileSystemResizePending']);
    await harness.advance(240_000);
    assert.equal(condition(harness, 'Progressing')?.reason, 'VolumeGrowing');
    assert.equal(condition(harness, 'Degraded')?.status, 'False');
  }),
);

for (const [what, conditions, message, afterMs] of [
  ['no driver starts', [], /has 1Gi of the requested 2Gi, and no storage driver/, 320_000],
  ['needs a new Pod', [['FileSystemResizePending']], /delete Pod demo-0-/, 320_000],
  ['fails', [['Resizing'], ['ControllerResizeError', 'pool is full']], /ControllerResizeError: pool is full/, 1_000],
] as [string, [string, string?][], RegExp, number][]) {
  it(
    `reports an expansion that ${what}`,
    expanding(async (harness) => {
      driverReports(harness, '1Gi', ...conditions);
      await harness.advance(afterMs);
      for (const type of ['Degraded', 'Stalled', 'Progressing']) {
        assert.equal(condition(harness, type)?.reason, 'VolumeNotGrown', type);
        assert.match(condition(harness, type)?.message ?? '', message);
      }
    }),
  );
}

it(
  'asks for a smaller size if the spec is lowered after the driver has refused a larger one',
  withCluster({ replicas: 1, storage: { size: '1Gi' } }, async (harness) => {
    const requested = () => harness.volumes[0]?.spec?.resources?.requests?.storage;
    driverReports(harness, '1Gi');
    harness.edit({ storage: { size: '5Gi' } });
    await harness.until(() => requested() === '5Gi', 'the expansion is requested');
    // As the external resizer reports it.
    driverReports(harness, '1Gi', ['Resizing'], ['ControllerResizeError', 'rpc error: code = OutOfRange']);
    await harness.until((now) => now.etcdCluster?.status?.smallestVolumeSize === '1Gi', 'the size may be lowered');
    harness.edit({ storage: { size: '2Gi' } });
    await harness.advance(30_000);
    assert.equal(requested(), '2Gi');
  }),
);

describe('while the database is full', () => {
  // etcd 3.5 does not report its quota, so the one in the spec applies.
  const tinyQuota = { version: '3.5.35', options: { quotaBackendBytes: 1 } };
  const full = (test: (harness: Harness) => Promise<void>) =>
    withCluster({ ...tinyQuota, replicas: 1, storage: { size: '1Gi' } }, async (harness) => {
      driverReports(harness, '1Gi');
      harness.etcd.raiseAlarm(harness.member(0).status?.memberID ?? '', 'NOSPACE');
      await untilReason(harness, 'Stalled', 'SpaceExhausted');
      harness.edit({ storage: { size: '2Gi' } });
      await test(harness);
      await untilReason(harness, 'Progressing', 'VolumeNotGrown');
      assert.match(condition(harness, 'Progressing')?.message ?? '', /pool is full/);
      assert.equal(condition(harness, 'Stalled')?.reason, 'SpaceExhausted');
      assert.equal(condition(harness, 'Degraded')?.reason, 'SpaceExhausted');
    });

  it(
    'expands the volume and reports a failure',
    full(async (harness) => {
      await harness.until(({ volumes }) => volumes[0]?.spec?.resources?.requests?.storage === '2Gi', 'it is requested');
      driverReports(harness, '1Gi', ['ControllerResizeError', 'pool is full']);
    }),
  );

  it(
    'reports a rejected expansion',
    full(async (harness) =>
      harness.intercept((call, proceed) =>
        call.what.startsWith('patch persistentvolumeclaims')
          ? Promise.reject(new KubeError('Forbidden', 'pool is full'))
          : proceed(),
      ),
    ),
  );
});

it(
  'leaves a manually expanded volume alone',
  withCluster({ replicas: 1, storage: { size: '1Gi' } }, async (harness) => {
    harness.change(resources.persistentvolumeclaims, harness.podOf(0).metadata.name, ({ spec = {} }) => {
      spec.resources = { requests: { storage: '5Gi' } };
    });
    await harness.advance(5_000);
    assert.equal(harness.volumes[0]?.spec?.resources?.requests?.storage, '5Gi');
  }),
);

it(
  'replaces a deleted member with a larger volume while an expansion is stuck',
  withCluster({ replicas: 3, storage: { size: '1Gi' } }, async (harness) => {
    driverReports(harness, '1Gi');
    harness.edit({ storage: { size: '2Gi' } });
    await harness.advance(320_000);
    assert.equal(condition(harness, 'Stalled')?.reason, 'VolumeNotGrown');
    const stuck = harness.podOf(0).metadata.name;
    harness.remove(resources.etcdmembers, 'demo-0');
    await harness.until((now) => now.volumes.every(({ metadata }) => metadata.name !== stuck), 'the volume is gone');
    await harness.settled();
    assert.deepEqual(
      harness.volumes.map(({ spec }) => spec?.resources?.requests?.storage),
      ['2Gi', '2Gi', '2Gi'],
    );
  }),
);

/** Raises the size to 2Gi while the API server rejects expansion, as it does if the StorageClass does not allow it. */
const failToExpand = async (harness: Harness): Promise<void> => {
  harness.intercept(async ({ what }, proceed) => {
    if (what.startsWith('patch persistentvolumeclaims')) throw new KubeError('Forbidden', 'no resize');
    return await proceed();
  });
  harness.edit({ storage: { size: '2Gi' } });
  await harness.until(
    (now) => now.etcdCluster?.status?.smallestVolumeSize === '1Gi',
    'the smallest volume is reported',
  );
  await untilReason(harness, 'Degraded', 'VolumeNotGrown');
};

const revertExpansion = async (harness: Harness): Promise<void> => {
  harness.edit({ storage: { size: '1Gi' } });
  await harness.settled();
  await harness.until((now) => now.etcdCluster?.status?.smallestVolumeSize === undefined, 'no volume is too small');
  assert.equal(harness.etcdCluster?.status?.conditions?.find(({ type }) => type === 'Accepted')?.status, 'True');
  assert.equal(condition(harness, 'Degraded')?.status, 'False');
  for (const { spec } of harness.members)
    assert.equal(spec.volumeClaimTemplate?.spec.resources?.requests?.storage, '1Gi');
};

it(
  'reverts a rejected expansion without restarting a member',
  withCluster({ replicas: 3, storage: { size: '1Gi' } }, async (harness) => {
    const pods = harness.pods.map(({ metadata }) => metadata.uid);
    await failToExpand(harness);
    await revertExpansion(harness);
    assert.deepEqual(
      harness.pods.map(({ metadata }) => metadata.uid),
      pods,
    );
    assert.deepEqual(
      harness.volumes.map(({ spec }) => spec?.resources?.requests?.storage),
      ['1Gi', '1Gi', '1Gi'],
    );
  }),
);

it(
  'expands the volume soon after a brief rejection',
  withCluster({ replicas: 1, storage: { size: '1Gi' } }, async (harness) => {
    await failToExpand(harness);
    await harness.advance(20_000);
    harness.intercept(undefined);
    await harness.advance(60_000);
    assert.equal(harness.volumes[0]?.spec?.resources?.requests?.storage, '2Gi');
  }),
);

const quotaOf = (harness: Harness): number =>
  Number(/quota-backend-bytes: (\d+)/.exec(harness.podOf(0).metadata.annotations?.[ANNOTATIONS.config] ?? '')?.[1]);

it(
  'keeps a quota that the data may already use, although the volume is too small for it',
  withCluster({ replicas: 1, storage: { size: '2Gi' } }, async (harness) => {
    const first = quotaOf(harness);
    driverReports(harness, '1Gi');
    await harness.until((now) => now.etcdCluster?.status?.smallestVolumeSize === '1Gi', 'the volume is reported');
    await revertExpansion(harness);
    harness.edit({ priorityClassName: 'high' });
    await harness.settled();
    assert.deepEqual([harness.podOf(0).spec?.priorityClassName, quotaOf(harness)], ['high', first]);
  }),
);

it(
  'reverts an expansion that no driver performs, and never raises the quota for it',
  withCluster({ replicas: 1, storage: { size: '1Gi' } }, async (harness) => {
    const first = quotaOf(harness);
    driverReports(harness, '1Gi');
    harness.edit({ storage: { size: '2Gi' }, priorityClassName: 'high' });
    await harness.advance(400_000);
    assert.equal(condition(harness, 'Stalled')?.reason, 'VolumeNotGrown');
    assert.deepEqual([harness.podOf(0).spec?.priorityClassName, quotaOf(harness)], ['high', first]);
    await revertExpansion(harness);
    harness.edit({ priorityClassName: 'higher' });
    await harness.settled();
    assert.deepEqual([harness.podOf(0).spec?.priorityClassName, quotaOf(harness)], ['higher', first]);
  }),
);
