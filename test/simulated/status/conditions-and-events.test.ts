import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { memberSelector, voterSelector } from '../../../api/names.ts';
import { REASONS } from '../../../api/reasons.ts';
import { matchesSelector } from '../../../api/selectors.ts';
import { EtcdError, type EtcdErrorReason } from '../../../runtime/ports/etcd.ts';
import { KubeError, resources } from '../../../runtime/ports/kube.ts';
import { CLUSTER, createHarness, type Harness } from '../support/harness.ts';

const bootstrapped = async (spec: Record<string, unknown> = {}): Promise<Harness> => {
  const harness = createHarness();
  harness.apply(spec);
  await harness.settled();
  return harness;
};
const eventsOf = (harness: Harness, kind = 'EtcdCluster'): string[] =>
  harness.events.filter((event) => event.kind === kind).map(({ type, reason }) => `${type} ${reason}`);
const condition = (harness: Harness, type: string) =>
  harness.quorum?.status?.conditions?.find((condition) => condition.type === type);

describe('conditions, events and the disruption budget', () => {
  test('the EtcdCluster gets one event for each stage of the bootstrap', async () => {
    const harness = await bootstrapped();
    assert.deepEqual(eventsOf(harness), ['Normal Bootstrapping', 'Normal Bootstrapping', 'Normal Serving']);
    const [attempt, clusterID, serving] = harness.events.map(({ message }) => message);
    assert.match(attempt ?? '', /attempt 1 to bootstrap a cluster of 3/);
    assert.match(clusterID ?? '', new RegExp(harness.quorum?.status?.clusterID ?? 'none'));
    assert.match(serving ?? '', /demo-0-.*demo-1-.*demo-2-/);
    harness.close();
  });

  test('every reason in events and conditions is documented in api/reasons.ts', async () => {
    const harness = await bootstrapped();
    harness.kubelet.kill(harness.podOf(0).metadata.name);
    harness.edit({ replicas: 2 });
    await harness.settled();
    harness.remove(resources.etcdmembers, `${CLUSTER}-1`);
    await harness.settled();
    const reasons = new Set([
      ...harness.events.map(({ reason }) => reason),
      ...(harness.quorum?.status?.conditions ?? []).map(({ reason }) => reason),
      ...harness.members.flatMap(({ status }) => (status?.conditions ?? []).map(({ reason }) => reason)),
    ]);
    assert.ok(reasons.size > 5);
    for (const reason of reasons) assert.ok(Object.hasOwn(REASONS, reason), reason);
    harness.close();
  });

  test("the conditions include the API server's message while a quota rejects Pods", async () => {
    const harness = createHarness();
    harness.intercept(async (call, proceed) => {
      if (!call.what.startsWith('create pods')) return proceed();
      throw new KubeError('Forbidden', 'create pods: Forbidden (403): exceeded quota: pods', { status: 403 });
    });
    harness.apply({});
    await harness.until(() => condition(harness, 'Synced')?.reason === 'PodRefused', 'the rejection is reported');
    assert.equal(condition(harness, 'Synced')?.status, 'False');
    assert.match(condition(harness, 'Synced')?.message ?? '', /exceeded quota/);
    assert.equal(condition(harness, 'Degraded')?.status, 'True');
    harness.intercept(undefined);
    await harness.settled();
    assert.equal(condition(harness, 'Synced')?.status, 'True');
    assert.equal(harness.volumes.length, 3, 'the rejected attempts left no volumes behind');
    harness.close();
  });

  test('any other rejected write is reported as WriteRefused', async () => {
    const harness = createHarness();
    harness.intercept(async (call, proceed) => {
      if (!call.what.startsWith('apply poddisruptionbudgets')) return proceed();
      throw new KubeError('Forbidden', 'apply poddisruptionbudgets: Forbidden (403)', { status: 403 });
    });
    harness.apply({});
    await harness.until(() => condition(harness, 'Synced')?.reason === 'WriteRefused', 'the rejection is reported');
    harness.close();
  });

  for (const [refusal, reason] of [
    ['TooManyLearners', 'EtcdRefused'],
    ['Timeout', 'ClusterUnreachable'],
  ] as const satisfies [EtcdErrorReason, string][]) {
    test(`the etcd error ${refusal} is reported as ${reason}`, async () => {
      const harness = await bootstrapped();
      harness.intercept(async (call, proceed) => {
        if (call.what !== 'memberAddLearner') return proceed();
        throw new EtcdError({ reason: refusal, operation: call.what, url: '', detail: '', mayHaveHappened: false });
      });
      harness.edit({ replicas: 4 });
      await harness.until(() => condition(harness, 'Synced')?.reason === reason, 'the error is reported');
      harness.close();
    });
  }

  test('an unschedulable Pod causes one event on the EtcdMember and one on the EtcdCluster', async () => {
    const harness = await bootstrapped({ replicas: 3 });
    harness.kubelet.makeUnschedulable(/-3-/);
    harness.edit({ replicas: 4 });
    await harness.until(() => eventsOf(harness, 'EtcdMember').includes('Warning Unschedulable'), 'the event exists');
    await harness.advance(60_000);
    assert.deepEqual(eventsOf(harness, 'EtcdMember'), ['Warning Unschedulable']);
    assert.equal(eventsOf(harness).filter((line) => line === 'Warning Unschedulable').length, 1);
    assert.match(condition(harness, 'Degraded')?.message ?? '', /demo-3: .*Insufficient memory/);
    assert.equal(condition(harness, 'Available')?.status, 'True');
    harness.close();
  });

  test('the disruption budget covers restarted and recreated voters while they are closed to clients', async () => {
    const harness = await bootstrapped();
    const selected = (selector: object = {}): number =>
      harness.pods.filter(({ metadata }) => matchesSelector(metadata.labels ?? {}, selector)).length;
    const recreated = harness.podOf(1).metadata;
    harness.kubelet.failStarts(/^demo-/, { waiting: { reason: 'CreateContainerError' } });
    harness.kubelet.kill(harness.podOf(0).metadata.name);
    harness.kubelet.evict(recreated.name);
    await harness.until(
      ({ pods }) => pods.some(({ metadata }) => metadata.name === recreated.name && metadata.uid !== recreated.uid),
      'the Pod is recreated',
    );
    assert.equal(selected({ matchLabels: voterSelector(CLUSTER) }), 1);
    assert.ok(harness.budget?.spec?.selector);
    assert.equal(selected(harness.budget.spec.selector), 3);
    harness.close();
  });

  test('the disruption budget allows evicting one member at a time, and is owned by the EtcdCluster', async () => {
    for (const [spec, minAvailable] of [
      [{ replicas: 3 }, 2],
      [{ replicas: 5 }, 3],
      [{ replicas: 3, storage: { medium: 'Memory', size: '64Mi' } }, 2],
    ] as const) {
      const harness = await bootstrapped(spec);
      const { budget } = harness;
      assert.equal(budget?.spec?.minAvailable, minAvailable);
      assert.equal(budget?.spec?.maxUnavailable, undefined);
      assert.equal(budget?.spec?.unhealthyPodEvictionPolicy, 'IfHealthyBudget');
      assert.deepEqual(budget?.spec?.selector?.matchLabels, memberSelector(CLUSTER));
      assert.equal(budget?.metadata.ownerReferences?.[0]?.uid, harness.etcdCluster?.metadata.uid);
      for (const { metadata } of harness.pods) {
        for (const [label, value] of Object.entries(voterSelector(CLUSTER)))
          assert.equal(metadata.labels?.[label], value);
      }
      harness.close();
    }
  });

  test('a single-member cluster has no disruption budget, because it would block every drain', async () => {
    const harness = await bootstrapped({ replicas: 1 });
    const least = () => harness.budget?.spec?.minAvailable;
    assert.equal(least(), undefined);
    harness.edit({ replicas: 3 });
    await harness.settled();
    assert.equal(least(), 2);
    harness.edit({ replicas: 1 });
    await harness.settled();
    assert.equal(least(), undefined);
    assert.equal(harness.budget, undefined);
    assert.deepEqual(harness.quorum?.spec.resourceRefs ?? [], [], 'the reference is removed too');
    harness.close();
  });

  test('the conditions report quorum loss until quorum is restored', async () => {
    const harness = await bootstrapped();
    const nodes = ['node-0', 'node-1'];
    for (const node of nodes) harness.kubelet.loseNode(node);
    await harness.until(() => harness.quorum?.status?.phase === 'QuorumLost', 'quorum is lost');
    assert.equal(condition(harness, 'Available')?.reason, 'QuorumLost');
    const { members } = harness;
    await harness.advance(600_000);
    assert.equal(harness.volumes.length, 3, 'nothing is deleted in the meantime');
    assert.deepEqual(
      harness.members.map(({ metadata }) => metadata.uid),
      members.map(({ metadata }) => metadata.uid),
    );
    for (const { metadata } of harness.pods.filter(({ spec }) => nodes.includes(spec?.nodeName ?? ''))) {
      harness.store.forceRemove({ resource: resources.pods, namespace: 'team-a', name: metadata.name });
    }
    for (const node of nodes) harness.kubelet.restoreNode(node);
    await harness.settled();
    assert.equal(condition(harness, 'Available')?.reason, 'QuorumHealthy');
    harness.close();
  });
});
