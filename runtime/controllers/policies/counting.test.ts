import assert from 'node:assert/strict';
import { afterEach, describe, test } from 'node:test';
import type { EtcdClusterPolicy } from '../../../api/generated/etcdcluster.gen.ts';
import { directCache } from '../../../test/simulated/support/direct-cache.ts';
import { fakeClock } from '../../../test/tools/fakes/fake-clock.ts';
import { startFakeKube } from '../../../test/tools/fakes/fake-kube.ts';
import { resources } from '../../ports/kube.ts';
import { createMetrics } from '../manager/metrics.ts';
import { runPolicyCounter } from './counting.ts';

const MINUTE = 60_000;
const { etcdclusters, etcdpolicies } = resources;

describe("the count of each policy's clusters", () => {
  const open: (() => Promise<void>)[] = [];
  afterEach(async () => {
    for (const close of open.splice(0).reverse()) await close();
  });

  /** Sets up a controller that has just become leader. The policy `gold` is an hour old. */
  const setup = async () => {
    const clock = fakeClock();
    const fake = await startFakeKube({ now: clock.now });
    open.push(() => fake.close());
    fake.state.namespace('shop');
    const ended = new AbortController();
    const logged: string[] = [];
    const logAt = (level: string) => (_: object, message: string) => void logged.push(`${level}: ${message}`);
    const metrics = createMetrics();
    const policy = (name: string, ageMs = 60 * MINUTE): void => {
      const creationTimestamp = new Date(clock.now() - ageMs).toISOString();
      fake.state.put(etcdpolicies, {
        metadata: { name, creationTimestamp },
        spec: { mode: 'Audit', order: 0, existing: 'Keep' },
      });
    };
    policy('gold');
    const caches = { policies: directCache(fake, etcdpolicies), etcdClusters: directCache(fake, etcdclusters) };
    const counting = runPolicyCounter(
      { kube: fake.kube, caches, clock, metrics, log: { info: logAt('info'), warn: logAt('warn') } },
      ended.signal,
    );
    open.push(async () => {
      ended.abort();
      await counting;
    });
    /** Advances the clock from one timer to the next, so that each poll finishes. */
    const pass = async (ms: number): Promise<void> => {
      const end = clock.now() + ms;
      while (clock.now() < end) {
        await clock.armed(1);
        await clock.advance(Math.min(clock.nextIn() ?? 0, end - clock.now()));
      }
      await clock.armed(1);
    };
    return {
      fake,
      clock,
      caches,
      logged,
      policy,
      cluster: (name: string, policy: EtcdClusterPolicy): void => {
        const conditions = [
          { type: 'PolicyCompliant', status: 'True', reason: 'PolicyKept', lastTransitionTime: '2029-12-31T00:00:00Z' },
        ];
        fake.state.put(etcdclusters, {
          metadata: { name, namespace: 'shop' },
          spec: {},
          status: { policy, conditions },
        });
      },
      pass,
      round: (): Promise<void> => pass(5 * MINUTE),
      status: (name = 'gold') => fake.state.get(etcdpolicies, { name })?.status,
      told: async (): Promise<string[]> =>
        (await metrics.registry.metrics())
          .split('\n')
          .filter((line) => line.startsWith('etcd_operator_policy_clusters')),
    };
  };

  test('is published in the status and metrics a minute after becoming leader, and then every five minutes', async () => {
    const { fake, cluster, pass, status, told: metricLines } = await setup();
    cluster('a', { matched: ['gold'], violations: { gold: 'spec.tls missing' } });
    cluster('b', { matched: ['gold'], waiting: { gold: 'resources' } });
    await pass(MINUTE - 1);
    assert.equal(status(), undefined);
    await pass(1);
    assert.deepEqual(status(), { matched: 2, violating: 1, waiting: 1 });
    assert.deepEqual(await metricLines(), [
      'etcd_operator_policy_clusters{policy="gold",state="matched"} 2',
      'etcd_operator_policy_clusters{policy="gold",state="violating"} 1',
      'etcd_operator_policy_clusters{policy="gold",state="waiting"} 1',
    ]);
    assert.equal(fake.writes()[0]?.query.get('fieldManager'), 'etcd-operator-runtime');
    cluster('a', { matched: ['gold'] });
    await pass(5 * MINUTE - 1);
    assert.equal(status()?.violating, 1);
    await pass(1);
    assert.deepEqual(status(), { matched: 2, violating: 0, waiting: 1 });
  });

  test('includes one more of many clusters within an hour, but a violation in the next round', async () => {
    const { cluster, pass, round, status, told } = await setup();
    for (let n = 0; n < 30; n += 1) cluster(`c${n}`, { matched: ['gold'] });
    await pass(MINUTE);
    cluster('new', { matched: ['gold'] });
    await round();
    assert.equal(status()?.matched, 30);
    assert.match((await told())[0] ?? '', /"matched"} 31$/);
    await pass(55 * MINUTE);
    assert.equal(status()?.matched, 31);
    cluster('new', { matched: ['gold'], violations: { gold: 'spec.tls missing' } });
    await round();
    assert.equal(status()?.violating, 1);
  });

  test('follows a new or edited policy within 75 seconds', async () => {
    const { fake, cluster, policy, pass, status } = await setup();
    await pass(MINUTE);
    policy('silver', 0);
    cluster('a', { matched: ['gold', 'silver'] });
    await pass(75_000);
    assert.deepEqual(status('silver'), { matched: 1, violating: 0, waiting: 0 });
    await fake.kube.mergePatch({ resource: etcdpolicies, name: 'silver' }, { spec: { limits: { replicas: [5] } } });
    cluster('a', { matched: ['gold', 'silver'], violations: { silver: 'spec.replicas 3' } });
    await pass(75_000);
    assert.equal(status('silver')?.violating, 1);
  });

  test('is written only when it has changed, because each write reconciles every EtcdCluster', async () => {
    const { fake, cluster, policy, round } = await setup();
    policy('silver');
    cluster('a', { matched: ['gold', 'silver'] });
    await round();
    assert.equal(fake.writes().length, 2);
    await round();
    assert.equal(fake.writes().length, 2);
    cluster('b', { matched: ['silver'] });
    await round();
    assert.deepEqual(
      fake.writes().map(({ name, subresource }) => `${name}/${subresource}`),
      ['gold/status', 'silver/status', 'silver/status'],
    );
  });

  test('is absent, and not zero, until the clusters have been listed', async () => {
    const { caches, round, status, told: metricLines } = await setup();
    caches.etcdClusters.hasSynced = () => false;
    await round();
    assert.deepEqual([status(), await metricLines()], [undefined, []]);
  });

  test('warns once while the status cannot be written', async () => {
    const { fake, cluster, round, status, logged } = await setup();
    const { remove } = fake.inject.fault({ verb: 'patch', times: 9, status: 403, reason: 'Forbidden' });
    cluster('a', { matched: ['gold'] });
    await round();
    await round();
    assert.deepEqual(logged, [
      'warn: failed to count the EtcdClusters of each EtcdPolicy; retrying every five minutes',
    ]);
    remove();
    await round();
    assert.equal(status()?.matched, 1);
    assert.deepEqual(logged.slice(1), ['info: resumed counting the EtcdClusters of each EtcdPolicy']);
  });

  test('is deferred to the next round for a policy that has just been changed', async () => {
    const { fake, cluster, round, status, logged } = await setup();
    cluster('a', { matched: ['gold'] });
    fake.inject.fault({ verb: 'patch', plural: 'etcdpolicies', status: 409, reason: 'Conflict' });
    await round();
    assert.equal(status(), undefined);
    await round();
    assert.equal(status()?.matched, 1);
    assert.deepEqual(logged, []);
  });

  test('is removed from the metrics when the policy is deleted, so that its alert resolves', async () => {
    const { fake, cluster, round, told: metricLines } = await setup();
    cluster('a', { matched: ['gold'], violations: { gold: 'x' } });
    await round();
    fake.state.delete(etcdpolicies, { name: 'gold' });
    await round();
    assert.deepEqual(await metricLines(), []);
  });
});
