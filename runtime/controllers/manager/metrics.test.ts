import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { EtcdQuorum } from '../../../api/generated/etcdquorum.gen.ts';
import { createMetrics, updateClusterMetrics, updateQueueMetrics, updateRetainedVolumeMetrics } from './metrics.ts';

const now = Date.UTC(2030, 0, 1);
const quorum = (replicas: number, status: EtcdQuorum['status']): EtcdQuorum =>
  ({ metadata: {}, spec: { replicas, version: '3.6.16', medium: '' }, status }) as EtcdQuorum;

it('exports the counters of failures at zero, so that an alert sees the first one', async () => {
  const output = await createMetrics().registry.metrics();
  assert.match(output, /^etcd_operator_passes_total\{outcome="failed"\} 0$/m);
  assert.match(output, /^etcd_operator_restores_total\{outcome="Failed",reason="SnapshotDamaged"\} 0$/m);
  assert.match(output, /^etcd_operator_defrags_total\{outcome="Failed",reason="DefragFailed"\} 0$/m);
});

describe('retained volume metrics', () => {
  it('report the count and total size', async () => {
    const metrics = createMetrics();
    const volume = (storage: string) => ({ spec: { resources: { requests: { storage } } } });
    updateRetainedVolumeMetrics(metrics, [volume('1Gi'), volume('512Mi'), {}]);
    const output = await metrics.registry.metrics();
    assert.match(output, /^etcd_operator_retained_volumes 3$/m);
    assert.match(output, /^etcd_operator_retained_volume_bytes 1610612736$/m);
  });
});

describe('cluster metrics', () => {
  const quorums = [
    quorum(3, {
      phase: 'Running',
      clusterID: 'a1',
      readyMembers: 2,
      voters: ['a-0', 'a-1'],
      learners: ['a-2'],
      operation: {
        id: 'x',
        kind: 'AddMember',
        target: 'a-2',
        step: 'added',
        since: new Date(now - 90_000).toISOString(),
      },
      conditions: [
        { type: 'Degraded', status: 'True', reason: 'OutOfMemory', lastTransitionTime: new Date(now).toISOString() },
      ],
    }),
    quorum(1, undefined),
    quorum(0, { phase: 'Paused', caChange: { phase: 'Delivering', certificates: ['peer'] } }),
  ];
  const lines = async (of: readonly EtcdQuorum[]): Promise<string[]> => {
    const metrics = createMetrics();
    updateClusterMetrics(metrics, quorums, now);
    updateClusterMetrics(metrics, of, now);
    return (await metrics.registry.metrics()).split('\n').filter((line) => line.startsWith('etcd_operator_'));
  };

  it('are computed from the status of every cluster', async () => {
    const output = await lines(quorums);
    for (const line of [
      'etcd_operator_clusters{phase="Running"} 1',
      'etcd_operator_clusters{phase="Pending"} 1',
      'etcd_operator_ca_changes{phase="Delivering"} 1',
      'etcd_operator_members{are="asked"} 4',
      'etcd_operator_members{are="serving"} 2',
      'etcd_operator_members{are="voters"} 2',
      'etcd_operator_members{are="learners"} 1',
      'etcd_operator_changes_in_flight{kind="AddMember"} 1',
      'etcd_operator_oldest_change_seconds 90',
      'etcd_operator_cluster_conditions{type="Degraded",status="True",reason="OutOfMemory"} 1',
    ]) {
      assert.ok(output.includes(line), `${line}\n${output.join('\n')}`);
    }
  });

  it('drop reasons that no cluster reports any more, so that alerts on them resolve', async () => {
    const output = await lines([]);
    const gauges = output.filter((line) => !line.includes('_total{'));
    assert.ok(!gauges.some((line) => /OutOfMemory|AddMember|Delivering/.test(line)), gauges.join('\n'));
    assert.ok(output.includes('etcd_operator_oldest_change_seconds 0'));
  });
});

describe('the outage metric', () => {
  const cluster = (status: string, reason: string, phase = 'Degraded', replicas = 1): EtcdQuorum =>
    ({
      metadata: { namespace: 'shop', name: 'orders' },
      spec: { replicas },
      status: { phase, conditions: [{ type: 'Available', status, reason }] },
    }) as EtcdQuorum;
  const refused = cluster('False', 'PodRefused');
  const outages = async (latest: EtcdQuorum): Promise<string[]> => {
    const metrics = createMetrics();
    updateClusterMetrics(metrics, [refused], now);
    updateClusterMetrics(metrics, [latest], now);
    return (await metrics.registry.metrics()).match(/(?<=^etcd_operator_cluster_outage)\{.*/gm) ?? [];
  };

  const reported: readonly [what: string, quorum: EtcdQuorum, phase: string, available: string][] = [
    ['whose Pod is refused', refused, 'Degraded', 'False'],
    ['that is suspended', { ...refused, spec: { ...refused.spec, suspend: true } }, 'Degraded', 'False'],
    ['that has not left a pause as requested', cluster('False', 'Paused', 'Paused'), 'Paused', 'False'],
    ['that cannot be checked', cluster('Unknown', 'TLSHandshakeFailed'), 'Degraded', 'Unknown'],
    ['without a status', { ...refused, status: {} }, 'Pending', 'Unknown'],
  ];
  for (const [what, quorum, phase, available] of reported) {
    it(`names a cluster ${what}`, async () => {
      assert.deepEqual(await outages(quorum), [
        `{namespace="shop",cluster="orders",phase="${phase}",condition="Available=${available}"} 1`,
      ]);
    });
  }

  const omitted: Readonly<Record<string, EtcdQuorum>> = {
    'that serves again': cluster('True', 'QuorumAvailable'),
    'that is paused': cluster('False', 'Paused', 'Paused', 0),
    'that is stopping for a pause': cluster('False', 'Leaving', 'Shrinking', 0),
    'whose EtcdCluster is being deleted': cluster('False', 'Deleting'),
    'whose EtcdQuorum is being deleted': { ...refused, metadata: { deletionTimestamp: '2030-01-01T00:00:00Z' } },
    'whose data another operator serves': cluster('Unknown', 'TakeoverConsent', 'Pending'),
  };
  for (const [what, quorum] of Object.entries(omitted)) {
    it(`omits a cluster ${what}`, async () => assert.deepEqual(await outages(quorum), []));
  }
});

describe('work queue metrics', () => {
  it('show whether keys are waiting behind their own namespace or behind others', async () => {
    const metrics = createMetrics();
    const stats = () => ({
      ready: 7,
      delayed: 5,
      running: 3,
      oldestBehindOthersMs: 1_500,
      oldestBehindOwnMs: 90_000,
      longestRunningMs: 0,
    });
    updateQueueMetrics(metrics, { snapshots: { stats } });
    const output = (await metrics.registry.metrics()).split('\n');
    for (const line of [
      'etcd_operator_queue_length{queue="snapshots",state="ready"} 7',
      'etcd_operator_queue_oldest_seconds{queue="snapshots",behind="others"} 1.5',
      'etcd_operator_queue_oldest_seconds{queue="snapshots",behind="own"} 90',
    ]) {
      assert.ok(output.includes(line), line);
    }
  });
});
