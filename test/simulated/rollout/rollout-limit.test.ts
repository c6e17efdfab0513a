import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { ANNOTATIONS, LABELS } from '../../../api/names.ts';
import { evaluateHealth } from '../../../kubectl/cluster/health.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { argoHealth } from '../status/views.ts';
import { assertCanary, bootstrapped } from '../support/canary.ts';
import { CLUSTER, createHarness, type Harness, NAMESPACE } from '../support/harness.ts';

const CHANGE = { options: { snapshotCount: 5_000 } };

const withOnePermit = async (t: TestContext, spec = {}): Promise<Harness> => {
  const harness = createHarness({ maxRollouts: 1 });
  t.after(() => harness.close());
  await bootstrapped(harness, spec);
  return harness;
};

const givePermitAway = (harness: Harness): void => {
  harness.store.put(resources.etcdquorums, {
    metadata: { name: 'other', namespace: NAMESPACE, labels: { [LABELS.rollingOut]: '' } },
    spec: { replicas: 3, version: '3.6.16', medium: '' },
  });
};

const podUIDs = ({ pods }: Harness): string[] => pods.map(({ metadata }) => metadata.uid);
const hasPermit = ({ quorum }: Harness): boolean => quorum?.metadata.labels?.[LABELS.rollingOut] !== undefined;
const progress = ({ quorum }: Harness) =>
  quorum?.status?.conditions?.find(({ type }) => type === 'Progressing')?.reason;

for (const [what, spec] of [
  ['three members', {}],
  ['one member', { replicas: 1 }],
  ['in-memory members', { storage: { medium: 'Memory' } }],
] as const) {
  test(`a rollout of ${what} waits for the permit of another cluster, without missing its deadline`, async (t) => {
    const harness = await withOnePermit(t, { ...spec, progressDeadlineSeconds: 120 });
    givePermitAway(harness);
    const before = podUIDs(harness);
    harness.edit(CHANGE);
    await harness.advance(150_000);
    assert.deepEqual([podUIDs(harness), progress(harness)], [before, 'RolloutQueued']);
    const { etcdCluster, quorum } = harness;
    const { state } = evaluateHealth({ name: CLUSTER, etcdCluster, quorum, unreported: [] });
    assert.deepEqual([state, argoHealth(etcdCluster)], ['Changing', 'Progressing']);

    harness.remove(resources.etcdquorums, 'other');
    await harness.until((now) => {
      assert.notEqual(progress(now), 'DeadlineExceeded');
      return podUIDs(now).every((uid) => !before.includes(uid));
    }, 'all members have restarted');
    await harness.settled();
    await assertCanary(harness);
    assert.deepEqual([hasPermit(harness), harness.violations], [false, []]);
    assert.equal(harness.writes.filter((write) => write === 'patch etcdquorums demo').length, 2);
  });
}

test('a cluster whose change fails keeps its permit until the revert, also across a restart of the controller', async (t) => {
  const harness = await withOnePermit(t, { replicas: 1 });
  const exit = { exitCode: 2, terminationMessage: 'panic' };
  harness.kubelet.failPods(({ metadata }) =>
    metadata.annotations?.[ANNOTATIONS.config]?.includes('snapshot-count') ? { exit } : undefined,
  );
  harness.edit(CHANGE);
  await harness.advance(10_000);
  harness.crash();
  await harness.advance(10_000);
  assert.ok(hasPermit(harness));
  await harness.advance(60_000);
  assert.deepEqual([progress(harness), hasPermit(harness)], ['RolloutFailed', true]);
  harness.edit({ options: null });
  await harness.settled();
  assert.ok(!hasPermit(harness));
});

test('a full database needs no permit, because the change may be its cure', async (t) => {
  const harness = await withOnePermit(t, { replicas: 1, version: '3.5.35', options: { quotaBackendBytes: 1 } });
  givePermitAway(harness);
  const [before] = podUIDs(harness);
  harness.etcd.raiseAlarm(harness.member(0).status?.memberID ?? '', 'NOSPACE');
  harness.edit(CHANGE);
  await harness.until((now) => podUIDs(now)[0] !== before, 'the member restarts');
  assert.ok(!hasPermit(harness));
});
