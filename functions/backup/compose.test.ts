import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';
import { API_VERSION } from '../../api/names.ts';
import { observedCluster } from '../composing/observed-cluster.fixture.ts';
import type { RunFunctionResponse } from '../composing/protocol.ts';
import { INPUT_API_VERSION } from '../composing/step-input.ts';
import { composeBackup, SCHEDULE_KEY } from './compose.ts';

const backup: EtcdClusterSpec['backup'] = {
  schedule: '*/30 * * * *',
  retention: { keepLast: 3 },
  destination: { s3: { endpoint: 'https://s3.example.org', bucket: 'etcd', credentialsSecretRef: { name: 's3' } } },
};

const composed = (spec: Partial<EtcdClusterSpec>, observed?: object): RunFunctionResponse =>
  composeBackup({
    input: { apiVersion: INPUT_API_VERSION, kind: 'Backup' },
    observed: {
      composite: observedCluster(spec),
      resources: observed === undefined ? {} : { [SCHEDULE_KEY]: { resource: observed } },
    },
  });

const withCondition = (status: string): object => ({
  metadata: { name: 'demo' },
  status: { conditions: [{ type: 'BackupHealthy', status, reason: 'BackupFailed', message: 'no space' }] },
});

describe('the Backup step', () => {
  test('composes a schedule from spec.backup, named after the cluster', () => {
    const { resource } = composed({ backup }).desired?.resources?.[SCHEDULE_KEY] ?? {};
    assert.deepEqual(
      { ...resource, metadata: undefined },
      {
        apiVersion: API_VERSION,
        kind: 'EtcdSnapshotSchedule',
        metadata: undefined,
        spec: { clusterRef: { name: 'demo' }, ...backup },
      },
    );
  });

  test('adds no condition to a cluster without backups', () => {
    const response = composed({});
    assert.equal(response.desired?.resources?.[SCHEDULE_KEY], undefined);
    assert.deepEqual(response.conditions ?? [], []);
  });

  test('does not leave BackupHealthy True after spec.backup was removed', () => {
    const { resource } = observedCluster({});
    const status = { conditions: [{ type: 'BackupHealthy', status: 'True', reason: 'BackupFresh' }] };
    const { conditions = [] } = composeBackup({
      input: { apiVersion: INPUT_API_VERSION, kind: 'Backup' },
      observed: { composite: { resource: { ...resource, status } } },
    });
    assert.deepEqual(
      conditions.map((one) => `${one.type} ${one.status} ${one.reason}`),
      ['BackupHealthy Unknown BackupNotConfigured'],
    );
  });

  test('is ready once the schedule exists, so that a store outage does not make the cluster unready', () => {
    const readiness = (observed?: object) => composed({ backup }, observed).desired?.resources?.[SCHEDULE_KEY]?.ready;
    assert.equal(readiness(), 'False');
    assert.equal(readiness(withCondition('False')), 'True');
  });

  test('reports the last snapshot and the last restore test in the EtcdCluster status', () => {
    const desiredStatus = (response: RunFunctionResponse) =>
      (response.desired?.composite?.resource as { status?: { backups?: object } } | undefined)?.status;
    const observed = {
      metadata: { name: 'demo' },
      status: {
        lastSnapshot: 'demo-2',
        lastSuccessfulTime: '2026-11-30T12:00:00Z',
        lastProvenTime: '2026-11-29T12:00:00Z',
        lastProof: { snapshot: 'demo-1', result: 'Failed', reason: 'SnapshotDamaged', time: '2026-11-30T12:01:00Z' },
        snapshotsSinceProof: 1,
      },
    };
    assert.deepEqual(desiredStatus(composed({ backup }, observed))?.backups, {
      lastSnapshot: 'demo-2',
      lastSuccessfulTime: '2026-11-30T12:00:00Z',
      lastProofTime: '2026-11-30T12:01:00Z',
      lastProofResult: 'Failed',
      lastProvenTime: '2026-11-29T12:00:00Z',
    });
    assert.deepEqual(
      desiredStatus(composed({ backup })),
      {},
      'no backup status is reported before the schedule exists',
    );
  });

  test('copies the state of the archive to the EtcdCluster', () => {
    const archive = { uri: 's3://etcd/a/demo_archive', clusterID: 'cdf8', archivedRevision: '7' };
    const { desired } = composed({ backup }, { metadata: { name: 'demo' }, status: { archive } });
    assert.partialDeepStrictEqual(desired?.composite?.resource, { status: { backups: { archive } } });
  });

  test("copies the schedule's condition to the EtcdCluster", () => {
    assert.deepEqual(composed({ backup }, withCondition('False')).conditions, [
      { type: 'BackupHealthy', status: 'False', reason: 'BackupFailed', message: 'no space' },
    ]);
    assert.equal(composed({ backup }).conditions?.[0]?.status, 'Unknown');
  });
});
