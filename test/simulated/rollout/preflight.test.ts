/** A healthy member is only stopped once its replacement Pod has passed a server-side dry run and can be scheduled. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Pod } from 'kubernetes-types/core/v1.js';
import { LABELS, SEED_ROLE } from '../../../api/names.ts';
import { plan } from '../../../kubectl/commands/plan/command.ts';
import { runAs } from '../../../kubectl/commands/user.fixture.ts';
import { applyMergePatch } from '../../../kubectl/util/merge-patch.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { StatusError } from '../../tools/fakes/fake-kube-store.ts';
import { storeSnapshot } from '../quorum-loss/recovery.crashes.ts';
import { assertCanary, withCluster } from '../support/canary.ts';
import { CLUSTER, type Harness } from '../support/harness.ts';
import { condition } from '../support/observe.ts';

/** Rejects the Pods for which the callback returns a message. */
const rejectPods = (harness: Harness, rejectionFor: (pod: Pod) => string | undefined, status = 403): void =>
  harness.store.setAdmission((object) => {
    const message = object.kind === 'Pod' ? rejectionFor(object as unknown as Pod) : undefined;
    if (message !== undefined) throw new StatusError(status, 'Forbidden', message);
  });

const memoryLimit = (pod: Pod) => pod.spec?.containers[0]?.resources?.limits?.memory;
const limitRange = (pod: Pod) =>
  memoryLimit(pod) === '2Gi' ? 'maximum memory usage per Container is 1Gi, but limit is 2Gi' : undefined;
const limits = (memory: string) => ({ resources: { limits: { memory } } });
const podUIDs = (harness: Harness) => harness.pods.map(({ metadata }) => metadata.uid);

const assertStalled = async (harness: Harness, reason: string, message: RegExp): Promise<void> => {
  await harness.until((now) => condition(now, 'Stalled')?.reason === reason, `Stalled has reason ${reason}`);
  assert.match(condition(harness, 'Stalled')?.message ?? '', message);
};

/** Applies an edit that must be held, and asserts that no Pod was deleted. */
const assertHeld = async (
  harness: Harness,
  edit: Record<string, unknown>,
  reason: string,
  message: RegExp,
): Promise<void> => {
  const before = podUIDs(harness);
  harness.edit(edit);
  await assertStalled(harness, reason, message);
  await harness.advance(60_000);
  assert.deepEqual(podUIDs(harness), before);
  assert.equal(condition(harness, 'Available')?.reason, 'QuorumHealthy');
  assert.equal(condition(harness, 'Ready')?.status, 'False');
  assert.ok(!harness.events.some((event) => event.reason === 'RollingOut'), 'no event announces a restart');
};

const allowThreePods = (harness: Harness): void =>
  rejectPods(harness, () =>
    harness.pods.length < 3 ? undefined : 'exceeded quota: team, requested: pods=1, used: pods=3, limited: pods=3',
  );

describe('a move', () => {
  it(
    'to another class waits for room in the quota, whereas a deleted member leaves first',
    withCluster({}, async (harness) => {
      allowThreePods(harness);
      await assertHeld(
        harness,
        { storage: { storageClassName: 'fast', replaceVolumes: true } },
        'PodRefused',
        /exceeded quota/,
      );
      harness.edit({ storage: { replaceVolumes: false } });
      harness.remove(resources.etcdmembers, 'demo-1');
      await harness.advance(20_000);
      await harness.settled();
      assert.deepEqual(harness.changes.slice(-2), ['ReplaceMember emptied', 'AddMember joined']);
      assert.match(harness.quorum?.status?.pastChanges?.[0]?.why ?? '', /no room for a stand-in/);
    }),
  );

  it(
    'to a better node leaves the cluster Ready while there is no room, and is made once there is',
    withCluster({}, async (harness) => {
      const placement = () => harness.quorum?.status?.conditions?.find(({ type }) => type === 'PlacementHealthy');
      const free = harness.podOf(1).spec?.nodeName ?? '';
      harness.kubelet.cordon(free);
      harness.remove(resources.etcdmembers, 'demo-1');
      await harness.until(() => placement()?.status === 'False', 'two members share a node');
      await harness.settled();
      allowThreePods(harness);
      harness.kubelet.cordon(free, 'back');
      await harness.until(
        () => /no room to move a member: .*exceeded quota/.test(placement()?.message ?? ''),
        'it says why',
      );
      await harness.settled();
      rejectPods(harness, () => undefined);
      await harness.until(() => placement()?.status === 'True', 'the members are spread', 3_600_000);
    }),
  );

  it(
    'to smaller volumes starts only once the quota and the data fit',
    withCluster({ replicas: 1, storage: { size: '8Gi' } }, async (harness) => {
      const sizes = () => harness.volumes.map(({ spec }) => spec?.resources?.requests?.storage);
      harness.edit({ storage: { size: '1Gi', replaceVolumes: true } });
      await harness.advance(20_000);
      const accepted = harness.etcdCluster?.status?.conditions?.find(({ type }) => type === 'Accepted');
      assert.match(`${accepted?.reason} ${accepted?.message}`, /^StorageKept .*quotaBackendBytes to 344870912 or less/);
      harness.etcd.fragment(harness.kubelet.diskOf(harness.podOf(0).metadata.name), 90n << 20n);
      await assertHeld(
        harness,
        { options: { quotaBackendBytes: 100 << 20 } },
        'ReplacementHeld',
        /database exceeds 80%/,
      );
      assert.deepEqual(sizes(), ['8Gi']);
      harness.edit({ options: { quotaBackendBytes: 300 << 20 } });
      await harness.until(() => sizes().join() === '1Gi', 'the volume is replaced');
      await harness.settled();
      await assertCanary(harness);
    }),
  );
});

describe('a rollout', () => {
  for (const [what, spec] of [
    ['a single member', { replicas: 1 }],
    ['in-memory members', { storage: { medium: 'Memory', size: '1Gi' } }],
  ] as const) {
    it(
      `keeps ${what} running while the new Pod is rejected, and continues once it is admitted`,
      withCluster(spec, async (harness) => {
        rejectPods(harness, limitRange);
        // For in-memory members, the storage size is added to the memory limit.
        await assertHeld(
          harness,
          limits('storage' in spec ? '1Gi' : '2Gi'),
          'PodRefused',
          /keeps running.*maximum memory/,
        );
        harness.store.setAdmission(undefined);
        await harness.settled();
        assert.ok(harness.pods.every((pod) => memoryLimit(pod) === '2Gi'));
        await assertCanary(harness);
      }),
    );
  }

  it(
    'stops between two in-memory members if admission starts rejecting Pods midway',
    withCluster({ storage: { medium: 'Memory', size: '1Gi' } }, async (harness) => {
      rejectPods(harness, (pod) => (harness.pods.some(memoryLimit) ? limitRange(pod) : undefined));
      harness.edit(limits('1Gi'));
      await assertStalled(harness, 'PodRefused', /maximum memory/);
      assert.equal((await harness.membership())?.members.length, 4, 'all three members and the stand-in');
    }),
  );

  it(
    'stops no member while the dry run fails, and reports the cause after the progress deadline',
    withCluster({ replicas: 1, progressDeadlineSeconds: 60 }, async (harness) => {
      const before = podUIDs(harness);
      rejectPods(harness, () => 'the server is shutting down', 503);
      harness.edit(limits('2Gi'));
      await harness.advance(90_000);
      assert.match(condition(harness, 'Progressing')?.message ?? '', /can be checked: .*shutting down/);
      assert.deepEqual(podUIDs(harness), before);
    }),
  );

  it(
    'proceeds under a ResourceQuota that has room once the old Pod is gone, and is held by one that does not',
    withCluster({ replicas: 1, ...limits('1Gi') }, async (harness) => {
      rejectPods(harness, (pod) => {
        const [requested, used] = [memoryLimit(pod), harness.pods.map(memoryLimit)[0] ?? '0'];
        return Number.parseInt(requested ?? '0', 10) + Number.parseInt(used, 10) > 2
          ? `exceeded quota: team, requested: limits.memory=${requested}, used: limits.memory=${used}, limited: limits.memory=2Gi`
          : undefined;
      });
      await assertHeld(harness, limits('3Gi'), 'PodRefused', /exceeded quota: team/);
      harness.edit(limits('2Gi'));
      await harness.until(({ pods }) => pods.some((pod) => memoryLimit(pod) === '2Gi'), 'the member restarts');
      await harness.settled();
    }),
  );

  it(
    'keeps a member whose local volume is on a node that the new Pod excludes',
    withCluster({ replicas: 1 }, (harness) =>
      assertHeld(
        harness,
        { nodeSelector: { disk: 'ssd' } },
        'Unschedulable',
        /is on node node-0, which the nodeSelector/,
      ),
    ),
  );

  it(
    'still expands volumes while it is held',
    withCluster({ storage: { size: '1Gi' } }, async (harness) => {
      await assertHeld(harness, { nodeSelector: { disk: 'ssd' } }, 'Unschedulable', /nodeSelector/);
      harness.edit({ storage: { size: '4Gi' } });
      await harness.advance(20_000);
      assert.ok(harness.volumes.every(({ spec }) => spec?.resources?.requests?.storage === '4Gi'));
      assert.equal(condition(harness, 'Stalled')?.reason, 'Unschedulable');
    }),
  );

  it(
    'transfers leadership before it deletes the Pod of the leader',
    withCluster({}, async (harness) => {
      const leader = harness.podOf(harness.leader()).metadata.name;
      const from = harness.writes.length;
      harness.edit(limits('2Gi'));
      await harness.until(({ pods }) => pods.filter(memoryLimit).length === 3, 'all members have restarted');
      const calls = harness.writes
        .slice(from)
        .filter((call) => call === 'moveLeader' || call.startsWith('delete pods'));
      assert.deepEqual(calls.slice(2), ['moveLeader', `delete pods ${leader}`]);
    }),
  );
});

it(
  'reports a missing Pod that cannot be created because a webhook is down',
  withCluster({}, async (harness) => {
    rejectPods(harness, () => 'Internal error occurred: failed calling webhook "mesh.example.com"', 500);
    harness.remove(resources.pods, harness.podOf(1).metadata.name);
    await harness.until((now) => condition(now, 'Degraded')?.reason === 'PodRefused', 'the rejection is reported');
    assert.equal(condition(harness, 'Ready')?.status, 'False');
    harness.store.setAdmission(undefined);
    await harness.settled();
  }),
);

it(
  'keeps a member whose EtcdMember was deleted while its replacement is rejected, until the cluster is scaled down',
  withCluster({ replicas: 5 }, async (harness) => {
    rejectPods(harness, () => 'violates PodSecurity');
    harness.remove(resources.etcdmembers, `${CLUSTER}-1`);
    await harness.until((now) => condition(now, 'Progressing')?.reason === 'RestartDeferred', 'the move is deferred');
    assert.match(condition(harness, 'Progressing')?.message ?? '', /demo-1 keeps running.*PodSecurity/);
    assert.equal((await harness.membership())?.members.length, 5);
    harness.edit({ replicas: 3 });
    await harness.settled();
  }),
);

describe('a recovery', () => {
  const isSeed = (pod: Pod) => pod.metadata?.labels?.[LABELS.role] === SEED_ROLE;
  const loseTwoMembers = async (harness: Harness): Promise<string> => {
    for (const { metadata } of [harness.podOf(1), harness.podOf(2)]) {
      harness.remove(resources.persistentvolumeclaims, metadata.name);
      harness.remove(resources.pods, metadata.name);
    }
    await harness.until(({ quorum }) => quorum?.status?.loss !== undefined, 'quorum is lost');
    return harness.quorum?.status?.clusterID ?? '';
  };
  const assertRecovers = async (harness: Harness, lostID: string): Promise<void> => {
    await harness.until(({ quorum }) => quorum?.status?.clusterID !== lostID, 'the cluster has a new ID');
    await harness.settled();
    await assertCanary(harness);
  };

  for (const [from, refused] of [
    [{ survivor: 'demo-0' }, isSeed],
    [{ survivor: 'demo-0' }, (pod: Pod) => !isSeed(pod)],
    [{ snapshot: 'nightly' }, (pod: Pod) => !isSeed(pod)],
  ] as const) {
    it(
      `from a ${Object.keys(from)} keeps the survivor while the ${refused === isSeed ? 'seed' : 'member'} Pod is rejected`,
      withCluster({}, async (harness) => {
        await storeSnapshot(harness);
        const clusterID = await loseTwoMembers(harness);
        const [survivor] = podUIDs(harness);
        rejectPods(harness, (pod) => (refused(pod) ? 'denied by policy' : undefined));
        harness.edit({ recovery: { ...from, clusterID, acceptDataLoss: true } });
        await assertStalled(harness, 'RecoveryRefused', /has not stopped any member.*denied by policy/);
        assert.ok(podUIDs(harness).includes(survivor ?? ''));
        harness.store.setAdmission(undefined);
        await assertRecovers(harness, clusterID);
      }),
    );
  }

  it(
    'runs under a ResourceQuota that requires a CPU limit on every container',
    withCluster({ resources: { limits: { cpu: '1', memory: '1Gi' } } }, async (harness) => {
      rejectPods(harness, ({ spec }) =>
        [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])].every(({ resources }) => resources?.limits?.cpu)
          ? undefined
          : 'failed quota: team: must specify limits.cpu',
      );
      const clusterID = await loseTwoMembers(harness);
      harness.edit({ recovery: { survivor: 'demo-0', clusterID, acceptDataLoss: true } });
      await assertRecovers(harness, clusterID);
    }),
  );
});

describe('a restore in place', () => {
  const assertRestoreFails = async (harness: Harness, reason: string, message: RegExp): Promise<void> => {
    const before = podUIDs(harness);
    await storeSnapshot(harness);
    harness.restore('back', 'etcd/nightly.db');
    await harness.until(({ restores }) => restores[0]?.status?.phase === 'Failed', 'the restore has failed');
    const [ready] = harness.restores[0]?.status?.conditions ?? [];
    assert.equal(ready?.reason, reason);
    assert.match(ready?.message ?? '', message);
    assert.deepEqual(podUIDs(harness), before);
    await harness.settled();
  };

  it(
    'fails without stopping the cluster if the restored member would be rejected',
    withCluster({}, (harness) => {
      rejectPods(harness, (pod) =>
        pod.metadata?.labels?.[LABELS.role] === SEED_ROLE ? undefined : 'denied by policy',
      );
      return assertRestoreFails(harness, 'PodRefused', /could not start.*denied by policy/);
    }),
  );

  // The fake scheduler ignores affinity and assigns nodes round-robin, so the second volume is on node-1.
  const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'In', values: ['node-0'] }];
  const nodeAffinity = {
    requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchExpressions }] },
  };

  it(
    'gives the seed Pod the node affinity, and fails without stopping the cluster if the volume is elsewhere',
    withCluster({ replicas: 1, affinity: { nodeAffinity } }, async (harness) => {
      const affinities: unknown[] = [];
      rejectPods(harness, (pod) => void (pod.metadata?.name?.endsWith('-seed') && affinities.push(pod.spec?.affinity)));
      await assertRestoreFails(harness, 'Unschedulable', /is on node node-1, which the node affinity/);
      assert.deepEqual(affinities, [{ nodeAffinity }]);
    }),
  );
});

describe('kubectl etcd plan', () => {
  const runPlan = (harness: Harness, edit: string) =>
    runAs(
      harness,
      plan,
      { name: CLUSTER, rest: edit.split(' ') },
      {
        withInput: (args) => {
          const patch = JSON.parse(/ -p (\{.*\}) --dry-run/.exec(args)?.[1] ?? '');
          return { stdout: JSON.stringify(applyMergePatch(harness.etcdCluster, patch)), stderr: '' };
        },
      },
    );

  it(
    'predicts the stand-in, and what happens if the quota has no room for it',
    withCluster({ storage: { replaceVolumes: true } }, async (harness) => {
      const edit = 'storage.storageClassName=fast';
      assert.match(
        (await runPlan(harness, edit)).output,
        /3 members are replaced.*demo-3 joins as a stand-in.*demo-3 is removed/s,
      );
      allowThreePods(harness);
      const { code, output } = await runPlan(harness, edit);
      assert.equal(code, 4);
      assert.match(output, /No members change.*exceeded\s+quota/s);
    }),
  );

  it(
    'predicts a rejected Pod and an impossible placement without creating anything',
    withCluster({}, async (harness) => {
      rejectPods(harness, limitRange);
      const version = harness.store.version;
      for (const [edit, cause] of [
        ['resources.limits.memory=2Gi', /PodRefused: demo-\d keeps running.*maximum memory/],
        ['nodeSelector.disk=ssd', /Unschedulable: demo-\d keeps running.*nodeSelector/],
      ] as const) {
        const { code, output } = await runPlan(harness, edit);
        assert.equal(code, 4, output);
        assert.match(output, cause);
        assert.doesNotMatch(output, /restarts with its existing data/);
      }
      assert.equal((await runPlan(harness, 'resources.limits.memory=1Gi')).code, 0);
      assert.equal(harness.store.version, version);
    }),
  );

  it(
    'does not call an edit harmless if it would stop halfway',
    withCluster({}, async (harness) => {
      const { code, output } = await runPlan(harness, 'replicas=4 nodeSelector.disk=ssd');
      assert.equal(code, 4, output);
      assert.match(output, /^The operator would start this edit of demo, but could not finish it/);
    }),
  );

  it(
    'checks a Pod without user IDs where the platform assigned those of the members',
    withCluster({}, async (harness) => {
      const securityContext = { runAsNonRoot: true, fsGroup: 1_000_680_000 };
      for (const pod of harness.pods) {
        harness.store.put(resources.pods, { ...pod, spec: { ...pod.spec, securityContext } } as never);
      }
      rejectPods(harness, ({ spec }) => (spec?.securityContext?.runAsUser === undefined ? undefined : 'not in range'));
      const { code, output } = await runPlan(harness, 'resources.limits.memory=1Gi');
      assert.equal(code, 0, output);
    }),
  );

  it(
    'reports that it cannot check admission for a user who is not allowed to create Pods',
    withCluster({}, async (harness) => {
      rejectPods(harness, () => 'User "tenant" cannot create resource "pods" in API group ""');
      const { code, output } = await runPlan(harness, 'resources.limits.memory=2Gi');
      assert.equal(code, 0);
      assert.match(output, /whether the namespace accepts the new Pods/);
    }),
  );
});
