import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';
import { API_VERSION } from '../../api/names.ts';
import { observedCluster } from '../composing/observed-cluster.fixture.ts';
import type { RunFunctionResponse } from '../composing/protocol.ts';
import { INPUT_API_VERSION } from '../composing/step-input.ts';
import { composeBackup, SCHEDULE_KEY, SECOND_SCHEDULE_KEY } from './compose.ts';

const backup: EtcdClusterSpec['backup'] = {
  schedule: '*/30 * * * *',
  retention: { keepLast: 3 },
  destination: { s3: { endpoint: 'https://s3.example.org', bucket: 'etcd', credentialsSecretRef: { name: 's3' } } },
};

const composed = (spec: Partial<EtcdClusterSpec>, observed?: object, second?: object): RunFunctionResponse =>
  composeBackup({
    input: { apiVersion: INPUT_API_VERSION, kind: 'Backup' },
    observed: {
      composite: observedCluster(spec),
      resources: {
        ...(observed && { [SCHEDULE_KEY]: { resource: observed } }),
        ...(second && { [SECOND_SCHEDULE_KEY]: { resource: second } }),
      },
    },
  });

const withCondition = (status: string, reason = 'BackupFailed'): object => ({
  metadata: { name: 'demo' },
  status: { conditions: [{ type: 'BackupHealthy', status, reason, message: 'no space' }] },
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
      conditions.map((condition) => `${condition.type} ${condition.status} ${condition.reason}`),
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

  describe('after an edit of spec.backup', () => {
    const encrypted = { ...backup.destination, encryption: { keySecretRef: { name: 'keys' } } };
    const healthy = [{ type: 'BackupHealthy', status: 'True', reason: 'BackupFresh' }];
    /** The healthy schedule for this `spec.backup`, whose status describes generation 1. */
    const schedule = (applied: typeof backup, generation: number, key = SCHEDULE_KEY) => {
      const { resource = {} } = composed({ backup: applied }).desired?.resources?.[key] ?? {};
      const { metadata, spec } = resource as Record<string, object>;
      const status = { observedGeneration: 1, conditions: healthy };
      return { resource: { metadata: { ...metadata, generation }, spec, status } };
    };
    const health = (edited: EtcdClusterSpec['backup'], reported: string, resources: Record<string, object>) => {
      const status = { conditions: [{ type: 'BackupHealthy', status: reported }] };
      const composite = { resource: { ...observedCluster({ backup: edited }).resource, status } };
      const input = { apiVersion: INPUT_API_VERSION, kind: 'Backup' };
      return composeBackup({ input, observed: { composite, resources } }).conditions?.[0]?.status;
    };

    test('does not report a new destination as healthy before the schedule has looked at it', () => {
      const edited = { ...backup, destination: encrypted };
      assert.equal(health(edited, 'True', { [SCHEDULE_KEY]: schedule(backup, 1) }), 'Unknown');
      assert.equal(health(edited, 'Unknown', { [SCHEDULE_KEY]: schedule(edited, 2) }), 'Unknown');
      assert.equal(health(edited, 'Unknown', { [SCHEDULE_KEY]: schedule(edited, 1) }), 'True');
    });

    test('does the same for the second store', () => {
      const edited = { ...backup, second: { destination: encrypted } };
      const withSecond = (destination: typeof backup.destination) => ({
        [SCHEDULE_KEY]: schedule(backup, 1),
        [SECOND_SCHEDULE_KEY]: schedule({ ...backup, second: { destination } }, 1, SECOND_SCHEDULE_KEY),
      });
      assert.equal(health(edited, 'True', withSecond(backup.destination)), 'Unknown');
      assert.equal(health(edited, 'True', withSecond(encrypted)), 'True');
    });

    test('stays healthy if a policy has patched the destination, or an earlier release created the schedule', () => {
      const { resource } = schedule(backup, 1);
      const patched = { ...resource, spec: { ...resource.spec, destination: encrypted } };
      const earlier = { ...resource, metadata: { generation: 1 } };
      for (const one of [patched, earlier])
        assert.equal(health(backup, 'True', { [SCHEDULE_KEY]: { resource: one } }), 'True');
    });

    test('stays healthy if the destination is the same', () => {
      const edited = { ...backup, retention: { keepLast: 9 } };
      assert.equal(health(edited, 'True', { [SCHEDULE_KEY]: schedule(backup, 1) }), 'True');
      assert.equal(health(edited, 'True', { [SCHEDULE_KEY]: schedule(edited, 2) }), 'True');
    });
  });

  test("copies the schedule's condition to the EtcdCluster", () => {
    assert.deepEqual(composed({ backup }, withCondition('False')).conditions, [
      {
        type: 'BackupHealthy',
        status: 'False',
        reason: 'BackupFailed',
        message: 'no space. Check spec.backup.destination.',
      },
    ]);
    assert.equal(composed({ backup }).conditions?.[0]?.status, 'Unknown');
  });
});

describe('a second store', () => {
  const encryption = { keySecretRef: { name: 'keys' } };
  const copies = { pvc: { claimName: 'copies' } };
  const first = { ...backup, continuous: { keepFor: '1d' }, destination: { ...backup.destination, encryption } };
  const spec = { backup: { ...first, second: { destination: copies } } };

  test('gets a schedule that inherits what it does not set, including the encryption', () => {
    const schedules = (second: object) => {
      const { resources = {} } =
        composed({ backup: { ...first, second: { destination: copies, ...second } } }).desired ?? {};
      return Object.values(resources).map(({ resource }) => (resource as { spec: object }).spec);
    };
    const own = { clusterRef: { name: 'demo' }, ...first };
    assert.deepEqual(schedules({}), [own, { ...own, destination: { ...copies, encryption } }]);
    const destination = { ...copies, encryption: { keySecretRef: { name: 'other' } } };
    assert.deepEqual(schedules({ destination, retention: { maxAge: '90d' }, keepFor: '30d' }), [
      own,
      { ...own, destination, retention: { maxAge: '90d' }, continuous: { keepFor: '30d' } },
    ]);
  });

  test('has its lag in the status', () => {
    const archive = { archivedUntil: '2026-11-30T12:00:00Z', lagSeconds: 90 };
    assert.partialDeepStrictEqual(composed(spec, {}, { status: { archive } }).desired?.composite?.resource, {
      status: { backups: { second: { schedule: 'demo-second', ...archive } } },
    });
  });

  test('makes BackupHealthy report the worse of the two stores', () => {
    const health = (first: object, other?: object): string => {
      const [{ status, message = '' } = {}] = composed(spec, first, other).conditions ?? [];
      return `${status} ${message.startsWith('spec.backup.second') ? 'second' : 'first'}`;
    };
    const [good, bad, pending] = [
      withCondition('True'),
      withCondition('False'),
      withCondition('False', 'ArchivePending'),
    ];
    assert.deepEqual(
      [health(good, good), health(good, bad), health(bad, bad), health(pending, bad), health(bad), health(good)],
      ['True first', 'False second', 'False first', 'False second', 'False first', 'Unknown second'],
    );
  });
});
