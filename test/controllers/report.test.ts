import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { voterSelector } from '../../api/names.ts';
import { REASONS } from '../../api/reasons.ts';
import { EtcdError, type EtcdErrorReason } from '../../runtime/ports/etcd.ts';
import { KubeError, resources } from '../../runtime/ports/kube.ts';
import { CLUSTER, openStage, type Stage } from './stage.ts';

const bootstrapped = async (spec: Record<string, unknown> = {}): Promise<Stage> => {
  const stage = openStage();
  stage.apply(spec);
  await stage.settled();
  return stage;
};
const eventsOf = (stage: Stage, kind = 'EtcdCluster'): string[] =>
  stage.announced.filter((one) => one.kind === kind).map(({ type, reason }) => `${type} ${reason}`);
const condition = (stage: Stage, type: string) => stage.quorum?.status?.conditions?.find((one) => one.type === type);

describe('conditions, events and the disruption budget', () => {
  test('the EtcdCluster gets one event for each stage of the bootstrap', async () => {
    const stage = await bootstrapped();
    assert.deepEqual(eventsOf(stage), ['Normal Bootstrapping', 'Normal Bootstrapping', 'Normal Serving']);
    const [attempt, clusterID, serving] = stage.announced.map(({ message }) => message);
    assert.match(attempt ?? '', /attempt 1 to bootstrap a cluster of 3/);
    assert.match(clusterID ?? '', new RegExp(stage.quorum?.status?.clusterID ?? 'none'));
    assert.match(serving ?? '', /demo-0-.*demo-1-.*demo-2-/);
    stage.close();
  });

  test('every reason in events and conditions is documented in api/reasons.ts', async () => {
    const stage = await bootstrapped();
    stage.kubelet.kill(stage.podOf(0).metadata.name);
    stage.edit({ replicas: 2 });
    await stage.settled();
    stage.remove(resources.etcdmembers, `${CLUSTER}-1`);
    await stage.settled();
    const reasons = new Set([
      ...stage.announced.map(({ reason }) => reason),
      ...(stage.quorum?.status?.conditions ?? []).map(({ reason }) => reason),
      ...stage.members.flatMap(({ status }) => (status?.conditions ?? []).map(({ reason }) => reason)),
    ]);
    assert.ok(reasons.size > 5);
    for (const reason of reasons) assert.ok(Object.hasOwn(REASONS, reason), reason);
    stage.close();
  });

  test("the conditions include the API server's message while a quota rejects Pods", async () => {
    const stage = openStage();
    stage.between(async (call, happen) => {
      if (!call.what.startsWith('create pods')) return happen();
      throw new KubeError('Forbidden', 'create pods: Forbidden (403): exceeded quota: pods', { status: 403 });
    });
    stage.apply({});
    await stage.until(() => condition(stage, 'Synced')?.reason === 'PodRefused', 'the rejection is reported');
    assert.equal(condition(stage, 'Synced')?.status, 'False');
    assert.match(condition(stage, 'Synced')?.message ?? '', /exceeded quota/);
    assert.equal(condition(stage, 'Degraded')?.status, 'True');
    stage.between(undefined);
    await stage.settled();
    assert.equal(condition(stage, 'Synced')?.status, 'True');
    assert.equal(stage.volumes.length, 3, 'the rejected attempts left no volumes behind');
    stage.close();
  });

  test('any other rejected write is reported as WriteRefused', async () => {
    const stage = openStage();
    stage.between(async (call, happen) => {
      if (!call.what.startsWith('apply poddisruptionbudgets')) return happen();
      throw new KubeError('Forbidden', 'apply poddisruptionbudgets: Forbidden (403)', { status: 403 });
    });
    stage.apply({});
    await stage.until(() => condition(stage, 'Synced')?.reason === 'WriteRefused', 'the rejection is reported');
    stage.close();
  });

  for (const [refusal, reason] of [
    ['TooManyLearners', 'EtcdRefused'],
    ['Timeout', 'ClusterUnreachable'],
  ] as const satisfies [EtcdErrorReason, string][]) {
    test(`the etcd error ${refusal} is reported as ${reason}`, async () => {
      const stage = await bootstrapped();
      stage.between(async (call, happen) => {
        if (call.what !== 'memberAddLearner') return happen();
        throw new EtcdError({ reason: refusal, operation: call.what, url: '', detail: '', mayHaveHappened: false });
      });
      stage.edit({ replicas: 4 });
      await stage.until(() => condition(stage, 'Synced')?.reason === reason, 'the error is reported');
      stage.close();
    });
  }

  test('an unschedulable Pod causes one event on the EtcdMember and one on the EtcdCluster', async () => {
    const stage = await bootstrapped({ replicas: 3 });
    stage.kubelet.refuse(/-3-/);
    stage.edit({ replicas: 4 });
    await stage.until(() => eventsOf(stage, 'EtcdMember').includes('Warning Unschedulable'), 'the event exists');
    await stage.pass(60_000);
    assert.deepEqual(eventsOf(stage, 'EtcdMember'), ['Warning Unschedulable']);
    assert.equal(eventsOf(stage).filter((line) => line === 'Warning Unschedulable').length, 1);
    assert.match(condition(stage, 'Degraded')?.message ?? '', /demo-3: .*Insufficient memory/);
    assert.equal(condition(stage, 'Available')?.status, 'True');
    stage.close();
  });

  test('the disruption budget allows evicting one member at a time, and is owned by the EtcdCluster', async () => {
    for (const [spec, minAvailable, policy] of [
      [{ replicas: 3 }, 2, 'AlwaysAllow'],
      [{ replicas: 5 }, 3, 'AlwaysAllow'],
      [{ replicas: 3, storage: { medium: 'Memory', size: '64Mi' } }, 2, 'IfHealthyBudget'],
    ] as const) {
      const stage = await bootstrapped(spec);
      const { budget } = stage;
      assert.equal(budget?.spec?.minAvailable, minAvailable);
      assert.equal(budget?.spec?.maxUnavailable, undefined);
      assert.equal(budget?.spec?.unhealthyPodEvictionPolicy, policy);
      assert.deepEqual(budget?.spec?.selector?.matchLabels, voterSelector(CLUSTER));
      assert.equal(budget?.metadata.ownerReferences?.[0]?.uid, stage.etcdCluster?.metadata.uid);
      for (const { metadata } of stage.pods) {
        for (const [label, value] of Object.entries(voterSelector(CLUSTER)))
          assert.equal(metadata.labels?.[label], value);
      }
      stage.close();
    }
  });

  test('a single-member cluster has no disruption budget, because it would block every drain', async () => {
    const stage = await bootstrapped({ replicas: 1 });
    const least = () => stage.budget?.spec?.minAvailable;
    assert.equal(least(), undefined);
    stage.edit({ replicas: 3 });
    await stage.settled();
    assert.equal(least(), 2);
    stage.edit({ replicas: 1 });
    await stage.settled();
    assert.equal(least(), undefined);
    assert.equal(stage.budget, undefined);
    assert.deepEqual(stage.quorum?.spec.resourceRefs ?? [], [], 'the reference is removed too');
    stage.close();
  });

  test('the conditions report quorum loss until quorum is restored', async () => {
    const stage = await bootstrapped();
    const nodes = ['node-0', 'node-1'];
    for (const node of nodes) stage.kubelet.loseNode(node);
    await stage.until(() => stage.quorum?.status?.phase === 'QuorumLost', 'quorum is lost');
    assert.equal(condition(stage, 'Available')?.reason, 'QuorumLost');
    const { members } = stage;
    await stage.pass(600_000);
    assert.equal(stage.volumes.length, 3, 'nothing is deleted in the meantime');
    assert.deepEqual(
      stage.members.map(({ metadata }) => metadata.uid),
      members.map(({ metadata }) => metadata.uid),
    );
    for (const { metadata } of stage.pods.filter(({ spec }) => nodes.includes(spec?.nodeName ?? ''))) {
      stage.store.vanish({ resource: resources.pods, namespace: 'team-a', name: metadata.name });
    }
    for (const node of nodes) stage.kubelet.restoreNode(node);
    await stage.settled();
    assert.equal(condition(stage, 'Available')?.reason, 'QuorumHealthy');
    stage.close();
  });
});
