import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { NetworkPolicy } from 'kubernetes-types/networking/v1.js';
import { LABELS } from '../../../api/names.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { requestDefrag } from '../defragmentation/defrag.crashes.ts';
import { predict } from '../kubectl/plan-predictions.ts';
import { runCrashTest } from '../support/crashes.ts';
import { CLUSTER, type Harness, NAMESPACE } from '../support/harness.ts';
import { assertReplaced, OLD_PODS, untilReplaced } from './adoption.crashes.ts';
import { adopt, breakOldPod, createStatefulSet, putOldPod, routedPods, TAKEOVER, urlOf } from './old-stateful-set.ts';

const test = (name: string, run: (harness: Harness) => Promise<void>, setup = (harness: Harness) => adopt(harness)) =>
  it(name, async () => void (await runCrashTest({ name, setup, run })));

const condition = ({ quorum }: Harness, type: string) =>
  quorum?.status?.conditions?.find((entry) => entry.type === type);

const clientOf = ({ etcd }: Harness, pod: string) => etcd.clients.dial({ url: urlOf(pod) });

const assertStillAdopted = async (harness: Harness): Promise<void> => {
  assert.equal(harness.quorum?.status?.takingOver?.inPlace, true);
  assert.deepEqual((await harness.membership())?.members.map(({ name }) => name).toSorted(), OLD_PODS);
  assert.equal(harness.volumes.length, 0);
  assert.equal(harness.member(0).status?.conditions?.find(({ type }) => type === 'Ready')?.reason, 'AdoptedInPlace');
};

describe('members that are adopted in place', () => {
  for (const edit of [
    { version: '3.7.3' },
    { replicas: 1 },
    { storage: { size: '20Gi' } },
    { options: { snapshotCount: 5000 } },
    { takeover: { mode: 'Join' } },
  ]) {
    test(`are replaced after the edit ${JSON.stringify(edit)}`, async (harness) => {
      harness.edit(edit);
      await harness.until((now) => {
        assert.equal(condition(now, 'Available')?.status, 'True');
        assert.equal(condition(now, 'Degraded')?.status, 'False', condition(now, 'Degraded')?.message);
        return now.quorum?.status?.takingOver?.oldMembers.length === 0;
      }, 'the old members have left');
      await untilReplaced(harness);
      await assertReplaced(harness);
    });
  }

  for (const edit of [{ additionalMetadata: { labels: { team: 'a' } } }, { replicas: 0 }]) {
    test(`stay after the edit ${JSON.stringify(edit)}`, async (harness) => {
      harness.edit(edit);
      await harness.advance(120_000);
      await assertStillAdopted(harness);
    });
  }

  test('are reported if their StatefulSet is scaled back up after they have left', async (harness) => {
    harness.edit({ takeover: { mode: 'Join' } });
    await untilReplaced(harness);
    for (const replicas of [3, 0]) {
      harness.change(resources.statefulsets, 'mydb', ({ spec }) => Object.assign(spec ?? {}, { replicas }));
      await harness.advance(120_000);
      assert.equal(condition(harness, 'Degraded')?.reason === 'StatefulSetScaledUp', replicas > 0);
    }
  });

  test('are not to be restarted while their Service does not select them', async (harness) => {
    const { endpoints } = harness.get(resources.endpointslices, 'mydb-x') ?? assert.fail();
    const select = (selected: typeof endpoints) =>
      harness.change(resources.endpointslices, 'mydb-x', (slice) => Object.assign(slice, { endpoints: selected }));
    const assertReported = async (reason: string) => {
      await harness.advance(600_000);
      assert.equal(condition(harness, 'Ready')?.reason, reason);
      assert.match(condition(harness, 'Ready')?.message ?? '', /Service mydb-headless .* Restart none/);
      const details = harness.quorum?.status?.conditionDetails?.find(({ type }) => type === 'Ready');
      assert.deepEqual(details?.unselectedBy, { service: 'mydb-headless', statefulSet: 'mydb' });
      assert.equal(harness.volumes.length, 0);
    };
    select([]);
    await assertReported('OldMemberDown');
    select(endpoints);
    await harness.advance(60_000);
    await assertStillAdopted(harness);
    select([]);
    for (const pod of OLD_PODS.slice(1)) breakOldPod(harness, pod);
    await assertReported('QuorumLost');
  });

  test('stay if an edit is reverted before one of them has left', async (harness) => {
    harness.edit({ replicas: 5 });
    await harness.until(({ volumes }) => volumes.length >= 2, 'new members are joining');
    harness.edit({ replicas: 3 });
    await harness.settled();
    await assertStillAdopted(harness);
    assert.equal(condition(harness, 'Ready')?.status, 'True');
  });

  test('stay if the EtcdQuorum and an EtcdMember are deleted', async (harness) => {
    harness.remove(resources.etcdmembers, 'demo-0');
    await harness.settled();
    harness.remove(resources.etcdquorums, CLUSTER);
    await harness.settled();
    await assertStillAdopted(harness);
  });

  test('keep their DNS names, which are redirected before the last one leaves', async (harness) => {
    harness.change(resources.services, 'demo-client', ({ spec }) =>
      Object.assign(spec ?? {}, { clusterIP: '10.96.0.7' }),
    );
    const redirected = () =>
      harness
        .get(resources.endpointslices, 'demo-old-names')
        ?.endpoints.map((endpoint) => `${endpoint.hostname} ${endpoint.addresses}`);
    harness.edit({ takeover: { mode: 'Join' } });
    await harness.until(() => redirected()?.length === 2, 'two names are redirected');
    await harness.advance(30_000);
    assert.deepEqual(redirected(), ['mydb-1 10.96.0.7', 'mydb-2 10.96.0.7']);
    assert.ok(routedPods(harness).includes('mydb-0'));
    await untilReplaced(harness);
    harness.remove(resources.etcdquorums, CLUSTER);
    await harness.settled();
    assert.equal(redirected()?.length, 3);
  });

  test('lose their DNS names with spec.takeover, as kubectl etcd plan warns', async (harness) => {
    harness.edit({ takeover: { mode: 'Join' } });
    await untilReplaced(harness);
    await harness.settled();
    assert.deepEqual(predict(harness, { replicas: 3 }).objects, []);
    const { objects, remarks } = predict(harness, { takeover: null });
    assert.deepEqual(objects, [
      { change: 'Created', kind: 'NetworkPolicy', name: 'demo-members' },
      { change: 'Deleted', kind: 'EndpointSlice', name: 'demo-old-names' },
    ]);
    assert.match(remarks.join(), /clients can no longer use .* Service mydb.*only those in this namespace/);
  });

  test('get clients again when the StatefulSet recreates a Pod without the labels', async (harness) => {
    putOldPod(harness, 'mydb-1');
    assert.deepEqual(routedPods(harness), ['mydb-0', 'mydb-2']);
    await harness.until((now) => routedPods(now).length === 3, 'the Pod is labelled');
    await assertStillAdopted(harness);
  });

  test("get the cluster's label, but no clients, before they have rejoined", async (harness) => {
    harness.etcd.kill(urlOf('mydb-1'));
    putOldPod(harness, 'mydb-1');
    const label = () => harness.get(resources.pods, 'mydb-1')?.metadata.labels?.[LABELS.cluster];
    await harness.until(() => label() === CLUSTER, 'the Pod is labelled');
    assert.deepEqual(routedPods(harness), ['mydb-0', 'mydb-2']);
  });

  test('are reported at once when one is down, and replaced after the node timeout', async (harness) => {
    breakOldPod(harness, 'mydb-0');
    await harness.advance(20_000);
    assert.equal(harness.quorum?.status?.members, '2/3');
    assert.equal(condition(harness, 'Degraded')?.message, 'mydb-0: its Pod is not ready');
    assert.equal(condition(harness, 'Ready')?.reason, 'OldMemberDown');
    await harness.advance(100_000);
    await assertStillAdopted(harness);
    await untilReplaced(harness);
    await assertReplaced(harness);
  });

  test('are not replaced for a lack of memory until the spec changes', async (harness) => {
    breakOldPod(harness, 'mydb-2', 'OOMKilled');
    await harness.advance(120_000);
    await assertStillAdopted(harness);
    harness.edit({ resources: { limits: { memory: '4Gi' } } });
    await untilReplaced(harness);
    await assertReplaced(harness);
  });

  test('are not replaced because the controller cannot reach one whose Pod is ready', async (harness) => {
    harness.etcd.kill(urlOf('mydb-2'));
    await harness.advance(700_000);
    assert.equal(condition(harness, 'Degraded')?.reason, 'OldMemberDown');
    await assertStillAdopted(harness);
    for (const name of ['mydb-0', 'mydb-1']) harness.etcd.kill(urlOf(name));
    await harness.until((now) => condition(now, 'Available')?.status === 'Unknown', 'availability is unknown');
  });

  test('get no clients after bootstrapping an empty cluster with the same ID', async (harness) => {
    for (const name of OLD_PODS) {
      harness.etcd.kill(urlOf(name));
      harness.etcd.wipe(name);
    }
    harness.etcd.bootstrap(3, undefined, 'mydb-');
    await harness.until((now) => condition(now, 'Available')?.reason === 'QuorumLost', 'the loss is reported');
    for (let writes = 0; writes < 5; writes++) await clientOf(harness, 'mydb-0').put('new', Buffer.from('x'));
    await harness.advance(30_000);
    assert.match(condition(harness, 'Available')?.message ?? '', /revision 2 is missing in mydb-0, mydb-1, mydb-2/);
    assert.deepEqual(routedPods(harness), []);
  });

  test('are reported when one has no leader, although its Pod is ready', async (harness) => {
    harness.etcd.partition([urlOf('mydb-2')]);
    await harness.until((now) => condition(now, 'Degraded')?.message === 'mydb-2: it has no leader', 'it is reported');
    assert.equal(harness.quorum?.status?.members, '2/3');
  });

  test('are not scaled down while etcd lists a member that a user has added', async (harness) => {
    await clientOf(harness, 'mydb-0').memberAddLearner(['http://mydb-3:2380']);
    breakOldPod(harness, 'mydb-2', 'Error');
    await harness.advance(120_000);
    assert.equal(harness.get(resources.statefulsets, 'mydb')?.spec?.replicas, 3);
    assert.equal(condition(harness, 'Stalled')?.reason, 'MemberListUnknownMember');
  });

  test('include one that was repaired by hand and has a new ID', async (harness) => {
    harness.edit({ suspend: true });
    await harness.advance(10_000);
    const client = clientOf(harness, 'mydb-0');
    await client.memberRemove((await clientOf(harness, 'mydb-1').status()).memberId);
    await harness.advance(70_000);
    await client.memberAddLearner(['http://mydb-1:2380']);
    const configFile = [
      'name: mydb-1',
      'data-dir: /data',
      'initial-advertise-peer-urls: http://mydb-1:2380',
      `advertise-client-urls: ${urlOf('mydb-1')}`,
      `listen-client-urls: ${urlOf('mydb-1')}`,
      'listen-metrics-urls: http://mydb-1:2381',
      `initial-cluster: ${OLD_PODS.map((name) => `${name}=http://${name}:2380`)}`,
      'initial-cluster-state: existing',
    ].join('\n');
    harness.etcd.start({ disk: 'emptied', version: '3.6.16', configFile });
    await client.memberPromote((await clientOf(harness, 'mydb-1').status()).memberId);
    harness.edit({ suspend: null });
    await harness.settled();
    await assertStillAdopted(harness);
    assert.deepEqual(routedPods(harness), OLD_PODS);
  });

  test('get the full time to recover after a suspension, and are repaired even if the record was lost', async (harness) => {
    harness.edit({ suspend: true });
    breakOldPod(harness, 'mydb-2', 'Error');
    harness.remove(resources.etcdquorums, CLUSTER);
    await harness.advance(120_000);
    assert.equal(condition(harness, 'Degraded')?.reason, 'OldMemberDown');
    harness.edit({ suspend: null });
    await harness.advance(30_000);
    await assertStillAdopted(harness);
    await untilReplaced(harness);
    await assertReplaced(harness);
  });

  test('keep getting clients after spec.takeover is removed', async (harness) => {
    harness.edit({ takeover: null });
    await harness.advance(10_000);
    putOldPod(harness, 'mydb-1');
    await harness.until((now) => routedPods(now).length === 3, 'the Pod is labelled');
    assert.equal(condition(harness, 'Stalled')?.reason, 'TakeoverConsent');
  });

  test('are admitted as peers by spec.networkPolicy', async (harness) => {
    harness.edit({ networkPolicy: {} });
    await harness.advance(10_000);
    const kind = { ...resources.pods, group: 'networking.k8s.io', plural: 'networkpolicies', kind: 'NetworkPolicy' };
    const [peers] = (harness.store.list(kind, NAMESPACE)[0] as NetworkPolicy).spec?.ingress ?? [];
    assert.deepEqual(peers?.from, [{ podSelector: { matchLabels: { [LABELS.cluster]: CLUSTER } } }]);
  });

  test('warn before a database is full, and say what they lack', async (harness) => {
    assert.match(condition(harness, 'Progressing')?.message ?? '', /no continuous backup.*takeover.mode to Join/);
    harness.etcd.fragment('mydb-1', 1_800n << 20n);
    await harness.until((now) => condition(now, 'Degraded')?.reason === 'SpaceLow', 'the database is reported');
    assert.match(condition(harness, 'Degraded')?.message ?? '', /^mydb-1: .*80%/);
  });

  test('are defragmented on request, the leader last', async (harness) => {
    for (const name of OLD_PODS) harness.etcd.fragment(name, 1n << 30n);
    requestDefrag(harness, 'now');
    const status = () => harness.get(resources.etcddefrags, 'now')?.status;
    await harness.until(() => status()?.phase === 'Complete', 'the run is complete');
    assert.deepEqual(
      status()
        ?.members?.map(({ name }) => name)
        .toSorted(),
      OLD_PODS,
    );
    assert.deepEqual([status()?.defragmented, status()?.members?.at(-1)?.role], [3, 'leader']);
  });

  test('accept writes again after a NOSPACE alarm that defragmentation can end', async (harness) => {
    const client = clientOf(harness, 'mydb-0');
    for (const name of OLD_PODS) harness.etcd.fragment(name, 2n << 30n);
    harness.etcd.raiseAlarm((await client.status()).memberId, 'NOSPACE');
    await harness.until(async () => (await client.status()).errors.length === 0, 'the alarm is disarmed');
    await assertStillAdopted(harness);
  });

  test('are recovered from a snapshot once all their Pods are gone', async (harness) => {
    const clusterID = harness.quorum?.status?.clusterID;
    harness.etcd.copyDisk('mydb-0', 'pvc://backups/etcd/nightly.db');
    for (const name of OLD_PODS) breakOldPod(harness, name);
    await harness.until((now) => condition(now, 'Available')?.reason === 'QuorumLost', 'quorum is lost');
    const source = { pvc: { claimName: 'backups', subPath: 'etcd/nightly.db' } };
    harness.edit({ recovery: { clusterID, acceptDataLoss: true, source } });
    await harness.advance(90_000);
    assert.equal(harness.volumes.length, 0);
    for (const name of OLD_PODS) harness.store.forceRemove({ resource: resources.pods, namespace: NAMESPACE, name });
    harness.remove(resources.endpointslices, 'mydb-x');
    await untilReplaced(harness);
    await assertReplaced(harness);
  });
});

describe('an adoption is refused before anything changes', () => {
  const refusals: [string, Record<string, unknown>, RegExp, ((harness: Harness) => void)?][] = [
    ['another size', { replicas: 5 }, /has 3 members, but spec.replicas is 5/],
    ['another version', { version: '3.7.3' }, /run etcd 3.6.16, but spec.version is 3.7.3/],
    ['another StatefulSet', { takeover: { ...TAKEOVER, statefulSet: 'web' } }, /not a Pod of StatefulSet web/],
    [
      'a Pod of another EtcdCluster',
      {},
      /mydb-1 belongs to EtcdCluster other/,
      (harness) =>
        harness.change(resources.pods, 'mydb-1', ({ metadata }) =>
          Object.assign(metadata, { labels: { [LABELS.cluster]: 'other' } }),
        ),
    ],
    [
      'a Pod without a volume',
      {},
      /mydb-1 has no PersistentVolumeClaim/,
      (harness) => harness.change(resources.pods, 'mydb-1', ({ spec }) => Object.assign(spec ?? {}, { volumes: [] })),
    ],
  ];
  for (const [what, spec, message, prepare] of refusals) {
    test(
      `with ${what}`,
      async (harness) => {
        prepare?.(harness);
        harness.apply({ takeover: TAKEOVER, ...spec });
        await harness.until((now) => condition(now, 'Stalled')?.reason === 'TakeoverBlocked', 'it is refused');
        assert.match(condition(harness, 'Stalled')?.message ?? '', message);
        assert.deepEqual(routedPods(harness), []);
      },
      createStatefulSet,
    );
  }
});
