import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { PersistentVolumeClaimStatus } from 'kubernetes-types/core/v1.js';
import { resources } from '../../runtime/ports/kube.ts';
import { withCluster } from './canary.ts';
import type { Stage } from './stage.ts';
import { condition } from './tls-scenarios.ts';

/** Simulates the storage driver updating the status of the first member's volume. */
const driverReports = (stage: Stage, storage: string, ...conditions: [type: string, message?: string][]): void =>
  stage.change(resources.persistentvolumeclaims, stage.podOf(0).metadata.name, (volume) => {
    Object.assign(volume.status ?? {}, {
      capacity: { storage },
      conditions: conditions.map(([type, message = '']) => ({ type, status: 'True', message })),
    } satisfies PersistentVolumeClaimStatus);
  });

const reports = (stage: Stage, type: string, reason: string): Promise<void> =>
  stage.until((now) => condition(now, type)?.reason === reason, `${type} has reason ${reason}`);

const expanding = (test: (stage: Stage) => Promise<void>) =>
  withCluster({ replicas: 1, storage: { size: '1Gi' } }, async (stage) => {
    driverReports(stage, '1Gi');
    stage.edit({ storage: { size: '2Gi' } });
    await reports(stage, 'Progressing', 'VolumeGrowing');
    assert.equal(condition(stage, 'Progressing')?.status, 'True');
    await test(stage);
    driverReports(stage, '2Gi');
    await stage.settled();
    await reports(stage, 'Degraded', 'Settled');
  });

it(
  'is Progressing but not Degraded until the volume has its new capacity',
  expanding(async (stage) => {
    driverReports(stage, '1Gi', ['FileSystemResizePending']);
    await stage.pass(240_000);
    assert.equal(condition(stage, 'Progressing')?.reason, 'VolumeGrowing');
    assert.equal(condition(stage, 'Degraded')?.status, 'False');
  }),
);

for (const [what, conditions, message, afterMs] of [
  ['no driver starts', [], /has 1Gi of the requested 2Gi, and no storage driver/, 320_000],
  ['needs a new Pod', [['FileSystemResizePending']], /delete Pod demo-0-/, 320_000],
  ['fails', [['Resizing'], ['ControllerResizeError', 'pool is full']], /ControllerResizeError: pool is full/, 1_000],
] as [string, [string, string?][], RegExp, number][]) {
  it(
    `reports an expansion that ${what}`,
    expanding(async (stage) => {
      driverReports(stage, '1Gi', ...conditions);
      await stage.pass(afterMs);
      for (const type of ['Degraded', 'Stalled', 'Progressing']) {
        assert.equal(condition(stage, type)?.reason, 'VolumeNotGrown', type);
        assert.match(condition(stage, type)?.message ?? '', message);
      }
    }),
  );
}

it(
  'leaves a manually expanded volume alone',
  withCluster({ replicas: 1, storage: { size: '1Gi' } }, async (stage) => {
    stage.change(resources.persistentvolumeclaims, stage.podOf(0).metadata.name, ({ spec = {} }) => {
      spec.resources = { requests: { storage: '5Gi' } };
    });
    await stage.pass(5_000);
    assert.equal(stage.volumes[0]?.spec?.resources?.requests?.storage, '5Gi');
  }),
);

it(
  'replaces a deleted member with a larger volume while an expansion is stuck',
  withCluster({ replicas: 3, storage: { size: '1Gi' } }, async (stage) => {
    driverReports(stage, '1Gi');
    stage.edit({ storage: { size: '2Gi' } });
    await stage.pass(320_000);
    assert.equal(condition(stage, 'Stalled')?.reason, 'VolumeNotGrown');
    const stuck = stage.podOf(0).metadata.name;
    stage.remove(resources.etcdmembers, 'demo-0');
    await stage.until((now) => now.volumes.every(({ metadata }) => metadata.name !== stuck), 'the volume is gone');
    await stage.settled();
    assert.deepEqual(
      stage.volumes.map(({ spec }) => spec?.resources?.requests?.storage),
      ['2Gi', '2Gi', '2Gi'],
    );
  }),
);
