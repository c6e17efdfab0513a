import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { readPolicyWaves } from '../../../api/policy-wave.ts';
import { directCache } from '../../../test/simulated/support/direct-cache.ts';
import { fakeClock } from '../../../test/tools/fakes/fake-clock.ts';
import { startFakeKube } from '../../../test/tools/fakes/fake-kube.ts';
import { resources } from '../../ports/kube.ts';
import { registerFleetMetrics } from '../manager/fleet-metrics.ts';
import { createMetrics } from '../manager/metrics.ts';
import { advanceWaves, type WaveMemory } from './waves.ts';

const { etcdclusters, etcdpolicies, etcdquorums } = resources;

const STATES = {
  ready: { Ready: 'True' },
  restarting: { Ready: 'False' },
  degraded: { Ready: 'False', Degraded: 'True' },
  rejected: { Ready: 'False', Stalled: 'True' },
  late: { Ready: 'False', Progressing: 'False DeadlineExceeded' },
  suspended: { Ready: 'False', Progressing: 'False ClusterSuspended' },
  'closed to external clients': { Ready: 'True', ExternalServiceReady: 'False ExternalServiceClosed' },
  'without its external name': { Ready: 'True', ExternalServiceReady: 'False ExternalNameMissing' },
  'behind a NetworkPolicy': { Ready: 'True', ExternalServiceReady: 'Unknown ExternalClientsNotAllowed' },
  'without an address': { Ready: 'True', ExternalServiceReady: 'False ExternalServicePending' },
  'with an unchecked name': { Ready: 'True', ExternalServiceReady: 'Unknown NotReported' },
  'without backups': { Ready: 'True', BackupHealthy: 'False' },
  'degraded and suspended': { Ready: 'False', Degraded: 'True', Progressing: 'False ClusterSuspended' },
  ignored: { Ready: 'True', Synced: 'False ReconcilePaused' },
  unrendered: { Ready: 'True', Synced: 'False', Accepted: 'Unknown FatalError' },
  unconfirmed: { Ready: 'True', Synced: 'Unknown' },
};

/** The clusters `a` to `e` are ready and wait for a change of the policy `gold`, which updates two at a time. */
const setup = async (t: TestContext) => {
  const clock = fakeClock();
  const fake = await startFakeKube();
  t.after(() => fake.close());
  const report = (name: string, state: keyof typeof STATES, waiting?: 'waiting'): void => {
    const conditions = Object.entries({ Synced: 'True', ...STATES[state] }).map(([type, value]) => {
      const [status = '', reason = 'Any'] = value.split(' ');
      return { type, status, reason, lastTransitionTime: '2030-01-01T00:00:00Z' };
    });
    const policy = waiting ? { waiting: { gold: 'resources' } } : {};
    fake.state.put(etcdclusters, {
      metadata: { name, namespace: 'default' },
      spec: { version: '3.6.16' },
      status: { policy, conditions },
    });
  };
  for (const name of 'abcde') {
    fake.state.put(etcdquorums, {
      metadata: { name, namespace: 'default' },
      spec: { replicas: 3, version: '3.6.16', medium: '' },
    });
    report(name, 'ready', 'waiting');
  }
  fake.state.put(etcdpolicies, {
    metadata: { name: 'gold' },
    spec: { mode: 'Enforce', order: 0, existing: 'Change', rollout: { maxConcurrent: 2 } },
  });
  const caches = {
    policies: directCache(fake, etcdpolicies),
    etcdClusters: directCache(fake, etcdclusters),
    quorums: directCache(fake, etcdquorums),
  };
  const log = { debug() {}, info() {}, warn() {}, error() {} };
  const ctx = { kube: fake.kube, clock, log, caches, isManaged: () => true };
  const { registry } = createMetrics();
  registerFleetMetrics(registry, caches);
  let memory: WaveMemory = new Map();
  return {
    fake,
    report,
    /** The names in the wave after a round now and another one `seconds` later. */
    waveAfter: async (seconds: number): Promise<string> => {
      memory = await advanceWaves(ctx, memory, t.signal);
      await clock.advance(seconds * 1_000);
      memory = await advanceWaves(ctx, memory, t.signal);
      return caches.quorums
        .list()
        .filter((quorum) => readPolicyWaves(quorum).has('gold'))
        .map(({ metadata }) => metadata.name)
        .sort()
        .join('');
    },
    restart: () => {
      memory = new Map();
    },
    edit: (spec: object) => fake.kube.mergePatch({ resource: etcdpolicies, name: 'gold' }, { spec }),
    stoppedBy: () => fake.state.get(etcdpolicies, { name: 'gold' })?.status?.rolloutStoppedBy,
    metric: () => registry.getSingleMetricAsString('etcd_operator_policy_rollout_stopped'),
  };
};

test('a cluster makes room for the next only after it has the change and has stayed ready', async (t) => {
  const { fake, report, waveAfter, restart } = await setup(t);
  assert.equal(await waveAfter(600), 'ab');
  report('a', 'ready');
  report('b', 'unconfirmed');
  assert.equal(await waveAfter(29), 'ab');
  report('a', 'restarting');
  assert.equal(await waveAfter(60), 'ab');
  report('a', 'ready');
  assert.equal(await waveAfter(29), 'ab');
  restart();
  assert.equal(await waveAfter(29), 'ab');
  assert.equal(await waveAfter(1), 'bc');
  for (const name of 'bcde') report(name, 'ready');
  assert.equal(await waveAfter(30), '');
  assert.deepEqual(
    fake
      .writes()
      .map(({ name }) => name)
      .sort(),
    [...'aabbcc'],
  );
});

for (const failure of [
  'degraded',
  'rejected',
  'late',
  'closed to external clients',
  'without its external name',
  'behind a NetworkPolicy',
  'without backups',
  'degraded and suspended',
] as const) {
  test(`the rollout stops while an updated cluster is ${failure}, and continues when it has recovered`, async (t) => {
    const { report, waveAfter, stoppedBy, metric } = await setup(t);
    await waveAfter(0);
    report('a', failure);
    report('b', 'ready');
    assert.deepEqual([await waveAfter(600), stoppedBy()], ['a', ['default/a']]);
    assert.match(await metric(), /\{policy="gold"\} 1/);
    report('a', 'ready');
    assert.deepEqual([await waveAfter(30), stoppedBy()], ['cd', undefined]);
    assert.doesNotMatch(await metric(), /gold/);
  });
}

for (const state of ['without an address', 'with an unchecked name'] as const) {
  test(`a cluster ${state} keeps its place or waits for one, but has not failed`, async (t) => {
    const { report, waveAfter, stoppedBy } = await setup(t);
    await waveAfter(0);
    report('a', state);
    report('c', state, 'waiting');
    assert.deepEqual([await waveAfter(300), stoppedBy()], ['ab', undefined]);
    report('a', 'ready');
    assert.equal(await waveAfter(30), 'bd');
  });
}

test('a tolerated failure takes no place in the wave, but still gets corrections', async (t) => {
  const { report, waveAfter, edit } = await setup(t);
  await waveAfter(0);
  report('a', 'degraded');
  await edit({ rollout: { maxFailed: 1 } });
  assert.equal(await waveAfter(0), 'abc');
});

test('clusters that were unhealthy before have their own places, keep them for a limited time, and stop nothing', async (t) => {
  const { report, waveAfter, stoppedBy } = await setup(t);
  for (const name of 'acd') report(name, 'degraded', 'waiting');
  report('b', 'suspended', 'waiting');
  assert.equal(await waveAfter(0), 'abe');
  report('a', 'degraded');
  report('b', 'suspended');
  assert.equal(await waveAfter(30), 'ace');
  assert.deepEqual([await waveAfter(570), stoppedBy()], ['cde', undefined]);
});

test('a cluster waits while its health is unknown, and pausing Crossplane for it holds up no other', async (t) => {
  const { report, waveAfter } = await setup(t);
  report('a', 'unrendered', 'waiting');
  report('b', 'restarting', 'waiting');
  assert.equal(await waveAfter(0), 'cd');
  report('c', 'ignored', 'waiting');
  assert.equal(await waveAfter(0), 'de');
});

test('clusters that an object stalls are counted for the alert, also while their conditions are unknown', async () => {
  const { registry } = createMetrics();
  const stalls = [{ reason: 'ObjectRefused', object: 'Service/a' }, { reason: 'RolloutFailed' }];
  const etcdClusters = { list: () => stalls.map((stalledBy) => ({ status: { stalledBy } })) };
  registerFleetMetrics(registry, { etcdClusters, policies: { list: () => [] } });
  const metric = await registry.getSingleMetricAsString('etcd_operator_clusters_stalled_by_object');
  assert.deepEqual(metric.match(/\{.*/g), ['{reason="ObjectRefused"} 1']);
});

test('maxConcurrent: 0 pauses a rollout, and existing: Keep ends it', async (t) => {
  const { report, waveAfter, edit, stoppedBy } = await setup(t);
  await waveAfter(0);
  await edit({ rollout: { maxConcurrent: 0 } });
  report('a', 'ready');
  assert.equal(await waveAfter(30), 'b');
  report('b', 'degraded');
  await waveAfter(0);
  await edit({ existing: 'Keep' });
  assert.deepEqual([await waveAfter(0), stoppedBy()], ['', undefined]);
});
