import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { directCache } from '../../test/simulated/support/direct-cache.ts';
import { fakeClock } from '../../test/tools/fakes/fake-clock.ts';
import { startFakeKube } from '../../test/tools/fakes/fake-kube.ts';
import { resources } from '../ports/kube.ts';
import { createStatusCorrector } from './stale-status.ts';

const { etcdclusters, etcdquorums } = resources;
const demo = { namespace: 'default', name: 'demo' };

const statusOf = (readyMembers: number, conditions: Record<string, string>, leader = 'demo-0') => ({
  phase: 'Running',
  members: `${readyMembers}/3`,
  readyMembers,
  leader,
  conditions: Object.entries(conditions).map(([type, value]) => {
    const [status, reason] = value.split(' ');
    return { type, status, reason, lastTransitionTime: '2029-01-01T00:00:00Z' };
  }),
});
const WHOLE = { Ready: 'True Settled', Degraded: 'False Settled', Stalled: 'False Settled' };
const BROKEN = { ...WHOLE, Ready: 'False NodeLost', Degraded: 'True NodeLost' };
const SHOWN = { ...WHOLE, Ready: 'True Available', Synced: 'True ReconcileSuccess', BackupHealthy: 'True Fresh' };

const setup = async (t: TestContext, shown: Record<string, string> = SHOWN) => {
  const clock = fakeClock();
  const fake = await startFakeKube();
  t.after(() => fake.close());
  const show = (status: object) =>
    fake.state.put(etcdclusters, { metadata: demo, spec: { version: '3.6.16' }, status });
  const { metadata } = show(statusOf(3, shown));
  const caches = { etcdClusters: directCache(fake, etcdclusters), quorums: directCache(fake, etcdquorums) };
  const log = { debug() {}, info() {}, warn() {}, error() {} };
  const correct = createStatusCorrector({ kube: fake.kube, clock, log, caches });
  return {
    fake,
    show,
    observe: (status: object, uid = metadata.uid) =>
      fake.state.put(etcdquorums, {
        metadata: { ...demo, ownerReferences: [{ apiVersion: 'v', kind: 'EtcdCluster', name: 'demo', uid }] },
        spec: { replicas: 3, version: '3.6.16', medium: '' },
        status,
      }),
    shownAfter: async (seconds: number): Promise<Record<string, string | undefined>> => {
      await correct(demo, t.signal);
      await clock.advance(seconds * 1_000);
      await correct(demo, t.signal);
      const { members, leader, conditions = [] } = fake.state.get(etcdclusters, demo)?.status ?? {};
      return {
        members,
        leader,
        ...Object.fromEntries(conditions.map(({ type, status, reason }) => [type, `${status} ${reason}`])),
      };
    },
  };
};

test('a status that Crossplane leaves wrong for ten seconds is corrected, and then followed without delay', async (t) => {
  const { fake, observe, shownAfter } = await setup(t);
  observe(statusOf(2, BROKEN, 'demo-1'));
  assert.equal((await shownAfter(9)).members, '3/3');
  const marked = { ...SHOWN, leader: undefined, Synced: 'Unknown CrossplaneUnresponsive' };
  assert.deepEqual(await shownAfter(1), { ...marked, ...BROKEN, members: '2/3' });
  observe(statusOf(3, WHOLE));
  assert.deepEqual(await shownAfter(0), { ...marked, members: '3/3', Ready: 'Unknown CrossplaneUnresponsive' });
  await shownAfter(60);
  assert.equal(fake.writes().length, 2);
});

test('nothing is written while Crossplane keeps up, even if it is always one change behind', async (t) => {
  const { fake, show, observe, shownAfter } = await setup(t);
  observe(statusOf(3, WHOLE));
  await shownAfter(60);
  for (const ready of [2, 1, 2]) {
    observe(statusOf(ready, BROKEN));
    await shownAfter(6);
    show(statusOf(ready, { ...SHOWN, ...BROKEN, Ready: 'False Creating' }));
  }
  await shownAfter(60);
  assert.deepEqual(fake.writes(), []);
});

test('the conditions that a failing Crossplane keeps writing are left to it', async (t) => {
  const failing = { ...SHOWN, Synced: 'False ReconcileError', Degraded: 'Unknown FatalError' };
  const { fake, observe, shownAfter } = await setup(t, failing);
  observe(statusOf(2, BROKEN));
  assert.deepEqual(await shownAfter(10), { ...failing, members: '2/3', leader: 'demo-0', Ready: BROKEN.Ready });
  await shownAfter(60);
  assert.equal(fake.writes().length, 1);
});

test('a rejected spec stays stalled', async (t) => {
  const { observe, shownAfter } = await setup(t, {
    ...SHOWN,
    Accepted: 'False PolicyRefused',
    Stalled: 'True PolicyRefused',
  });
  observe(statusOf(2, BROKEN));
  const { members, Stalled } = await shownAfter(10);
  assert.deepEqual([members, Stalled], ['2/3', 'True PolicyRefused']);
});

test('a cluster stays stalled by an object that does not work', async (t) => {
  const { show, observe, shownAfter } = await setup(t);
  show({
    ...statusOf(3, { ...SHOWN, Stalled: 'True ScheduleInvalid' }),
    stalledBy: { object: 'EtcdDefragPolicy/demo' },
  });
  observe(statusOf(2, BROKEN));
  const { members, Stalled } = await shownAfter(10);
  assert.deepEqual([members, Stalled], ['2/3', 'True ScheduleInvalid']);
});

test('a cluster does not stay ready while Crossplane keeps failing to apply an object', async (t) => {
  const { fake, show, observe, shownAfter } = await setup(t);
  const failing = (message: string) => {
    const status = statusOf(3, { ...SHOWN, Synced: 'False ReconcileError' });
    show({ ...status, conditions: status.conditions.map((condition) => ({ ...condition, message })) });
  };
  observe(statusOf(3, WHOLE));
  failing('cannot compose resources: cannot run Composition pipeline step "policy"');
  assert.equal((await shownAfter(60)).Ready, 'True Available');
  failing('cannot compose resources: cannot apply composed resource "client-service": failed calling webhook');
  assert.equal((await shownAfter(10)).Ready, 'False ReconcileError');
  await shownAfter(60);
  assert.equal(fake.writes().length, 1);
});

test('nothing is copied from an EtcdQuorum without a status, or from that of an earlier cluster', async (t) => {
  const { fake, observe, shownAfter } = await setup(t);
  observe({});
  await shownAfter(60);
  observe(statusOf(2, BROKEN), 'earlier');
  await shownAfter(60);
  assert.deepEqual(fake.writes(), []);
});
