import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { openStage, type Stage } from './stage.ts';

const memory = { storage: { medium: 'Memory', size: '256Mi' } };

const count = (stage: Stage, pattern: RegExp): number => stage.writes.filter((what) => pattern.test(what)).length;

describe("the number of writes, which consume Crossplane's circuit-breaker budget,", () => {
  for (const [where, spec] of [
    ['on volumes', {}],
    ['in memory', memory],
  ] as const) {
    test(`stays within the budget while nine members ${where} start`, async (t) => {
      const stage = openStage();
      stage.apply({ replicas: 9, ...spec });
      await stage.settled();
      const perKind = new Map<string, number>();
      for (const what of stage.writes) {
        const kind = what.split(' ').slice(0, 2).join(' ');
        perKind.set(kind, (perKind.get(kind) ?? 0) + 1);
      }
      for (const [kind, number] of perKind) t.diagnostic(`${kind}: ${number}`);
      t.diagnostic(`circuit-breaker tokens used, ignoring refill: ${stage.crossplane.tokens} of 100`);
      for (const { metadata } of stage.members) {
        assert.ok(count(stage, new RegExp(`etcdmembers(/status)? ${metadata.name}$`)) <= 2, metadata.name);
      }
      assert.ok(count(stage, /etcdquorums\/status/) <= 4);
      assert.ok(
        stage.crossplane.tokens < 80,
        `${stage.crossplane.tokens} tokens\n${stage.crossplane.events.join('\n')}`,
      );
      stage.close();
    });
  }

  test('is one per added or removed member, plus one for the whole scaling operation', async (t) => {
    const stage = openStage();
    stage.apply({ replicas: 3 });
    await stage.settled();
    const costs = async (replicas: number): Promise<{ writes: number; tokens: number }> => {
      const [writes, tokens] = [count(stage, /etcdquorums\/status/), stage.crossplane.tokens];
      stage.edit({ replicas });
      await stage.settled();
      return { writes: count(stage, /etcdquorums\/status/) - writes, tokens: stage.crossplane.tokens - tokens };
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
    stage.close();
  });

  test('is zero in steady state, where the EtcdCluster is not even read', async () => {
    const stage = openStage();
    stage.apply({});
    await stage.settled();
    const [writes, calls, passes] = [stage.writes.length, stage.calls, stage.diary.length];
    await stage.pass(3_600_000);
    assert.ok(stage.diary.length - passes >= 59, 'the cluster is reconciled every minute');
    assert.equal(stage.writes.length, writes);
    // Each reconcile gets the status of all three members and the member list from one, and sends no request to the API
    // server.
    assert.equal(stage.calls - calls, 4 * (stage.diary.length - passes));
    stage.close();
  });

  test('is zero when the controller restarts on a steady-state cluster', async () => {
    const stage = openStage();
    stage.apply({});
    await stage.settled();
    const writes = stage.writes.length;
    stage.die();
    await stage.pass(120_000);
    await stage.settled();
    assert.equal(stage.lives, 2);
    assert.equal(stage.writes.length, writes);
    stage.close();
  });

  test('does not grow while a cluster is stuck', async () => {
    const stage = openStage();
    stage.kubelet.refuse(/./);
    stage.apply({});
    await stage.pass(60_000);
    const writes = stage.writes.length;
    await stage.pass(240_000);
    assert.equal(stage.writes.length, writes, stage.writes.slice(writes).join('\n'));
    stage.close();
  });
});
