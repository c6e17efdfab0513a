/** Runs an EtcdDefragPolicy for several hours on a fake clock, with the real cron implementation. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EtcdDefrag } from '../../../api/generated/etcddefrag.gen.ts';
import type { EtcdDefragPolicySpec } from '../../../api/generated/etcddefragpolicy.gen.ts';
import { API_VERSION } from '../../../api/names.ts';
import { computeScheduleTimes } from '../../../runtime/adapters/calendar.ts';
import { type Cache, clusterKey } from '../../../runtime/controllers/context.ts';
import {
  type DefragPolicyContext,
  defragPolicyKind,
  reconcileDefragPolicy,
} from '../../../runtime/controllers/defragmentation/policies.ts';
import { defragKind } from '../../../runtime/controllers/defragmentation/status.ts';
import { type KubeObject, type Resource, resources, type Stored } from '../../../runtime/ports/kube.ts';
import { kubeInProcess } from '../../tools/fakes/fake-kube-in-process.ts';
import { fakeKubeStore, type Obj, StatusError } from '../../tools/fakes/fake-kube-store.ts';

const NAMESPACE = 'team-a';
const MINUTE = 60_000;
const HOURLY = { clusterRef: { name: 'demo' }, schedule: '0 * * * *' };

type WithClusterRef = KubeObject & { spec: { clusterRef: { name: string } } };

const createHarness = (spec: EtcdDefragPolicySpec) => {
  let now = Date.parse('2030-01-01T00:30:00Z');
  const store = fakeKubeStore({ now: () => now, ownedUpdates: false });
  store.put(resources.namespaces, { metadata: { name: NAMESPACE }, status: { phase: 'Active' } });
  const list = <T extends KubeObject>(resource: Resource<T>): Stored<T>[] =>
    store.list(resource, NAMESPACE) as unknown as Stored<T>[];
  const cache = <T extends WithClusterRef>(resource: Resource<T>): Cache<T> => ({
    get: (namespace, name) => store.get({ resource, namespace, name }) as unknown as Stored<T> | undefined,
    byIndex: (key) =>
      list(resource).filter(
        (object) => clusterKey({ namespace: NAMESPACE, name: object.spec.clusterRef.name }) === key,
      ),
    observe: () => undefined,
  });
  const events: string[] = [];
  const ctx: DefragPolicyContext = {
    kube: kubeInProcess(store).kube,
    clock: { now: () => now } as DefragPolicyContext['clock'],
    recordEvent: (_, { type, reason }) => void events.push(`${type} ${reason}`),
    caches: { defrags: cache(defragKind), defragPolicies: cache(defragPolicyKind) },
    timesOf: computeScheduleTimes,
  };
  const metadata = { name: 'hourly', namespace: NAMESPACE };
  const object = { apiVersion: API_VERSION, kind: 'EtcdDefragPolicy', metadata, spec };
  store.create(defragPolicyKind, object as unknown as Obj, 'user');

  const runs = (): Stored<EtcdDefrag>[] => list(defragKind);
  /** Completes each run a minute after it was created. */
  const completeRuns = (): void => {
    for (const run of runs()) {
      if (run.status?.phase !== undefined) continue;
      const status = { phase: 'Complete', completedAt: new Date(now).toISOString() };
      store.put(defragKind, { ...run, status } as unknown as Obj);
    }
  };
  const advance = async (minutes: number): Promise<void> => {
    for (let left = minutes; left > 0; left -= 1) {
      now += MINUTE;
      completeRuns();
      for (let reconciles = 0; ; reconciles += 1) {
        assert.ok(reconciles < 10, 'reconciliation converges');
        const requeueAfterMs = await reconcileDefragPolicy(ctx, NAMESPACE, 'hourly', new AbortController().signal);
        if (requeueAfterMs === undefined || requeueAfterMs > 1_000) break;
      }
    }
  };
  return { store, events, runs, advance, policy: () => list(defragPolicyKind)[0] };
};

test('an EtcdDefragPolicy creates an EtcdDefrag every hour and honours historyLimit', async () => {
  const rule = { quotaUsageAbove: '80%' };
  const harness = createHarness({
    ...HOURLY,
    rule,
    ttlSecondsAfterFinished: 86_400,
    historyLimit: 2,
  });
  await harness.advance(29);
  assert.equal(harness.runs().length, 0, 'no run before the scheduled time');
  await harness.advance(2);
  const [first] = harness.runs();
  assert.equal(first?.metadata.name, `hourly-${Date.parse('2030-01-01T01:00:00Z') / 1_000}`);
  assert.deepEqual(first.spec, { clusterRef: { name: 'demo' }, rule, ttlSecondsAfterFinished: 86_400 });
  assert.equal(first.metadata.ownerReferences?.[0]?.uid, harness.policy()?.metadata.uid);
  await harness.advance(240);
  assert.deepEqual(
    harness.runs().map(({ metadata }) => metadata.name),
    [4, 5].map((hour) => `hourly-${Date.UTC(2030, 0, 1, hour) / 1_000}`),
  );
  assert.equal(harness.policy()?.status?.lastScheduleTime, '2030-01-01T05:00:00.000Z');
  assert.equal(harness.policy()?.status?.lastSuccessfulTime, '2030-01-01T05:01:00.000Z');
});

test('a rejected EtcdDefrag is reported in the conditions, and is created once the cause is gone', async () => {
  const { store, events, runs, advance, policy } = createHarness(HOURLY);
  const conditions = () =>
    policy()?.status?.conditions?.map(({ type, status, reason }) => `${type} ${status} ${reason}`);
  store.setAdmission(({ kind }) => {
    if (kind === 'EtcdDefrag') throw new StatusError(403, 'Forbidden', 'exceeded quota: team');
  });
  await advance(31);
  assert.deepEqual(conditions(), ['Active False WriteRefused', 'Ready False WriteRefused']);
  assert.match(policy()?.status?.conditions?.[0]?.message ?? '', /exceeded quota: team/);

  const reported = policy();
  await advance(5);
  assert.deepEqual(policy(), reported, 'the status does not change with every attempt');

  store.setAdmission(undefined);
  await advance(1);
  assert.equal(runs().length, 1);
  assert.deepEqual(conditions(), ['Active True Scheduled', 'Ready True Scheduled']);
  assert.deepEqual(events, ['Normal Scheduled', 'Warning WriteRefused', 'Normal Scheduled']);
});
