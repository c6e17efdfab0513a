import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { canBeThrottled } from '../../../runtime/core/report/status-throttle.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { CLUSTER, createHarness, type Harness } from '../support/harness.ts';

const memory = { storage: { medium: 'Memory', size: '256Mi' } };

const count = (harness: Harness, pattern: RegExp): number => harness.writes.filter((what) => pattern.test(what)).length;

describe("the number of writes, which consume Crossplane's circuit-breaker budget,", () => {
  for (const [where, spec] of [
    ['on volumes', {}],
    ['in memory', memory],
  ] as const) {
    test(`stays within the budget while nine members ${where} start`, async (t) => {
      const harness = createHarness();
      harness.apply({ replicas: 9, ...spec });
      await harness.settled();
      const perKind = new Map<string, number>();
      for (const what of harness.writes) {
        const kind = what.split(' ').slice(0, 2).join(' ');
        perKind.set(kind, (perKind.get(kind) ?? 0) + 1);
      }
      for (const [kind, number] of perKind) t.diagnostic(`${kind}: ${number}`);
      t.diagnostic(`circuit-breaker tokens used, ignoring refill: ${harness.crossplane.tokens} of 100`);
      for (const { metadata } of harness.members) {
        assert.ok(count(harness, new RegExp(`etcdmembers(/status)? ${metadata.name}$`)) <= 2, metadata.name);
      }
      assert.ok(count(harness, /etcdquorums\/status/) <= 4);
      assert.ok(
        harness.crossplane.tokens < 80,
        `${harness.crossplane.tokens} tokens\n${harness.crossplane.events.join('\n')}`,
      );
      harness.close();
    });
  }

  test('can be spread over time for a cluster that stays unschedulable', async () => {
    const harness = createHarness();
    harness.kubelet.makeUnschedulable(/./);
    harness.apply({ replicas: 3 });
    await harness.advance(250_000);
    const statuses = () => [harness.quorum?.status ?? {}, ...harness.members.map(({ status }) => status ?? {})];
    const before = statuses();
    await harness.advance(400_000);
    const updates = statuses().map((after, index) => [before[index] ?? {}, after] as const);
    assert.notDeepEqual(statuses(), before);
    assert.ok(canBeThrottled(before[0] ?? {}, updates, Number.MAX_SAFE_INTEGER), JSON.stringify(updates.slice(0, 2)));
    harness.close();
  });

  test('is one per added or removed member, plus one for the whole scaling operation', async (t) => {
    const harness = createHarness();
    harness.apply({ replicas: 3 });
    await harness.settled();
    const costs = async (replicas: number): Promise<{ writes: number; tokens: number }> => {
      const [writes, tokens] = [count(harness, /etcdquorums\/status/), harness.crossplane.tokens];
      harness.edit({ replicas });
      await harness.settled();
      return { writes: count(harness, /etcdquorums\/status/) - writes, tokens: harness.crossplane.tokens - tokens };
    };
    const grown = await costs(5);
    const shrunk = await costs(3);
    t.diagnostic(`3 → 5: ${JSON.stringify(grown)}; 5 → 3: ${JSON.stringify(shrunk)}`);
    assert.equal(grown.writes, 3);
    assert.equal(shrunk.writes, 3);
    assert.ok(
      Math.max(grown.tokens, shrunk.tokens) <= 34,
      'ten changes in five minutes may use 40 tokens each: the bucket holds 100 and refills at one per second',
    );
    harness.close();
  });

  test('does not include the moment until Crossplane has created a new EtcdMember', async () => {
    const harness = createHarness();
    harness.apply({ replicas: 3 });
    await harness.settled();
    const before = count(harness, /etcdquorums\/status/);
    // Crossplane applies the EtcdQuorum before the EtcdMembers.
    harness.crossplane.stop();
    harness.change(resources.etcdquorums, CLUSTER, ({ spec }) => {
      spec.replicas = 5;
    });
    await harness.advance(1_000);
    assert.equal(count(harness, /etcdquorums\/status/), before);
    await harness.advance(2_000);
    assert.equal(harness.quorum?.status?.phase, 'Growing', 'a longer wait is reported');
    harness.close();
  });

  test('is one for each removed member, also if Crossplane is slow to delete its EtcdMember', async () => {
    const harness = createHarness();
    harness.apply({ replicas: 5 });
    await harness.settled();
    const statusWrites = () => [3, 4].map((slot) => count(harness, new RegExp(`etcdmembers/status demo-${slot}$`)));
    const before = statusWrites();
    harness.edit({ replicas: 3 });
    harness.crossplane.reconcile();
    harness.crossplane.stop();
    await harness.advance(120_000);
    assert.deepEqual([harness.member(3).status?.phase, harness.member(4).status?.phase], ['Removed', 'Removed']);
    assert.deepEqual(
      statusWrites(),
      before.map((writes) => writes + 1),
    );
    harness.close();
  });

  test('is zero in steady state, where the EtcdCluster is not even read', async () => {
    const harness = createHarness();
    harness.apply({});
    await harness.settled();
    const [writes, reconciles] = [harness.writes.length, harness.reconcileLog.length];
    const calls = new Set<string>();
    harness.intercept((call, proceed) => {
      calls.add(call.what);
      return proceed();
    });
    await harness.advance(3_600_000);
    assert.ok(harness.reconcileLog.length - reconciles >= 59, 'the cluster is reconciled every minute');
    assert.equal(harness.writes.length, writes);
    assert.deepEqual(calls, new Set(['status', 'memberList']));
    harness.close();
  });

  test('is zero when the controller restarts on a steady-state cluster', async () => {
    const harness = createHarness();
    harness.apply({});
    await harness.settled();
    const writes = harness.writes.length;
    harness.crash();
    await harness.advance(120_000);
    await harness.settled();
    assert.equal(harness.starts, 2);
    assert.equal(harness.writes.length, writes);
    harness.close();
  });

  test('does not grow while a cluster is stuck', async () => {
    const harness = createHarness();
    harness.kubelet.makeUnschedulable(/./);
    harness.apply({});
    await harness.advance(60_000);
    const writes = harness.writes.length;
    await harness.advance(240_000);
    assert.equal(harness.writes.length, writes, harness.writes.slice(writes).join('\n'));
    harness.close();
  });
});
