import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { known, unknown } from '../cluster/fact.ts';
import type { SnapshotManifest } from '../store/manifest.ts';
import { type ObservedCluster, type ObservedJob, planSnapshot, type SnapshotObserved } from './snapshot-plan.ts';

const now = Date.parse('2026-11-30T12:00:30Z');
const manifest: SnapshotManifest = {
  format: 1,
  snapshotUID: 'u1',
  snapshot: 'nightly',
  namespace: 'shop',
  cluster: 'orders',
  clusterUID: 'c1',
  clusterID: 'cdf818194e3a8c32',
  member: 'orders-1',
  memberID: '8e9e05c52164694d',
  etcdVersion: '3.6.16',
  revision: '42',
  sizeBytes: '20512',
  sha256: 'a'.repeat(64),
  takenAt: '2026-11-30T12:00:12.000Z',
};
const cluster: ObservedCluster = {
  clusterUID: 'c1',
  clusterID: 'cdf818194e3a8c32',
  paused: false,
  deleting: false,
  sources: [{ member: 'orders-0', url: 'http://orders-0-abcde.orders.shop.svc:2379' }],
  access: {},
};
const job = (change: Partial<ObservedJob> = {}): ObservedJob => ({
  uid: 'j1',
  deleting: false,
  createdAt: Date.parse('2026-11-30T12:00:00Z'),
  state: 'running',
  message: undefined,
  report: unknown('its Pod is gone'),
  waiting: undefined,
  lostNode: undefined,
  isAgentRunning: false,
  ...change,
});
const observation = (change: Partial<SnapshotObserved> = {}): SnapshotObserved => ({
  now,
  namespace: 'team-a',
  name: 'nightly',
  uid: 'u1',
  generation: 1,
  deleting: false,
  spec: {
    clusterRef: { name: 'orders' },
    destination: { s3: { endpoint: 'http://s3', bucket: 'b', credentialsSecretRef: { name: 's' } } },
  },
  status: {},
  cluster,
  job: undefined,
  progress: undefined,
  agentImage: 'agent:1',
  ...change,
});
const stored = { done: true as const, uri: 's3://b/k.db', key: 'k.db', manifest };
const reasonOf = (observed: SnapshotObserved): string | undefined =>
  planSnapshot(observed).status?.conditions?.[0]?.reason;

describe('an EtcdSnapshot', () => {
  test('gets a Job with the serving members as sources', () => {
    assert.deepEqual(planSnapshot(observation()).step, {
      do: 'CreateJob',
      destination: { kind: 's3', endpoint: 'http://s3', bucket: 'b', credentialsSecretRef: { name: 's' } },
      sources: cluster.sources,
      clusterID: cluster.clusterID,
      clusterUID: 'c1',
      access: {},
    });
  });

  test('fails if its destination specifies no store, because its spec is immutable', () => {
    const { status } = planSnapshot(observation({ spec: { ...observation().spec, destination: {} } }));
    assert.equal(status?.phase, 'Failed');
    assert.match(
      status.conditions?.[0]?.message ?? '',
      /^spec\.destination must have exactly one of s3, azure, gcs and pvc/,
    );
  });

  test('reports what it is waiting for', () => {
    const waiting: [Partial<SnapshotObserved>, string][] = [
      [{ cluster: undefined }, 'ClusterNotFound'],
      [{ cluster: { ...cluster, deleting: true } }, 'ClusterNotFound'],
      [{ cluster: { ...cluster, paused: true } }, 'ClusterPaused'],
      [{ cluster: { ...cluster, clusterID: undefined } }, 'NoSnapshotSource'],
      [{ cluster: { ...cluster, sources: [] } }, 'NoSnapshotSource'],
      [{ agentImage: undefined }, 'AgentImageUnknown'],
    ];
    for (const [change, reason] of waiting) {
      const { step, status } = planSnapshot(observation(change));
      assert.equal(step.do, 'Wait', reason);
      assert.deepEqual([status?.phase, status?.conditions?.[0]?.reason], ['Pending', reason]);
    }
  });

  test('records the proxy for the plugin, but only for a bucket', () => {
    const storeProxy = { url: 'http://proxy:3128' };
    const done = observation({ job: job({ state: 'complete', report: known(stored) }), storeProxy });
    assert.deepEqual(planSnapshot(done).status?.storeProxy, storeProxy);
    const { status } = planSnapshot({ ...done, spec: { ...done.spec, destination: { pvc: { claimName: 'b' } } } });
    assert.deepEqual([status?.phase, status?.storeProxy], ['Complete', undefined]);
  });

  test('is complete only with a manifest, whose values it reports', () => {
    const { step, status } = planSnapshot(
      observation({
        job: job({ state: 'complete', report: known(stored) }),
        status: { phase: 'Started', startTime: '2026-11-30T12:00:00.000Z', progress: { bytes: 1 } },
      }),
    );
    assert.equal(step.do, 'Nothing');
    assert.deepEqual(
      { ...status, conditions: undefined },
      {
        phase: 'Complete',
        startTime: '2026-11-30T12:00:00.000Z',
        agentImage: 'agent:1',
        artifact: { uri: 's3://b/k.db', sizeBytes: 20512, size: '20KiB', checksum: `sha256:${'a'.repeat(64)}` },
        revision: '42',
        etcdVersion: '3.6.16',
        clusterID: 'cdf818194e3a8c32',
        member: 'orders-1',
        memberID: '8e9e05c52164694d',
        completionTime: '2026-11-30T12:00:12.000Z',
        duration: '12s',
        observedGeneration: 1,
        conditions: undefined,
      },
    );
    assert.equal(status?.conditions?.[0]?.status, 'True');
  });

  test('gets a new Job if the first one succeeded but its report was lost', () => {
    const { step, status } = planSnapshot(observation({ job: job({ state: 'complete' }) }));
    assert.deepEqual(step, { do: 'DeleteJob', uid: 'j1' });
    assert.equal(status?.phase, undefined);
  });

  test('gets a new Job if the first one was deleted', () => {
    assert.equal(planSnapshot(observation({ status: { phase: 'Started' } })).step.do, 'CreateJob');
    assert.equal(planSnapshot(observation({ job: job({ deleting: true }) })).step.do, 'Wait');
  });

  test('fails with the reason of the store or of the member', () => {
    const failing: [string, string][] = [
      ['AccessDenied', 'StoreAccessDenied'],
      ['BucketMissing', 'StoreMissing'],
      ['Full', 'StoreFull'],
      ['DatabaseDamaged', 'SnapshotDamaged'],
      ['NoSource', 'NoSnapshotSource'],
      ['TypeError', 'SnapshotFailed'],
    ];
    for (const [reason, expected] of failing) {
      const observed = observation({
        job: job({ state: 'failed', report: known({ done: false, reason, message: 'words' }) }),
      });
      const { step, status } = planSnapshot(observed);
      assert.equal(step.do, 'Nothing');
      assert.deepEqual([status?.phase, status?.conditions?.[0]?.reason], ['Failed', expected]);
      assert.equal(status?.conditions?.[0]?.message, 'words');
    }
    assert.equal(
      reasonOf(observation({ job: job({ state: 'failed', message: 'DeadlineExceeded' }) })),
      'SnapshotFailed',
    );
  });

  test('shows its progress, the last failure, and why its Pod does not start', () => {
    const progress = { bytes: 3_000n, expected: 9_000n, bytesPerSecond: 700n };
    const { status } = planSnapshot(observation({ job: job(), progress }));
    assert.partialDeepStrictEqual(status?.progress, { bytes: 3000, expectedBytes: 9000, bytesPerSecond: 700 });
    const again = job({ report: known({ done: false, reason: 'Unreachable', message: 'no route' }) });
    assert.match(
      planSnapshot(observation({ job: again })).status?.conditions?.[0]?.message ?? '',
      /the previous attempt failed: no route/,
    );
    const retrying = planSnapshot(observation({ job: again })).status ?? {};
    assert.equal(retrying.retrying, true);
    assert.equal(planSnapshot(observation({ job: job(), status: retrying })).status?.retrying, undefined);
    assert.equal(reasonOf(observation({ job: job({ waiting: 'ImagePullBackOff: x' }) })), 'SnapshotJobWaiting');
  });

  test('is retried with the current members and credentials after etcd failed it, for ten minutes', () => {
    const secured = { ...cluster, access: { rootSecret: 'root' } };
    const after = (reason: string, { isAgentRunning = false, ageMs = 5_000 } = {}) =>
      planSnapshot(
        observation({
          cluster: secured,
          status: { phase: 'Started', startTime: new Date(now - ageMs).toISOString() },
          job: job({ isAgentRunning, report: known({ done: false, reason, message: '' }) }),
        }),
      ).step;
    const fresh = planSnapshot(observation({ cluster: secured })).step;
    assert.deepEqual(after('EtcdError'), fresh);
    assert.deepEqual(after('NoSource'), fresh);
    assert.equal(after('Unreachable').do, 'Wait');
    assert.equal(after('EtcdError', { isAgentRunning: true }).do, 'Wait');
    assert.equal(after('EtcdError', { ageMs: 600_000 }).do, 'Wait');
  });

  test('writes its progress at most every three seconds, however often it is reconciled', () => {
    const first = observation({ job: job(), progress: { bytes: 1n, expected: 9n, bytesPerSecond: 1n } });
    const status = planSnapshot(first).status ?? {};
    const after = (ms: number) =>
      planSnapshot({ ...first, status, now: first.now + ms, progress: { bytes: 2n, expected: 9n, bytesPerSecond: 1n } })
        .status;
    assert.equal(after(200), undefined);
    assert.equal(after(3_000)?.progress?.bytes, 2);
  });

  test('is retried on another node if its node is unreachable, because Kubernetes would wait for that node', () => {
    const { step, status } = planSnapshot(observation({ job: job({ lostNode: 'n2' }) }));
    assert.deepEqual(step, { do: 'DeleteJob', uid: 'j1' });
    assert.match(status?.conditions?.[0]?.message ?? '', /n2/);
    assert.equal(status?.phase, 'Started');
  });

  test('does not change once it is complete or failed, whatever happens to the Job or cluster', () => {
    for (const phase of ['Complete', 'Failed'] as const) {
      for (const change of [{}, { job: job() }, { cluster: undefined }]) {
        assert.deepEqual(planSnapshot(observation({ status: { phase }, ...change })), {
          step: { do: 'Nothing' },
          status: undefined,
        });
      }
    }
  });

  test('is written only if something has changed', () => {
    const first = planSnapshot(observation({ cluster: undefined })).status;
    assert.ok(first !== undefined);
    assert.equal(planSnapshot(observation({ cluster: undefined, status: first, now: now + 5_000 })).status, undefined);
  });
});
